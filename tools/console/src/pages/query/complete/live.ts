// What the data itself proposes at a place in a query. One question is under way at a time; the answers of the last ones are kept.
import { iriRef, select, type Row } from "../../../api/sparql";
import { declaredPrefixes, known, missingPrefixes, namespaceOf, type Prefixes } from "../../../ui/prefixes";
import type { Spot } from "./spot";
import { forgetSummary, summaryWithin } from "./summary";

export interface Proposal {
  iri: string;
  label: string;
  uses: number;
}

const timeoutMs = 2000;
const answersMax = 100;
const proposalsMax = 300;
const sampled = 2000; // Subjects that are looked at, when others stand in the way of all.
const graceMs = 250; // For the next letter, which asks the same.

const labels = "<http://www.w3.org/2000/01/rdf-schema#label>|<http://www.w3.org/2004/02/skos/core#prefLabel>";

// A question is a query, or a list in the dataset's summary: its classes, or the properties of one class or of all.
type Question = string | { list: "classes" | "properties"; ofClass?: string };

// Returns the class that the patterns give to the subject.
function classOf({ subject, patterns }: Spot, own: Prefixes): string | undefined {
  const typing = ["a", "rdf:type", `<${known["rdf"]}type>`];
  const name = patterns.map((pattern) => pattern.split(" ")).find(([s, p, o]) => s === subject && typing.includes(p!) && o!.includes(":"))?.[2];
  if (!name || name.startsWith("<")) return name?.slice(1, -1);
  const namespace = namespaceOf(name.slice(0, name.indexOf(":")), own);
  return namespace && namespace + name.slice(name.indexOf(":") + 1);
}

// Questions from the best to the cheapest: the next is asked when one takes too long, cannot be read or finds nothing.
function questions(spot: Spot, own: Prefixes): Question[] {
  if (spot.kind === "graph") return [`SELECT ?it { GRAPH ?it { } } LIMIT ${proposalsMax}`];
  const wrap = (pattern: string) => (spot.graph ? `GRAPH ${spot.graph} { ${pattern} }` : pattern);
  const same = spot.kind === "predicate" ? `${spot.subject} ?it ?qrObject` : `${spot.subject} a ?it`;
  const all = spot.kind === "predicate" ? "?qrSubject ?it ?qrObject" : "?qrSubject a ?it";
  const count = (inner: string) =>
    `SELECT ?it ?n ?label { { SELECT ?it (COUNT(*) AS ?n) { ${inner} } GROUP BY ?it ORDER BY DESC(?n) LIMIT ${proposalsMax} } ` +
    `OPTIONAL { ?it ${labels} ?label } } LIMIT ${proposalsMax * 10}`;
  // The summary covers all graphs, so it does not answer for one that the query names.
  const summed = !spot.graph || /^[?$]/.test(spot.graph);
  const ofClass = summed && spot.kind === "predicate" ? classOf(spot, own) : undefined;
  const ofItsClass: Question[] = ofClass ? [{ list: "properties", ofClass }] : [];
  const ofAll: Question[] = summed ? [{ list: spot.kind === "predicate" ? "properties" : "classes" }] : [];
  const anywhere = [...ofAll, count(wrap(all)), count(`{ SELECT ?it { ${wrap(all)} } LIMIT ${sampled * 10} }`)];
  const variable = /^[?$]/.test(spot.subject);
  const about = connected(spot);
  if (!variable) return [count(wrap(same)), ...anywhere];
  if (about.length === 0) return anywhere;
  return [...ofItsClass, count(`{ SELECT DISTINCT ${spot.subject} { ${wrap(about.join(" . "))} } LIMIT ${sampled} } ${wrap(same)}`), ...anywhere];
}

// The patterns that speak of the subject, directly or through others.
function connected(spot: Spot): string[] {
  const variables = new Set([spot.subject]);
  const found = new Set<string>();
  for (let before = -1; before < found.size; ) {
    before = found.size;
    for (const pattern of spot.patterns) {
      const own = pattern.match(/[?$]\w+/g) ?? [];
      if (!own.some((name) => variables.has(name))) continue;
      found.add(pattern);
      for (const name of own) variables.add(name);
    }
  }
  return [...found];
}

function gather(rows: Row[]): Proposal[] {
  const found = new Map<string, Proposal>();
  for (const { it, n, label } of rows) {
    if (it?.type !== "uri") continue;
    const one = found.get(it.value) ?? { iri: it.value, label: "", uses: Number(n?.value ?? 0) };
    if (label && (!one.label || /^en\b/.test(label["xml:lang"] ?? ""))) one.label = label.value;
    found.set(it.value, one);
  }
  return [...found.values()];
}

// Returns the whole list, the most used first. Only the first of them get their labels.
async function fromSummary({ list, ofClass }: Exclude<Question, string>, signal: AbortSignal): Promise<Proposal[]> {
  const summary = await summaryWithin(timeoutMs);
  const uses = ofClass ? summary?.propertiesByClass.get(ofClass) : summary?.[list];
  const found = [...(uses ?? [])].sort((a, b) => b[1] - a[1]);
  if (found.length === 0) return [];
  const query = `SELECT * { VALUES ?it { ${found.slice(0, proposalsMax).map(([iri]) => iriRef(iri)).join(" ")} } ?it ${labels} ?label } LIMIT ${proposalsMax * 10}`;
  const rows = await select(query, { timeoutMs, local: true, unionDefaultGraph: true, storedOnly: true, signal }).catch(() => []);
  signal.throwIfAborted();
  const names = new Map(gather(rows).map(({ iri, label }) => [iri, label]));
  return found.map(([iri, uses]) => ({ iri, uses, label: names.get(iri) ?? "" }));
}

const answers = new Map<string, Promise<Proposal[]>>();
let current = { key: "", asking: 0, abort: new AbortController() };

// This is called after an import, which may have brought new classes and properties.
export function forgetProposals(): void {
  answers.clear();
  forgetSummary();
}

function withPrefixes(query: string, own: Prefixes): string {
  const text = [...Object.entries(own).map(([name, iri]) => `PREFIX ${name}: <${iri}>`), query].join("\n");
  return [...missingPrefixes(text), text].join("\n");
}

async function ask(list: Question[], own: Prefixes, union: boolean, signal: AbortSignal): Promise<Proposal[]> {
  for (const question of list) {
    try {
      const found = typeof question === "string"
        ? gather(await select(withPrefixes(question, own), { timeoutMs, local: true, unionDefaultGraph: union, signal }))
        : await fromSummary(question, signal);
      if (found.length > 0) return found;
    } catch (error) {
      if (signal.aborted) throw error;
    }
  }
  return [];
}

// `left` is called back with what to do when the person types on.
export function propose(spot: Spot, text: string, union: boolean, left: (leave: () => void) => void): Promise<Proposal[]> {
  const own = declaredPrefixes(text);
  const list = questions(spot, own);
  const key = JSON.stringify([own, union, list]);
  if (current.key !== key) {
    current.abort.abort();
    current = { key, asking: 0, abort: new AbortController() };
  }
  const mine = current;
  ++mine.asking;
  left(() => {
    --mine.asking;
    setTimeout(() => mine.asking === 0 && mine.abort.abort(), graceMs);
  });
  let answer = answers.get(key);
  if (!answer) {
    // In a graph of its own the pattern stays there, while names of things may stand in any.
    answer = ask(list, own, union || spot.graph !== undefined, mine.abort.signal);
    answers.set(key, answer);
    if (answers.size > answersMax) answers.delete(answers.keys().next().value!);
    // What failed or found nothing is asked again next time: data may have come.
    const forget = () => answers.get(key) === answer && answers.delete(key);
    answer.then((found) => found.length === 0 && forget(), forget);
  }
  return answer;
}
