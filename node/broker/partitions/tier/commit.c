#include "broker/catalogue_wait.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

/* ---- the outcome ---- */

/* The view's row may be from an earlier proposal that had been given up, and which drops other
 * files than this one. */
static bool is_proposed(const struct tier_proposal *proposal, const struct partition_tier *row)
{
    const struct partition_tier *own = &proposal->manifest.row;
    return proposal->state >= PROPOSAL_READY && own->version == row->version &&
           own->start == row->start && own->end == row->end &&
           own->root.size_bytes == row->root.size_bytes &&
           memcmp(own->root.digest, row->root.digest, sizeof row->root.digest) == 0;
}

/* Downloads of the old objects would find them missing. */
static void replacements_committed(struct broker *b, struct tier_leader *l, size_t n)
{
    struct tier_erase *x = &l->erase;
    n = (size_t)min_u64(n, x->staged_n);
    for (size_t i = 0; i < n; i++)
        tier_cache_cancel(b, l->partition,
                          (struct tier_gap){x->staged[i].old.first, x->staged[i].old.end});
    x->staged_n -= n;
    if (x->staged_n > 0)
        memmove(x->staged, x->staged + n, x->staged_n * sizeof *x->staged);
}

/* Files are queued only now that the view has the new row. Until then, the old manifest may stay in
 * force (invariant 89). What is not queued here is left to a sweep, which is made due. */
static void dropped_files_delete(struct broker *b, struct tier_leader *l)
{
    const struct tier_proposal *proposal = &l->proposal;
    const struct tier_manifest *m = &proposal->manifest;
    ASSERT(proposal->state >= PROPOSAL_READY);
    ASSERT(partition_tier_row(l->partition).version == m->row.version);
    /* A manifest that was given up for a deletion may have been written in part. */
    bool leaves_orphans = m->leaves_orphans || proposal->patience_ms > 0;
    for (size_t i = 0; i < m->dropped_n; i++)
        leaves_orphans |= !tier_garbage_add(b, l->prefix, &m->dropped[i]);
    /* A root of an abandoned history may have a high epoch, and must not be adopted later. */
    struct tier_entry own = tier_entry_of_row(&m->row);
    for (size_t i = 0; proposal->attaches && i < l->attach.roots_n; i++)
        if (!tier_name_eq(&l->attach.root[i], &own))
            (void)tier_garbage_add(b, l->prefix, &l->attach.root[i]);
    if (leaves_orphans || m->row.erased > l->row.erased)
        l->sweep_ms = min_i64(l->sweep_ms, b->now_ms);
}

static void committed(struct broker *b, struct tier_leader *l)
{
    const struct partition *p = l->partition;
    const struct tier_proposal *proposal = &l->proposal;
    const struct tier_manifest *m = &proposal->manifest;
    b->partitions.tiering->counters.commits++;
    dropped_files_delete(b, l);
    if (m->files_n > 0)
        tier_cache_add(b, p, &m->file[m->files_n - 1].entry, m->file[m->files_n - 1].body);
    if (proposal->attaches)
        log_event(LOG_WARN, "tier", "an outdated manifest was brought up to date",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("from", l->row.end), LOG_I("to", m->row.end));
    if ((proposal->attaches || proposal->is_rebuilt) && m->files_n > 0)
        tier_damage_report_gaps(b, l, &m->row, buf_bytes(m->file[m->files_n - 1].body));
    /* Such a manifest may have other objects than those that were read back. */
    if (proposal->attaches || proposal->is_rebuilt)
        tier_read_back_reset(b, l);
    else
        tier_read_back_uploaded(l, l->row.end, m->row.end);
    if (proposal->is_rebuilt) {
        tier_erase_reset(b, l);
        tier_reindex_committed(b, l);
    }
    if (proposal->replacements_n > 0)
        replacements_committed(b, l, proposal->replacements_n);
    if (proposal->skip.end > 0) {
        l->skipped = proposal->skip;
        tier_cache_cancel(b, p, proposal->skip);
    }
    if (proposal->skip.first == l->skip.first && proposal->skip.end == l->skip.end)
        l->skip = (struct tier_gap){0};
}

void tier_commit_observe(struct broker *b, struct tier_leader *l)
{
    struct partition_tier row = partition_tier_row(l->partition);
    if (row.version == l->row.version)
        return;
    if (is_proposed(&l->proposal, &row))
        committed(b, l);
    if (row.start != l->row.start)
        partition_note(b, l->partition, CHANGED_START);
    partition_note(b, l->partition, CHANGED_TIER);
    l->renews_root &= row.root.size_bytes > 0 && row.root.version == l->row.root.version;
    if (row.root.version != l->row.root.version || row.end != l->row.end) {
        tier_reindex_cancel(b, l);
        l->root_loss = TIER_OK;
    }
    l->row = row;
    l->needs_reindex &= row.root.size_bytes > 0;
    l->is_swept = false;
    if (l->skip.end <= row.start)
        l->skip = (struct tier_gap){0};
    tier_damage_settle(b, l);
    if (!l->partition->topic->view->tiering.on && row.root.size_bytes == 0)
        l->sweep_ms = min_i64(l->sweep_ms, b->now_ms); /* before the row is removed */
    tier_proposal_end(b, l);
    tier_attach_reset(b, l);
    tier_uploads_settle(b, l);
    tier_wake(b, l);
}

/* ---- the request ---- */

/* A proposal that is still there was rejected or, after an error, may yet be committed. In that
 * case only the same one may be sent, or two manifests would have one version. */
static void answered(struct broker *b, struct request_row *row, uint32_t part,
                     const struct result *r)
{
    struct tiering *all = b->partitions.tiering;
    (void)row;
    (void)part;
    all->is_sent = false;
    all->has_ready = all->is_due = true;
    /* In writ dev, the pause would delay the next reset. */
    int64_t pause_ms = b->view->development ? 0 : TIER_COMMIT_PAUSE_MS;
    all->commit_again_ms = b->now_ms + (r->code ? TIER_TICK_MS : pause_ms);
    for (struct tier_leader *l = TAILQ_FIRST(&all->leaders); l; l = TAILQ_NEXT(l, link)) {
        if (l->proposal.state != PROPOSAL_SENT)
            continue;
        const struct view_topic *t = l->partition->topic->view;
        l->proposal.state = PROPOSAL_READY;
        if (r->code == ERR_OK && l->proposal.topic_version != t->version)
            tier_proposal_end(b, l);
    }
}

static size_t collect(struct broker *b, struct request_tier_item *out, size_t max)
{
    struct tiering *all = b->partitions.tiering;
    size_t n = 0;
    for (struct tier_leader *l = TAILQ_FIRST(&all->leaders); l && n < max;
         l = TAILQ_NEXT(l, link)) {
        const struct partition *p = l->partition;
        if (l->proposal.state != PROPOSAL_READY)
            continue;
        if (out) {
            l->proposal.state = PROPOSAL_SENT;
            out[n] = (struct request_tier_item){.topic = p->topic->id,
                                                .partition = p->index,
                                                .leader_epoch = p->leader_epoch,
                                                .topic_version = l->proposal.topic_version,
                                                .removes = l->proposal.removes_row,
                                                .row = l->proposal.manifest.row};
        }
        n++;
    }
    return n;
}

int64_t tier_commit_deadline_ms(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    return all->has_ready && !all->is_sent ? all->commit_again_ms : INT64_MAX;
}

void tier_commit_step(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    if (tier_commit_deadline_ms(b) > b->now_ms)
        return;
    size_t n = collect(b, NULL, REQUEST_TIER_ITEMS_MAX);
    all->has_ready = false;
    if (n == 0 && !tier_marker_offer(b) && !all->purge.is_finished && !all->purge.has_obsolete)
        return;
    struct request *r = request_new(REQUEST_TIER);
    struct request_tier_item *item = arena_zalloc(&r->arena, n + 1, sizeof *item);
    struct topic_id *purged = arena_alloc(&r->arena, sizeof *purged);
    *purged = all->purge.topic;
    r->tier = (struct request_tier){.item = item,
                                    .n = collect(b, item, n),
                                    .sender_id = b->config.node_id,
                                    .sender_epoch = b->broker_epoch,
                                    .store_id = tier_marker_offer(b),
                                    .purged = purged,
                                    .purged_n = all->purge.is_finished};
    /* If the request fails, the next pass finds both again. */
    all->purge.is_finished = false;
    all->purge.has_obsolete = false;
    all->is_sent = catalogue_ask(b, r, NULL, 0, answered);
    if (!all->is_sent)
        answered(b, NULL, 0, &(struct result){.code = ERR_LIMIT});
}
