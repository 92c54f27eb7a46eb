#!/usr/bin/env python3
"""terminals.py SOURCE: checks that only the listed files ask whether there is a terminal.

A terminal changes layout and prompts, never facts (controlplane/cli/terminal.h). Before you add a file, make sure that
a pipe gets the same facts, and add the command to tests/system/tools/same_facts.py."""
import re
import sys
from pathlib import Path

import layer

QUESTION = re.compile(r"\b(isatty|ttyname|tcgetattr|TIOCGWINSZ|terminal_(columns|is_input|can_\w+))\b")
CLI = "controlplane/cli/"
# Each file, and what a terminal changes there.
ALLOWED = {
    CLI + "access/access.c": "a prompt",
    CLI + "access/audit_notes.c": "tokens and approvers are in the table, not below it",
    CLI + "access/team_usage.c": "tables in place of YAML",
    CLI + "change.c": "a progress bar",
    CLI + "contracts/waiting_change.c": "a plan in place of YAML",
    CLI + "damage.c": "a progress bar in place of lines",
    CLI + "get.c": "a summary in place of YAML",
    CLI + "group.c": "units",
    CLI + "help.c": "line width",
    CLI + "links/link.c": "a secret is not typed",
    CLI + "links/link_applications.c": "line width",
    CLI + "cells.c": "the width and units of tables",
    CLI + "progress.c": "a progress bar",
    CLI + "status.c": "tables in place of JSON",
    CLI + "table.c": "line width",
    CLI + "terminal.c": "it implements the questions",
    CLI + "terminal.h": "it declares them",
    "node/commands/backup/secrets.c": "a prompt",
    "node/commands/records/read.c": "the notation of decimals, times and UUIDs",
    "node/commands/records/send_generate.c": "the newline after a prompt",
    "node/main/init.c": "prompts",
    "node/main/serve.c": "the log's last error is repeated as a plain line",
}


def main(source: Path) -> int:
    found = {str(path.relative_to(source))
             for top in ("governance", "controlplane", "node") for path in (source / top).rglob("*.[ch]")
             if QUESTION.search(layer.NO_CODE.sub("", path.read_text()))}
    for name in sorted(found - ALLOWED.keys()):
        print(f"{name}: asks whether there is a terminal; print the same facts without one (cli/terminal.h)")
    for name in sorted(ALLOWED.keys() - found):
        print(f"{name}: no longer asks whether there is a terminal; remove it from the list")
    return int(found != ALLOWED.keys())


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
