#include "decide/access/difference.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "catalogue/masks/view_personal.h"
#include "decide/access/difference_parts.h"
#include "policy/masks/personal.h"
#include "policy/name_list.h"

/* ---- webhooks ---- */

/* The change of the contract that decides whether the webhook's records are masked, or NULL. */
static const struct document_change *origin_change(const struct difference_state *x,
                                                   const struct webhook *w)
{
    const struct view_topic *t = view_topic_live(x->before, w->topic);
    struct slice origin = w->topic;
    if (t && view_is_derived(t))
        origin = t->parent.topic;
    return map_get(&x->changed[DOCUMENT_TOPIC], origin);
}

static bool was_masked(const struct view *before, const struct webhook *w)
{
    return view_mask_origin(before, view_topic_live(before, w->topic)) != NULL;
}

struct access_answer access_clearance_on(const struct access_question *q, struct slice topic)
{
    const struct view_topic *t = view_topic_live(q->view, topic);
    struct access_question about = *q;
    struct access_answer answer;
    about.name = topic;
    if (t)
        view_decide_clearance(q, t, &answer);
    else
        access_decide_clearance(&about, &answer);
    return answer;
}

/* Does it deliver, in the second state, what the topic's other readers get masked? It does if its
 * team has clearance. A Grant of the first state decides that; without one, the new and changed
 * Grants do. */
static bool delivers_unmasked(struct difference_state *x, const struct webhook *w)
{
    const struct document_change *origin = origin_change(x, w);
    bool is_masked;
    if (origin)
        is_masked = origin->now && contract_masks(&origin->now->topic);
    else
        is_masked = was_masked(x->before, w);
    if (!is_masked || !x->before->access)
        return false;
    struct access_question q = {.principal = difference_team_principal(x, w->team),
                                .rules = x->before->access,
                                .view = x->before};
    const struct access_answer before = access_clearance_on(&q, w->topic);
    q.rules = difference_changed_rules(x);
    if (before.why == ACCESS_BY_GRANT)
        return before.allowed;
    return access_clearance_on(&q, w->topic).allowed;
}

static void add_delivery(struct difference_state *x, const struct document_change *c,
                         const struct document *webhook, enum item_direction direction,
                         bool is_unmasked)
{
    ASSERT(webhook->kind == DOCUMENT_WEBHOOK);
    ASSERT(!is_unmasked || direction != DIRECTION_LOSES);
    difference_add(x, &(struct access_item){.change = c,
                                            .rule = webhook,
                                            .direction = direction,
                                            .cause = CAUSE_DELIVERY,
                                            .holder_kind = HOLDER_WEBHOOK,
                                            .holder = webhook->name,
                                            .resource = ACCESS_TOPIC,
                                            .name = webhook->webhook.topic,
                                            .operations = 1U << ACCESS_READ |
                                                          (is_unmasked ? OPERATION_UNMASKED : 0)});
}

/* A Webhook gains its topic when its topic, URL or team is new. With any other change it keeps the
 * topic, which is an item only if it delivers personal data. */
static void difference_of_webhook(struct difference_state *x, const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_WEBHOOK);
    const struct webhook *was = c->was ? &c->was->webhook : NULL;
    const struct webhook *now = c->now ? &c->now->webhook : NULL;
    bool has_same_topic = was && now && slice_eq(was->topic, now->topic);
    bool is_same = has_same_topic && slice_eq(was->url, now->url) && slice_eq(was->team, now->team);
    bool is_unmasked = now && delivers_unmasked(x, now);
    if (now && (!is_same || is_unmasked))
        add_delivery(x, c, c->now, is_same ? DIRECTION_KEEPS : DIRECTION_GAINS, is_unmasked);
    if (was && !has_same_topic)
        add_delivery(x, c, c->was, DIRECTION_LOSES, false);
}

/* A new mask does not apply to a Webhook whose team has clearance, so the unchanged Webhooks of a
 * newly masked topic deliver personal data from now on. */
static void difference_of_masks(struct difference_state *x)
{
    if (x->changed[DOCUMENT_TOPIC].n == 0)
        return;
    size_t from = 0;
    const size_t n = view_documents_of(x->before, DOCUMENT_WEBHOOK, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(x->before, i)->document;
        const struct document_change *origin = origin_change(x, &d->webhook);
        if (!origin || map_get(&x->changed[DOCUMENT_WEBHOOK], d->name))
            continue;
        if (was_masked(x->before, &d->webhook) || !delivers_unmasked(x, &d->webhook))
            continue;
        bool topic_exists = view_topic_live(x->before, d->webhook.topic) != NULL;
        add_delivery(x, origin, d, topic_exists ? DIRECTION_KEEPS : DIRECTION_GAINS, true);
    }
}

/* ---- links ---- */

/* Adds the topics that `link` copies into this cluster, and `version` does not. */
static void add_linked(struct difference_state *x, const struct document_change *c,
                       const struct document *link, const struct document *version)
{
    ASSERT(c->kind == DOCUMENT_LINK);
    ASSERT(link == c->now || link == c->was);
    for (size_t i = 0; link && i < link->link.topics.n; i++)
        if (!version || !name_list_has(version->link.topics, link->link.topics.item[i]))
            difference_add(x, &(struct access_item){.change = c,
                                                    .rule = link,
                                                    .direction = link == c->now ? DIRECTION_GAINS
                                                                                : DIRECTION_LOSES,
                                                    .cause = CAUSE_DELIVERY,
                                                    .holder_kind = HOLDER_LINK,
                                                    .holder = c->name,
                                                    .resource = ACCESS_TOPIC,
                                                    .name = link->link.topics.item[i],
                                                    .operations = 1U << ACCESS_WRITE});
}

/* ---- the whole ---- */

void access_difference(const struct access_transition *t, struct access_difference *out)
{
    ASSERT(!out->item && out->n == 0);
    struct difference_state x = {.transition = t, .before = t->before, .out = out};
    arena_init(&out->arena, 0);
    difference_expect_rules(t);
    for (size_t kind = 0; kind < DOCUMENT_KINDS; kind++)
        map_init(&x.changed[kind], t->seed);
    for (size_t i = 0; i < t->changes_n; i++)
        map_put(&x.changed[t->change[i].kind], t->change[i].name, (void *)(uintptr_t)&t->change[i]);
    for (size_t i = 0; i < t->changes_n; i++) {
        const struct document_change *c = &t->change[i];
        if (c->kind == DOCUMENT_GRANT || c->kind == DOCUMENT_PRODUCER) {
            difference_of_rule(&x, c);
        } else if (c->kind == DOCUMENT_WEBHOOK) {
            difference_of_webhook(&x, c);
        } else if (c->kind == DOCUMENT_LINK) {
            add_linked(&x, c, c->now, c->was);
            add_linked(&x, c, c->was, c->now);
        }
    }
    difference_of_members(&x);
    difference_of_owners(&x);
    difference_of_masks(&x);
    difference_of_pseudonyms(&x);
    for (size_t kind = 0; kind < DOCUMENT_KINDS; kind++)
        map_free(&x.changed[kind]);
    access_unref(x.changed_rules);
    access_unref(x.rules_after);
}

void access_difference_free(struct access_difference *d)
{
    mem_free(d->item);
    arena_free(&d->arena);
}
