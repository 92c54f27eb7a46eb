"""Adapts a tutorial's commands, so that its `writ dev` uses free ports and the shell waits where the reader does."""
import re

# The node also stops if the shell is killed, because the shell holds its standard output.
START = r"""exec {addresses}< <(exec \1 --port 0 -o json 2>/tmp/dev.log); DEV=$!
read -r -u $addresses at || { cat /tmp/dev.log; exit 1; }
export WRIT_SERVER=$(jq -r .admin <<<"$at") WRIT_EVENTS=$(jq -r .events <<<"$at") BOOTSTRAP=$(jq -r .bootstrap <<<"$at")
unset WRIT_TOKEN"""
ADDRESSES = {"http://127.0.0.1:9192": "$WRIT_SERVER", "http://127.0.0.1:9492": "$WRIT_EVENTS", "127.0.0.1:9092": "$BOOTSTRAP"}
AWAIT_UPDATE = "timeout 100 sh -c 'until grep \"1 updated\" /tmp/dev.log; do sleep 0.1; done'\n"
STOPPED = "writ dev exited with 0"


def with_variables(lines):
    """The default addresses of writ dev become the shell's variables."""
    for address, variable in ADDRESSES.items():
        lines = lines.replace(address, variable)
    return lines


def with_own_node(lines):
    """The output has STOPPED if the commands stop the node."""
    lines, starts = re.subn(r"(?m)^(writ dev .*) & DEV=\$!$", START, with_variables(lines))
    assert starts == 1, lines
    return lines.replace("wait $DEV\n", "wait $DEV; echo writ dev exited with $?\n")
