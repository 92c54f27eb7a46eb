/* Decides which members of a value its schema declares. Nobody has reviewed the others, so a mask
 * hides them unless a pointer names them. */
#include "schema/mask_internal.h"

/* The JSON Schemas `true` and `{}`, also with annotations. */
static bool allows_anything(const struct outline *t)
{
    return t->kind == OUTLINE_RECORD && t->n == 0 && t->admits_scalar && !t->may_be_scalar &&
           t->other && t->other->is_open && t->item && t->item->is_open;
}

/* A mask does not match names against patterns, so these count only if the rest is described too.
 */
static bool describes_others(const struct outline *t)
{
    return t->other && !t->admits_unmatched && !allows_anything(t->other);
}

bool mask_type_is_map(const struct outline *t)
{
    return t->n == 0 && describes_others(t);
}

bool mask_type_is_free_form(const struct outline *t)
{
    return t->kind == OUTLINE_OPAQUE || (t->n == 0 && t->other && !describes_others(t) &&
                                         (!t->item || allows_anything(t->item)));
}

/* An object that lists members does not describe others merely by allowing them. */
bool mask_wildcard_takes_others(const struct outline *t)
{
    return t->other && (t->n == 0 || describes_others(t));
}

static bool is_in_newest(const struct schema_mask *m, const struct outline *t)
{
    return t->links->version == m->versions_n - 1;
}

static bool newest_describes(const struct schema_mask *m, const struct mask_state *s)
{
    for (size_t i = 0; i < s->types_n; i++)
        if (is_in_newest(m, s->type[i]) && !s->type[i]->is_open)
            return true;
    return false;
}

/* The newest version decides if it describes the place. Otherwise the pointer is one for the
 * records of older versions. If nothing is declared there, it can only mean everything. */
enum mask_extent mask_extent_at(const struct schema_mask *m, const struct mask_state *s)
{
    bool is_current = newest_describes(m, s);
    if (!m->needs_declaration)
        return EXTENT_ALL;
    for (size_t i = 0; i < s->types_n; i++) {
        const struct outline *t = s->type[i];
        if (mask_type_is_free_form(t))
            continue;
        if (!is_current)
            return EXTENT_ONCE_DECLARED;
        if (is_in_newest(m, t))
            return EXTENT_DECLARED;
    }
    return EXTENT_ALL;
}

bool mask_is_declared(const struct schema_mask *m, const struct mask_state *from,
                      struct member_declarations found)
{
    if (!m->needs_declaration || found.in_newest || (from->shows_all && from->extent == EXTENT_ALL))
        return true;
    if (from->shows_all)
        return found.in_any && from->extent == EXTENT_ONCE_DECLARED;
    return found.in_any && !newest_describes(m, from);
}

bool mask_declares_entries(const struct schema_mask *m, const struct mask_state *s)
{
    struct member_declarations found = {0};
    for (size_t i = 0; i < s->types_n; i++) {
        found.in_any |= mask_type_is_map(s->type[i]);
        found.in_newest |= mask_type_is_map(s->type[i]) && is_in_newest(m, s->type[i]);
    }
    return mask_is_declared(m, s, found);
}
