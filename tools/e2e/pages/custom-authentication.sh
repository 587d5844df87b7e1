# The page starts its own node.
set_up() { new_cluster 1; }
