/* The rules of Policies in plans and views, and their history. */
#include "help.h"

#include "catalogue/proofs/evidence.h"
#include "catalogue/proofs/rule_history.h"
#include "policy/rules/rule_set.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define RULE(name, expression) "{\"name\":\"" name "\",\"expression\":\"" expression "\"}"
#define RULING(name, prefix, rules)                                                                \
    "{\"kind\":\"Policy\",\"name\":\"" name "\",\"prefix\":\"" prefix "\",\"rules\":[" rules "]}"
#define WITH_FIELD(field, rules)                                                                   \
    JSON_TOPIC("a.b",                                                                              \
               "{\"type\":\"object\",\"properties\":{\"" field "\":{\"type\":\"integer\"}}}",      \
               ",\"rules\":[" rules "]")

static void open_for_rules(struct world *w)
{
    world_open(w);
    world_must(w, "[" TEAM("t") "," WITH_FIELD("n", RULE("x", "has(value.n)")) "]", true);
}

static void assert_in_force(struct world *w, const char *expected)
{
    const struct view *v = catalogue_view(w->b);
    const struct rule_entry *e;
    struct bytes ids = {0};
    char id[RULE_ID_SIZE];
    size_t n = rule_set_entries(view_topic_by_name(v, SLICE_LIT("a.b"))->rules, &e);
    for (size_t i = 0; i < n; i++)
        bytes_printf(&ids, "%s%s", i ? " " : "", rule_entry_id(&e[i], id));
    assert_string_equal(bytes_cstr(&ids), expected);
    bytes_free(&ids);
    view_unref(v);
}

static void test_either_side_changes(void **state)
{
    struct world w;
    (void)state;
    open_for_rules(&w);
    world_refused(&w, "[" WITH_FIELD("m", RULE("x", "has(value.n)")) "]", "rule.invalid",
                  "/documents/0/rules/0/expression");
    world_refused(&w, "[" RULING("p", "", RULE("x", "value.m > 0")) "]", "rule.invalid", "");
    world_refused(&w,
                  "[" WITH_FIELD("n", RULE("x", "has(value.n)")) "," RULING(
                      "p", "", RULE("x", "value.m > 0")) "]",
                  "rule.invalid", "");
    world_must(&w, "[" RULING("p", "", RULE("x", "!has(value.m) || value.m > 0")) "]", true);
    struct result out = world_apply(&w, "[" RULING("p", "", RULE("x", "value.n > 0")) "]");
    assert_non_null(strstr(bytes_cstr(&out.body), "policy.p#x: records that violate it will be"));
    assert_non_null(strstr(bytes_cstr(&out.body), "rule.optional"));
    result_free(&out);
    world_refused(&w, "[" WITH_FIELD("m", "") "]", "rule.invalid", "/documents/0/rules");
    world_close(&w);
}

static void test_longer_prefix_replaces(void **state)
{
    struct world w;
    (void)state;
    open_for_rules(&w);
    world_must(&w, "[" RULING("near", "a.", RULE("x", "true")) "]", true);
    world_must(&w, "[" RULING("root", "", RULE("x", "value.m > 0") "," RULE("y", "true")) "]",
               true);
    assert_in_force(&w, "policy.root#y policy.near#x rules#x");
    world_refused(&w, "[" RULING("near", "b.", RULE("x", "true")) "]", "rule.invalid", "");
    struct result out = world_delete(&w, DOCUMENT_POLICY, "near", "");
    assert_int_equal(out.violations.n, 1);
    result_free(&out);
    out = world_delete(&w, DOCUMENT_POLICY, "root", "");
    result_free(&out);
    assert_in_force(&w, "policy.near#x rules#x");
    world_must(&w, "[" RULING("near", "b.", RULE("x", "true")) "," WITH_FIELD("n", "") "]", true);
    assert_in_force(&w, "");
    world_close(&w);
}

static void assert_replacements(struct world *w, const char *documents, int expected)
{
    struct result out = world_apply(w, documents);
    const char *body = bytes_cstr(&out.body);
    int n = 0;
    assert_int_equal(out.violations.n, 0);
    for (const char *at = body; (at = strstr(at, "rule.replaced")) != NULL; at++)
        n++;
    assert_int_equal(n, expected);
    assert_true(n == 0 || strstr(body, "policy.near#x replaces policy.root#x"));
    result_free(&out);
}

#define ROOT(rules)         RULING("root", "a", rules)
#define NEAR(prefix, rules) RULING("near", prefix, rules)

static void test_replacement_is_reported(void **state)
{
    struct world w;
    (void)state;
    open_for_rules(&w);
    assert_replacements(
        &w, "[" ROOT(RULE("x", "key != null")) "," NEAR("a.", RULE("x", "true")) "]", 1);
    assert_replacements(&w, "[" NEAR("a.", RULE("x", "true") "," RULE("y", "true")) "]", 0);
    assert_replacements(&w, "[" NEAR("b.", RULE("x", "true")) "]", 0);
    assert_replacements(&w, "[" NEAR("a.", RULE("x", "true")) "]", 1);
    assert_replacements(
        &w, "[" ROOT("{\"name\":\"x\",\"expression\":\"false\",\"mode\":\"shadow\"}") "]", 0);
    assert_replacements(&w, "[" ROOT(RULE("x", "false")) "]", 1);
    world_close(&w);
}

/* In a schema, a backtick stands for a double quote. */
static struct result apply_schema(struct world *w, const char *format, const char *schema,
                                  bool by_policy)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "[{`kind`:`Topic`,`name`:`b`,`team`:`t`,`value`:{`format`:`%s`,"
                 "`compatibility`:`NONE`,`schema`:%s}}]",
                 format, schema);
    for (size_t i = 0; i < text.n; i++)
        text.p[i] = text.p[i] == '`' ? '"' : text.p[i];
    struct request *r = world_documents(w, bytes_cstr(&text));
    r->apply.keeps_versions = by_policy;
    bytes_free(&text);
    return world_do(w, r);
}

#define PROTO(fields) "`syntax = 'proto3'; message M { " fields " }`"
#define AVRO(fields)  "{`type`:`record`,`name`:`A`,`fields`:[{`name`:`o`,`type`:`int`}" fields "]}"
#define AVRO_X(type)  AVRO(",{`name`:`x`,`type`:" type "}")
#define UNION(field)                                                                               \
    "[`int`,{`type`:`record`,`name`:`B`,`fields`:[{`name`:`" field "`,`type`:`int`,`default`:0}]}" \
    "]"

static void test_schema_changes_what_a_rule_reads(void **state)
{
    static const char *const cases[][4] = {
        {"protobuf", PROTO("string x = 1;"), PROTO("string y = 1;"), "lacks"},
        {"protobuf", PROTO("string x = 1;"), PROTO("string y = 1; string x = 2;"), "declares"},
        {"protobuf", PROTO("int32 x = 1;"), PROTO("optional int32 x = 1;"), "declares"},
        {"protobuf", PROTO("enum E { A = 0; B = 1; } E x = 1;"),
         PROTO("enum E { A = 0; C = 1; B = 2; } E x = 1;"), "declares"},
        {"protobuf", PROTO("enum E { A = 0; } E x = 1; int32 y = 2;"),
         PROTO("enum E { A = 0; B = 1; } E x = 1; int32 z = 2;"), NULL},
        {"avro", AVRO_X("`int`"), AVRO(""), "lacks"},
        {"avro", AVRO(""), AVRO_X("`int`,`default`:0"), "adds"},
        {"avro", AVRO_X("`int`,`default`:1"), AVRO_X("`int`,`default`:0"), "declares"},
        {"avro", AVRO_X(UNION("a")), AVRO_X(UNION("b")), "declares"},
        {"avro", AVRO_X(UNION("a")), AVRO_X(UNION("a") ",`doc`:`d`"), NULL},
        {"avro", AVRO_X("`int`"), AVRO_X("`long`"), NULL},
        {"json", "{`properties`:{`x`:{`type`:`integer`}},`required`:[`x`]}",
         "{`properties`:{`x`:{`type`:`integer`}}}", "declares"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *format = cases[i][0], *told = cases[i][3];
        struct world w;
        open_for_rules(&w);
        world_must(&w, "[" RULING("p", "b", RULE("x", "!has(value.x) || writer.teams == []")) "]",
                   true);
        struct result out = apply_schema(&w, format, cases[i][1], false);
        assert_int_equal(out.code, ERR_OK);
        result_free(&out);
        out = apply_schema(&w, format, cases[i][2], true);
        if ((out.code != ERR_OK) != (told != NULL))
            fail_msg("case %zu: %s", i, out.message);
        result_free(&out);
        out = apply_schema(&w, format, cases[i][2], false);
        const char *found = strstr(bytes_cstr(&out.body), "p#x reads x, which the new schema");
        if (told ? !found || !strstr(found, told) : found != NULL)
            fail_msg("case %zu: %s %s", i, out.message, bytes_cstr(&out.body));
        result_free(&out);
        world_close(&w);
    }
}

static void test_schema_changes_compared_messages(void **state)
{
#define LINES(inner)                                                                               \
    PROTO("message I { " inner " } message L { I i = 1; M m = 2; } repeated L x = 1;")
    static const char *const cases[][3] = {
        {"value.x.unique()", LINES("int32 a = 1;"), "reads b"},
        {"value.x[0] != value.x[1]", LINES("int32 a = 1; int32 b = 2; int32 c = 3;"), "reads c"},
        {"value.x[0].i in [value.x[1].i]", LINES("int32 a = 1; optional int32 b = 2;"), "reads b"},
        {"value.x.unique()", LINES("int32 a = 1; int64 b = 2;"), NULL},
        {"value.x[0].i != null", LINES("int32 a = 1;"), NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world w;
        struct bytes policy = {0};
        open_for_rules(&w);
        bytes_printf(&policy, "[" RULING("p", "b", RULE("x", "%s")) "]", cases[i][0]);
        world_must(&w, bytes_cstr(&policy), true);
        struct result out = apply_schema(&w, "protobuf", LINES("int32 a = 1; int32 b = 2;"), false);
        assert_int_equal(out.code, ERR_OK);
        result_free(&out);
        out = apply_schema(&w, "protobuf", cases[i][1], false);
        assert_int_equal(out.code, ERR_OK);
        const char *found = strstr(bytes_cstr(&out.body), "p#x reads");
        if (cases[i][2] ? !found || !strstr(found, cases[i][2]) : found != NULL)
            fail_msg("case %zu: %s", i, bytes_cstr(&out.body));
        result_free(&out);
        bytes_free(&policy);
        world_close(&w);
    }
}

static void test_rule_that_always_holds_rejects_nothing(void **state)
{
    struct world w;
    (void)state;
    open_for_rules(&w);
    struct result out = world_apply(&w, "[" RULING("p", "", RULE("x", "true")) "]");
    assert_int_equal(out.code, ERR_OK);
    assert_null(strstr(bytes_cstr(&out.body), "producers.rejected"));
    result_free(&out);
    world_close(&w);
}

static void test_misspelt_field_of_a_policy(void **state)
{
    struct world w;
    (void)state;
    open_for_rules(&w);
    world_must(&w, "[" WITH_FIELD("tenant", "") "]", true);
    struct result out = world_apply(
        &w, "[" RULING("p", "",
                       RULE("x", "!has(value.tennant)") "," RULE("y", "!has(value.region)")) "]");
    assert_non_null(strstr(bytes_cstr(&out.body), "\\\"tennant\\\"; did you mean \\\"tenant"));
    assert_null(strstr(bytes_cstr(&out.body), "no field \\\"region"));
    result_free(&out);
    out = apply_schema(&w, "json", "{`type`:`array`}", false);
    assert_non_null(strstr(bytes_cstr(&out.body), "the type list has no fields"));
    result_free(&out);
    world_must(&w, "[" RULING("p", "", RULE("y", "!has(value.region)")) "]", true);
    world_refused(&w, "[" BYTES_TOPIC("a.raw", "") "]", "rule.invalid", "/documents/0/rules");
    world_close(&w);
}

static const char *full_policy(struct bytes *text, const char *prefix, int version, int padding)
{
    bytes_clear(text);
    bytes_printf(text, "[{\"kind\":\"Policy\",\"name\":\"p%s\",\"prefix\":\"%s\",\"rules\":[",
                 prefix, prefix);
    for (int i = 0; i < POLICY_RULES_MAX; i++)
        bytes_printf(text, "%s" RULE("v%d-%d", "%*s"), i ? "," : "", version, i, padding, "true");
    bytes_add_str(text, "]}]");
    return bytes_cstr(text);
}

static void test_rule_limits(void **state)
{
    enum { VERSIONS = RULE_HISTORY_MAX_BYTES / POLICY_RULES_MAX / POLICY_RULE_EXPRESSION_MAX + 2 };
    struct world w;
    struct bytes text = {0};
    (void)state;
    open_for_rules(&w);
    for (int i = 0; i < VERSIONS; i++, w.now_ms++)
        world_must(&w, full_policy(&text, "z", i, POLICY_RULE_EXPRESSION_MAX), true);
    bytes_clear(&text);
    catalogue_evidence(w.b, SLICE_LIT("zoo"), SLICE_NULL, true, &text);
    assert_null(strstr(bytes_cstr(&text), "\"policies_from_ms\":0"));
    assert_null(strstr(bytes_cstr(&text), "v0-0"));
    assert_non_null(strstr(bytes_cstr(&text), "v1-0"));
    world_must(&w, full_policy(&text, "", 1, 0), true);
    world_must(&w, full_policy(&text, "a", 2, 0), true);
    world_refused(&w, "[" RULING("more", "a.", RULE("x", "true")) "]", "rule.invalid", "");
    bytes_free(&text);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_either_side_changes),
        cmocka_unit_test(test_longer_prefix_replaces),
        cmocka_unit_test(test_replacement_is_reported),
        cmocka_unit_test(test_schema_changes_what_a_rule_reads),
        cmocka_unit_test(test_schema_changes_compared_messages),
        cmocka_unit_test(test_rule_that_always_holds_rejects_nothing),
        cmocka_unit_test(test_misspelt_field_of_a_policy),
        cmocka_unit_test(test_rule_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
