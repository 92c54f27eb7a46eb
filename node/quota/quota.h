/* Kafka-style client quotas for this node: which token bucket (struct quota_purse) a client is
 * charged to, and how long it is throttled when the bucket is empty.
 *
 * A rule names a principal, a client ID, or both. "*" matches every name that has no rule, and
 * each such name gets its own bucket. Clients that match the same rule by the same name share a
 * bucket. For each kind of limit, the most specific rule that sets it applies: principal and
 * client ID, then principal, then client ID.
 *
 * A rule for the principal "team:NAME" applies to the clients of that team together, in addition to
 * their own rule. No client can have such a name.
 *
 * A charge never fails: excess usage is paid for by a pause afterwards. A bucket holds
 * QUOTA_BURST_MS worth of its rate, so an idle client may send a burst, as with Kafka's eleven
 * one-second windows. */
#ifndef QUOTA_QUOTA_H
#define QUOTA_QUOTA_H

#include "base/slice.h"

enum { QUOTA_BURST_MS = 10000 };

enum quota_kind {
    QUOTA_PRODUCE,     /* record bytes per second */
    QUOTA_FETCH,       /* bytes per second sent to consumers */
    QUOTA_REQUESTS,    /* percent of one CPU */
    QUOTA_MUTATIONS,   /* partitions created or deleted per second */
    QUOTA_CONNECTIONS, /* new connections per second from an address */
    QUOTA_KINDS
};

struct quota_rule {
    struct slice principal, client_id; /* "": omitted; "*": any name without a rule */
    struct slice address;              /* for QUOTA_CONNECTIONS; the names are then "" */
    int64_t rate[QUOTA_KINDS];         /* above 0; -1: not set */
};

struct quota_book;
struct quota_purse;

/* The buckets that one connection is charged to. Zero-initialize; release with quota_leave. */
struct quota_payer {
    struct quota_purse *purse[QUOTA_KINDS]; /* references; NULL: no limit */
    struct quota_purse *team[QUOTA_KINDS];  /* likewise */
    uint64_t edition;                       /* version of the rules used; 0: none yet */
};

struct quota_book *quota_book_new(uint64_t seed);
void quota_book_free(struct quota_book *q); /* all payers must have left */
/* Copies the rules. Buckets that remain keep their debt; from now on a higher rate pays it off
 * sooner. */
void quota_set_rules(struct quota_book *q, const struct quota_rule *rule, size_t n, int64_t now_ms);
/* True if there are no rules, so quota checks can be skipped. */
bool quota_is_empty(const struct quota_book *q);

/* Looks up a client's buckets, unless they are current. If the client's name has changed, the
 * caller must first set p->edition to 0. */
void quota_enter(struct quota_book *q, struct quota_payer *p, struct slice principal,
                 struct slice client_id, struct slice address, int64_t now_ms);
/* Call after quota_enter for a client that has a team. */
void quota_enter_team(struct quota_book *q, struct quota_payer *p, struct slice team,
                      struct slice client_id, int64_t now_ms);
/* Makes all payers look up their buckets again, because their teams may have changed. */
void quota_outdate_payers(struct quota_book *q);
bool quota_is_current(const struct quota_book *q, const struct quota_payer *p);
void quota_leave(struct quota_payer *p);

/* Charges usage in the unit of `kind`: bytes, CPU microseconds, partitions or connections. */
void quota_charge(struct quota_payer *p, enum quota_kind kind, uint64_t amount, int64_t now_ms);
/* Returns how long the client must pause to pay off these kinds (bits: 1 << kind), or 0. */
int64_t quota_pause_ms(const struct quota_payer *p, unsigned kinds, int64_t now_ms);
/* Returns the most that one response should carry, so that the pause after it is no longer than
 * the burst period. UINT64_MAX: no limit. */
uint64_t quota_most(const struct quota_payer *p, enum quota_kind kind);

#endif
