// The queries that a team shares. They are ordinary quads in one named graph of the dataset, so its
// rights, backups and erasures apply to them. A query's name determines its subject.
import { iriRef, select, stringLiteral, update, type QueryOptions } from "../../api/sparql";
import { count } from "../../ui/format";
import { isEntailment, type Options } from "./options";

export interface Saved extends Pick<Options, "union" | "entailment"> {
  name: string;
  text: string;
}

export const savedGraph = "urn:quadraft:queries";
const nameCharactersMax = 60;
const textCharactersMax = 100_000;

const prologue = `PREFIX saved: <${savedGraph}#>\n`;
const inGraph = (pattern: string): string => `{ GRAPH <${savedGraph}> { ${pattern} } }`;
const removalOf = (subject: string): string => `DELETE WHERE ${inGraph(`${iriRef(subject)} ?p ?o`)}`;
const subjectOf = (name: string): string => `urn:quadraft:query:${encodeURIComponent(name)}`;

// Returns a page of the queries that have all the words in their name or text, in the order of their names.
export async function findSaved(words: string, from: number, limit: number, options: QueryOptions): Promise<(Saved & { subject: string })[]> {
  const filters = words.split(/\s+/).filter(Boolean).map((word) => `FILTER CONTAINS(LCASE(CONCAT(STR(?name), " ", STR(?text))), LCASE(${stringLiteral(word)}))`);
  const pattern = "?subject saved:name ?name ; saved:text ?text OPTIONAL { ?subject saved:union ?union } OPTIONAL { ?subject saved:entailment ?entailment }";
  const checks = `FILTER(isIRI(?subject) && isLiteral(?name) && isLiteral(?text)) ${filters.join(" ")}`;
  const query = `${prologue}SELECT * ${inGraph(`${pattern} ${checks}`)} ORDER BY LCASE(STR(?name)) ?subject OFFSET ${from} LIMIT ${limit}`;
  return (await select(query, { ...options, storedOnly: true })).map((row) => ({
    subject: row["subject"]!.value,
    name: row["name"]!.value.slice(0, nameCharactersMax),
    text: row["text"]!.value,
    union: row["union"]?.value === "true",
    entailment: [row["entailment"]?.value].find(isEntailment) ?? "",
  }));
}

// Throws if the query cannot be saved, and otherwise returns whether it would replace another.
export async function checkSaved({ name, text }: Saved): Promise<boolean> {
  if (!name || name.length > nameCharactersMax) throw new Error(`A name has 1 to ${nameCharactersMax} characters.`);
  if (text.length > textCharactersMax) throw new Error(`A saved query has at most ${count(textCharactersMax)} characters, and this one has ${count(text.length)}.`);
  return (await select(`SELECT * ${inGraph(`${iriRef(subjectOf(name))} ?p ?o`)} LIMIT 1`, { storedOnly: true })).length > 0;
}

export async function save({ name, text, union, entailment }: Saved): Promise<void> {
  const facts = `saved:name ${stringLiteral(name)} ; saved:text ${stringLiteral(text)} ; saved:union ${union} ; saved:entailment ${stringLiteral(entailment)}`;
  await update(`${prologue}${removalOf(subjectOf(name))} ; INSERT DATA ${inGraph(`${iriRef(subjectOf(name))} ${facts}`)}`);
}

export async function removeSaved(subject: string): Promise<void> {
  await update(removalOf(subject));
}
