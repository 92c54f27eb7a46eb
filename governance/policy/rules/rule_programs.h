/* A rule set, compiled against its contract's schemas. Internal to the module. */
#ifndef POLICY_RULE_PROGRAMS_H
#define POLICY_RULE_PROGRAMS_H

#include "cel/cel.h"
#include "policy/rules/rule_set.h"

/* The first two are also the values of `is_key`. */
enum rule_variable {
    RULE_VALUE,
    RULE_KEY,
    RULE_HEADERS,
    RULE_TIME,
    RULE_NOW,
    RULE_WRITER,
    RULE_VARIABLES
};
enum { RULE_DIALECTS = 2, RULE_CURSORS_MAX = 256 };

#define RULE_OPTIONS_ID "protovalidate"

struct rule_program {
    const struct rule_entry *entry; /* NULL: this stands for the schema's options */
    struct cel_program *guard;      /* may be NULL */
    struct cel_program *body;
    const char *id, *path;
    struct slice shown;  /* the expression, as a verdict quotes it */
    const char *problem; /* why it does not compile; NULL: it does */
    uint32_t variables;  /* bits */
    bool is_shadow;
    bool tests_tombstone;   /* it compares `value` with null */
    bool checks_as_written; /* it is a Policy's, and names the value or the key */
    bool is_hidden;         /* the problem is CEL_PROBLEM_HIDDEN */
};

/* How one dialect sees values, or keys. */
struct rule_types {
    struct schema_types *types;            /* NULL: no schema, or no rule of this dialect */
    _Atomic(struct rule_cursor *) cursors; /* one for each schema version; it only grows */
};

struct rule_programs {
    struct arena arena;
    const struct contract *contract;
    struct schema *schema[2]; /* references, or NULL */
    struct rule_types part[RULE_DIALECTS][2];
    struct protovalidate *options;
    _Atomic(struct rule_programs *) versions; /* of rule_programs_of_version; it only grows */
    struct rule_programs *next;               /* in that list */
    bool has_shadow;
    size_t n;
    struct rule_program item[];
};

struct rule_set {
    _Atomic uint32_t refs;
    _Atomic(struct rule_programs *) programs; /* NULL: no record has needed them yet */
    const struct contract *contract;
    bool has_too_many;
    size_t n;
    struct rule_entry entry[];
};

/* Cannot fail. Problems of the schema's options go to `errors`, which may be NULL. With it, the
 * result is only for one thread: the patterns of Policies, which rules_check_policy has compiled,
 * are not compiled again for each topic unless an example needs them. */
struct rule_programs *rule_programs_new(const struct rule_set *s, struct schema *value,
                                        struct schema *key, struct document_errors *errors);
void rule_programs_free(struct rule_programs *p); /* NULL is allowed */
/* The rules of `p`, in the same order, compiled against other versions of its schemas. A rule has a
 * body only if it reads a field that those versions have and the contract lacks or numbers
 * differently, and a problem only if they hide a field. If no more can be kept, *temporary is also
 * set, and the caller frees it. */
struct rule_programs *rule_programs_of_version(struct rule_programs *p,
                                               struct schema *const writer[2],
                                               struct rule_programs **temporary);
/* Those that the set keeps. */
struct rule_programs *rule_set_programs(struct rule_set *s, struct schema *value,
                                        struct schema *key);
/* If no more can be kept, *temporary is also set, and the caller frees it. */
struct schema_cursor;
const struct schema_cursor *rule_types_cursor(struct rule_types *t, struct schema *writer,
                                              struct schema_cursor **temporary);
void rule_types_free(struct rule_types *t);

/* Compiles one rule for the given types of value and key. Texts go into the arena. Rules whose
 * patterns are limited together share `effort`. */
void rule_program_init(struct rule_program *out, const struct rule_entry *e,
                       const struct cel_type *value, const struct cel_type *key, size_t *effort,
                       bool defers_patterns, struct arena *a);
void rule_program_free(struct rule_program *p);
/* "column 7: ..." */
const char *rule_problem_text(const struct cel_problem *problem, struct arena *a);

#endif
