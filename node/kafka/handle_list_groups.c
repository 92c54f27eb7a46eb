/* ListGroups (16): the groups that this node coordinates. While it loads some of them the answer
 * says so (14), with those that it has. */
#include "broker/coordinators/groups.h"
#include "kafka/handlers.h"

struct list_work {
    const struct broker *b;
    const struct request_row *row;
    bool sees_all; /* access_lists_all */
    const struct wire_list_groups_request *req;
    struct arena *arena;
    struct wire_list_groups_response resp;
    int32_t cap;
};

/* Kafka's clients spell states and types in their own case. */
static bool list_wanted(const struct slice *filter, int32_t n, const char *value)
{
    for (int32_t i = 0; i < n; i++)
        if (slice_eq_nocase(filter[i], slice_str(value)))
            return true;
    return n <= 0;
}

static void list_one(void *arg, const struct group_fact *g)
{
    struct list_work *w = arg;
    if (!list_wanted(w->req->states_filter, w->req->states_filter_n, g->state) ||
        !list_wanted(w->req->types_filter, w->req->types_filter_n, g->type) ||
        !access_may_list(w->b, w->row, w->sees_all, ACCESS_GROUP, g->id))
        return;
    if (w->resp.groups_n == w->cap) {
        int32_t cap = w->cap ? w->cap * 2 : 64;
        struct wire_list_groups_response_group *more =
            arena_alloc(w->arena, (size_t)cap * sizeof *more);
        if (w->cap)
            memcpy(more, w->resp.groups, (size_t)w->cap * sizeof *more);
        w->resp.groups = more;
        w->cap = cap;
    }
    struct wire_list_groups_response_group *o = &w->resp.groups[w->resp.groups_n++];
    *o = wire_list_groups_response_group_default;
    o->group_id = g->id;
    o->protocol_type = g->protocol_type.p ? g->protocol_type : SLICE_LIT("");
    o->group_state = slice_str(g->state);
    o->group_type = slice_str(g->type);
}

static bool list_serves(const struct broker *b, int32_t shard)
{
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->partition->index == shard)
            return c->state == COORDINATOR_SERVES && !groups_may_be_old(b, c);
    return false;
}

static struct slice list_unstable(const struct broker *b, struct slice topic)
{
    struct slice group = SLICE_LIT("");
    for (const struct coordinator *c = b->coordinators.first; c && group.n == 0; c = c->next)
        if (c->state == COORDINATOR_SERVES)
            group = group_find_unstable(c->shard, topic);
    return group;
}

static void list_begin(struct broker *b, struct request_row *row)
{
    struct list_work w = {
        .b = b,
        .row = row,
        .sees_all = access_lists_all(b, row, ACCESS_DESCRIBE),
        .req = row->request,
        .arena = &row->arena,
        .resp = wire_list_groups_response_default,
    };
    broker_groups_each(b, list_one, &w);
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->state == COORDINATOR_LOADS)
            w.resp.error_code = WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    for (int32_t i = 0; i < w.req->shards_n && access_is_gateway(row); i++)
        if (!list_serves(b, w.req->shards[i]))
            w.resp.error_code = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (w.req->stable_topic.n > 0 && access_is_gateway(row))
        w.resp.unstable_group = list_unstable(b, w.req->stable_topic);
    if (!site_originates(&b->view->site))
        w.resp.error_code = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    row_answer(b, row, &w.resp);
}

const struct handler handler_list_groups = {
    .begin = list_begin,
};
