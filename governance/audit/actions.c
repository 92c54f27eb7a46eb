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
    {"change.approve", "acceptChange"},
    {"change.refuse", "refuseChange"},
    {"config.set", "AlterConfigs IncrementalAlterConfigs"},
    {"damage.skipped", "skipDamage"},
    {"delete", "deleteTopic deleteTeam deleteProducer deletePolicy deleteGrant deleteQuota "
               "deleteWebhook deleteLink DeleteAcls"},
    {"erasure.begun", "erase"},
    {"erasure.imported", "importErasures"},
    {"finding.accept", "acceptFinding"},
    {"finding.revoke", "revokeFinding"},
    {"group.delete", "deleteGroup DeleteGroups"},
    {"group.rename", "GroupRename"},
    {"group.reset", "OffsetCommit OffsetDelete AlterShareGroupOffsets DeleteShareGroupOffsets"},
    {"key.add", "addKey"},
    {"key.revoke", "revokeKey"},
    {"link.promote", "promoteLink"},
    {"link.resync", "resyncLink"},
    {"link.revert", "revertLink"},
    {"link.set-secret", "putLinkSecret"},
    {"node.drain", "drainNode"},
    {"node.drain-end", "undrainNode"},
    {"node.join", "joinCluster"},
    {"node.remove", "removeNode"},
    {"node.role", "promoteNode demoteNode"},
    {"node.token", "createJoinToken replaceNode"},
    {"node.token.revoke", "revokeJoinToken"},
    {"node.turn", "turnNode"},
    {"overdue.dismiss", "dismissOverdue"},
    {"partition.elect", "electLeader ElectLeaders"},
    {"partition.elect-unclean", "electLeader ElectLeaders"},
    {"partition.reassign", "AlterPartitionReassignments"},
    {"partitions.add", "CreatePartitions"},
    {"personal.exported", "exportPersonalData"},
    {"personal.secret-restored", "importPseudonymSecret"},
    {"personal.secret-saved", "exportPseudonymSecret"},
    {"redrive", "startRedrive beginRedrive"},
    {"redrive.discard", "discardRecords"},
    {"redrive.step", "takeRedriveStep"},
    {"restore.begin", "beginRestore"},
    {"restore.catalogue", "restoreCatalogue"},
    {"restore.end", "endRestore"},
    {"restore.open", "endHold"},
    {"restore.secret", "importSecret"},
    {"site.failover", "failOver"},
    {"site.switchover", "switchOver"},
    {"subject.config",
     "putRegistryConfig deleteRegistryConfig putSubjectConfig deleteSubjectConfig"},
    {"subject.delete", "deleteSubject deleteVersion"},
    {"subject.mode", "putRegistryMode deleteRegistryMode putSubjectMode deleteSubjectMode"},
    {"subject.refuse", "refuseProposal"},
    {"subject.register", "registerSchema changeTags"},
    {"subject.reserve", "reserveSchemaIds"},
    {"subject.restore", "restoreRegistry"},
    {"token.add", "addToken restoreToken"},
    {"token.end-old", "endOldToken"},
    {"token.revoke", "revokeToken"},
    {"token.rotate", "rotateToken"},
    {"topic.create", "CreateTopics"},
    {"topic.cut", "cutTopic"},
    {"topic.delete", "DeleteTopics"},
    {"topic.undelete", "undeleteTopic"},
    {"transaction.abort", "WriteTxnMarkers"},
    {"unused.delete", "deleteUnused"},
    {"user.password", "putUser restoreUsers AlterUserScramCredentials"},
    {"user.remove", "deleteUser AlterUserScramCredentials"},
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
        if (slice_eq_str(action, attempts[i].action))
            return has_request(&attempts[i], request) || slice_eq(request, action);
    return slice_eq(request, action) || slice_eq(request, audit_action_of_request(action));
}
