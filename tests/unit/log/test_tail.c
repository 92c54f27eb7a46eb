/* Runs that bypass the page cache are served from memory to readers that keep up. */
#include "log_fixture.h"

#include "base/mem.h"
#include "log/internal.h"
#include "log/tail.h"

enum { FROM = 1000, LARGE = 2000, TAIL_BYTES = 40000, ONE = 1, OTHER = 2 };

/* Appends one large batch. Returns true if it bypassed the page cache. */
static bool append(struct fixture *fx, struct plog *p)
{
    bool bypasses = false;
    fx_append(fx, p, 1, LARGE, 1, 0);
    store_flush(fx->s, fx->now_ms, &fx->ops);
    for (size_t i = 0; i < fx->ops.n; i++) {
        bypasses |= fx->ops.op[i].unread;
    }
    fx_drain(fx);
    return bypasses;
}

static struct plog *flooded(struct fixture *fx, int partition)
{
    struct plog_id id = fx_id(1, partition);
    struct plog *p = store_create(fx->s, &id, fx->now_ms);
    for (int i = 0; i < 200; i++) {
        if (append(fx, p)) {
            return p;
        }
    }
    fail_msg("no batch bypasses the page cache");
    return NULL;
}

static struct plog *open_flooded(struct fixture *fx)
{
    fx_init(fx, 1);
    fx->config.stored_from_bytes = FROM;
    fx->config.segment_bytes = 4 << 20;
    fx->config.index_interval_bytes = 512;
    fx->config.bypass_from_bytes = LARGE;
    fx->config.tail_bytes = TAIL_BYTES;
    assert_int_equal(fx_open(fx), 0);
    return flooded(fx, 0);
}

static void catch_up(struct fixture *fx, struct plog *p, uint64_t reader)
{
    plog_note_reader(fx->s, p, reader, plog_end_offset(p));
}

static struct plog_range range_from(struct fixture *fx, struct plog *p, int64_t offset)
{
    struct plog_range r;
    assert_int_equal(plog_read(fx->s, p, offset, 1 << 20, INT64_MAX, &r, &fx->err), 0);
    return r;
}

static bool is_in_memory(const struct fixture *fx, const struct plog_range *r)
{
    struct slice found;
    size_t size = r->size_bytes;
    return store_tail_find(fx->s, r->path, r->segment, r->position, &size, &found, 1) == 1;
}

static void assert_as_in_file(struct fixture *fx, const struct plog_range *r, size_t skip, size_t n)
{
    struct disk *d = sim_disk_disk(fx->sd);
    uint8_t *file = mem_alloc(n), *got = mem_alloc(n);
    assert_int_equal(d->read(d, r->path, r->position + skip, file, n), n);
    assert_int_equal(store_segment_read(fx->s, r->path, r->segment, r->position + skip, got, n), n);
    assert_memory_equal(got, file, n);
    mem_free(file);
    mem_free(got);
}

static void test_batches_stay_until_every_reader_has_them(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    assert_int_equal(fx.s->stats.tail_bytes, 0); /* nobody reads */
    catch_up(&fx, p, ONE);
    catch_up(&fx, p, OTHER);
    for (int i = 0; i < 100; i++) {
        assert_true(append(&fx, p));
        struct plog_range r = range_from(&fx, p, plog_end_offset(p) - 1);
        assert_as_in_file(&fx, &r, 0, r.size_bytes);
        catch_up(&fx, p, i % 2 ? ONE : OTHER);
        assert_true(is_in_memory(&fx, &r));
        catch_up(&fx, p, i % 2 ? OTHER : ONE);
        assert_false(is_in_memory(&fx, &r));
        assert_int_equal(fx.s->stats.tail_bytes, 0);
    }
    fx_free(&fx);
}

static void test_a_lookup_does_not_touch_the_file(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    int64_t from = plog_end_offset(p);
    catch_up(&fx, p, ONE);
    for (int i = 0; i < 5; i++) {
        assert_true(append(&fx, p));
    }
    struct plog_range r = range_from(&fx, p, from);
    struct disk *d = sim_disk_disk(fx.sd);
    assert_int_equal(d->truncate(d, r.path, r.position), 0);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(range_from(&fx, p, from + i).first_offset, from + i);
    }
    fx_free(&fx);
}

/* A transaction marker between two runs shares a page with the second, which evicts that page. */
static void test_small_batches_between_runs_are_in_memory(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    assert_true(append(&fx, p));
    catch_up(&fx, p, ONE);
    int64_t small = fx_append(&fx, p, 1, 10, 1, 0);
    fx_drain(&fx);
    assert_true(append(&fx, p));
    struct plog_range r = range_from(&fx, p, small);
    assert_true(is_in_memory(&fx, &r));
    assert_as_in_file(&fx, &r, 0, r.size_bytes);
    catch_up(&fx, p, ONE);
    assert_int_equal(fx.s->stats.tail_bytes, 0);
    fx_free(&fx);
}

/* Small batches after a pause go only through the page cache, and leave gaps in the tail. */
static void test_ranges_span_memory_and_file(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    int64_t from = plog_end_offset(p);
    catch_up(&fx, p, ONE);
    for (int i = 0; i < 3; i++) {
        fx.now_ms += LOG_FLOOD_MS;
        store_set_steady(fx.s, fx.now_ms);
        fx_append(&fx, p, 1, 10, 1, 0);
        fx_drain(&fx);
        assert_true(append(&fx, p) && append(&fx, p));
    }
    struct plog_range r = range_from(&fx, p, from);
    struct slice found[8];
    size_t size = r.size_bytes;
    assert_int_equal(store_tail_find(fx.s, r.path, r.segment, r.position, &size, found, 8), 0);
    assert_int_equal(size, r.first_batch_bytes);
    uint64_t position = r.position + size;
    size = r.size_bytes;
    assert_int_equal(store_tail_find(fx.s, r.path, r.segment, position, &size, found, 8), 2);
    struct buf_slice gap = store_tail_ref(fx.s, r.path, r.segment, r.position, r.size_bytes);
    struct buf_slice held = store_tail_ref(fx.s, r.path, r.segment, position, size);
    assert_true(!gap.buf && gap.bytes.n == r.first_batch_bytes);
    assert_true(held.buf && held.buf->refs > 1 && slice_eq(held.bytes, found[0]));
    buf_unref(held.buf);
    assert_int_equal(store_tail_find(fx.s, r.path, r.segment + 1, position, &size, found, 8), 0);
    for (size_t skip = 0; skip < r.size_bytes; skip += 37) {
        assert_as_in_file(&fx, &r, skip, r.size_bytes - skip);
        assert_as_in_file(&fx, &r, 0, skip + 1);
    }
    fx_free(&fx);
}

static void test_a_slow_reader_gets_the_page_cache(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    int64_t from = plog_end_offset(p);
    int bypassed = 0;
    catch_up(&fx, p, OTHER);
    for (int i = 0; i < 50; i++) {
        catch_up(&fx, p, ONE);
        bypassed += append(&fx, p);
    }
    assert_in_range(bypassed, 2, TAIL_BYTES / LARGE / 2 + 1);
    struct plog_range r = range_from(&fx, p, from + bypassed - 1);
    assert_true(is_in_memory(&fx, &r)); /* what bypassed the cache waits for it */
    catch_up(&fx, p, OTHER);
    assert_true(append(&fx, p));
    fx_free(&fx);
}

static void test_a_reader_that_has_left_is_forgotten(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    for (int i = 0; i < 30; i++) {
        append(&fx, p);
    }
    fx.now_ms += LOG_TAIL_MS;
    fx_tick(&fx);
    assert_true(fx.s->stats.tail_bytes > 0);
    fx.now_ms += 1;
    fx_tick(&fx);
    fx_drain(&fx);
    assert_int_equal(fx.s->stats.tail_bytes, 0);
    assert_false(append(&fx, p));
    fx.now_ms += LOG_READER_MS;
    assert_true(append(&fx, p));
    assert_int_equal(fx.s->stats.tail_bytes, 0);
    fx_free(&fx);
}

/* Few bytes behind, but too late for the tail, like a consumer of a retry topic. */
static void test_a_late_reader_gets_the_page_cache(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    assert_true(append(&fx, p));
    fx.now_ms += LOG_TAIL_MS + 1;
    fx_tick(&fx);
    fx_drain(&fx);
    catch_up(&fx, p, ONE);
    assert_false(append(&fx, p));
    fx_free(&fx);
}

/* A request can hold batches of other partitions, which the tail then keeps in memory too. */
static void test_the_limit_counts_whole_buffers(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    struct buf *batch = fx_batch(1, LARGE, 1, 0, 1), *request = buf_new(TAIL_BYTES + 1);
    memcpy(request->data, batch->data, batch->n);
    request->n = batch->n;
    fx_append_buf(&fx, p, request, 1, 1);
    fx_drain(&fx);
    assert_int_equal(fx.s->stats.tail_bytes, 0);
    buf_unref(batch);
    buf_unref(request);
    fx_free(&fx);
}

static void test_many_readers_get_the_page_cache(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    for (uint64_t reader = 0; reader < LOG_TAIL_READERS; reader++) {
        catch_up(&fx, p, reader);
    }
    assert_true(append(&fx, p));
    catch_up(&fx, p, LOG_TAIL_READERS);
    assert_false(append(&fx, p));
    fx_free(&fx);
}

/* Consumer lag is measured by looking up the batch at a committed offset. */
static void test_only_scans_behind_the_readers_count(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog_range r;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    assert_int_equal(plog_read(fx.s, p, 0, 1, INT64_MAX, &r, &fx.err), 0);
    assert_true(append(&fx, p));
    range_from(&fx, p, 0);
    assert_false(append(&fx, p));
    fx_free(&fx);
}

static void test_partitions_share_one_limit(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p[4] = {open_flooded(&fx), flooded(&fx, 1), flooded(&fx, 2), flooded(&fx, 3)};
    for (int i = 0; i < 4; i++) {
        catch_up(&fx, p[i], ONE);
    }
    for (int i = 0; i < 80; i++) {
        append(&fx, p[i % 4]);
    }
    assert_in_range(fx.s->stats.tail_bytes, TAIL_BYTES - 2 * LARGE, TAIL_BYTES);
    fx_free(&fx);
}

/* The new replica's file has the same path. */
static void test_deletion_drops_the_tail(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_flooded(&fx);
    catch_up(&fx, p, ONE);
    assert_true(append(&fx, p));
    struct plog_range r = range_from(&fx, p, plog_end_offset(p) - 1);
    store_delete(fx.s, p, &fx.ops);
    assert_int_equal(fx.s->stats.tail_bytes, 0);
    fx_drain(&fx);
    p = flooded(&fx, 0);
    catch_up(&fx, p, ONE);
    assert_true(append(&fx, p));
    assert_false(is_in_memory(&fx, &r));
    fx_free(&fx);
}

static int64_t refuse_read(struct disk *d, const char *path, uint64_t position, void *to, size_t n)
{
    (void)d, (void)position, (void)to, (void)n;
    fail_msg("%s was read", path);
    return -1;
}

static void test_a_reader_at_the_end_reads_no_header(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog_range recent, from_file;
    struct plog_id id = fx_id(1, 0);
    fx_init(&fx, 1);
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = store_create(fx.s, &id, fx.now_ms);
    struct disk *real = fx.s->disk, refusing = {.read = refuse_read};
    for (int i = 0; i < 100; i++) {
        int64_t offset = fx_append(&fx, p, 1 + i % 3, 50, 1, 0);
        int64_t below = fx_append(&fx, p, 2, 20, 1, 0);
        fx_drain(&fx);
        fx.s->disk = i ? &refusing : real;
        assert_int_equal(plog_read(fx.s, p, offset, 1 << 20, below, &recent, NULL), 0);
        fx.s->disk = real;
        log_cursors_drop(p);
        assert_int_equal(plog_read(fx.s, p, offset, 1 << 20, below, &from_file, NULL), 0);
        assert_string_equal(recent.path, from_file.path);
        assert_int_equal(recent.position, from_file.position);
        assert_int_equal(recent.size_bytes, from_file.size_bytes);
        assert_int_equal(recent.next_offset, below);
    }
    fx_free(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_reader_at_the_end_reads_no_header),
        cmocka_unit_test(test_batches_stay_until_every_reader_has_them),
        cmocka_unit_test(test_a_lookup_does_not_touch_the_file),
        cmocka_unit_test(test_small_batches_between_runs_are_in_memory),
        cmocka_unit_test(test_ranges_span_memory_and_file),
        cmocka_unit_test(test_a_slow_reader_gets_the_page_cache),
        cmocka_unit_test(test_a_reader_that_has_left_is_forgotten),
        cmocka_unit_test(test_a_late_reader_gets_the_page_cache),
        cmocka_unit_test(test_the_limit_counts_whole_buffers),
        cmocka_unit_test(test_many_readers_get_the_page_cache),
        cmocka_unit_test(test_only_scans_behind_the_readers_count),
        cmocka_unit_test(test_partitions_share_one_limit),
        cmocka_unit_test(test_deletion_drops_the_tail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
