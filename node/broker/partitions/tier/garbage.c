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
    id.partition = slice_take(&name, "/") ? (int32_t)slice_take_int(&name, INT32_MAX) : -1;
    if (id.partition < 0 || !slice_take(&name, "/"))
        return false;
    *out =
        (struct tier_file_name){.index = id.partition, .partition = tier_partition_by_id(b, &id)};
    memcpy(out->topic.bytes, id.topic, sizeof id.topic);
    return tier_name_parse(name, &out->entry);
}

static bool was_tiered(const struct view_topic *t)
{
    return !t->tiering.on && tier_was_used(t);
}

/* An unknown topic may be one that the catalogue has lost, but a deleted one never returns, because
 * a restore assigns new IDs. After a change of history, the catalogue may have missed that tiering
 * was turned on again. Otherwise, the leader knows that before the first upload of its epoch. */
bool tier_is_stray(const struct broker *b, const struct view_topic *t,
                   const struct tier_file_name *f)
{
    const struct partition *p = f->partition;
    if (!t || t->deleted)
        return t && b->view->controller == b->config.node_id;
    if (!p || !p->lead || p->tier || !was_tiered(t) || view_history(t, f->index).n > 0 ||
        f->entry.leader_epoch > p->leader_epoch)
        return false;
    int64_t last = max_i64(f->entry.first, f->entry.end - 1); /* a name has no end */
    return f->entry.level != TIER_LEVEL_OBJECT || last < plog_start_offset(p->log) ||
           (last < p->high_watermark && plog_epoch_at(p->log, last) <= f->entry.leader_epoch);
}

/* ---- names that wait for their deletion ---- */

void tier_garbage_add_name(struct tier_garbage *g, const char *prefix, struct slice name,
                           int64_t end)
{
    bytes_printf(&g->names, "%s%.*s", prefix, SLICE_FMT(name));
    bytes_add_u8(&g->names, 0);
    bytes_add(&g->names, &end, sizeof end);
    g->n++;
}

static const char *garbage_take(const struct bytes *names, size_t *at, int64_t *end)
{
    const char *name = (const char *)names->p + *at;
    *at += strlen(name) + 1;
    memcpy(end, names->p + *at, sizeof *end);
    *at += sizeof *end;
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
    for (int copy = 0; copy < (entry->level == TIER_LEVEL_OBJECT ? 1 : 2); copy++) {
        tier_name("", entry, copy, name);
        tier_garbage_add_name(g, prefix, slice_str(name), entry->has_excess ? 0 : entry->end);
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
        int64_t end;
        struct slice name = slice_str(garbage_take(&queued, &at, &end));
        if (!is_file_of(l, name, spares_roots))
            tier_garbage_add_name(g, "", name, end);
    }
    bytes_free(&queued);
    for (struct tier_deletion *d = g->deletion; d < g->deletion + TIER_DELETES_MAX; d++) {
        const struct tier_call *call = &d->call;
        if (!call->request || !is_file_of(l, slice_str(call->request->name), spares_roots))
            continue;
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

static void deletion_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    (void)call;
    for (; l && op->status != TIER_DENIED; l = TAILQ_NEXT(l, link))
        if (is_file_of(l, slice_str(op->name), false))
            l->deleted_ms = b->now_ms;
}

static void deleted(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    (void)call;
    (void)op;
    b->partitions.tiering->is_due = true;
}

/* For a file without a tier_leader. An object of a live topic is examined again with its end. */
enum tier_result stray_confirm(struct broker *b, struct tier_deletion *d)
{
    struct slice name = slice_from(slice_str(d->call.request->name), b->view->cluster_id.n + 1);
    struct tier_file_name f;
    if (!tier_file_name_parse(b, name, &f) || f.entry.level != TIER_LEVEL_OBJECT)
        return TIER_FOUND;
    const struct view_topic *t = view_topic_by_id(b->view, &f.topic);
    if (!t || t->deleted)
        return TIER_FOUND;
    f.entry.end = d->object.end;
    if (!tier_is_stray(b, t, &f))
        return TIER_NONE;
    return tier_confirm_end(b, d) ? TIER_FOUND : TIER_WAIT;
}

/* An object that must stay is left to a later sweep. */
static bool deletion_is_ready(struct broker *b, struct tier_call *call)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_deletion *d = OWNER_OF(call, struct tier_deletion, call);
    struct tier_leader *l = d->leader;
    enum tier_result result = l ? tier_confirm_replacements(b, d) : stray_confirm(b, d);
    if (result != TIER_NONE)
        return result == TIER_FOUND;
    deletion_cancel(b, d);
    all->is_due = true;
    if (!l)
        return false;
    l->is_swept = false;
    l->erase.listed = 0;
    l->sweep_ms = min_i64(l->sweep_ms, b->now_ms + TIER_REINDEX_PAUSE_MOST_MS);
    all->sweep.keeps_orphans |= all->sweep.leader == l;
    return false;
}

static void deletion_begin(struct broker *b, struct tier_garbage *g, struct tier_deletion *d)
{
    struct tier_file_name file;
    int64_t end;
    const char *name = garbage_take(&g->names, &g->at, &end);
    g->n--;
    *d = (struct tier_deletion){
        .call = {.done = deleted, .failed = deletion_failed, .is_ready = deletion_is_ready}};
    if (tier_file_name_parse(b, slice_from(slice_str(name), b->view->cluster_id.n + 1), &file) &&
        file.partition && file.entry.level == TIER_LEVEL_OBJECT) {
        d->leader = file.partition->tier;
        d->object = file.entry;
        d->object.end = end;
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
        tier_garbage_add_name(g, "", slice_str(d->call.request->name), d->object.end);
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
        memmove(g->names.p, g->names.p + g->at, g->names.n -= g->at);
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
