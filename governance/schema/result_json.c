#include "schema/result_json.h"

#include "avro/place.h"
#include "base/codec.h"
#include "cel/decimal.h"
#include "cel/times.h"
#include "schema/compiled.h"
#include "json/cursor.h"

#include <math.h>
#include <stdio.h>

enum {
    RESULT_DEPTH_MAX = 128,
    RESULT_BYTES_MAX = 16 << 20,
    DATE_TEXT_BYTES = sizeof "2026-01-31" - 1,
};

struct result_writer {
    const struct schema_places *places;
    enum schema_format format;
    struct cel_run *run;
    struct json_writer json;
    struct slice step[PLACE_DEPTH_MAX];
    size_t depth;                 /* may exceed the steps that are kept */
    const struct avro_type *avro; /* of the part that is written; NULL: it is not known */
    struct bytes text;
    struct cel_value error;
};

static bool write_result(struct result_writer *w, const struct cel_value *v);

static bool stop_writing(struct result_writer *w, struct cel_value error)
{
    w->error = error;
    return false;
}

static unsigned field_kinds(const struct result_writer *w)
{
    return w->places && w->depth <= PLACE_DEPTH_MAX
               ? schema_places_find(w->places, (struct place_path){w->step, w->depth}).kinds
               : 0;
}

/* ---- scalars ---- */

static bool write_number(struct result_writer *w, const struct cel_value *v)
{
    char room[CEL_NUMBER_TEXT_SIZE];
    if (v->kind == CEL_DOUBLE && !isfinite(v->d)) {
        json_put_cstr(&w->json, isnan(v->d) ? "NaN" : v->d > 0 ? "Infinity" : "-Infinity");
        return true;
    }
    struct cel_value number = cel_decimal_of_number(v);
    if (number.kind == CEL_ERROR)
        return stop_writing(w, number);
    struct slice text = cel_decimal_text(&number.decimal, room);
    if (w->format != SCHEMA_PROTOBUF || field_kinds(w) != PLACE_OBJECT) {
        json_put_raw(&w->json, text);
        return true;
    }
    json_begin_object(&w->json); /* google.type.Decimal */
    json_name(&w->json, "value");
    json_put_string(&w->json, text);
    json_end_object(&w->json);
    return true;
}

static void write_bytes(struct result_writer *w, struct slice bytes)
{
    bytes_clear(&w->text);
    if (w->format == SCHEMA_AVRO) {
        bytes_reserve(&w->text, 2 * bytes.n + 1);
        for (size_t i = 0; i < bytes.n; i++)
            w->text.n += utf8_put(w->text.p + w->text.n, bytes.p[i]);
    } else {
        base64_add(&w->text, bytes);
    }
    json_put_string(&w->json, bytes_slice(&w->text));
}

/* The inverse of how expressions read dates, local timestamps and times of day. What does not fit
 * keeps its full text, which the converter or the schema rejects. */
static void write_time(struct result_writer *w, const struct cel_value *v)
{
    char room[CEL_TIME_TEXT_SIZE];
    unsigned kinds = field_kinds(w);
    struct slice text = cel_time_text(v, room);
    if (v->kind == CEL_DURATION && kinds & PLACE_TIME && v->time.seconds >= 0 &&
        v->time.seconds < CEL_SECONDS_PER_DAY) {
        struct cel_value of_first_day = cel_timestamp(v->time.seconds, v->time.nanos);
        text = slice_from(cel_time_text(&of_first_day, room), DATE_TEXT_BYTES + 1);
        text.n--;
    } else if (v->kind == CEL_TIMESTAMP && !(kinds & PLACE_TIMESTAMP)) {
        if (kinds & PLACE_DATE && v->time.seconds % CEL_SECONDS_PER_DAY == 0 && v->time.nanos == 0)
            text.n = DATE_TEXT_BYTES;
        else if (kinds & PLACE_LOCAL_TIMESTAMP)
            text.n--;
    }
    json_put_string(&w->json, text);
}

/* ---- containers ---- */

static bool write_part(struct result_writer *w, struct slice step, const struct cel_value *v)
{
    if (w->depth == RESULT_DEPTH_MAX)
        return stop_writing(w, cel_error("the result nests too deeply"));
    if (w->depth < PLACE_DEPTH_MAX)
        w->step[w->depth] = step;
    const struct avro_type *container = w->avro;
    w->avro = avro_part_type(container, step);
    w->depth++;
    bool ok = write_result(w, v);
    w->avro = container;
    w->depth--;
    return ok;
}

static bool write_list(struct result_writer *w, const struct cel_value *list)
{
    struct cel_iterator it = {0};
    struct cel_value item;
    json_begin_array(&w->json);
    for (size_t i = 0; list->object.cls->next(w->run, list, &it, NULL, &item); i++) {
        char index[CEL_NUMBER_TEXT_SIZE];
        (void)snprintf(index, sizeof index, "%zu", i);
        if (!write_part(w, slice_str(index), &item))
            return false;
    }
    json_end_array(&w->json);
    return true;
}

/* For a map, and for a message that can list its members, also those that it does not declare. */
static bool write_entries(struct result_writer *w, const struct cel_value *map)
{
    struct cel_iterator it = {0};
    struct cel_value key, value;
    json_begin_object(&w->json);
    while (map->object.cls->next(w->run, map, &it, &key, &value)) {
        char room[CEL_NUMBER_TEXT_SIZE];
        struct slice name;
        if (key.kind == CEL_STRING) {
            name = key.s;
        } else if (key.kind == CEL_BOOL) {
            name = slice_str(key.b ? "true" : "false");
        } else if (key.kind == CEL_INT || key.kind == CEL_UINT) {
            struct cel_value number = cel_decimal_of_number(&key);
            name = cel_decimal_text(&number.decimal, room);
        } else {
            return stop_writing(w, key.kind == CEL_ERROR ? key : cel_error("a key is not text"));
        }
        json_name_slice(&w->json, name);
        if (!write_part(w, name, &value))
            return false;
    }
    json_end_object(&w->json);
    return true;
}

/* Avro has no absent fields, and would put a default in place of a missing null. */
static bool write_fields(struct result_writer *w, const struct cel_value *message)
{
    const struct cel_class *cls = message->object.cls;
    json_begin_object(&w->json);
    for (uint32_t i = 0; i < cls->type->n_fields && cel_charge(w->run, 1); i++) {
        const struct cel_field *f = &cls->type->fields[i];
        struct cel_value value;
        if (!cel_has(w->run, message, f) || !cls->field(w->run, message, f, &value))
            value = cel_null();
        if (value.kind == CEL_NULL && w->format != SCHEMA_AVRO)
            continue;
        json_name_slice(&w->json, f->name);
        if (!write_part(w, f->name, &value))
            return false;
    }
    json_end_object(&w->json);
    return true;
}

/* An object that is copied within JSON keeps its text, and so the time zones of its times. */
static bool write_object(struct result_writer *w, const struct cel_value *v)
{
    struct slice text = w->format == SCHEMA_JSON ? json_message_text(w->run, v) : SLICE_NULL;
    if (!text.p)
        return v->object.cls->next ? write_entries(w, v) : write_fields(w, v);
    json_put_raw(&w->json, text);
    return true;
}

static bool write_by_kind(struct result_writer *w, const struct cel_value *v)
{
    bool has_bytes = v->kind == CEL_STRING || v->kind == CEL_BYTES;
    if (!cel_charge(w->run, 1) || !cel_charge_bytes(w->run, has_bytes ? v->s.n : 0))
        return false;
    if (w->json.out->n > RESULT_BYTES_MAX)
        return stop_writing(w, cel_error("the result is too large"));
    if (v->kind >= CEL_INT && v->kind <= CEL_DECIMAL)
        return write_number(w, v);
    if (v->kind == CEL_LIST)
        return write_list(w, v);
    if (v->kind == CEL_MAP || v->kind == CEL_MESSAGE)
        return write_object(w, v);
    if (v->kind == CEL_NULL)
        json_put_null(&w->json);
    else if (v->kind == CEL_BOOL)
        json_put_bool(&w->json, v->b);
    else if (v->kind == CEL_STRING)
        json_put_string(&w->json, v->s);
    else if (v->kind == CEL_BYTES)
        write_bytes(w, v->s);
    else if (v->kind == CEL_TIMESTAMP || v->kind == CEL_DURATION)
        write_time(w, v);
    else
        return stop_writing(w, v->kind == CEL_ERROR ? *v : cel_error("a type is not a value"));
    return true;
}

/* A value in a union of Avro names its branch, so that a copy keeps its type. */
static bool write_result(struct result_writer *w, const struct cel_value *v)
{
    if (!w->avro)
        return write_by_kind(w, v);
    struct avro_branch branch = avro_branch_of(schema_compiled(w->places->schema), w->avro, v);
    if (!branch.name.p)
        return write_by_kind(w, v);
    w->avro = branch.type;
    json_begin_object(&w->json);
    json_name_slice(&w->json, branch.name);
    if (!write_by_kind(w, v))
        return false;
    json_end_object(&w->json);
    return true;
}

struct cel_value schema_result_json(const struct schema_places *places, struct place_path field,
                                    const struct cel_value *result, struct cel_run *run,
                                    struct bytes *out)
{
    struct result_writer w = {.places = places,
                              .format = places ? schema_format_of(places->schema) : SCHEMA_JSON,
                              .run = run,
                              .error = cel_bool(true)};
    for (; w.depth < field.n; w.depth++)
        w.step[w.depth] = field.step[w.depth];
    if (places && w.format == SCHEMA_AVRO)
        w.avro = avro_type_at(schema_compiled(places->schema), field);
    json_writer_init(&w.json, out);
    (void)write_result(&w, result);
    bytes_free(&w.text);
    /* Iterations end early when the budget does. */
    return run->steps < 0 ? cel_error("the budget of steps or memory is exhausted") : w.error;
}
