/* Checks `personal.show` and `personal.pseudonyms` against the schemas of a contract. */
#include "decide/masks/plan_personal.h"

#include "base/field_path.h"
#include "catalogue/masks/view_mask.h"
#include "policy/masks/personal.h"
#include "policy/parse.h"

struct shown_check {
    struct plan *p;
    int index;
    const struct contract *k;
    const struct view_mask *mask;
    const char *compared; /* the first hidden field that a keyword relates to others */
};

/* Returns false for an item outside the value and the key. */
static bool follow_item(const struct shown_check *c, struct slice item, struct slice kind,
                        unsigned *found)
{
    struct slice pointer;
    enum personal_place place = personal_item_parse(item, &pointer);
    const struct schema_mask *mask = place == PERSONAL_IN_VALUE ? view_mask_schema(c->mask)
                                     : place == PERSONAL_IN_KEY ? view_mask_key_schema(c->mask)
                                                                : NULL;
    if (mask)
        *found =
            schema_mask_follow_listed(mask, pointer.n || kind.p ? pointer : SLICE_LIT("/**"), kind);
    return mask != NULL;
}

static void report_unknown(const struct shown_check *c, const char *at, struct slice item,
                           unsigned found)
{
    bool is_key = slice_starts(item, SLICE_LIT("key/"));
    if (is_key ? c->k->key.schema_text.n == 0 : c->k->value.format == SCHEMA_BYTES)
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "without a schema, there is no field %.*s: write %s for all of it",
                       SLICE_FMT(item), is_key ? "key" : "value");
    else if (found == LISTED_IN_OPAQUE)
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "%.*s is inside a Struct or an Any, which a mask cannot enter: hide all of "
                       "that field, or show all of it with /**",
                       SLICE_FMT(item));
    else
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "no version of the schema has the field %.*s: names must match exactly, and "
                       "* stands for the items of an array",
                       SLICE_FMT(item));
}

/* Names the first map on the item's way whose keys are not listed. */
static void report_map(const struct shown_check *c, const char *at, struct slice item)
{
    struct slice rest, keys = item;
    unsigned found = 0;
    (void)personal_item_parse(item, &rest);
    while (rest.n > 0 && !(found & LISTED_IN_MAP)) {
        rest = slice_from(rest, field_path_step(rest).n);
        keys = slice_of(item.p, item.n - rest.n);
        (void)follow_item(c, keys, SLICE_NULL, &found);
    }
    plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                   "%.*s would show the keys of a map: if they are not personal data, add %.*s to "
                   "personal.show; otherwise name single entries, or use an array",
                   SLICE_FMT(item), SLICE_FMT(keys));
}

static void check_shown_item(const struct shown_check *c, struct slice item, const char *at)
{
    unsigned found = 0;
    if (!follow_item(c, item, SLICE_NULL, &found))
        return;
    if (found == 0 || found == LISTED_IN_OPAQUE)
        report_unknown(c, at, item, found);
    else if (found & LISTED_IN_MAP)
        report_map(c, at, item);
    else if (found == LISTED_CONTAINER)
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "%.*s is an object, an array or a map, and a pointer shows only scalars: "
                       "list its fields, or %.*s/* for its items, or %.*s/** for everything in it",
                       SLICE_FMT(item), SLICE_FMT(item), SLICE_FMT(item));
}

static void check_pseudonym(const struct shown_check *c, struct slice item, struct slice kind)
{
    char at[POINTER_MAX];
    unsigned found = 0;
    pointer_child(at, "/personal/pseudonyms", item);
    if (!follow_item(c, item, kind, &found))
        return;
    if (found == 0 || found == LISTED_IN_OPAQUE)
        report_unknown(c, at, item, found);
    else if (found & LISTED_IN_MAP)
        report_map(c, at, item);
    else if (found & LISTED_TOO_NARROW)
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_NO_MASK, at,
                       "%.*s cannot hold a pseudonym: it must be a single field that accepts %s",
                       SLICE_FMT(item),
                       subject_kind_ignores_case(kind)
                           ? "any email address of 44 characters"
                           : "any 32 hexadecimal digits, any UUID or any 63-bit integer");
    else if (!(found & LISTED_SHOWN))
        plan_violation(c->p, c->index, VIOLATION_PERSONAL_UNKNOWN, at,
                       "%.*s gets no pseudonym, because it lies within a marked field, or within "
                       "one that has a pseudonym and personal.show is absent, or only older "
                       "versions have it and cannot hold one",
                       SLICE_FMT(item));
}

static void find_compared(void *arg, const struct schema_mask_field *f)
{
    struct shown_check *c = arg;
    if (!c->compared && f->is_compared && (f->edge->is_unlisted || f->edge->kind.p))
        c->compared = arena_strdup(&c->p->arena, f->pointer);
}

/* Marked fields have warnings of their own. Unlisted ones are too many for one each. */
static void warn_of_withholding(struct shown_check *c, const struct schema_mask *mask,
                                const char *part)
{
    c->compared = NULL;
    if (mask && personal_is_closed(&c->k->personal))
        (void)schema_mask_fields(mask, find_compared, c);
    if (c->compared)
        plan_impact(c->p, WARNING_PERSONAL_WITHHOLDS, DOCUMENT_TOPIC, c->k->name, -1,
                    "valid records are withheld if no replacement for hidden fields such as %s%s "
                    "satisfies uniqueItems, contains, anyOf, oneOf, not, if, enum or const around "
                    "them: check real records with writ plan --sample",
                    part, *part || *c->compared ? c->compared : "value");
}

void shown_check_contract(struct plan *p, int index, const struct contract *k,
                          const struct view_mask *mask)
{
    const struct personal *lists = &k->personal;
    struct shown_check c = {.p = p, .index = index, .k = k, .mask = mask};
    char at[POINTER_MAX];
    for (size_t i = 0; i < lists->show.n; i++) {
        pointer_item(at, "/personal/show", (uint32_t)i);
        check_shown_item(&c, lists->show.item[i], at);
    }
    for (size_t i = 0; i < lists->pseudonym_places.n; i++)
        check_pseudonym(&c, lists->pseudonym_places.item[i], lists->pseudonym_kinds.item[i]);
    warn_of_withholding(&c, view_mask_schema(mask), "");
    if (!personal_drops_key(lists))
        warn_of_withholding(&c, view_mask_key_schema(mask), "key");
    if (personal_drops_key(lists) && (k->key.required || k->retention.cleanup != CLEANUP_DELETE))
        plan_impact(p, WARNING_PERSONAL_KEYLESS, DOCUMENT_TOPIC, k->name, -1,
                    "readers without clearance get no keys, so they cannot build a table or apply "
                    "tombstones: give the key a pseudonym, or add key to personal.show");
}
