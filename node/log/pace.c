/* A checkpoint of many files must finish before the journal is full. If it falls behind, it syncs
 * more files at once. If the disk cannot do more, each synced file releases a share of the
 * journal, so that producers slow down evenly and do not stop when the journal is full. */
#include "log/internal.h"

#include "base/log.h"
#include "base/minmax.h"

/* In thousandths. The checkpoint plans to end when PLAN of its budget is used. */
enum { WHOLE = 1000, PLAN = 667, HEAD_START = 100, RESERVE = 50 };

/* One file is kept for a snapshot, and one holds the point of replay. The next checkpoint needs
 * half of the rest. */
uint64_t log_pace_budget_bytes(const struct store *s)
{
    uint64_t file_bytes = s->config.journal_file_bytes;
    uint64_t usable = (s->journal.slots_max - 2) * file_bytes;
    uint64_t left = usable - min_u64(usable, log_journal_used(s));
    return max_u64(min_u64(left, usable / 2), file_bytes / 4);
}

/* The progress of a checkpoint of few files is too uneven to steer by. */
static bool is_steered(const struct log_checkpoint *c)
{
    return c->step == CHECKPOINT_SYNC && c->items_done + LOG_PACE_FROM_FILES < c->items_n;
}

static uint64_t progress(const struct log_checkpoint *c)
{
    return (c->items_done + LOG_PACE_FROM_FILES) * WHOLE / c->items_n;
}

static uint64_t lag(const struct store *s)
{
    const struct log_checkpoint *c = &s->checkpoint;
    if (!is_steered(c)) {
        return 0;
    }
    uint64_t expected = (s->journal.lsn - c->lsn) * WHOLE / c->budget_bytes * WHOLE / PLAN;
    return expected - min_u64(expected, progress(c));
}

bool log_pace_is_behind(const struct store *s)
{
    return lag(s) >= HEAD_START;
}

bool store_is_full(const struct store *s)
{
    return s->failed || s->space_low || s->rows_failed;
}

bool store_lacks_space(const struct store *s)
{
    return s->space_low;
}

bool store_is_pressed(const struct store *s)
{
    const struct log_journal *j = &s->journal;
    bool file_late = j->prepare_slot >= 0 && j->current >= 0 &&
                     log_journal_left(s) < j->slot[j->current].capacity / 4;
    return store_is_full(s) || j->file_wanted || file_late || s->names_wanted ||
           log_pace_is_behind(s) || log_journal_used(s) > s->config.journal_total_bytes / 2;
}

uint32_t log_pace_syncs(const struct store *s, int64_t now_ms)
{
    if (store_is_pressed(s) || s->commits.syncs_everything ||
        now_ms - s->last_append_ms >= LOG_TICK_MS) {
        return DISK_CHECKPOINT_SYNCS_N;
    }
    uint64_t least = min_u64(max_u64(s->commits.sync_ns / 1000000, 1), LOG_CALM_SYNCS_MAX);
    return (uint32_t)(least + (DISK_CHECKPOINT_SYNCS_N - least) * lag(s) / HEAD_START);
}

static void note_wait(struct store *s, int64_t now_ms)
{
    struct log_checkpoint *c = &s->checkpoint;
    c->is_pacing = true;
    c->pacing_since_ms = now_ms;
    if (now_ms >= c->warn_again_ms) {
        c->warn_again_ms = now_ms + LOG_PACE_WARN_MS;
        log_event(
            LOG_WARN, "log",
            "producers are slowed down, because the disk cannot sync segments fast enough",
            LOG_I("files", c->items_n), LOG_I("synced", c->items_done),
            LOG_T("remedy", "raise journal-total, or use a disk with more operations a second"));
    }
}

uint64_t log_pace_group_bytes(struct store *s, int64_t now_ms)
{
    struct log_checkpoint *c = &s->checkpoint;
    s->stats.paced_ms += c->is_pacing ? (uint64_t)(now_ms - c->pacing_since_ms) : 0;
    c->is_pacing = false;
    if (!is_steered(c)) {
        return s->config.group_max_bytes;
    }
    uint64_t share = HEAD_START + progress(c) * (WHOLE - HEAD_START - RESERVE) / WHOLE;
    uint64_t allowed = c->budget_bytes * share / WHOLE, used = s->journal.lsn - c->lsn;
    if (used >= allowed) {
        note_wait(s, now_ms);
        return 0;
    }
    return min_u64(max_u64(allowed - used, LOG_PACE_GROUP_BYTES), s->config.group_max_bytes);
}
