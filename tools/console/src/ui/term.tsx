// One RDF term, as text and never as markup. IRIs lead to their page; what is cut off is in the tooltip.
import type { Term } from "../api/sparql";
import { linkTo } from "../router";
import { known, shorten } from "./prefixes";
import { Blanks } from "./visible";

export function TermView({ term, plain = false }: { term: Term | undefined; plain?: boolean }) {
  if (!term) return <span class="term none">—</span>;
  if (term.type === "uri") {
    const short = shorten(term.value);
    if (plain) return <span class="term iri" title={term.value}>{short}</span>;
    return <a class="term iri" href={linkTo("explore", { iri: term.value })} title={term.value}>{short}</a>;
  }
  if (term.type === "bnode") return <span class="term blank">_:{term.value}</span>;
  if (term.type === "triple") {
    const parts = term.value as unknown as { subject: Term; predicate: Term; object: Term }; // SPARQL 1.2 results, section 3.2.2.
    return (
      <span class="term triple">
        &lt;&lt;( <TermView term={parts.subject} plain={plain} /> <TermView term={parts.predicate} plain={plain} />{" "}
        <TermView term={parts.object} plain={plain} /> )&gt;&gt;
      </span>
    );
  }
  const language = term["xml:lang"];
  const type = term.datatype && term.datatype !== `${known["xsd"]}string` && shorten(term.datatype);
  return (
    <span class="term literal" title={term.value}>
      <bdi><Blanks text={term.value} /></bdi>
      {language ? <small class="tag">{language}</small> : type ? <small class="tag">{type}</small> : null}
    </span>
  );
}
