"""What the pages tell a stranger to type works, and their links lead somewhere."""
import os
import re
import subprocess
import sys
import tempfile

from node import BINARY, ROOT, Node, main, port_stem

FENCED = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
BUILDS = re.compile(r"^(\./deploy/install-packages|cmake|export PATH=).*\n", re.MULTILINE)


def text_of(page):
    with open(os.path.join(ROOT, page), encoding="utf-8") as f:
        return f.read()


def code(page, heading, language):
    """The first block of code in that language below a heading."""
    below = ("\n" + text_of(page)).split(f"\n{heading}\n", 1)[1]
    return next(m[2] for m in FENCED.finditer(below) if m[1] == language)


def with_free_ports(lines):
    """Ports 909N, 919N, ... become others that nobody uses."""
    for named in ("909", "919", "929", "939"):
        lines = re.sub(rf"\b{named}(?=[1-3]\b|\$i)", str(port_stem()), lines)
    return lines


def typed(lines, folder):
    """What a person sees who types these lines in the project's folder; they write below another one."""
    env = dict(os.environ, PATH=os.path.dirname(BINARY) + ":" + os.environ["PATH"])
    lines = BUILDS.sub("", lines).replace("/tmp/", folder + "/")
    done = subprocess.run(["bash", "-m"], input=lines, cwd=ROOT, env=env, text=True, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.stdout


def test_readme():
    """The first session, then the three nodes, which take its contract."""
    with tempfile.TemporaryDirectory() as folder:
        told = typed(code("README.md", "## A first session by hand", "sh"), folder)
        for sight in ("Applied: 3 created", "Broker failed to validate record", "payload.invalid", "must be >= 0",
                      '\n{"total": 9.8}\n', "admin  apply", '"removed":true'):
            assert sight in told, (sight, told)
        told = typed(with_free_ports(code("README.md", "## Three nodes by hand", "sh")), folder)
        for sight in ("Applied: 3 created", "min_insync_replicas: 2", "No answer from node 1"):
            assert sight in told, (sight, told)


def test_contracts_and_audit():
    """The documents of docs/reference/contracts.md are accepted, and the auditors' program checks the chain."""
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        for name, text in (("all.yaml", code("docs/reference/contracts.md", "# Contracts", "yaml")),
                           ("order-placed.schema.json", '{"required": ["id"]}'),
                           ("order-placed.example.json", '{"id": 1}'),
                           ("check.py", code("docs/how-to/governance.md", "## For auditors", "python"))):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as f:
                f.write(text)
        subprocess.run([BINARY, "apply", "-f", folder + "/all.yaml", "--data", n.data], check=True, timeout=60)
        done = subprocess.run([sys.executable, folder + "/check.py", n.data + "/audit/audit.log"],
                              stdout=subprocess.PIPE, text=True, check=True, timeout=60)
        assert " records, head " in done.stdout


def test_topic_of_a_registry():
    """A topic whose schema is in the registry gets its contract, as the guide has it."""
    lines = code("docs/how-to/migrate-from-a-registry.md", "## 3. Give a topic its contract", "sh")
    record = '{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}'
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        assert n.http("POST", "/subjects/shop.orders-value/versions", {"schema": record})[0] == 200
        assert n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "orders"}]})[0] == 200
        server = f"export WRIT_SERVER={n.status['admin'][0]} WRIT_TOKEN={n.status['token']}"
        told = typed(f"cd /tmp/; {server}\n{lines}", folder)
        assert "create Topic shop.orders" in told and "2 to create" in told, told


def listed_pages():
    listed = subprocess.run(["git", "ls-files", "*.md"], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True)
    return {page: text_of(page) for page in listed.stdout.split()}


def help_of(*words):
    return subprocess.run([BINARY, *words, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=True).stdout


def commands_in(text):
    """What a page writes as code and begins with "writ"."""
    yield from re.findall(r"`(writ [^`]+)`", FENCED.sub("", text))
    for block in FENCED.finditer(text):
        yield from re.findall(r"(?:^|\$ |\(|&& ) *(writ [^\n|#)]+)", block[2].replace("\\\n", " "), re.MULTILINE)


def test_commands():
    """Each command that a page for users names exists, and takes the options that stand beside it."""
    there = {"serve"} | set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+)?)(?= |$)", help_of(), re.MULTILINE))
    helps, wrong, seen = {}, [], 0
    for page, text in listed_pages().items():
        if not page.startswith(("README", "docs/")) or page.startswith(("docs/internals/", "docs/decisions/")):
            continue
        for line in commands_in(text):
            words = line.split()[1:]
            name = " ".join(words[:2]) if " ".join(words[:2]) in there else words[0]
            if name.isupper():  # writ COMMAND --help
                continue
            if name in there and name not in helps:
                helps[name] = help_of(*name.split()) + "--help"
            options = re.findall(r"(?<![\w-])--[a-z-]+", line)
            seen += 1
            wrong += [f"{page}: {line}"] if name not in there or any(o not in helps[name] for o in options) else []
    assert not wrong and seen > 100, (seen, wrong)


def test_alarms():
    """Each alarm is explained once."""
    page = text_of("docs/how-to/operations.md")
    for alarm in re.findall(r"- alert: (\w+)", text_of("deploy/alarms.yaml")):
        assert page.count(f"\n| `{alarm}`") == 1, alarm


def anchors(text):
    """The addresses of a page's headings, as GitHub makes them."""
    text = FENCED.sub("", text)
    found = set(re.findall(r'<a id="([^"]+)"', text))
    for heading in re.findall(r"^#+ (.*)$", text, re.MULTILINE):
        plain = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        found.add(next(a for a in (plain, *(f"{plain}-{i}" for i in range(1, 99))) if a not in found))
    return found


def test_links():
    pages, broken = listed_pages(), []
    for page, text in pages.items():
        for link in re.findall(r"\]\(([^)\s]+)\)", FENCED.sub("", text)):
            if re.match(r"[a-z]+:", link):
                continue
            path, _, anchor = link.partition("#")
            to = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
            if not os.path.exists(os.path.join(ROOT, to)) or (anchor and anchor not in anchors(pages[to])):
                broken.append(f"{page}: {link}")
    assert not broken, broken


if __name__ == "__main__":
    main(sys.modules[__name__])
