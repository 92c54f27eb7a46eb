/* The store owner's side of a repair: choosing the segment and the method, and applying the
 * result to the log's state. */
#include "log/repair_state.h"

#include "base/mem.h"
#include "log/clean.h"
#include "log/tail_internal.h"

static void *copy_of(const void *p, size_t n)
{
    void *copy = mem_alloc(n + 1);
    return n ? memcpy(copy, p, n) : copy;
}

/* True if no truncation is waiting to be journalled. */
static bool is_settled(const struct plog *p)
{
    return !p->deleted && !p->reset_wanted && p->generation == p->generation_durable;
}

/* Only closed segments are repaired, so that appends cannot race with the repair's writes. */
struct repair *plog_repair_begin(struct plog *p, int64_t offset, int64_t *end)
{
    uint32_t i = log_segment_at(p, offset);
    if (!is_settled(p) || !p->segment[i].size) {
        return NULL;
    }
    log_times_own(p->store);
    if (i + 1 == p->segments_n && p->segments_n + 1 < LOG_SEGMENTS_MAX) {
        log_roll(p);
    }
    const struct log_segment *g = &p->segment[i];
    if (g == log_active(p) || g->suspect_to || p->stable.offset < g[1].base) {
        return NULL;
    }
    struct repair *r = MEM_NEW(struct repair);
    *r = (struct repair){.id = p->id,
                         .plog_no = p->no,
                         .plog_generation = p->generation,
                         .cleaned = p->cleaned,
                         .purged = p->purged,
                         .end = g[1].base,
                         .old = *g,
                         .first_copied = {g->hole_offset, g->base, g->hole}};
    r->old.index = NULL;
    r->old.verified = NULL;
    r->old.damage = copy_of(g->damage, g->damage_n * sizeof *g->damage);
    log_path_segment(&p->id, g->base, g->generation, ".log", r->path);
    *end = r->end;
    return r;
}

void repair_add(struct repair *r, struct slice batch)
{
    bytes_add_slice(&r->added, batch);
}

void repair_set_rule(struct repair *r, const struct erase_rule *rule)
{
    r->rule = *rule;
}

uint64_t repair_added_bytes(const struct repair *r)
{
    return r->added.n;
}

bool repair_overwrites(const struct repair *r)
{
    return r->overwrites;
}

void repair_free(struct repair *r)
{
    if (!r) {
        return;
    }
    log_index_free(r->index);
    bytes_free(&r->added);
    bytes_free(&r->tail);
    bytes_free(&r->filtered);
    wire_codec_scratch_free(r->filter.codec);
    wire_filter_free(&r->filter);
    bytes_free(&r->salvage.batches);
    mem_free(r->old.damage);
    mem_free(r->reader.bytes);
    mem_free(r->epoch);
    mem_free(r->patch);
    mem_free(r->left);
    mem_free(r);
}

/* Returns the replica if nothing that the repair depends on has changed, or else NULL. */
static struct plog *plog_unchanged(struct store *s, const struct repair *r)
{
    struct plog *p = log_plog_by_no(s, r->plog_no);
    if (s->failed || !p || !is_settled(p) || p->generation != r->plog_generation ||
        p->cleaned != r->cleaned || p->purged != r->purged || p->start_wanted >= r->end) {
        return NULL;
    }
    const struct log_segment *g = log_segment_find(p, r->old.base, r->old.generation);
    return g && g->hole == r->old.hole ? p : NULL;
}

static int changed(const struct repair *r, struct err *err)
{
    return err_set(err, ERR_CONFLICT, "%s has changed during its repair", r->path);
}

/* ---- the plan ---- */

/* Consumes the added batches from *at that are contiguous from the start of damaged range *d,
 * and shrinks *d to the remainder. Returns false if they do not fit the range. */
static bool patch_fits(const struct repair *r, size_t *at, struct plog_damage *d)
{
    struct log_batch b;
    while (*at < r->added.n && d->first < d->next && log_batch_parse(r->added.p + *at, &b) &&
           b.base_offset == d->first) {
        if (!b.records_n || b.size_bytes > d->end - d->position) {
            return false;
        }
        d->first += (int64_t)b.last_delta + 1;
        d->position += b.size_bytes;
        *at += b.size_bytes;
    }
    return d->first < d->next ? d->end - d->position >= LOG_BATCH_HEADER_BYTES
                              : d->first == d->next && d->position == d->end;
}

static bool plan_patches(struct repair *r)
{
    size_t at = 0;
    bool fits = true;
    mem_free(r->patch);
    r->patch = mem_alloc((r->old.damage_n + 1) * sizeof *r->patch);
    r->patches_n = r->left_n = 0;
    for (uint32_t i = 0; i < r->old.damage_n && fits; i++) {
        struct plog_damage d = r->old.damage[i];
        struct repair_patch x = {.position = d.position, .from = at};
        fits = patch_fits(r, &at, &d);
        x.n = at - x.from;
        if (x.n) {
            r->patch[r->patches_n++] = x;
        }
        if (d.first < d.next) {
            MEM_ROOM(r->left, r->left_n, r->left_cap, 4);
            r->left[r->left_n++] = d;
        }
    }
    return fits && at == r->added.n;
}

static void plan_rewrite(struct store *s, const struct plog *p, struct repair *r)
{
    r->left_n = 0;
    r->generation = log_generations_take(s, 1);
    log_path_segment(&r->id, r->old.base, r->generation, ".log", r->new_path);
    r->epoch = log_epochs_copy(p);
    r->reader = (struct log_reader){.path = r->path,
                                    .end = r->old.size,
                                    .offset = r->old.base,
                                    .epochs = r->epoch,
                                    .epochs_n = p->epochs_n};
    r->offset = r->old.base;
    r->index = log_index_new(s, 0);
    r->max_timestamp = -1;
    r->max_offset = r->old.base;
    r->batch_bytes = store_room_max(s);
    r->filter.codec = r->rule.contains ? wire_codec_scratch_new() : NULL;
}

int store_repair_plan(struct store *s, struct repair *r, const struct repair_plan *plan,
                      struct err *err)
{
    const struct plog *p = plog_unchanged(s, r);
    if (!p) {
        return changed(r, err);
    }
    r->plan = *plan;
    r->overwrites = plan->may_overwrite && !(r->old.generation & LOG_GENERATION_CLEANED) &&
                    plan->cleaned == p->cleaned && plan->purged == p->purged && plan_patches(r);
    if (r->overwrites) {
        return 0;
    }
    if (r->old.size - r->first_copied.position + r->added.n > plan->room_bytes) {
        return err_set(err, ERR_LIMIT, "there is no room on the disk for a repaired copy of %s",
                       r->path);
    }
    if (!store_clean_prepare(s)) {
        return err_set(err, ERR_UNAVAILABLE, "the journal is not ready");
    }
    plan_rewrite(s, p, r);
    return 0;
}

/* ---- the result ---- */

static void put_in_place(struct plog *p, struct repair *r, struct disk_ops *ops)
{
    struct log_segment *g = log_segment_find(p, r->old.base, r->old.generation);
    struct log_swap w = {.cleaned = r->plan.cleaned,
                         .purged = r->plan.purged,
                         .end = r->end,
                         .repaired = true,
                         .segment = {.base = g->base,
                                     .generation = r->generation,
                                     .size = (uint32_t)r->written,
                                     .created_ms = g->created_ms,
                                     .appended_ms = g->appended_ms,
                                     .max_timestamp = g->max_timestamp > r->max_timestamp
                                                          ? g->max_timestamp
                                                          : r->max_timestamp,
                                     .max_offset = g->max_offset,
                                     .horizon_ms = g->horizon_ms,
                                     .spared = g->spared}};
    char path[DISK_PATH_MAX];
    if (r->erases || r->erased_records) { /* its newest record may be gone */
        w.segment.max_timestamp = r->max_timestamp;
        w.segment.max_offset = r->max_offset;
        w.segment.erased = r->erases;
        w.segment.erased_below = r->erases ? r->rule.below : 0;
        log_tail_drop(p->store, p);
    }
    log_damage_replace(p, g, 0, UINT32_MAX, r->left, r->left_n);
    w.segment.damage = g->damage;
    w.segment.damage_n = g->damage_n;
    w.segment.belied = g->belied || !g->timed;
    g->damage = NULL;
    log_swap(p, &w);
    p->repairs++;
    g = log_segment_find(p, r->old.base, r->generation);
    log_index_put(p->store, p, g, r->index);
    r->index = NULL;
    r->exists = false;
    struct buf *index = log_index_encode(p, g, g->size);
    log_path_segment(&p->id, g->base, g->generation, ".index", path);
    disk_op_add_part(disk_ops_add(ops, DISK_FILES, DISK_WRITE, path), index, buf_bytes(index));
    buf_unref(index);
}

/* The remainder of a range now starts at a known position, and may turn out to be intact. */
static void note_overwritten(struct plog *p, const struct repair *r)
{
    struct log_segment *g = log_segment_find(p, r->old.base, r->old.generation);
    log_damage_replace(p, g, 0, UINT32_MAX, r->left, r->left_n);
    for (size_t i = 0; i < r->left_n; i++) {
        const struct plog_damage *d = &r->left[i];
        if (d->first != log_damage_above(&r->old, d->first)->first) {
            log_suspect(p, g, d->first, d->first + 1);
        }
    }
}

enum repair_outcome store_repair_stepped(struct store *s, struct repair *r, struct disk_ops *ops,
                                         struct err *err)
{
    struct plog *p = plog_unchanged(s, r);
    if (r->phase == REPAIR_OVER) {
        if (!log_plog_by_no(s, r->plog_no) && !store_find(s, &r->id)) {
            char dir[DISK_PATH_MAX]; /* the new file may have blocked its removal */
            log_path_dir(&r->id, dir);
            disk_ops_add(ops, DISK_FILES, DISK_REMOVE, dir);
        }
        err_set(err, r->err.code, "%s", r->err.msg);
        return r->err.code == ERR_CONFLICT ? REPAIR_GIVEN_UP : REPAIR_FAILED;
    }
    if (!p || r->code) {
        if (!p) {
            changed(r, &r->err);
        } else if (r->found_more) {
            plog_suspect(p, r->old.base, r->end);
        }
        r->phase = REPAIR_ENDS; /* one more step removes the new file */
        return REPAIR_GOES_ON;
    }
    if (r->phase != REPAIR_MADE) {
        return REPAIR_GOES_ON;
    }
    if (r->overwrites) {
        note_overwritten(p, r);
    } else {
        put_in_place(p, r, ops);
    }
    return REPAIR_DONE;
}
