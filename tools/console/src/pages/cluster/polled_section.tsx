// A section of the cluster's page that asks for one path again and again, and shows the answer.
import type { ComponentChildren } from "preact";
import { may, type Right } from "../../api/session";
import { usePoll } from "../../ui/poll";
import { ask } from "./api";
import { Missing, NeedsRight, Waiting } from "./missing";

const timeoutMs = 15_000; // The node asks other nodes for these lists, and waits for silent ones.

interface Props<T> {
  id: string;
  title: string;
  path: string;
  everyMs: number;
  show: (value: T) => ComponentChildren;
  // A user without this right asks nothing.
  needs?: Right;
  // The section asks again at once when this changes.
  version?: number;
}

export function PolledSection<T>({ id, title, path, everyMs, show, needs, version }: Props<T>) {
  const allowed = !needs || may(needs);
  const { value, error } = usePoll(async (ended) => (allowed ? ask<T>(path, ended, timeoutMs) : undefined), everyMs, [allowed, version, path]);
  const what = title.toLowerCase();
  return (
    <section aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {!allowed ? <NeedsRight what={what} right={needs} />
        : error ? <Missing what={what} error={error} />
        : value === undefined ? <Waiting /> : show(value)}
    </section>
  );
}
