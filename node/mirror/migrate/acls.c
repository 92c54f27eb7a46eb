#include "mirror/migrate/acls.h"

#include "mirror/migrate/denials.h"
#include "policy/access/host.h"
#include "wire/api.h"
#include "wire/error.h"

const char *mirror_acl_text(const struct acl *acl, struct arena *a)
{
    bool knows_operation = acl->operation >= ACCESS_READ && acl->operation < ACCESS_OPERATIONS_END;
    bool knows_resource = acl->resource >= ACCESS_TOPIC && acl->resource <= ACCESS_TRANSACTIONAL_ID;
    const char *operation =
        knows_operation ? access_operation_name((enum access_operation)acl->operation)
        : acl->operation == ACL_OPERATION_ALL ? "all"
                                              : arena_printf(a, "operation %d", acl->operation);
    const char *host =
        slice_eq_str(acl->host, "*") ? "" : arena_printf(a, " from %.*s", SLICE_FMT(acl->host));
    return arena_printf(
        a, "the ACL \"%s %.*s%s: %s on %s %s%.*s\"",
        acl->permission == ACL_ALLOW ? "allow" : "deny", SLICE_FMT(acl->principal), host, operation,
        knows_resource ? access_resource_name((enum access_resource)acl->resource) : "resource",
        acl->pattern == ACL_PATTERN_PREFIXED ? "prefix " : "", SLICE_FMT(acl->name));
}

bool mirror_acl_covers(const struct acl *acl, struct slice name)
{
    if (acl->pattern == ACL_PATTERN_PREFIXED)
        return slice_starts(name, acl->name);
    return acl->pattern != ACL_PATTERN_LITERAL || slice_eq_str(acl->name, "*") ||
           slice_eq(acl->name, name);
}

static bool is_user(const struct acl *acl)
{
    return slice_starts(acl->principal, SLICE_LIT("User:"));
}

/* Here, a permission on the cluster extends to Policies, Teams and the other documents. */
static const char *why_cluster_differs(int8_t operation)
{
    switch (operation) {
    case ACL_OPERATION_ALL:
    case ACCESS_ALTER:
        return "it would make an administrator; write a Grant with a role instead";
    case ACCESS_READ:
    case ACCESS_WRITE:
    case ACCESS_DELETE:
    case ACCESS_CLUSTER_ACTION:
        return "clients do not need this operation on the cluster";
    default:
        return NULL;
    }
}

/* Kafka compares an ACL's host with the client's address as Java prints it: IPv6 in full, and an
 * IPv4-mapped address as IPv4. */
static bool is_other_spelling(struct slice host)
{
    char room[HOST_TEXT_BYTES];
    return slice_find(host, ':') && (!slice_eq(host_normalize(host, room), host) ||
                                     slice_starts(host, SLICE_LIT("0:0:0:0:0:ffff:")));
}

static const char *why_it_differs(const struct acl *acl)
{
    if (!is_user(acl))
        return "only principals of the type User are imported";
    if (slice_eq_str(acl->principal, "User:anonymous"))
        return "here, this name stands for every client without a login";
    const char *why = acl_wrong(acl);
    if (why || (why = host_why_unmatched(acl->host)) != NULL || acl->permission == ACL_DENY)
        return why;
    if (slice_find(acl->host, '/'))
        return "its host would be a range of addresses here, which the source may not support";
    if (is_other_spelling(acl->host))
        return "Kafka matches no client with this spelling of an address";
    return acl->resource == ACCESS_CLUSTER ? why_cluster_differs(acl->operation) : NULL;
}

/* Returns why there is no Grant, or NULL. */
static const char *convert(struct converted_acl *c, struct arena *a)
{
    const char *why = why_it_differs(&c->acl);
    if (why)
        return why;
    struct bytes text = {0};
    struct json_doc json = {0};
    struct document_errors errors = {0};
    acl_write_grant(&c->acl, &text, c->name);
    c->grant = arena_copy(a, bytes_slice(&text));
    struct document *d =
        json_parse(&json, c->grant, NULL, NULL) == 0 ? document_parse(&json, 0, &errors) : NULL;
    if (d)
        document_free(d);
    else
        why = errors.n > 0 ? arena_strdup(a, slice_str(errors.item->detail)) : "it is not valid";
    document_errors_free(&errors);
    json_free(&json);
    bytes_free(&text);
    return why;
}

/* The members of a group or role are unknown, and other operations imply the two that describe. */
static bool may_restrict(const struct acl *deny, const struct acl *allow)
{
    return deny->resource == allow->resource && deny->operation < ACCESS_OPERATIONS_END &&
           (deny->operation == allow->operation || deny->operation <= ACL_OPERATION_ALL ||
            allow->operation == ACL_OPERATION_ALL || deny->operation == ACCESS_DESCRIBE ||
            deny->operation == ACCESS_DESCRIBE_CONFIGS) &&
           (!is_user(deny) || slice_eq(deny->principal, allow->principal) ||
            slice_eq_str(deny->principal, "User:*") || slice_eq_str(allow->principal, "User:*")) &&
           (mirror_acl_covers(deny, allow->name) || mirror_acl_covers(allow, deny->name));
}

static size_t flatten(const struct wire_describe_acls_response *r, struct arena *a,
                      struct converted_acl **out)
{
    size_t total = 0, n = 0;
    for (int32_t i = 0; i < r->resources_n; i++)
        total += (size_t)r->resources[i].acls_n;
    *out = arena_zalloc(a, total, sizeof **out);
    for (int32_t i = 0; i < r->resources_n; i++) {
        const struct wire_describe_acls_response_resource *on = &r->resources[i];
        for (int32_t k = 0; k < on->acls_n; k++)
            if (!denial_owns_acl(on, k))
                (*out)[n++].acl = (struct acl){.resource = on->resource_type,
                                               .pattern = on->pattern_type,
                                               .name = on->resource_name,
                                               .operation = on->acls[k].operation,
                                               .permission = on->acls[k].permission_type,
                                               .principal = on->acls[k].principal,
                                               .host = on->acls[k].host};
    }
    return n;
}

size_t mirror_convert_acls(const struct wire_describe_acls_response *r, struct findings *f,
                           struct converted_acl **out)
{
    struct arena *a = f->arena;
    size_t total = flatten(r, a, out), converted_n = 0, lost_n = 0, n = 0;
    struct converted_acl *all = *out;
    struct acl *lost_deny = arena_zalloc(a, total, sizeof *lost_deny);
    struct map seen = {0};
    for (size_t i = 0; i < total; i++) {
        const char *why = convert(&all[i], a);
        if (why)
            FINDINGS_WARN(f, "link.acl", "%s is left out: %s", mirror_acl_text(&all[i].acl, a),
                          why);
        else if (map_put(&seen, all[i].grant, all) == NULL)
            all[converted_n++] = all[i];
        if (why && all[i].acl.permission != ACL_ALLOW)
            lost_deny[lost_n++] = all[i].acl;
    }
    map_free(&seen);
    for (size_t i = 0; i < converted_n; i++) {
        size_t k = all[i].acl.permission == ACL_ALLOW ? 0 : lost_n;
        while (k < lost_n && !may_restrict(&lost_deny[k], &all[i].acl))
            k++;
        if (k == lost_n)
            all[n++] = all[i];
        else
            FINDINGS_WARN(f, "link.acl", "%s is left out: it could permit too much without %s",
                          mirror_acl_text(&all[i].acl, a), mirror_acl_text(&lost_deny[k], a));
    }
    return n;
}

struct task_reply *mirror_ask_acls(struct task *t)
{
    static const struct wire_describe_acls_request all = {.resource_type_filter = ACL_ANY,
                                                          .pattern_type_filter = ACL_ANY,
                                                          .operation = ACL_ANY,
                                                          .permission_type = ACL_ANY};
    return task_ask_source(t, SOURCE_ANY_BROKER, WIRE_DESCRIBE_ACLS, &all);
}

bool mirror_acls_have_failed(const struct task_reply *reply, struct mirror_problem *why)
{
    const struct wire_describe_acls_response *r = reply->response;
    struct mirror_problem cause;
    if (r && r->error_code == 0)
        return false;
    if (r && r->error_code == WIRE_E_SECURITY_DISABLED)
        mirror_problem_set(&cause, "link.access",
                           "the source has no authorizer; remove acls from follow");
    else if (r)
        mirror_problem_of_error(&cause, r->error_code, "Describe", "cluster", SLICE_LIT(""));
    else
        cause = *reply->problem;
    mirror_problem_set(why, cause.code, "the ACLs cannot be read: %s", cause.detail);
    return true;
}
