#include "api/access/internal.h"

#include "catalogue/access/team_rights.h"

bool api_sees_reader(const struct api_ctx *x, struct slice group, struct slice topic)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, group);
    return x->api->config.allows(&q) || team_sees_reader(&q, group, topic);
}

/* The permissions alone would also allow erasing, redriving, approving, and reading rejections and
 * the secrets of webhooks. */
bool api_route_is_for_team_tokens(const struct api_route *route)
{
    static const char *const operations[] = {
        "planChange",     "applyChange",     "listChanges",       "getChange",    "refuseChange",
        "getStatus",      "getCluster",      "getStandbyCopy",    "listFlows",    "listGroups",
        "getGroup",       "listTopics",      "getTopic",          "putTopic",     "deleteTopic",
        "planDeletion",   "listTopicRules",  "listDeletedTopics", "listTeams",    "getTeam",
        "putTeam",        "listProducers",   "getProducer",       "putProducer",  "deleteProducer",
        "listGrants",     "getGrant",        "putGrant",          "deleteGrant",  "listWebhooks",
        "getWebhook",     "putWebhook",      "deleteWebhook",     "listPolicies", "getPolicy",
        "getAsyncApi",    "getAsyncApiYaml", "listSubjects",      "listVersions", "getVersion",
        "getVersionText", "getTopicFields",  "putPolicy",         "deletePolicy",
    };
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++)
        if (strcmp(operations[i], route->operation) == 0)
            return true;
    return false;
}
