/* ShareGroupHeartbeat (76) and ShareGroupDescribe (77), at the group's coordinator. */
#include "broker/coordinators/groups.h"
#include "group/share.h"
#include "kafka/share.h"

/* ---- ShareGroupHeartbeat ---- */

struct beat_work {
    bool may_be_old;
    struct wire_share_group_heartbeat_response resp;
};

static void beat_refuse(struct broker *b, struct request_row *row, int16_t error, const char *why)
{
    struct wire_share_group_heartbeat_response resp = wire_share_group_heartbeat_response_default;
    resp.error_code = error;
    resp.error_message = text_or_null(why);
    row_answer(b, row, &resp);
}

static void beat_begin(struct broker *b, struct request_row *row)
{
    const struct wire_share_group_heartbeat_request *req = row->request;
    const char *why = NULL;
    struct coordinator *c = NULL;
    int16_t error = share_group_refused(b, row, ACCESS_READ, req->group_id, &why);
    for (int32_t i = 0; !error && i < req->subscribed_topic_names_n; i++)
        error = access_refused_text(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC,
                                    req->subscribed_topic_names[i], &why);
    if (!error)
        error = groups_find(b, req->group_id, true, &c);
    if (error) {
        beat_refuse(b, row, error, why);
        return;
    }
    struct beat_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    struct group_call call = row_group_call(row, 0);
    work->may_be_old = groups_may_be_old(b, c);
    group_share_heartbeat(c->shard, &call, req, b->now_ms, &row->arena, &work->resp,
                          &b->coordinators.replies);
    groups_called(b, c);
}

/* A coordinator that may have been replaced must not confirm the member's state. */
static void beat_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    const struct beat_work *work = row->work;
    if (work->may_be_old)
        beat_refuse(b, row, WIRE_E_NOT_COORDINATOR, NULL);
    else if (r->error && !work->resp.error_code)
        beat_refuse(b, row, r->error, NULL);
    else
        row_answer(b, row, &work->resp);
}

const struct handler handler_share_group_heartbeat = {
    .begin = beat_begin,
    .group_reply = beat_reply,
};

/* ---- ShareGroupDescribe ---- */

typedef struct wire_share_group_describe_response_group told_group;

static bool is_hidden(const struct broker *b, const struct request_row *row, const told_group *g)
{
    for (int32_t i = 0; i < g->members_n; i++)
        for (int32_t k = 0; k < g->members[i].subscribed_topic_names_n; k++)
            if (access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC,
                               g->members[i].subscribed_topic_names[k]))
                return true;
    return false;
}

static void describe_one(struct broker *b, struct request_row *row, struct slice id, told_group *o)
{
    const struct wire_share_group_describe_request *req = row->request;
    const char *why = NULL;
    struct coordinator *c = NULL;
    told_group told;
    *o = wire_share_group_describe_response_group_default;
    o->group_id = id;
    o->error_code = share_group_refused(b, row, ACCESS_DESCRIBE, id, &why);
    o->error_message = text_or_null(why);
    if (!o->error_code)
        o->error_code = groups_find(b, id, false, &c);
    if (!c)
        return;
    group_share_describe(c->shard, id, &row->arena, &told);
    if (is_hidden(b, row, &told)) {
        o->error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        o->error_message = SLICE_LIT("the group reads topics that the client may not describe");
        return;
    }
    *o = told;
    if (req->include_authorized_operations && !o->error_code)
        o->authorized_operations = access_to_group(b, row, id);
}

static void describe_begin(struct broker *b, struct request_row *row)
{
    const struct wire_share_group_describe_request *req = row->request;
    struct wire_share_group_describe_response resp = wire_share_group_describe_response_default;
    struct map seen;
    map_init(&seen, broker_random(b));
    resp.groups = arena_alloc(&row->arena, (size_t)req->group_ids_n * sizeof *resp.groups);
    for (int32_t i = 0; i < req->group_ids_n; i++)
        if (!map_put(&seen, req->group_ids[i], row))
            describe_one(b, row, req->group_ids[i], &resp.groups[resp.groups_n++]);
    map_free(&seen);
    row_answer(b, row, &resp);
}

const struct handler handler_share_group_describe = {
    .begin = describe_begin,
};
