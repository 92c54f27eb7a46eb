/* A visit reads one subject at the source, and sends it to the catalogue. */
#include "base/json_value.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "mirror/migrate/follow_schemas.h"

#include <stdlib.h>

enum { VERSIONS_PAGE_LEAST = 20, SUBJECT_SETTINGS_MAX_BYTES = 64 << 10 };

/* ---- Subjects ---- */

struct source_subject *schemas_subject(struct follow_schemas *f, struct slice qualified)
{
    struct source_subject *s = map_get(&f->subjects, qualified);
    if (s || f->subjects_n == SCHEMAS_SUBJECTS_MAX || qualified.n == 0)
        return s;
    s = mem_zalloc(1, sizeof *s + qualified.n);
    s->qualified = slice_of(memcpy(s->text, qualified.p, qualified.n), qualified.n);
    s->visited_ms = -1;
    source_subject_split(s->qualified, &s->context, &s->name);
    map_put(&f->subjects, qualified, s);
    MEM_ROOM(f->order, f->subjects_n, f->subjects_cap, 64); /* NOLINT(bugprone-sizeof-expression) */
    return f->order[f->subjects_n++] = s;
}

void schemas_make_due(struct follow_schemas *f, struct source_subject *s, int32_t version)
{
    s->is_due = f->has_due = true;
    s->needed_version = s->needed_version ? s->needed_version : version;
}

void schemas_forget_subjects(struct follow_schemas *f)
{
    for (size_t i = 0; i < f->subjects_n; i++) {
        mem_free(f->order[i]->version);
        mem_free(f->order[i]->problem);
        mem_free(f->order[i]);
    }
    mem_free(f->order);
    map_free(&f->subjects);
}

/* False for the subjects of contracts, and of topics that no link has copied. */
static bool may_add_to(const struct follow_schemas *f, const struct source_subject *s)
{
    const struct view *v = f->job.view;
    const struct view_topic *t = link_subject_topic(v, s->context, s->name);
    bool is_key;
    return s->name.n > 0 && (!t || (t->link && !t->kept_until_ms)) &&
           !view_subject_topic(v, s->context, s->name, &is_key) &&
           !view_subject_file_topic(v, s->context, s->name);
}

bool schemas_follows(const struct follow_schemas *f, const struct source_subject *s)
{
    return may_add_to(f, s) &&
           link_follows_subject(f->job.view, f->job.run->name, s->context, s->name);
}

static const struct source_version *find_source_version(const struct source_subject *s,
                                                        int32_t version)
{
    for (size_t i = 0; i < s->versions_n; i++)
        if (s->version[i].version == version)
            return &s->version[i];
    return NULL;
}

/* A reference names a version by its number, so that must be the same schema here. */
static bool has_same_version(const struct view *v, const struct source_subject *s, int32_t version)
{
    const struct source_version *theirs = find_source_version(s, version);
    const struct view_subject *local = view_subject_by_name(v, s->context, s->name);
    for (size_t i = 0; theirs && theirs->id && local && i < local->versions_n; i++)
        if (local->version[i].version == version)
            return view_schema_has_identity(local->version[i].schema, theirs->identity);
    return false;
}

enum rules_verdict schemas_judge_references(struct follow_schemas *f, struct slice context,
                                            const struct source_schema *schema,
                                            struct mirror_problem *why)
{
    enum rules_verdict verdict = RULES_PASS;
    for (size_t i = 0; i < schema->references_n; i++) {
        const struct view_reference *r = &schema->reference[i];
        struct slice qualified = source_reference_subject(context, r, &f->job.task.arena);
        struct source_subject *s = schemas_subject(f, qualified);
        if (s && has_same_version(f->job.view, s, r->version))
            continue;
        if (s && s->served_version != r->version) {
            schemas_make_due(f, s, r->version);
            verdict = RULES_PENDING;
            continue;
        }
        if (s && s->problem)
            *why = *s->problem;
        else
            mirror_problem_set(why, "link.conflict",
                               "a schema of the source refers to version %d of %.*s, which is "
                               "another schema here or cannot be added",
                               r->version, SLICE_FMT(qualified));
        if (s)
            s->served_version = 0; /* the next attempt looks again */
        return RULES_FAIL;
    }
    return verdict;
}

void schemas_explain_collision(struct mirror_problem *p, int32_t id)
{
    mirror_problem_set(p, "link.conflict",
                       "the source's schema ID %d belongs to another schema here, so its records "
                       "would be misread; remove registry and schemas from the Link and let its "
                       "applications keep the source's "
                       "registry, or move into a cluster without that ID",
                       id);
}

/* ---- Requests to the catalogue ---- */

void schemas_begin_request(const struct follow_schemas *f, struct slice qualified,
                           struct json_writer *w)
{
    struct slice context, name;
    source_subject_split(qualified, &context, &name);
    const struct view_subject *local = view_subject_by_name(f->job.view, context, name);
    json_begin_object(w);
    json_member_string(w, "subject", qualified);
    json_member_int(w, "judged", local ? (int64_t)local->rev : 0);
    json_name(w, "versions");
    json_begin_array(w);
}

struct task_reply *schemas_send(struct follow_schemas *f, struct slice text)
{
    return task_ask_catalogue(&f->job.task, rules_request(f->job.run, LINK_SCHEMAS, text));
}

bool schemas_note_stored(struct follow_schemas *f, const struct task_reply *reply)
{
    if (reply->catalogue_version > f->awaited_version)
        f->awaited_version = reply->catalogue_version;
    return reply->problem == NULL;
}

/* ---- Settings ---- */

int32_t schemas_read_level(const struct registry_reply *config)
{
    static const char *const members[] = {"compatibilityLevel", "compatibility"};
    const struct json_doc *doc = &config->doc;
    enum schema_level level;
    for (size_t i = 0; config->status == 200 && json_type(doc, 0) == JSON_OBJECT && i < 2; i++) {
        uint32_t at = json_get(doc, 0, members[i]);
        if (json_type(doc, at) == JSON_STRING && schema_level_parse(json_raw(doc, at), &level))
            return (int32_t)level;
    }
    return -1;
}

static void write_other_settings(const struct registry_reply *config, struct bytes *out)
{
    const struct json_doc *doc = &config->doc;
    struct json_writer w;
    if (config->status != 200 || json_type(doc, 0) != JSON_OBJECT)
        return;
    json_writer_init(&w, out);
    json_begin_object(&w);
    for (uint32_t name = json_first(doc, 0); name != JSON_NONE;) {
        uint32_t value = json_sibling(doc, 0, name);
        if (json_type(doc, value) != JSON_NULL &&
            !json_string_is(doc, name, SLICE_LIT("compatibilityLevel")) &&
            !json_string_is(doc, name, SLICE_LIT("compatibility"))) {
            json_name_slice(&w, json_raw(doc, name));
            json_put_raw(&w, json_verbatim(doc, value));
        }
        name = json_sibling(doc, 0, value);
    }
    json_end_object(&w);
    if (out->n == 2 || out->n > SUBJECT_SETTINGS_MAX_BYTES)
        bytes_clear(out);
}

/* The source's default would also bind this cluster's own subjects, so each subject gets it. */
static void write_subject_settings(const struct follow_schemas *f, const struct subject_visit *v,
                                   struct json_writer *w)
{
    int32_t level = schemas_read_level(v->config);
    int32_t inherited = view_subject_level(f->job.view, v->subject->context, SLICE_LIT(""));
    struct bytes others = {0};
    if (level < 0 && v->subject->versions_n > 0 &&
        f->default_level != (inherited < 0 ? LEVEL_BACKWARD : inherited))
        level = f->default_level;
    write_other_settings(v->config, &others);
    json_member_int(w, "level", level);
    json_member_string(w, "config", bytes_slice(&others));
    bytes_free(&others);
}

/* ---- The steps of a visit ---- */

static bool visit_has_failed(struct subject_visit *v, const struct registry_reply *reply)
{
    if (reply && reply->problem && !v->has_failed) {
        v->has_failed = true;
        v->problem = *reply->problem;
    }
    return v->has_failed;
}

static const char *versions_path(struct follow_schemas *f, const struct subject_visit *v,
                                 const char *rest)
{
    return arena_printf(&f->client.arena, "/subjects/%s/versions%s",
                        registry_escape(&f->client, v->subject->qualified), rest);
}

/* A proxy in front of a stopped registry also responds with 404, which must delete nothing here. */
static bool versions_have_failed(struct follow_schemas *f, struct subject_visit *v,
                                 const struct registry_reply *reply)
{
    if (visit_has_failed(v, reply) || !reply || !reply->is_absent || reply->is_registrys_404)
        return v->has_failed;
    mirror_problem_set(&v->problem, "link.registry",
                       "the source's registry responds to %s with 404, but not as a registry does",
                       versions_path(f, v, ""));
    v->has_failed = true;
    return true;
}

void schemas_visit_list(struct follow_schemas *f, struct subject_visit *v)
{
    struct registry_client *c = &f->client;
    v->all = registry_ask_list(c, versions_path(f, v, "?deleted=true"), VERSIONS_PAGE_LEAST);
    v->config = registry_ask(
        c, arena_printf(&c->arena, "/config/%s", registry_escape(c, v->subject->qualified)));
    if (!f->defaults && !rules_supervises(&f->job))
        f->defaults = registry_ask(c, "/config");
}

static int compare_source_versions(const void *a, const void *b)
{
    int32_t x = ((const struct source_version *)a)->version;
    int32_t y = ((const struct source_version *)b)->version;
    return (x > y) - (x < y);
}

static bool take_version_numbers(struct subject_visit *v)
{
    struct source_subject *s = v->subject;
    struct source_version *now = mem_zalloc(v->all->n + 1, sizeof *now);
    bool is_valid = v->all->n <= CATALOGUE_SUBJECT_VERSIONS_MAX;
    for (size_t i = 0; is_valid && i < v->all->n; i++) {
        now[i].version = (int32_t)slice_to_int(v->all->item[i], INT32_MAX - 1);
        const struct source_version *known = find_source_version(s, now[i].version);
        now[i] = known ? *known : now[i];
        is_valid = now[i].version > 0;
    }
    mem_free(s->version);
    s->version = now;
    s->versions_n = is_valid ? v->all->n : 0;
    qsort(s->version, s->versions_n, sizeof *s->version, compare_source_versions);
    return is_valid;
}

/* The living versions are listed after all versions, so that a new one does not appear as deleted.
 * The last version is always read, because a subject that is deleted permanently and registered
 * again uses its numbers again. */
void schemas_visit_read(struct follow_schemas *f, struct subject_visit *v)
{
    struct source_subject *s = v->subject;
    if (versions_have_failed(f, v, v->all) || visit_has_failed(v, v->config) ||
        visit_has_failed(v, f->defaults))
        return;
    if (f->defaults)
        f->default_level = schemas_read_level(f->defaults);
    if (!take_version_numbers(v)) {
        mirror_problem_set(&v->problem, "link.conflict",
                           "the source's subject %.*s has invalid versions, or more than %d",
                           SLICE_FMT(s->qualified), CATALOGUE_SUBJECT_VERSIONS_MAX);
        return;
    }
    v->living = registry_ask_list(&f->client, versions_path(f, v, ""), VERSIONS_PAGE_LEAST);
    v->read = TASK_NEW(&f->job.task, struct registry_reply *, s->versions_n + 1);
    size_t reads_n = 0;
    bool follows = schemas_follows(f, s);
    for (size_t i = 0; i < s->versions_n; i++) {
        const struct source_version *k = &s->version[i];
        bool lacks = (follows || k->version == v->served_version) &&
                     (k->id == 0 || view_schema_presence(f->job.view, s->context, k->id,
                                                         k->identity) == SCHEMA_ABSENT);
        if (lacks && reads_n++ >= SCHEMAS_READS_PER_VISIT)
            lacks = false;
        if (lacks || i + 1 == s->versions_n)
            v->read[i] = registry_ask(
                &f->client,
                versions_path(f, v,
                              arena_printf(&f->client.arena, "/%d?deleted=true", k->version)));
    }
}

/* What schemas_visit_store knows about one version. */
struct read_version {
    struct source_schema schema;
    struct slice json; /* empty: it has not been read in this visit */
    bool is_unusable;
};

static void take_read_version(struct follow_schemas *f, struct subject_visit *v, size_t i,
                              struct read_version *out)
{
    struct source_subject *s = v->subject;
    struct source_version *k = &s->version[i];
    const struct json_doc *doc = &v->read[i]->doc;
    int64_t id = 0;
    const char *why = v->read[i]->is_absent ? "it is listed, but does not exist"
                                            : source_schema_read(doc, 0, s->context,
                                                                 &f->job.task.arena, &out->schema);
    if (!why && (!json_int64(doc, json_get(doc, 0, "id"), &id) || id < 1 || id >= INT32_MAX))
        why = "it has no valid ID";
    if (why) {
        mirror_problem_set(&v->problem, "link.conflict",
                           "version %d of the source's subject %.*s cannot be copied: %s",
                           k->version, SLICE_FMT(s->qualified), why);
        out->is_unusable = true;
        return;
    }
    for (size_t other = 0; k->id != 0 && k->id != id && other < s->versions_n; other++)
        s->version[other].id = v->read[other] ? s->version[other].id : 0;
    k->id = (int32_t)id;
    memcpy(k->identity, out->schema.identity, sizeof k->identity);
    out->json = doc->text;
    f->highest_id = k->id > f->highest_id ? k->id : f->highest_id;
}

static bool is_living(const struct subject_visit *v, int32_t version)
{
    for (size_t i = 0; i < v->living->n; i++)
        if (slice_to_int(v->living->item[i], INT32_MAX) == version)
            return true;
    return false;
}

/* Versions are added in order, so after one that must wait, all others do. Returns whether this one
 * can be added now, and sets *body if its schema must be sent too. */
static bool can_add_version(struct follow_schemas *f, struct subject_visit *v,
                            const struct source_version *k, const struct read_version *read,
                            struct slice *body)
{
    struct slice context = v->subject->context;
    enum schema_presence presence = view_schema_presence(f->job.view, context, k->id, k->identity);
    if (presence == SCHEMA_PRESENT || v->is_deferred)
        return !v->is_deferred;
    enum rules_verdict verdict =
        read->json.n > 0 ? schemas_judge_references(f, context, &read->schema, &v->problem)
                         : RULES_PENDING;
    v->is_deferred = verdict == RULES_PENDING;
    if (verdict == RULES_PASS)
        *body = read->json;
    return verdict == RULES_PASS;
}

/* Returns whether the list has all versions of the source. */
static bool write_versions(struct follow_schemas *f, struct subject_visit *v,
                           const struct read_version *read, struct json_writer *w)
{
    const struct source_subject *s = v->subject;
    bool follows = schemas_follows(f, s), is_complete = follows;
    for (size_t i = 0; i < s->versions_n; i++) {
        const struct source_version *k = &s->version[i];
        struct slice body = SLICE_NULL;
        if (!follows && k->version != v->served_version)
            continue;
        is_complete &= k->id != 0;
        v->is_deferred |= k->id == 0 ? !read[i].is_unusable : w->out->n > SCHEMAS_REQUEST_BYTES;
        if (k->id == 0 ||
            view_schema_presence(f->job.view, s->context, k->id, k->identity) == SCHEMA_COLLIDES) {
            if (k->id != 0) /* a local version with this ID must not pass for the source's */
                schemas_explain_collision(&v->problem, k->id);
            continue;
        }
        bool adds = !read[i].is_unusable && can_add_version(f, v, k, &read[i], &body);
        json_begin_object(w);
        json_member_int(w, "version", k->version);
        json_member_int(w, "id", k->id);
        json_member_bool(w, "deleted", !is_living(v, k->version));
        json_member_bool(w, "adds", adds);
        if (body.n > 0) {
            json_name(w, "schema");
            json_put_raw(w, body);
        }
        json_end_object(w);
        v->adds |= body.n > 0;
    }
    return is_complete;
}

void schemas_visit_store(struct follow_schemas *f, struct subject_visit *v)
{
    struct source_subject *s = v->subject;
    if (!v->living || versions_have_failed(f, v, v->living))
        return;
    struct read_version *read = TASK_NEW(&f->job.task, struct read_version, s->versions_n + 1);
    for (size_t i = 0; i < s->versions_n; i++)
        if (versions_have_failed(f, v, v->read[i]))
            return;
    for (size_t i = 0; i < s->versions_n; i++)
        if (v->read[i])
            take_read_version(f, v, i, &read[i]);
    if (!may_add_to(f, s))
        return;
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    schemas_begin_request(f, s->qualified, &w);
    bool is_complete = write_versions(f, v, read, &w);
    json_end_array(&w);
    json_member_bool(&w, "is_complete", is_complete);
    if (schemas_follows(f, s))
        write_subject_settings(f, v, &w);
    json_end_object(&w);
    v->hash = hash_bytes(bytes_slice(&text), gateway_seed(f->job.run->gateway));
    if (v->hash != s->stored_hash)
        v->stored = schemas_send(f, bytes_slice(&text));
    bytes_free(&text);
}

static void note_visit_problem(struct source_subject *s, const struct subject_visit *v)
{
    mem_free(s->problem);
    s->problem = v->problem.code ? MEM_NEW(struct mirror_problem) : NULL;
    if (s->problem)
        *s->problem = v->problem;
    s->has_failed = v->has_failed;
}

void schemas_visit_end(struct follow_schemas *f, struct subject_visit *v)
{
    struct source_subject *s = v->subject;
    const struct mirror_problem *rejection =
        v->stored && !schemas_note_stored(f, v->stored) ? v->stored->problem : NULL;
    if (v->stored)
        s->stored_hash = rejection || v->adds ? 0 : v->hash;
    /* Another node may have been first. */
    v->is_deferred |= rejection && v->stored->is_transient;
    s->deferrals = v->is_deferred && (rejection || !v->adds) ? s->deferrals + 1 : 0;
    if (v->is_deferred && s->deferrals < SCHEMAS_DEFERRALS_MAX) {
        schemas_make_due(f, s, 0);
        return;
    }
    if (rejection || v->is_deferred) {
        mirror_problem_set(&v->problem, "link.rejected", "the subject %.*s cannot be stored: %s",
                           SLICE_FMT(s->qualified),
                           rejection ? rejection->detail : "its references do not arrive");
        v->has_failed = true;
    }
    note_visit_problem(s, v);
    s->is_gone = !v->has_failed && v->all->is_absent;
    if (!v->has_failed && !s->is_gone)
        s->listed_in = f->listings_n;
    s->visited_ms = f->job.began_ms;
    s->served_version = v->served_version;
    if (s->needed_version == v->served_version)
        s->needed_version = 0;
    s->deferrals = 0;
}
