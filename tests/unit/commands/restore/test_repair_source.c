/* A copy of a segment that cannot be read completely still gives the batches that can. */
#include "commands/restore/steps.h"

#include "os/files.h"
#include "os/mapped_file.h"
#include "wire/batch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void fill_segment(size_t size_bytes, struct bytes *out)
{
    struct wire_batch_builder bb;
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    for (int64_t offset = 0; out->n < size_bytes; offset++) {
        size_t at = out->n;
        wire_batch_builder_add(&bb, 1, SLICE_NULL, SLICE_LIT("value"), NULL, 0);
        assert_int_equal(wire_batch_builder_finish(&bb, out, NULL), 0);
        wire_batch_set_base_offset(out->p + at, offset);
    }
    wire_batch_builder_free(&bb);
}

/* The pages that a mapped file loses cannot be read, like those on a bad sector. */
static void test_unreadable_pages(void **state)
{
    size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    char path[] = "/tmp/writ-segment-XXXXXX";
    struct bytes segment = {0}, got = {0};
    struct repair_source s;
    struct wire_batch first;
    struct err err = {0};
    (void)state;
    fill_segment(3 * page_bytes, &segment);
    assert_int_equal(wire_batch_parse(bytes_slice(&segment), &first, NULL), 0);
    int fd = mkstemp(path);
    assert_true(fd >= 0 && file_write_all(fd, bytes_slice(&segment)));
    assert_int_equal(repair_source_open(&s, NULL, path, "t", 0, &err), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(ftruncate(fd, (off_t)page_bytes), 0);
    assert_int_equal(repair_source_read(&s, 0, INT64_MAX, SIZE_MAX, &got, &err), 0);
    assert_int_equal(got.n, page_bytes - page_bytes % first.bytes.n);
    assert_memory_equal(got.p, segment.p, got.n);
    assert_in_range(mapped_file_unreadable_bytes(), 2 * page_bytes, segment.n - page_bytes);
    repair_source_close(&s);
    (void)close(fd);
    bytes_free(&segment);
    bytes_free(&got);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_unreadable_pages)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
