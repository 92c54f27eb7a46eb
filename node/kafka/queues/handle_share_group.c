/* ShareGroupHeartbeat (76) and ShareGroupDescribe (77), at the group's coordinator. */
#include "group/renames.h"
#include "group/share.h"
#include "kafka/groups/group_requests.h"
#include "kafka/queues/share.h"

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
    int16_t error = access_refused_text(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id, &why);
    if (!error)
        error = subscription_refused(b, row, req->subscribed_topic_names,
                                     req->subscribed_topic_names_n, &why);
    if (!error && req->member_epoch >= 0 && groups_webhook(b, req->group_id)) {
        error = WIRE_E_GROUP_AUTHORIZATION_FAILED;
        why = "the group belongs to a webhook: use another group.id";
    }
    if (!error)
        error = groups_find(b, req->group_id, true, &c);
    if (!error && group_is_being_renamed(c->shard, req->group_id)) {
        error = WIRE_E_INVALID_GROUP_ID;
        why = GROUP_BEING_RENAMED;
    }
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

static void beat_reply(struct broker *b, struct request_row *row, const struct group_reply *r)
{
    const struct beat_work *work = row->work;
    int16_t error = heartbeat_overruled(work->may_be_old, r, work->resp.error_code);
    if (error)
        beat_refuse(b, row, error, NULL);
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
    const char *why;
    for (int32_t i = 0; i < g->members_n; i++)
        if (subscription_refused(b, row, g->members[i].subscribed_topic_names,
                                 g->members[i].subscribed_topic_names_n, &why))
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
    o->error_code = access_refused_text(b, row, ACCESS_DESCRIBE, ACCESS_GROUP, id, &why);
    o->error_message = text_or_null(why);
    if (!o->error_code)
        o->error_code = groups_find(b, id, false, &c);
    if (!c)
        return;
    group_share_describe(c->shard, id, &row->arena, &told);
    if (is_hidden(b, row, &told)) {
        o->error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        o->error_message = SLICE_LIT(GROUP_TOPICS_HIDDEN);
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
    struct slice *id;
    resp.groups_n = distinct_group_ids(b, row, req->group_ids, req->group_ids_n, &id);
    resp.groups = arena_alloc(&row->arena, (size_t)resp.groups_n * sizeof *resp.groups);
    for (int32_t i = 0; i < resp.groups_n; i++)
        describe_one(b, row, id[i], &resp.groups[i]);
    row_answer(b, row, &resp);
}

const struct handler handler_share_group_describe = {
    .begin = describe_begin,
};
