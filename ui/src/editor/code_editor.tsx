// CodeMirror, in a shadow root: there it adopts its styles, which the content security policy would refuse as elements.

import { autocompletion, type CompletionContext, type CompletionResult } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import type { Text } from "@codemirror/state";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

import schema from "../../../crates/scenario/src/schema.json";
import type { Problem } from "../types";
import { type Schema, suggest } from "./completion";

export type Position = Pick<Problem, "line" | "column">;

interface Props {
  text: string;
  format: string;
  edit: (text: string) => void;
  /** Those of this text. */
  problems: Problem[];
  /** The cursor moves there whenever this is another object. */
  revealed: Position | null;
}

const HIGHLIGHTS = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--curve-4)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: tags.comment, color: "var(--muted)", fontStyle: "italic" },
  { tag: [tags.punctuation, tags.meta, tags.labelName], color: "var(--muted)" },
]);

const THEME = EditorView.theme({
  "&": { maxHeight: "max(18rem, calc(100vh - 14rem))" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "inherit", lineHeight: "1.5" },
  ".cm-content": { minHeight: "14rem", caretColor: "var(--text)" },
  ".cm-gutters": { border: "0", background: "var(--ground)", color: "var(--muted)" },
  ".cm-tooltip": { border: "1px solid var(--line)", background: "var(--surface)", color: "var(--text)" },
});

/** The editor of a scenario's text. The tabulator goes on to the next element, as everywhere. */
export function CodeEditor({ text, format, edit, problems, revealed }: Props) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const latest = useRef({ text, edit });
  latest.current = { text, edit };
  useLayoutEffect(() => {
    const root = host.current?.shadowRoot ?? host.current?.attachShadow({ mode: "open" });
    if (root === undefined) {
      return undefined;
    }
    const extensions = [
      lineNumbers(),
      lintGutter(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      THEME,
      syntaxHighlighting(HIGHLIGHTS),
      format === "toml" ? [] : yaml(),
      format === "yaml" ? autocompletion({ override: [complete] }) : [],
      EditorView.contentAttributes.of({ "aria-label": "Scenario", tabindex: "0" }),
      // A file is imported by the page, not inserted.
      EditorView.domEventHandlers({ drop: (event) => (event.dataTransfer?.files.length ?? 0) > 0 }),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged && !state.doc.eq(state.toText(latest.current.text))) {
          latest.current.edit(state.doc.toString());
        }
      }),
    ];
    const created = new EditorView({ doc: latest.current.text, extensions, parent: root, root });
    view.current = created;
    return () => created.destroy();
  }, [format]);
  useLayoutEffect(() => {
    const state = view.current?.state;
    if (state && !state.doc.eq(state.toText(text))) {
      view.current?.dispatch({ changes: { from: 0, to: state.doc.length, insert: text } });
    }
  }, [text]);
  useEffect(() => {
    const state = view.current?.state;
    if (state) {
      const own = problems.filter((problem) => problem.file === null);
      view.current?.dispatch(
        setDiagnostics(
          state,
          own.map((problem) => toDiagnostic(state.doc, problem)),
        ),
      );
    }
  }, [problems]);
  useEffect(() => {
    if (revealed !== null && view.current !== null) {
      const anchor = offsetOf(view.current.state.doc, revealed);
      view.current.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: "center" }) });
      view.current.focus();
    }
  }, [revealed]);
  return <div ref={host} class="editor" />;
}

function offsetOf(doc: Text, { line, column }: Position): number {
  const { from, text } = doc.line(Math.min(Math.max(line, 1), doc.lines));
  // Masters count characters, and the editor counts UTF-16 units.
  return from + [...text].slice(0, Math.max(column - 1, 0)).join("").length;
}

function toDiagnostic(doc: Text, problem: Problem): Diagnostic {
  const from = offsetOf(doc, problem);
  const word = doc.sliceString(from, doc.lineAt(from).to).match(/^[^\s:]*/)?.[0] ?? "";
  return { from, to: from + word.length, severity: "error", message: problem.message };
}

function complete({ state, pos, explicit }: CompletionContext): CompletionResult | null {
  const found = suggest(schema as unknown as Schema, state.sliceDoc(0, pos));
  if (found === null || (found.length === 0 && !explicit)) {
    return null;
  }
  const options = found.suggestions.map(({ label, text, description }) => ({
    label,
    apply: text,
    ...(description === undefined ? {} : { info: description }),
  }));
  return { from: pos - found.length, options, validFor: /^[\w-]*$/ };
}
