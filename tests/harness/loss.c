/* One producer for each partition of --losses sends numbered records with acks=all, one at a time
 * and with pauses, so that partitions are often idle when an accident happens. */
#include "harness/accident.h"
#include "harness/workload.h"

enum { SETUP_US = 500000, PAUSE_ONE_IN = 8, LONG_PAUSE_US = 3000000 };

static struct slice name_of(int place)
{
    return place < LOSS_PLACES / 2 ? SLICE_LIT("t.one") : SLICE_LIT("t.two");
}

const struct view_topic *loss_topic(const struct cluster *c, int place, int32_t *index)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, name_of(place));
    view_unref(v);
    *index = place % 2;
    return t;
}

static void heard(struct cluster *c, struct line *l, void *answer)
{
    struct loss_place *place = (struct loss_place *)l;
    const struct wire_produce_response *r = answer;
    const struct wire_produce_response_partition *p =
        r ? &r->responses[0].partition_responses[0] : NULL;
    line_pause(c, l);
    if (p && p->error_code && !wire_error_is_retriable(p->error_code))
        cluster_violation(c, "a producer is told %d", p->error_code);
    if (!p || p->error_code)
        return;
    place->record[place->sent].acked = p->base_offset;
    place->acked_last = c->ending;
    c->result->acked++;
    if (cluster_random(c, PAUSE_ONE_IN) == 0)
        l->at.wait_until_us = c->now_us + cluster_between(c, 0, LONG_PAUSE_US);
}

static void produce(struct cluster *c, int at)
{
    struct loss_place *place = &c->losses->place[at];
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    const struct sim_node *asked = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *known =
        asked->serving ? view_topic_by_name(member_view(asked->core), name_of(at)) : NULL;
    MEM_ROOM(place->record, place->records_n, place->records_cap, 64);
    place->sent = (int32_t)place->records_n++;
    place->record[place->sent] = (struct loss_record){.epoch = -1, .acked = -1};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, c->now_us / 1000, SLICE_NULL,
                           slice_of(&place->sent, sizeof place->sent), NULL, 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    p.index = at % 2;
    p.records = bytes_slice(&batch);
    t.name = name_of(at);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 2000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    line_ask(c, &place->line, known ? known->partition[p.index].leader - 1 : -1, WIRE_PRODUCE,
             EXACT_PRODUCE_VERSION, &req);
    bytes_free(&batch);
}

#define TOPIC(name, min_insync)                                                                    \
    "{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"ops\",\"value\":{\"format\":\"bytes\"}," \
    "\"partitions\":2,\"replicas\":3,\"min_insync_replicas\":" #min_insync ",\"mode\":\"off\"}"

static void set_up(struct cluster *c)
{
    int32_t index;
    c->losses->made = loss_topic(c, 0, &index) != NULL;
    if (c->losses->made || c->now_us < c->losses->setup_us || c->leader < 0 ||
        !c->node[c->leader].core || !node_runs(c, &c->node[c->leader]))
        return;
    c->losses->setup_us = c->now_us + SETUP_US;
    client_apply(c, "[" TOPIC("t.one", 1) "," TOPIC("t.two", 2) "]");
}

static void loss_tick(struct cluster *c)
{
    if (!c->losses->made) {
        set_up(c);
        return;
    }
    for (int i = 0; i < LOSS_PLACES; i++)
        if (line_is_free(c, &c->losses->place[i].line) && !c->losses->place[i].acked_last)
            produce(c, i);
}

static void loss_open(struct cluster *c)
{
    c->options.revoke_ms = c->options.wipe_ms = c->options.clock_ms = 0;
    c->options.duration_ms *= 3;
    c->faults_end_us = c->now_us + (int64_t)c->options.duration_ms * 1000;
    c->losses = MEM_NEW(struct losses);
    for (int i = 0; i < LOSS_PLACES; i++) {
        c->losses->place[i].line.heard = heard;
        c->losses->place[i].unnoticed_from = INT64_MAX;
    }
}

static void loss_free(struct cluster *c)
{
    for (int i = 0; i < LOSS_PLACES; i++) {
        mem_free(c->losses->place[i].record);
        mem_free(c->losses->place[i].tiered.record);
        mem_free(c->losses->place[i].served.record);
        for (int k = 0; k < LOSS_COPIES_MAX; k++)
            mem_free(c->losses->place[i].copy[k].log.record);
        for (int k = 0; k < CLUSTER_NODES_MAX; k++)
            mem_free(c->losses->place[i].log[k].record);
    }
    mem_free(c->losses);
}

const struct workload workload_losses = {
    .option = "--losses",
    .open = loss_open,
    .tick = loss_tick,
    .is_done = loss_is_whole,
    .check_end = loss_check_end,
    .close = loss_free,
};
