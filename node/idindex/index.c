#include "idindex/index.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/random.h"

#include <stdio.h>
#include <stdlib.h>

struct id_index *id_index_new(const char *dir, bool may_exist, struct id_totals *totals,
                              uint64_t seed)
{
    struct id_index *x = MEM_NEW(struct id_index);
    snprintf(x->dir, sizeof x->dir, "%s", dir);
    x->totals = totals;
    x->random = seed;
    x->state = may_exist ? ID_INDEX_UNLISTED : ID_INDEX_OPEN;
    x->from = x->to = -1;
    x->cut_offset = INT64_MAX;
    map_init(&x->results, random_next(&x->random));
    return x;
}

/* ---- the sequence of runs ---- */

static void count_run(struct id_index *x, const struct id_run *run, int64_t sign)
{
    x->totals->entries += sign * run->header.entries_n;
    x->totals->memory_bytes += sign * (int64_t)id_run_memory_bytes(run);
    x->totals->file_bytes += sign * (int64_t)id_run_file_bytes(&run->header);
}

/* Takes the run's filter and fences. */
static void insert_run(struct id_index *x, size_t at, struct id_run *run)
{
    MEM_ROOM(x->run, x->runs_n, x->runs_cap, 4);
    memmove(x->run + at + 1, x->run + at, (x->runs_n++ - at) * sizeof *x->run);
    x->run[at] = *run;
    *run = (struct id_run){.header = run->header};
    count_run(x, &x->run[at], 1);
}

static void remove_later(struct id_index *x, const struct id_run_header *header)
{
    if (!x->removal)
        x->removal = id_job_new(ID_JOB_REMOVE, x->dir);
    id_job_add_run(x->removal, header);
}

static void drop_runs(struct id_index *x, size_t first, size_t n)
{
    for (size_t i = first; i < first + n; i++) {
        count_run(x, &x->run[i], -1);
        id_run_release(&x->run[i]);
        remove_later(x, &x->run[i].header);
    }
    x->runs_n -= n;
    if (n > 0)
        memmove(x->run + first, x->run + first + n, (x->runs_n - first) * sizeof *x->run);
}

static size_t find_run(const struct id_index *x, uint64_t number)
{
    size_t i = 0;
    while (i < x->runs_n && x->run[i].header.number != number)
        i++;
    return i;
}

static void forget_results(struct id_index *x)
{
    for (struct map_iter it = {0}; map_next(&x->results, &it);)
        mem_free(it.value);
    map_free(&x->results);
    map_init(&x->results, random_next(&x->random));
    id_job_free(x->lookup);
    x->lookup = NULL;
}

/* Keeps the first n runs. Jobs that were created earlier have no effect. */
static void cut_runs(struct id_index *x, size_t n)
{
    if (n < x->runs_n)
        x->to = x->run[n].header.from;
    drop_runs(x, n, x->runs_n - n);
    forget_results(x);
    x->cuts++;
}

static void open_if_loaded(struct id_index *x)
{
    bool is_loaded = x->runs_n == 0 || x->run[x->runs_n - 1].fences; /* they load in order */
    if (x->state == ID_INDEX_LOADING && is_loaded)
        x->state = ID_INDEX_OPEN;
}

void id_index_free(struct id_index *x)
{
    if (!x)
        return;
    cut_runs(x, 0);
    id_job_free(x->removal);
    mem_free(x->run);
    mem_free(x);
}

void id_index_drop_damaged(struct id_index *x, uint64_t number)
{
    size_t at = find_run(x, number);
    if (at == x->runs_n)
        return;
    x->totals->damaged_runs++;
    cut_runs(x, at);
}

/* ---- the range ---- */

void id_index_begin(struct id_index *x, int64_t offset, uint32_t earlier_s)
{
    ASSERT(x->state == ID_INDEX_OPEN && x->to < 0 && offset >= 0);
    x->from = x->to = offset;
    x->earlier_s = earlier_s;
}

static bool has_expired(uint32_t stored_s, const struct id_log *log)
{
    return stored_s != ID_EARLIER_UNKNOWN && (int64_t)stored_s * 1000 < log->since_ms;
}

static bool begins_in_time(int64_t from, uint32_t earlier_s, const struct id_log *log)
{
    return from <= log->start || has_expired(earlier_s, log);
}

bool id_index_covers(const struct id_index *x, const struct id_log *log)
{
    return x->to < 0 || begins_in_time(x->from, x->earlier_s, log);
}

/* The earlier_s of the offsets after a run. IDs below a log start count as older than the run's. */
static uint32_t earlier_after(const struct id_run_header *h)
{
    if (h->earlier_s == ID_EARLIER_UNKNOWN)
        return h->newest_s;
    return h->newest_s > h->earlier_s ? h->newest_s : h->earlier_s;
}

void id_index_truncate(struct id_index *x, struct disk *disk, int64_t end)
{
    size_t kept = 0;
    if (x->state == ID_INDEX_UNLISTED) {
        x->cut_offset = min_i64(x->cut_offset, end);
        return;
    }
    while (kept < x->runs_n && x->run[kept].header.to <= end)
        kept++;
    cut_runs(x, kept);
    open_if_loaded(x);
    if (x->from >= end)
        x->from = x->to = -1;
    if (x->removal) {
        id_job_run(x->removal, disk);
        (void)disk->sync_dir(disk, x->dir); /* failing that, their epochs give them away */
        id_job_free(x->removal);
        x->removal = NULL;
    }
}

void id_index_expire(struct id_index *x, const struct id_log *log)
{
    size_t n = 0;
    for (; x->state == ID_INDEX_OPEN && n < x->runs_n; n++) {
        const struct id_run_header *h = &x->run[n].header;
        if (h->to > log->start && !has_expired(earlier_after(h), log))
            break;
        x->from = h->to;
        x->earlier_s = earlier_after(h);
    }
    drop_runs(x, 0, n);
}

void id_index_fold(struct id_index *x, int folds, int64_t limit_bytes)
{
    for (size_t i = 0; i < x->runs_n && x->totals->memory_bytes > limit_bytes; i++) {
        struct id_run *run = &x->run[i];
        if (!run->fences || run->filter.folds != folds)
            continue;
        count_run(x, run, -1);
        id_bloom_fold(&run->filter);
        count_run(x, run, 1);
    }
}

/* ---- opening ---- */

static int by_from_then_longest(const void *a, const void *b)
{
    const struct id_run_header *x = &((const struct id_run *)a)->header;
    const struct id_run_header *y = &((const struct id_run *)b)->header;
    if (x->from != y->from)
        return x->from < y->from ? -1 : 1;
    if (x->to != y->to)
        return x->to > y->to ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

/* Two logs that have the same leader epoch at an offset have the same records up to there. */
static bool matches_log(const struct id_index *x, const struct id_run_header *h,
                        const struct id_log *log)
{
    if (h->to > min_i64(log->end, x->cut_offset))
        return false;
    int32_t epoch = log->epoch_at(log->arg, h->to - 1);
    return epoch < 0 || epoch == h->epoch;
}

/* A crash can leave the inputs of a merge beside its output, and any of the expired runs. The
 * sequence therefore begins again after a gap, if nothing before the gap is needed. */
static void apply_listing(struct id_index *x, struct id_job *job, const struct id_log *log)
{
    if (job->runs_n > 0)
        qsort(job->run, job->runs_n, sizeof *job->run, by_from_then_longest);
    for (size_t i = 0; i < job->runs_n; i++) {
        struct id_run *run = &job->run[i];
        const struct id_run_header *h = &run->header;
        bool continues = h->from == x->to;
        bool begins = h->from > x->to && begins_in_time(h->from, h->earlier_s, log);
        if ((!continues && !begins) || !matches_log(x, h, log)) {
            remove_later(x, h);
            continue;
        }
        if (begins) {
            drop_runs(x, 0, x->runs_n);
            x->from = h->from;
            x->earlier_s = h->earlier_s;
        }
        x->to = h->to;
        insert_run(x, x->runs_n, run);
    }
    x->state = ID_INDEX_LOADING;
}

static struct id_job *job_new(const struct id_index *x, enum id_job_kind kind)
{
    struct id_job *job = id_job_new(kind, x->dir);
    job->cuts = x->cuts;
    return job;
}

static struct id_job *load_job(struct id_index *x)
{
    struct id_job *job = NULL;
    size_t size_bytes = 0;
    for (size_t i = 0; i < x->runs_n && size_bytes < ID_LOAD_STEP_BYTES; i++) {
        if (x->run[i].fences)
            continue;
        if (!job)
            job = job_new(x, ID_JOB_LOAD);
        id_job_add_run(job, &x->run[i].header);
        size_bytes += (size_t)x->run[i].header.blocks_n * ID_BLOOM_BLOCK_BYTES;
    }
    return job;
}

static void apply_load(struct id_index *x, struct id_job *job)
{
    for (size_t loaded = 0; loaded < job->runs_n && job->run[loaded].fences; loaded++) {
        struct id_run *run = &job->run[loaded];
        size_t at = find_run(x, run->header.number);
        if (at == x->runs_n)
            continue;
        count_run(x, &x->run[at], -1);
        x->run[at] = *run;
        *run = (struct id_run){.header = run->header};
        count_run(x, &x->run[at], 1);
    }
}

struct id_job *id_index_next_job(struct id_index *x)
{
    if (x->state == ID_INDEX_UNLISTED)
        return job_new(x, ID_JOB_LIST);
    if (x->state == ID_INDEX_LOADING)
        return load_job(x);
    struct id_job *job = x->removal;
    x->removal = NULL;
    return job;
}

/* ---- new runs ---- */

struct id_job *id_index_flush_job(struct id_index *x, struct id_entry *entry, size_t entries_n,
                                  int64_t to, int32_t epoch, uint64_t home_layout)
{
    ASSERT(x->state == ID_INDEX_OPEN && x->to >= 0 && entries_n <= ID_RUN_ENTRIES_MAX);
    struct id_job *job = job_new(x, ID_JOB_FLUSH);
    struct id_run_header header = {
        .number = random_next(&x->random),
        .from = x->to,
        .to = to,
        .epoch = epoch,
        .home_layout = home_layout,
        .earlier_s = x->runs_n > 0 ? earlier_after(&x->run[x->runs_n - 1].header) : x->earlier_s};
    job->makes_dir = !x->has_dir;
    job->entry = entry;
    job->entries_n = entries_n;
    id_run_writer_init(&job->writer, x->dir, &header, (uint32_t)entries_n);
    return job;
}

/* What a merge of some runs would write. */
struct merge_output {
    uint32_t entries_n;
    uint64_t home_layout; /* that of all inputs with entries, or 0 if they differ */
};

/* Returns the first of the runs that can be merged with those after them, up to `last`. A run
 * joins only if it is no larger than they are together, so each merge at least doubles it. */
static size_t merge_start(const struct id_index *x, size_t last, int64_t span_ms, bool may_mix,
                          struct merge_output *out)
{
    uint32_t oldest_s = UINT32_MAX, newest_s = 0;
    size_t first = last + 1;
    *out = (struct merge_output){0};
    for (; first > 0 && last + 1 - first < ID_MERGE_RUNS_MAX; first--) {
        const struct id_run_header *h = &x->run[first - 1].header;
        if (h->entries_n > 0) {
            oldest_s = (uint32_t)min_u64(oldest_s, h->oldest_s);
            newest_s = (uint32_t)max_u64(newest_s, h->newest_s);
        }
        /* Runs that were flushed for their size are only roughly equal. */
        uint32_t most = out->entries_n + out->entries_n / 2 + ID_MERGE_SMALL_ENTRIES;
        bool fits = h->entries_n <= most && out->entries_n + h->entries_n <= ID_RUN_ENTRIES_MAX &&
                    ((int64_t)newest_s - oldest_s) * 1000 <= span_ms;
        bool mixes = h->entries_n > 0 && out->entries_n > 0 && h->home_layout != out->home_layout;
        if (first <= last && (!fits || (mixes && !may_mix)))
            break;
        if (h->entries_n > 0)
            out->home_layout = mixes ? 0 : h->home_layout;
        out->entries_n += h->entries_n;
    }
    return first;
}

static struct id_job *merge_job(struct id_index *x, int64_t span_ms, bool may_mix)
{
    for (size_t end = x->runs_n; x->state == ID_INDEX_OPEN && end >= ID_MERGE_RUNS_MIN; end--) {
        struct merge_output output;
        size_t first = merge_start(x, end - 1, span_ms, may_mix, &output);
        if (end - first < ID_MERGE_RUNS_MIN)
            continue;
        struct id_job *job = job_new(x, ID_JOB_MERGE);
        struct id_run_header header = x->run[end - 1].header;
        header.number = random_next(&x->random);
        header.from = x->run[first].header.from;
        header.earlier_s = x->run[first].header.earlier_s;
        header.home_layout = output.home_layout;
        for (size_t i = first; i < end; i++)
            id_job_add_run(job, &x->run[i].header);
        id_run_writer_init(&job->writer, x->dir, &header, output.entries_n);
        return job;
    }
    return NULL;
}

/* A mixed run must be listed in full, but each further run slows down all lookups. */
struct id_job *id_index_merge_job(struct id_index *x, int64_t span_ms)
{
    struct id_job *job = merge_job(x, span_ms, false);
    return job || x->runs_n <= ID_UNMIXED_RUNS_MAX ? job : merge_job(x, span_ms, true);
}

static void apply_flush(struct id_index *x, struct id_job *job)
{
    struct id_run *run = &job->writer.run;
    x->has_dir = !job->status;
    if (job->status || job->cuts != x->cuts) {
        remove_later(x, &run->header);
        return;
    }
    ASSERT(run->header.from == x->to);
    x->to = run->header.to;
    insert_run(x, x->runs_n, run);
}

static bool apply_merge(struct id_index *x, struct id_job *job)
{
    size_t first = find_run(x, job->run[0].header.number), last = first + job->runs_n - 1;
    bool has_inputs =
        last < x->runs_n && x->run[last].header.number == job->run[job->runs_n - 1].header.number;
    if (job->status || !has_inputs) {
        remove_later(x, &job->writer.run.header);
        return false;
    }
    if (job->has_more)
        return true;
    drop_runs(x, first, job->runs_n);
    insert_run(x, first, &job->writer.run);
    return false;
}

bool id_index_apply(struct id_index *x, struct id_job *job, const struct id_log *log)
{
    ASSERT(job->kind != ID_JOB_LOOKUP);
    if (job->failed_run != SIZE_MAX && id_status_is_damage(job->status))
        id_index_drop_damaged(x, job->run[job->failed_run].header.number);
    if (job->kind == ID_JOB_LIST && !job->status)
        apply_listing(x, job, log);
    if (job->kind == ID_JOB_LOAD)
        apply_load(x, job);
    if (job->kind == ID_JOB_FLUSH)
        apply_flush(x, job);
    open_if_loaded(x);
    return job->kind == ID_JOB_MERGE && apply_merge(x, job);
}
