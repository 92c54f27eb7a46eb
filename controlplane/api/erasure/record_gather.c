#include "api/erasure/record_gather.h"

#include "api/bodies.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/saturate.h"
#include "catalogue/erasure/search_people.h"

#include <stdlib.h>

/* Only another node sends this, after it has checked the caller's permissions. */
bool record_gather_serve(struct api_ctx *x)
{
    if (!x->call->passed_on || !api_scope_node(x))
        return false;
    struct api_pending *p = api_pending_new(x);
    p->question.operation = "searchRecords";
    p->question.search = arena_copy(&p->arena, x->call->body);
    p->takes_body = true;
    api_ask(x, p);
    return true;
}

void record_gather(struct api_ctx *x, struct api_pending *p, const struct record_search *s)
{
    struct bytes encoded = {0};
    record_search_encode(s, &encoded);
    struct slice request = arena_copy(&p->arena, bytes_slice(&encoded));
    bytes_free(&encoded);
    api_gather_all(x, p, SLICE_LIT(ERASURES_PATH), SLICE_NULL);
    for (size_t i = 0; i < p->parts_n; i++) {
        p->part[i].post = true;
        p->part[i].request = request;
    }
}

/* ---- merging ---- */

/* NULL: the topic has been removed. */
static const struct view_partition *partition_of_place(const struct view *v,
                                                       const struct search_place *p)
{
    const struct view_topic *t = view_topic_by_id(v, &p->topic);
    return t && p->partition < t->partitions_n ? &t->partition[p->partition] : NULL;
}

static void unite_ranges(struct search_finding *to, const struct search_finding *from)
{
    int64_t records = max_i64(search_finding_records(to), search_finding_records(from));
    for (size_t i = 0; i < from->ranges.n; i++)
        search_ranges_add(&to->ranges, from->ranges.item[i]);
    for (size_t i = 0; i < from->contents_n; i++)
        search_finding_add_content(to, from->content[i]);
    search_digests_unite(&to->digests, &from->digests);
    to->tombstones_end = max_i64(to->tombstones_end, from->tombstones_end);
    to->has_unread_tombstones |= from->has_unread_tombstones;
    search_finding_sort(to);
    to->more_records = max_i64(0, records - search_ranges_count(&to->ranges));
}

/* Takes over what only one replica supplies. */
static void prefer_replica(struct search_finding *to, struct search_finding *from)
{
    struct search_finding old = *to;
    to->coverage = from->coverage;
    to->unreadable = from->unreadable;
    to->unreadable_records = from->unreadable_records;
    to->text = from->text;
    to->texts_n = to->texts_cap = from->texts_n;
    from->unreadable = old.unreadable;
    from->text = old.text;
    from->texts_n = old.texts_n;
}

/* A replica that is out of sync may have records of the person that no other has. But at a given
 * offset it may have another record, and it proves nothing about those that it lacks. */
static void merge_report(const struct view *v, const struct record_search *s, int32_t node,
                         struct search_report *report, struct gathered *g)
{
    for (size_t i = 0; i < report->n; i++) {
        struct search_reported *r = &report->item[i];
        const struct view_partition *p = partition_of_place(v, &s->place[r->place]);
        struct search_finding *to = &g->found[r->place];
        bool is_current =
            p && (view_ids_have(p->isr, p->isr_n, node) || view_ids_have(p->elr, p->elr_n, node));
        if (is_current || (p && !(s->place[r->place].wants & SEARCH_OFFSETS)))
            unite_ranges(to, &r->found);
        if (!is_current)
            continue;
        to->start = erasure_start_later(to->start, r->found.start);
        to->end = max_i64(to->end, r->found.end);
        if (r->found.coverage < to->coverage ||
            (r->found.coverage == to->coverage && node == p->leader))
            prefer_replica(to, &r->found);
    }
    for (size_t i = 0; i < report->readers_n; i++) {
        int64_t *slowest = &g->slowest[report->reader[i].place];
        *slowest = min_i64(*slowest, report->reader[i].offset);
    }
    search_people_unite(&g->people, &report->people);
    if (report->stop.place < g->stop.place ||
        (report->stop.place == g->stop.place && report->stop.offset < g->stop.offset))
        g->stop = report->stop;
}

static bool has_reported(int32_t id, const struct api_part *part, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (part[i].node == id && part[i].status == 200)
            return true;
    return false;
}

static bool is_silent(const struct view *v, int32_t id, const struct api_part *part, size_t n)
{
    const struct view_node *node = view_node_by_id(v, id);
    return node && !node->fenced && !has_reported(id, part, n);
}

/* A group whose coordinator has not reported may be at any offset. */
static bool have_coordinators_reported(const struct view *v, const struct api_part *part, size_t n)
{
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(VIEW_GROUPS_TOPIC));
    for (int32_t i = 0; t && i < t->partitions_n; i++)
        if (!has_reported(t->partition[i].leader, part, n))
            return false;
    return true;
}

/* A gap is final only if no node that is in service could close it. */
static void judge_gap(const struct view *v, const struct view_partition *p, size_t place,
                      const struct api_part *part, size_t n, struct gathered *g)
{
    for (int32_t i = 0; i < p->isr_n; i++)
        if (is_silent(v, p->isr[i], part, n)) {
            g->state = GATHERED_SILENT;
            g->silent_node = p->isr[i];
        }
    if (g->state == GATHERED_FINISHED && p->leader >= 0 &&
        g->found[place].coverage >= SEARCH_TIER_ELSEWHERE)
        g->state = GATHERED_OUTDATED;
}

void record_gather_merge(const struct view *v, const struct record_search *s,
                         const struct api_part *part, size_t n, struct gathered *out)
{
    *out = (struct gathered){.stop.place = SIZE_MAX,
                             .found = mem_zalloc(s->places_n + 1, sizeof *out->found),
                             .slowest = mem_zalloc(s->places_n + 1, sizeof *out->slowest),
                             .n = s->places_n};
    int64_t slowest = have_coordinators_reported(v, part, n) ? INT64_MAX : 0;
    for (size_t i = 0; i < s->places_n; i++) {
        out->slowest[i] = slowest;
        if (partition_of_place(v, &s->place[i]))
            out->found[i].coverage = SEARCH_UNAVAILABLE;
    }
    for (size_t i = 0; i < n; i++) {
        struct unpack u = unpack_of(bytes_slice(&part[i].body));
        struct search_report report;
        if (part[i].status != 200)
            continue;
        search_report_decode(&u, s->places_n, &report);
        out->done = saturated_sum(out->done, u.failed ? 0 : report.done);
        out->total = saturated_sum(out->total, u.failed ? 0 : report.total);
        if (!u.failed && report.is_finished)
            merge_report(v, s, part[i].node, &report, out);
        else if (!u.failed)
            out->state = GATHERED_RUNNING;
        search_report_free(&report);
    }
    for (size_t i = 0; i < s->places_n && out->state != GATHERED_RUNNING; i++) {
        bool is_reached = i < out->stop.place || (i == out->stop.place && out->stop.offset > 0);
        bool was_covered = s->place[i].found.coverage == SEARCH_COVERED;
        out->found[i].has_unread_tombstones = out->slowest[i] < out->found[i].tombstones_end;
        if (is_reached && was_covered && out->found[i].coverage != SEARCH_COVERED)
            judge_gap(v, partition_of_place(v, &s->place[i]), i, part, n, out);
    }
}

void gathered_free(struct gathered *g)
{
    for (size_t i = 0; i < g->n; i++)
        search_finding_free(&g->found[i]);
    mem_free(g->found);
    mem_free(g->slowest);
    bytes_free(&g->people);
}

void gathered_fold(struct gathered *g, struct record_search *s)
{
    size_t room = SEARCH_DIGESTS_MAX;
    for (size_t i = 0; i < s->places_n; i++) {
        struct search_finding *to = &s->place[i].found, *from = &g->found[i];
        enum search_coverage worst = to->coverage > from->coverage ? to->coverage : from->coverage;
        to->start = erasure_start_later(to->start, from->start);
        to->end = max_i64(to->end, from->end);
        if (s->place[i].wants)
            unite_ranges(to, from);
        search_digests_limit(&to->digests, to->ranges.item, to->ranges.n, &room);
        if (!s->place[i].wants)
            continue;
        if (s->place[i].wants & SEARCH_UNREADABLE)
            prefer_replica(to, from);
        to->coverage = worst;
    }
}

bool gathered_respond(struct api_ctx *x, const struct gathered *g, struct slice token)
{
    if (g->state == GATHERED_SILENT) {
        api_problem(x, 503, "search.unavailable",
                    "node %d, which has some of the records, does not respond: try again",
                    g->silent_node);
    } else if (g->state == GATHERED_OUTDATED) {
        api_problem(x, 503, "search.outdated",
                    "a partition has moved during the search: send the request without \"search\"");
    } else if (g->state == GATHERED_RUNNING) {
        struct body_search_progress body = {
            .state = "searching", .search = token, .done = g->done, .total = g->total};
        api_respond(x, 202, BODY_VALUE(search_progress, &body));
    }
    return g->state != GATHERED_FINISHED;
}

/* ---- requests ---- */

static int compare_place_topics(const void *a, const void *b)
{
    return memcmp(&(*(const struct search_place *const *)a)->topic,
                  &(*(const struct search_place *const *)b)->topic, sizeof(struct topic_id));
}

void record_gather_topics(const struct search_place **place, size_t n, struct request *r)
{
    struct erasure_topic *topic = arena_zalloc(&r->arena, n + 1, sizeof *topic);
    struct erasure_partition *partition = arena_zalloc(&r->arena, n + 1, sizeof *partition);
    size_t topics_n = 0, room = ERASURE_STEP_RANGES_MAX;
    for (size_t i = 0; i < n; i++)
        room -= place[i]->found.ranges.n < room ? place[i]->found.ranges.n : room;
    qsort((void *)place, n, sizeof(void *), compare_place_topics);
    for (size_t i = 0; i < n; i++) {
        const struct search_ranges *found = &place[i]->found.ranges;
        struct erased_range *range = arena_zalloc(&r->arena, found->n + 1, sizeof *range);
        for (size_t k = 0; k < found->n; k++)
            range[k] = found->item[k];
        partition[i] = (struct erasure_partition){
            .partition = place[i]->partition,
            .start = place[i]->found.start,
            .end = place[i]->below < INT64_MAX ? place[i]->below : place[i]->found.end,
            .records = search_ranges_count(found),
            .range = range,
            .range_n = found->n};
        search_digests_apply(&place[i]->found.digests, &place[i]->topic, &partition[i], &room,
                             &r->arena);
        if (i == 0 || compare_place_topics((const void *)&place[i], (const void *)&place[i - 1]))
            topic[topics_n++] =
                (struct erasure_topic){.id = place[i]->topic, .partition = &partition[i]};
        topic[topics_n - 1].partitions_n++;
    }
    r->erasure.topic = topic;
    r->erasure.topics_n = topics_n;
}
