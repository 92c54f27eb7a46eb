/* Registering a schema, looking for one, and whether one would be taken. */
#include "registry/internal.h"

#include "base/check.h"
#include "policy/policy.h"
#include "schema/bundle.h"

/* Answers with a version that is there. */
static void put_known(struct registry_ctx *x, const struct view_subject *s,
                      const struct view_version *v)
{
    registry_put_version(x, s, v);
}

/* Newest versions: a look-up may not cost a multiple of all. */
enum { SPELT_OUT_MAX = 16, SAME_VALUES_MAX = 4 };

/* A contract has the files of a JSON Schema in one text, with other references than theirs. */
static const struct view_version *same_values(struct registry_ctx *x, const struct view_subject *s,
                                              const struct schema *compiled)
{
    const struct view_version *found = NULL;
    for (size_t i = s->versions_n, left = SAME_VALUES_MAX; !found && left && i--; left--) {
        const struct view_version *v = &s->version[i];
        struct schema *old = v->deleted ? NULL : view_schema_compile(x->view, v->schema);
        if (old && schema_same_values(compiled, old))
            found = v;
        schema_unref(old);
    }
    return found;
}

/* The version that a schema is. Serializers leave out an Avro type's namespace where it is that of
 * the type around; in contracts whose types had files of their own it stands there. */
static const struct view_version *version_of(struct registry_ctx *x, const struct view_subject *s,
                                             const struct registration *r,
                                             const struct schema *compiled, bool deleted)
{
    const struct view_version *found = registry_same(x, s, r, deleted);
    struct bytes wanted = {0}, has = {0};
    bool is_key;
    if (found || !view_subject_topic(x->view, s->context, s->name, &is_key))
        return found;
    if (r->format == SCHEMA_JSON && r->references_n)
        return same_values(x, s, compiled);
    if (r->format != SCHEMA_AVRO || r->references_n)
        return NULL;
    avro_spell_out(r->text, &wanted);
    for (size_t i = s->versions_n, left = SPELT_OUT_MAX; !found && left && i--; left--) {
        const struct view_schema *old = s->version[i].schema;
        if (old->format != SCHEMA_AVRO || (s->version[i].deleted && !deleted))
            continue;
        struct registration same = *r;
        same.text = view_schema_text(old, x->arena);
        bytes_clear(&has);
        avro_spell_out(same.text, &has);
        if (schema_same_text(SCHEMA_AVRO, bytes_slice(&wanted), bytes_slice(&has)))
            found = registry_same(x, s, &same, deleted);
    }
    bytes_free(&wanted);
    bytes_free(&has);
    return found;
}

void registry_find_schema(struct registry_ctx *x)
{
    struct registry_name name;
    struct registration r;
    bool deleted = registry_flag(x, "deleted");
    const struct view_subject *s = registry_find_subject(x, &name, deleted);
    if (!s || !registry_read(x, name.context, &r))
        return;
    struct schema *compiled = NULL;
    if (!registry_compile(x, name.context, &r, &compiled))
        return;
    const struct view_version *v = version_of(x, s, &r, compiled, deleted);
    schema_unref(compiled);
    if (v)
        put_known(x, s, v);
    else
        registry_fail(x, SCHEMA_UNKNOWN, "Schema not found");
}

/* ---- Compatibility ---- */

static void answer_compatible(struct registry_ctx *x, struct registry_name name,
                              const struct view_subject *s, const struct view_version *only)
{
    struct registration r;
    struct schema *newer = NULL;
    struct bytes reasons = {0};
    bool verbose = registry_flag(x, "verbose");
    struct json_writer w;
    if (!registry_read(x, name.context, &r))
        return;
    bool compiles = registry_compile(x, name.context, &r, &newer);
    if (!compiles && !verbose)
        return;
    struct slice problem = SLICE_NULL;
    if (!compiles) { /* with verbose it is one of the reasons */
        struct json_doc doc = {0};
        int rc = json_parse(&doc, bytes_slice(&x->out->body), NULL, NULL);
        ASSERT(rc == 0);
        problem = slice_str(json_cstr(&doc, json_get(&doc, 0, "message"), x->arena));
        json_free(&doc);
    }
    struct bytes messages = {0};
    struct json_writer list;
    json_writer_init(&list, &messages);
    json_begin_array(&list);
    if (!compiles)
        json_put_string(&list, problem);
    bool fits = compiles && registry_compatible(x, name, s, only, newer, &reasons, &list);
    json_end_array(&list);
    registry_json(x, &w);
    json_begin_object(&w);
    json_member_bool(&w, "is_compatible", fits);
    if (verbose) {
        json_name(&w, "messages");
        json_put_raw(&w, bytes_slice(&messages));
    }
    json_end_object(&w);
    bytes_free(&messages);
    bytes_free(&reasons);
    if (newer)
        schema_unref(newer);
}

void registry_check_subject(struct registry_ctx *x)
{
    struct registry_name name;
    if (registry_subject(x, &name))
        answer_compatible(x, name, view_subject_by_name(x->view, name.context, name.name), NULL);
}

void registry_check_version(struct registry_ctx *x)
{
    struct registry_name name;
    if (!registry_subject(x, &name))
        return;
    const struct view_subject *s = view_subject_by_name(x->view, name.context, name.name);
    bool latest = slice_eq_str(x->call->param[1], "latest");
    if (latest && !(s && s->living_n)) { /* there is nothing that could break */
        answer_compatible(x, name, NULL, NULL);
        return;
    }
    s = registry_find_subject(x, &name, false);
    const struct view_version *v = s ? registry_find_version(x, s, x->call->param[1], false) : NULL;
    if (v)
        answer_compatible(x, name, s, v);
}

/* ---- Registering ---- */

/* The number of the next version may be given at any time. */
static bool is_next(const struct view_subject *s, int32_t version)
{
    return version == (s && s->versions_n ? s->version[s->versions_n - 1].version + 1 : 1);
}

static bool may_register(struct registry_ctx *x, struct registry_name name,
                         const struct registration *r)
{
    enum subject_mode mode = view_subject_mode(x->view, name.context, name.name);
    bool import = mode == SUBJECT_IMPORT;
    if (mode == SUBJECT_READONLY || mode == SUBJECT_READONLY_OVERRIDE || mode == SUBJECT_FORWARD) {
        registry_fail(x, NOT_PERMITTED, "Subject %.*s is in read-only mode",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
        return false;
    }
    if (import && !x->call->trusted) {
        registry_need_token(x);
        return false;
    }
    if (r->id && !import) {
        registry_fail(x, NOT_PERMITTED, "Subject %.*s is not in import mode",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)));
        return false;
    }
    return true;
}

/* What a client leaves out is taken over from the latest version. */
static void fill_from(struct registry_ctx *x, const struct view_subject *s, struct registration *r)
{
    const struct view_version *latest = s ? registry_latest(s, false) : NULL;
    if (!latest)
        return;
    if (!r->text.n) {
        r->text = view_schema_text(latest->schema, x->arena);
        r->format = latest->schema->format;
        r->reference = (struct view_reference *)latest->schema->reference;
        r->references_n = latest->schema->references_n;
    }
    if (!r->metadata.n)
        r->metadata = latest->schema->metadata;
    if (!r->rules.n)
        r->rules = latest->schema->rules;
}

void registry_change(struct registry_ctx *x, enum subject_change change, struct registry_name name,
                     const struct view_subject *s, const struct registration *r)
{
    struct request_subject *q = arena_zalloc(x->arena, 1, sizeof *q);
    *q = (struct request_subject){.change = change,
                                  .context = name.context,
                                  .subject = name.name,
                                  .level = -1,
                                  .client = x->call->client,
                                  .judged = s ? s->rev : 0};
    if (r) {
        q->version = r->version;
        q->id = r->id;
        if (r->id)
            memcpy(q->guid, r->guid, sizeof q->guid);
        q->format = r->format;
        q->text = r->text;
        q->reference = r->reference;
        q->references_n = r->references_n;
        q->metadata = r->metadata;
        q->rules = r->rules;
    }
    x->out->change = q;
}

/* With normalize=true the text is kept in the form in which equal ones are the same bytes. */
static void normalise(struct registry_ctx *x, struct slice context, struct registration *r)
{
    struct schema_reference *refs = NULL;
    size_t refs_n = 0, missing = 0;
    struct bytes text = {0};
    if (!registry_flag(x, "normalize") ||
        !view_references(x->view, context, r->reference, r->references_n, x->arena, &refs, &refs_n,
                         &missing))
        return;
    schema_normal(r->format, r->text, refs, refs_n, &text);
    r->text = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
}

/* A contract's subject: somebody decides, or the policy for this topic has done so. */
static void propose(struct registry_ctx *x, struct registry_name name, const struct view_subject *s,
                    const struct registration *r, const struct schema *newer)
{
    struct bytes reasons = {0};
    const struct view_topic *t =
        view_subject_topic(x->view, name.context, name.name, &x->out->is_key);
    struct policy rules = policy_resolve(x->view->policy, x->view->policies_n, t->name);
    bool accept = rules.proposals == PROPOSALS_COMPATIBLE &&
                  registry_compatible(x, name, s, NULL, newer, &reasons, NULL);
    if (accept || !registry_proposed(x, name, r)) {
        registry_change(x, SUBJECT_PROPOSE, name, s, r);
        x->out->accept = accept ? t : NULL;
    }
    bytes_free(&reasons);
}

void registry_add_version(struct registry_ctx *x)
{
    struct registry_name name;
    struct registration r;
    struct schema *newer = NULL;
    bool is_key;
    if (!registry_subject(x, &name) || !registry_read(x, name.context, &r))
        return;
    if (!name.name.n) {
        registry_fail(x, SUBJECT_WRONG, "A subject needs a name");
        return;
    }
    const struct view_topic *t = view_subject_file_topic(x->view, name.context, name.name);
    if (t) {
        registry_fail(x, NOT_PERMITTED,
                      "The subject holds a file that the contract of the topic %.*s imports: "
                      "change it through the contract",
                      SLICE_FMT(t->name));
        return;
    }
    const struct view_subject *s = view_subject_by_name(x->view, name.context, name.name);
    fill_from(x, r.text.n ? NULL : s, &r);
    if (!registry_compile(x, name.context, &r, &newer))
        return;
    const struct view_version *same =
        s && !r.version && !r.id ? version_of(x, s, &r, newer, false) : NULL;
    struct bytes reasons = {0};
    if (same) {
        put_known(x, s, same);
    } else if (view_subject_topic(x->view, name.context, name.name, &is_key)) {
        propose(x, name, s, &r, newer);
    } else if (may_register(x, name, &r)) {
        fill_from(x, s, &r);
        if (!r.id && is_next(s, r.version))
            r.version = 0;
        bool import = view_subject_mode(x->view, name.context, name.name) == SUBJECT_IMPORT;
        if (!import && !registry_compatible(x, name, s, NULL, newer, &reasons, NULL)) {
            registry_fail(x, INCOMPATIBLE,
                          "Schema being registered is incompatible with an earlier schema for "
                          "subject \"%.*s\", details: [%.*s]",
                          SLICE_FMT(registry_name_text(name.context, name.name, x->arena)),
                          SLICE_FMT(bytes_slice(&reasons)));
        } else {
            normalise(x, name.context, &r);
            registry_change(x, SUBJECT_REGISTER, name, s, &r);
        }
    }
    bytes_free(&reasons);
    schema_unref(newer);
}
