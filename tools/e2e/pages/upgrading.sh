# The commands run on a healthy cluster. upgrade_test.sh and misplaced_test.sh use older releases.
prepare() {
  [[ $1 != *ENDPOINTS* ]] || replace ENDPOINTS "$all"
}
