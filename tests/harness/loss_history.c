/* Keeps a copy of what was committed under each history of a partition in --losses, as a backup
 * would, and checks what the histories say about these copies. */
#include "harness/accident.h"
#include "harness/known_faults.h"

#include "base/minmax.h"

/* NULL: there are too many. */
static struct loss_copy *copy_for(struct loss_place *place, const struct view_topic *t,
                                  int32_t index)
{
    struct partition_history h = view_history(t, index);
    int32_t epoch = h.n > 0 ? h.change[h.n - 1].leader_epoch : -1;
    for (int i = 0; i < place->copies_n; i++)
        if (place->copy[i].first_epoch == epoch)
            return &place->copy[i];
    if (place->copies_n == LOSS_COPIES_MAX)
        return NULL;
    struct loss_copy *copy = &place->copy[place->copies_n++];
    copy->first_epoch = epoch;
    view_history_chain(t, index, &copy->chain);
    return copy;
}

static int64_t common_end(const struct loss_log *a, const struct loss_log *b)
{
    int64_t same = 0;
    while (same < min_i64(a->n, b->n) && a->record[same] == b->record[same])
        same++;
    return same;
}

static void add_committed(struct loss_log *to, const struct loss_log *from)
{
    for (; to->n < min_i64(from->n, from->high_watermark); to->n++) {
        MEM_ROOM(to->record, to->n, to->cap, 64);
        to->record[to->n] = from->record[to->n];
    }
}

/* A loss is unnoticed if a leader begins to serve without committed records, and the history has
 * not changed since the previous leader. A change beyond the log's end preceded the loss. */
void loss_watch_leader(const struct cluster *c, struct loss_place *place, const struct partition *p,
                       const struct loss_log *log)
{
    if (!p || p->role != ROLE_LEADER || p->leader_epoch < place->served_epoch)
        return;
    if (p->leader_epoch > place->served_epoch) {
        struct partition_history h = view_history(p->topic->view, p->index);
        int64_t same = common_end(&place->served, log);
        bool is_noticed =
            history_changed_since(h, place->served_epoch) && h.change[h.n - 1].offset <= log->n;
        if (c->result->snapshots && same < place->served.n && !is_noticed)
            place->unnoticed_from = min_i64(place->unnoticed_from, same);
        place->served.n = same;
        place->served_epoch = p->leader_epoch;
    }
    add_committed(&place->served, log);
}

void loss_copy_leader(struct loss_place *place, const struct partition *p,
                      const struct loss_log *log)
{
    if (!p || p->role != ROLE_LEADER || history_is_pending(view_history(p->topic->view, p->index)))
        return;
    struct loss_copy *copy = copy_for(place, p->topic->view, p->index);
    if (copy)
        add_committed(&copy->log, log);
}

void loss_check_copies(struct cluster *c, int at)
{
    const struct loss_place *place = &c->losses->place[at];
    for (const struct loss_copy *a = place->copy; a < place->copy + place->copies_n; a++) {
        for (const struct loss_copy *b = place->copy; b < a; b++) {
            int64_t agreement = history_agreement(&a->chain, &b->chain);
            int64_t end = min_i64(agreement, min_i64(a->log.n, b->log.n));
            int64_t same = common_end(&a->log, &b->log);
            if ((agreement == HISTORY_UNKNOWN || same < end) &&
                !(same >= place->unnoticed_from &&
                  known_fault_is_exempt(FAULT_snapshot_loss_unrecorded)))
                cluster_violation(c,
                                  "place %d: the histories from the epochs %d and %d agree below "
                                  "offset %lld, but their records only below %lld",
                                  at, b->first_epoch, a->first_epoch, (long long)agreement,
                                  (long long)same);
        }
    }
}
