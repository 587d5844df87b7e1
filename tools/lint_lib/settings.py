"""Every row of the table of settings has code that reads it.

A setting is read in one of three ways:

- The code passes its name to `Number`, `Switch` or `Value` of LiveSettings.
- runtime_settings.cc has a branch for its name.
- start_options.cc copies it into a field of StartOptions, and the code of `quadraft start` uses that field.
"""

import re
from collections.abc import Callable

from source import Source

TABLE = "core/settings/settings_table.cc"
START_FOLDER = "tools/cli/server/"
FIELDS = START_FOLDER + "start_options.cc"
RUNTIME = "node/cluster/runtime_settings.cc"

ROW = re.compile(r'\.name = "([a-z0-9-]+)"')
FIELD = re.compile(r'\{"([a-z0-9-]+)",\s*&StartOptions::(\w+)\}')
READ_BY_NAME = re.compile(r'\b(?:Number|Switch|Value)\(\s*"([a-z0-9-]+)"\s*\)')
BRANCH = re.compile(r'\bname == "([a-z0-9-]+)"')
# A member that is only assigned to is not read.
READ_MEMBER = re.compile(r"(?:\.|->)(\w+)\b(?!\s*=[^=])")
COMMENT = re.compile(r"^\s*//.*$", re.M)


def check_tree(sources: dict[str, Source], report: Callable[[str, str, int, str], None]) -> None:
    table = sources.get(TABLE)
    if table is None:
        return
    product = [source for source in sources.values()
               if source.is_cpp and not source.is_test and source.path.startswith(("node/", "tools/cli/"))]
    read = {name for source in product for name in READ_BY_NAME.findall(COMMENT.sub("", source.text))}
    members = {member for source in product if source.path.startswith(START_FOLDER)
               for member in READ_MEMBER.findall(source.code)}
    if RUNTIME in sources:
        read |= set(BRANCH.findall(sources[RUNTIME].text))
    if FIELDS in sources:
        read |= {name for name, field in FIELD.findall(sources[FIELDS].text) if field in members}
    for row in ROW.finditer(table.text):
        if row[1] not in read:
            report("settings", TABLE, table.text.count("\n", 0, row.start()) + 1,
                   f"no code reads the setting {row[1]}: read it through LiveSettings or StartOptions, or remove its row")
