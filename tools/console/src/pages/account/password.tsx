// Changes one's own password.
import { useRef, useState } from "preact/hooks";
import { ApiError, send } from "../../api/http";
import { refreshWho } from "../../api/session";
import { messageOf, Notice } from "../../ui/notice";
import { Field } from "../login/field";

export function Password({ name }: { name: string }) {
  const old = useRef<HTMLInputElement>(null);
  const first = useRef<HTMLInputElement>(null);
  const second = useRef<HTMLInputElement>(null);
  const [error, setError] = useState<{ old?: string; first?: string; second?: string }>({});
  const [done, setDone] = useState(false);
  const [busy, setBusy] = useState(false);
  const change = async (event: Event) => {
    event.preventDefault();
    if (busy) return;
    const password = first.current!.value;
    setDone(false);
    if (password !== second.current!.value) {
      setError({ second: "The passwords do not match." });
      return second.current!.focus();
    }
    setBusy(true);
    setError({});
    try {
      await send("PUT", "/whoami", { body: JSON.stringify({ old: old.current!.value, password }), headers: { "content-type": "application/json" } });
      await refreshWho(); // It is another session now.
      first.current!.form!.reset();
      setDone(true);
    } catch (failed) {
      const wrong = failed instanceof ApiError && failed.status === 403;
      setError({ [wrong ? "old" : "first"]: messageOf(failed) });
      (wrong ? old : first).current!.focus();
    }
    setBusy(false);
  };
  return (
    <section aria-labelledby="your-password">
      <h2 id="your-password">Password</h2>
      <form class="card" method="post" onSubmit={(event) => void change(event)}>
        <input type="text" name="user" autocomplete="username" value={name} readOnly hidden /> {/* For password managers. */}
        <Field name="password" label="Current password" input={old} autocomplete="current-password" error={error.old} />
        <Field name="new-password" label="New password" hint="At least 8 characters." input={first} autocomplete="new-password" error={error.first} />
        <Field name="again" label="Repeat it" input={second} autocomplete="new-password" error={error.second} />
        <button aria-disabled={busy}>{busy ? "Changing…" : "Change password"}</button>
        {done && <Notice kind="good">The password is changed. Sessions elsewhere that began with the old one have ended.</Notice>}
      </form>
    </section>
  );
}
