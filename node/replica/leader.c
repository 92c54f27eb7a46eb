#include "replica/leader.h"

#include "base/check.h"
#include "base/mem.h"

struct follower {
    int32_t node;
    bool in_isr;   /* as the catalogue says */
    bool proposed; /* member of the proposal under way */
    bool fetched;  /* from this leader, in this epoch: the rest is known */
    bool full;     /* takes no records */
    bool is_loading;
    uint64_t broker_epoch;
    int64_t start, end, synced;
    int64_t doubt_until_ms; /* was a new member of a proposal whose answer was lost; 0: no */
    int64_t caught_up_ms;   /* 0: never */
    const int64_t *idle_ms; /* replica_leader_idle; NULL: it is not */
    int64_t mark_ms;        /* of one of its fetches; 0: none */
    int64_t mark_written;   /* this node's written offset then */
    int64_t told;           /* the high watermark in the last answer to it */
};

struct replica_leader {
    int32_t node;
    int64_t lag_ms;
    int32_t leader_epoch, partition_epoch;
    int32_t min_insync; /* effective */
    int32_t isr_n;      /* this node included */
    int64_t epoch_start, written, stable, high_watermark;
    int64_t start;   /* this node's log start, also one on its way to the disk */
    bool start_held; /* every replica that may lead has it */
    bool pending;
    int32_t pending_at; /* partition epoch of the proposal under way */
    int64_t again_ms;   /* no proposal before */
    int32_t followers_n;
    struct follower *follower; /* owned, in the order of the assignment */
};

/* ---- high watermark ---- */

static bool follower_counts(const struct follower *f)
{
    return f->in_isr || f->proposed || f->doubt_until_ms > 0;
}

bool replica_leader_is_settled(const struct replica_leader *l)
{
    for (int32_t i = 0; i < l->followers_n; i++)
        if (follower_counts(&l->follower[i]) && !l->follower[i].in_isr)
            return false;
    return true;
}

/* The lowest log start of those that count, this node apart; -1: one has not told its own. */
static int64_t leader_lowest_start(const struct replica_leader *l)
{
    int64_t least = INT64_MAX;
    for (int32_t i = 0; i < l->followers_n; i++) {
        const struct follower *f = &l->follower[i];
        if (follower_counts(f) && f->start < least)
            least = f->start;
    }
    return least;
}

static void leader_advance(struct replica_leader *l)
{
    if (l->isr_n < l->min_insync)
        return; /* KIP-966: what is acknowledged must be on that many */
    int64_t least = l->stable;
    for (int32_t i = 0; i < l->followers_n; i++) {
        const struct follower *f = &l->follower[i];
        if (follower_counts(f) && f->synced < least)
            least = f->synced;
    }
    if (least > l->high_watermark)
        l->high_watermark = least;
    l->start_held = l->start_held || leader_lowest_start(l) >= l->start;
}

int64_t replica_leader_high_watermark(const struct replica_leader *l)
{
    return l->high_watermark;
}

int64_t replica_leader_epoch_start(const struct replica_leader *l)
{
    return l->epoch_start;
}

bool replica_leader_accepts(const struct replica_leader *l)
{
    return l->isr_n >= l->min_insync;
}

/* ---- log start ---- */

void replica_leader_set_start(struct replica_leader *l, int64_t start, int64_t known_held)
{
    l->start = start;
    l->start_held = l->start_held || start == 0 || start <= known_held;
    leader_advance(l);
}

bool replica_leader_start_is_held(const struct replica_leader *l)
{
    return l->start_held;
}

bool replica_leader_raise_start(struct replica_leader *l, int64_t wish, int64_t *start)
{
    int64_t lowest = leader_lowest_start(l);
    int64_t most = wish < lowest ? wish : lowest;
    if (l->isr_n < l->min_insync || most <= l->start)
        return false;
    *start = l->start = most;
    l->start_held = true;
    return true;
}

/* ---- the catalogue's word ---- */

static struct follower *leader_find(const struct replica_leader *l, int32_t node)
{
    for (int32_t i = 0; i < l->followers_n; i++)
        if (l->follower[i].node == node)
            return &l->follower[i];
    return NULL;
}

static bool set_has(const int32_t *set, int32_t n, int32_t node)
{
    for (int32_t i = 0; i < n; i++)
        if (set[i] == node)
            return true;
    return false;
}

static void leader_set_followers(struct replica_leader *l, const struct replica_assignment *a,
                                 int64_t now_ms)
{
    struct follower *old = l->follower;
    struct follower *now = mem_zalloc((size_t)a->replicas_n + 1, sizeof *now);
    int32_t n = 0;
    for (int32_t i = 0; i < a->replicas_n; i++) {
        if (a->replicas[i] == l->node)
            continue;
        const struct follower *known = leader_find(l, a->replicas[i]);
        struct follower *f = &now[n++];
        if (known)
            *f = *known;
        else
            *f = (struct follower){
                .node = a->replicas[i], .start = -1, .end = -1, .synced = -1, .told = -1};
        f->proposed = false;
        f->doubt_until_ms = 0;
        bool in = set_has(a->isr, a->isr_n, f->node);
        /* A member gets the whole time to show itself, whatever happened before it was one. */
        if (in && !f->in_isr)
            f->caught_up_ms = now_ms;
        f->in_isr = in;
    }
    l->follower = now;
    l->followers_n = n;
    mem_free(old);
}

static void leader_take(struct replica_leader *l, const struct replica_assignment *a,
                        int64_t now_ms)
{
    l->partition_epoch = a->partition_epoch;
    leader_set_followers(l, a, now_ms);
    l->isr_n = a->isr_n;
    l->pending = false; /* whatever was proposed at an earlier epoch is decided */
}

static int32_t effective_min(const struct replica_assignment *a)
{
    int32_t most = a->replicas_n > 1 ? a->replicas_n : 1;
    return a->min_insync < 1 ? 1 : a->min_insync > most ? most : a->min_insync;
}

struct replica_leader *replica_leader_new(int32_t node, int64_t lag_ms,
                                          const struct replica_assignment *a,
                                          int64_t high_watermark, int64_t epoch_start,
                                          int64_t written, int64_t stable, int64_t now_ms)
{
    ASSERT(a->replicas_n <= REPLICA_SET_MAX);
    struct replica_leader *l = MEM_NEW(struct replica_leader);
    l->node = node;
    l->lag_ms = lag_ms;
    l->leader_epoch = a->leader_epoch;
    l->epoch_start = epoch_start;
    l->written = written;
    l->stable = stable;
    l->high_watermark = high_watermark;
    leader_take(l, a, now_ms);
    l->min_insync = effective_min(a);
    leader_advance(l);
    return l;
}

void replica_leader_free(struct replica_leader *l)
{
    if (!l)
        return;
    mem_free(l->follower);
    mem_free(l);
}

void replica_leader_assign(struct replica_leader *l, const struct replica_assignment *a,
                           int64_t now_ms)
{
    ASSERT(a->leader_epoch == l->leader_epoch && a->replicas_n <= REPLICA_SET_MAX);
    if (a->partition_epoch < l->partition_epoch)
        return;
    if (a->partition_epoch > l->partition_epoch)
        leader_take(l, a, now_ms);
    l->min_insync = effective_min(a);
    leader_advance(l);
}

/* ---- followers ---- */

/* Caught up now, or at the time of an earlier fetch with what there was then (as Kafka): under
 * steady load a follower is never at the very end. The mark stays until it is reached, because
 * several fetches may come while one record is on its way to the follower's disk. */
static void follower_mark(const struct replica_leader *l, struct follower *f, int64_t now_ms)
{
    if (f->synced >= l->written)
        f->caught_up_ms = now_ms;
    else if (f->mark_ms > f->caught_up_ms && f->synced >= f->mark_written)
        f->caught_up_ms = f->mark_ms;
    if (f->mark_ms == 0 || f->synced >= f->mark_written) {
        f->mark_ms = now_ms;
        f->mark_written = l->written;
    }
}

enum replica_fetch_answer replica_leader_fetched(struct replica_leader *l,
                                                 const struct replica_progress *p, int64_t now_ms)
{
    struct follower *f = leader_find(l, p->node);
    if (!f)
        return REPLICA_FETCH_STRANGER;
    if (f->fetched && p->broker_epoch < f->broker_epoch)
        return REPLICA_FETCH_STALE;
    /* Taken as told even when lower than before: a follower that came back may have lost bytes
     * that it never called synced. */
    f->fetched = true;
    f->broker_epoch = p->broker_epoch;
    f->start = p->start;
    f->end = p->end;
    f->synced = p->synced < p->end ? p->synced : p->end;
    f->full = p->full;
    f->is_loading = p->is_loading;
    follower_mark(l, f, now_ms);
    leader_advance(l);
    return REPLICA_FETCH_OK;
}

static int64_t follower_caught_up_ms(const struct follower *f)
{
    return f->idle_ms && *f->idle_ms > f->caught_up_ms ? *f->idle_ms : f->caught_up_ms;
}

void replica_leader_idle(struct replica_leader *l, int32_t node, const int64_t *fetched_ms)
{
    struct follower *f = leader_find(l, node);
    if (f)
        f->idle_ms = fetched_ms;
}

void replica_leader_idle_end(struct replica_leader *l, const int64_t *fetched_ms)
{
    for (struct follower *f = l->follower; f < l->follower + l->followers_n; f++) {
        if (f->idle_ms != fetched_ms)
            continue;
        f->caught_up_ms = follower_caught_up_ms(f);
        f->idle_ms = NULL;
    }
}

void replica_leader_told(struct replica_leader *l, int32_t node)
{
    struct follower *f = leader_find(l, node);
    if (f)
        f->told = l->high_watermark;
}

bool replica_leader_owes(const struct replica_leader *l, int32_t node)
{
    const struct follower *f = leader_find(l, node);
    return f && f->told < l->high_watermark;
}

void replica_leader_moved(struct replica_leader *l, int64_t written, int64_t stable)
{
    l->written = written;
    l->stable = stable;
    leader_advance(l);
}

/* ---- the ISR ---- */

static bool follower_lags(const struct replica_leader *l, const struct follower *f, int64_t now_ms)
{
    return f->synced < l->written && (f->full || now_ms - f->caught_up_ms > l->lag_ms);
}

static bool follower_may_join(const struct replica_leader *l, const struct follower *f,
                              replica_eligible eligible, void *arg, int64_t now_ms)
{
    uint64_t epoch;
    /* A member may be elected, so one that is loading joins only if writes need it. */
    if (f->is_loading && l->isr_n >= l->min_insync)
        return false;
    return !f->in_isr && f->fetched && !f->full && !follower_lags(l, f, now_ms) &&
           f->synced >= l->high_watermark && f->synced >= l->epoch_start && f->start >= l->start &&
           eligible(arg, f->node, &epoch) && epoch == f->broker_epoch;
}

static void proposal_add(struct replica_proposal *out, int32_t node, uint64_t broker_epoch)
{
    out->member[out->members_n] = node;
    out->broker_epoch[out->members_n++] = broker_epoch;
}

static void leader_end_doubts(struct replica_leader *l, int64_t now_ms)
{
    for (int32_t i = 0; i < l->followers_n; i++)
        if (now_ms >= l->follower[i].doubt_until_ms)
            l->follower[i].doubt_until_ms = 0;
    leader_advance(l);
}

bool replica_leader_propose(struct replica_leader *l, replica_eligible eligible, void *arg,
                            int64_t now_ms, struct replica_proposal *out)
{
    bool differs = false;
    uint64_t epoch = 0;
    leader_end_doubts(l, now_ms);
    if (l->pending || now_ms < l->again_ms)
        return false;
    out->leader_epoch = l->leader_epoch;
    out->partition_epoch = l->partition_epoch;
    out->members_n = 0;
    eligible(arg, l->node, &epoch);
    proposal_add(out, l->node, epoch);
    for (int32_t i = 0; i < l->followers_n; i++) {
        struct follower *f = &l->follower[i];
        bool leaves = f->in_isr && follower_lags(l, f, now_ms);
        bool joins = follower_may_join(l, f, eligible, arg, now_ms);
        differs |= leaves || joins;
        f->proposed = joins || (f->in_isr && !leaves);
        if (!f->proposed)
            continue;
        epoch = f->broker_epoch;
        if (!joins)
            eligible(arg, f->node, &epoch);
        proposal_add(out, f->node, epoch);
    }
    if (!differs) {
        for (int32_t i = 0; i < l->followers_n; i++)
            l->follower[i].proposed = false;
        return false;
    }
    l->pending = true;
    l->pending_at = l->partition_epoch;
    return true;
}

void replica_leader_settle(struct replica_leader *l, int32_t proposed_at,
                           enum replica_outcome outcome, int32_t partition_epoch, int64_t now_ms)
{
    if (!l->pending || proposed_at != l->pending_at)
        return; /* the catalogue has gone on, and its state is known here */
    if (outcome != REPLICA_UNKNOWN && partition_epoch > l->partition_epoch) {
        /* There is a newer state, perhaps with the proposed members: they count until it is seen.
         */
        l->again_ms = now_ms + REPLICA_PROPOSE_AGAIN_MS;
        return;
    }
    l->pending = false;
    l->again_ms = outcome == REPLICA_ACCEPTED ? 0 : now_ms + REPLICA_PROPOSE_AGAIN_MS;
    for (int32_t i = 0; i < l->followers_n; i++) {
        struct follower *f = &l->follower[i];
        if (outcome == REPLICA_UNKNOWN && f->proposed && !f->in_isr)
            f->doubt_until_ms = now_ms + REPLICA_DOUBT_MS;
        f->proposed = false;
    }
    leader_advance(l);
}

int64_t replica_leader_deadline_ms(const struct replica_leader *l)
{
    int64_t least = INT64_MAX;
    for (int32_t i = 0; i < l->followers_n; i++) {
        const struct follower *f = &l->follower[i];
        if (f->doubt_until_ms > 0 && f->doubt_until_ms < least)
            least = f->doubt_until_ms;
        if (l->pending || !f->in_isr || f->synced >= l->written)
            continue;
        int64_t at = f->full ? 0 : f->caught_up_ms + l->lag_ms + 1;
        at = at < l->again_ms ? l->again_ms : at;
        least = at < least ? at : least;
    }
    return least;
}

/* ---- reports, checks ---- */

size_t replica_leader_facts(const struct replica_leader *l, struct replica_follower_facts *out,
                            size_t cap)
{
    for (int32_t i = 0; i < l->followers_n && (size_t)i < cap; i++) {
        const struct follower *f = &l->follower[i];
        out[i] = (struct replica_follower_facts){.node = f->node,
                                                 .in_sync = f->in_isr,
                                                 .end = f->end,
                                                 .synced = f->synced,
                                                 .caught_up_ms = follower_caught_up_ms(f)};
    }
    return (size_t)l->followers_n;
}

void replica_leader_check_invariants(const struct replica_leader *l)
{
    ASSERT(l->min_insync >= 1 && l->isr_n <= l->followers_n + 1);
    ASSERT(!l->pending || l->pending_at == l->partition_epoch);
    for (int32_t i = 0; i < l->followers_n; i++) {
        const struct follower *f = &l->follower[i];
        ASSERT(f->node != l->node && f->synced <= f->end);
        ASSERT(!f->proposed || l->pending);
    }
}

bool replica_diverges(int32_t last_epoch, int64_t offset, int32_t found_epoch, int64_t found_end)
{
    if (last_epoch < 0)
        return false;    /* it has no record, or does not say */
    if (found_epoch < 0) /* all of this log is newer than the reader's last record */
        return offset > found_end;
    return found_epoch < last_epoch || found_end < offset;
}
