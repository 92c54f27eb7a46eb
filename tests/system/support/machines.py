"""The machines of a production cluster. Loopback addresses stand for them, and only their system tools are imitated."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import ssl
import sys
import tempfile
import urllib.error
import urllib.request

from node import wait
from support.examples import example
from support.shell import typed

PAGE = "docs/how-to/production.md"
TOOLS = {
    "ssh": r"""export MACHINE=$MACHINES/$1; shift
        mkdir -p "$MACHINE/var/lib"
        for word; do shift; [ "$word" != /var/lib/writ ] || word=$MACHINE$word; set -- "$@" "$word"; done
        sed -E "s#/(etc/writ|etc/systemd|var/lib/writ)#$MACHINE&#g" | "$@" """,
    "sudo": 'exec "$@"',
    "runuser": 'shift 3; exec "$@"',
    "id": "echo 0",
    "apt": "",
    "chown": "",
    "chgrp": "",
    "systemctl": r"""echo "$*" >>"$MACHINE/systemctl.log"
        case $1 in
        restart) rm -f "$MACHINE/ended"
            setsid sh -c 'writ serve --config "$0/etc/writ/writ.conf" $SERVE_FLAGS & echo $! >"$0/pid"
                          wait; rm "$0/pid"; touch "$0/ended"' "$MACHINE" >>"$MACHINE/log" 2>&1 & ;;
        is-failed) test -e "$MACHINE/ended" ;;
        start) $(sed -n 's/^ExecStart=//p' "$MACHINE/etc/systemd/system/$2.service") ;;
        esac""",
}


class Machines:
    """broker-1 and so on, and the computer of their administrator."""

    def __init__(self, serve_flags="--journal-file 2MiB --journal-group 1MiB"):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="writ-prod-"))
        self.network = f"127.{200 + os.getpid() // 250 % 50}.{os.getpid() % 250}."  # writ init assigns fixed ports
        (self.dir / "bin").mkdir()
        for name, text in TOOLS.items():
            (self.dir / "bin" / name).write_text(f"#!/bin/sh\n{text}\n".replace("$SERVE_FLAGS", serve_flags))
            (self.dir / "bin" / name).chmod(0o755)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        for machine in self.dir.glob("127.*"):
            self.kill(int(machine.suffix[1:]))
            if kind and (machine / "log").exists():
                print(f"--- {machine.name}\n{(machine / 'log').read_text()[-2000:]}", file=sys.stderr)
        shutil.rmtree(self.dir)

    def local(self, text):
        return re.sub(r"broker-(?=\d)", self.network, text).replace("/mnt/backup", f"{self.dir}/backup")

    def of(self, n):
        return self.dir / f"{self.network}{n}"

    def type(self, lines):
        return typed(f"PATH={self.dir}/bin:$PATH\n{self.local(lines)}", self.dir, MACHINES=str(self.dir), XDG_CONFIG_HOME=str(self.dir / "config"))

    def follow(self, name, page=PAGE):
        return self.type(example(page, name))

    def fails(self, line):
        """Returns the output of a command that must fail."""
        return self.type(f"if {line}; then exit 1; fi")

    def kill(self, *nodes):
        for machine in map(self.of, nodes):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                os.kill(int((machine / "pid").read_text()), signal.SIGKILL)
            wait(lambda machine=machine: not (machine / "pid").exists())

    def get(self, n, path, token=None, ca="prod/ca.crt"):
        context = ssl.create_default_context(cafile=self.dir / ca)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        request = urllib.request.Request(f"https://{self.network}{n}:9192{path}", headers={"Authorization": f"Bearer {token}"} if token else {})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
        try:
            with opener.open(request, timeout=60) as response:
                return response.status
        except urllib.error.HTTPError as e:
            return e.code

    def presented(self, n):
        return ssl.get_server_certificate((f"{self.network}{n}", 9093), ca_certs=str(self.dir / "prod/ca.crt"))

    def create(self):
        (self.dir / "shop.yaml").write_text(example(PAGE, "documents"))
        return self.follow("create")
