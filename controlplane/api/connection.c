#include "api/handlers.h"

#include "access/rules.h"
#include "catalogue/access/internal_topics.h"
#include "clientconfig/merge.h"
#include "policy/access/ownership.h"

void api_connection_gather(struct api_ctx *x, struct api_pending *p)
{
    api_gather_all(x, p, SLICE_LIT("/v1/connection"), SLICE_NULL);
}

static struct connect_description merge_parts(struct api_ctx *x, const struct api_part *part,
                                              size_t n)
{
    struct connect_part *own = arena_zalloc(x->arena, n + 1, sizeof *own);
    size_t own_n = 0;
    for (size_t i = 0; i < n; i++)
        if (part[i].status == 200 &&
            connect_read(bytes_slice(&part[i].body), x->arena, &own[own_n].own))
            own[own_n++].node = part[i].node;
    return connect_merge(x->view, own, own_n, x->arena);
}

void api_connection_write(struct api_ctx *x, const struct api_part *part, size_t n,
                          struct bytes *out)
{
    struct connect_description all = merge_parts(x, part, n);
    connect_write(&all, out);
}

/* A user that may write nothing yet may be meant for either kind. No team's login has come from
 * Kafka. */
static enum connect_copies copies_of(const struct view *v, struct slice user)
{
    struct access_question q = {
        .principal = user, .need = {ACCESS_WRITE, ACCESS_TOPIC}, .rules = v->access, .view = v};
    bool has_copy = false, writes_any = team_login_team(user).n > 0;
    bool writes_copy = false, writes_other = false;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->deleted || t->kind != TOPIC_PLAIN || t->internal || t->partitions_n < 2)
            continue;
        q.name = t->name;
        bool is_murmur2 = t->contract && t->contract->key.partitioner == PARTITIONER_MURMUR2;
        bool is_copy = t->link && !is_murmur2 && !view_is_of_application(t);
        bool may_write = user.n == 0 || access_allows(&q);
        has_copy |= is_copy;
        writes_any |= may_write;
        writes_copy |= may_write && is_copy;
        writes_other |= may_write && !is_copy && !view_is_of_application(t);
    }
    if ((writes_copy && writes_other) || (has_copy && !writes_any))
        return CONNECT_COPIES_MIXED;
    return writes_copy ? CONNECT_COPIES_ONLY : CONNECT_COPIES_NONE;
}

static void on_descriptions(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                            size_t n)
{
    struct connect_description all = merge_parts(x, part, n);
    struct json_writer w;
    all.copies = copies_of(x->view, p->name);
    connect_lower_limit(&all.internal_batch_bytes, view_internal_batch_bytes(x->view, p->name));
    api_json(x, 200, &w);
    connect_write(&all, w.out);
}

void api_get_connection(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (api_scope_node(x)) {
        api_ask(x, p);
        return;
    }
    p->name = arena_copy(&p->arena, api_query(x, "writer"));
    p->on_gathered = on_descriptions;
    api_connection_gather(x, p);
}
