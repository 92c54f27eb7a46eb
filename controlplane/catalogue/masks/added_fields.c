#include "catalogue/masks/added_fields.h"

#include "base/check.h"
#include "catalogue/masks/view_mask.h"
#include "policy/masks/personal.h"
#include "policy/masks/schema_marks.h"

/* `version` has the present schema and the new one. SLICE_NULL: there is none, or it is unknown. */
static struct slice find_exposed(const struct schema_mask *was, const struct contract *k,
                                 struct schema *const version[2], struct arena *a)
{
    struct slice pointer;
    struct schema_mask *now = view_mask_of_versions(k, false, version, 2);
    bool is_known = schema_mask_find_exposed(was, now, a, &pointer);
    schema_mask_free(now);
    return is_known ? pointer : SLICE_NULL;
}

/* The present contract's mask, and the same without hiding what is not declared. */
struct present_masks {
    struct schema_mask *applied, *as_written;
};

/* A pointer applies to all types of a union, so one that is visible now could hide a field that
 * readers use. One that is marked now has lost its tag, which somebody must review. */
static bool is_added(struct present_masks was, struct slice pointer)
{
    return !schema_mask_matches(was.applied, pointer) ||
           (schema_mask_covers(was.applied, pointer) &&
            !schema_mask_hides(was.as_written, pointer));
}

static bool can_append(const struct name_list *fields, struct slice pointer)
{
    if (pointer.n == 0 || pointer.n > PERSONAL_ITEM_MAX_BYTES || fields->n == PERSONAL_FIELDS_MAX)
        return false;
    for (size_t i = 0; i < fields->n; i++)
        if (slice_eq(fields->item[i], pointer))
            return false;
    return true;
}

struct name_list added_fields_mark(const struct view_topic *old, const struct contract *k,
                                   struct schema *schema, struct arena *a)
{
    ASSERT(contract_masks(old->contract) && k->personal.fields.n <= PERSONAL_FIELDS_MAX);
    struct schema *version[2] = {NULL, schema};
    if (!schema || !view_topic_schema(old, &version[0]) || !version[0] ||
        k->value.format != old->contract->value.format)
        return k->personal.fields;
    struct contract marked = *k;
    struct name_list *fields = &marked.personal.fields;
    fields->item = arena_zalloc(a, PERSONAL_FIELDS_MAX, sizeof *fields->item);
    for (size_t i = 0; i < fields->n; i++)
        fields->item[i] = k->personal.fields.item[i];
    struct schema_marks marks = personal_schema_marks(old->contract, false, a);
    struct present_masks was = {.applied = schema_mask_new(version, 1, &marks)};
    marks.needs_declaration = false;
    was.as_written = schema_mask_new(version, 1, &marks);
    struct slice pointer = find_exposed(was.applied, &marked, version, a);
    while (can_append(fields, pointer) && is_added(was, pointer)) {
        fields->item[fields->n++] = pointer;
        pointer = find_exposed(was.applied, &marked, version, a);
    }
    schema_mask_free(was.applied);
    schema_mask_free(was.as_written);
    return *fields;
}
