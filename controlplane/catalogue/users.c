/* Credentials in views. */
#include "catalogue/user.h"

#include "base/mem.h"

struct part_users *users_ref(struct part_users *p)
{
    if (p)
        atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

void users_unref(struct part_users *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return;
    mem_free(p->item);
    arena_free(&p->arena);
    mem_free(p);
}

static const struct part_users *users_of(const struct view *v)
{
    return full_of(v)->parts.users;
}

const void *view_credentials_id(const struct view *v)
{
    return users_of(v);
}

struct slice view_credentials_secret(const struct view *v)
{
    const struct part_users *p = users_of(v);
    return p ? slice_of(p->secret, p->secret_n) : v->cluster_id;
}

size_t view_credentials_n(const struct view *v)
{
    return users_of(v) ? users_of(v)->n : 0;
}

const struct view_credential *view_credential_at(const struct view *v, size_t i)
{
    return &users_of(v)->item[i];
}

const struct view_credential *view_credential(const struct view *v, struct slice user,
                                              enum scram_hash hash)
{
    size_t from = 0, to = view_credentials_n(v);
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        const struct view_credential *k = view_credential_at(v, middle);
        int cmp = slice_cmp(k->user, user);
        cmp = cmp ? cmp : (int)k->keys.hash - (int)hash;
        if (cmp == 0)
            return k;
        if (cmp < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return NULL;
}
