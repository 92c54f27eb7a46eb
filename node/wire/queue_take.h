/* The constants of QueueTake (def/share_records.def). Their values are part of the protocol. */
#ifndef WIRE_QUEUE_TAKE_H
#define WIRE_QUEUE_TAKE_H

/* The special values of `start`; any other is a time in milliseconds since 1970. */
enum { TAKE_FROM_LATEST = -1, TAKE_FROM_EARLIEST = -2, TAKE_FROM_SETTING = -3 };

/* The gateway's own name, under which only webhooks take. A `start` that is a time is then the time
 * of the webhook's last change. */
#define TAKE_WEBHOOK_PRINCIPAL "writ-http"

/* The reason with which a webhook accepts a record that it has not sent. */
#define TAKE_FILTERED_REASON "the webhook's filter no longer selects the record"

#endif
