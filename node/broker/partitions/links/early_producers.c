#include "broker/partitions/links/early_producers.h"

#include <stdio.h>

/* Without an attempt for this long, the producers have gone. Clients back off for up to 5 s. */
enum { EARLY_PRODUCER_SILENCE_MS = 10000 };

static bool awaits_promotion(const struct topic_row *t)
{
    return t->view->link && t->view->link->status.state < LINK_PROMOTED;
}

static bool is_recent(const struct broker *b, const struct early_producers *e)
{
    return e->has_tried && b->now_ms - e->last_ms < EARLY_PRODUCER_SILENCE_MS;
}

static void keep_text(char *out, size_t size, struct slice text)
{
    (void)snprintf(out, size, "%.*s", (int)text.n, text.n ? (const char *)text.p : "");
}

bool early_producer_waits(const struct broker *b, struct topic_row *t, struct slice principal,
                          struct slice client_id)
{
    struct early_producers *e = &t->early;
    const struct view_document *d =
        awaits_promotion(t) ? view_document_by_name(b->view, DOCUMENT_LINK, t->view->link->link)
                            : NULL;
    if (!d || d->document->link.producers != LINK_PRODUCERS_WAIT)
        return false;
    if (!is_recent(b, e))
        e->first_ms = b->now_ms;
    e->has_tried = true;
    e->last_ms = b->now_ms;
    keep_text(e->principal, sizeof e->principal, principal);
    keep_text(e->client_id, sizeof e->client_id, client_id);
    return true;
}

void early_producers_list(const struct broker *b, struct arena *a, struct wire_append_response *out)
{
    const struct map *topics = &b->partitions.topics_by_id;
    out->waiting = arena_zalloc(a, topics->n + 1, sizeof *out->waiting);
    out->waiting_n = 0;
    for (struct map_iter it = {0}; map_next(topics, &it);) {
        const struct topic_row *t = it.value;
        if (is_recent(b, &t->early) && awaits_promotion(t))
            out->waiting[out->waiting_n++] = (struct wire_append_response_waiting){
                .topic = t->name,
                .principal = slice_str(t->early.principal),
                .client_id = slice_str(t->early.client_id),
                .waited_ms = t->early.last_ms - t->early.first_ms};
    }
}
