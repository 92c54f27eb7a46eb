#include "runtime/internal.h"

#include "threads/thread.h"

static void add_readers(const struct reader_stats *s, struct metric_set *out)
{
    static const char *const name[THROTTLE_READERS_N] = {"node", "near", "history"};
    for (int i = 0; i < THROTTLE_READERS_N; i++)
        METRIC_ADD(out, s->read_bytes[i], slice_str(name[i]));
}

static void worker_metrics(const struct runtime *rt, struct metric_set *out)
{
    const struct reader_stats *reads = reader_stats(rt->reader);
    const struct writer_stats *s[DISK_QUEUES_N];
    uint64_t queued = 0, failures = 0, journal_bytes = 0, segment_bytes = 0, bypassed_bytes = 0;
    for (int q = 0; q < DISK_QUEUES_N; q++) {
        s[q] = writer_stats(rt->writer[q]);
        queued += s[q]->queued;
        failures += s[q]->failures;
        bypassed_bytes += s[q]->bypassed_bytes;
        journal_bytes += s[q]->journal_bytes;
        if (q == DISK_FILES || q >= DISK_DATA || disk_queue_is_journal(q))
            segment_bytes += s[q]->written_bytes;
    }
#include "runtime/worker_metrics.def"
}

void runtime_write_metrics(struct runtime *rt, struct metric_set *out)
{
    const struct net_stats *s = net_stats(rt->net);
#include "runtime/metrics.def"
    if (rt->pool && rt->reader)
        worker_metrics(rt, out);
    broker_metrics(rt->broker, out);
}
