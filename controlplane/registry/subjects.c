/* Read-only endpoints for subjects and their versions. */
#include "registry/internal.h"

/* Whether to list live entries, soft-deleted entries or both. */
struct wanted {
    bool living, deleted;
};

static struct wanted wanted(const struct registry_ctx *x)
{
    bool only = registry_flag(x, "deletedOnly");
    return (struct wanted){.living = !only, .deleted = only || registry_flag(x, "deleted")};
}

/* Iterates over the subjects that match a prefix, in one context or in all. */
struct range {
    struct registry_name prefix;
    size_t at;
};

static struct range range_begin(struct registry_ctx *x)
{
    struct slice text = registry_query(x, "subjectPrefix", 0);
    struct range r = {.prefix =
                          registry_name_parse(x->call->context, text.p ? text : SLICE_LIT(""))};
    /* With no context in the path and no prefix, list all contexts. */
    r.prefix.anywhere |= !x->call->context.p && !text.n;
    if (!r.prefix.anywhere)
        r.at = view_subject_find(x->view, r.prefix.context, r.prefix.name);
    return r;
}

/* Skips to the page offset using the view's counts, which is possible only without a filter. */
static void range_skip(const struct registry_ctx *x, struct range *r, unsigned counted,
                       struct registry_page *page)
{
    if (page->skip && !x->call->sees && !(r->prefix.anywhere && r->prefix.name.n))
        r->at = view_subject_skip(x->view, r->at, counted, &page->skip);
}

static const struct view_subject *range_next(struct registry_ctx *x, struct range *r)
{
    size_t n = view_subjects_n(x->view);
    while (r->at < n) {
        const struct view_subject *s = view_subject_at(x->view, r->at++);
        bool fits = slice_starts(s->name, r->prefix.name);
        if (!r->prefix.anywhere && (!fits || !slice_eq(s->context, r->prefix.context)))
            return NULL; /* subjects are sorted, so no more match */
        if (fits && s->name.n && registry_sees(x, s))
            return s;
    }
    return NULL;
}

void registry_list_subjects(struct registry_ctx *x)
{
    struct registry_page page = registry_page(x, REGISTRY_NAMES_MAX);
    struct wanted want = wanted(x);
    struct range range = range_begin(x);
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    range_skip(x, &range,
               (want.living ? VIEW_LIVING_SUBJECTS : 0U) |
                   (want.deleted ? VIEW_DELETED_SUBJECTS : 0U),
               &page);
    for (const struct view_subject *s; page.left && (s = range_next(x, &range));) {
        bool gone = !s->living_n && s->versions_n;
        if (((want.living && s->living_n) || (want.deleted && gone)) && registry_page_take(&page))
            json_put_string(&w, registry_name_text(s->context, s->name, x->arena));
    }
    json_end_array(&w);
}

static bool is_too_large(const struct registry_ctx *x)
{
    return x->out->body.n > REGISTRY_SCHEMAS_MAX_BYTES;
}

static void put_versions(struct registry_ctx *x, struct json_writer *w,
                         const struct view_subject *s, struct registry_page *page)
{
    bool latest = registry_flag(x, "latestOnly"), deleted = registry_flag(x, "deleted");
    const struct view_version *last = latest ? registry_latest(s, deleted) : NULL;
    for (size_t i = 0; i < s->versions_n && page->left && !is_too_large(x); i++) {
        const struct view_version *v = &s->version[i];
        if ((v->deleted && !deleted) || (latest && v != last) || !registry_page_take(page))
            continue;
        json_begin_object(w);
        registry_put_schema(x, w, s, v, v->schema);
        json_end_object(w);
    }
}

/* The entries that put_versions writes. */
static unsigned versions_counted(const struct registry_ctx *x)
{
    bool deleted = registry_flag(x, "deleted");
    if (registry_flag(x, "latestOnly"))
        return VIEW_LIVING_SUBJECTS | (deleted ? VIEW_DELETED_SUBJECTS : 0U);
    return VIEW_LIVING_VERSIONS | (deleted ? VIEW_DELETED_VERSIONS : 0U);
}

void registry_list_schemas(struct registry_ctx *x)
{
    struct registry_page page = registry_page(x, REGISTRY_SCHEMAS_MAX);
    struct range range = range_begin(x);
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    range_skip(x, &range, versions_counted(x), &page);
    for (const struct view_subject *s;
         page.left && !is_too_large(x) && (s = range_next(x, &range));)
        put_versions(x, &w, s, &page);
    json_end_array(&w);
    if (is_too_large(x))
        registry_fail(x, SCHEMA_TOO_LARGE,
                      "These schemas exceed %d MiB: request fewer at once, with offset and limit "
                      "or with subjectPrefix",
                      REGISTRY_SCHEMAS_MAX_BYTES >> 20);
}

void registry_list_versions(struct registry_ctx *x)
{
    struct registry_name name;
    struct wanted want = wanted(x);
    bool negative = registry_flag(x, "deletedAsNegative");
    const struct view_subject *s = registry_find_subject(x, &name, want.deleted || negative);
    if (!s)
        return;
    struct registry_page page = registry_page(x, REGISTRY_NAMES_MAX);
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    for (size_t i = 0; i < s->versions_n && page.left; i++) {
        const struct view_version *v = &s->version[i];
        if ((v->deleted ? want.deleted || negative : want.living) && registry_page_take(&page))
            json_put_int(&w, v->deleted && negative ? -v->version : v->version);
    }
    json_end_array(&w);
}

void registry_get_version(struct registry_ctx *x)
{
    struct registry_name name;
    bool deleted = registry_flag(x, "deleted");
    const struct view_subject *s = registry_find_subject(x, &name, deleted);
    const struct view_version *v =
        s ? registry_find_version(x, s, x->call->param[1], deleted) : NULL;
    if (v)
        registry_put_version(x, s, v);
}

void registry_get_version_text(struct registry_ctx *x)
{
    struct registry_name name;
    bool deleted = registry_flag(x, "deleted");
    const struct view_subject *s = registry_find_subject(x, &name, deleted);
    const struct view_version *v =
        s ? registry_find_version(x, s, x->call->param[1], deleted) : NULL;
    if (v)
        registry_put_text(x, v->schema);
}

/* Does the metadata have all properties that the query names? */
static bool has_properties(struct registry_ctx *x, struct slice metadata)
{
    struct json_doc doc = {0};
    bool good = metadata.n && json_parse(&doc, metadata, NULL, NULL) == 0;
    uint32_t properties = good ? json_get(&doc, 0, "properties") : JSON_NONE;
    for (size_t i = 0; good; i++) {
        struct slice key = registry_query(x, "key", i), value = registry_query(x, "value", i);
        if (!key.p || !value.p)
            break;
        uint32_t at = json_type(&doc, properties) == JSON_OBJECT
                          ? json_get_slice(&doc, properties, key)
                          : JSON_NONE;
        good = at != JSON_NONE && json_type(&doc, at) == JSON_STRING &&
               json_string_is(&doc, at, value);
    }
    json_free(&doc);
    return good;
}

void registry_get_by_metadata(struct registry_ctx *x)
{
    struct registry_name name;
    bool deleted = registry_flag(x, "deleted"), any = !registry_query(x, "key", 0).p;
    const struct view_subject *s = registry_find_subject(x, &name, deleted);
    if (!s)
        return;
    for (size_t i = s->versions_n; i--;) {
        const struct view_version *v = &s->version[i];
        if ((deleted || !v->deleted) && (any || has_properties(x, v->schema->metadata))) {
            registry_put_version(x, s, v);
            return;
        }
    }
    registry_fail(x, SCHEMA_UNKNOWN, "Schema not found");
}

/* ---- References to a version ---- */

/* Does any live version use this schema? */
static bool lives(const struct view *view, const struct view_schema *s)
{
    const struct view_version *v;
    for (size_t i = 0; (v = view_schema_use(view, s, i)); i++)
        if (!v->deleted)
            return true;
    return false;
}

void registry_list_referrers(struct registry_ctx *x)
{
    struct registry_name name;
    const struct view_subject *s = registry_find_subject(x, &name, true);
    const struct view_version *v = s ? registry_find_version(x, s, x->call->param[1], true) : NULL;
    if (!v)
        return;
    bool deleted = registry_flag(x, "deleted");
    struct registry_page page = registry_page(x, REGISTRY_NAMES_MAX);
    const struct view_schema *from;
    struct json_writer w;
    registry_json(x, &w);
    json_begin_array(&w);
    for (size_t i = 0;
         page.left && (from = view_schema_referring(x->view, s->context, s->name, v->version, i));
         i++)
        if ((deleted || lives(x->view, from)) && registry_page_take(&page))
            json_put_int(&w, from->id);
    const struct view_version *contract = registry_file_user(x, v);
    if (contract && (deleted || !contract->deleted) && registry_page_take(&page))
        json_put_int(&w, contract->schema->id);
    json_end_array(&w);
}
