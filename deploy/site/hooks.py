"""MkDocs hooks that turn the manual, which is written to be read in the repository, into a site."""
import os
import re
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
TOOLS = ROOT / "build" / "site-tools"
SCRIPTS = {"assets/mermaid.js": TOOLS / "mermaid/dist/mermaid.min.js",
           "assets/iframe-worker.js": TOOLS / "iframe-worker/shim/index.js"}
NOT_SEARCHED = ("internals/", "decisions/", "source/")  # they would bury the pages for users
LINK = re.compile(r"\[([^\]]*)\]\((?![a-z]+:)([^)\s#]+)(#[^)\s]*)?\)")
ITEM = re.compile(r" *(?:[-*]|\d+\.) +")


def navigation() -> list[Any]:
    """The sections of the index, with the pages in each row or item that begins with a link. The common
    questions have no such rows, and are left out."""
    top: list[Any] = [{"Home": "README.md"}]
    section = pages = top
    for line in (DOCS / "README.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("## "):
            section = pages = []
            top.append({line[3:]: section})
        elif line.startswith("### "):
            pages = []
            section.append({line[4:]: pages})
        elif re.match(r"(\||-|\d+\.) \[", line):
            pages += [{title[0].upper() + title[1:]: uri(DOCS / path)} for title, path, _ in LINK.findall(line)]
    return [entry for entry in top if all(entry.values())]


def uri(path: Path) -> str:
    """Where a file of the repository is in the site. Files outside of the manual become pages below source/."""
    path = path.resolve()
    if path.is_relative_to(DOCS):
        return str(path.relative_to(DOCS))
    name = str(path.relative_to(ROOT)).replace("/.", "/").lstrip(".")
    return f"source/{name.removesuffix('.md')}.md"


def slug(heading: str, _separator: str) -> str:
    """The anchor of a heading, as GitHub makes it."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")


def relinked(text: str, source: Path) -> str:
    """The links of a file, relative to its place in the site."""
    def link(m: re.Match[str]) -> str:
        return f"[{m[1]}]({os.path.relpath(uri(source.parent / m[2]), os.path.dirname(uri(source)) or '.')}{m[3] or ''})"
    return "".join(part if i % 2 else LINK.sub(link, part)
                   for i, part in enumerate(re.split(r"(^ *```.*?^ *```$)", text, flags=re.MULTILINE | re.DOTALL)))


def separated(text: str) -> str:
    """GitHub's Markdown as Python-Markdown needs it: an empty line around lists, tables and code, four spaces of
    indentation for each level of a list, and no backslash before a bar in a table's code."""
    out: list[str] = []
    margins: list[int] = []  # the columns at which the open list items have their text
    block, fenced = "", False  # the kind of line with which the current block began
    for line in text.splitlines():
        content = line.lstrip(" ")
        column = len(line) - len(content)
        if fenced or not content:
            out.append("    " * len(margins) + line[margins[-1] if margins else 0:] if content else "")
            block, fenced = "", fenced and content != "```"
            continue
        item = ITEM.match(line)
        fenced = content.startswith("```")
        kind = "code" if fenced else "table" if content.startswith("|") else "item" if item else "text"
        margins = [margin for margin in margins if margin <= column]
        if kind != block and (block, kind) != ("item", "text"):
            out.append("")
            block = kind
        if kind == "table":
            content = re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), content)
        out.append("    " * len(margins) + line[margins[-1] if margins else 0:column] + content)
        if item:
            margins.append(item.end())
    return "\n".join(out) + "\n"


def on_config(config: Any) -> None:
    config.nav = navigation()
    config.mdx_configs["toc"]["slugify"] = slug


def on_files(files: Any, config: Any) -> None:
    """Adds the scripts, and the files outside of the manual to which pages link."""
    for name, path in SCRIPTS.items():
        files.append(File.generated(config, name, abs_src_path=str(path)))
    waiting = list(DOCS.rglob("*.md"))
    while waiting:
        source = waiting.pop()
        for _, link, _ in LINK.findall(source.read_text(encoding="utf-8")):
            path = (source.parent / link).resolve()
            if path.is_relative_to(DOCS) or not path.is_file() or files.get_file_from_path(uri(path)):
                continue
            text = path.read_text(encoding="utf-8")
            if path.suffix == ".md":
                waiting.append(path)
                text = relinked(text, path)
            else:
                text = f"# {path.relative_to(ROOT)}\n\n```{path.suffix[1:]}\n{text}```\n"
            files.append(File.generated(config, uri(path), content=text))


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    name = page.file.src_uri
    if name.startswith(NOT_SEARCHED):
        page.meta["search"] = {"exclude": True}
    return separated(markdown if name.startswith("source/") else relinked(markdown, DOCS / name))


def on_post_page(output: str, page: Any, **_: Any) -> str:
    """Only pages with a diagram load Mermaid, which has several megabytes."""
    if 'class="mermaid"' not in output:
        return output
    script = os.path.relpath("assets/mermaid.js", os.path.dirname(page.url) or ".")
    return output.replace("</head>", f'<script src="{script}"></script></head>', 1)


def on_post_build(config: Any) -> None:
    (worker,) = Path(config.site_dir, "assets/javascripts/workers").glob("search.*.min.js")
    worker.write_bytes(Path(__file__).with_name("ranking.js").read_bytes() + worker.read_bytes())
