/* writ export --schemas: the topics' schemas as files for code generators. */
#include "base/json_read.h"
#include "base/json_value.h"
#include "cli/contracts/contracts.h"
#include "cli/contracts/load.h"
#include "generate/schemas/export.h"

static const struct json_limits limits = {.max_depth = 512};

struct selection {
    struct json_doc doc; /* a list of documents */
    struct exported_schema *schema;
    size_t n, topics_n;
};

static int read_files(struct cli *c, struct bytes *out)
{
    struct documents d = {.team = "unknown"}; /* a channel needs no team for this purpose */
    const char *path;
    int rc = 0;
    for (size_t i = 0; rc == 0 && (path = cli_value_at(c, "file", i)) != NULL; i++)
        rc = cli_load(c, &d, path);
    bytes_add_slice(out, bytes_slice(&d.json));
    documents_free(&d);
    return rc;
}

/* The list has only the topics that the caller may see. */
static int fetch_contracts(struct cli *c, struct bytes *out)
{
    struct bytes path = {0}, prefix = {0}, items = {0};
    struct json_doc doc = {0};
    const char *topic = cli_value(c, "topic");
    if (topic)
        bytes_add(&prefix, topic, strcspn(topic, "*"));
    bytes_add_str(&path, "/v1/topics");
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "prefix", prefix.n > 0 ? bytes_cstr(&prefix) : NULL);
    int rc = answer_list(c, bytes_cstr(&path), &items);
    if (rc == 0 && json_parse(&doc, bytes_slice(&items), &limits, NULL) != 0)
        rc = cli_fail(CLI_UNREACHABLE, "the response is not a list of topics");
    const char *separator = "";
    JSON_EACH (item, &doc, rc == 0 ? 0 : JSON_NONE) {
        uint32_t document = json_get(&doc, item, "document");
        if (json_type(&doc, document) != JSON_OBJECT)
            continue;
        bytes_add_str(out, separator);
        bytes_add_slice(out, json_raw(&doc, document));
        separator = ",";
    }
    json_free(&doc);
    bytes_free(&path);
    bytes_free(&prefix);
    bytes_free(&items);
    return rc;
}

/* As in the cluster, a pattern is a name, or a prefix and '*'. */
static bool matches(const char *pattern, struct slice name)
{
    size_t n = strlen(pattern);
    return n > 0 && pattern[n - 1] == '*' ? slice_starts(name, slice_of(pattern, n - 1))
                                          : slice_eq_str(name, pattern);
}

static bool is_selected(const struct cli *c, const struct json_doc *doc, uint32_t document,
                        struct arena *a)
{
    const char *team = cli_value(c, "team"), *topic = cli_value(c, "topic");
    return json_type(doc, document) == JSON_OBJECT &&
           slice_eq_str(json_get_text(doc, document, "kind", a), "Topic") &&
           (!team || slice_eq_str(json_get_text(doc, document, "team", a), team)) &&
           (!topic || matches(topic, json_get_text(doc, document, "name", a)));
}

/* No node has validated a schema that comes from a file. */
static int check_schema(const struct exported_schema *s, bool has_references)
{
    struct schema *compiled = NULL;
    struct err err = {0};
    if (has_references)
        return cli_fail(CLI_REFUSED,
                        "%.*s: resolving value.references requires a cluster; apply the contract, "
                        "and export without -f",
                        SLICE_FMT(s->topic));
    int rc = schema_compile(s->format, s->text, NULL, 0, NULL, &compiled, NULL, &err);
    schema_unref(compiled);
    return rc == 0 ? 0
                   : cli_fail(CLI_REFUSED, "%.*s: %s.schema: %s", SLICE_FMT(s->topic),
                              s->is_key ? "key" : "value", err.msg);
}

static int add_schema(const struct cli *c, struct selection *all, uint32_t topic, bool is_key,
                      struct arena *a)
{
    const struct json_doc *doc = &all->doc;
    uint32_t part = json_get(doc, topic, is_key ? "key" : "value");
    uint32_t text = json_type(doc, part) == JSON_OBJECT ? json_get(doc, part, "schema") : JSON_NONE;
    if (json_type(doc, text) == JSON_NULL || json_raw(doc, text).n == 0)
        return 0;
    struct exported_schema s = {
        .topic = json_get_text(doc, topic, "name", a),
        .is_key = is_key,
        .text =
            json_type(doc, text) == JSON_STRING ? json_string(doc, text, a) : json_raw(doc, text),
        .type = is_key ? SLICE_NULL : json_get_string(doc, topic, "type", a)};
    if (!schema_format_parse(json_get_text(doc, part, "format", a), &s.format) ||
        s.format == SCHEMA_BYTES)
        return cli_fail(CLI_REFUSED,
                        "%.*s: a schema needs the format json, avro, protobuf or msgpack",
                        SLICE_FMT(s.topic));
    all->schema[all->n++] = s;
    uint32_t references = json_get(doc, part, "references");
    return cli_value(c, "file") ? check_schema(&s, json_type(doc, references) == JSON_OBJECT &&
                                                       doc->node[references].count > 0)
                                : 0;
}

static int select_schemas(const struct cli *c, struct selection *all, struct arena *a)
{
    int rc = 0;
    all->schema = arena_zalloc(a, 2 * (size_t)all->doc.node[0].count + 1, sizeof *all->schema);
    JSON_EACH (topic, &all->doc, 0) {
        size_t before = all->n;
        if (rc != 0 || !is_selected(c, &all->doc, topic, a))
            continue;
        rc = add_schema(c, all, topic, false, a);
        rc = rc != 0 ? rc : add_schema(c, all, topic, true, a);
        all->topics_n += all->n > before;
    }
    return rc == 0 && all->n == 0 ? cli_fail(CLI_REFUSED, "no selected topic has a schema%s",
                                             cli_value(c, "file") ? "" : " that you may see")
                                  : rc;
}

static int print_result(const struct cli *c, const struct selection *all, size_t files_n,
                        size_t removed_n)
{
    struct bytes json = {0};
    struct json_writer w;
    if (c->format == CLI_TABLE) {
        (void)printf("%s: %zu file%s for %zu topic%s", cli_value(c, "schemas"), files_n,
                     files_n == 1 ? "" : "s", all->topics_n, all->topics_n == 1 ? "" : "s");
        if (removed_n > 0)
            (void)printf("; removed %zu of an earlier export", removed_n);
        (void)printf("\n");
        return CLI_DONE;
    }
    json_writer_init(&w, &json);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    for (const struct exported_schema *s = all->schema; s < all->schema + all->n; s++) {
        json_begin_object(&w);
        json_member_text(&w, "topic", s->topic);
        json_member_cstr(&w, "part", s->is_key ? "key" : "value");
        json_member_cstr(&w, "file", s->path);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_end_object(&w);
    int rc = output_value(c, bytes_slice(&json));
    bytes_free(&json);
    return rc;
}

static int check_options(struct cli *c)
{
    static const char *const others[] = {"asyncapi", "no-observed", "services"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (cli_flag(c, others[i]))
            return cli_usage(c, "--%s cannot be combined with --schemas", others[i]);
    if (cli_value(c, "parameter") && !cli_value(c, "file"))
        return cli_usage(c, "--parameter requires -f");
    if (cli_value_at(c, "topic", 1))
        return cli_usage(c, "give --topic once; it may be a pattern such as 'shop.*'");
    return cli_value(c, "schemas")[0] == '\0' ? cli_usage(c, "--schemas needs a directory") : 0;
}

int export_schemas(struct cli *c)
{
    struct schema_export e = {0};
    struct selection all = {0};
    struct bytes text = {0};
    size_t removed_n = 0;
    int rc = check_options(c);
    if (rc != 0)
        return rc;
    arena_init(&e.arena, 0);
    bytes_add_u8(&text, '[');
    rc = cli_value(c, "file") ? read_files(c, &text) : fetch_contracts(c, &text);
    bytes_add_u8(&text, ']');
    if (rc == 0 && json_parse(&all.doc, bytes_slice(&text), &limits, NULL) != 0)
        rc = cli_fail(CLI_REFUSED, "the documents are nested too deeply");
    if (rc == 0)
        rc = select_schemas(c, &all, &e.arena);
    if (rc == 0) {
        schema_export_make(&e, all.schema, all.n);
        rc = e.error ? cli_fail(CLI_REFUSED, "%s", e.error)
                     : export_directory_update(cli_value(c, "schemas"), &e, &removed_n);
    }
    if (rc == 0) {
        (void)fputs(bytes_cstr(&e.notes), stderr);
        rc = print_result(c, &all, e.files_n, removed_n);
    }
    schema_export_free(&e);
    json_free(&all.doc);
    bytes_free(&text);
    return rc;
}
