/* What is particular to copying from Kafka: batches are converted, and the catalogue has a row for
 * each partition. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"
#include "mirror/copy/batches.h"
#include "wire/append.h"

#include <stdlib.h>

enum { READ_COMMITTED = 1 };

/* Until this time, the source keeps every tombstone that follows the copied records. */
static int64_t tombstones_kept_ms(const struct copy_partition *p)
{
    const struct gateway *g = p->topic->copier->run->gateway;
    if (!p->lag.has_reached)
        return copy_row(p).tombstones_ms;
    return gateway_time_ms(g) - lag_age_ms(&p->lag, gateway_now_ms(g)) +
           min_i64(p->topic->view->compaction.delete_retention_ms, INT64_MAX / 2);
}

/* The next leader needs that time, but not exactly. */
static void save_tombstones_time(struct copy_partition *p)
{
    const struct view_topic *t = p->topic->view;
    struct partition_link row = copy_row(p);
    int64_t stored_ms = row.tombstones_ms;
    row.tombstones_ms = tombstones_kept_ms(p);
    if (t->cleanup != CLEANUP_DELETE &&
        labs(row.tombstones_ms - stored_ms) >
            max_i64(t->compaction.delete_retention_ms / 4, MIRROR_TOMBSTONES_SAVE_MS))
        copy_want_row(p, row);
}

static void act_on(struct copy_partition *p, const struct batches *b, enum batches_result result)
{
    struct partition_link row = copy_row(p);
    struct mirror_problem problem;
    if (result == BATCHES_NEW_EPOCH) { /* the batches are fetched again when the row has it */
        row.source_epoch = batches_last_epoch(b->input);
        copy_want_row(p, row);
    } else if (result == BATCHES_COMPACTED) {
        copy_stop(p->topic, LINK_CAUSE_TOMBSTONES, p->index, b->next);
    } else if (result == BATCHES_DIVERGED) {
        copy_stop(p->topic, LINK_CAUSE_TRUNCATED, p->index, b->next - 1);
    } else if (result == BATCHES_OLD_FORMAT) {
        copy_stop(p->topic, LINK_CAUSE_FORMAT, p->index, b->next);
    } else if (result == BATCHES_INVALID) {
        mirror_problem_set(&problem, "link.corrupt",
                           "the source sent an invalid batch for partition %d at offset %lld: %s",
                           p->index, (long long)b->next, b->err.msg);
        copy_fail(p, &problem);
    } else {
        save_tombstones_time(p);
    }
}

static void take_records(struct copy_partition *p, const struct wire_fetch_response_partition *got)
{
    struct copier *c = p->topic->copier;
    struct partition_link row = copy_row(p);
    struct batches b = {.next = p->next,
                        .first = row.first_offset,
                        .max_epoch = row.source_epoch,
                        .forbids_gaps = p->topic->view->cleanup != CLEANUP_DELETE &&
                                        p->next > row.first_offset &&
                                        gateway_time_ms(c->run->gateway) > tombstones_kept_ms(p),
                        .last = p->last,
                        .input = got->records};
    int64_t start = min_i64(got->log_start_offset, p->acknowledged);
    bool raises_start = start > p->start_sent;
    enum batches_result result;
    p->start_sent = max_i64(start, p->start_sent);
    records_aborted_take(&b.aborted, got);
    do {
        bytes_clear(&c->scratch);
        result = batches_convert(&b, &c->scratch);
        if (c->scratch.n > 0 || raises_start)
            copy_append(p, bytes_slice(&c->scratch), b.next, b.records_n);
    } while (result == BATCHES_MORE);
    records_aborted_free(&b.aborted);
    p->last = b.last;
    p->refetches_last &= b.input.n == got->records.n;
    act_on(p, &b, result);
}

static bool is_copied(const struct link_run *run, const struct view_topic *t)
{
    return run_owns(run, t) && link_copies(t->link);
}

static void describe_linked(struct copy_topic *t)
{
    t->link = t->view->link;
    memcpy(t->source_id, t->link->source_id, sizeof t->source_id); /* it is set only once */
}

static void set_offset(const struct copy_partition *p, struct wire_fetch_request_partition *asked)
{
    asked->fetch_offset = copy_position(p) - (p->refetches_last ? 1 : 0);
}

static bool check_range(struct copy_partition *p, const struct wire_fetch_response_partition *got)
{
    if (!got->error_code)
        return true;
    p->is_out_of_range = true;
    p->phase = COPY_UNVALIDATED;
    return false;
}

const struct copy_kind copy_from_kafka = {
    .purpose = WIRE_PURPOSE_LINK,
    .isolation_level = READ_COMMITTED,
    .fetch_min_bytes = MIRROR_FETCH_BYTES,
    .fetch_max_bytes = MIRROR_FETCH_BYTES,
    .unacknowledged_bytes = MIRROR_UNACKNOWLEDGED_BYTES,
    .copies = is_copied,
    .describe = describe_linked,
    .validate = copy_validate,
    .position = set_offset,
    .admit = copy_admit_by_rules,
    .check = check_range,
    .take = take_records,
};
