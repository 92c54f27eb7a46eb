#include "protovalidate/options.h"

#include "protobuf/wire.h"

/* In Protobuf's global registry of extensions. */
enum { RULES_NUMBER = 1159, PREDEFINED_NUMBER = 1160 };

const struct proto_field *pv_field_named(const struct proto_message *m, struct slice name)
{
    uint32_t i = proto_find_name(m->by_name, m->by_name_n, name);
    return i < m->n && slice_eq(m->field[i].name, name) ? &m->field[i] : NULL;
}

struct pv_options pv_options_of(const struct proto_schema *s)
{
    static const struct {
        enum pv_option which;
        const char *message, *extension;
    } names[] = {
        {PV_ON_MESSAGE, "google.protobuf.MessageOptions", "[buf.validate.message]"},
        {PV_ON_ONEOF, "google.protobuf.OneofOptions", "[buf.validate.oneof]"},
        {PV_ON_FIELD, "google.protobuf.FieldOptions", "[buf.validate.field]"},
        {PV_PREDEFINED, "google.protobuf.FieldOptions", "[buf.validate.priv.field]"},
        {PV_PREDEFINED, "google.protobuf.FieldOptions", "[buf.validate.predefined]"},
    };
    struct pv_options o = {.steps = PV_OPTION_STEPS_MAX};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct proto_message *m = proto_find_message(s, slice_str(names[i].message));
        const struct proto_field *f = m ? pv_field_named(m, slice_str(names[i].extension)) : NULL;
        if (f && f->type == PROTO_MESSAGE && !f->repeated)
            o.extension[names[i].which] = f;
    }
    return o;
}

void pv_option_bytes(const struct pv_options *o, enum pv_option which, struct slice options,
                     struct bytes *out)
{
    uint32_t number = which == PV_PREDEFINED ? PREDEFINED_NUMBER : RULES_NUMBER;
    struct wire w = wire_of(options);
    struct wire_item item;
    if (o->extension[which])
        number = o->extension[which]->number;
    while (wire_next(&w, &item))
        if (item.number == number)
            bytes_add_slice(out, item.bytes);
}

struct canonical {
    struct pv_options *options;
    struct bytes *out;
    unsigned depth;
    bool complete;
};

static void put_message(struct canonical *c, const struct proto_message *m, struct slice raw);

static void put_part(struct canonical *c, uint8_t tag, struct slice text)
{
    bytes_add_u8(c->out, tag);
    bytes_add_be32(c->out, (uint32_t)text.n);
    bytes_add_slice(c->out, text);
    c->options->steps -= (int64_t)text.n + 8;
}

static void put_option(struct canonical *c, enum pv_option which, struct slice options)
{
    const struct proto_field *f = c->options->extension[which];
    struct bytes raw = {0};
    c->options->steps -= (int64_t)(options.n / 8);
    pv_option_bytes(c->options, which, options, &raw);
    if (raw.n > 0)
        put_message(c, f ? f->message : NULL, bytes_slice(&raw));
    bytes_free(&raw);
}

static void put_scalars(struct canonical *c, const struct proto_field *f, struct wire_item item)
{
    struct wire packed = wire_of(item.bytes);
    struct slice number = slice_of(&item.value, sizeof item.value);
    if (!f->packs || item.kind != WIRE_SIZED) {
        put_part(c, '=', item.kind == WIRE_SIZED ? item.bytes : number);
        return;
    }
    item.kind = (enum wire_kind)f->wire;
    while (c->options->steps >= 0 && wire_payload(&packed, &item))
        put_part(c, '=', number);
}

static void put_field(struct canonical *c, const struct proto_field *f, struct slice raw)
{
    struct wire w = wire_of(raw);
    struct wire_item item;
    struct bytes merged = {0};
    bool found = false;
    while (--c->options->steps >= 0 && wire_next(&w, &item)) {
        if (item.number != f->number)
            continue;
        found = true;
        if (!f->message)
            put_scalars(c, f, item);
        else if (f->repeated)
            put_message(c, f->message, item.bytes);
        else
            bytes_add_slice(&merged, item.bytes);
    }
    if (found && f->message && !f->repeated)
        put_message(c, f->message, bytes_slice(&merged));
    bytes_free(&merged);
    if (found) {
        put_part(c, f->type, f->name);
        put_option(c, PV_PREDEFINED, f->options);
    }
}

static bool is_defined(const struct proto_message *m, struct slice raw)
{
    struct wire w = wire_of(raw);
    struct wire_item item;
    while (wire_next(&w, &item)) {
        const struct proto_field *f = proto_field_at(m, item.number);
        if (!f || (item.kind != f->wire && !(f->packs && item.kind == WIRE_SIZED)))
            return false;
    }
    return w.p == w.end;
}

static void put_message(struct canonical *c, const struct proto_message *m, struct slice raw)
{
    if (!m || c->depth == PV_OPTION_DEPTH_MAX || !is_defined(m, raw)) {
        c->complete = false;
        put_part(c, '?', raw);
        return;
    }
    bytes_add_u8(c->out, '{');
    c->depth++;
    for (uint32_t i = 0; i < m->n && c->options->steps >= 0; i++)
        put_field(c, &m->field[i], raw);
    c->depth--;
    bytes_add_u8(c->out, '}');
}

bool pv_option_canonical(struct pv_options *o, enum pv_option which, struct slice options,
                         struct bytes *out)
{
    struct canonical c = {.options = o, .out = out, .complete = true};
    put_option(&c, which, options);
    return c.complete && o->steps >= 0;
}
