/* The decision on a prepared request parses no Protobuf text and no large one, and has the same
 * outcome. */
#include "../help.h"

#include "catalogue/schemas/parsed_schemas.h"
#include "schema/schema.h"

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
                 "\"value\":{\"format\":\"json\",\"schema\":{\"title\":\"%0*d\",\"maximum\":%d}}}]",
                 PARSED_LARGE_BYTES, 0, (int[]){5, 6, 4, 7}[step]);
}

static void test_prepared_requests(void **state)
{
    (void)state;
    check_steps(write_protobuf, 4);
    check_steps(write_large_json, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_prepared_requests)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
