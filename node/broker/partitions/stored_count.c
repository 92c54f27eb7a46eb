#include "broker/stored_count.h"
#include "broker/partitions/start.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/unread.h"

#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/redrive/resolved.h"

enum { BATCH_COST_BYTES = 512 };  /* in addition to its size, so that small ones are limited too */
enum { SAMPLE_BYTES = 64 << 10 }; /* that are read if every offset seems to be a letter */

struct count_scan {
    const struct partition *p;
    int64_t at, end; /* the offsets that are left */
    int64_t records, budget_bytes;
    int64_t sample_bytes;   /* what is left of SAMPLE_BYTES */
    bool has_other_offsets; /* it may have offsets without a record */
    bool is_stopped;
};

static int64_t resolved_records(const struct partition *p, int64_t from, int64_t end)
{
    return view_resolved_count(p->topic->view, p->index, from, end);
}

/* The log can start within a batch. */
static int64_t count_records_from(const struct partition *p, const struct wire_batch *batch,
                                  struct slice bytes, int64_t from)
{
    int64_t end = wire_batch_last_offset(batch) + 1, resolved = resolved_records(p, from, end);
    if (batch->records_count == wire_batch_offsets(batch))
        return end - from - resolved;
    if (from == batch->base_offset && resolved == 0)
        return batch->records_count;
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_cursor c;
    int64_t n = 0;
    if (admit_cursor_open(&c, scratch, 0, bytes))
        while (wire_record_next(&c.it, &c.record, NULL) == 1) {
            int64_t offset = wire_record_offset(batch, &c.record);
            n += offset >= from && resolved_records(p, offset, offset + 1) == 0;
        }
    admit_scratch_free(scratch);
    return n;
}

static bool count_stored_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct count_scan *s = arg;
    struct wire_batch batch;
    if (base_offset >= s->end)
        return false;
    s->is_stopped = s->budget_bytes <= 0 || (s->sample_bytes <= 0 && !s->has_other_offsets) ||
                    wire_batch_parse(bytes, &batch, NULL);
    if (s->is_stopped)
        return false;
    batch.base_offset = base_offset;
    bool is_aborted = batch.attributes & WIRE_BATCH_TRANSACTIONAL &&
                      partition_is_aborted(s->p, batch.producer_id, base_offset);
    if (!is_aborted && !(batch.attributes & WIRE_BATCH_CONTROL))
        s->records += count_records_from(s->p, &batch, bytes, max_i64(s->at, base_offset));
    s->at = max_i64(s->at, base_offset + wire_batch_offsets(&batch));
    s->has_other_offsets |= batch.records_count < wire_batch_offsets(&batch);
    s->budget_bytes -= (int64_t)bytes.n + BATCH_COST_BYTES;
    s->sample_bytes -= (int64_t)bytes.n + BATCH_COST_BYTES;
    return true;
}

static void count_partition_records(const struct broker *b, struct partition *p,
                                    int64_t *budget_bytes, struct stored_count *sum)
{
    const bool has_letters = p->topic->view->kind == TOPIC_DEAD_LETTERS;
    const int64_t stable = partition_stable_offset(p), start = start_for_clients(p);
    struct count_scan s = {.p = p,
                           .at = max_i64(plog_start_offset(p->log), start),
                           .end = has_letters ? stable : p->high_watermark,
                           .budget_bytes = *budget_bytes,
                           .sample_bytes = SAMPLE_BYTES};
    sum->partitions++;
    sum->bounds += s.at + s.end + resolved_records(p, s.at, s.end);
    if (partition_tier_row(p).version > 0 && start >= 0 && start < s.at) { /* only in the store */
        sum->records += s.at - start - resolved_records(p, start, s.at);
        sum->is_upper_bound = true;
    }
    if (s.at >= s.end)
        return;
    sum->is_upper_bound |= stable < s.end;
    s.has_other_offsets = !has_letters || p->outcomes ||
                          erasures_count(view_erased(p->topic->view, p->index), s.at, s.end) > 0;
    if (s.budget_bytes <= 0 || plog_scan(b->store, p->log, s.at, count_stored_batch, &s, NULL) ||
        s.is_stopped) {
        /* A long run of aborted records uses up the budget, and nothing may follow it. */
        if (s.records == 0 && *budget_bytes > 0)
            s.at = unread_first(b, p, s.at, s.end).offset;
        s.records += max_i64(s.end - s.at, 0) - resolved_records(p, s.at, s.end);
        sum->is_upper_bound |= s.has_other_offsets && s.at < s.end;
    }
    sum->records += s.records;
    *budget_bytes = s.budget_bytes;
}

struct stored_count broker_count_records(const struct broker *b, struct slice topic,
                                         int64_t *budget_bytes)
{
    const struct topic_row *t = topic_by_name(b, topic);
    struct stored_count sum = {0};
    for (int32_t i = 0; t && i < t->partitions_n; i++)
        if (t->partition[i] && t->partition[i]->lead)
            count_partition_records(b, t->partition[i], budget_bytes, &sum);
    return sum;
}
