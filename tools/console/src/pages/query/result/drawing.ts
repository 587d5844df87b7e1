// Draws a network with cytoscape, which is fetched when the first one is drawn.
import type { Core } from "cytoscape";
import { shorten } from "../../../ui/prefixes";
import { visible } from "../../../ui/visible";
import type { Prefixes } from "./cell";
import type { Network } from "./network";

const labelMax = 28;
// With more links than this, a link shows its predicate only while one of its ends is chosen.
const labelledLinksMax = 20;

// IRIs differ at their ends, so a long one loses its beginning, if possible up to a slash or a hash.
function short(text: string): string {
  const letters = [...visible(text)];
  if (letters.length <= labelMax) return letters.join("");
  const end = letters.slice(1 - labelMax).join("");
  return `…${/[/#][^/#]+\/?$/.exec(end)?.[0] ?? end}`;
}

// Cytoscape would add this by itself, without the nonce that the page's policy wants.
function allowStyle(): void {
  const id = "__________cytoscape_stylesheet";
  if (document.getElementById(id)) return;
  const style = document.createElement("style");
  style.id = id;
  style.nonce = document.querySelector<HTMLMetaElement>('meta[name="style-nonce"]')?.content ?? "";
  style.textContent = ".__________cytoscape_container { position: relative; }";
  document.head.append(style);
}

export async function draw(box: HTMLElement, network: Network, own: Prefixes, chosen: (id: string) => void): Promise<Core> {
  const { default: cytoscape } = await import("cytoscape");
  allowStyle();
  // The canvas knows no variables, and light-dark() is resolved only in a property of an element.
  const colour = (name: string): string => {
    const probe = document.createElement("span");
    probe.style.color = `var(${name})`;
    box.append(probe);
    const value = getComputedStyle(probe).color;
    probe.remove();
    return value;
  };
  const text = colour("--text");
  const soft = colour("--soft");
  const accent = colour("--accent");
  const backed = { "text-background-color": colour("--surface"), "text-background-opacity": 0.85, "text-background-padding": "1px" };
  const few = network.links.length <= labelledLinksMax;
  return cytoscape({
    container: box,
    elements: [
      ...[...network.things.values()].map(({ id, term }) => ({ data: { id, label: short(term.type === "uri" ? shorten(term.value, own) : `_:${term.value}`) } })),
      ...network.links.map((link, i) => ({ data: { id: `link ${i}`, source: link.from, target: link.to, label: short(shorten(link.predicate, own)) } })),
    ],
    style: [
      { selector: "node", style: { ...backed, label: "data(label)", width: 12, height: 12, "background-color": colour("--iri"), color: text, "font-size": 12, "text-valign": "bottom", "text-margin-y": 3 } },
      { selector: "edge", style: { ...backed, width: 1, "line-color": soft, "target-arrow-color": soft, "target-arrow-shape": "triangle", "arrow-scale": 0.7, "curve-style": "bezier", label: few ? "data(label)" : "", color: soft, "font-size": 10, "text-rotation": "autorotate", "min-zoomed-font-size": 7 } },
      { selector: "node:selected", style: { "background-color": accent, width: 18, height: 18, "font-weight": "bold" } },
      { selector: "edge.near", style: { label: "data(label)", "line-color": accent, "target-arrow-color": accent, width: 2 } },
    ],
    // Within the box, so that a few things are not drawn small.
    layout: { name: "cose", animate: false, padding: 24, nodeDimensionsIncludeLabels: true, idealEdgeLength: () => 40, nodeRepulsion: () => 1000, boundingBox: { x1: 0, y1: 0, w: box.clientWidth, h: box.clientHeight } },
    minZoom: 0.1,
    maxZoom: 4,
  }).on("select", "node", (event) => chosen(event.target.id())) as Core;
}

export function choose(drawn: Core, id: string): void {
  drawn.elements().unselect().removeClass("near");
  const node = drawn.getElementById(id);
  node.select();
  node.connectedEdges().addClass("near");
  // A picture that shows it already stays as it is.
  const { x1, y1, x2, y2 } = drawn.extent();
  const { x, y } = node.position();
  if (x < x1 || x > x2 || y < y1 || y > y2) drawn.center(node);
}
