/* writ registry import: subjects, ids, levels and modes from another registry, by its own API. What
 * is there already is left as it is, so it can be repeated. */
#include "backup/backup.h"
#include "web/https.h"

#include "base/codec.h"
#include "base/mem.h"
#include "cli/text.h"

#include <stdlib.h>

enum { ANSWER_MOST = 64 << 20, VERSIONS_MAX = 1000000 };

/* One version, as the other registry has it. */
struct found {
    size_t subject;
    int id, version;
    bool deleted; /* softly: stored records still name its id */
    bool done, written;
    cJSON *schema;
};

struct import {
    struct cli *c;
    struct https *from;
    char base[512]; /* of its paths */
    struct bytes fields;
    cJSON *subjects;
    struct found *item;
    size_t n, cap;
    bool *skipped; /* for each subject: a contract's, which says itself what it has */
    unsigned made, contracts;
};

/* ---- the other registry ---- */

/* NULL: nothing of this name (*status says so), or a failure that was told (*status 0). */
static cJSON *ask(struct import *m, const char *path, int *status)
{
    struct bytes whole = {0}, answer = {0};
    struct err err = {0};
    bytes_printf(&whole, "%s%s", m->base, path);
    int rc = https_call(m->from, "GET", bytes_cstr(&whole), bytes_slice(&m->fields), SLICE_NULL,
                        ANSWER_MOST, status, &answer, &err);
    cJSON *json =
        rc == 0 && *status == 200 ? cJSON_ParseWithLength((const char *)answer.p, answer.n) : NULL;
    if (rc != 0 || (*status != 404 && json == NULL)) {
        if (rc != 0)
            (void)cli_fail(CLI_UNREACHABLE, "%s", err.msg);
        else
            (void)cli_fail(CLI_UNREACHABLE, "%s answers %s with %d and no JSON of a registry",
                           https_host(m->from), bytes_cstr(&whole), *status);
        *status = 0;
    }
    bytes_free(&whole);
    bytes_free(&answer);
    return json;
}

static const char *subject_name(const struct import *m, size_t i)
{
    const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(m->subjects, (int)i));
    return name ? name : "";
}

static int number_of(const cJSON *object, const char *member)
{
    const cJSON *v = cJSON_GetObjectItemCaseSensitive(object, member);
    return cJSON_IsNumber(v) ? v->valueint : 0;
}

static bool keep(struct import *m, size_t subject, cJSON *schema, bool deleted)
{
    if (m->n == VERSIONS_MAX)
        return false;
    if (m->n == m->cap) {
        m->cap = m->cap ? m->cap * 2 : 256;
        m->item = mem_realloc(m->item, m->cap * sizeof *m->item);
    }
    m->item[m->n++] = (struct found){.subject = subject,
                                     .id = number_of(schema, "id"),
                                     .version = number_of(schema, "version"),
                                     .deleted = deleted,
                                     .schema = schema};
    return true;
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
    cJSON *living = ask(m, bytes_cstr(&path), &status);
    bytes_add_str(&path, "?deleted=true");
    cJSON *all = status ? ask(m, bytes_cstr(&path), &status) : NULL;
    const cJSON *v, *list = all ? all : living;
    cJSON_ArrayForEach(v, list)
    {
        bool deleted = !has_number(living, v->valueint);
        path.n = base_n;
        bytes_printf(&path, "/%d%s", v->valueint, deleted ? "?deleted=true" : "");
        cJSON *schema = status ? ask(m, bytes_cstr(&path), &status) : NULL;
        if (schema == NULL && status == 0)
            break;
        if (schema != NULL && !keep(m, i, schema, deleted))
            break;
    }
    cJSON_Delete(living);
    cJSON_Delete(all);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : 0;
}

/* References lead to schemas that were there before, mostly with smaller ids. */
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
    m->subjects = ask(m, "/subjects?deleted=true", &status);
    if (!cJSON_IsArray(m->subjects))
        return status ? cli_fail(CLI_UNREACHABLE, "%s is no schema registry", https_host(m->from))
                      : CLI_UNREACHABLE;
    size_t n = (size_t)cJSON_GetArraySize(m->subjects);
    m->skipped = mem_zalloc(n + 1, sizeof *m->skipped);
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

/* ---- this one ---- */

/* Its status, or 0 after a failure that was told. */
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

/* 0, or CLI_REFUSED after it was said why. */
static int must(int status, const struct answer *a, const char *what, const char *name)
{
    if (status >= 200 && status <= 299)
        return 0;
    if (status == 0)
        return CLI_UNREACHABLE;
    return cli_fail(CLI_REFUSED, "%s of %s: %s", what, name, answer_text(a->json, "message"));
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

/* Subjects of contracts are left out: a contract says itself what it has. */
static int open_subjects(struct import *m)
{
    int n = cJSON_GetArraySize(m->subjects), rc = 0;
    for (size_t i = 0; i < (size_t)n && rc == 0; i++) {
        struct answer a = {0};
        cJSON *body = cJSON_CreateObject();
        cJSON_AddStringToObject(body, "mode", "IMPORT");
        int status = tell(m, "PUT", "/mode", subject_name(m, i), "?force=true", body, &a);
        const char *why = answer_text(a.json, "message");
        m->skipped[i] = status == 422 && (strstr(why, "has a contract") != NULL ||
                                          strstr(why, "was deleted and is kept") != NULL);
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

/* A call about this version here. */
static int tell_version(struct import *m, const char *method, const struct found *f,
                        const char *query, struct answer *a)
{
    char more[48];
    (void)snprintf(more, sizeof more, "/versions/%d%s", f->version, query);
    return tell(m, method, "/subjects", subject_name(m, f->subject), more, NULL, a);
}

/* One that is deleted here cannot be registered again. */
static bool is_here(struct import *m, const struct found *f)
{
    struct answer a = {0};
    bool here =
        tell_version(m, "GET", f, "?deleted=true", &a) == 200 && number_of(a.json, "id") == f->id;
    answer_free(&a);
    return here;
}

/* It is not done when it refers to one that comes later, and `last` is not set. */
static int write_version(struct import *m, struct found *f, bool last)
{
    struct answer a = {0};
    const char *name = subject_name(m, f->subject);
    if (f->deleted && is_here(m, f)) { /* as it is here, it stays */
        f->done = true;
        m->made++;
        return 0;
    }
    int status = tell(m, "POST", "/subjects", name, "/versions", f->schema, &a), rc = 0;
    const char *why = answer_text(a.json, "message");
    f->done = last || status != 422 || strstr(why, "no schema reference found") == NULL;
    f->written = status == 200;
    if (f->done && !f->written && !(status && is_here(m, f)))
        rc = must(status, &a, "a version", name);
    m->made += f->done && rc == 0;
    answer_free(&a);
    return rc;
}

/* One that is refused does not keep the others away. */
static int write_versions(struct import *m)
{
    struct progress progress;
    int rc = 0;
    progress_start(&progress, "Writing versions");
    for (size_t waiting = m->n, before = m->n + 1; waiting > 0 && rc != CLI_UNREACHABLE;) {
        bool last = waiting == before; /* the round before has brought nothing */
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

/* Those that refer to others go first. */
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

/* The own level of a subject, a context (":.dev:") or all (""), where it has one. */
static int copy_level(struct import *m, const char *name)
{
    struct bytes path = {0};
    struct answer a = {0};
    int status = 0, rc = 0;
    bytes_add_str(&path, "/config");
    if (name[0])
        path_add(&path, name);
    cJSON *config = ask(m, bytes_cstr(&path), &status);
    const char *level = answer_text(config, "compatibilityLevel");
    /* Every registry has a level for all; its default says nothing against one that is set here. */
    bool is_default = !name[0] && strcmp(level, "BACKWARD") == 0;
    if (config != NULL && level[0] != '\0' && !is_default) {
        cJSON *body = cJSON_CreateObject();
        cJSON_AddStringToObject(body, "compatibility", level);
        rc = must(tell(m, "PUT", "/config", name, "", body, &a), &a, "the level",
                  name[0] ? name : "all subjects");
        cJSON_Delete(body);
        answer_free(&a);
    }
    cJSON_Delete(config);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : rc;
}

/* From IMPORT to what the subject had there. */
static int copy_mode(struct import *m, size_t i)
{
    struct bytes path = {0};
    int status = 0;
    bytes_add_str(&path, "/mode");
    path_add(&path, subject_name(m, i));
    cJSON *mode = ask(m, bytes_cstr(&path), &status);
    const char *word = answer_text(mode, "mode");
    bool own = word[0] != '\0' && strcmp(word, "READWRITE") != 0 && strcmp(word, "FORWARD") != 0;
    int rc = set_mode(m, i, own ? word : NULL);
    cJSON_Delete(mode);
    bytes_free(&path);
    return status == 0 ? CLI_UNREACHABLE : rc;
}

/* Of all subjects, and of each context that a subject names: not every registry lists those. */
static int copy_common_levels(struct import *m)
{
    struct bytes context = {0};
    const cJSON *subject;
    int rc = copy_level(m, "");
    cJSON_ArrayForEach(subject, m->subjects)
    {
        const char *name = cJSON_GetStringValue(subject);
        const char *end = name && !strncmp(name, ":.", 2) ? strchr(name + 2, ':') : NULL;
        struct slice its = end ? slice_of(name, (size_t)(end + 1 - name)) : SLICE_NULL;
        if (rc || !end || slice_eq(its, bytes_slice(&context)))
            continue;
        bytes_clear(&context);
        bytes_add_slice(&context, its);
        rc = copy_level(m, bytes_cstr(&context));
    }
    bytes_free(&context);
    return rc;
}

static int copy_settings(struct import *m)
{
    struct progress progress;
    size_t n = (size_t)cJSON_GetArraySize(m->subjects);
    int rc = copy_common_levels(m);
    progress_start(&progress, "Copying levels and modes");
    for (size_t i = 0; i < n; i++) {
        int level = m->skipped[i] ? 0 : copy_level(m, subject_name(m, i));
        int mode = m->skipped[i] ? 0 : copy_mode(m, i);
        rc = rc ? rc : level ? level : mode;
        progress_step(&progress, i + 1, n);
    }
    progress_end(&progress);
    return rc;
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
    if (text_read_secret(file, CLI_KEY_FILE_MAX_BYTES, &text, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    while (text.n > 0 && (text.p[text.n - 1] == '\n' || text.p[text.n - 1] == '\r'))
        text.n--;
    bytes_add_str(&m->fields, "Authorization: Basic ");
    base64_add(&m->fields, bytes_slice(&text));
    bytes_add_str(&m->fields, "\r\n");
    bytes_free(&text);
    return 0;
}

/* "http://host:8080/apis/ccompat/v7" is a server and where its paths begin. */
static int open_source(struct import *m)
{
    const char *url = m->c->argument[0], *host = strstr(url, "://");
    struct err err = {0};
    char server[512];
    host = host ? host + 3 : url;
    size_t n = (size_t)(host - url) + strcspn(host, "/");
    (void)snprintf(server, sizeof server, "%.*s", (int)n, url);
    (void)snprintf(m->base, sizeof m->base, "%s", url + n);
    size_t base_n = strlen(m->base);
    while (base_n > 0 && m->base[base_n - 1] == '/')
        m->base[--base_n] = '\0';
    if (https_new(server, NULL, &m->from, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    return add_credentials(m);
}

int registry_import_run(struct cli *c)
{
    struct import m = {.c = c};
    int rc = open_source(&m);
    if (rc == 0)
        rc = read_all(&m);
    if (rc == 0) {
        rc = open_subjects(&m);
        rc = rc ? rc : write_versions(&m);
        int deleted = delete_versions(&m);
        int settings = copy_settings(&m); /* no subject stays in mode IMPORT */
        rc = rc ? rc : deleted ? deleted : settings;
    }
    if (rc == 0)
        (void)printf("%u versions of %d subjects are here with their ids%s.\n", m.made,
                     cJSON_GetArraySize(m.subjects) - (int)m.contracts,
                     m.contracts ? "; the others have contracts" : "");
    for (size_t i = 0; i < m.n; i++)
        cJSON_Delete(m.item[i].schema);
    cJSON_Delete(m.subjects);
    mem_free(m.item);
    mem_free(m.skipped);
    bytes_free(&m.fields);
    https_free(m.from);
    return rc;
}
