/* The schema registry: versions, numbers for ever, deletion in two steps, settings. */
#include "../help.h"
#include "decide/decide.h"

#include "catalogue/facts.h"
#include "catalogue/limits.h"
#include "catalogue/schemas/subject.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct request *ask(struct world *w, enum subject_change change, const char *subject)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = change;
    r->subject->subject = request_text(r, subject);
    return r;
}

static uint64_t rev_of(struct world *w, struct slice context, struct slice name)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_subject *s = view_subject_by_name(v, context, name);
    uint64_t rev = s ? s->rev : 0;
    view_unref(v);
    return rev;
}

static struct request *schema(struct world *w, const char *subject, const char *text)
{
    struct request *r = ask(w, SUBJECT_REGISTER, subject);
    r->subject->format = SCHEMA_JSON;
    r->subject->text = request_text(r, text);
    r->subject->judged = rev_of(w, SLICE_NULL, r->subject->subject);
    return r;
}

/* Does it; expects `reason`, or success when it is NULL, and this in the body. */
static void must(struct world *w, struct request *r, const char *reason, const char *body)
{
    struct result out = world_do(w, r);
    if (reason ? strcmp(out.reason, reason) != 0 : out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    if (body && !strstr(bytes_cstr(&out.body), body))
        fail_msg("%s is not in %s", body, bytes_cstr(&out.body));
    result_free(&out);
}

static void must_register(struct world *w, const char *subject, const char *text, int id,
                          int version)
{
    char body[60];
    snprintf(body, sizeof body, "\"id\":%d,\"subject_version\":%d,", id, version);
    must(w, schema(w, subject, text), NULL, body);
}

/* A program of before must say that it cannot read them, not go on without them. */
static void test_older_programs_refuse_the_entries(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "]", true);
    assert_int_equal(w.entry[w.entries_n - 1].p[2], 2);
    must_register(&w, "a", "true", 1, 1);
    assert_int_equal(w.entry[w.entries_n - 1].p[2], 3);
    world_close(&w);
}

static void test_versions(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must_register(&w, "a", "{\"type\":\"object\"}", 1, 1);
    must_register(&w, "a", "{ \"type\": \"object\" }", 1, 1); /* means the same */
    must_register(&w, "a", "true", 2, 2);
    must_register(&w, "b", "true", 2, 1);
    must_register(&w, "b", "{\"type\":\"object\"}", 1, 2);
    const struct view *v = catalogue_view(w.b);
    struct arena a;
    arena_init(&a, 0);
    assert_int_equal(view_subjects_n(v), 2);
    const struct view_schema *s = view_schema_by_id(v, SLICE_NULL, 2);
    assert_true(slice_eq_str(view_schema_text(s, &a), "true"));
    assert_ptr_equal(view_schema_by_guid(v, s->guid, 0), s);
    assert_null(view_schema_by_guid(v, s->guid, 1));
    assert_true(slice_eq_str(view_schema_use(v, s, 0)->subject->name, "a"));
    assert_int_equal(view_schema_use(v, s, 0)->version, 2);
    assert_true(slice_eq_str(view_schema_use(v, s, 1)->subject->name, "b"));
    assert_null(view_schema_use(v, s, 2));
    struct schema *compiled = view_schema_compile(v, s);
    assert_non_null(compiled);
    schema_unref(compiled);
    assert_null(view_schema_by_id(v, SLICE_NULL, 3));
    assert_null(view_schema_by_id(v, SLICE_LIT("dev"), 2));
    arena_free(&a);
    view_unref(v);
    /* Who has compared it with versions that are not the latest any more begins again. */
    struct request *r = schema(&w, "a", "false");
    r->subject->judged--;
    must(&w, r, "subject.moved", NULL);
    world_close(&w);
}

static struct request *gone(struct world *w, const char *subject, int version, bool permanent)
{
    struct request *r = ask(w, SUBJECT_DELETE, subject);
    r->subject->version = version;
    r->subject->permanent = permanent;
    return r;
}

static void test_deletion(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must(&w, gone(&w, "a", 0, false), "subject.unknown", NULL);
    must_register(&w, "a", "true", 1, 1);
    must_register(&w, "a", "false", 2, 2);
    must(&w, gone(&w, "a", 3, false), "version.unknown", NULL);
    must(&w, gone(&w, "a", 2, true), "version.not-deleted", NULL);
    must(&w, gone(&w, "a", 0, true), "subject.not-deleted", NULL);
    must(&w, gone(&w, "a", 2, false), NULL, "\"versions\":[2]");
    must(&w, gone(&w, "a", 2, false), "version.deleted", NULL);
    must_register(&w, "a", "false", 2, 3);
    must(&w, gone(&w, "a", 3, false), NULL, "[3]");
    must(&w, gone(&w, "a", 3, true), NULL, "[3]");
    const struct view *v = catalogue_view(w.a);
    assert_non_null(view_schema_by_id(v, SLICE_NULL, 2)); /* version 2 has it still */
    view_unref(v);
    must(&w, gone(&w, "a", 0, false), NULL, "[1]");
    must(&w, gone(&w, "a", 0, false), "subject.deleted", NULL);
    must(&w, gone(&w, "a", 0, true), NULL, "[1,2]");
    v = catalogue_view(w.a);
    assert_int_equal(view_subjects_n(v), 0);
    assert_null(view_schema_by_id(v, SLICE_NULL, 2));
    view_unref(v);
    /* Stored records name numbers: the schema gets its own again. */
    must_register(&w, "b", "false", 2, 1);
    must_register(&w, "b", "{}", 3, 2);
    world_close(&w);
}

static void test_references(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct view_reference ref = {SLICE_LIT("money.json"), SLICE_LIT("money"), 1};
    struct request *r = schema(&w, "order", "{\"$ref\":\"money.json\"}");
    r->subject->reference = &ref;
    r->subject->references_n = 1;
    must(&w, r, "reference.unknown", NULL);
    must_register(&w, "money", "{\"type\":\"integer\"}", 1, 1);
    r = schema(&w, "order", "{\"$ref\":\"money.json\"}");
    r->subject->reference = &ref;
    r->subject->references_n = 1;
    must(&w, r, NULL, "\"id\":2,");
    const struct view *v = catalogue_view(w.a);
    const struct view_schema *s = view_schema_by_id(v, SLICE_NULL, 2);
    struct schema *compiled;
    assert_ptr_equal(view_schema_referring(v, SLICE_NULL, ref.subject, 1, 0), s);
    assert_null(view_schema_referring(v, SLICE_NULL, ref.subject, 1, 1));
    assert_true(slice_eq(s->reference->subject, ref.subject));
    compiled = view_schema_compile(v, s);
    assert_non_null(compiled);
    schema_unref(compiled);
    view_unref(v);
    must(&w, gone(&w, "money", 1, false), "schema.referenced", NULL);
    must(&w, gone(&w, "order", 0, false), NULL, NULL);
    must(&w, gone(&w, "money", 1, false), NULL, NULL);
    must(&w, gone(&w, "money", 1, true), "schema.referenced", NULL);
    must(&w, gone(&w, "order", 0, true), NULL, NULL);
    must(&w, gone(&w, "money", 1, true), NULL, NULL);
    world_close(&w);
}

static struct request *mode(struct world *w, const char *subject, enum subject_mode m)
{
    struct request *r = ask(w, SUBJECT_MODE, subject);
    r->subject->mode = m;
    r->subject->remove = m == SUBJECT_UNSET;
    return r;
}

static struct request *import(struct world *w, const char *subject, const char *text, int id,
                              int version)
{
    struct request *r = schema(w, subject, text);
    r->subject->id = id;
    r->subject->version = version;
    return r;
}

static void test_modes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must(&w, import(&w, "a", "true", 70, 3), "mode.not-import", NULL);
    must(&w, mode(&w, "", SUBJECT_IMPORT), NULL, NULL);
    must(&w, schema(&w, "a", "true"), "mode.read-only", NULL);
    must(&w, import(&w, "a", "true", 70, 3), NULL, "\"id\":70,\"subject_version\":3,");
    must(&w, import(&w, "a", "true", 70, 3), NULL, "\"id\":70,\"subject_version\":3,");
    must(&w, import(&w, "a", "false", 70, 4), "id.taken", NULL);
    must(&w, import(&w, "a", "false", 71, 3), "version.taken", NULL);
    must(&w, import(&w, "a", "false", 60, 1), NULL, "\"id\":60,\"subject_version\":1,");
    /* Another registry may have two numbers for what means the same. */
    must(&w, import(&w, "b", " true", 65, 1), NULL, "\"id\":65,\"subject_version\":1,");
    must(&w, mode(&w, "", SUBJECT_UNSET), NULL, NULL);
    must(&w, mode(&w, "a", SUBJECT_IMPORT), "mode.not-empty", NULL);
    must_register(&w, "a", "{}", 71, 4);
    must(&w, mode(&w, "a", SUBJECT_READONLY), NULL, NULL);
    must(&w, schema(&w, "a", "{\"type\":\"null\"}"), "mode.read-only", NULL);
    must_register(&w, "c", "true", 65, 1);
    world_close(&w);
}

static void test_settings(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct request *r = ask(&w, SUBJECT_CONFIG, "");
    r->subject->level = LEVEL_FULL;
    must(&w, r, NULL, NULL);
    r = ask(&w, SUBJECT_CONFIG, "a");
    r->subject->level = LEVEL_NONE;
    r->subject->config = SLICE_LIT("{\"alias\":\"b\"}");
    must(&w, r, NULL, NULL);
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(view_subject_level(v, SLICE_NULL, SLICE_LIT("a")), LEVEL_NONE);
    assert_int_equal(view_subject_level(v, SLICE_NULL, SLICE_LIT("b")), LEVEL_FULL);
    assert_int_equal(view_subject_level(v, SLICE_LIT("dev"), SLICE_LIT("b")), LEVEL_FULL);
    assert_int_equal(view_subject_by_name(v, SLICE_NULL, SLICE_LIT("a"))->living_n, 0);
    view_unref(v);
    r = ask(&w, SUBJECT_CONFIG, "a");
    r->subject->remove = true;
    must(&w, r, NULL, NULL);
    v = catalogue_view(w.a);
    assert_null(view_subject_by_name(v, SLICE_NULL, SLICE_LIT("a")));
    view_unref(v);
    world_close(&w);
}

/* Each context has its own subjects and numbers; a schema's GUID is the same everywhere. */
static void test_contexts(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must_register(&w, "a", "true", 1, 1);
    must_register(&w, "a", "false", 2, 2);
    struct request *r = schema(&w, "a", "false");
    r->subject->context = SLICE_LIT("dev");
    r->subject->judged = 0;
    must(&w, r, NULL, "\"id\":1,\"subject_version\":1,");
    const struct view *v = catalogue_view(w.a);
    const struct view_schema *s = view_schema_by_id(v, SLICE_NULL, 2);
    assert_ptr_equal(view_schema_by_guid(v, s->guid, 0), s);
    assert_ptr_equal(view_schema_by_guid(v, s->guid, 1), view_schema_by_id(v, SLICE_LIT("dev"), 1));
    assert_int_equal(view_subject_find(v, SLICE_LIT("dev"), SLICE_NULL), 1);
    view_unref(v);
    world_close(&w);
}

/* An image lacks the tables of the registry until they are first written. */
static void test_images_with_and_without_subjects(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    assert_false(catalogue_has_subjects(w.a));
    struct bytes before = {0}, after = {0};
    catalogue_snapshot(w.a, &before);
    must_register(&w, "a", "true", 1, 1);
    catalogue_snapshot(w.a, &after);
    for (int i = 0; i < 4; i++) {
        struct err err = {0};
        struct slice image = bytes_slice(i % 2 ? &after : &before);
        assert_int_equal(catalogue_restore(w.b, image, &err), 0);
        assert_int_equal(catalogue_has_subjects(w.b), i % 2);
        catalogue_check_invariants(w.b);
        const struct view *v = catalogue_view(w.b);
        assert_int_equal(view_subjects_n(v), i % 2);
        view_unref(v);
    }
    must_register(&w, "a", "false", 2, 2);
    bytes_free(&before);
    bytes_free(&after);
    world_close(&w);
}

/* --- contracts -----------------------------------------------------------------------------------
 */

/* As the API sends it: with the schema compiled. */
static void contract(struct world *w, const char *documents)
{
    struct request *r = world_documents(w, documents);
    (void)request_accepting(request_accepting(r, "breaks-schema"), "reverts-schema");
    for (size_t i = 0; i < r->apply.documents_n; i++) {
        struct document_errors errors = {0};
        if (r->apply.documents[i].document->kind == DOCUMENT_TOPIC)
            assert_int_equal(document_compile(r->apply.documents[i].document,
                                              &r->apply.documents[i].schema, &errors),
                             0);
    }
    must(w, r, NULL, NULL);
}

/* "1=5 2=6x": versions and the numbers of their schemas, x: deleted. */
static void expect(struct world *w, const char *subject, const char *versions)
{
    char text[200] = "";
    const struct view *v = catalogue_view(w->b);
    const struct view_subject *s = view_subject_by_name(v, SLICE_NULL, slice_str(subject));
    for (size_t i = 0, n = 0; s && i < s->versions_n; i++)
        n += (size_t)snprintf(text + n, sizeof text - n, "%s%d=%d%s", i ? " " : "",
                              s->version[i].version, s->version[i].schema->id,
                              s->version[i].deleted ? "x" : "");
    assert_string_equal(text, versions);
    view_unref(v);
}

static enum view_taken takes(struct world *w, const char *topic, int32_t id)
{
    struct schema *schema = NULL;
    const struct view *v = catalogue_view(w->b);
    enum view_taken t = view_topic_takes(v, view_topic_by_name(v, slice_str(topic)), false,
                                         view_schema_by_id(v, SLICE_NULL, id), &schema);
    assert_int_equal(schema != NULL, t == VIEW_TAKEN || t == VIEW_RETIRED);
    view_unref(v);
    return t;
}

static void test_contracts(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    must_register(&w, "other", "false", 1, 1);
    contract(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]");
    expect(&w, "a-value", "1=2");
    contract(&w, "[" JSON_TOPIC("a", "{\"type\":\"object\"}", ",\"description\":\"x\"") "]");
    expect(&w, "a-value", "1=2");
    contract(&w, "[" JSON_TOPIC("a", "{\"type\":\"array\"}", "") "]");
    contract(&w, "[" JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]");
    contract(&w, "[" JSON_TOPIC("a", "false", "") "]"); /* what another subject has */
    expect(&w, "a-value", "1=2 2=3 3=2 4=1");
    assert_int_equal(takes(&w, "a", 1), VIEW_TAKEN);
    assert_int_equal(takes(&w, "a", 2), VIEW_RETIRED);
    assert_int_equal(takes(&w, "a", 9), VIEW_UNKNOWN);
    must_register(&w, "other", "{\"type\":\"null\"}", 4, 2);
    assert_int_equal(takes(&w, "a", 4), VIEW_OTHER_SUBJECT);
    /* The contract says what is in its subject. */
    must(&w, schema(&w, "a-value", "{\"type\":\"null\"}"), "subject.contract", NULL);
    must_register(&w, "a-value", "false", 1, 4);
    must(&w, gone(&w, "a-value", 0, false), "subject.contract", NULL);
    struct result r = world_purge(&w, "a");
    assert_int_equal(r.code, ERR_OK);
    result_free(&r);
    expect(&w, "a-value", "1=2x 2=3x 3=2x 4=1x");
    contract(&w, "[" JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]");
    expect(&w, "a-value", "1=2x 2=3x 3=2x 4=1x 5=2");
    world_close(&w);
}

/* value.accept: compatible takes what the contract has had since the last change that its readers
 * could not follow. */
static void test_accepted_versions(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
#define OPEN(fields)                                                                               \
    "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"avro\","           \
    "\"framing\":"                                                                                 \
    "\"confluent\",\"accept\":\"compatible\",\"schema\":{\"type\":\"record\",\"name\":\"R\","      \
    "\"fields\":[" fields "]}}}]"
    contract(&w, "[" TEAM("t") "]");
    contract(&w, OPEN("{\"name\":\"x\",\"type\":\"int\"}"));
    contract(
        &w,
        OPEN("{\"name\":\"x\",\"type\":\"int\"},{\"name\":\"y\",\"type\":\"int\",\"default\":1}"));
    contract(&w, OPEN("{\"name\":\"x\",\"type\":\"long\"}"));
    expect(&w, "a-value", "1=1 2=2 3=3");
    assert_int_equal(takes(&w, "a", 1), VIEW_TAKEN);
    assert_int_equal(takes(&w, "a", 2), VIEW_TAKEN);
    contract(&w, OPEN("{\"name\":\"z\",\"type\":\"int\"}"));
    assert_int_equal(takes(&w, "a", 4), VIEW_TAKEN);
    assert_int_equal(takes(&w, "a", 3), VIEW_RETIRED);
    /* What applications register while the contract does not count was never the contract's. */
    contract(&w, "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"a\",\"governance\":\"off\"}]");
    must_register(&w, "a-value", "false", 5, 5);
    contract(&w, "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"a\",\"governance\":\"on\"}]");
    assert_int_equal(takes(&w, "a", 5), VIEW_RETIRED);
    assert_int_equal(takes(&w, "a", 4), VIEW_TAKEN);
#undef OPEN
    world_close(&w);
}

/* What a contract says of unknown fields holds for values of its older versions, too. */
static void test_unknown_fields(void **state)
{
    (void)state;
    struct world w;
    struct schema *older;
    struct schema_scratch *scratch = schema_scratch_new();
    world_open(&w);
#define PROTO(unknown, fields)                                                                     \
    "[{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":\"protobuf\","       \
    "\"framing\":\"confluent\",\"accept\":\"compatible\",\"unknown_fields\":\"" unknown            \
    "\",\"schema\":\"message M {" fields "}\"}}]"
    contract(&w, "[" TEAM("t") "]");
    contract(&w, PROTO("refuse", "optional int32 a = 1;"));
    contract(&w, PROTO("refuse", "optional int32 a = 1; optional int32 b = 2;"));
    for (int accept = 0; accept < 2; accept++) {
        const struct view *v = catalogue_view(w.a);
        const struct view_topic *t = view_topic_live(v, SLICE_LIT("a"));
        assert_int_equal(
            view_topic_takes(v, t, false, view_schema_by_id(v, SLICE_LIT(""), 1), &older),
            VIEW_TAKEN);
        assert_int_equal(schema_validate(older, SLICE_LIT("\x48\1"), scratch, NULL),
                         accept ? SCHEMA_VALID : SCHEMA_INVALID);
        view_unref(v);
        contract(&w, PROTO("accept", "optional int32 a = 1; optional int32 b = 2;"));
    }
#undef PROTO
    schema_scratch_free(scratch);
    world_close(&w);
}

static void test_keys(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
#define KEYED(type) ",\"key\":{\"format\":\"json\",\"schema\":{\"type\":\"" type "\"}}"
    contract(&w, "[" TEAM("t") "," BYTES_TOPIC("a", KEYED("string")) "]");
    expect(&w, "a-key", "1=1");
    expect(&w, "a-value", "");
    contract(&w, "[" BYTES_TOPIC("a", KEYED("string") ",\"description\":\"x\"") "]");
    expect(&w, "a-key", "1=1");
    contract(&w, "[" BYTES_TOPIC("a", KEYED("integer")) "]");
    expect(&w, "a-key", "1=1 2=2");
    must(&w, schema(&w, "a-key", "false"), "subject.contract", NULL);
    must_register(&w, "a-value", "false", 3, 1); /* nothing is said of values */
#undef KEYED
    world_close(&w);
}

/* Contracts from before get the versions that they have had, some with each entry. */
static void test_adoption(void **state)
{
    (void)state;
    struct world w;
    char doc[300];
    world_open(&w);
    catalogue_set_without_history(w.a, true);
    catalogue_set_without_history(w.b, true);
    contract(&w, "[" TEAM("t") "]");
    w.check = false;
    for (int i = 0; i < 60; i++)
        for (int k = 0; k < 3; k++) {
            snprintf(doc, sizeof doc, "[" JSON_TOPIC("t%d", "{\"minProperties\":%d}", "") "]", i,
                     k == 2 ? i : k);
            contract(&w, doc);
        }
    w.check = true;
    assert_false(catalogue_has_subjects(w.a));
    catalogue_set_without_history(w.a, false);
    catalogue_set_without_history(w.b, false);
    assert_true(decide_subjects_due(w.a));
    must(&w, schema(&w, "x", "true"), "registry.starting", NULL);
    must(&w, ask(&w, SUBJECT_ADOPT, ""), NULL, "\"complete\":false");
    /* Meanwhile contracts change: before their turn, and after it. */
    contract(&w, "[" JSON_TOPIC("t1", "{\"minProperties\":2}", "") "]");
    contract(&w, "[" JSON_TOPIC("t9", "{\"minProperties\":2}", "") "]");
    must(&w, ask(&w, SUBJECT_ADOPT, ""), NULL, "\"complete\":true");
    assert_false(decide_subjects_due(w.a));
    expect(&w, "t0-value", "1=1 2=2 3=1");
    expect(&w, "t1-value", "1=1 2=2 3=3");
    expect(&w, "t9-value", "1=1 2=2 3=10 4=3");
    expect(&w, "t10-value", "1=1 2=2 3=11");
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(view_subjects_n(v), 60);
    view_unref(v);
    must_register(&w, "x", "{\"minProperties\":59}", 60, 1);
    world_close(&w);
}

static struct request *propose(struct world *w, const char *subject, const char *text)
{
    struct request *r = schema(w, subject, text);
    r->subject->change = SUBJECT_PROPOSE;
    r->subject->client = SLICE_LIT("10.0.0.1");
    return r;
}

static size_t proposals(struct world *w)
{
    const struct view *v = catalogue_view(w->b);
    size_t n = view_proposals_n(v);
    view_unref(v);
    return n;
}

static void test_proposals(void **state)
{
    (void)state;
    struct world w;
    char text[60];
    struct arena a;
    arena_init(&a, 0);
    world_open(&w);
    must(&w, propose(&w, "a-value", "true"), "subject.unknown", NULL);
    contract(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]");
    must(&w, propose(&w, "a-value", "{\"type\":\"array\"}"), NULL, "\"proposal\":1}");
    must(&w, propose(&w, "a-value", "{\"type\": \"array\"}"), NULL, "\"proposal\":1}");
    const struct view *v = catalogue_view(w.b);
    const struct view_proposal *p = view_proposal_by_id(v, 1);
    assert_int_equal(p->times, 1); /* so soon it is not counted */
    assert_true(slice_eq_str(p->topic, "a") && slice_eq_str(p->client, "10.0.0.1"));
    assert_true(slice_eq_str(view_proposal_text(p, &a), "{\"type\":\"array\"}"));
    view_unref(v);
    w.now_ms += 60000;
    must(&w, propose(&w, "a-value", "{\"type\":\"array\"}"), NULL, "\"proposal\":1}");
    v = catalogue_view(w.b);
    assert_int_equal(view_proposal_by_id(v, 1)->times, 2);
    view_unref(v);
    for (int i = 2; i <= CATALOGUE_TOPIC_PROPOSALS_MAX; i++) {
        snprintf(text, sizeof text, "{\"minProperties\":%d}", i);
        must(&w, propose(&w, "a-value", text), NULL, NULL);
    }
    must(&w, propose(&w, "a-value", "false"), "proposals.full", NULL);
    struct request *r = ask(&w, SUBJECT_REFUSE, "");
    r->subject->id = 2;
    must(&w, r, NULL, NULL);
    r = ask(&w, SUBJECT_REFUSE, "");
    r->subject->id = 2;
    must(&w, r, "proposal.unknown", NULL);
    /* Accepted by name, with whatever else the contract gets; or because it is what was proposed.
     */
    r = world_documents(&w, "[" JSON_TOPIC("a", "{\"minProperties\":33}", "") "]");
    r->apply.proposal = 3;
    must(&w, r, NULL, NULL);
    assert_int_equal(proposals(&w), CATALOGUE_TOPIC_PROPOSALS_MAX - 2);
    assert_non_null(strstr(w.audit_line, "\"proposal\":3"));
    contract(&w, "[" JSON_TOPIC("a", "{\"minProperties\":4}", "") "]");
    assert_int_equal(proposals(&w), CATALOGUE_TOPIC_PROPOSALS_MAX - 3);
    arena_free(&a);
    world_close(&w);
}

/* The export of one catalogue into an empty one, before the contracts and again after them: the
 * same numbers, because stored records name them. */
static void test_backup(void **state)
{
    (void)state;
    struct world w, x;
    struct bytes text = {0}, again = {0};
    world_open(&w);
    contract(&w, "[" TEAM("t") "," JSON_TOPIC("a", "{\"type\":\"object\"}", "") "]");
    must_register(&w, "gone", "{\"title\":\"gone\"}", 2, 1);
    must(&w, gone(&w, "gone", 0, false), NULL, NULL);
    must(&w, gone(&w, "gone", 0, true), NULL, NULL);
    contract(&w, "[" JSON_TOPIC("a", "\"{ \\\"type\\\": \\\"array\\\"}\"", "") "]");
    must_register(&w, "b", "false", 4, 1);
    must_register(&w, "b", "true", 5, 2);
    must(&w, gone(&w, "b", 1, false), NULL, NULL);
    struct view_reference ref = {SLICE_LIT("b.json"), SLICE_LIT("b"), 2};
    struct request *r = schema(&w, "c", "{\"$ref\":\"b.json\"}");
    r->subject->context = SLICE_LIT("");
    r->subject->reference = &ref;
    r->subject->references_n = 1;
    r->subject->metadata = SLICE_LIT("{\"owner\":\"x\"}");
    must(&w, r, NULL, NULL);
    must(&w, mode(&w, "c", SUBJECT_READONLY), NULL, NULL);
    r = ask(&w, SUBJECT_CONFIG, "");
    r->subject->level = LEVEL_FULL_TRANSITIVE;
    must(&w, r, NULL, NULL);
    must(&w, propose(&w, "a-value", "{\"type\":\"null\"}"), NULL, NULL);
    const struct view *v = catalogue_view(w.a);
    struct json_writer j;
    json_writer_init(&j, &text);
    json_begin_object(&j);
    subjects_export(v, &j);
    json_end_object(&j);
    view_unref(v);
    world_open(&x);
    for (int i = 0; i < 2; i++) {
        r = ask(&x, SUBJECT_RESTORE, "");
        r->subject->text = bytes_slice(&text);
        must(&x, r, NULL, i ? "\"restored\":0,\"left\":0" : "\"restored\":4,\"left\":0");
        contract(&x,
                 "[" TEAM("t") "," JSON_TOPIC("a", "\"{ \\\"type\\\": \\\"array\\\"}\"", "") "]");
    }
    v = catalogue_view(x.b);
    json_writer_init(&j, &again);
    json_begin_object(&j);
    subjects_export(v, &j);
    json_end_object(&j);
    view_unref(v);
    assert_string_equal(bytes_cstr(&again), bytes_cstr(&text));
    must_register(&x, "gone", "{\"title\":\"gone\"}", 2, 1);
    must_register(&x, "gone", "{\"title\":\"new\"}", 7, 2);
    /* A permanent deletion leaves the settings. The versions return, unless it is an alias now. */
    for (int is_alias = 0; is_alias < 2; is_alias++) {
        must(&x, mode(&x, "c", SUBJECT_READWRITE), NULL, NULL);
        must(&x, gone(&x, "c", 0, false), NULL, NULL);
        must(&x, gone(&x, "c", 0, true), NULL, NULL);
        r = ask(&x, SUBJECT_CONFIG, "c");
        r->subject->level = LEVEL_NONE;
        r->subject->config = request_text(r, is_alias ? "{\"alias\":\"b\"}" : "{}");
        must(&x, r, NULL, NULL);
        r = ask(&x, SUBJECT_RESTORE, "");
        r->subject->text = bytes_slice(&text);
        must(&x, r, NULL, is_alias ? "\"missing\":1" : "\"restored\":1,\"left\":0,\"missing\":0");
        v = catalogue_view(x.b);
        const struct view_subject *c = view_subject_by_name(v, SLICE_LIT(""), SLICE_LIT("c"));
        assert_int_equal(c->living_n, !is_alias);
        assert_true(c->mode == SUBJECT_READWRITE && c->level == LEVEL_NONE);
        view_unref(v);
    }
    /* Into a cluster whose numbers are others by now: what does not fit is left out, whole. */
    struct world y;
    world_open(&y);
    must_register(&y, "mine", "{\"title\":\"mine\"}", 1, 1);
    r = ask(&y, SUBJECT_RESTORE, "");
    r->subject->text = bytes_slice(&text);
    must(&y, r, NULL, "\"restored\":3,\"left\":1");
    static const char *const out_of_form[] = {
        "{\"subjects\":[{\"subject\":\"z\",\"versions\":[{}]}]}",
        "{\"subjects\":[{\"subject\":\"z\",\"versions\":[],\"config\":5}]}",
        "{\"subjects\":[{\"subject\":\"z\"}]}",
        "{\"subjects\":[\"z\"]}",
        "{\"subjects\":null}",
        "{\"schema_numbers\":{\"a\":1}}",
        "{\"proposals\":\"x\"}",
    };
    for (size_t i = 0; i < sizeof out_of_form / sizeof *out_of_form; i++) {
        r = ask(&y, SUBJECT_RESTORE, "");
        r->subject->text = slice_str(out_of_form[i]);
        must(&y, r, "registry.invalid", NULL);
    }
    world_close(&y);
    world_close(&x);
    world_close(&w);
    bytes_free(&text);
    bytes_free(&again);
}

static void test_deleted_subjects_do_not_count(void **state)
{
    (void)state;
    struct world w;
    struct facts f = {0};
    world_open(&w);
    w.check = false;
    must_register(&w, "a", "true", 1, 1);
    for (int i = 1; i < CATALOGUE_SUBJECTS_MAX; i++) {
        char name[32];
        snprintf(name, sizeof name, "::s%05d", i);
        struct row s = row_new(TABLE_SUBJECT), v = row_new(TABLE_VERSION);
        s.cell[SUBJECT_KEY].b = v.cell[VERSION_SUBJECT].b = slice_str(name);
        s.cell[SUBJECT_LAST].i = v.cell[VERSION_NUMBER].i = v.cell[VERSION_SCHEMA].i = 1;
        v.cell[VERSION_DELETED].i = i == 7;
        facts_put_any(&f, &s);
        facts_put_any(&f, &v);
    }
    world_commit(&w, &f);
    facts_free(&f);
    must_register(&w, "b", "true", 1, 1);
    must(&w, schema(&w, "c", "true"), "limit.subjects", NULL);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_older_programs_refuse_the_entries),
        cmocka_unit_test(test_versions),
        cmocka_unit_test(test_deletion),
        cmocka_unit_test(test_references),
        cmocka_unit_test(test_modes),
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_contexts),
        cmocka_unit_test(test_images_with_and_without_subjects),
        cmocka_unit_test(test_contracts),
        cmocka_unit_test(test_accepted_versions),
        cmocka_unit_test(test_unknown_fields),
        cmocka_unit_test(test_keys),
        cmocka_unit_test(test_adoption),
        cmocka_unit_test(test_proposals),
        cmocka_unit_test(test_backup),
        cmocka_unit_test(test_deleted_subjects_do_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
