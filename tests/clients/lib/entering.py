"""What each client says when it is not let in: tried by `run --refused`, kept in shows.json.

report.py prints the messages as tables.
"""
import json
import os
import pathlib
import re
import subprocess
import threading

SHOWS = pathlib.Path(__file__).resolve().parent.parent / "shows.json"
LIMIT_S = 120
GAP = "…"
# name: the way, what is wrong with it, and what the page says of it
WRONG: dict[str, tuple[str, dict[str, str], str, str]] = {
    "password": ("scram-sha-512", {"password": "wrong"}, "Wrong user name or password",
                 "The error is the same if the user does not exist. `writ user passwd NAME` sets a new password."),
    "certificate": ("certificate", {"certificate": "alice-old"}, "Expired client certificate",
                    "Issue a new certificate. Restart long-running programs, because they read their certificate only once."),
    "stranger": ("certificate", {"certificate": "stranger"}, "The cluster does not trust the client's certificate",
                 "Add the certificate authority that issued it to `tls-client-ca` on the nodes."),
    "authority": ("scram-sha-512", {"ca": "stranger-ca"}, "The client does not trust the node's certificate",
                  "Give the client the certificate of the issuing authority; see [TLS](../how-to/tls.md)."),
    "right": ("scram-sha-512", {}, "Permission denied",
              "`writ can NAME write TOPIC` shows which [rule](../how-to/permissions.md) applies."),
}
# The words by which most clients name each cause. The page lists only the messages that lack them.
USUAL = {"password": ("user or password is wrong",),
         "certificate": ("certificate expired", "expired certificate"),
         "stranger": ("unknown ca", "unknown certificate authority"),
         "authority": ("certificate verify failed", "unable to get local issuer certificate", "certificate signed by unknown authority"),
         "right": ("Topic authorization failed", "TopicAuthorization", "not authorized")}


def reason(log):
    """The last line of a client's own log that tells why, for clients that tell the application only that time ran out."""
    lines = [line for line in log.splitlines() if re.search("auth|certificate|alert|password|closed", line, re.IGNORECASE)]
    return f" | its log: {lines[-1].strip()[:300]}" if lines else ""


def attempt(command, env, folder, log):
    """(let in, what the application is told)"""
    try:
        done = subprocess.run(command, env=env, cwd=folder, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    except subprocess.TimeoutExpired:
        return False, f"nothing within {LIMIT_S} s"
    pathlib.Path(log).write_text(done.stderr, encoding="utf-8")
    for line in done.stdout.splitlines():
        if line.startswith('{"step"'):
            said = json.loads(line)
            mute = re.search("TimeoutE|Unable to bootstrap|ConnectionError: broker transport", said["detail"])
            return said["ok"], said["detail"] + (reason(done.stderr) if mute else "")
    return False, "no word: " + (done.stderr.strip().splitlines() or [""])[-1]


def steady(text):
    """Without what is another each time, and what is said twice."""
    text = re.sub(r"(localhost|127\.0\.0\.1|\[::1\])[:/]\d+", GAP, text)
    text = re.sub(r"\b\d+(\.\d+)? ?(ms|s)\b|\b[0-9a-fA-F]{8,}\b|\b\d{4,}\b", GAP, text)
    return " | ".join(dict.fromkeys(" ".join(part.split()) for part in text.split(" | ")))


def fits(said, wanted):
    """Are the wanted words there, in their order? Where … stands there may be others."""
    return re.search(".*".join(re.escape(part.strip()) for part in wanted.split(GAP)), said) is not None


def is_plain(name):
    """Does this client tell the application itself, without a look into its log?"""
    shows = json.loads(SHOWS.read_text(encoding="utf-8")).get(name, {}).get("shows", {})
    return bool(shows) and not any("its log" in said for said in shows.values())


def play(client, command, env, door, tell):
    """{what is wrong: line}; all tries at once, since most of them wait."""
    known = json.loads(SHOWS.read_text(encoding="utf-8")).get(client["name"], {}).get("shows", {}) if SHOWS.exists() else {}
    lines = {}

    def one(name):
        way, wrong = WRONG[name][:2]
        if way in client.get("lacks", {}):
            lines[name] = {"skip": client["lacks"][way]}
            return
        own = {**env, **door.environment(way, hurry=True, **wrong), "CLIENTS_STEPS": "enter",
               "CLIENTS_ENTER_TOPIC": env["CLIENTS_PLAIN_TOPIC"]}
        let_in, said = attempt(command, own, client["work"], f"{client['work']}/{client['name']}-{name}.log")
        said, wanted = "let in" if let_in else steady(said), known.get(name)
        good = not let_in and (wanted is None or fits(said, wanted))
        lines[name] = {"ok": good, "shows": wanted if good and wanted else said,
                       "detail": said if good else f"{said}; shows.json has: {wanted}"}

    threads = [threading.Thread(target=one, args=(name,)) for name in WRONG]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    for name in WRONG:
        tell(client, name, lines[name])
    return {name: lines[name] for name in WRONG}


def record(results):
    """What was said becomes what is wanted, but for words that still fit: make them short by hand."""
    old = json.loads(SHOWS.read_text(encoding="utf-8")) if SHOWS.exists() else {}
    for name, result in results.items():
        if result.get("steps"):
            shows = {n: line["shows"] for n, line in result["steps"].items() if "shows" in line}
            old[name] = {"version": result["version"], "order": result["order"], "shows": shows}
    SHOWS.write_text(json.dumps(old, indent=1, sort_keys=True, ensure_ascii=False) + os.linesep, encoding="utf-8")


def page():
    print("\n## Errors for TLS, authentication and authorization\n"
          "An ellipsis stands for addresses, times and numbers. Several clients report only a timeout, and write the cause to\n"
          "their own log at the levels *warning* and *error*. Such text follows \"client log:\". The node's log has more detail.")
    clients = sorted(json.loads(SHOWS.read_text(encoding="utf-8")).values(), key=lambda c: c["order"])
    for name, (_, _, title, advice) in WRONG.items():
        usual = " or ".join(f"`{words}`" for words in USUAL[name])
        print(f"\n### {title}\n{advice}\n\nThe error contains {usual}, except with these clients:\n\n| Client | Message |\n|---|---|")
        messages: dict[str, list[str]] = {}  # clients with the same message share a row
        for client in clients:
            message = client["shows"].get(name)
            if message and not any(words in message.partition("its log:")[0] for words in USUAL[name]):
                messages.setdefault(message, []).append(client["version"])
        for message, versions in messages.items():
            text = message.replace("|", "\\|").replace("<", "&lt;").replace("its log:", "client log:")
            print(f"| {', '.join(versions)} | {text} |")
