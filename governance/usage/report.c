#include "usage/report.h"

#include "base/check.h"
#include "base/mem.h"
#include "usage/internal.h"
#include "usage/share.h"

static struct slice report_text(struct account_report *r, struct slice text)
{
    return text.n ? arena_copy(&r->texts, text) : SLICE_LIT("");
}

static void report_line(struct account_report *r, struct account_line line)
{
    line.holder = report_text(r, line.holder);
    line.team = report_text(r, line.team);
    MEM_ROOM(r->line, r->lines_n, r->lines_cap, 16);
    r->line[r->lines_n++] = line;
}

static void report_full(struct account_report *r, struct account_full full)
{
    size_t i = 0;
    while (i < r->full_n && !slice_eq(r->full[i].name, full.name))
        i++;
    if (i < r->full_n && r->full[i].held >= full.held)
        return;
    MEM_ROOM(r->full, r->full_n, r->full_cap, 4);
    full.name = report_text(r, full.name);
    full.holder = report_text(r, full.holder);
    full.team = report_text(r, full.team);
    r->full[i] = full;
    r->full_n += i == r->full_n;
}

static void report_holders(struct account_report *r, const struct account *a)
{
    for (struct map_iter it = {0}; map_next(&a->holders, &it);) {
        const struct holder_entry *e = it.value;
        struct account_line line = {.holder = e->holder.name, .team = e->holder.team};
        for (int k = 0; k < USAGE_KINDS; k++)
            line.used[k] = e->holder.used[k] - e->settled[k];
        report_line(r, line);
    }
    for (struct map_iter it = {0}; map_next(&a->settled, &it);) {
        struct account_line line = {.team = it.key};
        memcpy(line.used, it.value, sizeof line.used);
        report_line(r, line);
    }
}

static void report_shares(struct account_report *r, const struct account *a)
{
    for (struct share *s = NULL; (s = share_next_full(a, s));) {
        const struct holder *h = share_largest(s);
        report_full(r, (struct account_full){.name = slice_str(share_name(s)),
                                             .limit = share_limit(s),
                                             .used = share_used(s),
                                             .holder = h ? h->name : SLICE_NULL,
                                             .team = h ? h->team : SLICE_NULL,
                                             .held = h ? share_held(s, h) : 0});
    }
}

static struct slice attached_team(const struct account *a, struct slice holder, struct slice team)
{
    return team.n || !holder.n || !a->team_of ? team : a->team_of(a->team_of_arg, holder);
}

static void report_attached(struct account_report *r, const struct account *a,
                            const struct account_report *other, enum account_detail detail)
{
    for (size_t i = 0; detail == ACCOUNT_WITH_LINES && i < other->lines_n; i++) {
        struct account_line line = other->line[i];
        line.team = attached_team(a, line.holder, line.team);
        report_line(r, line);
    }
    for (size_t i = 0; i < other->full_n; i++) {
        struct account_full full = other->full[i];
        full.team = attached_team(a, full.holder, full.team);
        report_full(r, full);
    }
}

struct account_report *account_report_new(struct account *a, enum account_detail detail)
{
    struct account_report *r = MEM_NEW(struct account_report);
    r->source = a;
    arena_init(&r->texts, 0);
    if (detail == ACCOUNT_WITH_LINES)
        report_holders(r, a);
    report_shares(r, a);
    for (size_t i = 0; i < a->attached_n; i++)
        report_attached(r, a, a->attached[i], detail);
    return r;
}

void account_report_free(struct account_report *r)
{
    arena_free(&r->texts);
    mem_free(r->line);
    mem_free(r->full);
    mem_free(r);
}

void account_attach(struct account *a, struct account_report *r)
{
    size_t i = 0;
    while (i < a->attached_n && a->attached[i]->source != r->source)
        i++;
    ASSERT(i < ACCOUNT_ATTACHED_MAX);
    if (i < a->attached_n)
        account_report_free(a->attached[i]);
    else
        a->attached_n++;
    a->attached[i] = r;
}
