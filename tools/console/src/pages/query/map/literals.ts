// Finds GeoSPARQL's literals in an answer. It needs no library, so every answer can be asked.
import type { Term } from "../../../api/sparql";
import { known } from "../../../ui/prefixes";
import { parseTerm, splitTriple } from "../result/terms";
import type { Run } from "../run";

export type Syntax = "wkt" | "geoJSON" | "gml";

export interface Found {
  literals: { row: number; syntax: Syntax; text: string }[];
  unreadRows: number; // These rows at the end of the answer were not looked at.
}

const rowsMax = 200_000;
const charactersMax = 32_000_000; // This bounds the rows that are read, all together.
const syntaxes: Syntax[] = ["wkt", "geoJSON", "gml"];
const namespace = known["geo"]!;

function termsIn(run: Run, line: string): (Term | undefined)[] {
  return (run.triples ? splitTriple(line) : line.split("\t")).map(parseTerm);
}

export function termsOf(run: Run, row: number): (Term | undefined)[] {
  return termsIn(run, run.rows!.line(row));
}

// Reads whole rows until it has `enough` literals.
export function findLiterals(run: Run, enough: number): Found {
  const rows = run.rows!;
  const literals: Found["literals"] = [];
  let row = 0;
  for (let characters = 0; row < Math.min(rows.count, rowsMax) && literals.length < enough; ++row) {
    const line = rows.line(row);
    if ((characters += line.length) > charactersMax) break;
    if (!line.includes(`^^<${namespace}`)) continue;
    for (const term of termsIn(run, line)) {
      const syntax = syntaxes.find((one) => term?.datatype === `${namespace}${one}Literal`);
      if (term && syntax) literals.push({ row, syntax, text: term.value });
    }
  }
  return { literals, unreadRows: rows.count - row };
}
