#include "catalogue/redrive/written_topics.h"

#include "access/rules.h"
#include "base/mem.h"

/* How a Producer is related to a group. The closest relation that exists decides. */
enum relation { RELATION_NONE, RELATION_POSSIBLE, RELATION_NAME, RELATION_LISTED };

static enum relation relation_of(const struct producer *p, struct slice group,
                                 const struct team *team)
{
    if (p->deleted)
        return RELATION_NONE;
    if (p->groups.n > 0)
        return access_patterns_fit(&p->groups, group) ? RELATION_LISTED : RELATION_NONE;
    if (slice_eq(p->name, group))
        return RELATION_NAME;
    return !team || slice_eq(p->team, team->name) ? RELATION_POSSIBLE : RELATION_NONE;
}

struct group_service {
    const struct team *team; /* of the group; may be NULL */
    enum relation relation;
    const struct producer **producer; /* owned */
    size_t producers_n;
};

static struct group_service service_of(const struct view *v, struct slice group)
{
    size_t from = 0, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    struct group_service s = {.team = team_of_name(v, group),
                              .relation = RELATION_POSSIBLE,
                              .producer =
                                  (const struct producer **)mem_zalloc(n + 1, sizeof(void *))};
    for (size_t i = from; i < from + n; i++) {
        const struct producer *p = &view_document_at(v, i)->document->producer;
        enum relation relation = relation_of(p, group, s.team);
        if (relation > s.relation) {
            s.relation = relation;
            s.producers_n = 0;
        }
        if (relation == s.relation)
            s.producer[s.producers_n++] = p;
    }
    return s;
}

static bool may_write(const struct group_service *s, const struct view_topic *t)
{
    if (s->relation == RELATION_POSSIBLE &&
        (!s->team || slice_eq(t->contract->team, s->team->name)))
        return true;
    for (size_t i = 0; i < s->producers_n; i++)
        if (access_patterns_fit(&s->producer[i]->topics, t->name))
            return true;
    return false;
}

const struct view_topic *view_shortest_once_window(const struct view *v, struct slice group)
{
    struct group_service s = service_of(v, group);
    const struct view_topic *shortest = NULL;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        const struct contract *k = t->contract;
        if (t->deleted || !t->governed || !k || k->once.id == ONCE_NONE || k->mode == MODE_SHADOW)
            continue;
        if ((!shortest || k->once.window_ms < shortest->contract->once.window_ms) &&
            may_write(&s, t))
            shortest = t;
    }
    mem_free((void *)s.producer);
    return shortest;
}
