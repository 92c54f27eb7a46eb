/* Chooses the fields of a first contract. It states a field only if its default is not enough, or
 * if the Policies' limits reject that default. */
#include "draft/draft.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "base/minmax.h"
#include "policy/defaults.h"
#include "policy/limits.h"
#include "policy/name_list.h"
#include "policy/policy.h"

#define REQUIRED_BY_POLICY "A Policy requires this."

enum {
    SAFE_REPLICAS = 3,
    SAFE_MIN_INSYNC = 2,
    USUAL_RETENTION_MS = 7 * 24 * 3600 * 1000,
    USUAL_RECORD_BYTES = 1 << 20,
};

static void set_text(struct draft *d, const char *path, const char *text, const char *comment)
{
    draft_set(d, path, draft_quote(d, slice_str(text)), comment);
}

/* The Policies' default for a field whose values are words. NULL: there is none. */
static const char *default_word(struct draft *d, const char *path)
{
    struct slice json =
        defaults_find(d->cluster.policy, d->cluster.policies_n, slice_str(d->name), path);
    if (slice_take(&json, "\""))
        json.n--;
    return json.n > 0 ? arena_strdup(&d->arena, json) : NULL;
}

static int64_t default_number(const struct draft *d, const char *path, int64_t otherwise)
{
    return defaults_number(d->cluster.policy, d->cluster.policies_n, slice_str(d->name), path,
                           otherwise);
}

static bool default_is(struct draft *d, const char *path, const char *word)
{
    return slice_eq_str(slice_str(default_word(d, path)), word);
}

static bool is_allowed(struct name_list allowed, const char *word)
{
    return allowed.n == 0 || name_list_has_str(allowed, word);
}

static void choose_team(struct draft *d, const struct policy *limits)
{
    const char *supplied = default_word(d, "team"), *comment = NULL;
    if (!d->team && limits->owner.n > 0) {
        d->team = arena_strdup(&d->arena, limits->owner);
        comment = "A Policy reserves this name for the team.";
    }
    if (!d->team)
        d->team = supplied ? supplied : d->cluster.callers_team;
    set_text(d, "team", d->team ? d->team : "", comment);
    if (!d->team)
        draft_add_todo(d, "team", "", "name the team that owns the topic");
    else if (limits->owner.n > 0 && !slice_eq_str(limits->owner, d->team))
        draft_add_todo(d, "team", "",
                       arena_printf(&d->arena,
                                    "a Policy reserves this name for the team %.*s; choose another "
                                    "name or that team, or ask an administrator",
                                    SLICE_FMT(limits->owner)));
}

static void choose_identity(struct draft *d, const struct policy *limits)
{
    set_text(d, "kind", "Topic", NULL);
    set_text(d, "name", d->name, NULL);
    choose_team(d, limits);
    if (d->description || !default_word(d, "description"))
        set_text(d, "description", d->description ? d->description : "",
                 d->description ? NULL : "What the records mean, for readers outside the team.");
    if (d->source->type)
        set_text(d, "type", d->source->type, NULL);
    if (d->source->is_type_uncertain)
        draft_add_todo(d, "type", "",
                       "the schema has several messages; make sure that records are this one");
}

static void choose_storage(struct draft *d, const struct policy *limits)
{
    const char *flush = default_word(d, "flush");
    bool changes_flush = !is_allowed(limits->flush_allowed, flush ? flush : "sync");
    if (changes_flush)
        flush = arena_strdup(&d->arena, limits->flush_allowed.item[0]);
    int64_t nodes_n = d->cluster.nodes_n ? (int64_t)d->cluster.nodes_n : SAFE_REPLICAS;
    int64_t given_replicas = default_number(d, "replicas", min_i64(nodes_n, SAFE_REPLICAS));
    int64_t given_insync = default_number(d, "min_insync_replicas", 0);
    int64_t replicas = max_i64(given_replicas, limits->replicas_min);
    int64_t insync = replicas >= SAFE_REPLICAS ? SAFE_MIN_INSYNC : 1;
    insync = max_i64(given_insync ? given_insync : insync, limits->min_insync_min);
    if (slice_eq_str(slice_str(flush), "replicated"))
        insync = max_i64(insync, SAFE_MIN_INSYNC);
    replicas = max_i64(replicas, insync);
    if (!given_insync)
        given_insync = replicas >= SAFE_REPLICAS ? SAFE_MIN_INSYNC : 1;
    if (!default_word(d, "partitions"))
        draft_set(d, "partitions", "1", "It can be increased later, but not decreased.");
    /* A stated value would override the default of a Policy that could not be read. */
    bool is_known = !d->cluster.why_no_policies;
    if (is_known && replicas != given_replicas)
        draft_set(d, "replicas", arena_printf(&d->arena, "%d", (int)replicas), NULL);
    if (is_known && insync != given_insync)
        draft_set(d, "min_insync_replicas", arena_printf(&d->arena, "%d", (int)insync), NULL);
    if (changes_flush)
        set_text(d, "flush", flush, REQUIRED_BY_POLICY);
}

static void choose_retention(struct draft *d, const struct policy *limits)
{
    char text[TIME_TEXT_SIZE];
    int64_t given_ms = default_number(d, "retention.time", USUAL_RETENTION_MS);
    int64_t time_ms = given_ms < 0 ? given_ms : max_i64(given_ms, limits->retention_min_ms);
    if (limits->retention_max_ms >= 0 && (time_ms < 0 || time_ms > limits->retention_max_ms))
        time_ms = limits->retention_max_ms;
    duration_text(time_ms, text);
    if (time_ms != given_ms)
        set_text(d, "retention.time", text, "This is the limit that a Policy sets.");
    else if (!default_word(d, "retention.time") && !default_is(d, "retention.cleanup", "compact"))
        set_text(d, "retention.time", text, "Older records are deleted.");
    bool compacts =
        default_word(d, "retention.cleanup") && !default_is(d, "retention.cleanup", "delete");
    if (compacts && default_number(d, "compaction.min_lag", 0) < limits->retention_min_ms) {
        duration_text(limits->retention_min_ms, text);
        set_text(d, "compaction.min_lag", text, REQUIRED_BY_POLICY);
    }
}

static void choose_record_limit(struct draft *d, const struct policy *limits)
{
    char text[TIME_TEXT_SIZE];
    int64_t given = default_number(d, "limits.record", USUAL_RECORD_BYTES), largest = 0;
    int64_t most = limits->record_limit_max_bytes > 0 ? limits->record_limit_max_bytes
                                                      : POLICY_RECORD_MAX_BYTES;
    if (d->source->samples.n > 0)
        JSON_EACH (sample, &d->source->doc, 0)
            largest = max_i64(largest, (int64_t)json_verbatim(&d->source->doc, sample).n);
    int64_t limit = min_i64(
        largest > given ? (largest / USUAL_RECORD_BYTES + 1) * USUAL_RECORD_BYTES : given, most);
    size_text(limit, text);
    if (limit != given)
        set_text(d, "limits.record", text,
                 limit < given ? "This is the limit that a Policy sets."
                               : "The samples need this.");
    if (largest > limit)
        draft_add_todo(d, "limits.record", "",
                       arena_printf(&d->arena,
                                    "a sample has %lld bytes, but at most %s are allowed",
                                    (long long)largest, text));
}

static void choose_enforcement(struct draft *d, const struct policy *limits)
{
    static const char *const strictest_first[] = {"enforce", "quarantine", "shadow", "off"};
    const char *mode = default_is(d, "mode", "false") ? "off" : default_word(d, "mode");
    size_t i = 0;
    while (i + 1 < sizeof strictest_first / sizeof *strictest_first &&
           !is_allowed(limits->modes_allowed, strictest_first[i]))
        i++;
    if (!is_allowed(limits->modes_allowed, mode ? mode : "enforce"))
        set_text(d, "mode", strictest_first[i], REQUIRED_BY_POLICY);
    if (limits->signing_required == 1 && !default_is(d, "signing.required", "true"))
        draft_set(d, "signing.required", "true", REQUIRED_BY_POLICY);
}

static void choose_value(struct draft *d)
{
    const struct draft_source *s = d->source;
    struct slice schema = bytes_slice(&s->schema);
    const char *comment = s->repair;
    set_text(d, "value.format", schema_format_name(s->format), NULL);
    if (s->format == SCHEMA_JSON && default_is(d, "value.formats", "annotate"))
        set_text(d, "value.formats", "assert", "Formats such as date-time are checked.");
    if (s->format == SCHEMA_AVRO && !default_word(d, "value.framing"))
        set_text(d, "value.framing", "confluent",
                 "Values begin with their schema's ID, as the serializers of Kafka clients write "
                 "them. With none, they are plain Avro.");
    if (s->samples.n > 0)
        comment =
            "Fields that every sample has are required, and fields that no sample has are "
            "accepted. Check each type, and add the limits that the samples cannot show, such "
            "as enum and minimum. No value of a sample was copied.";
    draft_set(d, "value.schema",
              s->format == SCHEMA_PROTOBUF ? draft_quote(d, schema)
                                           : arena_strdup(&d->arena, schema),
              comment);
}

void draft_compose(struct draft *d)
{
    struct policy limits =
        policy_resolve(d->cluster.policy, d->cluster.policies_n, slice_str(d->name));
    choose_identity(d, &limits);
    choose_storage(d, &limits);
    choose_retention(d, &limits);
    choose_record_limit(d, &limits);
    choose_enforcement(d, &limits);
    choose_value(d);
    draft_check(d);
}

void draft_free(struct draft *d)
{
    bytes_free(&d->json);
    arena_free(&d->arena);
}
