#include "clean_model.h"

#include "base/codec.h"
#include "base/mem.h"
#include "log/internal.h"
#include "wire/batch.h"

#include <stdio.h>

enum { VALUE_MAX_BYTES = 512, KEY_BYTES = 4 };

static struct plog_id the_id(void)
{
    return fx_id(1, 0);
}

struct model *model_new(uint64_t seed)
{
    struct model *m = MEM_NEW(struct model);
    struct plog_id id = the_id();
    fx_init(&m->fx, seed);
    if (seed % 3 == 0) { /* most batches are written once */
        m->fx.config.stored_from_bytes = 100;
        m->fx.config.bypass_from_bytes = 1000;
    }
    assert_int_equal(fx_open(&m->fx), 0);
    m->p = store_create(m->fx.s, &id, m->fx.now_ms);
    m->value_bytes = 20;
    m->settings = (struct plog_settings){-1, -1, .segment_bytes = 1024, .segment_ms = 1000};
    m->rules = (struct clean_rules){
        .max_lag_ms = INT64_MAX, .delete_retention_ms = 5000, .purge_below = INT64_MAX};
    m->means = (struct clean_means){1 << 20, UINT64_MAX, 500, {seed, seed + 1}};
    plog_set_settings(m->p, &m->settings);
    fx_drain(&m->fx);
    return m;
}

static void drop_round(struct model *m)
{
    if (m->round) {
        clean_round_free(m->round);
    }
    m->round = NULL;
}

void model_free(struct model *m)
{
    drop_round(m);
    fx_free(&m->fx);
    mem_free(m);
}

__attribute__((format(printf, 2, 3))) static bool wrong(struct model *m, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (!m->why[0]) {
        (void)vsnprintf(m->why, sizeof m->why, format, args);
    }
    va_end(args);
    return false;
}

bool model_reopen(struct model *m, int64_t stable)
{
    struct plog_id id = the_id();
    drop_round(m);
    fx_close(&m->fx);
    if (fx_open(&m->fx)) {
        return wrong(m, "it does not open: %s", m->fx.err.msg);
    }
    m->p = store_find(m->fx.s, &id);
    if (!m->p || plog_end_offset(m->p) < stable || plog_end_offset(m->p) > m->end) {
        return wrong(m, "it does not end between %lld and %lld", (long long)stable,
                     (long long)m->end);
    }
    m->end = plog_end_offset(m->p);
    plog_set_settings(m->p, &m->settings);
    return true;
}

/* ---- writing ---- */

static int32_t next_sequence(const struct model *m, int producer)
{
    for (int64_t at = m->end; at--;) {
        if (m->record[at].producer == producer && m->record[at].kind <= MODEL_TOMBSTONE) {
            return m->record[at].sequence + 1;
        }
    }
    return 0;
}

static void put(struct model *m, struct wire_batch_builder *bb)
{
    struct bytes out = {0};
    struct store_batch b = {.records_n = bb->offsets, .max_timestamp_ms = bb->max_timestamp};
    assert_int_equal(wire_batch_builder_finish(bb, &out, NULL), 0);
    b.buf = buf_from(out.p, out.n);
    b.bytes = buf_bytes(b.buf);
    assert_int_equal(store_append(m->fx.s, m->p, &b, m->epoch, m->fx.now_ms) + b.records_n, m->end);
    m->record[m->end - 1].ends_batch = true;
    buf_unref(b.buf);
    bytes_free(&out);
    wire_batch_builder_free(bb);
    fx_flush(&m->fx);
}

void model_append(struct model *m, struct model_batch b)
{
    struct wire_batch_builder bb;
    int32_t sequence = b.producer ? next_sequence(m, b.producer) : -1;
    wire_batch_builder_init(&bb, b.codec);
    bb.attributes = b.transactional ? WIRE_BATCH_TRANSACTIONAL : 0;
    bb.producer_id = b.producer ? b.producer : -1;
    bb.producer_epoch = b.producer ? 0 : -1;
    bb.base_sequence = sequence;
    assert_true(m->end + b.n <= MODEL_OFFSETS);
    for (int i = 0; i < b.n; i++) {
        uint8_t key[KEY_BYTES], value[VALUE_MAX_BYTES] = {0};
        bool deletes = b.key[i] < NO_KEY;
        struct model_record *r = &m->record[m->end++];
        *r = (struct model_record){.kind = deletes ? MODEL_TOMBSTONE : MODEL_VALUE,
                                   .key = deletes ? ~b.key[i] : b.key[i],
                                   .producer = (int)bb.producer_id,
                                   .transactional = b.transactional,
                                   .sequence = sequence + i,
                                   .epoch = m->epoch,
                                   .time_ms = m->fx.now_ms - i % 3,
                                   .value = ++m->values};
        be32_put(key, (uint32_t)r->key);
        be32_put(value, r->value);
        struct wire_record_header header = {SLICE_LIT("h"), slice_of(value, 4)};
        wire_batch_builder_add(&bb, r->time_ms,
                               r->key == NO_KEY ? SLICE_NULL : slice_of(key, sizeof key),
                               deletes ? SLICE_NULL : slice_of(value, m->value_bytes), &header, 1);
    }
    put(m, &bb);
}

void model_marker(struct model *m, int producer, bool commit)
{
    struct wire_batch_builder bb;
    uint8_t key[KEY_BYTES] = {0, 0, 0, commit}, value[6] = {0};
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL | WIRE_BATCH_CONTROL;
    bb.producer_id = producer;
    bb.producer_epoch = 0;
    m->record[m->end++] = (struct model_record){.kind = commit ? MODEL_COMMIT : MODEL_ABORT,
                                                .key = NO_KEY,
                                                .producer = producer,
                                                .epoch = m->epoch,
                                                .time_ms = m->fx.now_ms};
    wire_batch_builder_add(&bb, m->fx.now_ms, slice_of(key, sizeof key),
                           slice_of(value, sizeof value), NULL, 0);
    put(m, &bb);
}

/* Of the transaction that this record is in; -1: it has none yet. */
static int64_t marker_of(const struct model *m, int64_t offset)
{
    for (int64_t at = offset; at < m->end; at++) {
        if (m->record[at].producer == m->record[offset].producer &&
            m->record[at].kind >= MODEL_COMMIT) {
            return at;
        }
    }
    return -1;
}

int64_t model_open_since(const struct model *m, int producer)
{
    int64_t first = -1;
    for (int64_t at = m->end; at--;) {
        const struct model_record *r = &m->record[at];
        if (r->producer == producer && !r->transactional) {
            break;
        }
        first = r->producer == producer ? at : first;
    }
    return first;
}

static int64_t last_stable(const struct model *m, int64_t watermark)
{
    for (int64_t at = 0; at < watermark; at++) {
        int64_t marker = m->record[at].transactional ? marker_of(m, at) : at;
        if (marker < 0 || marker >= watermark) {
            return at;
        }
    }
    return watermark;
}

void model_replicated(struct model *m)
{
    plog_set_high_watermark(m->fx.s, m->p, plog_stable_offset(m->p));
    m->watermark = plog_high_watermark(m->p);
}

void model_truncate(struct model *m, int64_t offset)
{
    assert_int_equal(plog_truncate(m->fx.s, m->p, offset, NULL), 0);
    m->end = plog_end_offset(m->p);
    m->epoch++;
    fx_flush(&m->fx);
}

/* ---- rounds ---- */

/* Where the producer's last batch of records begins; -1: it has none. */
static int64_t last_batch(const struct model *m, int producer)
{
    int64_t at = m->end - 1;
    while (at >= 0 && (m->record[at].producer != producer || m->record[at].kind >= MODEL_COMMIT)) {
        at--;
    }
    while (at > 0 && !m->record[at - 1].ends_batch) {
        at--;
    }
    return at;
}

bool model_begin(struct model *m)
{
    m->rules.below = last_stable(m, m->watermark);
    struct clean_need need = plog_clean_need(m->p, &m->rules, m->fx.now_ms);
    if (!need.supersedes && !need.purges) {
        return false;
    }
    m->round = plog_clean_begin(m->p, &m->rules, &need, &m->means, m->fx.now_ms);
    for (int producer = 1; producer <= MODEL_PRODUCERS; producer++) {
        int64_t first = -1;
        for (int64_t at = 0; at < m->end; at++) {
            const struct model_record *r = &m->record[at];
            if (r->producer != producer) {
                continue;
            }
            if (r->kind == MODEL_ABORT && first >= 0 && first < need.end && at >= need.from) {
                clean_round_aborted(m->round, producer, first, at);
            }
            first = !r->transactional ? -1 : first < 0 ? at : first;
        }
        if (last_batch(m, producer) >= 0) {
            clean_round_producer(m->round, producer, last_batch(m, producer));
        }
    }
    return true;
}

void model_step(struct model *m)
{
    clean_round_step(m->round, sim_disk_disk(m->fx.sd));
    m->last = store_clean_stepped(m->fx.s, m->round, true, &m->fx.ops, &m->counts, &m->err);
    if (m->last != CLEAN_GOES_ON) {
        drop_round(m);
    }
    fx_flush(&m->fx);
}

int model_compact(struct model *m)
{
    int rounds = 0;
    fx_drain(&m->fx);
    model_replicated(m);
    m->fx.now_ms += m->settings.segment_ms;
    fx_tick(&m->fx);
    while ((m->round || model_begin(m)) && rounds < MODEL_OFFSETS) {
        model_step(m);
        fx_drain(&m->fx);
        rounds += !m->round;
        if (m->last == CLEAN_FAILED) {
            break;
        }
    }
    return rounds;
}

/* ---- what must hold ---- */

struct look {
    struct model *m;
    int64_t next;
    int32_t last_sequence[MODEL_PRODUCERS + 1]; /* as a new replica would learn it; -1: none */
    bool needs_marker[MODEL_OFFSETS];
};

static bool is_aborted(const struct model *m, int64_t offset)
{
    int64_t marker = m->record[offset].transactional ? marker_of(m, offset) : -1;
    return marker >= 0 && m->record[marker].kind == MODEL_ABORT;
}

static void look_at_record(struct look *k, const struct wire_batch *b, const struct wire_record *r)
{
    struct model *m = k->m;
    int64_t offset = wire_record_offset(b, r);
    struct model_record *was = &m->record[offset];
    struct slice header = SLICE_NULL;
    bool marker = b->attributes & WIRE_BATCH_CONTROL;
    bool same =
        marker == (was->kind >= MODEL_COMMIT) && wire_record_timestamp(b, r) == was->time_ms;
    if (marker) {
        same = same && r->key.p[3] == (was->kind == MODEL_COMMIT);
    } else {
        same = same && (r->key.p ? (int)be32_get(r->key.p) : NO_KEY) == was->key &&
               (r->value.p ? be32_get(r->value.p) == was->value : was->kind == MODEL_TOMBSTONE) &&
               wire_record_header_find(r, "h", &header) && be32_get(header.p) == was->value;
    }
    if (!same || was->time_ms > b->max_timestamp) {
        wrong(m, "offset %lld is not what was written", (long long)offset);
    }
    bool flagged = b->attributes & WIRE_BATCH_TRANSACTIONAL;
    if (was->transactional && !flagged && offset >= plog_start_offset(m->p) &&
        (is_aborted(m, offset) || offset >= last_stable(m, m->watermark))) {
        wrong(m, "offset %lld looks committed", (long long)offset);
    }
    k->needs_marker[offset] = flagged && !marker;
    was->there = true;
    m->records_there++;
}

static bool look_at_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct look *k = arg;
    struct model *m = k->m;
    struct wire_batch b;
    struct bytes scratch = {0};
    struct slice records;
    struct wire_record_iter it;
    struct wire_record r;
    if (wire_batch_parse(bytes, &b, NULL) || base_offset > k->next ||
        wire_batch_last_offset(&b) >= m->end ||
        b.partition_leader_epoch != m->record[base_offset].epoch ||
        b.partition_leader_epoch != m->record[wire_batch_last_offset(&b)].epoch) {
        return wrong(m, "the batch at %lld does not belong there", (long long)base_offset);
    }
    int more = wire_batch_records(&b, 1 << 20, NULL, &scratch, &records, NULL);
    if (!more) {
        wire_record_iter_init(&it, records, &b, false);
        while ((more = wire_record_next(&it, &r, NULL)) == 1) {
            look_at_record(k, &b, &r);
        }
    }
    bytes_free(&scratch);
    if (b.producer_id >= 0 && !(b.attributes & WIRE_BATCH_CONTROL)) {
        k->last_sequence[b.producer_id] = b.base_sequence + b.last_offset_delta;
    }
    k->next = wire_batch_last_offset(&b) + 1;
    m->batches_there++;
    return !more || wrong(m, "the batch at %lld cannot be read", (long long)base_offset);
}

/* Going backwards: `newer` is the next committed record of each key below the last stable offset.
 */
static void look_at_missing(struct look *k, int64_t start)
{
    struct model *m = k->m;
    int64_t stable = last_stable(m, m->watermark), *newer = mem_zalloc(MODEL_KEYS, sizeof *newer);
    for (int64_t at = k->next - 1; at >= start; at--) {
        const struct model_record *r = &m->record[at];
        bool aborted = is_aborted(m, at), superseded = r->key != NO_KEY && newer[r->key];
        bool is_over = r->kind != MODEL_VALUE && at < plog_purged_offset(m->p) &&
                       m->fx.now_ms - r->time_ms >= m->rules.delete_retention_ms;
        bool young = m->fx.now_ms - r->time_ms < m->rules.min_lag_ms;
        if (!r->there && (at >= stable || young || !(aborted || superseded || is_over))) {
            wrong(m, "offset %lld is lost", (long long)at);
        }
        if (r->there && !aborted && superseded && !m->record[newer[r->key]].there) {
            wrong(m, "offset %lld is back: what replaced it is gone", (long long)at);
        }
        if (r->there && at < plog_cleaned_offset(m->p) &&
            (k->needs_marker[at] || (superseded && newer[r->key] < plog_cleaned_offset(m->p)))) {
            wrong(m, "offset %lld counts as cleaned, and is not", (long long)at);
        }
        int64_t marker = k->needs_marker[at] ? marker_of(m, at) : -1;
        if (marker >= 0 && marker < k->next && !m->record[marker].there) {
            wrong(m, "offset %lld has lost its marker", (long long)at);
        }
        if (r->key != NO_KEY && !aborted && at < stable) {
            newer[r->key] = at;
        }
    }
    mem_free(newer);
}

static void look_at_time(struct model *m, int64_t start, int64_t end, int64_t ms)
{
    int64_t expected = start, offset, time;
    while (expected < end && !(m->record[expected].there && m->record[expected].time_ms >= ms)) {
        expected++;
    }
    if (plog_find_time(m->fx.s, m->p, ms, &offset, &time, &m->err) ||
        offset != (expected < end ? expected : -1)) {
        wrong(m, "time %lld is found at %lld, not at %lld", (long long)ms, (long long)offset,
              (long long)expected);
    }
}

static void look_at_reads(struct model *m, int64_t start, int64_t end)
{
    for (int64_t at = start; at < end; at += 1 + (end - start) / 8) {
        struct plog_range range;
        if (plog_read(m->fx.s, m->p, at, 300, INT64_MAX, &range, &m->err) || !range.size_bytes ||
            range.first_offset > at || plog_verify(m->fx.s, m->p, &range, &m->err)) {
            wrong(m, "offset %lld cannot be read: %s", (long long)at, m->err.msg);
        }
        look_at_time(m, start, end, m->record[at].time_ms);
    }
}

bool model_check(struct model *m)
{
    struct look *k = MEM_NEW(struct look);
    int64_t start = plog_start_offset(m->p);
    *k = (struct look){.m = m, .next = start, .last_sequence = {-1, -1, -1, -1}};
    m->records_there = m->batches_there = 0;
    for (int64_t at = 0; at < m->end; at++) {
        m->record[at].there = false;
    }
    if (plog_scan(m->fx.s, m->p, start, look_at_batch, k, &m->err) ||
        k->next != plog_stable_offset(m->p)) {
        wrong(m, "the log cannot be read to its end: %s", m->err.msg);
    }
    look_at_missing(k, start);
    look_at_reads(m, start, k->next);
    for (int i = 1; i <= MODEL_PRODUCERS && k->next == m->end; i++) {
        if (last_batch(m, i) >= start && k->last_sequence[i] != next_sequence(m, i) - 1) {
            wrong(m, "the last sequence of producer %d is lost", i);
        }
    }
    mem_free(k);
    return !m->why[0];
}

static void count_file(void *arg, const char *name)
{
    *(int *)arg += strstr(name, ".log") != NULL;
}

int model_files(struct model *m)
{
    struct disk *d = sim_disk_disk(m->fx.sd);
    struct plog_id id = the_id();
    char dir[DISK_PATH_MAX];
    int n = 0;
    log_path_dir(&id, dir);
    d->list(d, dir, count_file, &n);
    return n;
}
