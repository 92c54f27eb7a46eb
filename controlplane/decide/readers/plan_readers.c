/* Finds the changes that break a declared reader. A plan sorts the declarations once, and then
 * compares each changed schema once, at the fields of all its readers. */
#include "decide/readers/plan_readers.h"

#include "policy/policy.h"
#include "schema/field_change.h"

const struct request_document *readers_changed_contract(struct plan *p, struct slice topic)
{
    return marks_have(&p->marks, MARK_READ_CONTRACT, topic)
               ? plan_document(p, DOCUMENT_TOPIC, topic)
               : NULL;
}

/* Are invalid records kept out of the topic? The mode quarantine stores them in another one. */
static bool keeps_invalid_out(const struct plan *p, const struct contract *k, bool afterwards)
{
    enum governance governance =
        afterwards ? policy_governance(p->policy, p->policies_n, k->name, p->v->governance)
                   : policy_governance(p->v->policy, p->v->policies_n, k->name, p->v->governance);
    return (k->mode == MODE_ENFORCE || k->mode == MODE_QUARANTINE) && governance != GOVERNANCE_OFF;
}

static void break_all_fields(struct protected_readers readers, const char *why)
{
    for (size_t i = 0; i < readers.fields_n; i++)
        if (readers.field[i].exists)
            field_change_fail(&readers.field[i], SLICE_NULL, "%s", why);
}

void readers_check_contract(struct plan *p, int index, const struct contract *k,
                            const struct schema *schema, const struct view_topic *old)
{
    struct protected_readers readers =
        old ? readers_protected(p, old->name) : (struct protected_readers){0};
    struct schema *before = NULL;
    if (readers.fields_n == 0)
        return;
    marks_add(&p->marks, MARK_READ_CONTRACT, old->name);
    /* A missing schema or a changed format is a violation already. */
    if (!old->contract || !schema || old->contract->value.format != k->value.format ||
        !view_topic_schema(old, &before))
        return;
    const struct contract *was = &view_topic_document(old, &p->arena)->topic;
    bool is_same = slice_eq(was->value.schema_text, k->value.schema_text) &&
                   slice_eq(was->type, k->type) && was->value.subjects == k->value.subjects &&
                   was->value.check_formats == k->value.check_formats &&
                   was->value.unknown_fields == k->value.unknown_fields;
    const char *pointer = "/value/schema";
    struct field_conditions conditions = {
        .is_unframed = was->value.framing == FRAMING_NONE && k->value.framing == FRAMING_NONE,
        .omitted_defaults = was->value.accept == ACCEPT_RESOLVABLE,
        .omits_defaults = k->value.accept == ACCEPT_RESOLVABLE,
        .ends_constraints =
            was->value.protovalidate == RULE_ENFORCE && k->value.protovalidate != RULE_ENFORCE};
    schema_compare_fields_under(before, is_same ? before : schema, conditions, readers.field,
                                readers.fields_n);
    if (is_same)
        pointer = conditions.ends_constraints ? "/value/protovalidate" : "/value/accept";
    if (keeps_invalid_out(p, was, false) && !keeps_invalid_out(p, k, true)) {
        break_all_fields(readers, "is no longer validated");
        pointer = "/mode";
    } else if (was->value.framing != k->value.framing) {
        break_all_fields(readers, "is in values with another framing");
        pointer = "/value/framing";
    } else if (k->value.accept > was->value.accept &&
               readers_compare_accepted(p, old, k, before, is_same ? before : schema, readers)) {
        pointer = "/value/accept";
    }
    readers_guard_fields(p, index, pointer, readers);
}

void readers_check_delete(struct plan *p, int index, const struct view_topic *t)
{
    struct protected_readers readers = readers_protected(p, t->name);
    for (size_t i = 0; i < readers.n; i++)
        readers_guard(p, index, "", &readers.item[i],
                      arena_printf(&p->arena, "reads %.*s, which is deleted", SLICE_FMT(t->name)));
}

void readers_check_governance(struct plan *p, const struct view_topic *t)
{
    struct schema *schema = NULL;
    if (!t->contract || !keeps_invalid_out(p, t->contract, false) ||
        keeps_invalid_out(p, t->contract, true) || !view_topic_schema(t, &schema))
        return;
    struct protected_readers readers = readers_protected(p, t->name);
    schema_compare_fields(schema, schema, readers.field, readers.fields_n);
    break_all_fields(readers, "is no longer validated");
    readers_guard_fields(p, -1, "", readers);
}
