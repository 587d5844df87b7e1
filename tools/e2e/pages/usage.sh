# The page continues after tools/up, with files in several syntaxes.
link_as_after_up
triples 3 | tee my.ttl more.nq new.ttl a.ttl | gzip >dump.nt.gz
quadraft convert a.ttl --to rdf >vocabulary.rdf
echo '{"@context": "http://schema.org/", "@id": "urn:a", "name": "A"}' >page.jsonld
echo '{"@context": {"name": "urn:name"}}' >schema.json
mkdir -p srv/rdf

prepare() {
  case $1 in
    *If-Match*)
      quadraft load my.ttl --graph http://example/g
      replace '"1f0c...e2.turtle"' \
        "$(curl -s -o /dev/null -w '%header{etag}' "$(url 1)/store?graph=http://example/g")"
      ;;
    *dump.ttl*)
      replace http://example.org/dump.ttl "'$(url 1)/store?default'"
      replace http://schema.org/ "$(url 9)/"
      sed -i "s|http://schema.org/|$(url 9)/|" page.jsonld
      ;;
    serve*)
      new_cluster 1
      replace HOST "$(http 9)"
      ;;
  esac
}
