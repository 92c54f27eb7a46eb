#include "trace/timeline.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <stdio.h>
#include <stdlib.h>

#define TIME_MIN_MS INT64_C(-62167219200000) /* the start of the year 0 */
#define TIME_MAX_MS INT64_C(253402300799999) /* the end of the year 9999 */

static void drop_from(struct timeline *t, size_t kept)
{
    for (; t->n > kept; t->n--) {
        bytes_free(&t->item[t->n - 1]->json);
        mem_free(t->item[t->n - 1]);
    }
}

void timeline_clear(struct timeline *t)
{
    drop_from(t, 0);
    mem_free((void *)t->item);
    bytes_free(&t->gaps);
    *t = (struct timeline){.after = t->after,
                           .since_ms = t->since_ms,
                           .until_ms = t->until_ms,
                           .limit = t->limit,
                           .caller = t->caller};
}

static int by_position(const void *a, const void *b)
{
    return strcmp((*(struct timeline_item *const *)a)->position,
                  (*(struct timeline_item *const *)b)->position);
}

void timeline_trim(struct timeline *t)
{
    if (t->n)
        qsort((void *)t->item, t->n, sizeof(struct timeline_item *), by_position);
    t->more |= t->n > t->limit;
    drop_from(t, t->limit);
}

struct timeline_item *timeline_add(struct timeline *t, enum timeline_kind kind, int64_t time_ms,
                                   struct slice name, int32_t major, int64_t minor,
                                   struct json_writer *w)
{
    ASSERT(t->n <= 2 * t->limit);
    char position[TIMELINE_POSITION_BYTES];
    int64_t shown_ms = min_i64(max_i64(time_ms, TIME_MIN_MS), TIME_MAX_MS);
    time_ms = max_i64(shown_ms, 0); /* a position has no sign */
    if (time_ms < t->since_ms || (t->until_ms && time_ms >= t->until_ms))
        return NULL;
    t->count[kind]++;
    (void)snprintf(position, sizeof position, "%012llx.%d.%.*s.%08x.%016llx",
                   (unsigned long long)time_ms, (int)kind, SLICE_FMT(name), (unsigned)major,
                   (unsigned long long)minor);
    if (t->n == 2 * t->limit)
        timeline_trim(t);
    if (slice_cmp(slice_str(position), t->after) <= 0 ||
        (t->more && strcmp(position, t->item[t->limit - 1]->position) > 0))
        return NULL;
    if (!t->item)
        t->item = (struct timeline_item **)mem_zalloc(2 * t->limit, sizeof(struct timeline_item *));
    struct timeline_item *item = t->item[t->n++] = MEM_NEW(struct timeline_item);
    memcpy(item->position, position, sizeof position);
    json_writer_init(w, &item->json);
    json_begin_object(w);
    json_member_cstr(w, "position", position);
    json_member_time(w, "time", shown_ms);
    return item;
}

void timeline_add_entry(struct timeline *t, enum timeline_kind kind, int64_t time_ms, int32_t node,
                        int64_t number, struct slice object)
{
    const char *name = kind == TIMELINE_LOG                                      ? "log"
                       : kind == TIMELINE_REJECTION || kind == TIMELINE_UNSTORED ? "rejection"
                                                                                 : "audit";
    struct json_writer w;
    if (!timeline_add(t, kind, time_ms, SLICE_LIT(""), node, number, &w))
        return;
    json_member_cstr(&w, "kind", name);
    json_name(&w, name);
    json_put_raw(&w, object);
}

void timeline_add_gap(struct timeline *t, const char *reason, struct slice topic, int32_t partition)
{
    timeline_add_gap_until(t, reason, topic, partition, 0);
}

void timeline_add_gap_until(struct timeline *t, const char *reason, struct slice topic,
                            int32_t partition, int64_t until_ms)
{
    struct json_writer w;
    if (topic.n && t->gaps_n > TIMELINE_GAPS_MAX)
        return;
    if (topic.n && t->gaps_n++ == TIMELINE_GAPS_MAX) {
        reason = "many-partitions";
        topic = SLICE_NULL;
    }
    if (t->gaps.n)
        bytes_add_u8(&t->gaps, ',');
    json_writer_init(&w, &t->gaps);
    json_begin_object(&w);
    json_member_cstr(&w, "reason", reason);
    json_member_text(&w, "topic", topic);
    json_member_known(&w, "partition", topic.n ? partition : -1);
    if (topic.n && until_ms > 0 && until_ms <= TIME_MAX_MS)
        json_member_int(&w, "until_ms", until_ms);
    json_end_object(&w);
}

void timeline_add_period_gap(struct timeline *t, const char *reason, int64_t first_ms,
                             int64_t last_ms)
{
    if (last_ms >= t->since_ms && (!t->until_ms || first_ms < t->until_ms))
        bytes_printf(&t->gaps, "%s{\"reason\":\"%s\",\"until_ms\":%lld}", t->gaps.n ? "," : "",
                     reason, (long long)last_ms + 1);
}

void timeline_write(struct timeline *t, struct bytes *out)
{
    timeline_trim(t);
    bytes_add_str(out, "{\"items\":[");
    for (size_t i = 0; i < t->n; i++) {
        bytes_add_str(out, i ? "," : "");
        bytes_add_slice(out, bytes_slice(&t->item[i]->json));
        if (t->item[i]->transaction)
            bytes_printf(out, ",\"transaction\":\"%s\"", t->item[i]->transaction);
        bytes_add_u8(out, '}');
    }
    int64_t own = t->count[TIMELINE_DENIAL] + t->count[TIMELINE_REJECTION] +
                  t->count[TIMELINE_RECORD] + t->count[TIMELINE_UNSTORED];
    int64_t shared =
        t->count[TIMELINE_AUDIT] + t->count[TIMELINE_LOG]; /* several nodes have these */
    bytes_printf(out, "],\"more\":%s,\"count\":%lld,\"shared_count\":%lld,\"gaps\":[",
                 t->more ? "true" : "false", (long long)own, (long long)shared);
    bytes_add_slice(out, bytes_slice(&t->gaps));
    bytes_add_str(out, "]}");
}
