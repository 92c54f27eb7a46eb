/* Drafts the contract of a topic. It declines each default that would reject a valid record. */
#include "policy/contract.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "base/yaml.h"
#include "policy/limits.h"
#include "policy/partitioner.h"
#include "survey/internal.h"

enum {
    INLINE_DEPTH_MAX = 56, /* a deeper schema is written as text */
    RECORD_DEFAULT_BYTES = 1 << 20,
    RETENTION_MIN_MS = 1000,
    HOUR_MS = 3600 * 1000,
    DAY_MS = 24 * HOUR_MS,
};

#define CENTURY_MS (INT64_C(36500) * DAY_MS) /* a longer time counts as none */

/* What the sample needs of a contract. */
struct needs {
    bool has_tombstones, has_null_keys, has_future, has_append_time;
    size_t largest_bytes;
    struct key_tally keys;
};

static struct needs needs_of(const struct analysis *x)
{
    struct needs n = {.keys.partitions_n = x->topic->partitions};
    for (size_t i = 0; i < x->records_n; i++) {
        const struct survey_record *r = &x->record[i];
        size_t size = r->key.n + r->value.n;
        for (size_t k = 0; k < r->headers_n; k++)
            size += r->header[k].name.n + r->header[k].value.n;
        n.largest_bytes = max_u64(n.largest_bytes, size);
        n.has_tombstones |= r->value.p == NULL;
        n.has_null_keys |= r->key.p == NULL;
        if (x->use != USE_FAILURES) /* such a record can keep the partition of its original */
            key_tally_add(&n.keys, r->key, r->partition);
    }
    n.has_tombstones |= x->use == USE_FAILURES;
    n.has_future = x->finding[FOUND_FUTURE].count > 0;
    n.has_append_time =
        slice_eq_str(analysis_setting(x, "message.timestamp.type"), "LogAppendTime");
    return n;
}

static bool has_cleanup(const struct analysis *x, const char *word)
{
    struct slice policy = analysis_setting(x, "cleanup.policy");
    return policy.n > 0 && memmem(policy.p, policy.n, word, strlen(word)) != NULL;
}

static void begin_group(struct json_writer *w, const char *name)
{
    json_name(w, name);
    json_begin_object(w);
}

/* A retention that was not seen is unlimited, because the draft must not delete what the source
 * keeps. */
static void put_retention(const struct analysis *x, const struct needs *n, struct json_writer *w)
{
    struct slice time = analysis_setting(x, "retention.ms");
    int64_t time_ms = slice_to_int(time, CENTURY_MS);
    int64_t size_bytes = slice_to_int(analysis_setting(x, "retention.bytes"), INT64_C(1) << 50);
    bool compacts = has_cleanup(x, "compact"), deletes = has_cleanup(x, "delete") || !compacts;
    char text[TIME_TEXT_SIZE] = "forever";
    begin_group(w, "retention");
    if (compacts && !n->has_null_keys)
        json_member_cstr(w, "cleanup", deletes ? "compact,delete" : "compact");
    if (deletes && time_ms >= 0)
        duration_text(max_i64(time_ms, RETENTION_MIN_MS), text);
    if (deletes || n->has_null_keys)
        json_member_cstr(w, "time", text);
    if (deletes && size_bytes >= RECORD_DEFAULT_BYTES) {
        size_text(size_bytes, text);
        json_member_cstr(w, "bytes", text);
    }
    json_end_object(w);
}

struct duration_field {
    const char *setting, *name;
    int64_t default_ms; /* of both Kafka and a contract */
    int64_t least_ms;   /* that a contract accepts */
};

/* Omits the field if the setting is unknown or the default. Returns what it has written, or 0. */
static int64_t put_duration(const struct analysis *x, struct duration_field f,
                            struct json_writer *w)
{
    int64_t ms = slice_to_int(analysis_setting(x, f.setting), INT64_MAX);
    char text[TIME_TEXT_SIZE];
    if (ms < 0 || ms == f.default_ms)
        return 0;
    ms = min_i64(max_i64(ms, max_i64(f.least_ms, ms > 0 ? RETENTION_MIN_MS : 0)), CENTURY_MS);
    duration_text(ms, text);
    json_member_cstr(w, f.name, text);
    return ms;
}

static void put_compaction(struct analysis *x, struct json_writer *w)
{
    struct slice ratio = analysis_setting(x, "min.cleanable.dirty.ratio");
    struct json_doc doc = {0};
    double dirty = 0.5;
    if (ratio.n > 0 && json_parse(&doc, ratio, NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_NUMBER)
        (void)json_double(&doc, 0, &dirty);
    json_free(&doc);
    begin_group(w, "compaction");
    int64_t min_lag_ms =
        put_duration(x, (struct duration_field){"min.compaction.lag.ms", "min_lag", 0, 0}, w);
    (void)put_duration(x,
                       (struct duration_field){"max.compaction.lag.ms", "max_lag", INT64_MAX,
                                               max_i64(min_lag_ms, RETENTION_MIN_MS)},
                       w);
    (void)put_duration(x, (struct duration_field){"delete.retention.ms", "delete_retention", -1, 0},
                       w);
    if (dirty >= 0 && dirty <= 1 && dirty != 0.5)
        json_member_int(w, "dirty_percent", (int64_t)(dirty * 100 + 0.5));
    json_end_object(w);
}

static void put_timestamp(const struct analysis *x, const struct needs *n, struct json_writer *w)
{
    static const char future[] = "message.timestamp.after.max.ms";
    int64_t future_ms = slice_to_int(analysis_setting(x, future), INT64_MAX);
    if (!n->has_append_time && !n->has_future && (future_ms < 0 || future_ms == HOUR_MS))
        return;
    begin_group(w, "timestamp");
    if (n->has_append_time)
        json_member_cstr(w, "source", "append");
    else if (n->has_future || future_ms > CENTURY_MS)
        json_member_cstr(w, "future", "forever");
    else
        (void)put_duration(x, (struct duration_field){future, "future", HOUR_MS, RETENTION_MIN_MS},
                           w);
    json_end_object(w);
}

static void put_limits(const struct analysis *x, const struct needs *n, struct json_writer *w)
{
    /* max.message.bytes limits compressed batches, so a record can be larger than that setting. */
    int64_t allowed = slice_to_int(analysis_setting(x, "max.message.bytes"), INT32_MAX);
    int64_t units = max_i64(allowed / RECORD_DEFAULT_BYTES,
                            ((int64_t)n->largest_bytes - 1) / RECORD_DEFAULT_BYTES + 1);
    int64_t limit_bytes = min_i64(units * RECORD_DEFAULT_BYTES, POLICY_RECORD_MAX_BYTES);
    /* Records that are older than this setting, or not compressed, can exceed it too. */
    int64_t stated = slice_to_int(analysis_setting(x, "max.decompressed.message.bytes"),
                                  POLICY_RECORD_MAX_BYTES);
    char text[TIME_TEXT_SIZE];
    if (stated > 0 && (uint64_t)stated >= n->largest_bytes)
        limit_bytes = stated;
    if (limit_bytes == RECORD_DEFAULT_BYTES)
        return;
    size_text(limit_bytes, text);
    begin_group(w, "limits");
    json_member_cstr(w, "record", text);
    json_end_object(w);
}

static void put_schema(struct analysis *x, struct slice text, struct json_writer *w)
{
    static const struct json_limits limits = {.max_depth = INLINE_DEPTH_MAX};
    struct json_doc doc = {0};
    json_name(w, "schema");
    if (json_parse(&doc, text, &limits, NULL) == 0 && json_type(&doc, 0) >= JSON_ARRAY)
        json_put_raw(w, text);
    else if (text.p[0] == '/') /* a comment; a single line would be taken for a path */
        json_put_cstr(w, arena_printf(&x->arena, "\n%.*s", SLICE_FMT(text)));
    else
        json_put_string(w, text);
    json_free(&doc);
}

static const char *framing_word(enum framing framing)
{
    return framing == FRAMING_HEADER ? "header" : "confluent";
}

static void put_key(struct analysis *x, const struct needs *n, struct json_writer *w)
{
    enum contract_partitioner found = key_tally_result(&n->keys);
    if (found == PARTITIONER_MURMUR2 && x->key == NULL)
        return;
    begin_group(w, "key");
    if (found != PARTITIONER_MURMUR2)
        json_member_cstr(w, "partitioner", found ? partitioner_name(found) : "any");
    if (x->key != NULL) {
        json_member_cstr(w, "format", schema_format_name(x->key->source->format));
        json_member_cstr(w, "framing", framing_word(x->key_framing));
        put_schema(x, x->key->source->text, w);
    }
    json_end_object(w);
}

static void put_value(struct analysis *x, const struct needs *n, const struct contract_choice *c,
                      struct json_writer *w)
{
    begin_group(w, "value");
    json_member_cstr(w, "format", schema_format_name(c->format));
    if (n->has_tombstones)
        json_member_cstr(w, "tombstones", "allow");
    if (c->format != SCHEMA_BYTES && x->framing != FRAMING_NONE) {
        json_member_cstr(w, "framing", framing_word(x->framing));
        if (c->lists_types)
            json_member_cstr(w, "subjects", "record");
        if (c->level != LEVEL_FULL)
            json_member_cstr(w, "compatibility", schema_level_name(c->level));
    }
    if (c->format == SCHEMA_JSON)
        json_member_cstr(w, "formats", "annotate");
    if (c->format == SCHEMA_PROTOBUF)
        json_member_cstr(w, "protovalidate", "ignore");
    if (c->format != SCHEMA_BYTES)
        put_schema(x, c->text, w);
    json_end_object(w);
}

static void put_contract(struct analysis *x, const struct needs *n, const struct contract_choice *c,
                         struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", "Topic");
    json_member_cstr(&w, "name", x->topic->name);
    json_member_cstr(&w, "team", SURVEY_TEAM);
    json_member_cstr(&w, "mode", "shadow");
    json_member_int(&w, "partitions",
                    min_i64(max_i64(x->topic->partitions, 1), POLICY_PARTITIONS_MAX));
    put_retention(x, n, &w);
    if (has_cleanup(x, "compact") && !n->has_null_keys)
        put_compaction(x, &w);
    put_limits(x, n, &w);
    put_timestamp(x, n, &w);
    put_key(x, n, &w);
    put_value(x, n, c, &w);
    json_end_object(&w);
}

/* Returns false if a node would not accept the document. */
static bool write_draft(struct analysis *x, const struct contract_choice *c,
                        struct survey_result *result)
{
    const struct needs n = needs_of(x);
    struct bytes json = {0}, yaml = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    put_contract(x, &n, c, &json);
    int rc = json_parse(&doc, bytes_slice(&json), NULL, NULL);
    ASSERT(rc == 0);
    struct document *parsed = document_parse(&doc, 0, &errors);
    bool is_accepted = parsed != NULL;
    if (is_accepted) {
        bytes_printf(&yaml, "# A draft from writ survey, for the topic's owner to review.\n%s",
                     c->comment);
        if (has_cleanup(x, "compact") && n.has_null_keys)
            bytes_add_str(&yaml, "# TODO: The source is compacted, but has records without a key, "
                                 "which compaction rejects.\n");
        if (n.keys.distinct_n > 0 && !key_tally_result(&n.keys))
            bytes_add_str(&yaml, "# TODO: The sample does not show which hash partitions the keys. "
                                 "Set key.partitioner.\n");
        if (x->has_framed_keys && x->key == NULL)
            bytes_add_str(&yaml, "# TODO: The keys name registered schemas, which this draft does "
                                 "not validate.\n");
        if (!x->topic->has_settings)
            bytes_add_str(&yaml, "# TODO: The source's settings were not seen. Set retention, "
                                 "which this draft leaves unlimited.\n");
        yaml_write(&doc, 0, &yaml);
        result->draft = arena_copy(&x->survey->arena, bytes_slice(&yaml));
        document_free(parsed);
    }
    document_errors_free(&errors);
    json_free(&doc);
    bytes_free(&json);
    bytes_free(&yaml);
    return is_accepted;
}

void contract_draft(struct analysis *x, struct survey_result *result)
{
    bool is_unseen = x->topic->access != SURVEY_READ && x->records_n == 0;
    result->holds_state = x->use == USE_STATE;
    if (is_unseen || result->holds_state || strcmp(x->topic->name, "__consumer_offsets") == 0)
        return;
    struct contract_choice c = contract_choose_schema(x, result);
    if (write_draft(x, &c, result))
        return;
    result->versions_n = 0;
    x->key = NULL;
    c = (struct contract_choice){.format = SCHEMA_BYTES,
                                 .comment = "# TODO: The schema is too large for a contract.\n"};
    (void)write_draft(x, &c, result);
}
