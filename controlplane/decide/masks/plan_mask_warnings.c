/* Warns of marks that hide more than they seem to. */
#include "decide/masks/plan_personal.h"

#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"

enum { WARNINGS_MAX = 5 }; /* of each code */

struct field_warnings {
    struct plan *p;
    struct slice topic;
    const struct view_mask *mask;
    size_t withholding_n, unions_n;
    bool is_closed;
};

/* A union is replaced whole, so its other records arrive as null or as its first branch. */
static void warn_of_tagged_branch(struct field_warnings *w, const struct schema_mask_field *f)
{
    const struct outline *t = f->edge->type;
    const struct outline *tagged = NULL, *untagged = NULL;
    if (!t || t->kind != OUTLINE_UNION || f->version != view_mask_newest(w->mask))
        return;
    for (uint32_t i = 0; i < t->n; i++) {
        const struct outline *branch = t->member[i].type;
        if (branch->kind != OUTLINE_RECORD)
            continue;
        if (branch->is_tagged)
            tagged = branch;
        else
            untagged = branch;
    }
    if (tagged && untagged && plan_lists(w->p, WARNING_PERSONAL_UNION, w->topic, &w->unions_n, 1))
        plan_impact(w->p, WARNING_PERSONAL_UNION, DOCUMENT_TOPIC, w->topic, -1,
                    "the tag on the record %.*s hides the whole union at %.*s, so %.*s is replaced "
                    "too: tag the record's fields instead",
                    SLICE_FMT(tagged->name), SLICE_FMT(personal_field_name(f->pointer)),
                    SLICE_FMT(untagged->name));
}

static void warn_of_field(void *arg, const struct schema_mask_field *f)
{
    struct field_warnings *w = arg;
    struct slice name = personal_field_name(f->pointer);
    if (f->edge->is_unlisted || (w->is_closed && f->edge->kind.p))
        return;
    if (f->is_compared &&
        plan_lists(w->p, WARNING_PERSONAL_WITHHOLDS, w->topic, &w->withholding_n, WARNINGS_MAX))
        plan_impact(
            w->p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, w->topic, -1,
            "valid records may be withheld if hiding %.*s violates uniqueItems, contains, anyOf, "
            "oneOf, not, if, enum, const or a tuple's types around it: mark what has that "
            "keyword, or remove the keyword",
            SLICE_FMT(name));
    warn_of_tagged_branch(w, f);
}

/* In the newest version, it is a violation. */
static void warn_of_older_version(void *arg, const struct schema_mask_field *f)
{
    struct field_warnings *w = arg;
    struct slice name = personal_field_name(f->pointer);
    if (f->version != view_mask_newest(w->mask) && !f->edge->kind.p &&
        plan_lists(w->p, WARNING_PERSONAL_WITHHOLDS, w->topic, &w->withholding_n, WARNINGS_MAX))
        plan_impact(w->p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, w->topic, -1,
                    "records that only an older version accepts are withheld, because it allows no "
                    "neutral value for %.*s: give one in personal.replace",
                    SLICE_FMT(name));
}

static bool stores_invalid_records(const struct contract *k)
{
    return !k || (k->mode != MODE_ENFORCE && k->mode != MODE_QUARANTINE);
}

static void warn_of_invalid_records(struct plan *p, const struct contract *k,
                                    const struct view_topic *old)
{
    bool masked = old && contract_masks(old->contract);
    if (k->value.format != SCHEMA_BYTES &&
        (stores_invalid_records(k) || (old && !masked && stores_invalid_records(old->contract))))
        plan_impact(p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, k->name, -1,
                    "records that are stored without enforcement and violate the schema are "
                    "withheld from readers without clearance: find them with writ plan --sample");
}

void personal_warn(struct plan *p, const struct contract *k, const struct view_topic *old,
                   const struct view_mask *mask)
{
    struct field_warnings w = {
        .p = p, .topic = k->name, .mask = mask, .is_closed = personal_is_closed(&k->personal)};
    if (!contract_masks(k))
        return;
    schema_mask_impossible_fields(view_mask_schema(mask), warn_of_older_version, &w);
    (void)schema_mask_fields(view_mask_schema(mask), warn_of_field, &w);
    warn_of_invalid_records(p, k, old);
}
