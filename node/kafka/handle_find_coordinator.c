/* FindCoordinator (10): returns the leader of the __consumer_offsets partition that the group or
 * transactional ID maps to. The cluster's first such request creates that topic. */
#include "broker/coordinators/groups.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/nodes.h"
#include "kafka/handlers.h"
#include "kafka/metadata/metadata.h"

enum { KEY_GROUP, KEY_TRANSACTION };
enum { SEVERAL = 4 }; /* first version with several keys per request */

struct found {
    int16_t error;
    const char *message;
    struct node_address node;
};

static const struct node_address nowhere = {.id = -1, .port = -1, .host = {(const uint8_t *)"", 0}};

struct alive {
    struct node_address *node;
    size_t n;
};

static struct found find_group(const struct broker *b, const struct alive *alive, struct slice key)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    struct found none = {.error = WIRE_E_COORDINATOR_NOT_AVAILABLE,
                         .message = "no coordinator is available",
                         .node = nowhere};
    if (!groups_id_valid(key, true)) {
        none.error = WIRE_E_INVALID_GROUP_ID;
        none.message = "a group id has at most 1024 bytes";
        return none;
    }
    if (!t)
        return none;
    int32_t leader = t->view->partition[group_shard_of(key, t->view->partitions_n)].leader;
    for (size_t i = 0; i < alive->n; i++)
        if (alive->node[i].id == leader)
            return (struct found){.node = alive->node[i]};
    return none;
}

static struct found find_transaction(const struct broker *b, const struct alive *alive,
                                     struct slice key)
{
    if (!groups_id_valid(key, false))
        return (struct found){WIRE_E_INVALID_REQUEST, "a transactional id has 1 to 1024 bytes",
                              nowhere};
    return find_group(b, alive, key);
}

static int16_t find_refused(const struct broker *b, const struct request_row *row, struct slice key)
{
    const struct wire_find_coordinator_request *req = row->request;
    if (req->key_type == KEY_GROUP)
        return access_refused(b, row, ACCESS_DESCRIBE, ACCESS_GROUP, key);
    if (req->key_type == KEY_TRANSACTION)
        return access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TRANSACTIONAL_ID, key);
    return 0;
}

static struct found find_one(struct broker *b, const struct request_row *row,
                             const struct alive *alive, struct slice key)
{
    int8_t key_type = ((const struct wire_find_coordinator_request *)row->request)->key_type;
    int16_t refused = find_refused(b, row, key);
    if (refused) {
        struct access_need need = {ACCESS_DESCRIBE,
                                   key_type == KEY_GROUP ? ACCESS_GROUP : ACCESS_TRANSACTIONAL_ID};
        unknown_topic_refused(b, row, need.resource, key);
        return (struct found){refused, access_denial_text(b, row, need), nowhere};
    }
    /* Applications retry until they reach the primary, but a command stays at its site. */
    if (row->conn && row->conn->by_api && !site_role_leads(b->view->site.status.role))
        return (struct found){WIRE_E_POLICY_VIOLATION,
                              "groups and transactions are served only by the primary site",
                              nowhere};
    if (key_type != KEY_GROUP && key_type != KEY_TRANSACTION)
        return (struct found){WIRE_E_INVALID_REQUEST, "no such kind of coordinator", nowhere};
    struct found found =
        key_type == KEY_GROUP ? find_group(b, alive, key) : find_transaction(b, alive, key);
    if (found.error || found.node.id == b->config.node_id)
        isolation_note_dead_end(b, row->conn);
    return found;
}

static void find_answer(struct broker *b, struct request_row *row)
{
    const struct wire_find_coordinator_request *req = row->request;
    struct wire_find_coordinator_response resp = wire_find_coordinator_response_default;
    struct alive alive;
    alive.n = nodes_told(b, row, false, &alive.node);
    if (row->header.api_version < SEVERAL) {
        struct found f = find_one(b, row, &alive, req->key);
        resp.error_code = f.error;
        resp.error_message = text_or_null(f.message);
        resp.node_id = f.node.id;
        resp.host = f.node.host;
        resp.port = f.node.port;
        row_answer(b, row, &resp);
        return;
    }
    int32_t n = req->coordinator_keys_n;
    resp.coordinators = arena_alloc(&row->arena, (size_t)n * sizeof *resp.coordinators);
    resp.coordinators_n = n;
    for (int32_t i = 0; i < n; i++) {
        struct found f = find_one(b, row, &alive, req->coordinator_keys[i]);
        struct wire_find_coordinator_response_coordinator *o = &resp.coordinators[i];
        *o = wire_find_coordinator_response_coordinator_default;
        o->key = req->coordinator_keys[i];
        o->error_code = f.error;
        o->error_message = text_or_null(f.message);
        o->node_id = f.node.id;
        o->host = f.node.host;
        o->port = f.node.port;
    }
    row_answer(b, row, &resp);
}

static void find_made(struct broker *b, struct request_row *row, uint32_t part,
                      const struct result *r)
{
    (void)part;
    (void)r; /* the response depends only on the view */
    find_answer(b, row);
}

/* May the client look up the coordinator of at least one of the requested keys? */
static bool find_may_any(const struct broker *b, const struct request_row *row)
{
    const struct wire_find_coordinator_request *req = row->request;
    if (row->header.api_version < SEVERAL)
        return !find_refused(b, row, req->key);
    for (int32_t i = 0; i < req->coordinator_keys_n; i++)
        if (!find_refused(b, row, req->coordinator_keys[i]))
            return true;
    return false;
}

static void find_make_topic(struct broker *b, struct request_row *row)
{
    if (topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC)) || !groups_ask_topic(b, row, find_made))
        find_answer(b, row);
    else
        row_set_deadline(b, row, BROKER_GROUP_TOPIC_WAIT_MS);
}

static void find_begin(struct broker *b, struct request_row *row)
{
    const struct wire_find_coordinator_request *req = row->request;
    if ((req->key_type == KEY_GROUP || req->key_type == KEY_TRANSACTION) && find_may_any(b, row))
        find_make_topic(b, row);
    else
        find_answer(b, row);
}

/* The catalogue did not respond in time. The client will retry. */
static void find_expire(struct broker *b, struct request_row *row)
{
    catalogue_row_gone(b, row);
    find_answer(b, row);
}

const struct handler handler_find_coordinator = {
    .begin = find_begin,
    .expire = find_expire,
};
