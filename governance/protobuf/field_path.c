#include "protobuf/field_path.h"

#include "base/decimal.h"
#include "base/field_match.h"
#include "protobuf/internal.h"
#include "protobuf/record_types.h"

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

static bool scalar_may_match(const struct proto_field *f, const struct field_match *match)
{
    struct decimal number;
    if (f->type == PROTO_STRING || f->type == PROTO_BYTES || f->type == PROTO_DOUBLE ||
        f->type == PROTO_FLOAT)
        return true;
    if (f->symbols == NULL)
        return f->type != PROTO_BOOL && field_match_takes_number(match);
    for (uint32_t i = 0; i < f->symbols->n; i++)
        if (field_match_takes_symbol(match, f->symbols->symbol[i].name))
            return true;
    /* A value is shown by its name. Only one that the schema lacks is shown as a number. */
    return decimal_parse(match->text, &number);
}

static bool message_may_match(const struct proto_message *m, struct slice pointer,
                              const struct field_match *match, int *work);

static bool field_may_match(const struct proto_field *f, struct slice pointer,
                            const struct field_match *match, int *work)
{
    if (f->repeated && !(f->message && f->message->entry)) {
        if (!field_match_enters_array(pointer, match))
            return field_match_is_complete(pointer, match);
        pointer = field_path_in_array(pointer);
    }
    if (field_match_is_complete(pointer, match))
        return true;
    return f->message ? message_may_match(f->message, pointer, match, work)
                      : !pointer.n && scalar_may_match(f, match);
}

/* Each call takes a step off the pointer, and *work limits the branches of asterisks. */
static bool message_may_match(const struct proto_message *m, struct slice pointer,
                              const struct field_match *match, int *work)
{
    struct field_step step = field_path_read(pointer, match->options);
    if (field_match_is_complete(pointer, match))
        return true;
    if (m->known == KNOWN_ANY || m->known == KNOWN_STRUCT)
        return pointer.n > 0;
    if (m->known != KNOWN_NONE)
        return m->known == KNOWN_VALUE || m->known == KNOWN_LIST || !pointer.n;
    if (!step.is_wildcard) {
        const struct proto_field *f = pointer.n ? field_of_step(m, step.raw) : NULL;
        /* A filter also takes the declared name of a field that has another json_name. */
        if (!f && pointer.n && !(match->options & FIELD_PATH_THROUGH_ARRAYS))
            f = field_of_name(m, slice_from(step.raw, 1));
        return f && field_may_match(f, step.rest, match, work);
    }
    if (m->entry)
        return field_may_match(proto_field_at(m, 2), step.rest, match, work);
    for (uint32_t i = 0; i < m->n; i++)
        if (--*work < 0 || field_may_match(&m->field[i], step.rest, match, work))
            return true;
    return false;
}

bool proto_path_may_match(const struct proto_message *m, struct slice pointer,
                          const struct field_match *match)
{
    int work = FIELD_PATH_WORK;
    if (!proto_has_other_types(m))
        return message_may_match(m, pointer, match, &work);
    const struct proto_message *listed;
    for (size_t i = 0; (listed = proto_listed_type(m, i)) != NULL; i++)
        if (message_may_match(listed, pointer, match, &work))
            return true;
    return false;
}
