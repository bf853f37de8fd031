// Turns a page of `docs` into a module with its title and its HTML, for the manual that the masters serve.

import { dirname, relative, resolve } from "node:path";
import { Marked, Renderer } from "marked";
import type { Plugin } from "vite";

const DOCS = resolve("../docs");

/** Stands for the address of a picture, which is known only once it is emitted. */
const PICTURE = /\uE000(\d+)/;

export function manual(): Plugin {
  return {
    name: "manual",
    enforce: "pre",
    transform: (text, path) => (path.endsWith(".md") ? { code: toModule(text, path), moduleType: "js" } : null),
  };
}

function toModule(markdown: string, path: string): string {
  const isContents = path.endsWith("SUMMARY.md");
  const text = isContents ? markdown.replace("# Summary\n", "").replace(/^#/gm, "##") : markdown;
  const pictures: string[] = [];
  const html = new Marked().parse(text, { async: false, renderer: createRenderer(path, pictures, isContents) });
  const parts = html.split(PICTURE).map((part, at) => (at % 2 === 0 ? JSON.stringify(part) : `picture${part}`));
  const imports = pictures.map((picture, at) => `import picture${at} from ${JSON.stringify(picture)};\n`);
  const title = text.match(/^# (.*)/m)?.[1]?.replaceAll("`", "") ?? "";
  return `${imports.join("")}export default { title: ${JSON.stringify(title)}, html: ${parts.join(" + ")} };`;
}

function createRenderer(path: string, pictures: string[], isContents: boolean): Renderer {
  const renderer = new Renderer();
  const seen = new Map<string, number>();
  const { table, code } = Renderer.prototype;
  renderer.html = ({ text }) => (text.startsWith("<!--") ? "" : escapeHtml(text));
  renderer.image = ({ href, text }) =>
    `<img src="\uE000${pictures.push(resolve(dirname(path), href)) - 1}" alt="${escapeHtml(text)}">`;
  // What scrolls must be reached with the keyboard.
  renderer.table = (token) => `<div class="table" tabindex="0">${table.call(renderer, token)}</div>`;
  renderer.code = (token) => code.call(renderer, token).replace("<pre>", '<pre tabindex="0">');
  renderer.heading = ({ tokens, depth, text }) => {
    const slug = toSlug(text);
    const earlier = seen.get(slug) ?? 0;
    seen.set(slug, earlier + 1);
    const id = isContents ? "" : ` id="section-${slug}${earlier > 0 ? `-${earlier}` : ""}"`;
    return `<h${depth}${id}>${renderer.parser.parseInline(tokens)}</h${depth}>`;
  };
  renderer.link = ({ href, tokens }) => {
    const [target, content] = [toAddress(href, path), renderer.parser.parseInline(tokens)];
    return target === null ? content : `<a href="${escapeHtml(target)}">${content}</a>`;
  };
  return renderer;
}

/** Null for a file that is no page of the manual. */
function toAddress(href: string, from: string): string | null {
  if (/^https?:/.test(href)) {
    return href;
  }
  const [file = "", section] = href.split("#");
  const page = relative(DOCS, file === "" ? from : resolve(dirname(from), file));
  if (!page.endsWith(".md") || page.startsWith("../")) {
    return null;
  }
  return `#manual/${page.slice(0, -".md".length)}${section ? `?section=${section}` : ""}`;
}

/** As mdBook and GitHub name a heading. */
function toSlug(heading: string): string {
  const text = heading.replace(/\]\(.*?\)/g, "").toLowerCase();
  return text.replace(/[^\p{L}\p{N}_ -]/gu, "").replaceAll(" ", "-");
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
