/* Checks whether a serializer's schema matches a known one, regardless of field order, and
 * computes digests of what the tables leave out, such as options. */
#include "protobuf/internal.h"
#include "protobuf/record_types.h"
#include "protobuf/wire.h"

#include "base/map.h"
#include "base/mem.h"

/* --- digests --- */

/* A digest is a sum of hashes, one for each value with the names that lead to it. It therefore
 * depends neither on the order of declarations nor on how an option's value is written. */

enum element { NONE, FILE_, MESSAGE, FIELD, ENUM, SYMBOL, ONEOF, SERVICE, METHOD, ELEMENTS };
enum { NUMBERS = 9, FIELD_ONEOF_INDEX = 9, FIRST_CUSTOM_OPTION = 1000 };

/* The field numbers are those of descriptor.proto. */
static const struct {
    const char *options;
    uint32_t options_number;
    uint8_t child[NUMBERS];
} elements[ELEMENTS] = {
    [FILE_] = {"google.protobuf.FileOptions",
               8,
               {[4] = MESSAGE, [5] = ENUM, [6] = SERVICE, [7] = FIELD}},
    [MESSAGE] = {"google.protobuf.MessageOptions",
                 7,
                 {[2] = FIELD, [3] = MESSAGE, [4] = ENUM, [6] = FIELD, [8] = ONEOF}},
    [FIELD] = {"google.protobuf.FieldOptions", 8, {0}},
    [ENUM] = {"google.protobuf.EnumOptions", 3, {[2] = SYMBOL}},
    [SYMBOL] = {"google.protobuf.EnumValueOptions", 3, {0}},
    [ONEOF] = {"google.protobuf.OneofOptions", 2, {0}},
    [SERVICE] = {"google.protobuf.ServiceOptions", 3, {[2] = METHOD}},
    [METHOD] = {"google.protobuf.MethodOptions", 4, {0}},
};

static uint64_t hash_number(uint64_t v, uint64_t seed)
{
    uint8_t text[8];
    be64_put(text, v);
    return hash_bytes(slice_of(text, sizeof text), seed);
}

static uint64_t hash_item(const struct wire_item *item, uint64_t path)
{
    path = hash_number(item->number, path);
    return item->kind == WIRE_SIZED ? hash_bytes(item->bytes, path)
                                    : hash_number(item->value, path);
}

/* m is the message that contains the item, or NULL if unknown. */
static uint64_t hash_option(const struct proto_message *m, const struct wire_item *item,
                            uint64_t path, uint32_t depth)
{
    const struct proto_field *f = m ? proto_field_at(m, item->number) : NULL;
    if (!f || !f->message || item->bytes.n == 0 || depth == PROTO_SCHEMA_DEPTH_MAX)
        return hash_item(item, path);
    struct wire w = wire_of(item->bytes);
    struct wire_item inner;
    uint64_t sum = 0;
    path = hash_number(item->number, path);
    while (wire_next(&w, &inner))
        sum += hash_option(f->message, &inner, path, depth + 1);
    return f->repeated ? hash_number(sum, path) : sum;
}

/* debug_redact, retention and targets. Like custom options, they are not in the normal form. */
static bool is_newer_option(enum element kind, uint32_t number)
{
    return kind == FIELD ? number == 16 || number == 17 || number == 19
                         : kind == SYMBOL && number == 3;
}

static void add_options(struct proto_schema *s, enum element kind, struct slice raw, uint64_t path)
{
    const struct proto_message *m = proto_find_message(s, slice_str(elements[kind].options));
    struct wire w = wire_of(raw);
    struct wire_item item;
    while (wire_next(&w, &item)) {
        uint64_t hash = hash_option(m, &item, ~path, 0);
        s->digest += hash;
        if (item.number >= FIRST_CUSTOM_OPTION || is_newer_option(kind, item.number))
            s->custom_options += hash;
    }
}

/* Nesting is bounded by text.cc. */
static void add_element(struct proto_schema *s, enum element kind, struct slice raw, uint64_t path)
{
    struct wire w = wire_of(raw);
    struct wire_item item;
    if (!wire_next(&w, &item) || /* its name */
        (kind == FILE_ && slice_starts(item.bytes, SLICE_LIT("google/protobuf/"))))
        return;
    path = hash_item(&item, path + kind);
    s->digest += path;
    while (wire_next(&w, &item)) {
        uint8_t child = item.number < NUMBERS ? elements[kind].child[item.number] : NONE;
        if (child != NONE)
            add_element(s, (enum element)child, item.bytes, path);
        else if (item.number == elements[kind].options_number)
            add_options(s, kind, item.bytes, path);
        else if (kind != FIELD || item.number != FIELD_ONEOF_INDEX)
            s->digest += hash_item(&item, path);
    }
}

void proto_set_digests(struct proto_schema *s, struct slice set)
{
    struct wire w = wire_of(set);
    struct wire_item item;
    while (wire_next(&w, &item))
        add_element(s, FILE_, item.bytes, 0);
}

/* --- tables --- */

static bool same_enum(const struct proto_enum *a, const struct proto_enum *b)
{
    if (!slice_eq(a->name, b->name) || a->n != b->n || a->closed != b->closed)
        return false;
    for (uint32_t i = 0; i < a->n; i++)
        if (!slice_eq(a->by_name[i].name, b->by_name[i].name) ||
            a->symbol[a->by_name[i].index].number != b->symbol[b->by_name[i].index].number)
            return false;
    return true;
}

static struct slice oneof_name(const struct proto_message *m, const struct proto_field *f)
{
    return f->oneof ? m->oneof[f->oneof - 1] : SLICE_LIT("");
}

/* Messages are paired by name, so a list of the writer's is enough. */
struct walk {
    struct map seen; /* names of messages and enums */
    struct {
        const struct proto_message *message;
    } * item;
    size_t n, cap;
};

static bool add_message(struct walk *w, const struct proto_message *a,
                        const struct proto_message *b)
{
    if (map_put(&w->seen, a->name, w) == NULL) {
        MEM_ROOM(w->item, w->n, w->cap, 32);
        w->item[w->n++].message = a;
    }
    return slice_eq(a->name, b->name);
}

/* A value identifies its message by position, so the order must be the same. Map entry types are
 * skipped, because they move with their fields. */
static bool add_declared(struct walk *w, struct proto_message *const *a, uint32_t a_n,
                         struct proto_message *const *b, uint32_t b_n)
{
    for (uint32_t i = 0, k = 0;; i++, k++) {
        while (i < a_n && a[i]->entry)
            i++;
        while (k < b_n && b[k]->entry)
            k++;
        if (i == a_n || k == b_n)
            return i == a_n && k == b_n;
        if (!add_message(w, a[i], b[k]))
            return false;
    }
}

static bool same_fields(struct walk *w, const struct proto_message *a,
                        const struct proto_message *b)
{
    for (uint32_t i = 0; a->n == b->n && i < a->n; i++) {
        const struct proto_field *x = &a->field[i], *y = &b->field[i];
        if (x->number != y->number || !slice_eq(x->name, y->name) || x->type != y->type ||
            x->repeated != y->repeated || x->required != y->required || x->text != y->text ||
            x->presence != y->presence || !slice_eq(oneof_name(a, x), oneof_name(b, y)) ||
            (x->message && !add_message(w, x->message, y->message)))
            return false;
        if (x->symbols && (!slice_eq(x->symbols->name, y->symbols->name) ||
                           (map_put(&w->seen, x->symbols->name, w) == NULL &&
                            !same_enum(x->symbols, y->symbols))))
            return false;
    }
    return a->n == b->n;
}

bool proto_same_message(const struct proto_message *a, const struct proto_message *b)
{
    struct walk w = {0};
    bool same = add_message(&w, a, b);
    for (size_t i = 0; same && i < w.n; i++)
        same = same_fields(&w, w.item[i].message,
                           proto_find_message(b->schema, w.item[i].message->name));
    map_free(&w.seen);
    mem_free(w.item);
    return same;
}

bool proto_same_enums(const struct proto_message *a, const struct proto_message *b)
{
    struct map known = {0};
    bool same = true;
    for (struct proto_enum *e = b->schema->enums; e; e = e->next)
        map_put(&known, e->name, e);
    for (const struct proto_enum *e = a->schema->enums; e && same; e = e->next) {
        const struct proto_enum *other = map_get(&known, e->name);
        same = !other || same_enum(e, other);
    }
    map_free(&known);
    return same;
}

enum schema_likeness proto_likeness(const struct proto_message *writer,
                                    const struct proto_message *known)
{
    const struct proto_schema *a = writer->schema, *b = known->schema;
    struct walk w = {0};
    bool same = add_declared(&w, a->top, a->top_n, b->top, b->top_n);
    for (size_t i = 0; same && i < w.n; i++) {
        const struct proto_message *m = w.item[i].message, *other = proto_find_message(b, m->name);
        same =
            same_fields(&w, m, other) &&
            (m->imported || add_declared(&w, m->inner, m->inner_n, other->inner, other->inner_n));
    }
    map_free(&w.seen);
    mem_free(w.item);
    if (!same)
        return SCHEMA_DIFFERENT;
    if (a->custom_options != 0 && a->custom_options != b->custom_options)
        return SCHEMA_ANNOTATED;
    return a->digest == b->digest ? SCHEMA_SAME : SCHEMA_SAME_BYTES;
}
