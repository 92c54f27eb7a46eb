/* What Kafka's admin requests ask of ungoverned topics. The reasons tell the broker which error to
 * answer: topic.exists 36, topic.unknown 3, topic.governed 44, name.invalid and name.collision 17,
 * partitions.invalid 37, replication.invalid and replicas.too-many 38, config.invalid 40. */
#include "base/check.h"
#include "base/minmax.h"
#include "catalogue/config.h"
#include "catalogue/kept_records.h"
#include "catalogue/min_insync.h"
#include "decide/access/access.h"
#include "decide/access/plan_internal.h"
#include "decide/assign.h"
#include "decide/decisions.h"
#include "decide/links/plan_link.h"
#include "decide/masks/plan_personal.h"
#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/plan_keys.h"
#include "decide/plan_steps.h"
#include "decide/reserved_names.h"
#include "decide/soft_delete.h"
#include "decide/tier/tier.h"
#include "policy/defaults.h"
#include "policy/delivery/quarantine.h"

#include <stdio.h>

/* Of the topic of consumer groups: small segments, because what is old in them is dropped soon. */
#define GROUPS_SEGMENT_BYTES "8388608"
enum { GROUPS_REPLICAS = 3 };

/* The ungoverned topic that is meant, or NULL with the reason set. */
static const struct view_topic *ungoverned(struct plan *p, const char *instead)
{
    const struct view_topic *t = view_topic_live(p->v, p->r->name);
    if (!t) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.unknown", "there is no topic %.*s",
                    SLICE_FMT(p->r->name));
        return NULL;
    }
    if (t->contract && !soft_delete_is_reset(p)) {
        outcome_set(p->out, ERR_DENIED, "topic.governed", "the topic %.*s has a contract: use `%s`",
                    SLICE_FMT(t->name), instead);
        return NULL;
    }
    return topic_not_internal(p, t->name) && object_store_is_not(p, t) &&
                   plan_condition(p, t->version)
               ? t
               : NULL;
}

/* The request's settings as they are kept, in the plan's arena; NULL with the reason set. */
static struct view_config *read_configs(struct plan *p)
{
    const struct request *r = p->r;
    if (r->topic.config_n > CONFIG_NAMES_MAX) {
        outcome_set(p->out, ERR_INVALID, "config.invalid", "more than %d settings",
                    CONFIG_NAMES_MAX);
        return NULL;
    }
    struct view_config *list =
        arena_zalloc(&p->arena, r->topic.config_n + ADOPTION_CONFIGS, sizeof *list);
    for (size_t i = 0; i < r->topic.config_n; i++) {
        struct err err = {0};
        if (config_read(&r->topic.config[i], &p->arena, &list[i], &err) != 0) {
            outcome_set(p->out, ERR_INVALID, "config.invalid", "%s", err.msg);
            return NULL;
        }
        if (list[i].value.p && slice_eq_str(list[i].name, CONFIG_DECOMPRESSED) &&
            !plan_needs(p, FEATURE_DECOMPRESSED_LIMIT))
            return NULL;
        for (size_t k = 0; k < i; k++)
            if (slice_eq(list[k].name, list[i].name)) {
                outcome_set(p->out, ERR_INVALID, "config.invalid", "%.*s is given twice",
                            SLICE_FMT(list[i].name));
                return NULL;
            }
    }
    return list;
}

/* min.insync.replicas as the request would have it. `t` is NULL for a new topic. */
static int32_t min_insync_of(const struct request *r, const struct view_config *config,
                             const struct view_topic *t)
{
    int32_t unstated = t ? min_insync_unstated(t) : 1;
    for (size_t i = 0; i < r->topic.config_n; i++) {
        if (!slice_eq_str(config[i].name, "min.insync.replicas"))
            continue;
        return config[i].value.p ? (int32_t)slice_to_int(config[i].value, INT32_MAX) : unstated;
    }
    return t && !r->topic.replace_configs ? t->min_insync_replicas : unstated;
}

static bool check_min_insync(struct plan *p, const struct view_config *config,
                             const struct view_topic *t, int32_t replicas)
{
    int32_t asked = min_insync_of(p->r, config, t);
    if (asked <= replicas || (t && asked == t->min_insync_replicas))
        return true;
    outcome_set(p->out, ERR_INVALID, "config.invalid",
                "min.insync.replicas=%d, but the topic has %d replica%s", asked, replicas,
                replicas == 1 ? "" : "s");
    return false;
}

static void put_config(struct plan *p, struct slice id, const struct view_config *config)
{
    struct row r = config_row(id, config->name, config->value);
    if (config->value.p)
        facts_put_any(&p->facts, &r);
    else
        facts_delete_any(&p->facts, &r);
}

/* Can the new partitions from `from` on be placed, or are they where the request has them? */
static bool placeable(struct plan *p, int32_t from, int32_t replicas)
{
    const struct request *r = p->r;
    char why[160];
    if (r->topic.assignments_n) {
        if (topic_placed_ok(p, from, r->topic.partitions, replicas, why))
            return true;
        outcome_set(p->out, ERR_INVALID, "assignment.invalid", "%s", why);
        return false;
    }
    if (topic_replicas_ok(p, replicas, why))
        return true;
    outcome_set(p->out, ERR_INVALID, "replicas.too-many", "%s", why);
    return false;
}

static bool check_new_topic(struct plan *p, bool is_linked)
{
    const struct request *r = p->r;
    struct result *out = p->out;
    char why[128];
    if (!plan_name_ok(r->name, why)) {
        outcome_set(out, ERR_INVALID, "name.invalid", "%s", why);
        return false;
    }
    if (view_topic_live(p->v, r->name)) {
        outcome_set(out, ERR_CONFLICT, "topic.exists", "the topic %.*s exists", SLICE_FMT(r->name));
        return false;
    }
    struct slice other = topic_collision(p, r->name);
    const char *kept = soft_delete_says(p, other);
    if (kept) {
        outcome_set(out, ERR_CONFLICT, "topic.exists", "%s", kept);
        return false;
    }
    if (other.p) {
        const struct view_topic *t = view_topic_live(p->v, other);
        outcome_set(out, ERR_CONFLICT, "name.collision",
                    "%.*s differs from the topic %.*s only in '.' and '_'%s", SLICE_FMT(r->name),
                    SLICE_FMT(other),
                    t && view_is_quarantine(t)
                        ? ", so the name is reserved: " QUARANTINE_RENAME_ADVICE
                        : "");
        return false;
    }
    const char *reserved = reserved_name_reason(p, r->name);
    if (reserved && !quarantine_returns(p->v, r->name)) {
        outcome_set(out, ERR_DENIED, "topic.governed", "%s", reserved);
        return false;
    }
    if (!is_linked && !quarantine_returns(p->v, r->name) &&
        !prefix_allows_topic(p, r->name, SLICE_NULL))
        return false;
    if (!is_linked && !view_name_ungoverned(p->v, r->name) && !view_adopting(p->v, r->name) &&
        !quarantine_returns(p->v, r->name)) {
        outcome_set(out, ERR_DENIED, "topic.governed", "%.*s is in a governed namespace: %s",
                    SLICE_FMT(r->name), policy_advice(r->name));
        return false;
    }
    if (r->topic.partitions < 1 || r->topic.partitions > CATALOGUE_TOPIC_PARTITIONS_MAX) {
        outcome_set(out, ERR_INVALID, "partitions.invalid", "%d partitions: 1 to %d are possible",
                    r->topic.partitions, CATALOGUE_TOPIC_PARTITIONS_MAX);
        return false;
    }
    if (r->topic.replicas < 1) {
        outcome_set(out, ERR_INVALID, "replication.invalid", "%d replicas: at least 1 is needed",
                    r->topic.replicas);
        return false;
    }
    if (!placeable(p, 0, r->topic.replicas))
        return false;
    if (p->v->topics_all_n >= CATALOGUE_TOPICS_MAX) {
        outcome_set(out, ERR_LIMIT, "limit.topics", "more than %d topics", CATALOGUE_TOPICS_MAX);
        return false;
    }
    return true;
}

/* `"pointer":..,"old":..,"new":..` for a number. */
static struct slice number_field(struct plan *p, const char *pointer, const char *old, int64_t now)
{
    return slice_str(arena_printf(&p->arena, "{\"pointer\":\"%s\",\"old\":%s,\"new\":%lld}",
                                  pointer, old, (long long)now));
}

static void put_new_topic(struct plan *p, struct slice name, int32_t replicas,
                          const struct view_config *config, size_t config_n)
{
    const struct request *r = p->r;
    plan_set_topic_id(p, topic_new_id(p, name));
    p->out->topic_id = p->topic_id;
    plan_note_policies_checked(p); /* that the name is ungoverned follows from them */
    struct row t = row_new(TABLE_TOPIC);
    t.cell[TOPIC_NAME].b = name;
    t.cell[TOPIC_ID].b = arena_copy(&p->arena, slice_of(p->topic_id.bytes, 16));
    t.cell[TOPIC_VERSION].i = topic_first_version(p, name);
    t.cell[TOPIC_CREATED].i = t.cell[TOPIC_UPDATED].i = r->now_ms;
    if (quarantine_returns(p->v, name))
        t.cell[TOPIC_SCHEMA_ID].i = VIEW_QUARANTINE_SCHEMA_ID;
    facts_put(&p->facts, &t, 0);
    topic_put_claim(p, name);
    internal_mark_topic(p, name, t.cell[TOPIC_ID].b);
    topic_put_partitions(p, t.cell[TOPIC_ID].b, NULL, r->topic.partitions, replicas);
    if (r->topic.leaves_replicas && replicas < DEFAULT_REPLICAS)
        growth_record_choice(p, p->topic_id, false);
    for (size_t i = 0; i < config_n; i++)
        if (config[i].value.p)
            put_config(p, t.cell[TOPIC_ID].b, &config[i]);
    plan_change_fields(p, "create", DOCUMENT_TOPIC, name,
                       number_field(p, "/partitions", "null", r->topic.partitions));
}

/* Decides on the request as it is completed for an internal topic of an application. */
static void decide_completed(struct plan *p, const struct view_topic *t,
                             void (*decide)(struct plan *p))
{
    const struct request *asked = p->r;
    struct request completed;
    if (!internal_complete_request(p, t, &completed))
        return;
    plan_substitute_request(p, &completed);
    decide(p);
    plan_substitute_request(p, asked);
}

static void create_topic(struct plan *p)
{
    struct view_config *config = check_new_topic(p, false) ? read_configs(p) : NULL;
    size_t config_n = p->r->topic.config_n;
    if (!config || !check_min_insync(p, config, NULL, p->r->topic.replicas) ||
        !tiering_check_settings(p, NULL, config) || adoption_at_creation(p, config, &config_n) ||
        !personal_allows_creation(p, p->r->name))
        return;
    put_new_topic(p, p->r->name, p->r->topic.replicas, config, config_n);
    struct view_config mark = compaction_mark(p, NULL, config);
    if (mark.name.p)
        put_config(p, arena_copy(&p->arena, slice_of(p->topic_id.bytes, 16)), &mark);
}

void decide_topic_create(struct plan *p)
{
    plan_set_action(p, "topic.create");
    if (p->r->topic.partitions == REQUEST_QUARANTINE) {
        decide_quarantine(p);
        return;
    }
    if (decide_ladder(p))
        return;
    if (view_topic_live(p->v, p->r->name))
        (void)check_new_topic(p, false);
    else
        decide_completed(p, NULL, create_topic);
}

void decide_topic_delete(struct plan *p)
{
    plan_set_action(p, "topic.delete");
    const struct view_topic *t = ungoverned(p, "writ delete topic NAME");
    if (t && consent_for_loss(p, t->name))
        outcome_set(p->out, ERR_DENIED, "topic.governed",
                    "a policy requires a second person's approval to delete %.*s: use writ delete "
                    "topic %.*s",
                    SLICE_FMT(t->name), SLICE_FMT(t->name));
    else if (t && quarantine_is_free(p, t))
        plan_topic_delete(p, -1, t, false);
}

void decide_partitions_add(struct plan *p)
{
    const struct request *r = p->r;
    plan_set_action(p, "partitions.add");
    const struct view_topic *t = ungoverned(p, "writ apply -f FILE");
    if (!t || !ladder_is_not(p, t) || !link_allows_change(p, t, "partition count"))
        return;
    if (r->topic.partitions <= t->partitions_n ||
        r->topic.partitions > CATALOGUE_TOPIC_PARTITIONS_MAX) {
        outcome_set(p->out, ERR_INVALID, "partitions.invalid",
                    "the topic has %d partitions: the new count %d must be larger, and at most %d",
                    t->partitions_n, r->topic.partitions, CATALOGUE_TOPIC_PARTITIONS_MAX);
        return;
    }
    int32_t replicas = partition_replicas_wanted(&t->partition[0]);
    if (!placeable(p, t->partitions_n, replicas) || !keys_allow_partitions(p, t))
        return;
    struct row row = topic_row_of(p, t);
    facts_put(&p->facts, &row, leaf_of(t)->rev);
    topic_put_partitions(p, row.cell[TOPIC_ID].b, t, r->topic.partitions, replicas);
    plan_set_topic_id(p, t->id);
    char old[16];
    snprintf(old, sizeof old, "%d", t->partitions_n);
    plan_change_fields(p, "update", DOCUMENT_TOPIC, t->name,
                       number_field(p, "/partitions", old, r->topic.partitions));
}

static const struct view_config *config_of(const struct view_topic *t, struct slice name)
{
    for (size_t i = 0; i < t->config_n; i++)
        if (slice_eq(t->config[i].name, name))
            return &t->config[i];
    return NULL;
}

static void put_text(struct json_writer *w, const struct view_config *config)
{
    if (config && config->value.p)
        json_put_string(w, config->value);
    else
        json_put_null(w);
}

/* One setting, if it differs; adds to the list of changed fields. */
static void change_config(struct plan *p, const struct view_topic *t, const struct view_config *now,
                          struct bytes *fields)
{
    const struct view_config *old = config_of(t, now->name);
    if (now->value.p == NULL ? !old : old && slice_eq(old->value, now->value))
        return;
    put_config(p, slice_of(t->id.bytes, sizeof t->id.bytes), now);
    struct json_writer w;
    if (fields->n)
        bytes_add_str(fields, ",");
    json_writer_init(&w, fields);
    json_begin_object(&w);
    json_name(&w, "pointer");
    json_put_cstr(&w, arena_printf(&p->arena, "/configs/%.*s", SLICE_FMT(now->name)));
    json_name(&w, "old");
    put_text(&w, old);
    json_name(&w, "new");
    put_text(&w, now);
    json_end_object(&w);
}

/* It was made when there were fewer nodes, and has got more replicas since (placement): that two
 * are in sync is required when all are. */
static void groups_require_two(struct plan *p, const struct view_topic *t)
{
    struct view_config config = {SLICE_LIT("min.insync.replicas"), SLICE_LIT("2")};
    bool in_sync = t->min_insync_wanted < 2;
    for (int32_t i = 0; i < t->partitions_n; i++)
        in_sync &= t->partition[i].target_n == 0 && t->partition[i].isr_n >= GROUPS_REPLICAS;
    p->out->topic_id = t->id;
    plan_set_topic_id(p, t->id);
    if (!in_sync)
        return;
    struct bytes fields = {0};
    plan_set_action(p, "config.set");
    change_config(p, t, &config, &fields);
    struct row row = topic_row_of(p, t);
    facts_put(&p->facts, &row, leaf_of(t)->rev);
    placing_topic(p, t, 2, 0);
    plan_change_fields(p, "update", DOCUMENT_TOPIC, t->name, bytes_slice(&fields));
    bytes_free(&fields);
}

/* What groups have read must outlive a node: as many replicas as there are nodes, up to three, also
 * where one of them does not serve right now. */
void decide_groups_topic(struct plan *p)
{
    const struct request *r = p->r;
    struct slice name = SLICE_LIT(VIEW_GROUPS_TOPIC);
    struct view_config config[] = {
        {SLICE_LIT("retention.ms"), SLICE_LIT("-1")},
        {SLICE_LIT("segment.bytes"), SLICE_LIT(GROUPS_SEGMENT_BYTES)},
        {SLICE_LIT("min.insync.replicas"), SLICE_LIT("2")},
    };
    const struct view_topic *t = view_topic_live(p->v, name);
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    plan_set_action(p, "topic.create");
    if (t) {
        groups_require_two(p, t);
        return;
    }
    if (r->topic.partitions < 1 || r->topic.partitions > CATALOGUE_TOPIC_PARTITIONS_MAX) {
        outcome_set(p->out, ERR_INVALID, "partitions.invalid",
                    "%d partitions: 1 to %d are possible", r->topic.partitions,
                    CATALOGUE_TOPIC_PARTITIONS_MAX);
        return;
    }
    if (serving == 0) {
        outcome_set(p->out, ERR_UNAVAILABLE, "nodes.none", "no node is available: try again");
        return;
    }
    if (nodes > GROUPS_REPLICAS)
        nodes = GROUPS_REPLICAS;
    /* With fewer than three, one that is away would stop all groups. */
    put_new_topic(p, name, nodes, config, sizeof config / sizeof config[0] - (nodes < 3));
}

static bool shortens(int64_t old, int64_t now)
{
    return now >= 0 && (old < 0 || now < old);
}

/* The topic with the retention that it would have. */
static struct view_topic retention_after(const struct plan *p, const struct view_topic *t,
                                         const struct view_config *config)
{
    const struct request *r = p->r;
    struct view_topic now = *t;
    config_defaults(&now);
    for (size_t i = 0; i < t->config_n && !r->topic.replace_configs; i++)
        config_apply(&t->config[i], &now);
    for (size_t i = 0; i < r->topic.config_n; i++) {
        struct view_topic fresh;
        config_defaults(&fresh);
        if (config[i].value.p)
            config_apply(&config[i], &now);
        else if (slice_eq_str(config[i].name, "retention.ms"))
            now.retention_ms = fresh.retention_ms;
        else if (slice_eq_str(config[i].name, "retention.bytes"))
            now.retention_bytes = fresh.retention_bytes;
        else if (slice_eq_str(config[i].name, "cleanup.policy"))
            now.cleanup = fresh.cleanup;
        else if (slice_eq_str(config[i].name, "min.compaction.lag.ms"))
            now.compaction.min_lag_ms = fresh.compaction.min_lag_ms;
    }
    return now;
}

/* A link would undo the change, after compaction may have deleted records. */
static bool contradicts_link(struct plan *p, const struct view_topic *t,
                             const struct view_config *config)
{
    struct view_topic now = retention_after(p, t, config);
    return link_suspends_retention(t->link) && p->v->restore == RESTORE_NONE &&
           (now.retention_ms != t->retention_ms || now.retention_bytes != t->retention_bytes ||
            now.cleanup != t->cleanup || compaction_keeps_less(t, &now)) &&
           !link_allows_change(p, t, "retention and cleanup policy");
}

/* Would the topic keep less, where a policy asks for a second person? Kafka's clients cannot wait
 * for one. */
static bool cuts_alone(struct plan *p, const struct view_topic *t, const struct view_config *config)
{
    struct view_topic now = retention_after(p, t, config);
    if ((!shortens(t->retention_ms, now.retention_ms) &&
         !shortens(t->retention_bytes, now.retention_bytes) && !compaction_keeps_less(t, &now)) ||
        !consent_for_loss(p, t->name))
        return false;
    outcome_set(p->out, ERR_DENIED, "topic.governed",
                "a policy requires a second person's approval to reduce the retention of %.*s: "
                "apply a contract with that retention (writ apply) and have the change approved",
                SLICE_FMT(t->name));
    return true;
}

/* A longer retention.ms must neither lift a quarantine's limit nor seem to. */
static bool lifts_kept_limit(struct plan *p, const struct view_topic *t,
                             const struct view_config *config)
{
    int64_t limit_ms = view_is_quarantine(t) ? view_longest_retention_ms(p->v, t) : -1;
    int64_t wanted_ms = retention_after(p, t, config).retention_ms;
    if (limit_ms < 0 || (wanted_ms >= 0 && wanted_ms <= max_i64(limit_ms, t->retention_ms)))
        return false;
    outcome_set(p->out, ERR_DENIED, "topic.governed",
                "a Policy's retention.max or personal data limits the retention of %.*s: redrive "
                "its records in time",
                SLICE_FMT(t->name));
    return true;
}

static void set_configs(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_topic *t = ungoverned(p, "writ apply -f FILE");
    const struct view_config *config = t && ladder_is_not(p, t) ? read_configs(p) : NULL;
    if (!config || !check_min_insync(p, config, t, placing_replicas_of(p, t)) ||
        contradicts_link(p, t, config) || cuts_alone(p, t, config) ||
        lifts_kept_limit(p, t, config) || !compaction_may_begin(p, t, config) ||
        !tiering_check_settings(p, t, config))
        return;
    struct bytes fields = {0};
    struct view_config mark = compaction_mark(p, t, config);
    if (mark.name.p)
        change_config(p, t, &mark, &fields);
    for (size_t i = 0; i < r->topic.config_n; i++)
        change_config(p, t, &config[i], &fields);
    for (size_t i = 0; r->topic.replace_configs && i < t->config_n; i++) {
        bool named = slice_eq_str(t->config[i].name, CONFIG_COMPACTION); /* nobody sees it */
        for (size_t k = 0; k < r->topic.config_n; k++)
            named |= slice_eq(config[k].name, t->config[i].name);
        struct view_config gone = {.name = t->config[i].name};
        if (!named)
            change_config(p, t, &gone, &fields);
    }
    if (fields.n) {
        struct row row = topic_row_of(p, t);
        facts_put(&p->facts, &row, leaf_of(t)->rev);
        plan_set_topic_id(p, t->id);
        int32_t min_insync = min_insync_of(r, config, t);
        if (min_insync != t->min_insync_replicas)
            placing_topic(p, t, min_insync, 0);
        plan_change_fields(p, "update", DOCUMENT_TOPIC, t->name, bytes_slice(&fields));
    }
    bytes_free(&fields);
}

void decide_config_set(struct plan *p)
{
    const struct view_topic *t = view_topic_live(p->v, p->r->name);
    plan_set_action(p, "config.set");
    if (t)
        decide_completed(p, t, set_configs);
    else
        set_configs(p);
}

/* --- for links --- */

/* The source compacts the topic, so compaction is never held. */
static struct view_config linked_mark(struct plan *p, const struct view_topic *t,
                                      const struct view_config *config)
{
    bool compacts = retention_after(p, t, config).cleanup != CLEANUP_DELETE;
    return (struct view_config){SLICE_LIT(CONFIG_COMPACTION),
                                compacts ? SLICE_LIT("on") : SLICE_NULL};
}

void topic_create_linked(struct plan *p)
{
    const struct request *r = p->r;
    struct view_config *config = check_new_topic(p, true) ? read_configs(p) : NULL;
    if (!config || !check_min_insync(p, config, NULL, r->topic.replicas) ||
        !tiering_check_settings(p, NULL, config))
        return;
    config[r->topic.config_n] = linked_mark(p, &(struct view_topic){0}, config);
    put_new_topic(p, r->name, r->topic.replicas, config, r->topic.config_n + 1);
}

void topic_alter_linked(struct plan *p, const struct view_topic *t)
{
    const struct request_topic *asked = &p->r->topic;
    int32_t replicas = partition_replicas_wanted(&t->partition[0]);
    bool grows = asked->partitions > t->partitions_n;
    if (grows && !placeable(p, t->partitions_n, replicas))
        return;
    struct bytes fields = {0};
    struct row row = topic_row_of(p, t);
    if (grows) {
        topic_put_partitions(p, row.cell[TOPIC_ID].b, t, asked->partitions, replicas);
        bytes_add_slice(&fields, number_field(p, "/partitions",
                                              arena_printf(&p->arena, "%d", t->partitions_n),
                                              asked->partitions));
    }
    struct view_config *config = read_configs(p);
    if (config && tiering_check_settings(p, t, config)) {
        config[asked->config_n] = linked_mark(p, t, config);
        for (size_t i = 0; i <= asked->config_n; i++)
            if (!slice_eq_str(config[i].name, "min.insync.replicas"))
                change_config(p, t, &config[i], &fields);
    } else if (grows) { /* the next request reports the setting */
        p->out->code = ERR_OK;
        p->out->reason[0] = p->out->message[0] = 0;
    }
    if (fields.n) {
        facts_put(&p->facts, &row, leaf_of(t)->rev);
        plan_change_fields(p, "update", DOCUMENT_TOPIC, t->name, bytes_slice(&fields));
    }
    bytes_free(&fields);
}
