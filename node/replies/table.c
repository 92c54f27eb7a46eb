#include "replies/table.h"

#include "base/check.h"
#include "base/compare.h"
#include "base/mem.h"
#include "base/minmax.h"

#include <stdlib.h>

enum {
    BLOCK_ENTRIES = 128, /* 4 KiB */
    WINDOW_BLOCKS = 16,  /* read or written at once */
    WINDOW_ENTRIES = WINDOW_BLOCKS * BLOCK_ENTRIES,
    MEMORY_RUN_ENTRIES = 4096,
    RUN_ENTRIES_MAX = 8 << 20, /* so that no merge takes more than about a second */
};

_Static_assert(sizeof(struct id_entry) == 32, "a block is one page");

struct id_run {
    struct scratch_file *file; /* one of these two is NULL */
    struct id_entry *memory;
    uint64_t *first_hash; /* of each block */
    size_t n, live_n;
    int64_t first_ms, last_ms;
};

void id_entries_add(struct id_entries *e, struct id_entry entry)
{
    MEM_ROOM(e->item, e->n, e->cap, 16);
    e->item[e->n++] = entry;
}

struct id_entry *id_entries_extend(struct id_entries *e, size_t n)
{
    if (e->cap - e->n < n) {
        e->cap = max_u64(e->n + n, 2 * e->cap);
        e->item = mem_realloc(e->item, e->cap * sizeof *e->item);
    }
    e->n += n;
    return e->item + e->n - n;
}

void id_entries_sort(struct id_entries *e)
{
    size_t n = 0;
    for (size_t i = 0; i < e->n; i++)
        if (e->item[i].time_ms != 0)
            e->item[n++] = e->item[i];
    e->n = n;
    if (n > 1)
        qsort(e->item, n, sizeof *e->item, compare_as_u64);
}

void id_entries_free(struct id_entries *e)
{
    mem_free(e->item);
    *e = (struct id_entries){0};
}

/* ---- One run ---- */

static int run_open(const struct entry_table *t, size_t capacity, struct id_run *r, struct err *err)
{
    *r = (struct id_run){.first_ms = INT64_MAX};
    r->first_hash = mem_alloc((capacity / BLOCK_ENTRIES + 1) * sizeof *r->first_hash);
    if (capacity > MEMORY_RUN_ENTRIES)
        return t->io->open(t->gateway, capacity * sizeof *r->memory, &r->file, err);
    r->memory = mem_alloc(capacity * sizeof *r->memory);
    return 0;
}

static void run_free(const struct entry_table *t, struct id_run *r)
{
    if (r->file)
        t->io->close(r->file);
    mem_free(r->memory);
    mem_free(r->first_hash);
}

static int run_read(const struct entry_table *t, const struct id_run *r, size_t at,
                    struct id_entry *out, size_t n, struct err *err)
{
    if (r->file)
        return t->io->read(r->file, at * sizeof *out, out, n * sizeof *out, err);
    memcpy(out, r->memory + at, n * sizeof *out);
    return 0;
}

static int run_write(const struct entry_table *t, struct id_run *r, size_t at,
                     const struct id_entry *e, size_t n, struct err *err)
{
    if (r->file)
        return t->io->write(r->file, at * sizeof *e, slice_of(e, n * sizeof *e), err);
    memcpy(r->memory + at, e, n * sizeof *e);
    return 0;
}

static int run_append(const struct entry_table *t, struct id_run *r, const struct id_entry *e,
                      size_t n, struct err *err)
{
    size_t at = r->n;
    for (size_t i = 0; i < n; i++) {
        if ((at + i) % BLOCK_ENTRIES == 0)
            r->first_hash[(at + i) / BLOCK_ENTRIES] = e[i].hash;
        r->first_ms = min_i64(r->first_ms, e[i].time_ms);
        r->last_ms = max_i64(r->last_ms, e[i].time_ms);
    }
    r->live_n = r->n = at + n;
    return run_write(t, r, at, e, n, err);
}

/* ---- Merging ---- */

struct run_reader {
    const struct id_run *run;
    size_t read_n; /* of the run */
    size_t at, n;  /* in the window */
    struct id_entry window[WINDOW_ENTRIES];
};

/* Moves to the next entry that is neither removed nor expired. At the end, `at` equals `n`. */
static int reader_settle(const struct entry_table *t, struct run_reader *r, struct err *err)
{
    for (;; r->at++) {
        if (r->at == r->n) {
            r->at = 0;
            r->n = min_u64(WINDOW_ENTRIES, r->run->n - r->read_n);
            if (r->n == 0)
                return 0;
            int rc = run_read(t, r->run, r->read_n, r->window, r->n, err);
            if (rc)
                return rc;
            r->read_n += r->n;
        }
        if (r->window[r->at].time_ms >= max_i64(t->expired_ms, 1))
            return 0;
    }
}

struct merge {
    struct run_reader older, newer;
    struct id_entry out[WINDOW_ENTRIES];
};

static struct run_reader *lower_reader(struct merge *m)
{
    struct run_reader *a = &m->older, *b = &m->newer;
    if (a->at == a->n)
        return b->at == b->n ? NULL : b;
    return b->at == b->n || a->window[a->at].hash <= b->window[b->at].hash ? a : b;
}

static int merge_into(const struct entry_table *t, struct merge *m, struct id_run *to,
                      struct err *err)
{
    size_t n = 0;
    int rc = reader_settle(t, &m->older, err);
    rc = rc ? rc : reader_settle(t, &m->newer, err);
    for (struct run_reader *from; !rc && (from = lower_reader(m));) {
        struct id_entry e = from->window[from->at++];
        if (t->keeps_only_newest && n > 0 && m->out[n - 1].hash == e.hash) {
            if (e.time_ms > m->out[n - 1].time_ms)
                m->out[n - 1] = e;
        } else {
            if (n == WINDOW_ENTRIES) {
                rc = run_append(t, to, m->out, n, err);
                n = 0;
            }
            m->out[n++] = e;
        }
        rc = rc ? rc : reader_settle(t, from, err);
    }
    return rc ? rc : run_append(t, to, m->out, n, err);
}

static void remove_run(struct entry_table *t, size_t i)
{
    run_free(t, &t->run[i]);
    t->runs_n--;
    memmove(&t->run[i], &t->run[i + 1], (t->runs_n - i) * sizeof *t->run);
}

/* Replaces the runs i and i + 1 with one. */
static int merge_runs(struct entry_table *t, size_t i, struct err *err)
{
    struct merge *m = MEM_NEW(struct merge);
    struct id_run merged;
    m->older.run = &t->run[i];
    m->newer.run = &t->run[i + 1];
    int rc = run_open(t, t->run[i].live_n + t->run[i + 1].live_n, &merged, err);
    rc = rc ? rc : merge_into(t, m, &merged, err);
    mem_free(m);
    remove_run(t, i + 1);
    run_free(t, &t->run[i]);
    t->run[i] = merged;
    return rc;
}

/* Afterwards each run has more than twice the entries of the next, or is near the maximum. */
static int tidy(struct entry_table *t, struct err *err)
{
    int rc = 0;
    for (size_t i = t->runs_n; !rc && i-- > 0;) {
        const struct id_run *r = &t->run[i];
        if (r->live_n == 0 || r->last_ms < t->expired_ms)
            remove_run(t, i);
        else if (i + 1 < t->runs_n && r->live_n <= 2 * r[1].live_n &&
                 r->live_n + r[1].live_n <= RUN_ENTRIES_MAX)
            rc = merge_runs(t, i, err);
    }
    return rc;
}

int entry_table_add(struct entry_table *t, const struct id_entries *sorted, struct err *err)
{
    int rc = 0;
    if (sorted->n > 0) {
        MEM_ROOM(t->run, t->runs_n, t->runs_cap, 8);
        struct id_run *r = &t->run[t->runs_n++];
        rc = run_open(t, sorted->n, r, err);
        rc = rc ? rc : run_append(t, r, sorted->item, sorted->n, err);
    }
    return rc ? rc : tidy(t, err);
}

/* ---- Visiting ---- */

struct visit {
    const struct entry_table *table;
    const struct id_visitor *visitor;
    const struct id_entries *keys;
    struct id_run *run;
    size_t blocks_n;
    size_t next_key; /* no earlier one can be in the remaining blocks */
    struct id_entry window[WINDOW_ENTRIES];
};

static size_t skip_keys_below(const struct id_entries *keys, size_t i, uint64_t hash)
{
    while (i < keys->n && keys->item[i].hash < hash)
        i++;
    return i;
}

/* The entries of one hash may continue in the next block, so both bounds are inclusive. */
static bool needs_block(struct visit *v, size_t block)
{
    if (!v->keys)
        return true;
    v->next_key = skip_keys_below(v->keys, v->next_key, v->run->first_hash[block]);
    return v->next_key < v->keys->n &&
           (block + 1 == v->blocks_n ||
            v->keys->item[v->next_key].hash <= v->run->first_hash[block + 1]);
}

static int visit_window(struct visit *v, size_t at, size_t n, size_t key, struct err *err)
{
    bool has_changed = false;
    int rc = run_read(v->table, v->run, at, v->window, n, err);
    for (struct id_entry *e = v->window; !rc && e < v->window + n; e++) {
        if (v->keys) {
            key = skip_keys_below(v->keys, key, e->hash);
            if (key == v->keys->n || v->keys->item[key].hash != e->hash)
                continue;
        }
        if (e->time_ms == 0)
            continue;
        has_changed |= v->visitor->visit(v->visitor->arg, e, v->keys ? &v->keys->item[key] : NULL);
        v->run->live_n -= e->time_ms == 0;
    }
    return has_changed ? run_write(v->table, v->run, at, v->window, n, err) : rc;
}

static int visit_run(struct visit *v, struct id_run *r, struct err *err)
{
    int rc = 0;
    v->run = r;
    v->blocks_n = (r->n + BLOCK_ENTRIES - 1) / BLOCK_ENTRIES;
    v->next_key = 0;
    for (size_t block = 0, end; !rc && block < v->blocks_n; block = end) {
        end = block + 1;
        if (!needs_block(v, block))
            continue;
        size_t key = v->next_key, at = block * BLOCK_ENTRIES;
        while (end < v->blocks_n && end - block < WINDOW_BLOCKS && needs_block(v, end))
            end++;
        rc = visit_window(v, at, min_u64(end * BLOCK_ENTRIES, r->n) - at, key, err);
    }
    return rc;
}

int entry_table_visit(struct entry_table *t, const struct id_entries *keys,
                      const struct id_visitor *visitor, struct err *err)
{
    if (t->runs_n == 0 || (keys && keys->n == 0))
        return 0;
    struct visit *v = mem_alloc(sizeof *v);
    int rc = 0;
    v->table = t;
    v->visitor = visitor;
    v->keys = keys;
    for (struct id_run *r = t->run; !rc && r < t->run + t->runs_n; r++)
        if (!visitor->wants || visitor->wants(visitor->arg, r->first_ms, r->last_ms))
            rc = visit_run(v, r, err);
    mem_free(v);
    return rc;
}

uint64_t entry_table_count(const struct entry_table *t)
{
    uint64_t n = 0;
    for (size_t i = 0; i < t->runs_n; i++)
        n += t->run[i].live_n;
    return n;
}

void entry_table_free(struct entry_table *t)
{
    while (t->runs_n > 0)
        remove_run(t, t->runs_n - 1);
    mem_free(t->run);
}
