/* The field `replies` of a Producer: what is rejected, and that it is written in one way. */
#include "policy_help.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SERVICE(replies)                                                                           \
    "{\"kind\":\"Producer\",\"name\":\"billing\",\"team\":\"payments\",\"replies\":[" replies "]}"
#define REPLY(with, id, within)                                                                    \
    "{\"to\":\"orders\",\"with\":[" with "],\"id\":\"" id "\",\"within\":\"" within "\"}"

static void assert_written(const char *json, const char *part)
{
    struct bytes text = {0}, again = {0};
    struct document *d = help_document(json);
    document_write(d, &text);
    document_free(d);
    if (part)
        assert_non_null(strstr(bytes_cstr(&text), part));
    else
        assert_null(strstr(bytes_cstr(&text), "replies"));
    d = help_document(bytes_cstr(&text));
    document_write(d, &again);
    assert_string_equal(bytes_cstr(&again), bytes_cstr(&text));
    document_free(d);
    bytes_free(&text);
    bytes_free(&again);
}

static void test_canonical_form(void **state)
{
    (void)state;
    assert_written(SERVICE(""), NULL);
    assert_written(
        SERVICE(REPLY("{\"topic\":\"a\"},{\"topic\":\"b\",\"id\":\"/id\"},"
                      "{\"id\":\"key\",\"topic\":\"c\"}",
                      "/id", "900s")),
        "\"replies\":[" REPLY("\"a\",\"b\",{\"topic\":\"c\",\"id\":\"key\"}", "/id", "15m") "]");
    assert_written(SERVICE("{\"when\":\"true\",\"to\":\"o\",\"with\":[\"a\"],\"id\":\"key\","
                           "\"within\":\"100ms\"}"),
                   "\"within\":\"100ms\",\"when\":\"true\"}");
}

static void test_rejections(void **state)
{
    static const struct {
        const char *json, *pointer, *words;
    } cases[] = {
        {SERVICE("7"), "/replies/0", "must be a map"},
        {SERVICE(REPLY("", "/id", "1m")), "/replies/0/with", "empty"},
        {SERVICE(REPLY("7", "/id", "1m")), "/replies/0/with/0", "a topic's name"},
        {SERVICE(REPLY("\"a*\"", "/id", "1m")), "/replies/0/with/0", "letters"},
        {SERVICE(REPLY("\"a\",\"orders\"", "/id", "1m")), "/replies/0/with/1", "answer itself"},
        {SERVICE(REPLY("\"a\",{\"topic\":\"a\"}", "/id", "1m")), "/replies/0/with/1", "twice"},
        {SERVICE(REPLY("\"a\"", "id", "1m")), "/replies/0/id", "JSON Pointer"},
        {SERVICE(REPLY("{\"topic\":\"a\",\"id\":\"header:\"}", "/id", "1m")),
         "/replies/0/with/0/id", "header:NAME"},
        {SERVICE(REPLY("\"a\"", "/id", "99ms")), "/replies/0/within", "at least 100ms"},
        {SERVICE(REPLY("\"a\"", "/id", "forever")), "/replies/0/within", "at most"},
        {SERVICE(REPLY("\"a\",\"b\"", "/id", "1m") "," REPLY("\"b\",\"a\"", "/id", "2m")),
         "/replies/1", "the same"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        help_refused(cases[i].json, "value.invalid", cases[i].pointer, cases[i].words);
    help_refused(SERVICE("{\"to\":\"o\",\"with\":[\"a\"],\"id\":\"key\"}"), "field.missing",
                 "/replies/0/within", "required");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_canonical_form),
        cmocka_unit_test(test_rejections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
