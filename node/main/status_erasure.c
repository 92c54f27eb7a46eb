#include "main/status_erasure.h"

#include "base/minmax.h"
#include "catalogue/erasure/erasure_progress.h"

#include <inttypes.h>

enum { ERASURE_OLD_S = 3600 }; /* as in alarms.yaml */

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

/* A sequence is the time at which this cluster got the step, or slightly more. */
int64_t status_erasure_age_s(const struct view *v, int64_t now_ms)
{
    const struct view_erasure *e = oldest_pending(v);
    return e ? max_i64(now_ms - e->sequence, 0) / 1000 : 0;
}

void status_erasure_alarm(struct json_writer *w, const struct view *v, int64_t now_ms)
{
    struct bytes text = {0};
    if (status_erasure_age_s(v, now_ms) <= ERASURE_OLD_S)
        return;
    const struct view_erasure *e = oldest_pending(v);
    bytes_printf(&text, "erasure %" PRId64 " has been waiting for more than an hour for ", e->id);
    erasure_describe_waiting(v, e, &text);
    bytes_add_str(&text, ": see writ erase status");
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}
