/* Tracks the partitions that this node follows, grouped by leader node, including which of them
 * have changes to report and which must wait. */
#include "broker/partitions/fetcher.h"

static void fetcher_link(struct fetcher *f, struct partition *p)
{
    p->fetch_next = NULL;
    p->fetch_prev = f->last;
    if (f->last)
        f->last->fetch_next = p;
    else
        f->first = p;
    f->last = p;
    f->partitions_n++;
}

static void fetcher_unlink(struct fetcher *f, struct partition *p)
{
    ASSERT(p->fetcher == f && f->partitions_n > 0);
    if (p->fetch_prev)
        p->fetch_prev->fetch_next = p->fetch_next;
    else
        f->first = p->fetch_next;
    if (p->fetch_next)
        p->fetch_next->fetch_prev = p->fetch_prev;
    else
        f->last = p->fetch_prev;
    p->fetch_prev = p->fetch_next = NULL;
    f->partitions_n--;
}

/* What brought something goes to the end of the line: no partition starves behind a busy one. */
void fetcher_rotate(struct fetcher *f, struct partition *p)
{
    fetcher_unlink(f, p);
    fetcher_link(f, p);
}

struct fetcher *fetcher_of(struct broker *b, int32_t node)
{
    struct fetcher *f = b->partitions.fetchers;
    while (f && f->node != node)
        f = f->next;
    return f;
}

/* Called when the log is stable up to its end, or is no longer followed. */
static void fetcher_settle(struct fetcher *f, struct partition *p)
{
    f->unsynced_n -= p->unsynced;
    p->unsynced = false;
}

/* Marks the partition as having a change to report to the leader. */
static void fetcher_touch(struct broker *b, struct fetcher *f, struct partition *p)
{
    ASSERT(p->fetcher == f);
    if (!p->stale) {
        p->stale = true;
        LIST_INSERT_HEAD(&f->stale, p, stale_link);
    }
    f->wake_ms = b->now_ms;
    b->partitions.fetchers_dirty = true;
}

void fetcher_untouch(struct partition *p)
{
    if (p->stale)
        LIST_REMOVE(p, stale_link);
    p->stale = false;
}

void fetcher_set_asked(struct partition *p, bool is_in_session)
{
    p->asked = is_in_session;
}

void fetcher_changed(struct broker *b, struct fetcher *f)
{
    f->changed = true;
    f->wake_ms = b->now_ms;
    b->partitions.fetchers_dirty = true;
}

/* Notes that a partition in the leader's session is no longer followed. */
static void fetcher_gone(struct fetcher *f, const struct partition *p)
{
    if (f->session_id == 0 && f->sent_n == 0)
        return; /* the next Fetch is a full one */
    MEM_ROOM(f->gone, f->gone_n, f->gone_cap, 8);
    f->gone[f->gone_n++] = (struct fetch_gone){.topic = p->topic->id, .index = p->index};
}

void fetcher_follow(struct broker *b, struct partition *p, int32_t node)
{
    ASSERT(p->role == ROLE_FOLLOWER && !p->fetcher && !p->lead);
    struct fetcher *f = fetcher_of(b, node);
    if (!f) {
        f = MEM_NEW(struct fetcher);
        f->node = node;
        f->next = b->partitions.fetchers;
        b->partitions.fetchers = f;
    }
    p->fetcher = f;
    p->fetch_again_ms = 0;
    p->fetch_failures = 0;
    p->asked = false;
    fetcher_link(f, p);
    fetcher_changed(b, f);
    fetcher_bar(b, p); /* a former leader's last records may not be synced yet */
}

void fetcher_leave(struct broker *b, struct partition *p)
{
    struct fetcher *f = p->fetcher;
    if (!f)
        return;
    fetcher_settle(f, p);
    p->barred = false;
    f->paused_n -= p->fetch_again_ms > 0;
    fetcher_untouch(p);
    if (p->asked)
        fetcher_gone(f, p);
    p->asked = false;
    fetcher_unlink(f, p);
    p->fetcher = NULL;
    f->wake_ms = b->now_ms; /* it may now be idle, or no longer need to wait */
    b->partitions.fetchers_dirty = true;
}

/* ---- waiting for the disk ---- */

void fetcher_bar(struct broker *b, struct partition *p)
{
    p->barred = true;
    fetcher_moved(b, p);
}

void fetcher_appended(struct broker *b, struct partition *p)
{
    ASSERT(p->fetcher);
    p->fetcher->unsynced_n += !p->unsynced;
    p->unsynced = true;
    fetcher_moved(b, p);
}

void fetcher_moved(struct broker *b, struct partition *p)
{
    struct fetcher *f = p->fetcher;
    if (plog_stable_offset(p->log) == plog_end_offset(p->log)) {
        fetcher_settle(f, p);
        f->changed |= p->barred;
        p->barred = false;
    }
    fetcher_touch(b, f, p);
}

/* ---- pauses ---- */

void fetcher_rest(struct broker *b, struct partition *p, int64_t until_ms)
{
    ASSERT(p->fetcher);
    p->fetcher->paused_n += p->fetch_again_ms == 0;
    if (p->fetch_again_ms < until_ms)
        p->fetch_again_ms = until_ms;
    p->fetcher->pause_end_ms = earlier_ms(p->fetcher->pause_end_ms, p->fetch_again_ms);
    fetcher_touch(b, p->fetcher, p); /* the next Fetch leaves it out */
}

void fetcher_pause(struct broker *b, struct partition *p)
{
    fetcher_rest(b, p, b->now_ms + replica_backoff_ms(++p->fetch_failures));
}

void fetcher_succeeded(struct partition *p)
{
    p->fetch_failures = 0;
}

void fetcher_resume(struct broker *b, struct partition *p)
{
    p->fetch_failures = 0;
    if (p->fetch_again_ms == 0)
        return;
    p->fetch_again_ms = 0;
    p->fetcher->paused_n--;
    p->fetcher->changed = true;
    fetcher_touch(b, p->fetcher, p);
}

int64_t fetcher_end_pauses(struct broker *b, struct fetcher *f)
{
    int64_t least = INT64_MAX;
    if (f->paused_n > 0 && b->now_ms < f->pause_end_ms)
        return f->pause_end_ms;
    for (struct partition *p = f->first; p && f->paused_n > 0; p = p->fetch_next) {
        if (p->fetch_again_ms == 0)
            continue;
        if (p->fetch_again_ms > b->now_ms) {
            least = p->fetch_again_ms < least ? p->fetch_again_ms : least;
            continue;
        }
        p->fetch_again_ms = 0;
        f->paused_n--;
        f->changed = true;
        fetcher_touch(b, f, p);
    }
    return f->pause_end_ms = least;
}
