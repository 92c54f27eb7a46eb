#include "trace/index.h"

#include "base/check.h"
#include "base/mem.h"
#include "trace/batch_reader.h"
#include "trace/copies.h"

#include <errno.h>
#include <stdio.h>

enum {
    SMALL_RUN_ENTRIES = 1024,      /* runs up to this size are always merged */
    UNSAVED_MAX_BYTES = 256 << 10, /* of batches without IDs, before a run records them */
    STEP_ENTRIES_MAX = 1 << 18,
    RUNS_MAX = 1 << 16,
};

/* The index of one segment. Its runs cover the batches from position 0 without a gap. */
struct file {
    uint64_t fingerprint; /* of everything but the batches that determines its contents */
    struct run *run;      /* owned */
    uint32_t runs_n, runs_cap;
    uint32_t done; /* the batches between the last run and this position have no IDs */
    uint32_t last_position, last_crc; /* of the last batch before `done` */
    bool loaded, kept;
};

struct index {
    struct disk *disk;
    uint64_t seed;
    struct map files;         /* path -> struct file */
    char path[DISK_PATH_MAX]; /* of the file that was last looked up */
    bool swept, has_failed_removal;
    struct record_ids *ids;
    struct batch_reader reader;
    struct entries fresh, stored;
    struct bytes scratch;
};

struct index *index_new(struct disk *disk, uint64_t seed)
{
    struct index *x = MEM_NEW(struct index);
    x->disk = x->reader.disk = disk;
    x->seed = seed;
    x->ids = record_ids_new();
    map_init(&x->files, seed);
    return x;
}

void index_release_memory(struct index *x)
{
    batch_reader_free(&x->reader);
    bytes_free(&x->scratch);
    mem_free(x->fresh.item);
    mem_free(x->stored.item);
    x->fresh = x->stored = (struct entries){0};
}

static void file_free(struct file *f)
{
    mem_free(f->run);
    mem_free(f);
}

void index_free(struct index *x)
{
    for (struct map_iter it = {0}; map_next(&x->files, &it);)
        file_free(it.value);
    map_free(&x->files);
    index_release_memory(x);
    record_ids_free(x->ids);
    mem_free(x);
}

/* ---- files ---- */

/* "topics/DIRECTORY/NAME.log" has its index in "ids/DIRECTORY/NAME.ids". */
static struct file *file_find(struct index *x, const struct index_replica *r, size_t i)
{
    ASSERT(i < r->log->n);
    char log[DISK_PATH_MAX];
    plog_segment_path(&r->log->id, &r->log->segment[i], log);
    char *end = stpcpy(stpcpy(x->path, INDEX_DIRECTORY), log + strlen("topics"));
    memcpy(end - 3, "ids", 4);
    struct file *f = map_get(&x->files, slice_str(x->path));
    if (!f) {
        f = MEM_NEW(struct file);
        map_put(&x->files, slice_str(x->path), f);
    }
    return f;
}

static void drop_runs(struct file *f, uint32_t kept)
{
    ASSERT(kept <= f->runs_cap);
    const struct run *last = kept ? &f->run[kept - 1] : &(struct run){0};
    f->runs_n = kept;
    f->done = last->to;
    f->last_position = last->last_position;
    f->last_crc = last->last_crc;
}

static uint64_t file_end(const struct file *f)
{
    const struct run *last = f->runs_n ? &f->run[f->runs_n - 1] : NULL;
    return last ? last->at + run_size_bytes(last) : 0;
}

static uint32_t saved_to(const struct file *f)
{
    return f->runs_n ? f->run[f->runs_n - 1].to : 0;
}

static void push_run(struct file *f, const struct run *run)
{
    ASSERT(run->at == file_end(f) && run->from == saved_to(f));
    MEM_ROOM(f->run, f->runs_n, f->runs_cap, 2);
    f->run[f->runs_n] = *run;
    drop_runs(f, f->runs_n + 1);
}

/* After a crash, a segment's name can be used again for other batches. */
static bool ends_as_indexed(struct index *x, const struct index_replica *r,
                            const struct plog_segment *g, const struct file *f)
{
    struct wire_batch b;
    if (!f->runs_n || batch_reader_skip(g, f->last_position) != f->last_position)
        return true;
    batch_reader_open(&x->reader, &r->log->id, g);
    return batch_reader_get(&x->reader, f->last_position, false, &b) && b.crc == f->last_crc;
}

static uint64_t fingerprint_of(const struct index *x, const struct index_replica *r,
                               const struct plog_segment *g)
{
    uint64_t v = hash_bytes(slice_str(x->path), x->seed + r->log->number) + r->digest;
    for (uint32_t i = 0; i < g->damage_n; i++) /* a repair restores batches that were skipped */
        v = hash_bytes(SLICE_LIT(""),
                       v + ((uint64_t)g->damage[i].position << 32 | g->damage[i].end));
    return v;
}

/* Returns the file with only those runs that are valid for the segment as it is now. */
static struct file *file_open(struct index *x, const struct index_replica *r, size_t i)
{
    const struct plog_segment *g = &r->log->segment[i];
    struct file *f = file_find(x, r, i);
    uint64_t fingerprint = fingerprint_of(x, r, g);
    if (!f->loaded || f->fingerprint != fingerprint) {
        struct run run;
        f->loaded = true;
        f->fingerprint = fingerprint;
        drop_runs(f, 0);
        while (f->runs_n < RUNS_MAX &&
               run_read_header(x->disk, x->path, file_end(f), fingerprint, &run) &&
               run.from == f->done && run.to <= g->to)
            push_run(f, &run);
        if (!ends_as_indexed(x, r, g, f))
            drop_runs(f, 0);
    }
    while (f->done > g->to) /* the log was truncated */
        drop_runs(f, f->runs_n - (saved_to(f) > g->to));
    return f;
}

void index_keep(struct index *x, const struct index_replica *r)
{
    for (size_t i = 0; i < r->log->n; i++)
        file_find(x, r, i)->kept = true;
}

static void add_name(void *arg, const char *name)
{
    bytes_add(arg, name, strlen(name) + 1);
}

static void directory_of(const char *path, char out[DISK_PATH_MAX])
{
    (void)snprintf(out, DISK_PATH_MAX, "%.*s", (int)(strrchr(path, '/') - path), path);
}

static void remove_file(struct index *x, const char *path)
{
    char directory[DISK_PATH_MAX];
    directory_of(path, directory);
    x->has_failed_removal |= x->disk->remove(x->disk, path) != 0;
    (void)x->disk->remove(x->disk, directory); /* fails unless it is empty */
}

/* Appends the paths of a directory's entries, each with a NUL. */
static void list_paths(struct disk *d, const char *directory, struct bytes *out)
{
    struct bytes names = {0};
    (void)d->list(d, directory, add_name, &names);
    for (size_t at = 0; at < names.n; at += strlen((char *)names.p + at) + 1)
        if (strlen(directory) + strlen((char *)names.p + at) + 2 <= DISK_PATH_MAX) {
            bytes_printf(out, "%s/", directory);
            add_name(out, (char *)names.p + at);
        }
    bytes_free(&names);
}

void index_sweep(struct index *x)
{
    struct bytes paths = {0}, directories = {0};
    for (struct map_iter it = {0}; map_next(&x->files, &it);)
        if (!((struct file *)it.value)->kept) {
            bytes_add_slice(&paths, it.key);
            bytes_add_u8(&paths, 0);
        }
    if (!x->swept) /* segments may have been removed while the node was down */
        list_paths(x->disk, INDEX_DIRECTORY, &directories);
    x->swept = true;
    for (size_t at = 0; at < directories.n; at += strlen((char *)directories.p + at) + 1)
        list_paths(x->disk, (char *)directories.p + at, &paths);
    for (size_t at = 0; at < paths.n; at += strlen((char *)paths.p + at) + 1) {
        const char *path = (char *)paths.p + at;
        struct file *f = map_get(&x->files, slice_str(path));
        if (f && f->kept)
            continue;
        if (f)
            file_free(map_remove(&x->files, slice_str(path)));
        remove_file(x, path);
    }
    for (struct map_iter it = {0}; map_next(&x->files, &it);)
        ((struct file *)it.value)->kept = false;
    bytes_free(&paths);
    bytes_free(&directories);
}

bool index_sweep_all(struct index *x)
{
    x->swept = x->has_failed_removal = false;
    index_sweep(x);
    return !x->has_failed_removal;
}

bool index_trim(struct index *x, const struct index_replica *r)
{
    struct disk *d = x->disk;
    bool ok = true;
    for (size_t i = 0; i < r->log->n; i++) {
        uint64_t end = file_end(file_open(x, r, i));
        if (d->size(d, x->path) > (int64_t)end)
            ok &= d->truncate(d, x->path, end) == 0;
    }
    return ok;
}

/* ---- building ---- */

/* A batch with an undecodable record has an entry for the empty ID, which no record has. */
#define UNDECODABLE_ID SLICE_LIT("")

uint32_t index_backlog_bytes(struct index *x, const struct index_replica *r, size_t i)
{
    const struct plog_segment *g = &r->log->segment[i];
    return g->to - batch_reader_skip(g, file_open(x, r, i)->done);
}

static bool is_known_without_ids(const struct index *x, const struct index_replica *r,
                                 const struct wire_batch *b)
{
    return record_ids_needs_headers(x->ids) && b->base_offset >= r->headerless_from &&
           b->base_offset + wire_batch_offsets(b) <= r->headerless_to;
}

/* Returns the uncompressed size of the records, or the batch's size if it has not read them. */
static size_t add_batch(struct index *x, const struct index_replica *r, const struct wire_batch *b,
                        uint32_t position)
{
    int32_t partition = r->log->id.partition;
    struct wire_record_iter it;
    struct wire_record record;
    const struct record_id *id;
    if (is_known_without_ids(x, r, b) || !batch_reader_records(&x->reader, b, &it))
        return b->bytes.n;
    size_t size = (size_t)(it.end - it.p);
    bool undecodable, any_undecodable = false;
    while (wire_record_next(&it, &record, NULL) == 1) {
        for (size_t k = record_ids_read_stored(x->ids, partition, b, &record, &id, &undecodable);
             k-- > 0;)
            entries_add(&x->fresh, record_ids_hash(id[k].text, x->seed), position);
        any_undecodable |= undecodable;
        if (record_ids_lacks_any(x->ids))
            entries_add(&x->fresh, record_ids_rehash(RECORD_IDS_LACKING, x->seed), position);
        if (r->topic && view_is_ladder(r->topic))
            entries_add(&x->fresh, record_ids_rehash(copies_hash_of(r->topic, &record), x->seed),
                        position);
    }
    if (any_undecodable)
        entries_add(&x->fresh, record_ids_hash(UNDECODABLE_ID, x->seed), position);
    return size > b->bytes.n ? size : b->bytes.n;
}

struct indexed_batch {
    uint32_t size_bytes, crc;
    size_t work_bytes;
};

/* Returns false if the batch is unreadable or damaged. */
static bool index_batch(struct index *x, const struct index_replica *r, uint32_t position,
                        struct indexed_batch *out)
{
    struct log_batch header;
    struct wire_batch b;
    if (record_ids_needs_headers(x->ids) &&
        batch_reader_pass(&x->reader, position, r->headerless_from, r->headerless_to, &header)) {
        *out = (struct indexed_batch){header.size_bytes, header.crc, header.size_bytes};
        return true;
    }
    if (!batch_reader_get(&x->reader, position, true, &b))
        return false;
    *out = (struct indexed_batch){(uint32_t)b.bytes.n, b.crc, add_batch(x, r, &b, position)};
    return true;
}

/* Each run is kept at over twice the size of the next, so their number is logarithmic. */
static bool should_merge(const struct run *last, size_t n, bool is_final)
{
    return last->n + n <= RUN_ENTRIES_MAX &&
           (is_final || last->n <= 2 * n || last->n + n <= SMALL_RUN_ENTRIES);
}

static bool write_run(struct index *x, uint64_t at)
{
    ASSERT(x->scratch.n >= RUN_HEADER_BYTES);
    struct disk *d = x->disk;
    int status = d->write(d, x->path, at, x->scratch.p, x->scratch.n);
    if (status == -ENOENT) {
        char directory[DISK_PATH_MAX];
        directory_of(x->path, directory);
        (void)d->make_dir(d, INDEX_DIRECTORY);
        (void)d->make_dir(d, directory);
        status = d->write(d, x->path, at, x->scratch.p, x->scratch.n);
    }
    return status == 0 && d->truncate(d, x->path, at + x->scratch.n) == 0;
}

/* Writes x->fresh as the last run, merged with the runs that it replaces. */
static bool save(struct index *x, struct file *f, bool is_final)
{
    ASSERT(f->loaded);
    struct run run = {.to = f->done, .last_position = f->last_position, .last_crc = f->last_crc};
    bool intact = x->disk->size(x->disk, x->path) >= (int64_t)file_end(f) || !f->runs_n;
    entries_sort(&x->fresh);
    while (intact && f->runs_n && should_merge(&f->run[f->runs_n - 1], x->fresh.n, is_final)) {
        intact = run_read_all(x->disk, x->path, &f->run[--f->runs_n], &x->scratch, &x->stored);
        entries_merge(&x->fresh, &x->stored);
    }
    if (!intact) {
        drop_runs(f, 0);
        return true;
    }
    run.at = file_end(f);
    run.from = saved_to(f);
    run_encode(&run, f->fingerprint, &x->fresh, &x->scratch);
    bool written = write_run(x, run.at);
    if (written)
        push_run(f, &run);
    else
        drop_runs(f, f->runs_n);
    return written;
}

struct index_progress index_extend(struct index *x, const struct index_replica *r, size_t i,
                                   uint32_t max_bytes)
{
    const struct plog_segment *g = &r->log->segment[i];
    struct file *f = file_open(x, r, i);
    struct index_progress progress = {0};
    x->fresh.n = 0;
    f->done = batch_reader_skip(g, f->done);
    if (f->done < g->to) {
        batch_reader_open(&x->reader, &r->log->id, g);
        record_ids_select(x->ids, r->view, r->topic);
    }
    for (size_t work = 0; f->done < g->to && work < max_bytes && x->fresh.n < STEP_ENTRIES_MAX;) {
        struct indexed_batch b;
        progress.failed = !index_batch(x, r, f->done, &b);
        if (progress.failed)
            break;
        work += b.work_bytes;
        progress.read_bytes += b.size_bytes;
        f->last_position = f->done;
        f->last_crc = b.crc;
        f->done = batch_reader_skip(g, f->done + b.size_bytes);
    }
    progress.entries = x->fresh.n;
    bool is_final = g->closed && f->done == g->to;
    bool merges = is_final && f->runs_n > 1 &&
                  should_merge(&f->run[f->runs_n - 2], f->run[f->runs_n - 1].n, true);
    if (x->fresh.n || merges || (progress.read_bytes && f->done - saved_to(f) >= UNSAVED_MAX_BYTES))
        progress.failed |= !save(x, f, is_final);
    return progress;
}

/* ---- searching ---- */

static enum index_outcome look_up_id(struct index *x, const struct index_replica *r, size_t i,
                                     const struct index_search *q)
{
    ASSERT(q->found);
    const struct plog_segment *g = &r->log->segment[i];
    struct file *f = file_open(x, r, i);
    uint32_t hash = record_ids_hash(q->id, x->seed);
    bool damaged = g->damage_n && g->damage[g->damage_n - 1].next > r->log->start;
    struct wire_batch b;
    for (uint32_t k = 0; k < f->runs_n; k++) {
        if (!run_find(x->disk, x->path, &f->run[k], hash, &x->scratch, &x->stored)) {
            drop_runs(f, k);
            break;
        }
        if (x->stored.n) {
            batch_reader_open(&x->reader, &r->log->id, g);
            record_ids_select(x->ids, r->view, r->topic);
        }
        for (size_t e = 0; e < x->stored.n; e++) {
            uint32_t position = (uint32_t)x->stored.item[e];
            if (q->is_late && q->is_late(q->arg))
                return INDEX_LATE;
            if (!q->id.n && q->undecodable && *q->undecodable)
                break;
            if (position < g->from)
                continue;
            if (batch_reader_get(&x->reader, position, false, &b))
                batch_search(&x->reader, x->ids, r->topic, r->log->id.partition, r->log->start, &b,
                             q);
            else
                damaged = true;
        }
    }
    return damaged ? INDEX_DAMAGED : INDEX_COMPLETE;
}

enum index_outcome index_look_up(struct index *x, const struct index_replica *r, size_t i,
                                 const struct index_search *q)
{
    struct index_search marked = *q;
    marked.id = UNDECODABLE_ID;
    /* This comes first, because a run that is dropped after its hits would be reported twice. */
    enum index_outcome first =
        q->undecodable && !*q->undecodable ? look_up_id(x, r, i, &marked) : INDEX_COMPLETE;
    enum index_outcome second = look_up_id(x, r, i, q);
    return first > second ? first : second;
}

enum index_outcome index_scan(struct index *x, const struct index_replica *r, size_t i,
                              const struct index_search *q)
{
    ASSERT(q->found);
    const struct plog_segment *g = &r->log->segment[i];
    uint32_t position = batch_reader_skip(g, file_open(x, r, i)->done);
    struct wire_batch b;
    if (position < g->to) {
        batch_reader_open(&x->reader, &r->log->id, g);
        record_ids_select(x->ids, r->view, r->topic);
    }
    for (; position < g->to; position = batch_reader_skip(g, position + (uint32_t)b.bytes.n)) {
        if (q->is_late && q->is_late(q->arg))
            return INDEX_LATE;
        if (!batch_reader_get(&x->reader, position, true, &b))
            return INDEX_DAMAGED;
        batch_search(&x->reader, x->ids, r->topic, r->log->id.partition, r->log->start, &b, q);
    }
    return INDEX_COMPLETE;
}

uint32_t index_positions(struct index *x, const struct index_replica *r, size_t i,
                         const struct entries *hashes, struct entries *out)
{
    struct file *f = file_open(x, r, i);
    out->n = 0;
    for (uint32_t k = 0; k < f->runs_n; k++) {
        size_t before = out->n;
        for (size_t h = 0; h < hashes->n; h++) {
            uint32_t hash = record_ids_rehash((uint32_t)(hashes->item[h] >> 32), x->seed);
            if (!run_find(x->disk, x->path, &f->run[k], hash, &x->scratch, &x->stored)) {
                drop_runs(f, k);
                out->n = before;
                break;
            }
            for (size_t e = 0; e < x->stored.n; e++)
                entries_add(out, (uint32_t)x->stored.item[e], 0);
        }
    }
    entries_sort(out);
    return f->done;
}
