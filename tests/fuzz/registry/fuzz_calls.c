/* Calls of the registry and the admin API, one on each line: "METHOD PATH BODY". A line
 * "name: value" sets a header field for the calls that follow. The catalogue keeps its invariants,
 * and each rejection is JSON with a code. */
#include "../../unit/registry/calls.h"
#include "base/check.h"
#include "base/json.h"
#include "base/mem.h"
#include "registry/registry.h"

enum { CALLS_MAX = 64 };

static void check_response(struct calls *w, const char *path, int status)
{
    struct json_doc doc = {0};
    if (status < 400)
        return;
    bool is_registry = registry_has_path(slice_of(path, strcspn(path, "?")));
    ASSERT(json_parse(&doc, bytes_slice(&w->text), NULL, NULL) == 0);
    ASSERT(json_get(&doc, 0, is_registry ? "error_code" : "code") != JSON_NONE);
    json_free(&doc);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct calls *w = calls_new();
    char *text = mem_strndup((const char *)data, size), *rest = text, *line;
    for (int i = 0; i < CALLS_MAX && (line = strsep(&rest, "\n")) != NULL; i++) {
        char *path = strchr(line, ' '), *body = path ? strchr(path + 1, ' ') : NULL;
        if (path != NULL && path > line && path[-1] == ':')
            w->field =
                (struct api_field){slice_of(line, (size_t)(path - 1 - line)), slice_str(path + 1)};
        if (path == NULL || path[1] != '/')
            continue;
        if (body != NULL)
            *body++ = '\0';
        check_response(w, path + 1, calls_send(w, line, body));
    }
    mem_free(text);
    calls_free(w);
    return 0;
}
