/* Requests for unsupported features: AlterReplicaLogDirs (34), UpdateFeatures (57),
 * UnregisterBroker (64). Each responds as a Kafka broker with the feature disabled would, and
 * suggests an alternative. */
#include "kafka/handlers.h"

/* A node has one data directory. All replicas are already in it and cannot be moved. */
static void alter_log_dirs_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_replica_log_dirs_request *req = row->request;
    struct wire_alter_replica_log_dirs_response resp = wire_alter_replica_log_dirs_response_default;
    size_t topics = 0;
    for (int32_t d = 0; d < req->dirs_n; d++)
        topics += (size_t)req->dirs[d].topics_n;
    resp.results = arena_alloc(&row->arena, topics * sizeof *resp.results);
    int16_t refused = audit_cluster_refused(b, row);
    for (int32_t d = 0; d < req->dirs_n; d++) {
        int16_t error = refused;
        if (!refused && !slice_eq(req->dirs[d].path, b->config.log_dir))
            error = WIRE_E_LOG_DIR_NOT_FOUND;
        for (int32_t i = 0; i < req->dirs[d].topics_n; i++) {
            const struct wire_alter_replica_log_dirs_request_topic *in = &req->dirs[d].topics[i];
            struct wire_alter_replica_log_dirs_response_topic *o = &resp.results[resp.results_n++];
            *o = wire_alter_replica_log_dirs_response_topic_default;
            o->topic_name = in->name;
            o->partitions_n = in->partitions_n;
            o->partitions =
                arena_alloc(&row->arena, (size_t)in->partitions_n * sizeof *o->partitions);
            for (int32_t k = 0; k < in->partitions_n; k++) {
                o->partitions[k] = wire_alter_replica_log_dirs_response_partition_default;
                o->partitions[k].partition_index = in->partitions[k];
                o->partitions[k].error_code = error;
            }
        }
    }
    row_answer(b, row, &resp);
}

const struct handler handler_alter_replica_log_dirs = {
    .begin = alter_log_dirs_begin,
};

static void update_features_begin(struct broker *b, struct request_row *row)
{
    const struct wire_update_features_request *req = row->request;
    struct wire_update_features_response resp = wire_update_features_response_default;
    resp.error_message = SLICE_NULL;
    resp.error_code = audit_cluster_refused(b, row);
    if (resp.error_code) {
        resp.error_message = SLICE_LIT(ACCESS_REFUSED);
        row_answer(b, row, &resp);
        return;
    }
    /* Kafka 4 reports the error per request and older versions per feature, so set both. */
    for (int32_t i = 0; i < req->feature_updates_n; i++) {
        const struct wire_update_features_request_update *u = &req->feature_updates[i];
        if (slice_eq_str(u->feature, "share.version") && u->max_version_level == 1)
            continue; /* it has that level already */
        resp.error_code = WIRE_E_INVALID_UPDATE_VERSION;
        resp.error_message =
            SLICE_LIT("feature levels cannot be raised this way: upgrade the nodes one by one");
    }
    resp.results_n = req->feature_updates_n;
    resp.results = arena_alloc(&row->arena, (size_t)resp.results_n * sizeof *resp.results);
    for (int32_t i = 0; i < resp.results_n; i++) {
        resp.results[i] = wire_update_features_response_result_default;
        resp.results[i].feature = req->feature_updates[i].feature;
        resp.results[i].error_code = resp.error_code;
        resp.results[i].error_message = resp.error_message;
    }
    row_answer(b, row, &resp);
}

const struct handler handler_update_features = {
    .begin = update_features_begin,
};

static void unregister_broker_begin(struct broker *b, struct request_row *row)
{
    const struct wire_unregister_broker_request *req = row->request;
    struct wire_unregister_broker_response resp = wire_unregister_broker_response_default;
    resp.error_code = audit_cluster_refused(b, row);
    if (resp.error_code) {
        resp.error_message = SLICE_LIT(ACCESS_REFUSED);
        row_answer(b, row, &resp);
        return;
    }
    const struct view_node *node = view_node_by_id(b->view, req->broker_id);
    bool known = node && !view_node_is_gone(node);
    resp.error_code = known ? WIRE_E_POLICY_VIOLATION : WIRE_E_BROKER_ID_NOT_REGISTERED;
    resp.error_message =
        slice_str(known ? arena_printf(&row->arena, "use: writ node remove %d", req->broker_id)
                        : arena_printf(&row->arena, "the cluster has no node %d", req->broker_id));
    row_answer(b, row, &resp);
}

const struct handler handler_unregister_broker = {
    .begin = unregister_broker_begin,
};
