/* Tells a standby when it has everything that its primary had acknowledged at some moment,
 * including the markers of the transactions that were decided by then. Partitions are copied
 * independently, so whatever says "this work is done" must wait for a barrier
 * (docs/internals/standby.md). */
#ifndef MIRROR_BARRIER_H
#define MIRROR_BARRIER_H

#include "mirror/run.h"

enum barrier_scope {
    BARRIER_INDEPENDENT, /* only the topics that never wait for a barrier */
    BARRIER_WITHOUT_GROUPS,
    BARRIER_ALL_TOPICS,
    BARRIER_SCOPES
};

/* A redrive deletes the records of such a topic after it has put them back elsewhere. */
static inline bool barrier_guards_start(const struct view_topic *t)
{
    return t->kind == TOPIC_DEAD_LETTERS || t->kind == TOPIC_QUARANTINE;
}

/* `moved` is called whenever a later moment has been passed. */
struct barrier *barrier_new(struct link_run *run, enum barrier_scope scope,
                            void (*moved)(void *arg), void *arg);
void barrier_free(struct barrier *b); /* NULL is allowed */
/* The moment is a past value of gateway_now_ms. If it is not passed yet, work towards it begins. */
bool barrier_has_passed(struct barrier *b, int64_t moment_ms);
/* Why the primary's ends are not known, or NULL. */
const struct mirror_problem *barrier_problem(const struct barrier *b);

#endif
