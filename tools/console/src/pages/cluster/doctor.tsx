// The anomalies that the cluster finds in itself, each with its likely cause (docs/doctor.md).
import type * as api from "../../api/types";
import { linkTo } from "../../router";
import { Sentences } from "../../ui/notice";
import { Copy } from "./copy";
import { Unanswered } from "./missing";
import { PolledSection } from "./polled_section";
import { age } from "./text";

export const doctorEveryMs = 15_000;

// The first page has only the first finding.
export function FirstFinding({ diagnosis }: { diagnosis: api.Diagnosis | undefined }) {
  const first = diagnosis?.findings[0];
  if (!first) return null;
  return <p class="notice" role="status">The doctor says: {first.what} <a href={linkTo("cluster", { part: "doctor" })}>See the evidence</a></p>;
}

function show(diagnosis: api.Diagnosis) {
  const { findings, nodes, learned_s: learned } = diagnosis;
  return (
    <>
      <Unanswered page={diagnosis} />
      {findings.length === 0 ? <p>Nothing is unusual.</p> : (
        <ol class="findings">
          {findings.map(({ cause, what, evidence, advice, command }) => (
            <li key={cause} class="card">
              <h3>{what}</h3>
              <ul>{evidence.map((line) => <li key={line} class="breaks">{line}</li>)}</ul>
              <p><Sentences text={advice} /></p>
              <div class="line"><pre tabIndex={0}>{command}</pre><Copy text={command} what={cause} /></div>
            </li>
          ))}
        </ol>
      )}
      <p class="soft">
        The doctor compares the last half minute of {nodes === 1 ? "one node" : `${nodes} nodes`} with what was usual before, over at least {age(learned)}. It is
        plain statistics with fixed rules, and the likeliest root cause comes first.
      </p>
    </>
  );
}

export function Doctor() {
  return <PolledSection id="doctor" title="Doctor" path="/doctor" needs="operate" everyMs={doctorEveryMs} show={show} />;
}
