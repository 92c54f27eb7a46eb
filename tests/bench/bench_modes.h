/* What bench_node can do; each function prints one JSON line. */
#ifndef BENCH_MODES_H
#define BENCH_MODES_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"

#include <stdbool.h>
#include <stdint.h>

struct bench {
    const char *bootstrap, *topic, *value_file, *dir, *pids;
    int conns, inflight, batch, size, acks, partitions, replicas, records, idempotent, group,
        consume;
    double secs, rate;
    char **command;
};

int bench_produce(struct bench *b, struct err *err);
int bench_latency(struct bench *b, struct err *err);
int bench_fetch(struct bench *b, struct err *err);
int bench_signed(struct bench *b, struct err *err);
int bench_contract(struct bench *b, struct err *err);
int bench_start(struct bench *b, struct err *err);

/* A thread with one connection for each partition, which reads from the present end of the log.
 * servers[i] is the leader of partition i. */
struct bench_consumers;
int bench_consumers_start(struct bench_consumers **out, const struct bench *b, const char **servers,
                          struct err *err);
/* Waits until they have read so many records, which took *later_secs more, and frees them. */
int bench_consumers_end(struct bench_consumers *c, uint64_t records, double *later_secs,
                        struct err *err);

void bench_add_frame(struct bytes *out, int16_t api, int16_t version, const void *request);
/* Shared by the modes. A Produce request's whole frame with this batch. */
void bench_produce_frame(struct bytes *out, const char *topic, int partition, int acks,
                         struct slice batch);
/* What a Produce answer says; an error of the partition becomes *err. */
int bench_produce_answer(struct slice frame, struct err *err);

#endif
