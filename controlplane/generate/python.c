#include "generate/python.h"

#include "base/codec.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "generate/messages.h"
#include "generate/python_async.h"
#include "generate/runtime_files.h"

enum { OTHER_FILES = 3 }; /* __init__.py, py.typed and pyproject.toml */

struct package {
    struct generated *out;
    struct slice name;
    struct names modules;
    struct map shared; /* as in struct module */
    bool avro;
};

static void add_file(struct package *p, const char *name, struct slice text)
{
    struct generated *g = p->out;
    g->file[g->files_n++] = (struct generated_file){
        .path = arena_printf(&g->arena, "%.*s/%s", SLICE_FMT(p->name), name), .text = text};
}

void generated_note(struct generated *g, struct slice topic, struct slice lines)
{
    while (lines.n > 0) {
        const uint8_t *end = slice_find(lines, '\n');
        size_t n = end ? (size_t)(end - lines.p) : lines.n;
        bytes_printf(&g->notes, "%.*s: %.*s\n", SLICE_FMT(topic), (int)n, (const char *)lines.p);
        lines = slice_from(lines, end ? n + 1 : n);
    }
}

static void add_note(struct package *p, struct slice topic, const char *text)
{
    generated_note(p->out, topic, slice_str(text));
}

/* ---- A contract's fields ---- */

static bool is_true(const struct json_doc *doc, uint32_t i)
{
    return i != JSON_NONE && json_type(doc, i) == JSON_TRUE;
}

/* Writes the list as a Python tuple. `more` is one additional name, or a null slice. */
static void put_names(const struct json_doc *doc, uint32_t list, struct slice more,
                      const char *name, struct arena *a, struct bytes *out)
{
    size_t n = 0;
    if (json_first(doc, list) == JSON_NONE && !more.p)
        return;
    bytes_printf(out, "    %s=(", name);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice text = json_string_or_null(doc, i, a);
        bytes_add_str(out, n++ ? ", " : "");
        python_string(text, out);
        more = slice_eq(text, more) ? SLICE_NULL : more;
    }
    if (more.p) {
        bytes_add_str(out, n++ ? ", " : "");
        python_string(more, out);
    }
    bytes_add_str(out, n == 1 ? ",),\n" : "),\n");
}

/* Empty if the document leaves it to the cluster, from which the producer then learns it. A topic
 * that was created with the edition has murmur2, which a node of release 0.7.0 does not report. */
static struct slice partitioner_of(const struct json_doc *doc, uint32_t k, struct arena *a)
{
    struct slice hash = json_string_or_null(doc, topic_field(doc, k, "key", "partitioner"), a);
    uint32_t edition = json_get(doc, k, "edition");
    bool has_edition =
        json_type(doc, edition) != JSON_NULL && !json_string_is(doc, edition, SLICE_LIT("none"));
    return !hash.n && has_edition ? SLICE_LIT("murmur2") : hash;
}

void generated_note_partitioner(struct generated *g, const struct json_doc *doc, uint32_t contract)
{
    struct arena *a = &g->arena;
    struct slice hash = partitioner_of(doc, contract, a);
    struct slice format = json_string_or_null(doc, topic_field(doc, contract, "key", "format"), a);
    struct slice cleanup =
        json_string_or_null(doc, topic_field(doc, contract, "retention", "cleanup"), a);
    bool is_keyed = (format.n && !slice_eq_str(format, "any") && !slice_eq_str(format, "none")) ||
                    is_true(doc, topic_field(doc, contract, "key", "required")) ||
                    slice_starts(cleanup, SLICE_LIT("compact"));
    if (is_keyed && slice_eq_str(hash, "any"))
        generated_note(g, json_get_text(doc, contract, "name", a),
                       SLICE_LIT("it has keys and key.partitioner: any, so one key can go to two "
                                 "partitions: the default package hashes keys with CRC-32, and "
                                 "the package for asyncio with murmur2"));
}

/* Writes what an inbox needs to identify a record, and to know when it cannot return. */
static void put_identity(const struct json_doc *doc, uint32_t k, struct arena *a, struct bytes *out)
{
    struct slice id = json_string_or_null(doc, topic_field(doc, k, "once", "id"), a);
    struct slice header = json_string_or_null(doc, topic_field(doc, k, "once", "header"), a);
    struct slice cleanup = json_string_or_null(doc, topic_field(doc, k, "retention", "cleanup"), a);
    if (header.n) {
        bytes_add_str(out, "    once_header=");
        python_string(header, out);
        bytes_add_str(out, ",\n");
    }
    if (slice_eq_str(id, "signature") ||
        json_string_or_null(doc, topic_field(doc, k, "signing", "replay"), a).n)
        bytes_add_str(out, "    once_signature=True,\n");
    if (slice_eq_str(id, "cloudevent"))
        bytes_add_str(out, "    once_cloudevent=True,\n");
    if (slice_starts(cleanup, SLICE_LIT("compact")))
        bytes_add_str(out, "    compacted=True,\n");
}

void generated_put_record_rules(const struct json_doc *doc, uint32_t k, struct arena *a,
                                struct bytes *out)
{
    int64_t most;
    struct slice limit = json_string_or_null(doc, topic_field(doc, k, "limits", "record"), a);
    if (!json_string_is(doc, topic_field(doc, k, "value", "formats"), SLICE_LIT("annotate")))
        bytes_add_str(out, "    formats_count=True,\n");
    if (is_true(doc, topic_field(doc, k, "key", "required")))
        bytes_add_str(out, "    key_required=True,\n");
    put_names(doc, topic_field(doc, k, "headers", "required"),
              json_string_or_null(doc, topic_field(doc, k, "once", "header"), a), "headers", a,
              out);
    if (limit.p && size_parse(limit, &most) && most > 0)
        bytes_printf(out, "    most_bytes=%lld,\n", (long long)most);
}

/* Writes the rules that the producer checks in addition to a record's value. */
static void put_rules(const struct json_doc *doc, uint32_t k, struct arena *a, struct bytes *out)
{
    struct slice cleanup = json_string_or_null(doc, topic_field(doc, k, "retention", "cleanup"), a);
    generated_put_record_rules(doc, k, a, out);
    if (slice_eq_str(json_string_or_null(doc, topic_field(doc, k, "key", "format"), a), "string"))
        bytes_add_str(out, "    key_text=True,\n");
    if (is_true(doc, topic_field(doc, k, "signing", "required")))
        bytes_add_str(out, "    signed=True,\n");
    put_names(doc, topic_field(doc, k, "signing", "headers"), SLICE_NULL, "signed_headers", a, out);
    struct slice tombstones =
        json_string_or_null(doc, topic_field(doc, k, "value", "tombstones"), a);
    if (tombstones.n ? slice_eq_str(tombstones, "allow")
                     : slice_starts(cleanup, SLICE_LIT("compact")))
        bytes_add_str(out, "    deletes=True,\n");
    struct slice hash = partitioner_of(doc, k, a);
    if (slice_eq_str(hash, "murmur2") || slice_eq_str(hash, "crc32"))
        bytes_printf(out, "    partitioner=\"%.*s\",\n", SLICE_FMT(hash));
    put_identity(doc, k, a, out);
}

static void put_head(const struct module *m, struct slice topic, struct slice about,
                     bool has_messages, struct bytes *out)
{
    bytes_add_str(out, m->has_shared ? "# ruff: noqa: F401, I001, RUF100\n" : "");
    bytes_printf(out, "\"\"\"Topic %.*s", SLICE_FMT(topic));
    bytes_add_str(out, about.n ? ": " : "");
    python_sentence(about, 1000, out);
    bytes_add_str(out,
                  "\n\nMade from its contract by `writ generate python`; changes would be lost.\n"
                  "\"\"\"\nfrom __future__ import annotations\n\n");
    if (m->classes.n)
        bytes_printf(out, "from dataclasses import dataclass%s\n", m->field ? ", field" : "");
    if (m->date || m->datetime)
        bytes_printf(out, "from datetime import %s%s%s\n", m->date ? "date" : "",
                     m->date && m->datetime ? ", " : "", m->datetime ? "datetime" : "");
    if (m->decimal)
        bytes_add_str(out, "from decimal import Decimal\n");
    if (m->any || m->class_var || m->literal) {
        bytes_add_str(out, "from typing import ");
        bytes_add_str(out, m->any ? "Any" : "");
        bytes_printf(out, "%s%s", m->any && m->class_var ? ", " : "",
                     m->class_var ? "ClassVar" : "");
        bytes_printf(out, "%s%s\n", m->literal && (m->any || m->class_var) ? ", " : "",
                     m->literal ? "Literal" : "");
    }
    if (m->classes.n || m->date || m->datetime || m->decimal || m->any || m->class_var ||
        m->literal)
        bytes_add_u8(out, '\n');
    if (has_messages || m->runtime)
        bytes_printf(out, "from . import %s%s%s\n", has_messages ? "_messages" : "",
                     has_messages && m->runtime ? ", " : "", m->runtime ? "_writ" : "");
    bytes_add_str(out, "from ._writ import Topic\n");
    bytes_add_slice(out, bytes_slice(&m->imports));
}

/* "com.example.shop.OrderPlaced" -> OrderPlaced. Falls back to the topic's name. */
static struct slice root_name(struct slice type, struct slice topic)
{
    size_t from = type.n;
    while (from > 0 && type.p[from - 1] != '.' && type.p[from - 1] != '/')
        from--;
    return from < type.n ? slice_of(type.p + from, type.n - from) : topic;
}

/* The encoding of a topic's values or keys. */
struct coding {
    struct slice format, framing, schema; /* framing and schema are empty if absent */
    const char *type;
    bool is_resolvable;
};

static struct coding coding_of(const struct json_doc *doc, uint32_t k, const char *group,
                               struct arena *a)
{
    uint32_t schema = topic_field(doc, k, group, "schema");
    struct coding c = {.format = json_string_or_null(doc, topic_field(doc, k, group, "format"), a),
                       .framing =
                           json_string_or_null(doc, topic_field(doc, k, group, "framing"), a),
                       .schema = json_string_or_null(doc, schema, a),
                       .type = "bytes"};
    c.is_resolvable =
        json_string_is(doc, topic_field(doc, k, "value", "accept"), SLICE_LIT("resolvable"));
    if (!c.schema.p && schema != JSON_NONE && json_type(doc, schema) != JSON_NULL)
        c.schema = json_raw(doc, schema); /* the schema is inline JSON */
    /* Protobuf's framing also identifies the message type, so its bytes are passed through. */
    if (slice_eq_str(c.framing, "none") || slice_eq_str(c.format, "protobuf"))
        c.framing = SLICE_NULL;
    if (!slice_eq_str(c.format, "json") && !slice_eq_str(c.format, "avro") && !c.framing.n) {
        c.schema = SLICE_NULL;
        c.format = SLICE_LIT("bytes");
    }
    return c;
}

/* Sets c->type, adds its classes to the module, and notes which runtime files it needs.
 * `messages` is NULL for keys. */
static void find_type(struct package *p, struct module *m, struct coding *c, struct slice hint,
                      struct messages *messages)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc tree = {0};
    bool avro = slice_eq_str(c->format, "avro");
    bool typed = avro || slice_eq_str(c->format, "json");
    if (typed && c->schema.n && !json_parse(&tree, c->schema, &limits, NULL))
        c->type = messages ? messages_type_of(messages, &tree, avro, hint)
                  : avro   ? type_of_avro(m, &tree, hint)
                           : type_of_json(m, &tree, hint);
    module_use(m, c->type);
    p->avro |= avro;
    json_free(&tree);
}

/* Writes the first arguments of the Topic constructor. */
static void put_coding(const struct coding *c, struct slice topic, const char *indent,
                       struct bytes *out)
{
    bytes_add_str(out, indent);
    python_string(topic, out);
    bytes_printf(out, ",\n%s%s,\n", indent, strcmp(c->type, "None") == 0 ? "type(None)" : c->type);
    bytes_printf(out, "%sformat=\"%.*s\",\n", indent, SLICE_FMT(c->format));
    if (c->framing.n)
        bytes_printf(out, "%sframing=\"%.*s\",\n", indent, SLICE_FMT(c->framing));
    if (c->framing.n && c->is_resolvable)
        bytes_printf(out, "%sresolvable=True,\n", indent);
    if (c->schema.n) {
        bytes_printf(out, "%sschema=", indent);
        python_string(c->schema, out);
        bytes_add_str(out, ",\n");
    }
}

static void put_module(struct package *p, const struct json_doc *doc, uint32_t k,
                       struct slice topic)
{
    struct arena *a = &p->out->arena;
    struct module m = {.arena = a, .shared = &p->shared};
    struct slice name = name_choose(&p->modules, NAME_MODULE, topic, a);
    struct bytes text = {0};
    struct coding value = coding_of(doc, k, "value", a), key = coding_of(doc, k, "key", a);
    struct messages messages;
    messages_open(&messages, &m, doc, k);
    find_type(p, &m, &value, root_name(json_get_string(doc, k, "type", a), topic), &messages);
    if (key.schema.n)
        find_type(p, &m, &key, SLICE_LIT("Key"), NULL);
    const char *declared = messages_declare(&messages, name);
    put_head(&m, topic, json_get_string(doc, k, "description", a), declared != NULL, &text);
    bytes_add_slice(&text, bytes_slice(&m.text));
    bytes_printf(&text, "%sTOPIC: Topic[%s] = Topic(\n", m.text.n ? "\n\n" : "\n", value.type);
    put_coding(&value, topic, "    ", &text);
    put_rules(doc, k, a, &text);
    if (key.schema.n) {
        bytes_add_str(&text, "    key=Topic(\n");
        put_coding(&key, topic, "        ", &text);
        bytes_add_str(&text, "    ),\n");
    }
    if (declared)
        bytes_printf(&text, "    messages=%s,\n", declared);
    bytes_add_str(&text, ")\n");
    generated_note(p->out, topic, messages_finish(&messages, &text));
    add_file(p, arena_printf(a, "%.*s.py", SLICE_FMT(name)), arena_copy(a, bytes_slice(&text)));
    names_free(&m.classes);
    bytes_free(&m.text);
    bytes_free(&m.imports);
    bytes_free(&text);
}

static void put_topic(struct package *p, const struct json_doc *doc, uint32_t k)
{
    struct arena *a = &p->out->arena;
    struct slice topic = json_get_string(doc, k, "name", a);
    struct slice format = json_string_or_null(doc, topic_field(doc, k, "value", "format"), a);
    struct slice framing = json_string_or_null(doc, topic_field(doc, k, "value", "framing"), a);
    if (slice_eq_str(format, "protobuf") && framing.n && !slice_eq_str(framing, "none"))
        add_note(p, topic,
                 "its values are bytes here, as Protobuf serializers for registries write them");
    else if (slice_eq_str(format, "protobuf") || slice_eq_str(format, "msgpack"))
        add_note(p, topic, "its values are bytes here: only JSON and Avro become classes");
    generated_note_partitioner(p->out, doc, k);
    put_module(p, doc, k, topic);
    p->out->topics_n++;
}

static const char project[] = "# Made by `writ generate python`; changes would be lost.\n"
                              "[build-system]\n"
                              "requires = [\"setuptools>=61\"]\n"
                              "build-backend = \"setuptools.build_meta\"\n\n"
                              "[project]\n"
                              "name = \"%.*s\"\n"
                              "version = \"0.1.0\"\n"
                              "description = \"Topics as typed Python\"\n"
                              "requires-python = \">=3.10\"\n"
                              "dependencies = [\"confluent-kafka>=2\", " RUNTIME_DEPENDENCIES ", "
                              "\"jsonschema[format-nongpl]>=4.18\", \"jsonschema-rs>=0.68\"]\n\n"
                              "[project.optional-dependencies]\n"
                              "django = [\"django>=4.2\"]\n"
                              "sqlalchemy = [\"sqlalchemy>=2\"]\n\n"
                              "[tool.setuptools]\n"
                              "packages = [\"%.*s\"]\n\n"
                              "[tool.setuptools.package-data]\n"
                              "\"%.*s\" = [\"py.typed\"]\n\n"
                              "[tool.ruff.lint]\n"
                              "ignore = [\"PYI030\"] # unions come as the schemas have them\n";

static const char package_text[] =
    "\"\"\"Topics as typed Python, a module for each. Made by `writ generate python`; changes "
    "would be "
    "lost.\"\"\"\n"
    "from ._buffer import StillSending, Unsent\n"
    "from ._outbox import Outbox\n"
    "from ._outbox_table import RejectedRecord\n"
    "from ._writ import Consumer, Invalid, NotSent, Producer, Record, Topic\n\n"
    "__all__ = [\"Consumer\", \"Invalid\", \"NotSent\", \"Outbox\", \"Producer\", \"Record\", "
    "\"RejectedRecord\", \"StillSending\", \"Topic\", \"Unsent\"]\n";

bool generated_is_runtime_file(const char *name)
{
    static const char *const names[] = {"_behaviour.py", "_behaviour.txt", "_loops.py"};
    for (size_t i = 0; i < runtime_files_n; i++)
        if ((runtime_files[i].packages & RUNTIME_DEFAULT) &&
            strcmp(name, runtime_files[i].name) == 0)
            return true;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static bool is_needed(const struct package *p, const struct runtime_file *file)
{
    if (slice_starts(slice_str(file->name), SLICE_LIT("_avro")))
        return p->avro;
    return file->packages & RUNTIME_DEFAULT;
}

static void put_rest(struct package *p)
{
    struct generated *g = p->out;
    struct bytes text = {0};
    add_file(p, "__init__.py", slice_str(package_text));
    add_file(p, "py.typed", SLICE_LIT(""));
    for (size_t i = 0; i < runtime_files_n; i++) {
        if (!is_needed(p, &runtime_files[i]))
            continue;
        bytes_clear(&text);
        runtime_file_write(&runtime_files[i], &text);
        add_file(p, runtime_files[i].name, arena_copy(&g->arena, bytes_slice(&text)));
    }
    bytes_free(&text);
    g->file[g->files_n++] = (struct generated_file){
        .path = "pyproject.toml",
        .text = slice_str(arena_printf(&g->arena, project, SLICE_FMT(p->name), SLICE_FMT(p->name),
                                       SLICE_FMT(p->name)))};
}

void generate_python(const struct json_doc *documents, struct slice package, struct generated *out)
{
    struct package p = {.out = out};
    struct names scope = {0};
    size_t n = documents->node[0].count;
    *out = (struct generated){0};
    arena_init(&out->arena, 0);
    out->file = arena_alloc(&out->arena, (n + runtime_files_n + OTHER_FILES) * sizeof *out->file);
    p.name = name_choose(&scope, NAME_MODULE, package, &out->arena);
    for (uint32_t i = json_first(documents, 0); i != JSON_NONE; i = json_sibling(documents, 0, i))
        if (slice_eq_str(json_get_string(documents, i, "kind", &out->arena), "Topic"))
            put_topic(&p, documents, i);
    put_rest(&p);
    names_free(&scope);
    names_free(&p.modules);
    map_free(&p.shared);
}

void generated_free(struct generated *g)
{
    bytes_free(&g->notes);
    arena_free(&g->arena);
}
