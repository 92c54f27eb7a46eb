#include "commands/records/internal.h"

#include "base/mem.h"
#include "base/minmax.h"

#include <stdlib.h>

enum {
    WINDOW_MIN = 1000,   /* offsets per partition in the first scan */
    WINDOW_TIMES = 8,    /* growth factor when too few records matched */
    RECORDS_MIN = 50000, /* a window's first step is sized for at least so many records */
};

struct mark {
    int32_t partition;
    int64_t offset, time_ms;
};

struct marks {
    struct mark *item;
    size_t n, cap;
};

static int compare_marks(const void *a, const void *b)
{
    const struct mark *x = a, *y = b;
    if (x->partition != y->partition)
        return x->partition < y->partition ? -1 : 1;
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

/* How much of a partition has been scanned, and where its chosen records begin. */
struct part {
    int64_t start, end; /* the whole offset range */
    int64_t window;     /* the lowest offset that the current window includes */
    int64_t seen;       /* scanned from this offset on */
    size_t first, left; /* indexes of marks; chosen from `left` on */
};

/* Extends each partition's window towards the start. Returns false if everything has been
 * scanned. */
static bool widen(struct part *part, int32_t parts_n, int64_t offsets)
{
    bool more = false;
    for (struct part *p = part; p < part + parts_n; p++) {
        p->window = p->seen - p->start > offsets ? p->seen - offsets : p->start;
        more |= p->window < p->seen;
    }
    return more;
}

/* Selects the next offsets of the windows. A partition with a mark that was not chosen needs none,
 * because its earlier records cannot be chosen either. Returns false if no partition needs any. */
static bool step_back(struct reader *r, struct part *part, int64_t offsets)
{
    bool more = false;
    for (int32_t i = 0; i < r->partitions_n; i++) {
        int64_t to = part[i].seen;
        if (part[i].left == part[i].first)
            part[i].seen = to - part[i].window > offsets ? to - offsets : part[i].window;
        reader_seek(&r->partition[i], part[i].seen, to);
        more |= part[i].seen < to;
    }
    return more;
}

/* Takes n marks from the ends of the partitions, the latest first. */
static void choose(struct part *part, int32_t parts_n, const struct marks *m, size_t n)
{
    for (; n > 0; n--) {
        struct part *latest = NULL;
        for (int32_t i = 0; i < parts_n; i++)
            if (part[i].left > part[i].first &&
                (latest == NULL ||
                 m->item[part[i].left - 1].time_ms >= m->item[latest->left - 1].time_ms))
                latest = &part[i];
        if (latest == NULL)
            return;
        latest->left--;
    }
}

static void choose_again(const struct reader *r, struct part *part, struct marks *m, size_t n)
{
    size_t at = 0;
    if (m->n > 0)
        qsort(m->item, m->n, sizeof *m->item, compare_marks);
    for (int32_t i = 0; i < r->partitions_n; i++) {
        part[i].first = at;
        while (at < m->n && m->item[at].partition == i)
            at++;
        part[i].left = at;
    }
    choose(part, r->partitions_n, m, n);
}

static void place(struct reader *r, const struct part *part, const struct marks *m)
{
    for (int32_t i = 0; i < r->partitions_n; i++) {
        size_t end = i + 1 < r->partitions_n ? part[i + 1].first : m->n;
        reader_seek(&r->partition[i],
                    part[i].left < end ? m->item[part[i].left].offset : part[i].end, part[i].end);
    }
}

static int64_t times(int64_t offsets, int64_t factor)
{
    return offsets > INT64_MAX / factor ? offsets : offsets * factor;
}

int last_find(struct reader *r, size_t n,
              bool (*wanted)(void *arg, const struct reader_record *rec), void *arg,
              struct err *err)
{
    struct part *part = mem_zalloc((size_t)r->partitions_n + 1, sizeof *part);
    int64_t window = n > WINDOW_MIN || wanted == NULL ? (int64_t)n : WINDOW_MIN;
    struct marks m = {0};
    struct progress progress;
    uint64_t seen = 0;
    int rc = 0;
    for (int32_t i = 0; i < r->partitions_n; i++) {
        part[i].start = r->partition[i].next;
        part[i].end = part[i].seen = r->partition[i].end;
    }
    progress_start(&progress, "finding the last records");
    while (rc == 0 && m.n < n && widen(part, r->partitions_n, window)) {
        /* Twice a partition's even share is usually enough. */
        int64_t step = times(max_i64((int64_t)n, RECORDS_MIN) / r->partitions_n, 2) + 1;
        for (; rc == 0 && step_back(r, part, step); step = times(step, 2)) {
            const struct reader_record *found;
            while ((rc = reader_next(r, 0, &found, err)) == 1) {
                progress_step(&progress, ++seen, 0);
                if (wanted != NULL && !wanted(arg, found))
                    continue;
                MEM_ROOM(m.item, m.n, m.cap, 64);
                m.item[m.n++] = (struct mark){found->partition, found->offset, found->time_ms};
            }
            choose_again(r, part, &m, n);
        }
        window = times(window, WINDOW_TIMES);
    }
    progress_end(&progress);
    if (rc == 0)
        place(r, part, &m);
    mem_free(m.item);
    mem_free(part);
    return rc;
}
