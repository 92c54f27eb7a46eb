/* Handles wall-clock timestamps in the log, which may come from clocks that were wrong. */
#include "group/internal.h"

/* 2020, before any node ran. A machine without a clock battery starts in 1970. */
static const int64_t LEAST_TIME_MS = 1577836800000;

/* A record may contain any value. Replaces an implausible one with the current time. */
static int64_t believed(const struct group_shard *s, int64_t ms)
{
    int64_t now_ms = group_time_ms(s);
    return ms > now_ms || ms < (now_ms >= LEAST_TIME_MS ? LEAST_TIME_MS : 0) ? now_ms : ms;
}

int64_t group_load_time(const struct group_shard *s, int64_t ms)
{
    return believed(s, __builtin_add_overflow(ms, s->store->clock_behind_ms, &ms) ? INT64_MAX : ms);
}

int64_t group_commit_time(const struct group_shard *s, struct slice topic, int32_t partition)
{
    struct group_offset_fact none = {.topic = topic, .partition = partition, .offset = -1};
    int64_t now_ms = group_time_ms(s);
    if (s->config.adjust_offset)
        s->config.adjust_offset(s->config.topics_arg, &none);
    return none.committed_ms > now_ms ? none.committed_ms : now_ms;
}

/* The log is ordered, so a batch with an earlier timestamp than a previous batch was written by
 * a clock that was behind. The timestamps in its records are behind too. */
void clock_read_batch(struct group_shard *s, int64_t batch_ms)
{
    struct store *st = s->store;
    batch_ms = believed(s, batch_ms);
    bool behind = st->clock_ms - batch_ms > GROUP_TIME_SET_MS;
    st->clock_behind_ms = behind ? st->clock_ms - batch_ms : 0;
    st->clock_ms = batch_ms > st->clock_ms ? batch_ms : st->clock_ms;
}
