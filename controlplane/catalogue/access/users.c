/* Credentials in views. */
#include "catalogue/access/user.h"

#include "base/mem.h"

static int compare_credential(const void *a, const void *b)
{
    const struct view_credential *x = a, *y = b;
    int cmp = slice_cmp(x->user, y->user);
    return cmp ? cmp : (int)x->keys.hash - (int)y->keys.hash;
}

static void take_credential(const void *k)
{
    struct leaf_credential *leaf = (struct leaf_credential *)(uintptr_t)k;
    atomic_fetch_add_explicit(&leaf->refs, 1, memory_order_relaxed);
}

static void drop_credential(const void *k)
{
    struct leaf_credential *leaf = (struct leaf_credential *)(uintptr_t)k;
    if (atomic_fetch_sub_explicit(&leaf->refs, 1, memory_order_acq_rel) == 1)
        mem_free(leaf);
}

const struct sorted_kind kind_credential = {compare_credential, take_credential, drop_credential};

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
    sorted_free(&p->by_user, &kind_credential);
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
    return users_of(v) ? users_of(v)->by_user.n : 0;
}

const struct view_credential *view_credential_at(const struct view *v, size_t i)
{
    return sorted_at(&users_of(v)->by_user, i);
}

const struct view_credential *view_credential(const struct view *v, struct slice user,
                                              enum scram_hash hash)
{
    const struct view_credential key = {.user = user, .keys.hash = hash};
    return users_of(v) ? sorted_get(&users_of(v)->by_user, compare_credential, &key) : NULL;
}
