/* What a schema refers to comes into its text, and the text compiles alone. */
#include "schema/bundle.h"

#include "../../lib/speed.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

static void expect(enum schema_format format, const char *text, const struct schema_reference *refs,
                   size_t n, const char *valid, const char *invalid)
{
    struct bytes out = {0};
    struct schema *schema = NULL;
    struct schema_options options = {0};
    struct schema_problem problem = {0};
    struct err err = {0};
    assert_true(schema_bundle(format, slice_str(text), refs, n, &out));
    if (schema_compile(format, bytes_slice(&out), NULL, 0, &options, &schema, &problem, &err) != 0)
        fail_msg("%s: %s", err.msg, bytes_cstr(&out));
    struct schema_scratch *scratch = schema_scratch_new();
    assert_int_equal(schema_judge_example(schema, slice_str(valid), scratch, &problem),
                     SCHEMA_VALID);
    assert_int_equal(schema_judge_example(schema, slice_str(invalid), scratch, &problem),
                     SCHEMA_INVALID);
    schema_scratch_free(scratch);
    schema_unref(schema);
    bytes_free(&out);
}

static void test_json(void **state)
{
    const struct schema_reference refs[] = {
        {SLICE_LIT("money.json"), SLICE_LIT("{\"$id\":\"https://example.com/m\",\"properties\":{"
                                            "\"of\":{\"$ref\":\"currency.json\"}}}\n")},
        {SLICE_LIT("currency.json"), SLICE_LIT("{\"enum\":[\"EUR\"]}")}};
    (void)state;
    expect(SCHEMA_JSON, "{\"$ref\":\"money.json\"}", refs, 2, "{\"of\":\"EUR\"}",
           "{\"of\":\"USD\"}");
    expect(SCHEMA_JSON,
           "{\"$id\":\"https://example.com/s/order.json\",\"$defs\":{\"a\":true},"
           "\"items\":{\"$ref\":\"money.json\"}}",
           refs, 2, "[{\"of\":\"EUR\"}]", "[{\"of\":\"USD\"}]");
}

static void test_avro(void **state)
{
    const struct schema_reference refs[] = {
        {SLICE_LIT("Money"),
         SLICE_LIT("{\"type\":\"record\",\"name\":\"x.Money\",\"fields\":[{\"name\":\"of\","
                   "\"type\":\"Currency\"}]}")},
        {SLICE_LIT("Currency"),
         SLICE_LIT("{\"type\":\"enum\",\"name\":\"x.Currency\",\"symbols\":[\"EUR\"]}")}};
    (void)state;
    expect(SCHEMA_AVRO, "{\"type\":\"array\",\"items\":\"x.Money\"}", refs, 2, "[{\"of\":\"EUR\"}]",
           "[{\"of\":\"USD\"}]");
    struct bytes out = {0};
    bool drops_tags = false;
    avro_bundle_references(SLICE_LIT("{\"type\":\"x.Money\"}"), refs, 2, &out, &drops_tags);
    assert_false(drops_tags);
    avro_bundle_references(SLICE_LIT("{\"type\":\"x.Money\",\"confluent:tags\":[\"PII\"]}"), refs,
                           2, &out, &drops_tags);
    assert_true(drops_tags);
    bytes_free(&out);
}

static void test_spelled_out(void **state)
{
    static const char *const same[] = {
        "{\"type\":\"record\",\"name\":\"O\",\"namespace\":\"x\",\"fields\":["
        "{\"name\":\"a\",\"type\":{\"type\":\"fixed\",\"name\":\"M\",\"size\":2}},"
        "{\"name\":\"b\",\"type\":[\"null\",\"M\"]}]}",
        "{\"type\":\"record\",\"name\":\"O\",\"namespace\":\"x\",\"fields\":["
        "{\"name\":\"a\",\"type\":{\"namespace\":\"x\",\"type\":\"fixed\",\"name\":\"M\",\"size\":"
        "2}},"
        "{\"name\":\"b\",\"type\":[\"null\",\"x.M\"]}]}"};
    struct bytes out[2] = {0};
    (void)state;
    for (int i = 0; i < 2; i++)
        avro_spell_out(slice_str(same[i]), &out[i]);
    assert_true(schema_same_text(SCHEMA_AVRO, bytes_slice(&out[0]), bytes_slice(&out[1])));
    assert_true(schema_same_text(SCHEMA_AVRO, bytes_slice(&out[0]), slice_str(same[1])));
    for (int i = 0; i < 2; i++)
        bytes_free(&out[i]);
}

/* Less than a node's threads have. Without optimisation, and with sanitizers, frames are up to
 * seven times as large. */
#ifdef __OPTIMIZE__
enum { STACK_BYTES = 512 << 10 };
#else
enum { STACK_BYTES = 4 << 20 };
#endif

/* Each refers to the next from deep within: that may not take a thread's stack. */
static void *bundle_chain(void *arg)
{
    enum { N = 200, DEEP = 18 };
    struct schema_reference refs[N];
    struct bytes text[N + 1] = {0}, name[N] = {0}, out = {0};
    struct schema *schema = NULL;
    struct err err = {0};
    for (int i = 0; i < N; i++) {
        bytes_printf(&name[i], "R%d_0", i);
        for (int k = 0; k < DEEP; k++)
            bytes_printf(&text[i],
                         "{\"type\":\"record\",\"name\":\"R%d_%d\",\"fields\":[{\"name\":\"x\","
                         "\"type\":",
                         i, k);
        bytes_printf(&text[i], "\"R%d_0\"", i + 1);
        for (int k = 0; k < DEEP; k++)
            bytes_add_str(&text[i], "}]}");
        refs[i] = (struct schema_reference){bytes_slice(&name[i]), bytes_slice(&text[i])};
    }
    if (schema_bundle(SCHEMA_AVRO, SLICE_LIT("[\"R0_0\"]"), refs, N, &out))
        *(int *)arg =
            schema_compile(SCHEMA_AVRO, bytes_slice(&out), NULL, 0, NULL, &schema, NULL, &err);
    for (int i = 0; i < N; i++) {
        bytes_free(&name[i]);
        bytes_free(&text[i]);
    }
    bytes_free(&out);
    return NULL;
}

static void test_deep(void **state)
{
    pthread_attr_t small;
    pthread_t thread;
    int rc = 0;
    (void)state;
    pthread_attr_init(&small);
    pthread_attr_setstacksize(&small, STACK_BYTES);
    assert_int_equal(pthread_create(&thread, &small, bundle_chain, &rc), 0);
    pthread_join(thread, NULL);
    pthread_attr_destroy(&small);
    assert_int_equal(rc, ERR_LIMIT);
}

/* A name that nobody has, again and again beside a large reference; and many types. */
static void test_many_names(void **state)
{
    struct bytes large = {0}, text = {0}, out = {0};
    (void)state;
    bytes_add_str(&large, "{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"");
    for (int i = 0; i < 40000; i++)
        bytes_printf(&large, ",\"A%d\"", i);
    bytes_add_str(&large, "]}");
    bytes_add_str(&text, "[\"E\"");
    for (int i = 0; i < 15000; i++)
        bytes_printf(&text, ",\"No\",{\"type\":\"fixed\",\"name\":\"F%d\",\"size\":1},\"F%d\"", i,
                     i);
    bytes_add_str(&text, "]");
    const struct schema_reference ref = {SLICE_LIT("E"), bytes_slice(&large)};
    clock_t from = clock();
    assert_true(schema_bundle(SCHEMA_AVRO, bytes_slice(&text), &ref, 1, &out));
    double seconds = (double)(clock() - from) / CLOCKS_PER_SEC;
    if (seconds > 3 && speed_is_checked()) /* mostly 0.05 */
        fail_msg("takes %.1f s", seconds);
    bytes_free(&large);
    bytes_free(&text);
    bytes_free(&out);
}

static void test_expansion_has_a_limit(void **state)
{
    enum { NAMESPACE_BYTES = 100000 };
    struct bytes text = {0}, out = {0};
    (void)state;
    bytes_printf(&text, "{\"type\":\"record\",\"name\":\"R\",\"namespace\":\"n%0*d\",",
                 NAMESPACE_BYTES, 0);
    bytes_add_str(&text, "\"fields\":[{\"name\":\"f\",\"type\":[\"x.F\"");
    for (int i = 0; i <= AVRO_EXPANSION_MAX_BYTES / NAMESPACE_BYTES; i++)
        bytes_add_str(&text, ",\"R\"");
    bytes_add_str(&text, "]}]}");
    avro_spell_out(bytes_slice(&text), &out);
    assert_true(slice_eq(bytes_slice(&out), bytes_slice(&text)));

    const struct schema_reference ref = {
        SLICE_LIT("x.F"), SLICE_LIT("{\"type\":\"fixed\",\"name\":\"x.F\",\"size\":1}")};
    bytes_clear(&out);
    avro_bundle_references(bytes_slice(&text), &ref, 1, &out, NULL);
    assert_true(slice_eq(bytes_slice(&out), bytes_slice(&text)));
    bytes_free(&text);
    bytes_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json),        cmocka_unit_test(test_avro),
        cmocka_unit_test(test_spelled_out), cmocka_unit_test(test_deep),
        cmocka_unit_test(test_many_names),  cmocka_unit_test(test_expansion_has_a_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
