/* The route table: what is served, who may ask, and what /openapi.json says of it.
 *
 * Each row declares what its caller must be allowed to do (policy/access.h): a row without that
 * does not build. */
#include "api/cut.h"
#include "api/internal.h"

#define LIST_QUERY   "limit cursor"
#define LEDGER_QUERY "limit position order since until code principal key_id correlation_id scope"

static void get_openapi(struct api_ctx *x);

/* clang-format off */
static const struct api_route routes[] = {
    {"GET", "/healthz", api_healthz, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getHealth", "node", "Check that the process is alive", NULL, NULL, "Health", 200, false, API_HERE},
    {"GET", "/readyz", api_readyz, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getReadiness", "node", "Check that the node is ready, with reasons if it is not", NULL, NULL, "Readiness", 200, false, API_HERE},
    {"GET", "/metrics", api_get_metrics, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getMetrics", "node", "Get metrics in the Prometheus text format", NULL, NULL, NULL, 200, false, API_HERE},
    {"GET", "/openapi.json", get_openapi, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getOpenApi", "node", "This document", NULL, NULL, "OpenApi", 200, false, API_HERE},
    {"GET", "/v1/status", api_get_status, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getStatus", "node", "Get the status of this node and of all nodes", "scope", NULL, "Status", 200, false, API_HERE},
    {"GET", "/v1/cluster", api_get_cluster, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getCluster", "nodes", "Get a cluster summary: controller, nodes and replication", NULL, NULL, "Cluster", 200, false, API_HERE},

    {"GET", "/v1/topics", api_list_topics, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopics", "topics", "List topics and their contracts", LIST_QUERY " prefix team mode", NULL, "TopicList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}", api_get_topic, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "getTopic", "topics", "Get a topic and its contract", NULL, NULL, "Topic", 200, false, API_HERE},
    {"PUT", "/v1/topics/{name}", api_put_topic, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "putTopic", "topics", "Create or change a contract", NULL, "TopicDocument", "Topic", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/topics/{name}", api_delete_topic, API_TOKEN, {ACCESS_DELETE, ACCESS_TOPIC}, "deleteTopic", "topics", "Delete a topic with its records", "accept", NULL, NULL, 204, true, API_CONTROLLER},
    {"GET", "/v1/topics/{name}/partitions", api_get_partitions, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listPartitions", "topics", "List the leader, replicas and replica offsets of each partition", NULL, NULL, "PartitionList", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/partitions/{id}/elect", api_elect_leader, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "electLeader", "topics", "Elect a partition's preferred replica as leader or, with unclean, any replica", "unclean accept", NULL, "Election", 200, false, API_CONTROLLER},
    {"GET", "/v1/topics/{name}/offsets", api_get_offsets, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listOffsets", "topics", "List the first offset, next offset and size of each partition", "scope", NULL, "OffsetList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}/rejections", api_get_topic_rejections, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicRejections", "topics", "List the rejected records of a topic", LEDGER_QUERY, NULL, "RejectionList", 200, false, API_HERE},
    {"GET", "/v1/topics/{name}/history", api_ask_topic, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicHistory", "topics", "List earlier versions of a contract, newest first", NULL, NULL, "HistoryList", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/explain", api_explain, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "explainRecord", "topics", "Validate a record against the contract without writing it", NULL, "ExplainRequest", "Explanation", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/redrive", api_begin_redrive, API_TOKEN, {ACCESS_ALTER, ACCESS_TOPIC}, "beginRedrive", "topics", "Record in the audit log that writ redrive is resending rejected records or, with group, that group's dead letters", "group", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/topics/{name}/rights", api_get_topic_rights, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listTopicRights", "topics", "List who may read and write a topic, and which document allows it", NULL, NULL, "TopicRights", 200, false, API_HERE},
    {"POST", "/v1/topics/{name}/compact", api_compact_topic, API_TOKEN, {ACCESS_ALTER_CONFIGS, ACCESS_TOPIC}, "compactTopic", "topics", "Start compacting a topic whose cleanup.policy=compact was set before compaction was supported", NULL, NULL, "Topic", 200, true, API_CONTROLLER},
    {"POST", "/v1/topics/{name}/cut", api_cut_topic, API_TOKEN, {ACCESS_DELETE, ACCESS_TOPIC}, "cutTopic", "topics", "Delete the records of a topic before the given offsets", "starts accept", NULL, NULL, 204, true, API_CONTROLLER},
    {"POST", "/v1/topics/{name}/undelete", api_undelete_topic, API_TOKEN, {ACCESS_DELETE, ACCESS_TOPIC}, "undeleteTopic", "topics", "Restore a deleted topic and its records during its grace period", NULL, NULL, "Topic", 200, true, API_CONTROLLER},
    {"GET", "/v1/adoptions", api_list_adoptions, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listAdoptions", "topics", "Draft contracts for topics that have none, from their subjects and settings; team and mode are written into the drafts", LIST_QUERY " prefix topic team mode", NULL, "AdoptionList", 200, false, API_HERE},
    {"GET", "/v1/deleted-topics", api_list_deleted_topics, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listDeletedTopics", "topics", "List deleted topics that can be restored, with their deadlines", "prefix", NULL, "DeletedTopicList", 200, false, API_HERE},

    {"GET", "/v1/groups", api_list_groups, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GROUP}, "listGroups", "groups", "List consumer groups by name", LIST_QUERY " prefix state protocol_type scope", NULL, "GroupList", 200, false, API_HERE},
    {"GET", "/v1/groups/{name}", api_get_group, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GROUP}, "getGroup", "groups", "Get a consumer group's members, committed offsets and lag", "group scope", NULL, "Group", 200, false, API_HERE},
    {"DELETE", "/v1/groups/{name}", api_delete_group, API_TOKEN, {ACCESS_DELETE, ACCESS_GROUP}, "deleteGroup", "groups", "Delete a consumer group that has no members, with its committed offsets", "group scope", NULL, NULL, 204, false, API_HERE},

    {"GET", "/v1/teams", api_list_teams, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TEAM}, "listTeams", "teams", "Teams", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/teams/{name}", api_get_team, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TEAM}, "getTeam", "teams", "One team", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/teams/{name}", api_put_team, API_TOKEN, {ACCESS_ALTER, ACCESS_TEAM}, "putTeam", "teams", "Create or change a team", NULL, "TeamDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/teams/{name}", api_delete_team, API_TOKEN, {ACCESS_DELETE, ACCESS_TEAM}, "deleteTeam", "teams", "Delete a team that owns nothing", "accept", NULL, NULL, 204, true, API_CONTROLLER},

    {"GET", "/v1/producers", api_list_producers, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_PRODUCER}, "listProducers", "producers", "Producers", LIST_QUERY " prefix", NULL, "DocumentList", 200, false, API_HERE},
    {"GET", "/v1/producers/{name}", api_get_producer, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_PRODUCER}, "getProducer", "producers", "One producer", NULL, NULL, "Document", 200, false, API_HERE},
    {"PUT", "/v1/producers/{name}", api_put_producer, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "putProducer", "producers", "Create or change a producer and its grants", NULL, "ProducerDocument", "Document", 200, true, API_CONTROLLER},
    {"DELETE", "/v1/producers/{name}", api_delete_producer, API_TOKEN, {ACCESS_DELETE, ACCESS_PRODUCER}, "deleteProducer", "producers", "Delete a producer", "accept", NULL, NULL, 204, true, API_CONTROLLER},
    {"GET", "/v1/producers/{name}/keys", api_list_keys, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listKeys", "producers", "List a producer's public keys", NULL, NULL, "KeyList", 200, false, API_HERE},
    {"POST", "/v1/producers/{name}/keys", api_add_key, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "addKey", "producers", "Add a public key", NULL, "KeyRequest", "Key", 201, true, API_CONTROLLER},
    {"GET", "/v1/producers/{name}/keys/{id}", api_get_key, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getKey", "producers", "Get a public key", NULL, NULL, "Key", 200, false, API_HERE},
    {"POST", "/v1/producers/{name}/keys/{id}/revoke", api_revoke_key, API_TOKEN, {ACCESS_ALTER, ACCESS_PRODUCER}, "revokeKey", "producers", "Revoke a key; all nodes enforce this before the response is sent", NULL, "RevokeRequest", "Key", 200, true, API_CONTROLLER},
    {"GET", "/v1/jwks", api_get_jwks, API_OPEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getJwks", "producers", "Get the producers' currently valid public keys as a JWK Set", "producer history", NULL, "JwkSet", 200, false, API_HERE},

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

    {"GET", "/v1/access", api_get_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "getAccess", "access", "Check whether permissions are enforced", NULL, NULL, "Access", 200, false, API_HERE},
    {"PUT", "/v1/access", api_put_access, API_TOKEN, {ACCESS_ALTER, ACCESS_POLICY}, "putAccess", "access", "Turn the enforcement of permissions on or off", NULL, "AccessRequest", "Access", 200, false, API_CONTROLLER},
    {"GET", "/v1/access/can", api_explain_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "explainAccess", "access", "Check a principal's permission and show the deciding rule", "principal operation resource name host", NULL, "AccessAnswer", 200, false, API_HERE},
    {"GET", "/v1/access/preview", api_preview_access, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_GRANT}, "previewAccess", "access", "List operations of the last 24 hours that the permissions would deny", "scope", NULL, "AccessPreview", 200, false, API_HERE},

    {"GET", "/v1/users", api_list_users, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "listUsers", "users", "List users with passwords", LIST_QUERY, NULL, "UserList", 200, false, API_HERE},
    {"GET", "/v1/users/{name}", api_get_user, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "getUser", "users", "One user", "user", NULL, "User", 200, false, API_HERE},
    {"PUT", "/v1/users/{name}", api_put_user, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "putUser", "users", "Add a user or change a password; connections that used the old password are closed", "user", "UserRequest", "User", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/users/{name}", api_delete_user, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "deleteUser", "users", "Remove a user and close the user's connections", "accept user", NULL, NULL, 204, false, API_CONTROLLER},

    {"POST", "/v1/plan", api_plan, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "planChange", "changes", "Preview the effect of applying documents", NULL, "ChangeRequest", "Plan", 200, false, API_CONTROLLER},
    {"POST", "/v1/apply", api_apply, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "applyChange", "changes", "Apply documents atomically", NULL, "ChangeRequest", "Plan", 200, true, API_CONTROLLER},
    {"POST", "/v1/schemas/validate", api_validate_schema, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "validatePayload", "schemas", "Validate a payload against a schema, registered or not", NULL, "ValidateRequest", "Validation", 200, false, API_HERE},

    {"GET", "/v1/proposals", api_list_proposals, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SUBJECT}, "listProposals", "proposals", "List schemas that registry clients have proposed for topics with a contract", "topic", NULL, "ProposalList", 200, false, API_HERE},
    {"GET", "/v1/proposals/{id}", api_get_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SUBJECT}, "getProposal", "proposals", "Get a proposal with its schema", NULL, NULL, "Proposal", 200, false, API_HERE},
    {"POST", "/v1/proposals/{id}/accept", api_accept_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "acceptProposal", "proposals", "Apply the proposed schema to the contract, or preview that with dry_run", NULL, "ProposalDecision", "Plan", 200, false, API_CONTROLLER},
    {"POST", "/v1/proposals/{id}/refuse", api_refuse_proposal, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "refuseProposal", "proposals", "Reject a proposal", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"GET", "/v1/changes", api_list_changes, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listChanges", "changes", "List changes that are waiting for approval", NULL, NULL, "WaitingList", 200, false, API_HERE},
    {"GET", "/v1/changes/{id}", api_get_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getChange", "changes", "Get a pending change with its full request", NULL, NULL, "WaitingChange", 200, false, API_HERE},
    {"POST", "/v1/changes/{id}/accept", api_accept_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "acceptChange", "changes", "Approve a pending change; it is validated again and applied like a new request", NULL, NULL, NULL, 200, false, API_CONTROLLER},
    {"POST", "/v1/changes/{id}/refuse", api_refuse_change, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "refuseChange", "changes", "Reject a pending change", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"GET", "/v1/nodes", api_list_nodes, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listNodes", "nodes", "List the cluster's nodes", "scope", NULL, "NodeList", 200, false, API_HERE},
    {"GET", "/v1/nodes/{id}", api_get_node, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getNode", "nodes", "One node", NULL, NULL, "Node", 200, false, API_HERE},
    {"POST", "/v1/nodes/{id}/drain", api_drain_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "drainNode", "nodes", "Move all replicas off a node; a job reports progress", NULL, NULL, "Job", 202, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/undrain", api_undrain_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "undrainNode", "nodes", "Let a drained node hold replicas again", NULL, NULL, "Node", 200, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/promote", api_promote_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "promoteNode", "nodes", "Promote an observer to voter", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/demote", api_demote_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "demoteNode", "nodes", "Demote a voter to observer if the number of voters is even", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/turn", api_turn_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "turnNode", "nodes", "Request this node's turn to restart, held until it has restarted or for five minutes; 409 gives the reason to wait", NULL, NULL, "Node", 200, false, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/remove", api_remove_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "removeNode", "nodes", "Drain a node and remove it from the cluster; a job reports progress", NULL, NULL, "Job", 202, true, API_CONTROLLER},
    {"POST", "/v1/nodes/{id}/replace", api_replace_node, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "replaceNode", "nodes", "Create a join token for a node whose data directory was emptied", NULL, "ReplaceRequest", "JoinToken", 201, true, API_CONTROLLER},
    {"POST", "/v1/join-tokens", api_create_join_token, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "createJoinToken", "nodes", "Create a join token for one new node", NULL, "JoinTokenRequest", "JoinToken", 201, true, API_CONTROLLER},
    {"GET", "/v1/join-tokens", api_list_jobs, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listJoinTokens", "nodes", "List valid join tokens", NULL, NULL, "JoinTokenList", 200, false, API_HERE},
    {"DELETE", "/v1/join-tokens/{id}", api_revoke_join_token, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "revokeJoinToken", "nodes", "Revoke a join token", NULL, NULL, NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/join", api_join, API_OPEN, {ACCESS_CLUSTER_ACTION, ACCESS_CLUSTER}, "joinCluster", "nodes", "Join the cluster; a new node sends this with proof of its join token", NULL, "JoinRequest", "JoinAnswer", 200, false, API_CONTROLLER},

    {"GET", "/v1/damage", api_get_damage, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "getDamage", "nodes", "List the damaged records and the scrub progress of every node", "scope", NULL, "Damage", 200, false, API_HERE},
    {"DELETE", "/v1/damage", api_skip_damage, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "skipDamage", "nodes", "Give up the damaged records of a partition that have no intact copy", "topic partition offsets force accept reason scope", NULL, "Damage", 200, false, API_HERE},
    {"POST", "/v1/scrub", api_start_scrub, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "startScrub", "nodes", "Check all stored records now, or those of one topic", "topic scope", NULL, "Damage", 200, false, API_HERE},

    {"GET", "/v1/jobs", api_list_jobs, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "listJobs", "nodes", "List long-running jobs: drains, removals and moves", NULL, NULL, "JobList", 200, false, API_CONTROLLER},
    {"GET", "/v1/jobs/{id}", api_get_job, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getJob", "nodes", "Get the progress of a job", NULL, NULL, "Job", 200, false, API_CONTROLLER},

    {"GET", "/v1/rejections", api_list_rejections, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "listRejections", "audit", "List rejected records, newest first", LEDGER_QUERY " topic", NULL, "RejectionList", 200, false, API_HERE},
    {"GET", "/v1/tokens", api_list_tokens, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_SECRET}, "listTokens", "access", "List named API tokens", NULL, NULL, "TokenList", 200, false, API_HERE},
    {"POST", "/v1/tokens", api_add_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "addToken", "access", "Create a named token with a role; only this response contains the secret", NULL, "TokenRequest", "Token", 201, false, API_CONTROLLER},
    {"DELETE", "/v1/tokens/{name}", api_revoke_token, API_TOKEN, {ACCESS_DELETE, ACCESS_SECRET}, "revokeToken", "access", "Revoke a named token; all nodes enforce this before the response is sent", NULL, NULL, NULL, 204, false, API_CONTROLLER},

    {"POST", "/v1/rotate/token", api_rotate_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "rotateToken", "access", "Rotate the admin token; the old one stays valid for a limited time", NULL, "RotateTokenRequest", "AdminToken", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/rotate/token", api_end_old_token, API_TOKEN, {ACCESS_DELETE, ACCESS_SECRET}, "endOldToken", "access", "Revoke the previous admin token now", NULL, NULL, NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/rotate/authority", api_rotate_authority, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "rotateAuthority", "access", "Run the next step of rotating the nodes' certificate authority", NULL, NULL, "AuthorityStep", 200, false, API_CONTROLLER},

    {"GET", "/v1/audit", api_list_audit, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "listAudit", "audit", "List catalogue changes, newest first", "limit place order since until principal action target correlation_id own", NULL, "AuditList", 200, false, API_HERE},
    {"GET", "/v1/audit/refused", api_list_refusals, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "listRefusals", "audit", "List rejected changes and failed logins, newest first; repeats are one entry with a count", "limit position order since until principal action target correlation_id scope", NULL, "RefusalList", 200, false, API_HERE},
    {"GET", "/v1/audit/verify", api_verify_audit, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_AUDIT}, "verifyAudit", "audit", "Check the hash chain of the audit log", NULL, NULL, "AuditVerification", 200, false, API_HERE},
    {"GET", "/v1/catalogue", api_get_catalogue, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getCatalogue", "changes", "Export the catalogue as documents that can be applied", NULL, NULL, "Catalogue", 200, false, API_HERE},
    {"GET", "/v1/asyncapi.json", api_get_asyncapi_json, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getAsyncApi", "changes", "Export topics with contracts as an AsyncAPI document; topic may end with *", "team topic", NULL, "OpenApi", 200, false, API_HERE},
    {"GET", "/v1/asyncapi.yaml", api_get_asyncapi_yaml, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_CLUSTER}, "getAsyncApiYaml", "changes", "Export the AsyncAPI document as YAML", "team topic", NULL, NULL, 200, false, API_HERE},

    {"POST", "/v1/kafka", api_take_kafka, API_TOKEN, {ACCESS_DESCRIBE, ACCESS_TOPIC}, "takeKafka", "backup", "Upgrade this connection to the Kafka protocol, with the caller's permissions", "purpose", NULL, NULL, 101, false, API_HERE},
    {"POST", "/v1/restore", api_begin_restore, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "beginRestore", "backup", "Begin a restore: operators may write records at their original offsets, and clients are locked out", NULL, "RestoreRequest", "Restore", 200, false, API_CONTROLLER},
    {"GET", "/v1/restore/users", api_export_users, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "exportUsers", "backup", "Export users and named tokens with their hashed secrets, for a backup", NULL, NULL, "SecretExport", 200, false, API_HERE},
    {"POST", "/v1/restore/users", api_restore_users, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "restoreUsers", "backup", "Restore users from a backup; existing users keep their passwords", NULL, "UserExport", NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/restore/tokens", api_restore_token, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "restoreToken", "backup", "Restore a named token from a backup, unless it was revoked or its name is in use", NULL, "TokenExport", NULL, 204, false, API_CONTROLLER},
    {"POST", "/v1/restore/registry", api_restore_registry, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "restoreRegistry", "backup", "Restore schema registry subjects with their schema ids from a catalogue export", NULL, "RegistryExport", "RegistryRestored", 200, false, API_CONTROLLER},
    {"DELETE", "/v1/restore", api_end_restore, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "endRestore", "backup", "End or abandon a restore and admit clients", NULL, NULL, NULL, 204, false, API_CONTROLLER},
    {"GET", "/v1/restore/catalogue", api_save_catalogue, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "saveCatalogue", "backup", "Export the catalogue with all state that a backup saves, including password verifiers", NULL, NULL, "SavedCatalogue", 200, false, API_HERE},
    {"POST", "/v1/restore/catalogue", api_restore_catalogue, API_TOKEN, {ACCESS_ALTER, ACCESS_SECRET}, "restoreCatalogue", "backup", "Add units of a saved catalogue while a restore is open; nothing that exists is replaced", NULL, "RestoreUnits", "RestoredUnits", 200, false, API_CONTROLLER},
    {"POST", "/v1/backups", api_note_backup, API_TOKEN, {ACCESS_ALTER, ACCESS_CLUSTER}, "noteBackup", "backup", "Record that a complete backup has just finished", NULL, NULL, NULL, 204, false, API_CONTROLLER},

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
