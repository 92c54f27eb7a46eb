/* The metrics of deduplication. */
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/once_summary.h"

#include "base/minmax.h"

static void add_topic_memory(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        if (t->once.bytes)
            METRIC_ADD(out, t->once.bytes, t->name);
    }
}

void once_memory_metrics(const struct broker *b, struct metric_set *out)
{
    uint64_t unread = 0;
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link)) {
        const struct plog *log = m->partition->log;
        int64_t start = m->index ? partition_start(m->partition) : plog_start_offset(log);
        int64_t from = max_i64(m->known_to, start);
        unread += from < plog_stable_offset(log) ? (uint64_t)(plog_stable_offset(log) - from) : 0;
    }
#include "broker/partitions/once/once_metrics.def"
}
