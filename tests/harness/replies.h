/* `cluster_sim --replies`: a service answers most orders, and the list of overdue records is
 * compared with a join of the committed logs. Invariants 200 and 201. */
#ifndef HARNESS_REPLIES_H
#define HARNESS_REPLIES_H

#include "harness/tagged.h"
#include "replies/query.h"

enum { ORDERS, PAID, REFUSED, SHOP_TOPICS };
enum {
    SHOP_PARTITIONS = 2,
    SHOP_OFFSETS = 4096,
    SHOP_IDS = 2048,
    /* The owner changes `within` between these. */
    WITHIN_MIN_MS = 2000,
    WITHIN_MAX_MS = 2500,
};

extern const char *const shop_topic[SHOP_TOPICS];

/* An offset below the high watermark. */
struct shop_record {
    int32_t id;          /* 0: a marker, or an order that needs no reply */
    int64_t producer_id; /* of a transaction that is open; otherwise -1 */
    int64_t timestamp_ms, stored_us;
    int64_t committed_us;                 /* 0: its transaction is open or aborted */
    int64_t readable_us;                  /* the last stable offset passed it; 0: not yet */
    const struct shop_record *next_reply; /* the next older one with this ID */

    bool may_be_dismissed;
    uint64_t dismissed_version; /* of the catalogue; 0: it is not dismissed */
    uint32_t listed_round;
};

struct shop_log {
    struct shop_record record[SHOP_OFFSETS];
    int64_t end, stable;
    /* Orders below the first were acknowledged before the declaration was sent. Those from the
     * second on must be checked. -1: not known yet. */
    int64_t excluded_end, included_from;
};

struct shop {
    struct shop_log log[SHOP_TOPICS][SHOP_PARTITIONS];
    const struct shop_record *newest_reply[SHOP_IDS];
    int64_t begun_us; /* checking had begun by then; 0: not known yet */
    uint64_t key;     /* of the relation; 0: it is not declared yet */
    bool has_cuts;    /* replies may have been deleted */
    uint32_t round;   /* of reading the list from its beginning */
};

/* What is known about a query when it is made. */
struct shop_query {
    int64_t sent_us;
    uint64_t version; /* of the node's view */
    bool at_once;
};

/* ---- replies_check.c ---- */

void shop_follow_logs(struct cluster *c, struct shop *s, const struct sim_node *n);
void shop_follow_catalogue(struct cluster *c, struct shop *s);
/* Is all that any replica holds committed, and is every transaction over? */
bool shop_is_settled(const struct cluster *c, const struct shop *s);
void shop_check_page(struct cluster *c, struct shop *s, const struct shop_query *q,
                     const struct overdue_page *page);
/* After a whole round, in which every order was due and no log has changed. */
void shop_check_round(struct cluster *c, const struct shop *s,
                      const struct relation_status *status);

#endif
