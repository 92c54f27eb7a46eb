#include "protobuf/place.h"

#include "protobuf/internal.h"

static unsigned scalar_place_kind(const struct proto_field *f)
{
    switch (f->type) {
    case PROTO_DOUBLE:
    case PROTO_FLOAT:
        return PLACE_NUMBER;
    case PROTO_BOOL:
        return PLACE_BOOLEAN;
    case PROTO_STRING:
    case PROTO_BYTES:
    case PROTO_ENUM:
        return PLACE_TEXT;
    default:
        return PLACE_INTEGER;
    }
}

static unsigned message_place_kinds(const struct proto_message *m)
{
    switch (m->known) {
    case KNOWN_TIMESTAMP:
        return PLACE_TIMESTAMP;
    case KNOWN_DURATION:
    case KNOWN_FIELD_MASK:
        return PLACE_TEXT;
    case KNOWN_VALUE:
        return PLACE_ANY;
    case KNOWN_LIST:
        return PLACE_ARRAY;
    case KNOWN_WRAPPER:
        return scalar_place_kind(&m->field[0]);
    default:
        break;
    }
    if (slice_eq_str(m->name, "confluent.type.Decimal"))
        return PLACE_DECIMAL;
    if (slice_eq_str(m->name, "google.type.Date"))
        return PLACE_DATE;
    return slice_eq_str(m->name, "google.type.TimeOfDay") ? PLACE_TIME : PLACE_OBJECT;
}

static struct value_place find_in_field(const struct proto_field *f, struct place_path path)
{
    bool is_map = f->message && f->message->entry && f->message->n == 2;
    if (f->repeated && path.n == 0)
        return (struct value_place){is_map ? PLACE_OBJECT : PLACE_ARRAY, false};
    if (f->repeated && !is_map && place_step_index(path.step[0]) < 0)
        return (struct value_place){0};
    if (f->repeated)
        path = place_path_rest(path);
    if (is_map)
        f = &f->message->field[1];
    if (path.n == 0)
        return (struct value_place){
            f->message ? message_place_kinds(f->message) : scalar_place_kind(f), f->required};
    return f->message ? proto_find_place(f->message, path) : (struct value_place){0};
}

struct value_place proto_find_place(const struct proto_message *m, struct place_path path)
{
    if (path.n == 0)
        return (struct value_place){message_place_kinds(m), false};
    if (m->known == KNOWN_STRUCT || m->known == KNOWN_VALUE)
        return (struct value_place){PLACE_ANY, false};
    for (uint32_t i = 0; m->known == KNOWN_NONE && i < m->n; i++)
        if (slice_eq(m->field[i].name, path.step[0]) || slice_eq(m->field[i].json, path.step[0]))
            return find_in_field(&m->field[i], place_path_rest(path));
    return (struct value_place){0};
}
