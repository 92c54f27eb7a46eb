/* The clients of run_everyday: an idempotent producer of keyed records with lz4, and three
 * consumers that each read all partitions. A measurement begins and ends when every record has
 * been acknowledged and consumed, so the servers' processor time covers exactly its records.
 * Prints one JSON line.
 *
 * usage: bench_everyday TOPIC PARTITIONS VALUES RATE SECS PID[,PID...] [KEY=VALUE...]
 *
 * A RATE of 0 is unlimited. The PIDs are the servers', and the settings are librdkafka's, after any
 * of these, in this order:
 *
 *     bench.first-id=N   numbers the values, which begin with {"id":"UUID, in the UUID's first part
 *     bench.records=N    ends the measurement after so many records
 *     bench.consumers=N  has fewer consumers
 *     bench.id=N         adds a unique header "id": 1 for the key, 2 for other bytes */
#include "../lib/read_file.h"
#include "base/minmax.h"
#include "values_file.h"

#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
    CONSUMERS = 3,
    PATIENCE_S = 60,
    PAUSE_US = 1000,
    BUCKETS_PER_MS = 20,
    BUCKETS = 10 * 1000 * BUCKETS_PER_MS,
};

enum id_header { ID_NONE, ID_KEY, ID_OTHER };

struct consumer {
    rd_kafka_t *client;
    pthread_t thread;
    _Atomic uint64_t received;
    uint32_t latencies[BUCKETS]; /* the main thread uses them only while no record is under way */
};

struct job {
    const char *topic;
    char **settings; /* ends with NULL */
    struct values_file values;
    double rate;
    rd_kafka_t *producer;
    uint64_t sent;
    int64_t next_id; /* -1: the values are sent unchanged */
    uint64_t records_max;
    int64_t consumers;
    enum id_header id_header;
    struct consumer consumer[CONSUMERS];
};

static _Noreturn void fail(const char *what, const char *why)
{
    (void)fprintf(stderr, "bench_everyday: %s: %s\n", what, why);
    _exit(1);
}

static void require(const char *what, rd_kafka_resp_err_t error)
{
    if (error)
        fail(what, rd_kafka_err2str(error));
}

static double clock_s(clockid_t clock)
{
    struct timespec t;
    if (clock_gettime(clock, &t) != 0)
        fail("clock", "cannot be read");
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static double servers_cpu_s(const char *pids)
{
    struct slice rest = slice_str(pids);
    double sum = 0;
    do {
        clockid_t clock;
        int64_t pid = slice_take_int(&rest, INT32_MAX);
        if (pid <= 0 || clock_getcpuclockid((pid_t)pid, &clock) != 0)
            fail(pids, "no such process");
        sum += clock_s(clock);
    } while (slice_take(&rest, ","));
    return sum;
}

static void on_delivery(rd_kafka_t *client, const rd_kafka_message_t *m, void *unused)
{
    (void)client, (void)unused;
    require("delivery", m->err);
}

static void configure(rd_kafka_conf_t *conf, const char *setting)
{
    char key[128], why[512] = "has no value";
    size_t n = strcspn(setting, "=");
    (void)snprintf(key, sizeof key, "%.*s", (int)n, setting);
    if (!setting[n] || rd_kafka_conf_set(conf, key, setting + n + 1, why, sizeof why))
        fail(key, why);
}

static rd_kafka_t *new_client(const struct job *job, rd_kafka_type_t type)
{
    char why[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    configure(conf, "socket.nagle.disable=true");
    configure(conf, "log_level=3");
    if (type == RD_KAFKA_PRODUCER) {
        configure(conf, "enable.idempotence=true");
        configure(conf, "compression.type=lz4");
        configure(conf, "partitioner=murmur2_random");
        configure(conf, "queue.buffering.max.messages=20000");
        rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    } else {
        configure(conf, "group.id=everyday");
        configure(conf, "enable.auto.commit=false");
        /* librdkafka stops fetching for a second whenever its queue is full. */
        configure(conf, "queued.min.messages=1000000");
        configure(conf, "queued.max.messages.kbytes=1000000");
    }
    for (char **setting = job->settings; *setting; setting++)
        configure(conf, *setting);
    rd_kafka_t *client = rd_kafka_new(type, conf, why, sizeof why);
    if (!client)
        fail("client", why);
    return client;
}

/* Runs until the process ends. A record's key is the time at which it was sent. */
static void *consume(void *arg)
{
    struct consumer *c = arg;
    for (;;) {
        double sent_s;
        rd_kafka_message_t *m = rd_kafka_consumer_poll(c->client, 100);
        if (!m)
            continue;
        if (m->err) {
            (void)fprintf(stderr, "bench_everyday: %s\n", rd_kafka_message_errstr(m));
        } else {
            ASSERT(m->key_len == sizeof sent_s);
            memcpy(&sent_s, m->key, sizeof sent_s);
            double latency_ms = (clock_s(CLOCK_MONOTONIC) - sent_s) * 1000;
            c->latencies[min_u64((uint64_t)(latency_ms * BUCKETS_PER_MS), BUCKETS - 1)]++;
            c->received++;
        }
        rd_kafka_message_destroy(m);
    }
    return NULL;
}

/* Waits for the partition's leader, which a new topic may still lack. */
static int64_t end_offset(const struct job *job, int32_t partition)
{
    double deadline_s = clock_s(CLOCK_MONOTONIC) + PATIENCE_S;
    int64_t start, end;
    rd_kafka_resp_err_t error;
    while ((error = rd_kafka_query_watermark_offsets(job->producer, job->topic, partition, &start,
                                                     &end, PATIENCE_S * 1000)) &&
           clock_s(CLOCK_MONOTONIC) < deadline_s)
        usleep(100 * PAUSE_US);
    require(job->topic, error);
    return end;
}

static void start_consumers(struct job *job, int32_t partitions)
{
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(partitions);
    for (int32_t p = 0; p < partitions; p++)
        rd_kafka_topic_partition_list_add(list, job->topic, p)->offset = end_offset(job, p);
    for (struct consumer *c = job->consumer; c < job->consumer + job->consumers; c++) {
        c->client = new_client(job, RD_KAFKA_CONSUMER);
        require("assign", rd_kafka_assign(c->client, list));
        if (pthread_create(&c->thread, NULL, consume, c) != 0)
            fail("thread", "cannot be created");
    }
    rd_kafka_topic_partition_list_destroy(list);
}

/* Valid until the next call. */
static struct slice numbered(struct slice value, int64_t id)
{
    static char copy[4096];
    const struct slice start = SLICE_LIT("{\"id\":\"");
    ASSERT(slice_starts(value, start) && value.n <= sizeof copy);
    memcpy(copy, value.p, value.n);
    (void)snprintf(copy + start.n, 9, "%08x", (unsigned)id);
    copy[start.n + 8] = '-';
    return slice_of(copy, value.n);
}

static rd_kafka_resp_err_t produce(const struct job *job, rd_kafka_topic_t *topic,
                                   struct slice value, int flags, double key)
{
    if (job->id_header == ID_NONE)
        return rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, flags, (void *)value.p, value.n, &key,
                                sizeof key, NULL) == 0
                   ? RD_KAFKA_RESP_ERR_NO_ERROR
                   : rd_kafka_last_error();
    double id = job->id_header == ID_KEY ? key : -key;
    return rd_kafka_producev(job->producer, RD_KAFKA_V_RKT(topic), RD_KAFKA_V_MSGFLAGS(flags),
                             RD_KAFKA_V_VALUE((void *)value.p, value.n),
                             RD_KAFKA_V_KEY(&key, sizeof key),
                             RD_KAFKA_V_HEADER("id", &id, sizeof id), RD_KAFKA_V_END);
}

/* False if the producer's queue is full. */
static bool send_record(struct job *job, rd_kafka_topic_t *topic, double now_s)
{
    const struct values_file unsent = job->values;
    struct slice value = values_file_next(&job->values);
    bool is_numbered = job->next_id >= 0;
    if (is_numbered)
        value = numbered(value, job->next_id);
    rd_kafka_resp_err_t error =
        produce(job, topic, value, is_numbered ? RD_KAFKA_MSG_F_COPY : 0, now_s);
    if (!error) {
        job->next_id += is_numbered;
        return true;
    }
    job->values = unsent;
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL)
        require("produce", error);
    return false;
}

static void await_records(struct job *job)
{
    require("flush", rd_kafka_flush(job->producer, PATIENCE_S * 1000));
    double deadline_s = clock_s(CLOCK_MONOTONIC) + PATIENCE_S;
    for (struct consumer *c = job->consumer; c < job->consumer + job->consumers; c++) {
        while (c->received < job->sent && clock_s(CLOCK_MONOTONIC) < deadline_s)
            usleep(PAUSE_US);
        if (c->received != job->sent)
            fail(job->topic, "a consumer did not receive every record once");
    }
}

/* Returns the number of records. */
static uint64_t run_job(struct job *job, rd_kafka_topic_t *topic, double seconds)
{
    uint64_t n = 0;
    for (struct consumer *c = job->consumer; c < job->consumer + CONSUMERS; c++)
        memset(c->latencies, 0, sizeof c->latencies);
    double start_s = clock_s(CLOCK_MONOTONIC), now_s;
    while ((now_s = clock_s(CLOCK_MONOTONIC)) < start_s + seconds && n < job->records_max) {
        bool is_due = job->rate == 0 || (double)n <= (now_s - start_s) * job->rate;
        if (is_due && send_record(job, topic, now_s)) {
            n++;
        } else {
            rd_kafka_poll(job->producer, 0);
            usleep(PAUSE_US);
        }
    }
    job->sent += n;
    await_records(job);
    return n;
}

/* The latency within which each consumer received so many records, on average. */
static double latency_ms_of(const struct job *job, double records)
{
    double sum = 0;
    int bucket = 0;
    for (; bucket < BUCKETS && sum < records * CONSUMERS; bucket++)
        for (size_t i = 0; i < CONSUMERS; i++)
            sum += job->consumer[i].latencies[bucket];
    return (double)bucket / BUCKETS_PER_MS;
}

/* Removes the setting if it is the first one. */
static int64_t take_setting(struct job *job, const char *prefix, int64_t most, int64_t otherwise)
{
    struct slice rest = slice_str(*job->settings ? *job->settings : "");
    if (!slice_take(&rest, prefix))
        return otherwise;
    int64_t value = slice_to_int(rest, most);
    if (value < 0)
        fail(*job->settings, "is out of range");
    job->settings++;
    return value;
}

int main(int argc, char **argv)
{
    static struct job job;
    if (argc < 7)
        fail("usage", "TOPIC PARTITIONS VALUES RATE SECS PID[,PID...] [KEY=VALUE...]");
    job.topic = argv[1];
    job.values.bytes = read_file(argv[3]);
    job.rate = strtod(argv[4], NULL);
    job.settings = argv + 7;
    job.next_id = take_setting(&job, "bench.first-id=", UINT32_MAX, -1);
    job.records_max = (uint64_t)take_setting(&job, "bench.records=", INT32_MAX, INT64_MAX);
    job.consumers = take_setting(&job, "bench.consumers=", CONSUMERS, CONSUMERS);
    job.id_header = (enum id_header)take_setting(&job, "bench.id=", ID_OTHER, ID_NONE);
    job.producer = new_client(&job, RD_KAFKA_PRODUCER);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(job.producer, job.topic, NULL);
    start_consumers(&job, (int32_t)slice_to_int(slice_str(argv[2]), INT32_MAX));
    (void)run_job(&job, topic, 0.1); /* opens the connections, and gets the producer's ID */
    (void)run_job(&job, topic, 0.4); /* lets the buffers grow */

    double start_s = clock_s(CLOCK_MONOTONIC), cpu_s = servers_cpu_s(argv[6]);
    double records = (double)run_job(&job, topic, strtod(argv[5], NULL));
    double seconds = clock_s(CLOCK_MONOTONIC) - start_s;
    cpu_s = servers_cpu_s(argv[6]) - cpu_s;
    printf("{\"rate\":%.0f,\"cpu_us\":%.2f,\"p50_ms\":%.2f,\"p99_ms\":%.2f}\n", records / seconds,
           cpu_s * 1e6 / records, latency_ms_of(&job, 0.5 * records),
           latency_ms_of(&job, 0.99 * records));
    _exit(fflush(stdout) != 0); /* exit would unload OpenSSL while the clients still use it */
}
