/* GET /v1/activity/groups. Each node sends those of its groups that can be on the page or before
 * it, with the number that match, and the node that responds merges them. */
#include "api/activity.h"
#include "api/standby/site_status.h"

#include "base/map.h"
#include "base/mem.h"
#include "flows/health.h"

#include <stdlib.h>

/* In the order of the choices of PARAM_GROUP_SORT. */
enum { SORT_NAME, SORT_LAG, SORT_LAG_SECONDS };

/* Groups with a higher score come first, and those of equal score in the order of their names. */
static int64_t score_of(const struct listing *l, int64_t value, bool is_urgent)
{
    const int64_t most = INT64_C(1) << 60;
    int64_t bounded = value < most ? value : most;
    int64_t score = value < 0 ? -most - 1 : l->descending ? bounded : -bounded;
    return (l->sort == SORT_NAME ? 0 : score) + (is_urgent ? 4 * most : 0);
}

/* ---- On every node, while its groups are visited in the order of their names ---- */

struct selection {
    struct listing listing;
    bool problems_first;
    size_t total;
    size_t wanted;     /* how many groups can be on the page or before it */
    int64_t threshold; /* at least that many earlier groups have this score */
    int64_t *score;    /* of the admitted groups; room for twice `wanted`. NULL: admit all. */
    size_t scores_n;
};
enum { SELECTED_MAX = 10000 };

static int descending(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x < y) - (x > y);
}

static bool admits(void *arg, struct slice name, int64_t lag, int64_t lag_ms, bool has_problem)
{
    struct selection *s = arg;
    const struct listing *l = &s->listing;
    if (!listing_finds(l, name))
        return false;
    bool is_urgent = s->problems_first && has_problem;
    s->total++;
    if (l->sort == SORT_NAME)
        return is_urgent || l->descending || s->total <= s->wanted;
    int64_t score = score_of(l, l->sort == SORT_LAG ? lag : lag_ms, is_urgent);
    if (!s->score || score <= s->threshold)
        return !s->score;
    s->score[s->scores_n++] = score;
    if (s->scores_n == 2 * s->wanted) {
        qsort(s->score, s->scores_n, sizeof *s->score, descending);
        s->scores_n = s->wanted;
        s->threshold = s->score[s->wanted - 1];
    }
    return true;
}

/* ---- Sorting, on every node and again on the one that responds ---- */

struct item {
    struct slice name, json;
    int64_t score;
    int direction; /* of the names */
};

struct items {
    struct item *item; /* owned */
    size_t n, cap;
};

static int by_score(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    int order = (x->score < y->score) - (x->score > y->score);
    return order ? order : x->direction * slice_cmp(x->name, y->name);
}

static int64_t value_of(const struct listing *l, const struct json_doc *doc, uint32_t group)
{
    uint32_t at = json_get(doc, group, parameter_of(PARAM_GROUP_SORT)->choices[l->sort]);
    int64_t records;
    double seconds;
    if (json_type(doc, at) != JSON_NUMBER)
        return -1;
    if (l->sort == SORT_LAG)
        return json_int64(doc, at, &records) ? records : -1;
    return json_double(doc, at, &seconds) && seconds >= 0 && seconds < 1e15
               ? (int64_t)(seconds * 1000 + 0.5)
               : -1;
}

static bool reports_problem(const struct json_doc *doc, uint32_t group)
{
    uint32_t at = json_at(doc, group, SLICE_LIT("/health/state"));
    for (enum health_state state = HEALTH_OK; !health_is_problem(state); state++)
        if (json_string_is(doc, at, slice_str(health_state_name(state))))
            return false;
    return true;
}

static void add_items(struct api_ctx *x, const struct selection *s, const struct json_doc *doc,
                      uint32_t list, struct items *all)
{
    const struct listing *l = &s->listing;
    uint32_t i = json_first_item(doc, list);
    for (; i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t name = json_type(doc, i) == JSON_OBJECT ? json_get(doc, i, "name") : JSON_NONE;
        if (json_type(doc, name) != JSON_STRING)
            continue;
        MEM_ROOM(all->item, all->n, all->cap, 64);
        all->item[all->n++] = (struct item){
            .name = json_string(doc, name, x->arena),
            .json = json_raw(doc, i),
            .score = score_of(l, value_of(l, doc, i), s->problems_first && reports_problem(doc, i)),
            .direction = l->sort == SORT_NAME && l->descending ? -1 : 1};
    }
}

/* Frees the items. While a group moves between coordinators, both may report it. */
static void put_page(struct json_writer *w, struct items *all, size_t from, size_t to)
{
    struct map seen;
    size_t place = 0;
    map_init(&seen, 0);
    if (all->n)
        qsort(all->item, all->n, sizeof *all->item, by_score);
    for (size_t i = 0; i < all->n && place < to; i++)
        if (!map_put(&seen, all->item[i].name, &all->item[i]) && place++ >= from)
            json_put_raw(w, all->item[i].json);
    map_free(&seen);
    mem_free(all->item);
}

static void on_own_groups(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    const struct selection *s = p->state;
    struct json_doc doc = {0};
    struct items all = {0};
    struct json_writer w;
    if (json_parse(&doc, bytes_slice(&r->body), &(struct json_limits){.max_depth = 8}, NULL) == 0) {
        add_items(x, s, &doc, 0, &all);
        api_begin_list(x, &w);
        put_page(&w, &all, 0, s->wanted);
        listing_end(&s->listing, &w, s->total, NULL, 0);
    } else {
        api_problem(x, 500, "internal", "the list of groups is too large or malformed");
    }
    json_free(&doc);
}

static void on_all_groups(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                          size_t n)
{
    const struct selection *s = p->state;
    struct json_doc *doc = arena_zalloc(x->arena, n + 1, sizeof *doc);
    struct items all = {0};
    struct json_writer w;
    size_t total = 0;
    for (size_t i = 0; i < n; i++) {
        int64_t its_total;
        if (!api_part_parse(&part[i], &doc[i]) ||
            !json_int64(&doc[i], json_get(&doc[i], 0, "total"), &its_total))
            continue;
        add_items(x, s, &doc[i], json_get(&doc[i], 0, "items"), &all);
        total += (size_t)its_total;
    }
    api_begin_list(x, &w);
    put_page(&w, &all, s->listing.skip, s->wanted);
    listing_end(&s->listing, &w, total, part, n);
    for (size_t i = 0; i < n; i++)
        json_free(&doc[i]);
}

static void ask_for_groups(struct api_ctx *x, struct api_pending *p, struct selection *s)
{
    struct slice state = api_query(x, "state");
    p->question.groups =
        (struct api_groups_page){.state = state.n ? arena_copy(&p->arena, state) : SLICE_NULL,
                                 .limit = SIZE_MAX,
                                 .asker = api_keep_asker(x, p),
                                 .wants = admits,
                                 .wants_arg = s};
    if (s->wanted <= SELECTED_MAX)
        s->score = arena_alloc(&p->arena, 2 * s->wanted * sizeof *s->score);
    p->question.operation = "listGroups";
    p->on_reply = on_own_groups;
    api_ask(x, p);
}

void api_list_group_activity(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    struct selection *s = p->state = arena_zalloc(&p->arena, 1, sizeof *s);
    if (!site_knows_groups(x) || !api_group_state_ok(x) ||
        !listing_read(x, PARAM_GROUP_SORT, 1, &p->arena, &s->listing)) {
        api_pending_free(p);
        return;
    }
    s->wanted = s->listing.skip + s->listing.limit;
    s->threshold = INT64_MIN;
    s->problems_first = slice_eq_str(api_query(x, "problems_first"), "true");
    p->on_gathered = on_all_groups;
    if (activity_is_part(x))
        ask_for_groups(x, p, s);
    else
        api_gather_all(x, p, x->call->path, x->call->query);
}
