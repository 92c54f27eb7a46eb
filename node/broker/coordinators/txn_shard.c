#include "broker/coordinators/txn_shard.h"

#include "base/log.h"

static uint64_t shard_put(void *arg, struct slice id, struct slice value, struct holder *holder)
{
    const struct coordinator *c = arg;
    return group_entry_put(c->shard, GROUP_ENTRY_TRANSACTION, id, value, holder);
}

static bool shard_has_room(void *arg, struct holder *holder, size_t more_bytes)
{
    const struct coordinator *c = arg;
    return group_entry_has_room(c->shard, holder, more_bytes);
}

/* This node's view is newer than its election, so it has every topic that an earlier coordinator
 * has seen. A topic missing from it has been deleted. */
static int32_t shard_leader_epoch(void *arg, const uint8_t topic[16], int32_t partition)
{
    const struct coordinator *c = arg;
    const struct topic_row *t = topic_by_id(c->broker, topic);
    return t && partition >= 0 && partition < t->view->partitions_n
               ? t->view->partition[partition].leader_epoch
               : -1;
}

static void shard_load(void *arg, struct slice id, struct slice value, struct slice holder)
{
    const struct coordinator *c = arg;
    if (!txn_coordinator_load(c->loading_ids, id, value, holder, txn_now(c->broker)))
        log_event(LOG_ERROR, "transactions", "the record of a transactional id cannot be read",
                  LOG_I("partition", c->partition->index), LOG_S("id", id));
}

static bool shard_repeat(void *arg, bool from_start)
{
    const struct coordinator *c = arg;
    return txn_coordinator_repeat(c->transactions, from_start);
}

struct group_transactional_ids txn_shard_hooks(struct coordinator *c)
{
    return (struct group_transactional_ids){shard_load, shard_repeat, c};
}

void txn_shard_begin(struct broker *b, struct coordinator *c)
{
    c->broker = b;
    txn_coordinator_free(c->loading_ids);
    c->loading_ids = txn_coordinator_new(&(struct txn_coordinator_config){
        .epoch = c->partition->leader_epoch,
        .timeout_max_ms = b->config.transaction_timeout_max_ms,
        .last_connection = b->metrics.conns_opened,
        .seed = b->rng,
        .record_max_bytes = group_entry_max_bytes(c->shard),
        .out = &b->posts.out,
        .account = b->account,
        .memory = group_entry_memory(c->shard),
        .arg = c,
        .put = shard_put,
        .has_room = shard_has_room,
        .leader_epoch = shard_leader_epoch,
    });
}

void txn_shard_loaded(struct broker *b, struct coordinator *c)
{
    c->transactions = c->loading_ids;
    c->loading_ids = NULL;
    txn_coordinator_loaded(c->transactions, txn_now(b));
}

void txn_stats_add(struct txn_stats *to, const struct txn_stats *from)
{
    to->commits += from->commits;
    to->aborts += from->aborts;
    to->timeouts += from->timeouts;
    to->dooms += from->dooms;
}

void txn_shard_drop(struct broker *b, struct coordinator *c)
{
    struct txn_stats stats;
    txn_coordinator_free(c->loading_ids);
    c->loading_ids = NULL;
    if (!c->transactions)
        return;
    txn_coordinator_stats(c->transactions, &stats);
    txn_stats_add(&b->coordinators.txns_gone, &stats);
    txn_coordinator_free(c->transactions);
    c->transactions = NULL;
}
