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
    return v ? (int64_t)(view_pending_erasures_n(v) + view_erasures_awaiting_backups(v).n) : 0;
}

int64_t status_erasures_bytes(const struct view *v)
{
    return v ? (int64_t)view_erasures_bytes(v) : 0;
}

/* A sequence is the time at which this cluster got the step, or slightly more. */
static int64_t waited_s(const struct view_erasure *e, int64_t now_ms)
{
    return e ? max_i64(now_ms - e->sequence, 0) / 1000 : 0;
}

static const struct view_erasure *oldest_awaiting(const struct view *v)
{
    return v ? view_erasures_awaiting_backups(v).oldest : NULL;
}

int64_t status_erasure_age_s(const struct view *v, int64_t now_ms)
{
    return waited_s(oldest_pending(v), now_ms);
}

int64_t status_erasure_backup_age_s(const struct view *v, int64_t now_ms)
{
    return waited_s(oldest_awaiting(v), now_ms);
}

/* A daily job is no reason for an alarm, so backups have more time than nodes. */
void status_erasure_alarm(struct alarms *out, const struct view *v, int64_t now_ms)
{
    struct bytes text = {0};
    const struct view_erasure *e = oldest_pending(v);
    if (waited_s(e, now_ms) > ALARM_ERASURE_PENDING_S) {
        erasure_describe_waiting(v, e, &text);
        ALARM_RAISE(ERASURE_PENDING, out, (long long)e->id, bytes_cstr(&text));
    }
    bytes_clear(&text);
    e = oldest_awaiting(v);
    if (waited_s(e, now_ms) > ALARM_BACKUP_OLD_HOURS * INT64_C(3600)) {
        erasure_describe_waiting(v, e, &text);
        ALARM_RAISE(ERASURE_AWAITS_BACKUP, out, (long long)e->id, bytes_cstr(&text));
    }
    bytes_free(&text);
}
