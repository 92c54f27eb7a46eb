/* Finds out whether other partitions have the IDs of a batch. */
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_query.h"
#include "broker/partitions/once/once_summary.h"
#include "broker/partitions/transactions/txn_outcome.h"

#include "base/backoff.h"
#include "base/codec.h"

enum {
    ID = TXN_ONCE_ID_BYTES,
    CROWDED_PAUSE_MOST_MS = 32, /* a batch that others wait behind gives up after this pause */
};

size_t once_ask_most(const struct broker *b)
{
    return ((size_t)b->config.max_request_bytes - 1024) / ID;
}

/* ---- IDs at home ---- */

/* Could the batch do without a query? Each ID must be its record's key, and this the key's
 * partition. A chance match would make a keyless topic depend on the homes of its IDs. */
static bool is_at_home(const struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    for (size_t i = 0; i < job->signatures_n; i++) {
        const struct admit_id *id = &job->id_of[i];
        if (id->present && !(id->is_key && id->home == part->partition->index))
            return false;
    }
    return once_summary_is_complete(b, part->partition->topic);
}

/* An ID has one home, so any other partition that has it has sent a query for it to this node. */
static bool needs_query(const struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    if (!once_summary_is_home_confirmed(part->partition) || !is_at_home(b, part))
        return true;
    for (size_t i = 0; i < job->signatures_n; i++)
        if (job->id_of[i].present && once_summary_has_elsewhere(part->partition, &job->id_of[i]))
            return true;
    return false;
}

/* ---- responses ---- */

static void query_take(struct once_question *q, struct slice text)
{
    enum once_status status = text.n % ONCE_ENTRY_BYTES == 1 && text.p[0] <= ONCE_STATUS_OPEN
                                  ? (enum once_status)text.p[0]
                                  : ONCE_STATUS_NOT_NOW;
    for (size_t at = 1; status == ONCE_STATUS_KNOWN && at < text.n; at += ONCE_ENTRY_BYTES) {
        uint32_t i = be32_get(text.p + at);
        uint64_t value = be64_get(text.p + at + 4);
        if (i < q->ids_n)
            q->found[i] = (int64_t)value;
        else if (i >= ONCE_DIGEST_MARK && i - ONCE_DIGEST_MARK < q->ids_n)
            q->digest[i - ONCE_DIGEST_MARK] = value;
        else if (i == ONCE_SILENT_MARK && value < (uint64_t)q->partitions_n &&
                 q->silent_n < q->partitions_n)
            q->silent[q->silent_n++] = (int32_t)value;
        else
            status = ONCE_STATUS_NOT_NOW;
    }
    q->status = status > q->status ? status : q->status;
}

bool once_ask_waits(const struct produce_part *part)
{
    return part->question && broker_timer_is_set(&part->question->timer);
}

void once_ask_leave(struct broker *b, struct produce_part *part)
{
    struct once_question *q = part->question;
    if (!q)
        return;
    q->stands &= q->responses_pending == 0;
    once_calls_cancel(b, q);
    broker_timer_stop(b, &q->timer);
}

/* If the part waits, the queue calls once_ask again, which finds out how the wait has ended. */
static void query_end_wait(struct broker *b, struct once_question *q, bool is_waiting)
{
    once_ask_leave(b, q->part);
    if (!is_waiting)
        return;
    q->part->state = PART_JUDGED;
    partition_note(b, q->part->partition, CHANGED_HEAD);
}

static void query_woken(struct broker *b, struct broker_timer *timer)
{
    query_end_wait(b, OWNER_OF(timer, struct once_question, timer), true);
}

static void query_received(struct broker *b, struct once_question *q, struct slice response)
{
    query_take(q, response);
    if (q->responses_pending == 0 || q->status != ONCE_STATUS_KNOWN)
        query_end_wait(b, q, once_ask_waits(q->part));
}

/* ---- queries ---- */

static struct once_question *query_new(struct produce_part *part)
{
    struct arena *a = part->append->arena;
    const struct admit_job *job = part->job;
    const struct partition *p = part->partition;
    struct once_question *q = arena_zalloc(a, 1, sizeof *q);
    q->part = part;
    q->version = p->topic->view->version;
    q->partitions_n = p->topic->view->partitions_n;
    q->text = arena_alloc(a, ONCE_QUERY_HEAD_BYTES + job->signatures_n * ID);
    q->found = arena_alloc(a, job->signatures_n * sizeof *q->found);
    q->digest = arena_alloc(a, job->signatures_n * sizeof *q->digest);
    q->silent = arena_alloc(a, (size_t)q->partitions_n * sizeof *q->silent);
    q->receive = query_received;
    q->timer.fire = query_woken;
    q->until_ms = part->question ? part->question->until_ms : 0;
    q->pause_ms = 1;
    memcpy(q->text, p->topic->id.bytes, sizeof p->topic->id.bytes);
    be32_put(q->text + 24, (uint32_t)p->index);
    uint8_t *ids = q->text + ONCE_QUERY_HEAD_BYTES;
    size_t n = 0;
    for (size_t i = 0; i < job->signatures_n; i++)
        if (job->id_of[i].present)
            memcpy(ids + ID * n++, job->id_of[i].bytes, ID);
    qsort(ids, n, ID, once_id_compare);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || once_id_compare(ids + ID * i, ids + ID * (q->ids_n - 1)) != 0)
            memmove(ids + ID * q->ids_n++, ids + ID * i, ID);
    return q;
}

/* Does the query cover the job's current IDs? Changed rules may have accepted other records. */
static bool query_fits(const struct once_question *q, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    const struct view_topic *t = part->partition->topic->view;
    if (q->version != t->version || q->partitions_n != t->partitions_n)
        return false;
    for (size_t i = 0; i < job->signatures_n; i++)
        if (job->id_of[i].present && once_query_index(q, job->id_of[i].bytes) < 0)
            return false;
    return true;
}

/* Claims the IDs, and forgets all earlier responses. */
static void query_begin(const struct broker *b, struct once_question *q)
{
    const struct produce_part *part = q->part;
    struct txn_outcome_asker asker = txn_outcome_asker_of(&part->batch);
    q->stands = true;
    q->state = once_summary_state(part->partition->topic);
    q->uses_home = is_at_home(b, part);
    /* Summaries then omit the IDs, so the homes must be those that the other leaders compute. */
    ASSERT(!q->uses_home || part->job->topic->version == part->partition->topic->view->version);
    q->status = ONCE_STATUS_KNOWN;
    q->silent_n = 0;
    for (size_t i = 0; i < q->ids_n; i++) {
        q->found[i] = -1;
        q->digest[i] = 0;
    }
    be64_put(q->text + 16, q->state);
    be64_put(q->text + 28, (uint64_t)asker.producer_id);
    be16_put(q->text + 36, (uint16_t)asker.producer_epoch);
    be64_put(q->text + 38, (uint64_t)part->gate.number);
}

/* Checks this node first, and queries the others only if that succeeds. */
static void query_send(struct broker *b, struct once_question *q)
{
    ASSERT(q->responses_pending == 0);
    const struct view_topic *t = q->part->partition->topic->view;
    struct bytes own = {0};
    b->partitions.once.questions++;
    query_begin(b, q);
    struct once_request request = {
        .text = once_query_text(q), .uses_home = q->uses_home, .accepts_silent = true};
    once_serve_query(b, &request, &own);
    query_take(q, bytes_slice(&own));
    bytes_free(&own);
    for (int32_t i = 0; i < t->partitions_n && q->status == ONCE_STATUS_KNOWN; i++) {
        if (t->partition[i].leader < 0)
            q->silent[q->silent_n++] = i;
        else if (t->partition[i].leader != b->config.node_id)
            once_calls_send(b, q, t->partition[i].leader);
    }
}

/* A response can arrive while the first batches still wait for theirs. Whatever is undecided is
 * queried again when the batch has reached the head. */
void once_query_ahead(struct broker *b, struct partition *p)
{
    struct produce_part *part = p->admission.first;
    if (!part || !p->topic->once_summary || !once_summary_is_checked(b, p->topic))
        return;
    /* The head may have been taken out of the queue, and be put back. */
    for (int i = 1; part && i < ONCE_QUERIES_AHEAD; i++, part = part->next) {
        const struct admit_job *job = part->job;
        if (part->state != PART_JUDGED || part->question || !job || !job->id_of || job->error ||
            job->topic->version != p->topic->view->version ||
            job->signatures_n > once_ask_most(b) || !needs_query(b, part))
            continue;
        part->question = query_new(part);
        query_send(b, part->question);
    }
}

/* ---- the decision ---- */

/* A partition that has not reported its IDs and may hold one that was not found, or -1. */
static int32_t blocking_partition(const struct broker *b, const struct once_question *q)
{
    const struct admit_job *job = q->part->job;
    const struct topic_row *t = q->part->partition->topic;
    for (int32_t k = 0; k < q->silent_n; k++)
        for (const struct admit_id *id = job->id_of; id < job->id_of + job->signatures_n; id++)
            if (id->present && once_summary_may_hold(b, t, q->silent[k], id) &&
                once_ask_found(q->part, id->bytes) < 0)
                return q->silent[k];
    return -1;
}

static enum once_asked query_wait(struct broker *b, struct once_question *q, int64_t wait_ms)
{
    q->part->state = PART_ASKING;
    broker_timer_set(b, &q->timer, wait_ms);
    return ONCE_ASKED_WAITS;
}

/* The query has left an ID undecided. A batch that waited long would delay the IDs behind it. */
static enum once_asked query_pause(struct broker *b, struct once_question *q, int32_t blocking)
{
    const struct partition *p = q->part->partition;
    bool is_open = q->status == ONCE_STATUS_OPEN;
    bool is_down = blocking >= 0 && p->topic->view->partition[blocking].leader < 0;
    bool is_crowded = p->admission.first && q->pause_ms >= CROWDED_PAUSE_MOST_MS;
    q->stands = false;
    q->status = ONCE_STATUS_KNOWN; /* the query is repeated after the pause */
    if (is_open)
        return ONCE_ASKED_OPEN;
    if (is_down || is_crowded || b->now_ms >= q->until_ms)
        return ONCE_ASKED_TIMED_OUT;
    q->pause_ms = backoff_next_ms(q->pause_ms, 2, BROKER_ONCE_PAUSE_MOST_MS);
    return query_wait(b, q, q->pause_ms);
}

static bool query_is_current(const struct once_question *q)
{
    return q->stands && q->state == once_summary_state(q->part->partition->topic);
}

/* The query of the part that has reached the head. */
static struct once_question *query_of_head(struct broker *b, struct produce_part *part)
{
    if (!part->question || !query_fits(part->question, part)) {
        once_ask_leave(b, part);
        part->question = query_new(part);
    }
    struct once_question *q = part->question;
    if (q->until_ms != 0)
        return q;
    q->until_ms = b->now_ms + BROKER_ONCE_ASK_MS;
    if (q->status != ONCE_STATUS_KNOWN) { /* it was sent ahead, and the reason may have passed */
        q->status = ONCE_STATUS_KNOWN;
        q->stands = false;
    }
    return q;
}

enum once_asked once_ask(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    ASSERT(part->job && p->topic->once_summary);
    if (!needs_query(b, part)) {
        once_ask_leave(b, part);
        part->question = NULL;
        return ONCE_ASKED_ALL;
    }
    struct once_question *q = query_of_head(b, part);
    if (q->status == ONCE_STATUS_KNOWN && !query_is_current(q) && b->now_ms < q->until_ms) {
        once_calls_cancel(b, q);
        query_send(b, q);
    }
    if (q->responses_pending > 0 && b->now_ms < q->until_ms) {
        once_query_ahead(b, p);
        return query_wait(b, q, q->until_ms - b->now_ms);
    }
    once_ask_leave(b, part);
    if (q->status != ONCE_STATUS_KNOWN || !query_is_current(q))
        return query_pause(b, q, -1);
    int32_t blocking = blocking_partition(b, q);
    if (blocking >= 0)
        return query_pause(b, q, blocking);
    if (q->uses_home)
        once_summary_confirm_home(p);
    return ONCE_ASKED_ALL;
}

int64_t once_ask_found(const struct produce_part *part, const uint8_t *id)
{
    const struct once_question *q = part->question;
    ptrdiff_t i = q ? once_query_index(q, id) : -1;
    return i >= 0 ? q->found[i] : -1;
}

uint64_t once_ask_digest(const struct produce_part *part, const uint8_t *id)
{
    const struct once_question *q = part->question;
    ptrdiff_t i = q ? once_query_index(q, id) : -1;
    return i >= 0 ? q->digest[i] : 0;
}
