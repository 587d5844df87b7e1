// Finds resources: an IRI leads to its page, other text is looked for in labels.
import { useState } from "preact/hooks";
import type { QueryOptions, Term } from "../../api/sparql";
import { go } from "../../router";
import { namespaceOf, shorten } from "../../ui/prefixes";
import { Rest, usePages } from "./ask";
import { groupBy } from "./group";
import { findLabels, sourcesFor, type Label, type Source } from "./label_search";
import { labelOf } from "./labels";
import { Name } from "./name";
import { Value } from "./value";

// "foaf:Person", "<http://example.org/a>" and "urn:x:1" are IRIs; "note: broken" is not.
export function iriIn(text: string): string | undefined {
  const bare = text.trim().replace(/^<(.*)>$/, "$1");
  const [, prefix, rest] = /^([^\s:<]*):(?!\/\/)(\S+)$/.exec(text.trim()) ?? [];
  const namespace = prefix === undefined ? undefined : namespaceOf(prefix);
  if (namespace) return namespace + rest;
  return /^[a-z][a-z0-9+.-]*:\S+$/i.test(bare) ? bare : undefined;
}

export function SearchBox({ words }: { words: string }) {
  const [text, setText] = useState(words);
  const search = (event: Event) => {
    event.preventDefault();
    const iri = iriIn(text);
    if (iri) go("explore", { iri });
    else if (text.trim()) go("explore", { search: text.trim() });
  };
  return (
    <form class="search row" role="search" onSubmit={search}>
      <input type="search" aria-label="Search" placeholder="An IRI, or words from a label" value={text} onInput={(event) => setText(event.currentTarget.value)} />
      <button>Search</button>
    </form>
  );
}

// The texts that have the words, without the one by which the name calls it already.
function Others({ iri, texts }: { iri: string; texts: Term[] }) {
  const label = labelOf(iri).value;
  return <span class="texts">{texts.filter((text) => text.value !== label).map((text, at) => <>{at > 0 && ", "}<Value key={at} term={text} /></>)}</span>;
}

function howSearched({ index, predicates }: Source): string {
  const names = predicates.map((iri) => shorten(iri)).join(", ");
  if (!index) return `The other labels (${names}) are read for texts that contain all of the words.`;
  return `The index ${index.name} finds the labels (${names}) that ${index.analyzer === "keyword" ? "contain all of the words" : "have all of the words, or words that begin so"}, the best first.`;
}

export function Found({ words }: { words: string }) {
  const [sources, setSources] = useState<Source[]>([]);
  const find = async (from: number, limit: number, options: QueryOptions): Promise<Label[]> => {
    const now = await sourcesFor(words, options.signal);
    setSources(now);
    return (await findLabels(now, from + limit, options)).slice(from);
  };
  const found = usePages(find, 50, [words]);
  const indexed = sources.some(({ index }) => index);
  return (
    <section class="found" aria-label="Found">
      <h1>Labels with “{words}”</h1>
      <p class="soft small">
        {indexed
          ? sources.map(howSearched).join(" ")
          : "Every label, name and title (rdfs:label, skos:prefLabel, foaf:name, schema:name, dcterms:title) is read for texts that contain all of the words."}
      </p>
      <ul class="plain">
        {[...groupBy(found.rows, (one) => one.iri)].map(([iri, texts]) => (
          <li key={iri}>
            <Name iri={iri} /> <Others iri={iri} texts={texts.map((one) => one.text)} />
          </li>
        ))}
      </ul>
      {found.state === "done" && found.rows.length === 0 && <p>No label has them.{!indexed && " Words are looked for as they are written, without other forms or spellings."}</p>}
      <Rest pages={found} what="labels" />
    </section>
  );
}
