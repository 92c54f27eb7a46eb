/* Finds the changes that break a declared reader. A plan sorts the declarations once, and then
 * compares each changed schema once, at the fields of all its readers. */
#include "decide/readers/plan_readers.h"

#include "access/rules.h"
#include "policy/personal.h"
#include "policy/policy.h"
#include "schema/field_change.h"

static struct slice changed_key(struct plan *p, struct slice topic)
{
    return slice_str(arena_printf(&p->arena, "changed contract %.*s", SLICE_FMT(topic)));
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
    map_put(&p->marks, changed_key(p, old->name), p);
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
    schema_compare_fields(before, is_same ? before : schema, readers.field, readers.fields_n);
    if (keeps_invalid_out(p, was, false) && !keeps_invalid_out(p, k, true)) {
        break_all_fields(readers, "is no longer validated");
        pointer = "/mode";
    } else if (was->value.framing != k->value.framing) {
        break_all_fields(readers, "is in values with another framing");
        pointer = "/value/framing";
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

/* A Policy can turn governance off for a contract that does not change. */
static void check_governance(struct plan *p, const struct view_topic *t)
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

/* An owner must be able to revoke access without asking the reader, so this is not guarded. */
static void tell_inactive(struct plan *p, struct declared_reads of_topic,
                          const struct reader_access *after)
{
    struct slice topic = of_topic.item[0].read->topic, owner = readers_owner(p, topic);
    for (const struct declared_read *d = of_topic.item; d < of_topic.item + of_topic.n; d++)
        if (reader_principals(after, d->service, topic, owner, &p->arena).n == 0 &&
            declared_read_is_active(readers_access(p), d, &p->arena))
            plan_impact(p, IMPACT_READS_INACTIVE, DOCUMENT_TOPIC, topic, -1,
                        "%s may no longer read it, and its declared fields are no longer protected",
                        readers_label(p, d->service));
}

/* The rules before and after the request, as if access control were on. Built on first use. */
struct settling {
    struct plan *p;
    struct access_rules *was, *now;
    struct reader_access *before, *after;
    bool moves_grants;
};

static void need_rules(struct settling *s)
{
    struct plan *p = s->p;
    if (s->before)
        return;
    s->was = view_access_rules(p->v);
    s->now = s->moves_grants ? plan_access_rules(p) : access_ref(s->was);
    s->before = reader_access_new(p->v, s->was, &p->arena);
    s->after = reader_access_new(p->v, s->now, &p->arena);
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (p->apply->documents[i].document->kind == DOCUMENT_GRANT)
            reader_access_add_hosts(s->after, &p->apply->documents[i].document->grant);
}

static void settle_topic(struct settling *s, struct declared_reads of_topic)
{
    struct plan *p = s->p;
    struct slice name = of_topic.item[0].read->topic;
    const struct view_topic *t = view_topic_live(p->v, name);
    if (!t || plan_goes(p, DOCUMENT_TOPIC, name))
        return;
    const struct request_document *rd =
        map_get(&p->marks, changed_key(p, name)) ? plan_document(p, DOCUMENT_TOPIC, name) : NULL;
    const struct contract *k = rd ? &rd->document->topic : t->contract;
    bool may_narrow = p->grants_narrowed || p->grants_moved;
    bool is_valid = !rd || ((rd->schema || k->value.format == SCHEMA_BYTES) &&
                            (!t->contract || t->contract->value.format == k->value.format));
    if (p->policies_moved && !rd)
        check_governance(p, t);
    if ((rd || may_narrow) && is_valid && contract_masks(k)) {
        need_rules(s);
        readers_check_masks(p, t, rd, s->before, s->after);
    }
    if (may_narrow && p->v->access) {
        need_rules(s);
        tell_inactive(p, of_topic, s->after);
    }
}

void readers_settle(struct plan *p)
{
    struct settling s = {.p = p, .moves_grants = p->grants_narrowed || p->grants_moved};
    bool declares = false, has_topics = false;
    for (size_t i = 0; i < p->apply->documents_n; i++) {
        const struct document *d = p->apply->documents[i].document;
        declares |= d->kind == DOCUMENT_PRODUCER && d->producer.reads.n > 0;
        has_topics |= d->kind == DOCUMENT_TOPIC;
        s.moves_grants |= d->kind == DOCUMENT_GRANT;
    }
    bool is_edit =
        p->r->kind == REQUEST_APPLY || p->r->kind == REQUEST_DELETE || p->r->kind == REQUEST_GRANTS;
    if (p->out->code != ERR_OK || !is_edit)
        return;
    if (declares && p->v->access)
        need_rules(&s);
    if (declares)
        readers_check_declarations(p, s.after ? s.after : readers_access(p));
    struct declared_reads all = {0}, of_topic;
    if (has_topics || s.moves_grants || p->policies_moved)
        all = readers_declared(p);
    for (size_t i = 0; i < all.n; i += of_topic.n) {
        of_topic = declared_reads_find(all, all.item[i].read->topic);
        settle_topic(&s, of_topic);
    }
    access_unref(s.was);
    access_unref(s.now);
}
