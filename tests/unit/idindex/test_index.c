/* An index against the log from which it is derived, on a disk that fails, is damaged and loses
 * power. unit_idindex idindex_index SEED runs one seed. */
#include "harness/sim_disk.h"
#include "idindex/lookup.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <errno.h>
#include <stdlib.h>

#define DIR ID_INDEX_ROOT "/t-0"

enum { LOG_MAX = 6000, IDS_N = 4000, WINDOW_S = 400, STEPS_N = 250, SEEDS_N = 25 };

struct record {
    uint32_t id, stored_s;
    int32_t epoch;
};

struct model {
    uint64_t random;
    struct sim_disk *sim;
    struct disk *disk;
    struct id_totals totals;
    struct id_index *x;
    struct id_job *job; /* has been created, and has not run */
    struct record log[LOG_MAX];
    int64_t end;
    int32_t epoch;
    uint32_t now_s;
};

static uint64_t pick(struct model *m, uint64_t n)
{
    return random_below(&m->random, n);
}

static void hash_of(uint64_t id, uint8_t hash[ID_HASH_BYTES])
{
    be64_put(hash, random_mix(id / 2)); /* pairs differ only in their last bytes */
    be32_put(hash + 8, (uint32_t)random_mix(~id));
}

static int32_t epoch_at(const void *arg, int64_t offset)
{
    return ((const struct model *)arg)->log[offset].epoch;
}

static struct id_log log_of(const struct model *m)
{
    return (struct id_log){.end = m->end,
                           .since_ms = (m->now_s - WINDOW_S) * INT64_C(1000),
                           .epoch_at = epoch_at,
                           .arg = m};
}

static struct model *model_new(uint64_t seed)
{
    struct model *m = MEM_NEW(struct model);
    m->random = seed;
    m->sim = sim_disk_new(seed);
    m->disk = sim_disk_disk(m->sim);
    m->now_s = 1000000;
    m->x = id_index_new(DIR, false, &m->totals, seed);
    return m;
}

static void model_free(struct model *m)
{
    id_job_free(m->job);
    id_index_free(m->x);
    assert_true(m->totals.entries == 0 && m->totals.memory_bytes == 0 && m->totals.file_bytes == 0);
    sim_disk_free(m->sim);
    mem_free(m);
}

static void finish_job(struct model *m)
{
    for (bool has_more = m->job != NULL; has_more;) {
        struct id_log log = log_of(m);
        id_job_run(m->job, m->disk);
        has_more = id_index_apply(m->x, m->job, &log);
    }
    id_job_free(m->job);
    m->job = NULL;
}

static void restart(struct model *m)
{
    id_job_free(m->job);
    m->job = NULL;
    id_index_free(m->x);
    m->x = id_index_new(DIR, true, &m->totals, random_next(&m->random));
}

static void open_index(struct model *m)
{
    for (int i = 0; m->x->state != ID_INDEX_OPEN; i++) {
        assert_true(i < 100);
        finish_job(m);
        m->job = id_index_next_job(m->x);
    }
}

static struct id_job *flush_job(struct model *m, int64_t most)
{
    if (m->x->to < 0)
        id_index_begin(m->x, 0, ID_EARLIER_UNKNOWN);
    int64_t from = m->x->to, n = min_i64(m->end - from, most);
    if (n == 0)
        return NULL;
    struct id_entry *entry = mem_zalloc((size_t)n, sizeof *entry);
    for (int64_t i = 0; i < n; i++) {
        const struct record *r = &m->log[from + i];
        entry[i] = (struct id_entry){.offset = from + i, .stored_s = r->stored_s, .digest = ~r->id};
        hash_of(r->id, entry[i].hash);
    }
    return id_index_flush_job(m->x, entry, (size_t)n, from + n, m->log[from + n - 1].epoch, 0);
}

static void begin_job(struct model *m)
{
    m->job = m->x->state != ID_INDEX_OPEN || pick(m, 3) == 0 ? id_index_next_job(m->x) : NULL;
    if (!m->job && m->x->state == ID_INDEX_OPEN && pick(m, 2))
        m->job = id_index_merge_job(m->x, WINDOW_S * 1000 / 4);
    if (!m->job && m->x->state == ID_INDEX_OPEN)
        m->job = flush_job(m, 1 + (int64_t)pick(m, 300));
}

static enum id_lookup find(struct model *m, uint64_t id, struct id_entry *out)
{
    uint8_t hash[ID_HASH_BYTES];
    hash_of(id, hash);
    for (int i = 0; i < 100; i++) {
        enum id_lookup found = id_index_find(m->x, m->disk, hash, out);
        if (found != ID_PENDING)
            return found;
        struct id_job *job = id_index_take_lookup(m->x);
        assert_non_null(job);
        if (pick(m, 4) == 0) /* a merge may replace the runs meanwhile */
            finish_job(m);
        id_job_run(job, m->disk);
        id_index_apply_lookup(m->x, job);
        id_job_free(job);
    }
    fail_msg("the lookup does not end");
    return ID_PENDING;
}

/* Below x->to, the index knows the newest copy of every ID that has not expired, and no other. */
static void check_id(struct model *m, uint32_t id)
{
    struct id_entry entry;
    enum id_lookup found = find(m, id, &entry);
    int64_t at = m->x->to - 1;
    assert_true(m->x->to <= m->end);
    while (at >= 0 && m->log[at].id != id)
        at--;
    if (at >= 0 && m->log[at].stored_s >= m->now_s - WINDOW_S)
        assert_int_equal(found, ID_FOUND);
    if (found == ID_FOUND) {
        assert_int_equal(entry.offset, at);
        assert_int_equal(entry.stored_s, m->log[at].stored_s);
        assert_int_equal(entry.digest, ~id);
    }
}

static void append(struct model *m, uint64_t n)
{
    for (; n > 0 && m->end < LOG_MAX; n--)
        m->log[m->end++] = (struct record){(uint32_t)pick(m, IDS_N), m->now_s, m->epoch};
}

static void damage(struct model *m)
{
    char path[DISK_PATH_MAX];
    if (m->x->runs_n == 0)
        return;
    const struct id_run_header *h = &m->x->run[pick(m, m->x->runs_n)].header;
    id_run_path(DIR, h->number, path);
    uint64_t how = pick(m, 4), size_bytes = id_run_file_bytes(h);
    if (how == 0)
        (void)m->disk->remove(m->disk, path);
    else if (how == 1)
        (void)m->disk->truncate(m->disk, path, pick(m, size_bytes));
    else
        (void)sim_disk_poke(m->sim, path, pick(m, how == 2 ? size_bytes : ID_RUN_HEADER_BYTES), 4);
}

/* It may interrupt the job at any of its calls. */
static void crash(struct model *m)
{
    sim_disk_cut_at(m->sim, sim_disk_calls(m->sim) + 1 + pick(m, 12));
    if (m->job)
        id_job_run(m->job, m->disk);
    if (pick(m, 2))
        sim_disk_power_cut(m->sim);
    else
        sim_disk_kill(m->sim);
    restart(m);
}

static void play(struct model *m)
{
    struct id_log log = log_of(m);
    uint64_t what = pick(m, 100);
    if (what < 25) {
        m->now_s += (uint32_t)pick(m, 20);
        append(m, pick(m, 150));
    } else if (what < 70) {
        finish_job(m);
        begin_job(m);
    } else if (what < 74) {
        m->end -= (int64_t)pick(m, (uint64_t)min_i64(m->end, 400) + 1);
        m->epoch++;
        id_index_truncate(m->x, m->disk, m->end);
    } else if (what < 82) {
        id_index_expire(m->x, &log);
        id_index_tick(m->x);
    } else if (what < 85) {
        id_index_fold(m->x, (int)pick(m, ID_BLOOM_FOLDS_MAX), 0);
    } else if (what < 88) {
        damage(m);
    } else if (what < 91) {
        sim_disk_fail(m->sim, 1U << pick(m, 5), NULL, 1 + pick(m, 5), pick(m, 2) ? EIO : EMFILE, 1);
    } else if (what < 95) {
        m->disk->read_cached = m->disk->read_cached ? NULL : m->disk->read;
    } else {
        crash(m);
    }
}

static void run_seed(uint64_t seed)
{
    struct model *m = model_new(seed);
    for (int step = 0; step < STEPS_N; step++) {
        play(m);
        for (int i = 0; i < 4 && m->x->state == ID_INDEX_OPEN; i++)
            check_id(m, (uint32_t)pick(m, IDS_N));
    }
    /* Once the faults end, it catches up, and no file is left over. */
    sim_disk_fail(m->sim, 0, NULL, 0, 0, 0);
    restart(m);
    open_index(m);
    for (int i = 0; m->job || (m->job = id_index_next_job(m->x)) || (m->job = flush_job(m, 500));
         i++) {
        assert_true(i < 100);
        finish_job(m);
    }
    assert_int_equal(m->x->to, m->end);
    (void)m->disk->sync_dir(m->disk, DIR); /* until then, the disk counts removed files */
    assert_int_equal(sim_disk_used(m->sim), m->totals.file_bytes);
    model_free(m);
}

static void test_against_the_log(void **state)
{
    if (*state)
        run_seed(strtoull(*state, NULL, 10));
    for (uint64_t seed = 1; !*state && seed <= SEEDS_N; seed++)
        run_seed(seed);
}

static void test_a_power_cut_loses_no_finished_run(void **state)
{
    (void)state;
    struct model *m = model_new(1);
    append(m, LOG_MAX);
    while ((m->job = id_index_merge_job(m->x, 1000)) || (m->job = flush_job(m, 100)))
        finish_job(m);
    assert_in_range(m->x->runs_n, 1, 6);
    sim_disk_power_cut_all(m->sim);
    restart(m);
    open_index(m);
    assert_int_equal(m->x->to, LOG_MAX);
    for (uint32_t id = 0; id < IDS_N; id += 7)
        check_id(m, id);
    model_free(m);
}

/* A cut need not change the leader epoch, so its files must be gone before the log grows again. */
static void test_a_truncation_is_durable(void **state)
{
    (void)state;
    struct model *m = model_new(2);
    append(m, 300);
    while ((m->job = flush_job(m, 100)))
        finish_job(m);
    id_index_truncate(m->x, m->disk, m->end = 150);
    append(m, 300);
    sim_disk_power_cut_all(m->sim);
    restart(m);
    open_index(m);
    assert_int_equal(m->x->to, 100);
    model_free(m);
}

static void test_a_merge_in_steps(void **state)
{
    (void)state;
    enum { EACH = ID_MERGE_STEP_ENTRIES / ID_MERGE_RUNS_MIN + 1000 };
    struct model *m = model_new(3);
    struct id_entry found;
    id_index_begin(m->x, 0, ID_EARLIER_UNKNOWN);
    for (int64_t from = 0; m->x->runs_n < ID_MERGE_RUNS_MIN; from += EACH) {
        struct id_entry *entry = mem_zalloc(EACH, sizeof *entry);
        for (int64_t i = 0; i < EACH; i++) {
            entry[i].offset = from + i;
            hash_of((uint64_t)(from + i), entry[i].hash);
        }
        m->job = id_index_flush_job(m->x, entry, EACH, from + EACH, 0, 0);
        finish_job(m);
    }
    m->job = id_index_merge_job(m->x, 0);
    finish_job(m);
    assert_int_equal(m->x->runs_n, 1);
    for (int64_t id = 0; id < m->x->to; id += 997)
        assert_true(find(m, (uint64_t)id, &found) == ID_FOUND && found.offset == id);

    struct bytes listed = {0};
    for (struct id_cursor cursor = {0}; cursor.offset < m->x->to;)
        assert_int_equal(id_index_list(m->x, m->disk, &cursor, 8, &listed), 0);
    assert_int_equal(listed.n, 8 * m->x->to);
    bytes_free(&listed);

    int false_positives = 0;
    for (uint64_t i = 0; i < 10000; i++) {
        hash_of(UINT32_MAX + 2 * i, found.hash);
        false_positives += id_run_find_page(&m->x->run[0], found.hash) >= 0;
    }
    assert_true(false_positives < 50);
    model_free(m);
}

static void flush_one(struct model *m, uint64_t home_layout)
{
    struct id_entry *entry = MEM_NEW(struct id_entry);
    entry->offset = m->end++;
    hash_of((uint64_t)entry->offset, entry->hash);
    finish_job(m); /* the removals that open_index has left */
    m->job = id_index_flush_job(m->x, entry, 1, m->end, 0, home_layout);
    finish_job(m);
    m->job = id_index_merge_job(m->x, 0);
    finish_job(m);
}

/* A run claims a layout only if all its IDs have it, and the number of runs stays bounded. */
static void test_merges_keep_home_layouts(void **state)
{
    (void)state;
    enum { SAME_N = 2 * ID_MERGE_RUNS_MIN - 1, FLUSHES_N = 200 };
    struct model *m = model_new(4);
    uint64_t layout[FLUSHES_N];
    id_index_begin(m->x, 0, ID_EARLIER_UNKNOWN);
    for (int i = 0; i < FLUSHES_N; i++) {
        layout[i] = i < SAME_N ? UINT64_MAX : pick(m, 3);
        flush_one(m, layout[i]);
        restart(m);
        open_index(m);
        assert_int_equal(m->x->to, i + 1);
        assert_true(m->x->runs_n <= ID_UNMIXED_RUNS_MAX);
        for (const struct id_run *run = m->x->run; run < m->x->run + m->x->runs_n; run++)
            for (int64_t at = run->header.from; at < run->header.to; at++)
                assert_true(run->header.home_layout == layout[at] ||
                            (run->header.home_layout == 0 && i >= ID_UNMIXED_RUNS_MAX));
        assert_true(i != SAME_N - 1 || m->x->runs_n == 1);
    }
    model_free(m);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(test_against_the_log, argc > 1 ? argv[1] : NULL),
        cmocka_unit_test(test_a_power_cut_loses_no_finished_run),
        cmocka_unit_test(test_a_truncation_is_durable),
        cmocka_unit_test(test_a_merge_in_steps),
        cmocka_unit_test(test_merges_keep_home_layouts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
