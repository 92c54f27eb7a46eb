/* CEL's parser, checker and evaluator. */
#include "order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

struct example {
    const char *source;
    const char *outcome; /* how it begins: a bool, an error, or LINE:COLUMN and a problem */
};

static void expect_outcome(struct order *o, const char *source, const char *wanted)
{
    struct arena a = {0};
    struct cel_run run = cel_run_for(0, &a, NULL);
    struct cel_problem problem;
    struct cel_value v;
    char text[CEL_MESSAGE_SIZE];
    const char *outcome;
    o->env.result = CEL_T(BOOL);
    struct cel_program *p = cel_compile(&o->env, slice_str(source), &problem);
    if (p == NULL)
        outcome = arena_printf(&a, "%u:%u %s", problem.line, problem.column, problem.message);
    else if (cel_eval(p, o->values, &run, &v) != CEL_EVAL_OK)
        outcome = cel_error_text(&v.error, text);
    else
        outcome = v.kind != CEL_BOOL ? "not a bool" : v.b ? "true" : "false";
    if (!slice_starts(slice_str(outcome), slice_str(wanted)))
        fail_msg("%s: got %s, expected %s", source, outcome, wanted);
    cel_program_free(p);
    arena_free(&a);
}

static void syntax(void **state)
{
    static const struct example examples[] = {
        {"1 + 2 * 3 - 4 % 3 == 6 && !!true && --1 == 1 // comment", "true"},
        {"-9223372036854775808 < 0 && 0xFFu == 255u && .5e1 == 5.0", "true"},
        {"'\\x41\\101\\u00e9' == \"AAé\" && size(b'\\xffé') == 3 && r'\\d' == '\\\\d'", "true"},
        {"\"\"\"a\"\nb\"\"\" == 'a\"\\nb' && {'a-b': 1,}.`a-b` == {'const': 1}.const", "true"},
        {"", "1:1 expected a value, found the end"},
        {"'é' == 'é' &&\n 'é' = 1", "2:6 unexpected \"=\"; did you mean \"==\"?"},
        {"1\xc2\xa0> 0", "1:2 unexpected character U+00A0; outside a string, use only ASCII"},
        {"“a” == 'a'", "1:1 unexpected character U+201C;"},
        {"😀", "1:1 unexpected character U+1F600;"},
        {"true and false", "1:6 expected an operator, found \"and\"; did you mean \"&&\"?"},
        {"9223372036854775808", "1:1 the integer is out of range"},
        {"'a\\d'", "1:3 invalid escape"},
        {"'\\ud800'", "1:2 invalid escape"},
        {"'a\\'", "1:1 the string has no closing quote"},
        {"size([1],)", "1:10 expected a value"},
        {"has(value)", "1:1 has() takes a field"},
        {"[1].all(1, true)", "1:9 expected a new variable"},
        {"[1].all(true)", "1:5 expected all(NAME, EXPRESSION)"},
        {"value.?note", "1:7 optional values are not supported"},
        {"a.B{c: 1}", "1:4 constructing a message"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void types(void **state)
{
    static const struct example examples[] = {
        {"value.totla > 0", "1:7 value has no field \"totla\"; did you mean \"total\"?"},
        {"value.parts.all(p, p.orderID == '')",
         "1:22 p has no field \"orderID\"; did you mean \"order_id\"?"},
        {"total > 0", "1:1 unknown variable \"total\"; did you mean \"value.total\"?"},
        {"key.startswith('a')",
         "1:5 unknown function \"startswith\"; did you mean \"startsWith\"?"},
        {"key.startsWith(1)", "1:5 there is no string.startsWith(int); known:"},
        {"has(value.tenant)", "1:11 value has no field"},
        {"false && value.tenant", "1:16 value has no field"},
        {"value.count == '3'", "1:13 \"==\" cannot be applied to int and string"},
        {"value.total / 2 > 0",
         "1:13 \"/\" cannot be applied to decimal and int; convert both with double()"},
        {"value.weight % 0.5 == 0",
         "1:14 \"%\" cannot be applied to double and double; convert both with decimal()"},
        {"decimal(value.weight) % decimal(0.5) == 0", "true"},
        {"1 in value.tags", "1:3 int cannot be in list(string)"},
        {"value.count", "1:1 the result must be bool, but is int"},
        {"value.at > timestamp('soon')", "1:12"},
        {"key.matches('(')", "1:13"},
        {"type(value.at) == google.protobuf.Timestamp && type(any.count) == int", "true"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void numbers(void **state)
{
    static const struct example examples[] = {
        {"value.total == 0.1 + 0.2 && any.total == 0.1 + 0.2 && value.total in [0.3]", "true"},
        {"value.count != 3.0000000000000000001 && any.count < 3.0000000000000000001", "true"},
        {"value.count == 0.1 * 30.0 && !(9007199254740993u in [9007199254740992.0])", "true"},
        {"value.total < 0.30000000000000000001 && any.total < 0.30000000000000000001", "true"},
        {"value.total * (1 + 0.1) == 0.33 && any.total * -(1.1) == -0.33", "true"},
        {"value.total * (value.count > 1 ? 0.1 : 1) == 0.03", "true"},
        {"value.count * 0.1 == value.total && any.count * 0.1 == any.total", "true"},
        {"value.weight * 2 == 3 && any.weight * 2 == 3 && value.weight > 1", "true"},
        {"value.stock + 1 == 8 && any.stock % 2 == 1 && value.stock > -1", "true"},
        {"value.huge > 9223372036854775807 && value.huge - 1 == 18446744073709551615u", "true"},
        {"value.at > timestamp(10) && value.at <= value.at && value.at < timestamp(11)", "true"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void absence(void **state)
{
    static const struct example examples[] = {
        {"!has(value.note) && !has(value.parent.count) && !has(any.other.x)", "true"},
        {"value.note == null && null == any.parent.note && key == null", "true"},
        {"value['count'] == 3 && 'count' in any && !('note' in value) && headers.a == 'b'", "true"},
        {"headers['x-y'] == null && headers['a'] != null && any['x-y'].z == null", "true"},
        {"value.note in ['a', null] && headers['x-y'] in [null] && !(value.count in [null, 1])",
         "true"},
        {"value.note in ['a']", "no such field"},
        {"headers['x-y'] != null || any['x-y']['z'] != null", "false"},
        {"!has(any['x-y'].z) && !has(value['parent'].count)", "true"},
        {"value.note == ''", "no such field \"note\""},
        {"headers['x'] == ''", "no such key \"x\""},
        {"key.size() > 0", "null cannot be used with \"size\""},
        {"value.tags[2] == ''", "index out of range"},
        {"value.note == '' || value.count == 3", "true"},
        {"value.note == '' && value.count == 4", "false"},
        {"value.note == '' && value.count == 3", "no such field"},
        {"any.count ? true : true", "a condition is not a bool"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void iteration(void **state)
{
    static const struct example examples[] = {
        {"value.tags.all(t, value.tags.exists_one(u, t == u))", "true"},
        {"value.tags.map(t, t != 'a', t + t) == ['bb'] && headers.filter(k, true) == ['a']",
         "true"},
        {"value.tags.exists(i, t, i == 1 && t == 'b') && value.parts.all(p, false)", "true"},
        {"headers.transformMap(k, v, k + v) == {'a': 'ab'}", "true"},
        {"[1].all(value, [2].all(value, value + 1 == .value.count))", "true"},
        {"[0, value.count].exists(n, 3 / n == 1)", "true"},
        {"[0, value.count].all(n, 3 / n == 0)", "false"},
        {"value.tags.exists_one(t, t == 'a' || value.note == t)", "no such field"},
        {"{value.count: 1, 3: 2}.size() == 2", "a map has the same key twice"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void policy_guards(void **state)
{
    static const struct example examples[] = {
        {"has(value.tenant.id) || has(key.id)", "false"},
        {"!has(value.tenant) || value.tenant == 'a'", "true"},
        {"value.tenant == 'a' || !has(value.tenant)", "true"},
        {"has(value.count) && has(value.tenant) ? value.tenant > 1 : value.count == 3", "true"},
        {"value.parts.filter(p, has(p.price)).all(p, p.price > 0)", "true"},
        {"has(value.tenant) || value.tenant == 'a'", "1:28 value has no field"},
        {"!has(value.count) || value.count == 'a'", "1:34 \"==\" cannot"},
        {"value.tenant in [null, 'a']", "true"},
        {"value.tenant != null", "1:7 value has no field"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    o.env.policy = true;
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static void standard_typing(void **state)
{
    static const struct example examples[] = {
        {"value.weight == 1", "1:14 \"==\" cannot"},
        {"any.weight * 2 == 3", "these types cannot be used with \"*\""},
        {"has({'a': null}.a) && 0.1 + 0.2 != 0.3 && (1 / 0 == 1 || true)", "true"},
        {"has(value.parent.count)", "no such field \"parent\""},
        {"value.order_id.matches(has(fixed.note) ? fixed.note : '^' + fixed.order_id)", "true"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    o.env.standard = true;
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        expect_outcome(&o, examples[i].source, examples[i].outcome);
}

static struct cel_program *compiled(const struct order *o, const char *source)
{
    struct cel_problem problem;
    struct cel_program *p = cel_compile(&o->env, slice_str(source), &problem);
    if (p == NULL)
        fail_msg("%s: %s", source, problem.message);
    return p;
}

static void what_is_read(void **state)
{
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    struct cel_program *p = compiled(&o, "key == value.parent.order_id + value.order_id");
    const struct cel_info *info = cel_program_info(p);
    assert_int_equal(info->variables, 3);
    assert_int_equal(info->first_variable, 0);
    assert_int_equal(info->n_first_path, 2);
    assert_true(slice_eq_str(info->first_path[1], "order_id"));
    assert_int_equal(info->n_reads, 2);
    assert_null(info->constant);
    cel_program_free(p);
    p = compiled(&o, "value.count > 1 && fixed.tags.all(t, t == 'a') ? value.count : 5");
    assert_int_equal(cel_program_info(p)->constant->i, 5);
    cel_program_free(p);
}

static void warnings(void **state)
{
    static const struct {
        const char *source;
        uint32_t column; /* 0: no warning */
        enum cel_problem_kind kind;
    } cases[] = {
        {"value.note > 'a' && value.note < 'b'", 7, CEL_WARNING_OPTIONAL},
        {"has(value.parent.note) && value.note > 'a'", 33, CEL_WARNING_OPTIONAL},
        {"!has(value.parent.note) || value.parent.note > 'a'", 0, 0},
        {"value.note == null || value.note > 'a'", 0, 0},
        {"value.tags.all(a, value.tags.exists(b, a < b))", 30, CEL_WARNING_COSTLY},
        {"value.parts.all(p, p.tags.all(t, ['a'].exists(s, s < t)))", 0, 0},
        {"value.tags.filter(t, t > 'a').all(t, t < 'c')", 0, 0},
        {"value.parts.unique() && value.tags.map(t, [t, t]).unique()", 0, 0},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cel_program *p = compiled(&o, cases[i].source);
        const struct cel_info *info = cel_program_info(p);
        assert_int_equal(info->n_warnings, cases[i].column > 0);
        if (info->n_warnings > 0) {
            assert_int_equal(info->warnings->column, cases[i].column);
            assert_int_equal(info->warnings->kind, cases[i].kind);
        }
        cel_program_free(p);
    }
}

static void advice_for_optional_fields(void **state)
{
    static const struct cel_field fields[] = {ORDER_FIELD("a", CEL_T(INT), true),
                                              ORDER_FIELD("a-b", CEL_T(INT), true),
                                              ORDER_FIELD("in", CEL_T(INT), true)};
    static const struct cel_type type = {.kind = CEL_MESSAGE, .fields = fields, .n_fields = 3};
    static const char *const cases[][2] = {{"value['a'] > 0", "test has(value.a) first"},
                                           {"value['a-b'] > 0", "compare it with null first"},
                                           {"value['in'] > 0", "compare it with null first"},
                                           {"0 < value['a-b']", "field \"a-b\" is"}};
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    o.variables[0].type = &type;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cel_program *p = compiled(&o, cases[i][0]);
        assert_non_null(strstr(cel_program_info(p)->warnings->message, cases[i][1]));
        cel_program_free(p);
    }
}

/* No release may raise these prices, or nodes would disagree during an upgrade. */
static void prices(void **state)
{
    static const struct {
        const char *source;
        int64_t steps;
        size_t memory_bytes;
    } cases[] = {
        {"value.count > 0", 3, 0},
        {"value.tags.all(t, t != '')", 12, 0},
        {"value.tags.map(t, t)[0] == '' || value.count > 0", 24, 80},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    struct arena a = {0};
    struct cel_value v;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct cel_program *p = compiled(&o, cases[i].source);
        for (int64_t steps = 0; steps <= cases[i].steps; steps++) {
            struct cel_run run = {steps, cases[i].memory_bytes, &a, NULL, false};
            assert_int_equal(cel_eval(p, o.values, &run, &v),
                             steps < cases[i].steps ? CEL_EVAL_LIMIT : CEL_EVAL_OK);
        }
        struct cel_run run = {CEL_STEPS_MAX, cases[i].memory_bytes - 1, &a, NULL, false};
        if (cases[i].memory_bytes > 0)
            assert_int_equal(cel_eval(p, o.values, &run, &v), CEL_EVAL_LIMIT);
        cel_program_free(p);
    }
    arena_free(&a);
}

static void errors_do_not_quote_the_record(void **state)
{
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    struct cel_program *p = compiled(&o, "headers[value.order_id]");
    struct cel_run run = cel_run_for(0, NULL, NULL);
    struct cel_value v;
    assert_int_equal(cel_eval(p, o.values, &run, &v), CEL_EVAL_ERROR);
    assert_int_equal(v.error.name.n, 0);
    cel_program_free(p);
}

static void large_expressions(void **state)
{
    static const struct {
        const char *before, *middle, *after; /* the first and the last are repeated */
        int times;
        const char *end, *outcome;
    } cases[] = {
        {"(", "true", ")", 64, "", "true"},
        {"(", "true", ")", 65, "", "1:66 the expression is nested too deeply"},
        {"key == 'a' || ", "key == null", "", 500, "", "true"},
        {"", "any", ".a", 500, "", "1:405 the expression is nested too deeply"},
        {"[1,2,3].all(x,", "key == null", ")", 16, " || key == null", "the budget"},
        {"[1].all(x,", "true", ")", 17, "", "1:165 more than 16"},
        {"", "['ab']", ".map(s, s + s)", 60, " == []", "the budget"},
    };
    (void)state;
    struct order o;
    order_init(&o, SLICE_LIT("o-1"));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char source[CEL_SOURCE_BYTES_MAX], *at = source;
        for (int k = -cases[i].times; k <= cases[i].times; k++)
            at = stpcpy(at, k < 0 ? cases[i].before : k > 0 ? cases[i].after : cases[i].middle);
        stpcpy(at, cases[i].end);
        expect_outcome(&o, source, cases[i].outcome);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(syntax),
        cmocka_unit_test(types),
        cmocka_unit_test(numbers),
        cmocka_unit_test(absence),
        cmocka_unit_test(iteration),
        cmocka_unit_test(policy_guards),
        cmocka_unit_test(standard_typing),
        cmocka_unit_test(what_is_read),
        cmocka_unit_test(warnings),
        cmocka_unit_test(advice_for_optional_fields),
        cmocka_unit_test(prices),
        cmocka_unit_test(errors_do_not_quote_the_record),
        cmocka_unit_test(large_expressions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
