/* An idempotent producer for each place, and transactional ones. They keep their IDs and sequences
 * when they move to the other site. After the faults, each succeeds once more, and a transactional
 * one then leaves a transaction open. */
#include "harness/sites.h"

#include "broker/partitions/transactions/stable.h"

#include <inttypes.h>
#include <stdio.h>

enum { FIND_VERSION = 3, INIT_VERSION = 4, STEP_VERSION = 3, TRIMMED_VALUE_BYTES = 300 };

static struct slice transactional_id(const struct site_producer *p)
{
    return p->client.name[0] ? slice_str(p->client.name) : SLICE_NULL;
}

/* ---- Requests ---- */

static void make_records(struct cluster *c, struct site_producer *p)
{
    p->first_tag = sites->tags_n + 1;
    p->tags_n = (int32_t)cluster_between(c, 1, 3);
    ASSERT(p->first_tag + p->tags_n < SITES_TAGS_MAX);
    for (int32_t i = 0; i < p->tags_n; i++) {
        struct site_record *r = &sites->record[++sites->tags_n];
        *r = (struct site_record){.place = p->place, .transaction = p->transaction};
        r->key = (uint8_t)cluster_random(c, 1 + cluster_random(c, SITES_KEYS));
        r->is_tombstone = p->place == PLACE_COMPACTED && sites_one_in(c, 4);
    }
}

static struct slice value_for(const struct cluster *c, const struct site_record *r)
{
    static const uint8_t zeros[TRIMMED_VALUE_BYTES];
    if (c->options.modes & MODE_BIT(masks) &&
        strcmp(site_places[r->place].topic, site_places[PLACE_FIRST].topic) == 0)
        return SLICE_LIT("{\"n\":1,\"name\":\"" SITES_SECRET "\"}");
    return r->is_tombstone ? SLICE_NULL
                           : slice_of(zeros, r->place == PLACE_TRIMMED ? sizeof zeros : 1);
}

static void build_batch(struct cluster *c, const struct site_producer *p, struct bytes *out)
{
    struct wire_batch_builder b;
    wire_batch_builder_init(&b, WIRE_CODEC_NONE);
    b.attributes = p->transaction ? WIRE_BATCH_TRANSACTIONAL : 0;
    b.producer_id = p->id;
    b.producer_epoch = p->epoch;
    b.base_sequence = p->sequence[p->place];
    for (int32_t tag = p->first_tag; tag < p->first_tag + p->tags_n; tag++) {
        const struct site_record *r = &sites->record[tag];
        struct wire_record_header h = {SLICE_LIT("h"),
                                       slice_str(arena_printf(&c->arena, "tag#%d#", tag))};
        wire_batch_builder_add(&b, c->now_us / 1000, slice_of(&r->key, 1), value_for(c, r), &h, 1);
    }
    (void)wire_batch_builder_finish(&b, out, NULL);
    wire_batch_builder_free(&b);
}

static void send_batch(struct cluster *c, struct site_producer *p)
{
    struct wire_produce_request request = wire_produce_request_default;
    struct bytes batch = {0};
    if (p->tags_n == 0)
        make_records(c, p);
    build_batch(c, p, &batch);
    request.transactional_id = transactional_id(p);
    request.acks = -1;
    request.timeout_ms = 2000;
    request.topic_data_n = 1;
    request.topic_data = &(struct wire_produce_request_topic){
        .name = slice_str(site_places[p->place].topic),
        .partition_data =
            &(struct wire_produce_request_partition){.index = site_places[p->place].partition,
                                                     .records = bytes_slice(&batch)},
        .partition_data_n = 1};
    site_client_ask(&p->client, site_leader(c, p->place), WIRE_PRODUCE, EXACT_PRODUCE_VERSION,
                    &request);
    bytes_free(&batch);
}

static void add_partition(struct site_producer *p)
{
    struct wire_add_partitions_to_txn_request request = wire_add_partitions_to_txn_request_default;
    int32_t index = site_places[p->place].partition;
    request.transactional_id = transactional_id(p);
    request.producer_id = p->id;
    request.producer_epoch = p->epoch;
    request.topics_n = 1;
    request.topics = &(struct wire_add_partitions_to_txn_request_topic){
        .name = slice_str(site_places[p->place].topic), .partitions = &index, .partitions_n = 1};
    site_client_ask(&p->client, p->coordinator, WIRE_ADD_PARTITIONS_TO_TXN, STEP_VERSION, &request);
}

/* Each transaction commits an offset for a group with the producer's name. Its metadata is the tag
 * of one of the transaction's records. */
static void send_offset(struct cluster *c, struct site_producer *p)
{
    struct wire_txn_offset_commit_request request = wire_txn_offset_commit_request_default;
    struct wire_txn_offset_commit_request_partition offset =
        wire_txn_offset_commit_request_partition_default;
    offset.committed_metadata = slice_str(arena_printf(&c->arena, "%d", p->first_tag));
    request.group_id = request.transactional_id = transactional_id(p);
    request.producer_id = p->id;
    request.producer_epoch = p->epoch;
    request.topics_n = 1;
    request.topics = &(struct wire_txn_offset_commit_request_topic){
        .name = slice_str(site_places[PLACE_FIRST].topic),
        .partitions = &offset,
        .partitions_n = 1};
    site_client_ask(&p->client, true_coordinator(c, p->client.name), WIRE_TXN_OFFSET_COMMIT,
                    STEP_VERSION, &request);
}

static void play_producer(struct cluster *c, struct site_producer *p)
{
    struct slice name = transactional_id(p);
    int any = (int)cluster_random(c, (uint64_t)c->nodes);
    if (p->step == PRODUCER_SENDS) {
        send_batch(c, p);
    } else if (name.p && p->coordinator < 0) {
        site_client_ask(&p->client, any, WIRE_FIND_COORDINATOR, FIND_VERSION,
                        &(struct wire_find_coordinator_request){.key = name, .key_type = 1});
    } else if (p->step == PRODUCER_INITS) {
        struct wire_init_producer_id_request init = wire_init_producer_id_request_default;
        init.transactional_id = name;
        init.transaction_timeout_ms = c->ending ? 1000 : 5000;
        site_client_ask(&p->client, name.p ? p->coordinator : any, WIRE_INIT_PRODUCER_ID,
                        INIT_VERSION, &init);
    } else if (p->step == PRODUCER_ADDS) {
        add_partition(p);
    } else if (p->step == PRODUCER_RESUMES) {
        site_client_ask_offset(&p->client, PLACE_FIRST);
    } else if (p->step == PRODUCER_ADDS_OFFSET) {
        site_client_ask(&p->client, p->coordinator, WIRE_ADD_OFFSETS_TO_TXN, STEP_VERSION,
                        &(struct wire_add_offsets_to_txn_request){.transactional_id = name,
                                                                  .producer_id = p->id,
                                                                  .producer_epoch = p->epoch,
                                                                  .group_id = name});
    } else if (p->step == PRODUCER_SENDS_OFFSET) {
        send_offset(c, p);
    } else {
        site_client_ask(&p->client, p->coordinator, WIRE_END_TXN, STEP_VERSION,
                        &(struct wire_end_txn_request){.transactional_id = name,
                                                       .producer_id = p->id,
                                                       .producer_epoch = p->epoch,
                                                       .committed = p->transaction->may_commit});
    }
}

/* ---- Responses ---- */

static int16_t error_in(int16_t api, const void *response)
{
    const struct wire_find_coordinator_response *found = response;
    const struct wire_init_producer_id_response *init = response;
    const struct wire_add_partitions_to_txn_response *add = response;
    const struct wire_produce_response *produce = response;
    const struct wire_end_txn_response *end = response;
    const struct wire_offset_fetch_response *fetched = response;
    const struct wire_add_offsets_to_txn_response *add_offset = response;
    const struct wire_txn_offset_commit_response *offset = response;
    if (!response)
        return WIRE_E_NETWORK_EXCEPTION;
    switch (api) {
    case WIRE_FIND_COORDINATOR:
        return found->error_code;
    case WIRE_INIT_PRODUCER_ID:
        return init->error_code;
    case WIRE_ADD_PARTITIONS_TO_TXN:
        return add->results[0].results[0].error_code;
    case WIRE_PRODUCE:
        return produce->responses[0].partition_responses[0].error_code;
    case WIRE_OFFSET_FETCH:
        if (fetched->error_code)
            return fetched->error_code;
        return fetched->topics[0].partitions[0].error_code;
    case WIRE_ADD_OFFSETS_TO_TXN:
        return add_offset->error_code;
    case WIRE_TXN_OFFSET_COMMIT:
        return offset->topics[0].partitions[0].error_code;
    default:
        return end->error_code;
    }
}

static void choose_place(struct cluster *c, struct site_producer *p)
{
    p->place = (enum site_place)cluster_random(c, PLACE_QUEUE);
    p->step = PRODUCER_ADDS;
}

static void begin_transaction(struct cluster *c, struct site_producer *p)
{
    p->transaction = arena_zalloc(&sites->arena, 1, sizeof *p->transaction);
    p->transaction->producer = p;
    choose_place(c, p);
}

static void on_initialized(struct cluster *c, struct site_producer *p,
                           const struct wire_init_producer_id_response *r)
{
    const struct site_producer *owner =
        map_put(&sites->producer_ids, slice_of(&r->producer_id, sizeof r->producer_id), p);
    if (owner && (owner != p || !p->client.name[0])) /* 22 */
        cluster_violation(c, "the producer ID %" PRId64 " is assigned twice", r->producer_id);
    c->result->ids += !owner;
    p->id = r->producer_id;
    p->epoch = r->producer_epoch;
    p->client.term = sites->site[c->site].led_term;
    p->tags_n = 0;
    p->step = p->client.name[0] ? PRODUCER_RESUMES : PRODUCER_SENDS;
    memset(p->sequence, 0, sizeof p->sequence);
}

static bool is_missing(const struct cluster *c, const struct site_record *r)
{
    const struct view_topic *t = site_topic(c, r->place);
    int32_t index = site_places[r->place].partition;
    const struct partition *p = site_replica(c, t->partition[index].leader, t, index);
    const struct site_entry *e = r->entries;
    return p && p->lead && r->place < PLACE_COMPACTED && e->offset >= plog_start_offset(p->log) &&
           (e->offset >= plog_end_offset(p->log) ||
            plog_epoch_at(p->log, e->offset) != e->append->epoch ||
            partition_is_aborted(p, e->producer_id, e->offset));
}

static void on_resumed(struct cluster *c, struct site_producer *p,
                       const struct wire_offset_fetch_response *r)
{
    int64_t tag = max_i64(0, slice_to_int(r->topics[0].partitions[0].metadata, sites->tags_n));
    const struct site_transaction *last = sites->record[p->committed_tag].transaction;
    const struct site_transaction *shown = sites->record[tag].transaction;
    if (tag < p->committed_tag && last->acknowledged_era == sites_era(p->client.term) &&
        last->acknowledged_era == sites_era(sites->site[c->site].led_term)) /* 105 */
        cluster_violation(c, "%s has lost the offset of a committed transaction", p->client.name);
    for (const struct site_record *k = sites->record; shown && k <= sites->record + tag; k++)
        if (k->transaction == shown && (!shown->may_commit || is_missing(c, k))) /* 109 */
            cluster_violation(
                c, "%s has the offset of a transaction without its record at %s/%d/%" PRId64,
                p->client.name, site_places[k->place].topic, site_places[k->place].partition,
                k->entries->offset);
    if (sites_era(p->client.term) == sites_era(sites->site[c->site].led_term))
        sites_note_resumed(p, (int32_t)tag, sites_era(p->client.term));
    begin_transaction(c, p);
}

static void on_acknowledged(struct cluster *c, struct site_producer *p)
{
    for (int32_t tag = p->first_tag; tag < p->first_tag + p->tags_n; tag++) {
        sites->record[tag].is_acknowledged = true;
        if (!sites->record[tag].entries) /* 107 */
            cluster_violation(c, "site %c acknowledges a record of %s that it has not committed",
                              'A' + c->site, site_places[p->place].topic);
    }
    c->result->acked += (uint64_t)p->tags_n;
    p->sequence[p->place] += p->tags_n;
    p->tags_n = 0;
    p->is_done = c->ending && c == sites_primary() && (!p->transaction || p->has_finished_one);
    p->client.line.at.wait_until_us =
        c->now_us + cluster_between(c, 0, sites_one_in(c, 15) ? 2500000 : 400000);
    if (!p->transaction) {
        p->step = sites_one_in(c, 40) ? PRODUCER_INITS : PRODUCER_SENDS;
    } else if (!c->ending && sites_one_in(c, 2)) {
        choose_place(c, p);
    } else {
        p->step = PRODUCER_ADDS_OFFSET;
    }
}

static void on_offset_sent(struct cluster *c, struct site_producer *p)
{
    p->transaction->may_commit = !sites_one_in(c, 4);
    p->client.line.at.wait_until_us = c->now_us + cluster_between(c, 0, 200000);
    p->step = PRODUCER_ENDS;
}

static void on_ended(struct cluster *c, struct site_producer *p)
{
    p->transaction->is_acknowledged = p->transaction->may_commit;
    p->transaction->acknowledged_era = sites_era(sites->site[c->site].led_term);
    p->committed_tag = p->transaction->may_commit ? p->first_tag : p->committed_tag;
    p->has_finished_one = c->ending;
    begin_transaction(c, p);
    if (c->ending || sites_one_in(c, 6))
        p->step = PRODUCER_INITS;
}

/* 105: a switchover may only abort a transaction, as its timeout does. A failover also ends
 * transactional IDs. */
static bool is_expected(const struct cluster *c, const struct site_producer *p, int16_t error)
{
    int64_t era = sites_era(sites->newest_term);
    if ((p->transaction && sites_era(p->client.term) != era) ||
        era != sites_era(max_i64(0, sites->site[c->site].led_term)))
        return true;
    return p->place == PLACE_RECREATED ||
           (p->transaction &&
            (error == WIRE_E_PRODUCER_FENCED || error == WIRE_E_INVALID_PRODUCER_EPOCH ||
             error == WIRE_E_INVALID_TXN_STATE));
}

static void on_error(struct cluster *c, struct site_producer *p, int16_t error)
{
    line_pause(c, &p->client.line);
    if (error == WIRE_E_CONCURRENT_TRANSACTIONS)
        return;
    p->coordinator = -1;
    site_client_resolve(c, &p->client);
    if (wire_error_is_retriable(error))
        return;
    if (!is_expected(c, p, error))
        cluster_violation(c, "producer %d gets %s to request %d about %s at site %c",
                          (int)(p - sites->producer), wire_error_name(error), p->client.line.api,
                          site_places[p->place].topic, 'A' + c->site);
    p->step = PRODUCER_INITS;
}

static void producer_heard(struct cluster *c, struct line *l, void *response)
{
    struct site_producer *p = (struct site_producer *)l;
    int16_t error = error_in(l->api, response);
    if (response && l->api != WIRE_FIND_COORDINATOR)
        cluster_trace(
            c, "producer %d (ID %" PRId64 ", epoch %d), request %d, place %d, sequence %d: %s",
            (int)(p - sites->producer), p->id, p->epoch, l->api, p->place, p->sequence[p->place],
            wire_error_name(error));
    if (error)
        on_error(c, p, error);
    else if (l->api == WIRE_FIND_COORDINATOR)
        p->coordinator = ((struct wire_find_coordinator_response *)response)->node_id - 1;
    else if (p->step == PRODUCER_INITS)
        on_initialized(c, p, response);
    else if (p->step == PRODUCER_RESUMES)
        on_resumed(c, p, response);
    else if (p->step == PRODUCER_ADDS || p->step == PRODUCER_ADDS_OFFSET)
        p->step++;
    else if (p->step == PRODUCER_SENDS_OFFSET)
        on_offset_sent(c, p);
    else if (p->step == PRODUCER_SENDS)
        on_acknowledged(c, p);
    else
        on_ended(c, p);
}

void sites_open_producers(void)
{
    for (int i = 0; i < SITE_PLACES + SITES_TRANSACTORS; i++) {
        struct site_producer *p = &sites->producer[i];
        p->client.line.heard = producer_heard;
        p->coordinator = -1;
        p->place = (enum site_place)(i % SITE_PLACES);
        if (i >= SITE_PLACES)
            (void)snprintf(p->client.name, sizeof p->client.name, "txn-%d", i);
    }
}

void sites_play_producers(void)
{
    for (int i = 0; i < SITE_PLACES + SITES_TRANSACTORS; i++) {
        struct site_producer *p = &sites->producer[i];
        struct cluster *c = site_client_turn(&p->client);
        p->is_done |= c && c->ending && p->place >= PLACE_ADDED && !site_topic(c, p->place);
        if (c && !p->is_done)
            play_producer(c, p);
    }
}
