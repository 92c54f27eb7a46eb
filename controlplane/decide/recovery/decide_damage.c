#include "decide/placing.h"
#include "decide/recovery/decisions.h"

#include "catalogue/history/skips.h"

/* Only a member of the ISR may take over, so that no acknowledged record is lost. */
static void hand_over(struct plan *p, const struct request_partition *asked)
{
    const struct view_topic *t = view_topic_by_id(p->v, &asked->topic);
    struct partition_state old, now;
    struct placing g;
    if (!t || t->deleted || asked->partition < 0 || asked->partition >= t->partitions_n ||
        asked->replicas_n != 1) {
        outcome_set(p->out, ERR_NOT_FOUND, "partition.unknown", "the partition does not exist");
        return;
    }
    placing_open(&g, p);
    partition_load(&old, &t->partition[asked->partition]);
    now = old;
    now.leader = now.last_leader = asked->replica[0];
    if (old.leader != p->r->damage.node_id || old.leader_epoch != asked->leader_epoch)
        outcome_set(p->out, ERR_CONFLICT, "leader-epoch", "the leader has changed meanwhile");
    else if (!node_set_has(&old.isr, now.leader) || !members_serves(&g.members, now.leader) ||
             members_find(&g.members, now.leader)->unfit)
        outcome_set(p->out, ERR_CONFLICT, "no-eligible", "node %d cannot lead now", now.leader);
    else
        placing_put(&g, t, asked->partition, &old, &now);
    placing_close(&g);
}

static void put_detail(struct plan *p, const struct request_partition *asked)
{
    const struct request *r = p->r;
    struct json_writer w;
    plan_add_detail(p, ",\"node\":%d", r->damage.node_id);
    if (asked->replicas_n == 1)
        plan_add_detail(p, ",\"%s\":%d",
                        r->damage.event == DAMAGE_EVENT_HAND_OVER ? "leader" : "copied_from",
                        asked->replica[0]);
    for (size_t i = 0; i < r->damage.values_n; i++) {
        bool is_file = slice_eq_str(r->damage.value[i].name, "file");
        plan_add_detail(p, "%s", is_file ? ",\"file\":" : ",\"offsets\":");
        plan_detail_writer(p, &w);
        json_put_string(&w, r->damage.value[i].value);
    }
}

void damage_note_skip(struct plan *p, const struct view_topic *t, int32_t partition,
                      struct slice offsets)
{
    struct topic_skip skip = {partition, p->r->now_ms, offsets};
    const char *text = skips_with(view_skips(t), skip, &p->arena);
    if (!text)
        return;
    placing_state(p, t, TOPIC_STATE_SKIPS, text);
    placing_touch(p, t);
}

static void note_skip(struct plan *p, const struct request_damage *d)
{
    const struct view_topic *t = view_topic_by_id(p->v, &d->partition->topic);
    if (t && !t->deleted && d->values_n > 0)
        damage_note_skip(p, t, d->partition->partition, d->value[0].value);
}

void decide_damage(struct plan *p)
{
    static const char *const actions[DAMAGE_EVENTS] = {[DAMAGE_EVENT_FOUND] = "damage.found",
                                                       [DAMAGE_EVENT_REPAIRED] = "damage.repaired",
                                                       [DAMAGE_EVENT_LOST] = "damage.lost",
                                                       [DAMAGE_EVENT_SKIPPED] = "damage.skipped",
                                                       [DAMAGE_EVENT_HAND_OVER] =
                                                           "damage.leader-moved"};
    const struct request *r = p->r;
    struct row now;
    if ((unsigned)r->damage.event >= DAMAGE_EVENTS || r->damage.partitions_n != 1) {
        outcome_set(p->out, ERR_INVALID, "request.invalid", "the report of damage is malformed");
        return;
    }
    plan_set_action(p, actions[r->damage.event]);
    put_detail(p, r->damage.partition);
    if (r->damage.event == DAMAGE_EVENT_HAND_OVER) {
        hand_over(p, r->damage.partition);
    } else { /* an entry without a fact would not be audited */
        bool found = meta_get(p->c, "audited", &now);
        struct row row = meta_row(META_KEY_AUDITED, r->now_ms, SLICE_LIT(""));
        facts_put(&p->facts, &row, found ? now.rev : 0);
    }
    if (r->damage.event == DAMAGE_EVENT_SKIPPED)
        note_skip(p, &r->damage);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s/%d", SLICE_FMT(r->name),
                                              r->damage.partition->partition)));
}
