/* A transactional producer for any server that speaks Kafka's protocol: one request at a time, each
 * repeated for as long as its error says so. */
#ifndef BENCH_TRANSACTIONS_H
#define BENCH_TRANSACTIONS_H

#include "bench_topic.h"
#include "kafka_client.h"

enum { LINKS_MAX = 16, PRODUCER_NAME_BYTES = 64 };

/* What the producers of one thread share. */
struct links {
    const char *bootstrap, *topic;
    const char *leaders; /* as bench_topic gives them */
    int wait_ms;         /* before a request is repeated */
    bool implicit;       /* KIP-890: Produce adds its partition, EndTxn raises the epoch */
    struct bytes batch;
    int32_t records; /* in it */
    uint64_t repeats;
    size_t n;
    char server[LINKS_MAX][BENCH_SERVER_BYTES];
    struct kafka_client *client[LINKS_MAX];
};

struct producer {
    char name[PRODUCER_NAME_BYTES];
    int32_t partition;
    size_t coordinator; /* index of its link */
    int64_t id;
    int16_t epoch;
    int32_t sequence;
};

int links_make_batch(struct links *l, int32_t records, size_t size_bytes, struct err *err);
/* They are opened again when they are needed, as soon as the server listens. */
void links_close(struct links *l);

int producer_init(struct links *l, struct producer *p, struct err *err);
/* Begins a transaction unless one is open, and writes the batch. */
int producer_write(struct links *l, struct producer *p, struct err *err);
int producer_commit(struct links *l, struct producer *p, struct err *err);

#endif
