// Stores the prefixes that imported documents declare, unless the dataset has those names already.
import { addPrefix, readPrefixes, refreshPrefixes } from "../../api/prefixes";
import { may } from "../../api/session";
import { messageOf } from "../../ui/notice";
import { declaredPrefixes } from "../../ui/prefixes";
import { headOf, type Item } from "./item";

// Documents declare their prefixes at the top, so only so many characters are read.
const headCharactersMax = 100_000;
// Each prefix is a write to the cluster's metadata.
const storedMax = 200;

export interface PrefixReport {
  stored: string[];
  // The dataset has these prefixes with another namespace, which stays.
  kept: string[];
  // This says why further prefixes were not stored.
  problem?: string;
}

type Declaration = [prefix: string, namespace: string];

function inXml(head: string): Declaration[] {
  const root = /<[^!?](?:[^>"']|"[^"]*"|'[^']*')*/.exec(head.replace(/<!--[\s\S]*?-->|<!DOCTYPE[^[>]*\[[\s\S]*?\]\s*>/g, ""))?.[0] ?? "";
  // A namespace with an entity is left out.
  return [...root.matchAll(/\sxmlns:([^\s=]+)\s*=\s*(["'])([^&]*?)\2/g)].map((match) => [match[1]!, match[3]!]);
}

// Reads the first context. As in JSON-LD 1.1, a term is a prefix if its IRI ends with a delimiter.
function inJsonLd(head: string): Declaration[] {
  const start = /"@context"\s*:\s*(?=[[{])/.exec(head);
  const text = start ? head.slice(start.index + start[0].length) : "";
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|[[\]{}]/g)) {
    if (token === "[" || token === "{") ++depth;
    if ((token !== "]" && token !== "}") || --depth > 0) continue;
    const contexts = [JSON.parse(text.slice(0, index + 1)) as unknown].flat();
    const terms = contexts.flatMap((context) => (context && typeof context === "object" ? Object.entries(context) : []));
    return terms.filter(([, value]) => typeof value === "string" && /[/#:]$/.test(value));
  }
  return [];
}

async function declaredIn(item: Item): Promise<Declaration[]> {
  // The line formats have no prefixes, and a browser cannot unpack every compression.
  if (item.syntax.lines || item.head === undefined) return [];
  const head = await headOf(item, headCharactersMax);
  const { ending } = item.syntax;
  const all = ending === "rdf" ? inXml(head) : ending === "jsonld" ? inJsonLd(head) : Object.entries(declaredPrefixes(head));
  return all.filter(([prefix, namespace]) => /^(\p{L}([\p{L}\p{N}_.-]*[\p{L}\p{N}_-])?)?$/u.test(prefix) && /^[a-z][a-z0-9+.-]*:[^\s\\]*$/i.test(namespace));
}

// This never fails, because the documents are stored by now. The first document with a name wins.
export async function storePrefixesOf(items: Item[]): Promise<PrefixReport> {
  const report: PrefixReport = { stored: [], kept: [] };
  try {
    const wanted = new Map<string, string>();
    for (const item of items) for (const [prefix, namespace] of await declaredIn(item)) if (!wanted.has(prefix)) wanted.set(prefix, namespace);
    if (wanted.size === 0) return report;
    if (!may("read")) throw new Error("Comparing them with the stored prefixes needs the right read.");
    const present = await readPrefixes();
    report.kept = [...wanted].filter(([prefix, namespace]) => (present.get(prefix) ?? namespace) !== namespace).map(([prefix]) => prefix);
    for (const [prefix, namespace] of wanted) {
      if (present.has(prefix)) continue;
      if (report.stored.length === storedMax) throw new Error(`One import stores at most ${storedMax}. Import the documents again for the others.`);
      const added = await addPrefix(prefix, namespace);
      (added ? report.stored : report.kept).push(prefix);
    }
  } catch (error) {
    report.problem = messageOf(error);
  }
  await refreshPrefixes();
  return report;
}
