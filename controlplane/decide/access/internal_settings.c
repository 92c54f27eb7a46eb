/* An internal topic gets the durability that a contract of its name would get, and obeys the limits
 * of the Policies. A framework cannot react to a rejection, so a request is completed where that
 * loses nothing, and is rejected only if it asks for what a Policy forbids. */
#include "decide/access/plan_internal.h"

#include "base/minmax.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/config.h"
#include "catalogue/min_insync.h"
#include "catalogue/view_defaults.h"
#include "decide/placing.h"
#include "policy/frameworks.h"

enum { DURABLE_MIN_INSYNC = 2, SUPPLIED_SETTINGS = 2 };

struct completion {
    struct plan *p;
    const struct view_topic *old; /* NULL: it is new */
    struct policy limits;
    struct request *r;
    struct view_config *config; /* r->topic.config, with room for SUPPLIED_SETTINGS more */
};

static int64_t default_of(const struct completion *c, const char *path, int64_t otherwise)
{
    return defaults_number(c->p->policy, c->p->policies_n, c->r->name, path, otherwise);
}

/* The setting as the topic will state it; its value is NULL if the topic will not. */
static struct view_config stated(const struct completion *c, const char *name)
{
    struct view_config read = {0};
    for (size_t i = 0; i < c->r->topic.config_n; i++)
        if (slice_eq_str(c->config[i].name, name))
            return config_read(&c->config[i], &c->p->arena, &read, NULL) == 0 ? read : c->config[i];
    for (size_t i = 0; c->old && !c->r->topic.replace_configs && i < c->old->config_n; i++)
        if (slice_eq_str(c->old->config[i].name, name))
            return c->old->config[i];
    return read;
}

static void supply(struct completion *c, const char *name, int64_t value)
{
    size_t i = 0;
    if (stated(c, name).value.p)
        return;
    while (i < c->r->topic.config_n && !slice_eq_str(c->config[i].name, name))
        i++;
    c->r->topic.config_n += i == c->r->topic.config_n;
    c->config[i] = (struct view_config){
        slice_str(name), slice_str(arena_printf(&c->p->arena, "%lld", (long long)value))};
}

static struct view_topic settings_after(const struct completion *c)
{
    static const char *const names[] = {"cleanup.policy", "retention.ms", "min.insync.replicas",
                                        "max.message.bytes"};
    struct view_topic t = {0};
    config_defaults(&t);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct view_config config = stated(c, names[i]);
        if (config.value.p)
            config_apply(&config, &t);
    }
    return t;
}

static void supply_settings(struct completion *c, int32_t replicas)
{
    int64_t usual = replicas >= INTERNAL_DURABLE_REPLICAS ? DURABLE_MIN_INSYNC : 1;
    int64_t min_insync = max_i64(min_i64(default_of(c, "min_insync_replicas", usual), replicas),
                                 c->limits.min_insync_min);
    /* An existing topic that has never had the setting keeps the default. */
    bool is_needed = min_insync > 1 || min_insync != usual;
    if (is_needed && (!c->old || c->old->min_insync_wanted > 1))
        supply(c, "min.insync.replicas", min_insync);
    int64_t most_ms = c->limits.retention_max_ms;
    if (most_ms >= 0 && settings_after(c).retention_ms > most_ms &&
        (!c->old || c->old->retention_ms <= most_ms))
        supply(c, "retention.ms", most_ms);
}

/* INT64_MAX: for ever. */
static int64_t kept_ms(const struct view_topic *t)
{
    return t->cleanup == CLEANUP_COMPACT || t->retention_ms < 0 ? INT64_MAX : t->retention_ms;
}

/* What a Policy forbids, or NULL. An existing topic may keep what it has. */
static const char *forbidden_setting(const struct completion *c)
{
    const struct view_topic now = settings_after(c), *old = c->old;
    const struct policy *limits = &c->limits;
    struct arena *a = &c->p->arena;
    int32_t min_insync = now.min_insync_replicas;
    if (old && !stated(c, "min.insync.replicas").value.p)
        min_insync = min_insync_unstated(old);
    if (min_insync < limits->min_insync_min && (!old || min_insync < old->min_insync_replicas))
        return arena_printf(a, "min.insync.replicas must be at least %d", limits->min_insync_min);
    if (limits->retention_max_ms >= 0 && kept_ms(&now) > limits->retention_max_ms &&
        (!old || kept_ms(&now) > kept_ms(old)) &&
        !frameworks_trims_topic(c->r->name, now.cleanup, now.retention_ms))
        return arena_printf(
            a, "%sretention.ms must be from 0 to %lld",
            now.cleanup == CLEANUP_COMPACT ? "cleanup.policy must be compact,delete, and " : "",
            (long long)limits->retention_max_ms);
    int64_t batch_bytes = max_i64(config_batch_max_bytes(limits->record_limit_max_bytes),
                                  old ? old->max_message_bytes : 0);
    if (now.max_message_bytes > batch_bytes)
        return arena_printf(a, "max.message.bytes must be at most %lld", (long long)batch_bytes);
    if (!old && c->r->topic.replicas < limits->replicas_min)
        return arena_printf(a, "the assignment must have at least %d replicas",
                            limits->replicas_min);
    return NULL;
}

bool internal_complete_request(struct plan *p, const struct view_topic *t, struct request *out)
{
    *out = *p->r;
    size_t n = out->topic.config_n;
    if (view_internal_topic(p->v, out->name).team.n == 0 || n > CONFIG_NAMES_MAX)
        return true;
    struct completion c = {p, t, policy_resolve(p->policy, p->policies_n, out->name), out,
                           arena_zalloc(&p->arena, n + SUPPLIED_SETTINGS, sizeof *c.config)};
    for (size_t i = 0; i < n; i++)
        c.config[i] = out->topic.config[i];
    out->topic.config = c.config;
    plan_note_policies_checked(p);
    if (!t && out->topic.assignments_n == 0 && out->topic.replicas > 0) {
        out->topic.replicas = view_replicas_for(p->v, out->name, out->topic.replicas);
        out->topic.leaves_replicas = default_of(&c, "replicas", 0) == 0;
    }
    supply_settings(&c, t ? placing_replicas_of(p, t) : out->topic.replicas);
    const char *why = forbidden_setting(&c);
    if (why)
        outcome_set(p->out, ERR_DENIED, "topic.governed",
                    "a Policy limits %.*s: %s; change the application's settings, or ask an "
                    "administrator for a Policy with another limit for this prefix",
                    SLICE_FMT(out->name), why);
    return why == NULL;
}
