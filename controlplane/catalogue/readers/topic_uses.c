#include "catalogue/readers/topic_uses.h"

#include "base/json_write.h"

static uint32_t grant_topic_operations(const struct grant *g)
{
    if (g->deny)
        return 0;
    if (g->role == ACCESS_ROLE_PRODUCER || g->role == ACCESS_ROLE_CONSUMER)
        return access_role_operations(g->role, ACCESS_TOPIC);
    return g->role == ACCESS_ROLE_NONE ? g->operations : 0;
}

/* Past the last use, the result neither writes nor reads. */
static struct topic_use topic_use_at(const struct document *d, size_t i)
{
    if (d->kind == DOCUMENT_WEBHOOK && i == 0)
        return (struct topic_use){.pattern = d->webhook.topic, .reads = true};
    if (d->kind == DOCUMENT_GRANT && i < d->grant.topics.n) {
        uint32_t operations = grant_topic_operations(&d->grant);
        return (struct topic_use){.pattern = d->grant.topics.item[i],
                                  .writes = (operations >> ACCESS_WRITE & 1) != 0,
                                  .reads = (operations >> ACCESS_READ & 1) != 0};
    }
    const struct producer *p = d->kind == DOCUMENT_PRODUCER ? &d->producer : NULL;
    if (p && i < p->topics.n)
        return (struct topic_use){.pattern = p->topics.item[i], .writes = true};
    if (p && i - p->topics.n < p->reads.n)
        return (struct topic_use){.pattern = p->reads.item[i - p->topics.n].topic, .reads = true};
    i -= p ? p->topics.n + p->reads.n : 0;
    for (size_t k = 0; p && k < p->replies.n; i -= 1 + p->replies.item[k++].with.n)
        if (i <= p->replies.item[k].with.n)
            return (struct topic_use){.pattern = reply_topic_at(&p->replies.item[k], i).topic,
                                      .reads = true};
    return (struct topic_use){0};
}

bool topic_use_next(const struct document *d, size_t *at, struct topic_use *out)
{
    *out = topic_use_at(d, (*at)++);
    return out->writes || out->reads;
}

bool topic_use_is_by_prefix(const struct topic_use *use)
{
    return use->pattern.n > 0 && use->pattern.p[use->pattern.n - 1] == '*';
}

bool topic_use_find(const struct document *d, struct slice topic, struct topic_use *out)
{
    struct topic_use use, named = {.pattern = topic}, by_prefix = {0};
    for (size_t at = 0; topic_use_next(d, &at, &use);) {
        if (!access_pattern_fits(use.pattern, topic))
            continue;
        struct topic_use *sum = topic_use_is_by_prefix(&use) ? &by_prefix : &named;
        *sum = (struct topic_use){use.pattern, sum->writes || use.writes, sum->reads || use.reads};
    }
    *out = named.writes || named.reads ? named : by_prefix;
    return out->writes || out->reads;
}

static struct slice team_of_user(const struct document *d)
{
    if (d->kind == DOCUMENT_PRODUCER)
        return d->producer.team;
    return d->kind == DOCUMENT_WEBHOOK ? d->webhook.team : SLICE_NULL;
}

const char *topic_use_text(const struct document *d, const struct topic_use *use, struct arena *a)
{
    static const char *const verbs[][3] = {
        {"writes", "reads", "writes and reads"},
        {"may write", "may read", "may write and read"},
        {"allows writing", "allows reading", "allows writing and reading"}};
    struct slice team = team_of_user(d);
    bool is_by_prefix = topic_use_is_by_prefix(use);
    size_t mood = d->kind == DOCUMENT_GRANT ? 2 : is_by_prefix;
    return arena_printf(a, "the %s %.*s%s %s it%s", document_kind_name(d->kind), SLICE_FMT(d->name),
                        team.n > 0 ? arena_printf(a, " of the team %.*s", SLICE_FMT(team)) : "",
                        verbs[mood][use->writes && use->reads ? 2 : use->reads],
                        is_by_prefix ? arena_printf(a, " through %.*s", SLICE_FMT(use->pattern))
                                     : "");
}

void topic_use_put(struct json_writer *w, const struct document *d, const struct topic_use *use)
{
    json_begin_object(w);
    json_member_cstr(w, "kind", document_kind_name(d->kind));
    json_member_string(w, "name", d->name);
    json_member_text(w, "team", team_of_user(d));
    json_member_bool(w, "writes", use->writes);
    json_member_bool(w, "reads", use->reads);
    json_member_text(w, "prefix", topic_use_is_by_prefix(use) ? use->pattern : SLICE_NULL);
    json_end_object(w);
}

bool viewer_sees_user(struct viewer *s, const struct document *d)
{
    return (d->kind != DOCUMENT_GRANT ||
            viewer_may(s, (struct access_need){ACCESS_DESCRIBE, ACCESS_GRANT}, d->name)) &&
           viewer_sees_document(s, d) != VISIBLE_NOT;
}
