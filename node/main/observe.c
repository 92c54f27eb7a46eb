#include "main/observe.h"

#include "admin/admin.h"
#include "diagnostics/logstore.h"
#include "otlp/otlp.h"
#include "threads/log_output.h"
#include "threads/logger.h"

enum { FLUSH_MS = 500 };

/* A fatal error can occur anywhere, without a node at hand. */
static struct logstore *process_logs;

void observe_open(struct node *n)
{
    process_logs = n->logs = logstore_new();
    logger_set_tap(LOGGER_STORE, logstore_add, n->logs);
    n->otlp = n->config.borrowed || n->config.development ? NULL : otlp_new();
    if (n->otlp != NULL)
        logger_set_tap(LOGGER_EXPORT, otlp_add_line, n->otlp);
}

void observe_span(void *node, const struct batch_span *span)
{
    const struct node *n = node;
    otlp_add_batch(n->otlp, span);
}

/* Metrics for the export are collected as for /metrics: on the API thread, then the data thread. */
static void with_broker_metrics(void *arg, struct metric_set *set)
{
    struct node *n = arg;
    metric_set_append(&n->otlp_metrics, set);
    metric_set_free(set);
    otlp_add_metrics(n->otlp, &n->otlp_metrics);
    metric_set_free(&n->otlp_metrics);
    n->collects_metrics = false;
}

static void collect_metrics(void *arg)
{
    struct node *n = arg;
    admin_refresh_findings(n->admin);
    status_metrics(n, &n->otlp_metrics);
    if (runtime_runs(n->runtime))
        runtime_ask_metrics(n->runtime, with_broker_metrics, n);
    else
        with_broker_metrics(n, &(struct metric_set){0});
}

static void want_metrics(void *arg)
{
    struct node *n = arg;
    if (!n->stopping && !atomic_exchange(&n->collects_metrics, true))
        admin_call(n->admin, collect_metrics, n);
}

int observe_start(struct node *n, struct err *err)
{
    struct otlp_config config = {n->folder.node_id, n->folder.cluster_id, want_metrics, n};
    int rc = logstore_start(n->logs, n->folder.dir_fd, n->folder.node_id, err);
    return rc != 0 ? rc : otlp_start(n->otlp, &config, err);
}

void observe_flush(void)
{
    if (process_logs != NULL)
        logstore_flush(process_logs, FLUSH_MS);
    log_output_flush(FLUSH_MS);
}

void observe_close(struct node *n)
{
    logger_set_tap(LOGGER_STORE, NULL, NULL);
    logger_set_tap(LOGGER_EXPORT, NULL, NULL);
    otlp_free(n->otlp);
    metric_set_free(&n->otlp_metrics);
    process_logs = NULL;
    logstore_free(n->logs);
    log_output_flush(FLUSH_MS);
}

void observe_add_dropped(const struct node *n, struct metric_set *out)
{
    METRIC_ADD(out, logger_dropped(), SLICE_LIT("rate"));
    METRIC_ADD(out, log_output_dropped(), SLICE_LIT("output"));
    METRIC_ADD(out, logstore_dropped(n->logs), SLICE_LIT("store"));
}
