/* ListConfigResources (74): lists the resources that have settings, for kafka-configs. Version 0
 * lists client metrics subscriptions (KIP-714), which cannot be configured. */
#include "broker/sessions/nodes.h"
#include "kafka/handlers.h"

enum { TOPIC = 2, BROKER = 4, BROKER_LOGGER = 8, CLIENT_METRICS = 16, GROUP = 32 };

static bool list_wants(const struct request_row *row, int8_t type)
{
    const struct wire_list_config_resources_request *req = row->request;
    if (row->header.api_version == 0)
        return type == CLIENT_METRICS;
    for (int32_t i = 0; i < req->resource_types_n; i++)
        if (req->resource_types[i] == type)
            return true;
    return req->resource_types_n == 0;
}

static bool list_knows(const struct wire_list_config_resources_request *req)
{
    for (int32_t i = 0; i < req->resource_types_n; i++) {
        int8_t type = req->resource_types[i];
        if (type != TOPIC && type != BROKER && type != BROKER_LOGGER && type != CLIENT_METRICS &&
            type != GROUP)
            return false;
    }
    return true;
}

static void list_add(struct wire_list_config_resources_response *resp, int8_t type,
                     struct slice name)
{
    struct wire_list_config_resources_response_resource *o =
        &resp->config_resources[resp->config_resources_n++];
    *o = wire_list_config_resources_response_resource_default;
    o->resource_type = type;
    o->resource_name = name;
}

static void list_config_resources_begin(struct broker *b, struct request_row *row)
{
    struct wire_list_config_resources_response resp = wire_list_config_resources_response_default;
    resp.error_code = access_cluster_refused(b, row, ACCESS_DESCRIBE_CONFIGS);
    if (resp.error_code) {
        row_answer(b, row, &resp);
        return;
    }
    struct arena *a = &row->arena;
    struct node_address *node;
    size_t nodes = nodes_told(b, row, false, &node), topics = b->view->topics_n;
    if (!list_knows(row->request)) {
        resp.error_code = WIRE_E_UNSUPPORTED_VERSION;
        row_answer(b, row, &resp);
        return;
    }
    resp.config_resources =
        arena_alloc(a, (topics + nodes + b->view->groups_n) * sizeof *resp.config_resources);
    bool all = access_lists_all(b, row, ACCESS_DESCRIBE_CONFIGS);
    for (size_t i = 0; i < topics && list_wants(row, TOPIC); i++)
        if (access_may_list(b, row, all, ACCESS_TOPIC, view_topic_at(b->view, i)->name))
            list_add(&resp, TOPIC, view_topic_at(b->view, i)->name);
    for (size_t i = 0; i < nodes && list_wants(row, BROKER); i++)
        list_add(&resp, BROKER, slice_str(arena_printf(a, "%d", node[i].id)));
    for (size_t i = 0; i < b->view->groups_n && list_wants(row, GROUP); i++)
        if (access_may_list(b, row, all, ACCESS_GROUP, b->view->group[i].id))
            list_add(&resp, GROUP, b->view->group[i].id);
    row_answer(b, row, &resp);
}

const struct handler handler_list_config_resources = {
    .begin = list_config_resources_begin,
};
