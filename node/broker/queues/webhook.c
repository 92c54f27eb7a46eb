/* What the state of a webhook means for its queues. */
#include "broker/queues/led_queue.h"
#include "catalogue/groups/view_groups.h"
#include "policy/webhooks/webhook_group.h"
#include "queue/retry.h"

enum { RESUME_POLL_MS = 2000 };

bool led_queue_is_abandoned(const struct broker *b, const struct led_queue *q)
{
    /* An operator's request may have opened it after the webhook had gone. */
    return (q->had_webhook || (q->settings.must_exist && webhook_name_of_group(q->name.group).n)) &&
           !view_group_webhook(b->view, q->name.group, q->name.topic);
}

void led_queue_follow_webhook(const struct broker *b, struct led_queue *q)
{
    if (!view_group_webhook(b->view, q->name.group, q->name.topic))
        return;
    q->had_webhook = true;
    q->notified |= queue_resume(q->core, view_group_resumed_ms(b->view, q->name.group));
    if (queue_stats(q->core).waiting > 0)
        led_queue_wake_in(b, q, RESUME_POLL_MS);
}
