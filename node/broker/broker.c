/* The broker's door: routes events, carries the store's operations out as effects. */
#include "broker/coordinators/coordinators.h"
#include "broker/coordinators/groups.h"
#include "broker/coordinators/queue_shard.h"
#include "broker/coordinators/waiting_groups.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/deferred_sync.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/erasure/erasure.h"
#include "broker/partitions/fetch_wait.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/history_start.h"
#include "broker/partitions/isr.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/lead_check.h"
#include "broker/partitions/objects/serve.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/orphans.h"
#include "broker/partitions/partitions.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/repair/compare.h"
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/repair/scrub.h"
#include "broker/partitions/role.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/positions_ask.h"
#include "broker/partitions/start.h"
#include "broker/partitions/superseded.h"
#include "broker/partitions/team_storage.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/topics.h"
#include "broker/partitions/transactions/txn_cuts.h"
#include "broker/partitions/waiters.h"
#include "broker/partitions/waiting.h"
#include "broker/queues/acknowledge.h"
#include "broker/queues/queues.h"
#include "broker/reset.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/login.h"
#include "broker/sessions/nodes.h"
#include "broker/sessions/permissions.h"
#include "broker/sessions/quotas.h"
#include "broker/sessions/requests.h"
#include "broker/sessions/sessions.h"
#include "broker/sessions/share_session.h"
#include "broker/site.h"
#include "broker/transactions.h"

#include <stdio.h>

#include "base/log.h"
#include "catalogue/erasure/erasures.h"
#include "log/watermark.h"

static peer_handler *const peer_handlers[PEER_CALL_KINDS] = {
    [PEER_CALL_QUARANTINE] = quarantine_serve,
    [PEER_CALL_ONCE] = once_serve_one,
    [PEER_CALL_ONCE_QUERIES] = once_serve_queries,
    [PEER_CALL_ONCE_PAGE] = once_serve_page,
    [PEER_CALL_TXN_POSTS] = transactions_serve,
    [PEER_CALL_COPY] = repair_peer_serve,
    [PEER_CALL_OBJECT_CLAIM] = object_store_serve_claim,
    [PEER_CALL_OBJECT_SCAN] = object_serve_scan,
    [PEER_CALL_OBJECT_DROP] = object_serve_drop,
    [PEER_CALL_OBJECT_LOCATE] = object_serve_locate,
    [PEER_CALL_QUEUE_OPEN] = queue_shard_serve_open,
    [PEER_CALL_QUEUE_SAVE] = queue_shard_serve_save,
    [PEER_CALL_QUEUE_ASK] = queues_serve_ask,
    [PEER_CALL_COMPARE] = compare_serve,
    [PEER_CALL_POSITIONS] = positions_serve,
    [PEER_CALL_QUEUE_ACKS] = queues_serve_acks,
    [PEER_CALL_QUEUE_ALONE] = queues_serve_alone,
    [PEER_CALL_TEAM_STORAGE] = team_storage_serve,
    [PEER_CALL_LEAD_CHECK] = lead_check_serve,
    [PEER_CALL_COMMITTED] = kept_records_serve_committed,
    [PEER_CALL_COPIES] = kept_records_serve_copies,
    [PEER_CALL_QUEUE_LIST] = queue_shard_serve_list,
    [PEER_CALL_COMPACTION] = superseded_serve_limits,
    [PEER_CALL_WAITING] = waiting_serve,
    [PEER_CALL_WAITING_NOTICE] = waiting_serve_notice,
};

/* ---- life ---- */

static struct broker_seeds broker_draw_seeds(struct broker *b)
{
    struct broker_seeds s;
    s.topic_names = broker_random(b);
    s.seen = broker_random(b);
    s.topic_ids = broker_random(b);
    s.quotas = broker_random(b);
    s.logins = broker_random(b);
    s.replay = broker_random(b);
    return s;
}

int broker_new(struct broker **out, const struct broker_config *config, struct disk *disk,
               const struct store_config *store_config, int64_t now_ms, struct err *err)
{
    struct broker *b = MEM_NEW(struct broker);
    int code = store_open(&b->store, disk, store_config, now_ms, err);
    if (code) {
        mem_free(b);
        return code;
    }
    b->config = *config;
    size_t n =
        config->advertised_host.n < sizeof b->host ? config->advertised_host.n : sizeof b->host;
    memcpy(b->host, config->advertised_host.p, n);
    b->config.advertised_host = slice_of(b->host, n);
    snprintf(b->log_dir, sizeof b->log_dir, "%.*s", SLICE_FMT(config->log_dir));
    b->config.log_dir = slice_str(b->log_dir);
    b->free_bytes = b->total_bytes = -1;
    b->disk = disk;
    b->peers.handlers = peer_handlers;
    b->now_ms = b->time_ms = b->early_ms = b->late_ms = now_ms;
    b->group_time.now_ms = now_ms;
    b->rng = config->seed;
    b->broker_epoch = config->broker_epoch;
    b->lease_until_ms = INT64_MIN;
    if (b->config.replica_lag_ms <= 0)
        b->config.replica_lag_ms = 10000;
    if (b->config.replica_wait_ms <= 0)
        b->config.replica_wait_ms = 500;
    if (b->config.replica_fetch_max_bytes <= 0)
        b->config.replica_fetch_max_bytes = 16 << 20;
    if (b->config.groups.session_timeout_max_ms == 0)
        b->config.groups = group_config_default();
    if (b->config.groups_partitions <= 0)
        b->config.groups_partitions = BROKER_GROUPS_PARTITIONS;
    if (b->config.transaction_timeout_max_ms <= 0)
        b->config.transaction_timeout_max_ms = BROKER_TXN_TIMEOUT_MAX_MS;
    struct broker_seeds seeds = broker_draw_seeds(b);
    broker_flows_init(b);
    b->teams.by_principal.seed = seeds.quotas ^ 2;
    b->account = account_new(seeds.quotas ^ 3, principal_teams_find, &b->teams);
    b->memory = share_new(b->account, "memory-limit", INT64_MAX);
    broker_budgets_init(b);
    sessions_init(b, &seeds);
    queues_init(&b->queues, b->account);
    partitions_init(b, &seeds, &coordinator_hooks, &queue_hooks);
    coordinators_init(b, row_group_reply);
    *out = b;
    return 0;
}

bool broker_was_clean(const struct broker *b)
{
    return store_was_clean(b->store);
}

bool broker_has_deferred(const struct broker *b)
{
    return store_has_deferred(b->store);
}

void broker_free(struct broker *b)
{
    if (!b)
        return;
    while (deadlines_pop(&b->timers, INT64_MAX))
        ;                     /* their owners are freed below, in any order */
    topics_forget_batches(b); /* which are in the memory of requests and calls */
    sessions_free(b);
    queues_free(b);
    unused_scans_free(b);
    group_deletions_free(b);
    waiting_groups_free(b);
    groups_free_all(b);
    partitions_free(b);
    broker_flows_free(b);
    catalogue_free_all(b);
    peer_calls_free(&b->peers);
    txn_out_free(&b->posts.out);
    txn_out_free(&b->posts.taken);
    bytes_free(&b->posts.payload);
    deadlines_free(&b->timers);
    idmap_free(&b->reads);
    disk_ops_free(&b->ops);
    bytes_free(&b->out);
    view_unref(b->view);
    store_close(b->store);
    share_free(b->memory);
    account_free(b->account);
    principal_teams_free(&b->teams);
    mem_free(b);
}

/* ---- the store ---- */

/* The store may not be changed while it calls, so this only notes. */
static void broker_moved(void *arg, struct plog *log)
{
    struct partition *p = plog_user(log);
    if (p) /* else a replica whose topic the view does not know */
        partition_note(arg, p, CHANGED_LOG);
}

static void broker_packed(void *arg, struct plog *log)
{
    struct partition *p = plog_user(log);
    if (p && p->lead && p->view->replicas_n > 1)
        partition_note(arg, p, CHANGED_LOG);
}

/* Everything that waits goes into one journal group; the operations become effects. */
static void broker_flush(struct broker *b)
{
    store_flush(b->store, b->now_ms, &b->ops);
    store_report_packed(b->store, broker_packed, b);
    for (size_t i = 0; i < b->ops.n; i++)
        broker_effect(b, EFFECT_DISK)->op = b->ops.op[i];
    b->ops.n = 0;
}

static void broker_check_store(struct broker *b)
{
    if (b->failed || !store_failed(b->store))
        return;
    b->failed = true;
    log_event(LOG_ERROR, "broker", "journal failed", LOG_T("why", "a write or sync failed"));
    broker_effect(b, EFFECT_FATAL)->message =
        "the journal could not be written or synced: the node exits and recovers at the next start";
}

/* ---- the step ---- */

static void broker_tick(struct broker *b)
{
    broker_budgets_step(b);
    requests_expire(b);
    broker_site_step(b);
    broker_timers_fire(b);
    login_tick(b);
    rights_tick(b);
    broker_flows_tick(b);
    if (b->now_ms >= store_deadline_ms(b->store)) {
        store_tick(b->store, b->now_ms, &b->ops, broker_moved, b);
        waiters_tell(b);
        if (!b->config.borrowed) {
            committed_send(b);
            waiting_tick(b);
            waiting_groups_tick(b);
            start_retain(b);
            cuts_forget_deleted(b);
            superseded_send_limits(b);
            cleaner_tick(b);
            (void)discard_expire(b);
        }
    }
    groups_tick(b);
    gate_tick(b);
    txn_shards_tick(b);
}

/* Memory that expires. Only while there is some is the broker woken for it. */
static void broker_second(struct broker *b)
{
    struct txn_replay_stats stats;
    if (b->now_ms < b->second_at_ms)
        return;
    sequence_tick(b);
    txn_replay_tick(b->partitions.replay, b->early_ms);
    signatures_expire(b, b->early_ms);
    rebuild_second(b);
    txn_replay_stats(b->partitions.replay, &stats);
    b->second_at_ms = b->now_ms + 1000;
    b->second_wakes = stats.entries > 0 || b->partitions.unnoted;
}

/* ---- the times of what earlier releases have stored: store_times_next ---- */

static void broker_times_read(struct broker *b, struct broker_read *read, int status)
{
    (void)read;
    (void)status; /* an error shows again when it is looked at */
    store_times_look(b->store, b->now_ms, &b->ops);
}

static void broker_look_at_times(struct broker *b)
{
    struct plog_range range;
    if (!store_times_next(b->store, b->now_ms, &range))
        return;
    b->times_read.done = broker_times_read;
    broker_read_begin(b, &b->times_read, &range);
}

struct batch_notes *broker_inspect(struct slice frame, bool is_response)
{
    return is_response ? batch_notes_of_response(frame, FETCH_VERSION)
                       : batch_notes_of_request(frame);
}

void broker_idle(struct broker *b)
{
    store_verify_ahead(b->store);
}

void broker_spared(const struct broker *b, struct store_spared *out)
{
    store_spared(b->store, out);
}

/* A node's fetcher and the calls to it share one connection. */
static void broker_peer_event(struct broker *b, const struct event *ev)
{
    if (ev->kind == EVENT_PEER_CLOSED) {
        fetcher_closed(b, ev->node);
        peer_calls_closed(b, ev->node);
    } else if (ev->kind == EVENT_PEER_RECEIVING) {
        fetcher_link_receiving(b, ev->node);
        peer_calls_receiving(b, ev->node);
    } else if (peer_is_response(buf_bytes(ev->frame))) {
        peer_calls_response(b, ev->node, buf_bytes(ev->frame));
        buf_unref(ev->frame);
    } else {
        fetcher_response(b, ev->node, ev->frame);
    }
}

static void broker_switch_view(struct broker *b, const struct view *view)
{
    bool is_first = !b->view;
    struct view_site before = is_first ? view->site : b->view->site;
    bool erases = !is_first && view_erasure_sequence(view) != view_erasure_sequence(b->view);
    conn_view_moves(b);
    if (principal_teams_follow(&b->teams, view)) {
        account_regroup(b->account);
        quotas_teams_moved(b);
    }
    nodes_note_left(b, view);
    sessions_forget_topic_lists(b);
    topics_switch_view(b, view);
    team_storage_view_moved(b);
    broker_site_view_moved(b, is_first ? NULL : &before);
    if (checkpoint_view_moved(b))
        coordinators_follow_site(b);
    quotas_view_moved(b);
    if (erases)
        queues_erasures_moved(b);
    waiters_tell(b);
    groups_view_moved(b);
    erase_stores_view_moved(b);
    broker_effect(b, EFFECT_VIEW_ENFORCED)->version = b->view->version;
    catalogue_view_moved(b);
    conn_view_moved(b);
}

static void broker_set_space(struct broker *b, const struct event *ev)
{
    b->free_bytes = (int64_t)ev->free_bytes;
    b->total_bytes = (int64_t)ev->total_bytes;
    b->reserved_bytes = (int64_t)ev->reserved_bytes;
    store_set_free_bytes(
        b->store, ev->free_bytes + tier_space_observe(b, ev->free_bytes, ev->watermark_bytes),
        ev->watermark_bytes);
    store_set_sync_ns(b->store, ev->sync_ns);
    discard_observe_space(b, ev->free_bytes, ev->watermark_bytes);
    groups_room(b);
    produce_room(b);
}

static void broker_disk_done(struct broker *b, const struct event *ev)
{
    store_done(b->store, ev->id, ev->status, b->now_ms, &b->ops, broker_moved, b);
    for (size_t i = 0; i < ev->later_n; i++)
        store_done(b->store, ev->later[i].id, ev->later[i].status, b->now_ms, &b->ops, broker_moved,
                   b);
    waiters_tell(b);
    groups_room(b);
    produce_room(b);
    fetchers_room(b);
}

static void broker_route(struct broker *b, const struct event *ev)
{
    switch (ev->kind) {
    case EVENT_TICK:
        break; /* every step looks at the clock */
    case EVENT_CONN_OPEN:
        conn_open(b, ev);
        break;
    case EVENT_REQUEST:
        conn_request(b, ev->conn, ev->frame);
        break;
    case EVENT_CONN_CLOSED:
        conn_gone(b, ev->conn);
        break;
    case EVENT_DISK_DONE:
        broker_disk_done(b, ev);
        break;
    case EVENT_JUDGED:
        broker_conn_took(b, ev->job->conn_id, ev->job->took_ns);
        produce_judged(b, ev->job);
        break;
    case EVENT_WORKED:
        ev->work->done(b, ev->work);
        break;
    case EVENT_VIEW:
        broker_switch_view(b, ev->view);
        break;
    case EVENT_CATALOGUE:
        catalogue_answered(b, ev->result);
        break;
    case EVENT_READ_DONE:
        broker_read_done(b, ev->id, ev->status);
        break;
    case EVENT_SPACE:
        broker_set_space(b, ev);
        break;
    case EVENT_PEER_RESPONSE:
    case EVENT_PEER_RECEIVING:
    case EVENT_PEER_CLOSED:
        broker_peer_event(b, ev);
        break;
    case EVENT_GROUP_DELETE:
        if (ev->unused)
            unused_scan_begin(b, ev->id, ev->unused);
        else
            groups_delete(b, ev->id, ev->group, ev->deletion);
        break;
    case EVENT_RESET:
        reset_begin(b, ev->id);
        break;
    case EVENT_LEASE:
        b->lease_until_ms = ev->lease_until_ms;
        break;
    case EVENT_ISOLATION:
        isolation_set(b, ev->id != 0);
        break;
    case EVENT_EPOCH:
        b->broker_epoch = ev->id;
        if (b->view) {
            role_registration(b);
            orphans_look(b);
        }
        break;
    case EVENT_STOP:
        conn_stop_all(b);
        store_save_watermarks(b->store);
        store_sync_soon(b->store);
        break;
    case EVENT_TIER_DONE:
        tiering_returned(b, ev->tier_op);
        break;
    }
}

static void broker_set_time(struct broker *b, const struct event *ev, int64_t now_ms)
{
    int64_t ms = ev->time.ms ? ev->time.ms : now_ms, or_ms = ev->time.or_ms ? ev->time.or_ms : ms;
    int64_t early_ms = ms < or_ms ? ms : or_ms;
    bool doubted = ev->time.or_ms != 0;
    bool goes_back = b->timed && early_ms + GROUP_TIME_SET_MS < b->early_ms;
    b->timed = true;
    b->now_ms = now_ms;
    b->time_ms = ms;
    b->early_ms = early_ms;
    b->late_ms = ms < or_ms ? or_ms : ms;
    b->group_time.now_ms = ms;
    b->group_time.doubted = doubted;
    store_set_time(b->store, ms, doubted);
    store_set_steady(b->store, now_ms);
    if (goes_back) {
        rebuild_replays(b);
        once_memory_reload(b);
    }
}

/* Completes the requests whose partitions have changed, and begins those that are due. Returns
 * whether one has begun. */
static bool broker_serve(struct broker *b)
{
    bool has_begun = false;
    for (waiters_tell(b); requests_step(b); waiters_tell(b))
        has_begun = true;
    return has_begun;
}

/* Items 3 to 5 of broker_step. */
static void broker_settle(struct broker *b)
{
    (void)broker_serve(b);
    do {
        groups_step(b);
        do {
            fetch_look_again(b);
            waiters_tell(b);
        } while (peer_calls_step(b) || b->partitions.dirty);
    } while (transactions_step(b) || queues_step(b) || broker_serve(b) || once_calls_step(b));
    isr_flush(b);
    history_start_step(b);
    deferred_sync_step(b);
    once_memory_step(b);
    broker_look_at_times(b);
    repair_notice(b);
    if (b->flush_is_due)
        return;
    if (b->partitions.fetchers_dirty || fetchers_deadline_ms(b) <= b->now_ms)
        fetchers_step(b);
    if (!b->failed)
        broker_flush(b);
}

/* Each call records work that a later one acts on, which gives the order:
 * 1. The time comes first, because everything reads it. The event and its waiters precede the
 *    timers, so that a request that the event completes does not time out in the same step.
 * 2. Timers and periodic work change logs, roles and ISRs, so the waiters are told again.
 * 3. Groups, fetches, peer calls, transactions, queues and the requests that follow their responses
 *    create work for one another. They repeat until none is left, because no event would come.
 * 4. Requests to the controller and to leaders follow, so that one carries all that the step has
 *    changed. repair_notice follows the reads, any of which can find damage.
 * 5. The flush writes the appends of the whole step together. Followers may then have them, which
 *    repeats 3 to 5. The store is checked last, because it may have failed at any point before. */
void broker_step(struct broker *b, const struct event *ev, int64_t now_ms, struct effects *out)
{
    broker_set_time(b, ev, now_ms);
    if (b->boot_ms && ev->boot_ms - b->boot_ms > BROKER_STILL_MS)
        b->woke_ms = now_ms;
    b->boot_ms = ev->boot_ms;
    b->fx = out;
    /* Notes go by address, so the frame's memory must not be reused while they apply. */
    struct buf *noted = ev->notes ? buf_ref(ev->frame) : NULL;
    b->notes = ev->notes;
    broker_route(b, ev);
    (void)broker_serve(b);
    b->notes = NULL;
    buf_unref(noted);
    broker_tick(b);
    broker_second(b);
    isr_sweep(b);
    if (positions_step(b))
        role_apply_all(b);
    compare_step(b);
    orphans_step(b);
    repair_step_all(b);
    scrub_step(b);
    tiering_step(b);
    erase_step(b);
    b->flush_is_due = ev->more_follow;
    do
        broker_settle(b);
    while (b->partitions.changed || requests_have_work(b));
    broker_check_store(b);
    b->fx = NULL;
}

int64_t broker_deadline_ms(const struct broker *b)
{
    if (b->flush_is_due)
        return b->now_ms;
    int64_t least = earlier_ms(deadlines_next_ms(&b->timers), sessions_deadline_ms(b));
    least = earlier_ms(least, partitions_deadline_ms(b));
    least = earlier_ms(least, coordinators_deadline_ms(b));
    least = earlier_ms(least, broker_flows_deadline_ms(b));
    return b->second_wakes ? earlier_ms(least, b->second_at_ms) : least;
}

bool broker_conn_holds_locks(const struct broker *b, uint64_t conn)
{
    const struct conn *c = idmap_get(&b->sessions.conns, conn);
    for (const struct share_session *s = c ? LIST_FIRST(&c->shares) : NULL; s;
         s = LIST_NEXT(s, link))
        if (queue_holds_any(b, s->group, s->member))
            return true;
    return false;
}
