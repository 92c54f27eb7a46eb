/* Follows the start of each log. Records that retention or DeleteRecords has removed leave the
 * backup; those that writ topic cut has removed stay, because a cut may be a mistake. The audit log
 * tells the two apart. */
#include "commands/backup/save.h"

#include "base/codec.h"
#include "wire/batch_filter.h"

#include <stdlib.h>

void save_note_cut(struct save *s, const struct json_doc *d, uint32_t entry)
{
    static const char kind[] = "Topic/";
    uint32_t action = json_get(d, entry, "action"), target = json_get(d, entry, "target");
    if (json_type(d, action) != JSON_STRING || json_type(d, target) != JSON_STRING)
        return;
    bool created = json_string_is(d, action, SLICE_LIT("topic.create"));
    if (!created && !json_string_is(d, action, SLICE_LIT("topic.cut")))
        return;
    const char *name = json_cstr(d, target, &s->arena);
    const struct manifest_topic *t =
        strncmp(name, kind, strlen(kind)) == 0 ? manifest_topic(&s->m, name + strlen(kind)) : NULL;
    uint32_t detail = json_get(d, entry, "detail");
    uint32_t list = json_type(d, detail) == JSON_OBJECT ? json_get(d, detail, "before") : JSON_NONE;
    uint32_t i = json_first_item(d, list);
    for (size_t k = 0; t != NULL && k < t->partitions_n; k++) {
        struct manifest_partition *p = kept_latest(&t->partition[k]);
        int64_t before = 0;
        if (created && t->seen && p->cut == NULL) /* earlier cuts concerned another topic */
            p->cut_before = 0;
        if (i != JSON_NONE && json_int64(d, i, &before) && before > p->cut_before) {
            p->cut_before = before;
            (void)time_parse(json_string(d, json_get(d, entry, "time"), &s->arena), &p->cut_ms);
        }
        i = i != JSON_NONE ? json_sibling(d, list, i) : JSON_NONE;
    }
}

/* Sets the limits that the topic has; leaves them alone if the cluster does not tell. */
static void read_retention(struct save *s, struct slice topic, int64_t *time_ms, int64_t *bytes)
{
    enum { VERSION = 1, RESOURCE_TOPIC = 2 };
    struct wire_describe_configs_request_resource what =
        wire_describe_configs_request_resource_default;
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    struct err ignored;
    void *response = NULL;
    bool deletes = true;
    what.resource_type = RESOURCE_TOPIC;
    what.resource_name = topic;
    req.resources = &what;
    req.resources_n = 1;
    if (kafka_call_any(&s->k, WIRE_DESCRIBE_CONFIGS, VERSION, &req, &response, &ignored) != 0)
        return;
    const struct wire_describe_configs_response *r = response;
    for (int32_t i = 0; r->results_n == 1 && i < r->results[0].configs_n; i++) {
        const struct wire_describe_configs_response_config *c = &r->results[0].configs[i];
        const char *value = c->value.n > 0 ? arena_strdup(&s->arena, c->value) : "-1";
        if (slice_eq_str(c->name, "retention.ms"))
            *time_ms = strtoll(value, NULL, 10);
        else if (slice_eq_str(c->name, "retention.bytes"))
            *bytes = strtoll(value, NULL, 10);
        else if (slice_eq_str(c->name, "cleanup.policy"))
            deletes = strstr(value, "delete") != NULL;
    }
    if (!deletes)
        *time_ms = *bytes = -1;
}

bool save_cut_is_undone(const struct manifest_partition *p, const struct bound *b)
{
    int64_t start = b->offset[BOUND_START];
    return start < p->start &&
           ((p->cut != NULL && start <= p->cut->start) || (p->restored && p->chunks_n > 0));
}

/* As a node does with its own (log/arrival.c). */
static void settle_arrivals(struct arrivals *a, int64_t now_ms)
{
    if (arrivals_are_ahead(a, now_ms))
        arrivals_cap(a, now_ms);
    arrivals_thin(a, now_ms);
}

void save_follow_start(struct save *s, const struct manifest_topic *t, const struct bound *b)
{
    struct manifest_partition *p = kept_latest(&t->partition[b->partition]);
    int64_t start = b->offset[BOUND_START], now_ms = s->cluster_ms, time_ms = -1, bytes = -1;
    bool by_cut = start <= p->cut_before || s->audit_incomplete;
    if (now_ms > 0)
        settle_arrivals(&p->arrivals, now_ms);
    if (save_cut_is_undone(p, b))
        return;
    if (!by_cut || save_forgets(s, t, KEPT_CUT))
        manifest_drop_part(&s->m, &p->cut);
    else
        kept_add_cut(&s->m, p, start, now_ms);
    save_drop_before(s, p, start);
    p->start = start;
    p->end = p->chunks_n > 0 ? p->end : start;
    if (p->cut == NULL)
        return;
    read_retention(s, b->topic, &time_ms, &bytes);
    kept_expire_cut(&s->m, p, time_ms < 0 || now_ms == 0 ? -1 : now_ms - time_ms, bytes);
}

static int keep_from(void *start, const struct wire_batch *b, const struct wire_record *r,
                     struct wire_replacement *unused)
{
    (void)unused;
    return wire_record_offset(b, r) < *(int64_t *)start ? WIRE_FILTER_DROP : WIRE_FILTER_KEEP;
}

void save_trim_batch(const struct wire_batch *b, int64_t start, struct bytes *out)
{
    struct wire_filter filter = {
        .decide = keep_from, .ctx = &start, .max_bytes = RECORDS_MAX_BYTES};
    struct err ignored;
    if (b->records_count > 0 && wire_batch_last_offset(b) < start)
        wire_batch_add_emptied(b, out);
    else if (b->base_offset >= start || wire_batch_filter(&filter, b, out, &ignored) != 0)
        bytes_add_slice(out, b->bytes);
    wire_filter_free(&filter);
}

int save_trim_first_file(struct save *s, const struct manifest_topic *t, int32_t partition,
                         struct err *err)
{
    struct manifest_partition *p = kept_latest(&t->partition[partition]);
    if (p->chunks_n == 0 || p->chunk[0].first >= p->start)
        return 0;
    struct manifest_chunk trimmed = p->chunk[0];
    struct bytes old = {0}, now = {0};
    struct wire_batch b;
    bool damaged;
    int rc = save_tolerate(s, manifest_get(s->location, &trimmed.file, &old, err), &damaged, err);
    if (damaged) {
        p->chunk[0].file.is_damaged = true; /* for the next run */
        save_missing(s, "%s/%d without its deleted records: its first file is damaged", t->name,
                     partition);
        s->refused++;
    }
    for (struct slice left = rc == 0 && !damaged ? bytes_slice(&old) : SLICE_NULL;
         left.n > 0 && (rc = wire_batch_parse(left, &b, err)) == 0;
         left = slice_from(left, b.bytes.n))
        save_trim_batch(&b, p->start, &now);
    bool changed = rc == 0 && !damaged && !slice_eq(bytes_slice(&old), bytes_slice(&now));
    if (changed)
        rc = manifest_put_chunk(s->location, t, partition, &trimmed, bytes_slice(&now), err);
    if (changed && rc == 0) {
        manifest_throw(&s->m, p->chunk[0].file.name);
        p->chunk[0] = trimmed;
        s->bytes += now.n;
    }
    bytes_free(&old);
    bytes_free(&now);
    return rc;
}
