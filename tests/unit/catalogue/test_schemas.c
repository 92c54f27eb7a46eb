/* Schema ids, texts that are stored once, the history, examples; and that the tables' descriptors
 * say what the relational schema says. */
#include "help.h"

#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static const struct view_topic *topic(const struct view *v, const char *name)
{
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    assert_true(t && !t->deleted);
    return t;
}

static int32_t schema_id(struct world *w, const char *name)
{
    const struct view *v = catalogue_view(w->a);
    int32_t id = topic(v, name)->schema_id;
    view_unref(v);
    return id;
}

static void test_ids(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w,
               "[" TEAM("t") "," JSON_TOPIC("a", "{\"type\":\"object\"}", "") "," JSON_TOPIC(
                   "b", "{\"type\":\"object\"}",
                   "") "," JSON_TOPIC("c", "true", "") "," BYTES_TOPIC("d", "") "]",
               true);
    int32_t a = schema_id(&w, "a");
    assert_true(a > 0);
    assert_int_equal(schema_id(&w, "b"), a);
    assert_int_equal(schema_id(&w, "d"), 0);
    int32_t c = schema_id(&w, "c");
    assert_int_not_equal(c, a);
    world_must(&w, "[" JSON_TOPIC("a", "{}", "") "]", true);
    assert_int_not_equal(schema_id(&w, "a"), a);
    struct result r = world_delete(&w, DOCUMENT_TOPIC, "c", "loses-records");
    assert_int_equal(r.code, ERR_OK);
    result_free(&r);
    /* The text is gone, its id stays its own. */
    world_must(&w, "[" JSON_TOPIC("c2", "true", "") "]", true);
    assert_int_equal(schema_id(&w, "c2"), c);
    world_close(&w);
}

/* A text that means what the stored one means is no change; beside a real change it stays as it is
 * stored, so the schema keeps its id. */
static void test_same_meaning(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
#define TEXTS(schema, example, more)                                                               \
    "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"json\","           \
    "\"compatibility\":\"NONE\",\"schema\":" schema ",\"examples\":[" example "]}" more "}]"
    world_must(&w, "[" TEAM("t") "]", true);
    world_must(&w,
               TEXTS("\"{\\\"type\\\": \\\"object\\\",\\n \\\"minProperties\\\": 1}\\n\"",
                     "\"{\\\"n\\\":\\n1}\"", ""),
               true);
    int32_t id = schema_id(&w, "a");
    /* Line ends of another system, a file in one line, members in another order, JSON in place. */
    world_must(&w,
               TEXTS("\"{\\\"type\\\": \\\"object\\\",\\r\\n \\\"minProperties\\\": 1}\\r\\n\"",
                     "\"{\\\"n\\\":\\r\\n1}\"", ""),
               false);
    world_must(&w, TEXTS("{\"minProperties\":1.0,\"type\":\"object\"}", "{\"n\":1}", ""), false);
    world_must(&w,
               TEXTS("{\"minProperties\":1,\"type\":\"object\"}", "{\"n\":1}", ",\"partitions\":2"),
               true);
    assert_int_equal(schema_id(&w, "a"), id);
    const struct view *v = catalogue_view(w.a);
    struct arena a;
    arena_init(&a, 0);
    const struct document *whole = view_topic_document(topic(v, "a"), &a);
    assert_non_null(memchr(whole->topic.value.schema_text.p, '\n', 25));
    arena_free(&a);
    view_unref(v);
    world_must(&w,
               TEXTS("{\"minProperties\":2,\"type\":\"object\"}", "{\"n\":1,\"m\":2}",
                     ",\"partitions\":2"),
               true);
    assert_int_not_equal(schema_id(&w, "a"), id);
    /* One example more is a change. */
    world_must(&w,
               TEXTS("{\"type\":\"object\",\"minProperties\":2}",
                     "{\"m\":2,\"n\":1},{\"m\":2,\"n\":1}", ",\"partitions\":2"),
               true);
#undef TEXTS
    world_close(&w);
}

static void test_timestamps_are_stored(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    static const char set[] = "[" TEAM("t") "," JSON_TOPIC(
        "a", "{\"type\":\"object\"}",
        ",\"timestamp\":{\"source\":\"append\"}") "," BYTES_TOPIC("b",
                                                                  ",\"timestamp\":{\"past\":"
                                                                  "\"1d\"}") "," BYTES_TOPIC("c",
                                                                                             "") "]";
    world_must(&w, set, true);
    world_must(&w, set, false);
    const struct view *v = catalogue_view(w.b);
    assert_true(topic(v, "a")->log_append_time);
    assert_false(topic(v, "b")->log_append_time);
    assert_int_equal(topic(v, "b")->contract->timestamp.past_ms, 86400000);
    assert_int_equal(topic(v, "b")->contract->tag_names.n, 0);
    assert_int_equal(topic(v, "c")->contract->timestamp.past_ms, -1);
    view_unref(v);
    struct bytes list = {0}; /* people see what they wrote */
    assert_int_equal(catalogue_topic_history(w.b, SLICE_LIT("a"), &list, NULL), 0);
    assert_non_null(strstr(bytes_cstr(&list), "\"timestamp\":{\"source\":\"append\"}"));
    assert_null(strstr(bytes_cstr(&list), "writ."));
    bytes_free(&list);
    world_close(&w);
}

static struct schema *schema_of(const struct view_topic *t)
{
    struct schema *s;
    assert_true(view_topic_schema(t, &s));
    return s;
}

static void test_compiled_schemas(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"required\":[\"x\"]}", "") "]", true);
    const struct view *v = catalogue_view(w.a);
    struct schema *s = schema_of(topic(v, "a"));
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_problem problem;
    assert_int_equal(schema_validate(s, SLICE_LIT("{\"x\":1}"), scratch, &problem), SCHEMA_VALID);
    assert_int_equal(schema_validate(s, SLICE_LIT("{}"), scratch, &problem), SCHEMA_INVALID);
    /* A change elsewhere in the contract keeps the compiled schema. */
    world_must(&w, "[" JSON_TOPIC("a", "{\"required\":[\"x\"]}", ",\"partitions\":2") "]", true);
    const struct view *after = catalogue_view(w.a);
    assert_ptr_equal(schema_of(topic(after, "a")), s);
    view_unref(after);
    view_unref(v);
    schema_scratch_free(scratch);
    world_close(&w);
}

static void test_prepared(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct request *r =
        world_documents(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"required\":[\"x\"]}", "") "]");
    struct document_errors errors = {0};
    assert_int_equal(
        document_compile(r->apply.documents[1].document, &r->apply.documents[1].schema, &errors),
        0);
    struct schema *s = schema_ref(r->apply.documents[1].schema);
    request_prepare(r);
    struct result out = world_do(&w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    const struct view *v = catalogue_view(w.a);
    assert_ptr_equal(schema_of(topic(v, "a")), s);
    view_unref(v);
    schema_unref(s);
    world_close(&w);
}

/* As a node has it after a start. */
static struct catalogue *restart(struct world *w)
{
    struct bytes image = {0};
    struct err err = {0};
    struct catalogue *c;
    catalogue_snapshot(w->a, &image);
    assert_int_equal(catalogue_open(&c, &err), 0);
    assert_int_equal(catalogue_restore(c, bytes_slice(&image), &err), 0);
    bytes_free(&image);
    return c;
}

/* What a start may cost: no schema is compiled, and no text unpacked, until somebody asks. */
static void test_restored_as_it_is(void **state)
{
    (void)state;
    struct world w;
    struct arena a;
    arena_init(&a, 0);
    world_open(&w);
    world_must(&w,
               "[" TEAM("t") "," JSON_TOPIC(
                   "a", "{\"required\":[\"x\"]}",
                   ",\"partitions\":3") "," JSON_TOPIC("b", "{\"type\":\"object\"}", "") "]",
               true);
    struct catalogue *c = restart(&w);
    const struct view *v = catalogue_view(c), *before = catalogue_view(w.a);
    assert_int_equal(v->topics_n, 2);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i), *old = view_topic_at(before, i);
        assert_null(atomic_load(&leaf_of(t)->body->schema));
        assert_int_equal(t->contract->value.schema_text.n, 0);
        struct bytes x = {0}, y = {0};
        document_write(view_topic_document(t, &a), &x);
        document_write(view_topic_document(old, &a), &y);
        assert_true(slice_eq(bytes_slice(&x), bytes_slice(&y)));
        bytes_free(&x);
        bytes_free(&y);
    }
    struct schema *s = schema_of(topic(v, "a"));
    assert_non_null(s);
    assert_ptr_equal(schema_of(topic(v, "a")), s);
    assert_null(atomic_load(&leaf_of(topic(v, "b"))->body->schema));
    catalogue_check_invariants(c);
    view_unref(v);
    view_unref(before);
    catalogue_close(c);
    arena_free(&a);
    world_close(&w);
}

/* A later program may refuse a schema that an earlier one took. */
static void test_broken(void **state)
{
    (void)state;
    struct world w;
    struct schema *s;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]", true);
    struct catalogue *c = restart(&w);
    const struct view *v = catalogue_view(c);
    struct leaf_body *b = leaf_of(topic(v, "a"))->body;
    assert_true(view_topic_check(topic(v, "a")));
    assert_null(atomic_load(&b->schema));
    uint8_t *type = memmem(b->schema_text.packed.p, b->schema_text.packed.n, "object", 6);
    assert_non_null(type);
    memcpy(type, "abject", 6);
    assert_false(view_topic_check(topic(v, "a")));
    assert_true(view_topic_is_broken(topic(v, "a")));
    assert_false(view_topic_schema(topic(v, "a"), &s));
    assert_null(s);
    view_unref(v);
    catalogue_close(c);
    world_close(&w);
}

static void test_refused_schemas(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "]", true);
    struct result r = world_apply(&w, "[" JSON_TOPIC("a", "{\"type\":\"nonsense\"}", "") "]");
    assert_int_equal(r.code, ERR_INVALID);
    assert_true(strncmp(r.violations.item[0].pointer, "/documents/0/value/schema", 25) == 0);
    result_free(&r);
    r = world_apply(&w, "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":"
                        "\"json\",\"schema\":{\"type\":\"object\"},\"examples\":[{},[]]}}]");
    assert_int_equal(r.code, ERR_INVALID);
    assert_string_equal(r.violations.item[0].pointer, "/documents/0/value/examples/1");
    result_free(&r);
    world_close(&w);
}

/* A misspelt keyword does not stop a contract; the plan says that it has no effect. */
static void test_warnings(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct request *r =
        world_documents(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"requried\":[\"x\"]}", "") "]");
    struct document_errors errors = {0};
    assert_int_equal(
        document_compile(r->apply.documents[1].document, &r->apply.documents[1].schema, &errors),
        0);
    struct result out = world_do(&w, request_accepting(r, "checks-nothing"));
    assert_int_equal(out.code, ERR_OK);
    const char *body = bytes_cstr(&out.body);
    assert_non_null(strstr(body, "\"schema.warning\",\"kind\":\"Topic\",\"name\":\"a\",\"detail\":"
                                 "\"schema at /requried: "));
    assert_non_null(strstr(body, "did you mean \\\"required\\\"?"));
    result_free(&out);
    world_close(&w);
}

#define AVRO_TOPIC(fields)                                                                         \
    "{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"avro\",\"schema\":" \
    "{\"type\":\"record\",\"name\":\"R\",\"fields\":[" fields                                      \
    "]},\"compatibility\":\"NONE\",\"accept\":\"latest\"}}"

/* Whom a change of the schema leaves behind is said, and refuses nothing. */
static void test_readers(void **state)
{
    (void)state;
    static const struct {
        const char *documents;
        bool producers, backward, forward;
    } tries[] = {
        {"[" AVRO_TOPIC("{\"name\":\"x\",\"type\":\"int\"}") "]", false, false, false},
        {"[" AVRO_TOPIC("") "]", true, false, true},
        {"[" AVRO_TOPIC("{\"name\":\"x\",\"type\":\"int\"}") "]", true, true, false},
        {"[" AVRO_TOPIC("{\"name\":\"x\",\"type\":\"string\"}") "]", true, true, true},
        {"[" AVRO_TOPIC("{\"name\":\"x\",\"type\":\"string\",\"default\":\"\"}") "]", false, false,
         false},
        {"[" AVRO_TOPIC("{\"name\":\"x\",\"type\":\"string\"},"
                        "{\"name\":\"y\",\"type\":\"int\",\"default\":1}") "]",
         true, false, false},
    };
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "]", true);
    for (size_t i = 0; i < sizeof tries / sizeof *tries; i++) {
        struct request *r =
            request_accepting(world_documents(&w, tries[i].documents), "reverts-schema");
        struct document_errors errors = {0};
        assert_int_equal(document_compile(r->apply.documents[0].document,
                                          &r->apply.documents[0].schema, &errors),
                         0);
        struct result out = world_do(&w, r);
        assert_int_equal(out.code, ERR_OK);
        const char *body = bytes_cstr(&out.body);
        assert_int_equal(strstr(body, "\"schema.producers\"") != NULL, tries[i].producers);
        assert_int_equal(strstr(body, "\"schema.backward\"") != NULL, tries[i].backward);
        assert_int_equal(strstr(body, "\"schema.forward\"") != NULL, tries[i].forward);
        result_free(&out);
    }
    world_close(&w);
}

static void test_history(void **state)
{
    (void)state;
    struct world w;
    char doc[400];
    world_open(&w);
    world_must(&w, "[" TEAM("t") "]", true);
    w.check = false;
    for (int i = 0; i < 70; i++) {
        snprintf(
            doc, sizeof doc,
            "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"json\","
            "\"compatibility\":\"NONE\",\"schema\":{\"minProperties\":%d},\"examples\":[{\"a\":%d,"
            "\"b\":1}]}}]",
            i % 3, i);
        world_must_accepting(&w, doc, "reverts-schema");
    }
    catalogue_check_invariants(w.a); /* no text is left that no contract names */
    struct bytes list = {0}, whole = {0};
    struct json_doc json = {0};
    assert_int_equal(catalogue_topic_history(w.a, SLICE_LIT("a"), &list, NULL), 0);
    bytes_printf(&whole, "[%.*s]", SLICE_FMT(bytes_slice(&list)));
    assert_int_equal(json_parse(&json, bytes_slice(&whole), NULL, NULL), 0);
    assert_int_equal(json.node[0].count, CATALOGUE_HISTORY_MAX);
    int64_t version;
    assert_true(json_int64(&json, json_get(&json, json_first(&json, 0), "version"), &version));
    assert_int_equal(version, 70);
    json_free(&json);
    bytes_free(&list);
    bytes_free(&whole);
    assert_int_equal(catalogue_topic_history(w.a, SLICE_LIT("none"), &list, NULL), ERR_NOT_FOUND);
    world_close(&w);
}

/* A large value stands in the plan as digest and size. */
static void test_large_values(void **state)
{
    (void)state;
    struct world w;
    char text[5000], doc[6000];
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{}", "") "]", true);
    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = 0;
    snprintf(doc, sizeof doc, "[" JSON_TOPIC("a", "{\"description\":\"%s\"}", "") "]", text);
    struct result r = world_apply(&w, doc);
    assert_int_equal(r.code, ERR_OK);
    assert_true(r.body.n < 1000);
    assert_non_null(strstr(bytes_cstr(&r.body), "{\"blake2b\":\""));
    result_free(&r);
    world_close(&w);
}

static void test_descriptors(void **state)
{
    (void)state;
    struct rows rows;
    char line[1024];
    int statements = 0;
    rows_open(&rows);
    rows_make_later(&rows);
    rows_make_newer(&rows);
    for (unsigned id = 1; id < TABLE_ID_END; id++)
        assert_true(table_of(id)->cells_n <= CATALOGUE_ROW_CELLS_MAX);
    /* Nodes compare this text when they receive an image. */
    FILE *f = fopen("schema_0_4_0.sql", "r");
    assert_non_null(f);
    sqlite3_stmt *st = rows_query(&rows, "SELECT 1 FROM sqlite_schema WHERE sql=?");
    for (; fgets(line, sizeof line, f); statements++) {
        rows_bind_slice(st, 1, slice_of(line, strcspn(line, ";")), true);
        if (!rows_step(st))
            fail_msg("state.def does not generate %s", line);
        sqlite3_reset(st);
    }
    sqlite3_finalize(st);
    fclose(f);
    st = rows_query(&rows, "SELECT count(*) FROM sqlite_schema");
    assert_true(rows_step(st));
    assert_int_equal(sqlite3_column_int(st, 0), statements);
    sqlite3_finalize(st);
    rows_close(&rows);
}

#define NO_LEVEL "\"compatibility\":\"NONE\","
#define LEVEL_TOPIC(level, schema)                                                                 \
    "{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"json\"," level      \
    "\"schema\":" schema "}}"
#define OPTIONAL "{\"properties\":{\"x\":{\"type\":\"string\"}}}"
#define REQUIRED "{\"properties\":{\"x\":{\"type\":\"string\"}},\"required\":[\"x\"]}"

static bool plan_says(struct world *w, const char *documents, const char *words)
{
    struct request *q = world_documents(w, documents);
    q->dry_run = true;
    struct result r = world_do(w, q);
    assert_int_equal(r.code, ERR_OK);
    bool says = strstr(bytes_cstr(&r.body), words) != NULL;
    result_free(&r);
    return says;
}

/* Where values name their schema each change leaves those behind who send the one before. */
static void test_senders(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
#define FRAMED(more, schema) "[" LEVEL_TOPIC("\"framing\":\"confluent\"," more, schema) "]"
    static const char sent[] = "producers that still send the schema of version 1 will be rejected";
    world_must(&w, "[" TEAM("t") "]", true);
#define LATEST NO_LEVEL "\"accept\":\"latest\","
    world_must(&w, FRAMED(LATEST, REQUIRED), true);
    assert_true(plan_says(&w, FRAMED(LATEST, OPTIONAL), sent));
    assert_false(plan_says(&w, FRAMED(NO_LEVEL, OPTIONAL), sent));
    assert_false(plan_says(&w, FRAMED("\"accept\":\"latest\",", REQUIRED), sent));
    assert_false(plan_says(&w, FRAMED(LATEST, OPTIONAL), "misread"));
    world_refused(&w, FRAMED("\"compatibility\":\"BACKWARD\",\"accept\":\"latest\",", OPTIONAL),
                  "breaks-schema", "/documents/0/value/schema");
    world_close(&w);
}

/* A schema that breaks what the contract, or a policy, asks is refused, with all that there is to
 * say; and taken when that is meant. */
static void test_levels(void **state)
{
/* REQUIRED as a new version, which does not return to an earlier one. */
#define AGAIN "{\"properties\":{\"x\":{\"type\":\"string\"}},\"required\":[\"x\"],\"title\":\"A\"}"
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," LEVEL_TOPIC(NO_LEVEL, OPTIONAL) "]", true);
    world_must(&w, "[" LEVEL_TOPIC(NO_LEVEL, REQUIRED) "]", true); /* NONE: told, and taken */
    world_must_accepting(&w, "[" LEVEL_TOPIC(NO_LEVEL, OPTIONAL) "]", "reverts-schema");
    world_refused(&w, "[" LEVEL_TOPIC("\"compatibility\":\"BACKWARD\",", AGAIN) "]",
                  "breaks-schema", "/documents/0/value/schema");
    struct result r =
        world_apply(&w, "[" LEVEL_TOPIC("\"compatibility\":\"BACKWARD\",", AGAIN) "]");
    assert_string_equal(r.violations.item[0].detail,
                        "BACKWARD: at /required: requires x, which the writer may "
                        "omit; now [\"x\"]; leave it out of required; if this is intended, accept "
                        "\"breaks-schema\"");
    result_free(&r);
    /* A policy asks it of all: beside the first version this is no change, the second asked more.
     */
#define POLICY_LEVEL(level)                                                                        \
    "[{\"kind\":\"Policy\",\"name\":\"root\",\"compatibility\":\"" level "\"}]"
#define TITLED "{\"properties\":{\"x\":{\"type\":\"string\"}},\"title\":\"T\"}"
    world_must(&w, POLICY_LEVEL("FULL_TRANSITIVE"), true);
    world_refused(&w, "[" LEVEL_TOPIC(NO_LEVEL, TITLED) "]", "breaks-schema",
                  "/documents/0/value/schema");
    world_must(&w, POLICY_LEVEL("FULL"), true);
    world_must(&w, "[" LEVEL_TOPIC(NO_LEVEL, TITLED) "]", true);
    world_refused(&w, "[" LEVEL_TOPIC(NO_LEVEL, AGAIN) "]", "breaks-schema",
                  "/documents/0/value/schema");
    struct request *q = world_documents(&w, "[" LEVEL_TOPIC(NO_LEVEL, AGAIN) "]");
    q->accept.item = arena_zalloc(&q->arena, 1, sizeof *q->accept.item);
    q->accept.item[q->accept.n++] = request_text(q, "breaks-schema");
    r = world_do(&w, q);
    assert_int_equal(r.code, ERR_OK);
    assert_non_null(strstr(w.audit_line, "\"accepted\":[\"breaks-schema\"]"));
    result_free(&r);
    /* Forward: the version before the last one knew x as a text. */
    world_refused(&w,
                  "[" LEVEL_TOPIC(NO_LEVEL,
                                  "{\"properties\":{\"x\":{\"type\":[\"string\",\"null\"]}},"
                                  "\"required\":[\"x\"]}") "]",
                  "breaks-schema", "/documents/0/value/schema");
    world_close(&w);
}

static void test_long_conflict_keeps_its_remedy(void **state)
{
#define TIMED(unit)                                                                                \
    "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":"      \
                  "\"avro\",\"compatibility\":\"BACKWARD\",\"schema\":{\"type\":\"record\","       \
                  "\"name\":\"R\","                                                                \
                  "\"fields\":[{\"name\":\"t\",\"type\":{\"type\":\"long\",\"logicalType\":"       \
                  "\"timestamp-" unit "\"}}]},\"framing\":\"confluent\"}}]"
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, TIMED("millis"), true);
    struct result r = world_apply(&w, TIMED("micros"));
    assert_int_equal(r.violations.n, 1);
    assert_non_null(strstr(r.violations.item[0].detail, "or add a new field; if this is intended"));
    result_free(&r);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_timestamps_are_stored),
        cmocka_unit_test(test_long_conflict_keeps_its_remedy),
        cmocka_unit_test(test_levels),
        cmocka_unit_test(test_senders),
        cmocka_unit_test(test_ids),
        cmocka_unit_test(test_same_meaning),
        cmocka_unit_test(test_compiled_schemas),
        cmocka_unit_test(test_prepared),
        cmocka_unit_test(test_restored_as_it_is),
        cmocka_unit_test(test_broken),
        cmocka_unit_test(test_refused_schemas),
        cmocka_unit_test(test_warnings),
        cmocka_unit_test(test_readers),
        cmocka_unit_test(test_history),
        cmocka_unit_test(test_large_values),
        cmocka_unit_test(test_descriptors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
