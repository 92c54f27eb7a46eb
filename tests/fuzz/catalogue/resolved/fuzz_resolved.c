/* The input is read as a set of offsets and as the state of a partition's redrives. What is
 * accepted is written as a text that reads the same, and its sets agree with their ranges. */
#include "base/check.h"
#include "catalogue/redrive/resolved.h"

static void check_set(const struct offset_set *s)
{
    int64_t size = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct offset_range *r = &s->range[i];
        ASSERT(r->first >= 0 && r->first < r->end && r->end <= OFFSET_SET_END_MAX);
        ASSERT(r->before == size && (i == 0 || r->first > r[-1].end));
        ASSERT(offset_set_has(s, r->first) && !offset_set_has(s, r->end));
        ASSERT(offset_set_skip(s, r->first) == r->end);
        size += r->end - r->first;
        ASSERT(offset_set_count(s, 0, r->end) == size);
    }
    ASSERT(offset_set_size(s) == size);
}

static void check_same(const struct offset_set *a, const struct offset_set *b)
{
    ASSERT(a->n == b->n);
    for (size_t i = 0; i < a->n; i++)
        ASSERT(a->range[i].first == b->range[i].first && a->range[i].end == b->range[i].end);
}

static void check_union(const struct offset_set *a, const struct offset_set *b)
{
    struct offset_set both = {0};
    offset_set_add_all(&both, a);
    offset_set_add_all(&both, b);
    check_set(&both);
    ASSERT(offset_set_overlaps(a, b) ==
           (offset_set_size(&both) - offset_set_size(a) < offset_set_size(b)));
    offset_set_free(&both);
}

static void check_offsets(struct slice text)
{
    struct offset_set set = {0}, again = {0};
    struct bytes written = {0};
    bool is_valid = offset_set_read(text, &set);
    ASSERT(is_valid || set.n == 0);
    check_set(&set);
    offset_set_write(&set, &written);
    is_valid = offset_set_read(bytes_slice(&written), &again);
    ASSERT(is_valid);
    check_same(&set, &again);
    offset_set_free(&set);
    offset_set_free(&again);
    bytes_free(&written);
}

static void check_state(struct slice text)
{
    struct partition_resolved state = {0}, again = {0};
    struct bytes written = {0};
    if (resolved_read(text, &state)) {
        check_set(&state.offsets);
        check_set(&state.claim.offsets);
        check_union(&state.offsets, &state.claim.offsets);
        resolved_write(&state, &written);
        bool is_valid = resolved_read(bytes_slice(&written), &again);
        ASSERT(is_valid && again.serial == state.serial && again.history_ms == state.history_ms);
        ASSERT(again.claim.producer_id == state.claim.producer_id);
        check_same(&state.offsets, &again.offsets);
        check_same(&state.claim.offsets, &again.claim.offsets);
    }
    resolved_free(&state);
    resolved_free(&again);
    bytes_free(&written);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_offsets(slice_of(data, size));
    check_state(slice_of(data, size));
    return 0;
}
