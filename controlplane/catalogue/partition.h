/* The rules of one partition's placement, without rows and requests: who is in the ISR, who may
 * still lead, who leads, where a reassignment stands. KIP-497, KIP-903, KIP-966, KIP-455;
 * docs/internals/catalogue.md has them in words. Internal to the room. */
#ifndef CATALOGUE_PARTITION_H
#define CATALOGUE_PARTITION_H

#include "catalogue/limits.h"
#include "catalogue/view.h"

enum { NODE_SET_MAX = 2 * CATALOGUE_REPLICAS_MAX }; /* old and new replicas of a reassignment */

struct node_set {
    int32_t id[NODE_SET_MAX];
    int32_t n;
};
bool node_set_has(const struct node_set *s, int32_t id);
bool node_set_same(const struct node_set *a, const struct node_set *b); /* in order */
void node_set_add(struct node_set *s, int32_t id);                      /* unless it is there */
void node_set_drop(struct node_set *s, int32_t id);
void node_set_keep(struct node_set *s, const struct node_set *only);
/* false: more than fit. */
bool node_set_of(struct node_set *s, const int32_t *id, int32_t n);

struct partition_state {
    int32_t leader, leader_epoch, partition_epoch, last_leader, adding;
    struct node_set replicas, isr, elr, target;
};

/* The nodes as they will be once the request is done. */
struct member {
    int32_t id;
    bool fenced;   /* joining and gone ones are */
    bool draining; /* leads only where nobody else can */
    bool unfit;    /* likewise: slow, or its disk is full */
    bool member;   /* neither joining nor gone */
    uint64_t broker_epoch;
};
struct members {
    struct member m[CATALOGUE_NODES_MAX];
    size_t n;
};
void partition_members(struct members *m, const struct view *v);
struct member *members_find(const struct members *m, int32_t id); /* NULL: unknown */
/* Is it there and not fenced? */
bool members_serves(const struct members *m, int32_t id);

void partition_load(struct partition_state *s, const struct view_partition *p);
bool partition_same(const struct partition_state *a, const struct partition_state *b);

/* Each of these leaves epochs alone; partition_settle raises them. */

/* The ISR becomes `isr`. While it is smaller than min_insync, those who were in it stay eligible
 * (KIP-966): the high watermark stands still, so they have all that was acknowledged. */
void partition_set_isr(struct partition_state *s, const struct node_set *isr, int32_t min_insync);
/* The node is fenced: it leaves the ISR unless it is its last member. */
void partition_leave(struct partition_state *s, int32_t node, int32_t min_insync);
/* The node has lost what it had: it leaves ISR and ELR, also as the last one. */
void partition_lose(struct partition_state *s, int32_t node, int32_t min_insync);
/* A leader, if the present one cannot stay: the first replica that serves and is in the ISR, else
 * in the ELR (the ISR is then that one), else none. Draining and unfit nodes come last in
 * either. */
void partition_elect(struct partition_state *s, const struct members *m, int32_t min_insync);
/* Another serving member of the ISR than `node` leads; false: there is none that is fit. */
bool partition_move_leader(struct partition_state *s, const struct members *m, int32_t node);
/* No clean leader can be had: the last one, else any replica that serves, with what it has. false:
 * none serves. */
bool partition_elect_unclean(struct partition_state *s, const struct members *m);
/* `node` has every record of the leader, and more. It becomes the whole ISR. If it is no replica,
 * it is one until the others have caught up. The caller elects a leader. */
void partition_yield(struct partition_state *s, int32_t node, int32_t min_insync);
/* Whether the replicas and those of `target` together fit into a node_set. */
bool partition_can_hold(const struct partition_state *s, const struct node_set *target);
/* Starts towards target; false: they do not fit, or that would leave no member of the ISR. */
bool partition_reassign(struct partition_state *s, const struct node_set *target);
/* Back to the replicas that there were; false likewise. */
bool partition_cancel(struct partition_state *s);
/* Ends the reassignment when the new replicas are in the ISR, and enough of it stays. */
void partition_complete(struct partition_state *s, int32_t min_insync);
/* Puts ISR and ELR into the order of the replicas, and raises the epochs by what differs from
 * `old`; false: nothing does. A leader epoch that the caller has raised stays. */
bool partition_settle(struct partition_state *s, const struct partition_state *old);

/* The number of replicas that a partition is to have, also during a reassignment. */
static inline int32_t partition_replicas_wanted(const struct view_partition *p)
{
    return p->target_n ? p->target_n : p->replicas_n;
}

#endif
