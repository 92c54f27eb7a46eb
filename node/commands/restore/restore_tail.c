/* A replica that was elected in a recovery or for a refill can end with records that a later leader
 * had replaced. It would have removed them had it followed that leader, so a refill does that. */
#include "commands/restore/restore.h"

#include "base/minmax.h"

/* *out is valid until the next request. ERR_LIMIT: the log has no such batch. */
static int fetch_batch_at(struct load *l, const struct bound *now, int64_t offset,
                          struct wire_batch *out, struct err *err)
{
    struct slice found = SLICE_NULL;
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_fetch(&l->k, now->topic, now->partition, offset, &found, err);
    while (kafka_again(&l->k, rc, &since_ms));
    return rc == 0 && (found.n == 0 || wire_batch_parse(found, out, NULL) != 0) ? ERR_LIMIT : rc;
}

/* The last batch that begins in [start, end). An empty one of epoch 0 may stand for lost ones. */
static bool last_batch_in(struct slice rest, int64_t start, int64_t end, struct wire_batch *out)
{
    struct wire_batch b;
    bool found = false;
    for (; rest.n > 0 && wire_batch_parse(rest, &b, NULL) == 0 && b.base_offset < end;
         rest = slice_from(rest, b.bytes.n)) {
        if (b.base_offset >= start && (b.records_count > 0 || b.partition_leader_epoch > 0)) {
            *out = b;
            found = true;
        }
    }
    return found;
}

/* An earlier refill has written saved batches in a later epoch. */
static bool is_saved_batch(const struct kafka *k, const struct wire_batch *kept,
                           const struct wire_batch *saved, int64_t start)
{
    return kept->partition_leader_epoch == saved->partition_leader_epoch ||
           (kept->partition_leader_epoch > saved->partition_leader_epoch &&
            records_are_same(k, saved, kept, start));
}

/* Goes back through the saved batches until the log has one. Lowers *from to the
 * first of the log's batches after that, and sets `first` to the batches that begin there instead.
 */
static int find_divergence(struct load *l, const struct manifest_partition *p,
                           const struct bound *now, int64_t *from, struct bytes *first,
                           struct err *err)
{
    int64_t start = now->offset[BOUND_START], end = now->offset[BOUND_END];
    struct wire_batch saved = {0}, kept = {0};
    int rc = 0;
    for (size_t i = p->chunks_n; i-- > 0 && rc == 0;) {
        if (p->chunk[i].first >= end || p->chunk[i].end <= start)
            continue;
        bytes_clear(&l->data);
        rc = parts_batches(l->location, p, &p->chunk[i], NULL, &l->data, err);
        for (; rc == 0 && last_batch_in(bytes_slice(&l->data), start, end, &saved);
             end = saved.base_offset) {
            rc = fetch_batch_at(l, now, saved.base_offset, &kept, err);
            if (rc != 0 || is_saved_batch(&l->k, &kept, &saved, p->start) ||
                kept.base_offset < start || wire_batch_last_offset(&saved) < p->start)
                return rc;
            *from = min_i64(kept.base_offset, saved.base_offset);
            bytes_clear(first);
            salvage_add_empty(*from, saved.base_offset, first);
            bytes_add_slice(first, saved.bytes);
        }
    }
    return rc;
}

/* ERR_LIMIT: the cluster does not agree. */
static int send_rewind(struct restore *r, const struct bound *now, int64_t from, int32_t epoch,
                       bool dry_run, struct err *err)
{
    struct bytes unit = {0};
    struct answer a = {0};
    bytes_printf(&unit,
                 "[{\"refill\":\"rewind\",\"topic\":\"%.*s\",\"partitions\":[%d],"
                 "\"from\":[%lld,%d]}]",
                 SLICE_FMT(now->topic), now->partition, (long long)from, epoch);
    int rc = restore_send_units(r, bytes_slice(&unit), dry_run, &a) != 0 || a.status / 100 == 5
                 ? err_set(err, ERR_UNAVAILABLE, "the cluster does not respond")
                 : 0;
    if (rc == 0 && strcmp(answer_text(refill_first_item(&a), "kind"), "Rewind") != 0)
        rc = ERR_LIMIT;
    answer_free(&a);
    bytes_free(&unit);
    return rc;
}

/* Once these batches are acknowledged, no replica that can lead has the replaced ones. The history
 * is rewound only when the leader waits for nothing else. ERR_LIMIT: the log stays as it is. */
static int send_replacement(struct restore *r, const struct manifest_partition *p,
                            const struct bound *now, int64_t from, struct slice batches,
                            struct err *err)
{
    struct load *l = &r->l;
    struct bytes arrivals = {0};
    struct wire_append_request req = load_request(p, now, batches, &arrivals);
    req.opens_session = true;
    int64_t since_ms = 0;
    int rc;
    do {
        void *response = NULL;
        int32_t node;
        rc = kafka_leader(&l->k, now->topic, now->partition, &node, err);
        if (rc == 0)
            rc = kafka_call(&l->k, node, WIRE_APPEND, WIRE_APPEND_VERSION, &req, &response, err);
        if (rc != 0)
            continue;
        int16_t code = ((const struct wire_append_response *)response)->error_code;
        if (code == WIRE_E_OFFSET_OUT_OF_RANGE) {
            rc = ERR_LIMIT;
            break;
        }
        if (code == WIRE_E_OFFSET_NOT_AVAILABLE)
            rc = send_rewind(r, now, from, p->tip.epoch, false, err);
        rc = rc != 0 ? rc : kafka_error(code, "topic", now->topic, now->partition, err);
    } while (kafka_again(&l->k, rc, &since_ms));
    bytes_free(&arrivals);
    return rc;
}

static int replace_from(struct restore *r, const struct manifest_topic *t, struct bound *now,
                        int64_t from, struct bytes *batches, struct err *err)
{
    struct load *l = &r->l;
    struct wire_batch b;
    bool erases = false;
    int rc = erasing_select(&l->erasing, l->location, t, now->partition,
                            &t->partition[now->partition], &erases, err);
    if (rc == 0 && erases)
        rc = erasing_filter(&l->erasing, batches, true, err);
    rc = rc != 0 ? rc
                 : send_replacement(r, &t->partition[now->partition], now, from,
                                    bytes_slice(batches), err);
    for (struct slice rest = bytes_slice(batches);
         rc == 0 && rest.n > 0 && wire_batch_parse(rest, &b, NULL) == 0;
         rest = slice_from(rest, b.bytes.n))
        l->sent += (uint64_t)b.records_count;
    return rc != 0 ? rc : bounds_ask(&r->reach, now, 1, BOUND_END, err);
}

/* Epochs can be compared only within one topic. A data directory has unacknowledged records too. */
static bool may_have_outdated_tail(struct restore *r, size_t i, const struct bound *now)
{
    const struct manifest_topic *t = &r->m.topic[i];
    const struct wire_metadata_response_topic *live = kafka_topic(&r->l.k, now->topic);
    return r->held[i] && live != NULL && parts_has_id(live, t->id) &&
           (r->m.source == NULL || r->m.source[0] == '\0') && now->unreachable == NULL &&
           (size_t)now->partition < t->partitions_n && t->partition[now->partition].tip.end > 0 &&
           now->offset[BOUND_END] > now->offset[BOUND_START];
}

int restore_replace_tail(struct restore *r, size_t i, struct bound *now, bool only_finds,
                         struct err *err)
{
    if (!may_have_outdated_tail(r, i, now))
        return 0;
    const struct manifest_topic *t = &r->m.topic[i];
    const struct manifest_partition *p = &t->partition[now->partition];
    int64_t end = now->offset[BOUND_END], from = end;
    bool dry_run = only_finds || r->dry_run;
    struct bytes first = {0};
    struct wire_batch last = {0};
    int rc = send_rewind(r, now, end - 1, p->tip.epoch, true, err);
    rc = rc != 0 ? rc : fetch_batch_at(&r->l, now, end - 1, &last, err);
    if (rc == 0 && last.partition_leader_epoch < p->tip.epoch)
        rc = find_divergence(&r->l, p, now, &from, &first, err);
    if (rc == 0 && from < end)
        rc = send_rewind(r, now, from, p->tip.epoch, true, err);
    if (rc == 0 && from < end && !dry_run)
        rc = replace_from(r, t, now, from, &first, err);
    if (rc == ERR_LIMIT && from < end && !only_finds)
        (void)fprintf(stderr,
                      "Cannot replace offsets %lld-%lld of %s/%d by the saved records. To get "
                      "those, restore the backup into another cluster, or back this topic up to a "
                      "new location, delete it, and restore it.\n",
                      (long long)from, (long long)end - 1, t->name, now->partition);
    if (rc == 0 && from < end && !only_finds)
        (void)fprintf(stderr,
                      "%s offsets %lld-%lld of %s/%d, which a later leader had replaced by the "
                      "saved records.\n",
                      dry_run ? "Would remove" : "Removed", (long long)from, (long long)end - 1,
                      t->name, now->partition);
    if (rc == 0 && dry_run)
        now->offset[BOUND_END] = from;
    bytes_free(&first);
    return rc == ERR_LIMIT || rc == ERR_CORRUPT ? 0 : rc; /* the comparison reports the rest */
}
