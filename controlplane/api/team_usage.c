/* GET /v1/usage: adds up the accounts of all nodes. Nodes send each other all teams, and the node
 * that responds applies the caller's permissions. */
#include "api/internal.h"
#include "api/visible.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "base/saturate.h"
#include "catalogue/access/team_quotas.h"

#include <stdlib.h>

/* The members that nodes report. A principal has only the first ones. */
static const char *const usage_members[] = {"connections",       "producers",     "groups",
                                            "transactional_ids", "validation_ms", "in_bytes",
                                            "out_bytes",         "stored_bytes",  "disk_bytes"};
enum { PRINCIPAL_MEMBERS = 7, TEAM_MEMBERS = sizeof usage_members / sizeof *usage_members };

struct usage_item {
    struct slice name;
    int64_t of[TEAM_MEMBERS];
    int64_t tiered_bytes, partitions;
    int64_t storage_limit, partitions_limit; /* -1: none */
};

struct usage_page {
    struct usage_item *team; /* sorted by name */
    size_t n;
    struct slice next;
    bool with_principals;
};

static int compare_usage_items(const void *a, const void *b)
{
    return slice_cmp(((const struct usage_item *)a)->name, ((const struct usage_item *)b)->name);
}

static struct usage_item *usage_item_of(const struct usage_page *page, struct slice team)
{
    struct usage_item key = {.name = team.n ? team : SLICE_LIT(TEAM_NONE)};
    return bsearch(&key, page->team, page->n, sizeof key, compare_usage_items);
}

static void add_usage_members(struct usage_item *to, const struct json_doc *doc, uint32_t item)
{
    for (size_t i = 0; i < TEAM_MEMBERS; i++) {
        int64_t value;
        if (json_int64(doc, json_find(doc, item, usage_members[i]), &value))
            to->of[i] = saturated_sum(to->of[i], value);
    }
}

static void add_node_usage(struct api_ctx *x, struct usage_page *page, struct map *principals,
                           const struct json_doc *doc)
{
    JSON_EACH (item, doc, json_find(doc, 0, "items")) {
        struct usage_item *team =
            usage_item_of(page, slice_str(json_get_cstr(doc, item, "team", x->arena)));
        if (!team)
            continue;
        add_usage_members(team, doc, item);
        JSON_EACH (one, doc, json_find(doc, item, "principals")) {
            struct slice name = slice_str(json_get_cstr(doc, one, "principal", x->arena));
            struct usage_item *sum = map_get(principals, name);
            if (!sum) {
                sum = arena_zalloc(x->arena, 1, sizeof *sum);
                sum->name = arena_copy(x->arena, name);
                map_put(principals, name, sum);
            }
            add_usage_members(sum, doc, one);
        }
    }
}

/* These figures are complete even while nodes are down. */
static void add_catalogue_usage(const struct view *v, struct usage_page *page)
{
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        struct usage_item *team = usage_item_of(page, view_charged_team(v, t));
        if (team)
            team->partitions += t->partitions_n;
        for (int32_t k = 0; team && t->tier && k < t->partitions_n; k++)
            team->tiered_bytes += view_tier(t, k).size_bytes;
    }
    size_t from = 0, n = view_documents_of(v, DOCUMENT_QUOTA, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct quota *q = &view_document_at(v, i)->document->quota;
        struct usage_item *team =
            quota_limits_holdings(q) ? usage_item_of(page, quota_team(q)) : NULL;
        if (!team)
            continue;
        team->storage_limit = quota_lower_limit(team->storage_limit, q->storage);
        team->partitions_limit = quota_lower_limit(team->partitions_limit, q->partitions);
    }
}

static void put_usage_principals(struct api_ctx *x, struct json_writer *w, const struct map *all)
{
    struct usage_item *item = arena_zalloc(x->arena, all->n + 1, sizeof *item);
    size_t n = 0;
    for (struct map_iter it = {0}; map_next(all, &it);)
        item[n++] = *(struct usage_item *)it.value;
    qsort(item, n, sizeof *item, compare_usage_items);
    json_name(w, "principals");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_string(w, "principal", item[i].name);
        for (size_t k = 0; k < PRINCIPAL_MEMBERS; k++)
            json_member_int(w, usage_members[k], item[i].of[k]);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_usage_limit(struct json_writer *w, const char *name, int64_t limit)
{
    json_name(w, name);
    if (limit >= 0)
        json_put_int(w, limit);
    else
        json_put_null(w);
}

static void on_usage(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    struct usage_page *page = p->state;
    struct map principals;
    struct json_writer w;
    map_init(&principals, hash_bytes(x->view->cluster_id, (uint64_t)p->began_ms));
    for (size_t i = 0; i < n; i++) {
        struct json_doc doc = {0};
        if (api_part_parse(&part[i], &doc))
            add_node_usage(x, page, &principals, &doc);
        else
            p->part[i].status = 0;
        json_free(&doc);
    }
    add_catalogue_usage(x->view, page);
    api_begin_list(x, &w);
    for (const struct usage_item *t = page->team; t < page->team + page->n; t++) {
        json_begin_object(&w);
        json_member_string(&w, "team", t->name);
        for (size_t k = 0; k < TEAM_MEMBERS; k++)
            json_member_int(&w, usage_members[k], t->of[k]);
        json_member_int(&w, "tiered_bytes", t->tiered_bytes);
        json_member_int(&w, "partitions", t->partitions);
        put_usage_limit(&w, "storage_limit_bytes", t->storage_limit);
        put_usage_limit(&w, "partitions_limit", t->partitions_limit);
        if (page->with_principals)
            put_usage_principals(x, &w, &principals);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_member_text(&w, "next", page->next);
    api_put_missing(&w, p->part, n);
    json_end_object(&w);
    map_free(&principals);
}

/* TEAM_NONE sorts before the name of every team. */
static void select_usage_page(struct api_ctx *x, struct api_pending *p, int32_t limit,
                              struct slice cursor)
{
    struct usage_page *page = p->state = arena_zalloc(&p->arena, 1, sizeof *page);
    size_t from = 0, n = view_documents_of(x->view, DOCUMENT_TEAM, &from);
    page->team = arena_zalloc(&p->arena, (size_t)limit + 1, sizeof *page->team);
    page->with_principals = p->name.n > 0;
    for (size_t i = 0; i <= n && !page->next.n; i++) {
        struct slice team =
            i ? view_document_at(x->view, from + i - 1)->name : SLICE_LIT(TEAM_NONE);
        if ((p->name.n && !slice_eq(team, p->name)) || (cursor.n && slice_cmp(team, cursor) <= 0) ||
            !api_sees_usage_of(x, team))
            continue;
        if (page->n == (size_t)limit)
            page->next = page->team[page->n - 1].name;
        else
            page->team[page->n++] = (struct usage_item){
                .name = arena_copy(&p->arena, team), .storage_limit = -1, .partitions_limit = -1};
    }
}

void api_list_usage(struct api_ctx *x)
{
    int32_t limit;
    struct slice cursor;
    if (!api_page(x, &limit, &cursor))
        return;
    struct api_pending *p = api_pending_new(x);
    p->name = p->question.name = arena_copy(&p->arena, api_query(x, "team"));
    if (x->call->passed_on && api_scope_node(x)) { /* only a node can make such a call */
        api_ask(x, p);
        return;
    }
    select_usage_page(x, p, limit, cursor);
    const struct usage_page *page = p->state;
    p->on_gathered = on_usage;
    /* The names of teams need no escaping. */
    api_gather_all(x, p, SLICE_LIT("/v1/usage"),
                   page->with_principals && page->n > 0
                       ? slice_str(arena_printf(x->arena, "team=%.*s", SLICE_FMT(p->name)))
                       : SLICE_NULL);
}
