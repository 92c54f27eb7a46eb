/* Reports the recent operations of this node's clients. */
#include "admin/ask.h"

#include "access/seen.h"
#include "broker/broker.h"

int answer_seen(struct ask *a, struct broker *b, struct err *err)
{
    (void)err;
    access_seen_write_json(broker_seen(b), a->reply->body.n > 0, &a->reply->body);
    return 0;
}
