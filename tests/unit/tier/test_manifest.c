/* Random histories of a manifest, compared with a plain list of its objects. */
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"
#include "tier/adopt.h"
#include "tier/manifest.h"
#include "tier/object.h"
#include "tier/stale.h"
#include "wire/batch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { SEEDS = 12, STEPS = 60, OBJECTS_MAX = 8 * STEPS, BATCHES = 3 };

struct model {
    uint64_t rng;
    struct tier_source source;
    struct map files; /* name -> struct buf */
    struct partition_tier row;
    struct tier_entry object[OBJECTS_MAX];
    size_t objects_n;
    struct tier_gap gap;
    uint32_t page_entries;
    bool has_orphans, pages_fail;
};

static int64_t below(struct model *m, int64_t n)
{
    return (int64_t)(random_next(&m->rng) % (uint64_t)n);
}

static struct slice name_of(const struct tier_entry *e, char name[TIER_NAME_MAX])
{
    tier_name("", e, false, name);
    return slice_str(name);
}

static enum tier_result get(void *arg, const struct tier_entry *e, struct slice *out)
{
    struct model *m = arg;
    char name[TIER_NAME_MAX];
    const struct buf *file = map_get(&m->files, name_of(e, name));
    if (m->pages_fail && e->level >= TIER_LEVEL_PAGE && e->level < TIER_LEVEL_ROOT)
        return TIER_FAILED;
    assert_non_null(file);
    assert_int_equal(e->position + e->block_bytes, file->n);
    *out = slice_from(buf_bytes(file), e->position);
    assert_true(tier_block_is_valid(*out, e->level));
    return TIER_FOUND;
}

static struct model *model_new(uint64_t seed, uint32_t page_entries)
{
    struct model *m = MEM_NEW(struct model);
    m->rng = seed;
    m->source = (struct tier_source){get, m};
    m->page_entries = page_entries;
    map_init(&m->files, 0);
    return m;
}

static void model_free(struct model *m)
{
    for (struct map_iter it = {0}; map_next(&m->files, &it);)
        buf_unref(it.value);
    map_free(&m->files);
    mem_free(m);
}

static void store(struct model *m, const struct tier_entry *e, struct buf *body)
{
    char name[TIER_NAME_MAX];
    buf_unref(map_put(&m->files, name_of(e, name), buf_ref(body)));
}

/* Each batch is a piece with two offsets, and has its first offset as its time. */
static struct tier_entry object_new(struct model *m, int64_t first)
{
    struct tier_writer w;
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    tier_writer_init(&w, first, sizeof batch, sizeof batch);
    for (int64_t at = first; at < first + 2 * BATCHES; at += 2) {
        wire_batch_put_empty(batch, at, at + 1, 0);
        tier_writer_add(&w, slice_of(batch, sizeof batch), at);
    }
    struct tier_entry e = tier_writer_finish(&w, 0, 0);
    store(m, &e, w.body);
    tier_writer_free(&w);
    assert_true(m->objects_n < OBJECTS_MAX);
    return m->object[m->objects_n++] = e;
}

static void commit(struct model *m, struct tier_manifest *next)
{
    char name[TIER_NAME_MAX];
    assert_int_equal(next->row.version, m->row.version + 1);
    assert_true(next->row.start >= m->row.start && next->row.end >= m->row.end);
    assert_true(next->row.start <= next->row.end);
    for (size_t i = 0; i < next->files_n; i++)
        store(m, &next->file[i].entry, next->file[i].body);
    for (size_t i = 0; i < next->dropped_n; i++)
        buf_unref(map_remove(&m->files, name_of(&next->dropped[i], name)));
    m->has_orphans |= next->leaves_orphans;
    m->row = next->row;
    tier_manifest_free(next);
}

static struct tier_change plain_change(const struct model *m)
{
    return (struct tier_change){.page_entries = m->page_entries,
                                .retention = {.expired_ms = INT64_MIN, .keep_bytes = -1}};
}

static void change(struct model *m, struct tier_change c, size_t objects_n)
{
    struct tier_manifest next;
    c.object = &m->object[m->objects_n];
    for (c.objects_n = 0; c.objects_n < objects_n; c.objects_n++)
        object_new(m, m->row.end + 2 * BATCHES * (int64_t)c.objects_n);
    enum tier_result result = tier_manifest_next(&m->source, &m->row, &c, &next);
    assert_true(result == TIER_FOUND || (result == TIER_NONE && objects_n == 0));
    if (result == TIER_FOUND)
        commit(m, &next);
}

/* Deletes what the manifest does not need. Returns the number of such files. */
static size_t sweep(struct model *m)
{
    struct map kept;
    struct tier_entry name;
    size_t n = 0;
    map_init(&kept, 0);
    for (struct map_iter it = {0}; map_next(&m->files, &it);) {
        assert_true(tier_name_parse(it.key, &name));
        if (tier_needs(&m->source, &m->row, &name) == TIER_FOUND)
            map_put(&kept, it.key, buf_ref(it.value));
        else
            n++;
    }
    for (struct map_iter it = {0}; map_next(&m->files, &it);)
        buf_unref(it.value);
    map_free(&m->files);
    m->files = kept;
    m->has_orphans = false;
    return n;
}

static void check_offset(struct model *m, int64_t offset)
{
    struct tier_place place;
    struct tier_query query = {.offset = offset, .least_ms = INT64_MIN};
    assert_int_equal(tier_find(&m->source, &m->row, query, &place), TIER_FOUND);
    assert_int_equal(place.is_gap, m->gap.first <= offset && offset < m->gap.end);
    assert_true(place.entry.first <= offset && offset < place.entry.end);
    if (!place.is_gap)
        assert_true(offset - place.entry.newest_ms <= 1 && place.entry.level == TIER_LEVEL_PIECE);
}

/* The first piece that has this time or a later one, and an offset that can be read. */
static void check_time(struct model *m, int64_t ms)
{
    struct tier_place place;
    int64_t expected = INT64_MAX;
    for (size_t i = 0; i < m->objects_n; i++)
        for (int64_t at = m->object[i].first; at < m->object[i].end; at++) {
            int64_t piece = at - (at - m->object[i].first) % 2;
            if (piece >= ms && at >= m->row.start && (at < m->gap.first || at >= m->gap.end))
                expected = min_i64(expected, piece);
        }
    enum tier_result result =
        tier_find(&m->source, &m->row, (struct tier_query){.least_ms = ms}, &place);
    assert_int_equal(result, expected == INT64_MAX ? TIER_NONE : TIER_FOUND);
    if (result == TIER_FOUND)
        assert_int_equal(place.entry.first, expected);
}

static void step(struct model *m)
{
    struct tier_change c = plain_change(m);
    struct tier_manifest next;
    int64_t span = m->row.end - m->row.start + 1, kind = below(m, 16), start = m->row.start;
    if (kind == 0) {
        tier_manifest_raise_start(&m->row, start + below(m, span + 3), 0, &next);
        commit(m, &next);
        m->has_orphans = true;
        return;
    }
    if (kind == 1 && m->gap.end <= start && span > 1) {
        c.skip.first = start + below(m, span - 1);
        c.skip.end = min_i64(c.skip.first + 1 + below(m, 20), m->row.end);
        m->gap = c.skip;
    } else if (kind == 2) {
        c.retention.expired_ms = start + below(m, span / 2 + 1);
        c.retention.expirable = start + below(m, span);
    } else if (kind == 3) {
        c.retention.keep_bytes = m->row.size_bytes - below(m, m->row.size_bytes / 2 + 1);
    }
    change(m, c, (size_t)below(m, 8));
    assert_false(tier_retention_is_due(&m->row, &c.retention));
    if (kind == 2)
        assert_true(m->row.start <=
                    max_i64(start, min_i64(c.retention.expirable, c.retention.expired_ms + 1)));
    else if (kind == 3 && !m->has_orphans)
        assert_true(m->row.size_bytes >= c.retention.keep_bytes);
    else if (kind != 3)
        assert_int_equal(m->row.start, start);
}

static void test_random_histories(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct model *m = model_new(seed, 2 + (uint32_t)seed % 4);
        for (int i = 0; i < STEPS; i++) {
            step(m);
            if (i % 6 == 0) {
                bool had_orphans = m->has_orphans;
                assert_true(sweep(m) == 0 || had_orphans);
                for (int64_t offset = m->row.start; offset < m->row.end; offset++)
                    check_offset(m, offset);
            }
            check_time(m, below(m, m->row.end + 2));
        }
        model_free(m);
    }
}

static void test_the_root_stays_small(void **state)
{
    struct model *m = model_new(1, 4);
    (void)state;
    while (m->objects_n < OBJECTS_MAX)
        change(m, plain_change(m), 1);
    assert_int_equal(m->row.objects, OBJECTS_MAX);
    assert_true(m->row.root.size_bytes < 20 * TIER_ENTRY_BYTES);
    assert_int_equal(sweep(m), 0);
    model_free(m);
}

static void test_an_unreadable_page_does_not_stop_uploads(void **state)
{
    struct model *m = model_new(1, 4);
    struct tier_change c = plain_change(m);
    (void)state;
    change(m, c, 7);
    m->pages_fail = true;
    c.start = m->object[1].first + 1;
    change(m, c, 1);
    assert_int_equal(m->row.end, m->object[7].end);
    m->pages_fail = false;
    for (int64_t offset = m->row.start; offset < m->row.end; offset++)
        check_offset(m, offset);
    model_free(m);
}

static void test_an_outdated_row_adopts_a_newer_root(void **state)
{
    struct model *m = model_new(1, 2);
    struct tier_change c = plain_change(m);
    struct tier_place place;
    (void)state;
    change(m, c, 2);
    struct partition_tier old = m->row;
    change(m, c, 7);
    struct tier_entry newer = tier_entry_of_row(&m->row);
    m->row = old;
    c.leader_epoch = 1;
    c.adopted = &newer;
    c.attach_end = m->object[5].first + 2; /* inside an object and a page */
    change(m, c, 0);
    assert_int_equal(m->row.end, c.attach_end);
    c = plain_change(m);
    c.leader_epoch = 1;
    change(m, c, 1);
    assert_true(sweep(m) > 0);
    for (int64_t offset = 0; offset < m->row.end; offset++)
        check_offset(m, offset);
    struct tier_query last = {.offset = m->row.end - 1, .least_ms = INT64_MIN};
    assert_int_equal(tier_find(&m->source, &m->row, last, &place), TIER_FOUND);
    assert_true(tier_name_eq(&place.object, &m->object[m->objects_n - 1]));

    m->gap = (struct tier_gap){m->row.end, m->row.end + 10}; /* no root has these */
    c.attach_end = m->gap.end;
    change(m, c, 0);
    change(m, plain_change(m), 1);
    for (int64_t offset = 0; offset < m->row.end; offset++)
        check_offset(m, offset);
    model_free(m);
}

static void test_an_offset_without_an_entry_is_not_skipped(void **state)
{
    struct model *m = model_new(1, 4);
    struct tier_place place;
    (void)state;
    change(m, plain_change(m), 1);
    struct tier_query query = {.offset = m->row.end, .least_ms = INT64_MIN};
    m->row.end += 6;
    change(m, plain_change(m), 1);
    assert_int_equal(tier_find(&m->source, &m->row, query, &place), TIER_FAILED);
    model_free(m);
}

static void test_a_row_is_made_from_its_root(void **state)
{
    (void)state;
    struct model *m = model_new(1, 2);
    struct partition_tier row;
    struct slice bytes;
    change(m, plain_change(m), 1);
    struct partition_tier old = m->row;
    struct tier_change later = plain_change(m);
    later.leader_epoch = 3;
    later.start = 2 * BATCHES;
    change(m, later, 6);
    struct tier_entry root = tier_entry_of_row(&m->row), former = tier_entry_of_row(&old);
    assert_true(tier_root_is_newer(&root, &former) && !tier_root_is_newer(&former, &root));
    assert_int_equal(get(m, &root, &bytes), TIER_FOUND);

    assert_true(tier_adopt(&old, &root, bytes, &row));
    assert_true(row.version > m->row.version && row.last_epoch == -1);
    assert_true(row.start == m->row.start && row.end == m->row.end);
    assert_true(row.size_bytes == m->row.size_bytes && row.objects == m->row.objects);
    assert_true(row.newest_ms == m->row.newest_ms && row.oldest_ms == m->row.oldest_ms);
    assert_true(row.oldest_end == m->row.oldest_end && row.oldest_bytes == m->row.oldest_bytes);
    m->row = row;
    for (int64_t offset = row.start; offset < row.end; offset++)
        check_offset(m, offset);

    assert_false(tier_adopt(&old, &root, slice_of(bytes.p, bytes.n - 1), &row));
    old.start = old.end = m->row.end - 1;
    assert_true(tier_adopt(&old, &root, bytes, &row) && row.start == old.start);
    old.end = m->row.end + 1;
    assert_false(tier_adopt(&old, &root, bytes, &row));
    model_free(m);
}

/* Replaces each stale object by one of the pass's version. Returns their number. */
static size_t replace_stale(struct model *m, const struct partition_erasures *erasures)
{
    static struct tier_replacement replacement[OBJECTS_MAX];
    struct tier_pass pass = {.sequence = erasures->sequence};
    struct tier_change c = plain_change(m);
    struct tier_stale stale;
    for (c.replacement = replacement;
         tier_find_stale(&m->source, &m->row, erasures, &pass, &stale) == TIER_FOUND;
         pass.next = stale.entry.end) {
        char name[TIER_NAME_MAX];
        struct tier_entry with = stale.entry;
        with.version = (uint64_t)pass.sequence;
        with.has_excess = false;
        store(m, &with, map_get(&m->files, name_of(&stale.entry, name)));
        replacement[c.replacements_n++] = (struct tier_replacement){stale.entry, with};
    }
    change(m, c, 0);
    return c.replacements_n;
}

static void test_erasures_replace_only_stale_objects(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct model *m = model_new(seed, 2 + (uint32_t)(seed % 3));
        for (int64_t sequence = 1; sequence < STEPS / 2; sequence++) {
            change(m, plain_change(m), 1 + (size_t)below(m, 7));
            struct erased_range r = {.first = below(m, m->row.end), .sequence = sequence};
            r.last = min_i64(r.first + below(m, 20), m->row.end - 1);
            struct partition_erasures erasures = {sequence, &r, 1, &r.last, {0}};
            assert_int_equal(replace_stale(m, &erasures),
                             r.last / (2 * BATCHES) - r.first / (2 * BATCHES) + 1);
            assert_int_equal(replace_stale(m, &erasures), 0);
            assert_int_equal(sweep(m), 0);
            m->row.erased = below(m, 2) ? sequence : 0; /* as after an adoption */
        }
        assert_int_equal(m->row.objects, m->objects_n);
        assert_true(m->row.root.size_bytes < 24 * TIER_ENTRY_BYTES);
        for (int64_t offset = 0; offset < m->row.end; offset++) {
            struct tier_place place;
            struct tier_query query = {.offset = offset, .least_ms = INT64_MIN};
            assert_int_equal(tier_find(&m->source, &m->row, query, &place), TIER_FOUND);
        }
        model_free(m);
    }
}

/* A standby's cut leaves records in an object that no reader reaches. */
static void test_an_object_that_was_cut_is_stale(void **state)
{
    struct model *m = model_new(1, 2);
    struct tier_change cut = plain_change(m);
    struct tier_manifest next;
    (void)state;
    change(m, plain_change(m), 9);
    cut.attach_end = m->object[4].first + 2;
    assert_int_equal(tier_manifest_next(&m->source, &m->row, &cut, &next), TIER_FOUND);
    m->row.end = next.row.end;
    commit(m, &next);
    change(m, plain_change(m), 9);
    assert_int_equal(replace_stale(m, &(struct partition_erasures){.sequence = 1}), 1);
    assert_int_equal(replace_stale(m, &(struct partition_erasures){.sequence = 2}), 0);
    model_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_random_histories),
        cmocka_unit_test(test_erasures_replace_only_stale_objects),
        cmocka_unit_test(test_an_object_that_was_cut_is_stale),
        cmocka_unit_test(test_the_root_stays_small),
        cmocka_unit_test(test_an_unreadable_page_does_not_stop_uploads),
        cmocka_unit_test(test_an_outdated_row_adopts_a_newer_root),
        cmocka_unit_test(test_a_row_is_made_from_its_root),
        cmocka_unit_test(test_an_offset_without_an_entry_is_not_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
