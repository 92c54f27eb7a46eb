/* The schemas that a topic's values or keys may use once a contract is applied. The node decides
 * this when it writes the subject's version (decide/schemas/decide_version.c); this file predicts
 * the result from the registry and the topic's history. */
#ifndef COMMANDS_ACCEPTED_SCHEMAS_H
#define COMMANDS_ACCEPTED_SCHEMAS_H

#include "commands/records/schema_cache.h"
#include "policy/judge.h"

struct taken {
    struct schema *schema; /* the contract's schema, owned; NULL: none */
    /* The identities of that schema and of its version in the registry, which may use
     * references. */
    uint64_t identity, registered;
    struct named_schema *older; /* for accept: compatible; latest first; owned */
    size_t older_n, older_cap;
    bool resolvable;                 /* accept: resolvable */
    bool lists_types, accepts_older; /* value.subjects: record; accept is not latest */
};

/* The accepted schemas for a contract's values (part[0]) and keys (part[1]). */
struct takens {
    struct named named;
    struct taken part[2];
};

/* Also inlines the references into the contract. Returns 0, or an exit code after printing a
 * message. Call takens_close in either case. */
int takens_open(struct takens *t, const struct cli *c, struct document *now);
void takens_close(struct takens *t);

/* Callbacks for a judge_context whose find_schema_arg is the struct takens. */
void takens_find(void *arg, bool is_key, const struct frame_name *name, struct judge_named *out);
struct schema *takens_older(void *arg, bool is_key, size_t i);

#endif
