/* Objects, their pieces and their names. */
#include "base/codec.h"
#include "base/random.h"
#include "tier/correction.h"
#include "tier/lineage.h"
#include "tier/object.h"
#include "tier/piece.h"
#include "txn/producer.h"
#include "wire/batch.h"

#include <openssl/sha.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { BATCHES = 10, RECORDS = 3, FIRST = 100 };

/* Each record has ten times its offset as its time. The object begins inside its first batch. */
static struct tier_entry write_object(struct tier_writer *w, size_t *batch_bytes)
{
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    for (int64_t base = FIRST; base < FIRST + BATCHES * RECORDS; base += RECORDS) {
        for (int64_t i = 0; i < RECORDS; i++)
            wire_batch_builder_add(&builder, 10 * (base + i), SLICE_NULL, SLICE_LIT("v"), NULL, 0);
        bytes_clear(&batch);
        assert_int_equal(wire_batch_builder_finish(&builder, &batch, NULL), 0);
        wire_batch_set_base_offset(batch.p, base);
        if (base == FIRST)
            tier_writer_init(w, FIRST + 1, (uint32_t)(4 * batch.n), 1);
        tier_writer_add(w, bytes_slice(&batch), 10 * (base + RECORDS - 1));
    }
    *batch_bytes = batch.n;
    bytes_free(&batch);
    wire_batch_builder_free(&builder);
    return tier_writer_finish(w, 7, 0);
}

static enum tier_status download(const struct tier_writer *w, const struct tier_entry *e, int flip)
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, "x");
    op->size_bytes = e->block_bytes;
    memcpy(op->digest, e->digest, sizeof op->digest);
    op->body = buf_from(w->body->data + e->position, e->block_bytes);
    if (flip >= 0)
        op->body->data[flip] ^= 1;
    tier_op_verify(op);
    enum tier_status status = op->status;
    tier_op_free(op);
    return status;
}

static void test_every_byte_is_under_a_digest(void **state)
{
    struct tier_writer w;
    struct tier_block footer;
    size_t batch_bytes, covered;
    (void)state;
    struct tier_entry object = write_object(&w, &batch_bytes);
    assert_true(object.first == FIRST + 1 && object.end == FIRST + BATCHES * RECORDS);
    assert_true(object.size_bytes == (int64_t)(BATCHES * batch_bytes) && object.objects == 1);
    assert_int_equal(object.newest_ms, 10 * (object.end - 1));
    assert_true(tier_block_open(slice_from(buf_bytes(w.body), object.position), &footer));
    assert_int_equal(footer.entries_n, 3);
    covered = object.block_bytes;
    assert_int_equal(download(&w, &object, -1), TIER_OK);
    assert_int_equal(download(&w, &object, 9), TIER_DAMAGED);
    for (uint32_t i = 0; i < footer.entries_n; i++) {
        struct tier_entry piece = tier_block_entry(&footer, i);
        covered += piece.block_bytes;
        assert_int_equal(download(&w, &piece, -1), TIER_OK);
        assert_int_equal(download(&w, &piece, 7), TIER_DAMAGED); /* which a batch's CRC omits */
    }
    assert_int_equal(covered, w.body->n);
    tier_writer_free(&w);
}

/* Whether a download of the footer gives its right bytes although these bits have flipped. */
static bool survives(struct slice footer, const size_t *bit, size_t bits_n)
{
    struct tier_entry entry = {.level = TIER_LEVEL_OBJECT, .block_bytes = (uint32_t)footer.n};
    struct tier_op *op = tier_op_new(TIER_OP_GET, "x");
    SHA256(footer.p, footer.n, entry.digest);
    tier_op_select_block(op, &entry);
    op->body = buf_from(footer.p, footer.n);
    for (size_t i = 0; i < bits_n; i++)
        op->body->data[bit[i] / 8] ^= (uint8_t)(1U << bit[i] % 8);
    tier_op_verify(op);
    bool is_ok = op->status == TIER_OK;
    assert_true(!is_ok || (op->was_corrected && slice_eq(buf_bytes(op->body), footer)));
    tier_op_free(op);
    return is_ok;
}

static void test_a_footer_survives_a_flipped_bit(void **state)
{
    struct tier_writer w;
    size_t batch_bytes;
    uint64_t random = 725;
    (void)state;
    struct tier_entry object = write_object(&w, &batch_bytes);
    struct slice footer = slice_from(buf_bytes(w.body), object.position);
    struct slice of_0_7_0 = slice_of(footer.p, footer.n - 8 - CORRECTION_CODE_BYTES);
    assert_true(tier_block_is_valid(footer, TIER_LEVEL_OBJECT));
    assert_true(tier_block_is_valid(of_0_7_0, TIER_LEVEL_OBJECT));
    for (size_t bit = 0; bit < 8 * footer.n; bit++)
        assert_true(survives(footer, &bit, 1));
    for (int i = 0; i < 100; i++) {
        size_t bit = random_next(&random) % (8 * of_0_7_0.n);
        assert_true(survives(of_0_7_0, &bit, 1));
        size_t in_two_bytes[] = {bit, (bit + 8 + random_next(&random) % 800) % (8 * of_0_7_0.n)};
        assert_false(survives(footer, in_two_bytes, 2));
    }
    tier_writer_free(&w);
}

static void test_ranges_and_times_in_a_piece(void **state)
{
    struct tier_writer w;
    struct tier_batches r;
    size_t n;
    int64_t offset, ms;
    (void)state;
    (void)write_object(&w, &n);
    struct slice piece = slice_of(w.body->data, 4 * n);
    assert_true(tier_piece_range(piece, FIRST + 4, INT64_MAX, 2 * n + 1, &r));
    assert_true(r.bytes.p == piece.p + n && r.bytes.n == 2 * n && r.next_offset == FIRST + 9);
    assert_true(tier_piece_range(piece, FIRST + 4, INT64_MAX, 1, &r) && r.bytes.n == n);
    assert_true(tier_piece_range(piece, FIRST, FIRST + 8, UINT64_MAX, &r) && r.bytes.n == 2 * n);
    assert_true(tier_piece_range(piece, FIRST, FIRST + 2, UINT64_MAX, &r) && r.bytes.n == 0);
    assert_false(tier_piece_range(piece, FIRST - 1, INT64_MAX, 1, &r));
    assert_false(tier_piece_range(piece, FIRST + 12, INT64_MAX, 1, &r));
    assert_true(tier_piece_find_time(piece, 0, INT64_MAX, 10 * (FIRST + 4) - 9, &offset, &ms));
    assert_true(offset == FIRST + 4 && ms == 10 * offset);
    assert_true(tier_piece_find_time(piece, FIRST + 1, INT64_MAX, 0, &offset, &ms));
    assert_int_equal(offset, FIRST + 1);
    assert_false(tier_piece_find_time(piece, 0, FIRST + 4, 10 * (FIRST + 4), &offset, &ms));
    tier_writer_free(&w);
}

static void test_a_root_is_kept_as_far_as_histories_agree(void **state)
{
    static const struct {
        const char *root, *now;
        int64_t end;
    } cases[] = {
        {"", "00000000000000a0:0!,00000000000000b0:60", INT64_MAX}, /* of release 0.4.0 */
        {"00000000000000a0:0!", "00000000000000a0:0!,00000000000000b0:60", 60},
        {"00000000000000a0:0!,00000000000000c0:40", "00000000000000a0:0!", INT64_MAX},
        {"00000000000000a0:0!,00000000000000c0:40", "00000000000000a0:0!,00000000000000b0:60", 60},
    };
    struct tier_entry e = {.level = TIER_LEVEL_OBJECT, .end = 1, .block_bytes = 1};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes bytes = {0};
        struct tier_block root;
        struct history_chain now;
        tier_block_write(&bytes, &e, 1);
        tier_section_write(&bytes, TIER_SECTION_HISTORY, slice_str(cases[i].root));
        history_chain_read(slice_str(cases[i].now), &now);
        assert_true(tier_block_open(bytes_slice(&bytes), &root));
        assert_true(tier_root_kept_end(&root, &now) == cases[i].end);
        bytes_free(&bytes);
    }
}

static void test_a_root_of_an_abandoned_history_is_told_apart(void **state)
{
    struct bytes common = {0}, abandoned = {0}, bytes = {0};
    struct tier_entry e = {.level = TIER_LEVEL_OBJECT, .end = 1, .block_bytes = 1};
    struct tier_block root;
    (void)state;
    tier_lineage_write(&common, SLICE_NULL, 1, 2);
    tier_lineage_write(&abandoned, bytes_slice(&common), 9, 5);
    tier_block_write(&bytes, &e, 1);
    tier_section_write(&bytes, TIER_SECTION_LINEAGE, bytes_slice(&abandoned));
    assert_true(tier_block_open(bytes_slice(&bytes), &root));
    for (uint64_t version = 2; version < 8; version++) {
        for (int32_t epoch = 1; epoch < 10; epoch += 4) {
            struct partition_tier row = {
                .root = {.size_bytes = 1, .leader_epoch = epoch, .version = version}};
            assert_int_equal(tier_lineage_includes(&root, &row), epoch == (version < 5 ? 1 : 9));
        }
    }
    bytes_free(&common);
    bytes_free(&abandoned);
    bytes_free(&bytes);
}

/* Stores outlive releases, so these bytes and names must not change. */
static void test_the_stored_form(void **state)
{
    struct tier_entry e = {.level = TIER_LEVEL_PAGE,
                           .leader_epoch = 1,
                           .first = 2,
                           .end = 3,
                           .first_ms = 4,
                           .newest_ms = 5,
                           .oldest_ms = 11,
                           .newest_record_ms = 12,
                           .size_bytes = 6,
                           .objects = 7,
                           .version = 8,
                           .position = 9,
                           .block_bytes = 10,
                           .digest = {0xab}},
                      parsed;
    struct bytes block = {0}, hex = {0};
    char prefix[TIER_PREFIX_MAX], name[TIER_NAME_MAX];
    (void)state;
    tier_block_write(&block, &e, 1);
    tier_section_write(&block, 0x55, SLICE_LIT("x"));
    hex_add(&hex, bytes_slice(&block));
    assert_string_equal(bytes_cstr(&hex),
                        "5752543100000001020000000000000100000000000000020000000000000003"
                        "0000000000000004000000000000000500000000000000060000000000000007"
                        "0000000000000008000000090000000a"
                        "ab00000000000000000000000000000000000000000000000000000000000000"
                        "000000000000000b000000000000000c"
                        "000000550000000178");
    assert_true(tier_block_is_valid(bytes_slice(&block), TIER_LEVEL_ROOT));
    assert_false(tier_block_is_valid(bytes_slice(&block), TIER_LEVEL_PAGE));
    tier_prefix(SLICE_LIT("c"), &(struct topic_id){{0xcd}}, 12, prefix);
    tier_name(prefix, &e, true, name);
    assert_string_equal(name,
                        "c/cd000000000000000000000000000000/12/index/0000000000000002-00000001-"
                        "0000000000000008-0000000a-ab000000000000000000000000000000000000000000"
                        "00000000000000000000.copy");
    char *own = name + strlen(prefix);
    assert_true(tier_name_parse(slice_str(own), &parsed) && tier_name_eq(&parsed, &e));
    assert_false(tier_name_parse(slice_of(own, strlen(own) - 1), &parsed));
    assert_false(tier_name_parse(SLICE_LIT("data/notes.txt"), &parsed));
    bytes_free(&block);
    bytes_free(&hex);
}

static void test_a_new_replica_knows_the_producers_before_its_start(void **state)
{
    struct txn_producers *leader = txn_producers_new(&(struct txn_config){0});
    struct txn_producers *replica = txn_producers_new(&(struct txn_config){0});
    struct txn_batch idle = {1, 0, 0, 2}, before = {2, 0, 0, 1}, after = {2, 0, 1, 1};
    struct txn_stored stored;
    struct bytes note = {0};
    (void)state;
    txn_record(leader, &idle, 0, -1, 0);
    txn_record(leader, &before, 2, -1, 0);
    txn_record(leader, &after, 3, -1, 0);
    txn_encode_before(leader, 3, SIZE_MAX, &note);
    assert_int_equal(txn_decode(replica, bytes_slice(&note), 0, NULL), 0);
    assert_int_equal(txn_check(replica, &idle, 0, &stored), TXN_DUPLICATE);
    assert_int_equal(stored.last_offset, 1);
    assert_int_equal(txn_check(replica, &before, 0, &stored), TXN_DUPLICATE);
    assert_int_equal(txn_check(replica, &after, 0, &stored), TXN_NEXT);
    bytes_free(&note);
    txn_producers_free(leader);
    txn_producers_free(replica);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_byte_is_under_a_digest),
        cmocka_unit_test(test_a_footer_survives_a_flipped_bit),
        cmocka_unit_test(test_ranges_and_times_in_a_piece),
        cmocka_unit_test(test_a_root_is_kept_as_far_as_histories_agree),
        cmocka_unit_test(test_a_root_of_an_abandoned_history_is_told_apart),
        cmocka_unit_test(test_the_stored_form),
        cmocka_unit_test(test_a_new_replica_knows_the_producers_before_its_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
