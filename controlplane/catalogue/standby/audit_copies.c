#include "catalogue/standby/audit_copies.h"

#include "catalogue/links/link_rows.h"
#include "catalogue/values.h"

#include <stdio.h>

static bool is_plain_name(struct slice id)
{
    for (size_t i = 0; i < id.n; i++) {
        int c = id.p[i], letter = c | ' ';
        if ((letter < 'a' || letter > 'z') && (c < '0' || c > '9') && c != '-' && c != '_')
            return false;
    }
    return id.n > 0 && id.n < AUDIT_COPY_ID_SIZE;
}

struct audit_copy *audit_copies_add(struct audit_copies *all, struct slice cluster_id)
{
    int number = 1;
    if (all->n == AUDIT_COPIES_MAX || !is_plain_name(cluster_id))
        return NULL;
    for (size_t i = 0; i < all->n; i++)
        number += slice_eq_str(cluster_id, all->copy[i].cluster_id);
    struct audit_copy *copy = &all->copy[all->n++];
    *copy = (struct audit_copy){0};
    memcpy(copy->cluster_id, cluster_id.p, cluster_id.n);
    memcpy(copy->name, cluster_id.p, cluster_id.n);
    if (number > 1)
        (void)snprintf(copy->name + cluster_id.n, sizeof copy->name - cluster_id.n, ".%d", number);
    return copy;
}

const struct audit_copy *audit_copies_find(const struct audit_copies *all, struct slice name)
{
    for (size_t i = 0; i < all->n; i++)
        if (slice_eq_str(name, all->copy[i].name))
            return &all->copy[i];
    return NULL;
}

void audit_copies_pack(const struct audit_copies *all, enum view_level level, struct bytes *out)
{
    for (size_t i = 0; i < all->n; i++)
        pack_audit_copy(out, &all->copy[i], level);
}

static bool unpack_copies(struct unpack u, struct audit_copies *out)
{
    out->n = 0;
    while (!u.failed && u.p != u.end) {
        struct audit_copy stored = {0};
        (void)unpack_audit_copy(&u, NULL, &stored);
        struct audit_copy *copy = audit_copies_add(out, slice_str(stored.cluster_id));
        if (!copy)
            return false;
        memcpy(stored.name, copy->name, sizeof stored.name);
        *copy = stored;
    }
    return !u.failed;
}

static struct slice packed_copies(const struct view *v)
{
    return link_meta_content(v, META_KEY_LINK_AUDIT, SLICE_LIT(AUDIT_COPIES_ROW));
}

void view_audit_copies(const struct view *v, struct audit_copies *out)
{
    (void)unpack_copies(unpack_of(packed_copies(v)), out);
}

void catalogue_audit_copies(struct catalogue *c, struct audit_copies *out)
{
    view_audit_copies(cat_view(c), out);
}

uint64_t audit_copies_limit(const struct view *v, struct slice cluster_id, uint64_t version)
{
    const struct audit_copy *newest = NULL;
    struct audit_copies all;
    view_audit_copies(v, &all);
    for (const struct audit_copy *copy = all.copy; copy < all.copy + all.n; copy++)
        if (slice_eq_str(cluster_id, copy->cluster_id) &&
            (!newest || copy->version > newest->version))
            newest = copy;
    return newest && newest->head.seq < version ? newest->head.seq : version;
}

void audit_cursor_pack(const struct view *v, struct bytes *out)
{
    pack_slice(out, v->cluster_id);
    bytes_add_slice(out, packed_copies(v));
}

bool audit_cursor_unpack(struct slice in, struct slice *cluster_id, struct audit_copies *out)
{
    struct unpack u = unpack_of(in);
    *cluster_id = unpack_slice(&u);
    return unpack_copies(u, out);
}

void audit_page_pack(const struct audit_page *page, struct bytes *out)
{
    pack_audit_page(out, page, VIEW_LEVEL_FOURTH);
}

bool audit_page_unpack(struct slice in, struct audit_page *out)
{
    struct unpack u = unpack_of(in);
    *out = (struct audit_page){0};
    return unpack_audit_page(&u, NULL, out);
}

void catalogue_audit_page(struct catalogue *c, struct bytes *out)
{
    struct row r = meta_row(META_KEY_AUDIT_PAGE, 0, SLICE_NULL);
    if (rows_rev(&c->rows, &r) != c->version || !rows_get(&c->rows, &r, &c->scratch))
        return;
    bytes_add_slice(out, r.cell[META_CONTENT].b);
    arena_reset(&c->scratch);
}
