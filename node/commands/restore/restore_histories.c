/* Compares the saved histories with the cluster's, and passes them on to it. */
#include "commands/restore/restore.h"

#include "base/minmax.h"

bool restore_history_differs(struct restore *r, const struct manifest_partition *p,
                             const struct bound *now)
{
    struct history_chain saved, live;
    int64_t last = min_i64(p->end, now->offset[BOUND_END]) - 1, end;
    histories_saved(p, &saved);
    if (saved.n == 0 || last < 0)
        return false;
    if (!r->histories.was_asked)
        histories_read(&r->histories, r->c, true);
    histories_chain(&r->histories, now->topic, NULL, now->partition, &live);
    return history_agreement(&saved, &live) != HISTORY_UNKNOWN &&
           history_match(&live, history_writer(&saved, last, &end), last, &end) ==
               HISTORY_OTHER_RECORD;
}

void restore_put_histories(const struct manifest_topic *t, const bool *filled, struct bytes *unit)
{
    histories_put_member(t, unit);
    bytes_add_str(unit, "\"ends\":[");
    for (size_t k = 0; filled != NULL && k < t->partitions_n; k++)
        bytes_printf(unit, "%s%lld", k > 0 ? "," : "",
                     (long long)(filled[k] ? t->partition[k].end : 0));
    bytes_add_str(unit, "],");
}
