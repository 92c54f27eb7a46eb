#include "policy/kept_list.h"

#include "policy/masks/personal.h"

void kept_list_put(struct defaults *list, const char *path, const char *json, struct arena *a)
{
    struct defaults old = *list;
    size_t n = 0, next = 0;
    list->paths.item = arena_zalloc(a, old.paths.n + 1, sizeof *list->paths.item);
    list->values.item = arena_zalloc(a, old.paths.n + 1, sizeof *list->values.item);
    for (; next < old.paths.n && slice_cmp(old.paths.item[next], slice_str(path)) < 0; next++) {
        list->paths.item[n] = old.paths.item[next];
        list->values.item[n++] = old.values.item[next];
    }
    list->paths.item[n] = slice_str(path);
    list->values.item[n++] = slice_str(json);
    next += next < old.paths.n && slice_eq_str(old.paths.item[next], path);
    for (; next < old.paths.n; next++) {
        list->paths.item[n] = old.paths.item[next];
        list->values.item[n++] = old.values.item[next];
    }
    list->paths.n = list->values.n = n;
}

bool contract_masks_without_show(const struct contract *c)
{
    return contract_masks(c) && !personal_is_closed(&c->personal);
}

bool kept_value_is_undeclared(struct slice path, struct slice json)
{
    return slice_eq_str(path, KEPT_MASK_PATH) && slice_eq_str(json, KEPT_MASK_JSON);
}

bool contract_keeps_undeclared(const struct contract *c)
{
    for (size_t i = 0; i < c->defaults.paths.n; i++)
        if (kept_value_is_undeclared(c->defaults.paths.item[i], c->defaults.values.item[i]))
            return true;
    return false;
}

/* The text of an earlier mask stays as it was, and that of any other says that `show` has no
 * default. Release 0.7.0 reads and keeps that entry, so new masks need not wait for an upgrade. */
struct defaults kept_list_stored(const struct contract *c, struct arena *a)
{
    struct defaults list = c->defaults;
    if (!contract_masks_without_show(c))
        return list;
    kept_list_put(&list, KEPT_MASK_PATH, "null", a); /* copies the list */
    if (!contract_keeps_undeclared(c))
        return list;
    size_t n = 0;
    for (size_t i = 0; i < list.paths.n; i++) {
        list.paths.item[n] = list.paths.item[i];
        list.values.item[n] = list.values.item[i];
        n += !slice_eq_str(list.paths.item[i], KEPT_MASK_PATH);
    }
    list.paths.n = list.values.n = n;
    return n > 0 ? list : (struct defaults){0};
}
