/* DescribeTransactions, ListTransactions (65, 66): report the state of this node's coordinators. */
#include "kafka/handlers.h"
#include "kafka/transactions/transaction.h"

#include "group/pattern.h"

#include <stdlib.h>

/* ---- describe ---- */

/* The partitions are sorted by topic. Topics that the client may not describe are omitted. */
static void describe_topics(const struct broker *b, struct request_row *row,
                            const struct txn_partition *at, size_t n,
                            struct wire_describe_transactions_response_state *o)
{
    int32_t *index = arena_zalloc(&row->arena, n, sizeof *index);
    o->topics = arena_zalloc(&row->arena, n, sizeof *o->topics);
    for (size_t first = 0, end = 0; first < n; first = end) {
        for (; end < n && !memcmp(at[end].topic, at[first].topic, sizeof at->topic); end++)
            index[end] = at[end].partition;
        const struct topic_row *t = topic_by_id_live(b, at[first].topic);
        if (t && access_may_list(b, row, false, ACCESS_TOPIC, t->name))
            o->topics[o->topics_n++] = (struct wire_describe_transactions_response_topic){
                .topic = t->name,
                .partitions = index + first,
                .partitions_n = (int32_t)(end - first)};
    }
}

static int16_t describe_one(struct broker *b, struct request_row *row,
                            struct wire_describe_transactions_response_state *o)
{
    struct coordinator *c;
    struct txn_fact f;
    struct txn_partition *partition;
    size_t n;
    int16_t error =
        access_refused(b, row, ACCESS_DESCRIBE, ACCESS_TRANSACTIONAL_ID, o->transactional_id);
    if (error)
        return error;
    if (!topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC)))
        return WIRE_E_TRANSACTIONAL_ID_NOT_FOUND;
    if ((error = transactions_find(b, o->transactional_id, &c)))
        return error;
    if (row->arena.used_bytes > BROKER_LISTED_BYTES)
        return WIRE_E_INVALID_REQUEST;
    if (!txn_describe(c->transactions, o->transactional_id, &row->arena, &f, &partition, &n))
        return WIRE_E_TRANSACTIONAL_ID_NOT_FOUND;
    o->transaction_state = slice_str(f.state);
    o->transaction_timeout_ms = f.timeout_ms;
    o->transaction_start_time_ms = f.started_ms;
    o->producer_id = f.producer_id;
    o->producer_epoch = f.epoch;
    describe_topics(b, row, partition, n, o);
    return 0;
}

static void describe_transactions_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_transactions_request *req = row->request;
    struct wire_describe_transactions_response resp = wire_describe_transactions_response_default;
    resp.transaction_states_n = req->transactional_ids_n;
    resp.transaction_states = arena_alloc(&row->arena, (size_t)req->transactional_ids_n *
                                                           sizeof *resp.transaction_states);
    for (int32_t i = 0; i < req->transactional_ids_n; i++) {
        struct wire_describe_transactions_response_state *o = &resp.transaction_states[i];
        *o = wire_describe_transactions_response_state_default;
        o->transactional_id = req->transactional_ids[i];
        o->error_code = describe_one(b, row, o);
    }
    row_answer(b, row, &resp);
}

const struct handler handler_describe_transactions = {
    .begin = describe_transactions_begin,
};

/* ---- list ---- */

static const char *const states[] = {"Empty",        "Ongoing",          "PrepareCommit",
                                     "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                     "Dead",         "PrepareEpochFence"};
enum { STATES = sizeof states / sizeof states[0] };

struct listing {
    const struct broker *b;
    struct request_row *row;
    unsigned states;         /* one bit per requested state */
    struct pattern *pattern; /* owned; NULL: all IDs */
    size_t work;
    struct wire_list_transactions_response resp;
    size_t cap;
};

static unsigned state_bit(struct slice name)
{
    for (unsigned i = 0; i < STATES; i++)
        if (slice_eq_str(name, states[i]))
            return 1u << i;
    return 0;
}

static int by_value(const void *x, const void *y)
{
    int64_t a = *(const int64_t *)x, b = *(const int64_t *)y;
    return (a > b) - (a < b);
}

static void list_one(void *arg, const struct txn_fact *f)
{
    struct listing *l = arg;
    const struct wire_list_transactions_request *req = l->row->request;
    if ((req->state_filters_n && !(l->states & state_bit(slice_str(f->state)))) ||
        (req->producer_id_filters_n &&
         !bsearch(&f->producer_id, req->producer_id_filters, (size_t)req->producer_id_filters_n,
                  sizeof f->producer_id, by_value)) ||
        (req->duration_filter >= 0 &&
         (f->started_ms < 0 || l->b->time_ms - f->started_ms <= req->duration_filter)) ||
        !access_may_list(l->b, l->row, false, ACCESS_TRANSACTIONAL_ID, f->id))
        return;
    if (l->pattern &&
        (l->work > BROKER_TXN_PATTERN_WORK || !pattern_matches(l->pattern, f->id, &l->work)))
        return;
    size_t n = (size_t)l->resp.transaction_states_n++;
    MEM_ROOM(l->resp.transaction_states, n, l->cap, 64);
    l->resp.transaction_states[n] =
        (struct wire_list_transactions_response_state){f->id, f->producer_id, slice_str(f->state)};
}

static void list_filters(struct listing *l)
{
    struct wire_list_transactions_request *req = l->row->request;
    struct slice *unknown =
        arena_zalloc(&l->row->arena, (size_t)req->state_filters_n, sizeof *unknown);
    l->resp.unknown_state_filters = unknown;
    for (int32_t i = 0; i < req->state_filters_n; i++) {
        unsigned bit = state_bit(req->state_filters[i]);
        l->states |= bit;
        if (!bit)
            unknown[l->resp.unknown_state_filters_n++] = req->state_filters[i];
    }
    const char *why;
    if (req->transactional_id_pattern.n &&
        !(l->pattern = pattern_new(req->transactional_id_pattern, &l->row->arena, &why)))
        l->resp.error_code = WIRE_E_INVALID_REGULAR_EXPRESSION;
    if (req->producer_id_filters_n)
        qsort(req->producer_id_filters, (size_t)req->producer_id_filters_n, sizeof(int64_t),
              by_value);
}

static bool may_list_finished(const struct listing *l)
{
    const struct wire_list_transactions_request *req = l->row->request;
    unsigned finished = state_bit(SLICE_LIT("Empty")) | state_bit(SLICE_LIT("CompleteCommit")) |
                        state_bit(SLICE_LIT("CompleteAbort"));
    return req->duration_filter < 0 && (!req->state_filters_n || (l->states & finished));
}

static void list_transactions_begin(struct broker *b, struct request_row *row)
{
    struct listing l = {.b = b, .row = row, .resp = wire_list_transactions_response_default};
    list_filters(&l);
    if (row->conn && row->conn->by_api && !site_role_leads(b->view->site.status.role))
        l.resp.error_code = WIRE_E_POLICY_VIOLATION; /* as in FindCoordinator */
    else if (!site_originates(&b->view->site))
        l.resp.error_code = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (!c->transactions)
            l.resp.error_code = WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    for (const struct coordinator *c = b->coordinators.first; c && !l.resp.error_code; c = c->next)
        (may_list_finished(&l) ? txn_each : txn_each_active)(c->transactions, list_one, &l);
    if (l.work > BROKER_TXN_PATTERN_WORK) {
        l.resp.error_code = WIRE_E_INVALID_REGULAR_EXPRESSION;
        l.resp.transaction_states_n = 0;
    }
    row_answer(b, row, &l.resp);
    pattern_free(l.pattern);
    mem_free(l.resp.transaction_states);
}

const struct handler handler_list_transactions = {
    .begin = list_transactions_begin,
};
