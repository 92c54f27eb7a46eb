/* An object's index of IDs and its list of attachments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/codec.h"
#include "events/record_ids.h"
#include "tier/attachments.h"
#include "tier/ids.h"

static void object_begin(struct tier_writer *w)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    wire_batch_put_empty(batch, 0, 99, 0);
    tier_writer_init(w, 0, 1000, 1000);
    tier_writer_add(w, slice_of(batch, sizeof batch), -1);
}

static struct slice block_of(const struct tier_writer *w, const struct tier_entry *e)
{
    assert_true((size_t)e->position + e->block_bytes <= w->body->n);
    return slice_of(w->body->data + e->position, e->block_bytes);
}

static struct tier_block object_end(struct tier_writer *w)
{
    struct tier_entry object = tier_writer_finish(w, 0, 0);
    struct tier_block footer;
    assert_true(tier_block_is_valid(block_of(w, &object), TIER_LEVEL_OBJECT));
    assert_true(tier_block_open(block_of(w, &object), &footer));
    return footer;
}

/* Objects outlive releases. */
static void test_the_hash_does_not_change(void **state)
{
    (void)state;
    assert_int_equal(record_ids_hash(SLICE_LIT("order-1"), 7), 0x357394f1);
    assert_int_equal(record_ids_hash(SLICE_LIT("4BF92F3577B34DA6A3CE929D0E0E4736"), 7),
                     record_ids_hash(SLICE_LIT("4bf92f3577b34da6a3ce929d0e0e4736"), 7));
}

static void test_every_entry_is_in_its_bucket(void **state)
{
    enum { IDS_N = 10000, SPREAD = 429496 };
    struct tier_writer w;
    struct tier_ids ids = {.head = {.key = 1, .rules = 2, .has_undecodable = true}};
    struct tier_ids_head head;
    (void)state;
    object_begin(&w);
    for (uint32_t position = 0; position < 2 * IDS_N; position++)
        tier_ids_add(&ids, position * 7919 % IDS_N * SPREAD, position);
    tier_ids_write(&ids, &w);
    struct tier_block footer = object_end(&w);
    assert_true(tier_ids_open(&footer, &head) && head.key == 1 && head.rules == 2 &&
                head.has_undecodable);
    for (uint32_t position = 0, found; position < IDS_N; position++) {
        uint32_t hash = position * 7919 % IDS_N * SPREAD;
        struct tier_entry entry;
        assert_true(tier_ids_bucket(&footer, hash, &entry) && entry.block_bytes < w.body->n / 4);
        struct slice bucket = block_of(&w, &entry);
        assert_true(tier_ids_next(bucket, hash, 0, &found) && found == position);
        assert_true(tier_ids_next(bucket, hash, position + 1, &found) && found == position + IDS_N);
        assert_false(tier_ids_next(bucket, hash, found + 1, &found));
        assert_false(tier_ids_next(bucket, hash + 1, 0, &found));
    }
    tier_ids_free(&ids);
    tier_writer_free(&w);
}

static void test_nothing_differs_from_unknown(void **state)
{
    (void)state;
    for (int is_partial = 0; is_partial <= 1; is_partial++) {
        struct tier_writer w;
        struct tier_ids ids = {.is_partial = is_partial};
        struct tier_ids_head head;
        struct tier_uses uses;
        struct tier_entry entry;
        object_begin(&w);
        tier_uses_init(&uses, 0);
        uses.is_partial = is_partial;
        tier_uses_write(&uses, &w);
        tier_ids_write(&ids, &w);
        assert_int_equal(w.body->n, WIRE_BATCH_HEADER_BYTES);
        struct tier_block footer = object_end(&w);
        assert_int_equal(tier_uses_block(&footer, &entry), is_partial ? TIER_FAILED : TIER_NONE);
        assert_int_equal(tier_ids_open(&footer, &head), !is_partial);
        assert_true(is_partial || !tier_ids_bucket(&footer, 5, &entry));
        tier_uses_free(&uses);
        tier_writer_free(&w);
    }
}

/* The uses as "digest@offset", with one letter for a digest. */
static void expect_uses(struct slice block, int64_t from, int64_t end, size_t max_bytes,
                        const char *wanted, int64_t next)
{
    struct bytes uses = {0}, text = {0};
    assert_int_equal(tier_uses_copy(block, from, end, max_bytes, &uses), next);
    for (size_t at = 0; at < uses.n; at += TIER_USE_BYTES)
        bytes_printf(&text, "%c@%d ", uses.p[at], (int)be64_get(uses.p + at + TIER_DIGEST_BYTES));
    assert_string_equal(bytes_cstr(&text), wanted);
    bytes_free(&uses);
    bytes_free(&text);
}

static void test_uses_have_their_last_offsets(void **state)
{
    static const struct {
        uint8_t digest[TIER_DIGEST_BYTES];
        int64_t offset;
    } named[] = {{{'a'}, 1}, {{'c'}, 5}, {{'b'}, 5}, {{'d'}, 20}, {{'a'}, 90}};
    struct tier_writer w;
    struct tier_uses uses;
    struct tier_entry entry;
    (void)state;
    object_begin(&w);
    tier_uses_init(&uses, 0);
    for (size_t i = 0; i < sizeof named / sizeof *named; i++)
        tier_uses_add(&uses, named[i].digest, named[i].offset);
    tier_uses_write(&uses, &w);
    struct tier_block footer = object_end(&w);
    assert_int_equal(tier_uses_block(&footer, &entry), TIER_FOUND);
    struct slice block = block_of(&w, &entry);
    expect_uses(block, 0, 100, 1000, "b@5 c@5 d@20 a@90 ", 100);
    expect_uses(block, 0, 100, 1, "b@5 c@5 ", 20); /* the uses of one record stay together */
    expect_uses(block, 20, 100, 1, "d@20 ", 90);
    expect_uses(block, 0, 3, 1, "b@2 c@2 d@2 a@2 ",
                3); /* a gap has the last use of a, but not the first */
    expect_uses(block, 91, 100, 1, "", 100);
    tier_uses_free(&uses);
    tier_writer_free(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_hash_does_not_change),
                                       cmocka_unit_test(test_every_entry_is_in_its_bucket),
                                       cmocka_unit_test(test_nothing_differs_from_unknown),
                                       cmocka_unit_test(test_uses_have_their_last_offsets)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
