// One term in a row of a table: short, with all of it in the tooltip.
import type { Term } from "../../../api/sparql";
import { linkTo } from "../../../router";
import { shorten, type Prefixes } from "../../../ui/prefixes";
import { Blanks } from "../../../ui/visible";

const shownMax = 300; // Characters in a cell.
const tooltipMax = 2000;

export function Cell({ term, own }: { term: Term | undefined; own: Prefixes }) {
  if (!term) return null;
  const title = term.value.slice(0, tooltipMax);
  const text = term.value.slice(0, shownMax);
  if (term.type === "uri") return <a class="term iri" href={linkTo("explore", { iri: term.value })} title={title}>{shorten(term.value, own).slice(0, shownMax)}</a>;
  if (term.type === "bnode") return <span class="term blank">_:{text}</span>;
  const tag = tagOf(term, own);
  return <span class="term literal" title={title}><bdi><Blanks text={text} oneLine /></bdi>{tag && <small class="tag">{tag}</small>}</span>;
}

export function tagOf(term: Term, own: Prefixes): string {
  return term["xml:lang"] ?? (term.datatype ? shorten(term.datatype, own) : "");
}
