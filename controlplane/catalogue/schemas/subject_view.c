/* Queries about the schema registry in a view. */
#include "catalogue/schemas/subject.h"

#include <string.h>

const struct part_subjects *subjects_of(const struct view *v)
{
    static const struct part_subjects nothing;
    const struct part_subjects *p = full_of(v)->parts.subjects;
    return p ? p : &nothing;
}

/* --- subjects ------------------------------------------------------------------------------------
 */

size_t view_subjects_n(const struct view *v)
{
    return subjects_of(v)->subjects.n;
}

const struct view_subject *view_subject_at(const struct view *v, size_t i)
{
    return sorted_at(&subjects_of(v)->subjects, i);
}

size_t view_subject_find(const struct view *v, struct slice context, struct slice prefix)
{
    const struct view_subject key = {.context = context, .name = prefix};
    return sorted_find(&subjects_of(v)->subjects, kind_subject.compare, &key);
}

size_t view_subject_skip(const struct view *v, size_t from, unsigned counted, size_t *skip)
{
    return subjects_skip(subjects_of(v), from, counted, skip);
}

const struct view_subject *view_subject_by_name(const struct view *v, struct slice context,
                                                struct slice name)
{
    const struct view_subject key = {.context = context, .name = name};
    return sorted_get(&subjects_of(v)->subjects, kind_subject.compare, &key);
}

static bool ends(struct slice name, struct slice with, struct slice *rest)
{
    if (name.n <= with.n || memcmp(name.p + name.n - with.n, with.p, with.n) != 0)
        return false;
    *rest = slice_of(name.p, name.n - with.n);
    return true;
}

const struct view_topic *view_subject_topic(const struct view *v, struct slice context,
                                            struct slice name, bool *is_key)
{
    struct slice topic;
    *is_key = ends(name, SLICE_LIT("-key"), &topic);
    if (context.n || (!*is_key && !ends(name, SLICE_LIT("-value"), &topic)))
        return NULL;
    const struct view_topic *t = view_topic_live(v, topic);
    if (!t || !t->governed)
        return NULL;
    enum schema_format format =
        *is_key ? contract_key_schema(t->contract) : t->contract->value.format;
    return format != SCHEMA_BYTES ? t : NULL;
}

const struct view_subject *view_subject_file(const struct view *v, struct slice subject, size_t i)
{
    char prefix[CATALOGUE_SUBJECT_NAME_MAX_BYTES + 2];
    if (subject.n > CATALOGUE_SUBJECT_NAME_MAX_BYTES)
        return NULL;
    memcpy(prefix, subject.p, subject.n);
    prefix[subject.n] = '/';
    struct slice begin = slice_of(prefix, subject.n + 1);
    i += view_subject_find(v, SLICE_NULL, begin);
    const struct view_subject *s = i < view_subjects_n(v) ? view_subject_at(v, i) : NULL;
    return s && !s->context.n && slice_starts(s->name, begin) ? s : NULL;
}

const struct view_topic *view_subject_file_topic(const struct view *v, struct slice context,
                                                 struct slice name)
{
    const uint8_t *slash = slice_find(name, '/');
    bool is_key;
    return slash
               ? view_subject_topic(v, context, slice_of(name.p, (size_t)(slash - name.p)), &is_key)
               : NULL;
}

bool view_subject_is_kept_types(const struct view *v, struct slice context, struct slice name)
{
    struct slice topic;
    const struct view_topic *t =
        !context.n && ends(name, SLICE_LIT("-value" SUBJECT_WRITERS_SUFFIX), &topic)
            ? view_topic_live(v, topic)
            : NULL;
    return t && t->contract && t->contract->value.subjects == SUBJECTS_RECORD;
}

bool view_subject_is_writers(const struct view *v, struct slice context, struct slice name)
{
    struct slice subject;
    bool is_key;
    const struct view_topic *t = ends(name, SLICE_LIT(SUBJECT_WRITERS_SUFFIX), &subject)
                                     ? view_subject_topic(v, context, subject, &is_key)
                                     : NULL;
    return t && ((is_key ? contract_key_schema(t->contract) : t->contract->value.format) ==
                     SCHEMA_AVRO ||
                 view_subject_is_kept_types(v, context, name));
}

const struct view_version *view_contract_version(const struct view_subject *s)
{
    for (size_t i = s ? s->versions_n : 0; i-- > 0;)
        if (!s->version[i].deleted && s->version[i].since)
            return &s->version[i];
    return NULL;
}

/* Collects the settings that apply, in order: the subject's, its context's and the default
 * context's. */
static size_t scopes(const struct view *v, struct slice context, struct slice name,
                     const struct view_subject *out[3])
{
    const struct slice key[3][2] = {
        {context, name}, {context, SLICE_NULL}, {SLICE_NULL, SLICE_NULL}};
    size_t n = 0;
    for (size_t i = 0; i < 3; i++) {
        out[n] = view_subject_by_name(v, key[i][0], key[i][1]);
        n += out[n] != NULL;
    }
    return n;
}

int32_t view_subject_level(const struct view *v, struct slice context, struct slice name)
{
    const struct view_subject *s[3];
    size_t n = scopes(v, context, name, s);
    for (size_t i = 0; i < n; i++)
        if (s[i]->level >= 0)
            return s[i]->level;
    return -1;
}

enum subject_mode view_subject_mode(const struct view *v, struct slice context, struct slice name)
{
    const struct view_subject *s[3];
    size_t n = scopes(v, context, name, s);
    for (size_t i = 0; i < n; i++)
        if (s[i]->mode == SUBJECT_READONLY_OVERRIDE)
            return SUBJECT_READONLY_OVERRIDE;
    for (size_t i = 0; i < n; i++)
        if (s[i]->mode != SUBJECT_UNSET)
            return s[i]->mode;
    return SUBJECT_READWRITE;
}

/* --- schemas -------------------------------------------------------------------------------------
 */

const struct leaf_schema *schema_leaf(const struct view *v, struct slice context, int32_t id)
{
    const struct view_schema key = {.context = context, .id = id};
    return sorted_get(&subjects_of(v)->schemas, kind_schema.compare, &key);
}

const struct leaf_schema *schema_leaf_by_identity(const struct view *v, struct slice context,
                                                  const uint8_t identity[DIGEST_BYTES])
{
    const struct sorted *list = &subjects_of(v)->by_identity;
    struct leaf_schema key = {.v = {.context = context}};
    memcpy(key.identity, identity, sizeof key.identity);
    size_t i = sorted_find(list, kind_identity.compare, &key);
    const struct leaf_schema *s = i < list->n ? sorted_at(list, i) : NULL;
    bool same = s && memcmp(s->identity, identity, sizeof s->identity) == 0 &&
                slice_eq(s->v.context, context);
    return same ? s : NULL;
}

/* A schema that no version uses any more keeps its ID, but lookups do not return it. */
static const struct view_schema *found(const struct leaf_schema *s)
{
    return s && s->text.n ? &s->v : NULL;
}

size_t view_schemas_n(const struct view *v)
{
    return subjects_of(v)->schemas.n;
}

const struct view_schema *view_schema_at(const struct view *v, size_t i)
{
    return found(sorted_at(&subjects_of(v)->schemas, i));
}

const struct view_schema *view_schema_by_id(const struct view *v, struct slice context, int32_t id)
{
    return found(schema_leaf(v, context, id));
}

bool view_schema_has_identity(const struct view_schema *s, const uint8_t identity[32])
{
    return memcmp(((const struct leaf_schema *)s)->identity, identity, DIGEST_BYTES) == 0;
}

const struct view_schema *view_schema_by_guid(const struct view *v, const uint8_t guid[16],
                                              size_t i)
{
    const struct sorted *list = &subjects_of(v)->by_guid;
    struct view_schema key = {.id = 0};
    memcpy(key.guid, guid, sizeof key.guid);
    i += sorted_find(list, kind_guid.compare, &key);
    const struct view_schema *s = i < list->n ? sorted_at(list, i) : NULL;
    return s && memcmp(s->guid, guid, sizeof s->guid) == 0 ? s : NULL;
}

static size_t first_use(const struct view *v, const struct view_schema *s)
{
    static const struct view_subject first;
    const struct view_version key = {.schema = s, .subject = &first};
    return sorted_find(&subjects_of(v)->uses, kind_use.compare, &key);
}

size_t view_schema_use_skip(const struct view *v, const struct view_schema *s, unsigned counted,
                            size_t *skip)
{
    size_t from = first_use(v, s);
    return subjects_skip_uses(subjects_of(v), from, counted, skip) - from;
}

const struct view_version *view_schema_use(const struct view *v, const struct view_schema *s,
                                           size_t i)
{
    const struct sorted *list = &subjects_of(v)->uses;
    i += first_use(v, s);
    const struct view_version *use = i < list->n ? sorted_at(list, i) : NULL;
    return use && use->schema->id == s->id && slice_eq(use->schema->context, s->context) ? use
                                                                                         : NULL;
}

const struct view_schema *view_schema_referring(const struct view *v, struct slice context,
                                                struct slice subject, int32_t version, size_t i)
{
    const struct sorted *list = &subjects_of(v)->references;
    const struct view_reference to = {.subject = subject, .version = version};
    const struct leaf_schema from = {.v = {.context = context}};
    const struct leaf_reference key = {&to, &from};
    i += sorted_find(list, kind_reference.compare, &key);
    const struct leaf_reference *r = i < list->n ? sorted_at(list, i) : NULL;
    bool same = r && slice_eq(r->from->v.context, context) && slice_eq(r->to->subject, subject) &&
                r->to->version == version;
    return same ? &r->from->v : NULL;
}

/* --- proposals -----------------------------------------------------------------------------------
 */

size_t view_proposals_n(const struct view *v)
{
    return subjects_of(v)->proposals.n;
}

const struct view_proposal *view_proposal_at(const struct view *v, size_t i)
{
    return sorted_at(&subjects_of(v)->proposals, i);
}

const struct view_proposal *view_proposal_by_id(const struct view *v, int32_t id)
{
    const struct view_proposal key = {.id = id};
    return sorted_get(&subjects_of(v)->proposals, kind_proposal.compare, &key);
}
