#include "commands/records/transactions.h"

#include "base/codec.h"
#include "base/mem.h"

enum {
    TROUBLE_MS = 30000,
    FIND_COORDINATOR_VERSION = 3,
    KEY_TRANSACTION = 1,
    DESCRIBED_AT_ONCE = 1000
};

static const struct transaction unknown = {.producer_id = -1,
                                           .started_ms = -1,
                                           .timeout_ms = -1,
                                           .epoch = -1,
                                           .coordinator = -1,
                                           .partition = -1,
                                           .coordinator_epoch = -1,
                                           .start_offset = -1};

int transactions_open(struct transactions *t, const struct cli *c)
{
    *t = (struct transactions){0};
    arena_init(&t->arena, 0);
    int rc = kafka_open(&t->k, cli_nodes(c));
    t->k.trouble_max_ms = TROUBLE_MS;
    return rc;
}

void transactions_close(struct transactions *t)
{
    kafka_close(&t->k);
    arena_free(&t->arena);
    mem_free(t->item);
}

int transactions_fail(int rc, const struct err *err)
{
    return rc == 0
               ? 0
               : cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

static struct transaction *append(struct transactions *t)
{
    MEM_ROOM(t->item, t->n, t->cap, 16);
    t->item[t->n] = unknown;
    return &t->item[t->n++];
}

/* ---- Coordinators ---- */

static int not_primary(struct err *err)
{
    return err_set(err, ERR_CONFLICT,
                   "transactions are unknown here, because they are served only by the primary "
                   "site; writ transaction list --topic shows those in the copy of a topic");
}

static int id_error(int16_t code, struct slice id, struct err *err)
{
    if (code == WIRE_E_POLICY_VIOLATION)
        return not_primary(err);
    if (code == WIRE_E_TRANSACTIONAL_ID_NOT_FOUND)
        return err_set(err, ERR_NOT_FOUND,
                       "transactional id %.*s does not exist; writ transaction list shows the open "
                       "transactions",
                       SLICE_FMT(id));
    if (code == WIRE_E_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
        return err_set(err, ERR_DENIED,
                       "you do not have the \"describe\" permission on transactional id %.*s",
                       SLICE_FMT(id));
    return kafka_error(code, "transactional id", id, -1, err);
}

static void take_state(struct transactions *t,
                       const struct wire_describe_transactions_response_state *s, int32_t node,
                       struct transaction *x)
{
    *x = unknown;
    x->id = arena_copy(&t->arena, s->transactional_id);
    x->state = arena_copy(&t->arena, s->transaction_state);
    x->producer_id = s->producer_id;
    x->epoch = s->producer_epoch;
    x->started_ms = s->transaction_start_time_ms;
    x->timeout_ms = s->transaction_timeout_ms;
    x->coordinator = node;
    x->topics_n = s->topics_n;
    x->topic = arena_zalloc(&t->arena, (size_t)s->topics_n, sizeof *x->topic);
    for (int32_t i = 0; i < s->topics_n; i++) {
        const struct wire_describe_transactions_response_topic *from = &s->topics[i];
        int32_t *index = arena_zalloc(&t->arena, (size_t)from->partitions_n, sizeof *index);
        for (int32_t k = 0; k < from->partitions_n; k++)
            index[k] = from->partitions[k];
        x->topic[i] = (struct wire_describe_transactions_response_topic){
            .topic = arena_copy(&t->arena, from->topic),
            .partitions = index,
            .partitions_n = from->partitions_n};
    }
}

static int describe_at(struct transactions *t, int32_t node, struct slice *ids, int32_t n,
                       const struct wire_describe_transactions_response_state **states,
                       struct err *err)
{
    struct wire_describe_transactions_request req = {.transactional_ids = ids,
                                                     .transactional_ids_n = n};
    void *response = NULL;
    int rc = kafka_call(&t->k, node, WIRE_DESCRIBE_TRANSACTIONS, 0, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_describe_transactions_response *got = response;
    *states = got->transaction_states;
    return got->transaction_states_n == n
               ? 0
               : err_set(err, ERR_CORRUPT, "node %d sent an incomplete response", node);
}

int transactions_describe(struct transactions *t, struct slice id, struct transaction *out,
                          struct err *err)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    const struct wire_describe_transactions_response_state *state = NULL;
    void *response = NULL;
    req.key = id;
    req.key_type = KEY_TRANSACTION;
    int rc = kafka_call_any(&t->k, WIRE_FIND_COORDINATOR, FIND_COORDINATOR_VERSION, &req, &response,
                            err);
    if (rc != 0)
        return rc;
    const struct wire_find_coordinator_response *found = response;
    int32_t node = found->node_id;
    rc = id_error(found->error_code, id, err);
    if (rc == 0)
        rc = describe_at(t, node, &id, 1, &state, err);
    if (rc != 0 || state == NULL)
        return rc;
    take_state(t, state, node, out);
    return id_error(state->error_code, id, err);
}

static bool is_open(struct slice state)
{
    return slice_eq_str(state, "Ongoing") || slice_starts(state, SLICE_LIT("Prepare"));
}

static int describe_many(struct transactions *t, int32_t node, struct slice *ids, int32_t n,
                         bool all, struct err *err)
{
    const struct wire_describe_transactions_response_state *s = NULL;
    int rc = describe_at(t, node, ids, n, &s, err);
    for (int32_t i = 0; rc == 0 && s != NULL && i < n; i++) {
        if (s[i].error_code == WIRE_E_TRANSACTIONAL_ID_NOT_FOUND) /* it has just expired */
            continue;
        rc = id_error(s[i].error_code, ids[i], err);
        if (rc == 0 && (all || is_open(s[i].transaction_state)))
            take_state(t, &s[i], node, append(t));
    }
    return rc;
}

static int list_at(struct transactions *t, int32_t node, bool all, struct err *err)
{
    struct slice open[] = {SLICE_LIT("Ongoing"), SLICE_LIT("PrepareCommit"),
                           SLICE_LIT("PrepareAbort"), SLICE_LIT("PrepareEpochFence")};
    struct wire_list_transactions_request req = wire_list_transactions_request_default;
    void *response = NULL;
    req.state_filters = open;
    req.state_filters_n = all ? 0 : (int32_t)(sizeof open / sizeof open[0]);
    int rc = kafka_call(&t->k, node, WIRE_LIST_TRANSACTIONS, 0, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_list_transactions_response *got = response;
    if (got->error_code == WIRE_E_POLICY_VIOLATION)
        return not_primary(err);
    int32_t n = got->transaction_states_n;
    struct slice *ids = arena_zalloc(&t->arena, (size_t)n, sizeof *ids);
    for (int32_t i = 0; i < n; i++)
        ids[i] = arena_copy(&t->arena, got->transaction_states[i].transactional_id);
    rc = kafka_error(got->error_code, "node", slice_str(arena_printf(&t->arena, "%d", node)), -1,
                     err);
    for (int32_t i = 0; rc == 0 && i < n; i += DESCRIBED_AT_ONCE)
        rc = describe_many(t, node, ids + i, n - i < DESCRIBED_AT_ONCE ? n - i : DESCRIBED_AT_ONCE,
                           all, err);
    return rc;
}

int transactions_list(struct transactions *t, bool all, struct err *err)
{
    int rc = kafka_metadata(&t->k, false, err);
    t->n = 0;
    for (int32_t i = 0; rc == 0 && i < t->k.metadata->brokers_n; i++)
        rc = list_at(t, t->k.metadata->brokers[i].node_id, all, err);
    return rc;
}

/* ---- Partitions ---- */

static int list_partition(struct transactions *t, struct slice topic, int32_t partition,
                          struct err *err)
{
    struct wire_describe_producers_request_topic asked = {
        .name = topic, .partition_indexes = &partition, .partition_indexes_n = 1};
    struct wire_describe_producers_request req = {.topics = &asked, .topics_n = 1};
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(&t->k, topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_call(&t->k, node, WIRE_DESCRIBE_PRODUCERS, 0, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_describe_producers_response *got = response;
    if (got->topics_n != 1 || got->topics[0].partitions_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent an incomplete response", node);
    const struct wire_describe_producers_response_partition *p = got->topics[0].partitions;
    for (int32_t i = 0; i < p->active_producers_n; i++) {
        const struct wire_describe_producers_response_producer *from = &p->active_producers[i];
        if (from->current_txn_start_offset < 0)
            continue;
        struct transaction *x = append(t);
        x->producer_id = from->producer_id;
        x->epoch = from->producer_epoch;
        x->coordinator_epoch = from->coordinator_epoch;
        x->partition = partition;
        x->start_offset = from->current_txn_start_offset;
    }
    return kafka_error_of("read", p->error_code, "topic", topic, partition, err);
}

int transactions_in_topic(struct transactions *t, struct slice topic, int32_t partition,
                          struct err *err)
{
    int rc = kafka_metadata(&t->k, false, err);
    if (rc != 0)
        return rc;
    const struct wire_metadata_response_topic *found = kafka_topic(&t->k, topic);
    if (found == NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "topic %.*s does not exist, or you do not have permission to read it",
                       SLICE_FMT(topic));
    if (partition >= found->partitions_n)
        return err_set(err, ERR_NOT_FOUND,
                       "topic %.*s has no partition %d; its last partition is %d", SLICE_FMT(topic),
                       partition, found->partitions_n - 1);
    t->n = 0;
    for (int32_t i = 0; rc == 0 && i < found->partitions_n; i++)
        rc = partition < 0 || partition == i ? list_partition(t, topic, i, err) : 0;
    return rc;
}

/* ---- JSON ---- */

void transaction_write(const struct transaction *x, struct json_writer *w)
{
    char started[TIME_TEXT_SIZE] = "";
    int64_t open_ms = clock_now_ms() - x->started_ms;
    bool timed = x->started_ms >= 0 && is_open(x->state);
    if (timed)
        time_text(x->started_ms, started);
    json_member_text(w, "transactional_id", x->id);
    json_member_text(w, "state", x->state);
    json_member_known(w, "producer_id", x->producer_id);
    json_member_known(w, "producer_epoch", x->epoch);
    json_member_known(w, "coordinator", x->coordinator);
    json_member_text(w, "started_at", slice_str(started));
    json_member_known(w, "open_ms", !timed ? -1 : open_ms > 0 ? open_ms : 0);
    json_member_known(w, "timeout_ms", x->timeout_ms);
    json_name(w, "topics");
    json_begin_array(w);
    for (int32_t i = 0; i < x->topics_n; i++) {
        json_begin_object(w);
        json_member_text(w, "topic", x->topic[i].topic);
        json_name(w, "partitions");
        json_begin_array(w);
        for (int32_t k = 0; k < x->topic[i].partitions_n; k++)
            json_put_int(w, x->topic[i].partitions[k]);
        json_end_array(w);
        json_end_object(w);
    }
    json_end_array(w);
    if (x->partition >= 0) {
        json_member_int(w, "partition", x->partition);
        json_member_int(w, "start_offset", x->start_offset);
    }
}
