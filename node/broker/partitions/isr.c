/* Changes of the ISR go through the catalogue as a compare-and-set on the partition's epoch
 * (KIP-497), with the broker epoch of each member (KIP-903). One request is under way for the whole
 * broker and carries what many partitions wish. */
#include "broker/partitions/isr.h"
#include "broker/catalogue_wait.h"
#include "broker/fitness.h"
#include "broker/partitions/offsets.h"

#include "base/log.h"

struct isr_candidates {
    const struct broker *b;
    const struct partition *p;
};

void broker_set_exclusions(struct broker *b, const struct exclusions *e)
{
    b->partitions.exclusions = *e;
}

static struct partition *isr_partition(const struct broker *b, const struct isr_wish *w)
{
    struct topic_row *t = topic_by_id(b, w->topic.bytes);
    struct partition *p = t && w->index < t->partitions_n ? t->partition[w->index] : NULL;
    return p && p->lead && p->leader_epoch == w->proposal.leader_epoch ? p : NULL;
}

/* Registered, and neither fenced nor excluded; a node that is being drained may still catch up. */
static bool isr_eligible(void *arg, int32_t node, uint64_t *broker_epoch)
{
    const struct broker *b = ((const struct isr_candidates *)arg)->b;
    const struct partition *p = ((const struct isr_candidates *)arg)->p;
    if (node == b->config.node_id) {
        *broker_epoch = b->broker_epoch;
        return true;
    }
    const struct view_node *n = view_node_by_id(b->view, node);
    *broker_epoch = n ? n->broker_epoch : 0;
    return n && !n->fenced &&
           !exclusions_keep_out(&b->partitions.exclusions, node, p->view->isr, p->view->isr_n,
                                p->topic->view->min_insync_replicas);
}

/* The return of a node changes thousands of ISRs, whose lines would displace all others. */
static enum log_level isr_log_level(size_t place_in_request)
{
    return place_in_request < BROKER_ISR_WISHES_LOGGED ? LOG_INFO : LOG_DEBUG;
}

void isr_look(struct broker *b, struct partition *p)
{
    if (!p->replicated || b->partitions.isr_wishes == BROKER_ISR_WISHES_MAX)
        return;
    MEM_ROOM(b->partitions.isr_wish, b->partitions.isr_wishes, b->partitions.isr_wish_cap, 8);
    struct isr_wish *w = &b->partitions.isr_wish[b->partitions.isr_wishes];
    struct isr_candidates candidates = {.b = b, .p = p};
    bool wishes =
        replica_leader_propose(p->lead, isr_eligible, &candidates, b->now_ms, &w->proposal);
    offsets_watermark(b, p); /* a doubt may have ended */
    if (!wishes)
        return;
    w->topic = p->topic->id;
    w->index = p->index;
    b->partitions.isr_wishes++;
    log_event(isr_log_level(b->partitions.isr_wishes - 1 - b->partitions.isr_sent), "broker",
              "proposes another ISR", LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("members", w->proposal.members_n),
              LOG_I("partition_epoch", w->proposal.partition_epoch));
}

/* ---- the answer ---- */

static void isr_settle(struct broker *b, const struct isr_wish *w, const struct result *r,
                       const struct result_partition *rp)
{
    struct partition *p = isr_partition(b, w);
    if (!p)
        return;
    enum log_level level = isr_log_level((size_t)(w - b->partitions.isr_wish));
    enum replica_outcome outcome = REPLICA_UNKNOWN;
    int32_t epoch = 0;
    if (rp) {
        outcome = rp->code == ERR_OK ? REPLICA_ACCEPTED : REPLICA_REFUSED;
        epoch = rp->partition_epoch;
        if (rp->code != ERR_OK)
            log_event(level, "broker", "ISR not changed", LOG_S("topic", p->topic->name),
                      LOG_I("partition", p->index), LOG_T("why", rp->reason));
    } else {
        log_event(level, "broker", "ISR not changed", LOG_S("topic", p->topic->name),
                  LOG_I("partition", p->index), LOG_T("why", r->reason));
    }
    replica_leader_settle(p->lead, w->proposal.partition_epoch, outcome, epoch, b->now_ms);
    offsets_watermark(b, p);
}

/* Finds the changes for which the full list had no room, without waiting for further fetches. */
static void isr_look_at_all(struct broker *b)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                isr_look(b, t->partition[i]);
    }
}

static void isr_answered(struct broker *b, struct request_row *row, uint32_t part,
                         const struct result *r)
{
    (void)row;
    (void)part;
    size_t n = b->partitions.isr_sent;
    bool whole = r->partitions.n == n;
    bool was_full = b->partitions.isr_wishes == BROKER_ISR_WISHES_MAX;
    for (size_t i = 0; i < n; i++)
        isr_settle(b, &b->partitions.isr_wish[i], r, whole ? &r->partitions.item[i] : NULL);
    b->partitions.isr_wishes -= n;
    memmove(b->partitions.isr_wish, b->partitions.isr_wish + n,
            b->partitions.isr_wishes * sizeof *b->partitions.isr_wish);
    b->partitions.isr_sent = 0;
    if (was_full)
        isr_look_at_all(b);
    if (b->partitions.isr_wishes == 0 && b->partitions.isr_wish_cap > BROKER_ALTER_MAX) {
        mem_free(b->partitions.isr_wish);
        b->partitions.isr_wish = NULL;
        b->partitions.isr_wish_cap = 0;
    }
}

/* ---- the request ---- */

_Static_assert((int)BROKER_ISR_WISHES_MAX <= (int)CATALOGUE_REQUEST_PARTITIONS_MAX, "one request");

static void isr_fill(struct request *r, struct request_partition *out, const struct isr_wish *w)
{
    const struct replica_proposal *pr = &w->proposal;
    size_t n = (size_t)pr->members_n;
    int32_t *member = arena_alloc(&r->arena, n * sizeof *member);
    uint64_t *epoch = arena_alloc(&r->arena, n * sizeof *epoch);
    memcpy(member, pr->member, n * sizeof *member);
    memcpy(epoch, pr->broker_epoch, n * sizeof *epoch);
    *out = (struct request_partition){
        .topic = w->topic,
        .partition = w->index,
        .leader_epoch = pr->leader_epoch,
        .partition_epoch = pr->partition_epoch,
        .replica = member,
        .replicas_n = pr->members_n,
        .broker_epoch = epoch,
    };
}

/* Forgets wishes of partitions that this node does not lead any more, or that have changed since.
 * A partition then has at most one. */
static void isr_drop_stale(struct broker *b)
{
    size_t kept = 0;
    for (size_t i = 0; i < b->partitions.isr_wishes; i++) {
        const struct isr_wish *w = &b->partitions.isr_wish[i];
        const struct partition *p = isr_partition(b, w);
        if (p && p->view->partition_epoch <= w->proposal.partition_epoch)
            b->partitions.isr_wish[kept++] = *w;
    }
    b->partitions.isr_wishes = kept;
}

void isr_flush(struct broker *b)
{
    if (b->partitions.isr_sent > 0 || b->partitions.isr_wishes == 0)
        return;
    bool was_full = b->partitions.isr_wishes == BROKER_ISR_WISHES_MAX;
    isr_drop_stale(b);
    if (was_full && b->partitions.isr_wishes < BROKER_ISR_WISHES_MAX)
        isr_look_at_all(b);
    if (b->partitions.isr_wishes == 0)
        return;
    struct request *r = request_new(REQUEST_PARTITION_ALTER);
    struct request_partition *rp = arena_alloc(&r->arena, b->partitions.isr_wishes * sizeof *rp);
    for (size_t i = 0; i < b->partitions.isr_wishes; i++)
        isr_fill(r, &rp[i], &b->partitions.isr_wish[i]);
    r->partitions.item = rp;
    r->partitions.n = b->partitions.isr_wishes;
    r->partitions.sender_id = b->config.node_id;
    r->partitions.sender_epoch = b->broker_epoch;
    b->metrics.isr_proposals += b->partitions.isr_wishes;
    /* Too many requests under way: they stay, and the next step tries again. */
    if (catalogue_ask(b, r, NULL, 0, isr_answered))
        b->partitions.isr_sent = b->partitions.isr_wishes;
}

void isr_sweep(struct broker *b)
{
    if (b->partitions.led_replicated == 0 || b->now_ms < b->partitions.isr_sweep_ms)
        return;
    int64_t every = b->config.replica_lag_ms / 4;
    every = every < BROKER_SWEEP_MIN_MS ? BROKER_SWEEP_MIN_MS : every;
    every = every > BROKER_SWEEP_MAX_MS ? BROKER_SWEEP_MAX_MS : every;
    b->partitions.isr_sweep_ms = b->now_ms + every;
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p || !p->replicated || replica_leader_deadline_ms(p->lead) > b->now_ms)
                continue;
            isr_look(b, p);
        }
    }
}
