#include "catalogue/schemas/parsed_schemas.h"
#include "decide/schemas/schema_change.h"

#include "decide/schemas/subject_plan.h"
#include "policy/policy.h"
#include "schema/meaning.h"
#include "schema/numbers.h"

#include <stdio.h>

/* `version` is the number of `older`, or 0 for the previous schema. */
static bool guard_reuse(const struct change *of, const struct schema *older, int32_t version)
{
    struct schema_conflict c;
    struct beside b = of->was;
    size_t first_violation = of->p->out->violations.n;
    if (!older || !schema_reuses_number(of->now, of->was.schema, older, &c))
        return false;
    plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA, pointer_of(of), "at %s: %s; %s", c.path,
               c.message, c.remedy);
    b.schema = older;
    if (version > 0)
        (void)snprintf(b.name, sizeof b.name, "version %d", version);
    change_note_conflict(of, &b, first_violation, c);
    return true;
}

/* The symbols that an earlier change removed are read as the enum's default, so it must stay. */
static bool guard_removed_symbols(const struct change *of, const struct view_version *v)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    struct beside b = {.schema = version_compiled(of->p, v, of->at.contract)};
    if (!b.schema || schema_keeps_removed_symbols(of->now, of->was.schema, b.schema, &found))
        return false;
    (void)snprintf(b.name, sizeof b.name, "version %d", v->version);
    change_report_conflicts(of, GUARD_BREAKS_SCHEMA, plan_schema_level(of->p, of->at.contract), &b,
                            &found);
    return true;
}

static bool step_has_text(struct plan *p, const struct change *step, const struct view_version *v)
{
    const struct contract *k = step->at.contract;
    const struct slice text = step->at.is_key ? k->key.schema_text : k->value.schema_text;
    if (v->schema->references_n > 0)
        return version_is_whole_text(p, v, text);
    return parsed_same_text(p->apply->parsed, v->schema->format, text,
                            view_schema_text(v->schema, &p->arena));
}

/* A first contract may repeat a version that applications have left behind. A change to one of
 * their later versions then moves it forward. Only versions with references are exempted for that.
 * The others stay guarded: the same history also results from
 * an accepted return, after which the later version is an outdated file's. */
static bool contract_is_behind(struct plan *p, const struct view_version *v)
{
    const struct view_version *current = view_contract_version(v->subject);
    const struct slice text = view_schema_text(current->schema, &p->arena);
    for (const struct view_version *older = v->subject->version; older < v; older++)
        if (!older->deleted && older->schema->format == current->schema->format &&
            (older->schema->id == current->schema->id ||
             (older->schema->references_n > 0 && version_is_whole_text(p, older, text))))
            return true;
    return false;
}

static bool guard_revert(struct plan *p, const struct change *step, const struct view_version *v)
{
    if (!step_has_text(p, step, v) || (v->schema->references_n > 0 && contract_is_behind(p, v)))
        return false;
    plan_guard(p, step->at.index, GUARD_REVERTS_SCHEMA, pointer_of(step),
               "this is version %d, but the contract has moved on to version %d, which "
               "applications may use: take the schema from writ get topic -o yaml",
               v->version, view_contract_version(step->subject)->version);
    return true;
}

void past_versions_check_schema(const struct change *step, bool is_compatibility_required)
{
    struct plan *p = step->p;
    enum schema_format format = schema_format_of(step->now);
    if (p->r->kind != REQUEST_APPLY)
        return;
    const struct view_version *v = view_contract_version(step->subject);
    /* A request with made_of starts from the current contract, so it cannot be out of date. */
    bool may_revert = v && !p->apply->made_of && !step_has_text(p, step, v);
    bool may_reuse = format == SCHEMA_PROTOBUF && is_compatibility_required &&
                     !guard_reuse(step, step->was.schema, 0);
    bool may_misread =
        is_compatibility_required && schema_changes_enum_default(step->now, step->was.schema);
    for (size_t bytes = 0;
         v && v > step->subject->version && bytes <= CATALOGUE_COMPARED_MAX_BYTES;) {
        v--;
        if (v->deleted || v->schema->format != format)
            continue;
        bytes += ((const struct leaf_schema *)v->schema)->text.n;
        may_revert = may_revert && !guard_revert(p, step, v);
        may_misread = may_misread && !guard_removed_symbols(step, v);
        may_reuse =
            may_reuse && !guard_reuse(step, version_compiled(p, v, step->at.contract), v->version);
    }
}

/* A Policy that applies a schema also sets `accept: compatible`, which the team's file lacks. */
void past_versions_check_accept(struct plan *p, int index, const struct contract *k,
                                const struct view_topic *old)
{
    if (p->r->kind != REQUEST_APPLY || k->value.accept != ACCEPT_LATEST ||
        old->contract->value.accept == ACCEPT_LATEST)
        return;
    if (policy_resolve(p->policy, p->policies_n, k->name).proposals == PROPOSALS_COMPATIBLE)
        plan_guard(p, index, GUARD_REVERTS_SCHEMA, "/value/accept",
                   "applications register their own versions here, and all but the latest would be "
                   "rejected: set value.accept: compatible");
}
