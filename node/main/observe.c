#include "main/observe.h"

#include "logstore/logstore.h"
#include "threads/log_output.h"
#include "threads/logger.h"

#include <inttypes.h>

enum { FLUSH_MS = 500 };

/* A fatal error can occur anywhere, without a node at hand. */
static struct logstore *process_logs;

void observe_open(struct node *n)
{
    process_logs = n->logs = logstore_new();
    logger_set_tap(LOGGER_STORE, logstore_add, n->logs);
}

int observe_start(struct node *n, struct err *err)
{
    return logstore_start(n->logs, n->folder.dir_fd, n->folder.node_id, err);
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
    process_logs = NULL;
    logstore_free(n->logs);
    log_output_flush(FLUSH_MS);
}

void observe_metrics(const struct node *n, struct bytes *out)
{
    bytes_printf(out,
                 "# HELP writ_log_lines_dropped_total Log lines that were dropped, by place.\n"
                 "# TYPE writ_log_lines_dropped_total counter\n"
                 "writ_log_lines_dropped_total{place=\"rate\"} %" PRIu64 "\n"
                 "writ_log_lines_dropped_total{place=\"output\"} %" PRIu64 "\n"
                 "writ_log_lines_dropped_total{place=\"store\"} %" PRIu64 "\n",
                 logger_dropped(), log_output_dropped(), logstore_dropped(n->logs));
}
