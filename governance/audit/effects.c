#include "audit/effects.h"

#include "base/json_value.h"

static uint32_t in_detail(const struct json_doc *doc, const char *name)
{
    return json_get(doc, json_get(doc, 0, "detail"), name);
}

static bool is_value(const struct json_doc *doc, uint32_t i, struct slice text)
{
    return json_type(doc, i) == JSON_NUMBER ? slice_eq(json_raw(doc, i), text)
                                            : json_string_is(doc, i, text);
}

static bool has_value(const struct json_doc *doc, uint32_t list, struct slice text)
{
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (is_value(doc, i, text))
            return true;
    return false;
}

bool audit_is_approval(const struct json_doc *doc)
{
    return in_detail(doc, "accepted_by") != JSON_NONE;
}

bool audit_involves(const struct json_doc *doc, struct slice name)
{
    return is_value(doc, in_detail(doc, "accepted_by"), name) ||
           has_value(doc, in_detail(doc, "approvers"), name) ||
           is_value(doc, json_get(doc, in_detail(doc, "by"), "token"), name);
}

bool audit_pattern_covers(struct slice pattern, struct slice name)
{
    return pattern.n > 0 && pattern.p[pattern.n - 1] == '*'
               ? slice_starts(name, slice_of(pattern.p, pattern.n - 1))
               : slice_eq(pattern, name);
}

/* A Grant of a role that names nothing applies to everything. */
static bool is_unlimited_grant(const struct json_doc *doc, uint32_t d)
{
    static const char *const limits[] = {"topics", "groups", "transactional_ids"};
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
        if (json_first_item(doc, json_get(doc, d, limits[i])) != JSON_NONE)
            return false;
    return json_type(doc, json_get(doc, d, "role")) == JSON_STRING;
}

bool audit_document_covers(const struct json_doc *doc, uint32_t d, struct slice topic,
                           struct arena *a)
{
    uint32_t list = json_get(doc, d, "topics");
    if (topic.n == 0 || slice_find(topic, '/'))
        return false;
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (audit_pattern_covers(json_string_or_null(doc, i, a), topic))
            return true;
    return is_value(doc, json_get(doc, d, "topic"), topic) || is_unlimited_grant(doc, d);
}

/* Records of earlier releases name the topic only in an impact: "opens NAME, a topic of ...". */
static bool impact_names(const struct json_doc *doc, struct slice topic, struct arena *a)
{
    uint32_t list = in_detail(doc, "impact");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice text = json_string_or_null(doc, json_get(doc, i, "detail"), a);
        if ((slice_take(&text, "opens ") || slice_take(&text, "closes ")) &&
            slice_starts(text, topic) && slice_starts(slice_from(text, topic.n), SLICE_LIT(", ")))
            return true;
    }
    return false;
}

bool audit_concerns(const struct json_doc *doc, struct slice target, struct arena *a)
{
    if (slice_take(&target, "Change/"))
        return is_value(doc, in_detail(doc, "change"), target) ||
               has_value(doc, in_detail(doc, "ended_changes"), target);
    if (target.n == 0 || slice_find(target, '/'))
        return false;
    uint32_t list = in_detail(doc, "documents");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (audit_document_covers(doc, json_get(doc, i, "old"), target, a) ||
            audit_document_covers(doc, json_get(doc, i, "new"), target, a))
            return true;
    return audit_document_covers(doc, in_detail(doc, "token"), target, a) ||
           has_value(doc, in_detail(doc, "topics_of_approval"), target) ||
           impact_names(doc, target, a);
}
