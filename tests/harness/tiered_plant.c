#include "harness/tiered_plant.h"
#include "harness/cluster_plant.h"

#include "base/minmax.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/tier/state.h"
#include "decide/tier/tier.h"

const struct cluster_plant tier_plants[] = {
    {PLANT_TRIM_BEFORE_COMMIT, "88", "local records are removed before their upload is committed"},
    {PLANT_STALE_LEADER_COMMITS, "90", "the catalogue accepts the row of a deposed leader"},
    {PLANT_SWEEP_TAKES_UNCOMMITTED, "89", "a sweep deletes files that await their commit"},
    {PLANT_DOWNLOAD_NOT_VERIFIED, "87", "downloads are not verified"},
    {PLANT_PRODUCERS_NOT_PASSED, "91", "a new replica does not get the state of the producers"},
    {PLANT_RETENTION_TAKES_TOO_MUCH, "92", "the tier keeps half of what retention promises"},
    {PLANT_REMOVED_TOPIC_FORGOTTEN, "93", "the objects of a deleted topic stay"},
    {PLANT_TIME_LOOKUP_IS_LOCAL, "87", "a time is looked up only in the local log"},
    {PLANT_NO_ABORTED_LIST, "23", "objects do not list their aborted transactions"},
    {PLANT_NOT_ALIGNED, "87", "a replica that is elected uncleanly keeps its shorter log"},
    {PLANT_UPLOAD_NOT_READ_BACK, "89", "an upload is committed without being read back"},
    {PLANT_TRIM_WITHOUT_READ_BACK, "134", "local records go without a look at their object"},
    {PLANT_REBUILD_IGNORES_LISTING, "134", "a rebuild does not use the objects of the listing"},
    {PLANT_REBUILD_FORGETS_ERASURES, "135", "a rebuild takes replaced objects for erased ones"},
    {0},
};

static bool tier_planted(enum tier_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(void, tier_trim, struct broker *b, struct tier_leader *l)
{
    const struct tier_upload *u = TAILQ_FIRST(&l->uploads);
    __real_tier_trim(b, l);
    if (tier_planted(PLANT_TRIM_BEFORE_COMMIT) && u && u->is_stored && l->row.version)
        start_wish(b, l->partition, min_i64(u->entry.end, l->wanted_end));
}

WRAPPED(void, decide_tier, struct plan *p)
{
    struct request_tier *asked = (struct request_tier *)&p->r->tier;
    const struct view_topic *t = asked->n ? view_topic_by_id(p->v, &asked->item->topic) : NULL;
    const struct view_partition *v =
        t && !t->deleted ? &t->partition[asked->item->partition] : NULL;
    if (tier_planted(PLANT_STALE_LEADER_COMMITS) && v && v->leader > 0) {
        ((struct request_tier_item *)asked->item)->leader_epoch = v->leader_epoch;
        asked->sender_id = v->leader;
        asked->sender_epoch = view_node_by_id(p->v, v->leader)->broker_epoch;
    }
    __real_decide_tier(p);
}

/* The sweep takes each name for one of an earlier leader, until it searches the manifest. */
WRAPPED(bool, tier_name_parse, struct slice name, struct tier_entry *out)
{
    bool is_valid = __real_tier_name_parse(name, out);
    out->leader_epoch -= tier_planted(PLANT_SWEEP_TAKES_UNCOMMITTED);
    return is_valid;
}

WRAPPED(enum tier_result, tier_needs, const struct tier_source *source,
        const struct partition_tier *row, const struct tier_entry *name)
{
    struct tier_entry exact = *name;
    exact.leader_epoch += tier_planted(PLANT_SWEEP_TAKES_UNCOMMITTED);
    return __real_tier_needs(source, row, &exact);
}

WRAPPED(void, tier_op_verify, struct tier_op *op)
{
    if (!tier_planted(PLANT_DOWNLOAD_NOT_VERIFIED))
        __real_tier_op_verify(op);
}

WRAPPED(void, txn_encode_before, const struct txn_producers *t, int64_t offset, size_t max_bytes,
        struct bytes *out)
{
    if (!tier_planted(PLANT_PRODUCERS_NOT_PASSED))
        __real_txn_encode_before(t, offset, max_bytes, out);
}

WRAPPED(enum tier_result, tier_manifest_next, const struct tier_source *source,
        const struct partition_tier *row, const struct tier_change *change,
        struct tier_manifest *out)
{
    struct tier_change made = *change;
    if (tier_planted(PLANT_RETENTION_TAKES_TOO_MUCH) && made.retention.keep_bytes > 0)
        made.retention.keep_bytes /= 2;
    struct tier_rebuilt rebuilt = change->rebuilt ? *change->rebuilt : (struct tier_rebuilt){0};
    if (tier_planted(PLANT_REBUILD_FORGETS_ERASURES) && change->rebuilt) {
        rebuilt.erased = row->erased;
        made.rebuilt = &rebuilt;
    }
    return __real_tier_manifest_next(source, row, &made, out);
}

WRAPPED(void, tier_sweep_step, struct broker *b, bool is_tick)
{
    if (tier_planted(PLANT_REMOVED_TOPIC_FORGOTTEN))
        b->partitions.tiering->strays =
            (struct tier_strays){.next_ms = INT64_MAX, .is_listed = true};
    __real_tier_sweep_step(b, is_tick);
    if (tier_planted(PLANT_REMOVED_TOPIC_FORGOTTEN) && b->view->tier_purges_n > 0) {
        b->partitions.tiering->purge.topic = b->view->tier_purge->topic;
        b->partitions.tiering->purge.is_finished = b->partitions.tiering->has_ready = true;
    }
}

WRAPPED(enum tier_result, partition_find_time, struct broker *b, struct partition *p, int64_t ms,
        struct partition_time *out)
{
    if (!tier_planted(PLANT_TIME_LOOKUP_IS_LOCAL))
        return __real_partition_find_time(b, p, ms, out);
    return plog_find_time(b->store, p->log, ms, &out->offset, &out->timestamp_ms, NULL)
               ? TIER_FAILED
               : TIER_FOUND;
}

WRAPPED(void, tier_section_write, struct bytes *out, uint32_t tag, struct slice content)
{
    if (tag != TIER_SECTION_ABORTED || !tier_planted(PLANT_NO_ABORTED_LIST))
        __real_tier_section_write(out, tag, content);
}

WRAPPED(bool, tier_log_is_misaligned, const struct partition *p)
{
    return !tier_planted(PLANT_NOT_ALIGNED) && __real_tier_log_is_misaligned(p);
}

WRAPPED(struct tier_op *, tier_put_file, const char *prefix, const struct tier_entry *entry,
        bool is_copy, struct buf *body)
{
    struct tier_op *op = __real_tier_put_file(prefix, entry, is_copy, body);
    op->size_bytes = tier_planted(PLANT_UPLOAD_NOT_READ_BACK) ? 0 : op->size_bytes;
    return op;
}

WRAPPED(int64_t, tier_read_back, struct broker *b, struct tier_leader *l, int64_t wanted)
{
    return tier_planted(PLANT_TRIM_WITHOUT_READ_BACK) && tier_is_usable(b)
               ? l->row.end
               : __real_tier_read_back(b, l, wanted);
}

WRAPPED(uint64_t, tier_cover, const struct tier_parts *known, const struct tier_names *objects,
        struct slice gaps, struct tier_parts *out)
{
    const struct tier_names none = {0};
    return __real_tier_cover(known, tier_planted(PLANT_REBUILD_IGNORES_LISTING) ? &none : objects,
                             gaps, out);
}
