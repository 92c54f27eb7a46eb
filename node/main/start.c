/* Wiring: what flows between the rooms, and the order of start.
 *
 *   data thread --request--> control --result--> data thread
 *   data thread --rejection--> ledger
 *   control --view--> API thread, data thread --enforced--> control
 *   control --lease--> data thread
 *   API thread --request, question--> control, data thread, ledger --> API thread
 *
 * Every arrow is a message; nobody waits for anybody. */
#include "auditstore/refusals.h"
#include "main/node.h"

#include "address/address.h"
#include "admin/admin.h"
#include "auditstore/audit_index.h"
#include "base/check.h"
#include "base/mem.h"
#include "broker/limits.h"
#include "catalogue/limits.h"
#include "commands/recover/install.h"
#include "disk/descriptors.h"
#include "identity/identity.h"
#include "main/advertise.h"
#include "main/conf_host.h"
#include "main/conf_parts.h"
#include "main/connection.h"
#include "main/issuer.h"
#include "main/listeners.h"
#include "main/log_file.h"
#include "main/observe.h"
#include "main/report.h"
#include "main/rollout.h"
#include "main/start_steps.h"
#include "os/resources.h"
#include "otlp/otlp.h"
#include "policy/limits.h"
#include "threads/cores.h"
#include "threads/logger.h"
#include "threads/thread.h"
#include "wire/error.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

/* Whichever way a topic is made, it may have the same number of partitions. */
_Static_assert((int)BROKER_TOPIC_PARTITIONS_MAX == (int)CATALOGUE_TOPIC_PARTITIONS_MAX &&
                   (int)POLICY_PARTITIONS_MAX == (int)CATALOGUE_TOPIC_PARTITIONS_MAX,
               "one limit in three places");

/* ---- The arrows ---- */

static void on_answer(void *arg, struct result *result)
{
    struct node *n = arg;
    runtime_answer(n->runtime, result);
}

static void on_catalogue(void *arg, struct request *r)
{
    struct node *n = arg;
    control_ask(n->control, r, on_answer, n);
}

static void on_rejection(void *arg, const struct rejection *r)
{
    struct node *n = arg;
    if (!r->login && !r->request) {
        ledger_add(n->ledger, r);
        status_waiting_note(&n->waiting, r);
        return;
    }
    const char *code = r->login ? "login.failed" : r->error ? wire_error_name(r->error) : "";
    refusals_add(ledger_refusals(n->ledger),
                 &(struct refusal){.time_ms = r->time_ms,
                                   .principal = r->principal,
                                   .via = r->rule,
                                   .address = r->path,
                                   .action = slice_str(r->login ? "login" : r->request),
                                   .target = r->topic,
                                   .code = slice_str(code),
                                   .detail = r->detail,
                                   .correlation_id = r->correlation_id,
                                   .done = !r->login && !r->error});
}

static void on_trace_note(void *arg, const struct trace_note *note)
{
    ledger_add_note(((struct node *)arg)->ledger, note);
}

static void on_enforced(void *arg, uint64_t version)
{
    struct node *n = arg;
    control_enforced(n->control, version);
}

static void on_fatal(void *arg, const char *why)
{
    node_fatal(arg, why);
}

static void tell_main(struct node *n, unsigned event)
{
    uint64_t one = 1;
    atomic_fetch_or(&n->events, event);
    ssize_t written = write(n->event_fd, &one, sizeof one);
    ASSERT(written == sizeof one);
}

static void on_view(void *arg, const struct view *v)
{
    struct node *n = arg;
    admin_set_view(n->admin, view_ref(v)); /* first: who is told of the change sees it */
    gateway_set_view(n->events_http.gateway, view_ref(v));
    tracer_note_view(n->tracer, v, (int32_t)n->config.node);
    if (v->version >= n->audit_indexed_version + AUDIT_INDEX_EVERY) {
        n->audit_indexed_version = v->version;
        audit_index_refresh(n->ledger, n->folder.dir_fd, v);
    }
    if (n->data_views)
        runtime_set_view(n->runtime, v);
    else
        view_unref(v);
}

/* ---- What the main thread waits for ---- */

static void on_registered(void *arg, const struct view *v, uint64_t broker_epoch)
{
    struct node *n = arg;
    n->first_view = view_ref(v);
    n->broker_epoch = broker_epoch;
    n->data_views = true;
    admin_set_registered(n->admin);
    tell_main(n, NODE_REGISTERED);
}

static void on_epoch(void *arg, uint64_t broker_epoch)
{
    struct node *n = arg;
    runtime_set_broker_epoch(n->runtime, broker_epoch);
}

static void on_serving(void *arg)
{
    tell_main(arg, NODE_SERVING);
}

static void on_left(void *arg)
{
    tell_main(arg, NODE_LEFT);
}

static void on_ended(void *arg, const char *why, const char *what_to_do)
{
    struct node *n = arg;
    snprintf(n->end_why, sizeof n->end_why, "%s", why);
    snprintf(n->end_do, sizeof n->end_do, "%s", what_to_do);
    tell_main(n, NODE_ENDED);
}

/* ---- */

static void on_lease(void *arg, int64_t until_boot_ms)
{
    struct node *n = arg;
    runtime_set_lease(n->runtime, until_boot_ms);
    gateway_set_lease(n->events_http.gateway, until_boot_ms);
}

static void on_isolated(void *arg, bool is_isolated)
{
    runtime_set_isolated(((struct node *)arg)->runtime, is_isolated);
}

static void on_health(void *arg, struct runtime_health *out)
{
    runtime_health(((struct node *)arg)->runtime, out);
}

struct background {
    void (*task)(void *arg);
    void *arg;
};

static void run_background(void *arg, struct ledger *l)
{
    struct background *b = arg;
    (void)l;
    b->task(b->arg);
    mem_free(b);
}

static bool on_background(void *arg, void (*task)(void *task_arg), void *task_arg)
{
    struct node *n = arg;
    struct background *b = MEM_NEW(struct background);
    *b = (struct background){task, task_arg};
    bool ok = ledger_run(n->ledger, run_background, b);
    if (!ok)
        mem_free(b);
    return ok;
}

static void on_report(void *arg, const struct report *r)
{
    struct node *n = arg;
    control_report(n->control, r);
}

static void on_want_report(void *arg)
{
    struct node *n = arg;
    runtime_ask_report(n->runtime, on_report, n);
}

static void on_with_broker(void *arg, void (*call)(void *call_arg, struct broker *b),
                           void *call_arg)
{
    struct node *n = arg;
    runtime_ask_broker(n->runtime, call, call_arg);
}

static void on_renewed(void *arg, const struct link_identity *id)
{
    struct node *n = arg;
    const struct runtime_tls tls = {id->ca_cert_pem, id->cert_pem, id->key_pem};
    runtime_renew(n->runtime, &tls);
    gateway_renew(n->events_http.gateway, &tls);
    admin_renew(n->admin, id->ca_cert_pem, id->cert_pem);
}

static void on_http(void *arg, int32_t from, struct slice call, struct link_answer *to)
{
    struct node *n = arg;
    (void)from;
    admin_received(n->admin, call, to);
}

static void on_status(void *arg, struct bytes *out)
{
    status_write(arg, out);
}

static void on_reasons(void *arg, struct bytes *out)
{
    status_reasons(arg, out);
}

static void on_rollout(void *arg, struct bytes *out)
{
    rollout_reasons(arg, out);
}

static void on_note(void *arg, char out[IDENTITY_NOTE_BYTES])
{
    status_note(arg, out);
}

static void on_metrics(void *arg, struct metric_set *out)
{
    status_metrics(arg, out);
}

static void on_link_report(void *arg, const struct link_report_question *q)
{
    struct node *n = arg;
    gateway_ask_link_report(n->events_http.gateway, q);
}

static void on_bearer(void *arg, struct slice token, struct caller *c)
{
    issuer_enter(arg, token, c);
}

static void on_inspect_source(void *arg, const struct inspect_request *request)
{
    struct node *n = arg;
    gateway_inspect_source(n->events_http.gateway, request);
}

static void on_webhook_question(void *arg, const struct webhook_question *q)
{
    struct node *n = arg;
    gateway_ask_webhook(n->events_http.gateway, q);
}

static void on_overdue_query(void *arg, const struct overdue_query *q)
{
    gateway_query_overdue(((struct node *)arg)->events_http.gateway, q);
}

static void on_reset(void *arg)
{
    gateway_reset_relations(((struct node *)arg)->events_http.gateway);
}

static void on_events_client(void *arg, struct http_client *client)
{
    const struct node *n = arg;
    gateway_take(n->events_http.gateway, client);
}

/* ---- Start ---- */

unsigned node_cores(const struct config *c)
{
    return c->cores ? (unsigned)c->cores : (unsigned)resources_cpus();
}

static unsigned judge_threads(const struct config *c)
{
    long n = c->judge_threads ? (long)c->judge_threads : (long)node_cores(c);
    return n < 1 ? 1 : n > 64 ? 64 : (unsigned)n;
}

/* Files come first: how many clients may connect beside them. */
static uint32_t connections(struct node *n)
{
    const struct config *c = &n->config;
    struct rlimit r;
    uint32_t wanted = (uint32_t)c->max_connections;
    if (getrlimit(RLIMIT_NOFILE, &r) < 0)
        r.rlim_cur = UINT32_MAX;
    struct descriptors share = descriptors_share(r.rlim_cur, UINT32_MAX);
    if (*c->tier_store && share.clients > 2 * TIER_OPS_MAX)
        share.clients -= TIER_OPS_MAX; /* a connection or a file for each operation */
    share.clients = events_prepare(n, share.clients, wanted);
    /* The caches make room for network and gateway loops, so that these displace no clients. */
    uint32_t of_loops = 2 * cores_loops(node_cores(c)) * CORES_LOOP_DESCRIPTORS;
    descriptors_set_files(share.files > of_loops ? share.files - of_loops : 0);
    share.clients = share.clients ? share.clients : 1;
    if (share.clients < wanted)
        log_event(LOG_WARN, "main", "the process may open too few files for max-connections",
                  LOG_I("limit", r.rlim_cur), LOG_I("max_connections", wanted),
                  LOG_I("accepted", share.clients),
                  LOG_T("do", "raise the limit (LimitNOFILE= of the unit, ulimit -n) to "
                              "max-connections plus 4096"));
    n->max_connections = share.clients < wanted ? share.clients : wanted;
    return share.clients;
}

static int start_runtime(struct node *n, struct err *err)
{
    const struct config *c = &n->config;
    uint64_t seed[2];
    if (getrandom(seed, sizeof seed, 0) != sizeof seed)
        return err_set(err, ERR_IO, "cannot get random bytes");
    char replica[256];
    int replica_port = 0;
    reach_replica_listen(n, replica, &replica_port);
    struct runtime_tls tls = {.ca_cert_pem = n->bundle->identity.ca_cert_pem,
                              .cert_pem = n->bundle->identity.cert_pem,
                              .key_pem = n->bundle->identity.key_pem};
    struct tierstore_config tier_store = conf_tier_store(c, node_cores(c));
    struct runtime_config config = {
        .broker = {.node_id = n->folder.node_id,
                   .log_dir = slice_str(n->folder.path),
                   .auto_create_topics = c->auto_create_topics,
                   .default_partitions = (int32_t)c->default_partitions,
                   .default_replicas = (int32_t)c->default_replicas,
                   .max_request_bytes = c->request_max_bytes,
                   .fetch_max_bytes = c->fetch_max_bytes,
                   .replay_memory_bytes = (uint64_t)c->replay_memory_bytes,
                   .once_memory_bytes = (uint64_t)c->once_memory_bytes,
                   .saves_flows = true,
                   .telemetry_interval_ms = c->client_telemetry_ms,
                   .idempotency_window_ms = c->idempotency_window_ms,
                   .compaction_memory_bytes = (uint64_t)c->compaction_memory_bytes,
                   .replica_lag_ms = c->replica_lag_ms,
                   .scrub_bytes = c->scrub_rate_bytes,
                   .scrub_interval_ms = c->scrub_interval_ms,
                   .copy_bytes = c->move_rate_bytes,
                   .lease_checked = n->linked,
                   .spans = otlp_wants_spans(n->otlp),
                   .borrowed = c->borrowed,
                   .groups = groups_config_of(c),
                   .groups_partitions = (int32_t)c->groups_partitions,
                   .transaction_timeout_max_ms = (int32_t)c->transaction_max_timeout_ms,
                   .login_session_ms = c->login_lifetime_ms,
                   .tokens = {.check = n->oidc ? issuer_check : NULL, .arg = n},
                   .tier = start_tier_config(n),
                   .seed = seed[0]},
        .tier_store = *c->tier_store ? &tier_store : NULL,
        .store = store_config_of(c, seed[1]),
        .root = &n->root,
        .replica_address = n->linked ? replica : NULL,
        .replica_port = replica_port,
        .replica_tls = c->cluster_tls ? &tls : NULL,
        .max_connections = connections(n),
        .max_pending = (uint32_t)c->max_pending_requests,
        .frame_timeout_ms = (uint32_t)c->request_timeout_ms,
        .idle_timeout_ms = (uint32_t)c->idle_timeout_ms,
        .write_timeout_ms = (uint32_t)c->write_timeout_ms,
        .memory_bytes = (uint64_t)c->memory_bytes,
        .cores = node_cores(c),
        .judge_threads = judge_threads(c),
        .journal_direct = c->journal_direct,
        .reading_yields = c->reading_yields,
        .watermark_bytes = (uint64_t)c->free_space_min_bytes,
        .hooks = {.arg = n,
                  .catalogue = on_catalogue,
                  .rejection = on_rejection,
                  .span = observe_span,
                  .note = on_trace_note,
                  .enforced = on_enforced,
                  .fatal = on_fatal},
    };
    int rc = doors_open(n, &config, err);
    if (!rc)
        rc = runtime_new(&n->runtime, &config, err);
    if (rc)
        return rc;
    doors_opened(n);
    if (n->linked)
        reach_set_replica(n, replica);
    return 0;
}

static int start_control(struct node *n, struct err *err)
{
    const struct config *c = &n->config;
    char listen[300];
    reach_peer_listen(n, listen);
    struct control_config config = {
        .data = n->folder.path,
        .dir_fd = n->folder.dir_fd,
        .bundle = n->bundle,
        .admin_token_file = c->admin_token_file,
        .logs = n->logs,
        .peers = n->peers,
        .peer_listen = listen,
        .peer_advertise = c->peer_advertise,
        .plain = !c->cluster_tls,
        .governance_off = !c->governance,
        .governance_optional = c->governance_optional,
        .kafka_host = n->kafka_host,
        .kafka_port = n->kafka_port,
        .replica_host = n->replica_host,
        .replica_port = n->replica_port,
        .admin_url = n->admin_url,
        .listeners = n->doors->others_told,
        .rack = c->rack,
        .has_tier_store = *c->tier_store != '\0',
        .development = c->development,
        .liveness_ms = c->liveness_ms,
        .rebalance_ms = c->rebalance_ms,
        .replace_ms = c->replace_ms,
        .group_lag_ms = c->group_lag_ms,
        .lease_ms = c->lease_ms,
        .election_ms = c->election_ms,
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
                  .renewed = on_renewed,
                  .http = on_http,
                  .left = on_left,
                  .ended = on_ended,
                  .fatal = on_fatal},
    };
    int rc = control_open(&n->control, &config, err);
    if (!rc)
        snprintf(n->peer_address, sizeof n->peer_address, "%s", control_peer_address(n->control));
    return rc;
}

static int start_ledger(struct node *n, struct err *err)
{
    char path[4200];
    snprintf(path, sizeof path, "%s/ledger.db", n->folder.path);
    struct ledger_config config = {.path = path,
                                   .node_id = n->folder.node_id,
                                   .rows_max = n->config.ledger_rows,
                                   .age_max_ms = n->config.ledger_ms};
    pthread_mutex_init(&n->waiting.lock, NULL);
    return ledger_start(&n->ledger, &config, err);
}

/* ---- Once after each start, beside the service: are the contracts and the audit file whole? ----
 */

struct contract_check {
    struct node *node;
    const struct view *view;
};

/* Schemas are compiled when they are needed, which may be long after the upgrade that broke one. */
static void task_check_contracts(void *arg, struct ledger *l)
{
    struct contract_check *check = arg;
    (void)l;
    for (size_t i = 0; i < check->view->topics_n && !atomic_load(&check->node->stopping); i++)
        view_topic_check(view_topic_at(check->view, i));
    view_unref(check->view);
    mem_free(check);
}

static void check_contracts(struct node *n)
{
    struct contract_check *check = MEM_NEW(struct contract_check);
    *check = (struct contract_check){n, n->first_view};
    n->first_view = NULL;
    if (ledger_run(n->ledger, task_check_contracts, check))
        return;
    view_unref(check->view);
    mem_free(check);
}

struct audit_check {
    struct node *node;
    struct audit_head head;
};

static void task_check_audit(void *arg, struct ledger *l)
{
    struct audit_check *check = arg;
    struct bytes verdict = {0};
    struct err err;
    bool ok = true;
    if (!atomic_load(&check->node->stopping) &&
        !auditlog_verify(check->node->folder.dir_fd, &check->head, &ok, &verdict, &err) && !ok) {
        audit_index_reset(l, 0);
        control_audit_damaged(check->node->control);
    }
    bytes_free(&verdict);
    mem_free(check);
}

static void call_check_audit(void *arg, struct catalogue *c)
{
    struct audit_check *check = MEM_NEW(struct audit_check);
    check->node = arg;
    check->head = catalogue_audit_head(c);
    if (!ledger_run(check->node->ledger, task_check_audit, check))
        mem_free(check);
}

static int check_cluster(struct node *n, const struct view *v, struct err *err)
{
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1];
    snprintf(cluster_id, sizeof cluster_id, "%.*s", SLICE_FMT(v->cluster_id));
    return folder_check_cluster(&n->folder, cluster_id, err);
}

int node_run_data(struct node *n, struct err *err)
{
    int rc = check_cluster(n, n->first_view, err);
    if (rc)
        return rc;
    start_tier_run(n);
    runtime_set_broker_epoch(n->runtime, n->broker_epoch);
    rc = runtime_run(n->runtime, n->first_view, err);
    if (rc)
        return rc;
    control_runs(n->control);
    return 0;
}

void node_check(struct node *n)
{
    check_contracts(n);
    control_call(n->control, call_check_audit, n);
}

static int start_tracer(struct node *n, struct err *err)
{
    n->ledger_eraser = ledger_eraser_new(n->ledger);
    struct tracer_config config = {.runtime = n->runtime,
                                   .erase_ledger = ledger_erase,
                                   .arg = n->ledger_eraser,
                                   .dir_fd = n->folder.dir_fd,
                                   .free_min_bytes = n->config.free_space_min_bytes,
                                   .rate_bytes =
                                       n->config.borrowed ? 0 : n->config.index_rate_bytes};
    return tracer_start(&n->tracer, &config, err);
}

static int start_admin(struct node *n, struct err *err)
{
    struct admin_config config = {
        .listen = doors_admin_is_plain(n) ? n->config.admin_listen : NULL,
        .trusted_proxies = n->config.trusted_proxies,
        .folder = &n->folder,
        .admin_sha256 = n->bundle->admin_sha256,
        .ca_cert_pem = n->bundle->identity.ca_cert_pem,
        .cert_pem = n->bundle->identity.cert_pem,
        .runtime = n->runtime,
        .ledger = n->ledger,
        .logs = n->logs,
        .tracer = n->tracer,
        .cluster_name = n->config.cluster_name,
        .access_contact = n->config.access_contact,
        .idempotency_window_ms = n->config.idempotency_window_ms,
        .metrics_login = n->config.metrics_login,
        .catch_up_ms = 5000,
        .hooks = {.arg = n,
                  .status = on_status,
                  .reasons = on_reasons,
                  .rollout = on_rollout,
                  .report = report_node,
                  .usage = report_usage,
                  .note = on_note,
                  .metrics = on_metrics,
                  .connection = connection_describe,
                  .bearer = on_bearer,
                  .issuer = *n->config.oauth_console_client_id ? issuer_sign_in : NULL,
                  .inspect_source = on_inspect_source,
                  .ask_webhook = on_webhook_question,
                  .query_overdue = on_overdue_query,
                  .reset_relations = on_reset,
                  .relay_kafka = events_relay,
                  .lacks_lease = events_lacks_lease,
                  .has_site_lease = events_has_site_lease,
                  .ask_link_report = on_link_report,
                  .is_event_route = gateway_serves,
                  .serve_events = on_events_client}};
    return admin_open(&n->admin, &config, err);
}

int node_start(struct node *n, struct err *err)
{
    n->started_ms = thread_wall_ms();
    n->started_ns = thread_clock_ns();
    /* Threads that start before the control thread has checked the clock delete nothing by it. */
    int64_t offset_ms = n->started_ms - thread_boot_ms();
    thread_set_time(offset_ms, offset_ms, true);
    int rc = install_resume(n->config.data, err);
    if (!rc)
        rc = start_identity(n, err);
    if (rc)
        return rc;
    n->root.dir_fd = n->folder.dir_fd;
    n->root.borrowed = n->config.borrowed;
    n->config.node = n->bundle->identity.node_id;
    n->linked = *n->config.peer_listen || reach_has_others(n);
    logger_set_node(n->bundle->identity.node_id);
    rc = reach_check(n, err);
    if (!rc)
        rc = start_ledger(n, err);
    if (!rc)
        rc = issuer_start(n, err);
    if (!rc)
        rc = start_runtime(n, err);
    if (!rc)
        rc = start_tracer(n, err);
    if (!rc)
        rc = events_open(n, node_cores(&n->config), err);
    if (!rc)
        rc = start_admin(n, err);
    if (rc)
        return rc;
    reach_set_admin(n);
    rc = check_raft_folder(n, err);
    if (!rc)
        rc = advise_on_damage(start_control(n, err), err);
    if (!rc) /* Raft's folder is there, and nothing was sent yet */
        rc = folder_set_cluster(&n->folder, n->bundle->identity.cluster_id, err);
    if (rc)
        return rc;
    admin_set_control(n->admin, n->control);
    admin_set_view(n->admin, control_view(n->control));
    gateway_set_view(n->events_http.gateway, control_view(n->control));
    rc = observe_start(n, err);
    if (!rc)
        rc = control_run(n->control, err);
    if (!rc)
        rc = gateway_run(n->events_http.gateway, err);
    if (!rc)
        rc = admin_run(n->admin, err);
    if (!rc)
        doors_let_in_admin(n);
    if (!rc) /* the control plane finds its cluster meanwhile */
        rc = advise_on_damage(runtime_open(n->runtime, err), err);
    if (!rc)
        control_recovered(n->control, runtime_was_clean(n->runtime));
    return rc;
}
