/* A *checker* runs one relation on this node, in rounds: it polls the partitions, reads and matches
 * their records in the background, and then saves its progress and answers queries. */
#ifndef REPLIES_CHECKER_H
#define REPLIES_CHECKER_H

#include "replies/join.h"
#include "replies/query.h"

struct checker;

/* What the checkers of a node share. */
struct checker_pool {
    struct gateway *gateway;
    size_t large_polls_n;
    size_t checkers_n; /* including those that are stopping */
};

struct checker *checker_start(struct checker_pool *pool, uint64_t key);
/* Its queries fail. It frees itself when its background work has ended. */
void checker_stop(struct checker *c);
void checker_query(struct checker *c, const struct overdue_query *q);
void checker_reset(struct checker *c); /* as gateway_reset_relations */
const struct relation_status *checker_status(const struct checker *c);
const struct reply_times *checker_times(const struct checker *c);

#endif
