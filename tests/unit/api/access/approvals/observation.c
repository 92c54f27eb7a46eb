#include "observation.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"

static const enum access_operation operations[] = {ACCESS_READ,   ACCESS_WRITE, ACCESS_CREATE,
                                                   ACCESS_DELETE, ACCESS_ALTER, ACCESS_DESCRIBE};
enum { OPERATIONS = sizeof operations / sizeof *operations };

const char *resource_name(size_t resource)
{
    return resource < TOPIC_NAMES ? topic_names[resource]
                                  : group_names[(resource - TOPIC_NAMES) % GROUP_NAMES];
}

enum access_resource resource_type(size_t resource)
{
    if (resource < TOPIC_NAMES)
        return resource == SHARED_SUBJECT ? ACCESS_SUBJECT : ACCESS_TOPIC;
    return resource < TOPIC_NAMES + GROUP_NAMES ? ACCESS_GROUP : ACCESS_TRANSACTIONAL_ID;
}

enum company_team resource_owner(const struct observation *o, size_t resource)
{
    return resource < TOPIC_NAMES ? o->topic[resource].owner
                                  : company_team_named(o->view, slice_str(resource_name(resource)));
}

static int index_in(const char *const *names, int n, struct slice name)
{
    for (int i = 0; i < n; i++)
        if (slice_eq_str(name, names[i]))
            return i;
    return -1;
}

enum company_team team_of(struct slice name)
{
    int i = index_in(team_names, TEAMS, name);
    return i < 0 ? NO_TEAM : (enum company_team)i;
}

int topic_of(struct slice name)
{
    return index_in(topic_names, TOPIC_NAMES, name);
}

enum selection { ALLOWS, DENIES };

/* `only` may be NULL. */
static struct access_rules *compile_grants(const struct view *v, enum selection selection,
                                           const struct map *only)
{
    struct access_builder *b = access_begin(NULL);
    struct document team[TEAMS];
    struct slice witness[TEAMS];
    for (size_t t = 0; t < TEAMS; t++) {
        witness[t] = slice_str(person_names[FIRST_WITNESS + t]);
        team[t] = (struct document){.kind = DOCUMENT_TEAM, .name = slice_str(team_names[t])};
        team[t].team = (struct team){.name = team[t].name, .members = {&witness[t], 1}};
        access_add(b, &team[t]);
    }
    size_t from, n = view_documents_of(v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        if (d->grant.deny == (selection == DENIES) && (!only || map_get(only, d->name)))
            access_add(b, d);
    }
    return access_end(b);
}

static uint16_t bits_by_rules(struct access_question q, enum selection selection)
{
    struct access_answer answer;
    unsigned bits = 0;
    for (size_t i = 0; i < OPERATIONS; i++) {
        q.need.operation = operations[i];
        if (selection == DENIES ? access_denies(&q) : access_allows(&q))
            bits |= 1U << operations[i];
    }
    if (q.need.resource == ACCESS_TOPIC) {
        access_decide_clearance(&q, &answer);
        if (answer.why == ACCESS_BY_GRANT && answer.allowed == (selection == ALLOWS))
            bits |= HAS_CLEARANCE;
    }
    return (uint16_t)bits;
}

static uint16_t effective_bits(const struct caller *c, const struct access_question *q)
{
    struct access_answer answer;
    unsigned bits = 0;
    for (size_t i = 0; i < OPERATIONS; i++)
        if (view_permits_client(q->view, c, (struct access_need){operations[i], q->need.resource},
                                q->name))
            bits |= 1U << operations[i];
    if (q->need.resource == ACCESS_TOPIC) {
        access_decide_clearance(q, &answer);
        bits |= answer.allowed ? HAS_CLEARANCE : 0;
        bits |= view_principal_may_write(q->view, q->principal, q->name) ? PASSES_AS_WRITER : 0;
    }
    return (uint16_t)bits;
}

static void observe_permissions(struct observation *o, const struct map *administrators)
{
    struct access_rules *allows = compile_grants(o->view, ALLOWS, NULL);
    struct access_rules *denies = compile_grants(o->view, DENIES, NULL);
    struct access_rules *their_denies = compile_grants(o->view, DENIES, administrators);
    for (enum person p = 0; p < PEOPLE; p++) {
        for (size_t h = 0; h < HOSTS; h++) {
            const struct caller c = company_caller(p, h);
            for (size_t r = 0; r < RESOURCES; r++) {
                struct access_question q;
                (void)view_question_of(o->view, &c, &q);
                q.need.resource = resource_type(r);
                q.name = slice_str(resource_name(r));
                o->effective.of[p][h][r] = effective_bits(&c, &q);
                q.rules = allows;
                o->granted.of[p][h][r] = bits_by_rules(q, ALLOWS);
                q.rules = denies;
                o->denied.of[p][h][r] = bits_by_rules(q, DENIES);
                q.rules = their_denies;
                o->denied_by_administrators.of[p][h][r] =
                    o->denied.of[p][h][r] ? bits_by_rules(q, DENIES) : 0;
            }
        }
    }
    access_unref(allows);
    access_unref(denies);
    access_unref(their_denies);
}

static int pseudonym_kind(const struct view_topic *t)
{
    const struct name_list *kinds = t ? &t->contract->personal.pseudonym_kinds : NULL;
    return kinds && kinds->n ? index_in(kind_names, KINDS, kinds->item[0]) : -1;
}

static struct observed_topic observe_topic(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(v, name), *kept = view_topic_kept(v, name);
    if (t && t->deleted)
        t = NULL;
    return (struct observed_topic){.owner =
                                       t ? team_of(t->contract->team) : company_team_named(v, name),
                                   .keeper = kept ? team_of(kept->contract->team) : NO_TEAM,
                                   .exists = t != NULL,
                                   .is_masked = view_mask_origin(v, t) != NULL,
                                   .kind = pseudonym_kind(t),
                                   .kept_kind = pseudonym_kind(kept)};
}

void observation_take(struct observation *o, const struct view *v, const struct map *administrators)
{
    *o = (struct observation){.view = v};
    observe_permissions(o, administrators);
    for (enum person p = 0; p < PEOPLE; p++)
        for (size_t t = 0; t < TEAMS; t++)
            if (view_team_has_member(v, slice_str(team_names[t]), slice_str(person_names[p])))
                o->teams[p] |= 1U << t;
    for (size_t t = 0; t < TOPIC_NAMES; t++)
        o->topic[t] = observe_topic(v, slice_str(topic_names[t]));
}
