/* What a handler asks before it acts on a resource. */
#include "kafka/access.h"

#include "access/rules.h"
#include "broker/groups.h"
#include "broker/rights.h"
#include "catalogue/tokens.h"

/* What each request declares, up to an empty place. */
enum { NEEDS_MAX = 4 };
#define NEED(operation, resource) {ACCESS_##operation, ACCESS_##resource},
#define ANYBODY                   {0, 0},
static const struct access_need declared[WIRE_API_KEYS][NEEDS_MAX + 1] = {
#define API(key, NAME, sname, name, first, last, served, codec_first, codec_last, flexible, needs) \
    [key] = {needs},
#include "wire/api.def"
};

/* A row with an empty place would declare nothing by accident. */
#define API(key, NAME, sname, name, first, last, served, codec_first, codec_last, flexible, needs) \
    _Static_assert(sizeof((const struct access_need[]){needs}) > 0, name " declares no need");
#include "wire/api.def"

static bool is_declared(int16_t api_key, struct access_need need)
{
    for (const struct access_need *d = declared[api_key]; d->operation; d++)
        if (d->operation == need.operation && d->resource == need.resource)
            return true;
    return false;
}

/* Of a connection that came by the admin port: a named token that has ended or was revoked opens
 * nothing more. */
static bool token_holds(const struct broker *b, const struct conn *c,
                        const struct access_bounds **bounds)
{
    const struct view_token *t = view_token_by_name(b->view, slice_str(c->token));
    *bounds = t ? &t->bounds : NULL;
    return t && view_token_is_good(t, b->time_ms);
}

static bool only_reads(struct access_need need)
{
    return need.operation == ACCESS_READ || need.operation == ACCESS_DESCRIBE ||
           need.operation == ACCESS_DESCRIBE_CONFIGS;
}

/* Inline: it is in the way of every Produce and Fetch. */
static inline bool may_by_name(const struct broker *b, const struct request_row *row,
                               struct access_need need, struct slice name)
{
    /* Produce with acks=0 stands in no connection's line. */
    struct conn *c = row->conn ? row->conn : idmap_get(&b->conns, row->conn_id);
    if (row->conn_id == 0 || (c && peer_is_node(c->node)))
        return true; /* this node itself asks, or another one */
    struct access_question q = {
        .principal = c ? slice_of(c->principal, c->principal_n) : SLICE_LIT("anonymous"),
        .need = need,
        .name = name,
        .root = c && c->node == PEER_OPERATOR,
        .rules = b->view->access,
        .view = b->view,
    };
    if (c && c->token && !token_holds(b, c, &q.bounds))
        return false;
    if (c && c->backs_up && only_reads(need)) {
        q.need = (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER};
        q.name = SLICE_NULL;
    }
    return b->config.access ? b->config.access(&q) : rights_may(b, c, &q);
}

struct asker {
    const struct broker *b;
    const struct request_row *row;
};

static bool asker_may(void *arg, struct access_need need, struct slice name)
{
    const struct asker *a = arg;
    return may_by_name(a->b, a->row, need, name);
}

/* A ladder's rights come from other names, but a Grant that denies its own name still counts. */
static bool is_denied(const struct broker *b, const struct request_row *row,
                      struct access_need need, struct slice name)
{
    const struct conn *c = row->conn ? row->conn : idmap_get(&b->conns, row->conn_id);
    if (!b->view->access || row->conn_id == 0 ||
        (c && (c->node != PEER_CLIENT || (c->backs_up && only_reads(need)))))
        return false;
    struct access_question q = {
        .principal = c ? slice_of(c->principal, c->principal_n) : SLICE_LIT("anonymous"),
        .need = need,
        .name = name,
        .host = c ? access_host(c->peer) : SLICE_NULL,
        .rules = b->view->access,
        .view = b->view,
    };
    struct access_answer answer;
    access_decide(&q, &answer);
    return !answer.allowed && answer.why == ACCESS_BY_GRANT;
}

/* Who may alter and read a topic redrives the dead letters of all its groups. */
static bool redrives_ladders(struct asker *a, const struct ladder_name *l)
{
    return a->row->conn && a->row->conn->by_api &&
           asker_may(a, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, l->topic) &&
           asker_may(a, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, l->topic);
}

/* By the request too: the same operations would delete a topic, or have a ladder made. */
static bool is_step_of_redrive(int16_t api_key, enum access_operation operation, int rung)
{
    bool from = rung == LADDER_DEAD, to = rung == 1;
    switch (operation) {
    case ACCESS_DESCRIBE:
        return from || to;
    case ACCESS_READ:
        return from;
    case ACCESS_WRITE:
        return to && api_key == WIRE_PRODUCE;
    case ACCESS_DELETE:
        return from && api_key == WIRE_DELETE_RECORDS;
    case ACCESS_ALTER: /* access_may_redrive */
        return (to && api_key == WIRE_PRODUCE) || (from && api_key == WIRE_DELETE_RECORDS);
    default:
        return false;
    }
}

static bool may_on_ladder(const struct broker *b, const struct request_row *row,
                          struct access_need need, struct slice name, const struct ladder_name *l)
{
    struct asker a = {b, row};
    if (is_denied(b, row, need, name))
        return false;
    return (is_step_of_redrive(row->header.api_key, need.operation, l->rung) &&
            redrives_ladders(&a, l)) ||
           view_ladder_allows(l, need, name, asker_may, &a);
}

static inline bool may(const struct broker *b, const struct request_row *row,
                       struct access_need need, struct slice name)
{
    struct ladder_name l;
    if (need.resource == ACCESS_TOPIC && view_ladder_origin(b->view, name, &l))
        return may_on_ladder(b, row, need, name, &l);
    return may_by_name(b, row, need, name);
}

bool access_may_hand_back(const struct broker *b, const struct request_row *row, struct slice topic)
{
    return may(b, row, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC}, topic);
}

int16_t access_refused(const struct broker *b, const struct request_row *row,
                       enum access_operation operation, enum access_resource resource,
                       struct slice name)
{
    struct access_need need = {operation, resource};
    if (is_declared(row->header.api_key, need) && may(b, row, need, name))
        return 0;
    switch (resource) {
    case ACCESS_TOPIC:
        return WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    case ACCESS_GROUP:
        return WIRE_E_GROUP_AUTHORIZATION_FAILED;
    case ACCESS_TRANSACTIONAL_ID:
        return WIRE_E_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    default:
        return WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
    }
}

int16_t access_refused_text(const struct broker *b, const struct request_row *row,
                            enum access_operation operation, enum access_resource resource,
                            struct slice name, const char **message)
{
    int16_t refused = access_refused(b, row, operation, resource, name);
    if (refused)
        *message = ACCESS_REFUSED;
    return refused;
}

bool access_is_administrator(const struct broker *b, const struct request_row *row)
{
    return may(b, row, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL);
}

bool access_may_redrive(const struct broker *b, const struct request_row *row, struct slice topic)
{
    const struct conn *c = row->conn;
    return c &&
           (c->node == PEER_OPERATOR ||
            (c->by_api && may(b, row, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, topic)));
}

int16_t access_group(struct broker *b, const struct request_row *row,
                     enum access_operation operation, struct slice group, bool may_be_empty,
                     struct coordinator **out)
{
    *out = NULL;
    int16_t refused = access_refused(b, row, operation, ACCESS_GROUP, group);
    return refused ? refused : groups_find(b, group, may_be_empty, out);
}

int16_t access_create_refused(const struct broker *b, const struct request_row *row,
                              struct slice topic)
{
    int16_t refused = access_refused(b, row, ACCESS_CREATE, ACCESS_TOPIC, topic);
    return refused && access_refused(b, row, ACCESS_CREATE, ACCESS_CLUSTER, SLICE_NULL) ? refused
                                                                                        : 0;
}

/* ---- what Kafka tells of rights ---- */

enum {
    READ = 1 << ACCESS_READ,
    WRITE = 1 << ACCESS_WRITE,
    CREATE = 1 << ACCESS_CREATE,
    DELETE = 1 << ACCESS_DELETE,
    ALTER = 1 << ACCESS_ALTER,
    DESCRIBE = 1 << ACCESS_DESCRIBE,
    CLUSTER_ACTION = 1 << ACCESS_CLUSTER_ACTION,
    DESCRIBE_CONFIGS = 1 << ACCESS_DESCRIBE_CONFIGS,
    ALTER_CONFIGS = 1 << ACCESS_ALTER_CONFIGS,
    IDEMPOTENT_WRITE = 1 << ACCESS_IDEMPOTENT_WRITE,
};

/* Those of `operations` that the client has. */
static int32_t allowed(const struct broker *b, const struct request_row *row, int32_t operations,
                       enum access_resource resource, struct slice name)
{
    for (int operation = ACCESS_READ; operation <= ACCESS_IDEMPOTENT_WRITE; operation++) {
        struct access_need need = {(enum access_operation)operation, resource};
        if (operations >> operation & 1 && !may(b, row, need, name))
            operations &= ~(1 << operation);
    }
    return operations;
}

int32_t access_to_topic(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t)
{
    /* A topic with a contract, or of the cluster's own, is not to be changed by Kafka's requests.
     */
    int32_t operations = READ | DESCRIBE | DESCRIBE_CONFIGS;
    if (!t->internal)
        operations |= WRITE;
    if (!t->internal && !t->contract)
        operations |= CREATE | DELETE | ALTER | ALTER_CONFIGS;
    return allowed(b, row, operations, ACCESS_TOPIC, t->name);
}

int32_t access_to_group(const struct broker *b, const struct request_row *row, struct slice group)
{
    int32_t operations = READ | DELETE | DESCRIBE | DESCRIBE_CONFIGS | ALTER_CONFIGS;
    return allowed(b, row, operations, ACCESS_GROUP, group);
}

int32_t access_to_cluster(const struct broker *b, const struct request_row *row)
{
    int32_t operations = CREATE | ALTER | DESCRIBE | CLUSTER_ACTION | DESCRIBE_CONFIGS |
                         ALTER_CONFIGS | IDEMPOTENT_WRITE;
    operations = allowed(b, row, operations, ACCESS_CLUSTER, SLICE_NULL);
    return operations & DESCRIBE ? operations : 0;
}
