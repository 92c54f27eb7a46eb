#include "events/keys/search.h"

#include "base/codec.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/history/skips.h"

#include <stdio.h>

enum { OMITTED_NAMED_MAX = 1000 }; /* for each reason; one entry stands for the others */

void key_search_gap(struct key_search *s, struct slice topic, int64_t partition, const char *reason,
                    const char *format, ...)
{
    char detail[300];
    struct json_writer w;
    va_list ap;
    va_start(ap, format);
    (void)vsnprintf(detail, sizeof detail, format, ap);
    va_end(ap);
    bytes_add_str(&s->gaps, s->gaps.n > 0 ? "," : "");
    json_writer_init(&w, &s->gaps);
    json_begin_object(&w);
    json_member_text(&w, "topic", topic);
    if (partition >= 0)
        json_member_int(&w, "partition", partition);
    json_member_cstr(&w, "reason", reason);
    json_member_cstr(&w, "detail", detail);
    json_end_object(&w);
}

static bool caller_may(const struct key_search *s, enum access_operation what, struct slice topic)
{
    return gateway_allows(s->exchange->gateway, &s->exchange->caller,
                          (struct access_need){what, ACCESS_TOPIC}, topic);
}

static bool is_asked_for(const struct key_search *s, const struct view_topic *t)
{
    return !t->internal && !view_is_object_store(t) &&
           (s->only.n == 0 || slice_eq(t->name, s->only) || slice_eq(t->parent.topic, s->only));
}

bool key_search_includes(const struct key_search *s, const struct view_topic *t)
{
    return is_asked_for(s, t) && caller_may(s, ACCESS_READ, t->name);
}

struct omitted {
    const char *reason, *detail;
    size_t named;
    bool has_others;
};

static void omit(struct key_search *s, struct omitted *o, struct slice topic)
{
    if (o->named < OMITTED_NAMED_MAX && caller_may(s, ACCESS_DESCRIBE, topic)) {
        o->named++;
        key_search_gap(s, topic, -1, o->reason, "%s", o->detail);
    } else if (!o->has_others) {
        o->has_others = true;
        key_search_gap(s, SLICE_NULL, -1, o->reason, "%s", o->detail);
    }
}

/* The parent of a deleted topic is not known, so its name decides. */
static bool was_asked_for(const struct key_search *s, struct slice name)
{
    return s->only.n == 0 ||
           (slice_starts(name, s->only) && (name.n == s->only.n || name.p[s->only.n] == '.'));
}

void key_search_note_omitted(struct key_search *s)
{
    struct omitted denied = {.reason = "denied", .detail = "no permission to read"};
    struct omitted deleted = {.reason = "deleted", .detail = "deleted, with all records"};
    const struct view_topic *t;
    for (size_t i = 0; i < s->view->topics_all_n; i++) {
        t = view_topic_at(s->view, i);
        if (t->kept_until_ms != 0 && was_asked_for(s, slice_from(t->name, 1)))
            omit(s, &deleted, slice_from(t->name, 1));
        if (t->kept_until_ms == 0 && is_asked_for(s, t) && !key_search_includes(s, t))
            omit(s, &denied, t->name);
    }
    for (size_t i = 0; (t = view_tombstone_at(s->view, i)) != NULL; i++)
        if (t->updated_ms >= s->since_ms && was_asked_for(s, t->name))
            omit(s, &deleted, t->name);
}

void key_search_note_losses(struct key_search *s, const struct view_topic *t)
{
    struct partition_history h = view_history(t, (int32_t)s->at.partition);
    if (h.n > 0 && h.change[h.n - 1].time_ms >= s->since_ms)
        key_search_gap(s, t->name, s->at.partition, "history",
                       "records that were written before %s may have been lost (%s)",
                       TIME_TEXT(h.change[h.n - 1].time_ms),
                       history_cause_name(h.change[h.n - 1].cause));
    struct topic_skip skip;
    for (struct slice rest = view_skips(t); skips_take(&rest, &skip);)
        if (skip.partition == s->at.partition && skip.time_ms >= s->since_ms)
            key_search_gap(s, t->name, skip.partition, "skipped",
                           "the damaged offsets %.*s were skipped at %s", SLICE_FMT(skip.offsets),
                           TIME_TEXT(skip.time_ms));
    if (s->at.partition > 0)
        return;
    if (h.n == 0 && memcmp(&t->origin, &t->id, sizeof t->id) != 0)
        key_search_gap(s, t->name, -1, "history", "records that the restored backup lacked");
    if (t->compaction.on)
        key_search_gap(s, t->name, -1, "compaction", "records that compaction may have removed");
}
