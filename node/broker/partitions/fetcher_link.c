/* Measures the connection to each leader, for its timeout and the judgement of nodes. */
#include "broker/fitness.h"
#include "broker/partitions/fetcher.h"

#include "base/backoff.h"
#include "base/minmax.h"

enum {
    LATE_MS = 150,               /* TCP waits at least 200 ms before it sends a lost packet again */
    TIMED_MAX_BYTES = 256 << 10, /* a larger response can be late because of its size */
    RETRYING_MS = 1000,          /* a fetcher that is idle for longer has nothing to fetch */
    GRACE_MAX_MS = 8 * BROKER_PEER_GRACE_MS,
    PROMPT_MS = 30000, /* without a slow response, after which timeouts are forgotten */
};

/* A timeout costs a handshake and a Fetch of all partitions, which take longer than the request
 * that was abandoned. With a fixed timeout, an overloaded node would never complete them. */
int64_t fetcher_link_deadline_ms(const struct broker *b, const struct fetcher *f)
{
    return b->now_ms + b->config.replica_wait_ms +
           backoff_after_ms((int64_t)f->timeouts + 1, BROKER_PEER_GRACE_MS, GRACE_MAX_MS);
}

void fetcher_link_answered(const struct broker *b, struct fetcher *f, const struct fetch_sent *sent,
                           int32_t held_ms, size_t size_bytes)
{
    f->unanswered_since_ms = 0;
    if (b->now_ms - sent->sent_ms > b->config.replica_wait_ms + BROKER_PEER_GRACE_MS / 2)
        f->slow_ms = b->now_ms;
    else if (b->now_ms - f->slow_ms > PROMPT_MS)
        f->timeouts = 0;
    if (held_ms >= 0 && !sent->full && size_bytes <= TIMED_MAX_BYTES &&
        b->now_ms - sent->sent_ms - held_ms >= LATE_MS)
        recent_seconds_mark(&f->late, b->now_ms);
}

void fetcher_link_failed(const struct broker *b, struct fetcher *f)
{
    if (!f->unanswered_since_ms && f->sent_n > 0)
        f->unanswered_since_ms = f->sent[0].sent_ms;
    if (f->sent_n > 0 && b->now_ms >= f->sent[0].deadline_ms) {
        f->timeouts++;
        f->slow_ms = b->now_ms;
    }
}

void fetcher_link_receiving(struct broker *b, int32_t node)
{
    struct fetcher *f = fetcher_of(b, node);
    if (!f)
        return;
    f->receiving_ms = b->now_ms;
    for (size_t i = 0; i < f->sent_n; i++)
        f->sent[i].deadline_ms = fetcher_link_deadline_ms(b, f);
}

/* A leader that cannot be reached loses its partitions. Its former followers keep trying, or the
 * symptom would end although the fault has not. */
bool fetcher_link_probe(struct broker *b, struct fetcher *f)
{
    const struct view_node *to = f->unanswered_since_ms ? view_node_by_id(b->view, f->node) : NULL;
    if (!to || to->fenced || to->replica_port <= 0)
        return false;
    if (b->now_ms >= f->again_ms)
        fetcher_send_empty(b, f, to);
    f->wake_ms = f->sent_n > 0 ? f->sent[0].deadline_ms : f->again_ms;
    return true;
}

static uint32_t overdue_ms(const struct broker *b, const struct fetcher *f)
{
    int64_t since_ms = f->unanswered_since_ms;
    if (f->sent_n == 0 && (!since_ms || b->now_ms > f->again_ms + RETRYING_MS))
        return 0;
    if (!since_ms)
        since_ms = f->sent[0].sent_ms;
    int64_t ms = b->now_ms - max_i64(since_ms, f->receiving_ms) - b->config.replica_wait_ms;
    return ms < LATE_MS ? 0 : (uint32_t)min_i64(ms, UINT32_MAX);
}

static uint64_t severity(const struct link_fault *f)
{
    return f->overdue_ms + (uint64_t)f->late_s * LATE_MS;
}

void broker_link_faults(const struct broker *b, struct link_faults *out)
{
    out->n = 0;
    for (const struct fetcher *f = b->partitions.fetchers; f; f = f->next) {
        struct link_fault fault = {.leader = f->node,
                                   .overdue_ms = overdue_ms(b, f),
                                   .late_s = recent_seconds_count(&f->late, b->now_ms)};
        if (!severity(&fault))
            continue;
        if (out->n < LINK_FAULTS_MAX) {
            out->item[out->n++] = fault;
            continue;
        }
        struct link_fault *mildest = out->item;
        for (size_t i = 1; i < out->n; i++)
            if (severity(&out->item[i]) < severity(mildest))
                mildest = &out->item[i];
        if (severity(mildest) < severity(&fault))
            *mildest = fault;
    }
}
