/* Checks a contract's marks against its schemas. */
#include "decide/masks/plan_personal.h"

#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "decide/decisions.h"
#include "decide/masks/decide_pseudonyms.h"
#include "policy/parse.h"

struct marks_check {
    struct plan *p;
    int index;
    const struct personal *personal;
    const struct schema_mask *mask;
    size_t newest, impossible_n;
};

/* A replacement for a part of a hidden field must be a required part of that field's. */
static void check_inner_replacements(struct marks_check *c, const struct schema_mask_field *f)
{
    char at[POINTER_MAX];
    if (f->version != c->newest || f->edge->uses_inner)
        return;
    for (size_t i = 0; i < c->personal->replace_pointers.n; i++) {
        struct slice inner = c->personal->replace_pointers.item[i];
        if (inner.n <= f->pointer.n || inner.p[f->pointer.n] != '/' ||
            !slice_eq(slice_of(inner.p, f->pointer.n), f->pointer) ||
            !schema_mask_covers(c->mask, f->pointer))
            continue;
        pointer_child(at, "/personal/replace", inner);
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "%.*s is replaced whole, and the value for %.*s is invalid or is not a "
                       "required part of that: give a value for the whole",
                       SLICE_FMT(personal_field_name(f->pointer)), SLICE_FMT(inner));
    }
}

static void check_replacement(void *arg, const struct schema_mask_field *f)
{
    enum { REPORTED_MAX = 10 };
    struct marks_check *c = arg;
    struct slice name = personal_field_name(f->pointer);
    check_inner_replacements(c, f);
    if (c->personal->mode != PERSONAL_MASK || f->version != c->newest)
        return;
    if ((f->replacement != MASK_IMPOSSIBLE || f->edge->kind.p) && !f->rejects_given)
        return;
    if (c->impossible_n++ >= REPORTED_MAX) {
        c->p->out->violations.omitted++;
        return;
    }
    plan_violation(c->p, c->index, VIOLATION_PERSONAL_NO_MASK, "/personal/replace",
                   f->rejects_given
                       ? "the replacement for %.*s is not valid under the schema"
                       : "no value that the schema accepts was found for %.*s: give one in "
                         "personal.replace, for that field or for the part that needs it",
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
    if (is_listed)
        shown_check_contract(p, index, k, mask);
}

void personal_check_contract(struct plan *p, int index, const struct contract *k,
                             const struct schema *schema, const struct view_topic *old)
{
    bool masked = old && contract_masks(old->contract);
    struct schema *shared = (struct schema *)(uintptr_t)schema; /* only its references change */
    struct view_mask *mask = NULL;
    /* writ check has no cluster, and cannot know. */
    if (view_would_not_mask(p->v, k) && !masked && !p->c->is_offline)
        plan_violation(p, index, VIOLATION_PERSONAL_NEEDS_ACCESS, "/personal/mode",
                       "masks need access control, which is off: run writ access on first, or use "
                       "mode: label");
    /* A missing schema or a changed format is a violation already. */
    if (contract_has_personal_data(k) && (schema || k->value.format == SCHEMA_BYTES) &&
        (!old || !old->contract || old->contract->value.format == k->value.format)) {
        mask = view_mask_proposed(p->v, old, k, shared);
        check_marks(p, index, k, mask);
        personal_warn(p, k, old, mask);
        holes_check_contract(p, index, shared, old, mask);
    }
    reveals_check_contract(p, index, k, shared, old, mask);
    pseudonyms_provide_secret(p, k);
    subject_check_contract(p, index, k, mask ? shared : NULL, old);
    view_mask_close(mask);
}
