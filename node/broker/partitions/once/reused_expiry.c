/* Other quarantined records wait for a person, and raise alarms before a limit deletes them. One
 * with a reused ID is usually a retry, so it raises none, and expires with its topic's retention.
 * A log loses only its beginning, so it stays as long as an earlier record does. */
#include "broker/partitions/once/reused.h"

#include "admit/reused.h"
#include "base/minmax.h"
#include "broker/partitions/transactions/stable.h"
#include "catalogue/redrive/resolved.h"

enum { SEARCH_MAX_BYTES = 1 << 20, SEARCH_BATCH_BYTES = 1024 }; /* the second is charged for each */

struct reused_search {
    const struct partition *p;
    struct admit_scratch *scratch;
    int64_t at, end;    /* no record before `at` ends the search */
    int64_t before_ms;  /* a record that has arrived later ends it */
    int64_t left_bytes; /* what it may still read */
    bool is_found;
};

/* Does any reader get a record of the batch? */
static bool is_visible(const struct reused_search *s, const struct wire_batch *batch,
                       int64_t base_offset)
{
    const struct partition *p = s->p;
    int64_t first = view_resolved_skip(p->topic->view, p->index, max_i64(s->at, base_offset));
    if (batch->records_count == 0 || batch->attributes & WIRE_BATCH_CONTROL ||
        first >= base_offset + wire_batch_offsets(batch))
        return false;
    return !(batch->attributes & WIRE_BATCH_TRANSACTIONAL) ||
           !partition_is_aborted(p, batch->producer_id, base_offset);
}

static bool search_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct reused_search *s = arg;
    struct wire_batch batch;
    if (base_offset >= s->end)
        return false;
    s->is_found =
        wire_batch_parse(bytes, &batch, NULL) != 0 ||
        (is_visible(s, &batch, base_offset) &&
         (batch.base_timestamp >= s->before_ms || !admit_has_only_reused(bytes, s->scratch)));
    if (s->is_found)
        return false;
    s->at = min_i64(base_offset + wire_batch_offsets(&batch), s->end);
    s->left_bytes -= (int64_t)bytes.n + SEARCH_BATCH_BYTES;
    return s->left_bytes > 0;
}

static struct reused_search search_from(const struct broker *b, struct partition *p, int64_t from,
                                        int64_t end, int64_t before_ms)
{
    struct reused_search s = {
        .p = p, .at = from, .end = end, .before_ms = before_ms, .left_bytes = SEARCH_MAX_BYTES};
    if (from >= end)
        return s;
    s.scratch = admit_scratch_new();
    s.is_found |= plog_scan(b->store, p->log, from, search_batch, &s, NULL) != 0;
    admit_scratch_free(s.scratch);
    s.scratch = NULL;
    return s;
}

/* Returns NULL unless the partition is in the quarantine of a topic with `once`. */
static const struct view_topic *parent_with_once(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    const struct view_topic *parent = view_is_quarantine(t) ? view_parent(b->view, t) : NULL;
    return parent && parent->contract->once.id != ONCE_NONE ? parent : NULL;
}

int64_t reused_skip(const struct broker *b, struct partition *p, int64_t from)
{
    struct partition_reused *known = &p->reused;
    if (!parent_with_once(b, p))
        return from;
    if (!partition_has_version(p, known->version) || from < known->from || from > known->to)
        *known = (struct partition_reused){from, from, partition_version(p)};
    struct reused_search s = search_from(b, p, known->to, p->high_watermark, INT64_MAX);
    known->to = s.at;

    /* An unfinished search raises no alarm. The next one continues it. */
    return s.is_found ? s.at : max_i64(s.at, p->high_watermark);
}

int64_t reused_expired_end(const struct broker *b, struct partition *p)
{
    const struct view_topic *parent = parent_with_once(b, p);
    if (!parent || parent->retention_ms < 0)
        return 0;
    int64_t start = plog_start_offset(p->log),
            end = min_i64(p->high_watermark, partition_stable_offset(p));
    return search_from(b, p, start, end, b->early_ms - parent->retention_ms).at;
}
