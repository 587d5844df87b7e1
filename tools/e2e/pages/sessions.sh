# The update uses the session that the step before it has registered.
prepare() {
  case $1 in
    */sessions\?*) replace "enrolled=true'" "enrolled=true' >session.json" ;;
    *) replace 17-5f1d3c9a0b7e2468 "$(from_json 'it["session"]' <session.json)" ;;
  esac
}
