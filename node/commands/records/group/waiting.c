/* A move copies batch by batch, because a queue relies on the batches of its dead letters. The
 * sequence numbers of a copy are derived from the offsets of its source, so the destination's
 * leader recognizes every batch that an interrupted move has stored. */
#include "commands/records/group/waiting.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "commands/records/group/offsets.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"

enum { BATCH_PLAIN_MAX_BYTES = 64 << 20 };

/* ---- finding ---- */

int waiting_find_all(struct kafka *k, struct waiting_range *range, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(k, range->topic, range->partition, &range->from, &range->end, err);
    while (kafka_again(k, rc, &since_ms));
    return rc;
}

/* A reader of Spring's counts only if it has committed, and if the caller may know of it. */
static int skip_committed(struct kafka *k, struct arena *a, struct waiting_topic *t,
                          enum retry_reader kind, struct err *err)
{
    char room[LADDER_NAME_SIZE];
    struct slice reader = retry_reader_name(&t->parent, kind, room);
    if (!reader.p)
        return 0;
    int64_t *offset = arena_zalloc(a, (size_t)t->partitions_n, sizeof *offset);
    int rc = offsets_fetch(k, reader, t->name, offset, t->partitions_n, err);
    if (rc == ERR_DENIED && kind != RETRY_READER_GROUP)
        return 0;
    for (int32_t i = 0; rc == 0 && i < t->partitions_n; i++) {
        struct waiting_range *range = &t->range[i];
        if (offset[i] <= range->end) /* nobody has processed records that do not exist */
            range->from = max_i64(range->from, offset[i]);
        if (offset[i] >= 0 && t->reader_kind != kind) {
            t->reader = arena_copy(a, reader);
            t->reader_kind = kind;
        }
    }
    return rc;
}

int waiting_find_topic(struct kafka *k, struct arena *a, struct slice name, bool is_share,
                       struct waiting_topic *out, struct err *err)
{
    char room[LADDER_NAME_SIZE];
    const struct wire_metadata_response_topic *t = kafka_topic(k, name);
    *out = (struct waiting_topic){.name = name};
    if (!t || !derived_name_parse(name, &out->parent))
        return err_set(err, ERR_NOT_FOUND, "topic %.*s does not exist", SLICE_FMT(name));
    out->id_hash = hash_bytes(slice_of(t->topic_id, sizeof t->topic_id), 0);
    out->reader = arena_copy(a, ladder_group(&out->parent, room));
    out->partitions_n = t->partitions_n;
    out->range = arena_zalloc(a, (size_t)out->partitions_n, sizeof *out->range);
    int rc = 0;
    for (int32_t i = 0; rc == 0 && i < out->partitions_n; i++) {
        out->range[i] = (struct waiting_range){.topic = name, .partition = i};
        rc = waiting_find_all(k, &out->range[i], err);
    }
    if (is_share || out->parent.rung == LADDER_DEAD)
        return rc;
    for (enum retry_reader kind = RETRY_READER_GROUP; rc == 0 && kind < RETRY_READERS; kind++)
        rc = skip_committed(k, a, out, kind, err);
    return rc;
}

/* ---- reading ---- */

struct scan {
    struct kafka *k;
    const struct waiting_range *range;
    int64_t next;
    /* Gets each batch that has committed records. Its records before `next` are done. */
    int (*take)(struct scan *s, const struct wire_batch *b, struct err *err);
    waiting_visit *visit; /* for waiting_each */
    void *arg;
    int unsaved_batches; /* for waiting_move */
    struct bytes fetched, plain;
    struct records_aborted aborted;
};

static bool scan_includes(const struct scan *s, int64_t offset)
{
    return offset >= s->next && offset < s->range->end;
}

/* Continues at the log start if retention or a redrive has removed the next records. */
static int scan_skip_removed(struct scan *s, struct err *err)
{
    int64_t start = 0, end = 0;
    int rc = kafka_offsets(s->k, s->range->topic, s->range->partition, &start, &end, err);
    if (rc == 0 && start <= s->next)
        return err_set(err, ERR_CONFLICT, "%.*s has lost its newest records",
                       SLICE_FMT(s->range->topic));
    if (rc == 0)
        s->next = start;
    return rc;
}

static int scan_fetch_once(struct scan *s, struct err *err)
{
    const struct waiting_range *range = s->range;
    const struct wire_fetch_response_partition *got = NULL;
    bytes_clear(&s->fetched);
    int rc = records_fetch_committed(s->k, range->topic, range->partition, s->next, &got, err);
    if (rc == ERR_LIMIT)
        return scan_skip_removed(s, err);
    if (rc != 0)
        return rc;
    if (records_are_undecided(got, s->next))
        return err_set(err, ERR_CONFLICT,
                       "a transaction is open in %.*s: wait for its end, and try again",
                       SLICE_FMT(range->topic));
    if (got->records.n == 0)
        return err_set(err, ERR_UNAVAILABLE, "the records of %.*s/%d do not arrive",
                       SLICE_FMT(range->topic), range->partition);
    if (got->withheld_n > 0 && s->visit)
        s->visit(s->arg, NULL, s->next);
    bytes_add_slice(&s->fetched, got->records); /* the next request invalidates the response */
    records_aborted_take(&s->aborted, got);
    return 0;
}

static int scan_fetched(struct scan *s, struct err *err)
{
    struct wire_batch b;
    int rc = 0;
    for (struct slice rest = bytes_slice(&s->fetched);
         rc == 0 && rest.n > 0 && s->next < s->range->end; rest = slice_from(rest, b.bytes.n)) {
        rc = wire_batch_parse(rest, &b, err);
        if (rc != 0)
            return rc;
        if (!records_are_void(&s->aborted, &b) && b.records_count > 0)
            rc = s->take(s, &b, err);
        s->next = max_i64(s->next, wire_batch_last_offset(&b) + 1);
    }
    return rc;
}

static int scan_run(struct scan *s, struct err *err)
{
    int rc = 0;
    s->next = s->range->from;
    while (rc == 0 && s->next < s->range->end) {
        int64_t since_ms = 0;
        do
            rc = scan_fetch_once(s, err);
        while (kafka_again(s->k, rc, &since_ms));
        if (rc == 0)
            rc = scan_fetched(s, err);
    }
    bytes_free(&s->fetched);
    bytes_free(&s->plain);
    records_aborted_free(&s->aborted);
    return rc;
}

static int visit_batch(struct scan *s, const struct wire_batch *b, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    int rc = wire_record_iter_open(&it, b, BATCH_PLAIN_MAX_BYTES, NULL, &s->plain, err);
    while (rc >= 0 && (rc = wire_record_next(&it, &record, err)) == 1)
        if (scan_includes(s, wire_record_offset(b, &record)))
            s->visit(s->arg, &record, wire_record_offset(b, &record));
    return rc;
}

int waiting_each(struct kafka *k, const struct waiting_range *range, waiting_visit *visit,
                 void *arg, struct err *err)
{
    struct scan s = {.k = k, .range = range, .take = visit_batch, .visit = visit, .arg = arg};
    k->accepts_masked = true;
    int rc = scan_run(&s, err);
    k->accepts_masked = false;
    return rc;
}

/* ---- moving ---- */

int waiting_check_move(struct kafka *k, struct slice destination, int32_t partition,
                       struct err *err)
{
    const struct wire_append_response *response = NULL;
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_append(k, WIRE_PURPOSE_MOVE, destination, partition, SLICE_NULL, &response,
                            err);
    while (kafka_again(k, rc, &since_ms));
    if (rc != 0 && response && response->error_code == WIRE_E_INVALID_REQUEST)
        return err_set(err, ERR_CONFLICT,
                       "moving the records of %.*s needs every node at this release or a later one",
                       SLICE_FMT(destination));
    if (rc == ERR_DENIED)
        return err_set(
            err, ERR_DENIED,
            "you may not move records to %.*s: that needs the read permission on its "
            "group and its topic and, if the topic is masked, a Grant with personal: true",
            SLICE_FMT(destination));
    return rc;
}

static void add_copy(const struct waiting_move *m, struct wire_batch_builder *to,
                     const struct wire_batch *b, const struct wire_record *record)
{
    struct wire_record_header *header =
        mem_zalloc((size_t)record->headers_count + 1, sizeof *header);
    struct wire_header_iter it;
    size_t n = 0;
    for (wire_header_iter_init(&it, record); wire_header_next(&it, &header[n]); n++)
        if (m->old_group.p && slice_eq_str(header[n].key, DEAD_LETTER_PREFIX "group") &&
            slice_eq(header[n].value, m->old_group))
            header[n].value = m->new_group;
    wire_batch_builder_add(to, wire_record_visible_time(b, record), record->key, record->value,
                           header, n);
    mem_free(header);
}

static int store_copies(struct waiting_move *m, int32_t partition, struct slice batch,
                        struct err *err)
{
    const struct wire_append_response *response = NULL;
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_append(m->k, WIRE_PURPOSE_MOVE, m->destination, partition, batch, &response,
                            err);
    while (kafka_again(m->k, rc, &since_ms));

    /* The sequence numbers only rise, so a batch that is behind them was stored earlier. */
    if (response && response->error_code == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER)
        return 0;
    for (int32_t i = 0; rc == 0 && response && i < response->record_errors_n; i++)
        m->rejected += response->record_errors[i].batch_index; /* it holds a count */
    return rc;
}

/* The copies end at the sequence number of the last one's offset. Any part of the same records is
 * then behind them, also if others have been erased or redriven since. */
static int build_copies(struct scan *s, const struct wire_batch *b, struct bytes *out,
                        struct err *err)
{
    struct waiting_move *m = s->arg;
    struct wire_record_iter it;
    struct wire_record record;
    struct wire_batch_builder copies;
    int64_t end = 0;
    int rc = wire_record_iter_open(&it, b, BATCH_PLAIN_MAX_BYTES, NULL, &s->plain, err);
    wire_batch_builder_init(&copies, wire_batch_codec(b));
    while (rc >= 0 && (rc = wire_record_next(&it, &record, err)) == 1) {
        int64_t offset = wire_record_offset(b, &record);
        if (!scan_includes(s, offset) || (m->resolved && offset_set_has(m->resolved, offset)) ||
            (m->selects && !m->selects(m->arg, &record)))
            continue;
        add_copy(m, &copies, b, &record);
        end = offset + 1;
    }
    m->moved += copies.records_count;
    copies.producer_id = (int64_t)(m->id >> 2) | QUARANTINE_PRODUCER_ID;
    copies.producer_epoch = 0;
    copies.base_sequence = (int32_t)((end - copies.records_count) & INT32_MAX);
    if (rc == 0 && copies.records_count > 0)
        rc = wire_batch_builder_finish(&copies, out, err);
    wire_batch_builder_free(&copies);
    return rc;
}

static int move_batch(struct scan *s, const struct wire_batch *b, struct err *err)
{
    struct waiting_move *m = s->arg;
    struct bytes copies = {0};
    int64_t next = wire_batch_last_offset(b) + 1;
    int rc = build_copies(s, b, &copies, err);
    if (rc == 0 && copies.n > 0) {
        rc = store_copies(m, s->range->partition, bytes_slice(&copies), err);
        s->unsaved_batches++;
    }
    bytes_free(&copies);
    if (rc != 0 || s->unsaved_batches < m->save_batches || next >= s->range->end)
        return rc;
    s->unsaved_batches = 0;
    return m->save(m->arg, s->range, next, err);
}

int waiting_move(struct waiting_move *m, const struct waiting_range *range, struct err *err)
{
    ASSERT(m->save && m->save_batches > 0);
    ASSERT(!m->k->accepts_masked); /* a masked copy would replace the real record */
    struct scan s = {.k = m->k, .range = range, .take = move_batch, .arg = m};
    if (range->from >= range->end)
        return 0;
    int rc = scan_run(&s, err);
    return rc != 0 ? rc : m->save(m->arg, range, range->end, err);
}
