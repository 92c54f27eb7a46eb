/* A relation's bookmark: what is accepted keeps its rules, and is written and read again. */
#include "base/check.h"
#include "replies/bookmark.h"

static void check_lane(const struct saved_lane *l)
{
    ASSERT(l->marks.item[0].end <= l->resume && l->resume <= l->seen);
    if (l->resume < l->seen)
        ASSERT(time_marks_period(&l->marks, l->seen - 1).until_ms > 0);
    for (size_t i = 0; i < l->held.n; i++)
        ASSERT(l->held.item[i].offset < l->resume && l->held.item[i].time_ms > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const int64_t now_ms = INT64_C(1800000000000);
    struct bookmark c, again = {0};
    struct bytes first = {0}, second = {0};
    if (bookmark_decode(slice_of(data, size), now_ms, &c)) {
        for (size_t i = 0; i < c.n; i++)
            check_lane(&c.lane[i]);
        bookmark_encode(&c, &first);
        ASSERT(bookmark_decode(bytes_slice(&first), now_ms, &again));
        bookmark_encode(&again, &second);
        ASSERT(slice_eq(bytes_slice(&first), bytes_slice(&second)));
    }
    bytes_free(&first);
    bytes_free(&second);
    bookmark_free(&c);
    bookmark_free(&again);
    return 0;
}
