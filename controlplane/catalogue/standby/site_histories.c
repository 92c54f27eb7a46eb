#include "catalogue/standby/site_histories.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/skips.h"
#include "catalogue/view.h"

static void put_topic_name(struct json_writer *w, const char *prefix, const struct view_topic *t,
                           struct bytes *scratch)
{
    bytes_clear(scratch);
    bytes_add_str(scratch, prefix);
    base64url_add(scratch, slice_of(t->id.bytes, sizeof t->id.bytes));
    json_name_slice(w, bytes_slice(scratch));
}

void view_put_site_histories(const struct view *v, struct json_writer *w)
{
    struct bytes text = {0};
    json_begin_object(w);
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (t->kept_until_ms ? t->is_retained : t->deleted)
            continue;
        if (view_skips(t).n > 0) {
            put_topic_name(w, SITE_HISTORIES_SKIPS, t, &text);
            json_put_string(w, view_skips(t));
        }
        put_topic_name(w, t->kept_until_ms ? SITE_HISTORIES_DELETED : "", t, &text);
        json_begin_array(w);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            bytes_clear(&text);
            history_write(view_history(t, k), VIEW_LEVEL_FOURTH, &text);
            json_put_cstr(w, bytes_cstr(&text));
        }
        json_end_array(w);
    }
    json_end_object(w);
    bytes_free(&text);
}

/* The lowest offset of the changes of `h` that `other` lacks, or INT64_MAX. Those before its first
 * may have been merged into that. */
static int64_t lowest_unknown(struct partition_history h, struct partition_history other)
{
    int64_t lowest = INT64_MAX;
    for (const struct history_change *c = h.change; h.n > 0 && c < h.change + h.n; c++) {
        bool is_known = other.n == HISTORY_CHANGES_MAX && c->time_ms < other.change[0].time_ms;
        for (int32_t i = 0; i < other.n; i++)
            is_known |= other.change[i].leader_epoch == c->leader_epoch &&
                        other.change[i].time_ms == c->time_ms;
        if (!is_known)
            lowest = min_i64(lowest, max_i64(c->offset, 0));
    }
    return lowest;
}

int64_t history_shared_end(const struct local_log *log, struct partition_history primary)
{
    int64_t there = lowest_unknown(primary, log->history), resume = log->end;
    /* A failover changes the history of all partitions, so each site has added this one itself. */
    if (log->is_deposed && there == INT64_MAX)
        return 0;
    if (history_locate(primary, log->end, log->last_epoch, &resume) == HISTORY_PENDING)
        return 0;
    return min_i64(resume, min_i64(there, lowest_unknown(log->history, primary)));
}
