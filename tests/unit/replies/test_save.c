/* What a bookmark keeps, and when the next one is due. */
#include "base/mem.h"
#include "replies/bookmark.h"
#include "replies/progress.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { WITHIN_MS = 60000, START_MS = 1000000 };

static int open_file(const struct gateway *g, uint64_t size_bytes, struct scratch_file **out,
                     struct err *err)
{
    (void)g, (void)err;
    *out = mem_alloc(size_bytes);
    return 0;
}

static int write_file(struct scratch_file *f, uint64_t at, struct slice data, struct err *err)
{
    (void)err;
    memcpy((char *)f + at, data.p, data.n);
    return 0;
}

static int read_file(struct scratch_file *f, uint64_t at, void *out, size_t n, struct err *err)
{
    (void)err;
    memcpy(out, (char *)f + at, n);
    return 0;
}

static void close_file(struct scratch_file *f)
{
    mem_free(f);
}

/* Two partitions of requests and one of replies, which begin at offset 100. */
static struct progress *begin(void)
{
    static const struct scratch_io io = {open_file, write_file, read_file, close_file};
    static const struct view_relation relation;
    struct progress *p = MEM_NEW(struct progress);
    *p = (struct progress){.relation = &relation,
                           .source = mem_zalloc(2, sizeof *p->source),
                           .sources_n = 2,
                           .since_ms = START_MS,
                           .matched_ms = START_MS};
    join_init(&p->join, &io, NULL);
    p->join.within_ms = WITHIN_MS;
    for (size_t k = 0; k < p->sources_n; k++) {
        struct source *s = &p->source[k];
        s->role = k == 0 ? LANE_REQUESTS : LANE_REPLIES;
        s->lanes_n = k == 0 ? 2 : 1;
        s->lane = mem_zalloc((size_t)s->lanes_n, sizeof *s->lane);
        for (int32_t i = 0; i < s->lanes_n; i++) {
            s->lane[i] = (struct lane){.role = s->role, .partition = i};
            lane_begin_at(&s->lane[i], 100, START_MS);
        }
    }
    return p;
}

/* The lane reads up to this offset, and finds nothing that concerns the relation. */
static void read_until(struct lane *l, int64_t end, int64_t now_ms)
{
    struct view_partition partitions[2] = {0};
    struct lane_context c = {.topic = &(struct view_topic){.partition = partitions},
                             .asked_ms = now_ms,
                             .got_ms = now_ms};
    struct poll_item item = {.got = {.high_watermark = end, .last_stable_offset = end}};
    lane_take(l, &c, &item);
    l->position = end;
    lane_take(l, &c, &item);
}

static struct bookmark save(struct progress *p)
{
    struct bytes data = {0};
    struct relation_place *accounted;
    size_t accounted_n;
    struct bookmark c;
    struct err err;
    assert_int_equal(progress_save(p, 1, &data, &accounted, &accounted_n, &err), 0);
    assert_true(bookmark_decode(bytes_slice(&data), INT64_MAX, &c));
    bytes_free(&data);
    mem_free(accounted);
    return c;
}

/* Partition 1 was far behind when the last bookmark was made, so it has older requests. */
static void test_a_held_request_stays_held(void **state)
{
    struct progress *p = begin();
    struct err err;
    (void)state;
    p->source->lane[0].resume = 100;
    id_entries_add(&p->join.new_requests,
                   (struct id_entry){.time_ms = START_MS + 2, .offset = 7, .was_held = true});
    read_until(&p->source->lane[1], 20000, START_MS + 1);
    for (int64_t offset = 100; offset < 20000; offset++)
        id_entries_add(&p->join.new_requests, (struct id_entry){.hash = (uint64_t)offset,
                                                                .time_ms = START_MS + 1,
                                                                .offset = offset,
                                                                .partition = 1});
    assert_int_equal(join_match(&p->join, START_MS, &err), 0);
    struct bookmark c = save(p);
    assert_int_equal(c.lane[0].held.n, 1);
    assert_int_equal(c.lane[0].held.item[0].offset, 7);
    assert_int_equal(c.lane[1].resume, 100);
    bookmark_free(&c);
    progress_free(p);
}

/* Otherwise that reply would answer a request that comes during a restart, however much later. */
static void test_an_idle_relation_is_saved_until_its_last_reply_is_too_old(void **state)
{
    struct progress *p = begin();
    int64_t saves_n = 0, resume = 0;
    struct err err;
    (void)state;
    p->is_unsaved = true;
    for (int64_t now_ms = START_MS + 1000; now_ms < START_MS + 10 * WITHIN_MS; now_ms += 1000) {
        read_until(&p->source[0].lane[0], 100, now_ms);
        read_until(&p->source[0].lane[1], 100, now_ms);
        read_until(&p->source[1].lane[0], 101, now_ms);
        assert_int_equal(progress_match(p, now_ms, &err), 0);
        if (p->is_unsaved) {
            struct bookmark c = save(p);
            resume = c.lane[2].resume;
            saves_n++;
            bookmark_free(&c);
        }
    }
    assert_int_equal(resume, 101);
    assert_in_range(saves_n, 2, 6);
    progress_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_held_request_stays_held),
        cmocka_unit_test(test_an_idle_relation_is_saved_until_its_last_reply_is_too_old)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
