/* The requests that a link sends to the model of Kafka. A broker responds by its own metadata. */
#include "harness/kafka_model.h"

#include "access/acl.h"
#include "mirror/migrate/denials.h"

enum { FETCH_BY_ID_VERSION = 13, TIME_EARLIEST = -2, REMEMBERED_BATCHES = 5 };
#define HOST SLICE_LIT("kafka.example")

struct model_call {
    struct kafka_model *model;
    struct cluster *cluster;
    const struct model_metadata *known;
    int32_t broker;
    int16_t version;
    int64_t waited_ms;
    struct arena arena;
};

static void *defaults(struct model_call *x, const void *value, size_t size, int32_t n)
{
    uint8_t *out = arena_zalloc(&x->arena, (size_t)n + 1, size);
    for (size_t i = 0; i < (size_t)n; i++)
        memcpy(out + i * size, value, size);
    return out;
}

#define NEW(type, n)            defaults(x, &wire_##type##_default, sizeof(struct wire_##type), n)
#define NEW_LIST(list, type, n) (list##_n = (n), (list) = NEW(type, list##_n))

static int index_of(const char *const *names, int n, struct slice name)
{
    while (n > 0 && !slice_eq_str(name, names[n - 1]))
        n--;
    ASSERT(n > 0);
    return n - 1;
}

static int topic_named(struct slice name)
{
    return index_of(model_topic_names, MODEL_TOPICS, name);
}

static int group_named(struct slice name)
{
    return index_of(model_group_names, MODEL_GROUPS, name);
}

static struct model_log *led_log(const struct model_call *x, int topic, int32_t partition,
                                 int32_t epoch, int16_t *error)
{
    const struct model_topic *t = &x->known->topic[topic];
    struct model_log *l = partition < t->partitions_n ? t->log[partition] : NULL;
    if (!l)
        *error = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    else if (epoch >= 0 && epoch != l->epoch)
        *error = epoch < l->epoch ? WIRE_E_FENCED_LEADER_EPOCH : WIRE_E_UNKNOWN_LEADER_EPOCH;
    else if (l->leader != x->broker)
        *error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    return *error ? NULL : l;
}

static int64_t watermark_of(const struct model_call *x, const struct model_log *l)
{
    return x->cluster->now_us < l->behind_until_us && l->behind >= l->start ? l->behind : l->end;
}

/* ---- Topics ---- */

static void *serve_metadata(struct model_call *x, const void *request)
{
    const struct wire_metadata_request *q = request;
    struct wire_metadata_response *r = NEW(metadata_response, 1);
    r->cluster_id = SLICE_LIT("model");
    NEW_LIST(r->brokers, metadata_response_broker, MODEL_BROKERS);
    for (int i = 0; i < MODEL_BROKERS; i++)
        r->brokers[i] = (struct wire_metadata_response_broker){i, HOST, MODEL_PORT + i, SLICE_NULL};
    NEW_LIST(r->topics, metadata_response_topic, q->topics_n < 0 ? MODEL_TOPICS : q->topics_n);
    for (int i = 0; i < r->topics_n; i++) {
        if (q->topics_n >= 0 && slice_eq_str(q->topics[i].name, "__consumer_offsets")) {
            r->topics[i].name = q->topics[i].name;
            r->topics[i].error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED; /* the ACL is optional */
            continue;
        }
        int topic = q->topics_n < 0 ? i : topic_named(q->topics[i].name);
        const struct model_topic *t = &x->known->topic[topic];
        struct wire_metadata_response_topic *out = &r->topics[i];
        out->name = slice_str(model_topic_names[topic]);
        out->topic_id[0] = (uint8_t)t->generation;
        out->topic_id[1] = (uint8_t)topic;
        NEW_LIST(out->partitions, metadata_response_partition, t->partitions_n);
        for (int32_t k = 0; k < t->partitions_n; k++) /* Kafka promises no order */
            out->partitions[t->partitions_n - 1 - k] =
                (struct wire_metadata_response_partition){.partition_index = k,
                                                          .leader_id = t->log[k]->leader,
                                                          .leader_epoch = t->log[k]->epoch};
    }
    return r;
}

static void *serve_configs(struct model_call *x, const void *request)
{
    const struct wire_describe_configs_request *q = request;
    struct wire_describe_configs_response *r = NEW(describe_configs_response, 1);
    NEW_LIST(r->results, describe_configs_response_result, q->resources_n);
    for (int i = 0; i < r->results_n; i++) {
        struct wire_describe_configs_response_result *out = &r->results[i];
        int topic = topic_named(q->resources[i].resource_name);
        const char *const setting[][2] = {
            {"cleanup.policy", topic == MODEL_COMPACTED ? "compact" : "delete"},
            {"max.compaction.lag.ms", "1000"},
            {"max.message.bytes",
             arena_printf(&x->arena, "%d", x->known->topic[topic].max_message_bytes)},
            {"retention.ms", x->known->topic[topic].has_retention ? "1000" : "-1"},
            {"remote.storage.enable", "false"},
            {"vendor.setting", "1"}};
        out->resource_name = q->resources[i].resource_name;
        NEW_LIST(out->configs, describe_configs_response_config, sizeof setting / sizeof *setting);
        for (int k = 0; k < out->configs_n; k++)
            out->configs[k] =
                (struct wire_describe_configs_response_config){.name = slice_str(setting[k][0]),
                                                               .value = slice_str(setting[k][1]),
                                                               .config_source = 1};
    }
    return r;
}

/* ---- Reading ---- */

static void *serve_list_offsets(struct model_call *x, const void *request)
{
    const struct wire_list_offsets_request *q = request;
    struct wire_list_offsets_response *r = NEW(list_offsets_response, 1);
    NEW_LIST(r->topics, list_offsets_response_topic, q->topics_n);
    for (int i = 0; i < q->topics_n; i++) {
        r->topics[i].name = q->topics[i].name;
        NEW_LIST(r->topics[i].partitions, list_offsets_response_partition,
                 q->topics[i].partitions_n);
        for (int k = 0; k < q->topics[i].partitions_n; k++) {
            const struct wire_list_offsets_request_partition *p = &q->topics[i].partitions[k];
            struct wire_list_offsets_response_partition *out = &r->topics[i].partitions[k];
            const struct model_log *l =
                led_log(x, topic_named(q->topics[i].name), p->partition_index,
                        p->current_leader_epoch, &out->error_code);
            out->partition_index = p->partition_index;
            if (l && p->timestamp == TIME_EARLIEST)
                out->offset = l->start;
            else if (l && watermark_of(x, l) < l->end) /* KIP-207 */
                out->error_code = WIRE_E_OFFSET_NOT_AVAILABLE;
            else if (l)
                out->offset = q->isolation_level ? model_stable_offset(l) : l->end;
        }
    }
    return r;
}

static void *serve_epochs(struct model_call *x, const void *request)
{
    const struct wire_offset_for_leader_epoch_request *q = request;
    struct wire_offset_for_leader_epoch_response *r = NEW(offset_for_leader_epoch_response, 1);
    NEW_LIST(r->topics, offset_for_leader_epoch_response_topic, q->topics_n);
    for (int i = 0; i < q->topics_n; i++) {
        r->topics[i].topic = q->topics[i].topic;
        NEW_LIST(r->topics[i].partitions, offset_for_leader_epoch_response_partition,
                 q->topics[i].partitions_n);
        for (int k = 0; k < q->topics[i].partitions_n; k++) {
            const struct wire_offset_for_leader_epoch_request_partition *p =
                &q->topics[i].partitions[k];
            struct wire_offset_for_leader_epoch_response_partition *out =
                &r->topics[i].partitions[k];
            const struct model_log *l = led_log(x, topic_named(q->topics[i].topic), p->partition,
                                                p->current_leader_epoch, &out->error_code);
            int above = 0;
            out->partition = p->partition;
            if (!l || p->leader_epoch > l->epoch)
                continue;
            while (above < l->epochs_n && l->epochs[above].epoch <= p->leader_epoch)
                above++;
            out->leader_epoch = above > 0 ? l->epochs[above - 1].epoch : p->leader_epoch;
            out->end_offset = above < l->epochs_n ? l->epochs[above].start : l->end;
        }
    }
    return r;
}

/* The size limit is arbitrary, and cuts any batch but the first. */
static void read_batches(struct model_call *x, struct model_log *l, int64_t from, int64_t end,
                         struct wire_fetch_response_partition *out)
{
    size_t limit = (size_t)cluster_between(x->cluster, 1, 1500);
    struct bytes batches = {0};
    int64_t to = from;
    while (to < end && batches.n < limit) {
        bool is_first = batches.n == 0;
        to = model_encode_batch(l, to, &batches);
        if (!is_first && batches.n > limit)
            batches.n = limit;
        else
            l->served = max_i64(l->served, to);
    }
    out->records = arena_copy(&x->arena, bytes_slice(&batches));
    bytes_free(&batches);
    out->aborted_transactions = NEW(fetch_response_aborted_transaction, (int32_t)(l->end - from));
    out->aborted_transactions_n = 0;
    for (int64_t at = from; at < l->end; at++) {
        const struct model_record *r = model_at(l, at);
        if (r->tag == 0 && r->fate == MODEL_ABORTED && r->transaction < to)
            out->aborted_transactions[out->aborted_transactions_n++] =
                (struct wire_fetch_response_aborted_transaction){r->producer_id, r->transaction};
    }
}

static void fetch_partition(struct model_call *x, const struct wire_fetch_request_topic *t,
                            const struct wire_fetch_request_partition *p, bool is_committed,
                            struct wire_fetch_response_partition *out)
{
    bool is_by_id = x->version >= FETCH_BY_ID_VERSION;
    int topic = is_by_id ? t->topic_id[1] : topic_named(t->topic);
    struct model_log *l =
        led_log(x, topic, p->partition, p->current_leader_epoch, &out->error_code);
    out->partition_index = p->partition;
    if (is_by_id && t->topic_id[0] != x->known->topic[topic].generation) {
        out->error_code = WIRE_E_UNKNOWN_TOPIC_ID;
    } else if (l && (p->fetch_offset < l->start || p->fetch_offset > l->end)) {
        out->error_code = WIRE_E_OFFSET_OUT_OF_RANGE;
    } else if (l) {
        out->log_start_offset = l->start;
        out->high_watermark = watermark_of(x, l);
        out->last_stable_offset = min_i64(out->high_watermark, model_stable_offset(l));
        read_batches(x, l, p->fetch_offset,
                     is_committed ? out->last_stable_offset : out->high_watermark, out);
    }
}

static void *serve_fetch(struct model_call *x, const void *request)
{
    const struct wire_fetch_request *q = request;
    struct wire_fetch_response *r = NEW(fetch_response, 1);
    bool is_due = x->waited_ms >= q->max_wait_ms;
    if (!x->cluster->ending && cluster_random(x->cluster, 200) == 0) {
        r->throttle_time_ms = 200;
        return r;
    }
    NEW_LIST(r->responses, fetch_response_topic, q->topics_n);
    for (int i = 0; i < q->topics_n; i++) {
        const struct wire_fetch_request_topic *t = &q->topics[i];
        struct wire_fetch_response_topic *out = &r->responses[i];
        out->topic = t->topic;
        memcpy(out->topic_id, t->topic_id, sizeof t->topic_id);
        NEW_LIST(out->partitions, fetch_response_partition, t->partitions_n);
        for (int k = 0; k < t->partitions_n; k++) {
            fetch_partition(x, t, &t->partitions[k], q->isolation_level, &out->partitions[k]);
            is_due |= out->partitions[k].error_code || out->partitions[k].records.n > 0;
        }
    }
    return is_due ? r : NULL;
}

/* ---- Writing ---- */

static void *serve_producer_id(struct model_call *x, const void *request)
{
    struct wire_init_producer_id_response *r = NEW(init_producer_id_response, 1);
    (void)request;
    r->producer_id = ++x->model->producers_n;
    r->producer_epoch = 0;
    return r;
}

/* The batch's offset, which is below the end for a duplicate; -1: it is out of order. */
static int64_t place_by_sequence(struct model_log *l, const struct wire_batch *b)
{
    int32_t next = 0, seen = 0;
    for (int64_t end = l->end; b->producer_id >= 0 && end > l->start && seen < REMEMBERED_BATCHES;
         end = model_at(l, end - 1)->batch) {
        const struct model_record *r = model_at(l, end - 1);
        if (r->producer_id != b->producer_id)
            continue;
        if (r->sequence == b->base_sequence && end - r->batch == b->records_count)
            return r->batch;
        if (seen++ == 0)
            next = r->sequence + (int32_t)(end - r->batch);
    }
    return seen == 0 || b->base_sequence == next ? l->end : -1;
}

static void store_batch(struct model_call *x, int topic, int32_t partition,
                        const struct wire_batch *b)
{
    struct model_log *l = x->known->topic[topic].log[partition];
    struct model_record stored = {.sequence = b->base_sequence,
                                  .batch = l->end,
                                  .transaction = -1,
                                  .producer_id = b->producer_id};
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    (void)wire_record_iter_open(&it, b, INT32_MAX, NULL, &scratch, NULL);
    while (wire_record_next(&it, &r, NULL) == 1) {
        stored.tag = model_tag_of(b, &r);
        model_append(l, stored);
        x->model->produced(x->model, topic, partition, stored.tag);
    }
    bytes_free(&scratch);
}

static void *serve_produce(struct model_call *x, const void *request)
{
    const struct wire_produce_request *q = request;
    struct wire_produce_response *r = NEW(produce_response, 1);
    struct wire_batch b;
    ASSERT(q->topic_data_n == 1 && q->topic_data->partition_data_n == 1);
    const struct wire_produce_request_partition *p = q->topic_data->partition_data;
    int topic = topic_named(q->topic_data->name);
    NEW_LIST(r->responses, produce_response_topic, 1);
    NEW_LIST(r->responses->partition_responses, produce_response_partition, 1);
    struct wire_produce_response_partition *out = r->responses->partition_responses;
    struct model_log *l = led_log(x, topic, p->index, -1, &out->error_code);
    r->responses->name = q->topic_data->name;
    out->index = p->index;
    if (!l || l->is_replaced)
        out->error_code = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    else if (x->known->acls[topic].has_denial)
        out->error_code = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    else if (wire_batch_parse(p->records, &b, NULL) || wire_batch_check_client(&b, NULL))
        out->error_code = WIRE_E_INVALID_RECORD;
    else if (b.bytes.n > (size_t)x->known->topic[topic].max_message_bytes)
        out->error_code = WIRE_E_MESSAGE_TOO_LARGE;
    else if ((out->base_offset = place_by_sequence(l, &b)) < 0)
        out->error_code = WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER;
    else if (out->base_offset == l->end)
        store_batch(x, topic, p->index, &b);
    else
        x->model->duplicates++;
    return r;
}

/* ---- Groups ---- */

/* While a group moves, there can be a moment in which no broker has it. */
static int16_t group_error(const struct model_call *x, int group)
{
    if (x->known->coordinator[group] != x->broker || x->model->now.coordinator[group] != x->broker)
        return WIRE_E_NOT_COORDINATOR;
    return x->cluster->now_us < x->model->loads_until_us[group]
               ? WIRE_E_COORDINATOR_LOAD_IN_PROGRESS
               : 0;
}

static void *serve_coordinator(struct model_call *x, const void *request)
{
    const struct wire_find_coordinator_request *q = request;
    struct wire_find_coordinator_response *r = NEW(find_coordinator_response, 1);
    r->node_id = x->known->coordinator[group_named(q->key)];
    r->host = HOST;
    r->port = MODEL_PORT + r->node_id;
    return r;
}

static int count_offsets(const struct model_call *x, int group, int topic)
{
    int n = 0;
    for (int32_t k = 0; k < MODEL_PARTITIONS_MAX; k++)
        n += x->model->offset[group][topic][k].committed_us != 0;
    return n;
}

static void *serve_groups(struct model_call *x, const void *request)
{
    struct wire_list_groups_response *r = NEW(list_groups_response, 1);
    (void)request;
    r->groups = NEW(list_groups_response_group, MODEL_GROUPS);
    for (int g = 0; g < MODEL_GROUPS; g++) {
        if (group_error(x, g) == 0)
            r->groups[r->groups_n++].group_id = slice_str(model_group_names[g]);
        else if (group_error(x, g) != WIRE_E_NOT_COORDINATOR)
            r->error_code = group_error(x, g);
    }
    return r;
}

/* KIP-709. The link asks in this way only to learn the topics, so the partitions are left out. */
static void *serve_topics_of_groups(struct model_call *x, const struct wire_offset_fetch_request *q)
{
    struct wire_offset_fetch_response *r = NEW(offset_fetch_response, 1);
    NEW_LIST(r->groups, offset_fetch_response_group, q->groups_n);
    for (int g = 0; g < q->groups_n; g++) {
        struct wire_offset_fetch_response_group *out = &r->groups[g];
        int group = group_named(q->groups[g].group_id);
        out->group_id = q->groups[g].group_id;
        out->error_code = group_error(x, group);
        out->topics = NEW(offset_fetch_response_group_topic, MODEL_TOPICS);
        for (int i = 0; !out->error_code && i < MODEL_TOPICS; i++)
            if (count_offsets(x, group, i) > 0)
                out->topics[out->topics_n++].name = slice_str(model_topic_names[i]);
    }
    return r;
}

static void *serve_offsets(struct model_call *x, const void *request)
{
    const struct wire_offset_fetch_request *q = request;
    if (q->groups_n > 0)
        return serve_topics_of_groups(x, q);
    struct wire_offset_fetch_response *r = NEW(offset_fetch_response, 1);
    int group = group_named(q->group_id);
    r->error_code = group_error(x, group);
    r->topics = NEW(offset_fetch_response_topic, MODEL_TOPICS);
    for (int i = 0; !r->error_code && i < MODEL_TOPICS; i++) {
        struct wire_offset_fetch_response_topic *out = &r->topics[r->topics_n];
        out->name = slice_str(model_topic_names[i]);
        out->partitions = NEW(offset_fetch_response_partition, MODEL_PARTITIONS_MAX);
        for (int32_t k = 0; k < MODEL_PARTITIONS_MAX; k++) {
            const struct model_offset *o = &x->model->offset[group][i][k];
            bool is_open = x->cluster->now_us < o->ends_us;
            if (o->committed_us)
                out->partitions[out->partitions_n++] =
                    (struct wire_offset_fetch_response_partition){
                        .partition_index = k,
                        .metadata = slice_of(&x->model->offset_metadata[i], 1),
                        .committed_offset = is_open ? o->previous : o->offset,
                        .error_code =
                            is_open && q->require_stable ? WIRE_E_UNSTABLE_OFFSET_COMMIT : 0};
        }
        r->topics_n += out->partitions_n > 0;
    }
    return r;
}

static void *serve_commit(struct model_call *x, const void *request)
{
    const struct wire_offset_commit_request *q = request;
    struct wire_offset_commit_response *r = NEW(offset_commit_response, 1);
    ASSERT(q->topics_n == 1 && q->topics->partitions_n == 1);
    const struct wire_offset_commit_request_partition *p = q->topics->partitions;
    int group = group_named(q->group_id), topic = topic_named(q->topics->name);
    NEW_LIST(r->topics, offset_commit_response_topic, 1);
    NEW_LIST(r->topics->partitions, offset_commit_response_partition, 1);
    r->topics->name = q->topics->name;
    r->topics->partitions->partition_index = p->partition_index;
    r->topics->partitions->error_code = group_error(x, group);
    if (group_error(x, group))
        return r;
    x->model->offset[group][topic][p->partition_index] =
        (struct model_offset){.offset = p->committed_offset, .committed_us = x->cluster->now_us};
    x->model->committed(x->model, topic, p->partition_index, group);
    return r;
}

/* ---- ACLs ---- */

static void *serve_acls(struct model_call *x, const void *request)
{
    struct wire_describe_acls_response *r = NEW(describe_acls_response, 1);
    (void)request;
    NEW_LIST(r->resources, describe_acls_response_resource, MODEL_TOPICS);
    for (int i = 0; i < MODEL_TOPICS; i++) {
        struct wire_describe_acls_response_acl *acl = NEW(describe_acls_response_acl, 3);
        struct wire_describe_acls_response_resource *on = &r->resources[i];
        *on = (struct wire_describe_acls_response_resource){
            ACCESS_TOPIC, slice_str(model_topic_names[i]), ACL_PATTERN_LITERAL, acl, 1};
        acl[0] = acl[1] = acl[2] = (struct wire_describe_acls_response_acl){
            SLICE_LIT(DENIAL_EVERYONE), SLICE_LIT("*"), ACCESS_WRITE, ACL_DENY};
        acl[0].permission_type = ACL_ALLOW;
        if (x->known->acls[i].has_marker)
            acl[on->acls_n++].principal = SLICE_LIT(DENIAL_MARKER);
        on->acls_n += x->known->acls[i].has_denial;
    }
    rules_add_acl(r, &x->arena);
    return r;
}

/* One broker may learn of the change late. */
static void change_acl(struct model_call *x, struct slice topic, struct slice principal,
                       bool exists)
{
    struct cluster *c = x->cluster;
    struct model_broker *late = &x->model->broker[cluster_random(c, MODEL_BROKERS)];
    struct model_acls *acls = &x->model->now.acls[topic_named(topic)];
    if (!c->ending && c->now_us >= late->stale_until_us && cluster_random(c, 4) == 0) {
        late->stale = x->model->now;
        late->stale_until_us = c->now_us + cluster_between(c, 0, 1500000);
    }
    cluster_trace(c, "source: the ACL for %.*s on %.*s is %s", SLICE_FMT(principal),
                  SLICE_FMT(topic), exists ? "created" : "deleted");
    if (slice_eq_str(principal, DENIAL_MARKER))
        acls->has_marker = exists;
    else if (slice_eq_str(principal, DENIAL_EVERYONE))
        acls->has_denial = exists;
}

static void *serve_create_acls(struct model_call *x, const void *request)
{
    const struct wire_create_acls_request *q = request;
    struct wire_create_acls_response *r = NEW(create_acls_response, 1);
    NEW_LIST(r->results, create_acls_response_result, q->creations_n);
    for (int i = 0; i < q->creations_n; i++)
        change_acl(x, q->creations[i].resource_name, q->creations[i].principal, true);
    return r;
}

static void *serve_delete_acls(struct model_call *x, const void *request)
{
    const struct wire_delete_acls_request *q = request;
    struct wire_delete_acls_response *r = NEW(delete_acls_response, 1);
    NEW_LIST(r->filter_results, delete_acls_response_result, q->filters_n);
    for (int i = 1; i < q->filters_n; i++) /* the first one only tests the permission */
        change_acl(x, q->filters[i].resource_name_filter, q->filters[i].principal_filter, false);
    return r;
}

/* ---- Connections ---- */

static void *serve_versions(struct model_call *x, const void *request);

static const struct model_api {
    int16_t key, old_version, new_version;
    void *(*serve)(struct model_call *x, const void *request); /* NULL: it waits */
} apis[] = {
    {WIRE_API_VERSIONS, 3, 4, serve_versions},
    {WIRE_METADATA, 11, 13, serve_metadata},
    {WIRE_DESCRIBE_CONFIGS, 4, 4, serve_configs},
    {WIRE_LIST_OFFSETS, 6, 10, serve_list_offsets},
    {WIRE_OFFSET_FOR_LEADER_EPOCH, 4, 4, serve_epochs},
    {WIRE_FETCH, 12, 17, serve_fetch},
    {WIRE_INIT_PRODUCER_ID, 4, 5, serve_producer_id},
    {WIRE_PRODUCE, 9, 12, serve_produce},
    {WIRE_FIND_COORDINATOR, 3, 6, serve_coordinator},
    {WIRE_LIST_GROUPS, 4, 5, serve_groups},
    {WIRE_OFFSET_FETCH, 7, 9, serve_offsets},
    {WIRE_OFFSET_COMMIT, 8, 9, serve_commit},
    {WIRE_DESCRIBE_ACLS, 2, 3, serve_acls},
    {WIRE_CREATE_ACLS, 2, 3, serve_create_acls},
    {WIRE_DELETE_ACLS, 2, 3, serve_delete_acls},
};

static void *serve_versions(struct model_call *x, const void *request)
{
    struct wire_api_versions_response *r = NEW(api_versions_response, 1);
    (void)request;
    NEW_LIST(r->api_keys, api_versions_response_api, sizeof apis / sizeof *apis);
    for (int i = 0; i < r->api_keys_n; i++) {
        r->api_keys[i].api_key = apis[i].key;
        r->api_keys[i].max_version = apis[i].new_version;
        if (x->model->is_old)
            r->api_keys[i].max_version = apis[i].old_version;
    }
    return r;
}

static struct buf *execute(struct kafka_model *m, const struct foreign_request *request)
{
    const struct model_broker *b = &m->broker[request->port - MODEL_PORT];
    struct model_call x = {.model = m,
                           .cluster = m->cluster,
                           .known = m->cluster->now_us < b->stale_until_us ? &b->stale : &m->now,
                           .broker = request->port - MODEL_PORT,
                           .waited_ms = request->waited_ms};
    struct wire_request_header h;
    struct slice body;
    struct bytes out = {0};
    struct buf *frame = NULL;
    void *decoded = NULL;
    size_t api = 0;
    arena_init(&x.arena, 0);
    int rc = wire_decode_request_header(request->frame, &h, &body, NULL) ||
             wire_decode_request(h.api_key, h.api_version, body, &x.arena, &decoded, NULL);
    ASSERT(rc == 0);
    for (; apis[api].key != h.api_key; api++)
        ASSERT(api + 1 < sizeof apis / sizeof *apis);
    x.version = h.api_version;
    const void *response = apis[api].serve(&x, decoded);
    if (response) {
        (void)wire_begin_response(&out, h.api_key, h.api_version, h.correlation_id);
        rc = wire_encode_response(h.api_key, h.api_version, response, &out);
        ASSERT(rc == 0);
        frame = buf_from(out.p + 4, out.n - 4);
    }
    bytes_free(&out);
    arena_free(&x.arena);
    return frame;
}

enum foreign_action model_serve(struct kafka_model *m, const struct foreign_request *request,
                                struct buf **response)
{
    struct cluster *c = m->cluster;
    if (c->now_us < m->cut_until_us[request->node])
        return FOREIGN_WAITS;
    if (c->now_us < m->broker[request->port - MODEL_PORT].down_until_us)
        return FOREIGN_CLOSES;
    if (be16_get(request->frame.p) == WIRE_PRODUCE && !m->late_us && cluster_random(c, 5) == 0) {
        m->late = *request;
        m->late.frame = arena_copy(&m->arena, request->frame);
        m->late_us = c->now_us + (cluster_random(c, 2) ? 0 : cluster_between(c, 0, 3000000));
        return FOREIGN_CLOSES;
    }
    *response = execute(m, request);
    return *response ? FOREIGN_RESPONDS : FOREIGN_WAITS;
}

void model_serve_late(struct kafka_model *m)
{
    if (!m->late_us || m->cluster->now_us < m->late_us)
        return;
    m->late_us = 0;
    buf_unref(execute(m, &m->late));
}
