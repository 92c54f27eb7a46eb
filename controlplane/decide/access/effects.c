#include "decide/access/effects.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/preview.h"
#include "catalogue/access/team_names.h"
#include "decide/access/approval.h"
#include "decide/access/owners.h"
#include "decide/soft_delete.h"

/* How many names are tried for the written items, and again for the implied ones. */
enum { SAMPLES_MAX = 4000 };

struct preview_changes {
    struct preview_change *item;
    size_t n, cap;
};

/* The last change of a name counts. */
static void collect_changes(struct effects *x)
{
    struct plan *p = x->p;
    struct map known = {.seed = p->documents.seed};
    x->change = arena_zalloc(&p->arena, p->written_n, sizeof *x->change);
    for (size_t i = 0; i < p->written_n; i++) {
        const struct document_change *w = &p->written[i];
        struct slice key =
            slice_str(arena_printf(&p->arena, "%d %.*s", w->kind, SLICE_FMT(w->name)));
        struct document_change *c = map_get(&known, key);
        if (!c) {
            c = &x->change[x->changes_n++];
            map_put(&known, key, c);
        }
        const struct view_document *old =
            w->kind == DOCUMENT_TOPIC ? NULL : view_document_by_name(p->v, w->kind, w->name);
        *c = (struct document_change){w->kind, w->name, old ? old->document : NULL, w->now};
    }
    map_free(&known);
}

static void add_change(struct preview_changes *all, struct preview_change s)
{
    MEM_ROOM(all->item, all->n, all->cap, 8);
    all->item[all->n++] = s;
}

/* A topic that becomes internal is added once, even if several entries match it. */
static void add_internal_topics(struct plan *p, struct preview_changes *all,
                                const struct producer *producer)
{
    for (size_t i = 0; i < producer->internal.n; i++) {
        size_t at = 0;
        for (const struct view_topic *t;
             (t = owners_next_topic(p, p->v, producer->internal.item[i], &at));)
            if (!plan_goes(p, DOCUMENT_TOPIC, t->name) &&
                marks_have(&p->marks, MARK_INTERNAL, t->name) &&
                marks_add(&p->marks, MARK_INTERNAL_PREVIEWED, t->name))
                add_change(all, (struct preview_change){.kind = DOCUMENT_TOPIC,
                                                        .name = t->name,
                                                        .internal_team = producer->team});
    }
}

static const struct view *view_after(const struct effects *x)
{
    struct plan *p = x->p;
    struct preview_changes all = {0};
    for (size_t i = 0; i < x->changes_n; i++) {
        const struct document_change *c = &x->change[i];
        struct slice author = team_author_row(c->kind, c->name, &p->arena).cell[META_NAME].b;
        bool deletes_topic = c->kind == DOCUMENT_TOPIC && !c->now;
        add_change(&all,
                   (struct preview_change){
                       .kind = c->kind,
                       .name = c->name,
                       .now = c->now,
                       .is_kept = deletes_topic && soft_delete_time(p, c->name) > 0,
                       .reverses_author = marks_have(&p->marks, MARK_AUTHOR_REVERSED, author)});
        if (c->kind == DOCUMENT_PRODUCER && c->now)
            add_internal_topics(p, &all, &c->now->producer);
    }
    const struct view *after = view_preview(p->v, all.item, all.n);
    mem_free(all.item);
    return after;
}

/* The checks need a view of the second state, which exists only for valid documents. */
void effects_begin(struct plan *p)
{
    if (p->written_n == 0 || p->out->code != ERR_OK || p->has_unreadable)
        return;
    ASSERT(p->v->access);
    struct effects *x = arena_alloc(&p->arena, sizeof *x);
    *x = (struct effects){.p = p,
                          .before = p->v,
                          .operations.seed = p->documents.seed,
                          .probed.seed = p->documents.seed,
                          .patterns.seed = p->documents.seed,
                          .samples_left = SAMPLES_MAX};
    collect_changes(x);
    x->after = view_after(x);
    p->effects = x;
    /* The view has compiled the changed permissions, which the difference has limited. */
    (void)work_spend(p->work, (p->difference ? p->difference->n : 0) * WORK_LOOKUP);
}

void effects_settle_written(struct plan *p)
{
    struct effects *x = p->effects;
    while (x && p->difference && x->written_n < p->difference->n && !work_pauses(p->work)) {
        const size_t i = x->written_n++;
        effects_add_written(x, p->difference->item[i], p->difference_waits[i]);
        (void)work_spend(p->work, WORK_CHECK);
    }
}

/* Each of the four passes has its own limit of samples, so that none can use up those of the next.
 * Without a view of the second state, the difference is reported as it is written. */
void effects_settle(struct plan *p)
{
    ASSERT(!p->difference == !p->difference_waits);
    struct effects *x = p->effects;
    if (!x) {
        if (p->difference && p->v->access) /* a Kafka ACL */
            approval_report(p, p->difference, p->difference_waits);
        return;
    }
    x->samples_left = SAMPLES_MAX;
    effects_add_implied(x);
    x->samples_left = SAMPLES_MAX;
    effects_add_clearance(x);
    x->samples_left = SAMPLES_MAX;
    effects_add_tokens(x);
    effects_report_teams(x);
    approval_report(p, &x->shown, x->waits);
}

void effects_end(struct plan *p)
{
    struct effects *x = p->effects;
    if (!x)
        return;
    mem_free(x->shown.item);
    mem_free(x->waits);
    map_free(&x->operations);
    map_free(&x->probed);
    map_free(&x->patterns);
    view_preview_free(x->after);
    p->effects = NULL;
}
