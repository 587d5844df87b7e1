// Triples as people write them: what is said of one subject together, with prefixes.
import { namespaceOf, shorten, type Prefixes } from "../../../ui/prefixes";
import type { Rows } from "./rows";
import { parseTerm, splitTriple } from "./terms";

const rdfType = "<http://www.w3.org/1999/02/22-rdf-syntax-ns#type>";

export function turtleOf(rows: Rows, own: Prefixes, triplesMax: number): string {
  const used = new Set<string>();
  const brief = (iri: string): string => {
    const short = shorten(iri, own);
    // Dots at the end, slashes and the like would need escapes.
    if (short === iri || !/^[\w-]*:[\w-]+$/.test(short)) return "";
    used.add(short.slice(0, short.indexOf(":")));
    return short;
  };
  const write = (text: string): string => {
    if (text.startsWith("<<")) return text;
    if (text.startsWith("<")) return brief(parseTerm(text)!.value) || text;
    const typed = /^(.*"\^\^)<([^>]*)>$/s.exec(text);
    return typed ? typed[1]! + (brief(typed[2]!) || `<${typed[2]}>`) : text;
  };
  const subjects = new Map<string, Map<string, string[]>>();
  for (let row = 0; row < Math.min(rows.count, triplesMax); ++row) {
    const [subject, predicate, object] = splitTriple(rows.line(row));
    const about = subjects.get(subject) ?? new Map<string, string[]>();
    subjects.set(subject, about);
    const objects = about.get(predicate);
    if (objects) objects.push(object);
    else about.set(predicate, [object]);
  }
  const blocks = [...subjects].map(([subject, about]) => {
    const said = [...about].map(([predicate, objects]) => `${predicate === rdfType ? "a" : write(predicate)} ${objects.map(write).join(", ")}`);
    return `${write(subject)} ${said.join(" ;\n  ")} .\n`;
  });
  const prefixes = [...used].sort().map((name) => `PREFIX ${name}: <${namespaceOf(name, own)}>\n`).join("");
  return `${prefixes}${prefixes && "\n"}${blocks.join("\n")}`;
}
