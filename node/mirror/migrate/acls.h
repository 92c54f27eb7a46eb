/* Converts a source's ACLs to Grants that permit nothing that the ACLs do not. */
#ifndef MIRROR_ACLS_H
#define MIRROR_ACLS_H

#include "access/acl.h"
#include "mirror/migrate/findings.h"
#include "mirror/task.h"
#include "wire/message.h"

struct converted_acl {
    struct acl acl; /* refers to the response */
    char name[ACL_GRANT_NAME_BYTES];
    struct slice grant; /* JSON */
};

/* Each ACL that is left out becomes a finding. The result is in the arena of the findings. */
size_t mirror_convert_acls(const struct wire_describe_acls_response *r, struct findings *f,
                           struct converted_acl **out);
const char *mirror_acl_text(const struct acl *acl, struct arena *a);
bool mirror_acl_covers(const struct acl *acl, struct slice name);

struct task_reply *mirror_ask_acls(struct task *t); /* all of them */
/* Returns true, with the reason, unless the reply lists the ACLs. */
bool mirror_acls_have_failed(const struct task_reply *reply, struct mirror_problem *why);

#endif
