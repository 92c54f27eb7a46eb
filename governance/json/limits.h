/* Every limit of the JSON Schema room in one place (docs/reference/schemas.md tells users). */
#ifndef JSON_LIMITS_H
#define JSON_LIMITS_H

enum {
    JSON_SCHEMA_SIZE_MAX = 4 * 1024 * 1024, /* one schema text, and all texts of one program */
    JSON_SCHEMA_DEPTH_MAX = 256,            /* nesting of a schema text */
    JSON_SCHEMA_RULES_MAX = 200 * 1000,     /* subschemas of one program */
    JSON_REFERENCES_MAX = 256,              /* registered references given to one compilation */
    JSON_COMPILE_STEPS = 64 * 1000 * 1000,  /* of a new schema, beyond what is linear in its text */
    JSON_PLAIN_STEPS_BASE = 100 * 1000,     /* work and memory for the fast path: this much ... */
    JSON_PLAIN_STEPS_PER_BYTE = 64,         /* ... and this much for each byte of the texts, ... */
    JSON_PLAIN_STEPS_MAX = 16 * 1000 * 1000,     /* ... up to this */
    JSON_WARNINGS_MAX = 20,                      /* that one program keeps */
    JSON_WARNINGS_COUNTED_MAX = 1000,            /* further ones that it counts */
    JSON_MISTAKES_MAX = 100,                     /* that one program keeps; it counts the others */
    JSON_PATTERN_SIZE_MAX = 4096,                /* bytes of one regular expression */
    JSON_PATTERNS_MAX = 4096,                    /* regular expressions of one program */
    JSON_PATTERNS_BRIEF_BYTES = 4 * 1024 * 1024, /* compiled, where a schema must not take long */
    JSON_PATTERN_STEPS_FIRST = 1000,             /* PCRE2's steps of a first try, ... */
    JSON_PATTERN_STEPS_PER_BYTE = 16,    /* ... and these for each byte of the subject, ... */
    JSON_PATTERN_STEPS_TRY = 200 * 1000, /* ... up to this; then without backtracking; */
    JSON_PATTERN_STEPS_GROWTH = 16,      /* each further try may take so many times more, ... */
    JSON_PATTERN_STEPS_MAX = 4 * 1000 * 1000, /* ... up to this */
    JSON_PATTERN_STEPS_PRICE = 4,      /* so many of them cost one step of the budget below */
    JSON_PATTERN_HEAP_KIB = 16 * 1024, /* PCRE2: memory of one match */
    JSON_PATTERN_SEARCH_BYTES = 1024,  /* in a longer text, a search counts all its work, ... */
    JSON_PATTERN_STARTS_FIRST = 64,    /* ... except for a first try at so many positions */
    JSON_PATTERN_METERED_STEPS =
        100 * 1000 * 1000,                /* of PCRE2 in such searches, per payload, ... */
    JSON_PATTERN_METERED_PER_BYTE = 5000, /* ... but at most so many for each of its bytes */
    JSON_VISITS_BASE = 400 * 1000,        /* work of automata for one payload: this much ... */
    JSON_VISITS_PER_NODE = 4000,          /* ... and this much for each value ... */
    JSON_VISITS_PER_BYTE = 64,            /* ... and for each byte, ... */
    JSON_VISITS_MAX = 80 * 1000 * 1000,   /* ... up to this */
    JSON_AUTOMATA_KEPT = 8,               /* in a scratch */
    JSON_DIVISOR_DIGITS_MAX = 18,         /* significant digits of multipleOf */

    JSON_PAYLOAD_DEPTH_MAX = 128,        /* nesting of a payload */
    JSON_SCRATCH_NODES_KEEP = 64 * 1024, /* memory for so many values stays in a scratch */
    JSON_FRAMES_MAX = 16 * 1024,         /* open evaluations at one moment */
    JSON_PROBLEMS_MAX = 256,             /* problems that are remembered while explaining */
    JSON_STEPS_BASE = 200 * 1000,        /* work for one payload: this much ... */
    JSON_STEPS_PER_NODE = 1000,          /* ... and this much for each value in it ... */
    JSON_STEPS_MAX = 20 * 1000 * 1000,   /* ... but never more than this, ... */
    JSON_STEPS_PER_BYTE = 1,             /* ... and these for each byte */

    JSON_COMPARE_STEPS = 3 * 1000 * 1000,        /* work for comparing two schemas, after ... */
    JSON_COMPARE_CLASS_STEPS = 40 * 1000 * 1000, /* ... that for finding what they share */
    JSON_MEANING_STEPS = 6 * 1000 * 1000,        /* for comparing their defaults and names */

    JSON_SHAPE_DEPTH_MAX = 32,          /* of lists, maps or references in a type for rules */
    JSON_SHAPE_STEPS = 2 * 1000 * 1000, /* work for deriving those types, with ... */
    JSON_SHAPE_PLACE_STEPS = 40,        /* ... this much for each type ... */
    JSON_SHAPE_FIELD_STEPS = 8,         /* ... and this much for each field */
};

#endif
