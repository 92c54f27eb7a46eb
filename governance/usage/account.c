#include "usage/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "usage/report.h"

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

static bool has_unsettled(const struct holder_entry *e)
{
    for (int k = USAGE_FIRST_COUNTER; k < USAGE_KINDS; k++)
        if (e->holder.used[k] != e->settled[k])
            return true;
    return false;
}

/* Moves the holder's counters to its team's. */
static void settle(struct account *a, struct holder_entry *e)
{
    if (!has_unsettled(e))
        return;
    struct slice team = e->holder.team;
    if (a->settled.n >= ACCOUNT_TEAMS_MAX && !map_get(&a->settled, team))
        team = SLICE_LIT("");
    int64_t *total = map_get(&a->settled, team);
    if (!total) {
        total = mem_zalloc(USAGE_KINDS, sizeof *total);
        map_put(&a->settled, team, total);
    }
    for (int k = USAGE_FIRST_COUNTER; k < USAGE_KINDS; k++) {
        total[k] += e->holder.used[k] - e->settled[k];
        e->settled[k] = e->holder.used[k];
    }
}

static void leave_idle(struct account *a, struct holder_entry *e)
{
    TAILQ_REMOVE(&a->idle, e, idle);
    a->idle_n--;
}

static void forget_idle(struct account *a, struct holder_entry *e)
{
    leave_idle(a, e);
    settle(a, e);
    map_remove(&a->holders, e->holder.name);
    mem_free((void *)e->holder.name.p);
    mem_free((void *)e->holder.team.p);
    mem_free(e);
}

struct account *account_new(uint64_t seed, account_team_of *team_of, void *arg)
{
    struct account *a = MEM_NEW(struct account);
    map_init(&a->holders, seed);
    map_init(&a->settled, seed);
    TAILQ_INIT(&a->idle);
    a->team_of = team_of;
    a->team_of_arg = arg;
    return a;
}

void account_free(struct account *a)
{
    if (!a)
        return;
    while (a->idle_n > 0)
        forget_idle(a, TAILQ_FIRST(&a->idle));
    ASSERT(a->holders.n == 0 && LIST_EMPTY(&a->full));
    for (struct map_iter it = {0}; map_next(&a->settled, &it);)
        mem_free(it.value);
    for (size_t i = 0; i < a->attached_n; i++)
        account_report_free(a->attached[i]);
    map_free(&a->settled);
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
        settle(a, it.value);
        mem_free((void *)h->team.p);
        h->team = copy_text(team);
        a->grouping++;
    }
}

struct holder *account_holder(struct account *a, struct slice name)
{
    struct holder *h = map_get(&a->holders, name.n ? name : SLICE_LIT(""));
    if (h && h->refs == 0)
        leave_idle(a, (struct holder_entry *)h);
    if (!h) {
        h = &MEM_NEW(struct holder_entry)->holder;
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
    struct account *a = h->account;
    struct holder_entry *e = (struct holder_entry *)h;
    TAILQ_INSERT_TAIL(&a->idle, e, idle);
    a->idle_n++;
    if (!has_unsettled(e))
        forget_idle(a, e);
    else if (a->idle_n > ACCOUNT_IDLE_HOLDERS_MAX)
        forget_idle(a, TAILQ_FIRST(&a->idle));
}
