/* The schemas that a topic's values, or its keys, may have once a contract is applied. The node
 * decides that when it writes the subject's version (decide/decide_version.c); here it is
 * foreseen from what the registry and the topic's history tell. */
#ifndef READ_ACCEPTED_SCHEMAS_H
#define READ_ACCEPTED_SCHEMAS_H

#include "policy/judge.h"
#include "read/schema_cache.h"

struct taken {
    struct schema *schema; /* the contract's, owned; NULL: it has none */
    /* Of that schema; and of the version that the registry has for it, which may be in parts. */
    uint64_t identity, registered;
    struct named_schema *older; /* that count with accept: compatible, the latest first; owned */
    size_t older_n, older_cap;
    bool resolvable; /* accept: resolvable */
};

/* Of a contract's values (0) and keys (1). */
struct takens {
    struct named named;
    struct taken part[2];
};

/* The contract's references are put into it. 0, or an exit code after a message. takens_close in
 * any case. */
int takens_open(struct takens *t, const struct cli *c, struct document *now);
void takens_close(struct takens *t);

/* For a judge_context, whose find_schema_arg is the struct takens. */
void takens_find(void *arg, bool is_key, const struct frame_name *name, struct judge_named *out);
struct schema *takens_older(void *arg, bool is_key, size_t i);

#endif
