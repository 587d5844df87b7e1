# The page needs an authority and no node. The invited machine is another directory.
set_up() { quadraft cert certs n1 127.0.0.1 node:1 >/dev/null; }

prepare() {
  case $1 in
    *"cert invite"*)
      replace '--at 127.0.0.1:7999' "--at $(peer 9) >invitation.log 2>&1 &"
      before 'quadraft cert join' 'eventually grep -q qi_ invitation.log'
      replace 'certs qi_...@127.0.0.1:7999' 'invited "$(grep -o "qi_[^ ]*" invitation.log)"'
      ;;
    *"cert revoke"*) quadraft cert certs n3 127.0.0.1 ;;
  esac
}
