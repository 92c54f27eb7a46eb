/* Over generated values in all four formats: an assignment changes the field that it names to what
 * its expression gives, and no other. The formats' printers decide that. WRIT_SEED selects other
 * values. */
#include "expression_case.h"

#include "schema/generator.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { VALUES_N = 40 };

/* Every string is named `s` or is an item, so that the test knows which fields take any text. */
#define PART_JSON                                                                                  \
    "{'type':'object','required':['s'],'properties':{'s':{'type':'string'},'n':{'type':"           \
    "'integer','minimum':-99999,'maximum':99999},'ok':{'type':'boolean'}}}"
static const char *const schemas[] = {
    [SCHEMA_JSON] = "{'type':'object','required':['one','list'],'properties':{'one':" PART_JSON
                    ",'maybe':" PART_JSON ",'list':{'type':'array','items':" PART_JSON "},"
                    "'map':{'type':'object','additionalProperties':" PART_JSON "},"
                    "'texts':{'type':'array','items':{'type':'string'}}}}",
    [SCHEMA_AVRO] =
        "{'type':'record','name':'R','fields':[{'name':'one','type':{'type':'record','name':'P',"
        "'fields':[{'name':'s','type':'string'},{'name':'n','type':['null','long']},{'name':'ok',"
        "'type':'boolean'},{'name':'b','type':'bytes'},{'name':'d','type':{'type':'bytes',"
        "'logicalType':'decimal','precision':20,'scale':3}},{'name':'e','type':{'type':'enum',"
        "'name':'E','symbols':['X','Y']}}]}},{'name':'maybe','type':['null','P']},{'name':'list',"
        "'type':{'type':'array','items':'P'}},{'name':'map','type':{'type':'map','values':'P'}},"
        "{'name':'texts','type':{'type':'array','items':'string'}}]}",
    [SCHEMA_PROTOBUF] =
        "syntax = 'proto3'; message R { P one = 1; P maybe = 2; repeated P list = 3; "
        "map<string, P> map = 4; repeated string texts = 5; repeated sint64 numbers = 6; } "
        "message P { string s = 1; optional uint64 n = 2; bool ok = 3; bytes b = 4; "
        "enum E { X = 0; Y = 1; } E e = 5; oneof o { int32 left = 6; bool right = 7; } }"};

struct trial {
    struct expression_case c;
    struct arena arena;
    struct wire_record record;
    struct bytes text, after;
    struct json_doc before;
    size_t checked;
};

static struct slice quoted(struct trial *t, const char *text)
{
    char *copy = arena_strdup(&t->arena, slice_str(text));
    for (char *p = copy; (p = strchr(p, '\'')) != NULL;)
        *p = '"';
    return slice_str(copy);
}

/* The result must be valid, and must print as `expected`. */
static void check_assignment(struct trial *t, const char *assignment, struct slice expected)
{
    struct err err = {0};
    struct corrected result;
    const char *why = err.msg;
    struct slice item = slice_str(assignment);
    struct correction *correction = case_correction(&t->c, &item, 1, &err);
    if (!correction || !correction_make(correction, &(struct expression_record){.wire = &t->record},
                                        &result, &why))
        fail_msg("%s: %s", assignment, why);
    assert_int_equal(
        schema_validate(t->c.values.value.schema, result.value, t->c.values.scratch, NULL),
        SCHEMA_VALID);
    bytes_clear(&t->after);
    correction_print_result(correction, &t->after);
    if (!json_texts_equal(bytes_slice(&t->after), expected, NULL))
        fail_msg("%s gives\n%s\nand not\n%.*s", assignment, bytes_cstr(&t->after),
                 SLICE_FMT(expected));
    correction_free(correction);
    t->checked++;
}

static void check_new_text(struct trial *t, const char *pointer, uint32_t node)
{
    struct slice all = t->before.text, old = json_verbatim(&t->before, node);
    struct bytes expected = {0};
    bytes_add(&expected, all.p, (size_t)(old.p - all.p));
    bytes_add_str(&expected, "\"new\"");
    bytes_add(&expected, slice_end(old), (size_t)(slice_end(all) - slice_end(old)));
    check_assignment(t, arena_printf(&t->arena, "%s=\"new\"", pointer), bytes_slice(&expected));
    bytes_free(&expected);
}

static bool is_simple_name(struct slice name)
{
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] < 'a' || name.p[i] > 'z')
            return false;
    return name.n > 0;
}

static void check_node(struct trial *t, uint32_t node, const char *pointer, const char *expression,
                       bool takes_text)
{
    const struct json_doc *doc = &t->before;
    enum json_type type = json_type(doc, node);
    if (type != JSON_NULL)
        check_assignment(t, arena_printf(&t->arena, "%s=%s", pointer, expression), doc->text);
    if (type == JSON_STRING && takes_text)
        check_new_text(t, pointer, node);
    size_t index = 0;
    for (uint32_t i = type >= JSON_ARRAY ? json_first(doc, node) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(doc, node, i), index++) {
        if (type == JSON_ARRAY) {
            check_node(t, i, arena_printf(&t->arena, "%s/%zu", pointer, index),
                       arena_printf(&t->arena, "%s[%zu]", expression, index),
                       strcmp(pointer, "/texts") == 0);
            continue;
        }
        struct slice name = json_string(doc, i++, &t->arena);
        if (is_simple_name(name))
            check_node(t, i, arena_printf(&t->arena, "%s/%.*s", pointer, SLICE_FMT(name)),
                       arena_printf(&t->arena, "%s['%.*s']", expression, SLICE_FMT(name)),
                       slice_eq_str(name, "s"));
    }
}

static void check_format(enum schema_format format, uint64_t seed)
{
    struct trial t = {.c.contract.value.format = format};
    struct generated_record generated = {0};
    struct slice text = quoted(&t, schemas[format == SCHEMA_MSGPACK ? SCHEMA_JSON : format]);
    assert_true(case_open(&t.c, SLICE_NULL, text, &(struct schema_options){0}));
    for (uint64_t i = 0; i < VALUES_N; i++) {
        assert_true(
            schema_generate(t.c.values.value.schema, seed, i, t.c.values.scratch, &generated));
        t.record.value = generated.payload.n > 0 ? bytes_slice(&generated.payload) : SLICE_LIT("");
        t.record.bytes = t.record.value;
        bytes_clear(&t.text);
        correction_print_original(&t.c.topic, &(struct expression_record){.wire = &t.record},
                                  &t.text);
        assert_int_equal(json_parse(&t.before, bytes_slice(&t.text), NULL, NULL), 0);
        check_node(&t, 0, "", "value", false);
    }
    assert_true(t.checked > 10 * VALUES_N);
    generated_record_free(&generated);
    json_free(&t.before);
    bytes_free(&t.text);
    bytes_free(&t.after);
    case_close(&t.c);
    arena_free(&t.arena);
}

static void test_an_assignment_changes_only_its_field(void **state)
{
    const char *given = getenv("WRIT_SEED");
    (void)state;
    for (enum schema_format format = SCHEMA_JSON; format <= SCHEMA_MSGPACK; format++)
        check_format(format, given ? strtoull(given, NULL, 10) : 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_an_assignment_changes_only_its_field)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
