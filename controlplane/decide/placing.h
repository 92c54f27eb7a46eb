/* Changing the placement of partitions within a decision: reads the view, writes rows, tells the
 * audit record. Internal to the room. */
#ifndef DECIDE_PLACING_H
#define DECIDE_PLACING_H

#include "catalogue/partition.h"
#include "decide/plan.h"

struct placing {
    struct plan *p;
    struct members members;     /* as they will be */
    size_t partitions, leaders; /* written; those among them that have another leader */
    struct bytes told;          /* JSON objects, separated by commas: the first few */
};

/* p is borrowed. */
void placing_open(struct placing *g, struct plan *p);
/* Writes what differs from `old` (epochs raised): true. */
bool placing_put(struct placing *g, const struct view_topic *t, int32_t number,
                 const struct partition_state *old, struct partition_state *now);
/* Raises the leader epoch of `now` by many if its leader ends an outage. */
void placing_skip_epochs(const struct placing *g, const struct partition_state *old,
                         struct partition_state *now);
/* Puts the summary into the plan's detail and frees. */
void placing_close(struct placing *g);

/* What happens to every partition when one node changes. */
enum placing_event {
    PLACING_LEAVE,   /* it is fenced, and has what it had */
    PLACING_LOSE,    /* it is fenced, and may have lost the newest of it */
    PLACING_REPLACE, /* it is fenced, and has an empty or an older data directory */
    PLACING_SERVE,   /* it serves again */
    PLACING_YIELD,   /* it leads no more, where another can */
};
/* May change the state of a partition further before it is written. */
typedef void placing_after(struct placing *g, const struct view_topic *t, int32_t number,
                           enum placing_event event, struct partition_state *s);
void placing_node(struct placing *g, enum placing_event event, int32_t node, placing_after *after);

/* The partitions that there are when the topic's min.insync.replicas becomes `min_insync` and its
 * number of replicas `replicas` (0: stays). Where the ISR is large enough now, the high watermark
 * may move without the ELR: it is emptied. More replicas are a reassignment that starts; fewer end
 * at once where enough of the rest is in the ISR. */
void placing_topic(struct plan *p, const struct view_topic *t, int32_t min_insync,
                   int32_t replicas);
/* A site that has taken over from a larger one accepts that site's numbers of replicas. These
 * return how many of them it places, and how many a topic counts as having. */
int32_t placing_replicas_here(struct plan *p, int32_t replicas);
int32_t placing_replicas_of(const struct plan *p, const struct view_topic *t);
/* Sets view_topic.replicas_wanted. The view has it only if the topic's row is written too. */
void placing_want(struct plan *p, const struct view_topic *t, int32_t replicas);
/* Writes a row of config that is state, not a setting. */
void placing_state(struct plan *p, const struct view_topic *t, enum topic_state key,
                   const char *value);
/* Writes the topic's row unchanged, so that the view takes up such a row. */
void placing_touch(struct plan *p, const struct view_topic *t);

struct row partition_row(struct plan *p, struct slice topic, int32_t number,
                         const struct partition_state *s);

/* placing_touch for a change of a partition's history: once for consecutive changes of a topic. */
void placing_touch_history(struct plan *p, const struct view_topic *t);
/* Call it when the audit record's detail is discarded. */
void placing_discard(struct plan *p);

#endif
