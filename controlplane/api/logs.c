/* The log lines of all nodes. Each node returns a page of its own lines and of the copies that it
 * holds (node/diagnostics), so one line can arrive several times, and a dead node's lines arrive
 * from its peers. */
#include "api/internal.h"

#include <inttypes.h>
#include <stdlib.h>

struct item {
    int64_t seq, node;
    struct slice text;
};

struct merge {
    struct item *item;
    size_t n;
    bool more;
    int direction;     /* 1: ascending; -1: descending */
    struct item bound; /* with `more`: nothing beyond this is known completely */
    struct api_cursor newest[API_PARTS_MAX];
    size_t newest_n;
};

static int compare(const void *left, const void *right)
{
    const struct item *a = left, *b = right;
    if (a->seq != b->seq)
        return a->seq < b->seq ? -1 : 1;
    return (a->node > b->node) - (a->node < b->node);
}

static void raise_position(struct api_cursor *list, size_t *n, int64_t node, int64_t seq)
{
    size_t i = 0;
    while (i < *n && list[i].node != node)
        i++;
    if (i == API_PARTS_MAX)
        return;
    if (i == *n)
        list[(*n)++] = (struct api_cursor){.node = (int32_t)node};
    list[i].after = seq > list[i].after ? seq : list[i].after;
}

static int64_t number_at(const struct json_doc *doc, uint32_t i)
{
    int64_t v = 0;
    return json_int64(doc, i, &v) ? v : 0;
}

static void add_part(struct merge *m, const struct api_part *part, size_t limit)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.allow_duplicates = true};
    if (part->status != 200 || json_parse(&doc, bytes_slice(&part->body), &limits, NULL) != 0) {
        json_free(&doc);
        return;
    }
    size_t first = m->n;
    uint32_t list = json_get(&doc, 0, "items");
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE && m->n - first < limit;
         i = json_sibling(&doc, list, i))
        m->item[m->n++] =
            (struct item){number_at(&doc, json_get(&doc, i, "seq")),
                          number_at(&doc, json_get(&doc, i, "node")), json_verbatim(&doc, i)};
    if (m->n > first && json_type(&doc, json_get(&doc, 0, "more")) == JSON_TRUE) {
        if (!m->more || compare(&m->item[m->n - 1], &m->bound) * m->direction < 0)
            m->bound = m->item[m->n - 1];
        m->more = true;
    }
    list = json_get(&doc, 0, "newest");
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i)) {
        uint32_t node = json_first_item(&doc, i);
        uint32_t after = node == JSON_NONE ? JSON_NONE : json_sibling(&doc, i, node);
        if (after != JSON_NONE)
            raise_position(m->newest, &m->newest_n, number_at(&doc, node), number_at(&doc, after));
    }
    json_free(&doc);
}

static void put_positions(struct json_writer *w, const char *name, const struct api_cursor *list,
                          size_t n)
{
    struct bytes text = {0};
    for (size_t i = 0; i < n; i++)
        bytes_printf(&text, "%s%d.%" PRId64, i > 0 ? "_" : "", list[i].node, list[i].after);
    json_member_text(w, name, bytes_slice(&text));
    bytes_free(&text);
}

static void on_parts(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    size_t limit = (size_t)p->limit, taken = 0;
    bool ascending = p->ascending, is_first = p->after_n == 0;
    struct merge m = {.item = arena_zalloc(x->arena, n * limit + 1, sizeof *m.item),
                      .direction = ascending ? 1 : -1};
    struct item last = {0};
    struct json_writer w;
    for (size_t i = 0; i < n; i++)
        add_part(&m, &part[i], limit);
    qsort(m.item, m.n, sizeof *m.item, compare);
    api_begin_list(x, &w);
    for (size_t i = 0; i < m.n; i++) {
        const struct item *at = &m.item[ascending ? i : m.n - 1 - i];
        if (compare(at, &last) == 0)
            continue;
        if (taken++ == limit || (m.more && compare(at, &m.bound) * m.direction > 0)) {
            m.more = true;
            break;
        }
        json_put_raw(&w, at->text);
        last = *at;
        raise_position(p->after, &p->after_n, at->node, at->seq);
    }
    json_end_array(&w);
    for (size_t i = 0; i < m.newest_n && !(ascending && m.more); i++)
        raise_position(p->after, &p->after_n, m.newest[i].node, m.newest[i].after);
    if (ascending)
        put_positions(&w, "next", p->after, m.more ? p->after_n : 0);
    else
        put_positions(&w, "next", &(struct api_cursor){(int32_t)last.node, last.seq}, m.more);
    put_positions(&w, "follow", p->after, ascending || is_first ? p->after_n : 0);
    api_put_missing(&w, part, n);
    json_end_object(&w);
}

static bool take_query(struct api_ctx *x, struct api_pending *p)
{
    struct api_logs *q = &p->question.logs;
    struct slice id = api_query(x, "request_id");
    int64_t node = 0;
    if (!api_take_paging(x, p) || !api_query_value(x, PARAM_LOG_SINCE, &q->since_ms) ||
        !api_query_value(x, PARAM_LOG_UNTIL, &q->until_ms) ||
        !api_query_value(x, PARAM_NODE, &node))
        return false;
    q->node = (int32_t)node;
    q->limit = p->limit;
    q->ascending = p->ascending;
    q->correlation_id = arena_copy(&p->arena, id.n > 0 ? id : api_query(x, "correlation_id"));
    q->level = arena_copy(&p->arena, api_query(x, "level"));
    q->cursors = p->after;
    q->cursors_n = p->after_n;
    return true;
}

void api_list_logs(struct api_ctx *x)
{
    if (x->token != NULL && x->token->bounds.topics_n > 0) {
        api_problem(x, 403, "access.denied",
                    "logs name all topics, but this token is limited to some");
        return;
    }
    struct api_pending *p = api_pending_new(x);
    if (!take_query(x, p)) {
        api_pending_free(p);
    } else if (api_scope_node(x)) {
        api_ask(x, p);
    } else {
        p->on_gathered = on_parts;
        api_gather_all(x, p, x->call->path, x->call->query);
    }
}
