#include "catalogue/readers/declared_reads.h"

#include "access/rules.h"
#include "catalogue/internal.h"
#include "policy/replies/reply_fields.h"
#include "schema/field_change.h"

#include <stdlib.h>

const struct producer_read *reads_find(struct producer_reads reads, struct slice topic)
{
    for (size_t i = 0; i < reads.n; i++)
        if (slice_eq(reads.item[i].topic, topic))
            return &reads.item[i];
    return NULL;
}

const struct producer_read *producer_read_of(const struct producer *service, struct slice topic)
{
    return service ? reads_find(service->reads, topic) : NULL;
}

static int compare_declared_reads(const void *a, const void *b)
{
    const struct declared_read *x = a, *y = b;
    int order = slice_cmp(x->read->topic, y->read->topic);
    return order != 0 ? order : slice_cmp(x->service->name, y->service->name);
}

struct declared_reads declared_reads_sort(struct declared_read *item, size_t n)
{
    if (n > 1)
        qsort(item, n, sizeof *item, compare_declared_reads);
    return (struct declared_reads){item, n};
}

struct declared_reads declared_reads_of(const struct view *v, struct slice topic, struct arena *a)
{
    size_t from, producers = view_documents_of(v, DOCUMENT_PRODUCER, &from), most = 0, n = 0;
    for (size_t i = from; i < from + producers; i++) {
        const struct producer *service = &view_document_at(v, i)->document->producer;
        size_t reads = service->reads.n;
        for (size_t k = 0; k < service->replies.n; k++)
            reads += 1 + service->replies.item[k].with.n;
        most += topic.p ? reads > 0 : reads;
    }
    struct declared_read *item = arena_zalloc(a, most + 1, sizeof *item);
    for (size_t i = from; i < from + producers && most > 0; i++) {
        const struct producer *service = &view_document_at(v, i)->document->producer;
        struct producer_reads reads = producer_all_reads(service, a);
        for (size_t k = 0; k < reads.n; k++)
            if (!topic.p || slice_eq(reads.item[k].topic, topic))
                item[n++] = (struct declared_read){service, &reads.item[k]};
    }
    return declared_reads_sort(item, n);
}

struct declared_reads declared_reads_find(struct declared_reads all, struct slice topic)
{
    size_t from = 0, n = 0;
    for (size_t to = all.n; from < to;) {
        size_t middle = from + (to - from) / 2;
        if (slice_cmp(all.item[middle].read->topic, topic) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    while (from + n < all.n && slice_eq(all.item[from + n].read->topic, topic))
        n++;
    return (struct declared_reads){n > 0 ? &all.item[from] : NULL, n};
}

const struct field_change *declared_reads_look_up(struct declared_reads of_topic,
                                                  const struct schema *schema, struct arena *a)
{
    size_t n = 0;
    for (size_t i = 0; i < of_topic.n; i++)
        n += of_topic.item[i].read->fields.n;
    struct field_change *field = arena_zalloc(a, n + 1, sizeof *field), *next = field;
    for (size_t i = 0; i < of_topic.n; i++)
        for (size_t k = 0; k < of_topic.item[i].read->fields.n; k++)
            (next++)->pointer = of_topic.item[i].read->fields.item[k];
    schema_compare_fields(schema, schema, field, n);
    return field;
}

struct slice declared_read_contact(const struct view *v, const struct producer *service)
{
    const struct view_document *team = view_document_by_name(v, DOCUMENT_TEAM, service->team);
    return team ? team->document->team.contact : SLICE_NULL;
}

/* ---- Permissions ---- */

void reader_access_add_hosts(struct reader_access *access, const struct grant *g)
{
    if (g->deny || g->hosts.n == 0 || access->hosts_n == READER_HOSTS_MAX)
        return;
    for (size_t i = 1; i < access->hosts_n; i++)
        if (slice_eq(access->host[i], g->hosts.item[0]))
            return;
    access->host[access->hosts_n++] = g->hosts.item[0];
}

struct reader_access *reader_access_new(const struct view *v, const struct access_rules *rules,
                                        struct arena *a)
{
    struct reader_access *access = arena_alloc(a, sizeof *access);
    *access = (struct reader_access){.view = v, .rules = rules, .hosts_n = 1}; /* any other host */
    size_t from = 0, n = rules ? view_documents_of(v, DOCUMENT_GRANT, &from) : 0;
    for (size_t i = from; i < from + n; i++)
        reader_access_add_hosts(access, &view_document_at(v, i)->document->grant);
    return access;
}

static struct access_answer reader_asks(const struct reader_access *access, struct slice principal,
                                        struct slice topic)
{
    struct access_question q = {.principal = principal,
                                .need = {ACCESS_READ, ACCESS_TOPIC},
                                .name = topic,
                                .rules = access->rules,
                                .view = access->view};
    struct access_answer answer = {.why = ACCESS_BY_NOTHING};
    for (size_t i = 0; i < access->hosts_n && answer.why == ACCESS_BY_NOTHING; i++) {
        q.host = access->host[i];
        access_decide(&q, &answer);
    }
    return answer;
}

bool reader_may_read(const struct reader_access *access, struct slice principal, struct slice topic,
                     struct slice owner)
{
    if (!access->rules)
        return true;
    struct access_answer answer = reader_asks(access, principal, topic);
    if (answer.why == ACCESS_BY_GRANT)
        return answer.allowed;
    if (answer.why == ACCESS_BY_TEAM)
        return slice_eq(answer.rule, owner);
    return owner.n > 0 && slice_take(&principal, "team:") && slice_eq(principal, owner);
}

static struct name_list those_who_read(const struct reader_access *access, struct name_list from,
                                       struct slice topic, struct slice owner, struct arena *a)
{
    struct name_list found = {0};
    for (size_t i = 0; i < from.n; i++) {
        if (!reader_may_read(access, from.item[i], topic, owner))
            continue;
        found.item = found.item ? found.item : arena_zalloc(a, from.n, sizeof *found.item);
        found.item[found.n++] = from.item[i];
    }
    return found;
}

struct name_list reader_principals(const struct reader_access *access,
                                   const struct producer *service, struct slice topic,
                                   struct slice owner, struct arena *a)
{
    /* A member of the owning team does not lend that team's permission to another one. */
    owner = slice_eq(owner, service->team) ? owner : SLICE_NULL;
    struct name_list found = those_who_read(access, service->principals, topic, owner, a);
    if (found.n > 0)
        return found;
    struct slice whole = slice_str(arena_printf(a, "team:%.*s", SLICE_FMT(service->team)));
    found = those_who_read(access, (struct name_list){&whole, 1}, topic, owner, a);
    const struct view_document *team =
        found.n == 0 ? view_document_by_name(access->view, DOCUMENT_TEAM, service->team) : NULL;
    return team ? those_who_read(access, team->document->team.members, topic, owner, a) : found;
}

bool declared_read_is_active(const struct reader_access *access, const struct declared_read *d,
                             struct arena *a)
{
    const struct view_topic *t = view_topic_live(access->view, d->read->topic);
    struct slice owner = t ? view_topic_team(access->view, t) : SLICE_NULL;
    return !access->rules || reader_principals(access, d->service, d->read->topic, owner, a).n > 0;
}
