/* /openapi.json: OpenAPI 3.1 made of the route tables, components.json and the documents' field
 * tables, so that none can name what another lacks. tests/unit/api compares them, and
 * tests/system/tools/openapi.py makes requests from it and holds the API to them. */
#include "api/internal.h"

#include "base/check.h"
#include "base/version.h"
#include "bodies/bodies.h"
#include "routes/route.h"

/* An array of objects with components, at their top or in the member `components`. */
static const uint8_t components[] = {
#include "components.inc"
};

static void put_reference(struct api_ctx *x, struct json_writer *w, const char *kind,
                          const char *name)
{
    json_begin_object(w);
    json_name(w, "$ref");
    json_put_cstr(w, arena_printf(x->arena, "#/components/%s/%s", kind, name));
    json_end_object(w);
}

static void put_content(struct api_ctx *x, struct json_writer *w, const struct route_content *c)
{
    json_name(w, "content");
    json_begin_object(w);
    for (; c->type; c++) {
        json_name(w, c->type);
        json_begin_object(w);
        json_name(w, "schema");
        if (c->schema && *c->schema != '{')
            put_reference(x, w, "schemas", c->schema);
        else
            json_put_raw(w, slice_str(c->schema ? c->schema : "{\"type\":\"string\"}"));
        json_end_object(w);
    }
    json_end_object(w);
}

/* What a segment of a path can be; groups may have any name. */
static const char *segment_form(const char *path, struct slice name)
{
    bool number = strncmp(path, "/v1/nodes", 9) == 0 || strncmp(path, "/v1/proposals", 13) == 0 ||
                  strncmp(path, "/v1/changes", 11) == 0 || strncmp(path, "/v1/erasures", 12) == 0 ||
                  strstr(path, "/partitions/{id}") != NULL;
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

static void put_parameter_schema(struct json_writer *w, const struct parameter *p)
{
    json_begin_object(w);
    if (p->type == PARAMETER_TEXTS) {
        json_member_cstr(w, "type", "array");
        json_name(w, "items");
        json_begin_object(w);
    }
    json_member_cstr(w, "type",
                     p->type == PARAMETER_INT    ? "integer"
                     : p->type == PARAMETER_BOOL ? "boolean"
                                                 : "string");
    if (p->type == PARAMETER_INT)
        json_member_int(w, "minimum", p->least);
    if (p->type == PARAMETER_INT && p->most)
        json_member_int(w, "maximum", p->most);
    if (p->preset)
        json_member_int(w, "default", p->preset);
    if (p->type == PARAMETER_TIME)
        json_member_cstr(w, "format", "date-time");
    if (p->pattern)
        json_member_cstr(w, "pattern", p->pattern);
    if (p->choices_n && p->type != PARAMETER_BOOL) {
        json_name(w, "enum");
        json_begin_array(w);
        for (size_t i = 0; i < p->choices_n; i++)
            json_put_cstr(w, p->choices[i]);
        json_end_array(w);
    }
    if (p->type == PARAMETER_TEXTS)
        json_end_object(w);
    json_end_object(w);
}

static void put_parameter(struct json_writer *w, enum parameter_id id)
{
    static const char *const places[] = {"query", "path", "header"};
    const struct parameter *p = parameter_of(id);
    bool required = p->required || p->in == PARAMETER_IN_PATH;
    json_begin_object(w);
    json_member_cstr(w, "name", p->name);
    json_member_cstr(w, "in", places[p->in]);
    json_member_cstr(w, "description", p->about);
    if (required || id < PARAM_ADMIN_END)
        json_member_bool(w, "required", required);
    if (id == PARAM_SEND_IDEMPOTENCY_KEY) /* in Go, it would have the name of the header */
        json_member_cstr(w, "x-go-name", "IdempotencyKeyInQuery");
    if (p->example)
        json_member_cstr(w, "example", p->example);
    json_name(w, "schema");
    if (p->schema)
        json_put_raw(w, slice_str(p->schema));
    else
        put_parameter_schema(w, p);
    json_end_object(w);
}

static const char *component_of(enum parameter_id id)
{
    const struct parameter *p = parameter_of(id);
    return p->component ? p->component : p->name;
}

static void put_parameters(struct api_ctx *x, struct json_writer *w, const enum parameter_id *id)
{
    for (; id && *id; id++)
        if (*id < PARAM_ADMIN_END)
            put_reference(x, w, "parameters", component_of(*id));
        else
            put_parameter(w, *id);
}

static void put_response(struct api_ctx *x, struct json_writer *w, const struct route_response *r)
{
    json_begin_object(w);
    json_member_cstr(w, "description", r->about);
    if (r->content)
        put_content(x, w, r->content);
    json_end_object(w);
}

static void put_responses(struct api_ctx *x, struct json_writer *w, const struct route_response *r,
                          const char *problem)
{
    json_name(w, "responses");
    json_begin_object(w);
    for (; r->status > 0; r++) {
        json_name(w, arena_printf(x->arena, "%d", r->status));
        put_response(x, w, r);
    }
    for (int i = 0; i < 2; i++) {
        json_name(w, i ? "5XX" : "4XX");
        if (r->status == ROUTE_FAILURE)
            put_response(x, w, r);
        else
            put_reference(x, w, "responses", problem);
    }
    json_end_object(w);
}

/* `admin` is NULL for a route of the gateway. */
static void put_operation(struct api_ctx *x, struct json_writer *w, const struct route *r,
                          const struct api_route *admin)
{
    char *method = arena_strdup(x->arena, slice_str(r->method));
    for (char *c = method; *c; c++)
        *c |= 0x20;
    json_name(w, method);
    json_begin_object(w);
    json_member_cstr(w, "operationId", r->operation);
    json_member_cstr(w, "summary", r->summary);
    if (r->about)
        json_member_cstr(w, "description", r->about);
    json_name(w, "tags");
    json_begin_array(w);
    json_put_cstr(w, admin ? admin->tag : "events");
    json_end_array(w);
    if (admin && admin->access == API_OPEN) {
        json_name(w, "security");
        json_put_raw(w, SLICE_LIT("[]"));
    }
    json_name(w, "parameters");
    json_begin_array(w);
    if (admin)
        put_path_parameters(w, r->path);
    put_parameters(x, w, r->parameters);
    if (admin && admin->conditional)
        put_parameters(x, w,
                       PARAMS(PARAM_IF_MATCH, PARAM_IF_NONE_MATCH, PARAM_IDEMPOTENCY_KEY,
                              PARAM_X_WRIT_REASON));
    json_end_array(w);
    if (r->body) {
        json_name(w, "requestBody");
        json_begin_object(w);
        json_member_bool(w, "required", r->body_required);
        put_content(x, w, r->body);
        json_end_object(w);
    }
    put_responses(x, w, r->responses,
                  admin && admin->handle == api_registry ? "RegistryProblem" : "Problem");
    json_end_object(w);
}

static void put_admin_operation(struct api_ctx *x, struct json_writer *w, const struct api_route *r)
{
    const struct route_content *content =
        ROUTE_CONTENT({r->response ? "application/json" : "text/plain", r->response});
    const struct route_content *progress = ROUTE_CONTENT({"application/json", "SearchProgress"});
    struct route_response responses[3] = {
        {r->status, r->summary, r->status == 204 || r->status == 101 ? NULL : content}};
    if (strcmp(r->method, "PUT") == 0 && r->handle != api_registry)
        responses[1] = (struct route_response){201, "Created", content};
    if (!strcmp(r->operation, "erase") || !strcmp(r->operation, "exportPersonalData"))
        responses[1] = (struct route_response){202, "The search goes on", progress};
    if (r->handle == api_readyz)
        responses[1] =
            (struct route_response){503, "Not ready; the response lists the reasons", content};
    bool optional = !r->request || !strcmp(r->request, "JoinTokenRequest") ||
                    !strcmp(r->request, "ReplaceRequest") || !strcmp(r->request, "BackupReport") ||
                    !strcmp(r->request, "ProposalDecision") ||
                    !strcmp(r->request, "RedriveExpressions");
    const char *about =
        strcmp(r->method, "PUT") == 0 && r->request && strstr(r->request, "Document")
            ? "The body can also be the response to a GET of this path, with the "
              "document in its member `document`."
            : NULL;
    struct route route = {.method = r->method,
                          .path = r->path,
                          .operation = r->operation,
                          .summary = r->summary,
                          .about = about,
                          .parameters = r->query,
                          .body =
                              r->request ? ROUTE_CONTENT({"application/json", r->request}) : NULL,
                          .body_required = !optional,
                          .responses = responses};
    put_operation(x, w, &route, r);
}

/* The gateway's routes follow the n admin routes. */
static const char *path_at(const struct api_route *routes, size_t n, size_t i)
{
    return i < n ? routes[i].path : event_routes[i - n].path;
}

static void put_paths(struct api_ctx *x, struct json_writer *w, const struct api_route *routes,
                      size_t n)
{
    json_name(w, "paths");
    json_begin_object(w);
    for (size_t i = 0; i < n + EVENT_ROUTES; i++) {
        const char *path = path_at(routes, n, i);
        bool seen = false;
        for (size_t k = 0; k < i && !seen; k++)
            seen = strcmp(path_at(routes, n, k), path) == 0;
        if (seen)
            continue;
        json_name(w, path);
        json_begin_object(w);
        for (size_t k = i; k < n; k++)
            if (strcmp(routes[k].path, path) == 0)
                put_admin_operation(x, w, &routes[k]);
        for (const struct route *r = event_routes; r < event_routes + EVENT_ROUTES; r++)
            if (r->operation && strcmp(r->path, path) == 0)
                put_operation(x, w, r, NULL);
        json_end_object(w);
    }
    json_end_object(w);
}

/* TopicDocument and its like, as PUT takes them. NamedTopic and its like, which require kind and
 * name, as a set of documents takes them; AnyDocument is one of those. */
static void put_documents(struct api_ctx *x, struct json_writer *w)
{
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++) {
        json_name(w, arena_printf(x->arena, "%sDocument", document_kind_name(kind)));
        document_describe(kind, true, w);
        json_name(w, arena_printf(x->arena, "Named%s", document_kind_name(kind)));
        document_describe(kind, false, w);
    }
    json_name(w, "AnyDocument");
    json_begin_object(w);
    json_name(w, "oneOf");
    json_begin_array(w);
    for (enum document_kind kind = 0; kind < DOCUMENT_KINDS; kind++)
        put_reference(x, w, "schemas", arena_printf(x->arena, "Named%s", document_kind_name(kind)));
    json_end_array(w);
    json_end_object(w);
}

/* Merges one kind of component from all files. */
static void put_part(struct api_ctx *x, struct json_writer *w, const struct json_doc *doc,
                     const char *kind)
{
    json_name(w, kind);
    json_begin_object(w);
    if (strcmp(kind, "schemas") == 0) {
        put_documents(x, w);
        body_write_schemas(w);
    }
    for (uint32_t file = json_first(doc, 0); file != JSON_NONE; file = json_sibling(doc, 0, file)) {
        uint32_t inner = json_get(doc, file, "components");
        uint32_t part = json_get(doc, inner == JSON_NONE ? file : inner, kind);
        for (uint32_t k = part == JSON_NONE ? JSON_NONE : json_first(doc, part); k != JSON_NONE;
             k = json_sibling(doc, part, k + 1)) {
            json_name_slice(w, json_raw(doc, k));
            json_put_raw(w, json_raw(doc, k + 1));
        }
    }
    json_end_object(w);
}

static void put_components(struct api_ctx *x, struct json_writer *w)
{
    struct json_doc doc = {0};
    int rc = json_parse(&doc, slice_of(components, sizeof components), NULL, NULL);
    ASSERT(rc == 0);
    json_name(w, "components");
    json_begin_object(w);
    put_part(x, w, &doc, "schemas");
    json_name(w, "parameters");
    json_begin_object(w);
    const char *last = "";
    for (enum parameter_id id = PARAM_NONE + 1; id < PARAM_ADMIN_END; last = component_of(id++)) {
        if (strcmp(component_of(id), last) == 0)
            continue;
        json_name(w, component_of(id));
        put_parameter(w, id);
    }
    json_end_object(w);
    put_part(x, w, &doc, "responses");
    put_part(x, w, &doc, "securitySchemes");
    json_end_object(w);
    json_free(&doc);
}

void api_openapi(struct api_ctx *x, const struct api_route *routes, size_t n)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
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
                  "quotas\"},{\"name\":\"links\",\"description\":\"Copying from another cluster\"},"
                  "{\"name\":\"webhooks\",\"description\":\"Delivery of records to "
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
    put_paths(x, &w, routes, n);
    put_components(x, &w);
    json_end_object(&w);
    api_json(x, 200, &w);
    api_openapi_spell(&w, bytes_slice(&text));
    bytes_free(&text);
}
