// What each page of a run shows.

import type { VNode } from "preact";
import { useMemo, useRef } from "preact/hooks";

import { currentAddress } from "../address";
import { listMarks, MarksContext } from "../marks";
import type { PageName } from "../page_names";
import { PeriodBar } from "../parts/period_bar";
import { PeriodContext, useSelectedPeriod } from "../period";
import type { Theme } from "../theme";
import type { Point, Run } from "../types";
import { BaselineComparison } from "./baseline_comparison";
import { Charts } from "./charts";
import { Details } from "./details";
import { Downloads } from "./downloads";
import { EndpointPage } from "./endpoint";
import { Exceptions } from "./exceptions";
import { Failures } from "./failures";
import { Overview } from "./overview";
import { PhasesPage } from "./phases";
import { RatioPage } from "./ratios";
import { RunWorkers } from "./run_workers";
import { SamplesPage } from "./samples";
import { Statistics } from "./statistics";

interface Props {
  page: PageName;
  run: Run;
  points: Point[];
  theme: Theme;
}

const FOLLOWING_PERIOD: PageName[] = ["overview", "statistics", "endpoint", "charts", "failures", "samples", "workers"];

export function RunPage(props: Props) {
  const { page, run } = props;
  const period = useSelectedPeriod(run);
  const marks = useMemo(() => listMarks(run), [run]);
  const isLoading = period !== null && period.value === null && period.problem === null;
  // The same element is not rendered again: hundreds of rows would delay the request for the period.
  const content = useRef<VNode<Props> | null>(null);
  if (!isLoading || content.current?.props.page !== page) {
    content.current = <Content {...props} />;
  }
  return (
    <MarksContext.Provider value={marks}>
      <PeriodContext.Provider value={period?.value ?? null}>
        {period && <PeriodBar run={run.run} period={period} isFollowed={FOLLOWING_PERIOD.includes(page)} />}
        <div class="run-page" aria-busy={isLoading}>
          {content.current}
        </div>
      </PeriodContext.Provider>
    </MarksContext.Provider>
  );
}

function Content({ page, run, points, theme }: Props) {
  const { query } = currentAddress();
  const endpoint = { method: query.get("method") ?? "", name: query.get("name") ?? "" };
  switch (page) {
    case "statistics":
      return <Statistics run={run} />;
    case "endpoint":
      return <EndpointPage run={run} {...endpoint} theme={theme} />;
    case "comparison":
      return <BaselineComparison run={run} />;
    case "phases":
      return <PhasesPage run={run} baseId={query.get("base")} />;
    case "charts":
      return <Charts run={run} points={points} theme={theme} />;
    case "failures":
      return <Failures run={run} />;
    case "samples":
      return <SamplesPage run={run} {...endpoint} error={query.get("error") ?? ""} />;
    case "exceptions":
      return <Exceptions run={run} />;
    case "ratios":
      return <RatioPage run={run.run} />;
    case "workers":
      return <RunWorkers run={run} theme={theme} />;
    case "details":
      return <Details run={run} />;
    case "downloads":
      return <Downloads run={run.run} theme={theme} />;
    default:
      return <Overview run={run} points={points} theme={theme} />;
  }
}
