/* A large group of the new protocol (KIP-848) from which one member goes. Each member comes when
 * the coordinator has asked it to, and says at once what it owns when that has changed. */
#include "base/mem.h"
#include "bench_groups.h"
#include "bench_load.h"
#include "wire/api.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS_MAX = 10000, TIMES_MAX = 100, BEAT_VERSION = 1, SETTLE_MS = 60000 };
enum { REST_MS = 11000 }; /* two intervals of Kafka's default: the joins are forgotten */

struct member {
    struct kafka_client *client;
    bool gone, waits, tells;
    int32_t epoch;
    uint8_t topic_id[16];
    int32_t *owned, owned_n; /* owned */
    uint64_t beat_ns;        /* when the next heartbeat is due */
};

struct crowd {
    const char *group, *topic;
    struct member *member; /* owned */
    struct pollfd *poll;   /* owned */
    int n;
    int32_t partitions, owned, revoked;
    unsigned long beats;
};

static int send_beat(struct crowd *c, struct member *m, int32_t epoch, struct err *err)
{
    struct wire_consumer_group_heartbeat_request r = wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_request_topic owned = {.partitions = m->owned,
                                                                .partitions_n = m->owned_n};
    struct slice topic = slice_str(c->topic);
    char id[32];
    (void)snprintf(id, sizeof id, "member-%d", (int)(m - c->member));
    memcpy(owned.topic_id, m->topic_id, sizeof owned.topic_id);
    r.group_id = slice_str(c->group);
    r.member_id = slice_str(id);
    r.member_epoch = epoch;
    r.rebalance_timeout_ms = epoch == 0 ? SETTLE_MS : -1;
    r.subscribed_topic_names = &topic;
    r.subscribed_topic_names_n = epoch == 0 ? 1 : -1;
    r.topic_partitions = &owned;
    r.topic_partitions_n = m->tells || epoch == 0 ? m->owned_n > 0 : -1;
    m->waits = true;
    m->tells = false;
    c->beats++;
    return kafka_send(m->client, WIRE_CONSUMER_GROUP_HEARTBEAT, BEAT_VERSION, &r, err);
}

static void own(struct crowd *c, struct member *m,
                const struct wire_consumer_group_heartbeat_response_topic *t)
{
    int32_t n = t ? t->partitions_n : 0;
    c->owned += n - m->owned_n;
    c->revoked += n < m->owned_n && !m->gone ? m->owned_n - n : 0;
    m->owned_n = n;
    m->tells = true;
    if (t == NULL)
        return;
    m->owned = mem_realloc(m->owned, ((size_t)n + 1) * sizeof *m->owned);
    memcpy(m->owned, t->partitions, (size_t)n * sizeof *m->owned);
    memcpy(m->topic_id, t->topic_id, sizeof m->topic_id);
}

static int take_beat(struct crowd *c, struct member *m, struct err *err)
{
    void *response;
    int rv = kafka_receive(m->client, WIRE_CONSUMER_GROUP_HEARTBEAT, BEAT_VERSION, &response, err);
    if (rv != 0)
        return rv;
    const struct wire_consumer_group_heartbeat_response *r = response;
    m->waits = false;
    if (r->error_code != 0)
        return err_set(err, ERR_INVALID, "ConsumerGroupHeartbeat answers %d", r->error_code);
    m->epoch = r->member_epoch;
    m->beat_ns = load_now_ns() + (uint64_t)r->heartbeat_interval_ms * 1000000U;
    if (r->assignment && !m->gone)
        own(c, m, r->assignment->topic_partitions_n ? r->assignment->topic_partitions : NULL);
    return 0;
}

/* Every partition is owned, and no member has two more than another one. */
static bool is_even(const struct crowd *c)
{
    int32_t least = INT32_MAX, most = 0;
    for (const struct member *m = c->member; m < c->member + c->n; m++) {
        least = !m->gone && m->owned_n < least ? m->owned_n : least;
        most = m->owned_n > most ? m->owned_n : most;
    }
    return c->owned == c->partitions && most - least <= 1;
}

static int turn(struct crowd *c, struct err *err)
{
    uint64_t now_ns = load_now_ns();
    int rv = 0;
    for (int i = 0; i < c->n && rv == 0; i++) {
        struct member *m = &c->member[i];
        if (!m->gone && !m->waits && (m->tells || now_ns >= m->beat_ns))
            rv = send_beat(c, m, m->epoch, err);
        c->poll[i] = (struct pollfd){.fd = m->waits ? kafka_fd(m->client) : -1, .events = POLLIN};
    }
    (void)poll(c->poll, (nfds_t)c->n, 1);
    for (int i = 0; i < c->n && rv == 0; i++)
        if (c->poll[i].fd >= 0 && c->poll[i].revents)
            rv = take_beat(c, &c->member[i], err);
    return rv;
}

/* Until it is even, but for stay_ms at least. */
static int live(struct crowd *c, uint64_t stay_ms, struct err *err)
{
    uint64_t start_ns = load_now_ns();
    int rv = 0;
    for (uint64_t ms = 0; rv == 0 && (ms < stay_ms || !is_even(c));
         ms = (load_now_ns() - start_ns) / 1000000U)
        rv = ms > SETTLE_MS ? err_set(err, ERR_UNAVAILABLE, "the group does not settle")
                            : turn(c, err);
    return rv;
}

static int leave(struct crowd *c, struct member *m, double *took_ms, struct err *err)
{
    int rv = m->waits ? take_beat(c, m, err) : 0;
    uint64_t start_ns = load_now_ns();
    m->gone = true;
    own(c, m, NULL);
    if (rv == 0)
        rv = send_beat(c, m, -1, err);
    if (rv == 0)
        rv = live(c, 0, err);
    *took_ms = (double)(load_now_ns() - start_ns) / 1e6;
    return rv;
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static int measure(struct crowd *c, int times, struct err *err)
{
    double took_ms[TIMES_MAX];
    uint64_t start_ns = load_now_ns();
    int rv = live(c, 0, err);
    double joined_ms = (double)(load_now_ns() - start_ns) / 1e6;
    if (rv == 0)
        rv = live(c, REST_MS, err);
    c->revoked = 0;
    c->beats = 0;
    start_ns = load_now_ns();
    for (int i = 0; i < times && rv == 0; i++) {
        rv = leave(c, &c->member[(i * c->n + c->n / 2) / times], &took_ms[i], err);
        if (rv == 0) /* not in step with anybody's heartbeats */
            rv = live(c, 1000 + 37 * (uint64_t)i, err);
    }
    if (rv != 0)
        return rv;
    qsort(took_ms, (size_t)times, sizeof *took_ms, by_value);
    (void)printf("{\"mode\":\"consumers\",\"members\":%d,\"partitions\":%d,\"times\":%d,"
                 "\"joined_ms\":%.0f,\"median_ms\":%.1f,\"max_ms\":%.1f,\"revoked\":%d,"
                 "\"heartbeats_per_s\":%.0f}\n",
                 c->n, c->partitions, times, joined_ms, took_ms[times / 2], took_ms[times - 1],
                 c->revoked, (double)c->beats * 1e9 / (double)(load_now_ns() - start_ns));
    return 0;
}

static int make_topic(const char *server, const struct crowd *c, struct err *err)
{
    struct kafka_client *client = NULL;
    int16_t error = 0;
    int rv = kafka_connect(&client, server, SETTLE_MS, err);
    if (rv == 0)
        rv = kafka_create_topic(client, c->topic, c->partitions, &error, err);
    if (rv == 0 && error != 0)
        rv = err_set(err, ERR_INVALID, "CreateTopics answers %d", error);
    if (rv == 0)
        rv = kafka_await_topic(client, c->topic, c->partitions, err);
    kafka_close(client);
    return rv;
}

int bench_consumers(char **words, struct err *err)
{
    struct groups_group g = {0};
    struct crowd c = {.topic = words[2],
                      .partitions = (int32_t)strtol(words[3], NULL, 10),
                      .n = (int)strtol(words[4], NULL, 10)};
    int times = (int)strtol(words[5], NULL, 10);
    if (c.n > MEMBERS_MAX || times < 1 || times > TIMES_MAX || times >= c.n || c.partitions < c.n)
        return err_set(err, ERR_INVALID,
                       "up to %d members, as many partitions or more, and fewer times",
                       MEMBERS_MAX);
    int rv = groups_name(words[0], words[1], &g, 1, err);
    if (rv == 0)
        rv = make_topic(g.server, &c, err);
    c.group = g.name;
    c.member = mem_zalloc((size_t)c.n, sizeof *c.member);
    c.poll = mem_zalloc((size_t)c.n, sizeof *c.poll);
    for (int i = 0; i < c.n && rv == 0; i++)
        rv = kafka_connect(&c.member[i].client, g.server, GROUPS_TIMEOUT_MS, err);
    if (rv == 0)
        rv = measure(&c, times, err);
    for (int i = 0; i < c.n; i++) {
        kafka_close(c.member[i].client);
        mem_free(c.member[i].owned);
    }
    mem_free(c.member);
    mem_free(c.poll);
    return rv;
}
