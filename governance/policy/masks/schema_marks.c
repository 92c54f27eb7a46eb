#include "policy/masks/schema_marks.h"

#include "policy/masks/personal.h"
#include "policy/masks/undeclared.h"

struct pointer_list {
    struct slice *pointer, *value;
    size_t n;
};

/* The items of a list of `personal` that lie in one part. `values` is parallel to it, or NULL. */
static struct pointer_list pointers_in(enum personal_place place, const struct name_list *items,
                                       const struct slice *values, struct arena *a)
{
    struct pointer_list l = {arena_zalloc(a, items->n + 1, sizeof *l.pointer),
                             arena_zalloc(a, items->n + 1, sizeof *l.value), 0};
    for (size_t i = 0; i < items->n; i++)
        if (personal_item_parse(items->item[i], &l.pointer[l.n]) == place)
            l.value[l.n++] = values ? values[i] : SLICE_NULL;
    return l;
}

/* The key is listed as a whole, so one whose schema declares no members stays as it is. Otherwise
 * all keys would become equal. */
static struct schema_marks marks_of_declared_key(const struct contract *c)
{
    static const struct slice whole = {(const uint8_t *)"", 0};
    return (struct schema_marks){.is_framed = c->key.framing != FRAMING_NONE,
                                 .is_closed = true,
                                 .shown = &whole,
                                 .shown_n = 1,
                                 .needs_declaration = true};
}

struct schema_marks personal_schema_marks(const struct contract *c, bool is_key, struct arena *a)
{
    const struct personal *p = &c->personal;
    enum personal_place place = is_key ? PERSONAL_IN_KEY : PERSONAL_IN_VALUE;
    struct pointer_list marked = pointers_in(place, &p->fields, NULL, a);
    struct pointer_list shown = pointers_in(place, &p->show, NULL, a);
    struct pointer_list replaced =
        pointers_in(place, &p->replace_pointers, p->replace_values.item, a);
    struct pointer_list ids = pointers_in(place, &p->pseudonym_places, p->pseudonym_kinds.item, a);
    if (is_key && contract_limits_key(c) && !personal_masks_key(p))
        return marks_of_declared_key(c);
    return (struct schema_marks){
        .pointer = marked.pointer,
        .pointers_n = marked.n,
        .tag = p->tags.item,
        .tags_n = is_key && c->key.schema_text.n == 0 ? 0 : p->tags.n,
        .replace_pointer = replaced.pointer,
        .replace_json = replaced.value,
        .replacements_n = replaced.n,
        .type = is_key ? SLICE_NULL : c->type,
        .is_framed = (is_key ? c->key.framing : c->value.framing) != FRAMING_NONE,
        .is_closed = personal_is_closed(p),
        .needs_declaration =
            is_key ? contract_limits_key(c) : contract_masks(c) && c->value.format != SCHEMA_BYTES,
        .shown = shown.pointer,
        .shown_n = shown.n,
        .pseudonym_pointer = ids.pointer,
        .pseudonym_kind = ids.value,
        .pseudonyms_n = ids.n,
        .lists_types = !is_key && c->value.subjects == SUBJECTS_RECORD,
        .is_text = is_key && c->key.format == KEY_STRING};
}

struct slice personal_find_undeclared(const struct contract *c, struct schema *schema,
                                      struct arena *a)
{
    struct slice pointer;
    struct schema_marks marks = personal_schema_marks(c, false, a);
    struct schema_mask *limited = schema_mask_new(&schema, 1, &marks);
    marks.needs_declaration = false;
    struct schema_mask *as_written = schema_mask_new(&schema, 1, &marks);
    bool is_known = schema_mask_find_exposed(limited, as_written, a, &pointer);
    schema_mask_free(as_written);
    schema_mask_free(limited);
    return is_known ? pointer : SLICE_LIT("");
}
