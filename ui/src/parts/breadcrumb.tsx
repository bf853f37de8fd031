import { linkTo } from "../address";
import { type PageName, TITLES } from "../page_names";

/** The heading of a page that has no tab, with the way back. */
export function Breadcrumb({ parent, title, detail = "" }: { parent: PageName; title: string; detail?: string }) {
  return (
    <header class="breadcrumb">
      <a href={linkTo(parent)}>{TITLES[parent]}</a>
      <span aria-hidden="true">›</span>
      <h2>{title}</h2>
      <span class="muted">{detail}</span>
    </header>
  );
}
