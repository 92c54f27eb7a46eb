#include "decide/tier/tier.h"

#include "base/codec.h"
#include "catalogue/config.h"
#include "catalogue/tier/tier_rows.h"
#include "decide/decisions.h"
#include "decide/placing.h"

#include <inttypes.h>

#define NO_STORE                                                                                   \
    "the cluster has no object store: set tier-store on every node and restart the nodes first"
#define NOT_COMPACTED "a compacted topic cannot use tiered storage"
#define STILL_TIERED                                                                               \
    "the topic has records in the object store, which cannot be compacted: turn tiering off and "  \
    "wait until retention has deleted them, or use a new topic"

static bool exceeds(int64_t local, int64_t total)
{
    return total >= 0 && local > total;
}

static bool lacks_store(const struct plan *p, const struct view_topic *old)
{
    return p->c->lacks_tier_store && !p->v->tier_store_id && !(old && old->tiering.on);
}

/* Records what a change of an existing topic depends on and leaves behind. */
static void put_change(struct plan *p, const struct view_topic *old, bool on, bool compacts)
{
    if (!old || !old->tiering.on || on)
        return;
    placing_state(p, old, TOPIC_STATE_WAS_TIERED, "");
    /* A leader may commit a first row between a large decision and its entry. */
    for (int32_t i = 0; compacts && i < old->partitions_n; i++) {
        struct row r = tier_row(old, i, NULL, plan_level(p), &p->arena);
        facts_check(&p->facts, &r, 0);
    }
}

/* --- contracts --- */

static void check_limits(struct plan *p, int index, const struct contract *k)
{
    char total[TIME_TEXT_SIZE];
    duration_text(k->retention.time_ms, total);
    if (exceeds(k->retention.local_ms, k->retention.time_ms))
        plan_violation(p, index, VIOLATION_TIERING_LOCAL_EXCEEDS_TOTAL, "/retention/local",
                       "must be at most retention.time (%s), which includes the object store",
                       total);
    size_text(k->retention.size_bytes, total);
    if (exceeds(k->retention.local_bytes, k->retention.size_bytes))
        plan_violation(p, index, VIOLATION_TIERING_LOCAL_EXCEEDS_TOTAL, "/retention/local_bytes",
                       "must be at most retention.bytes (%s), which includes the object store",
                       total);
}

static void tell_on(struct plan *p, const struct contract *k)
{
    char time[TIME_TEXT_SIZE], size[TIME_TEXT_SIZE];
    bool by_time = k->retention.local_ms > 0, by_size = k->retention.local_bytes > 0;
    duration_text(k->retention.local_ms, time);
    size_text(k->retention.local_bytes, size);
    plan_impact(p, IMPACT_TIERING_ON, DOCUMENT_TOPIC, k->name, -1,
                "records are uploaded to the object store; those beyond the latest %s%s%s%s leave "
                "the nodes' disks and can be read only while the store is available",
                by_time ? time : "", by_time && by_size ? " or " : "", by_size ? size : "",
                by_size ? " of a partition" : "");
}

static void tell_off(struct plan *p, const struct contract *k)
{
    plan_impact(p, IMPACT_TIERING_OFF, DOCUMENT_TOPIC, k->name, -1,
                "uploads stop, so disk usage grows until the nodes hold the whole retention; "
                "uploaded records stay readable until they expire");
}

enum { DERIVED_QUARANTINE, DERIVED_RETRY, DERIVED_DEAD_LETTERS, DERIVED_OBJECTS, DERIVED_KINDS };

/* One bit for each kind of topic that the contract brings with it. Dead letters count only with
 * retry, because every topic has them by default, whether or not it is a queue. */
static unsigned derived_topics(const struct contract *k)
{
    bool has_dead_letters = contract_has_dead_letters(k) && k->retry.n > 0;
    return (k->mode == MODE_QUARANTINE ? 1U << DERIVED_QUARANTINE : 0) |
           (k->retry.n > 0 ? 1U << DERIVED_RETRY : 0) |
           (has_dead_letters ? 1U << DERIVED_DEAD_LETTERS : 0) |
           (attachments_are_stored(k) ? 1U << DERIVED_OBJECTS : 0);
}

static void tell_local(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    static const char *const names[DERIVED_KINDS] = {"quarantine", "retry topics",
                                                     "dead-letter topics", "attachments"};
    unsigned told = old && old->tiering.on && old->contract ? derived_topics(old->contract) : 0;
    unsigned kinds = derived_topics(k) & ~told;
    const char *list = "";
    for (unsigned i = 0; i < DERIVED_KINDS; i++)
        if (kinds >> i & 1)
            list = arena_printf(&p->arena, "%s%s%s", list, *list ? ", " : "", names[i]);
    if (kinds)
        plan_impact(p, IMPACT_TIERING_STAYS_LOCAL, DOCUMENT_TOPIC, k->name, -1,
                    "only the topic itself is tiered; these stay on the nodes' disks for their "
                    "whole retention: %s",
                    list);
}

void tiering_check_contract(struct plan *p, int index, const struct contract *k,
                            const struct view_topic *old)
{
    bool on = contract_is_tiered(k), compacts = k->retention.cleanup != CLEANUP_DELETE;
    const char *field = k->retention.local_ms > 0 ? "/retention/local" : "/retention/local_bytes";
    if (on && compacts)
        plan_violation(p, index, VIOLATION_TIERING_COMPACTED, field, NOT_COMPACTED);
    else if (compacts && old && old->tier)
        plan_violation(p, index, VIOLATION_TIERING_COMPACTED, "/retention/cleanup", STILL_TIERED);
    else if (on && lacks_store(p, old))
        plan_violation(p, index, VIOLATION_TIERING_NO_STORE, field, NO_STORE);
    check_limits(p, index, k);
    put_change(p, old, on, compacts);
    if (on != (old && old->tiering.on))
        (on ? tell_on : tell_off)(p, k);
    if (on)
        tell_local(p, k, old);
}

/* --- Kafka's settings --- */

/* The settings that the topic would have, before config_settle_tiering. */
static struct view_topic settings_after(struct plan *p, const struct view_topic *old,
                                        const struct view_config *config)
{
    const struct request_topic *asked = &p->r->topic;
    size_t kept = old && !asked->replace_configs ? old->config_n : 0;
    struct view_config *all = arena_zalloc(&p->arena, kept + asked->config_n + 1, sizeof *all);
    struct view_topic now = {.kind = old ? old->kind : TOPIC_PLAIN, .config = all};
    for (size_t i = 0; i < kept; i++) {
        bool named = false;
        for (size_t k = 0; k < asked->config_n; k++)
            named |= slice_eq(config[k].name, old->config[i].name);
        if (!named)
            all[now.config_n++] = old->config[i];
    }
    for (size_t i = 0; i < asked->config_n; i++)
        if (config[i].value.p)
            all[now.config_n++] = config[i];
    config_defaults(&now);
    for (size_t i = 0; i < now.config_n; i++)
        config_apply(&all[i], &now);
    return now;
}

/* In Kafka, a local limit of -1 is unlimited, and -2 is the total. */
static const char *limit_obstacle(struct plan *p, const char *unit, int64_t local, int64_t total)
{
    if (!exceeds(local == -1 ? INT64_MAX : local, total))
        return NULL;
    return arena_printf(&p->arena,
                        "local.retention.%s=%" PRId64 " exceeds retention.%s=%" PRId64
                        ", which includes the object store",
                        unit, local, unit, total);
}

static const char *settings_obstacle(struct plan *p, const struct view_topic *old,
                                     const struct view_topic *now)
{
    bool compacts = now->cleanup != CLEANUP_DELETE;
    if (!now->tiering.on)
        return compacts && old && old->tier ? STILL_TIERED : NULL;
    if (now->kind != TOPIC_PLAIN)
        return "quarantine, retry and dead-letter topics cannot use tiered storage";
    if (compacts)
        return NOT_COMPACTED ": remote.storage.enable=true needs cleanup.policy=delete";
    const char *why = limit_obstacle(p, "ms", now->tiering.local_ms, now->retention_ms);
    return why ? why : limit_obstacle(p, "bytes", now->tiering.local_bytes, now->retention_bytes);
}

bool tiering_check_settings(struct plan *p, const struct view_topic *old,
                            const struct view_config *config)
{
    struct view_topic now = settings_after(p, old, config);
    const char *why = settings_obstacle(p, old, &now);
    config_settle_tiering(&now);
    if (!why && now.tiering.on && lacks_store(p, old))
        why = "remote.storage.enable=true, but " NO_STORE;
    if (why)
        outcome_set(p->out, ERR_INVALID, "config.invalid", "%s", why);
    else
        put_change(p, old, now.tiering.on, now.cleanup != CLEANUP_DELETE);
    return !why;
}
