#include "broker/budgets.h"

#include "broker/partitions/tier/state.h"
#include "broker/queues/led_queue.h"
#include "broker/sessions/sessions.h"
#include "log/tail.h"
#include "usage/memory_plan.h"
#include "usage/unheld.h"

void broker_budgets_init(struct broker *b)
{
    b->budgets = (struct broker_budgets){.decoded_bytes = QUEUE_DECODED_BYTES};
}

void broker_budgets_step(struct broker *b)
{
    const struct broker_budgets *k = &b->budgets;
    if (k->state_bytes == 0)
        return;
    int64_t unheld = b->partitions.producers.unheld_bytes;
    int64_t most = max_i64(k->state_most_bytes - unheld, k->state_bytes / 8);
    share_set_limit(b->memory,
                    share_limit_beside(k->state_bytes, unheld, share_used(b->memory), most));
}

static void set_state_limit(struct broker *b, const struct memory_plan *plan)
{
    struct broker_budgets *k = &b->budgets;
    if (plan->total_bytes == 0) {
        k->state_bytes = 0;
        share_set_limit(b->memory, INT64_MAX);
        return;
    }
    int64_t ceiling =
        memory_state_ceiling(plan, share_used(b->memory) + b->partitions.producers.unheld_bytes);
    k->state_bytes = share_limit_within(ceiling);
    k->state_most_bytes = share_limit_within(ceiling + plan->reserved_bytes / 2);
    broker_budgets_step(b);
}

void broker_set_memory(struct broker *b, const struct memory_plan *plan)
{
    set_state_limit(b, plan);
    share_set_limit(b->sessions.fetch_sessions, min_i64(share_limit_within(plan->sessions_bytes),
                                                        BROKER_CONSUMER_SESSIONS_BYTES));
    backlog_set_budget(b, plan->requests_bytes);
    if (b->config.max_connections > 0)
        connections_set_limit(b->sessions.connections,
                              min_i64(b->config.max_connections, plan->connections_n));
    b->budgets.decoded_bytes = (uint64_t)min_i64(plan->decoded_bytes, QUEUE_DECODED_BYTES);
    b->config.compaction_memory_bytes = (uint64_t)plan->compaction_bytes;
    b->config.replica_fetch_max_bytes = plan->replica_fetch_bytes;
    if (plan->tier_cache_bytes > 0)
        b->partitions.tiering->config.cache_bytes = (uint64_t)plan->tier_cache_bytes;
    store_limit_tails(b->store, (uint64_t)plan->requests_bytes / 4);
}
