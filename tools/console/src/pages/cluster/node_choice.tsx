// Lets the user choose a member. With `all`, the number zero stands for all of them.
import type { Cluster } from "./api";

interface Props {
  label: string;
  cluster: Cluster | undefined;
  node: number;
  all?: boolean;
  choose: (node: number) => void;
}

export function NodeChoice({ label, cluster, node, all, choose }: Props) {
  return (
    <label>
      {label}{" "}
      <select value={node} onChange={(event) => choose(Number(event.currentTarget.value))}>
        {all && <option value={0}>all nodes</option>}
        {cluster?.nodes.map((one) => <option key={one.node} value={one.node}>node {one.node}</option>)}
      </select>
    </label>
  );
}
