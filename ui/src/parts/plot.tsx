import type { ComponentChildren } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { milliseconds } from "../format";
import { MarksContext } from "../marks";
import { usePeriod } from "../period";
import type { RunHead } from "../types";
import { colorOf } from "./canvas";
import { save } from "./picture";
import { heedKey } from "./plot_keys";
import { withSelection } from "./time_selection";

export type Options = Omit<uPlot.Options, "width" | "height" | "padding">;

interface Props {
  title: string;
  /** The chart's label for screen readers. */
  label: string;
  data: uPlot.AlignedData;
  options: (element: HTMLElement) => Options;
  /** The chart is recreated when one of these changes; a canvas does not follow the colours of the page. */
  remade: unknown[];
  points?: number;
  height?: number | undefined;
  /** The run whose time it shows. Dragging then selects a period, instead of zooming. */
  run?: RunHead;
  /** Whether a link led to this chart, which then takes the focus. */
  isLinked?: boolean;
  /** Beside the title. */
  children?: ComponentChildren;
}

interface Part {
  min: number;
  max: number;
}

const HEIGHT = 260;

/** A chart with a title that can be saved as an image. */
export function Plot({ title, label, data, options, remade, points, height = HEIGHT, run, isLinked, children }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [isPart, setIsPart] = useState(false);
  const [period, marks] = [usePeriod(), useContext(MarksContext)];
  const overlay = useRef({ period, marks });
  overlay.current = { period, marks };

  useEffect(() => {
    const element = box.current;
    if (element === null) {
      return;
    }
    const own = options(element);
    const legend = { ...own.legend, markers: { fill: fillMarker, ...own.legend?.markers } };
    const wanted: uPlot.Options = { ...own, legend, width: element.clientWidth, height, padding: [8, 28, 0, 0] };
    const setScale = [(changed: uPlot) => setIsPart(partShown(changed) !== null)];
    const whole = run
      ? withSelection(wanted, run, () => overlay.current)
      : { ...wanted, hooks: { ...wanted.hooks, setScale } };
    const made = new uPlot(whole, data, element);
    plot.current = made;
    const fit = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height }));
    fit.observe(element);
    return () => {
      fit.disconnect();
      made.destroy();
      plot.current = null;
    };
  }, remade);

  useEffect(() => {
    // A picture that was just made has them already.
    if (plot.current !== null && plot.current.data !== data) {
      run ? plot.current.setData(data) : setData(plot.current, data);
    }
  }, [data]);

  useEffect(() => {
    if (run) {
      plot.current?.setData(plot.current.data);
    }
  }, [period?.fromUnixMs, period?.toUnixMs, marks.length]);

  useEffect(() => {
    if (isLinked) {
      // The charts have their height by the next frame.
      requestAnimationFrame(() => {
        box.current?.focus({ preventScroll: true });
        box.current?.scrollIntoView({ block: "center" });
      });
    }
  }, [isLinked]);

  return (
    <figure class="chart" data-points={points} data-period={run && period ? "" : undefined}>
      <figcaption>
        <span>{title}</span>
        {children}
        {isPart && (
          <button type="button" class="plain" onClick={() => showAll(plot.current)}>
            Reset zoom
          </button>
        )}
        <button
          type="button"
          class="plain save"
          title="Save as an image"
          onClick={() => plot.current !== null && save(title, plot.current)}
        >
          <span aria-hidden="true">⤓</span>
          <span class="hidden">Save “{title}” as an image</span>
        </button>
      </figcaption>
      <div
        ref={box}
        class="plot"
        role="img"
        aria-label={label}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: its cursor moves with the keyboard.
        tabIndex={0}
        onKeyDown={(event) => plot.current !== null && heedKey(plot.current, event)}
      />
    </figure>
  );
}

/** An empty frame would look like a checkbox. That of a dashed curve shows its dash. */
function fillMarker(plot: uPlot, index: number): string {
  const { stroke, dash } = plot.series[index] ?? {};
  return typeof stroke === "function" && !dash?.length ? String(stroke(plot, index)) : "transparent";
}

/** Replaces the data, and keeps the zoom range if the user has zoomed in. */
function setData(plot: uPlot, data: uPlot.AlignedData) {
  const part = partShown(plot);
  plot.setData(data);
  if (part !== null) {
    plot.setScale("x", part);
  }
}

/** The zoom range, in which no new data appears; null if the whole chart is shown. */
function partShown({ data: [places], scales }: uPlot): Part | null {
  const [first, last] = [places.at(0) ?? 0, places.at(-1) ?? 0];
  const [min, max] = [scales.x?.min ?? first, scales.x?.max ?? last];
  return min > first || max < last ? { min, max } : null;
}

/** Does what a double click does, which all charts with the same cursor follow. */
function showAll(plot: uPlot | null) {
  plot?.over.dispatchEvent(new MouseEvent("dblclick"));
}

/** The style of all axes. */
export function axisOf(element: HTMLElement): uPlot.Axis {
  const grid = colorOf(element, "--grid");
  return {
    stroke: colorOf(element, "--muted"),
    grid: { stroke: grid, width: 1 },
    ticks: { stroke: grid, width: 1 },
    font: "12px system-ui, sans-serif",
  };
}

/** An axis of latencies that each decade takes as much of, in microseconds; labels are milliseconds. */
export function latencyAxis(element: HTMLElement): uPlot.Axis {
  const decades = [1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
  return {
    ...axisOf(element),
    size: 64,
    splits: (_, __, min, max) => {
      const between = (us: number) => us >= min && us <= max;
      const whole = decades.filter(between);
      return whole.length > 1 ? whole : decades.flatMap((us) => [us, 2 * us, 5 * us]).filter(between);
    },
    filter: (_, splits) => splits,
    values: (_, splits) => splits.map((us) => (us === null ? "" : milliseconds(us))),
  };
}
