#include "decide/plan_steps.h"

#include "catalogue/access/team_quotas.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/config.h"
#include "catalogue/groups/view_groups.h"
#include "decide/access/team_shares.h"
#include "decide/decisions.h"
#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/record_counts.h"
#include "decide/soft_delete.h"
#include "policy/delivery/dead_letters.h"

#include <inttypes.h>

enum {
    LADDER_GROUPS_MAX = 100, /* per topic */
    BATCH_BYTES = 1 << 20,   /* clients' default batch size limit */
    HEADERS_BYTES = 64 << 10,
    SETTINGS_N = 5,
};

/* ---- existing retry topics ---- */

/* The next topic whose name has the form of a retry topic of this topic. Soft-deleted topics
 * sort after all others, and are few. */
static const struct view_topic *next_named(struct plan *p, struct slice topic, bool kept,
                                           size_t *at)
{
    size_t end = kept ? p->v->topics_all_n : p->v->topics_n;
    if (*at == 0)
        *at = kept ? p->v->topics_n : view_topic_find(p->v, topic);
    while (*at < end) {
        const struct view_topic *t = view_topic_at(p->v, (*at)++);
        struct ladder_name l = t->parent;
        if (!kept &&
            (!slice_starts(t->name, topic) || (t->name.n > topic.n && t->name.p[topic.n] > '.')))
            break;
        if ((view_is_ladder(t) || ladder_name_parse(view_topic_name(t), &l)) &&
            slice_eq(l.topic, topic))
            return t;
    }
    return NULL;
}

const struct view_topic *ladder_next(struct plan *p, const struct view_topic *t, size_t *at)
{
    const struct view_topic *next = NULL;
    while (t->contract && (next = next_named(p, view_topic_name(t), t->kept_until_ms > 0, at)))
        if (view_is_ladder(next))
            break;
    return next;
}

/* ---- settings derived from the contract ---- */

/* Once a record becomes readable, it is retained for as long as it would be in the parent topic. */
static int64_t retention_of(const struct contract *k, int64_t delay_ms)
{
    int64_t ms = k->retention.time_ms;
    return ms < 0 || ms > INT64_MAX - delay_ms ? -1 : ms + delay_ms;
}

static struct view_config number(struct plan *p, const char *name, int64_t value)
{
    return (struct view_config){slice_str(name),
                                slice_str(arena_printf(&p->arena, "%" PRId64, value))};
}

static bool has_setting(const struct view_config *list, size_t n, const struct view_config *c)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq(list[i].name, c->name))
            return slice_eq(list[i].value, c->value);
    return false;
}

static const struct view_config append_time = {
    {(const uint8_t *)"message.timestamp.type", sizeof "message.timestamp.type" - 1},
    {(const uint8_t *)"LogAppendTime", sizeof "LogAppendTime" - 1}};

static void add_field(struct bytes *fields, const char *pointer, struct slice old, struct slice now)
{
    bytes_printf(fields, "%s{\"pointer\":\"%s\",\"old\":%.*s,\"new\":%.*s}", fields->n ? "," : "",
                 pointer, SLICE_FMT(old), SLICE_FMT(now));
}

/* Writes the settings that `old` (NULL for a new topic) lacks, and lists the changes in
 * `fields`. */
static void put_settings(struct plan *p, const struct contract *k, int64_t delay_ms,
                         struct slice id, const struct view_topic *old, struct bytes *fields)
{
    int64_t most = k->record_limit_bytes > BATCH_BYTES ? k->record_limit_bytes : BATCH_BYTES;
    if (old && old->max_message_bytes - HEADERS_BYTES > most) /* for those of earlier versions */
        most = old->max_message_bytes - HEADERS_BYTES;
    const struct view_config setting[SETTINGS_N] = {
        number(p, VIEW_LADDER_DELAY, delay_ms),
        number(p, "retention.ms", retention_of(k, delay_ms)),
        number(p, "min.insync.replicas", k->min_insync_replicas),
        number(p, "max.message.bytes", most + HEADERS_BYTES),
        append_time,
    };
    for (size_t i = 0; i < SETTINGS_N; i++) {
        if (old && has_setting(old->config, old->config_n, &setting[i]))
            continue;
        struct row r = config_row(id, setting[i].name, setting[i].value);
        facts_put_any(&p->facts, &r);
        if (!old)
            continue;
        const char *name =
            (const char *)setting[i].name.p; /* all numeric: the timestamp type never changes */
        add_field(fields, arena_printf(&p->arena, "/configs/%s", name),
                  number(p, name, config_own_number(old, name)).value, setting[i].value);
    }
}

static void guard_retention(struct plan *p, int index, const struct view_topic *t, int64_t now_ms)
{
    if (now_ms < 0 || (t->retention_ms >= 0 && now_ms >= t->retention_ms))
        return;
    if (!plan_may_have_records(p, t))
        return;
    plan_guard(p, index, GUARD_LOSES_RECORDS, "/retention/time",
               "a shorter retention may delete retry records: %s", plan_describe_records(p, t));
    consent_ask_second(p, t, "shorten the retention of the topic");
}

/* Matches the partitions and replicas of the parent topic, so that retried records are as
 * durable. A retry topic that the contract no longer has keeps its delay, for records that are
 * still pending. */
static void fit(struct plan *p, int index, const struct contract *k, const struct view_topic *t,
                int rung)
{
    struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
    const struct view_topic *of = view_topic_live(p->v, k->name);
    bool named = rung != LADDER_DEAD && (size_t)rung <= k->retry.n;
    int64_t delay_ms = named ? ladder_delay_ms(k, rung) : view_ladder_delay_ms(t);
    int32_t replicas = placing_replicas_of(p, t);
    struct bytes fields = {0};
    if (of && of->contract && k->retention.time_ms != of->contract->retention.time_ms)
        guard_retention(p, index, t, retention_of(k, delay_ms));
    put_settings(p, k, delay_ms, id, t, &fields);
    if (k->partitions > t->partitions_n) {
        topic_put_partitions(p, id, t, k->partitions, k->replicas);
        add_field(&fields, "/partitions", number(p, "", t->partitions_n).value,
                  number(p, "", k->partitions).value);
    }
    if (k->replicas != replicas)
        add_field(&fields, "/replicas", number(p, "", replicas).value,
                  number(p, "", k->replicas).value);
    if (k->replicas != replicas || k->min_insync_replicas != t->min_insync_replicas)
        placing_topic(p, t, k->min_insync_replicas, k->replicas != replicas ? k->replicas : 0);
    if (fields.n) {
        struct row row = topic_row_of(p, t);
        facts_put(&p->facts, &row, leaf_of(t)->rev);
        plan_change_fields(p, "update", DOCUMENT_TOPIC, t->name, bytes_slice(&fields));
    }
    bytes_free(&fields);
}

/* Reports the impact on the group when the number of delays in the contract changes. */
static void tell_rungs(struct plan *p, const struct contract *k, size_t before,
                       const struct view_topic *t, const struct ladder_name *l)
{
    char room[LADDER_NAME_SIZE];
    if ((size_t)l->rung > k->retry.n && (size_t)l->rung <= before)
        plan_impact(p, IMPACT_RETRY_RUNG_LEFT, DOCUMENT_TOPIC, t->name, -1,
                    "the contract no longer has this delay, but this topic keeps it and still "
                    "accepts records; delete it once the records that now wait in it or in earlier "
                    "retry topics have been read");
    struct ladder_name usual; /* a queue, which alone can have another name, needs no topics */
    if (l->rung == LADDER_DEAD && k->retry.n > before && ladder_name_parse(t->name, &usual) &&
        !view_ladder_topic(p->v, l, (int)before + 1))
        plan_impact(
            p, IMPACT_RETRY_RUNG_NEW, DOCUMENT_TOPIC, k->name, -1,
            "a group gets the new delays when it subscribes to their topics, starting with %.*s",
            SLICE_FMT(ladder_name_of(l, (int)before + 1, room)));
}

void plan_ladders(struct plan *p, int index, const struct contract *k)
{
    const struct view_topic *old = view_topic_live(p->v, k->name), *t;
    size_t before = old && old->contract ? old->contract->retry.n : 0, at = 0;
    while ((t = next_named(p, k->name, false, &at))) {
        if (view_is_ladder(t)) {
            fit(p, index, k, t, t->parent.rung);
            tell_rungs(p, k, before, t, &t->parent);
        } else if (k->retry.n > 0 && !plan_goes(p, DOCUMENT_TOPIC, t->name)) {
            plan_violation(p, index, VIOLATION_RETRY_TAKEN, "/retry",
                           "retry needs topic names such as %.*s, which is already in use: delete "
                           "that topic first",
                           SLICE_FMT(t->name));
        }
    }
}

bool ladder_is_named(struct plan *p, int index, struct slice name)
{
    const struct view_topic *t = view_topic_live(p->v, name);
    if (!t || !view_is_ladder(t))
        return false;
    plan_violation(p, index, VIOLATION_RETRY_TAKEN, "/name",
                   "%.*s is a retry or dead-letter topic of %.*s and cannot have a contract",
                   SLICE_FMT(name), SLICE_FMT(t->parent.topic));
    return true;
}

bool ladder_is_not(struct plan *p, const struct view_topic *t)
{
    if (!view_is_ladder(t))
        return true;
    outcome_set(p->out, ERR_DENIED, "topic.governed",
                "%.*s follows the contract of %.*s: use `writ apply -f FILE`", SLICE_FMT(t->name),
                SLICE_FMT(t->parent.topic));
    return false;
}

/* ---- creation at a group's request ---- */

static bool name_is_free(struct plan *p, struct slice name)
{
    struct slice other = name.p ? topic_collision(p, name) : SLICE_NULL;
    char why[128];
    if (!name.p)
        outcome_set(p->out, ERR_INVALID, "name.invalid",
                    "the group's name is too long: its retry topic names would exceed 249 bytes");
    else if (!plan_name_ok(name, why))
        outcome_set(p->out, ERR_INVALID, "name.invalid", "%s", why);
    else if (soft_delete_says(p, other))
        outcome_set(p->out, ERR_DENIED, "topic.governed", "%s", soft_delete_says(p, other));
    else if (other.p || view_topic_live(p->v, name))
        outcome_set(p->out, ERR_CONFLICT, "name.collision",
                    "the name %.*s is needed, but the topic %.*s uses it", SLICE_FMT(name),
                    SLICE_FMT(other.p ? other : name));
    else
        return true;
    return false;
}

/* The row TOPIC_STATE_RETRY_TEAM of the topics that this request creates; empty for no row. The
 * group's name counts only where it is plausible: for a principal of that team, and for an
 * administrator or a node, which act for others. */
static struct slice creating_team(struct plan *p, const struct ladder_name *l)
{
    char room[LADDER_NAME_SIZE];
    const struct request_topic *asked = &p->r->topic;
    bool has_worker = asked->partitions == REQUEST_DEAD_LETTERS_ONLY && asked->config_n == 1 &&
                      slice_eq_str(asked->config[0].name, RETRY_WORKER_SETTING);
    struct slice principal = has_worker ? asked->config[0].value : p->r->principal;
    struct slice named = view_retry_team(p->v, l, SLICE_NULL);
    bool is_consumer = has_worker || p->r->owner_checked || !p->v->access;

    /* A node adds a retry topic for the copies of dead letters, whose team is already known. */
    const struct view_topic *dead = view_ladder_topic(p->v, l, LADDER_DEAD);
    if (dead && !p->r->owner_checked && leaf_of(dead)->body->retry_team.n > 0)
        return leaf_of(dead)->body->retry_team;
    if (named.n && (!is_consumer || team_includes(p->v, named, principal) ||
                    view_group_webhook(p->v, ladder_group(l, room), l->topic)))
        return named;
    struct principal_teams teams = {.by_principal.seed = p->documents.seed};
    (void)principal_teams_follow(&teams, p->v);
    struct slice team = arena_copy(&p->arena, principal_teams_find(&teams, principal));
    principal_teams_free(&teams);
    return !team.n && is_consumer && p->v->access ? SLICE_LIT(TEAM_NONE) : team;
}

static bool make(struct plan *p, const struct contract *k, const struct ladder_name *l, int rung,
                 int32_t partitions, struct slice team)
{
    struct slice name = ladder_name_of(l, rung, arena_alloc(&p->arena, LADDER_NAME_SIZE));
    if (!name_is_free(p, name))
        return false;
    struct topic_id id = topic_new_id(p, name);
    struct row r = row_new(TABLE_TOPIC);
    struct bytes fields = {0};
    /* A backup may contain a retry topic that the contract no longer has; use the last delay. */
    int nearest = (size_t)rung < k->retry.n ? rung : (int)k->retry.n;
    r.cell[TOPIC_NAME].b = name;
    r.cell[TOPIC_ID].b = arena_copy(&p->arena, slice_of(id.bytes, sizeof id.bytes));
    r.cell[TOPIC_VERSION].i = topic_first_version(p, name);
    r.cell[TOPIC_SCHEMA_ID].i = VIEW_LADDER_SCHEMA_ID - rung;
    r.cell[TOPIC_CREATED].i = r.cell[TOPIC_UPDATED].i = p->r->now_ms;
    facts_put(&p->facts, &r, 0);
    topic_put_claim(p, name);
    topic_put_partitions(p, r.cell[TOPIC_ID].b, NULL, partitions, k->replicas);
    put_settings(p, k, nearest ? ladder_delay_ms(k, nearest) : 0, r.cell[TOPIC_ID].b, NULL, NULL);
    if (team.n) {
        struct row charged = topic_state_row(r.cell[TOPIC_ID].b, TOPIC_STATE_RETRY_TEAM, team);
        facts_put_any(&p->facts, &charged);
    }
    consent_leave_subjects(p, name, r.cell[TOPIC_ID].b);
    add_field(&fields, "/partitions", SLICE_LIT("null"), number(p, "", partitions).value);
    plan_change_fields(p, "create", DOCUMENT_TOPIC, name, bytes_slice(&fields));
    bytes_free(&fields);
    if (rung == l->rung) {
        p->out->topic_id = id;
        plan_set_topic_id(p, id);
    }
    return true;
}

/* Without `retry`, a group may have only one of its two topics. Exactly one of them counts. */
static bool stands_for_group(const struct plan *p, const struct view_topic *t)
{
    return t->kind == TOPIC_DEAD_LETTERS ||
           (t->parent.rung == 1 && !view_ladder_topic(p->v, &t->parent, LADDER_DEAD));
}

/* Is this group new? If so, *groups is the number of other groups that have retry topics. */
static bool is_first(struct plan *p, const struct view_topic *of, const struct ladder_name *l,
                     size_t *groups)
{
    size_t at = 0;
    *groups = 0;
    for (const struct view_topic *t; (t = ladder_next(p, of, &at));) {
        if (!view_is_ladder(t))
            continue;
        if (slice_eq(t->parent.group, l->group))
            return false;
        *groups += of->contract->retry.n ? t->kind == TOPIC_DEAD_LETTERS : stands_for_group(p, t);
    }
    return true;
}

static bool has_room(struct plan *p, const struct contract *k, size_t groups, size_t topics)
{
    char why[160];
    if (p->r->topic.assignments_n)
        outcome_set(p->out, ERR_INVALID, "assignment.invalid",
                    "retry topics are placed by the cluster");
    else if (groups >= LADDER_GROUPS_MAX)
        outcome_set(
            p->out, ERR_LIMIT, "topic.governed",
            "%d groups have retry topics of %.*s: delete those of a group that is no longer used",
            LADDER_GROUPS_MAX, SLICE_FMT(k->name));
    else if (p->v->topics_all_n + topics > CATALOGUE_TOPICS_MAX ||
             (size_t)p->v->partitions_n + topics * (size_t)k->partitions > CATALOGUE_PARTITIONS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.topics", "more than %d topics or %d partitions",
                    CATALOGUE_TOPICS_MAX, CATALOGUE_PARTITIONS_MAX);
    else if (!topic_replicas_ok(p, k->replicas, why))
        outcome_set(p->out, ERR_INVALID, "replicas.too-many", "%s", why);
    else
        return true;
    return false;
}

/* Queues have dead-letter topics beyond the limit, which must not use up the reserve. With `retry`,
 * they are the groups without a retry topic. Without it they cannot be told apart, so no team
 * counts for more than the limit. */
static bool may_use_group_reserve(struct plan *p, const struct view_topic *of, struct slice team,
                                  size_t groups)
{
    struct team_tally tally;
    size_t at = 0;
    if (groups < LADDER_GROUPS_MAX || !team.n)
        return false;
    team_tally_begin(&tally, p, LADDER_GROUPS_MAX);
    for (const struct view_topic *t; (t = ladder_next(p, of, &at));) {
        struct slice holder = view_charged_team(p->v, t);
        if ((of->contract->retry.n ? t->parent.rung == 1 : stands_for_group(p, t)) &&
            team_tally_held(&tally, holder) < LADDER_GROUPS_MAX)
            team_tally_add(&tally, holder, 1);
    }
    return team_tally_end(&tally, team, 1);
}

/* A new group gets all of its retry topics. Later it gets only those that it names, because a
 * retry topic added to the contract must not receive records before the group reads it. Without
 * `retry`, it always gets only those: many groups never read a retry topic. */
static void make_wanted(struct plan *p, const struct view_topic *of, const struct ladder_name *l)
{
    const struct contract *k = of->contract;
    size_t groups;
    bool is_new = is_first(p, of, l, &groups), all = is_new && k->retry.n > 0;
    int from = all ? LADDER_DEAD : l->rung, to = all ? (int)k->retry.n : l->rung;
    struct slice team = creating_team(p, l);
    bool is_limited =
        is_new && !may_use_group_reserve(p, of, view_retry_team(p->v, l, team), groups);
    bool good = has_room(p, k, is_limited ? groups : 0, (size_t)(to - from) + 1);
    for (int rung = from; good && rung <= to; rung++)
        good = make(p, k, l, rung, k->partitions, team);
}

/* A restore creates each topic with its saved settings. */
static bool is_restored(const struct plan *p)
{
    const struct request *r = p->r;
    return view_ladder_returns(p->v, r->name) && r->topic.partitions >= 1 &&
           r->topic.partitions <= CATALOGUE_TOPIC_PARTITIONS_MAX &&
           has_setting(r->topic.config, r->topic.config_n, &append_time);
}

/* Changes *l if another topic has taken the usual name. A group's own deleted topic keeps it. */
static void choose_dead_name(struct plan *p, struct ladder_name *l)
{
    struct slice other = topic_collision(p, p->r->name);
    const struct view_topic *holder = other.p ? view_topic_row(p->v, other) : NULL;
    struct slice fallback = dead_letters_fallback_name(l, arena_alloc(&p->arena, LADDER_NAME_SIZE));
    if (holder && fallback.p && !slice_eq(view_topic_name(holder), p->r->name))
        (void)derived_name_parse(fallback, l);
}

/* A queue retries in place, so it needs neither retry topics nor delays in the contract. */
static void make_dead_letters(struct plan *p)
{
    struct ladder_name l;
    bool is_dead = ladder_name_parse(p->r->name, &l) && l.rung == LADDER_DEAD;
    const struct view_topic *of = is_dead ? view_topic_live(p->v, l.topic) : NULL;
    plan_require_same_version(p);
    if (!of || !of->contract) {
        outcome_set(p->out, ERR_INVALID, "name.invalid",
                    "%.*s is not the dead-letter topic of a topic with a contract",
                    SLICE_FMT(p->r->name));
        return;
    }
    char group[LADDER_NAME_SIZE];
    const struct view_topic *t = view_dead_letters(p->v, l.topic, ladder_group(&l, group));
    if (t) { /* the leader of another partition was first */
        p->out->topic_id = t->id;
        plan_set_topic_id(p, t->id);
        return;
    }
    choose_dead_name(p, &l);
    /* A deleted one still has the name, and its grace period forbids destroying it. */
    t = view_topic_kept(p->v, ladder_name_of(&l, LADDER_DEAD, group));
    if (t && t->kind == TOPIC_DEAD_LETTERS) {
        soft_delete_undo(p, t);
        p->out->topic_id = t->id;
        plan_set_topic_id(p, t->id);
        return;
    }
    if (has_room(p, of->contract, 0, 1))
        make(p, of->contract, &l, LADDER_DEAD, of->contract->partitions, creating_team(p, &l));
}

bool decide_ladder(struct plan *p)
{
    struct view_resolved named = view_resolve(p->v, p->r->name);
    struct ladder_name l = named.parent;
    const struct view_topic *of = named.hands_back ? named.of : NULL;
    if (p->r->topic.partitions == REQUEST_DEAD_LETTERS_ONLY) {
        make_dead_letters(p);
        return true;
    }
    if (is_restored(p) && ladder_name_parse(p->r->name, &l)) {
        const struct contract *k = view_topic_live(p->v, l.topic)->contract;
        if (has_room(p, k, 0, 1))
            make(p, k, &l, l.rung, p->r->topic.partitions, SLICE_NULL);
        return true;
    }
    if (!of || view_topic_live(p->v, p->r->name))
        return false;
    if ((size_t)l.rung > of->contract->retry.n && !named.is_offered)
        outcome_set(p->out, ERR_DENIED, "topic.governed",
                    "the name is reserved for a retry topic of %.*s, whose contract has %zu delays",
                    SLICE_FMT(l.topic), of->contract->retry.n);
    else
        make_wanted(p, of, &l);
    plan_require_same_version(p); /* the topics are derived from the contract */
    return true;
}
