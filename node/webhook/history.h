/* A webhook's last attempts and its counters, for its status. */
#ifndef WEBHOOK_HISTORY_H
#define WEBHOOK_HISTORY_H

#include "webhook/endpoint.h"
#include "webhook/message.h"

enum { HISTORY_ATTEMPTS = 20, ATTEMPT_ERROR_SIZE = 200 };

struct attempt {
    int64_t time_ms, duration_ms;
    char id[WEBHOOK_ID_SIZE];
    int32_t partition; /* with offset and number: of the first record */
    int64_t offset;
    int number, records, status;
    enum attempt_outcome outcome;
    char error[ATTEMPT_ERROR_SIZE];
};

struct attempt_ring {
    struct attempt item[HISTORY_ATTEMPTS];
    uint64_t n; /* ever added */
};

/* Zero-initialize it. */
struct webhook_history {
    struct attempt_ring attempts, failures;
    int64_t delivered, filtered; /* records */
    bool is_failing;             /* an attempt has failed, and none has succeeded since */
};

void webhook_history_add(struct webhook_history *h, const struct attempt *a);
const char *webhook_history_last_error(const struct webhook_history *h); /* NULL: none */
/* Writes members of an open object. */
void webhook_history_write(const struct webhook_history *h, struct json_writer *w);

#endif
