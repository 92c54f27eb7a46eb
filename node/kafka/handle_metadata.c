/* Metadata (3): brokers, topics, leaders; and automatic creation of topics where governance is off.
 */
#include "broker/catalogue_wait.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/nodes.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/metadata/metadata.h"
#include "kafka/software.h"

#include "base/log.h"
#include "catalogue/view_defaults.h"
#include "policy/partitioner.h"

struct metadata_work {
    int16_t *error; /* per requested topic: what automatic creation said */
};

/* From this version on a node is told for a while after it stopped serving. librdkafka 2.10
 * (version 12) gives up a node that is missing, and when the same answer names another leader for
 * its partitions it often loses them for another second. kafkajs (6) would try the node until it
 * gives up its consumer. */
enum { METADATA_WITH_LEFT = 10 };

static void metadata_brokers(struct broker *b, struct request_row *row,
                             struct wire_metadata_response *resp)
{
    struct arena *a = &row->arena;
    struct node_address *node;
    bool left_too = row->header.api_version >= METADATA_WITH_LEFT;
    resp->brokers_n = (int32_t)nodes_told(b, row, left_too, &node);
    resp->brokers = arena_alloc(a, (size_t)resp->brokers_n * sizeof *resp->brokers);
    for (int32_t i = 0; i < resp->brokers_n; i++) {
        resp->brokers[i] = wire_metadata_response_broker_default;
        resp->brokers[i].node_id = node[i].id;
        resp->brokers[i].host = node[i].host;
        resp->brokers[i].port = node[i].port;
        resp->brokers[i].rack = node[i].rack;
    }
    resp->cluster_id = b->view->cluster_id;
    resp->controller_id = controller_told(b);
}

static void metadata_topic(const struct broker *b, const struct view_topic *t,
                           struct request_row *row, const struct metadata_partitions *m,
                           struct wire_metadata_response_topic *o)
{
    const struct wire_metadata_request *req = row->request;
    if (req->include_topic_authorized_operations)
        o->topic_authorized_operations = access_to_topic(b, row, t);
    metadata_partitions_set(m, t, o);
}

static bool metadata_is_all(const struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    return req->topics_n < 0 || (req->topics_n == 0 && row->header.api_version == 0);
}

/* A consumer learns how many retry topics it has by naming all that it could have. The absent ones
 * show neither a missing permission nor a failed write. */
static bool is_absent_retry_topic(const struct broker *b, const struct request_row *row,
                                  struct slice name)
{
    const struct wire_metadata_request *req = row->request;
    struct ladder_name parts;
    return !req->allow_auto_topic_creation && ladder_name_parse(name, &parts) &&
           parts.rung != LADDER_DEAD && !topic_by_name(b, name) &&
           !view_ladder_is_wanted(b->view, name);
}

static bool requests_offered(const struct broker *b, const struct request_row *row,
                             struct slice name)
{
    const struct wire_metadata_request *req = row->request;
    return req->allow_auto_topic_creation && view_resolve(b->view, name).is_offered &&
           topic_is_of_own_group(b, row, name);
}

static int16_t metadata_refused(const struct broker *b, const struct request_row *row,
                                struct slice name)
{
    if (!name.p) /* an id that no topic has */
        return 0;
    if (is_absent_retry_topic(b, row, name))
        return access_may_list(b, row, false, ACCESS_TOPIC, name)
                   ? 0
                   : WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    return access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TOPIC, name);
}

/* False: the topic stands in the answer already (a topic with many partitions that is named a
 * hundred thousand times is still answered once, as Kafka does). */
static bool metadata_one(struct broker *b, struct request_row *row, int32_t i,
                         const struct metadata_partitions *m,
                         struct wire_metadata_response_topic *o)
{
    const struct wire_metadata_request *req = row->request;
    const struct wire_metadata_request_topic *in = &req->topics[i];
    const struct metadata_work *work = row->work;
    struct topic_row *t = in->name.p                        ? topic_by_name(b, in->name)
                          : row->conn && row->conn->is_link ? topic_by_id(b, in->topic_id)
                                                            : topic_by_id_live(b, in->topic_id);
    int16_t refused = metadata_refused(b, row, t ? t->name : in->name);
    *o = wire_metadata_response_topic_default;
    if (t && !refused) {
        if (t->described_in == row->id)
            return false;
        t->described_in = row->id;
        if (conn_should_leave(b, row->conn) && software_is_librdkafka(row->conn))
            isolation_note_reader(b, row->conn);
        metadata_topic(b, t->view, row, m, o);
        return true;
    }
    isolation_note_dead_end(b, row->conn);
    o->name = in->name;
    memcpy(o->topic_id, in->topic_id, sizeof o->topic_id);
    o->error_code = refused;
    bool is_reported = in->name.p && !is_absent_retry_topic(b, row, in->name);
    if (refused && is_reported)
        unknown_topic_refused(b, row, ACCESS_TOPIC, in->name);
    if (refused)
        return true;
    if (!in->name.p)
        o->error_code = WIRE_E_UNKNOWN_TOPIC_ID;
    else if (work && work->error[i])
        o->error_code = work->error[i];
    else
        o->error_code = topic_name_valid(in->name) ? WIRE_E_UNKNOWN_TOPIC_OR_PARTITION
                                                   : WIRE_E_INVALID_TOPIC_EXCEPTION;
    if (work && work->error[i] && in->name.p &&
        (view_ladder_is_wanted(b->view, in->name) || requests_offered(b, row, in->name)))
        return true; /* it needs no contract of its own; metadata_created logs the real reason */
    if (is_reported && (req->allow_auto_topic_creation || view_topic_kept(b->view, in->name)))
        unknown_topic_tell(b, row, in->name);
    return true;
}

static void metadata_all(struct broker *b, struct request_row *row,
                         const struct metadata_partitions *m, struct wire_metadata_response *resp)
{
    if (metadata_all_set(b, row, m, resp))
        return;
    resp->topics = arena_alloc(&row->arena, b->view->topics_n * sizeof *resp->topics);
    for (size_t i = 0; i < b->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(b->view, i);
        if (t->deleted || !access_may_list(b, row, false, ACCESS_TOPIC, t->name))
            continue;
        enum listing listing = listing_of(b, row, t);
        if (listing == LISTING_OMITTED)
            continue;
        struct wire_metadata_response_topic *o = &resp->topics[resp->topics_n++];
        *o = wire_metadata_response_topic_default;
        metadata_topic(b, t, row, m, o);
        o->is_internal |= listing == LISTING_AS_INTERNAL;
    }
}

/* A generated producer must know the partitioner that is in force, and Metadata is the only request
 * in which its client can ask. The response for one topic then has a second entry,
 * "TOPIC:PARTITIONER", which no topic can be named. */
static void metadata_add_partitioner(struct broker *b, struct request_row *row,
                                     struct wire_metadata_response *resp)
{
    if (resp->topics_n != 1 || resp->topics[0].error_code)
        return;
    const struct topic_row *t = topic_by_name(b, resp->topics[0].name);
    const struct contract *contract = t ? t->view->contract : NULL;
    const char *partitioner = contract ? partitioner_name(contract->key.partitioner) : NULL;
    if (!partitioner)
        return;
    struct wire_metadata_response_topic *o = &resp->topics[resp->topics_n++];
    *o = wire_metadata_response_topic_default;
    o->name = slice_str(arena_printf(&row->arena, "%.*s:%s", SLICE_FMT(t->name), partitioner));
    o->error_code = WIRE_E_INVALID_TOPIC_EXCEPTION;
}

static void metadata_answer(struct broker *b, struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    struct wire_metadata_response resp = wire_metadata_response_default;
    const struct metadata_partitions *m = metadata_partitions_new(b, row);
    metadata_brokers(b, row, &resp);
    if (req->include_cluster_authorized_operations)
        resp.cluster_authorized_operations = access_to_cluster(b, row);
    if (metadata_is_all(row)) {
        metadata_all(b, row, m, &resp);
    } else {
        resp.topics = arena_alloc(&row->arena, ((size_t)req->topics_n + 1) * sizeof *resp.topics);
        bool wants_partitioner =
            req->topics_n == 2 && slice_eq_str(req->topics[1].name, ":partitioner");
        int32_t topics_n = wants_partitioner ? 1 : req->topics_n;
        for (int32_t i = 0; i < topics_n; i++)
            resp.topics_n += metadata_one(b, row, i, m, &resp.topics[resp.topics_n]);
        /* librdkafka cannot send the second name, and aiokafka does not send its software name. */
        if (wants_partitioner || (row->conn && software_is_own_package(row->conn)))
            metadata_add_partitioner(b, row, &resp);
    }
    row_answer(b, row, &resp);
}

/* ---- automatic creation ---- */

static void metadata_created(struct broker *b, struct request_row *row, uint32_t part,
                             const struct result *r)
{
    struct metadata_work *work = row->work;
    /* Made by another request in the meantime: it is there, which is what was wanted. */
    if (r->code != ERR_OK && !slice_eq_str(slice_str(r->reason), "topic.exists"))
        work->error[part] = slice_starts(slice_str(r->reason), SLICE_LIT("site."))
                                ? WIRE_E_LEADER_NOT_AVAILABLE
                                : catalogue_error(r);
    const struct wire_metadata_request *req = row->request;
    /* The response has no place for the message. */
    if (r->code == ERR_LIMIT || slice_eq_str(slice_str(r->reason), "replicas.too-many"))
        log_limit("broker", "topics that are created on first use", r->message,
                  LOG_S("topic", req->topics[part].name), LOG_S("client", row->header.client_id));
    else if (work->error[part] == WIRE_E_POLICY_VIOLATION)
        unknown_topic_not_created(b, row, req->topics[part].name,
                                  catalogue_message(r, &row->arena));
    if (--row->left == 0)
        metadata_answer(b, row);
}

static bool may_create_ladder(const struct broker *b, const struct request_row *row,
                              struct slice name)
{
    return view_ladder_is_wanted(b->view, name) && topic_name_valid(name) &&
           access_may_hand_back(b, row, name);
}

static bool metadata_may_create(const struct broker *b, const struct request_row *row,
                                struct slice name)
{
    const struct wire_metadata_request *req = row->request;
    struct view_resolved named = view_resolve(b->view, name);
    if (named.is_offered)
        return requests_offered(b, row, name);
    /* Consumers do not ask for creation, and must find their retry topics before anything is handed
     * back: they would look again only minutes later. */
    if (named.hands_back)
        return (named.kind == TOPIC_RETRY || req->allow_auto_topic_creation) &&
               may_create_ladder(b, row, name);
    return b->config.auto_create_topics && req->allow_auto_topic_creation && name.p &&
           !topic_by_name(b, name) && topic_name_valid(name) && !view_name_internal(name) &&
           topic_may_be_created(b, name) && !metadata_refused(b, row, name);
}

static struct request *metadata_create_request(const struct broker *b, struct slice name)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = arena_copy(&r->arena, name);
    r->topic.partitions =
        view_default_count(b->view, name, "partitions", b->config.default_partitions);
    r->topic.replicas = view_default_count(b->view, name, "replicas", default_replicas(b));
    r->topic.leaves_replicas = default_replicas_may_grow(b, name);
    return r;
}

static void retry_topic_created(struct broker *b, struct request_row *row, uint32_t part,
                                const struct result *r)
{
    (void)b, (void)row, (void)part;
    if (r->code != ERR_OK && !slice_eq_str(slice_str(r->reason), "topic.exists"))
        log_event(LOG_WARN, "broker", "a subscribed retry topic was not created",
                  LOG_T("why", r->message));
}

void metadata_create_retry_topics(struct broker *b, const struct request_row *row,
                                  const struct slice *names, int32_t n)
{
    int32_t asked = 0;
    if (!site_accepts_writes(&b->view->site))
        return;
    for (int32_t i = 0; i < n && asked < BROKER_ADMIN_TOPICS_MAX; i++)
        if (view_resolve(b->view, names[i]).kind == TOPIC_RETRY &&
            may_create_ladder(b, row, names[i]))
            asked += catalogue_tell(b, metadata_create_request(b, names[i]), row->conn, 0,
                                    retry_topic_created);
}

/* Java's consumer asks for what a pattern has brought it by id, and with an empty name. */
static void metadata_drop_empty_names(struct wire_metadata_request *req)
{
    static const uint8_t no_id[sizeof req->topics->topic_id];
    for (int32_t i = 0; i < req->topics_n; i++)
        if (req->topics[i].name.n == 0 && memcmp(req->topics[i].topic_id, no_id, sizeof no_id) != 0)
            req->topics[i].name = SLICE_NULL;
}

static void metadata_begin(struct broker *b, struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    if (metadata_is_all(row)) {
        metadata_answer(b, row);
        return;
    }
    metadata_drop_empty_names(row->request);
    struct metadata_work *work = arena_alloc(&row->arena, sizeof *work);
    work->error = arena_zalloc(&row->arena, (size_t)req->topics_n + 1, sizeof *work->error);
    row->work = work;
    row->left = 1; /* for this function */
    int32_t asked = 0;
    for (int32_t i = 0; i < req->topics_n && asked < BROKER_ADMIN_TOPICS_MAX; i++) {
        if (!metadata_may_create(b, row, req->topics[i].name))
            continue;
        int16_t refused = 0;
        struct slice name = req->topics[i].name;
        bool is_offered = requests_offered(b, row, name);
        if (!is_offered && !view_ladder_is_wanted(b->view, name))
            refused = access_create_refused(b, row, req->topics[i].name);
        /* Who used a topic that is deleted has rights on its name: it is told that it is gone. */
        if (refused && !view_topic_kept(b->view, req->topics[i].name))
            work->error[i] = refused;
        if (refused)
            continue;
        if (site_accepts_writes(&b->view->site) &&
            catalogue_ask(
                b, is_offered ? topic_request_for_group(b, name) : metadata_create_request(b, name),
                row, (uint32_t)i, metadata_created)) {
            row->left++;
            asked++;
        } else {
            work->error[i] = WIRE_E_LEADER_NOT_AVAILABLE;
        }
    }
    if (asked)
        row_set_deadline(b, row, BROKER_AUTO_CREATE_WAIT_MS);
    if (--row->left == 0)
        metadata_answer(b, row);
}

/* The catalogue is slow: the client asks again. */
static void metadata_expire(struct broker *b, struct request_row *row)
{
    const struct wire_metadata_request *req = row->request;
    struct metadata_work *work = row->work;
    catalogue_row_gone(b, row);
    for (int32_t i = 0; i < req->topics_n; i++)
        if (!work->error[i] && metadata_may_create(b, row, req->topics[i].name))
            work->error[i] = WIRE_E_LEADER_NOT_AVAILABLE;
    metadata_answer(b, row);
}

const struct handler handler_metadata = {
    .begin = metadata_begin,
    .expire = metadata_expire,
};
