/* Transactional producers, one request at a time. They commit and abort, commit offsets, crash,
 * sleep past their time-out, fence one another, commit although a record was refused, and leave
 * requests behind that come late. As Kafka's clients do, one that gives a batch up takes another
 * epoch before its next transaction. When all faults have ended each name commits once more, and
 * then dies within a transaction, which only its time-out can end. */
#include "harness/exact_txn.h"

#include <stdio.h>

enum { INIT_VERSION = 4, STEP_VERSION = 3, TRIES_MOST = 10 };

static struct name *name_of(const struct cluster *c, const struct worker *w)
{
    return &c->exact->txn->name[w->name];
}

static struct played *played_of(const struct cluster *c, const struct worker *w)
{
    return &c->exact->txn->played[w->txn];
}

/* Has its successor been told a later epoch? */
static bool is_fenced(const struct cluster *c, const struct worker *w)
{
    return name_of(c, w)->epoch > w->epoch;
}

static bool by_chance(struct cluster *c, uint64_t one_in)
{
    return !c->ending && cluster_random(c, one_in) == 0;
}

/* In some histories producers are well behaved, so that an epoch has many transactions. */
static bool misbehaves(struct cluster *c, uint64_t one_in)
{
    return by_chance(c, one_in * c->exact->txn->calm);
}

/* ---- what comes next ---- */

static void go_to(struct worker *w, enum step step)
{
    w->step = step;
    w->tries = 0;
}

static void begin_anew(struct cluster *c, struct worker *w, bool same_process, int64_t most_us)
{
    if (!same_process)
        w->producer_id = w->epoch = -1;
    w->sleeps_until_us = c->now_us + (c->ending ? 0 : cluster_between(c, 0, most_us));
    go_to(w, STEP_INIT);
}

static void next_end(struct cluster *c, struct worker *w, bool commits)
{
    w->commits = commits;
    played_of(c, w)->may_commit = commits && !w->doomed && !is_fenced(c, w);
    go_to(w, STEP_END);
}

static void next_batch(struct cluster *c, struct worker *w)
{
    if (w->batches-- <= 0) {
        if (cluster_random(c, 3) > 0)
            go_to(w, STEP_ADD_OFFSETS);
        else
            next_end(c, w, !by_chance(c, 3));
        return;
    }
    w->place = (int)cluster_random(c, cluster_random(c, 2) ? EXACT_NARROW : EXACT_PLACES);
    w->n = 1 + (int)cluster_random(c, 3);
    for (int i = 0; i < w->n; i++) {
        bool plain = w->place < EXACT_NARROW;
        w->value[i] = (struct exact_value){
            .id = plain ? c->exact->txn->plain_ids++ : once_pick_id(c), .txn = w->txn};
        if (!plain && misbehaves(c, 30))
            w->value[i].id = EXACT_NO_ID;
    }
    go_to(w, w->added[w->place] ? STEP_PRODUCE : STEP_ADD);
}

static void next_transaction(struct cluster *c, struct worker *w)
{
    struct transactions *t = c->exact->txn;
    ASSERT(t->played_n < TXN_PLAYED_MAX);
    w->txn = t->played_n++;
    t->played[w->txn].name = w->name;
    w->batches = 1 + (int)cluster_random(c, 4);
    w->doomed = w->tainted = false;
    memset(w->added, 0, sizeof w->added);
    next_batch(c, w);
}

/* ---- requests ---- */

static void ask(struct cluster *c, struct worker_line *l, int node, int16_t api, int16_t version,
                const void *request)
{
    if (misbehaves(c, 10) && ghost_ask(c, &l->line, node, api, version, request))
        return;
    if (!line_ask(c, &l->line, node, api, version, request) && api != WIRE_PRODUCE)
        l->worker->coordinator = l->worker->group_coordinator = -1;
}

#define OF_WORKER(req)                                                                             \
    ((req).transactional_id = slice_str(name_of(c, w)->text), (req).producer_id = w->producer_id,  \
     (req).producer_epoch = w->epoch)

static void ask_init(struct cluster *c, struct worker *w)
{
    struct wire_init_producer_id_request req = wire_init_producer_id_request_default;
    OF_WORKER(req);
    req.transaction_timeout_ms = w->timeout_ms = 500 + (int32_t)cluster_random(c, 2500);
    ask(c, &w->control, w->coordinator, WIRE_INIT_PRODUCER_ID, INIT_VERSION, &req);
}

static void ask_add(struct cluster *c, struct worker *w)
{
    struct wire_add_partitions_to_txn_request req = wire_add_partitions_to_txn_request_default;
    struct wire_add_partitions_to_txn_request_topic t =
        wire_add_partitions_to_txn_request_topic_default;
    int32_t index;
    OF_WORKER(req);
    t.name = slice_str(exact_topic(w->place, &index));
    t.partitions = &index;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    ask(c, &w->control, w->coordinator, WIRE_ADD_PARTITIONS_TO_TXN, STEP_VERSION, &req);
}

static void ask_produce(struct cluster *c, struct worker *w)
{
    struct exact_batch b = {w->place,
                            name_of(c, w)->text,
                            w->producer_id,
                            w->epoch,
                            w->sequence[w->place],
                            w->value,
                            w->n,
                            0};
    for (int i = 0; i < w->n && w->tries == 0; i++)
        w->value[i].fenced = is_fenced(c, w);
    ask(c, &w->data, exact_leader(c, w->place), WIRE_PRODUCE, EXACT_PRODUCE_VERSION,
        exact_produce(c, &b));
}

static void ask_add_offsets(struct cluster *c, struct worker *w)
{
    struct wire_add_offsets_to_txn_request req = wire_add_offsets_to_txn_request_default;
    OF_WORKER(req);
    req.group_id = req.transactional_id;
    ask(c, &w->control, w->coordinator, WIRE_ADD_OFFSETS_TO_TXN, STEP_VERSION, &req);
}

static void ask_offsets(struct cluster *c, struct worker *w)
{
    struct wire_txn_offset_commit_request req = wire_txn_offset_commit_request_default;
    struct wire_txn_offset_commit_request_topic t = wire_txn_offset_commit_request_topic_default;
    struct wire_txn_offset_commit_request_partition p =
        wire_txn_offset_commit_request_partition_default;
    OF_WORKER(req);
    req.group_id = req.transactional_id;
    p.committed_offset = w->txn;
    t.name = slice_str(exact_topic(EXACT_PLAIN, &p.partition_index));
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    ask(c, &w->data, w->group_coordinator, WIRE_TXN_OFFSET_COMMIT, STEP_VERSION, &req);
}

static void ask_end(struct cluster *c, struct worker *w)
{
    struct wire_end_txn_request req = wire_end_txn_request_default;
    OF_WORKER(req);
    req.committed = w->commits;
    ask(c, &w->control, w->coordinator, WIRE_END_TXN, STEP_VERSION, &req);
}

/* ---- answers ---- */

static int16_t error_of(enum step step, const void *answer)
{
    const struct wire_init_producer_id_response *init = answer;
    const struct wire_add_partitions_to_txn_response *add = answer;
    const struct wire_produce_response *produce = answer;
    const struct wire_add_offsets_to_txn_response *add_offsets = answer;
    const struct wire_txn_offset_commit_response *offsets = answer;
    const struct wire_end_txn_response *end = answer;
    switch (step) {
    case STEP_INIT:
        return init->error_code;
    case STEP_ADD:
        return add->results[0].results[0].error_code;
    case STEP_PRODUCE:
        return produce->responses[0].partition_responses[0].error_code;
    case STEP_ADD_OFFSETS:
        return add_offsets->error_code;
    case STEP_OFFSETS:
        return offsets->topics[0].partitions[0].error_code;
    case STEP_END:
        return end->error_code;
    }
    UNREACHABLE();
}

/* 22: a name keeps its id, which is no other's, and an epoch is given once. */
static void heard_init(struct cluster *c, struct worker *w,
                       const struct wire_init_producer_id_response *r)
{
    struct name *name = name_of(c, w);
    bool twice = r->producer_epoch < 0 || name->told[r->producer_epoch] ||
                 (name->producer_id >= 0 && name->producer_id != r->producer_id);
    for (int i = 0; i < TXN_NAMES; i++)
        twice |= i != w->name && c->exact->txn->name[i].producer_id == r->producer_id;
    if (twice) {
        cluster_violation(c, "%s is given producer id %lld, epoch %d: not its own, or not new",
                          name->text, (long long)r->producer_id, r->producer_epoch);
        return;
    }
    name->told[r->producer_epoch] = true;
    name->producer_id = w->producer_id = r->producer_id;
    w->epoch = r->producer_epoch;
    name->epoch = w->epoch > name->epoch ? w->epoch : name->epoch;
    memset(w->sequence, 0, sizeof w->sequence);
    c->result->epochs++;
    next_transaction(c, w);
}

static void heard_produce(struct cluster *c, struct worker *w)
{
    struct played *t = played_of(c, w);
    for (int i = 0; i < w->n; i++) {
        if (w->value[i].id == EXACT_NO_ID) /* 37 */
            cluster_violation(c, "transaction %d: a record without an id is acknowledged", w->txn);
        t->acked[t->acked_n].place = w->place;
        t->acked[t->acked_n++].id = w->value[i].id;
    }
    w->sequence[w->place] += w->n;
    c->result->acked += (uint64_t)w->n;
    w->done = w->committed_last;
    next_batch(c, w);
}

static void heard_end(struct cluster *c, struct worker *w)
{
    ledger_outcome(c, w->txn, w->commits ? OUTCOME_COMMITTED : OUTCOME_ABORTED, "its producer");
    c->result->commits += w->commits;
    w->committed_last = c->ending && w->commits && !w->tainted;
    if (w->tainted)
        begin_anew(c, w, true, 400000);
    else
        next_transaction(c, w);
}

static void heard_success(struct cluster *c, struct worker *w, const void *answer)
{
    switch (w->step) {
    case STEP_INIT:
        heard_init(c, w, answer);
        break;
    case STEP_ADD:
        w->added[w->place] = true;
        go_to(w, STEP_PRODUCE);
        break;
    case STEP_PRODUCE:
        heard_produce(c, w);
        break;
    case STEP_ADD_OFFSETS:
        go_to(w, STEP_OFFSETS);
        break;
    case STEP_OFFSETS:
        played_of(c, w)->offsets = true;
        next_end(c, w, !by_chance(c, 3));
        break;
    case STEP_END:
        heard_end(c, w);
        break;
    }
}

/* A retriable error, or no answer. */
static void heard_no_verdict(struct cluster *c, struct worker *w, struct line *l, int16_t error)
{
    w->tries++;
    line_pause(c, l);
    if (error != WIRE_E_CONCURRENT_TRANSACTIONS && w->step != STEP_PRODUCE)
        *(w->step == STEP_OFFSETS ? &w->group_coordinator : &w->coordinator) = -1;
    w->tainted |= w->step == STEP_OFFSETS;
    if (w->step == STEP_PRODUCE && (w->tries > TRIES_MOST || misbehaves(c, 3))) {
        w->tainted = true;
        next_end(c, w, false);
    }
}

static void heard_refusal(struct cluster *c, struct worker *w, int16_t error)
{
    bool fenced = error == WIRE_E_PRODUCER_FENCED || error == WIRE_E_INVALID_PRODUCER_EPOCH;
    if (w->step == STEP_PRODUCE && error == WIRE_E_INVALID_RECORD) {
        w->doomed = w->tainted = true;
        next_end(c, w, !by_chance(c, 4));
        return;
    }
    if (!fenced && error != WIRE_E_INVALID_TXN_STATE)
        cluster_violation(c, "transaction %d: error %d in step %d", w->txn, error, w->step);
    if (w->step == STEP_END && w->commits && w->tries == 0)
        ledger_outcome(c, w->txn, OUTCOME_ABORTED, "its producer, whose commit was refused,");
    /* After a time-out it may go on (KIP-360); else it is started again, much later. */
    begin_anew(c, w, w->step != STEP_INIT, w->step == STEP_INIT ? 3000000 : 100000);
}

static void worker_heard(struct cluster *c, struct line *l, void *answer)
{
    struct worker *w = ((struct worker_line *)l)->worker;
    if (l->api == WIRE_FIND_COORDINATOR) {
        *(l == &w->data.line ? &w->group_coordinator : &w->coordinator) =
            coordinator_heard(c, l, answer);
        return;
    }
    int16_t error = answer ? error_of(w->step, answer) : WIRE_E_NETWORK_EXCEPTION;
    cluster_trace(c, "%s epoch %d, transaction %d, step %d (place %d, commit %d): %s",
                  name_of(c, w)->text, w->epoch, w->txn, w->step, w->place, w->commits,
                  answer ? wire_error_name(error) : "no answer");
    if (error == 0)
        heard_success(c, w, answer);
    else if (wire_error_is_retriable(error) || error == WIRE_E_CONCURRENT_TRANSACTIONS)
        heard_no_verdict(c, w, l, error);
    else
        heard_refusal(c, w, error);
}

/* ---- the round ---- */

static void worker_tick(struct cluster *c, struct worker *w)
{
    static void (*const asks[])(struct cluster *, struct worker *) = {
        ask_init, ask_add, ask_produce, ask_add_offsets, ask_offsets, ask_end};
    bool control_free = line_is_free(c, &w->control.line),
         data_free = line_is_free(c, &w->data.line);
    if (!control_free || !data_free || w->done || (c->now_us < w->sleeps_until_us && !c->ending))
        return;
    if (c->ending && w - c->exact->txn->worker >= TXN_NAMES)
        w->done = true;
    else if (misbehaves(c, 100))
        begin_anew(c, w, false, 1500000);
    else if (misbehaves(c, 100))
        w->sleeps_until_us = c->now_us + cluster_between(c, 0, (int64_t)w->timeout_ms * 1500);
    else if (w->step == STEP_OFFSETS && w->group_coordinator < 0)
        coordinator_find(c, &w->data.line, name_of(c, w)->text, false);
    else if (w->step != STEP_OFFSETS && w->step != STEP_PRODUCE && w->coordinator < 0)
        coordinator_find(c, &w->control.line, name_of(c, w)->text, true);
    else
        asks[w->step](c, w);
}

void workers_open(struct cluster *c)
{
    struct transactions *t = c->exact->txn;
    t->calm = 1 << cluster_random(c, 4);
    for (int i = 0; i < TXN_NAMES; i++) {
        snprintf(t->name[i].text, sizeof t->name[i].text, "txn-%d", i);
        t->name[i].producer_id = t->name[i].offsets.known = t->name[i].epoch = -1;
    }
    for (int i = 0; i < TXN_WORKERS; i++) {
        struct worker *w = &t->worker[i];
        w->name = i % TXN_NAMES;
        w->coordinator = w->group_coordinator = -1;
        w->control = w->data = (struct worker_line){.line.heard = worker_heard, .worker = w};
        begin_anew(c, w, false, i < TXN_NAMES ? 0 : 10000000);
    }
}

void workers_tick(struct cluster *c)
{
    for (int i = 0; i < TXN_WORKERS; i++)
        worker_tick(c, &c->exact->txn->worker[i]);
}

bool workers_are_done(const struct cluster *c)
{
    for (int i = 0; i < TXN_WORKERS; i++)
        if (!c->exact->txn->worker[i].done)
            return false;
    return true;
}
