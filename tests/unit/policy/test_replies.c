/* The field `replies` of a Producer: what is rejected, how it is written, and what it reads. */
#include "policy/replies/reply_fields.h"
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

/* A place that is missed here could be tested without clearance. */
static void test_places_of_when(void **state)
{
    static const char *const cases[][2] = {
        {"true", ""},
        {"value.total > 0 && value.id != ''", " /total"},
        {"value != null && has(value.a) && value.a['b/c'] == 1", " /a/b~1c"},
        {"has(value.a) || size(value.b) > 0", " /a /b"},
        {"value.a == value.b && value.a.c", " /a /b /a/c"},
        {"value.lines.exists(l, l.tags.all(t, t == l.sku))", " /lines/*/tags /lines/*/sku"},
        {"value.lines[0].sku == value.m[value.k].x", " /lines/0/sku /m /k"},
        {"value.lines.filter(l, l.n > 0)[0].name == 'x'", " /lines"},
        {"value.lines.map(l, l)[0].name == 'x'", " /lines"},
        {"value.m.exists(k, v, v.x == 1)", " /m"},
        {"[1].all(value, value > .value.n)", " /n"},
        {"[value.a].all(x, x.b) && dyn(value).c", " /a value"},
        {"value['*'].a", " value"},
        {"(value.f ? value.a : value.b).c", " /f /a /b"},
        {"key.a == headers['x/y'] && 'z' in headers && key != ''",
         " key/a header:x/y header:z key"},
        {"headers.exists(h, h == 'a') && time > time", " headers"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct reply r = {.id = SLICE_LIT("/id"), .when = slice_str(cases[i][0])};
        struct arena a = {0};
        struct name_list places = reply_places(&r, 0, &a);
        const char *found = "";
        for (size_t k = 1; k < places.n; k++)
            found = arena_printf(&a, "%s %.*s", found, SLICE_FMT(places.item[k]));
        assert_string_equal(found, cases[i][1]);
        arena_free(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_canonical_form),
        cmocka_unit_test(test_rejections),
        cmocka_unit_test(test_places_of_when),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
