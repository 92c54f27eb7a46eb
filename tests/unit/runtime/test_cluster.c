/* Three whole runtimes in one process, with real disks, sockets and TLS between them: what is
 * acknowledged for all replicas has been fetched and synced by them; leaders change; a node stops.
 * The catalogue is played by the test: it publishes one topic's partition as it likes. */
#include "base/arena.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "certificates.h"
#include "disk/folder.h"
#include "runtime/runtime.h"
#include "threads/thread.h"
#include "turns.h"
#include "wire/api.h"
#include "wire/batch.h"
#include "wire/header.h"
#include "wire/message.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

enum { NODES = 3, LIMIT_MS = 60000 };

struct world {
    struct authority authority;
    struct runtime *node[NODES + 1];
    struct folder folder[NODES + 1];
    struct files_root root[NODES + 1];
    char dir[64];
    int client[NODES + 1];
    struct arena arena; /* views live here until the end */
    uint64_t version;
    int32_t leader, leader_epoch, partition_epoch;
    int32_t isr_n; /* nodes 1..isr_n */
    _Atomic int alters;
};

/* ---- The catalogue ---- */

static const int32_t all[NODES] = {1, 2, 3};

static const struct view *make_view(struct world *w)
{
    struct view_full *full = MEM_NEW(struct view_full);
    struct view_topic *vt = arena_zalloc(&w->arena, 1, sizeof *vt);
    struct view_partition *vp = arena_zalloc(&w->arena, 1, sizeof *vp);
    struct view_node *vn = arena_zalloc(&w->arena, NODES, sizeof *vn);
    struct part_topics *topics = arena_zalloc(&w->arena, 1, sizeof *topics);
    struct part_topics *none = arena_zalloc(&w->arena, 1, sizeof *none);
    struct sorted_chunk *c = arena_zalloc(&w->arena, 1, sizeof *c + sizeof c->item[0]);
    struct sorted_part *list = arena_zalloc(&w->arena, 1, sizeof *list);
    *vp = (struct view_partition){.leader = w->leader,
                                  .leader_epoch = w->leader_epoch,
                                  .partition_epoch = w->partition_epoch,
                                  .replicas = all,
                                  .replicas_n = NODES,
                                  .isr = all,
                                  .isr_n = w->isr_n};
    for (int i = 0; i < NODES; i++)
        vn[i] = (struct view_node){.id = i + 1,
                                   .broker_epoch = 1,
                                   .fenced = i >= w->isr_n,
                                   .kafka_host = SLICE_LIT("127.0.0.1"),
                                   .kafka_port = 1,
                                   .replica_host = SLICE_LIT("127.0.0.1"),
                                   .replica_port =
                                       w->node[i + 1] ? runtime_replica_port(w->node[i + 1]) : 1};
    *vt = (struct view_topic){.name = SLICE_LIT("t"),
                              .id.bytes = {7, 7, 7},
                              .version = 1,
                              .partition = vp,
                              .partitions_n = 1,
                              .retention_ms = -1,
                              .retention_bytes = -1,
                              .max_message_bytes = 8 << 20,
                              .timestamp_after_max_ms = 3600000,
                              .min_insync_replicas = 2};
    c->n = 1;
    c->item[0] = vt;
    list->chunk = c;
    topics->by_name = topics->by_id = (struct sorted){.n = 1, .part = list, .parts_n = 1};
    topics->refs = none->refs = 1u << 30; /* never freed: the arena has them */
    full->refs = 1;
    full->parts.topics = topics;
    full->parts.deleted = none;
    full->v = (struct view){.version = ++w->version,
                            .cluster_id = SLICE_LIT("three"),
                            .governance = GOVERNANCE_OFF,
                            .topics_n = 1,
                            .topics_all_n = 1,
                            .node = vn,
                            .nodes_n = NODES};
    return &full->v;
}

static void publish(struct world *w)
{
    for (int i = 1; i <= NODES; i++)
        if (w->node[i])
            runtime_set_view(w->node[i], make_view(w));
}

/* Changes of the ISR are the test's own business. */
static void on_catalogue(void *arg, struct request *r)
{
    struct world *w = arg;
    atomic_fetch_add(&w->alters, 1);
    request_free(r);
}

static void on_rejection(void *arg, const struct rejection *r)
{
    (void)arg;
    (void)r;
}

static void on_enforced(void *arg, uint64_t version)
{
    (void)arg;
    (void)version;
}

static void on_fatal(void *arg, const char *message)
{
    (void)arg;
    print_message("fatal: %s\n", message);
    abort();
}

/* ---- Nodes ---- */

static void make_node(struct world *w, int32_t id)
{
    char path[128], name[32];
    struct err err = {0};
    struct certificate c;
    snprintf(path, sizeof path, "%s/%d", w->dir, id);
    snprintf(name, sizeof name, "writ-node-%d", id);
    if (folder_open(&w->folder[id], path, id, "", &err))
        fail_msg("%s", err.msg);
    w->root[id].dir_fd = w->folder[id].dir_fd;
    certificate_make(&c, &w->authority, name, 10);
    struct runtime_tls tls = {
        .ca_cert_pem = w->authority.cert_pem, .cert_pem = c.cert_pem, .key_pem = c.key_pem};
    struct runtime_config config = {
        .broker = {.node_id = id,
                   .advertised_host = SLICE_LIT("127.0.0.1"),
                   .default_partitions = 1,
                   .max_request_bytes = 8 << 20,
                   .fetch_max_bytes = 8 << 20,
                   .replay_memory_bytes = 1 << 20,
                   .broker_epoch = id == 2 ? 0 : 1, /* node 2 hears it later */
                   .replica_lag_ms = 600000,
                   .replica_wait_ms = 500,
                   .replica_fetch_max_bytes = 4 << 20,
                   .seed = (uint64_t)id},
        .store = store_config_default(),
        .root = &w->root[id],
        .kafka_address = "127.0.0.1",
        .replica_address = "127.0.0.1",
        .replica_tls = &tls,
        .max_connections = 10,
        .max_pending = 20,
        .frame_timeout_ms = 30000,
        .idle_timeout_ms = 600000,
        .write_timeout_ms = 30000,
        .memory_bytes = 32 << 20,
        .cores = turns_cores(),
        .judge_threads = 1,
        .hooks = {w, on_catalogue, on_rejection, NULL, NULL, on_enforced, on_fatal},
    };
    config.store.journal_file_bytes = 4 << 20;
    config.store.journal_total_bytes = 32 << 20;
    config.store.seed = (uint64_t)id;
    if (runtime_new(&w->node[id], &config, &err) || runtime_open(w->node[id], &err))
        fail_msg("%s", err.msg);
    if (id == 2)
        runtime_set_broker_epoch(w->node[id], 1);
    certificate_free(&c);
}

static int connect_to(int port)
{
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons((uint16_t)port)};
    struct timeval limit = {.tv_sec = LIMIT_MS / 1000};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    assert_int_equal(connect(fd, (struct sockaddr *)&sa, sizeof sa), 0);
    return fd;
}

static int set_up(void **state)
{
    struct world *w = MEM_NEW(struct world);
    struct err err = {0};
    *state = w;
    signal(SIGPIPE, SIG_IGN);
    strcpy(w->dir, "/tmp/writ-cluster-XXXXXX");
    assert_non_null(mkdtemp(w->dir));
    arena_init(&w->arena, 0);
    authority_make(&w->authority, "the authority");
    w->leader = 1;
    w->isr_n = NODES;
    for (int32_t i = 1; i <= NODES; i++)
        make_node(w, i);
    const struct view *v = make_view(w);
    for (int32_t i = 1; i <= NODES; i++) {
        if (runtime_run(w->node[i], v, &err))
            fail_msg("%s", err.msg);
        w->client[i] = connect_to(runtime_kafka_port(w->node[i]));
    }
    view_unref(v);
    return 0;
}

static void stop_node(struct world *w, int32_t id)
{
    if (!w->node[id])
        return;
    close(w->client[id]);
    runtime_stop(w->node[id], 2000);
    runtime_free(w->node[id]);
    folder_close(&w->folder[id]);
    w->node[id] = NULL;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    for (int32_t i = 1; i <= NODES; i++)
        stop_node(w, i);
    authority_free(&w->authority);
    arena_free(&w->arena);
    char cmd[96];
    snprintf(cmd, sizeof cmd, "rm -rf %s", w->dir);
    assert_int_equal(system(cmd), 0);
    mem_free(w);
    return 0;
}

/* ---- Clients ---- */

static void read_all(int fd, uint8_t *p, size_t n)
{
    while (n) {
        ssize_t got = recv(fd, p, n, 0);
        if (got < 0 && errno == EINTR) /* a call with a timeout is never restarted */
            continue;
        if (got <= 0)
            fail_msg("no answer");
        p += got;
        n -= (size_t)got;
    }
}

/* One call; the answer lives in the arena. */
static void *call(struct world *w, int fd, int16_t api, int16_t version, const void *req)
{
    static int32_t correlation_id;
    struct bytes out = {0};
    struct err err = {0};
    struct wire_request_header h = {.api_key = api,
                                    .api_version = version,
                                    .correlation_id = ++correlation_id,
                                    .client_id = SLICE_LIT("test")};
    size_t start = wire_begin_request(&out, &h);
    assert_int_equal(wire_encode_request(api, version, req, &out), 0);
    wire_end_frame(&out, start, 0);
    assert_int_equal(send(fd, out.p, out.n, MSG_NOSIGNAL), (ssize_t)out.n);
    bytes_free(&out);
    uint8_t head[4];
    read_all(fd, head, 4);
    size_t n = be32_get(head);
    uint8_t *body = arena_alloc(&w->arena, n);
    read_all(fd, body, n);
    int32_t got_id;
    struct slice rest;
    void *resp;
    assert_int_equal(
        wire_decode_response_header((struct slice){body, n}, api, version, &got_id, &rest, &err),
        0);
    assert_int_equal(got_id, correlation_id);
    assert_int_equal(wire_decode_response(api, version, rest, &w->arena, &resp, &err), 0);
    return resp;
}

/* Produces one record of n bytes for all in-sync replicas; its offset. Again while the leader does
 * not know yet that it is one, or the in-sync replicas have not come. */
static int64_t produce(struct world *w, int32_t node, size_t n)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    uint8_t *value = mem_zalloc(n, 1);
    wire_batch_builder_init(&bb, 0);
    wire_batch_builder_add(&bb, thread_wall_ms(), SLICE_NULL, (struct slice){value, n}, NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct wire_produce_request req = wire_produce_request_default;
    p.records = bytes_slice(&batch);
    topic.name = SLICE_LIT("t");
    topic.partition_data = &p;
    topic.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = LIMIT_MS;
    req.topic_data = &topic;
    req.topic_data_n = 1;
    const struct wire_produce_response_partition *r = NULL;
    for (int i = 0; i < LIMIT_MS / 10; i++) {
        const struct wire_produce_response *resp = call(w, w->client[node], WIRE_PRODUCE, 10, &req);
        r = &resp->responses[0].partition_responses[0];
        if (r->error_code != 6 && r->error_code != 19) /* not the leader; not enough replicas */
            break;
        usleep(10000);
    }
    if (r->error_code)
        fail_msg("produce to node %d: error %d", node, r->error_code);
    bytes_free(&batch);
    wire_batch_builder_free(&bb);
    mem_free(value);
    return r->base_offset;
}

/* A figure of the node's metrics. */
struct figure {
    const char *name;
    double value;
    _Atomic bool done;
};

static void on_metrics(void *arg, struct metric_set *set)
{
    struct figure *f = arg;
    f->value = -1;
    for (struct metric_reader r = {.set = set}; metric_next(&r);)
        while (metric_next_sample(&r))
            if (strcmp(r.metric.name, f->name) == 0)
                f->value = r.value;
    metric_set_free(set);
    atomic_store(&f->done, true);
}

static double figure_of(struct world *w, int32_t node, const char *name)
{
    struct figure f = {.name = name};
    runtime_ask_metrics(w->node[node], on_metrics, &f);
    for (int i = 0; i < LIMIT_MS && !atomic_load(&f.done); i++)
        usleep(1000);
    assert_true(atomic_load(&f.done));
    return f.value;
}

/* ---- Tests ---- */

/* What is acknowledged has gone to the followers, over TLS. */
static void test_acknowledged_means_replicated(void **state)
{
    struct world *w = *state;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(produce(w, 1, i % 2 ? 100 : 500000), i);
    assert_true(figure_of(w, 1, "writ_replica_sent_bytes_total") > 2 * 10 * 500000);
    assert_true(figure_of(w, 3, "writ_replica_received_bytes_total") > 10 * 500000);
    assert_int_equal(figure_of(w, 1, "writ_replica_connections"), 2);
    assert_int_equal(figure_of(w, 2, "writ_peer_connections"), 1);
    assert_int_equal(figure_of(w, 1, "writ_replica_handshakes_failed_total"), 0);
    assert_int_equal(figure_of(w, 1, "writ_connections"), 1);
}

/* Another leader; then a node that goes. */
static void test_leader_moves_and_a_node_stops(void **state)
{
    struct world *w = *state;
    int64_t next = produce(w, 1, 100) + 1;
    w->leader = 2;
    w->leader_epoch++;
    w->partition_epoch++;
    publish(w);
    assert_int_equal(produce(w, 2, 100000), next);
    stop_node(w, 3);
    w->isr_n = 2;
    w->partition_epoch++;
    publish(w);
    assert_int_equal(produce(w, 2, 100), next + 1);
    assert_int_equal(figure_of(w, 2, "writ_replica_connections"), 1);
}

struct hold {
    _Atomic bool begun, over;
};

static void on_report(void *arg, const struct report *r)
{
    struct hold *hold = arg;
    (void)r;
    atomic_store(&hold->begun, true);
    while (!atomic_load(&hold->over))
        usleep(1000);
}

/* Asks for the ages until the data thread's is at least `least_ms`, or 0 for 0; how long that takes
 * is the machine's affair. */
static uint32_t data_age_ms(struct world *w, uint32_t least_ms)
{
    struct runtime_health h = {0};
    for (int i = 0; i < LIMIT_MS / 20; i++) {
        runtime_health(w->node[1], &h);
        if (least_ms ? h.data_age_ms >= least_ms : !h.data_age_ms && !h.disk_age_ms)
            break;
        usleep(20000);
    }
    return h.data_age_ms;
}

/* A data thread that does not come round is seen; one that does has no age. */
static void test_ages(void **state)
{
    struct world *w = *state;
    struct hold hold = {0};
    produce(w, 1, 100);
    assert_int_equal(data_age_ms(w, 0), 0);
    runtime_ask_report(w->node[1], on_report, &hold);
    while (!atomic_load(&hold.begun))
        usleep(1000);
    uint32_t held_ms = data_age_ms(w, 250);
    atomic_store(&hold.over, true);
    assert_true(held_ms >= 250);
    assert_int_equal(data_age_ms(w, 0), 0);
}

/* Leases and epochs are taken at any time, and until the end. */
static void test_leases_and_epochs(void **state)
{
    struct world *w = *state;
    for (int i = 0; i < 100; i++) {
        runtime_set_lease(w->node[1], thread_boot_ms() + 2000);
        runtime_set_broker_epoch(w->node[1], 1);
    }
    produce(w, 1, 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_acknowledged_means_replicated, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_leader_moves_and_a_node_stops, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_ages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_leases_and_epochs, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
