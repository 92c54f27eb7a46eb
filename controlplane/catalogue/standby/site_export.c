/* The primary's side of a copy. It keeps nothing between pages. A page has rows as they are now,
 * and the journal names those that changed afterwards, so the copy is consistent when a page
 * reaches the journal's end. */
#include "catalogue/standby/copied.h"
#include "catalogue/standby/site_journal.h"
#include "catalogue/standby/site_lease.h"
#include "catalogue/standby/site_page.h"
#include "catalogue/standby/site_rows.h"

struct exporting {
    struct catalogue *c;
    const struct view *v;
    size_t page_bytes;
    struct bytes rows;
    struct map kept; /* the revision of a soft deletion -> one of its topics */
};

/* --- what a revision means here is spelled out, because revisions are not copied --- */

static void clear_if_accepted(const struct exporting *x, struct row *r, int unchecked)
{
    if (r->rev <= x->v->access_version)
        r->cell[unchecked].b = SLICE_LIT("");
}

/* A version that was deleted with its topic gets the time of that deletion. Any other gets its
 * revision, which is too small for a time. */
static int64_t deletion_of(struct exporting *x, uint64_t rev)
{
    for (size_t i = x->kept.n ? SIZE_MAX : x->v->topics_n; i < x->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->v, i);
        uint64_t deleted_by = kept_revision(x->c, t);
        map_put(&x->kept, slice_of(&deleted_by, sizeof deleted_by), (void *)t);
    }
    const struct view_topic *t = map_get(&x->kept, slice_of(&rev, sizeof rev));
    return t ? t->updated_ms : (int64_t)rev;
}

/* Only the primary's leaders can end a pending change or a refill. Is any change left? */
static bool settle_history(struct exporting *x, struct slice *text)
{
    struct history_list list;
    struct bytes settled = {0};
    history_read(*text, &list);
    list.n = history_settled_count(history_of(&list));
    list.refilling = false;
    history_write(history_of(&list), x->v->level, &settled);
    *text = arena_copy(&x->c->scratch, bytes_slice(&settled));
    bytes_free(&settled);
    return list.n > 0;
}

/* Returns false if the row counts as absent. */
static bool translate(struct exporting *x, struct row *r)
{
    enum table_id id = r->table->id;
    if (id == TABLE_DOCUMENT)
        clear_if_accepted(x, r, DOCUMENT_ROW_UNCHECKED);
    else if (id == TABLE_CREDENTIAL)
        clear_if_accepted(x, r, CREDENTIAL_UNCHECKED);
    else if (id == TABLE_META && meta_key_of(r->cell[META_NAME].b) == META_KEY_ACCESS)
        r->cell[META_CONTENT].b = SLICE_LIT(ACCESS_COPIED);
    else if (id == TABLE_VERSION && r->cell[VERSION_DELETED].i == 1)
        r->cell[VERSION_DELETED].i = deletion_of(x, r->rev);
    else if (id == TABLE_CONFIG && topic_state_of(r->cell[CONFIG_NAME].b) == TOPIC_STATE_HISTORY)
        return settle_history(x, &r->cell[CONFIG_VALUE].b);
    return true;
}

/* --- rows --- */

static void put(struct exporting *x, const struct row *r, bool exists)
{
    copied_key_pack(&x->rows, r);
    pack_u64(&x->rows, exists);
    if (exists)
        row_write_cells(r, r->table->keys_n, r->table->cells_n, &x->rows);
}

static void put_shape(struct exporting *x, struct slice topic_id)
{
    const struct view_topic *t = copied_topic(x->v, topic_id);
    struct row shape = t ? shape_of(t) : shape_key(topic_id);
    put(x, &shape, t && !t->is_retained);
}

static bool put_stored(void *arg, struct row *r)
{
    struct exporting *x = arg;
    put(x, r, translate(x, r));
    if (r->table->id == TABLE_TOPIC)
        put_shape(x, r->cell[TOPIC_ID].b);
    return x->rows.n < x->page_bytes;
}

static void put_noted(struct exporting *x, struct slice key)
{
    struct unpack u = unpack_of(key);
    struct row r = copied_key_unpack(&u);
    if (r.table->id == TABLE_PARTITION)
        put_shape(x, r.cell[SHAPE_TOPIC].b);
    else if (!row_is_retained(x->v, &r) && rows_get(&x->c->rows, &r, &x->c->scratch))
        (void)put_stored(x, &r);
    else
        put(x, &r, false);
}

/* Returns true at the journal's end. */
static bool read_journal(struct exporting *x, struct site_cursor *cursor)
{
    const struct site_journal *j = x->c->journal;
    size_t first = journal_find(j, cursor->after_version);
    struct map sent;
    map_init(&sent, x->c->rows.digest[0]);
    for (; cursor->notes < j->n - first && x->rows.n < x->page_bytes; cursor->notes++) {
        struct slice key = journal_key(j, first + cursor->notes);
        if (!map_put(&sent, key, x))
            put_noted(x, key);
    }
    map_free(&sent);
    return cursor->notes >= j->n - first;
}

/* --- pages --- */

static bool went_back(struct catalogue *c, const struct site_cursor *cursor)
{
    uint64_t lineage;
    return cursor->version > c->version ||
           (lineage_at(c, cursor->version, &lineage) && lineage != cursor->lineage);
}

static void fill_page(struct exporting *x, struct site_page *page, struct bytes *position)
{
    struct catalogue *c = x->c;
    struct site_cursor *next = &page->next;
    journal_open(c);
    page->is_full = next->after_version == 0 || next->after_version < c->journal->after_version;
    if (page->is_full)
        *next =
            (struct site_cursor){.base_version = next->base_version, .after_version = c->version};
    bytes_add_slice(position, next->scanned);
    if (!(page->is_full || position->n > 0) || !copied_scan(c, position, put_stored, x))
        page->is_last = read_journal(x, next);
    next->scanned = bytes_slice(position);
    next->pages++;
    next->version = c->version;
    (void)lineage_at(c, c->version, &next->lineage);
    page->rows = bytes_slice(&x->rows);
}

static struct site_page empty_page(const struct view *v)
{
    return (struct site_page){.level = v->level,
                              .cluster_id = v->cluster_id,
                              .term = v->site.status.term,
                              .is_from_primary = site_role_leads(v->site.status.role)};
}

bool catalogue_export_lease(struct catalogue *c, const struct site_lease_request *asked,
                            struct bytes *out)
{
    struct site_page page = empty_page(cat_view(c));
    page.went_back = went_back(c, &(struct site_cursor){.version = asked->copied_version,
                                                        .lineage = asked->copied_lineage});
    page.next.version = c->version;
    page.rows = SLICE_LIT("");
    site_page_write(&page, out);
    arena_reset(&c->scratch);
    return page.is_from_primary && !page.went_back;
}

bool catalogue_export_page(struct catalogue *c, struct slice cursor, size_t page_bytes,
                           struct bytes *out)
{
    const struct view *v = cat_view(c);
    struct exporting x = {.c = c, .v = v, .page_bytes = page_bytes};
    struct bytes position = {0};
    struct site_page page = empty_page(v);
    if (!site_cursor_read(cursor, &page.next))
        return false;
    map_init(&x.kept, 0);
    page.follows = site_cursor_hash(&page.next);
    page.went_back = went_back(c, &page.next);
    if (page.is_from_primary && !page.went_back)
        fill_page(&x, &page, &position);
    site_page_write(&page, out);
    map_free(&x.kept);
    bytes_free(&x.rows);
    bytes_free(&position);
    arena_reset(&c->scratch);
    return true;
}
