/* Groups that read and commit, a worker of a queue, and a client that deletes records. A group
 * starts from its committed offset after any error, as after a rebalance. */
#include "harness/sites.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    FETCH_VERSION = 12,
    COMMIT_VERSION = 8,
    SHARE_VERSION = 2,
    DELETE_VERSION = 2,
    SHARE_ACCEPT = 1,
    SHARE_REJECT = 3,
    REJECTED_ONE_IN = 9,
    LATE_COMMIT_US = 5000000,
};

static struct site_entry *entry_in(struct cluster *c, enum site_place place, struct slice batches,
                                   int64_t offset)
{
    const struct site_log *log = site_log_of(site_topic(c, place), site_places[place].partition);
    struct wire_batch b;
    for (; wire_batch_parse(batches, &b, NULL) == 0; batches = slice_from(batches, b.bytes.n))
        if (offset >= b.base_offset && offset <= wire_batch_last_offset(&b))
            return site_entry_in(log, &b, offset);
    return NULL;
}

/* ---- Groups. Each handler returns false after an error. ---- */

static bool on_offset(struct cluster *c, struct site_consumer *k,
                      const struct wire_offset_fetch_response *r)
{
    if (r->error_code || r->topics[0].partitions[0].error_code)
        return false;
    k->offset = max_i64(0, r->topics[0].partitions[0].committed_offset);
    k->step = CONSUMER_READS;
    cluster_trace(c, "%s starts at %" PRId64, k->client.name, k->offset);
    if (k->client.term > k->committed_term && k->offset < k->committed &&
        sites_era(k->client.term) == sites_era(k->committed_term)) /* 105 */
        cluster_violation(c, "a switchover takes %s back from %" PRId64 " to %" PRId64,
                          k->client.name, k->committed, k->offset);
    return true;
}

static bool on_records(struct cluster *c, struct site_consumer *k,
                       const struct wire_fetch_response *r)
{
    const struct wire_fetch_response_partition *p = r->responses[0].partitions;
    const struct site_log *log =
        site_log_of(site_topic(c, k->place), site_places[k->place].partition);
    struct wire_batch b;
    for (struct slice rest = p->records; !p->error_code && wire_batch_parse(rest, &b, NULL) == 0;
         rest = slice_from(rest, b.bytes.n)) {
        for (k->offset = max_i64(k->offset, b.base_offset); k->offset <= wire_batch_last_offset(&b);
             k->offset++) {
            struct site_entry *e = site_entry_in(log, &b, k->offset);
            if (e)
                e->is_consumed = true;
            k->epoch = k->place == PLACE_FIRST ? b.partition_leader_epoch : -1;
            k->step = CONSUMER_COMMITS;
            c->result->read++;
        }
    }
    return k->step == CONSUMER_COMMITS || (!p->error_code && k->client.term == sites->newest_term);
}

static bool on_committed(struct cluster *c, struct site_consumer *k,
                         const struct wire_offset_commit_response *r)
{
    if (r->topics[0].partitions[0].error_code)
        return false;
    if (c->now_us > k->doubt_until_us) {
        k->committed = k->offset;
        k->committed_term = k->client.term;
    }
    cluster_trace(c, "%s commits %" PRId64, k->client.name, k->offset);
    c->result->commits++;
    k->step = CONSUMER_READS;
    k->client.line.at.wait_until_us = c->now_us + cluster_between(c, 0, 600000);
    return true;
}

static void consumer_heard(struct cluster *c, struct line *l, void *response)
{
    struct site_consumer *k = (struct site_consumer *)l;
    if (response && (k->step == CONSUMER_STARTS  ? on_offset(c, k, response)
                     : k->step == CONSUMER_READS ? on_records(c, k, response)
                                                 : on_committed(c, k, response)))
        return;
    if (!response && k->step == CONSUMER_COMMITS)
        k->doubt_until_us = c->now_us + LATE_COMMIT_US;
    k->step = CONSUMER_STARTS;
    site_client_resolve(c, &k->client);
}

static void ask_offset(const struct cluster *c, struct site_consumer *k)
{
    k->step = CONSUMER_STARTS;
    k->client.term = sites->site[c->site].led_term;
    site_client_ask_offset(&k->client, k->place);
}

static void ask_records(struct cluster *c, struct site_consumer *k)
{
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition = site_places[k->place].partition;
    p.fetch_offset = k->offset;
    p.partition_max_bytes = request.max_bytes = 1 << 20;
    request.max_wait_ms = 500;
    request.min_bytes = 1;
    request.topics_n = 1;
    request.topics = &(struct wire_fetch_request_topic){
        .topic = slice_str(site_places[k->place].topic), .partitions = &p, .partitions_n = 1};
    site_client_ask(&k->client, site_leader(c, k->place), WIRE_FETCH, FETCH_VERSION, &request);
}

static void commit_offset(struct cluster *c, struct site_consumer *k)
{
    struct wire_offset_commit_request request = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition p = {.partition_index =
                                                         site_places[k->place].partition,
                                                     .committed_offset = k->offset,
                                                     .committed_leader_epoch = k->epoch};
    request.group_id = slice_str(k->client.name);
    request.topics_n = 1;
    request.topics =
        &(struct wire_offset_commit_request_topic){slice_str(site_places[k->place].topic), &p, 1};
    k->committed = min_i64(k->committed, k->offset);
    site_client_ask(&k->client, true_coordinator(c, k->client.name), WIRE_OFFSET_COMMIT,
                    COMMIT_VERSION, &request);
}

static void play_consumer(struct site_consumer *k)
{
    struct cluster *c = site_client_turn(&k->client);
    if (!c)
        return;
    if (k->step == CONSUMER_STARTS || k->client.term != sites->site[c->site].led_term)
        ask_offset(c, k);
    else if (k->step == CONSUMER_READS)
        ask_records(c, k);
    else
        commit_offset(c, k);
}

/* ---- The queue. A record is consumed when it is accepted, or is a dead letter. ---- */

static void worker_heard(struct cluster *c, struct line *l, void *response)
{
    struct site_worker *w = (struct site_worker *)l;
    const struct wire_share_fetch_response *r = response;
    const struct wire_share_fetch_response_partition *p =
        r && r->responses_n > 0 && r->responses->partitions_n > 0 ? r->responses->partitions : NULL;
    w->held_n = 0;
    w->session_epoch++;
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, c->ending ? 0 : 400000);
    if (!r || r->error_code || (p && p->error_code)) {
        w->session_epoch = 0;
        site_client_resolve(c, &w->client);
        return;
    }
    for (int32_t i = 0; p && i < p->acquired_records_n; i++) {
        const struct wire_share_acquired *range = &p->acquired_records[i];
        cluster_trace(c, "the worker gets %" PRId64 " to %" PRId64, range->first_offset,
                      range->last_offset);
        for (int64_t at = range->first_offset; at <= range->last_offset; at++) {
            struct site_entry *e = entry_in(c, PLACE_QUEUE, p->records, at);
            ASSERT(e && w->held_n < SITES_HELD_MAX);
            e->is_consumed = e->tag % REJECTED_ONE_IN != 0;
            w->held[w->held_n++] = e;
        }
    }
}

static void play_worker(struct site_worker *w)
{
    struct cluster *c = site_client_turn(&w->client);
    if (!c)
        return;
    int8_t verdict[] = {SHARE_REJECT, SHARE_ACCEPT};
    struct wire_share_acknowledgement held[SITES_HELD_MAX];
    struct wire_share_request_partition p = {.acknowledgement_batches = held,
                                             .acknowledgement_batches_n = w->held_n};
    struct wire_share_request_topic topic = {.partitions = &p, .partitions_n = 1};
    memcpy(topic.topic_id, site_topic(sites_primary(), PLACE_QUEUE)->id.bytes,
           sizeof topic.topic_id);
    for (int i = 0; i < w->held_n; i++)
        held[i] = (struct wire_share_acknowledgement){.first_offset = w->held[i]->offset,
                                                      .last_offset = w->held[i]->offset,
                                                      .acknowledge_types =
                                                          &verdict[w->held[i]->is_consumed],
                                                      .acknowledge_types_n = 1};
    if (w->session_epoch == 0)
        w->node = site_leader(c, PLACE_QUEUE);
    site_client_ask(&w->client, w->node, WIRE_SHARE_FETCH, SHARE_VERSION,
                    &(struct wire_share_fetch_request){.group_id = SLICE_LIT(SITES_QUEUE),
                                                       .member_id = SLICE_LIT("worker"),
                                                       .share_session_epoch = w->session_epoch,
                                                       .max_wait_ms = 500,
                                                       .max_bytes = 1 << 20,
                                                       .max_records = SITES_HELD_MAX / 2,
                                                       .topics = &topic,
                                                       .topics_n = 1});
}

/* ---- DeleteRecords, at either site ---- */

static void trimmer_heard(struct cluster *c, struct line *l, void *response)
{
    (void)response;
    caller_again(c, &l->at, cluster_between(c, 0, 6000000));
    sites->trimmer.site = (int)cluster_random(c, SITES);
}

static void play_trimmer(struct site_client *k)
{
    struct cluster *c = site_client_turn(k);
    if (!c || c->ending)
        return;
    int64_t end = (int64_t)site_log_of(site_topic(sites_primary(), PLACE_TRIMMED), 0)->n;
    struct wire_delete_records_request_partition p = {
        .offset = sites_one_in(c, 3) ? -1 : max_i64(0, end - cluster_between(c, 0, 20))};
    struct wire_delete_records_request_topic topic = {
        .name = slice_str(site_places[PLACE_TRIMMED].topic), .partitions = &p, .partitions_n = 1};
    site_client_ask(
        k, site_leader(c, PLACE_TRIMMED), WIRE_DELETE_RECORDS, DELETE_VERSION,
        &(struct wire_delete_records_request){.topics = &topic, .topics_n = 1, .timeout_ms = 2000});
}

void sites_open_consumers(void)
{
    for (int i = 0; i < SITES_GROUPS; i++) {
        struct site_consumer *k = &sites->consumer[i];
        k->client.line.heard = consumer_heard;
        k->place = (enum site_place)i;
        (void)snprintf(k->client.name, sizeof k->client.name, "readers-%d", i);
    }
    sites->worker.client.line.heard = worker_heard;
    sites->trimmer.line.heard = trimmer_heard;
}

void sites_play_consumers(void)
{
    for (int i = 0; i < SITES_GROUPS; i++)
        play_consumer(&sites->consumer[i]);
    play_worker(&sites->worker);
    play_trimmer(&sites->trimmer);
}
