/* The client's side of decide/restore/restoring_refill.c, and the election of a lost partition's
 * leader. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/history/history_inferred.h"
#include "commands/backup/kept.h"

enum { LEADER_WAIT_MS = 60000 };

static int fail_with(const struct answer *a, struct err *err)
{
    return err_set(err, a->status == 503 ? ERR_UNAVAILABLE : ERR_CONFLICT, "%s",
                   answer_text(a->json, "detail"));
}

/* Frees the unit. The caller frees *a. */
static int ask_step(struct restore *r, struct bytes *unit, bool dry_run, struct answer *a,
                    struct err *err)
{
    int rc = restore_send_units(r, bytes_slice(unit), dry_run, a) != 0
                 ? err_set(err, ERR_UNAVAILABLE, "the cluster does not respond")
             : a->status / 100 != 2 ? fail_with(a, err)
                                    : 0;
    bytes_free(unit);
    return rc;
}

/* Frees the unit. */
static int send_step(struct restore *r, struct bytes *unit, struct err *err)
{
    struct answer a = {0};
    int rc = ask_step(r, unit, false, &a, err);
    answer_free(&a);
    return rc;
}

const cJSON *refill_first_item(const struct answer *a)
{
    return cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(a->json, "items"), 0);
}

int refill_find_held(struct restore *r)
{
    struct answer a = {0};
    const cJSON *item;
    memset(r->held, 0, r->m.topics_n * sizeof *r->held);
    memset(r->added, 0, r->m.topics_n * sizeof *r->added);
    bytes_clear(&r->held_others);
    r->holds_unsaved = false;
    int exit = restore_send_units(r, SLICE_LIT("[{\"refill\":\"list\"}]"), true, &a);
    if (exit == 0 && a.status / 100 != 2)
        exit = answer_tell(&a);
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(a.json, "items"))
    {
        const char *name = answer_text(item, "name");
        const struct manifest_topic *t = manifest_topic(&r->m, name);
        bool is_added = strcmp(answer_text(item, "outcome"), ARCHIVE_ADDED) == 0;
        if (t != NULL) {
            (is_added ? r->added : r->held)[t - r->m.topic] = true;
        } else if (!is_added) {
            bytes_printf(&r->held_others, ", %s", name);
            const struct view_topic *known = view_topic_by_name(r->saved.view, slice_str(name));
            r->holds_unsaved |= known != NULL && !known->deleted;
        }
    }
    answer_free(&a);
    return exit;
}

bool refill_tell_held(const struct restore *r)
{
    struct bytes names = {0};
    for (size_t i = 0; i < r->m.topics_n; i++)
        if (r->held[i])
            bytes_printf(&names, ", %s", r->m.topic[i].name);
    /* After a whole backup has been restored, the topics that it does not know have nothing to wait
     * for. */
    if (names.n > 0 || r->topics == 0 || r->selection.topic != NULL || r->holds_unsaved)
        bytes_add_slice(&names, bytes_slice(&r->held_others));
    if (r->held_others.n > 0)
        (void)fprintf(stderr, "This backup has no records to refill %.*s.\n",
                      SLICE_FMT(slice_from(bytes_slice(&r->held_others), 2)));
    bool any = names.n > 0;
    if (any)
        (void)fprintf(stderr, "Partitions that wait for a refill are held back from clients: %s.\n",
                      bytes_cstr(&names) + 2);
    bytes_free(&names);
    return any;
}

/* ---- beginning ---- */

static int elect(struct restore *r, const struct bound *b, struct err *err)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_printf(&path, "/v1/topics/%.*s/partitions/%d/elect?unclean=true", SLICE_FMT(b->topic),
                 b->partition);
    /* The partition is held, although the node that responds may not know that yet. */
    bytes_add_str(&path, "&accept=loses-records,prevents-refill");
    int rc = answer_any(r->c, "POST", bytes_cstr(&path), NULL, &a) != 0
                 ? err_set(err, ERR_UNAVAILABLE, "the cluster does not respond")
             : a.status / 100 != 2 ? fail_with(&a, err)
                                   : 0;
    if (rc == 0)
        (void)fprintf(stderr, "Elected a leader for %.*s/%d, which is refilled first.\n",
                      SLICE_FMT(b->topic), b->partition);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int await_bounds(struct restore *r, struct bound *b, struct err *err)
{
    struct kafka *k = &r->l.k;
    int64_t since_ms = 0, usual_ms = k->trouble_max_ms;
    int rc;
    k->trouble_max_ms = LEADER_WAIT_MS;
    do
        rc = kafka_offsets(k, b->topic, b->partition, &b->offset[BOUND_START],
                           &b->offset[BOUND_END], err);
    while (kafka_again(k, rc, &since_ms));
    k->trouble_max_ms = usual_ms;
    b->unreachable = rc == 0 ? NULL : b->unreachable;
    return rc;
}

static bool needs_refill(const struct manifest_topic *t, const struct bound *b)
{
    return b->unreachable != NULL || ((size_t)b->partition < t->partitions_n &&
                                      b->offset[BOUND_END] < t->partition[b->partition].end);
}

bool refill_would_hold(const struct restore *r, size_t i, const struct bound *now, size_t n)
{
    bool holds = r->held[i];
    for (size_t k = 0; k < n && r->beside; k++)
        holds |= needs_refill(&r->m.topic[i], &now[k]);
    return holds;
}

int refill_begin(struct restore *r, size_t i, struct bound *now, size_t n, struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    struct bytes unit = {0};
    size_t held = 0;
    bytes_printf(&unit, "[{\"refill\":\"hold\",\"topic\":\"%s\",\"partitions\":[", t->name);
    for (size_t k = 0; k < n; k++)
        if (needs_refill(t, &now[k]))
            bytes_printf(&unit, "%s%zu", held++ > 0 ? "," : "", k);
    bytes_add_str(&unit, "]}]");
    if (held == 0) {
        bytes_free(&unit);
        return 0;
    }
    bool begun = r->held[i];
    struct err ignored;
    r->held[i] = true; /* also if the response is lost */
    int rc = send_step(r, &unit, err);
    for (size_t k = 0; k < n && rc == 0; k++) {
        rc = now[k].unreachable != NULL ? elect(r, &now[k], err) : 0;
        begun |= now[k].unreachable != NULL && rc != ERR_CONFLICT;
    }
    if (rc == ERR_CONFLICT && !begun) /* a replica may yet return with all records */
        (void)refill_end(r, i, NULL, false, &ignored);
    for (size_t k = 0; k < n && rc == 0; k++) {
        bool is_elected = now[k].unreachable != NULL;
        rc = needs_refill(t, &now[k]) ? await_bounds(r, &now[k], err) : 0;
        if (rc == 0 && is_elected)
            rc = restore_replace_tail(r, i, &now[k], false, err);
    }
    return rc;
}

/* ---- ending ---- */

/* The highest epoch in the last file. *known is false if some of its batches are lost, and for
 * another topic, whose epochs mean nothing here. *epoch is then a lower bound. */
static int find_last_epoch(struct restore *r, const struct manifest_topic *t,
                           const struct manifest_partition *p, int32_t *epoch, bool *known,
                           struct err *err)
{
    const struct wire_metadata_response_topic *now = kafka_topic(&r->l.k, slice_str(t->name));
    struct wire_batch b;
    struct salvage salvage = {0};
    *epoch = 0;
    *known = false;
    if (p->chunks_n == 0 || now == NULL || !parts_has_id(now, t->id))
        return 0;
    bytes_clear(&r->l.data);
    const struct manifest_chunk *last = &p->chunk[p->chunks_n - 1];
    int rc = parts_batches(r->l.location, p, last, &salvage, &r->l.data, err);
    *known = salvage.lost == 0 && !last->lost && last->file.name[0] != '\0';
    for (struct slice left = bytes_slice(&r->l.data);
         rc == 0 && left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
         left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n))
        *epoch = b.partition_leader_epoch > *epoch ? b.partition_leader_epoch : *epoch;
    return rc;
}

static bool is_later(const struct wire_batch *b, const struct manifest_partition *p, int32_t epoch)
{
    struct inferred_age saved = {epoch, INT64_MIN};
    for (const struct manifest_chunk *c = p->chunk; c != NULL && c < p->chunk + p->chunks_n; c++)
        saved.newest_ms =
            max_i64(saved.newest_ms, c->newest_ms > 0 || c->lost ? c->newest_ms : INT64_MAX);
    return b->records_count > 0 &&
           inferred_is_later((struct inferred_age){b->partition_leader_epoch, b->max_timestamp},
                             saved);
}

int refill_compare_age(struct restore *r, const struct manifest_topic *t, const struct bound *now,
                       enum likeness *like, struct err *err)
{
    const struct manifest_partition *p = &t->partition[now->partition];
    struct slice found = SLICE_NULL;
    struct wire_batch last;
    int64_t since_ms = 0, end = now->offset[BOUND_END];
    int32_t epoch;
    bool known;
    if (p->chunks_n == 0 || end <= now->offset[BOUND_START])
        return 0;
    int rc = find_last_epoch(r, t, p, &epoch, &known, err);
    if (rc == 0)
        do
            rc = records_fetch(&r->l.k, now->topic, now->partition, end - 1, &found, err);
        while (kafka_again(&r->l.k, rc, &since_ms));
    if (rc == 0 && found.n > 0 && wire_batch_parse(found, &last, NULL) == 0 &&
        is_later(&last, p, known ? epoch : INT32_MAX))
        *like = LIKE_OTHER;
    return rc == ERR_LIMIT ? 0 : rc;
}

/* The offset below which writ topic cut has deleted the saved records, or 0. A leader applies a cut
 * only to records of its epoch or earlier ones, and a refill appends under a later epoch. */
static int find_cut(struct restore *r, const struct manifest_topic *t, int32_t partition,
                    int64_t *offset, struct err *err)
{
    const struct manifest_partition *p = &t->partition[partition];
    struct bytes unit = {0};
    struct answer a = {0};
    int32_t epoch;
    bool known;
    bytes_printf(&unit, "[{\"refill\":\"cut\",\"topic\":\"%s\",\"partitions\":[%d]}]", t->name,
                 partition);
    int rc = ask_step(r, &unit, true, &a, err);
    const cJSON *cut = refill_first_item(&a);
    bool found = rc == 0 && strcmp(answer_text(cut, "kind"), "Cut") == 0;
    if (found)
        rc = find_last_epoch(r, t, p, &epoch, &known, err);
    *offset = found && epoch <= parts_number(cut, "leader_epoch") ? parts_number(cut, "offset") : 0;
    *offset = *offset < p->end ? *offset : p->end;
    answer_free(&a);
    return rc == ERR_CORRUPT ? 0 : rc; /* the load has reported it */
}

/* Whether the log may have the saved history. The caller has compared it with the files after the
 * saved start. A log that ends before those must not differ from the records that were cut, and
 * must match them if the backup has no others. */
static int may_have_saved_history(struct restore *r, const struct manifest_partition *p,
                                  const struct bound *before, bool *yes, struct err *err)
{
    enum likeness like = LIKE_UNKNOWN;
    bool has_files = p->chunks_n > 0;
    *yes = has_files || (p->cut != NULL && before->unreachable != NULL);
    if (p->cut == NULL || before->unreachable != NULL ||
        before->offset[BOUND_END] > (has_files ? p->chunk[0].first : p->cut->end))
        return 0;
    struct manifest_partition all = kept_with_cut(p);
    int rc = restore_compare(r, &all, before, &like, err);
    mem_free(all.chunk);
    *yes = like == LIKE_SAME || (like == LIKE_UNKNOWN && has_files);
    return rc == ERR_CORRUPT ? 0 : rc; /* a damaged file proves nothing */
}

int refill_delete_again(struct restore *r, size_t i, const struct bound *before, bool may_lose,
                        struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    const struct manifest_partition *p = &t->partition[before->partition];
    const struct wire_metadata_response_topic *now = kafka_topic(&r->l.k, before->topic);
    /* In a dry run, the replica that would be elected is unknown. */
    bool is_unknown = before->unreachable != NULL;
    bool has_records = is_unknown || before->offset[BOUND_END] > 0;
    bool with_cut = cli_flag(r->c, "with-cut"), may_match;
    /* A topic with another ID may have been put together from several backups on purpose. The
     * saved start counts after a cut too, because an outdated catalogue does not have that cut. */
    bool is_outdated = may_lose && now != NULL && parts_has_id(now, t->id) && has_records &&
                       (!with_cut || p->start > p->cut_before);
    int64_t start = is_outdated ? p->start : 0, cut = 0;
    int rc = may_have_saved_history(r, p, before, &may_match, err);
    if (rc != 0 || !may_match)
        return rc;
    rc = with_cut ? 0 : find_cut(r, t, before->partition, &cut, err);
    start = cut > start && (cut > p->start || has_records) ? cut : start;
    if (rc != 0 || start <= (is_unknown ? 0 : before->offset[BOUND_START]))
        return rc;
    if (r->dry_run) {
        (void)printf("Would delete the records of %s/%d before offset %lld, because the cluster "
                     "had deleted them.\n",
                     t->name, before->partition, (long long)start);
        return 0;
    }
    rc = load_delete_before(&r->l, before, start, err);
    if (rc == 0)
        (void)fprintf(stderr,
                      "%s/%d starts at offset %lld, because the cluster had deleted the earlier "
                      "records.\n",
                      t->name, before->partition, (long long)start);
    return rc;
}

int refill_end(struct restore *r, size_t i, const bool *filled, bool adopts, struct err *err)
{
    const struct manifest_topic *t = &r->m.topic[i];
    const struct view_topic *saved =
        adopts ? view_topic_by_name(r->saved.view, slice_str(t->name)) : NULL;
    struct bytes unit = {0};
    int rc = 0;
    bytes_printf(&unit, "[{\"refill\":\"release\",\"topic\":\"%s\",", t->name);
    if (saved != NULL) {
        bytes_add_str(&unit, "\"origin\":\"");
        hex_add(&unit, slice_of(saved->origin.bytes, sizeof saved->origin.bytes));
        bytes_add_str(&unit, "\",");
        restore_put_histories(t, filled, &unit);
    }
    bytes_add_str(&unit, "\"partitions\":[");
    for (size_t k = 0; filled != NULL && k < t->partitions_n && rc == 0; k++) {
        int64_t end = filled[k] ? t->partition[k].end : 0;
        int64_t reused = saved != NULL ? history_reused_from(view_history(saved, (int32_t)k)) : end;
        int32_t epoch = 0;
        bool known; /* a lower bound is safe here */
        rc = end > 0 ? find_last_epoch(r, t, &t->partition[k], &epoch, &known, err) : 0;
        bytes_printf(&unit, "%s[%lld,%d]", k > 0 ? "," : "",
                     (long long)(reused < end ? reused : end), epoch);
    }
    bytes_add_str(&unit, "]}]");
    rc = rc != 0 ? rc : send_step(r, &unit, err);
    r->held[i] = rc != 0;
    bytes_free(&unit);
    return rc;
}
