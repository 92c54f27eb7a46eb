/* Outlines a schema, finds replacements, and splices them into valid values. */
#include "avro/mask.h"

#include "avro/internal.h"
#include "avro/reader.h"
#include "base/map.h"
#include "base/neutral.h"

/* ---- the outline ---- */

struct type_walk {
    struct outliner *o;
    const struct avro_schema *schema;
    struct map types; /* by the address of the Avro type */
};

/* The parts of a new type are outlined later. */
static struct outline *outline_of_type(struct type_walk *w, const struct avro_type *t)
{
    static const enum outline_kind kinds[AVRO_KINDS] = {[AVRO_RECORD] = OUTLINE_RECORD,
                                                        [AVRO_ARRAY] = OUTLINE_ARRAY,
                                                        [AVRO_MAP] = OUTLINE_MAP,
                                                        [AVRO_UNION] = OUTLINE_UNION};
    uintptr_t address = (uintptr_t)t;
    struct slice key = slice_of(&address, sizeof address);
    struct outline *type = map_get(&w->types, key);
    if (type)
        return type;
    type = outline_add(w->o, kinds[t->kind], t);
    type->is_tagged = outline_has_tag(w->o, &w->schema->documents[t->document], t->node);
    type->has_positions = t->kind == AVRO_RECORD;
    type->is_one_value = t->kind == AVRO_RECORD && readable_is_scaled_decimal(t);
    if (t->kind == AVRO_RECORD)
        type->name = t->name;
    map_put(&w->types, key, type);
    return type;
}

/* Does the type of a field contain a use of a named type with a tag, as in {"type": "Address",
 * "confluent:tags": [...]}? Such a use has no avro_type of its own. */
static bool has_tagged_reference(const struct outliner *o, const struct json_doc *d, uint32_t type)
{
    for (uint32_t i = type; o->tags_n && i < d->node[type].next;) {
        bool is_object = json_type(d, i) == JSON_OBJECT;
        bool is_record = is_object && json_get(d, i, "fields") != JSON_NONE;
        bool is_tagged = !is_record && outline_has_tag(o, d, i);
        for (int kind = 0; is_tagged && kind < AVRO_UNION; kind++)
            is_tagged =
                !json_string_is(d, json_get(d, i, "type"), slice_str(avro_kind_names[kind]));
        if (is_tagged)
            return true;
        i = is_record ? d->node[i].next : i + 1;
    }
    return false;
}

static void outline_fields(struct type_walk *w, struct outline *type, const struct avro_type *t)
{
    const struct json_doc *d = &w->schema->documents[t->document];
    uint32_t fields = json_get(d, t->node, "fields"), node = json_first(d, fields);
    for (uint32_t i = 0; i < t->n; i++, node = json_sibling(d, fields, node)) {
        uint32_t list = t->field[i].aliases, n = 1;
        bool has_aliases = json_type(d, list) == JSON_ARRAY;
        struct slice *name =
            arena_zalloc(w->o->arena, 1 + (has_aliases ? d->node[list].count : 0), sizeof *name);
        name[0] = t->field[i].name;
        for (uint32_t k = has_aliases ? json_first(d, list) : JSON_NONE; k != JSON_NONE;
             k = json_sibling(d, list, k))
            if (json_type(d, k) == JSON_STRING)
                name[n++] = json_string(d, k, w->o->arena);
        bool is_tagged = outline_has_tag(w->o, d, node) ||
                         has_tagged_reference(w->o, d, json_get(d, node, "type"));
        type->member[i] = (struct outline_member){name, n, outline_of_type(w, t->part[i]),
                                                  is_tagged, .is_required = true};
    }
}

/* A branch cannot be replaced without the union's index, so its tag counts for the union. */
static void outline_branches(struct type_walk *w, struct outline *type, const struct avro_type *t)
{
    struct slice *name = arena_zalloc(w->o->arena, t->n + 1, sizeof *name);
    for (uint32_t i = 0; i < t->n; i++) {
        name[i] = avro_branch_name(t->part[i]);
        type->member[i] = (struct outline_member){&name[i], 1, outline_of_type(w, t->part[i]),
                                                  .is_required = true};
        type->is_tagged |= type->member[i].type->is_tagged;
    }
}

/* A single value that a union allows in place of an array is as personal as the array's items. */
static bool may_be_one_tagged_item(const struct outline *type)
{
    bool has_tagged_items = false, has_single = false;
    for (uint32_t i = 0; type->kind == OUTLINE_UNION && i < type->n; i++) {
        const struct outline *branch = type->member[i].type;
        const struct avro_type *t = branch->source;
        has_tagged_items |= branch->item && branch->item->is_tagged;
        has_single |= !branch->item && t->kind != AVRO_NULL;
    }
    return has_tagged_items && has_single;
}

static bool outline_schema(const void *compiled, struct outliner *o)
{
    struct type_walk w = {.o = o, .schema = compiled};
    o->context = (void *)(uintptr_t)compiled;
    outline_set_root(o, outline_of_type(&w, w.schema->root));
    for (struct outline *type = o->first; type; type = type->newer) {
        const struct avro_type *t = type->source;
        if (t->kind == AVRO_RECORD || t->kind == AVRO_UNION) {
            type->n = t->n;
            type->member = arena_zalloc(o->arena, t->n + 1, sizeof *type->member);
            (t->kind == AVRO_RECORD ? outline_fields : outline_branches)(&w, type, t);
        } else if (t->kind == AVRO_ARRAY) {
            type->item = outline_of_type(&w, t->part[0]);
        } else if (t->kind == AVRO_MAP) {
            type->other = outline_of_type(&w, t->part[0]);
        }
    }
    for (struct outline *type = o->last; type; type = type->older)
        type->is_tagged |= may_be_one_tagged_item(type);
    map_free(&w.types);
    return true;
}

/* ---- replacements ---- */

struct zero_writer {
    const struct avro_schema *schema;
    const struct mask_target *target;
    struct bytes *out;
    int steps, depth_max;
    struct bytes pointer; /* from the target */
    /* The second search does not enter a record again, so it can afford to go deeper. */
    bool avoids_recursion;
    const struct avro_type *open[MASK_DEEP_ZERO_DEPTH_MAX + 1]; /* by depth */
};

/* The schema as it would be with `t` as its root. It owns nothing. */
static struct avro_schema schema_of_part(const struct avro_schema *s, const struct avro_type *t)
{
    struct avro_schema part = *s;
    part.root = t;
    return part;
}

/* Keeps what was appended since `start` if it is a valid value of the type. */
static bool keep_value(const struct zero_writer *z, const struct avro_type *t, size_t start,
                       bool is_written)
{
    struct avro_schema part = schema_of_part(z->schema, t);
    struct avro_scratch *scratch = avro_scratch_new();
    struct slice value = z->out->n > start ? slice_from(bytes_slice(z->out), start) : SLICE_LIT("");
    bool is_valid = is_written && avro_judge(&part, value, scratch, NULL) == SCHEMA_VALID;
    avro_scratch_free(scratch);
    if (!is_valid)
        z->out->n = start;
    return is_valid;
}

/* Debezium lists the symbols of an Enum with commas. Returns the first that has no escape. */
static struct slice first_allowed_symbol(const struct json_doc *d, uint32_t type)
{
    uint32_t allowed = json_get(d, json_get(d, type, "connect.parameters"), "allowed");
    if (json_type(d, allowed) != JSON_STRING)
        return SLICE_LIT("");
    struct slice list = json_raw(d, allowed);
    for (size_t start = 0, i = 0; i <= list.n; i++) {
        if (i < list.n && (list.p[i] != ',' || (i > 0 && list.p[i - 1] == '\\')))
            continue;
        struct slice symbol = slice_of(list.p + start, i - start);
        if (!slice_find(symbol, '\\'))
            return symbol;
        start = i + 1;
    }
    return SLICE_LIT("");
}

struct named_zero {
    const char *attribute, *name;
    const char *zero, *format; /* one of them; a format is as in JSON Schema */
};

static struct slice zero_of_format(const char *format)
{
    struct slice json = neutral_json(slice_str(format));
    return slice_of(json.p + 1, json.n - 2);
}

/* Returns SLICE_NULL if the type has none of the names. */
static struct slice find_zero(const struct json_doc *d, uint32_t type, const struct named_zero *row,
                              size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (json_string_is(d, json_get(d, type, row[i].attribute), slice_str(row[i].name)))
            return row[i].zero ? slice_str(row[i].zero) : zero_of_format(row[i].format);
    return SLICE_NULL;
}

static struct slice zero_string(const struct json_doc *d, const struct avro_type *t)
{
    static const struct named_zero uuids[] = {
        {"connect.name", "io.debezium.data.Uuid", .format = "uuid"},
        {"pydantic-class", "UUID1", .format = "uuid1"},
        {"pydantic-class", "UUID3", .format = "uuid3"},
        {"pydantic-class", "UUID4", .format = "uuid4"},
        {"pydantic-class", "UUID5", .format = "uuid5"},
    };
    static const struct named_zero others[] = {
        {"connect.name", "io.debezium.data.Json", .zero = "null"},
        {"connect.name", "io.debezium.time.Interval", .zero = "P0Y0M0DT0H0M0S"},
        {"connect.name", "io.debezium.time.IsoDate", .zero = "1970-01-01Z"},
        {"connect.name", "io.debezium.time.IsoTime", .format = "time"},
        {"connect.name", "io.debezium.time.IsoTimestamp", .format = "date-time"},
        {"connect.name", "io.debezium.time.ZonedTime", .format = "time"},
        {"connect.name", "io.debezium.time.ZonedTimestamp", .format = "date-time"},
        {"java-class", "java.math.BigDecimal", .format = "decimal"},
        {"java-class", "java.math.BigInteger", .format = "decimal"},
        {"java-class", "java.net.URL", .format = "uri"},
        {"pydantic-class", "EmailStr", .format = "email"},
        {"pydantic-class", "NameEmail", .format = "email"},
        {"pydantic-class", "AnyUrl", .format = "uri"},
        {"pydantic-class", "AnyHttpUrl", .format = "uri"},
        {"pydantic-class", "HttpUrl", .format = "uri"},
        {"pydantic-class", "IPvAnyAddress", .format = "ipv4"},
    };
    struct slice zero = find_zero(d, t->node, uuids, sizeof uuids / sizeof *uuids);
    if (!zero.p && !t->meaning)
        zero = find_zero(d, t->node, others, sizeof others / sizeof *others);
    if (zero.p)
        return zero;
    if (t->logical == LOGICAL_UUID)
        return zero_of_format("uuid");
    return json_string_is(d, json_get(d, t->node, "connect.name"),
                          SLICE_LIT("io.debezium.data.Enum"))
               ? first_allowed_symbol(d, t->node)
               : SLICE_LIT("");
}

/* The zero of a string or bytes. It is not empty for types that readers convert to a number or a
 * time, because they would fail. */
static struct slice zero_content(const struct avro_schema *s, const struct avro_type *t)
{
    const struct json_doc *d = &s->documents[t->document];
    if (t->kind == AVRO_STRING)
        return zero_string(d, t);
    if (slice_eq_str(slice_str(logical_name(t)), "big-decimal"))
        return SLICE_LIT("\2\0\0"); /* one zero byte, and the scale */
    bool is_decimal = t->logical == LOGICAL_DECIMAL ||
                      json_string_is(d, json_get(d, t->node, "connect.name"),
                                     SLICE_LIT("org.apache.kafka.connect.data.Decimal"));
    return is_decimal ? SLICE_LIT("\0") : SLICE_LIT("");
}

/* A schema that was compiled leniently may have invalid defaults. An empty one may be valid but
 * unreadable. */
static bool put_default(struct zero_writer *z, const struct avro_type *t, uint32_t document,
                        uint32_t node)
{
    if (node == JSON_NONE)
        return false;
    if ((t->kind == AVRO_BYTES || t->kind == AVRO_STRING) && zero_content(z->schema, t).n &&
        json_string_is(&z->schema->documents[document], node, SLICE_LIT("")))
        return false;
    size_t start = z->out->n;
    struct arena a = {0};
    struct encoder e = {.schema = z->schema,
                        .doc = &z->schema->documents[document],
                        .arena = &a,
                        .out = z->out,
                        .is_default = true,
                        .counts_bytes = true,
                        .steps = MASK_ZERO_MAX_BYTES};
    bool is_written = encode_value(&e, t, node);
    arena_free(&a);
    return keep_value(z, t, start, is_written);
}

static bool put_zero_bytes(struct bytes *out, size_t n)
{
    if (out->n + n > MASK_ZERO_MAX_BYTES)
        return false;
    for (size_t i = 0; i < n; i++)
        bytes_add_u8(out, 0);
    return true;
}

static enum mask_replacement put_replacement(struct zero_writer *z, const struct avro_type *t,
                                             const struct avro_type *record, uint32_t field,
                                             int depth);

static bool put_given(struct zero_writer *z, const struct avro_type *t, struct slice json)
{
    struct avro_schema part = schema_of_part(z->schema, t);
    size_t start = z->out->n;
    return keep_value(z, t, start,
                      avro_from_json(&part, &(struct conversion){.json = json, .out = z->out}) ==
                          SCHEMA_VALID);
}

static bool put_zero_record(struct zero_writer *z, const struct avro_type *t, int depth)
{
    size_t pointer_n = z->pointer.n;
    bool is_put = true;
    for (int i = 0; z->avoids_recursion && i < depth; i++)
        is_put &= z->open[i] != t;
    for (uint32_t i = 0; is_put && i < t->n; i++) {
        bytes_add_u8(&z->pointer, '/');
        json_pointer_escape(t->field[i].name, &z->pointer);
        const struct mask_given *given = mask_given_at(z->target, bytes_slice(&z->pointer));
        if (given && put_given(z, t->part[i], given->json))
            mask_given_use(z->target, given);
        else
            is_put = put_replacement(z, t->part[i], t, i, depth + 1) != MASK_IMPOSSIBLE;
        z->pointer.n = pointer_n;
    }
    return is_put;
}

static bool put_zero(struct zero_writer *z, const struct avro_type *t, int depth)
{
    size_t start = z->out->n;
    switch ((enum avro_kind)t->kind) {
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        return put_zero_bytes(z->out, t->kind == AVRO_FLOAT ? sizeof(float) : sizeof(double));
    case AVRO_FIXED:
        return put_zero_bytes(z->out, t->n);
    case AVRO_BYTES:
    case AVRO_STRING:
        encode_sized(z->out, zero_content(z->schema, t));
        return true;
    case AVRO_ENUM:
        return put_default(z, t, t->document,
                           json_get(&z->schema->documents[t->document], t->node, "default")) ||
               put_zero_bytes(z->out, 1);
    case AVRO_RECORD:
        if (readable_is_scaled_decimal(t)) {
            encode_long(z->out, 0);
            encode_sized(z->out, SLICE_LIT("\0"));
            return true;
        }
        return put_zero_record(z, t, depth);
    case AVRO_UNION:
        for (uint32_t i = 0; i < t->n; i++, z->out->n = start) {
            encode_long(z->out, i);
            if (put_replacement(z, t->part[i], NULL, 0, depth + 1) != MASK_IMPOSSIBLE)
                return true;
        }
        return false;
    default:
        return put_zero_bytes(z->out, 1);
    }
}

static bool is_geometry_bytes(const struct avro_type *record, uint32_t field)
{
    return record->part[field]->kind == AVRO_BYTES &&
           slice_eq_str(record->field[field].name, "wkb") &&
           (slice_eq_str(record->name, "io.debezium.data.geometry.Geometry") ||
            slice_eq_str(record->name, "io.debezium.data.geometry.Geography"));
}

/* `record` is NULL unless the value is that field of it. */
static enum mask_replacement put_replacement(struct zero_writer *z, const struct avro_type *t,
                                             const struct avro_type *record, uint32_t field,
                                             int depth)
{
    if (depth > z->depth_max || --z->steps < 0)
        return MASK_IMPOSSIBLE;
    z->open[depth] = t;
    if (t->kind == AVRO_NULL)
        return MASK_NULL;
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++) {
        if (t->part[i]->kind == AVRO_NULL) {
            encode_long(z->out, i);
            return MASK_NULL;
        }
    }
    if (record && is_geometry_bytes(record, field)) {
        static const uint8_t origin[21] = {1, 1}; /* POINT(0 0) in little-endian WKB */
        encode_sized(z->out, slice_of(origin, sizeof origin));
        return MASK_ZERO;
    }
    if (record && put_default(z, t, record->document, record->field[field].standard))
        return MASK_DEFAULT;
    return put_zero(z, t, depth) ? MASK_ZERO : MASK_IMPOSSIBLE;
}

static enum mask_replacement put_target(struct zero_writer *z)
{
    const struct mask_target *target = z->target;
    const struct avro_type *t = target->type->source;
    bool is_field = target->member && target->parent->kind == OUTLINE_RECORD; /* not a branch */
    size_t start = z->out->n;
    enum mask_replacement found =
        is_field ? put_replacement(z, t, target->parent->source,
                                   (uint32_t)(target->member - target->parent->member), 0)
                 : put_replacement(z, t, NULL, 0, 0);
    return keep_value(z, t, start, found != MASK_IMPOSSIBLE) ? found : MASK_IMPOSSIBLE;
}

static enum mask_replacement replace_part(const void *context, const struct mask_target *target,
                                          struct bytes *out)
{
    struct zero_writer z = {.schema = context,
                            .target = target,
                            .out = out,
                            .steps = MASK_ZERO_STEPS,
                            .depth_max = MASK_ZERO_DEPTH_MAX};
    if (target->given.p)
        return put_given(&z, target->type->source, target->given) ? MASK_GIVEN : MASK_IMPOSSIBLE;
    enum mask_replacement found = put_target(&z);
    if (found == MASK_IMPOSSIBLE) {
        z.steps = MASK_DEEP_ZERO_STEPS;
        z.depth_max = MASK_DEEP_ZERO_DEPTH_MAX;
        z.avoids_recursion = target->findings->is_searched = true;
        found = put_target(&z);
    }
    bytes_free(&z.pointer);
    return found;
}

/* ---- pseudonyms ---- */

static unsigned forms_of_type(const struct avro_type *t)
{
    if (t->logical == LOGICAL_UUID || (t->kind == AVRO_FIXED && t->n == MASK_ID_UUID_BYTES))
        return t->logical == LOGICAL_DECIMAL ? 0 : MASK_ID_UUID;
    if (t->meaning || t->logical)
        return 0;
    if (t->kind == AVRO_STRING || t->kind == AVRO_BYTES)
        return MASK_ID_STRINGS;
    return t->kind == AVRO_LONG ? MASK_ID_NUMBER : 0;
}

static struct mask_id_fit fit_ids_of_part(const void *context, const struct mask_target *target)
{
    const struct avro_type *t = target->type->source;
    struct mask_id_fit fit = {0};
    (void)context;
    for (uint32_t i = 0; i < (t->kind == AVRO_UNION ? t->n : 1); i++) {
        const struct avro_type *branch = t->kind == AVRO_UNION ? t->part[i] : t;
        fit.pseudonyms |= (uint8_t)forms_of_type(branch);
        fit.ids |= (uint8_t)(branch->kind == AVRO_INT ? MASK_ID_NUMBER : forms_of_type(branch));
    }
    return fit;
}

/* Returns false if the value needs the edge's replacement instead. */
static bool put_avro_pseudonym(struct mask_splice *s, const struct mask_edge *e,
                               const struct avro_type *t, struct reader r)
{
    uint8_t room[MASK_ID_TEXT_SIZE];
    int64_t number = 0;
    if (t->kind == AVRO_UNION) {
        (void)read_long(&r, &number);
        t = t->part[number];
    }
    const uint8_t *from = r.p;
    struct mask_id id = {e->kind, SLICE_NULL, MASK_STORED_AS_TEXT, forms_of_type(t)};
    struct mask_pseudonym made;
    if (!id.forms)
        return t->kind == AVRO_NULL;
    if (t->kind == AVRO_LONG) {
        (void)read_long(&r, &number);
        id.id = mask_id_digits((uint64_t)number, true, room);
        id.storage = MASK_STORED_AS_NUMBER;
    } else if (t->kind == AVRO_FIXED) {
        id.id = mask_id_uuid_text(from, room);
    } else {
        (void)read_sized(&r, &id.id);
        id.storage = t->kind == AVRO_BYTES ? MASK_STORED_AS_BYTES : MASK_STORED_AS_TEXT;
    }
    enum mask_id_action action = mask_id_convert(s->ids, id, &made);
    if (action != MASK_ID_WRITE)
        return action == MASK_ID_KEEP;
    mask_cut(s, e->kind_digest, from, r.end);
    if (t->kind == AVRO_LONG)
        encode_long(s->out, (int64_t)made.number);
    else if (t->kind == AVRO_FIXED)
        mask_append(s->out, made.uuid, sizeof made.uuid);
    else
        encode_sized(s->out, mask_pseudonym_text(&made));
    return true;
}

/* ---- values: validation has limited their depth and the number of their parts ---- */

static void mask_datum(struct mask_splice *s, struct reader *r, const struct avro_type *t,
                       const struct mask_place *place);

/* Strings and numbers, which most fields are, are skipped without a call. */
static inline void mask_or_skip(struct mask_splice *s, struct reader *r, const struct avro_type *t,
                                const struct mask_place *place)
{
    struct slice bytes;
    if (t->kind == AVRO_STRING || t->kind == AVRO_BYTES)
        (void)read_sized(r, &bytes);
    else if (t->kind == AVRO_INT || t->kind == AVRO_LONG || t->kind == AVRO_ENUM)
        while (*r->p++ >= 0x80) {
        }
    else
        mask_datum(s, r, t, place);
}

static bool takes_scalar_branch(const struct avro_type *u, struct reader r)
{
    int64_t branch = 0;
    (void)read_long(&r, &branch);
    enum avro_kind kind = u->part[branch]->kind;
    return kind != AVRO_RECORD && kind != AVRO_ARRAY && kind != AVRO_MAP;
}

/* `entry` is where the part begins: at its key, if it has one. Returns whether it remains. */
static inline bool mask_part(struct mask_splice *s, struct reader *r, const struct avro_type *t,
                             const struct mask_edge *e, const uint8_t *entry)
{
    const uint8_t *value = r->p;
    bool is_hidden = e->is_hidden || (e->hides_scalar && takes_scalar_branch(t, *r));
    mask_or_skip(s, r, t, is_hidden ? NULL : e->into);
    if (!is_hidden || (e->kind.p && put_avro_pseudonym(s, e, t, (struct reader){value, r->p})))
        return true;
    mask_hide(s, e, e->replacement == MASK_ABSENT ? entry : value, r->p);
    return e->replacement != MASK_ABSENT;
}

/* A block that has changed gets its new count and loses its size. An emptied one is removed,
 * because a count of 0 would end the array or map. */
static void mask_blocks(struct mask_splice *s, struct reader *r, const struct avro_type *t,
                        const struct mask_place *place)
{
    static const struct mask_edge copied;
    uint64_t items;
    int64_t size;
    for (const uint8_t *head = r->p; read_block(r, &items, &size) && items > 0; head = r->p) {
        size_t position = mask_position(s, head), head_bytes = (size_t)(r->p - head);
        uint32_t edits = s->edits;
        int64_t kept = 0;
        for (uint64_t i = 0; i < items; i++) {
            const uint8_t *entry = r->p;
            const struct mask_edge *e = place ? &place->item : &copied;
            struct slice key;
            if (t->kind == AVRO_MAP && read_sized(r, &key) && place)
                e = mask_edge_named(place, key);
            kept += mask_part(s, r, t->part[0], e, entry);
        }
        if (s->edits != edits) {
            uint8_t count[10];
            mask_patch(s, position, head_bytes,
                       slice_of(count, kept ? varint_put(count, zigzag_encode(kept)) : 0));
        }
    }
}

static void mask_datum(struct mask_splice *s, struct reader *r, const struct avro_type *t,
                       const struct mask_place *place)
{
    const uint8_t *first = r->p;
    int64_t branch = 0;
    switch ((enum avro_kind)t->kind) {
    case AVRO_RECORD:
        for (uint32_t i = 0; i < t->n; i++)
            if (place)
                (void)mask_part(s, r, t->part[i], &place->member[i], r->p);
            else
                mask_or_skip(s, r, t->part[i], NULL);
        break;
    case AVRO_UNION:
        (void)read_long(r, &branch);
        mask_or_skip(s, r, t->part[branch], place ? place->member[branch].into : NULL);
        if (place && place->member[branch].is_hidden) /* its replacement is that of the union */
            mask_hide(s, &place->member[branch], first, r->p);
        break;
    case AVRO_ARRAY:
    case AVRO_MAP:
        mask_blocks(s, r, t, place);
        break;
    case AVRO_FIXED:
        r->p += t->n;
        break;
    case AVRO_FLOAT:
    case AVRO_DOUBLE:
        r->p += t->kind == AVRO_FLOAT ? sizeof(float) : sizeof(double);
        break;
    default:
        r->p += t->kind == AVRO_BOOLEAN;
    }
}

static void mask_root(const void *context, const struct mask_edge *root, struct mask_splice *s)
{
    struct reader r = {s->begin, s->end};
    (void)context;
    if (root->into || root->is_hidden)
        (void)mask_part(s, &r, root->type->source, root, r.p);
}

const struct mask_format avro_mask_format = {.outline = outline_schema,
                                             .replace = replace_part,
                                             .fit_ids = fit_ids_of_part,
                                             .apply = mask_root};
