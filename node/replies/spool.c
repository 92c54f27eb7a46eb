#include "replies/spool.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"

/* It is filled once, and closed with its last extent. */
struct spool_file {
    struct scratch_file *file;
    uint64_t n, capacity; /* entries */
    size_t extents_n;
};

struct spool_extent {
    struct spool_file *file;
    uint64_t at, n;
};

struct id_list *id_list_new(struct id_spool *s)
{
    struct id_list *l = MEM_NEW(struct id_list);
    l->spool = s;
    return l;
}

static void drop_newest(struct id_list *l)
{
    if (l->counted_n > 0)
        LIST_REMOVE(l, link);
    l->spool->memory_n -= l->counted_n;
    l->counted_n = 0;
    id_entries_free(&l->newest);
}

static void drop_extent(struct id_list *l)
{
    struct id_spool *s = l->spool;
    const struct spool_extent *e = &l->extent[--l->extents_n];
    s->stored_n -= e->n;
    if (--e->file->extents_n > 0)
        return;
    if (s->file == e->file)
        s->file = NULL;
    s->io->close(e->file->file);
    mem_free(e->file);
}

/* A new file can take as much as is stored already, so the number of files is logarithmic. */
static int make_room(struct id_spool *s, struct err *err)
{
    if (s->file && s->file->capacity - s->file->n >= s->memory_n)
        return 0;
    struct spool_file f = {.capacity = max_u64(s->memory_n, s->stored_n)};
    int rc = s->io->open(s->gateway, f.capacity * sizeof(struct id_entry), &f.file, err);
    if (rc)
        return rc;
    s->file = MEM_NEW(struct spool_file);
    *s->file = f;
    return 0;
}

static int store(struct id_list *l, struct err *err)
{
    struct id_spool *s = l->spool;
    struct spool_extent e = {s->file, s->file->n, l->newest.n};
    ASSERT(e.n == l->counted_n && e.at + e.n <= e.file->capacity);
    MEM_ROOM(l->extent, l->extents_n, l->extents_cap, 2);
    l->extent[l->extents_n++] = e;
    e.file->extents_n++;
    e.file->n += e.n;
    s->stored_n += e.n;
    int rc = s->io->write(e.file->file, e.at * sizeof(struct id_entry),
                          slice_of(l->newest.item, e.n * sizeof(struct id_entry)), err);
    drop_newest(l);
    return rc;
}

int id_list_settle(struct id_list *l, struct err *err)
{
    struct id_spool *s = l->spool;
    if (l->counted_n == 0 && l->newest.n > 0)
        LIST_INSERT_HEAD(&s->in_memory, l, link);
    s->memory_n += l->newest.n - l->counted_n;
    l->counted_n = l->newest.n;
    if (s->memory_n <= SPOOL_MEMORY_ENTRIES)
        return 0;
    int rc = make_room(s, err);
    while (!rc && !LIST_EMPTY(&s->in_memory))
        rc = store(LIST_FIRST(&s->in_memory), err);
    return rc;
}

bool id_list_is_empty(const struct id_list *l)
{
    return l->newest.n == 0 && l->extents_n == 0;
}

int id_list_take(struct id_list *l, struct id_entries *out, struct err *err)
{
    ASSERT(!id_list_is_empty(l));
    if (l->extents_n == 0) {
        memcpy(id_entries_extend(out, l->newest.n), l->newest.item,
               l->newest.n * sizeof *out->item);
        drop_newest(l);
        return 0;
    }
    const struct spool_extent *e = &l->extent[l->extents_n - 1];
    int rc = l->spool->io->read(e->file->file, e->at * sizeof *out->item,
                                id_entries_extend(out, e->n), e->n * sizeof *out->item, err);
    out->n -= rc ? e->n : 0;
    drop_extent(l);
    return rc;
}

void id_list_free(struct id_list *l)
{
    drop_newest(l);
    while (l->extents_n > 0)
        drop_extent(l);
    mem_free(l->extent);
    mem_free(l);
}
