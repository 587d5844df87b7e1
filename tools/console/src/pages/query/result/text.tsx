// The answer as text: what the node sent, or a graph as Turtle.
import { useMemo } from "preact/hooks";
import { bytes, count } from "../../../ui/format";
import { declaredPrefixes } from "../../../ui/prefixes";
import { copyText } from "../copy";
import type { Run } from "../run";
import { turtleOf } from "./turtle";

const shownBytesMax = 500_000;
const triplesMax = 5000;

export function AnswerText({ run }: { run: Run }) {
  const rows = run.rows!;
  const asTurtle = run.triples && !run.quads;
  const text = useMemo(
    () => (asTurtle ? turtleOf(rows, declaredPrefixes(run.text), triplesMax) : rows.head(shownBytesMax)),
    [rows, run.phase],
  );
  const cut = asTurtle ? rows.count > triplesMax : rows.bytes > shownBytesMax;
  return (
    <div class="q-text">
      <div class="q-filter">
        <button class="quiet" onClick={() => void copyText(text)}>Copy</button>
        {cut && (
          <span role="note">
            {asTurtle ? `These are the first ${count(triplesMax)} of ${count(rows.count)} triples.` : `This is the beginning of ${bytes(rows.bytes)}.`} Download the
            answer to have all of it.
          </span>
        )}
      </div>
      <pre tabIndex={0} aria-label="Text of the answer">{text}</pre>
    </div>
  );
}
