#include "replica/compare.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"

enum { HEAD_BYTES = 24, EPOCH_BYTES = 12 };

int32_t replica_summary_epoch_at(const struct replica_summary *s, int64_t offset)
{
    int32_t i = s->epochs_n;
    while (i > 0 && s->epoch[i - 1].start > offset)
        i--;
    return i > 0 ? s->epoch[i - 1].epoch : -1;
}

static int64_t epoch_end(const struct replica_summary *s, int32_t i)
{
    return i + 1 < s->epochs_n ? s->epoch[i + 1].start : s->end;
}

/* Logs that share an epoch are equal up to the earlier of its two ends (invariant 4). */
int64_t replica_common_end(const struct replica_summary *a, const struct replica_summary *b)
{
    int32_t i = a->epochs_n - 1, k = b->epochs_n - 1;
    while (i >= 0 && k >= 0) {
        if (a->epoch[i].epoch == b->epoch[k].epoch)
            return min_i64(epoch_end(a, i), epoch_end(b, k));
        if (a->epoch[i].epoch > b->epoch[k].epoch)
            i--;
        else
            k--;
    }
    return min_i64(a->start, b->start);
}

/* Does `log` have the acknowledged records of `other`, or has it deleted them by raising its
 * start? It lists every epoch from its first one on, even below its start. */
static bool covers(const struct replica_summary *log, const struct replica_summary *other)
{
    int64_t end = other->acknowledged;
    if (end <= other->start)
        return true;
    /* The records count as deleted only if they are no newer than the first epoch of `log`. Newer
     * ones have to be found in an epoch that both logs share. */
    if (end <= log->start) {
        if (log->epochs_n == 0 || replica_summary_epoch_at(other, end - 1) <= log->epoch[0].epoch)
            return true;
    }
    return replica_common_end(log, other) >= end;
}

enum replica_verdict replica_compare(const struct replica_summary *leader,
                                     const struct replica_summary *follower, bool unproven)
{
    bool follower_covers = covers(follower, leader);
    if (!covers(leader, follower))
        return follower_covers ? REPLICA_COMPLETE : REPLICA_CONFLICT;

    /* The leader has all that the follower knows to be acknowledged. That settles it, unless the
     * leader's log may be outdated and the follower's high watermark late. */
    if (!unproven)
        return REPLICA_FOLLOWS;

    /* Ordinary crashes lead here too, so the change of leader must cost nothing: neither records
     * that were acknowledged with acks=1, nor a log start that clients were told (invariant 13). */
    bool costs_nothing =
        follower_covers && leader->acknowledged == leader->end && follower->start >= leader->start;
    bool ahead = follower->end > leader->end ||
                 (follower->end == leader->end && follower->start > leader->start);
    return costs_nothing && ahead ? REPLICA_LONGER : REPLICA_FOLLOWS;
}

bool replica_is_better(const struct replica_summary *a, const struct replica_summary *b)
{
    int32_t a_epoch = replica_summary_epoch_at(a, a->end);
    int32_t b_epoch = replica_summary_epoch_at(b, b->end);
    if (a_epoch != b_epoch)
        return a_epoch > b_epoch;
    if (a->end != b->end)
        return a->end > b->end;
    return a->start > b->start;
}

/* ---- between nodes: start, end, acknowledged (8 bytes each), then epoch (4) and start (8) ---- */

void replica_summary_encode(const struct replica_summary *s, struct bytes *out)
{
    ASSERT(s->epochs_n >= 0 && s->epochs_n <= REPLICA_SUMMARY_EPOCHS);
    bytes_add_be64(out, (uint64_t)s->start);
    bytes_add_be64(out, (uint64_t)s->end);
    bytes_add_be64(out, (uint64_t)s->acknowledged);
    for (int32_t i = 0; i < s->epochs_n; i++) {
        bytes_add_be32(out, (uint32_t)s->epoch[i].epoch);
        bytes_add_be64(out, (uint64_t)s->epoch[i].start);
    }
}

bool replica_summary_decode(struct slice in, struct replica_summary *out)
{
    if (in.n < HEAD_BYTES || (in.n - HEAD_BYTES) % EPOCH_BYTES != 0 ||
        (in.n - HEAD_BYTES) / EPOCH_BYTES > REPLICA_SUMMARY_EPOCHS)
        return false;
    out->start = (int64_t)be64_get(in.p);
    out->end = (int64_t)be64_get(in.p + 8);
    out->acknowledged = (int64_t)be64_get(in.p + 16);
    out->epochs_n = 0;
    struct replica_epoch last = {.epoch = -1};
    for (size_t at = HEAD_BYTES; at < in.n; at += EPOCH_BYTES) {
        struct replica_epoch next = {(int32_t)be32_get(in.p + at),
                                     (int64_t)be64_get(in.p + at + 4)};
        if (next.epoch <= last.epoch || next.start < last.start || next.start > out->end)
            return false;
        out->epoch[out->epochs_n++] = last = next;
    }
    return out->start >= 0 && out->start <= out->end && out->acknowledged >= 0 &&
           out->acknowledged <= out->end;
}
