#include "usage/internal.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

enum { ANONYMOUS_NAME_BYTES = 96 };

static struct slice copy_text(struct slice text)
{
    return slice_of(mem_strndup(text.n ? (const char *)text.p : "", text.n), text.n);
}

static struct slice find_team(const struct account *a, struct slice name)
{
    return a->team_of && name.n ? a->team_of(a->team_of_arg, name) : SLICE_NULL;
}

struct account *account_new(uint64_t seed, account_team_of *team_of, void *arg)
{
    struct account *a = MEM_NEW(struct account);
    map_init(&a->holders, seed);
    a->team_of = team_of;
    a->team_of_arg = arg;
    return a;
}

void account_free(struct account *a)
{
    if (!a)
        return;
    ASSERT(a->holders.n == 0 && LIST_EMPTY(&a->full));
    map_free(&a->holders);
    mem_free(a);
}

void account_regroup(struct account *a)
{
    for (struct map_iter it = {0}; map_next(&a->holders, &it);) {
        struct holder *h = it.value;
        struct slice team = find_team(a, h->name);
        if (slice_eq(team, h->team))
            continue;
        mem_free((void *)h->team.p);
        h->team = copy_text(team);
        a->grouping++;
    }
}

struct holder *account_holder(struct account *a, struct slice name)
{
    struct holder *h = map_get(&a->holders, name.n ? name : SLICE_LIT(""));
    if (!h) {
        h = MEM_NEW(struct holder);
        h->account = a;
        h->name = copy_text(name);
        h->team = copy_text(find_team(a, name));
        map_put(&a->holders, h->name, h);
    }
    return holder_ref(h);
}

struct holder *account_client(struct account *a, struct slice principal, struct slice host)
{
    if (principal.n && !slice_eq(principal, SLICE_LIT("anonymous")))
        return account_holder(a, principal);
    char name[ANONYMOUS_NAME_BYTES] = "anonymous";
    if (host.n)
        snprintf(name, sizeof name, "anonymous@%.*s", SLICE_FMT(host));
    return account_holder(a, slice_str(name));
}

struct holder *holder_ref(struct holder *h)
{
    h->refs++;
    return h;
}

void holder_unref(struct holder *h)
{
    if (!h)
        return;
    ASSERT(h->refs > 0);
    if (--h->refs)
        return;
    map_remove(&h->account->holders, h->name);
    mem_free((void *)h->name.p);
    mem_free((void *)h->team.p);
    mem_free(h);
}
