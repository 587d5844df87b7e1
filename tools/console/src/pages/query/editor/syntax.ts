// What a text asks for, and where it breaks the grammar. The editor's grammar is that of SPARQL 1.1; nodes take more, so what it
// complains of is a hint and never keeps anybody from running the text.
import type { Diagnostic } from "@codemirror/lint";
import type { EditorState } from "@codemirror/state";
import { sparql } from "codemirror-lang-sparql";
import { standardTexts, tokensOf } from "./dialect";

const queryForms = ["select", "ask", "construct", "describe"] as const;
export type Form = (typeof queryForms)[number] | "update";
const marksMax = 20;
// Longer texts are generated, and only the node checks them.
const checkedCharactersMax = 50_000;

// The first keyword that begins a query or an update decides.
export function formOf(text: string): Form {
  for (const { word } of tokensOf(text)) {
    const form = queryForms.find((one) => one === word);
    if (form) return form;
    if (/^(insert|delete|load|clear|drop|create|add|move|copy|with)$/.test(word)) return "update";
  }
  return "select";
}

export function syntaxErrors(state: EditorState): Diagnostic[] {
  if (state.doc.length > checkedCharactersMax) return [];
  const found = new Map<number, Diagnostic>();
  for (const { from, text } of standardTexts(state.doc.toString())) {
    sparql().language.parser.parse(text).iterate({
      enter: (node) => {
        const [start, end] = [Math.min(from + node.from, state.doc.length), Math.min(from + node.to, state.doc.length)];
        if (node.type.isError && found.size < marksMax && !found.has(start)) found.set(start, markOf(state, start, end));
      },
    });
  }
  return [...found.values()];
}

function markOf(state: EditorState, from: number, to: number): Diagnostic {
  const text = state.sliceDoc(from, Math.min(to, from + 40)).trim();
  if (text) return { from, to, severity: "warning", message: `“${text}” is not expected here.` };
  // Where something is missing there is nothing to underline but the last thing before it.
  const end = state.sliceDoc(0, from).trimEnd().length;
  return { from: Math.max(0, end - 1), to: end, severity: "warning", message: "Something is missing after this." };
}

// "line 2, column 5: ..." as nodes say it; columns count characters, not UTF-16 units.
export function placeOf(message: string, text: string): { line: number; column: number; offset: number } | undefined {
  const match = /line (\d+), column (\d+)/.exec(message);
  if (!match) return undefined;
  const line = Number(match[1]);
  const column = Number(match[2]);
  const lines = text.split("\n");
  if (line < 1 || line > lines.length) return undefined;
  const before = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0);
  return { line, column, offset: before + [...lines[line - 1]!].slice(0, column - 1).join("").length };
}
