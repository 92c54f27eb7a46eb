/* The steps of a round: read the keys, then rewrite the segments. Does not access the store. */
#include "log/clean_round.h"

#include "base/mem.h"

/* ---- reading ---- */

/* Reads the input's next batch, or sets *is_at_end. Returns 0 or an error. */
static int next_batch(struct clean_round *r, struct disk *disk, struct wire_batch *b,
                      bool *is_at_end)
{
    const struct clean_input *in = &r->input[r->at];
    struct log_reader *x = &r->reader;
    struct slice bytes;
    *is_at_end = false;
    if (!r->reads) {
        log_path_segment(&r->id, in->base, in->generation, ".log", r->path);
        *x = (struct log_reader){.path = r->path,
                                 .end = in->size,
                                 .offset = in->base,
                                 .epochs = r->epoch,
                                 .epochs_n = r->epochs_n,
                                 .bytes = x->bytes,
                                 .cap = x->cap};
    }
    x->disk = disk;
    if (x->position < in->hole) { /* an empty batch covers the hole's offsets */
        int32_t epoch = log_epoch_in(r->epoch, r->epochs_n, in->base);
        wire_batch_put_empty(r->hole_batch, in->base, in->hole_offset - 1, epoch < 0 ? 0 : epoch);
        x->position = in->hole;
        x->offset = in->hole_offset;
        r->reads = true;
        bytes = slice_of(r->hole_batch, sizeof r->hole_batch);
        return wire_batch_parse(bytes, b, &r->err) ? ERR_CORRUPT : 0;
    }
    int e = log_reader_next(x, &bytes, &r->err);
    r->reads = e == 1;
    /* A copy of a file that has lost its end would make the loss permanent. */
    if (e == 0 && x->offset != in->end) {
        return err_set(&r->err, ERR_CORRUPT, "%s ends at offset %lld, not at %lld", r->path,
                       (long long)x->offset, (long long)in->end);
    }
    if (e != 1) {
        *is_at_end = e == 0;
        return e;
    }
    r->counts.read_bytes += bytes.n;
    return wire_batch_parse(bytes, b, &r->err) ? ERR_CORRUPT : 0;
}

static int in_batch(struct clean_round *r, const struct wire_batch *b, int code)
{
    return code ? err_wrap(&r->err, "the batch at offset %lld", (long long)b->base_offset) : 0;
}

/* Adds one batch's keys to the map. If the map fills up, this segment is the round's last. */
static int read_keys(struct clean_round *r, struct disk *disk)
{
    struct wire_batch b;
    const struct clean_input *in = &r->input[r->at];
    bool is_at_end = true;
    int e = 0;
    if (in->end > r->from && in->end > r->start) {
        e = next_batch(r, disk, &b, &is_at_end);
    }
    if (!e && !is_at_end) {
        e = in_batch(r, &b, clean_batch_keys(r, &b));
        if (r->keys_end > wire_batch_last_offset(&b)) {
            return e;
        }
        r->inputs_n = r->at + 1;
    }
    if (e) {
        return e;
    }
    r->reads = false;
    if (++r->at == r->inputs_n) {
        clean_output_end(r, 0);
    }
    return 0;
}

/* ---- the output ---- */

static void output_path(const struct clean_round *r, char path[DISK_PATH_MAX])
{
    log_path_segment(&r->id, r->input[r->out.first].base, r->out.generation, ".log", path);
}

static uint64_t output_bytes(const struct clean_output *o)
{
    return o->written + o->tail.n;
}

/* May the input after `at` be appended to the same output, which by then has `bytes` bytes? */
static bool may_join(const struct clean_round *r, uint64_t bytes)
{
    ASSERT(r->out.first <= r->at && r->at < r->inputs_n);
    if (r->at + 1 == r->inputs_n) {
        return false;
    }
    const struct clean_input *first = &r->input[r->out.first], *next = &r->input[r->at + 1];
    /* The index stores offsets relative to the segment's base, in 32 bits. */
    if (next->end - first->base >= INT32_MAX) {
        return false;
    }
    /* Retention removes whole segments, so a long span would keep old records for too long. */
    if (next->appended_ms - first->created_ms > r->span_ms) {
        return false;
    }
    /* A tiny output does not get its own file, even if the result exceeds the segment size. */
    if (bytes + next->size > r->segment_bytes && bytes > LOG_CLEAN_TRIFLE_BYTES) {
        return false;
    }
    /* A large, unchanged one is not copied again for each small segment that follows it. */
    return r->out.changed || bytes <= LOG_CLEAN_JOIN_BYTES ||
           bytes <= (uint64_t)next->size * LOG_CLEAN_JOIN_TIMES;
}

static void output_begin(struct clean_round *r, bool changed)
{
    struct clean_output *o = &r->out;
    struct bytes tail = o->tail;
    log_index_free(o->index);
    bytes_free(&o->removed);
    bytes_clear(&tail);
    *o = (struct clean_output){.first = r->at,
                               .changed = changed,
                               .generation = r->next_generation + (uint32_t)r->at,
                               .tail = tail,
                               .index = MEM_NEW(struct log_index),
                               .max_timestamp = -1,
                               .max_offset = r->input[r->at].base};
    o->index->interval = r->index_interval;
    o->trial = !changed && !may_join(r, r->input[r->at].size);
    r->reads = false;
}

static bool has_work(const struct clean_round *r, const struct clean_input *in)
{
    if (in->end <= r->start) {
        return false;
    }
    /* A new key may supersede a record of any segment. */
    if (r->keys_end > r->from) {
        return true;
    }
    /* A round without keys reads only the segments that have expired tombstones or markers. */
    bool has_expired = in->horizon_ms != 0 && in->horizon_ms <= r->time_ms;
    return has_expired && in->base < r->purge_below;
}

void clean_output_end(struct clean_round *r, size_t at)
{
    while (at < r->inputs_n && !has_work(r, &r->input[at])) {
        at++;
    }
    r->at = at;
    r->phase = at < r->inputs_n ? PHASE_COPY : PHASE_END;
    if (at < r->inputs_n) {
        output_begin(r, false);
    }
}

/* Writes the first n bytes of the tail. */
static int output_write(struct clean_round *r, struct disk *disk, size_t n)
{
    struct clean_output *o = &r->out;
    char path[DISK_PATH_MAX];
    if (!o->trial) {
        output_path(r, path);
        if (output_bytes(o) > r->means.room_bytes || output_bytes(o) > LOG_SEGMENT_MAX_BYTES) {
            return err_set(&r->err, ERR_LIMIT, "no space on the disk for a copy of %s", r->path);
        }
        o->exists = true;
        int e = disk->write(disk, path, o->written, o->tail.p, n);
        if (e) {
            return log_disk_error(&r->err, "write", path, e);
        }
        r->counts.written_bytes += n;
    }
    o->written += n;
    o->tail.n -= n;
    memmove(o->tail.p, o->tail.p + n, o->tail.n);
    return 0;
}

/* An extended batch loses its producer ID, because it would imply a wrong sequence number. */
static void output_seal(struct clean_output *o)
{
    if (o->has_grown) {
        wire_batch_forget_producer(o->tail.p + o->last_at, o->tail.n - o->last_at);
    }
    o->has_grown = o->may_grow = false;
}

static int output_add(struct clean_round *r, struct disk *disk, struct slice bytes, bool may_grow)
{
    struct clean_output *o = &r->out;
    struct log_batch b;
    output_seal(o);
    size_t whole = o->tail.n - o->tail.n % LOG_CLEAN_WRITE_BYTES; /* no page is written twice */
    int e = whole ? output_write(r, disk, whole) : 0;
    log_batch_parse(bytes.p, &b);
    log_index_add(o->index, (struct log_index_entry){
                                .offset = (uint32_t)(b.base_offset - r->input[o->first].base),
                                .position = (uint32_t)output_bytes(o),
                                .max_before = o->max_timestamp});
    if (b.max_timestamp > o->max_timestamp) {
        o->max_timestamp = b.max_timestamp;
        o->max_offset = b.base_offset;
    }
    o->last_at = o->tail.n;
    o->may_grow = may_grow;
    bytes_add_slice(&o->tail, bytes);
    return e;
}

/* Extends the last batch over the offsets of a removed one. It never crosses a leader epoch,
 * because replicas learn from the batches where epochs begin. */
static bool output_grow(struct clean_output *o, const struct wire_batch *gone)
{
    struct log_batch last;
    if (!o->may_grow || !log_batch_parse(o->tail.p + o->last_at, &last)) {
        return false;
    }
    if (last.epoch != gone->partition_leader_epoch) {
        return false;
    }
    /* A batch stores its last offset as a difference, in 32 bits. */
    if (wire_batch_last_offset(gone) - last.base_offset >= INT32_MAX - 1) {
        return false;
    }
    wire_batch_set_last_offset(o->tail.p + o->last_at, wire_batch_last_offset(gone));
    o->has_grown = o->changed = true;
    return true;
}

static int copy_batch(struct clean_round *r, struct disk *disk, const struct wire_batch *b)
{
    struct clean_left left;
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    int e = in_batch(r, b, clean_batch_left(r, b, &left));
    if (e) {
        return e;
    }
    /* A log has a batch for every offset, so some batch must keep those of a removed one. */
    if (!left.bytes.n) {
        if (output_grow(&r->out, b)) {
            return 0;
        }
        wire_batch_put_empty(empty, b->base_offset, wire_batch_last_offset(b),
                             b->partition_leader_epoch);
        left = (struct clean_left){slice_of(empty, sizeof empty), true};
    }
    r->out.changed |= left.bytes.p != b->bytes.p && !slice_eq(left.bytes, b->bytes);
    return output_add(r, disk, left.bytes, left.may_grow);
}

/* The journal will refer to the file, so first sync it and both directory entries above it. */
static int output_finish(struct clean_round *r, struct disk *disk)
{
    char path[DISK_PATH_MAX], dir[DISK_PATH_MAX];
    ASSERT(!r->out.trial);
    output_seal(&r->out);
    int e = output_write(r, disk, r->out.tail.n);
    if (e) {
        return e;
    }
    output_path(r, path);
    log_path_dir(&r->id, dir);
    e = disk->sync(disk, path);
    e = e ? e : disk->sync_dir(disk, dir);
    e = e ? e : disk->sync_dir(disk, "topics");
    if (e) {
        return log_disk_error(&r->err, "sync", path, e);
    }
    r->out.index->covered = (uint32_t)r->out.written;
    r->phase = PHASE_MADE;
    return 0;
}

/* A trial writes nothing. It begins again as a real copy at the first change, and also if only the
 * time of the segment's next purge differs. Otherwise the segment stays as it is. */
static void trial_continue(struct clean_round *r, bool is_at_end)
{
    const struct clean_output *o = &r->out;
    bool has_new_horizon = is_at_end && o->horizon_ms != r->input[r->at].horizon_ms;
    if (o->changed || has_new_horizon) {
        output_begin(r, true);
    } else if (is_at_end) {
        clean_output_end(r, r->at + 1);
    }
}

static int copy(struct clean_round *r, struct disk *disk)
{
    struct wire_batch b;
    bool is_at_end;
    int e = next_batch(r, disk, &b, &is_at_end);
    if (!e && !is_at_end) {
        e = copy_batch(r, disk, &b);
    }
    if (e) {
        return e;
    }
    if (r->out.trial) {
        trial_continue(r, is_at_end);
        return 0;
    }
    if (!is_at_end) {
        return 0;
    }
    if (may_join(r, output_bytes(&r->out))) {
        r->at++;
        return 0;
    }
    return output_finish(r, disk);
}

/* ---- a step ---- */

static void output_remove(struct clean_round *r, struct disk *disk)
{
    char path[DISK_PATH_MAX];
    if (r->out.exists) {
        output_path(r, path);
        disk->remove(disk, path); /* on failure, the next startup removes it */
        r->out.exists = false;
    }
}

static void begin(struct clean_round *r)
{
    r->codec = wire_codec_scratch_new();
    clean_lists_sort(r);
    if (r->keys_end > r->from) {
        clean_keys_init(&r->keys, r->from, r->keys_end, &r->means);
        r->phase = PHASE_KEYS;
    } else {
        clean_output_end(r, 0);
    }
}

/* Skips ahead if retention has removed the input being read or the output's first input. */
static void follow_start(struct clean_round *r, struct disk *disk)
{
    bool has_output = r->phase == PHASE_COPY || r->phase == PHASE_MADE;
    if (has_output && r->input[r->out.first].end <= r->start) {
        output_remove(r, disk);
        clean_output_end(r, r->out.first + 1);
    }
}

void clean_round_step(struct clean_round *r, struct disk *disk)
{
    uint64_t until = r->counts.read_bytes + r->means.step_bytes;
    r->code = 0;
    if (r->phase == PHASE_NEW) {
        begin(r);
    }
    follow_start(r, disk);
    while (!r->code && r->counts.read_bytes < until &&
           (r->phase == PHASE_KEYS || r->phase == PHASE_COPY)) {
        r->code = r->phase == PHASE_KEYS ? read_keys(r, disk) : copy(r, disk);
    }
    if (r->phase == PHASE_END) {
        output_remove(r, disk);
        mem_free(r->keys.slot); /* freed in the step because it is slow */
        r->keys = (struct clean_keys){0};
        r->phase = PHASE_OVER;
    }
}

uint64_t clean_round_left_bytes(const struct clean_round *r)
{
    bool keys = r->phase <= PHASE_KEYS;
    uint64_t n = 0;
    for (size_t i = 0; i < r->inputs_n && r->phase < PHASE_END; i++) {
        const struct clean_input *in = &r->input[i];
        n += keys && i >= r->at && in->end > r->from ? in->size : 0;
        n += (keys || i >= r->at) && has_work(r, in) ? in->size : 0;
    }
    uint64_t done = r->reads ? r->reader.position : 0;
    return n > done ? n - done : 0;
}

void clean_round_free(struct clean_round *r)
{
    wire_codec_scratch_free(r->codec);
    log_index_free(r->out.index);
    bytes_free(&r->out.tail);
    bytes_free(&r->out.removed);
    bytes_free(&r->records);
    bytes_free(&r->stays);
    bytes_free(&r->removed_ids);
    bytes_free(&r->made);
    mem_free(r->reader.bytes);
    mem_free(r->keys.slot);
    mem_free(r->producer);
    mem_free(r->aborted);
    mem_free(r->input);
    mem_free(r->epoch);
    mem_free(r);
}
