/* The fields `personal` of a Topic, a Policy and a Grant. */
#include "policy/masks/personal.h"
#include "policy/policy.h"
#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TOPIC(more)                                                                                \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"value\":{\"format\":\"bytes\"}" more "}"
#define PERSONAL(members) TOPIC(",\"index\":[\"/id\"],\"personal\":{" members "}")
#define MASK(members)     PERSONAL("\"mode\":\"mask\"," members)
#define GRANT(more)       "{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"ada\"]" more "}"

static void test_marks_are_read_and_written_back(void **state)
{
    struct bytes first = {0}, second = {0};
    (void)state;
    struct document *d = help_document(
        MASK("\"fields\":[\"/a/*/b\",\"header:user\",\"attachments\",\"value\"],\"tags\":[\"PII\"],"
             "\"subject\":\"/id\",\"replace\":{\"/z\":{ \"y\": 1, \"x\": null },\"/b\":\"1\","
             "\"value\":null}"));
    const struct personal *p = &d->topic.personal;
    assert_true(contract_masks(&d->topic) && personal_marks_attachments(p));
    assert_true(personal_marks_header(p, SLICE_LIT("user")));
    assert_false(personal_marks_header(p, SLICE_LIT("use")) || personal_marks_key(p) ||
                 personal_marks_header(p, SLICE_NULL));
    document_write(d, &first);
    assert_non_null(strstr(bytes_cstr(&first), "\"/z\":{\"x\":null,\"y\":1}"));
    assert_non_null(strstr(bytes_cstr(&first), "\"/b\":\"1\""));
    assert_non_null(strstr(bytes_cstr(&first), "\"value\":null"));
    struct document *again = help_document(bytes_cstr(&first));
    document_write(again, &second);
    assert_string_equal(bytes_cstr(&first), bytes_cstr(&second));
    document_free(d);
    document_free(again);
    bytes_free(&first);
    bytes_free(&second);
}

static void test_unset_fields_are_not_written(void **state)
{
    const char *const texts[] = {
        TOPIC(",\"personal\":{}"), GRANT(",\"role\":\"viewer\",\"personal\":false"),
        "{\"kind\":\"Policy\",\"name\":\"p\",\"personal\":{\"modes\":[]}}"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct document *d = help_document(texts[i]);
        struct bytes text = {0};
        document_write(d, &text);
        assert_null(strstr(bytes_cstr(&text), "personal"));
        bytes_free(&text);
        document_free(d);
    }
}

static void test_invalid_marks(void **state)
{
    (void)state;
    help_refused(PERSONAL("\"fields\":[\"/a\"]"), "field.missing", "/personal/mode", "required");
    help_refused(PERSONAL("\"mode\":\"none\",\"subject\":\"/id\""), "value.invalid",
                 "/personal/mode", "no personal data");
    help_refused(PERSONAL("\"mode\":\"mask\""), "field.missing", "/personal/fields", "or personal");
    help_refused(MASK("\"fields\":[\"email\"]"), "value.invalid", "/personal/fields/0", "Pointer");
    help_refused(MASK("\"fields\":[\"/a\",\"key\"]"), "personal.key", "/personal/fields/1", "keys");
    help_refused(MASK("\"fields\":[\"key/id\"]"), "personal.key", "/personal/fields/0", "keys");
    help_refused(MASK("\"fields\":[\"header:__value_schema_id\"]"), "value.invalid",
                 "/personal/fields/0", "need this header");
    help_refused(MASK("\"fields\":[\"header:Value-Schema-ID\"]"), "value.invalid",
                 "/personal/fields/0", "need this header");
    help_refused(TOPIC(",\"once\":{\"header\":\"id\"},\"personal\":{\"mode\":\"mask\","
                       "\"fields\":[\"header:id\"]}"),
                 "personal.key", "/personal/fields/0", "once");
    help_refused(MASK("\"fields\":[\"/a\"],\"subject\":\"/a\""), "personal.subject",
                 "/personal/subject", "add /a to index");
    help_refused(MASK("\"fields\":[\"/a\"],\"replace\":{\"a\":1}"), "value.invalid",
                 "/personal/replace/a", "Pointer");
    help_refused(PERSONAL("\"mode\":\"label\",\"replace\":{\"/a\":1}"), "value.invalid",
                 "/personal/replace", "no meaning");
    document_free(help_document(PERSONAL("\"mode\":\"label\",\"fields\":[\"key\"]")));
}

static void test_a_clearing_grant_names_its_topics(void **state)
{
    (void)state;
    help_refused(GRANT(",\"personal\":true"), "value.invalid", "/personal", "needs topics");
    help_refused(GRANT(",\"personal\":true,\"operations\":[\"read\"],\"groups\":[\"g\"]"),
                 "value.invalid", "/personal", "needs topics");
    help_refused(GRANT(",\"personal\":true,\"topics\":[\"t\"],\"groups\":[\"g\"]"), "value.invalid",
                 "/role", "only topics");
    document_free(help_document(GRANT(",\"personal\":true,\"topics\":[\"t\"]")));
    document_free(help_document(GRANT(",\"personal\":true,\"role\":\"operator\"")));
}

static void expect_violation(const struct policy *policy, const char *topic, const char *detail)
{
    struct document *d = help_document(topic);
    struct document_errors errors = {0};
    struct policy resolved = policy_resolve(&policy, 1, d->name);
    policy_check(&resolved, &d->topic, NULL, &errors);
    assert_int_equal(errors.n, detail != NULL);
    if (detail) {
        assert_string_equal(errors.item[0].code, "policy.personal");
        assert_string_equal(errors.item[0].detail, detail);
    }
    document_errors_free(&errors);
    document_free(d);
}

static void test_a_policy_demands_a_mode(void **state)
{
    struct document *d = help_document(
        "{\"kind\":\"Policy\",\"name\":\"p\",\"personal\":{\"modes\":[\"none\",\"mask\"]}}");
    (void)state;
    expect_violation(&d->policy, TOPIC(""), "is not stated; allowed: none, mask");
    expect_violation(&d->policy, PERSONAL("\"mode\":\"label\""), "is label; allowed: none, mask");
    expect_violation(&d->policy, PERSONAL("\"mode\":\"none\""), NULL);
    document_free(d);
}

static void test_a_label_is_not_closed(void **state)
{
    struct document *d = help_document("{\"kind\":\"Policy\",\"name\":\"p\",\"personal\":"
                                       "{\"closed\":true,\"modes\":[\"none\",\"label\"]}}");
    (void)state;
    expect_violation(&d->policy, PERSONAL("\"mode\":\"label\""),
                     "is required by personal.closed: list what readers without clearance may "
                     "see, with mode: mask, or state mode: none");
    expect_violation(&d->policy, PERSONAL("\"mode\":\"none\""), NULL);
    document_free(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_marks_are_read_and_written_back),
        cmocka_unit_test(test_unset_fields_are_not_written),
        cmocka_unit_test(test_invalid_marks),
        cmocka_unit_test(test_a_clearing_grant_names_its_topics),
        cmocka_unit_test(test_a_policy_demands_a_mode),
        cmocka_unit_test(test_a_label_is_not_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
