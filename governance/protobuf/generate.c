/* Writes Protobuf values. Well-known types get values that their JSON form can express. */
#include "protobuf/generate.h"

#include "base/codec.h"
#include "protobuf/internal.h"
#include "protobuf/wire.h"

enum { GENERATED_DEPTH_MAX = 50 };

struct message_writer {
    struct generation *g;
    size_t outer_bytes; /* of the enclosing messages so far */
    uint32_t depth;
};

static bool write_message(struct message_writer *w, const struct proto_message *m,
                          struct bytes *out);

static void write_tag(uint32_t number, unsigned kind, struct bytes *out)
{
    bytes_add_varint(out, (uint64_t)number << 3 | kind);
}

static uint64_t choose_number(struct generation *g, const struct proto_field *f)
{
    switch ((enum proto_type)f->type) {
    case PROTO_BOOL:
        return generation_pick(g, 2);
    case PROTO_ENUM:
        return f->symbols->n
                   ? (uint64_t)f->symbols->symbol[generation_pick(g, f->symbols->n)].number
                   : 0;
    case PROTO_INT32:
    case PROTO_SFIXED32:
        return (uint64_t)generation_integer(g, INT32_MIN, INT32_MAX);
    case PROTO_SINT32:
        return zigzag_encode(generation_integer(g, INT32_MIN, INT32_MAX));
    case PROTO_SINT64:
        return zigzag_encode(generation_integer(g, INT64_MIN, INT64_MAX));
    case PROTO_UINT32:
    case PROTO_FIXED32:
        return (uint64_t)generation_integer(g, 0, UINT32_MAX);
    case PROTO_UINT64:
    case PROTO_FIXED64:
        return g->style == GENERATION_HIGHEST ? UINT64_MAX
                                              : (uint64_t)generation_integer(g, 0, INT64_MAX);
    default:
        return (uint64_t)generation_integer(g, INT64_MIN, INT64_MAX);
    }
}

static void write_number(struct generation *g, const struct proto_field *f, struct bytes *out)
{
    size_t size_bytes = f->wire == WIRE_32 ? 4 : 8;
    if (f->type == PROTO_FLOAT || f->type == PROTO_DOUBLE) {
        generation_float(g, size_bytes, out);
        return;
    }
    uint64_t v = choose_number(g, f);
    if (f->wire == WIRE_VARINT)
        bytes_add_varint(out, v);
    for (size_t i = 0; f->wire != WIRE_VARINT && i < size_bytes; i++)
        bytes_add_u8(out, (uint8_t)(v >> (8 * i)));
}

/* Appends one occurrence of the field, or nothing. */
static bool write_field(struct message_writer *w, const struct proto_field *f, struct bytes *out)
{
    struct bytes value = {0};
    struct message_writer inner = {w->g, w->outer_bytes + out->n, w->depth + 1};
    bool is_written = generation_charge(w->g, 2);
    if (f->message)
        is_written = is_written && write_message(&inner, f->message, &value);
    else if (f->wire == WIRE_SIZED)
        generation_text(w->g, &value);
    else
        write_number(w->g, f, &value);
    if (is_written) {
        write_tag(f->number, f->wire, out);
        if (f->wire == WIRE_SIZED)
            bytes_add_varint(out, value.n);
        bytes_add_slice(out, bytes_slice(&value));
        if (f->wire == WIRE_BEGIN)
            write_tag(f->number, WIRE_END, out);
    }
    bytes_free(&value);
    return is_written;
}

/* Messages whose first fields are integers with limited ranges. */
static bool write_ranged(struct generation *g, const struct proto_message *m, struct bytes *out)
{
    static const struct {
        const char *name;
        struct proto_range field[3];
    } ranged[] = {
        {"google.protobuf.Timestamp", {{-62135596800, 253402300799}, {0, 999999999}}},
        {"google.protobuf.Duration", {{0, 315576000000}, {0, 999999999}}},
        {"google.type.Date", {{1, 9999}, {1, 12}, {1, 28}}},
        {"google.type.TimeOfDay", {{0, 23}, {0, 59}, {0, 59}}},
    };
    for (size_t i = 0; i < sizeof ranged / sizeof *ranged; i++) {
        if (!slice_eq_str(m->name, ranged[i].name))
            continue;
        for (uint32_t k = 0; k < 3 && ranged[i].field[k].to > 0; k++) {
            write_tag(k + 1, WIRE_VARINT, out);
            bytes_add_varint(out, (uint64_t)generation_integer(g, ranged[i].field[k].from,
                                                               ranged[i].field[k].to));
        }
        return true;
    }
    return false;
}

/* Writes one field of the oneof that the i-th field is the first of. */
static void write_oneof(struct message_writer *w, const struct proto_message *m, uint32_t i,
                        struct bytes *out)
{
    uint32_t n = 0;
    generation_charge(w->g, m->n / 16);
    for (uint32_t k = 0; k < m->n; k++) {
        if (m->field[k].oneof == m->field[i].oneof && k < i)
            return;
        n += m->field[k].oneof == m->field[i].oneof;
    }
    /* A Value has no JSON form without a field, and a list of types stands for one of them. */
    bool is_needed = m->known == KNOWN_VALUE || (w->depth == 0 && m->schema->is_type_list);
    if (!is_needed && !generation_has_optional(w->g))
        return;
    for (uint32_t k = i, skipped = generation_pick(w->g, n); k < m->n; k++)
        if (m->field[k].oneof == m->field[i].oneof && skipped-- == 0)
            write_field(w, &m->field[k], out);
}

static bool write_fields(struct message_writer *w, const struct proto_message *m, struct bytes *out)
{
    for (uint32_t i = 0; i < m->n && generation_charge(w->g, 1); i++) {
        const struct proto_field *f = &m->field[i];
        if (f->required || m->entry) {
            if (!write_field(w, f, out))
                return false;
        } else if (f->oneof) {
            write_oneof(w, m, i, out);
        } else {
            uint32_t n = f->repeated ? generation_count(w->g) : generation_has_optional(w->g);
            n = n > 1 && f->message && f->message->entry ? 1 : n; /* keys might be equal */
            for (; n > 0 && w->outer_bytes + out->n < GENERATION_OPTIONAL_BYTES_MAX; n--)
                write_field(w, f, out);
        }
    }
    return w->g->steps >= 0;
}

static bool write_message(struct message_writer *w, const struct proto_message *m,
                          struct bytes *out)
{
    if (w->depth == GENERATED_DEPTH_MAX || w->outer_bytes > GENERATION_BYTES_MAX)
        return false;
    if (m->known == KNOWN_ANY || m->known == KNOWN_FIELD_MASK || write_ranged(w->g, m, out))
        return true;
    enum generation_style style = generation_enter(w->g, w->depth, w->outer_bytes);
    bool is_written = write_fields(w, m, out);
    w->g->style = style;
    return is_written;
}

bool proto_generate(const struct proto_message *m, struct generation *g, struct bytes *out)
{
    return write_message(&(struct message_writer){.g = g}, m, out);
}
