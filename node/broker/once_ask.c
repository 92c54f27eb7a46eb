/* Queries between partition leaders about stored IDs.
 * Request, big-endian: topic ID (16), topic state (8), requesting partition (4), its
 * transaction's producer ID (8), epoch (2) and number (8), then the IDs, sorted.
 * Response: enum answer (1), then the index (4) and offset (8) of each ID that is stored. */
#include "broker/once_ask.h"
#include "broker/once_memory.h"
#include "broker/txn_outcome.h"

#include "base/codec.h"
#include "txn/outcomes.h"

#include <stdlib.h>

enum { ID = TXN_ONCE_ID_BYTES, QUESTION_HEAD = 46, FOUND_BYTES = 12, PRODUCE_VERSION = 10 };

/* When responses differ, the highest value wins. */
enum answer { ANSWER_TOLD, ANSWER_NOT_NOW, ANSWER_OPEN };

struct once_question {
    uint64_t version;  /* of the contract that produced the IDs */
    uint8_t *text;     /* the encoded request */
    size_t ids_n;      /* IDs in text */
    int64_t *found;    /* offset of each ID */
    uint64_t state;    /* topic_state when the request was sent */
    uint64_t id;       /* set while responses are outstanding */
    int32_t *node;     /* nodes that have yet to respond */
    int32_t nodes_n;   /* entries in node */
    int32_t nodes_cap; /* capacity of node */
    enum answer answer;
    bool stands; /* claims the IDs from the request until the append */
    bool waits;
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

/* Is it certain that no record missing from this log can reappear? A replica that has not
 * fetched in this epoch may hold such records and become the next leader. So may a replica
 * outside the ISR while too few are in sync (KIP-966). */
static bool partition_is_settled(const struct partition *p)
{
    struct replica_follower_facts f[REPLICA_SET_MAX];
    size_t n = replica_leader_facts(p->lead, f, REPLICA_SET_MAX);
    for (size_t i = 0; i < n && i < REPLICA_SET_MAX; i++)
        if (f[i].in_sync && f[i].end < 0)
            return false;
    return replica_leader_accepts(p->lead);
}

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
    if (!p || !p->lead || !p->once || !partition_is_settled(p) ||
        once_memory_knows(b, p) != ONCE_KNOWS_ALL ||
        partition_goes_first(p, (int32_t)be32_get(question.p + 24), ids))
        return ANSWER_NOT_NOW;
    struct txn_outcome_asker asker = question_asker(p, question);
    for (size_t at = 0; at < ids.n; at += ID) {
        uint8_t found[FOUND_BYTES];
        int64_t offset = once_memory_find(b, p, ids.p + at);
        if (offset < 0)
            continue;
        if (offset >= p->high_watermark) /* it could still be lost */
            return ANSWER_NOT_NOW;
        enum txn_outcome fate = txn_outcome_of(b, p, offset, &asker);
        if (fate == TXN_OUTCOME_ABORTED)
            continue;
        if (fate != TXN_OUTCOME_COUNTS)
            return fate == TXN_OUTCOME_OPEN ? ANSWER_OPEN : ANSWER_NOT_NOW;
        be32_put(found, (uint32_t)(at / ID));
        be64_put(found + 4, (uint64_t)offset);
        bytes_add(out, found, sizeof found);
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

void once_ask_answer(struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    struct wire_produce_response resp = wire_produce_response_default;
    struct bytes answer = {0};
    node_answer(b, req->once_question, &answer);
    resp.once_answer = bytes_slice(&answer);
    row_answer_aside(b, row, &resp);
    bytes_free(&answer);
}

/* ---- requesting side ---- */

size_t once_ask_most(const struct broker *b)
{
    return ((size_t)b->config.max_request_bytes - 1024) / ID;
}

static struct once_question *question_new(struct broker *b, struct produce_part *part)
{
    struct arena *a = &part->row->arena;
    const struct admit_job *job = part->job;
    const struct partition *p = part->partition;
    struct txn_outcome_asker asker = txn_outcome_asker_of(&part->batch);
    struct once_question *q = arena_zalloc(a, 1, sizeof *q);
    q->version = p->topic->view->version;
    q->text = arena_alloc(a, QUESTION_HEAD + job->signatures_n * ID);
    q->found = arena_alloc(a, job->signatures_n * sizeof *q->found);
    q->nodes_cap = p->topic->view->partitions_n;
    q->node = arena_alloc(a, (size_t)q->nodes_cap * sizeof *q->node);
    q->until_ms = part->question ? part->question->until_ms : b->now_ms + BROKER_ONCE_ASK_MS;
    q->pause_ms = 1;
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
    }
    q->answer = answer > q->answer ? answer : q->answer;
}

static void question_send(struct broker *b, const struct once_question *q,
                          const struct view_node *to)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_request_header h = {.api_key = WIRE_PRODUCE,
                                    .api_version = PRODUCE_VERSION,
                                    .correlation_id = -(int32_t)q->id,
                                    .client_id = SLICE_LIT("writ-once")};
    req.acks = -1;
    req.once_question = question_text(q);
    broker_peer_send(b, to, broker_request(b, &h, &req));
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
        const struct view_node *to = leader >= 0 ? view_node_by_id(b->view, leader) : NULL;
        if (!to || to->replica_port <= 0)
            return false;
        q->node[q->nodes_n++] = leader;
    }
    return true;
}

/* Checks this node first, and queries the others only if that succeeds. */
static void question_ask(struct broker *b, struct produce_part *part)
{
    struct once_question *q = part->question;
    const struct view_topic *t = part->partition->topic->view;
    struct bytes own = {0};
    b->once.questions++;
    q->stands = true;
    q->state = topic_state(t);
    q->answer = question_find_nodes(b, q, t) ? ANSWER_TOLD : ANSWER_NOT_NOW;
    be64_put(q->text + 16, q->state);
    for (size_t i = 0; i < q->ids_n; i++)
        q->found[i] = -1;
    node_answer(b, question_text(q), &own);
    question_take(q, bytes_slice(&own));
    bytes_free(&own);
    if (q->answer != ANSWER_TOLD || q->nodes_n == 0)
        return;
    q->id = b->next_away_id = b->next_away_id % INT32_MAX + 1;
    idmap_put(&b->once.asking, q->id, part);
    for (int32_t i = 0; i < q->nodes_n; i++)
        question_send(b, q, view_node_by_id(b->view, q->node[i]));
}

static enum once_asked question_wait(struct broker *b, struct produce_part *part, int64_t wait_ms)
{
    part->question->waits = true;
    part->state = PART_QUARANTINING;
    produce_set_time(b, part, wait_ms);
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
        if (q->id)
            return question_wait(b, part, q->until_ms - b->now_ms);
        holds = true;
    }
    if (q->answer == ANSWER_TOLD && holds)
        return ONCE_ASKED_ALL;
    q->stands = false;
    if (q->answer == ANSWER_OPEN)
        return ONCE_ASKED_OPEN;
    if (b->now_ms >= q->until_ms)
        return ONCE_ASKED_IN_VAIN;
    q->answer = ANSWER_TOLD; /* stands is false, so the query is repeated after the pause */
    q->pause_ms = q->pause_ms < BROKER_ONCE_PAUSE_MOST_MS ? 2 * q->pause_ms : q->pause_ms;
    return question_wait(b, part, q->pause_ms);
}

int64_t once_ask_found(const struct produce_part *part, const uint8_t *id)
{
    const struct once_question *q = part->question;
    return q->found[(size_t)(question_has(q, id) - q->text - QUESTION_HEAD) / ID];
}

bool once_ask_waits(const struct produce_part *part)
{
    return part->question && part->question->waits;
}

void once_ask_leave(struct broker *b, struct produce_part *part)
{
    struct once_question *q = part->question;
    if (!q)
        return;
    if (q->id && q->nodes_n > 0)
        question_take(q, SLICE_NULL);
    idmap_remove(&b->once.asking, q->id);
    q->id = 0;
    q->waits = false;
}

bool once_ask_response(struct broker *b, int32_t node, struct slice frame,
                       struct produce_part **done)
{
    int32_t correlation_id = frame.n >= 4 ? (int32_t)be32_get(frame.p) : 0;
    struct produce_part *part =
        correlation_id < 0 ? idmap_get(&b->once.asking, (uint64_t) - (int64_t)correlation_id)
                           : NULL;
    struct slice body;
    void *resp;
    if (!part)
        return false;
    struct once_question *q = part->question;
    arena_reset(&b->replica_arena);
    bool read =
        !wire_decode_response_header(frame, WIRE_PRODUCE, PRODUCE_VERSION, &correlation_id, &body,
                                     NULL) &&
        !wire_decode_response(WIRE_PRODUCE, PRODUCE_VERSION, body, &b->replica_arena, &resp, NULL);
    question_take(q, read ? ((const struct wire_produce_response *)resp)->once_answer : SLICE_NULL);
    for (int32_t i = 0; i < q->nodes_n; i++)
        if (q->node[i] == node)
            q->node[i] = q->node[--q->nodes_n];
    *done = q->nodes_n == 0 ? part : NULL;
    return true;
}

struct produce_part *once_ask_closed(struct broker *b, int32_t node)
{
    size_t at = 0;
    struct produce_part *part;
    while ((part = idmap_next(&b->once.asking, &at)))
        if (view_ids_have(part->question->node, part->question->nodes_n, node))
            return part;
    return NULL;
}
