# Diffs need the newest formats, which a new cluster allows by itself only before it has data.
set_up() {
  found_cluster 3
  eventually is_finalized
}

# The page does not print its diffs, because their headers and the order of their rows vary.
prepare() {
  [[ $1 != */diff\?* ]] || replace 'pred=urn:city"' 'pred=urn:city" >filtered.rdfp'
}

check_end() {
  local added='A <urn:ann> <urn:city> "Oslo" .' deleted='D <urn:bob> <urn:city> "Rome" .'
  diff <(grep '^[AD] ' undo.rdfp | sort) <(printf '%s\n' "$added" "$deleted") ||
    fail "the diff is not the undo of the mistake"
  diff <(grep -v '^H ' filtered.rdfp) <(printf '%s\n' 'TX .' "$added" 'TC .') ||
    fail "the filtered diff is not the first update"
  [ "$(quadraft query -o tsv 'SELECT ?city { ?person <urn:city> ?city }')" = $'?city\n"Oslo"' ] ||
    fail "the patch has not undone the mistake"
}
