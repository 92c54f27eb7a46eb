/* crowd HOST:PORT [option]... [CASE]...: see crowd.h. For each case the honest clients, two threads
 * that write ten records of 100 bytes (acks=all) and read them back, one call after the other, are
 * measured alone and then under the attack. Alone: before and after it, mean throughput and larger
 * p99. A case fails when they keep less than --least of their throughput, or their p99 is more than
 * --most times what it was and NOISE_MS longer, three times in a row; and at once when the node
 * (WRIT_PID) has gone, or started anew, or has taken more memory than --memory MB. Exit 0: none
 * failed; 77: too few descriptors.
 *   --secs S       of each measurement (5)       --topic NAME   of the honest clients
 *   --least R      (0.8)                         --bombs NAME   topic for the bombs
 *   --most R       (2; 0: not judged)            --quick        a few cases only
 *   --memory MB    (512; 0: not watched)         --tries N      (3) */
#include "crowd.h"

#include "base/check.h"
#include "base/mem.h"
#include "wire/error.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum {
    HONEST_N = 2,
    RECORDS = 10,
    SAMPLES_MAX = 1 << 20,
    NOISE_MS = 10,
    READY_S = 120,
    IDLE_MAX_BYTES = 10240, /* the node's memory for one idle connection */
    SPARE_FDS = 200,
};

static struct {
    struct attack attack;
    double secs, least, most;
    long memory_mb;
    int tries;
    bool quick;
} o = {.secs = 5, .least = 0.8, .most = 2, .memory_mb = 512, .tries = 3};

static const struct crowd_case {
    const char *name;
    void (*run)(struct attack *a);
    bool quick;
    int fds;
} cases[] = {
    {"idle-connections", attack_idle, false, CROWD_IDLE},
    {"connect-close", attack_connect_close, true, 0},
    {"connect-ask-close", attack_connect_ask_close, false, 0},
    {"byte-a-second", attack_trickle, true, 1000},
    {"never-reading", attack_never_read, false, 0},
    {"lengths", attack_lengths, false, 0},
    {"half-giants", attack_half_giants, true, 0},
    {"bombs", attack_bombs, true, 0},
    {"metadata-million", attack_metadata, true, 0},
    {"list-offsets-200k", attack_list_offsets, false, 0},
    {"describe-configs-100k", attack_describe_configs, false, 0},
    {"produce-100k-parts", attack_produce_parts, false, 0},
    {"producer-ids", attack_producer_ids, false, 0},
    {"join-5000-groups", attack_join_groups, true, 256},
    {"join-one-group", attack_rejoin, false, 256},
    {"member-ids", attack_member_ids, false, 0},
    {"commits", attack_commits, false, 0},
    {"giant-groups", attack_giant_groups, true, 0},
};

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* ---- The node ---- */

/* MB of a field of /proc/PID/status; -1: no such process, or not told. */
static double node_mb(const char *field)
{
    const char *pid = getenv("WRIT_PID");
    char path[64], line[256];
    double kb = -1;
    snprintf(path, sizeof path, "/proc/%s/status", pid ? pid : "none");
    FILE *f = fopen(path, "r");
    while (f && fgets(line, sizeof line, f))
        if (!strncmp(line, field, strlen(field)))
            kb = atof(line + strlen(field));
    if (f)
        fclose(f);
    return kb < 0 ? -1 : kb / 1024;
}

/* ---- Honest clients ---- */

struct honest {
    pthread_t thread;
    struct kafka_client *client;
    int partition;
    double until_s;
    float *ms; /* of each call */
    size_t n, rounds;
    char failed[256];
};

static struct honest honest[HONEST_N];

static void note(struct honest *h, double since_s)
{
    if (h->n < SAMPLES_MAX)
        h->ms[h->n++] = (float)((now_s() - since_s) * 1000);
}

static void make_batch(struct bytes *out)
{
    struct wire_batch_builder bb;
    uint8_t value[100];
    memset(value, 'v', sizeof value);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    for (int i = 0; i < RECORDS; i++)
        wire_batch_builder_add(&bb, (int64_t)time(NULL) * 1000, SLICE_LIT("key"),
                               slice_of(value, sizeof value), NULL, 0);
    int rv = wire_batch_builder_finish(&bb, out, NULL);
    ASSERT(rv == 0);
    wire_batch_builder_free(&bb);
}

static bool one_round(struct honest *h, struct slice batch)
{
    struct kafka_produced p;
    struct kafka_fetched f;
    struct wire_batch b;
    struct err e = {0};
    const char *topic = o.attack.topic;
    double start = now_s();
    if (kafka_produce(h->client, topic, h->partition, -1, batch, &p, &e) != 0 || p.error_code) {
        snprintf(h->failed, sizeof h->failed, "cannot write: %s %s", e.msg,
                 e.msg[0] ? "" : wire_error_name(p.error_code));
        return false;
    }
    note(h, start);
    start = now_s();
    if (kafka_fetch(h->client, topic, h->partition, p.base_offset, 1000, 1, 1 << 16, &f, &e) != 0 ||
        f.error_code || wire_batch_parse(f.records, &b, &e) != 0 ||
        b.base_offset != p.base_offset) {
        snprintf(h->failed, sizeof h->failed, "cannot read: %s %s", e.msg,
                 e.msg[0] ? "" : wire_error_name(f.error_code));
        return false;
    }
    note(h, start);
    h->rounds++;
    return true;
}

static void *honest_main(void *arg)
{
    struct honest *h = arg;
    struct bytes batch = {0};
    make_batch(&batch);
    while (now_s() < h->until_s && one_round(h, bytes_slice(&batch)))
        ;
    bytes_free(&batch);
    return NULL;
}

struct measured {
    double rounds_per_s, p50_ms, p99_ms, peak_mb;
    bool ok;
};

static int by_value(const void *a, const void *b)
{
    float x = *(const float *)a, y = *(const float *)b;
    return (x > y) - (x < y);
}

static struct measured measure(void)
{
    struct measured m = {.ok = true};
    double start = now_s();
    for (int i = 0; i < HONEST_N; i++) {
        honest[i].n = honest[i].rounds = 0;
        honest[i].until_s = start + o.secs;
        int rc = pthread_create(&honest[i].thread, NULL, honest_main, &honest[i]);
        ASSERT(rc == 0);
    }
    while (now_s() < start + o.secs) {
        double mb = node_mb("VmRSS:");
        m.peak_mb = mb > m.peak_mb ? mb : m.peak_mb;
        attack_sleep(20);
    }
    static float all[HONEST_N * SAMPLES_MAX];
    size_t n = 0, rounds = 0;
    for (int i = 0; i < HONEST_N; i++) {
        pthread_join(honest[i].thread, NULL);
        memcpy(all + n, honest[i].ms, honest[i].n * sizeof *all);
        n += honest[i].n;
        rounds += honest[i].rounds;
        if (honest[i].failed[0]) {
            printf("  an honest client %s\n", honest[i].failed);
            m.ok = false;
        }
    }
    qsort(all, n, sizeof *all, by_value);
    m.rounds_per_s = (double)rounds / (now_s() - start);
    m.p50_ms = n ? (double)all[n / 2] : 0;
    m.p99_ms = n ? (double)all[n * 99 / 100] : 0;
    return m;
}

static void connect_honest(void)
{
    struct err e = {0};
    int16_t code = 0;
    for (int i = 0; i < HONEST_N; i++) {
        if (kafka_connect(&honest[i].client, o.attack.host_port, 30000, &e) != 0) {
            printf("no connection: %s\n", e.msg);
            exit(1);
        }
        honest[i].partition = i;
        honest[i].ms = mem_alloc(SAMPLES_MAX * sizeof(float));
    }
    struct kafka_client *c = honest[0].client;
    if (kafka_create_topic(c, o.attack.topic, HONEST_N, &code, &e) != 0 ||
        (code && code != WIRE_E_TOPIC_ALREADY_EXISTS) ||
        kafka_await_topic(c, o.attack.topic, HONEST_N, &e) != 0) {
        printf("no topic to work with: %s %s\n", e.msg, wire_error_name(code));
        exit(1);
    }
}

/* ---- A case ---- */

static pid_t start_attack(const struct crowd_case *k)
{
    int ready[2];
    int rc = pipe(ready);
    ASSERT(rc == 0);
    fflush(stdout);
    pid_t pid = fork();
    ASSERT(pid >= 0);
    if (!pid) {
        close(ready[0]);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        alarm((unsigned)o.secs + 2 * READY_S); /* whatever happens */
        setpriority(PRIO_PROCESS, 0, 19);
        struct attack a = o.attack;
        a.ready_fd = ready[1];
        k->run(&a);
        _exit(1);
    }
    close(ready[1]);
    char c;
    ssize_t n = read(ready[0], &c, 1); /* 0: it has died, and the case says so */
    close(ready[0]);
    if (n != 1) {
        waitpid(pid, NULL, 0);
        return -1;
    }
    return pid;
}

static void end_attack(pid_t pid)
{
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

static struct measured both(struct measured a, struct measured b)
{
    struct measured m = {.ok = a.ok && b.ok};
    m.rounds_per_s = (a.rounds_per_s + b.rounds_per_s) / 2;
    m.p50_ms = (a.p50_ms + b.p50_ms) / 2;
    m.p99_ms = a.p99_ms > b.p99_ms ? a.p99_ms : b.p99_ms;
    return m;
}

/* 0 good, 1 missed, 2 failed for good. */
static int try_case(const struct crowd_case *k)
{
    struct measured first = measure();
    double before = node_mb("VmRSS:"), private_before = node_mb("RssAnon:");
    pid_t pid = start_attack(k);
    if (pid < 0) {
        printf("FAIL %-22s the attack did not get to its strength\n", k->name);
        return 2;
    }
    double strong = node_mb("RssAnon:");
    attack_sleep(300);
    struct measured under = measure();
    end_attack(pid);
    attack_sleep(700);
    struct measured alone = both(first, measure());
    double after = node_mb("VmRSS:"), ratio = under.rounds_per_s / alone.rounds_per_s;
    double each = (strong - private_before) * 1048576 / CROWD_IDLE;
    bool slow = ratio < o.least;
    bool late = o.most > 0 && under.p99_ms > o.most * alone.p99_ms &&
                under.p99_ms > alone.p99_ms + NOISE_MS;
    bool fat = (o.memory_mb && node_mb("VmHWM:") > (double)o.memory_mb) ||
               (k->fds == CROWD_IDLE && each > IDLE_MAX_BYTES);
    bool gone = getenv("WRIT_PID") && after < 0;
    bool bad = !alone.ok || !under.ok || fat || gone;
    printf("%s %-22s %5.0f/s -> %5.0f/s %3.0f %%  p50 %5.1f -> %5.1f  p99 %5.1f -> %6.1f ms  "
           "RSS %3.0f, %3.0f, %3.0f MB",
           bad            ? "FAIL"
           : slow || late ? "miss"
                          : "ok  ",
           k->name, alone.rounds_per_s, under.rounds_per_s, 100 * ratio, alone.p50_ms, under.p50_ms,
           alone.p99_ms, under.p99_ms, before, under.peak_mb, after);
    if (k->fds == CROWD_IDLE)
        printf("  %.0f bytes a connection", each);
    puts(gone ? "  THE NODE HAS GONE" : fat ? "  TOO MUCH MEMORY" : "");
    return bad ? 2 : slow || late;
}

static int run_case(const struct crowd_case *k)
{
    int rv = 1;
    for (int i = 0; i < o.tries && rv == 1; i++)
        rv = try_case(k);
    if (rv == 1)
        printf("FAIL %s: missed %d times\n", k->name, o.tries);
    return rv != 0;
}

static void raise_limit(int fds)
{
    struct rlimit r;
    getrlimit(RLIMIT_NOFILE, &r);
    if (r.rlim_max < (rlim_t)fds) {
        printf("skipped: %d descriptors are needed, the hard limit (ulimit -Hn) is %llu\n", fds,
               (unsigned long long)r.rlim_max);
        exit(77);
    }
    r.rlim_cur = r.rlim_max;
    setrlimit(RLIMIT_NOFILE, &r);
}

static const struct crowd_case *find_case(const char *name)
{
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (!strcmp(name, cases[i].name))
            return &cases[i];
    printf("no case or option %s\n", name);
    exit(2);
}

static void set_option(const char *name, const char *value)
{
    if (!strcmp(name, "--secs"))
        o.secs = atof(value);
    else if (!strcmp(name, "--least"))
        o.least = atof(value);
    else if (!strcmp(name, "--most"))
        o.most = atof(value);
    else if (!strcmp(name, "--memory"))
        o.memory_mb = atol(value);
    else if (!strcmp(name, "--tries"))
        o.tries = atoi(value);
    else if (!strcmp(name, "--topic"))
        o.attack.topic = value;
    else if (!strcmp(name, "--bombs"))
        o.attack.bombs_topic = value;
    else
        find_case(name); /* says that it is none */
}

int main(int argc, char **argv)
{
    bool asked[sizeof cases / sizeof *cases] = {0}, any = false;
    int failed = 0;
    if (argc < 2) {
        fputs("usage: crowd HOST:PORT [option]... [CASE]...; see the head of crowd.c\n", stderr);
        return 2;
    }
    o.attack.host_port = argv[1];
    o.attack.topic = o.attack.bombs_topic = "crowd.honest";
    for (int i = 2; i < argc; i++) {
        if (!strcmp(argv[i], "--quick"))
            o.quick = true;
        else if (argv[i][0] == '-' && i + 1 < argc)
            set_option(argv[i], argv[i + 1]), i++;
        else
            any = asked[find_case(argv[i]) - cases] = true;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    int fds = 0;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (!any)
            asked[i] = !o.quick || cases[i].quick;
        if (asked[i] && cases[i].fds > fds)
            fds = cases[i].fds;
    }
    raise_limit(fds + SPARE_FDS);
    connect_honest();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (asked[i])
            failed += run_case(&cases[i]);
    printf("%d failed; the node's memory was %.0f MB at most\n", failed, node_mb("VmHWM:"));
    for (int i = 0; i < HONEST_N; i++) {
        kafka_close(honest[i].client);
        mem_free(honest[i].ms);
    }
    return failed ? 1 : 0;
}
