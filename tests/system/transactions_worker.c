/* transactions_worker HOST:PORT,... ID PARTITIONS TIMEOUT_MS: consumes numbers from the topic "in"
 * as a member of the group "workers", and writes "partition 3n+1" for each to two partitions of
 * "out", in transactions with its offsets. Some it aborts and does again.
 *
 * A line on standard input names a step. There it prints "at" and waits for the next line.
 * It ends with its input; or with status 1 and a line "fatal: ERROR" on standard error. */
#include <librdkafka/rdkafka.h>

#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TAKEN_MAX = 1 << 16, TAKE_AT_ONCE = 200, TAKE_WAIT_MS = 20 };
enum { ABORT_EVERY = 5, CALL_MS = 5000, TRIES_MAX = 60 };

struct taken {
    int32_t partition;
    int64_t offset;
    long long number;
};

struct worker {
    rd_kafka_t *consumer, *producer;
    /* As it was when the partitions came: asked later, librdkafka may tell no member at all, and
     * nobody could fence that. */
    rd_kafka_consumer_group_metadata_t *member;
    int32_t partitions;
    char wanted[32];
    unsigned begun;
    size_t taken_n;
    struct taken taken[TAKEN_MAX];
};

static void fatal(const struct worker *w, rd_kafka_resp_err_t code, const char *text)
{
    char cause[512] = "";
    rd_kafka_resp_err_t first =
        w->producer ? rd_kafka_fatal_error(w->producer, cause, sizeof cause) : code;
    fprintf(stderr, "fatal: %s %s %s\n", rd_kafka_err2name(first ? first : code), text, cause);
    _exit(1);
}

static void on_rebalance(rd_kafka_t *rk, rd_kafka_resp_err_t what,
                         rd_kafka_topic_partition_list_t *partitions, void *arg)
{
    struct worker *w = arg;
    bool given = what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    if (w->member)
        rd_kafka_consumer_group_metadata_destroy(w->member);
    w->member = given ? rd_kafka_consumer_group_metadata(rk) : NULL;
    w->taken_n = 0;
    rd_kafka_assign(rk, given ? partitions : NULL);
}

/* settings: name, value, ..., NULL. */
static rd_kafka_t *client(struct worker *w, rd_kafka_type_t type, const char *const *settings)
{
    char text[512];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (; *settings; settings += 2) {
        if (rd_kafka_conf_set(conf, settings[0], settings[1], text, sizeof text) != 0)
            fatal(w, RD_KAFKA_RESP_ERR__INVALID_ARG, text);
    }
    rd_kafka_conf_set(conf, "reconnect.backoff.max.ms", "300", NULL, 0);
    rd_kafka_conf_set(conf, "topic.metadata.refresh.interval.ms", "1000", NULL, 0);
    rd_kafka_conf_set_opaque(conf, w);
    if (type == RD_KAFKA_CONSUMER)
        rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
    rd_kafka_t *rk = rd_kafka_new(type, conf, text, sizeof text);
    if (!rk)
        fatal(w, RD_KAFKA_RESP_ERR__INVALID_ARG, text);
    return rk;
}

static void hear(struct worker *w)
{
    if (!fgets(w->wanted, sizeof w->wanted, stdin))
        _exit(0);
    w->wanted[strcspn(w->wanted, "\n")] = 0;
}

static void reach(struct worker *w, const char *step)
{
    if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) == 1)
        hear(w);
    if (strcmp(w->wanted, step) == 0) {
        puts("at");
        hear(w);
    }
}

static rd_kafka_error_t *do_init(struct worker *w)
{
    return rd_kafka_init_transactions(w->producer, CALL_MS);
}

static rd_kafka_error_t *do_begin(struct worker *w)
{
    return rd_kafka_begin_transaction(w->producer);
}

static rd_kafka_error_t *do_offsets(struct worker *w)
{
    rd_kafka_topic_partition_list_t *next = rd_kafka_topic_partition_list_new(w->partitions);
    for (const struct taken *t = w->taken; t < w->taken + w->taken_n; t++) {
        rd_kafka_topic_partition_t *p =
            rd_kafka_topic_partition_list_find(next, "in", t->partition);
        if (!p)
            p = rd_kafka_topic_partition_list_add(next, "in", t->partition);
        p->offset = t->offset + 1;
    }
    rd_kafka_error_t *error =
        rd_kafka_send_offsets_to_transaction(w->producer, next, w->member, CALL_MS);
    rd_kafka_topic_partition_list_destroy(next);
    return error;
}

static rd_kafka_error_t *do_commit(struct worker *w)
{
    return rd_kafka_commit_transaction(w->producer, CALL_MS);
}

static rd_kafka_error_t *do_abort(struct worker *w)
{
    rd_kafka_error_t *error = rd_kafka_abort_transaction(w->producer, CALL_MS);
    /* No AddPartitionsToTxn has come through, so to the coordinator this would abort the
     * transaction before, which has committed. Kafka refuses that too. */
    if (error && rd_kafka_error_code(error) == RD_KAFKA_RESP_ERR_INVALID_TXN_STATE) {
        fputs("fatal: NOTHING_TO_ABORT\n", stderr);
        _exit(1);
    }
    return error;
}

/* False: the transaction must be aborted. */
static bool insist(struct worker *w, rd_kafka_error_t *(*call)(struct worker *w))
{
    for (int tries = 1;; tries++) {
        rd_kafka_error_t *error = call(w);
        if (!error)
            return true;
        bool lost = rd_kafka_error_txn_requires_abort(error);
        if (!lost && (!rd_kafka_error_is_retriable(error) || tries == TRIES_MAX))
            fatal(w, rd_kafka_error_code(error), rd_kafka_error_string(error));
        fprintf(stderr, "%s: %s\n", lost ? "abort" : "again", rd_kafka_error_string(error));
        rd_kafka_error_destroy(error);
        if (lost)
            return false;
    }
}

/* What an aborted transaction had taken stays, until the partitions go. */
static void take(struct worker *w)
{
    for (int i = 0; i < TAKE_AT_ONCE && w->taken_n < TAKEN_MAX; i++) {
        rd_kafka_message_t *m = rd_kafka_consumer_poll(w->consumer, i == 0 ? TAKE_WAIT_MS : 0);
        char text[32];
        if (!m)
            return;
        if (!m->err) {
            snprintf(text, sizeof text, "%.*s", (int)m->len, (const char *)m->payload);
            w->taken[w->taken_n++] =
                (struct taken){m->partition, m->offset, strtoll(text, NULL, 10)};
        }
        rd_kafka_message_destroy(m);
    }
}

static bool write_results(struct worker *w)
{
    for (size_t i = 0; i < 2 * w->taken_n; i++) {
        const struct taken *t = &w->taken[i / 2];
        int32_t to = (t->partition + (int32_t)(i % 2)) % w->partitions;
        char text[48];
        size_t n = (size_t)snprintf(text, sizeof text, "%d %lld", t->partition, 3 * t->number + 1);
        if (rd_kafka_producev(w->producer, RD_KAFKA_V_TOPIC("out"), RD_KAFKA_V_PARTITION(to),
                              RD_KAFKA_V_VALUE(text, n), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
                              RD_KAFKA_V_END) != 0)
            return false;
    }
    reach(w, "writing");
    /* No time limit: an abort would reuse the sequence numbers of a batch that waits for its retry
     * and may be stored. A batch that reaches its own time-out raises the epoch instead. */
    return rd_kafka_flush(w->producer, -1) == 0;
}

static bool transact(struct worker *w)
{
    if (!insist(w, do_begin) || !write_results(w))
        return false;
    reach(w, "offsets");
    if (!insist(w, do_offsets))
        return false;
    if (++w->begun % ABORT_EVERY == 0) {
        reach(w, "abort");
        return false;
    }
    reach(w, "commit");
    if (!insist(w, do_commit))
        return false;
    reach(w, "committed");
    return true;
}

int main(int argc, char **argv)
{
    static struct worker w;
    if (argc != 5) {
        fputs("see the head of tests/system/transactions_worker.c\n", stderr);
        return 2;
    }
    setvbuf(stdin, NULL, _IONBF, 0);
    setvbuf(stdout, NULL, _IONBF, 0);
    w.partitions = (int32_t)strtol(argv[3], NULL, 10);
    w.producer = client(&w, RD_KAFKA_PRODUCER,
                        (const char *[]){"bootstrap.servers", argv[1], "transactional.id", argv[2],
                                         "transaction.timeout.ms", argv[4], NULL});
    insist(&w, do_init);
    w.consumer = client(
        &w, RD_KAFKA_CONSUMER,
        (const char *[]){"bootstrap.servers", argv[1], "group.id", "workers", "enable.auto.commit",
                         "false", "auto.offset.reset", "earliest", "session.timeout.ms", "2000",
                         "heartbeat.interval.ms", "200", "fetch.wait.max.ms", "100", NULL});
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, "in", RD_KAFKA_PARTITION_UA);
    rd_kafka_poll_set_consumer(w.consumer);
    rd_kafka_subscribe(w.consumer, topics);
    for (;;) {
        reach(&w, "idle");
        take(&w);
        if (w.taken_n == 0 || !w.member)
            continue;
        if (transact(&w))
            w.taken_n = 0;
        else
            insist(&w, do_abort);
        usleep(TAKE_WAIT_MS * 1000);
    }
}
