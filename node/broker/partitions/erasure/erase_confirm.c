#include "broker/catalogue_wait.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/tier/call.h"

#include "base/minmax.h"

enum { CONFIRM_AGAIN_MS = 100 };

struct erase_confirmations {
    struct part_confirmation {
        int64_t sequence;
        bool is_known;  /* erase_confirm was called for the part */
        bool is_sent;   /* a request is with the catalogue */
        int64_t unsure; /* the highest sequence sent since the last success; it may take effect */
        int64_t again_ms;
    } part[ERASURE_PARTS];
};

struct erase_confirmations *erase_confirmations_new(void)
{
    return MEM_NEW(struct erase_confirmations);
}

void erase_confirm(struct broker *b, enum erasure_part part, int64_t sequence)
{
    ASSERT(part < ERASURE_PARTS && sequence >= 0);
    b->partitions.confirmations->part[part].sequence = sequence;
    b->partitions.confirmations->part[part].is_known = true;
}

bool erase_may_be_confirmed(const struct broker *b, enum erasure_part part, int64_t sequence)
{
    return b->partitions.confirmations->part[part].unsure >= sequence ||
           view_erasure_confirmed(b->view, b->config.node_id, part) >= sequence;
}

static bool confirmation_is_due(const struct broker *b, enum erasure_part part)
{
    const struct part_confirmation *c = &b->partitions.confirmations->part[part];
    if (!c->is_known || c->is_sent || b->config.borrowed)
        return false;

    /* A view without this run's registration may be older than the disk. */
    if (!b->partitions.registered || c->sequence > view_erasure_sequence(b->view))
        return false;

    /* Even a value that the view shows is sent again if a higher one may still take effect. */
    int64_t shown = view_erasure_confirmed(b->view, b->config.node_id, part);
    if (c->sequence == shown && c->unsure <= c->sequence)
        return false;

    /* The leaders of tiered partitions rely on a confirmation of logs to mean that no old upload
     * from this node is under way. A withdrawal does not wait. */
    if (part == ERASURE_LOGS && c->sequence > shown)
        return !tier_has_stray_uploads(b);
    return true;
}

static void confirmation_answered(struct broker *b, struct request_row *row, uint32_t part,
                                  const struct result *r)
{
    (void)row;
    struct part_confirmation *c = &b->partitions.confirmations->part[part];
    c->is_sent = false;
    if (!catalogue_error(r))
        c->unsure = 0;
    c->again_ms = b->now_ms + CONFIRM_AGAIN_MS;
}

void erase_confirm_step(struct broker *b)
{
    for (enum erasure_part part = 0; part < ERASURE_PARTS; part++) {
        struct part_confirmation *c = &b->partitions.confirmations->part[part];
        if (!confirmation_is_due(b, part) || b->now_ms < c->again_ms)
            continue;
        struct request *r = request_new(REQUEST_ERASURE_CONFIRM);
        r->erasure = (struct request_erasure){.sequence = c->sequence,
                                              .node_id = b->config.node_id,
                                              .broker_epoch = b->broker_epoch,
                                              .part = part};
        c->unsure = max_i64(c->unsure, c->sequence);
        c->is_sent = catalogue_ask(b, r, NULL, part, confirmation_answered);
        c->again_ms = b->now_ms + CONFIRM_AGAIN_MS;
    }
}

int64_t erase_confirm_deadline_ms(const struct broker *b)
{
    int64_t least = INT64_MAX;
    for (enum erasure_part part = 0; part < ERASURE_PARTS; part++)
        if (confirmation_is_due(b, part))
            least = earlier_ms(least, b->partitions.confirmations->part[part].again_ms);
    return least;
}
