/* Finds the ways in which a JSON Schema checks less than it seems to. They are found once, when the
 * schema is compiled. Misspelt keywords are warnings (lint.c), and are not repeated here. */
#ifndef JSON_GAPS_H
#define JSON_GAPS_H

#include "base/slice.h"

struct json_program;

enum json_gap_kind {
    JSON_GAP_ANY_VALUE,         /* every value is valid */
    JSON_GAP_UNTYPED,           /* it describes an object or an array, but allows all other types */
    JSON_GAP_FORMAT_UNASSERTED, /* a format that would be checked if formats were asserted */
    JSON_GAP_FORMAT_UNCHECKED,  /* formats are asserted, but this standard one has no check */
    JSON_GAP_IGNORED,           /* a keyword that has no effect in its position */
    JSON_GAP_KINDS,
};

/* The first place of a kind, in the order of the text. The slices belong to the program. */
struct json_gap {
    uint32_t places;   /* 0: the schema has no gap of this kind */
    struct slice path; /* a JSON Pointer into the schema */
    struct slice what; /* the type that it describes, the format, or why the keyword is ignored */
};

const struct json_gap *json_program_gap(const struct json_program *p, enum json_gap_kind kind);

#endif
