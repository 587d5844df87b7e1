// An empty picture of a graph in the page's colours. Cytoscape is fetched when the first one is made.
import type { Core, NodeSingular } from "cytoscape";
import { visible } from "./visible";

const labelMax = 28;

// IRIs differ at their ends, so a long one loses its beginning, if possible up to a slash or a hash.
export function shortLabel(text: string): string {
  const letters = [...visible(text.replace(/\s+/g, " "))];
  if (letters.length <= labelMax) return letters.join("");
  const isIri = /^[a-z][a-z\d+.-]*:\S+$/i.test(text);
  if (!isIri && !/[/#]/.test(text)) return `${letters.slice(0, labelMax - 1).join("")}…`;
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

// An edge shows its label if it has the class `labelled` or `near`.
export async function graphCanvas(box: HTMLElement): Promise<Core> {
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
  const [text, soft, accent] = [colour("--text"), colour("--soft"), colour("--accent")];
  const backed = { "text-background-color": colour("--surface"), "text-background-opacity": 0.85, "text-background-padding": "1px" };
  return cytoscape({
    container: box,
    style: [
      { selector: "node", style: { ...backed, label: "data(label)", "text-wrap": "wrap", "text-events": "yes", width: 12, height: 12, "background-color": colour("--iri"), color: text, "font-size": 12, "text-valign": "bottom", "text-margin-y": 3 } },
      { selector: "edge", style: { ...backed, width: 1, "line-color": soft, "target-arrow-color": soft, "target-arrow-shape": "triangle", "arrow-scale": 0.7, "curve-style": "bezier", color: soft, "font-size": 10, "text-rotation": "autorotate", "min-zoomed-font-size": 7 } },
      { selector: "node.beside", style: { "text-valign": "center", "text-halign": "right", "text-justification": "left", "text-margin-x": 4, "text-margin-y": 0 } },
      { selector: "node:selected, node.expanded", style: { "background-color": accent } },
      { selector: "node:selected", style: { width: 16, height: 16 } },
      { selector: "edge.labelled", style: { label: "data(label)" } },
      { selector: "edge.near", style: { label: "data(label)", "line-color": accent, "target-arrow-color": accent, width: 2 } },
    ],
    minZoom: 0.1,
    maxZoom: 4,
  });
}

// Gives each node a cell of its own, which is as large as the largest label, so that none overlap.
export function placeInCells(graph: Core, cells: Map<string, { row: number; col: number }>, gap: number): void {
  const extent = (key: "row" | "col") => Math.max(0, ...[...cells.values()].map((cell) => cell[key])) + 1;
  const position = (node: NodeSingular) => cells.get(node.id())!;
  const layout = { name: "grid", rows: extent("row"), cols: extent("col"), position, condense: true, avoidOverlapPadding: gap, nodeDimensionsIncludeLabels: true, fit: false };
  graph.layout(layout).run();
}
