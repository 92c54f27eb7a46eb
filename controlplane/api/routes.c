/* The route table: what is served, who may ask, and what /openapi.json says of it.
 *
 * Each row declares what its caller must be allowed to do (policy/access.h): a row without that
 * does not build. */
#include "api/internal.h"

#define LIST_QUERY   "limit cursor"
#define LEDGER_QUERY "limit position order since until code principal key_id correlation_id scope"

static void get_openapi(struct api_ctx *x);

/* clang-format off */
static const struct api_route routes[] = {
    {"GET", "/healthz", api_healthz, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getHealth", "node", "Is the process alive?", NULL, NULL, "Health", 200, false, API_HERE},
    {"GET", "/readyz", api_readyz, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getReadiness", "node", "Can this node serve now, and if not, why?", NULL, NULL, "Readiness", 200, false, API_HERE},
    {"GET", "/metrics", api_get_metrics, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getMetrics", "node", "Metrics in Prometheus' text format", NULL, NULL, NULL, 200, false, API_HERE},
    {"GET", "/openapi.json", get_openapi, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getOpenApi", "node", "This document", NULL, NULL, "OpenApi", 200, false, API_HERE},
    {"GET", "/v1/status", api_get_status, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getStatus", "node", "The node's own state, and that of all nodes", "scope", NULL, "Status", 200, false, API_HERE},
    {"GET", "/v1/cluster", api_get_cluster, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getCluster", "nodes", "The cluster in short: controller, nodes, replication", NULL, NULL, "Cluster", 200, false, API_HERE},

    {"GET", "/v1/topics", api_list_topics, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopics", "topics", "Topics and their contracts", LIST_QUERY " prefix team mode", NULL, "TopicList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}", api_get_topic, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "getTopic", "topics", "One topic and its contract", NULL, NULL, "Topic", 200, false, API_HERE},
    {"PUT", "/v1/topics/{name}", api_put_topic, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "putTopic", "topics", "Register a contract, or change it", NULL, "TopicDocument", "Topic", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/topics/{name}", api_delete_topic, API_TOKEN, {ACCESS_DELETE, ACCESS_TOPIC}, "deleteTopic", "topics", "Delete a topic with its records", "accept", NULL, NULL, 204, true, API_CONTROLLER},
    {"GET", "/v1/topics/{name}/partitions", api_get_partitions, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listPartitions", "topics", "Leaders, replicas and how far each one is", NULL, NULL, "PartitionList", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/partitions/{id}/elect", api_elect_leader, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "electLeader", "topics", "Elect a partition's leader: the preferred replica or, with unclean, any", "unclean accept", NULL, "Election", 200, false, API_CONTROLLER},
    {"GET", "/v1/topics/{name}/offsets", api_get_offsets, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listOffsets", "topics", "First and next offset and size of each partition", "scope", NULL, "OffsetList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}/rejections", api_get_topic_rejections, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicRejections", "topics", "Refused records of one topic", LEDGER_QUERY, NULL, "RejectionList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}/history", api_ask_topic, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicHistory", "topics", "Earlier contracts, newest first", NULL, NULL, "HistoryList", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/explain", api_explain, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "explainRecord", "topics", "Run a record through the contract, writing nothing", NULL, "ExplainRequest", "Explanation", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/redrive", api_begin_redrive, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "beginRedrive", "topics", "Say in the audit log that refused records are put back: the command writ redrive does it. With group: its dead letters", "group", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/topics/{name}/rights", api_get_topic_rights, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicRights", "topics", "Who may write and read it, and by which document", NULL, NULL, "TopicRights", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/compact", api_compact_topic, API_TOKEN, {ACCESS_ALTER_CONFIGS, ACCESS_TOPIC}, "compactTopic", "topics", "Compact from now on a topic that has cleanup.policy=compact from before there was compaction", NULL, NULL, "Topic", 200, true, API_CONTROLLER},
    {"POST", "/v1/topics/{name}/undelete", api_undelete_topic, API_TOKEN, {ACCESS_DELETE, ACCESS_TOPIC}, "undeleteTopic", "topics", "Bring a deleted topic back with all that it had, as long as it is kept", NULL, NULL, "Topic", 200, true, API_CONTROLLER},
    {"GET", "/v1/deleted-topics", api_list_deleted_topics, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listDeletedTopics", "topics", "Deleted topics that can be brought back, and until when", "prefix", NULL, "DeletedTopicList", 200, false, API_HERE},

    {"GET", "/v1/groups", api_list_groups, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GROUP}, "listGroups", "groups", "Consumer groups, by name", LIST_QUERY " prefix state protocol_type scope", NULL, "GroupList", 200, false, API_HERE},
    {"GET", "/v1/groups/{name}", api_get_group, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GROUP}, "getGroup", "groups", "One consumer group: members, committed offsets, lag", "group scope", NULL, "Group", 200, false, API_HERE},
    {"DELETE", "/v1/groups/{name}", api_delete_group, API_TOKEN, {ACCESS_DELETE, ACCESS_GROUP}, "deleteGroup", "groups", "Delete a consumer group that has no members, with its committed offsets", "group scope", NULL, NULL, 204, false, API_HERE},

    {"GET", "/v1/teams", api_list_teams, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TEAM}, "listTeams", "teams", "Teams", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/teams/{name}", api_get_team, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TEAM}, "getTeam", "teams", "One team", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/teams/{name}", api_put_team, API_TOKEN, {ACCESS_ALTER, ACCESS_TEAM}, "putTeam", "teams", "Create or change a team", NULL, "TeamDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/teams/{name}", api_delete_team, API_TOKEN, {ACCESS_DELETE, ACCESS_TEAM}, "deleteTeam", "teams", "Delete a team that owns nothing", "accept", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/producers", api_list_producers, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_PRODUCER}, "listProducers", "producers", "Producers", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/producers/{name}", api_get_producer, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_PRODUCER}, "getProducer", "producers", "One producer", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/producers/{name}", api_put_producer, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "putProducer", "producers", "Create or change a producer and its grants", NULL, "ProducerDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/producers/{name}", api_delete_producer, API_TOKEN, {ACCESS_DELETE, ACCESS_PRODUCER}, "deleteProducer", "producers", "Delete a producer", "accept", NULL, NULL, 204, true, API_CONTROLLER},
    {"GET", "/v1/producers/{name}/keys", api_list_keys, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listKeys", "producers", "A producer's public keys", NULL, NULL, "KeyList", 200, false, API_HERE},
    {"POST", "/v1/producers/{name}/keys", api_add_key, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "addKey", "producers", "Add a public key", NULL, "KeyRequest", "Key", 201, true, API_CONTROLLER},
    {"GET", "/v1/producers/{name}/keys/{id}", api_get_key, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getKey", "producers", "One public key", NULL, NULL, "Key", 200, false, API_HERE},
    {"POST", "/v1/producers/{name}/keys/{id}/revoke", api_revoke_key, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "revokeKey", "producers", "Revoke a key: in force everywhere when this answers", NULL, "RevokeRequest", "Key", 200, true, API_CONTROLLER},
    {"GET", "/v1/jwks", api_get_jwks, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getJwks", "producers", "Producers' public keys as a JWK Set: those that are good now", "producer history", NULL, "JwkSet", 200, false, API_HERE},

    {"GET", "/v1/policies", api_list_policies, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_POLICY}, "listPolicies", "policies", "Policies", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/policies/{name}", api_get_policy, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_POLICY}, "getPolicy", "policies", "One policy", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/policies/{name}", api_put_policy, API_TOKEN, {ACCESS_ALTER, ACCESS_POLICY}, "putPolicy", "policies", "Create or change a policy", NULL, "PolicyDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/policies/{name}", api_delete_policy, API_TOKEN, {ACCESS_DELETE, ACCESS_POLICY}, "deletePolicy", "policies", "Delete a policy", "accept", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/grants", api_list_grants, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "listGrants", "access", "Grants", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/grants/{name}", api_get_grant, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "getGrant", "access", "One grant", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/grants/{name}", api_put_grant, API_TOKEN, {ACCESS_ALTER, ACCESS_GRANT}, "putGrant", "access", "Create or change a grant", NULL, "GrantDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/grants/{name}", api_delete_grant, API_TOKEN, {ACCESS_DELETE, ACCESS_GRANT}, "deleteGrant", "access", "Delete a grant", "accept", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/quotas", api_list_quotas, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_QUOTA}, "listQuotas", "access", "Quotas", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/quotas/{name}", api_get_quota, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_QUOTA}, "getQuota", "access", "One quota", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/quotas/{name}", api_put_quota, API_TOKEN, {ACCESS_ALTER, ACCESS_QUOTA}, "putQuota", "access", "Create or change a quota", NULL, "QuotaDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/quotas/{name}", api_delete_quota, API_TOKEN, {ACCESS_DELETE, ACCESS_QUOTA}, "deleteQuota", "access", "Delete a quota", "accept", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/access", api_get_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "getAccess", "access", "Is it enforced who may do what?", NULL, NULL, "Access", 200, false, API_HERE},
    {"PUT", "/v1/access", api_put_access, API_TOKEN, {ACCESS_ALTER, ACCESS_POLICY}, "putAccess", "access", "Enforce it from now on, or no longer", NULL, "AccessRequest", "Access", 200, false, API_CONTROLLER},
    {"GET", "/v1/access/can", api_explain_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "explainAccess", "access", "May somebody do something, and by which rule?", "principal operation resource name host", NULL, "AccessAnswer", 200, false, API_HERE},
    {"GET", "/v1/access/preview", api_preview_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "previewAccess", "access", "Who did something in the last 24 hours that the rules would refuse", "scope", NULL, "AccessPreview", 200, false, API_HERE},

    {"GET", "/v1/users", api_list_users, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "listUsers", "users", "Who logs in with a password", LIST_QUERY, NULL, "UserList", 200, false, API_HERE},
    {"GET", "/v1/users/{name}", api_get_user, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "getUser", "users", "One user", NULL, NULL, "User", 200, false, API_HERE},
    {"PUT", "/v1/users/{name}", api_put_user, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "putUser", "users", "Add a user, or change the password: connections that came by the old one end", NULL, "UserRequest", "User", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/users/{name}", api_delete_user, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "deleteUser", "users", "Remove a user, and end its connections", "accept", NULL, NULL, 204, false, API_CONTROLLER},

    {"POST", "/v1/plan", api_plan, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "planChange", "changes", "What would applying these documents do?", NULL, "ChangeRequest", "Plan", 200, false, API_CONTROLLER},
    {"POST", "/v1/apply", api_apply, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "applyChange", "changes", "Apply documents as one change, or nothing", NULL, "ChangeRequest", "Plan", 200, true, API_CONTROLLER},
    {"POST", "/v1/schemas/validate", api_validate_schema, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "validatePayload", "schemas", "A payload against a schema that need not be registered", NULL, "ValidateRequest", "Validation", 200, false, API_HERE},

    {"GET", "/v1/proposals", api_list_proposals, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SUBJECT}, "listProposals", "proposals", "Schemas that clients of the registry want for topics with a contract", "topic", NULL, "ProposalList", 200, false, API_HERE},
    {"GET", "/v1/proposals/{id}", api_get_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SUBJECT}, "getProposal", "proposals", "One proposal, with its schema", NULL, NULL, "Proposal", 200, false, API_HERE},
    {"POST", "/v1/proposals/{id}/accept", api_accept_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "acceptProposal", "proposals", "Apply the contract with the proposed schema, or with dry_run tell what that would do", NULL, "ProposalDecision", "Plan", 200, false, API_CONTROLLER},
    {"POST", "/v1/proposals/{id}/refuse", api_refuse_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "refuseProposal", "proposals", "Take a proposal away", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"GET", "/v1/changes", api_list_changes, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listChanges", "changes", "Changes that wait for somebody's consent", NULL, NULL, "WaitingList", 200, false, API_HERE},
    {"GET", "/v1/changes/{id}", api_get_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getChange", "changes", "One of them, with all that was asked", NULL, NULL, "WaitingChange", 200, false, API_HERE},
    {"POST", "/v1/changes/{id}/accept", api_accept_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "acceptChange", "changes", "Agree to it: it is judged anew and made, and answered as if it came now", NULL, NULL, NULL, 200, false, API_CONTROLLER},
    {"POST", "/v1/changes/{id}/refuse", api_refuse_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "refuseChange", "changes", "Take it away", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"GET", "/v1/nodes", api_list_nodes, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listNodes", "nodes", "The cluster's nodes", "scope", NULL, "NodeList", 200, false, API_HERE},
    {"GET", "/v1/nodes/{id}", api_get_node, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getNode", "nodes", "One node", NULL, NULL, "Node", 200, false, API_HERE},
    {"POST", "/v1/nodes/{id}/drain", api_drain_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "drainNode", "nodes", "Move everything off a node; a job tells how far it is", NULL, NULL, "Job", 202, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/undrain", api_undrain_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "undrainNode", "nodes", "Let a drained node hold replicas again", NULL, NULL, "Node", 200, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/promote", api_promote_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "promoteNode", "nodes", "Make an observer a voter", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/demote", api_demote_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "demoteNode", "nodes", "Make a voter an observer again, where there is an even number of voters", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/turn", api_turn_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "turnNode", "nodes", "May this node restart now? Taken for five minutes, or until it has; 409 tells what is in the way", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/remove", api_remove_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "removeNode", "nodes", "Drain a node and take it out of the cluster; a job tells how far it is", NULL, NULL, "Job", 202, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/replace", api_replace_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "replaceNode", "nodes", "A join token for a node whose data folder was emptied", NULL, "ReplaceRequest", "JoinToken", 201, true, API_CONTROLLER},
    {"POST", "/v1/join-tokens", api_create_join_token, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "createJoinToken", "nodes", "A token with which one new node may join", NULL, "JoinTokenRequest", "JoinToken", 201, true, API_CONTROLLER},
    {"GET", "/v1/join-tokens", api_list_jobs, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listJoinTokens", "nodes", "Tokens with which nodes may join now", NULL, NULL, "JoinTokenList", 200, false, API_HERE},
    {"DELETE", "/v1/join-tokens/{id}", api_revoke_join_token, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "revokeJoinToken", "nodes", "Let nobody join with it any more", NULL, NULL, NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/join", api_join, API_OPEN, {ACCESS_CLUSTER_ACTION, ACCESS_CLUSTER}, "joinCluster", "nodes", "What a new node asks, proving that it has a join token", NULL, "JoinRequest", "JoinAnswer", 200, false, API_CONTROLLER},

    {"GET", "/v1/jobs", api_list_jobs, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listJobs", "nodes", "Long work: drains, removals, moves", NULL, NULL, "JobList", 200, false, API_CONTROLLER},
    {"GET", "/v1/jobs/{id}", api_get_job, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getJob", "nodes", "How far one is", NULL, NULL, "Job", 200, false, API_CONTROLLER},

    {"GET", "/v1/rejections", api_list_rejections, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listRejections", "audit", "Refused records, newest first", LEDGER_QUERY " topic", NULL, "RejectionList", 200, false, API_HERE},
    {"GET", "/v1/tokens", api_list_tokens, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "listTokens", "access", "Named tokens of this API", NULL, NULL, "TokenList", 200, false, API_HERE},
    {"POST", "/v1/tokens", api_add_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "addToken", "access", "A named token with a role; this answer alone shows it", NULL, "TokenRequest", "Token", 201, false, API_CONTROLLER},
    {"DELETE", "/v1/tokens/{name}", api_revoke_token, API_TOKEN, {ACCESS_DELETE, ACCESS_SECRET}, "revokeToken", "access", "Revoke a named token: no node takes it any more when this answers", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"POST", "/v1/rotate/token", api_rotate_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "rotateToken", "access", "Another admin token; the old one is good for a time", NULL, "RotateTokenRequest", "AdminToken", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/rotate/token", api_end_old_token, API_TOKEN, {ACCESS_DELETE, ACCESS_SECRET}, "endOldToken", "access", "End the admin token that was before, now", NULL, NULL, NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/rotate/authority", api_rotate_authority, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "rotateAuthority", "access", "The next step to another authority of the nodes' certificates", NULL, NULL, "AuthorityStep", 200, false, API_CONTROLLER},

    {"GET", "/v1/audit", api_list_audit, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "listAudit", "audit", "Changes of the catalogue, newest first", "limit place order since until principal action target correlation_id own", NULL, "AuditList", 200, false, API_HERE},
    {"GET", "/v1/audit/refused", api_list_refusals, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "listRefusals", "audit", "Changes that were refused and logins that failed, newest first; the same one again and again is one entry with a count", "limit position order since until principal action target correlation_id scope", NULL, "RefusalList", 200, false, API_HERE},
    {"GET", "/v1/audit/verify", api_verify_audit, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "verifyAudit", "audit", "Check the hash chain of the audit log", NULL, NULL, "AuditVerification", 200, false, API_HERE},
    {"GET", "/v1/catalogue", api_get_catalogue, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getCatalogue", "changes", "The whole catalogue as documents that apply accepts", NULL, NULL, "Catalogue", 200, false, API_HERE},
    {"GET", "/v1/asyncapi.json", api_get_asyncapi_json, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getAsyncApi", "changes", "The topics that have contracts as an AsyncAPI document; topic may end with *", "team topic", NULL, "OpenApi", 200, false, API_HERE},
    {"GET", "/v1/asyncapi.yaml", api_get_asyncapi_yaml, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getAsyncApiYaml", "changes", "The same as YAML", "team topic", NULL, NULL, 200, false, API_HERE},

    {"POST", "/v1/kafka", api_take_kafka, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "takeKafka", "backup", "Go on with Kafka's protocol on this connection, with the caller's rights", "purpose", NULL, NULL, 101, false, API_HERE},
    {"POST", "/v1/restore", api_begin_restore, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "beginRestore", "backup", "Let operators write a backup's records at their old offsets, and keep clients out meanwhile", NULL, "RestoreRequest", "Restore", 200, false, API_CONTROLLER},
    {"GET", "/v1/restore/users", api_export_users, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "exportUsers", "backup", "Users and named tokens with what is kept of their secrets, for a backup", NULL, NULL, "SecretExport", 200, false, API_HERE},
    {"POST", "/v1/restore/users", api_restore_users, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "restoreUsers", "backup", "Bring back users from a backup; those that are there keep their passwords", NULL, "UserExport", NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/restore/tokens", api_restore_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "restoreToken", "backup", "Bring back a named token from a backup, unless it was revoked or its name is taken", NULL, "TokenExport", NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/restore/registry", api_restore_registry, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "restoreRegistry", "backup", "Bring back subjects of the schema registry with the numbers of their schemas, as the catalogue's export has them", NULL, "RegistryExport", "RegistryRestored", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/restore", api_end_restore, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "endRestore", "backup", "The backup is restored, or given up: clients are let in", NULL, NULL, NULL, 204, false, API_CONTROLLER},

/* Last, and in this order: api.c counts on it. */
#define REGISTRY_ROUTE(operation, method, path, access, right, id, summary, query, request, response) \
    {method, path, api_registry, API_##access, {ACCESS_##right, ACCESS_SUBJECT}, id, "registry", summary, query, request, response, 200, false, API_HERE},
#include "registry/routes.def"
#undef REGISTRY_ROUTE
};
/* clang-format on */

const struct api_route *api_routes(size_t *n)
{
    *n = sizeof routes / sizeof routes[0];
    return routes;
}

static void get_openapi(struct api_ctx *x)
{
    api_openapi(x, routes, sizeof routes / sizeof routes[0]);
}
