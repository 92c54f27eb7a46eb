/* A backup's location on a bucket in memory, whose requests take 30 ms of simulated time. */
#include "commands/backup/manifest.h"

#include "base/mem.h"
#include "harness/sim_store.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { LATENCY_MS = 30, FLIGHTS_MAX = 128, FILES = 600 };

static struct {
    struct tier_executor executor;
    struct sim_store store;
    struct flight {
        struct tier_op *op;
        int64_t due_ms;
    } flight[FLIGHTS_MAX];
    size_t flights_n, requests[TIER_OP_KINDS];
    int64_t now_ms;
    /* Faults. */
    const char *drops; /* writes of names that begin like this */
    int drops_left;
    const char *locked;     /* names that begin like this cannot be deleted */
    int64_t proxy_until_ms; /* a proxy responds to reads */
    int proxy_status;
} bucket;

static struct location *location;
static struct err failure;

static void start(struct tier_executor *e, struct tier_op *op)
{
    (void)e;
    assert_true(bucket.flights_n < FLIGHTS_MAX);
    bucket.requests[op->kind]++;
    bucket.flight[bucket.flights_n++] = (struct flight){op, bucket.now_ms + LATENCY_MS};
}

static void respond_as_proxy(struct tier_op *op)
{
    if (bucket.proxy_status == 200) {
        op->body = buf_from("back soon", 9);
    } else {
        tier_op_fail(op, TIER_UNAVAILABLE, "not found");
        op->cause.http_status = bucket.proxy_status;
    }
}

static struct tier_op *next(struct tier_executor *e)
{
    struct flight first = bucket.flight[0];
    struct tier_op *op = first.op;
    (void)e;
    assert_true(bucket.flights_n > 0);
    memmove(bucket.flight, bucket.flight + 1, --bucket.flights_n * sizeof first);
    bucket.now_ms = first.due_ms > bucket.now_ms ? first.due_ms : bucket.now_ms;
    if (op->kind == TIER_OP_PUT && bucket.drops_left > 0 &&
        slice_starts(slice_str(op->name), slice_str(bucket.drops)))
        bucket.drops_left--;
    else if (op->kind == TIER_OP_DELETE && bucket.locked != NULL &&
             slice_starts(slice_str(op->name), slice_str(bucket.locked)))
        tier_op_fail(op, TIER_DENIED, "locked");
    else if (op->kind == TIER_OP_GET && bucket.now_ms < bucket.proxy_until_ms)
        respond_as_proxy(op);
    else
        sim_store_execute(&bucket.store, op);
    tier_op_verify(op);
    return op;
}

static int64_t now_ms(struct tier_executor *e)
{
    (void)e;
    return bucket.now_ms;
}

static void wait_ms(struct tier_executor *e, int64_t ms)
{
    (void)e;
    bucket.now_ms += ms;
}

static void close_executor(struct tier_executor *e)
{
    (void)e;
    while (bucket.flights_n > 0)
        tier_op_free(bucket.flight[--bucket.flights_n].op);
}

static void expect_contents(const char *name, const char *text)
{
    const struct sim_object *o = sim_store_find(&bucket.store, name);
    assert_true(o != NULL && slice_eq_str(buf_bytes(o->body), text));
}

static int set_up(void **state)
{
    struct bytes text = {0};
    (void)state;
    memset(&bucket, 0, sizeof bucket);
    bucket.executor = (struct tier_executor){start, next, now_ms, wait_ms, close_executor};
    location = location_over(&bucket.executor, LOCATION_IN_BUCKET, "s3://b", true);
    location->guard(location, MANIFEST_DONE);
    assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("first"), &failure), 0);
    assert_int_equal(location->get(location, MANIFEST_DONE, 100, &text, &failure), 0);
    bytes_free(&text);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    location->close(location);
    sim_store_free(&bucket.store);
    return 0;
}

/* A file contains its name. */
static struct manifest_file file_at(int i)
{
    struct manifest_file f = {0};
    f.size_bytes = (uint64_t)snprintf(f.name, sizeof f.name, "topics/%d", i);
    manifest_digest(slice_str(f.name), f.sha256);
    return f;
}

static int put_files(int n)
{
    int rc = 0;
    for (int i = 0; i < n && rc == 0; i++) {
        struct manifest_file f = file_at(i);
        rc = location_put_later(location, f.name, slice_str(f.name), &failure);
    }
    return rc;
}

static int get_file(int i)
{
    struct manifest_file f = file_at(i);
    struct bytes data = {0};
    int rc = manifest_get(location, &f, &data, &failure);
    assert_true(rc != 0 || slice_eq_str(bytes_slice(&data), f.name));
    bytes_free(&data);
    return rc;
}

static void store_and_expect_files(void)
{
    assert_int_equal(put_files(FILES) | location_flush(location, &failure), 0);
    for (int i = 0; i < FILES; i++) {
        struct manifest_file f = file_at(i);
        location_expect(location, f.name, f.size_bytes);
    }
    bucket.now_ms = 0;
    bucket.requests[TIER_OP_GET] = 0;
}

static void test_writes_and_removals_overlap(void **state)
{
    (void)state;
    bucket.now_ms = 0;
    assert_int_equal(put_files(FILES), 0);
    assert_int_equal(get_file(FILES - 1), 0); /* it is still in flight */
    assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("second"), &failure), 0);
    assert_int_equal(bucket.store.n, FILES + 1);
    assert_true(bucket.now_ms < FILES * LATENCY_MS / 11); /* three requests for each file */
    bucket.now_ms = 0;
    for (int i = 0; i < FILES; i++) {
        struct manifest_file f = file_at(i);
        assert_int_equal(location_remove_later(location, f.name, &failure), 0);
    }
    assert_int_equal(location_flush(location, &failure), 0);
    assert_int_equal(bucket.store.n, 1);
    assert_true(bucket.now_ms < FILES * LATENCY_MS / 25);
}

static void test_a_failed_removal_is_returned_once(void **state)
{
    static const int removals[] = {2, FILES}; /* it is noticed after the last one, or before */
    (void)state;
    assert_int_equal(put_files(FILES), 0);
    bucket.locked = "topics/1";
    for (int k = 0; k < 2; k++) {
        int rc = 0;
        for (int i = 0; i < removals[k] && rc == 0; i++) {
            struct manifest_file f = file_at(i);
            rc = location_remove_later(location, f.name, &failure);
        }
        assert_int_not_equal(rc != 0 ? rc : location->remove(location, "other", &failure), 0);
        assert_non_null(strstr(failure.msg, "locked"));
        assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("second"), &failure), 0);
    }
    expect_contents(MANIFEST_DONE, "second");
}

static void test_dropped_writes_are_repeated(void **state)
{
    (void)state;
    bucket.drops = "topics/1";
    bucket.drops_left = 5;
    assert_int_equal(put_files(40) | location_flush(location, &failure), 0);
    assert_int_equal(bucket.store.n, 41);
    bucket.drops = "";
    for (int i = 0; i < 2; i++) {
        const char *name = i == 0 ? MANIFEST_DONE : "topics/0"; /* with and without a guard */
        bucket.drops_left = 2;
        assert_int_equal(location->put(location, name, SLICE_LIT("second"), &failure), 0);
        expect_contents(name, "second");
    }
}

static void test_nothing_changes_after_a_lost_write(void **state)
{
    (void)state;
    bucket.drops = "topics/7";
    bucket.drops_left = INT32_MAX;
    assert_int_equal(put_files(10), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("second"), &failure),
                         ERR_UNAVAILABLE);
        assert_non_null(strstr(failure.msg, "topics/7: the store has confirmed the write"));
        bucket.drops_left = 0; /* the file is missing all the same */
    }
    assert_int_equal(location->remove(location, "topics/0", &failure), ERR_UNAVAILABLE);
    assert_int_equal(location_remove_later(location, "topics/0", &failure), ERR_UNAVAILABLE);
    expect_contents(MANIFEST_DONE, "first");
    expect_contents("topics/0", "topics/0");
}

static void test_no_manifest_names_a_file_that_the_store_has_lost(void **state)
{
    struct sim_store earlier = {0};
    (void)state;
    assert_int_equal(put_files(100) | location_flush(location, &failure), 0);
    sim_store_snapshot(&bucket.store, &earlier);
    assert_int_equal(put_files(101) | location_flush(location, &failure), 0);
    sim_store_go_back(&bucket.store, &earlier, "");
    sim_store_free(&earlier);
    assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("second"), &failure), ERR_IO);
    assert_non_null(strstr(failure.msg, "topics/100: the store has lost this file"));
    expect_contents(MANIFEST_DONE, "first");
}

static void test_another_writer_is_noticed(void **state)
{
    struct buf *other = buf_from("other", 5);
    (void)state;
    (void)sim_store_put(&bucket.store, MANIFEST_DONE, other);
    buf_unref(other);
    assert_int_equal(location->put(location, MANIFEST_DONE, SLICE_LIT("second"), &failure),
                     ERR_CONFLICT);
    assert_int_equal(location->remove(location, MANIFEST_DONE, &failure), 0);
    expect_contents(MANIFEST_DONE, "other");
}

static void test_a_proxy_causes_no_damage(void **state)
{
    static const int statuses[] = {200, 403, 404};
    (void)state;
    assert_int_equal(put_files(3) | location_flush(location, &failure), 0);
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        bucket.proxy_status = statuses[i];
        for (int requests = 1; requests < 12; requests++) {
            struct bytes text = {0};
            bucket.proxy_until_ms = bucket.now_ms + (int64_t)requests * LATENCY_MS + 1;
            assert_int_equal(get_file(0), 0);
            bucket.proxy_until_ms = bucket.now_ms + (int64_t)requests * LATENCY_MS + 1;
            assert_int_equal(location->get(location, MANIFEST_DONE, 100, &text, &failure), 0);
            assert_string_equal(bytes_cstr(&text), "first");
            bytes_free(&text);
        }
    }
    sim_store_find(&bucket.store, "topics/1")->is_damaged = true;
    sim_store_find(&bucket.store, "topics/2")->is_lost = true;
    assert_int_equal(get_file(1), ERR_CORRUPT);
    assert_int_equal(get_file(2), ERR_CORRUPT);
}

static void test_a_bare_404_is_doubtful(void **state)
{
    struct location *reader = location_over(&bucket.executor, LOCATION_IN_BUCKET, "s3://b", false);
    struct bytes text = {0};
    (void)state;
    bucket.proxy_status = 404;
    bucket.proxy_until_ms = INT64_MAX;
    assert_int_equal(reader->get(reader, MANIFEST_DONE, 100, &text, &failure), ERR_NOT_FOUND);
    assert_non_null(strstr(location_absence_note(reader), "proxy"));
    bucket.proxy_until_ms = 0;
    assert_int_equal(reader->get(reader, "absent", 100, &text, &failure), ERR_NOT_FOUND);
    assert_string_equal(location_absence_note(reader), "");
    reader->close(reader);
}

static void test_reads_in_order_overlap(void **state)
{
    (void)state;
    store_and_expect_files();
    sim_store_find(&bucket.store, "topics/300")->is_damaged = true;
    for (int i = 0; i < FILES; i += i == 100 ? 3 : 1)
        assert_int_equal(get_file(i), i == 300 ? ERR_CORRUPT : 0);
    assert_true(bucket.now_ms < FILES * LATENCY_MS / 18);
    assert_true(bucket.requests[TIER_OP_GET] <= FILES + 3);
}

static void test_scattered_reads_fetch_nothing_else(void **state)
{
    (void)state;
    store_and_expect_files();
    for (int i = 0; i < 20; i++)
        assert_int_equal(get_file((100 + 250 * i) % FILES), 0);
    assert_int_equal(bucket.requests[TIER_OP_GET], 20);
    for (int i = 0; i < 50; i++) /* closes with reads in flight */
        assert_int_equal(get_file(i), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {TEST(test_writes_and_removals_overlap),
                                       TEST(test_dropped_writes_are_repeated),
                                       TEST(test_a_failed_removal_is_returned_once),
                                       TEST(test_another_writer_is_noticed),
                                       TEST(test_nothing_changes_after_a_lost_write),
                                       TEST(test_no_manifest_names_a_file_that_the_store_has_lost),
                                       TEST(test_a_proxy_causes_no_damage),
                                       TEST(test_a_bare_404_is_doubtful),
                                       TEST(test_reads_in_order_overlap),
                                       TEST(test_scattered_reads_fetch_nothing_else)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
