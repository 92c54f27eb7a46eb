/* Registrations and lookups under the subject of a record type, for contracts with value.subjects:
 * record (catalogue/schemas/record_subjects.h).
 *
 * A caller who may write such a topic gets IDs for its types. That is no permission to change a
 * subject that other topics may share, so the schema is then added only to the topic's own subject
 * `<topic>-value/writers`. */
#include "catalogue/access/team_policies.h"
#include "catalogue/schemas/record_subjects.h"
#include "policy/policy.h"
#include "registry/internal.h"

struct type_call {
    struct registry_ctx *x;
    struct registry_name name;
    const struct view_subject *subject; /* may be NULL */
    struct registration *r;
    struct schema *compiled[2]; /* by variant; the second is owned, and made on first use */
    bool registers;
};

/* What the topics that list the type, and that the caller may write, make of the schema. */
struct type_survey {
    const struct view_version *kept;   /* one already keeps it */
    const struct view_topic *knowing;  /* its contract has or had this version */
    const struct view_topic *missing;  /* likewise, but it does not keep the schema yet */
    const struct view_topic *lacking;  /* it does not */
    const struct view_topic *tagged;   /* it would show a field that the schema tags */
    const struct view_topic *adopting; /* its policy accepts the schema at once */
    struct slice adopted_schema;       /* the contract's, with this version of the type */
    bool more_are_adopting, owns_subject;
};

static struct registry_name subject_of_topic(struct registry_ctx *x, const struct view_topic *t,
                                             const char *suffix)
{
    return (struct registry_name){
        .context = SLICE_LIT(""),
        .name = slice_str(arena_printf(x->arena, "%.*s-value%s", SLICE_FMT(t->name), suffix))};
}

static bool may_write_subject(const struct registry_ctx *x, struct slice subject)
{
    return x->call->may_write == NULL || x->call->may_write(x->call->sees_arg, subject);
}

/* Only JSON Schema's asserted formats change the result of a comparison. */
static const struct schema *writer_for(struct type_call *c, const struct contract *k)
{
    static const struct schema_options asserted = {.check_formats = true};
    struct registry_ctx *x = c->x;
    if (c->r->format != SCHEMA_JSON || !k->value.check_formats)
        return c->compiled[0];
    struct schema_reference *refs = NULL;
    size_t n = 0, missing = 0;
    if (c->compiled[1] == NULL &&
        view_references(x->view, c->name.context, c->r->reference, c->r->references_n, x->arena,
                        &refs, &n, &missing))
        (void)schema_compile(SCHEMA_JSON, c->r->text, refs, n, &asserted, &c->compiled[1], NULL,
                             NULL);
    return c->compiled[1];
}

struct slice registry_with_type(const struct view *v, const struct view_topic *t,
                                struct slice proposed, struct arena *a)
{
    struct type_list l;
    struct bytes text = {0};
    if (type_list_open(&l, v, t) &&
        schema_replace_types(l.schema, view_topic_document(t, a)->topic.value.schema_text, proposed,
                             &text))
        proposed = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return proposed;
}

/* The contract's schema with the new version of the type, if the topic's policy accepts that at
 * once; otherwise SLICE_NULL. */
static struct slice schema_by_policy(struct type_call *c, const struct type_users *u,
                                     const struct schema *writer)
{
    struct registry_ctx *x = c->x;
    const struct registration *r = c->r;
    const struct contract *k = u->list.contract;
    if (view_proposals_rule(x->view, k) != PROPOSALS_COMPATIBLE)
        return SLICE_NULL;
    struct slice whole =
        view_schema_whole(x->view, r->format, r->text, r->reference, r->references_n, x->arena);
    struct slice text = registry_with_type(x->view, u->topic, whole, x->arena);
    struct schema_options options = contract_schema_options(k, false);
    struct schema *newer = NULL;
    struct bytes reasons = {0};
    options.bounded = true;
    bool accepts = schema_compile(r->format, text, NULL, 0, &options, &newer, NULL, NULL) == 0 &&
                   schema_type_relates(newer, writer, u->name, TYPE_IS_SAME) &&
                   registry_compatible(x, subject_of_topic(x, u->topic, ""), u->list.history, NULL,
                                       newer, SLICE_NULL, &reasons, NULL) &&
                   !registry_needs_review(x, u->list.history, k, newer);
    bytes_free(&reasons);
    schema_unref(newer);
    return accepts ? text : SLICE_NULL;
}

static void survey_topic(struct type_call *c, const struct type_users *u, struct type_survey *s)
{
    struct registry_ctx *x = c->x;
    const struct view_topic *t = u->topic;
    const struct view_subject *writers = view_topic_writers(x->view, t, false);
    const struct schema *writer =
        c->r->format == t->contract->value.format ? writer_for(c, t->contract) : NULL;
    if (writer == NULL || !schema_writes_type(writer, u->name))
        return;
    const struct view_version *kept =
        writers != NULL ? registry_same(x, writers, c->r, false, OPTIONS_SAME) : NULL;
    bool adds_tags = kept == NULL && registry_adds_tags(x, u->list.history, c->compiled[0],
                                                        view_contract_version(u->list.history));
    if (kept != NULL ||
        (!adds_tags && type_list_judge(&u->list, u->name, writer, false) != TYPE_UNKNOWN &&
         !registry_widens_mask(x, t, false, writer))) {
        s->kept = s->kept != NULL ? s->kept : kept;
        s->knowing = t;
        s->missing = kept == NULL ? t : s->missing;
        return;
    }
    if (!t->governed || !c->registers)
        return;
    struct slice text = s->more_are_adopting ? SLICE_NULL : schema_by_policy(c, u, writer);
    if (text.p == NULL) {
        s->lacking = s->lacking != NULL ? s->lacking : t;
        s->tagged = adds_tags ? t : s->tagged;
    } else if (s->adopting == NULL) {
        s->adopting = t;
        s->adopted_schema = text;
    } else {
        s->more_are_adopting = true;
    }
}

/* False after a response. */
static bool survey_topics(struct type_call *c, struct type_survey *s)
{
    struct type_users u = {.view = c->x->view, .subject = c->name.name};
    while (type_users_next(&u)) {
        struct registry_name own = subject_of_topic(c->x, u.topic, "");
        if (!may_write_subject(c->x, own.name))
            continue;
        if (c->registers && !registry_check_metadata_tags(c->x, own, c->r))
            return false;
        /* With a dash in the type's name, TOPIC-TYPE could also be read with another topic. */
        s->owns_subject |= u.name.n < u.subject.n && !slice_find(u.name, '-');
        survey_topic(c, &u, s);
    }
    return true;
}

static void register_with_topic(struct type_call *c, const struct view_topic *t)
{
    struct registry_name own = subject_of_topic(c->x, t, SUBJECT_WRITERS_SUFFIX);
    registry_change(c->x, SUBJECT_REGISTER, own,
                    view_subject_by_name(c->x->view, own.context, own.name), c->r);
}

static void propose_to_topic(struct type_call *c, const struct view_topic *t)
{
    struct registry_name own = subject_of_topic(c->x, t, "");
    if (!registry_proposed(c->x, own, c->r))
        registry_change(c->x, SUBJECT_PROPOSE, own, view_topic_subject(c->x->view, t, false), c->r);
}

/* The contract's compatibility replaces the subject's, so a schema that the subject cannot take
 * still gets an ID. */
static bool subject_takes(struct type_call *c)
{
    struct registry_ctx *x = c->x;
    struct bytes reasons = {0};
    bool takes = view_subject_mode(x->view, c->name.context, c->name.name) == SUBJECT_READWRITE &&
                 registry_compatible(x, c->name, c->subject, NULL, c->compiled[0], c->r->metadata,
                                     &reasons, NULL);
    bytes_free(&reasons);
    return takes;
}

/* Returns false if the ordinary rules of the subject decide. */
static bool register_type(struct type_call *c, const struct type_survey *s, bool may_write)
{
    struct registry_ctx *x = c->x;
    const struct view_topic *taking = s->adopting != NULL  ? s->adopting
                                      : s->missing != NULL ? s->missing
                                                           : s->knowing;
    /* A shared subject does not wait for one topic's team. The catalogue adds the proposals. */
    bool waits = s->tagged != NULL || (taking == NULL && (s->owns_subject || !may_write));
    if (waits && s->lacking != NULL) {
        propose_to_topic(c, s->tagged != NULL ? s->tagged : s->lacking);
        return true;
    }
    if (taking == NULL)
        return false;
    if ((may_write || s->owns_subject) && subject_takes(c))
        registry_register(x, c->name, c->subject, c->r, c->compiled[0]);
    else if (s->adopting == NULL && s->missing == NULL)
        registry_put_version(x, s->kept->subject, s->kept);
    else
        register_with_topic(c, taking);
    if (s->adopting != NULL && x->out->change != NULL) {
        x->out->accept = s->adopting;
        x->out->accept_schema = s->adopted_schema;
        if (s->more_are_adopting) /* no subject has this revision, so the call starts again */
            x->out->change->judged = UINT64_MAX;
    }
    return true;
}

bool registry_add_type(struct registry_ctx *x, struct registry_name name, struct registration *r,
                       struct schema *compiled)
{
    struct type_call c = {.x = x,
                          .name = name,
                          .subject = view_subject_by_name(x->view, name.context, name.name),
                          .r = r,
                          .compiled = {compiled},
                          .registers = true};
    struct type_survey s = {0};
    if (name.context.n > 0)
        return false;
    bool may_write = may_write_subject(x, name.name);
    bool is_plain = r->id == 0 && r->version == 0 &&
                    view_subject_mode(x->view, name.context, name.name) != SUBJECT_IMPORT;
    bool responded = is_plain && (!survey_topics(&c, &s) || register_type(&c, &s, may_write));
    schema_unref(c.compiled[1]);
    if (!responded && !may_write)
        registry_fail(
            x, NOT_PERMITTED,
            "The permission to write a topic covers only the versions of the types that "
            "its contract lists, and this is not a schema of %.*s in the contract's format",
            SLICE_FMT(name.name));
    return responded || !may_write;
}

bool registry_find_type(struct registry_ctx *x, struct registry_name name, struct registration *r,
                        struct schema *compiled)
{
    struct type_call c = {.x = x, .name = name, .r = r, .compiled = {compiled}};
    struct type_survey s = {0};
    if (name.context.n > 0 || r->id != 0 || r->version != 0 || r->lenient)
        return false;
    (void)survey_topics(&c, &s);
    schema_unref(c.compiled[1]);
    if (s.missing != NULL)
        register_with_topic(&c, s.missing);
    else if (s.kept != NULL)
        registry_put_version(x, s.kept->subject, s.kept);
    return s.knowing != NULL;
}

bool registry_keep_again(struct registry_ctx *x, const struct view_version *known)
{
    const struct view_schema *s = known->schema;
    struct type_users u = {.view = x->view, .subject = known->subject->name};
    while (s->context.n == 0 && !known->deleted && type_users_next(&u)) {
        const struct schema *writer = view_kept_type(x->view, u.topic->name, s->id) == NULL
                                          ? type_list_compile(&u.list, s)
                                          : NULL;
        if (writer == NULL || type_list_judge(&u.list, u.name, writer, false) == TYPE_UNKNOWN)
            continue;
        registry_register_again(x, known);
        return true;
    }
    return false;
}
