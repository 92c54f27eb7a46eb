/* librdkafka: each step as a C application does it (../README.md). */
#ifndef PROGRAM_H
#define PROGRAM_H

#include <librdkafka/rdkafka.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { DETAIL = 700, TIMEOUT_MS = 30000, PARTITIONS = 6, RECORDS_MAX = 100000 };

/* What a step has to say of itself; a failed step says why. */
struct told {
    char text[DETAIL];
    bool skipped;
};

#define NEED(t, good, ...)                                                                         \
    do {                                                                                           \
        if (!(good)) {                                                                             \
            snprintf((t)->text, DETAIL, __VA_ARGS__);                                              \
            return false;                                                                          \
        }                                                                                          \
    } while (0)

/* What was sent or read. Keys and values are NULL or end with a NUL that is not counted. */
struct record {
    char *key, *value;
    bool header;           /* a header "n" with the value as text */
    int64_t time_ms;       /* 0: now */
    const char *signature; /* NULL: none */
};

/* setup.c */
extern const char *bootstrap, *prefix;
extern char last_error[DETAIL]; /* what the error callback said last */
extern int records;
const char *name_of(const char *suffix);             /* prefix and suffix; lives for ever */
rd_kafka_conf_t *settings(const char *const *pairs); /* key, value, ..., NULL */
rd_kafka_t *client(rd_kafka_type_t type, rd_kafka_conf_t *conf);
int64_t now_ms(void);
void pause_ms(int ms);
bool wait_until(bool (*done)(void *), void *arg, int timeout_s);

/* produce.c: sends all, waits for all reports; errors (when not NULL) gets each record's outcome.
 */
struct outcome {
    rd_kafka_resp_err_t err;
    char text[200];
};
bool send_all(struct told *t, const char *topic, int partition, const struct record *r, int n,
              const char *codec, bool idempotent, struct outcome *outcomes);
bool read_all(struct told *t, const char *topic, int partition, int64_t offset, int n,
              bool (*each)(struct told *, const rd_kafka_message_t *, int, void *), void *arg);
int64_t end_of(const char *topic, int partition);
void relay(const char *topic);
bool step_codec(struct told *t, const char *codec);
bool step_idempotent(struct told *t);
bool step_time(struct told *t);
bool step_signed(struct told *t);
bool step_enter(struct told *t);
bool step_refusal(struct told *t);
bool step_quarantine(struct told *t);
bool step_gaps(struct told *t);

/* admin.c */
bool create_topic(struct told *t, const char *topic, int partitions, const char *key,
                  const char *value);
bool step_admin_topics(struct told *t);
bool group_listed(const char *group, bool *listed);
bool group_members(struct told *t, const char *group, int *members, char *state, size_t n);
bool delete_group(struct told *t, const char *group);
bool committed(struct told *t, const char *group, const char *topic, int64_t offsets[PARTITIONS]);

/* transactions.c */
bool step_transactions(struct told *t);

/* group.c */
bool step_join(struct told *t);
bool step_rebalance(struct told *t);
bool step_consume(struct told *t);
bool step_killed(struct told *t);
bool step_leave(struct told *t);
bool step_commits(struct told *t);
bool step_admin_groups(struct told *t);
bool step_new_protocol(struct told *t);
void close_members(void);

#endif
