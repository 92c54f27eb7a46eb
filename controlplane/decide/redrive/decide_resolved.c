/* The steps of writ redrive, and its discards (catalogue/redrive/resolved.h). */
#include "decide/redrive/decide_resolved.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/saturate.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/redrive/resolved.h"
#include "decide/decisions.h"
#include "decide/placing.h"
#include "decide/plan.h"
#include "decide/plan_consent.h"

/* The functions that return NULL or false have rejected the plan. */

static const struct view_topic *find_source(struct plan *p)
{
    const struct view_topic *t = view_topic_live(p->v, p->r->name);
    bool is_source = t && (t->kind == TOPIC_QUARANTINE || t->kind == TOPIC_DEAD_LETTERS);
    if (!is_source || !p->r->redrive.step || p->r->redrive.n <= 0) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.unknown",
                    "there is no quarantine or dead-letter topic %.*s", SLICE_FMT(p->r->name));
        return NULL;
    }
    if (!plan_needs(p, FEATURE_RESOLVED_RECORDS))
        return NULL;
    plan_set_target(p,
                    slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(t->parent.topic))));
    plan_add_detail(p, ",\"from\":\"%.*s\"", SLICE_FMT(t->name)); /* names need no escaping */
    return t;
}

/* The step's offsets must still be those of the records that its sender has read. */
static bool load_state(struct plan *p, const struct view_topic *t, const struct redrive_step *step,
                       struct partition_resolved *out)
{
    if (step->partition < 0 || step->partition >= t->partitions_n) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "%.*s has no partition %d",
                    SLICE_FMT(t->name), step->partition);
        return false;
    }
    const struct partition_history h = view_history(t, step->partition);
    view_resolved_copy(t, step->partition, out);
    if (!history_is_pending(h) && !h.refilling && out->history_ms == step->history_ms)
        return true;
    outcome_set(p->out, ERR_CONFLICT, "state.moved",
                "the offsets of partition %d of %.*s have been assigned again since its records "
                "were read",
                step->partition, SLICE_FMT(t->name));
    return false;
}

static bool read_offsets(struct plan *p, struct slice text, struct offset_set *out)
{
    if (offset_set_read(text, out) && out->n <= RESOLVED_RANGES_MAX)
        return true;
    outcome_set(p->out, ERR_INVALID, "value.invalid", "a list of offsets is malformed or too long");
    return false;
}

/* A claim is checked as if it were resolved, so that the step which ends it always has room. */
static bool has_room(struct plan *p, const struct view_topic *t, const struct partition_resolved *r)
{
    struct offset_set all = {0};
    offset_set_add_all(&all, &r->offsets);
    offset_set_add_all(&all, &r->claim.offsets);
    bool fits = all.n <= RESOLVED_RANGES_MAX && r->claim.offsets.n <= RESOLVED_STEP_RANGES_MAX;
    offset_set_free(&all);
    if (!fits)
        outcome_set(p->out, ERR_LIMIT, "limit.resolved",
                    "in a partition of %.*s, the resolved records would lie between the others in "
                    "more than %d places: redrive or discard the oldest of the others first",
                    SLICE_FMT(t->name), RESOLVED_RANGES_MAX);
    return fits;
}

static bool store_state(struct plan *p, const struct view_topic *t, int32_t partition,
                        struct partition_resolved *r)
{
    struct bytes text = {0};
    if (!has_room(p, t, r))
        return false;
    r->serial++;
    resolved_write(r, &text);
    bool fits = text.n <= RESOLVED_TEXT_MAX_BYTES;
    if (fits) {
        struct row row = partition_state_row(topic_id_slice(&t->id), TOPIC_STATE_RESOLVED,
                                             partition, bytes_slice(&text), &p->arena);
        facts_put_any(&p->facts, &row);
    } else {
        outcome_set(p->out, ERR_LIMIT, "limit.resolved",
                    "the list of the resolved records of %.*s is too long", SLICE_FMT(t->name));
    }
    bytes_free(&text);
    return fits;
}

void resolved_failed_over(struct plan *p, const struct view_topic *t, int32_t partition)
{
    struct partition_resolved r;
    view_resolved_copy(t, partition, &r);
    if (r.offsets.n > 0) { /* a claim stays, because its batch can be looked up */
        offset_set_free(&r.offsets);
        r.start = 0;
        (void)store_state(p, t, partition, &r); /* it has only shrunk */
    }
    resolved_free(&r);
}

/* ---- steps ---- */

static bool apply_step(struct plan *p, const struct redrive_step *step,
                       struct partition_resolved *r)
{
    struct offset_set resolves = {0};
    if (step->serial != r->serial) {
        outcome_set(p->out, ERR_CONFLICT, "state.moved", "another redrive is running");
        return false;
    }
    offset_set_free(&r->claim.offsets);
    r->claim = step->claim;
    r->claim.offsets = (struct offset_set){0};
    bool is_valid = read_offsets(p, step->resolves, &resolves) &&
                    read_offsets(p, step->claims, &r->claim.offsets);
    offset_set_add_all(&r->offsets, &resolves);
    r->start = max_i64(r->start, step->start);
    offset_set_add_below(&r->offsets, r->start);
    offset_set_free(&resolves);
    return is_valid;
}

void decide_redrive_step(struct plan *p)
{
    struct partition_resolved r = {0};
    plan_set_action(p, "redrive.step");
    const struct view_topic *t = find_source(p);
    const struct redrive_step *step = p->r->redrive.step;
    if (t && load_state(p, t, step, &r) && apply_step(p, step, &r) &&
        store_state(p, t, step->partition, &r)) {
        plan_add_detail(p, ",\"partition\":%d,\"%s\":%lld", step->partition,
                        step->outcome == REDRIVE_CORRECTED ? "corrected" : "redriven",
                        (long long)step->records);
        placing_touch(p, t);
    }
    resolved_free(&r);
}

void decide_redrive_end(struct plan *p)
{
    decide_redrive_step(p);
}

/* ---- discards ---- */

/* Claimed records may have been stored already, and then must not count as discarded. */
static bool is_unclaimed(struct plan *p, const struct partition_resolved *r,
                         const struct offset_set *offsets)
{
    if (!redrive_claim_is_whole(&r->claim) && !offset_set_overlaps(&r->claim.offsets, offsets))
        return true;
    outcome_set(p->out, ERR_CONFLICT, "state.moved",
                "another redrive of these records is running or was interrupted");
    return false;
}

/* Adds the number of records that were not resolved yet to *records. */
static bool discard_in_partition(struct plan *p, const struct view_topic *t,
                                 const struct redrive_step *step, int64_t *records)
{
    struct partition_resolved r = {0};
    struct offset_set offsets = {0};
    bool is_accepted = load_state(p, t, step, &r) && read_offsets(p, step->resolves, &offsets) &&
                       is_unclaimed(p, &r, &offsets);
    int64_t before = offset_set_size(&r.offsets);
    offset_set_add_all(&r.offsets, &offsets);
    int64_t added = offset_set_size(&r.offsets) - before;
    if (is_accepted && added > 0) {
        is_accepted = store_state(p, t, step->partition, &r);
        *records = saturated_sum(*records, added);
    }
    offset_set_free(&offsets);
    resolved_free(&r);
    return is_accepted;
}

void decide_discard(struct plan *p)
{
    const struct request_redrive *request = &p->r->redrive;
    int64_t records = 0;
    plan_set_action(p, "redrive.discard");
    const struct view_topic *t = find_source(p);
    if (!t)
        return;
    for (int32_t i = 0; i < request->n; i++) {
        ASSERT(i == 0 || request->step[i].partition > request->step[i - 1].partition);
        if (!discard_in_partition(p, t, &request->step[i], &records))
            return;
    }
    plan_add_body(p, "\"records\":%lld}", (long long)records);
    if (records == 0)
        return;
    struct slice team = team_for_deletion(p->v, t, p->r->principal);
    if (team.n)
        plan_owner(p, -1, team);
    plan_guard(p, -1, GUARD_LOSES_RECORDS, "", "this discards %lld record%s of %.*s",
               (long long)records, records == 1 ? "" : "s", SLICE_FMT(t->name));
    consent_ask_second(
        p, t, arena_printf(&p->arena, "discard %lld of the records of", (long long)records));
    plan_add_detail(p, ",\"discarded\":%lld", (long long)records);
    placing_touch(p, t);
}
