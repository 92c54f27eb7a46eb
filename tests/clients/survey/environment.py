"""The Python environment of ../serializers-python, for a script that imports Confluent's packages."""
import json
import os
import pathlib
import subprocess
import sys

CLIENTS = pathlib.Path(__file__).resolve().parents[1]


def enter(writ, work):
    """Starts the script again in that environment, unless it already runs there."""
    os.environ["WRIT_BINARY"] = os.path.abspath(writ)
    client = json.loads((CLIENTS / "serializers-python/client.json").read_text())
    own = pathlib.Path(work).resolve() / client["family"]
    if pathlib.Path(sys.prefix) != own / "venv":
        subprocess.run([CLIENTS / "lib/prepare-python", own, *client["prepare"][2:]], stdout=subprocess.DEVNULL, timeout=900, check=True)
        os.execv(own / "venv/bin/python", [own / "venv/bin/python", "-B", *sys.argv])
