/* chaos_writer HOST:PORT,... TOPIC PARTITIONS FILE [RATE]: writes numbered records with
 * librdkafka's idempotent producer until SIGTERM, then waits for what is under way. Each
 * acknowledgement is a line of FILE: "partition offset number", written before the next is taken.
 * Exit status 1 when a record failed for good: with a client's default retries none may. */
#include <librdkafka/rdkafka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { PARTITIONS_MAX = 64, UNDER_WAY_MAX = 5000, PAUSES_PER_S = 200 };
enum { FLUSHES = 12, FLUSH_MS = 5000 };

static volatile sig_atomic_t ending;
static FILE *acked;
static unsigned long long failed, delivered;

static void on_signal(int signal)
{
    (void)signal;
    ending = 1;
}

static void on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *m, void *opaque)
{
    (void)rk;
    (void)opaque;
    if (m->err) {
        fprintf(stderr, "number %.*s of partition %d: %s\n", (int)m->len, (char *)m->payload,
                m->partition, rd_kafka_err2str(m->err));
        failed++;
        return;
    }
    fprintf(acked, "%d %lld %.*s\n", m->partition, (long long)m->offset, (int)m->len,
            (char *)m->payload);
    delivered++;
}

static void set(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    char text[512];
    if (rd_kafka_conf_set(conf, name, value, text, sizeof text) != RD_KAFKA_CONF_OK) {
        fprintf(stderr, "%s\n", text);
        exit(2);
    }
}

static rd_kafka_t *producer(const char *servers)
{
    char text[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "bootstrap.servers", servers);
    set(conf, "enable.idempotence", "true");
    set(conf, "acks", "all");
    set(conf, "linger.ms", "5");
    set(conf, "log_level", "0");
    rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    rd_kafka_t *rk = rd_kafka_new(RD_KAFKA_PRODUCER, conf, text, sizeof text);
    if (!rk) {
        fprintf(stderr, "%s\n", text);
        exit(2);
    }
    return rk;
}

int main(int argc, char **argv)
{
    unsigned long long number[PARTITIONS_MAX] = {0};
    if (argc < 5) {
        fprintf(stderr, "usage: chaos_writer HOST:PORT,... TOPIC PARTITIONS FILE [RATE]\n");
        return 2;
    }
    int partitions = atoi(argv[3]), rate = argc > 5 ? atoi(argv[5]) : 2000;
    acked = fopen(argv[4], "w");
    if (!acked || partitions < 1 || partitions > PARTITIONS_MAX || rate < 1)
        return 2;
    setvbuf(acked, NULL, _IOLBF, 0);
    signal(SIGTERM, on_signal);
    signal(SIGINT, on_signal);
    rd_kafka_t *rk = producer(argv[1]);
    /* A pause after each record would cost more than the record. */
    int burst = 1 + rate / PAUSES_PER_S;
    for (int turn = 0; !ending; turn++) {
        int p = turn % partitions;
        char text[32];
        int n = snprintf(text, sizeof text, "%llu", number[p]);
        rd_kafka_resp_err_t err = RD_KAFKA_RESP_ERR__QUEUE_FULL;
        if (rd_kafka_outq_len(rk) < UNDER_WAY_MAX)
            err = rd_kafka_producev(rk, RD_KAFKA_V_TOPIC(argv[2]), RD_KAFKA_V_PARTITION(p),
                                    RD_KAFKA_V_VALUE(text, (size_t)n),
                                    RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_END);
        if (!err)
            number[p]++;
        rd_kafka_poll(rk, err ? 10 : 0);
        if (turn % burst == 0)
            nanosleep(&(struct timespec){0, 1000000000L / rate * burst}, NULL);
    }
    for (int i = 0; i < FLUSHES && rd_kafka_flush(rk, FLUSH_MS); i++)
        rd_kafka_dump(stderr, rk); /* shows at which node, and in which queue, records wait */
    int left = rd_kafka_outq_len(rk);
    fclose(acked);
    printf("{\"delivered\": %llu, \"failed\": %llu, \"unknown\": %d}\n", delivered, failed, left);
    return failed || left ? 1 : 0;
}
