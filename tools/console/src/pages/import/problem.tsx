// What the server did not like, with the lines around it.
import { useEffect, useState } from "preact/hooks";
import { messageOf } from "../../ui/notice";
import { linesAround, type Item, type Line } from "./item";

export interface Position {
  line: number;
  column: number;
}

export function positionIn(message: string): Position | undefined {
  const found = /\bline (\d+), column (\d+)/.exec(message);
  return found ? { line: Number(found[1]), column: Number(found[2]) } : undefined;
}

const shownBefore = 200; // Characters of a long line on each side of the place.

// `linesBefore`: of the parts that were sent before this one, as the server counts from the beginning of each.
export function Problem({ error, item, linesBefore, onEdit }: { error: unknown; item: Item; linesBefore: number; onEdit?: (at: Position) => void }) {
  const message = messageOf(error);
  const said = positionIn(message);
  const at = said && { ...said, line: said.line + linesBefore };
  const [lines, setLines] = useState<Line[]>([]);
  useEffect(() => {
    setLines([]);
    if (at) linesAround(item, at.line, at.column).then(setLines, () => undefined);
  }, [message, item]);
  return (
    <div class="notice error problem" role="alert">
      <p><strong>{item.name}</strong>: {at ? message.replace(/\bline \d+/, `line ${at.line}`) : message}</p>
      {at && lines.length > 0 && (
        <pre tabIndex={0} aria-label="The lines around it">
          {lines.map((line) => (
            <span key={line.number} class={line.number === at.line ? "line wrong" : "line"}>
              <span class="at">{line.number}</span>
              {line.number === at.line ? <Marked text={line.text} column={at.column} /> : line.text.slice(0, 2 * shownBefore)}
              {"\n"}
            </span>
          ))}
        </pre>
      )}
      {at && onEdit && <button onClick={() => onEdit(at)}>Fix it here</button>}
    </div>
  );
}

function Marked({ text, column }: { text: string; column: number }) {
  const characters = [...text]; // The server counts these, not UTF-16's halves.
  const index = Math.min(column - 1, characters.length);
  const from = Math.max(0, index - shownBefore);
  const part = (start: number, end: number) => characters.slice(start, end).join("");
  return (
    <>
      {from > 0 && "…"}
      {part(from, index)}
      <mark>{characters[index] ?? "\u00a0"}</mark>
      {part(index + 1, index + shownBefore)}
    </>
  );
}
