/* The impact personal.masks of a contract: which readers are not cleared. */
#include "decide/masks/plan_personal.h"

#include "access/rules.h"
#include "base/name_summary.h"
#include "catalogue/masks/view_mask.h"
#include "decide/plan_caller.h"
#include "policy/masks/personal.h"

enum { NAMED_MAX = 8, TOPICS_EXAMINED_MAX = 100 };

struct readers {
    struct plan *p;
    const struct access_rules *rules; /* as they will be */
    const struct contract *contract;
    const struct view_mask *mask;
    struct map seen;
    struct name_summary names;
};

/* Returns whether the reader lacks clearance. */
static bool add_if_uncleared(struct readers *r, struct access_question q, const char *label)
{
    struct access_answer answer;
    q.name = r->contract->name;
    q.rules = r->rules;
    q.view = r->p->v;
    access_decide_clearance(&q, &answer);
    if (answer.allowed || map_put(&r->seen, slice_str(label), r))
        return !answer.allowed;
    name_summary_add(&r->names, slice_str(label));
    return true;
}

static void add_principals(struct readers *r, const struct name_list *list, struct slice host)
{
    for (size_t i = 0; i < list->n; i++)
        add_if_uncleared(r, (struct access_question){.principal = list->item[i], .host = host},
                         arena_strdup(&r->p->arena, list->item[i]));
}

static void add_grant(struct readers *r, const struct grant *g)
{
    struct slice host = g->hosts.n ? g->hosts.item[0] : SLICE_NULL;
    if (g->deny || !(access_granted(g, r->contract->name) & 1U << ACCESS_READ))
        return;
    add_principals(r, &g->principals, host);
    for (size_t i = 0; i < g->issuer_groups.n; i++) {
        uint8_t digest[ISSUER_GROUP_BYTES];
        issuer_group_digest(g->issuer_groups.item[i], digest);
        add_if_uncleared(r,
                         (struct access_question){.principal = SLICE_LIT("*"),
                                                  .host = host,
                                                  .issuer_groups = slice_of(digest, sizeof digest)},
                         arena_printf(&r->p->arena, "the issuer's group %.*s",
                                      SLICE_FMT(g->issuer_groups.item[i])));
    }
}

static void add_document(struct readers *r, const struct document *d)
{
    struct arena *a = &r->p->arena;
    const struct webhook *w = &d->webhook;
    if (d->kind == DOCUMENT_GRANT)
        add_grant(r, &d->grant);
    else if (d->kind == DOCUMENT_TEAM && slice_eq(d->name, r->contract->team))
        add_principals(r, &d->team.members, SLICE_NULL);
    else if (d->kind == DOCUMENT_WEBHOOK && slice_eq(w->topic, r->contract->name) &&
             add_if_uncleared(r,
                              (struct access_question){.principal = slice_str(arena_printf(
                                                           a, "team:%.*s", SLICE_FMT(w->team)))},
                              arena_printf(a, "the webhook %.*s", SLICE_FMT(w->name))))
        clearance_tell_filter(r->p, w, r->contract, r->mask);
}

/* Tokens that can read, back up or copy the topic. */
static void add_tokens(struct readers *r)
{
    struct slice topic = r->contract->name;
    for (size_t i = 0; i < r->p->v->tokens_n; i++) {
        const struct view_token *t = &r->p->v->token[i];
        enum access_role role = t->bounds.role;
        bool reads = role == ACCESS_ROLE_STANDBY || role == ACCESS_ROLE_OPERATOR ||
                     access_role_operations(role, ACCESS_TOPIC) & 1U << ACCESS_READ;
        if (reads && view_token_is_good(t, r->p->r->now_ms) &&
            access_bounds_cover(&t->bounds, &(struct name_list){&topic, 1}))
            add_if_uncleared(r, (struct access_question){.principal = t->principal},
                             arena_printf(&r->p->arena, "the token %.*s", SLICE_FMT(t->name)));
    }
}

static void tell_readers_of(struct plan *p, const struct access_rules *rules,
                            const struct request_document *rd)
{
    const struct contract *k = &rd->document->topic;
    const struct view_topic *old = view_topic_live(p->v, k->name);
    struct view_mask *mask = view_mask_proposed(p->v, old, k, rd->schema);
    struct readers r = {.p = p,
                        .rules = rules,
                        .contract = k,
                        .mask = mask,
                        .names = {.arena = &p->arena, .shown_max = NAMED_MAX}};
    map_init(&r.seen, 0);
    if (viewer_may(plan_viewer(p), (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET},
                   SLICE_NULL))
        add_tokens(&r);
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (!plan_document(p, d->kind, d->name) && !plan_goes(p, d->kind, d->name))
            add_document(&r, d->document);
    }
    for (size_t i = 0; i < p->apply->documents_n; i++)
        add_document(&r, p->apply->documents[i].document);
    plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_TOPIC, k->name, -1,
                "readers without clearance get masked records without signatures, and their "
                "backups and links fail%s%s",
                r.names.n ? ": " : "", name_summary_text(&r.names));
    map_free(&r.seen);
    view_mask_close(mask);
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
           has_other_item(&k->personal.pseudonym_places,
                          &old->contract->personal.pseudonym_places) ||
           has_other_item(&k->personal.fields, &old->contract->personal.fields) ||
           has_other_item(&k->personal.tags, &old->contract->personal.tags) ||
           (k->personal.tags.n > 0 &&
            !slice_eq(k->value.schema_text, old->contract->value.schema_text));
}

void clearance_tell_readers(struct plan *p)
{
    struct access_rules *rules = NULL;
    size_t examined = 0;
    for (size_t i = 0; i < p->apply->documents_n && !p->out->violations.n; i++) {
        const struct document *d = p->apply->documents[i].document;
        if (d->kind != DOCUMENT_TOPIC || !contract_masks(&d->topic) || !masks_more(p, &d->topic))
            continue;
        rules = rules ? rules : plan_access_rules(p);
        if (plan_examines(p, IMPACT_PERSONAL_MASKS, examined++ < TOPICS_EXAMINED_MAX))
            tell_readers_of(p, rules, &p->apply->documents[i]);
        else
            plan_impact(p, IMPACT_PERSONAL_MASKS, DOCUMENT_TOPIC, d->name, -1,
                        "readers without clearance get masked records");
    }
    access_unref(rules);
}
