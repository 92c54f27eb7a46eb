/* writ topic cut: the catalogue records the offsets, and the leaders raise their log starts. */
#include "catalogue/access/team_rights.h"
#include "decide/placing.h"
#include "decide/plan.h"
#include "decide/plan_consent.h"
#include "decide/plan_steps.h"

/* The brokers' report for each partition, or NULL where there is none. */
static const struct report_partition **reports_of(struct plan *p, const struct view_topic *t)
{
    const struct report_partition **of = (const struct report_partition **)arena_zalloc(
        &p->arena, (size_t)t->partitions_n, sizeof(void *));
    for (size_t i = 0; p->report_known && i < p->report.partitions_n; i++) {
        const struct report_partition *x = &p->report.partition[i];
        if (x->partition >= 0 && x->partition < t->partitions_n && slice_eq(x->topic, t->name))
            of[x->partition] = x;
    }
    return of;
}

/* Returns the number of offsets to be deleted, or -1 if the request is rejected. An offset
 * beyond the end would delete records that have not been written yet. */
static int64_t count_lost(struct plan *p, const struct view_topic *t)
{
    const struct report_partition **of = reports_of(p, t);
    int64_t lost = 0;
    for (int32_t k = 0; k < p->r->cut.n; k++) {
        int64_t offset = p->r->cut.offset[k];
        if (offset && !of[k]) {
            outcome_set(p->out, ERR_CONFLICT, "partition.leaderless",
                        "partition %d of %.*s has no replica that responds", k, SLICE_FMT(t->name));
            return -1;
        }
        if (offset && offset > of[k]->high_watermark) {
            outcome_set(p->out, ERR_INVALID, "offset.invalid",
                        "partition %d of %.*s ends at offset %lld", k, SLICE_FMT(t->name),
                        (long long)of[k]->high_watermark);
            return -1;
        }
        if (!offset)
            continue;
        struct partition_tier tier = view_tier(t, k);
        int64_t start = tier.version ? tier.start : of[k]->log_start_offset;
        lost += offset > start ? offset - start : 0;
    }
    return lost;
}

static void put_cut(struct plan *p, const struct view_topic *t)
{
    struct bytes text = {0};
    plan_add_detail(p, ",\"before\":[");
    for (int32_t k = 0; k < t->partitions_n; k++) {
        struct view_cut cut = k < t->cuts_n ? t->cut[k] : (struct view_cut){0};
        int64_t offset = k < p->r->cut.n ? p->r->cut.offset[k] : 0;
        if (offset && (offset > cut.offset || cut.leader_epoch != t->partition[k].leader_epoch))
            cut = (struct view_cut){offset, t->partition[k].leader_epoch};
        bytes_printf(&text, "%lld:%d,", (long long)cut.offset, cut.leader_epoch);
        plan_add_detail(p, "%s%lld", k ? "," : "", (long long)offset);
    }
    plan_add_detail(p, "]");
    placing_state(p, t, TOPIC_STATE_CUT, arena_strdup(&p->arena, bytes_slice(&text)));
    placing_touch(p, t);
    bytes_free(&text);
}

void decide_cut(struct plan *p)
{
    const struct view_topic *t = view_topic_live(p->v, p->r->name);
    plan_set_action(p, "topic.cut");
    if (!t || !p->r->cut.offset || p->r->cut.n > t->partitions_n) {
        outcome_set(p->out, ERR_NOT_FOUND, "topic.unknown", "there is no topic %.*s",
                    SLICE_FMT(p->r->name));
        return;
    }
    if (t->link && t->link->status.state == LINK_REVERTING) {
        outcome_set(p->out, ERR_CONFLICT, "topic.linked",
                    "%.*s is being reverted, and the source may not have its records yet",
                    SLICE_FMT(t->name));
        return;
    }
    int64_t lost =
        topic_not_internal(p, t->name) && object_store_is_not(p, t) ? count_lost(p, t) : -1;
    if (lost <= 0)
        return;
    struct slice team = team_for_deletion(p->v, t, p->r->principal);
    if (team.n)
        plan_owner(p, -1, team);
    plan_guard(p, -1, GUARD_LOSES_RECORDS, "", "the cut deletes up to %lld records of %.*s",
               (long long)lost, SLICE_FMT(t->name));
    consent_ask_second(p, t, "delete the oldest records of");
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(t->name))));
    plan_add_detail(p, ",\"records\":%lld", (long long)lost);
    put_cut(p, t);
}
