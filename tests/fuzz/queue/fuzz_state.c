/* Any bytes as the state of a queue, such as a damaged backup might have. One that is accepted must
 * open, and everything in it must come to an end. */
#include "base/check.h"
#include "queue/queue.h"
#include "queue/store.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void load_too(void *other, struct slice key, struct slice value)
{
    bool good = queue_store_load(other, key, value);
    ASSERT(good);
}

static void ignore_range(void *arg, struct queue_acquired range)
{
    (void)arg;
    ASSERT(range.first <= range.last && range.deliveries > 0);
}

static void drain(struct queue *q, const struct queue_name *name)
{
    const struct queue_policy policy = {.attempts = 2};
    struct queue_request request = {1,    INT64_MAX - 1, INT32_MAX, 0, ignore_range,
                                    NULL, false,         false};
    struct queue_outcome accept = {0, queue_front(q), QUEUE_ACCEPT, 0, false, false};
    struct bytes save = {0};
    queue_tick(q, &policy, QUEUE_DELAY_MAX_MS, NULL, NULL);
    queue_acquire(q, &policy, &request, 0, queue_front(q));
    queue_check_invariants(q);
    (void)queue_apply_ack(q, &policy, 1, &accept, 0);
    (void)queue_skip(q, 0, queue_front(q) - 1);
    queue_save_begin(q, name, (struct queue_time){0}, SIZE_MAX, &save);
    queue_save_done(q, 0);
    queue_check_invariants(q);
    ASSERT(queue_stats(q).unfinished == 0);
    bytes_free(&save);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct queue_counters counters = {0};
    struct queue_state state;
    struct bytes whole = {0};
    if (!queue_state_get(slice_of(data, size), &state))
        return 0;
    struct queue_store *loaded = queue_store_new(NULL, NULL);
    struct queue_store *store = queue_store_new(load_too, loaded);
    queue_store_replace(store, &state);
    queue_store_state(loaded, 0, &whole);
    bool good = queue_state_get(bytes_slice(&whole), &state);
    ASSERT(good);
    struct queue *q = queue_open(&state, INT64_MAX, (struct queue_time){0}, &counters);
    drain(q, &state.name);
    queue_free(q);
    bytes_free(&whole);
    queue_store_free(store);
    queue_store_free(loaded);
    return 0;
}
