/* Writes the registry's responses: errors and schemas, in the formats that clients expect. */
#include "registry/internal.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "protobuf/text.h"

#include <stdio.h>

void registry_put_error(struct bytes *out, int error_code, struct slice message)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "error_code", error_code);
    json_member_string(&w, "message", message);
    json_end_object(&w);
}

void registry_fail(struct registry_ctx *x, enum registry_error code, const char *fmt, ...)
{
    struct bytes message = {0};
    va_list ap;
    va_start(ap, fmt);
    bytes_vprintf(&message, fmt, ap);
    va_end(ap);
    if (x->would_resolve && code == NOT_PERMITTED)
        bytes_add_str(&message, ". The schema resolves to the contract's without loss, so "
                                "value.accept: resolvable would accept it as it is");
    x->out->status = code < 1000 ? (int)code : (int)code / 100;
    bytes_clear(&x->out->body);
    registry_put_error(&x->out->body, (int)code, bytes_slice(&message));
    bytes_free(&message);
}

void registry_need_token(struct registry_ctx *x)
{
    registry_fail(
        x, TOKEN_NEEDED,
        "This needs the admin token, as a bearer token or as the basic authentication password "
        "with any user name; it is in the file \"token\" in a node's data directory");
}

int registry_error_code(int status, struct slice problem_code)
{
    if (status == 401 || status == 403)
        return status * 100 + 1; /* 40101, 40301 */
    if (status == 413)
        return SCHEMA_TOO_LARGE;
    if (slice_starts(problem_code, SLICE_LIT("controller.")))
        return NO_CONTROLLER;
    if (status == 503)
        return NOT_FORWARDED;
    return status == 500 ? STORE_FAILED : status;
}

bool registry_has_path(struct slice path)
{
    static const char *const roots[] = {
        "/subjects",     "/schemas",       "/config",      "/mode",      "/contexts",
        "/associations", "/compatibility", "/v1/metadata", "/exporters", "/dek-registry"};
    if (path.n == 1)
        return true;
    for (size_t i = 0; i < sizeof roots / sizeof *roots; i++) {
        size_t n = strlen(roots[i]);
        if (slice_starts(path, slice_str(roots[i])) &&
            (path.n == n || path.p[n] == '/' || path.p[n] == ':'))
            return true;
    }
    return false;
}

void registry_json(struct registry_ctx *x, struct json_writer *w)
{
    x->out->status = 200;
    bytes_clear(&x->out->body);
    json_writer_init(w, &x->out->body);
}

static const struct {
    const char *name;
    enum schema_format format;
} types[] = {{"AVRO", SCHEMA_AVRO},
             {"JSON", SCHEMA_JSON},
             {"PROTOBUF", SCHEMA_PROTOBUF},
             {"MSGPACK", SCHEMA_MSGPACK}};

const char *registry_type_name(enum schema_format f)
{
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (types[i].format == f)
            return types[i].name;
    return NULL;
}

bool registry_type_parse(struct slice name, enum schema_format *out)
{
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (slice_eq_nocase(name, slice_str(types[i].name))) {
            *out = types[i].format;
            return true;
        }
    return false;
}

static void put_guid(struct json_writer *w, const uint8_t guid[16])
{
    char text[37];
    for (size_t i = 0, at = 0; i < 16; i++)
        at += (size_t)snprintf(text + at, sizeof text - at, "%s%02x",
                               i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", guid[i]);
    json_member_cstr(w, "guid", text);
}

static void put_references(struct json_writer *w, const struct view_reference *r, size_t n)
{
    json_name(w, "references");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        json_begin_object(w);
        json_member_string(w, "name", r[i].name);
        json_member_string(w, "subject", r[i].subject);
        json_member_int(w, "version", r[i].version);
        json_end_object(w);
    }
    json_end_array(w);
}

static struct slice resolved_text(struct registry_ctx *x, const struct view_schema *schema,
                                  struct slice text)
{
    struct schema_reference *refs = NULL;
    struct bytes out = {0};
    size_t n = 0, missing;
    if (view_references(x->view, schema->context, schema->reference, schema->references_n, x->arena,
                        &refs, &n, &missing) &&
        schema_convert(schema->format, text, refs, n, SCHEMA_AS_RESOLVED, &out))
        text = arena_copy(x->arena, bytes_slice(&out));
    bytes_free(&out);
    return text;
}

/* Protobuf clients send and request either .proto text or a base64 FileDescriptorProto. */
struct slice registry_schema_text(struct registry_ctx *x, const struct view_schema *schema,
                                  const struct view_version *version, struct registry_files *files)
{
    struct slice text = view_schema_text(schema, x->arena);
    struct proto_text from = {.text = text};
    struct proto_text_error error;
    struct schema_reference *refs = NULL;
    struct bytes out = {0};
    size_t missing;
    bool packed = !text.n || !slice_find(text, ';');
    struct slice body = x->call ? x->call->body : SLICE_NULL;
    /* A client that registers or looks up a descriptor uses the response to decode values. */
    bool asked = x->call && (slice_eq_str(registry_query(x, "format", 0), "serialized") ||
                             (body.n > 0 && !slice_find(body, ';')));
    registry_files(x, schema, version, text, files);
    if (schema->format == SCHEMA_AVRO && x->call &&
        slice_eq_str(registry_query(x, "format", 0), "resolved"))
        return resolved_text(x, schema, text);
    if (schema->format != SCHEMA_PROTOBUF || packed == asked ||
        !view_references(x->view, schema->context, schema->reference, schema->references_n,
                         x->arena, &refs, &from.refs_n, &missing))
        return files->n ? files->text : text;
    from.refs = refs;
    if (proto_text_read(&from, asked ? PROTO_TEXT_BASE64 : PROTO_TEXT_PROTO, &out, &error))
        text = arena_copy(x->arena, bytes_slice(&out));
    bytes_free(&out);
    return text;
}

void registry_put_schema(struct registry_ctx *x, struct json_writer *w,
                         const struct view_subject *subject, const struct view_version *version,
                         const struct view_schema *schema)
{
    if (subject) {
        json_member_string(w, "subject",
                           registry_name_text(subject->context, subject->name, x->arena));
        json_member_int(w, "version", version->version);
        json_member_int(w, "id", schema->id);
    }
    struct registry_files files;
    struct slice text = registry_schema_text(x, schema, version, &files);
    put_guid(w, schema->guid);
    json_member_cstr(w, "schemaType", registry_type_name(schema->format));
    if (files.n)
        put_references(w, files.reference, files.n);
    else if (schema->references_n)
        put_references(w, schema->reference, schema->references_n);
    if (schema->metadata.n) {
        json_name(w, "metadata");
        json_put_raw(w, schema->metadata);
    }
    if (schema->rules.n) {
        json_name(w, "ruleSet");
        json_put_raw(w, schema->rules);
    }
    json_member_string(w, "schema", text);
    if (subject && version->deleted)
        json_member_bool(w, "deleted", true);
}

void registry_put_version(struct registry_ctx *x, const struct view_subject *subject,
                          const struct view_version *version)
{
    struct json_writer w;
    registry_json(x, &w);
    json_begin_object(&w);
    registry_put_schema(x, &w, subject, version, version->schema);
    json_end_object(&w);
}
