#include "generate/module.h"

#include <stdio.h>

static void add_one(struct choices *c, struct slice type)
{
    if (slice_eq_str(type, "Any") || c->n == CHOICES_MAX)
        c->any = true;
    for (size_t i = 0; i < c->n; i++)
        if (slice_eq(c->item[i], type))
            return;
    if (!c->any)
        c->item[c->n++] = type;
}

uint32_t topic_field(const struct json_doc *doc, uint32_t contract, const char *group,
                     const char *name)
{
    char path[64];
    uint32_t stated = json_get(doc, json_get(doc, contract, group), name);
    if (json_type(doc, stated) != JSON_NULL)
        return stated;
    (void)snprintf(path, sizeof path, "%s.%s", group, name);
    return json_get(doc, json_get(doc, contract, "policy_defaults"), path);
}

/* The members of a union are added one by one, so that none appears twice. */
void choices_add(struct choices *c, const char *type)
{
    const char *from = type, *p = type;
    bool quoted = false;
    for (int depth = 0; *p; p++) {
        if (*p == '"')
            quoted = !quoted;
        else if (quoted)
            p += *p == '\\';
        else
            depth += (*p == '[') - (*p == ']');
        if (!quoted && depth == 0 && strncmp(p, " | ", 3) == 0) {
            add_one(c, slice_of(from, (size_t)(p - from)));
            from = p + 3;
        }
    }
    add_one(c, slice_str(from));
}

const char *choices_type(struct choices *c, struct module *m)
{
    struct bytes text = {0};
    bool none = false;
    if (c->any || !c->n)
        return "Any";
    for (size_t i = 0; i < c->n; i++) {
        bool is_none = slice_eq_str(c->item[i], "None");
        none |= is_none;
        if (!is_none)
            bytes_printf(&text, "%s%.*s", text.n ? " | " : "", SLICE_FMT(c->item[i]));
    }
    if (none)
        bytes_add_str(&text, text.n ? " | None" : "None");
    const char *type = arena_strdup(m->arena, bytes_slice(&text));
    bytes_free(&text);
    return type;
}

const char *type_or_none(const char *type, struct module *m)
{
    struct choices c = {.n = 0};
    choices_add(&c, type);
    choices_add(&c, "None");
    return choices_type(&c, m);
}

static bool is_word_byte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           (uint8_t)c >= 0x80;
}

bool type_next_word(struct slice *rest, struct slice *word)
{
    size_t from = 0;
    for (bool quoted = false; from < rest->n && (quoted || !is_word_byte((char)rest->p[from]));
         from++) {
        if (rest->p[from] == '"')
            quoted = !quoted;
        else if (quoted && rest->p[from] == '\\')
            from++;
    }
    if (from >= rest->n)
        return false;
    size_t end = from;
    while (end < rest->n && is_word_byte((char)rest->p[end]))
        end++;
    *word = slice_of(rest->p + from, end - from);
    *rest = slice_from(*rest, end);
    return true;
}

static bool has_word(const char *type, const char *wanted)
{
    for (struct slice rest = slice_str(type), word; type_next_word(&rest, &word);)
        if (slice_eq_str(word, wanted))
            return true;
    return false;
}

void module_use(struct module *m, const char *type)
{
    m->any |= has_word(type, "Any");
    m->literal |= has_word(type, "Literal");
    m->date |= has_word(type, "date");
    m->datetime |= has_word(type, "datetime");
    m->decimal |= has_word(type, "Decimal");
    m->runtime |= has_word(type, m->models ? "_models" : "_writ");
    m->uuid |= has_word(type, "UUID");
}

struct module_class *class_open(struct module *m, uint32_t node, struct slice hint,
                                struct slice full_name)
{
    struct module_class *c = arena_alloc(m->arena, sizeof *c);
    *c = (struct module_class){.node = node,
                               .name = name_choose(&m->classes, NAME_CLASS, hint, m->arena),
                               .full_name = full_name,
                               .next = m->made};
    m->made = c;
    return c;
}

void class_close(struct module *m, struct module_class *c, struct bytes *text, struct bytes *types)
{
    c->start = m->text.n;
    bytes_add_slice(&m->text, bytes_slice(text));
    c->end = m->text.n;
    c->types = arena_copy(m->arena, bytes_slice(types));
    bytes_free(text);
    bytes_free(types);
}

void class_begin(struct module *m, struct bytes *out, struct slice name, const char *base,
                 struct slice about)
{
    module_use(m, base ? base : "");
    bytes_printf(out, "\n\n@dataclass(kw_only=True)\nclass %.*s", SLICE_FMT(name));
    bytes_printf(out, "%s%s%s:\n    \"\"\"", base ? "(" : "", base ? base : "", base ? ")" : "");
    size_t from = out->n;
    python_sentence(about, 300, out);
    if (out->n == from)
        bytes_add_slice(out, name);
    bytes_add_str(out, "\"\"\"\n\n");
}

/* Writes a field up to its default. Returns its name in Python. */
static struct slice field_begin(struct module *m, struct bytes *out, struct names *scope,
                                struct slice name, const char *type, struct slice about)
{
    struct slice own = name_choose(scope, NAME_FIELD, name, m->arena);
    module_use(m, type);
    if (about.n) {
        bytes_add_str(out, "    # ");
        python_sentence(about, 200, out);
        bytes_add_str(out, "\n");
    }
    bytes_printf(out, "    %.*s: %s", SLICE_FMT(own), type);
    return own;
}

void class_constant(struct module *m, struct bytes *out, struct names *scope, struct slice name,
                    const char *type, const char *literal, struct slice about)
{
    (void)field_begin(m, out, scope, name, type, about);
    m->field = true;
    bytes_printf(out, " = field(default=%s, metadata={\"name\": ", literal);
    python_string(name, out);
    bytes_add_str(out, ", \"writ_constant\": True})\n");
}

void class_field(struct module *m, struct bytes *out, struct names *scope, struct slice name,
                 const char *type, const char *standard, struct slice about)
{
    if (slice_eq(field_begin(m, out, scope, name, type, about), name)) {
        bytes_printf(out, "%s%s\n", standard ? " = " : "", standard ? standard : "");
        return;
    }
    m->field = true;
    bytes_printf(out, " = field(%s%s%smetadata={\"name\": ", standard ? "default=" : "",
                 standard ? standard : "", standard ? ", " : "");
    python_string(name, out);
    bytes_add_str(out, "})\n");
}
