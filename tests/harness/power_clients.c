/* The producers of --power. Each sends numbered records, one at a time. Transactions and topics
 * with `sync` get few, because a sync of the journal covers all topics. */
#include "harness/exact_txn.h"
#include "harness/power.h"

enum {
    SYNCED_PAUSE_US = 600000,
    TRANSACTION_PAUSE_US = 900000,
    INIT_VERSION = 4,
    STEP_VERSION = 3,
};

#define TRANSACTIONAL_ID "power"

struct plain_producer {
    struct line line; /* the first member */
    int place;
    int leader; /* kept until a request fails; -1: unknown */
    int16_t acks;
    int32_t sent;
    bool is_done; /* it has had an acknowledgement since all faults ended */
};

/* It takes a new epoch for each transaction, and begins again after any error. */
struct transactional_producer {
    struct line line; /* the first member */
    enum { POWER_FIND, POWER_INIT, POWER_ADD, POWER_PRODUCE, POWER_END } step;
    int coordinator, place;
    int64_t producer_id;
    int16_t epoch;
    int32_t txn, sent;
    bool is_done;
};

static struct power_clients {
    struct power *world;
    /* The last has acks=1, which promises as much as acks=all here. Its timeout is short, so that a
     * leader which is cut off gets a long log of an old epoch. */
    struct plain_producer plain[POWER_PLACES + 1];
    struct transactional_producer transactional;
} clients;

static int32_t new_record(int place, int32_t txn)
{
    struct power *w = clients.world;
    MEM_ROOM(w->record, w->records_n, w->records_cap, 256);
    w->record[w->records_n] =
        (struct power_record){.place = place, .txn = txn, .epoch = -1, .acked = -1};
    return (int32_t)w->records_n++;
}

static int leader_as_known(struct cluster *c, int place)
{
    int32_t index;
    struct slice name = power_topic_name(place, &index);
    const struct sim_node *asked = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t =
        asked->serving ? view_topic_by_name(member_view(asked->core), name) : NULL;
    return t && t->partition[index].leader > 0 ? t->partition[index].leader - 1 : -1;
}

/* `of` is NULL outside a transaction. */
static void send_record(struct cluster *c, struct line *l, int node, int32_t number, int16_t acks,
                        const struct transactional_producer *of)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    if (of) {
        builder.attributes = WIRE_BATCH_TRANSACTIONAL;
        builder.producer_id = of->producer_id;
        builder.producer_epoch = of->epoch;
        builder.base_sequence = 0;
        req.transactional_id = SLICE_LIT(TRANSACTIONAL_ID);
    }
    wire_batch_builder_add(&builder, c->now_us / 1000, SLICE_NULL, slice_of(&number, sizeof number),
                           NULL, 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    t.name = power_topic_name(clients.world->record[number].place, &p.index);
    p.records = bytes_slice(&batch);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = acks;
    req.timeout_ms = acks == 1 ? 5 : 500;
    req.topic_data = &t;
    req.topic_data_n = 1;
    line_ask(c, l, node, WIRE_PRODUCE, EXACT_PRODUCE_VERSION, &req);
    bytes_free(&batch);
}

/* ---- outside transactions ---- */

static void plain_heard(struct cluster *c, struct line *l, void *answer)
{
    struct plain_producer *producer = (struct plain_producer *)l;
    const struct wire_produce_response *r = answer;
    const struct wire_produce_response_partition *p =
        r ? &r->responses[0].partition_responses[0] : NULL;
    line_pause(c, l);
    if (p && p->error_code && !wire_error_is_retriable(p->error_code))
        cluster_violation(c, "a producer is told %d", p->error_code);
    if (!p || p->error_code) {
        producer->leader = -1;
        return;
    }
    clients.world->record[producer->sent].acked = p->base_offset;
    producer->is_done = c->ending;
    c->result->acked++;
    if (producer->place >= POWER_ALTERNATING)
        l->at.wait_until_us = c->now_us + cluster_between(c, 0, SYNCED_PAUSE_US);
    else
        l->at.wait_until_us = 0;
}

static void plain_send(struct cluster *c, struct plain_producer *p)
{
    if (p->leader < 0 || !c->node[p->leader].up)
        p->leader = leader_as_known(c, p->place);
    if (p->leader < 0) {
        line_pause(c, &p->line);
        return;
    }
    p->sent = new_record(p->place, -1);
    send_record(c, &p->line, p->leader, p->sent, p->acks, NULL);
}

/* ---- transactions ---- */

static void transactional_add(struct cluster *c, struct transactional_producer *p)
{
    struct wire_add_partitions_to_txn_request req = wire_add_partitions_to_txn_request_default;
    struct wire_add_partitions_to_txn_request_topic t =
        wire_add_partitions_to_txn_request_topic_default;
    int32_t index;
    req.transactional_id = SLICE_LIT(TRANSACTIONAL_ID);
    req.producer_id = p->producer_id;
    req.producer_epoch = p->epoch;
    t.name = power_topic_name(p->place, &index);
    t.partitions = &index;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &p->line, p->coordinator, WIRE_ADD_PARTITIONS_TO_TXN, STEP_VERSION, &req);
}

static void transactional_send(struct cluster *c, struct transactional_producer *p)
{
    struct wire_init_producer_id_request init = wire_init_producer_id_request_default;
    struct wire_end_txn_request end = wire_end_txn_request_default;
    init.transactional_id = end.transactional_id = SLICE_LIT(TRANSACTIONAL_ID);
    if (p->step != POWER_FIND && !c->node[p->coordinator].up)
        p->step = POWER_FIND;
    switch (p->step) {
    case POWER_FIND:
        coordinator_find(c, &p->line, TRANSACTIONAL_ID, true);
        break;
    case POWER_INIT:
        init.transaction_timeout_ms = 3000;
        line_ask(c, &p->line, p->coordinator, WIRE_INIT_PRODUCER_ID, INIT_VERSION, &init);
        break;
    case POWER_ADD:
        transactional_add(c, p);
        break;
    case POWER_PRODUCE:
        p->sent = new_record(p->place, p->txn);
        send_record(c, &p->line, leader_as_known(c, p->place), p->sent, -1, p);
        break;
    case POWER_END:
        end.producer_id = p->producer_id;
        end.producer_epoch = p->epoch;
        end.committed = true;
        line_ask(c, &p->line, p->coordinator, WIRE_END_TXN, STEP_VERSION, &end);
        break;
    }
}

static void transaction_begin(struct transactional_producer *p,
                              const struct wire_init_producer_id_response *r)
{
    struct power *w = clients.world;
    MEM_ROOM(w->committed, w->txns_n, w->txns_cap, 16);
    p->txn = (int32_t)w->txns_n;
    w->committed[w->txns_n++] = false;
    p->producer_id = r->producer_id;
    p->epoch = r->producer_epoch;
    p->place = POWER_IN_TRANSACTIONS;
}

/* Returns false if the producer must begin again. */
static bool transactional_advance(struct cluster *c, struct transactional_producer *p,
                                  const void *answer)
{
    const struct wire_init_producer_id_response *init = answer;
    const struct wire_add_partitions_to_txn_response *add = answer;
    const struct wire_produce_response *produce = answer;
    const struct wire_end_txn_response *end = answer;
    switch (p->step) {
    case POWER_FIND:
        p->coordinator = coordinator_heard(c, &p->line, answer);
        p->step = POWER_INIT;
        return p->coordinator >= 0;
    case POWER_INIT:
        if (init->error_code == 0)
            transaction_begin(p, init);
        p->step = POWER_ADD;
        return init->error_code == 0;
    case POWER_ADD:
        p->step = POWER_PRODUCE;
        return add->results[0].results[0].error_code == 0;
    case POWER_PRODUCE:
        if (produce->responses[0].partition_responses[0].error_code)
            return false;
        clients.world->record[p->sent].acked =
            produce->responses[0].partition_responses[0].base_offset;
        p->step = ++p->place < POWER_PLACES ? POWER_ADD : POWER_END;
        return true;
    case POWER_END:
        if (end->error_code)
            return false;
        clients.world->committed[p->txn] = true;
        c->result->commits++;
        p->is_done = c->ending;
        p->step = POWER_INIT;
        p->line.at.wait_until_us = c->now_us + cluster_between(c, 0, TRANSACTION_PAUSE_US);
        return true;
    }
    UNREACHABLE();
}

static void transactional_heard(struct cluster *c, struct line *l, void *answer)
{
    struct transactional_producer *p = (struct transactional_producer *)l;
    if (answer && transactional_advance(c, p, answer))
        return;
    p->step = POWER_FIND;
    line_pause(c, l);
}

/* ---- all of them ---- */

void power_clients_open(struct power *w)
{
    clients = (struct power_clients){.world = w, .transactional.line.heard = transactional_heard};
    for (int i = 0; i <= POWER_PLACES; i++)
        clients.plain[i] = (struct plain_producer){.line.heard = plain_heard,
                                                   .place = i % POWER_PLACES,
                                                   .leader = -1,
                                                   .acks = i < POWER_PLACES ? -1 : 1};
}

void power_clients_tick(struct cluster *c)
{
    for (int i = 0; i <= POWER_PLACES; i++)
        if (!clients.plain[i].is_done && line_is_free(c, &clients.plain[i].line))
            plain_send(c, &clients.plain[i]);
    if (!clients.transactional.is_done && line_is_free(c, &clients.transactional.line))
        transactional_send(c, &clients.transactional);
}

bool power_clients_are_done(void)
{
    for (int i = 0; i <= POWER_PLACES; i++)
        if (!clients.plain[i].is_done)
            return false;
    return clients.transactional.is_done;
}
