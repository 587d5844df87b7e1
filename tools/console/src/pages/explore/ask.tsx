// Questions whose answers come a page at a time, and that may take too long: the page shows what came, and lets the reader go on.
//
//   const classes = usePages((from, limit, options) => classesOf(graph, from, limit, options), 200, [graph]);
//   classes.rows.map(...)
//   <Rest pages={classes} what="classes" />
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { ApiError } from "../../api/http";
import type { QueryOptions } from "../../api/sparql";
import { count, duration } from "../../ui/format";
import { messageOf, Sentences } from "../../ui/notice";

const firstTimeoutMs = 10_000;
const timeoutMsMax = 600_000;

export interface Pages<T> {
  rows: T[];
  more: boolean; // There are rows behind these.
  state: "waiting" | "done" | "failed";
  error: unknown;
  timeoutMs: number;
  size: number;
  next(): void;
  again(timeoutMs?: number): void; // The page that failed.
}

type Ask<T> = (from: number, limit: number, options: QueryOptions) => Promise<T[]>;

export function usePages<T>(ask: Ask<T>, size: number, about: unknown[]): Pages<T> {
  const [state, setState] = useState<Omit<Pages<T>, "next" | "again" | "size">>(fresh);
  const running = useRef<AbortController | undefined>(undefined);
  const askNow = useRef(ask);
  askNow.current = ask;

  const load = useCallback((rows: T[], timeoutMs: number) => {
    running.current?.abort();
    const mine = (running.current = new AbortController());
    setState({ rows, more: false, state: "waiting", error: undefined, timeoutMs });
    // One more than the page has tells whether there is a next one.
    askNow.current(rows.length, size + 1, { timeoutMs, signal: mine.signal }).then(
      (found) => {
        if (mine.signal.aborted) return;
        const all = [...rows, ...found.slice(0, size)];
        setState({ rows: all, more: found.length > size, state: "done", error: undefined, timeoutMs });
      },
      (error: unknown) => {
        if (!mine.signal.aborted) setState({ rows, more: false, state: "failed", error, timeoutMs });
      },
    );
  }, [size]);

  useEffect(() => {
    load([], firstTimeoutMs);
    return () => running.current?.abort();
  }, [load, ...about]);
  return {
    ...state,
    size,
    next: () => load(state.rows, state.timeoutMs),
    again: (timeoutMs = state.timeoutMs) => load(state.rows, timeoutMs),
  };
}

function fresh() {
  return { rows: [], more: false, state: "waiting" as const, error: undefined, timeoutMs: firstTimeoutMs };
}

// One answer as a whole.
export function useAsk<T>(ask: (options: QueryOptions) => Promise<T>, about: unknown[]): Pages<T> {
  return usePages(async (_from, _limit, options) => [await ask(options)], 1, about);
}

// What stands below a list: that it is waited for, that it took too long, or what is not shown yet. Nothing when all is there.
export function Rest<T>({ pages, what, order }: { pages: Pages<T>; what: string; order?: string }) {
  if (pages.state === "waiting") return <Waiting what={what} />;
  if (pages.state === "failed") return <Failed pages={pages} what={what} />;
  if (!pages.more) return null;
  return (
    <p class="rest">
      The first {count(pages.rows.length)} {what}{order ? `, ${order}` : ""}.{" "}
      <button class="quiet" onClick={pages.next}>Show {count(pages.size)} more</button>
    </p>
  );
}

// Answers mostly come at once, and a text that flashes would only disturb.
function Waiting({ what }: { what: string }) {
  const [seconds, setSeconds] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setSeconds((before) => before + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return <p class="rest" role="status">{seconds === 0 ? "\u00a0" : `Looking for ${what}… ${seconds} s`}</p>;
}

function Failed<T>({ pages, what }: { pages: Pages<T>; what: string }) {
  const late = pages.error instanceof ApiError && pages.error.status === 504;
  const longer = Math.min(pages.timeoutMs * 6, timeoutMsMax);
  return (
    <div class="rest failed" role="status">
      {late
        ? `Finding the ${what} takes longer than ${duration(pages.timeoutMs)}. `
        : <details><summary>The {what} could not be read.</summary><Sentences text={messageOf(pages.error)} /></details>}
      <button onClick={() => pages.again(late ? longer : undefined)}>
        {late ? `Ask again, for up to ${duration(longer)}` : "Ask again"}
      </button>
    </div>
  );
}
