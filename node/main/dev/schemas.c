#include "main/dev/schemas.h"

#include "base/json_read.h"
#include "base/map.h"
#include "base/problem.h"
#include "os/files.h"
#include "survey/survey.h"

#include <unistd.h>

enum { SCHEMAS_FILE_MAX_BYTES = 256 << 20 };

/* Sets the mode of the whole registry. */
static bool set_mode(const struct cli *c, const char *mode)
{
    struct bytes body = {0};
    struct answer a = {0};
    bytes_printf(&body, "{\"mode\":\"%s\"}", mode);
    bool ok = answer_get(c, "PUT", "/mode?force=true", &body, &a) == 0;
    answer_free(&a);
    bytes_free(&body);
    return ok;
}

/* Returns false if the node cannot be reached. With --data, the topic may have its contract from an
 * earlier run. */
static bool import_version(const struct cli *c, const char *subject, struct slice registration)
{
    struct bytes path = {0}, body = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/subjects");
    path_add(&path, subject);
    bytes_add_str(&path, "/versions");
    bytes_add_slice(&body, registration);
    bool ok = answer_any(c, "POST", bytes_cstr(&path), &body, &a) == 0;
    const char *why = answer_text(a.json, "message");
    if (ok && a.status != 200 && !phrase_in(PHRASE_SUBJECT_HAS_CONTRACT, why))
        (void)fprintf(stderr,
                      "warning: a schema of %s in " SURVEY_SCHEMAS_FILE " is left out: %s\n",
                      subject, why);
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&body);
    return ok;
}

static void import_versions(const struct cli *c, const struct json_doc *doc)
{
    struct arena arena = {0};
    struct answer before = {0};
    if (answer_get(c, "GET", "/mode", NULL, &before) == 0 && set_mode(c, "IMPORT")) {
        JSON_EACH (version, doc, 0)
            if (!import_version(c, json_get_cstr(doc, version, "subject", &arena),
                                json_verbatim(doc, version)))
                break;
        /* An earlier run may have been interrupted here. */
        const char *mode = answer_text(before.json, "mode");
        (void)set_mode(c, strcmp(mode, "IMPORT") == 0 ? "READWRITE" : mode);
    }
    answer_free(&before);
    arena_free(&arena);
}

static void import_file(const struct cli *c, const char *path)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct err err = {0};
    if (file_read_text(path, SCHEMAS_FILE_MAX_BYTES, &text, &err) != 0)
        (void)fprintf(stderr, "warning: %s\n", err.msg);
    else if (json_parse(&doc, bytes_slice(&text), NULL, NULL) != 0 ||
             json_type(&doc, 0) != JSON_ARRAY)
        (void)fprintf(stderr, "warning: %s is ignored, because it is not a JSON array\n", path);
    else
        import_versions(c, &doc);
    json_free(&doc);
    bytes_free(&text);
}

void dev_schemas_import(const struct cli *c, const struct documents *d)
{
    struct map seen = {0};
    struct bytes path = {0};
    for (size_t i = 0; i < d->n; i++) {
        const char *file = d->place[i].file, *slash = strrchr(file, '/');
        bytes_clear(&path);
        bytes_printf(&path, "%.*s" SURVEY_SCHEMAS_FILE, slash ? (int)(slash + 1 - file) : 0, file);
        if (map_put(&seen, bytes_slice(&path), &seen) == NULL &&
            access(bytes_cstr(&path), F_OK) == 0)
            import_file(c, bytes_cstr(&path));
    }
    map_free(&seen);
    bytes_free(&path);
}
