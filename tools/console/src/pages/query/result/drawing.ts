// Draws a network. A force layout keeps linked things together, and each then takes the nearest free cell.
import type { Core } from "cytoscape";
import { graphCanvas, placeInCells, shortLabel } from "../../../ui/graph_canvas";
import { shorten, type Prefixes } from "../../../ui/prefixes";
import type { Network } from "./network";

// With more links than this, a link shows its predicate only while one of its ends is chosen.
const labelledLinksMax = 20;
// Spare cells let the things stay near the places that the force layout has found.
const cellsPerThing = 2;
const cellGap = 8;
const margin = 24;
const zoomMax = 1.5;

function snapToCells(graph: Core): void {
  const sizes = graph.nodes().map((node) => node.layoutDimensions({ nodeDimensionsIncludeLabels: true }));
  const [width, height] = [Math.max(...sizes.map(({ w }) => w)) + cellGap, Math.max(...sizes.map(({ h }) => h)) + cellGap];
  // The grid has the shape of the picture, and fills it at least.
  const [across, down] = [Math.max(1, graph.width()) / width, Math.max(1, graph.height()) / height];
  const scale = Math.max(1 / zoomMax, Math.sqrt((cellsPerThing * sizes.length) / (across * down)));
  const [cols, rows] = [Math.ceil(across * scale), Math.ceil(down * scale)];
  const free = Array.from({ length: rows * cols }, (_, i) => ({ row: Math.floor(i / cols), col: i % cols }));
  const all = graph.nodes().boundingBox({ includeLabels: false });
  const cells = new Map<string, (typeof free)[number]>();
  for (const node of graph.nodes().toArray().sort((a, b) => b.degree(false) - a.degree(false))) {
    const [col, row] = [((node.position("x") - all.x1) / all.w) * (cols - 1), ((node.position("y") - all.y1) / all.h) * (rows - 1)];
    const distances = free.map((cell) => Math.hypot((cell.col - col) * width, (cell.row - row) * height));
    cells.set(node.id(), free.splice(distances.indexOf(Math.min(...distances)), 1)[0]!);
  }
  placeInCells(graph, cells, cellGap);
}

export async function draw(box: HTMLElement, network: Network, own: Prefixes, chosen: (id: string) => void): Promise<Core> {
  const graph = await graphCanvas(box);
  const classes = network.links.length <= labelledLinksMax ? "labelled" : "";
  graph.add([
    ...[...network.things.values()].map(({ id, term }) => ({ data: { id, label: term.type === "uri" ? shortLabel(shorten(term.value, own)) : "[ ]" } })),
    ...network.links.map((link, i) => ({ classes, data: { id: `link ${i}`, source: link.from, target: link.to, label: shortLabel(shorten(link.predicate, own)) } })),
  ]);
  if (network.things.size > 0) {
    graph.layout({ name: "cose", animate: false, randomize: true, idealEdgeLength: () => 40 }).run();
    snapToCells(graph);
    graph.fit(undefined, margin);
    if (graph.zoom() > zoomMax) graph.zoom(zoomMax).center();
  }
  return graph.on("select", "node", (event) => chosen(event.target.id())) as Core;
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
