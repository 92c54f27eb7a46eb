#include "broker/partitions/history_start.h"
#include "broker/catalogue_wait.h"

#include "base/minmax.h"

enum { HISTORY_START_AGAIN_MS = 100 };

static bool has_unrecorded_loss(const struct partition *p)
{
    return p->standing.outdated && !history_changed_since(view_history(p->topic->view, p->index),
                                                          p->standing.outdated_epoch);
}

bool history_start_is_due(const struct broker *b, const struct partition *p)
{
    return p->view->leader == b->config.node_id &&
           (history_is_pending(view_history(p->topic->view, p->index)) || has_unrecorded_loss(p));
}

void history_start_look(struct broker *b, const struct partition *p)
{
    b->partitions.history.due |= b->partitions.registered && history_start_is_due(b, p);
}

int64_t history_start_deadline_ms(const struct broker *b)
{
    const struct history_reports *h = &b->partitions.history;
    return h->due && !h->sent ? h->again_ms : INT64_MAX;
}

/* The view shows what was recorded. The next search finds whatever was not. */
static void answered(struct broker *b, struct request_row *row, uint32_t part,
                     const struct result *r)
{
    (void)row;
    (void)part;
    (void)r;
    b->partitions.history.sent = false;
    b->partitions.history.again_ms = b->now_ms + HISTORY_START_AGAIN_MS;
}

static size_t collect(const struct broker *b, struct request_partition *out)
{
    struct map_iter it = {0};
    size_t n = 0;
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n && n < BROKER_ALTER_MAX; i++) {
            const struct partition *p = t->partition[i];
            if (!p || !history_start_is_due(b, p))
                continue;
            /* A crash could still take what is not stable, and free those offsets too. It
             * cannot take what is tiered. */
            out[n++] = (struct request_partition){
                .topic = t->id,
                .partition = i,
                .leader_epoch = p->view->leader_epoch,
                .unclean = has_unrecorded_loss(p),
                .end_offset = max_i64(plog_stable_offset(p->log), partition_tier_row(p).end),
                .last_epoch = plog_last_epoch(p->log)};
        }
    }
    return n;
}

void history_start_step(struct broker *b)
{
    struct history_reports *h = &b->partitions.history;
    if (history_start_deadline_ms(b) > b->now_ms)
        return;
    struct request *r = request_new(REQUEST_HISTORY_START);
    struct request_partition *item = arena_alloc(&r->arena, BROKER_ALTER_MAX * sizeof *item);
    r->partitions = (struct request_partitions){.item = item,
                                                .n = collect(b, item),
                                                .sender_id = b->config.node_id,
                                                .sender_epoch = b->broker_epoch};
    h->due = r->partitions.n > 0 && b->partitions.registered;
    if (!h->due) {
        request_free(r);
        return;
    }
    h->sent = catalogue_ask(b, r, NULL, 0, answered);
    h->again_ms = b->now_ms + HISTORY_START_AGAIN_MS;
}
