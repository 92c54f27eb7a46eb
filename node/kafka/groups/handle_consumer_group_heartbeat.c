/* ConsumerGroupHeartbeat (68), the new consumer group protocol (KIP-848). The response is sent
 * once the state that it reports is on all in-sync replicas. */
#include "group/renames.h"
#include "kafka/groups/group_requests.h"
#include "kafka/metadata/metadata.h"

struct beat_work {
    const struct broker *b;
    const struct request_row *row;
    bool may_be_old;
    struct wire_consumer_group_heartbeat_response resp;
};

static void beat_refuse(struct broker *b, struct request_row *row, int16_t error, const char *why)
{
    struct wire_consumer_group_heartbeat_response resp =
        wire_consumer_group_heartbeat_response_default;
    resp.error_code = error;
    resp.error_message = text_or_null(why);
    row_answer(b, row, &resp);
}

static bool may_match(const void *rights, struct slice topic)
{
    const struct beat_work *work = rights;
    return access_may_list(work->b, work->row, false, ACCESS_TOPIC, topic) &&
           listing_may_match(work->b, work->row, view_topic_by_name(work->b->view, topic));
}

static int16_t beat_refused(struct broker *b, struct request_row *row, const char **why)
{
    const struct wire_consumer_group_heartbeat_request *req = row->request;
    int16_t error = access_refused_text(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id, why);
    if (error)
        return error;
    return subscription_refused(b, row, req->subscribed_topic_names, req->subscribed_topic_names_n,
                                why);
}

static void beat_begin(struct broker *b, struct request_row *row)
{
    const struct wire_consumer_group_heartbeat_request *req = row->request;
    const char *why = NULL;
    struct coordinator *c = NULL;
    int16_t error = beat_refused(b, row, &why);
    if (!error)
        error = groups_find(b, req->group_id, false, &c);
    if (!error && group_is_being_renamed(c->shard, req->group_id)) {
        error = WIRE_E_INVALID_GROUP_ID;
        why = GROUP_BEING_RENAMED;
    }
    if (error) {
        beat_refuse(b, row, error, why);
        return;
    }
    /* With this protocol, librdkafka asks only for the metadata of its assignment. */
    metadata_create_retry_topics(b, row, req->subscribed_topic_names,
                                 req->subscribed_topic_names_n);
    struct beat_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    struct group_call call = row_group_call(row, 0);
    work->b = b;
    work->row = row;
    work->may_be_old = groups_may_be_old(b, c);
    if (row->conn)
        call.principal = conn_principal(row->conn);
    call.may_describe = may_match;
    call.rights = work;
    group_consumer_heartbeat(c->shard, &call, req, b->now_ms, &row->arena, &work->resp,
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

const struct handler handler_consumer_group_heartbeat = {
    .begin = beat_begin,
    .group_reply = beat_reply,
};
