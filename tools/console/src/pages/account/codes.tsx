// One-time codes beside the password. A node tells the secret when it is made and never again.
import { useRef, useState } from "preact/hooks";
import { send } from "../../api/http";
import { refreshWho } from "../../api/session";
import type * as api from "../../api/types";
import { messageOf, Notice } from "../../ui/notice";
import { QrCode } from "../../ui/qr_code";
import { Field } from "../login/field";

const json = { "content-type": "application/json" };

// `known`: whether there are codes; undefined when the node does not say.
export function Codes({ known }: { known: boolean | undefined }) {
  const [offer, setOffer] = useState<api.CodeSecret>();
  const [said, setSaid] = useState<{ kind: "good" | "error"; text: string }>();
  const [turned, setTurned] = useState<boolean>(); // By this page.
  const on = known ?? turned;
  const begin = async () => {
    setSaid(undefined);
    try {
      setOffer((await (await send("POST", "/whoami/code", { body: "{}", headers: json })).json()) as api.CodeSecret);
    } catch (failed) {
      setSaid({ kind: "error", text: messageOf(failed) });
    }
  };
  const turn = async (to: boolean, work: () => Promise<unknown>) => {
    await work();
    await refreshWho(); // It is another session now.
    setOffer(undefined);
    setTurned(to);
    setSaid({ kind: "good", text: to ? "From now on a login needs a code from your app." : "A login needs the password alone now." });
  };
  const start = (code: string) =>
    turn(true, () => send("POST", "/whoami/code", { body: JSON.stringify({ secret: offer!.secret, code }), headers: json, takes401: true }));
  const end = (code: string) => turn(false, () => send("DELETE", `/whoami/code?code=${encodeURIComponent(code)}`, { takes401: true }));
  return (
    <section aria-labelledby="codes">
      <h2 id="codes">One-time codes</h2>
      <div class="card">
        <p>
          An app on your phone shows a new code every 30 seconds, and a login then needs the password and the code. Programs that log in with
          your password need a token from then on.
        </p>
        {said && <Notice kind={said.kind}>{said.text}</Notice>}
        {offer ? (
          <div class="offer">
            <QrCode text={offer.uri} label="QR code for the app on your phone" />
            <div>
              <p>Scan this with the app, or type the secret into it:</p>
              <p><code class="secret">{offer.secret.match(/.{1,4}/g)!.join(" ")}</code></p>
              <CodeForm title="Turn on" label="Code that the app shows now" send={start} cancel={() => setOffer(undefined)} />
            </div>
          </div>
        ) : on ? (
          <CodeForm title="Turn off" label="Code that the app shows now" send={end} />
        ) : (
          <>
            <button onClick={() => void begin()}>Set up an app</button>
            {on === undefined && (
              <details>
                <summary>Turn them off</summary>
                <CodeForm title="Turn off" label="Code that the app shows now" send={end} />
              </details>
            )}
          </>
        )}
      </div>
    </section>
  );
}

interface CodeFormProps {
  title: string;
  label: string;
  send: (code: string) => Promise<void>;
  cancel?: () => void;
}

function CodeForm({ title, label, send, cancel }: CodeFormProps) {
  const code = useRef<HTMLInputElement>(null);
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  const submit = async (event: Event) => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setError(undefined);
    await send(code.current!.value.replace(/\s/g, "")).catch((failed: unknown) => {
      setError(messageOf(failed));
      code.current?.select();
    });
    setBusy(false);
  };
  return (
    <form method="post" onSubmit={(event) => void submit(event)}>
      <Field name="code-now" label={label} input={code} autocomplete="one-time-code" error={error} />
      <div class="row">
        <button aria-disabled={busy}>{title}</button>
        {cancel && <button type="button" class="quiet" onClick={cancel}>Cancel</button>}
      </div>
    </form>
  );
}
