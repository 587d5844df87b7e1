// Where in a query the cursor stands, and what is said there already. It reads tokens and no grammar, since text that is being written
// is seldom a whole query.
//
//   spotAt("SELECT * { ?s a foaf:Person ; foa", 33)
//   { kind: "predicate", from: 30, subject: "?s", patterns: ["?s a foaf:Person"], graph: undefined }
import { token } from "../editor/dialect";

export interface Spot {
  kind: "predicate" | "class" | "object" | "graph" | "other";
  from: number; // Where the word that is being typed begins; the cursor, if there is none.
  subject: string;
  patterns: string[]; // Other triples of this group.
  graph: string | undefined; // What stands behind the GRAPH around it.
}

const textMax = 100_000;

type State = "subject" | "predicate" | "object" | "done" | "lost"; // Lost: until the next sentence.
interface Frame {
  open: string;
  state: State;
  subject: string;
  predicate: string;
  joined: boolean; // The next part belongs to the predicate still: a path.
  triples: string[];
  graph: string | undefined;
}

function frame(open: string, state: State, subject: string, outer?: Frame): Frame {
  // Brackets speak of the same things as the group that they are in.
  return { open, state, subject, predicate: "", joined: false, triples: open === "[" && outer ? outer.triples : [], graph: outer?.graph };
}

export function spotAt(text: string, at: number): Spot | undefined {
  if (text.length > textMax) return undefined;
  const frames: Frame[] = [frame("", "lost", "")];
  let spot: (Spot & { triples: string[] }) | undefined;
  let before = "";
  let blanks = 0;
  const look = (from: number) => {
    const top = frames.at(-1)!;
    const kinds: Record<State, Spot["kind"]> = { subject: "other", predicate: "predicate", object: "object", done: "other", lost: "other" };
    let kind = kinds[top.state];
    let subject = top.subject;
    const patterns: string[] = [];
    if (/^graph$/i.test(before)) kind = "graph";
    else if (kind === "object" && top.joined) {
      kind = "predicate";
      subject = "?qrStep";
      if (top.predicate) patterns.push(`${top.subject} ${top.predicate.replace(/[/|^]+$/, "")} ?qrStep`);
    } else if (kind === "object" && /^(a|rdf:type)$/.test(top.predicate)) kind = "class";
    spot = { kind, from, subject, patterns, graph: top.graph, triples: top.triples };
    if (top.state !== "subject") top.state = "lost";
  };

  for (const match of text.matchAll(token)) {
    const word = match[0];
    const end = match.index + word.length;
    if (!spot && match.index >= at) look(at);
    if (word.startsWith("#")) {
      if (match.index < at && at <= end) return undefined;
      continue;
    }
    if (!spot && end >= at && /^[\w<:]/.test(word)) {
      look(match.index);
      continue;
    }
    if (!spot && end > at) return undefined; // In a string.
    const top = frames.at(-1)!;
    if (word === "{") {
      const inner = frame("{", "subject", "", top);
      if (/^graph$/i.test(earlier(text, match.index)[0])) inner.graph = earlier(text, match.index)[1];
      frames.push(inner);
    } else if (word === "[") {
      const name = `?qrBlank${blanks++}`;
      take(top, name);
      frames.push(frame("[", "predicate", name, top));
    } else if (word === "(") {
      if (top.state === "subject" || top.state === "object") take(top, `?qrBlank${blanks++}`);
      frames.push(frame("(", "lost", "", top));
    } else if (word === "}" || word === "]" || word === ")") {
      if (frames.length > 1) frames.pop();
      // What a FILTER or BIND says is over with its brackets.
      if (word === "}" || (word === ")" && frames.at(-1)!.state === "lost" && frames.at(-1)!.open === "{")) frames.at(-1)!.state = "subject";
    } else if (top.open === "{" || top.open === "[") {
      read(top, word);
    }
    before = word;
  }
  if (!spot) look(at);
  const { triples, ...found } = spot!;
  return { ...found, patterns: [...found.patterns, ...triples] };
}

function earlier(text: string, at: number): [string, string] {
  const match = /(\S+)\s+(\S+)\s*$/.exec(text.slice(Math.max(0, at - 2000), at));
  return [match?.[1] ?? "", match?.[2] ?? ""];
}

function take(top: Frame, term: string): void {
  if (top.state === "subject") {
    top.subject = term;
    top.state = "predicate";
  } else if (top.state === "object") {
    top.triples.push(`${top.subject} ${top.predicate} ${term}`);
    top.state = "done";
  }
}

function read(top: Frame, word: string): void {
  if (word === ".") top.state = top.open === "{" ? "subject" : top.state;
  else if (word.startsWith("%")) top.state = "subject"; // This name ends an INCLUDE.
  else if (word === ";") top.state = top.subject ? "predicate" : "lost";
  else if (word === ",") top.state = top.state === "done" ? "object" : top.state;
  else if (top.state === "predicate") {
    top.predicate = word;
    top.joined = /^[\^!]/.test(word);
    top.state = "object";
  } else if (top.state === "object" && (top.joined || /^[/|*+?^]$/.test(word))) {
    top.predicate += word;
    top.joined = /^[/|^]$/.test(word);
  } else if ((top.state === "subject" || top.state === "done") && /^[a-z]+$/i.test(word)) {
    top.state = /^(optional|lateral|minus|graph|union|exists|not|service|silent)$/i.test(word) ? "subject" : "lost";
  } else take(top, word);
}
