/* Transactions against any server that speaks Kafka's protocol; it prints JSON lines.
 *
 *   commit HOST:PORT TOPIC PARTITIONS REPLICAS PRODUCERS SECS WAIT_MS classic|implicit [PIDS]
 *          Each producer commits one transaction after the other: 100 records of 100 B to one
 *          partition. A request that is told to come again does so after WAIT_MS. `implicit` is
 *          the protocol of KIP-890.
 *   hold   HOST:PORT TOPIC PARTITIONS REPLICAS IDS OPEN
 *          IDS transactional ids write a record each; OPEN of them do not commit. Then it prints
 *          a line and waits for one. From then on those write once more, and commit. */
#include "bench_transactions.h"

#include "base/mem.h"
#include "bench_load.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { RECORDS = 100, RECORD_BYTES = 100, THREADS_MAX = 1024 };
enum { HOLD_THREADS = 96, HOLD_WAIT_MS = 20 };

struct worker {
    pthread_t thread;
    int (*job)(struct worker *w);
    struct links links;
    struct producer *producer;
    size_t producers_n, open_n; /* the first ones stay open */
    uint64_t until_ns, first_ns;
    uint32_t *took_us;
    size_t took_n, took_cap;
    struct err err;
    int rv;
};

struct crew {
    struct worker *worker;
    size_t n;
    char *leaders;
};

static int number(const char *word)
{
    return (int)strtol(word, NULL, 10);
}

static void *work(void *arg)
{
    struct worker *w = arg;
    w->rv = w->job(w);
    return NULL;
}

static int crew_run(struct crew *c, int (*job)(struct worker *w), struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < c->n; i++) {
        c->worker[i].job = job;
        if (pthread_create(&c->worker[i].thread, NULL, work, &c->worker[i]) != 0)
            abort();
    }
    for (size_t i = 0; i < c->n; i++) {
        pthread_join(c->worker[i].thread, NULL);
        if (c->worker[i].rv != 0) {
            rv = c->worker[i].rv;
            *err = c->worker[i].err;
        }
    }
    return rv;
}

static size_t share(size_t all, size_t i, size_t n)
{
    return all / n + (i < all % n);
}

/* c->n threads with `ids` producers among them, whose names no run before has used. */
static int crew_make(struct crew *c, char **words, size_t ids, int32_t records, struct err *err)
{
    struct bench b = {.bootstrap = words[0],
                      .topic = words[1],
                      .partitions = number(words[2]),
                      .replicas = number(words[3])};
    if (c->n < 1 || c->n > THREADS_MAX || ids < c->n || b.partitions < 1)
        return err_set(err, ERR_INVALID, "too few or too many producers or partitions");
    unsigned long long run = load_now_ns() / 1000000;
    int rv = bench_topic(&b, &c->leaders, err);
    c->worker = mem_zalloc(c->n, sizeof(*c->worker));
    for (size_t i = 0, made = 0; i < c->n && rv == 0; i++) {
        struct worker *w = &c->worker[i];
        w->links = (struct links){.bootstrap = b.bootstrap,
                                  .topic = b.topic,
                                  .leaders = c->leaders,
                                  .wait_ms = HOLD_WAIT_MS};
        w->producers_n = share(ids, i, c->n);
        w->producer = mem_zalloc(w->producers_n, sizeof(*w->producer));
        for (size_t k = 0; k < w->producers_n; k++, made++) {
            snprintf(w->producer[k].name, PRODUCER_NAME_BYTES, "bench-%llu-%zu", run, made);
            w->producer[k].partition = (int32_t)((i + k) % (size_t)b.partitions);
        }
        rv = links_make_batch(&w->links, records, RECORD_BYTES, err);
    }
    return rv;
}

static void crew_free(struct crew *c)
{
    for (size_t i = 0; c->worker && i < c->n; i++) {
        links_close(&c->worker[i].links);
        bytes_free(&c->worker[i].links.batch);
        mem_free(c->worker[i].producer);
        mem_free(c->worker[i].took_us);
    }
    mem_free(c->worker);
    mem_free(c->leaders);
}

static int transact(struct worker *w, struct producer *p)
{
    int rv = producer_write(&w->links, p, &w->err);
    return rv != 0 ? rv : producer_commit(&w->links, p, &w->err);
}

static int job_begin(struct worker *w)
{
    int rv = producer_init(&w->links, w->producer, &w->err);
    return rv != 0 ? rv : transact(w, w->producer);
}

static int job_commit(struct worker *w)
{
    int rv = 0;
    w->links.repeats = 0;
    for (uint64_t began = load_now_ns(); began < w->until_ns && rv == 0;) {
        rv = transact(w, w->producer);
        uint64_t now = load_now_ns();
        MEM_ROOM(w->took_us, w->took_n, w->took_cap, 1024);
        w->took_us[w->took_n++] = (uint32_t)((now - began) / 1000);
        began = now;
    }
    return rv;
}

static int by_size(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void tell_commits(const struct crew *c, double secs, double cpu_secs)
{
    struct load_result r = {0};
    unsigned long long repeats = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct worker *w = &c->worker[i];
        r.latency_us = mem_realloc(r.latency_us, (r.answers + w->took_n + 1) * sizeof(uint32_t));
        for (size_t k = 0; k < w->took_n; k++)
            r.latency_us[r.answers++] = w->took_us[k];
        repeats += w->links.repeats;
    }
    if (r.answers > 0)
        qsort(r.latency_us, r.answers, sizeof(uint32_t), by_size);
    printf("{\"producers\":%zu,\"transactions\":%llu,\"per_s\":%.1f,\"p50_ms\":%.2f,"
           "\"p99_ms\":%.2f,\"repeats\":%llu,\"server_cpu_ms_each\":%.3f}\n",
           c->n, (unsigned long long)r.answers, (double)r.answers / secs,
           load_percentile_ms(&r, 0.5), load_percentile_ms(&r, 0.99), repeats,
           cpu_secs * 1000 / (double)(r.answers + !r.answers));
    load_result_free(&r);
}

static int mode_commit(struct crew *c, char **words, struct err *err)
{
    c->n = (size_t)number(words[4]);
    int rv = crew_make(c, words, c->n, RECORDS, err);
    for (size_t i = 0; i < c->n && rv == 0; i++) {
        c->worker[i].links.wait_ms = number(words[6]);
        c->worker[i].links.implicit = strcmp(words[7], "implicit") == 0;
    }
    if (rv != 0 || (rv = crew_run(c, job_begin, err)) != 0)
        return rv;
    double cpu_secs = load_cpu_secs(words[8]);
    uint64_t began = load_now_ns();
    for (size_t i = 0; i < c->n; i++)
        c->worker[i].until_ns = began + (uint64_t)(strtod(words[5], NULL) * 1e9);
    rv = crew_run(c, job_commit, err);
    if (rv == 0)
        tell_commits(c, (double)(load_now_ns() - began) / 1e9, load_cpu_secs(words[8]) - cpu_secs);
    return rv;
}

static int job_fill(struct worker *w)
{
    int rv = 0;
    for (size_t i = 0; i < w->producers_n && rv == 0; i++) {
        struct producer *p = &w->producer[i];
        rv = producer_init(&w->links, p, &w->err);
        if (rv == 0)
            rv = i < w->open_n ? producer_write(&w->links, p, &w->err) : transact(w, p);
    }
    links_close(&w->links);
    return rv;
}

static int job_finish(struct worker *w)
{
    int rv = 0;
    for (size_t i = 0; i < w->open_n && rv == 0; i++) {
        rv = transact(w, &w->producer[i]);
        if (i == 0)
            w->first_ns = load_now_ns();
    }
    return rv;
}

static int mode_hold(struct crew *c, char **words, struct err *err)
{
    char line[16];
    c->n = HOLD_THREADS;
    int ids = number(words[4]), open = number(words[5]);
    if (open < HOLD_THREADS || open > ids)
        return err_set(err, ERR_INVALID, "OPEN is between %d and IDS", HOLD_THREADS);
    int rv = crew_make(c, words, (size_t)ids, 1, err);
    for (size_t i = 0; i < c->n && rv == 0; i++)
        c->worker[i].open_n = share((size_t)open, i, c->n);
    uint64_t began = load_now_ns(), served = 0;
    if (rv != 0 || (rv = crew_run(c, job_fill, err)) != 0)
        return rv;
    printf("{\"ids\":%d,\"open\":%d,\"secs\":%.1f}\n", ids, open,
           (double)(load_now_ns() - began) / 1e9);
    if (fflush(stdout) != 0 || !fgets(line, sizeof(line), stdin))
        return 0;
    began = load_now_ns();
    rv = crew_run(c, job_finish, err);
    for (size_t i = 0; i < c->n; i++)
        served = c->worker[i].first_ns > served ? c->worker[i].first_ns : served;
    if (rv == 0)
        printf("{\"clients\":%zu,\"each_served_ms\":%.0f,\"all_committed_ms\":%.0f}\n", c->n,
               (double)(served - began) / 1e6, (double)(load_now_ns() - began) / 1e6);
    return rv;
}

int main(int argc, char **argv)
{
    struct crew c = {0};
    struct err err = {0};
    int rv = 0;
    if (argc >= 10 && strcmp(argv[1], "commit") == 0)
        rv = mode_commit(&c, argv + 2, &err);
    else if (argc == 8 && strcmp(argv[1], "hold") == 0)
        rv = mode_hold(&c, argv + 2, &err);
    else
        rv = err_set(&err, ERR_INVALID, "see the head of tests/bench/bench_transactions.c");
    if (rv != 0)
        fprintf(stderr, "bench_transactions: %s\n", err.msg);
    crew_free(&c);
    return rv != 0;
}
