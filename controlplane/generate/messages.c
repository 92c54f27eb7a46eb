#include "generate/messages.h"

#include "base/check.h"
#include "base/json_index.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "base/percent.h"
#include "generate/json_shape.h"
#include "generate/sharing.h"

enum { MESSAGE_REFERENCES_MAX = 16 };

struct nested_class {
    struct slice former, path; /* "Data2", " data" */
    uint32_t definition;       /* the node that contains it */
    struct slice definition_name;
    struct nested_class *next;
};

void messages_open(struct messages *ms, struct module *m, const struct json_doc *doc,
                   uint32_t contract)
{
    uint32_t value = json_get(doc, contract, "value"), schema = json_get(doc, value, "schema");
    uint32_t stated = json_get(doc, contract, SCHEMA_MESSAGES);
    struct slice text = json_string_or_null(doc, schema, m->arena), list = SLICE_NULL;
    enum schema_format format;
    *ms = (struct messages){.m = m};
    if (stated != JSON_NONE)
        list = json_verbatim(doc, stated);
    else if (schema != JSON_NONE &&
             schema_format_parse(json_get_text(doc, value, "format", m->arena), &format))
        list = schema_messages_find(format, text.p ? text : json_raw(doc, schema));
    uint32_t root = list.n && json_parse(&ms->list, list, NULL, NULL) == 0 ? 0 : JSON_NONE;
    for (uint32_t i = json_first_item(&ms->list, root);
         i != JSON_NONE && ms->n < SCHEMA_MESSAGES_MAX; i = json_sibling(&ms->list, root, i)) {
        uint32_t headers = json_get(&ms->list, i, "headers");
        bool has_headers =
            json_type(&ms->list, headers) == JSON_OBJECT && ms->list.node[headers].count > 0;
        ms->item[ms->n] = (struct message){.name = json_get_text(&ms->list, i, "name", m->arena),
                                           .place = json_get_text(&ms->list, i, "schema", m->arena),
                                           .headers = has_headers ? headers : JSON_NONE,
                                           .node = JSON_NONE,
                                           .extra = ""};
        ms->n += ms->item[ms->n].name.n > 0;
    }
}

/* ---- The types of messages ---- */

static struct slice after_last(struct slice text, char separator)
{
    const uint8_t *last = text.n > 0 ? memrchr(text.p, separator, text.n) : NULL;
    return last ? slice_from(text, (size_t)(last - text.p) + 1) : text;
}

/* The JSON Schema whose messages get their types. */
struct typed_schema {
    const struct json_doc *doc;
    const char **known; /* types by node */
    struct json_shapes shapes;
    struct json_index index;
};

/* Follows the references of schemas that are nothing else. */
static uint32_t skip_references(struct typed_schema *s, uint32_t node)
{
    for (int i = 0; i < MESSAGE_REFERENCES_MAX; i++) {
        uint32_t target = json_targets_of(&s->shapes.targets, node);
        if (target == JSON_NONE || json_get(s->doc, node, "properties") != JSON_NONE ||
            json_get(s->doc, node, "allOf") != JSON_NONE)
            break;
        node = target;
    }
    return node;
}

/* Finds the discriminator of a schema or of one that it extends. */
static uint32_t find_discriminator(struct typed_schema *s, uint32_t node, unsigned *steps)
{
    const struct json_doc *schema = s->doc;
    uint32_t found = json_get(schema, node, "discriminator"), all = json_get(schema, node, "allOf");
    if (node == JSON_NONE || found != JSON_NONE || ++*steps > MESSAGE_REFERENCES_MAX)
        return found;
    found = find_discriminator(s, json_targets_of(&s->shapes.targets, node), steps);
    for (uint32_t i = json_first_item(schema, all); i != JSON_NONE && found == JSON_NONE;
         i = json_sibling(schema, all, i))
        found = find_discriminator(s, i, steps);
    return found;
}

/* A value of a mapping is a reference. If it leads nowhere in this schema, it ends with a name. */
static bool maps_to(struct typed_schema *s, uint32_t value, uint32_t node, struct slice name)
{
    uint32_t target = json_targets_follow(&s->shapes.targets, value);
    if (target != JSON_NONE)
        return target == node;
    return slice_eq(after_last(json_string_or_null(s->doc, value, s->shapes.arena), '/'), name);
}

/* Returns the argument that says which values of the discriminator select the subschema: those
 * that the mapping gives it, or else its name. */
static const char *selector_argument(struct typed_schema *s, uint32_t discriminator, uint32_t node)
{
    const struct json_doc *schema = s->doc;
    struct arena *a = s->shapes.arena;
    struct slice property = json_type(schema, discriminator) == JSON_STRING
                                ? json_string(schema, discriminator, a)
                                : json_get_text(schema, discriminator, "propertyName", a);
    struct slice name = json_shape_name(&s->shapes, node);
    uint32_t mapping = json_get(schema, discriminator, "mapping");
    struct bytes text = {0};
    if (!property.n)
        return "";
    bytes_add_str(&text, ", selector=(");
    python_string(property, &text);
    size_t without_values = text.n;
    mapping = json_type(schema, mapping) == JSON_OBJECT ? mapping : JSON_NONE;
    for (uint32_t i = json_first(schema, mapping); i != JSON_NONE;
         i = json_sibling(schema, mapping, i + 1)) {
        if (!maps_to(s, i + 1, node, name))
            continue;
        bytes_add_str(&text, ", ");
        python_string(json_string(schema, i, a), &text);
    }
    if (text.n == without_values) {
        bytes_add_str(&text, ", ");
        python_string(name, &text);
    }
    const char *argument = arena_printf(a, "%s)", bytes_cstr(&text));
    bytes_free(&text);
    return argument;
}

static void put_declaration_of(const struct messages *ms, const struct message *x, const char *kind,
                               struct bytes *out)
{
    const struct json_doc *list = &ms->list;
    uint32_t first = json_first(list, x->headers);
    bytes_printf(out, "        _messages.Message(%s", kind);
    if (x->is_subclass)
        bytes_printf(out, ", base=%s", x->type);
    if (ms->is_json && x->place.n) {
        bytes_add_str(out, ", schema=");
        python_string(x->place, out);
    }
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(list, x->headers, i + 1)) {
        bytes_add_str(out, i == first ? ", headers={" : ", ");
        python_string(json_string(list, i, ms->m->arena), out);
        bytes_add_str(out, ": ");
        python_string(json_string_or_null(list, i + 1, ms->m->arena), out);
    }
    bytes_printf(out, "%s%s),\n", first != JSON_NONE ? "}" : "", x->extra);
}

/* A reference that leads from the root to the node. */
static struct slice reference_to(struct typed_schema *s, uint32_t node)
{
    struct bytes pointer = {0}, reference = {0};
    json_index_pointer(&s->index, node, &pointer);
    bytes_add_u8(&reference, '#');
    percent_encode(&reference, bytes_slice(&pointer), "/!$&'()*+,;=:@");
    const struct slice copy = arena_copy(s->shapes.arena, bytes_slice(&reference));
    bytes_free(&pointer);
    bytes_free(&reference);
    return copy;
}

/* Declares the branches of a message's oneOf or anyOf that its discriminator selects. */
static void declare_subtypes(struct messages *ms, const struct message *x, struct typed_schema *s)
{
    const struct json_doc *schema = s->doc;
    uint32_t discriminator = json_get(schema, x->node, "discriminator");
    uint32_t list = json_get(schema, x->node, "oneOf");
    list = list != JSON_NONE ? list : json_get(schema, x->node, "anyOf");
    if (json_get(schema, json_first_item(schema, list), "anyOf") != JSON_NONE)
        list = json_get(schema, list + 1, "anyOf"); /* as the import translates it */
    for (uint32_t i = json_first_item(schema, list); discriminator != JSON_NONE && i != JSON_NONE;
         i = json_sibling(schema, list, i)) {
        const uint32_t target = json_targets_of(&s->shapes.targets, i);
        if (!s->known[i] || target == JSON_NONE)
            continue;
        const struct message branch = {.place = reference_to(s, target),
                                       .headers = x->headers,
                                       .extra = selector_argument(s, discriminator, target)};
        put_declaration_of(ms, &branch, s->known[i], &ms->subtypes);
    }
}

static void bind_json(struct messages *ms, struct message *x, struct typed_schema *s)
{
    unsigned steps = 0;
    x->node = skip_references(s, x->place.n ? json_targets_find(&s->shapes.targets, x->place) : 0);
    if (x->node == JSON_NONE)
        return;
    x->type = s->known[x->node];
    if (x->node > 0)
        x->extra = selector_argument(s, find_discriminator(s, x->node, &steps), x->node);
    declare_subtypes(ms, x, s);
}

/* Notes a class that is within a definition, with the members that lead to it. */
static void add_nested(struct messages *ms, struct json_index *index, const struct module_class *c)
{
    struct arena *a = ms->m->arena;
    struct bytes token = {0}, path = {0};
    struct nested_class found = {.former = c->name, .next = ms->nested};
    bool is_member = false, is_definition = false;
    for (uint32_t at = 0, parent; at != c->node;) {
        parent = at;
        at = json_index_child_around(index, parent, c->node);
        ASSERT(at != JSON_NONE);
        bytes_clear(&token);
        if (json_type(index->doc, parent) == JSON_OBJECT)
            json_pointer_escape(json_string(index->doc, at - 1, a), &token);
        const struct slice step = bytes_slice(&token);
        if (is_definition) {
            found.definition = at;
            found.definition_name = arena_copy(a, step);
        } else if (is_member) {
            bytes_printf(&path, " %.*s", SLICE_FMT(step));
        }
        is_member = !is_member && !is_definition && slice_eq_str(step, "properties");
        is_definition =
            parent == 0 && (slice_eq_str(step, "definitions") || slice_eq_str(step, "$defs"));
    }
    if (found.definition != c->node) {
        found.path = path.n ? arena_copy(a, bytes_slice(&path)) : SLICE_LIT(" variant");
        ms->nested = memcpy(arena_alloc(a, sizeof found), &found, sizeof found);
    }
    bytes_free(&token);
    bytes_free(&path);
}

/* A union of more than CHOICES_MAX types has become Any. */
static const char *union_of_messages(const struct messages *ms)
{
    struct bytes text = {0};
    bool is_known = true;
    for (size_t i = 0; i < ms->n && is_known; i++) {
        const char *type = ms->item[i].type;
        size_t k = 0;
        is_known = type && strcmp(type, "Any") != 0;
        while (is_known && strcmp(ms->item[k].type, type) != 0)
            k++;
        if (is_known && k == i)
            bytes_printf(&text, "%s%s", i ? " | " : "", type);
    }
    const char *whole = is_known ? arena_strdup(ms->m->arena, bytes_slice(&text)) : "Any";
    bytes_free(&text);
    return whole;
}

const char *messages_type_of(struct messages *ms, const struct json_doc *schema, bool is_avro,
                             struct slice hint)
{
    struct module *m = ms->m;
    const char **known = (const char **)mem_zalloc(schema->n, sizeof *known);
    const char *type =
        is_avro ? type_of_avro(m, schema, hint) : types_of_json(m, schema, hint, known);
    struct typed_schema typed = {
        .doc = schema,
        .known = known,
        .shapes = {.doc = schema, .arena = m->arena, .targets = {.doc = schema}},
        .index = {.doc = schema, .arena = m->arena},
    };
    bool is_untyped = strcmp(type, "Any") == 0;
    ms->is_json = !is_avro;
    for (size_t i = 0; i < ms->n && !is_avro; i++)
        bind_json(ms, &ms->item[i], &typed);
    for (const struct module_class *c = m->made; c && ms->n > 0; c = c->next) {
        if (!is_avro)
            add_nested(ms, &typed.index, c);
        for (size_t i = 0; i < ms->n && is_avro; i++)
            if (slice_eq(ms->item[i].place, c->full_name))
                ms->item[i].type = arena_strdup(m->arena, c->name);
    }
    if (is_avro && ms->n == 1 && !ms->item[0].type)
        ms->item[0].type = type;
    json_shapes_free(&typed.shapes);
    mem_free((void *)known);
    return is_untyped && ms->n > 1 ? union_of_messages(ms) : type;
}

void messages_bind(struct messages *ms, struct slice full_name, struct slice class_name)
{
    for (size_t i = 0; i < ms->n; i++) {
        if (!slice_eq(ms->item[i].place, full_name))
            continue;
        ms->item[i].type = arena_strdup(ms->m->arena, class_name);
        ms->item[i].is_foreign = true;
    }
}

/* ---- Names ---- */

/* "com.example.OrderPlaced" and "order.placed" both give OrderPlaced. */
static struct slice wanted_name(const struct messages *ms, const struct message *x)
{
    struct slice last = after_last(x->name, '.');
    bool suffices = last.n > 0 && last.p[0] >= 'A' && last.p[0] <= 'Z';
    for (size_t i = 0; i < ms->n; i++)
        suffices &= &ms->item[i] == x || !slice_eq(after_last(ms->item[i].name, '.'), last);
    return name_of_class(suffices ? last : x->name, ms->m->arena);
}

static bool is_shared(const struct messages *ms, const struct message *x)
{
    for (size_t i = 0; i < ms->n; i++)
        if (&ms->item[i] != x && ms->item[i].type && strcmp(ms->item[i].type, x->type) == 0)
            return true;
    return false;
}

/* Returns the built-in class that a message of this type can extend, or NULL. */
static const char *builtin_base(const char *type)
{
    struct choices c = {.n = 0};
    struct slice text = slice_str(type);
    choices_add(&c, type);
    if (c.n != 1)
        return NULL;
    if (slice_starts(text, SLICE_LIT("Literal[\"")))
        return "str";
    return slice_starts(text, SLICE_LIT("dict[")) || slice_starts(text, SLICE_LIT("list[")) ||
                   slice_eq_str(text, "str") || slice_eq_str(text, "int")
               ? type
               : NULL;
}

static void rename_class(struct messages *ms, struct slice former, struct slice name)
{
    map_put(&ms->renamed, former, arena_strdup(ms->m->arena, name));
    bytes_printf(&ms->aliases, "%.*s = %.*s\n", SLICE_FMT(former), SLICE_FMT(name));
}

static void name_message(struct messages *ms, struct message *x, struct names *scope)
{
    struct module *m = ms->m;
    struct slice wanted = wanted_name(ms, x), type = slice_str(x->type);
    bool is_class = names_have(&m->classes, type), shares = is_shared(ms, x);
    x->own = wanted;
    if (shares && x->is_foreign)
        x->headers = JSON_NONE; /* a value does not say which message it is */
    if (slice_eq(wanted, type))
        return;
    if (names_have(scope, wanted)) {
        x->own = slice_str(arena_printf(m->arena, "%.*sMessage", SLICE_FMT(wanted)));
        bytes_printf(&ms->notes, "%.*s is the name of another class, so the message's class is ",
                     SLICE_FMT(wanted));
    }
    x->own = name_choose(scope, NAME_CLASS, x->own, m->arena);
    if (!slice_eq(x->own, wanted))
        bytes_printf(&ms->notes, "%.*s\n", SLICE_FMT(x->own));
    x->is_subclass =
        is_class ? shares && !x->is_foreign : ms->is_json && builtin_base(x->type) != NULL;
    module_use(m, x->type);
    if (x->is_subclass)
        bytes_printf(&m->text, "\n\nclass %.*s(%s):\n    \"\"\"%.*s\"\"\"\n", SLICE_FMT(x->own),
                     is_class ? x->type : builtin_base(x->type), SLICE_FMT(x->own));
    else if (is_class && !x->is_foreign)
        rename_class(ms, type, x->own);
    else if (strcmp(x->type, "None") != 0)
        bytes_printf(&ms->types, "%.*s = %s\n", SLICE_FMT(x->own), x->type);
}

/* Such classes are numbered in the order of the messages, so they get names that say where they
 * are. With a single message, the shorter name remains the class's own. */
static void name_nested(struct messages *ms, const struct nested_class *c, struct names *scope)
{
    struct arena *a = ms->m->arena;
    struct slice prefix = c->definition_name;
    if (map_get(&ms->renamed, c->former))
        return;
    for (size_t i = 0; i < ms->n; i++) {
        const struct message *x = &ms->item[i];
        if (x->type && slice_eq_str(c->former, x->type))
            return;
        if (x->type && x->node == c->definition &&
            (!is_shared(ms, x) || !names_have(&ms->m->classes, slice_str(x->type))))
            prefix = x->own;
    }
    struct slice wanted = name_of_class(
        slice_str(arena_printf(a, "%.*s%.*s", SLICE_FMT(prefix), SLICE_FMT(c->path))), a);
    if (!prefix.n || slice_eq(wanted, c->former))
        return;
    struct slice name = name_choose(scope, NAME_CLASS, wanted, a);
    if (ms->n > 1)
        rename_class(ms, c->former, name);
    else
        bytes_printf(&ms->aliases, "%.*s = %.*s\n", SLICE_FMT(name), SLICE_FMT(c->former));
}

/* A class that is about to get its message's name is equal only to classes of that name. */
static void identify_classes(const struct messages *ms)
{
    for (size_t i = 0; i < ms->n; i++) {
        const struct message *x = &ms->item[i];
        if (!x->type || is_shared(ms, x))
            continue;
        for (struct module_class *c = ms->m->made; c; c = c->next) {
            if (slice_eq_str(c->name, x->type)) {
                c->identity = wanted_name(ms, x);
                c->parent = NULL;
            }
        }
    }
}

const char *messages_declare(struct messages *ms, struct slice module_name)
{
    struct arena *a = ms->m->arena;
    struct names scope = {0};
    struct bytes text = {0};
    bool is_needed = ms->is_json && (ms->n > 1 || ms->subtypes.n > 0);
    identify_classes(ms);
    sharing_apply(ms->m, module_name);
    for (size_t i = 0; i < ms->m->classes.n; i++)
        names_add(&scope, ms->m->classes.item[i]);
    for (size_t i = 0; i < ms->n; i++) {
        struct message *x = &ms->item[i];
        if (!x->type)
            continue;
        name_message(ms, x, &scope);
        is_needed |= x->is_subclass || x->headers != JSON_NONE;
        put_declaration_of(ms, x, x->is_subclass ? arena_strdup(a, x->own) : x->type, &text);
    }
    for (const struct nested_class *c = ms->nested; c; c = c->next)
        name_nested(ms, c, &scope);
    const char *declaration = is_needed && text.n
                                  ? arena_printf(a, "_messages.Messages(\n%s%s    )",
                                                 bytes_cstr(&text), bytes_cstr(&ms->subtypes))
                                  : NULL;
    names_free(&scope);
    bytes_free(&text);
    return declaration;
}

/* ---- Renaming ---- */

static bool is_name_byte(uint8_t c)
{
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '.' || c >= 0x80;
}

/* Returns the length of the string, comment, dotted name or other byte that the text begins with.
 * Generated text has only double quotes, so a docstring is three strings. */
static size_t token_size(struct slice text)
{
    size_t n = 1;
    if (text.p[0] == '"') {
        while (n < text.n && text.p[n] != '"')
            n += text.p[n] == '\\' ? 2 : 1;
        return n < text.n ? n + 1 : text.n;
    }
    while (n < text.n && (text.p[0] == '#' ? text.p[n] != '\n'
                                           : is_name_byte(text.p[0]) && is_name_byte(text.p[n])))
        n++;
    return n;
}

static void put_renamed(const struct messages *ms, struct slice text, struct bytes *out)
{
    for (struct slice before = SLICE_NULL; text.n > 0;) {
        struct slice token = slice_of(text.p, token_size(text));
        /* A class without a description has its name as its docstring. */
        bool is_doc = slice_eq_str(before, "\"\"") && token.n > 2 && token.p[0] == '"';
        const char *name =
            map_get(&ms->renamed, is_doc ? slice_of(token.p + 1, token.n - 2) : token);
        if (name)
            bytes_printf(out, is_doc ? "\"%s\"" : "%s", name);
        else
            bytes_add_slice(out, token);
        before = token;
        text = slice_from(text, token.n);
    }
}

struct slice messages_finish(struct messages *ms, struct bytes *text)
{
    struct bytes whole = {0};
    struct slice notes = arena_copy(ms->m->arena, bytes_slice(&ms->notes));
    if (ms->aliases.n > 0 || ms->types.n > 0) {
        bytes_add_u8(text, '\n');
        bytes_add_slice(text, bytes_slice(&ms->types));
        put_renamed(ms, bytes_slice(text), &whole);
        bytes_add_slice(&whole, bytes_slice(&ms->aliases));
        bytes_free(text);
        *text = whole;
    }
    json_free(&ms->list);
    map_free(&ms->renamed);
    bytes_free(&ms->subtypes);
    bytes_free(&ms->types);
    bytes_free(&ms->aliases);
    bytes_free(&ms->notes);
    return notes;
}
