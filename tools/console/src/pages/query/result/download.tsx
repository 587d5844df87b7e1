// The whole answer as a file, in every format that nodes write. The node is asked again, so the file has what the page may lack.
import type { JSX } from "preact";
import { send } from "../../../api/http";
import { DownloadMenu, quadFormats, tripleFormats, type Ask, type Format } from "../download_menu";
import { parameters } from "../options";
import type { Run } from "../run";
import { forSpreadsheets } from "./spreadsheet";

const exact = "Exact values, which a spreadsheet may run as formulas";
const rowFormats: Format[] = [
  ["CSV for spreadsheets", "text/csv", "csv", "Text that looks like a formula gets an apostrophe before it", forSpreadsheets],
  ["CSV", "text/csv", "csv", exact], ["TSV", "text/tab-separated-values", "tsv", exact],
  ["JSON", "application/sparql-results+json", "json"], ["XML", "application/sparql-results+xml", "xml"],
];

export function Download({ run, name }: { run: Run; name: string }): JSX.Element {
  const ask: Ask = (accept, signal) =>
    send("POST", `/sparql${parameters(run.options)}`, { body: run.text, signal, headers: { "content-type": "application/sparql-query", accept } });
  return <DownloadMenu label="Download" name={name} formats={run.quads ? quadFormats : run.triples ? tripleFormats : rowFormats} ask={ask} />;
}
