#include "broker/partitions/erasure/erase_arrival.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/erasure/erase_state.h"
#include "broker/partitions/erasure/erasure.h"

#include "base/minmax.h"
#include "log/erase.h"
#include "log/wipe.h"

static int filter_arrived(const struct erase_rule *rule, const struct wire_batch *batch,
                          struct buf **own, struct err *err)
{
    struct wire_filter scratch = {0};
    struct bytes out = {0};
    int32_t dropped;
    int code = erase_batch(rule, batch, &scratch, &out, &dropped, err);
    *own = !code && dropped ? buf_from(out.p, out.n) : NULL;
    wire_filter_free(&scratch);
    bytes_free(&out);
    return code;
}

/* ---- compacted topics ---- */

/* The oldest step that erases one of the batch's offsets. */
static int64_t oldest_step_in(const struct partition_erasures *e, const struct wire_batch *batch)
{
    int64_t sequence = e->sequence;
    for (size_t i = erasures_find(e, batch->base_offset);
         i < e->range_n && e->range[i].first <= wire_batch_last_offset(batch); i++)
        if (e->range[i].last >= batch->base_offset)
            sequence = min_i64(sequence, e->range[i].sequence);
    return sequence;
}

/* The oldest step of an unfinished erasure that has searched beyond this offset. The source of a
 * copy may not have compacted for it yet. INT64_MAX: there is none. */
static int64_t oldest_search_over(const struct broker *b, const struct partition *p,
                                  const struct partition_erasures *e, int64_t offset)
{
    int64_t sequence = INT64_MAX;
    const struct view_erasure *pending;
    for (size_t i = 0; (pending = view_pending_erasure(b->view, i)); i++) {
        const struct erasure_partition *searched =
            erasure_partition_of(erasure_topic_by_id(pending, &p->topic->id), p->index);
        if (searched && offset < searched->end)
            sequence = min_i64(sequence, min_i64(pending->sequence, e->sequence));
    }
    return sequence;
}

/* The steps from these sequences on are no longer applied, and no longer finished. */
static void take_back(struct broker *b, struct partition *p, int64_t unapplied, int64_t unfinished)
{
    struct plog_erased was = plog_erased(p->log);
    if (p->erase_pass)
        plog_erase_forget(p->log);
    erase_pass_drop(p);
    plog_set_erased(b->store, p->log,
                    (struct plog_erased){min_i64(was.applied, unapplied - 1),
                                         min_i64(was.finished, unfinished - 1)});
    if (store_wiped(b->store) >= unfinished)
        store_set_wiped(b->store, 0);
    erase_confirm(b, ERASURE_LOGS, store_wiped(b->store));
    b->partitions.erase_taken_back = true;
}

static int admit_to_compacted(struct broker *b, struct partition *p,
                              const struct partition_erasures *e, const struct wire_batch *batch,
                              struct err *err)
{
    struct erase_rule rule = erase_rule_of(e, 0);
    struct buf *without;
    int code = filter_arrived(&rule, batch, &without, err);
    int64_t unapplied = without ? oldest_step_in(e, batch) : INT64_MAX;
    int64_t unfinished = min_i64(unapplied, oldest_search_over(b, p, e, batch->base_offset));
    buf_unref(without);
    if (code || unfinished == INT64_MAX)
        return code;
    take_back(b, p, unapplied, unfinished);
    /* The batch must not be stored while the catalogue may count this node as finished. */
    if (erase_may_be_confirmed(b, ERASURE_LOGS, unfinished))
        return err_set(err, ERR_UNAVAILABLE, "the confirmation of an erasure is being withdrawn");
    return 0;
}

/* ---- appends ---- */

int erase_from_replicated(struct broker *b, struct partition *p, const struct wire_batch *batch,
                          struct buf **own, struct err *err)
{
    const struct partition_erasures *e = view_erased(p->topic->view, p->index);
    *own = NULL;
    if (!b->partitions.registered && plog_erased(p->log).applied > view_erasure_sequence(b->view))
        return err_set(err, ERR_UNAVAILABLE, "the catalogue is older than the log's erasures");
    if (!e || !batch->records_count || (batch->attributes & WIRE_BATCH_CONTROL))
        return 0;

    /* A compacted topic stores the erased records for now. Those below the log start go in any
     * topic, because no search has seen them. */
    const struct partition_erasures *to_remove = e;
    if (p->topic->view->compaction.on) {
        int code = admit_to_compacted(b, p, e, batch, err);
        if (code)
            return code;
        to_remove = NULL;
    }
    struct erase_rule rule = erase_rule_of(to_remove, plog_start_wanted(p->log));
    return filter_arrived(&rule, batch, own, err);
}

/* Its `ctx` is NULL if nothing is erased. */
static struct erase_rule rule_for_imports(const struct broker *b, struct partition *p)
{
    int64_t newest = view_erasure_sequence(b->view);
    if (!newest || !link_copies(p->topic->view->link))
        return erase_rule_in_any_epoch(view_erased(p->topic->view, p->index));
    if (!p->erased_by_name || p->erased_by_name->all.sequence != newest) {
        mem_free(p->erased_by_name);
        p->erased_by_name =
            erased_at_source_new(b->view, view_topic_name(p->topic->view), p->index);
    }
    return erase_rule_for_link(p->erased_by_name);
}

struct buf *erase_from_imported(const struct broker *b, struct partition *p,
                                const struct wire_batch *batch)
{
    struct erase_rule rule = rule_for_imports(b, p);
    struct buf *own = NULL;
    int code = rule.ctx ? filter_arrived(&rule, batch, &own, NULL) : 0;
    ASSERT(!code); /* records that were decompressed can be compressed */
    return own;
}

size_t erase_imported_bytes(const struct broker *b, struct partition *p, struct slice batches)
{
    size_t n = batches.n;
    struct wire_batch batch;
    while (rule_for_imports(b, p).ctx && !wire_batch_parse(batches, &batch, NULL)) {
        struct buf *own = erase_from_imported(b, p, &batch);
        if (own && own->n > batch.bytes.n)
            n += own->n - batch.bytes.n;
        buf_unref(own);
        batches = slice_from(batches, batch.bytes.n);
    }
    return n;
}

/* ---- repairs ---- */

const struct view *erase_guard_repair(const struct broker *b, const struct partition *p,
                                      struct repair *repair, struct repair_plan *plan, int64_t from,
                                      int64_t end)
{
    const struct partition_erasures *e = view_erased(p->topic->view, p->index);
    repair_set_rule(repair, &(struct erase_rule){0}); /* that of an earlier attempt to plan it */
    if (!e || (p->topic->view->compaction.on && partition_unapplied(p)))
        return NULL;
    struct erase_rule rule = erase_rule_of(e, plog_start_offset(p->log));
    size_t i = erasures_find(e, from);
    if (from < rule.below || (i < e->range_n && e->range[i].first < end))
        plan->may_overwrite = false;
    repair_set_rule(repair, &rule);
    return view_ref(b->view);
}

void erase_repaired(struct broker *b, struct partition *p)
{
    const struct partition_erasures *e = view_erased(p->topic->view, p->index);
    if (!e || !p->topic->view->compaction.on)
        return;
    /* Copies that were not filtered may have records of steps that had been applied. */
    int64_t unapplied = partition_unapplied(p) ? 1 : INT64_MAX;
    int64_t unfinished = min_i64(unapplied, oldest_search_over(b, p, e, 0));
    if (unfinished != INT64_MAX || p->erase_pass)
        take_back(b, p, unapplied, unfinished);
}
