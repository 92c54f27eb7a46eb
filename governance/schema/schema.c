#include "schema/schema.h"

#include "avro/avro.h"
#include "avro/branches.h"
#include "avro/field_path.h"
#include "base/check.h"
#include "base/mem.h"
#include "msgpack/msgpack.h"
#include "protobuf/field_path.h"
#include "protobuf/outline.h"
#include "protobuf/protobuf.h"
#include "schema/branches.h"
#include "schema/comparisons.h"
#include "schema/compiled.h"
#include "schema/field_path.h"
#include "schema/from_json.h"
#include "schema/gaps.h"
#include "schema/meaning.h"
#include "schema/messages.h"
#include "schema/newer.h"
#include "schema/numbers.h"
#include "schema/plain.h"
#include "json/extensible.h"
#include "json/field_path.h"
#include "json/program.h"

#include <stdatomic.h>
#include <stdio.h>

enum { FORMATS_N = SCHEMA_MSGPACK + 1 };

typedef bool print_function(const void *compiled, struct slice payload, void *scratch,
                            struct bytes *out);

/* To add a format: its room, which fills in a record_format, and its row here. */
static const struct {
    const char *name;
    const struct record_format *room; /* NULL: bytes, or not built yet */
    print_function *print_plain;      /* NULL: the format's print */
    print_function *print_numbers;    /* NULL: the format's print */
    /* NULL: payloads are the JSON itself */
    enum schema_verdict (*from_json)(const void *compiled, const struct conversion *c);
    /* NULL: the conversion does not depend on the schema */
    void (*compare_json)(const void *newer, const void *older, struct conversion_difference *out);
} formats[FORMATS_N] = {
    [SCHEMA_BYTES] = {"bytes", NULL, NULL, NULL, NULL, NULL},
    [SCHEMA_JSON] = {"json", &json_record_format, NULL, NULL, NULL, NULL},
    [SCHEMA_AVRO] = {"avro", &avro_record_format, avro_print_plain, avro_print_numbers,
                     avro_from_json, avro_compare_json},
    [SCHEMA_PROTOBUF] = {"protobuf", &proto_record_format, proto_print_plain, NULL, proto_from_json,
                         proto_compare_json},
    [SCHEMA_MSGPACK] = {"msgpack", &msgpack_record_format, NULL, NULL, msgpack_from_json, NULL},
};

typedef bool compare_function(const void *a, const void *b, struct schema_conflicts *found);

struct comparison {
    struct comparison *next;
    struct schema *other; /* a reference, so that the addresses below are not reused */
    compare_function *function;
    const void *a, *b;
    bool result;
    struct schema_conflicts found; /* its items are owned */
};

struct schema {
    _Atomic uint32_t refs;
    enum schema_format format;
    const struct record_format *room; /* NULL: bytes */
    void *compiled;
    bool has_alias;       /* see schema_messages_has_alias */
    struct schema *whole; /* a reference to the owner of `compiled`; NULL: this is the owner */
    struct comparison *comparisons; /* see schema_with_comparisons */
};

struct schema_scratch {
    void *of[FORMATS_N];
};

bool schema_format_parse(struct slice name, enum schema_format *out)
{
    for (size_t i = 0; i < FORMATS_N; i++) {
        if (slice_eq_str(name, formats[i].name)) {
            *out = (enum schema_format)i;
            return true;
        }
    }
    return false;
}

const char *schema_format_name(enum schema_format f)
{
    return formats[f].name;
}

bool schema_format_built(enum schema_format f)
{
    return f == SCHEMA_BYTES || formats[f].room != NULL;
}

static int refuse(struct schema_problem *problem, struct err *err, enum err_code code,
                  const char *message)
{
    if (problem) {
        *problem = (struct schema_problem){.rule = "format"};
        snprintf(problem->message, sizeof problem->message, "%s", message);
    }
    return err_set(err, code, "%s", message);
}

int schema_compile(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, struct schema **out,
                   struct schema_problem *problem, struct err *err)
{
    const struct record_format *room = formats[format].room;
    void *compiled = NULL;
    if (format == SCHEMA_BYTES && (text.n > 0 || refs_n > 0))
        return refuse(problem, err, ERR_INVALID, "format bytes has no schema text");
    if (!schema_format_built(format)) {
        char message[64];
        snprintf(message, sizeof message, "format %s is not implemented",
                 schema_format_name(format));
        return refuse(problem, err, ERR_UNSUPPORTED, message);
    }
    if (room) {
        int rc = room->compile(text, refs, refs_n, options, &compiled, problem, err);
        if (rc != 0)
            return rc;
    }
    struct schema *s = MEM_NEW(struct schema);
    atomic_init(&s->refs, 1);
    s->format = format;
    s->room = room;
    s->compiled = compiled;
    s->has_alias = format == SCHEMA_PROTOBUF && options && options->type.n > 0 &&
                   schema_messages_has_alias(text, compiled, options->type);
    *out = s;
    return 0;
}

struct schema *schema_ref(struct schema *s)
{
    uint32_t before = atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
    ASSERT(before > 0 && before < UINT32_MAX);
    return s;
}

void schema_unref(struct schema *s)
{
    if (s == NULL)
        return;
    uint32_t before = atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel);
    ASSERT(before > 0);
    if (before > 1)
        return;
    for (struct comparison *c; (c = s->comparisons);) {
        s->comparisons = c->next;
        schema_unref(c->other);
        mem_free(c->found.item);
        mem_free(c);
    }
    if (s->whole)
        schema_unref(s->whole);
    else if (s->room)
        s->room->free(s->compiled);
    mem_free(s);
}

enum schema_format schema_format_of(const struct schema *s)
{
    return s->format;
}

const void *schema_compiled(const struct schema *s)
{
    return s->compiled;
}

bool schema_warning(const struct schema *s, size_t i, struct slice *path, struct slice *message)
{
    return s->room && s->room->warning && !(s->whole ? s->whole : s)->has_alias &&
           s->room->warning(s->compiled, i, path, message);
}

size_t schema_warnings_omitted(const struct schema *s, bool *is_exact)
{
    return s->room && s->room->warnings_omitted ? s->room->warnings_omitted(s->compiled, is_exact)
                                                : 0;
}

bool schema_same_text(enum schema_format format, struct slice a, struct slice b)
{
    return slice_eq(a, b) || (formats[format].room && formats[format].room->same_text(a, b));
}

void schema_normal(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n, struct bytes *out)
{
    if (formats[format].room)
        formats[format].room->normal(text, refs, refs_n, out);
}

bool schema_convert(enum schema_format format, struct slice text,
                    const struct schema_reference *refs, size_t refs_n, enum schema_form form,
                    struct bytes *out)
{
    const struct record_format *room = formats[format].room;
    if (room && room->convert)
        return room->convert(text, refs, refs_n, form, out);
    bytes_add_slice(out, text);
    return true;
}

static bool compare_schemas(compare_function *function, const struct schema *a,
                            const struct schema *b, struct schema_conflicts *found)
{
    for (const struct comparison *c = a->comparisons ? a->comparisons : b->comparisons; c;
         c = c->next) {
        if (c->function != function || c->a != a->compiled || c->b != b->compiled)
            continue;
        if (c->result || !found)
            return c->result;
        if (found->forward != c->found.forward || found->cap != c->found.cap || found->n > 0)
            continue;
        for (size_t i = 0; i < c->found.n && i < found->cap; i++)
            found->item[i] = c->found.item[i];
        found->n = c->found.n;
        found->additions_n = c->found.additions_n;
        found->unknown |= c->found.unknown;
        return false;
    }
    return !function || function(a->compiled, b->compiled, found);
}

static bool is_json_schema(const struct schema *s)
{
    return s->format == SCHEMA_JSON || s->format == SCHEMA_MSGPACK;
}

/* Both schemas have one format, which is not bytes. */
static compare_function *consumer_comparison(const struct schema *a, const struct schema *b)
{
    bool has_open_lists = is_json_schema(a) && (json_program_is_extensible(a->compiled) ||
                                                json_program_is_extensible(b->compiled));
    return has_open_lists ? json_record_format.registry_reads : a->room->reads;
}

static void add_comparison(struct schema *s, compare_function *function, struct schema *a,
                           struct schema *b, bool forward)
{
    struct schema_conflict item[COMPARISON_CONFLICTS_MAX];
    struct comparison *c = MEM_NEW(struct comparison);
    *c = (struct comparison){
        .next = s->comparisons,
        .other = schema_ref(a == s ? b : a),
        .function = function,
        .a = a->compiled,
        .b = b->compiled,
        .found = {.item = item, .cap = COMPARISON_CONFLICTS_MAX, .forward = forward}};
    c->result = compare_schemas(function, a, b, &c->found);
    size_t n = c->found.n < c->found.cap ? c->found.n : c->found.cap;
    c->found.item = n ? memcpy(mem_zalloc(n, sizeof *item), item, n * sizeof *item) : NULL;
    s->comparisons = c;
}

struct schema *schema_with_comparisons(struct schema *s, struct schema *older)
{
    if (!s || !older || !s->room || s->room != older->room)
        return s;
    if (!s->comparisons) { /* other threads may be using s */
        struct schema *copy = MEM_NEW(struct schema);
        *copy = (struct schema){
            .refs = 1, .format = s->format, .room = s->room, .compiled = s->compiled, .whole = s};
        s = copy;
    }
    add_comparison(s, s->room->reads, s, older, false);
    add_comparison(s, consumer_comparison(older, s), older, s, false);
    add_comparison(s, consumer_comparison(older, s), older, s, true);
    add_comparison(s, s->room->takes, s, older, false);
    add_comparison(s, s->room->takes, older, s, false);
    if (s->format == SCHEMA_AVRO)
        add_comparison(s, s->room->takes, older, s, true);
    return s;
}

struct schema *schema_with_meaning_compared(struct schema *s, struct schema *previous)
{
    if (!s || !previous || !s->comparisons || s->room != previous->room)
        return s;
    add_comparison(s, s->room->keeps_meaning, s, previous, false);
    if (s->format == SCHEMA_AVRO)
        add_comparison(s, s->room->keeps_meaning, previous, s, true);
    return s;
}

struct schema *schema_without_comparisons(struct schema *s)
{
    return s->comparisons ? s->whole : s;
}

bool schema_reads(const struct schema *reader, const struct schema *writer,
                  struct schema_conflicts *found)
{
    return reader->room != writer->room || !reader->room ||
           compare_schemas(reader->room->reads, reader, writer, found);
}

bool schema_reads_newer(const struct schema *older, const struct schema *newer,
                        struct schema_conflicts *found)
{
    return older->room != newer->room || !older->room ||
           compare_schemas(consumer_comparison(older, newer), older, newer, found);
}

bool schema_keeps_meaning(const struct schema *reader, const struct schema *writer,
                          struct schema_conflicts *found)
{
    return reader->room != writer->room || !reader->room || !reader->compiled ||
           !writer->compiled || compare_schemas(reader->room->keeps_meaning, reader, writer, found);
}

bool schema_registry_reads(const struct schema *reader, const struct schema *writer,
                           struct schema_conflicts *found)
{
    if (reader->room != writer->room || !reader->room || !reader->room->registry_reads)
        return schema_reads(reader, writer, found);
    return reader->room->registry_reads(reader->compiled, writer->compiled, found);
}

bool schema_resolves(const struct schema *reader, const struct schema *writer)
{
    return reader->room == writer->room && reader->room && reader->room->resolves &&
           reader->room->resolves(reader->compiled, writer->compiled);
}

enum schema_likeness schema_likeness(const struct schema *writer, const struct schema *known)
{
    if (writer->room != known->room || !writer->room || !writer->room->likeness)
        return SCHEMA_DIFFERENT;
    return writer->room->likeness(writer->compiled, known->compiled);
}

bool schema_interchangeable(const struct schema *a, const struct schema *b)
{
    return schema_likeness(a, b) != SCHEMA_DIFFERENT && schema_likeness(b, a) != SCHEMA_DIFFERENT;
}

uint64_t schema_custom_options(enum schema_format format, struct slice text,
                               const struct schema_reference *refs, size_t refs_n)
{
    const struct record_format *room = formats[format].room;
    return room && room->custom_options ? room->custom_options(text, refs, refs_n) : 0;
}

bool schema_takes(const struct schema *newer, const struct schema *older,
                  struct schema_conflicts *found)
{
    return newer->room != older->room || !newer->room ||
           compare_schemas(newer->room->takes, newer, older, found);
}

bool schema_keeps_numbers(const struct schema *newer, const struct schema *older,
                          struct schema_conflicts *found)
{
    return newer->format != SCHEMA_PROTOBUF || older->format != SCHEMA_PROTOBUF ||
           !newer->compiled || !older->compiled ||
           proto_keeps_numbers(newer->compiled, older->compiled, found);
}

bool schema_keeps_values(const struct schema *reader, const struct schema *writer,
                         struct schema_conflicts *found)
{
    return reader->format != SCHEMA_PROTOBUF || writer->format != SCHEMA_PROTOBUF ||
           !reader->compiled || !writer->compiled ||
           proto_keeps_values(reader->compiled, writer->compiled, found);
}

bool schema_reuses_number(const struct schema *now, const struct schema *was,
                          const struct schema *older, struct schema_conflict *first)
{
    return now->format == SCHEMA_PROTOBUF && was->format == SCHEMA_PROTOBUF &&
           older->format == SCHEMA_PROTOBUF && now->compiled && was->compiled && older->compiled &&
           proto_reuses_number(now->compiled, was->compiled, older->compiled, first);
}

bool schema_same_enums(const struct schema *a, const struct schema *b)
{
    return a->format != SCHEMA_PROTOBUF || b->format != SCHEMA_PROTOBUF || !a->compiled ||
           !b->compiled || proto_same_enums(a->compiled, b->compiled);
}

bool schema_same_values(const struct schema *a, const struct schema *b)
{
    return a->room == b->room && a->room && a->room->same_values &&
           a->room->same_values(a->compiled, b->compiled);
}

const struct json_gap *schema_gap(const struct schema *s, enum json_gap_kind kind)
{
    const struct json_gap *gap = is_json_schema(s) ? json_program_gap(s->compiled, kind) : NULL;
    return gap && gap->places > 0 ? gap : NULL;
}

const struct json_mistakes *schema_mistakes(const struct schema *s)
{
    static const struct json_mistakes none;
    return s != NULL && is_json_schema(s) ? json_program_mistakes(s->compiled) : &none;
}

bool schema_is_newer(const struct schema *s)
{
    return is_json_schema(s) && json_program_is_newer(s->compiled);
}

/* Is it an Avro or Protobuf schema whose values cannot hold any data? */
static bool is_empty(const struct schema *s)
{
    if (s->format == SCHEMA_PROTOBUF) {
        struct proto_outline field;
        struct arena a;
        arena_init(&a, 0);
        bool empty = !s->compiled || !proto_outline(s->compiled, 0, &a, &field);
        arena_free(&a);
        return empty;
    }
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_problem problem;
    bool empty = s->format == SCHEMA_AVRO &&
                 schema_validate(s, SLICE_LIT(""), scratch, &problem) == SCHEMA_VALID;
    schema_scratch_free(scratch);
    return empty;
}

bool schema_drops_validation(const struct schema *newer, const struct schema *older)
{
    if (is_json_schema(newer) && is_json_schema(older))
        return json_program_leaves_open(newer->compiled, older->compiled);
    return is_empty(newer) && !is_empty(older);
}

size_t schema_memory_bytes(const struct schema *s)
{
    return sizeof *s + (s->room ? s->room->size_bytes(s->compiled) : 0);
}

struct schema_scratch *schema_scratch_new(void)
{
    struct schema_scratch *scratch = MEM_NEW(struct schema_scratch);
    for (size_t i = 0; i < FORMATS_N; i++)
        if (formats[i].room)
            scratch->of[i] = formats[i].room->scratch_new();
    return scratch;
}

void schema_scratch_free(struct schema_scratch *scratch)
{
    if (scratch == NULL)
        return;
    for (size_t i = 0; i < FORMATS_N; i++)
        if (formats[i].room)
            formats[i].room->scratch_free(scratch->of[i]);
    mem_free(scratch);
}

enum schema_verdict schema_validate_all(const struct schema *s, struct slice payload,
                                        struct schema_scratch *scratch,
                                        struct schema_problem *problems, size_t max, size_t *found)
{
    if (found)
        *found = 0;
    if (!s->room)
        return SCHEMA_VALID;
    return s->room->judge(s->compiled, payload, scratch->of[s->format], problems, max, found);
}

enum schema_verdict schema_validate(const struct schema *s, struct slice payload,
                                    struct schema_scratch *scratch, struct schema_problem *problem)
{
    return schema_validate_all(s, payload, scratch, problem, problem ? 1 : 0, NULL);
}

bool schema_print(const struct schema *s, struct slice payload, struct schema_scratch *scratch,
                  struct bytes *out)
{
    return s->room && s->room->print &&
           s->room->print(s->compiled, payload, scratch->of[s->format], out);
}

/* What to judge a value by, or NULL. */
static const void *indexed(const struct schema *s, struct slice *index,
                           struct schema_problem *problem)
{
    return s->room && s->room->indexed ? s->room->indexed(s->compiled, index, problem)
                                       : s->compiled;
}

enum schema_verdict schema_validate_indexed(const struct schema *s, struct slice type,
                                            struct slice *index, struct slice *payload,
                                            struct schema_scratch *scratch,
                                            struct schema_problem *problem)
{
    if (!s->room)
        return SCHEMA_VALID;
    if (index && s->room->unencoded && s->room->unencoded(s->compiled, *payload, NULL))
        return SCHEMA_VALID;
    const void *only = type.n > 0 && s->room->typed ? s->room->typed(s->compiled, type) : NULL;
    const void *compiled = index ? indexed(s, index, problem) : only ? only : s->compiled;
    if (compiled && only && compiled != only) {
        if (problem)
            *problem = (struct schema_problem){
                .rule = "message", .message = "is a different message than the contract's type"};
        return SCHEMA_INVALID;
    }
    return compiled ? s->room->judge(compiled, *payload, scratch->of[s->format], problem,
                                     problem ? 1 : 0, NULL)
                    : SCHEMA_INVALID;
}

/* A serializer may write a framed value without its format's encoding. */
static bool print_framed(const struct schema *s, print_function *print, const void *compiled,
                         struct slice payload, struct schema_scratch *scratch, struct bytes *out)
{
    if (print(compiled, payload, scratch->of[s->format], out))
        return true;
    struct bytes encoded = {0};
    bool printed = s->room->unencoded && s->room->unencoded(compiled, payload, &encoded) &&
                   print(compiled, bytes_slice(&encoded), scratch->of[s->format], out);
    bytes_free(&encoded);
    return printed;
}

/* `print` is NULL for the format's standard form. */
static bool print_with(const struct schema *s, print_function *print, struct slice *index,
                       struct slice *payload, struct schema_scratch *scratch, struct bytes *out)
{
    const void *compiled = !s->room ? NULL : index ? indexed(s, index, NULL) : s->compiled;
    if (!compiled || !s->room->print)
        return false;
    print = print ? print : s->room->print;
    return index ? print_framed(s, print, compiled, *payload, scratch, out)
                 : print(compiled, *payload, scratch->of[s->format], out);
}

bool schema_print_readable(const struct schema *s, struct slice *index, struct slice *payload,
                           struct schema_scratch *scratch, struct bytes *out)
{
    return print_with(s, s->room ? s->room->print_readable : NULL, index, payload, scratch, out);
}

bool schema_print_plain(const struct schema *s, struct slice *index, struct slice *payload,
                        struct schema_scratch *scratch, struct bytes *out)
{
    return print_with(s, formats[s->format].print_plain, index, payload, scratch, out);
}

bool schema_print_indexed(const struct schema *s, struct slice *index, struct slice *payload,
                          struct schema_scratch *scratch, struct bytes *out)
{
    return print_with(s, formats[s->format].print_numbers, index, payload, scratch, out);
}

bool schema_skip_index(const struct schema *s, struct slice *index)
{
    return indexed(s, index, NULL) == s->compiled;
}

enum schema_verdict schema_encode(const struct schema *s, struct slice json, struct bytes *out,
                                  struct schema_problem *problem)
{
    if (s->room && s->room->encode)
        return s->room->encode(s->compiled, json, out, problem);
    bytes_add_slice(out, json);
    return SCHEMA_VALID;
}

static const void *typed_or_root(const struct schema *s, struct slice type)
{
    const void *only =
        type.n > 0 && s->room && s->room->typed ? s->room->typed(s->compiled, type) : NULL;
    return only ? only : s->compiled;
}

struct schema *schema_select_type(struct schema *s, struct slice type)
{
    const void *compiled = typed_or_root(s, type);
    if (compiled == s->compiled)
        return schema_ref(s);
    struct schema *part = MEM_NEW(struct schema);
    *part = (struct schema){.refs = 1,
                            .format = s->format,
                            .room = s->room,
                            .compiled = (void *)(uintptr_t)compiled,
                            .whole = schema_ref(s)};
    return part;
}

struct schema_place schema_place_root(const struct schema *s)
{
    return (struct schema_place){s && s->format == SCHEMA_PROTOBUF ? s->compiled : NULL};
}

bool schema_place_step(struct schema_place *at, struct slice name, struct slice *shown)
{
    return proto_path_step(&at->message, name, shown);
}

bool schema_may_match(const struct schema *s, struct slice text, struct slice pointer,
                      const struct field_match *match)
{
    if (!s->compiled)
        return true;
    if (s->format == SCHEMA_AVRO)
        return avro_path_may_match(s->compiled, pointer, match);
    if (s->format == SCHEMA_PROTOBUF)
        return proto_path_may_match(s->compiled, pointer, match);
    return json_path_may_match(s->compiled, text, pointer, match);
}

bool schema_names_container(const struct schema *s, struct slice name)
{
    return s && s->format == SCHEMA_AVRO && s->compiled && avro_names_container(s->compiled, name);
}

struct slice schema_field_alias(const struct schema *s, struct slice name, size_t i)
{
    return s->format == SCHEMA_AVRO ? avro_field_alias(s->compiled, name, i) : SLICE_NULL;
}

enum schema_verdict schema_from_json(const struct schema *s, struct slice type, struct bytes *index,
                                     const struct conversion *c)
{
    const void *compiled = typed_or_root(s, type);
    if (index && s->room && s->room->put_index)
        s->room->put_index(compiled, index);
    if (formats[s->format].from_json)
        return formats[s->format].from_json(compiled, c);
    bytes_add_slice(c->out, c->json);
    return SCHEMA_VALID;
}

struct conversion_difference schema_compare_json(const struct schema *newer,
                                                 const struct schema *older)
{
    struct conversion_difference found = {0};
    if (newer->format == older->format && formats[newer->format].compare_json && newer->compiled &&
        older->compiled)
        formats[newer->format].compare_json(newer->compiled, older->compiled, &found);
    return found;
}

bool schema_json_agrees(const struct schema *stored, const struct schema *sent, struct slice json,
                        struct schema_problem *problem)
{
    return stored->format != SCHEMA_AVRO || sent->format != SCHEMA_AVRO ||
           avro_json_agrees(stored->compiled, sent->compiled, json, problem);
}

bool schema_takes_typed(const struct schema *newer, const struct schema *older, struct slice type)
{
    return newer->room != older->room || !newer->room || !newer->room->takes ||
           newer->room->takes(newer->compiled, typed_or_root(older, type), NULL);
}

static bool are_compiled_avro(const struct schema *a, const struct schema *b)
{
    return a->format == SCHEMA_AVRO && b->format == SCHEMA_AVRO && a->compiled && b->compiled;
}

bool schema_takes_shape(const struct schema *newer, const struct schema *older, struct slice type)
{
    return are_compiled_avro(newer, older) ? avro_takes_shape(newer->compiled, older->compiled)
                                           : schema_takes_typed(newer, older, type);
}

bool schema_keeps_branches(const struct schema *newer, const struct schema *older,
                           struct slice payload)
{
    return !are_compiled_avro(newer, older) ||
           avro_keeps_branches(newer->compiled, older->compiled, payload);
}

enum schema_verdict schema_judge_example(const struct schema *s, struct slice json,
                                         struct schema_scratch *scratch,
                                         struct schema_problem *problem)
{
    struct bytes payload = {0};
    enum schema_verdict verdict = schema_encode(s, json, &payload, problem);
    if (verdict == SCHEMA_VALID)
        verdict = schema_validate(s, bytes_slice(&payload), scratch, problem);
    bytes_free(&payload);
    return verdict;
}
