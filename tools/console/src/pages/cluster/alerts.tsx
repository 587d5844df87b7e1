// What fires and who was told, with buttons that silence an alert and test a receiver.
import { useRef, useState } from "preact/hooks";
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { count } from "../../ui/format";
import { messageOf, Notice } from "../../ui/notice";
import type { Polled } from "../../ui/poll";
import { matchOf } from "./alerts_api";
import { Missing, Waiting } from "./missing";
import { Cell, Row, Table } from "./table";
import { age, clock, day } from "./text";

// Sends a change, and then says `done`, or why it failed.
type Act = (done: string, method: string, path: string, body?: object) => void;

const lengths = { "1h": "an hour", "4h": "four hours", "1d": "a day", "7d": "a week" };

export function Alerts({ polled: { value: list, error }, refresh }: { polled: Polled<api.Alerts | undefined>; refresh: () => void }) {
  const [said, setSaid] = useState<{ text: string; kind: "info" | "good" | "error" }>();
  const [lasts, setLasts] = useState("1h");
  const heading = useRef<HTMLHeadingElement>(null);
  const act: Act = async (done, method, path, body) => {
    setSaid({ text: "Sending…", kind: "info" });
    heading.current?.focus(); // The button may go with its row.
    try {
      await send(method, path, { body: body && JSON.stringify(body), headers: { "content-type": "application/json" } });
      setSaid({ text: done, kind: "good" });
    } catch (failed) {
      setSaid({ text: messageOf(failed), kind: "error" });
    }
    refresh();
  };
  if (error) return <Missing what="alerts" error={error} />;
  if (!list) return <Waiting />;
  const failures = list.rules.flatMap((rule) => (rule.error ? [`The rule ${rule.name} fails: ${rule.error}`] : []));
  return (
    <section aria-labelledby="alerts" class="alerts">
      <div class="row">
        <h2 id="alerts" ref={heading} tabIndex={-1}>Alerts</h2>
        {list.evaluated_at && <small class="soft">Evaluated by node {list.evaluated_by} at {clock(list.evaluated_at)}</small>}
        {list.alerts.length > 0 && (
          <label>
            Silence for{" "}
            <select value={lasts} onChange={(event) => setLasts(event.currentTarget.value)}>
              {Object.entries(lengths).map(([value, text]) => <option key={value} value={value}>{text}</option>)}
            </select>
          </label>
        )}
      </div>
      {said && <Notice kind={said.kind}>{said.text}</Notice>}
      {[...list.warnings, ...failures].map((text) => <Notice key={text}>{text}</Notice>)}
      <Active alerts={list.alerts} lasts={lasts} act={act} />
      {list.silences.length > 0 && <><h2>Silences</h2><Silences silences={list.silences} act={act} /></>}
      <h2>Receivers</h2>
      <Receivers receivers={list.receivers} act={act} />
      <details>
        <summary>Rules ({list.rules.length})</summary>
        <Rules rules={list.rules} />
      </details>
    </section>
  );
}

function Active({ alerts, lasts, act }: { alerts: api.Alert[]; lasts: string; act: Act }) {
  if (alerts.length === 0) return <p class="soft">No alert fires or is pending.</p>;
  const columns = [{ title: "Alert" }, { title: "State" }, { title: "For", number: true }, { title: "Told" }, { title: "Silence", hidden: true }];
  return (
    <Table label="Alerts" columns={columns}>
      {alerts.map((alert) => {
        const { summary, description, runbook_url: runbook } = alert.annotations;
        const name = [alert.name, alert.labels["instance"]].filter(Boolean).join(" at ");
        const silence = () => act(`${name} is silenced.`, "POST", "/alerts/silences", { match: matchOf(alert), for: lasts });
        return (
          <Row key={alert.id}>
            <Cell wide>
              <div class="text">
                <b>{summary ?? name}</b>
                <div>{description} {/^https?:\/\//.test(runbook ?? "") && <a href={runbook} rel="noreferrer">Runbook</a>}</div>
                <small class="soft">{[name, alert.labels["severity"]].filter(Boolean).join(", ")}</small>
              </div>
            </Cell>
            <Cell title="State">
              <span class={alert.state === "firing" && !alert.silence ? "attention" : undefined}>{alert.state}{alert.silence && ", silenced"}</span>
            </Cell>
            <Cell title="For" number>{age(Math.max(0, Date.now() / 1000 - alert.since))}</Cell>
            <Cell title="Told">{alert.told.join(", ") || "nobody"}</Cell>
            <Cell>{!alert.silence && alert.state !== "resolved" && <button onClick={silence} aria-label={`Silence ${name}`}>Silence</button>}</Cell>
          </Row>
        );
      })}
    </Table>
  );
}

function Silences({ silences, act }: { silences: api.Silence[]; act: Act }) {
  return (
    <Table label="Silences" columns={[{ title: "Matches" }, { title: "Until" }, { title: "End", hidden: true }]}>
      {silences.map(({ id, match, ends, by, comment }) => (
        <Row key={id}>
          <Cell wide><div class="text"><code>{match}</code><div class="soft">{[by, comment].filter(Boolean).join(": ")}</div></div></Cell>
          <Cell title="Until" wide>{day(ends)}, {clock(ends)}</Cell>
          <Cell><button onClick={() => act("The silence has ended.", "DELETE", `/alerts/silences/${id}`)} aria-label={`End the silence of ${match}`}>End</button></Cell>
        </Row>
      ))}
    </Table>
  );
}

function Receivers({ receivers, act }: { receivers: api.Receiver[]; act: Act }) {
  if (receivers.length === 0) return <p class="soft">No alert notifications are sent. The setting <code>alert-receivers</code> names a file that lists the receivers.</p>;
  const columns = [{ title: "Receiver" }, { title: "Delivered", number: true }, { title: "Failed", number: true }, { title: "Test", hidden: true }];
  return (
    <Table label="Receivers" columns={columns}>
      {receivers.map(({ name, kind, delivered, failed, error }) => (
        <Row key={name}>
          <Cell wide><div class="text"><b>{name}</b><span class="tag">{kind}</span><div class="attention">{error}</div></div></Cell>
          <Cell title="Delivered" number>{count(delivered)}</Cell>
          <Cell title="Failed" number>{count(failed)}</Cell>
          <Cell><button onClick={() => act(`${name} has taken the test.`, "POST", `/alerts/test/${name}`)} aria-label={`Send a test to ${name}`}>Send a test</button></Cell>
        </Row>
      ))}
    </Table>
  );
}

function Rules({ rules }: { rules: api.Rule[] }) {
  return (
    <Table label="Rules" columns={[{ title: "Rule" }, { title: "Expression" }, { title: "Fires after", number: true }]}>
      {rules.map(({ name, expr, for_s: wait, without_samples: missing }, i) => (
        <Row key={i}>
          <Cell wide>{name}</Cell>
          <Cell wide><div class="text"><code>{expr}</code>{missing && <div class="soft">No node has samples of {missing.join(", ")}.</div>}</div></Cell>
          <Cell title="Fires after" number>{age(wait)}</Cell>
        </Row>
      ))}
    </Table>
  );
}
