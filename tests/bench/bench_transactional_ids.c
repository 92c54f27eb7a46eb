/* What the transactional IDs of a Flink job cost one coordinator, without sockets or a disk: the
 * memory for each ID, and the longest single step of loading, rewriting and expiry. Every ID
 * commits one transaction. The default is a week of 24 subtasks with a checkpoint every 10 s, which
 * a cluster spreads over 16 coordinators. Times are those of the processor.
 *
 *   bench_transactional_ids [IDS [PREFIX]]
 *
 * Target: about 100 bytes for each ID, including its name. */
#include "base/check.h"
#include "txn/coordinator.h"
#include "usage/share.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { SUBTASKS = 24, CHECKPOINT_MS = 10000, WEEK_IDS = 1451520, STEP_RECORDS = 500 };

struct bench {
    struct txn_coordinator *c, *copy; /* the copy loads what is written, if it exists */
    struct txn_coordinator_config config;
    struct txn_out out;
    struct txn_time now;
    uint64_t written;
};

struct timing {
    double total_ms, longest_ms;
};

static double cpu_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void timing_add(struct timing *t, double began_ms)
{
    double ms = cpu_ms() - began_ms;
    t->total_ms += ms;
    t->longest_ms = ms > t->longest_ms ? ms : t->longest_ms;
}

static double resident_bytes(void)
{
    char line[128] = "", *rest;
    FILE *f = fopen("/proc/self/statm", "re");
    ASSERT(f && fgets(line, sizeof line, f));
    (void)fclose(f);
    (void)strtol(line, &rest, 10);
    return (double)strtol(rest, NULL, 10) * (double)sysconf(_SC_PAGESIZE);
}

static uint64_t put(void *arg, struct slice id, struct slice value, struct holder *holder)
{
    struct bench *b = arg;
    if (b->copy)
        txn_coordinator_load(b->copy, id, value, holder->name, b->now);
    return ++b->written;
}

static bool has_room(void *arg, struct holder *holder, size_t more_bytes)
{
    (void)arg, (void)holder, (void)more_bytes;
    return true;
}

/* The partition counts as deleted, so that no marker has to be confirmed. */
static int32_t leader_epoch(void *arg, const uint8_t topic[16], int32_t partition)
{
    (void)arg, (void)topic, (void)partition;
    return -1;
}

static void store(struct bench *b)
{
    txn_coordinator_stored(b->c, b->written, b->now);
    txn_out_clear(&b->out);
}

static void commit_one(struct bench *b, struct holder *holder, struct slice id, int64_t number)
{
    struct txn_call call = {.connection = (uint64_t)number,
                            .id = id,
                            .producer_id = -1,
                            .epoch = -1,
                            .holder = holder,
                            .now = b->now};
    struct txn_init init = {.timeout_ms = 900000, .unused_id = number};
    txn_init(b->c, &call, &init);
    store(b);
    call.producer_id = init.producer_id;
    call.epoch = init.epoch;
    txn_add(b->c, &call, &(struct txn_partition){0}, 1);
    store(b);
    txn_end(b->c, &call, true);
    store(b);
    ASSERT(txn_end(b->c, &call, true) == 0);
}

static void pass_time(struct bench *b, int64_t ms, struct timing *t)
{
    int64_t until_ms = b->now.now_ms + ms;
    for (int64_t at_ms = 0; at_ms < until_ms; store(b)) {
        at_ms = txn_coordinator_deadline_ms(b->c);
        at_ms = at_ms < until_ms ? at_ms : until_ms;
        b->now.day_ms += at_ms - b->now.now_ms;
        b->now.now_ms = at_ms;
        double began_ms = cpu_ms();
        txn_coordinator_tick(b->c, b->now);
        timing_add(t, began_ms);
    }
}

static void rewrite(struct bench *b, const char *title)
{
    struct timing t = {0};
    for (bool first = true, has_more = true; has_more;) {
        double began_ms = cpu_ms();
        for (int i = 0; i < STEP_RECORDS && has_more; i++, first = false)
            has_more = txn_coordinator_repeat(b->c, first);
        timing_add(&t, began_ms);
    }
    printf("%s: %.0f ms, at most %.2f ms for %d records\n", title, t.total_ms, t.longest_ms,
           STEP_RECORDS);
}

int main(int argc, char **argv)
{
    long n = argc > 1 ? strtol(argv[1], NULL, 10) : WEEK_IDS;
    const char *prefix = argc > 2 ? argv[2] : "ads-clickstream-enrichment-kafka-sink";
    struct account *account = account_new(1, NULL, NULL);
    struct holder *holder = account_holder(account, SLICE_LIT("ads-flink"));
    struct bench b = {.now = {INT64_C(30) * 86400000, INT64_C(1800000000000)}};
    b.config = (struct txn_coordinator_config){.timeout_max_ms = 900000,
                                               .out = &b.out,
                                               .account = account,
                                               .memory = share_new(account, "memory", INT64_MAX),
                                               .arg = &b,
                                               .put = put,
                                               .has_room = has_room,
                                               .leader_epoch = leader_epoch};
    b.c = txn_coordinator_new(&b.config);
    struct timing serving = {0}, expiry = {0};
    double before = resident_bytes(), name_bytes = 0;
    for (long i = 0; i < n; i++) {
        char name[1024];
        (void)snprintf(name, sizeof name, "%.900s-%ld-%ld", prefix, i % SUBTASKS, i / SUBTASKS);
        name_bytes += (double)slice_str(name).n;
        commit_one(&b, holder, slice_str(name), i + 1);
        if (i % SUBTASKS == SUBTASKS - 1 || i == n - 1)
            pass_time(&b, CHECKPOINT_MS - 1, &serving);
    }
    double ids = (double)holder->used[USAGE_TRANSACTIONAL_IDS];
    printf("%.0f IDs with names of %.1f bytes: %.1f bytes each are counted, %.1f are resident\n",
           ids, name_bytes / (double)n, (double)share_used(b.config.memory) / ids,
           (resident_bytes() - before) / ids);
    rewrite(&b, "rewriting");
    b.copy = txn_coordinator_new(&b.config);
    rewrite(&b, "rewriting and loading");
    double began_ms = cpu_ms();
    txn_coordinator_free(b.copy);
    b.copy = NULL;
    printf("resigning: %.2f ms\n", cpu_ms() - began_ms);
    b.now.now_ms += TXN_EXPIRY_DEFAULT_MS;
    txn_coordinator_tick(b.c, b.now);
    pass_time(&b, 3600000, &expiry);
    printf("expiry of all: %.0f ms, at most %.2f ms in one step; %lld are left\n", expiry.total_ms,
           expiry.longest_ms, (long long)holder->used[USAGE_TRANSACTIONAL_IDS]);
    return 0;
}
