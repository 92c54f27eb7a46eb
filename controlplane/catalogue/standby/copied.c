#include "catalogue/standby/copied.h"

#include "base/minmax.h"
#include "catalogue/partition.h"

bool row_is_copied(const struct row *r)
{
    if (r->table->id == TABLE_DOCUMENT)
        return !slice_eq_str(r->cell[DOCUMENT_ROW_KIND].b, document_kind_name(DOCUMENT_LINK));
    return state_of_row(r)->standby == STATE_COPIED;
}

const struct view_topic *copied_topic(const struct view *v, struct slice id)
{
    struct topic_id key;
    if (id.n != sizeof key.bytes)
        return NULL;
    memcpy(key.bytes, id.p, id.n);
    const struct view_topic *t = view_topic_by_id(v, &key);
    return t && !t->deleted ? t : NULL;
}

bool row_is_retained(const struct view *v, const struct row *r)
{
    const struct view_topic *t = NULL;
    if (r->table->id == TABLE_TOPIC)
        t = view_topic_row(v, r->cell[TOPIC_NAME].b);
    else if (r->table->id == TABLE_CONFIG || r->table->id == TABLE_PARTITION)
        t = copied_topic(v, r->cell[0].b);
    return t && t->is_retained;
}

/* --- rows --- */

struct row shape_key(struct slice topic_id)
{
    static const struct column columns[] = {
        {"topic", 'b'}, {"partitions", 'i'}, {"replicas", 'i'}, {"epoch", 'i'}};
    static const struct table shape = {TABLE_PARTITION, "partition", columns, 1, 4};
    struct row r = {.table = &shape};
    r.cell[SHAPE_TOPIC].b = topic_id;
    return r;
}

struct row shape_of(const struct view_topic *t)
{
    struct row r = shape_key(slice_of(t->id.bytes, sizeof t->id.bytes));
    r.cell[SHAPE_PARTITIONS].i = t->partitions_n;
    r.cell[SHAPE_REPLICAS].i = max_i64(t->replicas_wanted, partition_replicas_wanted(t->partition));
    for (int32_t i = 0; i < t->partitions_n; i++)
        r.cell[SHAPE_EPOCH].i = max_i64(r.cell[SHAPE_EPOCH].i, t->partition[i].leader_epoch);
    return r;
}

uint64_t kept_revision(struct catalogue *c, const struct view_topic *kept)
{
    struct row r = topic_state_row(topic_id_slice(&kept->id), TOPIC_STATE_KEPT_UNTIL, SLICE_NULL);
    return rows_rev(&c->rows, &r);
}

bool rows_are_equal(const struct row *a, const struct row *b)
{
    for (unsigned i = 0; i < a->table->cells_n; i++)
        if (a->cell[i].i != b->cell[i].i || !slice_eq(a->cell[i].b, b->cell[i].b))
            return false;
    return true;
}

void copied_key_pack(struct bytes *out, const struct row *r)
{
    pack_u64(out, r->table->id);
    row_write_cells(r, 0, r->table->keys_n, out);
}

struct row copied_key_unpack(struct unpack *u)
{
    uint64_t id = unpack_u64(u);
    u->failed |= id < TABLE_META || id >= TABLE_ID_END;
    struct row r =
        u->failed || id == TABLE_PARTITION ? shape_key(SLICE_NULL) : row_new((enum table_id)id);
    u->failed = u->failed || !row_read_cells(&r, 0, r.table->keys_n, &u->p, u->end);
    return r;
}

/* --- scanning --- */

/* `after` may be NULL. The statement borrows its key. */
static sqlite3_stmt *query_after(struct catalogue *c, const struct table *t,
                                 const struct row *after)
{
    bool has_two = t->keys_n == 2;
    const char *keys =
        has_two ? arena_printf(&c->scratch, "%s,%s", t->column[0].name, t->column[1].name)
                : t->column[0].name;
    const char *where =
        after ? arena_printf(&c->scratch, "WHERE (%s)>(%s)", keys, has_two ? "?,?" : "?") : "";
    sqlite3_stmt *st =
        rows_query(&c->rows, arena_printf(&c->scratch, "SELECT * FROM %s %s ORDER BY %s", t->name,
                                          where, keys));
    for (int i = 0; after && i < (int)t->keys_n; i++) {
        if (t->column[i].type == 'i')
            (void)sqlite3_bind_int64(st, i + 1, after->cell[i].i);
        else
            rows_bind_slice(st, i + 1, after->cell[i].b, t->column[i].type == 't');
    }
    return st;
}

bool copied_scan(struct catalogue *c, struct bytes *position, copied_visit *visit, void *arg)
{
    struct unpack u = unpack_of(arena_copy(&c->scratch, bytes_slice(position)));
    struct row r, after = copied_key_unpack(&u);
    bytes_clear(position);
    for (enum table_id id = u.failed ? TABLE_META : after.table->id;
         id < TABLE_ID_END && position->n == 0; id++) {
        if (state_of_table(id)->standby != STATE_COPIED || !rows_has_table(&c->rows, id))
            continue;
        bool continues = !u.failed && id == after.table->id;
        sqlite3_stmt *st = query_after(c, table_of(id), continues ? &after : NULL);
        while (position->n == 0 && rows_step(st)) {
            rows_column_row(st, id, &r);
            if (row_is_copied(&r) && !row_is_retained(cat_view(c), &r) && !visit(arg, &r))
                copied_key_pack(position, &r);
        }
        (void)sqlite3_finalize(st);
    }
    return position->n > 0;
}
