/* bench_rules [SECONDS [CASE]]: the CPU time of judge_record without and with three rules, for the
 * cases whose names contain CASE. Prints one line of JSON for each; run_rules makes the table. */
#include "measure.h"

#include "base/check.h"
#include "base/codec.h"
#include "policy/judge.h"
#include "policy/rules/rule_set.h"
#include "schema/from_json.h"

/* In all these texts, a backtick stands for a double quote. */
#define AVRO_TIME  "{`type`:`long`,`logicalType`:`timestamp-millis`}"
#define AVRO_MONEY "{`type`:`bytes`,`logicalType`:`decimal`,`precision`:12,`scale`:2}"

static const char avro_schema[] =
    "{`type`:`record`,`name`:`Order`,`fields`:[{`name`:`id`,`type`:`string`},"
    "{`name`:`currency`,`type`:`string`},{`name`:`start`,`type`:" AVRO_TIME "},"
    "{`name`:`end`,`type`:" AVRO_TIME "},{`name`:`lines`,`type`:{`type`:`array`,`items`:"
    "{`type`:`record`,`name`:`Line`,`fields`:[{`name`:`sku`,`type`:`string`},"
    "{`name`:`title`,`type`:`string`},{`name`:`count`,`type`:`int`}]}}},"
    "{`name`:`net`,`type`:" AVRO_MONEY "},{`name`:`tax`,`type`:" AVRO_MONEY "},"
    "{`name`:`total`,`type`:" AVRO_MONEY "},{`name`:`grams`,`type`:`long`}]}";

static const char protobuf_schema[] =
    "`syntax = 'proto3'; package confluent.type; import 'google/protobuf/timestamp.proto';"
    "message Order { string id = 1; string currency = 2; google.protobuf.Timestamp start = 3;"
    "google.protobuf.Timestamp end = 4; repeated Line lines = 5; Decimal net = 6; Decimal tax = 7;"
    "Decimal total = 8; int64 grams = 9; }"
    "message Line { string sku = 1; string title = 2; int32 count = 3; }"
    "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`";

static const char json_schema[] =
    "{`type`:`object`,`properties`:{`id`:{`type`:`string`},`currency`:{`type`:`string`},"
    "`start`:{`type`:`string`,`format`:`date-time`},`end`:{`type`:`string`,`format`:`date-time`},"
    "`lines`:{`type`:`array`,`items`:{`type`:`object`,`properties`:{`sku`:{`type`:`string`},"
    "`title`:{`type`:`string`},`count`:{`type`:`integer`}}}},`net`:{`type`:`number`},"
    "`tax`:{`type`:`number`},`total`:{`type`:`number`},`grams`:{`type`:`integer`}}}";

/* Both sets read a field after the lines, so they pass over the whole value. */
enum { RULES = 3 };
static const char *const rule_sets[][RULES] = {
    {"value.grams > 0", "key == value.id", "value.currency != 'XXX'"},
    {"value.net + value.tax == value.total", "key == value.id", "value.end > value.start"},
};

struct subject {
    struct document *topic;
    struct judge_context ctx;
    struct judge_record rec;
    struct judge_scratch *scratch;
    struct bytes value;
};

static struct slice with_quotes(struct bytes *text)
{
    for (size_t i = 0; i < text->n; i++)
        text->p[i] = text->p[i] == '`' ? '"' : text->p[i];
    return bytes_slice(text);
}

static void make_topic(struct subject *s, enum schema_format format, const char *const *rules)
{
    struct document_errors errors = {0};
    struct bytes text = {0};
    struct json_doc doc = {0};
    bytes_printf(&text,
                 "{`kind`:`Topic`,`name`:`a.b`,`team`:`t`,`value`:{`format`:`%s`,`schema`:%s}",
                 schema_format_name(format),
                 format == SCHEMA_AVRO       ? avro_schema
                 : format == SCHEMA_PROTOBUF ? protobuf_schema
                                             : json_schema);
    for (int i = 0; i < RULES; i++)
        bytes_printf(&text, ",%s{`name`:`r%d`,`expression`:`%s`}", i ? "" : "`rules`:[", i,
                     rules[i]);
    bytes_add_str(&text, "]}");
    ASSERT(json_parse(&doc, with_quotes(&text), NULL, NULL) == 0);
    s->topic = document_parse(&doc, 0, &errors);
    ASSERT(s->topic != NULL);
    s->ctx = (struct judge_context){.contract = &s->topic->topic, .principal_granted = true};
    ASSERT(document_compile(s->topic, &s->ctx.schema, &errors) == 0);
    s->ctx.rules = rule_set_new(s->ctx.contract, NULL, 0);
    json_free(&doc);
    bytes_free(&text);
}

static void make_order(struct subject *s, int lines)
{
    struct schema_problem problem;
    struct bytes text = {0};
    bytes_add_str(&text,
                  "{`id`:`order-2026-000417`,`currency`:`EUR`,`start`:`2026-01-31T09:30:00Z`,"
                  "`end`:`2026-02-02T17:00:00.250Z`,`lines`:[");
    for (int i = 0; i < lines; i++)
        bytes_printf(&text, "%s{`sku`:`SKU-%06d`,`title`:`Notebook, ruled, 96 pages`,`count`:%d}",
                     i ? "," : "", i, i + 1);
    bytes_add_str(&text, "],`net`:104.12,`tax`:19.78,`total`:123.90,`grams`:1250}");
    struct conversion c = {.json = with_quotes(&text), .out = &s->value, .problem = &problem};
    bytes_clear(&s->value);
    ASSERT(schema_from_json(s->ctx.schema, SLICE_NULL, NULL, &c) == SCHEMA_VALID);
    s->rec = (struct judge_record){.key = SLICE_LIT("order-2026-000417"),
                                   .value = bytes_slice(&s->value),
                                   .size_bytes = s->value.n};
    bytes_free(&text);
}

enum { BATCH = 20 }; /* hides the cost of reading the clock */

static bool accepts(void *arg)
{
    struct subject *s = arg;
    struct verdict verdict;
    struct judge_signature signature;
    for (int i = 0; i < BATCH; i++)
        if (judge_record(&s->ctx, &s->rec, s->scratch, &verdict, &signature) != VERDICT_ACCEPTED)
            return false;
    return true;
}

/* What another implementation needs to do the same work. */
static void print_inputs(const struct subject *s, const char *const *rules)
{
    enum schema_format format = schema_format_of(s->ctx.schema);
    struct bytes schema = {0}, out = {0};
    ASSERT(schema_convert(format, s->ctx.contract->value.schema_text, NULL, 0, SCHEMA_AS_SERIALIZED,
                          &schema));
    bytes_printf(&out, "`format`:`%s`,`rules`:[`%s`,`%s`,`%s`],`key`:`%.*s`,`value`:`",
                 schema_format_name(format), rules[0], rules[1], rules[2], SLICE_FMT(s->rec.key));
    base64_add(&out, s->rec.value);
    bytes_add_str(&out, "`,`schema`:`");
    base64_add(&out, bytes_slice(&schema));
    (void)with_quotes(&out);
    printf("%s\"}\n", bytes_cstr(&out));
    bytes_free(&schema);
    bytes_free(&out);
}

struct rules_case {
    char name[64];
    const char *const *rules;
    struct subject subject[2]; /* without and with rules */
    double best_us[2];
};

static void open_case(struct rules_case *c, enum schema_format format, int lines)
{
    struct subject s = {.scratch = judge_scratch_new()};
    make_topic(&s, format, c->rules);
    make_order(&s, lines);
    c->subject[0] = c->subject[1] = s;
    c->subject[0].ctx.rules = NULL;
    c->best_us[0] = c->best_us[1] = 1e9;
    s.rec.key = SLICE_LIT("another");
    ASSERT(!accepts(&s));
}

static void close_case(struct rules_case *c)
{
    struct subject *s = &c->subject[1];
    printf("{\"name\":\"%s\",\"without\":%.3f,\"added\":%.3f,", c->name, c->best_us[0],
           c->best_us[1] - c->best_us[0]);
    print_inputs(s, c->rules);
    rule_set_unref(s->ctx.rules);
    schema_unref(s->ctx.schema);
    document_free(s->topic);
    judge_scratch_free(s->scratch);
    bytes_free(&s->value);
}

/* The cases take turns, because a shared machine is slow for seconds at a time. */
int main(int argc, char **argv)
{
    enum { CASES = 16, ROUNDS = 20 };
    static struct rules_case cases[CASES];
    struct rules_case *end = cases;
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 1;
    for (unsigned i = 0; i < CASES; i++) {
        enum schema_format format = SCHEMA_JSON + i / 4;
        (void)snprintf(end->name, sizeof end->name, "%s/%s/%s", schema_format_name(format),
                       i & 2 ? "large" : "small", i & 1 ? "exact" : "plain");
        end->rules = rule_sets[i & 1];
        if (argc < 3 || strstr(end->name, argv[2]))
            open_case(end++, format, i & 2 ? 20 : 2);
    }
    for (int i = 0; i < 2 * ROUNDS; i++)
        for (struct rules_case *c = cases; c < end; c++) {
            double us = measure(accepts, &c->subject[i % 2], seconds / 2 / ROUNDS) / BATCH;
            if (us < c->best_us[i % 2])
                c->best_us[i % 2] = us;
        }
    for (struct rules_case *c = cases; c < end; c++)
        close_case(c);
    return 0;
}
