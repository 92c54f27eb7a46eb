/* Builds the tables of a schema from a FileDescriptorSet. libprotobuf has created and validated
 * the set, so it is read without checks. */
#include "protobuf/internal.h"
#include "protobuf/wire.h"

#include "base/map.h"
#include "base/mem.h"

#include <stdio.h>
#include <stdlib.h>

/* The features of editions that affect values, which elements inherit from what contains them.
 * proto2 and proto3 are two sets of defaults. */
struct features {
    bool implicit, required; /* field_presence */
    bool closed, packed, verify, delimited;
};

/* The number of `features` in each kind of options. */
enum { OF_ONEOF = 1, OF_ENUM = 7, OF_MESSAGE = 12, OF_FIELD = 21, OF_FILE = 50 };

/* A message or an extension, whose fields are built once all types are known. */
struct pending {
    struct proto_message *m; /* NULL for an extension */
    struct slice raw;
    struct slice scope;
    struct features features;
    bool edition;
};

struct builder {
    struct proto_schema *schema;
    struct arena *a;
    struct map messages, enums; /* ".shop.v1.Order" -> its table */
    struct pending *pending;
    size_t pending_n, pending_cap;
    struct bytes name;        /* scratch */
    struct features features; /* of the current file or message */
    bool edition;             /* the current file uses editions */
    bool own;                 /* the file is one of Protobuf's own */
    bool last;                /* the file is the main file, not an import */
    uint32_t local;           /* offset in names after the file's package */
};

/* Returns the last item with this field number. Descriptors never repeat a singular field. */
static struct wire_item get(struct slice raw, uint32_t number)
{
    struct wire w = wire_of(raw);
    struct wire_item item, found = {0};
    while (wire_next(&w, &item))
        if (item.number == number)
            found = item;
    return found;
}

static uint32_t count(struct slice raw, uint32_t number)
{
    struct wire w = wire_of(raw);
    struct wire_item item;
    uint32_t n = 0;
    while (wire_next(&w, &item))
        n += item.number == number;
    return n;
}

/* `from` with the features that the options set. Only editions have any. */
static struct features inherit(struct features from, bool edition, struct slice options,
                               uint32_t number)
{
    struct wire w = wire_of(edition ? get(options, number).bytes : SLICE_NULL);
    struct wire_item item;
    while (wire_next(&w, &item)) {
        if (item.number == 1) {
            from.implicit = item.value == 2;
            from.required = item.value == 3;
        } else if (item.number == 2) {
            from.closed = item.value == 2;
        } else if (item.number == 3) {
            from.packed = item.value == 1;
        } else if (item.number == 4) {
            from.verify = item.value == 2;
        } else if (item.number == 5) {
            from.delimited = item.value == 2;
        }
    }
    return from;
}

/* Returns ".scope.name", valid until the next call. */
static struct slice join(struct builder *b, struct slice scope, struct slice name)
{
    bytes_clear(&b->name);
    bytes_printf(&b->name, "%s%.*s.%.*s", scope.n > 0 ? "." : "", SLICE_FMT(scope),
                 SLICE_FMT(name));
    return bytes_slice(&b->name);
}

static int by_name(const void *a, const void *b)
{
    const struct proto_name *x = a, *y = b;
    int order = slice_cmp(x->name, y->name);
    return order ? order : (x->index > y->index) - (x->index < y->index);
}

static int by_number(const void *a, const void *b)
{
    const struct proto_field *x = a, *y = b;
    return (x->number > y->number) - (x->number < y->number);
}

/* Breaks ties by declaration order, which is the order of the names in the arena. */
static int by_value(const void *a, const void *b)
{
    const struct proto_symbol *x = a, *y = b;
    if (x->number != y->number)
        return x->number > y->number ? 1 : -1;
    return (x->name.p > y->name.p) - (x->name.p < y->name.p);
}

static int by_full_name(const void *a, const void *b)
{
    const struct proto_message *const *x = a, *const *y = b;
    return slice_cmp((*x)->name, (*y)->name);
}

static void add_enum(struct builder *b, struct slice raw, struct slice scope)
{
    struct proto_enum *e = arena_zalloc(b->a, 1, sizeof *e);
    struct slice full = join(b, scope, get(raw, 1).bytes);
    struct wire w = wire_of(raw);
    struct wire_item item;
    map_put(&b->enums, full, e);
    e->next = b->schema->enums;
    b->schema->enums = e;
    e->name = arena_copy(b->a, slice_of(full.p + 1, full.n - 1));
    e->closed = inherit(b->features, b->edition, get(raw, 3).bytes, OF_ENUM).closed;
    e->options = arena_copy(b->a, get(raw, 3).bytes);
    e->n = count(raw, 2);
    e->symbol = arena_zalloc(b->a, e->n + 1, sizeof *e->symbol);
    e->by_name = arena_zalloc(b->a, e->n + 1, sizeof *e->by_name);
    /* Store all names in one block, so that their addresses give the declaration order. */
    uint8_t *names = arena_alloc(b->a, raw.n + 1);
    struct bytes options = {0};
    for (uint32_t i = 0; wire_next(&w, &item);) {
        if (item.number != 2)
            continue;
        struct slice name = get(item.bytes, 1).bytes;
        memcpy(names, name.p, name.n);
        e->symbol[i++] =
            (struct proto_symbol){slice_of(names, name.n), (int32_t)get(item.bytes, 2).value,
                                  get(get(item.bytes, 3).bytes, 3).value != 0};
        names += name.n;
        bytes_add_slice(&options, get(item.bytes, 3).bytes);
    }
    e->symbol_options = arena_copy(b->a, bytes_slice(&options));
    bytes_free(&options);
    qsort(e->symbol, e->n, sizeof *e->symbol, by_value);
    e->dense = e->n > 0;
    for (uint32_t i = 0; i < e->n; i++) {
        e->by_name[i] = (struct proto_name){e->symbol[i].name, i};
        e->dense = e->dense && e->symbol[i].number - (int64_t)e->symbol[0].number == i;
    }
    qsort(e->by_name, e->n, sizeof *e->by_name, by_name);
}

static enum proto_known known_kind(struct slice name)
{
    static const struct {
        const char *name;
        enum proto_known known;
    } list[] = {
        {"Any", KNOWN_ANY},
        {"Timestamp", KNOWN_TIMESTAMP},
        {"Duration", KNOWN_DURATION},
        {"FieldMask", KNOWN_FIELD_MASK},
        {"Struct", KNOWN_STRUCT},
        {"Value", KNOWN_VALUE},
        {"ListValue", KNOWN_LIST},
        {"DoubleValue", KNOWN_WRAPPER},
        {"FloatValue", KNOWN_WRAPPER},
        {"Int64Value", KNOWN_WRAPPER},
        {"UInt64Value", KNOWN_WRAPPER},
        {"Int32Value", KNOWN_WRAPPER},
        {"UInt32Value", KNOWN_WRAPPER},
        {"BoolValue", KNOWN_WRAPPER},
        {"StringValue", KNOWN_WRAPPER},
        {"BytesValue", KNOWN_WRAPPER},
    };
    for (size_t i = 0; i < sizeof list / sizeof *list; i++)
        if (slice_eq_str(name, list[i].name))
            return list[i].known;
    return KNOWN_NONE;
}

static void add_pending(struct builder *b, struct proto_message *m, struct slice raw,
                        struct slice scope)
{
    MEM_ROOM(b->pending, b->pending_n, b->pending_cap, 64);
    b->pending[b->pending_n++] = (struct pending){m, raw, scope, b->features, b->edition};
}

/* Reads the ranges of one kind. In a message's descriptor, the end of a range is exclusive. */
static struct proto_range *ranges(struct builder *b, struct slice raw, uint32_t number, uint32_t *n)
{
    struct proto_range *list = arena_zalloc(b->a, count(raw, number) + 1, sizeof *list);
    struct wire w = wire_of(raw);
    struct wire_item item;
    while (wire_next(&w, &item))
        if (item.number == number)
            list[(*n)++] = (struct proto_range){(int32_t)get(item.bytes, 1).value,
                                                (int32_t)get(item.bytes, 2).value - 1};
    return list;
}

/* Copies the items with this number, or the field `part` of each unless that is 0. */
static struct slice *texts(struct builder *b, struct slice raw, uint32_t number, uint32_t *n,
                           uint32_t part)
{
    struct slice *list = arena_zalloc(b->a, count(raw, number) + 1, sizeof *list);
    struct wire w = wire_of(raw);
    struct wire_item item;
    *n = 0;
    while (wire_next(&w, &item))
        if (item.number == number)
            list[(*n)++] = arena_copy(b->a, part ? get(item.bytes, part).bytes : item.bytes);
    return list;
}

/* Adds a message and its nested declarations. Nesting is bounded by text.cc. */
static struct proto_message *add_message(struct builder *b, struct slice raw, struct slice scope)
{
    struct proto_message *m = arena_zalloc(b->a, 1, sizeof *m);
    struct slice name = get(raw, 1).bytes, full = join(b, scope, name);
    struct wire w = wire_of(raw);
    struct wire_item item;
    map_put(&b->messages, full, m);
    m->schema = b->schema;
    m->name = arena_copy(b->a, slice_of(full.p + 1, full.n - 1));
    m->local = b->local;
    m->imported = !b->last;
    m->entry = get(get(raw, 7).bytes, 7).value != 0;
    m->known = (uint8_t)(b->own ? known_kind(name) : KNOWN_NONE);
    m->open = ranges(b, raw, 5, &m->open_n);
    m->reserved = ranges(b, raw, 9, &m->reserved_n);
    m->reserved_name = texts(b, raw, 10, &m->reserved_names_n, 0);
    m->oneof = texts(b, raw, 8, &m->oneofs_n, 1);
    m->oneof_options = texts(b, raw, 8, &m->oneofs_n, 2);
    m->options = arena_copy(b->a, get(raw, 7).bytes);
    m->inner = arena_zalloc(b->a, count(raw, 3) + 1, sizeof(void *));
    struct features outer = b->features;
    b->features = inherit(outer, b->edition, get(raw, 7).bytes, OF_MESSAGE);
    add_pending(b, m, raw, scope);
    while (wire_next(&w, &item)) {
        if (item.number == 3)
            m->inner[m->inner_n++] = add_message(b, item.bytes, m->name);
        else if (item.number == 4)
            add_enum(b, item.bytes, m->name);
        else if (item.number == 6)
            add_pending(b, NULL, item.bytes, m->name);
    }
    b->features = outer;
    return m;
}

/* Files with these names always come from libprotobuf. A type's name proves nothing, because any
 * schema can reuse the name of a well-known type. */
static bool is_own(struct slice file)
{
    static const char *const list[] = {
        "google/protobuf/any.proto",        "google/protobuf/duration.proto",
        "google/protobuf/field_mask.proto", "google/protobuf/struct.proto",
        "google/protobuf/timestamp.proto",  "google/protobuf/wrappers.proto",
    };
    for (size_t i = 0; i < sizeof list / sizeof *list; i++)
        if (slice_eq_str(file, list[i]))
            return true;
    return false;
}

static void add_file(struct builder *b, struct slice raw, bool last)
{
    struct slice package = arena_copy(b->a, get(raw, 2).bytes);
    struct wire w = wire_of(raw);
    struct wire_item item;
    bool proto3 = slice_eq_str(get(raw, 12).bytes, "proto3");
    b->edition = slice_eq_str(get(raw, 12).bytes, "editions");
    bool proto2 = !proto3 && !b->edition;
    const struct features defaults = {
        .implicit = proto3, .closed = proto2, .packed = !proto2, .verify = !proto2};
    b->features = inherit(defaults, b->edition, get(raw, 8).bytes, OF_FILE);
    b->own = is_own(get(raw, 1).bytes);
    b->last = last;
    b->schema->package = package;
    b->local = last && package.n > 0 ? (uint32_t)package.n + 1 : 0;
    b->schema->top = arena_zalloc(b->a, count(raw, 4) + 1, sizeof(void *));
    b->schema->top_n = 0; /* only the last file's list is kept */
    while (wire_next(&w, &item)) {
        if (item.number == 4)
            b->schema->top[b->schema->top_n++] = add_message(b, item.bytes, package);
        else if (item.number == 5)
            add_enum(b, item.bytes, package);
        else if (item.number == 7)
            add_pending(b, NULL, item.bytes, package);
    }
}

static enum wire_kind kind_of(uint8_t type)
{
    switch ((enum proto_type)type) {
    case PROTO_DOUBLE:
    case PROTO_FIXED64:
    case PROTO_SFIXED64:
        return WIRE_64;
    case PROTO_FLOAT:
    case PROTO_FIXED32:
    case PROTO_SFIXED32:
        return WIRE_32;
    case PROTO_STRING:
    case PROTO_BYTES:
    case PROTO_MESSAGE:
        return WIRE_SIZED;
    case PROTO_GROUP:
        return WIRE_BEGIN;
    default:
        return WIRE_VARINT;
    }
}

static struct features features_of(const struct pending *from, struct slice field)
{
    struct features features = from->features;
    struct wire w =
        wire_of(from->edition && count(field, 9) > 0 && from->m ? from->raw : SLICE_NULL);
    struct wire_item item;
    for (uint64_t i = 0, oneof = get(field, 9).value; wire_next(&w, &item);)
        if (item.number == 8 && i++ == oneof)
            features = inherit(features, true, get(item.bytes, 2).bytes, OF_ONEOF);
    return inherit(features, from->edition, get(field, 8).bytes, OF_FIELD);
}

static void add_field(struct builder *b, struct proto_message *m, const struct pending *from,
                      struct slice raw)
{
    struct proto_field *f = &m->field[m->n++];
    struct slice type = get(raw, 6).bytes, options = get(raw, 8).bytes;
    uint64_t label = get(raw, 4).value;
    bool optional3 = get(raw, 17).value != 0;
    struct features features = features_of(from, raw);
    f->name = get(raw, 1).bytes;
    f->json = get(raw, 10).bytes;
    if (from->m == NULL) {
        struct slice full = join(b, from->scope, f->name);
        f->name = f->json =
            slice_str(arena_printf(b->a, "[%.*s]", (int)(full.n - 1), (const char *)full.p + 1));
    } else {
        f->name = arena_copy(b->a, f->name);
        f->json = slice_eq(f->json, f->name) ? f->name : arena_copy(b->a, f->json);
    }
    if (get(raw, 7).bytes.n > 0)
        f->standard = arena_copy(b->a, get(raw, 7).bytes);
    f->options = arena_copy(b->a, options);
    f->number = (uint32_t)get(raw, 3).value;
    f->type = (uint8_t)get(raw, 5).value;
    const struct proto_message *held =
        f->type == PROTO_MESSAGE ? map_get(&b->messages, type) : NULL;
    if (held && features.delimited && !held->entry && !m->entry)
        f->type = PROTO_GROUP;
    f->wire = (uint8_t)kind_of(f->type);
    f->repeated = label == 3;
    f->oneof = count(raw, 9) > 0 && !optional3 ? (uint32_t)get(raw, 9).value + 1 : 0;
    f->required =
        label == 2 || (features.required && !f->repeated && !f->oneof && from->m && !m->entry);
    f->packs = f->repeated && f->wire != WIRE_SIZED && f->wire != WIRE_BEGIN;
    f->packed = f->packs && (count(options, 2) > 0 ? get(options, 2).value != 0 : features.packed);
    f->text = f->type == PROTO_STRING && features.verify;
    if (f->type == PROTO_ENUM) {
        f->symbols = map_get(&b->enums, type);
    } else if (f->type == PROTO_MESSAGE || f->type == PROTO_GROUP) {
        struct proto_message *of = map_get(&b->messages, type);
        of->held = true;
        f->message = of;
    }
    f->presence = !f->repeated && (!features.implicit || f->oneof > 0 || optional3 || f->message ||
                                   (from->edition && !from->m));
}

/* Builds a direct lookup table for small field numbers, sized to limit the unused slots. */
static void index_numbers(struct builder *b, struct proto_message *m)
{
    uint32_t most = 4 * m->n + 16;
    for (uint32_t i = 0; i < m->n && m->field[i].number < most; i++)
        m->near_n = m->field[i].number + 1;
    m->near = arena_zalloc(b->a, m->near_n + 1, sizeof(void *));
    for (uint32_t i = 0; i < m->n && m->field[i].number < m->near_n; i++)
        m->near[m->field[i].number] = &m->field[i];
}

static void finish_message(struct builder *b, struct proto_message *m)
{
    qsort(m->field, m->n, sizeof *m->field, by_number);
    m->by_name = arena_zalloc(b->a, 2 * (size_t)m->n + 1, sizeof *m->by_name);
    for (uint32_t i = 0; i < m->n; i++) {
        const struct proto_field *f = &m->field[i];
        if (f->required)
            m->field[i].bit = m->required_n++;
        m->by_name[m->by_name_n++] = (struct proto_name){f->name, i};
        if (f->json.p != f->name.p)
            m->by_name[m->by_name_n++] = (struct proto_name){f->json, i};
    }
    qsort(m->by_name, m->by_name_n, sizeof *m->by_name, by_name);
    for (uint32_t i = 1; i < m->by_name_n; i++)
        m->has_shared_name |= m->by_name[i - 1].index != m->by_name[i].index &&
                              slice_eq(m->by_name[i - 1].name, m->by_name[i].name);
    index_numbers(b, m);
}

/* Extensions are added to the fields of the message that they extend. */
static void add_fields(struct builder *b)
{
    struct wire_item item;
    for (size_t i = 0; i < b->pending_n; i++) {
        const struct pending *p = &b->pending[i];
        struct proto_message *m = p->m ? p->m : map_get(&b->messages, get(p->raw, 2).bytes);
        m->n += p->m ? count(p->raw, 2) : 1;
    }
    for (size_t i = 0; i < b->pending_n; i++) {
        struct proto_message *m = b->pending[i].m;
        if (m) {
            m->field = arena_zalloc(b->a, m->n + 1, sizeof *m->field);
            m->n = 0;
        }
    }
    for (size_t i = 0; i < b->pending_n; i++) {
        const struct pending *p = &b->pending[i];
        struct wire w = wire_of(p->raw);
        if (!p->m)
            add_field(b, map_get(&b->messages, get(p->raw, 2).bytes), p, p->raw);
        while (p->m && wire_next(&w, &item))
            if (item.number == 2)
                add_field(b, p->m, p, item.bytes);
    }
}

struct proto_schema *proto_tables(struct slice set)
{
    struct proto_schema *s = MEM_NEW(struct proto_schema);
    struct builder b = {.schema = s, .a = &s->arena};
    struct wire w = wire_of(set);
    struct wire_item item;
    arena_init(&s->arena, 0);
    while (wire_next(&w, &item))
        add_file(&b, item.bytes, w.p == w.end);
    add_fields(&b);
    s->message = arena_zalloc(&s->arena, b.pending_n + 1, sizeof(void *));
    for (size_t i = 0; i < b.pending_n; i++)
        if (b.pending[i].m) {
            finish_message(&b, b.pending[i].m);
            s->message[s->messages_n++] = b.pending[i].m;
        }
    qsort(s->message, s->messages_n, sizeof(void *), by_full_name);
    proto_set_digests(s, set);
    map_free(&b.messages);
    map_free(&b.enums);
    mem_free(b.pending);
    bytes_free(&b.name);
    return s;
}
