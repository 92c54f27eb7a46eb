/* This node's part of GET /v1/logs. */
#include "admin/ask.h"

#include "diagnostics/logstore.h"
#include "threads/logger.h"

int answer_logs(struct ask *a, struct ledger *l, struct err *err)
{
    const struct api_logs *q = &a->question->logs;
    struct logstore_position after[LOGSTORE_NODES];
    struct logstore_query query = {.node = q->node,
                                   .correlation_id = q->correlation_id,
                                   .since_ms = q->since_ms,
                                   .until_ms = q->until_ms,
                                   .ascending = q->ascending,
                                   .after = after,
                                   .limit = q->limit};
    (void)l;
    if (a->config->logs == NULL)
        return err_set(err, ERR_UNAVAILABLE, "this node keeps no log lines");
    for (; query.after_n < q->cursors_n && query.after_n < LOGSTORE_NODES; query.after_n++)
        after[query.after_n] = (struct logstore_position){q->cursors[query.after_n].node,
                                                          q->cursors[query.after_n].after};
    for (enum log_level level = LOG_DEBUG; level <= LOG_ERROR; level++)
        if (slice_eq_str(q->level, logger_level_name(level)))
            query.least = level;
    logstore_find(a->config->logs, &query, &a->reply->body);
    return 0;
}
