"""Builds of one version are told apart, and a configuration that an earlier release ran with still starts."""
import json
import os
import shutil
import subprocess
import sys

from suites import suite
from support.backups import Place, text_of, writ
from support.ports import port_stem
from support.three_nodes import Cluster

import node

GIT = {"GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1", "TZ": "XYZ-9",
       **{f"GIT_{who}_{what}": value for who in ("AUTHOR", "COMMITTER") for what, value in
          (("NAME", "A"), ("EMAIL", "a@example.com"), ("DATE", "2027-01-02T03:04:05+01:00"))}}


def shell(directory: str, command: str) -> str:
    env = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    return subprocess.run(["sh", "-ec", command], cwd=directory, env={**env, **GIT}, check=True, text=True,
                          stdout=subprocess.PIPE, timeout=120).stdout.strip()


def test_the_build_id_of_clones_archives_and_changed_trees() -> None:
    with Place() as place:
        def build_id(tree: str, change: str = ":") -> str:
            return shell(place / tree, f"{change}; deploy/build-id")
        shell(place.path, f"""git init -q a; cd a; mkdir -p deploy/cmake governance controlplane node
            cp '{node.ROOT}/deploy/build-id' deploy; cp '{node.ROOT}/.gitattributes' .
            touch CMakeLists.txt deploy/cmake/x governance/x controlplane/x node/x
            git add .; git commit -qm one; git commit -qm two --allow-empty
            git clone -q --depth 1 "file://$PWD" ../shallow
            git archive --prefix=archive/ HEAD | tar -x
            cp -r ../shallow ../copy; rm -rf ../copy/.git""")
        clean = "20270102020405.g" + shell(place / "a", "git rev-parse HEAD")[:8]
        assert build_id("a") == build_id("shallow") == clean
        assert build_id("a", "git commit -qm three --allow-empty") != clean
        assert build_id("a/archive") == clean, "the surrounding repository must not count"
        dirty = {build_id("shallow", change) for change in ("echo 1 >node/x", "echo 2 >node/x", "touch node/new.c")}
        assert len(dirty) == 3 and all(d.startswith(clean + ".dirty") for d in dirty), dirty
        copied = build_id("copy")
        assert copied.startswith("0.src") and copied == build_id("copy") != build_id("copy", "echo 1 >node/x")


@suite("soak")
def test_upgrade_replaces_another_build_of_the_same_version() -> None:
    _, version, _, build = writ("version").stdout.split()
    older = "1" + build[1:]
    with open(node.BINARY, "rb") as f:
        program = f.read()
    c = Cluster("--governance", "off")
    installed = c.env["WRIT_BINARY"] = os.path.join(c.base, "writ")
    with open(installed, "wb") as out:
        out.write(program.replace(build.encode(), older.encode()))
    os.chmod(installed, 0o700)
    with c:
        data = ("--data", c.me["data"])
        restart = "; ".join(f"'{c.tool}' {step} {{id}} --dir '{c.dir}' >/dev/null" for step in ("term", "start"))
        assert f'writ_build_info{{version="{version}",node="1",build="{older}"}} 1' in c.at(1, "GET", "/metrics")[1]
        assert c.http("GET", "/healthz")[1]["build"] == older and c.writ("status", "-o", "table").stdout.count(older) == 3
        assert "already" in writ("upgrade", "--to", f"{version}~{older}", *data).stdout
        assert writ("upgrade", "--to", f"{version}~", *data, check=False).returncode == 2
        writ("node", "wait", "2", "--version", version, *data)
        other = writ("node", "wait", "2", "--version", f"{version}~{build}", "--timeout", "0s", *data, check=False)
        assert other.returncode == 1 and f"it runs build {older}, not {build}" in other.stderr, other
        shutil.copy2(node.BINARY, installed + ".new")
        os.replace(installed + ".new", installed)
        c.call("term", "2")
        c.call("start", "2", "--wait")
        done = writ("upgrade", "--to", version, "--run", restart, *data).stdout
        assert [f"Node {i} runs build {build}." in done for i in (1, 2, 3)] == [True, False, True], done
        assert "already" in writ("upgrade", *data).stdout


def test_a_node_that_advertises_the_wildcard_address_starts_with_a_warning() -> None:
    """It listens on loopback only, which is where Linux sends a connection to 0.0.0.0."""
    with Place() as place:
        port = port_stem() * 10 + 1
        with open(place / "writ.conf", "w", encoding="utf-8") as f:
            f.write(f"data: {place / 'data'}\nlog-file: {place / 'log'}\ngovernance: off\nadmin-listen: 127.0.0.1:0\n"
                    f"kafka-listen: 127.0.0.1:{port}\nkafka-advertise: 0.0.0.0:{port}\n")
        checked = writ("check-config", place / "writ.conf")
        warning = checked.stderr.partition("warning: ")[2].strip()
        assert warning.startswith("kafka-advertise: ") and f"0.0.0.0:{port}" in warning, checked
        with subprocess.Popen([node.BINARY, "serve", "--config", place / "writ.conf"]) as server:
            try:
                node.wait(lambda: os.path.exists(place / "log") and '"event":"ready"' in text_of(place / "log"))
                kcat = f"kcat -b 127.0.0.1:{port} -t t -q"
                assert shell(place.path, f"echo one | {kcat} -P; {kcat} -C -e") == "one"
            finally:
                server.terminate()
        logged = [json.loads(line) for line in text_of(place / "log").splitlines()]
        assert [e["level"] for e in logged if e.get("why") == warning] == ["warn"], logged


def test_invalid_variables_and_the_output_of_writ_version() -> None:
    variables = {"WRIT_MEMORY": "2g", "WRIT_LOG_LEVEL": "INFO", "WRIT_NODE": "2", "WRIT_CLUSTER_NODES": "3", "WRIT_LOG_FILE": "/"}
    with Place() as place:
        serve = [node.BINARY, "serve", "--data", place / "data", "--kafka-listen=127.0.0.1:0", "--admin-listen=127.0.0.1:0"]
        wait = f"'{node.BINARY}' node wait --data data --timeout 1m"

        def run_node(commands: list[str]) -> None:
            with open(place / "log", "w", encoding="utf-8") as log, subprocess.Popen(serve, stderr=log) as server:
                try:
                    node.wait(lambda: '"event":"ready"' in text_of(place / "log"), seen=lambda: text_of(place / "log"))
                    for command in commands:
                        shell(place.path, f"both=$('{node.BINARY}' version); words=$(echo \"$both\" | cut -d' ' -f2); {command}")
                finally:
                    server.terminate()

        run_node([f'{wait} 1 --version "$words"', f"{wait} --version $words 1", f'{wait} 1 --version "${{both##* }}"',
                  f"{wait} 1 --version ${{both#writ }}", f"'{node.BINARY}' upgrade --data data --to $words",
                  f"! {wait} 1 2"])
        for name, value in variables.items():
            assert writ(*serve[1:], env={name: value}, check=False).returncode != 0, name
        assert writ("check-config", os.devnull, env={"WRIT_DATA": "/d", "WRIT_MEMORY": "2g"}, check=False).returncode == 1
        stopped = writ(*serve[1:], env={"WRIT_ADMIN_TLS": "1"}, check=False)
        assert stopped.returncode == 2 and "admin-tls" in stopped.stderr, stopped


if __name__ == "__main__":
    node.main(sys.modules[__name__])
