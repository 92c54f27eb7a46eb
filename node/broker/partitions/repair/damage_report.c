#include "broker/damage.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/repair/scrub.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/steps.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/minmax.h"

#include <stdio.h>

/* Iterates over replicas with known or suspected damage. Start with NULL; returns NULL at the
 * end. */
static struct partition *next_damaged(const struct broker *b, const struct partition *p)
{
    struct plog *log = b->partitions.repairs->any ? store_next(b->store, p ? p->log : NULL) : NULL;
    while (log && !(plog_user(log) && plog_has_damage(log)))
        log = store_next(b->store, log);
    return log ? plog_user(log) : NULL;
}

static int64_t first_of(const struct partition *p, const struct plog_damage *d)
{
    int64_t start = plog_start_offset(p->log);
    return d->first > start ? d->first : start;
}

/* The leader has all replicas drop such a range, or its tiered part (tier/retain.c). */
static bool is_tiered(const struct partition *p, const struct plog_damage *d)
{
    return first_of(p, d) < repair_tiered_end(p);
}

static enum damage_state state_of(const struct partition *p, const struct plog_damage *d)
{
    return d->marks.state == DAMAGE_LOST && is_tiered(p, d) ? DAMAGE_WAITING : d->marks.state;
}

static const char *why_of(const struct partition *p, const struct plog_damage *d)
{
    if (d->marks.state == DAMAGE_LOST && is_tiered(p, d))
        return "readers get them from the tier, and the replicas have yet to drop them";
    return d->marks.state == DAMAGE_WAITING ? p->repair.why : NULL;
}

/* ---- status and metrics ---- */

struct replica_damage {
    struct offset_list lost, pending;
    uint64_t ranges, lost_ranges;
    bool waits;
    bool is_needed; /* the tier lacks some of them */
};

static struct replica_damage damage_of(const struct partition *p)
{
    struct replica_damage all = {0};
    for (const struct plog_damage *d = plog_damage_from(p->log, 0); d;
         d = plog_damage_from(p->log, d->next)) {
        bool lost = state_of(p, d) == DAMAGE_LOST;
        offset_list_add(lost ? &all.lost : &all.pending, first_of(p, d), d->next);
        all.ranges++;
        all.lost_ranges += lost;
        all.waits |= d->marks.state == DAMAGE_WAITING;
        all.is_needed |= d->next > repair_tiered_end(p);
    }
    return all;
}

static void alarm_of(const struct partition *p, const struct replica_damage *d, struct alarms *out)
{
    char offsets[OFFSET_LIST_TEXT];
    struct slice name = view_topic_name(p->topic->view);
    const struct offset_list *l = d->lost.n ? &d->lost : &d->pending;
    offset_list_text(l, offsets);
    if (d->lost.n)
        ALARM_RAISE(DAMAGE_LOST, out, offsets, SLICE_FMT(name), p->index, SLICE_FMT(name), p->index,
                    (long long)l->range[0].first, (long long)l->range[0].next - 1);
    else if (d->pending.n && !d->is_needed)
        ALARM_RAISE(DAMAGE_TIERED, out, offsets, SLICE_FMT(name), p->index);
    else if (d->pending.n && d->waits)
        ALARM_RAISE(DAMAGE_WAITING, out, offsets, SLICE_FMT(name), p->index,
                    p->repair.why ? p->repair.why : "they are being repaired");
    else if (d->pending.n)
        ALARM_RAISE(DAMAGE_REPAIRING, out, offsets, SLICE_FMT(name), p->index);
    else
        ALARM_RAISE(DAMAGE_SUSPECTED, out, SLICE_FMT(name), p->index);
}

void broker_damage(struct broker *b, struct damage_summary *out, struct alarms *alarms)
{
    const struct repairs *r = b->partitions.repairs;
    size_t replicas = 0;
    out->ranges = out->lost_ranges = 0;
    alarms_free(alarms);
    out->found = r->found;
    out->repaired = r->repaired;
    out->skipped = r->skipped;
    out->scrubbed_ms = b->partitions.scrubber->completed_ms;
    for (const struct partition *p = NULL; (p = next_damaged(b, p)); replicas++) {
        struct replica_damage d = damage_of(p);
        out->ranges += d.ranges;
        out->lost_ranges += d.lost_ranges;
        if (replicas < DAMAGE_ALARMS_MAX)
            alarm_of(p, &d, alarms);
    }
    if (replicas > DAMAGE_ALARMS_MAX)
        ALARM_RAISE(DAMAGE_MORE, alarms, replicas - DAMAGE_ALARMS_MAX);
}

void broker_damage_metrics(const struct broker *b, struct metric_set *out)
{
    const struct repairs *r = b->partitions.repairs;
    const struct scrubber *s = b->partitions.scrubber;
    uint64_t ranges = 0, lost = 0, left = 0;
    for (const struct partition *p = NULL; (p = next_damaged(b, p));) {
        struct replica_damage d = damage_of(p);
        ranges += d.ranges;
        lost += d.lost_ranges;
    }
    for (int kind = 0; kind < SCRUB_KINDS; kind++)
        if (s->pass[kind])
            left += scrub_progress(s->pass[kind]).total_bytes -
                    scrub_progress(s->pass[kind]).done_bytes;
#include "broker/partitions/repair/damage_metrics.def"
}

/* ---- the admin API ---- */

static void put_range(const struct broker *b, struct json_writer *w, const struct partition *p,
                      const struct plog_damage *d)
{
    static const char *const states[] = {
        [DAMAGE_FOUND] = "repairing", [DAMAGE_WAITING] = "waiting", [DAMAGE_LOST] = "lost"};
    char path[DISK_PATH_MAX];
    plog_path_at(p->log, d->first, path);
    json_begin_object(w);
    json_member_int(w, "node", b->config.node_id);
    json_member_text(w, "topic", view_topic_name(p->topic->view));
    json_member_int(w, "partition", p->index);
    json_member_int(w, "first_offset", first_of(p, d));
    json_member_int(w, "last_offset", d->next - 1);
    json_member_cstr(w, "state", states[state_of(p, d)]);
    json_member_bool(w, "skipping",
                     d->marks.skip != DAMAGE_KEEP ||
                         (p->tier && p->tier->drop_end > first_of(p, d)));
    json_member_cstr(w, "why", why_of(p, d));
    json_member_cstr(w, "file", path);
    json_member_int(w, "position", d->position);
    json_member_int(w, "size_bytes", d->end - d->position);
    json_end_object(w);
}

static void put_tiered_range(const struct broker *b, struct json_writer *w,
                             const struct tier_leader *l, const struct tier_damage *d)
{
    const struct tier_entry *lost = d->status == TIER_MISSING ? &d->object : &d->entry;
    bool is_file = d->status == TIER_MISSING;
    int32_t absent = tier_skip_absent_replica(l->partition);
    char name[TIER_NAME_MAX], why[TIER_MESSAGE_MAX + 80];
    tier_name(l->prefix, &d->object, false, name);
    (void)snprintf(why, sizeof why, "%s; node %d is out of sync, and may have the records",
                   d->message, absent);
    json_begin_object(w);
    json_member_int(w, "node", b->config.node_id);
    json_member_text(w, "topic", view_topic_name(l->partition->topic->view));
    json_member_int(w, "partition", l->partition->index);
    json_member_int(w, "first_offset", d->first);
    json_member_int(w, "last_offset", d->end - 1);
    json_member_cstr(w, "state", "lost");
    json_member_bool(w, "skipping", d->skip != TIER_SKIP_NO);
    if (d->skip != TIER_SKIP_NO)
        json_member_cstr(w, "why", tier_skip_obstacle(b));
    else
        json_member_cstr(w, "why", absent >= 0 ? why : d->message);
    json_member_cstr(w, "file", name);
    json_member_int(w, "position", is_file ? 0 : lost->position);
    json_member_int(w, "size_bytes", (int64_t)lost->block_bytes + (is_file ? lost->position : 0));
    json_member_bool(w, "tier", true);
    json_end_object(w);
}

static void put_scrub(struct json_writer *w, const struct broker *b)
{
    const struct scrubber *s = b->partitions.scrubber;
    const struct scrub *pass = s->pass[SCRUB_REQUESTED];
    struct scrub_progress progress = pass ? scrub_progress(pass) : s->last;
    bool verifies = tier_verify_is_running(b);
    if (verifies || s->with_tier) {
        struct scrub_progress tier = b->partitions.tiering->verify.progress;
        bool is_complete = !verifies && tier.unreadable == 0;
        progress.done_bytes +=
            is_complete || tier.done_bytes > tier.total_bytes ? tier.total_bytes : tier.done_bytes;
        progress.total_bytes += tier.total_bytes;
        progress.unreadable += tier.unreadable;
    }
    json_name(w, "scrub");
    json_begin_object(w);
    json_member_bool(w, "running", pass || s->requested || verifies);
    json_member_int(w, "done_bytes", (int64_t)progress.done_bytes);
    json_member_int(w, "total_bytes", (int64_t)progress.total_bytes);
    json_member_int(w, "unreadable_files", (int64_t)progress.unreadable);
    json_member_bool(w, "background", s->pass[SCRUB_BACKGROUND] != NULL);
    json_member_time_if(w, "completed", s->completed_ms != 0, s->completed_ms);
    json_end_object(w);
}

void broker_damage_json(struct broker *b, struct bytes *out)
{
    const struct repairs *r = b->partitions.repairs;
    struct json_writer w;
    int64_t ranges = 0;
    bool examining = false;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "node", b->config.node_id);
    json_name(&w, "ranges");
    json_begin_array(&w);
    for (const struct partition *p = NULL; (p = next_damaged(b, p));) {
        examining |= plog_has_suspicion(p->log);
        for (const struct plog_damage *d = plog_damage_from(p->log, 0); d;
             d = plog_damage_from(p->log, d->next))
            if (ranges++ < BROKER_DAMAGE_LISTED)
                put_range(b, &w, p, d);
    }
    const struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    for (; l; l = TAILQ_NEXT(l, link))
        for (size_t i = 0; i < l->damages_n; i++)
            if (l->damages[i].is_lost && ranges++ < BROKER_DAMAGE_LISTED)
                put_tiered_range(b, &w, l, &l->damages[i]);
    json_end_array(&w);
    json_member_int(&w, "ranges_total", ranges);
    json_member_bool(&w, "examining", examining);
    json_member_int(&w, "found", (int64_t)r->found);
    json_member_int(&w, "repaired", (int64_t)r->repaired);
    json_member_int(&w, "skipped", (int64_t)r->skipped);
    put_scrub(&w, b);
    json_end_object(&w);
}

static void attempt_now(struct broker *b, struct partition *p)
{
    p->repair.again_ms = p->repair.at = p->repair.attempts = 0;
    p->repair.rechecked = false;
    b->partitions.repairs->wake_ms = b->now_ms;
}

int broker_scrub(struct broker *b, struct slice topic, struct err *err)
{
    const struct topic_row *t = topic.n ? topic_by_name(b, topic) : NULL;
    if (topic.n && !t)
        return err_set(err, ERR_NOT_FOUND, "topic %.*s does not exist", SLICE_FMT(topic));
    scrub_request(b, t ? &t->id : NULL);
    b->partitions.scrubber->with_tier = tier_verify_is_running(b);
    for (struct partition *p = NULL; (p = next_damaged(b, p));)
        attempt_now(b, p);
    return 0;
}

void broker_scrub_tier(struct broker *b, struct slice topic)
{
    const struct topic_row *t = topic.n ? topic_by_name(b, topic) : NULL;
    b->partitions.scrubber->with_tier = true;
    if (t || !topic.n)
        tier_verify_request(b, t ? &t->id : NULL);
}

int broker_offer_copies(struct broker *b, struct slice topic, int32_t partition,
                        struct slice batches, struct err *err)
{
    const struct topic_row *t = topic_by_name(b, topic);
    struct partition *p = t ? repair_partition(b, &t->id, partition) : NULL;
    if (!p)
        return err_set(err, ERR_NOT_FOUND, "this node has no replica of the partition");
    int code = gather_offer(b, p, batches, err);
    if (code == 0)
        attempt_now(b, p);
    return code;
}

uint64_t broker_skip_damage(struct broker *b, const struct damage_skip_request *request)
{
    const struct topic_row *t = topic_by_name(b, request->topic);
    struct partition *p = t ? repair_partition(b, &t->id, request->partition) : NULL;
    bool skips_tiered = p && p->tier && (request->force || tier_skip_absent_replica(p) < 0);
    uint64_t n = skips_tiered ? tier_skip_request(b, p->tier, request->first, request->last) : 0;
    for (const struct plog_damage *d = p ? plog_damage_from(p->log, request->first) : NULL;
         d && d->next - 1 <= request->last; d = plog_damage_from(p->log, d->next)) {
        struct damage_marks marks = d->marks;
        if (first_of(p, d) < request->first || (marks.state != DAMAGE_LOST && !request->force))
            continue;
        if (is_tiered(p, d)) { /* empty batches would hide the records that the tier has */
            if (p->tier)
                p->tier->drop_end = min_i64(d->next, repair_tiered_end(p));
            continue;
        }
        marks.skip = request->force ? DAMAGE_SKIP_ALWAYS : DAMAGE_SKIP_IF_LOST;
        plog_damage_mark(p->log, d->first, marks);
        n++;
    }
    if (!n)
        return 0;
    b->partitions.repairs->skipper = *request->caller;
    snprintf(b->partitions.repairs->skip_reason, sizeof b->partitions.repairs->skip_reason, "%.*s",
             SLICE_FMT(request->reason));
    attempt_now(b, p);
    return n;
}
