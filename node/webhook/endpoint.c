#include "webhook/endpoint.h"

#include "base/backoff.h"
#include "base/minmax.h"
#include "base/random.h"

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
    *e = (struct endpoint){.epoch = e->epoch + (e->state != ENDPOINT_ACTIVE),
                           .tolerance = e->tolerance};
}

static void back_off(struct endpoint *e, int64_t now_ms)
{
    if (e->state == ENDPOINT_ACTIVE)
        e->paused_ms = now_ms;
    e->state = ENDPOINT_PAUSED;
    e->epoch++;
    e->backoff_ms = backoff_next_ms(e->backoff_ms, ENDPOINT_PROBE_MIN_MS, ENDPOINT_PROBE_MAX_MS);
    e->probe_ms = now_ms + e->backoff_ms;
    e->skip = e->skipped = 0;
    e->skipped_bytes = 0;
    e->blames_records = false;
}

void endpoint_hold(struct endpoint *e, int64_t wait_ms, int64_t now_ms)
{
    if (wait_ms <= 0)
        return;
    back_off(e, now_ms);
    e->probe_ms = now_ms + min_i64(wait_ms, ENDPOINT_RETRY_AFTER_MAX_MS);
}

/* ---- Skipping records ---- */

/* The distance grows, and returns to 0 when the records or a limit ran out. It is random within
 * each step, so that every record gets its turn. */
static void back_off_and_skip(struct endpoint *e, int64_t now_ms)
{
    int32_t least =
        e->skipped < e->skip || e->next_skip_min >= ENDPOINT_SKIP_MAX ? 0 : e->next_skip_min;
    back_off(e, now_ms);
    e->next_skip_min = least > 0 ? ENDPOINT_SKIP_GROWTH * least : 1;
    e->skip = least + (int32_t)(random_mix(e->epoch) % (uint64_t)(e->next_skip_min - least));
}

static bool may_skip(const struct endpoint *e, int64_t now_ms)
{
    return e->state == ENDPOINT_PAUSED && now_ms < e->probe_ms &&
           e->skipped_bytes < ENDPOINT_SKIP_MAX_BYTES;
}

int32_t endpoint_records_to_skip(const struct endpoint *e, int64_t now_ms)
{
    return may_skip(e, now_ms) ? e->skip - e->skipped : 0;
}

bool endpoint_seeks_probe(const struct endpoint *e, int64_t now_ms)
{
    return e->blames_records && may_skip(e, now_ms);
}

int64_t endpoint_skip(struct endpoint *e, size_t bytes, int64_t now_ms)
{
    e->skipped_bytes += bytes;
    if (e->skipped == e->skip) /* it has failed before, and only makes way for this probe */
        return e->probe_ms - now_ms;
    e->skipped++;
    return e->probe_ms - now_ms + e->backoff_ms;
}

/* ---- Responses ---- */

static void note_success(struct endpoint *e, int64_t now_ms)
{
    struct endpoint_tolerance *t = &e->tolerance;
    if (e->skipped > 0) {
        int64_t most =
            max_i64(ENDPOINT_TOLERANCE_FIRST, (int64_t)ENDPOINT_TOLERANCE_GROWTH * t->granted);
        t->granted = t->left = (int32_t)min_i64(e->skipped, most);
        t->failed_ms = now_ms;
    }
    endpoint_resume(e);
}

static bool tolerates_failure(struct endpoint_tolerance *t, int64_t now_ms)
{
    if (now_ms - t->failed_ms > ENDPOINT_TOLERANCE_MS)
        t->granted = t->left = 0;
    t->failed_ms = now_ms;
    if (t->left == 0)
        return false;
    t->left--;
    return true;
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
    if (!is_probe && (tolerates_failure(&e->tolerance, now_ms) || !extend_run(e, key, kind)))
        return (struct endpoint_decision){.outcome = ATTEMPT_FAILED};
    back_off_and_skip(e, now_ms);
    e->blames_records = is_probe;
    if (kind == FAILED && now_ms - e->paused_ms >= ENDPOINT_LONG_PAUSE_MS)
        d.outcome = ATTEMPT_FAILED;
    return d;
}

struct endpoint_decision endpoint_note(struct endpoint *e, uint64_t epoch, uint64_t key,
                                       struct endpoint_response r, int64_t now_ms)
{
    enum response_kind kind = kind_of(r);
    struct endpoint_decision d = {.outcome = ATTEMPT_POSTPONED};
    bool is_current = epoch == e->epoch && e->state != ENDPOINT_GONE;
    bool was_active = e->state == ENDPOINT_ACTIVE;
    int64_t wait_ms = min_i64(r.retry_after_ms, ENDPOINT_RETRY_AFTER_MAX_MS);
    switch (kind) {
    case ACCEPTED:
    case BAD_RECORD:
        if (is_current)
            note_success(e, now_ms);
        if (key == e->tolerance.suspect)
            e->tolerance = (struct endpoint_tolerance){0};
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
        e->skip = e->skipped; /* no record is at fault */
        e->blames_records = false;
        if (now_ms + wait_ms > e->probe_ms) {
            e->probe_ms = now_ms + wait_ms;
            e->epoch += wait_ms > 0; /* a probe in flight must not end this pause */
        }
        /* The pause holds the record back. Its own delay would continue after a resumption. */
        wait_ms = min_i64(wait_ms, ENDPOINT_PROBE_MAX_MS);
        break;
    case GONE:
        e->state = ENDPOINT_GONE;
        e->epoch++;
        break;
    }
    if (was_active && e->state == ENDPOINT_PAUSED)
        e->tolerance.suspect = key;
    d.delay_ms = kind == ACCEPTED ? 0 : wait_ms;
    return d;
}
