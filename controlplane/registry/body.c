/* Parses request bodies: a schema with its references, metadata and rules. Unknown members are
 * ignored, because clients add new ones with each release. */
#include "registry/internal.h"

#include "catalogue/schemas/legacy.h"
#include "schema/bundle.h"

bool registry_body(struct registry_ctx *x, struct json_doc *doc)
{
    struct err err = {0};
    if (json_parse(doc, x->call->body, NULL, &err)) {
        registry_fail(x, BODY_WRONG, "The body is not valid JSON: %s", err.msg);
        return false;
    }
    if (json_type(doc, 0) != JSON_OBJECT) {
        registry_fail(x, BODY_WRONG, "The body must be a JSON object");
        return false;
    }
    return true;
}

static struct slice text_of(struct registry_ctx *x, const struct json_doc *doc, uint32_t i)
{
    return json_type(doc, i) == JSON_STRING ? arena_copy(x->arena, json_string(doc, i, x->arena))
                                            : SLICE_NULL;
}

static bool read_number(const struct json_doc *doc, uint32_t object, const char *name, int32_t *out)
{
    int64_t v = 0;
    uint32_t i = json_get(doc, object, name);
    if (json_type(doc, i) == JSON_NULL)
        return true;
    if (json_type(doc, i) != JSON_NUMBER || !json_int64(doc, i, &v) || v < -1 || v > INT32_MAX)
        return false;
    *out = v < 0 ? 0 : (int32_t)v;
    return true;
}

static bool read_references(struct registry_ctx *x, const struct json_doc *doc,
                            struct registration *out)
{
    uint32_t list = json_get(doc, 0, "references");
    if (json_type(doc, list) == JSON_NULL)
        return true;
    if (json_type(doc, list) != JSON_ARRAY || doc->node[list].count > REGISTRY_REFERENCES_MAX) {
        registry_fail(x, SCHEMA_WRONG, "references must be a list of at most %d",
                      REGISTRY_REFERENCES_MAX);
        return false;
    }
    out->reference = arena_zalloc(x->arena, doc->node[list].count + 1, sizeof *out->reference);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct view_reference *r = &out->reference[out->references_n++];
        bool object = json_type(doc, i) == JSON_OBJECT;
        r->name = object ? text_of(x, doc, json_get(doc, i, "name")) : SLICE_NULL;
        r->subject = object ? text_of(x, doc, json_get(doc, i, "subject")) : SLICE_NULL;
        if (!r->name.n || !r->subject.n || !read_number(doc, i, "version", &r->version)) {
            registry_fail(x, SCHEMA_WRONG, "A reference needs a name, a subject and a version");
            return false;
        }
    }
    return true;
}

/* Returns an object as canonical JSON, so that equal objects have equal bytes. */
static struct slice canonical(struct registry_ctx *x, const struct json_doc *doc, uint32_t i)
{
    struct bytes text = {0};
    if (json_type(doc, i) != JSON_OBJECT || !doc->node[i].count)
        return SLICE_NULL;
    json_canonical(doc, i, &text);
    struct slice out = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
    return out;
}

/* Rules are only stored here and are executed by clients. Returns why clients could not use the
 * rule set, or NULL if it is valid. */
static const char *wrong_rules(const struct json_doc *doc, uint32_t set)
{
    static const struct {
        const char *list, *modes;
    } kinds[] = {{"migrationRules", "UPGRADE DOWNGRADE UPDOWN "},
                 {"domainRules", "WRITE READ WRITEREAD "},
                 {"encodingRules", "WRITE READ WRITEREAD "}};
    for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
        uint32_t list = json_get(doc, set, kinds[k].list);
        if (json_type(doc, list) == JSON_NULL)
            continue;
        if (json_type(doc, list) != JSON_ARRAY)
            return "rules must be lists";
        if (doc->node[list].count > REGISTRY_RULES_MAX) /* the name check is quadratic */
            return "a list has at most 500 rules";
        for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
            if (json_type(doc, i) != JSON_OBJECT)
                return "a rule must be an object";
            uint32_t name = json_get(doc, i, "name"), mode = json_get(doc, i, "mode");
            if (json_type(doc, name) != JSON_STRING || !json_raw(doc, name).n)
                return "each rule needs a name";
            for (uint32_t o = json_first(doc, list); o != i; o = json_sibling(doc, list, o))
                if (slice_eq(json_raw(doc, json_get(doc, o, "name")), json_raw(doc, name)))
                    return "two rules have the same name";
            struct slice word =
                json_type(doc, mode) == JSON_STRING ? json_raw(doc, mode) : SLICE_NULL;
            const char *at =
                word.n ? memmem(kinds[k].modes, strlen(kinds[k].modes), word.p, word.n) : NULL;
            if (word.p && (!at || at[word.n] != ' ' || (at != kinds[k].modes && at[-1] != ' ')))
                return "migration rules must have one of the modes UPGRADE, DOWNGRADE and UPDOWN, "
                       "others WRITE, READ and WRITEREAD";
        }
    }
    return NULL;
}

/* True if the member has this type, or is null or absent. */
static bool is_or_none(const struct json_doc *doc, const char *member, enum json_type type)
{
    enum json_type got = json_type(doc, json_get(doc, 0, member));
    return got == type || got == JSON_NULL;
}

bool registry_read_rules(struct registry_ctx *x, const struct json_doc *doc, const char *member,
                         struct slice *out)
{
    uint32_t set = json_get(doc, 0, member);
    const char *wrong = is_or_none(doc, member, JSON_OBJECT) ? NULL : "it must be an object";
    if (json_type(doc, set) == JSON_OBJECT)
        wrong = wrong_rules(doc, set);
    *out = canonical(x, doc, set);
    if (wrong)
        registry_fail(x, RULES_WRONG, "Invalid rule set: %s", wrong);
    return !wrong;
}

bool registry_read_metadata(struct registry_ctx *x, const struct json_doc *doc,
                            struct registration *out)
{
    if (!is_or_none(doc, "metadata", JSON_OBJECT)) {
        registry_fail(x, SCHEMA_WRONG, "metadata must be an object");
        return false;
    }
    out->metadata = canonical(x, doc, json_get(doc, 0, "metadata"));
    return registry_read_rules(x, doc, "ruleSet", &out->rules);
}

static bool read_members(struct registry_ctx *x, const struct json_doc *doc,
                         struct registration *out)
{
    if (!is_or_none(doc, "schema", JSON_STRING) || !is_or_none(doc, "schemaType", JSON_STRING) ||
        !is_or_none(doc, "guid", JSON_STRING)) {
        registry_fail(x, SCHEMA_WRONG, "schema, schemaType and guid must be strings");
        return false;
    }
    struct slice type = text_of(x, doc, json_get(doc, 0, "schemaType"));
    out->text = text_of(x, doc, json_get(doc, 0, "schema"));
    out->format = SCHEMA_AVRO;
    if (type.n && !registry_type_parse(type, &out->format)) {
        registry_fail(x, SCHEMA_WRONG, "Invalid schema type %.*s", SLICE_FMT(type));
        return false;
    }
    if (!read_number(doc, 0, "version", &out->version) || !read_number(doc, 0, "id", &out->id)) {
        registry_fail(x, VERSION_WRONG, "version and id must be whole numbers");
        return false;
    }
    uint8_t guid[16];
    if (registry_guid_parse(text_of(x, doc, json_get(doc, 0, "guid")), guid))
        memcpy(out->guid, guid, sizeof guid);
    return registry_read_metadata(x, doc, out) && read_references(x, doc, out);
}

/* Resolves the references. One without a version refers to the subject's latest. */
static bool settle_references(struct registry_ctx *x, struct slice context,
                              struct registration *out)
{
    for (size_t i = 0; i < out->references_n; i++) {
        struct view_reference *r = &out->reference[i];
        registry_resolve_import(x, r);
        struct registry_name to = registry_name_parse(context, r->subject);
        const struct view_subject *s = view_subject_by_name(x->view, to.context, to.name);
        const struct view_version *latest = s ? registry_latest(s, false) : NULL;
        bool there = r->version ? false : latest != NULL;
        for (size_t k = 0; s && r->version && k < s->versions_n; k++)
            there |= s->version[k].version == r->version;
        if (!there) {
            registry_fail(x, SCHEMA_WRONG,
                          "Invalid schema: no schema reference found for subject \"%.*s\" and "
                          "version %d",
                          SLICE_FMT(r->subject), r->version);
            return false;
        }
        if (!r->version)
            r->version = latest->version;
        if (slice_eq(to.context, context))
            r->subject = to.name; /* other registries state the context */
    }
    return true;
}

bool registry_read(struct registry_ctx *x, struct slice context, struct registration *out)
{
    struct json_doc doc = {0};
    *out = (struct registration){0};
    bool good =
        registry_body(x, &doc) && read_members(x, &doc, out) && settle_references(x, context, out);
    if (good && out->format == SCHEMA_AVRO && slice_find(out->text, '/')) {
        char *plain = arena_strdup(x->arena, out->text); /* most clients cannot read comments */
        avro_blank_comments((uint8_t *)plain, out->text.n);
        out->text = slice_of(plain, out->text.n);
    }
    json_free(&doc);
    return good;
}

static bool is_same_text(struct registry_ctx *x, const struct view_schema *s,
                         const struct registration *r)
{
    bool same = s->format == r->format && s->references_n == r->references_n;
    for (size_t i = 0; same && i < s->references_n; i++) {
        const struct view_reference *its = &s->reference[i], *sent = &r->reference[i];
        same = its->version == sent->version && slice_eq(its->name, sent->name) &&
               slice_eq(its->subject, sent->subject);
    }
    return same && slice_eq(view_schema_text(s, x->arena), r->text);
}

/* Does the subject already have this schema? Serializers register a schema repeatedly, including
 * one that an earlier release accepted without the compilation limit. */
static bool subject_has(struct registry_ctx *x, const struct registration *r)
{
    if (!x->call->param[0].p)
        return false;
    struct registry_name name = registry_name_parse(x->call->context, x->call->param[0]);
    const struct view_subject *s = view_subject_by_name(x->view, name.context, name.name);
    for (size_t i = s ? s->versions_n : 0; i--;)
        if (is_same_text(x, s->version[i].schema, r))
            return true;
    return false;
}

static bool compile(struct registry_ctx *x, struct slice context, const struct registration *r,
                    bool lenient, struct schema **out)
{
    struct schema_reference *refs = NULL;
    size_t refs_n = 0, missing = 0;
    struct schema_problem problem = {0};
    struct err err = {0};
    if (!r->text.n) {
        registry_fail(x, SCHEMA_WRONG, "Empty schema");
        return false;
    }
    if (!schema_format_built(r->format)) {
        registry_fail(x, SCHEMA_WRONG, "Schemas of type %s are not supported",
                      registry_type_name(r->format));
        return false;
    }
    if (!view_references(x->view, context, r->reference, r->references_n, x->arena, &refs, &refs_n,
                         &missing)) {
        registry_fail(x, SCHEMA_WRONG,
                      "Invalid schema: the reference to \"%.*s\" cannot be resolved: the "
                      "references are too many or circular",
                      SLICE_FMT(r->reference[missing].subject));
        return false;
    }
    struct schema_options options = {
        .brief = !x->call->trusted, .bounded = true, .no_values = true, .lenient = lenient};
    int rc = schema_compile(r->format, r->text, refs, refs_n, &options, out, &problem, &err);
    if (rc == ERR_LIMIT && subject_has(x, r)) {
        options.bounded = false;
        rc = schema_compile(r->format, r->text, refs, refs_n, &options, out, &problem, &err);
    }
    if (rc)
        registry_fail(x, rc == ERR_LIMIT ? SCHEMA_TOO_LARGE : SCHEMA_WRONG,
                      "Invalid schema of type %s: %s%s%s", registry_type_name(r->format),
                      problem.path, problem.path[0] ? ": " : "",
                      problem.message[0] ? problem.message : err.msg);
    return rc == 0;
}

/* As `compile`, without a response. */
static bool try_compile(const struct registry_ctx *x, struct slice context,
                        const struct registration *r, bool lenient, struct schema **out)
{
    struct registry_answer unsent = {0};
    struct registry_ctx quiet = *x;
    quiet.out = &unsent;
    bool ok = compile(&quiet, context, r, lenient, out);
    bytes_free(&unsent.body);
    return ok;
}

/* pydantic copies patterns that JSON Schema does not allow. A contract knows such a schema by its
 * repaired form. */
static bool compile_repaired(struct registry_ctx *x, struct slice context,
                             const struct registration *r, struct schema **out)
{
    struct registration repaired = *r;
    if (!x->call->param[0].p)
        return false;
    struct registry_name name = registry_name_parse(x->call->context, x->call->param[0]);
    registry_repair_proposal(x, view_subject_by_name(x->view, name.context, name.name), &repaired);
    return repaired.text.p != r->text.p && try_compile(x, context, &repaired, false, out);
}

bool registry_compile(struct registry_ctx *x, struct slice context, struct registration *r,
                      struct schema **out)
{
    r->lenient = false;
    if (r->format == SCHEMA_AVRO && try_compile(x, context, r, false, out))
        return true;
    if (r->format == SCHEMA_JSON &&
        (try_compile(x, context, r, false, out) || compile_repaired(x, context, r, out)))
        return true;
    r->lenient = r->format == SCHEMA_AVRO && try_compile(x, context, r, true, out);
    return r->lenient || compile(x, context, r, false, out);
}

static bool has_lenient_latest(struct registry_ctx *x, const struct view_subject *s)
{
    const struct view_version *latest = s ? registry_latest(s, false) : NULL;
    struct schema *strict = NULL;
    if (!latest || latest->schema->format != SCHEMA_AVRO)
        return false;
    const struct registration r = {.format = SCHEMA_AVRO,
                                   .text = view_schema_text(latest->schema, x->arena),
                                   .reference = (struct view_reference *)latest->schema->reference,
                                   .references_n = latest->schema->references_n};
    bool valid = try_compile(x, s->context, &r, false, &strict);
    schema_unref(strict);
    return !valid;
}

bool registry_is_valid(struct registry_ctx *x, struct registry_name name,
                       const struct view_subject *s, const struct registration *r)
{
    struct schema *strict = NULL;
    if (!r->lenient || view_subject_mode(x->view, name.context, name.name) == SUBJECT_IMPORT ||
        has_lenient_latest(x, s))
        return true;
    bool valid = compile(x, name.context, r, false, &strict); /* writes the error response */
    schema_unref(strict);
    return valid;
}

uint64_t registry_options(struct registry_ctx *x, struct slice context,
                          const struct registration *r)
{
    struct schema_reference *refs = NULL;
    size_t n = 0, missing = 0;
    if (r->format != SCHEMA_PROTOBUF ||
        !view_references(x->view, context, r->reference, r->references_n, x->arena, &refs, &n,
                         &missing))
        return 0;
    return schema_custom_options(r->format, r->text, refs, n);
}

/* ---- Finding an existing version ---- */

/* A registration's identity, cached for the metadata and rules that were last used. */
struct identity {
    struct slice normal, metadata, rules;
    uint8_t digest[32];
    bool known;
};

static bool has_identity(const struct view_schema *s, const struct registration *r,
                         struct identity *of, struct slice metadata, struct slice rules)
{
    if (!of->known || !slice_eq(metadata, of->metadata) || !slice_eq(rules, of->rules))
        schema_identity_normal(r->format, of->normal, r->reference, r->references_n, metadata,
                               rules, of->digest);
    of->metadata = metadata;
    of->rules = rules;
    of->known = true;
    return view_schema_has_identity(s, of->digest);
}

static bool options_match(struct registry_ctx *x, const struct view_version *v,
                          enum options_rule rule, uint64_t options)
{
    if (rule == OPTIONS_LEGACY)
        return view_version_is_legacy(x->view, v) &&
               !view_schema_guid_has_options(x->view, v->schema);
    return rule == OPTIONS_ANY || view_schema_options(x->view, v->schema) == options;
}

static const struct view_version *same_registration(struct registry_ctx *x,
                                                    const struct view_subject *s,
                                                    const struct registration *r, bool deleted,
                                                    enum options_rule rule)
{
    struct bytes text = {0};
    schema_normal(r->format, r->text, NULL, 0, &text);
    struct identity of = {.normal = text.n ? arena_copy(x->arena, bytes_slice(&text)) : r->text};
    uint64_t options = rule != OPTIONS_SAME ? 0 : registry_options(x, s->context, r);
    bytes_free(&text);
    for (int inherits = 0; inherits < 2; inherits++) {
        for (size_t i = s->versions_n; i--;) {
            const struct view_schema *its = s->version[i].schema;
            if ((deleted || !s->version[i].deleted) && its->format == r->format &&
                has_identity(its, r, &of, r->metadata.n || !inherits ? r->metadata : its->metadata,
                             r->rules.n || !inherits ? r->rules : its->rules) &&
                options_match(x, &s->version[i], rule, options))
                return &s->version[i];
        }
    }
    return NULL;
}

const struct view_version *registry_same(struct registry_ctx *x, const struct view_subject *s,
                                         const struct registration *r, bool deleted,
                                         enum options_rule rule)
{
    const struct view_version *v = same_registration(x, s, r, deleted, rule);
    struct schema_reference *refs = NULL;
    size_t n = 0, missing = 0;
    bool is_key;
    if (v || !r->references_n || !view_subject_topic(x->view, s->context, s->name, &is_key) ||
        !view_references(x->view, s->context, r->reference, r->references_n, x->arena, &refs, &n,
                         &missing))
        return v;
    /* A contract's schema has its references inlined, so compare the bundled text. */
    struct bytes whole = {0};
    struct registration one = *r;
    one.references_n = 0;
    if (schema_bundle(r->format, r->text, refs, n, &whole)) {
        one.text = arena_copy(x->arena, bytes_slice(&whole));
        v = same_registration(x, s, &one, deleted, rule);
    }
    bytes_free(&whole);
    return v;
}
