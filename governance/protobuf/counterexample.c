/* A value of the conflict's message is the smallest one, followed by one occurrence of the field.
 * The messages that contain it are built in the same way. */
#include "protobuf/counterexample.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/map.h"
#include "base/mem.h"
#include "protobuf/generate.h"
#include "protobuf/meaning.h"
#include "protobuf/wire.h"

#include <stdio.h>

enum { ROUTE_DEPTH_MAX = 40, WHOLE_VALUES_MAX = 32 };

struct proto_location {
    const struct proto_message *message; /* NULL: the schema has nothing there */
    const struct proto_field *field;     /* may be NULL */
};

struct proto_search {
    const struct schema_conflict *conflict;
    struct proto_location read, written;
    struct generation *g;
    struct proto_scratch *scratch;
    struct bytes value; /* of the written message */
    struct counterexample *out;
};

/* The inverse of proto_place. */
static struct proto_location locate(const struct proto_schema *schema, const char *path)
{
    struct proto_location found = {0};
    struct bytes place = {0};
    for (uint32_t i = 0; i < schema->messages_n; i++) {
        const struct proto_message *m = schema->message[i];
        struct slice rest = slice_str(path);
        bytes_clear(&place);
        proto_place(m, NULL, &place);
        if (!slice_take(&rest, bytes_cstr(&place)))
            continue;
        if (rest.n == 0)
            found = (struct proto_location){m, NULL};
        for (uint32_t k = 0; rest.n > 0 && rest.p[0] == '/' && k < m->n; k++)
            if (slice_eq(m->field[k].name, slice_from(rest, 1)))
                found = (struct proto_location){m, &m->field[k]};
    }
    bytes_free(&place);
    return found;
}

static bool has_rule(const struct proto_search *s, const char *rule)
{
    return strcmp(s->conflict->rule, rule) == 0;
}

static void put_occurrence(const struct proto_field *f, struct slice value, struct bytes *out)
{
    bytes_add_varint(out, (uint64_t)f->number << 3 | f->wire);
    if (f->wire == WIRE_SIZED)
        bytes_add_varint(out, value.n);
    bytes_add_slice(out, value);
    if (f->wire == WIRE_BEGIN)
        bytes_add_varint(out, (uint64_t)f->number << 3 | WIRE_END);
}

static bool generate_in_style(struct generation *g, const struct proto_message *m,
                              enum generation_style style, struct bytes *out)
{
    g->style = style;
    bool is_written = proto_generate(m, g, out);
    g->style = GENERATION_SMALLEST;
    return is_written;
}

/* ---- Whether a value shows the conflict ---- */

/* JSON has 64-bit numbers in quotes, which is no other value. */
static bool same_but_quotes(struct slice a, struct slice b)
{
    size_t k = 0;
    for (size_t i = 0; i < a.n; i++) {
        while (k < b.n && b.p[k] == '"')
            k++;
        if (a.p[i] != '"' && (k == b.n || a.p[i] != b.p[k++]))
            return false;
    }
    return k == b.n;
}

/* A consumer skips a field that it does not know, so it reads the value without that. */
static bool skips_field(const struct proto_search *s)
{
    const struct proto_field *f = s->written.field;
    return f && s->read.field && !proto_field_at(s->read.message, f->number);
}

static bool shows_conflict(struct proto_search *s, size_t without_field_bytes)
{
    struct slice value = bytes_slice(&s->value);
    struct slice seen = skips_field(s) ? slice_of(value.p, without_field_bytes) : value;
    struct bytes written = {0};
    struct bytes read = {0};
    struct schema_problem why = {0};
    size_t problems_n = 0;
    if (!generation_charge(s->g, 10 + value.n) ||
        proto_judge(s->written.message, value, s->scratch, NULL, 0, NULL) != SCHEMA_VALID)
        return false;
    if (proto_judge(s->read.message, seen, s->scratch, &why, 1, &problems_n) != SCHEMA_VALID) {
        s->out->rejection = why;
        return true;
    }
    bool differs = proto_print(s->written.message, value, s->scratch, &written) &&
                   proto_print(s->read.message, seen, s->scratch, &read) &&
                   !same_but_quotes(bytes_slice(&written), bytes_slice(&read));
    if (differs)
        counterexample_set_readings(s->out, bytes_slice(&written), bytes_slice(&read));
    bytes_free(&written);
    bytes_free(&read);
    return differs;
}

static bool try_field_value(struct proto_search *s, struct slice value)
{
    bytes_clear(&s->value);
    if (!generate_in_style(s->g, s->written.message, GENERATION_SMALLEST, &s->value))
        return false;
    size_t without_field_bytes = s->value.n;
    put_occurrence(s->written.field, value, &s->value);
    if (has_rule(s, "repeated"))
        put_occurrence(s->written.field, value, &s->value);
    return shows_conflict(s, without_field_bytes);
}

/* ---- The values that are tried ---- */

static bool try_number(struct proto_search *s, uint64_t number)
{
    struct bytes value = {0};
    uint8_t wire = s->written.field->wire;
    size_t fixed_bytes = wire == WIRE_32 ? 4 : 8;
    if (wire == WIRE_VARINT)
        bytes_add_varint(&value, number);
    for (size_t i = 0; wire != WIRE_VARINT && i < fixed_bytes; i++)
        bytes_add_u8(&value, (uint8_t)(number >> (8 * i)));
    bool is_found = try_field_value(s, bytes_slice(&value));
    bytes_free(&value);
    return is_found;
}

/* Does the conflict's message have the symbol's name as a word? */
static bool mentions_symbol(const struct schema_conflict *c, const struct proto_symbol *symbol)
{
    char word[sizeof c->message];
    (void)snprintf(word, sizeof word, " %.*s ", SLICE_FMT(symbol->name));
    return strstr(c->message, word) != NULL;
}

static bool try_symbols(struct proto_search *s, const struct proto_enum *e)
{
    for (int round = 0; round < 2; round++)
        for (uint32_t i = 0; i < e->n && generation_charge(s->g, 1); i++)
            if (mentions_symbol(s->conflict, &e->symbol[i]) == (round == 0) &&
                try_number(s, (uint64_t)e->symbol[i].number))
                return true;
    return false;
}

/* A small number, and then those that narrower types cannot hold. */
static bool try_numbers(struct proto_search *s)
{
    static const uint64_t numbers[] = {1, 2, UINT64_C(1) << 31, UINT64_C(1) << 32, UINT64_MAX};
    const struct proto_field *f = s->written.field;
    if (f->type == PROTO_FLOAT || f->type == PROTO_DOUBLE) /* 1.5 */
        return try_number(s, f->type == PROTO_FLOAT ? 0x3fc00000 : UINT64_C(0x3ff8) << 48);
    if (f->symbols && try_symbols(s, f->symbols))
        return true;
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (try_number(s, numbers[i]))
            return true;
    return false;
}

static bool try_inner_messages(struct proto_search *s)
{
    static const enum generation_style styles[] = {GENERATION_SMALLEST, GENERATION_LOWEST,
                                                   GENERATION_HIGHEST};
    struct bytes value = {0};
    bool is_found = false;
    for (size_t i = 0; i < sizeof styles / sizeof *styles && !is_found; i++) {
        bytes_clear(&value);
        is_found = generate_in_style(s->g, s->written.field->message, styles[i], &value) &&
                   try_field_value(s, bytes_slice(&value));
    }
    bytes_free(&value);
    return is_found;
}

static bool try_field(struct proto_search *s)
{
    const struct proto_field *f = s->written.field;
    if (f->message)
        return try_inner_messages(s);
    if (f->wire != WIRE_SIZED)
        return try_numbers(s);
    return (f->type == PROTO_BYTES && try_field_value(s, SLICE_LIT("\xff"))) ||
           try_field_value(s, SLICE_LIT("a"));
}

/* For a conflict that a missing field shows, or only several fields together. */
static bool try_whole_values(struct proto_search *s)
{
    for (uint32_t i = 0; i < WHOLE_VALUES_MAX && s->g->steps >= 0; i++) {
        bytes_clear(&s->value);
        if (generate_in_style(s->g, s->written.message,
                              i == 0 ? GENERATION_SMALLEST : GENERATION_RANDOM, &s->value) &&
            shows_conflict(s, s->value.n))
            return true;
    }
    return false;
}

static void put_default_reading(const struct proto_field *f, struct bytes *out)
{
    bool needs_quotes = f->symbols || (f->wire == WIRE_SIZED && f->standard.n > 0);
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name_slice(&w, f->json);
    (needs_quotes ? json_put_string : json_put_raw)(&w, meaning_default(f));
    json_end_object(&w);
}

/* The smallest value lacks the field, and each schema fills in its own default. */
static void describe_defaults(struct proto_search *s)
{
    struct bytes written = {0};
    struct bytes read = {0};
    put_default_reading(s->written.field, &written);
    put_default_reading(s->read.field, &read);
    counterexample_set_readings(s->out, bytes_slice(&written), bytes_slice(&read));
    bytes_free(&written);
    bytes_free(&read);
}

static bool find_value(struct proto_search *s)
{
    bool has_fields = s->read.field && s->written.field;
    if (!s->read.message || (has_fields && has_rule(s, "default"))) {
        if (has_fields)
            describe_defaults(s);
        return generate_in_style(s->g, s->written.message, GENERATION_SMALLEST, &s->value);
    }
    if (s->written.field && !has_rule(s, "required") && !has_rule(s, "oneof"))
        return try_field(s);
    return try_whole_values(s);
}

/* ---- The messages that contain it ---- */

struct route_step {
    const struct proto_message *message;
    const struct proto_field *field; /* of the parent */
    uint32_t parent, depth;
};

/* Turns the value into one of the root, on the shortest route, and returns the message that it is a
 * value of then. A message that the root does not contain is a record by itself. */
static const struct proto_message *enclose_in_root(struct proto_search *s,
                                                   const struct proto_message *root)
{
    struct route_step *step = mem_zalloc(root->schema->messages_n + 1, sizeof *step);
    struct map seen = {0};
    uint32_t n = 1;
    uint32_t at = 0;
    step[0].message = root;
    map_put(&seen, root->name, step);
    for (; at < n && step[at].message != s->written.message; at++) {
        const struct proto_message *m = step[at].message;
        for (uint32_t k = 0; k < m->n && step[at].depth < ROUTE_DEPTH_MAX; k++)
            if (m->field[k].message && !map_put(&seen, m->field[k].message->name, step))
                step[n++] =
                    (struct route_step){m->field[k].message, &m->field[k], at, step[at].depth + 1};
    }
    const struct proto_message *outermost = at < n ? root : s->written.message;
    for (; at > 0 && at < n; at = step[at].parent) {
        struct bytes outer = {0};
        (void)generate_in_style(s->g, step[step[at].parent].message, GENERATION_SMALLEST, &outer);
        put_occurrence(step[at].field, bytes_slice(&s->value), &outer);
        bytes_free(&s->value);
        s->value = outer;
    }
    map_free(&seen);
    mem_free(step);
    return outermost;
}

void proto_find_counterexample(const struct proto_message *reader,
                               const struct proto_message *writer,
                               const struct schema_conflict *conflict, struct generation *g,
                               struct counterexample *out)
{
    if (!conflict || !generation_charge(g, reader->schema->messages_n + writer->schema->messages_n))
        return;
    struct proto_search s = {.conflict = conflict,
                             .read = locate(reader->schema, conflict->path),
                             .written = locate(writer->schema, conflict->other_path),
                             .g = g,
                             .scratch = proto_scratch_new(),
                             .out = out};
    bool is_found = s.written.message && (s.read.message || !conflict->path[0]) && find_value(&s);
    if (is_found) {
        const struct proto_message *outermost = enclose_in_root(&s, writer);
        struct slice value = bytes_slice(&s.value);
        is_found = proto_judge(outermost, value, s.scratch, NULL, 0, NULL) == SCHEMA_VALID &&
                   proto_print(outermost, value, s.scratch, &out->json);
    }
    if (is_found) {
        out->result = COUNTEREXAMPLE_FOUND;
    } else {
        bytes_free(&out->json);
        /* The comparison of Protobuf schemas is exact, so its conflict holds without a record. */
        *out = (struct counterexample){.result = COUNTEREXAMPLE_UNSUPPORTED};
    }
    bytes_free(&s.value);
    proto_scratch_free(s.scratch);
}
