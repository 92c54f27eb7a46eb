#include "webhook/runner.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/request.h"
#include "events/loop/state.h"
#include "events/queue/client.h"
#include "policy/limits.h"
#include "webhook/outbox.h"
#include "webhook/signing.h"

#include <stdio.h>

enum {
    TICK_MS = 1000,
    TAKE_WAIT_MS = 10000,
    TAKE_MAX_BYTES = 1 << 20,
    TAKE_RETRY_MS = 500,
    LINGER_MS = 5, /* acknowledgements wait this long for others, to share a sync */
    ACKNOWLEDGEMENTS_MAX = 1000,
    HOLD_MIN_MS = 300000, /* a shorter Retry-After is not worth a change of the catalogue */
};

/* What decides which parts of a topic's records a webhook may deliver. */
struct redaction_rules {
    uint64_t mask_version; /* of the contract that masks them; 0: they are not masked */
    int64_t schemas_revision;
    int64_t erasure_sequence;
};

struct webhook_runner {
    struct webhook_runners *all;
    LIST_ENTRY(webhook_runner) link;
    struct gateway *gateway;
    const struct view_document *document; /* of the current view; NULL: it has retired */
    uint64_t version, url_hash;
    struct topic_id topic;
    struct redaction_rules rules; /* under which its records were taken */
    char group[sizeof WEBHOOK_GROUP_PREFIX + POLICY_NAME_MAX];
    struct caller caller;
    struct webhook_signer signer;
    struct filter filter;
    struct arena arena; /* the filter's */
    struct err blocked, bad_filter, take_failed;
    bool is_disabled, is_paused, is_stalled;
    uint64_t gone_version; /* of the view in which the endpoint responded 410 */
    struct outbox outbox;
    struct take *take;
    int64_t take_after_ms, warn_after_ms;
    struct gateway_timer tick, flush, due;
};

static struct slice name_of(const struct webhook_runner *r)
{
    return slice_str(r->group + sizeof WEBHOOK_GROUP_PREFIX - 1);
}

/* ---- State ---- */

static const char *state_of_runner(const struct webhook_runner *r, const char **reason)
{
    const struct outbox *o = &r->outbox;
    *reason = r->blocked.code ? r->blocked.msg : r->take_failed.code ? r->take_failed.msg : NULL;
    if (r->is_disabled || o->endpoint.state == ENDPOINT_GONE) {
        *reason = "the endpoint responded 410; change the webhook or run writ webhook resume";
        return "disabled";
    }
    if (r->is_paused) {
        *reason = "writ webhook pause has stopped it; run writ webhook resume";
        return "paused";
    }
    if (*reason != NULL)
        return "blocked";
    if (o->endpoint.state == ENDPOINT_ACTIVE)
        return "active";
    *reason = webhook_history_last_error(&o->history);
    if (*reason == NULL)
        *reason = "the endpoint has asked for a pause with Retry-After";
    return "paused";
}

/* Runs once a second, which bounds the lines that a flapping endpoint causes. */
static void report_state(struct webhook_runner *r)
{
    const char *reason, *state = state_of_runner(r, &reason);
    bool is_stalled = reason != NULL && r->document != NULL && !r->is_paused;
    if (is_stalled == r->is_stalled)
        return;
    r->is_stalled = is_stalled;
    gateway_count(r->gateway, GATEWAY_WEBHOOKS_STALLED, is_stalled ? 1 : -1);
    if (is_stalled)
        log_event(LOG_WARN, "gateway", "a webhook does not deliver", LOG_S("webhook", name_of(r)),
                  LOG_T("state", state), LOG_T("why", reason));
    else if (r->document != NULL && !r->is_paused)
        log_event(LOG_INFO, "gateway", "a webhook delivers again", LOG_S("webhook", name_of(r)));
}

static void add_pause_reason(const struct view_webhook *state, struct bytes *out)
{
    bytes_printf(out, "%.*s has paused it", SLICE_FMT(state->paused_by));
    if (state->pause_reason.n > 0)
        bytes_printf(out, " (%.*s)", SLICE_FMT(state->pause_reason));
    bytes_add_str(out, "; run writ webhook resume");
}

/* A failing webhook is not stalled: it makes its attempts, and its records become dead letters. */
static const char *shown_state(const struct webhook_runner *r, struct bytes *why)
{
    const struct view_webhook *stored = view_webhook_by_name(gateway_view(r->gateway), name_of(r));
    const char *reason, *state = state_of_runner(r, &reason);
    if (reason == NULL && r->outbox.history.is_failing) {
        bytes_printf(why, "the last attempt has failed: %s",
                     webhook_history_last_error(&r->outbox.history));
        return "failing";
    }
    if (strcmp(state, "paused") == 0 && stored != NULL && stored->paused_by.n > 0)
        add_pause_reason(stored, why);
    else if (reason != NULL)
        bytes_add_str(why, reason);
    return state;
}

void webhook_runners_describe(const struct webhook_runners *all, struct slice name,
                              struct json_writer *w)
{
    const struct webhook_runner *r = map_get(&all->current, name);
    if (r == NULL) {
        json_member_cstr(w, "state", "unknown");
        json_member_cstr(w, "reason",
                         site_accepts_writes(&gateway_view(all->gateway)->site)
                             ? "this node does not deliver the webhook"
                             : "only the primary site delivers webhooks");
        return;
    }
    struct bytes reason = {0};
    const char *state = shown_state(r, &reason);
    json_member_cstr(w, "state", state);
    json_member_text(w, "reason", bytes_slice(&reason));
    bytes_free(&reason);
    int64_t wait_ms = r->outbox.endpoint.probe_ms - gateway_now_ms(r->gateway);
    json_member_time_if(w, "next_attempt", strcmp(state, "paused") == 0 && !r->is_paused,
                        gateway_time_ms(r->gateway) + (wait_ms > 0 ? wait_ms : 0));
    json_member_int(w, "in_flight", r->outbox.requests_n + r->outbox.inherited_n);
    webhook_history_write(&r->outbox.history, w);
}

/* Stores a response in the catalogue, so that it survives this node. */
static void request_change(struct webhook_runner *r, struct request_webhook change)
{
    struct request *request = request_new(REQUEST_WEBHOOK);
    request->name = arena_copy(&request->arena, name_of(r));
    request->principal = arena_copy(&request->arena, caller_principal(&r->caller));
    request->now_ms = gateway_time_ms(r->gateway);
    gateway_random(r->gateway, request->random, sizeof request->random);
    request->webhook = change;
    r->gateway->io->change_catalogue(r->gateway, request);
}

static void request_disabling(struct webhook_runner *r)
{
    request_change(r,
                   (struct request_webhook){.action = WEBHOOK_DISABLE, .version = r->gone_version});
}

static int64_t stored_wait_ms(const struct webhook_runner *r, const struct view *v)
{
    return max_i64(view_webhook_held_until_ms(v, r->document) - gateway_time_ms(r->gateway), 0);
}

static void store_long_wait(struct webhook_runner *r)
{
    const struct view *v = gateway_view(r->gateway);
    int64_t wait_ms = r->outbox.endpoint.probe_ms - gateway_now_ms(r->gateway);
    if (r->outbox.endpoint.state == ENDPOINT_PAUSED && wait_ms - stored_wait_ms(r, v) > HOLD_MIN_MS)
        request_change(r, (struct request_webhook){
                              .action = WEBHOOK_HOLD, .keep_ms = wait_ms, .version = v->version});
}

/* ---- Acknowledgements ---- */

static void advance(struct webhook_runner *r);

/* Acknowledgements that await their response, which may outlast the runner. */
struct sent_acks {
    struct webhook_runners *all;
    char name[POLICY_NAME_MAX + 1];
    int32_t partition[]; /* of each; -1 for a return, whose failure must not cause further ones */
};

/* If an acknowledgement is lost, the lock expires and the record is delivered again. If it is
 * rejected, the group may have been reset, so the queue decides again about the waiting records. */
static void on_acknowledged(void *arg, const struct acknowledge_result *result)
{
    struct sent_acks *sent = arg;
    struct webhook_runner *r = map_get(&sent->all->current, slice_str(sent->name));
    int32_t lost = -1;
    ASSERT(sent->all->acknowledging > 0);
    sent->all->acknowledging--;
    for (size_t i = 0; r != NULL && i < result->n; i++) {
        if (result->error[i] != WIRE_E_INVALID_RECORD_STATE || sent->partition[i] < 0 ||
            sent->partition[i] == lost)
            continue;
        lost = sent->partition[i];
        outbox_return_partition(&r->outbox, lost);
    }
    mem_free(sent);
    if (lost >= 0)
        advance(r);
}

static void send_acks(void *arg)
{
    struct webhook_runner *r = arg;
    struct outbox *o = &r->outbox;
    for (size_t from = 0; from < o->acks_n; from += ACKNOWLEDGEMENTS_MAX) {
        size_t n = (size_t)min_i64((int64_t)(o->acks_n - from), ACKNOWLEDGEMENTS_MAX);
        const struct acknowledgement *ack = o->ack + from;
        struct sent_acks *sent = mem_alloc(sizeof *sent + n * sizeof *sent->partition);
        sent->all = r->all;
        (void)snprintf(sent->name, sizeof sent->name, "%.*s", SLICE_FMT(name_of(r)));
        for (size_t i = 0; i < n; i++)
            sent->partition[i] = ack[i].verdict == QUEUE_RETURN ? -1 : ack[i].receipt.partition;
        r->all->acknowledging++;
        gateway_acknowledge(r->gateway, &r->caller, &r->topic, slice_str(r->group), ack, n,
                            on_acknowledged, sent);
    }
    outbox_clear_acks(o);
}

/* ---- Delivering ---- */

static void on_due(void *arg)
{
    advance(arg);
}

static bool shares_limits(const struct webhook_runner *a, const struct webhook_runner *b)
{
    return a->url_hash == b->url_hash && strcmp(a->group, b->group) == 0;
}

/* The request of a retired runner makes room for one of its successor. */
static void count_ended_request(struct webhook_runner *r)
{
    struct webhook_runner *successor =
        r->document == NULL ? map_get(&r->all->current, name_of(r)) : NULL;
    ASSERT(r->all->requests_n > 0);
    r->all->requests_n--;
    if (successor == NULL || !shares_limits(r, successor))
        return;
    ASSERT(successor->outbox.inherited_n > 0);
    successor->outbox.inherited_n--;
    gateway_timer_start(r->gateway, &successor->due, 0, on_due, successor);
}

static void on_posted(void *arg, struct endpoint_response response, const char *error)
{
    struct outbox_request *request = arg;
    struct webhook_runner *r = request->owner;
    int records_n = request->records_n;
    bool was_gone = r->outbox.endpoint.state == ENDPOINT_GONE;
    count_ended_request(r);
    if (outbox_finish(&r->outbox, request, response, error, gateway_now_ms(r->gateway),
                      gateway_time_ms(r->gateway)) == ATTEMPT_DELIVERED)
        gateway_count(r->gateway, GATEWAY_WEBHOOK_DELIVERED, records_n);
    else
        gateway_count(r->gateway, GATEWAY_WEBHOOK_FAILED, 1);
    if (!was_gone && r->outbox.endpoint.state == ENDPOINT_GONE && r->document != NULL) {
        r->gone_version = gateway_view(r->gateway)->version;
        request_disabling(r);
    }
    advance(r);
}

static void abandon(struct webhook_runner *r, struct outbox_request *request)
{
    outbox_abandon(&r->outbox, request);
    count_ended_request(r);
}

/* Without a lease, the view may lack a change that forbids the delivery. */
static bool must_suspend(const struct webhook_runner *r)
{
    return r->document == NULL || r->blocked.code || r->is_disabled || r->is_paused ||
           !gateway_view_is_confirmed(r->gateway) || !r->gateway->io->broker_runs(r->gateway);
}

/* The webhook may have been changed, deleted or paused while the request was being signed. */
static void on_signed(void *arg, const struct webhook_signature *signature)
{
    struct outbox_request *request = arg;
    struct webhook_runner *r = request->owner;
    if (!must_suspend(r) && outbox_may_start(&r->outbox, request)) {
        bytes_add_slice(&request->message.fields,
                        view_webhook_by_name(gateway_view(r->gateway), name_of(r))->headers);
        request->transfer = r->gateway->io->post(r->gateway, &r->document->document->webhook,
                                                 &request->message, signature, on_posted, request);
        return;
    }
    abandon(r, request);
    advance(r);
}

static void warn_of_skipped(struct webhook_runner *r, struct item_ref item)
{
    enum { WARN_EVERY_MS = 60000 };
    if (!filter_is_in_doubt(&r->filter, item) || gateway_now_ms(r->gateway) < r->warn_after_ms)
        return;
    r->warn_after_ms = gateway_now_ms(r->gateway) + WARN_EVERY_MS;
    log_event(LOG_WARN, "gateway", "a webhook's filter skips undecodable or ambiguous records",
              LOG_S("webhook", name_of(r)), LOG_I("partition", item.chunk->partition),
              LOG_I("offset", item.record->offset));
}

static void add_record(struct webhook_runner *r, const struct receipt_holder *holder,
                       struct item_ref item)
{
    const struct view_topic *t = view_topic_by_id(gateway_view(r->gateway), &r->topic);
    int64_t since_ms = item.record->time_ms > r->document->updated_ms ? item.record->time_ms
                                                                      : r->document->updated_ms;
    struct outbox_record record = {.receipt = {*holder, item.chunk->partition, item.record->offset},
                                   .attempt = item.record->deliveries,
                                   .age_ms = gateway_time_ms(r->gateway) - since_ms};
    /* The record's ID depends on the partition's history, which this view may not have yet. */
    if (item.record->epoch > t->partition[item.chunk->partition].leader_epoch ||
        history_is_pending(view_history(t, item.chunk->partition))) {
        outbox_return(&r->outbox, record.receipt);
        r->take_after_ms = gateway_now_ms(r->gateway) + TAKE_RETRY_MS;
        return;
    }
    if (!filter_matches(&r->filter, item)) {
        warn_of_skipped(r, item);
        outbox_skip(&r->outbox, record.receipt);
        return;
    }
    webhook_message_of(&r->document->document->webhook, t, item, &record.message);
    outbox_add(&r->outbox, record, gateway_now_ms(r->gateway));
}

static void on_taken(void *arg, const struct take_result *result)
{
    struct webhook_runner *r = arg;
    ASSERT(r->take != NULL && r->document != NULL);
    struct item_decoder *decoder = gateway_queue_decoder(r->gateway, &r->topic);
    r->take = NULL;
    r->take_failed.code = 0;
    if (result->why != NULL) {
        (void)err_set(&r->take_failed, ERR_UNAVAILABLE, "records cannot be read: %s", result->why);
        r->take_after_ms = gateway_now_ms(r->gateway) + TAKE_RETRY_MS;
    }
    for (size_t i = 0; decoder != NULL && i < result->chunks_n; i++) {
        struct chunk *c = result->chunk[i];
        for (size_t k = 0; k < c->n; k++)
            add_record(r, &result->holder, (struct item_ref){decoder, c, &c->record[k]});
    }
    advance(r);
}

static void take(struct webhook_runner *r, int32_t records)
{
    ASSERT(r->take == NULL && r->document != NULL && records > 0);
    const struct webhook *w = &r->document->document->webhook;
    struct take_request request = {
        .caller = &r->caller,
        .topic = r->topic,
        .group = slice_str(r->group),
        .max_records = records,
        .max_bytes = TAKE_MAX_BYTES,
        .wait_ms = r->take_failed.code ? 0 : TAKE_WAIT_MS,
        .lock_ms = OUTBOX_LOCK_MS,
        /* The leader prefers the start that the catalogue has, if any. */
        .start = w->from_earliest ? TAKE_FROM_EARLIEST : r->document->updated_ms,
        .ordered = w->ordered,
        .keeps_trying = !r->outbox.limits_attempts,
        .as_uncleared = r->rules.mask_version != 0};
    r->take = gateway_take_records(r->gateway, &request, on_taken, r);
}

static void runner_free(struct webhook_runner *r)
{
    ASSERT(r->take == NULL && r->outbox.requests_n == 0);
    send_acks(r);
    report_state(r);
    gateway_timer_stop(r->gateway, &r->tick);
    gateway_timer_stop(r->gateway, &r->flush);
    gateway_timer_stop(r->gateway, &r->due);
    LIST_REMOVE(r, link);
    outbox_free(&r->outbox);
    arena_free(&r->arena);
    explicit_bzero(&r->signer, sizeof r->signer);
    mem_free(r);
}

static void on_tick(void *arg)
{
    struct webhook_runner *r = arg;
    outbox_renew(&r->outbox, gateway_now_ms(r->gateway));
    report_state(r);
    if (r->document != NULL && r->outbox.endpoint.state == ENDPOINT_GONE && !r->is_disabled)
        request_disabling(r);
    if (r->document != NULL)
        store_long_wait(r);
    advance(r);
}

static void set_timers(struct webhook_runner *r, int64_t now_ms)
{
    struct gateway *g = r->gateway;
    int64_t paced_ms = r->outbox.waiting_n > 0 ? pace_next_ms(&r->outbox.pace) : 0;
    int64_t wait_ms = max_i64(r->outbox.endpoint.probe_ms, paced_ms) - now_ms;
    bool is_ordered = r->document != NULL && r->document->document->webhook.ordered;
    if (r->outbox.acks_n > 0 && !gateway_timer_is_running(&r->flush))
        gateway_timer_start(g, &r->flush, is_ordered ? 0 : LINGER_MS, send_acks, r);
    if (wait_ms > 0)
        gateway_timer_start(g, &r->due, wait_ms, on_due, r);
    if (!gateway_timer_is_running(&r->tick))
        gateway_timer_start(g, &r->tick, TICK_MS, on_tick, r);
}

static struct outbox_request *next_request(struct webhook_runner *r, int64_t now_ms)
{
    outbox_share(&r->outbox, r->all->requests_n, r->all->current.n);
    return outbox_next(&r->outbox, &r->document->document->webhook, now_ms);
}

/* Does whatever the state allows. It frees a retired runner that has finished. */
static void advance(struct webhook_runner *r)
{
    struct gateway *g = r->gateway;
    struct outbox *o = &r->outbox;
    int64_t now_ms = gateway_now_ms(g);
    outbox_suspend(o, must_suspend(r));
    if (r->take != NULL && o->suspended) {
        gateway_take_cancel(r->take);
        r->take = NULL;
    }
    if (r->document == NULL && o->requests_n == 0) {
        runner_free(r);
        return;
    }
    if (r->document != NULL) {
        for (struct outbox_request *q; (q = next_request(r, now_ms)) != NULL;) {
            r->all->requests_n++;
            q->owner = r;
            webhook_sign_later(g, &r->signer, &q->message, on_signed, q);
        }
        int32_t wanted = outbox_wants(o, now_ms);
        if (wanted > 0 && r->take == NULL && now_ms >= r->take_after_ms)
            take(r, wanted);
    }
    set_timers(r, now_ms);
}

/* ---- Following the view ---- */

static const struct view_topic *topic_of(const struct view *v, const struct view_document *d)
{
    const struct view_topic *t = view_topic_by_name(v, d->document->webhook.topic);
    return t != NULL && !t->deleted ? t : NULL;
}

static struct topic_id topic_id_of(const struct view *v, const struct view_document *d)
{
    const struct view_topic *t = topic_of(v, d);
    return t != NULL ? t->id : (struct topic_id){0};
}

static struct redaction_rules rules_of(const struct view *v, const struct view_document *d)
{
    const struct view_topic *t = topic_of(v, d), *origin = view_mask_origin(v, t);
    struct redaction_rules rules = {0};
    const struct recipient to = {.team = d->document->webhook.team};
    if (view_disclose(v, &to, t, PURPOSE_COMPARE, VIEW_LEASE_VALID) != DISCLOSURE_REAL) {
        rules.mask_version = origin->version;
        rules.schemas_revision = view_schemas_revision(v, t);
    }
    for (int32_t i = 0; t != NULL && t->erasures != NULL && i < t->partitions_n; i++) {
        const struct partition_erasures *e = view_erased(t, i);
        rules.erasure_sequence = max_i64(rules.erasure_sequence, e != NULL ? e->sequence : 0);
    }
    return rules;
}

/* A runner that is replaced returns the records that it has not sent, so they are read again. */
static bool is_outdated(const struct webhook_runner *r, const struct view *v,
                        const struct view_document *d)
{
    struct topic_id topic = topic_id_of(v, d);
    struct redaction_rules rules = rules_of(v, d);
    return r->version != d->version || memcmp(&r->topic, &topic, sizeof topic) != 0 ||
           memcmp(&r->rules, &rules, sizeof rules) != 0;
}

/* `concurrency` and `rate` hold across a change. Another URL need not wait for the previous one. */
static void inherit_limits(struct webhook_runner *r)
{
    for (struct webhook_runner *x = LIST_FIRST(&r->all->list); x != NULL; x = LIST_NEXT(x, link)) {
        if (!shares_limits(r, x))
            continue;
        r->outbox.inherited_n += x->outbox.requests_n;
        r->outbox.pace.started_us = max_i64(r->outbox.pace.started_us, x->outbox.pace.started_us);
    }
}

static struct webhook_runner *runner_new(struct webhook_runners *all, const struct view_document *d)
{
    struct webhook_runner *r = MEM_NEW(struct webhook_runner);
    r->all = all;
    r->gateway = all->gateway;
    r->version = d->version;
    r->url_hash = hash_bytes(d->document->webhook.url, 0);
    r->topic = topic_id_of(gateway_view(r->gateway), d);
    r->rules = rules_of(gateway_view(r->gateway), d);
    (void)snprintf(r->group, sizeof r->group, WEBHOOK_GROUP_PREFIX "%.*s", SLICE_FMT(d->name));
    /* It has every permission; view_webhook_check applies those of the team. */
    r->caller = *gateway_own_caller(r->gateway);
    arena_init(&r->arena, 0);
    (void)webhook_filter(&d->document->webhook, &r->arena, &r->filter, &r->bad_filter);
    outbox_init(&r->outbox, &d->document->webhook);
    inherit_limits(r);
    LIST_INSERT_HEAD(&all->list, r, link);
    return r;
}

static void adopt(struct webhook_runner *r, const struct view *v, const struct view_document *d)
{
    const struct view_webhook *keys = view_webhook_by_name(v, d->name);
    const struct view_topic *t = topic_of(v, d);
    const struct contract *k = t != NULL ? t->contract : NULL;
    r->document = d;
    r->blocked = r->bad_filter;
    (void)view_webhook_check(v, &d->document->webhook, &r->blocked);
    r->is_disabled = view_webhook_is_disabled(v, d);
    r->is_paused = keys != NULL && keys->is_paused;
    r->outbox.has_delays =
        (k != NULL && k->retry.n > 0) || webhook_has_retry(&d->document->webhook, k);
    r->outbox.keeps_pace = d->document->webhook.keeps_pace;
    r->outbox.limits_attempts = webhook_attempts_are_limited(&d->document->webhook, k);
    if (keys != NULL && keys->rev != r->signer.rev) { /* also after writ webhook resume */
        webhook_signer_init(&r->signer, keys);
        endpoint_resume(&r->outbox.endpoint);
        endpoint_hold(&r->outbox.endpoint, stored_wait_ms(r, v), gateway_now_ms(r->gateway));
    }
}

void webhook_runners_update(struct webhook_runners *all, bool stopping)
{
    const struct view *v = gateway_view(all->gateway);
    struct map before = all->current;
    bool is_idle = stopping || !site_accepts_writes(&v->site);
    size_t from = 0, n = is_idle ? 0 : view_documents_of(v, DOCUMENT_WEBHOOK, &from);
    map_init(&all->current, gateway_seed(all->gateway));
    for (struct webhook_runner *r = LIST_FIRST(&all->list); r != NULL; r = LIST_NEXT(r, link))
        r->document = NULL;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (view_webhook_node(v, d->name) != gateway_node_id(all->gateway))
            continue;
        struct webhook_runner *old = map_get(&before, d->name), *r = old;
        if (r == NULL || is_outdated(r, v, d))
            r = runner_new(all, d);
        if (old != NULL && old != r) {
            r->outbox.history = old->outbox.history;
            r->outbox.history.is_failing &= r->url_hash == old->url_hash;
        }
        adopt(r, v, d);
        map_put(&all->current, d->name, r);
    }
    map_free(&before);
    for (struct webhook_runner *r = LIST_FIRST(&all->list), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        advance(r);
    }
}

void webhook_runners_abandon(struct webhook_runners *all)
{
    for (struct webhook_runner *r = LIST_FIRST(&all->list), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        for (struct outbox_request *q = LIST_FIRST(&r->outbox.requests), *after; q != NULL;
             q = after) {
            after = LIST_NEXT(q, link);
            if (q->transfer == NULL)
                continue; /* it is being signed, and on_signed abandons it */
            r->gateway->io->cancel_post(q->transfer);
            abandon(r, q);
        }
        advance(r);
    }
}
