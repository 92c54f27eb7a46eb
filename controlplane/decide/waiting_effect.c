/* The effect of a plan, and whether it is still the one that a pending change has shown. */
#include "decide/waiting_parts.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "decide/soft_delete.h"

static const struct view_topic *topic_or_kept(const struct plan *p, struct slice name)
{
    const struct view_topic *t = view_topic_live(p->v, name);
    return t ? t : view_topic_kept(p->v, name);
}

/* A plan lists no fields for what is created or deleted. */
static void add_content(struct plan *p, const struct effect_item *e, struct bytes *out)
{
    const struct request_document *now = plan_document(p, e->kind, e->name);
    const struct view_topic *t = e->kind == DOCUMENT_TOPIC ? topic_or_kept(p, e->name) : NULL;
    const struct view_document *old =
        e->kind == DOCUMENT_TOPIC ? NULL : view_document_by_name(p->v, e->kind, e->name);
    if (now)
        document_write(now->document, out);
    else if (old)
        document_write(old->document, out);
    if (t)
        bytes_add_be64(out, (uint64_t)waiting_topic_created_ms(p, t));
    if (t && !t->kept_until_ms && slice_eq_str(e->action, "delete"))
        bytes_add_be64(out, (uint64_t)soft_delete_time(p, e->name));
}

static void add_value(const struct json_doc *doc, uint32_t value, struct bytes *out)
{
    if (value != JSON_NONE)
        bytes_add_slice(out, json_verbatim(doc, value));
}

/* Any member can be missing, because a stored change can come from a backup. */
static void read_effect(struct plan *p, const struct json_doc *doc, uint32_t i,
                        struct effect_item *e)
{
    e->action = arena_copy(&p->arena, json_string(doc, json_get(doc, i, "action"), &p->arena));
    e->name = arena_copy(&p->arena, json_string(doc, json_get(doc, i, "name"), &p->arena));
    (void)document_kind_parse(json_string(doc, json_get(doc, i, "kind"), &p->arena), &e->kind);
    struct bytes values = {0};
    JSON_EACH (field, doc, json_get(doc, i, "fields")) {
        add_value(doc, json_get(doc, field, "old"), &values);
        add_value(doc, json_get(doc, field, "new"), &values);
    }
    e->values = arena_copy(&p->arena, bytes_slice(&values));
    bytes_free(&values);
}

struct effect_list waiting_stored_effect(struct plan *p, const struct view_change *v)
{
    struct effect_list list = {0};
    struct json_doc doc = {0};
    if (v && v->has_terms &&
        json_parse(&doc, v->changes, &(struct json_limits){.max_depth = 100}, NULL) == 0) {
        list.item = arena_zalloc(&p->arena, doc.node[0].count + 1, sizeof *list.item);
        JSON_EACH (i, &doc, 0)
            read_effect(p, &doc, i, &list.item[list.n++]);
    }
    json_free(&doc);
    return list;
}

bool waiting_deletes(struct plan *p, enum document_kind kind, struct slice name)
{
    if (mark_once(&p->knows_deletes)) {
        struct effect_list shown =
            waiting_stored_effect(p, view_change_by_id(p->v, p->r->consent.change));
        for (size_t i = 0; i < shown.n; i++)
            if (slice_eq_str(shown.item[i].action, "delete"))
                marks_add(&p->marks, MARK_DELETES,
                          waiting_title(p, shown.item[i].kind, shown.item[i].name));
    }
    return marks_have(&p->marks, MARK_DELETES, waiting_title(p, kind, name));
}

struct effect_list waiting_effect_of(struct plan *p)
{
    struct effect_list list = {0};
    struct json_doc doc = {0};
    struct bytes all = {0};
    bytes_printf(&all, "[%.*s]", SLICE_FMT(bytes_slice(&p->changes)));
    int rc = json_parse(&doc, bytes_slice(&all), &(struct json_limits){.max_depth = 100}, NULL);
    ASSERT(rc == 0);
    list.item = arena_zalloc(&p->arena, doc.node[0].count + 1, sizeof *list.item);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i)) {
        struct effect_item *e = &list.item[list.n++];
        struct bytes text = {0};
        read_effect(p, &doc, i, e);
        e->json = arena_copy(&p->arena, json_raw(&doc, i));
        bytes_add_slice(&text, e->json);
        if (json_first(&doc, json_get(&doc, i, "fields")) == JSON_NONE)
            add_content(p, e, &text);
        e->digest = waiting_digest(p, &text);
    }
    json_free(&doc);
    bytes_free(&all);
    return list;
}

const char *waiting_effect_text(struct plan *p, const struct effect_item *e)
{
    return arena_printf(&p->arena, "%.*s %s %.*s", SLICE_FMT(e->action),
                        document_kind_name(e->kind), SLICE_FMT(e->name));
}

/* Has the resource been written since the change was requested? */
static bool is_newer(struct plan *p, const struct effect_item *e, int64_t since_ms)
{
    if (e->kind != DOCUMENT_TOPIC) {
        const struct view_document *d = view_document_by_name(p->v, e->kind, e->name);
        return d && d->updated_ms > since_ms;
    }
    const struct view_topic *t = topic_or_kept(p, e->name);
    return t && (slice_eq_str(e->action, "delete") ? waiting_topic_created_ms(p, t)
                                                   : t->updated_ms) > since_ms;
}

static bool is_listed(const struct effect_list *list, const struct effect_item *e)
{
    for (const struct effect_item *k = list->item; k < list->item + list->n; k++)
        if (k->kind == e->kind && slice_eq(k->name, e->name) && slice_eq(k->action, e->action))
            return true;
    return false;
}

/* Is it a permission that ends with a deleted user, team or topic? */
static bool follows_departure(struct plan *p, const struct effect_item *e)
{
    return p->has_departures && e->kind != DOCUMENT_TOPIC && !plan_document(p, e->kind, e->name);
}

/* An earlier release computed its digests from other defaults. The request still has the effect
 * that was shown if it acts on the same resources, and none of them has been written since. */
static const char *earlier_difference(struct plan *p, const struct view_change *v,
                                      const struct effect_list *now)
{
    const struct effect_list shown = waiting_stored_effect(p, v);
    for (const struct effect_item *e = now->item; e < now->item + now->n; e++) {
        if (is_listed(&shown, e)
                ? !waiting_was_shown(p, v, e->digest) && is_newer(p, e, v->created_ms)
                : !follows_departure(p, e))
            return arena_printf(&p->arena, "this is new or differs: %s", waiting_effect_text(p, e));
    }
    /* An update may have concerned only fields that no longer exist. */
    for (const struct effect_item *e = shown.item; e < shown.item + shown.n; e++)
        if (!is_listed(now, e) &&
            (!slice_eq_str(e->action, "update") || is_newer(p, e, v->created_ms)))
            return "some of it has been done since";
    return NULL;
}

const char *waiting_difference(struct plan *p, const struct view_change *v)
{
    struct effect_list now = waiting_effect_of(p);
    if (v->has_terms && !p->not_shown && plan_approves_earlier_change(p))
        return earlier_difference(p, v, &now);
    for (size_t i = 0; i < now.n; i++) {
        const struct effect_item *e = &now.item[i];
        if (v->has_terms ? !waiting_was_shown(p, v, e->digest) : is_newer(p, e, v->created_ms))
            return arena_printf(&p->arena, "this is new or differs: %s", waiting_effect_text(p, e));
    }
    if (p->not_shown)
        return arena_printf(&p->arena, "this is new or differs: %s", p->not_shown);
    return v->has_terms && now.n != v->effects.n / CHANGE_DIGEST_CHARS
               ? "some of it has been done since"
               : NULL;
}
