/* Checks a contract's marks against its schemas, and guards the changes that would show readers
 * what is masked now. */
#include "decide/masks/plan_personal.h"

#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "decide/plan_caller.h"
#include "decide/soft_delete.h"
#include "policy/parse.h"

/* ---- the marks of one contract ---- */

struct marks_check {
    struct plan *p;
    int index;
    const struct personal *personal;
    const struct schema_mask *mask;
    size_t newest, impossible_n;
};

/* A replacement for a part of a hidden field would never be used. */
static void check_inner_replacements(struct marks_check *c, const struct schema_mask_field *f)
{
    char at[POINTER_MAX];
    if (f->version != c->newest)
        return;
    for (size_t i = 0; i < c->personal->replace_pointers.n; i++) {
        struct slice inner = c->personal->replace_pointers.item[i];
        if (inner.n <= f->pointer.n || inner.p[f->pointer.n] != '/' ||
            !slice_eq(slice_of(inner.p, f->pointer.n), f->pointer) ||
            !schema_mask_covers(c->mask, f->pointer))
            continue;
        pointer_child(at, "/personal/replace", inner);
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "%.*s is replaced whole, so give a value for it, not for %.*s",
                       SLICE_FMT(personal_field_name(f->pointer)), SLICE_FMT(inner));
    }
}

static void check_replacement(void *arg, const struct schema_mask_field *f)
{
    enum { REPORTED_MAX = 10 };
    struct marks_check *c = arg;
    struct slice name = personal_field_name(f->pointer);
    check_inner_replacements(c, f);
    if (c->personal->mode != PERSONAL_MASK || f->version != c->newest ||
        (f->replacement != MASK_IMPOSSIBLE && !f->rejects_given))
        return;
    if (c->impossible_n++ >= REPORTED_MAX) {
        c->p->out->violations.omitted++;
        return;
    }
    plan_violation(c->p, c->index, VIOLATION_PERSONAL_NO_MASK, "/personal/replace",
                   f->rejects_given
                       ? "the replacement for %.*s is not valid under the schema"
                       : "the schema allows neither absence, null, a default nor zero for %.*s: "
                         "give a valid value in personal.replace",
                   SLICE_FMT(name));
}

static void check_pointers(struct plan *p, int index, const struct contract *k,
                           const struct schema_mask *mask)
{
    const struct personal *marks = &k->personal;
    struct slice pointer;
    char at[POINTER_MAX];
    for (size_t i = 0; i < marks->fields.n; i++) {
        if (personal_item_parse(marks->fields.item[i], &pointer) != PERSONAL_IN_VALUE ||
            pointer.n == 0 || schema_mask_matches(mask, pointer))
            continue;
        pointer_item(at, "/personal/fields", (uint32_t)i);
        plan_violation(p, index, VIOLATION_PERSONAL_UNKNOWN, at,
                       k->value.format == SCHEMA_BYTES
                           ? "format bytes has no field %.*s: mark the whole value with \"value\""
                           : "no version of the schema has the field %.*s",
                       SLICE_FMT(pointer));
    }
    for (size_t i = 0; i < marks->replace_pointers.n; i++) {
        (void)personal_item_parse(marks->replace_pointers.item[i], &pointer);
        pointer_child(at, "/personal/replace", marks->replace_pointers.item[i]);
        if (!schema_mask_hides(mask, pointer))
            plan_violation(p, index, VIOLATION_PERSONAL_UNKNOWN, at, "%.*s is not a marked field",
                           SLICE_FMT(marks->replace_pointers.item[i]));
    }
}

static void check_marks(struct plan *p, int index, const struct contract *k,
                        const struct view_mask *mask)
{
    struct marks_check c = {p, index, &k->personal, view_mask_schema(mask),
                            .newest = view_mask_newest(mask)};
    check_pointers(p, index, k, view_mask_schema(mask));
    bool is_listed = schema_mask_fields(view_mask_schema(mask), check_replacement, &c);
    if (!is_listed && contract_masks(k))
        plan_violation(p, index, VIOLATION_PERSONAL_NO_MASK, "/value/schema",
                       "a version of the schema is too complex to be masked");
}

/* ---- what a change of the contract reveals ---- */

struct comparison {
    struct plan *p;
    const struct schema_mask *was, *now;
    const struct schema_mask *was_alone, *now_alone; /* without earlier versions */
    size_t was_newest, now_newest;
    const char *unmarked, *dropped, *with_keys; /* the first of each */
    size_t dropped_n, added_n;
};

static void note_first(struct comparison *c, const char **first, struct slice pointer)
{
    if (!*first)
        *first = arena_strdup(&c->p->arena, personal_field_name(pointer));
}

static void compare_old_field(void *arg, const struct schema_mask_field *f)
{
    struct comparison *c = arg;
    if (!schema_mask_also_hides(c->now, c->was, f->pointer)) {
        note_first(c, &c->unmarked, f->pointer);
    } else if (f->version == c->was_newest && schema_mask_matches(c->was_alone, f->pointer) &&
               !schema_mask_matches(c->now_alone, f->pointer)) {
        note_first(c, &c->dropped, f->pointer);
        c->dropped_n++;
    }
}

static void compare_new_field(void *arg, const struct schema_mask_field *f)
{
    struct comparison *c = arg;
    c->added_n += f->version == c->now_newest && schema_mask_matches(c->now_alone, f->pointer) &&
                  !schema_mask_matches(c->was_alone, f->pointer);
}

/* A marked field that disappears may have been renamed or moved. That is harmless if as many new
 * fields are marked. */
static const char *conclude(const struct comparison *c)
{
    struct arena *a = &c->p->arena;
    if (c->unmarked)
        return arena_printf(a, "%s would no longer be masked", c->unmarked);
    if (c->with_keys)
        return arena_printf(a, "with a replacement, the keys of %s would no longer be masked",
                            c->with_keys);
    if (c->dropped_n > c->added_n)
        return arena_printf(a,
                            "the new schema lacks the masked field %s: if it was renamed or "
                            "moved, mark it in its new place",
                            c->dropped);
    return NULL;
}

static const char *compare_values(struct plan *p, const struct view_topic *old,
                                  const struct view_mask *now, const struct view_mask *alone)
{
    struct schema *schema;
    if (!view_topic_schema(old, &schema))
        return "the present schema does not compile, so it is unknown what stays masked";
    struct view_mask *was = view_mask_open(p->v, old);
    struct view_mask *was_alone = view_mask_proposed(p->v, NULL, old->contract, schema);
    struct comparison c = {.p = p,
                           .was = view_mask_schema(was),
                           .now = view_mask_schema(now),
                           .was_alone = view_mask_schema(was_alone),
                           .now_alone = view_mask_schema(alone),
                           .was_newest = view_mask_newest(was),
                           .now_newest = view_mask_newest(now)};
    struct slice shown = SLICE_NULL, keys = SLICE_NULL;
    bool is_complete = schema_mask_fields(c.was, compare_old_field, &c) &&
                       schema_mask_fields(c.now, compare_new_field, &c) &&
                       schema_mask_find_shown(c.was, c.now, &p->arena, &shown) &&
                       schema_mask_find_shown_keys(c.was, c.now, &p->arena, &keys);
    if (shown.p)
        note_first(&c, &c.unmarked, shown);
    if (keys.p)
        note_first(&c, &c.with_keys, keys);
    view_mask_close(was);
    view_mask_close(was_alone);
    return is_complete ? conclude(&c) : "a schema is too complex to tell what stays masked";
}

static const char *compare_other_marks(struct plan *p, const struct contract *was,
                                       const struct contract *now)
{
    for (size_t i = 0; i < was->personal.fields.n; i++) {
        struct slice item = was->personal.fields.item[i], name;
        enum personal_place place = personal_item_parse(item, &name);
        if ((place == PERSONAL_IN_HEADER && !personal_marks_header(&now->personal, name)) ||
            (place == PERSONAL_IN_ATTACHMENTS && !personal_marks_attachments(&now->personal)))
            return arena_printf(&p->arena, "%.*s would no longer be masked", SLICE_FMT(item));
    }
    if (was->value.format == SCHEMA_PROTOBUF && !slice_eq(was->type, now->type))
        return "with another type, stored records may be read as another message, and their "
               "masked fields as others";
    /* Avro has no field names, so shifted bytes can be read as other fields. */
    return was->value.format == SCHEMA_AVRO && was->value.framing != now->value.framing
               ? "with another framing, the masked fields of stored records may be read as others"
               : NULL;
}

/* `mask` is that of the new contract, or NULL if it has none. Returns NULL if nothing is revealed.
 */
static const char *revealed_by(struct plan *p, const struct view_topic *old,
                               const struct contract *k, struct schema *schema,
                               const struct view_mask *mask)
{
    if (!contract_masks(k))
        return "its records would no longer be masked";
    const char *what = compare_other_marks(p, old->contract, k);
    if (what || !mask)
        return what;
    struct view_mask *alone = view_mask_proposed(p->v, NULL, k, schema);
    what = compare_values(p, old, mask, alone);
    view_mask_close(alone);
    return what;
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

void personal_check_contract(struct plan *p, int index, const struct contract *k,
                             const struct schema *schema, const struct view_topic *old)
{
    bool masked = old && contract_masks(old->contract);
    struct schema *shared = (struct schema *)(uintptr_t)schema; /* only its references change */
    struct view_mask *mask = NULL;
    /* writ check has no cluster, and cannot know. */
    if (view_would_not_mask(p->v, k) && !masked && !p->c->without_history)
        plan_violation(p, index, VIOLATION_PERSONAL_NEEDS_ACCESS, "/personal/mode",
                       "masks need access control, which is off: run writ access on first, or use "
                       "mode: label");
    /* A missing schema or a changed format is a violation already. */
    if (contract_has_personal_data(k) && (schema || k->value.format == SCHEMA_BYTES) &&
        (!old || !old->contract || old->contract->value.format == k->value.format)) {
        mask = view_mask_proposed(p->v, old, k, shared);
        check_marks(p, index, k, mask);
        personal_warn(p, k, shared, old, mask);
    }
    const char *what = masked ? revealed_by(p, old, k, shared, mask) : NULL;
    if (what)
        guard_topic(p, index, k->name, "/personal", what);
    subject_check_contract(p, index, k, mask ? shared : NULL, old);
    view_mask_close(mask);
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
