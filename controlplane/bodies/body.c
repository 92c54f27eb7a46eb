/* A type can only contain types that are declared before it, which bounds all recursion. */
#include "bodies/body.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "base/poison.h"

const struct body_row *body_resolve(const struct body_row *row)
{
    while (row->kind == BODY_ALIAS)
        row = row->type();
    return row;
}

bool body_is_nullable(const struct body_row *row)
{
    return row->is_nullable || body_resolve(row)->is_nullable;
}

void *body_list_add(struct body_list *list, size_t item_bytes, struct arena *a)
{
    ASSERT(list->json.n == 0);
    if (list->n >= list->cap) {
        void *grown = arena_zalloc(a, 2 * list->n + 1, item_bytes);
        if (list->n > 0)
            memcpy(grown, list->item, list->n * item_bytes);
        poison_region(list->item, list->cap * item_bytes);
        list->item = grown;
        list->cap = 2 * list->n + 1;
    }
    return (char *)list->item + list->n++ * item_bytes;
}

const char *body_time_if(struct arena *a, bool is_known, int64_t ms)
{
    return is_known ? time_text(ms, arena_alloc(a, TIME_TEXT_SIZE)) : NULL;
}

/* ---- Reading ---- */

static bool allows_integer(const struct body_row *row)
{
    while (!row->allows_integer && row->kind == BODY_ALIAS)
        row = row->type();
    return row->allows_integer;
}

/* These return whether the value has the declared type. */
static bool read_value(const struct body_row *row, const struct json_doc *doc, uint32_t at,
                       void *out, struct arena *a);

static bool read_list(const struct body_row *item_type, const struct json_doc *doc, uint32_t at,
                      struct body_list *out, struct arena *a)
{
    bool is_valid = true;
    if (at == JSON_NONE || json_type(doc, at) != JSON_ARRAY)
        return false;
    out->cap = doc->node[at].count;
    out->item = arena_zalloc(a, out->cap + 1, item_type->size_bytes);
    JSON_EACH (item, doc, at) {
        is_valid &=
            read_value(item_type, doc, item, body_list_add(out, item_type->size_bytes, a), a);
        out->valid_n += is_valid;
    }
    out->json = json_raw(doc, at);
    return is_valid;
}

static bool read_object(const struct body_row *type, const struct json_doc *doc, uint32_t at,
                        struct body_object *out, struct arena *a)
{
    uint32_t bit = 1;
    out->is_present = at != JSON_NONE && json_type(doc, at) == JSON_OBJECT;
    out->parsed = (struct body_source){.json = out->is_present ? json_raw(doc, at) : SLICE_NULL,
                                       .type = type};
    for (const struct body_row *m = type + 1; m->name; m++, bit <<= 1) {
        uint32_t value = m->is_embedded ? at : json_find(doc, at, m->name);
        bool is_valid = read_value(m, doc, value, (char *)out + m->offset, a);
        if (value == JSON_NONE)
            continue;
        out->parsed.given |= bit;
        if (json_type(doc, value) != JSON_NULL)
            out->parsed.non_null |= bit;
        if (!is_valid && !(body_is_nullable(m) && json_type(doc, value) == JSON_NULL))
            out->parsed.invalid |= bit;
        if (m->condition_offset)
            *((bool *)out + m->condition_offset) = true;
    }
    return out->is_present;
}

static bool read_value(const struct body_row *row, const struct json_doc *doc, uint32_t at,
                       void *out, struct arena *a)
{
    const struct body_row *type = body_resolve(row);
    enum json_type given = json_type(doc, at);
    switch (type->kind) {
    case BODY_TEXT:
        *(const char **)out = given == JSON_STRING ? json_cstr(doc, at, a) : "";
        return given == JSON_STRING;
    case BODY_SLICE:
        if (given == JSON_NUMBER && doc->node[at].integer && allows_integer(row)) {
            *(struct slice *)out = json_raw(doc, at);
            return true;
        }
        *(struct slice *)out = given == JSON_STRING ? json_string(doc, at, a) : SLICE_LIT("");
        return given == JSON_STRING;
    case BODY_INTEGER:
        *(int64_t *)out = body_is_nullable(row) ? -1 : 0;
        return json_int64(doc, at, out) && (!row->is_non_negative || *(int64_t *)out >= 0);
    case BODY_NUMBER:
        *(double *)out = body_is_nullable(row) ? -1 : 0;
        return given == JSON_NUMBER && json_double(doc, at, out);
    case BODY_BOOLEAN:
        *(bool *)out = given == JSON_TRUE;
        return given == JSON_TRUE || given == JSON_FALSE;
    case BODY_JSON:
        *(struct slice *)out = at == JSON_NONE ? SLICE_NULL : json_verbatim(doc, at);
        return true;
    case BODY_LIST:
        return read_list(type->type(), doc, at, out, a);
    default:
        return read_object(type, doc, at, out, a);
    }
}

void *body_read_doc(body_type *type, const struct json_doc *doc, struct arena *a)
{
    void *out = arena_zalloc(a, 1, type()->size_bytes);
    (void)read_value(type(), doc, doc->n > 0 ? 0 : JSON_NONE, out, a);
    return out;
}

/* The document is empty unless the text is valid. A response can contain records. */
static struct json_doc parse_leniently(struct slice json)
{
    static const struct json_limits limits = {.max_depth = 2048, .allow_duplicates = true};
    struct json_doc doc = {0};
    if (json.n > 0 && json_parse(&doc, json, &limits, NULL) != 0)
        doc.n = 0;
    return doc;
}

void *body_read_json(body_type *type, struct slice json, struct arena *a)
{
    struct json_doc doc = parse_leniently(json);
    void *out = body_read_doc(type, &doc, a);
    json_free(&doc);
    return out;
}

struct body_entries body_read_entries(struct slice object, struct arena *a)
{
    struct json_doc doc = parse_leniently(object);
    struct body_entries entries = {0};
    uint32_t at = doc.n > 0 && json_type(&doc, 0) == JSON_OBJECT ? json_first(&doc, 0) : JSON_NONE;
    for (; at != JSON_NONE; at = json_sibling(&doc, 0, at + 1))
        *BODY_ADD(&entries, a) =
            (struct body_entry){json_cstr(&doc, at, a), json_verbatim(&doc, at + 1)};
    json_free(&doc);
    return entries;
}

const struct body_row *body_member_row(const struct body_source *object, const void *member)
{
    const struct body_row *m = object->type + 1;
    while (m->name && (const char *)object + m->offset != member)
        m++;
    ASSERT(m->name);
    return m;
}

bool body_member_is_in(const struct body_source *object, const void *member, uint32_t set)
{
    return (set >> (body_member_row(object, member) - object->type - 1)) & 1;
}

/* ---- Writing ---- */

static bool is_unset(enum body_kind kind, const void *data)
{
    const struct body_list *list = kind == BODY_LIST ? data : NULL;
    switch (kind) {
    case BODY_TEXT:
        return !*(const char *const *)data;
    case BODY_SLICE:
    case BODY_JSON:
        return ((const struct slice *)data)->n == 0;
    case BODY_INTEGER:
        return *(const int64_t *)data == 0;
    case BODY_NUMBER:
        return *(const double *)data == 0;
    case BODY_BOOLEAN:
        return !*(const bool *)data;
    case BODY_LIST:
        return list->n == 0 && list->json.n == 0;
    default:
        return !((const struct body_object *)data)->is_present;
    }
}

static bool stands_for_null(enum body_kind kind, const void *data)
{
    return kind == BODY_INTEGER  ? *(const int64_t *)data < 0
           : kind == BODY_NUMBER ? *(const double *)data < 0
                                 : is_unset(kind, data);
}

static void write_list(struct json_writer *w, body_type *item_type, const struct body_list *list)
{
    if (list->json.n > 0) {
        json_put_raw(w, list->json);
        return;
    }
    json_begin_array(w);
    for (size_t i = 0; i < list->n; i++)
        body_write_value(
            w, (struct body_value){item_type, (char *)list->item + i * item_type()->size_bytes});
    json_end_array(w);
}

static void write_object(struct json_writer *w, struct body_value object)
{
    const struct body_source *source = object.data;
    if (source->json.n > 0) {
        json_put_raw(w, source->json);
        return;
    }
    json_begin_object(w);
    body_write_members(w, object);
    json_end_object(w);
}

void body_write_members(struct json_writer *w, struct body_value object)
{
    for (const struct body_row *m = body_resolve(object.type()) + 1; m->name; m++) {
        struct body_value value = {m->type, (const char *)object.data + m->offset};
        enum body_kind kind = body_resolve(m)->kind;
        if ((m->condition_offset && !*((const bool *)object.data + m->condition_offset)) ||
            (m->is_omitted_if_unset && is_unset(kind, value.data)))
            continue;
        if (m->is_embedded) {
            body_write_members(w, value);
            continue;
        }
        json_name(w, m->name);
        if ((body_is_nullable(m) || m->is_null_if_empty) && stands_for_null(kind, value.data))
            json_put_null(w);
        else
            body_write_value(w, value);
    }
}

void body_write_value(struct json_writer *w, struct body_value value)
{
    const struct body_row *type = body_resolve(value.type());
    switch (type->kind) {
    case BODY_TEXT:
        json_put_cstr(w, *(const char *const *)value.data);
        break;
    case BODY_SLICE:
        json_put_string(w, *(const struct slice *)value.data);
        break;
    case BODY_INTEGER:
        json_put_int(w, *(const int64_t *)value.data);
        break;
    case BODY_NUMBER:
        json_put_double(w, *(const double *)value.data);
        break;
    case BODY_BOOLEAN:
        json_put_bool(w, *(const bool *)value.data);
        break;
    case BODY_JSON:
        json_put_raw(w, is_unset(BODY_JSON, value.data) ? SLICE_LIT("null")
                                                        : *(const struct slice *)value.data);
        break;
    case BODY_LIST:
        write_list(w, type->type, value.data);
        break;
    default:
        write_object(w, value);
    }
}

void body_append(struct bytes *out, struct body_value value)
{
    struct json_writer w;
    json_writer_init(&w, out);
    body_write_value(&w, value);
}
