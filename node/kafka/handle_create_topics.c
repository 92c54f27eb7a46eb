/* CreateTopics (19): topics without contract, where governance is off. Elsewhere the answer is 44
 * with the command that registers a contract. */
#include "broker/sessions/nodes.h"
#include "catalogue/view_defaults.h"
#include "kafka/access/checks.h"
#include "kafka/admin.h"
#include "kafka/configs.h"
#include "kafka/handlers.h"
#include "kafka/metadata/metadata.h"
#include "kafka/partition_requests.h"

static bool create_is_repeated(const struct wire_create_topics_request *req, int32_t i)
{
    for (int32_t k = 0; k < req->topics_n; k++)
        if (k != i && slice_eq(req->topics[k].name, req->topics[i].name))
            return true;
    return false;
}

/* An assignment by hand: which nodes it names is the catalogue's to judge. */
static int16_t create_check_assignment(const struct broker *b,
                                       const struct wire_create_topics_request_topic *t,
                                       struct arena *a, const char **message)
{
    bool *named = arena_zalloc(a, (size_t)t->assignments_n, sizeof *named);
    if (t->num_partitions != -1 || t->replication_factor != -1) {
        *message = "with a manual assignment, partitions and replication factor must be -1";
        return WIRE_E_INVALID_REQUEST;
    }
    for (int32_t i = 0; i < t->assignments_n; i++) {
        const struct wire_create_topics_request_assignment *as = &t->assignments[i];
        int32_t index = as->partition_index;
        if (index < 0 || index >= t->assignments_n || named[index]) {
            *message = "an assignment must list the partitions 0, 1, 2, ..., each once";
            return WIRE_E_INVALID_REPLICA_ASSIGNMENT;
        }
        if (as->broker_ids_n < 1 || (size_t)as->broker_ids_n > b->view->nodes_n) {
            *message = arena_printf(a, "partition %d: an assignment must list 1 to %zu nodes",
                                    index, b->view->nodes_n);
            return WIRE_E_INVALID_REPLICA_ASSIGNMENT;
        }
        named[index] = true;
    }
    return 0;
}

static int16_t create_check(const struct broker *b, const struct request_row *row, int32_t i,
                            struct arena *a, const char **message)
{
    const struct wire_create_topics_request *req = row->request;
    const struct wire_create_topics_request_topic *t = &req->topics[i];
    if (create_is_repeated(req, i)) {
        *message = "the topic is named twice in this request";
        return WIRE_E_INVALID_REQUEST;
    }
    if (!topic_name_valid(t->name)) {
        *message = "a topic name has 1 to 249 characters of a-z A-Z 0-9 . _ -";
        return WIRE_E_INVALID_TOPIC_EXCEPTION;
    }
    if (topic_by_name(b, t->name)) {
        *message = arena_printf(a, "topic %.*s exists", SLICE_FMT(t->name));
        return WIRE_E_TOPIC_ALREADY_EXISTS;
    }
    if (topic_admin_refused(b, t->name, policy_advice(t->name), a, message))
        return WIRE_E_POLICY_VIOLATION;
    if (t->assignments_n > 0)
        return create_check_assignment(b, t, a, message);
    if (t->num_partitions == 0 || t->num_partitions < -1 ||
        t->num_partitions > BROKER_TOPIC_PARTITIONS_MAX) {
        *message = arena_printf(a, "partitions: 1 to %d, or -1 for the default",
                                (int)BROKER_TOPIC_PARTITIONS_MAX);
        return WIRE_E_INVALID_PARTITIONS;
    }
    size_t nodes = nodes_members(b);
    if (t->replication_factor == 0 || t->replication_factor < -1 ||
        (t->replication_factor > 0 && (size_t)t->replication_factor > nodes)) {
        *message = arena_printf(a, "replication factor %d, but the cluster has %zu node%s",
                                t->replication_factor, nodes, nodes == 1 ? "" : "s");
        return WIRE_E_INVALID_REPLICATION_FACTOR;
    }
    return 0;
}

static int32_t create_partitions_wanted(const struct broker *b,
                                        const struct wire_create_topics_request_topic *t)
{
    if (t->assignments_n > 0)
        return t->assignments_n;
    return t->num_partitions > 0
               ? t->num_partitions
               : view_default_count(b->view, t->name, "partitions", b->config.default_partitions);
}

static int32_t create_replicas_wanted(const struct broker *b,
                                      const struct wire_create_topics_request_topic *t)
{
    if (t->assignments_n > 0)
        return t->assignments[0].broker_ids_n;
    int32_t asked = t->replication_factor > 0
                        ? t->replication_factor
                        : view_default_count(b->view, t->name, "replicas", default_replicas(b));
    return view_replicas_for(b->view, t->name, asked);
}

/* What the catalogue is asked for partition `index`. */
void request_place(struct request *r, struct request_partition *out, int32_t index,
                   const int32_t *node, int32_t n)
{
    *out = (struct request_partition){
        .partition = index,
        .replica = (const void *)arena_copy(&r->arena, slice_of(node, (size_t)n * sizeof *node)).p,
        .replicas_n = n,
    };
}

static void create_place(struct request *r, const struct wire_create_topics_request_topic *t)
{
    struct request_partition *place =
        arena_zalloc(&r->arena, (size_t)t->assignments_n, sizeof *place);
    for (int32_t k = 0; k < t->assignments_n; k++) {
        const struct wire_create_topics_request_assignment *as = &t->assignments[k];
        request_place(r, &place[as->partition_index], as->partition_index, as->broker_ids,
                      as->broker_ids_n);
    }
    r->topic.assignment = place;
    r->topic.assignments_n = (size_t)t->assignments_n;
    r->topic.replicas = place[0].replicas_n;
}

static struct request *create_request(const struct broker *b, const struct request_row *row,
                                      int32_t i)
{
    const struct wire_create_topics_request *req = row->request;
    const struct wire_create_topics_request_topic *t = &req->topics[i];
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = arena_copy(&r->arena, t->name);
    r->topic.partitions = create_partitions_wanted(b, t);
    r->topic.replicas = create_replicas_wanted(b, t);
    r->topic.leaves_replicas = t->assignments_n <= 0 && t->replication_factor <= 0 &&
                               default_replicas_may_grow(b, t->name);
    r->dry_run = req->validate_only;
    struct view_config *config = arena_alloc(&r->arena, (size_t)t->configs_n * sizeof *config);
    for (int32_t k = 0; k < t->configs_n; k++) {
        config[k].name = arena_copy(&r->arena, t->configs[k].name);
        config[k].value =
            t->configs[k].value.p ? arena_copy(&r->arena, t->configs[k].value) : SLICE_NULL;
    }
    r->topic.config = config;
    r->topic.config_n = (size_t)t->configs_n;
    if (t->assignments_n > 0)
        create_place(r, t);
    return r;
}

/* What validate_only would have made: the settings that matter, and those that were given. */
static struct view_topic create_preview(struct request_row *row,
                                        const struct wire_create_topics_request_topic *in)
{
    struct view_topic t = {.name = in->name};
    struct view_config *config = arena_alloc(&row->arena, (size_t)in->configs_n * sizeof *config);
    config_defaults(&t);
    for (int32_t i = 0; i < in->configs_n; i++) {
        struct view_config given = {in->configs[i].name, in->configs[i].value};
        struct err err = {0};
        if (config_read(&given, &row->arena, &config[t.config_n], &err) || !given.value.p)
            continue;
        config_apply(&config[t.config_n++], &t);
    }
    t.config = config;
    return t;
}

static void create_describe(struct broker *b, struct request_row *row,
                            const struct wire_create_topics_request_topic *in,
                            struct wire_create_topics_response_topic *o)
{
    const struct wire_create_topics_request *req = row->request;
    const struct topic_row *made = topic_by_name(b, o->name);
    struct view_topic preview;
    const struct view_topic *t = made ? made->view : NULL;
    if (req->validate_only) {
        preview = create_preview(row, in);
        t = &preview;
        o->num_partitions = create_partitions_wanted(b, in);
        o->replication_factor = (int16_t)create_replicas_wanted(b, in);
        if (config_own_number(t, "min.insync.replicas") == 0)
            preview.min_insync_replicas = config_default_min_insync(b->view, o->replication_factor);
    } else if (t) {
        o->num_partitions = t->partitions_n;
        o->replication_factor = (int16_t)(t->partitions_n ? t->partition[0].replicas_n : -1);
    } else {
        return; /* deleted in the meantime */
    }
    size_t n = config_topic_count();
    o->configs = arena_alloc(&row->arena, n * sizeof *o->configs);
    for (size_t i = 0; i < n; i++) {
        struct config_entry e = config_topic_entry(b, t, i, &row->arena);
        if (!e.name)
            continue;
        struct wire_create_topics_response_config *c = &o->configs[o->configs_n++];
        *c = wire_create_topics_response_config_default;
        c->name = slice_str(e.name);
        c->value = slice_str(e.value);
        c->read_only = e.read_only;
        c->config_source = e.set ? CONFIG_OF_TOPIC : CONFIG_DEFAULT;
    }
}

static void create_topics_finish(struct broker *b, struct request_row *row)
{
    const struct wire_create_topics_request *req = row->request;
    const struct admin_work *work = row->work;
    struct wire_create_topics_response resp = wire_create_topics_response_default;
    resp.topics_n = req->topics_n;
    resp.topics = arena_alloc(&row->arena, (size_t)req->topics_n * sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        struct wire_create_topics_response_topic *o = &resp.topics[i];
        *o = wire_create_topics_response_topic_default;
        o->name = req->topics[i].name;
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
        memcpy(o->topic_id, work->item[i].id.bytes, sizeof o->topic_id);
        if (o->error_code)
            continue;
        o->topic_config_error_code =
            access_shows(b, row, (struct access_need){ACCESS_DESCRIBE_CONFIGS, ACCESS_TOPIC},
                         o->name)
                ? 0
                : WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        if (o->topic_config_error_code)
            continue;
        o->configs_n = 0; /* not null: it is known */
        create_describe(b, row, &req->topics[i], o);
    }
    row_answer(b, row, &resp);
}

static bool is_restored(const struct broker *b, const struct request_row *row, int32_t i)
{
    const struct wire_create_topics_request *req = row->request;
    return view_ladder_returns(b->view, req->topics[i].name) && req->topics[i].configs_n > 0;
}

/* Spring and Connect create their retry and dead-letter topics before they use them. The contract
 * decides everything about these, so only the name counts. A restore gives the saved settings. */
static bool create_for_group(struct broker *b, struct request_row *row, int32_t i)
{
    const struct wire_create_topics_request *req = row->request;
    struct slice name = req->topics[i].name;
    if (is_restored(b, row, i) || create_is_repeated(req, i) ||
        !topic_is_of_own_group(b, row, name))
        return false;
    if (topic_by_name(b, name)) {
        admin_settle(row, (uint32_t)i, WIRE_E_TOPIC_ALREADY_EXISTS,
                     arena_printf(&row->arena, "topic %.*s exists", SLICE_FMT(name)));
        return true;
    }
    struct request *r = topic_request_for_group(b, name);
    r->dry_run = req->validate_only;
    admin_ask(b, row, (uint32_t)i, r);
    return true;
}

static void create_topics_begin(struct broker *b, struct request_row *row)
{
    const struct wire_create_topics_request *req = row->request;
    struct admin_work *work = admin_begin(row, (uint32_t)req->topics_n, create_topics_finish);
    work->not_audited = req->validate_only;
    for (int32_t i = 0; i < req->topics_n; i++) {
        const char *message = NULL;
        work->item[i].name = req->topics[i].name;
        int16_t error = admin_check_number(req->topics_n, &message);
        if (!error && create_for_group(b, row, i))
            continue;
        if (!error) {
            error = access_create_refused(b, row, req->topics[i].name);
            if (error)
                message =
                    access_denial_text(b, row, (struct access_need){ACCESS_CREATE, ACCESS_TOPIC});
        }
        if (!error && connect_would_lose_dead_letters(b, row, req->topics[i].name)) {
            error = WIRE_E_POLICY_VIOLATION;
            message = connect_dead_letters_refusal(req->topics[i].name, &row->arena);
            unknown_topic_not_created(b, row, req->topics[i].name, message);
        }
        if (!error)
            error = create_check(b, row, i, &row->arena, &message);
        if (error)
            admin_settle(row, (uint32_t)i, error, message);
        else
            admin_ask(b, row, (uint32_t)i, create_request(b, row, i));
    }
    admin_wait(b, row, req->timeout_ms);
}

const struct handler handler_create_topics = {
    .begin = create_topics_begin,
    .expire = admin_expire,
};
