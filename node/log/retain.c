/* What retention asks for, by whole segments; rolling by age, log start offsets, retries. */
#include "log/arrival.h"
#include "log/internal.h"
#include "log/tail_internal.h"
#include "log/watermark.h"

#include "base/log.h"
#include "base/minmax.h"

static void raise_start(struct store *s, struct plog *p, int64_t offset)
{
    ASSERT(offset > p->start_wanted && offset <= p->stable.offset);
    p->start_wanted = offset;
    log_entry_push(s, LOG_START, p)->value = offset;
}

static void delete_before(struct store *s, struct plog *p, int64_t offset)
{
    if (offset > p->start_wanted) {
        if (offset == p->end.offset && log_active(p)->size) {
            log_roll(p); /* nothing of the active segment is left: let its file go too */
        }
        raise_start(s, p, offset);
    }
}

int plog_delete_before(struct store *s, struct plog *p, int64_t offset, struct err *err)
{
    int64_t most = log_removable(p);
    if (offset < 0 || offset > most) {
        return err_set(err, ERR_INVALID, "offset %lld is not within 0 and the high watermark %lld",
                       (long long)offset, (long long)most);
    }
    delete_before(s, p, offset);
    return 0;
}

void plog_advance_start(struct store *s, struct plog *p, int64_t offset)
{
    ASSERT(!p->deleted);
    offset = offset < p->stable.offset ? offset : p->stable.offset;
    if (p->watermark >= 0 && p->watermark < offset) {
        plog_set_high_watermark(s, p, offset);
    }
    delete_before(s, p, offset);
}

/* By the newest timestamp in it, as Kafka does; where no record has one, by the time at which the
 * next segment began. Clients choose timestamps, so also records from long ago stay for a while
 * (Kafka looks every five minutes): those who wrote them can read them. A segment that was begun
 * later than now was begun while the clock was wrong: nobody knows when. Arrival times can keep it
 * longer (plog_unexpired_offset). */
static bool expired(const struct plog *p, const struct log_segment *g, int64_t keep_ms,
                    int64_t time_ms)
{
    int64_t last_ms = g->appended_ms;
    if (keep_ms < 0 || !g->size || !g->timed || p->store->time_doubted) {
        return false;
    }
    int64_t newest = g->max_timestamp < 0 ? last_ms : g->max_timestamp;
    int64_t least_ms = keep_ms < LOG_RETENTION_LEAST_MS ? keep_ms : LOG_RETENTION_LEAST_MS;
    return time_ms - newest > keep_ms && (time_ms - last_ms > least_ms || last_ms > time_ms);
}

static void roll(struct plog *p, int64_t now_ms)
{
    int64_t time_ms = log_time_ms(p->store, now_ms), keep_ms = p->settings.retention_ms;
    struct log_segment *active = log_active(p);
    bool whole = p->stable.offset == p->end.offset;
    if (active->created_ms > time_ms && !p->store->time_doubted) {
        active->created_ms =
            time_ms; /* begun by a clock that was ahead: else it stays for as long */
    }
    bool has_expired = expired(p, active, keep_ms, time_ms) &&
                       plog_unexpired_offset(p, keep_ms, now_ms) >= p->end.offset;
    if (active->size && whole && log_segment_may_add(p) &&
        (has_expired || time_ms - active->created_ms >= log_segment_most_ms(p))) {
        log_roll(p);
        log_active(p)->created_ms = time_ms; /* until it has a batch */
    }
}

/* Would an earlier release still write to the segment? It closed one at its full size, whatever the
 * topic keeps, or when its newest record had expired. `rest`: the bytes from it on. */
static bool is_spared(const struct plog *p, const struct log_segment *g, uint64_t rest,
                      int64_t time_ms)
{
    const struct log_segment *last = log_active(p);
    last -= !last->size; /* g is behind it at the latest */
    return g->spared && time_ms < p->store->spared.until_ms && rest < log_segment_full_bytes(p) &&
           !expired(p, last, p->settings.retention_ms, time_ms);
}

static int64_t retention_offset(const struct plog *p, const struct plog_settings *set,
                                int64_t now_ms, bool spares, uint64_t *bytes)
{
    int64_t start = p->start_wanted, time_ms = log_time_ms(p->store, now_ms);
    *bytes = 0;
    if (set->retention_ms < 0 && set->retention_bytes < 0) {
        return start;
    }
    int64_t removable = log_removable(p);
    int64_t unexpired = plog_unexpired_offset(p, set->retention_ms, now_ms);
    uint64_t total = plog_size_bytes(p) + p->segment[0].hole;
    for (uint32_t i = 0; i + 1 < p->segments_n; i++) {
        const struct log_segment *g = &p->segment[i];
        int64_t end = p->segment[i + 1].base;
        total -= g->size;
        if (end <= start) {
            continue; /* on its way out */
        }
        bool much = set->retention_bytes >= 0 && total >= (uint64_t)set->retention_bytes;
        if (!(much || expired(p, g, set->retention_ms, time_ms)) ||
            (spares && is_spared(p, g, total + g->size, time_ms))) {
            break;
        }
        /* A batch that is not replicated yet, or has arrived late, keeps no earlier ones. */
        int64_t most = much ? removable : min_i64(removable, unexpired);
        if (end > most) {
            return max_i64(most, start);
        }
        start = end;
        *bytes += g->size - g->hole;
    }
    return start;
}

int64_t plog_retention_offset(const struct plog *p, int64_t now_ms)
{
    uint64_t bytes;
    return retention_offset(p, &p->settings, now_ms, true, &bytes);
}

int64_t plog_retention_within(const struct plog *p, int64_t retention_ms, int64_t retention_bytes,
                              int64_t now_ms)
{
    struct plog_settings set = {.retention_ms = retention_ms, .retention_bytes = retention_bytes};
    uint64_t bytes;
    return retention_offset(p, &set, now_ms, true, &bytes);
}

int64_t plog_retention_later(const struct plog *p, int64_t now_ms, uint64_t *bytes)
{
    return retention_offset(p, &p->settings, now_ms, false, bytes);
}

void store_spared(const struct store *s, struct store_spared *out)
{
    *out = s->spared;
}

static void count_spared(struct store *s, int64_t now_ms)
{
    struct store_spared *all = &s->spared;
    int64_t left_ms = all->until_ms - log_time_ms(s, now_ms);
    *all = (struct store_spared){.until_ms = all->until_ms};
    for (const struct plog *p = left_ms > 0 ? s->first : NULL; p; p = p->next) {
        uint64_t bytes;
        int64_t now = plog_retention_offset(p, now_ms);
        int64_t later = plog_retention_later(p, now_ms, &bytes);
        all->replicas += later > now;
        all->records += (uint64_t)(later - now);
        all->bytes += later > now ? bytes : 0;
    }
    if (all->replicas > s->spared_said && now_ms >= s->spared_say_ms) {
        s->spared_said = all->replicas;
        s->spared_say_ms = now_ms + LOG_SPARED_SAY_MS;
        log_event(
            LOG_WARN, "log", "an earlier release kept more than topics say: it goes later",
            LOG_I("minutes", (left_ms + 59999) / 60000), LOG_I("records", all->records),
            LOG_I("bytes", all->bytes), LOG_I("replicas", all->replicas),
            LOG_T("to_keep_it", "to keep the records, increase the topics' retention before then"));
    }
}

static void retry(struct store *s, struct disk_ops *ops, store_moved moved, void *arg)
{
    for (struct log_row *r = s->file_first, *next; r; r = next) {
        next = r->next;
        if (!r->failed) {
            continue;
        }
        r->failed = false;
        s->rows_failed--;
        if (r->plog->files_removed || log_row_is_void(r)) {
            log_row_drop(s, r, ops, moved, arg);
            next = s->file_first; /* others that waited for it have gone too */
        } else {
            log_row_issue(r, ops);
        }
    }
}

void store_tick(struct store *s, int64_t now_ms, struct disk_ops *ops, store_moved moved, void *arg)
{
    s->last_tick_ms = now_ms;
    if (s->failed) {
        return;
    }
    log_times_own(s);
    if (s->rows_failed && now_ms >= s->retry_ms) {
        retry(s, ops, moved, arg);
    }
    bool save = now_ms - s->watermarks_ms >= LOG_WATERMARK_MS;
    bool step = now_ms - s->aged_ms >= LOG_AGE_STEP_MS;
    s->aged_ms = step ? now_ms : s->aged_ms;
    s->hole_looks_left = s->overdue_looks_left = LOG_LOOKS_PER_TICK;
    for (struct plog *p = s->first; p; p = p->next) {
        log_arrivals_tick(s, p, log_time_ms(s, now_ms), step);
        roll(p, now_ms);
        log_ages_note(p, step);
        log_hole_tick(s, p, now_ms, ops);
        log_tail_tick(s, p, now_ms);
        if (save && (p->watermark != p->watermark_saved || p->held != p->held_saved)) {
            log_watermark_push(s, p);
            s->watermarks_ms = now_ms;
        }
    }
    count_spared(s, now_ms);
    store_flush(s, now_ms, ops);
}

void store_save_watermarks(struct store *s)
{
    for (struct plog *p = s->first; p; p = p->next) {
        if (p->watermark != p->watermark_saved) {
            log_watermark_push(s, p);
        }
    }
}

int64_t store_deadline_ms(const struct store *s)
{
    int64_t t = s->first || s->discarded.n ? s->last_tick_ms + LOG_TICK_MS : INT64_MAX;
    /* Only a time at which log_checkpoint_due will say yes: else the caller would spin. */
    if (log_journal_used(s) && !s->entries_n && !s->runs_n && !s->rows_failed &&
        s->journal.synced_lsn == s->journal.lsn && s->checkpoint.step == CHECKPOINT_NONE) {
        int64_t due = s->last_append_ms + LOG_IDLE_CHECKPOINT_MS;
        if (due < t) {
            t = due;
        }
    }
    if (s->rows_failed && s->retry_ms < t) {
        t = s->retry_ms;
    }
    return s->failed ? INT64_MAX : t;
}
