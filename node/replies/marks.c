#include "replies/marks.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <string.h>

void time_marks_add(struct time_marks *m, struct mark mark)
{
    struct mark *last = m->n > 0 ? &m->item[m->n - 1] : NULL;
    if (last && mark.end <= last->end) {
        last->stayed_ms = max_i64(last->stayed_ms, mark.stayed_ms);
        return;
    }
    if (last) {
        mark.reached_ms = max_i64(mark.reached_ms, last->reached_ms);
        mark.stayed_ms = max_i64(mark.stayed_ms, last->stayed_ms);
    }
    MEM_ROOM(m->item, m->n, m->cap, 4);
    m->item[m->n++] = mark;
}

/* The index of the first mark whose end is above the offset, or m->n. */
static size_t first_above(const struct time_marks *m, int64_t offset)
{
    size_t low = 0, high = m->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (m->item[middle].end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int64_t time_marks_after_ms(const struct time_marks *m, int64_t offset)
{
    size_t i = first_above(m, offset);
    return i > 0 ? m->item[i - 1].stayed_ms : 0;
}

struct mark_period time_marks_period(const struct time_marks *m, int64_t offset)
{
    size_t i = first_above(m, offset);
    ASSERT(i < m->n);
    return (struct mark_period){i > 0 ? m->item[i - 1].stayed_ms : 0, m->item[i].reached_ms};
}

int64_t time_marks_offset_before(const struct time_marks *m, int64_t time_ms)
{
    size_t i = 0;
    ASSERT(m->n > 0);
    while (i + 1 < m->n && m->item[i + 1].reached_ms < time_ms)
        i++;
    return m->item[i].end;
}

static void remove_marks(struct time_marks *m, size_t at, size_t n)
{
    m->n -= n;
    memmove(&m->item[at], &m->item[at + n], (m->n - at) * sizeof *m->item);
}

void time_marks_drop_below(struct time_marks *m, int64_t offset)
{
    size_t i = first_above(m, offset);
    if (i > 1)
        remove_marks(m, 0, i - 1);
}

/* The period that the records around the i-th mark would get without it, relative to their age. */
static double cost_of_dropping(const struct time_marks *m, size_t i, int64_t even_ms)
{
    int64_t age_ms = m->item[m->n - 1].reached_ms - m->item[i].reached_ms;
    return (double)(m->item[i + 1].reached_ms - m->item[i - 1].stayed_ms) /
           (double)max_i64(age_ms, even_ms);
}

void time_marks_thin(struct time_marks *m, size_t limit, int64_t even_ms)
{
    ASSERT(limit >= 2 && even_ms > 0);
    while (m->n > limit) {
        size_t cheapest = 1;
        double least = cost_of_dropping(m, 1, even_ms);
        for (size_t i = 2; i + 1 < m->n; i++) {
            double cost = cost_of_dropping(m, i, even_ms);
            cheapest = cost < least ? i : cheapest;
            least = cost < least ? cost : least;
        }
        remove_marks(m, cheapest, 1);
    }
}

struct time_marks time_marks_copy(const struct time_marks *m)
{
    struct time_marks copy = {0};
    for (size_t i = 0; i < m->n; i++)
        time_marks_add(&copy, m->item[i]);
    return copy;
}

void time_marks_free(struct time_marks *m)
{
    mem_free(m->item);
    *m = (struct time_marks){0};
}
