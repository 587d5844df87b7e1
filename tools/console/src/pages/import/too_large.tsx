// What no single request may hold and cannot be cut: the command line streams it.
import { datasetFlags } from "../../api/dataset_choice";
import type { Item } from "./item";
import type { Target } from "./send";

// For a POSIX shell.
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replace(/'/g, `'\\''`)}'`;
}

export function loadCommand(items: Item[], target: Target): string {
  const graph = target.kind === "named" ? ` --graph ${quoted(target.graph)}` : "";
  return `quadraft load -e ${[location.origin, ...datasetFlags()].join(" ")} ${items.map((item) => quoted(item.name)).join(" ")}${graph}`;
}

export function TooLarge({ items, target, replace }: { items: Item[]; target: Target; replace: boolean }) {
  return (
    <div class="notice error" role="alert">
      <p>
        {items.map((item) => item.name).join(", ")} {items.length === 1 ? "is" : "are"} larger than the 64 MiB that one request may have, and only
        N-Triples and N-Quads can be cut into parts here. The command line takes files of any size:
      </p>
      <pre tabIndex={0} aria-label="Command">{loadCommand(items, target)}</pre>
      {replace && <p>It adds to what is there. To replace a graph, empty it first.</p>}
    </div>
  );
}
