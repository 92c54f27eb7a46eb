/* Checks the `reads` of the Producers in a request. */
#include "decide/readers/plan_readers.h"

#include "access/rules.h"
#include "base/mem.h"
#include "decide/plan_caller.h"

/* Remembers one team whose Producer names each principal, or an empty one if several do. */
static void note_logins(struct plan *p, struct map *logins)
{
    static const struct slice several = {0};
    size_t from, n = view_documents_of(p->v, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *service = &view_document_at(p->v, i)->document->producer;
        for (size_t k = 0; k < service->principals.n; k++) {
            const struct slice *team = map_get(logins, service->principals.item[k]);
            team = !team || slice_eq(*team, service->team) ? &service->team : &several;
            map_put(logins, service->principals.item[k], (void *)(uintptr_t)team);
        }
    }
}

/* A team can write any name into its Producer or among its members, so a principal that another
 * team has too does not show that this one may read. */
static bool is_borrowed(struct plan *p, struct map *logins, struct slice team, struct slice who)
{
    struct slice other = who;
    if (slice_take(&other, "team:"))
        return !slice_eq(other, team);
    other = access_login_team(p->v->access, who);
    if (other.n > 0)
        return !slice_eq(other, team);
    if (!p->r->owner_checked || slice_eq(who, p->r->principal))
        return false;
    for (size_t i = 0; (other = access_team(p->v->access, who, i)).p; i++)
        if (!slice_eq(other, team))
            return true;
    if (logins->n == 0)
        note_logins(p, logins);
    const struct slice *named_by = map_get(logins, who);
    return named_by && !slice_eq(*named_by, team);
}

static bool may_declare(struct plan *p, const struct reader_access *after, struct map *logins,
                        const struct producer *service, struct slice topic)
{
    struct slice owner = readers_owner(p, topic);
    const char *team = arena_printf(&p->arena, "team:%.*s", SLICE_FMT(service->team));
    if (!work_spend(p->work, WORK_CHECK) || reader_may_read(after, slice_str(team), topic, owner))
        return true;
    (void)work_spend(p->work, service->principals.n * WORK_CHECK);
    struct name_list who = reader_principals(after, service, topic, owner, &p->arena);
    for (size_t i = 0; i < who.n; i++)
        if (!is_borrowed(p, logins, service->team, who.item[i]))
            return true;
    return false;
}

static bool declares_more(const struct producer_read *was, const struct producer_read *now)
{
    for (size_t i = 0; was && i < now->fields.n; i++) {
        size_t k = 0;
        while (k < was->fields.n && !slice_eq(was->fields.item[k], now->fields.item[i]))
            k++;
        if (k == was->fields.n)
            return true;
    }
    return !was;
}

/* Only a warning, so that an export can be applied again after a field has gone. */
static void tell_unmatched_fields(struct plan *p, struct declared_reads of_topic,
                                  const struct schema *schema)
{
    const struct field_change *f = declared_reads_look_up(of_topic, schema, &p->arena);
    for (const struct declared_read *d = of_topic.item; d < of_topic.item + of_topic.n; d++)
        for (size_t i = 0; i < d->read->fields.n; i++, f++)
            if (!f->exists)
                plan_impact(p, WARNING_READS_UNMATCHED, DOCUMENT_PRODUCER, d->service->name, -1,
                            "reads %.*s of %.*s, %s", SLICE_FMT(f->pointer),
                            SLICE_FMT(d->read->topic),
                            schema ? "but its schema has no such field"
                                   : "which has no contract with a schema");
}

static void tell_unmatched_reads(struct plan *p, struct declared_reads of_topic)
{
    struct slice name = of_topic.item[0].read->topic;
    if (!plan_has(p, DOCUMENT_TOPIC, name)) {
        /* Without a complete export, writ check cannot know. */
        for (size_t i = 0; i < of_topic.n && !p->c->topics_may_exist; i++)
            plan_impact(p, WARNING_READS_UNMATCHED, DOCUMENT_PRODUCER,
                        of_topic.item[i].service->name, -1,
                        "reads %.*s, but there is no such topic", SLICE_FMT(name));
        return;
    }
    const struct request_document *now = plan_document(p, DOCUMENT_TOPIC, name);
    const struct view_topic *t = view_topic_live(p->v, name);
    const struct contract *k = now ? &now->document->topic : t->contract;
    struct schema *schema = now ? now->schema : NULL;
    if (!k || k->value.format == SCHEMA_BYTES)
        tell_unmatched_fields(p, of_topic, NULL);
    else if (now ? schema != NULL : view_topic_schema(t, &schema))
        tell_unmatched_fields(p, of_topic, schema);
}

struct declaring {
    struct plan *p;
    const struct reader_access *after;
    struct map logins;          /* note_logins */
    struct declared_read *item; /* those to compare with their topics; owned */
    size_t n, cap;
};

static void check_service(struct declaring *c, int index, const struct producer *now)
{
    struct plan *p = c->p;
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_PRODUCER, now->name);
    const struct producer *was = old ? &old->document->producer : NULL;
    for (size_t i = 0; i < now->reads.n; i++) {
        const struct producer_read *read = &now->reads.item[i];
        bool is_new = !was || !slice_eq(was->team, now->team) ||
                      declares_more(producer_read_of(was, read->topic), read);
        /* The Grant is usually not among the files of writ dev. */
        if (is_new && !plan_by_developer(p) &&
            !may_declare(p, c->after, &c->logins, now, read->topic)) {
            plan_violation(p, index, VIOLATION_ACCESS_DENIED,
                           arena_printf(&p->arena, "/reads/%zu/topic", i),
                           "the team %.*s may not read %.*s, so it cannot declare that it relies "
                           "on it: first get a Grant for team:%.*s (writ access request), once the "
                           "topic exists",
                           SLICE_FMT(now->team), SLICE_FMT(read->topic), SLICE_FMT(now->team));
            continue;
        }
        /* A Grant that is only planned, or is not approved yet, must not reveal a schema. */
        bool may_know = plan_shows_topic(p, read->topic) ||
                        (plan_is_member(p, now->team, p->r->principal) &&
                         may_declare(p, readers_access(p), &c->logins, now, read->topic));
        if (may_know && (is_new || p->r->dry_run)) {
            MEM_ROOM(c->item, c->n, c->cap, 16);
            c->item[c->n++] = (struct declared_read){now, read};
        }
    }
}

void readers_check_declarations(struct plan *p, const struct reader_access *after)
{
    struct declaring c = {.p = p, .after = after};
    map_init(&c.logins, p->documents.seed);
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (p->apply->documents[i].document->kind == DOCUMENT_PRODUCER)
            check_service(&c, (int)i, &p->apply->documents[i].document->producer);
    if (c.n > 0) {
        struct declared_read *item = arena_zalloc(&p->arena, c.n, sizeof *item);
        memcpy(item, c.item, c.n * sizeof *item);
        p->uncompared_reads = arena_alloc(&p->arena, sizeof *p->uncompared_reads);
        *p->uncompared_reads = declared_reads_sort(item, c.n);
    }
    mem_free(c.item);
    map_free(&c.logins);
}

void readers_compare_declarations(struct plan *p)
{
    struct declared_reads *left = p->uncompared_reads;
    while (left && left->n > 0 && !work_pauses(p->work)) {
        const struct declared_reads of_topic =
            declared_reads_find(*left, left->item[0].read->topic);
        readers_spend_on_topic(p, of_topic);
        tell_unmatched_reads(p, of_topic);
        left->item += of_topic.n;
        left->n -= of_topic.n;
    }
}
