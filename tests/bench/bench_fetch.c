/* The mode fetch, and the consumers that follow the mode produce. */
#include "base/arena.h"
#include "base/mem.h"
#include "bench_load.h"
#include "bench_modes.h"
#include "kafka_client.h"
#include "wire/api.h"
#include "wire/header.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

enum { FETCH_VERSION = 11, FETCH_BYTES = 1 << 20, TIMEOUT_MS = 20000 };
enum { FOLLOW_WAIT_MS = 100, FOLLOW_LATE_SECS = 120 };

struct fetch {
    const struct bench *b;
    struct bytes *frames;
    int64_t *offsets; /* where each connection reads next */
    double bytes, records;
    struct arena arena;
    bool is_behind;          /* the last response had no records, but the log has more */
    bool follows;            /* waits at the end of the log instead of starting again */
    _Atomic uint64_t wanted; /* records; UINT64_MAX until the producers have finished */
    uint64_t last_ns;        /* when the last record arrived */
};

static bool next_fetch(void *ctx, int conn, uint8_t **frame, size_t *n)
{
    struct fetch *f = ctx;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request r = wire_fetch_request_default;
    if (f->follows && f->records >= (double)atomic_load(&f->wanted))
        return false;
    p.partition = conn % f->b->partitions;
    p.fetch_offset = f->offsets[conn];
    p.partition_max_bytes = FETCH_BYTES;
    t.topic = slice_str(f->b->topic);
    t.partitions = &p;
    t.partitions_n = 1;
    r.max_wait_ms = f->follows || f->is_behind ? FOLLOW_WAIT_MS : 0;
    r.min_bytes = f->follows || f->is_behind;
    r.max_bytes = FETCH_BYTES;
    r.topics = &t;
    r.topics_n = 1;
    bytes_clear(&f->frames[conn]);
    bench_add_frame(&f->frames[conn], WIRE_FETCH, FETCH_VERSION, &r);
    *frame = f->frames[conn].p;
    *n = f->frames[conn].n;
    return true;
}

static int answer_fetch(void *ctx, int conn, struct slice frame, struct err *err)
{
    struct fetch *f = ctx;
    struct slice body;
    int32_t id;
    void *response;
    arena_reset(&f->arena);
    int rv = wire_decode_response_header(frame, WIRE_FETCH, FETCH_VERSION, &id, &body, err);
    if (rv == 0)
        rv = wire_decode_response(WIRE_FETCH, FETCH_VERSION, body, &f->arena, &response, err);
    if (rv != 0)
        return rv;
    const struct wire_fetch_response *r = response;
    if (r->error_code != 0 || r->responses_n != 1 || r->responses[0].partitions_n != 1 ||
        r->responses[0].partitions[0].error_code != 0)
        return err_set(err, ERR_INVALID, "Fetch is refused");
    struct slice in = r->responses[0].partitions[0].records;
    struct wire_batch b;
    int batches = 0;
    for (; wire_batch_parse(in, &b, NULL) == 0; in = slice_of(in.p + b.bytes.n, in.n - b.bytes.n)) {
        f->offsets[conn] = wire_batch_last_offset(&b) + 1;
        f->bytes += (double)b.bytes.n;
        f->records += b.records_count;
        batches++;
    }
    if (batches > 0)
        f->last_ns = load_now_ns();
    f->is_behind = batches == 0 && f->offsets[conn] < r->responses[0].partitions[0].high_watermark;
    if (f->follows || f->is_behind) /* tiered records are being downloaded */
        return 0;
    if (batches == 0 && f->offsets[conn] == 0)
        return err_set(err, ERR_NOT_FOUND, "partition %d is empty: produce to it before",
                       conn % f->b->partitions);
    if (batches == 0)
        f->offsets[conn] = 0; /* the end: again from the start */
    return 0;
}

static struct load_plan fetch_init(struct fetch *f, const struct bench *b, int conns)
{
    f->b = b;
    f->frames = mem_zalloc((size_t)conns, sizeof(struct bytes));
    f->offsets = mem_zalloc((size_t)conns, sizeof(int64_t));
    arena_init(&f->arena, 0);
    return (struct load_plan){.bootstrap = b->bootstrap,
                              .conns = conns,
                              .inflight = 1,
                              .secs = b->secs,
                              .timeout_ms = TIMEOUT_MS,
                              .ctx = f,
                              .next = next_fetch,
                              .answer = answer_fetch};
}

static void fetch_free(struct fetch *f, int conns)
{
    for (int i = 0; i < conns; i++)
        bytes_free(&f->frames[i]);
    mem_free(f->frames);
    mem_free(f->offsets);
    arena_free(&f->arena);
}

int bench_fetch(struct bench *b, struct err *err)
{
    struct load_result r = {0};
    struct fetch f = {0};
    if (b->conns < 1)
        return err_set(err, ERR_INVALID, "at least one connection");
    struct load_plan plan = fetch_init(&f, b, b->conns);
    double cpu = load_cpu_secs(b->pids);
    int rv = load_run(&plan, &r, err);
    cpu = load_cpu_secs(b->pids) - cpu;
    if (rv == 0)
        printf("{\"mode\":\"fetch\",\"conns\":%d,\"records\":%.0f,\"secs\":%.3f,"
               "\"mb_per_s\":%.1f,\"server_cpu_s_per_gb\":%.3f}\n",
               b->conns, f.records, r.secs, f.bytes / r.secs / 1e6, cpu / (f.bytes / 1e9));
    fetch_free(&f, b->conns);
    load_result_free(&r);
    return rv;
}

struct bench_consumers {
    struct fetch fetch;
    struct load_plan plan;
    pthread_t thread;
    int rv;
    struct err err;
};

static void *consume(void *arg)
{
    struct bench_consumers *c = arg;
    struct load_result r = {0};
    c->rv = load_run(&c->plan, &r, &c->err);
    load_result_free(&r);
    return NULL;
}

static int find_end(const struct bench *b, const char *server, int partition, int64_t *offset,
                    struct err *err)
{
    struct kafka_client *c;
    int16_t code = 0;
    int64_t timestamp;
    int rv = kafka_connect(&c, server, TIMEOUT_MS, err);
    if (rv != 0)
        return rv;
    rv = kafka_list_offset(c, b->topic, partition, -1, &code, offset, &timestamp, err);
    kafka_close(c);
    return rv == 0 && code ? err_set(err, ERR_INVALID, "ListOffsets returns error %d", code) : rv;
}

int bench_consumers_start(struct bench_consumers **out, const struct bench *b, const char **servers,
                          struct err *err)
{
    struct bench_consumers *c = MEM_NEW(struct bench_consumers);
    int rv = 0;
    c->plan = fetch_init(&c->fetch, b, b->partitions);
    c->plan.servers = servers;
    c->plan.secs += FOLLOW_LATE_SECS;
    c->fetch.follows = true;
    atomic_init(&c->fetch.wanted, UINT64_MAX);
    for (int i = 0; i < b->partitions && rv == 0; i++)
        rv = find_end(b, servers[i], i, &c->fetch.offsets[i], err);
    if (rv == 0 && pthread_create(&c->thread, NULL, consume, c) != 0)
        rv = err_set(err, ERR_IO, "the consumers' thread cannot be started");
    if (rv != 0) {
        fetch_free(&c->fetch, b->partitions);
        mem_free(c);
        return rv;
    }
    *out = c;
    return 0;
}

int bench_consumers_end(struct bench_consumers *c, uint64_t records, double *later_secs,
                        struct err *err)
{
    uint64_t now = load_now_ns();
    atomic_store(&c->fetch.wanted, records);
    pthread_join(c->thread, NULL);
    int rv = c->rv ? err_set(err, c->rv, "%s", c->err.msg) : 0;
    if (rv == 0 && (uint64_t)c->fetch.records != records)
        rv = err_set(err, ERR_INVALID, "%lu records were produced and %.0f consumed", records,
                     c->fetch.records);
    *later_secs = c->fetch.last_ns > now ? (double)(c->fetch.last_ns - now) / 1e9 : 0;
    fetch_free(&c->fetch, c->plan.conns);
    mem_free(c);
    return rv;
}
