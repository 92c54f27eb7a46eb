/* A version that a contract adds inherits the rule set (Confluent's `ruleSet`) of the version
 * before it, as a registered one does. Otherwise serializers that use the latest version would stop
 * masking and encrypting. The metadata comes with it, because it can hold the tags that rules
 * select by. */
#include "decide/schemas/subject_plan.h"
#include "policy/name_list.h"

#define DROPS_RULE_SET "drops-rule-set"

static bool drops_rule_set(const struct plan *p)
{
    return name_list_has_str(p->r->accept, DROPS_RULE_SET);
}

/* A restore revives the versions that were deleted with the topic, so these count for it. */
static const struct view_schema *latest_with_rules(const struct plan *p,
                                                   const struct view_subject *s)
{
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct view_version *v = &s->version[i];
        if (!v->deleted || (v->since && p->r->kind == REQUEST_RESTORE))
            return v->schema->rules.n ? v->schema : NULL;
    }
    return NULL;
}

/* The identity and the options, as a key of p->schemas. */
static struct slice heir_key(struct plan *p, const struct view_schema *from,
                             enum schema_format format, struct slice text, uint64_t *options)
{
    uint8_t key[DIGEST_BYTES + sizeof *options];
    *options = parsed_options(p->apply->parsed, format, text);
    parsed_identity(p->apply->parsed, format, text, NULL, 0, from->metadata, from->rules, key);
    memcpy(key + DIGEST_BYTES, options, sizeof *options);
    return arena_copy(&p->arena, slice_of(key, sizeof key));
}

int32_t inherited_schema_id(struct plan *p, const struct view_subject *s, enum schema_format format,
                            struct slice text)
{
    const struct view_schema *from = latest_with_rules(p, s);
    uint64_t options;
    if (!from || drops_rule_set(p))
        return 0;
    struct slice key = heir_key(p, from, format, text, &options);
    struct row *given = map_get(&p->schemas, key);
    if (!given) {
        const struct leaf_schema *known = schema_leaf_find(p->v, SLICE_NULL, key.p, options);
        given = arena_alloc(&p->arena, sizeof *given);
        *given = row_new(TABLE_SCHEMA_ID);
        given->cell[SCHEMA_ID_ID].i = known ? known->v.id : plan_schema_number(p);
        plan_note_schema(p, key, given);
    }
    return (int32_t)given->cell[SCHEMA_ID_ID].i;
}

void inherit_rule_set(struct plan *p, const struct view_subject *s, struct slice topic,
                      struct contract_schema *of)
{
    const struct view_schema *from = latest_with_rules(p, s);
    uint64_t options;
    if (!from)
        return;
    struct slice key = heir_key(p, from, of->format, of->text, &options);
    const struct row *given = map_get(&p->schemas, key);
    if (!given || given->cell[SCHEMA_ID_ID].i != of->id) {
        plan_impact(p, IMPACT_SCHEMA_RULE_SET, DOCUMENT_TOPIC, topic, -1,
                    "the new version of %.*s has no ruleSet, so serializers that use it no longer "
                    "mask, encrypt or check fields",
                    SLICE_FMT(s->name));
        return;
    }
    of->metadata = from->metadata;
    of->rules = from->rules;
    memcpy(of->identity, key.p, DIGEST_BYTES);
    plan_impact(
        p, IMPACT_SCHEMA_RULE_SET, DOCUMENT_TOPIC, topic, -1,
        "the new version of %.*s inherits the ruleSet that serializers execute; if its rules "
        "do not fit the new schema, accept \"" DROPS_RULE_SET "\"",
        SLICE_FMT(s->name));
}
