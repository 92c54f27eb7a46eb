/* A node confirms ERASURE_LOGS for a sequence only when no byte of the erased records is left on
 * its disk. That takes three stages:
 *
 * 1. Every replica finishes the steps up to that sequence, in a pass of its own (erase_pass.c).
 * 2. The journal, which has copies of the batches, is wiped (log/wipe.h).
 * 3. The directories are listed, because the log does not notice a failed deletion.
 *
 * If a replica takes back its progress (erase_arrival.h), the stages begin again. */
#include "broker/partitions/discard.h"
#include "broker/partitions/erasure/erase_state.h"
#include "broker/partitions/erasure/erasure.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/erase.h"
#include "log/wipe.h"

#include <stdio.h>

enum {
    ERASE_POLL_MS = 50,
    ERASE_LIST_AGAIN_MS = 500,
    ERASE_TELL_FIRST_MS = 10 * 1000,
    ERASE_TELL_AGAIN_MS = 60 * 1000,
};

struct eraser {
    uint64_t view_version; /* at the last look */
    /* The sequence that is to be confirmed next; 0: none. Later steps do not delay it. */
    int64_t target;
    enum { ERASER_AWAITS_REPLICAS, ERASER_WIPES, ERASER_LISTS } stage;
    bool is_listing; /* the work is under way, possibly for a target that was given up */
    int64_t list_again_ms;
    char leftover[256]; /* what the last listing found */
    int64_t began_ms, tell_ms;
};

/* The replicas that have not finished the target, and the first of them. */
struct erase_waiting {
    int64_t replicas_n;
    struct slice topic;
    int32_t partition;
    const char *why;
    bool has_later_work; /* a replica has not finished the newest step */
};

struct eraser *eraser_new(void)
{
    return MEM_NEW(struct eraser);
}

/* ---- replicas ---- */

static void waiting_add(const struct broker *b, struct erase_waiting *w, const struct plog *log,
                        int64_t sequence, struct slice topic, const char *why)
{
    int64_t finished = plog_erased(log).finished;
    w->has_later_work |= finished < sequence;
    if (finished >= min_i64(sequence, b->partitions.eraser->target))
        return;
    w->replicas_n++;
    if (w->replicas_n > 1)
        return;
    w->topic = topic;
    w->partition = plog_id(log)->partition;
    w->why = why;
}

static void look_at_replica(struct broker *b, struct partition *p, struct erase_waiting *w)
{
    const struct partition_erasures *e = view_erased(p->topic->view, p->index);
    /* A recovered catalogue has forgotten steps, and might assign their sequences again. */
    if (b->partitions.registered && plog_erased(p->log).applied > view_erasure_sequence(b->view))
        plog_set_erased(b->store, p->log, (struct plog_erased){0});
    if (!e || plog_erased(p->log).finished >= e->sequence)
        return;
    /* A replica that is new on this node does not withdraw the confirmation while it is empty. */
    if (e->sequence <= store_wiped(b->store) && plog_size_bytes(p->log))
        store_set_wiped(b->store, 0);
    const char *why = erase_pass_continue(b, p);
    waiting_add(b, w, p->log, e->sequence, p->topic->name, why ? why : "newer steps follow");
}

/* An orphan cannot be brought in sync, so erasures wait for its removal (orphans.c). */
static void look_at_orphan(const struct broker *b, const struct plog *log, struct erase_waiting *w)
{
    struct topic_id id;
    memcpy(id.bytes, plog_id(log)->topic, sizeof id.bytes);
    const struct view_topic *t = view_topic_by_id(b->view, &id);
    if (t) {
        const struct partition_erasures *e = view_erased(t, plog_id(log)->partition);
        if (e)
            waiting_add(
                b, w, log, e->sequence, view_topic_name(t),
                "a replica that was moved away waits for its leader's consent to be removed");
        return;
    }
    for (size_t i = view_erasures_n(b->view); i > 0; i--) {
        const struct view_erasure *erasure = view_erasure_at(b->view, i - 1);
        const struct erasure_topic *named = erasure_topic_by_id(erasure, &id);
        if (named) {
            waiting_add(b, w, log, erasure->sequence, named->name,
                        "the disk has a replica of a topic that the catalogue does not know; "
                        "replace the node's data directory");
            return;
        }
    }
}

static struct erase_waiting look_at_replicas(struct broker *b)
{
    struct erase_waiting w = {0};
    for (struct plog *log = store_next(b->store, NULL); log; log = store_next(b->store, log)) {
        if (plog_user(log))
            look_at_replica(b, plog_user(log), &w);
        else if (plog_size_bytes(log))
            look_at_orphan(b, log, &w);
    }
    return w;
}

/* ---- leftovers ---- */

struct listing_work {
    struct work work;
    struct leftovers *leftovers; /* owned */
};

static void listing_run(struct work *work)
{
    leftovers_list(((struct listing_work *)work)->leftovers, work->disk);
}

static void listing_free(struct work *work)
{
    leftovers_free(((struct listing_work *)work)->leftovers);
    mem_free(work);
}

static void listing_worked(struct broker *b, struct work *work)
{
    struct eraser *e = b->partitions.eraser;
    struct err err = {0};
    ASSERT(e->is_listing);
    /* If a replica has taken back its progress meanwhile, this listing proves nothing. */
    bool is_wanted = e->stage == ERASER_LISTS && !b->partitions.erase_taken_back;
    int code =
        store_leftovers_check(b->store, ((struct listing_work *)work)->leftovers, &b->ops, &err);
    if (!code && discard_expire(b))
        code = err_set(&err, ERR_UNAVAILABLE,
                       "discarded/ cannot be read, or a file in it has not been removed yet (see "
                       "writ status)");
    if (code) {
        (void)snprintf(e->leftover, sizeof e->leftover, "%.255s", err.msg);
        e->list_again_ms = b->now_ms + ERASE_LIST_AGAIN_MS;
    } else if (is_wanted) {
        log_event(LOG_INFO, "broker", "erasures are complete in this node's logs and journal",
                  LOG_I("sequence", e->target), LOG_I("ms", b->now_ms - e->began_ms));
        store_set_wiped(b->store, e->target);
        e->target = 0;
        e->stage = ERASER_AWAITS_REPLICAS;
    }
    e->is_listing = false;
    b->partitions.erase_wake_ms = b->now_ms;
    listing_free(work);
}

static void listing_begin(struct broker *b)
{
    struct listing_work *w = MEM_NEW(struct listing_work);
    w->work = (struct work){
        .run = listing_run, .done = listing_worked, .free = listing_free, .disk = b->disk};
    w->leftovers = store_leftovers_begin(b->store);
    b->partitions.eraser->is_listing = true;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

/* ---- the step ---- */

static const char *why_disk_waits(const struct broker *b)
{
    const struct eraser *e = b->partitions.eraser;
    if (e->stage == ERASER_LISTS)
        return e->leftover;
    if (store_is_full(b->store))
        return "the disk is full, and the journal needs another file";
    return "the journal is being zeroed";
}

static void tell_waiting(const struct broker *b, const struct erase_waiting *w)
{
    struct eraser *e = b->partitions.eraser;
    if (b->now_ms < e->tell_ms)
        return;
    e->tell_ms = b->now_ms + ERASE_TELL_AGAIN_MS;
    if (w->replicas_n)
        log_event(LOG_WARN, "broker", "an erasure waits for a replica", LOG_S("topic", w->topic),
                  LOG_I("partition", w->partition), LOG_T("why", w->why),
                  LOG_I("replicas", w->replicas_n));
    else
        log_event(LOG_WARN, "broker", "an erasure waits for the disk",
                  LOG_T("why", why_disk_waits(b)));
}

static void advance_stage(struct broker *b, const struct erase_waiting *w)
{
    struct eraser *e = b->partitions.eraser;
    ASSERT(e->target != 0);

    /* A wipe counts only if it began after all replicas had finished. Without this run's
     * registration, the view may be older than the disk. */
    if (w->replicas_n > 0 || !b->partitions.registered) {
        e->stage = ERASER_AWAITS_REPLICAS;
        return;
    }
    if (store_is_wiping(b->store) || e->is_listing)
        return;
    if (e->stage == ERASER_AWAITS_REPLICAS) {
        if (!w->has_later_work) /* the same wipe serves the steps that have come since */
            e->target = view_erasure_sequence(b->view);
        e->stage = ERASER_WIPES;
        store_wipe_begin(b->store);
    } else if (b->now_ms >= e->list_again_ms) {
        e->stage = ERASER_LISTS;
        listing_begin(b);
    }
}

static void erase_look(struct broker *b)
{
    struct eraser *e = b->partitions.eraser;
    int64_t newest = view_erasure_sequence(b->view);
    if (b->partitions.erase_taken_back)
        e->stage = ERASER_AWAITS_REPLICAS;
    b->partitions.erase_taken_back = false;
    if (b->partitions.registered && store_wiped(b->store) > newest)
        store_set_wiped(b->store, 0);
    if (!e->target && store_wiped(b->store) < newest) {
        e->target = newest;
        e->began_ms = b->now_ms;
        e->tell_ms = b->now_ms + ERASE_TELL_FIRST_MS;
    }
    struct erase_waiting w = look_at_replicas(b);
    if (e->target) {
        advance_stage(b, &w);
        tell_waiting(b, &w);
    }
    erase_confirm(b, ERASURE_LOGS, store_wiped(b->store));
    bool has_work = store_wiped(b->store) < newest || w.has_later_work;
    b->partitions.erase_wake_ms = has_work ? b->now_ms + ERASE_POLL_MS : INT64_MAX;
}

static bool eraser_is_on(const struct broker *b)
{
    return b->view && view_erasure_sequence(b->view) && !b->config.borrowed && !b->failed;
}

void erase_step(struct broker *b)
{
    struct eraser *e = b->partitions.eraser;
    if (!eraser_is_on(b))
        return;
    if (b->now_ms >= b->partitions.erase_wake_ms || b->partitions.erase_taken_back ||
        e->view_version != b->view->version) {
        e->view_version = b->view->version;
        erase_look(b);
    }
    erase_confirm_step(b);
}

int64_t erase_deadline_ms(const struct broker *b)
{
    if (!eraser_is_on(b))
        return INT64_MAX;
    if (b->partitions.erase_taken_back)
        return b->now_ms;
    return earlier_ms(b->partitions.erase_wake_ms, erase_confirm_deadline_ms(b));
}
