#include "generate/async_topic.h"

#include "base/json_value.h"
#include "generate/messages.h"
#include "generate/python.h"
#include "schema/files.h"

enum { TOPIC_DESCRIPTION_BYTES_MAX = 1000 };

static const char *const format_names[ASYNC_FORMATS] = {"avro", "json", "msgpack", "protobuf"};

struct topic_module {
    struct async_topics *all;
    struct module m;
    struct messages messages;
    const char *declared; /* the expression for the messages, or NULL */
    const struct json_doc *doc;
    uint32_t contract;
    struct slice name;
    bool uses[ASYNC_FORMATS];
    struct bytes proto_imports, aliases, codecs;
    const char *error;
};

/* The keys or the values. */
struct topic_part {
    const char *group; /* "key" or "value" */
    const char *codec_class, *type;
    struct slice schema;
    struct bytes arguments; /* of the codec, after the type */
};

static uint32_t setting(const struct topic_module *t, const char *group, const char *name)
{
    return topic_field(t->doc, t->contract, group, name);
}

static struct slice setting_text(const struct topic_module *t, const char *group, const char *name)
{
    return json_string_or_null(t->doc, setting(t, group, name), t->m.arena);
}

static void put_text_argument(struct bytes *out, const char *name, struct slice text)
{
    bytes_printf(out, "    %s=", name);
    python_string(text, out);
    bytes_add_str(out, ",\n");
}

/* ---- JSON Schema and Avro ---- */

/* The last component of the contract's type, or else the schema's title or the topic's name. */
static struct slice root_class_name(const struct topic_module *t, const struct json_doc *schema)
{
    struct slice type = json_get_text(t->doc, t->contract, "type", t->m.arena);
    struct slice title = json_get_text(schema, 0, "title", t->m.arena);
    size_t from = type.n;
    while (from > 0 && type.p[from - 1] != '.' && type.p[from - 1] != '/')
        from--;
    return from < type.n ? slice_from(type, from) : title.n ? title : t->name;
}

static void declare_models(struct topic_module *t, struct topic_part *p, enum async_format format)
{
    static const struct json_limits limits = {.max_depth = 512};
    struct json_doc tree = {0};
    struct module *m = &t->m;
    size_t first_class = m->classes.n;
    bool is_key = strcmp(p->group, "key") == 0;
    if (p->schema.n == 0 || json_parse(&tree, p->schema, &limits, NULL) != 0) {
        t->error = arena_printf(m->arena, "%s.schema is missing or is not JSON", p->group);
    } else if (format == ASYNC_AVRO) {
        p->codec_class = "_format_avro.Avro";
        p->type = is_key ? type_of_avro(m, &tree, t->name)
                         : messages_type_of(&t->messages, &tree, true, t->name);
        bytes_add_str(&p->arguments, "    records=[");
        for (size_t i = first_class; i < m->classes.n; i++)
            bytes_printf(&p->arguments, "%s%.*s", i > first_class ? ", " : "",
                         SLICE_FMT(m->classes.item[i]));
        bytes_add_str(&p->arguments, "],\n");
    } else {
        p->type = is_key ? type_of_json(m, &tree, SLICE_LIT("Key"))
                         : messages_type_of(&t->messages, &tree, false, root_class_name(t, &tree));
        p->codec_class = format == ASYNC_MSGPACK ? "_format_msgpack.Msgpack" : "_format_json.Json";
        bytes_add_str(&p->arguments, m->has_narrowed && !is_key ? "    has_envelope=True,\n" : "");
    }
    json_free(&tree);
}

/* ---- Protobuf ---- */

static bool has_line(const struct bytes *text, const char *line)
{
    return text->n > 0 && memmem(text->p, text->n, line, strlen(line)) != NULL;
}

/* Returns the expression for a class, and makes the module export it under its own name. */
static const char *use_proto_class(struct topic_module *t, const struct proto_class *c)
{
    struct arena *a = t->m.arena;
    const char *import = arena_printf(a, "from .proto import %.*s_pb2\n", SLICE_FMT(c->module));
    const char *name = arena_printf(a, "%.*s_pb2.%.*s", SLICE_FMT(c->module), SLICE_FMT(c->path));
    const char *definition = arena_printf(a, " = %s\n", name);
    if (!has_line(&t->proto_imports, import))
        bytes_add_str(&t->proto_imports, import);
    if (!has_line(&t->aliases, definition)) {
        struct slice alias = name_choose(&t->m.classes, NAME_CLASS, c->path, a);
        bytes_printf(&t->aliases, "%.*s%s", SLICE_FMT(alias), definition);
    }
    return name;
}

/* Returns the name under which use_proto_class has exported the expression. */
static struct slice exported_name(const struct topic_module *t, const char *expression)
{
    const char *definition = arena_printf(t->m.arena, " = %s\n", expression);
    const uint8_t *end = memmem(t->aliases.p, t->aliases.n, definition, strlen(definition));
    const uint8_t *start = end;
    while (start > t->aliases.p && start[-1] != '\n')
        start--;
    return slice_of(start, (size_t)(end - start));
}

/* Writes one of the files that a schema embeds as a schema of its own, with the others in it. */
static void put_imported_schema(struct topic_module *t, struct topic_part *p, struct slice name)
{
    struct bytes own = {0}, others = {0};
    size_t n = schema_files(p->schema, NULL, 0);
    struct schema_file *file = arena_zalloc(t->m.arena, n, sizeof *file);
    (void)schema_files(p->schema, file, n);
    for (size_t i = 1; i < n; i++) {
        if (slice_eq(file[i].name, name))
            bytes_add_slice(&own, file[i].text);
        else
            bytes_printf(&others, "\n//// file %.*s\n%.*s", SLICE_FMT(file[i].name),
                         SLICE_FMT(file[i].text));
    }
    bytes_add_slice(&own, bytes_slice(&others));
    python_string(bytes_slice(&own), &p->arguments);
    bytes_free(&own);
    bytes_free(&others);
}

static void declare_messages(struct topic_module *t, struct topic_part *p, struct slice module_name)
{
    struct arena *a = t->m.arena;
    struct proto_request r = {.text = p->schema.n ? p->schema : SLICE_LIT(""), .name = module_name};
    struct proto_classes classes;
    struct proto_text_error error = {0};
    struct bytes type = {0}, places = {0};
    if (strcmp(p->group, "key") == 0) {
        r.name = slice_str(arena_printf(a, "%.*s_key", SLICE_FMT(module_name)));
    } else {
        r.type = json_get_text(t->doc, t->contract, "type", a);
        r.lists_types = slice_eq_str(setting_text(t, "value", "subjects"), "record");
    }
    if (!proto_files_add(&t->all->protos, &r, &classes, &error)) {
        t->error = arena_printf(a, "%s.schema: %s", p->group, error.message);
        return;
    }
    for (size_t i = 0; i < classes.declared_n; i++)
        (void)use_proto_class(t, &classes.declared[i]);
    bool has_imported = false;
    for (size_t i = 0; i < classes.values_n; i++) {
        const char *name = use_proto_class(t, &classes.value[i]);
        bytes_printf(&type, "%s%s", i ? " | " : "", name);
        bytes_printf(&places, "%s%s: (", i ? ", " : "", name);
        python_string(classes.value[i].full_name, &places);
        bytes_printf(&places, ", %zu)", classes.value[i].position);
        if (strcmp(p->group, "value") == 0)
            messages_bind(&t->messages, classes.value[i].full_name, exported_name(t, name));
        if (!r.lists_types || !classes.value[i].imported.n)
            continue;
        bytes_printf(&p->arguments, "%s%s: ", has_imported ? ", " : "    imported={", name);
        put_imported_schema(t, p, classes.value[i].imported);
        has_imported = true;
    }
    bytes_add_str(&p->arguments, has_imported ? "},\n" : "");
    bytes_printf(&p->arguments, "    declared={%s},\n", bytes_cstr(&places));
    bytes_free(&places);
    p->codec_class = "_format_protobuf.Protobuf";
    p->type = arena_strdup(a, bytes_slice(&type));
    bytes_free(&type);
}

/* ---- The module ---- */

/* Declares the classes and the codec of the keys or values. Returns their type. */
static const char *declare_part(struct topic_module *t, const char *group, const char *codec,
                                struct slice module_name)
{
    struct topic_part p = {.group = group, .codec_class = "_topic.Bytes", .type = "bytes"};
    struct slice format = setting_text(t, group, "format");
    struct slice framing = setting_text(t, group, "framing");
    struct slice window = setting_text(t, group, "window");
    uint32_t schema = setting(t, group, "schema");
    enum async_format kind = 0;
    if (window.n && !slice_eq_str(window, "none")) /* the format describes only a part of the key */
        format = SLICE_LIT("bytes");
    while (kind < ASYNC_FORMATS && !slice_eq_str(format, format_names[kind]))
        kind++;
    p.schema = setting_text(t, group, "schema");
    if (!p.schema.p && json_type(t->doc, schema) != JSON_NULL)
        p.schema = json_raw(t->doc, schema);
    t->m.codec = codec;
    if (kind == ASYNC_PROTOBUF) {
        declare_messages(t, &p, module_name);
    } else if (kind < ASYNC_FORMATS) {
        declare_models(t, &p, kind);
    } else if (slice_eq_str(format, "string")) {
        p.codec_class = "_topic.Text";
        p.type = "str";
    }
    if (kind < ASYNC_FORMATS) {
        bool is_framed = framing.n && !slice_eq_str(framing, "none");
        t->uses[kind] = t->all->uses[kind] = true;
        if (is_framed)
            put_text_argument(&p.arguments, "framing", framing);
        if (is_framed && kind == ASYNC_AVRO &&
            slice_eq_str(setting_text(t, "value", "accept"), "resolvable"))
            bytes_add_str(&p.arguments, "    resolvable=True,\n");
        if (!t->error && (is_framed || kind != ASYNC_PROTOBUF))
            put_text_argument(&p.arguments, "schema", p.schema);
    }
    module_use(&t->m, p.type);
    if (p.arguments.n)
        bytes_printf(&t->codecs, "%s: %s = %s(\n    %s,\n%s)\n", codec, p.codec_class,
                     p.codec_class, p.type, bytes_cstr(&p.arguments));
    else
        bytes_printf(&t->codecs, "%s = %s(%s)\n", codec, p.codec_class, p.type);
    bytes_free(&p.arguments);
    return p.type;
}

static void put_standard_imports(const struct module *m, struct bytes *out)
{
    const char *typing[] = {m->any ? "Any" : NULL, m->class_var ? "ClassVar" : NULL,
                            m->literal ? "Literal" : NULL};
    size_t start = out->n, typing_n = 0;
    if (m->date || m->datetime)
        bytes_printf(out, "from datetime import %s%s%s\n", m->date ? "date" : "",
                     m->date && m->datetime ? ", " : "", m->datetime ? "datetime" : "");
    bytes_add_str(out, m->decimal ? "from decimal import Decimal\n" : "");
    for (size_t i = 0; i < sizeof typing / sizeof *typing; i++)
        if (typing[i])
            bytes_printf(out, "%s%s", typing_n++ ? ", " : "from typing import ", typing[i]);
    bytes_add_str(out, typing_n ? "\n" : "");
    bytes_add_str(out, m->uuid ? "from uuid import UUID\n" : "");
    bytes_add_str(out, out->n > start ? "\n" : "");
}

static void put_imports(const struct topic_module *t, struct bytes *out)
{
    struct slice about = json_get_text(t->doc, t->contract, "description", t->m.arena);
    if (t->m.has_shared || t->proto_imports.n)
        bytes_printf(out, "# ruff: noqa: %sI001, RUF100\n", t->m.has_shared ? "F401, " : "");
    bytes_add_str(out, "\"\"\"Topic ");
    python_sentence(t->name, TOPIC_DESCRIPTION_BYTES_MAX, out);
    bytes_add_str(out, about.n ? ": " : "");
    python_sentence(about, TOPIC_DESCRIPTION_BYTES_MAX, out);
    bytes_add_str(out, "\"\"\"\nfrom __future__ import annotations\n\n");
    put_standard_imports(&t->m, out);
    bytes_add_str(out, t->m.field ? "from pydantic import Field\n\n" : "");
    bytes_add_str(out, "from . import ");
    for (size_t i = 0; i < ASYNC_FORMATS; i++)
        if (t->uses[i])
            bytes_printf(out, "_format_%s, ", format_names[i]);
    bytes_add_str(out, t->declared ? "_messages, " : "");
    bytes_add_str(out, t->m.runtime ? "_models, _topic\n" : "_topic\n");
    bytes_add_slice(out, bytes_slice(&t->m.imports));
    bytes_add_slice(out, bytes_slice(&t->proto_imports));
}

static bool allows_tombstones(const struct topic_module *t)
{
    struct slice stated = setting_text(t, "value", "tombstones");
    return stated.n ? slice_eq_str(stated, "allow")
                    : slice_starts(setting_text(t, "retention", "cleanup"), SLICE_LIT("compact"));
}

/* Writes the arguments of Topic that follow the codecs. */
static void put_settings(const struct topic_module *t, struct bytes *out)
{
    uint32_t signed_headers = setting(t, "signing", "headers");
    uint32_t first = json_first_item(t->doc, signed_headers);
    struct slice hash = setting_text(t, "key", "partitioner");
    if (hash.n && !slice_eq_str(hash, "any"))
        put_text_argument(out, "partitioner", hash);
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(t->doc, signed_headers, i)) {
        bytes_add_str(out, i == first ? "    signed_headers=(" : " ");
        if (json_type(t->doc, i) == JSON_STRING)
            python_string(json_string(t->doc, i, t->m.arena), out);
        bytes_add_u8(out, ',');
    }
    bytes_add_str(out, first != JSON_NONE ? "),\n" : "");
    if (setting_text(t, "once", "header").n)
        put_text_argument(out, "once_header", setting_text(t, "once", "header"));
    if (slice_eq_str(setting_text(t, "once", "id"), "signature") ||
        setting_text(t, "signing", "replay").n)
        bytes_add_str(out, "    once_signature=True,\n");
    if (slice_eq_str(setting_text(t, "once", "id"), "cloudevent"))
        bytes_add_str(out, "    once_cloudevent=True,\n");
    if (slice_starts(setting_text(t, "retention", "cleanup"), SLICE_LIT("compact")))
        bytes_add_str(out, "    compacted=True,\n");
    if (json_first_item(t->doc, json_get(t->doc, t->contract, "retry")) != JSON_NONE)
        bytes_add_str(out, "    has_retry=True,\n");
    if (allows_tombstones(t))
        bytes_add_str(out, "    tombstones=True,\n");
    generated_put_record_rules(t->doc, t->contract, t->m.arena, out);
}

const char *async_topic_write(struct async_topics *all, const struct json_doc *doc,
                              uint32_t contract, struct slice module_name, struct bytes *out)
{
    static const char *const taken[] = {"Field", "TOPIC", "UUID"};
    struct topic_module t = {.all = all,
                             .m = {.arena = all->arena, .models = true, .shared = all->shared},
                             .doc = doc,
                             .contract = contract,
                             .name = json_get_text(doc, contract, "name", all->arena)};
    for (size_t i = 0; i < sizeof taken / sizeof *taken; i++)
        (void)name_choose(&t.m.classes, NAME_CLASS, slice_str(taken[i]), all->arena);
    messages_open(&t.messages, &t.m, doc, contract);
    const char *type = declare_part(&t, "value", "_VALUE", module_name);
    (void)declare_part(&t, "key", "_KEY", module_name);
    t.declared = t.error ? NULL : messages_declare(&t.messages, module_name);
    if (allows_tombstones(&t) && strcmp(type_or_none(type, &t.m), "Any") != 0)
        type = type_or_none(type, &t.m);
    put_imports(&t, out);
    bytes_add_slice(out, bytes_slice(&t.m.text));
    bytes_add_str(out, t.m.text.n ? "\n\n" : "\n");
    bytes_add_slice(out, bytes_slice(&t.aliases));
    bytes_add_slice(out, bytes_slice(&t.codecs));
    bytes_printf(out, "TOPIC: _topic.Topic[%s] = _topic.Topic(\n", type);
    put_text_argument(out, "name", t.name);
    bytes_add_str(out, "    value=_VALUE,\n    key=_KEY,\n");
    put_settings(&t, out);
    if (t.declared)
        bytes_printf(out, "    messages=%s,\n", t.declared);
    bytes_add_str(out, ")\n");
    all->notes = messages_finish(&t.messages, out);
    names_free(&t.m.classes);
    bytes_free(&t.m.text);
    bytes_free(&t.m.imports);
    bytes_free(&t.proto_imports);
    bytes_free(&t.aliases);
    bytes_free(&t.codecs);
    return t.error;
}
