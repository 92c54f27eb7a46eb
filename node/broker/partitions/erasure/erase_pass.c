#include "broker/partitions/cleaner.h"
#include "broker/partitions/erasure/erase_state.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"
#include "log/erase.h"

#include <stdio.h>

enum {
    REWRITE_AGAIN_MS = 2000, /* after a failure */
    PASS_RENEW_MS = 5000,    /* a pass that is blocked for so long includes newer steps */
    CLOCKS_APART_MS = 1000,  /* another replica may have found a record old enough so much sooner */
};

static const char is_rewriting[] = "segments are being rewritten";
static const char is_compacting[] = "it is being compacted";
static const char lacks_start[] = "it has not followed the primary's log start yet";
static const char is_damaged[] =
    "damaged records may hold erased data; they must be repaired or skipped (see writ status)";

/* ---- rewriting a segment ---- */

struct rewrite_work {
    struct work work;
    struct topic_id topic;
    int32_t index;
    int64_t first, end, began_ms;
    struct repair *repair;   /* owned */
    const struct view *view; /* owned reference: the repair's rule points into it */
};

static void rewrite_run(struct work *work)
{
    repair_step(((struct rewrite_work *)work)->repair, work->disk);
}

static void rewrite_free(struct work *work)
{
    struct rewrite_work *w = (struct rewrite_work *)work;
    repair_free(w->repair);
    view_unref(w->view);
    mem_free(w);
}

static void rewrite_failed(const struct broker *b, struct erase_pass *pass, const char *why)
{
    (void)snprintf(pass->failure, sizeof pass->failure, "%.255s", why);
    pass->again_ms = b->now_ms + REWRITE_AGAIN_MS;
}

static void rewrite_worked(struct broker *b, struct work *work)
{
    struct rewrite_work *w = (struct rewrite_work *)work;
    struct partition *p = repair_partition(b, &w->topic, w->index);
    struct err err = {0};
    enum repair_outcome outcome = store_repair_stepped(b->store, w->repair, &b->ops, &err);
    if (outcome == REPAIR_GOES_ON) {
        work->disk = b->disk;
        broker_effect(b, EFFECT_WORK)->work = work;
        return;
    }
    if (p && outcome == REPAIR_DONE) {
        log_event(LOG_INFO, "broker", "segment rewritten for an erasure",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("from", w->first), LOG_I("to", w->end),
                  LOG_I("records", repair_erased_records(w->repair)),
                  LOG_I("ms", b->now_ms - w->began_ms));
        fetch_repaired(b, p);
    } else if (p && p->erase_pass && outcome == REPAIR_FAILED) {
        rewrite_failed(b, p->erase_pass, err.msg);
    }
    if (p)
        p->is_rewritten = false;
    b->partitions.erase_rewrites = false;
    b->partitions.erase_wake_ms = b->now_ms;
    rewrite_free(work);
}

static void rewrite_begin(struct broker *b, struct partition *p, const struct erase_need *need,
                          int64_t offset)
{
    struct err err = {0};
    int64_t end;
    ASSERT(!p->is_rewritten && !b->partitions.erase_rewrites); /* one at a time on a node */
    struct repair *repair = plog_erase_begin(p->log, need, offset, &end, &b->ops);
    if (!repair)
        return;
    /* The other half is for producers, and for the journal. */
    struct repair_plan plan = {.cleaned = plog_cleaned_offset(p->log),
                               .purged = plog_purged_offset(p->log),
                               .room_bytes =
                                   b->free_bytes < 0 ? UINT64_MAX : (uint64_t)b->free_bytes / 2,
                               .step_bytes = repair_step_bytes(b)};
    int code = store_repair_plan(b->store, repair, &plan, &err);
    if (code == ERR_LIMIT)
        rewrite_failed(b, p->erase_pass,
                       "the disk has no room for a copy of a segment; free twice its size");
    if (code) {
        repair_free(repair);
        return;
    }
    /* A batch that loses all records opens no transaction when it is read after a restart. */
    if (p->noted_offset < end)
        rebuild_note(b, p);
    struct rewrite_work *w = MEM_NEW(struct rewrite_work);
    *w = (struct rewrite_work){
        .work = {.run = rewrite_run, .done = rewrite_worked, .free = rewrite_free, .disk = b->disk},
        .topic = p->topic->id,
        .index = p->index,
        .first = offset,
        .end = end,
        .began_ms = b->now_ms,
        .repair = repair,
        .view = view_ref(p->erase_pass->view)};
    p->is_rewritten = b->partitions.erase_rewrites = true;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

static bool has_newer_range(const void *ctx, int64_t first, int64_t last, int64_t after)
{
    const struct partition_erasures *e = ctx;
    for (size_t i = erasures_find(e, first); i < e->range_n && e->range[i].first <= last; i++)
        if (e->range[i].last >= first && e->range[i].sequence > after)
            return true;
    return false;
}

/* ---- the stages of a pass: each returns NULL when it is complete ---- */

static const char *rewrite_segments(struct broker *b, struct partition *p)
{
    const struct erase_pass *pass = p->erase_pass;
    int64_t below = min_i64(max_i64(pass->start, 0), plog_start_offset(p->log));
    struct erase_need need = {.sequence = pass->sequence,
                              .rule = erase_rule_of(pass->erasures, below),
                              .is_new = has_newer_range};
    struct erase_search found = plog_erase_search(p->log, &need);
    if (found.offset < 0)
        return found.is_damaged ? is_damaged : NULL;
    if (b->now_ms >= pass->again_ms && !b->partitions.erase_rewrites)
        rewrite_begin(b, p, &need, found.offset);
    return b->now_ms < pass->again_ms ? pass->failure : is_rewriting;
}

/* Waits until the replica is in sync, and all that it then had is replicated. Sets pass->start.
 * Until then the log may have a tail that will be truncated, or records that the other replicas
 * have deleted or compacted. No search has seen those. */
static const char *await_sync(const struct broker *b, const struct partition *p)
{
    struct erase_pass *pass = p->erase_pass;
    const struct plog *log = p->log;
    bool has_heard = p->role == ROLE_LEADER || p->leader_high_watermark >= 0;
    if (pass->start >= 0)
        return NULL;
    if (p->role == ROLE_NONE)
        return plog_damage_from(log, 0) ? is_damaged : "the partition has no leader";
    if (!b->partitions.registered || !has_heard ||
        !view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id))
        return "the replica is not in sync";
    if (site_role_has_other_primary(b->view->site.status.role) && b->view->site.copied_version == 0)
        return "the site may have records that the primary lacks, and does not follow it yet";
    if (standby_holds_copies(b) && standby_replaced_from(p) < plog_end_offset(log))
        return "it has records that the primary has lost; run writ link resync";
    if (standby_lacks_erasure_start(b, p, pass->erasures))
        return lacks_start;
    /* The end is noted once, so that appends cannot delay the pass. Only a truncation lowers it. */
    if (pass->end < 0 || pass->end > plog_end_offset(log))
        pass->end = plog_end_offset(log);
    if (p->high_watermark < pass->end)
        return "its last records are not replicated yet";
    /* The pass removes the bytes below the start, so that must be durable and up to date. */
    if (plog_start_offset(log) != plog_start_wanted(log) ||
        plog_start_offset(log) < min_i64(partition_start(p), pass->end))
        return "its log start is being raised";
    pass->start = plog_start_offset(log);
    return NULL;
}

/* The offset after the last erased record below `cleaned`; 0: there is none. */
static int64_t erased_end_below(const struct partition_erasures *e, int64_t cleaned)
{
    int64_t end = 0;
    for (size_t i = 0; i < e->range_n && e->range[i].first < cleaned; i++)
        end = max_i64(end, min_i64(e->range[i].last + 1, cleaned));
    return end;
}

/* Each record supersedes the older ones of its key before it is erased. A replica that copies the
 * log later misses that, as it would a purged tombstone, so the purged offset rises. */
static const char *await_compaction(struct broker *b, struct partition *p)
{
    struct erase_pass *pass = p->erase_pass;
    if (plog_has_damage(p->log))
        return is_damaged;
    int64_t goal = pass->clean_goal;
    if (goal < 0) {
        goal = pass->end;
        if (!cleaner_reach(b, p, &goal))
            return is_damaged;
        /* The goal must cover whatever another replica may have compacted before the search. */
        if (goal < pass->end && b->now_ms - pass->began_ms < CLOCKS_APART_MS)
            return is_compacting;
    }
    pass->clean_goal = min_i64(goal, plog_end_offset(p->log));
    int64_t cleaned = plog_cleaned_offset(p->log);
    if (max_i64(cleaned, plog_start_offset(p->log)) < pass->clean_goal) {
        const char *obstacle = cleaner_force(b, p, pass->clean_goal);
        return obstacle ? obstacle : is_compacting;
    }
    int64_t purged = erased_end_below(pass->erasures, cleaned);
    if (purged > plog_purged_offset(p->log))
        plog_set_purged_offset(b->store, p->log, purged);
    return NULL;
}

/* Returns NULL if the pass has finished, and otherwise what it waits for. */
static const char *pass_run(struct broker *b, struct partition *p)
{
    struct plog_erased erased = plog_erased(p->log);
    const char *unfinished = await_sync(b, p);

    /* In a compacted topic, an erased record must first supersede the older ones of its key. Other
     * topics are rewritten at once, even if the pass cannot finish yet. */
    if (p->topic->view->compaction.on) {
        if (!unfinished)
            unfinished = await_compaction(b, p);
        if (unfinished)
            return unfinished;
    }
    const char *unapplied = rewrite_segments(b, p);
    if (unapplied)
        return unapplied;

    /* The steps are applied, so readers need no filter. They are finished only if the replica is in
     * sync, and has no damaged bytes, which may hold the records. */
    erased.applied = max_i64(erased.applied, p->erase_pass->sequence);
    if (!unfinished && plog_has_damage(p->log))
        unfinished = is_damaged;
    if (!unfinished)
        erased.finished = p->erase_pass->sequence;
    plog_set_erased(b->store, p->log, erased);
    return unfinished;
}

static void pass_begin(const struct broker *b, struct partition *p)
{
    p->erase_pass = MEM_NEW(struct erase_pass);
    *p->erase_pass = (struct erase_pass){.view = view_ref(b->view),
                                         .erasures = view_erased(p->topic->view, p->index),
                                         .sequence = view_erasure_sequence(b->view),
                                         .began_ms = b->now_ms,
                                         .end = -1,
                                         .start = -1,
                                         .clean_goal = -1};
    ASSERT(p->erase_pass->erasures);
}

const char *erase_pass_continue(struct broker *b, struct partition *p)
{
    int64_t newest = view_erasure_sequence(b->view);
    if (p->is_rewritten)
        return is_rewriting;
    /* An empty log has nothing to erase, and what arrives later is checked (erase_arrival.h). */
    if (!plog_size_bytes(p->log)) {
        erase_pass_drop(p);
        if (standby_lacks_erasure_start(b, p, view_erased(p->topic->view, p->index)))
            return lacks_start;
        plog_set_erased(b->store, p->log, (struct plog_erased){newest, newest});
        return NULL;
    }
    if (!p->erase_pass)
        pass_begin(b, p);
    const struct erase_pass *pass = p->erase_pass;
    const char *why = pass_run(b, p);
    if (!why) {
        erase_pass_drop(p);
        return NULL;
    }

    /* A pass that is working keeps its steps, so that new erasures cannot delay it for ever. One
     * that is blocked gives way to a new one, so that the newer steps are at least applied. */
    bool is_working = why == is_rewriting || why == is_compacting || why == pass->failure;
    bool is_blocked = !is_working && b->now_ms - pass->began_ms >= PASS_RENEW_MS;
    if (is_blocked && view_erased(p->topic->view, p->index)->sequence > pass->sequence)
        erase_pass_drop(p);
    return why;
}
