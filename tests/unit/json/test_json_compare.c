/* Which changes of a JSON Schema leave its values valid, and what is said about the others. Schemas
 * stand here with ' for ". */
#include "json/program.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#define S      "{'type':'string'}"
#define I      "{'type':'integer'}"
#define PLACED "{'type':'object','properties':{'kind':{'const':'placed'}},'required':['kind']}"
#define PLACED_ID                                                                                  \
    "{'type':'object','properties':{'kind':{'const':'placed'},'id':" S "},'required':['kind',"     \
    "'id']}"
#define PAID  "{'type':'object','properties':{'kind':{'const':'paid'}},'required':['kind']}"
#define TREE  "{'properties':{'next':{'$ref':'#'},'v':" I "}}"
#define TREE2 "{'properties':{'next':{'$ref':'#'},'v':{'type':['integer','null']}},'title':'t'}"

#define SEALED(keywords) "{" keywords ",'unevaluatedProperties':false}"
#define IF_A(then)       "'properties':{'a':{}},'if':{'required':['a']},'then':{" then "}"
#define WITH_A(properties)                                                                         \
    "'properties':{'a':{}},'dependentSchemas':{'a':{'properties':{" properties "}}}"

struct change {
    const char *older, *newer;
    const char *conflict; /* "rule path: message" of the first; NULL: there is none */
};

static const struct change changes[] = {
    {"{'required':['a'],'properties':{'a':" S "}}",
     "{'properties':{'a':{'type':'string','description':'x'}},'required':['a'],'title':'t'}", NULL},
    {"{'properties':{'a':" S "}}", "{'properties':{'a':" S ",'b':" I "}}", NULL},
    {"{'properties':{'a':" S "}}", "{'properties':{'a':" S ",'b':" I "},'required':['b']}",
     "required /required: requires b, which the writer may omit"},
    {"{'properties':{'a':" S ",'b':" I "}}", "{'properties':{'a':" S "}}", NULL},
    {"{'properties':{'a':" S "},'additionalProperties':false}",
     "{'properties':{'a':" S ",'b':" I "},'additionalProperties':false}", NULL},
    {"{'properties':{'a':" S ",'b':" I "},'additionalProperties':false}",
     "{'properties':{'a':" S "},'additionalProperties':false}",
     "additionalProperties /additionalProperties: rejects the member b, which the writer "
     "allows"},
    {"{'properties':{'a':" S "}}", "{'properties':{'a':" S "},'additionalProperties':false}",
     "additionalProperties /additionalProperties: accepts only the members that it names; the "
     "writer "
     "allows others"},
    {"{'additionalProperties':" S "}", "{'additionalProperties':" S ",'properties':{'b':" I "}}",
     "type /properties/b/type: rejects string, which the writer allows"},
    {"{'additionalProperties':" S "}", "{'additionalProperties':" S ",'properties':{'b':" S "}}",
     NULL},
    {"{'type':'integer'}", "{'type':'number'}", NULL},
    {"{'type':'number'}", "{'type':'integer'}",
     "type /type: rejects fractions, which the writer allows"},
    {"{'type':'string'}", "{'type':['string','null']}", NULL},
    {"{'type':['string','null','array']}", "{'type':'string'}",
     "type /type: rejects null, array, which the writer allows"},
    {"{'enum':['a','b']}", "{'enum':['c','b','a']}", NULL},
    {"{'enum':['a','b']}", "{'enum':['a']}", "enum /enum: rejects \"b\", which the writer allows"},
    {"{'enum':['a','b']}", "{'type':'string','maxLength':3}", NULL},
    {"{'const':1}", "{'enum':[1.0,2]}", NULL},
    {"{'type':'string'}", "{'enum':['a']}",
     "enum /enum: accepts only certain values; the writer allows others"},
    {"{'type':'boolean'}", "{'enum':[true,false,'yes']}", NULL},
    {"{'minimum':0}", "{'minimum':-1}", NULL},
    {"{'type':'integer','exclusiveMinimum':0}", "{'type':'integer','minimum':1}", NULL},
    {"{'type':'number','exclusiveMinimum':0}", "{'type':'number','minimum':1}",
     "minimum /minimum: rejects numbers below 1, which the writer allows"},
    {"{'type':'number','maximum':9}", "{'type':'number','maximum':8.5}",
     "maximum /maximum: rejects numbers above 8.5, which the writer allows"},
    {"{'multipleOf':10}", "{'multipleOf':2.5}", NULL},
    {"{'type':'integer'}", "{'type':'integer','multipleOf':1}", NULL},
    {"{'type':'string','maxLength':5}", "{'type':'string','maxLength':4}",
     "maxLength /maxLength: rejects strings of more than 4 characters, which the writer allows"},
    {"{'type':'string','pattern':'^a'}", "{'type':'string','pattern':'^a','maxLength':1}",
     "maxLength /maxLength: rejects strings of more than 1 characters, which the writer allows"},
    {"{'type':'string','pattern':'^a'}", "{'type':'string','pattern':'^[ab]'}", NULL},
    {"{'type':'string','pattern':'^a'}", "{'type':'string','pattern':'^(a|b)'}", NULL},
    {"{'type':'string','pattern':'^a'}", "{'type':'string','pattern':'^(ab|b)'}",
     "pattern /pattern: is a different pattern, which cannot be shown to accept everything that "
     "the writer "
     "allows"},
    {"{'items':" I "}", "{'items':" I ",'prefixItems':[" I "]}", NULL},
    {"{'items':" I "}", "{'items':" S "}",
     "type /items/type: rejects whole numbers, which the writer allows"},
    {"{'type':'array','maxItems':3}", "{'type':'array','maxItems':3,'minItems':1}",
     "minItems /minItems: rejects fewer than 1 items, which the writer allows"},
    {"{'prefixItems':[" S "],'items':false}",
     "{'type':['array','object','string','number','null',"
     "'boolean'],'maxItems':1}",
     NULL},
    /* combined */
    {"{'oneOf':[" PLACED "," PAID "]}", "{'oneOf':[" PAID "," PLACED ",{'type':'null'}]}", NULL},
    {"{'oneOf':[" PLACED "," PAID "]}", "{'oneOf':[" PLACED_ID "," PAID "]}",
     "required /oneOf/0/required: requires id, which the writer may omit"},
    {"{'oneOf':[" PLACED_ID "," PAID "]}", "{'oneOf':[" PLACED "," PAID "]}", NULL},
    {PLACED, "{'oneOf':[" PLACED "," PAID "]}", NULL},
    {"{'oneOf':[" PLACED "," PAID "]}", PLACED,
     "const /properties/kind/const: rejects \"paid\", which the writer allows"},
    {"{'type':['string','null']}", "{'anyOf':[" S ",{'type':'null'}]}", NULL},
    {"{'anyOf':[" S ",{'type':'null'}]}", "{'type':['string','null']}", NULL},
    {"{'allOf':[{'required':['a']},{'properties':{'a':" S "}}]}",
     "{'required':['a'],'properties':{'a':" S "}}", NULL},
    {"{'$ref':'#/$defs/a','$defs':{'a':" S "}}", "{'$ref':'#/$defs/b','$defs':{'b':" S "}}", NULL},
    {"{'properties':{'x':{'$ref':'#/$defs/a'}},'$defs':{'a':" S "}}",
     "{'properties':{'x':{'$ref':'#/$defs/a'}},'$defs':{'a':" I "}}",
     "type /$defs/a/type: rejects string, which the writer allows"},
    {TREE, TREE2, NULL},
    {TREE2, TREE, "type /properties/v/type: rejects null, which the writer allows"},
    {"{'not':{'type':'null'}}", "{'not':{'type':'null'},'title':'x'}", NULL},
    {"{'type':'object','not':{'required':['a']}}", "{'type':'object','not':{'required':['a','b']}}",
     NULL},
    {"{'type':'object'}", "{'type':'object','not':{'required':['a']}}",
     "not /not: may reject a value that the writer allows"},
    {"{'if':{'required':['a']},'then':{'required':['b']}}",
     "{'if':{'required':['a']},'then':{'required':['b']},'properties':{'c':" S "}}", NULL},
    {"{'allOf':[{'properties':{'a':" S "}}],'unevaluatedProperties':false}",
     "{'allOf':[{'properties':{'a':" S ",'b':" S "}}],'unevaluatedProperties':false}", NULL},
    {"{'allOf':[{'properties':{'a':" S ",'b':" S "}}],'unevaluatedProperties':false}",
     "{'allOf':[{'properties':{'a':" S "}}],'unevaluatedProperties':false}",
     "unevaluatedProperties /unevaluatedProperties: rejects the member b, which the writer "
     "allows"},
    {"{'properties':{'a':" S "},'anyOf':[{'properties':{'b':" S "},'required':['b']},{'properties':"
     "{'c':" S "}}],'unevaluatedProperties':false}",
     "{'properties':{'a':" S ",'d':" S "},'anyOf':[{'properties':{'b':" S "},'required':['b']},"
     "{'properties':{'c':" S "}}],'unevaluatedProperties':false}",
     NULL},
    /* members that only a conditional subschema evaluates */
    {SEALED("'oneOf':[{'type':'array'},{'type':'object','patternProperties':{'b':{}}}]"),
     SEALED("'oneOf':[{'type':'array'},{'type':'object','patternProperties':{'b':" S "}}]"),
     "false /unevaluatedProperties: accepts nothing, but the writer allows values"},
    {SEALED("'anyOf':[{'properties':{'b':" S "}},{}]"), "{'additionalProperties':false}",
     "additionalProperties /additionalProperties: rejects the member b, which the writer allows"},
    {SEALED(IF_A("'properties':{'b':" S ",'c':" S "}")), SEALED(IF_A("'properties':{'b':" S "}")),
     "unevaluatedProperties /unevaluatedProperties: rejects the member c, which the writer allows"},
    {SEALED(IF_A("'properties':{'b':" S "}")), SEALED(IF_A("'properties':{'b':" S ",'c':" S "}")),
     NULL},
    {SEALED(IF_A("'patternProperties':{'b':" S "}")), SEALED(IF_A("'patternProperties':{'b':{}}")),
     NULL},
    {SEALED(WITH_A("'b':" S ",'c':" S)), SEALED(WITH_A("'b':" S)),
     "unevaluatedProperties /unevaluatedProperties: rejects the member c, which the writer allows"},
    {SEALED(WITH_A("'b':" S)), SEALED(WITH_A("'b':" S ",'c':" S)), NULL},
    {SEALED("'anyOf':[{'properties':{'a':" S "}},{'properties':{'b':" S "}}]"),
     SEALED("'anyOf':[{'properties':{'a':" S ",'c':" S "}},{'properties':{'b':" S "}}]"), NULL},
    {SEALED("'patternProperties':{'a':" I "},'anyOf':[{'patternProperties':{'b':" S "}},{}]"),
     "{'patternProperties':{'a':" I "}}", NULL},
    /* rules that a weak hash confuses */
    {"{'const':'e1'}", "{'const':'e11'}", "const /const: rejects \"e1\", which the writer allows"},
    {"{'minimum':-100}", "{'minimum':10}",
     "minimum /minimum: rejects numbers below 10, which the writer allows"},
    {"{'maxLength':8}", "{'minLength':1,'maxLength':11}",
     "minLength /minLength: rejects strings of fewer than 1 characters, which the writer allows"},
    /* other spellings of an open object */
    {"{'additionalProperties':true}", "{'additionalProperties':true,'properties':{'b':" I "}}",
     NULL},
    {"{'additionalProperties':{'title':'any'}}", "{'properties':{'b':" I "}}", NULL},
    {"{'unevaluatedProperties':{'allOf':[true]}}", "{'properties':{'b':" I "}}", NULL},
    {"{'patternProperties':{'.*':{}}}", "{'properties':{'b':" I "}}", NULL},
    {"{'additionalProperties':{}}", "{'patternProperties':{'^x':" I "}}", NULL},
    {"{'properties':{'b':{}}}",
     "{'properties':{'b':{'type':['null','boolean','number','string','array']}}}",
     "type /properties/b/type: rejects object, which the writer allows"},
    /* other spellings of a constraint */
    {"{'additionalProperties':" S "}",
     "{'patternProperties':{'':" S "},'additionalProperties':false}", NULL},
    {"{'patternProperties':{'.*':" S "}}", "{'additionalProperties':" S "}", NULL},
    {"{'type':'object','properties':{'a':" S "}}",
     "{'type':'object','properties':{'a':" S "},'patternProperties':{'.*':" S "},"
     "'additionalProperties':false}",
     "type /patternProperties/.*/type: rejects null, boolean, number, array, object, which the "
     "writer allows"},
    {S, "{'type':'string','pattern':'.*'}", NULL},
    {"{'type':'number','multipleOf':1}", I, NULL},
    {"{'type':'integer','minimum':1,'exclusiveMaximum':4}", "{'enum':[1,2,3]}", NULL},
    {"{'type':'integer','minimum':1,'maximum':4}", "{'enum':[1,2,3]}",
     "enum /enum: accepts only certain values; the writer allows others"},
    {"{'dependentRequired':{'a':['b']}}", "{'dependentSchemas':{'a':{'required':['b']}}}", NULL},
    {"{'dependentSchemas':{'a':{'required':['b']}}}", "{'dependentRequired':{'a':['b']}}", NULL},
    {"{'properties':{'a':{}},'additionalProperties':false}", "{'propertyNames':{'maxLength':1}}",
     NULL},
    {"{'not':{'not':{'minimum':1}}}", "{'minimum':0}", NULL},
    {"{'type':'string','pattern':'^[cd]x$'}", "{'enum':['cx','dx']}", NULL},
    {"{'type':['string','null'],'pattern':'^(on|off|)$'}", "{'enum':['on','off','',null]}", NULL},
    {"{'type':'string','pattern':'^(on|off)$'}", "{'enum':['on']}",
     "enum /enum: accepts only certain values; the writer allows others"},
    {"{'type':'string','pattern':'^on|off$'}", "{'enum':['on','off']}",
     "enum /enum: accepts only certain values; the writer allows others"},
    /* a branch that needs a new member matches no earlier value */
    {"{'type':'object','required':['a']}", "{'oneOf':[{'required':['a']},{'required':['b']}]}",
     NULL},
    {"{'type':'object','required':['a'],'properties':{'b':" S "}}",
     "{'oneOf':[{'required':['a']},{'required':['b']}]}",
     "oneOf /oneOf: may match a writer's value with two branches"},
    {"true", "false", "false : accepts nothing, but the writer allows values"},
    {"false", "{'type':'null'}", NULL},
};

static struct json_program *compile(const char *text)
{
    char *copy = strdup(text);
    struct json_program *p = NULL;
    struct err err = {0};
    for (char *c = copy; *c; c++)
        *c = *c == '\'' ? '"' : *c;
    if (json_program_compile(slice_str(copy), NULL, 0, NULL, &p, NULL, &err) != 0)
        fail_msg("%.200s: %s", copy, err.msg);
    free(copy);
    return p;
}

static void each_change(void **state)
{
    int wrong = 0;
    (void)state;
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct json_program *older = compile(changes[i].older), *newer = compile(changes[i].newer);
        struct schema_conflict first = {0};
        struct schema_conflicts found = {.item = &first, .cap = 1};
        char text[700] = "none";
        bool ok = json_program_takes(newer, older, false, &found);
        assert_int_equal(ok, found.n == 0);
        assert_int_equal(ok, json_program_takes(newer, older, false, NULL));
        if (!ok)
            snprintf(text, sizeof text, "%s %s: %s", first.rule, first.path, first.message);
        if (strcmp(text, changes[i].conflict ? changes[i].conflict : "none") != 0) {
            print_error("%s\n  -> %s\n  %s\n", changes[i].older, changes[i].newer, text);
            wrong++;
        }
        json_program_free(older);
        json_program_free(newer);
    }
    assert_int_equal(wrong, 0);
}

static void every_reason_with_both_places(void **state)
{
    struct json_program *older = compile("{'properties':{'a':" S ",'b':{'enum':[1,2]}}}");
    struct json_program *newer =
        compile("{'properties':{'a':" I ",'b':{'enum':[1]}},'required':['c','a']}");
    struct schema_conflict item[8] = {0};
    struct schema_conflicts found = {.item = item, .cap = 8};
    (void)state;
    assert_false(json_program_takes(newer, older, false, &found));
    assert_int_equal(found.n, 4);
    assert_string_equal(item[0].text, "[\"c\",\"a\"]");
    assert_string_equal(item[0].other_text, "");
    assert_string_equal(item[2].path, "/properties/a/type");
    assert_string_equal(item[2].other_path, "/properties/a/type");
    assert_string_equal(item[2].text, "\"integer\"");
    assert_string_equal(item[2].other_text, "\"string\"");
    assert_string_equal(item[3].other_text, "[1,2]");
    json_program_free(older);
    json_program_free(newer);
}

static bool pattern_takes(const char *reader, const char *writer)
{
    char text[2][100];
    (void)snprintf(text[0], sizeof text[0], "{'pattern':'%s'}", reader);
    (void)snprintf(text[1], sizeof text[1], "{'pattern':'%s'}", writer);
    struct json_program *r = compile(text[0]), *w = compile(text[1]);
    bool takes = json_program_takes(r, w, true, NULL);
    json_program_free(r);
    json_program_free(w);
    return takes;
}

static void patterns_are_compared_by_their_sets(void **state)
{
    static const struct {
        const char *older, *newer;
        bool backward, forward;
    } list[] = {
        {"^\\\\d+$", "^[0-9]+$", true, true},
        {"^(\\\\w|\\\\.){2}", "^(?:[_a-z\\\\dA-Z]|[.]){2}", true, true},
        {"^[a-z]+$", "^[a-z0-9-]+$", true, false},
        {"^[^ab]$", "^[^a]$", true, false},
        {"b", "[^a]", true, false},
        {"^a{1}$", "^a{2}$", false, false},
        {"^a$", "^a$b", false, true}, /* which matches nothing */
        {"^a{1,3}$", "^(a|b){1,4}$", true, false},
        {"^.$", "^[\\\\x00-\\\\x7f]$", false, false},
        {"a", "^[ -~]*a", false, true},
        {"^\\\\.$", "^.$", true, false},
        {"^(?!a)", "^(?![ab])", false, false},
        {"(?i)^[^A]", "(?i)^[^a]", false, false},
        {"^(a)(b)\\\\1", "^(?:a)(b)\\\\1", false, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof list / sizeof *list; i++)
        if (pattern_takes(list[i].newer, list[i].older) != list[i].backward ||
            pattern_takes(list[i].older, list[i].newer) != list[i].forward)
            fail_msg("%s and %s", list[i].older, list[i].newer);
}

static void members_of_branches_are_declared(void **state)
{
    static const char *const pairs[][2] = {
        {"{'anyOf':[{'properties':{'a':" I "}},{'required':['b']}]}", "{'properties':{'a':" S "}}"},
        {"{'if':{'required':['b']},'then':{'properties':{'a':" I "}}}",
         "{'properties':{'a':" S "}}"},
        {"{'anyOf':[{'properties':{'a':" I "}}]}", "{'anyOf':[{'properties':{'a':" S "}}]}"},
        {"{'dependentSchemas':{'b':{'properties':{'a':" I "}}}}", "{'properties':{'a':" S "}}"},
        {"{'items':{},'anyOf':[{'items':{'properties':{'a':" I "}}},{'maxItems':0}]}",
         "{'items':{'properties':{'a':" S "}}}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        struct json_program *older = compile(pairs[i][0]), *newer = compile(pairs[i][1]);
        assert_false(json_program_takes(newer, older, false, NULL));
        json_program_free(older);
        json_program_free(newer);
    }
}

static void rewrites_do_not_hide_members_of_branches(void **state)
{
    static const char *const rewrites[][2] = {
        {"{'pattern':'^\\\\d+$'}", "{'pattern':'^[0-9]+$'}"},
        {S, "{'type':'string','pattern':'.*'}"},
        {"{'type':'string','pattern':'^[cd]$'}", "{'enum':['c','d']}"},
        {"{'type':'integer','minimum':1,'maximum':2}", "{'enum':[1,2]}"},
        {"{'patternProperties':{'.*':" S "}}", "{'additionalProperties':" S "}"},
        {"{'properties':{'c':{}},'additionalProperties':false}",
         "{'propertyNames':{'maxLength':1}}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rewrites / sizeof *rewrites; i++) {
        struct json_program *version[3];
        for (int k = 0; k < 3; k++) {
            char text[300];
            (void)snprintf(text, sizeof text,
                           "{'type':'object','properties':{'id':%s%s},'anyOf':[{'properties':"
                           "{'a':" S "},'required':['a']},{'required':['b']}]}",
                           rewrites[i][k > 0], k == 2 ? ",'a':" I : "");
            version[k] = compile(text);
        }
        assert_true(json_program_takes(version[1], version[0], false, NULL));
        if (json_program_takes(version[2], version[0], false, NULL))
            fail_msg("%s hides the conflict", rewrites[i][1]);
        for (int k = 0; k < 3; k++)
            json_program_free(version[k]);
    }
}

/* Ways to write a list of event types. A branch takes its number and further properties. */
static const struct union_style {
    const char *name, *keyword;
    const char *before_number, *before_properties, *end;
    int types;
} union_styles[] = {
    {"a required constant", "oneOf", "{'required':['id','type'],'properties':{'type':{'const':'e",
     "'},'id':" S, "}}", 300},
    {"a common base", "oneOf",
     "{'allOf':[{'$ref':'#/$defs/base'},{'properties':{'type':{'enum':['e", "']}", "}}]}", 200},
    {"pydantic's constant with a default", "oneOf",
     "{'type':'object','required':['id'],'properties':{'type':{'type':'string','const':'e",
     "'},'id':" S, "}}", 60},
    {"no discriminator", "oneOf", "{'required':['m", "'],'properties':{'id':" S, "}}", 40},
    {"anyOf", "anyOf", "{'required':['type'],'properties':{'type':{'const':'e", "'}", "}}", 300},
    {"conditions", "allOf", "{'if':{'properties':{'type':{'const':'e",
     "'}}},'then':{'required':['id'],'properties':{'id':" S, "}}}", 60},
};

/* `more` goes into the second type, or into all. */
static struct json_program *event_types(const struct union_style *s, const char *more, bool in_all)
{
    struct bytes text = {0};
    bytes_printf(&text, "{'type':'object','$defs':{'base':{'required':['id','type']}},'%s':[",
                 s->keyword);
    for (int i = 0; i < s->types; i++)
        bytes_printf(&text, "%s%s%d%s%s%s", i ? "," : "", s->before_number, i, s->before_properties,
                     in_all || i == 1 ? more : "", s->end);
    bytes_add_str(&text, "]}");
    struct json_program *p = compile(bytes_cstr(&text));
    bytes_free(&text);
    return p;
}

static void many_event_types_may_change(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * sizeof union_styles / sizeof *union_styles; i++) {
        const struct union_style *s = &union_styles[i / 2];
        struct json_program *plain = event_types(s, "", false);
        struct json_program *text = event_types(s, ",'note':" S, i % 2);
        struct json_program *number = event_types(s, ",'note':" I, i % 2);
        struct schema_conflict first = {0};
        struct schema_conflicts found = {.item = &first, .cap = 1};
        if (!json_program_takes(text, plain, false, NULL))
            fail_msg("%s (%zu): a property cannot be added", s->name, i % 2);
        if (!json_program_takes(plain, text, false, NULL))
            fail_msg("%s (%zu): a property cannot be removed", s->name, i % 2);
        if (json_program_takes(number, text, false, &found) || found.n == 0)
            fail_msg("%s (%zu): a changed type is no conflict", s->name, i % 2);
        json_program_free(plain);
        json_program_free(text);
        json_program_free(number);
    }
}

static int64_t cpu_ms(void)
{
    return (int64_t)clock() * 1000 / CLOCKS_PER_SEC;
}

/* Unions in unions, all a little different: the answer may be none, but it comes. */
static void it_ends(void **state)
{
    static char text[2][200000];
    (void)state;
    for (int shape = 0; shape < 4; shape++) {
        for (int k = 0; k < 2; k++) {
            size_t n = (size_t)sprintf(text[k], "{'$defs':{");
            for (int i = 0; i < 60; i++) {
                const char *word = shape == 0 ? "anyOf" : shape == 1 ? "oneOf" : "allOf";
                n += (size_t)sprintf(text[k] + n, "%s'd%d':{'%s':[", i ? "," : "", i, word);
                for (int b = 0; b < 20; b++)
                    n += (size_t)sprintf(text[k] + n,
                                         "%s{'properties':{'p%d':{'$ref':'#/$defs/d%d'},'q':{'%s':"
                                         "%d}},'not':{'required':['r%d']}}",
                                         b ? "," : "", b, (i * 7 + b) % 60,
                                         shape == 3 ? "const" : "minimum", b + k, b * (k + 1));
                n += (size_t)sprintf(text[k] + n, "]}");
            }
            sprintf(text[k] + n, "},'$ref':'#/$defs/d0'}");
        }
        struct json_program *older = compile(text[0]), *newer = compile(text[1]);
        struct schema_conflict item[20] = {0};
        struct schema_conflicts found = {.item = item, .cap = 20};
        int64_t start = cpu_ms();
        assert_false(json_program_takes(newer, older, false, &found));
        assert_true(found.n > 0 || found.unknown);
        assert_true(json_program_takes(newer, newer, true, NULL));
        print_message("%d: %d ms, %zu conflicts\n", shape, (int)(cpu_ms() - start), found.n);
        assert_speed(cpu_ms() - start < 5000); /* mostly below one second */
        json_program_free(older);
        json_program_free(newer);
    }
}

/* Definitions in a ring, as large standards have them: one change reaches all. */
static void a_large_ring(void **state)
{
    enum { N = 900 };
    static char text[2][N * 100];
    (void)state;
    for (int k = 0; k < 2; k++) {
        size_t n = (size_t)sprintf(text[k], "{'$ref':'#/$defs/d0','$defs':{");
        for (int i = 0; i < N; i++)
            n += (size_t)sprintf(text[k] + n,
                                 "%s'd%d':{'properties':{'p%d':{'$ref':'#/$defs/d%d'},'q':%s}}",
                                 i ? "," : "", i, i, (i + 1) % N,
                                 k && i == N - 1 ? "{'type':'null'}" : "{'type':'string'}");
        sprintf(text[k] + n, "}}");
    }
    struct json_program *older = compile(text[0]), *newer = compile(text[1]);
    struct schema_conflict item = {0};
    struct schema_conflicts found = {.item = &item, .cap = 1};
    assert_false(json_program_takes(newer, older, false, &found));
    assert_string_equal(item.path, "/$defs/d899/properties/q/type");
    json_program_free(older);
    json_program_free(newer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change),
        cmocka_unit_test(every_reason_with_both_places),
        cmocka_unit_test(patterns_are_compared_by_their_sets),
        cmocka_unit_test(members_of_branches_are_declared),
        cmocka_unit_test(rewrites_do_not_hide_members_of_branches),
        cmocka_unit_test(many_event_types_may_change),
        cmocka_unit_test(it_ends),
        cmocka_unit_test(a_large_ring),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
