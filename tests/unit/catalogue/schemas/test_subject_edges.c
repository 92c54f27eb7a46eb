/* The schema registry where it is full, or its input is strange: an entry that a node cannot apply
 * would end all of them, again at each start. */
#include "../help.h"

#include "catalogue/schemas/subject.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static void must(struct world *w, struct request *r, const char *reason)
{
    struct result out = world_do(w, r);
    if (reason ? strcmp(out.reason, reason) != 0 : out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

static void contracts(struct world *w, const char *fmt, int a, int b)
{
    char text[600];
    snprintf(text, sizeof text, fmt, a, b);
    must(w, request_accepting(world_documents(w, text), "reverts-schema"), NULL);
}

static struct request *refer(struct world *w, const char *subject, int version)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    struct view_reference *to = arena_zalloc(&r->arena, 1, sizeof *to);
    *to = (struct view_reference){SLICE_LIT("a.json"), slice_str(subject), version};
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_REGISTER;
    r->subject->subject = SLICE_LIT("cart");
    r->subject->format = SCHEMA_JSON;
    r->subject->text = SLICE_LIT("{\"$ref\":\"a.json\"}");
    r->subject->reference = to;
    r->subject->references_n = 1;
    return r;
}

/* The oldest versions make room, but for those that somebody refers to. A schema that goes with one
 * of them, and comes back with the same entry, keeps its text. */
static void test_room(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    contracts(&w, "[" TEAM("t") "]", 0, 0);
    w.check = false;
    contracts(&w, "[" JSON_TOPIC("a", "{\"minProperties\":%d}", "") "]", 0, 0);
    must(&w, refer(&w, "a-value", 1), NULL);
    for (int i = 0; i < CATALOGUE_SUBJECT_VERSIONS_MAX; i++)
        contracts(&w,
                  "[" JSON_TOPIC("a", "{\"minProperties\":%d}",
                                 "") "," JSON_TOPIC("b", "{\"maxProperties\":%d}", "") "]",
                  i, i);
    w.check = true;
    contracts(&w, "[" JSON_TOPIC("a", "{\"minProperties\":%d}", "") "]", 0, 0);
    /* One contract takes what the other one lets go, in either order. */
    contracts(&w,
              "[" JSON_TOPIC("a", "{\"maxProperties\":%d}",
                             "") "," JSON_TOPIC("b", "{\"minProperties\":%d}", "") "]",
              0, 1);
    const struct view *v = catalogue_view(w.b);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, SLICE_LIT("a-value"));
    assert_int_equal(s->versions_n, CATALOGUE_SUBJECT_VERSIONS_MAX);
    assert_int_equal(s->version[s->versions_n - 1].version, CATALOGUE_SUBJECT_VERSIONS_MAX + 2);
    assert_int_equal(s->version[0].version, 1);
    assert_int_equal(s->version[1].version, 4);
    view_unref(v);
    world_close(&w);
}

#define PROTO_TOPIC(imports, files)                                                                \
    "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"protobuf\","       \
    "\"compatibility\":\"NONE\",\"schema\":\"" imports                                             \
    "message A { optional int32 n = %d; }" files "\"}}]"
#define IMPORT(name)  "import \\\"" name ".proto\\\"; "
#define FILE_OF(name) "\\n//// file " name ".proto\\nmessage M" name " {}"

static size_t versions_of(struct world *w, const char *subject)
{
    const struct view *v = catalogue_view(w->b);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, slice_str(subject));
    size_t n = s ? s->versions_n : 0;
    view_unref(v);
    return n;
}

/* The oldest version takes those of its files with it. Only it imports b; the newest imports c
 * again, and all import d. */
static void test_room_of_files(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    contracts(&w, "[" TEAM("t") "]", 0, 0);
    w.check = false;
    contracts(
        &w,
        PROTO_TOPIC(IMPORT("b") IMPORT("c") IMPORT("d"), FILE_OF("b") FILE_OF("c") FILE_OF("d")), 1,
        0);
    for (int i = 2; i <= CATALOGUE_SUBJECT_VERSIONS_MAX; i++) {
        char text[600];
        snprintf(text, sizeof text, PROTO_TOPIC(IMPORT("d"), FILE_OF("d")), i);
        struct request *r = world_documents(&w, text);
        r->apply.made_of =
            (uint64_t)i - 1; /* which spares the comparison with all earlier versions */
        must(&w, r, NULL);
    }
    w.check = true;
    contracts(&w, PROTO_TOPIC(IMPORT("c") IMPORT("d"), FILE_OF("c") FILE_OF("d")), 1, 0);
    assert_int_equal(versions_of(&w, "a-value/b.proto"), 0);
    assert_int_equal(versions_of(&w, "a-value/c.proto"), 1);
    assert_int_equal(versions_of(&w, "a-value/d.proto"), CATALOGUE_SUBJECT_VERSIONS_MAX);
    struct result out = world_delete(&w, DOCUMENT_TOPIC, "a", "loses-records");
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    world_close(&w);
}

/* Who puts a proposed schema into a contract does not take back what others changed meanwhile. */
static void test_contract_moved(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    contracts(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"minProperties\":%d}", "") "]", 1, 0);
    for (int i = 0; i < 2; i++) {
        struct request *r =
            world_documents(&w, "[" JSON_TOPIC("a", "{\"minProperties\":2}", "") "]");
        r->apply.made_of = 1;
        if (i == 0)
            contracts(&w,
                      "[" JSON_TOPIC("a", "{\"minProperties\":%d}", ",\"description\":\"new\"") "]",
                      1, 0);
        else
            r->apply.made_of = 2;
        must(&w, r, i ? NULL : "subject.moved");
    }
    world_close(&w);
}

/* A topic gets its contract while a client registers a schema for it: the client begins again, and
 * proposes. */
static void test_contract_came(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct request *r = world_request(&w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_REGISTER;
    r->subject->subject = SLICE_LIT("a-value");
    r->subject->format = SCHEMA_JSON;
    r->subject->text = SLICE_LIT("false");
    contracts(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"minProperties\":%d}", "") "]", 1, 0);
    must(&w, r, "subject.moved");
    world_close(&w);
}

static void change(struct world *w, enum subject_change kind, const char *subject)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = kind;
    r->subject->subject = slice_str(subject);
    r->subject->format = SCHEMA_JSON;
    r->subject->text = SLICE_LIT("true");
    must(w, r, NULL);
}

/* An adopted contract takes its first key schema at any time. */
static void test_late_key(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w,
               "[" TEAM("t") ",{\"kind\":\"Policy\",\"name\":\"p\",\"adopt\":{\"team\":\"t\"}}]",
               true);
    change(&w, SUBJECT_REGISTER, "a-value");
    struct request *r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("a");
    r->topic.partitions = r->topic.replicas = 1;
    must(&w, r, NULL);
    w.now_ms += INT64_C(24) * 3600 * 1000;
    change(&w, SUBJECT_REGISTER, "a-key");
    change(&w, SUBJECT_CONTRACT, "a-key");
    const struct view *v = catalogue_view(w.b);
    assert_int_equal(view_topic_by_name(v, SLICE_LIT("a"))->contract->key.format, KEY_JSON);
    view_unref(v);
    world_close(&w);
}

static struct request *restore(struct world *w, const char *text)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_RESTORE;
    r->subject->text = request_text(r, text);
    return r;
}

#define GUID "00112233445566778899aabbccddeeff"
#define SUBJECT(context, last, version, format)                                                    \
    "{\"subjects\":[{\"context\":\"" context "\",\"subject\":\"a\",\"last\":" last                 \
    ",\"versions\":[{\"version\":" version ",\"id\":1,\"guid\":\"" GUID "\",\"format\":\"" format  \
    "\",\"schema\":\"true\",\"time_ms\":1}]}]}"

/* A backup that somebody has edited. */
static void test_strange_backup(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must(&w, restore(&w, SUBJECT("x\\u0000y", "1", "1", "json")), "registry.invalid");
    must(&w, restore(&w, SUBJECT("x\\ny", "1", "1", "json")), "registry.invalid");
    must(&w, restore(&w, SUBJECT("", "4294967297", "4294967297", "json")), "registry.invalid");
    must(&w, restore(&w, SUBJECT("", "1", "1", "bytes")), "registry.invalid");
    must(&w, restore(&w, SUBJECT("", "1", "1", "json")), NULL);
    world_close(&w);
}

static struct slice exported(struct world *w, struct bytes *out)
{
    const struct view *v = catalogue_view(w->a);
    struct json_writer j;
    bytes_clear(out);
    json_writer_init(&j, out);
    json_begin_object(&j);
    subjects_export(v, &j);
    json_end_object(&j);
    view_unref(v);
    return slice_str(bytes_cstr(out));
}

/* Files that a contract's schema imports have subjects of their own; a backup brings them back, and
 * the contract finds its schema with the number that it had. */
static void test_files_come_back(void **state)
{
    (void)state;
    static const char contract[] =
        "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{"
                      "\"format\":\"protobuf\",\"schema\":\"import \\\"b.proto\\\"; message A { "
                      "optional B b = 1; }\\n//// file b.proto\\nmessage B {}\"}}]";
    struct world w, x;
    struct bytes text = {0}, again = {0};
    world_open(&w);
    world_open(&x);
    must(&w, world_documents(&w, contract), NULL);
    struct slice all = exported(&w, &text);
    assert_non_null(strstr(bytes_cstr(&text), "\"subject\":\"a-value/b.proto\""));
    must(&x, restore(&x, bytes_cstr(&text)), NULL);
    must(&x, world_documents(&x, contract), NULL);
    assert_true(slice_eq(exported(&x, &again), all));
    bytes_free(&text);
    bytes_free(&again);
    world_close(&w);
    world_close(&x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_room),
        cmocka_unit_test(test_room_of_files),
        cmocka_unit_test(test_contract_moved),
        cmocka_unit_test(test_contract_came),
        cmocka_unit_test(test_late_key),
        cmocka_unit_test(test_strange_backup),
        cmocka_unit_test(test_files_come_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
