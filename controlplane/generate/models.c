#include "generate/models.h"

enum { DESCRIPTION_BYTES_MAX = 300 };

void model_begin(struct module *m, struct bytes *out, struct slice name, const char *base,
                 struct slice about)
{
    m->runtime = true;
    bytes_printf(out, "\n\nclass %.*s(_models.%s):\n    \"\"\"", SLICE_FMT(name), base);
    size_t from = out->n;
    python_sentence(about, DESCRIPTION_BYTES_MAX, out);
    if (out->n == from)
        bytes_add_slice(out, name);
    bytes_add_str(out, "\"\"\"\n\n");
}

/* Would a field of this name hide an attribute of pydantic's BaseModel? */
static bool is_model_attribute(struct slice name)
{
    static const char *const words[] = {
        "construct",   "copy",      "from_orm", "json",   "mro",      "parse_file",
        "parse_obj",   "parse_raw", "register", "schema", "validate", "update_forward_refs",
        "schema_json", "self"};
    static const char *const after_model[] = {"computed_fields",
                                              "config",
                                              "construct",
                                              "copy",
                                              "dump",
                                              "dump_json",
                                              "extra",
                                              "fields",
                                              "fields_set",
                                              "post_init",
                                              "rebuild",
                                              "parametrized_name",
                                              "json_schema",
                                              "validate",
                                              "validate_json",
                                              "validate_strings"};
    bool has_prefix = slice_take(&name, "model_");
    const char *const *list = has_prefix ? after_model : words;
    size_t n = has_prefix ? sizeof after_model / sizeof *after_model : sizeof words / sizeof *words;
    for (size_t i = 0; i < n; i++)
        if (slice_eq_str(name, list[i]))
            return true;
    return false;
}

/* The parts of a field's declaration. */
struct declaration {
    const char *type;
    const char *literal, *factory; /* the default as source, if there is one */
    bool omits_none;
};

static void put_argument(struct bytes *arguments, const char *name, const char *value)
{
    bytes_printf(arguments, "%s%s=%s", arguments->n ? ", " : "", name, value);
}

static void put_declaration(struct module *m, struct bytes *out, struct names *scope,
                            const struct model_field *f, const struct declaration *d)
{
    struct bytes arguments = {0};
    struct slice own = name_choose(scope, NAME_FIELD, f->name, m->arena);
    if (is_model_attribute(own))
        own = slice_str(arena_printf(m->arena, "%.*s_", SLICE_FMT(own)));
    module_use(m, d->type);
    bytes_printf(out, "    %.*s: %s", SLICE_FMT(own), d->type);
    if (d->factory)
        put_argument(&arguments, "default_factory", d->factory);
    if (d->omits_none)
        put_argument(&arguments, "exclude_if", "_models.is_none");
    if (!slice_eq(own, f->name)) {
        put_argument(&arguments, "validation_alias", "");
        python_string(f->name, &arguments);
        put_argument(&arguments, "serialization_alias", "");
        python_string(f->name, &arguments);
    }
    if (f->about.n) {
        put_argument(&arguments, "description", "\"");
        python_sentence(f->about, DESCRIPTION_BYTES_MAX, &arguments);
        bytes_add_u8(&arguments, '"');
    }
    m->field |= arguments.n > 0;
    if (arguments.n && d->literal)
        bytes_printf(out, " = Field(default=%s, %s)", d->literal, bytes_cstr(&arguments));
    else if (arguments.n)
        bytes_printf(out, " = Field(%s)", bytes_cstr(&arguments));
    else if (d->literal)
        bytes_printf(out, " = %s", d->literal);
    bytes_add_u8(out, '\n');
    bytes_free(&arguments);
}

static const char *quoted(struct module *m, struct slice text)
{
    struct bytes source = {0};
    python_string(text, &source);
    const char *copy = arena_strdup(m->arena, bytes_slice(&source));
    bytes_free(&source);
    return copy;
}

/* Returns the default as a Python literal if the first alternative of the type is the literal's
 * own, and otherwise NULL. */
static const char *literal_default(struct module *m, const struct model_field *f)
{
    struct choices c = {.n = 0};
    choices_add(&c, f->type);
    struct slice first = c.n ? c.item[0] : SLICE_LIT("Any");
    switch (json_type(f->doc, f->standard)) {
    case JSON_TRUE:
        return slice_eq_str(first, "bool") ? "True" : NULL;
    case JSON_FALSE:
        return slice_eq_str(first, "bool") ? "False" : NULL;
    case JSON_NUMBER: {
        struct slice number = json_raw(f->doc, f->standard);
        bool is_whole =
            !slice_find(number, '.') && !slice_find(number, 'e') && !slice_find(number, 'E');
        if (slice_eq_str(first, "float"))
            return arena_printf(m->arena, "%.*s%s", SLICE_FMT(number), is_whole ? ".0" : "");
        return is_whole && slice_eq_str(first, "int") ? arena_strdup(m->arena, number) : NULL;
    }
    case JSON_STRING: {
        const char *text = quoted(m, json_string(f->doc, f->standard, m->arena));
        bool is_symbol = slice_starts(first, SLICE_LIT("Literal[")) &&
                         memmem(first.p, first.n, text, strlen(text));
        return is_symbol || slice_eq_str(first, "str") || slice_eq_str(first, "_models.Uuid")
                   ? text
                   : NULL;
    }
    case JSON_NULL:
    case JSON_ARRAY:
    case JSON_OBJECT:
        break;
    }
    return NULL;
}

/* Only classes with defaults get the base class that writes them, because it takes time. */
static void use_base_with_defaults(struct bytes *out)
{
    static const char plain[] = "(_models.Object):", suffix[] = "WithDefaults";
    const uint8_t *base = slice_find(bytes_slice(out), '(');
    size_t at = (size_t)(base - out->p);
    if (!slice_starts(slice_from(bytes_slice(out), at), slice_str(plain)))
        return;
    at += strlen(plain) - strlen("):");
    struct bytes whole = {0};
    bytes_add(&whole, out->p, at);
    bytes_add_str(&whole, suffix);
    bytes_add_slice(&whole, slice_from(bytes_slice(out), at));
    bytes_free(out);
    *out = whole;
}

/* Returns the constant as a Python literal, or NULL. Its type is a Literal or includes one. */
static const char *constant_literal(struct module *m, const struct model_field *f)
{
    enum json_type type = json_type(f->doc, f->constant);
    struct model_field as_default = *f;
    as_default.standard = f->constant;
    if (!slice_starts(slice_str(f->type), SLICE_LIT("Literal[")) || type == JSON_STRING)
        return literal_default(m, &as_default);
    if (type == JSON_NUMBER)
        return arena_strdup(m->arena, json_raw(f->doc, f->constant));
    return type == JSON_TRUE ? "True" : "False";
}

static struct declaration declare_constant(struct module *m, const struct model_field *f,
                                           const char *type, bool is_required)
{
    struct declaration d = {.type = arena_printf(m->arena, "_models.Constant[%s]", type),
                            .literal = constant_literal(m, f),
                            .omits_none = !is_required};
    if (!d.literal)
        d.factory = arena_printf(m->arena, "lambda: _models.json_default(%s, %s)", f->type,
                                 quoted(m, json_verbatim(f->doc, f->constant)));
    return d;
}

void model_json_field(struct module *m, struct bytes *out, struct names *scope,
                      const struct model_field *f, bool is_required)
{
    const char *optional = type_or_none(f->type, m);
    bool is_nullable = strcmp(optional, f->type) == 0;
    enum json_type constant = json_type(f->doc, f->constant);
    struct declaration d = {.type = f->type};
    if (json_type(f->doc, f->standard) != JSON_NULL) {
        use_base_with_defaults(out);
        d.literal = literal_default(m, f);
        if (!d.literal) {
            struct slice text = json_verbatim(f->doc, f->standard);
            d.factory = arena_printf(m->arena, "lambda: _models.json_default(%s, %s)", f->type,
                                     quoted(m, text));
            d.omits_none = !is_nullable;
        }
    } else if (constant != JSON_NULL && (is_required || !is_nullable)) {
        d = declare_constant(m, f, is_required ? f->type : optional, is_required);
    } else if (!is_required) {
        d = (struct declaration){.type = optional, .literal = "None", .omits_none = !is_nullable};
    } else if (f->standard != JSON_NONE && is_nullable) {
        use_base_with_defaults(out); /* a required member is written even if it is null */
        d.factory = "lambda: None";
    }
    put_declaration(m, out, scope, f, &d);
}

void model_avro_field(struct module *m, struct bytes *out, struct names *scope,
                      const struct model_field *f, struct slice record)
{
    struct declaration d = {.type = f->type};
    if (f->standard != JSON_NONE) {
        bool is_none = json_type(f->doc, f->standard) == JSON_NULL &&
                       strcmp(type_or_none(f->type, m), f->type) == 0;
        d.literal = is_none ? "None" : literal_default(m, f);
        if (!d.literal)
            d.factory = arena_printf(m->arena, "lambda: %s.default(%s, %s)", m->codec,
                                     quoted(m, record), quoted(m, f->name));
    }
    put_declaration(m, out, scope, f, &d);
}
