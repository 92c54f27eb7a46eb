#include "policy/expression/internal.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "cel/paths.h"

/* Names with two other letters, such as "note" and "name", are different words. */
static bool is_misspelling(struct slice name, struct slice declared)
{
    return field_names_alike(name, declared) || text_distance(name, declared) <= 1;
}

/* An object that may have other members gets any name but one that looks like a mistake. */
static int find_member(const struct cel_type **t, struct slice name, struct err *err)
{
    const char *hidden = NULL;
    const struct cel_field *f = cel_type_field(*t, name);
    f = f ? f : cel_type_visible_field(*t, name, &hidden);
    struct slice similar = f ? SLICE_NULL : cel_similar_field(*t, name);
    if (similar.n > 0 && (!(*t)->open || is_misspelling(name, similar)))
        return err_set(err, ERR_INVALID, "the schema has no field \"%.*s\"; did you mean \"%.*s\"?",
                       SLICE_FMT(name), SLICE_FMT(similar));
    if (!f && !(*t)->open)
        return err_set(err, ERR_INVALID, "the schema has no field \"%.*s\"", SLICE_FMT(name));
    *t = f ? f->type : CEL_T(DYN);
    return 0;
}

static int take_step(const struct cel_type **t, struct slice step, struct err *err)
{
    enum cel_kind kind = (*t)->kind;
    if (kind == CEL_MESSAGE)
        return find_member(t, step, err);
    if (kind == CEL_LIST && place_step_index(step) < 0)
        return err_set(err, ERR_INVALID,
                       "\"%.*s\" is not the number of an item; to change all items, set the list "
                       "to the result of map()",
                       SLICE_FMT(step));
    if (kind != CEL_LIST && kind != CEL_MAP && kind != CEL_DYN)
        return err_set(err, ERR_INVALID, "the type %s has no field \"%.*s\"", cel_kind_name(kind),
                       SLICE_FMT(step));
    *t = kind == CEL_DYN ? *t : (*t)->element;
    return 0;
}

static bool is_number(enum cel_kind kind)
{
    return kind >= CEL_INT && kind <= CEL_DECIMAL;
}

/* The converters also take a time as its text or its count. They check what is inside containers.
 */
static bool can_hold(enum cel_kind field, enum cel_kind result)
{
    if (result == CEL_TYPE)
        return false;
    if (field == result || field == CEL_DYN || result == CEL_DYN || result == CEL_NULL)
        return true;
    if (field == CEL_TIMESTAMP || field == CEL_DURATION)
        return result == CEL_STRING || result == CEL_INT;
    if (field == CEL_MAP || field == CEL_MESSAGE)
        return result == CEL_MAP || result == CEL_MESSAGE;
    return is_number(field) && is_number(result);
}

int assigned_field_check(const struct cel_type *root, struct place_path field,
                         const struct cel_type *result, struct err *err)
{
    const struct cel_type *t = root;
    int rc = 0;
    for (size_t i = 0; i < field.n && rc == 0; i++)
        rc = take_step(&t, field.step[i], err);
    if (rc != 0 || can_hold(t->kind, result->kind))
        return rc;
    struct arena a = {0};
    rc = err_set(err, ERR_INVALID, "the field has the type %s, but the expression gives %s",
                 cel_type_text(&a, t), cel_type_text(&a, result));
    arena_free(&a);
    return rc;
}
