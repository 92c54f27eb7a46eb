#include "catalogue/standby/site_histories.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/history/history_chain.h"
#include "catalogue/history/skips.h"
#include "catalogue/internal.h"
#include "catalogue/links/links.h"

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

static bool has_change_between(struct partition_history h, int64_t from_ms, int64_t to_ms)
{
    for (int32_t i = 0; i < h.n; i++)
        if (h.change[i].time_ms >= from_ms && h.change[i].time_ms <= to_ms)
            return true;
    return false;
}

/* Was the partition added after a failover that the other site has not copied? A failover changes
 * the history of all partitions that exist, so partition 0 shows each one. */
static bool is_added_alone(struct partition_history own, struct partition_history first,
                           struct partition_history others_first)
{
    for (int32_t i = first.n - 1; i >= 0; i--) {
        int64_t time_ms = first.change[i].time_ms;
        if (has_change_between(others_first, time_ms, time_ms))
            break;
        if (first.change[i].cause == HISTORY_BY_FAILOVER && !has_change_between(own, 0, time_ms))
            return true;
    }
    return false;
}

int64_t history_shared_end(const struct local_log *log, struct partition_history primary)
{
    struct history_chain here, there;
    int64_t resume = log->end;
    history_chain_within_topic(log->history, &here);
    history_chain_within_topic(primary, &there);
    /* A failover changes the history of all partitions, so each site has added this one itself. */
    if (log->is_deposed && history_includes(&here, there.step[there.n - 1].id))
        return 0;
    if (is_added_alone(log->history, log->first_here, log->first_there) ||
        is_added_alone(primary, log->first_there, log->first_here))
        return 0;
    if (history_locate(primary, log->end, log->last_epoch, &resume) == HISTORY_PENDING)
        return 0;
    return min_i64(resume, history_agreement(&here, &there));
}

/* A failover changes the history of all partitions, and later ones begin in the same jump of
 * epochs as partition 0, or above it (site_first_epoch). */
bool view_is_saved_unrelated_log(const struct view *v, const struct view_topic *t,
                                 int32_t partition, int32_t last_epoch)
{
    struct partition_history first = view_history(t, 0);
    struct partition_history own = view_history(t, partition);
    /* Release 0.4.0 could begin a partition lower. If the primary's partition has a change of
     * history in the log's range of epochs, the log is a copy of that partition. */
    const int32_t range = SITE_EPOCH_JUMP / 2; /* a partition can begin in the middle of a jump */
    if (own.n > 0 && own.change[0].leader_epoch / range == last_epoch / range)
        return false;
    for (int32_t i = 0; i < first.n && last_epoch >= 0 && own.n < HISTORY_CHANGES_MAX; i++) {
        const struct history_change *c = &first.change[i];
        if (c->cause == HISTORY_BY_FAILOVER && c->time_ms <= v->site.status.resynced_ms &&
            (own.n == 0 || own.change[0].time_ms > c->time_ms) &&
            last_epoch / SITE_EPOCH_JUMP < c->leader_epoch / SITE_EPOCH_JUMP)
            return true;
    }
    return false;
}

static bool take_field(struct slice *text, const char *separator, int64_t *out)
{
    *out = slice_take_int(text, INT64_MAX / 16);
    return *out >= 0 && slice_take(text, separator);
}

int64_t view_abandoned_from(const struct view_topic *t, int32_t partition, int64_t end,
                            int32_t last_epoch)
{
    const struct leaf_body *b = leaf_of(t)->body;
    if (partition < 0 || partition >= b->abandoned_n)
        return end;
    struct slice text = b->abandoned[partition];
    int64_t first, last, offset;
    while (text.n > 0 && take_field(&text, ":", &first) && take_field(&text, ":", &last) &&
           take_field(&text, ",", &offset))
        if (last_epoch >= first && last_epoch <= last)
            end = min_i64(end, offset);
    return end;
}
