#include "catalogue/schemas/adoption.h"

#include "base/codec.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/config.h"
#include "catalogue/internal.h"
#include "catalogue/partition.h"
#include "catalogue/view_defaults.h"
#include "policy/access/ownership.h"
#include "policy/delivery/quarantine.h"
#include "policy/frameworks.h"
#include "policy/limits.h"
#include "policy/name_list.h"
#include "policy/rules/rule_json.h"
#include "schema/bundle.h"
#include "schema/pydantic.h"

enum {
    INLINE_DEPTH_MAX = 32, /* a deeper schema is printed as text */
    DURATION_MIN_MS = 1000,
    RECORD_DEFAULT_BYTES = 1 << 20,
    REPLICAS_DEFAULT = 3,
};

const struct policy *view_adopting(const struct view *v, struct slice name)
{
    const struct policy *policy = policy_adopting(v->policy, v->policies_n, name, v->governance);
    struct slice origin;
    if (!policy || view_name_internal(name) || quarantine_name(name, &origin) ||
        view_resolve(v, name).hands_back || view_internal_topic(v, name).team.n > 0)
        return NULL;
    /* A restore can bring back a team's Policy after the team has lost the prefix. */
    if (view_is_by_team(v, DOCUMENT_POLICY, policy->name) &&
        !policy_owning(v->policy, v->policies_n, name))
        return NULL;
    return policy;
}

enum rule_mode adoption_rule_mode(const struct view *v, struct slice name)
{
    const struct policy *policy = view_adopting(v, name);
    if (policy && slice_eq_str(policy->adopt.rules, "enforce"))
        return RULE_ENFORCE;
    return policy && slice_eq_str(policy->adopt.rules, "shadow") ? RULE_SHADOW : RULE_IGNORE;
}

const struct view_version *adoption_version(const struct view *v, struct slice name, bool is_key)
{
    const struct view_subject *s =
        view_topic_subject(v, &(struct view_topic){.name = name}, is_key);
    for (size_t i = s ? s->versions_n : 0; i-- > 0;)
        if (!s->version[i].deleted)
            return &s->version[i];
    return NULL;
}

bool adoption_topic_of(struct slice context, struct slice subject, struct slice *name, bool *is_key)
{
    for (int key = 0; key < 2 && !context.n; key++) {
        struct slice end = key ? SLICE_LIT("-key") : SLICE_LIT("-value");
        if (subject.n <= end.n || !slice_eq(slice_of(subject.p + subject.n - end.n, end.n), end))
            continue;
        *name = slice_of(subject.p, subject.n - end.n);
        *is_key = key;
        return true;
    }
    return false;
}

/* Imports and links name their IDs, and copy what has happened elsewhere. */
const struct view_topic *view_compacted_topic_of(const struct view *v,
                                                 const struct request_subject *r)
{
    if (r->change != SUBJECT_REGISTER || r->id != 0)
        return NULL;
    struct slice subject = r->subject, name;
    bool is_key, is_writers = view_subject_is_writers(v, r->context, subject);
    if (is_writers)
        subject.n -= strlen(SUBJECT_WRITERS_SUFFIX);
    if (!adoption_topic_of(r->context, subject, &name, &is_key) || !is_key)
        return NULL;

    const struct view_topic *t = view_topic_live(v, name);
    if (!t || t->cleanup == CLEANUP_DELETE)
        return NULL;
    if (is_writers && t->contract->key.framing != FRAMING_CONFLUENT)
        return NULL;
    return t;
}

bool adoption_made(const struct view_topic *t)
{
    return t->contract && contract_is_adopted(t->contract);
}

bool view_topic_is_resettable(const struct view_topic *t)
{
    if (view_is_of_application(t))
        return true;
    return t && !view_is_derived(t) && frameworks_is_streams_internal(t->name) &&
           (!t->contract || adoption_made(t));
}

bool adoption_is_allowed(const struct view *v, struct slice name)
{
    struct bytes subject = {0};
    bool allowed = true;
    for (int key = 0; key < 2 && allowed; key++) {
        bytes_clear(&subject);
        bytes_printf(&subject, "%.*s-%s", SLICE_FMT(name), key ? "key" : "value");
        allowed = view_subject_mode(v, SLICE_NULL, bytes_slice(&subject)) == SUBJECT_READWRITE;
    }
    bytes_free(&subject);
    return allowed;
}

/* A default for keys without a schema gives way to a registered one. */
static bool has_no_chosen_key_format(const struct contract *k)
{
    const char *name = k->key.format == KEY_STRING ? "\"string\"" : "\"bytes\"";
    for (size_t i = 0; contract_key_schema(k) == SCHEMA_BYTES && i < k->defaults.paths.n; i++)
        if (slice_eq_str(k->defaults.paths.item[i], "key.format") &&
            slice_eq_str(k->defaults.values.item[i], name))
            return true;
    return k->key.format == KEY_ANY;
}

bool adoption_is_due(const struct view *v, struct slice name, bool is_key)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    const struct view_version *value = adoption_version(v, name, false);
    if (!t || t->deleted || !value || !view_adopting(v, name) || !adoption_is_allowed(v, name))
        return false;
    if (!t->contract)
        return true;
    const struct view_version *key = is_key ? adoption_version(v, name, true) : NULL;
    /* A version with `since` was in the contract, and the team has removed it. */
    return key && !key->since && adoption_made(t) && has_no_chosen_key_format(t->contract);
}

static int64_t supplied(const struct view *v, struct slice name, const char *path,
                        int64_t otherwise)
{
    return defaults_number(v->policy, v->policies_n, name, path, otherwise);
}

void adoption_defaults(const struct view *v, struct slice name, struct view_topic *out)
{
    struct policy rules = policy_resolve(v->policy, v->policies_n, name);
    *out = (struct view_topic){0};
    config_defaults(out);
    out->name = name;
    out->retention_ms = supplied(v, name, "retention.time", out->retention_ms);
    out->retention_bytes = supplied(v, name, "retention.bytes", out->retention_bytes);
    out->min_insync_replicas =
        (int32_t)supplied(v, name, "min_insync_replicas", out->min_insync_replicas);
    out->cleanup = (enum contract_cleanup)supplied(v, name, "retention.cleanup", out->cleanup);
    if (rules.retention_max_ms >= 0 && out->retention_ms > rules.retention_max_ms)
        out->retention_ms = rules.retention_max_ms;
    if (out->retention_ms >= 0 && out->retention_ms < rules.retention_min_ms)
        out->retention_ms = rules.retention_min_ms;
    if (out->min_insync_replicas < rules.min_insync_min)
        out->min_insync_replicas = rules.min_insync_min;
}

const char *adoption_cleanup_name(enum contract_cleanup cleanup)
{
    static const char *const names[] = {[CLEANUP_DELETE] = "delete",
                                        [CLEANUP_COMPACT] = "compact",
                                        [CLEANUP_COMPACT_DELETE] = "compact,delete"};
    return names[cleanup];
}

struct adoption adoption_of(const struct view *v, struct slice name, struct arena *a)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    if (t && !t->deleted)
        return (struct adoption){.settings = t,
                                 .partitions = t->partitions_n,
                                 .replicas = partition_replicas_wanted(&t->partition[0]),
                                 .replica_choice = replica_choice_of(t)};
    struct view_topic *settings = arena_alloc(a, sizeof *settings);
    int32_t nodes = 0;
    adoption_defaults(v, name, settings);
    for (size_t i = 0; i < v->nodes_n && nodes < REPLICAS_DEFAULT; i++)
        nodes += !view_node_is_gone(&v->node[i]);
    return (struct adoption){.settings = settings,
                             .partitions = (int32_t)supplied(v, name, "partitions", 1),
                             .replicas = (int32_t)supplied(v, name, "replicas", nodes)};
}

struct slice adoption_schema(const struct view *v, const struct view_version *of, struct arena *a)
{
    const struct view_schema *s = of->schema;
    return view_schema_whole(v, s->format, view_schema_text(s, a), s->reference, s->references_n,
                             a);
}

/* --- the document --- */

static void put_schema(const struct view *v, const struct view_version *of, bool as_text,
                       struct arena *a, struct json_writer *w)
{
    static const struct json_limits limits = {.max_depth = INLINE_DEPTH_MAX};
    struct slice text = adoption_schema(v, of, a);
    struct json_doc doc = {0};
    json_member_cstr(w, "format", schema_format_name(of->schema->format));
    json_member_cstr(w, "framing", "confluent");
    json_name(w, "schema");
    if (!as_text && json_parse(&doc, text, &limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT)
        json_put_raw(w, text);
    else
        json_put_string(w, text);
    json_free(&doc);
}

static void put_word(struct json_writer *w, const char *name, struct slice word,
                     const char *otherwise)
{
    json_name(w, name);
    json_put_string(w, word.n ? word : slice_str(otherwise));
}

/* Omits the field if nobody has chosen a word and a Policy has a default for it. */
static void put_choice(const struct view *v, const struct adoption *of, const char *path,
                       struct slice word, const char *otherwise, struct json_writer *w)
{
    const char *dot = strchr(path, '.');
    if (word.n || !view_has_default(v, of->settings->name, path))
        put_word(w, dot ? dot + 1 : path, word, otherwise);
}

static void put_value(const struct view *v, const struct adoption *of, const struct policy *policy,
                      struct arena *a, struct json_writer *w)
{
    const struct view_version *value = adoption_version(v, of->settings->name, false);
    json_name(w, "value");
    json_begin_object(w);
    if (of->settings->cleanup == CLEANUP_DELETE)
        put_choice(v, of, "value.tombstones", SLICE_NULL, "allow", w);
    if (value) {
        int32_t level = view_subject_level(v, value->subject->context, value->subject->name);
        put_choice(v, of, "value.compatibility", policy->adopt.compatibility,
                   schema_level_name(level < 0 ? LEVEL_BACKWARD : (enum schema_level)level), w);
        put_choice(v, of, "value.accept", policy->adopt.accept, "compatible", w);
        /* Records name pydantic's own schema, whose formats reject what the model writes. */
        if (value->schema->format == SCHEMA_JSON &&
            pydantic_needs_repair(adoption_schema(v, value, a)))
            json_member_cstr(w, "formats", "annotate");
        put_schema(v, value, of->by_policy, a, w);
    } else {
        json_member_cstr(w, "format", "bytes");
    }
    json_end_object(w);
}

static void put_key(const struct view *v, const struct adoption *of, struct arena *a,
                    struct json_writer *w)
{
    const struct view_version *key = adoption_version(v, of->settings->name, true);
    /* Frameworks choose partitions and timestamps themselves, so the defaults would stop them. */
    bool has_partitioner = !view_has_default(v, of->settings->name, "key.partitioner");
    if (!key && !has_partitioner)
        return;
    json_name(w, "key");
    json_begin_object(w);
    if (has_partitioner)
        json_member_cstr(w, "partitioner", "any");
    if (key)
        put_schema(v, key, of->by_policy, a, w);
    json_end_object(w);
}

static void put_duration(struct json_writer *w, const char *name, int64_t ms, int64_t least_ms)
{
    char text[TIME_TEXT_SIZE];
    duration_text(ms >= 0 && ms < least_ms ? least_ms : ms, text);
    json_member_cstr(w, name, text);
}

static void put_size(struct json_writer *w, const char *name, int64_t bytes)
{
    char text[TIME_TEXT_SIZE];
    size_text(bytes ? bytes : 1, text);
    json_member_cstr(w, name, text);
}

static bool has_setting(const struct view_topic *t, const char *name)
{
    for (size_t i = 0; i < t->config_n; i++)
        if (slice_eq_str(t->config[i].name, name) && t->config[i].value.p)
            return true;
    return false;
}

/* A setting that was made through Kafka takes precedence over the Policies' default. */
static bool is_left_to_default(const struct view *v, const struct view_topic *t,
                               const char *setting, const char *path)
{
    return !has_setting(t, setting) && view_has_default(v, t->name, path);
}

static void put_compaction(const struct view *v, const struct view_topic *t,
                           const struct view_topic *standard, struct json_writer *w)
{
    json_name(w, "compaction");
    json_begin_object(w);
    if (!is_left_to_default(v, t, "min.compaction.lag.ms", "compaction.min_lag"))
        put_duration(w, "min_lag", t->compaction.min_lag_ms, 0);
    if (t->compaction.max_lag_ms != standard->compaction.max_lag_ms)
        put_duration(w, "max_lag", t->compaction.max_lag_ms, DURATION_MIN_MS);
    if (!is_left_to_default(v, t, "delete.retention.ms", "compaction.delete_retention"))
        put_duration(w, "delete_retention", t->compaction.delete_retention_ms, 0);
    if (!is_left_to_default(v, t, "min.cleanable.dirty.ratio", "compaction.dirty_percent"))
        json_member_int(w, "dirty_percent", (int64_t)(t->compaction.dirty_ratio * 100 + 0.5));
    json_end_object(w);
}

/* A contract needs a local limit to keep tiering on, so a topic without one gets its total. */
static void put_local_limits(const struct view_topic *settings, struct json_writer *w)
{
    static const int64_t century_ms = INT64_C(36500) * 86400000;
    struct view_topic t = *settings;
    config_settle_tiering(&t);
    if (t.tiering.local_ms >= 0)
        put_duration(w, "local", t.tiering.local_ms, DURATION_MIN_MS);
    if (t.tiering.local_bytes >= 0)
        put_size(w, "local_bytes", t.tiering.local_bytes);
    if (t.tiering.on && t.tiering.local_ms < 0 && t.tiering.local_bytes < 0)
        put_duration(w, "local", t.retention_ms < 0 ? century_ms : t.retention_ms, DURATION_MIN_MS);
}

/* A setting that the topic has of its own is kept. A default cannot exceed the replicas. */
static int64_t min_insync_of(const struct view *v, const struct adoption *of)
{
    const struct view_topic *t = of->settings;
    int64_t own = t->min_insync_wanted ? t->min_insync_wanted : t->min_insync_replicas;
    if (has_setting(t, "min.insync.replicas"))
        return own;
    int64_t wanted = supplied(v, t->name, "min_insync_replicas", -1);
    return wanted < 0 ? own : wanted < of->replicas ? wanted : of->replicas;
}

static void put_timestamps(const struct view *v, const struct view_topic *t,
                           const struct view_topic *standard, struct json_writer *w)
{
    int64_t future_ms = t->timestamp_after_max_ms;
    bool has_source = t->log_append_time || (has_setting(t, "message.timestamp.type") &&
                                             view_has_default(v, t->name, "timestamp.source"));
    bool has_future = !t->log_append_time && future_ms != standard->timestamp_after_max_ms;
    /* A node of 0.7.0 would otherwise reject records that are older than the retention. */
    bool has_past = !view_allows(v, FEATURE_RETENTION_FROM_ARRIVAL) && !t->log_append_time &&
                    t->cleanup != CLEANUP_COMPACT && t->retention_ms >= 0 &&
                    !view_has_default(v, t->name, "timestamp.past");
    if (!has_source && !has_future && !has_past)
        return;
    json_name(w, "timestamp");
    json_begin_object(w);
    if (has_source)
        json_member_cstr(w, "source", t->log_append_time ? "append" : "create");
    if (has_past)
        json_member_cstr(w, "past", "forever");
    if (has_future)
        put_duration(w, "future", future_ms == INT64_MAX ? -1 : future_ms, DURATION_MIN_MS);
    json_end_object(w);
}

static void put_settings(const struct view *v, const struct adoption *of,
                         const struct policy *rules, struct json_writer *w)
{
    const struct view_topic *t = of->settings;
    struct view_topic standard = {0};
    config_defaults(&standard);
    json_member_int(w, "partitions", of->partitions);
    if (of->by_policy || (view_topic_live(v, t->name) && of->replica_choice != REPLICAS_LEFT))
        json_member_int(w, "replicas", of->replicas);
    if (min_insync_of(v, of) != standard.min_insync_replicas ||
        has_setting(t, "min.insync.replicas"))
        json_member_int(w, "min_insync_replicas", min_insync_of(v, of));
    json_name(w, "retention");
    json_begin_object(w);
    put_duration(w, "time", t->retention_ms, DURATION_MIN_MS);
    put_size(w, "bytes", t->retention_bytes);
    json_member_cstr(w, "cleanup", adoption_cleanup_name(t->cleanup));
    put_local_limits(t, w);
    json_end_object(w);
    if (t->cleanup != CLEANUP_DELETE)
        put_compaction(v, t, &standard, w);
    put_timestamps(v, t, &standard, w);
    int64_t most =
        rules->record_limit_max_bytes > 0 ? rules->record_limit_max_bytes : POLICY_RECORD_MAX_BYTES;
    int64_t record = t->max_message_bytes == standard.max_message_bytes ? RECORD_DEFAULT_BYTES
                                                                        : t->max_message_bytes;
    if (!has_setting(t, "max.message.bytes"))
        record = supplied(v, t->name, "limits.record", record);
    if (config_decompressed_bytes(t) > 0 && config_decompressed_bytes(t) <= POLICY_RECORD_MAX_BYTES)
        record = config_decompressed_bytes(t);
    json_name(w, "limits");
    json_begin_object(w);
    put_size(w, "record", record < most ? record : most);
    json_end_object(w);
}

/* Called only if a policy requires a type. Omitted for Protobuf, where the type selects a
 * message, which the registry does not know. */
static void put_type(const struct view *v, struct slice name, struct arena *a,
                     struct json_writer *w)
{
    const struct view_version *value = adoption_version(v, name, false);
    struct bytes type = {0};
    if (value && value->schema->format == SCHEMA_PROTOBUF)
        return;
    bool named = value && value->schema->format == SCHEMA_AVRO &&
                 avro_type_name(view_schema_text(value->schema, a), &type);
    json_name(w, "type");
    json_put_string(w, named ? bytes_slice(&type) : name);
    bytes_free(&type);
}

void adoption_write(const struct view *v, const struct adoption *of, struct arena *a,
                    struct json_writer *w)
{
    static const struct policy none;
    struct slice name = of->settings->name;
    const struct policy *policy = view_adopting(v, name);
    struct policy rules = policy_resolve(v->policy, v->policies_n, name);
    policy = policy ? policy : &none;
    json_begin_object(w);
    json_member_cstr(w, "kind", "Topic");
    put_word(w, "name", name, "");
    put_choice(v, of, "team", of->team.n ? of->team : policy->adopt.team, "", w);
    put_choice(v, of, "description", SLICE_NULL, "Adopted from the topic's schemas and settings.",
               w);
    const struct view_version *value = adoption_version(v, name, false);
    if (policy->adopt.event.n || (value && frameworks_is_debezium(adoption_schema(v, value, a))))
        put_word(w, "event", policy->adopt.event, "change");
    if (name_list_has_str(rules.required_fields, "/type"))
        put_type(v, name, a, w);
    put_choice(v, of, "mode", of->mode.n ? of->mode : policy->adopt.mode, "enforce", w);
    put_settings(v, of, &rules, w);
    if (of->by_policy) {
        json_name(w, "tags");
        json_begin_object(w);
        put_word(w, ADOPTION_TAG, policy->name, "");
        json_end_object(w);
    }
    put_key(v, of, a, w);
    put_value(v, of, policy, a, w);
    if (rules.personal_closed == 1 && !view_has_default(v, name, "personal.mode")) {
        json_name(w, "personal");
        json_put_raw(w, SLICE_LIT("{\"mode\":\"mask\",\"show\":[]}"));
    }
    if (of->rules.n) {
        json_name(w, "rules");
        json_begin_array(w);
        rule_list_write(of->rules, w);
        json_end_array(w);
    }
    json_end_object(w);
}
