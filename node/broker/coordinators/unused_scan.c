#include "broker/coordinators/coordinators.h"

#include "broker/coordinators/queue_offsets.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/coordinators/txn_shard.h"
#include "broker/coordinators/waiting_groups.h"
#include "group/share.h"

enum {
    SCANS_MAX = 4,
    STEP_ROWS = 4096,     /* IDs or offsets in one step */
    GROUP_ROWS = 16,      /* a group costs as much as so many */
    DELETE_MAX_MS = 1000, /* the node that gathers the responses waits 3 s */
};

struct unused_scan {
    struct unused_scan *next;
    struct broker_unused *request; /* borrowed */
    uint64_t id;
    int64_t until_ms;
    int32_t partition; /* of the coordinator that is being examined */
    enum { SCAN_FIRST_GROUP, SCAN_GROUPS, SCAN_IDS, SCAN_DONE } stage;
    struct bytes after; /* the last name of this stage */
    struct broker_timer timer;
    struct queue_wait wait;
};

void broker_unused_free(struct broker_unused *u)
{
    if (!u)
        return;
    for (size_t i = 0; i < BROKER_UNUSED_EXAMPLES; i++) {
        bytes_free(&u->groups.example[i]);
        bytes_free(&u->ids.example[i]);
    }
    bytes_free(&u->who);
    mem_free(u);
}

static void scan_free(struct broker *b, struct unused_scan *s)
{
    struct unused_scan **at = &b->coordinators.scans;
    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    broker_timer_stop(b, &s->timer);
    queue_wait_cancel(b, &s->wait);
    bytes_free(&s->after);
    mem_free(s);
}

void unused_scans_free(struct broker *b)
{
    while (b->coordinators.scans)
        scan_free(b, b->coordinators.scans);
}

/* ---- one step in one coordinator ---- */

static bool is_meant(const struct broker_unused *u, struct slice holder, struct slice team)
{
    struct slice who = bytes_slice(&u->who);
    if (holder.n == 0)
        return slice_eq_str(who, BROKER_UNUSED_NO_HOLDER);
    if (slice_take(&who, "team:"))
        return who.n > 0 && slice_eq(who, team);
    return slice_eq(who, holder) ||
           (slice_eq_str(who, "anonymous") && slice_starts(holder, SLICE_LIT("anonymous@")));
}

static void note_found(struct broker_unused_found *found, struct slice name)
{
    if (found->n < BROKER_UNUSED_EXAMPLES)
        bytes_add_slice(&found->example[found->n], name);
    found->n++;
}

static void count_queue(void *arg, const struct queue_progress *q)
{
    (void)q;
    ++*(size_t *)arg;
}

/* A webhook would send its records again if its group were deleted. */
static bool is_unused(struct broker *b, const struct coordinator *c, const struct group_fact *g,
                      int64_t for_ms)
{
    return !(group_fact_is_share(g) && groups_webhook(b, g->id)) &&
           group_unused_ms(c->shard, g->id) >= for_ms;
}

static void note_queue_retries(void *arg, const struct queue_progress *q)
{
    *(bool *)arg |= q->waiting > 0;
}

/* Only the deletion of a single group may delete retries and dead letters (deletion.c). */
static bool has_failed_records(struct broker *b, const struct coordinator *c, struct slice id)
{
    bool has_retries = false;
    queue_offsets_each(c, id, note_queue_retries, &has_retries);
    return has_retries || waiting_group_may_have_records(b, id);
}

/* Returns the number of its queues. */
static size_t delete_group(struct broker *b, struct coordinator *c, struct slice id, bool is_share)
{
    size_t queues_n = 0;
    if (is_share) {
        queue_offsets_each(c, id, count_queue, &queues_n);
        queue_offsets_forget(b, c, id);
    }
    group_delete_unused(c->shard, id, b->now_ms);
    return queues_n;
}

/* Examines the group s->after. Returns the work that this took beyond that of any group. */
static size_t examine_group(struct broker *b, struct coordinator *c, struct unused_scan *s,
                            const struct group_fact *g)
{
    struct slice id = bytes_slice(&s->after);
    size_t rows = g->offsets_n;
    if (!is_meant(s->request, g->holder, g->team))
        return 0;
    if (!is_unused(b, c, g, s->request->for_ms) || has_failed_records(b, c, id) ||
        queue_offsets_workers_ms(c, id, SLICE_NULL) > 0)
        return rows;
    note_found(&s->request->groups, id);
    return s->request->deletes ? rows + delete_group(b, c, id, group_fact_is_share(g)) : rows;
}

static void step_groups(struct broker *b, struct coordinator *c, struct unused_scan *s)
{
    for (size_t rows = 0; rows < STEP_ROWS; rows += GROUP_ROWS) {
        struct group_fact g;
        if (!group_next_fact(c->shard, bytes_slice(&s->after), s->stage == SCAN_FIRST_GROUP, &g)) {
            bytes_clear(&s->after);
            s->stage = SCAN_IDS;
            return;
        }
        s->stage = SCAN_GROUPS;
        bytes_clear(&s->after);
        bytes_add_slice(&s->after, g.id);
        rows += examine_group(b, c, s, &g);
    }
}

static bool examine_id(void *arg, const struct holder *holder, int64_t unused_ms)
{
    struct unused_scan *s = arg;
    if (unused_ms < s->request->for_ms || !is_meant(s->request, holder->name, holder->team))
        return false;
    note_found(&s->request->ids, bytes_slice(&s->after));
    return s->request->deletes;
}

/* ---- from one step to the next ---- */

static void next_partition(struct unused_scan *s)
{
    s->partition++;
    s->stage = SCAN_FIRST_GROUP;
    bytes_clear(&s->after);
}

/* A coordinator that may have been replaced, or that doubts its clock, cannot tell what is
 * unused. */
static struct coordinator *usable_coordinator(const struct broker *b, const struct partition *p)
{
    struct coordinator *c = p ? p->coordinator : NULL;
    return c && c->state == COORDINATOR_SERVES && !groups_may_be_old(b, c) && !b->group_time.doubted
               ? c
               : NULL;
}

static void scan_stored(struct broker *b, struct queue_wait *wait, int16_t error)
{
    struct unused_scan *s = OWNER_OF(wait, struct unused_scan, wait);
    if (error)
        next_partition(s);
    s->request->has_more = b->now_ms >= s->until_ms;
    broker_timer_set(b, &s->timer, 0);
}

static void scan_step(struct broker *b, struct broker_timer *timer)
{
    struct unused_scan *s = OWNER_OF(timer, struct unused_scan, timer);
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    struct coordinator *c = NULL;
    if (s->stage == SCAN_DONE) {
        s->request->coordinators++;
        next_partition(s);
    }
    while (t && s->partition < t->partitions_n &&
           !(c = usable_coordinator(b, t->partition[s->partition])))
        next_partition(s);
    if (!c || s->request->has_more) {
        groups_done(b, s->id, 0);
        scan_free(b, s);
        return;
    }
    uint64_t written = group_shard_written(c->shard);
    if (s->stage != SCAN_IDS)
        step_groups(b, c, s);
    else if (!txn_sweep(c->transactions, &s->after, STEP_ROWS, examine_id, s, txn_now(b)))
        s->stage = SCAN_DONE;
    if (group_shard_written(c->shard) != written)
        queue_wait_begin(b, c, &s->wait);
    else
        broker_timer_set(b, timer, 1);
}

void unused_scan_begin(struct broker *b, uint64_t id, struct broker_unused *request)
{
    size_t n = 0;
    for (const struct unused_scan *s = b->coordinators.scans; s; s = s->next)
        n++;
    if (n == SCANS_MAX) {
        groups_done(b, id, WIRE_E_COORDINATOR_NOT_AVAILABLE);
        return;
    }
    struct unused_scan *s = MEM_NEW(struct unused_scan);
    *s = (struct unused_scan){.next = b->coordinators.scans,
                              .request = request,
                              .id = id,
                              .until_ms = b->now_ms + DELETE_MAX_MS,
                              .timer.fire = scan_step,
                              .wait.done = scan_stored};
    b->coordinators.scans = s;
    broker_timer_set(b, &s->timer, 0);
}

/* ---- for a reset ---- */

/* Returns true if the coordinator has nothing left to delete. A group exists until its deletion is
 * stored, so nothing is examined while a write is pending. */
static bool delete_all_at(struct broker *b, struct coordinator *c)
{
    struct bytes id = {0};
    struct group_fact g;
    size_t rows = 0;
    if (!c || c->state != COORDINATOR_SERVES ||
        group_shard_stored(c->shard) < group_shard_written(c->shard))
        return false;
    for (bool is_first = true;
         rows < STEP_ROWS && group_next_fact(c->shard, bytes_slice(&id), is_first, &g);
         is_first = false) {
        bytes_clear(&id);
        bytes_add_slice(&id, g.id);
        if (is_unused(b, c, &g, 0))
            rows += GROUP_ROWS + delete_group(b, c, bytes_slice(&id), group_fact_is_share(&g));
    }
    bytes_free(&id);
    if (rows > 0)
        groups_called(b, c);
    return rows == 0;
}

bool unused_delete_all_groups(struct broker *b)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    bool is_done = true;
    for (int32_t i = 0; t && i < t->partitions_n; i++)
        is_done &= !t->partition[i] || delete_all_at(b, t->partition[i]->coordinator);
    return is_done;
}
