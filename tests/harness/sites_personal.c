/* What --erase and --masks play at a pair of sites. The operator of whichever site is the primary
 * erases arbitrary records, and stands in for the tracers. */
#include "harness/erasing.h"
#include "harness/guest.h"
#include "harness/sites.h"
#include "harness/tiered.h"
#include "harness/workload.h"

#include "catalogue/erasure/erasures.h"

#include <inttypes.h>
#include <stdio.h>

enum { ASK_ONE_IN = 20, ERASE_ONE_IN = 8, RECORD_ONE_IN = 25, RANGES_MAX = 16 };

bool erasing_pair_summarizes;

static void choose_summaries(struct cluster *c)
{
    if (c->site == 0)
        erasing_pair_summarizes = erasing_summarizes(c);
}

static void end_summaries(struct cluster *c)
{
    (void)c;
    erasing_pair_summarizes = false;
}

/* ---- Requests ---- */

static const struct partition *leading_replica(const struct cluster *c, enum site_place place)
{
    const struct view_topic *t = site_topic(c, place);
    int32_t index = site_places[place].partition;
    const struct partition *p = t ? site_replica(c, t->partition[index].leader, t, index) : NULL;
    return p && p->lead && p->leader_epoch == t->partition[index].leader_epoch ? p : NULL;
}

/* As a search would find them: committed, above the log start, and in ascending order. */
static struct erasure_partition choose_records(struct cluster *c, const struct partition *p,
                                               struct request *r)
{
    struct erased_range *range = arena_zalloc(&r->arena, RANGES_MAX, sizeof *range);
    size_t first = RANGES_MAX;
    for (struct site_entry *e = site_entry_before(p, p->high_watermark);
         e && e->offset >= partition_start(p) && first > 0; e = e->parent) {
        if (!e->tag || e->erasure || !sites_one_in(c, RECORD_ONE_IN))
            continue;
        e->erasure = sites->erasures;
        range[--first] = (struct erased_range){.first = e->offset,
                                               .last = e->offset,
                                               .leader_epoch = e->append->epoch,
                                               .min_timestamp = e->time_ms,
                                               .max_timestamp = e->time_ms};
    }
    return (struct erasure_partition){.partition = p->index,
                                      .end = p->high_watermark,
                                      .records = (int64_t)(RANGES_MAX - first),
                                      .range = range + first,
                                      .range_n = RANGES_MAX - first};
}

static void request_erasure(struct cluster *c)
{
    const struct partition *p =
        leading_replica(c, site_read_places[cluster_random(c, SITES_READ_PLACES)]);
    if (!p)
        return;
    struct request *r = request_new(REQUEST_ERASE);
    struct erasure_partition *found = arena_alloc(&r->arena, sizeof *found);
    struct erasure_topic *topic = arena_alloc(&r->arena, sizeof *topic);
    sites->erasures++;
    *found = choose_records(c, p, r);
    *topic =
        (struct erasure_topic){.id = p->topic->view->id, .partition = found, .partitions_n = 1};
    r->erasure = (struct request_erasure){.topic = topic, .topics_n = 1, .has_digest = true};
    cluster_trace(c, "the operator erases %zu records of %.*s/%d", found->range_n,
                  SLICE_FMT(p->topic->name), p->index);
    sites_submit(c, r);
}

static void finish_erasures(struct cluster *c, const struct view *v)
{
    const struct view_erasure *e;
    for (size_t i = 0; (e = view_pending_erasure(v, i)); i++) {
        if (view_erasure_state(v, e) != ERASURE_CHECKING || e->is_checked)
            continue;
        struct request *r = request_new(REQUEST_ERASURE_EXTEND); /* the last search is clean */
        r->erasure = (struct request_erasure){.id = e->id, .sequence = e->sequence};
        sites_submit(c, r);
    }
}

static void play_erasures(struct cluster *c)
{
    if (!sites->has_started || !sites_one_in(c, ASK_ONE_IN))
        return;
    if (!c->ending && sites->site[c->site].status.role == SITE_PRIMARY &&
        sites_one_in(c, ERASE_ONE_IN))
        request_erasure(c);
    const struct view *v = catalogue_view(c->truth);
    finish_erasures(c, v);
    erasing_review_discarded(c);
    if (c->leader >= 0 && c->node[c->leader].serving && node_runs(c, &c->node[c->leader]))
        erasing_confirm_for_tracers(c, v);
    view_unref(v);
}

/* ---- Checks ---- */

static void note_range(struct cluster *c, struct site_log *log, const struct erased_range *range)
{
    for (int64_t offset = range->first; offset <= range->last; offset++) {
        struct site_entry *e = site_entry_at(log, offset, range->leader_epoch);
        if (!e || !e->erasure) { /* 112 */
            cluster_violation(c, "site %c erases offset %" PRId64 ", which no request has named",
                              'A' + c->site, offset);
            return;
        }
        int64_t *erased = &e->erased[c->site];
        *erased = *erased ? min_i64(*erased, range->sequence) : range->sequence;
        workload_took_effect(c, MODE_erase);
    }
}

static void note_erased(struct cluster *c)
{
    for (int i = 0; i < SITES_READ_PLACES; i++) {
        const struct view_topic *t = site_topic(c, site_read_places[i]);
        int32_t index = site_places[site_read_places[i]].partition;
        const struct partition_erasures *e = t ? view_erased(t, index) : NULL;
        for (size_t k = 0; e && k < e->range_n; k++)
            note_range(c, site_log_of(t, index), &e->range[k]);
    }
}

/* 115 */
static bool erasures_are_done(struct cluster *c, char *why, size_t size)
{
    (void)snprintf(why, size, "an erasure is not done");
    return !view_pending_erasure(site_view(c), 0) && !view_pending_erasure(site_view(c->other), 0);
}

/* A record that was sent again after a failover has several entries, of which one may be erased. */
static void check_object(struct cluster *c, const struct sim_object *o)
{
    for (struct slice rest = buf_bytes(o->body); rest.n > 0; rest = slice_from(rest, 1)) {
        struct slice tag = rest;
        if (!slice_take(&tag, "tag#"))
            continue;
        const struct site_entry *e =
            sites->record[slice_take_int(&tag, SITES_TAGS_MAX - 1)].entries;
        if (e && !e->repeats && site_entry_is_erased(e)) /* 172 */
            cluster_violation(c, "the store of site %c has the erased offset %" PRId64 " in %s",
                              'A' + c->site, e->offset, strrchr(o->name, '/'));
    }
}

static void check_stores(struct cluster *c)
{
    for (int site = 0; c->tiered && site < SITES; site++) {
        const struct sim_store *store = &sites->site[site].cluster->tiered->store.objects;
        for (size_t i = 0; i < store->n; i++)
            if (store->object[i]->body && !store->object[i]->is_lost)
                check_object(sites->site[site].cluster, store->object[i]);
    }
}

const struct workload workload_erase_in_pair = {
    .open = choose_summaries,
    .tick = play_erasures,
    .committed = note_erased,
    .is_done = erasures_are_done,
    .check_end = check_stores,
    .close = end_summaries,
};

/* ---- Masks. The operator of the sites adds the mask, and the readers check it. ---- */

static void turn_access_on(struct cluster *c)
{
    if (!c->ending && sites_one_in(c, ASK_ONE_IN))
        (void)access_turn_on(c);
}

const struct workload workload_masks_in_pair = {.tick = turn_access_on};
