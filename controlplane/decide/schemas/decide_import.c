/* Imports the output of subjects_export, preserving schema IDs. This runs before contracts are
 * restored, so that they find their schemas. Existing data is left unchanged, so the import can
 * be repeated. */
#include "base/codec.h"
#include "base/mem.h"
#include "decide/schemas/schemas.h"
#include "decide/schemas/subject_plan.h"

enum { IMPORT_MAX = 2000 /* versions, IDs and proposals per request */ };

struct import {
    struct plan *p;
    const struct json_doc *doc;
    struct map next; /* name -> meta row (struct row *) with the next ID */
    size_t work, restored, missing;
    struct slice *left; /* the subjects that are left out */
    size_t left_n, left_capacity;
    bool failed;
};

static struct slice text_at(struct import *im, uint32_t of, const char *name)
{
    uint32_t i = json_get(im->doc, of, name);
    return json_type(im->doc, i) == JSON_STRING ? json_string(im->doc, i, &im->p->arena)
                                                : SLICE_LIT("");
}

static struct slice raw_at(struct import *im, uint32_t of, const char *name)
{
    uint32_t i = json_get(im->doc, of, name);
    struct slice s = i == JSON_NONE ? SLICE_LIT("") : json_raw(im->doc, i);
    return json_type(im->doc, i) == JSON_STRING ? slice_of(s.p - 1, s.n + 2) : s;
}

/* Requires an object, because settings and metadata are returned to clients verbatim. */
static struct slice object_at(struct import *im, uint32_t of, const char *name)
{
    uint32_t i = json_get(im->doc, of, name);
    im->failed |= i != JSON_NONE && json_type(im->doc, i) != JSON_OBJECT;
    return raw_at(im, of, name);
}

/* The first element of a list of objects; JSON_NONE if the list is missing, empty or malformed. */
static uint32_t list_at(struct import *im, uint32_t of, const char *name)
{
    uint32_t list = json_get(im->doc, of, name);
    if (list == JSON_NONE)
        return JSON_NONE;
    im->failed |= json_type(im->doc, list) != JSON_ARRAY;
    for (uint32_t i = json_first(im->doc, list); i != JSON_NONE && !im->failed;
         i = json_sibling(im->doc, list, i))
        im->failed |= json_type(im->doc, i) != JSON_OBJECT;
    return im->failed ? JSON_NONE : json_first(im->doc, list);
}

static int64_t number_at(struct import *im, uint32_t of, const char *name)
{
    int64_t v = 0;
    uint32_t i = json_get(im->doc, of, name);
    im->failed |= i != JSON_NONE && !json_int64(im->doc, i, &v);
    return v;
}

static struct slice hex_at(struct import *im, uint32_t of, const char *name, size_t want)
{
    size_t n = 0;
    uint8_t *p = arena_zalloc(&im->p->arena, 1, want);
    im->failed |= !hex_get(text_at(im, of, name), p, want, &n) || n != want;
    return slice_of(p, want);
}

static struct slice references_at(struct import *im, uint32_t of)
{
    struct view_reference refs[CATALOGUE_REFERENCES_MAX];
    struct bytes packed = {0};
    uint32_t list = json_get(im->doc, of, "references");
    size_t n = 0;
    for (uint32_t i = list_at(im, of, "references"); i != JSON_NONE && n < CATALOGUE_REFERENCES_MAX;
         i = json_sibling(im->doc, list, i))
        refs[n++] = (struct view_reference){text_at(im, i, "name"), text_at(im, i, "subject"),
                                            (int32_t)number_at(im, i, "version")};
    references_pack(refs, n, &packed);
    struct slice out = arena_copy(&im->p->arena, bytes_slice(&packed));
    bytes_free(&packed);
    return out;
}

static enum schema_format format_at(struct import *im, uint32_t of)
{
    enum schema_format f = SCHEMA_BYTES;
    im->failed |= !schema_format_parse(text_at(im, of, "format"), &f) || f == SCHEMA_BYTES;
    return f;
}

static struct slice put_text(struct import *im, struct slice text)
{
    struct text_part *part = arena_zalloc(&im->p->arena, 1, sizeof *part);
    part->text = text;
    im->failed |= text.n == 0;
    digest_of(text, part->digest);
    text_compress(part, &im->p->arena);
    plan_text(im->p, part);
    return slice_of(part->digest, DIGEST_BYTES);
}

/* --- schemas -------------------------------------------------------------------------------------
 */

static void identify(struct import *im, const struct row *r, struct slice text, uint8_t *identity)
{
    struct view_reference refs[CATALOGUE_REFERENCES_MAX];
    size_t n = references_count(r->cell[SCHEMA_REFERENCES].b);
    im->failed |= !references_unpack(r->cell[SCHEMA_REFERENCES].b, refs, n);
    if (!im->failed)
        schema_identity((enum schema_format)r->cell[SCHEMA_FORMAT].i, text, refs, n,
                        r->cell[SCHEMA_METADATA].b, r->cell[SCHEMA_RULES].b, identity);
}

/* Maps the text to its ID, because a contract looks up its schema ID by exact text. */
static void keep_number(struct import *im, const struct row *r, struct slice text)
{
    uint8_t *key = arena_alloc(&im->p->arena, DIGEST_BYTES);
    struct row id = row_new(TABLE_SCHEMA_ID);
    schema_key((enum schema_format)r->cell[SCHEMA_FORMAT].i, text, key);
    id.cell[SCHEMA_ID_KEY].b = slice_of(key, DIGEST_BYTES);
    id.cell[SCHEMA_ID_ID].i = r->cell[SCHEMA_ID].i;
    if (!rows_rev(&im->p->c->rows, &id) && !map_get(&im->p->schemas, id.cell[SCHEMA_ID_KEY].b)) {
        plan_note_schema(im->p, id.cell[SCHEMA_ID_KEY].b, im->p);
        facts_put(&im->p->facts, &id, 0);
    }
}

/* Advances the counter so that an imported ID is not assigned again. */
static void note_number(struct import *im, const char *name, int64_t id)
{
    struct row *next = map_get(&im->next, slice_str(name));
    if (!next) {
        next = arena_alloc(&im->p->arena, sizeof *next);
        if (!meta_get(im->p->c, name, next))
            next->cell[META_NUMBER].i = 1;
        next->cell[META_NAME].b = slice_str(name);
        next->cell[META_CONTENT].b = SLICE_LIT("");
        map_put(&im->next, slice_str(name), next);
    }
    if (next->cell[META_NUMBER].i <= id)
        next->cell[META_NUMBER].i = id + 1;
}

/* A version's schema, read but not written yet. */
struct schema_read {
    struct row row;
    struct slice stored, text;
    const struct leaf_schema *known;
};

/* Returns false if the schema is malformed, or if its ID belongs to another schema in this
 * cluster. */
static bool read_schema(struct import *im, uint32_t of, struct slice context, struct schema_read *s)
{
    struct arena *a = &im->p->arena;
    struct row *r = &s->row;
    uint8_t *identity = arena_zalloc(a, 1, DIGEST_BYTES);
    *r = row_new(TABLE_SCHEMA);
    r->cell[SCHEMA_SOURCE].i = json_get(im->doc, of, "value") != JSON_NONE;
    s->stored = r->cell[SCHEMA_SOURCE].i ? raw_at(im, of, "value") : text_at(im, of, "schema");
    s->text = r->cell[SCHEMA_SOURCE].i ? contract_text(s->stored, a) : s->stored;
    r->cell[SCHEMA_CONTEXT].b = context;
    r->cell[SCHEMA_ID].i = number_at(im, of, "id");
    r->cell[SCHEMA_GUID].b = hex_at(im, of, "guid", 16);
    r->cell[SCHEMA_FORMAT].i = format_at(im, of);
    r->cell[SCHEMA_REFERENCES].b = references_at(im, of);
    r->cell[SCHEMA_METADATA].b = object_at(im, of, "metadata");
    r->cell[SCHEMA_RULES].b = object_at(im, of, "rules");
    r->cell[SCHEMA_IDENTITY].b = slice_of(identity, DIGEST_BYTES);
    im->failed |= r->cell[SCHEMA_ID].i < 1 || r->cell[SCHEMA_ID].i >= INT32_MAX || !s->text.n;
    identify(im, r, s->text, identity);
    s->known = im->failed ? NULL : schema_leaf(im->p->v, context, (int32_t)r->cell[SCHEMA_ID].i);
    return !im->failed && (!s->known || !memcmp(s->known->identity, identity, DIGEST_BYTES));
}

static void write_schema(struct import *im, struct schema_read *s)
{
    if (s->known && s->known->text.n)
        return;
    s->row.cell[SCHEMA_TEXT].b = put_text(im, s->stored);
    facts_put(&im->p->facts, &s->row, s->known ? s->known->rev : 0);
    note_number(im, schema_numbers_name(im->p, s->row.cell[SCHEMA_CONTEXT].b),
                s->row.cell[SCHEMA_ID].i);
    if (s->row.cell[SCHEMA_SOURCE].i)
        keep_number(im, &s->row, s->text);
}

/* Writes the row of a schema that has an ID but no text. */
static void put_number(struct import *im, const struct row *r)
{
    facts_put(&im->p->facts, r, 0);
    note_number(im, schema_numbers_name(im->p, r->cell[SCHEMA_CONTEXT].b), r->cell[SCHEMA_ID].i);
}

static void import_number(struct import *im, uint32_t of)
{
    struct row r = row_new(TABLE_SCHEMA);
    r.cell[SCHEMA_CONTEXT].b = text_at(im, of, "context");
    r.cell[SCHEMA_ID].i = number_at(im, of, "id");
    r.cell[SCHEMA_GUID].b = hex_at(im, of, "guid", 16);
    r.cell[SCHEMA_IDENTITY].b = hex_at(im, of, "identity", DIGEST_BYTES);
    r.cell[SCHEMA_FORMAT].i = format_at(im, of);
    im->failed |= r.cell[SCHEMA_ID].i < 1 || r.cell[SCHEMA_ID].i >= INT32_MAX ||
                  !subject_name_ok(r.cell[SCHEMA_CONTEXT].b, SLICE_NULL);
    if (!im->failed && !rows_rev(&im->p->c->rows, &r))
        put_number(im, &r);
}

/* --- subjects ------------------------------------------------------------------------------------
 */

struct version_read {
    struct row row;
    struct schema_read schema;
};

static bool read_version(struct import *im, uint32_t of, const struct subject_edit *s,
                         struct slice context, struct version_read *v)
{
    struct row *r = &v->row;
    *r = row_new(TABLE_VERSION);
    r->cell[VERSION_SUBJECT].b = s->row.cell[SUBJECT_KEY].b;
    r->cell[VERSION_NUMBER].i = number_at(im, of, "version");
    r->cell[VERSION_SCHEMA].i = number_at(im, of, "id");
    r->cell[VERSION_SINCE].i = number_at(im, of, "since");
    r->cell[VERSION_DELETED].i = json_type(im->doc, json_get(im->doc, of, "deleted")) == JSON_TRUE;
    r->cell[VERSION_TIME].i = number_at(im, of, "time_ms");
    im->failed |= r->cell[VERSION_NUMBER].i < 1 || r->cell[VERSION_SINCE].i < 0 ||
                  r->cell[VERSION_NUMBER].i > s->row.cell[SUBJECT_LAST].i ||
                  r->cell[VERSION_SINCE].i > r->cell[VERSION_NUMBER].i;
    if (json_type(im->doc, json_get(im->doc, of, "shares_references")) == JSON_TRUE)
        version_share_references(r);
    return read_schema(im, of, context, &v->schema);
}

/* An export of release 0.3.0 does not say which versions are legacy. Taking them all for legacy
 * moves no keys and retires no producers. */
static void note_legacy(struct import *im, uint32_t version)
{
    int64_t time_ms = number_at(im, version, "time_ms");
    if (json_type(im->doc, json_get(im->doc, version, "legacy")) != JSON_FALSE && time_ms > 0 &&
        time_ms < INT64_MAX)
        note_number(im, meta_name(META_KEY_LEGACY), time_ms);
}

/* Imports all versions of the subject or none. */
static bool import_versions(struct import *im, uint32_t of, const struct subject_edit *s,
                            struct slice context, size_t *n)
{
    uint32_t list = json_get(im->doc, of, "versions");
    uint32_t first = list_at(im, of, "versions");
    size_t count = list == JSON_NONE ? 0 : im->doc->node[list].count, k = 0;
    im->work += count;
    im->failed |= list == JSON_NONE || im->work > IMPORT_MAX;
    if (im->failed)
        return false;
    struct version_read *v = arena_zalloc(&im->p->arena, count + 1, sizeof *v);
    for (uint32_t i = first; i != JSON_NONE && !im->failed; i = json_sibling(im->doc, list, i))
        if (!read_version(im, i, s, context, &v[k++]))
            return false;
    for (size_t i = 0; i < k && !im->failed; i++) {
        write_schema(im, &v[i].schema);
        facts_put(&im->p->facts, &v[i].row, 0);
    }
    for (uint32_t i = first; i != JSON_NONE && !im->failed; i = json_sibling(im->doc, list, i))
        note_legacy(im, i);
    *n = k;
    return !im->failed;
}

static void leave_out(struct import *im, struct slice context, struct slice name)
{
    MEM_ROOM(im->left, im->left_n, im->left_capacity, 8);
    im->left[im->left_n++] = context.n ? subject_key(context, name, &im->p->arena) : name;
}

/* Whether the cluster has only settings for a subject that the backup has versions of, as after a
 * permanent deletion. Versions would end the effect of an alias, so that is left as it is. */
static bool has_only_settings(struct import *im, uint32_t of, const struct view_subject *is)
{
    struct json_doc config = {0};
    if (is->versions_n > 0 || list_at(im, of, "versions") == JSON_NONE)
        return false;
    bool is_alias = is->config.n > 0 && json_parse(&config, is->config, NULL, NULL) == 0 &&
                    json_type(&config, json_get(&config, 0, "alias")) == JSON_STRING;
    json_free(&config);
    return !is_alias;
}

/* Any other existing subject gets no versions. The IDs of those that it lacks are reserved like
 * those of deleted versions, so that records can be decoded once their schema is registered again.
 * The subject counts as left out if one of its saved IDs belongs to another schema. */
static void reserve_missing(struct import *im, uint32_t of)
{
    struct slice context = text_at(im, of, "context");
    const struct view_subject *is =
        view_subject_by_name(im->p->v, context, text_at(im, of, "subject"));
    if (!is || has_only_settings(im, of, is))
        return;
    uint32_t list = json_get(im->doc, of, "versions");
    bool conflicts = false;
    for (uint32_t i = list_at(im, of, "versions"); i != JSON_NONE && !im->failed;
         i = json_sibling(im->doc, list, i)) {
        struct schema_read s;
        bool fits = read_schema(im, i, context, &s);
        conflicts |= !fits;
        im->missing += fits && (!s.known || !s.known->text.n);
        if (!fits || s.known)
            continue;
        struct row r = row_new(TABLE_SCHEMA);
        r.cell[SCHEMA_CONTEXT].b = context;
        r.cell[SCHEMA_ID] = s.row.cell[SCHEMA_ID];
        r.cell[SCHEMA_GUID] = s.row.cell[SCHEMA_GUID];
        r.cell[SCHEMA_IDENTITY] = s.row.cell[SCHEMA_IDENTITY];
        r.cell[SCHEMA_FORMAT] = s.row.cell[SCHEMA_FORMAT];
        put_number(im, &r);
        im->failed |= ++im->work > IMPORT_MAX;
    }
    if (conflicts)
        leave_out(im, context, text_at(im, of, "subject"));
}

static void import_subject(struct import *im, uint32_t of)
{
    struct slice context = text_at(im, of, "context"), name = text_at(im, of, "subject");
    struct slice level = text_at(im, of, "level"), mode = text_at(im, of, "mode");
    struct subject_edit s = subject_open(im->p, context, name);
    int64_t last = number_at(im, of, "last");
    enum schema_level l = LEVEL_NONE;
    size_t versions = 0;
    if (s.is && !has_only_settings(im, of, s.is))
        return; /* already imported, or the name has been reused */
    if (!subject_name_ok(context, name) || last < 0 || last > INT32_MAX ||
        (level.n && !schema_level_parse(level, &l))) {
        im->failed = true;
        return;
    }
    if (last > s.row.cell[SUBJECT_LAST].i)
        s.row.cell[SUBJECT_LAST].i = last;
    if (!s.is) {
        s.row.cell[SUBJECT_LEVEL].i = level.n ? (int64_t)l : -1;
        s.row.cell[SUBJECT_SETTINGS].b = object_at(im, of, "config");
        for (int i = SUBJECT_READWRITE; i <= SUBJECT_FORWARD; i++)
            if (slice_eq_str(mode, subject_modes[i]))
                s.row.cell[SUBJECT_MODE_CELL].i = i;
    }
    if (import_versions(im, of, &s, context, &versions)) {
        subject_close(im->p, &s, versions);
        im->restored++;
    } else {
        leave_out(im, context, name);
    }
}

static void import_proposal(struct import *im, uint32_t of)
{
    struct row r = row_new(TABLE_PROPOSAL);
    struct slice text = text_at(im, of, "schema");
    uint8_t *identity = arena_zalloc(&im->p->arena, 1, DIGEST_BYTES);
    r.cell[PROPOSAL_ID].i = number_at(im, of, "id");
    r.cell[PROPOSAL_TOPIC].b = text_at(im, of, "topic");
    r.cell[PROPOSAL_KEY].i = json_type(im->doc, json_get(im->doc, of, "key")) == JSON_TRUE;
    r.cell[PROPOSAL_FORMAT].i = format_at(im, of);
    r.cell[PROPOSAL_REFERENCES].b = references_at(im, of);
    r.cell[PROPOSAL_METADATA].b = object_at(im, of, "metadata");
    r.cell[PROPOSAL_RULES].b = object_at(im, of, "rules");
    r.cell[PROPOSAL_PRINCIPAL].b = text_at(im, of, "principal");
    r.cell[PROPOSAL_CLIENT].b = text_at(im, of, "client");
    r.cell[PROPOSAL_FIRST].i = number_at(im, of, "first_ms");
    r.cell[PROPOSAL_LAST].i = number_at(im, of, "last_ms");
    r.cell[PROPOSAL_TIMES].i = number_at(im, of, "times");
    struct row like = row_new(TABLE_SCHEMA); /* identify() takes a schema row */
    like.cell[SCHEMA_FORMAT].i = r.cell[PROPOSAL_FORMAT].i;
    like.cell[SCHEMA_REFERENCES].b = r.cell[PROPOSAL_REFERENCES].b;
    like.cell[SCHEMA_METADATA].b = r.cell[PROPOSAL_METADATA].b;
    like.cell[SCHEMA_RULES].b = r.cell[PROPOSAL_RULES].b;
    identify(im, &like, text, identity);
    im->failed |= r.cell[PROPOSAL_ID].i < 1 || r.cell[PROPOSAL_ID].i >= INT32_MAX;
    if (im->failed || rows_rev(&im->p->c->rows, &r))
        return;
    r.cell[PROPOSAL_IDENTITY].b = slice_of(identity, DIGEST_BYTES);
    r.cell[PROPOSAL_TEXT].b = put_text(im, text);
    facts_put(&im->p->facts, &r, 0);
    note_number(im, "next_proposal_id", r.cell[PROPOSAL_ID].i);
}

static void each(struct import *im, const char *name, void (*take)(struct import *im, uint32_t of))
{
    uint32_t list = json_get(im->doc, 0, name);
    for (uint32_t i = list_at(im, 0, name); i != JSON_NONE && !im->failed;
         i = json_sibling(im->doc, list, i)) {
        take(im, i);
        im->failed |= ++im->work > IMPORT_MAX;
    }
}

static void put_next(struct import *im)
{
    struct map_iter it = {0};
    while (map_next(&im->next, &it)) {
        struct row *r = it.value;
        facts_put(&im->p->facts, r, r->rev);
    }
}

static void put_counts(const struct import *im)
{
    struct json_writer w;
    plan_add_body(im->p,
                  "\"restored\":%zu,\"left\":%zu,\"missing\":%zu,\"left_subjects\":", im->restored,
                  im->left_n, im->missing);
    plan_body_writer(im->p, &w);
    json_begin_array(&w);
    for (size_t i = 0; i < im->left_n; i++)
        json_put_string(&w, im->left[i]);
    json_end_array(&w);
    plan_add_body(im->p, "}");
}

void subjects_import(struct plan *p)
{
    struct json_doc doc = {0};
    struct import im = {.p = p, .doc = &doc};
    map_init(&im.next, be64_get(p->r->random));
    if (json_parse(&doc, p->r->subject->text, NULL, NULL) == 0) {
        each(&im, "schema_numbers", import_number);
        /* First, because a new subject may then write the same schema with its text. */
        for (uint32_t i = list_at(&im, 0, "subjects"); i != JSON_NONE && !im.failed;
             i = json_sibling(&doc, json_get(&doc, 0, "subjects"), i))
            reserve_missing(&im, i);
        each(&im, "subjects", import_subject);
        each(&im, "proposals", import_proposal);
    } else {
        im.failed = true;
    }
    if (im.failed)
        outcome_set(p->out, ERR_INVALID, "registry.invalid",
                    "this is not part of a schema registry export, or it has more than %d versions",
                    IMPORT_MAX);
    put_next(&im);
    put_counts(&im);
    mem_free(im.left);
    map_free(&im.next);
    json_free(&doc);
}
