#include "runtime/internal.h"

#include "address/sockets.h"
#include "admit/batch_notes.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/access/node_keys.h"
#include "disk/limits.h"
#include "disk/volume.h"
#include "kafka/kafka.h"
#include "log/tail.h"
#include "net/limits.h"
#include "objectstore/tier/tierstore.h"
#include "runtime/limits.h"
#include "threads/cores.h"
#include "threads/thread.h"
#include "usage/connections.h"

#include <stdio.h>
#include <sys/random.h>

/* ---- The world's callbacks ---- */

static void on_opened(void *arg, uint64_t conn, int32_t node, struct slice peer,
                      const struct broker_visitor *visitor)
{
    struct runtime *rt = arg;
    struct event ev = {.kind = EVENT_CONN_OPEN,
                       .conn = conn,
                       .node = node,
                       .peer = peer,
                       .visitor = *visitor,
                       .connections_left = 1 + sockets_spare(SOCKETS_KAFKA)};
    runtime_step(rt, &ev);
}

/* On a network thread. */
static struct batch_notes *inspect_frame(struct slice frame, bool is_response)
{
    return frame.n < BATCH_NOTES_FRAME_MIN_BYTES ? NULL : broker_inspect(frame, is_response);
}

static void on_request(void *arg, uint64_t conn, struct buf *frame)
{
    struct runtime *rt = arg;
    struct event ev = {
        .kind = EVENT_REQUEST, .conn = conn, .frame = frame, .notes = net_frame_notes(rt->net)};
    runtime_step(rt, &ev);
}

static void on_closed(void *arg, uint64_t conn)
{
    struct event ev = {.kind = EVENT_CONN_CLOSED, .conn = conn};
    runtime_step(arg, &ev);
}

static void on_response(void *arg, int32_t node, struct buf *frame)
{
    struct runtime *rt = arg;
    struct event ev = {.kind = EVENT_PEER_RESPONSE,
                       .node = node,
                       .frame = frame,
                       .notes = net_frame_notes(rt->net)};
    runtime_step(rt, &ev);
}

static void on_receiving(void *arg, int32_t node)
{
    struct event ev = {.kind = EVENT_PEER_RECEIVING, .node = node};
    runtime_step(arg, &ev);
}

static void on_peer_closed(void *arg, int32_t node)
{
    struct event ev = {.kind = EVENT_PEER_CLOSED, .node = node};
    runtime_step(arg, &ev);
}

static bool on_in_use(void *arg, uint64_t conn)
{
    const struct runtime *rt = arg;
    return broker_conn_holds_locks(rt->broker, conn);
}

static uint32_t on_pending(void *arg, uint64_t conn)
{
    struct runtime *rt = arg;
    return broker_conn_pending(rt->broker, conn);
}

static void on_hung_up(void *arg, uint64_t conn)
{
    struct runtime *rt = arg;
    broker_conn_hung_up(rt->broker, conn);
}

static void on_took(void *arg, uint64_t conn, uint64_t took_ns)
{
    struct runtime *rt = arg;
    broker_conn_took(rt->broker, conn, took_ns);
}

static void on_warm(void *arg, uint64_t conn, const char *path, uint64_t position, size_t n)
{
    struct runtime *rt = arg;
    struct plog_range range = {.position = position, .size_bytes = n};
    snprintf(range.path, sizeof range.path, "%s", path);
    reader_push(rt->reader, MESSAGE_WARMED, conn, &range, net_is_node(rt->net, conn),
                net_cold_since_ns(rt->net, conn));
}

static size_t on_tail(void *arg, const struct fdcache_file *file, uint64_t position, size_t *size,
                      struct slice *out, size_t out_max)
{
    const struct runtime *rt = arg;
    return store_tail_find(broker_store(rt->broker), file->path, file->tag, position, size, out,
                           out_max);
}

static struct buf_slice on_tail_ref(void *arg, const struct fdcache_file *file, uint64_t position,
                                    size_t size)
{
    const struct runtime *rt = arg;
    return store_tail_ref(broker_store(rt->broker), file->path, file->tag, position, size);
}

static bool on_idle(void *arg)
{
    const struct runtime *rt = arg;
    return !atomic_load_explicit(&reader_stats(rt->reader)->yielding, memory_order_relaxed);
}

static void on_follow(void *arg, const char *path, uint64_t position, size_t n)
{
    struct runtime *rt = arg;
    struct plog_range range = {.position = position, .size_bytes = n};
    snprintf(range.path, sizeof range.path, "%s", path);
    reader_follow(rt->reader, &range);
}

static void on_budget(void *arg)
{
    struct runtime *rt = arg;
    inbox_send(&rt->inbox, MESSAGE_BUDGET, 0, NULL);
}

static void on_prepare(uv_prepare_t *h)
{
    runtime_turn(h->data, false);
}

static void on_check(uv_check_t *h)
{
    runtime_turn(h->data, true);
}

static void tell_space(struct runtime *rt)
{
    struct volume_space space;
    if (!volume_measure(rt->config.root->dir_fd, &space))
        return;
    struct event ev = {.kind = EVENT_SPACE,
                       .free_bytes = space.free_bytes,
                       .total_bytes = space.total_bytes,
                       .reserved_bytes = space.reserved_bytes,
                       .watermark_bytes = rt->config.watermark_bytes,
                       .sync_ns = atomic_exchange(&rt->watch.quickest_ns, 0)};
    runtime_step(rt, &ev);
}

/* A removed file keeps its space as long as any cache of descriptors has it. */
static void tell_removals(struct runtime *rt)
{
    uint64_t removals = atomic_load(&rt->config.root->removals);
    if (removals == rt->removals_told)
        return;
    rt->removals_told = removals;
    files_note_removals(&rt->files);
    net_close_files(rt->net);
    reader_note_removals(rt->reader);
    for (int q = 0; q < DISK_QUEUES_N; q++)
        writer_note_removals(rt->writer[q]);
}

static void on_second(uv_timer_t *t)
{
    tell_removals(t->data);
    tell_space(t->data);
}

/* ---- Life ---- */

static void init_loop(struct runtime *rt)
{
    uv_prepare_init(&rt->loop, &rt->prepare);
    uv_check_init(&rt->loop, &rt->check);
    uv_idle_init(&rt->loop, &rt->more);
    uv_timer_init(&rt->loop, &rt->tick);
    uv_timer_init(&rt->loop, &rt->second);
    uv_timer_init(&rt->loop, &rt->grace);
    rt->prepare.data = rt->check.data = rt;
    rt->tick.data = rt->second.data = rt->grace.data = rt;
    budget_init(&rt->budget, rt->config.memory_bytes, on_budget, rt);
    budget_init(&rt->replica_budget, REPLICA_MEMORY_BYTES, on_budget, rt);
}

/* An answer to a follower may be larger than what was asked for by one batch, which is never larger
 * than a request, and by what surrounds the records. */
static uint32_t answer_max_bytes(const struct broker_config *k)
{
    int64_t n = k->replica_fetch_max_bytes + k->max_request_bytes + REPLICA_ANSWER_EXTRA_BYTES;
    return n < INT32_MAX ? (uint32_t)n : INT32_MAX;
}

static bool accepts_node(void *arg, int32_t node, const uint8_t key_sha256[32])
{
    const struct runtime *rt = arg;
    const struct view *v = broker_view(rt->broker);
    return v && view_accepts_node(v, node, key_sha256);
}

static void init_net(struct runtime *rt)
{
    const struct runtime_config *k = &rt->config;
    if (rt->tls)
        tls_set_key_check(rt->tls, (struct tls_key_check){accepts_node, rt});
    int64_t most = connections_ceiling(k->max_connections) + CONNECTIONS_UNCOUNTED;
    struct net_config config = {
        .max_connections = most < NET_CLIENTS_MAX ? (uint32_t)most : NET_CLIENTS_MAX,
        .max_frame_bytes = (uint32_t)k->broker.max_request_bytes,
        .max_pending = k->max_pending,
        .max_out_bytes = k->memory_bytes / 2,
        .frame_timeout_ms = k->frame_timeout_ms,
        .idle_timeout_ms = k->idle_timeout_ms,
        .write_timeout_ms = k->write_timeout_ms,
        .budget = &rt->budget,
        .replica_budget = &rt->replica_budget,
        .answer_max_bytes = answer_max_bytes(&k->broker),
        .dir_fd = k->root->dir_fd,
        .tls = rt->tls,
        .threads = cores_loops(k->cores),
        .inspect = inspect_frame,
    };
    struct net_handler handler = {.arg = rt,
                                  .opened = on_opened,
                                  .request = on_request,
                                  .closed = on_closed,
                                  .pending = on_pending,
                                  .hung_up = on_hung_up,
                                  .in_use = on_in_use,
                                  .took = on_took,
                                  .tail = on_tail,
                                  .tail_ref = on_tail_ref,
                                  .warm = on_warm,
                                  .follow = on_follow,
                                  .idle = on_idle,
                                  .response = on_response,
                                  .receiving = on_receiving,
                                  .peer_closed = on_peer_closed};
    net_new(&rt->net, &rt->loop, &config, &handler);
}

int runtime_open(struct runtime *rt, struct err *err)
{
    struct broker_config config = rt->config.broker;
    config.handlers = kafka_handlers;
    config.max_connections = rt->config.max_connections;
    config.request_memory_bytes = (int64_t)rt->config.memory_bytes;
    if (rt->config.cores >= CORES_PARALLEL_FROM)
        config.verify_in_pool_above_bytes = POOL_VERIFY_ABOVE_BYTES;
    if (!config.advertised_port)
        config.advertised_port = net_port(rt->net);
    rt->epoch_told = config.broker_epoch;
    if (getrandom(config.login_secret, sizeof config.login_secret, 0) != sizeof config.login_secret)
        return err_set(err, ERR_IO, "cannot get random bytes");
    return broker_new(&rt->broker, &config, &rt->files.disk, &rt->config.store, thread_steady_ms(),
                      err);
}

bool runtime_was_clean(const struct runtime *rt)
{
    return broker_was_clean(rt->broker);
}

bool runtime_has_deferred(const struct runtime *rt)
{
    return broker_has_deferred(rt->broker);
}

void runtime_free(struct runtime *rt)
{
    rt->ended = true;
    tierstore_free(rt->tier_store);
    inbox_drain(&rt->inbox);
    net_shutdown(rt->net);
    uv_handle_t *handle[] = {(uv_handle_t *)&rt->prepare, (uv_handle_t *)&rt->check,
                             (uv_handle_t *)&rt->more,    (uv_handle_t *)&rt->tick,
                             (uv_handle_t *)&rt->second,  (uv_handle_t *)&rt->grace};
    for (size_t i = 0; i < sizeof handle / sizeof *handle; i++)
        uv_close(handle[i], NULL);
    inbox_end(&rt->inbox);
    net_free(rt->net);
    tls_free(rt->tls);
    effects_free(&rt->fx);
    for (struct group_delete *d; (d = rt->deletes);) {
        rt->deletes = d->next;
        group_delete_free(d);
    }
    if (rt->broker) {
        broker_keep_seen(rt->broker);
        broker_save_flows(rt->broker);
        broker_free(rt->broker);
    }
    for (int q = 0; q < DISK_QUEUES_N; q++)
        if (rt->writer[q])
            writer_free(rt->writer[q]); /* stopped; only now: runtime_health comes from elsewhere */
    alarms_free(&rt->damage_alarms);
    alarms_free(&rt->broker_alarms);
    files_free(&rt->files);
    arena_free(&rt->arena);
    mem_free(rt->result);
    for (int q = 0; q < DISK_QUEUES_N; q++) /* some may have been held to the end */
        disk_ops_free(&(struct disk_ops){.op = rt->batch[q].op, .n = rt->batch[q].n});
    mem_free(rt);
}

static int listen_for_clients(struct runtime *rt, const struct runtime_config *k, struct err *err)
{
    int rc = k->kafka_address ? net_listen(rt->net, k->kafka_address, k->kafka_port, err) : 0;
    for (size_t i = 0; i < k->listeners_n && !rc; i++) {
        const struct runtime_listener *l = &k->listener[i];
        rc = net_listen_too(rt->net, l->address, l->port, l->visitor, l->got, err);
    }
    return rc;
}

int runtime_new(struct runtime **out, const struct runtime_config *config, struct err *err)
{
    struct runtime *rt = MEM_NEW(struct runtime);
    rt->damage_lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    rt->config = *config;
    arena_init(&rt->arena, 0);
    const struct runtime_tls *tls = config->replica_tls;
    int rc = tls ? tls_new(&rt->tls, tls->ca_cert_pem, tls->cert_pem, tls->key_pem,
                           config->broker.node_id, err)
                 : 0;
    if (!rc)
        rc = inbox_open(&rt->inbox, &rt->loop, runtime_receive, rt, err);
    if (rc) {
        tls_free(rt->tls);
        mem_free(rt);
        return rc;
    }
    rt->config.replica_tls = NULL; /* borrowed until now */
    init_loop(rt);
    files_init(&rt->files, config->root, FDCACHE_DISK_MAX);
    init_net(rt);
    rt->config.tier_store = NULL; /* likewise */
    if (config->tier_store)
        rc = tierstore_new(&rt->tier_store, config->tier_store, err);
    if (!rc)
        rc = listen_for_clients(rt, config, err);
    if (!rc && config->replica_address)
        rc = net_listen_replicas(rt->net, config->replica_address, config->replica_port, err);
    if (rc) {
        runtime_free(rt);
        return rc;
    }
    *out = rt;
    return 0;
}

int runtime_kafka_port(const struct runtime *rt)
{
    return net_port(rt->net);
}

int runtime_replica_port(const struct runtime *rt)
{
    return net_replica_port(rt->net);
}

static int start_threads(struct runtime *rt, struct err *err)
{
    int rc = remover_start(&rt->remover, rt->config.root, &rt->watch, err);
    if (!rc)
        rc = runtime_start_writers(rt, err);
    struct pool_config pool = {.threads = rt->config.judge_threads,
                               .inbox = &rt->inbox,
                               .done_kind = MESSAGE_JUDGED,
                               .worked_kind = MESSAGE_WORKED,
                               .root = rt->config.root};
    if (!rc)
        rc = pool_start(&rt->pool, &pool, err);
    struct compaction_thread_config slow = {rt->config.root, &rt->watch, &rt->inbox, MESSAGE_WORKED,
                                            DISK_WORK_COMPACTION};
    if (!rc)
        rc = compaction_thread_start(&rt->slow, &slow, err);
    struct reader_config reader = {.root = rt->config.root,
                                   .inbox = &rt->inbox,
                                   .watch = &rt->watch,
                                   .yields = rt->config.reading_yields};
    if (!rc)
        rc = reader_start(&rt->reader, &reader, err);
    return rc;
}

static void stop_threads(struct runtime *rt)
{
    atomic_store(&rt->watch.pressed, true);
    if (rt->tier_store)
        tierstore_stop(rt->tier_store);
    if (rt->uploads)
        compaction_thread_stop(rt->uploads);
    if (rt->lookups)
        compaction_thread_stop(rt->lookups);
    if (rt->reader)
        reader_stop(rt->reader);
    if (rt->slow)
        compaction_thread_stop(rt->slow);
    if (rt->pool)
        pool_stop(rt->pool);
    for (int q = DISK_QUEUES_N - 1; q >= 0; q--)
        if (rt->writer[q])
            writer_stop(rt->writer[q]);
    if (rt->remover)
        remover_stop(rt->remover);
}

int runtime_run(struct runtime *rt, const struct view *view, struct err *err)
{
    int rc = start_threads(rt, err);
    if (rc)
        return rc;
    struct event epoch = {.kind = EVENT_EPOCH, .id = rt->config.broker.broker_epoch};
    if (epoch.id != rt->epoch_told) /* it has come after runtime_open */
        runtime_step(rt, &epoch);
    tell_space(rt); /* the first view can make replicas save discarded records */
    struct event ev = {.kind = EVENT_VIEW, .view = view_ref(view)};
    runtime_step(rt, &ev);
    /* From now on it looks at single headers. What the kernel would read ahead for these is up to
     * the reader thread, and once begun the kernel would go on with it beside the sending. */
    fdcache_clear(&rt->files.cache);
    rt->files.cache.random = true;
    uv_prepare_start(&rt->prepare, on_prepare);
    uv_check_start(&rt->check, on_check);
    uv_timer_start(&rt->second, on_second, 1000, 1000);
    atomic_store(&rt->running, true);
    rc = inbox_run(&rt->inbox, &rt->thread, "writ-data", err);
    if (rc)
        atomic_store(&rt->running, false);
    return rc;
}

static void post(struct runtime *rt, enum message_kind kind, uint64_t id, void *p)
{
    inbox_send(&rt->inbox, (int)kind, id, p);
}

void runtime_set_view(struct runtime *rt, const struct view *view)
{
    post(rt, MESSAGE_VIEW, 0, (void *)(uintptr_t)view);
}

void runtime_answer(struct runtime *rt, struct result *result)
{
    post(rt, MESSAGE_ANSWER, 0, result);
}

void runtime_set_lease(struct runtime *rt, int64_t until_boot_ms)
{
    post(rt, MESSAGE_LEASE, (uint64_t)until_boot_ms, NULL);
}

void runtime_set_isolated(struct runtime *rt, bool is_isolated)
{
    post(rt, MESSAGE_ISOLATION, is_isolated, NULL);
}

void runtime_set_broker_epoch(struct runtime *rt, uint64_t broker_epoch)
{
    if (atomic_load(&rt->running))
        post(rt, MESSAGE_EPOCH, broker_epoch, NULL);
    else
        rt->config.broker.broker_epoch = broker_epoch; /* nobody else looks yet */
}

bool runtime_runs(const struct runtime *rt)
{
    return atomic_load(&rt->running);
}

static uint32_t age_ms(uint64_t since_ns, uint64_t now_ns)
{
    if (!since_ns || now_ns <= since_ns)
        return 0;
    uint64_t ms = (now_ns - since_ns) / 1000000;
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static uint32_t writer_age_ms(const struct runtime *rt, int queue, uint64_t now_ns)
{
    return age_ms(atomic_load(&writer_stats(rt->writer[queue])->since_ns), now_ns);
}

void runtime_health(const struct runtime *rt, struct runtime_health *out)
{
    *out = (struct runtime_health){.full = atomic_load(&rt->full)};
    if (!atomic_load(&rt->running))
        return;
    struct runtime *asked = (struct runtime *)(uintptr_t)rt; /* to ask is no change of state */
    uint64_t now_ns = thread_clock_ns(), none = 0;
    out->data_age_ms = age_ms(atomic_load(&rt->ping_sent_ns), now_ns);
    uint32_t net_age_ms = age_ms(net_busy_since_ns(rt->net), now_ns);
    if (net_age_ms > out->data_age_ms)
        out->data_age_ms = net_age_ms;
    if (atomic_compare_exchange_strong(&asked->ping_sent_ns, &none, now_ns))
        post(asked, MESSAGE_PING, 0, NULL);
    out->disk_age_ms = age_ms(runtime_journal_busy_since_ns(rt), now_ns);
    out->files_age_ms = writer_age_ms(rt, DISK_FILES, now_ns);
    for (int q = DISK_DATA; q < DISK_QUEUES_N; q++)
        if (writer_age_ms(rt, q, now_ns) > out->files_age_ms)
            out->files_age_ms = writer_age_ms(rt, q, now_ns);
    for (int i = 0; i <= HISTOGRAM_BUCKETS; i++)
        out->syncs += atomic_load(&rt->journal_syncs.count[i]);
    out->sync_ns = atomic_load(&rt->journal_syncs.sum_ns);
}

void runtime_spared(const struct runtime *rt, struct store_spared *out)
{
    *out = (struct store_spared){.replicas = atomic_load(&rt->spared_replicas),
                                 .bytes = atomic_load(&rt->spared_bytes),
                                 .until_ms = atomic_load(&rt->spared_until_ms)};
}

void runtime_damage(struct runtime *rt, struct damage_summary *out)
{
    pthread_mutex_lock(&rt->damage_lock);
    *out = rt->damage;
    pthread_mutex_unlock(&rt->damage_lock);
}

void runtime_damage_alarms(struct runtime *rt, struct alarms *out)
{
    pthread_mutex_lock(&rt->damage_lock);
    alarms_append(out, &rt->damage_alarms);
    pthread_mutex_unlock(&rt->damage_lock);
}

void runtime_broker_alarms(struct runtime *rt, struct alarms *out)
{
    pthread_mutex_lock(&rt->damage_lock);
    alarms_append(out, &rt->broker_alarms);
    pthread_mutex_unlock(&rt->damage_lock);
}

void runtime_broker_health(struct runtime *rt, struct broker_health *out)
{
    pthread_mutex_lock(&rt->damage_lock);
    *out = rt->broker_health;
    pthread_mutex_unlock(&rt->damage_lock);
}

void runtime_ask_report(struct runtime *rt, void (*call)(void *arg, const struct report *r),
                        void *arg)
{
    post(rt, MESSAGE_REPORT, (uint64_t)(uintptr_t)call, arg);
}

void runtime_ask_metrics(struct runtime *rt, runtime_metrics_call *call, void *arg)
{
    post(rt, MESSAGE_METRICS, (uint64_t)(uintptr_t)call, arg);
}

void runtime_ask_broker(struct runtime *rt, void (*call)(void *arg, struct broker *b), void *arg)
{
    post(rt, MESSAGE_CALL, (uint64_t)(uintptr_t)call, arg);
}

struct renewal {
    struct runtime *rt;
    char *ca_cert_pem, *cert_pem, *key_pem; /* owned */
};

/* On the data thread; b NULL: it has ended. */
static void renew(void *arg, struct broker *b)
{
    struct renewal *r = arg;
    struct err err;
    if (b && r->rt->tls &&
        tls_renew(r->rt->tls, r->ca_cert_pem, r->cert_pem, r->key_pem, r->rt->config.broker.node_id,
                  &err))
        log_event(LOG_ERROR, "runtime", "the node's new certificate cannot be used",
                  LOG_T("why", err.msg));
    explicit_bzero(r->key_pem, strlen(r->key_pem));
    mem_free(r->ca_cert_pem);
    mem_free(r->cert_pem);
    mem_free(r->key_pem);
    mem_free(r);
}

void runtime_renew(struct runtime *rt, const struct runtime_tls *tls)
{
    struct renewal *r = MEM_NEW(struct renewal);
    *r = (struct renewal){.rt = rt,
                          .ca_cert_pem = mem_strndup(tls->ca_cert_pem, strlen(tls->ca_cert_pem)),
                          .cert_pem = mem_strndup(tls->cert_pem, strlen(tls->cert_pem)),
                          .key_pem = mem_strndup(tls->key_pem, strlen(tls->key_pem))};
    runtime_ask_broker(rt, renew, r);
}

void runtime_delete_group(struct runtime *rt, struct slice group_id,
                          struct broker_deletion *deletion, runtime_groups_done *done, void *arg)
{
    struct group_delete *d = MEM_NEW(struct group_delete);
    *d = (struct group_delete){.deletion = deletion, .done = done, .arg = arg};
    bytes_add_slice(&d->group, group_id);
    post(rt, MESSAGE_GROUP_DELETE, 0, d);
}

void runtime_delete_unused(struct runtime *rt, struct broker_unused *unused,
                           runtime_groups_done *done, void *arg)
{
    struct group_delete *d = MEM_NEW(struct group_delete);
    *d = (struct group_delete){.unused = unused, .done = done, .arg = arg};
    post(rt, MESSAGE_GROUP_DELETE, 0, d);
}

void runtime_reset(struct runtime *rt, runtime_groups_done *done, void *arg)
{
    struct group_delete *d = MEM_NEW(struct group_delete);
    *d = (struct group_delete){.is_reset = true, .done = done, .arg = arg};
    post(rt, MESSAGE_GROUP_DELETE, 0, d);
}

void group_delete_free(struct group_delete *d)
{
    bytes_free(&d->group);
    broker_unused_free(d->unused);
    mem_free(d);
}

void runtime_stop(struct runtime *rt, unsigned grace_ms)
{
    if (atomic_load(&rt->running)) {
        post(rt, MESSAGE_STOP, grace_ms, NULL);
        pthread_join(rt->thread, NULL);
    }
    net_stop_threads(rt->net); /* nothing is sent from here on, so no punch has to wait */
    for (int q = 0; q < DISK_QUEUES_N; q++)
        runtime_submit(rt, (enum disk_queue)q);
    stop_threads(rt);
}
