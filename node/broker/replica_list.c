#include "broker/replica_list.h"

#include "broker/partitions/start.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/queues/attempts.h"

static struct listed_replica replica_of(const struct broker *b, const struct partition *p,
                                        struct arena *a)
{
    struct listed_replica r = {.topic = p->topic->view,
                               .log = plog_list_segments(p->log, a),
                               .high_watermark = p->high_watermark,
                               .stable = plog_stable_offset(p->log),
                               .end = plog_end_offset(p->log),
                               .leads = p->role == ROLE_LEADER,
                               .has_tiered = partition_start(p) < plog_start_offset(p->log)};
    if (r.log.start < partition_start(p)) /* the catalogue deletes records before the log does */
        r.log.start = partition_start(p);
    if (partition_has_version(p, p->headerless.version)) {
        r.headerless_from = p->headerless.from;
        r.headerless_to = p->headerless.to;
    }
    int64_t told = p->lead ? start_for_clients(p) : -1;
    if (told >= 0)
        r.start = (struct erasure_start){b->view->site.status.term, p->leader_epoch, told};
    return r;
}

struct replica_list broker_list_replicas(struct broker *b, struct arena *a)
{
    struct replica_list list = {.store_id = store_id(b->store)};
    size_t most = 1;
    if (!b->view)
        return list;
    list.view = view_ref(b->view);
    for (struct plog *log = NULL; (log = store_next(b->store, log));)
        most++;
    list.replica = arena_alloc(a, most * sizeof *list.replica);
    for (struct plog *log = NULL; (log = store_next(b->store, log));) {
        const struct partition *p = plog_user(log);
        if (p)
            list.replica[list.n++] = replica_of(b, p, a);
    }
    return list;
}

const char *broker_transaction_state(struct broker *b, const struct plog_id *id,
                                     int64_t producer_id, int64_t offset)
{
    const struct plog *log = store_find(b->store, id);
    const struct partition *p = log ? plog_user(log) : NULL;
    if (!p || p->incomplete)
        return "open";
    if (partition_is_aborted(p, producer_id, offset))
        return "aborted";
    int64_t since = partition_open_since(p, producer_id);
    return since >= 0 && since <= offset ? "open" : "committed";
}

bool broker_put_unfinished(struct broker *b, const struct topic_id *topic, int32_t partition,
                           int64_t offset, size_t *room, struct json_writer *w)
{
    return queue_attempts_put(b, topic, partition, offset, room, w);
}
