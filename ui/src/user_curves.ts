import { count } from "./format";
import type { Curve } from "./parts/chart";
import type { Incidents, Point } from "./types";

const STATES = [
  { key: "finished", label: "Finished", color: "--curve-3" },
  { key: "gone", label: "Gone", color: "--curve-2" },
  { key: "stuck", label: "Stuck", color: "--curve-bad" },
] as const;

/** The users that exist, and a curve for each state in which the run had users that delivered no load. */
export function listUserCurves(spans: NonNullable<Incidents["inactive_users"]>): Curve<Point>[] {
  const findSpan = (point: Point) => {
    const middleS = point.second + point.width_s / 2;
    return spans.find((span) => span.from_s <= middleS && middleS < span.to_s);
  };
  const inactive = STATES.filter(({ key }) => spans.some((span) => span[key] > 0)).map(({ key, label, color }) => ({
    label,
    color,
    of: (point: Point) => findSpan(point)?.[key] ?? 0,
    show: count,
  }));
  return [{ label: "Users", color: "--curve-1", of: (point) => point.users, show: count }, ...inactive];
}
