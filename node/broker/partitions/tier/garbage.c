/* Deletes files from the store. Every object, page and root that is deleted passes through this
 * queue. Its age is never a reason by itself: retention first commits a manifest without the file
 * (retain.c). A name is queued in one of four ways:
 *
 * 1. A commit has dropped it (commit.c), and the leader has seen the new row in its view. Retention
 *    drops whole objects, and erasures replace objects. Each new root drops the previous one.
 * 2. A sweep by the partition's leader has found an orphan (sweep.c): the committed manifest does
 *    not need the file, and no leader can commit it any more. This also finds the files that were
 *    left out of the first way, such as after a DeleteRecords that changed only the row.
 * 3. The controller purges a topic that the catalogue has removed (sweep.c).
 * 4. A listing of the whole store has found a stray file (tier_is_stray).
 *
 * A queued deletion begins only if this node has found the cluster's marker in the store, and has
 * found no twin cluster that uses it (tier_sweep_step). Each attempt also needs the controller's
 * lease (call.c), so that a replaced leader stops.
 *
 * deletion_is_ready decides again before each attempt. A file that was queued because its topic was
 * removed stays if a resync has brought the topic back. Otherwise pages and roots, which are only
 * an index, need nothing more. An object may be the last copy of its records. Unless these are
 * deleted or outside the tier, the objects that now have them are read first (confirm.c).
 *
 * The queue is only in memory, and giving up a deletion is always safe, because a later sweep finds
 * the file. A leader gives up a partition's deletions when it resigns, or needs a rebuild. */
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/steps.h"

#include "base/codec.h"
#include "base/minmax.h"

bool tier_file_name_parse(struct broker *b, struct slice name, struct tier_file_name *out)
{
    struct plog_id id = {0};
    size_t n, digits = 2 * sizeof id.topic;
    if (name.n < digits || !hex_get(slice_of(name.p, digits), id.topic, sizeof id.topic, &n))
        return false;
    name = slice_from(name, digits);
    if (!slice_take(&name, "/"))
        return false;
    id.partition = (int32_t)slice_take_int(&name, INT32_MAX);
    if (id.partition < 0 || !slice_take(&name, "/"))
        return false;
    *out =
        (struct tier_file_name){.index = id.partition, .partition = tier_partition_by_id(b, &id)};
    memcpy(out->topic.bytes, id.topic, sizeof id.topic);
    return tier_name_parse(name, &out->entry);
}

bool tier_topic_is_live(const struct view *v, const struct topic_id *topic)
{
    const struct view_topic *t = view_topic_by_id(v, topic);
    return t && !t->deleted;
}

/* A file is stray if its topic is deleted, or if the partition has given up its row after tiering
 * was turned off. Such a file has arrived late, or the store has got it back. */
bool tier_is_stray(const struct broker *b, const struct view_topic *t,
                   const struct tier_file_name *f)
{
    const struct partition *p = f->partition;

    /* An unknown topic may be one that the catalogue has lost. A deleted one has no leader, so
     * the controller deletes its files. */
    if (!t)
        return false;
    if (t->deleted)
        return b->view->controller == b->config.node_id;

    /* Only the leader decides, and only while it has no row, which would have its own sweeps. */
    if (!p || !p->lead || p->tier)
        return false;
    if (t->tiering.on || !tier_was_used(t))
        return false;

    /* After a change of history, the catalogue may have missed that tiering was turned on again.
     * Otherwise, a leader knows that before the first upload of its epoch, but this one may have
     * been replaced. */
    if (view_history(t, f->index).n > 0 || f->entry.leader_epoch > p->leader_epoch)
        return false;
    if (f->entry.level != TIER_LEVEL_OBJECT)
        return true;

    /* An object's records must be deleted, or be replicated in the log and not newer than the
     * object. A name has no end offset, so stray_confirm repeats this with that of the footer. */
    int64_t last = max_i64(f->entry.first, f->entry.end - 1);
    if (last < plog_start_offset(p->log))
        return true;
    return last < p->high_watermark && plog_epoch_at(p->log, last) <= f->entry.leader_epoch;
}

/* ---- names that wait for their deletion ---- */

struct queued {
    int64_t end; /* of an object; 0: unknown */
    bool is_for_removal;
};

static void garbage_add(struct tier_garbage *g, const char *prefix, struct slice name,
                        struct queued q)
{
    bytes_printf(&g->names, "%s%.*s", prefix, SLICE_FMT(name));
    bytes_add_u8(&g->names, 0);
    bytes_add(&g->names, &q, sizeof q);
    g->n++;
}

void tier_garbage_add_name(struct tier_garbage *g, const char *prefix, struct slice name,
                           int64_t end)
{
    garbage_add(g, prefix, name, (struct queued){.end = end});
}

void tier_garbage_add_removed(struct tier_garbage *g, const char *prefix, struct slice name)
{
    garbage_add(g, prefix, name, (struct queued){.is_for_removal = true});
}

static const char *garbage_take(const struct bytes *names, size_t *at, struct queued *q)
{
    ASSERT(*at < names->n);
    const char *name = (const char *)names->p + *at;
    *at += strlen(name) + 1;
    memcpy(q, names->p + *at, sizeof *q);
    *at += sizeof *q;
    return name;
}

static void deletion_cancel(struct broker *b, struct tier_deletion *d)
{
    tier_call_cancel(b, &d->probe.call);
    tier_call_cancel(b, &d->call);
}

bool tier_garbage_add(struct broker *b, const char *prefix, const struct tier_entry *entry)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    char name[TIER_NAME_MAX];
    if (g->n + 2 > TIER_GARBAGE_MAX)
        return false;
    int copies = entry->level == TIER_LEVEL_OBJECT ? 1 : 2;
    int64_t end = entry->has_excess ? 0 : entry->end; /* only the footer has the file's own end */
    for (int copy = 0; copy < copies; copy++) {
        tier_name("", entry, copy, name);
        tier_garbage_add_name(g, prefix, slice_str(name), end);
    }
    return true;
}

int64_t tier_latest_effect_ms(const struct tiering *all)
{
    return min_i64(TIER_IDLE_MS, max_i64(all->config.sweep_ms, TIER_SETTLE_MS));
}

static bool is_file_of(const struct tier_leader *l, struct slice name, bool includes_roots)
{
    return slice_take(&name, l->prefix) && (includes_roots || !slice_take(&name, TIER_ROOTS));
}

void tier_garbage_spare(struct broker *b, struct tier_leader *l, bool spares_roots)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    struct bytes queued = g->names;
    size_t at = g->at, n = g->n;
    g->names = (struct bytes){0};
    g->at = g->n = 0;
    for (; n > 0; n--) {
        struct queued q;
        struct slice name = slice_str(garbage_take(&queued, &at, &q));
        if (!is_file_of(l, name, spares_roots))
            garbage_add(g, "", name, q);
    }
    bytes_free(&queued);
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++) {
        const struct tier_call *call = &d->call;
        if (!call->request || !is_file_of(l, slice_str(call->request->name), spares_roots))
            continue;
        /* An attempt in flight may take effect although it is cancelled. */
        if (call->id && is_file_of(l, slice_str(call->request->name), false))
            l->deleted_ms = b->now_ms;
        deletion_cancel(b, d);
    }
    l->is_swept = false;
    l->erase.listed = 0;
    l->sweep_ms = min_i64(l->sweep_ms, b->now_ms);
}

/* A deletion cannot be withdrawn. Readers wait for the manifest, so it waits only for the usual
 * delay. A still later deletion causes another rebuild, which finds all other copies in place. */
int64_t tier_garbage_reclaim(struct broker *b, struct tier_leader *l, int64_t end)
{
    tier_garbage_spare(b, l, false);
    int64_t last_ms = max_i64(l->deleted_ms, l->inherited_ms);
    if (last_ms == 0)
        return 0;
    l->at_risk_until_ms = last_ms + tier_latest_effect_ms(b->partitions.tiering);
    l->at_risk_end = max_i64(l->at_risk_end, end);
    return last_ms + TIER_SETTLE_MS;
}

/* Unless the store has denied it, a failed deletion may still take effect. */
static void deletion_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    (void)call;
    if (op->status == TIER_DENIED)
        return;
    for (; l; l = TAILQ_NEXT(l, link))
        if (is_file_of(l, slice_str(op->name), false))
            l->deleted_ms = b->now_ms;
}

static void deleted(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    (void)call;
    (void)op;
    b->partitions.tiering->is_due = true;
}

/* For a page, a root, or an object whose partition has no tier_leader on this node. Only an object
 * of a live topic can be a last copy, so it is examined again, with its end offset. */
static enum tier_deletion_verdict stray_confirm(struct broker *b, struct tier_deletion *d)
{
    struct slice name = slice_from(slice_str(d->call.request->name), b->view->cluster_id.n + 1);
    struct tier_file_name f;
    if (!tier_file_name_parse(b, name, &f) || f.entry.level != TIER_LEVEL_OBJECT)
        return TIER_DELETION_BEGINS;
    const struct view_topic *t = view_topic_by_id(b->view, &f.topic);
    if (!t || t->deleted) /* it was queued while the view had the topic or its purge */
        return TIER_DELETION_BEGINS;
    f.entry.end = d->object.end;
    if (!tier_is_stray(b, t, &f))
        return TIER_DELETION_DENIED;
    if (!tier_confirm_end(b, d))
        return TIER_DELETION_WAITS;
    return TIER_DELETION_BEGINS;
}

/* With an outdated view, this node may even have listed files that the returned topic uses. */
static bool topic_has_returned(struct broker *b, const struct tier_deletion *d)
{
    struct slice name = slice_from(slice_str(d->call.request->name), b->view->cluster_id.n + 1);
    struct tier_file_name f;
    return tier_file_name_parse(b, name, &f) && tier_topic_is_live(b->view, &f.topic);
}

static enum tier_deletion_verdict deletion_decide(struct broker *b, struct tier_deletion *d)
{
    if (d->is_for_removal && topic_has_returned(b, d))
        return TIER_DELETION_DENIED;
    if (d->leader)
        return tier_confirm_replacements(b, d);
    return stray_confirm(b, d);
}

/* Called before each attempt, also after a failed one. */
static bool deletion_is_ready(struct broker *b, struct tier_call *call)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_deletion *d = OWNER_OF(call, struct tier_deletion, call);
    struct tier_leader *l = d->leader;
    ASSERT(call->request->kind == TIER_OP_DELETE);
    enum tier_deletion_verdict verdict = deletion_decide(b, d);
    if (verdict == TIER_DELETION_BEGINS) {
        tier_call_cancel(b, &d->probe.call); /* pending only if the topic was deleted meanwhile */
        return true;
    }
    if (verdict == TIER_DELETION_WAITS)
        return false;

    /* The object is left to a later sweep. It may have erased records, so neither an earlier sweep
     * nor the current one counts as complete. */
    deletion_cancel(b, d);
    all->is_due = true;
    if (l) {
        l->is_swept = false;
        l->erase.listed = 0;
        l->sweep_ms = min_i64(l->sweep_ms, b->now_ms + TIER_REINDEX_PAUSE_MOST_MS);
        if (all->sweep.leader == l)
            all->sweep.keeps_orphans = true;
    }
    return false;
}

static void deletion_begin(struct broker *b, struct tier_garbage *g, struct tier_deletion *d)
{
    struct tier_file_name file;
    struct queued q;
    ASSERT(g->n > 0 && !tier_call_is_pending(&d->call) && tier_probe_is_idle(&d->probe));
    ASSERT(tier_is_usable(b) && b->partitions.tiering->twin_search.is_alone);
    const char *name = garbage_take(&g->names, &g->at, &q);
    g->n--;
    *d = (struct tier_deletion){
        .call = {.done = deleted, .failed = deletion_failed, .is_ready = deletion_is_ready},
        .is_for_removal = q.is_for_removal};
    if (tier_file_name_parse(b, slice_from(slice_str(name), b->view->cluster_id.n + 1), &file) &&
        file.partition && file.entry.level == TIER_LEVEL_OBJECT) {
        d->leader = file.partition->tier;
        d->object = file.entry;
        d->object.end = q.end;
    }
    tier_call_begin(b, &d->call, tier_op_new(TIER_OP_DELETE, name));
}

/* A file that cannot be deleted, such as a locked one, must not hold up the others. */
static void garbage_take_turns(struct broker *b, struct tier_garbage *g)
{
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++)
        if (!tier_call_is_pending(&d->call) || (d->call.failures == 0 && d->call.id))
            return;
    /* The first one stays, and keeps the alarm up. */
    for (struct tier_deletion *d = g->deletion + 1; d < g->deletion + TIER_DELETES_MAX; d++) {
        if (g->n == 0 || b->now_ms - d->call.begun_ms < TIER_DELETE_TURN_MS)
            continue;
        struct queued q = {.end = d->object.end, .is_for_removal = d->is_for_removal};
        garbage_add(g, "", slice_str(d->call.request->name), q);
        deletion_cancel(b, d);
    }
}

void tier_garbage_step(struct broker *b)
{
    struct tier_garbage *g = &b->partitions.tiering->garbage;
    garbage_take_turns(b, g);
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++)
        while (g->n > 0 && !tier_call_is_pending(&d->call))
            deletion_begin(b, g, d);
    if (g->n == 0) {
        bytes_free(&g->names);
        g->at = 0;
    } else if (g->at > g->names.n / 2) {
        g->names.n -= g->at;
        memmove(g->names.p, g->names.p + g->at, g->names.n);
        g->at = 0;
    }
}

/* Half of the queue is left for commits, which cannot wait. */
bool tier_garbage_has_room(const struct tiering *all)
{
    return all->garbage.n < TIER_GARBAGE_MAX / 2;
}

bool tier_garbage_is_gone(const struct tiering *all)
{
    for (int i = 0; i < TIER_DELETES_MAX; i++)
        if (tier_call_is_pending(&all->garbage.deletion[i].call))
            return false;
    return all->garbage.n == 0;
}

void tier_garbage_cancel(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    for (int i = 0; i < TIER_DELETES_MAX; i++)
        deletion_cancel(b, &all->garbage.deletion[i]);
    bytes_free(&all->garbage.names);
    all->garbage.at = all->garbage.n = 0;
}
