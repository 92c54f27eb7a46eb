/* Random histories of a shard and its log, against a model that is no more than "the last value of
 * each key in the log up to the high watermark". Commits, deletions, topics that go, members that
 * come and go, rewrites, a high watermark that lags, coordinators that fail over to logs that hold
 * more than that or just that. Checked all the time:
 *   - what is shown is what the model says: nothing that is not committed, nothing lost (invariant
 * 27)
 *   - a commit that was answered is shown, and committed offsets only go forward
 *   - a shard loaded from the last told start of the log equals one loaded from its very beginning
 */
#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "store_log.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { GROUPS = 5, TOPICS = 3, PARTITIONS = 4, CLIENTS = 8, ASKED = 4096 };

/* A key's state as the log up to the high watermark says. */
struct key_row {
    bool lives;
    int64_t offset;
    char metadata[64]; /* its beginning */
    size_t metadata_n;
};

struct client {
    int group;
    char id[128];
    int32_t generation;
    enum { AWAY, JOINING, SYNCING, IN } phase;
    uint64_t request;
};

struct asked {
    int group, topic, partition;
    int64_t offset; /* of the commit */
    uint64_t request;
    bool open;
};

struct sim {
    uint64_t rng;
    struct group_config config;
    struct group_shard *s;
    struct test_log log;
    struct group_out out;
    int64_t now;
    uint64_t request;
    int64_t next_offset;
    int64_t
        gone_below[TOPICS]; /* this coordinator hides lower offsets, as those of a deleted topic */
    struct key_row row[GROUPS][TOPICS][PARTITIONS];
    int64_t modelled; /* the model holds the log up to here */
    struct client client[CLIENTS];
    struct asked asked[ASKED];
    size_t rewrites, failovers, answers, timed_out;
};

static uint64_t rnd(struct sim *m, uint64_t n)
{
    m->rng = m->rng * 6364136223846793005u + 1442695040888963407u;
    uint64_t x = m->rng ^ (m->rng >> 29);
    return (x * 0x9e3779b97f4a7c15u >> 33) % n;
}

static struct slice name(char kind, int i)
{
    static char text[8][8];
    static int next;
    char *t = text[next++ % 8];
    return slice_of(t, (size_t)snprintf(t, 8, "%c-%d", kind, i));
}

/* ---- the model ---- */

static void model_record(void *arg, const struct log_record *r)
{
    struct sim *m = arg;
    if (be16_get(r->key.p) != 1)
        return;
    const uint8_t *p = r->key.p + 2; /* "g-1", "t-2", partition */
    assert_int_equal(r->key.n, 2 + 5 + 5 + 4);
    struct key_row *row = &m->row[p[4] - '0'][p[9] - '0'][p[13]];
    if (r->value.p == NULL) {
        *row = (struct key_row){0};
        return;
    }
    const uint8_t *v = r->value.p;
    int64_t offset = (int64_t)be64_get(v + 2);
    /* Never back, unless it was deleted. */
    assert_true(!row->lives || offset >= row->offset);
    size_t at = be16_get(v) == 3 ? 14 : 10; /* version 1 has no leader epoch */
    row->lives = true;
    row->offset = offset;
    row->metadata_n = be16_get(v + at);
    memset(row->metadata, 0, sizeof row->metadata);
    memcpy(row->metadata, v + at + 2, row->metadata_n < 64 ? row->metadata_n : 64);
}

static void model_follow(struct sim *m)
{
    for (size_t i = 0; i < m->log.n; i++) {
        const struct log_batch *b = &m->log.batch[i];
        if (b->base < m->modelled || b->end > m->log.high_watermark)
            continue;
        log_each(b, model_record, m);
        m->modelled = b->end;
    }
}

struct shown {
    struct sim *m;
    size_t n;
};
static void check_shown(void *arg, const struct group_offset_fact *o)
{
    struct shown *s = arg;
    const struct key_row *row = &s->m->row[o->group.p[2] - '0'][o->topic.p[2] - '0'][o->partition];
    assert_true(row->lives && row->offset >= s->m->gone_below[o->topic.p[2] - '0']);
    assert_int_equal(row->offset, o->offset);
    assert_int_equal(row->metadata_n, o->metadata.n);
    assert_memory_equal(row->metadata, o->metadata.p, row->metadata_n < 64 ? row->metadata_n : 64);
    s->n++;
}

static void check_model(struct sim *m)
{
    struct shown s = {.m = m};
    size_t lives = 0;
    for (int i = 0; i < GROUPS * TOPICS * PARTITIONS; i++) {
        const struct key_row *row = &m->row[0][0][0] + i;
        lives += row->lives && row->offset >= m->gone_below[i / PARTITIONS % TOPICS];
    }
    group_each_offset(m->s, SLICE_NULL, check_shown, &s);
    assert_int_equal(s.n, lives);
    group_shard_check_invariants(m->s);
}

/* Loaded from the start that was told, and from the beginning: the same. */
static void check_loads(struct sim *m, int64_t to)
{
    struct bytes a = {0}, b = {0};
    struct group_shard *all = log_load(&m->log, &m->config, 0, to, m->now);
    struct group_shard *rest = log_load(&m->log, &m->config, m->log.start, to, m->now);
    shard_dump(all, &a);
    shard_dump(rest, &b);
    assert_string_equal(bytes_cstr(&a), bytes_cstr(&b));
    group_shard_free(all);
    group_shard_free(rest);
    bytes_free(&a);
    bytes_free(&b);
}

/* ---- answers ---- */

static void client_joined(struct sim *m, struct client *c, const struct wire_join_group_response *r)
{
    if (r->error_code != 0) {
        c->phase = AWAY;
        return;
    }
    snprintf(c->id, sizeof c->id, "%.*s", SLICE_FMT(r->member_id));
    c->generation = r->generation_id;
    c->phase = SYNCING;
    c->request = ++m->request;
    struct wire_sync_group_request req = wire_sync_group_request_default;
    struct wire_sync_group_request_assignment a[CLIENTS];
    req.group_id = name('g', c->group);
    req.generation_id = c->generation;
    req.member_id = slice_str(c->id);
    req.assignments = a;
    if (slice_eq(r->leader, r->member_id))
        for (int32_t i = 0; i < r->members_n; i++)
            a[req.assignments_n++] = (struct wire_sync_group_request_assignment){
                .member_id = r->members[i].member_id,
                .assignment = slice_of(&c->generation, sizeof c->generation)};
    struct group_call call = {.request = c->request, .version = 3};
    struct group_out out = {0};
    group_sync(m->s, &call, &req, m->now, &out);
    for (size_t i = 0; i < out.n; i++) {
        const struct wire_sync_group_response *sync = out.reply[i].response;
        for (int k = 0; k < CLIENTS; k++)
            if (m->client[k].phase == SYNCING && m->client[k].request == out.reply[i].request)
                m->client[k].phase = sync->error_code == 0 ? IN : AWAY;
    }
    group_out_free(&out);
}

static void commit_answered(struct sim *m, struct asked *a, int16_t error)
{
    a->open = false;
    if (error == WIRE_E_COORDINATOR_NOT_AVAILABLE)
        m->timed_out++;
    if (error != 0)
        return;
    m->answers++;
    model_follow(m);
    const struct key_row *row = &m->row[a->group][a->topic][a->partition];
    assert_true(!row->lives || row->offset >= a->offset);
}

static void take_answers(struct sim *m)
{
    struct group_out out = m->out;
    m->out = (struct group_out){0};
    for (size_t i = 0; i < out.n; i++) {
        const struct group_reply *r = &out.reply[i];
        struct asked *a = &m->asked[r->request % ASKED];
        if (a->open && a->request == r->request) {
            commit_answered(m, a, r->error);
            continue;
        }
        for (int k = 0; k < CLIENTS; k++) {
            struct client *c = &m->client[k];
            if (c->request != r->request)
                continue;
            if (c->phase == JOINING)
                client_joined(m, c, r->response);
            else if (c->phase == SYNCING)
                c->phase =
                    ((const struct wire_sync_group_response *)r->response)->error_code ? AWAY : IN;
        }
    }
    group_out_free(&out);
}

/* ---- steps ---- */

static void step_commit(struct sim *m)
{
    static char text[GROUP_METADATA_MAX_BYTES];
    memset(text, 'a' + (int)rnd(m, 26), sizeof text);
    struct client *c = &m->client[rnd(m, CLIENTS)];
    struct group_commit_item item[3];
    struct group_commit req = {.generation = -1, .item = item, .items_n = 1 + rnd(m, 3)};
    int group = (int)rnd(m, GROUPS);
    if (c->phase == IN) {
        group = c->group;
        req.member_id = slice_str(c->id);
        req.generation = c->generation;
    }
    req.group_id = name('g', group);
    req.retention_ms = rnd(m, 8) ? -1 : (int64_t)rnd(m, 100000);
    struct asked a = {.group = group, .open = true};
    for (size_t i = 0; i < req.items_n; i++) {
        a.topic = (int)rnd(m, TOPICS);
        a.partition = (int)rnd(m, PARTITIONS);
        a.offset = m->next_offset++;
        size_t n = rnd(m, 3) ? rnd(m, 20) : rnd(m, sizeof text);
        item[i] = (struct group_commit_item){.topic = name('t', a.topic),
                                             .partition = a.partition,
                                             .offset = a.offset,
                                             .leader_epoch = (int32_t)rnd(m, 9),
                                             .metadata = slice_of(text, n)};
    }
    a.request = ++m->request;
    m->asked[a.request % ASKED] = a;
    struct group_call call = {.request = a.request};
    group_offset_commit(m->s, &call, &req, m->now, &m->out);
}

static void step_delete(struct sim *m)
{
    struct group_call call = {.request = ++m->request};
    struct group_commit_item item = {.topic = name('t', (int)rnd(m, TOPICS)),
                                     .partition = (int32_t)rnd(m, PARTITIONS)};
    switch (rnd(m, 4)) {
    case 0:
        group_delete(m->s, &call, name('g', (int)rnd(m, GROUPS)), m->now, &m->out);
        break;
    case 1:
        group_topic_gone(m->s, item.topic, m->now);
        m->gone_below[item.topic.p[2] - '0'] = ++m->next_offset;
        break;
    default:
        group_offset_delete(m->s, &call, name('g', (int)rnd(m, GROUPS)), &item, 1, m->now, &m->out);
    }
}

static void step_client(struct sim *m)
{
    struct client *c = &m->client[rnd(m, CLIENTS)];
    struct arena arena = {0};
    if (c->phase == IN && rnd(m, 3) == 0) {
        struct wire_leave_group_request req = wire_leave_group_request_default;
        struct wire_leave_group_response resp;
        req.group_id = name('g', c->group);
        req.member_id = slice_str(c->id);
        struct group_call call = {.request = ++m->request, .version = 2};
        group_leave(m->s, &call, &req, m->now, &arena, &resp, &m->out);
        c->phase = AWAY;
        c->id[0] = '\0';
    } else if (c->phase == AWAY || c->phase == IN) {
        if (c->phase == AWAY)
            c->group = (int)rnd(m, GROUPS);
        struct wire_join_group_request_protocol p = {.name = SLICE_LIT("range"),
                                                     .metadata = SLICE_LIT("x")};
        struct wire_join_group_request req = wire_join_group_request_default;
        req.group_id = name('g', c->group);
        req.session_timeout_ms = 10000;
        req.rebalance_timeout_ms = 3000;
        req.member_id = c->phase == IN ? slice_str(c->id) : SLICE_LIT("");
        req.protocol_type = SLICE_LIT("consumer");
        req.protocols = &p;
        req.protocols_n = 1;
        c->phase = JOINING;
        c->request = ++m->request;
        struct group_call call = {.request = c->request, .version = 3};
        group_join(m->s, &call, &req, m->now, &m->out);
    }
    arena_free(&arena);
}

static void heartbeats(struct sim *m)
{
    for (int k = 0; k < CLIENTS; k++) {
        struct client *c = &m->client[k];
        if (c->phase != IN)
            continue;
        struct wire_heartbeat_request req = {.group_id = name('g', c->group),
                                             .generation_id = c->generation,
                                             .member_id = slice_str(c->id)};
        int16_t error = group_heartbeat(m->s, &req, m->now);
        if (error != 0 && error != WIRE_E_REBALANCE_IN_PROGRESS)
            c->phase = AWAY;
    }
}

static void step_watermark(struct sim *m)
{
    int64_t to = m->log.high_watermark;
    for (size_t i = 0; i < m->log.n; i++) {
        if (m->log.batch[i].end <= to)
            continue;
        if (rnd(m, 4) == 0)
            break;
        to = m->log.batch[i].end;
    }
    m->log.high_watermark = to;
    group_shard_committed(m->s, to, m->now, &m->out);
    int64_t start = group_shard_rewritten(m->s);
    if (start < 0)
        return;
    assert_in_range(start, m->log.start, m->log.high_watermark);
    m->log.start = start;
    m->rewrites++;
    check_loads(m, m->log.high_watermark);
}

static void step_failover(struct sim *m)
{
    m->failovers++;
    memset(m->gone_below, 0, sizeof m->gone_below);
    if (rnd(m, 2))
        group_shard_resign(m->s, &m->out);
    take_answers(m);
    group_shard_free(m->s);
    size_t keep = m->log.n;
    while (keep > 0 && m->log.batch[keep - 1].base >= m->log.high_watermark && rnd(m, 2))
        keep--;
    log_cut(&m->log, keep ? m->log.batch[keep - 1].end : 0);
    check_loads(m, m->log.high_watermark);
    m->s = log_load(&m->log, &m->config, m->log.start, m->log.end, m->now);
    m->log.high_watermark = m->log.end;
    model_follow(m);
    for (int k = 0; k < CLIENTS; k++)
        if (m->client[k].phase != IN)
            m->client[k].phase = AWAY;
    for (size_t i = 0; i < ASKED; i++)
        m->asked[i].open = false;
}

static void step(struct sim *m)
{
    uint64_t what = rnd(m, 1000);
    if (what < 450)
        step_commit(m);
    else if (what < 480)
        step_delete(m);
    else if (what < 600)
        step_client(m);
    else if (what < 750)
        log_pull(&m->log, m->s, m->now);
    else if (what < 900)
        step_watermark(m);
    else if (what < 930)
        group_shard_rewrite(m->s);
    else if (what < 980)
        m->now += (int64_t)rnd(m, 2000);
    else if (what < 984)
        step_failover(m);
    heartbeats(m);
    group_shard_tick(m->s, m->now, &m->out);
    take_answers(m);
    model_follow(m);
    check_model(m);
}

static void run(uint64_t seed, struct sim *m)
{
    memset(m, 0, sizeof *m);
    m->rng = seed * 77777 + 1;
    m->now = INT64_C(1700000000000);
    m->config = group_config_default();
    m->config.initial_rebalance_delay_ms = 0;
    m->config.offsets_retention_ms = 4000 + (int64_t)rnd(m, 200000);
    m->config.seed = seed;
    m->s = group_shard_new(&m->config, 0, m->now);
    group_shard_loaded(m->s, m->now);
    for (int i = 0; i < 1500; i++)
        step(m);
    for (int i = 0; i < 3; i++) {
        log_settle(&m->log, m->s, m->now, &m->out);
        take_answers(m);
        model_follow(m);
        check_model(m);
    }
    struct group_stats st;
    group_shard_stats(m->s, &st);
    assert_int_equal(st.pending_records, 0);
    check_loads(m, m->log.end);
    group_shard_free(m->s);
    log_free(&m->log);
    group_out_free(&m->out);
}

static void test_random_histories(void **state)
{
    (void)state;
    const char *one = getenv("SEED");
    uint64_t from = one ? strtoull(one, NULL, 10) : 1;
    const char *count = getenv("SEEDS");
    uint64_t n = one ? 1 : count ? strtoull(count, NULL, 10) : 15;
    struct sim *m = mem_alloc(sizeof *m);
    size_t rewrites = 0, failovers = 0, answers = 0, timed_out = 0;
    for (uint64_t seed = from; seed < from + n; seed++) {
        print_message("seed %llu\n", (unsigned long long)seed);
        run(seed, m);
        rewrites += m->rewrites;
        failovers += m->failovers;
        answers += m->answers;
        timed_out += m->timed_out;
    }
    mem_free(m);
    print_message("%zu rewrites, %zu failovers, %zu commits answered, %zu timed out\n", rewrites,
                  failovers, answers, timed_out);
    assert_true(rewrites >= n && failovers >= n && answers > 50 * n);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_histories)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
