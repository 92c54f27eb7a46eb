/* Merges the nodes' parts of a trace. Every replica reports its records, so most items arrive
 * several times, with the same position. */
#include "api/trace/trace.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/saturate.h"

#include <stdlib.h>

static struct json_doc *parse_parts(struct api_ctx *x, const struct api_part *part, size_t n)
{
    struct json_doc *doc = arena_zalloc(x->arena, n + 1, sizeof *doc);
    for (size_t i = 0; i < n; i++)
        if (!api_part_parse(&part[i], &doc[i]))
            json_free(&doc[i]);
    return doc;
}

static void free_parts(struct json_doc *doc, size_t n)
{
    for (size_t i = 0; i < n; i++)
        json_free(&doc[i]);
}

/* One element of a node's array, by the key that identifies it on all nodes. */
struct candidate {
    struct slice key;
    const struct json_doc *doc;
    uint32_t node;
    int (*prefer)(const struct candidate *a, const struct candidate *b);
};

struct candidates {
    struct candidate *item;
    size_t n, cap;
};

static int by_key(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    int order = slice_cmp(a->key, b->key);
    return order ? order : a->prefer(a, b);
}

static void add_candidates(struct candidates *c, const struct json_doc *doc, uint32_t array,
                           const char *key,
                           int (*prefer)(const struct candidate *, const struct candidate *))
{
    TRACE_EACH(i, doc, array)
    {
        if (json_type(doc, i) != JSON_OBJECT)
            continue;
        MEM_ROOM(c->item, c->n, c->cap, 64);
        c->item[c->n++] = (struct candidate){trace_text(doc, i, key), doc, i, prefer};
    }
}

static void sort_candidates(struct candidates *c)
{
    if (c->n)
        qsort(c->item, c->n, sizeof *c->item, by_key);
}

/* Sorts them and keeps the preferred one of each key. */
static void choose(struct candidates *c)
{
    size_t kept = 0;
    sort_candidates(c);
    for (size_t i = 0; i < c->n; i++)
        if (!kept || !slice_eq(c->item[i].key, c->item[kept - 1].key))
            c->item[kept++] = c->item[i];
    c->n = kept;
}

/* A follower may not have seen the end of a transaction yet. */
static int prefer_decided(const struct candidate *a, const struct candidate *b)
{
    return (int)slice_eq_str(trace_text(a->doc, a->node, "transaction"), "open") -
           (int)slice_eq_str(trace_text(b->doc, b->node, "transaction"), "open");
}

bool trace_merge_pages(struct api_ctx *x, struct slice id, const struct api_trace *q,
                       int64_t now_ms, const struct api_part *part, size_t n, struct bytes *out)
{
    struct json_doc *doc = parse_parts(x, part, n);
    struct candidates c = {0};
    struct json_writer w;
    bool more = false, has_records = false;
    int64_t total = 0, shared = 0;
    for (size_t i = 0; i < n; i++) {
        if (!doc[i].n)
            continue;
        add_candidates(&c, &doc[i], json_get(&doc[i], 0, "items"), "position", prefer_decided);
        more |= trace_is_true(&doc[i], 0, "more");
        total = saturated_sum(total, trace_number(&doc[i], 0, "count"));
        int64_t own = trace_number(&doc[i], 0, "shared_count");
        shared = own > shared ? own : shared;
    }
    choose(&c);
    size_t shown = c.n < (size_t)q->limit ? c.n : (size_t)q->limit;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_text(&w, "id", id);
    json_name(&w, "items");
    json_begin_array(&w);
    for (size_t i = 0; i < shown; i++) {
        json_put_raw(&w, json_raw(c.item[i].doc, c.item[i].node));
        has_records |= trace_number(c.item[i].doc, c.item[i].node, "offset") >= 0;
    }
    json_end_array(&w);
    json_member_text(&w, "next",
                     shown && (more || shown < c.n) ? c.item[shown - 1].key : SLICE_NULL);
    json_member_int(&w, "total", max_i64(saturated_sum(total, shared), (int64_t)c.n));
    api_put_missing(&w, part, n);
    trace_put_not_covered(x, &w, part, doc, n, q->since_ms, now_ms);
    json_end_object(&w);
    mem_free(c.item);
    free_parts(doc, n);
    return has_records;
}

/* Every replica of the group's log gives an upper bound for the time, so the earliest is best. */
static int prefer_earliest(const struct candidate *a, const struct candidate *b)
{
    struct slice ta = trace_text(a->doc, a->node, "time"), tb = trace_text(b->doc, b->node, "time");
    int64_t oa = trace_number(a->doc, a->node, "offset"),
            ob = trace_number(b->doc, b->node, "offset");
    int order = ta.n && tb.n ? slice_cmp(ta, tb) : (int)(tb.n > 0) - (int)(ta.n > 0);
    return order ? order : (int)(ob > oa) - (int)(ob < oa);
}

/* A node lists the attempts from the newest to the oldest. */
static int prefer_listed_later(const struct candidate *a, const struct candidate *b)
{
    return (int)(b->node > a->node) - (int)(b->node < a->node);
}

/* place[i] is the next element of the list in doc[i]. */
static void put_groups(struct bytes *out, enum trace_list list, const struct json_doc *doc,
                       uint32_t *place, size_t n)
{
    struct candidates c = {0};
    const char *name = trace_list_name(list);
    for (size_t i = 0; i < n; i++) {
        if (place[i] == JSON_NONE)
            continue;
        if (list == TRACE_ATTEMPTS)
            add_candidates(&c, &doc[i], place[i], "time", prefer_listed_later);
        else
            add_candidates(&c, &doc[i], place[i], "group", prefer_earliest);
        place[i] = json_sibling(&doc[i], json_get(&doc[i], 0, name), place[i]);
    }
    if (list != TRACE_COMMITS && c.n == 0)
        return;
    if (list == TRACE_ATTEMPTS) /* only one node has each */
        sort_candidates(&c);
    else
        choose(&c);
    bytes_printf(out, ",\"%s\":[", list == TRACE_COMMITS ? "groups" : name);
    for (size_t i = 0; i < c.n; i++) {
        bytes_add_str(out, i ? "," : "");
        bytes_add_slice(out, json_raw(c.item[i].doc, c.item[i].node));
    }
    bytes_add_u8(out, ']');
    mem_free(c.item);
}

static void append_gap(struct bytes *out, const char *reason, int32_t node, const char *detail)
{
    struct json_writer w;
    bytes_add_str(out, out->p[out->n - 1] == '[' ? "" : ",");
    json_writer_init(&w, out);
    trace_put_gap(&w, reason, node, detail);
}

static void append_node_gap(struct api_ctx *x, struct bytes *out, const char *reason, int32_t node,
                            const char *what)
{
    append_gap(out, reason, node,
               arena_printf(x->arena, "node %d could not report %s", node, what));
}

void trace_merge_groups(struct api_ctx *x, const struct json_doc *page, const struct api_part *part,
                        size_t n, struct bytes *out)
{
    struct json_doc *doc = parse_parts(x, part, n);
    uint32_t *place = arena_zalloc(x->arena, TRACE_LISTS * n + 1, sizeof *place);
    uint32_t items = json_get(page, 0, "items"), gaps = json_get(page, 0, "not_covered");
    const uint8_t *copied = page->text.p;
    bool hides_groups = false;
    for (enum trace_list list = 0; list < TRACE_LISTS; list++)
        for (size_t i = 0; i < n; i++) {
            uint32_t places = doc[i].n ? json_get(&doc[i], 0, trace_list_name(list)) : JSON_NONE;
            place[list * n + i] = json_first_item(&doc[i], places);
        }
    /* The page is copied, with insertions before the closing brace or bracket of these values. */
    TRACE_EACH(i, page, items)
    {
        if (trace_number(page, i, "offset") < 0)
            continue;
        const uint8_t *end = slice_end(json_raw(page, i)) - 1;
        bytes_add(out, copied, (size_t)(end - copied));
        for (enum trace_list list = 0; list < TRACE_LISTS; list++)
            put_groups(out, list, doc, place + list * n, n);
        copied = end;
    }
    const uint8_t *end = slice_end(json_raw(page, gaps)) - 1;
    bytes_add(out, copied, (size_t)(end - copied));
    for (size_t i = 0; i < n; i++) {
        if (!doc[i].n || trace_is_true(&doc[i], 0, "partial"))
            append_node_gap(x, out, "groups", part[i].node, "the commits of all groups");
        if (!doc[i].n || trace_is_true(&doc[i], 0, "more_attempts"))
            append_node_gap(x, out, "attempts", part[i].node, "all failed attempts");
        hides_groups |= doc[i].n && trace_is_true(&doc[i], 0, "hides_groups");
    }
    if (hides_groups)
        append_gap(out, "permission", 0, "groups that you may not describe are not shown");
    bytes_add(out, end, (size_t)(slice_end(page->text) - end));
    free_parts(doc, n);
}
