/* The account of what each client uses on a node.
 *
 * A *holder* is a principal or, without a login, a client's address. It may belong to a team. An
 * account, its holders and its shares (share.h) belong to one thread. */
#ifndef USAGE_ACCOUNT_H
#define USAGE_ACCOUNT_H

#include "base/slice.h"

enum usage_kind {
    /* What a holder has now. */
    USAGE_CONNECTIONS,
    USAGE_PRODUCERS,
    USAGE_GROUPS,
    USAGE_TRANSACTIONAL_IDS,
    /* What it has used since the node started. */
    USAGE_VALIDATION_NS,
    USAGE_BYTES_IN,
    USAGE_BYTES_OUT,
    USAGE_KINDS
};

struct account;

struct holder {
    struct account *account;
    struct slice name; /* owned; empty for state whose holder is unknown */
    struct slice team; /* owned; empty: none */
    int64_t used[USAGE_KINDS];
    size_t refs;
};

/* Returns the team of a principal, or an empty slice. */
typedef struct slice account_team_of(void *arg, struct slice principal);

/* team_of may be NULL. */
struct account *account_new(uint64_t seed, account_team_of *team_of, void *arg);
void account_free(struct account *a); /* its shares and all references must have been released */
/* Looks up the team of every holder again. */
void account_regroup(struct account *a);

/* Finds or creates a holder, and returns a reference to it. */
struct holder *account_holder(struct account *a, struct slice name);
/* The same for a client. An empty principal or "anonymous" gives "anonymous@HOST". */
struct holder *account_client(struct account *a, struct slice principal, struct slice host);
struct holder *holder_ref(struct holder *h);
void holder_unref(struct holder *h); /* NULL is allowed */

static inline void holder_count(struct holder *h, enum usage_kind kind, int64_t amount)
{
    h->used[kind] += amount;
}

#endif
