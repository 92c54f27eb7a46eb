/* Schema registration, lookup and compatibility checks. */
#include "registry/internal.h"

#include "base/check.h"
#include "catalogue/access/team_policies.h"
#include "catalogue/schemas/adoption.h"
#include "catalogue/schemas/record_subjects.h"
#include "policy/policy.h"
#include "registry/references.h"

static bool is_record_subject(const struct registry_ctx *x, struct registry_name name)
{
    struct type_users u = {.view = x->view, .subject = name.name};
    return name.context.n == 0 && type_users_next(&u);
}

/* Returns true if the worker must repeat the call, to compare further versions. */
static bool defer_search(struct registry_ctx *x)
{
    x->out->is_no_lookup = x->call->is_lookup && x->needs_thorough_search;
    return x->out->is_no_lookup;
}

void registry_find_schema(struct registry_ctx *x)
{
    struct registry_name name;
    struct registration r;
    bool deleted = registry_flag(x, "deleted");
    if (!registry_subject(x, &name))
        return;
    bool of_type = is_record_subject(x, name); /* a contract can answer instead of the subject */
    const struct view_subject *s = of_type ? view_subject_by_name(x->view, name.context, name.name)
                                           : registry_find_subject(x, &name, deleted);
    if ((!s && !of_type) || !registry_read(x, name.context, &r))
        return;
    struct schema *compiled = NULL;
    if (!registry_compile(x, name.context, &r, &compiled))
        return;
    const struct registry_search search = {.schema = &r, .compiled = compiled, .deleted = deleted};
    const struct view_version *v = s ? registry_known(x, s, &search) : NULL;
    bool responded =
        (!v && defer_search(x)) ||
        (of_type && (v ? registry_keep_again(x, v) : registry_find_type(x, name, &r, compiled)));
    schema_unref(compiled);
    if (responded)
        return;
    if (v)
        registry_put_version(x, v->subject, v);
    else if (registry_find_subject(x, &name, deleted) && registry_is_valid(x, name, s, &r))
        registry_fail(x, SCHEMA_UNKNOWN, "Schema not found%s",
                      x->has_uncompared_versions
                          ? " among the latest versions. The subject has too many to compare them "
                            "all, so an earlier one is found only by its own text"
                          : "");
}

/* The response does not tell whether the subject has the schema in a version that is not shared. */
void registry_find_shared(const struct view *v, const struct registry_call *call, struct arena *a,
                          struct registry_answer *out)
{
    struct registry_ctx x = {.view = v, .call = call, .arena = a, .out = out};
    struct registry_name name;
    struct registration r;
    struct schema *compiled = NULL;
    *out = (struct registry_answer){0};
    const struct view_subject *s = registry_find_subject(&x, &name, true);
    if (s == NULL || !registry_read(&x, name.context, &r) ||
        !registry_compile(&x, name.context, &r, &compiled))
        return;
    const struct registry_search search = {
        .schema = &r, .compiled = compiled, .deleted = registry_flag(&x, "deleted")};
    const struct view_version *found = registry_known(&x, s, &search);
    schema_unref(compiled);
    if (found != NULL && registry_may_read(&x, found))
        registry_put_version(&x, found->subject, found);
    else if (found != NULL || !defer_search(&x))
        registry_fail(&x, SUBJECT_DENIED,
                      "Of the subject %.*s, you may read only the versions that your topics' "
                      "schemas refer to, and none of them has this schema%s",
                      SLICE_FMT(registry_name_text(name.context, name.name, a)),
                      call->operation == REGISTRY_add_version
                          ? "; a new version needs a Grant to write to this name, or an "
                            "administrator if the name has a slash"
                          : "");
}

/* Returns false after responding. An administrator's import brings what exists elsewhere. */
static bool check_references_readable(struct registry_ctx *x, struct slice context,
                                      const struct registration *r)
{
    if (r->id && x->call->administers && x->call->administers(x->call->sees_arg))
        return true;
    for (size_t i = 0; i < r->references_n; i++) {
        if (registry_may_refer(x->view, x->call, x->arena, context, &r->reference[i]))
            continue;
        registry_fail(x, SUBJECT_DENIED,
                      "You may not read the referenced subject %.*s, or one that it refers to",
                      SLICE_FMT(r->reference[i].subject));
        return false;
    }
    return true;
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
    registry_repair_proposal(x, s, &r);
    bool compiles =
        registry_compile(x, name.context, &r, &newer) && registry_is_valid(x, name, s, &r);
    if (compiles ? !check_references_readable(x, name.context, &r) : !verbose) {
        schema_unref(newer);
        return;
    }
    struct slice problem = SLICE_NULL;
    if (!compiles) { /* with verbose, report the error as a reason */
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
    bool fits =
        compiles && registry_compatible(x, name, s, only, newer, r.metadata, &reasons, &list);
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
    if (latest && !(s && s->living_n)) { /* no version to be incompatible with */
        answer_compatible(x, name, NULL, NULL);
        return;
    }
    s = registry_find_subject(x, &name, false);
    const struct view_version *v = s ? registry_find_version(x, s, x->call->param[1], false) : NULL;
    if (v)
        answer_compatible(x, name, s, v);
}

/* ---- Registering ---- */

/* A client may always specify the number of the next version. */
static bool is_next(const struct view_subject *s, int32_t version)
{
    return version == (s && s->versions_n ? (int64_t)s->version[s->versions_n - 1].version + 1 : 1);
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

/* Fills in what the client omitted from the latest version. */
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

/* With normalize=true, stores the text in normal form, where equal schemas have equal bytes.
 * Skipped for a schema with custom options, which that form would lose. */
static void normalise(struct registry_ctx *x, struct slice context, struct registration *r)
{
    struct schema_reference *refs = NULL;
    size_t refs_n = 0, missing = 0;
    struct bytes text = {0};
    if (!registry_flag(x, "normalize") || registry_options(x, context, r) != 0 ||
        !view_references(x->view, context, r->reference, r->references_n, x->arena, &refs, &refs_n,
                         &missing))
        return;
    schema_normal(r->format, r->text, refs, refs_n, &text);
    r->text = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
}

/* For a contract's subject, the schema becomes a proposal. It awaits a decision unless the
 * topic's policy accepts it automatically. */
static void propose(struct registry_ctx *x, struct registry_name name, const struct view_subject *s,
                    const struct registration *sent, const struct schema *newer)
{
    struct bytes reasons = {0};
    struct registration proposed = *sent, *r = &proposed;
    struct schema *repaired = NULL;
    registry_repair_proposal(x, s, r);
    if (r->text.p != sent->text.p && !registry_compile(x, name.context, r, &repaired))
        return;
    newer = repaired ? repaired : newer;
    const struct view_topic *t =
        view_subject_topic(x->view, name.context, name.name, &x->out->is_key);
    bool accept = view_proposals_rule(x->view, t->contract) == PROPOSALS_COMPATIBLE &&
                  registry_compatible(x, name, s, NULL, newer, r->metadata, &reasons, NULL) &&
                  !registry_needs_review(x, s, x->out->is_key ? NULL : t->contract, newer);
    if (accept || !registry_proposed(x, name, r)) {
        registry_change(x, SUBJECT_PROPOSE, name, s, r);
        x->out->accept = accept ? t : NULL;
    }
    schema_unref(repaired);
    bytes_free(&reasons);
}

/* Assigns an ID to a schema that resolves to the contract's, without changing the contract. */
static void add_writer(struct registry_ctx *x, struct registry_name name,
                       const struct registration *r)
{
    name.name =
        slice_str(arena_printf(x->arena, "%.*s" SUBJECT_WRITERS_SUFFIX, SLICE_FMT(name.name)));
    if (may_register(x, name, r))
        registry_change(x, SUBJECT_REGISTER, name,
                        view_subject_by_name(x->view, name.context, name.name), r);
}

void registry_register(struct registry_ctx *x, struct registry_name name,
                       const struct view_subject *s, struct registration *r,
                       const struct schema *newer)
{
    bool import = view_subject_mode(x->view, name.context, name.name) == SUBJECT_IMPORT;
    struct bytes reasons = {0};
    if (!may_register(x, name, r))
        return;
    if (!r->id) /* an imported version inherits nothing */
        fill_from(x, s, r);
    if (!r->id && is_next(s, r->version))
        r->version = 0;
    if (!import && !registry_compatible(x, name, s, NULL, newer, r->metadata, &reasons, NULL)) {
        registry_fail(x, INCOMPATIBLE,
                      "Schema being registered is incompatible with an earlier schema for "
                      "subject \"%.*s\", details: [%.*s]",
                      SLICE_FMT(registry_name_text(name.context, name.name, x->arena)),
                      SLICE_FMT(bytes_slice(&reasons)));
    } else {
        normalise(x, name.context, r);
        registry_change(x, SUBJECT_REGISTER, name, s, r);
    }
    bytes_free(&reasons);
}

static void add_new(struct registry_ctx *x, struct registry_name name, const struct view_subject *s,
                    struct registration *r, const struct schema *newer)
{
    bool is_key;
    const struct view_topic *t = view_subject_topic(x->view, name.context, name.name, &is_key);
    if (!registry_check_metadata_tags(x, name, r))
        return;
    bool resolves = t && registry_resolves(t, is_key, newer) &&
                    !registry_adds_tags(x, s, newer, view_contract_version(s)) &&
                    !registry_widens_mask(x, t, is_key, newer);
    if (resolves && t->contract->value.accept == ACCEPT_RESOLVABLE) {
        add_writer(x, name, r);
    } else if (t) {
        x->would_resolve = resolves;
        propose(x, name, s, r, newer);
    } else {
        registry_register(x, name, s, r, newer);
    }
}

/* An adopted contract follows its application even back to a retired schema, as when a column is
 * changed and then changed back. Merely returning the old ID would get every record rejected. */
static bool returns_to(struct registry_ctx *x, struct registry_name name,
                       const struct view_version *v)
{
    bool is_key;
    struct schema *unused;
    const struct view_topic *t = view_subject_topic(x->view, name.context, name.name, &is_key);
    return t && adoption_made(t) &&
           view_topic_takes(x->view, t, is_key, v->schema, &unused) == VIEW_RETIRED;
}

/* A version that does not share its references begins to, if this registrant may read them. */
static void answer_known(struct registry_ctx *x, const struct view_version *known)
{
    registry_put_version(x, known->subject, known);
    if (!registry_begins_sharing(x, known))
        return;
    x->out->done = arena_copy(x->arena, bytes_slice(&x->out->body));
    bytes_free(&x->out->body);
    x->out->status = 0;
    registry_register_again(x, known);
    x->out->change->version = known->version;
}

void registry_add_version(struct registry_ctx *x)
{
    struct registry_name name;
    struct registration r;
    struct schema *newer = NULL;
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
    if (!(s && s->versions_n) &&
        (slice_eq_str(name.name, REGISTRY_GLOBAL) || slice_eq_str(name.context, REGISTRY_GLOBAL))) {
        registry_fail(x, SUBJECT_WRONG, "The name " REGISTRY_GLOBAL " is reserved");
        return;
    }
    fill_from(x, r.text.n ? NULL : s, &r);
    if (!registry_compile(x, name.context, &r, &newer))
        return;
    const struct registry_search search = {.schema = &r, .compiled = newer, .registers = true};
    const struct view_version *same =
        s && !r.version && !r.id ? registry_known(x, s, &search) : NULL;
    bool returns = same && returns_to(x, name, same);
    if (x->call->is_lookup && (!same || returns))
        x->out->is_no_lookup = true;
    else if (returns)
        propose(x, name, s, &r, newer);
    else if (same && !registry_keep_again(x, same))
        answer_known(x, same);
    else if (!same && check_references_readable(x, name.context, &r) &&
             registry_is_valid(x, name, s, &r) && !registry_add_type(x, name, &r, newer))
        add_new(x, name, s, &r, newer);
    schema_unref(newer);
}
