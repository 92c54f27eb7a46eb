#include "broker/erasure_parts.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/tier/steps.h"

enum { LOOK_SOON_MS = 20, LOOK_AGAIN_MS = 1000 };

void broker_confirm_erasure(struct broker *b, enum erasure_part part, int64_t sequence)
{
    erase_confirm(b, part, sequence);
}

static void stores_look(struct broker *b, struct broker_timer *timer)
{
    int64_t tier = tier_erase_progress(b);
    erase_confirm(b, ERASURE_TIER, tier);
    erase_confirm(b, ERASURE_ATTACHMENTS, object_erase_progress(b));
    if (tier < view_erasure_sequence(b->view)) /* a leader's search for its root may end */
        broker_timer_set(b, timer, LOOK_AGAIN_MS);
}

/* Views that come in quick succession share one look. */
void erase_stores_view_moved(struct broker *b)
{
    struct broker_timer *timer = &b->partitions.stores_look;
    if (view_erasure_sequence(b->view) == 0)
        return;
    timer->fire = stores_look;
    if (!broker_timer_is_set(timer) || timer->due.at_ms > b->now_ms + LOOK_SOON_MS)
        broker_timer_set(b, timer, LOOK_SOON_MS);
}
