#include "mirror/run.h"

#include "wire/append.h"

enum { CONFIGS_OF_TOPIC = 2 };

bool run_owns(const struct link_run *run, const struct view_topic *t)
{
    if (run->document->source.kind == LINK_KIND_WRIT)
        return t && !t->deleted && !t->is_retained;
    return t && t->link && !t->deleted && !t->kept_until_ms && slice_eq(t->link->link, run->name);
}

bool run_partner_is_ahead(const struct link_run *run)
{
    return run->partner.copied_catalogue_version > run->view->version;
}

struct request *run_request_of_kind(const struct link_run *run, enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->name = arena_copy(&r->arena, run->name);
    r->principal = slice_str(arena_printf(&r->arena, "link:%.*s", SLICE_FMT(run->name)));
    r->now_ms = gateway_time_ms(run->gateway);
    gateway_random(run->gateway, r->random, sizeof r->random);
    return r;
}

struct request *run_request(const struct link_run *run, enum link_action action)
{
    struct request *r = run_request_of_kind(run, REQUEST_LINK);
    r->link = (struct request_link){.action = action, .version = run->version};
    return r;
}

struct request *run_update(const struct link_run *run, const struct view_topic *t,
                           const struct link_status *status, size_t rows_n,
                           struct request_link_row **rows)
{
    struct request *r = run_request(run, LINK_UPDATE);
    struct request_link_item *item = arena_alloc(&r->arena, sizeof *item);
    *item = (struct request_link_item){.topic = t->id,
                                       .version = t->link->version,
                                       .has_status = status != NULL,
                                       .rows_n = rows_n};
    if (status)
        item->status = *status;
    if (rows_n > 0)
        item->row = *rows = arena_zalloc(&r->arena, rows_n, sizeof **rows);
    r->link.item = item;
    r->link.items_n = 1;
    return r;
}

struct request_link_row run_next_row(const struct view_topic *t, int32_t partition)
{
    struct request_link_row next = {partition, -1, link_partition(t->link, partition)};
    next.row.version++;
    return next;
}

struct link_status run_status(const struct view_topic *t, enum link_state state)
{
    return run_status_with(t, state, LINK_CAUSE_NONE, -1, -1);
}

struct link_status run_status_with(const struct view_topic *t, enum link_state state,
                                   enum link_cause cause, int32_t partition, int64_t offset)
{
    struct link_status s = t->link->status;
    s.state = state;
    s.cause = cause;
    s.partition = partition;
    s.offset = offset;
    return s;
}

struct wire_metadata_request *run_metadata(struct task *t, size_t topics_n)
{
    struct wire_metadata_request *body = TASK_NEW(t, struct wire_metadata_request, 1);
    body->topics = TASK_NEW(t, struct wire_metadata_request_topic, topics_n + 1);
    return body;
}

struct wire_describe_configs_request *run_configs(struct task *t, size_t topics_n)
{
    struct wire_describe_configs_request *body =
        TASK_NEW(t, struct wire_describe_configs_request, 1);
    body->resources = TASK_NEW(t, struct wire_describe_configs_request_resource, topics_n);
    for (size_t i = 0; i < topics_n; i++) {
        body->resources[i].resource_type = CONFIGS_OF_TOPIC;
        body->resources[i].configuration_keys_n = -1;
    }
    return body;
}

struct wire_append_request run_append(const struct view_topic *t, int32_t partition)
{
    struct wire_append_request body = wire_append_request_default;
    body.purpose = WIRE_PURPOSE_LINK;
    body.timeout_ms = MIRROR_APPEND_TIMEOUT_MS;
    body.partition = partition;
    memcpy(body.topic_id, t->id.bytes, sizeof body.topic_id);
    return body;
}

bool run_has_id(const uint8_t id[16])
{
    static const uint8_t zero[16];
    return memcmp(id, zero, sizeof zero) != 0;
}

bool run_is_recreated(const struct view_topic *t, const struct wire_metadata_response_topic *m)
{
    return run_has_id(t->link->source_id) && run_has_id(m->topic_id) &&
           memcmp(t->link->source_id, m->topic_id, sizeof m->topic_id) != 0;
}

void run_topic_problem(struct mirror_problem *p, int16_t error, struct slice name)
{
    if (error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION)
        mirror_problem_set(p, "link.missing", "the source no longer has the topic %.*s",
                           SLICE_FMT(name));
    else
        mirror_problem_of_error(p, error, "Describe", "topic", name);
}
