/* Promote, revert and resync. A command changes all the topics that it names, or none. */
#include "base/minmax.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/replica_growth.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/assign.h"
#include "decide/decisions.h"
#include "decide/links/links.h"
#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/record_counts.h"
#include "decide/soft_delete.h"
#include "policy/name_list.h"

enum { TIMEOUT_MAX_MS = 7 * 24 * 3600 * 1000, QUIET_MIN_MS = 1000 };

static void leave(struct plan *p, const struct view_topic *t)
{
    plan_change_fields(p, "unchanged", DOCUMENT_TOPIC, t->name, SLICE_LIT(""));
}

static void reject(struct plan *p, const struct view_topic *t, const char *why)
{
    plan_violation(p, -1, VIOLATION_LINK_STATE, "", "%.*s is %s: %s", SLICE_FMT(t->name),
                   link_state_name(t->link->status.state), why);
}

static const struct link_document *link_of(const struct plan *p)
{
    return &view_document_by_name(p->v, DOCUMENT_LINK, p->r->name)->document->link;
}

/* The supervisor may be deleting the ACLs of a denial, so it has to look at them again. */
static struct link_status status_after(const struct link_status *old, enum link_state state)
{
    struct link_status now = link_status_of(state);
    now.handover = old->handover;
    now.denial = old->denial == LINK_DENIAL_ABSENT ? LINK_DENIAL_ABSENT : LINK_DENIAL_POSSIBLE;
    return now;
}

static void start(struct plan *p, const struct view_topic *t, enum link_state state,
                  struct link_handover options)
{
    const struct link_status *old = &t->link->status;
    struct link_status now = status_after(old, state);
    now.handover = options;
    now.until_ms = p->r->now_ms + p->r->link.timeout_ms;
    if (old->state == state) /* the command is repeated */
        now.producer_id = old->producer_id;
    /* A repetition never shortens the timeout, except the long one of a promotion when idle. */
    if (old->state == state && (state == LINK_REVERTING || old->handover.quiet_ms == 0))
        now.until_ms = max_i64(now.until_ms, old->until_ms);
    link_put_status(p, t, now);
}

static void visit_webhooks(struct plan *p, const struct view_topic *t,
                           void (*visit)(struct plan *, const struct webhook *))
{
    size_t first = 0, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct webhook *w = &view_document_at(p->v, i)->document->webhook;
        if (slice_eq(w->topic, t->name))
            visit(p, w);
    }
}

/* --- promote and revert --- */

static bool accepts_loss(const struct request *r)
{
    return name_list_has_str(r->accept, plan_code_name(GUARD_LOSES_RECORDS));
}

static void promote_by_force(struct plan *p, const struct view_topic *t)
{
    bool was_promoted = t->link->status.state > LINK_PROMOTED;
    struct link_status now =
        status_after(&t->link->status, was_promoted ? LINK_PROMOTED : LINK_SEALED);
    now.is_forced = true;
    now.until_ms = p->r->now_ms + p->r->link.timeout_ms;
    plan_note_accepted(p, GUARD_LOSES_RECORDS);
    plan_impact(
        p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, t->name, -1,
        "records that only the source has are never copied, and the topic cannot be reverted");
    consent_ask_second(p, t, "force the promotion of");
    link_put_status(p, t, now);
}

/* Producers that move while they run can leave records at the source, so the way back merges. */
static void start_promotion(struct plan *p, const struct view_topic *t)
{
    struct link_handover options = p->r->link.handover;
    /* The source's ACLs are changed only on request, so the request has to make the choice. */
    if (!options.denies_writes)
        plan_guard(p, -1, GUARD_SOURCE_WRITABLE, "",
                   "%.*s would stay writable at the source, and records that a producer still "
                   "writes there are never copied: add --deny-writes, which closes it with an ACL",
                   SLICE_FMT(t->name));
    options.merges = options.quiet_ms > 0 || options.denies_writes ||
                     link_of(p)->producers == LINK_PRODUCERS_WAIT;
    start(p, t, LINK_PROMOTING, options);
}

/* For a topic that is sealed or promoted. If records have arrived at the source in spite of a
 * denial, somebody may have deleted its ACLs, so the supervisor has to look at them again. */
static void add_denial(struct plan *p, const struct view_topic *t)
{
    struct link_status now = t->link->status;
    bool is_in_doubt = now.denial == LINK_DENIAL_IN_FORCE && now.cause == LINK_CAUSE_WRITTEN;
    if (!p->r->link.handover.denies_writes || now.is_forced ||
        (now.handover.denies_writes && !is_in_doubt)) {
        leave(p, t);
        return;
    }
    if (is_in_doubt)
        now.denial = LINK_DENIAL_POSSIBLE;
    now.handover.denies_writes = now.handover.merges = true;
    link_put_status(p, t, now);
}

static void cancel_promotion(struct plan *p, const struct view_topic *t)
{
    struct link_status now = t->link->status;
    bool lacks_denial = now.handover.denies_writes && now.denial != LINK_DENIAL_IN_FORCE;
    now.handover.denies_writes = false;
    if (!now.is_forced && (now.state == LINK_PROMOTING || now.state == LINK_SEALED))
        link_put_status(p, t, status_after(&t->link->status, LINK_FOLLOWING));
    else if (!now.is_forced && now.state == LINK_PROMOTED && lacks_denial)
        link_put_status(p, t, now);
    else
        leave(p, t);
}

static void promote(struct plan *p, const struct view_topic *t)
{
    const struct link_status *s = &t->link->status;
    bool forces = accepts_loss(p->r);
    if (s->state == LINK_PROMOTED || (s->state == LINK_SEALED && (s->is_forced || !forces)))
        add_denial(p, t);
    else if (!t->contract && !view_name_ungoverned(p->v, t->name))
        plan_violation(p, -1, VIOLATION_LINK_NO_CONTRACT, "",
                       "%.*s needs a contract before clients can write to it: create one with writ "
                       "adopt, or apply a Policy with governance: optional",
                       SLICE_FMT(t->name));
    else if (forces)
        promote_by_force(p, t);
    else if (link_copies(t->link))
        start_promotion(p, t);
    else if (s->state == LINK_REVERTING)
        reject(p, t, "wait for the revert, or give it up by accepting \"loses-records\"");
    else
        reject(p, t,
               "copy it again (writ link resync), or promote it as it is by accepting "
               "\"loses-records\"");
}

static void tell_not_reverted(struct plan *p, const struct view_topic *t)
{
    plan_impact(p, IMPACT_LINK_NOT_REVERTED, DOCUMENT_TOPIC, t->name, -1,
                "it was not copied from the source, so its records stay here");
}

static void tell_idle_webhook(struct plan *p, const struct webhook *w)
{
    plan_impact(p, IMPACT_LINK_NOT_REVERTED, DOCUMENT_WEBHOOK, w->name, -1,
                "this webhook gets none of the records that are written to %.*s at the source",
                SLICE_FMT(w->topic));
}

static void tell_derived(struct plan *p, const struct view_topic *t)
{
    const struct view_topic *derived;
    for (size_t at = 0; (derived = view_next_derived(p->v, t, &at));)
        if (plan_may_have_records(p, derived))
            tell_not_reverted(p, derived);
}

static bool revert_merges(const struct plan *p, const struct link_status *s)
{
    return s->handover.merges || p->r->link.handover.merges ||
           link_of(p)->producers == LINK_PRODUCERS_WAIT;
}

static void start_revert(struct plan *p, const struct view_topic *t)
{
    struct link_handover options = t->link->status.handover;
    options.merges = revert_merges(p, &t->link->status);
    if (t->link->status.cause == LINK_CAUSE_WRITTEN)
        plan_impact(p, IMPACT_LINK_MERGED, DOCUMENT_TOPIC, t->name, -1,
                    "the source has received records since the promotion; in their partitions, "
                    "groups continue before them, and read again what they have read here since");
    tell_derived(p, t);
    visit_webhooks(p, t, tell_idle_webhook);
    start(p, t, LINK_REVERTING, options);
}

static void revert(struct plan *p, const struct view_topic *t, bool is_named)
{
    const struct link_status *s = &t->link->status;
    bool is_at_source = s->state == LINK_FOLLOWING || s->state == LINK_STOPPED;
    if (s->state == LINK_REVERTED || (is_at_source && !is_named))
        leave(p, t);
    else if (s->state < LINK_PROMOTED)
        reject(p, t, "only a promoted topic can be reverted");
    else if (s->is_forced)
        reject(p, t,
               "the promotion was forced or copied records were lost here, so the source may have "
               "other records");
    else if (s->cause == LINK_CAUSE_WRITTEN && !revert_merges(p, s))
        reject(p, t,
               arena_printf(&p->arena, "%s; to revert it and keep those records, add --merge",
                            link_cause_text(s, &p->arena)));
    else
        start_revert(p, t);
}

/* --- resync --- */

static void copy_definition(struct plan *p, const struct view_topic *t, struct slice id)
{
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM topic_history WHERE topic=?");
    rows_bind_slice(st, 1, slice_of(t->id.bytes, sizeof t->id.bytes), false);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_HISTORY, &r);
        r.cell[HISTORY_TOPIC].b = id;
        facts_put_any(&p->facts, &r);
    }
    (void)sqlite3_finalize(st);
    for (size_t i = 0; i < t->config_n; i++) {
        struct row r = config_row(id, t->config[i].name, t->config[i].value);
        facts_put_any(&p->facts, &r);
    }
}

static void replace_topic(struct plan *p, const struct view_topic *t, int32_t replicas)
{
    struct topic_id id = topic_new_id(p, t->name);
    struct topic_link link = {.link = t->link->link,
                              .changed_ms = p->r->now_ms,
                              .status = status_after(&t->link->status, LINK_FOLLOWING)};
    struct row r = topic_row_of(p, t);
    r.cell[TOPIC_ID].b = slice_of(id.bytes, sizeof id.bytes);
    r.cell[TOPIC_CREATED].i = p->r->now_ms;
    if (t->contract) { /* it is unchanged */
        r.cell[TOPIC_VERSION].i = (int64_t)t->version;
        r.cell[TOPIC_UPDATED].i = t->updated_ms;
    }
    topic_put_claim(p, t->name);
    soft_delete_end(p, t);
    facts_put_any(&p->facts, &r);
    copy_definition(p, t, r.cell[TOPIC_ID].b);
    /* The source's new topic may have fewer partitions. The link adds the missing ones. */
    bool may_shrink = !t->contract && t->link->status.cause == LINK_CAUSE_RECREATED;
    topic_put_partitions(p, r.cell[TOPIC_ID].b, NULL, may_shrink ? 1 : t->partitions_n, replicas);
    if (t->replicas_wanted)
        placing_want(p, &(struct view_topic){.id = id}, t->replicas_wanted);
    link_put(p, &id, &link);
    link_tell_state(p, t->name, t->link, &link.status);
}

/* It would deliver the new copy, with new IDs, before its position is committed again. */
static void require_paused(struct plan *p, const struct webhook *w)
{
    const struct view_webhook *state = view_webhook_by_name(p->v, w->name);
    if (!state || !state->is_paused)
        plan_violation(p, -1, VIOLATION_LINK_STATE, "",
                       "the webhook %.*s would deliver the records of %.*s again: run writ webhook "
                       "pause %.*s, and resume it after the resync",
                       SLICE_FMT(w->name), SLICE_FMT(w->topic), SLICE_FMT(w->name));
}

static bool has_fixed_range(const struct partition_erasures *e, int64_t from)
{
    for (size_t i = erasures_find(e, from); e && i < e->range_n; i++)
        if (e->range[i].last >= from && !erased_range_can_move(&e->range[i]))
            return true;
    return false;
}

/* The new copy applies ranges without a digest by offset and timestamp. Above the copied records, a
 * revert may have given an erased offset to another record. */
static void tell_erased_offsets(struct plan *p, const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct partition_erasures *e = view_erased(t, i);
        int64_t end = link_partition(t->link, i).end_offset;
        if (!has_fixed_range(e, end))
            continue;
        plan_impact(p, IMPACT_LINK_ERASED, DOCUMENT_TOPIC, t->name, -1,
                    "records that were written after the promotion have been erased, so the new "
                    "copy may lack others with the same offsets and timestamps: compare partition "
                    "%d with the source from offset %lld on",
                    i, (long long)end);
    }
}

static void resync(struct plan *p, const struct view_topic *t, bool is_named)
{
    enum link_state state = t->link->status.state;
    bool has_ended = state == LINK_STOPPED || state == LINK_REVERTED;
    int32_t replicas = partition_replicas_wanted(&t->partition[0]);
    char why[160];
    if (!has_ended && !is_named) {
        leave(p, t);
    } else if (!has_ended && state != LINK_FOLLOWING) {
        reject(p, t, "only a stopped, reverted or following topic can be copied again");
    } else if (!topic_replicas_ok(p, replicas, why)) {
        plan_violation(p, -1, VIOLATION_REPLICAS_TOO_MANY, "", "%.*s: %s", SLICE_FMT(t->name), why);
    } else {
        visit_webhooks(p, t, require_paused);
        if (state == LINK_REVERTED)
            tell_erased_offsets(p, t);
        plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, t->name, -1,
                    "its records here are deleted, and those that the source has are copied again");
        plan_guard(p, -1, GUARD_LOSES_RECORDS, "", "%.*s may have records that the source lacks",
                   SLICE_FMT(t->name));
        consent_ask_second(p, t, "delete and copy again the records of");
        replace_topic(p, t, replicas);
    }
}

static void resync_deleted(struct plan *p, struct slice name)
{
    const struct view_topic *kept = view_topic_kept(p->v, name);
    struct row r = link_skip_row(p->r->name, name, &p->arena);
    struct link_status following = link_status_of(LINK_FOLLOWING);
    if (kept)
        plan_violation(p, -1, VIOLATION_TOPIC_KEPT, "", "%s", soft_delete_says(p, kept->name));
    facts_delete_any(&p->facts, &r);
    link_tell_state(p, name, NULL, &following);
}

/* --- selection --- */

static bool is_first_match(struct plan *p, const struct view_topic *t)
{
    return marks_add(&p->marks, MARK_LINK_SELECTED, t->name);
}

static void command_topic(struct plan *p, const struct view_topic *t, bool is_named)
{
    if (!is_first_match(p, t))
        return;
    if (view_topic_is_restoring(p->v, t))
        reject(p, t, "wait until its restore has ended");
    else if (p->r->link.cancels)
        cancel_promotion(p, t);
    else if (p->r->link.action == LINK_PROMOTE)
        promote(p, t);
    else if (p->r->link.action == LINK_REVERT)
        revert(p, t, is_named);
    else
        resync(p, t, is_named);
}

static bool is_name(struct slice pattern)
{
    return pattern.n == 0 || pattern.p[pattern.n - 1] != '*';
}

/* Applications may have created topics here since their promotion. A promoted topic that has left
 * its Link does not return when it is selected again. */
static void tell_unlinked(struct plan *p, const struct view_topic *t)
{
    if (!link_selects_topic(link_of(p), t->name))
        return;
    if (!t->link && view_resolve(p->v, t->name).kind == TOPIC_PLAIN && is_first_match(p, t))
        tell_not_reverted(p, t);
    else if (t->link && t->link->link.n == 0 && !link_forbids_writes(t->link) &&
             is_first_match(p, t))
        plan_impact(p, IMPACT_LINK_NOT_REVERTED, DOCUMENT_TOPIC, t->name, -1,
                    "it has left its Link since the promotion, so its new records stay here");
}

/* The source may still have such a topic, and its producers would find nothing here. */
static void tell_skipped(struct plan *p, struct slice pattern)
{
    struct name_list skipped = link_skipped(p->v, p->r->name, &p->arena);
    for (size_t i = 0; i < skipped.n; i++)
        if (access_pattern_fits(pattern, skipped.item[i]) &&
            view_link_skips(p->v, p->r->name, skipped.item[i]))
            plan_impact(p, IMPACT_LINK_SKIPPED, DOCUMENT_TOPIC, skipped.item[i], -1,
                        "it was deleted here, and is copied again only after writ link resync");
}

static void command_pattern(struct plan *p, struct slice pattern)
{
    bool found = p->r->link.action == LINK_RESYNC && view_link_skips(p->v, p->r->name, pattern);
    if (found)
        resync_deleted(p, pattern);
    if (p->r->link.action == LINK_PROMOTE)
        tell_skipped(p, pattern);
    for (size_t i = view_topic_find(p->v, slice_of(pattern.p, pattern.n - !is_name(pattern)));
         i < p->v->topics_n && access_pattern_fits(pattern, view_topic_at(p->v, i)->name); i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (p->r->link.action == LINK_REVERT)
            tell_unlinked(p, t);
        if (!link_has_topic(p->r->name, t))
            continue;
        found = true;
        command_topic(p, t, is_name(pattern));
    }
    if (!found)
        outcome_set(p->out, ERR_NOT_FOUND, "link.no-topics",
                    "no topic of the link matches %.*s: see writ link status %.*s",
                    SLICE_FMT(pattern), SLICE_FMT(p->r->name));
}

static bool has_promotion_options(const struct link_handover *h)
{
    return h->quiet_ms != 0 || h->awaits_producers || h->denies_writes;
}

/* Returns why the options do not fit each other or the Link, or NULL. */
static const char *options_fault(const struct plan *p)
{
    const struct request_link *asked = &p->r->link;
    const struct link_handover *h = &asked->handover;
    if (asked->cancels && (has_promotion_options(h) || accepts_loss(p->r)))
        return "a promotion cannot be cancelled and requested at once";
    if (has_promotion_options(h) && accepts_loss(p->r))
        return "a forced promotion does not ask the source, so it can neither wait until that is "
               "idle nor deny writes there";
    if (h->quiet_ms != 0 && (h->quiet_ms < QUIET_MIN_MS || h->quiet_ms >= asked->timeout_ms))
        return "the quiet time must be at least 1s, and shorter than the timeout";
    if (h->awaits_producers && h->quiet_ms == 0)
        return "awaiting producers applies only to a promotion when idle";
    if (h->awaits_producers && link_of(p)->producers != LINK_PRODUCERS_WAIT)
        return "producers can be awaited only if the Link has producers: wait";
    return NULL;
}

static bool has_valid_options(struct plan *p)
{
    const char *fault = options_fault(p);
    if (fault)
        outcome_set(p->out, ERR_INVALID, "value.invalid", "%s", fault);
    return !fault;
}

void decide_link_command(struct plan *p)
{
    const struct request_link *asked = &p->r->link;
    plan_set_action(p, asked->action == LINK_PROMOTE  ? "link.promote"
                       : asked->action == LINK_REVERT ? "link.revert"
                                                      : "link.resync");
    if (asked->timeout_ms < 0 || asked->timeout_ms > TIMEOUT_MAX_MS) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the timeout must be at most 7d");
        return;
    }
    if (!has_valid_options(p))
        return;
    if (asked->patterns.n == 0)
        outcome_set(p->out, ERR_INVALID, "value.invalid", "topics must not be empty");
    /* Names come first, because they allow more than a prefix that also matches. */
    for (size_t i = 0; i < asked->patterns.n; i++)
        if (is_name(asked->patterns.item[i]))
            command_pattern(p, asked->patterns.item[i]);
    for (size_t i = 0; i < asked->patterns.n; i++)
        if (!is_name(asked->patterns.item[i]))
            command_pattern(p, asked->patterns.item[i]);
}
