#!/usr/bin/env -S python3 -B
"""Compares the source with base/problems.def and base/phrases.def. As a program, prints the manual's table of errors."""
import collections
import itertools
import os
import pathlib
import re

import tables

PROBLEMS = "governance/base/problems.def"
PHRASES = "governance/base/phrases.def"
CONSOLE = "controlplane/console/src"
CONSOLE_PHRASES = f"{CONSOLE}/lib/phrases.ts"

# The functions that report a problem, with the positions of their status and their code. A text in place of a position
# is a fixed status. A function that passes its own parameter to one of them as the code is found automatically.
REPORTERS = {
    "api_problem": (1, 2), "api_problem_list": (1, 2), "outcome_set": (1, 2), "ask_refuse": ("ERR_UNAVAILABLE", 2),
    "exchange_begin_problem": (1, 2), "read_problem_set": (1, 2), "send_reject": (1, 2), "http_client_refuse": ("503", 1),
    "send_fail": ("422", 2), "fail_lease": (1, 2),
}
# Codes that reach such a function through a variable: the end of the file's path, a pattern, and the status if it is fixed.
INDIRECT = [
    ("/elect.c", r'\{"([a-z-]+)",\s+"\w+ ', 409),
    ("/site_page.c", r'return "(link\.[a-z-]+)"', None),
    ("/base/err.c", r'return "(?!ok"|unknown")([a-z-]+)"', None),
    (".h", r'#define ADMISSION_REFUSED_CODE "(.+)"', 503),
    (".c", r'\.code = SLICE_LIT\("([a-z.-]+)"', None),
]
# As api_status_of maps them.
STATUS_OF = {"ERR_INVALID": 422, "ERR_NOT_FOUND": 404, "ERR_CONFLICT": 409, "ERR_LIMIT": 413, "ERR_UNSUPPORTED": 501,
             "ERR_DENIED": 403, "ERR_UNAVAILABLE": 503, "ERR_CORRUPT": 500, "ERR_IO": 500}
CODE = r'"([a-z][a-z.-]*)"'
# A row of a table, and a comparison with the code of a response or a result.
ROW = re.compile(r'\{(?:\w+, )?([45]\d\d),\s+' + CODE)
COMPARISON = re.compile(r'(?:json, "code"\)|\b(?:r->|result->|result\.)reason\)?),\s+' + CODE + r"\)")
NO_ERROR = "not-needed"  # the reason that accompanies ERR_OK for a partition

SEARCHES = ("strstr", "strcasestr", "memmem", "strcmp", "strncmp", "slice_starts", "slice_ends", "slice_eq_str", "slice_eq")
MESSAGE = re.compile(r'(?:\b|_)(?:msg|message|detail|why|note|problem|error)"?\)*(?:\.p)?$')
WORDS = re.compile(r'"[^"]*\b[a-z]+ [a-z]+\b[^"]*"')
CONSOLE_SEARCH = re.compile(r"\b(?:message|detail)\??\.(?:includes|startsWith|endsWith|indexOf|match|search)\("
                            r"|\.(?:test|exec)\((?:[\w?]+\.)*(?:message|detail)\)")
# What is searched for outside phrases.c: syntax, and a constant that the writer and the reader share within one process.
NOT_PHRASES = {'"e="', '"group records"', "WIRE_TOO_MANY_HEADERS"}

MEANINGS = {
    (400,): "The request is malformed.",
    (401,): "The credential is missing or invalid.",
    (403,): "The caller lacks a permission.",
    (404, 405): "The resource, route or method does not exist.",
    (409,): "The request conflicts with the current state, or the change was stored to await approval.",
    (412,): "A precondition failed.",
    (413, 415): "The body exceeds a [limit](limits.md) or is not JSON.",
    (422,): "A document or change violates a rule.",
    (429,): "There were too many failed logins.",
    (503,): "The cluster cannot serve the request now. Retry it.",
}

LITERAL = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*\''''
PUNCTUATION = re.compile(LITERAL + r"|[(){},]")
FUNCTION = re.compile(r"^(static )?\w[^(=;{\n]*?(\w+)\(([^;{]*)\)\n\{", re.MULTILINE)
PLAN_CODES = {f"{kind}_{name}": code for _, kind, name, code, *_ in tables.rows("governance/policy/plan_codes.def")}
Problem = collections.namedtuple("Problem", "is_typical statuses")


def declared(root):
    return {code: Problem(manual == "TYPICAL", [int(status) for status in statuses])
            for _, code, _, manual, *statuses in tables.rows(os.path.join(root, PROBLEMS))}


def read(root, paths):
    """The text of each file, without comments and with adjacent strings joined."""
    texts = {}
    for path in paths:
        with open(path, encoding="utf-8") as f:
            text = re.sub(rf"(?s)/\*.*?\*/|({LITERAL})", r"\1", f.read())
        texts[os.path.relpath(path, root)] = re.sub(r'"\s*\n\s*"', "", text)
    return texts


def calls(text, names):
    """Yields the function, the arguments and the position of each call."""
    present = [name for name in names if name + "(" in text]
    for call in re.finditer(rf"\b({'|'.join(present)})\(", text) if present else ():
        if text[text.rfind("\n", 0, call.start()) + 1] != " ":
            continue  # a declaration
        arguments, start, depth = [], call.end(), 0
        for token in PUNCTUATION.finditer(text, start):
            depth += (token[0] in "({") - (token[0] in ")}")
            if depth < 0 or (depth == 0 and token[0] == ","):
                arguments.append(text[start:token.start()].strip())
                start = token.end()
            if depth < 0:
                break
        yield call[1], arguments, call.start()


def reports(texts):
    """Yields the file and the expressions for the status and the code of each call that reports a problem."""
    waiting, seen = [(name, *positions, None) for name, positions in REPORTERS.items()], set()
    while waiting:
        name, status_at, code_at, only_in = reporter = waiting.pop()
        if reporter in seen:
            continue
        seen.add(reporter)
        for path in [only_in] if only_in else texts:
            for _, arguments, position in calls(texts[path], [name]):
                status, code = status_at if isinstance(status_at, str) else arguments[status_at], arguments[code_at]
                if code.isidentifier():
                    is_static, caller, parameters = FUNCTION.findall(texts[path], 0, position)[-1]
                    names = [re.split(r"\W", parameter)[-1] for parameter in parameters.split(",")]
                    if code in names:
                        own_status = names.index(status) if status in names else status
                        waiting.append((caller, own_status, names.index(code), path if is_static else None))
                        continue
                yield path, status, code


def alternatives(expression):
    """The values of a ? b : c ? d : e."""
    return [branch.split("?")[-1].strip() for branch in expression.split(":")]


def value_of(name, text):
    """What a file assigns to a macro or a variable, or else the name itself."""
    if plan_code := re.fullmatch(r"plan_code_name\((\w+)\)", name):
        return f'"{PLAN_CODES[plan_code[1]]}"'
    found = name.isidentifier() and re.search(rf"#define {name} +(.+)|const char \*{name} =([^;]+);", text)
    return found[1] or found[2] if found else name


def uses(texts):
    """Yields the file, the code and the status of each use. The status is None where only the running program knows it."""
    for path, status_text, code_text in reports(texts):
        statuses, codes = alternatives(status_text), alternatives(value_of(code_text, texts[path]))
        for status, literal in zip(statuses, codes) if len(statuses) == len(codes) else itertools.product(statuses, codes):
            if code := re.fullmatch(r'"(.*)"', value_of(literal, texts[path])):
                number = int(status) if status.isdigit() else STATUS_OF.get(status)
                yield path, code[1], 412 if status == "ERR_CONFLICT" and code[1].startswith("if-") else number
    for path, text in texts.items():
        yield from ((path, code, int(status)) for status, code in ROW.findall(text))
        yield from ((path, code, None) for code in COMPARISON.findall(text) if code != NO_ERROR)
        for suffix, pattern, status in INDIRECT:
            if path.endswith(suffix):
                yield from ((path, code, status) for code in re.findall(pattern, text))
        for _, arguments, _ in calls(text, ["problem_has_code"]):
            yield from ((path, code, None) for code in re.findall(CODE, arguments[1]))


def check_codes(root, texts):
    problems = declared(root)
    unused = set(problems)
    for path, code, status in uses(texts):
        unused.discard(code)
        if code not in problems:
            yield f"{path}: declare the code {code} in {PROBLEMS}"
        elif status and status not in problems[code].statuses:
            yield f"{path}: {PROBLEMS} does not declare the status {status} for {code}"
    yield from (f"{PROBLEMS}: nothing reports {code}" for code in sorted(unused))


def check_phrases(root, texts):
    for _, name, _, phrase, *writers in tables.rows(os.path.join(root, PHRASES)):
        for writer in (writer for writer in writers if writer.endswith((".c", ".h"))):
            if not any(phrase in text for path, text in texts.items() if path.endswith("/" + writer)):
                yield f'{writer} no longer writes "{phrase}", which programs recognize as PHRASE_{name}'
    for path, text in texts.items():
        for function, arguments, _ in calls(text, SEARCHES):
            sought = re.sub(r"^(?:SLICE_LIT|slice_str)\((.*)\)$", r"\1", arguments[2 if function == "memmem" else 1])
            is_constant = re.fullmatch(r'".+"|[A-Z_]+', sought)
            if is_constant and sought not in NOT_PHRASES and (MESSAGE.search(arguments[0]) or WORDS.match(sought)):
                yield f"{path} searches a message for {sought}: decide by a code, or see {PHRASES}"


def check_console(root):
    texts = {str(path.relative_to(root)): path.read_text(encoding="utf-8") for path in pathlib.Path(root, CONSOLE).rglob("*.ts*")}
    matchers = texts.pop(CONSOLE_PHRASES, "")
    for _, name, _, phrase, *_ in tables.rows(os.path.join(root, PHRASES)):
        if name.startswith("CONSOLE_") and phrase not in matchers:
            yield f'{CONSOLE_PHRASES} does not recognize "{phrase}"'
    for path, text in texts.items():
        if CONSOLE_SEARCH.search(text):
            yield f"{path} searches a message: decide by a code, or see {CONSOLE_PHRASES}"


def check(root, paths):
    texts = read(root, paths)
    yield from check_codes(root, texts)
    yield from check_phrases(root, texts)
    yield from check_console(root)


def main():
    typical = {code: problem.statuses[0] for code, problem in declared(tables.ROOT).items() if problem.is_typical}
    tables.print_table(["Status", "Meaning", "Typical codes"], [
        [", ".join(map(str, statuses)), meaning, ", ".join(f"`{code}`" for code in typical if typical[code] in statuses)]
        for statuses, meaning in MEANINGS.items()])


if __name__ == "__main__":
    main()
