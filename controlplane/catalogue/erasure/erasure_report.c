#include "catalogue/erasure/erasure_report.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_step.h"

#include <stdlib.h>

void erasure_put_summary(struct json_writer *w, const struct view_erasure *e)
{
    json_member_int(w, "id", e->id);
    json_member_text(w, "reference", e->reference);
    json_member_cstr(w, "by", e->has_digest ? "subject" : "offsets");
    json_member_text(w, "requester", e->requester);
    json_member_text(w, "approver", e->approver);
    json_member_int(w, "records", e->records);
    if (e->kind.n > 0)
        json_member_text(w, "kind", e->kind);
    if (e->people > 0)
        json_member_int(w, "subjects", e->people);
}

void erasure_put_gaps(struct json_writer *w, const struct erasure_gap *gap, size_t n)
{
    json_name(w, "not_covered");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_text(w, "topic", gap[i].topic);
        json_member_known(w, "partition", gap[i].partition);
        json_member_text(w, "reason", gap[i].reason);
        json_member_int(w, "records", gap[i].records);
        json_end_object(w);
    }
    json_end_array(w);
}

static int compare_names(const void *a, const void *b)
{
    return slice_cmp(((const struct erasure_topic *)a)->name,
                     ((const struct erasure_topic *)b)->name);
}

void erasure_put_topics(struct json_writer *w, const struct view_erasure *e)
{
    struct erasure_topic *topic = mem_alloc((e->topics_n + 1) * sizeof *topic);
    for (size_t i = 0; i < e->topics_n; i++)
        topic[i] = e->topic[i];
    qsort(topic, e->topics_n, sizeof *topic, compare_names);
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < e->topics_n;) {
        struct slice name = topic[i].name;
        int64_t records = 0, partitions = 0;
        for (; i < e->topics_n && slice_eq(topic[i].name, name); i++) {
            records += min_i64(erasure_topic_records(&topic[i]), INT64_MAX - records);
            partitions = max_i64(partitions, (int64_t)topic[i].partitions_n);
        }
        json_begin_object(w);
        json_member_text(w, "name", name);
        json_member_int(w, "partitions", partitions);
        json_member_int(w, "records", records);
        json_end_object(w);
    }
    json_end_array(w);
    erasure_put_gaps(w, e->gap, e->gaps_n);
    mem_free(topic);
}
