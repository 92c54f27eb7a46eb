/* Rules in contracts and Policies: what they see, their verdicts, and what a check finds. */
#include "policy_help.h"

#include "base/mem.h"
#include "policy/judge.h"
#include "policy/rules/rule_set.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* In these texts, a backtick stands for a double quote. */
#define ORDER_JSON                                                                                 \
    "`schema`:{`type`:`object`,`required`:[`id`,`n`,`all`],`properties`:{`id`:{`type`:`string`},"  \
    "`n`:{`type`:`integer`},`note`:{`type`:`string`},`all`:{`type`:`array`,`items`:{`type`:"       \
    "`integer`}}}}"
#define AS_JSON "`format`:`json`," ORDER_JSON
#define ORDER   "{`id`:`o-1`,`n`:9007199254740993,`all`:[1,2]}"
#define CUBIC   "value.all.all(a, value.all.all(b, value.all.all(c, a + b + c > 0)))"

static const char *const order_formats[] = {
    (AS_JSON),
    ("`format`:`msgpack`," ORDER_JSON),
    ("`format`:`avro`,`schema`:{`type`:`record`,`name`:`O`,`fields`:[{`name`:`id`,`type`:`string`},"
     "{`name`:`n`,`type`:`long`},{`name`:`note`,`type`:[`null`,`string`],`default`:null},"
     "{`name`:`all`,`type`:{`type`:`array`,`items`:`int`}}]}"),
    ("`format`:`protobuf`,`schema`:`syntax = 'proto3'; message O { string id = 1; int64 n = 2; "
     "optional string note = 3; repeated int32 all = 4; }`"),
};

struct ruling {
    struct document *topic;
    struct judge_context ctx;
    struct judge_record rec;
    struct judge_scratch *scratch;
    struct verdict verdict;
    struct bytes value;
};

__attribute__((format(printf, 1, 2))) static const char *ticked(const char *format, ...)
{
    static char text[4096];
    char made[sizeof text];
    va_list ap;
    va_start(ap, format);
    (void)vsnprintf(made, sizeof made, format, ap);
    va_end(ap);
    for (char *tick = made; (tick = strchr(tick, '`')) != NULL;)
        *tick = '"';
    return memcpy(text, made, sizeof text);
}

static const struct producer *two_producers(void *arg, struct slice principal, size_t *at)
{
    static struct producer p[2];
    (void)arg, (void)principal;
    p[0] = (struct producer){.name = SLICE_LIT("a"), .team = SLICE_LIT("t")};
    p[1] = (struct producer){.name = SLICE_LIT("b"), .team = SLICE_LIT("t")};
    return *at < 2 ? &p[(*at)++] : NULL;
}

static void ruling_value(struct ruling *r, const struct schema *schema, const char *json)
{
    struct schema_problem problem;
    bytes_clear(&r->value);
    assert_int_equal(schema_encode(schema, slice_str(ticked("%s", json)), &r->value, &problem),
                     SCHEMA_VALID);
    r->rec.value = bytes_slice(&r->value);
    r->rec.size_bytes = r->value.n;
}

static void ruling_compile(struct ruling *r, const char *format, const char *rules)
{
    struct document_errors errors = {0};
    *r = (struct ruling){.scratch = judge_scratch_new()};
    r->topic = help_document(
        ticked("{`kind`:`Topic`,`name`:`a.b`,`team`:`t`,`value`:{%s,`tombstones`:`allow`},"
               "`rules`:[%s]}",
               format, rules));
    r->ctx = (struct judge_context){.contract = &r->topic->topic,
                                    .now_ms = 5000,
                                    .principal = SLICE_LIT("alice"),
                                    .principal_granted = true,
                                    .next_producer = two_producers,
                                    .rules = rule_set_new(&r->topic->topic, NULL, 0)};
    assert_int_equal(document_compile(r->topic, &r->ctx.schema, &errors), 0);
    r->rec = (struct judge_record){.key = SLICE_LIT("o-1"), .timestamp_ms = 4000};
}

static void ruling_open(struct ruling *r, const char *format, const char *rules)
{
    ruling_compile(r, format, rules);
    ruling_value(r, r->ctx.schema, ORDER);
}

static void ruling_close(struct ruling *r)
{
    rule_set_unref(r->ctx.rules);
    schema_unref(r->ctx.schema);
    document_free(r->topic);
    judge_scratch_free(r->scratch);
    bytes_free(&r->value);
}

/* Also checks that explain agrees. */
static enum verdict_code ruling_judge(struct ruling *r)
{
    struct judge_signature signature;
    struct judge_step *step = mem_zalloc(JUDGE_STEPS_MAX, sizeof *step);
    enum verdict_code first = VERDICT_ACCEPTED;
    for (size_t i = judge_explain(&r->ctx, &r->rec, r->scratch, step); i-- > 0;)
        if (step[i].outcome == JUDGE_FAIL && !step[i].is_shadow)
            first = step[i].verdict.code;
    mem_free(step);
    assert_int_equal(judge_record(&r->ctx, &r->rec, r->scratch, &r->verdict, &signature), first);
    return first;
}

static const char *one_rule(const char *expression)
{
    return ticked("{`name`:`r`,`expression`:`%s`}", expression);
}

static void test_one_verdict_in_all_formats(void **state)
{
    static const struct {
        const char *expression;
        enum verdict_code code;
        const char *path;
    } cases[] = {
        {"key == value.id && value.n == 9007199254740993 && !has(value.note)", VERDICT_ACCEPTED,
         ""},
        {"value.n == 9007199254740992", VERDICT_RULE_FAILED, "/n"},
        {"writer.principal == value.id", VERDICT_RULE_FAILED, "/id"},
        {"value.all[2] > 0", VERDICT_RULE_ERROR, "/all"},
        {"now - time == duration('1s')", VERDICT_ACCEPTED, ""},
        {"writer.principal == 'alice' && writer.producers == ['a', 'b'] && writer.teams == ['t']",
         VERDICT_ACCEPTED, ""},
        {"headers.same == 'x' && !('null' in headers) && size(headers) == 3", VERDICT_ACCEPTED, ""},
        {"headers.twice == 'x'", VERDICT_RULE_ERROR, "twice"},
        {"headers.binary != ''", VERDICT_RULE_ERROR, "binary"},
        {"headers.none == ''", VERDICT_RULE_ERROR, "none"},
    };
    const struct sign_header headers[] = {{SLICE_LIT("same"), SLICE_LIT("x")},
                                          {SLICE_LIT("twice"), SLICE_LIT("x")},
                                          {SLICE_LIT("same"), SLICE_LIT("x")},
                                          {SLICE_LIT("twice"), SLICE_NULL},
                                          {SLICE_LIT("binary"), SLICE_LIT("\xff")},
                                          {SLICE_LIT("null"), SLICE_NULL},
                                          {SLICE_LIT("writ-idempotency"), SLICE_LIT("x")},
                                          {SLICE_LIT("writ-retry-by"), SLICE_LIT("x")}};
    (void)state;
    for (size_t f = 0; f < sizeof order_formats / sizeof *order_formats; f++) {
        for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
            struct ruling r;
            ruling_open(&r, order_formats[f], one_rule(cases[i].expression));
            r.rec.headers = headers;
            r.rec.headers_n = sizeof headers / sizeof *headers;
            if (ruling_judge(&r) != cases[i].code || strcmp(r.verdict.path, cases[i].path) != 0)
                fail_msg("format %zu, %s: %s %s", f, cases[i].expression, r.verdict.path,
                         r.verdict.detail);
            ruling_close(&r);
        }
    }
}

static void test_skipped_rules(void **state)
{
    struct ruling r;
    (void)state;
    ruling_open(&r, AS_JSON,
                "{`name`:`v`,`expression`:`value.n < 0`,`message`:`is too\\nlarge\\n`},"
                "{`name`:`t`,`expression`:`time >= now`},"
                "{`name`:`w`,`expression`:`'c' in writer.producers`},"
                "{`name`:`k`,`expression`:`key == null`}");
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.rule, "rules#v");
    assert_string_equal(r.verdict.detail, "v: is too large");
    assert_false(r.verdict.by_clock);
    r.rec.value = SLICE_NULL;
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.detail, "t: must satisfy time >= now");
    assert_true(r.verdict.by_clock);
    r.ctx.came_ms = 4000; /* a redrive */
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.rule, "rules#w");
    r.ctx.came_ms = 0;
    r.ctx.handed_back = true;
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.rule, "rules#k");
    r.rec.key = SLICE_NULL;
    assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    r.rec.value = SLICE_LIT("{\"n\":"); /* explain must not read it */
    assert_int_equal(ruling_judge(&r), VERDICT_PAYLOAD_MALFORMED);
    ruling_close(&r);
}

static void test_rule_about_tombstones(void **state)
{
    (void)state;
    for (size_t f = 0; f < sizeof order_formats / sizeof *order_formats; f++) {
        struct ruling r;
        ruling_open(&r, order_formats[f],
                    "{`name`:`a`,`expression`:`value.note != null || value.n > 0`},"
                    "{`name`:`b`,`expression`:`null == value || value.n > 0`},"
                    "{`name`:`c`,`expression`:`value != null || writer.principal == 'root'`}");
        assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
        r.rec.value = SLICE_NULL;
        assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
        assert_string_equal(r.verdict.rule, "rules#c");
        r.ctx.principal = SLICE_LIT("root");
        assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
        ruling_close(&r);
    }
}

static void test_shadow_rules_have_their_own_budget(void **state)
{
    static const char many[] =
        "{`id`:``,`n`:1,`all`:[1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1]}";
    const struct verdict *shadowed;
    struct ruling r;
    (void)state;
    ruling_open(&r, AS_JSON,
                "{`name`:`a`,`expression`:`value.n > 1`,`mode`:`shadow`},"
                "{`name`:`b`,`expression`:`" CUBIC "`,`mode`:`shadow`},"
                "{`name`:`after`,`expression`:`value.n > 0`,`mode`:`shadow`},"
                "{`name`:`c`,`expression`:`value.n > 0`}");
    ruling_value(&r, r.ctx.schema, many);
    assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    assert_int_equal(judge_shadowed(r.scratch, &shadowed), 2);
    assert_int_equal(shadowed[0].code, VERDICT_RULE_FAILED);
    assert_int_equal(shadowed[1].code, VERDICT_RULE_LIMIT);
    ruling_value(&r, r.ctx.schema, ORDER);
    assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    assert_int_equal(judge_shadowed(r.scratch, &shadowed), 0);
    ruling_close(&r);
    ruling_open(&r, AS_JSON, one_rule(CUBIC " || value.n == 1"));
    ruling_value(&r, r.ctx.schema, many);
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_LIMIT);
    ruling_close(&r);
}

static struct schema *the_older(void *arg, bool is_key, size_t i)
{
    return is_key || i > 0 ? NULL : arg;
}

static void test_older_schema(void **state)
{
    struct ruling r;
    struct schema *older;
    struct err err;
    (void)state;
    ruling_open(&r, order_formats[2], one_rule("value.n > 1 && !has(value.note)"));
    struct slice text = slice_str(ticked("{`type`:`record`,`name`:`O`,`fields`:[{`name`:`n`,"
                                         "`type`:`int`},{`name`:`id`,`type`:`string`}]}"));
    assert_int_equal(
        schema_compile(SCHEMA_AVRO, text, NULL, 0, &(struct schema_options){0}, &older, NULL, &err),
        0);
    r.topic->topic.value.accept = ACCEPT_COMPATIBLE;
    r.ctx.older_schema = the_older;
    r.ctx.find_schema_arg = older;
    ruling_value(&r, older, "{`n`:2,`id`:``}");
    assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    ruling_value(&r, older, "{`n`:1,`id`:``}");
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    schema_unref(older);
    ruling_close(&r);
}

static void test_confluent_guard(void **state)
{
    struct ruling r;
    (void)state;
    ruling_open(&r, order_formats[2],
                "{`name`:`a`,`dialect`:`confluent`,`expression`:`message.id == ';' ; false`},"
                "{`name`:`b`,`dialect`:`confluent`,`expression`:`message.all[7] > 0 ; false`},"
                "{`name`:`c`,`dialect`:`confluent`,`expression`:` ; message.n < 0`}");
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.rule, "rules#c");
    ruling_close(&r);
}

static void test_check(void **state)
{
    static const char *const cases[][4] = {
        {"1 > 0 && value.nose == ''", "rule.invalid", "/rules/0/expression", "\"note\""},
        {"true &&\\n value.id > 1", "rule.invalid", "/rules/0/expression", "line 2, column"},
        {"value.n", "rule.invalid", "/rules/0/expression", "bool"},
        {"value.n < 0", "example.invalid", "/value/examples/0", "rules#r"},
        {"value.note == key", "rule.optional", "/rules/0/expression", "has("},
        {CUBIC, "rule.costly", "/rules/0/expression", "rules#r"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct document_errors found = {0};
        struct ruling r;
        ruling_open(&r, AS_JSON ",`examples`:[" ORDER "]", one_rule(cases[i][0]));
        assert_int_equal(rule_set_check(r.ctx.rules, r.ctx.schema, NULL, &found, &found),
                         strstr(cases[i][1], "invalid") == NULL);
        assert_true(found.n > 0);
        assert_string_equal(found.item[0].code, cases[i][1]);
        assert_string_equal(found.item[0].pointer, cases[i][2]);
        if (!strstr(found.item[0].detail, cases[i][3]))
            fail_msg("%s", found.item[0].detail);
        if (strcmp(cases[i][1], "rule.invalid") == 0) /* if it is stored anyway, nothing passes */
            assert_int_equal(ruling_judge(&r), VERDICT_RULE_ERROR);
        document_errors_free(&found);
        ruling_close(&r);
    }
    help_refused(ticked("{`kind`:`Policy`,`name`:`p`,`rules`:[{`name`:`a`}]}"), "field.missing",
                 "/rules/0/expression", "required");
}

static void test_misspelt_symbol(void **state)
{
    static const char *const formats[] = {
        ("`format`:`json`,`schema`:{`required`:[`s`],`properties`:{`s`:{`$ref`:`#/$defs/s`}},"
         "`$defs`:{`s`:{`enum`:[`NEW`,`PAID`]}}}"),
        ("`format`:`avro`,`schema`:{`type`:`record`,`name`:`O`,`fields`:[{`name`:`s`,`type`:"
         "{`type`:`enum`,`name`:`S`,`symbols`:[`NEW`,`PAID`]}}]}"),
        ("`format`:`protobuf`,`schema`:`syntax = 'proto3'; message O { S s = 1; } "
         "enum S { NEW = 0; PAID = 1; }`")};
    (void)state;
    for (size_t f = 0; f < sizeof formats / sizeof *formats; f++) {
        struct document_errors found = {0};
        struct schema *schema = NULL;
        struct document *d = help_document(ticked(
            "{`kind`:`Topic`,`name`:`a.b`,`team`:`t`,`value`:{%s},`rules`:[%s]}", formats[f],
            one_rule("value.s == 'PIAD' || 'paid' != value.s || value.s in ['NEW', 'PAYD'] || "
                     "value.s == 'PAID' || (key == '' ? value.s : key) == 'x'")));
        struct rule_set *set = rule_set_new(&d->topic, NULL, 0);
        assert_int_equal(document_compile(d, &schema, &found), 0);
        assert_true(rule_set_check(set, schema, NULL, &found, &found));
        assert_int_equal(found.n, 3);
        for (size_t i = 0; i < found.n; i++) {
            assert_string_equal(found.item[i].code, "rule.symbol");
            assert_non_null(strstr(found.item[i].detail, "did you mean \"PAID\""));
        }
        document_errors_free(&found);
        rule_set_unref(set);
        schema_unref(schema);
        document_free(d);
    }
}

static void test_type_that_json_lacks(void **state)
{
    static const struct {
        const char *expression;
        size_t warnings;
    } cases[] = {{"type(dyn(value.n)) != double || value.n > 0", 1},
                 {"value.all.all(x, double == type(dyn(x)))", 1},
                 {"type(dyn(value.n)) == decimal || type(double(value.n)) == double", 0}};
    (void)state;
    for (size_t f = 0; f < sizeof order_formats / sizeof *order_formats; f++) {
        for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
            struct document_errors found = {0};
            struct ruling r;
            ruling_open(&r, order_formats[f], one_rule(cases[i].expression));
            assert_true(rule_set_check(r.ctx.rules, r.ctx.schema, NULL, &found, &found));
            assert_int_equal(found.n, f < 2 ? cases[i].warnings : 0);
            if (found.n > 0)
                assert_string_equal(found.item[0].code, "rule.type");
            document_errors_free(&found);
            ruling_close(&r);
        }
    }
}

static void test_verdict_omits_comments(void **state)
{
    struct ruling r;
    (void)state;
    ruling_open(&r, AS_JSON,
                one_rule("// why\\nvalue.n/2 > 0 // it's set\\n  && value.id == 'a://b' // last"));
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.detail, "r: must satisfy value.n/2 > 0 && value.id == 'a://b'");
    ruling_close(&r);
    ruling_open(&r, AS_JSON,
                "{`name`:`r`,`dialect`:`confluent`,`expression`:`true ; // why\\n false`}");
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
    assert_string_equal(r.verdict.detail, "r: must satisfy true ; false");
    ruling_close(&r);
}

static void test_patterns_are_limited_together(void **state)
{
    struct document_errors found = {0};
    struct ruling r;
    const char *rules = "";
    (void)state;
    for (int i = 0; i < 20; i++)
        rules = ticked("%s%s{`name`:`r%d`,`expression`:`key.matches('(abcdefghij){1000}')`}", rules,
                       i ? "," : "", i);
    ruling_open(&r, AS_JSON, rules);
    assert_false(rule_set_check(r.ctx.rules, r.ctx.schema, NULL, &found, NULL));
    assert_int_equal(found.n, 1);
    assert_string_equal(found.item[0].pointer, "/rules/19/expression");
    document_errors_free(&found);
    ruling_close(&r);
}

static void test_too_many_inherited_rules_reject(void **state)
{
    struct contract_rule rules[POLICY_INHERITED_RULES_MAX + 1];
    const struct policy policy = {.name = SLICE_LIT("p"),
                                  .prefix = SLICE_LIT("a"),
                                  .rules = {.item = rules, .n = POLICY_INHERITED_RULES_MAX + 1}};
    struct ruling r;
    (void)state;
    for (size_t i = 0; i < policy.rules.n; i++)
        rules[i] = (struct contract_rule){.name = SLICE_LIT("r"),
                                          .expression = SLICE_LIT("false"),
                                          .mode = i < POLICY_INHERITED_RULES_MAX ? RULE_SHADOW
                                                                                 : RULE_ENFORCE};
    ruling_open(&r, AS_JSON, "");
    r.ctx.rules = rule_set_new(r.ctx.contract, (const struct policy *[]){&policy}, 1);
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_ERROR);
    ruling_close(&r);
}

/* `if`, or another subschema, can evaluate a member that no `properties` of the type has. */
static void test_policy_reads_evaluated_members(void **state)
{
    static const char *const evaluates[] = {"`if`:{`properties`:{`id`:{}}}",
                                            "`allOf`:[{`additionalProperties`:true}]"};
    struct contract_rule rule = {
        .name = SLICE_LIT("r"), .expression = SLICE_LIT("value.id == null"), .mode = RULE_ENFORCE};
    const struct policy policy = {
        .name = SLICE_LIT("p"), .prefix = SLICE_LIT("a"), .rules = {.item = &rule, .n = 1}};
    (void)state;
    for (size_t i = 0; i < sizeof evaluates / sizeof *evaluates; i++) {
        struct ruling r;
        ruling_open(&r,
                    ticked("`format`:`json`,`schema`:{`type`:`object`,`properties`:{`n`:{},"
                           "`all`:{}},%s,`unevaluatedProperties`:false,"
                           "`$schema`:`https://json-schema.org/draft/2020-12/schema`}",
                           evaluates[i]),
                    "");
        r.ctx.rules = rule_set_new(r.ctx.contract, (const struct policy *[]){&policy}, 1);
        assert_int_equal(ruling_judge(&r), VERDICT_RULE_FAILED);
        ruling_close(&r);
    }
}

#define PROTO_WITH(declarations)                                                                   \
    "`format`:`protobuf`,`schema`:`syntax = 'proto2'; import "                                     \
    "'google/protobuf/any.proto'; " declarations "`"
#define PACKED_WITH(more)   "`format`:`msgpack`,`schema`:{`type`:`object`" more "}"
#define AVRO_OF(schema)     "`format`:`avro`,`schema`:" schema
#define AVRO_RECORD(fields) "{`type`:`record`,`name`:`R`,`fields`:[" fields "]}"
#define ALIASED             "{`name`:`org`,`type`:`string`,`aliases`:[`x`,`tenant`]}"
#define DECOY               ",{`name`:`tenant`,`type`:`null`}"
#define OWN                 "value.tenant == null || value.tenant == 'a'"

static void test_policy_sees_what_readers_see(void **state)
{
    static const struct {
        const char *format, *expression;
        const char *value; /* encoded */
        size_t size_bytes;
        enum verdict_code code;
        bool fits;
    } cases[] = {
        {PROTO_WITH("message M { optional string org = 1 [json_name = 'tenant']; }"), OWN, "\n\1b",
         3, VERDICT_RULE_FAILED, true},
        {PROTO_WITH("message M { optional string org = 1 [json_name = 'tenant']; }"), OWN, "\n\1a",
         3, VERDICT_ACCEPTED, true},
        {PROTO_WITH("message M { optional string org_id = 1; }"), "['orgId'].all(k, !(k in value))",
         "\n\1b", 3, VERDICT_RULE_FAILED, true},
        {PROTO_WITH("message M { optional string org_id = 1; }"),
         "['orgId'].all(k, value[k] == 'a')", "\n\1a", 3, VERDICT_ACCEPTED, true},
        {PROTO_WITH("message M { optional string org = 1 [json_name = 'tenant']; optional string "
                    "tenant = 2 [json_name = 'x']; }"),
         OWN, "\n\1b", 3, VERDICT_RULE_ERROR, false},
        {PROTO_WITH("message M { optional google.protobuf.Any in_any = 1; }"),
         "!has(value.in_any.tenant)", "\n\0", 2, VERDICT_RULE_ERROR, false},
        {PROTO_WITH("message M { optional google.protobuf.Any in_any = 1; }"),
         OWN " || has(value.in_any.type_url)", "\n\0", 2, VERDICT_ACCEPTED, true},
        {PROTO_WITH("package google.type; message Decimal { optional string tenant = 1; }"), OWN,
         "\n\0011", 3, VERDICT_RULE_FAILED, true},
        {AVRO_OF(AVRO_RECORD(ALIASED)), OWN, "\2b", 2, VERDICT_RULE_FAILED, true},
        {AVRO_OF(AVRO_RECORD(ALIASED DECOY)), OWN, "\2b", 2, VERDICT_RULE_ERROR, false},
        {AVRO_OF("{`type`:`record`,`name`:`io.debezium.data.VariableScaleDecimal`,`fields`:[{`name`"
                 ":`tenant`,`type`:`int`},{`name`:`value`,`type`:`bytes`}]}"),
         "!has(value.tenant)", "\2\2b", 3, VERDICT_RULE_FAILED, true},
        {AVRO_OF("{`type`:`record`,`name`:`R`,`logicalType`:`big-decimal`,`fields`:[" ALIASED "]}"),
         OWN, "\2b", 2, VERDICT_RULE_FAILED, true},
        /* The branch of a union is known only when the rule runs. */
        {AVRO_OF("[`bytes`," AVRO_RECORD(ALIASED) "]"), OWN, "\2\2b", 3, VERDICT_RULE_FAILED, true},
        {AVRO_OF("[`bytes`," AVRO_RECORD(ALIASED DECOY) "]"), OWN, "\2\2b", 3, VERDICT_RULE_ERROR,
         true},
        {AVRO_OF("[`bytes`," AVRO_RECORD(ALIASED) "]"), "!has(value.tenant)", "\0\2b", 3,
         VERDICT_RULE_ERROR, true},
        /* Keys that are bin (0xc4) */
        {PACKED_WITH(""), OWN, "\x81\xc4\6tenant\xa1x", 11, VERDICT_RULE_FAILED, true},
        {PACKED_WITH(",`properties`:{`tenant`:{}}"), OWN, "\x81\xc5\0\6tenant\xa1x", 12,
         VERDICT_RULE_FAILED, true},
        {PACKED_WITH(""), OWN, "\x82\xc4\6tenant\xa1\x61\xc4\1\xff\1", 15, VERDICT_ACCEPTED, true},
        {PACKED_WITH(""), OWN, "\x82\xa6tenant\xa1\x61\xc4\6tenant\xa1x", 20, VERDICT_RULE_ERROR,
         true},
        {PACKED_WITH(""), "value.l.all(i, !has(i.t))", "\x81\xa1l\x92\x80\x81\xc4\1t\1", 10,
         VERDICT_RULE_FAILED, true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct contract_rule rule = {.name = SLICE_LIT("r"),
                                     .expression = slice_str(cases[i].expression),
                                     .mode = RULE_ENFORCE};
        const struct policy policy = {
            .name = SLICE_LIT("p"), .prefix = SLICE_LIT("a"), .rules = {.item = &rule, .n = 1}};
        struct document_errors errors = {0};
        struct ruling r;
        ruling_compile(&r, cases[i].format, "");
        rule_set_unref(r.ctx.rules); /* a Protobuf contract has one by default */
        r.ctx.rules = rule_set_new(r.ctx.contract, (const struct policy *[]){&policy}, 1);
        r.rec.value = slice_of(cases[i].value, cases[i].size_bytes);
        bool fits = rule_set_check(r.ctx.rules, r.ctx.schema, NULL, &errors, NULL);
        if (ruling_judge(&r) != cases[i].code || fits != cases[i].fits)
            fail_msg("case %zu: %s", i, r.verdict.detail);
        document_errors_free(&errors);
        ruling_close(&r);
    }
}

static size_t count_warnings(const char *format, const char *rule)
{
    struct document_errors found = {0};
    struct ruling r;
    ruling_open(&r, format, rule);
    assert_true(rule_set_check(r.ctx.rules, r.ctx.schema, NULL, &found, &found));
    size_t n = found.n;
    document_errors_free(&found);
    ruling_close(&r);
    return n;
}

static void test_alias_gets_a_warning(void **state)
{
    static const char format[] =
        "`format`:`protobuf`,`schema`:`syntax = 'proto3'; message O { string id = 1; int64 n = 2; "
        "repeated int32 all = 4; S s = 5; } "
        "enum S { option allow_alias = true; NEW = 0; PAID = 1; BOOKED = 1; }`";
    (void)state;
    assert_int_equal(count_warnings(format, one_rule("value.s != 'PAID'")), 0);
    assert_int_equal(count_warnings(format, one_rule("value.s != 'BOOKED'")), 1);
}

static void test_null_guards_a_confluent_condition(void **state)
{
#define CONDITION(text) "{`name`:`a`,`dialect`:`confluent`,`expression`:`" text "`}"
    (void)state;
    assert_int_equal(count_warnings(order_formats[2], CONDITION("message.note > 'a'")), 1);
    assert_int_equal(
        count_warnings(order_formats[2], CONDITION("message.note == null || message.note > 'a'")),
        0);
}

static void test_error_names_a_missing_key(void **state)
{
    struct ruling r;
    (void)state;
    ruling_open(&r, AS_JSON, one_rule("key.startsWith(value.id)"));
    r.rec.key = SLICE_NULL;
    assert_int_equal(ruling_judge(&r), VERDICT_RULE_ERROR);
    assert_non_null(strstr(r.verdict.detail, "; the record has no key"));
    ruling_close(&r);
}

static void test_unique_records_fit_the_budget(void **state)
{
    enum { LINES = 3000 };
    static const char *const formats[] = {
        ("`format`:`json`,`schema`:{`properties`:{`l`:{`items`:{`properties`:{`q`:{}}}}}}"),
        ("`format`:`msgpack`,`schema`:{}"),
        ("`format`:`avro`,`schema`:{`type`:`record`,`name`:`O`,`fields`:[{`name`:`id`,`type`:"
         "`string`},{`name`:`n`,`type`:`long`},{`name`:`all`,`type`:{`type`:`array`,`items`:`int`}}"
         ",{`name`:`l`,`default`:[],`type`:{`type`:`array`,`items`:{`type`:`record`,`name`:`L`,"
         "`fields`:[{`name`:`s`,`type`:`string`},{`name`:`q`,`type`:`long`}]}}}]}"),
        ("`format`:`protobuf`,`schema`:`syntax = 'proto3'; message O { string id = 1; int64 n = 2; "
         "repeated int32 all = 4; repeated L l = 5; } message L { string s = 1; int64 q = 2; }`")};
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof formats / sizeof *formats); i++) {
        struct ruling r;
        struct schema_problem problem;
        struct bytes json = {0};
        const int64_t first = INT64_C(1) << 62; /* a thousand of these round to one double */
        ruling_open(&r, formats[i / 2], one_rule("value.l.unique()"));
        bytes_printf(&json, "{\"id\":\"\",\"n\":0,\"all\":[],\"l\":[");
        for (int k = 0; k < LINES; k++)
            bytes_printf(&json, "{\"s\":\"a\",\"q\":%" PRId64 "},", first + k);
        bytes_printf(&json, "{\"q\":%" PRId64 ",\"s\":\"%s\"}]}", first + 7, i % 2 ? "a" : "b");
        bytes_clear(&r.value);
        assert_int_equal(schema_encode(r.ctx.schema, bytes_slice(&json), &r.value, &problem),
                         SCHEMA_VALID);
        r.rec.value = bytes_slice(&r.value);
        r.rec.size_bytes = r.value.n;
        assert_int_equal(ruling_judge(&r), i % 2 ? VERDICT_RULE_FAILED : VERDICT_ACCEPTED);
        bytes_free(&json);
        ruling_close(&r);
    }
}

static void ruling_text(struct ruling *r, struct slice json)
{
    r->rec.value = json;
    r->rec.size_bytes = json.n;
}

/* A member is first compared with the text of the field that the schema has next. */
static void test_members_that_resemble_the_next_field(void **state)
{
    static const char *const accepted[] = {
        "{`a`:1,`b\\\\n`:2,`thirteen_long`:3,`fourteen_longs`:4,`rest`:`of the record`}",
        "{ `a`: 1 , `b\\\\n` :2,\n`thirteen_long`: 3, `fourteen_longs`:4 }",
        ("{`ab`:9,`\\u0061`:1,`b\\n`:9,`b\\\\n`:2,`thirteen_longs`:9,`thirteen_long`:3,"
         "`fourteen_longs`:4}"),
        "{`fourteen_longs`:4,`thirteen_long`:3,`b\\\\n`:2,`rest`:{`a`:9},`a`:1}",
        "{`a`:1,`b\\n`:9,`thirteen_long`:3,`fourteen_longs`:4}",
    };
    struct ruling r;
    (void)state;
    ruling_compile(&r,
                   "`format`:`json`,`schema`:{`type`:`object`,`properties`:{`a`:{`type`:`integer`},"
                   "`b\\\\n`:{`type`:`integer`},`thirteen_long`:{`type`:`integer`},"
                   "`fourteen_longs`:{`type`:`integer`}}}",
                   "{`name`:`r`,`expression`:`value.a == 1 && value.thirteen_long == 3 && "
                   "value.fourteen_longs == 4`}");
    for (size_t i = 0; i < sizeof accepted / sizeof *accepted; i++) {
        ruling_text(&r, slice_str(ticked("%s", accepted[i])));
        assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    }
    ruling_close(&r);
}

/* The room for a list's elements grows after 4 and after 128 of them. */
static void test_lists_around_their_first_room(void **state)
{
    static const int sizes[] = {1, 4, 5, 127, 128, 129, 300};
    struct ruling r;
    (void)state;
    ruling_compile(&r, "`format`:`json`,`schema`:true",
                   "{`name`:`r`,`expression`:`value.all.all(e, value.all[int(e.i)].i == e.i) && "
                   "value.all.filter(e, true).size() == value.n && value.all.size() == value.n`}");
    for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
        bytes_clear(&r.value);
        for (int i = 0; i < sizes[k]; i++)
            bytes_printf(&r.value, "%s{\"i\":%d}", i > 0 ? "," : "{\"all\":[", i);
        bytes_printf(&r.value, "],\"n\":%d}", sizes[k]);
        ruling_text(&r, bytes_slice(&r.value));
        assert_int_equal(ruling_judge(&r), VERDICT_ACCEPTED);
    }
    ruling_close(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_verdict_in_all_formats),
        cmocka_unit_test(test_skipped_rules),
        cmocka_unit_test(test_members_that_resemble_the_next_field),
        cmocka_unit_test(test_lists_around_their_first_room),
        cmocka_unit_test(test_rule_about_tombstones),
        cmocka_unit_test(test_shadow_rules_have_their_own_budget),
        cmocka_unit_test(test_older_schema),
        cmocka_unit_test(test_confluent_guard),
        cmocka_unit_test(test_check),
        cmocka_unit_test(test_too_many_inherited_rules_reject),
        cmocka_unit_test(test_misspelt_symbol),
        cmocka_unit_test(test_policy_reads_evaluated_members),
        cmocka_unit_test(test_policy_sees_what_readers_see),
        cmocka_unit_test(test_alias_gets_a_warning),
        cmocka_unit_test(test_null_guards_a_confluent_condition),
        cmocka_unit_test(test_error_names_a_missing_key),
        cmocka_unit_test(test_unique_records_fit_the_budget),
        cmocka_unit_test(test_type_that_json_lacks),
        cmocka_unit_test(test_verdict_omits_comments),
        cmocka_unit_test(test_patterns_are_limited_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
