#include "catalogue/findings/risks.h"

#include "base/check.h"

void risk_check_policies(const struct policy *const *policies, size_t n, const struct view_topic *t,
                         struct document_errors *out)
{
    struct policy resolved = policy_resolve(policies, n, t->name);
    struct bytes text = {0};
    struct json_doc json = {0};
    if (resolved.required_fields.n > 0) { /* no other rule reads the document's text */
        struct arena whole;
        arena_init(&whole, 0);
        document_write(view_topic_document(t, &whole), &text);
        arena_free(&whole);
        int rc = json_parse(&json, bytes_slice(&text), NULL, NULL);
        ASSERT(rc == 0);
    }
    policy_check(&resolved, t->contract, &json, out);
    json_free(&json);
    bytes_free(&text);
}
