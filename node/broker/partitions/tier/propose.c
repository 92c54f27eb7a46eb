#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/tier/tiering.h"

#include "base/backoff.h"
#include "base/minmax.h"
#include "catalogue/history/history_chain.h"

void tier_proposal_end(struct broker *b, struct tier_leader *l)
{
    struct tier_proposal *proposal = &l->proposal;
    b->partitions.tiering->manifests_n -= proposal->state == PROPOSAL_WRITING;
    b->partitions.tiering->is_due |= proposal->state == PROPOSAL_WRITING;
    tier_call_cancel(b, &proposal->put);
    tier_manifest_free(&proposal->manifest);
    *proposal = (struct tier_proposal){.patience_ms = proposal->patience_ms};
}

static void make_ready(struct broker *b, struct tier_leader *l)
{
    struct tiering *all = b->partitions.tiering;
    l->proposal.state = PROPOSAL_READY;
    l->proposal.topic_version = l->partition->topic->view->version;
    all->has_ready = all->is_due = true;
}

/* ---- storing the manifest ---- */

void tier_writers_leave(struct broker *b, struct tier_leader *l)
{
    if (l->awaits_writing)
        TAILQ_REMOVE(&b->partitions.tiering->writers, l, writer_link);
    l->awaits_writing = false;
}

bool tier_writers_wake(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = TAILQ_FIRST(&all->writers);
    if (!l || all->manifests_n >= TIER_MANIFESTS_MAX)
        return false;
    tier_writers_leave(b, l);
    tier_wake(b, l);
    return true;
}

/* Routine commits come last. */
static void writers_join(struct tiering *all, struct tier_leader *l)
{
    if (l->awaits_writing)
        return;
    if (l->is_routine && l->wanted_end <= tier_upload_base(l))
        TAILQ_INSERT_TAIL(&all->writers, l, writer_link);
    else
        TAILQ_INSERT_HEAD(&all->writers, l, writer_link);
    l->awaits_writing = true;
}

static void file_stored(struct broker *b, struct tier_call *call, struct tier_op *op);

static void file_store(struct broker *b, struct tier_leader *l)
{
    struct tier_proposal *proposal = &l->proposal;
    const struct tier_file *file = &proposal->manifest.file[proposal->written / 2];
    proposal->put.done = file_stored;
    tier_call_begin(b, &proposal->put,
                    tier_put_file(l->prefix, &file->entry, proposal->written % 2, file->body));
}

/* A row is proposed only when both copies of each new page and of the root have been read back. */
static void file_stored(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_leader *l = OWNER_OF(call, struct tier_leader, proposal.put);
    (void)op;
    ASSERT(l->proposal.state == PROPOSAL_WRITING);
    if (++l->proposal.written < 2 * l->proposal.manifest.files_n) {
        file_store(b, l);
        return;
    }
    b->partitions.tiering->manifests_n--;
    l->proposal.patience_ms = 0;
    make_ready(b, l);
}

/* Without a row, the first one continues from the local start. */
static struct partition_tier row_in_force(const struct tier_leader *l)
{
    if (l->row.version > 0)
        return l->row;
    int64_t base = tier_upload_base(l);
    return (struct partition_tier){.start = base, .end = base, .last_epoch = -1};
}

static struct bytes history_for_root(const struct partition *p)
{
    struct history_chain chain;
    struct bytes text = {0};
    view_history_chain(p->topic->view, p->index, &chain);
    history_chain_write(&chain, &text);
    return text;
}

static enum tier_result propose_manifest(struct broker *b, struct tier_leader *l,
                                         const struct partition_tier *row,
                                         struct tier_change *change)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_proposal *proposal = &l->proposal;
    struct tier_asker a;
    ASSERT(proposal->state == PROPOSAL_NONE);
    if (all->manifests_n >= TIER_MANIFESTS_MAX) {
        writers_join(all, l);
        return TIER_WAIT;
    }
    tier_asker_init(&a, b, l->partition);
    change->leader_epoch = l->partition->leader_epoch;
    change->page_entries = all->config.page_entries;
    change->time_ms = b->time_ms;
    struct bytes history = history_for_root(l->partition);
    change->history = bytes_slice(&history);
    enum tier_result result = tier_manifest_next(&a.source, row, change, &proposal->manifest);
    change->history = SLICE_NULL;
    bytes_free(&history);
    if (result != TIER_FOUND)
        return result;
    proposal->skip = change->skip;
    proposal->replacements_n = change->replacements_n;
    proposal->attaches = change->adopted != NULL;
    proposal->is_rebuilt = change->rebuilt != NULL;
    if (proposal->manifest.files_n == 0) {
        make_ready(b, l);
        return TIER_FOUND;
    }
    proposal->state = PROPOSAL_WRITING;
    proposal->begun_ms = b->now_ms;
    all->manifests_n++;
    file_store(b, l);
    return TIER_FOUND;
}

/* ---- the kinds of proposal ----
 * Their results: TIER_FOUND if a proposal has begun, and TIER_NONE if there is nothing to change.
 * After TIER_WAIT or TIER_FAILED, it is tried again in a later step. */

/* Changes only the row, so it needs no store. A later manifest or a sweep removes the objects. */
static void propose_start(struct broker *b, struct tier_leader *l, int64_t start)
{
    struct partition_tier row = row_in_force(l);
    const struct plog *log = l->partition->log;
    int32_t last_epoch = start > plog_start_offset(log) ? plog_epoch_at(log, start - 1) : -1;
    tier_manifest_raise_start(&row, max_i64(start, row.start), last_epoch, &l->proposal.manifest);
    make_ready(b, l);
}

/* If the log has not begun again after a cut, the start that the cut has lowered applies again. A
 * root from after the cut shows that the row is outdated instead. `root` is NULL if none fits. */
static bool propose_former_start(struct broker *b, struct tier_leader *l,
                                 const struct tier_entry *root)
{
    int64_t start = min_i64(l->row.former_start, l->partition->start_wish);
    if (start <= l->row.start)
        return false;
    if (root && root->version > l->row.version)
        return false;
    if (!root && !tier_was_emptied_by_standby(b, l))
        return false;
    tier_attach_reset(b, l);
    propose_start(b, l, start);
    return true;
}

static enum tier_result propose_attach(struct broker *b, struct tier_leader *l)
{
    struct tier_change change = {.retention = {.expired_ms = INT64_MIN, .keep_bytes = -1}};
    if (site_copies(&b->view->site) && b->view->site.status.resynced_ms > 0 &&
        standby_replaced_from(l->partition) < plog_end_offset(l->partition->log))
        return TIER_WAIT; /* the row has been cut, and the log not yet */
    enum tier_result result = tier_attach_search(b, l, &change);
    if ((result == TIER_FOUND || result == TIER_NONE) && propose_former_start(b, l, change.adopted))
        return TIER_FOUND;
    if (result != TIER_FOUND)
        return result;
    return propose_manifest(b, l, &l->row, &change);
}

/* For a standby (tiering_cut). The start is raised first, and the end is lowered by a later row. */
static void propose_cut(struct broker *b, struct tier_leader *l)
{
    struct tier_change change = {.retention = {.expired_ms = INT64_MIN, .keep_bytes = -1},
                                 .attach_end = l->cut_end,
                                 .last_epoch = plog_epoch_at(l->partition->log, l->cut_end - 1)};
    struct partition_tier empty = {.version = l->row.version,
                                   .last_epoch = -1,
                                   .former_start = max_i64(l->row.start, l->row.former_start)};
    ASSERT(l->is_cutting);
    bool raises_start =
        l->row.version > 0 && l->row.start < l->start_wish && l->start_wish <= l->cut_end;
    if (raises_start && l->proposal.state < PROPOSAL_READY) {
        tier_proposal_end(b, l); /* a deletion must not depend on the store */
        propose_start(b, l, l->start_wish);
    }
    if (l->proposal.state != PROPOSAL_NONE || l->row.end <= l->cut_end)
        return;
    if (l->cut_end <= l->row.start) {
        tier_manifest_raise_start(&empty, l->cut_end, -1, &l->proposal.manifest);
        make_ready(b, l);
    } else if (tier_is_usable(b) && !l->reindex) {
        (void)propose_manifest(b, l, &l->row, &change);
    }
}

static enum tier_result propose_rebuilt(struct broker *b, struct tier_leader *l)
{
    struct tier_rebuilt rebuilt;
    struct tier_change change;
    if (!tier_is_usable(b) || !tier_reindex_change(b, l, &rebuilt, &change))
        return TIER_WAIT;
    return propose_manifest(b, l, &l->row, &change);
}

static enum tier_result propose_uploads(struct broker *b, struct tier_leader *l)
{
    struct partition_tier row = row_in_force(l);
    struct tier_entry *object = mem_zalloc(l->uploads_n + 1, sizeof *object);
    struct tier_change change = {.object = object, .retention = l->retention, .skip = l->skip};
    const struct tier_upload *u = TAILQ_FIRST(&l->uploads);
    int64_t end = row.end;
    /* A standby's log can shrink below the stored bound, and get the same markers again. */
    int64_t stored_end = row.start < row.end ? row.markers_end : 0;
    change.markers_end = max_i64(tiering_markers_end(l->partition), max_i64(stored_end, 1));
    for (; u && u->is_stored; u = TAILQ_NEXT(u, link)) {
        object[change.objects_n++] = u->entry;
        change.last_epoch = u->last_epoch;
        change.last_crc = (int64_t)u->last_crc + 1;
        change.markers_end = max_i64(change.markers_end, u->markers_end);
        end = u->entry.end;
        /* These bytes were counted as not yet tiered. */
        if (l->retention.keep_bytes > 0)
            change.retention.keep_bytes += u->entry.size_bytes;
    }
    if (l->retention.keep_bytes == 0 && change.objects_n > 0)
        change.retention.keep_bytes = l->partition->topic->view->retention_bytes;
    change.start = min_i64(l->start_wish, end);
    change.renews_root = l->renews_root;
    enum tier_result result = propose_manifest(b, l, &row, &change);
    mem_free(object);
    return result;
}

/* Changes nothing else, so that it needs no block of the store. */
static enum tier_result propose_progress(struct broker *b, struct tier_leader *l, int64_t erased,
                                         int64_t swept)
{
    propose_start(b, l, l->row.start);
    l->proposal.manifest.row.erased = erased;
    l->proposal.manifest.row.swept = swept;
    return TIER_FOUND;
}

static enum tier_result propose_replacements(struct broker *b, struct tier_leader *l)
{
    struct tier_change change = {.retention = {.expired_ms = INT64_MIN, .keep_bytes = -1},
                                 .replacement = l->erase.staged,
                                 .replacements_n = l->erase.staged_n};
    enum tier_result result = propose_manifest(b, l, &l->row, &change);
    if (result == TIER_NONE) /* retention has dropped their objects */
        l->erase.staged_n = 0;
    return result;
}

static enum tier_result propose_erasure(struct broker *b, struct tier_leader *l)
{
    const struct tier_erase *x = &l->erase;
    /* A sweep has only queued the old objects, so the row claims it when they are gone. */
    if (x->listed > l->row.swept && tier_garbage_is_gone(b->partitions.tiering))
        return propose_progress(b, l, l->row.erased, x->listed);
    if (x->is_complete)
        return propose_progress(b, l, x->pass.sequence, l->row.swept);
    if (x->commits_staged)
        return propose_replacements(b, l);
    return TIER_NONE;
}

/* Commits cost requests and an audit record, so most wait for the next routine one. */
static bool wants_manifest(const struct broker *b, struct tier_leader *l)
{
    const struct tier_upload *first = TAILQ_FIRST(&l->uploads);
    bool has_objects = first && first->is_stored;
    if (!tier_is_usable(b))
        return false;
    bool is_due = has_objects || tier_retention_is_due(&l->row, &l->retention);
    l->is_routine = is_due && (l->is_routine || b->partitions.tiering->is_routine);
    if (l->is_routine || l->skip.end > 0 || l->renews_root)
        return true;

    /* Retention passes a queue by one object for each manifest (retain.c), and must keep up. */
    if (l->retention.has_needed && l->row.root.size_bytes > 0 &&
        l->row.oldest_end <= max_i64(l->start_wish, l->row.start))
        return true;
    if (!has_objects)
        return false;

    /* Local copies cannot go, and an erasure cannot end, until these objects are committed. */
    if (max_i64(l->wanted_end, l->expired_end) > tier_upload_base(l) || l->erase.awaits_uploads)
        return true;
    /* Nor do a partition's first objects wait, or so many that uploads would soon stop. */
    return l->row.version == 1 || l->uploads_n >= TIER_STAGED_MAX / 2;
}

/* May the row be removed? */
static bool row_is_spent(const struct broker *b, const struct tier_leader *l)
{
    const struct partition *p = l->partition;
    const struct tiering *all = b->partitions.tiering;
    if (p->topic->view->tiering.on || l->row.version == 0)
        return false;
    if (l->row.root.size_bytes > 0 || l->uploads_n > 0)
        return false;
    /* Only a partition with a row is swept, so the store must have nothing left. */
    if (!l->is_swept || !tier_garbage_is_gone(all) || !all->twin_search.is_alone)
        return false;
    /* The local start becomes the log start again, which must not move back (invariant 13). */
    return start_told(p) >= l->row.start;
}

/* A deletion must not depend on the store, so it does not wait long for a manifest. */
static bool gives_way(struct broker *b, struct tier_leader *l)
{
    struct tier_proposal *proposal = &l->proposal;
    int64_t patience_ms =
        backoff_next_ms(proposal->patience_ms, TIER_PATIENCE_FIRST_MS, TIER_PATIENCE_MOST_MS);
    if (proposal->state != PROPOSAL_WRITING || b->now_ms - proposal->begun_ms < patience_ms)
        return false;
    proposal->patience_ms = patience_ms;
    tier_proposal_end(b, l);
    return true;
}

/* Should the log start rise to this offset? While the row may be outdated, the store may have
 * records up to the local start, so a lower offset waits until the row is up to date. */
static bool start_is_due(const struct tier_leader *l, int64_t start)
{
    if (start <= partition_start(l->partition))
        return false;
    return !l->is_detached || start >= l->partition->start_wish;
}

/* A partition has one proposal at a time, so the order of the branches is their priority. */
void tier_propose(struct broker *b, struct tier_leader *l)
{
    int64_t start = max_i64(l->start_wish, 0), base = tier_upload_base(l);
    bool deletes = start_is_due(l, start);
    if (l->is_cutting) {
        if (l->reindex && l->proposal.state == PROPOSAL_NONE)
            (void)propose_rebuilt(b, l);
        propose_cut(b, l);
        return;
    }
    if (deletes && gives_way(b, l))
        propose_start(b, l, start);
    if (l->proposal.state != PROPOSAL_NONE)
        return;

    enum tier_result result = TIER_NONE;
    if (deletes && (start >= base || l->is_detached)) {
        result = TIER_NONE; /* the manifest goes as a whole, or cannot be relied on */
    } else if (l->reindex) {
        result = propose_rebuilt(b, l);
    } else if (l->is_detached) {
        result = propose_attach(b, l);
    } else if (l->needs_reindex && l->row.version > 0) {
        result = TIER_WAIT; /* nothing builds on a manifest that lacks a file */
    } else if (propose_erasure(b, l) == TIER_FOUND) {
        return;
    } else if (wants_manifest(b, l)) {
        result = propose_uploads(b, l); /* it also applies the start and retention */
    }
    l->is_routine &= result == TIER_WAIT;
    if (result == TIER_FOUND)
        return;

    /* No manifest has begun. What remains changes only the row. */
    ASSERT(l->proposal.state == PROPOSAL_NONE);
    if (deletes) {
        propose_start(b, l, start);
        return;
    }
    if (result != TIER_NONE)
        return;
    if (row_is_spent(b, l)) {
        propose_start(b, l, l->row.start);
        l->proposal.removes_row = true;
    } else if (l->row.version == 0 && !l->is_detached && l->due_ms && tier_is_usable(b)) {
        propose_start(b, l, base); /* the first upload waits for a row */
    }
}
