// The manual of this version. Each page is a file of its own, which `manual_plugin.ts` has made from `docs`.

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

import book from "../../../book.toml?raw";
import { linkTo } from "../address";
import { useIsNarrow, useTitle } from "../hooks";
import { Deferred } from "../parts/deferred";
import { Notice } from "../parts/notice";
import { findRedirect, type ManualAddress } from "./redirects";
import "./manual.css";

interface ManualPage {
  title: string;
  /** Made at build time from our own files, without their raw HTML. */
  html: string;
}

const DOCS = "../../../docs/";

const PAGES = import.meta.glob<ManualPage>(["../../../docs/**/*.md", "!**/internals/**"], { import: "default" });

export function Manual(address: ManualAddress) {
  const { page, section } = findRedirect(book, address) ?? address;
  const [load, loadContents] = [PAGES[`${DOCS}${page || "README"}.md`], PAGES[`${DOCS}SUMMARY.md`]];
  const isNarrow = useIsNarrow();
  return (
    <div class="manual">
      <details key={isNarrow && page} open={!isNarrow}>
        <summary>Contents</summary>
        {loadContents && <Deferred load={loadContents}>{({ html }) => <Contents html={html} page={page} />}</Deferred>}
      </details>
      {load === undefined ? (
        <Missing />
      ) : (
        <Deferred load={load}>{(loaded) => <Article {...loaded} section={section} />}</Deferred>
      )}
    </div>
  );
}

function Contents({ html, page }: { html: string; page: string }) {
  const list = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    for (const link of list.current?.querySelectorAll("a") ?? []) {
      link.ariaCurrent = link.hash === `#manual/${page || "README"}` ? "page" : null;
    }
  }, [page]);
  return <nav ref={list} aria-label="Contents of the manual" dangerouslySetInnerHTML={{ __html: html }} />;
}

function Article({ title, html, section }: ManualPage & { section: string | null }) {
  useTitle(`${title} · Manual`);
  useEffect(() => {
    const heading = document.getElementById(`section-${section}`);
    heading === null ? scrollTo(0, 0) : heading.scrollIntoView();
  }, [html, section]);
  return <article dangerouslySetInnerHTML={{ __html: html }} />;
}

function Missing() {
  useTitle("Manual");
  return (
    <div>
      <Notice kind="hint">
        The manual of this version has no such page. <a href={linkTo("manual")}>Open its first page</a>
      </Notice>
    </div>
  );
}
