/* What the steps of one decision remember for later steps. */
#ifndef DECIDE_PLAN_MARKS_H
#define DECIDE_PLAN_MARKS_H

#include "base/bytes.h"
#include "base/map.h"

/* Each is a separate set of keys. Only its owner adds and removes them, as in struct plan. */
enum plan_mark {
    /* What needs approval, and who has given it.
     * Owner: waiting_needs.c */
    MARK_SHOWN, /* the digests of what the approver was shown */
    MARK_NAMED, /* the titles of the resources that a need names */
    MARK_LINE,  /* the lines of plan.waits */
    MARK_TEAM,  /* the teams that must still approve */
    MARK_TEAM_APPROVED,
    MARK_APPROVER,   /* those whose approvals count */
    MARK_NEED_TOPIC, /* the topics that needs name */

    /* Pending changes.
     * Owner: plan_waiting.c */
    MARK_GRANTEE,   /* the principals whose digests are in the terms */
    MARK_WITHDRAWN, /* the IDs of the changes that the plan withdraws */

    /* The titles of what the approved change deletes.
     * Owner: waiting_effect.c */
    MARK_DELETES,

    /* Decisions about the difference in access.
     * Owner: access/approval.c */
    MARK_NEED,             /* the texts of needs that several items have */
    MARK_HOLDER_KNOWN,     /* principals and teams whose rights on the cluster were looked up */
    MARK_HOLDER_RUNS,      /* those of them that run the cluster */
    MARK_WEBHOOK_APPROVED, /* the Webhooks that wait for an administrator */

    /* The names whose owners have been determined.
     * Owner: access/approval_owners.c */
    MARK_NAME_DECIDED, /* a document, and a name or prefix in it */
    MARK_NAME_WAITS,   /* those of them that need approval */

    /* The rows of authors that are written or deleted.
     * Owner: access/approval_notes.c */
    MARK_AUTHOR_REVERSED,

    /* The topics that become internal.
     * Owner: access/plan_internal.c */
    MARK_INTERNAL,

    /* Those of MARK_INTERNAL that are in the preview of the change.
     * Owner: access/effects.c */
    MARK_INTERNAL_PREVIEWED,

    /* Impacts about hidden topics, which are reported once.
     * Owner: plan_consent.c */
    MARK_HIDDEN_OPENING,

    /* Declared readers.
     * Owner: readers */
    MARK_READER_TEAM,   /* impacts, which are reported once */
    MARK_READ_CONTRACT, /* topics with declared readers, whose contracts change */

    /* Rules of Policies.
     * Owner: plan_rules.c */
    MARK_RULE_REPLACED, /* impacts, which are reported once */
    MARK_RULES_CHECKED, /* topics */

    /* An enum erasure_note and a key.
     * Owner: erasure/erasure_homes.c */
    MARK_ERASURE_NOTE,

    /* The partitions that the request has mentioned.
     * Owner: tier/decide_tier.c */
    MARK_TIER_ITEM,

    /* The producers and subjects whose rows a copy has rewritten.
     * Owner: standby/site_import.c */
    MARK_OWNER_WRITTEN,

    /* Links.
     * Owner: links */
    MARK_LINK_ITEM,        /* the partitions and statuses that the request has mentioned */
    MARK_LINK_SELECTED,    /* the topics that a command has selected */
    MARK_LINK_FORCED,      /* the topics that have lost copied records */
    MARK_LINK_DOCUMENT,    /* the Grants or Quotas that the request has mentioned */
    MARK_LINK_SCHEMA,      /* the IDs of the schemas that have been written */
    MARK_LINK_HANDED_OVER, /* Links */

    PLAN_MARKS
};

struct plan_marks {
    struct map set[PLAN_MARKS];
};

void marks_init(struct plan_marks *m, uint64_t seed);
void marks_free(struct plan_marks *m);

/* Copies the key. Returns false if the set already had it. */
bool marks_add(struct plan_marks *m, enum plan_mark mark, struct slice key);
bool marks_have(const struct plan_marks *m, enum plan_mark mark, struct slice key);
/* Returns false if the set did not have the key. */
bool marks_remove(struct plan_marks *m, enum plan_mark mark, struct slice key);
/* Sets the flag. Returns false if it was already set. */
bool mark_once(bool *flag);

#endif
