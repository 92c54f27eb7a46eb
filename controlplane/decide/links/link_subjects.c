/* Makes one subject equal to that of a link's source. The request lists the source's versions:
 *
 *   {"subject": ":.context:name", "judged": REVISION, "is_complete": true, "level": -1,
 *    "config": "", "versions": [{"version": 1, "id": 7, "deleted": false, "adds": true,
 *                                "schema": {...}}]}
 *
 * A missing version is added only with "adds", and "schema" is left out if its ID is here. Nothing
 * is deleted, and no setting changed, unless the list is complete. A row records what the link owns
 * in the subject: "settings" if it owns these, and " VERSION:ID," for each version. */
#include "base/json_value.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/links/source_schema.h"
#include "decide/decide.h"
#include "decide/links/link_rules.h"
#include "decide/schemas/subject_plan.h"

enum { SOURCE_VERSIONS_MAX = 10 * CATALOGUE_SUBJECT_VERSIONS_MAX };

struct listed_version {
    int32_t version, id; /* version 0: the next one here */
    bool is_deleted, adds;
    uint32_t schema;
    const struct view_version *local; /* NULL: it is missing here */
};

struct subject_follow {
    struct plan *p;
    const struct json_doc *doc;
    struct slice context, name;
    struct subject_edit edit;
    struct listed_version *listed;
    size_t listed_n, local_n, added_n;
    const struct listed_version **source_of; /* for each local version; NULL: none */
    const char *owned_before;                /* "" if there was no row */
    struct bytes owned, added;
    int32_t highest_id;
    bool has_changed;
};

static bool member_is_true(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, json_get(doc, object, name)) == JSON_TRUE;
}

static int64_t member_within(const struct json_doc *doc, uint32_t object, const char *name,
                             int64_t most)
{
    int64_t n;
    return json_int64(doc, json_get(doc, object, name), &n) && n >= 0 && n <= most ? n : -1;
}

static bool read_listed(struct subject_follow *f)
{
    const struct json_doc *doc = f->doc;
    uint32_t list = json_get(doc, 0, "versions");
    if (json_type(doc, list) != JSON_ARRAY || doc->node[list].count > SOURCE_VERSIONS_MAX)
        return false;
    f->listed = arena_zalloc(&f->p->arena, doc->node[list].count + 1, sizeof *f->listed);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        if (json_type(doc, i) != JSON_OBJECT)
            return false;
        struct listed_version *v = &f->listed[f->listed_n++];
        *v = (struct listed_version){.version =
                                         (int32_t)member_within(doc, i, "version", INT32_MAX - 1),
                                     .id = (int32_t)member_within(doc, i, "id", INT32_MAX - 1),
                                     .is_deleted = member_is_true(doc, i, "deleted"),
                                     .adds = member_is_true(doc, i, "adds"),
                                     .schema = json_get(doc, i, "schema")};
        if (v->version < 0 || v->id < 1 ||
            (v->version > 0 && v > f->listed && v->version <= v[-1].version))
            return false;
        f->highest_id = v->id > f->highest_id ? v->id : f->highest_id;
    }
    return true;
}

/* A version can have another number here, and a subject can have one ID in several versions. */
static void match_versions(struct subject_follow *f)
{
    f->source_of = arena_zalloc(&f->p->arena, f->local_n + 1, sizeof(struct listed_version *));
    for (int by_number = 1; by_number >= 0; by_number--) {
        for (struct listed_version *v = f->listed; v < f->listed + f->listed_n; v++) {
            for (size_t i = 0; !v->local && i < f->local_n; i++) {
                const struct view_version *local = &f->edit.is->version[i];
                if (f->source_of[i] || local->schema->id != v->id ||
                    (by_number && local->version != v->version))
                    continue;
                v->local = local;
                f->source_of[i] = v;
            }
        }
    }
}

static const char *ownership_item(struct subject_follow *f, int32_t version, int32_t id)
{
    return arena_printf(&f->p->arena, " %d:%d,", version, id);
}

/* Has an application registered this schema here, under another ID? The source's version is then
 * kept soft-deleted, so that its records can be read and the subject's latest version stays. */
static bool has_local_twin(const struct subject_follow *f, const uint8_t identity[DIGEST_BYTES])
{
    for (size_t i = 0; i < f->local_n; i++) {
        const struct view_version *local = &f->edit.is->version[i];
        if (!f->source_of[i] && !local->deleted &&
            view_schema_has_identity(local->schema, identity))
            return true;
    }
    return false;
}

/* A version is never deleted permanently, because copied records may have its ID. */
static void follow_deletions(struct subject_follow *f, bool is_complete)
{
    for (size_t i = 0; i < f->local_n; i++) {
        const struct view_version *local = &f->edit.is->version[i];
        const struct listed_version *source = f->source_of[i];
        const char *item = ownership_item(f, local->version, local->schema->id);
        if (!source && !strstr(f->owned_before, item))
            continue;
        bytes_add_str(&f->owned, item);
        const uint8_t *identity = ((const struct leaf_schema *)local->schema)->identity;
        bool deleted =
            !source || source->is_deleted || (local->deleted && has_local_twin(f, identity));
        struct row r = version_row(&f->edit, local);
        /* An earlier release may have copied it. */
        bool begins_sharing =
            source && local->schema->references_n > 0 && !local->shares_references;
        if (begins_sharing)
            version_share_references(&r);
        if (is_complete && deleted != local->deleted)
            r.cell[VERSION_DELETED].i = deleted;
        else if (!begins_sharing)
            continue;
        facts_put_any(&f->p->facts, &r);
        f->has_changed = true;
    }
}

static bool put_source_schema(struct subject_follow *f, int32_t id, const struct source_schema *s)
{
    static const uint8_t no_guid[16];
    struct plan *p = f->p;
    struct schema_reference *texts = NULL;
    size_t texts_n = 0, missing = 0;
    if (!view_references(p->v, f->context, s->reference, s->references_n, &p->arena, &texts,
                         &texts_n, &missing)) {
        outcome_set(p->out, ERR_INVALID, "reference.unknown",
                    "the references of the schema %d cannot be resolved", id);
        return false;
    }
    const struct leaf_schema *known = schema_leaf(p->v, f->context, id);
    struct text_part *part = arena_zalloc(&p->arena, 1, sizeof *part);
    struct row r = row_new(TABLE_SCHEMA);
    struct bytes references = {0};
    uint8_t guid[16];
    memcpy(guid, known ? known->v.guid : s->guid, sizeof guid);
    if (memcmp(guid, no_guid, sizeof guid) == 0)
        schema_new_guid(p->v, f->context, s->format, s->identity,
                        schema_custom_options(s->format, s->text, texts, texts_n), guid);
    part->text = s->text;
    digest_of(s->text, part->digest);
    text_compress(part, &p->arena);
    references_pack(s->reference, s->references_n, &references);
    r.cell[SCHEMA_CONTEXT].b = f->context;
    r.cell[SCHEMA_ID].i = id;
    r.cell[SCHEMA_IDENTITY].b = slice_of(s->identity, DIGEST_BYTES);
    r.cell[SCHEMA_GUID].b = slice_of(guid, sizeof guid);
    r.cell[SCHEMA_FORMAT].i = s->format;
    r.cell[SCHEMA_TEXT].b = slice_of(part->digest, DIGEST_BYTES);
    r.cell[SCHEMA_REFERENCES].b = bytes_slice(&references);
    r.cell[SCHEMA_METADATA].b = s->metadata;
    r.cell[SCHEMA_RULES].b = s->rules;
    facts_put(&p->facts, &r, known ? known->rev : 0);
    plan_text(p, part);
    bytes_free(&references);
    return true;
}

/* Returns the identity of the version's schema, or NULL after rejecting the plan. */
static const uint8_t *provide_schema(struct subject_follow *f, const struct listed_version *v,
                                     bool *has_references)
{
    struct plan *p = f->p;
    const struct leaf_schema *known = schema_leaf(p->v, f->context, v->id);
    if (v->schema == JSON_NONE && known && known->text.n > 0) {
        *has_references = known->v.references_n > 0;
        return known->identity;
    }
    struct source_schema *s = arena_alloc(&p->arena, sizeof *s);
    const char *why = source_schema_read(f->doc, v->schema, f->context, &p->arena, s);
    *has_references = !why && s->references_n > 0;
    enum schema_presence presence = view_schema_presence(p->v, f->context, v->id, s->identity);
    if (why)
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the schema %d: %s", v->id, why);
    else if (presence == SCHEMA_COLLIDES)
        outcome_set(p->out, ERR_CONFLICT, "id.taken", "another schema has the ID %d here", v->id);
    else if (presence == SCHEMA_PRESENT ||
             !marks_add(&p->marks, MARK_LINK_SCHEMA, slice_of(&v->id, sizeof v->id)) ||
             put_source_schema(f, v->id, s))
        return s->identity;
    return NULL;
}

/* The source's number if it is free, and otherwise the next one. */
static int64_t choose_number(const struct subject_follow *f, const struct listed_version *v)
{
    int64_t last = f->edit.row.cell[SUBJECT_LAST].i;
    bool is_free = v->version > 0 && (v->version > last || f->added_n == 0);
    for (size_t i = 0; is_free && i < f->local_n; i++)
        is_free = f->edit.is->version[i].version != v->version;
    return is_free ? v->version : last + 1;
}

static bool add_source_version(struct subject_follow *f, const struct listed_version *v)
{
    struct plan *p = f->p;
    int64_t number = choose_number(f, v), *last = &f->edit.row.cell[SUBJECT_LAST].i;
    if (f->local_n + f->added_n >= CATALOGUE_SUBJECT_VERSIONS_MAX || number > INT32_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.versions", "a subject has at most %d versions",
                    CATALOGUE_SUBJECT_VERSIONS_MAX);
        return false;
    }
    bool has_references = false;
    const uint8_t *identity = provide_schema(f, v, &has_references);
    if (!identity)
        return false;
    struct row r = row_new(TABLE_VERSION);
    r.cell[VERSION_SUBJECT].b = f->edit.row.cell[SUBJECT_KEY].b;
    r.cell[VERSION_NUMBER].i = number;
    r.cell[VERSION_SCHEMA].i = v->id;
    r.cell[VERSION_DELETED].i = v->is_deleted || has_local_twin(f, identity);
    r.cell[VERSION_TIME].i = p->r->now_ms;
    if (has_references)
        version_share_references(&r);
    facts_put(&p->facts, &r, 0);
    *last = number > *last ? number : *last;
    bytes_add_str(&f->owned, ownership_item(f, (int32_t)number, v->id));
    bytes_printf(&f->added, "%s%d", f->added_n++ ? "," : "", v->id);
    f->has_changed = true;
    return true;
}

/* The settings of a subject that had versions or settings of its own are not the link's. */
static bool owns_settings(const struct subject_follow *f)
{
    const struct view_subject *is = f->edit.is;
    if (*f->owned_before)
        return slice_starts(slice_str(f->owned_before), SLICE_LIT("settings"));
    for (size_t i = 0; i < f->local_n; i++)
        if (!f->source_of[i])
            return false;
    return f->local_n > 0 || !is || (is->level < 0 && is->config.n == 0);
}

static void follow_settings(struct subject_follow *f)
{
    struct cell *c = f->edit.row.cell;
    struct json_doc parsed = {0};
    int64_t level = member_within(f->doc, 0, "level", LEVEL_FULL_TRANSITIVE);
    struct slice config = json_get_text(f->doc, 0, "config", &f->p->arena);
    if (json_parse(&parsed, config, NULL, NULL) != 0 || json_type(&parsed, 0) != JSON_OBJECT)
        config = SLICE_LIT("");
    json_free(&parsed);
    f->has_changed |= c[SUBJECT_LEVEL].i != level || !slice_eq(c[SUBJECT_SETTINGS].b, config);
    c[SUBJECT_LEVEL].i = level;
    c[SUBJECT_SETTINGS].b = config;
}

/* Both registries accept new schemas during the move. */
static void reserve_source_ids(struct subject_follow *f)
{
    const char *name = schema_numbers_name(f->p, f->context);
    int64_t highest = f->highest_id;
    if (highest < INT32_MAX - 2 * LINK_SPARE_SCHEMA_IDS)
        highest += LINK_SPARE_SCHEMA_IDS;
    struct row now, next = meta_row_named(name, highest + 1, SLICE_LIT(""));
    bool found = meta_get(f->p->c, name, &now);
    if (!found || now.cell[META_NUMBER].i <= highest)
        facts_put(&f->p->facts, &next, found ? now.rev : 0);
}

/* The items can be in another order than before without any change. */
static bool ownership_changes(const struct subject_follow *f)
{
    return f->has_changed || f->owned.n != strlen(f->owned_before);
}

static void follow_subject(struct subject_follow *f, struct slice link, bool is_complete)
{
    struct plan *p = f->p;
    const char *key = arena_printf(&p->arena, "%.*s/%.*s", SLICE_FMT(link),
                                   SLICE_FMT(f->edit.row.cell[SUBJECT_KEY].b));
    struct row row = link_meta_row(META_KEY_SUBJECT_OWNER, slice_str(key), SLICE_NULL, &p->arena);
    struct row stored = row;
    bool has_row = rows_get(&p->c->rows, &stored, &p->arena);
    if (!has_row && f->listed_n == 0)
        return;
    f->owned_before = has_row ? arena_strdup(&p->arena, stored.cell[META_CONTENT].b) : "";
    match_versions(f);
    bool has_settings = owns_settings(f);
    bytes_add_str(&f->owned, has_settings ? "settings" : "versions");
    follow_deletions(f, is_complete);
    for (const struct listed_version *v = f->listed; v < f->listed + f->listed_n; v++)
        if (!v->local && v->adds && !add_source_version(f, v))
            return;
    if (f->local_n + f->added_n == 0)
        return;
    if (has_settings && json_get(f->doc, 0, "level") != JSON_NONE)
        follow_settings(f);
    if (f->has_changed)
        subject_close(p, &f->edit, f->local_n + f->added_n);
    row.cell[META_CONTENT].b = bytes_slice(&f->owned);
    if (ownership_changes(f))
        facts_put_any(&p->facts, &row);
    plan_add_detail(p, ",\"added_ids\":[%s]", bytes_cstr(&f->added));
}

/* Of a contract's subjects, the link may add only to the one for its writers' schemas. */
static bool is_contracts_subject(const struct subject_follow *f)
{
    struct slice suffix = SLICE_LIT(SUBJECT_WRITERS_SUFFIX);
    bool is_key, is_writers = f->name.n > suffix.n &&
                              slice_eq(slice_from(f->name, f->name.n - suffix.n), suffix);
    return view_subject_topic(f->p->v, f->context, f->name, &is_key) ||
           (!is_writers && view_subject_file_topic(f->p->v, f->context, f->name));
}

static bool may_follow_subject(struct subject_follow *f, struct slice link, bool is_complete)
{
    struct plan *p = f->p;
    const struct view_topic *t = link_subject_topic(p->v, f->context, f->name);
    int64_t judged = member_within(f->doc, 0, "judged", INT64_MAX);
    if ((uint64_t)judged != (f->edit.is ? f->edit.is->rev : 0) || is_contracts_subject(f) ||
        (t && (!t->link || t->kept_until_ms)) ||
        (is_complete && !link_follows_subject(p->v, link, f->context, f->name)))
        outcome_set(p->out, ERR_CONFLICT, "subject.moved",
                    "the subject or its topic has changed: try again");
    else if (!f->edit.is && f->listed_n > 0 &&
             view_subjects_n(p->v) >= CATALOGUE_SUBJECTS_MAX + p->v->topics_n)
        outcome_set(p->out, ERR_LIMIT, "limit.subjects", "more than %d subjects",
                    CATALOGUE_SUBJECTS_MAX);
    return p->out->code == ERR_OK;
}

void decide_link_subject(struct plan *p, const struct link_document *l, const struct json_doc *doc)
{
    struct subject_follow f = {.p = p, .doc = doc};
    struct slice qualified = json_get_text(doc, 0, "subject", &p->arena);
    bool is_complete = member_is_true(doc, 0, "is_complete");
    source_subject_split(qualified, &f.context, &f.name);
    if (!subject_name_ok(f.context, f.name) || !read_listed(&f)) {
        outcome_set(
            p->out, ERR_INVALID, "subject.invalid",
            "its name is too long or has control characters, or its versions are not valid");
        return;
    }
    if (decide_subjects_due(p->c) || !registry_is_on(p)) {
        outcome_set(p->out, ERR_UNAVAILABLE, "registry.starting",
                    "the contracts' schemas are being added to the registry: try again");
        return;
    }
    f.edit = subject_open(p, f.context, f.name);
    f.local_n = f.edit.is ? f.edit.is->versions_n : 0;
    if (f.name.n > 0 && !may_follow_subject(&f, l->name, is_complete))
        return;
    if (f.name.n > 0) {
        follow_subject(&f, l->name, is_complete);
        plan_set_target(p,
                        slice_str(arena_printf(&p->arena, "Subject/%.*s", SLICE_FMT(qualified))));
    }
    if (f.name.n == 0 || f.listed_n > 0)
        reserve_source_ids(&f);
    bytes_free(&f.owned);
    bytes_free(&f.added);
}
