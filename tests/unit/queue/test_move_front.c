/* queue_store_move_front on random queues, against a table of their unfinished offsets. */
#include "base/random.h"
#include "queue/store.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PAGES = 3, OFFSETS = PAGES * QUEUE_PAGE_OFFSETS, SEEDS = 200, SPAN_MAX = 400 };

static void load_record(void *loaded, struct slice key, struct slice value)
{
    assert_true(queue_store_load(loaded, key, value));
}

static int64_t draw(uint64_t *seed, int64_t end)
{
    return (int64_t)(random_mix(++*seed) % (uint64_t)end);
}

/* Also past the front, as after an interrupted save. */
static void add_random_page(uint64_t *seed, int64_t number, struct bytes *pages)
{
    struct bytes page = {0};
    uint16_t next = 0;
    for (int64_t first = draw(seed, SPAN_MAX); first + SPAN_MAX < QUEUE_PAGE_OFFSETS;
         first = next + draw(seed, SPAN_MAX))
        queue_span_put(&page, &next,
                       &(struct queue_stored_span){.first = (uint16_t)first,
                                                   .last = (uint16_t)(first + draw(seed, SPAN_MAX)),
                                                   .deliveries = (uint16_t)(1 + draw(seed, 4))});
    queue_pages_add(pages, number, bytes_slice(&page));
    bytes_free(&page);
}

/* Sets the deliveries of each offset before `end` that the pages list. */
static void tabulate(struct slice pages, int64_t end, uint16_t deliveries[OFFSETS])
{
    struct queue_stored_span span;
    struct slice page;
    int64_t number;
    while (pages.n > 0 && queue_pages_next(&pages, &number, &page))
        for (uint16_t next = 0; page.n > 0 && queue_span_get(&page, &next, &span);)
            for (int64_t i = span.first; i <= span.last; i++)
                if (number * QUEUE_PAGE_OFFSETS + i < end)
                    deliveries[number * QUEUE_PAGE_OFFSETS + i] = span.deliveries;
}

static void check_seed(uint64_t seed)
{
    struct queue_store *loaded = queue_store_new(NULL, NULL);
    struct queue_store *store = queue_store_new(load_record, loaded);
    struct queue_state state = {.name = {SLICE_LIT("g"), SLICE_LIT("t"), 0}};
    struct bytes pages = {0}, stored = {0};
    uint16_t expected[OFFSETS] = {0}, found[OFFSETS] = {0};
    int64_t old_front = draw(&seed, OFFSETS), front = draw(&seed, OFFSETS);
    for (int64_t number = 0; number < PAGES; number++)
        add_random_page(&seed, number, &pages);
    state.head.front = old_front;
    state.pages = bytes_slice(&pages);
    tabulate(state.pages, front < old_front ? front : old_front, expected);
    queue_store_replace(store, &state);

    queue_store_move_front(
        store, &(struct queue_state){.name = state.name, .head = {.start = front, .front = front}});
    queue_store_state(loaded, 0, &stored);
    assert_true(queue_state_get(bytes_slice(&stored), &state));
    tabulate(state.pages, OFFSETS, found);
    assert_memory_equal(found, expected, sizeof found);
    int64_t start = front, unfinished = 0;
    for (int64_t i = OFFSETS - 1; i >= 0; i--) {
        start = expected[i] ? i : start;
        unfinished += expected[i] > 0;
    }
    assert_int_equal(state.head.front, front);
    assert_int_equal(state.head.start, start);
    assert_int_equal(state.head.unfinished, unfinished);
    bytes_free(&pages);
    bytes_free(&stored);
    queue_store_free(store);
    queue_store_free(loaded);
}

static void test_only_earlier_unfinished_records_stay(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        check_seed(seed << 32);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_earlier_unfinished_records_stay)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
