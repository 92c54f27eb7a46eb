#include "broker/partitions/tier/build.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/transactions/stable.h"

#include "admit/survey.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "log/batch.h"
#include "log/batch_reader.h"
#include "tier/attachments.h"
#include "tier/ids.h"
#include "tier/piece.h"

/* ---- on the other thread ---- */

struct building {
    struct tier_writer writer;
    struct admit_survey survey;
    struct tier_uses uses;
    struct tier_ids ids;
    int64_t base_offset; /* of the current batch, as is: */
    uint32_t position;
    struct wire_filter filter;
    struct bytes filtered;
};

static void attachment_seen(void *arg, int32_t offset_delta, const uint8_t *sha256)
{
    struct building *x = arg;
    tier_uses_add(&x->uses, sha256, x->base_offset + offset_delta);
}

static void id_seen(void *arg, uint32_t hash)
{
    struct building *x = arg;
    tier_ids_add(&x->ids, hash, x->position);
}

/* Attachments are listed whatever the contract says, because it may allow them later. */
static void batch_add(struct building *x, struct slice bytes, bool is_timed)
{
    struct wire_batch batch;
    struct log_batch head;
    (void)log_batch_parse(bytes.p, &head);
    x->base_offset = head.base_offset;
    x->position = (uint32_t)x->writer.body->n;
    tier_writer_add(&x->writer, bytes, is_timed ? head.max_timestamp : log_batch_newest(bytes));
    if (wire_batch_parse(bytes, &batch, NULL) || !admit_survey_batch(&x->survey, &batch))
        x->uses.is_partial = x->survey.has_undecodable = true;
}

static int batch_copy(struct tier_build *job, struct building *x, struct slice bytes, bool is_timed)
{
    struct erase_rule rule = erase_rule_of(view_erased(job->topic, job->partition), job->first);
    struct wire_batch batch;
    int32_t dropped = 0;
    int code = job->version ? wire_batch_parse(bytes, &batch, &job->err) : 0;
    x->filtered.n = 0;
    if (code == 0 && job->version)
        code = erase_batch(&rule, &batch, &x->filter, &x->filtered, &dropped, &job->err);
    if (code == 0)
        batch_add(x, dropped ? bytes_slice(&x->filtered) : bytes, is_timed);
    return code;
}

static int batches_copy(struct tier_build *job, struct building *x)
{
    struct slice rest = bytes_slice(&job->batches), bytes;
    struct log_batch head;
    int code = 0;
    while (code == 0 && x->writer.next < job->end) {
        job->failed_offset = x->writer.next;
        if (!tier_batch_take(&rest, &bytes, &head) || head.base_offset > x->writer.next)
            return err_set(&job->err, ERR_CORRUPT, "the object lacks some of its offsets");
        if (head.base_offset + head.last_delta >= x->writer.next)
            code = batch_copy(job, x, bytes, false);
    }
    return code;
}

static int range_copy(struct tier_build *job, size_t i, struct building *x)
{
    const struct plog_range *range = &job->range[i];
    struct log_reader r = {.disk = job->work.disk,
                           .path = range->path,
                           .position = range->position,
                           .end = range->position + range->size_bytes,
                           .offset = range->first_offset,
                           .epoch = range->epoch,
                           .epoch_until = range->epoch_until};
    struct slice bytes;
    int code;
    while ((code = log_reader_next(&r, &bytes, &job->err)) == 1 &&
           (code = batch_copy(job, x, bytes, job->is_timed[i])) == 0)
        ;
    if (code == 0 && r.offset != range->next_offset)
        code = err_set(&job->err, ERR_CORRUPT, "%s ends at the wrong offset", range->path);
    job->failed_offset = r.offset;
    mem_free(r.bytes);
    return code;
}

static void object_finish(struct tier_build *job, struct building *x)
{
    struct tier_writer *w = &x->writer;
    x->ids.head = (struct tier_ids_head){.key = x->survey.key,
                                         .rules = admit_survey_rules(&x->survey),
                                         .has_undecodable = x->survey.has_undecodable};
    tier_section_write(&w->sections, TIER_SECTION_ABORTED, bytes_slice(&job->aborted));
    tier_uses_write(&x->uses, w);
    tier_ids_write(&x->ids, w);
    w->has_excess &= job->version == 0; /* the filter drops what lies below the first offset */
    job->entry = tier_entry_cut(tier_writer_finish(w, job->leader_epoch, job->time_ms), job->end);
    job->last_crc = w->last_crc;
    job->entry.version = job->version;
    job->entry.oldest_ms =
        max_i64(x->survey.has_records ? x->survey.oldest_ms : job->entry.newest_ms, 0);
    job->body = buf_ref(w->body);
}

static void build_run(struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct building x = {.survey = {.view = job->view,
                                    .topic = job->topic,
                                    .partition = job->partition,
                                    .key = be64_get(job->topic->id.bytes),
                                    .object_seen = attachment_seen,
                                    .id_seen = id_seen,
                                    .arg = &x}};
    int code = 0;
    tier_writer_init(&x.writer, job->first, job->piece_bytes, job->size_bytes);
    tier_uses_init(&x.uses, x.survey.key + (uint64_t)job->time_ms);
    for (size_t i = 0; i < job->ranges_n && code == 0; i++)
        code = range_copy(job, i, &x);
    if (job->ranges_n == 0)
        code = batches_copy(job, &x);
    if (code == 0)
        object_finish(job, &x);
    wire_filter_free(&x.filter);
    bytes_free(&x.filtered);
    admit_survey_free(&x.survey);
    tier_ids_free(&x.ids);
    tier_uses_free(&x.uses);
    tier_writer_free(&x.writer);
}

/* ---- on the broker's thread ---- */

void tier_build_free(struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    view_unref(job->view);
    bytes_free(&job->aborted);
    bytes_free(&job->batches);
    buf_unref(job->body);
    mem_free(job);
}

static void aborted_add(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    tier_aborted_write(arg, (struct tier_aborted){producer_id, first_offset, last_offset});
}

/* A range stays within one leader epoch, so that the epoch of each batch is checked exactly. */
static bool range_add(struct broker *b, struct partition *p, struct tier_build *job, int64_t limit,
                      uint64_t max_bytes)
{
    struct plog_range *r = &job->range[job->ranges_n];
    uint64_t room = max_bytes - job->size_bytes;
    if (repair_blocks(p, job->end) || plog_read(b->store, p->log, job->end, room, limit, r, NULL))
        return false;
    if (r->size_bytes > 0 && r->epoch_until > job->end && r->epoch_until < r->next_offset &&
        plog_read(b->store, p->log, job->end, room, r->epoch_until, r, NULL))
        return false;
    if (r->size_bytes == 0 || (r->size_bytes > room && job->ranges_n > 0))
        return false;
    job->is_timed[job->ranges_n++] = plog_range_is_timed(p->log, r);
    job->size_bytes += r->size_bytes;
    job->end = r->next_offset;
    return true;
}

static struct tier_build *job_new(struct broker *b, struct partition *p, int64_t first)
{
    const struct partition_erasures *erasures = view_erased(p->topic->view, p->index);
    struct tier_build *job = MEM_NEW(struct tier_build);
    job->work =
        (struct work){.disk = b->disk, .uploads = true, .run = build_run, .free = tier_build_free};
    job->view = view_ref(b->view);
    job->topic = p->topic->view;
    job->partition = p->index;
    job->first = job->end = first;
    job->time_ms = b->time_ms;
    job->leader_epoch = p->leader_epoch;
    job->piece_bytes = b->partitions.tiering->config.piece_bytes;
    job->version =
        (uint64_t)max_i64(erasures ? erasures->sequence : 0, partition_tier_row(p).erased);
    return job;
}

struct tier_build *tier_build_of_batches(struct broker *b, struct partition *p, int64_t first,
                                         int64_t end, struct bytes *batches)
{
    ASSERT(first < end);
    struct tier_build *job = job_new(b, p, first);
    job->end = end;
    job->size_bytes = batches->n;
    job->batches = *batches;
    *batches = (struct bytes){0};
    return job;
}

struct tier_build *tier_build_new(struct broker *b, struct partition *p, int64_t first,
                                  int64_t limit, uint64_t max_bytes)
{
    struct tier_build *job = job_new(b, p, first);
    while (job->ranges_n < TIER_UPLOAD_RANGES && job->end < limit && job->size_bytes < max_bytes &&
           range_add(b, p, job, limit, max_bytes))
        ;
    if (job->ranges_n == 0) {
        tier_build_free(&job->work);
        return NULL;
    }
    partition_aborted(p, job->range->first_offset, job->end, aborted_add, &job->aborted);
    return job;
}
