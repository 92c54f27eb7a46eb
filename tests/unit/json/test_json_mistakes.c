#include "base/bytes.h"
#include "json/limits.h"
#include "json/mistakes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* `text` has single quotes for double ones. `path` is that of the only mistake; NULL: it has none.
 */
static void expect_mistake(const char *text, const char *path)
{
    struct bytes schema = {0};
    struct json_program *program = NULL;
    for (const char *c = text; *c != '\0'; c++)
        bytes_add_u8(&schema, *c == '\'' ? '"' : (uint8_t)*c);
    assert_int_equal(
        json_program_compile(bytes_slice(&schema), NULL, 0, NULL, &program, NULL, NULL), 0);
    const struct json_mistakes *found = json_program_mistakes(program);
    if (found->n != (path != NULL) || (path != NULL && !slice_eq_str(found->item->path, path)))
        fail_msg("%.200s: %u mistakes", text, found->n);
    json_program_free(program);
    bytes_free(&schema);
}

static void finds_mistakes(void **state)
{
    static const char *const cases[][2] = {
        {"{'type':'object','requierd':['a']}", "/requierd"},
        {"{'type':'object','equired':['a']}", "/equired"},
        {"{'type':'object','require':'a'}", "/require"},
        {"{'type':'object','property':{'a':{}}}", "/property"},
        {"{'type':'object','additonalPropertes':false}", "/additonalPropertes"},
        {"{'properties':{'a':{'tpye':'string'}},'type':'object'}", "/properties/a/tpye"},
        {"{'typ':'string'}", "/typ"},
        {"{'type':'string','enmu':['a']}", "/enmu"},
        {"{'type':'string','max_length':3}", "/max_length"},
        {"{'type':'array','items':{'ref':'#'}}", "/items/ref"},
        {"{'type':'array','items':{'$refs':'#'}}", "/items/$refs"},
        {"{'definitions':{'Order':{'type':'object'}}}", ""},
        {"{'type':'object','$defs':{'Order':{'required':['a']}}}", ""},
        {"{'schema':{'type':'object'}}", ""},
        {"{'total':5,'currency':'EUR'}", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_mistake(cases[i][0], cases[i][1]);
}

static void leaves_intended_schemas_alone(void **state)
{
    static const char *const cases[] = {
        "{}",
        "true",
        "{'title':'Anything','x-owner':'shop','nullable':true}",
        "{'type':'object'}",
        "{'type':'object','contacts':['shop@example.org']}",
        "{'type':'object','unit':{'type':'string'},'self':{'vendor':'a'}}",
        "{'$ref':'#/$defs/a','$defs':{'a':{},'unused':{}}}",
        "{'type':'object','required':['a'],'$defs':{'unused':{}}}",
        "{'type':'object','x-required':['a'],'_required':['a'],'@type':'Order','Type':'Order'}",
        "{'type':'object','properties':{'requierd':{}},'default':{'requierd':['a']}}",
        "{'type':'string','descripton':'a','titel':'a','exmaples':[],'format':'datetime'}",
        "{'type':'string','nullable':true,'example':'a','discriminator':{},'xml':{}}",
        "{'type':'string','ge':'0','max_digits':5,'decimal_places':2,'writeOnly':true}",
        "{'type':'string','enumNames':['a'],'maxBytes':5,'maxLines':2,'propertyOrder':1}",
        "{'type':'string','retired':true,'multiple':true,'theme':'dark','cost':1,'oneOff':true}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_mistake(cases[i], NULL);
}

static void warnings_hide_no_mistake(void **state)
{
    struct bytes text = {0};
    (void)state;
    bytes_add_str(&text, "{'allOf':[{'requierd':['a']}");
    for (int i = 0; i < JSON_WARNINGS_MAX + JSON_WARNINGS_COUNTED_MAX + 1; i++)
        bytes_add_str(&text, ",{'nullable':true}");
    bytes_add_str(&text, "]}");
    expect_mistake(bytes_cstr(&text), "/allOf/0/requierd");
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_mistakes),
        cmocka_unit_test(leaves_intended_schemas_alone),
        cmocka_unit_test(warnings_hide_no_mistake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
