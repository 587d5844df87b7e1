# The page finishes an erasure whose text is still in an old backup.
set_up() {
  found_cluster 3
  eventually is_finalized
  load_triples
  quadraft backup create backups
  quadraft erase --subject http://example/s2
  quadraft backup confirm backups
}
