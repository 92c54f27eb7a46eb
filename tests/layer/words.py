#!/usr/bin/env python3
"""words.py SOURCE: checks that identifiers use the manual's words, each with one meaning.

docs/internals/architecture.md translates the older words that remain."""
import os
import re
import sys
from pathlib import Path

import layer

# A word, its meaning, and a pattern for the "PATH:IDENTIFIER" pairs that have this meaning.
MEANINGS = {
    "census": ("the list of the applications at a Link's source", r"node/(mirror|gateway|admin)/|.*/link"),
    "standing": ("whether a replica may lead", r"node/broker/partitions/"),
    "checkpoint": ("that of a write-ahead log or of a standby",
                   r"node/(log|auditstore|disk|runtime|broker|kafka|wire|mirror|commands/recover)/|controlplane/(catalogue|decide|api/standby)/"),
    "place": ("a position, such as a field of a record; a backup has a location",
              r"(?!node/commands/backup/location/|node/commands/(backup|restore)/(?!erased_places).*:place(_(?!set)|$))"),
    "shift": ("a move by some bits, positions or time; a difference in access has items", r"(?!controlplane/decide/access/)"),
    "link": ("a Link, or the module of that name; a history has steps", r"(?!.*/(history_chain|histories)\.|.*:history_link)"),
}
# An older word, the usual one, and the number of different identifiers that have it. The numbers only fall.
OLDER_WORDS = {
    "accuse": ("report as invalid", 0),
    "aimed": ("for, or selected", 0),
    "answer": ("response", 168),
    "ask": ("request", 243),
    "bearing": ("relevance", 0),
    "clockwork": ("controller", 1),
    "doom": ("force to abort", 4),
    "door": ("listener", 25),
    "exam": ("analysis", 0),
    "folder": ("directory", 38),
    "hear": ("receive", 15),
    "homeless": ("without a subject", 2),
    "judge": ("validate", 93),
    "ladder": ("retry topics", 55),
    "look": ("check", 90),
    "rung": ("retry topic", 7),
    "sighting": ("sample", 2),
    "suppose": ("preview", 0),
    "supposition": ("previewed change", 0),
    "tell": ("print or report", 274),
    "wing": ("layer", 0),
    "wish": ("request or options", 10),
}


def uses_in(sources):
    """{word: {(path, identifier)}} for the listed words and their plurals."""
    found = {word: set() for word in (*MEANINGS, *OLDER_WORDS)}
    for path, text in sources.items():
        for name in set(re.findall(r"\w+", layer.NO_CODE.sub("", text).lower())):
            for part in name.split("_"):
                word = part if part in found else part.removesuffix("s")
                if word in found:
                    found[word].add((path, name))
    return found


def second_meanings(uses):
    for word, (meaning, pattern) in MEANINGS.items():
        for path, name in sorted(uses[word]):
            if not re.match(pattern, f"{path}:{name}"):
                yield f"{path}: {name}: '{word}' means {meaning}"


def changed_counts(uses):
    for word, (usual, listed) in OLDER_WORDS.items():
        count = len({name for _, name in uses[word]})
        if count > listed:
            yield f"{count} identifiers have '{word}', at most {listed} may: in new ones, write '{usual}'"
        elif count < listed:
            yield f"{count} identifiers have '{word}': lower its number in words.py"


def self_test():
    uses = uses_in({"node/commands/backup/location/a.c": 'struct place *WINGS_MAX, census, history_link, standing, checkpoint; "a_census"',
                    "controlplane/decide/access/a.c": "struct access_shift s;",
                    "node/mirror/a.c": "int census, place, link, outstanding; /* standing */"})
    assert len(list(second_meanings(uses))) == len(MEANINGS)
    assert any("write 'layer'" in line for line in changed_counts(uses))


def main(root):
    self_test()
    uses = uses_in({os.path.relpath(path, root): Path(path).read_text("utf-8") for _, path in layer.sources(root)})
    return "\n".join([*second_meanings(uses), *changed_counts(uses)]) or 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
