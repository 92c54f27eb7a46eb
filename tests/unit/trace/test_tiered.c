/* Searches of the tier against a model: a record is found once, or a gap says that it may be
 * missing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "events/record_ids.h"
#include "policy/access/caller.h"
#include "tier/ids.h"
#include "tier/manifest.h"
#include "trace/tiered.h"

#include <stdlib.h>

enum { OBJECTS = 40, PER_OBJECT = 6, RECORDS = OBJECTS * PER_OBJECT, KEY = 7, ROUNDS_MAX = 10000 };
enum { ATTRIBUTES_LOW_AT = 22 }; /* in a batch */

/* One partition, with a record in each batch. */
struct world {
    uint64_t random;
    struct view_topic topic;
    struct plog_id id;
    struct partition_tier row;
    struct map files;  /* name -> struct buf */
    struct map blocks; /* digest -> struct buf: those that were downloaded */
    int64_t time_ms[RECORDS];
    int64_t marker_ms[RECORDS]; /* not 0: the batch is a transaction marker with this time */
    bool has_id[RECORDS], is_gone[RECORDS];
    struct tier_entry object[OBJECTS];
    uint64_t rules_error; /* added to the rules of new objects */
    bool is_slow;
    size_t pieces_read;
};

static uint32_t draw(struct world *w, uint32_t n)
{
    w->random = hash_bytes(SLICE_LIT(""), w->random);
    return (uint32_t)(w->random % n);
}

static void file_put(struct world *w, const struct tier_entry *entry, struct buf *body)
{
    char name[TIER_NAME_MAX];
    tier_name("", entry, false, name);
    buf_unref(map_remove(&w->files, slice_str(name)));
    if (body)
        map_put(&w->files, slice_str(name), buf_ref(body));
}

static enum tier_result block_get(void *arg, const struct plog_id *id,
                                  const struct tier_entry *entry, const struct tier_entry *object,
                                  struct buf **out)
{
    struct world *w = arg;
    struct slice digest = slice_of(entry->digest, sizeof entry->digest);
    char name[TIER_NAME_MAX];
    (void)id;
    tier_name("", object, false, name);
    const struct buf *file = map_get(&w->files, slice_str(name));
    *out = map_get(&w->blocks, digest);
    if (!file)
        return TIER_FAILED;
    if (!*out && w->is_slow && draw(w, 3) > 0)
        return TIER_WAIT;
    if (!*out) {
        *out = buf_from(file->data + entry->position, entry->block_bytes);
        map_put(&w->blocks, digest, *out);
    }
    w->pieces_read += entry->level == TIER_LEVEL_PIECE && entry->end > 0;
    return TIER_FOUND;
}

static bool row_get(void *arg, const struct plog_id *id, struct partition_tier *out)
{
    (void)id;
    *out = ((const struct world *)arg)->row;
    return true;
}

static enum tier_result source_get(void *arg, const struct tier_entry *entry, struct slice *out)
{
    char name[TIER_NAME_MAX];
    tier_name("", entry, false, name);
    const struct buf *file = map_get(&((struct world *)arg)->files, slice_str(name));
    assert_non_null(file);
    *out = slice_of(file->data + entry->position, entry->block_bytes);
    return TIER_FOUND;
}

static void commit(struct world *w, struct tier_change change)
{
    struct tier_manifest m;
    change.page_entries = 3;
    change.retention = (struct tier_retention){.expired_ms = INT64_MIN, .keep_bytes = -1};
    if (tier_manifest_next(&(struct tier_source){source_get, w}, &w->row, &change, &m) !=
        TIER_FOUND)
        return;
    for (size_t i = 0; i < m.files_n; i++)
        file_put(w, &m.file[i].entry, m.file[i].body);
    for (size_t i = 0; i < m.dropped_n; i++)
        file_put(w, &m.dropped[i], NULL);
    w->row = m.row;
    tier_manifest_free(&m);
}

static void record_add(struct world *w, int64_t offset, struct tier_writer *out,
                       struct tier_ids *ids)
{
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    struct wire_record_header h = {SLICE_LIT("correlation-id"),
                                   slice_str(w->has_id[offset] ? "wanted" : "other")};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, w->time_ms[offset], SLICE_NULL, SLICE_LIT("v"), &h, 1);
    assert_int_equal(wire_batch_builder_finish(&builder, &batch, NULL), 0);
    wire_batch_set_base_offset(batch.p, offset);
    wire_batch_set_leader_epoch(batch.p, 0);
    if (!w->rules_error) /* other rules find other IDs */
        tier_ids_add(ids, record_ids_hash(h.value, KEY), (uint32_t)out->body->n);
    if (w->marker_ms[offset])
        batch.p[ATTRIBUTES_LOW_AT] |= WIRE_BATCH_CONTROL;
    tier_writer_add(out, bytes_slice(&batch), max_i64(w->time_ms[offset], w->marker_ms[offset]));
    wire_batch_builder_free(&builder);
    bytes_free(&batch);
}

static void object_add(struct world *w, int64_t number)
{
    struct tier_writer out;
    struct tier_ids ids = {
        .head = {.key = KEY, .rules = record_ids_digest(NULL, &w->topic) + w->rules_error}};
    int64_t oldest_ms = INT64_MAX;
    tier_writer_init(&out, number * PER_OBJECT, 200, 1000);
    for (int64_t offset = number * PER_OBJECT; offset < (number + 1) * PER_OBJECT; offset++) {
        record_add(w, offset, &out, &ids);
        oldest_ms = min_i64(oldest_ms, w->time_ms[offset]);
    }
    tier_ids_write(&ids, &out);
    w->object[number] = tier_writer_finish(&out, 0, 0);
    w->object[number].oldest_ms = oldest_ms;
    file_put(w, &w->object[number], out.body);
    commit(w, (struct tier_change){.object = &w->object[number], .objects_n = 1});
    tier_ids_free(&ids);
    tier_writer_free(&out);
}

/* With is_irregular, some times are out of order, some indexes outdated and some offsets gone.
 * Each object ends with a marker that is later than all records. */
static struct world *world_new(uint64_t seed, bool is_irregular)
{
    struct world *w = MEM_NEW(struct world);
    w->random = seed;
    w->topic.name = SLICE_LIT("t");
    map_init(&w->files, 0);
    map_init(&w->blocks, 0);
    for (int i = 0; i < RECORDS; i++) {
        w->time_ms[i] = 1000 + (is_irregular && draw(w, 30) == 0 ? draw(w, RECORDS) : (uint32_t)i);
        w->marker_ms[i] = i % PER_OBJECT == PER_OBJECT - 1 ? 5000 + i : 0;
        w->has_id[i] = draw(w, 4) == 0 && !w->marker_ms[i];
    }
    for (int i = 0; i < OBJECTS; i++) {
        w->rules_error = is_irregular && draw(w, 4) == 0;
        object_add(w, i);
    }
    for (int i = 0; is_irregular && i < 3; i++) {
        int64_t first = i ? draw(w, RECORDS - 20) : 0, end = first + 1 + draw(w, 19);
        commit(w,
               i ? (struct tier_change){.skip = {first, end}} : (struct tier_change){.start = end});
        memset(w->is_gone + first, true, (size_t)(end - first));
    }
    return w;
}

static void bufs_free(struct map *m)
{
    for (struct map_iter it = {0}; map_next(m, &it);)
        buf_unref(it.value);
    map_free(m);
}

static void world_free(struct world *w)
{
    bufs_free(&w->files);
    bufs_free(&w->blocks);
    mem_free(w);
}

static bool is_never_late(void *arg)
{
    (void)arg;
    return false;
}

/* A commit in its second round deletes the root. */
static void search(struct world *w, struct timeline *t, int64_t below, uint64_t max_bytes)
{
    struct tiered *s = tiered_new(
        &(struct tiered_query){.id = SLICE_LIT("wanted"), .timeline = t, .max_bytes = max_bytes});
    int round = 0;
    t->limit = RECORDS;
    tiered_add(s, &w->topic, &w->id, below);
    while (tiered_fetch(s, &(struct tiered_host){row_get, block_get, w}) != TIERED_DONE) {
        tiered_examine(s, is_never_late, NULL);
        assert_true(++round < ROUNDS_MAX);
        if (round == 2 && w->is_gone[0])
            commit(w, (struct tier_change){.skip = {w->row.start - 1, w->row.start}});
    }
    tiered_end(s, false);
}

/* Each offset is found as the model says. Those older than sure_ms may be missing. */
static void check(const struct world *w, const struct timeline *t, int64_t below, int64_t sure_ms)
{
    int found[RECORDS] = {0};
    for (size_t i = 0; i < t->n; i++)
        found[t->item[i]->offset]++;
    for (int i = 0; i < RECORDS; i++) {
        bool is_wanted = w->has_id[i] && !w->is_gone[i] && i < below &&
                         w->time_ms[i] >= t->since_ms &&
                         (!t->until_ms || w->time_ms[i] < t->until_ms);
        if (found[i] || w->time_ms[i] >= sure_ms)
            assert_int_equal(found[i], is_wanted);
    }
    assert_int_equal(t->count[TIMELINE_RECORD], t->n);
}

static int64_t limit_until_ms(struct timeline *t)
{
    const char *at = strstr(bytes_cstr(&t->gaps), "\"until_ms\":");
    assert_true(t->gaps.n == 0 || (at && strstr(bytes_cstr(&t->gaps), "tier-limit")));
    return at ? strtoll(strchr(at, ':') + 1, NULL, 10) : 0;
}

static void test_each_record_is_found_once(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct world *w = world_new(seed, true);
        struct timeline t = {.since_ms = draw(w, 2) ? 1000 + draw(w, 150) : 0};
        int64_t below = RECORDS - draw(w, 30);
        bool is_limited = seed % 3 == 0;
        t.until_ms = draw(w, 2) ? 1100 + draw(w, 150) : 0;
        w->is_slow = true;
        search(w, &t, below, is_limited ? 1 + draw(w, 20000) : UINT64_MAX);
        assert_true(is_limited || t.gaps.n == 0);
        check(w, &t, below, limit_until_ms(&t));
        timeline_clear(&t);
        world_free(w);
    }
}

static void test_a_limited_search_can_be_continued(void **state)
{
    struct world *w = world_new(1, false);
    struct timeline t = {0};
    int searches = 0;
    (void)state;
    do {
        search(w, &t, RECORDS, 3000);
        int64_t until_ms = limit_until_ms(&t);
        check(w, &t, RECORDS, until_ms);
        assert_true(!t.until_ms || until_ms < t.until_ms);
        t.until_ms = until_ms;
        timeline_clear(&t);
        searches++;
    } while (t.until_ms);
    assert_true(searches > 2);
    world_free(w);
}

static void test_only_pieces_with_the_id_are_read(void **state)
{
    struct world *w = world_new(2, false);
    struct timeline t = {0};
    size_t pieces = 0;
    (void)state;
    for (int i = 0; i < RECORDS; i += 2) /* a piece has two batches */
        pieces += w->has_id[i] || w->has_id[i + 1];
    search(w, &t, RECORDS, UINT64_MAX);
    assert_int_equal(w->pieces_read, pieces);
    timeline_clear(&t);
    world_free(w);
}

static void test_a_lost_object_is_a_gap_only_within_the_times(void **state)
{
    struct world *w = world_new(3, false);
    struct timeline all = {0}, earlier = {.until_ms = 1000 + 20 * PER_OBJECT},
                    later = {.since_ms = earlier.until_ms + PER_OBJECT};
    (void)state;
    file_put(w, &w->object[20], NULL);
    memset(w->is_gone + w->object[20].first, true, PER_OBJECT);
    struct timeline *each[] = {&all, &earlier, &later};
    for (size_t i = 0; i < 3; i++) {
        search(w, each[i], RECORDS, UINT64_MAX);
        check(w, each[i], RECORDS, 0);
        assert_int_equal(strstr(bytes_cstr(&each[i]->gaps), "tier-store") != NULL, i == 0);
        timeline_clear(each[i]);
    }
    search(w, &all, RECORDS + 1, UINT64_MAX); /* the row is outdated */
    assert_non_null(strstr(bytes_cstr(&all.gaps), "tier-store"));
    timeline_clear(&all);
    world_free(w);
}

static void test_a_time_before_1970_is_shown(void **state)
{
    struct timeline t = {.limit = 1};
    struct json_writer w;
    (void)state;
    struct timeline_item *item =
        timeline_add(&t, TIMELINE_RECORD, -86400000, SLICE_LIT("t"), 0, 0, &w);
    assert_non_null(strstr(bytes_cstr(&item->json), "1969-12-31T00:00:00.000Z"));
    assert_memory_equal(item->position, "000000000000.", 13);
    timeline_clear(&t);
}

/* A search without a caller ignores masks. */
static void test_a_repeated_search_keeps_its_caller(void **state)
{
    const struct caller caller = {0};
    struct timeline t = {.caller = &caller};
    (void)state;
    timeline_clear(&t);
    assert_ptr_equal(t.caller, &caller);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_record_is_found_once),
        cmocka_unit_test(test_a_repeated_search_keeps_its_caller),
        cmocka_unit_test(test_a_time_before_1970_is_shown),
        cmocka_unit_test(test_a_limited_search_can_be_continued),
        cmocka_unit_test(test_only_pieces_with_the_id_are_read),
        cmocka_unit_test(test_a_lost_object_is_a_gap_only_within_the_times)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
