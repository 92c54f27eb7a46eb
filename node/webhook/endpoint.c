#include "webhook/endpoint.h"

#include "base/minmax.h"

enum response_kind {
    ACCEPTED,
    BAD_RECORD, /* the endpoint works, and rejects this content */
    FAILED,     /* the record's fault or the endpoint's */
    UNAVAILABLE,
    UNREACHABLE,
    THROTTLED,
    GONE,
};

static enum response_kind kind_of(struct endpoint_response r)
{
    switch (r.status) {
    case 0:
        return r.connected ? UNAVAILABLE : UNREACHABLE;
    case 400:
    case 409:
    case 413:
    case 422:
        return BAD_RECORD;
    case 410:
        return GONE;
    case 429:
        return THROTTLED;
    case 502:
    case 503:
    case 504:
        return r.retry_after_ms > 0 ? THROTTLED : UNAVAILABLE;
    default:
        return r.status / 100 == 2 ? ACCEPTED : FAILED;
    }
}

void endpoint_resume(struct endpoint *e)
{
    *e = (struct endpoint){.epoch = e->epoch + (e->state != ENDPOINT_ACTIVE)};
}

static void back_off(struct endpoint *e, int64_t now_ms)
{
    if (e->state == ENDPOINT_ACTIVE)
        e->paused_ms = now_ms;
    e->state = ENDPOINT_PAUSED;
    e->epoch++;
    e->backoff_ms =
        min_i64(max_i64(2 * e->backoff_ms, ENDPOINT_PROBE_MIN_MS), ENDPOINT_PROBE_MAX_MS);
    e->probe_ms = now_ms + e->backoff_ms;
}

/* Returns whether the run is now long enough to blame the endpoint. */
static bool extend_run(struct endpoint *e, uint64_t key, enum response_kind kind)
{
    for (size_t i = 0; i < e->failed_n; i++)
        if (e->failed[i] == key)
            return false;
    e->failed[e->failed_n++] = key;
    e->unavailable_n += kind == UNAVAILABLE;
    return e->failed_n == ENDPOINT_FAILURE_RUN || e->unavailable_n == ENDPOINT_UNAVAILABLE_RUN;
}

static struct endpoint_decision note_failure(struct endpoint *e, bool is_current, uint64_t key,
                                             enum response_kind kind, int64_t now_ms)
{
    struct endpoint_decision d = {.outcome = ATTEMPT_POSTPONED};
    bool is_probe = e->state == ENDPOINT_PAUSED;
    if (!is_current)
        return d;
    if (!is_probe && !extend_run(e, key, kind))
        return (struct endpoint_decision){.outcome = ATTEMPT_FAILED};
    back_off(e, now_ms);
    /* The probe's record may be the cause, so the next probes use others. */
    if (is_probe)
        d.delay_ms = min_i64(now_ms - e->paused_ms + e->backoff_ms, ENDPOINT_PATIENCE_MS);
    if (kind == FAILED && now_ms - e->paused_ms >= ENDPOINT_PATIENCE_MS)
        d.outcome = ATTEMPT_FAILED;
    return d;
}

struct endpoint_decision endpoint_note(struct endpoint *e, uint64_t epoch, uint64_t key,
                                       struct endpoint_response r, int64_t now_ms)
{
    enum response_kind kind = kind_of(r);
    struct endpoint_decision d = {.outcome = ATTEMPT_POSTPONED};
    bool is_current = epoch == e->epoch && e->state != ENDPOINT_GONE;
    int64_t wait_ms = min_i64(r.retry_after_ms, ENDPOINT_RETRY_AFTER_MAX_MS);
    switch (kind) {
    case ACCEPTED:
    case BAD_RECORD:
        if (is_current)
            endpoint_resume(e);
        d.outcome = kind == ACCEPTED ? ATTEMPT_DELIVERED : ATTEMPT_FAILED;
        break;
    case FAILED:
    case UNAVAILABLE:
        d = note_failure(e, is_current, key, kind, now_ms);
        break;
    case UNREACHABLE:
    case THROTTLED:
        if (is_current || (e->state == ENDPOINT_ACTIVE && wait_ms > 0))
            back_off(e, now_ms);
        if (now_ms + wait_ms > e->probe_ms) {
            e->probe_ms = now_ms + wait_ms;
            e->epoch += wait_ms > 0; /* a probe in flight must not end this pause */
        }
        /* The pause holds the record back. Its own delay would outlast a resumption. */
        wait_ms = min_i64(wait_ms, ENDPOINT_PROBE_MAX_MS);
        break;
    case GONE:
        e->state = ENDPOINT_GONE;
        e->epoch++;
        break;
    }
    d.delay_ms = kind == ACCEPTED ? 0 : max_i64(d.delay_ms, wait_ms);
    return d;
}
