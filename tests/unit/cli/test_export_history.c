/* The older versions of schemas in a YAML export. */
#include "cli/contracts/export_history.h"
#include "cli/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_an_omission_is_reported(void **state)
{
    static const char catalogue[] = "{\"documents\":[{\"kind\":\"Topic\",\"name\":\"t\",\"value\":{"
                                    "\"compatibility\":\"FULL_TRANSITIVE\"}}],"
                                    "\"subjects\":[{\"subject\":\"t-value\",\"versions\":[]}]}";
    static const char block[4096];
    struct json_doc doc = {0};
    struct bytes yaml = {0};
    (void)state;
    assert_int_equal(json_parse(&doc, slice_str(catalogue), NULL, NULL), 0);
    assert_true(export_history_write(&doc, &yaml));
    assert_true(yaml.n > 0);
    for (bytes_clear(&yaml); yaml.n < CLI_FILE_MAX_BYTES;)
        bytes_add(&yaml, block, sizeof block);
    assert_false(export_history_write(&doc, &yaml));
    assert_int_equal(yaml.n, CLI_FILE_MAX_BYTES);
    bytes_free(&yaml);
    json_free(&doc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_an_omission_is_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
