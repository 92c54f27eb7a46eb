/* Schemas within all size limits whose compilation could grow faster than their text. Each takes
 * minutes, or all memory, where it does. */
#include "base/bytes.h"
#include "schema/schema.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

/* In its texts, @ is the number of the item, & the next number, ^ a long name, ! many
 * reserved ranges, and ' is ". */
struct shape {
    const char *what;
    enum schema_format format;
    int result; /* at its full size */
    int items;
    const char *head, *item, *tail;
};

enum { LONG_BYTES_PER_ITEM = 16 };

static const struct shape shapes[] = {
    {"allOf", SCHEMA_JSON, 0, 190000, "{'allOf':[", "{},", "{}]}"},
    {"dependentSchemas", SCHEMA_JSON, 0, 100000, "{'dependentSchemas':{", "'p@':true,",
     "'p':true}}"},
    {"a chain of references", SCHEMA_JSON, 0, 60000, "{'$ref':'#/$defs/d0','$defs':{",
     "'d@':{'$ref':'#/$defs/d&'},", "'d@':{}}}"},
    {"references into an array", SCHEMA_JSON, 0, 60000, "{'anyOf':[", "{'$ref':'#/anyOf/&'},",
     "{}]}"},
    {"references into an unknown keyword", SCHEMA_JSON, 0, 60000, "{'$ref':'#/x/d0','x':{",
     "'d@':{'items':{'$ref':'#/x/d&'}},", "'d@':{}}}"},
    {"$recursiveRef", SCHEMA_JSON, 0, 40000,
     "{'$schema':'https://json-schema.org/draft/2019-09/schema','anyOf':[",
     "{'$id':'r@','$recursiveAnchor':true,'items':{'$recursiveRef':'#'}},", "{}]}"},
    {"equal enum values", SCHEMA_JSON, 0, 400000, "{'enum':[", "1,", "1.0]}"},
    {"a long $id and local references", SCHEMA_JSON, 0, 40000,
     "{'$id':'urn:^','$defs':{'a':{}},'anyOf':[", "{'$ref':'#/$defs/a'},", "{}]}"},
    {"a long $id and relative references", SCHEMA_JSON, ERR_LIMIT, 40000,
     "{'$id':'http://h/^/r','$defs':{'a':{'$id':'a'}},'anyOf':[", "{'$ref':'a'},", "{}]}"},
    {"a long $id and relative ones", SCHEMA_MSGPACK, ERR_LIMIT, 40000,
     "{'$id':'http://h/^/r','anyOf':[", "{'$id':'r@'},", "{}]}"},

    {"fields", SCHEMA_AVRO, 0, 60000, "{'type':'record','name':'R','fields':[",
     "{'name':'f@','type':'int','default':@},", "{'name':'f','type':'int'}]}"},
    {"a long enum default", SCHEMA_AVRO, ERR_INVALID, 100000,
     "{'type':'enum','name':'E','default':'\\n^','symbols':[", "'s@',", "'s']}"},
#define DEFAULTS(field)                                                                            \
    "{'type':'record','name':'R','fields':[{'name':'f','type':{'type':'record','name':'D','"       \
    "fields':[" field "]}}"
    {"a long map key in defaults", SCHEMA_AVRO, ERR_LIMIT, 40000,
     DEFAULTS("{'name':'m','type':{'type':'map','values':'int'},'default':{'^':1}}"),
     ",{'name':'f@','type':'D','default':{}}", "]}"},
    {"a long number in defaults", SCHEMA_AVRO, ERR_LIMIT, 40000,
     DEFAULTS("{'name':'m','type':'double','default':0.^}"),
     ",{'name':'f@','type':'D','default':{}}", "]}"},
    {"a long field name in defaults", SCHEMA_AVRO, ERR_LIMIT, 40000,
     DEFAULTS("{'name':'n^','type':'int','default':1}"), ",{'name':'f@','type':'D','default':{}}",
     "]}"},

    {"fields", SCHEMA_PROTOBUF, 0, 9000, "syntax='proto3';message M{", "int32 f@=&;", "}"},
    {"a long message name", SCHEMA_PROTOBUF, ERR_LIMIT, 18000, "syntax='proto3';message M^{",
     "int32 f@=&;", "}"},
    {"a long package name", SCHEMA_PROTOBUF, ERR_LIMIT, 18000, "syntax='proto3';package p^;",
     "message M@{}", "message M{}"},
    {"a long enum name", SCHEMA_PROTOBUF, ERR_LIMIT, 18000, "syntax='proto3';message M{}enum E^{",
     "V@=@;", "}"},
    {"equal field numbers", SCHEMA_PROTOBUF, ERR_INVALID, 18000, "syntax='proto3';message M{",
     "int32 f@=1;", "}"},
    {"fields in reserved ranges", SCHEMA_PROTOBUF, ERR_LIMIT, 18000, "syntax='proto3';message M{!",
     "int32 f@=&;", "}"},
    {"options", SCHEMA_PROTOBUF, 0, 6000,
     "syntax='proto2';import 'google/protobuf/descriptor.proto';extend "
     "google.protobuf.MessageOptions{repeated int32 o=5000;}message M{",
     "option(o)=@;", "}"},
};

static void add_text(struct bytes *out, const char *text, int number, int items)
{
    for (; *text; text++) {
        if (*text == '@' || *text == '&')
            bytes_printf(out, "%d", number + (*text == '&'));
        else if (*text != '^' && *text != '!')
            bytes_add_u8(out, *text == '\'' ? '"' : (uint8_t)*text);
        for (int i = 0; *text == '^' && i < items * LONG_BYTES_PER_ITEM; i++)
            bytes_add_u8(out, '1');
        for (int i = 0; *text == '!' && i < 999; i++)
            bytes_add_str(out, "reserved 1 to 18999;");
    }
}

static int compile(const struct shape *s, int items, bool bounded, double *seconds)
{
    struct bytes text = {0};
    struct schema *schema = NULL;
    struct err err = {0};
    add_text(&text, s->head, 0, items);
    for (int i = 0; i < items; i++)
        add_text(&text, s->item, i, items);
    add_text(&text, s->tail, items, items);
    clock_t began = clock();
    int rc = schema_compile(s->format, bytes_slice(&text), NULL, 0,
                            &(struct schema_options){.bounded = bounded}, &schema, NULL, &err);
    *seconds = (double)(clock() - began) / CLOCKS_PER_SEC;
    print_message("%s, %s, %zu bytes: %.2f s %.200s\n", schema_format_name(s->format), s->what,
                  text.n, *seconds, err.msg);
    schema_unref(schema);
    bytes_free(&text);
    return rc;
}

static void test_new_schemas_take_little_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        double seconds;
        assert_int_equal(compile(&shapes[i], shapes[i].items, true, &seconds), shapes[i].result);
        assert_speed(seconds < 2);
    }
}

/* Release 0.2.0 had no such limit. */
static void test_stored_schemas_are_not_limited(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        int items;
    } stored[] = {{"a long $id and relative ones", 2050},
                  {"a long map key in defaults", 2100},
                  {"a long message name", 1100}};
    size_t found = 0;
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes && found < 3; i++) {
        double seconds;
        if (strcmp(shapes[i].what, stored[found].what) != 0)
            continue;
        assert_int_equal(compile(&shapes[i], stored[found].items, true, &seconds), ERR_LIMIT);
        assert_int_equal(compile(&shapes[i], stored[found].items, false, &seconds), 0);
        found++;
    }
    assert_int_equal(found, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_new_schemas_take_little_time),
        cmocka_unit_test(test_stored_schemas_are_not_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
