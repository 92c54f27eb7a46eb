/* What judging a MessagePack value costs: bench_msgpack [SECONDS]
 *
 * An order of about 1 KB under a JSON Schema, judged by us and, where libmsgpack was there at build
 * time, read by it into objects. One core, warm; the fastest of ten slices, since the machine is
 * shared. */
#include "schema/schema.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#ifdef HAVE_LIBMSGPACK
#include <msgpack.h>
#endif

static const char schema_text[] =
    "{\"type\":\"object\",\"required\":[\"id\",\"at\",\"customer\",\"lines\"],\"properties\":{"
    "\"id\":{\"type\":\"string\",\"maxLength\":40},\"at\":{\"type\":\"integer\",\"minimum\":0},"
    "\"customer\":{\"type\":\"object\",\"required\":[\"name\"],\"properties\":{"
    "\"name\":{\"type\":\"string\"},\"email\":{\"type\":\"string\"},\"new\":{\"type\":\"boolean\"}}"
    "},\"lines\":{\"type\":\"array\",\"minItems\":1,\"items\":{\"type\":\"object\","
    "\"required\":[\"sku\",\"n\",\"price\"],\"properties\":{\"sku\":{\"type\":\"string\"},"
    "\"title\":{\"type\":\"string\"},\"n\":{\"type\":\"integer\",\"minimum\":1},"
    "\"price\":{\"type\":\"number\",\"minimum\":0},\"state\":{\"enum\":[\"NEW\",\"SENT\"]}}}},"
    "\"tags\":{\"type\":\"object\",\"additionalProperties\":{\"type\":\"string\"}}}}";

static void make_value(const struct schema *s, struct bytes *value)
{
    enum { LINES = 11 };
    struct bytes json = {0};
    struct schema_problem p = {0};
    bytes_add_str(&json,
                  "{\"id\":\"6f1c2f0e-5d3a-4a57-9b43-0d3f3f1c2f0e\",\"at\":1798761600000,"
                  "\"customer\":{\"name\":\"Grace Hopper\",\"email\":\"grace@example.com\","
                  "\"new\":false},\"tags\":{\"channel\":\"web\",\"region\":\"eu\"},\"lines\":[");
    for (int i = 0; i < LINES; i++)
        bytes_printf(&json,
                     "%s{\"sku\":\"SKU-%05d\",\"title\":\"A thing with a name of its own\","
                     "\"n\":%d,\"price\":%d.25,\"state\":\"SENT\"}",
                     i ? "," : "", i * 37, i + 1, i * 10);
    bytes_add_str(&json, "]}");
    if (schema_encode(s, bytes_slice(&json), value, &p) != SCHEMA_VALID) {
        fprintf(stderr, "%s: %s\n", p.path, p.message);
        exit(2);
    }
    bytes_free(&json);
}

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Microseconds of one call. */
static double measure(bool (*run)(void *arg), void *arg, double seconds)
{
    enum { SLICES = 10, RUNS = 100 };
    double best = 1e9;
    for (int k = 0; k < SLICES; k++) {
        double start = now_s(), spent;
        unsigned runs = 0;
        do {
            for (int i = 0; i < RUNS; i++, runs++) {
                if (!run(arg)) {
                    fprintf(stderr, "the value is refused\n");
                    exit(2);
                }
            }
            spent = now_s() - start;
        } while (spent < seconds / SLICES);
        best = spent / runs < best ? spent / runs : best;
    }
    return best * 1e6;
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

#ifdef HAVE_LIBMSGPACK
/* As its manual has it: the objects of one value go into a zone, which is used again. */
static bool run_theirs(void *arg)
{
    const struct own *o = arg;
    msgpack_unpacked result;
    size_t offset = 0;
    msgpack_unpacked_init(&result);
    bool ok = msgpack_unpack_next(&result, (const char *)o->value.p, o->value.n, &offset) ==
              MSGPACK_UNPACK_SUCCESS;
    msgpack_unpacked_destroy(&result);
    return ok;
}
#endif

int main(int argc, char **argv)
{
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 1;
    struct own o = {.scratch = schema_scratch_new()};
    struct schema *s = NULL;
    struct bytes value = {0};
    struct err err;
    if (schema_compile(SCHEMA_MSGPACK, slice_str(schema_text), NULL, 0, NULL, &s, NULL, &err) !=
        0) {
        fprintf(stderr, "%s\n", err.msg);
        return 2;
    }
    make_value(s, &value);
    o.schema = s;
    o.value = bytes_slice(&value);
    printf("%zu bytes: judged in %.2f us", value.n, measure(run_own, &o, seconds));
#ifdef HAVE_LIBMSGPACK
    printf("; libmsgpack %s reads it in %.2f us", msgpack_version(),
           measure(run_theirs, &o, seconds));
#endif
    printf("\n");
    bytes_free(&value);
    schema_scratch_free(o.scratch);
    schema_unref(s);
    return 0;
}
