import { useState } from "preact/hooks";

import { linkTo } from "../address";
import { StartForm } from "../forms/start_form";
import { useMayAct } from "../identity";
import { Breadcrumb } from "./breadcrumb";
import { Dialog } from "./dialog";
import { Tabs } from "./navigation";

interface Props {
  name: string;
  /** Whether the masters store it under this name. Otherwise it is a file that runs have brought. */
  isNamed: boolean;
  page: "trend" | "scenario";
}

/** What both pages of a scenario have. */
export function ScenarioHeader({ name, isNamed, page }: Props) {
  const [isStarting, setIsStarting] = useState(false);
  const mayAct = useMayAct();
  const tabs = [
    { title: "Trend and runs", link: linkTo("trend", { scenario: name }), isCurrent: page === "trend" },
    { title: mayAct ? "Edit and try" : "Outline", link: linkTo("scenario", { name }), isCurrent: page === "scenario" },
  ];
  return (
    <div class="scenario-header">
      <Breadcrumb parent="scenario" title={name} />
      {isNamed && <Tabs label="Pages of the scenario" tabs={tabs} />}
      {isNamed && mayAct && page === "trend" && (
        <button type="button" class="main" onClick={() => setIsStarting(true)}>
          Start…
        </button>
      )}
      {isStarting && (
        <Dialog title="Start a new run" close={() => setIsStarting(false)}>
          <StartForm last={null} named={name} done={() => setIsStarting(false)} />
        </Dialog>
      )}
    </div>
  );
}
