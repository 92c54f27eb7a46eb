/* Every request asks before it acts: made from the declarations in wire/api.def. Whoever lacks the
 * right is refused with Kafka's code, and nothing has changed; whoever has what is declared gets
 * through. */
#include "access/rules.h"
#include "broker/limits.h"
#include "harness/client.h"

#include "message_tools.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define NEED(operation, resource) {ACCESS_##operation, ACCESS_##resource},
#define ANYBODY                   {0, 0},
static const struct declaration {
    int16_t key;
    struct access_need need[4 + 1];
} declaration[] = {
#define API(key, NAME, sname, name, first, last, served, codec_first, codec_last, flexible, needs) \
    {key, {needs}},
#include "wire/api.def"
};

/* ---- who decides ---- */

static struct {
    bool refuses;            /* everything */
    const char *secret;      /* refuses this topic or group, whatever is asked */
    bool cluster;            /* refuses what concerns the cluster */
    bool create;             /* refuses to create topics by their names */
    struct access_need need; /* was this asked for? */
    bool asked;
    const struct access_rules *rules; /* these decide; NULL: the above */
} judge;

static bool decide(const struct access_question *q)
{
    assert_true(slice_eq_str(q->principal, "anonymous"));
    judge.asked |=
        q->need.operation == judge.need.operation && q->need.resource == judge.need.resource;
    if (judge.rules) {
        struct access_question by_rules = *q;
        by_rules.rules = judge.rules;
        return access_allows(&by_rules);
    }
    return !judge.refuses && !(judge.secret && slice_eq_str(q->name, judge.secret)) &&
           !(judge.cluster && q->need.resource == ACCESS_CLUSTER) &&
           !(judge.create && q->need.operation == ACCESS_CREATE &&
             q->need.resource == ACCESS_TOPIC);
}

static void allow_all(void)
{
    memset(&judge, 0, sizeof judge);
}

static void commit(struct world *w, uint64_t c, const char *group, const char *topic)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    find.key = slice_str(group);
    world_call(w, c, WIRE_FIND_COORDINATOR, 0, &find);
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic t = {slice_str(topic), &p, 1};
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    p.committed_offset = 1;
    req.group_id = slice_str(group);
    req.topics = &t;
    req.topics_n = 1;
    struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 7, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
}

static void open_transaction(struct world *w, uint64_t c)
{
    struct wire_init_producer_id_request init = {SLICE_LIT("t"), 60000, -1, -1};
    const struct wire_init_producer_id_response *r =
        world_call(w, c, WIRE_INIT_PRODUCER_ID, 0, &init);
    struct wire_add_partitions_to_txn_request_topic t = {SLICE_LIT("t"), &(int32_t){0}, 1};
    struct wire_add_partitions_to_txn_request add = {SLICE_LIT("t"), r->producer_id, 0, &t, 1};
    world_call(w, c, WIRE_ADD_PARTITIONS_TO_TXN, 0, &add);
}

static struct world *open_world(uint64_t seed)
{
    allow_all();
    struct world *w = world_new(&(struct world_options){.seed = seed,
                                                        .governance_off = true,
                                                        .auto_create = true,
                                                        .groups_partitions = 1,
                                                        .access = decide});
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "t", 1);
    assert_int_equal(client_produce_text(w, c, "t", 0, "x").error, 0);
    commit(w, c, "g", "t");
    open_transaction(w, c);
    return w;
}

/* ---- a request of any API that names what is there ---- */

struct sample {
    struct access_need need; /* which the request is to meet */
    int16_t version;
    int64_t time; /* of ListOffsets */
    struct slice topic;
    const uint8_t *topic_id; /* NULL: by name */
    struct slice records;
    struct arena *a;
};

/* Numbers that a request needs to have an effect. */
static int64_t number_for(const struct sample *x, const char *name)
{
    static const struct {
        const char *name;
        int64_t value;
    } known[] = {{"acks", -1},          {"offset", -1},      {"count", 2},
                 {"num_partitions", 1}, {"replicas", 1},     {"replication_factor", 1},
                 {"timeout_ms", 1000},  {"endpoint_type", 1}};
    if (!strcmp(name, "resource_type"))
        return x->need.resource == ACCESS_TOPIC ? 2 : x->need.resource == ACCESS_GROUP ? 32 : 4;
    if (!strcmp(name, "resource_types"))
        return 32; /* groups that have settings */
    if (!strcmp(name, "timestamp"))
        return x->time;
    if (!strcmp(name, "key_type"))
        return x->need.resource == ACCESS_TRANSACTIONAL_ID;
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (!strcmp(name, known[i].name))
            return known[i].value;
    return INT64_MIN; /* the default */
}

static struct slice text_for(const struct sample *x, const struct wire_struct *s, const char *name)
{
    if (strstr(s->name, "_config") && !strstr(name, "resource") && x->need.resource == ACCESS_GROUP)
        return !strcmp(name, "name") ? SLICE_LIT("consumer.session.timeout.ms")
                                     : SLICE_LIT("60000");
    if (strstr(s->name, "_config") && !strstr(name, "resource"))
        return !strcmp(name, "name") ? SLICE_LIT("retention.ms") : SLICE_LIT("86400000");
    if (strstr(name, "group") || (x->need.resource == ACCESS_GROUP && !strcmp(name, "key")))
        return SLICE_LIT("g");
    return x->topic;
}

static void fill(const struct sample *x, const struct wire_struct *s, uint8_t *out);

static void fill_value(const struct sample *x, const struct wire_struct *s,
                       const struct wire_field *f, uint8_t *out)
{
    bool given = !wire_field_nullable(f, x->version) || !strcmp(f->name, "value") ||
                 (!strcmp(f->name, "name") && !x->topic_id) ||
                 (x->need.resource == ACCESS_TRANSACTIONAL_ID && strstr(f->name, "transactional"));
    int64_t number = number_for(x, f->name);
    if (f->type == WIRE_TYPE_STRUCT) {
        fill(x, f->object(), out);
    } else if (f->type == WIRE_TYPE_RECORDS) {
        memcpy(out, &x->records, sizeof x->records);
    } else if (f->type == WIRE_TYPE_STRING) {
        struct slice text = given ? text_for(x, s, f->name) : SLICE_NULL;
        memcpy(out, &text, sizeof text);
    } else if (f->type == WIRE_TYPE_UUID && x->topic_id) {
        memcpy(out, x->topic_id, 16);
    } else if (f->type <= WIRE_TYPE_INT64 && number != INT64_MIN) {
        memcpy(out, &number, wire_type_size(f->type)); /* little end first */
    }
}

/* Defaults, names of what is there, and one element in each list. */
static void fill(const struct sample *x, const struct wire_struct *s, uint8_t *out)
{
    memcpy(out, s->dflt, s->size_bytes);
    for (size_t i = 0; i < s->fields_n; i++) {
        const struct wire_field *f = &s->field[i];
        if (!wire_field_has(f, x->version) || f->tag >= 0 || f->shape == WIRE_SHAPE_POINTER)
            continue;
        if (f->shape == WIRE_SHAPE_ONE) {
            fill_value(x, s, f, out + f->offset);
            continue;
        }
        int32_t n = 1;
        if (!strcmp(f->name, "assignments") || !strcmp(f->name, "configuration_keys") ||
            strstr(f->name, "_filter"))
            n = wire_field_nullable(f, x->version) ? -1 : 0;
        size_t size =
            f->type == WIRE_TYPE_STRUCT ? f->object()->size_bytes : wire_type_size(f->type);
        uint8_t *element = arena_zalloc(x->a, 1, size);
        fill_value(x, s, f, element);
        memcpy(out + f->offset, &element, sizeof element);
        memcpy(out + f->count_offset, &n, sizeof n);
    }
}

/* ---- asking ---- */

static void call(struct world *w, int16_t key, int16_t version, const void *request,
                 struct bytes *out)
{
    uint64_t c = world_connect(w);
    void *response = world_call(w, c, key, version, request);
    assert_non_null(response);
    message_dump(wire_describe(key, true), version, response, out);
    bytes_add_u8(out, 0);
    world_disconnect(w, c);
}

/* All that the requests could change. */
static void look(struct world *w, struct bytes *out)
{
    static const struct {
        int16_t key;
        int64_t time;
    } api[] = {{WIRE_METADATA, 0},      {WIRE_DESCRIBE_CONFIGS, 0},     {WIRE_DESCRIBE_GROUPS, 0},
               {WIRE_OFFSET_FETCH, 0},  {WIRE_LIST_GROUPS, 0},          {WIRE_LIST_OFFSETS, -1},
               {WIRE_LIST_OFFSETS, -2}, {WIRE_LIST_CONFIG_RESOURCES, 0}};
    bytes_clear(out);
    for (size_t i = 0; i < sizeof api / sizeof api[0]; i++) {
        struct sample x = {.need = {ACCESS_DESCRIBE, ACCESS_TOPIC},
                           .version = wire_api_find(api[i].key)->last,
                           .time = api[i].time,
                           .topic = SLICE_LIT("t"),
                           .a = world_arena(w)};
        const struct wire_struct *s = wire_describe(api[i].key, false);
        void *request = arena_alloc(x.a, s->size_bytes);
        fill(&x, s, request);
        if (api[i].key == WIRE_METADATA)
            ((struct wire_metadata_request *)request)->topics_n = -1; /* all */
        call(w, api[i].key, x.version, request, out);
    }
}

static bool tells_refusal(const struct bytes *answer)
{
    static const char *const code[] = {"error_code=29", "error_code=30", "error_code=31",
                                       "error_code=53"};
    for (size_t i = 0; i < sizeof code / sizeof code[0]; i++)
        if (strstr((const char *)answer->p, code[i]))
            return true;
    return false;
}

/* Instead of refusing them. */
static bool leaves_out(int16_t key)
{
    return key == WIRE_LIST_GROUPS || key == WIRE_LIST_TRANSACTIONS;
}

/* Would this request change what `look` sees? */
static bool is_to_change(int16_t key, struct access_need need)
{
    return (need.resource == ACCESS_TOPIC || need.resource == ACCESS_GROUP) &&
           key != WIRE_INIT_PRODUCER_ID && key != WIRE_ADD_PARTITIONS_TO_TXN &&
           (need.operation == ACCESS_WRITE || need.operation == ACCESS_CREATE ||
            need.operation == ACCESS_DELETE || need.operation == ACCESS_ALTER ||
            need.operation == ACCESS_ALTER_CONFIGS);
}

/* What people do, and not each producer or consumer. */
static bool is_a_change(int16_t key)
{
    static const char *const verb[] = {"Create", "Delete", "Alter",
                                       "Elect",  "Update", "Unregister"};
    for (size_t i = 0; i < sizeof verb / sizeof verb[0]; i++)
        if (strstr(wire_api_find(key)->name, verb[i]))
            return true;
    return key == WIRE_WRITE_TXN_MARKERS; /* an administrator aborts a transaction */
}

static bool is_audited(const struct world *w, const struct wire_api *api)
{
    const struct world_rejection *r;
    for (size_t n = world_rejections(w, &r); n--; r++)
        if (r->request && !strcmp(r->request, api->name) && !strcmp(r->principal, "anonymous"))
            return true;
    return false;
}

static int wrong;

static int complain(const struct wire_api *api, const char *what, const struct bytes *answer)
{
    print_error("%s %s:%s\n", api->name, what, answer ? (char *)answer->p : "");
    return 1;
}

/* By nobody's right; without one for the cluster, where another may do instead; with all rights. */
static void try_need(int16_t key, struct access_need need)
{
    const struct wire_api *api = wire_api_find(key);
    const struct wire_struct *s = wire_describe(key, false);
    struct world *w = open_world(1);
    struct bytes before = {0}, after = {0}, answer = {0}, batch = {0};
    struct client_producer none = CLIENT_PRODUCER_NONE;
    client_batch(w, &none, &(struct client_record){.value = SLICE_LIT("y")}, 1, &batch);
    struct sample x = {.need = need,
                       .version = key <= WIRE_FETCH ? 12 : api->last, /* 13: ids, no names */
                       .topic = need.operation == ACCESS_CREATE || key == WIRE_CREATE_TOPICS
                                    ? SLICE_LIT("new")
                                    : SLICE_LIT("t"),
                       .records = bytes_slice(&batch),
                       .a = world_arena(w)};
    const struct view *view = world_view(w);
    struct topic_id id = view_topic_by_name(view, SLICE_LIT("t"))->id;
    view_unref(view);
    if (key == WIRE_DELETE_TOPICS && need.operation == ACCESS_DESCRIBE)
        x.topic_id = id.bytes;
    void *request = arena_alloc(x.a, s->size_bytes);
    fill(&x, s, request);
    look(w, &before);

    judge.need = need;
    judge.asked = false;
    judge.refuses = true;
    call(w, key, x.version, request, &answer);
    judge.refuses = false;
    if (is_audited(w, api) != is_a_change(key))
        wrong += complain(api, "is in the audit log, or is not, against its kind", NULL);
    if (!tells_refusal(&answer) && !leaves_out(key))
        wrong += complain(api, "does not refuse who may not", &answer);
    look(w, &after);
    if (!slice_eq(bytes_slice(&before), bytes_slice(&after)))
        wrong += complain(api, "was refused, and has changed something", NULL);

    judge.create = need.operation == ACCESS_CREATE;
    judge.cluster = !judge.create;
    call(w, key, x.version, request, &answer);
    judge.cluster = judge.create = false;
    bytes_clear(&answer);
    call(w, key, x.version, request, &answer);
    if (tells_refusal(&answer))
        wrong += complain(api, "refuses who may", &answer);
    if (!judge.asked)
        wrong += complain(api, "does not ask for what it declares", &answer);
    look(w, &after);
    if (is_to_change(key, need) && slice_eq(bytes_slice(&before), bytes_slice(&after)))
        wrong += complain(api, "changes nothing, so this proves nothing", &answer);
    bytes_free(&before);
    bytes_free(&after);
    bytes_free(&answer);
    bytes_free(&batch);
    world_free(w);
}

/* Share requests need a group, a member and a session: tests/unit/broker/test_share_records.c. */
static bool is_tried(int16_t key)
{
    return !wire_api_is_private(key) && !strstr(wire_api_find(key)->name, "Share");
}

static void test_every_row(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof declaration / sizeof declaration[0]; i++)
        for (const struct access_need *need = declaration[i].need; need->operation; need++)
            if (is_tried(declaration[i].key))
                try_need(declaration[i].key, *need);
    assert_int_equal(wrong, 0);
}

/* ---- by real rules ---- */

/* A grant of what the request declares, and nothing else; need NULL: of nothing. */
static struct access_rules *rules_for(const struct access_need *need)
{
    struct bytes json = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    bytes_add_str(&json, "{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"anonymous\"],"
                         "\"topics\":[\"*\"],\"groups\":[\"*\"],\"transactional_ids\":[\"*\"],"
                         "\"cluster\":true,\"operations\":[");
    uint32_t given = 0;
    for (; need && need->operation; need++) {
        if (!(given >> need->operation & 1))
            bytes_printf(&json, "%s\"%s\"", given ? "," : "",
                         access_operation_name(need->operation));
        given |= 1u << need->operation;
        if (need->resource == ACCESS_SECRET && !(given >> ACCESS_ALTER & 1)) {
            bytes_add_str(&json, ",\"alter\"");
            given |= 1u << ACCESS_ALTER;
        }
    }
    bytes_add_str(&json, "]}");
    struct access_builder *b = access_begin(NULL);
    struct document *d = NULL;
    if (given) {
        assert_int_equal(json_parse(&doc, bytes_slice(&json), NULL, NULL), 0);
        d = document_parse(&doc, 0, &errors);
        assert_non_null(d);
        access_add(b, d);
    }
    struct access_rules *rules = access_end(b);
    document_free(d);
    json_free(&doc);
    bytes_free(&json);
    return rules;
}

/* Without a grant nothing is done; with one of what is declared everything. */
static void try_rules(const struct declaration *d)
{
    const struct wire_api *api = wire_api_find(d->key);
    const struct wire_struct *s = wire_describe(d->key, false);
    struct world *w = open_world(3);
    struct bytes before = {0}, after = {0}, answer = {0}, batch = {0};
    struct client_producer none = CLIENT_PRODUCER_NONE;
    client_batch(w, &none, &(struct client_record){.value = SLICE_LIT("y")}, 1, &batch);
    struct sample x = {.need = d->need[0],
                       .version = d->key <= WIRE_FETCH ? 12 : api->last,
                       .topic = d->key == WIRE_CREATE_TOPICS ? SLICE_LIT("new") : SLICE_LIT("t"),
                       .records = bytes_slice(&batch),
                       .a = world_arena(w)};
    void *request = arena_alloc(x.a, s->size_bytes);
    struct access_rules *nothing = rules_for(NULL), *all = rules_for(d->need);
    fill(&x, s, request);
    look(w, &before);
    judge.rules = nothing;
    call(w, d->key, x.version, request, &answer);
    judge.rules = NULL;
    if (!tells_refusal(&answer) && !leaves_out(d->key))
        wrong += complain(api, "does not refuse by real rules", &answer);
    look(w, &after);
    if (!slice_eq(bytes_slice(&before), bytes_slice(&after)))
        wrong += complain(api, "was refused by real rules, and has changed something", NULL);
    judge.rules = all;
    bytes_clear(&answer);
    call(w, d->key, x.version, request, &answer);
    judge.rules = NULL;
    if (tells_refusal(&answer))
        wrong += complain(api, "refuses who has a grant", &answer);
    access_unref(nothing);
    access_unref(all);
    bytes_free(&before);
    bytes_free(&after);
    bytes_free(&answer);
    bytes_free(&batch);
    world_free(w);
}

static void test_real_rules(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof declaration / sizeof declaration[0]; i++)
        if (declaration[i].need[0].operation && is_tried(declaration[i].key))
            try_rules(&declaration[i]);
    assert_int_equal(wrong, 0);
}

/* Who asks for all gets what he may know of; who names the rest is refused that alone. */
static void test_left_out(void **state)
{
    (void)state;
    struct world *w = open_world(2);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "secret", 1);
    commit(w, c, "g", "secret");
    commit(w, c, "secret", "t");
    judge.secret = "secret";
    judge.cluster = true;

    struct wire_metadata_request all = wire_metadata_request_default;
    all.topics_n = -1;
    all.include_cluster_authorized_operations = all.include_topic_authorized_operations = true;
    struct wire_metadata_response *m = world_call(w, c, WIRE_METADATA, 9, &all);
    assert_int_equal(m->cluster_authorized_operations, 0);
    assert_int_equal(m->topics_n, 2); /* t and __consumer_offsets */
    for (int32_t i = 0; i < m->topics_n; i++) {
        assert_false(slice_eq_str(m->topics[i].name, "secret"));
        assert_true(m->topics[i].topic_authorized_operations & 1 << ACCESS_DESCRIBE);
    }
    struct wire_metadata_request_topic named[2] = {{.name = SLICE_LIT("secret")},
                                                   {.name = SLICE_LIT("t")}};
    all.topics = named;
    all.topics_n = 2;
    m = world_call(w, c, WIRE_METADATA, 12, &all);
    assert_int_equal(m->topics[0].error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(m->topics[0].partitions_n, 0);
    assert_int_equal(m->topics[1].error_code, 0);

    struct wire_describe_topic_partitions_request pages =
        wire_describe_topic_partitions_request_default;
    struct wire_describe_topic_partitions_response *d =
        world_call(w, c, WIRE_DESCRIBE_TOPIC_PARTITIONS, 0, &pages);
    assert_int_equal(d->topics_n, 2);

    struct wire_list_groups_request list = wire_list_groups_request_default;
    struct wire_list_groups_response *l = world_call(w, c, WIRE_LIST_GROUPS, 5, &list);
    assert_int_equal(l->groups_n, 1);
    assert_true(slice_eq_str(l->groups[0].group_id, "g"));

    struct wire_offset_fetch_request offsets = wire_offset_fetch_request_default;
    offsets.group_id = SLICE_LIT("g");
    offsets.topics_n = -1;
    struct wire_offset_fetch_response *o = world_call(w, c, WIRE_OFFSET_FETCH, 7, &offsets);
    assert_int_equal(o->topics_n, 1);
    assert_true(slice_eq_str(o->topics[0].name, "t"));
    int32_t zero = 0;
    struct wire_offset_fetch_request_topic topic = {SLICE_LIT("secret"), &zero, 1};
    offsets.topics = &topic;
    offsets.topics_n = 1;
    o = world_call(w, c, WIRE_OFFSET_FETCH, 7, &offsets);
    assert_int_equal(o->topics[0].partitions[0].error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(o->topics[0].partitions[0].committed_offset, -1);
    world_free(w);
}

/* Each thing is named, up to a limit; what only validates, or is not there, is no refusal. */
static void test_refusals_are_named_and_bounded(void **state)
{
    (void)state;
    enum { MANY = 100 };
    struct world *w = open_world(4);
    uint64_t c = world_connect(w);
    const struct world_rejection *r;
    struct slice name[MANY];
    for (int i = 0; i < MANY; i++)
        name[i] = slice_str(arena_printf(world_arena(w), "t%d", i));
    struct wire_delete_topics_request gone = {.topic_names = name, .topic_names_n = MANY};
    world_call(w, c, WIRE_DELETE_TOPICS, 5, &gone);
    judge.refuses = true;
    struct wire_create_topics_request_topic topic = wire_create_topics_request_topic_default;
    struct wire_create_topics_request make = {
        .topics = &topic, .topics_n = 1, .validate_only = true};
    topic.name = name[0];
    world_call(w, c, WIRE_CREATE_TOPICS, 5, &make);
    assert_int_equal(world_rejections(w, &r), 0);
    world_call(w, c, WIRE_DELETE_TOPICS, 5, &gone);
    assert_int_equal(world_rejections(w, &r), BROKER_REFUSALS_AUDITED + 1);
    assert_string_equal(r[1].topic, "Topic/t1");
    assert_int_equal(r[1].error, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_string_equal(r[BROKER_REFUSALS_AUDITED].topic, "");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_row),
        cmocka_unit_test(test_real_rules),
        cmocka_unit_test(test_left_out),
        cmocka_unit_test(test_refusals_are_named_and_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
