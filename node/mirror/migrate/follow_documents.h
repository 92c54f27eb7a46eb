/* The changes that make a link's Grants or Quotas equal to the ones that its source calls for. */
#ifndef MIRROR_FOLLOW_DOCUMENTS_H
#define MIRROR_FOLLOW_DOCUMENTS_H

#include "base/map.h"
#include "catalogue/links/link_scope.h"
#include "mirror/migrate/findings.h"
#include "mirror/task.h"
#include "wire/message.h"

struct rule_change {
    /* The changes of one topic are made together. Those without a topic are too, and come last. */
    struct slice topic, name;
    const struct document *document; /* NULL: it is deleted */
    bool is_carried;                 /* it replaces an imported Grant on a settled topic */
};

/* Zero-initialize it, and set the first three members. */
struct rule_changes {
    const struct link_scope *scope;
    enum document_kind kind;
    struct arena *arena;
    struct map wanted; /* names */
    struct rule_change *item;
    size_t n, cap;
    bool removes_imported;
    bool is_preview;      /* set it to include the topics that are not copied yet */
    const char *conflict; /* the first ACL that is left out because of a resident, or NULL */
};

/* Gives the document its name and description. `key` identifies it among the link's documents, and
 * `hint` becomes a readable part of the name. The document is copied, but not what it points to. */
void rule_changes_want(struct rule_changes *c, const struct document *d, struct slice key,
                       struct slice hint, bool is_carried);
/* Adds the deletion of each followed document that was not wanted, and sorts the changes. */
void rule_changes_finish(struct rule_changes *c);
/* The text of a REQUEST_LINK_RULES with the first changes, about `most` of them. */
void rule_changes_write(const struct rule_changes *c, size_t most, struct bytes *out);
void rule_changes_free(struct rule_changes *c);

/* follow_acls_grants.c. Each ACL that cannot be followed becomes a finding. Returns false if the
 * ACLs cover too many topics. */
bool mirror_want_grants(struct rule_changes *c, const struct wire_describe_acls_response *r,
                        struct findings *f);

/* follow_quotas.c. Returns why the entry has no Quota, or NULL. */
const char *mirror_convert_quota(const struct wire_describe_client_quotas_response_entry *entry,
                                 struct quota *out);
const char *mirror_quota_text(const struct wire_describe_client_quotas_response_entry *entry,
                              struct arena *a);
struct task_reply *mirror_ask_quotas(struct task *t); /* all of them */
/* Returns true, with the reason, unless the reply lists the quotas. */
bool mirror_quotas_have_failed(const struct task_reply *reply, struct mirror_problem *why);

#endif
