/* Credentials: from rows to views. */
#include "catalogue/user.h"

#include "base/check.h"
#include "base/mem.h"

static void add_row(struct part_users *p, const struct row *r)
{
    struct view_credential *k = &p->item[p->n++];
    const struct cell *c = r->cell;
    k->user = arena_copy(&p->arena, c[CREDENTIAL_USER].b);
    k->rev = r->rev;
    k->updated_ms = c[CREDENTIAL_UPDATED].i;
    k->unchecked = arena_copy(&p->arena, c[CREDENTIAL_UNCHECKED].b);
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
}

struct part_users *users_build(struct catalogue *c)
{
    struct row key;
    if (!c->rows.newer)
        return NULL;
    struct part_users *p = MEM_NEW(struct part_users);
    size_t cap = 0;
    atomic_init(&p->refs, 1);
    arena_init(&p->arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM credential ORDER BY user, mechanism");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_CREDENTIAL, &r);
        MEM_ROOM(p->item, p->n, cap, 16);
        add_row(p, &r);
    }
    sqlite3_finalize(st);
    /* Only nodes know the authority's key, and all have the same. */
    if (meta_get(c, "ca_key", &key) || meta_get(c, "cluster_id", &key)) {
        scram_hmac(SCRAM_SHA_256, SLICE_LIT("salts of nobody"), key.cell[META_CONTENT].b,
                   p->secret);
        p->secret_n = scram_key_bytes(SCRAM_SHA_256);
    }
    return p;
}
