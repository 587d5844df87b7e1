"""Runs a command under the system call filter of a systemd unit, without systemd.

    under_filter.py UNIT COMMAND...

A forbidden call kills the process whatever SystemCallErrorNumber says, so that a test sees it.
"""
import os
import subprocess
import sys

import seccomp


def systemd_groups() -> dict[str, list[str]]:
    """Returns the members of each group, such as @resources. A member may be a group too."""
    listing = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True).stdout
    groups: dict[str, list[str]] = {}
    members: list[str] = []
    for line in listing.splitlines():
        if line.startswith("@"):
            members = groups.setdefault(line.strip(), [])
        elif line.startswith(" ") and not line.strip().startswith("#"):
            members.append(line.strip())
    return groups


def expand(names: list[str], groups: dict[str, list[str]]) -> set[str]:
    return {call for name in names for call in (expand(groups[name], groups) if name.startswith("@") else [name])}


def allowed_calls(unit: str) -> set[str]:
    """Combines the lines as systemd.exec(5) says for a unit whose first filter is an allow list."""
    groups = systemd_groups()
    filters = [line.split("=", 1)[1] for line in unit.splitlines() if line.startswith("SystemCallFilter=")]
    if not filters or filters[0].startswith("~"):
        sys.exit("under_filter: the unit does not begin with an allow list")
    allowed = expand(["@default"], groups)
    for names in filters:
        calls = expand(names.removeprefix("~").split(), groups)
        allowed = allowed - calls if names.startswith("~") else allowed | calls
    return allowed


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as unit:
        calls = allowed_calls(unit.read())
    rules = seccomp.SyscallFilter(seccomp.KILL_PROCESS)
    for call in sorted(calls):
        number = seccomp.resolve_syscall(seccomp.Arch.NATIVE, call)
        if number >= 0:  # The groups also name calls of other processors.
            rules.add_rule(seccomp.ALLOW, number)
    rules.load()
    os.execv(sys.argv[2], sys.argv[2:])


if __name__ == "__main__":
    main()
