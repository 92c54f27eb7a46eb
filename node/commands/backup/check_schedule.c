#include "commands/backup/check_schedule.h"

#include "base/mem.h"
#include "base/minmax.h"

#include <stdlib.h>

struct candidates {
    const struct manifest_file **file;
    size_t n, cap;
    int64_t total_bytes;
};

static int64_t cost_bytes(const struct manifest_file *f)
{
    return max_i64(min_i64((int64_t)f->size_bytes, UINT32_MAX), CHECK_FILE_LEAST_BYTES);
}

/* A file that the previous run wrote, or an earlier release, joins the end of the queue. A time
 * from a clock that was ahead must not postpone its check. */
static void settle_time(void *arg, struct manifest_file *f)
{
    const struct check_times *times = arg;
    if (f->checked_ms == 0)
        f->checked_ms = times->previous_ms;
    f->checked_ms = min_i64(f->checked_ms, times->now_ms);
}

static void add_candidate(void *arg, const struct manifest_file *f,
                          const struct manifest_chunk *chunk)
{
    struct candidates *all = arg;
    (void)chunk;
    MEM_ROOM(all->file, all->n, all->cap, 64); /* NOLINT(bugprone-sizeof-expression): pointers */
    all->file[all->n++] = f;
    all->total_bytes += cost_bytes(f);
}

static int compare_checks(const void *left, const void *right)
{
    const struct manifest_file *a = *(const struct manifest_file *const *)left;
    const struct manifest_file *b = *(const struct manifest_file *const *)right;
    if (a->checked_ms != b->checked_ms)
        return a->checked_ms < b->checked_ms ? -1 : 1;
    return strcmp(a->name, b->name);
}

/* Whether the file is read regardless of the run's share. The next run is expected after the same
 * interval as this one. */
static bool cannot_wait(const struct manifest *m, const struct manifest_file *f,
                        int64_t next_run_ms)
{
    /* No restore succeeds without these. */
    if (f == &m->catalogue || f == &m->groups || f == &m->secrets)
        return true;
    /* Each run fails until the file is repaired or put back. */
    if (f->is_damaged)
        return true;
    /* A file of an earlier release gets its correction code when it is read. */
    if (!f->has_code && !manifest_file_has_batches(f))
        return true;
    return next_run_ms - f->checked_ms > CHECK_PERIOD_MS;
}

void check_schedule_select(struct manifest *m, struct check_times times, struct map *due)
{
    struct candidates all = {0};
    int64_t interval_ms = max_i64(times.now_ms - times.previous_ms, 0);
    manifest_edit_files(m, settle_time, &times);
    manifest_each_file(m, add_candidate, &all);
    if (all.n > 0)
        qsort(all.file, all.n, sizeof(void *), compare_checks);
    /* The share follows the interval, so the amount read in a day is the same for all schedules. */
    double share = (double)min_i64(interval_ms, CHECK_SPREAD_MS) / CHECK_SPREAD_MS;
    int64_t left_bytes = max_i64((int64_t)(share * (double)all.total_bytes), CHECK_LEAST_BYTES);
    for (size_t i = 0; i < all.n; i++) {
        const struct manifest_file *f = all.file[i];
        if (cannot_wait(m, f, times.now_ms + interval_ms)) {
            map_put(due, slice_str(f->name), due);
        } else if (left_bytes > 0) {
            map_put(due, slice_str(f->name), due);
            left_bytes -= cost_bytes(f);
        }
    }
    mem_free(all.file);
}
