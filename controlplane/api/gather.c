/* Questions to several nodes, and how their answers become one. Each node is sent a GET with
 * scope=node; who does not answer is named in "missing", and the answer is made of the rest. */
#include "api/health/health.h"
#include "api/visible.h"

#include "alarm/table.h"
#include "base/check.h"
#include "base/json_read.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/webhooks/webhooks.h"

#include <stdio.h>

bool api_scope_node(struct api_ctx *x)
{
    return slice_eq_str(api_query(x, "scope"), "node");
}

static struct api_part *add_part(struct api_pending *p, const struct view_node *n, int32_t id,
                                 struct slice path, struct slice query)
{
    struct api_part *part = &p->part[p->parts_n++];
    bool fenced = n && n->fenced;
    *part =
        (struct api_part){.node = id,
                          .path = arena_copy(&p->arena, path),
                          .timeout_ms = fenced ? API_PART_FENCED_TIMEOUT_MS : API_PART_TIMEOUT_MS};
    part->query = slice_str(arena_printf(&p->arena, "scope=node%s%.*s", query.n ? "&" : "",
                                         (int)query.n, query.n ? (const char *)query.p : ""));
    return part;
}

/* One that is joining has nothing to tell yet, and may never come. */
static bool asked(const struct view_node *n)
{
    return !view_node_is_gone(n) && !slice_eq_str(n->state, "joining");
}

static void gather(struct api_ctx *x, struct api_pending *p)
{
    ASSERT(p->on_gathered);
    x->outcome->next = API_GATHER;
    x->outcome->part = p->part;
    x->outcome->parts_n = p->parts_n;
    x->outcome->pending = p;
    x->outcome->caller = x->caller;
}

static void make_parts(struct api_ctx *x, struct api_pending *p)
{
    p->part = arena_zalloc(&p->arena, x->view->nodes_n + 2, sizeof *p->part); /* this node, twice */
}

void api_gather_all(struct api_ctx *x, struct api_pending *p, struct slice path, struct slice query)
{
    int32_t own = x->api->config.node_id;
    bool own_asked = false;
    make_parts(x, p);
    for (size_t i = 0; i < x->view->nodes_n && p->parts_n < API_PARTS_MAX; i++) {
        const struct view_node *n = &x->view->node[i];
        if (!asked(n))
            continue;
        add_part(p, n, n->id, path, query);
        own_asked |= n->id == own;
    }
    if (!own_asked) /* it waits for the others, and does not know them yet */
        add_part(p, NULL, own, path, query);
    gather(x, p);
}

void api_gather_one(struct api_ctx *x, struct api_pending *p, int32_t node, struct slice path)
{
    make_parts(x, p);
    add_part(p, view_node_by_id(x->view, node), node, path, SLICE_NULL);
    gather(x, p);
}

void api_gather_own_too(struct api_ctx *x, struct api_pending *p, struct slice path,
                        uint32_t timeout_ms)
{
    add_part(p, NULL, x->api->config.node_id, path, SLICE_NULL)->timeout_ms = timeout_ms;
    gather(x, p);
}

void api_put_missing(struct json_writer *w, const struct api_part *part, size_t n)
{
    json_name(w, "missing");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        if (part[i].status != 200)
            json_put_int(w, part[i].node);
    json_end_array(w);
}

bool api_part_parse(const struct api_part *part, struct json_doc *doc)
{
    struct json_limits limits = {.max_depth = 128, .allow_duplicates = true}; /* audit records */
    return part->status == 200 && json_parse(doc, bytes_slice(&part->body), &limits, NULL) == 0 &&
           json_type(doc, 0) == JSON_OBJECT;
}

/* ---- Lists that every node has a part of: merged by time ---- */

/* The cursor is "1.123_2.55": node.after, joined by "_". */
bool api_take_paging(struct api_ctx *x, struct api_pending *p)
{
    struct slice text;
    if (!api_page(x, &p->limit, &text))
        return false;
    p->ascending = slice_eq_str(api_query(x, "order"), "asc");
    p->after = arena_zalloc(&p->arena, API_PARTS_MAX, sizeof *p->after);
    for (bool more = text.n > 0; more; more = slice_take(&text, "_")) {
        int64_t node = slice_take_int(&text, INT32_MAX);
        int64_t after = slice_take(&text, ".") ? slice_take_int(&text, API_CURSOR_MAX) : -1;
        if (node < 0 || after < 0 || p->after_n == API_PARTS_MAX)
            return api_reject_cursor(x);
        p->after[p->after_n++] = (struct api_cursor){(int32_t)node, after};
    }
    return text.n == 0 || api_reject_cursor(x);
}

static struct api_cursor *cursor_of(const struct api_pending *p, int32_t node)
{
    for (size_t i = 0; i < p->after_n; i++)
        if (p->after[i].node == node)
            return &p->after[i];
    return NULL;
}

/* The call's query without scope and cursor. */
static struct slice query_rest(struct api_ctx *x, struct arena *a)
{
    struct bytes out = {0};
    struct slice q = x->call->query;
    for (size_t from = 0, to; from < q.n; from = to + 1) {
        for (to = from; to < q.n && q.p[to] != '&'; to++)
            ;
        struct slice pair = slice_of(q.p + from, to - from);
        if (!pair.n || slice_starts(pair, SLICE_LIT("scope=")) ||
            slice_starts(pair, SLICE_LIT("cursor=")))
            continue;
        if (out.n)
            bytes_add_u8(&out, '&');
        bytes_add_slice(&out, pair);
    }
    struct slice rest = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return rest;
}

/* One node's page while pages are merged. */
struct page {
    struct json_doc doc;
    uint32_t list, item;  /* JSON_NONE: no further one */
    bool answered, more;  /* more: it has another page */
    int64_t last, newest; /* number of the last one taken, -1; largest one seen */
};

static int64_t number_of(const struct page *g, uint32_t item)
{
    int64_t id = 0;
    return json_int64(&g->doc, json_get(&g->doc, item, "id"), &id) ? id : 0;
}

static void page_open(struct page *g, const struct api_part *part)
{
    *g = (struct page){.list = JSON_NONE, .item = JSON_NONE, .last = -1};
    g->answered = api_part_parse(part, &g->doc);
    if (!g->answered)
        return;
    g->list = json_get(&g->doc, 0, "items");
    g->more = json_type(&g->doc, json_get(&g->doc, 0, "next")) == JSON_STRING;
    if (json_type(&g->doc, g->list) != JSON_ARRAY)
        return;
    g->item = json_first(&g->doc, g->list);
    for (uint32_t i = g->item; i != JSON_NONE; i = json_sibling(&g->doc, g->list, i))
        if (number_of(g, i) > g->newest)
            g->newest = number_of(g, i);
}

static struct slice time_of(const struct page *g)
{
    uint32_t at = json_get(&g->doc, g->item, "time");
    return json_type(&g->doc, at) == JSON_STRING ? json_raw(&g->doc, at) : SLICE_NULL;
}

/* Which page has the next entry; times are RFC 3339 UTC of one length, so bytes order them. Of
 * equal ones the first node's comes first. */
static struct page *next_page(struct page *g, size_t n, bool ascending)
{
    struct page *best = NULL;
    for (size_t i = 0; i < n; i++) {
        if (g[i].item == JSON_NONE)
            continue;
        int order = best ? slice_cmp(time_of(&g[i]), time_of(best)) : -1;
        if (!best || (ascending ? order < 0 : order > 0))
            best = &g[i];
    }
    return best;
}

static void add_cursor(struct bytes *out, int32_t node, int64_t after)
{
    bytes_printf(out, "%s%d.%lld", out->n ? "_" : "", node, (long long)after);
}

/* next: where the following page begins. follow: an ascending cursor for what comes later. */
static void put_cursors(struct json_writer *w, const struct api_pending *p, const struct page *g,
                        const struct api_part *part, size_t n)
{
    struct bytes next = {0}, follow = {0};
    bool more = false, ascending = p->ascending;
    for (size_t i = 0; i < n; i++) {
        const struct api_cursor *before = cursor_of(p, part[i].node);
        bool left = g[i].item != JSON_NONE || g[i].more;
        more |= left;
        int64_t after = g[i].last >= 0 ? g[i].last : before ? before->after : -1;
        if (!ascending && g[i].answered && !left)
            add_cursor(&next, part[i].node, 0); /* nothing is older */
        else if (after >= 0)
            add_cursor(&next, part[i].node, after);
        if (ascending && (after >= 0 || g[i].answered))
            add_cursor(&follow, part[i].node, after >= 0 ? after : 0);
        else if (!ascending && g[i].answered)
            add_cursor(&follow, part[i].node, g[i].newest);
    }
    if (!more)
        bytes_clear(&next);
    if (!ascending && p->after_n)
        bytes_clear(&follow); /* an older page: what is new is not known here */
    json_member_text(w, "next", bytes_slice(&next));
    json_member_text(w, "follow", bytes_slice(&follow));
    bytes_free(&next);
    bytes_free(&follow);
}

static void on_pages(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    struct page *g = arena_zalloc(x->arena, n + 1, sizeof *g);
    struct json_writer w;
    for (size_t i = 0; i < n; i++)
        page_open(&g[i], &part[i]);
    api_begin_list(x, &w);
    for (int32_t taken = 0; taken < p->limit; taken++) {
        struct page *best = next_page(g, n, p->ascending);
        if (!best)
            break;
        json_put_raw(&w, json_verbatim(&best->doc, best->item));
        best->last = number_of(best, best->item);
        best->item = json_sibling(&best->doc, best->list, best->item);
    }
    json_end_array(&w);
    put_cursors(&w, p, g, part, n);
    api_put_missing(&w, part, n);
    json_end_object(&w);
    for (size_t i = 0; i < n; i++)
        json_free(&g[i].doc);
}

void api_gather_pages(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (!api_take_paging(x, p)) {
        api_pending_free(p);
        return;
    }
    p->on_gathered = on_pages;
    struct slice rest = query_rest(x, &p->arena);
    make_parts(x, p);
    for (size_t i = 0; i < x->view->nodes_n && p->parts_n < API_PARTS_MAX; i++) {
        const struct view_node *n = &x->view->node[i];
        const struct api_cursor *c = cursor_of(p, n->id);
        if (!asked(n))
            continue;
        struct slice query = rest;
        if (c)
            query = slice_str(arena_printf(&p->arena, "%.*s%scursor=%lld", (int)rest.n,
                                           rest.n ? (const char *)rest.p : "", rest.n ? "&" : "",
                                           (long long)c->after));
        add_part(p, n, n->id, x->call->path, query);
    }
    gather(x, p);
}

/* ---- Status ---- */

/* Do all that tell of the same version tell the same digest? */
static bool digests_agree(struct api_ctx *x, const struct json_doc *doc, size_t n)
{
    struct told {
        int64_t version;
        struct slice digest;
    } *told = arena_zalloc(x->arena, n + 1, sizeof *told);
    for (size_t i = 0; i < n; i++) {
        uint32_t c = doc[i].n ? json_get(&doc[i], 0, "catalogue") : JSON_NONE;
        uint32_t digest =
            json_type(&doc[i], c) == JSON_OBJECT ? json_get(&doc[i], c, "digest") : JSON_NONE;
        if (json_type(&doc[i], digest) != JSON_STRING ||
            !json_int64(&doc[i], json_get(&doc[i], c, "version"), &told[i].version))
            continue;
        told[i].digest = json_raw(&doc[i], digest);
        for (size_t k = 0; k < i; k++)
            if (told[k].digest.n && told[k].version == told[i].version &&
                !slice_eq(told[k].digest, told[i].digest))
                return false;
    }
    return true;
}

/* Broken paths, and the nodes that neither answer nor are heard by any other. */
static void put_away(struct api_ctx *x, struct json_writer *w, const struct health_reach *reach)
{
    const struct api_part *part = reach->part;
    struct alarms all = {0};
    paths_raise(reach->paths, &all);
    for (size_t i = 0; i < reach->parts_n; i++) {
        const struct view_node *node = view_node_by_id(x->view, part[i].node);
        if (part[i].status != 200 && node && node->fenced && !health_is_cut(reach, node->id))
            ALARM_RAISE(NODE_DOWN, &all, node->id, node->id, node->id);
    }
    alarms_write_texts(&all, "cluster_alarms", w);
    alarms_write_named(&all, "named_cluster_alarms", x->api->config.node_id, w);
    alarms_free(&all);
}

/* Contracts that enforce, where governance is off. */
static void put_idle(struct api_ctx *x, struct json_writer *w)
{
    size_t idle = 0;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        idle += t->contract && t->contract->mode != MODE_OFF && !t->governed;
    }
    json_member_int(w, "idle_contracts", (int64_t)idle);
}

static void put_pending_erasures(const struct api_ctx *x, struct json_writer *w)
{
    size_t awaiting = view_erasures_awaiting_backups(x->view).n;
    size_t pending = view_pending_erasures_n(x->view) + awaiting;
    if (pending > 0)
        json_member_int(w, "pending_erasures", (int64_t)pending);
    if (awaiting > 0)
        json_member_int(w, "erasures_awaiting_backups", (int64_t)awaiting);
}

/* The visible webhooks that are disabled or blocked. Only its own node knows if one is paused. */
static void put_stopped_webhooks(struct api_ctx *x, struct json_writer *w)
{
    struct viewer viewer = api_viewer(x);
    size_t from = 0, n = view_documents_of(x->view, DOCUMENT_WEBHOOK, &from);
    json_name(w, "stopped_webhooks");
    json_begin_array(w);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        struct err err;
        if ((view_webhook_is_disabled(x->view, d) ||
             view_webhook_check(x->view, &d->document->webhook, &err) != 0) &&
            viewer_sees_document(&viewer, d->document) != VISIBLE_NOT)
            json_put_string(w, d->name);
    }
    json_end_array(w);
}

/* This node's own object with "nodes", "missing", "digests_agree" and what concerns all added. */
static void on_status(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    struct json_doc *doc = arena_zalloc(x->arena, n + 1, sizeof *doc);
    size_t own = n;
    (void)p;
    for (size_t i = 0; i < n; i++) {
        if (!api_part_parse(&part[i], &doc[i]))
            json_free(&doc[i]);
        else if (part[i].node == x->api->config.node_id)
            own = i;
    }
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    if (own < n && json_first(&doc[own], 0) != JSON_NONE) {
        struct slice object = json_raw(&doc[own], 0);
        bytes_add(w.out, object.p + 1, object.n - 2); /* without its braces */
        w.need_comma = true;
    }
    json_name(&w, "nodes");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++)
        if (doc[i].n)
            json_put_raw(&w, doc[i].text);
    json_end_array(&w);
    api_put_missing(&w, part, n);
    json_name(&w, "digests_agree");
    json_put_bool(&w, digests_agree(x, doc, n));
    struct health_reach reach = health_reach(x, part, n);
    health_read_paths(&reach, doc, x->arena);
    put_away(x, &w, &reach);
    put_idle(x, &w);
    put_stopped_webhooks(x, &w);
    put_pending_erasures(x, &w);
    health_read_disks(&reach);
    const char *so_far = arena_printf(x->arena, "%s}", bytes_cstr(w.out));
    health_put_cluster(x, &w, &reach, slice_str(so_far));
    json_end_object(&w);
    for (size_t i = 0; i < n; i++)
        json_free(&doc[i]);
}

void api_gather_status(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->on_gathered = on_status;
    api_gather_all(x, p, SLICE_LIT("/v1/status"), SLICE_NULL);
}
