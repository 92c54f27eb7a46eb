/* The CEL types of a schema's messages. */
#include "protobuf/cursor_internal.h"

#include "base/codec.h"
#include "protobuf/meaning.h"

#include <stdlib.h>

struct proto_types {
    struct proto_class *classes; /* parallel to the schema's messages, which are sorted by name */
    uint32_t n;
    bool standard;
};

static int compare_class_name(const void *name, const void *item)
{
    return slice_cmp(*(const struct slice *)name,
                     ((const struct proto_class *)item)->message->name);
}

/* The last class is for the placeholder root of a file without messages. */
static struct proto_class *class_of(const struct proto_types *t, const struct proto_message *m)
{
    struct proto_class *c = bsearch(&m->name, t->classes, t->n, sizeof *c, compare_class_name);
    return c ? c : &t->classes[t->n];
}

static enum cel_kind scalar_kind(const struct proto_field *f, bool standard)
{
    switch ((enum proto_type)f->type) {
    case PROTO_DOUBLE:
    case PROTO_FLOAT:
        return CEL_DOUBLE;
    case PROTO_UINT64:
    case PROTO_FIXED64:
        return CEL_UINT;
    case PROTO_UINT32:
    case PROTO_FIXED32:
        return standard ? CEL_UINT : CEL_INT;
    case PROTO_BOOL:
        return CEL_BOOL;
    case PROTO_STRING:
        return CEL_STRING;
    case PROTO_BYTES:
        return CEL_BYTES;
    case PROTO_ENUM:
        return standard ? CEL_INT : CEL_STRING;
    default:
        return CEL_INT;
    }
}

/* A schema may bring its own definition of these, so the fields must match as well as the name. */
static void choose_common_view(const struct proto_message *m, struct proto_view_type *out)
{
    static const struct {
        const char *name;
        enum proto_view view;
        enum cel_kind kind;
        uint32_t n;
        uint8_t types[4];
        const char *names[4];
    } views[] = {
        {"confluent.type.Decimal",
         VIEW_SCALED_DECIMAL,
         CEL_DECIMAL,
         3,
         {PROTO_BYTES, PROTO_UINT32, PROTO_INT32},
         {"value", "precision", "scale"}},
        {"google.type.Decimal", VIEW_TEXT_DECIMAL, CEL_DECIMAL, 1, {PROTO_STRING}, {"value"}},
        {"google.type.Date",
         VIEW_DATE,
         CEL_TIMESTAMP,
         3,
         {PROTO_INT32, PROTO_INT32, PROTO_INT32},
         {"year", "month", "day"}},
        {"google.type.TimeOfDay",
         VIEW_TIME_OF_DAY,
         CEL_DURATION,
         4,
         {PROTO_INT32, PROTO_INT32, PROTO_INT32, PROTO_INT32},
         {"hours", "minutes", "seconds", "nanos"}},
    };
    for (size_t i = 0; i < sizeof views / sizeof *views; i++) {
        bool same = slice_eq_str(m->name, views[i].name) && m->n == views[i].n && !m->oneofs_n;
        for (uint32_t k = 0; same && k < m->n; k++)
            same = m->field[k].number == k + 1 && m->field[k].type == views[i].types[k] &&
                   !m->field[k].repeated && slice_eq_str(m->field[k].name, views[i].names[k]) &&
                   slice_eq(m->field[k].json, m->field[k].name);
        if (same) {
            out->view = views[i].view;
            out->type = cel_types[views[i].kind];
        }
    }
}

static struct proto_view_type choose_view(const struct proto_class *c, bool standard)
{
    struct proto_view_type other = {.view = VIEW_MESSAGE, .of = c};
    switch ((enum proto_known)c->message->known) {
    case KNOWN_TIMESTAMP:
        return (struct proto_view_type){*CEL_T(TIMESTAMP), VIEW_TIMESTAMP, c};
    case KNOWN_DURATION:
        return (struct proto_view_type){*CEL_T(DURATION), VIEW_DURATION, c};
    case KNOWN_STRUCT:
        return (struct proto_view_type){
            {.kind = CEL_MAP, .key = CEL_T(STRING), .element = CEL_T(DYN)}, VIEW_ONLY_FIELD, c};
    case KNOWN_LIST:
        return (struct proto_view_type){*CEL_T(LIST), VIEW_ONLY_FIELD, c};
    case KNOWN_VALUE:
        return (struct proto_view_type){*CEL_T(DYN), VIEW_VALUE, c};
    case KNOWN_WRAPPER:
        return (struct proto_view_type){cel_types[scalar_kind(c->message->field, standard)],
                                        VIEW_ONLY_FIELD, c};
    default:
        if (!standard)
            choose_common_view(c->message, &other);
        return other;
    }
}

/* A descriptor writes bytes with \n, \r, \t, escaped punctuation, and three octal digits. */
static struct slice unescape_default(struct slice text, struct arena *a)
{
    uint8_t *out = arena_alloc(a, text.n);
    size_t n = 0;
    for (size_t i = 0; i < text.n; i++) {
        int c = text.p[i];
        if (c == '\\' && i + 1 < text.n) {
            c = text.p[++i];
            if (c >= '0' && c <= '3' && i + 2 < text.n) {
                c = (c & 7) << 6 | (text.p[i + 1] & 7) << 3 | (text.p[i + 2] & 7);
                i += 2;
            } else {
                c = c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c;
            }
        }
        out[n++] = (uint8_t)c;
    }
    return slice_of(out, n);
}

static struct cel_value unset_scalar(const struct proto_field *f, bool standard, struct arena *a)
{
    const char *text = f->standard.n ? arena_strdup(a, f->standard) : "";
    const struct proto_enum *e = f->symbols;
    if (e) {
        int32_t number = e->symbol[proto_find_name(e->by_name, e->n, meaning_default(f))].number;
        return standard ? cel_int(number) : cel_string(proto_symbol_at(e, number)->name);
    }
    switch (scalar_kind(f, standard)) {
    case CEL_DOUBLE: {
        double d = strtod(text, NULL);
        return cel_double(standard && f->type == PROTO_FLOAT ? (double)(float)d : d);
    }
    case CEL_UINT:
        return cel_uint(strtoull(text, NULL, 10));
    case CEL_BOOL:
        return cel_bool(text[0] == 't');
    case CEL_STRING:
        return utf8_valid(f->standard) ? cel_string(slice_of(text, f->standard.n))
                                       : cel_unreadable();
    case CEL_BYTES:
        return cel_bytes(unescape_default(f->standard, a));
    default:
        return cel_int(strtoll(text, NULL, 10));
    }
}

/* A value never reads as an alias, so a rule that names one gets a warning. */
static struct slice declared_symbol(const void *host, uint32_t i)
{
    const struct proto_enum *e = host;
    return proto_symbol_at(e, e->symbol[i].number)->name;
}

static const struct cel_type *item_type(const struct proto_types *t, const struct proto_field *f,
                                        struct arena *a)
{
    if (f->symbols && !t->standard) {
        struct cel_type *type = arena_alloc(a, sizeof *type);
        *type = (struct cel_type){.kind = CEL_STRING,
                                  .host = f->symbols,
                                  .symbol = declared_symbol,
                                  .n_symbols = f->symbols->n};
        return type;
    }
    return f->message ? proto_value_type(t, f->message) : &cel_types[scalar_kind(f, t->standard)];
}

static struct cel_field describe_field(const struct proto_types *t, const struct proto_field *f,
                                       struct proto_access *access, struct arena *a)
{
    const struct cel_type *type = item_type(t, f, a);
    *access = (struct proto_access){.field = f, .kind = type->kind, .standard = t->standard};
    if (f->message)
        access->message = class_of(t, f->message);
    else
        access->unset = unset_scalar(f, t->standard, a);
    if (f->repeated) {
        struct cel_lazy_class *cls = arena_alloc(a, sizeof *cls);
        const struct proto_field *entry =
            f->message && f->message->entry ? f->message->field : NULL;
        *cls = entry ? cel_lazy_map_class(proto_next_entry, access)
                     : cel_lazy_list_class(proto_next_element, type->kind, access);
        type = entry ? cel_map_type(a, item_type(t, &entry[0], a), item_type(t, &entry[1], a))
                     : cel_list_type(a, type);
        access->collection = cls;
    }
    bool optional = t->standard ? f->presence && f->message && f->message->known == KNOWN_WRAPPER
                                : f->presence && !f->required && !f->standard.n;
    return (struct cel_field){
        .name = f->name, .type = type, .optional = optional, .host = f, .number = f->number};
}

const struct proto_types *proto_types_new(const struct proto_message *root, bool standard,
                                          struct arena *a)
{
    const struct proto_schema *s = root->schema;
    struct proto_types *t = arena_alloc(a, sizeof *t);
    *t = (struct proto_types){arena_zalloc(a, s->messages_n + 1, sizeof *t->classes), s->messages_n,
                              standard};
    for (uint32_t i = 0; i <= t->n; i++) {
        struct proto_class *c = &t->classes[i];
        const struct proto_message *m = c->message = i < t->n ? s->message[i] : root;
        c->as_message = (struct proto_view_type){
            {.kind = CEL_MESSAGE, .name = arena_strdup(a, m->name), .host = m}, VIEW_MESSAGE, c};
        c->as_value = choose_view(c, standard);
        c->cls = proto_message_class(&c->as_message.type);
    }
    for (struct proto_class *c = t->classes; c < t->classes + t->n; c++) {
        const struct proto_message *m = c->message;
        struct cel_field *fields = arena_zalloc(a, m->n, sizeof *fields);
        c->access = arena_zalloc(a, m->n, sizeof *c->access);
        struct cel_alias *aliases = arena_zalloc(a, m->n, sizeof *aliases);
        for (uint32_t k = 0; k < m->n; k++) {
            const struct proto_field *f = &m->field[k];
            fields[k] = describe_field(t, f, &c->access[k], a);
            if (!slice_eq(f->json, f->name))
                aliases[c->as_message.type.n_aliases++] = (struct cel_alias){f->json, &fields[k]};
        }
        c->as_message.type.aliases = aliases;
        c->as_message.type.packs = m->known == KNOWN_ANY;
        c->as_message.type.fields = fields;
        c->as_message.type.n_fields = m->n;
    }
    return t;
}

const struct cel_type *proto_value_type(const struct proto_types *t, const struct proto_message *m)
{
    const struct proto_class *c = class_of(t, m);
    return c->as_value.view == VIEW_MESSAGE ? &c->as_message.type : &c->as_value.type;
}

const struct cel_type *proto_message_type(const struct proto_types *t,
                                          const struct proto_message *m)
{
    return &class_of(t, m)->as_message.type;
}

static const struct proto_enum *symbols_of_items(const struct proto_field *f)
{
    return f->message && f->message->entry ? f->message->field[1].symbols : f->symbols;
}

bool proto_same_field(const struct cel_field *a, const struct cel_field *b)
{
    const struct proto_field *x = a->host, *y = b->host;
    const struct proto_enum *was = symbols_of_items(x), *now = symbols_of_items(y);
    if (x->number != y->number || x->presence != y->presence || !was != !now ||
        !slice_eq(x->standard, y->standard))
        return false;
    for (uint32_t i = 0; was && i < was->n; i++) {
        const struct proto_symbol *symbol = proto_symbol_at(now, was->symbol[i].number);
        if (!symbol || !slice_eq(symbol->name, proto_symbol_at(was, was->symbol[i].number)->name))
            return false;
    }
    return !was || x->repeated || slice_eq(meaning_default(x), meaning_default(y));
}

const struct proto_message *proto_counterpart(const struct proto_message *root,
                                              const struct proto_message *writer)
{
    const struct proto_message *named = proto_typed(writer, root->name);
    return named ? named : writer;
}
