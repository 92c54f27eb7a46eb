/* The body of a PUT that has the form of a GET's response: the document in the member `document`,
 * beside members that the cluster derives (resource.c). */
#include "api/internal.h"

/* The members of the schemas Topic and Document in components.json. */
static const char *const members[] = {
    "kind",
    "name",
    "version",
    "updated_at",
    "document",
    "partial",
    "author_team",
    "topic_id",
    "mode",
    "partitions",
    "schema_id",
    "ladder",
    "governed",
    "discovered",
    "compaction",
    "link",
    "impact",
    "schema_versions",
    "keeps_superseded",
    "usage", /* which writ adds to a team */
    "behaviour",
    "default_edition",
};
/* The last members, which only a saved response of 0.7.0 or earlier has. They are ignored. */
enum { FORMER_MEMBERS = 2 };

/* These repeat a field of the document, so a caller can edit the wrong one of the two. */
static const char *const repeated[] = {"mode", "partitions"};

static bool is_saved_response(const struct json_doc *body)
{
    return json_get(body, 0, "updated_at") != JSON_NONE;
}

static bool are_equal(const struct json_doc *a, uint32_t in_a, const struct json_doc *b,
                      uint32_t in_b, const char *name)
{
    uint32_t i = json_get(a, in_a, name), j = json_get(b, in_b, name);
    return i == JSON_NONE || j == JSON_NONE ? i == j : json_equal(a, i, b, j);
}

/* The repeated member that the caller has edited outside the document only, or NULL. A copy of
 * another version, or from another cluster, cannot be compared with its original. */
static const char *edited_member(const struct json_doc *body, uint32_t document,
                                 const struct json_doc *present)
{
    bool is_copy = is_saved_response(body);
    if (is_copy && !(present->n && are_equal(body, 0, present, 0, "version") &&
                     are_equal(body, 0, present, 0, "updated_at")))
        return NULL;
    for (size_t i = 0; i < sizeof repeated / sizeof *repeated; i++) {
        const char *name = repeated[i];
        if (json_get(body, 0, name) != JSON_NONE && !are_equal(body, 0, body, document, name) &&
            !(is_copy && are_equal(body, 0, present, 0, name)))
            return name;
    }
    return NULL;
}

static bool has_no_edit_outside(struct api_ctx *x, enum document_kind kind,
                                const struct json_doc *body, uint32_t document)
{
    struct bytes text = {0};
    struct json_doc present = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    if (!api_write_resource(x, kind, x->param[0], &w) ||
        json_parse(&present, bytes_slice(&text), NULL, NULL))
        present.n = 0;
    const char *edited = edited_member(body, document, &present);
    if (edited)
        api_problem(x, 422, "value.invalid",
                    "\"%s\" beside \"document\" is read-only; set it inside the document", edited);
    json_free(&present);
    bytes_free(&text);
    return !edited;
}

/* GET returns a null document for a topic without a contract. Putting that back changes nothing. */
static void answer_without_document(struct api_ctx *x, enum document_kind kind)
{
    const struct view_topic *t =
        kind == DOCUMENT_TOPIC ? view_topic_by_name(x->view, x->param[0]) : NULL;
    if (!t || t->deleted || t->contract)
        api_problem(x, 422, "value.invalid",
                    "\"document\" can be null only for an existing topic without a contract");
    else if (api_condition_holds(x, t->version))
        api_answer_resource(x, kind, x->param[0], 200);
}

uint32_t api_document_in_body(struct api_ctx *x, enum document_kind kind,
                              const struct json_doc *body)
{
    uint32_t document = json_get(body, 0, "document");
    if (document == JSON_NONE)
        return 0;
    enum json_type type = json_type(body, document);
    size_t known =
        sizeof members / sizeof *members - (is_saved_response(body) ? 0 : FORMER_MEMBERS);
    if (!api_known_members(x, body, 0, members, known))
        return JSON_NONE;
    if (json_get(body, 0, "partial") != JSON_NONE) {
        api_problem(x, 422, "document.partial",
                    "the document lacks names that its reader may not see, and storing it would "
                    "remove them; read it with permission to see all of its names");
    } else if (type != JSON_OBJECT && type != JSON_NULL) {
        api_problem(x, 422, "value.invalid", "\"document\" must be an object");
    } else if (has_no_edit_outside(x, kind, body, type == JSON_NULL ? JSON_NONE : document)) {
        if (type == JSON_OBJECT)
            return document;
        answer_without_document(x, kind);
    }
    return JSON_NONE;
}
