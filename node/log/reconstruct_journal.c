/* Reads what is intact in a damaged journal. Groups are found by their checksums, without the file
 * headers and regardless of gaps in the chain. */
#include "log/reconstruct_state.h"

#include "base/mem.h"
#include "base/minmax.h"

#include <errno.h>
#include <stdlib.h>

struct group_place {
    uint64_t lsn, position;
    int slot;
    bool whole; /* otherwise only its header and the headers of its records are intact */
};

struct reading {
    struct disk *disk;
    struct journal_hints *hints;
    struct err *err;
    uint64_t store_id, from_lsn; /* of the checkpoint; 0 without one */
    struct group_place *group;
    size_t groups_n, groups_cap;
    struct bytes data, stored;
};

/* Replaces *out with up to n bytes of a file. */
static int read_at(struct reading *r, const char *path, uint64_t at, size_t n, struct bytes *out)
{
    bytes_clear(out);
    bytes_reserve(out, n + 1);
    int64_t got = r->disk->read(r->disk, path, at, out->p, n);
    out->n = got > 0 ? (size_t)got : 0;
    return got < 0 && got != -ENOENT ? log_disk_error(r->err, "read", path, got) : 0;
}

static struct replica_hint *add_hint(struct journal_hints *h, const struct plog_id *id, uint32_t no)
{
    struct replica_hint *hint = MEM_NEW(struct replica_hint);
    struct replica_hint *earlier = map_get(&h->by_id, slice_of(id, sizeof *id));
    if (earlier)
        earlier->deleted = true;
    *hint = (struct replica_hint){.id = *id, .no = no, .watermark = -1};
    if (h->n == h->cap) {
        h->cap = h->cap ? 2 * h->cap : 64;
        h->hint = mem_realloc(h->hint, h->cap * sizeof(struct replica_hint *));
    }
    h->hint[h->n++] = hint;
    map_put(&h->by_id, slice_of(id, sizeof *id), hint);
    map_put(&h->by_no, slice_of(&no, sizeof no), hint);
    return hint;
}

/* ---- the checkpoint ---- */

static void take_checkpoint(struct reading *r, struct slice image,
                            const struct log_checkpoint_header *h)
{
    struct store_config config = store_config_default();
    struct store *s = log_store_new(r->disk, &config, 0);
    struct err ignored;
    bool sound = log_checkpoint_decode(s, image, h, &ignored) == 0;
    for (struct plog *p = sound ? s->first : NULL; p; p = p->next) {
        struct replica_hint *hint = add_hint(r->hints, &p->id, p->no);
        hint->start = p->start;
        hint->end = p->end.offset;
        hint->watermark = p->watermark;
        hint->cleaned = p->cleaned;
        hint->purged = p->purged;
        hint->arrivals = p->arrivals;
        p->arrivals = (struct arrivals){0};
        hint->generation_base = log_active(p)->base;
        hint->generation = log_active(p)->generation;
    }
    r->hints->next_no = h->next_no;
    r->store_id = h->store_id;
    r->from_lsn = sound ? h->replay_lsn : 0;
    store_close(s);
}

static int read_checkpoints(struct reading *r)
{
    struct bytes image[2] = {{0}};
    struct log_checkpoint_header h[2];
    int newest = -1, rc = 0;
    for (int i = 0; i < 2 && rc == 0; i++) {
        char path[DISK_PATH_MAX];
        log_path_checkpoint((uint64_t)i, path);
        int64_t size = r->disk->size(r->disk, path);
        rc = size > 0 ? read_at(r, path, 0, (size_t)size, &image[i]) : 0;
        if (log_checkpoint_header_get(bytes_slice(&image[i]), &h[i]) &&
            (newest < 0 || h[i].seq > h[newest].seq))
            newest = i;
    }
    if (rc == 0 && newest >= 0)
        take_checkpoint(r, bytes_slice(&image[newest]), &h[newest]);
    bytes_free(&image[0]);
    bytes_free(&image[1]);
    return rc;
}

/* ---- finding groups ---- */

/* Reads the group at a position into r->data. *found: its headers are intact. */
static int read_group(struct reading *r, int slot, uint64_t position, struct log_group_header *h,
                      bool *found)
{
    char path[DISK_PATH_MAX];
    log_path_journal(slot, path);
    *found = false;
    int rc = read_at(r, path, position, LOG_GROUP_HEADER_BYTES, &r->data);
    if (rc || r->data.n < LOG_GROUP_HEADER_BYTES || !log_group_header_get(r->data.p, h) ||
        (int64_t)(position + h->group_bytes) > r->disk->size(r->disk, path))
        return rc;
    rc = read_at(r, path, position, h->group_bytes, &r->data);
    *found = rc == 0 && r->data.n == h->group_bytes && log_group_header_intact(r->data.p, h);
    return rc;
}

static int find_groups(struct reading *r, int slot)
{
    char path[DISK_PATH_MAX];
    struct log_file_header file;
    log_path_journal(slot, path);
    int64_t size = r->disk->size(r->disk, path);
    int rc = read_at(r, path, 0, LOG_FILE_HEADER_BYTES, &r->data);
    if (r->data.n == LOG_FILE_HEADER_BYTES && log_file_header_get(r->data.p, &file) &&
        r->store_id && file.store_id != r->store_id)
        return rc; /* of another data directory */
    for (uint64_t at = LOG_ALIGN; rc == 0 && (int64_t)at < size; at += LOG_ALIGN) {
        struct log_group_header h;
        bool found;
        rc = read_group(r, slot, at, &h, &found);
        if (!found || h.lsn < r->from_lsn)
            continue;
        bool whole = log_replay_intact(r->data.p, &h);
        MEM_ROOM(r->group, r->groups_n, r->groups_cap, 256);
        r->group[r->groups_n++] = (struct group_place){h.lsn, at, slot, whole};
        at += whole ? (uint64_t)(h.group_bytes - 1) / LOG_ALIGN * LOG_ALIGN : 0;
    }
    return rc;
}

static int compare_groups(const void *a, const void *b)
{
    const struct group_place *x = a, *y = b;
    return x->lsn != y->lsn ? (x->lsn > y->lsn) - (x->lsn < y->lsn) : y->whole - x->whole;
}

static uint64_t file_start_lsn(const struct group_place *g)
{
    return g->lsn - (g->position - LOG_ALIGN);
}

/* A start discards the groups that follow a torn one, and begins a file at the torn one's LSN.
 * Removes the groups that such a file has superseded. The groups are sorted by LSN. */
static void drop_superseded(struct reading *r)
{
    uint64_t start[LOG_SLOTS_MAX] = {0};
    size_t kept = 0;
    for (size_t i = 0; i < r->groups_n; i++)
        start[r->group[i].slot] = max_u64(start[r->group[i].slot], file_start_lsn(&r->group[i]));
    for (size_t i = 0; i < r->groups_n; i++) {
        const struct group_place *g = &r->group[i];
        bool is_superseded = false;
        for (int slot = 0; slot < LOG_SLOTS_MAX; slot++)
            is_superseded |= start[slot] > file_start_lsn(g) && start[slot] <= g->lsn;
        if (!is_superseded)
            r->group[kept++] = *g;
    }
    r->groups_n = kept;
}

/* ---- using them ---- */

static int note_record(struct reading *r, const struct log_record *rec, const uint8_t *body)
{
    struct journal_hints *h = r->hints;
    struct replica_hint *hint = map_get(&h->by_no, slice_of(&rec->plog_no, sizeof rec->plog_no));
    struct plog_id id;
    (void)body;
    h->next_no = rec->plog_no >= h->next_no ? rec->plog_no + 1 : h->next_no;
    if (!hint && rec->kind == LOG_CREATE && rec->inline_bytes.n == sizeof id) {
        memcpy(&id, rec->inline_bytes.p, sizeof id);
        add_hint(h, &id, rec->plog_no);
    }
    if (!hint)
        return 0;
    if (rec->kind == LOG_DELETE) {
        hint->deleted = true;
    } else if (rec->kind == LOG_BATCH || rec->kind == LOG_STORED) {
        hint->end = rec->base_offset + rec->records_n;
    } else if (rec->kind == LOG_START) {
        hint->start = max_i64(hint->start, rec->value);
    } else if (rec->kind == LOG_WATERMARK) {
        hint->watermark = max_i64(hint->watermark, rec->value);
        log_arrivals_replay(&hint->arrivals, rec->inline_bytes);
    } else if (rec->kind == LOG_TRUNCATE && rec->segment != -1) {
        hint->end = hint->generation_base = rec->base_offset;
        hint->generation = rec->next_generation;
    } else if (rec->kind == LOG_RESET) {
        hint->start = hint->end = hint->generation_base = rec->value;
        hint->generation = rec->generation;
    }
    return 0;
}

/* After a power failure, the journal may have the only copy of a batch. */
static int write_batch(struct reading *r, const struct log_record *rec, const uint8_t *body)
{
    const struct replica_hint *hint =
        map_get(&r->hints->by_no, slice_of(&rec->plog_no, sizeof rec->plog_no));
    struct slice batch = slice_of(body, rec->size_bytes);
    struct log_batch b;
    char path[DISK_PATH_MAX], dir[DISK_PATH_MAX];
    if (!hint || hint->deleted || rec->kind != LOG_BATCH || batch.n < LOG_BATCH_HEADER_BYTES ||
        !log_batch_parse(body, &b) || !log_batch_intact(batch) || b.size_bytes != batch.n ||
        b.crc != rec->crc || b.base_offset != rec->base_offset || b.epoch != rec->epoch)
        return 0;
    log_path_dir(&hint->id, dir);
    log_path_segment(&hint->id, rec->segment, rec->generation, ".log", path);
    if (rec->position > 0 && r->disk->size(r->disk, path) == -ENOENT)
        return 0; /* retention or compaction has removed the segment */
    int rc = read_at(r, path, rec->position, batch.n, &r->stored);
    if (rc || slice_eq(bytes_slice(&r->stored), batch))
        return rc;
    rc = r->disk->make_dir(r->disk, dir);
    rc = rc ? rc : r->disk->write(r->disk, path, rec->position, batch.p, batch.n);
    return rc ? log_disk_error(r->err, "write", path, rc) : 0;
}

typedef int record_visit(struct reading *r, const struct log_record *rec, const uint8_t *body);

static int visit_group(struct reading *r, const struct group_place *g, record_visit *visit)
{
    struct log_group_header h;
    bool found;
    int rc = read_group(r, g->slot, g->position, &h, &found);
    if (!found)
        return rc;
    size_t head = LOG_GROUP_HEADER_BYTES, body = h.header_bytes;
    for (uint32_t i = 0; i < h.records_n && rc == 0; i++) {
        struct log_record rec;
        size_t n = log_record_get(slice_of(r->data.p + head, h.header_bytes - head), &rec);
        size_t body_bytes = rec.kind == LOG_BATCH ? rec.size_bytes : 0;
        if (n == 0 || body_bytes > h.group_bytes - body)
            break;
        rc = visit(r, &rec, r->data.p + body);
        head += n;
        body += body_bytes;
    }
    return rc;
}

/* A start discards a torn group and uses its LSN again, so only the first of each LSN counts. */
static int visit_groups(struct reading *r, record_visit *visit)
{
    int rc = 0;
    for (size_t i = 0; i < r->groups_n && rc == 0; i++)
        if (i == 0 || r->group[i].lsn != r->group[i - 1].lsn)
            rc = visit_group(r, &r->group[i], visit);
    return rc;
}

int log_hints_read(struct disk *disk, struct journal_hints *h, struct err *err)
{
    struct reading r = {.disk = disk, .hints = h, .err = err};
    *h = (struct journal_hints){0};
    map_init(&h->by_no, 1);
    map_init(&h->by_id, 1);
    int rc = read_checkpoints(&r);
    for (int slot = 0; slot < LOG_SLOTS_MAX && rc == 0; slot++)
        rc = find_groups(&r, slot);
    if (r.groups_n)
        qsort(r.group, r.groups_n, sizeof *r.group, compare_groups);
    drop_superseded(&r);
    rc = rc ? rc : visit_groups(&r, note_record);
    rc = rc ? rc : visit_groups(&r, write_batch);
    mem_free(r.group);
    bytes_free(&r.data);
    bytes_free(&r.stored);
    return rc;
}

void log_hints_free(struct journal_hints *h)
{
    for (size_t i = 0; i < h->n; i++) {
        arrivals_free(&h->hint[i]->arrivals);
        mem_free(h->hint[i]);
    }
    mem_free((void *)h->hint);
    map_free(&h->by_no);
    map_free(&h->by_id);
}
