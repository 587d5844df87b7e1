// Reads a SHACL validation report from N-Triples.
import type { Term } from "../../api/sparql";
import { shorten } from "../../ui/prefixes";
import { parseTerm, splitTriple } from "../query/result/terms";

const sh = "http://www.w3.org/ns/shacl#";
const rdf = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";

export interface Result {
  severity: string;
  focus: Term | undefined;
  // This is an IRI, or the text of a complex path in SPARQL's syntax.
  path: Term | undefined;
  value: Term | undefined;
  message: string;
  component: string;
}

// The keys and the values are terms as N-Triples writes them.
type Graph = Map<string, [predicate: string, object: string][]>;

function objects(graph: Graph, subject: string, predicate: string): string[] {
  const wanted = `<${predicate}>`;
  return (graph.get(subject) ?? []).filter((pair) => pair[0] === wanted).map((pair) => pair[1]);
}

function members(graph: Graph, list: string): string[] {
  const found: string[] = [];
  for (let rest: string | undefined = list; rest?.startsWith("_"); rest = objects(graph, rest, `${rdf}rest`)[0])
    found.push(...objects(graph, rest, `${rdf}first`));
  return found;
}

const repetitions = [["zeroOrMorePath", "*"], ["oneOrMorePath", "+"], ["zeroOrOnePath", "?"]] as const;

function pathText(graph: Graph, node: string, isNested: boolean): string {
  if (!node.startsWith("_")) return shorten(parseTerm(node)!.value);
  const one = (name: string): string | undefined => objects(graph, node, sh + name)[0];
  const bracket = (text: string): string => (isNested ? `(${text})` : text);
  const inverse = one("inversePath");
  if (inverse) return bracket(`^${pathText(graph, inverse, true)}`);
  for (const [name, sign] of repetitions) {
    const repeated = one(name);
    if (repeated) return bracket(pathText(graph, repeated, true) + sign);
  }
  const alternatives = one("alternativePath");
  const parts = members(graph, alternatives ?? node).map((part) => pathText(graph, part, true));
  return bracket(parts.join(alternatives ? " | " : " / "));
}

// This prefers a message in the reader's language, and then one without a language.
function bestMessage(messages: Term[]): string {
  const own = navigator.language.split("-")[0];
  const chosen = messages.find((one) => one["xml:lang"]?.split("-")[0] === own) ?? messages.find((one) => !one["xml:lang"]);
  return (chosen ?? messages[0])?.value ?? "";
}

function resultOf(graph: Graph, node: string): Result {
  const term = (name: string): Term | undefined => parseTerm(objects(graph, node, sh + name)[0] ?? "");
  const localName = (name: string): string => shorten(term(name)?.value ?? "", { sh }).replace(/^sh:/, "");
  const path = objects(graph, node, `${sh}resultPath`)[0];
  return {
    severity: localName("resultSeverity"),
    focus: term("focusNode"),
    path: path?.startsWith("_") ? { type: "literal", value: pathText(graph, path, false) } : term("resultPath"),
    value: term("value"),
    message: bestMessage(objects(graph, node, `${sh}resultMessage`).map((text) => parseTerm(text)!)),
    component: localName("sourceConstraintComponent").replace(/ConstraintComponent$/, ""),
  };
}

export function readReport(text: string): Result[] {
  const graph: Graph = new Map();
  const nodes: string[] = [];
  for (const line of text.split("\n")) {
    const [subject, predicate, object] = splitTriple(line);
    if (predicate === `<${sh}result>`) nodes.push(object);
    else if (!graph.get(subject)?.push([predicate, object])) graph.set(subject, [[predicate, object]]);
  }
  return nodes.map((node) => resultOf(graph, node));
}
