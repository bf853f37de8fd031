// Follows the redirects of `book.toml` as mdBook does, so that the address of a page that has moved keeps working.

export interface ManualAddress {
  /** Such as `reference/web-ui`. */
  page: string;
  section: string | null;
}

const REDIRECT = /^"\/(.+)" = "(.+)"$/gm;

/** Null if the address has not moved. */
export function findRedirect(book: string, { page, section }: ManualAddress): ManualAddress | null {
  const redirects = new Map([...book.matchAll(REDIRECT)].map(([, from, to]) => [from, to]));
  // mdBook publishes a README as its directory's index.
  const file = `${page.replace(/README$/, "index")}.html`;
  const ofSection = redirects.get(`${file}#${section}`);
  const to = ofSection ?? redirects.get(file);
  if (to === undefined) {
    return null;
  }
  const { pathname, hash } = new URL(to, `file:///${file}`);
  const kept = ofSection === undefined ? section : null;
  return { page: pathname.slice(1, -".html".length), section: kept ?? (hash.slice(1) || null) };
}
