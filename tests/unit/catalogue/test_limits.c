/* What is bounded: the entry, the state, the tables of things that are over. */
#include "help.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/limits.h"
#include "catalogue/replies/relations.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* A topic with examples that do not compress: n of 250 KB. */
static char *fat_topic(struct world *w, const char *name, unsigned n)
{
    struct bytes b = {0};
    bytes_printf(&b,
                 "[{\"kind\":\"Topic\",\"name\":\"%s\",\"team\":\"t\",\"value\":{\"format\":"
                 "\"json\",\"schema\":{},\"examples\":[",
                 name);
    for (unsigned i = 0; i < n; i++) {
        struct bytes raw = {0};
        for (unsigned k = 0; k < 187500 / 4; k++)
            bytes_add_be32(&raw, (uint32_t)world_random(w));
        bytes_add_str(&b, i ? ",\"" : "\"");
        bytes_add_str(&b, "\\\"");
        base64url_add(&b, bytes_slice(&raw));
        bytes_add_str(&b, "\\\"\"");
        bytes_free(&raw);
    }
    bytes_add_str(&b, "]}}]");
    char *text = mem_strdup(bytes_cstr(&b));
    bytes_free(&b);
    return text;
}

static void count_warnings(void *arg, enum log_level level, const char *room, const char *event,
                           const struct log_field *fields, size_t n)
{
    (void)room;
    (void)fields;
    (void)n;
    if (level == LOG_WARN && strcmp(event, "the state nears its limit") == 0)
        ++*(unsigned *)arg;
}

static void test_entry_and_state(void **state)
{
    (void)state;
    struct world w;
    unsigned warnings = 0;
    world_open(&w);
    w.check = false;
    world_must(&w, "[" TEAM("t") "]", true);
    /* 16 x 187 KB of entropy fit, and two topics of that do not. */
    char *one = fat_topic(&w, "one", 16), *two = fat_topic(&w, "two", 16);
    one[strlen(one) - 1] = ',';
    struct bytes both = {0};
    bytes_printf(&both, "%s%s", one, two + 1);
    struct result r = world_apply(&w, bytes_cstr(&both));
    assert_int_equal(r.code, ERR_LIMIT);
    assert_string_equal(r.reason, "entry.too-large");
    assert_non_null(strstr(r.message, "bytes"));
    result_free(&r);
    struct request *q = world_documents(&w, bytes_cstr(&both));
    q->dry_run = true; /* a plan says so, too */
    r = world_do(&w, q);
    assert_string_equal(r.reason, "entry.too-large");
    result_free(&r);
    bytes_free(&both);
    mem_free(one);
    mem_free(two);

    log_set_sink(count_warnings, &warnings, LOG_WARN);
    unsigned i;
    for (i = 0; i < 64; i++) {
        char name[16];
        snprintf(name, sizeof name, "f%u", i);
        char *doc = fat_topic(&w, name, 16);
        r = world_apply(&w, doc);
        mem_free(doc);
        if (r.code != ERR_OK)
            break;
        result_free(&r);
    }
    assert_true(i >= 40 && i <= 60);
    assert_true(warnings >= 2);
    assert_int_equal(r.code, ERR_LIMIT);
    assert_string_equal(r.reason, "catalogue.full");
    result_free(&r);
    log_set_sink(NULL, NULL, LOG_WARN);
    world_node(&w, 1); /* goes on */
    r = world_delete(&w, DOCUMENT_TOPIC, "f0", "loses-records");
    assert_int_equal(r.code, ERR_OK);
    result_free(&r);
    world_must(&w, "[" TEAM("u") "]", true);
    world_close(&w);
}

/* Anybody may register schemas: that leaves room for contracts. */
static void test_registry_leaves_room(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.check = false;
    w.part_bytes = CATALOGUE_ENTRY_RAW_MAX_BYTES;
    world_must(&w, "[" TEAM("t") "]", true);
    for (unsigned i = 0; catalogue_size_bytes(w.a) < CATALOGUE_REGISTRY_MAX_BYTES; i++) {
        char name[16];
        snprintf(name, sizeof name, "f%u", i);
        char *doc = fat_topic(&w, name, 16);
        world_must(&w, doc, true);
        mem_free(doc);
    }
    struct request *r = world_request(&w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->subject = SLICE_LIT("a");
    r->subject->format = SCHEMA_JSON;
    r->subject->text = SLICE_LIT("true");
    struct result out = world_do(&w, r);
    assert_string_equal(out.reason, "catalogue.full");
    result_free(&out);
    world_must(&w, "[" BYTES_TOPIC("b", "") "]", true);
    world_close(&w);
}

/* Rows that compress to nothing in an entry, but take their size in the catalogue. */
static void fill_up_to(struct world *w, size_t size_bytes)
{
    enum { ROW_BYTES = 8 << 20 };
    uint8_t *zeros = mem_zalloc(ROW_BYTES, 1);
    while (catalogue_size_bytes(w->a) < size_bytes) {
        char name[64];
        struct facts facts = {0};
        snprintf(name, sizeof name, "%sfiller%zu", meta_name(META_KEY_RESTORED_KEY), w->entries_n);
        struct row r = meta_row_named(name, 0, slice_of(zeros, ROW_BYTES));
        facts_put_any(&facts, &r);
        world_commit(w, &facts);
        facts_free(&facts);
    }
    mem_free(zeros);
}

static void expect_outcome(struct result r, const char *reason)
{
    assert_string_equal(r.reason, reason);
    assert_int_equal(r.changed, !reason[0]);
    result_free(&r);
}

#define READERS(name, who, more)                                                                   \
    "[{\"kind\":\"Grant\",\"name\":\"" name "\",\"principals\":[" who                              \
    "],\"operations\":[\"read\"],\"topics\":[\"*\"]" more "}]"

static struct result save_relation(struct world *w, const char *bookmark)
{
    const struct view_relation *r = view_relation_at(cat_view(w->a), 0);
    return world_do(w, relation_save_request(&(struct relation_save){
                           .key = r->key, .serial = r->serial, .bookmark = slice_str(bookmark)}));
}

static void test_a_full_catalogue_stops_no_node_revocation_or_deletion(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.check = false;
    w.part_bytes = CATALOGUE_ENTRY_RAW_MAX_BYTES;
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("a", "") "]", true);
    world_must(&w, READERS("g", "\"ann\",\"bob\"", ""), true);
    world_must(
        &w,
        "[" BYTES_TOPIC(
            "b",
            "") ",{\"kind\":\"Producer\",\"name\":\"s\",\"team\":\"t\","
                "\"groups\":[\"s\"],\"replies\":[{\"to\":\"a\",\"with\":[\"b\"],\"id\":\"key\","
                "\"within\":\"1m\"}]}]",
        true);
    expect_outcome(save_relation(&w, "one"), "");
    fill_up_to(&w, CATALOGUE_STATE_MAX_BYTES);
    expect_outcome(save_relation(&w, "two"), "");
    expect_outcome(save_relation(&w, "longer"), "catalogue.full");
    expect_outcome(world_delete(&w, DOCUMENT_PRODUCER, "s", NULL), "");
    fill_up_to(&w, CATALOGUE_STATE_MAX_BYTES + CATALOGUE_UPKEEP_RESERVE_BYTES);
    expect_outcome(world_apply(&w, "[" TEAM("u") "]"), "catalogue.full");
    expect_outcome(world_apply(&w, READERS("more", "\"cy\"", "")), "catalogue.full");
    world_must(&w, READERS("denied", "\"cy\"", ",\"effect\":\"deny\""), true);

    fill_up_to(&w, CATALOGUE_STATE_MAX_BYTES + CATALOGUE_UPKEEP_RESERVE_BYTES +
                       2 * CATALOGUE_FURTHER_RESERVE_BYTES);
    world_must(&w, READERS("g", "\"ann\"", ""), true);
    expect_outcome(world_delete(&w, DOCUMENT_GRANT, "g", NULL), "");
    expect_outcome(world_delete(&w, DOCUMENT_TOPIC, "a", "loses-records"), "");
    world_node(&w, 2);
    for (int i = 0; i < 2; i++) {
        struct request *r = world_request(&w, i == 0 ? REQUEST_NODE_UNFENCE : REQUEST_NODE_FENCE);
        r->node.id = 2;
        expect_outcome(world_do(&w, r), "");
    }
    world_close(&w);
}

static void test_tombstones(void **state)
{
    (void)state;
    struct world w;
    world_open_empty(&w);
    w.check = false;
    struct request *q = world_request(&w, REQUEST_BOOTSTRAP);
    q->bootstrap.governance_off = true;
    struct result r = world_do(&w, q);
    result_free(&r);
    world_node(&w, 1);
    for (unsigned i = 0; i < 2 * (CATALOGUE_TOMBSTONES_MAX + 20); i++) {
        char name[16];
        snprintf(name, sizeof name, "n%u", i / 2);
        q = world_request(&w, i % 2 ? REQUEST_TOPIC_DELETE : REQUEST_TOPIC_CREATE);
        q->name = request_text(q, name);
        q->topic.partitions = q->topic.replicas = 1;
        r = world_do(&w, q);
        assert_int_equal(r.code, ERR_OK);
        result_free(&r);
    }
    const struct view *v = catalogue_view(w.a);
    assert_null(view_topic_by_name(v, slice_str("n0")));
    assert_null(view_topic_by_name(v, slice_str("n19")));
    assert_true(view_topic_by_name(v, slice_str("n20"))->deleted);
    view_unref(v);
    catalogue_check_invariants(w.a);
    world_close(&w);
}

static void test_idempotency_table(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.check = false;
    int64_t first[2] = {0, 0};
    for (unsigned i = 0; i < CATALOGUE_IDEMPOTENCY_MAX + 4; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%u", i);
        struct request *q = world_request(&w, REQUEST_PRODUCER_IDS);
        q->producer_ids.count = 1;
        q->idempotency_key = request_text(q, key);
        struct result r = world_do(&w, q);
        if (i == 0 || i == 10)
            first[i == 10] = r.first_producer_id;
        result_free(&r);
    }
    for (int i = 0; i < 2; i++) {
        struct request *q = world_request(&w, REQUEST_PRODUCER_IDS);
        q->producer_ids.count = 1;
        q->idempotency_key = request_text(q, i ? "k10" : "k0");
        struct result r = world_do(&w, q);
        /* The oldest is forgotten: it gives a new id. */
        assert_int_equal(r.first_producer_id == first[i], i == 1);
        result_free(&r);
    }
    struct request *q = world_request(&w, REQUEST_PRODUCER_IDS);
    q->producer_ids.count = 1;
    char longest[CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES + 2];
    memset(longest, 'k', sizeof longest);
    longest[sizeof longest - 1] = 0;
    q->idempotency_key = request_text(q, longest);
    struct result r = world_do(&w, q);
    assert_string_equal(r.reason, "idempotency.too-long");
    result_free(&r);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_entry_and_state),
        cmocka_unit_test(test_registry_leaves_room),
        cmocka_unit_test(test_a_full_catalogue_stops_no_node_revocation_or_deletion),
        cmocka_unit_test(test_tombstones),
        cmocka_unit_test(test_idempotency_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
