// Long work under way: backups, a restore, snapshots, merges. The background jobs follow it.
import type * as api from "../../api/types";
import { ActionButton, changes } from "../../ui/action";
import { bytes, count } from "../../ui/format";
import { usePoll } from "../../ui/poll";
import { ask } from "./api";
import { cancelChange } from "./member_actions";
import { Missing, Waiting } from "./missing";
import { age, capital } from "./text";

export function Tasks() {
  const { value, error } = usePoll((ended) => ask<api.Tasks>("/tasks?jobs=all", ended), 5000, [changes.value]);
  return (
    <section aria-labelledby="tasks">
      <h2 id="tasks">Long tasks</h2>
      {error ? <Missing what="long tasks" error={error} />
        : !value ? <Waiting />
        : value.tasks.length === 0 ? <p class="soft">None is under way.</p>
        : <ul class="tasks">{value.tasks.map((one, at) => <li key={at}><Task one={one} /></li>)}</ul>}
      {!error && value?.jobs && <Jobs jobs={value.jobs} />}
    </section>
  );
}

const fails = (job: api.Job) => job.state === "failing" || job.state === "stalled";

// The jobs that fail are always in sight, and the others are folded.
function Jobs({ jobs }: { jobs: api.Job[] }) {
  const list = (some: api.Job[]) => some.length > 0 && <ul class="tasks">{some.map((job) => <Job key={`${job.name} ${job.node}`} job={job} />)}</ul>;
  return (
    <>
      {list(jobs.filter(fails))}
      <details>
        <summary>Background jobs</summary>
        {list(jobs.filter((job) => !fails(job)))}
      </details>
    </>
  );
}

function Job({ job }: { job: api.Job }) {
  const ago = age(Math.max(1, Date.now() / 1000 - (job.failed ?? 0)));
  return (
    <li>
      <span class={fails(job) ? "attention" : undefined}>The job that {job.what} is {job.state}{job.node !== undefined && ` on node ${job.node}`}.</span>
      {job.error !== undefined && <small class="soft">Last error{job.key && ` for ${job.key}`}, {ago} ago: {job.error}</small>}
    </li>
  );
}

function Task({ one }: { one: api.Task }) {
  const { total, done } = one;
  const title = `${one.node === undefined ? "" : `Node ${one.node} `}${one.what}`;
  return (
    <>
      <span>{capital(title)}</span>
      {total && done !== undefined ? <progress value={done} max={total} aria-label={title} /> : null}
      <small class="soft">{howFar(one)}</small>
      {one.cancellable && one.id !== undefined && <ActionButton needs="operate" action={cancelChange(one.id)} />}
    </>
  );
}

function howFar({ done, total, unit, started }: api.Task): string {
  const amount = (n: number) => (unit === "bytes" ? bytes(n) : `${count(n)} ${unit}`);
  if (done === undefined) return total === undefined ? "" : `${amount(total)} to go`;
  const parts = [total ? `${amount(done)} of about ${amount(total)}` : amount(done)];
  if (started !== undefined) {
    const seconds = Math.max(1, Date.now() / 1000 - started);
    parts.push(`for ${age(seconds)}`);
    if (total && done > 0 && done < total) parts.push(`about ${age(Math.ceil((seconds * (total - done)) / done))} left`);
  }
  return parts.join(", ");
}
