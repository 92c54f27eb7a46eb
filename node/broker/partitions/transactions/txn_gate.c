#include "broker/partitions/transactions/txn_gate.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"

/* A request to a coordinator, resent until it gets a response or times out. */
struct gate_question {
    struct deadline due;
    struct wire_txn_post post;
    struct txn_gate *gate; /* borrowed */
    int64_t until_ms;
};

static void question_again(struct broker *b, struct gate_question *q, int64_t wait_ms)
{
    deadlines_remove(&b->partitions.txn.questions_due, &q->due);
    deadlines_add(&b->partitions.txn.questions_due, &q->due, b->now_ms + wait_ms);
}

static void question_say(struct broker *b, struct gate_question *q)
{
    txn_out_post(&b->posts.out, &q->post);
    question_again(b, q, BROKER_TXN_ASK_AGAIN_MS);
}

static void question_new(struct broker *b, const struct partition *p, struct txn_gate *g,
                         enum txn_post_kind kind)
{
    struct gate_question *q = MEM_NEW(struct gate_question);
    q->post = wire_txn_post_default;
    q->post.kind = (int8_t)kind;
    q->post.transactional_id = g->id;
    memcpy(q->post.topic_id, p->topic->id.bytes, sizeof q->post.topic_id);
    q->post.partition = p->index;
    q->post.producer_id = g->producer_id;
    q->post.producer_epoch = g->epoch;
    q->post.number = g->number;
    q->post.question = (int64_t)++b->partitions.txn.next_question;
    q->gate = g;
    g->question = q;
    q->until_ms = b->now_ms + BROKER_TXN_ASK_MS;
    idmap_put(&b->partitions.txn.questions, b->partitions.txn.next_question, q);
    b->partitions.txn.asked++;
    question_say(b, q);
}

void gate_leave(struct broker *b, struct txn_gate *g)
{
    struct gate_question *q = g->question;
    if (!q)
        return;
    idmap_remove(&b->partitions.txn.questions, (uint64_t)q->post.question);
    deadlines_remove(&b->partitions.txn.questions_due, &q->due);
    mem_free(q);
    g->question = NULL;
}

static void question_end(struct broker *b, struct gate_question *q, int16_t error)
{
    ASSERT(q->gate->answered);
    struct txn_gate *g = q->gate;
    gate_leave(b, g);
    g->error = error;
    g->answered(b, g);
}

void gate_wake_part(struct broker *b, struct txn_gate *g)
{
    partition_note(b, OWNER_OF(g, struct produce_part, gate)->partition, CHANGED_HEAD);
}

/* Decides by the partition's own state, if that is enough. */
static struct gate_result gate_look(const struct broker *b, const struct partition *p,
                                    struct txn_gate *g)
{
    int64_t permitted =
        txn_outcomes_permitted(p->outcomes, g->producer_id, g->epoch, p->leader_epoch);
    /* A write that has waited must not enter a later transaction of its producer. */
    bool is_its_transaction = permitted >= 0 && (g->number < 0 || g->number == permitted);
    if (is_its_transaction &&
        txn_outcomes_permit_is_of(p->outcomes, g->producer_id, hash_bytes(g->id, b->config.seed))) {
        g->number = permitted;
        if (txn_outcomes_takes_batch(p->outcomes, g->producer_id))
            return (struct gate_result){0};
        log_limit("broker", "open transactions in a partition", "too many transactions are open",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("most", TXN_OPEN_MAX));
        return (struct gate_result){.error = WIRE_E_COORDINATOR_NOT_AVAILABLE};
    }
    struct txn_last last = txn_outcomes_writer(p->outcomes, g->producer_id).last;
    if (last.epoch > g->epoch)
        return (struct gate_result){.error = WIRE_E_PRODUCER_FENCED};
    /* Its marker is in the log, so no further one would end the write. */
    if (g->number >= 0 && last.number >= g->number)
        return (struct gate_result){.error = WIRE_E_INVALID_TXN_STATE};
    return (struct gate_result){.must_wait = true};
}

struct gate_result gate_check(struct broker *b, struct partition *p, struct txn_gate *g)
{
    struct gate_result found = gate_look(b, p, g);
    if (!found.must_wait)
        return found;
    if (g->error)
        return (struct gate_result){.error = g->error};
    if (!g->question)
        question_new(b, p, g, g->joins ? TXN_JOIN : TXN_ASK);
    return found;
}

static void doom_answered(struct broker *b, struct txn_gate *g)
{
    struct produce_part *part = OWNER_OF(g, struct produce_part, gate);
    /* With any other result, the transaction cannot commit. */
    if (g->error == WIRE_E_COORDINATOR_NOT_AVAILABLE) {
        part->error = WIRE_E_NOT_ENOUGH_REPLICAS;
        part->error_message = "the transaction's coordinator does not respond; try again";
        part->record_errors_n = 0;
    }
    append_release(b, part->append);
}

void gate_doom(struct broker *b, struct partition *p, struct produce_part *part)
{
    part->append->holds++;
    part->gate.answered = doom_answered;
    question_new(b, p, &part->gate, TXN_DOOM);
}

static bool passes_soon(int16_t error)
{
    return error == WIRE_E_CONCURRENT_TRANSACTIONS || error == WIRE_E_NOT_COORDINATOR ||
           error == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
}

void gate_hear(struct broker *b, const struct wire_txn_post *post)
{
    struct partition *p = txn_led(b, post);
    struct gate_question *q =
        post->question ? idmap_get(&b->partitions.txn.questions, (uint64_t)post->question) : NULL;
    int16_t error = post->error_code;
    if (p && !error && post->leader_epoch == p->leader_epoch) {
        struct txn_permit permit = {post->number, post->after, post->leader_epoch,
                                    post->producer_epoch,
                                    hash_bytes(post->transactional_id, b->config.seed)};
        txn_outcomes_permit(partition_outcomes(b, p), post->producer_id, &permit, b->now_ms);
        if (p->admission.first)
            partition_note(b, p, CHANGED_HEAD);
    }
    if (!q)
        return;
    /* A permit is not usable yet if the coordinator's view or a marker is lagging. */
    if (passes_soon(error) ||
        (!error && q->post.kind != TXN_DOOM && p && gate_look(b, p, q->gate).must_wait))
        question_again(b, q, BROKER_TXN_ASK_SOON_MS);
    else
        question_end(b, q, error);
}

void gate_tick(struct broker *b)
{
    struct deadline *d;
    while ((d = deadlines_pop(&b->partitions.txn.questions_due, b->now_ms))) {
        struct gate_question *q = (struct gate_question *)d;
        if (b->now_ms >= q->until_ms)
            question_end(b, q, WIRE_E_COORDINATOR_NOT_AVAILABLE);
        else
            question_say(b, q);
    }
}

void gate_free_all(struct broker *b)
{
    size_t at = 0;
    struct gate_question *q;
    while ((q = idmap_next(&b->partitions.txn.questions, &at)))
        mem_free(q);
    idmap_free(&b->partitions.txn.questions);
    deadlines_free(&b->partitions.txn.questions_due);
}
