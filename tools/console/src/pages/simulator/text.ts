// What nodes and links are said to do, in the picture and in the table.
import { count } from "../../ui/format";
import { leaderOf, type SimNode, type World } from "./world";

export function doing(one: SimNode, world: World): string {
  if (one.state !== "up") return one.state;
  if (one.role === "leader") return one === leaderOf(world) ? "leads" : "thinks it leads";
  return { follower: "follows", candidate: "candidate", "pre-candidate": "pre-candidate" }[one.role ?? ""] ?? one.role ?? "starts";
}

// Whether most nodes can hear it. A leader that they cannot hear takes a while to notice.
export function heard(one: SimNode, { nodes, cut }: World): boolean {
  const near = nodes.filter(({ node, state }) => state === "up" && !cut.some((ends) => ends.includes(node) && ends.includes(one.node)));
  return 2 * near.length > nodes.length;
}

const fine = new Intl.NumberFormat("en", { minimumFractionDigits: 1, maximumFractionDigits: 1 });
export const moment = (ms: number) => `${fine.format(ms)} ms`;

export const many = (number: number, what: string) => `${count(number)} ${what}${number === 1 ? "" : "s"}`;

export function headline(world: World): string {
  const leader = leaderOf(world);
  if (leader) return `Node ${leader.node} leads in term ${leader.term}.`;
  return world.nodes.some(({ state }) => state === "up") ? "No node leads." : "No node runs.";
}
