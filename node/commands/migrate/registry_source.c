#include "commands/migrate/internal.h"

#include "base/backoff.h"
#include "base/map.h"
#include "base/uri_parts.h"

#include <stdio.h>

enum {
    RESPONSE_MAX_BYTES = 64 << 20,
    LIST_MAX = 1000 * 1000,
    LIMITED_ATTEMPTS = 12, /* after 429; a quota may be per minute */
    FAILED_ATTEMPTS = 5,
    FIRST_WAIT_MS = 250,
    WAIT_MAX_MS = 60 * 1000,
};

struct response {
    int status; /* 0: no response; see err */
    struct bytes body;
    struct err err;
};

int registry_source_open(struct registry_source *s, const char *url, struct err *err)
{
    char server[512];
    const char *host = (const char *)uri_parse_server(slice_str(url)).authority.p;
    size_t n = (size_t)(host - url) + strcspn(host, "/"); /* https_new rejects a query */
    (void)snprintf(server, sizeof server, "%.*s", (int)n, url);
    (void)snprintf(s->base, sizeof s->base, "%s", url + n);
    size_t base_n = strlen(s->base);
    while (base_n > 0 && s->base[base_n - 1] == '/')
        s->base[--base_n] = '\0';
    return https_new(server, NULL, &s->server, err);
}

static int attempts_for(const struct registry_source *s, int status)
{
    if (s->given_up || !s->responded)
        return 1;
    if (status == 429)
        return LIMITED_ATTEMPTS;
    return status == 0 || (status >= 500 && status != 501) ? FAILED_ATTEMPTS : 1;
}

static void wait_before_retry(struct registry_source *s, int status, int attempt)
{
    int64_t asked_s = status ? https_retry_after_s(s->server) : -1;
    int64_t ms = asked_s > 0 ? min_i64(asked_s * 1000, WAIT_MAX_MS)
                             : backoff_after_ms(attempt, FIRST_WAIT_MS, WAIT_MAX_MS);
    if (ms >= 1000 && !s->told_wait) {
        s->told_wait = true;
        (void)fprintf(stderr, "%s %s: waiting and retrying\n", https_host(s->server),
                      status == 429 ? "limits the rate of requests" : "is not available");
    }
    clock_pause_ms(ms);
}

static void request(struct registry_source *s, const char *path, bool optional, struct response *r)
{
    for (int attempt = 1;; attempt++) {
        if (https_call(s->server, "GET", path, s->fields, SLICE_NULL, RESPONSE_MAX_BYTES,
                       &r->status, &r->body, &r->err) != 0)
            r->status = 0;
        s->responded |= r->status != 0;
        int attempts = optional && r->status != 429 ? 1 : attempts_for(s, r->status);
        if (attempt >= attempts) {
            s->given_up |= attempts > 1;
            return;
        }
        wait_before_retry(s, r->status, attempt);
    }
}

int registry_source_read(struct registry_source *s, const char *path, struct bytes *body,
                         struct err *err)
{
    struct bytes whole = {0};
    struct response r = {.body = *body};
    bytes_printf(&whole, "%s%s", s->base, path);
    request(s, bytes_cstr(&whole), false, &r);
    bytes_free(&whole);
    *body = r.body;
    *err = r.err;
    return r.status;
}

static void tell_failure(const struct registry_source *s, const char *path,
                         const struct response *r)
{
    const char *host = https_host(s->server);
    cJSON *json = cJSON_ParseWithLength((const char *)r->body.p, r->body.n);
    const char *message = answer_text(json, "message");
    if (r->status == 0)
        (void)cli_fail(CLI_UNREACHABLE, "%s", r->err.msg);
    else if (r->status == 401)
        (void)cli_fail(CLI_UNREACHABLE, "%s %s", host,
                       s->has_credentials
                           ? "does not accept the credentials (401): the file of "
                             "--credentials-file must contain USER:PASSWORD"
                           : "requires authentication (401): pass --credentials-file with a file "
                             "that contains USER:PASSWORD");
    else if (r->status == 403)
        (void)cli_fail(CLI_UNREACHABLE,
                       "%s denies the permission to read %s (403): use --credentials-file with a "
                       "user that may read all subjects and settings",
                       host, path);
    else if (r->status == 429)
        (void)cli_fail(CLI_UNREACHABLE,
                       "%s keeps limiting the rate of requests (429): repeat the import later",
                       host);
    else if (message[0])
        (void)cli_fail(CLI_UNREACHABLE, "%s responds to %s with %d: %.300s", host, path, r->status,
                       message);
    else
        (void)cli_fail(CLI_UNREACHABLE, "%s answers %s with %d and no JSON of a registry", host,
                       path, r->status);
    cJSON_Delete(json);
}

/* absent: a status besides 404 that also means that the resource does not exist. */
static cJSON *get(struct registry_source *s, const char *path, int absent, int *status)
{
    struct bytes whole = {0};
    struct response r = {0};
    bytes_printf(&whole, "%s%s", s->base, path);
    request(s, bytes_cstr(&whole), status == NULL, &r);
    cJSON *json = r.status == 200 ? cJSON_ParseWithLength((const char *)r.body.p, r.body.n) : NULL;
    bool failed = json == NULL && r.status != 404 && r.status != absent;
    if (status && failed)
        tell_failure(s, bytes_cstr(&whole), &r);
    if (status)
        *status = failed ? 0 : r.status;
    bytes_free(&whole);
    bytes_free(&r.body);
    return json;
}

cJSON *source_get(struct registry_source *s, const char *path, int *status)
{
    return get(s, path, 404, status);
}

/* Moves the items that are new to the list, and returns their number. */
static int take_new(cJSON *list, cJSON *page, struct map *seen)
{
    int n = 0;
    while (cJSON_IsArray(page) && page->child) {
        cJSON *item = cJSON_DetachItemViaPointer(page, page->child);
        char *text = cJSON_PrintUnformatted(item);
        if (text && map_put(seen, slice_str(text), seen) == NULL) {
            cJSON_AddItemToArray(list, item);
            n++;
        } else {
            cJSON_Delete(item);
        }
        cJSON_free(text);
    }
    return n;
}

/* A registry may limit the page size silently, and one without paging ignores or rejects the
 * parameters. The list therefore ends with the first page that has nothing new. */
cJSON *source_list(struct registry_source *s, const char *path, int page_least, int *status)
{
    cJSON *page = source_get(s, path, status);
    int size = cJSON_GetArraySize(page), offset = size;
    if (!cJSON_IsArray(page) || size < page_least)
        return page;
    cJSON *list = cJSON_CreateArray();
    struct map seen = {0};
    struct bytes next = {0};
    while (take_new(list, page, &seen) > 0 && offset <= LIST_MAX) {
        cJSON_Delete(page);
        bytes_clear(&next);
        bytes_printf(&next, "%s%coffset=%d&limit=%d", path, strchr(path, '?') ? '&' : '?', offset,
                     size);
        page = get(s, bytes_cstr(&next), 400, status);
        offset += cJSON_GetArraySize(page);
    }
    if (status && *status && offset > LIST_MAX) {
        (void)cli_fail(CLI_UNREACHABLE, "%s lists more than %d items for %s", https_host(s->server),
                       LIST_MAX, path);
        *status = 0;
    }
    cJSON_Delete(page);
    bytes_free(&next);
    map_free(&seen);
    if (!status || *status)
        return list;
    cJSON_Delete(list);
    return NULL;
}
