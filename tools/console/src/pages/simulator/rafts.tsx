// What each node's Raft knows, number by number.
import { count } from "../../ui/format";
import type { SimNode } from "./world";

const numbers: [keyof SimNode, string, string][] = [
  ["term", "Term", "The newest term that it has heard of"],
  ["last", "Last entry", "The end of its log"],
  ["commit", "Committed", "The last entry that it knows to be committed"],
  ["applied", "Applied", "The last entry that it has applied to its data"],
  ["snapshot", "Log begins after", "Entries up to this one were compacted out of the log"],
  ["proposals", "Waiting", "Changes of clients that wait to be committed"],
];

export function Rafts({ nodes }: { nodes: SimNode[] }) {
  return (
    <section aria-labelledby="s-rafts">
      <h2 id="s-rafts">Raft state of each node</h2>
      <div class="scrolls" role="group" aria-labelledby="s-rafts" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">Node</th><th scope="col">Role</th><th scope="col">Leader</th>
              {numbers.map(([, title, about]) => <th key={title} scope="col" class="number" title={about}>{title}</th>)}
              <th scope="col" title="Whether it may answer reads without asking the others">Lease</th>
            </tr>
          </thead>
          <tbody>
            {nodes.map((one) => (
              <tr key={one.node}>
                <th scope="row">Node {one.node}</th>
                <td>{one.state === "up" ? one.role : one.state}</td>
                <td>{one.leader === undefined ? "" : one.leader === 0 ? "none" : `node ${one.leader}`}</td>
                {numbers.map(([key, title]) => <td key={title} class="number">{one[key] === undefined ? "" : count(one[key] as number)}</td>)}
                <td>{one.lease === undefined ? "" : one.lease ? "yes" : "no"}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
