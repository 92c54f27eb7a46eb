/* Erasures in the logs of this node. */
#ifndef BROKER_PARTITIONS_ERASURE_ERASURE_H
#define BROKER_PARTITIONS_ERASURE_ERASURE_H

#include "broker/partitions/partition.h"
#include "broker/state.h"
#include "catalogue/erasure/erasures.h"
#include "log/erase_batch.h"
#include "log/erased.h"

/* ---- erase.c: Carries out erasures in this node's logs, and confirms ERASURE_LOGS when none of
 * their bytes is left (docs/internals/erasure.md). */
struct eraser *eraser_new(void); /* freed with mem_free; work that is under way frees itself */
void erase_step(struct broker *b);
int64_t erase_deadline_ms(const struct broker *b);

/* ---- erase_confirm.c: Tells the catalogue how far this node has carried out the parts of
 * erasures. */
/* Records that the part is finished for all steps up to `sequence`. Requests are then sent, and
 * repeated, until the view shows that value. A lower value than before withdraws a confirmation.
 * It is cheap enough to be called in every step. */
void erase_confirm(struct broker *b, enum erasure_part part, int64_t sequence);
/* Does the catalogue have a confirmation of this sequence, or may one be on its way there? */
bool erase_may_be_confirmed(const struct broker *b, enum erasure_part part, int64_t sequence);

struct erase_confirmations *erase_confirmations_new(void); /* freed with mem_free */
void erase_confirm_step(struct broker *b);
int64_t erase_confirm_deadline_ms(const struct broker *b);

/* ---- erase_pass.c: Carries out erasures in one replica (docs/internals/erasure.md). */
/* Does what can be done now, in a replica that has not finished the steps that cover it. Returns
 * what it waits for, which is valid during the step, or NULL if it has completed a pass. */
const char *erase_pass_continue(struct broker *b, struct partition *p);

/* ---- erase_rule.c: A partition's erasures in the form in which the log applies them. */
/* For erase_batch. `e` may be NULL. Its view must stay referenced while the rule is in use. */
struct erase_rule erase_rule_of(const struct partition_erasures *e, int64_t below);
/* For batches that get a new leader epoch each time they are copied, as those of a restore do. */
struct erase_rule erase_rule_in_any_epoch(const struct partition_erasures *e);

/* What a link must not copy: the ranges of every topic that has had the name, because a resync
 * creates a new one. It does not depend on the view, and is freed with mem_free. */
struct erased_at_source {
    struct partition_erasures all;    /* its sequence is that of the view */
    const struct erased_range *moved; /* those that can move, by timestamp, salt and digest */
    size_t moved_n;
};
struct erased_at_source *erased_at_source_new(const struct view *v, struct slice topic,
                                              int32_t partition);
/* Like erase_rule_in_any_epoch, but a record that a revert may have moved matches at any offset. */
struct erase_rule erase_rule_for_link(const struct erased_at_source *e);

/* ---- erase_stores.c: Confirms the parts of erasures whose progress the view shows: the tier and
 * the attachments (docs/internals/erasure.md). */
void erase_stores_view_moved(struct broker *b);

/* ---- What readers need to know about erasures (docs/internals/erasure.md). */
/* The partition's erasures if this replica's log may still have records of them, which readers must
 * then drop. NULL: it has none. It says nothing about the tier. A range that was looked up before
 * the result became NULL is then replaced (plog_range_is_replaced), or has no erased record. */
static inline const struct partition_erasures *partition_unapplied(const struct partition *p)
{
    const struct partition_erasures *e = view_erased(p->topic->view, p->index);
    return e && e->range_n && plog_erased(p->log).applied < e->sequence ? e : NULL;
}

#endif
