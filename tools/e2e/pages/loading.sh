# The page loads compressed files, a directory, and files in several syntaxes.
set_up() {
  found_cluster 3
  load_triples
  curl -s "$(url 1)/store?all" -H 'Accept-Encoding: zstd' -o dump.nq.zst
  mkdir more
  triples 200 >more/people.ttl
  triples 3 | gzip >dump.nt.gz
  quadraft convert dump.nt.gz --to rdf >vocabulary.rdf
  echo '{"@context": "'"$(url 9)"'/", "@id": "urn:a", "name": "A"}' >page.jsonld
  echo '{"@context": {"name": "urn:name"}}' >schema.json
}

prepare() { [[ $1 != *--context* ]] || replace http://schema.org/ "$(url 9)/"; }
