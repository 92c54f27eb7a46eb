/* The records of writ send --generate. The first byte chooses the record's index, and whether the
 * rest is a schema of some format or a rule. A generated record prints as JSON. */
#include "avro/limits.h"
#include "base/check.h"
#include "base/json.h"
#include "commands/records/send_repair.h"
#include "schema/generator.h"

static const struct json_limits any_record = {.max_depth = AVRO_JSON_DEPTH_MAX};

static void check_schema(enum schema_format format, struct slice text, uint64_t index)
{
    struct schema *schema = NULL;
    if (schema_compile(format, text, NULL, 0, &(struct schema_options){0}, &schema,
                       &(struct schema_problem){0}, &(struct err){0}) != 0)
        return;
    struct schema_scratch *scratch = schema_scratch_new();
    struct generated_record record = {0};
    struct json_doc doc = {0};
    if (schema_generate(schema, text.n, index, scratch, &record))
        ASSERT(json_parse(&doc, bytes_slice(&record.json), &any_record, NULL) == 0);
    json_free(&doc);
    generated_record_free(&record);
    schema_scratch_free(scratch);
    schema_unref(schema);
}

/* writ send validates a repaired value, but a repeated command has to produce the same one. */
static void check_rule(struct slice in)
{
    struct bytes value[2] = {0};
    for (size_t i = 0; i < 2; i++) {
        struct repair_hints *hints = repair_hints_new(in);
        uint64_t random = in.n;
        bytes_add_str(&value[i], "{\"total\":1,\"state\":\"new\",\"items\":[{\"price\":0.5}]}");
        repair_value(hints, &random, &value[i]);
        repair_hints_free(hints);
    }
    ASSERT(slice_eq(bytes_slice(&value[0]), bytes_slice(&value[1])));
    bytes_free(&value[0]);
    bytes_free(&value[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF};
    if (size == 0)
        return 0;
    struct slice text = slice_of(data + 1, size - 1);
    if (data[0] % 4 == 3)
        check_rule(text);
    else
        check_schema(formats[data[0] % 4], text, data[0] / 4);
    return 0;
}
