#include "broker/partitions/discard_state.h"

#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/kept_records.h"
#include "catalogue/outage.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/view.h"

const struct view_topic *discard_find_topic(const struct broker *b, const struct plog_id *id)
{
    struct topic_id topic;
    memcpy(topic.bytes, id->topic, sizeof topic.bytes);
    return view_topic_by_id(b->view, &topic);
}

const struct view_topic *discard_live_topic(const struct broker *b, const struct plog_id *id)
{
    const struct view_topic *t = discard_find_topic(b, id);
    if (!t || t->deleted || id->partition >= t->partitions_n)
        return NULL;
    return t;
}

/* ---- which records may be the last copy ---- */

int64_t discard_unproven_from(const struct view_topic *t, const struct plog *log,
                              int64_t common_end)
{
    int64_t proven = max_i64(plog_high_watermark(log), common_end), resume;
    int32_t epoch = plog_epoch_at(log, plog_end_offset(log) - 1);
    struct partition_history h = view_history(t, plog_id(log)->partition);
    /* A later change of history may have replaced even those records. Until its offset is known,
     * that could be any of them. */
    if (history_locate(h, proven, epoch, &resume) == HISTORY_PENDING)
        return 0;
    return resume;
}

enum loss {
    LOSS_UNRECORDED, /* no change of history covers the records */
    LOSS_ACCEPTED,   /* one does, such as an unclean election or a restore */
    LOSS_UNREVIEWED, /* a recovery or a snapshot came after them, and may have lost them unseen */
};

static bool is_unreviewed(const struct history_change *c)
{
    return c->cause == HISTORY_BY_RECOVERY || c->cause == HISTORY_BY_SNAPSHOT;
}

/* What the history says about records up to this epoch that leave the topic from this offset on. In
 * a recovery, the operator gives up only what the lost nodes had. */
static enum loss loss_of(const struct view_topic *t, const struct plog_id *id, int64_t epoch,
                         int64_t from)
{
    struct partition_history h = view_history(t, id->partition);
    for (; history_changed_since(h, (int32_t)epoch); h.n--) {
        const struct history_change *c = &h.change[h.n - 1];
        if (is_unreviewed(c))
            return LOSS_UNREVIEWED;
        if (c->offset != HISTORY_OFFSET_PENDING && c->offset <= from)
            return LOSS_ACCEPTED;
    }
    return LOSS_UNRECORDED;
}

/* After an ordinary crash, a replica discards only records above its high watermark. */
static bool needs_review(const struct view_topic *t, const struct plog *log, int64_t from)
{
    struct partition_history h = view_history(t, plog_id(log)->partition);
    for (; history_changed_since(h, plog_last_epoch(log)); h.n--)
        if (is_unreviewed(&h.change[h.n - 1]))
            return true;
    return from < plog_high_watermark(log);
}

/* Without an outage, each leader was in sync and running when it was elected, so it has all that
 * was acknowledged. The gap counts from the last common record, because the voters may have
 * forgotten later epochs. A single replica skips no epochs. */
static bool may_precede_outage(const struct view_topic *t, const struct plog *log, int64_t from)
{
    const struct view_partition *v = &t->partition[plog_id(log)->partition];
    return v->replicas_n == 1 ||
           v->leader_epoch - OUTAGE_SKIP_LEAST_EPOCHS >= plog_epoch_at(log, from - 1);
}

enum discarded_kind discard_classify(const struct view_topic *t, const struct plog *log,
                                     int64_t from)
{
    /* Records of a retained topic are replaced by a resync, unless a snapshot went unnoticed. */
    if (needs_review(t, log, from))
        return t->is_retained ? DISCARDED_KEEP : DISCARDED_REVIEW;
    bool is_accepted = loss_of(t, plog_id(log), plog_last_epoch(log), from) == LOSS_ACCEPTED;
    if (is_accepted || !may_precede_outage(t, log, from))
        return DISCARDED_TAIL;
    return DISCARDED_KEEP;
}

/* One leader has written the last records of both, so the log only lags (invariant 4). */
static bool is_prefix_of_tier(const struct view_topic *t, const struct plog *log)
{
    struct partition_tier row = view_tier(t, plog_id(log)->partition);
    int64_t end = plog_end_offset(log);
    return end <= row.end && row.last_epoch >= 0 && plog_epoch_at(log, end - 1) == row.last_epoch;
}

/* The elected replica reports a pending offset only after it has discarded its records. */
static bool begins_accepted_change(const struct view_topic *t, const struct plog *log)
{
    struct partition_history h = view_history(t, plog_id(log)->partition);
    return history_is_pending(h) && !is_unreviewed(&h.change[h.n - 1]);
}

bool discard_must_save(const struct broker *b, const struct view_topic *t, const struct plog *log,
                       int64_t from)
{
    enum loss loss = loss_of(t, plog_id(log), plog_last_epoch(log), from);
    if (loss == LOSS_ACCEPTED)
        return false;

    /* A follower or a moved replica waits for all records that may have been acknowledged. */
    if (t->partition[plog_id(log)->partition].leader != b->config.node_id)
        return discard_classify(t, log, from) != DISCARDED_TAIL;

    /* While an elected replica waits, the partition has no leader. Without a recorded loss, it
     * discards only what was uploaded to the tier. */
    if (loss == LOSS_UNRECORDED)
        return false;
    return !begins_accepted_change(t, log) && !is_prefix_of_tier(t, log);
}

/* ---- how long records are kept ---- */

/* An operator has cut the records of this epoch below the result. */
static int64_t cut_below(const struct view_topic *t, const struct plog_id *id, int64_t epoch)
{
    if (id->partition >= t->cuts_n)
        return 0;
    const struct view_cut *cut = &t->cut[id->partition];
    return epoch <= cut->leader_epoch ? cut->offset : 0;
}

static int64_t start_offset(const struct broker *b, const struct view_topic *t,
                            const struct plog_id *id)
{
    if (t->tiering.on || view_tier(t, id->partition).version > 0)
        return view_tier(t, id->partition).start;
    const struct plog *log = store_find(b->store, id);
    return log ? plog_start_offset(log) : 0;
}

int64_t discard_deleted_below(const struct broker *b, const struct view_topic *t,
                              const struct plog *log)
{
    int64_t start = max_i64(plog_start_wanted(log), start_offset(b, t, plog_id(log)));
    int32_t epoch = plog_epoch_at(log, plog_stable_offset(log) - 1);
    return max_i64(start, cut_below(t, plog_id(log), epoch));
}

static bool may_expire(const struct broker *b, const struct view_topic *t)
{
    return !b->group_time.doubted && !view_suspends_retention(b->view, t);
}

static bool exceeds_retention(const struct broker *b, const struct view_topic *t,
                              const struct discarded_name *name)
{
    int64_t retention_ms =
        view_retention_in_force_ms(b->view, t, view_longest_retention_ms(b->view, t), b->time_ms);
    return t->cleanup != CLEANUP_COMPACT && retention_ms >= 0 &&
           b->time_ms - name->newest_ms > retention_ms && may_expire(b, t);
}

/* Some of the records may have been replaced or deleted since. */
static bool exceeds_max_lag(const struct broker *b, const struct view_topic *t,
                            const struct discarded_name *name)
{
    return t->compaction.on && b->time_ms - name->saved_ms > t->compaction.max_lag_ms &&
           may_expire(b, t);
}

/* No search sees the files, so any erasure in the partition covers them. A deleted topic no longer
 * shows its erasures. */
const char *discard_why_erased(const struct view_topic *t, const struct discarded_name *name)
{
    if (!t)
        return "the topic was deleted";
    const struct partition_erasures *e = view_erased(t, name->id.partition);
    return e && e->sequence > name->erased ? "an erasure covers the partition" : NULL;
}

static const char *why_partly_deleted(const struct view_topic *t, const struct discarded_name *name)
{
    if (cut_below(t, &name->id, name->epoch) > name->first)
        return "some of their offsets were cut";
    return discard_why_erased(t, name);
}

/* Such a file is removed only by a rule that applies to all its records. A rule that applies to a
 * part of them raises the alarm instead, because files are not rewritten. */
static bool may_be_last_copy(const struct view_topic *t, const struct discarded_name *name)
{
    return name->kind != DISCARDED_TAIL &&
           loss_of(t, &name->id, name->epoch, name->first) != LOSS_ACCEPTED;
}

const char *discard_why_deleted(const struct broker *b, const struct discarded_name *name)
{
    const struct view_topic *t = discard_live_topic(b, &name->id);
    if (!t)
        return discard_why_erased(t, name);
    if (max_i64(start_offset(b, t, &name->id), cut_below(t, &name->id, name->epoch)) >= name->end)
        return "their offsets were deleted";
    if (may_be_last_copy(t, name))
        return NULL;
    return why_partly_deleted(t, name);
}

const char *discard_why_not_kept(const struct broker *b, const struct discarded_name *name)
{
    const struct view_topic *t = discard_live_topic(b, &name->id);
    if (!t)
        return discard_why_deleted(b, name);
    /* Retention applies to all the records, but compaction only to some. */
    if (exceeds_retention(b, t, name))
        return "they have expired";
    if (exceeds_max_lag(b, t, name) && !may_be_last_copy(t, name))
        return "they have expired";
    return discard_why_deleted(b, name);
}

bool discard_awaits_review(const struct broker *b, const struct discarded_name *name)
{
    if (name->kind != DISCARDED_KEEP)
        return name->kind == DISCARDED_REVIEW;
    const struct view_topic *t = b->view ? discard_live_topic(b, &name->id) : NULL;
    if (!t)
        return false;
    /* A rule demands that some of its records go, but none removes the whole file. */
    bool is_partly_due = why_partly_deleted(t, name) || exceeds_max_lag(b, t, name);
    return is_partly_due && !discard_why_not_kept(b, name);
}
