/* The histories of --link in which producers move while they run (invariants 240 to 243). */
#include "harness/moving.h"

#include <inttypes.h>

static bool chance(struct moving *m, uint64_t n)
{
    return cluster_random(m->source.cluster, n) == 0;
}

void handover_plan(struct moving *m, struct moving_topic *t)
{
    struct cluster *c = m->source.cluster;
    if (!m->hands_over)
        return;
    t->handover.quiet_ms = chance(m, 4) ? 0 : cluster_between(c, 1000, 2000);
    t->handover.awaits_producers = t->handover.quiet_ms > 0 && chance(m, 2);
    t->handover.denies_writes = chance(m, 3);
    t->is_written_late = !chance(m, 3);
    if (t->promote_us == INT64_MAX)
        return;
    t->quiet_us -= 3000000; /* these promotions take longer */
    t->promote_us -= 3000000;
}

/* When the faults have ended, no client writes, so none can be awaited. */
void handover_fill_command(struct moving *m, const struct moving_topic *t, struct request *r)
{
    const struct cluster *c = m->source.cluster;
    if (!m->hands_over || r->link.action != LINK_PROMOTE || r->accept.n > 0)
        return;
    r->link.cancels = t->copy.status.state != LINK_FOLLOWING && !c->ending && chance(m, 2);
    if (r->link.cancels)
        return;
    r->link.handover = t->handover;
    r->link.handover.awaits_producers &= !c->ending;
    r->link.timeout_ms += t->handover.quiet_ms;
}

bool handover_interrupts(struct moving *m, const struct moving_topic *t)
{
    const struct link_status *s = &t->copy.status;
    if (!m->hands_over || s->is_forced || (s->state != LINK_PROMOTING && s->state != LINK_SEALED))
        return false;
    return m->source.cluster->ending ? s->handover.awaits_producers : chance(m, 3000);
}

/* ---- 240 ---- */

void handover_check_response(struct moving *m, struct moving_topic *t,
                             const struct wire_produce_response *r)
{
    if (m->hands_over && r && !t->was_reverting &&
        r->responses->partition_responses->error_code == WIRE_E_POLICY_VIOLATION)
        cluster_violation(m->source.cluster, "an early producer of %s is rejected", t->name);
}

/* ---- 241, 242 ---- */

static bool is_denied_everywhere(const struct kafka_model *source, int topic)
{
    bool is_denied = source->now.acls[topic].has_denial;
    for (int i = 0; i < MODEL_BROKERS; i++)
        is_denied &= source->cluster->now_us >= source->broker[i].stale_until_us ||
                     source->broker[i].stale.acls[topic].has_denial;
    return is_denied;
}

bool handover_allows_write(struct moving *m, const struct moving_topic *t)
{
    return !is_denied_everywhere(&m->source, t->index);
}

/* The supervisor decides some time before its change is committed, so the source may have been
 * written again since. It must only have been quiet at some time after the request. */
void handover_note_write(struct moving *m, struct moving_topic *t)
{
    int64_t now_us = m->source.cluster->now_us;
    if (t->changed_us > now_us) /* a stale broker may hide it */
        return;
    t->longest_quiet_us = max_i64(t->longest_quiet_us, now_us - t->written_us);
    t->written_us = now_us;
}

void handover_check_state(struct moving *m, struct moving_topic *t, const struct link_status *old)
{
    struct cluster *c = m->source.cluster;
    const struct link_status *s = &t->copy.status;
    int64_t quiet_us = max_i64(t->longest_quiet_us, c->now_us - t->written_us);
    t->was_reverting |= s->state == LINK_REVERTING;
    if (s->state == LINK_PROMOTING && old->state == LINK_FOLLOWING)
        t->longest_quiet_us = 0;
    if (s->is_forced)
        return;
    if (s->state == LINK_SEALED && !m->has_losses && quiet_us < s->handover.quiet_ms * 900)
        cluster_violation(c, "%s is sealed after only %" PRId64 " ms of quiet", t->name,
                          quiet_us / 1000);
    if (s->state == LINK_SEALED && s->handover.awaits_producers && !t->has_producer)
        cluster_violation(c, "%s is sealed before a producer has arrived", t->name);
    if (s->state == LINK_PROMOTED && old->state == LINK_SEALED && s->handover.denies_writes &&
        !m->source.now.acls[t->index].has_denial)
        cluster_violation(c, "%s is promoted while the source accepts writes", t->name);
    m->denials += s->state == LINK_PROMOTED && s->denial == LINK_DENIAL_IN_FORCE;
    m->merges += s->state == LINK_REVERTING && old->cause == LINK_CAUSE_WRITTEN;
}

const char *handover_left_over(struct moving *m, const struct moving_topic *t)
{
    const struct link_status *s = &t->copy.status;
    const struct model_acls *acls = &m->source.now.acls[t->index];
    if (s->is_forced)
        return NULL;
    if (s->state == LINK_PROMOTED && s->handover.denies_writes)
        return acls->has_denial && acls->has_marker ? NULL : "its writes are not denied";
    return acls->has_denial || acls->has_marker ? "its ACLs are left at the source" : NULL;
}

/* ---- 243 ---- */

void handover_check_position(struct moving *m, const struct moving_topic *t, int32_t partition,
                             int group)
{
    const struct moving_partition *p = &t->copy.partition[partition];
    const struct moving_position *own = &p->position[group];
    struct model_log *l = m->source.now.topic[t->index].log[partition];
    int64_t copied = link_partition(t->view->link, partition).end_offset;
    int64_t found = m->source.offset[group][t->index][partition].offset, read_n = 0;
    for (int64_t at = copied; at < own->offset; at++)
        read_n += p->record[at - p->base].is_returned;
    bool skips = found > min_i64(own->offset, copied) + read_n;
    for (int64_t at = copied; at < min_i64(found, l->end); at++)
        skips |= model_at(l, at)->tag < MOVING_LOCAL_TAG;
    if (skips)
        cluster_violation(m->source.cluster,
                          "after the revert of %s/%d, the group %s skips a record before %" PRId64,
                          t->name, partition, model_group_names[group], found);
}
