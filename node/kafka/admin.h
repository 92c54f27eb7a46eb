/* Requests whose items are each settled at once or by the catalogue (admin.c). */
#ifndef KAFKA_ADMIN_H
#define KAFKA_ADMIN_H

#include "broker/catalogue_wait.h"

struct admin_item {
    bool settled;
    int16_t error;
    const char *message; /* in the row's arena, or NULL */
    struct slice name;   /* the handler's: of the topic meant; in the row's arena or frame */
    const char *kind;    /* of `name`, for the audit log, when it is no "Topic" */
    struct topic_id id;
};
struct admin_work {
    struct admin_item *item;
    uint32_t n;
    bool not_audited; /* it only validates, or the handler tells the audit log itself */
    void (*finish)(struct broker *b, struct request_row *row);
};
/* finish answers the row; called when every item is settled or the time is over. */
struct admin_work *admin_begin(struct request_row *row, uint32_t n,
                               void (*finish)(struct broker *b, struct request_row *row));
/* 0, or the error of each item of a request that names too many topics. */
int16_t admin_check_number(int32_t n, const char **message);
void admin_settle(struct request_row *row, uint32_t i, int16_t error, const char *message);
void admin_ask(struct broker *b, struct request_row *row, uint32_t i, struct request *r);
void admin_wait(struct broker *b, struct request_row *row, int32_t timeout_ms);
void admin_expire(struct broker *b, struct request_row *row);

#endif
