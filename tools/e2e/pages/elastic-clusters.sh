# The page's blocks are separate examples, so this creates the nodes that each one names.
source "$here/pages/elastic_common.sh"

set_up() {
  new_cluster 3 1 3
  start_node 2
  start_node 3
}

prepare() {
  case $1 in
    *"cluster grow"*)
      new_cluster 3 1
      found_cluster 3
      load_triples
      ;;
    *"decommission 4 5"*)
      add_node 5
      replace 'quadraft node recommission' 'refused quadraft node recommission'
      ;;
  esac
}
