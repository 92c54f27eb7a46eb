/* The index of IDs against a full scan of the log, through random appends, truncation, retention,
 * compaction, repair, crashes and damage to the index files. Argument: the number of seeds. */
#include "clean_model.h"

#include "base/mem.h"
#include "base/random.h"
#include "trace/index.h"
#include "trace/run.h"

#include <stdio.h>
#include <stdlib.h>

enum { IDS = 12, STEPS = 120, OFFSETS_MAX = MODEL_OFFSETS, REPAIR_STEP_BYTES = 1500 };

struct play {
    struct model *m;
    struct index *index;
    struct disk *disk;
    struct arena arena;
    struct plog_segments log;
    struct index_replica replica;
    uint64_t rng;
    struct slice large_value; /* if set, every record has it, uncompressed */
};

static int seeds_n = 40;
static struct {
    size_t by_index, by_scan, repairs, compactions;
} seen;

static uint32_t draw(struct play *p, uint32_t n)
{
    return (uint32_t)(random_next(&p->rng) % n);
}

static void list(struct play *p)
{
    arena_reset(&p->arena);
    p->log = plog_list_segments(p->m->p, &p->arena);
    p->replica = (struct index_replica){.log = &p->log, .digest = p->replica.digest};
}

static void append(struct play *p)
{
    struct model *m = p->m;
    struct wire_batch_builder bb;
    struct bytes out = {0};
    wire_batch_builder_init(&bb, p->large_value.n ? WIRE_CODEC_NONE : (int)draw(p, WIRE_CODECS_N));
    struct slice value = p->large_value.n ? p->large_value : SLICE_LIT("value");
    for (uint32_t n = 1 + draw(p, 6); n > 0; n--) {
        uint8_t key = (uint8_t)draw(p, 20),
                id[2] = {(uint8_t)('a' + draw(p, IDS)), (uint8_t)('a' + draw(p, IDS))};
        struct wire_record_header h[] = {{SLICE_LIT("Correlation-ID"), slice_of(id, 1)},
                                         {SLICE_LIT("ce_id"), slice_of(id + 1, 1)}};
        wire_batch_builder_add(&bb, m->fx.now_ms, slice_of(&key, 1), value, h, draw(p, 3));
    }
    int records_n = bb.records_count;
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    struct store_batch b = {
        .records_n = records_n, .max_timestamp_ms = m->fx.now_ms, .producer_id = -1};
    b.buf = buf_from(out.p, out.n);
    b.bytes = buf_bytes(b.buf);
    m->end = store_append(m->fx.s, m->p, &b, m->epoch, m->fx.now_ms) + records_n;
    buf_unref(b.buf);
    bytes_free(&out);
    wire_batch_builder_free(&bb);
    fx_drain(&m->fx);
}

/* For each offset, one bit for each of its IDs. */
struct marks {
    uint16_t of[OFFSETS_MAX];
    int64_t start, below;
    size_t n;
};

static bool scan_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct marks *marks = arg;
    struct wire_batch b;
    struct bytes plain = {0};
    struct slice records;
    struct wire_record_iter it;
    struct wire_record r;
    assert_int_equal(wire_batch_parse(bytes, &b, NULL), 0);
    assert_int_equal(wire_batch_records(&b, 1 << 20, NULL, &plain, &records, NULL), 0);
    wire_record_iter_init(&it, records, &b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        struct wire_header_iter headers;
        struct wire_record_header h;
        int64_t offset = base_offset + r.offset_delta;
        wire_header_iter_init(&headers, &r);
        while (offset >= marks->start && offset < marks->below && wire_header_next(&headers, &h))
            marks->of[offset] |= (uint16_t)(1 << (h.value.p[0] - 'a'));
    }
    bytes_free(&plain);
    return true;
}

static void mark(void *arg, const struct wire_batch *b, const struct wire_record *r,
                 const struct record_id *id)
{
    struct marks *marks = arg;
    uint16_t bit = (uint16_t)(1 << (id->text.p[0] - 'a'));
    assert_false(marks->of[wire_record_offset(b, r)] & bit);
    marks->of[wire_record_offset(b, r)] |= bit;
    marks->n++;
}

/* Returns the worst outcome. */
static enum index_outcome search_all(struct play *p, struct marks *found)
{
    enum index_outcome worst = INDEX_COMPLETE;
    list(p);
    for (int k = 0; k < IDS; k++) {
        uint8_t id = (uint8_t)('a' + k);
        struct index_search q = {
            .id = slice_of(&id, 1), .below = found->below, .found = mark, .arg = found};
        for (size_t i = 0; i < p->log.n; i++) {
            size_t before = found->n;
            enum index_outcome first = index_look_up(p->index, &p->replica, i, &q);
            size_t between = found->n;
            enum index_outcome second = index_scan(p->index, &p->replica, i, &q);
            worst = first > worst ? first : second > worst ? second : worst;
            seen.by_index += between - before;
            seen.by_scan += found->n - between;
        }
    }
    return worst;
}

static void compare(struct play *p)
{
    struct marks *wanted = MEM_NEW(struct marks), *found = MEM_NEW(struct marks);
    wanted->start = plog_start_offset(p->m->p);
    wanted->below = found->below = plog_stable_offset(p->m->p) - draw(p, 3);
    assert_int_equal(plog_scan(p->m->fx.s, p->m->p, wanted->start, scan_batch, wanted, NULL), 0);
    assert_int_equal(search_all(p, found), INDEX_COMPLETE);
    assert_memory_equal(found->of, wanted->of, sizeof found->of);
    mem_free(wanted);
    mem_free(found);
}

static void extend(struct play *p, uint32_t max_bytes)
{
    list(p);
    index_keep(p->index, &p->replica);
    index_sweep(p->index);
    for (size_t i = 0; i < p->log.n; i++)
        (void)index_extend(p->index, &p->replica, i, max_bytes);
}

static void restart_index(struct play *p)
{
    index_free(p->index);
    p->index = index_new(p->disk, 7);
}

static void crash(struct play *p)
{
    struct model *m = p->m;
    int64_t stable = plog_stable_offset(m->p);
    if (draw(p, 2))
        sim_disk_power_cut(m->fx.sd);
    else
        sim_disk_kill(m->fx.sd);
    assert_true(model_reopen(m, stable));
    fx_drain(&m->fx);
    restart_index(p);
}

static void index_path(const struct play *p, size_t i, char out[DISK_PATH_MAX])
{
    char log[DISK_PATH_MAX];
    plog_segment_path(&p->log.id, &p->log.segment[i], log);
    (void)snprintf(out, DISK_PATH_MAX, "ids%.*sids", (int)strlen(log) - 9, log + 6);
}

static void harm_index(struct play *p)
{
    char path[DISK_PATH_MAX];
    list(p);
    if (!p->log.n)
        return;
    index_path(p, draw(p, (uint32_t)p->log.n), path);
    int64_t size = p->disk->size(p->disk, path);
    uint32_t how = draw(p, 3), at = size > 0 ? draw(p, (uint32_t)size) : 0;
    if (size > 0 && how == 0)
        assert_int_equal(p->disk->remove(p->disk, path), 0);
    else if (size > 0 && how == 1)
        assert_int_equal(p->disk->truncate(p->disk, path, at), 0);
    else if (size > 0)
        assert_true(sim_disk_poke(p->m->fx.sd, path, at, (uint8_t)(1 << draw(p, 8))));
    if (draw(p, 2))
        restart_index(p);
}

static void survey(struct play *p, int64_t offset)
{
    struct model *m = p->m;
    plog_suspect(m->p, offset, offset + 1);
    for (struct survey *v; (v = plog_survey_begin(m->p, REPAIR_STEP_BYTES)); survey_free(v))
        do
            survey_step(v, p->disk);
        while (store_survey_stepped(m->fx.s, v, NULL) == 1);
}

/* Damages a batch, rebuilds the index around it, and repairs it. */
static void damage_and_repair(struct play *p)
{
    struct model *m = p->m;
    struct plog_range r;
    uint8_t copy[1024];
    int64_t start = plog_start_offset(m->p), end = plog_stable_offset(m->p);
    if (start == end)
        return;
    int64_t offset = start + draw(p, (uint32_t)(end - start));
    assert_int_equal(plog_read(m->fx.s, m->p, offset, 1, INT64_MAX, &r, NULL), 0);
    assert_int_equal(p->disk->read(p->disk, r.path, r.position, copy, r.size_bytes), r.size_bytes);
    assert_true(sim_disk_poke(m->fx.sd, r.path, r.position + r.size_bytes - 1, 1));
    extend(p, UINT32_MAX);
    survey(p, offset);
    extend(p, UINT32_MAX);
    struct marks *found = MEM_NEW(struct marks);
    found->below = end;
    assert_int_equal(search_all(p, found), INDEX_DAMAGED);
    mem_free(found);
    struct repair_plan plan = {.may_overwrite = draw(p, 2),
                               .room_bytes = UINT64_MAX,
                               .step_bytes = REPAIR_STEP_BYTES,
                               .cleaned = plog_cleaned_offset(m->p),
                               .purged = plog_purged_offset(m->p)};
    m->fx.now_ms += 2000; /* closes the segment */
    fx_tick(&m->fx);
    fx_drain(&m->fx);
    struct repair *repair = plog_repair_begin(m->p, offset, &end);
    assert_non_null(repair);
    repair_add(repair, slice_of(copy, r.size_bytes));
    int code;
    for (int i = 0;
         (code = store_repair_plan(m->fx.s, repair, &plan, NULL)) == ERR_UNAVAILABLE && i < 3; i++)
        fx_drain(&m->fx);
    assert_int_equal(code, 0);
    enum repair_outcome outcome = REPAIR_GOES_ON;
    while (outcome == REPAIR_GOES_ON) {
        repair_step(repair, p->disk);
        outcome = store_repair_stepped(m->fx.s, repair, &m->fx.ops, NULL);
    }
    assert_int_equal(outcome, REPAIR_DONE);
    repair_free(repair);
    fx_drain(&m->fx);
    seen.repairs++;
}

static void act(struct play *p)
{
    struct model *m = p->m;
    uint32_t what = draw(p, 40);
    int64_t start = plog_start_offset(m->p), watermark = plog_high_watermark(m->p);
    watermark = watermark > start ? watermark : start;
    if (what < 18) {
        append(p);
    } else if (what < 28) {
        extend(p, 1 + draw(p, 600));
    } else if (what < 30) {
        model_truncate(m, watermark + draw(p, (uint32_t)(m->end - watermark + 1)));
    } else if (what < 31) {
        model_replicated(m);
        assert_int_equal(plog_delete_before(m->fx.s, m->p,
                                            start + draw(p, (uint32_t)(m->end - start) / 2 + 1),
                                            NULL),
                         0);
        fx_tick(&m->fx);
    } else if (what < 33) {
        model_replicated(m);
        seen.compactions += (size_t)model_compact(m);
    } else if (what < 35) {
        crash(p);
    } else if (what < 39) {
        harm_index(p);
    } else {
        damage_and_repair(p);
    }
    fx_drain(&m->fx);
}

static void count_name(void *arg, const char *name)
{
    (void)name;
    ++*(size_t *)arg;
}

static void play_seed(uint64_t seed)
{
    struct play p = {.m = model_new(seed), .rng = seed};
    char path[DISK_PATH_MAX];
    size_t files = 0;
    p.disk = sim_disk_disk(p.m->fx.sd);
    p.index = index_new(p.disk, 7);
    arena_init(&p.arena, 0);
    for (int i = 0; i < STEPS; i++) {
        act(&p);
        if (draw(&p, 4) == 0)
            compare(&p);
    }
    append(&p);
    for (int i = 0; i < 3; i++) { /* a search finds the damaged runs, and steps rebuild them */
        compare(&p);
        extend(&p, UINT32_MAX);
    }
    size_t scanned = seen.by_scan;
    compare(&p);
    assert_int_equal(seen.by_scan, scanned);
    index_path(&p, 0, path);
    *strrchr(path, '/') = 0;
    (void)p.disk->list(p.disk, path, count_name, &files);
    assert_true(files <= p.log.n);
    p.replica.digest++; /* the contract names other IDs */
    assert_int_equal(index_backlog_bytes(p.index, &p.replica, 0),
                     p.log.segment[0].to - p.log.segment[0].from);
    index_free(p.index);
    arena_free(&p.arena);
    model_free(p.m);
}

static void test_agrees_with_a_full_scan(void **state)
{
    (void)state;
    for (int seed = 1; seed <= seeds_n; seed++)
        play_seed((uint64_t)seed);
    assert_true(seen.by_index > 1000 && seen.by_scan > 1000);
    assert_true(seen.repairs > 10 && seen.compactions > 10);
}

/* The batches have headers, so the entries show which of them were read. */
static size_t entries_with_range(int64_t from, int64_t less_than_end)
{
    struct play p = {.m = model_new(1), .rng = 1};
    size_t entries = 0;
    p.index = index_new(sim_disk_disk(p.m->fx.sd), 7);
    for (int i = 0; i < 3; i++)
        append(&p);
    list(&p);
    p.replica.headerless_from = from;
    p.replica.headerless_to = p.m->end - less_than_end;
    for (size_t i = 0; i < p.log.n; i++) {
        entries += index_extend(p.index, &p.replica, i, UINT32_MAX).entries;
        assert_int_equal(index_backlog_bytes(p.index, &p.replica, i), 0);
    }
    index_free(p.index);
    arena_free(&p.arena);
    model_free(p.m);
    return entries;
}

static void test_only_batches_within_the_headerless_range_are_skipped(void **state)
{
    (void)state;
    assert_int_equal(entries_with_range(0, 0), 0);
    assert_in_range(entries_with_range(1, 0), 1, entries_with_range(1, 1) - 1);
}

/* Indexes three large batches, of which one has a damaged byte at this position. */
static bool indexes_large_batches(int damaged_batch, uint32_t damaged_at, int64_t less_than_end)
{
    static const uint8_t value[20000];
    struct play p = {.m = model_new(1), .rng = 1, .large_value = {value, sizeof value}};
    struct plog_range r;
    int64_t offset[3];
    p.m->settings.segment_bytes = 1 << 20;
    p.m->fx.config.group_max_bytes = 256 << 10;
    p.m->fx.config.journal_file_bytes = 1 << 20;
    p.m->fx.config.journal_total_bytes = 4 << 20;
    assert_true(model_reopen(p.m, 0));
    fx_drain(&p.m->fx);
    p.index = index_new(sim_disk_disk(p.m->fx.sd), 7);
    for (int i = 0; i < 3; i++) {
        offset[i] = p.m->end;
        append(&p);
    }
    assert_int_equal(plog_read(p.m->fx.s, p.m->p, offset[damaged_batch], 1, INT64_MAX, &r, NULL),
                     0);
    assert_true(sim_disk_poke(p.m->fx.sd, r.path, r.position + damaged_at, 1));
    list(&p);
    assert_int_equal(p.log.n, 1);
    p.replica.headerless_to = p.m->end - less_than_end;
    bool failed = index_extend(p.index, &p.replica, 0, UINT32_MAX).failed;
    uint32_t left_bytes = failed ? p.log.segment[0].to - (uint32_t)r.position : 0;
    assert_int_equal(index_backlog_bytes(p.index, &p.replica, 0), left_bytes);
    index_free(p.index);
    arena_free(&p.arena);
    model_free(p.m);
    return !failed;
}

static void test_only_the_headers_of_large_headerless_batches_are_read(void **state)
{
    enum { IN_LENGTH = 11, IN_RECORDS = 1000 };
    (void)state;
    for (int i = 0; i < 3; i++) {
        assert_true(indexes_large_batches(i, IN_RECORDS, 0));
        assert_false(indexes_large_batches(i, IN_LENGTH, 0));
    }
    assert_false(indexes_large_batches(2, IN_RECORDS, 1));
}

/* Also at the largest positions, large runs take less than 8 bytes for an entry. */
static void test_runs_of_any_size(void **state)
{
    static const uint32_t sizes[] = {0, 1, 256, 257, 2048, 2049, 4000, 70000, 300000};
    struct sim_disk *sd = sim_disk_new(1);
    struct disk *d = sim_disk_disk(sd);
    struct entries e = {0}, got = {0};
    struct bytes bytes = {0};
    uint64_t rng = 1;
    (void)state;
    for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
        struct run run = {.from = 100, .to = INT32_MAX}, read;
        e.n = 0;
        for (uint32_t i = 0; i < sizes[k]; i++)
            entries_add(&e,
                        i == 0   ? 0
                        : i == 1 ? UINT32_MAX
                                 : (uint32_t)random_next(&rng),
                        100 + i * 7000);
        entries_sort(&e);
        run_encode(&run, 5, &e, &bytes);
        assert_true(sizes[k] < 4000 || bytes.n < 8 * (size_t)sizes[k]);
        assert_int_equal(d->write(d, "run", 0, bytes.p, bytes.n), 0);
        assert_false(run_read_header(d, "run", 0, 6, &read));
        assert_true(run_read_header(d, "run", 0, 5, &read));
        assert_true(run_read_all(d, "run", &read, &bytes, &got));
        assert_int_equal(got.n, sizes[k]);
        for (size_t i = 0; i < e.n; i++)
            assert_true(got.item[i] == e.item[i] && (i == 0 || e.item[i - 1] < e.item[i]));
        for (size_t i = 0; i < e.n; i += e.n / 50 + 1) {
            assert_true(run_find(d, "run", &read, (uint32_t)(e.item[i] >> 32), &bytes, &got));
            assert_true(got.item[0] == e.item[i] || got.item[got.n - 1] == e.item[i]);
        }
    }
    mem_free(e.item);
    mem_free(got.item);
    bytes_free(&bytes);
    sim_disk_free(sd);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_agrees_with_a_full_scan),
        cmocka_unit_test(test_only_batches_within_the_headerless_range_are_skipped),
        cmocka_unit_test(test_only_the_headers_of_large_headerless_batches_are_read),
        cmocka_unit_test(test_runs_of_any_size)};
    if (argc > 1)
        seeds_n = (int)strtol(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
