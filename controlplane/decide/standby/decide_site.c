/* The decisions about a site's role, and what the role forbids. */
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_rows.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/placing.h"
#include "decide/plan.h"
#include "decide/redrive/decide_resolved.h"
#include "decide/restore/restore.h"
#include "decide/restore/restoring.h"
#include "decide/standby/standby.h"

#include <inttypes.h>

enum {
    SWITCHOVER_MAX_MS = 24 * 3600 * 1000,
    /* A failover skips the IDs that the former primary may have assigned, or may still assign. */
    SCHEMA_IDS_SKIPPED = 100000,
    ERASURE_IDS_SKIPPED = 10000,
    PRODUCER_IDS_SKIPPED = 1 << 30,
};

static void reject(struct plan *p, const char *reason, const char *why)
{
    outcome_set(p->out, ERR_CONFLICT, reason, "this site has the role %s: %s",
                site_role_name(p->v->site.status.role), why);
}

/* `keeps_copy`: the copied state is still that of site.copied_version. */
static void put_status(struct plan *p, struct site_status status, bool keeps_copy)
{
    const struct site_status *old = &p->v->site.status;
    struct view_site site = keeps_copy ? p->v->site : (struct view_site){0};
    site.was_primary = site_role_leads(old->role) || site_has_handed_over(&p->v->site);
    site.status = status;
    site.version = 0;
    site.changed_ms = p->r->now_ms;
    struct row r = site_row(&site, plan_level(p), &p->arena);
    facts_put(&p->facts, &r, rows_rev(&p->c->rows, &r));
    checkpoint_follow_role(p, &status);
    const char *fields = arena_printf(
        &p->arena,
        "{\"pointer\":\"/site/role\",\"old\":\"%s\",\"new\":\"%s\"},"
        "{\"pointer\":\"/site/term\",\"old\":%" PRId64 ",\"new\":%" PRId64 "}",
        site_role_name(old->role), site_role_name(status.role), old->term, status.term);
    const struct view_document *link = view_site_link(p->v);
    plan_change_fields(p, "update", DOCUMENT_LINK, link ? link->name : SLICE_LIT(""),
                       slice_str(fields));
}

static struct site_status status_in(const struct plan *p, enum site_role role, int64_t terms)
{
    const struct site_status *old = &p->v->site.status;
    return (struct site_status){
        .role = role, .term = old->term + terms, .resynced_ms = old->resynced_ms};
}

/* --- commands. Each can be repeated while it is in progress. --- */

static void switch_over(struct plan *p)
{
    struct site_status s = p->v->site.status;
    int64_t timeout_ms = p->r->site.timeout_ms;
    if (timeout_ms <= 0 || timeout_ms > SWITCHOVER_MAX_MS) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the timeout must be between 1ms and 1d");
    } else if (s.role == SITE_DEPOSED) {
        reject(p, "site.role", "it must follow the new primary first (writ link resync)");
    } else if (s.role == SITE_TAKING_OVER) {
        reject(p, "site.role", "a failover is in progress");
    } else if (p->v->restore != RESTORE_NONE) {
        reject(p, "link.restoring", "a backup is being restored, which must end first");
    } else if (view_link_of(p->v, p->r->name).secret.n == 0) {
        reject(p, "link.no-secret", "its Link has no token yet (writ link secret)");
    } else if (s.role == SITE_PRIMARY || (s.role == SITE_STANDBY && !s.has_yielded)) {
        s.wants_to_lead = s.role == SITE_STANDBY;
        s.role = s.wants_to_lead ? SITE_STANDBY : SITE_PREPARING;
        s.until_ms = p->r->now_ms + timeout_ms;
        s.max_pause_ms = p->r->site.status.max_pause_ms;
        put_status(p, s, true);
    }
}

static void fail_over(struct plan *p)
{
    const struct site_status *s = &p->v->site.status;
    if (site_role_leads(s->role)) {
        reject(p, "site.role", "a failover is run at the site that is to become the primary");
        return;
    }
    if (s->role == SITE_TAKING_OVER)
        return;
    const char *loss = "records and changes that have not been copied from the other site are "
                       "missing afterwards, and their offsets are used again";
    bool is_behind = view_checkpoint(p->v)->state == CHECKPOINT_AWAITED;
    if (is_behind)
        loss = arena_printf(
            &p->arena, "%s; this site has not caught up, so old records can be missing too%s", loss,
            s->resynced_ms > 0 ? ", and transactional groups read all their input again" : "");
    loss = arena_printf(&p->arena, "%s; clients are kept out until writ restore --open", loss);
    plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_LINK, p->r->name, -1, "%s", loss);
    (void)plan_guard(p, -1, GUARD_LOSES_RECORDS, "", "%s", loss);
    /* The other site may already have taken the term that this one has offered. */
    put_status(p, status_in(p, SITE_TAKING_OVER, s->has_yielded ? 2 : 1), true);
}

static void resync(struct plan *p)
{
    const struct site_status *old = &p->v->site.status;
    struct site_status s = status_in(p, SITE_STANDBY, 0);
    if (old->role != SITE_DEPOSED && old->role != SITE_STANDBY) {
        reject(p, "site.role",
               "a resync is run at a standby, or at a former primary that has "
               "learned of its successor");
        return;
    }
    s.has_yielded = old->has_yielded;
    s.resynced_ms =
        max_i64(s.resynced_ms, p->r->site.saved_ms ? p->r->site.saved_ms : p->r->now_ms);
    plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_LINK, p->r->name, -1,
                "records and changes that the primary does not have are removed from this site");
    if (p->r->site.saved_ms == 0)
        (void)plan_guard(p, -1, GUARD_LOSES_RECORDS, "", "%s",
                         "the surplus is discarded; writ link resync --save keeps it");
    if (p->v->restore != RESTORE_NONE) { /* it can never finish here, and would pause the link */
        struct row ended = meta_row(META_KEY_RESTORING, RESTORE_NONE, SLICE_LIT(""));
        facts_put_any(&p->facts, &ended);
    }
    put_status(p, s, false);
}

/* --- steps --- */

static bool may_set(const struct site_status *old, const struct site_status *now)
{
    static const bool allowed[SITE_ROLES][SITE_ROLES] = {
        [SITE_PRIMARY] = {[SITE_PREPARING] = true},
        [SITE_PREPARING] = {[SITE_PRIMARY] = true, [SITE_DRAINING] = true},
        [SITE_DRAINING] = {[SITE_PRIMARY] = true, [SITE_PREPARING] = true, [SITE_FROZEN] = true},
        [SITE_FROZEN] = {[SITE_PRIMARY] = true,
                         [SITE_PREPARING] = true,
                         [SITE_DRAINING] = true,
                         [SITE_STANDBY] = true},
    };
    if (now->role >= SITE_ROLES || now->term < old->term || now->term > INT32_MAX)
        return false;
    if (old->role == SITE_STANDBY) /* an offer cannot be withdrawn */
        return now->role == SITE_STANDBY &&
               now->has_yielded == (old->has_yielded && now->term == old->term);
    return now->role == SITE_DEPOSED || (allowed[old->role][now->role] && now->term == old->term &&
                                         now->has_yielded == (now->role == SITE_STANDBY));
}

static void set_status(struct plan *p)
{
    struct site_status s = p->r->site.status;
    s.resynced_ms = p->v->site.status.resynced_ms;
    if (!may_set(&p->v->site.status, &s))
        reject(p, "site.role",
               arena_printf(&p->arena, "it cannot become %s in term %" PRId64,
                            site_role_name(s.role), s.term));
    else if (s.role == SITE_DRAINING && p->v->restore != RESTORE_NONE)
        reject(p, "link.restoring", "a backup is being restored, which must end first");
    else
        put_status(p, s, s.role == SITE_STANDBY);
}

/* --- becoming the primary --- */

static void skip_ids(struct plan *p, int64_t steps)
{
    int64_t producer_id = meta_number(p->c, meta_name(META_KEY_NEXT_PRODUCER_ID), 1);
    restoring_raise_producer_ids(p, producer_id + steps * PRODUCER_IDS_SKIPPED);
    erasure_raise_id(p, erasure_next_id(p) + steps * ERASURE_IDS_SKIPPED);
    restoring_skip_schema_ids(p, steps * SCHEMA_IDS_SKIPPED);
}

static struct slice end_key(const struct request_site_end *end)
{
    return slice_of(end, sizeof end->topic + sizeof end->partition);
}

static void lead_topic(struct placing *g, const struct view_topic *t, int64_t steps)
{
    struct plan *p = g->p;
    struct partition_state old, now;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        partition_load(&old, &t->partition[i]);
        now = old;
        now.leader_epoch +=
            (int32_t)min_i64(steps * SITE_EPOCH_JUMP, (INT32_MAX - old.partition_epoch) / 2);
        (void)placing_put(g, t, i, &old, &now);
        if (p->v->site.status.role != SITE_TAKING_OVER)
            continue;
        resolved_failed_over(p, t, i);
        history_failed_over(p, t, i, now.leader_epoch,
                            map_get(&p->site_ends, end_key(&(struct request_site_end){
                                                       .topic = t->id, .partition = i})));
    }
}

static void take_over(struct plan *p)
{
    const struct view_site *site = &p->v->site;
    const struct request_site *asked = &p->r->site;
    bool is_failover = site->status.role == SITE_TAKING_OVER;
    /* Without a copy of this term, the other site may have started from the same numbers. It has
     * made fewer steps, because its term was lower. */
    int64_t steps = site->copied_version > 0 ? 1 : site->status.term + 1;
    struct placing g;
    if (!is_failover && (!site_copies(site) || site->copied_version == 0)) {
        reject(p, "site.role", "only a standby with a copy can take over");
        return;
    }
    for (size_t i = 0; i < asked->ends_n; i++)
        if (asked->end[i].offset >= 0 && asked->end[i].offset < INT64_MAX)
            map_put(&p->site_ends, end_key(&asked->end[i]), (void *)&asked->end[i]);
    put_status(p, status_in(p, SITE_PRIMARY, is_failover ? 0 : 1), false);
    placing_open(&g, p);
    for (size_t i = 0; i < p->v->topics_all_n; i++)
        if (!view_topic_at(p->v, i)->is_retained)
            lead_topic(&g, view_topic_at(p->v, i), steps);
    placing_close(&g);
    /* A copy of a primary of release 0.7.0 may have removed the time of this site's own upgrade. */
    if (p->v->upgraded_ms == INT64_MAX && p->v->level > VIEW_LEVEL_LIVE)
        plan_put_upgraded(p, p->r->now_ms);
    if (is_failover) {
        skip_ids(p, steps);
        hold_after_failover(p);
    }
    plan_add_detail(p, ",\"copied_version\":%" PRIu64, site->copied_version);
}

static void put_note(struct plan *p, struct slice note)
{
    struct json_doc doc = {0};
    if (note.n > 0 && !slice_find(note, '\n') && json_parse(&doc, note, NULL, NULL) == 0)
        plan_add_detail(p, ",\"site\":%.*s", SLICE_FMT(note));
    json_free(&doc);
}

void decide_site(struct plan *p)
{
    static const struct {
        const char *name;
        void (*decide)(struct plan *p);
    } actions[SITE_ACTIONS] = {
        [SITE_SWITCHOVER] = {"site.switchover", switch_over},
        [SITE_FAILOVER] = {"site.failover", fail_over},
        [SITE_RESYNC] = {"site.resync", resync},
        [SITE_SET] = {"site.role", set_status},
        [SITE_TAKE_OVER] = {"site.take-over", take_over},
        [SITE_ADDRESSES] = {"site.addresses", decide_site_addresses},
    };
    const struct request *r = p->r;
    const struct view_document *link = view_site_link(p->v);
    bool is_command = r->site.action < SITE_SET;
    if (is_command && (!link || !slice_eq(link->name, r->name))) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found",
                    "there is no Link %.*s with source.kind writ", SLICE_FMT(r->name));
    } else if (r->site.version != p->v->site.version && (!is_command || r->site.version > 0)) {
        reject(p, "site.changed", "its state has changed meanwhile");
    } else if (plan_owner(p, -1, SLICE_NULL)) {
        plan_set_action(p, actions[r->site.action].name);
        actions[r->site.action].decide(p);
        put_note(p, r->site.data);
    }
}
