/* Creates masks, and applies their plans to values. */
#include "schema/mask.h"

#include "avro/avro.h"
#include "avro/mask.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/field_path.h"
#include "base/mem.h"
#include "msgpack/mask.h"
#include "protobuf/mask.h"
#include "protobuf/protobuf.h"
#include "schema/compiled.h"
#include "schema/mask_internal.h"
#include "json/mask.h"

static const struct mask_format *const mask_formats[] = {
    [SCHEMA_JSON] = &json_mask_format,
    [SCHEMA_AVRO] = &avro_mask_format,
    [SCHEMA_PROTOBUF] = &proto_mask_format,
    [SCHEMA_MSGPACK] = &msgpack_mask_format,
};

static void add_pointer(struct schema_mask *m, struct slice pointer, struct slice replacement)
{
    while (pointer.n) {
        struct field_step step = field_path_read(pointer, FIELD_PATH_AS_MASK);
        bool selects_items = step.items == FIELD_ITEMS_ALL;
        struct slice name = mask_take_step(&pointer, &m->arena);
        m->step[m->steps_n++] = (struct mask_step){.name = name,
                                                   .is_wildcard = step.is_wildcard,
                                                   .selects_items = selects_items,
                                                   .replacement = replacement};
    }
    m->step[m->steps_n++] = (struct mask_step){.is_end = true, .replacement = replacement};
}

static void add_listed_pointer(struct schema_mask *m, struct slice pointer, struct slice kind)
{
    if (pointer.n == 0 && !kind.p)
        pointer = SLICE_LIT("/**");
    while (pointer.n)
        m->listed[m->listed_n++] = mask_take_listed(&pointer, &m->arena);
    m->listed[m->listed_n++] = (struct listed_step){
        .is_end = true, .kind = kind.p ? arena_copy(&m->arena, kind) : SLICE_NULL};
}

static void add_listed_pointers(struct schema_mask *m, const struct schema_marks *marks)
{
    size_t most = 1;
    bool shows_all = !marks->is_closed;
    for (size_t i = 0; i < marks->pseudonyms_n; i++)
        most += marks->pseudonym_pointer[i].n + 1;
    for (size_t i = 0; i < marks->shown_n; i++)
        most += marks->shown[i].n + 2;
    m->listed = arena_zalloc(&m->arena, most, sizeof *m->listed);
    for (size_t i = 0; i < marks->pseudonyms_n; i++)
        add_listed_pointer(m, marks->pseudonym_pointer[i], marks->pseudonym_kind[i]);
    for (size_t i = 0; i < marks->shown_n; i++) {
        add_listed_pointer(m, marks->shown[i], SLICE_NULL);
        shows_all |= marks->shown[i].n == 0 || slice_eq_str(marks->shown[i], "/**");
    }
    m->has_marks |= !shows_all || marks->pseudonyms_n > 0;
}

/* The pointer of a pseudonym is also a mark, so that other spellings and names of its field are
 * hidden. */
static void add_pointers(struct schema_mask *m, const struct schema_marks *marks)
{
    size_t most = 1;
    for (size_t i = 0; i < marks->pointers_n; i++)
        most += marks->pointer[i].n + 1;
    for (size_t i = 0; i < marks->replacements_n; i++)
        most += marks->replace_pointer[i].n + 1;
    for (size_t i = 0; i < marks->pseudonyms_n; i++)
        most += marks->pseudonym_pointer[i].n + 1;
    m->step = arena_zalloc(&m->arena, most, sizeof *m->step);
    for (size_t i = 0; i < marks->pseudonyms_n; i++) {
        add_pointer(m, marks->pseudonym_pointer[i], SLICE_NULL);
        m->step[m->steps_n - 1].is_pseudonym = true;
        m->marks_parts |= marks->pseudonym_pointer[i].n > 0;
    }
    for (size_t i = 0; i < marks->pointers_n; i++) {
        add_pointer(m, marks->pointer[i], SLICE_NULL);
        m->marks_parts |= marks->pointer[i].n > 0;
    }
    for (size_t i = 0; i < marks->replacements_n; i++)
        add_pointer(
            m, marks->replace_pointer[i],
            slice_of(arena_strdup(&m->arena, marks->replace_json[i]), marks->replace_json[i].n));
}

static void add_version(struct schema_mask *m, struct schema *s, const struct schema_marks *marks)
{
    struct mask_version *v = &m->version[m->versions_n++];
    v->outline = (struct outliner){.arena = &m->arena,
                                   .tag = marks->tag,
                                   .tags_n = marks->tags_n,
                                   .type = m->type,
                                   .is_framed = m->is_framed,
                                   .lists_types = m->lists_types,
                                   .is_closed = m->is_closed};
    if (s && schema_compiled(s)) {
        v->schema = schema_ref(s);
        v->format = mask_formats[schema_format_of(s)];
        m->is_too_complex |= !v->format->outline(schema_compiled(s), &v->outline);
    } else {
        outline_set_root(&v->outline, NULL);
    }
    v->outline.tag = NULL; /* it was borrowed */
    v->outline.tags_n = 0;
    v->plan = arena_zalloc(&m->arena, v->outline.roots_n + 1, sizeof *v->plan);
}

struct schema_mask *schema_mask_new(struct schema *const *version, size_t n,
                                    const struct schema_marks *marks)
{
    ASSERT(n > 0);
    struct schema_mask *m = MEM_NEW(struct schema_mask);
    m->version = arena_zalloc(&m->arena, n, sizeof *m->version);
    m->type = marks->type.n ? arena_copy(&m->arena, marks->type) : SLICE_NULL;
    m->is_framed = marks->is_framed;
    m->has_marks = marks->pointers_n > 0 || marks->tags_n > 0 || marks->needs_declaration;
    m->needs_declaration = marks->needs_declaration;
    m->is_closed = marks->is_closed;
    m->is_text = marks->is_text;
    m->lists_types = marks->lists_types;
    add_pointers(m, marks);
    add_listed_pointers(m, marks);
    for (size_t i = 0; i < n; i++)
        add_version(m, version[i], marks);
    m->marks_parts |= mask_link_versions(m);
    return m;
}

void schema_mask_free(struct schema_mask *m)
{
    if (!m)
        return;
    for (size_t i = 0; i < m->versions_n; i++) {
        const struct mask_version *v = &m->version[i];
        for (uint32_t root = 0; root < v->outline.roots_n; root++)
            mask_plan_free(v->plan[root]);
        if (v->format && v->format->release)
            v->format->release(v->outline.context);
        schema_unref(v->schema);
    }
    arena_free(&m->arena);
    mem_free(m);
}

const char *mask_outcome_text(enum mask_outcome outcome)
{
    static const char *const texts[] = {
        [MASK_DONE] = "is masked",
        [MASK_UNREADABLE] = "is not valid under any schema version of the topic",
        [MASK_AMBIGUOUS] = "is read differently by several schema versions",
        [MASK_NO_REPLACEMENT] = "would not be valid with its fields hidden",
        [MASK_ENVELOPE] = "is a CloudEvent in structured mode, but the marks are for binary mode",
        [MASK_TOO_COMPLEX] = "has a schema that is too complex to be masked",
    };
    ASSERT((unsigned)outcome <= MASK_TOO_COMPLEX);
    return texts[outcome];
}

/* ---- values ---- */

/* A payload under one version and root. */
struct reading {
    const struct schema_mask *mask;
    const struct mask_version *version;
    uint32_t root;
    struct schema_scratch *scratch;
    const struct mask_ids *ids;
    uint32_t oldest; /* as in mask_splice */
};

static bool has_format(const struct mask_version *v, enum schema_format format)
{
    return v->schema && schema_format_of(v->schema) == format;
}

/* Only for a payload without a message index. */
static bool reading_accepts(const struct reading *r, struct slice payload)
{
    return schema_validate_indexed(r->version->schema, r->mask->type, NULL, &payload, r->scratch,
                                   NULL) == SCHEMA_VALID;
}

/* What has been appended since `start`, which is never null. */
static struct slice output_since(const struct bytes *out, size_t start)
{
    return out->n > start ? slice_from(bytes_slice(out), start) : SLICE_LIT("");
}

static void mask_plain_id(const struct schema_mask *m, const struct mask_edge *root,
                          struct mask_splice *s)
{
    struct mask_id id = {root->kind, slice_of(s->begin, (size_t)(s->end - s->begin)),
                         m->is_text ? MASK_STORED_AS_TEXT : MASK_STORED_UNTYPED, MASK_ID_STRINGS};
    struct mask_pseudonym made;
    enum mask_id_action action = mask_id_convert(s->ids, id, &made);
    if (action == MASK_ID_HIDE)
        mask_hide(s, root, s->begin, s->end);
    if (action == MASK_ID_WRITE) {
        mask_cut(s, root->kind_digest, s->begin, s->end);
        mask_append(s->out, made.text, made.text_n);
    }
}

/* `out` has an invalid masked value from `start` on. The alternatives of a schema can need
 * different replacements, which only the value's visible parts decide between. */
static bool complete_output(const struct reading *r, const struct mask_plan *plan,
                            struct bytes *out, size_t start)
{
    const struct mask_version *v = r->version;
    struct bytes completed = {0};
    bool is_complete = v->format->complete &&
                       v->format->complete(v->outline.context, &plan->root,
                                           output_since(out, start), &completed) &&
                       reading_accepts(r, bytes_slice(&completed));
    out->n = start;
    if (is_complete)
        bytes_add_slice(out, bytes_slice(&completed));
    bytes_free(&completed);
    return is_complete;
}

/* The payload is valid. */
static enum mask_outcome splice_payload(const struct reading *r, struct slice payload,
                                        struct bytes *out, uint64_t *hidden_digest)
{
    const struct mask_version *v = r->version;
    const struct mask_plan *plan = mask_plan_of(r->mask, v, r->root);
    struct mask_splice s = {.begin = payload.p,
                            .end = slice_end(payload),
                            .copied = payload.p,
                            .out = out,
                            .ids = r->ids,
                            .oldest = r->oldest,
                            .is_closed = r->mask->is_closed};
    size_t start = out->n;
    if (plan->is_too_complex)
        return MASK_TOO_COMPLEX;
    if (plan->root.is_hidden && !plan->root.kind.p)
        mask_hide(&s, &plan->root, s.begin, s.end);
    else if (v->format)
        v->format->apply(v->outline.context, &plan->root, &s);
    else if (plan->root.is_hidden)
        mask_plain_id(r->mask, &plan->root, &s);
    mask_copy_to(&s, s.end);
    *hidden_digest = s.hidden_digest;
    if (!s.has_failed &&
        (!s.edits || !plan->needs_validation || reading_accepts(r, output_since(out, start)) ||
         complete_output(r, plan, out, start)))
        return MASK_DONE;
    out->n = start;
    return MASK_NO_REPLACEMENT;
}

/* Registry serializers write a value of the Avro schema "bytes" without its length. */
static enum mask_outcome mask_unencoded(const struct reading *r, struct slice payload,
                                        struct bytes *out)
{
    const struct mask_plan *plan = mask_plan_of(r->mask, r->version, 0);
    struct slice with = plan->root.bytes;
    uint64_t length;
    if (plan->is_too_complex)
        return MASK_TOO_COMPLEX;
    if (plan->root.is_hidden)
        payload = slice_from(with, varint_get(with.p, slice_end(with), with.n, &length));
    bytes_add_slice(out, payload);
    return MASK_DONE;
}

/* Returns roots_n if the index selects a message that the topic's values cannot be. */
static uint32_t root_of_index(const struct mask_version *v, struct slice index)
{
    uint32_t root = 0;
    if (!has_format(v, SCHEMA_PROTOBUF))
        return 0;
    const struct proto_message *message = proto_indexed(schema_compiled(v->schema), &index, NULL);
    while (root < v->outline.roots_n && v->outline.root[root]->source != message)
        root++;
    return root;
}

enum mask_outcome schema_mask_framed(const struct schema_mask *m, size_t version,
                                     struct slice *index, struct slice *payload,
                                     const struct mask_ids *ids, struct schema_scratch *scratch,
                                     struct bytes *out)
{
    ASSERT(version < m->versions_n && m->version[version].schema && index && payload->p);
    const struct mask_version *v = &m->version[version];
    struct slice whole = *payload;
    size_t start = out->n;
    uint64_t digest;
    if (!m->has_marks) {
        bytes_add_slice(out, whole);
        return MASK_DONE;
    }
    if (m->is_too_complex)
        return MASK_TOO_COMPLEX;
    struct reading r = {m, v, root_of_index(v, *index), scratch, ids, (uint32_t)version};
    if (has_format(v, SCHEMA_AVRO) &&
        avro_record_format.unencoded(schema_compiled(v->schema), whole, NULL))
        return mask_unencoded(&r, whole, out);
    if (r.root == v->outline.roots_n ||
        schema_validate_indexed(v->schema, m->type, index, payload, scratch, NULL) != SCHEMA_VALID)
        return MASK_UNREADABLE;
    bytes_add(out, whole.p, whole.n - payload->n);
    enum mask_outcome outcome = splice_payload(&r, *payload, out, &digest);
    if (outcome != MASK_DONE)
        out->n = start;
    return outcome;
}

/* Avro's bytes do not say which field they are. `out` has the masked payload from `start` on. */
static enum mask_outcome compare_older(struct reading r, size_t oldest, struct slice payload,
                                       uint64_t digest, struct bytes *out, size_t start)
{
    const struct mask_version *first = &r.mask->version[oldest];
    size_t end = out->n;
    if (r.version < first) /* the value is not what its offset suggests */
        first = r.mask->version;
    while (r.version > first) {
        uint64_t other;
        r.version--;
        if (!has_format(r.version, SCHEMA_AVRO) || !reading_accepts(&r, payload))
            continue;
        enum mask_outcome outcome = splice_payload(&r, payload, out, &other);
        out->n = end;
        if (outcome != MASK_DONE)
            return outcome;
        if (other != digest || !reading_accepts(&r, output_since(out, start)))
            return MASK_AMBIGUOUS;
    }
    return MASK_DONE;
}

enum mask_outcome schema_mask_bare(const struct schema_mask *m, size_t oldest, struct slice payload,
                                   const struct mask_ids *ids, struct schema_scratch *scratch,
                                   struct bytes *out)
{
    ASSERT(oldest < m->versions_n && payload.p);
    size_t start = out->n;
    if (!m->has_marks) {
        bytes_add_slice(out, payload);
        return MASK_DONE;
    }
    if (m->is_too_complex)
        return MASK_TOO_COMPLEX;
    for (size_t i = m->versions_n; i-- > 0;) {
        struct reading r = {m, &m->version[i], 0, scratch, ids, i < oldest ? 0 : (uint32_t)oldest};
        uint64_t digest;
        /* Bytes are a possible reading only if no part of them would have to be found. */
        if (r.version->schema ? !reading_accepts(&r, payload)
                              : m->marks_parts && !mask_plan_of(m, r.version, 0)->root.is_hidden)
            continue;
        enum mask_outcome outcome = splice_payload(&r, payload, out, &digest);
        if (outcome == MASK_DONE && has_format(r.version, SCHEMA_AVRO))
            outcome = compare_older(r, oldest, payload, digest, out, start);
        if (outcome != MASK_DONE)
            out->n = start;
        return outcome;
    }
    return MASK_UNREADABLE;
}
