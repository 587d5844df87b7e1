// Changes that a user makes in the console. A button opens a dialog, which asks for the values, shows
// what would happen, and sends the change only once the user has confirmed that.
//
//   <ActionButton needs="operate" action={{ verb: "Split", title: "Split shard 3", preview, run }} />
//   <ActionHost />        // One for each page. It has the dialog, and says how the last change ended.
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { may, type Right } from "../api/session";
import { place } from "../router";
import "./action.css";
import { messageOf, Notice } from "./notice";

export interface Preview {
  effects: string[];
  // These say what the user may not intend.
  warnings?: string[];
  // While there is any of these, the change cannot be confirmed.
  blockers?: string[];
}

export interface Action {
  verb: string; // This is the text of the button, and of the one that confirms.
  title: string;
  fields?: ComponentChildren;
  // This changes nothing. An action without it is harmless, and needs no confirmation.
  preview?: (values: FormData) => Preview | Promise<Preview>;
  // This returns what the user is told afterwards.
  run: (values: FormData) => Promise<ComponentChildren>;
}

// The dialog outlives its button, whose row may go with the next answer of the node.
const opened = signal<Action | undefined>(undefined);
const outcome = signal<ComponentChildren>(undefined);
// This counts the changes, so that a list can ask again at once.
export const changes = signal(0);

export function ActionButton({ action, needs }: { action: Action; needs: Right }) {
  const allowed = may(needs);
  return (
    <button type="button" disabled={!allowed} aria-label={action.title} title={allowed ? undefined : `This needs the right ${needs}.`} onClick={() => (opened.value = action)}>
      {action.verb}
    </button>
  );
}

export function ActionHost() {
  const said = useRef<HTMLDivElement>(null);
  // An outcome may have a new token's secret, so it does not stay on another page.
  useEffect(() => () => void (opened.value = outcome.value = undefined), [place.value]);
  useEffect(() => void (outcome.value && said.current?.focus()), [outcome.value]);
  return (
    <>
      <div ref={said} tabIndex={-1} class="outcome">{outcome.value && <Notice kind="good">{outcome.value}</Notice>}</div>
      {opened.value && <ActionDialog action={opened.value} />}
    </>
  );
}

function ActionDialog({ action }: { action: Action }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const form = useRef<HTMLFormElement>(null);
  const cancel = useRef<HTMLButtonElement>(null);
  const [preview, setPreview] = useState<Preview>();
  const [error, setError] = useState<unknown>();
  const [busy, setBusy] = useState(false);
  const confirms = !action.preview || !!preview;
  const blocked = !!preview?.blockers?.length;

  const step = async () => {
    if (busy || blocked) return;
    const values = new FormData(form.current!);
    setBusy(true);
    setError(undefined);
    try {
      if (confirms) {
        const done = await action.run(values);
        dialog.current?.close();
        outcome.value = done;
      } else {
        setPreview(await action.preview!(values));
        // The key that asked for the preview may be pressed again, and must not confirm it.
        cancel.current?.focus();
      }
    } catch (failed) {
      setError(failed);
      if (action.fields) setPreview(undefined);
    }
    setBusy(false);
    // A change whose answer was lost may have been made too.
    if (confirms) ++changes.value;
  };
  useEffect(() => {
    outcome.value = undefined;
    dialog.current!.showModal();
    if (action.fields) return;
    cancel.current!.focus();
    if (action.preview) void step();
  }, []);

  return (
    <dialog ref={dialog} class="action" aria-labelledby="action-title" onClose={() => (opened.value = undefined)}>
      <form ref={form} onSubmit={(event) => (event.preventDefault(), void step())}>
        <h2 id="action-title">{action.title}</h2>
        {/* The preview holds for these values, so they cannot be changed beside it. */}
        {action.fields && <div class="fields" hidden={!!preview || (busy && !confirms)}>{action.fields}</div>}
        {preview && <PreviewText preview={preview} />}
        {error !== undefined && <Notice kind="error">{messageOf(error)}</Notice>}
        <p class="row">
          {/* The second click of a double click on "Preview" must not confirm it. */}
          <button class="main" disabled={blocked} aria-disabled={busy} onClick={(event) => event.detail > 1 && event.preventDefault()}>
            {confirms ? action.verb : "Preview"}
          </button>
          {preview && action.fields && <button type="button" onClick={() => setPreview(undefined)}>Back</button>}
          <button type="button" ref={cancel} onClick={() => dialog.current!.close()}>Cancel</button>
        </p>
      </form>
    </dialog>
  );
}

function PreviewText({ preview: { effects, warnings = [], blockers = [] } }: { preview: Preview }) {
  return (
    <div role="status">
      <p class="soft">Nothing has been changed yet.</p>
      <ul>
        {effects.map((effect) => <li key={effect}>{effect}</li>)}
        {warnings.map((warning) => <li key={warning}><strong>Warning:</strong> {warning}</li>)}
      </ul>
      {blockers.length > 0 && <Notice kind="error">This cannot be done now:{blockers.map((blocker) => `\n${blocker}`)}</Notice>}
    </div>
  );
}
