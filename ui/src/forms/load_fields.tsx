import { Field } from "../parts/form";

interface Props {
  /** At least so many users. */
  least: number;
  users: number;
  rate: number;
  /** In an open model users serve arrivals, and these have the rate. */
  model?: "closed" | "open";
}

/** Users or arrivals per second. */
export const LEAST_RATE = 0.001;

const LABELS = {
  closed: ["Number of users (peak)", "Ramp up (users per second)"],
  open: ["Maximum users", "Arrivals per second"],
} as const;

/** How much load, with what is proposed: where there are no arrivals now, the least that a form takes. */
export function LoadFields({ least, users, rate, model = "closed" }: Props) {
  const [ofUsers, ofRate] = LABELS[model];
  return (
    <div class="pair">
      <Field label={ofUsers} name="users" type="number" min={least} value={users} />
      <Field label={ofRate} name="rate" type="number" min={LEAST_RATE} step="any" value={Math.max(rate, LEAST_RATE)} />
    </div>
  );
}
