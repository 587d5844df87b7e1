# The page starts its own node. The collector becomes an unused port of loopback.
set_up() { :; }

prepare() { replace 127.0.0.1:4318 "$(http 9)"; }
