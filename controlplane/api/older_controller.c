/* Explains rejections by an older controller. The controller is upgraded last, so it validates
 * requests that newer nodes forward. The client is told that the release is the cause, rather
 * than that the feature does not exist. */
#include "api/internal.h"

#include "base/problem.h"
#include "policy/plan_code.h"

#include <stdio.h>
#include <string.h>

static const uint8_t *find(const struct bytes *body, const char *text)
{
    return body->n ? memmem(body->p, body->n, text, strlen(text)) : NULL;
}

/* Would this release have accepted it? A typo is an error in every release. */
static bool is_news(const struct json_doc *doc, uint32_t error, struct arena *a)
{
    uint32_t code = json_get(doc, error, "code");
    struct slice pointer = json_string(doc, json_get(doc, error, "pointer"), a);
    struct slice detail = json_string(doc, json_get(doc, error, "detail"), a);
    if (json_string_is(doc, code, SLICE_LIT("field.unknown")))
        return document_field_is_later(pointer);
    if (json_string_is(doc, code, SLICE_LIT("value.invalid"))) /* governance: optional */
        return phrase_in_slice(PHRASE_ON_OR_OFF, detail);
    return json_string_is(doc, code, plan_code_slice(VIOLATION_NOT_BUILT));
}

static bool has_news(const struct bytes *body)
{
    struct arena a;
    struct json_doc doc = {0};
    bool found = false;
    arena_init(&a, 0);
    if (json_parse(&doc, bytes_slice(body), NULL, NULL) == 0) {
        uint32_t list = json_get(&doc, 0, "errors");
        uint32_t i = json_first_item(&doc, list);
        for (; i != JSON_NONE && !found; i = json_sibling(&doc, list, i))
            found = json_type(&doc, i) == JSON_OBJECT && is_news(&doc, i, &a);
    }
    json_free(&doc);
    arena_free(&a);
    return found;
}

void api_explain_older(struct api_response *r, int32_t node)
{
    static const char errors[] = "\"errors\":[{";
    char why[200];
    snprintf(why, sizeof why,
             "node %d, the controller, runs an older release that does not support this request: "
             "upgrade it, then try again",
             node);
    if (!r->first_release || r->status < 400)
        return;
    const uint8_t *list = r->status == 422 && has_news(&r->body) ? find(&r->body, errors) : NULL;
    if (list) { /* keep the other errors, which may be real */
        struct bytes body = {0};
        size_t before = (size_t)(list - r->body.p) + sizeof errors - 2;
        bytes_add(&body, r->body.p, before);
        bytes_printf(&body, "{\"code\":\"nodes.older\",\"pointer\":\"\",\"detail\":\"%s\"},", why);
        bytes_add(&body, r->body.p + before, r->body.n - before);
        bytes_free(&r->body);
        r->body = body;
    } else if (problem_has_code(bytes_slice(&r->body), "path.unknown") ||
               problem_has_code(bytes_slice(&r->body), "method.not-allowed")) {
        api_response_free(r); /* this node forwarded it, so the path exists */
        api_refuse(409, "nodes.older", why, r);
    }
}
