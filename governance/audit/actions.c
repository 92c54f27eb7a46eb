#include "audit/actions.h"

#include <string.h>

static const struct attempt {
    const char *action;
    const char *requests; /* separated by spaces */
} attempts[] = {
    {"access.off", "putAccess"},
    {"access.on", "putAccess"},
    {"apply", "applyChange putTopic putTeam putProducer putPolicy putGrant putQuota putWebhook "
              "putLink acceptProposal CreateAcls AlterClientQuotas"},
    {"authority.rotate", "rotateAuthority"},
    {"backup.complete", "noteBackup"},
    {"backup.damaged", "reportBackupCondition"},
    {"backup.given-up", "giveUpBackup"},
    {"backup.intact", "reportBackupCondition"},
    {"backup.location", "reportBackupLocation"},
    {"backup.secrets", "exportSecrets"},
    {"bootstrap", ""},
    {"catalogue.salvage", ""},
    {"change.approve", "acceptChange"},
    {"change.ask", ""},
    {"change.refuse", "refuseChange"},
    {"cluster.edition", ""},
    {"cluster.level", ""},
    {"cluster.recover", ""},
    {"cluster.secrets", ""},
    {"config.set", "AlterConfigs IncrementalAlterConfigs"},
    {"damage.found", ""},
    {"damage.leader-moved", ""},
    {"damage.lost", ""},
    {"damage.repaired", ""},
    {"damage.skipped", "skipDamage"},
    {"delete", "deleteTopic deleteTeam deleteProducer deletePolicy deleteGrant deleteQuota "
               "deleteWebhook deleteLink DeleteAcls"},
    {"erasure.archived", ""},
    {"erasure.begun", "erase"},
    {"erasure.checked", ""},
    {"erasure.confirmed", ""},
    {"erasure.done", ""},
    {"erasure.extended", ""},
    {"erasure.imported", "importErasures"},
    {"finding.accept", "acceptFinding"},
    {"finding.revoke", "revokeFinding"},
    {"group.configure", ""},
    {"group.delete", "deleteGroup DeleteGroups"},
    {"group.give-up", ""},
    {"group.origins", ""},
    {"group.rename", "GroupRename"},
    {"group.reset", "OffsetCommit OffsetDelete AlterShareGroupOffsets DeleteShareGroupOffsets"},
    {"group.retry", ""},
    {"key.add", "addKey"},
    {"key.revoke", "revokeKey"},
    {"link.acls", ""},
    {"link.commit", ""},
    {"link.follow", ""},
    {"link.pin", ""},
    {"link.promote", "promoteLink"},
    {"link.quotas", ""},
    {"link.resync", "resyncLink"},
    {"link.revert", "revertLink"},
    {"link.schemas", ""},
    {"link.set-secret", "putLinkSecret"},
    {"link.state", ""},
    {"login", ""},
    {"node.demote", ""},
    {"node.drain", "drainNode"},
    {"node.drain-end", "undrainNode"},
    {"node.fence", ""},
    {"node.gone", ""},
    {"node.join", "joinCluster"},
    {"node.keys", ""},
    {"node.register", ""},
    {"node.remove", "removeNode"},
    {"node.role", "promoteNode demoteNode"},
    {"node.token", "createJoinToken replaceNode"},
    {"node.token.revoke", "revokeJoinToken"},
    {"node.turn", "turnNode"},
    {"node.unfence", ""},
    {"overdue.dismiss", "dismissOverdue"},
    {"partition.alter-isr", ""},
    {"partition.conflict", ""},
    {"partition.deferral", ""},
    {"partition.elect", "electLeader ElectLeaders"},
    {"partition.elect-longer", ""},
    {"partition.elect-unclean", "electLeader ElectLeaders"},
    {"partition.history-start", ""},
    {"partition.leader-outdated", ""},
    {"partition.reassign", "AlterPartitionReassignments"},
    {"partitions.add", "CreatePartitions"},
    {"personal.exported", "exportPersonalData"},
    {"personal.searched", ""},
    {"personal.secret-restored", "importPseudonymSecret"},
    {"personal.secret-saved", "exportPseudonymSecret"},
    {"producer-ids.allocate", ""},
    {"records.read", ""},
    {"redrive", "startRedrive beginRedrive"},
    {"redrive.discard", "discardRecords"},
    {"redrive.step", "takeRedriveStep"},
    {"restore.begin", "beginRestore"},
    {"restore.catalogue", "restoreCatalogue"},
    {"restore.end", "endRestore"},
    {"restore.open", "endHold"},
    {"restore.secret", "importSecret"},
    {"session.begin", ""},
    {"session.end", ""},
    {"site.addresses", ""},
    {"site.audit", ""},
    {"site.checkpoint", ""},
    {"site.copy", ""},
    {"site.failover", "failOver"},
    {"site.resync", ""},
    {"site.role", ""},
    {"site.switchover", "switchOver"},
    {"site.take-over", ""},
    {"subject.adopt", ""},
    {"subject.config",
     "putRegistryConfig deleteRegistryConfig putSubjectConfig deleteSubjectConfig"},
    {"subject.contract", ""},
    {"subject.delete", "deleteSubject deleteVersion"},
    {"subject.mode", "putRegistryMode deleteRegistryMode putSubjectMode deleteSubjectMode"},
    {"subject.propose", ""},
    {"subject.refuse", "refuseProposal"},
    {"subject.register", "registerSchema changeTags"},
    {"subject.reserve", "reserveSchemaIds"},
    {"subject.restore", "restoreRegistry"},
    {"tier.commit", ""},
    {"token.add", "addToken restoreToken"},
    {"token.end-old", "endOldToken"},
    {"token.revoke", "revokeToken"},
    {"token.rotate", "rotateToken"},
    {"topic.adopt", ""},
    {"topic.create", "CreateTopics"},
    {"topic.cut", "cutTopic"},
    {"topic.delete", "DeleteTopics"},
    {"topic.expire", ""},
    {"topic.replicate", ""},
    {"topic.undelete", "undeleteTopic"},
    {"transaction.abort", "WriteTxnMarkers"},
    {"unused.delete", "deleteUnused"},
    {"user.password", "putUser restoreUsers AlterUserScramCredentials"},
    {"user.remove", "deleteUser AlterUserScramCredentials"},
    {"webhook.disable", ""},
    {"webhook.hold", ""},
    {"webhook.pause", "pauseWebhook"},
    {"webhook.read-secret", "getWebhookSecret"},
    {"webhook.resume", "resumeWebhook"},
    {"webhook.rotate", "rotateWebhookSecret"},
    {"webhook.set-headers", "putWebhookHeaders"},
};
enum { ATTEMPTS = sizeof attempts / sizeof attempts[0] };

static bool has_request(const struct attempt *a, struct slice request)
{
    for (const char *at = a->requests; *at != '\0'; at += strspn(at, " ")) {
        size_t n = strcspn(at, " ");
        if (slice_eq(slice_of(at, n), request))
            return true;
        at += n;
    }
    return false;
}

struct slice audit_action_of_request(struct slice request)
{
    const char *action = NULL;
    for (size_t i = 0; i < ATTEMPTS; i++) {
        if (!has_request(&attempts[i], request))
            continue;
        if (action != NULL)
            return request;
        action = attempts[i].action;
    }
    return action != NULL ? slice_str(action) : request;
}

bool audit_request_attempts(struct slice request, struct slice action)
{
    for (size_t i = 0; i < ATTEMPTS; i++)
        if (slice_eq_str(action, attempts[i].action) && has_request(&attempts[i], request))
            return true;
    return slice_eq(request, action);
}

size_t audit_actions_list(const char *out[AUDIT_ACTIONS_MAX])
{
    _Static_assert(sizeof attempts / sizeof attempts[0] <= AUDIT_ACTIONS_MAX, "raise the limit");
    for (size_t i = 0; i < ATTEMPTS; i++)
        out[i] = attempts[i].action;
    return ATTEMPTS;
}
