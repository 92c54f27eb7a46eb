#include "policy/masks/shown.h"

#include "base/field_path.h"
#include "policy/masks/personal.h"

/* An empty pointer is the whole key or value. */
static bool pointer_includes(struct slice wide, struct slice pointer)
{
    if (wide.n == 0)
        return true;
    while (wide.n > 0 && !slice_eq_str(wide, "/**")) {
        struct slice a = field_path_step(wide), b = field_path_step(pointer);
        if (!slice_eq(a, b) && !(slice_eq_str(a, "/*") && b.n > 0 && !slice_eq_str(pointer, "/**")))
            return false;
        wide = slice_from(wide, a.n);
        pointer = slice_from(pointer, b.n);
    }
    return wide.n > 0 || pointer.n == 0;
}

bool personal_item_includes(struct slice wide, struct slice item)
{
    struct slice pointer, wide_pointer;
    enum personal_place place = personal_item_parse(item, &pointer);
    if (place != PERSONAL_IN_VALUE && place != PERSONAL_IN_KEY)
        return slice_eq(wide, item);
    return personal_item_parse(wide, &wide_pointer) == place &&
           pointer_includes(wide_pointer, pointer);
}

bool personal_lists(const struct personal *p, struct slice item)
{
    for (size_t i = 0; i < p->show.n; i++)
        if (personal_item_includes(p->show.item[i], item))
            return true;
    return false;
}

struct slice personal_pseudonym_kind(const struct personal *p, struct slice item)
{
    for (size_t i = 0; i < p->pseudonym_places.n; i++)
        if (slice_eq(p->pseudonym_places.item[i], item))
            return p->pseudonym_kinds.item[i];
    return SLICE_NULL;
}

/* Returns the length of the list if it lacks the header. */
static size_t find_header_item(const struct name_list *list, struct slice name)
{
    const struct slice prefix = SLICE_LIT("header:");
    size_t i = 0;
    while (i < list->n &&
           !(list->item[i].n == prefix.n + name.n && slice_starts(list->item[i], prefix) &&
             slice_eq(slice_from(list->item[i], prefix.n), name)))
        i++;
    return i;
}

struct slice personal_header_kind(const struct personal *p, struct slice name)
{
    size_t i = find_header_item(&p->pseudonym_places, name);
    return i < p->pseudonym_places.n ? p->pseudonym_kinds.item[i] : SLICE_NULL;
}

bool personal_lists_header(const struct personal *p, struct slice name)
{
    return find_header_item(&p->show, name) < p->show.n;
}

/* ---- keys ---- */

static bool has_key_item(const struct name_list *list, bool only_whole)
{
    for (size_t i = 0; i < list->n; i++)
        if (slice_eq_str(list->item[i], "key") ||
            (!only_whole && slice_starts(list->item[i], SLICE_LIT("key/"))))
            return true;
    return false;
}

bool personal_masks_key(const struct personal *p)
{
    return personal_is_closed(p) || has_key_item(&p->pseudonym_places, false);
}

bool personal_drops_key(const struct personal *p)
{
    return personal_is_closed(p) && !has_key_item(&p->pseudonym_places, false) &&
           (!has_key_item(&p->show, false) || has_key_item(&p->fields, true));
}

/* ---- changes ---- */

static struct personal_widening widening_of_headers(const struct personal *was,
                                                    const struct personal *now,
                                                    const struct name_list *items)
{
    for (size_t i = 0; i < items->n; i++) {
        struct slice name;
        if (personal_item_parse(items->item[i], &name) != PERSONAL_IN_HEADER ||
            !personal_marks_header(was, name))
            continue;
        struct slice kind = personal_header_kind(now, name);
        if (!personal_marks_header(now, name))
            return (struct personal_widening){WIDENS_TO_VISIBLE, items->item[i]};
        if (kind.p && !slice_eq(kind, personal_header_kind(was, name)))
            return (struct personal_widening){WIDENS_TO_PSEUDONYM, items->item[i]};
    }
    return (struct personal_widening){WIDENS_NOTHING, SLICE_NULL};
}

static struct personal_widening widening_of_lists(const struct personal *was,
                                                  const struct personal *now)
{
    if (personal_is_closed(was) && !personal_is_closed(now))
        return (struct personal_widening){WIDENS_TO_OPEN, SLICE_LIT("value")};
    for (size_t i = 0; personal_is_closed(was) && i < now->show.n; i++)
        if (!personal_lists(was, now->show.item[i]))
            return (struct personal_widening){WIDENS_TO_VISIBLE, now->show.item[i]};
    for (size_t i = 0; i < now->pseudonym_places.n; i++) {
        struct slice item = now->pseudonym_places.item[i];
        struct slice before = personal_pseudonym_kind(was, item);
        if (before.p ? !slice_eq(before, now->pseudonym_kinds.item[i])
                     : personal_is_closed(was) && !personal_lists(was, item))
            return (struct personal_widening){WIDENS_TO_PSEUDONYM, item};
    }
    return (struct personal_widening){WIDENS_NOTHING, SLICE_NULL};
}

struct personal_widening personal_find_widening(const struct personal *was,
                                                const struct personal *now)
{
    const struct name_list *lists[] = {&was->fields, &was->pseudonym_places, &now->show,
                                       &now->pseudonym_places};
    struct personal_widening found = widening_of_lists(was, now);
    for (size_t i = 0; !found.how && i < sizeof lists / sizeof(struct name_list *); i++)
        found = widening_of_headers(was, now, lists[i]);
    if (!found.how && personal_marks_attachments(was) && !personal_marks_attachments(now))
        return (struct personal_widening){WIDENS_TO_VISIBLE, SLICE_LIT("attachments")};
    return found;
}
