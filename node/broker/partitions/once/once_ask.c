/* Queries between partition leaders about stored IDs.
 * Request, big-endian: topic ID (16), topic state (8), requesting partition (4), its
 * transaction's producer ID (8), epoch (2) and number (8), then the IDs, sorted.
 * Response: enum answer (1), then the index (4) and offset (8) of each ID that is stored. If the ID
 * has a checksum, a second entry has the index plus CHECKSUM_MARK, and the checksum. */
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/transactions/txn_outcome.h"

#include "base/backoff.h"
#include "base/codec.h"
#include "txn/outcomes.h"
#include "wire/outcome.h"

#include <stdlib.h>

enum { ID = TXN_ONCE_ID_BYTES, QUESTION_HEAD = 46, FOUND_BYTES = 12, CHECKSUM_MARK = 1 << 30 };

/* When responses differ, the highest value wins. */
enum answer { ANSWER_TOLD, ANSWER_NOT_NOW, ANSWER_OPEN };

struct once_question {
    uint64_t version;   /* of the contract that produced the IDs */
    uint8_t *text;      /* the encoded request */
    size_t ids_n;       /* IDs in text */
    int64_t *found;     /* offset of each ID */
    uint32_t *checksum; /* of each ID that was found; 0: none */
    uint64_t state;     /* topic_state when the request was sent */
    int32_t *node;      /* the other nodes that lead partitions */
    int32_t nodes_n, nodes_cap;
    struct peer_call *call; /* one for each node */
    int32_t calls_cap, calls_pending;
    struct broker_timer pause;
    struct produce_part *part;
    enum answer answer;
    bool stands; /* claims the IDs from the request until the append */
    int64_t until_ms, pause_ms;
};

/* Increases whenever the contract, the partition count or a leader changes. Nodes exchange IDs
 * only if they agree on this value, so a node never responds for a partition that it has lost. */
static uint64_t topic_state(const struct view_topic *t)
{
    uint64_t state = t->version;
    for (int32_t i = 0; i < t->partitions_n; i++)
        state += (uint64_t)t->partition[i].leader_epoch + 1;
    return state;
}

static int id_compare(const void *a, const void *b)
{
    return memcmp(a, b, ID);
}

static const uint8_t *question_has(const struct once_question *q, const uint8_t *id)
{
    return bsearch(id, q->text + QUESTION_HEAD, q->ids_n, ID, id_compare);
}

/* ---- responding side ---- */

/* When two partitions want the same ID at the same time, the lower-numbered one goes first. The
 * other's responses become invalid, and it queries again. */
static bool partition_goes_first(struct partition *p, int32_t asker, struct slice ids)
{
    struct once_question *q = p->admission.first ? p->admission.first->question : NULL;
    for (size_t at = 0; q && q->stands && at < ids.n; at += ID) {
        if (!question_has(q, ids.p + at))
            continue;
        if (p->index < asker)
            return true;
        q->stands = false;
    }
    return false;
}

/* A transaction of the requester's producer that is open here may be its previous, aborted one.
 * It counts as the requester's own only if that exact transaction is permitted to write here. */
static struct txn_outcome_asker question_asker(const struct partition *p, struct slice question)
{
    int64_t id = (int64_t)be64_get(question.p + 28), number = (int64_t)be64_get(question.p + 38);
    int16_t epoch = (int16_t)be16_get(question.p + 36);
    bool same = id >= 0 && number >= 0 &&
                txn_outcomes_permitted(p->outcomes, id, epoch, p->leader_epoch) == number;
    return (struct txn_outcome_asker){.producer_id = same ? id : -1, .producer_epoch = epoch};
}

static enum answer partition_answer(struct broker *b, struct partition *p, struct slice question,
                                    struct bytes *out)
{
    struct slice ids = slice_of(question.p + QUESTION_HEAD, question.n - QUESTION_HEAD);
    if (!p || !p->lead || !p->once || !lead_is_settled(p) ||
        once_memory_knows(b, p) != ONCE_KNOWS_ALL ||
        partition_goes_first(p, (int32_t)be32_get(question.p + 24), ids))
        return ANSWER_NOT_NOW;
    struct txn_outcome_asker asker = question_asker(p, question);
    for (size_t at = 0; at < ids.n; at += ID) {
        int64_t offset = once_memory_find(b, p, ids.p + at);
        if (offset < 0)
            continue;
        if (offset >= p->high_watermark) /* it could still be lost */
            return ANSWER_NOT_NOW;
        enum txn_outcome outcome = txn_outcome_of(b, p, offset, &asker);
        if (outcome == TXN_OUTCOME_ABORTED)
            continue;
        if (outcome != TXN_OUTCOME_COUNTS)
            return outcome == TXN_OUTCOME_OPEN ? ANSWER_OPEN : ANSWER_NOT_NOW;
        bytes_add_be32(out, (uint32_t)(at / ID));
        bytes_add_be64(out, (uint64_t)offset);
        uint32_t checksum = once_memory_checksum(b, p, ids.p + at);
        if (checksum && ids.n / ID <= WIRE_OUTCOME_RECORDS_MAX) {
            bytes_add_be32(out, (uint32_t)(at / ID) + CHECKSUM_MARK);
            bytes_add_be64(out, checksum);
        }
    }
    return ANSWER_TOLD;
}

/* Responds for all other partitions of the topic that this node leads. */
static void node_answer(struct broker *b, struct slice question, struct bytes *out)
{
    bool whole = question.n >= QUESTION_HEAD && (question.n - QUESTION_HEAD) % ID == 0;
    const struct topic_row *t = whole ? topic_by_id(b, question.p) : NULL;
    enum answer answer =
        t && topic_state(t->view) == be64_get(question.p + 16) ? ANSWER_TOLD : ANSWER_NOT_NOW;
    bytes_add(out, "", 1);
    for (int32_t i = 0; t && answer == ANSWER_TOLD && i < t->view->partitions_n; i++)
        if (t->view->partition[i].leader == b->config.node_id &&
            (uint32_t)i != be32_get(question.p + 24))
            answer = partition_answer(b, t->partition[i], question, out);
    out->p[0] = (uint8_t)answer;
}

void once_ask_answer(struct broker *b, struct peer_incoming *in)
{
    struct bytes answer = {0};
    node_answer(b, in->payload, &answer);
    peer_reply(b, in, 0, bytes_slice(&answer));
    bytes_free(&answer);
}

/* ---- requesting side ---- */

size_t once_ask_most(const struct broker *b)
{
    return ((size_t)b->config.max_request_bytes - 1024) / ID;
}

static struct once_question *question_new(struct broker *b, struct produce_part *part)
{
    ASSERT(part->job);
    struct arena *a = part->append->arena;
    const struct admit_job *job = part->job;
    const struct partition *p = part->partition;
    struct txn_outcome_asker asker = txn_outcome_asker_of(&part->batch);
    struct once_question *q = arena_zalloc(a, 1, sizeof *q);
    q->version = p->topic->view->version;
    q->text = arena_alloc(a, QUESTION_HEAD + job->signatures_n * ID);
    q->found = arena_alloc(a, job->signatures_n * sizeof *q->found);
    q->checksum = arena_alloc(a, job->signatures_n * sizeof *q->checksum);
    q->nodes_cap = p->topic->view->partitions_n;
    q->node = arena_alloc(a, (size_t)q->nodes_cap * sizeof *q->node);
    q->until_ms = part->question ? part->question->until_ms : b->now_ms + BROKER_ONCE_ASK_MS;
    q->pause_ms = 1;
    q->part = part;
    memcpy(q->text, p->topic->id.bytes, sizeof p->topic->id.bytes);
    be32_put(q->text + 24, (uint32_t)p->index);
    be64_put(q->text + 28, (uint64_t)asker.producer_id);
    be16_put(q->text + 36, (uint16_t)asker.producer_epoch);
    be64_put(q->text + 38, (uint64_t)part->gate.number);
    uint8_t *ids = q->text + QUESTION_HEAD;
    size_t n = 0;
    for (size_t i = 0; i < job->signatures_n; i++)
        if (job->id_of[i].present)
            memcpy(ids + ID * n++, job->id_of[i].bytes, ID);
    qsort(ids, n, ID, id_compare);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || id_compare(ids + ID * i, ids + ID * (q->ids_n - 1)) != 0)
            memmove(ids + ID * q->ids_n++, ids + ID * i, ID);
    return q;
}

/* Does the query cover the job's current IDs? Changed rules may have accepted other records. */
static bool question_fits(const struct once_question *q, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    const struct view_topic *t = part->partition->topic->view;
    if (q->version != t->version || q->nodes_cap != t->partitions_n)
        return false;
    for (size_t i = 0; i < job->signatures_n; i++)
        if (job->id_of[i].present && !question_has(q, job->id_of[i].bytes))
            return false;
    return true;
}

static struct slice question_text(const struct once_question *q)
{
    return slice_of(q->text, QUESTION_HEAD + q->ids_n * ID);
}

static void question_take(struct once_question *q, struct slice text)
{
    enum answer answer = text.n % FOUND_BYTES == 1 && text.p[0] <= ANSWER_OPEN
                             ? (enum answer)text.p[0]
                             : ANSWER_NOT_NOW;
    for (size_t at = 1; answer == ANSWER_TOLD && at < text.n; at += FOUND_BYTES) {
        uint32_t i = be32_get(text.p + at);
        if (i < q->ids_n)
            q->found[i] = (int64_t)be64_get(text.p + at + 4);
        else if (i >= CHECKSUM_MARK && i - CHECKSUM_MARK < q->ids_n)
            q->checksum[i - CHECKSUM_MARK] = (uint32_t)be64_get(text.p + at + 4);
    }
    q->answer = answer > q->answer ? answer : q->answer;
}

bool once_ask_waits(const struct produce_part *part)
{
    const struct once_question *q = part->question;
    return q && (q->calls_pending > 0 || broker_timer_is_set(&q->pause));
}

void once_ask_leave(struct broker *b, struct produce_part *part)
{
    struct once_question *q = part->question;
    if (!q)
        return;
    for (int32_t i = 0; q->calls_pending > 0 && i < q->nodes_n; i++)
        peer_call_cancel(b, &q->call[i]);
    q->calls_pending = 0;
    broker_timer_stop(b, &q->pause);
}

/* The queue calls once_ask again, which finds out how the wait has ended. */
static void question_resume(struct broker *b, struct once_question *q)
{
    once_ask_leave(b, q->part);
    q->part->state = PART_JUDGED;
    partition_note(b, q->part->partition, CHANGED_HEAD);
}

static void question_paused(struct broker *b, struct broker_timer *timer)
{
    question_resume(b, OWNER_OF(timer, struct once_question, pause));
}

static void question_answered(struct broker *b, struct peer_call *call, int16_t error,
                              struct slice response)
{
    struct once_question *q = call->arg;
    question_take(q, error ? SLICE_NULL : response);
    if (error || q->calls_pending == 1)
        question_resume(b, q);
    else
        q->calls_pending--;
}

static void question_send(struct broker *b, struct once_question *q)
{
    ASSERT(q->answer == ANSWER_TOLD && q->nodes_n <= q->nodes_cap);
    const struct append *a = q->part->append;
    if (q->nodes_n > q->calls_cap) {
        q->calls_cap = q->nodes_n;
        q->call = arena_alloc(a->arena, (size_t)q->calls_cap * sizeof *q->call);
    }
    q->calls_pending = q->nodes_n;
    for (int32_t i = 0; i < q->nodes_n; i++) {
        q->call[i] = (struct peer_call){.done = question_answered, .arg = q};
        peer_call(b, &q->call[i],
                  &(struct peer_request){.kind = PEER_CALL_ONCE,
                                         .node = q->node[i],
                                         .principal = a->principal,
                                         .timeout_ms = (int32_t)(q->until_ms - b->now_ms),
                                         .payload = question_text(q)});
    }
}

/* Lists the other nodes that lead partitions of the topic. Returns false if one cannot be
 * queried. */
static bool question_find_nodes(const struct broker *b, struct once_question *q,
                                const struct view_topic *t)
{
    q->nodes_n = 0;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        int32_t leader = t->partition[i].leader;
        if (leader == b->config.node_id || view_ids_have(q->node, q->nodes_n, leader))
            continue;
        if (!peer_is_reachable(b, leader))
            return false;
        q->node[q->nodes_n++] = leader;
    }
    return true;
}

/* Checks this node first, and queries the others only if that succeeds. */
static void question_ask(struct broker *b, struct produce_part *part)
{
    ASSERT(b->now_ms < part->question->until_ms);
    struct once_question *q = part->question;
    const struct view_topic *t = part->partition->topic->view;
    struct bytes own = {0};
    b->partitions.once.questions++;
    q->stands = true;
    q->state = topic_state(t);
    q->answer = question_find_nodes(b, q, t) ? ANSWER_TOLD : ANSWER_NOT_NOW;
    be64_put(q->text + 16, q->state);
    for (size_t i = 0; i < q->ids_n; i++)
        q->found[i] = -1;
    memset(q->checksum, 0, q->ids_n * sizeof *q->checksum);
    node_answer(b, question_text(q), &own);
    question_take(q, bytes_slice(&own));
    bytes_free(&own);
    if (q->answer == ANSWER_TOLD)
        question_send(b, q);
}

static enum once_asked question_wait(struct produce_part *part)
{
    part->state = PART_ASKING;
    return ONCE_ASKED_WAITS;
}

enum once_asked once_ask(struct broker *b, struct produce_part *part)
{
    if (!part->question || !question_fits(part->question, part))
        part->question = question_new(b, part);
    struct once_question *q = part->question;
    bool holds = q->stands && q->state == topic_state(part->partition->topic->view);
    if (q->answer == ANSWER_TOLD && !holds && b->now_ms < q->until_ms) {
        question_ask(b, part);
        if (q->calls_pending > 0)
            return question_wait(part);
        holds = true;
    }
    if (q->answer == ANSWER_TOLD && holds)
        return ONCE_ASKED_ALL;
    q->stands = false;
    if (q->answer == ANSWER_OPEN)
        return ONCE_ASKED_OPEN;
    if (b->now_ms >= q->until_ms)
        return ONCE_ASKED_TIMED_OUT;
    q->answer = ANSWER_TOLD; /* stands is false, so the query is repeated after the pause */
    q->pause_ms = backoff_next_ms(q->pause_ms, 2, BROKER_ONCE_PAUSE_MOST_MS);
    q->pause.fire = question_paused;
    broker_timer_set(b, &q->pause, q->pause_ms);
    return question_wait(part);
}

static size_t question_index(const struct once_question *q, const uint8_t *id)
{
    return (size_t)(question_has(q, id) - q->text - QUESTION_HEAD) / ID;
}

int64_t once_ask_found(const struct produce_part *part, const uint8_t *id)
{
    return part->question->found[question_index(part->question, id)];
}

uint32_t once_ask_checksum(const struct produce_part *part, const uint8_t *id)
{
    return part->question->checksum[question_index(part->question, id)];
}
