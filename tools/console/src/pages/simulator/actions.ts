// What can be done to a node, by the state it is in.
import { send } from "../../api/http";
import { say } from "../query/copy";
import { act, requested, type SimNode, type World } from "./world";

interface Action {
  name: string;
  about: string;
  run: () => void;
}

export function actionsFor({ node, state }: SimNode, world: World): Action[] {
  const simple = (verb: string, name: string, about: string): Action => ({ name, about, run: () => void act(`${verb} ${node}`) });
  const others = world.nodes.map((one) => one.node).filter((one) => one !== node);
  const cut = others.filter((other) => world.cut.some((ends) => ends.includes(node) && ends.includes(other)));
  const all = (verb: string, ends: number[]) => () => void ends.forEach((other) => void act(`${verb} ${node} ${other}`));
  const down = state === "down";
  const runs = state !== "down";
  const actions: (Action | false)[] = [
    down && simple("start", "Start", "It starts with the data on its disk."),
    state === "paused" && simple("resume", "Resume", "It goes on as if no time had passed."),
    runs && simple("kill", "Kill", "Like kill -9. Data that it wrote to disk is kept."),
    runs && simple("power", "Power failure", "It stops and loses the writes that were not synced."),
    state === "up" && simple("pause", "Pause", "It does nothing, and notices nothing."),
    cut.length < others.length && { name: "Cut it off", about: "It loses its links to all other nodes. Clients still reach it.", run: all("cut", others.filter((one) => !cut.includes(one))) },
    cut.length > 0 && { name: "Heal its links", about: "It hears all other nodes again.", run: all("heal", cut) },
    state === "up" && { name: "Write through it", about: "A client sends it a small update and waits for the answer.", run: () => void write(node, world) },
  ];
  return actions.filter((one) => one !== false);
}

async function write(node: number, { script }: World): Promise<void> {
  const body = `INSERT DATA { <urn:example:node${node}> <urn:example:wrote> ${script.length + 1} }`;
  const headers = { "content-type": "application/sparql-update" };
  if (await requested(() => send("POST", `/node/${node}/update`, { body, headers }))) say(`Node ${node} has written it`);
}
