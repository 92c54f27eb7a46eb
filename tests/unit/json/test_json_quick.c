/* Two ways lead to a verdict: while reading, and over the tape. Values that are surely valid take
 * the first; whatever a value is, both say the same of it. */
#include "base/mem.h"
#include "json/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const char order_schema[] =
    "{\"type\":\"object\",\"required\":[\"id\",\"total\",\"a name of 19 bytes\"],\"properties\":{"
    "\"id\":{\"type\":\"integer\",\"minimum\":1,\"maximum\":99},\"total\":{\"type\":\"number\","
    "\"exclusiveMinimum\":-1.5,\"exclusiveMaximum\":130},\"state\":{\"enum\":[\"NEW\",\"SENT\"]},"
    "\"a name of 19 bytes\":{\"type\":\"boolean\"},\"say \\\"x\\\"\":{\"type\":\"null\"},"
    "\"code\":{\"type\":\"string\",\"pattern\":\"^[A-Z]+-[0-9]$\",\"minLength\":3},"
    "\"name\":{\"type\":[\"string\",\"null\"],\"maxLength\":8},\"cents\":{\"multipleOf\":0.01},"
    "\"lines\":{\"type\":\"array\",\"minItems\":1,\"maxItems\":2,\"items\":{\"type\":\"object\","
    "\"additionalProperties\":false,\"properties\":{\"n\":{\"type\":\"integer\"}}}}},"
    "\"additionalProperties\":{\"type\":\"string\"}}";

static const struct {
    const char *schema, *payload;
} taken_at_once[] = {
    {order_schema, "{\"id\":7,\"total\":129.9,\"a name of 19 bytes\":true}"},
    {order_schema, " { \"total\" : -1.25 ,\n\t\"other\":\"\\u00e9\\\"\", \"a name of 19 "
                   "bytes\":false,\"id\" :1 }\n"},
    {order_schema, "{\"id\":99,\"total\":0,\"state\":\"SENT\",\"a name of 19 bytes\":true,"
                   "\"code\":\"AB-7\",\"name\":\"\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80 1234\","
                   "\"cents\":12.34,\"lines\":[{},{\"n\":-20}],\"one\":\"\",\"two\":\"2\"}"},
    {"{}", "[[],{},[{\"a\":null}],1e5,-0.0,\"\"]"},
    {"{\"type\":\"string\"}", "\"x\""},
    {"{\"maximum\":1152921504606846977}", "1152921504606846976"},
    {"{\"minimum\":-99999999999999999}", "-99999999999999999"},
};

static struct json_program *compile(const char *schema)
{
    struct json_program *program = NULL;
    struct json_compile_options options = {.check_formats = true};
    assert_int_equal(
        json_program_compile(slice_str(schema), NULL, 0, &options, &program, NULL, NULL), 0);
    return program;
}

/* In memory of its own, so that a reader that goes too far is seen. */
static enum schema_verdict judge(const struct json_program *program, struct slice text,
                                 struct json_scratch_run *s)
{
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    uint8_t *copy = mem_alloc(text.n + !text.n);
    memcpy(copy, text.p, text.n);
    text.p = copy;
    enum schema_verdict whole = SCHEMA_MALFORMED;
    if (json_parse(json_scratch_tape(s), text, &limits, NULL) == 0)
        whole = json_program_run_tape(program, s, NULL, 0, NULL);
    assert_int_equal(json_program_run(program, text, s, NULL, 0, NULL), whole);
    mem_free(copy);
    return whole;
}

static void valid_ones_are_taken_at_once(void **state)
{
    (void)state;
    struct json_scratch_run *s = json_scratch_new();
    for (size_t i = 0; i < sizeof taken_at_once / sizeof *taken_at_once; i++) {
        struct json_program *program = compile(taken_at_once[i].schema);
        struct slice text = slice_str(taken_at_once[i].payload);
        assert_int_equal(judge(program, text, s), SCHEMA_VALID);
        if (strchr(taken_at_once[i].payload, 'e') == NULL || text.p[0] != '[') /* 1e5 */
            assert_true(quick_is_valid_json(program, text, s));
        json_program_free(program);
    }
    json_scratch_free(s);
}

/* Cut anywhere, and with each byte replaced by each that means something. */
static void both_ways_say_the_same(void **state)
{
    (void)state;
    static const char bytes[] = "\"\\{}[]:,-+.eE0159 \n\x01\x7f\x80\xbf\xc3\xe0\xed\xf0\xfftnu";
    struct json_scratch_run *s = json_scratch_new();
    for (size_t i = 0; i < sizeof taken_at_once / sizeof *taken_at_once; i++) {
        struct json_program *program = compile(taken_at_once[i].schema);
        struct slice text = slice_str(taken_at_once[i].payload);
        uint8_t *changed = mem_alloc(text.n);
        memcpy(changed, text.p, text.n);
        for (size_t at = 0; at < text.n; at++) {
            judge(program, slice_of(text.p, at), s);
            judge(program, slice_of(text.p + at, text.n - at), s);
            for (size_t k = 0; k < sizeof bytes; k++) {
                changed[at] = (uint8_t)bytes[k];
                judge(program, slice_of(changed, text.n), s);
            }
            changed[at] = text.p[at];
        }
        mem_free(changed);
        json_program_free(program);
    }
    json_scratch_free(s);
}

static void names_that_stand_twice(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{\"a\":1,\"a\":1}",
        "{\"b\":1,\"c\":1,\"b\":1}",
        "{\"a\":1,\"\\u0061\":1}",
        "{\"b\":{\"b\":1,\"c\":{\"b\":1},\"b\":2}}",
    };
    struct json_scratch_run *s = json_scratch_new();
    struct json_program *program = compile("{\"properties\":{\"a\":{}}}");
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_int_equal(judge(program, slice_str(texts[i]), s), SCHEMA_MALFORMED);
    assert_int_equal(judge(program, SLICE_LIT("{\"b\":{\"b\":1,\"a\":{\"b\":1}},\"a\":2}"), s),
                     SCHEMA_VALID);
    json_program_free(program);
    json_scratch_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(valid_ones_are_taken_at_once),
        cmocka_unit_test(both_ways_say_the_same),
        cmocka_unit_test(names_that_stand_twice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
