/* DescribeCluster (60). */
#include "broker/sessions/nodes.h"
#include "kafka/handlers.h"

enum { ENDPOINT_BROKERS = 1, ENDPOINT_CONTROLLERS = 2 };

static void describe_cluster_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_cluster_request *req = row->request;
    struct wire_describe_cluster_response resp = wire_describe_cluster_response_default;
    struct node_address *node;
    if (req->endpoint_type != ENDPOINT_BROKERS) {
        resp.error_code = req->endpoint_type == ENDPOINT_CONTROLLERS
                              ? WIRE_E_MISMATCHED_ENDPOINT_TYPE
                              : WIRE_E_UNSUPPORTED_ENDPOINT_TYPE;
        resp.error_message = SLICE_LIT("this listener serves brokers, not controllers");
        row_answer(b, row, &resp);
        return;
    }
    resp.brokers_n = (int32_t)nodes_told(b, row, false, &node);
    resp.brokers = arena_alloc(&row->arena, (size_t)resp.brokers_n * sizeof *resp.brokers);
    for (int32_t i = 0; i < resp.brokers_n; i++) {
        resp.brokers[i] = wire_describe_cluster_response_broker_default;
        resp.brokers[i].broker_id = node[i].id;
        resp.brokers[i].host = node[i].host;
        resp.brokers[i].port = node[i].port;
        resp.brokers[i].rack = node[i].rack;
    }
    resp.cluster_id = b->view->cluster_id;
    resp.controller_id = controller_told(b);
    if (req->include_cluster_authorized_operations)
        resp.cluster_authorized_operations = access_to_cluster(b, row);
    row_answer(b, row, &resp);
}

const struct handler handler_describe_cluster = {
    .begin = describe_cluster_begin,
};
