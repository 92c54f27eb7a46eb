/* Keeping the log small (docs/decisions/0016): all that lives is written once more at the end of
 * the log, then the log may start where that began.
 *
 * Why nothing is lost. Let B be the first record of the first batch taken after the rewrite began.
 * The cursor moves only when all that was taken before B is committed. A key whose last record, at
 * the moment the cursor comes by, stands behind B or waits to is left alone; every other key's last
 * record is committed, and is repeated. So each key that lives has its last value behind B, and no
 * older value ever stands behind a newer one. The rewrite ends when everything written until the
 * cursor was through is committed, also what was left alone: only then does the log up to the high
 * watermark hold every key at or behind B. */
#include "group/internal.h"

void group_shard_rewrite(struct group_shard *s)
{
    struct store *st = s->store;
    if (!s->loaded || st->rewriting)
        return;
    st->rewriting = true;
    /* The new log start could cut a series of pieces, so such a record is repeated too. */
    st->rewrite_after_seq = st->taken_seq > st->piece_seq ? st->taken_seq : st->piece_seq;
    st->rewrite_last_seq = UINT64_MAX;
    st->rewrite_base = -1;
    cursor_start(&st->rewrite, s);
    st->entries.rewrite = TAILQ_FIRST(&st->entries.list);
    st->rewrite_ids = s->config.ids.repeat ? REWRITE_IDS_FIRST : REWRITE_IDS_DONE;
}

static void rewrite_one(struct store *st, uint64_t *bytes)
{
    struct cursor *c = &st->rewrite;
    uint64_t before = st->waiting_bytes;
    if (!c->in_rows) {
        if (c->group->in_log && c->group->record_seq <= st->rewrite_after_seq)
            write_group_again(c->group);
    } else if (c->row && c->row->seq <= st->rewrite_after_seq) {
        write_offset_again(c->row);
    }
    *bytes += st->waiting_bytes - before;
}

static bool has_entries_left(const struct store *st)
{
    return st->entries.rewrite || st->rewrite_ids != REWRITE_IDS_DONE;
}

static void rewrite_entry(struct group_shard *s)
{
    const struct group_transactional_ids *ids = &s->config.ids;
    struct store *st = s->store;
    if (st->entries.rewrite)
        entry_rewrite_next(s);
    else if (ids->repeat(ids->arg, st->rewrite_ids == REWRITE_IDS_FIRST))
        st->rewrite_ids = REWRITE_IDS_NEXT;
    else
        st->rewrite_ids = REWRITE_IDS_DONE;
}

void rewrite_step(struct group_shard *s)
{
    struct store *st = s->store;
    if (!st->rewriting || st->rewrite_last_seq != UINT64_MAX ||
        st->committed_seq < st->rewrite_after_seq)
        return;
    uint64_t bytes = 0;
    for (size_t n = 0; n < GROUP_STEP_ROWS && st->rewrite.group; n++) {
        if (bytes >= GROUP_REWRITE_STEP_BYTES ||
            !write_has_room(st, GROUP_RECORD_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
            return;
        if (!st->rewrite.in_rows &&
            modern_write_again(st->rewrite.group, st->rewrite_after_seq, &bytes))
            continue;
        rewrite_one(st, &bytes);
        cursor_next(&st->rewrite);
    }
    uint64_t from = st->waiting_bytes;
    for (size_t n = 0; n < GROUP_STEP_ROWS && !st->rewrite.group && has_entries_left(st); n++) {
        if (st->waiting_bytes - from >= GROUP_REWRITE_STEP_BYTES ||
            !write_has_room(st, GROUP_RECORD_MAX_BYTES, GROUP_PENDING_COMMITS_MAX_BYTES))
            return;
        rewrite_entry(s);
    }
    if (st->rewrite.group == NULL && !has_entries_left(st)) {
        st->rewrite_last_seq = st->next_seq - 1;
        rewrite_committed(s);
    }
}

void rewrite_appended(struct store *st, int64_t base_offset)
{
    if (st->rewriting && st->rewrite_base < 0)
        st->rewrite_base = base_offset;
}

void rewrite_committed(struct group_shard *s)
{
    struct store *st = s->store;
    if (!st->rewriting || st->committed_seq < st->rewrite_last_seq)
        return;
    /* Nothing lives and nothing was written: all of the log may go. */
    st->rewritten = st->rewrite_base >= 0 ? st->rewrite_base : st->end_offset;
    st->rewriting = false;
    s->stats.rewrites++;
}

int64_t rewrite_deadline_ms(const struct group_shard *s)
{
    const struct store *st = s->store;
    bool idle = st->rewriting && st->rewrite_last_seq == UINT64_MAX && st->first == NULL;
    return idle ? s->now_ms + GROUP_STEP_MS : INT64_MAX;
}

int64_t group_shard_rewritten(struct group_shard *s)
{
    int64_t offset = s->store->rewritten;
    s->store->rewritten = -1;
    return offset;
}
