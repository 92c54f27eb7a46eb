/* The queues of a broker, as the files that connect its parts see them (docs/internals/group.md).
 */
#ifndef BROKER_QUEUES_QUEUES_H
#define BROKER_QUEUES_QUEUES_H

#include "alarm/alarms.h"
#include "broker/partitions/queue_hooks.h"

extern const struct queue_hooks queue_hooks;

bool queues_step(struct broker *b); /* before a step ends; false if there was nothing to do */
void queues_init(struct queues *all, struct account *account);
void queues_free(struct broker *b);           /* completes nothing */
void queues_close_all(struct broker *b);      /* before the step ends */
void queues_erasures_moved(struct broker *b); /* the view has a new step of an erasure */
/* Those with locked records, or with changes that are not saved yet. */
int32_t queues_count_busy(const struct broker *b);
void queues_check_invariants(const struct broker *b);
/* The handlers of peer calls (queue_calls.h). */
void queues_serve_acks(struct broker *b, struct peer_incoming *in);
void queues_serve_alone(struct broker *b, struct peer_incoming *in);
void queues_serve_ask(struct broker *b, struct peer_incoming *in);

/* ---- report.c ---- */

void queues_metrics(const struct broker *b, struct metric_set *out);
/* Raises the most urgent problem of any queue, and counts the other queues that have one. */
void queues_alarm(const struct broker *b, struct alarms *out);

#endif
