import { useEffect, useRef } from "preact/hooks";

import { count } from "../format";

export interface Tab {
  title: string;
  link: string;
  isCurrent: boolean;
  /** The number beside it. */
  count?: number | undefined;
  /** Whether that number counts no problems. */
  isCalm?: boolean;
}

/** One level of links. */
export function Tabs({ label, tabs }: { label: string; tabs: Tab[] }) {
  const bar = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a narrow screen the bar scrolls, and the page must not. Counts make the bar longer.
    const tab = bar.current?.querySelector<HTMLElement>("[aria-current]");
    if (bar.current && tab) {
      bar.current.scrollLeft = tab.offsetLeft - (bar.current.clientWidth - tab.offsetWidth) / 2;
    }
  }, [tabs.map((tab) => `${tab.isCurrent} ${tab.count}`).join()]);
  return (
    <nav ref={bar} class="tabs" aria-label={label}>
      {tabs.map(({ title, link, isCurrent, count: number = 0, isCalm }) => (
        <a key={title} href={link} aria-current={isCurrent ? "page" : undefined}>
          {title}
          {number > 0 && <span class={isCalm ? "count calm" : "count"}>{count(number)}</span>}
        </a>
      ))}
    </nav>
  );
}
