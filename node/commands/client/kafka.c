#include "commands/client/kafka.h"

#include "apiclient/answer.h"
#include "base/check.h"
#include "commands/client/route.h"
#include "os/clock.h"
#include "wire/header.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    CALL_TIMEOUT_MS = 60000,
    TROUBLE_MAX_MS = 120000, /* long enough for a restart or a controller change */
    PAUSE_MS = 200,
    BOOTSTRAP_MAX = KAFKA_NODES_MAX / 2,
    METADATA_VERSION = 12, /* includes topic IDs */
    FIND_COORDINATOR_VERSION = 3,
    LIST_OFFSETS_VERSION = 7,
};

/* ---- nodes ---- */

static struct kafka_node *find_node(struct kafka *k, int32_t id)
{
    for (size_t i = 0; i < k->nodes_n; i++)
        if (k->node[i].id == id)
            return &k->node[i];
    return NULL;
}

static int take_node(struct kafka *k, const cJSON *item, int32_t own, struct err *err)
{
    const cJSON *id = cJSON_GetObjectItemCaseSensitive(item, "id");
    const char *admin = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "admin"));
    const char *state = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "state"));
    if (!cJSON_IsNumber(id) || admin == NULL || (state != NULL && strcmp(state, "gone") == 0) ||
        find_node(k, (int32_t)id->valuedouble) != NULL)
        return 0;
    if (k->nodes_n == KAFKA_NODES_MAX)
        return err_set(err, ERR_LIMIT, "more than %d nodes", KAFKA_NODES_MAX);
    struct kafka_node *n = &k->node[k->nodes_n++];
    *n = (struct kafka_node){.id = (int32_t)id->valuedouble, .target = *k->cluster.target};
    n->target.others[0] = '\0';
    n->is_given = n->id == own;
    k->first = n->id == own ? k->nodes_n - 1 : k->first;
    /* Keep the address used for the queried node: its advertised one may be on another network. */
    if (n->id != own && client_target_parse(&n->target, admin, err) != 0)
        return err_wrap(err, "node %d", n->id);
    /* A node with admin-tls: optional advertises http://, and accepts TLS on the same port. */
    n->target.tls |= k->cluster.target->tls;
    return 0;
}

/* Fetches the node list and adds the nodes that are not yet known. */
static int learn_nodes(struct kafka *k)
{
    struct bytes items = {0};
    struct err err;
    int32_t own = -1;
    int rc = k->cluster.list_nodes(k->cluster.arg, &items, &own);
    cJSON *list = rc == 0 ? cJSON_ParseWithLength((const char *)items.p, items.n) : NULL;
    const cJSON *item;
    if (k->cluster.target->tls && cJSON_GetArraySize(list) > 1 && k->nodes_n == 0)
        (void)client_learn_pins(k->cluster.target); /* the local node may stop meanwhile */
    cJSON_ArrayForEach(item, list)
    {
        if (rc == 0 && take_node(k, item, own, &err) != 0)
            rc = k->cluster.reject(err.msg);
    }
    cJSON_Delete(list);
    bytes_free(&items);
    return rc;
}

int kafka_open(struct kafka *k, struct client_cluster cluster)
{
    *k = (struct kafka){.cluster = cluster, .trouble_max_ms = TROUBLE_MAX_MS};
    (void)snprintf(k->client_id, sizeof k->client_id, "writ-%s", cluster.caller);
    arena_init(&k->arena, 0);
    arena_init(&k->places, 0);
    return learn_nodes(k);
}

void kafka_open_foreign(struct kafka *k, const char *caller, struct kafka_foreign foreign)
{
    *k = (struct kafka){.foreign = foreign, .accepts_masked = true};
    (void)snprintf(k->client_id, sizeof k->client_id, "writ-%s", caller);
    arena_init(&k->arena, 0);
    arena_init(&k->places, 0);
}

bool kafka_add_bootstrap(struct kafka *k, const char *host, const char *port)
{
    if (k->nodes_n == BOOTSTRAP_MAX)
        return false;
    struct kafka_node *n = &k->node[k->nodes_n++];
    *n = (struct kafka_node){.id = -1 - (int32_t)k->nodes_n, .is_given = true};
    (void)snprintf(n->target.host, sizeof n->target.host, "%s", host);
    (void)snprintf(n->target.port, sizeof n->target.port, "%s", port);
    return true;
}

/* Takes a foreign broker's address from the metadata. In a full table, it replaces the last one. */
static struct kafka_node *learn_broker(struct kafka *k, int32_t id)
{
    struct kafka_node *n = find_node(k, id);
    for (int32_t i = 0; k->metadata != NULL && i < k->metadata->brokers_n; i++) {
        const struct wire_metadata_response_broker *b = &k->metadata->brokers[i];
        if (b->node_id != id)
            continue;
        if (n == NULL && k->nodes_n == KAFKA_NODES_MAX)
            kafka_hang_up(&k->node[--k->nodes_n]);
        if (n == NULL)
            *(n = &k->node[k->nodes_n++]) = (struct kafka_node){.id = id};
        (void)snprintf(n->target.host, sizeof n->target.host, "%.*s", SLICE_FMT(b->host));
        (void)snprintf(n->target.port, sizeof n->target.port, "%d", b->port);
    }
    return n;
}

int kafka_connect(struct kafka *k, int32_t node, struct err *err)
{
    struct kafka_node *n = find_node(k, node);
    if (n == NULL)
        return err_set(err, ERR_UNAVAILABLE, "node %d is not known", node);
    return n->stream != NULL ? 0 : route_connect(k, n, err);
}

void kafka_hang_up(struct kafka_node *n)
{
    stream_close(n->stream);
    n->stream = NULL;
}

bool kafka_read_as_backup(struct kafka *k)
{
    struct err err;
    for (size_t i = 0; i < k->nodes_n; i++)
        kafka_hang_up(&k->node[i]);
    k->backs_up = true;
    return kafka_metadata(k, true, &err) == 0;
}

void kafka_close(struct kafka *k)
{
    for (size_t i = 0; i < k->nodes_n; i++)
        kafka_hang_up(&k->node[i]);
    bytes_free(&k->frame);
    arena_free(&k->arena);
    arena_free(&k->places);
}

/* ---- requests ---- */

const char *kafka_no_route(struct kafka *k, int32_t node)
{
    const struct kafka_node *n = find_node(k, node);
    return n != NULL && n->no_route[0] != '\0' ? n->no_route : NULL;
}

static int prepare_foreign(struct kafka *k, struct kafka_node *n, int16_t api, int16_t *version,
                           struct err *err)
{
    int rc = n->stream != NULL ? 0 : k->foreign.connect(k->foreign.arg, n, err);
    if (rc == 0 && n->newest_version[WIRE_SLOT(api)] < *version)
        *version = n->newest_version[WIRE_SLOT(api)];
    if (rc == 0 && !wire_api_codec_has(api, *version))
        return err_set(err, ERR_UNSUPPORTED, "broker %d offers no usable version of %s", n->id,
                       wire_api_find(api)->name);
    return rc;
}

int kafka_call(struct kafka *k, int32_t node, int16_t api, int16_t version, const void *request,
               void **response, struct err *err)
{
    bool is_foreign = k->foreign.connect != NULL;
    struct kafka_node *n = is_foreign ? learn_broker(k, node) : find_node(k, node);
    struct bytes text = {0};
    k->timed_out = false;
    if (n == NULL && !is_foreign && learn_nodes(k) == 0) /* it may have joined since */
        n = find_node(k, node);
    if (n == NULL)
        return err_set(err, ERR_UNAVAILABLE, "node %d is not known", node);
    int rc = is_foreign          ? prepare_foreign(k, n, api, &version, err)
             : n->stream != NULL ? 0
                                 : route_connect(k, n, err);
    if (rc != 0)
        return rc;
    struct wire_request_header h = {.api_key = api,
                                    .api_version = version,
                                    .correlation_id = ++n->correlation_id,
                                    .client_id = slice_str(k->client_id)};
    size_t start = wire_begin_request(&text, &h);
    rc = wire_encode_request(api, version, request, &text);
    ASSERT(rc != ERR_UNSUPPORTED);
    if (rc != 0) {
        bytes_free(&text);
        return err_set(err, ERR_INVALID,
                       "a name or a text is longer than the Kafka protocol allows");
    }
    wire_end_frame(&text, start, 0);
    int32_t correlation_id;
    struct slice body;
    arena_reset(&k->arena);
    if (!route_exchange(n->stream, bytes_slice(&text),
                        is_foreign ? k->foreign.timeout_ms : CALL_TIMEOUT_MS, &k->frame)) {
        k->timed_out = errno == ETIMEDOUT;
        rc = err_set(err, ERR_UNAVAILABLE, "node %d: the connection broke%s%s", node,
                     errno ? ": " : "", errno ? strerror(errno) : "");
    }
    if (rc == 0)
        rc = wire_decode_response_header(bytes_slice(&k->frame), api, version, &correlation_id,
                                         &body, err);
    if (rc == 0)
        rc = wire_decode_response(api, version, body, &k->arena, response, err);
    if (rc != 0)
        kafka_hang_up(n);
    bytes_free(&text);
    return rc;
}

/* ---- metadata and leaders ---- */

int kafka_call_any(struct kafka *k, int16_t api, int16_t version, const void *request,
                   void **response, struct err *err)
{
    int rc = err_set(err, ERR_UNAVAILABLE, "the cluster has no nodes");
    for (size_t i = 0; i < k->nodes_n && rc == ERR_UNAVAILABLE; i++) {
        size_t at = (k->first + i) % k->nodes_n;
        rc = kafka_call(k, k->node[at].id, api, version, request, response, err);
        k->first = rc == 0 ? at : k->first;
    }
    return rc;
}

static int by_name(const void *a, const void *b)
{
    const struct wire_metadata_response_topic *x = a, *y = b;
    return slice_cmp(x->name, y->name);
}

int kafka_metadata(struct kafka *k, bool again, struct err *err)
{
    struct wire_metadata_request req = wire_metadata_request_default;
    void *response;
    if (k->metadata != NULL && !again)
        return 0;
    req.topics_n = -1; /* all */
    req.allow_auto_topic_creation = false;
    k->metadata = NULL;
    int rc = kafka_call_any(k, WIRE_METADATA, METADATA_VERSION, &req, &response, err);
    if (rc != 0)
        return rc;
    /* Decode a copy so that it outlives the response buffer. */
    struct bytes text = {0};
    void *kept;
    rc = wire_encode_response(WIRE_METADATA, METADATA_VERSION, response, &text);
    ASSERT(rc == 0);
    arena_reset(&k->places);
    struct slice own = arena_copy(&k->places, bytes_slice(&text));
    rc = wire_decode_response(WIRE_METADATA, METADATA_VERSION, own, &k->places, &kept, err);
    k->metadata = rc == 0 ? kept : NULL;
    if (rc == 0 && k->metadata->topics_n > 0) /* for kafka_topic */
        qsort((void *)k->metadata->topics, (size_t)k->metadata->topics_n,
              sizeof *k->metadata->topics, by_name);
    bytes_free(&text);
    return rc;
}

const struct wire_metadata_response_topic *kafka_topic(const struct kafka *k, struct slice name)
{
    const struct wire_metadata_response_topic key = {.name = name};
    if (k->metadata == NULL || k->metadata->topics_n <= 0)
        return NULL;
    return bsearch(&key, k->metadata->topics, (size_t)k->metadata->topics_n, sizeof key, by_name);
}

int kafka_leader(struct kafka *k, struct slice topic, int32_t partition, int32_t *node,
                 struct err *err)
{
    int rc = kafka_metadata(k, false, err);
    const struct wire_metadata_response_topic *t = rc == 0 ? kafka_topic(k, topic) : NULL;
    bool is_in_place = t != NULL && partition >= 0 && partition < t->partitions_n &&
                       t->partitions[partition].partition_index == partition;
    for (int32_t i = is_in_place ? partition : 0; t != NULL && i < t->partitions_n; i++) {
        if (t->partitions[i].partition_index != partition || t->partitions[i].leader_id < 0)
            continue;
        *node = t->partitions[i].leader_id;
        return 0;
    }
    return rc != 0 ? rc
                   : err_set(err, t != NULL ? ERR_UNAVAILABLE : ERR_NOT_FOUND,
                             t != NULL ? "%.*s/%d has no leader" : "%.*s/%d does not exist",
                             SLICE_FMT(topic), partition);
}

int kafka_coordinator(struct kafka *k, struct slice group, int32_t *node, struct err *err)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    void *response;
    req.key = group;
    int rc =
        kafka_call_any(k, WIRE_FIND_COORDINATOR, FIND_COORDINATOR_VERSION, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_find_coordinator_response *found = response;
    *node = found->node_id;
    if (found->error_code == WIRE_E_POLICY_VIOLATION)
        return err_set(err, ERR_CONFLICT, "%.*s", SLICE_FMT(found->error_message));
    return kafka_error(found->error_code, "group", group, -1, err);
}

/* ---- errors ---- */

int kafka_error_of(const char *right, int16_t code, const char *what, struct slice name,
                   int32_t partition, struct err *err)
{
    char number[16] = "";
    if (code == 0)
        return 0;
    if (code == WIRE_E_TOPIC_AUTHORIZATION_FAILED || code == WIRE_E_GROUP_AUTHORIZATION_FAILED ||
        code == WIRE_E_CLUSTER_AUTHORIZATION_FAILED)
        return err_set(err, ERR_DENIED, "you lack the permission \"%s\" on %s %.*s", right, what,
                       SLICE_FMT(name));
    if (partition >= 0)
        (void)snprintf(number, sizeof number, "/%d", partition);
    bool is_read_error = code == WIRE_E_KAFKA_STORAGE_ERROR &&
                         (strcmp(right, "read") == 0 || strcmp(right, "describe") == 0);
    return err_set(err, wire_error_is_retriable(code) ? ERR_UNAVAILABLE : ERR_CONFLICT,
                   "%s %.*s%s: %s%s", what, SLICE_FMT(name), number, wire_error_name(code),
                   is_read_error ? " (its leader's disk or tier store fails; see writ status)"
                                 : "");
}

int kafka_error(int16_t code, const char *what, struct slice name, int32_t partition,
                struct err *err)
{
    return kafka_error_of("describe", code, what, name, partition, err);
}

/* The caller owns the result. NULL: the node did not provide its status. */
static cJSON *target_status(const struct kafka *k)
{
    struct client_target target = *k->cluster.target;
    struct bytes body = {0};
    struct err err;
    int status = 0;
    (void)client_call(&target, "GET", "/v1/status?scope=node", NULL, &status, &body, &err);
    cJSON *json = status == 200 ? cJSON_ParseWithLength((const char *)body.p, body.n) : NULL;
    bytes_free(&body);
    return json;
}

bool kafka_has_other_primary(const struct kafka *k)
{
    cJSON *json = target_status(k);
    const char *role = answer_text(cJSON_GetObjectItemCaseSensitive(json, "site"), "role");
    bool has = strcmp(role, "standby") == 0 || strcmp(role, "deposed") == 0;
    cJSON_Delete(json);
    return has;
}

/* The list of rejections is refused under the same rule as the records, and says why. */
bool kafka_is_unconfirmed(const struct kafka *k, const char *topic, int code, struct err *err)
{
    enum { ASK_TIMEOUT_MS = 2000 };
    struct client_target target = *k->cluster.target;
    struct bytes path = {0}, body = {0};
    struct err ignored;
    int status = 0;
    target.answer_timeout_ms = ASK_TIMEOUT_MS;
    bytes_printf(&path, "/v1/topics/%s/rejections?scope=node&limit=1", topic);
    (void)client_call(&target, "GET", bytes_cstr(&path), NULL, &status, &body, &ignored);
    cJSON *json = status == 503 ? cJSON_ParseWithLength((const char *)body.p, body.n) : NULL;
    bool is_unconfirmed = strcmp(answer_text(json, "code"), "catalogue.unconfirmed") == 0;
    if (is_unconfirmed)
        (void)err_set(err, code, "%s: %s", topic, answer_text(json, "detail"));
    cJSON_Delete(json);
    bytes_free(&body);
    bytes_free(&path);
    return is_unconfirmed;
}

bool kafka_lacks_controller(struct kafka *k)
{
    enum { ELECTION_MS = 3000, ASK_EVERY_MS = 500 };
    int64_t now_ms = clock_monotonic_ms();
    if (now_ms - k->controller_asked_ms >= ASK_EVERY_MS) {
        cJSON *json = target_status(k);
        const cJSON *lease = cJSON_GetObjectItemCaseSensitive(json, "lease_left_ms");
        bool lacks = *answer_text(json, "peer") && cJSON_IsNumber(lease) && lease->valuedouble <= 0;
        if (!lacks || k->no_controller_since_ms == 0)
            k->no_controller_since_ms = lacks ? now_ms : 0;
        k->controller_asked_ms = now_ms;
        cJSON_Delete(json);
    }
    return k->no_controller_since_ms != 0 &&
           k->controller_asked_ms - k->no_controller_since_ms >= ELECTION_MS;
}

bool kafka_again(struct kafka *k, int rc, int64_t *since_ms)
{
    struct err err;
    if (rc != ERR_UNAVAILABLE || (k->stop != NULL && *k->stop != 0))
        return false;
    int64_t now_ms = clock_monotonic_ms();
    *since_ms = *since_ms != 0 ? *since_ms : now_ms;
    if (now_ms - *since_ms > k->trouble_max_ms)
        return false;
    clock_pause_ms(PAUSE_MS);
    (void)kafka_metadata(k, true, &err);
    return true;
}

/* ---- offsets ---- */

int kafka_offset(struct kafka *k, struct slice topic, int32_t partition, int64_t time,
                 int64_t *offset, struct err *err)
{
    struct wire_list_offsets_request_partition p = wire_list_offsets_request_partition_default;
    struct wire_list_offsets_request_topic t = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    void *response;
    int32_t node;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc != 0)
        return rc;
    p.partition_index = partition;
    p.timestamp = time;
    p.records_only = time >= 0;
    t.name = topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    rc = kafka_call(k, node, WIRE_LIST_OFFSETS, LIST_OFFSETS_VERSION, &req, &response, err);
    const struct wire_list_offsets_response *r = rc == 0 ? response : NULL;
    if (rc != 0)
        return rc;
    if (r->topics_n != 1 || r->topics[0].partitions_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent a response to a different request", node);
    *offset = r->topics[0].partitions[0].offset;
    return kafka_error(r->topics[0].partitions[0].error_code, "topic", topic, partition, err);
}

int kafka_offsets(struct kafka *k, struct slice topic, int32_t partition, int64_t *start,
                  int64_t *end, struct err *err)
{
    enum { FIRST = -2, NEXT = -1 };
    int rc = kafka_offset(k, topic, partition, FIRST, start, err);
    return rc != 0 ? rc : kafka_offset(k, topic, partition, NEXT, end, err);
}
