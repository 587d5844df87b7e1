// What was run before, to be found again by any word of it.
import { useState } from "preact/hooks";
import { duration } from "../../ui/format";
import { clearHistory, history } from "./history";

const shownMax = 50;
const when = new Intl.DateTimeFormat(undefined, { dateStyle: "short", timeStyle: "short" });

// Returns the beginning of a text on one line, without its declarations.
export const gistOf = (text: string): string => text.replace(/^\s*(prefix|base)\b[^>\n]*>/gim, "").replace(/\s+/g, " ").trim().slice(0, 160);

export function HistoryList({ choose }: { choose: (text: string) => void }) {
  const [words, setWords] = useState("");
  const asked = words.toLowerCase().split(/\s+/);
  const found = history.value.filter((one) => asked.every((word) => one.text.toLowerCase().includes(word)));
  return (
    <div class="q-history">
      <input type="search" aria-label="Search the history" placeholder="Search" value={words} onInput={(event) => setWords(event.currentTarget.value)} />
      {found.slice(0, shownMax).map((one) => (
        <button key={one.when} class="q-item" onClick={() => choose(one.text)} title={one.text.slice(0, 2000)}>
          <span class="q-code">{gistOf(one.text)}</span>
          <small>{when.format(one.when)} · {one.outcome} · {duration(one.ms)}</small>
        </button>
      ))}
      {found.length === 0 && <p class="soft">{history.value.length ? "Nothing has all these words." : "What you run is listed here, in this browser only."}</p>}
      {found.length > shownMax && <p class="soft">{found.length - shownMax} more: search to find them.</p>}
      {history.value.length > 0 && <button class="quiet" onClick={clearHistory}>Clear all</button>}
    </div>
  );
}
