/* What the steps of one decision remember for later steps. */
#ifndef DECIDE_PLAN_MARKS_H
#define DECIDE_PLAN_MARKS_H

#include "base/bytes.h"
#include "base/map.h"
#include "policy/contract.h"

/* Each is a separate set of keys. */
enum plan_mark {
    /* Approval (plan_waiting.c) */
    MARK_SHOWN,   /* the digests of what the approver was shown */
    MARK_NAMED,   /* the titles of the resources that a need names */
    MARK_LINE,    /* the lines of plan.waits */
    MARK_DELETES, /* the titles of what the approved change deletes */
    MARK_GRANTEE, /* the principals whose digests are in the terms */
    MARK_TEAM,    /* the teams that must still approve */
    MARK_TEAM_APPROVED,
    MARK_APPROVER,   /* those whose approvals count */
    MARK_NEED_TOPIC, /* the topics that needs name */

    /* The difference in access (access/approval.h) */
    MARK_NEED,             /* the texts of needs that several items have */
    MARK_NAME_DECIDED,     /* a document, and a name or prefix in it */
    MARK_NAME_WAITS,       /* those of them that need approval */
    MARK_HOLDER_KNOWN,     /* principals and teams whose rights on the cluster were looked up */
    MARK_HOLDER_RUNS,      /* those of them that run the cluster */
    MARK_WEBHOOK_APPROVED, /* the Webhooks that wait for an administrator */
    MARK_AUTHOR_REVERSED,  /* the rows of authors that are written or deleted */

    /* Impacts that are reported once */
    MARK_HIDDEN_OPENING,
    MARK_READER_TEAM,
    MARK_RULE_REPLACED,

    MARK_INTERNAL,      /* the topics that become internal */
    MARK_RULES_CHECKED, /* topics */
    MARK_READ_CONTRACT, /* topics with declared readers, whose contracts change */
    MARK_ERASURE_NOTE,  /* an enum erasure_note and a key */
    MARK_TIER_ITEM,     /* the partitions that the request has mentioned */
    MARK_OWNER_WRITTEN, /* the producers and subjects whose rows a copy has rewritten */

    /* Links */
    MARK_LINK_ITEM,        /* the partitions and statuses that the request has mentioned */
    MARK_LINK_SELECTED,    /* the topics that a command has selected */
    MARK_LINK_FORCED,      /* the topics that have lost copied records */
    MARK_LINK_DOCUMENT,    /* the Grants or Quotas that the request has mentioned */
    MARK_LINK_SCHEMA,      /* the IDs of the schemas that have been written */
    MARK_LINK_HANDED_OVER, /* Links */
    PLAN_MARKS
};

enum departure {
    DEPARTURE_PRINCIPAL,
    DEPARTURE_TOPIC,
    /* These two never exist for a derived topic. */
    DEPARTURE_NAME,      /* the name becomes free */
    DEPARTURE_NAME_KEPT, /* it does so when a grace period ends */
    DEPARTURES
};

struct plan_marks {
    struct map set[PLAN_MARKS];
    struct map departed[DEPARTURES]; /* by name (departure_marks.c) */
    struct map erasure_steps;        /* by the name of a step's row: it is written or copied */
    struct map site_ends;            /* topic ID and partition -> struct request_site_end */

    /* In the plan's arena, and NULL until they are first needed. */
    struct declared_reads *declared_reads;
    struct reader_access *reader_access;
    struct link_scopes *link_scopes;
    struct reported_end **reported_ends; /* relation_state.c */
    size_t relation_starts_n;
    const char *open_teams;            /* those of MARK_TEAM, each after a space */
    const char *approved_teams;        /* likewise, of MARK_TEAM_APPROVED */
    const struct contract **contracts; /* of the request, by name */
    size_t contracts_n;
    struct slice access;         /* as view_change.access */
    struct slice approver_lines; /* the end of the approved change's summary */
    const char *pending_note;    /* for the requester of a change that waits */
    bool has_unreadable;         /* a document has failed plan_check_stored */

    /* For the audit record: JSON values, separated by commas. Owned. */
    struct bytes approvers, need_topics, ended_changes, documents;
    size_t documents_bytes[DOCUMENT_KINDS], documents_omitted;

    struct document_change *changed; /* approval_note; owned */
    size_t changed_n, changed_cap;
    struct document_change *written; /* likewise, with those that the cluster changes itself */
    size_t written_n, written_cap;
    struct access_difference *difference; /* from approval_settle to effects_settle; or NULL */
    const bool *difference_waits;         /* for each of its items */

    bool knows_shown, knows_deletes; /* MARK_SHOWN and MARK_DELETES have been filled */
    bool knows_approvers;            /* approver_lines has been set */
    bool collects_approvals;         /* need.is_collected */
    bool approval_advances;          /* the approver has approved something that was still open */
    bool needs_administrator;        /* for something that is still open */
    bool reported_hidden_prune, reported_hidden_rule, checked_rule_history;
    bool has_departures, has_site_link, has_pseudonym_secret, copy_has_erasures;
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
