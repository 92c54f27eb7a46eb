/* DescribeConfigs (32): settings of topics and of this node, with their sources and synonyms. */
#include "kafka/configs.h"
#include "kafka/handlers.h"
#include "queue/types.h"

enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, RESOURCE_GROUP = 32 };

static bool describe_wanted(const struct wire_describe_configs_request_resource *in,
                            const char *name)
{
    if (!name)
        return false;
    if (in->configuration_keys_n <= 0) /* none named: all are meant */
        return true;
    for (int32_t i = 0; i < in->configuration_keys_n; i++)
        if (slice_eq_str(in->configuration_keys[i], name))
            return true;
    return false;
}

static void describe_synonym(struct wire_describe_configs_response_config *o, const char *name,
                             const char *value, enum config_source source)
{
    struct wire_describe_configs_response_synonym *s = &o->synonyms[o->synonyms_n++];
    *s = wire_describe_configs_response_synonym_default;
    s->name = slice_str(name);
    s->value = slice_str(value);
    s->source = (int8_t)source;
}

static void describe_entry(struct request_row *row, const struct config_entry *e,
                           enum config_source if_set,
                           struct wire_describe_configs_response_config *o)
{
    const struct wire_describe_configs_request *req = row->request;
    enum config_source source = e->set ? if_set : CONFIG_DEFAULT;
    *o = wire_describe_configs_response_config_default;
    o->name = slice_str(e->name);
    o->value = slice_str(e->value);
    o->read_only = e->read_only;
    o->config_source = (int8_t)source;
    o->config_type = (int8_t)e->type;
    o->documentation = req->include_documentation ? slice_str(e->about) : SLICE_NULL;
    if (!req->include_synonyms)
        return;
    o->synonyms = arena_alloc(&row->arena, 2 * sizeof *o->synonyms);
    if (e->set)
        describe_synonym(o, e->name, e->value, source);
    if (if_set == CONFIG_OF_TOPIC && e->broker_name)
        describe_synonym(o, e->broker_name, e->fallback, CONFIG_DEFAULT);
    else if (!e->set)
        describe_synonym(o, e->name, e->value, CONFIG_DEFAULT);
}

/* All topics for which nobody has set anything have the same settings. Kafka's tools describe every
 * topic in one request, so these are made once for it. */
struct describe_work {
    struct wire_describe_configs_response_config *plain;
    int32_t plain_n;
};

static bool describe_is_plain(const struct wire_describe_configs_request_resource *in,
                              const struct view_topic *t)
{
    return t && in->configuration_keys_n <= 0 && !t->contract && !t->internal && t->config_n == 0;
}

static void describe_resource(struct broker *b, struct request_row *row,
                              const struct wire_describe_configs_request_resource *in,
                              const struct view_topic *t,
                              struct wire_describe_configs_response_result *o)
{
    struct describe_work *work = row->work;
    size_t n = t ? config_topic_count() : config_broker_count();
    bool plain = describe_is_plain(in, t);
    if (plain && work->plain) {
        o->configs = work->plain;
        o->configs_n = work->plain_n;
        return;
    }
    o->configs = arena_alloc(&row->arena, n * sizeof *o->configs);
    for (size_t i = 0; i < n; i++) {
        struct config_entry e =
            t ? config_topic_entry(b, t, i, &row->arena) : config_broker_entry(b, i, &row->arena);
        if (describe_wanted(in, e.name))
            describe_entry(row, &e, t ? CONFIG_OF_TOPIC : CONFIG_STATIC_BROKER,
                           &o->configs[o->configs_n++]);
    }
    if (plain)
        *work = (struct describe_work){o->configs, o->configs_n};
}

static struct config_entry share_entry(const struct broker *b, const struct view_share *share,
                                       enum view_share_setting s, struct arena *a)
{
    const int32_t usual[SHARE_SETTINGS] = {
        [SHARE_SESSION_TIMEOUT] = b->config.groups.consumer_session_timeout_ms,
        [SHARE_HEARTBEAT_INTERVAL] = b->config.groups.consumer_heartbeat_interval_ms,
        [SHARE_LOCK_DURATION] = QUEUE_LOCK_MS,
        [SHARE_DELIVERY_LIMIT] = QUEUE_ATTEMPTS,
        [SHARE_LOCKS_MAX] = QUEUE_HELD};
    struct config_entry e = {.name = view_share_setting_name(s),
                             .value = view_share_setting_word(s),
                             .set = share->text[s].p != NULL,
                             .type = s == SHARE_NO_RENEWAL ? CONFIG_BOOLEAN : CONFIG_STRING,
                             .about = "Applies to share groups."};
    if (!e.value) {
        e.type = CONFIG_INT;
        e.value = arena_printf(a, "%d", usual[s]);
    }
    if (e.set)
        e.value = arena_strdup(a, share->text[s]);
    return e;
}

static void describe_group(const struct broker *b, struct request_row *row,
                           const struct wire_describe_configs_request_resource *in,
                           struct wire_describe_configs_response_result *o)
{
    const struct view_group g = view_group_of(b->view, in->resource_name);
    const int32_t usual_ms[GROUP_SETTINGS] = {b->config.groups.consumer_session_timeout_ms,
                                              b->config.groups.consumer_heartbeat_interval_ms};
    o->configs =
        arena_alloc(&row->arena, ((size_t)GROUP_SETTINGS + SHARE_SETTINGS) * sizeof *o->configs);
    for (enum view_group_setting s = GROUP_SESSION_TIMEOUT; s < GROUP_SETTINGS; s++) {
        struct config_entry e = {
            .name = view_group_setting_name(s),
            .value = arena_printf(&row->arena, "%d", g.ms[s] ? g.ms[s] : usual_ms[s]),
            .set = g.ms[s] != 0,
            .type = CONFIG_INT,
            .about = "Applies to members with group.protocol=consumer."};
        if (describe_wanted(in, e.name))
            describe_entry(row, &e, CONFIG_OF_GROUP, &o->configs[o->configs_n++]);
    }
    for (enum view_share_setting s = SHARE_SESSION_TIMEOUT; s < SHARE_SETTINGS; s++) {
        struct config_entry e = share_entry(b, &g.share, s, &row->arena);
        if (describe_wanted(in, e.name))
            describe_entry(row, &e, CONFIG_OF_GROUP, &o->configs[o->configs_n++]);
    }
}

static int16_t describe_refused(const struct broker *b, const struct request_row *row,
                                const struct wire_describe_configs_request_resource *in,
                                const char **message)
{
    enum access_resource resource = ACCESS_CLUSTER;
    if (in->resource_type == RESOURCE_TOPIC)
        resource = ACCESS_TOPIC;
    else if (in->resource_type == RESOURCE_GROUP)
        resource = ACCESS_GROUP;
    return access_refused_text(b, row, ACCESS_DESCRIBE_CONFIGS, resource,
                               resource == ACCESS_CLUSTER ? SLICE_NULL : in->resource_name,
                               message);
}

static void describe_one(struct broker *b, struct request_row *row,
                         const struct wire_describe_configs_request_resource *in,
                         struct wire_describe_configs_response_result *o)
{
    *o = wire_describe_configs_response_result_default;
    o->error_message = SLICE_NULL;
    o->resource_type = in->resource_type;
    o->resource_name = in->resource_name;
    const char *message = NULL;
    o->error_code = describe_refused(b, row, in, &message);
    if (o->error_code) {
        o->error_message = slice_str(message);
        return;
    }
    if (in->resource_type == RESOURCE_TOPIC) {
        const struct topic_row *t = topic_by_name(b, in->resource_name);
        if (t) {
            describe_resource(b, row, in, t->view, o);
            return;
        }
        o->error_code = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    } else if (in->resource_type == RESOURCE_BROKER) {
        const char *self = arena_printf(&row->arena, "%d", b->config.node_id);
        if (slice_eq_str(in->resource_name, self)) {
            describe_resource(b, row, in, NULL, o);
            return;
        }
        if (in->resource_name.n == 0)
            return; /* cluster-wide dynamic settings: there are none */
        o->error_code = WIRE_E_INVALID_REQUEST;
        o->error_message =
            slice_str(arena_printf(&row->arena, "this is node %s: send the request to node %.*s",
                                   self, SLICE_FMT(in->resource_name)));
    } else if (in->resource_type == RESOURCE_GROUP) {
        describe_group(b, row, in, o);
    } else {
        o->error_code = WIRE_E_INVALID_REQUEST;
        o->error_message = SLICE_LIT("only topics (2), brokers (4) and groups (32) have settings");
    }
}

/* A few bytes of the request ask for kilobytes of the answer, so their number is bounded: by that
 * of the topics, because Kafka's tools describe all of them in one request. */
static bool describe_too_many(const struct broker *b, int32_t n)
{
    return n > BROKER_ADMIN_TOPICS_MAX &&
           (n > BROKER_DESCRIBE_CONFIGS_MAX || (size_t)n > b->view->topics_n);
}

static void describe_configs_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_configs_request *req = row->request;
    struct wire_describe_configs_response resp = wire_describe_configs_response_default;
    struct describe_work work = {0};
    row->work = &work; /* answered before this function ends */
    resp.results_n = req->resources_n;
    resp.results = arena_alloc(&row->arena, (size_t)req->resources_n * sizeof *resp.results);
    for (int32_t i = 0; i < req->resources_n; i++) {
        struct wire_describe_configs_response_result *o = &resp.results[i];
        if (!describe_too_many(b, req->resources_n)) {
            describe_one(b, row, &req->resources[i], o);
            continue;
        }
        *o = wire_describe_configs_response_result_default;
        o->resource_type = req->resources[i].resource_type;
        o->resource_name = req->resources[i].resource_name;
        o->error_code = WIRE_E_INVALID_REQUEST;
        o->error_message = SLICE_LIT("too many resources in one request");
    }
    row_answer(b, row, &resp);
}

const struct handler handler_describe_configs = {
    .begin = describe_configs_begin,
};
