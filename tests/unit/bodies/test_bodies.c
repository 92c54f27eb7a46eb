/* The reader, the writer and the schemas that come from the tables of bodies. */
#include "bodies/bodies.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct arena arena;

/* JSON with ` for each quote. */
static struct slice quoted(const char *text)
{
    char *json = arena_strdup(&arena, slice_str(text));
    for (char *at = json; (at = strchr(at, '`'));)
        *at = '"';
    return slice_str(json);
}

static void assert_written(struct body_value value, const char *expected)
{
    struct bytes text = {0};
    body_append(&text, value);
    assert_string_equal(bytes_cstr(&text), (const char *)quoted(expected).p);
    bytes_free(&text);
}

static void unset_members_are_null_or_left_out(void **state)
{
    (void)state;
    struct body_site_command command = {0};
    assert_written(BODY_VALUE(site_command, &command), "{`accept`:[],`dry_run`:false}");
    command = (struct body_site_command){.timeout = SLICE_LIT("1s"), .has_saved = true};
    assert_written(BODY_VALUE(site_command, &command),
                   "{`timeout`:`1s`,`accept`:[],`dry_run`:false,`site_version`:0,`saved_ms`:0}");
    struct body_link_rule rule = {.age_seconds = -0.001, .at_source = -1};
    assert_written(
        BODY_VALUE(link_rule, &rule),
        "{`finished`:false,`age_seconds`:null,`at_source`:-1,`left_out`:0,`problem`:null}");
}

/* Without the member, the erasure would be for all topics. */
static void an_empty_selection_of_topics_is_sent(void **state)
{
    (void)state;
    struct body_erase_request request = {
        .subject = SLICE_LIT("a\0b"), .has_topics = true, .has_kind = true};
    assert_written(BODY_VALUE(erase_request, &request),
                   "{`subject`:`a\\u0000b`,`topics`:[],`dry_run`:false,`kind`:``}");
}

static void requests_distinguish_absent_null_and_mistyped_members(void **state)
{
    (void)state;
    const char *json = "{`subject`:-42,`subjects`:[`a`,7,1.5,8],`topic`:null,`kind`:7}";
    const struct body_erase_request *r = BODY_READ(erase_request, quoted(json), &arena);
    assert_true(slice_eq_str(r->subject, "-42") && slice_eq_str(r->subjects.item[1], "7"));
    assert_true(r->subjects.n == 4 && r->subjects.valid_n == 2);
    assert_true(BODY_HAS(r, topic) && !BODY_HAS_VALUE(r, topic) && !BODY_HAS_VALUE(r, offsets));
    assert_true(BODY_HAS_VALUE(r, kind) && BODY_IS_INVALID(r, kind) && r->kind.n == 0);
}

static void lists_keep_their_items_when_they_grow(void **state)
{
    (void)state;
    struct body_integer_array list = {0};
    for (int i = 0; i < 9; i++)
        *BODY_ADD(&list, &arena) = i;
    assert_written(BODY_VALUE(integer_array, &list), "[0,1,2,3,4,5,6,7,8]");
}

static void responses_of_other_releases_are_read_and_passed_on(void **state)
{
    (void)state;
    const char *json = "{`new`:{},`name`:7,`groups`:null,`lag_records`:9007199254740993,"
                       "`topics`:[3,{`state`:`later`,`version`:2}]}";
    const struct body_link_status *s = BODY_READ(link_status, quoted(json), &arena);
    assert_string_equal(s->name, "");
    assert_true(BODY_IS_INVALID(s, name) && BODY_IS_INVALID(s, topics));
    assert_true(BODY_HAS(s, groups) && !BODY_IS_INVALID(s, groups) && !BODY_HAS(s, node));
    assert_true(s->groups == -1 && s->node == -1 && s->lag_seconds < 0);
    assert_true(s->lag_records == INT64_C(9007199254740993));
    assert_int_equal(s->topics.n, 2);
    assert_false(s->topics.item[0].is_present || s->topics.item[0].has_stored_state);
    assert_true(s->topics.item[1].has_stored_state);
    assert_string_equal(s->topics.item[1].state, "later");
    assert_written(BODY_VALUE(link_status, s), json);
}

static void what_is_no_object_is_read_as_absent(void **state)
{
    (void)state;
    static const char *const texts[] = {"", "null", "[1]", "<html>", "{`site`:{`role`:`primary`}"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        const struct body_link_status *s = BODY_READ(link_status, quoted(texts[i]), &arena);
        assert_false(s->is_present || s->site.is_present);
        assert_string_equal(s->site.partner.role, "");
        assert_int_equal(s->topics.n, 0);
    }
}

static void entries_keep_their_order_and_text(void **state)
{
    (void)state;
    struct body_entries entries = body_read_entries(quoted("{`b`:[{}],`a`:`x`}"), &arena);
    assert_int_equal(entries.n, 2);
    assert_string_equal(entries.item[0].name, "b");
    assert_string_equal(*BODY_READ(text, entries.item[1].json, &arena), "x");
    assert_int_equal(body_read_entries(quoted("[1]"), &arena).n, 0);
    assert_int_equal(body_read_entries(SLICE_NULL, &arena).n, 0);
}

static void assert_schema(const struct json_doc *all, const char *pointer, const char *expected)
{
    uint32_t at = json_at(all, 0, slice_str(pointer));
    assert_int_not_equal(at, JSON_NONE);
    assert_string_equal(arena_strdup(&arena, json_raw(all, at)), (const char *)quoted(expected).p);
}

static void schemas_have_the_attributes_of_their_rows(void **state)
{
    (void)state;
    struct bytes text = {0};
    struct json_doc all = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    body_write_schemas(&w);
    json_end_object(&w);
    assert_int_equal(json_parse(&all, bytes_slice(&text), NULL, NULL), 0); /* no keyword twice */
    assert_schema(&all, "/FindingList/required", "[`unknown`,`items`,`accepted`,`hidden`]");
    assert_schema(&all, "/Erasure/properties/done_at",
                  "{`type`:[`string`,`null`],`format`:`date-time`,`description`:`When the records "
                  "had left the cluster; null until the state is done`}");
    assert_schema(&all, "/EraseRequest/properties/subjects/items",
                  "{`type`:[`string`,`integer`],`minLength`:1,`maxLength`:4096}");
    assert_schema(&all, "/LinkResync/anyOf/1", "{`$ref`:`#/components/schemas/SiteCommand`}");
    assert_int_equal(json_get(&all, 0, "LinkReport"), JSON_NONE);
    json_free(&all);
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unset_members_are_null_or_left_out),
        cmocka_unit_test(an_empty_selection_of_topics_is_sent),
        cmocka_unit_test(requests_distinguish_absent_null_and_mistyped_members),
        cmocka_unit_test(lists_keep_their_items_when_they_grow),
        cmocka_unit_test(responses_of_other_releases_are_read_and_passed_on),
        cmocka_unit_test(what_is_no_object_is_read_as_absent),
        cmocka_unit_test(entries_keep_their_order_and_text),
        cmocka_unit_test(schemas_have_the_attributes_of_their_rows),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(&arena);
    return failed;
}
