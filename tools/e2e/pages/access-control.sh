# The page needs a node with logins, an audit log and the user alice.
# shellcheck source=/dev/null
source "$here/pages/audit-log.sh"
