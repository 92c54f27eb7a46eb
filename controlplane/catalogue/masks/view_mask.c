#include "catalogue/masks/view_mask.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/masks/mask_cache.h"
#include "catalogue/schemas/subject.h"
#include "policy/personal.h"

#include <stdatomic.h>

/* Around a change of the schema, a record may have either version (docs/reference/decoding.md). */
enum { MASK_CHANGE_MARGIN_MS = 2000 };

/* ---- making ---- */

static struct masked_version version_named(const struct view_schema *s, int32_t number)
{
    struct masked_version v = {.name.id = s->id, .number = number};
    memcpy(v.name.guid, s->guid, sizeof v.name.guid);
    return v;
}

/* Leaves out `except`, and the deleted versions of an earlier topic with this name. */
static void add_subject(struct view_mask *m, const struct view *v, const struct view_topic *t,
                        const struct view_subject *s, const struct view_version *except)
{
    for (size_t i = 0; s && i < s->versions_n; i++) {
        const struct view_version *x = &s->version[i];
        if (x != except && !(x->deleted && x->time_ms < t->created_ms) &&
            schema_leaf_compiled(v, (const struct leaf_schema *)x->schema,
                                 contract_variant(m->contract, x->schema),
                                 &m->schema[m->versions_n]))
            m->version[m->versions_n++] = version_named(x->schema, x->version);
    }
}

/* The items of a list of `personal` that lie in the value, as pointers. `values` is parallel to it,
 * or NULL. */
static size_t value_pointers(const struct name_list *items, const struct slice *values,
                             struct slice *pointer, struct slice *value)
{
    size_t n = 0;
    for (size_t i = 0; i < items->n; i++) {
        if (personal_item_parse(items->item[i], &pointer[n]) != PERSONAL_IN_VALUE)
            continue;
        if (values)
            value[n] = values[i];
        n++;
    }
    return n;
}

static struct schema_marks marks_of_contract(const struct contract *c, struct arena *a)
{
    const struct personal *p = &c->personal;
    struct slice *pointer = arena_zalloc(a, p->fields.n + 1, sizeof *pointer);
    struct slice *replaced = arena_zalloc(a, p->replace_pointers.n + 1, sizeof *replaced);
    struct slice *json = arena_zalloc(a, p->replace_pointers.n + 1, sizeof *json);
    return (struct schema_marks){.pointer = pointer,
                                 .pointers_n = value_pointers(&p->fields, NULL, pointer, NULL),
                                 .tag = p->tags.item,
                                 .tags_n = p->tags.n,
                                 .replace_pointer = replaced,
                                 .replace_json = json,
                                 .replacements_n = value_pointers(
                                     &p->replace_pointers, p->replace_values.item, replaced, json),
                                 .type = c->type,
                                 .is_framed = c->value.framing != FRAMING_NONE};
}

/* `own` is the version of the topic's subject that `schema` stands for, or NULL. */
static struct view_mask *mask_make(const struct view *v, const struct view_topic *t,
                                   const struct contract *c, struct schema *schema,
                                   const struct view_version *own)
{
    const struct view_subject *subject = t ? view_topic_subject(v, t, false) : NULL;
    const struct view_subject *writers = t ? view_topic_writers(v, t, false) : NULL;
    size_t most = (subject ? subject->versions_n : 0) + (writers ? writers->versions_n : 0) + 1;
    struct view_mask *m = MEM_NEW(struct view_mask);
    atomic_init(&m->refs, 1);
    m->contract = c;
    m->schema = arena_zalloc(&m->arena, most, sizeof(struct schema *));
    m->version = arena_zalloc(&m->arena, most, sizeof *m->version);
    add_subject(m, v, t, writers, NULL);
    m->writers_n = m->versions_n;
    add_subject(m, v, t, subject, own);
    if (own)
        m->version[m->versions_n] = version_named(own->schema, own->version);
    m->schema[m->versions_n++] = schema;
    struct schema_marks marks = marks_of_contract(c, &m->arena);
    m->mask = schema_mask_new(m->schema, m->versions_n, &marks);
    return m;
}

struct view_mask *view_mask_proposed(const struct view *v, const struct view_topic *topic,
                                     const struct contract *c, struct schema *schema)
{
    ASSERT(c);
    return mask_make(v, topic, c, schema, NULL);
}

struct schema_mask *view_mask_of_versions(const struct contract *c, struct schema *const *version,
                                          size_t n)
{
    struct arena a = {0};
    struct schema_marks marks = marks_of_contract(c, &a);
    struct schema_mask *m = schema_mask_new(version, n, &marks);
    arena_free(&a);
    return m;
}

static struct view_mask *mask_of_topic(const struct view *v, const struct view_topic *t)
{
    struct schema *schema;
    bool compiles = view_topic_schema(t, &schema);
    const struct view_version *own = view_contract_version(view_topic_subject(v, t, false));
    bool is_own = schema && own && own->schema->id == t->schema_id;
    struct view_mask *m = mask_make(v, t, t->contract, schema, is_own ? own : NULL);
    m->is_broken = !compiles;
    m->history = view_schema_history(v, t, false, &m->arena);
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
    return m->mask;
}

size_t view_mask_newest(const struct view_mask *m)
{
    return m->versions_n - 1;
}

bool view_mask_hides_item(const struct view_mask *m, struct slice item)
{
    const struct personal *p = &m->contract->personal;
    struct slice detail;
    switch (personal_item_parse(item, &detail)) {
    case PERSONAL_IN_VALUE:
        return m->is_broken || schema_mask_hides(m->mask, detail);
    case PERSONAL_IN_KEY:
        return personal_marks_key(p);
    case PERSONAL_IN_HEADER:
        return personal_marks_header(p, detail);
    case PERSONAL_IN_ATTACHMENTS:
        return personal_marks_attachments(p);
    case PERSONAL_INVALID:
        break;
    }
    return false;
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
static size_t oldest_possible(const struct view_mask *m, struct view_mask_position at)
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

static enum mask_outcome mask_with_frame(const struct view_mask *m, struct frame *frame,
                                         struct slice value, struct schema_scratch *scratch,
                                         struct bytes *out)
{
    size_t i = m->versions_n, start = out->n;
    while (i-- > 0) {
        if (!has_name(&m->version[i], &frame->name))
            continue;
        bytes_add(out, value.p, value.n - frame->payload.n);
        enum mask_outcome outcome =
            schema_mask_framed(m->mask, i, frame_index(frame), &frame->payload, scratch, out);
        if (outcome != MASK_DONE)
            out->n = start;
        return outcome;
    }
    return MASK_UNREADABLE;
}

/* A topic may have records from the time before its framing changed. */
static bool find_frame(const struct view_mask *m, struct slice header, struct slice value,
                       struct frame *frame)
{
    char why[1];
    int32_t id;
    bool has_prefix = frame_has_prefix(value, &id);
    if (header.p && (m->contract->value.framing == FRAMING_HEADER || !has_prefix))
        return frame_read(FRAMING_HEADER, false, header, value, frame, why, sizeof why);
    return has_prefix &&
           frame_read(FRAMING_CONFLUENT, false, header, value, frame, why, sizeof why);
}

enum mask_outcome view_mask_value(const struct view_mask *m, struct view_mask_position at,
                                  struct slice frame_header, struct slice value,
                                  struct schema_scratch *scratch, struct bytes *out)
{
    ASSERT(value.p);
    struct frame frame = {0};
    size_t start = out->n;
    if (!schema_mask_has_marks(m->mask)) {
        bytes_add_slice(out, value);
        return MASK_DONE;
    }
    if (m->is_broken)
        return MASK_UNREADABLE;
    bool has_frame = find_frame(m, frame_header, value, &frame);
    if (has_frame && m->contract->value.framing != FRAMING_NONE)
        return mask_with_frame(m, &frame, value, scratch, out);
    enum mask_outcome outcome =
        schema_mask_bare(m->mask, oldest_possible(m, at), value, scratch, out);
    if (has_frame && outcome == MASK_UNREADABLE)
        return mask_with_frame(m, &frame, value, scratch, out);
    if (!has_frame || outcome != MASK_DONE || m->contract->value.format != SCHEMA_AVRO)
        return outcome;
    /* Bare Avro can look like a frame, and the other way round. */
    size_t n = out->n - start;
    bool agrees =
        mask_with_frame(m, &frame, value, scratch, out) == MASK_UNREADABLE ||
        (out->n - start == 2 * n && (!n || !memcmp(out->p + start, out->p + start + n, n)));
    out->n = agrees ? start + n : start;
    return agrees ? MASK_DONE : MASK_AMBIGUOUS;
}
