/* Permission checks that request handlers perform before acting on a resource. */
#include "kafka/access/access.h"

#include "access/rules.h"
#include "broker/coordinators/groups.h"
#include "broker/sessions/permissions.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/access/view_permits.h"
#include "kafka/reader_flows.h"
#include "kafka/restoring.h"
#include "log/repair.h"
#include "wire/append.h"
#include "wire/queue_take.h"

/* The permissions that each request type declares, terminated by a zero entry. */
enum { NEEDS_MAX = 4 };
#define NEED(operation, resource) {ACCESS_##operation, ACCESS_##resource},
#define ANYBODY                   {0, 0},
static const struct access_need declared[WIRE_API_SLOTS][NEEDS_MAX + 1] = {
#define API(key, NAME, sname, name, first, last, served, codec_first, codec_last, flexible, needs) \
    [WIRE_SLOT(key)] = {needs},
#include "wire/api.def"
};

/* Catch rows that accidentally leave their list of permissions empty. */
#define API(key, NAME, sname, name, first, last, served, codec_first, codec_last, flexible, needs) \
    _Static_assert(sizeof((const struct access_need[]){needs}) > 0, name " declares no need");
#include "wire/api.def"

static bool is_declared(int16_t api_key, struct access_need need)
{
    for (const struct access_need *d = declared[WIRE_SLOT(api_key)]; d->operation; d++)
        if (d->operation == need.operation && d->resource == need.resource)
            return true;
    return false;
}

/* A Produce with acks=0 is in no connection's queue. Returns NULL if the connection is gone. */
static inline struct conn *conn_of(const struct broker *b, const struct request_row *row)
{
    return row->conn ? row->conn : idmap_get(&b->sessions.conns, row->conn_id);
}

static inline bool is_of_node(const struct conn *c)
{
    return c && peer_is_node(c->node);
}

/* A backup only fetches and describes. Full read permission would also let it join groups,
 * commit offsets and hand records back for retry. */
static bool is_step_of_backup(const struct conn *c, const struct request_row *row,
                              struct access_need need)
{
    return c && c->backs_up &&
           (need.operation == ACCESS_DESCRIBE || need.operation == ACCESS_DESCRIBE_CONFIGS ||
            (need.operation == ACCESS_READ && (row->header.api_key == WIRE_FETCH ||
                                               row->header.api_key == WIRE_DESCRIBE_PRODUCERS)));
}

struct asker {
    const struct broker *b;
    const struct request_row *row;
    bool only_filters; /* a denial fails no request, so the access preview omits the check */
};

static bool has_damage(const struct topic_row *t)
{
    for (int32_t i = 0; t && i < t->partitions_n; i++)
        if (t->partition[i] && t->partition[i]->log && plog_damage_from(t->partition[i]->log, 0))
            return true;
    return false;
}

/* A repair uses such a connection too, and must read the damaged topic. */
static bool backup_obeys_denies(const struct asker *a, const struct conn *c,
                                struct access_need need, struct slice name)
{
    return need.operation == ACCESS_READ && need.resource == ACCESS_TOPIC &&
           a->row->header.api_key == WIRE_FETCH &&
           view_backup_obeys_denies(a->b->view, name, c->caller.via == CALLER_NAMED_TOKEN,
                                    c->administers) &&
           !has_damage(topic_by_name(a->b, name));
}

static bool asker_is_denied(void *arg, struct access_need need, struct slice name)
{
    const struct asker *a = arg;
    const struct conn *c = conn_of(a->b, a->row);
    if (!a->b->view->access || is_of_node(c) ||
        (is_step_of_backup(c, a->row, need) && !backup_obeys_denies(a, c, need, name)))
        return false;
    struct access_question q = rights_question(a->b, c, need, name);
    q.host = c ? access_host(c->peer) : SLICE_NULL;
    return access_denies(&q);
}

/* Inline because every Produce and Fetch calls it. */
static inline bool may_by_name(const struct asker *a, struct access_need need, struct slice name)
{
    const struct broker *b = a->b;
    const struct request_row *row = a->row;
    struct conn *c = conn_of(b, row);
    if (is_of_node(c))
        return true;
    if (c && c->is_link)
        return is_step_of_backup(c, row, need);
    if (is_step_of_backup(c, row, need)) {
        if (asker_is_denied(&(struct asker){.b = b, .row = row}, need, name))
            return false;
        need = (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER};
        name = SLICE_NULL;
    }
    struct access_question q = rights_question(b, c, need, name);
    /* As in the API: while access control is off, the catalogue does not check who owns a Grant. */
    if (q.bounds && !q.rules && need.resource == ACCESS_GRANT && need.operation == ACCESS_ALTER)
        return rights_administers(b, c);
    return a->only_filters ? rights_allow(b, c, &q) : rights_may(b, c, &q);
}

static bool asker_may(void *arg, struct access_need need, struct slice name)
{
    return may_by_name(arg, need, name);
}

static inline struct permit_rules rules_of(struct asker *a)
{
    const struct conn *c = conn_of(a->b, a->row);
    return (struct permit_rules){asker_may, asker_is_denied, a,
                                 a->b->view->access ? conn_principal(c) : SLICE_NULL};
}

static bool is_redrive(const struct request_row *row)
{
    const struct wire_append_request *req = row->request;
    return row->header.api_key == WIRE_APPEND &&
           (req->purpose == WIRE_PURPOSE_REDRIVE || req->purpose == WIRE_PURPOSE_REDRIVE_DRY_RUN);
}

/* The retry topic to which the request sends dead letters. A dry run may name the dead-letter topic
 * instead, because a queue has no retry topic before it needs one. */
static int destination_number(const struct request_row *row, int rung)
{
    const struct wire_append_request *req = row->request;
    bool is_dry_run = is_redrive(row) && req->purpose == WIRE_PURPOSE_REDRIVE_DRY_RUN;
    return is_dry_run && rung == LADDER_DEAD ? 1 : rung;
}

/* Also checks the request type: the same operations could delete a topic or create retry topics. */
static bool is_step_of_redrive(int16_t api_key, enum access_operation operation, int rung)
{
    bool from = rung == LADDER_DEAD, to = rung == 1;
    switch (operation) {
    case ACCESS_DESCRIBE:
        return from || to;
    case ACCESS_READ:
        return from;
    case ACCESS_WRITE:
        return to && api_key == WIRE_APPEND;
    case ACCESS_DELETE:
        return from && api_key == WIRE_DELETE_RECORDS;
    case ACCESS_ALTER: /* access_may_redrive */
        return (to && api_key == WIRE_APPEND) || (from && api_key == WIRE_DELETE_RECORDS);
    default:
        return false;
    }
}

bool access_may_redrive_own(const struct broker *b, const struct request_row *row,
                            struct slice dead_letters)
{
    struct asker a = {.b = b, .row = row};
    const struct permit_rules rules = rules_of(&a);
    return row->conn && row->conn->by_api && view_may_redrive_own(b->view, &rules, dead_letters);
}

bool access_is_own_webhook(const struct broker *b, const struct request_row *row,
                           struct slice group, struct slice topic)
{
    struct asker a = {.b = b, .row = row};
    const struct permit_rules rules = rules_of(&a);
    return view_is_own_webhook(b->view, &rules, group, topic);
}

/* Is this the check of access_may_redrive for the first retry topic of the client's own group? The
 * permission to write there is checked as for any consumer, but a webhook's team needs none. */
static bool redrives_to_own_group(const struct asker *a, struct access_need need,
                                  const struct view_resolved *to)
{
    char room[LADDER_NAME_SIZE];
    if (!to->hands_back || !is_redrive(a->row) || destination_number(a->row, to->parent.rung) != 1)
        return false;
    if (need.operation != ACCESS_ALTER &&
        !(need.operation == ACCESS_WRITE &&
          access_is_own_webhook(a->b, a->row, ladder_group(&to->parent, room), to->parent.topic)))
        return false;
    const struct view_topic *dead = view_ladder_topic(a->b->view, &to->parent, LADDER_DEAD);
    return dead && access_may_redrive_own(a->b, a->row, dead->name);
}

/* A client that may alter and read a topic may redrive the dead letters of all its groups. */
static bool redrives_ladder(struct asker *a, struct access_need need, struct slice name)
{
    struct view_resolved r = view_resolve(a->b->view, name);
    if (a->row->header.api_key == WIRE_DELETE_RECORDS && access_may_redrive_own(a->b, a->row, name))
        return true;
    if (redrives_to_own_group(a, need, &r))
        return true;
    const struct permit_rules rules = rules_of(a);
    return is_step_of_redrive(a->row->header.api_key, need.operation,
                              destination_number(a->row, r.parent.rung)) &&
           view_permits_redrive_of_all(&rules, &r, need, name);
}

/* The requests of writ group reset for a queue. */
static bool is_step_of_reset(int16_t api_key)
{
    return api_key == WIRE_FIND_COORDINATOR || api_key == WIRE_DESCRIBE_SHARE_GROUP_OFFSETS ||
           api_key == WIRE_ALTER_SHARE_GROUP_OFFSETS;
}

/* ---- restores and redrives by administrators ---- */

/* Requests that a restore needs beyond those of a backup, as it writes every topic and group. */
static bool is_step_of_restore(int16_t api_key)
{
    return api_key == WIRE_APPEND || api_key == WIRE_DELETE_RECORDS ||
           api_key == WIRE_OFFSET_COMMIT || api_key == WIRE_OFFSET_FETCH ||
           api_key == WIRE_METADATA || api_key == WIRE_LIST_OFFSETS ||
           api_key == WIRE_FIND_COORDINATOR;
}

/* The topic whose records this request moves, if it is part of a redrive; else SLICE_NULL. */
static struct slice redriven_topic(const struct broker *b, const struct request_row *row,
                                   struct slice name)
{
    const struct view_topic *t = view_topic_by_name(b->view, name);
    if (is_redrive(row) && ((const struct wire_append_request *)row->request)->corrects)
        return SLICE_NULL; /* it writes new values, like any producer */
    if (is_redrive(row))
        return t && view_is_ladder(t) ? t->parent.topic : name;
    bool is_source = t && (t->kind == TOPIC_DEAD_LETTERS || t->kind == TOPIC_QUARANTINE);
    return is_source && row->header.api_key == WIRE_DELETE_RECORDS ? t->parent.topic : SLICE_NULL;
}

/* Restoring and redriving are separate permissions, which a deny on a topic's records does not
 * revoke. Neither allows a Fetch. */
static bool administrator_may(const struct broker *b, const struct request_row *row,
                              struct access_need need, struct slice name)
{
    if (restore_by(b, row) && is_step_of_restore(row->header.api_key))
        return true;
    struct slice of = need.resource == ACCESS_TOPIC ? redriven_topic(b, row, name) : SLICE_NULL;
    return of.p && may_by_name(&(struct asker){.b = b, .row = row},
                               (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, of);
}

/* ---- the decision ---- */

static inline bool is_permitted(struct asker a, struct access_need need, struct slice name)
{
    const struct broker *b = a.b;
    const struct request_row *row = a.row;
    if (row->conn && row->conn->administers && administrator_may(b, row, need, name))
        return true;
    if (row->conn && row->conn->by_api && need.resource == ACCESS_TOPIC &&
        redrives_ladder(&a, need, name))
        return true;
    const struct conn *c = conn_of(b, row);
    bool is_own = is_of_node(c) || (c && (c->by_api || c->by_gateway));
    const struct permit_rules rules = rules_of(&a);
    if (row->conn && row->conn->by_api && need.resource == ACCESS_GROUP &&
        is_step_of_reset(row->header.api_key) && view_is_own_webhook_group(b->view, &rules, name))
        return true;
    return view_permits(b->view, is_own ? PERMIT_OWN : PERMIT_CLIENT, &rules, need, name);
}

static inline bool may(const struct broker *b, const struct request_row *row,
                       struct access_need need, struct slice name)
{
    return is_permitted((struct asker){.b = b, .row = row}, need, name);
}

bool access_shows(const struct broker *b, const struct request_row *row, struct access_need need,
                  struct slice name)
{
    return is_permitted((struct asker){.b = b, .row = row, .only_filters = true}, need, name);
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
    if (is_declared(row->header.api_key, need) && may(b, row, need, name)) {
        reader_flows_permitted(b, row->conn, row->header.api_key, need, name);
        return 0;
    }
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

const char *access_denial_text(const struct broker *b, const struct request_row *row,
                               struct access_need need)
{
    const struct conn *c = conn_of(b, row);
    if (!c || !b->view->access || access_login_team(b->view->access, conn_principal(c)).n == 0)
        return ACCESS_REFUSED;
    if (need.resource == ACCESS_TOPIC && need.operation != ACCESS_READ &&
        need.operation != ACCESS_WRITE && need.operation != ACCESS_DESCRIBE)
        return ACCESS_REFUSED ": a team's login manages only the topics that its Producer lists in "
                              "\"internal\", as in internal: [GROUP-*]; other topics need a "
                              "contract; see writ access preview";
    bool uses_id = (need.resource == ACCESS_GROUP || need.resource == ACCESS_TRANSACTIONAL_ID) &&
                   (need.operation == ACCESS_DESCRIBE || need.operation == ACCESS_READ ||
                    need.operation == ACCESS_WRITE);
    return uses_id ? ACCESS_REFUSED ": a team's login needs a Grant for a group or transactional "
                                    "ID that is not named TEAM-*; see writ access preview"
                   : ACCESS_REFUSED ": a team's login can only produce and consume, and only "
                                    "where its team may; see writ access preview";
}

int16_t access_refused_text(const struct broker *b, const struct request_row *row,
                            enum access_operation operation, enum access_resource resource,
                            struct slice name, const char **message)
{
    int16_t refused = access_refused(b, row, operation, resource, name);
    if (refused)
        *message = access_denial_text(b, row, (struct access_need){operation, resource});
    return refused;
}

bool access_lists_all(const struct broker *b, const struct request_row *row,
                      enum access_operation operation)
{
    const struct conn *c = conn_of(b, row);
    struct access_question q =
        rights_question(b, c, (struct access_need){operation, ACCESS_CLUSTER}, SLICE_NULL);
    q.host = c ? access_host(c->peer) : SLICE_NULL;
    return !q.bounds && access_shows(b, row, q.need, SLICE_NULL) &&
           (!q.rules || access_has_cluster_acl(&q));
}

bool access_may_list(const struct broker *b, const struct request_row *row, bool all,
                     enum access_resource resource, struct slice name)
{
    struct access_need need = {ACCESS_DESCRIBE, resource};
    return all ? !asker_is_denied(&(struct asker){.b = b, .row = row}, need, name)
               : access_shows(b, row, need, name);
}

/* Not counted in the access preview, because the client has not attempted the operation. */
static bool would_allow(void *arg, struct access_need need, struct slice name)
{
    const struct asker *a = arg;
    const struct conn *c = conn_of(a->b, a->row);
    struct access_question q = rights_question(a->b, c, need, name);
    return rights_allow(a->b, c, &q);
}

bool access_would_read(const struct broker *b, const struct request_row *row, struct slice topic)
{
    struct asker a = {.b = b, .row = row};
    struct permit_rules rules = rules_of(&a);
    rules.allows = would_allow;
    return view_permits(b->view, PERMIT_CLIENT, &rules,
                        (struct access_need){ACCESS_READ, ACCESS_TOPIC}, topic);
}

bool access_would_hand_back(const struct broker *b, const struct request_row *row,
                            const struct ladder_name *l, struct slice topic)
{
    char room[LADDER_NAME_SIZE];
    return access_shows(b, row, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, l->topic) &&
           access_shows(b, row, (struct access_need){ACCESS_READ, ACCESS_GROUP},
                        ladder_group(l, room)) &&
           access_shows(b, row, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC}, topic);
}

bool access_only_hands_back(const struct broker *b, const struct request_row *row)
{
    struct asker a = {.b = b, .row = row};
    return b->view->access &&
           !would_allow(&a, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC}, SLICE_NULL) &&
           view_may_hand_back(b->view, would_allow, &a);
}

bool access_is_administrator(const struct broker *b, const struct request_row *row)
{
    return access_shows(b, row, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL);
}

bool access_is_writer(const struct broker *b, const struct request_row *row, struct slice topic)
{
    return row->conn && view_principal_may_write(b->view, conn_principal(row->conn), topic);
}

bool access_is_gateway(const struct request_row *row)
{
    return row->conn && row->conn->caller.via == CALLER_SOCKET &&
           slice_eq_str(caller_principal(&row->conn->caller), TAKE_WEBHOOK_PRINCIPAL);
}

bool access_may_redrive(const struct broker *b, const struct request_row *row, struct slice topic)
{
    const struct conn *c = row->conn;
    return c && c->by_api && may(b, row, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, topic);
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

/* ---- authorized operations in Kafka responses ---- */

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

/* Returns the subset of `operations` that the client is permitted. */
static int32_t allowed(const struct broker *b, const struct request_row *row, int32_t operations,
                       enum access_resource resource, struct slice name)
{
    for (int operation = ACCESS_READ; operation <= ACCESS_IDEMPOTENT_WRITE; operation++) {
        struct access_need need = {(enum access_operation)operation, resource};
        if (operations >> operation & 1 && !access_shows(b, row, need, name))
            operations &= ~(1 << operation);
    }
    return operations;
}

int32_t access_to_topic(const struct broker *b, const struct request_row *row,
                        const struct view_topic *t)
{
    /* Kafka requests cannot change an internal topic or one with a contract. */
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
