# The README continues after tools/up, with two files of the reader's.
link_as_after_up
triples 2 >my.ttl
triples 3 | gzip >more.nq.gz
