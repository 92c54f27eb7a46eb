/* The schemas that records need. An ID is looked up at the source when this node first meets it in
 * a topic's keys or values: it may be no schema at all, or belong to another schema here. */
#include "base/codec.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "mirror/migrate/follow_schemas.h"
#include "policy/limits.h"

#include <stdio.h>

enum need_state {
    NEED_UNKNOWN,
    NEED_PRESENT,
    NEED_NO_SCHEMA, /* at `checked_ms`; a later record can name a newer schema by the same ID */
    NEED_FAILED,
};

struct schema_need {
    struct frame_name name; /* that of a GUID gets its ID by the first lookup */
    enum need_state state;
    bool is_wanted;
    int64_t checked_ms;             /* when the last lookup began */
    int64_t asked_ms;               /* when its subject was made due; -1: it has not been */
    struct mirror_problem *problem; /* owned; NULL unless it has failed */
    /* In a round: */
    struct registry_reply *schema, *uses;
    bool is_homeless; /* no subject of the source can take it here */
    struct task_reply *stored;
    char subject[]; /* TOPIC-key or TOPIC-value */
};

static void settle_need(struct follow_schemas *f, struct schema_need *n, enum need_state state,
                        const struct mirror_problem *problem)
{
    mem_free(n->problem);
    n->problem = problem ? MEM_NEW(struct mirror_problem) : NULL;
    if (problem)
        *n->problem = *problem;
    f->misses_n += state == NEED_NO_SCHEMA && n->state != NEED_NO_SCHEMA;
    n->state = state;
    n->is_wanted = false;
    n->checked_ms = f->job.began_ms;
    n->asked_ms = -1;
}

void schemas_forget_needs(struct follow_schemas *f)
{
    for (struct map_iter it = {0}; map_next(&f->needs, &it);) {
        mem_free(((struct schema_need *)it.value)->problem);
        mem_free(it.value);
    }
    map_free(&f->needs);
    map_init(&f->needs, gateway_seed(f->job.run->gateway));
}

/* ---- Questions of the copier ---- */

/* Has a visit of the topic's subject already shown that this ID is the same schema here? */
static bool is_known_by_visit(const struct follow_schemas *f, struct slice subject, int32_t id)
{
    const struct view *v = f->job.run->view;
    const struct source_subject *s = map_get(&f->subjects, subject);
    const struct view_subject *local = view_subject_by_name(v, SLICE_LIT(""), subject);
    const struct view_schema *schema = NULL;
    for (size_t i = 0; local && i < local->versions_n; i++)
        schema = local->version[i].schema->id == id ? local->version[i].schema : schema;
    for (size_t i = 0; schema && s && i < s->versions_n; i++)
        if (s->version[i].id == id)
            return view_schema_has_identity(schema, s->version[i].identity);
    return false;
}

static struct schema_need *need_of(struct follow_schemas *f, const char *subject,
                                   const struct frame_name *name)
{
    uint8_t key[sizeof name->guid + 4 + POLICY_TOPIC_NAME_MAX + sizeof "-value"];
    size_t subject_n = strlen(subject) + 1, at = sizeof name->guid + 4;
    memcpy(key, name->guid, sizeof name->guid);
    memcpy(key + sizeof name->guid, &name->id, 4);
    memcpy(key + at, subject, subject_n);
    struct schema_need *n = map_get(&f->needs, slice_of(key, at + subject_n));
    if (n)
        return n;
    n = mem_zalloc(1, sizeof *n + subject_n);
    n->name = *name;
    n->asked_ms = n->checked_ms = -1;
    memcpy(n->subject, subject, subject_n);
    map_put(&f->needs, slice_of(key, at + subject_n), n);
    return n;
}

enum rules_verdict follow_schemas_judge(struct follow_schemas *f, struct slice topic, bool is_key,
                                        const struct frame_name *name, int64_t since_ms,
                                        struct mirror_problem *why)
{
    const struct view *v = f->job.run->view;
    char subject[POLICY_TOPIC_NAME_MAX + sizeof "-value"];
    if (f->misses_n >= SCHEMAS_MISSES_MAX && name->id - SCHEMAS_PLAUSIBLE_IDS > f->highest_id)
        return RULES_PASS;
    (void)snprintf(subject, sizeof subject, "%.*s-%s", SLICE_FMT(topic), is_key ? "key" : "value");
    struct schema_need *n = need_of(f, subject, name);
    if (n->state != NEED_PRESENT && is_known_by_visit(f, slice_str(subject), n->name.id))
        n->state = NEED_PRESENT;
    if ((n->state == NEED_PRESENT && view_schema_by_id(v, SLICE_LIT(""), n->name.id)) ||
        (n->state == NEED_NO_SCHEMA && n->checked_ms > since_ms))
        return RULES_PASS;
    int64_t pause_ms = n->state == NEED_FAILED ? SCHEMAS_RETRY_MS : SCHEMAS_LOOKUP_LEAST_MS;
    if (n->checked_ms < 0 || gateway_now_ms(f->job.run->gateway) >= n->checked_ms + pause_ms)
        n->is_wanted = f->has_wanted = true;
    if (n->state != NEED_FAILED)
        return RULES_PENDING;
    mirror_problem_set(why, n->problem->code, "its records wait for a schema: %s",
                       n->problem->detail);
    return RULES_FAIL;
}

/* ---- Lookups ---- */

static const char *guid_path(struct registry_client *c, const uint8_t guid[16])
{
    struct bytes hex = {0};
    hex_add(&hex, slice_of(guid, 16));
    const char *h = bytes_cstr(&hex);
    const char *path = arena_printf(&c->arena, "/schemas/guids/%.8s-%.4s-%.4s-%.4s-%s/ids", h,
                                    h + 8, h + 12, h + 16, h + 20);
    bytes_free(&hex);
    return path;
}

void schemas_needs_ask(struct follow_schemas *f)
{
    struct registry_client *c = &f->client;
    bool had_wanted = f->has_wanted;
    if (f->needs.n > SCHEMAS_NEEDS_MAX)
        schemas_forget_needs(f);
    f->lookups_n = 0;
    f->has_wanted = false;
    for (struct map_iter it = {0}; had_wanted && map_next(&f->needs, &it);) {
        struct schema_need *n = it.value;
        f->has_wanted |= n->is_wanted && f->lookups_n == SCHEMAS_LOOKUPS_MAX;
        if (!n->is_wanted || f->lookups_n == SCHEMAS_LOOKUPS_MAX)
            continue;
        f->lookup[f->lookups_n++] = n;
        n->is_homeless = false;
        n->stored = NULL;
        const char *path = n->name.id ? arena_printf(&c->arena, "/schemas/ids/%d", n->name.id)
                                      : guid_path(c, n->name.guid);
        n->schema = registry_ask(c, path);
        bool may_exist = n->name.id && n->state != NEED_NO_SCHEMA;
        n->uses = may_exist
                      ? registry_ask(c, arena_printf(&c->arena, "%s/versions?deleted=true", path))
                      : NULL;
    }
}

static void take_id_of_guid(struct follow_schemas *f, struct schema_need *n)
{
    const struct json_doc *doc = &n->schema->doc;
    for (uint32_t i = json_first_item(doc, 0); i != JSON_NONE; i = json_sibling(doc, 0, i)) {
        int64_t id;
        if (json_type(doc, i) == JSON_OBJECT &&
            json_get_text(doc, i, "context", &f->client.arena).n <= strlen(".") &&
            json_int64(doc, json_get(doc, i, "id"), &id) && id > 0 && id < INT32_MAX)
            n->name.id = (int32_t)id;
    }
    if (n->name.id == 0)
        settle_need(f, n, NEED_NO_SCHEMA, NULL);
}

/* The followed subject that brings the schema: the topic's own if possible. Not every registry
 * lists the subjects of an ID. NULL: there is none. */
static struct source_subject *choose_home(struct follow_schemas *f, const struct schema_need *n)
{
    const struct json_doc *doc = &n->uses->doc;
    struct slice own = slice_str(n->subject);
    bool is_listed = n->uses->status == 200 && !n->uses->problem && json_type(doc, 0) == JSON_ARRAY;
    struct source_subject *home = is_listed ? NULL : schemas_subject(f, own);
    for (uint32_t i = is_listed ? json_first(doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(doc, 0, i)) {
        struct slice name = json_type(doc, i) == JSON_OBJECT
                                ? json_get_text(doc, i, "subject", &f->client.arena)
                                : SLICE_NULL;
        struct source_subject *s = schemas_subject(f, name);
        if (s && s->context.n == 0 &&
            (slice_eq(name, own) || (!home && !link_subject_topic(f->job.view, s->context, name))))
            home = s;
    }
    return home && schemas_follows(f, home) ? home : NULL;
}

static void take_schema_of_id(struct follow_schemas *f, struct schema_need *n)
{
    struct source_schema schema;
    struct mirror_problem problem;
    const char *why =
        source_schema_read(&n->schema->doc, 0, SLICE_LIT(""), &f->job.task.arena, &schema);
    enum schema_presence presence =
        view_schema_presence(f->job.view, SLICE_LIT(""), n->name.id, schema.identity);
    f->highest_id = n->name.id > f->highest_id ? n->name.id : f->highest_id;
    if (why)
        mirror_problem_set(&problem, "link.conflict", "the source's schema %d cannot be copied: %s",
                           n->name.id, why);
    else if (presence == SCHEMA_COLLIDES)
        schemas_explain_collision(&problem, n->name.id);
    if (why || presence == SCHEMA_COLLIDES) {
        settle_need(f, n, NEED_FAILED, &problem);
        return;
    }
    if (!n->uses) { /* it has become a schema, and the next lookup asks for its subjects */
        n->state = NEED_UNKNOWN;
        return;
    }
    struct source_subject *home = choose_home(f, n);
    if (home && (n->asked_ms < 0 || home->visited_ms < n->asked_ms)) {
        n->asked_ms = n->asked_ms < 0 ? f->job.began_ms : n->asked_ms;
        schemas_make_due(f, home, SCHEMAS_ANY_VERSION);
    } else if (presence == SCHEMA_PRESENT) {
        settle_need(f, n, NEED_PRESENT, NULL);
    } else if (home && home->has_failed) {
        settle_need(f, n, NEED_FAILED, home->problem);
    } else {
        n->is_homeless = true;
    }
}

void schemas_needs_read(struct follow_schemas *f)
{
    for (size_t i = 0; i < f->lookups_n; i++) {
        struct schema_need *n = f->lookup[i];
        const struct registry_reply *r = n->schema;
        struct mirror_problem problem;
        if (r->problem) {
            settle_need(f, n, NEED_FAILED, r->problem);
        } else if (r->is_absent && !r->is_registrys_404 && n->name.id != 0) {
            mirror_problem_set(&problem, "link.registry",
                               "the source's registry responds to /schemas/ids/%d with 404, but "
                               "not as a registry does",
                               n->name.id);
            settle_need(f, n, NEED_FAILED, &problem);
        } else if (r->is_absent) {
            settle_need(f, n, NEED_NO_SCHEMA, NULL);
        } else if (n->name.id == 0) {
            take_id_of_guid(f, n);
        } else {
            take_schema_of_id(f, n);
        }
    }
}

/* ---- Schemas without a subject ---- */

/* Its subject belongs to a contract or another topic here, or it has none. The records need only
 * the ID, which those who may read the topic find in the topic's subject for writers. */
static void store_homeless(struct follow_schemas *f, struct schema_need *n)
{
    struct arena *a = &f->job.task.arena;
    struct source_schema schema;
    struct mirror_problem problem;
    (void)source_schema_read(&n->schema->doc, 0, SLICE_LIT(""), a, &schema);
    enum rules_verdict verdict = schemas_judge_references(f, SLICE_LIT(""), &schema, &problem);
    if (verdict == RULES_FAIL)
        settle_need(f, n, NEED_FAILED, &problem);
    if (verdict != RULES_PASS)
        return;
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    schemas_begin_request(f, slice_str(arena_printf(a, "%s" SUBJECT_WRITERS_SUFFIX, n->subject)),
                          &w);
    json_begin_object(&w);
    json_member_int(&w, "version", 0);
    json_member_int(&w, "id", n->name.id);
    json_member_bool(&w, "adds", true);
    json_name(&w, "schema");
    json_put_raw(&w, n->schema->doc.text);
    json_end_object(&w);
    json_end_array(&w);
    json_end_object(&w);
    n->stored = schemas_send(f, bytes_slice(&text));
    bytes_free(&text);
}

void schemas_needs_store(struct follow_schemas *f)
{
    for (size_t i = 0; i < f->lookups_n; i++)
        if (f->lookup[i]->is_homeless)
            store_homeless(f, f->lookup[i]);
}

void schemas_needs_end(struct follow_schemas *f)
{
    for (size_t i = 0; i < f->lookups_n; i++) {
        struct schema_need *n = f->lookup[i];
        if (n->stored && !schemas_note_stored(f, n->stored))
            settle_need(f, n, NEED_FAILED, n->stored->problem);
        f->has_wanted |= n->is_wanted;
    }
    f->lookups_n = 0;
}
