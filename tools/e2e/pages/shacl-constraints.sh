# The page continues shacl.md, whose data and shapes it needs.
set_up() {
  found_cluster 3
  eventually is_finalized
  quadraft update 'PREFIX ex: <http://example.org/>
INSERT DATA { GRAPH ex:people {
  ex:ada a ex:Person ; ex:name "Ada" ; ex:age 36 .
  ex:bob a ex:Person ; ex:age "old" .
} }' >/dev/null
  cat >shapes.ttl <<'END'
PREFIX ex: <http://example.org/>
PREFIX sh: <http://www.w3.org/ns/shacl#>
PREFIX xsd: <http://www.w3.org/2001/XMLSchema#>
ex:PersonShape sh:targetClass ex:Person ;
  sh:property [ sh:path ex:name ; sh:minCount 1 ] , [ sh:path ex:age ; sh:datatype xsd:integer ] .
END
}
