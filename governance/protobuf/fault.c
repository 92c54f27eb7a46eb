/* Describes the location of an error in a value, using the names in its schema. Validation keeps
 * no state for this; instead, the bytes before the error are read again. */
#include "base/json.h"
#include "protobuf/run.h"

#include <stdarg.h>
#include <stdio.h>

/* Counts the items of a repeated field in from..to. */
static uint64_t count_items(const struct proto_field *f, const uint8_t *from, const uint8_t *to)
{
    struct wire w = {from, to};
    struct wire_item item;
    uint64_t n = 0, value;
    uint32_t groups = 0;
    while (wire_next(&w, &item)) {
        if (item.kind == WIRE_END)
            groups -= groups > 0;
        else if (groups == 0 && item.number == f->number) {
            struct wire in = wire_of(item.bytes);
            bool packed = f->packs && item.kind == WIRE_SIZED;
            n += !packed;
            while (packed &&
                   (f->wire == WIRE_VARINT ? wire_varint(&in, &value)
                                           : wire_fixed(&in, f->wire == WIRE_64 ? 8 : 4, &value)))
                n++;
        }
        groups += item.kind == WIRE_BEGIN;
    }
    return n;
}

/* A map's entry is named by its key. */
static void put_key(struct bytes *out, const struct proto_field *f, struct slice entry)
{
    const struct proto_field *key = proto_field_at(f->message, 1);
    struct wire w = wire_of(entry);
    struct wire_item item, found = {0};
    while (wire_next(&w, &item))
        if (item.number == 1)
            found = item;
    if (key->type == PROTO_STRING) {
        json_pointer_escape(found.bytes, out);
    } else if (key->type == PROTO_SINT32 || key->type == PROTO_SINT64) {
        bytes_printf(out, "%lld", (long long)zigzag_decode(found.value));
    } else if (key->type == PROTO_INT32 || key->type == PROTO_SFIXED32) {
        bytes_printf(out, "%d", (int)(int32_t)found.value);
    } else if (key->type == PROTO_UINT64 || key->type == PROTO_FIXED64) {
        bytes_printf(out, "%llu", (unsigned long long)found.value);
    } else if (key->type == PROTO_BOOL) {
        bytes_add_str(out, found.value ? "true" : "false");
    } else {
        bytes_printf(out, "%lld", (long long)found.value);
    }
}

/* Appends a field's component to the path. `at` points to its tag within the frame `in`. */
static void put_step(struct bytes *out, const struct frame *in, const struct proto_field *f,
                     const uint8_t *at)
{
    if (in->message->entry)
        return; /* the key is already in the path */
    bytes_printf(out, "/%.*s", SLICE_FMT(f->name));
    if (!f->repeated)
        return;
    bytes_add_u8(out, '/');
    struct wire w = {at, in->end};
    struct wire_item item;
    if (f->message && f->message->entry && wire_next(&w, &item))
        put_key(out, f, item.bytes);
    else
        bytes_printf(out, "%llu", (unsigned long long)count_items(f, in->start, at));
}

static void put_path(const struct run *v, const struct proto_field *f, const uint8_t *at,
                     struct bytes *out)
{
    for (uint32_t i = 1; i < v->frames_n && v->frame[i].field; i++)
        put_step(out, &v->frame[i - 1], v->frame[i].field, v->frame[i].at);
    if (f)
        put_step(out, &v->frame[v->frames_n - 1], f, at);
}

bool proto_fault(struct run *v, enum schema_verdict verdict, const struct proto_field *f,
                 const uint8_t *at, const char *rule, const char *fmt, ...)
{
    if (v->verdict == SCHEMA_VALID)
        v->verdict = verdict;
    if (v->found == v->max)
        return false;
    struct schema_problem *p = &v->problem[v->found++];
    char message[160];
    struct bytes path = {0}, place = {0};
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    put_path(v, f, at, &path);
    proto_place(v->frame[v->frames_n - 1].message, f, &place);
    *p = (struct schema_problem){0};
    snprintf(p->path, sizeof p->path, "%s", bytes_cstr(&path));
    snprintf(p->rule, sizeof p->rule, "%s", rule);
    snprintf(p->message, sizeof p->message, "%s (byte %zu; in the schema %s)", message,
             (size_t)(at - v->start), bytes_cstr(&place));
    bytes_free(&path);
    bytes_free(&place);
    return verdict == SCHEMA_INVALID && v->found < v->max;
}
