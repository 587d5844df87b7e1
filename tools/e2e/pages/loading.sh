# The page loads a compressed file, a folder, and the output of a program.
set_up() {
  found_cluster 3
  load_triples
  curl -s "$(url 1)/store?all" -H 'Accept-Encoding: zstd' -o dump.nq.zst
  mkdir more
  triples 200 >more/people.ttl
}

generate() { triples 10; }
