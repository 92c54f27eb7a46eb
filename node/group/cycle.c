/* The write cycle, driven by the caller: a batch is taken, appended and committed. Requests that
 * waited for its records then get their responses, and members are notified that their group is
 * stored. */
#include "group/internal.h"

/* Completes the first waiter and removes it from the queue. */
static void end_wait(struct group_shard *s, int16_t error, struct group_out *out)
{
    struct write_wait w = write_wait_pop(s->store);
    if (w.group == NULL) {
        struct group_call call = {.request = w.request, .part = w.part};
        if (w.late)
            late_answer_give(w.late, &call, error, out);
        else
            group_answer(out, &call, error, NULL);
        return;
    }
    if (error != WIRE_E_NOT_COORDINATOR) /* otherwise members_resign responds */
        members_stored(w.group, w.generation, error == 0, out);
    w.group->pending_n--;
    group_drop_if_unused(w.group);
}

void cycle_tick(struct group_shard *s, struct group_out *out)
{
    const struct store *st = s->store;
    while (st->waits_n > 0 && write_wait_first(st)->deadline_ms <= s->now_ms) {
        s->stats.writes_timed_out++;
        end_wait(s, WIRE_E_COORDINATOR_NOT_AVAILABLE, out);
    }
}

void cycle_resign(struct group_shard *s, struct group_out *out)
{
    while (s->store->waits_n > 0)
        end_wait(s, WIRE_E_NOT_COORDINATOR, out);
}

bool group_shard_take(struct group_shard *s, int64_t now_ms, struct bytes *batch,
                      int32_t *records_n, int64_t *max_timestamp_ms)
{
    s->now_ms = now_ms;
    if (!s->loaded || s->store->under_way == GROUP_BATCHES_MAX)
        return false;
    rewrite_step(s);
    return write_take(s->store, batch, records_n, max_timestamp_ms);
}

void group_shard_appended(struct group_shard *s, int64_t base_offset)
{
    write_appended(s->store, base_offset);
    rewrite_appended(s->store, base_offset);
}

void group_shard_committed(struct group_shard *s, int64_t high_watermark, int64_t now_ms,
                           struct group_out *out)
{
    const struct store *st = s->store;
    s->now_ms = now_ms;
    write_committed(s->store, high_watermark);
    while (st->waits_n > 0 && write_wait_first(st)->seq <= st->committed_seq)
        end_wait(s, 0, out);
    rewrite_committed(s);
}
