#include "api/erasure/last_search.h"

#include "api/erasure/erase_call.h"
#include "api/erasure/handlers.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/erasure/erasure_scope.h"
#include "catalogue/masks/view_personal.h"

#include <stdlib.h>

enum {
    PASS_ERASURES_MAX = 500,
    PASS_PLACES_MAX = 100000, /* after which no further erasure is added */
    /* An erasure that a node holds up is searched once anyway, so that readers lose sight of the
     * records that arrived between its search and its approval. */
    EARLY_AFTER_MS = 10000,
    /* An erasure reaches its last search as soon as a failed tier store is back. A download that
     * failed before still counts as failed until its next attempt. */
    TIER_PATIENCE_MS = 15000,
};

/* ---- planning ---- */

struct ladders {
    struct ladder_of {
        const struct view_topic *topic, *origin;
    } * item;
    size_t n, cap;
};

static struct ladders list_ladders(const struct view *v)
{
    struct ladders all = {0};
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        const struct view_topic *origin = view_is_ladder(t) ? view_contract_origin(v, t) : NULL;
        if (!origin)
            continue;
        MEM_ROOM(all.item, all.n, all.cap, 16);
        all.item[all.n++] = (struct ladder_of){t, origin};
    }
    return all;
}

static bool was_searched(const struct erasure_gap *g)
{
    return slice_eq_str(g->reason, "undecodable") || slice_eq_str(g->reason, "unread-tombstones");
}

static bool has_gap(const struct view_erasure *e, const struct view_topic *t, int32_t partition)
{
    for (const struct erasure_gap *g = e->gap; g && g < e->gap + e->gaps_n; g++)
        if (slice_eq_str(g->reason, "more") ||
            (slice_eq(g->topic, view_topic_name(t)) && g->partition == partition &&
             !was_searched(g) && !slice_eq_str(g->reason, "deleted")))
            return true;
    return false;
}

static void add_erased_topic(struct record_search *s, const struct view_erasure *e,
                             const struct view_topic *t)
{
    const struct erasure_topic *listed = erasure_topic_by_id(e, &t->id);
    unsigned wants = (e->has_digest ? SEARCH_SUBJECT | SEARCH_KEYS : 0) |
                     (view_is_ladder(t) ? SEARCH_COPIES : 0);
    for (int32_t k = 0; wants && k < t->partitions_n; k++) {
        const struct erasure_partition *known = erasure_partition_of(listed, k);
        if ((!known && !view_is_ladder(t)) || (e->done_ms && !has_gap(e, t, k)))
            continue;
        struct search_place *p = record_search_add_place(s, (uint32_t)s->queries_n - 1, &t->id, k);
        p->wants = wants;
        p->below = known ? known->end : 0;
    }
}

/* A summary's ends are not those of its members, so it does not return to what it has finished. */
static bool needs_topic(const struct view *v, const struct view_erasure *e,
                        const struct view_topic *t)
{
    const struct view_topic *origin = view_is_ladder(t) ? view_contract_origin(v, t) : NULL;
    if (!erasure_is_summary(e))
        return true;
    return (erasure_topic_by_id(e, &t->id) && !erasure_is_done_in(e, &t->id)) ||
           (origin && erasure_topic_by_id(e, &origin->id) && !erasure_is_done_in(e, &origin->id));
}

static void add_erasure(struct record_search *s, const struct view *v, const struct view_erasure *e,
                        const struct ladders *ladders)
{
    struct search_query q = {.has_digest = e->has_digest, .erasure = e->id};
    q.sequence = view_erasure_state(v, e) == ERASURE_CHECKING ? e->sequence : 0;
    memcpy(q.salt, e->salt, sizeof q.salt);
    memcpy(q.digest, e->digest, sizeof q.digest);
    record_search_add_query(s, &q);
    s->sequence = e->sequence > s->sequence ? e->sequence : s->sequence;
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(v, &e->topic[i].id);
        if (t && !t->deleted && !view_is_object_store(t) && needs_topic(v, e, t))
            add_erased_topic(s, e, t);
    }
    for (size_t i = 0; i < ladders->n; i++) {
        const struct ladder_of *l = &ladders->item[i];
        if (erasure_topic_by_id(e, &l->origin->id) && !erasure_topic_by_id(e, &l->topic->id) &&
            needs_topic(v, e, l->topic))
            add_erased_topic(s, e, l->topic);
    }
}

static int compare_partitions(const void *left, const void *right)
{
    const struct search_place *a = left, *b = right;
    int order = memcmp(&a->topic, &b->topic, sizeof a->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static bool needs_search(const struct view *v, const struct view_erasure *e, int64_t now_ms,
                         int64_t early_sequence)
{
    if (view_erasure_by_id(v, e->id) != e) /* a search names its erasure by the ID */
        return false;
    return !e->is_checked && (view_erasure_state(v, e) == ERASURE_CHECKING ||
                              (site_accepts_writes(&v->site) && e->sequence > early_sequence &&
                               now_ms - e->updated_ms >= EARLY_AFTER_MS));
}

static void note_tier_gaps(const struct view_erasure *e, int64_t now_ms,
                           struct last_search_memory *memory)
{
    for (size_t i = 0; i < e->gaps_n && e->sequence > memory->tier_sequence; i++)
        if (slice_eq_str(e->gap[i].reason, "tier-store")) {
            memory->tier_sequence = e->sequence;
            memory->tier_until_ms = now_ms + TIER_PATIENCE_MS;
        }
}

static void encode_last_search(struct erase_call *c, const uint8_t random[16], struct bytes *body)
{
    struct record_search *s = &c->search;
    memcpy(s->key, random, sizeof s->key);
    if (s->places_n)
        qsort(s->place, s->places_n, sizeof *s->place, compare_partitions);
    erase_call_encode(c, body);
}

bool last_search_plan(const struct view *v, int64_t now_ms, const uint8_t random[16],
                      struct last_search_memory *memory, struct bytes *body)
{
    struct erase_call c = {.stage = ERASE_LAST};
    struct record_search *s = &c.search;
    struct last_search_memory before = *memory;
    struct ladders ladders = {0};
    const struct view_erasure *e;
    memory->after_id = 0;
    for (size_t i = 0; !memory->after_id && (e = view_pending_erasure(v, i)); i++) {
        if (e->id <= before.after_id || !needs_search(v, e, now_ms, before.early_sequence))
            continue;
        if (!s->queries_n)
            ladders = list_ladders(v);
        add_erasure(s, v, e, &ladders);
        if (s->query[s->queries_n - 1].sequence)
            note_tier_gaps(e, now_ms, memory);
        else if (e->sequence > memory->early_sequence)
            memory->early_sequence = e->sequence;
        if (s->queries_n == PASS_ERASURES_MAX || s->places_n >= PASS_PLACES_MAX)
            memory->after_id = e->id;
    }
    struct slice incomplete = SLICE_LIT("incomplete");
    if (now_ms >= memory->tier_until_ms)
        c.accept = (struct name_list){.item = &incomplete, .n = 1};
    bool is_needed = s->queries_n > 0;
    if (is_needed)
        encode_last_search(&c, random, body);
    mem_free(ladders.item);
    record_search_free(s);
    return is_needed;
}

static bool has_unread_partition(const struct view_erasure *e)
{
    for (size_t i = 0; i < e->gaps_n; i++) {
        const struct erasure_gap *g = &e->gap[i];
        if (slice_eq_str(g->reason, "more") || (g->partition >= 0 && !was_searched(g)))
            return true;
    }
    return false;
}

bool last_search_plan_gaps(const struct view *v, const uint8_t random[16],
                           struct last_search_memory *memory, struct bytes *body)
{
    struct erase_call c = {.stage = ERASE_LAST};
    struct record_search *s = &c.search;
    const struct ladders none = {0};
    memory->planned_gaps = 0;
    for (size_t i = site_accepts_writes(&v->site) ? view_erasures_n(v) : 0;
         i > 0 && s->queries_n < PASS_ERASURES_MAX && s->places_n < PASS_PLACES_MAX; i--) {
        const struct view_erasure *e = view_erasure_at(v, i - 1);
        if (!e->gaps_n || !e->done_ms || !e->has_digest || erasure_is_summary(e) ||
            !has_unread_partition(e) || view_erasure_by_id(v, e->id) != e)
            continue;
        const int64_t identity[] = {e->id, e->sequence};
        memory->planned_gaps =
            hash_bytes(slice_of(identity, sizeof identity), memory->planned_gaps);
        add_erasure(s, v, e, &none);
    }
    bool is_needed = s->places_n > 0 && memory->planned_gaps != memory->closed_gaps;
    if (is_needed)
        encode_last_search(&c, random, body);
    record_search_free(s);
    return is_needed;
}

/* ---- concluding ---- */

/* What the search has found for one erasure. */
struct last_result {
    const struct search_place **place; /* those that it must be extended by */
    size_t n, cap, room;
    struct search_gaps gaps;
    bool is_unfinished;
    bool has_open_gap; /* a finished erasure still cannot read everything */
};

/* Damage is added to the report. Any other gap must close, unless the requester has accepted it. */
static void weigh_place(struct api_ctx *x, const struct view_erasure *e, struct search_place *p,
                        bool accepts_tier_gaps, struct last_result *r)
{
    const struct view_topic *t = view_topic_by_id(x->view, &p->topic);
    if (!t)
        return;
    bool lacks = p->found.coverage != SEARCH_COVERED && !has_gap(e, t, p->partition);
    lacks |= p->found.coverage == SEARCH_TIER_FAILED && !accepts_tier_gaps;
    bool is_damaged = lacks && p->found.coverage == SEARCH_DAMAGED;
    search_finding_limit(&p->found, &r->room);
    r->is_unfinished |= lacks || p->found.more_records;
    r->has_open_gap |= e->done_ms && (p->found.coverage != SEARCH_COVERED || p->found.more_records);
    if (is_damaged)
        search_gaps_add_place(&r->gaps, x->arena, x->view, p);
    if (!p->found.ranges.n && !is_damaged)
        return;
    if (r->n == r->cap) {
        r->cap = 2 * r->cap + 4;
        r->place =
            (const struct search_place **)mem_realloc((void *)r->place, r->cap * sizeof(void *));
    }
    r->place[r->n++] = p;
}

static void add_extension(const struct search_query *q, const struct last_result *found,
                          struct bytes *out)
{
    struct request *r = request_new(REQUEST_ERASURE_EXTEND);
    struct erasure_gap *gap = arena_zalloc(&r->arena, found->gaps.n + 1, sizeof *gap);
    struct bytes encoded = {0};
    r->erasure.id = q->erasure;
    r->erasure.sequence = q->sequence;
    if (found->n)
        record_gather_topics(found->place, found->n, r);
    for (size_t i = 0; i < found->gaps.n; i++)
        gap[r->erasure.gaps_n++] = found->gaps.item[i].gap;
    r->erasure.gap = gap;
    request_encode(r, &encoded);
    pack_slice(out, bytes_slice(&encoded));
    bytes_free(&encoded);
    request_free(r);
}

static void put_extensions(struct api_ctx *x, struct record_search *s, bool accepts_tier_gaps)
{
    struct last_result *result = arena_zalloc(x->arena, s->queries_n, sizeof *result);
    struct bytes out = {0};
    bool is_stuck = false;
    for (size_t i = 0; i < s->queries_n; i++)
        result[i].room = ERASURE_STEP_RANGES_MAX;
    for (struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++) {
        const struct view_erasure *e = view_erasure_by_id(x->view, s->query[p->query].erasure);
        if (e)
            weigh_place(x, e, p, accepts_tier_gaps, &result[p->query]);
    }
    for (size_t i = 0; i < s->queries_n; i++) {
        is_stuck |= (result[i].is_unfinished && s->query[i].sequence) || result[i].has_open_gap;
        if (result[i].n || (!result[i].is_unfinished && s->query[i].sequence))
            add_extension(&s->query[i], &result[i], &out);
        mem_free((void *)result[i].place);
    }
    if (is_stuck && !out.n) {
        api_problem(
            x, 503, "search.unavailable",
            "a partition or the tier store is not available, or a record is not committed yet");
        return;
    }
    x->resp->status = 200;
    x->resp->content_type = "application/octet-stream";
    x->resp->body = out;
}

static void on_last_searched(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                             size_t n)
{
    struct erase_call c;
    struct gathered g;
    erase_call_resume(p, &c);
    record_gather_merge(x->view, &c.search, part, n, &g);
    if (g.state == GATHERED_RUNNING) {
        (void)gathered_respond(x, &g, SLICE_NULL);
    } else {
        gathered_fold(&g, &c.search);
        put_extensions(x, &c.search, c.accept.n > 0);
    }
    gathered_free(&g);
    record_search_free(&c.search);
}

void last_search_gather(struct api_ctx *x, const struct erase_call *c)
{
    struct api_pending *p = erase_call_keep(x, c);
    p->on_gathered = on_last_searched;
    record_gather(x, p, &c->search);
}

struct request *last_search_next_request(struct slice *rest)
{
    struct request *r = NULL;
    if (!rest->n)
        return NULL;
    struct unpack u = unpack_of(*rest);
    struct slice encoded = unpack_slice(&u);
    *rest = slice_of(u.p, (size_t)(u.end - u.p));
    return !u.failed && request_decode(encoded, &r, &(struct err){0}) == 0 ? r : NULL;
}
