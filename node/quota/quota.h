/* How much clients may have of this node, in Kafka's way: who pays from which purse, and how long
 * he pauses when it is empty.
 *
 * A rule is about a principal, a client id, or both; "*" is each one that no rule names, and each
 * of them gets a purse of its own. Clients that the same rule names by the same name share a purse.
 * For each kind of limit the most exact rule that sets it counts: principal and client id, then the
 * principal, then the client id.
 *
 * A purse is never refused: what was taken is paid for by a pause afterwards. It holds what comes
 * in in QUOTA_BURST_MS, so that who has been quiet may send a burst, as with Kafka's eleven windows
 * of a second. */
#ifndef QUOTA_QUOTA_H
#define QUOTA_QUOTA_H

#include "base/slice.h"

enum { QUOTA_BURST_MS = 10000 };

enum quota_kind {
    QUOTA_PRODUCE,     /* bytes of records a second */
    QUOTA_FETCH,       /* the same, sent to consumers */
    QUOTA_REQUESTS,    /* hundredths of a processor */
    QUOTA_MUTATIONS,   /* partitions made or deleted a second */
    QUOTA_CONNECTIONS, /* new ones a second, of an address */
    QUOTA_KINDS
};

struct quota_rule {
    struct slice principal, client_id; /* "": not asked; "*": each one without a rule */
    struct slice address;              /* of QUOTA_CONNECTIONS; the others are "" then */
    int64_t rate[QUOTA_KINDS];         /* above 0; -1: not set */
};

struct quota_book;
struct quota_purse;

/* What one connection pays from. Zero-initialise; release it with quota_leave. */
struct quota_payer {
    struct quota_purse *purse[QUOTA_KINDS]; /* references; NULL: no limit */
    uint64_t edition;                       /* of the rules that it was made by; 0: none yet */
};

struct quota_book *quota_book_new(uint64_t seed);
void quota_book_free(struct quota_book *q); /* when nobody pays any more */
/* Copies the rules. Purses that go on existing keep what is owed; from now on a higher rate pays it
 * off sooner. */
void quota_set_rules(struct quota_book *q, const struct quota_rule *rule, size_t n, int64_t now_ms);
/* Nobody has a quota: nothing need be asked. */
bool quota_is_empty(const struct quota_book *q);

/* Finds the purses of a client, anew when the rules or his name have changed (then the edition is
 * set to 0 first). */
void quota_enter(struct quota_book *q, struct quota_payer *p, struct slice principal,
                 struct slice client_id, struct slice address, int64_t now_ms);
bool quota_is_current(const struct quota_book *q, const struct quota_payer *p);
void quota_leave(struct quota_payer *p);

/* He has taken so much: bytes, microseconds of a processor, partitions, connections. */
void quota_charge(struct quota_payer *p, enum quota_kind kind, uint64_t amount, int64_t now_ms);
/* How long he has to pause until these kinds (bits: 1 << kind) are paid; 0: not at all. */
int64_t quota_pause_ms(const struct quota_payer *p, unsigned kinds, int64_t now_ms);
/* The most that one answer should bring, so that the pause after it is no longer than the burst;
 * UINT64_MAX: any. */
uint64_t quota_most(const struct quota_payer *p, enum quota_kind kind);

#endif
