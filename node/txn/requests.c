/* Handles the requests that producers and partitions send to the coordinator. */
#include "txn/internal.h"

#include "base/log.h"

enum { EPOCH_LAST = INT16_MAX - 2 };       /* highest epoch issued; fencing needs one more */
enum { ID_BYTES = 128, PLACE_BYTES = 24 }; /* approximate sizes in a record */

static bool has_room(const struct txn_coordinator *c, size_t more_bytes)
{
    return c->config.has_room(c->config.arg, NULL, more_bytes);
}

static struct slice holder_name(const struct txn_call *call)
{
    return call->holder ? call->holder->name : SLICE_LIT("");
}

static bool has_room_for_id(const struct txn_coordinator *c, const struct txn_call *call)
{
    struct holder *h = account_holder(c->config.account, holder_name(call));
    bool has = c->config.has_room(c->config.arg, h, id_memory_bytes(call->id.n, ID_BYTES, 0));
    holder_unref(h);
    return has;
}

/* These errors are fatal to a producer, and a coordinator that has been replaced without knowing
 * it would return them to valid producers. Returns true if it must first confirm its leadership
 * by storing a record. */
static bool is_in_doubt(struct txn_coordinator *c, int16_t error)
{
    if ((error != WIRE_E_PRODUCER_FENCED && error != WIRE_E_INVALID_PRODUCER_ID_MAPPING &&
         error != WIRE_E_INVALID_TXN_STATE) ||
        c->now.now_ms < c->confirmed_until_ms)
        return false;
    if (!c->confirming) /* write a tombstone for an impossible ID */
        c->confirming = c->config.put(c->config.arg, SLICE_LIT(""), SLICE_NULL, NULL);
    return true;
}

static int16_t surely(struct txn_coordinator *c, const struct txn_call *call, int16_t error)
{
    if (!is_in_doubt(c, error))
        return error;
    if (c->doubters_n == TXN_DOUBTERS_MAX)
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    c->doubter[c->doubters_n++] = call->request;
    return TXN_WAIT;
}

/* ---- InitProducerId ---- */

static int16_t init_granted(struct txn_coordinator *c, struct txn_id *t,
                            const struct txn_call *call, struct txn_init *init)
{
    if (!init->granted) {
        init->granted = true;
        init->producer_id = t->producer_id;
        init->epoch = t->epoch;
    }
    if (init->producer_id != t->producer_id || init->epoch != t->epoch) /* superseded meanwhile */
        return call->producer_id < 0 ? WIRE_E_CONCURRENT_TRANSACTIONS : WIRE_E_PRODUCER_FENCED;
    /* After the last marker, no partition accepts batches of the previous epoch. */
    return id_is_stored(c, t) && !t->ending ? 0 : id_wait(t, call->request);
}

static void init_take_id(struct txn_id *t, struct txn_init *init)
{
    t->producer_id = init->unused_id;
    t->epoch = 0;
    init->unused_id = -1;
}

/* Increments the epoch, or assigns a new producer ID when the epochs are exhausted. */
static int16_t init_raise(struct txn_coordinator *c, struct txn_id *t, const struct txn_call *call,
                          struct txn_init *init)
{
    bool used_up = t->epoch >= EPOCH_LAST;
    if (t->ending)
        return id_wait(t, call->request);
    if (!has_room(c, 0))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (used_up && t->open) {
        ending_force(c, t);
        return id_wait(t, call->request);
    }
    if (used_up && init->unused_id < 0)
        return TXN_NEEDS_ID;
    if (used_up)
        init_take_id(t, init);
    else
        t->epoch++;
    id_set_holder(c, t, call->holder);
    t->former_id = call->producer_id;
    t->former_epoch = call->epoch;
    t->timeout_ms = init->timeout_ms;
    t->timeout_at_ms = INT64_MAX;
    t->result = RESULT_NONE;
    t->moved = false;
    for (size_t i = 0; i < t->places_n; i++)
        t->place[i].listed = t->place[i].added;
    if (t->open)
        ending_begin(c, t, ENDING_DECIDED, RESULT_NONE);
    else
        id_write(c, t, true);
    return init_granted(c, t, call, init);
}

static int16_t init_decide(struct txn_coordinator *c, const struct txn_call *call,
                           struct txn_init *init)
{
    c->now = call->now;
    struct txn_id *t = id_find(c, call->id);
    if (init->timeout_ms > c->config.timeout_max_ms)
        log_limit("txn", "transaction-max-timeout",
                  "the transaction timeout is too long: lower the producer's "
                  "transaction.timeout.ms, or raise this setting",
                  LOG_S("transactional_id", call->id), LOG_I("timeout_ms", init->timeout_ms),
                  LOG_I("most", c->config.timeout_max_ms));
    if (init->timeout_ms <= 0 || init->timeout_ms > c->config.timeout_max_ms)
        return WIRE_E_INVALID_TRANSACTION_TIMEOUT;
    if (!t) {
        if (!has_room_for_id(c, call))
            return WIRE_E_COORDINATOR_NOT_AVAILABLE;
        if (init->unused_id < 0)
            return TXN_NEEDS_ID;
        t = id_new(c, call->id, tenant_of(c, holder_name(call)));
        init_take_id(t, init);
        t->former_id = call->producer_id;
        t->former_epoch = call->epoch;
        t->timeout_ms = init->timeout_ms;
        id_write(c, t, true);
        return init_granted(c, t, call, init);
    }
    if (init->granted)
        return init_granted(c, t, call, init);
    bool again = call->producer_id == t->former_id && call->epoch == t->former_epoch;
    if (call->producer_id < 0 || (call->producer_id == t->producer_id && call->epoch == t->epoch))
        return init_raise(c, t, call, init);
    if (!again)
        return WIRE_E_PRODUCER_FENCED;
    return t->epoch > EPOCH_LAST ? init_raise(c, t, call, init) : init_granted(c, t, call, init);
}

int16_t txn_init(struct txn_coordinator *c, const struct txn_call *call, struct txn_init *init)
{
    return surely(c, call, init_decide(c, call, init));
}

/* ---- within a transaction ---- */

static int16_t producer_refusal(const struct txn_id *t, int64_t producer_id, int16_t epoch)
{
    if (!t || producer_id != t->producer_id)
        return WIRE_E_INVALID_PRODUCER_ID_MAPPING;
    return epoch != t->epoch || epoch > EPOCH_LAST ? WIRE_E_PRODUCER_FENCED : 0;
}

/* Returns 0 if the request can be processed now. */
static int16_t request_turn(struct txn_coordinator *c, struct txn_id *t,
                            const struct txn_call *call)
{
    int16_t error = producer_refusal(t, call->producer_id, call->epoch);
    if (error)
        return error;
    if (t->tenant->holder->name.n == 0)
        id_set_holder(c, t, call->holder);
    /* Requests do not identify their transaction. But a client that has ended one on a later
     * connection has abandoned this connection and all requests on it. */
    if (call->connection < t->ended_by)
        return TXN_LATE;
    return id_is_stored(c, t) && t->ending <= ENDING_DECIDED ? 0 : id_wait(t, call->request);
}

static void permit(struct txn_coordinator *c, const struct txn_id *t, struct place *p,
                   int64_t question)
{
    struct wire_txn_post post = post_about(t, &p->at);
    post.kind = TXN_PERMIT;
    post.question = question;
    post.after = p->unmarked ? t->number - 1 : -1;
    post.leader_epoch = c->config.leader_epoch(c->config.arg, p->at.topic, p->at.partition);
    if (post.leader_epoch > p->permitted)
        p->permitted = post.leader_epoch;
    txn_out_post(c->config.out, &post);
}

static void open_transaction(struct txn_coordinator *c, struct txn_id *t)
{
    if (t->open && !t->unsure)
        return;
    t->open = true;
    t->unsure = false;
    t->started_ms = c->now.day_ms;
    t->timeout_at_ms = c->now.now_ms + t->timeout_ms;
    id_tidy_soon(c, t);
}

static int16_t add_places(struct txn_coordinator *c, struct txn_id *t,
                          const struct txn_partition *partition, size_t n)
{
    size_t unknown = 0;
    bool unlisted = false;
    for (size_t i = 0; i < n; i++) {
        const struct place *p = place_find(t, &partition[i]);
        unknown += !p;
        unlisted |= !p || !p->listed;
    }
    size_t places = t->places_n + unknown, most = c->config.record_max_bytes;
    if (places > TXN_PARTITIONS_MAX ||
        (most && t->name.n + ID_BYTES + places * PLACE_BYTES > most)) {
        log_limit("txn", "partitions in a transaction", "the transaction has too many partitions",
                  LOG_S("transactional_id", t->name), LOG_I("partitions", places));
        return WIRE_E_POLICY_VIOLATION;
    }
    if (unlisted && !has_room(c, unknown * (PLACE_BYTES + 2 * sizeof(struct place))))
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    for (size_t i = 0; i < n; i++) {
        struct place *p = place_find(t, &partition[i]);
        p = p ? p : place_new(t, &partition[i]);
        p->listed = p->added = true;
        p->used = t->number;
    }
    open_transaction(c, t);
    if (unlisted)
        id_write(c, t, true);
    return 0;
}

static int16_t add_decide(struct txn_coordinator *c, const struct txn_call *call,
                          const struct txn_partition *partition, size_t n)
{
    c->now = call->now;
    struct txn_id *t = id_find(c, call->id);
    int16_t error = request_turn(c, t, call);
    if (error || (error = add_places(c, t, partition, n)))
        return error;
    if (t->moved)
        t->ended_by = call->connection;
    if (!id_is_stored(c, t))
        return id_wait(t, call->request);
    /* A batch sent after this response must not be mistaken for part of the previous
     * transaction. */
    for (size_t i = 0; i < n; i++) {
        const struct place *p = place_find(t, &partition[i]);
        if (p->unmarked && !p->sealed)
            return id_wait(t, call->request);
    }
    for (size_t i = 0; i < n; i++)
        permit(c, t, place_find(t, &partition[i]), 0);
    return 0;
}

int16_t txn_add(struct txn_coordinator *c, const struct txn_call *call,
                const struct txn_partition *partition, size_t n)
{
    return surely(c, call, add_decide(c, call, partition, n));
}

/* A client may have abandoned a connection that is older than this coordinator, and have repeated
 * its EndTxn at another node. If it is still waiting, it repeats the request on a new connection.
 */
static bool may_be_abandoned(const struct txn_coordinator *c, const struct txn_id *t,
                             uint64_t connection)
{
    return t->moved && connection <= c->config.last_connection && connection != t->ended_by;
}

static int16_t end_decide(struct txn_coordinator *c, const struct txn_call *call, bool commit)
{
    c->now = call->now;
    struct txn_id *t = id_find(c, call->id);
    enum result wanted = commit ? RESULT_COMMIT : RESULT_ABORT;
    int16_t error = request_turn(c, t, call);
    if (error)
        return error;
    if (!t->open) { /* a retry, or there is nothing to abort */
        t->ended_by = call->connection;
        return t->result == wanted || (!commit && !t->result) ? 0 : WIRE_E_INVALID_TXN_STATE;
    }
    if (may_be_abandoned(c, t, call->connection))
        return TXN_LATE;
    if (commit && t->doomed)
        return WIRE_E_INVALID_TXN_STATE;
    if (t->ending)
        return id_wait(t, call->request);
    t->moved = false;
    t->ended_by = call->connection;
    /* The request may refer to the transaction that has committed, which must not be reported as
     * aborted. */
    if (t->unsure && !commit && t->result == RESULT_COMMIT)
        ending_begin(c, t, ENDING_PROBE, t->result);
    else
        ending_begin(c, t, ENDING_DECIDED, wanted);
    return id_wait(t, call->request);
}

int16_t txn_end(struct txn_coordinator *c, const struct txn_call *call, bool commit)
{
    return surely(c, call, end_decide(c, call, commit));
}

/* ---- requests from partitions ---- */

/* CONCURRENT_TRANSACTIONS tells the partition to retry shortly. */
static int16_t question_refusal(struct txn_coordinator *c, struct txn_id *t,
                                const struct wire_txn_post *post)
{
    struct txn_partition at = post_partition(post);
    int16_t error = producer_refusal(t, post->producer_id, post->producer_epoch);
    if (error)
        return error;
    if (!t->open || (post->number >= 0 && post->number != t->number))
        return WIRE_E_INVALID_TXN_STATE;
    if (post->kind == TXN_JOIN && id_is_stored(c, t))
        error = add_places(c, t, &at, 1);
    if (post->kind == TXN_DOOM && !t->doomed) {
        open_transaction(c, t);
        t->doomed = true;
        c->stats.dooms++;
        id_write(c, t, true);
    }
    if (error || !id_is_stored(c, t))
        return error ? error : WIRE_E_CONCURRENT_TRANSACTIONS;
    const struct place *p = place_find(t, &at);
    return p && p->added ? 0 : WIRE_E_INVALID_TXN_STATE;
}

static void question_answer(struct txn_coordinator *c, struct txn_id *t,
                            const struct wire_txn_post *post)
{
    struct txn_partition at = post_partition(post);
    struct wire_txn_post refusal = *post;
    refusal.kind = TXN_PERMIT;
    refusal.error_code = question_refusal(c, t, post);
    if (is_in_doubt(c, refusal.error_code))
        refusal.error_code = WIRE_E_CONCURRENT_TRANSACTIONS;
    if (refusal.error_code)
        txn_out_post(c->config.out, &refusal);
    else
        permit(c, t, place_find(t, &at), post->question);
}

/* Scans all IDs, because operators know only the producer ID and such requests are rare. */
static void cancel(struct txn_coordinator *c, const struct wire_txn_post *post)
{
    struct map_iter it = {0};
    while (map_next(&c->ids, &it)) {
        struct txn_id *t = it.value;
        if (t->producer_id != post->producer_id || t->epoch != post->producer_epoch || !t->open)
            continue;
        t->unsure = false;
        t->doomed = true;
        t->timeout_at_ms = c->now.now_ms;
        id_schedule(c, t);
    }
}

void txn_hear(struct txn_coordinator *c, const struct wire_txn_post *post, struct txn_time now)
{
    struct txn_id *t = map_get(&c->ids, post->transactional_id);
    c->now = now;
    if (post->kind == TXN_CANCEL)
        cancel(c, post);
    else if (post->kind >= TXN_ASK && post->kind <= TXN_DOOM)
        question_answer(c, id_find(c, post->transactional_id), post);
    else if (t && post->kind >= TXN_APPENDED && post->kind <= TXN_STORED_EMPTY)
        ending_hear(c, t, post);
}
