#include "commands/survey/schemas.h"

#include "apiclient/answer.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/map.h"
#include "base/mem.h"
#include "catalogue/links/source_schema.h"
#include "commands/migrate/registry_source.h"
#include "commands/survey/token.h"

#include <stdio.h>

enum {
    REFERENCES_MAX = 256,
    REFERENCE_DEPTH_MAX = 32,
    CACHE_MAX_BYTES = 16 << 20,
    UNANSWERED_MAX = 2, /* in a row; then the next URL is used */
    /* The registry's error codes. A 404 without one of them may come from any web server. */
    SUBJECT_NOT_FOUND = 40401,
    VERSION_NOT_FOUND = 40402,
    SCHEMA_NOT_FOUND = 40403,
};

struct schemas {
    struct survey_settings *settings;
    struct bytes fields; /* with the current token */
    struct registry_source source[SURVEY_REGISTRY_URLS_MAX];
    size_t sources_n, current;
    int unanswered_n;
    bool has_accepted;     /* the credentials */
    struct map referenced; /* responses by path, in `cache` */
    struct arena cache;
    struct arena arena; /* for the last lookup */
    struct schema_reference ref[REFERENCES_MAX];
    size_t refs_n;
    char failure[768];
};

static enum survey_lookup note_unseen(struct schemas *s, const char *why)
{
    if (s->failure[0] == '\0')
        (void)snprintf(s->failure, sizeof s->failure,
                       "Some schemas could not be read from the registry: %s.", why);
    return SURVEY_SCHEMA_NOT_SEEN;
}

/* Returns false if the registry needs a token, and there is none. */
static bool set_fields(struct schemas *s, struct registry_source *source, struct err *err)
{
    struct slice token;
    if (token_get(&s->settings->registry_token, s->settings, &token, err) != 0)
        return false;
    bytes_clear(&s->fields);
    bytes_add_str(&s->fields, s->settings->registry_fields);
    if (token.n > 0)
        bytes_printf(&s->fields, "Authorization: Bearer %.*s\r\n", SLICE_FMT(token));
    source->fields = bytes_slice(&s->fields);
    return true;
}

static int request_registry(struct schemas *s, const char *path, struct bytes *body,
                            struct err *err)
{
    (void)err_set(err, ERR_UNAVAILABLE, "it does not respond");
    while (s->current < s->sources_n) {
        if (!set_fields(s, &s->source[s->current], err))
            break;
        int status = registry_source_read(&s->source[s->current], path, body, err);
        s->unanswered_n = status != 0 ? 0 : s->unanswered_n + 1;
        s->has_accepted |= status == 200;
        if (status == 401 && !s->has_accepted) /* more attempts could lock the account */
            s->current = s->sources_n;
        if (status != 0)
            return status;
        if (s->unanswered_n == UNANSWERED_MAX) {
            s->current++;
            s->unanswered_n = 0;
        }
    }
    return 0;
}

static enum survey_lookup read_response(struct schemas *s, const char *path, struct json_doc *doc)
{
    struct bytes body = {0};
    struct err err;
    int64_t code = 0;
    int status = request_registry(s, path, &body, &err);
    bool is_object = json_parse(doc, arena_copy(&s->arena, bytes_slice(&body)), NULL, NULL) == 0 &&
                     json_type(doc, 0) == JSON_OBJECT;
    bytes_free(&body);
    if (is_object && status == 200 && json_type(doc, json_get(doc, 0, "schema")) == JSON_STRING)
        return SURVEY_SCHEMA_FOUND;
    if (is_object && status == 404 && json_int64(doc, json_get(doc, 0, "error_code"), &code) &&
        (code == SUBJECT_NOT_FOUND || code == VERSION_NOT_FOUND || code == SCHEMA_NOT_FOUND))
        return SURVEY_SCHEMA_UNKNOWN;
    if (status == 0)
        return note_unseen(s, err.msg);
    const char *advice = status == 401   ? "; check basic.auth.user.info or bearer.auth.*"
                         : status == 403 ? "; the user may not read that"
                         : status == 404 || status < 400 ? " and no schema; check its URL"
                                                         : "";
    return note_unseen(
        s, arena_printf(&s->arena, "it responds to %s with %d%s", path, status, advice));
}

static const char *version_path(struct schemas *s, const char *subject, int64_t version)
{
    struct bytes path = {0};
    bytes_add_str(&path, "/subjects");
    path_add(&path, subject);
    if (version > 0)
        bytes_printf(&path, "/versions/%lld?deleted=true", (long long)version);
    else
        bytes_add_str(&path, "/versions/latest");
    const char *kept = arena_strdup(&s->arena, bytes_slice(&path));
    bytes_free(&path);
    return kept;
}

static bool read_referenced(struct schemas *s, const char *path, struct json_doc *doc)
{
    const char *cached = map_get(&s->referenced, slice_str(path));
    if (cached != NULL)
        return json_parse(doc, slice_str(cached), NULL, NULL) == 0;
    if (read_response(s, path, doc) != SURVEY_SCHEMA_FOUND)
        return false;
    if (s->cache.used_bytes < CACHE_MAX_BYTES)
        (void)map_put(&s->referenced, slice_str(path), arena_strdup(&s->cache, doc->text));
    return true;
}

static bool has_reference(const struct schemas *s, struct slice name)
{
    for (size_t i = 0; i < s->refs_n; i++)
        if (slice_eq(s->ref[i].name, name))
            return true;
    return false;
}

/* A schema's references are in its own context. *context becomes that of the response's subject, if
 * it names one. Returns why the schema cannot be used, or NULL. */
static const char *read_schema(struct schemas *s, const struct json_doc *doc, struct slice *context,
                               struct source_schema *out)
{
    struct slice name, subject = json_get_text(doc, 0, "subject", &s->arena);
    if (slice_starts(subject, SLICE_LIT(":.")))
        source_subject_split(subject, context, &name);
    return source_schema_read(doc, 0, *context, &s->arena, out);
}

/* Adds each referenced schema after those that it refers to. The depth limits the recursion. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static bool add_references(struct schemas *s, const struct source_schema *of, struct slice context,
                           int depth)
{
    bool ok = of->references_n == 0 || depth < REFERENCE_DEPTH_MAX;
    for (size_t i = 0; ok && i < of->references_n; i++) {
        const struct view_reference *r = &of->reference[i];
        if (has_reference(s, r->name))
            continue;
        struct slice subject = source_reference_subject(context, r, &s->arena), its_context, name;
        struct json_doc doc = {0};
        struct source_schema referenced;
        source_subject_split(subject, &its_context, &name);
        ok = read_referenced(s, version_path(s, arena_strdup(&s->arena, subject), r->version),
                             &doc) &&
             read_schema(s, &doc, &its_context, &referenced) == NULL &&
             add_references(s, &referenced, its_context, depth + 1) && s->refs_n < REFERENCES_MAX;
        if (ok)
            s->ref[s->refs_n++] = (struct schema_reference){r->name, referenced.text};
        json_free(&doc);
    }
    return ok;
}

/* Does one list of the schema's rule set have an enabled rule that encrypts fields or values? */
static bool has_encryption(const struct json_doc *doc, const char *list)
{
    JSON_EACH (rule, doc, json_find(doc, json_find(doc, 0, "ruleSet"), list)) {
        uint32_t type = json_find(doc, rule, "type");
        if (json_type(doc, json_find(doc, rule, "disabled")) != JSON_TRUE &&
            (json_string_is(doc, type, SLICE_LIT("ENCRYPT")) ||
             json_string_is(doc, type, SLICE_LIT("ENCRYPT_PAYLOAD"))))
            return true;
    }
    return false;
}

static enum survey_lookup take_schema(struct schemas *s, const struct json_doc *doc,
                                      struct survey_schema *out)
{
    struct source_schema schema;
    struct slice context = SLICE_LIT("");
    const char *why = read_schema(s, doc, &context, &schema);
    int64_t id = 0, version = 0;
    s->refs_n = 0;
    if (why != NULL)
        return note_unseen(s, arena_printf(&s->arena, "a schema is not usable, because %s", why));
    if (!add_references(s, &schema, context, 0))
        return note_unseen(s, "the references of a schema are missing or too many");
    (void)json_int64(doc, json_get(doc, 0, "id"), &id);
    (void)json_int64(doc, json_get(doc, 0, "version"), &version);
    *out = (struct survey_schema){.id = id > 0 && id <= INT32_MAX ? (int32_t)id : 0,
                                  .format = schema.format,
                                  .text = schema.text,
                                  .refs = s->ref,
                                  .refs_n = s->refs_n,
                                  .version = version <= INT32_MAX ? (int32_t)version : 0};
    out->is_encrypted = has_encryption(doc, "domainRules") || has_encryption(doc, "encodingRules");
    return SURVEY_SCHEMA_FOUND;
}

static enum survey_lookup find_at(struct schemas *s, const char *path, struct survey_schema *out)
{
    struct json_doc doc = {0};
    enum survey_lookup result = read_response(s, path, &doc);
    if (result == SURVEY_SCHEMA_FOUND)
        result = take_schema(s, &doc, out);
    json_free(&doc);
    return result;
}

/* It asks with the subject, as deserializers do. Some registries then find only that subject's
 * schemas, but a topic's subjects can have other names. */
static enum survey_lookup find_by_id(void *arg, int32_t id, const char *subject,
                                     struct survey_schema *out)
{
    struct schemas *s = arg;
    struct bytes path = {0};
    bool had_failed = s->failure[0] != '\0';
    arena_reset(&s->arena);
    bytes_printf(&path, "/schemas/ids/%d", id);
    const char *plain_path = arena_strdup(&s->arena, bytes_slice(&path));
    query_add(&path, "subject", subject);
    query_add(&path, "referenceFormat", "qualified"); /* for a response without its subject */
    enum survey_lookup first = find_at(s, bytes_cstr(&path), out);
    bytes_free(&path);
    if (first == SURVEY_SCHEMA_FOUND)
        return first;
    enum survey_lookup second = find_at(s, plain_path, out);
    if (second != SURVEY_SCHEMA_FOUND)
        return first == second ? first : SURVEY_SCHEMA_NOT_SEEN;
    if (!had_failed)
        s->failure[0] = '\0';
    return SURVEY_SCHEMA_FOUND;
}

static enum survey_lookup find_by_guid(void *arg, const char *guid, struct survey_schema *out)
{
    struct schemas *s = arg;
    arena_reset(&s->arena);
    return find_at(s, arena_printf(&s->arena, "/schemas/guids/%s", guid), out);
}

static enum survey_lookup find_latest(void *arg, const char *subject, struct survey_schema *out)
{
    struct schemas *s = arg;
    arena_reset(&s->arena);
    return find_at(s, version_path(s, subject, 0), out);
}

static enum survey_lookup find_by_version(void *arg, const char *subject, int32_t version,
                                          struct survey_schema *out)
{
    struct schemas *s = arg;
    arena_reset(&s->arena);
    return find_at(s, version_path(s, subject, version), out);
}

/* A failure is no gap in the survey, and the draft says that it lacks the level. */
static enum survey_lookup find_level(void *arg, const char *subject, enum schema_level *out)
{
    struct schemas *s = arg;
    struct bytes path = {0}, body = {0};
    struct json_doc doc = {0};
    struct err err;
    arena_reset(&s->arena);
    bytes_add_str(&path, "/config");
    if (subject != NULL)
        path_add(&path, subject);
    int status = request_registry(s, bytes_cstr(&path), &body, &err);
    enum survey_lookup result = status == 404 ? SURVEY_SCHEMA_UNKNOWN : SURVEY_SCHEMA_NOT_SEEN;
    if (status == 200 && json_parse(&doc, bytes_slice(&body), NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT)
        result = schema_level_parse(json_get_text(&doc, 0, "compatibilityLevel", &s->arena), out)
                     ? SURVEY_SCHEMA_FOUND
                     : SURVEY_SCHEMA_UNKNOWN;
    json_free(&doc);
    bytes_free(&path);
    bytes_free(&body);
    return result;
}

int schemas_open(struct survey_settings *settings, struct schemas **out, struct err *err)
{
    *out = NULL;
    if (settings->registry_urls_n == 0)
        return 0;
    struct schemas *s = *out = mem_zalloc(1, sizeof *s);
    s->settings = settings;
    arena_init(&s->arena, 0);
    arena_init(&s->cache, 0);
    for (; s->sources_n < settings->registry_urls_n; s->sources_n++) {
        struct registry_source *source = &s->source[s->sources_n];
        if (registry_source_open(source, settings->registry_url[s->sources_n], err) != 0)
            return err_wrap(err, "the registry");
        https_set_tls(source->server, &settings->registry_tls);
        https_patience(source->server, settings->timeout_ms, settings->timeout_ms);
    }
    return 0;
}

void schemas_close(struct schemas *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->sources_n; i++)
        https_free(s->source[i].server);
    bytes_free(&s->fields);
    map_free(&s->referenced);
    arena_free(&s->cache);
    arena_free(&s->arena);
    mem_free(s);
}

struct survey_registry schemas_registry(struct schemas *s)
{
    if (s == NULL)
        return (struct survey_registry){0};
    return (struct survey_registry){.by_id = find_by_id,
                                    .by_guid = find_by_guid,
                                    .latest = find_latest,
                                    .by_version = find_by_version,
                                    .level = find_level,
                                    .arg = s};
}

const char *schemas_failure(const struct schemas *s)
{
    return s != NULL && s->failure[0] != '\0' ? s->failure : NULL;
}
