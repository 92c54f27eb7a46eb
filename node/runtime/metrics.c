#include "runtime/internal.h"

#include "runtime/metrics.h"
#include "threads/thread.h"

#include <inttypes.h>

void metrics_value(struct bytes *out, const char *type, const char *name, const char *help,
                   double value)
{
    bytes_printf(out, "# HELP %s %s\n# TYPE %s %s\n%s %.17g\n", name, help, name, type, name,
                 value);
}

static void counter(struct bytes *out, const char *name, const char *help, uint64_t value)
{
    bytes_printf(out, "# HELP %s %s\n# TYPE %s counter\n%s %" PRIu64 "\n", name, help, name, name,
                 value);
}

static void gauge(struct bytes *out, const char *name, const char *help, uint64_t value)
{
    bytes_printf(out, "# HELP %s %s\n# TYPE %s gauge\n%s %" PRIu64 "\n", name, help, name, name,
                 value);
}

static void write_net(const struct net_stats *s, struct bytes *out)
{
    gauge(out, "writ_connections", "Open Kafka connections.", s->open);
    gauge(out, "writ_connections_stalled", "Connections that wait for the memory budget.",
          s->stalled);
    gauge(out, "writ_answers_queued_bytes", "Buffered responses waiting for clients to read them.",
          s->queued_bytes);
    gauge(out, "writ_connections_resting",
          "Connections paused because of expensive requests, their own or others'.", s->resting);
    counter(out, "writ_requests_heavy_total",
            "Requests that occupied the data thread for more than 5 ms.", s->heavy);
    counter(out, "writ_connections_accepted_total", "Kafka connections accepted.", s->accepted);
    counter(out, "writ_connections_refused_total", "Kafka connections refused at a limit.",
            s->refused);
    counter(out, "writ_connections_closed_by_limit_total",
            "Connections closed at a time or size limit.", s->closed_by_limit);
    counter(out, "writ_requests_received_total", "Frames received.", s->requests);
    counter(out, "writ_network_received_bytes_total", "Bytes received from Kafka clients.",
            s->in_bytes);
    counter(out, "writ_network_sent_bytes_total", "Bytes sent to Kafka clients from memory.",
            s->out_bytes);
    counter(out, "writ_network_sendfile_bytes_total", "Bytes sent to Kafka clients by sendfile.",
            s->file_bytes);
    counter(out, "writ_network_warmed_bytes_total",
            "Bytes of file ranges that had to be read from the disk before sending.",
            s->warmed_bytes);
}

static void write_replicas(const struct runtime *rt, struct bytes *out)
{
    const struct net_stats *s = net_stats(rt->net);
    gauge(out, "writ_replica_connections", "Open connections from other nodes.", s->replica_open);
    gauge(out, "writ_peer_connections", "Open connections to other nodes.", s->peer_open);
    gauge(out, "writ_replica_memory_bytes", "Bytes from other nodes in memory.",
          budget_used(&rt->replica_budget));
    counter(out, "writ_replica_connections_accepted_total", "Connections of nodes accepted.",
            s->replica_accepted);
    counter(out, "writ_replica_connections_refused_total",
            "Connections of nodes refused at a limit.", s->replica_refused);
    counter(out, "writ_replica_received_bytes_total", "Bytes received from other nodes.",
            s->replica_in_bytes);
    counter(out, "writ_replica_sent_bytes_total", "Bytes sent to other nodes.",
            s->replica_out_bytes);
    counter(out, "writ_replica_handshakes_failed_total",
            "Failed TLS handshakes on connections between nodes.", s->handshakes_failed);
    counter(out, "writ_peer_dials_total", "Connection attempts to other nodes.", s->peer_dials);
    counter(out, "writ_peer_failures_total", "Connections to other nodes that failed or were lost.",
            s->peer_failures);
}

static uint64_t load(const _Atomic uint64_t *p)
{
    return atomic_load_explicit(p, memory_order_relaxed);
}

static void write_disk(const struct runtime *rt, struct bytes *out)
{
    const struct writer_stats *s[DISK_QUEUES_N];
    uint64_t queued = 0, failures = 0, segment_bytes = 0, bypassed_bytes = 0;
    for (int q = 0; q < DISK_QUEUES_N; q++) {
        s[q] = writer_stats(rt->writer[q]);
        queued += load(&s[q]->queued);
        failures += load(&s[q]->failures);
        bypassed_bytes += load(&s[q]->bypassed_bytes);
        if (q == DISK_FILES || q >= DISK_DATA)
            segment_bytes += load(&s[q]->written_bytes);
    }
    histogram_write(&s[DISK_JOURNAL]->sync, "writ_journal_sync_seconds",
                    "Time to write and sync one journal group.", "", out);
    counter(out, "writ_journal_written_bytes_total", "Bytes written to the journal.",
            load(&s[DISK_JOURNAL]->written_bytes));
    counter(out, "writ_segment_written_bytes_total", "Bytes written to segments and indexes.",
            segment_bytes);
    counter(out, "writ_segment_bypassed_bytes_total",
            "Segment bytes written with direct I/O (cache-bypass-from).", bypassed_bytes);
    histogram_write(&s[DISK_BACKGROUND]->sync, "writ_checkpoint_sync_seconds",
                    "Time to sync a file for a checkpoint.", "", out);
    gauge(out, "writ_disk_queue", "Disk operations queued or running.", queued);
    counter(out, "writ_disk_failures_total", "Disk operations that failed.", failures);
}

/* Who waits for whom at the disk. */
static void write_reading(const struct runtime *rt, struct bytes *out)
{
    static const char *const name[THROTTLE_READERS_N] = {"node", "near", "history"};
    const struct reader_stats *s = reader_stats(rt->reader);
    bytes_printf(out, "# HELP writ_disk_read_bytes_total Old records read from the disk while "
                      "producers needed it, by reader: followers and the node itself, consumers "
                      "with short reads, and consumers with sustained reads.\n"
                      "# TYPE writ_disk_read_bytes_total counter\n");
    for (int i = 0; i < THROTTLE_READERS_N; i++)
        bytes_printf(out, "writ_disk_read_bytes_total{reader=\"%s\"} %" PRIu64 "\n", name[i],
                     load(&s->read_bytes[i]));
    gauge(out, "writ_disk_reads_waiting", "Pending reads of old records.", load(&s->waiting));
    metrics_value(out, "counter", "writ_disk_readers_waited_seconds_total",
                  "Time in which readers of old records waited for producers.",
                  (double)load(&s->rested_ns) / 1e9);
    metrics_value(out, "counter", "writ_disk_producers_waited_seconds_total",
                  "Extra journal sync time caused by reads.", (double)load(&s->delayed_ns) / 1e9);
    metrics_value(out, "counter", "writ_disk_background_waited_seconds_total",
                  "Time in which checkpoints and the removal of files waited for producers.",
                  (double)load(&rt->watch.background_rested_ns) / 1e9);
}

void runtime_write_metrics(struct runtime *rt, struct bytes *out)
{
    write_net(net_stats(rt->net), out);
    write_replicas(rt, out);
    gauge(out, "writ_request_memory_bytes", "Request bytes in memory.", budget_used(&rt->budget));
    gauge(out, "writ_request_memory_limit_bytes", "Budget of request bytes in memory.",
          rt->budget.limit_bytes);
    counter(out, "writ_loop_turns_total", "Iterations of the data thread that did work.",
            rt->stats.turns);
    metrics_value(out, "counter", "writ_loop_cpu_seconds_total", "CPU time of the data thread.",
                  (double)thread_cpu_ns() / 1e9);
    counter(out, "writ_loop_steps_total", "Broker steps.", rt->stats.steps);
    metrics_value(out, "gauge", "writ_loop_longest_step_seconds",
                  "Longest broker step since start.", (double)rt->stats.longest_step_ns / 1e9);
    histogram_write(&rt->stats.turn, "writ_loop_turn_seconds",
                    "Time to execute the effects of one iteration.", "", out);
    if (rt->pool)
        write_disk(rt, out);
    if (rt->reader)
        write_reading(rt, out);
    if (rt->pool) {
        const struct pool_stats *p = pool_stats(rt->pool);
        histogram_write(&p->judge, "writ_judge_seconds", "Time to validate one batch.", "", out);
        gauge(out, "writ_judge_queue", "Batches queued or running in the validation pool.",
              load(&p->queued));
    }
    broker_metrics(rt->broker, out);
}
