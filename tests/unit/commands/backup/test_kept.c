/* The files that a cut leaves in a backup: what a restore gets of them, and when they expire. */
#include "commands/backup/kept.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { FILE_BYTES = 100, NOW_MS = 1000 };

/* Its newest record has its end as the timestamp. */
static void add_file(struct manifest_partition *p, int64_t first, int64_t end)
{
    struct manifest_chunk *c = manifest_add_chunk(p);
    *c = (struct manifest_chunk){
        .first = first, .end = end, .newest_ms = end, .file.size_bytes = FILE_BYTES};
    (void)snprintf(c->file.name, sizeof c->file.name, "%lld-%lld", (long long)first,
                   (long long)end);
    p->end = end;
}

/* As a run does. */
static void cut_at(struct manifest *m, struct manifest_partition *p, int64_t start)
{
    size_t n = 0;
    kept_add_cut(m, p, start, NOW_MS);
    for (size_t i = 0; i < p->chunks_n; i++)
        if (p->chunk[i].end > start)
            p->chunk[n++] = p->chunk[i];
    p->chunks_n = n;
    p->start = start;
    p->end = n > 0 ? p->end : start;
}

/* `expected` has the start, and then the first offset and the file of each chunk. */
static void expect_joined(const struct manifest_partition *p, const char *expected)
{
    struct manifest_partition all = kept_with_cut(p);
    struct bytes text = {0};
    bytes_printf(&text, "%lld", (long long)all.start);
    for (size_t i = 0; i < all.chunks_n; i++) {
        bytes_printf(&text, " %lld:%s", (long long)all.chunk[i].first, all.chunk[i].file.name);
        assert_int_equal(all.chunk[i].end, i + 1 < all.chunks_n ? all.chunk[i + 1].first : p->end);
    }
    assert_string_equal(bytes_cstr(&text), expected);
    bytes_free(&text);
    mem_free(all.chunk);
}

static void test_cuts_are_joined_and_expire(void **state)
{
    struct manifest m;
    struct manifest_partition p = {.start = 2};
    (void)state;
    manifest_init(&m);
    add_file(&p, 0, 10);
    add_file(&p, 10, 20);
    cut_at(&m, &p, 15);
    expect_joined(&p, "2 0:0-10 10:10-20");
    p.chunks_n--; /* the last file is extended */
    add_file(&p, 10, 30);
    expect_joined(&p, "2 0:0-10 10:10-20 20:10-30");
    cut_at(&m, &p, 40);
    expect_joined(&p, "2 0:0-10 10:10-20 20:10-30 30:");
    add_file(&p, 40, 50);
    add_file(&p, 50, 60);
    cut_at(&m, &p, 50);
    expect_joined(&p, "2 0:0-10 10:10-20 20:10-30 30: 40:40-50 50:50-60");

    kept_expire_cut(&m, &p, 10, 3 * FILE_BYTES + FILE_BYTES / 2 + 1); /* 10-19 count once */
    assert_int_equal(p.cut->chunks_n, 4);
    kept_expire_cut(&m, &p, 11, -1);
    expect_joined(&p, "10 10:10-20 20:10-30 30: 40:40-50 50:50-60");
    kept_expire_cut(&m, &p, -1, 2 * (int64_t)FILE_BYTES);
    expect_joined(&p, "40 40:40-50 50:50-60");
    kept_expire_cut(&m, &p, NOW_MS, -1);
    assert_null(p.cut);
    expect_joined(&p, "50 50:50-60");
    assert_int_equal(m.garbage_n, 4);
    manifest_clear_partition(&m, &p);
    manifest_free(&m);
}

/* The second file comes from a refilled replica, which may lack records below the first cut. */
static void test_a_file_that_was_saved_anew_replaces_none(void **state)
{
    struct manifest m;
    struct manifest_partition p = {0};
    (void)state;
    manifest_init(&m);
    add_file(&p, 0, 15);
    cut_at(&m, &p, 10);
    p.chunks_n = 0;
    p.start = 0;
    add_file(&p, 0, 25);
    cut_at(&m, &p, 12);
    cut_at(&m, &p, 20);
    expect_joined(&p, "0 0:0-15 15:0-25");
    assert_int_equal(m.garbage_n, 0);
    manifest_clear_partition(&m, &p);
    manifest_free(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cuts_are_joined_and_expire),
        cmocka_unit_test(test_a_file_that_was_saved_anew_replaces_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
