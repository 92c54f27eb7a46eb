/* Measures the connection to each leader, for the controller's judgement of nodes. */
#include "broker/fitness.h"
#include "broker/partitions/fetcher.h"

#include "base/minmax.h"

enum {
    LATE_MS = 150,               /* TCP waits at least 200 ms before it sends a lost packet again */
    TIMED_MAX_BYTES = 256 << 10, /* a larger response can be late because of its size */
    RETRYING_MS = 1000,          /* a fetcher that is idle for longer has nothing to fetch */
};

static int64_t sent_at_ms(const struct broker *b, const struct fetch_sent *sent)
{
    return sent->deadline_ms - b->config.replica_wait_ms - BROKER_PEER_GRACE_MS;
}

void fetcher_link_answered(const struct broker *b, struct fetcher *f, const struct fetch_sent *sent,
                           int32_t held_ms, size_t size_bytes)
{
    f->unanswered_since_ms = 0;
    if (held_ms >= 0 && !sent->full && size_bytes <= TIMED_MAX_BYTES &&
        b->now_ms - sent_at_ms(b, sent) - held_ms >= LATE_MS)
        recent_seconds_mark(&f->late, b->now_ms);
}

void fetcher_link_failed(const struct broker *b, struct fetcher *f)
{
    if (!f->unanswered_since_ms && f->sent_n > 0)
        f->unanswered_since_ms = sent_at_ms(b, &f->sent[0]);
}

/* A leader that cannot be reached loses its partitions. Its former followers keep trying, or the
 * symptom would end although the fault has not. */
bool fetcher_link_probe(struct broker *b, struct fetcher *f)
{
    const struct view_node *to = f->unanswered_since_ms ? view_node_by_id(b->view, f->node) : NULL;
    if (!to || to->fenced || to->replica_port <= 0 || !view_allows(b->view, FEATURE_FITNESS))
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
        since_ms = sent_at_ms(b, &f->sent[0]);
    int64_t ms = b->now_ms - since_ms - b->config.replica_wait_ms;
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
