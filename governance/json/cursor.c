/* Reads values by their shapes, in any syntax. Validation has rejected duplicate names, so a search
 * stops at the first match. */
#include "json/cursor.h"

#include "base/codec.h"
#include "cel/decimal.h"
#include "cel/times.h"
#include "json/internal.h"

enum {
    /* With more fields than this, a field among the first few members is found without an index. */
    WIDE_FIELDS = 64,
    WIDE_MEMBERS = 4,
    DOUBLE_STEPS = 8, /* to convert a number with a fraction */
};

/* ---- scalars ---- */

static struct cel_value base64_value(struct cel_run *run, struct slice text)
{
    /* The buffer is large enough, so base64_get does not grow it. */
    struct bytes out = {.p = cel_alloc(run, text.n + 4), .cap = text.n + 4};
    return out.p && base64_get(text, &out) ? cel_bytes(slice_of(out.p, out.n))
                                           : cel_error("a string is not base64");
}

void json_shape_string(struct cel_run *run, const struct json_shape *shape, struct slice text,
                       struct cel_value *out)
{
    if (shape->text == FORM_STRING || !cel_charge_bytes(run, text.n))
        cel_set_string(out, text);
    else if (shape->text == FORM_DATE_TIME)
        cel_timestamp_read(text, true, out);
    else if (shape->text == FORM_DECIMAL)
        *out = cel_decimal_of_text(text);
    else
        *out = shape->text == FORM_DATE ? cel_lazy_date(text) : base64_value(run, text);
    if (run->expects_invalid && out->kind == CEL_ERROR && run->steps >= 0)
        cel_set_string(out, text);
}

void json_shape_integer(const struct json_shape *shape, uint64_t magnitude, bool negative,
                        struct cel_value *out)
{
    if (shape->number != CEL_DECIMAL && shape->number != CEL_DOUBLE &&
        magnitude <= (uint64_t)INT64_MAX + negative)
        cel_set_int(out, (int64_t)(negative ? 0 - magnitude : magnitude));
    else if (shape->standard)
        *out = cel_double(negative ? -(double)magnitude : (double)magnitude);
    else
        cel_set_decimal(out, magnitude, 0, negative);
}

struct cel_value json_shape_number(struct cel_run *run, const struct json_shape *shape,
                                   struct slice text)
{
    uint64_t magnitude;
    double real;
    if (shape->number == CEL_INT || (shape->number == CEL_DYN && !slice_find(text, '.'))) {
        struct decimal d = decimal_of(text);
        struct cel_value whole;
        if (decimal_magnitude(&d, &magnitude)) {
            json_shape_integer(shape, magnitude, d.negative, &whole);
            return whole;
        }
    }
    if (!shape->standard)
        return cel_decimal_of_text(text);
    struct json_node node = {.length = (uint32_t)text.n, .type = JSON_NUMBER};
    return cel_charge(run, DOUBLE_STEPS) &&
                   json_double(&(struct json_doc){.text = text, .node = &node, .n = 1}, 0, &real)
               ? cel_double(real)
               : cel_error("a number is out of range");
}

/* ---- lists and maps ---- */

uint32_t json_shape_lookup(struct cel_run *run, const struct json_shape *shape, struct slice name)
{
    for (uint32_t i = json_name_hash(name);; i++) {
        uint32_t number = shape->table[i & shape->mask];
        if (number == 0 || text_eq(shape->message.type->fields[number - 1].name, name))
            return number;
        if (!cel_charge(run, 1 + name.n / CEL_BYTES_PER_STEP))
            return 0;
    }
}

static bool next_child(struct cel_run *run, const struct cel_lazy_class *cls,
                       const struct cel_source *from, struct cel_iterator *it,
                       struct cel_value *key, struct cel_value *out)
{
    const struct json_syntax *syntax = from->context;
    const struct json_shape *shape = cls->host, *child = shape->element;
    uint32_t at = (uint32_t)it->at[0], left = (uint32_t)it->at[1];
    struct slice name = SLICE_NULL;
    if (!syntax->next(run, from->data, &at, &left, cls->kind == CEL_MAP ? &name : NULL))
        return false;
    it->at[0] = at;
    it->at[1] = left;
    if (key) {
        uint32_t number = shape->table ? json_shape_lookup(run, shape, name) : 0;
        child = number ? shape->field[number - 1].shape : shape->other;
        cel_set_string(key, name);
    }
    if (out)
        syntax->value(run, child, slice_from(from->data, at), out);
    return true;
}

/* ---- messages: the index has the offsets of the fields that the scan has passed ---- */

/* Returns the offset, 0 if the field is absent, or JSON_SCAN_ENDED if there are more members. */
static __attribute__((noinline)) uint32_t
search_first_members(struct cel_run *run, const struct cel_source *from, struct slice wanted)
{
    const struct json_syntax *syntax = from->context;
    struct slice name;
    for (uint32_t i = 0, offset = 0, left = 0; i < WIDE_MEMBERS; i++) {
        if (!syntax->next(run, from->data, &offset, &left, &name))
            return 0;
        if (text_eq(name, wanted))
            return offset;
    }
    return JSON_SCAN_ENDED;
}

/* 0: absent. */
static inline __attribute__((always_inline)) uint32_t
offset_of_field(struct cel_run *run, const struct json_shape *shape, struct cel_lazy_message *m,
                const struct cel_field *f)
{
    const struct json_syntax *syntax = m->from.context;
    const struct cel_type *type = shape->message.type;
    uint32_t *offset = m->index;
    if (!offset) {
        bool is_wide = type->n_fields > WIDE_FIELDS && m->count++ < WIDE_MEMBERS;
        uint32_t near = is_wide ? search_first_members(run, &m->from, f->name) : JSON_SCAN_ENDED;
        if (near != JSON_SCAN_ENDED)
            return near;
        m->index = offset = cel_lazy_index(run, (type->n_fields + 1) * sizeof *offset);
        if (!offset)
            return 0;
        m->count = 0;
    }
    const uint32_t *wanted = &offset[f - type->fields + 1];
    if (*wanted == 0 && m->at != JSON_SCAN_ENDED)
        syntax->scan(run, shape, m, wanted);
    return *wanted;
}

static bool object_field(struct cel_run *run, const struct cel_value *self,
                         const struct cel_field *f, struct cel_value *out)
{
    const struct json_shape *shape = (const struct json_shape *)self->object.cls;
    const struct json_shape_field *field = f->host;
    struct cel_lazy_message *m = cel_lazy_state(self);
    const struct json_syntax *syntax = m->from.context;
    if (cel_lazy_recall(run, m, f, out))
        return true;
    uint32_t offset = offset_of_field(run, shape, m, f);
    if (offset)
        syntax->value(run, field->shape, slice_from(m->from.data, offset), out);
    else if (field->fallback.n)
        json_text_syntax.value(run, field->shape, field->fallback, out);
    else
        return false;
    cel_lazy_remember(run, m, f, out);
    return out->kind != CEL_NULL || shape->standard;
}

static bool object_has(struct cel_run *run, const struct cel_value *self, const struct cel_field *f)
{
    const struct json_shape *shape = (const struct json_shape *)self->object.cls;
    struct cel_value value;
    return offset_of_field(run, shape, cel_lazy_state(self), f) &&
           object_field(run, self, f, &value);
}

/* All members, whether they are fields or not. */
static bool object_as_map(struct cel_run *run, const struct cel_value *self, struct cel_value *map)
{
    const struct json_shape *shape = (const struct json_shape *)self->object.cls;
    struct cel_lazy_message *m = cel_lazy_state(self);
    if (!cel_lazy_recall(run, m, NULL, map)) {
        cel_lazy_collection(run, &shape->map, m->from, map);
        cel_lazy_remember(run, m, NULL, map);
    }
    return map->kind == CEL_MAP;
}

static bool object_find(struct cel_run *run, const struct cel_value *self,
                        const struct cel_value *key, struct cel_value *out)
{
    struct cel_value map;
    return object_as_map(run, self, &map) && cel_find(run, &map, key, out);
}

static bool object_next(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                        struct cel_value *key, struct cel_value *out)
{
    struct cel_value map;
    return object_as_map(run, self, &map) && map.object.cls->next(run, &map, it, key, out);
}

static size_t object_size(struct cel_run *run, const struct cel_value *self)
{
    struct cel_value map;
    return object_as_map(run, self, &map) ? map.object.cls->size(run, &map) : 0;
}

void json_shape_set_classes(struct json_shape *shape, const struct cel_type *message)
{
    shape->message = (struct cel_class){.type = message,
                                        .field = object_field,
                                        .has = object_has,
                                        .size = object_size,
                                        .next = object_next,
                                        .find = object_find};
    shape->list = cel_lazy_list_class(next_child, shape->element->type->kind, shape);
    shape->map = cel_lazy_map_class(next_child, shape);
}

void json_shape_container(struct cel_run *run, const struct json_shape *shape, bool is_object,
                          const struct json_syntax *syntax, struct slice data,
                          struct cel_value *out)
{
    struct cel_source from = {data, syntax};
    if (is_object && shape->message.type)
        cel_lazy_message(run, &shape->message, data, syntax, out);
    else
        cel_lazy_collection(run, is_object ? &shape->map : &shape->list, from, out);
}

struct slice json_message_text(struct cel_run *run, const struct cel_value *v)
{
    if (v->kind != CEL_MESSAGE || v->object.cls->field != object_field)
        return SLICE_NULL;
    const struct cel_source *from = &cel_lazy_state(v)->from;
    if (from->context != &json_text_syntax)
        return SLICE_NULL;
    uint32_t at = 0, left = 0;
    for (struct slice name; json_text_syntax.next(run, from->data, &at, &left, &name);)
        continue;
    return run->steps >= 0 ? slice_of(from->data.p, at + 1) : SLICE_NULL;
}
