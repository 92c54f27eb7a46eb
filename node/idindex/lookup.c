#include "idindex/lookup.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

/* What the offsets below `to` have of one ID. Merges do not change that. */
struct id_result {
    enum id_lookup outcome;
    struct id_entry entry;
    int64_t to;
    int ticks;
};

static struct slice hash_key(const uint8_t *hash)
{
    return slice_of(hash, ID_HASH_BYTES);
}

/* Queues a probe for each of the first n runs that may have the ID, the newest first. */
static void queue_probes(struct id_index *x, size_t n, const uint8_t *hash)
{
    struct id_result *result = MEM_NEW(struct id_result);
    result->outcome = ID_PENDING;
    mem_free(map_put(&x->results, hash_key(hash), result));
    if (!x->lookup) {
        x->lookup = id_job_new(ID_JOB_LOOKUP, x->dir);
        x->lookup->cuts = x->cuts;
    }
    struct id_job *job = x->lookup;
    while (n-- > 0) {
        const struct id_run *run = &x->run[n];
        int64_t page = id_run_find_page(run, hash);
        if (page < 0)
            continue;
        MEM_ROOM(job->probe, job->probes_n, job->probes_cap, 16);
        struct id_probe *probe = &job->probe[job->probes_n++];
        *probe = (struct id_probe){.number = run->header.number,
                                   .entries_n = run->header.entries_n,
                                   .page = (uint32_t)page,
                                   .index_to = x->to};
        memcpy(probe->entry.hash, hash, ID_HASH_BYTES);
    }
}

enum id_lookup id_index_find(struct id_index *x, struct disk *disk, const uint8_t *hash,
                             struct id_entry *out)
{
    ASSERT(x->state == ID_INDEX_OPEN);
    uint8_t bytes[ID_PAGE_BYTES];
    for (size_t i = 0; i < x->runs_n; i++)
        id_bloom_prefetch(&x->run[i].filter, hash);
    for (size_t i = x->runs_n; i-- > 0;) {
        const struct id_run_header *h = &x->run[i].header;
        int64_t page = id_run_find_page(&x->run[i], hash);
        if (page < 0)
            continue;
        const struct id_result *known = map_get(&x->results, hash_key(hash));
        if (known && (known->outcome == ID_PENDING || h->to <= known->to)) {
            *out = known->entry;
            return known->outcome;
        }
        /* The job also decides whether a page is damaged. */
        if (id_run_read_pages(disk, x->dir, h->number, (uint32_t)page, 1, true, bytes)) {
            queue_probes(x, i + 1, hash);
            return ID_PENDING;
        }
        if (id_page_find(bytes, (uint32_t)page, h->entries_n, hash, out))
            return ID_FOUND;
    }
    return ID_ABSENT;
}

struct id_job *id_index_take_lookup(struct id_index *x)
{
    struct id_job *job = x->lookup;
    x->lookup = NULL;
    return job;
}

/* The newest run that has the ID decides. If one could not be read before that, for example
 * because a merge has removed it, there is no result, and the next lookup begins again. */
static void apply_probes(struct id_index *x, const struct id_probe *probe,
                         const struct id_probe *end)
{
    struct slice key = hash_key(probe->entry.hash);
    while (probe + 1 < end && !probe->status && !probe->is_found)
        probe++;
    if (probe->status) {
        mem_free(map_remove(&x->results, key));
        if (id_status_is_damage(probe->status))
            id_index_drop_damaged(x, probe->number);
        return;
    }
    struct id_result *result = map_get(&x->results, key);
    ASSERT(result && result->outcome == ID_PENDING);
    *result = (struct id_result){.outcome = probe->is_found ? ID_FOUND : ID_ABSENT,
                                 .entry = probe->entry,
                                 .to = probe->index_to};
}

void id_index_apply_lookup(struct id_index *x, const struct id_job *job)
{
    ASSERT(job->kind == ID_JOB_LOOKUP);
    const struct id_probe *end = job->probe + job->probes_n, *next;
    for (const struct id_probe *first = job->probe; first < end && job->cuts == x->cuts;
         first = next) {
        next = first + 1;
        while (next < end && memcmp(next->entry.hash, first->entry.hash, ID_HASH_BYTES) == 0)
            next++;
        apply_probes(x, first, next);
    }
}

void id_index_tick(struct id_index *x)
{
    struct map kept;
    if (x->results.n == 0)
        return;
    map_init(&kept, x->results.seed);
    for (struct map_iter it = {0}; map_next(&x->results, &it);) {
        struct id_result *result = it.value;
        if (result->outcome == ID_PENDING || ++result->ticks < ID_RESULT_TICKS)
            map_put(&kept, it.key, result);
        else
            mem_free(result);
    }
    map_free(&x->results);
    x->results = kept;
}

int id_index_list(struct id_index *x, struct disk *disk, struct id_cursor *cursor,
                  size_t prefix_bytes, struct bytes *out)
{
    ASSERT(x->state == ID_INDEX_OPEN && cursor->offset < x->to && prefix_bytes <= ID_HASH_BYTES);
    size_t at = 0;
    while (at < x->runs_n && x->run[at].header.to <= cursor->offset)
        at++;
    if (at == x->runs_n) {
        cursor->offset = x->to;
        return 0;
    }
    struct id_run_header h = x->run[at].header;
    uint32_t first =
        h.number == cursor->number && cursor->page < id_run_pages(&h) ? cursor->page : 0;
    uint32_t n = (uint32_t)min_u64(id_run_pages(&h) - first, ID_IO_PAGES);
    uint8_t *pages = mem_alloc((size_t)ID_IO_PAGES * ID_PAGE_BYTES);
    int status = id_run_read_pages(disk, x->dir, h.number, first, n, false, pages);
    size_t entries_n = min_u64(h.entries_n - first * ID_PAGE_ENTRIES, (size_t)n * ID_PAGE_ENTRIES);
    for (size_t i = 0; !status && i < entries_n; i++)
        bytes_add(
            out, pages + i / ID_PAGE_ENTRIES * ID_PAGE_BYTES + i % ID_PAGE_ENTRIES * ID_ENTRY_BYTES,
            prefix_bytes);
    mem_free(pages);
    if (id_status_is_damage(status))
        id_index_drop_damaged(x, h.number);
    else if (!status && first + n == id_run_pages(&h))
        *cursor = (struct id_cursor){.offset = h.to};
    else if (!status)
        *cursor = (struct id_cursor){cursor->offset, h.number, first + n};
    return status;
}
