/* Validates one value against its message type, with a frame for each open message. */
#include "protobuf/run.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/poison.h"

struct proto_scratch {
    struct frame frame[PROTO_VALUE_DEPTH_MAX + 1];
    uint64_t *bits; /* bitmaps of required fields seen, for all open messages */
    uint32_t bits_cap;
};

/* The message type used for the contents of an unknown group. */
static const struct proto_range any_number = {1, INT32_MAX};
static const struct proto_message anything = {.name = {(const uint8_t *)"(unknown)", 9},
                                              .open = (struct proto_range *)&any_number,
                                              .open_n = 1};

static bool open_frame(struct run *v, const struct proto_message *m, const struct proto_field *f,
                       const uint8_t *at, const uint8_t *end, uint32_t group)
{
    const struct frame *below = v->frames_n > 0 ? &v->frame[v->frames_n - 1] : NULL;
    uint32_t bits = below ? below->bits + (below->message->required_n + 63) / 64 : 0;
    uint32_t words = (m->required_n + 63) / 64;
    if (v->frames_n > PROTO_VALUE_DEPTH_MAX) {
        proto_fault(v, SCHEMA_INVALID, f, at, "limit", "nests deeper than %d",
                    PROTO_VALUE_DEPTH_MAX);
        return false;
    }
    if (words > 0) {
        struct proto_scratch *s = v->scratch;
        if (bits + words > s->bits_cap) {
            s->bits_cap = 2 * (bits + words);
            s->bits = mem_realloc(s->bits, s->bits_cap * sizeof *s->bits);
        }
        POISON_MOVE(s->bits, s->bits_cap);
        memset(s->bits + bits, 0, words * sizeof *s->bits);
    }
    v->frame[v->frames_n++] = (struct frame){.message = m,
                                             .field = f,
                                             .at = at,
                                             .start = v->w.p,
                                             .end = end,
                                             .group = group,
                                             .missing = m->required_n,
                                             .bits = bits};
    return true;
}

static inline void has_come(struct run *v, struct frame *f, uint32_t bit)
{
    uint64_t *word = &v->scratch->bits[f->bits + bit / 64], mask = UINT64_C(1) << bit % 64;
    f->missing -= (*word & mask) == 0;
    *word |= mask;
}

static bool tell_missing(struct run *v, const struct frame *f)
{
    const struct proto_message *m = f->message;
    for (uint32_t i = 0; i < m->n; i++) {
        const struct proto_field *field = &m->field[i];
        if (field->required &&
            !(v->scratch->bits[f->bits + field->bit / 64] >> field->bit % 64 & 1) &&
            !proto_fault(v, SCHEMA_INVALID, NULL, v->w.p, "required", "lacks the field %.*s",
                         SLICE_FMT(field->name)))
            return false;
    }
    return true;
}

static bool close_frame(struct run *v)
{
    const struct frame *f = &v->frame[v->frames_n - 1];
    if (f->missing > 0 && !tell_missing(v, f))
        return false;
    v->frames_n--;
    return true;
}

/* Readers silently truncate a number to the width of its field. */
static bool fits(const struct proto_field *f, uint64_t value)
{
    switch ((enum proto_type)f->type) {
    case PROTO_INT32:
    case PROTO_ENUM:
        return (int64_t)value >= INT32_MIN && (int64_t)value <= INT32_MAX;
    case PROTO_UINT32:
    case PROTO_SINT32:
        return value <= UINT32_MAX;
    case PROTO_BOOL:
        return value <= 1;
    default:
        return true;
    }
}

static bool judge_number(struct run *v, const struct proto_field *f, const uint8_t *at,
                         uint64_t value)
{
    if (!fits(f, value))
        return proto_fault(v, SCHEMA_INVALID, f, at, proto_type_names[f->type],
                           "is not a valid %s: readers would truncate it",
                           proto_type_names[f->type]);
    if (f->type != PROTO_ENUM || !f->symbols->closed || v->root->schema->unknown ||
        proto_symbol_at(f->symbols, (int32_t)value))
        return true;
    return proto_fault(v, SCHEMA_INVALID, f, at, "enum", "%d is not a value of %.*s", (int)value,
                       SLICE_FMT(f->symbols->name));
}

static bool judge_packed(struct run *v, const struct proto_field *f, const uint8_t *at,
                         struct slice items)
{
    struct wire w = wire_of(items);
    uint64_t value;
    size_t size = f->wire == WIRE_64 ? 8 : 4;
    if (f->wire != WIRE_VARINT)
        return items.n % size == 0 ||
               proto_fault(v, SCHEMA_MALFORMED, f, at, "packed",
                           "has %zu bytes, which is not a whole number of %ss", items.n,
                           proto_type_names[f->type]);
    while (w.p < w.end) {
        if (*w.p <= 1 && f->type != PROTO_ENUM) {
            w.p++;
            continue;
        }
        if (!wire_varint(&w, &value))
            return proto_fault(v, SCHEMA_MALFORMED, f, at, "packed",
                               "ends within one of its numbers");
        if (!judge_number(v, f, at, value))
            return false;
    }
    return true;
}

static bool judge_sized(struct run *v, const struct proto_field *f, const uint8_t *at,
                        struct slice bytes)
{
    if (f->packs)
        return judge_packed(v, f, at, bytes);
    if (f->type == PROTO_MESSAGE) {
        v->w.p = bytes.p;
        return open_frame(v, f->message, f, at, slice_end(bytes), 0);
    }
    return !f->text || is_ascii(bytes) || utf8_valid(bytes) ||
           proto_fault(v, SCHEMA_INVALID, f, at, "string", "is not UTF-8 text");
}

static const char *const kind_names[] = {"a number of variable length",  "8 bytes",
                                         "a string, bytes or a message", "a group",
                                         "the end of a group",           "4 bytes"};

/* Handles a field that is not in the schema, or has the wrong wire type. */
static bool judge_other(struct run *v, const struct frame *in, const struct proto_field *f,
                        const uint8_t *at, const struct wire_item *item)
{
    const struct proto_message *m = in->message;
    bool go_on = true;
    if (f)
        go_on = proto_fault(
            v, SCHEMA_INVALID, f, at, "type", "is written as %s, but is %s %s",
            kind_names[item->kind],
            f->type == PROTO_INT32 || f->type == PROTO_INT64 || f->type == PROTO_ENUM ? "an" : "a",
            proto_type_names[f->type]);
    else if (proto_in_ranges(m->reserved, m->reserved_n, item->number))
        go_on = proto_fault(v, SCHEMA_INVALID, NULL, at, "reserved",
                            "has the field %u, which is reserved: it was removed from the schema",
                            item->number);
    else if (!v->root->schema->unknown && !proto_in_ranges(m->open, m->open_n, item->number))
        go_on = proto_fault(v, SCHEMA_INVALID, NULL, at, "unknown",
                            "has the field %u, which is not in the schema", item->number);
    return go_on &&
           (item->kind != WIRE_BEGIN || open_frame(v, &anything, NULL, at, in->end, item->number));
}

/* Validates the next field of the top frame, in the general case. */
static bool judge_item(struct run *v)
{
    struct frame *in = &v->frame[v->frames_n - 1];
    const uint8_t *at = v->w.p;
    struct wire_item item;
    v->w.end = in->end;
    if (!wire_next(&v->w, &item))
        return proto_fault(v, SCHEMA_MALFORMED, NULL, at, "malformed",
                           "is not a valid field, or the value ends within it");
    if (item.kind == WIRE_END) {
        if (item.number != in->group)
            return proto_fault(v, SCHEMA_MALFORMED, NULL, at, "group",
                               "has the end of a group that did not begin");
        return close_frame(v);
    }
    const struct proto_field *f = proto_field_at(in->message, item.number);
    if (f && f->required)
        has_come(v, in, f->bit);
    if (!f || (item.kind != f->wire && !(f->packs && item.kind == WIRE_SIZED)))
        return judge_other(v, in, f, at, &item);
    if (item.kind == WIRE_SIZED)
        return judge_sized(v, f, at, item.bytes);
    if (item.kind == WIRE_BEGIN)
        return open_frame(v, f->message, f, at, in->end, item.number);
    return item.kind != WIRE_VARINT || judge_number(v, f, at, item.value);
}

/* Returns the size of a short, valid scalar value, or 0 if it needs the slow path. At least 11
 * bytes must be readable at p. */
static inline size_t short_size(const struct proto_field *f, const uint8_t *p, size_t left)
{
    size_t n = 1;
    switch ((enum proto_type)f->type) {
    case PROTO_BOOL:
        return *p <= 1;
    case PROTO_ENUM:
        return *p < 0x80 && !f->symbols->closed;
    case PROTO_INT32:
    case PROTO_UINT32:
    case PROTO_SINT32:
        while (n < 5 && p[n - 1] >= 0x80)
            n++;
        return n < 5 ? n : 0; /* a fifth byte may exceed 32 bits */
    case PROTO_INT64:
    case PROTO_UINT64:
    case PROTO_SINT64:
        while (n < 10 && p[n - 1] >= 0x80)
            n++;
        return n < 10 ? n : 0;
    case PROTO_DOUBLE:
    case PROTO_FIXED64:
    case PROTO_SFIXED64:
        return 8;
    case PROTO_FLOAT:
    case PROTO_FIXED32:
    case PROTO_SFIXED32:
        return 4;
    case PROTO_STRING:
    case PROTO_BYTES:
        n = 1 + (size_t)*p;
        return *p < 0x80 && n <= left && (!f->text || is_ascii(slice_of(p + 1, n - 1))) ? n : 0;
    default:
        return 0;
    }
}

/* Opens a message whose length takes one or two bytes. Returns false if it needs the slow path. */
static inline bool open_short(struct run *v, const struct proto_field *f, const uint8_t *at,
                              const uint8_t *p, const uint8_t *end)
{
    size_t n = *p++;
    if (n >= 0x80) {
        if (*p >= 0x80)
            return false;
        n = (n & 0x7f) | (size_t)*p++ << 7;
    }
    if (p > end || n > (size_t)(end - p) || v->frames_n > PROTO_VALUE_DEPTH_MAX)
        return false;
    v->w.p = p;
    return open_frame(v, f->message, f, at, p + n, 0);
}

/* The fast path: validates the common kinds of field in few instructions, and stops at any
 * other. */
static void judge_short(struct run *v)
{
    enum { MOST = 2 + 10 }; /* a tag of two bytes, and a number */
    struct frame *in = &v->frame[v->frames_n - 1];
    const uint8_t *p = v->w.p;
    while (v->end - p > MOST) {
        if (p == in->end) {
            if (in->missing > 0 || in->group > 0 || v->frames_n == 1)
                break;
            v->frames_n--;
            in--;
            continue;
        }
        const struct proto_message *m = in->message;
        uint32_t tag = *p, tag_n = 1;
        if (tag >= 0x80) {
            if (p[1] >= 0x80)
                break;
            tag = (tag & 0x7f) | (uint32_t)p[1] << 7;
            tag_n = 2;
        }
        const struct proto_field *f = tag >> 3 < m->near_n ? m->near[tag >> 3] : NULL;
        if (!f || (tag & 7) != f->wire)
            break;
        if (f->type == PROTO_MESSAGE) {
            if (!open_short(v, f, p, p + tag_n, in->end))
                break;
            if (f->required)
                has_come(v, in, f->bit);
            in++;
            p = v->w.p;
            continue;
        }
        size_t n = short_size(f, p + tag_n, (size_t)(v->end - p) - tag_n);
        if (n == 0 || n + tag_n > (size_t)(in->end - p))
            break;
        if (f->required)
            has_come(v, in, f->bit);
        p += tag_n + n;
    }
    v->w.p = p;
}

static void judge_all(struct run *v)
{
    if (!open_frame(v, v->root, NULL, v->start, v->w.end, 0))
        return;
    while (v->frames_n > 0) {
        judge_short(v);
        const struct frame *in = &v->frame[v->frames_n - 1];
        if (v->w.p < in->end) {
            if (!judge_item(v))
                return;
        } else if (in->group != 0) {
            proto_fault(v, SCHEMA_MALFORMED, NULL, v->w.p, "group", "ends within a group");
            return;
        } else if (!close_frame(v)) {
            return;
        }
    }
}

/* Describes an invalid value if it results from a common mistake; otherwise returns NULL. */
static const char *mistaken(const struct run *v, struct slice value)
{
    struct slice rest = value.n > 5 ? slice_of(value.p + 5, value.n - 5) : SLICE_NULL;
    const struct proto_message *m = v->root;
    if (rest.n > 0 && value.p[0] == 0 && proto_indexed(m, &rest, NULL)) {
        struct run other = {.w = wire_of(rest),
                            .end = slice_end(rest),
                            .start = rest.p,
                            .root = m,
                            .scratch = v->scratch,
                            .frame = v->frame};
        judge_all(&other);
        if (other.verdict == SCHEMA_VALID)
            return "begins with a schema registry id; the contract expects only the value";
    }
    static const struct json_limits limits = {.max_nodes = 10000};
    struct json_doc doc = {0};
    bool is_json = value.n > 1 && (value.p[0] == '{' || value.p[0] == '[') &&
                   json_parse(&doc, value, &limits, NULL) == 0;
    json_free(&doc);
    return is_json ? "is JSON text, not Protobuf's binary encoding" : NULL;
}

enum schema_verdict proto_judge(const struct proto_message *m, struct slice value,
                                struct proto_scratch *scratch, struct schema_problem *problems,
                                size_t max, size_t *found)
{
    struct wire w = wire_of(value);
    struct run v = {.w = w,
                    .end = w.end,
                    .start = w.p,
                    .root = m,
                    .scratch = scratch,
                    .frame = scratch->frame,
                    .problem = problems,
                    .max = max};
    judge_all(&v);
    const char *what = v.verdict == SCHEMA_VALID ? NULL : mistaken(&v, value);
    if (what) {
        v.verdict = SCHEMA_MALFORMED;
        v.found = max > 0;
        if (max > 0) {
            *problems = (struct schema_problem){.rule = "malformed"};
            memcpy(problems->message, what, strlen(what));
        }
    }
    if (found)
        *found = v.found;
    return v.verdict;
}

struct proto_scratch *proto_scratch_new(void)
{
    return MEM_NEW(struct proto_scratch);
}

void proto_scratch_free(struct proto_scratch *scratch)
{
    if (scratch)
        mem_free(scratch->bits);
    mem_free(scratch);
}
