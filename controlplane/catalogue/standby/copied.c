#include "catalogue/standby/copied.h"

#include "base/minmax.h"
#include "catalogue/partition.h"
#include "catalogue/standby/abandoned.h"
#include "catalogue/tier/tier_rows.h"

/* --- what is copied. The switches have no default, so that they must be complete. --- */

#pragma GCC diagnostic error "-Wswitch"

static bool table_is_copied(enum table_id id)
{
    switch (id) {
    case TABLE_META:
    case TABLE_TEAM:
    case TABLE_POLICY:
    case TABLE_PRODUCER:
    case TABLE_KEY:
    case TABLE_TOPIC:
    case TABLE_HISTORY:
    case TABLE_DELETED:
    case TABLE_CONFIG:
    case TABLE_TEXT:
    case TABLE_SCHEMA_ID:
    case TABLE_SUBJECT:
    case TABLE_VERSION:
    case TABLE_SCHEMA:
    case TABLE_PROPOSAL:
    case TABLE_DOCUMENT:
    case TABLE_CREDENTIAL:
    case TABLE_ACCESS_TOKEN:
    case TABLE_CHANGE:
        return true;
    case TABLE_CLAIM:     /* follows from the names of the topics */
    case TABLE_PARTITION: /* follows from their shapes */
    case TABLE_NODE:
    case TABLE_IDEMPOTENCY:
    case TABLE_TOKEN:
    case TABLE_ID_END:
        break;
    }
    return false;
}

static bool meta_is_copied(enum meta_key key)
{
    switch (key) {
    case META_KEY_GOVERNANCE:
    case META_KEY_ACCESS:
    case META_KEY_GROUP:
    case META_KEY_SPONSORS:
    case META_KEY_RESTORED_KEY:
    case META_KEY_DELETED_PRODUCER:
    case META_KEY_DELETED_MASK:
    case META_KEY_POLICY_RULES:
    case META_KEY_NEXT_PRODUCER_ID:
    case META_KEY_NEXT_SCHEMA_ID:
    case META_KEY_NEXT_SCHEMA_ID_IN:
    case META_KEY_NEXT_PROPOSAL_ID:
    case META_KEY_NEXT_CHANGE_ID:
    case META_KEY_NEXT_ERASURE_ID:
    case META_KEY_ERASURE:
    case META_KEY_LEGACY:
    case META_KEY_EARLIER:
    case META_KEY_WEBHOOK:
    case META_KEY_LINK_SOURCE:
    case META_KEY_LINK_SKIP:
    case META_KEY_REGISTRY:
    case META_KEY_PRODUCER_IDS_FROM:
        return true;
    case META_KEY_JOINS_RESERVED:
    case META_KEY_CLUSTER_ID:
    case META_KEY_CA_CERT:
    case META_KEY_CA_KEY:
    case META_KEY_AUTHORITY_NEXT:
    case META_KEY_AUTHORITY_NEXT_KEY:
    case META_KEY_AUTHORITY_NEXT_ID:
    case META_KEY_ADMIN_TOKEN:
    case META_KEY_SESSIONS_ENDED:
    case META_KEY_LINK_SECRET:
    case META_KEY_LINK_PARTNER:
    case META_KEY_LINK_AUDIT:
    case META_KEY_AUDIT_PAGE:
    case META_KEY_ERASURE_NODE:
    case META_KEY_ERASURE_SURPLUS:
    case META_KEY_LISTENERS:
    case META_KEY_RESTART_TURN:
    case META_KEY_LEVEL:
    case META_KEY_PARTS:
    case META_KEY_DOCUMENTS:
    case META_KEY_POLICIES:
    case META_KEY_REDRIVEN:
    case META_KEY_AUDITED:
    case META_KEY_GROUPS_DELETED:
    case META_KEY_UNUSED_EPOCH:
    case META_KEY_LOST_HISTORY:
    case META_KEY_RESTORING:
    case META_KEY_TIER_STORE:
    case META_KEY_TIER_PURGE:
    case META_KEY_SITE:
    case META_KEY_LINEAGE:
    case META_KEY_REWOUND:
    case META_KEY_BACKUP_COMPLETED:
    case META_KEY_END:
        break;
    }
    return false;
}

static bool config_is_copied(struct slice name)
{
    static const char *const local[] = {TOPIC_REPLICAS_WANTED, TOPIC_CONFLICT, TOPIC_TIER,
                                        TOPIC_WAS_TIERED,      TOPIC_RETAINED, TOPIC_ABANDONED};
    for (size_t i = 0; i < sizeof local / sizeof *local; i++)
        if (slice_starts(name, slice_str(local[i])))
            return false;
    return true;
}

bool row_is_copied(const struct row *r)
{
    if (r->table->id == TABLE_META)
        return meta_is_copied(meta_key_of(r->cell[META_NAME].b));
    if (r->table->id == TABLE_CONFIG)
        return config_is_copied(r->cell[CONFIG_NAME].b);
    if (r->table->id == TABLE_DOCUMENT)
        return !slice_eq_str(r->cell[DOCUMENT_ROW_KIND].b, document_kind_name(DOCUMENT_LINK));
    return table_is_copied(r->table->id);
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
    static const struct table shape = {TABLE_PARTITION, "partition", {"topic", NULL}, 1, "biii", 4};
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
    struct row r = row_new(TABLE_CONFIG);
    r.cell[CONFIG_TOPIC].b = slice_of(kept->id.bytes, sizeof kept->id.bytes);
    r.cell[CONFIG_NAME].b = SLICE_LIT(TOPIC_KEPT_UNTIL);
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
        has_two ? arena_printf(&c->scratch, "%s,%s", t->keys[0], t->keys[1]) : t->keys[0];
    const char *where =
        after ? arena_printf(&c->scratch, "WHERE (%s)>(%s)", keys, has_two ? "?,?" : "?") : "";
    sqlite3_stmt *st =
        rows_query(&c->rows, arena_printf(&c->scratch, "SELECT * FROM %s %s ORDER BY %s", t->name,
                                          where, keys));
    for (int i = 0; after && i < (int)t->keys_n; i++) {
        if (t->types[i] == 'i')
            (void)sqlite3_bind_int64(st, i + 1, after->cell[i].i);
        else
            rows_bind_slice(st, i + 1, after->cell[i].b, t->types[i] == 't');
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
        if (!table_is_copied(id) || !rows_has_table(&c->rows, id))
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
