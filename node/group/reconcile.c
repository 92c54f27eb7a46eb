/* Group epochs, and reconciliation of members with their target assignments. A member first
 * gives up its revoked partitions in its old epoch. It then receives the new epoch, and each
 * target partition as soon as that is free. */
#include "group/at_limit.h"
#include "group/modern.h"
#include "group/pieces.h"

#include <stddef.h>

enum {
    WORK_PER_MS = 2000,   /* limits the assignor to a few percent of a thread */
    BEATS_IN_SESSION = 3, /* minimum, regardless of the settings */
    PART_RECORD_BYTES = 8,
    TOPIC_RECORD_BYTES = 32, /* excluding the name */
};

bool modern_has_room(const struct group_shard *s)
{
    return write_has_room(s->store, GROUP_RECORD_MAX_BYTES, GROUP_PENDING_MAX_BYTES);
}

/* ---- the group ---- */

struct group_timing modern_timing(const struct group *g)
{
    const struct group_config *config = &g->shard->config;
    struct group_timing t = {config->consumer_session_timeout_ms,
                             config->consumer_heartbeat_interval_ms, false};
    if (config->set_timing)
        config->set_timing(config->topics_arg, g->id, &t);
    if (t.heartbeat_interval_ms > t.session_timeout_ms / BEATS_IN_SESSION)
        t.heartbeat_interval_ms = t.session_timeout_ms / BEATS_IN_SESSION;
    return t;
}

/* The new epoch is written to the log before any member record that carries it. */
void modern_changed(struct group *g)
{
    enum group_state state = g->members_n > 0 ? GROUP_STABLE : GROUP_EMPTY;
    g->generation = g->generation == INT32_MAX ? 1 : g->generation + 1;
    g->modern->changed_ms = g->shard->now_ms;
    if (g->state != state)
        group_set_state(g, state);
    if (state == GROUP_EMPTY) {
        g->modern->assigned_epoch = g->generation;
        modern_topics_sweep(g);
    }
    write_group(g, false);
}

static void assign(struct group *g)
{
    struct group_shard *s = g->shard;
    g->modern->assign_from_ms = s->now_ms + (int64_t)(assignor_run(g) / WORK_PER_MS);
    g->modern->assigned_epoch = g->generation;
    s->stats.rebalances++;
    /* A member that is away consumes nothing, so there is no need to wait for it. */
    for (struct member *m = g->first; m && modern_has_room(s); m = m->next)
        if (m->modern->away && reconcile_away(m))
            modern_write_member(m);
    modern_topics_sweep(g);
}

void modern_refresh(struct group *g, const struct member *m, const struct group_call *call)
{
    struct modern *mg = g->modern;
    bool assigned = mg->assigned_epoch == g->generation;
    if (subscriptions_refresh(g, m ? m->modern->subscription : NULL, call) && assigned)
        modern_changed(g);
    if (mg->assigned_epoch != g->generation && g->shard->now_ms >= mg->assign_from_ms)
        assign(g);
}

/* ---- adding and removing members ---- */

int16_t modern_subscribe(struct member *m, struct wish *wish, bool *changed, const char **why)
{
    struct group *g = m->group;
    struct subscription *old = m->modern->subscription, *sub;
    int16_t error = subscription_take(g, wish, false, &sub, why);
    if (error)
        return error;
    if (sub != old && slice_eq(sub->wish.regex, old->wish.regex))
        subscription_presume(g, sub, &m->modern->held);
    *changed = *changed || sub != old;
    m->modern->subscription = sub;
    subscription_drop(g, old);
    return 0;
}

int16_t modern_admit(struct group *g, const struct member_about *about, struct wish *wish,
                     struct member **out, const char **why)
{
    struct subscription *sub;
    if (g->members_n >= (size_t)g->shard->config.members_max) {
        *why = "the group has reached its member limit (group-max-members)";
        return group_at_limit(WIRE_E_GROUP_MAX_SIZE_REACHED, g->id, "group-max-members",
                              "the group has too many members", g->shard->config.members_max);
    }
    if (!group_has_room(g->shard, member_memory_bytes(about, NULL, 0) + sizeof *g->first->modern)) {
        *why = "the memory for groups is full (group-memory)";
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    }
    int16_t error = subscription_take(g, wish, false, &sub, why);
    if (error)
        return error;
    *out = member_add(g, about);
    modern_member_begin(*out, sub)->fits = true;
    return 0;
}

void modern_take_out(struct member *m)
{
    struct group *g = m->group;
    modern_write_member_gone(m);
    modern_member_end(m);
    member_remove(m);
    modern_changed(g);
}

void modern_tick(struct group_shard *s)
{
    for (struct deadline *d; (d = deadlines_pop(&s->overdue, s->now_ms)) != NULL;) {
        struct modern_member *mm =
            (struct modern_member *)(void *)((char *)d - offsetof(struct modern_member, overdue));
        s->stats.sessions_expired++;
        modern_take_out(mm->member);
    }
}

/* ---- reconciliation ---- */

void reconcile_await(struct member *m)
{
    struct group_shard *s = m->group->shard;
    if (m->modern->overdue.place == 0)
        deadlines_add(&s->overdue, &m->modern->overdue,
                      s->now_ms + members_timeout_ms(m->rebalance_timeout_ms));
}

static uint64_t held_record_bytes(const struct parts *held)
{
    uint64_t bytes = held->n * PART_RECORD_BYTES;
    for (size_t i = 0; i < held->n; i++)
        if (i == 0 || held->at[i].topic != held->at[i - 1].topic)
            bytes += TOPIC_RECORD_BYTES + held->at[i].topic->name.n;
    return bytes;
}

/* Assigns the member's free target partitions, as many as fit in its log record. */
static bool take_free(struct member *m)
{
    struct modern_member *mm = m->modern;
    const struct modern_topic *last = NULL;
    uint64_t bytes = held_record_bytes(&mm->held);
    size_t before = mm->held.n, most = pieces_limit_bytes(m->group->shard, GROUP_HELD_MAX_BYTES);
    for (size_t i = 0; i < mm->target.n; i++) {
        struct part p = mm->target.at[i];
        if (slot_of(p)->owner)
            continue;
        bytes += PART_RECORD_BYTES + (p.topic == last ? 0 : TOPIC_RECORD_BYTES + p.topic->name.n);
        if (bytes > most) {
            group_at_limit(
                0, m->group->id, "partitions of a member",
                "a member does not get all its partitions, because their list has too many bytes",
                (int64_t)most);
            break;
        }
        last = p.topic;
        ownership_give(m, p, mm->epoch, false);
    }
    if (mm->held.n > before)
        ownership_sort(m);
    return mm->held.n > before;
}

static bool give_back(struct member *m, enum claims claims)
{
    struct modern_member *mm = m->modern;
    bool changed = claims != CLAIMS_OLD && mm->revoking_n > 0 && ownership_release(m);
    if (mm->revoking_n > 0)
        return changed;
    deadlines_remove(&m->group->shard->overdue, &mm->overdue);
    if (!ownership_revoke(m))
        return changed;
    if (claims == CLAIMS_FINAL)
        ownership_release(m);
    if (mm->revoking_n > 0)
        reconcile_await(m);
    mm->untold = true;
    return true;
}

bool reconcile(struct member *m, enum claims claims)
{
    struct modern_member *mm = m->modern;
    int32_t epoch = m->group->modern->assigned_epoch;
    bool changed = !mm->fits && give_back(m, claims);
    if (mm->revoking_n == 0) {
        changed = changed || mm->epoch != epoch;
        mm->epoch = epoch;
        changed = (!mm->fits && take_free(m)) || changed;
    }
    mm->fits = mm->fits || ownership_fits(m);
    return changed;
}

bool reconcile_away(struct member *m)
{
    ownership_claim_begin(m);
    ownership_revoke(m);
    deadlines_remove(&m->group->shard->overdue, &m->modern->overdue);
    bool changed = ownership_release(m);
    m->modern->fits = ownership_fits(m);
    return changed;
}

bool reconcile_would_move(const struct member *m)
{
    const struct modern_member *mm = m->modern;
    if (mm->fits)
        return false;
    for (size_t i = 0; i < mm->held.n; i++)
        if (slot_of(mm->held.at[i])->revoking || slot_of(mm->held.at[i])->target != m)
            return true;
    for (size_t i = 0; i < mm->target.n; i++)
        if (slot_of(mm->target.at[i])->owner == NULL)
            return true;
    return false;
}

/* ---- validating commits ---- */

static bool is_stale(const struct member *m, const struct group_commit_item *item, int32_t epoch)
{
    const struct modern_topic *t = map_get(&m->group->modern->by_name, item->topic);
    const struct slot *slot = NULL;
    if (t && item->partition >= 0 && item->partition < t->slots_n)
        slot = &t->slot[item->partition];
    if (slot && slot->owner && slot->since > epoch)
        return true;
    return epoch < m->modern->epoch && (slot == NULL || slot->owner != m);
}

/* A commit can race with the heartbeat that delivers a new epoch. It is valid for partitions
 * that the member has held since the commit's epoch (KIP-1251). A member that stays in its epoch
 * because it has more to revoke may not commit for partitions that another member has since
 * received. */
int16_t modern_may_commit(struct member *m, const struct group_commit *c)
{
    const struct modern_member *mm = m->modern;
    int16_t stale = member_is_classic(m) ? WIRE_E_ILLEGAL_GENERATION : WIRE_E_STALE_MEMBER_EPOCH;
    if (mm->away || c->generation > mm->epoch || c->generation < 0)
        return stale;
    for (size_t i = 0; i < c->items_n; i++)
        if (c->item[i].error == 0 && is_stale(m, &c->item[i], c->generation))
            return stale;
    if (member_is_classic(m))
        session_heard(m);
    return 0;
}

int16_t group_may_fetch(const struct group_shard *s,
                        const struct wire_offset_fetch_request_group *req)
{
    const struct group *g = group_find(s, req->group_id);
    if (g == NULL || g->modern == NULL || req->member_epoch < 0 || req->member_id.n == 0)
        return 0;
    const struct member *m = map_get(&g->members, req->member_id);
    if (m == NULL)
        return WIRE_E_UNKNOWN_MEMBER_ID;
    if (modern_knows_epoch(m->modern, req->member_epoch))
        return 0;
    return member_is_classic(m) ? WIRE_E_ILLEGAL_GENERATION : WIRE_E_STALE_MEMBER_EPOCH;
}
