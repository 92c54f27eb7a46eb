#include "broker/partitions/repair/compare.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "log/repair.h"

enum { COMPARE_TIMEOUT_MS = 2000, COMPARE_CALLS_MAX = 16384 };

struct compare_call {
    struct peer_call call;
    LIST_ENTRY(compare_call) link;
    struct plog_id id;
    int32_t leader_epoch;
    compare_agreed *agreed;
};

void compare_summarize(const struct plog *log, int64_t acknowledged, struct replica_summary *out)
{
    int32_t at = REPLICA_SUMMARY_EPOCHS, epoch = plog_last_epoch(log);
    while (epoch >= 0 && at > 0) {
        struct replica_epoch *e = &out->epoch[--at];
        e->epoch = epoch;
        plog_epoch_end(log, e->epoch - 1, &epoch, &e->start);
    }
    out->epochs_n = REPLICA_SUMMARY_EPOCHS - at;
    memmove(out->epoch, out->epoch + at, (size_t)out->epochs_n * sizeof *out->epoch);
    out->end = plog_end_offset(log);
    out->start = max_i64(plog_start_wanted(log), epoch >= 0 ? out->epoch[0].start : 0);
    out->acknowledged = max_i64(acknowledged, 0);
}

static void call_free(struct broker *b, struct compare_call *c)
{
    ASSERT(b->partitions.comparisons.calls_n > 0);
    LIST_REMOVE(c, link);
    b->partitions.comparisons.calls_n--;
    mem_free(c);
}

static void call_done(struct broker *b, struct peer_call *call, int16_t error,
                      struct slice response)
{
    struct compare_call *c = OWNER_OF(call, struct compare_call, call);
    if (!error)
        c->agreed(b, &c->id, c->leader_epoch,
                  response.n >= sizeof(int64_t) ? (int64_t)be64_get(response.p) : 0);
    call_free(b, c);
}

static void put_request(const struct broker *b, const struct plog *log, int32_t leader_epoch,
                        struct bytes *out)
{
    const struct partition *p = plog_user(log);
    struct replica_summary summary;
    bytes_add(out, plog_id(log)->topic, sizeof plog_id(log)->topic);
    bytes_add_be32(out, (uint32_t)plog_id(log)->partition);
    bytes_add_be32(out, (uint32_t)leader_epoch);
    bytes_add_be32(out, (uint32_t)b->config.node_id);
    bytes_add_be64(out, b->broker_epoch);
    bool is_intact = p ? !p->incomplete && !plog_has_damage(p->log)
                       : !plog_damage_from(log, 0) && !plog_has_suspicion(log);
    bytes_add_u8(out, is_intact && !store_is_full(b->store) &&
                          plog_start_wanted(log) == plog_start_offset(log));
    compare_summarize(log, plog_high_watermark(log), &summary);
    replica_summary_encode(&summary, out);
}

void compare_ask(struct broker *b, const struct plog *log, const struct view_partition *v,
                 compare_agreed *agreed)
{
    ASSERT(agreed && b->partitions.comparisons.calls_n <= COMPARE_CALLS_MAX);
    struct comparisons *all = &b->partitions.comparisons;
    struct bytes payload = {0};
    /* The leader may hand the partition over on the strength of the summary. */
    bool durable = plog_stable_offset(log) == plog_end_offset(log);
    if (v->leader < 0 || !durable || all->calls_n == COMPARE_CALLS_MAX)
        return;
    struct compare_call *c = MEM_NEW(struct compare_call);
    *c = (struct compare_call){.call = {.done = call_done},
                               .id = *plog_id(log),
                               .leader_epoch = v->leader_epoch,
                               .agreed = agreed};
    LIST_INSERT_HEAD(&all->calls, c, link);
    all->calls_n++;
    put_request(b, log, v->leader_epoch, &payload);
    peer_call(b, &c->call,
              &(struct peer_request){.kind = PEER_CALL_COMPARE,
                                     .node = v->leader,
                                     .timeout_ms = COMPARE_TIMEOUT_MS,
                                     .payload = bytes_slice(&payload)});
    bytes_free(&payload);
}

void compare_calls_free(struct broker *b)
{
    struct comparisons *all = &b->partitions.comparisons;
    for (struct compare_call *c = LIST_FIRST(&all->calls), *next; c; c = next) {
        next = LIST_NEXT(c, link);
        mem_free(c);
    }
    LIST_INIT(&all->calls);
    all->calls_n = 0;
}
