import { linkTo, manualLink } from "../address";
import { NONE } from "../format";
import { Dialog } from "./dialog";
import { Facts } from "./facts";

/** What this program is, in which version and under which licence. */
export function About({ version, close }: { version: string | null; close: () => void }) {
  const facts: [string, string][] = [
    ["Version", version ?? NONE],
    ["Licence", "MIT or Apache 2.0"],
  ];
  return (
    <Dialog title="About Akrida" close={close}>
      <p>Highly available load testing with Locust's workflow.</p>
      <Facts of={facts} />
      <div class="buttons">
        <a href={manualLink("reference/web-ui")}>How to use these pages</a>
        <a href={linkTo("api")}>API reference</a>
      </div>
    </Dialog>
  );
}
