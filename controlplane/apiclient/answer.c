#include "apiclient/answer.h"

#include "apiclient/limits.h"
#include "base/json.h"
#include "base/percent.h"

#include <stdlib.h>
#include <string.h>

static cJSON *parse(const struct bytes *body)
{
    const char *end = NULL;
    cJSON *json = cJSON_ParseWithLengthOpts((const char *)body->p, body->n, &end, 0);
    /* cJSON stops at the value's end: only white space may follow. */
    for (; json != NULL && end < (const char *)body->p + body->n; end++) {
        if (*end != ' ' && *end != '\n' && *end != '\r' && *end != '\t') {
            cJSON_Delete(json);
            return NULL;
        }
    }
    return json;
}

void answer_free(struct answer *a)
{
    cJSON_Delete(a->json);
    bytes_free(&a->body);
    arena_free(&a->arena);
    *a = (struct answer){0};
}

/* One that has just started and waits for the others. */
static bool is_starting(const struct answer *a)
{
    const char *code = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(a->json, "code"));
    return a->status == 503 && code != NULL && strcmp(code, "starting") == 0;
}

void answer_parse(struct answer *a)
{
    if (a->body.n > 0)
        a->json = parse(&a->body);
}

int answer_fetch(struct client_target *t, const char *method, const char *path,
                 const struct bytes *body, struct answer *out, struct err *err)
{
    *out = (struct answer){0};
    for (size_t left = client_target_count(t);; left--) {
        int rc = client_call(t, method, path, body, &out->status, &out->body, err);
        if (rc == 0)
            answer_parse(out);
        if (rc != 0 || !is_starting(out) || left <= 1 || !client_target_next(t))
            return rc;
        answer_free(out);
    }
}

const char *answer_text(const cJSON *object, const char *name)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
    return text != NULL ? text : "";
}

static bool is_unsupported(const char *version)
{
    enum { OLDEST_MINOR = 7 };
    char *end;
    if (strncmp(version, "0.", 2) != 0)
        return false;
    long minor = strtol(version + 2, &end, 10);
    return *end == '.' && minor < OLDEST_MINOR;
}

int answer_check_release(struct client_target *t, struct err *err)
{
    struct answer health = {0};
    if (t->release == CLIENT_RELEASE_SUPPORTED)
        return 0;
    /* The route is public, and wrong credentials must not count as two failed logins. */
    struct client_target probe = *t;
    probe.token[0] = '\0';
    probe.answer_timeout_ms = CLIENT_CONNECT_TIMEOUT_MS;
    int rc = client_call(&probe, "GET", "/healthz", NULL, &health.status, &health.body, err);
    t->connected = false;
    if (probe.connected) { /* the request that follows reports any other problem */
        probe.token[0] = t->token[0];
        probe.answer_timeout_ms = t->answer_timeout_ms;
        *t = probe; /* the server that has responded now comes first */
        answer_parse(&health);
        const char *version = answer_text(health.json, "version");
        t->release = is_unsupported(version) ? CLIENT_RELEASE_TOO_OLD : CLIENT_RELEASE_SUPPORTED;
        rc = t->release == CLIENT_RELEASE_SUPPORTED
                 ? 0
                 : err_set(err, ERR_UNSUPPORTED,
                           "the node runs release %s, and this command needs 0.7.0 or later. Use "
                           "the writ of that release, or upgrade the cluster to 0.7.0 first",
                           version);
    }
    answer_free(&health);
    return rc;
}

bool answer_page(const struct answer *a, struct bytes *items, struct bytes *next)
{
    bool first = true;
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    bytes_clear(next);
    struct json_limits limits = {.allow_duplicates = true}; /* audit records of earlier releases */
    bool ok = json_parse(&doc, bytes_slice(&a->body), &limits, NULL) == 0 &&
              json_type(&doc, 0) == JSON_OBJECT;
    uint32_t list = ok ? json_get(&doc, 0, "items") : JSON_NONE;
    ok = ok && json_type(&doc, list) == JSON_ARRAY;
    for (uint32_t i = ok ? json_first(&doc, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, list, i)) {
        if (!first)
            bytes_add_u8(items, ',');
        first = false;
        bytes_add_slice(items, json_raw(&doc, i));
    }
    uint32_t cursor = ok ? json_get(&doc, 0, "next") : JSON_NONE;
    if (json_type(&doc, cursor) == JSON_STRING)
        bytes_add_slice(next, json_string(&doc, cursor, &arena));
    arena_free(&arena);
    json_free(&doc);
    return ok;
}

void path_add(struct bytes *path, const char *text)
{
    bytes_add_u8(path, '/');
    percent_encode(path, slice_str(text), "");
}

void query_add(struct bytes *path, const char *name, const char *value)
{
    if (value == NULL)
        return;
    bytes_printf(path, "%c%s=", memchr(path->p, '?', path->n) != NULL ? '&' : '?', name);
    percent_encode(path, slice_str(value), "");
}
