#include "mirror/migrate/denials.h"

#include "access/acl.h"

static bool denies_writes_of(const struct wire_describe_acls_response_resource *on, int32_t index,
                             const char *principal)
{
    const struct wire_describe_acls_response_acl *acl = &on->acls[index];
    return on->resource_type == ACCESS_TOPIC && on->pattern_type == ACL_PATTERN_LITERAL &&
           acl->permission_type == ACL_DENY && acl->operation == ACCESS_WRITE &&
           slice_eq_str(acl->host, "*") && slice_eq_str(acl->principal, principal);
}

bool denial_is_listed(const struct wire_describe_acls_response_resource *on, const char *principal)
{
    for (int32_t i = 0; on && i < on->acls_n; i++)
        if (denies_writes_of(on, i, principal))
            return true;
    return false;
}

bool denial_owns_acl(const struct wire_describe_acls_response_resource *on, int32_t index)
{
    return denies_writes_of(on, index, DENIAL_MARKER) ||
           (denies_writes_of(on, index, DENIAL_EVERYONE) && denial_is_listed(on, DENIAL_MARKER));
}

struct wire_create_acls_request_creation denial_creation(struct slice topic, const char *principal)
{
    return (struct wire_create_acls_request_creation){.resource_type = ACCESS_TOPIC,
                                                      .resource_name = topic,
                                                      .resource_pattern_type = ACL_PATTERN_LITERAL,
                                                      .principal = slice_str(principal),
                                                      .host = SLICE_LIT("*"),
                                                      .operation = ACCESS_WRITE,
                                                      .permission_type = ACL_DENY};
}

struct wire_delete_acls_request_filter denial_filter(struct slice topic, const char *principal)
{
    return (struct wire_delete_acls_request_filter){.resource_type_filter = ACCESS_TOPIC,
                                                    .resource_name_filter = topic,
                                                    .pattern_type_filter = ACL_PATTERN_LITERAL,
                                                    .principal_filter = slice_str(principal),
                                                    .host_filter = SLICE_LIT("*"),
                                                    .operation = ACCESS_WRITE,
                                                    .permission_type = ACL_DENY};
}
