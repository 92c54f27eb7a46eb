#include "decide/plan_steps.h"

#include "base/codec.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/plan_caller.h"
#include "policy/delivery/retry.h"

static bool is_ordered(const struct contract *k)
{
    return k->queue.ordering == QUEUE_ORDERING_KEY;
}

static bool has_ordered_webhook(const struct plan *p, struct slice topic)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct webhook *w = &view_document_at(p->v, i)->document->webhook;
        if (w->ordered && slice_eq(w->topic, topic))
            return true;
    }
    return false;
}

static int64_t total_delay_ms(const struct contract *k)
{
    int64_t ms = 0;
    for (int i = 1; (size_t)i <= k->retry.n; i++)
        ms += ladder_delay_ms(k, i);
    return ms;
}

static bool delays_outlast_records(const struct contract *k)
{
    return k->retry.n > 0 && k->retention.cleanup != CLEANUP_COMPACT && k->retention.time_ms >= 0 &&
           total_delay_ms(k) >= k->retention.time_ms;
}

/* `webhook` has the delays of k, or is NULL if they are the contract's. */
static void tell_retention(struct plan *p, const struct contract *k, const struct contract *before,
                           const struct webhook *webhook)
{
    char delays[TIME_TEXT_SIZE], retention[TIME_TEXT_SIZE];
    if (!delays_outlast_records(k) ||
        (before && delays_outlast_records(before) && total_delay_ms(before) == total_delay_ms(k) &&
         before->retention.time_ms == k->retention.time_ms))
        return;
    duration_text(total_delay_ms(k), delays);
    duration_text(k->retention.time_ms, retention);
    plan_impact(p, IMPACT_QUEUE_RETENTION, DOCUMENT_TOPIC, k->name, -1,
                "the retry delays add up to %s and the retention is %s, so %s can give up a "
                "record before its last attempt",
                delays, retention,
                webhook ? arena_printf(&p->arena, "the webhook %.*s", SLICE_FMT(webhook->name))
                        : "a share group, an HTTP queue or a webhook");
}

void plan_tell_webhook_retention(struct plan *p, const struct webhook *w, const struct contract *k)
{
    struct contract own = *k;
    own.retry = w->retry;
    tell_retention(p, &own, NULL, NULL);
}

/* A webhook that the request changes reports this itself. */
static bool is_unchanged(struct plan *p, const struct document *d)
{
    const struct request_document *now = plan_document(p, DOCUMENT_WEBHOOK, d->name);
    struct bytes a = {0}, b = {0};
    if (!now)
        return !plan_goes(p, DOCUMENT_WEBHOOK, d->name);
    document_write(d, &a);
    document_write(now->document, &b);
    bool same = slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    return same;
}

static void tell_retention_of_webhooks(struct plan *p, const struct contract *k,
                                       const struct contract *before)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        if (!slice_eq(d->webhook.topic, k->name) || !webhook_has_retry(&d->webhook, k) ||
            !is_unchanged(p, d))
            continue;
        struct contract own = *k, own_before = before ? *before : *k;
        own.retry = own_before.retry = d->webhook.retry;
        tell_retention(p, &own, before ? &own_before : NULL, &d->webhook);
    }
}

static void check_filters_of_webhooks(struct plan *p, int index, struct slice topic)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        if (slice_eq(d->webhook.topic, topic) && is_unchanged(p, d) &&
            viewer_sees_document(plan_viewer(p), d) != VISIBLE_NOT)
            plan_check_webhook_filter(p, index, "/value/schema", &d->webhook);
    }
}

void plan_tell_queues(struct plan *p, int index, const struct contract *k,
                      const struct view_topic *old)
{
    const struct contract *before = old ? old->contract : NULL;
    tell_retention(p, k, before, NULL);
    tell_retention_of_webhooks(p, k, before);
    check_filters_of_webhooks(p, index, k->name);
    if (old && k->partitions > old->partitions_n &&
        (is_ordered(k) || has_ordered_webhook(p, k->name)))
        plan_impact(
            p, IMPACT_QUEUE_PARTITIONS, DOCUMENT_TOPIC, k->name, -1,
            "with %d partitions instead of %d, keys move to other partitions, so queues can "
            "deliver a new record before an unfinished one with its key; to keep the order, "
            "let the groups finish their records first",
            k->partitions, old->partitions_n);
    if (before && is_ordered(before) && !is_ordered(k))
        plan_impact(p, IMPACT_QUEUE_UNORDERED, DOCUMENT_TOPIC, k->name, -1,
                    "the contract no longer makes queues deliver the records of a key in order");
    if (before && contract_has_dead_letters(before) && !contract_has_dead_letters(k))
        plan_impact(p, IMPACT_QUEUE_DROPS, DOCUMENT_TOPIC, k->name, -1,
                    "share groups and HTTP queues will drop the records that they give up; "
                    "queue.dead_letters: keep preserves them as dead letters");
}
