import { useEffect, useRef } from "preact/hooks";

import { linkTo } from "../address";
import { count } from "../format";
import { type PageName, TAB_GROUPS, tabOf } from "../page_names";

interface Props {
  page: PageName;
  /** The numbers beside the tabs. */
  counts: Partial<Record<PageName, number>>;
}

/** The tabs, in groups. */
export function Navigation({ page, counts }: Props) {
  const nav = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a narrow screen the bar scrolls, and the page must not. Counts make the bar longer.
    const bar = nav.current;
    const tab = bar?.querySelector<HTMLElement>("[aria-current]");
    if (bar && tab) {
      bar.scrollLeft = tab.offsetLeft - (bar.clientWidth - tab.offsetWidth) / 2;
    }
  }, [page, JSON.stringify(counts)]);
  return (
    <nav ref={nav} aria-label="Pages">
      {TAB_GROUPS.map((group) => (
        <div key={Object.keys(group)[0]}>
          {Object.entries(group).map(([name, title]) => {
            const number = counts[name as PageName] ?? 0;
            return (
              <a key={name} href={linkTo(name)} aria-current={name === tabOf(page) ? "page" : undefined}>
                {title}
                {number > 0 && <span class={name === "queue" ? "count calm" : "count"}>{count(number)}</span>}
              </a>
            );
          })}
        </div>
      ))}
    </nav>
  );
}
