/* The checks, over a real catalogue and reports that are written by hand; and acceptances. */
#include "../catalogue/help.h"

#include "base/mem.h"
#include "base/uri_secrets.h"
#include "catalogue/facts.h"
#include "doctor/examine.h"
#include "doctor/node_report.h"
#include "policy/partitioner.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define DAY_MS INT64_C(86400000)
enum { REPORTS_MAX = 3 };

struct fixture {
    struct world world;
    struct bytes report[REPORTS_MAX], text;
    struct examination_memory memory;
    struct flows *flows;
};

static int open_fixture(void **state)
{
    struct fixture *c = *state = MEM_NEW(struct fixture);
    world_open(&c->world);
    catalogue_allow_level(c->world.a, NULL, 0);
    catalogue_allow_level(c->world.b, NULL, 0);
    world_must(&c->world, "[" TEAM("t") "]", true);
    c->flows = flows_new(1, FLOWS_MAX, c->world.now_ms);
    return 0;
}

static int close_fixture(void **state)
{
    struct fixture *c = *state;
    for (size_t i = 0; i < REPORTS_MAX; i++)
        bytes_free(&c->report[i]);
    bytes_free(&c->text);
    examination_memory_free(&c->memory);
    flows_free(c->flows);
    world_close(&c->world);
    mem_free(c);
    return 0;
}

/* The entries of a finding that are not accepted, as "name(cause) ", or else their details. */
static const char *examine_for(struct fixture *c, const char *code, bool details)
{
    struct examined_node node[REPORTS_MAX] = {0};
    struct arena arena;
    arena_init(&arena, 0);
    struct examination e = {.view = catalogue_view(c->world.a),
                            .now_ms = c->world.now_ms,
                            .node = node,
                            .arena = &arena,
                            .memory = &c->memory};
    for (; e.nodes_n < REPORTS_MAX && c->report[e.nodes_n].n > 0; e.nodes_n++) {
        node[e.nodes_n].id = (int32_t)e.nodes_n + 1;
        assert_int_equal(
            json_parse(&node[e.nodes_n].report, bytes_slice(&c->report[e.nodes_n]), NULL, NULL), 0);
    }
    assert_non_null(finding_by_code(slice_str(code)));
    examine(&e);
    bytes_clear(&c->text);
    for (size_t i = 0; i < e.n; i++) {
        const struct finding_entry *f = &e.entry[i];
        if (strcmp(f->row->code, code) != 0 || f->acceptance)
            continue;
        bytes_add_slice(&c->text, details ? slice_str(f->detail) : f->name);
        if (!details && f->cause.n > 0)
            bytes_printf(&c->text, "(%.*s)", SLICE_FMT(f->cause));
        bytes_add_u8(&c->text, ' ');
    }
    for (size_t i = 0; i < e.nodes_n; i++)
        json_free(&node[i].report);
    view_unref(e.view);
    examination_free(&e);
    arena_free(&arena);
    return bytes_cstr(&c->text);
}

#define assert_entries(c, code, expected) assert_string_equal(examine_for(c, code, false), expected)
#define assert_details(c, code, expected) assert_string_equal(examine_for(c, code, true), expected)

static enum err_code finish(struct result r)
{
    enum err_code code = r.code;
    result_free(&r);
    return code;
}

static enum err_code accept_finding(struct fixture *c, const char *key, const char *cause)
{
    struct request *r = world_request(&c->world, REQUEST_FINDING_ACCEPT);
    struct view_config *value = arena_zalloc(&r->arena, 1, sizeof *value);
    value->name = slice_str(cause);
    r->name = request_text(r, key);
    r->reason = SLICE_LIT("intended");
    r->audit = (struct request_audit){value, cause ? 1 : 0};
    return finish(world_do(&c->world, r));
}

static void register_in_rack(struct fixture *c, int32_t id, const char *rack)
{
    struct request *r = world_request(&c->world, REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = id,
                                              .kafka_host = SLICE_LIT("localhost"),
                                              .kafka_port = 9092,
                                              .raft_id = 70 + (uint64_t)id,
                                              .state = SLICE_LIT("active"),
                                              .role = SLICE_LIT("voter"),
                                              .rack = slice_str(rack)};
    r->registration.clean = true;
    assert_int_equal(finish(world_do(&c->world, r)), ERR_OK);
}

#define POLICY(rules) "[{\"kind\":\"Policy\",\"name\":\"root\"," rules "}]"

static void an_acceptance_covers_one_object_and_its_causes(void **state)
{
    struct fixture *c = *state;
    struct world *w = &c->world;
    world_must(w, "[" BYTES_TOPIC("a", "") "," BYTES_TOPIC("ab", "") "]", true);
    assert_entries(c, "policy.violated", "");
    world_must(w, POLICY("\"replicas\":{\"min\":3}"), true);
    assert_entries(c, "policy.violated",
                   "a(policy.replicas /replicas) ab(policy.replicas /replicas) ");
    assert_int_equal(accept_finding(c, "policy.violated Topic/a", "policy.replicas /replicas"),
                     ERR_OK);
    assert_non_null(strstr(w->audit_line, "finding.accept"));
    assert_entries(c, "policy.violated", "ab(policy.replicas /replicas) ");

    assert_int_equal(accept_finding(c, "policy.violated Topic/ab", NULL), ERR_OK);
    world_must(w, POLICY("\"replicas\":{\"min\":3},\"min_insync_replicas\":{\"min\":2}"), true);
    assert_entries(c, "policy.violated", "a(policy.min-insync /min_insync_replicas) ");
    assert_int_equal(
        accept_finding(c, "policy.violated Topic/a", "policy.min-insync /min_insync_replicas"),
        ERR_OK);
    assert_entries(c, "policy.violated", "");

    struct request *r = world_request(w, REQUEST_FINDING_REVOKE);
    r->name = SLICE_LIT("policy.violated Topic/ab");
    assert_int_equal(finish(world_do(w, r)), ERR_OK);
    assert_entries(c, "policy.violated",
                   "ab(policy.min-insync /min_insync_replicas) ab(policy.replicas /replicas) ");
}

#define OPEN_PRODUCER                                                                              \
    "{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\",\"topics\":[\"a\"],\"principals\":["     \
    "\"anonymous\"]}"

static void acceptances_end_with_their_objects(void **state)
{
    static const char documents[] = "[" JSON_TOPIC("a", "{}", "") "," OPEN_PRODUCER "]";
    struct fixture *c = *state;
    assert_int_equal(accept_finding(c, "contract.weak Topic/a", NULL), ERR_NOT_FOUND);
    for (int round = 0; round < 2; round++) {
        /* With a grace period, the topic is kept under another name. */
        world_must(&c->world,
                   round == 0 ? POLICY("\"deletion\":{\"grace\":\"0s\"}")
                              : POLICY("\"deletion\":{\"grace\":\"1h\"}"),
                   true);
        world_must(&c->world, documents, true);
        assert_non_null(strstr(examine_for(c, "contract.weak", true), "accepts any value"));
        assert_entries(c, "producer.anonymous", "p ");
        assert_int_equal(accept_finding(c, "contract.weak Topic/a", NULL), ERR_OK);
        assert_int_equal(accept_finding(c, "producer.anonymous Producer/p", NULL), ERR_OK);
        assert_entries(c, "contract.weak", "");
        assert_entries(c, "producer.anonymous", "");
        assert_int_equal(finish(world_delete(&c->world, DOCUMENT_PRODUCER, "p", "")), ERR_OK);
        assert_int_equal(finish(world_delete(&c->world, DOCUMENT_TOPIC, "a", "loses-records")),
                         ERR_OK);
        const struct view *v = catalogue_view(c->world.a);
        assert_null(view_acceptance_of(v, SLICE_LIT("contract.weak Topic/a")));
        view_unref(v);
    }
}

static void acceptances_are_limited(void **state)
{
    struct fixture *c = *state;
    struct facts facts = {0};
    struct arena arena;
    assert_int_equal(accept_finding(c, "no key", NULL), ERR_INVALID);
    char *cause = mem_zalloc(ACCEPTANCE_MAX_BYTES + 1, 1);
    memset(cause, 'x', ACCEPTANCE_MAX_BYTES);
    assert_int_equal(accept_finding(c, "group.reads-retries Group/g", cause), ERR_LIMIT);
    mem_free(cause);
    assert_int_equal(accept_finding(c, "group.reads-retries Group/first", NULL), ERR_OK);
    arena_init(&arena, 0);
    for (int i = 1; i < ACCEPTANCES_MAX; i++) {
        struct slice key = slice_str(arena_printf(&arena, "group.reads-retries Group/g%d", i));
        struct row row;
        acceptance_write_row(&(struct view_acceptance){.key = key}, &arena, &row);
        facts_put_any(&facts, &row);
    }
    world_commit(&c->world, &facts);
    assert_int_equal(accept_finding(c, "group.reads-retries Group/last", NULL), ERR_LIMIT);
    assert_int_equal(accept_finding(c, "group.reads-retries Group/first", NULL), ERR_OK);
    facts_free(&facts);
    arena_free(&arena);
}

static void a_corrected_contract_is_examined_again(void **state)
{
    struct fixture *c = *state;
    world_must(&c->world, POLICY("\"defaults\":{\"value\":{\"compatibility\":\"NONE\"}}"), true);
    world_must(&c->world, "[" JSON_TOPIC("a", "{}", "") "]", true);
    assert_string_not_equal(examine_for(c, "contract.weak", false), "");
    world_must(&c->world, "[" JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]", true);
    assert_entries(c, "contract.weak", "");
    world_must(&c->world, POLICY("\"prefix\":\"\""), true); /* the topic keeps its level */
    assert_entries(c, "contract.weak", "a(value.compatibility) ");
    assert_non_null(strstr(examine_for(c, "contract.weak", true), "value: {compatibility: FULL}"));
}

static void racks_and_replicas(void **state)
{
    struct fixture *c = *state;
    world_must(&c->world, "[" BYTES_TOPIC("one", "") "]", true);
    assert_entries(c, "votes.few", "cluster ");
    assert_entries(c, "replicas.one", "");
    register_in_rack(c, 1, "a");
    register_in_rack(c, 2, "a");
    world_must(&c->world, "[" BYTES_TOPIC("two", ",\"replicas\":2") "]", true);
    register_in_rack(c, 3, "b");
    world_must(&c->world, "[" BYTES_TOPIC("three", ",\"replicas\":3") "]", true);
    assert_entries(c, "votes.few", "");
    assert_entries(c, "replicas.one", "one ");
    assert_details(c, "replicas.one",
                   "has one replica in a cluster of 3 nodes; set \"replicas: 3\" in the contract ");
    assert_entries(c, "replicas.one-rack", "two ");
    assert_details(c, "votes.one-rack", "2 of 3 voters are in the rack a ");
    register_in_rack(c, 2, "c");
    assert_entries(c, "replicas.one-rack", "");
    assert_entries(c, "votes.one-rack", "");
}

static void reports_of_nodes_are_compared(void **state)
{
    struct fixture *c = *state;
    for (int i = 0; i < REPORTS_MAX; i++)
        bytes_printf(
            &c->report[i],
            "{\"settings\":[{\"name\":\"memory\",\"value\":\"%dMiB\",\"is_common\":true},"
            "{\"name\":\"node\",\"value\":\"%d\"},7],\"listeners\":{},\"flows\":\"?\","
            "\"expiries\":[{\"kind\":\"node\",\"end_ms\":%lld},"
            "{\"kind\":\"authority\",\"end_ms\":%lld}],"
            "\"limits\":[{\"name\":\"topics\",\"used\":17000,\"most\":20000,\"is_near\":true,"
            "\"left_ms\":%lld,\"observed_ms\":%lld},{\"name\":\"disk\",\"used\":1024,"
            "\"most\":2097152,\"is_soon\":%s,\"left_ms\":7200000,\"observed_ms\":600000}]}",
            i == 1 ? 64 : 128, i, (long long)c->world.now_ms + (i == 2 ? 3 : 300) * DAY_MS,
            (long long)c->world.now_ms + 60 * DAY_MS, i == 1 ? 9LL * DAY_MS : -1LL,
            i == 1 ? 2LL * DAY_MS : 1000LL, i == 0 ? "true" : "false");
    assert_details(c, "settings.differ", "128MiB on nodes 1, 3; 64MiB on node 2 ");
    assert_entries(c, "node-certificate.expires", "3 ");
    assert_entries(c, "authority.expires", "cluster ");
    assert_details(c, "limit.approaching",
                   "17000 of 20000 used; at the rate of the last 2 days, the limit is reached in "
                   "about 9 days ");
    assert_entries(c, "disk.filling", "1 ");
    assert_non_null(strstr(examine_for(c, "disk.filling", true), "in about 2 hours"));
}

static void count_flow(struct fixture *c, struct flow_id id, const char *topic,
                       struct flow_counts counts)
{
    const struct view *v = catalogue_view(c->world.a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(topic));
    struct json_writer w;
    assert_non_null(t);
    id.topic = t->name;
    id.topic_id = t->id.bytes;
    flows_count(c->flows, &id, counts, c->world.now_ms);
    bytes_clear(&c->report[0]);
    json_writer_init(&w, &c->report[0]);
    json_begin_object(&w);
    node_report_flows(&w, c->flows, v, c->world.now_ms);
    json_end_object(&w);
    view_unref(v);
}

static void count_group(struct fixture *c, const char *group, const char *topic)
{
    count_flow(c, (struct flow_id){.kind = FLOW_GROUP, .name = slice_str(group)}, topic,
               (struct flow_counts){0});
}

static void traffic_is_reported_while_it_is_recent(void **state)
{
    struct fixture *c = *state;
    struct flow_id writer = {.kind = FLOW_PRODUCER, .principal = SLICE_LIT("anonymous")};
    world_must(&c->world,
               "[" BYTES_TOPIC("a", ",\"mode\":\"quarantine\"") "," BYTES_TOPIC("b", "") "]", true);
    count_group(c, "sink", "a");
    count_group(c, "sink", "a.quarantine");
    count_group(c, "inspector", "a.quarantine");
    count_group(c, "billing", "a");
    assert_entries(c, "group.reads-quarantine", "sink(a.quarantine) ");
    count_flow(c, writer, "b", (struct flow_counts){.neighbours = 9});
    assert_entries(c, "writes.anonymous", "");
    writer.client_id = SLICE_LIT("another");
    count_flow(c, writer, "b", (struct flow_counts){.records = 1, .neighbours = 990});
    assert_entries(c, "writes.anonymous", "b ");
    assert_details(c, "producer.loses-records",
                   "999 valid records from anonymous rejected so far ");
    count_flow(c, writer, "a", (struct flow_counts){.neighbours = 1});
    assert_entries(c, "producer.loses-records", "a(anonymous) b(anonymous) ");
    world_must(&c->world, "[" BYTES_TOPIC("b", ",\"mode\":\"quarantine\"") "]", true);
    assert_entries(c, "producer.loses-records", "a(anonymous) ");
    c->world.now_ms += 2 * DAY_MS;
    assert_entries(c, "group.reads-quarantine", "");
    assert_entries(c, "writes.anonymous", "");
    assert_entries(c, "producer.loses-records", "");
}

static struct flow_counts misplaced_among(int32_t partitions_n, uint64_t records)
{
    struct key_layout layout = {.partitioner = PARTITIONER_CRC32, .partitions_n = partitions_n};
    return (struct flow_counts){.misplaced = records, .layout = key_layout_id(layout)};
}

static void misplaced_keys_count_under_the_present_layout(void **state)
{
#define KEYED_TOPIC(n)                                                                             \
    "[" BYTES_TOPIC("a", ",\"partitions\":" #n ",\"key\":{\"partitioner\":\"crc32\"}") "]"
    struct fixture *c = *state;
    struct flow_id writer = {
        .kind = FLOW_PRODUCER, .principal = SLICE_LIT("ada"), .client_id = SLICE_LIT("shop")};
    world_must(&c->world, KEYED_TOPIC(2), true);
    count_flow(c, writer, "a", misplaced_among(2, 7));
    assert_entries(c, "producer.misplaces-keys", "a(ada) ");
    world_must(&c->world, KEYED_TOPIC(3), true);
    assert_entries(c, "producer.misplaces-keys", "");
    count_flow(c, writer, "a", misplaced_among(3, 1));
    count_flow(c, writer, "a", misplaced_among(3, 1));
    assert_details(c, "producer.misplaces-keys",
                   "2 records from ada (client ID \"shop\") not partitioned by crc32 ");
    c->world.now_ms += 2 * DAY_MS;
    count_flow(c, writer, "a", (struct flow_counts){.records = 1});
    assert_entries(c, "producer.misplaces-keys", "");
}

static void add_key(struct fixture *c, const char *id, unsigned number, int64_t days)
{
    struct request *r = world_request(&c->world, REQUEST_KEY_ADD);
    r->name = SLICE_LIT("p");
    r->key =
        (struct producer_key){.id = slice_str(id), .not_after_ms = c->world.now_ms + days * DAY_MS};
    world_key_bytes(number, r->key.public_key);
    assert_int_equal(finish(world_do(&c->world, r)), ERR_OK);
}

static void a_key_with_a_successor_counts_only_while_it_signs(void **state)
{
    struct fixture *c = *state;
    world_must(&c->world, "[" BYTES_TOPIC("a", "") "," OPEN_PRODUCER "]", true);
    add_key(c, "old", 1, 5);
    assert_entries(c, "key.expires", "p(old) ");
    add_key(c, "new", 2, 300);
    assert_entries(c, "key.expires", "");
    count_flow(c,
               (struct flow_id){.kind = FLOW_PRODUCER,
                                .name = SLICE_LIT("p/old"),
                                .principal = SLICE_LIT("anonymous")},
               "a", (struct flow_counts){.records = 1});
    assert_non_null(strstr(examine_for(c, "key.expires", true),
                           "old, which is still in use, expires in 5 days"));
    assert_entries(c, "writes.anonymous", "");
}

static void commands_quote_names(void **state)
{
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    struct finding_entry e = {.name = SLICE_LIT("it's $x"),
                              .cause = SLICE_LIT("a.b"),
                              .command = "writ {name} {cause} {"};
    assert_string_equal(finding_entry_command(&e, &a), "writ 'it'\\''s $x' a.b {");
    arena_free(&a);
}

static void urls_lose_their_secrets(void **state)
{
    static const char *const cases[][2] = {
        {"s3://bucket/a and https://host:1/x", "s3://bucket/a and https://host:1/x"},
        {"see http://user:p@ss/w@host/x, then", "see http://...@host/x, then"},
        {"https://host/x?key=secret", "https://host/x..."},
        {"https://host/x?mail=a@b&key=secret", "https://...@..."},
        {"://", "://"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes out = {0};
        uri_add_without_secrets(&out, slice_str(cases[i][0]));
        assert_string_equal(bytes_cstr(&out), cases[i][1]);
        bytes_free(&out);
    }
}

int main(void)
{
#define WITH_FIXTURE(test) cmocka_unit_test_setup_teardown(test, open_fixture, close_fixture)
    const struct CMUnitTest tests[] = {
        WITH_FIXTURE(an_acceptance_covers_one_object_and_its_causes),
        WITH_FIXTURE(acceptances_end_with_their_objects),
        WITH_FIXTURE(acceptances_are_limited),
        WITH_FIXTURE(a_corrected_contract_is_examined_again),
        WITH_FIXTURE(racks_and_replicas),
        WITH_FIXTURE(reports_of_nodes_are_compared),
        WITH_FIXTURE(traffic_is_reported_while_it_is_recent),
        WITH_FIXTURE(misplaced_keys_count_under_the_present_layout),
        WITH_FIXTURE(a_key_with_a_successor_counts_only_while_it_signs),
        cmocka_unit_test(commands_quote_names),
        cmocka_unit_test(urls_lose_their_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
