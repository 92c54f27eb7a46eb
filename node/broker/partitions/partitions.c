#include "broker/partitions/partitions.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/history_start.h"
#include "broker/partitions/masks/redact.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/orphans.h"
#include "broker/partitions/repair/compare.h"
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/repair/scrub.h"
#include "broker/partitions/standby/positions_ask.h"
#include "broker/partitions/team_storage.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/topics.h"
#include "broker/partitions/transactions/txn_gate.h"
#include "broker/partitions/transactions/txn_markers.h"

void partitions_init(struct broker *b, const struct broker_seeds *seeds,
                     const struct coordinator_hooks *hooks, const struct queue_hooks *queue_hooks)
{
    struct partitions *all = &b->partitions;
    const struct broker_config *config = &b->config;
    all->hooks = hooks;
    all->queue_hooks = queue_hooks;
    map_init(&all->topics_by_name, seeds->topic_names);
    map_init(&all->topics_by_id, seeds->topic_ids);
    all->cleaner = cleaner_new();
    all->repairs = repairs_new();
    all->scrubber = scrubber_new(config, b->now_ms);
    all->eraser = eraser_new();
    all->confirmations = erase_confirmations_new();
    tiering_init(b);
    redact_init(b);
    arena_init(&all->replica_arena, 0);
    /* A response that is meant for an earlier run of this node must match no request. */
    all->txn.next_question = (uint64_t)b->now_ms << 20;
    all->producers = (struct txn_usage){.account = b->account, .memory = b->memory};
    topic_memory_init(b);
    signatures_begin(b, seeds->replay);
}

void partitions_free(struct broker *b)
{
    struct partitions *all = &b->partitions;
    gate_free_all(b);
    markers_free_all(b);
    tiering_free(b);
    redact_free(b);
    topics_free_all(b);
    once_calls_free(b);
    team_storage_free(b);
    cleaner_free(all->cleaner);
    repairs_free(all->repairs);
    scrubber_free(all->scrubber);
    mem_free(all->eraser);
    mem_free(all->confirmations);
    fetchers_free(b);
    compare_calls_free(b);
    mem_free(all->isr_wish);
    mem_free(all->positions.call);
    arena_free(&all->replica_arena);
    topic_memory_free(b);
    txn_replay_free(all->replay);
    admit_scratch_free(all->scratch);
    idmap_free(&all->judging);
}

int64_t partitions_deadline_ms(const struct broker *b)
{
    const struct partitions *all = &b->partitions;
    int64_t least = earlier_ms(store_deadline_ms(b->store), store_times_deadline_ms(b->store));
    least = earlier_ms(least, store_sync_deadline_ms(b->store));
    least = earlier_ms(least, fetchers_deadline_ms(b));
    least = earlier_ms(least, deadlines_next_ms(&all->txn.questions_due));
    least = earlier_ms(least, once_memory_deadline_ms(b));
    least = earlier_ms(least, repair_deadline_ms(b));
    least = earlier_ms(least, scrub_deadline_ms(b));
    least = earlier_ms(least, erase_deadline_ms(b));
    least = earlier_ms(least, tiering_deadline_ms(b));
    least = earlier_ms(least, history_start_deadline_ms(b));
    least = earlier_ms(least, deferred_sync_deadline_ms(b));
    least = earlier_ms(least, positions_deadline_ms(b));
    least = earlier_ms(least, earlier_ms(compare_deadline_ms(b), orphans_deadline_ms(b)));
    return all->led_replicated > 0 ? earlier_ms(least, all->isr_sweep_ms) : least;
}
