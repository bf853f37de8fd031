import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";

import { milliseconds } from "../format";
import { save } from "./picture";
import { heedKey } from "./plot_keys";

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
  /** The key under which the zoom range persists while the user visits other pages. */
  of?: string;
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

/** The zoom range of each chart, by its key. */
const parts = new Map<string, Part>();

/** A chart with a title that can be saved as an image. */
export function Plot({ title, label, data, options, remade, points, height = HEIGHT, of, isLinked, children }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [isPart, setIsPart] = useState(false);

  useEffect(() => {
    const element = box.current;
    if (element === null) {
      return;
    }
    const size = { width: element.clientWidth, height };
    const wanted = options(element);
    const scaled = (changed: uPlot) => {
      const shown = partShown(changed);
      setIsPart(shown !== null);
      if (of !== undefined) {
        shown === null ? parts.delete(of) : parts.set(of, shown);
      }
    };
    // A new picture shows all there is, and would have the part forgotten.
    const part = of === undefined ? undefined : parts.get(of);
    const hooks = { ...wanted.hooks, setScale: [scaled] };
    const made = new uPlot({ ...wanted, ...size, hooks, padding: [8, 28, 0, 0] }, data, element);
    if (part !== undefined) {
      made.setScale("x", part);
    }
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
      setData(plot.current, data);
    }
  }, [data]);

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
    <figure class="chart" data-points={points}>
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

/** The value of a colour of the page. */
export function colorOf(element: HTMLElement, name: string): string {
  return getComputedStyle(element).getPropertyValue(name).trim();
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
