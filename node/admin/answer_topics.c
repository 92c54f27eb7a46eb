/* This node's topic offsets, the history of contracts, and exports of the whole catalogue. */
#include "admin/ask.h"
#include "catalogue/restore/archive.h"

#include "base/codec.h"
#include "broker/broker.h"
#include "threads/thread.h"

static void put_followers(struct json_writer *w, const struct report_partition *p)
{
    json_name(w, "followers");
    json_begin_array(w);
    for (size_t i = 0; i < p->followers_n; i++) {
        const struct report_follower *f = &p->follower[i];
        json_begin_object(w);
        put_known(w, "node", true, f->node);
        json_member_bool(w, "in_sync", f->in_sync);
        put_known(w, "log_end", f->log_end_offset >= 0, f->log_end_offset);
        put_known(w, "synced", f->synced_offset >= 0, f->synced_offset);
        json_member_time_if(w, "caught_up_at", f->caught_up_ms > 0, f->caught_up_ms);
        json_end_object(w);
    }
    json_end_array(w);
}

/* Only for a topic that uses tiered storage, or still has records there. */
static void put_tier(struct json_writer *w, const struct view *v, const struct report_partition *p)
{
    const struct view_topic *t = v ? view_topic_by_name(v, p->topic) : NULL;
    if (!t || (!t->tiering.on && !t->tier))
        return;
    struct partition_tier row = view_tier(t, p->partition);
    json_name(w, "tier");
    json_begin_object(w);
    json_member_bool(w, "uploads", t->tiering.on);
    json_member_int(w, "local_start", p->local_start_offset);
    put_known(w, "end", row.version != 0, row.end);
    json_member_int(w, "size_bytes", row.size_bytes);
    json_member_int(w, "objects", row.objects);
    json_member_int(w, "unuploaded_bytes", p->unuploaded_bytes);
    json_member_int(w, "total_bytes", p->total_bytes);
    json_end_object(w);
}

/* Writes the items without the enclosing array. */
int answer_offsets(struct ask *a, struct broker *b, struct err *err)
{
    struct arena arena;
    struct report r = {0};
    (void)err;
    arena_init(&arena, 0);
    broker_report(b, thread_time_ms(), &arena, &r);
    for (size_t i = 0; i < r.partitions_n; i++) {
        const struct report_partition *p = &r.partition[i];
        struct json_writer w;
        if (!slice_eq(p->topic, a->question->name))
            continue;
        if (a->reply->body.n)
            bytes_add_u8(&a->reply->body, ',');
        json_writer_init(&w, &a->reply->body);
        json_begin_object(&w);
        put_known(&w, "partition", true, p->partition);
        put_known(&w, "start", true, p->log_start_offset);
        put_known(&w, "end", true, p->high_watermark);
        put_known(&w, "log_end", true, p->log_end_offset);
        put_known(&w, "size_bytes", true, p->size_bytes);
        put_known(&w, "max_timestamp_ms", true, p->max_timestamp_ms);
        json_member_bool(&w, "leads", p->leads);
        if (broker_is_full(b))
            json_member_bool(&w, "disk_full", true);
        put_tier(&w, broker_view(b), p);
        put_followers(&w, p);
        json_end_object(&w);
    }
    arena_free(&arena);
    return 0;
}

int answer_history(struct ask *a, struct catalogue *c, struct err *err)
{
    return catalogue_topic_history(c, a->question->name, &a->reply->body, err);
}

int answer_saved_catalogue(struct ask *a, struct catalogue *c, struct err *err)
{
    return catalogue_save(c, &a->reply->body, err);
}

int answer_catalogue(struct ask *a, struct catalogue *c, struct err *err)
{
    (void)err;
    catalogue_export_own(c, &a->reply->body);
    return 0;
}
