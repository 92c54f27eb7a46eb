/* The checks for declared readers that need the Grants, Teams and Policies after the whole request.
 */
#include "decide/readers/plan_readers.h"

#include "access/rules.h"
#include "policy/masks/personal.h"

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
    struct declared_reads left; /* of the topics that are still to be checked */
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

static bool has_inactive(struct plan *p, struct declared_reads of_topic)
{
    for (size_t i = 0; i < of_topic.n; i++)
        if (!declared_read_is_active(readers_access(p), &of_topic.item[i], &p->arena))
            return true;
    return false;
}

static void settle_topic(struct settling *s, struct declared_reads of_topic)
{
    struct plan *p = s->p;
    struct slice name = of_topic.item[0].read->topic;
    const struct view_topic *t = view_topic_live(p->v, name);
    if (!t || plan_goes(p, DOCUMENT_TOPIC, name))
        return;
    const struct request_document *rd = readers_changed_contract(p, name);
    const struct contract *k = rd ? &rd->document->topic : t->contract;
    bool may_narrow = p->grants_narrowed || p->grants_moved;
    bool is_valid = !rd || ((rd->schema || k->value.format == SCHEMA_BYTES) &&
                            (!t->contract || t->contract->value.format == k->value.format));
    if (p->policies_moved && !rd)
        readers_check_governance(p, t);
    if ((rd || may_narrow) && is_valid && contract_masks(k)) {
        need_rules(s);
        readers_spend_on_topic(p, of_topic);
        readers_check_masks(p, t, rd, s->before, s->after);
    }
    if (may_narrow && p->v->access) {
        need_rules(s);
        tell_inactive(p, of_topic, s->after);
    }
    bool may_widen = s->moves_grants || !slice_eq(readers_owner(p, name), view_topic_team(p->v, t));
    if (may_widen && has_inactive(p, of_topic)) {
        need_rules(s);
        if (!contract_masks(k)) /* or the schema has been counted */
            readers_spend_on_topic(p, of_topic);
        readers_check_returning(p, t, s->after);
    }
}

/* After the whole request: what depends on the Grants, Teams and Policies as they will be. */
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
    bool has_replies = readers_have_replies(p);
    if ((declares || (has_replies && s.moves_grants)) && p->v->access)
        need_rules(&s);
    if (has_replies)
        readers_check_replies(p, s.after ? s.after : readers_access(p));
    if (declares)
        readers_check_declarations(p, s.after ? s.after : readers_access(p));
    if (has_topics || s.moves_grants || p->policies_moved)
        s.left = readers_declared(p);
    p->settling = arena_alloc(&p->arena, sizeof s);
    *p->settling = s;
}

void readers_settle_topics(struct plan *p)
{
    struct settling *s = p->settling;
    while (s && s->left.n > 0 && !work_pauses(p->work)) {
        const struct declared_reads of_topic =
            declared_reads_find(s->left, s->left.item[0].read->topic);
        (void)work_spend(p->work, of_topic.n * 2 * WORK_CHECK);
        settle_topic(s, of_topic);
        s->left.item += of_topic.n;
        s->left.n -= of_topic.n;
    }
}

void readers_end(struct plan *p)
{
    if (!p->settling)
        return;
    access_unref(p->settling->was);
    access_unref(p->settling->now);
    p->settling = NULL;
}
