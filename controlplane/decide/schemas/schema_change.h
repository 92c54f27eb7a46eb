/* The replacement of a contract's value schema or key schema, as decide_schema.c and its parts see
 * it. Internal to the module. */
#ifndef DECIDE_SCHEMAS_SCHEMA_CHANGE_H
#define DECIDE_SCHEMAS_SCHEMA_CHANGE_H

#include "catalogue/schemas/incompatibilities.h"
#include "decide/schemas/schemas.h"
#include "schema/comparisons.h"

enum { CONFLICTS_MAX = COMPARISON_CONFLICTS_MAX };

/* A version that the new schema is compared with. */
struct beside {
    const struct schema *schema;
    char name[40]; /* "the contract's version 3" */
};

struct change {
    struct plan *p;
    struct schema_place at;
    const struct schema *now;
    struct beside was;
    int32_t was_id;
    const struct contract *unpacked;    /* the old contract with its schema; only for values */
    const struct view_subject *subject; /* may be NULL */
};

typedef bool (*schema_comparison)(const struct schema *, const struct schema *,
                                  struct schema_conflicts *);

static inline const char *pointer_of(const struct change *of)
{
    return of->at.is_key ? "/key/schema" : "/value/schema";
}

static inline enum framing framing_of(const struct change *of)
{
    return of->at.is_key ? of->at.contract->key.framing : of->at.contract->value.framing;
}

static inline const char *place_of(const struct schema_conflict *c)
{
    return c->path[0] && strcmp(c->path, "/") != 0 ? c->path : "the root";
}

/* ---- incompatibility.c ---- */

/* Raises the guard for the conflicts with `b`, and lets the API worker search for examples. */
void change_report_conflicts(const struct change *of, enum plan_code guard, enum schema_level level,
                             const struct beside *b, const struct schema_conflicts *found);
/* For the violations that are reported next. */
struct incompatibility incompatibility_with(const struct change *of, enum schema_level level,
                                            const struct beside *b);
/* Asks for an example for the violation that was reported since `first_violation`, if any. */
void change_note_conflict(const struct change *of, const struct beside *b, size_t first_violation,
                          struct schema_conflict conflict);

/* ---- additions.c: The guard extends-schema. ---- */

/* The guard for the consumers of `older` that cannot read new records: extends-schema if additions
 * are the only reason, and otherwise breaks-schema. */
enum plan_code change_consumer_guard(const struct change *of, const struct schema *older);
/* If the plan is blocked by extends-schema, names the readers that documents declare. */
void change_name_readers(const struct change *of);

/* ---- meaning.c ---- */

/* Reports renamed fields and changed defaults, and guards them unless the level is NONE. */
void change_check_meaning(const struct change *of, enum schema_level level);

#endif
