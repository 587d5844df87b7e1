// The place where queries are written. Each tab has its own history of changes as long as the page is open.
import { acceptCompletion, closeBrackets, closeBracketsKeymap, completionKeymap } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { bracketMatching, indentOnInput } from "@codemirror/language";
import { lintKeymap } from "@codemirror/lint";
import { highlightSelectionMatches, search, searchKeymap } from "@codemirror/search";
import { EditorState, Prec } from "@codemirror/state";
import { drawSelection, EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { sparql } from "codemirror-lang-sparql";
import { useLayoutEffect, useRef } from "preact/hooks";
import { completion } from "../complete/source";
import { options } from "../options";
import { openTab, write, type Tab } from "../tabs";
import { autoPrefix } from "./auto_prefix";
import { indentation } from "./indent";
import { look } from "./look";
import { errorMarks, setVerdict, type Verdict } from "./server_error";

export interface Props {
  tab: Tab;
  run: () => void;
  verdict: Verdict | "good" | undefined;
}

// Without it the page's policy allows no styles.
const nonce = EditorView.cspNonce.of(document.querySelector<HTMLMetaElement>('meta[name="style-nonce"]')?.content ?? "");
const statesMax = 30; // Tabs whose history of changes is kept.
const lineCharacters = 120; // About as many fit into a line before it is wrapped.
const states = new Map<string, EditorState>();

function stateOf(tab: Tab, run: () => void): EditorState {
  const kept = states.get(tab.id);
  if (kept?.doc.toString() === tab.text) return kept;
  const extensions = [
    nonce,
    Prec.highest(keymap.of([{ key: "Mod-Enter", run: () => (run(), true) }])),
    highlightSpecialChars(), // A link can bring a text whose control characters would hide what it does.
    lineNumbers(), history(), drawSelection(), indentOnInput(), bracketMatching(), closeBrackets(), search({ top: true }), highlightSelectionMatches(),
    EditorView.lineWrapping, EditorView.contentAttributes.of({ "aria-label": "Query", spellcheck: "false" }),
    placeholder("SELECT …"),
    sparql(), indentation, errorMarks, autoPrefix, completion(() => options.value.union), look,
    // Tab leaves the editor, as it leaves everything else, unless there is something to accept.
    keymap.of([{ key: "Tab", run: acceptCompletion }, ...closeBracketsKeymap, ...defaultKeymap, ...searchKeymap, ...historyKeymap, ...completionKeymap, ...lintKeymap]),
    EditorView.updateListener.of((update) => {
      // The view's text, as another listener may have changed it since this update.
      if (update.docChanged) write(openTab.value.id, update.view.state.doc.toString());
    }),
  ];
  return EditorState.create({ doc: tab.text, extensions });
}

export function Editor({ tab, run, verdict }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(undefined);
  const latest = useRef(run);
  latest.current = run;
  // Layout effects change the text in the same frame as the tab, so that no keystroke goes to the former text.
  useLayoutEffect(() => {
    view.current = new EditorView({ parent: box.current!, extensions: nonce });
    return () => view.current!.destroy();
  }, []);
  useLayoutEffect(() => {
    const shown = view.current!;
    shown.setState(stateOf(tab, () => latest.current()));
    return () => {
      states.delete(tab.id);
      states.set(tab.id, shown.state);
      if (states.size > statesMax) states.delete(states.keys().next().value!);
    };
  }, [tab.id]);
  // The text was changed from elsewhere: an example, the history, a link. More may have been typed since this was rendered, so the tab
  // is asked and not the property.
  useLayoutEffect(() => {
    const shown = view.current!;
    const text = openTab.value.text;
    if (openTab.value.id !== tab.id || shown.state.doc.toString() === text) return;
    shown.dispatch({ changes: { from: 0, to: shown.state.doc.length, insert: text } });
  }, [tab.text]);
  useLayoutEffect(() => {
    if (!verdict) return;
    const shown = view.current!;
    const place = verdict === "good" ? {} : { selection: { anchor: Math.min(verdict.offset, shown.state.doc.length) }, scrollIntoView: true };
    shown.dispatch({ effects: setVerdict.of(verdict), ...place });
  }, [verdict]);
  const lines = tab.text.split("\n").reduce((sum, line) => sum + 1 + Math.floor(line.length / lineCharacters), 0);
  return <div id="q-editor" class="q-editor" style={{ "--lines": lines }} role="tabpanel" aria-labelledby={`tab-${tab.id}`} ref={box} />;
}
