// The dataset's classes and properties, from the VoID summary that the node computes and caches.
import { send } from "../../../api/http";
import { known } from "../../../ui/prefixes";
import { parseTerm, splitTriple } from "../result/terms";

// This maps an IRI to the number of its uses.
export type Uses = Map<string, number>;

export interface Summary {
  classes: Uses;
  properties: Uses;
  propertiesByClass: Map<string, Uses>;
}

const keptMsMin = 60_000;
// A summary reads the whole dataset, so it is kept at least so many times as long as it took.
const keptPerTaken = 20;
const timeoutMs = 60_000;

function parseSummary(text: string): Summary {
  const objects = new Map<string, string[]>();
  const datasets: string[] = [];
  for (const line of text.split("\n")) {
    const [subject, predicate, object] = splitTriple(line);
    if (object === `<${known["void"]}Dataset>`) datasets.push(subject);
    if (!objects.get(subject + predicate)?.push(object)) objects.set(subject + predicate, [object]);
  }
  const all = (node: string, name: string): string[] => objects.get(`${node}<${known["void"]}${name}>`) ?? [];
  const one = (node: string, name: string): string | undefined => parseTerm(all(node, name)[0] ?? "")?.value;
  const addProperties = (node: string, uses: Uses): Uses => {
    for (const partition of all(node, "propertyPartition")) {
      const iri = one(partition, "property");
      if (iri) uses.set(iri, (uses.get(iri) ?? 0) + Number(one(partition, "triples") ?? 0));
    }
    return uses;
  };

  const summary: Summary = { classes: new Map(), properties: new Map(), propertiesByClass: new Map() };
  // Partitions are datasets too, and those of a property's objects have classes of their own.
  for (const root of datasets.filter((node) => !one(node, "class") && !one(node, "property"))) {
    addProperties(root, summary.properties);
    for (const partition of all(root, "classPartition")) {
      const iri = one(partition, "class");
      if (!iri) continue;
      summary.classes.set(iri, Number(one(partition, "entities") ?? 0));
      summary.propertiesByClass.set(iri, addProperties(partition, new Map()));
    }
  }
  return summary;
}

async function read(): Promise<Summary> {
  const response = await send("GET", "/.well-known/void", { headers: { accept: "application/n-triples" }, signal: AbortSignal.timeout(timeoutMs) });
  return parseSummary(await response.text());
}

let kept: { summary: Promise<Summary | undefined>; asked: number; until: number } | undefined;

// Returns undefined if the node has no summary within `waitMs` of being asked. The request then goes on for a later call.
export function summaryWithin(waitMs: number): Promise<Summary | undefined> {
  const now = performance.now();
  if (!kept || now > kept.until) {
    const made = (kept = { summary: read().catch(() => undefined), asked: now, until: Infinity });
    void made.summary.then(() => (made.until = now + Math.max(keptMsMin, keptPerTaken * (performance.now() - now))));
  }
  const left = kept.asked + waitMs - now;
  return Promise.race([kept.summary, new Promise<undefined>((done) => setTimeout(done, left))]);
}

export function forgetSummary(): void {
  kept = undefined;
}
