/* Credentials: from rows to views. */
#include "catalogue/access/user.h"

#include "base/check.h"
#include "base/mem.h"

static struct leaf_credential *leaf_of_row(const struct row *r)
{
    const struct cell *c = r->cell;
    struct slice user = c[CREDENTIAL_USER].b, unchecked = c[CREDENTIAL_UNCHECKED].b;
    struct leaf_credential *leaf = mem_zalloc(1, sizeof *leaf + user.n + unchecked.n);
    struct view_credential *k = &leaf->v;
    atomic_init(&leaf->refs, 1);
    memcpy(leaf->text, user.p, user.n);
    if (unchecked.n)
        memcpy(leaf->text + user.n, unchecked.p, unchecked.n);
    k->user = slice_of(leaf->text, user.n);
    k->rev = r->rev;
    k->updated_ms = c[CREDENTIAL_UPDATED].i;
    k->unchecked = slice_of(leaf->text + user.n, unchecked.n);
    k->keys.hash = (enum scram_hash)c[CREDENTIAL_MECHANISM].i;
    k->keys.iterations = (int32_t)c[CREDENTIAL_ITERATIONS].i;
    k->keys.salt_n = c[CREDENTIAL_SALT].b.n;
    size_t n = scram_key_bytes(k->keys.hash);
    ASSERT(n && k->keys.salt_n <= SCRAM_SALT_MAX && c[CREDENTIAL_STORED_KEY].b.n == n &&
           c[CREDENTIAL_SERVER_KEY].b.n == n);
    if (k->keys.salt_n)
        memcpy(k->keys.salt, c[CREDENTIAL_SALT].b.p, k->keys.salt_n);
    memcpy(k->keys.stored_key, c[CREDENTIAL_STORED_KEY].b.p, n);
    memcpy(k->keys.server_key, c[CREDENTIAL_SERVER_KEY].b.p, n);
    return leaf;
}

struct changes {
    struct sorted_change *item;
    size_t n, cap;
};

static void add_change(struct changes *all, const void *old, const void *now)
{
    if (!old && !now)
        return;
    MEM_ROOM(all->item, all->n, all->cap, 16);
    all->item[all->n++] = (struct sorted_change){old, now};
}

static void add_all(struct catalogue *c, struct changes *all)
{
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM credential ORDER BY user, mechanism");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_CREDENTIAL, &r);
        add_change(all, NULL, leaf_of_row(&r));
    }
    sqlite3_finalize(st);
}

static void add_user(struct catalogue *c, const struct sorted *old, struct slice user,
                     struct changes *all)
{
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential key = {.user = user, .keys.hash = (enum scram_hash)hash};
        struct row r = row_new(TABLE_CREDENTIAL);
        r.cell[CREDENTIAL_USER].b = user;
        r.cell[CREDENTIAL_MECHANISM].i = hash;
        add_change(all, sorted_get(old, kind_credential.compare, &key),
                   rows_get(&c->rows, &r, &c->scratch) ? leaf_of_row(&r) : NULL);
    }
}

struct part_users *users_build(struct catalogue *c, const struct part_users *old,
                               const struct touched_keys *users)
{
    static const struct sorted none;
    struct changes all = {0};
    struct row key;
    if (!c->rows.newer)
        return NULL;
    struct part_users *p = MEM_NEW(struct part_users);
    atomic_init(&p->refs, 1);
    if (!old)
        add_all(c, &all);
    for (size_t i = 0; old && i < users->n; i++)
        add_user(c, &old->by_user, users->key[i], &all);
    p->by_user = sorted_change(old ? &old->by_user : &none, all.item, all.n, &kind_credential);
    mem_free(all.item);
    /* The authority's key is known only to nodes, and is the same on all of them. */
    if (meta_get(c, "ca_key", &key) || meta_get(c, "cluster_id", &key)) {
        scram_hmac(SCRAM_SHA_256, SLICE_LIT("salts of nobody"), key.cell[META_CONTENT].b,
                   p->secret);
        p->secret_n = scram_key_bytes(SCRAM_SHA_256);
    }
    return p;
}
