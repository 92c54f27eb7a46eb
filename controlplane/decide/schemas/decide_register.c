/* Registers a schema as a version of a subject. The schema gets a new ID or keeps its existing
 * one. */
#include "base/codec.h"
#include "decide/decisions.h"
#include "decide/plan_keys.h"
#include "decide/schemas/schemas.h"

#include <stdio.h>

static void answer(struct plan *p, int32_t id, int32_t version, const uint8_t guid[16])
{
    struct bytes hex = {0};
    hex_add(&hex, slice_of(guid, 16));
    const char *h = bytes_cstr(&hex);
    plan_add_body(p, "\"id\":%d,\"subject_version\":%d,\"guid\":\"%.8s-%.4s-%.4s-%.4s-%s\"}", id,
                  version, h, h + 8, h + 12, h + 16, h + 20);
    bytes_free(&hex);
}

/* --- schema IDs --- */

/* The ID of a text that a contract used before the registry existed; 0 if there is none. */
static int32_t id_of_text(struct plan *p, const struct request_subject *r)
{
    uint8_t key[DIGEST_BYTES];
    struct row row = row_new(TABLE_SCHEMA_ID);
    if (r->context.n || r->references_n || r->metadata.n || r->rules.n)
        return 0;
    schema_key(r->format, r->text, key);
    row.cell[SCHEMA_ID_KEY].b = slice_of(key, sizeof key);
    bool found = rows_get(&p->c->rows, &row, &p->arena);
    int32_t id = found ? (int32_t)row.cell[SCHEMA_ID_ID].i : 0;
    return id && !schema_leaf(p->v, r->context, id) ? id : 0;
}

void subjects_reserve(struct plan *p)
{
    const char *name = schema_numbers_name(p, p->schema_context);
    int32_t id = p->r->subject->id;
    struct row now, next = meta_row_named(name, (int64_t)id + 1, SLICE_LIT(""));
    bool found = meta_get(p->c, name, &now);
    if (!found || now.cell[META_NUMBER].i <= id)
        facts_put(&p->facts, &next, found ? now.rev : 0);
    plan_add_detail(p, ",\"max_id\":%d", id);
    plan_add_body(p, "\"set\":true}");
}

static bool pick_number(struct plan *p, const struct request_subject *r,
                        const struct leaf_schema **known, int32_t *id)
{
    const uint8_t *identity = r->prepared->content;
    *known = r->id ? schema_leaf(p->v, r->context, r->id)
                   : schema_leaf_find(p->v, r->context, identity, r->options);
    if (r->id && *known && memcmp((*known)->identity, identity, DIGEST_BYTES) != 0) {
        outcome_set(p->out, ERR_CONFLICT, "id.taken", "another schema has the id %d", r->id);
        return false;
    }
    *id = *known ? (*known)->v.id : r->id ? r->id : id_of_text(p, r);
    if (*id && !*known)
        plan_reserve_schema_number(p, *id);
    int64_t number = *id ? *id : plan_schema_number(p);
    if (number > INT32_MAX || p->next_schema_id > INT32_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.schemas", "no schema ids are left");
        return false;
    }
    *id = (int32_t)number;
    return true;
}

/* --- rows ----------------------------------------------------------------------------------------
 */

static void pick_guid(struct plan *p, const struct request_subject *r,
                      const struct leaf_schema *known, uint8_t guid[16])
{
    static const uint8_t none[16];
    if (memcmp(r->guid, none, 16) != 0)
        memcpy(guid, r->guid, 16);
    else if (known)
        memcpy(guid, known->v.guid, 16);
    else
        schema_new_guid(p->v, r->context, r->format, r->prepared->content, r->options, guid);
}

static void put_schema(struct plan *p, const struct request_subject *r, int32_t id,
                       const struct leaf_schema *known, const uint8_t guid[16])
{
    struct bytes refs = {0};
    struct row row = row_new(TABLE_SCHEMA);
    references_pack(r->reference, r->references_n, &refs);
    row.cell[SCHEMA_CONTEXT].b = r->context;
    row.cell[SCHEMA_ID].i = id;
    row.cell[SCHEMA_IDENTITY].b = slice_of(r->prepared->content, DIGEST_BYTES);
    row.cell[SCHEMA_GUID].b = slice_of(guid, 16);
    row.cell[SCHEMA_FORMAT].i = r->format;
    row.cell[SCHEMA_TEXT].b = slice_of(r->prepared->schema.digest, DIGEST_BYTES);
    row.cell[SCHEMA_REFERENCES].b = bytes_slice(&refs);
    row.cell[SCHEMA_METADATA].b = r->metadata;
    row.cell[SCHEMA_RULES].b = r->rules;
    facts_put(&p->facts, &row, known ? known->rev : 0);
    plan_text(p, &r->prepared->schema);
    bytes_free(&refs);
}

static bool check_references(struct plan *p, const struct request_subject *r)
{
    for (size_t i = 0; i < r->references_n; i++) {
        const struct view_reference *ref = &r->reference[i];
        struct row row = row_new(TABLE_VERSION);
        row.cell[VERSION_SUBJECT].b = subject_key(r->context, ref->subject, &p->arena);
        row.cell[VERSION_NUMBER].i = ref->version;
        bool twice = false;
        for (size_t k = 0; k < i; k++)
            twice |= slice_eq(r->reference[k].name, ref->name);
        if (twice || r->references_n > CATALOGUE_REFERENCES_MAX || !rows_rev(&p->c->rows, &row)) {
            outcome_set(p->out, ERR_INVALID, "reference.unknown",
                        "the reference %.*s: version %d of the subject %.*s does not exist, or the "
                        "name is used twice",
                        SLICE_FMT(ref->name), ref->version, SLICE_FMT(ref->subject));
            return false;
        }
        facts_exists(&p->facts, &row);
    }
    return true;
}

/* --- versions ------------------------------------------------------------------------------------
 */

/* The latest non-deleted version of the subject that has this schema. */
static const struct view_version *same_version(struct plan *p, const struct view_subject *s,
                                               const struct request_subject *r)
{
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct leaf_schema *leaf = (const struct leaf_schema *)s->version[i].schema;
        if (!s->version[i].deleted && (!r->id || r->id == leaf->v.id) &&
            (!r->version || r->version == s->version[i].version) &&
            memcmp(leaf->identity, r->prepared->content, DIGEST_BYTES) == 0 &&
            (r->id || view_schema_options(p->v, &leaf->v) == r->options))
            return &s->version[i];
    }
    return NULL;
}

/* Deleted subjects do not count, because every deleted contract leaves some. */
static bool subjects_are_full(const struct view *v)
{
    size_t room = CATALOGUE_SUBJECTS_MAX + v->topics_n;
    if (view_subjects_n(v) >= room)
        (void)view_subject_skip(v, 0, VIEW_LIVING_SUBJECTS, &room);
    return room == 0;
}

static bool may_register(struct plan *p, const struct request_subject *r,
                         const struct view_subject *s)
{
    enum subject_mode mode = view_subject_mode(p->v, r->context, r->subject);
    bool is_key, import = mode == SUBJECT_IMPORT;
    const struct view_topic *t = view_subject_topic(p->v, r->context, r->subject, &is_key);
    /* The topic may have gained a contract meanwhile; a retry then proposes the schema. */
    if (!import && r->judged != (s ? s->rev : 0))
        outcome_set(p->out, ERR_CONFLICT, "subject.moved",
                    "the subject has changed while the schema was compared with its versions");
    else if (t)
        outcome_set(p->out, ERR_DENIED, "subject.contract",
                    "the subject belongs to the contract of the topic %.*s: propose the schema",
                    SLICE_FMT(t->name));
    else if ((r->id || r->version) && !import)
        outcome_set(p->out, ERR_CONFLICT, "mode.not-import",
                    "schema ids can be specified only in IMPORT mode");
    else if (!r->id && mode != SUBJECT_READWRITE)
        outcome_set(p->out, ERR_CONFLICT, "mode.read-only",
                    "the subject does not accept this new schema%s",
                    import ? ": in IMPORT mode each schema needs an id" : "");
    else if (s && s->versions_n >= CATALOGUE_SUBJECT_VERSIONS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.versions", "a subject has at most %d versions",
                    CATALOGUE_SUBJECT_VERSIONS_MAX);
    else if (!s && subjects_are_full(p->v))
        outcome_set(p->out, ERR_LIMIT, "limit.subjects", "more than %d subjects",
                    CATALOGUE_SUBJECTS_MAX);
    else
        return true;
    return false;
}

static bool pick_version(struct plan *p, const struct request_subject *r, struct subject_edit *s,
                         int32_t *out)
{
    int64_t last = s->row.cell[SUBJECT_LAST].i;
    for (size_t i = 0; s->is && r->version && i < s->is->versions_n; i++) {
        if (s->is->version[i].version != r->version)
            continue;
        outcome_set(p->out, ERR_CONFLICT, "version.taken",
                    "version %d of %.*s is a different schema", r->version, SLICE_FMT(r->subject));
        return false;
    }
    if (last == INT32_MAX && !r->version) {
        outcome_set(p->out, ERR_LIMIT, "limit.versions", "no version numbers are left");
        return false;
    }
    *out = r->version ? r->version : (int32_t)last + 1;
    s->row.cell[SUBJECT_LAST].i = *out > last ? *out : last;
    return true;
}

static void share_known(struct plan *p, struct subject_edit *s, const struct view_version *v)
{
    struct row row = version_row(s, v);
    if (v->shares_references)
        return;
    version_share_references(&row);
    facts_put_any(&p->facts, &row);
    subject_close(p, s, s->is->versions_n);
}

void subject_register(struct plan *p)
{
    struct request_subject *r = p->r->subject;
    struct subject_edit s = subject_open(p, r->context, r->subject);
    const struct leaf_schema *known;
    int32_t id, version;
    uint8_t guid[16];
    subject_prepare(r);
    const struct view_version *same = same_version(p, s.is, r);
    if (same) {
        if (r->shares_references)
            share_known(p, &s, same);
        record_types_register(p, same->schema->id, false);
        answer(p, same->schema->id, same->version, same->schema->guid);
        return;
    }
    if (!may_register(p, r, s.is) || !keys_allow_registration(p) || !check_references(p, r) ||
        !pick_version(p, r, &s, &version) || !pick_number(p, r, &known, &id))
        return;
    pick_guid(p, r, known, guid);
    if (!known || !known->text.n)
        put_schema(p, r, id, known, guid);
    else
        memcpy(guid, known->v.guid, sizeof guid);
    struct row row = row_new(TABLE_VERSION);
    row.cell[VERSION_SUBJECT].b = s.row.cell[SUBJECT_KEY].b;
    row.cell[VERSION_NUMBER].i = version;
    row.cell[VERSION_SCHEMA].i = id;
    row.cell[VERSION_TIME].i = p->r->now_ms;
    if (r->shares_references)
        version_share_references(&row);
    facts_put(&p->facts, &row, 0);
    subject_close(p, &s, 1);
    record_types_register(p, id, true);
    answer(p, id, version, guid);
}
