/* The records of writ survey, one on each line. The first line is repeated, so that there is a
 * majority, and the last one is also a schema of each format. Every topic gets a draft. */
#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "survey/survey.h"

enum { REPEATS = 30, RECORDS_MAX = 60 };

/* IDs 1 to 3 are fixed schemas, and 4 to 6 come from the input. */
static enum survey_lookup by_id(void *arg, int32_t id, const char *subject,
                                struct survey_schema *out)
{
    (void)subject;
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF};
    static const char *const texts[] = {
        "{\"title\":\"A\",\"additionalProperties\":{\"type\":\"string\"}}",
        "{\"type\":\"record\",\"name\":\"A\",\"fields\":[{\"name\":\"a\",\"type\":\"string\"}]}",
        "syntax = \"proto3\"; message A { map<string, A> a = 2; string b = 3; } message B {}"};
    if (id < 1 || id > 6)
        return id % 2 ? SURVEY_SCHEMA_UNKNOWN : SURVEY_SCHEMA_NOT_SEEN;
    *out = (struct survey_schema){.id = id, .format = formats[(id - 1) % 3]};
    out->text = id <= 3 ? slice_str(texts[id - 1]) : *(const struct slice *)arg;
    return SURVEY_SCHEMA_FOUND;
}

static enum survey_lookup latest(void *arg, const char *subject, struct survey_schema *out)
{
    return by_id(arg, (int32_t)(((const struct slice *)arg)->n % 8), subject, out);
}

static bool count_file(void *arg, const char *name, struct slice text)
{
    ASSERT(utf8_valid(text));
    *(size_t *)arg += strcmp(name, "a.yaml") == 0;
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct survey_record record[RECORDS_MAX];
    struct slice rest = slice_of(data, size), line = SLICE_NULL;
    struct bytes out = {0};
    struct json_doc doc = {0};
    size_t n = 0, drafts_n = 0;
    for (; rest.n > 0 && n < RECORDS_MAX; n++) {
        const uint8_t *end = slice_find(rest, '\n');
        line = slice_of(rest.p, end ? (size_t)(end - rest.p) : rest.n);
        record[n] = (struct survey_record){
            .partition = (int32_t)(n % 2), .offset = (int64_t)n, .key = line, .value = line};
        if (n >= REPEATS)
            rest = slice_from(rest, line.n + (end != NULL));
    }
    struct survey *s = survey_new(&(struct survey_source){
        .cluster = "a", .registry = {.by_id = by_id, .latest = latest, .arg = &line}});
    (void)survey_add(s, &(struct survey_topic){.name = "a", .record = record, .records_n = n});
    survey_write_json(s, &out);
    ASSERT(json_parse(&doc, bytes_slice(&out), NULL, NULL) == 0);
    survey_write_summary(s, &out);
    survey_write_page(s, &out);
    ASSERT(utf8_valid(bytes_slice(&out)));
    ASSERT(survey_write_contracts(s, count_file, &drafts_n) && drafts_n == 1);
    survey_delete(s);
    json_free(&doc);
    bytes_free(&out);
    return 0;
}
