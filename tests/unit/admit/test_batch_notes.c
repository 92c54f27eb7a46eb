/* A note must never change what the broker makes of a batch. */
#include "../broker/governed.h"

#include "base/crc32c.h"

static struct bytes request_with(struct slice batch)
{
    struct wire_produce_request_partition partition[] = {{.records = batch},
                                                         {.index = 1, .records = batch}};
    struct wire_produce_request_topic topic = {
        .name = SLICE_LIT("t"), .partition_data = partition, .partition_data_n = 2};
    struct wire_produce_request request = {.topic_data = &topic, .topic_data_n = 1};
    struct bytes out = {0};
    wire_begin_request(&out,
                       &(struct wire_request_header){.api_key = WIRE_PRODUCE, .api_version = 7});
    assert_int_equal(wire_encode_request(WIRE_PRODUCE, 7, &request, &out), 0);
    return out;
}

static int64_t admit(struct slice records, const struct batch_note *note)
{
    const struct view_topic topic = {.timestamp_after_max_ms = INT64_MAX};
    struct wire_batch batch;
    int16_t error = admit_begin(records, note, 7, 1000, &batch, NULL);
    if (!error && wire_batch_codec(&batch) == WIRE_CODEC_NONE)
        error = admit_walk(&batch, note, &topic, 0, NULL);
    return error ? -error : batch.max_timestamp;
}

/* Returns whether the batch was walked in advance. */
static bool check(struct slice batch)
{
    struct bytes frame = request_with(batch);
    struct slice last = slice_of(frame.p + frame.n - batch.n, batch.n);
    struct batch_notes *notes = batch_notes_of_request(slice_of(frame.p + 4, frame.n - 4));
    const struct batch_note *note = batch_notes_find(notes, last);
    bool walked = note && note->walked;
    assert_int_equal(admit(last, note), admit(last, NULL));
    assert_null(batch_notes_find(notes, batch));
    assert_null(batch_notes_of_response(slice_of(frame.p + 4, frame.n - 4), 16));
    mem_free(notes);
    bytes_free(&frame);
    return walked;
}

static void test_every_flipped_bit_gets_the_same_result(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(1);
    struct client_record records[] = {{.value = SLICE_LIT("one")}, {.value = SLICE_LIT("two")}};
    struct client_producer producer = CLIENT_PRODUCER_NONE;
    struct bytes b = {0};
    client_batch(s.w, &producer, records, 2, &b);
    assert_true(check(bytes_slice(&b)));
    for (size_t i = 0; i < 8 * b.n; i++) {
        struct buf *changed = buf_from(b.p, b.n);
        changed->data[i / 8] ^= (uint8_t)(1 << i % 8);
        assert_true(!check(buf_bytes(changed)) || i / 8 < 16); /* offset and epoch are free */
        be32_put(changed->data + 17, crc32c(0, changed->data + 21, b.n - 21));
        (void)check(buf_bytes(changed));
        buf_unref(changed);
    }
    bytes_free(&b);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_flipped_bit_gets_the_same_result)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
