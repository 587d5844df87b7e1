// What the editor proposes: words, variables and prefixes at once, and what the data has to say when it has come.
import {
  autocompletion, closeCompletion, selectedCompletionIndex, type Completion, type CompletionContext, type CompletionResult,
} from "@codemirror/autocomplete";
import { Prec, type Extension } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import { count } from "../../../ui/format";
import { declaredPrefixes, missingPrefixes, namespaces, shorten, type Prefixes } from "../../../ui/prefixes";
import { prefixChange } from "../editor/auto_prefix";
import { propose, type Proposal } from "./live";
import { spotAt } from "./spot";
import { words } from "./words";

const shownMax = 100;

function fixed(context: CompletionContext): CompletionResult | null {
  const variable = context.matchBefore(/[?$]\w*/);
  const text = context.state.doc.toString();
  if (variable) {
    const names = new Set(text.match(/[?$]\w+/g));
    names.delete(variable.text);
    return { from: variable.from, options: [...names].map((label) => ({ label, type: "variable" })), validFor: /^[?$]\w*$/ };
  }
  const word = context.matchBefore(/[A-Za-z_][\w-]*/);
  if (!word && !context.explicit) return null;
  const from = word?.from ?? context.pos;
  if (from > 0 && /[:<@"\w?$]/.test(context.state.sliceDoc(from - 1, from))) return null;
  const prefixes = [...new Map([...namespaces.value, ...Object.entries(declaredPrefixes(text))])].map(([name, detail]): Completion => ({
    label: `${name}:`, type: "namespace", detail, boost: -1, apply: withPrefix(`${name}:`),
  }));
  return { from, options: [...words, ...prefixes], validFor: /^[\w-]*$/ };
}

// Puts the text in, and the declaration of its prefix, in one step.
function withPrefix(insert: string) {
  return (view: EditorView, _: Completion, from: number, to: number) => {
    const text = view.state.doc.toString();
    const lines = missingPrefixes(`${text.slice(0, from)}${insert}${text.slice(to)}`);
    const changes = [{ from, to, insert }, ...(lines.length ? [prefixChange(text, lines)] : [])];
    const set = view.state.changes(changes);
    view.dispatch({ changes: set, selection: { anchor: set.mapPos(to, 1) }, userEvent: "input.complete", scrollIntoView: true });
  };
}

function written(iri: string, own: Prefixes): string {
  const short = shorten(iri, own);
  return short === iri ? `<${iri}>` : short;
}

function ranked(found: Proposal[], typed: string, own: Prefixes): Completion[] {
  const asked = typed.toLowerCase().replace(/^</, "");
  const options: (Completion & { rank: number })[] = [];
  for (const one of found) {
    const label = written(one.iri, own);
    const name = label.toLowerCase();
    const local = name.slice(name.indexOf(":") + 1);
    const places = [name.startsWith(asked), local.startsWith(asked), one.label.toLowerCase().includes(asked), name.includes(asked)];
    const rank = places.indexOf(true);
    if (rank < 0) continue;
    const uses = one.uses ? `×${count(one.uses)}` : "";
    options.push({ label, rank, type: "iri", detail: [one.label.slice(0, 60), uses].filter(Boolean).join("  "), info: one.iri, apply: withPrefix(label) });
  }
  return options.sort((a, b) => a.rank - b.rank).slice(0, shownMax);
}

async function live(context: CompletionContext, union: () => boolean): Promise<CompletionResult | null> {
  const text = context.state.doc.toString();
  const spot = spotAt(text, context.pos);
  if (!spot || (spot.kind !== "predicate" && spot.kind !== "class" && spot.kind !== "graph")) return null;
  const typed = text.slice(spot.from, context.pos);
  if (/^[?$"]/.test(typed)) return null;
  const found = await propose(spot, text, union(), (leave) => context.addEventListener("abort", leave, { onDocChange: true })).catch(() => []);
  if (context.aborted) return null;
  const options = ranked(found, typed, declaredPrefixes(text));
  return options.length ? { from: spot.from, options, filter: false } : null;
}

// A list that came by itself, before a letter was typed, does not take the Enter that was meant for a new line.
const enterIsNewline = Prec.highest(
  keymap.of([{
    key: "Enter",
    run: (view) => {
      const { head } = view.state.selection.main;
      if (selectedCompletionIndex(view.state) === 0 && /^\s?$/.test(view.state.sliceDoc(head - 1, head))) closeCompletion(view);
      return false;
    },
  }]),
);

export function completion(union: () => boolean): Extension {
  return [
    enterIsNewline,
    autocompletion({ override: [(context) => live(context, union), fixed], icons: false, maxRenderedOptions: shownMax, activateOnTypingDelay: 80 }),
  ];
}
