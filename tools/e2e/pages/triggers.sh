# Sagas need the newest formats, which a new cluster allows by itself only before it has data.
set_up() {
  found_cluster 3
  eventually is_finalized
}
