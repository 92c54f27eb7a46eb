/* ConsumerGroupDescribe, and other descriptions of KIP-848 groups. */
#include "group/modern.h"

enum modern_state modern_state_of(const struct group *g)
{
    const struct modern *mg = g->modern;
    if (g->members_n == 0)
        return MODERN_EMPTY;
    if (mg->assigned_epoch != g->generation)
        return MODERN_ASSIGNING;
    for (const struct member *m = g->first; m; m = m->next) {
        const struct modern_member *mm = m->modern;
        bool follows = !member_is_classic(m) && !mm->away; /* others change epoch only if needed */
        if (!mm->fits || mm->syncs || (follows && mm->epoch != mg->assigned_epoch))
            return MODERN_RECONCILING;
    }
    return MODERN_STABLE;
}

const char *modern_state_name(const struct group *g)
{
    static const char name[][12] = {[MODERN_EMPTY] = "Empty",
                                    [MODERN_ASSIGNING] = "Assigning",
                                    [MODERN_RECONCILING] = "Reconciling",
                                    [MODERN_STABLE] = "Stable"};
    return name[modern_state_of(g)];
}

static void describe_parts(const struct member *m, enum which_parts which, struct arena *a,
                           struct wire_consumer_group_describe_response_assignment *out)
{
    struct topic_parts *list;
    int32_t n = out->topic_partitions_n = ownership_list(m, which, a, &list);
    out->topic_partitions = arena_zalloc(a, (size_t)n + 1, sizeof *out->topic_partitions);
    for (int32_t i = 0; i < n; i++) {
        struct wire_consumer_group_describe_response_topic *t = &out->topic_partitions[i];
        memcpy(t->topic_id, list[i].topic->id, sizeof t->topic_id);
        t->topic_name = list[i].topic->name;
        t->partitions = list[i].partition;
        t->partitions_n = list[i].n;
    }
}

static void describe_member(const struct member *m, struct arena *a,
                            struct wire_consumer_group_describe_response_member *d)
{
    const struct modern_member *mm = m->modern;
    const struct wish *wish = &mm->subscription->wish;
    *d = (struct wire_consumer_group_describe_response_member){
        .member_id = m->id,
        .instance_id = m->instance_id,
        .rack_id = mm->rack,
        .member_epoch = mm->away ? -2 : mm->epoch,
        .client_id = m->client_id,
        .client_host = m->client_host,
        .subscribed_topic_names = wish->name,
        .subscribed_topic_names_n = (int32_t)wish->names_n,
        .subscribed_topic_regex = wish->regex.n ? wish->regex : SLICE_NULL,
        .member_type = member_is_classic(m) ? 0 : 1,
    };
    describe_parts(m, PARTS_ASSIGNED, a, &d->assignment);
    describe_parts(m, PARTS_TARGET, a, &d->target_assignment);
}

void group_consumer_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                             struct wire_consumer_group_describe_response_group *resp)
{
    const struct group *g = group_find(s, group_id);
    *resp = wire_consumer_group_describe_response_group_default;
    resp->group_id = group_id;
    if (g == NULL || g->modern == NULL) {
        resp->error_code = WIRE_E_GROUP_ID_NOT_FOUND;
        resp->error_message = slice_str(g == NULL     ? "there is no such group"
                                        : g->share.is ? "it is a share group"
                                                      : "it is a classic group");
        return;
    }
    resp->group_state = slice_str(modern_state_name(g));
    resp->group_epoch = g->generation;
    resp->assignment_epoch = g->modern->assigned_epoch;
    resp->assignor_name = slice_str(assignor_name(assignor_of(g)));
    resp->members = arena_zalloc(a, g->members_n + 1, sizeof *resp->members);
    for (const struct member *m = g->first; m; m = m->next)
        describe_member(m, a, &resp->members[resp->members_n++]);
}

struct slice modern_subscription_as_classic(const struct member *m, struct arena *a)
{
    struct wire_consumer_protocol_subscription sub = wire_consumer_protocol_subscription_default;
    const struct subscription *has = m->modern->subscription;
    struct bytes out = {0};
    if (member_is_classic(m))
        return m->protocol[0].metadata;
    sub.topics = has->wish.name;
    sub.topics_n = (int32_t)has->wish.names_n;
    bytes_add_be16(&out, 0);
    int rv = wire_encode_data(WIRE_DATA_consumer_protocol_subscription, 0, &sub, &out);
    ASSERT(rv == 0);
    struct slice copy = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return copy;
}
