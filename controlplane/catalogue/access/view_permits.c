#include "catalogue/access/view_permits.h"

#include "access/rules.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/tokens.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/schemas/adoption.h"
#include "policy/policy.h"
#include "policy/webhooks/webhook_group.h"

/* A ladder holds its parent's records, so only a reader of the parent reads them, and only one that
 * reads it as this group hands records back, whatever else it may write. */
static bool ladder_permits(const struct ladder_name *l, const struct permit_rules *r,
                           struct access_need need, struct slice name)
{
    char room[LADDER_NAME_SIZE];
    bool writes = need.operation == ACCESS_WRITE;
    bool of_records = writes || need.operation == ACCESS_READ;
    if (!of_records && need.operation != ACCESS_DESCRIBE &&
        need.operation != ACCESS_DESCRIBE_CONFIGS)
        return r->allows(r->arg, need, name);
    if (!r->allows(r->arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, l->topic))
        return !of_records && r->allows(r->arg, need, name);
    return r->allows(r->arg, (struct access_need){ACCESS_READ, ACCESS_GROUP},
                     ladder_group(l, room)) ||
           (!writes && r->allows(r->arg, need, name));
}

bool view_is_own_webhook(const struct view *v, const struct permit_rules *r, struct slice group,
                         struct slice topic)
{
    const struct view_document *d = view_group_webhook(v, group, topic);
    if (!d)
        return false;
    return view_team_has_member(v, d->document->webhook.team, r->principal) &&
           !r->denies(r->arg, (struct access_need){ACCESS_READ, ACCESS_GROUP}, group) &&
           r->allows(r->arg, (struct access_need){ACCESS_ALTER, ACCESS_WEBHOOK}, d->name) &&
           r->allows(r->arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, topic);
}

bool view_is_own_webhook_group(const struct view *v, const struct permit_rules *r,
                               struct slice group)
{
    struct slice name = webhook_name_of_group(group);
    const struct view_document *d =
        v->access && name.n ? view_document_by_name(v, DOCUMENT_WEBHOOK, name) : NULL;
    return d && !r->denies(r->arg, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, group) &&
           view_is_own_webhook(v, r, group, d->document->webhook.topic);
}

/* A webhook's old dead letters return through its first retry topic. */
static bool is_of_own_webhook(const struct view *v, const struct permit_rules *r,
                              const struct view_resolved *topic)
{
    char room[LADDER_NAME_SIZE];
    return (topic->kind == TOPIC_DEAD_LETTERS || topic->parent.rung == 1) &&
           view_is_own_webhook(v, r, ladder_group(&topic->parent, room), topic->parent.topic);
}

/* A redrive deletes dead letters, which a reader must not do where deletions need an approval. */
bool view_may_redrive_own(const struct view *v, const struct permit_rules *rules, struct slice name)
{
    struct view_resolved topic = view_resolve(v, name);
    if (!v->access || !topic.hands_back || topic.kind != TOPIC_DEAD_LETTERS)
        return false;
    const struct view_topic *first = view_ladder_topic(v, &topic.parent, 1);
    return policy_resolve(v->policy, v->policies_n, name).deletion_approval <= 0 &&
           (!first || team_may_redrive(v, rules, first)) &&
           !rules->denies(rules->arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, name) &&
           !rules->denies(rules->arg, (struct access_need){ACCESS_DELETE, ACCESS_TOPIC}, name) &&
           !rules->denies(rules->arg, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC},
                          topic.parent.topic) &&
           (is_of_own_webhook(v, rules, &topic) ||
            ladder_permits(&topic.parent, rules, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC},
                           name));
}

bool view_permits_redrive_of_all(const struct permit_rules *rules,
                                 const struct view_resolved *topic, struct access_need need,
                                 struct slice name)
{
    const struct slice parent = topic->parent.topic;
    return topic->hands_back && !rules->denies(rules->arg, need, name) &&
           rules->allows(rules->arg, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC}, parent) &&
           rules->allows(rules->arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, parent);
}

static bool store_is_denied(const struct permit_rules *rules, struct access_need need,
                            struct slice name)
{
    return need.operation == ACCESS_READ && rules->denies(rules->arg, need, name);
}

bool view_permits(const struct view *v, enum permit_path path, const struct permit_rules *rules,
                  struct access_need need, struct slice name)
{
    bool reads = need.operation == ACCESS_READ || need.operation == ACCESS_DESCRIBE;
    if (need.resource != ACCESS_TOPIC || (path == PERMIT_API && !reads))
        return rules->allows(rules->arg, need, name);
    struct view_resolved topic = view_resolve(v, name);
    /* A group's readers also find its failed records in the console and in traces. */
    if (path == PERMIT_API)
        return (topic.hands_back && !rules->denies(rules->arg, need, name) &&
                ladder_permits(&topic.parent, rules, need, name)) ||
               rules->allows(rules->arg, need, name);
    if (topic.hands_back)
        return !rules->denies(rules->arg, need, name) &&
               ((reads && is_of_own_webhook(v, rules, &topic)) ||
                ladder_permits(&topic.parent, rules, need, name));
    /* Also while access control is off, no subscription by pattern and no mirror gets its chunks.
     */
    if (topic.kind == TOPIC_OBJECT_STORE && topic.of)
        return path == PERMIT_OWN && !store_is_denied(rules, need, name) &&
               rules->allows(rules->arg, need, topic.of->name);
    return rules->allows(rules->arg, need, name);
}

static struct access_question *about(struct access_question *q, struct access_need need,
                                     struct slice name)
{
    q->need = need;
    q->name = name;
    return q;
}

static bool question_allows(void *question, struct access_need need, struct slice name)
{
    return access_allows(about(question, need, name));
}

static bool question_denies(void *question, struct access_need need, struct slice name)
{
    return access_denies(about(question, need, name));
}

bool view_question_of(const struct view *v, const struct caller *c, struct access_question *out)
{
    bool is_named = c->via == CALLER_NAMED_TOKEN;
    const struct view_token *t = is_named ? view_token_by_name(v, slice_str(c->token)) : NULL;
    *out = (struct access_question){.principal = caller_principal(c),
                                    .issuer_groups = issuer_groups_digests(&c->groups),
                                    .host = access_host(slice_str(c->address)),
                                    .root = caller_is_root(c),
                                    .bounds = t ? &t->bounds : NULL,
                                    .rules = v->access,
                                    .view = v};
    return t || !is_named;
}

bool view_permits_client(const struct view *v, const struct caller *c, struct access_need need,
                         struct slice name)
{
    struct access_question q;
    if (!view_question_of(v, c, &q))
        return false;
    const struct permit_rules rules = {question_allows, question_denies, &q, q.principal};
    return view_permits(v, PERMIT_CLIENT, &rules, need, name);
}

bool view_denies_attachments(const struct view *v, const struct caller *c,
                             const struct view_topic *store)
{
    struct access_question q;
    const struct permit_rules rules = {question_allows, question_denies, &q, caller_principal(c)};
    return view_question_of(v, c, &q) &&
           store_is_denied(&rules, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, store->name);
}

bool view_permits_api(const struct access_question *q)
{
    struct access_question copy = *q;
    const struct permit_rules rules = {question_allows, question_denies, &copy, q->principal};
    return view_permits(q->view, PERMIT_API, &rules, q->need, q->name);
}

bool view_is_own_webhook_api(const struct access_question *q, struct slice group,
                             struct slice topic)
{
    struct access_question copy = *q;
    const struct permit_rules rules = {question_allows, question_denies, &copy, q->principal};
    return view_is_own_webhook(q->view, &rules, group, topic);
}

bool view_is_own_webhook_group_api(const struct access_question *q, struct slice group)
{
    struct access_question copy = *q;
    const struct permit_rules rules = {question_allows, question_denies, &copy, q->principal};
    return view_is_own_webhook_group(q->view, &rules, group);
}

bool view_may_redrive_own_api(const struct access_question *q, struct slice name)
{
    struct access_question copy = *q;
    const struct permit_rules rules = {question_allows, question_denies, &copy, q->principal};
    return view_may_redrive_own(q->view, &rules, name);
}

static bool needs_approval(const struct view *v, const struct view_topic *t)
{
    return t && policy_resolve(v->policy, v->policies_n, t->name).deletion_approval > 0;
}

bool view_redrive_keeps(const struct view *v, const struct view_topic *t)
{
    return t->contract && t->contract->retention.cleanup != CLEANUP_DELETE &&
           (needs_approval(v, t) || needs_approval(v, view_quarantine(v, t)));
}

bool view_new_topic_would_wait(const struct view *v, struct slice name)
{
    return view_adopting(v, name) && !view_name_ungoverned(v, name) &&
           !adoption_version(v, name, false);
}

bool view_deletion_needs_approval(const struct view *v, struct slice name)
{
    return policy_resolve(v->policy, v->policies_n, name).deletion_approval > 0 &&
           view_internal_topic(v, name).team.n == 0;
}

bool view_may_hand_back(const struct view *v, permit_asks *may, void *arg)
{
    if (!may(arg, (struct access_need){ACCESS_READ, ACCESS_GROUP}, SLICE_NULL))
        return false;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!t->deleted && t->contract &&
            may(arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, t->name))
            return true;
    }
    return false;
}

struct permission_use view_permission_use(const struct view *v, const struct view_topic *t,
                                          bool writes)
{
    if (!t || t->deleted || t->internal)
        return (struct permission_use){0};
    if (view_is_ladder(t) || view_is_object_store(t))
        return (struct permission_use){view_parent(v, t), writes && !view_is_ladder(t)};
    return (struct permission_use){t, writes};
}
