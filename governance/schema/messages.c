#include "schema/messages.h"

#include "base/json.h"
#include "protobuf/protobuf.h"
#include "schema/bundle.h"

#define MESSAGES_COMMENT "// " SCHEMA_MESSAGES ": "

static const struct json_limits messages_limits = {.max_depth = 512};

/* Parses the text, and returns the object that has or would have the list, or JSON_NONE. */
static uint32_t find_holder(struct slice text, struct json_doc *doc)
{
    if (json_parse(doc, text, &messages_limits, NULL) != 0)
        return JSON_NONE;
    if (json_type(doc, 0) == JSON_OBJECT)
        return 0;
    for (uint32_t i = json_first_item(doc, 0); i != JSON_NONE; i = json_sibling(doc, 0, i))
        if (json_type(doc, i) == JSON_OBJECT)
            return i;
    return JSON_NONE;
}

struct slice schema_messages_find(enum schema_format format, struct slice text)
{
    if (format == SCHEMA_PROTOBUF) {
        const uint8_t *end = slice_take(&text, MESSAGES_COMMENT) ? slice_find(text, '\n') : NULL;
        return end ? slice_of(text.p, (size_t)(end - text.p)) : SLICE_NULL;
    }
    if (text.n == 0 || !memmem(text.p, text.n, SCHEMA_MESSAGES, strlen(SCHEMA_MESSAGES)))
        return SLICE_NULL;
    struct json_doc doc = {0};
    uint32_t holder = find_holder(text, &doc), list = json_get(&doc, holder, SCHEMA_MESSAGES);
    struct slice found = list != JSON_NONE ? json_verbatim(&doc, list) : SLICE_NULL;
    json_free(&doc);
    return found;
}

bool schema_messages_has_alias(struct slice text, const struct proto_message *root,
                               struct slice name)
{
    struct slice list = schema_messages_find(SCHEMA_PROTOBUF, text);
    struct slice second = SLICE_LIT("\2\2"); /* the message index [1] */
    struct json_doc doc = {0};
    bool is_listed = list.n > 0 && json_parse(&doc, list, NULL, NULL) == 0 &&
                     json_string_is(&doc, json_get(&doc, json_first_item(&doc, 0), "name"), name);
    json_free(&doc);
    return is_listed && proto_indexed(root, &second, NULL) == NULL;
}

static void insert_member(struct slice text, struct slice list, struct bytes *out)
{
    struct json_doc doc = {0};
    uint32_t holder = find_holder(text, &doc);
    size_t at = text.n;
    if (holder != JSON_NONE)
        at = (size_t)doc.node[holder].start + doc.node[holder].length - 1;
    bytes_add(out, text.p, at);
    if (holder != JSON_NONE)
        bytes_printf(out, "%s\"" SCHEMA_MESSAGES "\":%.*s", doc.node[holder].count ? "," : "",
                     SLICE_FMT(list));
    bytes_add_slice(out, slice_from(text, at));
    json_free(&doc);
}

void schema_messages_set(enum schema_format format, struct slice text, struct slice list,
                         struct bytes *out)
{
    struct slice old = schema_messages_find(format, text);
    if (old.p) {
        splice_apply(text, &(struct splice){(size_t)(old.p - text.p), old.n, list}, 1, out);
    } else if (format != SCHEMA_PROTOBUF) {
        insert_member(text, list, out);
    } else {
        if (slice_find(text, '{')) /* otherwise it is a descriptor in base64 */
            bytes_printf(out, MESSAGES_COMMENT "%.*s\n", SLICE_FMT(list));
        bytes_add_slice(out, text);
    }
}
