/* Summaries omit the IDs that are at home (docs/internals/broker.md). Each ID is a number, and is
 * its record's key. The memory is so small that a summary has room for only a few hundred. */
#include "../governed.h"

#include "broker/partitions/once/once_summary.h"
#include "policy/partitioner.h"

#define PAID "shop.paid"

enum { MEMORY_BYTES = 64 << 10, BATCH_IDS = 50, MANY_IDS = 6000, FEW_IDS = 90 };

struct run {
    struct shop shop;
    struct key_layout layout;
};

static void set_layout(struct run *r, int32_t partitions_n)
{
    char text[512];
    snprintf(text, sizeof text,
             ",{\"kind\":\"Topic\",\"name\":\"" PAID "\",\"team\":\"orders\",\"value\":{\"format\":"
             "\"bytes\"},\"partitions\":%d,\"once\":{\"header\":\"id\"}}",
             (int)partitions_n);
    shop_apply(&r->shop, text);
    r->layout = (struct key_layout){.partitions_n = partitions_n};
    world_run_ms(r->shop.w, 2000);
}

static struct run run_open(uint64_t seed)
{
    struct run r = {.shop = shop_open(&(struct world_options){
                        .seed = seed, .replay_memory_bytes = MEMORY_BYTES})};
    set_layout(&r, 3);
    return r;
}

static void restart(struct run *r)
{
    world_crash(r->shop.w);
    world_start(r->shop.w, NULL);
    r->shop.conn = world_connect(r->shop.w);
    world_run_ms(r->shop.w, 2000);
}

/* Sends the IDs [from, to), each to the partition that is `shift` after its home. */
static void send_ids(struct run *r, int from, int to, int32_t shift)
{
    for (int32_t partition = 0; partition < r->layout.partitions_n; partition++) {
        for (int next = from; next < to;) {
            struct client_producer none = CLIENT_PRODUCER_NONE;
            struct client_record record[BATCH_IDS];
            struct wire_record_header header[BATCH_IDS];
            char id[BATCH_IDS][12];
            struct bytes batch = {0};
            size_t n = 0;
            for (; next < to && n < BATCH_IDS; next++) {
                snprintf(id[n], sizeof id[n], "%d", next);
                struct slice text = slice_str(id[n]);
                if ((key_partition(r->layout, text) + shift) % r->layout.partitions_n != partition)
                    continue;
                header[n] = (struct wire_record_header){SLICE_LIT("id"), text};
                record[n] = (struct client_record){
                    .key = id[n], .value = text, .header = &header[n], .headers_n = 1};
                n++;
            }
            if (n == 0)
                break;
            client_batch(r->shop.w, &none, record, n, &batch);
            struct client_outcome o =
                client_produce_batch(r->shop.w, r->shop.conn, PAID, partition, bytes_slice(&batch));
            assert_int_equal(o.error, 0);
            bytes_free(&batch);
            world_run_ms(r->shop.w, 20);
        }
    }
}

/* A batch that has only repeats takes no offsets. */
static int64_t count_offsets(struct run *r)
{
    int64_t n = 0;
    for (int32_t i = 0; i < r->layout.partitions_n; i++)
        n += client_list_offset(r->shop.w, r->shop.conn, PAID, i, -1);
    return n;
}

static void assert_small_summary(struct run *r, int id)
{
    const struct broker *b = world_broker(r->shop.w);
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(PAID));
    assert_true(once_summary_is_complete(b, t));
    assert_int_equal(b->partitions.once.summary_bytes, 0);
    for (int32_t i = 0; i < r->layout.partitions_n; i++) {
        struct admit_id other = {.present = true, .is_key = true, .home = 1};
        be32_put(other.bytes, (uint32_t)id);
        assert_int_equal(once_summary_may_hold(b, t, i, &other), i == other.home);
    }
}

static void test_ids_at_home_need_no_room(void **state)
{
    (void)state;
    struct run r = run_open(1);
    send_ids(&r, 0, MANY_IDS, 0);
    assert_small_summary(&r, 1);
    restart(&r);
    assert_small_summary(&r, 2);
    send_ids(&r, MANY_IDS, 2 * MANY_IDS, 0);
    /* Each partition announces once that it uses its home. */
    assert_int_equal(world_broker(r.shop.w)->partitions.once.questions, r.layout.partitions_n);
    send_ids(&r, 0, FEW_IDS, 1);
    assert_int_equal(count_offsets(&r), 2 * MANY_IDS);
    world_free(r.shop.w);
}

/* Single IDs away from home come between the others, in files and in memory. */
static void test_ids_away_from_home_are_listed(void **state)
{
    (void)state;
    enum { ROUNDS = 12, EACH = 30 };
    struct run r = run_open(2);
    for (int from = 0; from < ROUNDS * EACH; from += EACH) {
        send_ids(&r, from, from + EACH - 1, 0);
        send_ids(&r, from + EACH - 1, from + EACH, from / EACH % 3);
    }
    restart(&r);
    const struct broker *b = world_broker(r.shop.w);
    assert_int_equal(once_summary_count_missing(b), 0);
    for (int id = EACH - 1; id < ROUNDS * EACH; id += EACH) {
        send_ids(&r, id - 1, id + 1, 0);
        assert_int_equal(count_offsets(&r), ROUNDS * EACH);
    }
    world_free(r.shop.w);
}

static void test_added_partitions_move_the_homes(void **state)
{
    (void)state;
    struct run r = run_open(3);
    int ids_n = 3 * FEW_IDS;
    send_ids(&r, 0, ids_n, 0);
    set_layout(&r, 4);
    for (int round = 0; round < 2; round++) {
        send_ids(&r, ids_n, ids_n + FEW_IDS, 0); /* the homes are confirmed again */
        ids_n += FEW_IDS;
        assert_int_equal(once_summary_count_missing(world_broker(r.shop.w)), 0);
        send_ids(&r, 0, ids_n, 0);
        assert_int_equal(count_offsets(&r), ids_n);
        restart(&r);
    }
    world_free(r.shop.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ids_at_home_need_no_room),
        cmocka_unit_test(test_ids_away_from_home_are_listed),
        cmocka_unit_test(test_added_partitions_move_the_homes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
