/* Fetches that wait for records in their partitions, or for a range to be read into memory.
 * They are marked, and rechecked once before the step ends. */
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/start.h"

#include "base/log.h"
#include "base/poison.h"
#include "log/clean.h"
#include "log/repair.h"

static void fetch_unlink(struct fetch_part *part)
{
    if (!part->waiting)
        return;
    part->waiting = false;
    LIST_REMOVE(part, link);
}

void fetch_link(struct fetch_part *part)
{
    if (part->waiting || !part->partition)
        return;
    part->waiting = true;
    LIST_INSERT_HEAD(&part->partition->waiters, part, link);
}

void fetch_unlink_all(struct fetch_work *work)
{
    for (uint32_t i = 0; i < work->parts_n; i++)
        fetch_unlink(&work->part[i]);
}

void fetch_mark(struct broker *b, struct fetch_work *work)
{
    work->is_only_invited = false;
    if (work->dirty)
        return;
    work->dirty = true;
    work->dirty_next = b->partitions.dirty;
    b->partitions.dirty = work;
}

void fetch_invite(struct broker *b, struct fetch_work *work)
{
    if (work->dirty)
        return;
    fetch_mark(b, work);
    work->is_only_invited = true;
}

static void fetch_grow(struct fetch_work *work, uint32_t cap)
{
    struct fetch_part *part = arena_zalloc(work->arena, cap, sizeof *part);
    for (uint32_t i = 0; i < work->parts_n; i++) {
        bool was_waiting = work->part[i].waiting;
        fetch_unlink(&work->part[i]);
        part[i] = work->part[i];
        if (was_waiting)
            fetch_link(&part[i]);
    }
    if (work->withheld) {
        struct fetch_withheld *withheld = arena_zalloc(work->arena, cap, sizeof *withheld);
        memcpy(withheld, work->withheld, work->parts_n * sizeof *withheld);
        work->withheld = withheld;
    }
    poison_region(work->part, work->parts_n * sizeof *part);
    work->part = part;
    work->parts_cap = cap;
}

struct fetch_part *fetch_add_part(struct fetch_work *work, uint32_t parts_max)
{
    ASSERT(work->parts_n < parts_max && !work->reads);
    if (work->parts_n == work->parts_cap) {
        uint32_t cap = 4 * work->parts_cap + 4;
        fetch_grow(work, cap < parts_max ? cap : parts_max);
    }
    work->part[work->parts_n].work = work;
    return &work->part[work->parts_n++];
}

/* ---- partition events ---- */

/* Sends a new high watermark to a follower soon, or at once if consumers read from that
 * follower. */
static void fetch_shorten(struct broker *b, const struct fetch_part *part)
{
    ASSERT(part->waiting && part->work->follower >= 0);
    struct fetch_work *work = part->work;
    if (part->has_readers) {
        work->expired = true;
        fetch_mark(b, work);
    } else if (work->timer.due.at_ms > b->now_ms + BROKER_TELL_WATERMARK_MS) {
        broker_timer_set(b, &work->timer, BROKER_TELL_WATERMARK_MS);
    }
}

/* Handles new records. A fetch is rechecked only if its parts together may have enough bytes. */
void fetch_moved(struct broker *b, struct partition *p, bool visible)
{
    uint64_t size = plog_size_bytes(p->log);
    for (struct fetch_part *part = LIST_FIRST(&p->waiters); part; part = LIST_NEXT(part, link)) {
        struct fetch_work *work = part->work;
        if (visible && work->follower >= 0)
            fetch_shorten(b, part);
        if (visible != (work->follower < 0))
            continue; /* not for this reader */
        bool look = size < part->seen_bytes;
        work->known_bytes += look ? 0 : size - part->seen_bytes;
        part->seen_bytes = look ? part->seen_bytes : size;
        if (look || work->known_bytes >= (uint64_t)work->min_bytes)
            fetch_mark(b, part->work);
    }
}

void fetch_start_moved(struct broker *b, struct partition *p)
{
    for (struct fetch_part *part = LIST_FIRST(&p->waiters); part; part = LIST_NEXT(part, link)) {
        struct fetch_work *work = part->work;
        if (work->follower < 0 || part->start >= p->start_wish)
            continue; /* a consumer, or already at that start */
        work->expired = true;
        fetch_mark(b, part->work);
    }
}

bool fetch_role_serves(const struct fetch_part *part)
{
    const struct fetch_work *work = part->work;
    enum partition_role role = part->partition->role;
    return role == ROLE_LEADER || (role == ROLE_FOLLOWER && work->has_rack);
}

void fetch_role_moved(struct broker *b, struct partition *p)
{
    for (struct fetch_part *part = LIST_FIRST(&p->waiters); part; part = LIST_NEXT(part, link)) {
        part->error = fetch_role_serves(part) ? partition_check_epoch(p, part->epoch)
                                              : WIRE_E_NOT_LEADER_OR_FOLLOWER;
        fetch_mark(b, part->work);
    }
}

/* ---- damage ---- */

/* While another replica may still provide the records, a consumer gets an empty response instead
 * of an error, because some clients pass every error on to the application. */
void fetch_unreadable(const struct broker *b, struct fetch_part *part)
{
    ASSERT(part->partition);
    const struct fetch_work *work = part->work;
    const struct partition *p = part->partition;
    const struct plog_damage *d = plog_damage_from(p->log, part->from);
    bool pending = d && d->first <= part->from
                       ? d->marks.state != DAMAGE_LOST &&
                             b->now_ms - p->repair.found_ms < BROKER_REPAIR_PAUSE_MS
                       : plog_has_suspicion(p->log);
    part->range.size_bytes = 0;
    if (!pending || work->follower >= 0 || p->view->replicas_n == 1)
        part->error = WIRE_E_KAFKA_STORAGE_ERROR;
}

void fetch_repaired(struct broker *b, struct partition *p)
{
    for (struct fetch_part *part = LIST_FIRST(&p->waiters); part; part = LIST_NEXT(part, link))
        fetch_mark(b, part->work);
}

void fetch_tier_moved(struct broker *b, struct partition *p)
{
    for (struct fetch_part *part = LIST_FIRST(&p->waiters); part; part = LIST_NEXT(part, link))
        if (part->work->follower < 0 && part->from < p->high_watermark)
            fetch_mark(b, part->work);
}

/* ---- cold ranges ---- */

static void part_read_done(struct broker *b, struct broker_read *read, int status)
{
    struct fetch_part *part = OWNER_OF(read, struct fetch_part, read);
    struct fetch_work *work = part->work;
    bool is_wanted = part->partition && !part->error && part->range.size_bytes > 0;
    if (is_wanted && status == POOL_CHECK_NEEDS_LOADING) {
        fetch_ask_read(b, part);
        return;
    }
    if (is_wanted && status == 0 && fetch_ask_check(b, part, true))
        return;
    if (status < 0 && part->partition && part->from < plog_start_offset(part->partition->log)) {
        part->range.size_bytes = 0; /* removed meanwhile; the client will retry */
    } else if (status < 0 && part->partition &&
               !plog_range_is_replaced(part->partition->log, &part->range)) {
        log_event(LOG_ERROR, "broker", "reading a segment failed",
                  LOG_S("topic", part->partition->topic->name),
                  LOG_I("partition", part->partition->index), LOG_I("status", status));
        plog_suspect(part->partition->log, part->range.first_offset, part->range.next_offset);
        fetch_unreadable(b, part);
    }
    if (--work->reads == 0)
        work->resume(b, work);
}

void fetch_ask_read(struct broker *b, struct fetch_part *part)
{
    part->read.done = part_read_done;
    broker_read_begin(b, &part->read, &part->range)->read_first = part->work->follower >= 0;
}

bool fetch_ask_check(struct broker *b, struct fetch_part *part, bool is_loaded)
{
    part->read.done = part_read_done;
    part->was_in_pool =
        !part->range.verified && pool_check_suits(b, &part->range) &&
        pool_check_start(b, range_check_begin(part->partition->log, &part->range, is_loaded),
                         &part->read);
    return part->was_in_pool;
}

static void redaction_moved(struct broker *b, struct broker_read *read, int status)
{
    struct fetch_work *work = OWNER_OF(read, struct fetch_work, redaction.read);
    (void)status;
    ASSERT(work->reads == 1);
    work->reads = 0;
    work->resume(b, work);
}

void fetch_expect_redaction(struct fetch_work *work)
{
    ASSERT(work->reads == 0);
    work->redaction.read.done = redaction_moved;
    work->reads = 1;
    work->reading = true;
}

/* ---- reads ---- */

/* The partition is being removed, so all fetches of it get the error. */
void fetch_fail_all(struct broker *b, struct partition *p, int16_t error)
{
    while (!LIST_EMPTY(&p->waiters)) {
        struct fetch_part *part = LIST_FIRST(&p->waiters);
        fetch_unlink(part);
        part->partition = NULL;
        part->error = error;
        fetch_mark(b, part->work);
    }
    size_t at = 0;
    struct broker_read *read;
    while ((read = idmap_next(&b->reads, &at))) {
        if (read->done != part_read_done && read->done != redaction_moved)
            continue;
        struct fetch_work *work = read->done == part_read_done
                                      ? OWNER_OF(read, struct fetch_part, read)->work
                                      : OWNER_OF(read, struct fetch_work, redaction.read);
        for (uint32_t i = 0; i < work->parts_n; i++) {
            if (work->part[i].partition != p)
                continue;
            work->part[i].partition = NULL;
            work->part[i].error = error;
            work->part[i].range.size_bytes = 0;
        }
    }
}

void fetch_leave(struct broker *b, struct fetch_work *work)
{
    fetch_unlink_all(work);
    broker_timer_stop(b, &work->timer);
    redaction_cancel(b, &work->redaction);
    for (uint32_t i = 0; i < work->parts_n; i++)
        broker_read_cancel(b, &work->part[i].read);
    if (!work->dirty)
        return;
    struct fetch_work **at = &b->partitions.dirty;
    while (*at != work)
        at = &(*at)->dirty_next;
    *at = work->dirty_next;
    work->dirty = false;
}

void fetch_look_again(struct broker *b)
{
    while (b->partitions.dirty) {
        struct fetch_work *work = b->partitions.dirty;
        b->partitions.dirty = work->dirty_next;
        work->dirty = false;
        work->resume(b, work);
    }
}
