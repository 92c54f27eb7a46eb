/* The decision on a prepared request parses no Protobuf text and no large one, and has the same
 * outcome. It is divided into steps by the size of the schemas. */
#include "../help.h"

#include "catalogue/outcome.h"
#include "catalogue/schemas/parsed_schemas.h"
#include "decide/decide.h"
#include "schema/comparisons.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static int parses;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
#define WRAPPED(name) __typeof__(name) __real_##name, __wrap_##name
WRAPPED(schema_normal);
WRAPPED(schema_custom_options);
WRAPPED(schema_same_text);

void __wrap_schema_normal(enum schema_format format, struct slice text,
                          const struct schema_reference *refs, size_t refs_n, struct bytes *out)
{
    parses++;
    __real_schema_normal(format, text, refs, refs_n, out);
}

uint64_t __wrap_schema_custom_options(enum schema_format format, struct slice text,
                                      const struct schema_reference *refs, size_t refs_n)
{
    parses += format == SCHEMA_PROTOBUF; /* the other formats have none */
    return __real_schema_custom_options(format, text, refs, refs_n);
}

bool __wrap_schema_same_text(enum schema_format format, struct slice a, struct slice b)
{
    parses += !slice_eq(a, b);
    return __real_schema_same_text(format, a, b);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

#define TOPIC                                                                                      \
    "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",\"value\":{\"format\":"      \
                  "\"protobuf\",\"schema\":\"syntax = 'proto3'; import 'limits.proto'; message A " \
                  "{ %s }\\n//// file limits.proto\\nsyntax = 'proto2'; import "                   \
                  "'google/protobuf/descriptor.proto'; extend google.protobuf.FieldOptions { "     \
                  "optional int32 most = 50000; }\"}}]"

/* Returns the number of parses while the request was decided and applied. */
static int apply_text(struct world *w, const char *text, bool prepare, bool dry_run)
{
    struct request *r = world_documents(w, text);
    r->dry_run = dry_run;
    const struct view *v = catalogue_view(w->a);
    if (prepare) {
        request_prepare(r);
        request_parse_schemas(r, v);
    }
    view_unref(v);
    parses = 0;
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    return parses;
}

static void check_steps(void (*write)(size_t step, struct bytes *out), size_t steps_n)
{
    struct world prepared, plain;
    world_open(&prepared);
    world_open(&plain);
    prepared.check = plain.check = false;
    for (size_t i = 0; i < steps_n; i++) {
        struct bytes text = {0};
        write(i, &text);
        for (int dry_run = 1; dry_run >= 0; dry_run--) {
            assert_true(apply_text(&plain, bytes_cstr(&text), false, dry_run) > 0);
            assert_int_equal(apply_text(&prepared, bytes_cstr(&text), true, dry_run), 0);
        }
        bytes_free(&text);
    }
    assert_int_equal(prepared.entries_n, plain.entries_n);
    for (size_t i = 0; i < plain.entries_n; i++)
        assert_true(slice_eq(bytes_slice(&prepared.entry[i]), bytes_slice(&plain.entry[i])));
    world_close(&prepared);
    world_close(&plain);
}

static void write_protobuf(size_t step, struct bytes *out)
{
    static const char *const steps[] = {"int32 x = 1 [(most) = 5];", "int32   x = 1 [ (most)=5 ];",
                                        "int32 x = 1 [(most) = 6];",
                                        "int32 x = 1 [(most) = 6]; string y = 2;"};
    bytes_printf(out, TOPIC, steps[step]);
}

static void write_large_json(size_t step, struct bytes *out)
{
    bytes_add_str(out, "[" TEAM("t") ",{\"kind\":\"Topic\",\"name\":\"a\",\"team\":\"t\",");
    bytes_printf(out,
                 "\"value\":{\"format\":\"json\",\"compatibility\":\"NONE\","
                 "\"schema\":{\"title\":\"%0*d\",\"maximum\":%d}}}]",
                 PARSED_LARGE_BYTES, 0, (int[]){5, 6, 4, 7}[step]);
}

static void test_prepared_requests(void **state)
{
    (void)state;
    check_steps(write_protobuf, 4);
    check_steps(write_large_json, 4);
}

/* A request for four topics, whose value and key schemas have this maximum and length. */
static struct request *four_topics(struct world *w, int maximum, int bytes)
{
    struct bytes text = {0};
    bytes_add_str(&text, "[" TEAM("t"));
    for (int i = 0; i < 4; i++)
        bytes_printf(&text,
                     ",{\"kind\":\"Topic\",\"name\":\"a%d\",\"team\":\"t\",\"value\":{\"format\":"
                     "\"json\",\"schema\":{\"title\":\"%0*d\",\"maximum\":%d}},"
                     "\"key\":{\"format\":\"json\",\"schema\":{\"maximum\":%d}}}",
                     i, bytes, 0, maximum, maximum);
    bytes_add_str(&text, "]");
    struct request *r = world_documents(w, bytes_cstr(&text));
    bytes_free(&text);
    return r;
}

static void apply_four_topics(struct world *w, int maximum, int bytes)
{
    struct result out = world_do(w, four_topics(w, maximum, bytes));
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

static int count_pauses(struct world *w, int bytes)
{
    struct request *r = four_topics(w, 9, bytes);
    struct result out;
    struct decision *d = decision_begin(w->a, r, 0, &out);
    int pauses = 0;
    while (decision_more(d, 16))
        pauses++;
    decision_end(d);
    result_free(&out);
    request_free(r);
    return pauses;
}

static void test_large_schemas_have_steps_of_their_own(void **state)
{
    enum { LARGE_BYTES = 300 << 10 };
    struct world w;
    (void)state;
    world_open(&w);
    assert_int_equal(count_pauses(&w, 1), 0);
    assert_int_equal(count_pauses(&w, LARGE_BYTES), 4);
    apply_four_topics(&w, 5, LARGE_BYTES);
    assert_int_equal(count_pauses(&w, 1), 4); /* the schemas that are replaced count too */
    world_close(&w);
}

static void test_small_schemas_and_keys_are_compared_in_advance(void **state)
{
    struct world w;
    (void)state;
    world_open(&w);
    apply_four_topics(&w, 5, 1);
    struct request *r = four_topics(&w, 6, 1);
    const struct view *v = catalogue_view(w.a);
    struct request_document *d = &r->apply.documents[1];
    struct document_errors errors = {0};
    assert_int_equal(document_compile(d->document, &d->schema, &errors), 0);
    request_prepare(r);
    request_parse_schemas(r, v);
    struct schema *key = parsed_key_schema(r->apply.parsed, &d->document->topic);
    assert_ptr_not_equal(schema_without_comparisons(d->schema), d->schema);
    assert_ptr_not_equal(schema_without_comparisons(key), key);
    schema_unref(key);
    request_free(r);
    view_unref(v);
    world_close(&w);
}

static void test_digest_is_prepared(void **state)
{
    uint8_t plain[DIGEST_BYTES], prepared[DIGEST_BYTES];
    struct world w;
    (void)state;
    world_open(&w);
    struct request *r = four_topics(&w, 5, 1);
    r->idempotency_key = SLICE_LIT("once");
    outcome_request_digest(r, plain);
    outcome_prepare_digest(r);
    assert_non_null(parsed_request_digest(r->apply.parsed).p);
    outcome_request_digest(r, prepared);
    assert_memory_equal(plain, prepared, DIGEST_BYTES);
    request_free(r);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_prepared_requests),
        cmocka_unit_test(test_digest_is_prepared),
        cmocka_unit_test(test_large_schemas_have_steps_of_their_own),
        cmocka_unit_test(test_small_schemas_and_keys_are_compared_in_advance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
