"""What the pages tell a stranger to type works, and their links lead somewhere."""
import glob
import json
import os
import re
import subprocess
import sys
import tempfile

from support.examples import example, examples
from support.team_member import MemberNode
from support.transcripts import assert_in_order, assert_shown, typed
from support.tutorials import AWAIT_UPDATE, STOPPED, with_own_node

from node import BINARY, ROOT, Node, main

FENCED = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
NOT_SOURCES = {"build", "node_modules", "target", "venv"}
INDEX = "docs/README.md"
README_PATH = "export PATH=$PWD/build/release:$PATH\n"  # the tests provide their own program
AWAIT_REASON = "timeout 100 sh -c 'until grep \"must be\" /tmp/dev.log; do sleep 0.1; done'\n"


def text_of(page):
    with open(os.path.join(ROOT, page), encoding="utf-8") as f:
        return f.read()


def blocks(page, language):
    """All blocks of code in that language on a page."""
    return [m[2] for m in FENCED.finditer(text_of(page)) if m[1] == language]


def test_readme():
    """The example is at most 15 lines. Its first record is rejected for the reason that the text gives, and only the
    second is read back."""
    lines = example("README.md", "contract") + example("README.md", "records")
    assert lines.count("\n") <= 15, lines
    assert " # " not in "".join(blocks("README.md", "sh"))  # an interactive zsh takes a comment for arguments
    lines = lines.removeprefix(README_PATH).replace("kill $DEV", AWAIT_REASON + "kill $DEV")
    with tempfile.TemporaryDirectory() as folder:
        told = typed(with_own_node(lines), folder)
        assert_in_order(("Broker failed to validate record", '{"records":[{"partition":0,"offset":0}]}', "9.8}\n",
                         "/total", "must be >= 0", STOPPED), told)


def test_first_contract():
    """The tutorial, typed from its first command to its last. events_tutorial.py opens its web page."""
    page, steps = "docs/start/first-contract.md", ("contract", "start", "send", "watch", "send-again", "explain", "change")
    lines = "".join(example(page, step) for step in steps) + AWAIT_UPDATE + example(page, "finish")
    assert "kcat" not in lines and "BOOTSTRAP" not in lines
    with tempfile.TemporaryDirectory() as folder:
        told = typed(with_own_node(lines), folder)
        assert_in_order(('{"records":[{"partition":0,"offset":0}]}', '"status":422', "must be >= 0",
                         "\ndata: {", "9.8}", "stored in partition 0 at offset 1", "payload.invalid",
                         "must be >= 0", "breaks-schema", "1 updated", "rule.failed", "must not exceed the total",
                         STOPPED), told)
        assert json.dumps(json.loads(example(page, "rejection")), separators=(",", ":")) in told, told
        assert_shown(examples(page, "output"), told)


def test_contracts_and_audit():
    """The documents of docs/reference/contracts.md are accepted, and the auditors' program checks the chain."""
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        for name, text in (("all.yaml", example("docs/reference/contracts.md", "documents")),
                           ("order-placed.schema.json", '{"required": ["id"]}'),
                           ("order-placed.example.json", '{"id": 1}'),
                           ("check.py", example("docs/how-to/audit.md", "check-chain"))):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as f:
                f.write(text)
        subprocess.run([BINARY, "apply", "-f", folder + "/all.yaml", "--data", n.data], check=True, timeout=60)
        done = subprocess.run([sys.executable, folder + "/check.py", n.data + "/audit/audit.log"],
                              stdout=subprocess.PIPE, text=True, check=True, timeout=60)
        assert " records, head " in done.stdout


def test_topic_of_a_registry():
    """A topic whose schema is in the registry gets its contract, as the guide has it."""
    lines = example("docs/how-to/migrate-from-kafka.md", "registry-contract")
    record = '{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}'
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        assert n.http("POST", "/subjects/shop.orders-value/versions", {"schema": record})[0] == 200
        assert n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "orders"}]})[0] == 200
        server = f"export WRIT_SERVER={n.status['admin'][0]} WRIT_TOKEN={n.status['token']}"
        told = typed(f"cd /tmp/; {server}\n{lines}", folder)
        assert "create Topic shop.orders" in told and "2 to create" in told, told


def test_inspect_topics():
    """The commands list, describe, print and count what the README's example has stored, for a member of its team."""
    with MemberNode() as n, tempfile.TemporaryDirectory() as folder:
        send = """echo '{"total": 7}' | kcat -P -b $BOOTSTRAP -t shop.orders -k o-1; echo sent\n"""
        contract = example("README.md", "contract").removeprefix(README_PATH).replace("demo", "shop")
        contract = contract.replace("writ dev", "writ apply").replace(" & DEV=$!", "")
        told = typed(contract + send + example("docs/how-to/change-a-contract.md", "inspect"), folder, **n.admit("shop"))
        assert_in_order(("sent\n", "ON_DISK", "shop.orders", "START", *["key o-1"] * 3, "\n1\n"), told)


def test_http():
    """A member sends, reads, commits and traces without a Grant or a Producer."""
    contract = "{kind: Topic, name: shop.orders, team: shop, value: {format: json, schema: {type: object}}, index: [/id]}"
    with MemberNode() as n, tempfile.TemporaryDirectory() as folder:
        told = typed(f"""cd /tmp/; echo '{contract}' | writ apply -f -
echo '{{"id": "o-2", "total": 3, "customer": {{"id": "c-17"}}}}' >orders.ndjson
{example("docs/how-to/http.md", "curl").replace("wait=30s", "wait=30s&from=earliest")}
writ describe group shop-invoices; writ trace o-1 -o json""", folder, **n.admit("shop"))
        assert_in_order(("1 created", '"offset":0', '"offset":1', "offset 2", '"o-1"', '{"id":"o-2","total":3}', "shop-invoices",
                         "shop.orders", "shop.orders"), told)
        assert "denied" not in told and n.http("GET", "/v1/groups/shop-invoices")[1]["offsets"][0]["lag"] == 0, told


def test_contracts_in_git():
    """A member creates the team's token, which applies the repository."""
    page = "docs/how-to/contracts-in-git.md"
    with MemberNode() as n, tempfile.TemporaryDirectory() as folder:
        member = n.admit("orders")
        n.change("POST", "/v1/apply", {"documents": [{"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "orders"}]})
        told = typed(examples(page, "repository")[0] + example(page, "token"), folder, **member)
        assert_in_order(("create Topic shop.orders.placed", "Applied: 1 created"), told)


def test_personal_data():
    """The guide's contract masks its record as its table shows, and its commands export and erase that record."""
    page = "docs/how-to/personal-data.md"
    real, masked = re.findall(r"clearance \| `(.*)` \|", text_of(page))
    documents = "\n---\n".join([
        *examples(page, "documents"), "{kind: Team, name: shop}", "{kind: Team, name: support}",
        "{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous]}",
        "{kind: Grant, name: readers, principals: [anonymous], operations: [read], topics: [shop.*]}"])
    preview, erase, export = (example(page, name) for name in ("preview", "erase", "export"))
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        kcat = f"kcat -q -b {n.kafka} -t shop.customers"
        told = typed(f"cd /tmp/; export WRIT_SERVER={n.status['admin'][0]} WRIT_TOKEN={n.status['token']}\n"
                     f"writ access on --accept no-administrator\nwrit apply -f - <<'END'\n{documents}\nEND\n"
                     f"echo '{real}' | {kcat} -P\n{kcat} -C -e\n{export}cat c-42.jsonl\n"
                     f"{preview}{erase}echo left: $({kcat} -C -e | wc -l)\n", folder)
        assert_in_order((masked, real, "DSR-17", "left: 0"), told)
        assert_shown(examples(page, "output"), told)


def test_backup():
    """A backup of two topics and its verification print what the guide shows."""
    page, topics = "docs/how-to/backup.md", ("shop.orders", "shop.payments")
    documents = [{"kind": "Team", "name": "shop"},
                 {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["admin"]},
                 *({"kind": "Topic", "name": name, "team": "shop", "value": {"format": "bytes"}} for name in topics)]
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        assert n.http("POST", "/v1/apply", {"documents": documents})[0] == 200
        send = "".join(f"writ send {name} --file /tmp/records\n" for name in topics)
        told = typed(f"mkdir /tmp/backup; seq -f %0200g 2000 >/tmp/records\n{send}"
                     + example(page, "backup").replace("/backup/", "/tmp/backup/"),
                     folder, WRIT_SERVER=n.status["admin"][0], WRIT_TOKEN=n.status["token"])
        assert_shown(examples(page, "output"), told.replace(folder, ""), varying=(r"[\d.]+ MiB", r"\d+ files"))


def listed_pages():
    """Every Markdown file of the source tree, which need not be a git repository."""
    pages = {}
    for directory, below, files in os.walk(ROOT):
        below[:] = [d for d in below if d not in NOT_SOURCES and (d == ".ci" or not d.startswith("."))
                    and not os.path.exists(os.path.join(directory, d, "CMakeCache.txt"))]
        for name in files:
            if name.endswith(".md"):
                page = os.path.relpath(os.path.join(directory, name), ROOT)
                pages[page] = text_of(page)
    return pages


def user_pages():
    return {page: text for page, text in listed_pages().items()
            if page.startswith(("README", "docs/")) and not page.startswith(("docs/internals/", "docs/decisions/"))}


def help_of(*words):
    return subprocess.run([BINARY, *words, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=True).stdout


def commands_in(text):
    """What a page writes as code and begins with "writ"."""
    yield from re.findall(r"`(writ [^`]+)`", FENCED.sub("", text))
    for block in FENCED.finditer(text):
        start = r"\$ " if block[1] == "console" else r"^|\$ |\(|&& "  # a console's other lines are output
        yield from re.findall(rf"(?:{start}) *(writ [^\n|#)]+)", block[2].replace("\\\n", " "), re.MULTILINE)


def test_commands():
    """Each command that a page for users names exists, and takes the options that stand beside it."""
    there = {"serve"} | set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+)?)(?= |$)", help_of(), re.MULTILINE))
    families = {name.split()[0] for name in there}
    helps, wrong, seen = {}, [], 0
    for page, text in user_pages().items():
        for line in commands_in(text):
            words = line.split()[1:]
            name = " ".join(words[:2]) if " ".join(words[:2]) in there else words[0]
            if name.isupper() or words == ["--help"] or (words == [name] and name in families):  # writ COMMAND --help; writ rotate
                continue
            if name in there and name not in helps:
                helps[name] = help_of(*name.split()) + "--help"
            options = re.findall(r"(?<![\w-])--[a-z-]+", line)
            seen += 1
            wrong += [f"{page}: {line}"] if name not in there or any(o not in helps[name] for o in options) else []
    removed = {f"docs/how-to/upgrade.md: writ {line}" for line in ("upgrade --edition", "plan --strict")}  # it gives their steps
    assert set(wrong) == removed and seen > 100, (seen, wrong)


def anchors(text):
    """The addresses of a page's headings, as GitHub makes them."""
    text = FENCED.sub("", text)
    found = set(re.findall(r'<a id="([^"]+)"', text))
    for heading in re.findall(r"^#+ (.*)$", text, re.MULTILINE):
        plain = re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        found.add(next(a for a in (plain, *(f"{plain}-{i}" for i in range(1, 99))) if a not in found))
    return found


def links(page, text):
    """The links of a page within the source tree: (file, anchor)."""
    for link in re.findall(r"\]\(([^)\s]+)\)", FENCED.sub("", text)):
        if not re.match(r"[a-z]+:", link):
            path, _, anchor = link.partition("#")
            yield os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page, anchor


def test_links():
    pages = listed_pages()
    broken = [f"{page}: {to}#{anchor}" for page, text in pages.items() for to, anchor in links(page, text)
              if not os.path.exists(os.path.join(ROOT, to)) or (anchor and anchor not in anchors(pages.get(to, "")))]
    assert not broken and len(pages) > 100, "\n".join(broken)


def test_installed_links():
    """The installed manual has another layout and fewer pages, but no broken link."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["cmake", f"-DSOURCE={ROOT}", f"-DOUT={folder}", "-P", f"{ROOT}/deploy/cmake/WritManual.cmake"],
                       check=True, timeout=120)
        pages = glob.glob(folder + "/**/*.md", recursive=True)
        found = [(page, to) for page in pages for to, _ in links(page, text_of(page))]
        broken = [(page, to) for page, to in found if not os.path.exists(to)]
        assert not broken and (f"{folder}/how-to/upgrade.md", f"{folder}/CHANGELOG.md") in found, broken


def test_index():
    """The index links to every page for users."""
    listed = {to for to, _ in links(INDEX, text_of(INDEX))}
    missing = sorted(set(user_pages()) - listed - {"README.md", INDEX})
    assert not missing, f"add to {INDEX}: {missing}"


if __name__ == "__main__":
    main(sys.modules[__name__])
