#include "main/status_parts.h"

#include "alarm/table.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_progress.h"

static const struct view_erasure *oldest_pending(const struct view *v)
{
    const struct view_erasure *oldest = NULL, *e;
    for (size_t i = 0; v && (e = view_pending_erasure(v, i)) != NULL; i++)
        if (!oldest || e->sequence < oldest->sequence)
            oldest = e;
    return oldest;
}

int64_t status_erasures_pending(const struct view *v)
{
    return v ? (int64_t)view_pending_erasures_n(v) : 0;
}

int64_t status_erasures_bytes(const struct view *v)
{
    return v ? (int64_t)view_erasures_bytes(v) : 0;
}

/* A sequence is the time at which this cluster got the step, or slightly more. */
int64_t status_erasure_age_s(const struct view *v, int64_t now_ms)
{
    const struct view_erasure *e = oldest_pending(v);
    return e ? max_i64(now_ms - e->sequence, 0) / 1000 : 0;
}

void status_erasure_alarm(struct alarms *out, const struct view *v, int64_t now_ms)
{
    struct bytes text = {0};
    if (status_erasure_age_s(v, now_ms) <= ALARM_ERASURE_PENDING_S)
        return;
    const struct view_erasure *e = oldest_pending(v);
    erasure_describe_waiting(v, e, &text);
    ALARM_RAISE(ERASURE_PENDING, out, (long long)e->id, bytes_cstr(&text));
    bytes_free(&text);
}
