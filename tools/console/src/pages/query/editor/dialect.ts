// Nodes accept more than the SPARQL 1.1 of the editor's grammar. This rewrites LATERAL, named
// subqueries and quads in CONSTRUCT into standard texts in which every token keeps its position, so
// that the grammar still finds the real errors in and around them.
//
//   standardTexts("SELECT * WITH { SELECT * {} } AS %a { INCLUDE %a }")
//   // At 0: "SELECT *                            { {}         }". At 9: "ASK  { SELECT * {} }".

// This matches comments, IRIs, strings, variables, names and words whole, and other characters singly.
export const token =
  /#.*|<[^<>\s{}]*>?|"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|@[\w-]+|\^\^|[?$]\w+|%[^\s{}.#]+|_?[\w-]*:[\w.%\\/-]*[\w%-]|[\w-]*:|[\w-]+|[^\s]/g;

interface Token {
  word: string; // This is in lower case.
  from: number;
  to: number;
}

export interface StandardText {
  from: number; // This is its position in the original text.
  text: string;
}

export function* tokensOf(text: string): Generator<Token> {
  for (const { 0: word, index } of text.matchAll(token))
    if (!word.startsWith("#")) yield { word: word.toLowerCase(), from: index, to: index + word.length };
}

// Returns the position of the brace that closes the one at `open`, or -1.
function closingOf(tokens: Token[], open: number): number {
  if (tokens[open]?.word !== "{") return -1;
  for (let at = open, depth = 0; at < tokens.length; ++at) {
    if (tokens[at]!.word === "{") ++depth;
    else if (tokens[at]!.word === "}" && --depth === 0) return at;
  }
  return -1;
}

// Returns the first and the last token of the template of CONSTRUCT, if that names graphs.
function quadTemplateOf(tokens: Token[]): { keyword: number; last: number; short: boolean } | undefined {
  const keyword = tokens.findIndex(({ word }) => word === "construct");
  if (keyword < 0) return undefined;
  const open = tokens.findIndex(({ word }, at) => at > keyword && word === "{");
  const last = closingOf(tokens, open);
  return last >= 0 && tokens.slice(open, last).some(({ word }) => word === "graph") ? { keyword, last, short: open > keyword + 1 } : undefined;
}

export function constructsQuads(text: string): boolean {
  return !!quadTemplateOf([...tokensOf(text)]);
}

// The first text stands for the whole, and the others for the parts that were cut out of it.
export function standardTexts(text: string): StandardText[] {
  const tokens = [...tokensOf(text)];
  const characters = text.split("");
  const parts: StandardText[] = [];
  const wordAt = (at: number): string => tokens[at]?.word ?? "";
  const read = (first: number, last: number): StandardText => ({ from: tokens[first]!.from, text: characters.slice(tokens[first]!.from, tokens[last]!.to).join("") });
  const replace = (first: number, last: number, by: string): void => {
    const { from } = tokens[first]!;
    for (let at = from; at < tokens[last]!.to; ++at) characters[at] = by[at - from] ?? " ";
  };

  // Going backwards rewrites the inside of a named subquery before it is cut out.
  for (let at = tokens.length - 1; at >= 0; --at) {
    if (wordAt(at) === "lateral" && wordAt(at + 1) === "{") replace(at, at, "");
    if (wordAt(at) === "include" && wordAt(at + 1).startsWith("%")) replace(at, at + 1, "{}");
    const last = wordAt(at) === "with" ? closingOf(tokens, at + 1) : -1;
    if (last < 0 || wordAt(last + 1) !== "as" || !wordAt(last + 2).startsWith("%")) continue;
    replace(at, at, "ASK");
    parts.push(read(at, last));
    replace(at, last + 2, "");
  }

  const template = quadTemplateOf(tokens);
  if (template) replace(template.keyword, template.keyword, template.short ? "ASK" : "INSERT");
  if (template && !template.short) {
    const part = read(template.keyword, template.last);
    parts.push({ ...part, text: `${part.text} WHERE {}` });
    replace(template.keyword, template.last, "ASK");
  }
  return [{ from: 0, text: characters.join("") }, ...parts];
}
