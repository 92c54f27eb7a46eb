/* An array of Topic documents. `writ generate python -f` does not validate them, so Python is
 * generated from any. `writ describe topic` lists the fields of a schema that compiles. */
#include "base/check.h"
#include "base/json_read.h"
#include "fields/fields.h"
#include "generate/python_async.h"
#include "schema/schema.h"

static void check_python(const struct json_doc *doc, bool is_async)
{
    struct generated_async all = {0};
    if (is_async)
        generate_python_async(doc, SLICE_LIT("p"), &all);
    else
        generate_python(doc, SLICE_LIT("p"), &all.package);
    for (size_t i = 0; i < all.package.files_n; i++)
        ASSERT(all.package.file[i].path[0] != '/' && !strstr(all.package.file[i].path, "../"));
    generated_free(&all.package);
}

static void check_table(enum schema_format format, struct slice text)
{
    static struct fields_table table;
    struct schema *schema = NULL;
    if (schema_compile(format, text, NULL, 0, &(struct schema_options){.no_values = true}, &schema,
                       &(struct schema_problem){0}, &(struct err){0}) != 0)
        return;
    schema_unref(schema);
    if (fields_make_table(schema_format_name(format), text, SLICE_LIT("Order"), &table))
        for (const struct fields_row *r = table.row; r < table.row + table.n; r++)
            ASSERT(r->field && r->type && r->required && r->details);
    arena_free(&table.arena);
}

static void check_tables(const struct json_doc *doc)
{
    struct arena a;
    arena_init(&a, 0);
    JSON_EACH (topic, doc, 0) {
        uint32_t schema = json_find(doc, json_find(doc, topic, "value"), "schema");
        if (json_type(doc, schema) == JSON_STRING) {
            check_table(SCHEMA_PROTOBUF, json_string(doc, schema, &a));
        } else if (schema != JSON_NONE) {
            check_table(SCHEMA_JSON, json_raw(doc, schema));
            check_table(SCHEMA_AVRO, json_raw(doc, schema));
        }
    }
    arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_doc doc = {0};
    if (json_parse(&doc, slice_of(data, size), NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_ARRAY) {
        check_python(&doc, false);
        check_python(&doc, true);
        check_tables(&doc);
    }
    json_free(&doc);
    return 0;
}
