#include "catalogue/standby/site_histories.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/history/history_chain.h"
#include "catalogue/history/skips.h"
#include "catalogue/internal.h"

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

int64_t history_shared_end(const struct local_log *log, struct partition_history primary)
{
    struct history_chain here, there;
    int64_t resume = log->end;
    history_chain_within_topic(log->history, &here);
    history_chain_within_topic(primary, &there);
    /* A failover changes the history of all partitions, so each site has added this one itself. */
    if (log->is_deposed && history_includes(&here, there.step[there.n - 1].id))
        return 0;
    if (history_locate(primary, log->end, log->last_epoch, &resume) == HISTORY_PENDING)
        return 0;
    return min_i64(resume, history_agreement(&here, &there));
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
