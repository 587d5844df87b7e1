// What a node says of itself, as GET /status has it.
import { useEffect, useRef, useState } from "preact/hooks";
import { getJson } from "../../api/http";
import { messageOf, Notice } from "../../ui/notice";

export function NodeState({ node, close }: { node: number; close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [answer, setAnswer] = useState<{ facts?: Record<string, unknown>; error?: unknown }>({});
  useEffect(() => {
    dialog.current!.showModal();
    getJson<Record<string, unknown>>(`/node/${node}/status`).then((facts) => setAnswer({ facts }), (error: unknown) => setAnswer({ error }));
  }, [node]);
  return (
    <dialog ref={dialog} class="state" aria-labelledby="s-state" onClose={close}>
      <header class="row">
        <h2 id="s-state">Status of node {node}</h2>
        <button onClick={() => dialog.current!.close()}>Close</button>
      </header>
      {answer.error ? <Notice kind="error">{messageOf(answer.error)}</Notice> : !answer.facts ? <p class="waiting" role="status">Loading…</p> : (
        <dl>
          {Object.entries(answer.facts).map(([name, value]) => (
            <div key={name}>
              <dt>{name.replaceAll("_", " ")}</dt>
              <dd>{typeof value === "object" ? <pre tabIndex={0}>{JSON.stringify(value, null, 2)}</pre> : String(value)}</dd>
            </div>
          ))}
        </dl>
      )}
    </dialog>
  );
}
