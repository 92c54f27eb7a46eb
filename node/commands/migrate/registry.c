/* writ registry import: copies subjects, IDs, settings and modes from another registry through
 * its API. Existing versions are left unchanged, so the import can be repeated. */
#include "base/problem.h"

#include "base/base64.h"
#include "commands/backup/backup.h"
#include "commands/migrate/internal.h"

#include "base/codec.h"
#include "base/map.h"
#include "base/mem.h"
#include "cli/links/link.h"
#include "os/files.h"

#include <stdlib.h>

enum { VERSIONS_MAX = 1000000, VERSIONS_PAGE_LEAST = 20, LINK_SPARE_IDS = 100000 };

/* One version in the source registry. */
struct found {
    size_t subject;
    int id, version;
    bool deleted; /* soft-deleted; stored records still use its ID */
    bool done, written;
    cJSON *schema;
};

struct import {
    struct cli *c;
    const char *url;
    int spare_ids; /* reserved above the highest, for a source that stays in use */
    bool is_dry_run;
    struct registry_source source;
    struct bytes fields;
    cJSON *subjects;
    const char **name; /* of each subject */
    struct found *item;
    size_t n, cap;
    bool *skipped; /* per subject: a contract defines its schemas */
    unsigned made, contracts;
};

/* ---- the source registry ---- */

static const char *subject_name(const struct import *m, size_t i)
{
    return m->name[i];
}

/* Returns ":.dev:" for ":.dev:orders-value", and an empty slice for the default context. */
static struct slice context_of(const char *subject)
{
    const char *end = strncmp(subject, ":.", 2) == 0 ? strchr(subject + 2, ':') : NULL;
    return slice_of(subject, end ? (size_t)(end + 1 - subject) : 0);
}

static int number_of(const cJSON *object, const char *member)
{
    const cJSON *v = cJSON_GetObjectItemCaseSensitive(object, member);
    return cJSON_IsNumber(v) ? v->valueint : 0;
}

static void keep(struct import *m, size_t subject, cJSON *schema, bool deleted)
{
    MEM_ROOM(m->item, m->n, m->cap, 256);
    m->item[m->n++] = (struct found){.subject = subject,
                                     .id = number_of(schema, "id"),
                                     .version = number_of(schema, "version"),
                                     .deleted = deleted,
                                     .schema = schema};
}

static bool has_number(const cJSON *list, int number)
{
    const cJSON *v;
    cJSON_ArrayForEach(v, list)
    {
        if (v->valueint == number)
            return true;
    }
    return false;
}

static int read_subject(struct import *m, size_t i)
{
    struct bytes path = {0};
    int status = 0;
    bytes_add_str(&path, "/subjects");
    path_add(&path, subject_name(m, i));
    bytes_add_str(&path, "/versions");
    size_t base_n = path.n;
    cJSON *living = source_list(&m->source, bytes_cstr(&path), VERSIONS_PAGE_LEAST, &status);
    bytes_add_str(&path, "?deleted=true");
    cJSON *all =
        status ? source_list(&m->source, bytes_cstr(&path), VERSIONS_PAGE_LEAST, &status) : NULL;
    const cJSON *v, *list = all ? all : living;
    int rc = 0;
    if (m->n + (size_t)cJSON_GetArraySize(list) > VERSIONS_MAX) {
        rc = cli_fail(
            CLI_REFUSED,
            "%s has more than %d versions, which is the limit of an import; nothing was imported",
            https_host(m->source.server), VERSIONS_MAX);
        list = NULL;
    }
    cJSON_ArrayForEach(v, list)
    {
        bool deleted = !has_number(living, v->valueint);
        path.n = base_n;
        bytes_printf(&path, "/%d%s", v->valueint, deleted ? "?deleted=true" : "");
        cJSON *schema = status ? source_get(&m->source, bytes_cstr(&path), &status) : NULL;
        if (schema == NULL && status == 0)
            break;
        if (schema != NULL)
            keep(m, i, schema, deleted);
        else
            (void)fprintf(stderr, "left out: %s: version %d is listed, but does not exist\n",
                          subject_name(m, i), v->valueint);
    }
    cJSON_Delete(living);
    cJSON_Delete(all);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : rc;
}

/* Referenced schemas are older, so they usually have smaller IDs. */
static int by_id(const void *a, const void *b)
{
    const struct found *l = a, *r = b;
    if (l->id != r->id)
        return l->id < r->id ? -1 : 1;
    return l->version < r->version ? -1 : l->version > r->version;
}

static int read_all(struct import *m)
{
    int status = 0, rc = 0;
    struct progress progress;
    m->subjects = source_list(&m->source, "/subjects?deleted=true", 1, &status);
    if (!cJSON_IsArray(m->subjects))
        return status ? cli_fail(CLI_UNREACHABLE, "%s is no schema registry",
                                 https_host(m->source.server))
                      : CLI_UNREACHABLE;
    size_t n = (size_t)cJSON_GetArraySize(m->subjects);
    m->skipped = mem_zalloc(n + 1, sizeof *m->skipped);
    m->name = mem_zalloc(n + 1, sizeof *m->name);
    const cJSON *subject = m->subjects->child;
    for (size_t i = 0; i < n; i++, subject = subject->next)
        m->name[i] = cJSON_IsString(subject) ? subject->valuestring : "";
    progress_start(&progress, "Reading subjects");
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = read_subject(m, i);
        progress_step(&progress, i + 1, n);
    }
    progress_end(&progress);
    if (m->n)
        qsort(m->item, m->n, sizeof *m->item, by_id);
    return rc;
}

/* ---- the target registry ---- */

/* Sends a request to the target. Returns the HTTP status, or 0 after reporting a failure. */
static int tell(struct import *m, const char *method, const char *root, const char *subject,
                const char *more, cJSON *body, struct answer *a)
{
    struct bytes path = {0}, text = {0};
    char *json = body ? cJSON_PrintUnformatted(body) : NULL;
    bytes_add_str(&path, root);
    if (subject[0])
        path_add(&path, subject);
    bytes_add_str(&path, more);
    if (json)
        bytes_add_str(&text, json);
    cJSON_free(json);
    int rc = answer_any(m->c, method, bytes_cstr(&path), json ? &text : NULL, a);
    bytes_free(&path);
    bytes_free(&text);
    return rc == 0 ? a->status : 0;
}

/* Returns 0 for a 2xx status. Otherwise returns an exit code; the failure has been reported. */
static int must(int status, const struct answer *a, const char *what, const char *name)
{
    if (status >= 200 && status <= 299)
        return 0;
    if (status == 0)
        return CLI_UNREACHABLE;
    return cli_fail(CLI_REFUSED, "%s of %s: %s", what, name, answer_text(a->json, "message"));
}

/* The highest ID that the source has assigned in a context. `last` is the context's version with
 * the highest ID, but permanently deleted schemas may have had higher ones. */
static int highest_id(struct import *m, const struct found *last)
{
    struct bytes path = {0};
    bytes_printf(&path, "/schemas/ids/%d?fetchMaxId=true", last->id);
    query_add(&path, "subject", subject_name(m, last->subject));
    cJSON *schema = source_get(&m->source, bytes_cstr(&path), NULL);
    int id = number_of(schema, "maxId");
    cJSON_Delete(schema);
    bytes_free(&path);
    return id > last->id && id < INT32_MAX ? id : last->id;
}

/* A rejection only causes a warning. */
static int reserve_context(struct import *m, struct slice context, int id)
{
    struct answer a = {0};
    char *name = mem_strndup((const char *)context.p, context.n);
    cJSON *body = cJSON_CreateObject();
    if (id < INT32_MAX - 2 * m->spare_ids)
        id += m->spare_ids;
    cJSON_AddNumberToObject(body, "maxId", id);
    int status =
        tell(m, "PUT", context.n ? "/contexts" : "", name, "/schemas/reserved-ids", body, &a);
    if (status != 0 && status != 200)
        (void)fprintf(stderr,
                      "warning: the ids up to %d%s%s are not reserved, so a new schema may get one "
                      "that is not imported: %s\n",
                      id, context.n ? " of " : "", name, answer_text(a.json, "message"));
    cJSON_Delete(body);
    mem_free(name);
    answer_free(&a);
    return status ? 0 : CLI_UNREACHABLE;
}

/* Stored records refer to these IDs even if their versions cannot be imported. */
static int reserve_ids(struct import *m)
{
    struct map seen = {0};
    int rc = 0;
    for (size_t i = m->n; i-- > 0 && rc == 0;) {
        struct slice context = context_of(subject_name(m, m->item[i].subject));
        if (m->item[i].id > 0 && map_put(&seen, context, m) == NULL)
            rc = reserve_context(m, context, highest_id(m, &m->item[i]));
    }
    if (rc == 0 && m->spare_ids > 0 && map_get(&seen, SLICE_LIT("")) == NULL)
        rc = reserve_context(m, SLICE_LIT(""), 0);
    map_free(&seen);
    return rc;
}

static int set_mode(struct import *m, size_t subject, const char *mode)
{
    struct answer a = {0};
    cJSON *body = mode ? cJSON_CreateObject() : NULL;
    if (body)
        cJSON_AddStringToObject(body, "mode", mode);
    int status = tell(m, mode ? "PUT" : "DELETE", "/mode", subject_name(m, subject),
                      mode ? "?force=true" : "", body, &a);
    cJSON_Delete(body);
    int rc = must(status, &a, "the mode", subject_name(m, subject));
    answer_free(&a);
    return rc;
}

/* Puts the subjects into mode IMPORT. Skips those whose schemas are defined by a contract. */
static int open_subjects(struct import *m)
{
    int n = cJSON_GetArraySize(m->subjects), rc = 0;
    for (size_t i = 0; i < (size_t)n && rc == 0; i++) {
        struct answer a = {0};
        cJSON *body = cJSON_CreateObject();
        cJSON_AddStringToObject(body, "mode", "IMPORT");
        int status = tell(m, "PUT", "/mode", subject_name(m, i), "?force=true", body, &a);
        const char *why = answer_text(a.json, "message");
        m->skipped[i] = status == 422 && (phrase_in(PHRASE_SUBJECT_HAS_CONTRACT, why) ||
                                          phrase_in(PHRASE_TOPIC_IS_KEPT, why));
        if (m->skipped[i]) {
            m->contracts++;
            (void)fprintf(stderr, "left out: %s: its topic has a contract\n", subject_name(m, i));
        } else {
            rc = must(status, &a, "the mode", subject_name(m, i));
        }
        cJSON_Delete(body);
        answer_free(&a);
    }
    return rc;
}

/* Sends a request for this version to the target. */
static int tell_version(struct import *m, const char *method, const struct found *f,
                        const char *query, struct answer *a)
{
    char more[48];
    (void)snprintf(more, sizeof more, "/versions/%d%s", f->version, query);
    return tell(m, method, "/subjects", subject_name(m, f->subject), more, NULL, a);
}

/* Includes soft-deleted versions, which cannot be registered again. */
static bool is_here(struct import *m, const struct found *f)
{
    struct answer a = {0};
    bool here =
        tell_version(m, "GET", f, "?deleted=true", &a) == 200 && number_of(a.json, "id") == f->id;
    answer_free(&a);
    return here;
}

/* Whether a schema of the source refers to a version of this subject. */
static bool is_referenced(const struct import *m, const char *subject)
{
    const char *plain = subject + context_of(subject).n;
    for (size_t i = 0; i < m->n; i++) {
        const cJSON *r;
        cJSON_ArrayForEach(r, cJSON_GetObjectItemCaseSensitive(m->item[i].schema, "references"))
        {
            const char *name = answer_text(r, "subject");
            if (strcmp(name + context_of(name).n, plain) == 0)
                return true;
        }
    }
    return false;
}

/* Whether any version of the subject has this ID in the target. */
static bool has_id_here(struct import *m, const struct found *f)
{
    struct bytes path = {0};
    struct answer a = {0};
    const char *name = subject_name(m, f->subject);
    const cJSON *v;
    bool has = false;
    bytes_printf(&path, "/schemas/ids/%d/versions?deleted=true", f->id);
    query_add(&path, "subject", name);
    if (tell(m, "GET", bytes_cstr(&path), "", "", NULL, &a) == 200)
        cJSON_ArrayForEach(v, a.json) has |= strcmp(answer_text(v, "subject"), name) == 0;
    answer_free(&a);
    bytes_free(&path);
    return has;
}

/* Both registries of a link accept new schemas, so both may have used a version number. Copied
 * records need only the ID, and the schema becomes the subject's next version. If the subject
 * already has it under another ID, that version is soft-deleted so that the latest stays. */
static int write_renumbered(struct import *m, struct found *f)
{
    if (has_id_here(m, f))
        return 0;
    struct answer a = {0};
    const char *name = subject_name(m, f->subject);
    cJSON_DeleteItemFromObjectCaseSensitive(f->schema, "version");
    bool is_known = tell(m, "POST", "/subjects", name, "", f->schema, &a) == 200;
    int known = number_of(a.json, "version");
    answer_free(&a);
    int rc =
        must(tell(m, "POST", "/subjects", name, "/versions", f->schema, &a), &a, "a version", name);
    if (rc == 0 && is_known)
        (void)fprintf(stderr,
                      "warning: %s: the source's version %d is version %d here, with another id; "
                      "the id %d is kept as a soft-deleted version\n",
                      name, f->version, known, f->id);
    else if (rc == 0)
        (void)fprintf(stderr,
                      "warning: %s: version %d is another schema here, so the source's, with the "
                      "id %d, becomes version %d\n",
                      name, f->version, f->id, number_of(a.json, "version"));
    if (rc == 0) {
        f->version = number_of(a.json, "version");
        f->deleted |= is_known;
        f->written = true;
    }
    answer_free(&a);
    return rc;
}

/* Leaves f->done false if the version refers to one that is not imported yet, unless `last` is
 * set. */
static int write_version(struct import *m, struct found *f, bool last)
{
    struct answer a = {0};
    const char *name = subject_name(m, f->subject);
    if (f->deleted && is_here(m, f)) { /* keep its state in the target */
        if (tell_version(m, "GET", f, "", &a) == 200)
            (void)fprintf(stderr,
                          "warning: %s: version %d is deleted at the source, but not here\n", name,
                          f->version);
        answer_free(&a);
        f->done = true;
        m->made++;
        return 0;
    }
    int status = tell(m, "POST", "/subjects", name, "/versions", f->schema, &a), rc = 0;
    const char *why = answer_text(a.json, "message");
    f->done = last || status != 422 || !phrase_in(PHRASE_REFERENCE_UNKNOWN, why);
    f->written = status == 200;
    if (f->done && !f->written && !(status && is_here(m, f))) {
        bool renumbers =
            m->spare_ids > 0 && phrase_in(PHRASE_VERSION_TAKEN, why) && !is_referenced(m, name);
        rc = renumbers ? write_renumbered(m, f) : must(status, &a, "a version", name);
    }
    m->made += f->done && rc == 0;
    answer_free(&a);
    return rc;
}

/* A rejected version does not stop the import of the others. */
static int write_versions(struct import *m)
{
    struct progress progress;
    int rc = 0;
    progress_start(&progress, "Writing versions");
    for (size_t waiting = m->n, before = m->n + 1; waiting > 0 && rc != CLI_UNREACHABLE;) {
        bool last = waiting == before; /* the previous round made no progress */
        before = waiting;
        waiting = 0;
        for (size_t i = 0; i < m->n && rc != CLI_UNREACHABLE; i++) {
            if (m->item[i].done || m->skipped[m->item[i].subject])
                continue;
            int its = write_version(m, &m->item[i], last);
            rc = its ? its : rc;
            waiting += !m->item[i].done;
            progress_step(&progress, m->made, m->n);
        }
    }
    progress_end(&progress);
    return rc;
}

/* In reverse order, so that a version is deleted before those that it refers to. */
static int delete_versions(struct import *m)
{
    int rc = 0;
    for (size_t i = m->n; i-- > 0 && rc != CLI_UNREACHABLE;) {
        const struct found *f = &m->item[i];
        struct answer a = {0};
        if (!f->deleted || !f->written)
            continue;
        int its = must(tell_version(m, "DELETE", f, "", &a), &a, "a deleted version",
                       subject_name(m, f->subject));
        rc = its ? its : rc;
        answer_free(&a);
    }
    return rc;
}

/* Warns of settings that have no effect. sent: the source's settings; kept: those that the
 * target has stored. */
static void tell_settings(const char *name, const cJSON *sent, const cJSON *kept)
{
    static const char *const unused[] = {
        "validateFields",   "validateRules",  "compatibilityPolicy", "defaultMetadata",
        "overrideMetadata", "defaultRuleSet", "overrideRuleSet"};
    for (const cJSON *v = sent->child; v != NULL; v = v->next) {
        if (cJSON_IsNull(v) || cJSON_IsFalse(v))
            continue;
        if (!cJSON_GetObjectItemCaseSensitive(kept, v->string))
            (void)fprintf(stderr, "left out: %s: the setting %s is not known\n", name, v->string);
        for (size_t i = 0; i < sizeof unused / sizeof *unused; i++)
            if (strcmp(v->string, unused[i]) == 0)
                (void)fprintf(stderr,
                              "warning: %s: %s is imported, but is not applied to new versions\n",
                              name, v->string);
    }
}

static void tell_rules(const struct import *m)
{
    const char *first = NULL;
    size_t n = 0;
    for (size_t i = 0; i < m->n; i++) {
        const cJSON *rules = cJSON_GetObjectItemCaseSensitive(m->item[i].schema, "ruleSet");
        if (m->skipped[m->item[i].subject] || !cJSON_IsObject(rules) || !rules->child)
            continue;
        if (n++ == 0)
            first = subject_name(m, m->item[i].subject);
    }
    if (n > 0)
        (void)fprintf(stderr,
                      "warning: versions with a rule set: %zu, the first in %s. Writ stores their "
                      "rules and metadata for clients, "
                      "but does not enforce them: a record that violates a rule, or that a rule "
                      "should have encrypted, is accepted\n",
                      n, first);
}

/* Warns if the target has another compatibility level. It may come from an earlier import or have
 * been set here. level: the one that will be written, or "" if the source sets none. */
static void tell_level(struct import *m, const char *name, const char *level)
{
    struct answer a = {0};
    bool has = tell(m, "GET", "/config", name, "", NULL, &a) == 200;
    const char *here = has ? answer_text(a.json, "compatibilityLevel") : "";
    bool is_default = !name[0] && strcmp(here, "BACKWARD") == 0;
    if (here[0] && !is_default && strcmp(here, level) != 0)
        (void)fprintf(stderr, "warning: %s: the compatibility %s %s%s\n",
                      name[0] ? name : "all subjects", here,
                      level[0] ? "is replaced by the source's "
                               : "stays here, but is not set at the source",
                      level);
    answer_free(&a);
}

/* Copies the explicit settings, if any, of a subject, a context (":.dev:") or the registry (""). */
static int copy_config(struct import *m, const char *name)
{
    struct bytes path = {0};
    struct answer a = {0};
    int status = 0, rc = 0;
    bytes_add_str(&path, "/config");
    if (name[0])
        path_add(&path, name);
    cJSON *config = source_get(&m->source, bytes_cstr(&path), &status);
    cJSON *level = cJSON_DetachItemFromObjectCaseSensitive(config, "compatibilityLevel");
    /* Every registry has a global level. If it is just the default, keep the target's. */
    if (cJSON_IsString(level) && (name[0] || strcmp(level->valuestring, "BACKWARD") != 0))
        cJSON_AddStringToObject(config, "compatibility", level->valuestring);
    if (status != 0)
        tell_level(m, name, answer_text(config, "compatibility"));
    if (cJSON_IsObject(config) && config->child != NULL) {
        const char *whose = name[0] ? name : "all subjects";
        rc = must(tell(m, "PUT", "/config", name, "", config, &a), &a, "the settings", whose);
        if (rc == 0)
            tell_settings(whose, config, a.json);
        answer_free(&a);
    }
    cJSON_Delete(level);
    cJSON_Delete(config);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : rc;
}

/* An alias has no versions, so it is not listed among the subjects. Confluent's registry lists
 * it with the schemas of the subject that it points to. */
static int copy_aliases(struct import *m)
{
    cJSON *schemas = source_list(&m->source, "/schemas?aliases=true&latestOnly=true", 1, NULL);
    const cJSON *schema, *alias;
    int rc = 0;
    cJSON_ArrayForEach(schema, schemas)
    {
        cJSON_ArrayForEach(alias, cJSON_GetObjectItemCaseSensitive(schema, "aliases"))
        {
            int its = cJSON_IsString(alias) && alias->valuestring[0] && rc != CLI_UNREACHABLE
                          ? copy_config(m, alias->valuestring)
                          : 0;
            rc = its ? its : rc;
        }
    }
    cJSON_Delete(schemas);
    return rc;
}

/* Changes the subject's mode from IMPORT to its mode in the source. */
static int copy_mode(struct import *m, size_t i)
{
    struct bytes path = {0};
    int status = 0;
    bytes_add_str(&path, "/mode");
    path_add(&path, subject_name(m, i));
    cJSON *mode = source_get(&m->source, bytes_cstr(&path), &status);
    const char *word = answer_text(mode, "mode");
    bool own = word[0] != '\0' && strcmp(word, "READWRITE") != 0 && strcmp(word, "FORWARD") != 0;
    int rc = set_mode(m, i, own ? word : NULL);
    cJSON_Delete(mode);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : rc;
}

/* Copies the global settings and those of each context. Contexts are taken from the subject
 * names, because not every registry lists them. */
static int copy_common_config(struct import *m)
{
    struct map seen = {0};
    int rc = copy_config(m, "");
    for (size_t i = 0; m->name[i] != NULL && rc == 0; i++) {
        struct slice context = context_of(m->name[i]);
        if (context.n == 0 || map_put(&seen, context, m) != NULL)
            continue;
        char *name = mem_strndup((const char *)context.p, context.n);
        rc = copy_config(m, name);
        mem_free(name);
    }
    map_free(&seen);
    return rc;
}

static int copy_settings(struct import *m)
{
    struct progress progress;
    size_t n = (size_t)cJSON_GetArraySize(m->subjects);
    int rc = copy_common_config(m);
    progress_start(&progress, "Copying settings and modes");
    for (size_t i = 0; i < n; i++) {
        int level = m->skipped[i] ? 0 : copy_config(m, subject_name(m, i));
        int mode = m->skipped[i] ? 0 : copy_mode(m, i);
        rc = rc ? rc : level ? level : mode;
        progress_step(&progress, i + 1, n);
    }
    progress_end(&progress);
    return rc ? rc : copy_aliases(m);
}

/* ---- the command ---- */

static int add_credentials(struct import *m)
{
    const char *file = cli_value(m->c, "credentials-file");
    struct bytes text = {0};
    struct err err = {0};
    bytes_add_str(&m->fields, "Accept: application/json\r\n");
    if (file == NULL)
        return 0;
    if (file_read_text(file, CLI_KEY_FILE_MAX_BYTES, &text, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    while (text.n > 0 && (text.p[text.n - 1] == '\n' || text.p[text.n - 1] == '\r'))
        text.n--;
    bytes_add_str(&m->fields, "Authorization: Basic ");
    base64_add_secret(&m->fields, bytes_slice(&text));
    bytes_add_str(&m->fields, "\r\n");
    bytes_free(&text);
    return 0;
}

static int open_source(struct import *m)
{
    struct err err = {0};
    if (registry_source_open(&m->source, m->url, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    int rc = add_credentials(m);
    m->source.fields = bytes_slice(&m->fields);
    m->source.has_credentials = cli_value(m->c, "credentials-file") != NULL;
    return rc;
}

static int run_import(struct import m)
{
    int rc = open_source(&m);
    if (rc == 0)
        rc = read_all(&m);
    if (rc == 0 && !m.is_dry_run)
        rc = reserve_ids(&m);
    if (rc == 0 && !m.is_dry_run) {
        rc = open_subjects(&m);
        rc = rc ? rc : write_versions(&m);
        int deleted = delete_versions(&m);
        int settings = copy_settings(&m); /* also ends mode IMPORT */
        rc = rc ? rc : deleted ? deleted : settings;
        tell_rules(&m);
    }
    bool prints = rc == 0 && m.c->format == CLI_TABLE;
    if (prints && m.is_dry_run)
        (void)printf("%zu versions of %d subjects would be imported with their ids.\n", m.n,
                     cJSON_GetArraySize(m.subjects));
    else if (prints)
        (void)printf("%u versions of %d subjects are here with their ids%s.\n", m.made,
                     cJSON_GetArraySize(m.subjects) - (int)m.contracts,
                     m.contracts ? "; the others have contracts" : "");
    for (size_t i = 0; i < m.n; i++)
        cJSON_Delete(m.item[i].schema);
    cJSON_Delete(m.subjects);
    mem_free(m.name);
    mem_free(m.item);
    mem_free(m.skipped);
    bytes_free(&m.fields);
    https_free(m.source.server);
    return rc;
}

int registry_import_run(struct cli *c)
{
    return run_import((struct import){.c = c, .url = c->argument[0]});
}

int link_import_schemas(struct cli *c, const char *registry_url)
{
    return run_import((struct import){.c = c,
                                      .url = registry_url,
                                      .spare_ids = LINK_SPARE_IDS,
                                      .is_dry_run = cli_flag(c, "dry-run")});
}

int link_promote_run(struct cli *c)
{
    return cli_link_promote(c, link_import_schemas);
}
