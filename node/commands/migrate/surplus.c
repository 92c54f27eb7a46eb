/* The transactions of a deposed site never end, and would hold back a reader of committed records.
 * A first pass therefore finds the outcome of each transaction from the markers. */
#include "commands/migrate/surplus.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/history/skips.h"
#include "cli/internal.h"
#include "commands/migrate/internal.h"
#include "commands/migrate/surplus_recopied.h"
#include "policy/attachments.h"
#include "txn/marker.h"
#include "wire/site.h"

#include <stdlib.h>

enum { NODE_CLOCKS_DIFFER_MS = 60000, SEARCH_FIRST_OFFSETS = 1024 };

struct surplus_producer {
    int64_t id;
    int64_t cut_from;     /* of the transaction that the failover aborted; INT64_MAX: none */
    int64_t open_from;    /* of its transaction that has no marker yet; -1: none */
    int64_t open_records; /* in that transaction */
    int64_t last_number;  /* of its last marker; -1: none */
    bool is_seen;         /* after the shared end */
    bool is_sought;       /* it may have been within a transaction at the shared end */
    bool is_found;        /* the search has reached the start of that transaction */
    struct aborted_range {
        int64_t first, end;
    } * aborted;
    size_t aborted_n, aborted_cap;
};

struct surplus_log {
    int64_t start, shared_end, records;
    struct map producers; /* ID -> struct surplus_producer, owned */
    int32_t partition;
    struct slice skips;    /* the primary's, if the resync may replace this log; borrowed */
    int64_t first_skipped; /* of this log's records in those ranges; INT64_MAX: none */
    struct surplus_objects *objects; /* that of struct surplus */
    bool has_uploads;                /* it belongs to an object store with selected uploads */
    int64_t first_part;              /* of those, before the shared end; INT64_MAX: none */
};

static struct surplus_producer *find_writer(const struct surplus_log *log, int64_t id)
{
    return map_get(&log->producers, slice_of(&id, sizeof id));
}

static struct surplus_producer *writer_of(struct surplus_log *log, int64_t id)
{
    struct surplus_producer *p = find_writer(log, id);
    if (p != NULL)
        return p;
    p = MEM_NEW(struct surplus_producer);
    *p = (struct surplus_producer){
        .id = id, .cut_from = INT64_MAX, .open_from = -1, .last_number = -1};
    map_put(&log->producers, slice_of(&p->id, sizeof p->id), p);
    return p;
}

static bool is_skipped(const struct surplus_log *log, const struct wire_batch *b)
{
    int64_t from = b->base_offset, to = wire_batch_last_offset(b) + 1;
    return skips_narrow(log->skips, log->partition, false, &from, &to);
}

static bool is_shared(const struct surplus_log *log, const struct wire_batch *b)
{
    const struct surplus_producer *p = find_writer(log, b->producer_id);
    return wire_batch_last_offset(b) < log->shared_end &&
           (p == NULL || b->base_offset < p->cut_from) && !is_skipped(log, b) &&
           !(log->has_uploads && surplus_objects_need(log->objects, b));
}

/* ---- the first pass ---- */

static void end_transaction(struct surplus_log *log, struct surplus_producer *p, bool commits,
                            int64_t end)
{
    if (!commits && p->open_from >= 0) {
        MEM_ROOM(p->aborted, p->aborted_n, p->aborted_cap, 4);
        p->aborted[p->aborted_n++] = (struct aborted_range){p->open_from, end};
    }
    log->records += commits ? p->open_records : 0;
    p->open_from = -1;
    p->open_records = 0;
}

/* A cut can leave the start of the log within a batch. */
static int64_t count_records(const struct wire_batch *b, int64_t start)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    struct err ignored;
    int64_t n = b->records_count;
    if (b->base_offset >= start)
        return n;
    (void)wire_record_iter_open(&it, b, RECORDS_MAX_BYTES, NULL, &scratch, &ignored);
    while (wire_record_next(&it, &r, &ignored) == 1 && wire_record_offset(b, &r) < start)
        n--;
    bytes_free(&scratch);
    return n;
}

static void count_batch(struct surplus_log *log, const struct wire_batch *b)
{
    struct txn_marker m;
    if (txn_marker_read(b, &m)) {
        struct surplus_producer *p = writer_of(log, m.producer_id);
        p->last_number = max_i64(p->last_number, m.number);
        end_transaction(log, p, m.commit, b->base_offset);
    }
    if ((b->attributes & WIRE_BATCH_CONTROL) != 0 || is_shared(log, b))
        return;
    if (log->objects != NULL)
        surplus_objects_note_records(log->objects, b);
    if ((b->attributes & WIRE_BATCH_TRANSACTIONAL) == 0) {
        log->records += count_records(b, log->start);
        return;
    }
    struct surplus_producer *p = writer_of(log, b->producer_id);
    p->open_from = p->open_from < 0 ? b->base_offset : p->open_from;
    p->open_records += count_records(b, log->start);
}

static void note_last_marker(struct surplus_log *log, const struct wire_batch *b)
{
    struct txn_marker m;
    struct surplus_producer *p = txn_marker_read(b, &m) ? find_writer(log, m.producer_id) : NULL;
    if (p != NULL)
        p->last_number = max_i64(p->last_number, m.number);
}

static int scan_log(struct save *s, const struct bound *b, int64_t next, int64_t end,
                    void (*take)(struct surplus_log *log, const struct wire_batch *b),
                    struct err *err)
{
    int rc = 0;
    while (rc == 0 && next < end) {
        struct save_read read;
        struct wire_batch batch;
        rc = save_read(s, b, FETCH_ANY, next, &read, err);
        next = read.damaged_end > 0 ? read.damaged_end : next;
        for (struct slice left = rc == 0 && read.got != NULL ? read.got->records : SLICE_NULL;
             left.n > 0 && next < end && (rc = wire_batch_parse(left, &batch, err)) == 0;
             left = slice_from(left, batch.bytes.n)) {
            take(&s->surplus->log[b - s->bound], &batch);
            next = wire_batch_last_offset(&batch) + 1;
        }
    }
    return rc;
}

/* The coordinator may have committed an open transaction just before the site stopped. If the log
 * has that commit's marker, the open one is the next. */
static int settle_open(struct save *s, const struct bound *b, struct surplus_log *log,
                       struct surplus_producer *p, struct err *err)
{
    const struct wire_txn_state_value *v = cut_log_committing(&s->cut.log, p->id);
    const struct wire_metadata_response_topic *t = kafka_topic(&s->k, b->topic);
    bool is_unmarked = false;
    int64_t first = 0;
    for (int32_t i = 0; v != NULL && t != NULL && i < v->places_n; i++)
        is_unmarked |= v->places[i].unmarked && v->places[i].partition == b->partition &&
                       memcmp(v->places[i].topic_id, t->topic_id, sizeof t->topic_id) == 0;
    if (!is_unmarked)
        return 0;
    int rc = records_offset_at(&s->k, b->topic, b->partition, v->written_ms - NODE_CLOCKS_DIFFER_MS,
                               &first, err);
    if (rc == 0 && p->last_number < 0)
        rc = scan_log(s, b, first, b->offset[BOUND_START], note_last_marker, err);
    if (rc == 0 && p->last_number < v->number - 1)
        end_transaction(log, p, true, b->offset[BOUND_END]);
    return rc;
}

static int count_log(struct save *s, const struct bound *b, struct surplus_log *log,
                     struct err *err)
{
    log->start = b->offset[BOUND_START];
    int rc = scan_log(s, b, log->start, b->offset[BOUND_END], count_batch, err);
    for (struct map_iter it = {0}; rc == 0 && map_next(&log->producers, &it);) {
        struct surplus_producer *p = it.value;
        if (p->open_from >= 0)
            rc = settle_open(s, b, log, p, err);
        s->surplus->uncommitted += p->open_records;
    }
    return rc;
}

/* ---- where the surplus begins ---- */

/* A member of a site's histories. */
struct site_entry {
    struct body_text_array partitions; /* if it is a list; NULL where an item is no text */
    const char *text;                  /* NULL unless it is a text */
};

static bool read_history(const struct site_entry *topic, int32_t partition,
                         struct history_list *out)
{
    const char *text = topic != NULL && (size_t)partition < topic->partitions.n
                           ? topic->partitions.item[partition]
                           : NULL;
    history_read(slice_str(text != NULL ? text : ""), out);
    return text != NULL;
}

/* Completes `log` with the histories. Nothing is shared if the primary lacks the partition. */
static int64_t compare_sites(const struct site_entry *local, const struct site_entry *partner,
                             int32_t partition, struct local_log log)
{
    struct history_list here, there, first_here, first_there;
    if (!read_history(partner, partition, &there))
        return 0;
    (void)read_history(local, partition, &here);
    (void)read_history(local, 0, &first_here);
    (void)read_history(partner, 0, &first_there);
    log.history = history_of(&here);
    log.first_here = history_of(&first_here);
    log.first_there = history_of(&first_there);
    return history_shared_end(&log, history_of(&there));
}

/* Is a failover at the shared end the only change that the log has missed? */
static bool is_one_failover(struct partition_history primary, int32_t last_epoch,
                            int64_t shared_end)
{
    if (!history_changed_since(primary, last_epoch))
        return false;
    const struct history_change *last = &primary.change[--primary.n];
    return last->cause == HISTORY_BY_FAILOVER && last->offset == shared_end &&
           !history_changed_since(primary, last_epoch);
}

/* Sets out->shared_end, and clears out->skips if the primary continues this log. */
static int find_shared_end(struct save *s, const struct site_entry *local,
                           const struct site_entry *partner, const struct save_topic *t, size_t k,
                           struct err *err)
{
    const struct bound *b = &t->bound[k];
    struct surplus_log *out = &s->surplus->log[b - s->bound];
    struct history_list there;
    struct manifest_tip tip = {0};
    int64_t end = b->offset[BOUND_END];
    if (s->surplus->saves_recopied) {
        out->shared_end = recopied_is_chosen(s->surplus->recopied, t, b) ? 0 : end;
        out->skips = SLICE_NULL;
        return 0;
    }
    int rc = end > b->offset[BOUND_START] ? save_read_tip(s, b, end, &tip, err) : 0;
    struct local_log log = {.end = end,
                            .last_epoch = tip.end > 0 ? tip.epoch : -1,
                            .is_deposed = s->surplus->is_deposed};
    out->shared_end = compare_sites(local, partner, b->partition, log);
    (void)read_history(partner, b->partition, &there);
    if (out->shared_end >= end && !history_changed_since(history_of(&there), log.last_epoch))
        out->skips = SLICE_NULL;
    else if (rc == 0)
        recopied_consider(s->surplus->recopied, t, b, out->shared_end,
                          is_one_failover(history_of(&there), log.last_epoch, out->shared_end));
    return rc;
}

/* The primary has aborted these records, which this site may have committed. */
static void add_cuts(const struct surplus *u, const struct bound *b, struct surplus_log *log)
{
    BODY_EACH (cut, u->sites->cuts) {
        if (!slice_eq_str(b->topic, cut->topic) || cut->partition != b->partition)
            continue;
        writer_of(log, cut->producer_id)->cut_from = cut->first_offset;
    }
}

static void note_first_batch(struct surplus_log *log, const struct wire_batch *b)
{
    struct txn_marker m;
    if ((b->attributes & WIRE_BATCH_TRANSACTIONAL) == 0)
        return;
    struct surplus_producer *p = writer_of(log, b->producer_id);
    if (!p->is_seen && p->cut_from == INT64_MAX)
        p->is_sought = txn_marker_read(b, &m) ? m.commit : b->base_sequence != 0;
    p->is_seen = true;
}

static void note_earlier_batch(struct surplus_log *log, const struct wire_batch *b)
{
    struct surplus_producer *p = find_writer(log, b->producer_id);
    if (p == NULL || !p->is_sought || (b->attributes & WIRE_BATCH_TRANSACTIONAL) == 0)
        return;
    bool is_marker = (b->attributes & WIRE_BATCH_CONTROL) != 0;
    p->cut_from = is_marker ? INT64_MAX : min_i64(p->cut_from, b->base_offset);
    p->is_found |= is_marker || b->base_sequence == 0;
}

static bool has_unfound(const struct surplus_log *log)
{
    for (struct map_iter it = {0}; map_next(&log->producers, &it);) {
        const struct surplus_producer *p = it.value;
        if (p->is_sought && !p->is_found)
            return true;
    }
    return false;
}

/* The primary forgets an abort whose marker has left its disks. This log shows the same
 * transactions: read ever longer ranges before the shared end, until each has its start. */
static int search_cuts(struct save *s, const struct bound *b, struct surplus_log *log,
                       struct err *err)
{
    int64_t start = b->offset[BOUND_START], from = log->shared_end;
    int rc = from > start ? scan_log(s, b, from, b->offset[BOUND_END], note_first_batch, err) : 0;
    while (rc == 0 && from > start && has_unfound(log)) {
        from -= min_i64(from - start, max_i64(log->shared_end - from, SEARCH_FIRST_OFFSETS));
        rc = scan_log(s, b, from, log->shared_end, note_earlier_batch, err);
    }
    return rc;
}

static void note_skipped_batch(struct surplus_log *log, const struct wire_batch *b)
{
    if (b->records_count > 0 && (b->attributes & WIRE_BATCH_CONTROL) == 0)
        log->first_skipped = min_i64(log->first_skipped, b->base_offset);
}

/* A refill counts its gaps as shared, but this log is copied again and would get them too. */
static int search_skips(struct save *s, const struct bound *b, struct surplus_log *log,
                        struct err *err)
{
    int64_t end = min_i64(log->shared_end, b->offset[BOUND_END]);
    int rc = 0;
    for (int64_t from = b->offset[BOUND_START], to = end;
         rc == 0 && log->first_skipped == INT64_MAX &&
         skips_narrow(log->skips, log->partition, false, &from, &to);
         from = to, to = end)
        rc = scan_log(s, b, from, to, note_skipped_batch, err);
    if (rc != ERR_UNAVAILABLE)
        return rc;
    save_missing(s, "%.*s/%d, records that the primary has skipped: %s", SLICE_FMT(b->topic),
                 b->partition, err->msg);
    return 0;
}

static void note_needed_part(struct surplus_log *log, const struct wire_batch *b)
{
    if (log->first_part == INT64_MAX && surplus_objects_need(log->objects, b))
        log->first_part = b->base_offset;
}

static int search_parts(struct save *s, const struct bound *b, struct surplus_log *log,
                        struct err *err)
{
    int64_t end = min_i64(log->shared_end, b->offset[BOUND_END]);
    log->first_part = INT64_MAX;
    return log->has_uploads ? scan_log(s, b, b->offset[BOUND_START], end, note_needed_part, err)
                            : 0;
}

static int64_t first_unshared(const struct surplus_log *log)
{
    int64_t first = min_i64(min_i64(log->shared_end, log->first_skipped), log->first_part);
    for (struct map_iter it = {0}; map_next(&log->producers, &it);)
        first = min_i64(first, ((const struct surplus_producer *)it.value)->cut_from);
    return first;
}

/* An interrupted run may have known other transactions. What it has saved stays. */
static int64_t agree_with_saved(struct save *s, const struct save_topic *t, size_t k, int64_t start)
{
    struct manifest_topic *saved = manifest_topic(&s->m, t->name);
    struct manifest_partition *p =
        saved != NULL && k < saved->partitions_n ? &saved->partition[k] : NULL;
    if (p == NULL || p->chunks_n == 0)
        return start;
    if (start >= p->start)
        return p->start;
    manifest_clear_partition(&s->m, p);
    return start;
}

static void list_partition(struct surplus *u, const char *topic, const struct bound *b,
                           int64_t records)
{
    *BODY_ADD(&u->partitions, u->arena) =
        (struct body_saved_partition){.topic = arena_strdup(u->arena, slice_str(topic)),
                                      .partition = b->partition,
                                      .first_offset = b->offset[BOUND_START],
                                      .last_offset = b->offset[BOUND_END] - 1,
                                      .records = records};
    u->records += records;
}

static int find_in_partition(struct save *s, const struct save_topic *t, size_t k,
                             struct surplus_log *log, struct err *err)
{
    struct bound *b = &t->bound[k];
    if (!s->surplus->saves_recopied)
        add_cuts(s->surplus, b, log);
    int rc = search_parts(s, b, log, err);
    if (rc != 0)
        return rc;
    rc = search_skips(s, b, log, err);
    if (rc == 0 && s->surplus->is_deposed)
        rc = search_cuts(s, b, log, err);
    if (rc != 0 && rc != ERR_UNAVAILABLE)
        return rc;
    if (rc != 0) /* the later records may still be readable */
        save_missing(s, "%s/%d, transactions that were open at offset %lld: %s", t->name,
                     b->partition, (long long)log->shared_end, err->msg);
    int64_t start = max_i64(b->offset[BOUND_START], first_unshared(log));
    b->offset[BOUND_START] = agree_with_saved(s, t, k, start);
    return count_log(s, b, log, err);
}

static struct slice find_skips(struct save *s, const struct map *histories, const char *id)
{
    const char *name = arena_printf(&s->notes, SITE_HISTORIES_SKIPS "%s", id);
    const struct site_entry *skips = map_get(histories, slice_str(name));
    return skips != NULL ? slice_str(skips->text) : SLICE_NULL;
}

static void note_unshared_part(struct surplus_log *log, const struct wire_batch *b)
{
    surplus_objects_note_parts(log->objects, b);
}

static void note_index_batch(struct surplus_log *log, const struct wire_batch *b)
{
    log->has_uploads |= surplus_objects_select(log->objects, b);
}

static bool is_store(const struct save_topic *t)
{
    struct slice owner;
    return attachment_store_name(slice_str(t->name), &owner);
}

/* The index is partition 0, and is read last. */
static int select_uploads(struct save *s, const struct save_topic *t,
                          const struct site_entry *local, const struct site_entry *partner,
                          struct err *err)
{
    struct surplus_log *log = &s->surplus->log[t->bound - s->bound];
    for (size_t k = t->partitions_n; k-- > 0;) {
        struct bound *b = &t->bound[k];
        int64_t start = b->offset[BOUND_START], end = b->offset[BOUND_END];
        if (b->unreachable != NULL)
            continue;
        int rc = find_shared_end(s, local, partner, t, k, err);
        if (rc == 0)
            rc = scan_log(s, b, max_i64(start, log[k].shared_end), end, note_unshared_part, err);
        if (rc == 0 && k == OBJECT_INDEX_PARTITION)
            rc = scan_log(s, b, start, end, note_index_batch, err);
        if (rc == ERR_UNAVAILABLE)
            b->unreachable = arena_strdup(&s->notes, slice_str(err->msg));
        else if (rc != 0)
            return err_wrap(err, "%s/%d", t->name, b->partition);
    }
    for (size_t k = 0; k < t->partitions_n; k++)
        log[k].has_uploads = log[OBJECT_INDEX_PARTITION].has_uploads;
    return 0;
}

static int find_in_topic(struct save *s, const struct save_topic *t, const struct site_entry *local,
                         const struct site_entry *partner, struct slice skips, struct err *err)
{
    for (size_t k = 0; k < t->partitions_n; k++) {
        struct bound *b = &t->bound[k];
        struct surplus_log *log = &s->surplus->log[b - s->bound];
        if (b->unreachable != NULL) /* save_records reports it */
            continue;
        log->partition = b->partition;
        log->skips = skips;
        log->first_skipped = INT64_MAX;
        int rc = find_shared_end(s, local, partner, t, k, err);
        if (rc == 0)
            rc = find_in_partition(s, t, k, log, err);
        if (rc == ERR_UNAVAILABLE)
            b->unreachable = arena_strdup(&s->notes, slice_str(err->msg));
        else if (rc != 0)
            return err_wrap(err, "%s/%d", t->name, b->partition);
        else if (log->records > 0)
            list_partition(s->surplus, t->name, b, log->records);
    }
    return 0;
}

/* ---- topics in their grace period, which a backup cannot read ---- */

static const struct site_entry *find_deleted(struct save *s, const struct map *histories,
                                             const char *id)
{
    return map_get(histories, slice_str(arena_printf(&s->notes, SITE_HISTORIES_DELETED "%s", id)));
}

/* Adds "ID/PARTITION" to `shared` if the topic is deleted here and the log has no surplus. */
static void note_shared(struct save *s, const struct map *local, const struct map *partner,
                        const struct wire_site_response_end *e, struct map *shared)
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(e->topic_id, sizeof e->topic_id));
    const char *id = arena_strdup(&s->notes, bytes_slice(&text));
    bytes_free(&text);
    const struct site_entry *here = find_deleted(s, local, id),
                            *there = find_deleted(s, partner, id);
    struct history_list own;
    if (!read_history(here, e->partition, &own))
        return;
    if (there == NULL)
        there = map_get(partner, slice_str(id));
    struct local_log log = {
        .end = e->end_offset, .last_epoch = e->last_epoch, .is_deposed = s->surplus->is_deposed};
    if (e->start_offset == e->end_offset ||
        compare_sites(here, there, e->partition, log) >= e->end_offset)
        map_put(shared, slice_str(arena_printf(&s->notes, "%s/%d", id, e->partition)), s);
}

/* A partition whose leader does not respond may have a surplus. */
static void find_in_deleted(struct save *s, const struct map *local, const struct map *partner)
{
    struct body_entries names =
        body_read_entries(s->surplus->sites->local.deleted_topics, s->surplus->arena);
    struct wire_site_request request = wire_site_request_default;
    struct map shared;
    struct err ignored;
    if (names.n == 0)
        return;
    request.subject = WIRE_SITE_CUTS;
    map_init(&shared, 0);
    for (int32_t i = 0; s->k.metadata != NULL && i < s->k.metadata->brokers_n; i++) {
        void *response = NULL;
        int rc = kafka_call(&s->k, s->k.metadata->brokers[i].node_id, WIRE_SITE, 0, &request,
                            &response, &ignored);
        const struct wire_site_response *r = response;
        for (int32_t k = 0; rc == 0 && k < r->ends_n; k++)
            note_shared(s, local, partner, &r->ends[k], &shared);
    }
    BODY_EACH (entry, names) {
        const struct site_entry *deleted = find_deleted(s, local, entry->name);
        int32_t k = 0, n = deleted != NULL ? (int32_t)deleted->partitions.n : 0;
        while (map_get(&shared, slice_str(arena_printf(&s->notes, "%s/%d", entry->name, k))))
            k++;
        if (n > 0 && k == n)
            continue;
        (void)fprintf(stderr, "warning: the deleted topic %s is not saved\n",
                      *BODY_READ(text, entry->json, s->surplus->arena));
        s->surplus->deleted_n++;
    }
    map_free(&shared);
}

/* ---- all topics ---- */

static const char *text_or_null(struct slice json, struct arena *a)
{
    return slice_starts(json, SLICE_LIT("\"")) ? *BODY_READ(text, json, a) : NULL;
}

static void index_topics(struct slice histories, struct arena *a, struct map *out)
{
    struct body_entries entries = body_read_entries(histories, a);
    map_init(out, 0);
    BODY_EACH (entry, entries) {
        const struct body_json_array *items = BODY_READ(json_array, entry->json, a);
        struct site_entry *topic = arena_zalloc(a, 1, sizeof *topic);
        topic->text = text_or_null(entry->json, a);
        BODY_EACH (item, *items)
            *BODY_ADD(&topic->partitions, a) = text_or_null(*item, a);
        map_put(out, slice_str(entry->name), topic);
    }
}

static int find_in_topics(struct save *s, bool stores, const struct map *local,
                          const struct map *partner, struct err *err)
{
    int rc = 0;
    for (const struct save_topic *t = s->topic; t < s->topic + s->topics_n && rc == 0; t++) {
        const struct site_entry *here = map_get(local, slice_str(t->id));
        const struct site_entry *there = map_get(partner, slice_str(t->id));
        if (is_store(t) != stores)
            continue;
        if (stores)
            rc = select_uploads(s, t, here, there, err);
        if (rc == 0)
            rc = find_in_topic(s, t, here, there, find_skips(s, partner, t->id), err);
    }
    return rc;
}

int surplus_find(struct save *s, struct err *err)
{
    struct surplus *u = s->surplus;
    struct map local, partner;
    index_topics(u->sites->local.histories, u->arena, &local);
    index_topics(u->sites->partner.histories, u->arena, &partner);
    u->log = mem_zalloc(s->bounds_n + 1, sizeof *u->log);
    u->logs_n = s->bounds_n;
    for (size_t i = 0; i < s->topics_n && u->objects == NULL; i++)
        u->objects = is_store(&s->topic[i]) ? surplus_objects_new() : NULL;
    for (size_t i = 0; i < u->logs_n; i++)
        u->log[i].objects = u->objects;
    if (!u->saves_recopied)
        recopied_ask_leaders(u->recopied, s);
    /* The object stores come last, when the objects that records name are known. */
    int rc = find_in_topics(s, false, &local, &partner, err);
    if (rc == 0)
        rc = find_in_topics(s, true, &local, &partner, err);
    if (rc == 0 && !u->saves_recopied)
        find_in_deleted(s, &local, &partner);
    map_free(&local);
    map_free(&partner);
    return rc;
}

/* ---- the second pass ---- */

static int compare_range(const void *offset, const void *range)
{
    const struct aborted_range *r = range;
    return *(const int64_t *)offset < r->first ? -1 : *(const int64_t *)offset >= r->end;
}

bool surplus_omits(const struct save *s, const struct bound *b, const struct wire_batch *batch)
{
    const struct surplus_log *log = &s->surplus->log[b - s->bound];
    const struct surplus_producer *p = find_writer(log, batch->producer_id);
    return is_shared(log, batch) ||
           (p != NULL && p->aborted_n > 0 && (batch->attributes & WIRE_BATCH_TRANSACTIONAL) != 0 &&
            bsearch(&batch->base_offset, p->aborted, p->aborted_n, sizeof *p->aborted,
                    compare_range) != NULL);
}

static void withhold_open(const struct surplus_log *log, struct manifest_partition *saved)
{
    for (struct map_iter it = {0}; map_next(&log->producers, &it);) {
        const struct surplus_producer *p = it.value;
        if (p->open_from < 0)
            continue;
        MEM_ROOM(saved->withheld, saved->withheld_n, saved->withheld_cap, 4);
        saved->withheld[saved->withheld_n++] = (struct manifest_withheld){p->id, p->open_from};
    }
}

void surplus_withhold(struct save *s)
{
    for (const struct save_topic *t = s->topic; t < s->topic + s->topics_n; t++) {
        const struct manifest_topic *saved = manifest_topic(&s->m, t->name);
        for (size_t k = 0; saved != NULL && saved->seen && k < t->partitions_n; k++)
            withhold_open(&s->surplus->log[t->bound + k - s->bound],
                          kept_latest(&saved->partition[k]));
    }
}

void surplus_free(struct surplus *u)
{
    for (size_t i = 0; i < u->logs_n; i++) {
        for (struct map_iter it = {0}; map_next(&u->log[i].producers, &it);) {
            mem_free(((struct surplus_producer *)it.value)->aborted);
            mem_free(it.value);
        }
        map_free(&u->log[i].producers);
    }
    mem_free(u->log);
    surplus_objects_free(u->objects);
}
