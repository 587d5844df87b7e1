// The nodes in a circle and the links between them. A link is a button that cuts or heals it, a node one with a menu.
import { useState } from "preact/hooks";
import { count } from "../../ui/format";
import { Menu } from "../query/menu";
import { actionsFor } from "./actions";
import { Share } from "./share";
import { NodeState } from "./node_state";
import { doing, headline, many, moment } from "./text";
import { act, busy, type SimNode, type World } from "./world";

interface Point {
  x: number; // Percent of the picture.
  y: number;
}
const radius = 37;

function pointOf(node: number, nodes: number): Point {
  if (nodes === 1) return { x: 50, y: 50 };
  const angle = 2 * Math.PI * ((node - 1) / nodes - (nodes === 2 ? 0.5 : 0.25)); // Two stand side by side, else the first is on top.
  const lower = nodes % 2 === 1 ? (radius * (1 - Math.cos(Math.PI / nodes))) / 2 : 0; // As an odd number leaves the lower end free.
  return { x: 50 + radius * Math.cos(angle), y: 50 + lower + radius * Math.sin(angle) };
}

export function Picture({ world }: { world: World }) {
  const [shown, setShown] = useState<number>();
  const { nodes } = world;
  const pairs = nodes.flatMap(({ node: a }) => nodes.filter(({ node }) => node > a).map(({ node: b }): [number, number] => [a, b]));
  return (
    <section class="picture" aria-labelledby="s-now">
      <header>
        <div role="status"><h2 id="s-now">{headline(world)}</h2></div>
        <span class="soft">{busy.value ? "Working…" : moment(world.ms)}</span>
      </header>
      <div class="circle">
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="group" aria-label="Links">
          {pairs.map(([a, b]) => <Link key={`${a} ${b}`} a={a} b={b} world={world} />)}
        </svg>
        {nodes.map((one) => <NodeButton key={one.node} one={one} world={world} look={() => setShown(one.node)} />)}
      </div>
      <Share world={world} />
      {shown !== undefined && <NodeState key={shown} node={shown} close={() => setShown(undefined)} />}
    </section>
  );
}

function Link({ a, b, world }: { a: number; b: number; world: World }) {
  const [from, to] = [pointOf(a, world.nodes.length), pointOf(b, world.nodes.length)];
  const cut = world.cut.some(([one, other]) => one === a && other === b);
  let [sent, lost] = [0, 0];
  for (const one of world.messages) {
    if (Math.min(one.from, one.to) !== a || Math.max(one.from, one.to) !== b) continue;
    [sent, lost] = [sent + one.sent, lost + one.lost];
  }
  const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
  const toggle = () => void act(`${cut ? "heal" : "cut"} ${a} ${b}`);
  const key = (event: KeyboardEvent) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    toggle();
  };
  const said = `Nodes ${a} and ${b}: ${many(sent, "message")}${lost > 0 ? `, ${count(lost)} lost` : ""}. ${cut ? "Heal the link" : "Cut the link"}`;
  return (
    <g role="button" tabindex={0} class={cut ? "link cut" : "link"} aria-label={said} onClick={toggle} onKeyDown={key}>
      <title>{said}</title>
      <line class="grip" {...ends} />
      <circle class="middle" cx={(from.x + to.x) / 2} cy={(from.y + to.y) / 2} r={3} />
      <line class="wire" {...ends} stroke-width={cut ? 2 : 1 + Math.min(8, 0.8 * Math.log2(1 + sent))} />
    </g>
  );
}

function NodeButton({ one, world, look }: { one: SimNode; world: World; look: () => void }) {
  const { node, state, term, commit, applied } = one;
  const { x, y } = pointOf(node, world.nodes.length);
  const does = doing(one, world);
  const face = (
    <>
      <strong>Node {node}</strong>
      <span>{does}{state === "up" && term !== undefined && `, term ${term}`}</span>
      {commit !== undefined && (
        <>
          <small>commit {count(commit)}</small>
          <small>applied {count(applied ?? 0)}</small>
        </>
      )}
    </>
  );
  return (
    <div class="place" style={{ left: `${x}%`, top: `${y}%` }}>
      <Menu label={`Node ${node}`} face={face} look={`node ${does.replaceAll(" ", "-")}`}>
        {(close) => (
          <>
            {actionsFor(one, world).map(({ name, about, run }) => (
              <button key={name} class="q-item" onClick={() => (close(), run())}>{name}<small>{about}</small></button>
            ))}
            {state === "up" && <button class="q-item" onClick={() => (close(), look())}>Look at its state<small>Shows its status without affecting the run.</small></button>}
          </>
        )}
      </Menu>
    </div>
  );
}
