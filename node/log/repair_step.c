/* The steps of a repair, which either overwrite the damage with the added batches or rewrite the
 * segment with them. Does not access the store. */
#include "log/repair_state.h"

#include "base/codec.h"
#include "base/mem.h"
#include "wire/batch.h"

/* Also syncs the directories, because the file and its directory may have been missing. */
static int sync_with_name(struct repair *r, struct disk *disk, const char *path)
{
    char dir[DISK_PATH_MAX];
    log_path_dir(&r->id, dir);
    int e = disk->sync(disk, path);
    e = e ? e : disk->sync_dir(disk, dir);
    e = e ? e : disk->sync_dir(disk, "topics");
    return e ? log_disk_error(&r->err, "sync", path, e) : 0;
}

static int make_dir(struct repair *r, struct disk *disk)
{
    char dir[DISK_PATH_MAX];
    log_path_dir(&r->id, dir);
    int e = disk->make_dir(disk, dir);
    return e ? log_disk_error(&r->err, "make", dir, e) : 0;
}

/* ---- overwriting in place ---- */

static int patch_compare(struct repair *r, struct disk *disk, const struct repair_patch *x)
{
    uint8_t *back = mem_alloc(x->n);
    bool same = disk->read(disk, r->path, x->position, back, x->n) == (int64_t)x->n &&
                memcmp(back, r->added.p + x->from, x->n) == 0;
    mem_free(back);
    return same ? 0 : err_set(&r->err, ERR_IO, "%s does not keep what is written to it", r->path);
}

/* Only damaged bytes are overwritten, so a crash midway loses nothing. */
static int overwrite(struct repair *r, struct disk *disk)
{
    int e = make_dir(r, disk);
    for (size_t i = 0; i < r->patches_n && !e; i++) {
        const struct repair_patch *x = &r->patch[i];
        e = disk->write(disk, r->path, x->position, r->added.p + x->from, x->n);
        e = e ? log_disk_error(&r->err, "write", r->path, e) : 0;
    }
    e = e ? e : sync_with_name(r, disk, r->path);
    for (size_t i = 0; i < r->patches_n && !e; i++) {
        e = patch_compare(r, disk, &r->patch[i]);
    }
    r->phase = REPAIR_MADE;
    return e;
}

/* ---- rewriting to a new file ---- */

static uint64_t output_bytes(const struct repair *r)
{
    return r->written + r->tail.n;
}

static int output_write(struct repair *r, struct disk *disk, size_t n)
{
    if (output_bytes(r) > LOG_SEGMENT_MAX_BYTES) {
        return err_set(&r->err, ERR_LIMIT, "the repaired copy of %s would be too large", r->path);
    }
    int e = r->exists ? 0 : make_dir(r, disk);
    if (e) {
        return e;
    }
    r->exists = true;
    e = disk->write(disk, r->new_path, r->written, r->tail.p, n);
    r->written += n;
    r->tail.n -= n;
    memmove(r->tail.p, r->tail.p + n, r->tail.n);
    return e ? log_disk_error(&r->err, "write", r->new_path, e) : 0;
}

static int output_pages(struct repair *r, struct disk *disk)
{
    size_t whole = r->tail.n - r->tail.n % LOG_CLEAN_WRITE_BYTES; /* no page is written twice */
    return whole ? output_write(r, disk, whole) : 0;
}

/* Indexes the data that begins at r->offset, and advances r->offset to `next`. */
static void output_note(struct repair *r, int64_t next, int64_t newest)
{
    const struct plog_damage *left = r->left_n ? &r->left[r->left_n - 1] : NULL;
    uint32_t interval = r->index->interval;
    if (left && left->next == r->offset && r->index->n < LOG_INDEX_MAX) {
        r->index->interval = 0; /* an entry right after damage saves a survey's search */
    }
    log_index_add(r->index, (struct log_index_entry){.offset = (uint32_t)(r->offset - r->old.base),
                                                     .position = (uint32_t)output_bytes(r),
                                                     .max_before = r->max_timestamp});
    r->index->interval = r->index->interval ? r->index->interval : interval;
    r->max_offset = newest > r->max_timestamp ? r->offset : r->max_offset;
    r->max_timestamp = newest > r->max_timestamp ? newest : r->max_timestamp;
    r->offset = next;
}

/* Returns the batch without its erased records. An error is left in r->code. */
static struct slice without_erased(struct repair *r, struct slice batch)
{
    struct wire_batch b;
    int32_t dropped = 0;
    if (!r->rule.contains || r->code || wire_batch_parse(batch, &b, NULL)) {
        return batch;
    }
    bytes_clear(&r->filtered);
    r->code = erase_batch(&r->rule, &b, &r->filter, &r->filtered, &dropped, &r->err);
    if (r->filtered.n > batch.n && r->filtered.n > r->batch_bytes) { /* followers would reject it */
        r->code = err_set(&r->err, ERR_LIMIT,
                          "after recompression the batch at offset %lld would have %zu bytes; "
                          "raise journal-file and journal-group",
                          (long long)b.base_offset, r->filtered.n);
    }
    r->erased_records += (uint64_t)dropped;
    return dropped ? bytes_slice(&r->filtered) : batch;
}

static void output_batch(struct repair *r, struct slice batch)
{
    struct log_batch b;
    batch = without_erased(r, batch);
    log_batch_parse(batch.p, &b);
    bool doubted = r->old.belied || !r->old.timed || log_batch_is_mistimed(&b);
    output_note(r, b.base_offset + b.last_delta + 1,
                doubted ? log_batch_newest(batch) : b.max_timestamp);
    bytes_add_slice(&r->tail, batch);
}

static void output_batches(struct repair *r, struct slice all)
{
    struct log_batch b;
    for (size_t at = 0; at < all.n && log_batch_parse(all.p + at, &b); at += b.size_bytes) {
        output_batch(r, slice_of(all.p + at, b.size_bytes));
    }
}

/* The next `size` bytes of the output hold offsets that stay damaged. */
static void output_left(struct repair *r, int64_t next, size_t size)
{
    struct plog_damage left = {.first = r->offset,
                               .next = next,
                               .position = (uint32_t)output_bytes(r),
                               .end = (uint32_t)(output_bytes(r) + size)};
    output_note(r, next, r->old.max_timestamp);
    MEM_ROOM(r->left, r->left_n, r->left_cap, 4);
    r->left[r->left_n++] = left;
}

/* A range for which no replacement was provided keeps its bytes. */
static int output_damage(struct repair *r, struct disk *disk, const struct plog_damage *d)
{
    uint8_t *chunk = mem_zalloc(1, LOG_SCAN_BYTES);
    int e = 0;
    output_left(r, d->next, d->end - d->position);
    for (uint32_t at = d->position; at < d->end && !e; at += LOG_SCAN_BYTES) {
        size_t n = d->end - at < LOG_SCAN_BYTES ? d->end - at : LOG_SCAN_BYTES;
        int64_t got = r->reader.disk->read(r->reader.disk, r->path, at, chunk, n);
        bytes_add(&r->tail, chunk, n);
        e = got < 0 ? log_disk_error(&r->err, "read", r->path, got) : output_pages(r, disk);
    }
    mem_free(chunk);
    return e;
}

/* Writes a part of a range for which no replacement was provided. Intact batches adjacent to a
 * replacement return to the log. The rest gets a header without a magic byte, from which a
 * survey learns its end. Its other intact batches follow that header, in case a later
 * replacement is adjacent to them. */
static int output_part(struct repair *r, const struct plog_damage *d, int64_t next)
{
    uint8_t header[LOG_BATCH_HEADER_BYTES];
    struct salvage_part part = salvage_part(&r->salvage, &r->reader, d, r->offset, next);
    int status = ((const struct lenient_disk *)r->reader.disk)->status;
    if (status) {
        return log_disk_error(&r->err, "read", r->path, status);
    }
    output_batches(r, part.head);
    if (r->offset < part.tail_offset) {
        size_t size = sizeof header + part.middle.n;
        wire_batch_put_empty(header, r->offset, part.tail_offset - 1, 0);
        be32_put(header + LOG_BATCH_PREFIX_BYTES - 4, (uint32_t)(size - LOG_BATCH_PREFIX_BYTES));
        header[LOG_BATCH_MAGIC_AT] = 0;
        output_left(r, part.tail_offset, size);
        bytes_add(&r->tail, header, sizeof header);
        bytes_add_slice(&r->tail, part.middle);
    }
    output_batches(r, part.tail);
    return 0;
}

/* Copies the old file's next intact batch, except for offsets already replaced. A batch that
 * compaction extended may reach beyond its replacement, but has no records there. */
static int copy_batch(struct repair *r)
{
    struct slice bytes;
    struct wire_batch b;
    uint8_t rest[WIRE_BATCH_HEADER_BYTES];
    int e = log_reader_next(&r->reader, &bytes, &r->err);
    if (e != 1 || wire_batch_parse(bytes, &b, &r->err)) {
        r->found_more = true;
        return e < 0 ? e : err_set(&r->err, ERR_CORRUPT, "%s ends too early", r->path);
    }
    if (b.base_offset == r->offset) {
        output_batch(r, bytes);
    } else if (wire_batch_last_offset(&b) >= r->offset) {
        if (!wire_batch_rest(&b, r->offset, LOG_DECOMPRESS_MAX_BYTES, rest)) {
            return err_set(&r->err, ERR_INVALID, "the copy ends within a batch of %s", r->path);
        }
        output_batch(r, slice_of(rest, sizeof rest));
    }
    return 0;
}

/* Writes an empty batch that covers the offsets whose bytes were deallocated or are to go. */
static void output_hole(struct repair *r)
{
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    int32_t epoch = log_epoch_in(r->reader.epochs, r->reader.epochs_n, r->old.base);
    wire_batch_put_empty(empty, r->old.base, r->first_copied.offset - 1, epoch < 0 ? 0 : epoch);
    output_batch(r, slice_of(empty, sizeof empty));
    r->reader.position = r->first_copied.position;
    r->reader.offset = r->first_copied.offset;
}

/* Advances by one batch or one damaged range. */
static int rewrite_next(struct repair *r, struct disk *disk)
{
    struct log_batch added = {.base_offset = INT64_MAX};
    if (r->added_at < r->added.n) {
        log_batch_parse(r->added.p + r->added_at, &added);
    }
    if (r->reader.position < r->first_copied.position) {
        output_hole(r);
        return 0;
    }
    if (added.base_offset < r->offset) {
        return err_set(&r->err, ERR_INVALID, "the copy begins within a batch of %s", r->path);
    }
    if (added.base_offset == r->offset) {
        output_batch(r, slice_of(r->added.p + r->added_at, added.size_bytes));
        r->added_at += added.size_bytes;
        return 0;
    }
    const struct plog_damage *d = log_damage_above(&r->old, r->reader.offset);
    if (!d || d->first > r->reader.offset) {
        return copy_batch(r);
    }
    if (d->next > r->offset) {
        int64_t next = added.base_offset < d->next ? added.base_offset : d->next;
        return r->offset == d->first && next == d->next ? output_damage(r, disk, d)
                                                        : output_part(r, d, next);
    }
    r->reader.position = d->end;
    r->reader.offset = d->next;
    return 0;
}

static int rewrite(struct repair *r, struct disk *disk)
{
    struct lenient_disk lenient;
    uint64_t until = output_bytes(r) + r->plan.step_bytes;
    int e = 0;
    log_lenient_init(&lenient, disk);
    r->reader.disk = &lenient.disk;
    while (!e && r->offset < r->end && output_bytes(r) < until) {
        e = rewrite_next(r, disk);
        e = e ? e : r->code;
        e = e ? e : output_pages(r, disk);
    }
    r->reader.disk = NULL;
    if (e || r->offset < r->end) {
        return e;
    }
    e = output_write(r, disk, r->tail.n);
    r->index->covered = (uint32_t)r->written;
    r->phase = REPAIR_MADE;
    return e ? e : sync_with_name(r, disk, r->new_path);
}

void repair_step(struct repair *r, struct disk *disk)
{
    if (r->phase == REPAIR_WORKS) {
        r->code = r->overwrites ? overwrite(r, disk) : rewrite(r, disk);
        return;
    }
    if (r->exists) {
        disk->remove(disk, r->new_path); /* on failure, the next startup removes it */
    }
    r->phase = REPAIR_OVER;
}
