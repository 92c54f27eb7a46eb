/* Three control threads in one process, over a plain link, without data threads: hooks stand in for
 * them. What is asked of any of them is decided by the controller, and answered when all enforce
 * it. */
#include "base/json.h"
#include "base/mem.h"
#include "control/control.h"
#include "runtime/runtime.h"

#include "../../lib/free_port.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

enum { NODES = 3, WAIT_MS = 60000 };

struct node {
    struct control *control;
    struct link_bundle *bundle;
    struct cluster_peers *peers;
    char data[128], listen[64];
    int dir_fd;
    _Atomic bool serving, holds, left;
    _Atomic uint64_t held, enforced, leases, broker_epoch;
    _Atomic bool reports_tier;
};

static struct node node[NODES];
static char folder[] = "/tmp/writ-control-XXXXXX";

static int64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* ---- What stands in for the data thread ---- */

static void enforce(struct node *n, uint64_t version)
{
    atomic_store(&n->enforced, version);
    control_enforced(n->control, version);
}

static void on_view(void *arg, const struct view *v)
{
    struct node *n = arg;
    if (!n->control)
        n->held = v->version;
    else if (atomic_load(&n->holds))
        atomic_store(&n->held, v->version);
    else
        enforce(n, v->version);
    view_unref(v);
}

static void on_registered(void *arg, const struct view *v, uint64_t broker_epoch)
{
    struct node *n = arg;
    assert_true(broker_epoch > 0);
    atomic_store(&n->broker_epoch, broker_epoch);
    control_runs(n->control);
    enforce(n, v->version);
}

static void on_serving(void *arg)
{
    atomic_store(&((struct node *)arg)->serving, true);
}

static void on_lease(void *arg, int64_t until_boot_ms)
{
    (void)until_boot_ms;
    atomic_fetch_add(&((struct node *)arg)->leases, 1);
}

static void on_isolated(void *arg, bool is_isolated)
{
    (void)arg;
    (void)is_isolated;
}

static void on_health(void *arg, struct runtime_health *out)
{
    (void)arg;
    *out = (struct runtime_health){0};
}

/* As when the data thread has ended. */
static void on_with_broker(void *arg, void (*call)(void *call_arg, struct broker *b),
                           void *call_arg)
{
    (void)arg;
    call(call_arg, NULL);
}

static void on_want_report(void *arg)
{
    struct node *n = arg;
    struct report_partition p[] = {
        {.topic = SLICE_LIT("tiered"),
         .log_end_offset = 15,
         .size_bytes = 900,
         .local_start_offset = 6,
         .unuploaded_bytes = 500},
        {.topic = SLICE_LIT("tiered"), .partition = 1, .log_end_offset = 1, .size_bytes = 7},
    };
    struct report r = {.made_at_ms = 1, .partition = p, .partitions_n = n->reports_tier ? 2 : 0};
    control_report(n->control, &r);
}

static bool on_background(void *arg, void (*task)(void *task_arg), void *task_arg)
{
    (void)arg;
    task(task_arg);
    return true;
}

static void on_epoch(void *arg, uint64_t broker_epoch)
{
    (void)arg;
    (void)broker_epoch;
}

static void on_left(void *arg)
{
    atomic_store(&((struct node *)arg)->left, true);
}

static void on_ended(void *arg, const char *why, const char *what_to_do)
{
    (void)arg;
    (void)what_to_do;
    fail_msg("a node ended: %s", why);
}

static void on_fatal(void *arg, const char *why)
{
    (void)arg;
    fail_msg("fatal: %s", why);
}

/* An admin API call: echoed. */
static void on_http(void *arg, int32_t from, struct slice call, struct link_answer *to)
{
    struct node *n = arg;
    struct bytes text = {0};
    bytes_printf(&text, "%d from %d: %.*s", n->bundle->identity.node_id, from, SLICE_FMT(call));
    control_http_answer(n->control, to, ERR_OK, bytes_slice(&text));
    bytes_free(&text);
}

/* ---- Life ---- */

static void begin(struct node *n)
{
    struct err err = {0};
    struct control_config config = {
        .data = n->data,
        .dir_fd = n->dir_fd,
        .bundle = n->bundle,
        .peers = n->peers,
        .peer_listen = n->listen,
        .peer_advertise = "",
        .plain = true,
        .governance_off = true,
        .has_tier_store = true,
        .kafka_host = "127.0.0.1",
        .kafka_port = 1,
        .replica_host = "127.0.0.1",
        .replica_port = 1,
        .admin_url = "http://127.0.0.1:1",
        .rack = "",
        .renew_before_ms = INT64_MAX, /* at once */
        .liveness_ms = 1000,
        .lease_ms = 2000,
        .election_ms = 500,
        .hooks = {.arg = n,
                  .view = on_view,
                  .registered = on_registered,
                  .epoch = on_epoch,
                  .serving = on_serving,
                  .lease = on_lease,
                  .isolated = on_isolated,
                  .health = on_health,
                  .want_report = on_want_report,
                  .with_broker = on_with_broker,
                  .background = on_background,
                  .http = on_http,
                  .left = on_left,
                  .ended = on_ended,
                  .fatal = on_fatal},
    };
    n->serving = n->holds = n->left = false;
    if (control_open(&n->control, &config, &err))
        fail_msg("control_open: %s", err.msg);
    assert_int_equal(control_run(n->control, &err), 0);
    control_recovered(n->control, true);
}

static void end(struct node *n)
{
    control_stop(n->control);
    control_free(n->control);
    n->control = NULL;
}

static void until(bool (*true_now)(void), const char *what)
{
    for (int64_t end_ms = now_ms() + WAIT_MS; !true_now(); usleep(5000))
        if (now_ms() > end_ms)
            fail_msg("not within %d s: %s", WAIT_MS / 1000, what);
}

static bool all_serve(void)
{
    bool all = true;
    for (int i = 0; i < NODES; i++)
        all &= !node[i].control || atomic_load(&node[i].serving);
    return all;
}

static int controller(void)
{
    for (int i = 0; i < NODES; i++) {
        struct control_facts *f = MEM_NEW(struct control_facts);
        bool here = false;
        if (node[i].control) {
            control_facts(node[i].control, f);
            here = f->ready;
        }
        mem_free(f);
        if (here)
            return i;
    }
    return -1;
}

static bool has_controller(void)
{
    return controller() >= 0;
}

/* ---- Asking ---- */

struct asked {
    _Atomic bool done;
    struct result result;
};

static void on_result(void *arg, struct result *r)
{
    struct asked *a = arg;
    a->result = *r; /* and what it owns */
    mem_free(r);
    atomic_store(&a->done, true);
}

static void ask_topic(struct node *n, const char *name, struct asked *a)
{
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    *a = (struct asked){0};
    r->principal = SLICE_LIT("test");
    r->name = arena_copy(&r->arena, slice_str(name));
    r->topic.partitions = 3;
    r->topic.replicas = NODES;
    control_ask(n->control, r, on_result, a);
}

static void wait_done(struct asked *a)
{
    for (int64_t end_ms = now_ms() + WAIT_MS; !atomic_load(&a->done); usleep(2000))
        if (now_ms() > end_ms)
            fail_msg("no answer within %d s", WAIT_MS / 1000);
}

static void start_three(void **state)
{
    (void)state;
    struct link_voter voter[NODES];
    struct link_bundle *b = mem_zalloc(NODES, sizeof *b);
    struct err err;
    memset(voter, 0, sizeof voter);
    for (int i = 0; i < NODES; i++) {
        voter[i].node_id = i + 1;
        snprintf(voter[i].address, sizeof voter[i].address, "127.0.0.1:%d", free_port());
    }
    assert_int_equal(link_bundles_make(voter, NODES, b, &err), 0);
    for (int i = 0; i < NODES; i++) {
        struct node *n = &node[i];
        snprintf(n->data, sizeof n->data, "%s/%d", folder, i + 1);
        snprintf(n->listen, sizeof n->listen, "%.60s", voter[i].address);
        assert_int_equal(mkdir(n->data, 0700), 0);
        n->dir_fd = open(n->data, O_RDONLY | O_DIRECTORY);
        n->bundle = &b[i];
        n->bundle->identity.incarnation = (uint64_t)i + 100;
        n->peers = MEM_NEW(struct cluster_peers);
        begin(n);
    }
    until(all_serve, "three nodes serve");
    until(has_controller, "a controller");
}

static struct request *request_of(enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->principal = SLICE_LIT("test");
    return r;
}

/* A folder of so many contracts, and a team that has them. */
static struct request *large_folder(size_t topics)
{
    struct request *r = request_of(REQUEST_APPLY);
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    bytes_add_str(&text, "[{\"kind\":\"Team\",\"name\":\"t\"}");
    for (size_t i = 0; i < topics; i++)
        bytes_printf(&text,
                     ",{\"kind\":\"Topic\",\"name\":\"large.%zu\",\"team\":\"t\",\"replicas\":1,"
                     "\"value\":{\"format\":\"bytes\"}}",
                     i);
    bytes_add_str(&text, "]");
    assert_int_equal(json_parse(&doc, bytes_slice(&text), NULL, NULL), 0);
    r->apply.documents = mem_zalloc(topics + 1, sizeof *r->apply.documents);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i)) {
        r->apply.documents[r->apply.documents_n].document = document_parse(&doc, i, &errors);
        assert_non_null(r->apply.documents[r->apply.documents_n++].document);
    }
    json_free(&doc);
    bytes_free(&text);
    request_prepare(r);
    return r;
}

static void drain(struct node *n, bool enable)
{
    struct asked a = {0};
    struct request *r = request_of(REQUEST_NODE_DRAIN);
    r->node.id = NODES;
    r->node.drain = enable;
    control_ask(n->control, r, on_result, &a);
    wait_done(&a);
    assert_int_equal(a.result.code, ERR_OK);
    result_free(&a.result);
}

/* A node's state changes while a folder is decided on, so it is decided again; other requests are
 * under way at each moment. Each gets its own answer. */
static void test_large_beside_others(void **state)
{
#ifdef __SANITIZE_THREAD__ /* with more, one slice of the work outlasts the election timeout */
    enum { TOPICS = 1000, OTHERS = 16 };
#else
    enum { TOPICS = 15000, OTHERS = 16 };
#endif
    char created[32];
    (void)snprintf(created, sizeof created, "\"created\":%d", TOPICS + 1);
    struct asked a = {0}, other[OTHERS];
    size_t answered = 0;
    start_three(state);
    struct node *n = &node[controller()];
    struct request *r = large_folder(TOPICS);
    memset(other, 0, sizeof other);
    for (size_t i = 0; i < OTHERS; i++)
        atomic_store(&other[i].done, true);
    control_ask(n->control, r, on_result, &a);
    int64_t end_ms = now_ms() + 6 * WAIT_MS;
    for (bool drained = false; !atomic_load(&a.done) || answered < OTHERS; usleep(200)) {
        assert_true(now_ms() < end_ms);
        answered = 0;
        for (size_t i = 0; i < OTHERS; i++) {
            if (!atomic_load(&other[i].done))
                continue;
            if (other[i].result.version) {
                assert_int_equal(other[i].result.code, ERR_OK);
                assert_true(other[i].result.first_producer_id >= 0);
                assert_int_equal(other[i].result.body.n, 0);
            }
            result_free(&other[i].result);
            other[i] = (struct asked){0};
            if (atomic_load(&a.done)) {
                atomic_store(&other[i].done, true);
                answered++;
                continue;
            }
            r = request_of(REQUEST_PRODUCER_IDS);
            r->producer_ids.count = 1;
            control_ask(n->control, r, on_result, &other[i]);
        }
        if (!drained)
            drain(n, drained = true);
    }
    assert_int_equal(a.result.code, ERR_OK);
    if (!strstr(bytes_cstr(&a.result.body), created))
        fail_msg("the folder got another answer: %.200s", bytes_cstr(&a.result.body));
    result_free(&a.result);
    drain(n, false);
    for (int i = 0; i < NODES; i++)
        end(&node[i]);
}

static void test_asked_anywhere(void **state)
{
    struct asked a;
    start_three(state);
    for (int i = 0; i < NODES; i++) {
        char name[16];
        snprintf(name, sizeof name, "topic-%d", i);
        ask_topic(&node[i], name, &a);
        wait_done(&a);
        assert_int_equal(a.result.code, ERR_OK);
        for (int k = 0; k < NODES; k++)
            assert_true(atomic_load(&node[k].enforced) >= a.result.version);
        result_free(&a.result);
    }
    ask_topic(&node[0], "topic-0", &a); /* a refusal comes from there too */
    wait_done(&a);
    assert_int_equal(a.result.code, ERR_CONFLICT);
    assert_string_equal(a.result.reason, "topic.exists");
    result_free(&a.result);
}

static struct result ask_and_wait(struct node *n, struct request *r)
{
    struct asked a = {0};
    control_ask(n->control, r, on_result, &a);
    wait_done(&a);
    return a.result;
}

/* A topic with tiering on and two partitions, both on this node. */
static struct topic_id create_tiered(const int32_t *id)
{
    const struct view_config on = {SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")};
    const struct request_partition place[] = {{.replica = id, .replicas_n = 1},
                                              {.partition = 1, .replica = id, .replicas_n = 1}};
    struct request *r = request_of(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("tiered");
    r->topic = (struct request_topic){.partitions = 2,
                                      .replicas = 1,
                                      .config = &on,
                                      .config_n = 1,
                                      .assignment = place,
                                      .assignments_n = 2};
    struct result out = ask_and_wait(&node[*id - 1], r);
    assert_int_equal(out.code, ERR_OK);
    struct topic_id topic = out.topic_id;
    result_free(&out);
    return topic;
}

/* A follower commits a row, and its report of the partition reaches the controller's guards. */
static void test_tiered_storage(void **state)
{
    (void)state;
    const int32_t id = (controller() + 1) % NODES + 1;
    struct node *n = &node[id - 1];
    const struct request_tier_item item = {.topic = create_tiered(&id),
                                           .topic_version = 1,
                                           .row = {.version = 1, .end = 10, .size_bytes = 1000}};
    for (int repeated = 0; repeated < 2; repeated++) {
        struct request *r = request_of(REQUEST_TIER);
        r->tier = (struct request_tier){
            .item = &item, .n = 1, .sender_id = id, .sender_epoch = n->broker_epoch};
        struct result out = ask_and_wait(n, r);
        assert_int_equal(out.code, ERR_OK);
        assert_int_equal(out.changed, !repeated);
        assert_true(out.version > 0 && atomic_load(&n->enforced) >= out.version);
        result_free(&out);
    }
    static const char text[] =
        "{\"kind\":\"Topic\",\"name\":\"tiered\",\"team\":\"t\",\"partitions\":2,"
        "\"value\":{\"format\":\"bytes\"},\"retention\":{\"time\":\"1h\"}}";
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    struct request *r = request_of(REQUEST_APPLY);
    assert_int_equal(json_parse(&doc, slice_str(text), NULL, NULL), 0);
    r->apply = (struct request_apply){MEM_NEW(struct request_document), .documents_n = 1};
    r->apply.documents->document = document_parse(&doc, 0, &errors);
    atomic_store(&n->reports_tier, true);
    struct result out = ask_and_wait(&node[controller()], r);
    if (!strstr(bytes_cstr(&out.body), "up to 16 records (1507 bytes"))
        fail_msg("%s", bytes_cstr(&out.body));
    result_free(&out);
    json_free(&doc);
}

/* One node does not enforce what the request changes, until it does. */
static void ask_beside_slow(struct request *r)
{
    struct asked a = {0};
    int slow = (controller() + 1) % NODES;
    atomic_store(&node[slow].holds, true);
    control_ask(node[controller()].control, r, on_result, &a);
    usleep(400000); /* its lease is renewed meanwhile: it cannot lapse */
    assert_false(atomic_load(&a.done));
    atomic_store(&node[slow].holds, false);
    enforce(&node[slow], atomic_load(&node[slow].held));
    wait_done(&a);
    assert_int_equal(a.result.code, ERR_OK);
    assert_true(atomic_load(&node[slow].enforced) >= a.result.version);
    result_free(&a.result);
}

static void test_waits_for_all(void **state)
{
    (void)state;
    struct request *r = request_of(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT("held");
    r->topic.partitions = 3;
    r->topic.replicas = NODES;
    ask_beside_slow(r);
    for (int begins = 1; begins >= 0; begins--) { /* leaders take a backup's records by it */
        r = request_of(REQUEST_RESTORE);
        r->restore.backup_id = SLICE_LIT("backup");
        r->restore.step = begins ? RESTORE_STEP_BEGIN : RESTORE_STEP_END;
        ask_beside_slow(r);
    }
}

static struct bytes heard;
static _Atomic bool heard_done;

static void on_heard(void *arg, enum err_code code, struct slice body)
{
    (void)arg;
    assert_int_equal(code, ERR_OK);
    bytes_add_slice(&heard, body);
    atomic_store(&heard_done, true);
}

static bool was_heard(void)
{
    return atomic_load(&heard_done);
}

static void test_http(void **state)
{
    (void)state;
    control_http(node[0].control, 3, SLICE_LIT("GET /v1/x"), 3000, on_heard, NULL);
    until(was_heard, "an answer of node 3");
    assert_string_equal(bytes_cstr(&heard), "3 from 1: GET /v1/x");
    bytes_free(&heard);
}

/* The controller leaves in order, then its thread ends: the others go on, and it comes back. */
static void test_controller_leaves(void **state)
{
    (void)state;
    struct asked a;
    int old = controller();
    control_leave(node[old].control, 5000);
    for (int64_t end_ms = now_ms() + WAIT_MS; !atomic_load(&node[old].left); usleep(5000))
        assert_true(now_ms() < end_ms);
    end(&node[old]);
    until(has_controller, "another controller");
    assert_int_not_equal(controller(), old);
    ask_topic(&node[(old + 1) % NODES], "after", &a);
    wait_done(&a);
    assert_int_equal(a.result.code, ERR_OK);
    result_free(&a.result);
    begin(&node[old]);
    until(all_serve, "it serves again");
    ask_topic(&node[old], "after", &a);
    wait_done(&a);
    assert_string_equal(a.result.reason, "topic.exists");
    result_free(&a.result);
    for (int i = 0; i < NODES; i++)
        assert_true(atomic_load(&node[i].leases) > 0);
}

static bool all_renewed(void)
{
    bool all = true;
    for (int i = 0; i < NODES; i++) {
        struct control_facts *f = MEM_NEW(struct control_facts);
        control_facts(node[i].control, f);
        all &= f->cert_renewed_ms >= f->cert_expires_ms && f->cert_renewed_ms > 0;
        mem_free(f);
    }
    return all;
}

/* Each node has asked the controller for a new certificate, the controller itself, and keeps it
 * with the key that it had. */
static void test_certificates_are_renewed(void **state)
{
    (void)state;
    until(all_renewed, "three new certificates");
    for (int i = 0; i < NODES; i++) {
        struct link_bundle *b = MEM_NEW(struct link_bundle);
        const struct link_identity *old = &node[i].bundle->identity;
        bool found = false;
        struct err err;
        assert_int_equal(cluster_file_load(node[i].dir_fd, b, &found, &err), 0);
        assert_true(found);
        assert_int_equal(link_identity_check(&b->identity, &err), 0);
        assert_string_not_equal(b->identity.cert_pem, old->cert_pem);
        assert_string_equal(b->identity.key_pem, old->key_pem);
        assert_int_equal(link_identity_node(old->ca_cert_pem, b->identity.cert_pem), i + 1);
        mem_free(b);
    }
}

/* Without a majority nothing is decided, and what is asked is told so when its time is up. */
static void test_no_majority(void **state)
{
    (void)state;
    struct asked a;
    end(&node[1]);
    end(&node[2]);
    ask_topic(&node[0], "never", &a);
    wait_done(&a);
    assert_int_equal(a.result.code, ERR_UNAVAILABLE);
    result_free(&a.result);
    end(&node[0]);
}

static int open_folder(void **state)
{
    (void)state;
    memset(node, 0, sizeof node);
    memset(folder + strlen(folder) - 6, 'X', 6);
    return mkdtemp(folder) == NULL;
}

static int remove_folder(void **state)
{
    char command[100];
    (void)state;
    for (int i = 0; i < NODES; i++) {
        close(node[i].dir_fd);
        mem_free(node[i].peers);
    }
    mem_free(node[0].bundle);
    snprintf(command, sizeof command, "rm -rf %s", folder);
    return system(command);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_asked_anywhere),    cmocka_unit_test(test_tiered_storage),
        cmocka_unit_test(test_waits_for_all),     cmocka_unit_test(test_http),
        cmocka_unit_test(test_controller_leaves), cmocka_unit_test(test_certificates_are_renewed),
        cmocka_unit_test(test_no_majority),
    };
    /* In its own cluster: on a busy machine, its topics make later requests time out. */
    const struct CMUnitTest large[] = {cmocka_unit_test(test_large_beside_others)};
    return sodium_init() < 0 || cmocka_run_group_tests(tests, open_folder, remove_folder) ||
           cmocka_run_group_tests(large, open_folder, remove_folder);
}
