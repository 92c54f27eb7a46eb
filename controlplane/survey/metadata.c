/* Examines a topic's name and settings, and the timestamps and keys of its records. */
#include "policy/delivery/failure_headers.h"
#include "policy/frameworks.h"
#include "survey/internal.h"

enum {
    FUTURE_MS = 3600 * 1000,  /* the default limit of Kafka 4 and of Writ */
    SECONDS_MIN = 1000000000, /* September 2001; smaller timestamps are counters or test data */
    YEAR_S = 365 * 86400,
    EMAIL_MAX_BYTES = 254,
};

static bool is_connect_key(struct slice key)
{
    static const char *const starts[] = {
        "connector-",
        "task-",
        "tasks-fencing-",
        "commit-",
        "target-state-",
        "session-key",
        "restart-",
        "logger-cluster-",
        "status-",
        "[\"",
        "{\"schema\":null,\"payload\":[",
    };
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (slice_starts(key, slice_str(starts[i])))
            return true;
    return false;
}

/* Connect's operator chooses the names of its three topics, so their keys have to fit too. */
static bool is_of_connect(const struct analysis *x)
{
    const char *name = x->topic->name;
    size_t fitting_n = 0;
    for (size_t i = 0; i < x->records_n; i++)
        fitting_n += is_connect_key(x->record[i].key);
    bool is_named = strstr(name, "config") || strstr(name, "offset") || strstr(name, "status");
    return is_named && (fitting_n * 2 > x->records_n || strstr(name, "connect-") != NULL);
}

static bool has_failure_header(const struct survey_record *r)
{
    for (size_t k = 0; k < r->headers_n; k++)
        if (failure_header_is_known(r->header[k].name))
            return true;
    return false;
}

/* Such a topic may be empty, so the name suffices. Spring appends a number or a delay to it. */
static bool holds_failures(const struct analysis *x)
{
    static const char *const words[] = {"retry", "dlt", "dlq"};
    struct slice name = slice_str(x->topic->name);
    size_t marked_n = 0;
    while (name.n > 0 && strchr("0123456789-", name.p[name.n - 1]))
        name.n--;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        struct slice word = slice_str(words[i]);
        if (name.n > word.n && strchr("-._", name.p[name.n - word.n - 1]) &&
            slice_eq_nocase(slice_from(name, name.n - word.n), word))
            return true;
    }
    for (size_t i = 0; i < x->records_n; i++)
        marked_n += has_failure_header(&x->record[i]);
    return marked_n * 2 > x->records_n;
}

enum topic_use metadata_use(const struct analysis *x)
{
    struct slice name = slice_str(x->topic->name);
    if (slice_starts(name, SLICE_LIT("__")) || slice_starts(name, SLICE_LIT("_confluent")) ||
        slice_eq_str(name, "_schemas"))
        return USE_CLUSTER;
    if (frameworks_is_streams_internal(name) || is_of_connect(x))
        return USE_STATE;
    return holds_failures(x) ? USE_FAILURES : USE_NONE;
}

static void examine_settings(struct analysis *x)
{
    if (x->topic->replicas == 1 && x->survey->source.brokers_n > 1)
        analysis_count(x, FOUND_ONE_REPLICA, NULL);
    if (slice_eq_nocase(analysis_setting(x, "unclean.leader.election.enable"), SLICE_LIT("true")))
        analysis_count(x, FOUND_UNCLEAN, NULL);
    if (x->topic->replicas > 1 && slice_eq_str(analysis_setting(x, "min.insync.replicas"), "1"))
        analysis_count(x, FOUND_MIN_INSYNC, NULL);
}

static void examine_timestamp(struct analysis *x, const struct survey_record *r)
{
    int64_t now_ms = x->topic->now_ms;
    if (r->is_append_time)
        return;
    if (r->timestamp_ms > now_ms + FUTURE_MS)
        analysis_count(x, FOUND_FUTURE, r);
    else if (r->timestamp_ms >= SECONDS_MIN && r->timestamp_ms <= now_ms / 1000 + YEAR_S)
        analysis_count(x, FOUND_SECONDS, r);
}

static void examine_partitions(struct analysis *x)
{
    struct map first = {0}; /* by a key's digest; the analysis itself once the key is counted */
    for (size_t i = 0; i < x->records_n; i++) {
        struct survey_record *r = &x->record[i];
        if (r->key.n == 0)
            continue;
        uint64_t digest = hash_bytes(r->key, 0);
        struct slice key = slice_of(&digest, sizeof digest);
        const void *known = map_get(&first, key);
        if (known == NULL) {
            map_put(&first, key, r);
        } else if (known != x && ((const struct survey_record *)known)->partition != r->partition) {
            analysis_count(x, FOUND_SPLIT_KEYS, r);
            map_put(&first, key, x);
        }
    }
    map_free(&first);
}

static void examine_address(struct analysis *x, const struct survey_record *r, struct slice text,
                            const char *place)
{
    struct bytes json = {0};
    struct json_writer w;
    if (text.n > EMAIL_MAX_BYTES || !slice_find(text, '@'))
        return;
    json_writer_init(&w, &json);
    json_put_string(&w, text);
    if (analysis_is_email(x, bytes_slice(&json)))
        analysis_note_email(x, r, place);
    bytes_free(&json);
}

void metadata_examine(struct analysis *x)
{
    if (x->topic->access == SURVEY_DENIED)
        analysis_count(x, FOUND_DENIED, NULL);
    if (x->topic->access == SURVEY_FAILED)
        analysis_count(x, FOUND_FAILED, NULL);
    if (x->topic->access == SURVEY_FAILED && x->topic->failure != NULL)
        analysis_detail(x, FOUND_FAILED, x->topic->failure);
    examine_settings(x);
    examine_partitions(x);
    for (size_t i = 0; i < x->records_n; i++) {
        const struct survey_record *r = &x->record[i];
        examine_timestamp(x, r);
        examine_address(x, r, r->key, "the key");
        examine_address(x, r, r->value, "the value");
        if (x->has_email[i])
            analysis_count(x, FOUND_EMAIL, r);
    }
}
