/* Takes from topics that are masked or have erased records. The acquired records are rebuilt by one
 * job. The holder is told only of those that it receives, and the others are settled here. */
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/masks/view_personal.h"
#include "kafka/access/checks.h"
#include "kafka/queues/share.h"
#include "log/clean.h"

/* Without dead letters, a withheld record stays in the queue and is tried again after so long. */
enum { WITHHELD_DELAY_MS = 60000 };

static struct partition *partition_of(const struct broker *b, const struct share_part *part)
{
    int16_t error;
    struct topic_row *t = topic_by_id_live(b, part->place.topic.bytes);
    return t ? partition_find(b, t, part->place.partition, &error) : NULL;
}

bool share_is_masked(const struct broker *b, const struct share_work *work,
                     const struct topic_row *t)
{
    return clearance_of(b, work->row, t->view, PURPOSE_READ, work->as_uncleared) != DISCLOSURE_REAL;
}

/* Batches in memory are from the tier, or were cut from one of either place. */
static bool buffer_has_erased(const struct partition *p, struct slice batches)
{
    struct wire_batch batch;
    for (; !wire_batch_parse(batches, &batch, NULL); batches = slice_from(batches, batch.bytes.n))
        if (erasures_overlap(view_erased(p->topic->view, p->index), batch.base_offset,
                             wire_batch_last_offset(&batch), batch.partition_leader_epoch))
            return true;
    return false;
}

/* The queue skips erased records, but the batches of the others may contain them. */
static bool has_erased(const struct partition *p, const struct queue_take_part *taken)
{
    for (uint32_t i = 0; p->topic->view->erasures && i < taken->pieces_n; i++) {
        const struct send_part *s = &taken->piece[i];
        if (s->buf ? buffer_has_erased(p, s->bytes)
                   : redact_has_erased(p, s->range.first_offset, s->range.next_offset, false))
            return true;
    }
    return false;
}

/* A share group may read a quarantine or dead letters. */
static bool has_resolved(const struct partition *p, const struct queue_take_part *taken)
{
    struct wire_batch batch;
    for (uint32_t i = 0; p->topic->view->resolved && i < taken->pieces_n; i++) {
        const struct send_part *s = &taken->piece[i];
        if (!s->buf && redact_has_resolved(p, s->range.first_offset, s->range.next_offset))
            return true;
        for (struct slice rest = s->buf ? s->bytes : SLICE_NULL;
             !wire_batch_parse(rest, &batch, NULL); rest = slice_from(rest, batch.bytes.n))
            if (redact_has_resolved(p, batch.base_offset, wire_batch_last_offset(&batch) + 1))
                return true;
    }
    return false;
}

static bool needs_redaction(const struct broker *b, const struct share_work *work,
                            const struct share_part *part)
{
    const struct partition *p = share_has_records(part) ? partition_of(b, part) : NULL;
    return p && (share_is_masked(b, work, p->topic) || has_erased(p, part->taken) ||
                 has_resolved(p, part->taken));
}

/* Do the file ranges still hold what the take has found in an earlier step? */
static bool is_intact(const struct partition *p, const struct queue_take_part *taken)
{
    if (!p || !partition_has_version(p, taken->version))
        return false;
    for (const struct send_part *s = taken->piece; s < taken->piece + taken->pieces_n; s++)
        if (!s->buf && (s->range.next_offset <= plog_start_offset(p->log) ||
                        plog_range_is_replaced(p->log, &s->range)))
            return false;
    return true;
}

/* ---- the result ---- */

static void ignore_result(struct broker *b, struct queue_ack *ack)
{
    (void)b;
    (void)ack;
}

static void settle(struct broker *b, const struct share_work *work, struct queue_ack *ack)
{
    ack->group = work->group;
    ack->done = ignore_result;
    queue_acknowledge(b, ack);
    queue_ack_cancel(b, ack);
}

void share_give_back(struct broker *b, struct share_work *work, struct share_part *part)
{
    const struct queue_take_part *taken = part->taken;
    struct queue_ack ack = {.items_n = (uint32_t)taken->acquired_n};
    ack.item = arena_zalloc(&work->row->arena, ack.items_n + 1, sizeof *ack.item);
    for (uint32_t i = 0; i < ack.items_n; i++)
        ack.item[i] = (struct queue_ack_item){.topic = taken->topic,
                                              .partition = taken->partition,
                                              .holder = work->holder,
                                              .outcome = {.first = taken->acquired[i].first,
                                                          .last = taken->acquired[i].last,
                                                          .verdict = QUEUE_RETURN}};
    settle(b, work, &ack);
    for (uint32_t i = 0; i < taken->pieces_n; i++)
        buf_unref(taken->piece[i].buf);
    part->taken = NULL;
}

/* The acquired ranges of one part, divided between the holder and the queue. */
struct division {
    const struct share_work *work;
    struct queue_take_part *taken;
    struct queue_ack ack;
};

static void division_keep(struct division *d, struct queue_acquired range)
{
    if (range.first > range.last)
        return;
    d->taken->acquired[d->taken->acquired_n++] = range;
    d->taken->records_n += (int32_t)(range.last - range.first + 1);
}

static void division_settle(struct division *d, struct queue_outcome outcome)
{
    if (outcome.first > outcome.last)
        return;
    d->ack.item[d->ack.items_n++] = (struct queue_ack_item){
        .topic = d->taken->topic,
        .partition = d->taken->partition,
        .holder = d->work->holder,
        .outcome = outcome,
        .reason = outcome.verdict == QUEUE_REJECT ? SLICE_LIT(SHARE_WITHHELD) : SLICE_NULL};
}

static struct queue_outcome outcome_of(const struct division *d, const struct redact_omission *o,
                                       int64_t first, int64_t last)
{
    struct queue_outcome outcome = {.first = first, .last = last, .verdict = QUEUE_GAP};
    if (o->is_withheld)
        outcome.verdict = d->taken->has_dead_letters ? QUEUE_REJECT : QUEUE_RETURN;
    outcome.delay_ms = outcome.verdict == QUEUE_RETURN ? WITHHELD_DELAY_MS : 0;
    return outcome;
}

/* *at is the first omission that may concern this range or a later one. */
static void divide_range(struct division *d, const struct redact_item *item, size_t *at,
                         struct queue_acquired range)
{
    int64_t last = min_i64(range.last, item->next_offset - 1);
    for (; *at < item->omitted_n && item->omitted[*at].first <= last; ++*at) {
        const struct redact_omission *o = &item->omitted[*at];
        int64_t from = max_i64(o->first, range.first), to = min_i64(o->last, last);
        if (from > to)
            continue;
        division_keep(d, (struct queue_acquired){range.first, from - 1, range.deliveries});
        division_settle(d, outcome_of(d, o, from, to));
        range.first = to + 1;
        if (o->last > last)
            break;
    }
    division_keep(d, (struct queue_acquired){range.first, last, range.deliveries});
    division_settle(d, (struct queue_outcome){.first = max_i64(range.first, last + 1),
                                              .last = range.last,
                                              .verdict = QUEUE_RETURN});
}

static void use_result(struct broker *b, struct share_work *work, struct share_part *part,
                       const struct redact_item *item)
{
    struct queue_take_part *taken = part->taken;
    struct arena *arena = &work->row->arena;
    size_t most = 2 * item->only_n + item->omitted_n + 1, at = 0;
    struct division d = {work, taken, {.item = arena_zalloc(arena, most, sizeof *d.ack.item)}};
    for (uint32_t i = 0; i < taken->pieces_n; i++)
        buf_unref(taken->piece[i].buf);
    taken->acquired = arena_zalloc(arena, most, sizeof *taken->acquired);
    taken->acquired_n = taken->records_n = 0;
    for (size_t i = 0; i < item->only_n; i++)
        divide_range(&d, item, &at, item->only[i]);
    taken->pieces_n = taken->acquired_n > 0;
    taken->size_bytes = taken->pieces_n ? item->result->n : 0;
    if (taken->pieces_n)
        taken->piece[0] =
            (struct send_part){.buf = buf_ref(item->result), .bytes = buf_bytes(item->result)};
    settle(b, work, &d.ack);
}

/* `item` is NULL if the part was not in the job. */
static bool may_be_sent(const struct broker *b, const struct share_work *work,
                        const struct share_part *part, const struct redact_item *item)
{
    const struct partition *p = partition_of(b, part);
    if (!item)
        return is_intact(p, part->taken) && !needs_redaction(b, work, part);
    return p && partition_has_version(p, part->taken->version) && item->result &&
           item->masks == share_is_masked(b, work, p->topic) &&
           redact_item_is_current(b, &work->redaction, item, p);
}

static void use_results(struct broker *b, struct share_work *work)
{
    const struct redact_item *item = work->redaction.item, *end = item + work->redaction.items_n;
    uint64_t used_bytes = 0;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct share_part *part = &work->part[i];
        const struct redact_item *own = item < end && item->part == i ? item++ : NULL;
        if (!share_has_records(part))
            continue;
        if (!may_be_sent(b, work, part, own) ||
            (own && used_bytes > 0 &&
             used_bytes + own->result->n > (uint64_t)work->take.max_bytes)) {
            share_give_back(b, work, part);
        } else if (own) {
            use_result(b, work, part, own);
            used_bytes += part->taken->size_bytes;
        }
    }
}

/* ---- the job ---- */

static void add_part(struct broker *b, struct share_work *work, struct redact_job *job, uint32_t i)
{
    const struct queue_take_part *taken = work->part[i].taken;
    const struct partition *p = partition_of(b, &work->part[i]);
    /* A topic without masks can also be withheld. may_be_sent then rejects the result. */
    bool masks = share_is_masked(b, work, p->topic) && view_mask_origin(b->view, p->topic->view);
    struct redact_item *item = redact_job_add(job, p, masks);
    enum redact_copy copied = REDACT_COPIED;
    if (!item)
        return;
    item->part = i;
    item->only_n = (size_t)taken->acquired_n;
    item->only = mem_alloc(item->only_n * sizeof *item->only);
    memcpy(item->only, taken->acquired, item->only_n * sizeof *item->only);
    for (uint32_t k = 0; k < taken->pieces_n && copied == REDACT_COPIED; k++)
        copied = redact_job_copy(b, job, &taken->piece[k]);
}

/* Returns false if no part needs a job. */
static bool redact_first(struct broker *b, struct share_work *work)
{
    uint32_t i = 0;
    while (i < work->parts_n && !needs_redaction(b, work, &work->part[i]))
        i++;
    if (i == work->parts_n)
        return false;
    struct redact_job *job = redaction_begin(b, &work->redaction, (uint64_t)work->take.max_bytes);
    if (!job)
        return true;
    for (; i < work->parts_n; i++)
        if (needs_redaction(b, work, &work->part[i]))
            add_part(b, work, job, i);
    redaction_start(b, &work->redaction, job);
    return true;
}

static void redaction_moved(struct broker *b, struct broker_read *read, int status)
{
    struct share_work *work = OWNER_OF(read, struct share_work, redaction.read);
    (void)status;
    if (!work->redaction.has_turn) {
        use_results(b, work);
        work->taken(b, &work->take);
        return;
    }
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++)
        if (share_has_records(part) && !is_intact(partition_of(b, part), part->taken))
            share_give_back(b, work, part);
    if (!redact_first(b, work))
        work->taken(b, &work->take);
}

void share_redact(struct broker *b, struct queue_take *take)
{
    struct share_work *work = take->owner;
    work->is_taking = false;
    work->redaction.read.done = redaction_moved;
    if (!redact_first(b, work))
        work->taken(b, take);
}
