/* References, URL prefixes, index entries and ranges. */
#include "attachments/format.h"
#include "policy/attachments.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define HEX    "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define PREFIX "https://files.example.com/shop/"

static enum verdict_code verdict_of(const char *value, int64_t max_bytes, struct slice missing)
{
    struct slice prefixes[] = {SLICE_LIT(PREFIX), SLICE_LIT("s3://bucket/")};
    struct contract c = {.attachments = {.max_bytes = max_bytes, .prefixes = {prefixes, 2}}};
    struct verdict v = {0};
    size_t count = 0;
    bool valid = attachments_validate(&c, slice_str(value), missing, &count, &v);
    assert_int_equal(valid, v.code == VERDICT_ACCEPTED);
    return v.code;
}

static void test_references(void **state)
{
    (void)state;
    static const char *const valid[] = {HEX, "sha256:" HEX, "sha256:" HEX " , " HEX,
                                        HEX ",s3://bucket/a#sha256=" HEX};
    static const char *const invalid[] = {NULL,    "",      "sha256:00", "sha1:" HEX,
                                          HEX "0", HEX ",", PREFIX "a",  "#sha256=" HEX};
    struct attachment a;
    for (size_t i = 0; i < sizeof valid / sizeof *valid; i++)
        assert_int_equal(verdict_of(valid[i], 1, SLICE_NULL), VERDICT_ACCEPTED);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal(verdict_of(invalid[i], 1, SLICE_NULL), VERDICT_OBJECT_INVALID);
    assert_int_equal(verdict_of(HEX, -1, SLICE_NULL), VERDICT_OBJECT_NOT_ALLOWED);
    assert_true(attachment_parse(SLICE_LIT(HEX), &a));
    assert_int_equal(verdict_of(valid[3], 1, slice_of(a.sha256, sizeof a.sha256)),
                     VERDICT_OBJECT_MISSING);
}

static enum verdict_code verdict_of_url(const char *url)
{
    char value[300];
    (void)snprintf(value, sizeof value, "%s#sha256=" HEX, url);
    return verdict_of(value, -1, SLICE_NULL);
}

static void test_urls_cannot_leave_their_prefix(void **state)
{
    (void)state;
    static const char *const allowed[] = {
        PREFIX "a.pdf",     PREFIX ".hidden/a..b",          PREFIX "a%20b%25.pdf",
        PREFIX "caf%C3%A9", PREFIX "a?sig=x%2Fy&next=/../", "s3://bucket/a/b",
    };
    static const char *const rejected[] = {
        PREFIX "../hr/a",
        PREFIX "a/../../hr",
        PREFIX "..",
        PREFIX "./a",
        PREFIX "%2e%2e/hr",
        PREFIX ".%2E/hr",
        PREFIX "%252e%252e/",
        PREFIX "..;/hr",
        PREFIX "a%2f..%2fb",
        PREFIX "..\\hr",
        PREFIX "a%5c",
        PREFIX ".\t./hr",
        PREFIX "%c0%ae%c0%ae/",
        PREFIX "a%00",
        PREFIX "a%",
        PREFIX "a#b",
        "https://files.example.com/shopping/a",
        "https://files.example.com.evil.test/shop/a",
        "https://files.example.com@evil.test/shop/a",
        "https://files.example.com:8443/shop/a",
        "http://files.example.com/shop/a",
        "s3://bucket-2/a",
    };
    for (size_t i = 0; i < sizeof allowed / sizeof *allowed; i++)
        assert_int_equal(verdict_of_url(allowed[i]), VERDICT_ACCEPTED);
    for (size_t i = 0; i < sizeof rejected / sizeof *rejected; i++)
        assert_int_equal(verdict_of_url(rejected[i]), VERDICT_OBJECT_NOT_ALLOWED);
}

static size_t prefix_errors(const char *text)
{
    struct slice prefix = slice_str(text);
    struct contract c = {.attachments = {.unused_ms = -1, .prefixes = {&prefix, 1}}};
    struct document_errors errors = {0};
    attachments_check(&errors, &c);
    size_t n = errors.n;
    document_errors_free(&errors);
    return n;
}

static void test_prefixes(void **state)
{
    (void)state;
    static const char *const invalid[] = {"",
                                          "https://",
                                          "https:///",
                                          "https://host",
                                          "host/a/",
                                          "https://host/a",
                                          "https://u:p@host/",
                                          "https://*.host/",
                                          "https://host/../",
                                          "https://host/?a=/"};
    assert_int_equal(prefix_errors(PREFIX) + prefix_errors("s3://bucket/"), 0);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal(prefix_errors(invalid[i]), 1);
}

static void test_entries(void **state)
{
    (void)state;
    struct object_entry e = {OBJECT_STORED, {1}, 2,   OBJECT_CHUNKS_MAX, 4, ATTACHMENT_MAX_BYTES, 6,
                             {7},           {8}, true},
                        read;
    uint8_t text[OBJECT_ENTRY_BYTES], again[OBJECT_ENTRY_BYTES];
    object_entry_write(&e, text);
    assert_int_equal(text[0], 1); /* the only version that earlier releases read */
    assert_true(object_entry_read(slice_of(text, sizeof text), &read));
    object_entry_write(&read, again);
    assert_memory_equal(text, again, sizeof text);
    assert_false(object_entry_read(slice_of(text, sizeof text - 1), &read));
    e.size_bytes = OBJECT_CHUNK_BYTES; /* does not match the number of chunks */
    object_entry_write(&e, text);
    assert_false(object_entry_read(slice_of(text, sizeof text), &read));
    assert_int_equal(object_chunks(0), 1);
    assert_int_equal(object_chunks(OBJECT_CHUNK_BYTES), 1);
    assert_int_equal(object_chunks(OBJECT_CHUNK_BYTES + 1), 3);
}

static void test_ranges(void **state)
{
    (void)state;
    static const struct {
        const char *field;
        int64_t size;
        enum object_range kind;
        int64_t from, to;
    } cases[] = {
        {"bytes=0-0", 10, OBJECT_RANGE_PART, 0, 1},
        {"Bytes=2-", 10, OBJECT_RANGE_PART, 2, 10},
        {"bytes=2-99999999999999999999999", 10, OBJECT_RANGE_PART, 2, 10},
        {"bytes=-3", 10, OBJECT_RANGE_PART, 7, 10},
        {"bytes=-30", 10, OBJECT_RANGE_PART, 0, 10},
        {"bytes=10-", 10, OBJECT_RANGE_UNSATISFIABLE, 0, 10},
        {"bytes=-0", 10, OBJECT_RANGE_UNSATISFIABLE, 0, 10},
        {"bytes=0-", 0, OBJECT_RANGE_UNSATISFIABLE, 0, 0},
        {"bytes=-1", 0, OBJECT_RANGE_WHOLE, 0, 0},
        {"bytes=5-2", 10, OBJECT_RANGE_WHOLE, 0, 10},
        {"bytes=0-1,4-5", 10, OBJECT_RANGE_WHOLE, 0, 10},
        {"bytes=-", 10, OBJECT_RANGE_WHOLE, 0, 10},
        {"lines=1-2", 10, OBJECT_RANGE_WHOLE, 0, 10},
        {NULL, 10, OBJECT_RANGE_WHOLE, 0, 10},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t from, to;
        assert_int_equal(object_range_parse(slice_str(cases[i].field), cases[i].size, &from, &to),
                         cases[i].kind);
        assert_int_equal(from, cases[i].from);
        assert_int_equal(to, cases[i].to);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_references), cmocka_unit_test(test_urls_cannot_leave_their_prefix),
        cmocka_unit_test(test_prefixes),   cmocka_unit_test(test_entries),
        cmocka_unit_test(test_ranges),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
