/* The guard reveals-data: finds what a change would show to readers without clearance. Whatever
 * cannot be compared counts as revealed. */
#include "decide/masks/plan_personal.h"

#include "catalogue/masks/added_fields.h"
#include "catalogue/masks/mask_summary.h"
#include "catalogue/masks/view_personal.h"
#include "decide/restore/restore.h"
#include "decide/soft_delete.h"
#include "policy/kept_list.h"
#include "policy/masks/undeclared.h"

/* ---- the value or the key ---- */

struct comparison {
    struct plan *p;
    const char *part; /* what an item has before its pointer: "" or "key" */
    const struct schema_mask *was, *now;
    const struct schema_mask *was_alone, *now_alone;            /* without earlier versions */
    bool is_closed;                                             /* the new mask is */
    const char *unmarked, *dropped, *with_keys, *added_visible; /* the first of each */
};

static void note_first(struct comparison *c, const char **first, struct slice pointer)
{
    if (!*first && pointer.p)
        *first = arena_printf(&c->p->arena, "%s%.*s", c->part,
                              SLICE_FMT(*c->part ? pointer : personal_field_name(pointer)));
}

static void compare_old_field(void *arg, const struct schema_mask_field *f)
{
    struct comparison *c = arg;
    if (f->edge->is_unlisted) /* the lists and the plans are compared instead */
        return;
    if (!c->is_closed && !schema_mask_also_hides(c->now, c->was, f->pointer)) {
        note_first(c, &c->unmarked, f->pointer);
    } else if (f->version == schema_mask_newest(c->was) &&
               schema_mask_matches(c->was_alone, f->pointer) &&
               !schema_mask_matches(c->now_alone, f->pointer)) {
        note_first(c, &c->dropped, f->pointer);
    }
}

/* A marked field that disappears may have been renamed or moved. That is harmless only if no new
 * field is visible. */
static const char *conclude(const struct comparison *c)
{
    struct arena *a = &c->p->arena;
    if (c->unmarked)
        return arena_printf(a, "%s would no longer be masked", c->unmarked);
    if (c->with_keys)
        return arena_printf(a, "with a replacement, the keys of %s would no longer be masked",
                            c->with_keys);
    if (c->dropped && c->added_visible)
        return arena_printf(a,
                            "the new schema lacks the masked field %s and shows the new field %s, "
                            "which may be its new name",
                            c->dropped, c->added_visible);
    return NULL;
}

static const char *compare_part(struct comparison c)
{
    struct arena *a = &c.p->arena;
    struct slice shown = SLICE_NULL, exposed = SLICE_NULL, keys = SLICE_NULL, added = SLICE_NULL;
    bool is_complete = schema_mask_fields(c.was, compare_old_field, &c) &&
                       (c.is_closed || schema_mask_find_shown(c.was, c.now, a, &shown)) &&
                       schema_mask_find_exposed(c.was, c.now, a, &exposed) &&
                       schema_mask_find_shown_keys(c.was, c.now, a, &keys) &&
                       (!c.dropped || schema_mask_find_added(c.was, c.now, a, &added));
    note_first(&c, &c.unmarked, shown);
    note_first(&c, &c.unmarked, exposed);
    note_first(&c, &c.with_keys, keys);
    note_first(&c, &c.added_visible, added);
    return is_complete ? conclude(&c) : "a schema is too complex to tell what stays masked";
}

/* ---- a change of the contract ---- */

struct mask_change {
    const struct contract *was_contract, *now_contract;
    const struct view_mask *was, *now, *was_alone, *now_alone;
};

static const char *compare_keys(struct plan *p, const struct mask_change *m)
{
    const struct contract *was = m->was_contract, *now = m->now_contract;
    if (!view_mask_hides_item(m->was, SLICE_LIT("key")) || personal_drops_key(&now->personal))
        return NULL;
    if (!view_mask_key_schema(m->now) || personal_drops_key(&was->personal))
        return "the key would no longer be masked";
    if (contract_key_schema(was) != contract_key_schema(now) ||
        was->key.framing != now->key.framing || was->key.window != now->key.window)
        return "with another format, framing or window, the masked parts of stored keys may be "
               "read as others";
    return compare_part((struct comparison){.p = p,
                                            .part = "key",
                                            .was = view_mask_key_schema(m->was),
                                            .now = view_mask_key_schema(m->now),
                                            .was_alone = view_mask_key_schema(m->was_alone),
                                            .now_alone = view_mask_key_schema(m->now_alone),
                                            .is_closed = personal_is_closed(&now->personal)});
}

/* A mark counts even if its field is also hidden as undeclared. The field may have been renamed,
 * and a node of release 0.7.0 hides only what is marked. */
static const char *compare_marks(struct plan *p, const struct view_topic *old,
                                 const struct contract *k, struct schema *schema)
{
    struct schema *old_schema;
    if (!view_topic_schema(old, &old_schema))
        return "the present schema does not compile, so it is unknown what stays masked";
    struct view_mask *was = view_mask_as_written(p->v, old, old->contract, old_schema);
    struct view_mask *mask = view_mask_as_written(p->v, old, k, schema);
    struct view_mask *was_alone = view_mask_as_written(p->v, NULL, old->contract, old_schema);
    struct view_mask *now_alone = view_mask_as_written(p->v, NULL, k, schema);
    const char *what =
        compare_part((struct comparison){.p = p,
                                         .part = "",
                                         .was = view_mask_schema(was),
                                         .now = view_mask_schema(mask),
                                         .was_alone = view_mask_schema(was_alone),
                                         .now_alone = view_mask_schema(now_alone),
                                         .is_closed = personal_is_closed(&k->personal)});
    if (!what)
        what = compare_keys(
            p, &(struct mask_change){old->contract, k, was, mask, was_alone, now_alone});
    view_mask_close(was);
    view_mask_close(was_alone);
    view_mask_close(now_alone);
    view_mask_close(mask);
    return what;
}

/* Whoever overrides the guard should know all the fields, and not only the first. */
static const char *name_added_fields(struct plan *p, const struct view_topic *old,
                                     const struct contract *k, struct schema *schema,
                                     struct slice first)
{
    enum { NAMED_MAX = 5 };
    struct name_list marks = added_fields_mark(old, k, schema, &p->arena);
    const char *names = arena_strdup(&p->arena, personal_field_name(first));
    size_t named = 1, others = 0;
    for (size_t i = k->personal.fields.n; i < marks.n; i++) {
        if (slice_eq(marks.item[i], first))
            continue;
        if (named++ < NAMED_MAX)
            names = arena_printf(&p->arena, "%s, %.*s", names, SLICE_FMT(marks.item[i]));
        else
            others++;
    }
    return others > 0 ? arena_printf(&p->arena, "%s and %zu more", names, others) : names;
}

/* Only declared fields are visible, so a schema that declares another one widens the mask. */
static const char *compare_declarations(struct plan *p, const struct view_topic *old,
                                        struct schema *schema, const struct view_mask *mask)
{
    struct slice exposed;
    struct view_mask *was = view_mask_open(p->v, old);
    bool is_known = schema_mask_find_exposed(view_mask_schema(was), view_mask_schema(mask),
                                             &p->arena, &exposed);
    view_mask_close(was);
    if (!is_known)
        return "a schema is too complex to tell what stays masked";
    if (!exposed.p)
        return NULL;
    return arena_printf(&p->arena,
                        "readers without clearance would begin to see %s: add what is personal "
                        "data to personal.fields",
                        name_added_fields(p, old, view_mask_contract(mask), schema, exposed));
}

/* A visible key shows all the fields that its schema declares. */
static const char *compare_key_fields(struct plan *p, const struct contract *was,
                                      const struct contract *now)
{
    if (personal_drops_key(&now->personal) ||
        slice_eq(was->key.schema_text, now->key.schema_text) ||
        contract_key_schema(was) != contract_key_schema(now))
        return NULL;
    struct schema *version[] = {personal_compile_key(was), personal_compile_key(now)};
    struct slice added = SLICE_NULL;
    bool is_known = true;
    if (version[0] && version[1]) {
        struct schema_mask *before = view_mask_of_versions(was, true, version, 1);
        struct schema_mask *after = view_mask_of_versions(now, true, version, 2);
        is_known = schema_mask_find_added(before, after, &p->arena, &added);
        schema_mask_free(before);
        schema_mask_free(after);
    }
    schema_unref(version[0]);
    schema_unref(version[1]);
    if (!is_known)
        return "the key's schema is too complex to tell what stays masked";
    if (!added.p)
        return NULL;
    return arena_printf(&p->arena, "readers without clearance would begin to see key%.*s",
                        SLICE_FMT(added));
}

/* Stored keys may have members that their schema did not declare. */
static const char *compare_undeclared_keys(struct plan *p, const struct view_topic *old,
                                           const struct view_mask *mask)
{
    const struct contract *was = old->contract, *now = view_mask_contract(mask);
    if (!contract_limits_key(was) || personal_drops_key(&now->personal))
        return NULL;
    if (!view_mask_key_schema(mask) || now->key.schema_text.n == 0 ||
        contract_key_schema(was) != contract_key_schema(now))
        return "without the key's present schema, undeclared members of keys would be visible";
    struct slice exposed;
    struct view_mask *before = view_mask_open(p->v, old);
    bool is_known = schema_mask_find_exposed(view_mask_key_schema(before),
                                             view_mask_key_schema(mask), &p->arena, &exposed);
    view_mask_close(before);
    if (!is_known)
        return "the key's schema is too complex to tell what stays masked";
    if (!exposed.p)
        return NULL;
    return arena_printf(&p->arena, "readers without clearance would begin to see key%.*s",
                        SLICE_FMT(exposed));
}

static const char *compare_undeclared_headers(struct plan *p, const struct contract *was,
                                              const struct contract *now)
{
    if (contract_keeps_undeclared(now) && !contract_keeps_undeclared(was))
        return "with personal.show in policy_defaults, undeclared headers would be visible";
    struct slice name = contract_find_shown_header(was, now);
    if (!name.p)
        return NULL;
    return arena_printf(&p->arena,
                        "readers without clearance would begin to see header:%.*s: if it is "
                        "personal data, add it to personal.fields",
                        SLICE_FMT(name));
}

static const char *compare_masks(struct plan *p, const struct view_topic *old,
                                 const struct contract *k, struct schema *schema,
                                 const struct view_mask *mask)
{
    const char *what = compare_marks(p, old, k, schema);
    if (!what)
        what = compare_declarations(p, old, schema, mask);
    if (!what)
        what = compare_key_fields(p, old->contract, k);
    if (!what)
        what = compare_undeclared_keys(p, old, mask);
    if (!what)
        what = compare_undeclared_headers(p, old->contract, k);
    return what;
}

static const char *compare_encodings(const struct contract *was, const struct contract *now)
{
    if (was->value.format == SCHEMA_PROTOBUF && !slice_eq(was->type, now->type))
        return "with another type, stored records may be read as another message, and their "
               "masked fields as others";
    /* Avro has no field names, so shifted bytes can be read as other fields. */
    return was->value.format == SCHEMA_AVRO && was->value.framing != now->value.framing
               ? "with another framing, the masked fields of stored records may be read as others"
               : NULL;
}

static const char *revealed_by_change(struct plan *p, const struct view_topic *old,
                                      const struct contract *k, struct schema *schema,
                                      const struct view_mask *mask)
{
    if (!contract_masks(k))
        return "its records would no longer be masked";
    struct personal_widening wider = personal_find_widening(&old->contract->personal, &k->personal);
    if (wider.how == WIDENS_TO_OPEN)
        return "without personal.show, every declared field and header that is not marked would "
               "be visible";
    if (wider.how)
        return arena_printf(&p->arena,
                            wider.how == WIDENS_TO_VISIBLE
                                ? "%.*s would no longer be masked"
                                : "%.*s would get a new pseudonym, by which records can be linked",
                            SLICE_FMT(wider.item));
    const char *what = compare_encodings(old->contract, k);
    if (what)
        return what;
    if (mask)
        return compare_masks(p, old, k, schema, mask);
    return p->out->violations.n ? NULL : "the new schema cannot be compared with the present one";
}

/* Its producers go on sending the same data to a topic that is deleted and created again. */
static const char *revealed_by_creation(struct plan *p, struct slice name,
                                        const struct view_mask *mask)
{
    struct slice summary = p->v->access ? deleted_mask_of(p, name) : SLICE_NULL;
    if (!summary.p)
        return NULL;
    struct slice field = mask_summary_revealed(summary, mask, false);
    return field.p ? arena_printf(&p->arena,
                                  "%.*s was masked when %.*s was deleted, and would be visible in "
                                  "the new topic",
                                  SLICE_FMT(field), SLICE_FMT(name))
                   : NULL;
}

static void guard_topic(struct plan *p, int index, struct slice topic, const char *pointer,
                        const char *what)
{
    if (!plan_guard(p, index, GUARD_REVEALS_DATA, pointer, "%s", what))
        return;
    plan_impact(p, IMPACT_PERSONAL_REVEALS, DOCUMENT_TOPIC, topic, -1, "%s", what);
    clearance_ask(
        p, DOCUMENT_TOPIC, topic,
        arena_printf(&p->arena, "reveal personal data of %.*s: %s", SLICE_FMT(topic), what));
}

void reveals_check_contract(struct plan *p, int index, const struct contract *k,
                            struct schema *schema, const struct view_topic *old,
                            const struct view_mask *mask)
{
    const char *what = NULL;
    if (old && contract_masks(old->contract)) {
        what = revealed_by_change(p, old, k, schema, mask);
    } else if (!old && deleted_mask_of(p, k->name).p) {
        struct view_mask *marks =
            mask && contract_masks(k) ? view_mask_as_written(p->v, NULL, k, schema) : NULL;
        what = revealed_by_creation(p, k->name, marks);
        view_mask_close(marks);
    }
    if (what)
        guard_topic(p, index, k->name, "/personal", what);
}

bool personal_allows_creation(struct plan *p, struct slice name)
{
    const char *what = revealed_by_creation(p, name, NULL);
    if (what)
        outcome_set(p->out, ERR_DENIED, plan_code_name(GUARD_REVEALS_DATA),
                    "%s: create it by applying a contract", what);
    return what == NULL;
}

/* ---- other changes ---- */

static int64_t removal_ms(struct plan *p, const struct view_topic *t)
{
    return t->kept_until_ms ? t->kept_until_ms : p->r->now_ms + soft_delete_time(p, t->name);
}

static const struct view_topic *survivor_among(struct plan *p, const struct view_topic *t,
                                               size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        const struct view_topic *d = view_topic_at(p->v, i);
        if (!d->kept_until_ms && !slice_starts(d->name, t->name))
            break;
        if (view_is_derived(d) && slice_eq(d->parent.topic, t->name) &&
            removal_ms(p, d) > removal_ms(p, t))
            return d;
    }
    return NULL;
}

void personal_check_delete(struct plan *p, int index, const struct view_topic *t)
{
    if (!contract_masks(t->contract))
        return;
    const struct view_topic *d =
        survivor_among(p, t, view_topic_find(p->v, t->name), p->v->topics_n);
    if (!d)
        d = survivor_among(p, t, p->v->topics_n, p->v->topics_all_n);
    if (d)
        guard_topic(p, index, t->name, "",
                    arena_printf(&p->arena,
                                 "%.*s could be undeleted after the contract that masks it is "
                                 "gone: delete it permanently first",
                                 SLICE_FMT(view_topic_name(d))));
}

void personal_check_access_off(struct plan *p)
{
    size_t n = 0;
    for (size_t i = 0; i < p->v->topics_all_n; i++)
        n += contract_masks(view_topic_at(p->v, i)->contract);
    if (n > 0)
        plan_guard(p, -1, GUARD_REVEALS_DATA, "",
                   "without access control, every reader would see the personal data that %zu "
                   "topic%s (writ personal list)",
                   n, n == 1 ? " masks" : "s mask");
}
