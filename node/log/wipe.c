/* Decides what a wipe needs next. journal.c, flush.c and checkpoint.c act on that. */
#include "log/wipe.h"

#include "log/internal.h"

void store_wipe_begin(struct store *s)
{
    ASSERT(!store_is_wiping(s));
    log_times_own(s);
    s->wipe.step = WIPE_DRAINS;
    s->wipe.entry_serial = s->entry_serial;
    s->wipe.generation = log_generations_take(s, 0);
}

bool store_is_wiping(const struct store *s)
{
    return s->wipe.step != WIPE_NONE;
}

int64_t store_wiped(const struct store *s)
{
    return s->wipe.sequence;
}

void store_set_wiped(struct store *s, int64_t sequence)
{
    ASSERT(sequence >= 0);
    s->wipe.is_unsaved |= sequence != s->wipe.sequence;
    s->wipe.sequence = sequence;
}

struct ring_counts {
    bool has_tainted, has_free, has_zeroed;
    bool has_uncovered, has_tainted_uncovered; /* files that only a checkpoint can free */
};

static struct ring_counts ring_count(const struct log_journal *j)
{
    struct ring_counts c = {0};
    for (int i = 0; i < LOG_SLOTS_MAX; i++) {
        const struct log_slot *t = &j->slot[i];
        bool uncovered = t->state == SLOT_USED && i != j->current && t->end_lsn > j->replay_lsn;
        c.has_tainted |= t->tainted;
        c.has_free |= t->state == SLOT_FREE || t->state == SLOT_PREPARING;
        c.has_zeroed |= t->state == SLOT_FREE && !t->tainted;
        c.has_uncovered |= uncovered;
        c.has_tainted_uncovered |= uncovered && t->tainted;
    }
    return c;
}

/* The current file is left only when a zeroed one is ready, so that producers do not wait. */
static void wipe_clear(struct store *s)
{
    struct log_wipe *w = &s->wipe;
    const struct log_journal *j = &s->journal;
    struct ring_counts c = ring_count(j);
    bool must_leave = j->current < 0 || j->slot[j->current].tainted;
    bool is_idle = s->checkpoint.step == CHECKPOINT_NONE && !s->rows_failed;
    bool is_saved = s->snapshot_kept >= w->snapshot;
    w->wants_file = must_leave && !c.has_free;
    w->leaves_file = must_leave && c.has_zeroed && is_idle;
    if (must_leave) {
        w->wants_checkpoint = !c.has_free && c.has_uncovered; /* it frees a file to move to */
        return;
    }
    /* A file can be zeroed only when a checkpoint has made its replay unnecessary. */
    w->wants_checkpoint = !is_saved || c.has_tainted_uncovered;
    if (!c.has_tainted && is_saved) {
        w->step = WIPE_NONE;
    }
}

void log_wipe_step(struct store *s)
{
    struct log_wipe *w = &s->wipe;
    /* Entries that were queued before the wipe may have erased records. Once they are packed, every
     * file in use counts as tainted. */
    if (w->step == WIPE_DRAINS && (!s->entries_n || log_entry_at(s, 0)->serial > w->entry_serial)) {
        for (int i = 0; i < LOG_SLOTS_MAX; i++) {
            s->journal.slot[i].tainted = s->journal.slot[i].used_bytes > 0;
        }
        w->snapshot = s->snapshot;
        w->step = WIPE_CLEARS;
    }
    if (w->step == WIPE_CLEARS) {
        wipe_clear(s);
    }
}
