/* A schema's change in lines; texts stand here with ' for ". */
#include "schema/difference.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static void quoted(const char *text, char out[600])
{
    snprintf(out, 600, "%s", text);
    for (char *c = out; *c; c++)
        *c = *c == '\'' ? '"' : *c;
}

static void lines_that_people_read(void **state)
{
    static const struct {
        const char *old, *now, *lines;
    } cases[] = {
        {"{'type':'object','required':['id'],'properties':{'id':{'type':'string'}}}",
         "{'required':['id','channel'],'type':'object','properties':{'id':{'type':'string',"
         "'maxLength':5},'giftWrap':{'type':'boolean','description':'Is it wrapped, and in what "
         "paper, and by whom?'}}}",
         "['/required: + channel','+ /properties/id/maxLength: 5','+ /properties/giftWrap: "
         "{\\'type\\':\\'boolean\\',\\'description\\':\\'Is it wrapped, and in what ...']"},
        {"{'a/b':1,'x':[{'y':1}]}", "{'a/b':2.50,'x':[{'y':1},true]}",
         "['/a~1b: 1 -> 2.50','+ /x/1: true']"},
        {"{'enum':['a','b']}", "{'enum':['b',3]}", "['/enum: + 3, - a']"},
        {"{'enum':['a','b']}", "{'enum':['b','a']}", "['/enum: another order']"},
        {"{ 'maximum': 1.0 }", "{'maximum':1}", "[]"},
        {"{'type':'record','fields':[{'name':'a','type':'int'},{'name':'b','type':'int'}]}",
         "{'type':'record','fields':[{'name':'b','type':'long'},{'name':'c','type':'int'}]}",
         "['- /fields/a: {\\'name\\':\\'a\\',\\'type\\':\\'int\\'}','/fields/b/type: \\'int\\' -> "
         "\\'long\\'','+ /fields/c: {\\'name\\':\\'c\\',\\'type\\':\\'int\\'}']"},
        {"message A {\n  int32 a = 1;\n}\n", "message A {\n  int32 a = 1;\n\n  string b = 2;\n}",
         "['+ string b = 2;']"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char old[600], now[600], lines[600];
        struct bytes out = {0};
        struct json_writer w;
        quoted(cases[i].old, old);
        quoted(cases[i].now, now);
        quoted(cases[i].lines, lines);
        json_writer_init(&w, &out);
        json_begin_array(&w);
        schema_difference(slice_str(old), slice_str(now), NULL, 20, &w);
        json_end_array(&w);
        assert_string_equal(bytes_cstr(&out), lines);
        bytes_free(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lines_that_people_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
