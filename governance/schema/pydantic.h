/* Makes the JSON Schema of a pydantic model accept what the model writes. pydantic names formats
 * that JSON Schema lacks or defines otherwise, copies patterns of another dialect, and states no
 * limits for a Decimal that is a string. Every way by which such a schema enters a contract uses
 * this one repair.
 *
 * Each subschema that is changed gets a $comment such as "pydantic: decimal, ge=0". It says what
 * the patterns stand for, to readers and to generate/python/aio/_drift.py. A schema that has such a
 * comment is not repaired again. */
#ifndef SCHEMA_PYDANTIC_H
#define SCHEMA_PYDANTIC_H

#include "base/bytes.h"

#define PYDANTIC_MARK "pydantic: "
/* A member of the root: checksums of the schemas that pydantic itself writes for the model. */
#define PYDANTIC_SOURCES "x-writ-pydantic"

enum pydantic_input {
    PYDANTIC_IF_RECOGNIZED, /* any text */
    PYDANTIC_IMPORTED,      /* the same, but an import has added the "$schema" */
    PYDANTIC_MODEL,         /* what draft/pydantic_schema.py has printed */
};

/* What the author of the contract has to decide. */
enum pydantic_todo {
    PYDANTIC_UNCHECKED, /* limits of the model that the schema lacks */
    PYDANTIC_INEXACT,   /* constructs that are not known to mean the same in the schema */
    PYDANTIC_ALIASES,   /* aliases that model_dump_json() does not use */
    PYDANTIC_TODOS
};

/* It owns its buffers. */
struct pydantic_repair {
    bool is_recognized; /* pydantic has written the schema, and it had not been repaired */
    bool has_guessed;   /* a `number or string` with a limit was taken for a Decimal */
    struct bytes text;  /* the repaired schema; empty if nothing was changed */
    struct bytes todo[PYDANTIC_TODOS]; /* a sentence each, or empty */
    struct bytes ambiguous;            /* the places that may be a Decimal or a float | str */
};

void pydantic_repair(struct slice text, enum pydantic_input input, struct pydantic_repair *out);
void pydantic_repair_free(struct pydantic_repair *r);

/* Would pydantic_repair change the schema? */
bool pydantic_needs_repair(struct slice text);
/* Does the schema come from pydantic, and either is repaired or needs no repair? */
bool pydantic_is_repaired(struct slice text);
/* Is `repaired` what the repair makes of `own`, which may have come from an import? */
bool pydantic_is_repair_of(struct slice repaired, struct slice own);
/* Was `drafted` made from a model for which pydantic itself writes the schema `own`? */
bool pydantic_is_source(struct slice drafted, struct slice own);
/* May rules read one of its strings as a decimal (json/decimal_string.h)? */
bool pydantic_has_decimal(struct slice text);

#endif
