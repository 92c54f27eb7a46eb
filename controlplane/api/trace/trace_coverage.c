/* Works out what a trace could not cover. */
#include "api/trace/trace.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/minmax.h"
#include "catalogue/features.h"
#include "catalogue/history/lost_history.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/history/skips.h"

/* From the best to the worst. */
enum coverage {
    COVERED,
    UNDECODABLE,
    TIER_LIMIT,
    TIMEOUT,
    TIER_STORE,
    DAMAGED,
    LEADER_MISSING,
    TIER_LEADER,
    UNAVAILABLE,
    COVERAGES
};

struct partition_gap {
    enum coverage coverage;
    int64_t until_ms; /* if positive, it concerns only earlier times */
};

static const struct {
    const char *reason, *detail;
} partition_gaps[COVERAGES] = {
    [UNDECODABLE] = {"undecodable", "some records cannot be decoded or have too many IDs, so their "
                                    "fields were not all searched"},
    [TIER_LIMIT] =
        {"tier-limit",
         "the search of tiered records reached its limit: narrow it with --since and --until"},
    [TIER_STORE] = {"tier-store", "the tier store did not return some records: see writ status"},
    [TIER_LEADER] = {"tier-leader",
                     "only the leader searches tiered records, and it did not respond"},
    [TIMEOUT] = {"timeout", "the search ran out of time, because the index is still being built "
                            "or too many records have this ID"},
    [DAMAGED] = {"damaged", "some records are damaged on all replicas that responded"},
    [LEADER_MISSING] = {"leader-missing",
                        "only followers were searched, so the newest records may be missing"},
    [UNAVAILABLE] = {"unavailable", "no replica that has all records responded"},
};

static const struct {
    const char *reason, *detail;
} node_gaps[] = {
    {"ledger", "could not search all rejections"},
    {"ledger-dropped", "may have failed to record some rejections, duplicates or failed attempts"},
    {"ledger-expired", "has deleted rejections, duplicates or failed attempts that it recorded"},
    {"ledger-lost", "lacks rejections, duplicates or failed attempts from"},
    {"unread", "has denied writes without reading their records (see writ rejections)"},
    {"audit", "could not search the whole audit log"},
    {"logs", "could not search all log lines"},
    {"many-partitions", "could not search more partitions than are listed here"},
};

bool trace_may_read(const struct api_ctx *x, struct slice topic)
{
    return api_sees(x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, topic);
}

/* until_ms: if positive, the gap concerns only earlier times. */
static void put_gap_until(struct json_writer *w, const char *reason, int32_t node,
                          const char *detail, int64_t until_ms)
{
    json_begin_object(w);
    json_member_cstr(w, "reason", reason);
    if (node)
        json_member_int(w, "node", node);
    if (until_ms > 0)
        json_member_time(w, "until", until_ms);
    json_member_cstr(w, "detail", detail);
    json_end_object(w);
}

void trace_put_gap(struct json_writer *w, const char *reason, int32_t node, const char *detail)
{
    put_gap_until(w, reason, node, detail, 0);
}

struct survey {
    struct api_ctx *x;
    const struct api_part *part;
    const struct json_doc *doc;
    size_t n;
    int64_t now_ms;
    struct map gaps; /* key_of -> struct partition_gap */
    /* From when on any ledger keeps entries. 0: unknown, or the caller has chosen the times. */
    int64_t kept_from_ms;
    struct json_writer earlier; /* the array "earlier_gaps" */
    int64_t complete_from_ms;   /* the end of the last of them; 0: there is none */
    bool lacks_clearance;
};

/* Programs repeat a trace until not_covered is empty, so a loss in the past is not listed there. */
static void put_earlier_gap(struct survey *s, const char *reason, int32_t node, const char *detail,
                            int64_t until_ms)
{
    put_gap_until(&s->earlier, reason, node, detail, until_ms);
    if (until_ms > s->complete_from_ms)
        s->complete_from_ms = until_ms;
}

static void put_lost_history(struct survey *s, int64_t since_ms)
{
    struct lost_history lost = view_lost_history(s->x->view);
    bool of_records = lost.cause == LOST_BY_RESTORE || lost.cause == LOST_BY_RECOVERY;
    if (lost.time_ms <= since_ms)
        return;
    const char *detail = arena_printf(
        s->x->arena,
        "%s at %s: earlier %srejections, duplicates and failed attempts may be missing",
        lost_history_text(lost, s->x->arena), TIME_TEXT(lost.time_ms),
        of_records ? "records, " : "");
    put_earlier_gap(s, "history", lost.node, detail, lost.time_ms);
}

static void put_other_site(struct survey *s, int64_t since_ms)
{
    int64_t until_ms = view_other_site_until_ms(s->x->view, s->now_ms);
    if (until_ms > since_ms)
        put_earlier_gap(s, "site", 0,
                        arena_printf(s->x->arena,
                                     "rejections, duplicates, failed attempts and log lines from "
                                     "before %s may be at the other site: trace the ID there too",
                                     TIME_TEXT(until_ms)),
                        until_ms);
}

static struct slice key_of(struct arena *a, int32_t node, struct slice topic, int64_t partition)
{
    return slice_str(arena_printf(a, "%d/%.*s/%lld", node, SLICE_FMT(topic), (long long)partition));
}

/* A node may report one gap for its local records and one for the tiered ones. */
static void note_partition_gap(struct survey *s, struct slice key, struct slice reason,
                               int64_t until_ms)
{
    struct partition_gap *gap = arena_alloc(s->x->arena, sizeof *gap);
    const struct partition_gap *other = map_get(&s->gaps, key);
    *gap = (struct partition_gap){TIMEOUT, until_ms};
    for (enum coverage c = COVERED + 1; c < COVERAGES; c++)
        if (slice_eq_str(reason, partition_gaps[c].reason))
            gap->coverage = c;
    if (!other || other->coverage < gap->coverage)
        map_put(&s->gaps, key, gap);
}

static void read_gaps(struct survey *s, struct json_writer *w, size_t i)
{
    struct arena *a = s->x->arena;
    const struct json_doc *doc = &s->doc[i];
    int32_t node = s->part[i].node;
    uint32_t gaps = json_get(doc, 0, "gaps");
    TRACE_EACH(g, doc, gaps)
    {
        struct slice reason = trace_text(doc, g, "reason"), topic = trace_text(doc, g, "topic");
        int64_t until_ms = trace_number(doc, g, "until_ms");
        if (topic.n)
            note_partition_gap(s, key_of(a, node, topic, trace_number(doc, g, "partition")), reason,
                               until_ms);
        s->lacks_clearance |= slice_eq_str(reason, "clearance");
        if (slice_eq_str(reason, "ledger-time") && (!s->kept_from_ms || until_ms < s->kept_from_ms))
            s->kept_from_ms = until_ms;
        const char *when = until_ms > 0 ? arena_printf(a, " before %s", TIME_TEXT(until_ms)) : "";
        for (size_t k = 0; k < sizeof node_gaps / sizeof *node_gaps; k++) {
            if (!slice_eq_str(reason, node_gaps[k].reason))
                continue;
            const char *detail = arena_printf(a, "node %d %s%s", node, node_gaps[k].detail, when);
            if (until_ms > 0)
                put_earlier_gap(s, node_gaps[k].reason, node, detail, until_ms);
            else
                trace_put_gap(w, node_gaps[k].reason, node, detail);
        }
    }
}

static bool has_responded(const struct survey *s, int32_t node)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->part[i].node == node)
            return s->doc[i].n > 0;
    return false;
}

static struct partition_gap coverage_of(const struct survey *s, const struct view_topic *t,
                                        int32_t index)
{
    const struct view_partition *p = &t->partition[index];
    struct partition_gap best = {UNAVAILABLE, 0};
    for (int32_t i = 0; i < p->isr_n + p->elr_n; i++) {
        int32_t node = i < p->isr_n ? p->isr[i] : p->elr[i - p->isr_n];
        if (!has_responded(s, node))
            continue;
        const struct partition_gap *gap =
            s->gaps.n ? map_get(&s->gaps, key_of(s->x->arena, node, t->name, index)) : NULL;
        if (!gap)
            return (struct partition_gap){has_responded(s, p->leader) ? COVERED : LEADER_MISSING,
                                          0};
        best = gap->coverage < best.coverage ? *gap : best;
    }
    return best;
}

static void put_tier_limit(const struct survey *s, struct json_writer *w, int64_t until_ms)
{
    json_member_time(w, "until", until_ms);
    json_member_cstr(w, "detail",
                     arena_printf(s->x->arena,
                                  "the search of tiered records reached its limit: continue with "
                                  "--until %s, or narrow it with --since and --until",
                                  TIME_TEXT(until_ms)));
}

static void put_topic(const struct survey *s, struct json_writer *w, const struct view_topic *t)
{
    enum coverage *of = arena_zalloc(s->x->arena, (size_t)t->partitions_n + 1, sizeof *of);
    bool any[COVERAGES] = {false};
    int64_t until_ms = 0; /* of TIER_LIMIT */
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition_gap gap = coverage_of(s, t, i);
        of[i] = gap.coverage;
        if (of[i] == TIER_LIMIT)
            until_ms = max_i64(until_ms, gap.until_ms > 0 ? gap.until_ms : INT64_MAX);
        any[of[i]] = true;
    }
    if (t->internal) {
        if (any[UNAVAILABLE])
            trace_put_gap(w, "groups", 0, "no node that has the commits of some groups responded");
        return;
    }
    for (enum coverage c = COVERED + 1; c < COVERAGES; c++) {
        if (!any[c])
            continue;
        json_begin_object(w);
        json_member_cstr(w, "reason", partition_gaps[c].reason);
        json_member_text(w, "topic", t->name);
        json_name(w, "partitions");
        json_begin_array(w);
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (of[i] == c)
                json_put_int(w, i);
        json_end_array(w);
        if (c == TIER_LIMIT && until_ms < INT64_MAX)
            put_tier_limit(s, w, until_ms);
        else
            json_member_cstr(w, "detail", partition_gaps[c].detail);
        json_end_object(w);
    }
}

/* When the topic may last have lost acknowledged records; 0: never. */
static int64_t records_lost_ms(const struct view_topic *t)
{
    int64_t last_ms = 0;
    for (int32_t i = 0; t->history && i < t->partitions_n; i++) {
        struct partition_history h = view_history(t, i);
        if (h.n > 0 && h.change[h.n - 1].time_ms > last_ms)
            last_ms = h.change[h.n - 1].time_ms;
    }
    return last_ms;
}

/* Would the records from before that time be gone by now, and their rejections too? */
static bool loss_has_expired(const struct survey *s, const struct view_topic *t, int64_t lost_ms)
{
    return lost_ms < s->kept_from_ms && t->cleanup != CLEANUP_COMPACT && t->retention_ms >= 0 &&
           s->now_ms - lost_ms > t->retention_ms;
}

/* One element for all topics, because a restore changes the history of each. */
static void put_lost_records(struct survey *s, int64_t since_ms)
{
    struct api_ctx *x = s->x;
    struct slice name = SLICE_NULL;
    int64_t last_ms = 0;
    size_t n = 0;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        int64_t lost_ms = records_lost_ms(t);
        if (!lost_ms || lost_ms <= since_ms || t->internal || t->deleted ||
            loss_has_expired(s, t, lost_ms) || !trace_may_read(x, t->name))
            continue;
        n++;
        name = lost_ms > last_ms ? t->name : name;
        last_ms = lost_ms > last_ms ? lost_ms : last_ms;
    }
    if (n > 0)
        put_earlier_gap(s, "records-lost", 0,
                        arena_printf(x->arena,
                                     "%sa restore, a recovery or an unclean election may have lost "
                                     "records of %.*s%s from before %s",
                                     x->view->site.status.term > 0 ? "a failover, " : "",
                                     SLICE_FMT(name), n > 1 ? " and other topics" : "",
                                     TIME_TEXT(last_ms)),
                        last_ms);
}

static void put_skips(struct survey *s, int64_t since_ms)
{
    struct api_ctx *x = s->x;
    struct topic_skip skip;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (t->internal || t->deleted || view_is_object_store(t))
            continue;
        for (struct slice rest = view_skips(t); skips_take(&rest, &skip);) {
            if (skip.time_ms <= since_ms || loss_has_expired(s, t, skip.time_ms) ||
                !trace_may_read(x, t->name))
                continue;
            const char *detail = arena_printf(
                x->arena, "%.*s, partition %d: the damaged offsets %.*s were skipped at %s",
                SLICE_FMT(t->name), skip.partition, SLICE_FMT(skip.offsets),
                TIME_TEXT(skip.time_ms));
            put_earlier_gap(s, "skipped", 0, detail, skip.time_ms);
        }
    }
}

static const char *node_detail(struct api_ctx *x, const struct api_part *part)
{
    const char *why = part->status ? "could not search" : "did not respond";
    return arena_printf(x->arena,
                        "node %d %s: the rejections, duplicates, failed attempts and denied "
                        "requests that it recorded are missing",
                        part->node, why);
}

void trace_put_not_covered(struct api_ctx *x, struct json_writer *w, const struct api_part *part,
                           const struct json_doc *doc, size_t n, int64_t since_ms, int64_t now_ms)
{
    struct survey s = {.x = x, .part = part, .doc = doc, .n = n, .now_ms = now_ms};
    bool hidden = false;
    struct bytes earlier = {0};
    map_init(&s.gaps, 0);
    json_writer_init(&s.earlier, &earlier);
    json_begin_array(&s.earlier);
    json_name(w, "not_covered");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        if (doc[i].n)
            read_gaps(&s, w, i);
        else
            trace_put_gap(w, "node", part[i].node, node_detail(x, &part[i]));
    }
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (view_is_object_store(t))
            continue;
        if (t->internal || trace_may_read(x, t->name))
            put_topic(&s, w, t);
        else
            hidden = true;
    }
    put_lost_history(&s, since_ms ? since_ms : s.kept_from_ms);
    put_other_site(&s, since_ms ? since_ms : s.kept_from_ms);
    put_lost_records(&s, since_ms);
    put_skips(&s, since_ms);
    if (hidden)
        trace_put_gap(w, "permission", 0, "topics that you may not read were not searched");
    if (s.lacks_clearance)
        trace_put_gap(w, "permission", 0,
                      "marked fields and headers, quarantines and some rejections of masked topics "
                      "were not searched, which needs a Grant with personal: true");
    if (!api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_AUDIT}, SLICE_NULL))
        trace_put_gap(w, "permission", 0, "you may not read the audit log and the nodes' logs");
    json_end_array(w);
    json_end_array(&s.earlier);
    json_member_time_if(w, "since", s.complete_from_ms > 0, s.complete_from_ms);
    json_name(w, "earlier_gaps");
    json_put_raw(w, bytes_slice(&earlier));
    bytes_free(&earlier);
    map_free(&s.gaps);
}
