import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

import { linkTo } from "../address";
import { count } from "../format";
import { type Layout, type PageName, TITLES, tabOf } from "../page_names";
import { closeOnEscape } from "./columns";

interface Props {
  page: PageName;
  layout: Layout;
  /** The numbers beside the tabs. */
  counts: Partial<Record<PageName, number>>;
}

/** The tabs, in groups, and a menu of further pages. */
export function Navigation({ page, layout, counts }: Props) {
  const tabs = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // On a narrow screen the bar scrolls, and the page must not. Counts make the bar longer.
    const bar = tabs.current;
    const tab = bar?.querySelector<HTMLElement>("[aria-current]");
    if (bar && tab) {
      bar.scrollLeft = tab.offsetLeft - (bar.clientWidth - tab.offsetWidth) / 2;
    }
  }, [page, layout, JSON.stringify(counts)]);
  const link = (name: PageName) => {
    const number = counts[name] ?? 0;
    return (
      <a key={name} href={linkTo(name)} aria-current={name === tabOf(page) ? "page" : undefined}>
        {TITLES[name]}
        {number > 0 && <span class={name === "queue" ? "count calm" : "count"}>{count(number)}</span>}
      </a>
    );
  };
  return (
    <nav aria-label="Pages">
      <div ref={tabs} class="tabs">
        {layout.tabGroups.map((group) => (
          <div key={group[0]}>{group.map(link)}</div>
        ))}
      </div>
      {layout.menu.length > 0 && <Menu>{layout.menu.map(link)}</Menu>}
    </nav>
  );
}

function Menu({ children }: { children: ComponentChildren }) {
  const menu = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    // Any click closes it, on one of its links or elsewhere. The summary toggles it by itself.
    const close = ({ target }: MouseEvent) => {
      if (menu.current !== null && target !== menu.current.firstElementChild) {
        menu.current.open = false;
      }
    };
    addEventListener("click", close);
    return () => removeEventListener("click", close);
  }, []);
  return (
    <details ref={menu} class="menu" onKeyDown={closeOnEscape}>
      <summary>More</summary>
      <div class="menu-items">{children}</div>
    </details>
  );
}
