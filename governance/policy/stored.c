/* Reads the texts that any release has stored. */
#include "policy/parse.h"

#include "base/json_read.h"
#include "policy/limits.h"
#include "policy/name_list.h"

struct document *document_parse_stored(const struct json_doc *doc, uint32_t node,
                                       struct document_errors *errors)
{
    return parse_document(&(struct parse){.doc = doc, .errors = errors, .form = PARSE_STORED},
                          node);
}

struct document *document_parse_cut(const struct json_doc *doc, uint32_t node, struct slice schema,
                                    struct document_errors *errors)
{
    const struct parse how = {
        .doc = doc, .errors = errors, .form = PARSE_STORED, .cut = true, .schema = schema};
    return parse_document(&how, node);
}

bool document_needs_schema(const struct json_doc *doc, uint32_t node)
{
    uint32_t formats = json_get(doc, json_get(doc, node, "value"), "formats");
    return json_string_is(doc, formats, SLICE_LIT("annotate"));
}

bool document_fits_release_0_7(const struct document *d)
{
    if (d->kind == DOCUMENT_POLICY)
        return !name_list_has_str(d->policy.defaults.paths, "access");
    if (d->kind != DOCUMENT_TOPIC)
        return true;
    const struct contract *c = &d->topic;
    bool lacks_room_for_tag = contract_has_timestamp(c) && c->tag_names.n == POLICY_TAGS_MAX;
    return c->access == CONTRACT_ACCESS_TEAM && !lacks_room_for_tag &&
           !name_list_has_str(c->defaults.paths, "access");
}

void document_write_audited(struct slice stored, struct bytes *out)
{
    static const char tag[] = "\"" TIMESTAMP_TAG "\":";
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct document *d = NULL;
    if (memmem(stored.p, stored.n, tag, sizeof tag - 1) != NULL &&
        json_parse(&doc, stored, NULL, NULL) == 0 &&
        json_get(&doc, json_get(&doc, 0, "tags"), TIMESTAMP_TAG) != JSON_NONE)
        d = parse_document(&(struct parse){.doc = &doc, .errors = &errors, .form = PARSE_VERBATIM},
                           0);
    if (d != NULL)
        write_verbatim(d, out);
    else
        bytes_add_slice(out, stored);
    document_free(d);
    document_errors_free(&errors);
    json_free(&doc);
}
