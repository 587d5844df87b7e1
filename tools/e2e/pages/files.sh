# The page needs no node.
set_up() { :; }
