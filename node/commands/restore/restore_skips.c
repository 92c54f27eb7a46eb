/* The gaps that writ topic skip and --skip-damaged leave. A restore adds records only at the end of
 * a partition, so it can only report the saved records that belong there. */
#include "commands/restore/restore.h"

#include "base/minmax.h"
#include "catalogue/history/skips.h"

void restore_note_skip(struct restore *r, const struct bound *at, const struct salvage *s)
{
    struct bytes unit = {0};
    struct answer ignored = {0};
    bytes_printf(&unit,
                 "[{\"refill\":\"skip\",\"topic\":\"%.*s\",\"partitions\":[%d],\"first\":%lld,"
                 "\"last\":%lld}]",
                 SLICE_FMT(at->topic), at->partition, (long long)s->first, (long long)s->last);
    (void)restore_send_units(r, bytes_slice(&unit), false, &ignored);
    answer_free(&ignored);
    bytes_free(&unit);
}

/* The search for a saved record that the cluster lacks at the offsets [first, end). */
struct search {
    struct slice topic;
    int32_t partition;
    int64_t first, end;
    struct slice fetched; /* the batches of the last fetch that have not been passed */
    bool found;
};

/* The offsets of successive calls must rise. */
static int check_offset(struct kafka *k, struct search *s, int64_t offset, struct err *err)
{
    struct wire_batch b;
    int64_t since_ms = 0;
    int rc = 0;
    while (s->fetched.n > 0 && wire_batch_parse(s->fetched, &b, NULL) == 0 &&
           wire_batch_last_offset(&b) < offset)
        s->fetched = slice_from(s->fetched, b.bytes.n);
    if (s->fetched.n == 0 || wire_batch_parse(s->fetched, &b, NULL) != 0)
        do
            rc = records_fetch(k, s->topic, s->partition, offset, &s->fetched, err);
        while (kafka_again(k, rc, &since_ms));
    s->found = rc == 0 && s->fetched.n > 0 && wire_batch_parse(s->fetched, &b, NULL) == 0 &&
               (b.records_count == 0 || b.base_offset > offset);
    return rc;
}

/* A listed range may include intact batches, and the backup may have the same gap. */
static int search_range(struct restore *r, const struct manifest_partition *p, struct search *s,
                        struct err *err)
{
    struct wire_batch b;
    int64_t start = 0, end = 0, since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(&r->l.k, s->topic, s->partition, &start, &end, err);
    while (kafka_again(&r->l.k, rc, &since_ms));
    s->first = max_i64(s->first, max_i64(start, p->start));
    s->end = min_i64(s->end, min_i64(end, p->end));
    for (size_t i = 0; i < p->chunks_n && s->first < s->end && !s->found && rc == 0; i++) {
        if (p->chunk[i].end <= s->first || p->chunk[i].first >= s->end)
            continue;
        bytes_clear(&r->l.data);
        rc = parts_batches(r->l.location, p, &p->chunk[i], &(struct salvage){0}, &r->l.data, err);
        for (struct slice left = bytes_slice(&r->l.data);
             rc == 0 && !s->found && left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
             left = slice_from(left, b.bytes.n))
            if (b.records_count > 0 && b.base_offset < s->end &&
                wire_batch_last_offset(&b) >= s->first)
                rc = check_offset(&r->l.k, s, max_i64(b.base_offset, s->first), err);
    }
    return rc == ERR_LIMIT ? 0 : rc; /* retention has just deleted them */
}

static void tell_range(struct restore *r, const struct manifest_topic *t, struct search s)
{
    struct err why;
    int rc = search_range(r, &t->partition[s.partition], &s, &why);
    if (s.found)
        (void)err_set(&why, ERR_CONFLICT,
                      "offsets %lld-%lld of partition %d were skipped as damaged, and a restore "
                      "adds records only at a partition's end; keep the backup, and restore it "
                      "into another cluster to read them",
                      (long long)s.first, (long long)s.end - 1, s.partition);
    if (s.found || rc != 0)
        restore_failed(r, "some records of", s.topic, &why);
}

static void tell_topic(struct restore *r, const struct manifest_topic *t, struct slice skips)
{
    struct topic_skip skip;
    while (skips_take(&skips, &skip)) {
        struct search s = {.topic = slice_str(t->name), .partition = skip.partition};
        while (skip.partition >= 0 && (size_t)skip.partition < t->partitions_n &&
               skips_take_range(&skip.offsets, &s.first, &s.end))
            tell_range(r, t, s);
    }
}

void restore_tell_skips(struct restore *r)
{
    struct answer a = {0};
    const cJSON *item;
    (void)restore_send_units(r, SLICE_LIT("[{\"refill\":\"skips\"}]"), true, &a);
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
    {
        const struct manifest_topic *t = manifest_topic(&r->m, answer_text(item, "name"));
        if (t != NULL && r->state[t - r->m.topic] == TOPIC_LOADED)
            tell_topic(r, t, slice_str(answer_text(item, "note")));
    }
    answer_free(&a);
}
