/* /openapi.json: OpenAPI 3.1 made of the route table, components.json and the documents' field
 * tables, so that none can name what another lacks. tests/unit/api compares them, and
 * tests/system/openapi.py makes requests from it and holds the API to them. */
#include "api/internal.h"

#include "base/check.h"
#include "base/version.h"

static const uint8_t components[] = {
#include "api_components.inc"
};
static const uint8_t registry_components[] = {
#include "registry_components.inc"
};

/* An array of documents with `paths` and `components`, for the routes that the gateway serves. */
static const uint8_t event_routes[] = {
#include "event_routes.inc"
};

static void put_reference(struct api_ctx *x, struct json_writer *w, const char *kind,
                          const char *name)
{
    json_begin_object(w);
    json_name(w, "$ref");
    json_put_cstr(w, arena_printf(x->arena, "#/components/%s/%s", kind, name));
    json_end_object(w);
}

static void put_content(struct api_ctx *x, struct json_writer *w, const char *type,
                        const char *schema)
{
    json_name(w, "content");
    json_begin_object(w);
    json_name(w, type);
    json_begin_object(w);
    json_name(w, "schema");
    if (schema) {
        put_reference(x, w, "schemas", schema);
    } else {
        json_begin_object(w);
        json_name(w, "type");
        json_put_cstr(w, "string");
        json_end_object(w);
    }
    json_end_object(w);
    json_end_object(w);
}

/* What a segment of a path can be; groups may have any name. */
static const char *segment_form(const char *path, struct slice name)
{
    bool number = strncmp(path, "/v1/nodes", 9) == 0 || strncmp(path, "/v1/proposals", 13) == 0 ||
                  strncmp(path, "/v1/changes", 11) == 0 || strstr(path, "/partitions/{id}") != NULL;
    if (slice_eq_str(name, "id") && number)
        return "^[0-9]{1,9}$";
    bool free_text = strncmp(path, "/v1/", 4) != 0 || strncmp(path, "/v1/groups", 10) == 0 ||
                     strncmp(path, "/v1/trace", 9) == 0;
    return free_text ? NULL : "^(?!\\.{1,2}$)[A-Za-z0-9._-]+$";
}

static void put_path_parameters(struct json_writer *w, const char *path)
{
    for (const char *p = strchr(path, '{'); p; p = strchr(p, '{')) {
        const char *end = strchr(p, '}');
        struct slice name = slice_of(p + 1, (size_t)(end - p - 1));
        const char *form = segment_form(path, name);
        json_begin_object(w);
        json_name(w, "name");
        json_put_string(w, name);
        json_name(w, "in");
        json_put_cstr(w, "path");
        json_name(w, "required");
        json_put_bool(w, true);
        json_name(w, "schema");
        json_begin_object(w);
        json_member_cstr(w, "type", "string");
        if (form)
            json_member_cstr(w, "pattern", form);
        else
            json_member_int(w, "minLength", 1);
        json_end_object(w);
        json_end_object(w);
        p = end;
    }
}

static void put_named_parameters(struct api_ctx *x, struct json_writer *w, const char *names)
{
    while (names && *names) {
        size_t n = strcspn(names, " ");
        put_reference(x, w, "parameters", arena_strdup(x->arena, slice_of(names, n)));
        names += n + (names[n] == ' ');
    }
}

static void put_responses(struct api_ctx *x, struct json_writer *w, const struct api_route *r)
{
    json_name(w, "responses");
    json_begin_object(w);
    json_name(w, arena_printf(x->arena, "%d", r->status));
    json_begin_object(w);
    json_name(w, "description");
    json_put_cstr(w, r->summary);
    if (r->status != 204 && r->status != 101)
        put_content(x, w, r->response ? "application/json" : "text/plain", r->response);
    json_end_object(w);
    if (strcmp(r->method, "PUT") == 0 && r->handle != api_registry) {
        json_name(w, "201");
        json_begin_object(w);
        json_name(w, "description");
        json_put_cstr(w, "Created");
        put_content(x, w, "application/json", r->response);
        json_end_object(w);
    }
    if (r->handle == api_readyz) {
        json_name(w, "503");
        json_begin_object(w);
        json_name(w, "description");
        json_put_cstr(w, "Not ready; the response lists the reasons");
        put_content(x, w, "application/json", r->response);
        json_end_object(w);
    }
    const char *problem = r->handle == api_registry ? "RegistryProblem" : "Problem";
    json_name(w, "4XX");
    put_reference(x, w, "responses", problem);
    json_name(w, "5XX");
    put_reference(x, w, "responses", problem);
    json_end_object(w);
}

static void put_operation(struct api_ctx *x, struct json_writer *w, const struct api_route *r)
{
    struct bytes method = {0};
    for (const char *c = r->method; *c; c++)
        bytes_add_u8(&method, (uint8_t)(*c | 0x20));
    json_name_slice(w, bytes_slice(&method));
    bytes_free(&method);
    json_begin_object(w);
    json_name(w, "operationId");
    json_put_cstr(w, r->operation);
    json_name(w, "summary");
    json_put_cstr(w, r->summary);
    json_name(w, "tags");
    json_begin_array(w);
    json_put_cstr(w, r->tag);
    json_end_array(w);
    if (r->access == API_OPEN) {
        json_name(w, "security");
        json_begin_array(w);
        json_end_array(w);
    }
    json_name(w, "parameters");
    json_begin_array(w);
    put_path_parameters(w, r->path);
    put_named_parameters(x, w, r->query);
    if (r->conditional)
        put_named_parameters(x, w, "if-match if-none-match idempotency-key x-writ-reason");
    json_end_array(w);
    if (r->request) {
        json_name(w, "requestBody");
        json_begin_object(w);
        bool options = !strcmp(r->request, "JoinTokenRequest") ||
                       !strcmp(r->request, "ReplaceRequest") ||
                       !strcmp(r->request, "ProposalDecision");
        json_member_bool(w, "required", !options); /* all of these may be left out */
        put_content(x, w, "application/json", r->request);
        json_end_object(w);
    }
    put_responses(x, w, r);
    json_end_object(w);
}

static uint32_t member(const struct json_doc *doc, uint32_t object, struct slice name)
{
    return object == JSON_NONE ? JSON_NONE : json_get_slice(doc, object, name);
}

static void put_members(struct json_writer *w, const struct json_doc *doc, uint32_t object)
{
    for (uint32_t k = object == JSON_NONE ? JSON_NONE : json_first(doc, object); k != JSON_NONE;) {
        uint32_t value = json_sibling(doc, object, k);
        json_name_slice(w, json_raw(doc, k));
        json_put_raw(w, json_raw(doc, value));
        k = json_sibling(doc, object, value);
    }
}

/* Merges the operations that all fragments have for a path, unless an earlier one has it too. */
static void put_event_path(struct json_writer *w, const struct json_doc *events, uint32_t fragment,
                           struct slice path)
{
    uint32_t f = json_first(events, 0);
    for (; f != fragment; f = json_sibling(events, 0, f))
        if (member(events, json_get(events, f, "paths"), path) != JSON_NONE)
            return;
    json_name_slice(w, path);
    json_begin_object(w);
    for (; f != JSON_NONE; f = json_sibling(events, 0, f))
        put_members(w, events, member(events, json_get(events, f, "paths"), path));
    json_end_object(w);
}

static void put_event_paths(struct json_writer *w, const struct json_doc *events)
{
    for (uint32_t f = json_first(events, 0); f != JSON_NONE; f = json_sibling(events, 0, f)) {
        uint32_t paths = json_get(events, f, "paths");
        for (uint32_t k = paths == JSON_NONE ? JSON_NONE : json_first(events, paths);
             k != JSON_NONE; k = json_sibling(events, paths, json_sibling(events, paths, k)))
            put_event_path(w, events, f, json_raw(events, k));
    }
}

static void put_paths(struct api_ctx *x, struct json_writer *w, const struct api_route *routes,
                      size_t n, const struct json_doc *events)
{
    json_name(w, "paths");
    json_begin_object(w);
    for (size_t i = 0; i < n; i++) {
        bool seen = false;
        for (size_t k = 0; k < i && !seen; k++)
            seen = strcmp(routes[k].path, routes[i].path) == 0;
        if (seen)
            continue;
        json_name(w, routes[i].path);
        json_begin_object(w);
        for (size_t k = i; k < n; k++)
            if (strcmp(routes[k].path, routes[i].path) == 0)
                put_operation(x, w, &routes[k]);
        json_end_object(w);
    }
    put_event_paths(w, events);
    json_end_object(w);
}

/* TopicDocument and its like, as PUT takes them; AnyDocument, as a set of documents does. */
static void put_documents(struct api_ctx *x, struct json_writer *w)
{
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++) {
        json_name(w, arena_printf(x->arena, "%sDocument", document_kind_name(kind)));
        document_describe(kind, true, w);
    }
    json_name(w, "AnyDocument");
    json_begin_object(w);
    json_name(w, "oneOf");
    json_begin_array(w);
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++)
        document_describe(kind, false, w);
    json_end_array(w);
    json_end_object(w);
}

/* A parameter that takes one of a few words has them from the route table. */
static void put_parameter(struct json_writer *w, const struct json_doc *doc, uint32_t parameter,
                          const char *const *words, size_t n)
{
    json_begin_object(w);
    for (uint32_t i = json_first(doc, parameter); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, parameter, i);
        bool text = json_type(doc, value) == JSON_STRING;
        if (!json_string_is(doc, i, SLICE_LIT("schema"))) {
            json_name_slice(w, json_raw(doc, i));
            struct slice raw = json_raw(doc, value);
            json_put_raw(w, text ? slice_of(raw.p - 1, raw.n + 2) : raw);
        }
        i = json_sibling(doc, parameter, value);
    }
    json_name(w, "schema");
    json_begin_object(w);
    json_member_cstr(w, "type", "string");
    json_name(w, "enum");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        json_put_cstr(w, words[i]);
    json_end_array(w);
    json_end_object(w);
    json_end_object(w);
}

/* The members of one part ("schemas") as a document has them. */
static void put_part(struct api_ctx *x, struct json_writer *w, const struct json_doc *doc,
                     uint32_t part)
{
    for (uint32_t k = part == JSON_NONE ? JSON_NONE : json_first(doc, part); k != JSON_NONE;) {
        uint32_t value = json_sibling(doc, part, k);
        json_name_slice(w, json_raw(doc, k));
        size_t n;
        const char *const *words = api_words(json_cstr(doc, k, x->arena), &n);
        uint32_t schema = json_get(doc, value, "schema");
        if (n && schema != JSON_NONE && json_get(doc, schema, "type") == JSON_NONE)
            put_parameter(w, doc, value, words, n);
        else
            json_put_raw(w, json_raw(doc, value));
        k = json_sibling(doc, part, value);
    }
}

static void put_components(struct api_ctx *x, struct json_writer *w, const struct json_doc *events)
{
    struct json_doc doc = {0}, registry = {0};
    int rc = json_parse(&doc, slice_of(components, sizeof components), NULL, NULL);
    int registry_rc = json_parse(
        &registry, slice_of(registry_components, sizeof registry_components), NULL, NULL);
    ASSERT(rc == 0 && registry_rc == 0);
    json_name(w, "components");
    json_begin_object(w);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE;) {
        uint32_t part = json_sibling(&doc, 0, i);
        json_name_slice(w, json_raw(&doc, i));
        json_begin_object(w);
        if (json_string_is(&doc, i, SLICE_LIT("schemas")))
            put_documents(x, w);
        put_part(x, w, &doc, part);
        put_part(x, w, &registry, json_get_slice(&registry, 0, json_raw(&doc, i)));
        for (uint32_t f = json_first(events, 0); f != JSON_NONE; f = json_sibling(events, 0, f))
            put_members(w, events,
                        member(events, json_get(events, f, "components"), json_raw(&doc, i)));
        json_end_object(w);
        i = json_sibling(&doc, 0, part);
    }
    json_end_object(w);
    json_free(&registry);
    json_free(&doc);
}

void api_openapi(struct api_ctx *x, const struct api_route *routes, size_t n)
{
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "openapi");
    json_put_cstr(&w, "3.1.0");
    json_name(&w, "info");
    json_begin_object(&w);
    json_member_cstr(&w, "title", "Writ admin API");
    json_member_cstr(&w, "version", writ_version);
    json_member_cstr(&w, "description",
                     "Contracts, grants, plans, audit and the state of a Writ cluster.");
    json_name(&w, "license");
    json_put_raw(&w, SLICE_LIT("{\"name\":\"Apache-2.0\",\"identifier\":\"Apache-2.0\"}"));
    json_end_object(&w);
    json_name(&w, "servers");
    json_put_raw(&w, SLICE_LIT("[{\"url\":\"/\",\"description\":\"this node\"}]"));
    json_name(&w, "security");
    json_put_raw(&w, SLICE_LIT("[{\"token\":[]}]"));
    json_name(&w, "tags");
    json_put_raw(
        &w,
        SLICE_LIT("[{\"name\":\"topics\",\"description\":\"Topics and their "
                  "contracts\"},{\"name\":\"events\",\"description\":\"Sending and reading "
                  "records; also served by events "
                  "listeners\"},{\"name\":\"groups\",\"description\":\"Consumer groups and their "
                  "lag\"},{\"name\":\"teams\",\"description\":\"Teams that own topics and "
                  "producers\"},{\"name\":\"producers\",\"description\":\"Applications that write, "
                  "and their keys\"},{\"name\":\"users\",\"description\":\"Users with "
                  "passwords\"},{\"name\":\"policies\",\"description\":\"Rules that contracts must "
                  "satisfy\"},{\"name\":\"access\",\"description\":\"Permissions and "
                  "quotas\"},{\"name\":\"webhooks\",\"description\":\"Delivery of records to "
                  "URLs\"},{\"name\":\"changes\",\"description\":\"Atomic changes of several "
                  "documents\"},{\"name\":\"schemas\",\"description\":\"Validation of payloads "
                  "against schemas\"},{\"name\":\"proposals\",\"description\":\"Schemas proposed "
                  "for contracts\"},{\"name\":\"registry\",\"description\":\"The schema registry; "
                  "other contexts have the same routes under "
                  "/contexts/{context}\"},{\"name\":\"nodes\",\"description\":\"The cluster's "
                  "nodes\"},{\"name\":\"backup\",\"description\":\"Routes used by writ backup and "
                  "writ restore\"},{\"name\":\"audit\",\"description\":\"The audit log and "
                  "rejections\"},{\"name\":\"sessions\",\"description\":\"Browser sessions\"},"
                  "{\"name\":\"operations\",\"description\":\"Long work that a node does for the "
                  "caller\"},"
                  "{\"name\":\"node\",\"description\":\"The node that receives the "
                  "request\"}]"));
    struct json_doc events = {0};
    int rc = json_parse(&events, slice_of(event_routes, sizeof event_routes), NULL, NULL);
    ASSERT(rc == 0);
    put_paths(x, &w, routes, n, &events);
    put_components(x, &w, &events);
    json_free(&events);
    json_end_object(&w);
}
