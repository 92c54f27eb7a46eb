/* Requests whose items each complete either immediately or through the catalogue (admin.c). */
#ifndef KAFKA_ADMIN_H
#define KAFKA_ADMIN_H

#include "broker/catalogue_wait.h"

struct admin_item {
    bool settled;
    int16_t error;
    const char *message; /* in the row's arena, or NULL */
    struct slice name;   /* topic, set by the handler; in the row's arena or frame */
    const char *kind;    /* kind of `name` for the audit log; NULL: "Topic" */
    struct topic_id id;
};
struct admin_work {
    struct admin_item *item;
    uint32_t n;
    bool not_audited; /* validate-only, or the handler does its own auditing */
    void (*finish)(struct broker *b, struct request_row *row);
};
/* `finish` sends the response. It is called when all items are complete or on timeout. */
struct admin_work *admin_begin(struct request_row *row, uint32_t n,
                               void (*finish)(struct broker *b, struct request_row *row));
/* Returns 0, or the error to give every item if the request names too many topics. */
int16_t admin_check_number(int32_t n, const char **message);
void admin_settle(struct request_row *row, uint32_t i, int16_t error, const char *message);
void admin_ask(struct broker *b, struct request_row *row, uint32_t i, struct request *r);
void admin_wait(struct broker *b, struct request_row *row, int32_t timeout_ms);
void admin_expire(struct broker *b, struct request_row *row);

#endif
