/* Ten years at 200 erasures a day stay within the limits of the catalogue, its snapshots, a saved
 * catalogue and a standby's copy. The erasures are written as finished rows, a few days at a time,
 * and the cluster packs and summarizes them. Only the first and the last ones are requested.
 *
 *   test_catalogue_ten_years [ERASURES [TOPICS [PARTITIONS [RECORDS [DAYS_KEPT [EXPORT_FILE]]]]]]
 */
#include "finished.h"

#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/restore/archive.h"
#include "decide/decide.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

enum {
    PER_DAY = 200,
    DAYS_PER_ENTRY = 5,
    PAGE = 100,
    MIB = 1 << 20,
    RESPONSE_MAX_BYTES = 256 * MIB, /* what a command accepts, and a snapshot's limit */
};

static int64_t erasures = 730000;
static struct shape shape = {.topics = 2, .partitions = 2, .records = 1};
static const char *export_path;

static double processor_ms(void)
{
    return 1000.0 * (double)clock() / CLOCKS_PER_SEC;
}

static size_t heap_bytes(void)
{
    const struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

static void tell_size(const char *what, size_t size_bytes)
{
    (void)printf("%-28s %8.1f MiB\n", what, (double)size_bytes / MIB);
}

static void tell_time(const char *what, double since_ms)
{
    (void)printf("%-28s %8.1f ms\n", what, processor_ms() - since_ms);
    (void)fflush(stdout);
}

/* On the first catalogue alone, and without keeping the entry. */
static void apply_entry(struct world *w, struct bytes *entry)
{
    struct bytes line = {0};
    struct result out;
    catalogue_apply(w->a, ++w->index, bytes_slice(entry), NULL, &out, &line);
    assert_true(out.changed);
    result_free(&out);
    bytes_free(entry);
    bytes_free(&line);
}

static void archive_all(struct world *w)
{
    while (view_erasures_need_archiving(cat_view(w->a))) {
        struct request *r = world_request(w, REQUEST_ERASURE_FINISH);
        struct bytes entry = {0};
        struct result out;
        decide_request(w->a, r, &entry, &out);
        assert_true(out.code == ERR_OK && entry.n > 0);
        apply_entry(w, &entry);
        result_free(&out);
        request_free(r);
    }
}

static void add_rows(struct world *w, int64_t person, struct facts *facts, struct arena *a)
{
    struct erasure_step step = finished_step(cat_view(w->a), shape, person, a);
    struct erasure_head head = {
        .e = {.id = person,
              .reference = slice_str(arena_printf(a, "DSR-%lld", (long long)person)),
              .requester = SLICE_LIT("privacy-team"),
              .created_ms = step.time_ms + (int64_t)(world_random(w) % 400000),
              .has_digest = true,
              .all_topics = true},
        .checked_steps = 1,
        .done_steps = 1};
    head.e.done_ms = head.e.created_ms + 1000 + (int64_t)(world_random(w) % 9000);
    finished_digest(-person, head.e.digest);
    memcpy(head.e.key, head.e.digest, sizeof head.e.key);
    finished_digest(person, head.e.digest);
    step.sequence = head.e.created_ms;
    const struct row rows[] = {erasure_head_row(&head, VIEW_LEVEL_LAST, a),
                               erasure_step_row(head.e.key, &step, VIEW_LEVEL_LAST, a)};
    facts_put_any(facts, &rows[0]);
    facts_put_any(facts, &rows[1]);
}

static void add_people(struct world *w, int64_t first, int64_t last)
{
    const struct facts_head head = {.kind = REQUEST_ERASURE_IMPORT,
                                    .base_version = catalogue_version(w->a),
                                    .time_ms = w->now_ms,
                                    .principal = SLICE_LIT("test"),
                                    .action = SLICE_LIT("erasure.imported"),
                                    .detail = SLICE_LIT("{}")};
    struct facts facts = {0};
    struct bytes entry = {0};
    struct arena a;
    arena_init(&a, 0);
    for (int64_t person = first; person <= last; person++) {
        add_rows(w, person, &facts, &a);
        arena_reset(&a);
    }
    assert_int_equal(facts_encode(&head, &facts, &entry, NULL), 0);
    apply_entry(w, &entry);
    archive_all(w);
    facts_free(&facts);
    arena_free(&a);
}

static void assert_all_are_listed_and_erased(const struct view *v, int64_t n)
{
    struct erasure_reader *reader = erasure_reader_new(v, 0, false);
    for (int64_t person = 1; person <= n; person++) {
        const struct view_erasure *e = erasure_reader_next(reader);
        assert_true(e && e->id == person && e->records == shape.records && e->done_ms);
        assert_int_equal(slice_to_int(slice_from(e->reference, strlen("DSR-")), INT32_MAX), person);
        assert_true(finished_is_erased(v, finished_place(shape, person, 0)));
    }
    erasure_reader_free(reader);
}

static void measure_reading(const struct view *v)
{
    struct arena a;
    double began_ms = processor_ms();
    struct erasure_reader *reader = erasure_reader_new(v, erasures / 2, false);
    for (int64_t i = 1; i <= PAGE; i++)
        assert_int_equal(erasure_reader_next(reader)->id, erasures / 2 + i);
    erasure_reader_free(reader);
    tell_time("a page in the middle", began_ms);
    began_ms = processor_ms();
    arena_init(&a, 0);
    assert_int_equal(view_erasure_report(v, erasures / 3, &a)->topics_n, shape.topics);
    arena_free(&a);
    tell_time("one report", began_ms);
}

static void measure_one_more(struct world *w, int64_t person, const char *when)
{
    double began_ms = processor_ms();
    cluster_do(w, finished_request(w, shape, person), true);
    finished_complete(w);
    (void)printf("one erasure, %-15s %8.1f ms for each node\n", when,
                 (processor_ms() - began_ms) / 2);
}

static void catch_up(struct world *w)
{
    struct bytes image = {0};
    catalogue_snapshot(w->a, &image);
    double began_ms = processor_ms();
    assert_int_equal(catalogue_restore(w->b, bytes_slice(&image), NULL), 0);
    w->audit = catalogue_audit_head(w->a);
    tell_time("loading the snapshot", began_ms);
    tell_size("snapshot", image.n);
    assert_true(image.n < RESPONSE_MAX_BYTES);
    bytes_free(&image);
}

static void measure_backup(struct world *w)
{
    struct bytes text = {0};
    double began_ms = processor_ms();
    assert_int_equal(catalogue_save(w->a, &text, NULL), 0);
    tell_time("saving the catalogue", began_ms);
    tell_size("saved catalogue", text.n);
    assert_true(text.n < RESPONSE_MAX_BYTES);
    bytes_clear(&text);
    view_erasures_write(cat_view(w->a), &text);
    FILE *file = export_path ? fopen(export_path, "w") : NULL;
    assert_true(!export_path ||
                (file && fwrite(text.p, 1, text.n, file) == text.n && fclose(file) == 0));
    bytes_free(&text);
}

static void ten_years_fit(void **state)
{
    struct world *w = *state, *standby = w + 1;
    const int64_t per_entry =
        (int64_t)(shape.topics * shape.partitions < 50 ? DAYS_PER_ENTRY : 1) * PER_DAY;
    w->part_bytes = standby->part_bytes = CATALOGUE_PART_BYTES;
    finished_add_topics(w, shape);
    measure_one_more(w, 1, "the first");
    size_t before_bytes = heap_bytes();
    for (int64_t first = 2; first <= erasures; first += per_entry)
        add_people(w, first, first + per_entry - 1 < erasures ? first + per_entry - 1 : erasures);
    tell_size("memory of one node", heap_bytes() - before_bytes);
    tell_size("catalogue", catalogue_size_bytes(w->a));
    assert_true(catalogue_size_bytes(w->a) < CATALOGUE_STATE_MAX_BYTES / 4 * 3);
    catch_up(w);
    assert_all_are_listed_and_erased(cat_view(w->b), erasures);
    measure_reading(cat_view(w->a));
    measure_one_more(w, erasures + 1, "the last");
    measure_backup(w);
    tell_size("the standby's first copy", sites_copy(w, standby));
    assert_all_are_listed_and_erased(cat_view(standby->b), erasures + 1);
    cluster_do(w, finished_request(w, shape, erasures + 2), true);
    finished_complete(w);
    assert_true(sites_copy(w, standby) < (size_t)2 * MIB);
}

int main(int argc, char **argv)
{
    int64_t number[] = {erasures, shape.topics, shape.partitions, shape.records, 0};
    for (int i = 1; i < argc && i <= (int)(sizeof number / sizeof *number); i++)
        number[i - 1] = slice_to_int(slice_str(argv[i]), INT32_MAX);
    erasures = number[0];
    shape = (struct shape){(int)number[1], (int)number[2], (int)number[3], number[4] * PER_DAY};
    export_path = argc > 6 ? argv[6] : NULL;
    const struct CMUnitTest tests[] = {PAIR(ten_years_fit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
