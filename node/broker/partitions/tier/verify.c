#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

enum { VERIFY_STEP = 64 }; /* partitions, gaps and downloads that one step begins */

bool tier_verify_is_running(const struct broker *b)
{
    const struct tier_verify *v = &b->partitions.tiering->verify;
    for (size_t i = 0; i < TIER_VERIFY_DOWNLOADS; i++)
        if (!tier_probe_is_idle(&v->probe[i]))
            return true;
    return v->at < v->n;
}

void tier_verify_request(struct broker *b, const struct topic_id *topic)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_verify *v = &all->verify;
    if (!tier_verify_is_running(b)) {
        v->at = v->n = 0;
        v->progress = (struct scrub_progress){0};
    }
    for (struct tier_leader *l = TAILQ_FIRST(&all->leaders); l; l = TAILQ_NEXT(l, link)) {
        if ((topic && memcmp(topic, &l->partition->topic->id, sizeof *topic) != 0) ||
            l->row.start == l->row.end || l->awaits_verify)
            continue;
        l->awaits_verify = true;
        l->renews_root = l->row.root.size_bytes > 0; /* the cache may have the last copy */
        l->needs_reindex |= l->damage.is_lost;       /* files may have been put back */
        tier_wake(b, l);
        MEM_ROOM(v->part, v->n, v->cap, 16);
        v->part[v->n++] =
            (struct tier_verified){.id = *plog_id(l->partition->log), .end = l->row.end};
        v->progress.total_bytes += (uint64_t)l->row.size_bytes;
    }
    all->strays.is_wanted = all->is_due = true;
}

static void give_up(struct tier_verify *v, const struct tier_leader *l, const char *why)
{
    v->progress.unreadable++;
    v->part[v->at].offset = INT64_MAX;
    log_event(LOG_WARN, "tier", "the scrub of a partition is incomplete",
              LOG_S("topic", l ? l->partition->topic->name : SLICE_LIT("")),
              LOG_I("partition", v->part[v->at].id.partition), LOG_T("why", why));
}

static void verified(struct broker *b, struct tier_probe *probe, const struct tier_op *op)
{
    struct tier_verify *v = &b->partitions.tiering->verify;
    if (probe->entry.level == TIER_LEVEL_PIECE)
        v->progress.done_bytes += probe->entry.block_bytes;
    if (op->status == TIER_OK || probe->is_lost)
        return;
    if (v->at < v->n && memcmp(&v->part[v->at].id, &probe->partition, sizeof probe->partition) == 0)
        give_up(v, tier_leader_by_id(b, &probe->partition), op->message);
    else
        v->progress.unreadable++;
}

/* Takes one step in the current partition. Returns false if it has to wait. */
static bool advance(struct broker *b, struct tier_leader *l, struct tier_probe *probe)
{
    struct tier_verify *v = &b->partitions.tiering->verify;
    struct tier_verified *part = &v->part[v->at];
    struct tier_place place;
    struct tier_asker a;
    part->offset = max_i64(part->offset, l->row.start);
    tier_asker_init(&a, b, l->partition);
    struct tier_query query = {.offset = part->offset, .least_ms = INT64_MIN};
    enum tier_result result = tier_find(&a.source, &l->row, query, &place);
    const struct tier_damage *d = tier_damage_from(l, part->offset);
    probe->done = verified;
    if (result == TIER_FOUND && !place.is_gap && part->footer_end < place.object.end) {
        part->footer_end = place.object.end;
        tier_ahead_footers(b, l->partition, place.object.end, part->end, TIER_VERIFY_DOWNLOADS);
        tier_probe_begin(b, probe, l, &place.object, &place.object);
    } else if (result == TIER_FOUND) {
        part->offset = place.entry.end;
        if (!place.is_gap)
            tier_probe_begin(b, probe, l, &place.entry, &place.object);
    } else if (result == TIER_NONE) {
        part->offset = part->end;
    } else if (d && d->first <= part->offset && tier_cache_is_lost(b, l->partition, part->offset)) {
        part->offset = d->end;
    } else if (result == TIER_FAILED) {
        give_up(v, l, tier_cache_failure(b, l->partition));
    } else {
        return false;
    }
    return true;
}

static void part_end(struct broker *b, struct tier_leader *l)
{
    struct tier_verify *v = &b->partitions.tiering->verify;
    if (l)
        l->awaits_verify = false;
    v->at++;
}

/* Which records are lost is known only after the rebuild that a damaged file causes. */
static bool awaits_result(const struct broker *b, const struct tier_leader *l)
{
    const struct tier_verify *v = &b->partitions.tiering->verify;
    if (l->needs_reindex)
        return tier_is_usable(b) && !tier_store_keeps_failing(b);
    for (size_t i = 0; i < TIER_VERIFY_DOWNLOADS; i++)
        if (v->part[v->at].offset >= v->part[v->at].end && !tier_probe_is_idle(&v->probe[i]))
            return true;
    return false;
}

/* Its downloads, and the cache's, have it called again. So does every tick. */
void tier_verify_step(struct broker *b)
{
    struct tier_verify *v = &b->partitions.tiering->verify;
    struct tier_probe *probe = v->probe;
    for (int i = 0; i < VERIFY_STEP && v->at < v->n; i++) {
        struct tier_leader *l = tier_leader_by_id(b, &v->part[v->at].id);
        while (probe < v->probe + TIER_VERIFY_DOWNLOADS && !tier_probe_is_idle(probe))
            probe++;
        if (l && awaits_result(b, l))
            return;
        if (l && l->needs_reindex && v->part[v->at].offset != INT64_MAX)
            give_up(v, l, "the store fails while its manifest is rebuilt");
        else if (v->part[v->at].offset >= v->part[v->at].end)
            part_end(b, l);
        else if (!l || !tier_is_usable(b))
            give_up(v, l, l ? "this node has not found the store" : "its leader has changed");
        else if (probe == v->probe + TIER_VERIFY_DOWNLOADS || !advance(b, l, probe))
            return;
    }
}

void tier_verify_free(struct broker *b)
{
    struct tier_verify *v = &b->partitions.tiering->verify;
    for (size_t i = 0; i < TIER_VERIFY_DOWNLOADS; i++)
        tier_call_cancel(b, &v->probe[i].call);
    mem_free(v->part);
}
