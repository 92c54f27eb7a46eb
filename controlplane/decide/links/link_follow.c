/* LINK_FOLLOW: a topic here is created, linked or changed to match the source's. */
#include "base/minmax.h"
#include "catalogue/config.h"
#include "decide/assign.h"
#include "decide/decisions.h"
#include "decide/links/links.h"
#include "decide/plan_steps.h"

enum { DEFAULT_REPLICAS = 3 };

static bool has_source_id(const struct topic_link *l)
{
    static const uint8_t none[sizeof l->source_id];
    return l && memcmp(l->source_id, none, sizeof none) != 0;
}

static bool may_follow(struct plan *p, const struct link_document *l, const struct view_topic *t)
{
    const struct request_link *asked = &p->r->link;
    struct result *out = p->out;
    if (!link_selects_topic(l, asked->text) || view_link_skips(p->v, l->name, asked->text))
        outcome_set(out, ERR_CONFLICT, "link.skipped",
                    "the topic is not selected, or was deleted here");
    else if (view_resolve(p->v, asked->text).kind != TOPIC_PLAIN)
        outcome_set(
            out, ERR_CONFLICT, "name.collision",
            "the name is reserved here for a topic that belongs to another topic's contract");
    else if (t && t->link && !link_has_topic(l->name, t))
        outcome_set(
            out, ERR_CONFLICT, "link.taken",
            "the topic here was copied by another link: delete it, or leave it out of topics");
    else if (t && t->link && !link_copies(t->link) && t->link->status.state != LINK_SEALED)
        return false; /* a delayed request */
    else if (t && has_source_id(t->link) &&
             memcmp(t->link->source_id, asked->source_id, sizeof asked->source_id) != 0)
        outcome_set(out, ERR_CONFLICT, "link.recreated", "the source's topic has another ID");
    else if (t && t->partitions_n > asked->partitions)
        outcome_set(out, ERR_CONFLICT, "link.partitions",
                    "the topic has %d partitions here and %d at the source: delete it here, or add "
                    "partitions there",
                    t->partitions_n, asked->partitions);
    else if (asked->partitions > CATALOGUE_TOPIC_PARTITIONS_MAX)
        outcome_set(out, ERR_LIMIT, "partitions.invalid",
                    "the source's topic has %d partitions; at most %d are possible",
                    asked->partitions, CATALOGUE_TOPIC_PARTITIONS_MAX);
    return out->code == ERR_OK;
}

/* The guard loses-records could not protect the source's records from a contract that was applied
 * while the topic was empty. */
static bool may_link_contract(struct plan *p, const struct view_topic *t)
{
    const struct request_link *asked = &p->r->link;
    struct view_topic source = {0};
    config_defaults(&source);
    for (size_t i = 0; i < asked->config_n; i++)
        if (asked->config[i].value.p)
            config_apply(&asked->config[i], &source);
    const char *field = topic_keeps_less(t, &source);
    if (field)
        outcome_set(p->out, ERR_CONFLICT, "link.retention",
                    "the contract's %s would delete records that the source keeps: give it the "
                    "source's retention, which you can reduce after the copy",
                    field);
    return field == NULL;
}

/* The contract gets a new version, so that exports and derived topics have the same count. */
static void follow_with_contract(struct plan *p, const struct view_topic *t)
{
    struct document now = *view_topic_document(t, &p->arena);
    now.topic.partitions = p->r->link.partitions;
    plan_topic(p, -1, &(struct request_document){.document = &now});
    plan_quarantine(p, -1, &now.topic);
    plan_objects(p, -1, &now.topic);
    plan_ladders(p, -1, &now.topic);
    if (p->out->violations.n)
        outcome_set(p->out, ERR_INVALID, "link.partitions",
                    "the contract cannot be changed to the source's %d partitions: %s %s",
                    now.topic.partitions, p->out->violations.item[0].pointer,
                    p->out->violations.item[0].detail);
}

/* The topic may have fewer replicas here than at the source, and must outlast the loss of one,
 * unless a Policy requires more. A value of 1 is set only if the source's topic states it, so that
 * the topic otherwise gets the default when it has three replicas. */
static void choose_min_insync(struct plan *p, struct request_topic *asked, int32_t required)
{
    struct view_config *config = arena_zalloc(&p->arena, asked->config_n + 1, sizeof *config);
    struct slice name = SLICE_LIT("min.insync.replicas");
    int64_t at_source = 0;
    size_t n = 0;
    for (size_t i = 0; i < asked->config_n; i++) {
        if (slice_eq(asked->config[i].name, name))
            at_source = slice_to_int(asked->config[i].value, INT32_MAX);
        else
            config[n++] = asked->config[i];
    }
    int64_t wanted =
        max_i64(min_i64(at_source, asked->replicas - 1), min_i64(required, asked->replicas));
    wanted = max_i64(wanted, 1);
    if (wanted > 1 || at_source == 1)
        config[n++] =
            (struct view_config){name, slice_str(arena_printf(&p->arena, "%d", (int)wanted))};
    asked->config = config;
    asked->config_n = n;
}

static void follow_without_contract(struct plan *p, const struct view_topic *t)
{
    const struct request *r = p->r;
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    struct policy rules = policy_resolve(p->v->policy, p->v->policies_n, r->link.text);
    if (view_governance(p->v, r->link.text) == GOVERNANCE_OFF)
        rules.replicas_min = rules.min_insync_min = -1; /* they do not bind such a topic */
    int64_t replicas =
        max_i64(r->link.replicas > 0 ? r->link.replicas : DEFAULT_REPLICAS, rules.replicas_min);
    struct request as_kafka = *r;
    as_kafka.kind = t ? REQUEST_CONFIG_SET : REQUEST_TOPIC_CREATE;
    as_kafka.name = r->link.text;
    as_kafka.topic = (struct request_topic){.partitions = r->link.partitions,
                                            .replicas = (int32_t)min_i64(replicas, nodes),
                                            .leaves_replicas = replicas >= DEFAULT_REPLICAS,
                                            .config = r->link.config,
                                            .config_n = r->link.config_n};
    choose_min_insync(p, &as_kafka.topic, rules.min_insync_min);
    plan_substitute_request(p, &as_kafka);
    if (t)
        topic_alter_linked(p, t);
    else
        topic_create_linked(p);
    plan_substitute_request(p, r);
}

void decide_link_follow(struct plan *p, const struct link_document *l)
{
    const struct request_link *asked = &p->r->link;
    const struct view_topic *t = view_topic_live(p->v, asked->text);
    const struct topic_link *old = t ? t->link : NULL;
    bool grows = t && asked->partitions > t->partitions_n;
    plan_set_action(p, "link.follow");
    if (!may_follow(p, l, t) || (t && t->contract && !old && !may_link_contract(p, t)))
        return;
    if (!t || !t->contract)
        follow_without_contract(p, t);
    else if (grows)
        follow_with_contract(p, t);
    struct topic_link now = old ? *old
                                : (struct topic_link){.link = l->name,
                                                      .changed_ms = p->r->now_ms,
                                                      .status = link_status_of(LINK_FOLLOWING)};
    memcpy(now.source_id, asked->source_id, sizeof now.source_id);
    /* A promotion that is under way must not end without the new partitions. */
    bool is_overtaken = grows && now.status.state != LINK_FOLLOWING;
    const struct topic_id *created = &p->topic_id;
    if (!old || is_overtaken || has_source_id(old) != has_source_id(&now))
        link_put(p, t ? &t->id : created, &now);
    if (t && !old)
        link_tell_state(p, t->name, NULL, &now.status);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(asked->text))));
}
