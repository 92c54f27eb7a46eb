/* Collects this node's measurements for its heartbeats, and passes the controller's exclusions to
 * the broker. See docs/internals/raft.md. */
#include "control/internal.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "broker/fitness.h"
#include "control/disk_probe.h"
#include "runtime/runtime.h"
#include "threads/log_output.h"

enum {
    EXCHANGE_MS = 250,
    STUCK_MS = 1000, /* of a probe; Raft and the log then avoid waiting for the disk */
};

struct fitness_watch {
    struct vitals vitals;
    struct disk_probe *probe;
    struct link_faults links;
    uint64_t writes, writes_ms;
    bool is_full;
    bool is_exchanging; /* the data thread owns `exchange` */
    int64_t exchange_ms;
    int64_t committed_ms; /* when Raft last had no uncommitted entry */
    struct {
        struct exclusions exclusions;
        uint32_t move_slowdown;
        struct link_faults links;
        uint64_t writes, writes_ms;
    } exchange;
};

void fitness_open(struct control *c)
{
    c->fitness = MEM_NEW(struct fitness_watch);
    c->fitness->probe = disk_probe_new(c->config.dir_fd);
}

void fitness_free(struct control *c)
{
    disk_probe_free(c->fitness->probe);
    mem_free(c->fitness);
}

static void on_exchanged(struct control *c, void *arg)
{
    (void)arg;
    c->fitness->links = c->fitness->exchange.links;
    c->fitness->writes = c->fitness->exchange.writes;
    c->fitness->writes_ms = c->fitness->exchange.writes_ms;
    c->fitness->is_exchanging = false;
}

/* On the data thread; b is NULL if it has ended. */
static void exchange_with_broker(void *arg, struct broker *b)
{
    struct control *c = arg;
    if (!b)
        return;
    broker_set_exclusions(b, &c->fitness->exchange.exclusions);
    broker_link_faults(b, &c->fitness->exchange.links);
    broker_set_move_slowdown(b, c->fitness->exchange.move_slowdown);
    broker_write_timings(b, &c->fitness->exchange.writes, &c->fitness->exchange.writes_ms);
    control_task(c, on_exchanged, NULL);
}

static void begin_exchange(struct control *c, const struct exclusions *e, int64_t now_ms)
{
    struct fitness_watch *w = c->fitness;
    if (w->is_exchanging ||
        (now_ms < w->exchange_ms && exclusions_equal(e, &w->exchange.exclusions)))
        return;
    w->is_exchanging = true;
    w->exchange_ms = now_ms + EXCHANGE_MS;
    w->exchange.exclusions = *e;
    w->exchange.move_slowdown = member_diagnoses(c->member)->move_slowdown;
    c->config.hooks.with_broker(c->config.hooks.arg, exchange_with_broker, c);
}

void fitness_tick(struct control *c, int64_t now_ms)
{
    struct fitness_watch *w = c->fitness;
    const struct diagnoses *diagnoses = member_diagnoses(c->member);
    struct runtime_health health;
    struct exclusions exclusions;
    if (!c->data_runs)
        return;
    diagnoses_exclusions(diagnoses, &exclusions);
    c->config.hooks.health(c->config.hooks.arg, &health);
    w->is_full = health.full;
    if (!w->committed_ms || c->raft_seen.commit_index >= c->raft_seen.last_index)
        w->committed_ms = now_ms;
    struct vitals_input in = {
        .data_age_ms = health.data_age_ms,
        .other_age_ms = max_i64(health.files_age_ms, now_ms - w->committed_ms),
        .journal = {health.disk_age_ms, health.syncs, health.sync_ns},
        .writes = w->writes,
        .writes_ms = w->writes_ms,
    };
    disk_probe_timings(w->probe, &in.probe);
    bool has_peers = member_view(c->member)->nodes_n > 1;
    in.is_suspected = has_peers && diagnoses_want_probes(diagnoses, control_self(c));
    if (vitals_step(&w->vitals, &in, now_ms) && has_peers)
        disk_probe_start(w->probe);
    if (fitness_is_disk_stuck(c)) /* the data thread must stay able to redirect its clients */
        log_output_queue_for(STUCK_MS);
    if (has_peers)
        begin_exchange(c, &exclusions, now_ms);
}

void fitness_look(const struct control *c, struct member_now *now)
{
    const struct fitness_watch *w = c->fitness;
    now->data_age_ms = w->vitals.data_age_ms;
    now->disk_age_ms = w->vitals.disk_age_ms;
    now->full = w->is_full;
    now->address = c->link ? link_own_address(c->link) : 0;
    now->write_delay_ms = w->vitals.write_delay_ms;
    now->vitals = (struct vitals_report){.sync_us = w->vitals.sync_us,
                                         .paused_s = w->vitals.paused_s,
                                         .links = w->links,
                                         .starved_ms = w->vitals.starved_ms};
}

bool fitness_is_disk_stuck(const struct control *c)
{
    return c->fitness->vitals.probe_age_ms >= STUCK_MS;
}
