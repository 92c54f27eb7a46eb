#include "broker/queues/manage.h"

#include "base/minmax.h"
#include "broker/queue_calls.h"
#include "broker/queues/attempts.h"
#include "broker/queues/led_queue.h"
#include "catalogue/erasure/erasures.h"
#include "queue/retry.h"

enum { LISTED_MAX = 10000 };

void queue_manage_cancel(struct broker *b, struct queue_manage *m)
{
    queue_take_cancel(b, &m->take);
    queue_ack_cancel(b, &m->ack);
}

static void manage_finish(struct broker *b, struct queue_manage *m, int16_t error)
{
    if (error != QUEUE_E_NO_STATE)
        m->response.error_code = error;
    m->done(b, m);
}

static void manage_saved(struct broker *b, struct queue_ack *ack)
{
    struct queue_manage *m = ack->owner;
    manage_finish(b, m, m->item.error);
}

static const char *manage_reason(const struct led_queue *q, const struct queue_record *r,
                                 const struct queue_manage *m)
{
    static const char *const causes[] = {"", "released", "lock expired", "rejected"};
    if (r->cause == QUEUE_REJECTED && strcmp(r->state, "given-up") != 0)
        return "redriven";
    bool is_erased = erasures_count(view_erased(q->partition->topic->view, q->partition->index),
                                    r->offset, r->offset + 1) > 0;
    const char *text = r->cause == QUEUE_RELEASED && !m->hides_reasons && !is_erased
                           ? queue_releases_find(&q->releases, r->offset)
                           : "";
    return *text ? arena_printf(m->arena, "%s: %s", causes[r->cause], text) : causes[r->cause];
}

static void manage_list(const struct broker *b, struct queue_manage *m, const struct led_queue *q)
{
    struct wire_queue_manage_response *out = &m->response;
    struct queue_record r;
    out->count = queue_stats(q->core).unfinished;
    int64_t most = min_i64(out->count, min_i64(m->request->max_records, LISTED_MAX));
    out->records = arena_zalloc(m->arena, (size_t)most + 1, sizeof *out->records);
    for (int64_t from = max_i64(m->request->offset, 0);
         out->records_n < most && queue_record_from(q->core, from, &r); from = r.offset + 1)
        out->records[out->records_n++] = (struct wire_queue_manage_record){
            .offset = r.offset,
            .state = slice_str(r.state),
            .attempts = r.deliveries,
            .reason = slice_str(manage_reason(q, &r, m)),
            .due_ms = r.due_ms ? r.due_ms - b->now_ms + b->time_ms : -1};
}

static void manage_apply(struct broker *b, struct queue_manage *m, struct led_queue *q)
{
    const struct wire_queue_manage_request *req = m->request;
    m->response.exists = true;
    led_queue_update_keys(b, q);
    if (!req->retry && !req->give_up) {
        manage_list(b, m, q);
        manage_finish(b, m, 0);
        return;
    }
    m->ack = (struct queue_ack){.item = &m->item,
                                .items_n = 1,
                                .principal = m->principal,
                                .done = manage_saved,
                                .owner = m};
    m->item = (struct queue_ack_item){
        .ack = &m->ack,
        .outcome = {.first = req->offset, .last = req->offset},
        .reason = req->reason.n ? req->reason : SLICE_LIT("an operator gave the record up")};
    if (req->retry) {
        m->response.count = queue_retry_now(q->core, max_i64(req->offset, 0),
                                            req->offset < 0 ? QUEUE_OFFSET_MAX : req->offset);
    } else if (queue_give_up(
                   q->core,
                   &(struct queue_policy){.dead_letters = led_queue_keeps_dead_letters(b, q)},
                   req->offset)) {
        m->response.count = 1;
        queue_letters_note(q, &m->item);
        struct queue_ack_item rejected = m->item;
        rejected.outcome.verdict = QUEUE_REJECT;
        queue_attempts_note(b, q, &rejected);
    }
    queue_ack_await(&m->item, q);
    queue_ack_start(b, &m->ack);
    led_queue_notify(b, q);
}

static struct led_queue *managed_queue(const struct broker *b, const struct queue_manage *m)
{
    int16_t error;
    const struct partition *p = led_queue_partition(b, &m->topic, m->request->partition, &error);
    return p ? led_queue_find(p, m->request->group_id) : NULL;
}

static void manage_opened(struct broker *b, struct queue_take *take)
{
    struct queue_manage *m = take->owner;
    struct led_queue *q = managed_queue(b, m);
    if (m->part.error)
        manage_finish(b, m, m->part.error);
    else if (!q || !q->core || q->error)
        manage_finish(b, m, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    else
        manage_apply(b, m, q);
}

void queue_manage(struct broker *b, struct queue_manage *m)
{
    const struct wire_queue_manage_request *req = m->request;
    struct led_queue *q = managed_queue(b, m);
    if (req->max_records < 0 || req->offset >= QUEUE_OFFSET_MAX ||
        (req->give_up && (req->retry || req->offset < 0))) {
        manage_finish(b, m, WIRE_E_INVALID_REQUEST);
    } else if (q && q->core && !q->error) {
        manage_apply(b, m, q);
    } else {
        m->part = (struct queue_take_part){.topic = m->topic, .partition = req->partition};
        m->take = (struct queue_take){.group = req->group_id,
                                      .part = &m->part,
                                      .arena = m->arena,
                                      .done = manage_opened,
                                      .owner = m};
        queue_take_existing(b, &m->take);
    }
}
