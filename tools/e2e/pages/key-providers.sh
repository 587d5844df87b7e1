set_up() {
  found_cluster 1
  load_triples
}

check_end() { quadraft backup verify backups --backup-key command:./wrap-key --scratch .; }
