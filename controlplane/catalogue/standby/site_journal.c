#include "catalogue/standby/site_journal.h"

#include "base/mem.h"
#include "catalogue/standby/copied.h"

enum { JOURNAL_MAX_BYTES = 8 << 20 }; /* beyond it, the older half is dropped */

void journal_open(struct catalogue *c)
{
    if (c->journal)
        return;
    c->journal = MEM_NEW(struct site_journal);
    c->journal->after_version = c->version;
}

void journal_close(struct catalogue *c)
{
    if (!c->journal)
        return;
    bytes_free(&c->journal->keys);
    mem_free(c->journal->note);
    mem_free(c->journal);
    c->journal = NULL;
}

size_t journal_find(const struct site_journal *j, uint64_t version)
{
    size_t low = 0, high = j->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (j->note[middle].version <= version)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct slice journal_key(const struct site_journal *j, size_t i)
{
    size_t end = i + 1 < j->n ? j->note[i + 1].at : j->keys.n;
    return slice_of(j->keys.p + j->note[i].at, end - j->note[i].at);
}

static void drop_older_half(struct site_journal *j)
{
    size_t first = j->n / 2, at = j->note[first].at;
    j->after_version = j->note[first].version;
    j->n -= first;
    for (size_t i = 0; i < j->n; i++)
        j->note[i] = (struct journal_note){j->note[first + i].version, j->note[first + i].at - at};
    j->keys.n -= at;
    memmove(j->keys.p, j->keys.p + at, j->keys.n);
}

static void add_note(struct catalogue *c, const struct row *r)
{
    struct site_journal *j = c->journal;
    bool is_partition = r->table->id == TABLE_PARTITION;
    if (!is_partition && !row_is_copied(r))
        return;
    if (j->keys.n + j->n * sizeof *j->note > JOURNAL_MAX_BYTES)
        drop_older_half(j);
    struct row key = is_partition ? shape_key(r->cell[PARTITION_TOPIC].b) : *r;
    size_t last = j->n;
    MEM_ROOM(j->note, j->n, j->cap, 64);
    j->note[j->n++] = (struct journal_note){c->version + 1, j->keys.n};
    copied_key_pack(&j->keys, &key);
    if (last > 0 && j->note[last - 1].version == j->note[last].version &&
        slice_eq(journal_key(j, last - 1), journal_key(j, last)))
        j->keys.n = j->note[--j->n].at;
}

static void note_unchecked(struct catalogue *c, enum table_id table)
{
    sqlite3_stmt *st = rows_query(
        &c->rows, arena_printf(&c->scratch, "SELECT * FROM %s WHERE unchecked<>'' ORDER BY 1, 2",
                               table_of(table)->name));
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, table, &r);
        add_note(c, &r);
    }
    (void)sqlite3_finalize(st);
}

void journal_note(struct catalogue *c, const struct row *r)
{
    if (!c->journal)
        return;
    add_note(c, r);
    /* Switching access accepts the unchecked rows, which changes their exported form. */
    if (r->table->id == TABLE_META && meta_key_of(r->cell[META_NAME].b) == META_KEY_ACCESS &&
        c->rows.newer) {
        note_unchecked(c, TABLE_DOCUMENT);
        note_unchecked(c, TABLE_CREDENTIAL);
    }
}
