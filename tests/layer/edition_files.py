#!/usr/bin/env -S python3 -B
"""edition_files.py FILE: prints a file that cannot include editions.def, with the years of that table."""
import json
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TABLE = "governance/policy/editions/editions.def"


def years_of(table: str) -> list[int]:
    return [int(year) for year in re.findall(r"\b(?:FIRST|LATER)\((\d+)\)", table)]


def with_trial_edition(table: str, year: int) -> str:
    """The table with one more edition, for tests."""
    last = f"({years_of(table)[-1]})"
    return table.replace(last, f"{last} LATER({year})", 1)


def replacements(years: list[int]) -> dict[str, list[tuple[str, str]]]:
    """For each file, the patterns of the places that list editions, and their contents."""
    texts = [str(year) for year in years]

    def lines(values: list[int | str]) -> str:
        return ",\n      ".join(map(json.dumps, values))

    return {
        "controlplane/api/components.json": [
            (r'("edition": \{\s+"type": "integer",\s+"enum": \[\s+)[^]]*\d', lines([*years])),
            (r'("The edition of new topics[^}]*"enum": \[\s+)[^]]*\d"', lines([*years, *texts]))],
        "deploy/helm/writ/values.schema.json": [
            (r'("edition": \{"anyOf": ).*\]', json.dumps([{"enum": ["", "none", *texts, None]}, *({"const": year} for year in years)]))],
        "deploy/helm/writ/values.yaml": [(r"(# )\d[\d, ]*(?=: a new cluster begins)", ", ".join(texts))],
        "deploy/helm/writ/templates/NOTES.txt": [(r"(Without edition=)\d+", texts[-1]), (r"(upgrade --edition )\d+", texts[-1])],
    }


def updated(name: str, years: list[int]) -> str:
    text = (ROOT / name).read_text("utf-8")
    for pattern, contents in replacements(years)[name]:
        text, count = re.subn(pattern, rf"\g<1>{contents}", text)
        if count != 1:
            sys.exit(f"{name} has {count} places that match {pattern}")
    return text


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.stdout.write(updated(sys.argv[1], years_of((ROOT / TABLE).read_text("utf-8"))))
