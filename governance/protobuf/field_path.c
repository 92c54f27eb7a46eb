#include "protobuf/field_path.h"

#include "base/field_path.h"
#include "protobuf/internal.h"

static const struct proto_field *field_of_step(const struct proto_message *m, struct slice step)
{
    if (m->entry) /* the step is a key of the map */
        return slice_eq_str(step, "/*") ? NULL : proto_field_at(m, 2);
    for (uint32_t i = 0; i < m->n; i++)
        if (field_names_alike(m->field[i].json, slice_from(step, 1)))
            return &m->field[i];
    return NULL;
}

static const struct proto_field *field_of_name(const struct proto_message *m, struct slice name)
{
    const struct proto_field *declared = NULL;
    for (uint32_t i = 0; i < m->n; i++) {
        if (slice_eq(m->field[i].json, name))
            return &m->field[i];
        if (slice_eq(m->field[i].name, name))
            declared = &m->field[i];
    }
    return declared;
}

bool proto_path_step(const struct proto_message **m, struct slice name, struct slice *shown)
{
    const struct proto_message *from = *m;
    const struct proto_field *f = NULL;
    if (from && from->known == KNOWN_NONE)
        f = from->entry ? proto_field_at(from, 2) : field_of_name(from, name);
    bool is_field = f && !from->entry;
    *m = f ? f->message : NULL;
    *shown = is_field ? f->json : name;
    return is_field;
}

bool proto_path_may_match(const struct proto_message *m, struct slice pointer)
{
    while (m->known == KNOWN_NONE) {
        struct slice step = field_path_step(pointer);
        const struct proto_field *f = step.n ? field_of_step(m, step) : NULL;
        if (!f)
            return false;
        pointer = slice_from(pointer, step.n);
        m = f->message;
        if (f->repeated && !(m && m->entry))
            pointer = field_path_in_array(pointer);
        if (!m)
            return !pointer.n && f->type != PROTO_BOOL;
    }
    if (m->known == KNOWN_ANY || m->known == KNOWN_STRUCT)
        return pointer.n > 0;
    return m->known == KNOWN_VALUE || m->known == KNOWN_LIST || !pointer.n;
}
