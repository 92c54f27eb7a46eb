/* Which files the runs of a growing backup read, under several schedules. */
#include "commands/backup/check_schedule.h"

#include "base/mem.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { FILES = 400, FILE_BYTES = 32 << 20 };
static const int64_t hour_ms = 3600000, start_ms = 1800000000000;

struct backup {
    struct manifest m;
    struct manifest_partition *p;
    int64_t now_ms;
    uint64_t random;
};

/* Until a run reads it, oldest_ms is when it was written. */
static void add_file(struct backup *b)
{
    struct manifest_chunk *c = manifest_add_chunk(b->p);
    *c = (struct manifest_chunk){.oldest_ms = b->now_ms,
                                 .file.size_bytes = 1 + random_next(&b->random) % FILE_BYTES};
    (void)snprintf(c->file.name, sizeof c->file.name, MANIFEST_TOPICS "%zu", b->p->chunks_n);
}

static void backup_init(struct backup *b)
{
    *b = (struct backup){.now_ms = start_ms, .random = 16};
    manifest_init(&b->m);
    struct manifest_topic *t = manifest_add_topic(&b->m);
    t->name = "t";
    b->p = t->partition = mem_zalloc(1, sizeof *t->partition);
    t->partitions_n = 1;
    for (int i = 0; i < FILES; i++)
        add_file(b);
}

/* Returns the fraction of the bytes that the run has read. */
static double run(struct backup *b, int64_t interval_ms)
{
    struct map due;
    double read_bytes = 0, total_bytes = 0;
    map_init(&due, 0);
    check_schedule_select(&b->m, (struct check_times){b->now_ms, b->now_ms + interval_ms}, &due);
    b->now_ms += interval_ms;
    for (struct manifest_chunk *c = b->p->chunk; c < b->p->chunk + b->p->chunks_n; c++) {
        total_bytes += (double)c->file.size_bytes;
        if (map_get(&due, slice_str(c->file.name)) == NULL)
            continue;
        c->file.checked_ms = c->oldest_ms = b->now_ms;
        read_bytes += (double)c->file.size_bytes;
    }
    map_free(&due);
    return read_bytes / total_bytes;
}

static void assert_all_read_within_a_week(const struct backup *b)
{
    for (size_t i = 0; i < b->p->chunks_n; i++)
        assert_true(b->now_ms - b->p->chunk[i].oldest_ms < CHECK_PERIOD_MS);
}

static void test_every_file_is_read_within_a_week(void **state)
{
    static const int hours[] = {1, 6, 24, 5 * 24, 30 * 24};
    (void)state;
    for (size_t i = 0; i < sizeof hours / sizeof *hours; i++) {
        struct backup b;
        backup_init(&b);
        for (int k = 0; k < 3 || k * hours[i] < 16 * 24; k++) {
            double fraction = run(&b, hours[i] * hour_ms);
            assert_true(fraction <= 2.0 * hours[i] / (7 * 24) + 0.005); /* and evenly */
            assert_all_read_within_a_week(&b);
            add_file(&b);
        }
        manifest_free(&b.m);
    }
}

static void test_a_wrong_clock_postpones_no_file(void **state)
{
    struct backup b;
    (void)state;
    backup_init(&b);
    (void)run(&b, 10000 * hour_ms);
    (void)run(&b, -10000 * hour_ms);
    for (size_t i = 0; i < b.p->chunks_n; i++)
        b.p->chunk[i].oldest_ms = b.now_ms;
    for (int day = 0; day < 8; day++)
        (void)run(&b, 24 * hour_ms);
    assert_all_read_within_a_week(&b);
    manifest_free(&b.m);
}

static void test_a_damaged_file_is_read_by_every_run(void **state)
{
    struct backup b;
    (void)state;
    backup_init(&b);
    b.p->chunk[FILES / 2].file.is_damaged = true;
    for (int i = 0; i < 3; i++) {
        (void)run(&b, hour_ms);
        assert_true(b.p->chunk[FILES / 2].file.checked_ms == b.now_ms);
    }
    manifest_free(&b.m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_file_is_read_within_a_week),
        cmocka_unit_test(test_a_wrong_clock_postpones_no_file),
        cmocka_unit_test(test_a_damaged_file_is_read_by_every_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
