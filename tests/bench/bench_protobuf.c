/* What judging a Protobuf value costs: bench_protobuf [SECONDS]
 *
 * An order of about 1 KB, judged by us, and read by libprotobuf into a dynamic message that it uses
 * again. One core, warm; the fastest of ten slices, since the machine is shared. */
#include "bench_protobuf.h"
#include "measure.h"
#include "schema/schema.h"

static const char schema_text[] =
    "syntax = \"proto3\";\n"
    "message Order { string id = 1; int64 at = 2; Customer customer = 3; repeated Line lines = 4;\n"
    "  map<string, string> tags = 5; }\n"
    "message Customer { string name = 1; optional string email = 2; bool new = 3; }\n"
    "message Line { string sku = 1; string title = 2; int32 n = 3; double price = 4;\n"
    "  State state = 5; optional string note = 6; }\n"
    "enum State { NEW = 0; SENT = 1; }\n";

static void make_value(const struct schema *s, struct bytes *value)
{
    enum { LINES = 16 };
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
        (void)fprintf(stderr, "%s: %s\n", p.path, p.message);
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

int main(int argc, char **argv)
{
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 2;
    struct schema *s = NULL;
    struct bytes value = {0};
    if (schema_compile(SCHEMA_PROTOBUF, slice_str(schema_text), NULL, 0, NULL, &s, NULL, NULL) != 0)
        return 2;
    make_value(s, &value);
    struct own o = {s, schema_scratch_new(), bytes_slice(&value)};
    void *theirs = libprotobuf_reader(schema_text, sizeof schema_text - 1, value.p, value.n);
    printf("{\"value_bytes\":%zu,\"judge_us\":%.3f,\"libprotobuf_read_us\":%.3f}\n", value.n,
           measure(run_own, &o, seconds), measure(libprotobuf_read, theirs, seconds));
    schema_scratch_free(o.scratch);
    bytes_free(&value);
    schema_unref(s);
    return 0;
}
