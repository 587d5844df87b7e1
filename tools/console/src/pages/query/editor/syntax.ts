// What a text asks for, and where it breaks the grammar. The editor's grammar is that of SPARQL 1.1; nodes take more, so what it
// complains of is a hint and never keeps anybody from running the text.
import { ensureSyntaxTree, syntaxTree } from "@codemirror/language";
import type { Diagnostic } from "@codemirror/lint";
import { EditorState } from "@codemirror/state";
import { sparql } from "codemirror-lang-sparql";

export type Form = "select" | "ask" | "construct" | "describe" | "update";
const forms: Record<string, Form> = {
  SelectQuery: "select", AskQuery: "ask", ConstructQuery: "construct", DescribeQuery: "describe", Update: "update", Update1: "update",
};
const words: Record<string, Form> = { select: "select", ask: "ask", construct: "construct", describe: "describe" };
const marksMax = 20;
const parseMs = 50;

export function formOf(text: string): Form {
  const state = EditorState.create({ doc: text, extensions: sparql() });
  let form: Form | undefined;
  (ensureSyntaxTree(state, state.doc.length, parseMs) ?? syntaxTree(state)).iterate({
    enter: (node) => {
      // What stands in braces is a part of something whose form is known by then.
      if (!form && node.to > node.from) form = forms[node.name];
      return !form;
    },
  });
  if (form) return form;
  // Text that the grammar cannot place: the first word that begins a query or an update.
  const bare = text.replace(/<[^<>\s]*>|#.*/g, " ");
  const word = /\b(select|ask|construct|describe|insert|delete|load|clear|drop|create|add|move|copy|with)\b/i.exec(bare)?.[1];
  return word ? (words[word.toLowerCase()] ?? "update") : "select";
}

export function syntaxErrors(state: EditorState): Diagnostic[] {
  const found: Diagnostic[] = [];
  syntaxTree(state).iterate({
    enter: (node) => {
      if (!node.type.isError || found.length >= marksMax) return;
      if (found.some((one) => one.from === node.from)) return;
      const text = state.sliceDoc(node.from, Math.min(node.to, node.from + 40)).trim();
      // Where something is missing there is nothing to underline but the last thing before it.
      let from = node.from;
      if (!text) while (from > 0 && /\s/.test(state.sliceDoc(from - 1, from))) --from;
      found.push({
        from: text ? node.from : Math.max(0, from - 1),
        to: text ? node.to : from,
        severity: "warning",
        message: text ? `“${text}” is not expected here.` : "Something is missing after this.",
      });
    },
  });
  return found;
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
