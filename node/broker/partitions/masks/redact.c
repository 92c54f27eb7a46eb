#include "broker/partitions/masks/redact_job.h"

#include "alarm/table.h"
#include "base/log.h"
#include "broker/partitions/erasure/erasure.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/redrive/resolved.h"
#include "log/tail.h"

enum { LOG_EVERY_MS = 60000 };

struct redactor {
    unsigned jobs_n;
    TAILQ_HEAD(, redaction) waiting;
    struct admit_scratch *spare[REDACT_JOBS_MAX]; /* owned; of jobs that have ended */
    unsigned spares_n;
    int64_t alarm_until_ms, log_after_ms;
    struct alarms withheld; /* names the last withheld record */
};

void redact_init(struct broker *b)
{
    b->partitions.redactor = MEM_NEW(struct redactor);
    TAILQ_INIT(&b->partitions.redactor->waiting);
}

void redact_free(struct broker *b)
{
    struct redactor *all = b->partitions.redactor;
    while (all->spares_n > 0)
        admit_scratch_free(all->spare[--all->spares_n]);
    alarms_free(&all->withheld);
    mem_free(all);
}

bool redact_has_erased(const struct partition *p, int64_t first, int64_t next, bool is_tiered)
{
    const struct partition_erasures *e =
        is_tiered ? view_erased(p->topic->view, p->index) : partition_unapplied(p);
    if (!e || (is_tiered && partition_tier_row(p).erased >= e->sequence))
        return false;
    for (size_t i = erasures_find(e, first); i < e->range_n && e->range[i].first < next; i++)
        if (e->range[i].last >= first)
            return true;
    return false;
}

bool redact_has_resolved(const struct partition *p, int64_t first, int64_t next)
{
    return view_resolved_count(p->topic->view, p->index, first, next) > 0;
}

/* ---- withheld records ---- */

static void count_withheld(struct broker *b, const struct redact_item *item)
{
    struct redactor *all = b->partitions.redactor;
    struct topic_row *t = topic_by_id(b, item->topic->id.bytes);
    if (!t || item->withheld == 0)
        return;
    t->counters.withheld += item->withheld;
    all->alarm_until_ms = b->now_ms + REDACT_ALARM_MS;
    alarms_free(&all->withheld);
    ALARM_RAISE(RECORDS_WITHHELD, &all->withheld, (long long)item->withheld_offset, item->partition,
                SLICE_FMT(view_topic_name(item->topic)), item->withheld_why);
    if (b->now_ms < all->log_after_ms)
        return;
    all->log_after_ms = b->now_ms + LOG_EVERY_MS;
    log_event(LOG_WARN, "broker", "a record that cannot be masked is withheld",
              LOG_S("topic", t->name), LOG_I("partition", item->partition),
              LOG_I("offset", item->withheld_offset), LOG_T("why", item->withheld_why));
}

void redact_alarm(const struct broker *b, struct alarms *out)
{
    const struct redactor *all = b->partitions.redactor;
    if (b->now_ms < all->alarm_until_ms)
        alarms_append(out, &all->withheld);
}

void redact_add_withheld(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        if (!t->view->kept_until_ms && (t->counters.withheld || view_mask_origin(b->view, t->view)))
            METRIC_ADD(out, t->counters.withheld, t->name);
    }
}

/* ---- jobs ---- */

/* An owner that no longer needs its turn passes it on. */
static void give_turns(struct broker *b)
{
    struct redactor *all = b->partitions.redactor;
    while (all->jobs_n < REDACT_JOBS_MAX && !TAILQ_EMPTY(&all->waiting)) {
        struct redaction *r = TAILQ_FIRST(&all->waiting);
        TAILQ_REMOVE(&all->waiting, r, link);
        r->is_waiting = false;
        r->has_turn = true;
        broker_read_done(b, r->read.id, 0);
    }
}

static void job_done(struct broker *b, struct work *work)
{
    struct redactor *all = b->partitions.redactor;
    struct redact_job *job = (struct redact_job *)work;
    struct broker_read *read = idmap_get(&b->reads, work->id);
    ASSERT(all->jobs_n > 0 && all->spares_n < REDACT_JOBS_MAX);
    all->jobs_n--;
    all->spare[all->spares_n++] = job->scratch;
    job->scratch = NULL;
    if (read) {
        struct redaction *r = OWNER_OF(read, struct redaction, read);
        for (size_t i = 0; i < job->items_n; i++)
            count_withheld(b, &job->item[i]);
        r->item = job->item;
        r->items_n = job->items_n;
        r->view = job->view;
        broker_read_done(b, work->id, 0); /* may free the owner */
    }
    redact_job_free(work);
    give_turns(b);
}

struct redact_job *redaction_begin(struct broker *b, struct redaction *r, uint64_t room)
{
    struct redactor *all = b->partitions.redactor;
    bool is_next = r->has_turn || TAILQ_EMPTY(&all->waiting);
    ASSERT(r->read.done && !r->read.id && !r->is_waiting);
    r->has_turn = false;
    r->item = NULL;
    r->items_n = 0;
    broker_read_expect(b, &r->read);
    if (!is_next || all->jobs_n == REDACT_JOBS_MAX) {
        r->is_waiting = true;
        TAILQ_INSERT_TAIL(&all->waiting, r, link);
        return NULL;
    }
    struct redact_job *job = MEM_NEW(struct redact_job);
    job->work = (struct work){
        .id = r->read.id, .run = redact_job_run, .done = job_done, .free = redact_job_free};
    job->view = view_ref(b->view);
    job->scratch = all->spares_n > 0 ? all->spare[--all->spares_n] : admit_scratch_new();
    job->room = room;
    all->jobs_n++;
    return job;
}

struct redact_item *redact_job_add(struct redact_job *job, const struct partition *p, bool masks)
{
    if (job->stored_bytes >= REDACT_STORED_BYTES)
        return NULL;
    MEM_ROOM(job->item, job->items_n, job->items_cap, 4);
    struct redact_item *item = &job->item[job->items_n++];
    *item = (struct redact_item){.masks = masks,
                                 .room = UINT64_MAX,
                                 .topic = p->topic->view,
                                 .origin = view_mask_origin(job->view, p->topic->view),
                                 .partition = p->index};
    ASSERT(item->origin || !masks);
    return item;
}

enum redact_copy redact_job_copy(struct broker *b, struct redact_job *job,
                                 const struct send_part *batches)
{
    ASSERT(job->items_n > 0);
    struct bytes *stored = &job->item[job->items_n - 1].stored;
    const struct plog_range *range = &batches->range;
    if (job->stored_bytes >= REDACT_STORED_BYTES)
        return REDACT_FULL;
    if (batches->buf) {
        bytes_add_slice(stored, batches->bytes);
        job->stored_bytes += batches->bytes.n;
        return REDACT_COPIED;
    }
    uint64_t n = REDACT_STORED_BYTES - job->stored_bytes; /* a partial batch is ignored */
    if (job->stored_bytes == 0 && n < range->first_batch_bytes)
        n = range->first_batch_bytes;
    n = n < range->size_bytes ? n : range->size_bytes;
    bytes_reserve(stored, (size_t)n);
    if (!store_range_read(b->store, range, range->position, stored->p + stored->n, (size_t)n))
        return REDACT_UNREADABLE;
    stored->n += (size_t)n;
    job->stored_bytes += n;
    return n == range->size_bytes ? REDACT_COPIED : REDACT_FULL;
}

void redaction_start(struct broker *b, struct redaction *r, struct redact_job *job)
{
    ASSERT(r->read.id == job->work.id);
    broker_effect(b, EFFECT_WORK)->work = &job->work;
}

void redaction_cancel(struct broker *b, struct redaction *r)
{
    if (r->is_waiting)
        TAILQ_REMOVE(&b->partitions.redactor->waiting, r, link);
    r->is_waiting = false;
    broker_read_cancel(b, &r->read);
}

bool redact_item_is_current(const struct broker *b, const struct redaction *r,
                            const struct redact_item *item, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    if (r->view == b->view)
        return true;
    const struct partition_erasures *had = view_erased(item->topic, p->index);
    const struct partition_erasures *has = view_erased(t, p->index);
    const struct view_topic *origin = view_mask_origin(b->view, t);
    if ((had ? had->sequence : 0) != (has ? has->sequence : 0))
        return false;
    return !item->masks ||
           (origin && origin->contract == item->origin->contract &&
            view_schemas_revision(b->view, t) == view_schemas_revision(r->view, item->topic));
}
