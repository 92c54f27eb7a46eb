/* Describe-, Alter- and DeleteShareGroupOffsets (90 to 92), at the group's coordinator. */
#include "base/minmax.h"
#include "broker/coordinators/queue_offsets.h"
#include "group/share.h"
#include "kafka/queues/share.h"
#include "policy/delivery/http_workers.h"

enum { OFFSETS_AUDITED = 100 };

/* row->left counts the requests that are under way. */
struct offsets_work {
    struct queue_offsets *request; /* one for each group */
    const char **why;              /* the message of each request's error */
    uint32_t n;
    void (*respond)(struct broker *b, struct request_row *row);
};

static struct offsets_work *offsets_begin(struct request_row *row, size_t most,
                                          void (*respond)(struct broker *, struct request_row *))
{
    struct offsets_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    work->request = arena_zalloc(&row->arena, most + 1, sizeof *work->request);
    work->why = arena_zalloc(&row->arena, most + 1, sizeof *work->why);
    work->respond = respond;
    row->left = 1; /* for the handler itself */
    return work;
}

static void offsets_settle(struct broker *b, struct request_row *row)
{
    const struct offsets_work *work = row->work;
    if (--row->left == 0)
        work->respond(b, row);
}

static void offsets_done(struct broker *b, struct queue_offsets *request)
{
    offsets_settle(b, request->owner);
}

/* Adds the request for a group. *c is its coordinator, or NULL if the request has failed. */
static struct queue_offsets *offsets_add(struct broker *b, struct request_row *row,
                                         enum access_operation operation, struct slice group,
                                         struct coordinator **c)
{
    struct offsets_work *work = row->work;
    struct queue_offsets *request = &work->request[work->n];
    *request = (struct queue_offsets){.group = group, .done = offsets_done, .owner = row};
    *c = NULL;
    request->error =
        access_refused_text(b, row, operation, ACCESS_GROUP, group, &work->why[work->n++]);
    if (!request->error)
        request->error = groups_find(b, group, false, c);
    return request;
}

static void offsets_start(struct broker *b, struct queue_offsets *request,
                          enum queue_offsets_action action)
{
    struct request_row *row = request->owner;
    if (request->error)
        return;
    request->action = action;
    row->left++;
    queue_offsets_begin(b, request);
}

static void add_item(const struct broker *b, struct queue_offsets *request,
                     enum access_operation operation, struct slice topic, int32_t partition)
{
    int16_t error = access_refused(b, request->owner, operation, ACCESS_TOPIC, topic);
    if (!error)
        error = groups_check_partition(b, topic, partition);
    request->item[request->items_n++] = (struct queue_offsets_item){
        .topic = topic, .partition = partition, .start = -1, .lag = -1, .error = error};
}

static void put_topic_id(const struct broker *b, const struct queue_offsets_item *item,
                         uint8_t out[16])
{
    const struct topic_row *t = topic_by_name(b, item->topic);
    if (t && !access_is_refusal(item->error))
        memcpy(out, t->id.bytes, sizeof t->id.bytes);
}

static struct slice message_of(const struct offsets_work *work, uint32_t i)
{
    int16_t error = work->request[i].error;
    if (error == WIRE_E_NON_EMPTY_GROUP)
        return work->why[i] ? slice_str(work->why[i])
                            : SLICE_LIT("the share group has members; stop them first");
    if (error == WIRE_E_GROUP_ID_NOT_FOUND)
        return SLICE_LIT("no share group has this name");
    return text_or_null(work->why[i]);
}

static bool starts_topic(const struct queue_offsets *request, uint32_t i)
{
    return i == 0 || !slice_eq(request->item[i].topic, request->item[i - 1].topic);
}

static bool offsets_abandon(struct broker *b, struct request_row *row)
{
    struct offsets_work *work = row->work;
    for (uint32_t i = 0; i < work->n; i++)
        queue_offsets_cancel(b, &work->request[i]);
    return true;
}

/* ---- DescribeShareGroupOffsets ---- */

static void describe_group(const struct broker *b, struct arena *a,
                           const struct queue_offsets *request,
                           struct wire_describe_share_group_offsets_response_group *out)
{
    struct wire_describe_share_group_offsets_response_partition *p =
        arena_zalloc(a, request->items_n + 1, sizeof *p);
    out->topics = arena_zalloc(a, request->items_n + 1, sizeof *out->topics);
    for (uint32_t i = 0; i < request->items_n; i++) {
        const struct queue_offsets_item *item = &request->item[i];
        bool is_unknown = item->error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION; /* as in Kafka */
        if (starts_topic(request, i)) {
            struct wire_describe_share_group_offsets_response_topic *t =
                &out->topics[out->topics_n++];
            t->topic_name = item->topic;
            put_topic_id(b, item, t->topic_id);
            t->partitions = &p[i];
        }
        out->topics[out->topics_n - 1].partitions_n++;
        p[i] = (struct wire_describe_share_group_offsets_response_partition){
            .partition_index = item->partition,
            .start_offset = item->start,
            .leader_epoch = item->leader_epoch,
            .lag = item->lag,
            .error_code = is_unknown ? (int16_t)0 : item->error,
            .error_message = text_or_null(share_error_message(item->error))};
    }
}

static void describe_respond(struct broker *b, struct request_row *row)
{
    const struct offsets_work *work = row->work;
    struct wire_describe_share_group_offsets_response resp =
        wire_describe_share_group_offsets_response_default;
    resp.groups_n = (int32_t)work->n;
    resp.groups = arena_zalloc(&row->arena, work->n + 1, sizeof *resp.groups);
    for (uint32_t i = 0; i < work->n; i++) {
        resp.groups[i].group_id = work->request[i].group;
        resp.groups[i].error_code = work->request[i].error;
        resp.groups[i].error_message = message_of(work, i);
        if (!work->request[i].error)
            describe_group(b, &row->arena, &work->request[i], &resp.groups[i]);
    }
    row_answer(b, row, &resp);
}

static void count_progress(void *arg, const struct queue_progress *progress)
{
    (void)progress;
    ++*(size_t *)arg;
}

struct listing {
    const struct broker *b;
    struct queue_offsets *request;
};

/* Leaves out the topics that the client may not describe. */
static void add_progress(void *arg, const struct queue_progress *progress)
{
    const struct listing *l = arg;
    struct request_row *row = l->request->owner;
    if (!access_may_list(l->b, row, false, ACCESS_TOPIC, progress->topic))
        return;
    add_item(l->b, l->request, ACCESS_DESCRIBE, arena_copy(&row->arena, progress->topic),
             progress->partition);
    l->request->items_n -= l->request->item[l->request->items_n - 1].error != 0;
}

static void describe_one(struct broker *b, struct request_row *row,
                         const struct wire_describe_share_group_offsets_request_group *in)
{
    struct coordinator *c;
    struct queue_offsets *request = offsets_add(b, row, ACCESS_DESCRIBE, in->group_id, &c);
    size_t n = 0;
    if (!c)
        return;
    if (in->topics_n < 0)
        queue_offsets_each(c, in->group_id, count_progress, &n);
    for (int32_t i = 0; i < in->topics_n; i++)
        n += (size_t)in->topics[i].partitions_n;
    request->item = arena_zalloc(&row->arena, n + 1, sizeof *request->item);
    if (in->topics_n < 0)
        queue_offsets_each(c, in->group_id, add_progress, &(struct listing){b, request});
    for (int32_t i = 0; i < in->topics_n; i++)
        for (int32_t k = 0; k < in->topics[i].partitions_n; k++)
            add_item(b, request, ACCESS_DESCRIBE, in->topics[i].topic_name,
                     in->topics[i].partitions[k]);
    offsets_start(b, request, QUEUE_OFFSETS_DESCRIBE);
}

static void describe_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_share_group_offsets_request *req = row->request;
    struct map seen; /* a group that is named again is described once */
    map_init(&seen, broker_random(b));
    offsets_begin(row, (size_t)req->groups_n, describe_respond);
    for (int32_t i = 0; i < req->groups_n; i++)
        if (!map_put(&seen, req->groups[i].group_id, row))
            describe_one(b, row, &req->groups[i]);
    map_free(&seen);
    offsets_settle(b, row);
}

const struct handler handler_describe_share_group_offsets = {
    .begin = describe_begin,
    .abandon = offsets_abandon,
};

/* ---- AlterShareGroupOffsets and DeleteShareGroupOffsets ---- */

static void audit_change(struct broker *b, struct request_row *row,
                         const struct queue_offsets *request)
{
    struct audit_refusals refusals = {.b = b, .row = row};
    struct view_config value[OFFSETS_AUDITED];
    size_t n = 0;
    audit_refused(&refusals, "Group", request->group, request->error, NULL);
    for (uint32_t i = 0; i < request->items_n && !request->error; i++) {
        const struct queue_offsets_item *item = &request->item[i];
        audit_refused(&refusals, "Topic", item->topic, item->error, NULL);
        if (item->error || n == OFFSETS_AUDITED)
            continue;
        value[n] = (struct view_config){item->topic, SLICE_LIT("deleted")};
        if (request->action == QUEUE_OFFSETS_ALTER)
            value[n] = (struct view_config){
                slice_str(
                    arena_printf(&row->arena, "%.*s/%d", SLICE_FMT(item->topic), item->partition)),
                slice_str(arena_printf(&row->arena, "%lld", (long long)item->start))};
        n++;
    }
    if (n > 0)
        audit_done(b, row, REQUEST_GROUP_RESET, "Group", request->group, value, n);
}

static void alter_respond(struct broker *b, struct request_row *row)
{
    const struct offsets_work *work = row->work;
    const struct queue_offsets *request = work->request;
    struct wire_alter_share_group_offsets_response resp =
        wire_alter_share_group_offsets_response_default;
    struct wire_alter_share_group_offsets_response_partition *p =
        arena_zalloc(&row->arena, request->items_n + 1, sizeof *p);
    resp.error_code = request->error;
    resp.error_message = message_of(work, 0);
    resp.responses = arena_zalloc(&row->arena, request->items_n + 1, sizeof *resp.responses);
    for (uint32_t i = 0; i < request->items_n && !request->error; i++) {
        const struct queue_offsets_item *item = &request->item[i];
        if (starts_topic(request, i)) {
            struct wire_alter_share_group_offsets_response_topic *t =
                &resp.responses[resp.responses_n++];
            t->topic_name = item->topic;
            put_topic_id(b, item, t->topic_id);
            t->partitions = &p[i];
        }
        resp.responses[resp.responses_n - 1].partitions_n++;
        p[i] = (struct wire_alter_share_group_offsets_response_partition){
            item->partition, item->error, text_or_null(share_error_message(item->error))};
    }
    audit_change(b, row, request);
    row_answer(b, row, &resp);
}

static void alter_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_share_group_offsets_request *req = row->request;
    struct coordinator *c;
    size_t n = 0;
    bool any_valid = false;
    offsets_begin(row, 1, alter_respond);
    struct queue_offsets *request = offsets_add(b, row, ACCESS_READ, req->group_id, &c);
    for (int32_t i = 0; i < req->topics_n; i++)
        n += (size_t)req->topics[i].partitions_n;
    request->item = arena_zalloc(&row->arena, n + 1, sizeof *request->item);
    for (int32_t i = 0; c && i < req->topics_n; i++) {
        const struct wire_alter_share_group_offsets_request_topic *t = &req->topics[i];
        for (int32_t k = 0; k < t->partitions_n; k++) {
            struct queue_offsets_item *item = &request->item[request->items_n];
            add_item(b, request, ACCESS_READ, t->topic_name, t->partitions[k].partition_index);
            item->start = t->partitions[k].start_offset;
            if (!item->error && item->start < 0)
                item->error = WIRE_E_OFFSET_OUT_OF_RANGE;
            any_valid |= !item->error;
        }
    }
    if (any_valid) {
        request->keeps_unfinished = req->keeps_unfinished;
        request->error = group_share_claim(c->shard, req->group_id, NULL, b->now_ms);
        if (!request->error)
            request->error = group_share_idle(c->shard, req->group_id);
        groups_called(b, c);
        offsets_start(b, request, QUEUE_OFFSETS_ALTER);
    }
    offsets_settle(b, row);
}

const struct handler handler_alter_share_group_offsets = {
    .begin = alter_begin,
    .abandon = offsets_abandon,
};

static void delete_respond(struct broker *b, struct request_row *row)
{
    const struct offsets_work *work = row->work;
    const struct queue_offsets *request = work->request;
    struct wire_delete_share_group_offsets_response resp =
        wire_delete_share_group_offsets_response_default;
    resp.error_code = request->error;
    resp.error_message = message_of(work, 0);
    resp.responses = arena_zalloc(&row->arena, request->items_n + 1, sizeof *resp.responses);
    for (uint32_t i = 0; i < request->items_n && !request->error; i++) {
        struct wire_delete_share_group_offsets_response_topic *t =
            &resp.responses[resp.responses_n++];
        t->topic_name = request->item[i].topic;
        put_topic_id(b, &request->item[i], t->topic_id);
        t->error_code = request->item[i].error;
        t->error_message = t->error_code == WIRE_E_NON_EMPTY_GROUP
                               ? SLICE_LIT("a webhook delivers this topic with this group")
                               : text_or_null(share_error_message(t->error_code));
    }
    audit_change(b, row, request);
    row_answer(b, row, &resp);
}

static void refuse_workers(const struct coordinator *c, struct request_row *row)
{
    struct offsets_work *work = row->work;
    struct queue_offsets *request = work->request;
    int64_t left_ms = 0;
    for (uint32_t i = 0; i < request->items_n; i++)
        if (!request->item[i].error)
            left_ms = max_i64(left_ms,
                              queue_offsets_workers_ms(c, request->group, request->item[i].topic));
    if (left_ms == 0)
        return;
    request->error = WIRE_E_NON_EMPTY_GROUP;
    work->why[0] = http_workers_refusal(request->group, left_ms, &row->arena);
}

static void delete_begin(struct broker *b, struct request_row *row)
{
    const struct wire_delete_share_group_offsets_request *req = row->request;
    struct coordinator *c;
    const struct webhook *hook = groups_webhook(b, req->group_id);
    offsets_begin(row, 1, delete_respond);
    struct queue_offsets *request = offsets_add(b, row, ACCESS_DELETE, req->group_id, &c);
    request->item = arena_zalloc(&row->arena, (size_t)req->topics_n + 1, sizeof *request->item);
    for (int32_t i = 0; c && i < req->topics_n; i++) {
        add_item(b, request, ACCESS_READ, req->topics[i].topic_name, 0);
        request->item[i].partition = -1;
        if (!request->item[i].error && hook && slice_eq(hook->topic, req->topics[i].topic_name))
            request->item[i].error = WIRE_E_NON_EMPTY_GROUP;
    }
    if (c)
        request->error = group_share_idle(c->shard, req->group_id);
    if (c && !request->error)
        refuse_workers(c, row);
    offsets_start(b, request, QUEUE_OFFSETS_DELETE);
    offsets_settle(b, row);
}

const struct handler handler_delete_share_group_offsets = {
    .begin = delete_begin,
    .abandon = offsets_abandon,
};
