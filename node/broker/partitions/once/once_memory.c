#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/once/once_files.h"
#include "broker/partitions/once/once_log.h"
#include "broker/partitions/topic_memory.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "idindex/lookup.h"
#include "wire/outcome.h"

/* ---- lifecycle ---- */

static struct once_memory *memory_new(struct broker *b, struct partition *p)
{
    /* An entry is the beginning of a hash, and a checksum of the record or of the request. */
    _Static_assert((int)ID_HASH_BYTES == (int)WIRE_IDEMPOTENCY_ID_BYTES, "one layout of entries");
    struct once_memory *m = MEM_NEW(struct once_memory);
    m->partition = p;
    m->node = &b->partitions.once;
    topic_memory_holder(b, p->topic);
    m->ids = txn_once_new(&m->node->budget, &p->topic->once, broker_random(b));
    txn_once_match_prefix(m->ids, ID_HASH_BYTES);
    m->known_to = m->settled_to = m->flushed_to = -1;
    m->led_epoch = -1;
    LIST_INSERT_HEAD(&m->node->all, m, link);
    return m;
}

static void memory_free(struct broker *b, struct once_memory **owner)
{
    struct once_memory *m = *owner;
    if (!m)
        return;
    once_log_dequeue(b, m);
    if (m->index)
        once_files_close(b, m);
    LIST_REMOVE(m, link);
    txn_once_free(m->ids);
    mem_free(m);
    *owner = NULL;
}

void once_memory_free(struct broker *b, struct partition *p)
{
    memory_free(b, &p->once);
    memory_free(b, &p->keys);
}

int64_t once_memory_retention_ms(const struct view_topic *t)
{
    bool once = t->governed && t->contract->once.id != ONCE_NONE;
    int64_t least_ms = once ? t->contract->once.window_ms + 2 * CONTRACT_ONCE_SLACK_MS : 0;
    return t->retention_ms < 0 || t->retention_ms > least_ms ? t->retention_ms : least_ms;
}

/* The leader keeps what a follower last reported, so each change is reported again. */
static void set_loading(struct broker *b, struct once_memory *m, bool is_loading)
{
    struct partition *p = m->partition;
    if (is_loading == m->is_loading)
        return;
    m->is_loading = is_loading;
    if (p->fetcher) {
        fetcher_moved(b, p);
        fetcher_changed(b, p->fetcher);
    }
}

/* One that cannot make progress does not count, because its records are still a copy. */
static void update_loading(struct broker *b, struct once_memory *m)
{
    struct partition *p = m->partition;
    int64_t from = m->known_to >= 0 ? m->known_to : partition_start(p);
    bool has_backlog = plog_stable_offset(p->log) - from > BROKER_ONCE_LOADING_OFFSETS;
    bool is_loading = m->index && !m->stuck && !m->has_file_error && (m->is_opening || has_backlog);
    m->node->any_stuck |= is_loading; /* so that the ticks go on */
    set_loading(b, m, is_loading);
}

void once_memory_apply(struct broker *b, struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    bool has_once = t->governed && t->contract->once.id != ONCE_NONE && !b->config.borrowed;
    if (p->once && (!has_once || p->once->rule != admit_id_rule(t->contract))) {
        set_loading(b, p->once, false);
        memory_free(b, &p->once);
    }
    if (!has_once)
        return;
    if (!p->once) {
        p->once = memory_new(b, p);
        p->once->rule = admit_id_rule(t->contract);
        once_files_open(b, p->once);
    }
    p->once->window_ms = t->contract->once.window_ms;
    once_files_check_range(b, p->once);
    once_log_enqueue(b, p->once);
    update_loading(b, p->once);
}

static bool memory_is_led(const struct once_memory *m)
{
    return m->partition->lead && m->led_epoch == m->partition->leader_epoch;
}

static void memory_moved(struct broker *b, struct once_memory *m)
{
    if (memory_is_led(m)) /* transaction markers have no IDs */
        m->known_to = plog_end_offset(m->partition->log);
    once_log_enqueue(b, m);
    if (m->index)
        once_files_grown(b, m);
    update_loading(b, m);
}

void once_memory_moved(struct broker *b, struct partition *p)
{
    if (!p->lead)
        memory_free(b, &p->keys);
    if (p->keys)
        memory_moved(b, p->keys);
    if (p->once)
        memory_moved(b, p->once);
}

void once_memory_truncated(struct broker *b, struct partition *p)
{
    struct once_memory *m = p->once;
    int64_t end = plog_end_offset(p->log);
    memory_free(b, &p->keys);
    if (!m)
        return;
    /* What lies below an emptied log may belong to another history. */
    once_files_truncate(b, m, plog_start_wanted(p->log) == end ? 0 : end);
    once_log_rewind(b, m, min_i64(m->known_to, end));
}

void once_memory_bypassed(struct partition *p)
{
    if (p->once)
        p->once->led_epoch = -1;
    if (p->keys)
        p->keys->led_epoch = -1;
}

void once_memory_restart(struct broker *b, struct partition *p)
{
    memory_free(b, &p->keys);
    if (p->once)
        once_files_truncate(b, p->once, 0);
}

void once_memory_reload(struct broker *b)
{
    for (struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m; m = LIST_NEXT(m, link)) {
        if (m->index)
            once_files_check_range(b, m);
        else
            once_log_rewind(b, m, -1);
    }
}

/* ---- lookups ---- */

static enum once_knows memory_knows(struct broker *b, struct once_memory *m)
{
    struct partition *p = m->partition;
    if (memory_is_led(m))
        return ONCE_KNOWS_ALL;
    if (m->is_opening)
        return m->has_file_error ? ONCE_KNOWS_LATER : ONCE_KNOWS_SOON;
    int64_t stable = plog_stable_offset(p->log);
    /* A new leader lacks only the latest records, so read them now. A longer backlog is left to
     * once_memory_step. */
    if (!m->stuck && m->known_to < stable && b->partitions.once.hurried_ms != b->now_ms &&
        once_log_read(b, m, BROKER_ONCE_SLICE_BYTES) <= 0)
        b->partitions.once.hurried_ms = b->now_ms;
    if (m->known_to < stable)
        return m->stuck && m->is_full ? ONCE_KNOWS_NO_MORE : ONCE_KNOWS_LATER;
    if (m->known_to < plog_end_offset(p->log))
        return ONCE_KNOWS_SOON;
    m->led_epoch = p->leader_epoch;
    return ONCE_KNOWS_ALL;
}

enum once_knows once_memory_knows(struct broker *b, struct partition *p)
{
    ASSERT(p->once);
    return memory_knows(b, p->once);
}

static int64_t keys_window_ms(const struct broker *b)
{
    return b->config.idempotency_window_ms ? b->config.idempotency_window_ms
                                           : BROKER_IDEMPOTENCY_WINDOW_MS;
}

int64_t once_memory_keys_start(struct broker *b, struct partition *p)
{
    return once_memory_window_start(
        b, &(struct once_memory){.partition = p, .window_ms = keys_window_ms(b)});
}

bool once_memory_loads_keys(struct broker *b, struct partition *p, int64_t end)
{
    if (once_memory_knows_keys(b, p) == ONCE_KNOWS_ALL)
        return true;
    bool is_loaded = p->keys->known_to >= end;
    if (is_loaded && txn_once_count(p->keys->ids) == 0)
        memory_free(b, &p->keys); /* it would go on reading what is appended */
    return is_loaded;
}

enum once_knows once_memory_knows_keys(struct broker *b, struct partition *p)
{
    if (!p->keys) {
        p->keys = memory_new(b, p);
        p->keys->of_keys = true;
        p->keys->window_ms = keys_window_ms(b);
        once_log_enqueue(b, p->keys);
    }
    return memory_knows(b, p->keys);
}

int64_t once_memory_find_key(const struct broker *b, const struct partition *p, const uint8_t *id,
                             uint8_t *stored)
{
    ASSERT(p->keys);
    return txn_once_get(p->keys->ids, id, once_log_since_ms(b, p->keys), stored);
}

/* An ID counts until its window ends or the log start passes its record. The newest copy decides,
 * because it is the last for which either happens. */
static int64_t find_id(const struct broker *b, const struct partition *p, const uint8_t *id,
                       uint64_t *digest)
{
    struct once_memory *m = p->once;
    struct txn_once_entry recent;
    struct id_entry entry;
    int64_t since_ms = once_log_since_ms(b, m);
    if (txn_once_find_entry(m->ids, id, since_ms, &recent)) {
        entry = once_log_entry(&recent);
    } else {
        enum id_lookup found = m->is_opening ? ID_ABSENT : once_files_find(b, m, id, &entry);
        if (found == ID_PENDING)
            return ONCE_MEMORY_PENDING;
        if (found == ID_ABSENT || (int64_t)entry.stored_s * 1000 < since_ms)
            return -1;
    }
    if (entry.offset < partition_start(p))
        return -1;
    *digest = entry.digest;
    return entry.offset;
}

int64_t once_memory_find(const struct broker *b, const struct partition *p, const uint8_t *id)
{
    uint64_t digest;
    return find_id(b, p, id, &digest);
}

uint64_t once_memory_digest(const struct broker *b, const struct partition *p, const uint8_t *id)
{
    uint64_t digest = 0;
    (void)find_id(b, p, id, &digest);
    return digest;
}

enum txn_outcome once_memory_outcome(struct broker *b, struct partition *p, int64_t offset,
                                     struct txn_outcome_asker *requester)
{
    if (offset < p->once->settled_to)
        return TXN_OUTCOME_COUNTS;
    if (offset < plog_start_offset(p->log))
        return TXN_OUTCOME_OPEN; /* until once_log_settle has it read from the tier */
    return txn_outcome_of(b, p, offset, requester);
}

/* ---- listing ---- */

/* IDs are omitted only if they are at home under the layout that other leaders now compute with. */
static bool is_omitted(const struct once_memory *m, uint64_t home_layout)
{
    uint64_t current = once_log_home_layout(m->partition->topic->view->contract);
    ASSERT(current != 0);
    return home_layout == current;
}

/* The number of the table's first IDs that are listed. */
static size_t table_listed_n(const struct once_memory *m)
{
    return is_omitted(m, m->home_layout) ? txn_once_count_below(m->ids, m->home_from)
                                         : txn_once_count(m->ids);
}

struct once_count once_memory_count(const struct partition *p)
{
    const struct once_memory *m = p->once;
    struct once_count count = {.listed_n = table_listed_n(m)};
    count.omitted_n = txn_once_count(m->ids) - count.listed_n;
    for (size_t i = 0; i < m->index->runs_n; i++) {
        const struct id_run_header *h = &m->index->run[i].header;
        if (is_omitted(m, h->home_layout))
            count.omitted_n += h->entries_n;
        else
            count.listed_n += h->entries_n;
    }
    return count;
}

/* Moves the cursor to the next run that is listed, or past the last. */
static void skip_omitted_runs(const struct once_memory *m, struct id_cursor *at)
{
    for (size_t i = 0; i < m->index->runs_n; i++) {
        const struct id_run_header *h = &m->index->run[i].header;
        if (h->to <= at->offset)
            continue;
        if (!is_omitted(m, h->home_layout))
            return;
        *at = (struct id_cursor){.offset = h->to};
    }
}

static enum once_list list_table(const struct once_memory *m, struct id_cursor *at,
                                 struct bytes *out)
{
    size_t i = txn_once_count_below(m->ids, at->offset), n = table_listed_n(m);
    size_t end = min_u64(n, i + (size_t)ID_IO_PAGES * ID_PAGE_ENTRIES);
    for (; i < end; i++)
        bytes_add(out, txn_once_at(m->ids, i).id, ONCE_LIST_PREFIX_BYTES);
    if (end == n)
        return ONCE_LIST_END;
    at->offset = txn_once_at(m->ids, end).offset;
    return ONCE_LIST_MORE;
}

enum once_list once_memory_list(struct broker *b, struct partition *p,
                                uint8_t cursor[ONCE_LIST_CURSOR_BYTES], struct bytes *out)
{
    struct once_memory *m = p->once;
    struct id_cursor at = {(int64_t)be64_get(cursor), be64_get(cursor + 8), be32_get(cursor + 16)};
    enum once_list result = ONCE_LIST_MORE;
    if (memory_knows(b, m) != ONCE_KNOWS_ALL)
        return ONCE_LIST_LATER;
    skip_omitted_runs(m, &at);
    if (at.offset >= m->flushed_to)
        result = list_table(m, &at, out);
    else if (!once_files_list(b, m, &at, ONCE_LIST_PREFIX_BYTES, out))
        return ONCE_LIST_LATER;
    be64_put(cursor, (uint64_t)at.offset);
    be64_put(cursor + 8, at.number);
    be32_put(cursor + 16, at.page);
    return result;
}

/* ---- what the log must keep ---- */

int64_t once_memory_unsettled_from(const struct partition *p)
{
    const struct once_memory *m = p->once;
    bool may_have_aborted = m && p->outcomes && m->settled_to < m->known_to;
    return may_have_aborted ? m->settled_to : INT64_MAX;
}

int64_t once_memory_unsaved_from(struct partition *p, int64_t wanted)
{
    struct once_memory *m = p->once;
    m->wants_flush |= m->flushed_to < wanted;
    return max_i64(m->flushed_to, 0);
}

/* ---- periodic work ---- */

static void memories_tick(struct broker *b)
{
    b->partitions.once.expire_at_ms = b->now_ms + 1000;
    b->partitions.once.any_stuck = false;
    for (struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m; m = LIST_NEXT(m, link)) {
        update_loading(b, m);
        if (m->index)
            once_files_tick(b, m);
        else
            txn_once_expire(m->ids, once_log_since_ms(b, m));
        b->partitions.once.any_stuck |= m->stuck || m->has_file_error;
        m->stuck = m->is_full = false;
        once_log_enqueue(b, m);
    }
}

/* Each memory gets at most one turn, because one that waits for the tier uses no budget. */
static void memories_read(struct broker *b)
{
    struct once_state *s = &b->partitions.once;
    const struct once_memory *last = s->behind_last;
    int64_t bytes = BROKER_ONCE_SLICE_BYTES;
    for (struct once_memory *m = NULL; m != last && s->behind_first && bytes > 0;) {
        m = s->behind_first;
        once_log_dequeue(b, m);
        if (m->index && once_files_are_behind(b, m))
            bytes = 0;
        else
            bytes = once_log_read(b, m, bytes);
        s->any_stuck |= m->stuck;
        update_loading(b, m);
        once_log_enqueue(b, m);
        if (m->index)
            once_files_grown(b, m);
    }
    s->read_at_ms = b->now_ms + (bytes > 0 ? BROKER_ONCE_FOLLOW_MS : 1);
}

void once_memory_step(struct broker *b)
{
    if (!LIST_EMPTY(&b->partitions.once.all) && b->now_ms >= b->partitions.once.expire_at_ms)
        memories_tick(b);
    if (b->partitions.once.behind_first && b->now_ms >= b->partitions.once.read_at_ms)
        memories_read(b);
    once_files_step(b);
}

int64_t once_memory_deadline_ms(const struct broker *b)
{
    const struct once_state *s = &b->partitions.once;
    bool ticks = !LIST_EMPTY(&s->all) &&
                 (share_used(s->budget.share) > 0 || s->totals.file_bytes > 0 || s->any_stuck);
    int64_t deadline_ms = min_i64(once_files_deadline_ms(b), ticks ? s->expire_at_ms : INT64_MAX);
    return s->behind_first ? min_i64(deadline_ms, s->read_at_ms) : deadline_ms;
}
