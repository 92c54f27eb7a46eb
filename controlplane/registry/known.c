/* Finds the version that matches a client's schema, even if the texts differ. */
#include "registry/internal.h"

#include "catalogue/access/team_policies.h"
#include "catalogue/schemas/legacy.h"
#include "policy/policy.h"
#include "schema/meaning.h"
#include "schema/messages.h"
#include "schema/pydantic.h"

/* Each candidate must be compiled, so only the latest versions are tried, to bound a lookup's
 * cost. */
enum {
    SIMILAR_MAX = 100,
    QUICK_MAX_BYTES = 1 << 20,
    THOROUGH_MAX_BYTES = 64 << 20,
    SAME_VALUES_MAX = 4
};

/* A contract bundles a JSON Schema's files into one text, so its references differ from the
 * client's. Compare the values that the schemas accept instead. */
static const struct view_version *same_values(struct registry_ctx *x, const struct view_subject *s,
                                              const struct schema *compiled)
{
    const struct view_version *found = NULL;
    for (size_t i = s->versions_n, left = SAME_VALUES_MAX; !found && left && i--; left--) {
        const struct view_version *v = &s->version[i];
        struct schema *old = v->deleted ? NULL : view_schema_compile(x->view, v->schema);
        if (old && schema_same_values(compiled, old) && !registry_adds_tags(x, s, compiled, v))
            found = v;
        schema_unref(old);
    }
    x->has_uncompared_versions |= s->versions_n > SAME_VALUES_MAX;
    return found;
}

/* An import adds the names of messages to a JSON Schema, and the client's lacks them. */
static bool lists_messages(struct registry_ctx *x, const struct view_subject *s)
{
    const struct view_version *v = view_contract_version(s);
    return v && (v->schema->format == SCHEMA_JSON || v->schema->format == SCHEMA_MSGPACK) &&
           schema_messages_find(v->schema->format, view_schema_text(v->schema, x->arena)).p;
}

/* The latest version that was drafted from the model whose own schema the client has. */
static const struct view_version *drafted_from(struct registry_ctx *x, const struct view_subject *s,
                                               const struct registry_search *q)
{
    size_t bytes = 0;
    for (size_t i = s->versions_n, left = SIMILAR_MAX; left && i--; left--) {
        const struct view_version *v = &s->version[i];
        if (v->deleted || v->schema->format != SCHEMA_JSON)
            continue;
        if (bytes >= (q->is_thorough ? THOROUGH_MAX_BYTES : QUICK_MAX_BYTES)) {
            x->has_uncompared_versions = true;
            x->needs_thorough_search |= !q->is_thorough;
            break;
        }
        struct slice text = view_schema_text(v->schema, x->arena);
        bytes += text.n + q->schema->text.n;
        if (pydantic_is_source(text, q->schema->text) && !registry_adds_tags(x, s, q->compiled, v))
            return v;
    }
    return NULL;
}

/* A serializer has the schema that pydantic writes, and a contract has the repaired one. */
static const struct view_version *
of_same_model(struct registry_ctx *x, const struct view_subject *s, const struct registry_search *q)
{
    const struct view_version *found = drafted_from(x, s, q);
    struct registration repaired = *q->schema;
    struct schema *compiled = NULL;
    repaired.text = found ? SLICE_NULL : registry_repaired_text(x, q->schema);
    if (repaired.text.n == 0)
        return found;
    found = registry_same(x, s, &repaired, q->deleted, OPTIONS_SAME);
    if (!found && lists_messages(x, s) &&
        schema_compile(SCHEMA_JSON, repaired.text, NULL, 0,
                       &(struct schema_options){.bounded = true, .no_values = true}, &compiled,
                       NULL, NULL) == 0)
        found = same_values(x, s, compiled);
    schema_unref(compiled);
    return found;
}

/* A package that was generated from a file has the repaired schema, also if the contract has kept
 * pydantic's own. */
static const struct view_version *before_repair(struct registry_ctx *x,
                                                const struct view_subject *s, struct slice text)
{
    const struct view_version *v = view_contract_version(s);
    return v && pydantic_is_repair_of(text, view_schema_text(v->schema, x->arena)) ? v : NULL;
}

static bool same_references(const struct registration *r, const struct view_schema *s)
{
    for (size_t i = 0; i < r->references_n && r->references_n == s->references_n; i++) {
        const struct view_reference *a = &r->reference[i];
        bool found = false;
        for (size_t k = 0; k < s->references_n && !found; k++)
            found = slice_eq(a->name, s->reference[k].name) &&
                    slice_eq(a->subject, s->reference[k].subject) &&
                    a->version == s->reference[k].version;
        if (!found)
            return false;
    }
    return r->references_n == s->references_n;
}

/* Attributes that the client omits are not compared. Generated Avro classes inline all
 * references. */
static bool is_candidate(const struct registration *r, const struct view_schema *s, bool contract)
{
    return s->format == r->format && (contract || !r->references_n || same_references(r, s)) &&
           (!r->metadata.n || slice_eq(r->metadata, s->metadata)) &&
           (!r->rules.n || slice_eq(r->rules, s->rules));
}

/* No Policy applies a schema with another default, so its serializer gets the contract's ID. */
static bool is_alike(const struct schema *sent, const struct schema *known,
                     bool is_contract_version, enum schema_likeness least)
{
    enum schema_likeness likeness = schema_likeness(sent, known);
    return likeness >= least || (likeness == SCHEMA_ANNOTATED && is_contract_version &&
                                 !schema_keeps_meaning(sent, known, NULL));
}

/* Returns the latest version whose likeness is at least `least`. */
static const struct view_version *similar(struct registry_ctx *x, const struct view_subject *s,
                                          const struct registry_search *q, bool contract,
                                          enum schema_likeness least)
{
    const size_t max_bytes = q->is_thorough ? THOROUGH_MAX_BYTES : QUICK_MAX_BYTES;
    size_t bytes = 0, left = SIMILAR_MAX;
    if (q->schema->format != SCHEMA_AVRO && q->schema->format != SCHEMA_PROTOBUF)
        return NULL;
    for (size_t i = s->versions_n; i--;) {
        const struct view_version *v = &s->version[i];
        if ((v->deleted && !q->deleted) || !is_candidate(q->schema, v->schema, contract))
            continue;
        if (left == 0 || bytes >= max_bytes) {
            x->has_uncompared_versions = true;
            x->needs_thorough_search |= left > 0 && !q->is_thorough;
            break;
        }
        struct schema *old = view_schema_compile(x->view, v->schema);
        bool found = old &&
                     is_alike(q->compiled, old, contract && v == view_contract_version(s), least) &&
                     !registry_adds_tags(x, s, q->compiled, v);
        bytes +=
            view_schema_text(v->schema, x->arena).n + (old ? schema_memory_bytes(old) / 16 : 0);
        left--;
        schema_unref(old);
        if (found)
            return v;
    }
    return NULL;
}

/* A serializer only needs an ID that describes its bytes. A schema with new defaults or options
 * becomes a new version only if a policy accepts new schemas automatically. */
static enum schema_likeness least_likeness(const struct registry_ctx *x, const struct view_topic *t,
                                           bool registers)
{
    if (!t)
        return SCHEMA_SAME;
    return registers && view_proposals_rule(x->view, t->contract) == PROPOSALS_COMPATIBLE
               ? SCHEMA_SAME_BYTES
               : SCHEMA_ANNOTATED;
}

/* A Protobuf version that differs in custom options, unless the topic masks by one of those. */
static const struct view_version *with_other_options(struct registry_ctx *x,
                                                     const struct view_subject *s,
                                                     const struct registry_search *q,
                                                     enum options_rule rule)
{
    const struct view_version *v = registry_same(x, s, q->schema, q->deleted, rule);
    return registry_adds_tags(x, s, q->compiled, v) ? NULL : v;
}

/* The version that release 0.2.0 found. A later, merely similar version would change the ID in the
 * client's keys. In a cluster that has run release 0.3.0, clients have got that one since. */
static const struct view_version *as_before_upgrade(struct registry_ctx *x,
                                                    const struct view_subject *s,
                                                    const struct registry_search *q, bool contract)
{
    if (s->versions_n == 0 || !view_version_is_legacy(x->view, &s->version[0]))
        return NULL;
    if (q->schema->format == SCHEMA_PROTOBUF)
        return with_other_options(x, s, q, OPTIONS_LEGACY);
    const struct view_version *v = contract ? similar(x, s, q, true, SCHEMA_SAME) : NULL;
    return v != NULL && view_version_is_legacy(x->view, v) ? v : NULL;
}

static const struct view_version *search(struct registry_ctx *x, const struct view_subject *s,
                                         const struct registry_search *q)
{
    bool is_key;
    const struct view_topic *t = view_subject_topic(x->view, s->context, s->name, &is_key);
    const struct view_version *found = registry_same(x, s, q->schema, q->deleted, OPTIONS_SAME);
    /* A contract may have had pydantic's own schema before the repaired one. A key keeps its ID. */
    if (t && q->schema->format == SCHEMA_JSON && !q->schema->references_n &&
        (!found || (!is_key && found != view_contract_version(s)))) {
        const struct view_version *repaired = of_same_model(x, s, q);
        found = repaired && (!found || repaired->version > found->version) ? repaired : found;
    }
    if (!found && t && q->schema->format == SCHEMA_JSON)
        found = before_repair(x, s, q->schema->text);
    if (!found && t &&
        ((q->schema->format == SCHEMA_JSON && q->schema->references_n) || lists_messages(x, s)))
        found = same_values(x, s, q->compiled);
    if (!found && view_legacy(x->view).direct)
        found = as_before_upgrade(x, s, q, t != NULL);
    if (!found)
        found = similar(x, s, q, t != NULL, least_likeness(x, t, q->registers));
    if (!found && q->schema->format == SCHEMA_PROTOBUF)
        found = with_other_options(x, s, q, q->registers ? OPTIONS_LEGACY : OPTIONS_ANY);
    if (found || !t || t->contract->value.accept != ACCEPT_RESOLVABLE ||
        !registry_resolves(t, is_key, q->compiled) ||
        registry_adds_tags(x, s, q->compiled, view_contract_version(s)))
        return found;
    const struct view_subject *writers = view_topic_writers(x->view, t, is_key);
    return writers ? search(x, writers, q) : NULL;
}

/* The thread for lookups serves all teams, so it leaves the thorough search to the worker. That
 * search comes last, because a client must keep the ID that the quick one has given it. */
const struct view_version *registry_known(struct registry_ctx *x, const struct view_subject *s,
                                          const struct registry_search *q)
{
    x->has_uncompared_versions = x->needs_thorough_search = false;
    const struct view_version *found = search(x, s, q);
    if (found || !x->needs_thorough_search || x->call->is_lookup)
        return found;
    struct registry_search thorough = *q;
    thorough.is_thorough = true;
    x->has_uncompared_versions = false;
    return search(x, s, &thorough);
}

bool registry_resolves(const struct view_topic *t, bool is_key, const struct schema *writer)
{
    struct schema *own = NULL;
    return (is_key ? view_topic_key_schema(t, &own) : view_topic_schema(t, &own)) && own &&
           schema_resolves(own, writer);
}
