# The page starts its own node.
set_up() { :; }
