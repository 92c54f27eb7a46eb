/* Loads batches into a partition. During a restore, the broker accepts batches with their
 * original offsets from an operator (node/broker/partitions/restore/restore.c). */
#include "commands/restore/load.h"

#include "base/check.h"
#include "base/problem.h"
#include "wire/append.h"

#include <stdio.h>

enum { SEND_BYTES = 4 << 20, TIMEOUT_MS = 30000 };

/* The first batches of `records` that fit into one request; at least one. */
static struct slice next_run(const struct load *l, struct slice records, uint64_t *count,
                             size_t *batches)
{
    ASSERT(records.n > 0 && l->send_bytes > 0);
    struct wire_batch b;
    size_t n = 0;
    *count = *batches = 0;
    while (n < records.n &&
           wire_batch_parse(slice_of(records.p + n, records.n - n), &b, NULL) == 0 &&
           (n == 0 || n + b.bytes.n <= l->send_bytes)) {
        n += b.bytes.n;
        *count += (uint64_t)b.records_count;
        ++*batches;
    }
    return slice_of(records.p, n);
}

/* A node that waits for its uploads has not failed, so that wait has no limit. */
static bool may_repeat(struct load *l, int rc, const struct wire_append_response *response,
                       int64_t *since_ms)
{
    if (response != NULL && phrase_in_slice(PHRASE_AWAITS_UPLOADS, response->error_message)) {
        if (!l->has_waited)
            (void)fprintf(stderr, "A disk is nearly full, so the restore waits for uploads to the "
                                  "tier store. If it stalls, see writ status.\n");
        l->has_waited = true;
        *since_ms = 0;
    }
    return kafka_again(&l->k, rc, since_ms);
}

static int send_batches(struct load *l, const struct manifest_partition *p, const struct bound *at,
                        struct slice records, struct err *err)
{
    int64_t since_ms = 0;
    l->send_bytes = l->send_bytes > 0 ? l->send_bytes : SEND_BYTES;
    while (records.n > 0) {
        const struct wire_append_response *response = NULL;
        uint64_t count;
        size_t batches;
        struct slice run = next_run(l, records, &count, &batches);
        struct bytes arrivals = {0};
        int rc = records_append_request(&l->k, load_request(p, at, run, &arrivals), &response, err);
        bytes_free(&arrivals);
        bool too_large = response != NULL && response->error_code == WIRE_E_MESSAGE_TOO_LARGE;
        if (rc == 0) {
            records = slice_of(records.p + run.n, records.n - run.n);
            l->sent += count;
            since_ms = 0;
        } else if (too_large && batches > 1) {
            l->send_bytes = run.n / 2;
        } else if (too_large) {
            return err_set(err, rc,
                           "%.*s/%d: a batch of %zu bytes does not fit into the node's journal; "
                           "raise the setting journal-file",
                           SLICE_FMT(at->topic), at->partition, run.n);
        } else if (!may_repeat(l, rc, response, &since_ms)) {
            return rc;
        }
    }
    return 0;
}

/* Skips the batches that end before `offset`. */
static struct slice skip_before(struct slice records, int64_t offset)
{
    struct wire_batch b;
    while (records.n > 0 && wire_batch_parse(records, &b, NULL) == 0 &&
           wire_batch_last_offset(&b) < offset)
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
    return records;
}

static int delete_before(struct kafka *k, const struct bound *at, int64_t offset, struct err *err)
{
    enum { VERSION = 1 };
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(k, at->topic, at->partition, &node, err);
    p.partition_index = at->partition;
    p.offset = offset;
    t.name = at->topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.timeout_ms = TIMEOUT_MS;
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_DELETE_RECORDS, VERSION, &req, &response, err);
    const struct wire_delete_records_response *r = response;
    if (rc != 0 || r->topics_n != 1 || r->topics[0].partitions_n != 1)
        return rc != 0 ? rc
                       : err_set(err, ERR_CORRUPT,
                                 "the response of node %d does not match the request", node);
    return kafka_error(r->topics[0].partitions[0].error_code, "topic", at->topic, at->partition,
                       err);
}

int load_delete_before(struct load *l, const struct bound *at, int64_t offset, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = delete_before(&l->k, at, offset, err);
    while (kafka_again(&l->k, rc, &since_ms));
    return rc;
}

static bool is_own_batch(const struct kafka *k, const struct wire_batch *ours,
                         const struct wire_batch *theirs)
{
    if (k->is_blank && ours->records_count > 0)
        return theirs->records_count == ours->records_count && records_are_same(k, ours, theirs, 0);
    return theirs->base_offset == ours->base_offset && theirs->crc == ours->crc &&
           slice_eq(theirs->records, ours->records);
}

/* The log may begin with a batch that straddles the saved start. The records before the start are
 * deleted only if that batch is the backup's own, so never a record of a client. */
static int set_start(struct load *l, const struct bound *at, struct slice first, int64_t start,
                     struct err *err)
{
    struct slice found = SLICE_NULL;
    struct wire_batch ours, theirs;
    int64_t now = 0, end = 0, since_ms = 0;
    int rc;
    if (wire_batch_parse(first, &ours, NULL) != 0 || ours.base_offset >= start)
        return 0;
    do {
        rc = kafka_offsets(&l->k, at->topic, at->partition, &now, &end, err);
        if (rc != 0 || now != ours.base_offset)
            continue;
        rc = records_fetch(&l->k, at->topic, at->partition, now, &found, err);
        if (rc == 0 && wire_batch_parse(found, &theirs, NULL) == 0 &&
            is_own_batch(&l->k, &ours, &theirs))
            rc = delete_before(&l->k, at, start, err);
    } while (kafka_again(&l->k, rc, &since_ms));
    return rc == ERR_LIMIT ? 0 : rc; /* retention has already deleted them */
}

/* ---- small partitions ---- */

/* Queues all batches of a partition, if its log is unused and they fit into one request. deleted_n
 * of their records lie before `start`. */
static bool defer(struct load *l, const struct manifest_topic *t, const struct bound *now,
                  struct slice records, int64_t start, uint64_t deleted_n)
{
    uint64_t count;
    size_t batches;
    l->send_bytes = l->send_bytes > 0 ? l->send_bytes : SEND_BYTES;
    if (!l->defers || load_queue_is_full(&l->queue) || now->offset[BOUND_END] > 0 ||
        records.n == 0 || records.n > LOAD_QUEUE_ITEM_BYTES ||
        next_run(l, records, &count, &batches).n < records.n)
        return false;
    struct load_item item = {
        .topic = t, .at = *now, .start = start, .records_n = count, .deleted_n = deleted_n};
    load_queue_add(&l->queue, item, records);
    return true;
}

/* Repeats the steps that have not succeeded, one at a time and with retries. */
static int complete(struct load *l, const struct load_item *item, struct err *err)
{
    struct slice records = bytes_slice(&item->records);
    const struct manifest_partition *p = &item->topic->partition[item->at.partition];
    int rc = item->step == LOAD_APPEND ? send_batches(l, p, &item->at, records, err) : 0;
    l->sent -= rc == 0 && item->step == LOAD_APPEND ? item->deleted_n : 0;
    return rc != 0 || item->step == LOAD_DONE ? rc
                                              : set_start(l, &item->at, records, item->start, err);
}

void load_flush(struct load *l,
                void (*failed)(void *arg, const struct manifest_topic *t, const struct err *why),
                void *arg)
{
    const struct manifest_topic *given_up = NULL;
    load_queue_send(&l->queue, &l->k);
    for (size_t i = 0; i < l->queue.n; i++) {
        const struct load_item *item = &l->queue.item[i];
        struct err why;
        l->sent += item->step != LOAD_APPEND ? item->records_n - item->deleted_n : 0;
        if (item->topic == given_up || complete(l, item, &why) == 0)
            continue;
        given_up = item->topic;
        failed(arg, given_up, &why);
    }
    load_queue_free(&l->queue);
}

/* ---- one partition ---- */

/* To create an empty log that starts above 0, sends an empty batch just before its start. */
static int load_empty(struct load *l, const struct manifest_topic *t, const struct bound *now,
                      struct err *err)
{
    const struct manifest_partition *p = &t->partition[now->partition];
    ASSERT(p->chunks_n == 0);
    uint8_t filler[WIRE_BATCH_HEADER_BYTES] = {0};
    struct slice batch = slice_of(filler, sizeof filler);
    if (p->end == 0 || now->offset[BOUND_START] >= p->end)
        return 0;
    wire_batch_put_empty(filler, p->end - 1, p->end - 1, 0);
    if (defer(l, t, now, batch, p->end, 0))
        return 0;
    int rc = now->offset[BOUND_END] == 0 ? send_batches(l, p, now, batch, err) : 0;
    return rc != 0 ? rc : set_start(l, now, batch, p->end, err);
}

int load_gap(struct load *l, const struct manifest_partition *p, struct bound *now, struct err *err)
{
    int64_t end = now->offset[BOUND_END], first = p->start;
    struct wire_batch b;
    if (end == 0 || end >= first)
        return 0;
    bytes_clear(&l->data);
    int rc = p->chunks_n > 0
                 ? parts_batches(l->location, p, &p->chunk[0], &(struct salvage){0}, &l->data, err)
                 : 0;
    struct slice records = skip_before(bytes_slice(&l->data), p->start);
    if (records.n > 0 && wire_batch_parse(records, &b, NULL) == 0)
        first = b.base_offset;
    if (rc != 0 || end >= first)
        return rc;
    bytes_clear(&l->data);
    salvage_add_empty(end, first, &l->data);
    now->offset[BOUND_END] = first;
    return send_batches(l, p, now, bytes_slice(&l->data), err);
}

/* The records before `start` in the first batch, if the log lacks that batch. */
static uint64_t count_deleted(struct slice records, int64_t start, const struct bound *now)
{
    struct wire_batch b;
    struct wire_record_iter iter;
    struct wire_record r;
    struct bytes scratch = {0};
    struct err ignored;
    uint64_t n = 0;
    if (records.n > 0 && wire_batch_parse(records, &b, NULL) == 0 && b.records_count > 0 &&
        b.base_offset < start && b.base_offset >= now->offset[BOUND_END] &&
        wire_record_iter_open(&iter, &b, RECORDS_MAX_BYTES, NULL, &scratch, NULL) == 0)
        while (wire_record_next(&iter, &r, &ignored) == 1 && wire_record_offset(&b, &r) < start)
            n++;
    bytes_free(&scratch);
    return n;
}

/* Sends what the log lacks. Compaction may have extended a saved batch over the end of the log. */
static int send_rest(struct load *l, const struct manifest_partition *p, const struct bound *now,
                     struct slice records, struct err *err)
{
    int64_t end = now->offset[BOUND_END];
    uint8_t rest[WIRE_BATCH_HEADER_BYTES] = {0};
    struct wire_batch b;
    int rc = 0;
    records = skip_before(records, end);
    if (l->splits && records.n > 0 && wire_batch_parse(records, &b, NULL) == 0 &&
        wire_batch_rest(&b, end, RECORDS_MAX_BYTES, rest)) {
        rc = send_batches(l, p, now, slice_of(rest, sizeof rest), err);
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
    }
    return rc != 0 ? rc : send_batches(l, p, now, records, err);
}

int load_partition(struct load *l, const struct manifest_topic *t, const struct bound *now,
                   struct err *err)
{
    const struct manifest_partition *p = &t->partition[now->partition];
    int64_t end = now->offset[BOUND_END];
    bool erases = false;
    int rc = p->chunks_n == 0 ? load_empty(l, t, now, err) : 0;
    if (rc == 0 && p->chunks_n > 0 && (end < p->end || now->offset[BOUND_START] < p->start))
        rc = erasing_select(&l->erasing, l->location, t, now->partition, p, &erases, err);
    for (size_t i = 0; i < p->chunks_n && rc == 0; i++) {
        const struct manifest_chunk *c = &p->chunk[i];
        bool has_start = c->first < p->start && now->offset[BOUND_START] < p->start;
        bytes_clear(&l->data);
        if (c->end > end || has_start)
            rc = parts_batches(l->location, p, c, l->salvage, &l->data, err);
        if (rc == ERR_CORRUPT) {
            struct err why = *err;
            return err_set(err, rc, "%s; --skip-damaged restores what is intact", why.msg);
        }
        if (rc == 0 && erases)
            rc = erasing_filter(&l->erasing, &l->data, true, err);
        struct slice records = skip_before(bytes_slice(&l->data), p->start);
        uint64_t deleted_n = rc == 0 ? count_deleted(records, p->start, now) : 0;
        if (rc == 0 && !(p->chunks_n == 1 && defer(l, t, now, records, p->start, deleted_n))) {
            rc = send_rest(l, p, now, records, err);
            l->sent -= rc == 0 ? deleted_n : 0;
            if (rc == 0 && has_start)
                rc = set_start(l, now, records, p->start, err);
        }
        l->done += (uint64_t)(c->end - c->first);
        progress_step(&l->progress, l->done, l->total);
    }
    return rc;
}
