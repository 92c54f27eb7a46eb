/* What expressions see of values. Schemas and JSON are written with single quotes. */
#include "base/codec.h"
#include "cel/cel.h"
#include "schema/cursor.h"
#include "schema/from_json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct sample {
    enum schema_format format;
    const char *schema;
    const char *writer;     /* NULL: the same */
    const char *json, *hex; /* the value is one of these */
    bool standard, framed;
};

static struct slice requoted(const char *text, struct arena *a)
{
    char *copy = arena_strdup(a, slice_str(text));
    for (char *c = copy; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    return slice_str(copy);
}

static struct schema *sample_schema(enum schema_format format, const char *text, struct arena *a)
{
    struct schema *s = NULL;
    struct schema_problem problem;
    if (schema_compile(format, requoted(text, a), NULL, 0,
                       &(struct schema_options){.unknown_fields = true}, &s, &problem, NULL))
        fail_msg("%s: %s", problem.path, problem.message);
    return s;
}

static void sample_payload(const struct sample *s, const struct schema *writer, struct arena *a,
                           struct bytes *out)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_problem problem = {0};
    for (const char *p = s->hex; p && *p; p += 2 + (p[2] == ' '))
        bytes_add_u8(out, (uint8_t)(hex_digit((uint8_t)p[0]) * 16 + hex_digit((uint8_t)p[1])));
    struct conversion c = {
        .json = requoted(s->json ? s->json : "", a), .out = out, .problem = &problem};
    bool encoded = !s->json || schema_from_json(writer, SLICE_NULL, NULL, &c) == SCHEMA_VALID;
    struct slice payload = bytes_slice(out);
    if (!encoded || schema_validate_indexed(writer, SLICE_NULL, s->framed ? &payload : NULL,
                                            &payload, scratch, &problem) != SCHEMA_VALID)
        fail_msg("%s %s: %s", schema_format_name(s->format), problem.path, problem.message);
    schema_scratch_free(scratch);
}

/* Each expression is true, unless it starts with "error:", "limit:" or "invalid:". */
static void check_sample(struct sample s, const char *const *expressions)
{
    struct arena a;
    struct bytes data = {0};
    arena_init(&a, 0);
    struct schema *reader = sample_schema(s.format, s.schema, &a);
    struct schema *writer = s.writer ? sample_schema(s.format, s.writer, &a) : schema_ref(reader);
    struct schema_types *types = schema_types_new(reader, s.standard);
    struct schema_cursor *cursor = schema_cursor_new(types, writer);
    struct cel_variable variable = {.name = "v", .type = schema_types_root(types)};
    struct cel_env env = {.variables = &variable, .n_variables = 1, .standard = s.standard};
    sample_payload(&s, writer, &a, &data);
    for (; *expressions; expressions++) {
        struct slice text = slice_str(*expressions), payload = bytes_slice(&data);
        bool invalid = slice_take(&text, "invalid:");
        enum cel_status expected = slice_take(&text, "error:")   ? CEL_EVAL_ERROR
                                   : slice_take(&text, "limit:") ? CEL_EVAL_LIMIT
                                                                 : CEL_EVAL_OK;
        struct cel_problem problem = {0};
        struct cel_program *p = cel_compile(&env, text, &problem);
        struct cel_run run = cel_run_for(data.n, &a, NULL);
        struct cel_value v;
        schema_cursor_open(cursor, s.framed ? &payload : NULL, &payload, &run, &v);
        struct cel_value out = cel_null();
        bool ok = invalid == (p == NULL);
        for (int pass = 0; p && ok && pass < 2; pass++) /* the second reads what is cached */
            ok = cel_eval(p, &v, &run, &out) == expected &&
                 (expected != CEL_EVAL_OK || (out.kind == CEL_BOOL && out.b));
        if (!ok)
            fail_msg("%s: %s: %s", schema_format_name(s.format), *expressions,
                     out.kind == CEL_ERROR ? out.error.why : problem.message);
        cel_program_free(p);
    }
    schema_cursor_free(cursor);
    schema_types_free(types);
    schema_unref(reader);
    schema_unref(writer);
    bytes_free(&data);
    arena_free(&a);
}

#define EXPECT(sample, ...) check_sample(sample, (const char *const[]){__VA_ARGS__, NULL})
#define AVRO_MONEY          "{'type':'bytes','logicalType':'decimal','precision':20,'scale':2}"

static const char order_avro[] =
    "{'type':'record','name':'Order','fields':[{'name':'id','type':'string'},"
    "{'name':'state','type':{'type':'enum','name':'S','symbols':['NEW','PAID']}},"
    "{'name':'net','type':" AVRO_MONEY "},{'name':'tax','type':" AVRO_MONEY "},"
    "{'name':'big','type':'long'},{'name':'rate','type':'float'},{'name':'raw','type':'bytes'},"
    "{'name':'at','type':{'type':'long','logicalType':'timestamp-micros'}},"
    "{'name':'day','type':{'type':'int','logicalType':'date'}},"
    "{'name':'note','type':['null','string'],'default':null},{'name':'gift','type':['null','int']},"
    "{'name':'zero','type':['int','null']},{'name':'sizes','type':{'type':'array','items':'int'}},"
    "{'name':'lines','type':{'type':'array','items':{'type':'record','name':'Line','fields':["
    "{'name':'n','type':'int'},{'name':'part','type':['null','Line'],'default':null}]}}},"
    "{'name':'tags','type':{'type':'map','values':'string'}},{'name':'paid','type':'boolean'}]}";

static const char order_protobuf[] =
    "syntax = 'proto3'; import 'confluent/type/decimal.proto'; import 'google/type/date.proto';"
    "import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto';"
    "message Order { enum S { NEW = 0; PAID = 1; } message Line { uint32 n = 1; Line part = 2; }"
    "string id = 1; S state = 2; confluent.type.Decimal net = 3; confluent.type.Decimal tax = 4;"
    "sint64 big = 5; float rate = 6; bytes raw = 7; google.protobuf.Timestamp at = 8;"
    "google.type.Date day = 9; optional string note = 10; google.protobuf.Int32Value gift = 11;"
    "google.protobuf.Int32Value zero = 12; repeated int32 sizes = 13; repeated Line lines = 14;"
    "map<string, string> tags = 15; bool paid = 500; }";

static const char order_json[] =
    "{'type':'object','$defs':{'line':{'type':'object','properties':{'n':{'type':'integer'},"
    "'part':{'anyOf':[{'type':'null'},{'$ref':'#/$defs/line'}]}}}},'properties':{"
    "'id':{'type':'string'},'state':{'enum':['NEW','PAID']},'net':{'type':'number'},"
    "'tax':{'type':'number'},'big':{'type':'integer'},'rate':{'type':'number'},"
    "'raw':{'type':'string','contentEncoding':'base64'},'paid':{'type':'boolean'},"
    "'at':{'type':'string','format':'date-time'},'day':{'type':'string','format':'date'},"
    "'note':{'type':'string'},'gift':{'type':['null','integer']},'zero':{'type':'integer'},"
    "'sizes':{'type':'array','items':{'type':'integer'}},"
    "'lines':{'type':'array','items':{'$ref':'#/$defs/line'}},"
    "'tags':{'type':'object','additionalProperties':{'type':'string'}}}}";

static const char order_value[] =
    " { '\\u0069d' : '\\u00e9\\'],' , 'state':'PAID','net':0.1,'tax':0.20,'rate':0.1,'raw':'',"
    "'big':-9223372036854775807,'at':'1969-12-31T23:59:59.250Z','day':'2026-01-31','gift':null,"
    "'zero':0,'sizes':[ 1, -2, 300, 4, 5, 6 ],'lines':[{'n':1,'part':{'n':2}},{'n':2}],"
    "'tags':{'b':'}','a':'é'},'paid':true } ";

static void one_record_has_one_result_in_four_formats(void **state)
{
    static const char *const schemas[] = {[SCHEMA_JSON] = order_json,
                                          [SCHEMA_AVRO] = order_avro,
                                          [SCHEMA_PROTOBUF] = order_protobuf,
                                          [SCHEMA_MSGPACK] = order_json};
    (void)state;
    for (enum schema_format f = SCHEMA_JSON; f <= SCHEMA_MSGPACK; f++) {
        struct sample s = {.format = f, .schema = schemas[f], .json = order_value};
        EXPECT(s, "v.paid && v.id == 'é\"],' && v.state == 'PAID' && v.raw == b''",
               "v.net + v.tax == 0.3 && v.net * v.lines[1].n == v.tax", "v.rate == 0.1",
               "v.big == -9223372036854775807 && v.big + 1 != v.big", "error:v.big - 2 < 0",
               "v.at == timestamp('1969-12-31T23:59:59.25Z')",
               "v.day == timestamp('2026-01-31T00:00:00Z')",
               "!has(v.note) && !has(v.gift) && has(v.zero) && has(v.lines) && has(v.id)",
               "v.note == null && v.gift == null && v.zero != null && v.zero == 0",
               "error:v.note != 'x'", "error:v.gift != 1", "error:v.lines[1].part.n == 0",
               "v.sizes == [1, -2, 300, 4, 5, 6] && size(v.sizes) == 6",
               "v.sizes[1] == -2 && v.sizes[5] == 6 && v.sizes[0] == 1", "error:v.sizes[6] == 0",
               "v.lines.map(l, l.n - 2) == [-1, 0] && size(v.lines) == 2",
               "v.lines[0].part == v.lines[1] && v.lines[0] != v.lines[1] && v == v",
               "v.tags.map(k, k) == ['b', 'a'] && v.tags.a == 'é' && !('c' in v.tags)",
               "invalid:v.nett > 0", "invalid:v.state == 1", "invalid:v.lines[0].part.m == 1");
    }
}

static void standard_types_are_those_of_other_implementations(void **state)
{
    struct sample s = {
        .format = SCHEMA_PROTOBUF, .schema = order_protobuf, .json = order_value, .standard = true};
    (void)state;
    EXPECT(s, "v.state == 1 && v.rate > 0.1 && v.net.scale == 1 && v.day.year == 2026",
           "v.note == '' && v.gift == null && v.lines[1].part.part.n + 1u == 1u");
    s.format = SCHEMA_AVRO;
    s.schema = order_avro;
    EXPECT(s, "v.state == 'PAID' && v.at == -750000 && v.note == null && v.note != 'x'");
    s.format = SCHEMA_JSON;
    s.schema = order_json;
    EXPECT(s, "v.net + v.tax > 0.3 && v.day == '2026-01-31' && v.zero + 1 == 1");
}

static void protobuf_is_read_as_parsers_read_it(void **state)
{
    struct sample s = {
        .format = SCHEMA_PROTOBUF,
        .schema = "syntax = 'proto2'; enum E { B = 2; A = 1; } message M { optional int32 n = 1;"
                  "optional M m = 2; oneof o { M x = 3; string y = 4; } repeated E list = 5;"
                  "map<sint32, string> by = 6; optional group G = 7 { optional int32 n = 1; }"
                  "optional E e = 8 [default = B]; optional bytes d = 9 [default = 'a\\001\\n'];"
                  "optional uint64 u = 10; } message Other { optional int32 n = 1; }",
        .hex = "0801 12020805 0802 12024001 3b08093c 4001 4007 50ffffffffffffffffff01"};
    (void)state;
    EXPECT(s, "v.n == 2 && v.m.n == 5 && v.m.e == 'A' && v.g.n == 9 && v.e == 'A'",
           "!has(v.d) && v.d == b'a\\001\\n'", "v.u == 18446744073709551615u && v.u > 0");
    s.hex = "1a020805 220161 1a024001 1a025001";
    EXPECT(s, "!has(v.y) && !has(v.x.n) && v.x.e == 'A' && v.x.u == 1 && v.e == 'B'");
    s.hex = "2801 2a03020701 2a00 32050801120161 2802 3200 32051201620801 2201ff";
    EXPECT(s, "v.list == ['A', 'B', 'A', 'B']", "v.by == {-1: 'b', 0: ''}",
           "v.by[dyn(-1.0)] == 'b' && !(1 in v.by)", "error:v.y == ''");
    s.writer = "syntax = 'proto3'; message Other {} message M { int64 was = 1; bytes m = 2; }";
    s.framed = true;
    s.hex = "0202 088580808010 1201ff";
    EXPECT(s, "v.n == 5", "error:!has(v.m.n) || v.m.n == 0");
    s.hex = "00 0805";
    EXPECT(s, "error:v.n == 5");
    s = (struct sample){
        .format = SCHEMA_PROTOBUF, .schema = order_protobuf, .hex = "2802 2800 1007"};
    EXPECT(s, "v.big == 0 && !has(v.big) && v.state == '7' && v.id == '' && v.lines == []");
    s = (struct sample){.format = SCHEMA_PROTOBUF,
                        .schema = "syntax = 'proto3'; import 'google/protobuf/struct.proto';"
                                  "message M { google.protobuf.Struct s = 1; }",
                        .json = "{'s':{'a':[1,null,{'b':'c'},true]}}"};
    EXPECT(s, "v.s.a == [1.0, null, {'b': 'c'}, true]");
}

static void older_avro_is_resolved(void **state)
{
    struct sample s = {
        .format = SCHEMA_AVRO,
        .schema =
            "{'type':'record','name':'R','fields':["
            "{'name':'added','type':{'type':'array','items':'int'},'default':[7]},"
            "{'name':'total','aliases':['sum'],'type':['null','double']},"
            "{'name':'e','type':{'type':'enum','name':'E','symbols':['X','A'],'default':'X'}},"
            "{'name':'u','type':['string','long','R']},{'name':'lost','type':'int'}]}",
        .writer = "{'type':'record','name':'R','fields':["
                  "{'name':'gone','type':{'type':'map','values':'string'}},"
                  "{'name':'u','type':['R','int']},{'name':'sum','type':'int'},"
                  "{'name':'e','type':{'type':'enum','name':'E','symbols':['A','B']}}]}",
        .json = "{'gone':{'a':'b'},'u':{'gone':{},'u':4,'sum':1,'e':'A'},'sum':3,'e':'B'}"};
    (void)state;
    EXPECT(s, "v.added == [7] && v.total / 2.0 == 1.5 && v.e == 'X'",
           "v.u.e == 'A' && v.u.u == 4 && v.u.total == 1.0", "error:v.lost == 0",
           "invalid:has(v.gone)");
}

static void avro_blocks_and_logical_types(void **state)
{
    static const char *const cases[][3] = {
        {"{'type':'map','values':'int'}", "030c026102026204 02026106 00", "v == {'a': 3, 'b': 2}"},
        {"{'type':'int','logicalType':'time-millis'}", "b817", "v == duration('1.5s')"},
        {"{'type':'long','connect.name':'io.debezium.time.Timestamp'}", "d00f", "int(v) == 1"},
        {"{'type':'bytes','logicalType':'big-decimal'}", "0602ff04", "v == -0.01"},
        {"{'type':'record','name':'io.debezium.data.VariableScaleDecimal','fields':["
         "{'name':'scale','type':'int'},{'name':'value','type':'bytes'}]}",
         "02020f", "v == 1.5"},
        {"{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}",
         "00112233445566778899aabbccddee0f", "v == '00112233-4455-6677-8899-aabbccddee0f'"},
        {(AVRO_MONEY), "108000000000000000", "v == -92233720368547758.08"},
        {"{'type':'array','items':'null'}", "80800400", "limit:size(v) > 0"},
    };
    struct sample s = {.format = SCHEMA_AVRO, .schema = "'bytes'", .hex = "0261", .framed = true};
    (void)state;
    EXPECT(s, "v == b'\\002a'");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        s = (struct sample){.format = SCHEMA_AVRO, .schema = cases[i][0], .hex = cases[i][1]};
        EXPECT(s, cases[i][2]);
    }
}

static void json_schemas_are_combined(void **state)
{
    struct sample s = {
        .format = SCHEMA_JSON,
        .schema =
            "{'$defs':{'s':{'type':'string'},'l':{'type':'array','items':{'$ref':'#/$defs/l'}}},"
            "'allOf':[{'properties':{'n':{'type':'number'},'l':{'$ref':'#/$defs/l'}}},"
            "{'properties':{'n':{'type':'integer'},'big':{'type':'integer'},"
            "'at':{'$ref':'#/$defs/s','format':'date-time'},'d':{'default':'EUR'},"
            "'from':{'properties':{'a':{}}},'to':{'properties':{'a':{},'b':{}}}}}],"
            "'oneOf':[{'required':['card'],'properties':{'card':{'type':'string'},"
            "'x':{'type':'string'}}},{'required':['iban'],'properties':{'x':{'const':1}}}]}",
        .json = "{'n':5.0,'big':18446744073709551616,'l':[[],[[]]],'iban':'i','x':1,'at':'soon',"
                "'from':{'a':1,'b':2},'to':{'b':2,'a':1.0,'c':null},'else':[1.5,2]}"};
    (void)state;
    EXPECT(s, "v.n / 2 == 2", "v.big - 1 == 18446744073709551615u", "size(v.l[1]) == 1",
           "!has(v.card) && v.iban == 'i' && v.x == 1", "invalid:v.card > 1",
           "error:v.at > timestamp(0)", "v.d == 'EUR' && !has(v.d)", "v['else'] == [1.5, 2]",
           "v.from == v.to && v.from != v");
    s = (struct sample){
        .format = SCHEMA_MSGPACK,
        .schema = "{'properties':{'t':{'type':'string','format':'date-time'}}}",
        .hex = "85 ffc40161 c3d40561 a166ca3dcccccd a175d6ff00000001 a174d6ff00000002"};
    EXPECT(s, "int(v.t) == 2 && v['u'] == '1970-01-01T00:00:01Z' && v['f'] == 0.1",
           "v['-1'] == 'YQ==' && v['true'] == {'type': 5, 'data': 'YQ=='}");
}

static void json_is_skipped_at_any_alignment(void **state)
{
    struct bytes text = {0};
    (void)state;
    for (int shift = 0; shift < 34; shift++) {
        bytes_clear(&text);
        bytes_printf(&text, "[[{'%*s]}':['é[{']},{'%*s\\'}\\\\':[]},'%20s'],7,'%20s']", shift, "",
                     shift, "", "]", "");
        struct sample s = {.format = SCHEMA_JSON, .schema = "{}", .json = bytes_cstr(&text)};
        EXPECT(s, "v[1] == 7 && size(v) == 3 && size(v[0]) == 3");
    }
    bytes_free(&text);
}

static void short_and_long_decimals_agree(void **state)
{
    struct sample s = {.schema = "{'type':'array','items':{'type':'number'}}",
                       .json =
                           "[-1.50,-0.0,25e-1,0.00001,4398046511103,0.000001,99999999999.9999]"};
    (void)state;
    for (int i = 0; i < 2; i++) {
        s.format = i ? SCHEMA_JSON : SCHEMA_MSGPACK;
        EXPECT(s, "v[0] + v[2] == 1 && v[0] - v[2] == -4 && v[0] - v[0] == v[1] && v[0] < v[1]",
               "string(v[0]) == '-1.5' && string(v[1]) == '0' && v[3] > v[5]",
               "v[4] - v[5] == 4398046511102.999999 && v[6] + v[3] == 99999999999.99991");
    }
}

static void lookups_in_a_loop_take_linear_time(void **state)
{
    static const char json[] = "{'type':'object'}";
    static const char *const schemas[] = {
        [SCHEMA_JSON] = json,
        [SCHEMA_AVRO] = ("{'type':'record','name':'R','fields':[{'name':'m','type':{'type':'map',"
                         "'values':'int'}},{'name':'l','type':{'type':'array','items':'int'}}]}"),
        [SCHEMA_PROTOBUF] =
            "syntax = 'proto3'; message R { map<string, int32> m = 1; repeated int32 l = 2; }",
        [SCHEMA_MSGPACK] = json};
    struct bytes text = {0};
    (void)state;
    for (int i = 0; i < 2000; i++)
        bytes_printf(&text, "%s'key%d':%d", i ? "," : "{'m':{", i, i);
    for (int i = 0; i < 2000; i++)
        bytes_printf(&text, "%s%d", i ? "," : "},'l':[", i);
    bytes_add_str(&text, "]}");
    for (enum schema_format f = SCHEMA_JSON; f <= SCHEMA_MSGPACK; f++) {
        struct sample s = {.format = f, .schema = schemas[f], .json = bytes_cstr(&text)};
        EXPECT(s, "v.m.all(k, v.l[v.m[k]] == v.m[k] && size(v.l) == size(v.m))",
               "limit:v.l.all(i, i in v.l)");
    }
    bytes_free(&text);
}

static void small_values_of_wide_types_are_cheap(void **state)
{
    struct bytes json = {0}, protobuf = {0}, text = {0};
    (void)state;
    bytes_add_str(&json, "{'properties':{'l':{'type':'array','items':{'$ref':'#'}}");
    bytes_add_str(&protobuf, "syntax = 'proto3'; message R { repeated R l = 1;");
    for (int i = 2; i < 800; i++) {
        bytes_printf(&json, ",'f%d':{}", i);
        bytes_printf(&protobuf, "int32 f%d = %d;", i, i);
        bytes_printf(&text, "%s{'f9':1}", i > 2 ? "," : "{'l':[");
    }
    bytes_add_str(&json, "}}");
    bytes_add_str(&protobuf, "}");
    bytes_add_str(&text, "]}");
    for (int i = 0; i < 2; i++) {
        struct sample s = {.format = i ? SCHEMA_JSON : SCHEMA_PROTOBUF,
                           .schema = bytes_cstr(i ? &json : &protobuf),
                           .json = bytes_cstr(&text)};
        EXPECT(s, "v.l.all(r, r.f9 == 1)", "v.l[0] == v.l[1] && !has(v.l[2].f8)");
    }
    bytes_free(&json);
    bytes_free(&protobuf);
    bytes_free(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_record_has_one_result_in_four_formats),
        cmocka_unit_test(standard_types_are_those_of_other_implementations),
        cmocka_unit_test(protobuf_is_read_as_parsers_read_it),
        cmocka_unit_test(older_avro_is_resolved),
        cmocka_unit_test(avro_blocks_and_logical_types),
        cmocka_unit_test(json_schemas_are_combined),
        cmocka_unit_test(json_is_skipped_at_any_alignment),
        cmocka_unit_test(short_and_long_decimals_agree),
        cmocka_unit_test(lookups_in_a_loop_take_linear_time),
        cmocka_unit_test(small_values_of_wide_types_are_cheap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
