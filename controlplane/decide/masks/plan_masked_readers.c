/* The impact personal.masks of a contract: which readers are not cleared. */
#include "decide/masks/plan_personal.h"

#include "base/name_summary.h"
#include "catalogue/access/access_report.h"
#include "catalogue/access/preview.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "decide/plan_caller.h"
#include "policy/masks/personal.h"
#include "policy/masks/undeclared.h"

enum { NAMED_MAX = 8, TOPICS_EXAMINED_MAX = 100 };

/* The view with the request's documents, and without those that it prunes. */
static const struct view *view_with_documents(struct plan *p)
{
    struct preview_change *change =
        arena_zalloc(&p->arena, p->apply->documents_n + p->v->documents_n, sizeof *change);
    size_t n = 0;
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        change[n++] = (struct preview_change){.kind = d->kind, .name = d->name, .now = d};
    }
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (!plan_document(p, d->kind, d->name) && plan_goes(p, d->kind, d->name))
            change[n++] = (struct preview_change){.kind = d->kind, .name = d->name};
    }
    return view_preview(p->v, change, n);
}

static void report_filters(struct plan *p, const struct accessors *all, const struct view_topic *t,
                           const struct request_document *rd)
{
    const struct contract *k = &rd->document->topic;
    struct view_mask *mask =
        view_mask_proposed(p->v, view_topic_live(p->v, k->name), k, rd->schema);
    for (const struct accessor *who = all->item; who < all->item + all->n; who++) {
        const struct webhook *w = who->webhook ? &who->webhook->webhook : NULL;
        if (w && slice_eq(w->topic, k->name) && !view_team_is_cleared(all->view, w->team, t))
            clearance_tell_filter(p, w, k, mask);
    }
    view_mask_close(mask);
}

static void tell_readers_of(struct plan *p, struct accessors *all,
                            const struct request_document *rd)
{
    const struct view_topic *t = view_topic_live(all->view, rd->document->name);
    struct name_summary names = {.arena = &p->arena, .shown_max = NAMED_MAX};
    size_t hidden_n = 0;
    report_filters(p, all, t, rd);
    accessors_check(all, t);
    for (const struct accessor *who = all->item; who < all->item + all->n; who++) {
        const struct topic_permits *permits = &who->permits;
        if (!(permits->somewhere & TOPIC_LACKS_CLEARANCE))
            continue;
        if (viewer_sees_accessor(plan_viewer(p), all->view, who,
                                 permits->read.allowed ? permits->read : permits->copy))
            name_summary_add(&names, slice_str(accessor_text(all->view, who, &p->arena)));
        else
            hidden_n++;
    }
    const char *text = name_summary_text(&names);
    if (hidden_n > 0)
        text = arena_printf(&p->arena, "%s%s%zu that you may not view", text,
                            names.n > 0 ? ", and " : "", hidden_n);
    plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_TOPIC, t->name, -1,
                "readers without clearance get masked records without signatures, and their "
                "backups and links fail%s%s",
                *text ? ": " : "", text);
}

static bool has_other_item(const struct name_list *list, const struct name_list *than)
{
    for (size_t i = 0; i < list->n; i++) {
        size_t k = 0;
        while (k < than->n && !slice_eq(list->item[i], than->item[k]))
            k++;
        if (k == than->n)
            return true;
    }
    return false;
}

/* A new schema may tag more fields. */
static bool masks_more(const struct plan *p, const struct contract *k)
{
    const struct view_topic *old = view_topic_live(p->v, k->name);
    return !old || !contract_masks(old->contract) ||
           personal_find_widening(&k->personal, &old->contract->personal).how != WIDENS_NOTHING ||
           contract_find_shown_header(k, old->contract).p ||
           has_other_item(&k->personal.pseudonym_places,
                          &old->contract->personal.pseudonym_places) ||
           has_other_item(&k->personal.fields, &old->contract->personal.fields) ||
           has_other_item(&k->personal.tags, &old->contract->personal.tags) ||
           (k->personal.tags.n > 0 &&
            !slice_eq(k->value.schema_text, old->contract->value.schema_text));
}

/* Names the readers that lose sight of something that becomes masked. */
void clearance_tell_readers(struct plan *p)
{
    if (p->out->code != ERR_OK)
        return;
    const bool has_readers = p->v->access && !p->has_unreadable;
    struct accessors all = {0};
    size_t examined = 0;
    for (size_t i = 0; i < p->apply->documents_n && !p->out->violations.n; i++) {
        const struct document *d = p->apply->documents[i].document;
        if (d->kind != DOCUMENT_TOPIC || !contract_masks(&d->topic) || !masks_more(p, &d->topic))
            continue;
        if (has_readers && !all.view)
            all = accessors_of(view_with_documents(p), p->r->now_ms, &p->arena);
        const bool is_within_limits =
            examined++ < TOPICS_EXAMINED_MAX && all.checks_n < ACCESSOR_CHECKS_MAX;
        if (has_readers &&
            plan_examines(p, IMPACT_PERSONAL_MASKS, is_within_limits && all.is_complete))
            tell_readers_of(p, &all, &p->apply->documents[i]);
        else
            plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_TOPIC, d->name, -1,
                        "readers without clearance get masked records");
    }
    if (all.view)
        view_preview_free(all.view);
}
