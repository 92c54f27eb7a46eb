#include "catalogue/masks/view_mask.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/masks/mask_cache.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/schemas/subjects.h"
#include "policy/masks/personal.h"
#include "policy/masks/schema_marks.h"
#include "policy/masks/undeclared.h"
#include "policy/parse.h"

#include <stdatomic.h>

/* Around a change of the schema, a record may have either version (docs/reference/schemas.md). */
enum { MASK_CHANGE_MARGIN_MS = 2000 };

/* ---- making ---- */

static struct masked_version version_named(const struct view_schema *s, int32_t number)
{
    struct masked_version v = {.name.id = s->id, .number = number};
    memcpy(v.name.guid, s->guid, sizeof v.name.guid);
    return v;
}

/* Leaves out `except`, and the deleted versions of an earlier topic with this name. */
static void add_subject(struct masked_part *m, const struct contract *c, const struct view *v,
                        const struct view_topic *t, const struct view_subject *s,
                        const struct view_version *except)
{
    for (size_t i = 0; s && i < s->versions_n; i++) {
        const struct view_version *x = &s->version[i];
        if (x != except && !(x->deleted && x->time_ms < t->created_ms) &&
            schema_leaf_compiled(v, (const struct leaf_schema *)x->schema,
                                 contract_variant(c, x->schema), &m->schema[m->versions_n]))
            m->version[m->versions_n++] = version_named(x->schema, x->version);
    }
}

/* `own` is the version of the topic's subject that `schema` stands for, or NULL. */
static void make_part(struct view_mask *m, bool is_key, const struct view *v,
                      const struct view_topic *t, struct schema *schema,
                      const struct view_version *own)
{
    const struct contract *c = m->contract;
    struct masked_part *part = is_key ? &m->key : &m->value;
    bool has_versions = t && (schema || !is_key);
    const struct view_subject *subject = has_versions ? view_topic_subject(v, t, is_key) : NULL;
    const struct view_subject *writers = has_versions ? view_topic_writers(v, t, is_key) : NULL;
    size_t most = (subject ? subject->versions_n : 0) + (writers ? writers->versions_n : 0) + 1;
    part->is_key = is_key;
    part->format = is_key ? contract_key_schema(c) : c->value.format;
    part->framing = is_key ? c->key.framing : c->value.framing;
    part->schema = arena_zalloc(&m->arena, most, sizeof(struct schema *));
    part->version = arena_zalloc(&m->arena, most, sizeof *part->version);
    add_subject(part, c, v, t, writers, NULL);
    part->writers_n = part->versions_n;
    add_subject(part, c, v, t, subject, own);
    if (own)
        part->version[part->versions_n] = version_named(own->schema, own->version);
    part->schema[part->versions_n++] = schema;
    struct schema_marks marks = personal_schema_marks(c, is_key, &m->arena);
    marks.needs_declaration &= !m->is_as_written;
    part->mask = schema_mask_new(part->schema, part->versions_n, &marks);
}

static struct view_mask *mask_new(const struct contract *c)
{
    struct view_mask *m = MEM_NEW(struct view_mask);
    atomic_init(&m->refs, 1);
    m->contract = c;
    return m;
}

static bool has_key_part(const struct view_mask *m)
{
    return personal_masks_key(&m->contract->personal) ||
           (!m->is_as_written && contract_limits_key(m->contract));
}

static struct view_mask *make_proposed(struct view_mask *m, const struct view *v,
                                       const struct view_topic *topic, struct schema *schema)
{
    const struct contract *c = m->contract;
    ASSERT(c);
    make_part(m, false, v, topic, schema, NULL);
    if (!has_key_part(m))
        return m;
    struct document d = {.kind = DOCUMENT_TOPIC, .name = c->name, .topic = *c};
    struct document_errors reported = {0};
    struct schema *key = NULL;
    m->key.is_broken = document_compile_key(&d, &key, &reported) != 0;
    make_part(m, true, v, topic, key, NULL);
    schema_unref(key);
    document_errors_free(&reported);
    return m;
}

struct view_mask *view_mask_proposed(const struct view *v, const struct view_topic *topic,
                                     const struct contract *c, struct schema *schema)
{
    return make_proposed(mask_new(c), v, topic, schema);
}

struct view_mask *view_mask_as_written(const struct view *v, const struct view_topic *topic,
                                       const struct contract *c, struct schema *schema)
{
    struct view_mask *m = mask_new(c);
    m->is_as_written = true;
    return make_proposed(m, v, topic, schema);
}

struct schema_mask *view_mask_of_versions(const struct contract *c, bool is_key,
                                          struct schema *const *version, size_t n)
{
    struct arena a = {0};
    struct schema_marks marks = personal_schema_marks(c, is_key, &a);
    struct schema_mask *m = schema_mask_new(version, n, &marks);
    arena_free(&a);
    return m;
}

static void make_part_of_topic(struct view_mask *m, bool is_key, const struct view *v,
                               const struct view_topic *t)
{
    struct masked_part *part = is_key ? &m->key : &m->value;
    struct schema *schema = NULL;
    part->is_broken = !(is_key ? view_topic_key_schema : view_topic_schema)(t, &schema);
    const struct view_version *own = view_contract_version(view_topic_subject(v, t, is_key));
    bool is_own = schema && own && (is_key || own->schema->id == t->schema_id);
    make_part(m, is_key, v, t, schema, is_own ? own : NULL);
    part->history = view_schema_history(v, t, is_key, &m->arena);
}

static struct field_names names_of_item(const struct view_mask *m, const struct view *v,
                                        const struct view_topic *t, struct slice item,
                                        struct arena *a)
{
    struct slice pointer;
    enum personal_place place = personal_item_parse(item, &pointer);
    if (place == PERSONAL_IN_VALUE)
        return field_names_of(m->value.mask, pointer, a);
    if (place != PERSONAL_IN_KEY || pointer.n == 0)
        return (struct field_names){0};
    struct view_mask *keys = mask_new(t->contract); /* `m` need not mask them */
    make_part_of_topic(keys, true, v, t);
    struct field_names names = field_names_of(keys->key.mask, pointer, a);
    view_mask_close(keys);
    return names;
}

static struct view_mask *mask_of_topic(const struct view *v, const struct view_topic *t)
{
    struct view_mask *m = mask_new(t->contract);
    make_part_of_topic(m, false, v, t);
    if (has_key_part(m))
        make_part_of_topic(m, true, v, t);
    const struct name_list *places = &t->contract->personal.subject_places;
    m->subject_names = arena_zalloc(&m->arena, places->n + 1, sizeof *m->subject_names);
    for (size_t i = 0; i < places->n; i++) {
        struct field_names names = names_of_item(m, v, t, places->item[i], &m->arena);
        m->subject_names[i] = names;
        for (size_t k = 0; k < names.n; k++)
            if (names.item[k].roles & FIELD_IS_RENAMED)
                m->renames_digest =
                    hash_bytes(names.item[k].name, m->renames_digest + names.item[k].roles);
    }
    return m;
}

/* A writer's schema can be added while the contract stays the same. */
struct view_mask *view_mask_open(const struct view *v, const struct view_topic *origin)
{
    ASSERT(origin->contract);
    struct leaf_body *b = leaf_of(origin)->body;
    int64_t revision = view_schemas_revision(v, origin);
    struct view_mask *m = mask_cache_get(b, revision);
    if (m)
        return m;
    m = mask_of_topic(v, origin);
    m->revision = revision;
    mask_cache_put(b, m);
    return m;
}

/* ---- questions ---- */

const struct schema_mask *view_mask_schema(const struct view_mask *m)
{
    return m->value.mask;
}

const struct schema_mask *view_mask_key_schema(const struct view_mask *m)
{
    return m->key.mask;
}

const struct contract *view_mask_contract(const struct view_mask *m)
{
    return m->contract;
}

size_t view_mask_newest(const struct view_mask *m)
{
    return m->value.versions_n - 1;
}

bool view_mask_hides_item(const struct view_mask *m, struct slice item)
{
    const struct personal *p = &m->contract->personal;
    struct slice detail;
    switch (personal_item_parse(item, &detail)) {
    case PERSONAL_IN_VALUE:
        return m->value.is_broken || schema_mask_hides(m->value.mask, detail);
    case PERSONAL_IN_KEY:
        if (!m->key.mask)
            return personal_marks_key(p);
        return m->key.is_broken || personal_drops_key(p) || schema_mask_hides(m->key.mask, detail);
    case PERSONAL_IN_HEADER:
        return contract_hides_header(m->contract, detail);
    case PERSONAL_IN_ATTACHMENTS:
        return personal_marks_attachments(p);
    case PERSONAL_INVALID:
        break;
    }
    return false;
}

/* A filter sees only the masked record, so it is enough that the field is visible as a scalar. */
bool view_mask_hides_from_filter(const struct view_mask *m, struct slice pointer)
{
    return view_mask_hides_item(m, pointer) &&
           (m->value.is_broken || !personal_is_closed(&m->contract->personal) ||
            schema_mask_follow_listed(m->value.mask, pointer, SLICE_NULL) != LISTED_SHOWN);
}

/* The writer's schema comes last but one, so that the present versions keep their indexes. */
bool view_mask_widens_with_writer(const struct view_mask *m, bool is_key, struct schema *writer)
{
    const struct masked_part *part = is_key ? &m->key : &m->value;
    size_t n = part->versions_n;
    if (!part->mask || !part->schema[n - 1])
        return false;
    struct arena a = {0};
    struct slice pointer;
    struct schema **version = arena_zalloc(&a, n + 2, sizeof(struct schema *));
    memcpy(version, part->schema, n * sizeof(struct schema *));
    version[n] = writer;
    version[n + 1] = part->schema[n - 1];
    struct schema_mask *with = view_mask_of_versions(m->contract, is_key, version, n + 2);
    bool widens = !schema_mask_find_exposed(part->mask, with, &a, &pointer) || pointer.p;
    schema_mask_free(with);
    arena_free(&a);
    return widens;
}

struct field_names view_field_names(const struct view *v, const struct view_topic *origin,
                                    struct slice item, struct arena *a)
{
    const struct name_list *places = &origin->contract->personal.subject_places;
    struct view_mask *m = view_mask_open(v, origin);
    size_t i = 0;
    while (i < places->n && !slice_eq(places->item[i], item))
        i++;
    struct field_names names = i < places->n ? field_names_copy(m->subject_names[i], a)
                                             : names_of_item(m, v, origin, item, a);
    view_mask_close(m);
    return names;
}

uint64_t view_renames_digest(const struct view *v, const struct view_topic *origin)
{
    struct view_mask *m = view_mask_open(v, origin);
    uint64_t digest = m->renames_digest;
    view_mask_close(m);
    return digest;
}

/* ---- values ---- */

static bool is_certainly_after(const struct schema_period *p, struct view_mask_position at)
{
    return at.partition >= 0 && p->starts_n > 0 &&
           at.offset >= ((size_t)at.partition < p->starts_n ? p->start[at.partition].to : 0) &&
           (at.time_ms < p->time_ms - MASK_CHANGE_MARGIN_MS ||
            at.time_ms >= p->time_ms + MASK_CHANGE_MARGIN_MS);
}

/* The index of the oldest version that a value without a frame may have. */
static size_t oldest_possible(const struct masked_part *m, struct view_mask_position at)
{
    int32_t oldest = INT32_MAX;
    size_t period = m->history.n, index = m->writers_n;
    while (period-- > 1) {
        const struct schema_period *p = &m->history.period[period];
        oldest = p->oldest_accepted < oldest ? p->oldest_accepted : oldest;
        if (!is_certainly_after(p, at))
            continue;
        while (index + 1 < m->versions_n && m->version[index].number < oldest)
            index++;
        break;
    }
    return index;
}

static bool has_name(const struct masked_version *v, const struct frame_name *name)
{
    return name->id ? name->id == v->name.id
                    : v->name.id && memcmp(name->guid, v->name.guid, sizeof name->guid) == 0;
}

static enum mask_outcome mask_with_frame(const struct masked_part *m, struct frame frame,
                                         const struct view_mask_input *in,
                                         struct schema_scratch *scratch, struct bytes *out)
{
    size_t i = m->versions_n, start = out->n;
    while (i-- > 0) {
        if (!has_name(&m->version[i], &frame.name))
            continue;
        bytes_add(out, in->data.p, in->data.n - frame.payload.n);
        enum mask_outcome outcome = schema_mask_framed(m->mask, i, frame_index(&frame),
                                                       &frame.payload, in->ids, scratch, out);
        if (outcome != MASK_DONE)
            out->n = start;
        return outcome;
    }
    return MASK_UNREADABLE;
}

enum mask_outcome view_mask_apply(const struct view_mask *mask, const struct view_mask_input *in,
                                  struct schema_scratch *scratch, struct bytes *out)
{
    ASSERT(in->data.p);
    const struct masked_part *m = in->is_key ? &mask->key : &mask->value;
    struct frame frame = {0};
    size_t start = out->n;
    if (!m->mask || !schema_mask_has_marks(m->mask)) {
        bytes_add_slice(out, in->data);
        return MASK_DONE;
    }
    if (m->is_broken)
        return MASK_UNREADABLE;
    bool has_frame = frame_choose(m->framing, in->frame_header, in->data, &frame) != FRAMING_NONE;
    if (has_frame && m->framing != FRAMING_NONE)
        return mask_with_frame(m, frame, in, scratch, out);
    enum mask_outcome outcome =
        schema_mask_bare(m->mask, oldest_possible(m, in->at), in->data, in->ids, scratch, out);
    if (has_frame && outcome == MASK_UNREADABLE)
        return mask_with_frame(m, frame, in, scratch, out);
    if (!has_frame || outcome != MASK_DONE || m->format != SCHEMA_AVRO)
        return outcome;
    /* Bare Avro can look like a frame, and the other way round. */
    size_t n = out->n - start;
    bool agrees =
        mask_with_frame(m, frame, in, scratch, out) == MASK_UNREADABLE ||
        (out->n - start == 2 * n && (!n || !memcmp(out->p + start, out->p + start + n, n)));
    out->n = agrees ? start + n : start;
    return agrees ? MASK_DONE : MASK_AMBIGUOUS;
}

bool view_mask_knows_schema(const struct view *v, int32_t id, const uint8_t guid[16],
                            enum schema_format *format)
{
    const struct view_schema *s =
        id ? view_schema_by_id(v, SLICE_LIT(""), id) : view_schema_by_guid(v, guid, 0);
    if (s)
        *format = s->format;
    return s != NULL;
}
