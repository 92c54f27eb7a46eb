#include "decide/webhooks/decide_webhook.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/document_row.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/decisions.h"
#include "decide/plan_steps.h"

#include <sodium.h>

/* ---- Keys and state ---- */

static struct row state_row(struct plan *p, struct slice name, struct slice content)
{
    return meta_row_named(arena_printf(&p->arena, META_WEBHOOK "%.*s", SLICE_FMT(name)), 0,
                          content);
}

/* One request may create many webhooks, so keys are derived from its random bytes and the name. */
static struct webhook_keys new_keys(struct plan *p, struct slice name)
{
    struct webhook_keys keys = {.secret_n = WEBHOOK_SECRET_BYTES};
    uint8_t both[WEBHOOK_SECRET_BYTES + WEBHOOK_SEED_BYTES];
    struct slice purpose = state_row(p, name, SLICE_NULL).cell[META_NAME].b;
    crypto_generichash(both, sizeof both, purpose.p, purpose.n, p->r->random, sizeof p->r->random);
    memcpy(keys.secret, both, WEBHOOK_SECRET_BYTES);
    memcpy(keys.seed, both + WEBHOOK_SECRET_BYTES, WEBHOOK_SEED_BYTES);
    return keys;
}

static struct webhook_start start_at_end(struct plan *p, struct slice topic)
{
    const struct view_topic *t = view_topic_live(p->v, topic);
    struct webhook_start start = {.time_ms = p->r->now_ms, .is_topic_new = !t};
    if (!t || !p->report_known ||
        (size_t)t->partitions_n * p->apply->documents_n > WEBHOOK_START_OFFSETS_MAX)
        return start;
    size_t size = (size_t)t->partitions_n * sizeof(int64_t);
    uint8_t *offsets = memset(arena_alloc(&p->arena, size), 0xff, size);
    for (size_t i = 0; i < p->report.partitions_n; i++) {
        const struct report_partition *x = &p->report.partition[i];
        if (x->partition >= 0 && x->partition < t->partitions_n && slice_eq(x->topic, topic))
            be64_put(offsets + (size_t)x->partition * sizeof(int64_t), (uint64_t)x->high_watermark);
    }
    start.topic = t->id;
    start.offsets = slice_of(offsets, size);
    return start;
}

static bool has_same_origin(struct slice url, struct slice other)
{
    const struct slice tls = SLICE_LIT("https://");
    struct destination_url a, b;
    return !destination_parse(url, &a) && !destination_parse(other, &b) && a.port == b.port &&
           slice_eq_nocase(a.host, b.host) && slice_starts(url, tls) == slice_starts(other, tls);
}

/* The additional headers are usually a credential for one receiver. Returns whether they end. */
static bool plan_headers(struct plan *p, const struct webhook *w, const struct webhook *was,
                         const struct view_webhook *stored)
{
    if (!stored || stored->headers.n == 0 || has_same_origin(was->url, w->url))
        return false;
    plan_impact(p, IMPACT_WEBHOOK_HEADERS, DOCUMENT_WEBHOOK, w->name, -1,
                "its additional headers are removed, because the receiver changes: set those "
                "for the new one with writ webhook headers %.*s",
                SLICE_FMT(w->name));
    return true;
}

void plan_webhook_state(struct plan *p, const struct webhook *w, const struct view_document *old)
{
    const struct view_webhook *stored = view_webhook_by_name(p->v, w->name);
    bool begins = !old || old->document->webhook.from_earliest ||
                  !slice_eq(old->document->webhook.topic, w->topic);
    bool clears_headers = old && plan_headers(p, w, &old->document->webhook, stored);
    bool sets_start = !w->from_earliest && (begins || (stored && !stored->start.time_ms));
    if (old && !(stored && (sets_start || clears_headers)))
        return;
    struct view_webhook state = old ? *stored : (struct view_webhook){.keys = new_keys(p, w->name)};
    if (clears_headers)
        state.headers = SLICE_NULL;
    if (sets_start)
        state.start =
            begins ? start_at_end(p, w->topic) : (struct webhook_start){.time_ms = old->updated_ms};
    struct row row = state_row(p, w->name, webhook_state_encode(&state, plan_level(p), &p->arena));
    facts_put_any(&p->facts, &row);
}

/* A deployment may set the same secret again and again. Removes the oldest entry whose secret the
 * next one keeps valid, and returns whether there was one. */
static bool drop_repeated_secret(struct view_webhook *state)
{
    const struct webhook_older_keys last = {state->old_keys, state->old_until_ms};
    for (size_t i = 0; i < state->older_n; i++) {
        struct webhook_older_keys *own = &state->older[i];
        const struct webhook_older_keys *next = i + 1 < state->older_n ? own + 1 : &last;
        if (next->until_ms >= own->until_ms &&
            slice_eq(slice_of(own->keys.secret, own->keys.secret_n),
                     slice_of(next->keys.secret, next->keys.secret_n))) {
            memmove(own, own + 1, (--state->older_n - i) * sizeof *own);
            return true;
        }
    }
    return false;
}

/* Earlier keys sign for as long as was promised, unless the rotation keeps no keys at all. */
static bool keep_older_keys(struct plan *p, struct view_webhook *state, bool keeps)
{
    size_t n = 0;
    for (size_t i = 0; keeps && i < state->older_n; i++)
        if (state->older[i].until_ms > p->r->now_ms)
            state->older[n++] = state->older[i];
    state->older_n = n;
    if (!keeps || state->old_until_ms <= p->r->now_ms)
        return true;
    if (n == WEBHOOK_OLDER_KEYS_MAX && !drop_repeated_secret(state)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "%zu earlier secrets still sign; wait for one to end, or end all with keep 0s",
                    n + 1);
        return false;
    }
    state->older[state->older_n++] =
        (struct webhook_older_keys){state->old_keys, state->old_until_ms};
    return true;
}

static bool rotate(struct plan *p, struct view_webhook *state)
{
    const struct request_webhook *r = &p->r->webhook;
    if (r->keep_ms < 0 || r->keep_ms > WEBHOOK_KEEP_MAX_DAYS * INT64_C(86400000)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "keep must be at most %dd",
                    WEBHOOK_KEEP_MAX_DAYS);
        return false;
    }
    if (r->secret.n &&
        (r->secret.n < WEBHOOK_SECRET_MIN_BYTES || r->secret.n > WEBHOOK_SECRET_MAX_BYTES)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "a secret must have %d to %d bytes",
                    WEBHOOK_SECRET_MIN_BYTES, WEBHOOK_SECRET_MAX_BYTES);
        return false;
    }
    bool keeps = r->keep_ms > 0 && webhook_has_secret(state);
    if (!keep_older_keys(p, state, keeps))
        return false;
    state->old_keys = keeps ? state->keys : (struct webhook_keys){0};
    state->old_until_ms = keeps ? p->r->now_ms + r->keep_ms : 0;
    state->keys = new_keys(p, p->r->name);
    if (r->secret.n) {
        memset(state->keys.secret, 0, sizeof state->keys.secret);
        memcpy(state->keys.secret, r->secret.p, r->secret.n);
        state->keys.secret_n = (uint8_t)r->secret.n;
    }
    return true;
}

void decide_webhook(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_document *d = view_document_by_name(p->v, DOCUMENT_WEBHOOK, r->name);
    const struct view_webhook *old = view_webhook_by_name(p->v, r->name);
    struct view_webhook state = old ? *old : (struct view_webhook){0};
    plan_set_action(p, r->webhook.action == WEBHOOK_ROTATE        ? "webhook.rotate"
                       : r->webhook.action == WEBHOOK_RESUME      ? "webhook.resume"
                       : r->webhook.action == WEBHOOK_PAUSE       ? "webhook.pause"
                       : r->webhook.action == WEBHOOK_HOLD        ? "webhook.hold"
                       : r->webhook.action == WEBHOOK_SET_HEADERS ? "webhook.set-headers"
                       : r->webhook.action == WEBHOOK_READ_SECRET ? "webhook.read-secret"
                                                                  : "webhook.disable");
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Webhook/%.*s", SLICE_FMT(r->name))));
    if (!d) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no Webhook %.*s",
                    SLICE_FMT(r->name));
        return;
    }
    if (!plan_owner(p, -1, d->document->webhook.team))
        return;
    if (!webhook_has_secret(old) && r->webhook.action != WEBHOOK_ROTATE &&
        r->webhook.action != WEBHOOK_PAUSE && r->webhook.action != WEBHOOK_SET_HEADERS) {
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", WEBHOOK_NO_SECRET);
        return;
    }
    if (r->webhook.action == WEBHOOK_READ_SECRET) {
        /* An entry without a fact would not be audited. */
        struct row audited = meta_row(META_KEY_AUDITED, r->now_ms, slice_str(p->action));
        facts_put(&p->facts, &audited, rows_rev(&p->c->rows, &audited));
        return;
    }
    /* The webhook may have been changed or resumed since the node received the response. */
    if ((r->webhook.action == WEBHOOK_DISABLE || r->webhook.action == WEBHOOK_HOLD) &&
        (r->webhook.version < d->version || r->webhook.version < state.rev))
        return;
    state.held_until_ms = 0; /* each change of the state ends a pause */
    if (r->webhook.action == WEBHOOK_HOLD) {
        state.held_until_ms = r->now_ms + r->webhook.keep_ms;
        state.held_version = (uint64_t)d->updated_ms;
    } else if (r->webhook.action == WEBHOOK_DISABLE) {
        state.disabled_version = (uint64_t)d->updated_ms;
    } else if (r->webhook.action == WEBHOOK_RESUME) {
        state.disabled_version = 0;
        state.is_paused = false;
        state.paused_by = state.pause_reason = SLICE_NULL;
        state.resumed_ms = max_i64(r->now_ms, state.resumed_ms + 1);
    } else if (r->webhook.action == WEBHOOK_PAUSE) {
        state.is_paused = true;
        state.paused_by = r->principal;
        state.pause_reason = r->reason;
    } else if (r->webhook.action == WEBHOOK_SET_HEADERS) {
        state.headers = r->webhook.secret;
    } else if (r->webhook.action != WEBHOOK_ROTATE || !rotate(p, &state)) {
        return;
    }
    struct row row = state_row(p, r->name, webhook_state_encode(&state, plan_level(p), &p->arena));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

/* ---- Documents ---- */

enum destination_verdict plan_webhook_verdict(const struct policy *const *policy, size_t n,
                                              const struct webhook *w)
{
    struct destination_rules rules = policy_resolve(policy, n, w->topic).webhooks;
    return destination_check_url(&rules, w->url);
}

void plan_webhook_delete(struct plan *p, int index, const struct webhook *w)
{
    struct row row = state_row(p, w->name, SLICE_NULL);
    plan_owner(p, index, w->team);
    facts_delete_any(&p->facts, &row);
}

/* Reports the webhooks that the new policies would stop. */
void plan_tell_blocked_webhooks(struct plan *p)
{
    size_t from = 0, n = p->policies_moved ? view_documents_of(p->v, DOCUMENT_WEBHOOK, &from) : 0;
    for (size_t i = from; i < from + n; i++) {
        const struct webhook *w = &view_document_at(p->v, i)->document->webhook;
        if (!plan_document(p, DOCUMENT_WEBHOOK, w->name) &&
            !plan_goes(p, DOCUMENT_WEBHOOK, w->name) &&
            plan_webhook_verdict(p->policy, p->policies_n, w) != DESTINATION_ALLOWED &&
            plan_webhook_verdict(p->v->policy, p->v->policies_n, w) == DESTINATION_ALLOWED)
            plan_impact(p, IMPACT_WEBHOOK_BLOCKED, DOCUMENT_WEBHOOK, w->name, -1,
                        "stops delivering, because its destination is no longer allowed");
    }
}

void plan_tell_webhooks_of(struct plan *p, struct slice topic)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct webhook *w = &view_document_at(p->v, i)->document->webhook;
        if (slice_eq(w->topic, topic) && !plan_goes(p, DOCUMENT_WEBHOOK, w->name))
            plan_impact(p, IMPACT_WEBHOOK_BLOCKED, DOCUMENT_WEBHOOK, w->name, -1,
                        "stops delivering, because its topic is deleted");
    }
}
