/* The processor time that one of many different values takes to decompress and to validate. For
 * JSON, also the time that simdjson takes to parse it. Prints one JSON line, in microseconds.
 *
 * usage: bench_validation json|avro SCHEMA VALUES SECS */
#include "../lib/read_file.h"
#include "bench_simdjson.h"
#include "measure.h"
#include "schema/schema.h"
#include "values_file.h"
#include "wire/compress.h"

enum { BATCHES = 64, BATCH_VALUES = 64, BATCH_MAX_BYTES = 64 << 20 };

struct validation {
    struct bytes padded;
    struct values_file values;
    struct schema *schema;
    struct schema_scratch *scratch;
    struct wire_codec_scratch *codec;
    struct bytes batch[BATCHES], records;
    size_t batches_read;
};

static bool validate_value(void *arg)
{
    struct validation *v = arg;
    return schema_validate(v->schema, values_file_next(&v->values), v->scratch, NULL) ==
           SCHEMA_VALID;
}

#ifdef HAVE_SIMDJSON
static bool parse_with_simdjson(void *arg)
{
    struct validation *v = arg;
    struct slice value = values_file_next(&v->values);
    return bench_simdjson_parse(value.p, value.n);
}
#endif

static bool decompress_batch(void *arg)
{
    struct validation *v = arg;
    bytes_clear(&v->records);
    return wire_decompress(WIRE_CODEC_LZ4, bytes_slice(&v->batch[v->batches_read++ % BATCHES]),
                           BATCH_MAX_BYTES, v->codec, &v->records, NULL) == 0;
}

/* Returns the mean size of a value. */
static size_t compress_batches(struct validation *v)
{
    size_t total_bytes = 0;
    for (size_t i = 0; i < BATCHES; i++) {
        bytes_clear(&v->records);
        for (size_t k = 0; k < BATCH_VALUES; k++)
            bytes_add_slice(&v->records, values_file_next(&v->values));
        total_bytes += v->records.n;
        int rc = wire_compress(WIRE_CODEC_LZ4, bytes_slice(&v->records), &v->batch[i], NULL);
        ASSERT(rc == 0);
    }
    return total_bytes / BATCHES / BATCH_VALUES;
}

int main(int argc, char **argv)
{
    static struct validation v;
    const struct schema_options options = {.check_formats = true};
    struct err err = {0};
    if (argc != 5) {
        (void)fprintf(stderr, "usage: bench_validation json|avro SCHEMA VALUES SECS\n");
        return 2;
    }
    bool is_json = strcmp(argv[1], "json") == 0;
    double seconds = strtod(argv[4], NULL);
    if (schema_compile(is_json ? SCHEMA_JSON : SCHEMA_AVRO, read_file(argv[2]), NULL, 0, &options,
                       &v.schema, NULL, &err) != 0) {
        (void)fprintf(stderr, "bench_validation: %s\n", err.msg);
        return 2;
    }
    bytes_add_slice(&v.padded, read_file(argv[3]));
    bytes_reserve(&v.padded, BENCH_SIMDJSON_PADDING_BYTES);
    v.values.bytes = bytes_slice(&v.padded);
    v.scratch = schema_scratch_new();
    v.codec = wire_codec_scratch_new();
    printf("{\"value_bytes\":%zu", compress_batches(&v));
    printf(",\"lz4_us\":%.3f", measure(decompress_batch, &v, seconds) / BATCH_VALUES);
    printf(",\"validate_us\":%.3f", measure(validate_value, &v, seconds));
#ifdef HAVE_SIMDJSON
    if (is_json)
        printf(",\"simdjson_us\":%.3f", measure(parse_with_simdjson, &v, seconds));
#endif
    printf("}\n");
    return 0;
}
