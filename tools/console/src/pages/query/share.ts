// The same request in other forms: a link, and commands for a shell.
import { dataset, datasetFlags, datasetPath } from "../../api/dataset_choice";
import { hasOtherDatasets } from "../../api/datasets";
import { linkTo } from "../../router";
import { constructsQuads } from "./editor/dialect";
import type { Form } from "./editor/syntax";
import { forUpdates, parameters, type Options } from "./options";

// Within quotes a shell reads everything as it stands, but for the quote itself.
const quoted = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;

export function linkOf(text: string, name: string, options: Options): string {
  const more: Record<string, string> = options.union ? { union: "true" } : {};
  if (options.entailment) more["entailment"] = options.entailment;
  if (hasOtherDatasets.value) more["dataset"] = dataset.value;
  return `${location.origin}${location.pathname}${linkTo("query", { query: text, name, ...more })}`;
}

export function curlOf(text: string, form: Form, options: Options): string {
  const updateUrl = `${location.origin}${datasetPath()}/update${parameters(forUpdates(options))}`;
  if (form === "update") return `curl ${quoted(updateUrl)} -H 'Content-Type: application/sparql-update' --data-binary ${quoted(text)}`;
  const accept = constructsQuads(text) ? "application/trig" : form === "construct" || form === "describe" ? "text/turtle" : "text/csv";
  return (
    `curl ${quoted(`${location.origin}${datasetPath()}/sparql${parameters(options)}`)} -H 'Accept: ${accept}' ` +
    `-H 'Content-Type: application/sparql-query' --data-binary ${quoted(text)}`
  );
}

export function commandOf(text: string, form: Form, options: Options): string {
  const flags = [`-e ${quoted(location.origin)}`, ...datasetFlags()];
  if (options.timeoutMs) flags.push(`--timeout ${Math.ceil(options.timeoutMs / 1000)}`);
  if (form === "update") return `quadraft update ${flags.join(" ")} ${quoted(text)}`;
  if (options.freshness === "local") flags.push("--consistency local");
  else if (options.freshness) flags.push(`--max-staleness-ms ${options.freshness}`);
  if (options.union) flags.push("--union-default-graph");
  return `quadraft query ${flags.join(" ")} ${quoted(text)}`;
}
