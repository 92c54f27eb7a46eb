/* A replica of an unknown topic is left alone, because the view may be older than the disk. One
 * that was moved away is removed when the leader has confirmed that it has the acknowledged
 * records: the move may have copied an outdated replica, or the voters may have forgotten a later
 * one. Otherwise the leader has the catalogue assign the replica to this node again. */
#include "broker/partitions/orphans.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/repair/compare.h"

#include "base/log.h"

enum { ASK_AGAIN_MS = 1000 };

/* Its partition, if the view assigns it to others. The view must include this process's
 * registration, because an earlier one may be older than the replica. */
static const struct view_partition *moved_away(const struct broker *b, const struct plog *log)
{
    if (plog_user(log) || !b->partitions.registered || !b->broker_epoch)
        return NULL;
    const struct view_topic *t = discard_find_topic(b, plog_id(log));
    int32_t index = plog_id(log)->partition;
    if (!t || t->deleted || index >= t->partitions_n)
        return NULL;
    const struct view_partition *v = &t->partition[index];
    return view_ids_have(v->replicas, v->replicas_n, b->config.node_id) ? NULL : v;
}

static void orphan_remove(struct broker *b, struct plog *log)
{
    const struct view_topic *t = discard_find_topic(b, plog_id(log));
    ASSERT(t && !plog_user(log));
    log_event(LOG_INFO, "broker",
              t->deleted ? "topic removed" : "replica of an earlier life removed",
              LOG_S("topic", view_topic_name(t)), LOG_I("partition", plog_id(log)->partition));
    store_delete(b->store, log, &b->ops);
}

static void orphan_agreed(struct broker *b, const struct plog_id *id, int32_t leader_epoch,
                          int64_t common_end)
{
    struct plog *log = store_find(b->store, id);
    if (!log)
        return;
    /* The replica may have been assigned here again, and a later leader may lack its records. */
    const struct view_partition *v = moved_away(b, log);
    if (!v || v->leader_epoch != leader_epoch)
        return;
    /* Records for which the consent proves nothing are saved first. */
    const struct view_topic *t = discard_find_topic(b, plog_id(log));
    if (!discard_prepare(b, t, log, discard_unproven_from(t, log, common_end)))
        return; /* orphans_step asks again */
    orphan_remove(b, log);
    b->partitions.orphan_replicas--;
}

void orphans_look(struct broker *b)
{
    b->partitions.orphan_replicas = 0;
    for (struct plog *log = store_next(b->store, NULL), *next; log; log = next) {
        next = store_next(b->store, log);
        if (plog_user(log))
            continue;
        const struct view_topic *t = discard_find_topic(b, plog_id(log));
        bool moved = moved_away(b, log) != NULL;
        /* An empty replica needs no consent. */
        bool needs_consent = plog_end_offset(log) > plog_start_wanted(log);
        bool is_deleted = t && t->deleted;
        if (is_deleted || (moved && !needs_consent)) {
            orphan_remove(b, log);
            continue;
        }
        b->partitions.orphan_replicas++;
        b->partitions.comparisons.orphans_due |= moved && !b->config.borrowed;
    }
}

int64_t orphans_deadline_ms(const struct broker *b)
{
    const struct comparisons *all = &b->partitions.comparisons;
    return all->orphans_due ? all->orphans_again_ms : INT64_MAX;
}

void orphans_step(struct broker *b)
{
    struct comparisons *all = &b->partitions.comparisons;
    if (orphans_deadline_ms(b) > b->now_ms)
        return;
    all->orphans_due = false;
    all->orphans_again_ms = b->now_ms + ASK_AGAIN_MS;
    for (struct plog *log = store_next(b->store, NULL); log; log = store_next(b->store, log)) {
        const struct view_partition *v = moved_away(b, log);
        if (v)
            compare_ask(b, log, v, orphan_agreed);
        all->orphans_due |= v != NULL;
    }
}
