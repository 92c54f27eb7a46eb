/* Mirrors contract schemas in the registry. The entry that changes a contract's schema also
 * writes a version of the subject `<topic>-value`. Contracts that predate the registry get their
 * versions from their history, a batch at a time, in entries that the controller proposes. */
#include "base/check.h"
#include "base/log.h"
#include "catalogue/standby/copied.h"
#include "decide/decide.h"
#include "decide/schemas/schemas.h"
#include "decide/schemas/subject_plan.h"
#include "schema/bundle.h"

/* --- initializing the registry --- */

/* The meta row that tracks the migration of contracts that predate the registry. */
static const enum meta_key row_key = META_KEY_REGISTRY;
enum { REGISTRY_BEGINS = 1, REGISTRY_COMPLETE = 2 };

static bool has_contracts(const struct view *v)
{
    for (size_t i = 0; i < v->topics_n; i++)
        if (view_topic_at(v, i)->contract)
            return true;
    return false;
}

static bool has_schemas_to_adopt(const struct view *v)
{
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct contract *k = view_topic_at(v, i)->contract;
        if (k && (k->value.format != SCHEMA_BYTES || contract_key_schema(k) != SCHEMA_BYTES))
            return true;
    }
    return false;
}

bool decide_subjects_due(struct catalogue *c)
{
    return !c->applying && site_accepts_writes(&cat_view(c)->site) &&
           meta_number(c, meta_name(row_key), 0) != REGISTRY_COMPLETE && has_contracts(cat_view(c));
}

/* If no contract has a schema yet, the first entry that needs the registry initializes it. */
bool registry_is_on(struct plan *p)
{
    struct row now;
    if (p->registry_on)
        return true;
    if (meta_get(p->c, meta_name(row_key), &now))
        return p->registry_on = true;
    if (p->c->without_history || has_schemas_to_adopt(p->v))
        return false;
    struct row row = meta_row(row_key, REGISTRY_COMPLETE, SLICE_LIT(""));
    facts_put(&p->facts, &row, 0);
    return p->registry_on = true;
}

/* --- one schema of a contract --------------------------------------------------------------------
 */

/* p->schemas tracks this plan's schemas by identity and by ID. The value is the plan if a
 * version needs the schema, or this marker if its text is being dropped. */
static void *let_go(struct plan *p)
{
    return &p->arena; /* any address that no other value has */
}

static struct slice number_key(struct plan *p, int32_t id)
{
    return arena_copy(&p->arena, slice_of(&id, sizeof id));
}

static void put_schema(struct plan *p, const struct contract_schema *s)
{
    const struct leaf_schema *known = schema_leaf(p->v, SLICE_NULL, s->id);
    const void *before = plan_note_schema(p, number_key(p, s->id), p);
    if (before == p || (known && known->text.n && before != let_go(p)))
        return;
    uint8_t guid[16];
    if (known)
        memcpy(guid, known->v.guid, sizeof guid);
    else
        schema_new_guid(p->v, SLICE_NULL, s->format, s->identity,
                        parsed_options(p->apply->parsed, s->format, s->text), guid);
    struct row row = row_new(TABLE_SCHEMA);
    row.cell[SCHEMA_CONTEXT].b = SLICE_LIT("");
    row.cell[SCHEMA_ID].i = s->id;
    row.cell[SCHEMA_IDENTITY].b = slice_of(s->identity, DIGEST_BYTES);
    row.cell[SCHEMA_GUID].b = slice_of(guid, sizeof guid);
    row.cell[SCHEMA_FORMAT].i = s->format;
    row.cell[SCHEMA_TEXT].b = s->digest;
    row.cell[SCHEMA_SOURCE].i = s->is_value;
    row.cell[SCHEMA_REFERENCES].b = s->references;
    row.cell[SCHEMA_METADATA].b = s->metadata;
    row.cell[SCHEMA_RULES].b = s->rules;
    if (s->part)
        plan_text(p, s->part);
    facts_put(&p->facts, &row, known ? known->rev : 0);
}

const struct view_version *registered_latest(const struct view_subject *s)
{
    const struct view_version *v = s && s->versions_n ? &s->version[s->versions_n - 1] : NULL;
    return v && !v->deleted ? v : NULL;
}

const struct schema *version_compiled(struct plan *p, const struct view_version *v,
                                      const struct contract *k)
{
    struct schema *made = NULL;
    schema_leaf_compiled(p->v, (const struct leaf_schema *)v->schema,
                         contract_variant(k, v->schema), &made);
    return made;
}

static bool is_same_whole(enum schema_format format, struct slice a, struct slice b)
{
    struct bytes one = {0}, other = {0};
    if (format == SCHEMA_AVRO) {
        avro_spell_out(a, &one);
        avro_spell_out(b, &other);
        a = bytes_slice(&one);
        b = bytes_slice(&other);
    }
    bool same = schema_same_text(format, a, b);
    bytes_free(&one);
    bytes_free(&other);
    return same;
}

bool version_is_whole_text(struct plan *p, const struct view_version *v, struct slice text)
{
    const enum schema_format format = v->schema->format;
    struct schema_reference *refs;
    struct bytes whole = {0};
    size_t n, missing;
    bool same = view_references(p->v, SLICE_LIT(""), v->schema->reference, v->schema->references_n,
                                &p->arena, &refs, &n, &missing) &&
                schema_bundle(format, view_schema_text(v->schema, &p->arena), refs, n, &whole) &&
                is_same_whole(format, bytes_slice(&whole), text);
    bytes_free(&whole);
    return same;
}

/* Applications may have registered the contract's schema in another form: with references
 * instead of a single text, or as printed by their library. Returns that schema's ID, which the
 * contract then uses, or 0 if there is none. `now` is the compiled schema and may be NULL. */
static int32_t registered_id(struct plan *p, const struct view_subject *s, const struct contract *k,
                             enum schema_format format, struct slice text, const struct schema *now)
{
    const struct view_version *v = registered_latest(s);
    if (!v || v->schema->format != format)
        return 0;
    const struct schema *theirs = now && !v->since ? version_compiled(p, v, k) : NULL;
    if (theirs && schema_likeness(now, theirs) == SCHEMA_SAME)
        return v->schema->id;
    if (!v->schema->references_n && (format != SCHEMA_AVRO || v->since))
        return 0;
    bool same = version_is_whole_text(p, v, text);
    if (!same && format == SCHEMA_JSON && theirs)
        same = schema_same_values(now, theirs);
    return same ? v->schema->id : 0;
}

int32_t contract_schema_id(struct plan *p, enum schema_format format, struct slice text)
{
    uint8_t key[DIGEST_BYTES], identity[DIGEST_BYTES];
    schema_key(format, text, key);
    struct row r = row_new(TABLE_SCHEMA_ID);
    r.cell[SCHEMA_ID_KEY].b = arena_copy(&p->arena, slice_of(key, sizeof key));
    const struct row *given = map_get(&p->schemas, r.cell[SCHEMA_ID_KEY].b);
    if (given)
        return (int32_t)given->cell[SCHEMA_ID_ID].i;
    uint64_t rev = 0;
    const struct leaf_schema *other = NULL;
    parsed_identity(p->apply->parsed, format, text, NULL, 0, SLICE_NULL, SLICE_NULL, identity);
    if (rows_get(&p->c->rows, &r, &p->arena)) {
        rev = r.rev;
        other = schema_leaf(p->v, SLICE_NULL, (int32_t)r.cell[SCHEMA_ID_ID].i);
        if (!other || memcmp(other->identity, identity, DIGEST_BYTES) == 0)
            return (int32_t)r.cell[SCHEMA_ID_ID].i;
    }
    uint64_t options = parsed_options(p->apply->parsed, format, text);
    uint8_t both[sizeof identity + sizeof options];
    memcpy(both, identity, sizeof identity);
    memcpy(both + sizeof identity, &options, sizeof options);
    struct slice same = arena_copy(&p->arena, slice_of(both, sizeof both));
    given = map_get(&p->schemas, same);
    other = schema_leaf_find(p->v, SLICE_NULL, identity, options);
    if (given || other)
        return given ? (int32_t)given->cell[SCHEMA_ID_ID].i : other->v.id;
    r.cell[SCHEMA_ID_ID].i = plan_schema_number(p);
    facts_put(&p->facts, &r, rev);
    struct row *kept = arena_alloc(&p->arena, sizeof *kept);
    *kept = r;
    plan_note_schema(p, r.cell[SCHEMA_ID_KEY].b, kept);
    plan_note_schema(p, same, kept);
    return (int32_t)r.cell[SCHEMA_ID_ID].i;
}

/* --- versions ------------------------------------------------------------------------------------
 */

/* Keeps the version's schema if this same plan assigns it to a contract again. */
static void drop_version(struct plan *p, const struct subject_edit *s, const struct view_version *v)
{
    struct slice key = number_key(p, v->schema->id);
    struct row row = version_row(s, v);
    facts_delete_any(&p->facts, &row);
    if (map_get(&p->schemas, key) != p && schema_let_go(p, v->schema, s->is, v->version))
        plan_note_schema(p, key, let_go(p));
}

/* At the version limit, drops the oldest unreferenced version, so that a contract can always
 * change. */
static void make_room(struct plan *p, const struct subject_edit *s)
{
    const struct view_subject *is = s->is, *file;
    size_t i = 0;
    if (!is || is->versions_n < CATALOGUE_SUBJECT_VERSIONS_MAX)
        return;
    while (i < is->versions_n && contract_version_needed(p->v, &is->version[i]))
        i++;
    if (i == is->versions_n)
        return;
    drop_version(p, s, &is->version[i]);
    for (size_t k = 0; (file = view_subject_file(p->v, is->name, k)) != NULL; k++) {
        if (view_subject_is_writers(p->v, SLICE_NULL, file->name))
            continue; /* its versions are numbered independently */
        struct subject_edit e = subject_open(p, SLICE_NULL, file->name);
        for (size_t n = 0; n < file->versions_n; n++)
            if (file->version[n].version == is->version[i].version) {
                drop_version(p, &e, &file->version[n]);
                subject_close(p, &e, file->versions_n - 1);
            }
    }
}

int32_t contract_version_put(struct plan *p, struct subject_edit *s,
                             const struct contract_schema *of, int32_t since, int64_t time_ms)
{
    struct row row = row_new(TABLE_VERSION);
    int32_t version = (int32_t)++s->row.cell[SUBJECT_LAST].i;
    put_schema(p, of);
    row.cell[VERSION_SUBJECT].b = s->row.cell[SUBJECT_KEY].b;
    row.cell[VERSION_NUMBER].i = version;
    row.cell[VERSION_SCHEMA].i = of->id;
    row.cell[VERSION_SINCE].i = since;
    row.cell[VERSION_TIME].i = time_ms;
    facts_put(&p->facts, &row, 0);
    return version;
}

/* since == 0: the schema reads only values of its own version. */
static void add_version(struct plan *p, struct subject_edit *s, const struct contract_schema *of,
                        int32_t since, int64_t time_ms)
{
    struct contract_files *files = contract_files_open(p, s, of);
    int64_t *last = &s->row.cell[SUBJECT_LAST].i, given = contract_files_last(files);
    if (given > *last) /* a file's subject already has later versions */
        *last = given;
    if (*last >= INT32_MAX) {
        outcome_set(p->out, ERR_LIMIT, "limit.versions", "no version numbers are left");
        return;
    }
    int32_t version = (int32_t)*last + 1;
    since = proposal_keeps_since(p, s->is, since);
    contract_version_put(p, s, of, since ? since : version, time_ms);
    contract_files_add(p, files, version, time_ms);
}

/* Adds the schemas that a topic's contract had before the registry existed. Returns the last ID. */
static int32_t add_history(struct plan *p, struct subject_edit *s, const struct view_topic *t,
                           size_t *written)
{
    int32_t last = 0;
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM topic_history WHERE topic=?"
                                               " ORDER BY version");
    rows_bind_slice(st, 1, slice_of(t->id.bytes, sizeof t->id.bytes), false);
    while (rows_step(st)) {
        struct row r;
        struct contract_schema of = {.format = t->contract->value.format, .is_value = true};
        rows_column_row(st, TABLE_HISTORY, &r);
        of.id = (int32_t)r.cell[HISTORY_SCHEMA_ID].i;
        if (!of.id || of.id == last || !r.cell[HISTORY_SCHEMA].b.n)
            continue;
        last = of.id;
        of.digest = arena_copy(&p->arena, r.cell[HISTORY_SCHEMA].b);
        struct packed_text packed = text_find(p->c, of.digest);
        struct slice text = contract_text(text_unpack(&packed, &p->c->scratch), &p->c->scratch);
        parsed_identity(p->apply->parsed, of.format, text, NULL, 0, SLICE_NULL, SLICE_NULL,
                        of.identity);
        add_version(p, s, &of, 0, r.cell[HISTORY_TIME].i);
        ++*written;
    }
    sqlite3_finalize(st);
    return last;
}

static struct subject_edit open_subject(struct plan *p, struct slice topic, bool is_key)
{
    const char *name =
        arena_printf(&p->arena, "%.*s%s", SLICE_FMT(topic), is_key ? "-key" : "-value");
    return subject_open(p, SLICE_NULL, slice_str(name));
}

static bool reads_version(struct plan *p, const struct view_version *v, const struct schema *now,
                          const struct contract *k)
{
    const struct schema *older = now ? version_compiled(p, v, k) : NULL;
    return older && schema_format_of(older) == schema_format_of(now) &&
           schema_reads(now, older, NULL);
}

/* For a version that the contract accepts today. */
static bool still_reads(struct plan *p, const struct view_version *v, const struct schema *now,
                        const struct contract *k)
{
    if (reads_version(p, v, now, k))
        return true;
    const struct legacy_comparison c = {
        .version = v, .older = version_compiled(p, v, k), .newer = now};
    return now != NULL && c.older != NULL && legacy_inherits(p->v, &c);
}

bool version_is_adoptable(struct plan *p, const struct view_version *v, const struct schema *now,
                          const struct contract *k)
{
    if (reads_version(p, v, now, k))
        return true;
    const struct legacy_comparison c = {
        .version = v, .older = version_compiled(p, v, k), .newer = now};
    return now != NULL && c.older != NULL && legacy_excuses(p->v, &c);
}

const struct view_version *version_unreadable(struct plan *p, const struct view_version *before,
                                              const struct schema *now, const struct contract *k)
{
    size_t bytes = 0;
    for (size_t i = (size_t)(before - before->subject->version); i-- > 0;) {
        const struct view_version *v = &before->subject->version[i];
        if (v->version < before->since)
            break;
        if (v->deleted || !v->since)
            continue;
        bytes += ((const struct leaf_schema *)v->schema)->text.n;
        if (bytes > CATALOGUE_COMPARED_MAX_BYTES || !still_reads(p, v, now, k))
            return v;
    }
    return NULL;
}

/* The oldest version readable by a schema that reads `before`. Readability is not transitive, so
 * each version is compared. */
static int32_t oldest_read(struct plan *p, const struct view_version *before,
                           const struct schema *now, const struct contract *k)
{
    const struct view_version *unreadable = version_unreadable(p, before, now, k);
    return unreadable ? unreadable->version + 1 : before->since;
}

/* The oldest version whose values the new schema can read; 0 if it reads only its own. */
static int32_t reads_since(struct plan *p, const struct view_version *before,
                           const struct view_topic *old, const struct request_document *d)
{
    struct schema *known = NULL;
    if (!before || !d->schema || !old || before->schema->id != old->schema_id ||
        !view_topic_schema(old, &known) || !known || !schema_reads(d->schema, known, NULL))
        return 0;
    return oldest_read(p, before, d->schema, &d->document->topic);
}

/* A topic's first contract adopts the latest readable schemas that applications have already
 * registered, because `accept: compatible` would otherwise reject their producers. Returns true
 * if the contract's schema (id) is the latest of them. *since is the first adopted version. */
static bool take_over(struct plan *p, struct subject_edit *s, const struct contract *k,
                      const struct schema *now, int32_t id, int32_t *since)
{
    const struct view_version *latest = registered_latest(s->is);
    bool is_there = latest && latest->schema->id == id;
    size_t i = s->is ? s->is->versions_n : 0;
    for (size_t taken = 0; i-- > 0 && taken < TAKEN_OVER_MAX; taken++) {
        const struct view_version *v = &s->is->version[i];
        if (v->deleted || (v->schema->id != id && !version_is_adoptable(p, v, now, k)))
            break;
        *since = v->version;
        struct row row = version_row(s, v);
        version_set_since(&row, v->version);
        if (v != latest || !is_there)
            facts_put_any(&p->facts, &row);
    }
    if (is_there) {
        struct row row = version_row(s, latest);
        version_set_since(&row, *since);
        facts_put_any(&p->facts, &row);
    }
    return is_there;
}

/* A proposal of this schema may have come with the rule set or without it. */
static void settle_and_inherit(struct plan *p, const struct subject_edit *s,
                               const struct contract *k, bool is_key, struct contract_schema *of)
{
    proposals_settle(p, k->name, is_key, of->identity);
    inherit_rule_set(p, s->is, k->name, of);
    if (of->rules.n)
        proposals_settle(p, k->name, is_key, of->identity);
}

static bool add_value(struct plan *p, struct subject_edit *s, const struct request_document *d,
                      const struct view_topic *old, const struct text_part *part, int32_t id)
{
    const struct contract *k = &d->document->topic;
    const struct view_version *before = view_contract_version(s->is);
    size_t written = 0;
    int32_t had = before ? before->schema->id : 0;
    if (!s->is && old && old->contract)
        had = add_history(p, s, old, &written);
    if (had == id)
        return written > 0;
    int32_t since = reads_since(p, before, old, d);
    if (!before && take_over(p, s, k, d->schema, id, &since))
        return true;
    struct contract_schema of = {.format = k->value.format, .is_value = true, .id = id};
    of.digest = arena_copy(&p->arena, slice_of(part->digest, DIGEST_BYTES));
    of.text = k->value.schema_text;
    parsed_identity(p->apply->parsed, of.format, k->value.schema_text, NULL, 0, SLICE_NULL,
                    SLICE_NULL, of.identity);
    make_room(p, s);
    settle_and_inherit(p, s, k, false, &of);
    add_version(p, s, &of, since, p->r->now_ms);
    return true;
}

int32_t contract_key_id(struct plan *p, const struct view_subject *s, const struct contract *k,
                        const struct schema *now)
{
    enum schema_format format = contract_key_schema(k);
    int32_t id = registered_id(p, s, k, format, k->key.schema_text, now);
    id = id ? id : inherited_schema_id(p, s, format, k->key.schema_text);
    return id ? id : contract_schema_id(p, format, k->key.schema_text);
}

static bool add_key_version(struct plan *p, struct subject_edit *s, const struct contract *k,
                            const struct schema *now)
{
    struct contract_schema of = {.format = contract_key_schema(k), .text = k->key.schema_text};
    const struct view_version *before = view_contract_version(s->is);
    int32_t since = before && reads_version(p, before, now, k) ? oldest_read(p, before, now, k) : 0;
    of.id = contract_key_id(p, s->is, k, now);
    if (before && before->schema->id == of.id)
        return false;
    if (!before && take_over(p, s, k, now, of.id, &since))
        return true;
    struct text_part *part = arena_zalloc(&p->arena, 1, sizeof *part);
    part->text = of.text;
    digest_of(part->text, part->digest);
    text_compress(part, &p->arena);
    of.part = part;
    of.digest = slice_of(part->digest, DIGEST_BYTES);
    parsed_identity(p->apply->parsed, of.format, part->text, NULL, 0, SLICE_NULL, SLICE_NULL,
                    of.identity);
    make_room(p, s);
    settle_and_inherit(p, s, k, true, &of);
    add_version(p, s, &of, since, p->r->now_ms);
    return true;
}

/* Adds the contract's key schema, unless the subject already has it. `was` is the previous
 * contract, or NULL. */
static bool add_key(struct plan *p, struct subject_edit *s, const struct contract *k,
                    const struct contract *was)
{
    if (contract_key_schema(k) == SCHEMA_BYTES ||
        (was && view_contract_version(s->is) && !contract_key_changes(was, k)))
        return false;
    struct schema *now = s->is ? parsed_key_schema(p->apply->parsed, k) : NULL;
    bool added = add_key_version(p, s, k, now);
    schema_unref(now);
    return added;
}

int32_t contract_value_id(struct plan *p, const struct request_document *d)
{
    const struct contract *k = &d->document->topic;
    struct subject_edit s = open_subject(p, k->name, false);
    int32_t id = registered_id(p, s.is, k, k->value.format, k->value.schema_text, d->schema);
    id = id ? id : inherited_schema_id(p, s.is, k->value.format, k->value.schema_text);
    return id ? id : contract_schema_id(p, k->value.format, k->value.schema_text);
}

void contract_version(struct plan *p, const struct request_document *d,
                      const struct view_topic *old, const struct text_part *part, int32_t id)
{
    const struct contract *k = &d->document->topic;
    if ((!id && contract_key_schema(k) == SCHEMA_BYTES) || !registry_is_on(p))
        return;
    struct subject_edit value = open_subject(p, k->name, false);
    struct subject_edit key = open_subject(p, k->name, true);
    bool of_value = id && add_value(p, &value, d, old, part, id);
    if (of_value)
        subject_close(p, &value, 1);
    bool of_key = add_key(p, &key, k, old ? old->contract : NULL);
    if (of_key)
        subject_close(p, &key, 1);
    if (old)
        schema_starts_put(p, old, k, of_value, of_key);
}

static void end_versions(struct plan *p, struct subject_edit *s)
{
    for (size_t i = 0; i < s->is->versions_n; i++) {
        struct row row = version_row(s, &s->is->version[i]);
        row.cell[VERSION_DELETED].i = 1;
        if (!s->is->version[i].deleted)
            facts_put_any(&p->facts, &row);
    }
    subject_close(p, s, s->is->versions_n);
}

void contract_versions_end(struct plan *p, const struct view_topic *t)
{
    proposals_settle(p, t->name, false, NULL);
    for (int is_key = 0; t->contract && is_key < 2; is_key++) {
        struct subject_edit s = open_subject(p, t->name, is_key);
        const struct view_subject *file;
        if (!view_contract_version(s.is))
            continue;
        for (size_t k = 0; (file = view_subject_file(p->v, s.is->name, k)) != NULL; k++) {
            struct subject_edit f = subject_open(p, SLICE_NULL, file->name);
            end_versions(p, &f);
        }
        end_versions(p, &s);
    }
}

/* The entry that deleted a version. A copied version has a time instead of 1 (site_export.c). */
struct deletion {
    uint64_t rev;
    int64_t time_ms;
};

static struct deletion deletion_of(struct plan *p, struct row version)
{
    (void)rows_get(&p->c->rows, &version, &p->arena);
    int64_t deleted = version.cell[VERSION_DELETED].i;
    return deleted > 1 ? (struct deletion){0, deleted} : (struct deletion){version.rev, 0};
}

static bool was_deleted_by(struct plan *p, struct row version, const struct deletion *by)
{
    struct deletion its = deletion_of(p, version);
    return its.rev ? its.rev == by->rev : its.time_ms == by->time_ms;
}

/* Undeletes the versions that one entry deleted (NULL: any entry). The others were deleted
 * manually, earlier or later. */
static void return_versions(struct plan *p, struct subject_edit *s, const struct deletion *by)
{
    bool any = false;
    for (size_t i = 0; s->is && i < s->is->versions_n; i++) {
        struct row row = version_row(s, &s->is->version[i]);
        if (!s->is->version[i].deleted || (by && !was_deleted_by(p, row, by)))
            continue;
        row.cell[VERSION_DELETED].i = 0;
        facts_put_any(&p->facts, &row);
        any = true;
    }
    if (any)
        subject_close(p, s, s->is->versions_n);
}

void contract_versions_return(struct plan *p, const struct view_topic *kept)
{
    struct deletion by = {kept_revision(p->c, kept), kept->updated_ms};
    for (int is_key = 0; kept->contract && is_key < 2; is_key++) {
        struct subject_edit s = open_subject(p, view_topic_name(kept), is_key);
        const struct view_subject *file;
        for (size_t k = 0; s.is && (file = view_subject_file(p->v, s.is->name, k)) != NULL; k++) {
            struct subject_edit f = subject_open(p, SLICE_NULL, file->name);
            return_versions(p, &f, &by);
        }
        return_versions(p, &s, &by);
    }
}

/* Undeletes the subject if its last version has this schema and was deleted with its topic. */
static bool revive(struct plan *p, struct subject_edit *s, int32_t id)
{
    const struct view_subject *is = s->is, *file;
    const struct view_version *last =
        is && is->versions_n ? &is->version[is->versions_n - 1] : NULL;
    if (!last || !last->deleted || !last->since || last->schema->id != id)
        return false;
    struct deletion by = deletion_of(p, version_row(s, last));
    for (size_t k = 0; (file = view_subject_file(p->v, is->name, k)) != NULL; k++) {
        struct subject_edit f = subject_open(p, SLICE_NULL, file->name);
        return_versions(p, &f, NULL);
    }
    return_versions(p, s, &by);
    return true;
}

void contract_version_restore(struct plan *p, const struct request_document *d,
                              const struct text_part *part, int32_t id)
{
    const struct contract *k = &d->document->topic;
    bool has_key = contract_key_schema(k) != SCHEMA_BYTES;
    if (!registry_is_on(p) || (!id && !has_key))
        return;
    struct subject_edit value = open_subject(p, k->name, false);
    struct subject_edit key = open_subject(p, k->name, true);
    if (id && !revive(p, &value, id) && add_value(p, &value, d, NULL, part, id))
        subject_close(p, &value, 1);
    if (has_key && !revive(p, &key, contract_key_id(p, key.is, k, NULL)) &&
        add_key(p, &key, k, NULL))
        subject_close(p, &key, 1);
}

/* --- contracts that predate the registry --- */

enum { ADOPT_VERSIONS = 100, ADOPT_TOPICS = 2000 };

void subjects_adopt(struct plan *p)
{
    struct row now;
    bool begun = meta_get(p->c, meta_name(row_key), &now);
    size_t written = 0, looked = 0, i = begun ? view_topic_find(p->v, now.cell[META_CONTENT].b) : 0;
    if (begun && now.cell[META_NUMBER].i == REGISTRY_COMPLETE)
        return;
    for (; i < p->v->topics_n && written < ADOPT_VERSIONS && looked < ADOPT_TOPICS; i++, looked++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (!t->contract)
            continue;
        size_t before = written;
        struct subject_edit value = open_subject(p, t->name, false);
        struct subject_edit key = open_subject(p, t->name, true);
        if (!value.is)
            add_history(p, &value, t, &written);
        if (written > before)
            subject_close(p, &value, 1);
        if (add_key(p, &key, t->contract, t->contract))
            subject_close(p, &key, 1);
    }
    bool complete = i == p->v->topics_n;
    struct row row = meta_row(row_key, complete ? REGISTRY_COMPLETE : REGISTRY_BEGINS,
                              complete ? SLICE_LIT("") : view_topic_at(p->v, i)->name);
    facts_put(&p->facts, &row, begun ? now.rev : 0);
    plan_add_body(p, "\"adopted\":%zu,\"complete\":%s}", written, complete ? "true" : "false");
}
