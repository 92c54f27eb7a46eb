/* What judging an Avro value costs: bench_avro [SECONDS]
 *
 * An order of about 1 KB, judged by us and, where libavro was there at build time, read by it into
 * a value that it uses again. One core, warm; the fastest of ten slices, since the machine is
 * shared. */
#include "measure.h"
#include "schema/schema.h"
#ifdef HAVE_LIBAVRO
#include <avro.h>
#endif

static const char schema_text[] =
    "{\"type\":\"record\",\"name\":\"Order\",\"fields\":["
    "{\"name\":\"id\",\"type\":\"string\"},{\"name\":\"at\",\"type\":\"long\"},"
    "{\"name\":\"customer\",\"type\":{\"type\":\"record\",\"name\":\"Customer\",\"fields\":["
    "{\"name\":\"name\",\"type\":\"string\"},{\"name\":\"email\",\"type\":[\"null\",\"string\"]},"
    "{\"name\":\"new\",\"type\":\"boolean\"}]}},"
    "{\"name\":\"lines\",\"type\":{\"type\":\"array\",\"items\":{\"type\":\"record\",\"name\":"
    "\"Line\","
    "\"fields\":[{\"name\":\"sku\",\"type\":\"string\"},{\"name\":\"title\",\"type\":\"string\"},"
    "{\"name\":\"n\",\"type\":\"int\"},{\"name\":\"price\",\"type\":\"double\"},"
    "{\"name\":\"state\",\"type\":{\"type\":\"enum\",\"name\":\"State\",\"symbols\":[\"NEW\","
    "\"SENT\"]}},"
    "{\"name\":\"note\",\"type\":[\"null\",\"string\"],\"default\":null}]}}},"
    "{\"name\":\"tags\",\"type\":{\"type\":\"map\",\"values\":\"string\"}}]}";

static void make_value(const struct schema *s, struct bytes *value)
{
    enum { LINES = 18 };
    struct bytes json = {0};
    struct schema_problem p = {0};
    bytes_add_str(&json,
                  "{\"id\":\"6f1c2f0e-5d3a-4a57-9b43-0d3f3f1c2f0e\",\"at\":1798761600000,"
                  "\"customer\":{\"name\":\"Grace Hopper\",\"email\":\"grace@example.com\","
                  "\"new\":false},\"tags\":{\"channel\":\"web\",\"region\":\"eu\"},\"lines\":[");
    for (int i = 0; i < LINES; i++)
        bytes_printf(
            &json,
            "%s{\"sku\":\"SKU-%05d\",\"title\":\"A thing with a name of its own\",\"n\":%d,"
            "\"price\":%d.25,\"state\":\"SENT\"}",
            i ? "," : "", i * 37, i + 1, i * 10);
    bytes_add_str(&json, "]}");
    if (schema_encode(s, bytes_slice(&json), value, &p) != SCHEMA_VALID) {
        fprintf(stderr, "%s: %s\n", p.path, p.message);
        exit(2);
    }
    bytes_free(&json);
}

struct own {
    const struct schema *schema;
    struct schema_scratch *scratch;
    struct slice value;
};

static bool run_own(void *arg)
{
    const struct own *o = arg;
    return schema_validate(o->schema, o->value, o->scratch, NULL) == SCHEMA_VALID;
}

#ifdef HAVE_LIBAVRO
struct theirs {
    avro_reader_t reader;
    avro_value_t into;
    struct slice value;
};

static bool run_theirs(void *arg)
{
    struct theirs *t = arg;
    avro_reader_memory_set_source(t->reader, (const char *)t->value.p, (int64_t)t->value.n);
    return avro_value_read(t->reader, &t->into) == 0;
}

static double measure_libavro(struct slice value, double seconds)
{
    struct theirs t = {.value = value};
    avro_schema_t schema;
    if (avro_schema_from_json_length(schema_text, sizeof schema_text - 1, &schema) != 0)
        exit(2);
    avro_value_iface_t *class = avro_generic_class_from_schema(schema);
    avro_generic_value_new(class, &t.into);
    t.reader = avro_reader_memory((const char *)value.p, (int64_t)value.n);
    double us = measure(run_theirs, &t, seconds);
    avro_value_decref(&t.into);
    avro_value_iface_decref(class);
    avro_reader_free(t.reader);
    avro_schema_decref(schema);
    return us;
}
#endif

int main(int argc, char **argv)
{
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 2;
    struct schema *s = NULL;
    struct bytes value = {0};
    if (schema_compile(SCHEMA_AVRO, slice_str(schema_text), NULL, 0, NULL, &s, NULL, NULL) != 0)
        return 2;
    make_value(s, &value);
    struct own o = {s, schema_scratch_new(), bytes_slice(&value)};
    printf("{\"value_bytes\":%zu,\"judge_us\":%.3f", value.n, measure(run_own, &o, seconds));
#ifdef HAVE_LIBAVRO
    printf(",\"libavro_read_us\":%.3f", measure_libavro(o.value, seconds));
#endif
    printf("}\n");
    schema_scratch_free(o.scratch);
    bytes_free(&value);
    schema_unref(s);
    return 0;
}
