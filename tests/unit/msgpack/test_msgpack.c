/* MessagePack values as the JSON that they stand for, and judged by a JSON Schema. */
#include "base/codec.h"
#include "schema/schema.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

static unsigned allocations;
void *__real_mem_alloc(size_t n);
void *__wrap_mem_alloc(size_t n);
void *__real_mem_zalloc(size_t n, size_t size);
void *__wrap_mem_zalloc(size_t n, size_t size);
void *__real_mem_realloc(void *p, size_t n);
void *__wrap_mem_realloc(void *p, size_t n);
void *__wrap_mem_alloc(size_t n)
{
    allocations++;
    return __real_mem_alloc(n);
}
void *__wrap_mem_zalloc(size_t n, size_t size)
{
    allocations++;
    return __real_mem_zalloc(n, size);
}
void *__wrap_mem_realloc(void *p, size_t n)
{
    allocations++;
    return __real_mem_realloc(p, n);
}

static struct schema *compile(const char *text)
{
    struct schema *s = NULL;
    struct err err = {0};
    if (schema_compile(SCHEMA_MSGPACK, slice_str(text), NULL, 0, NULL, &s, NULL, &err) != 0)
        fail_msg("refused: %s", err.msg);
    return s;
}

static struct slice of_hex(const char *hex, struct bytes *out)
{
    size_t n;
    bytes_clear(out);
    bytes_reserve(out, strlen(hex) / 2 + 1);
    assert_true(hex_get(slice_str(hex), out->p, out->cap, &n));
    out->n = n;
    return bytes_slice(out);
}

/* What each form of the specification is as JSON. */
static void as_json(void **state)
{
    static const struct {
        const char *hex, *json;
    } cases[] = {
        {"c0", "null"},
        {"c3", "true"},
        {"7f", "127"},
        {"e0", "-32"},
        {"ccff", "255"},
        {"cdffff", "65535"},
        {"ceffffffff", "4294967295"},
        {"cfffffffffffffffff", "18446744073709551615"},
        {"d080", "-128"},
        {"d18000", "-32768"},
        {"d280000000", "-2147483648"},
        {"d38000000000000000", "-9223372036854775808"},
        {"d3000000000000000c", "12"},
        {"ca3dcccccd", "0.1"}, /* a float has the decimal that it was made of */
        {"cb3fb999999999999a", "0.1"},
        {"cb4028000000000000", "12"},
        {"cb7e37e43c8800759c", "1e+300"},
        {"cb7ff0000000000000", "\"Infinity\""},
        {"cbfff0000000000000", "\"-Infinity\""},
        {"ca7fc00000", "\"NaN\""},
        {"a3e282ac", "\"\xe2\x82\xac\""},
        {"a0", "\"\""},
        {"d903612262", "\"a\\\"b\""},
        {"da0001615c", NULL},
        {"c403ff00fe", "\"/wD+\""},
        {"c401ff", "\"/w==\""},
        {"c400", "\"\""},
        {"93010203", "[1,2,3]"},
        {"dc0000", "[]"},
        {"80", "{}"},
        {"82a16101a16290", "{\"a\":1,\"b\":[]}"},
        {"8201a16102a162", "{\"1\":\"a\",\"2\":\"b\"}"}, /* keys that are no texts */
        {"85c001c202c303cb3ff800000000000004c401ff05",
         "{\"null\":1,\"false\":2,\"true\":3,\"1.5\":4,\"/w==\":5}"},
        {"d6ff5e0be100", "\"2020-01-01T00:00:00Z\""},
        {"d7ff00000004386d43805e0be100", NULL},
        {"d7ff773594005e0be100", "\"2020-01-01T00:00:00.500000000Z\""},
        {"c70cff00000001fffffffffffffffe", "\"1969-12-31T23:59:58.000000001Z\""},
        {"c70cff000000007fffffffffffffff", "{\"type\":-1,\"data\":\"AAAAAH//////////\"}"},
        {"d40542", "{\"type\":5,\"data\":\"Qg==\"}"},
        {"c70005", "{\"type\":5,\"data\":\"\"}"},
    };
    struct schema *s = compile("true");
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes value = {0}, text = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        bytes_clear(&text);
        bool ok = schema_print(s, of_hex(cases[i].hex, &value), scratch, &text);
        if (ok != (cases[i].json != NULL) ||
            (ok && !slice_eq_str(bytes_slice(&text), cases[i].json)))
            fail_msg("%s: %s", cases[i].hex, ok ? bytes_cstr(&text) : "refused");
    }
    bytes_free(&value);
    bytes_free(&text);
    schema_scratch_free(scratch);
    schema_unref(s);
    (void)state;
}

static void from_json(void **state)
{
    static const struct {
        const char *json, *hex;
    } cases[] = {
        {"[null,true,false]", "93c0c3c2"},
        {"[127,128,255,256,65535,65536]", "967fcc80ccffcd0100cdffffce00010000"},
        {"[4294967295,4294967296,18446744073709551615]",
         "93ceffffffffcf0000000100000000cfffffffffffffffff"},
        {"[-32,-33,-128,-129,-32768,-32769]", "96e0d0dfd080d1ff7fd18000d2ffff7fff"},
        {"[-2147483648,-2147483649]", "92d280000000d3ffffffff7fffffff"},
        {"0.1", "cb3fb999999999999a"},
        {"{\"a\\u00e9\":\"\\n\"}", "81a361c3a9a10a"},
        {"18446744073709551616", NULL},
        {"-9223372036854775809", NULL},
        {"1e999", NULL},
    };
    struct schema *s = compile("true");
    struct bytes value = {0}, hex = {0};
    struct schema_problem p;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        bytes_clear(&value);
        bytes_clear(&hex);
        bool ok = schema_encode(s, slice_str(cases[i].json), &value, &p) == SCHEMA_VALID;
        hex_add(&hex, bytes_slice(&value));
        if (ok != (cases[i].hex != NULL) || (ok && !slice_eq_str(bytes_slice(&hex), cases[i].hex)))
            fail_msg("%s: %s", cases[i].json, ok ? bytes_cstr(&hex) : p.message);
    }
    bytes_free(&value);
    bytes_free(&hex);
    schema_unref(s);
    (void)state;
}

#define ORDER                                                                                      \
    "{\"type\":\"object\",\"required\":[\"id\"],\"properties\":{\"id\":{\"type\":\"string\"},"     \
    "\"n\":{\"type\":\"integer\",\"maximum\":10},\"7\":{\"const\":\"x\"},"                         \
    "\"at\":{\"type\":\"string\",\"pattern\":\"^2\"}},\"additionalProperties\":false}"

/* The same places and words as for JSON. */
static void refusals(void **state)
{
    static const struct {
        const char *hex, *rule, *path, *message;
    } cases[] = {
        {"80", "required", "", "must have required property 'id'"},
        {"81a2696405", "type", "/id", "must be string"},
        {"82a26964a161a16e0b", "maximum", "/n", "must be <= 10"},
        {"82a26964a161a16ecb3ff8000000000000", "type", "/n", "must be integer"},
        {"82a26964a16107a179", "const", "/7", "must be equal to constant"},
        {"82a26964a16108a179", "additionalProperties", "", "must NOT have additional property '8'"},
        {"82a26964a161a26174d6ff00000000", "pattern", "/at", "must match pattern \"^2\""},
        {"", "malformed", "", "the value ends too early (byte 0)"},
        {"81a26964", "malformed", "", "the value ends too early (byte 4)"},
        {"81a26964a5616161", "malformed", "", "the value ends too early (byte 5)"},
        {"c1", "malformed", "", "0xc1 is not a valid type byte (byte 0)"},
        {"a2c328", "malformed", "", "a string is not UTF-8 (use bin for bytes) (byte 1)"},
        {"c0c0", "malformed", "", "bytes follow the value (byte 1)"},
        {"8201a161a131a162", "malformed", "", "a map that ends here has a duplicate key (byte 8)"},
        {"819001", "malformed", "", "a key is an array, a map or an extension (byte 1)"},
        {"8191c001", "malformed", "", "a key is an array, a map or an extension (byte 1)"},
        {"7b226964223a2261227d", "malformed", "",
         "begins with \"{\", as JSON does; the contract expects MessagePack"},
    };
    struct schema *s = compile(ORDER);
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes value = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema_problem p = {0};
        enum schema_verdict v = schema_validate(s, of_hex(cases[i].hex, &value), scratch, &p);
        assert_int_equal(v, strcmp(cases[i].rule, "malformed") == 0 ? SCHEMA_MALFORMED
                                                                    : SCHEMA_INVALID);
        assert_string_equal(p.rule, cases[i].rule);
        assert_string_equal(p.path, cases[i].path);
        assert_string_equal(p.message, cases[i].message);
    }
    bytes_free(&value);
    schema_scratch_free(scratch);
    schema_unref(s);
    (void)state;
}

/* Lengths that promise too much, depth, and colliding keys end soon. */
static void bombs(void **state)
{
    static const char *const heads[] = {"ddffffffff", "dfffffffff", "dbffffffff", "c6ffffffff",
                                        "c9ffffffff05"};
    struct schema *s = compile("true");
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes value = {0};
    clock_t start = clock();
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        of_hex(heads[i], &value);
        for (int k = 0; k < 1000000; k++)
            bytes_add_u8(&value, 0xc0);
        assert_int_not_equal(schema_validate(s, bytes_slice(&value), scratch, NULL), SCHEMA_VALID);
    }
    for (int depth = 128; depth <= 129; depth++) {
        bytes_clear(&value);
        for (int k = 0; k < depth; k++)
            bytes_add_u8(&value, 0x91);
        bytes_add_u8(&value, 0xc0);
        assert_int_equal(schema_validate(s, bytes_slice(&value), scratch, NULL),
                         depth > 128 ? SCHEMA_MALFORMED : SCHEMA_VALID);
    }
    assert_speed(clock() - start < 5 * CLOCKS_PER_SEC);
    bytes_free(&value);
    schema_scratch_free(scratch);
    schema_unref(s);
    (void)state;
}

static void allocates_nothing(void **state)
{
    struct schema *s = compile(ORDER);
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes value = {0};
    struct slice v = of_hex("84a26964a161a16e0a07a178a26174a132", &value);
    assert_int_equal(schema_validate(s, v, scratch, NULL), SCHEMA_VALID);
    allocations = 0;
    for (int i = 0; i < 100; i++)
        assert_int_equal(schema_validate(s, v, scratch, NULL), SCHEMA_VALID);
    assert_int_equal(allocations, 0);
    bytes_free(&value);
    schema_scratch_free(scratch);
    schema_unref(s);
    (void)state;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(as_json), cmocka_unit_test(from_json),         cmocka_unit_test(refusals),
        cmocka_unit_test(bombs),   cmocka_unit_test(allocates_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
