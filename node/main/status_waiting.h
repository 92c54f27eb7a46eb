/* Topics that clients wait for because they have no contract. A connector in this state reports
 * that it is running and moves nothing, so the node's status lists them. */
#ifndef MAIN_STATUS_WAITING_H
#define MAIN_STATUS_WAITING_H

#include "base/json.h"
#include "broker/broker.h"

#include <pthread.h>

enum { WAITING_TOPICS_MAX = 64 };

struct waiting_topic {
    char topic[256], client_id[128], detail[512];
    int64_t first_ms, last_ms; /* 0: the entry is free */
};

struct waiting_topics {
    pthread_mutex_t lock;
    struct waiting_topic item[WAITING_TOPICS_MAX];
};

/* From any thread. Rejections of other kinds are ignored. */
void status_waiting_note(struct waiting_topics *list, const struct rejection *r);
/* The member "waiting_topics". The view may be NULL. */
void status_waiting_write(struct waiting_topics *list, const struct view *v, int64_t now_ms,
                          struct json_writer *w);

#endif
