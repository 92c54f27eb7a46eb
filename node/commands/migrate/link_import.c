/* writ link import: the ACLs and schemas of a link's source. */
#include "commands/backup/backup.h"

#include "base/map.h"
#include "cli/link_rules.h"

static int get(struct cli *c, const char *suffix, struct answer *a)
{
    struct bytes path = {0};
    kind_path(&path, "links", c->argument[0]);
    bytes_add_str(&path, suffix);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, a);
    bytes_free(&path);
    return rc;
}

static int print_findings(const cJSON *findings)
{
    const cJSON *f;
    int rc = 0;
    cJSON_ArrayForEach(f, findings)
    {
        if (strcmp(answer_text(f, "severity"), "error") == 0)
            rc = cli_fail(CLI_REFUSED, "%s (%s)", answer_text(f, "detail"), answer_text(f, "code"));
        else
            (void)fprintf(stderr, "warning: %s\n", answer_text(f, "detail"));
    }
    return rc;
}

/* The name of such a Grant is a hash, so the plan shows the ACL beside it. */
static void describe_changes(const cJSON *plan, const cJSON *grants)
{
    struct map by_name = {0};
    struct bytes text = {0};
    cJSON *grant, *change;
    cJSON_ArrayForEach(grant, grants)
    {
        map_put(&by_name, slice_str(answer_text(output_member(grant, "document"), "name")), grant);
    }
    cJSON_ArrayForEach(change, output_member(plan, "changes"))
    {
        const char *name = answer_text(change, "name");
        if ((grant = map_get(&by_name, slice_str(name))) == NULL)
            continue;
        bytes_clear(&text);
        bytes_printf(&text, "%s for %s", name, answer_text(grant, "acl"));
        cJSON_ReplaceItemInObjectCaseSensitive(change, "name",
                                               cJSON_CreateString(bytes_cstr(&text)));
    }
    bytes_free(&text);
    map_free(&by_name);
}

/* In one change, so that no allow is in force without the denies. */
static int apply_grants(struct cli *c, const cJSON *acls)
{
    const cJSON *grants = output_member(acls, "grants");
    if (cJSON_GetArraySize(grants) == 0) {
        (void)printf("There are no ACLs to import.\n");
        return 0;
    }
    bool applies = !cli_flag(c, "dry-run");
    struct bytes body = {0};
    struct answer a = {0};
    const cJSON *grant;
    bytes_add_u8(&body, '{');
    if (*answer_text(acls, "imported_for")) /* earlier releases have no such member */
        bytes_printf(&body, "\"imported_for\":\"%s\",", answer_text(acls, "imported_for"));
    bytes_add_str(&body, "\"documents\":[");
    cJSON_ArrayForEach(grant, grants)
    {
        char *document = cJSON_PrintUnformatted(output_member(grant, "document"));
        bytes_printf(&body, "%s%s", document ? document : "null", grant->next ? "," : "]}");
        cJSON_free(document);
    }
    int rc = answer_any(c, "POST", applies ? "/v1/apply" : "/v1/plan", &body, &a);
    if (rc == 0) {
        describe_changes(a.json, grants);
        rc = cli_tell_change(c, &a, applies);
    }
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

static void print_users(const cJSON *users)
{
    const cJSON *user;
    if (cJSON_GetArraySize(users) > 0)
        (void)printf("Passwords cannot be copied. Create these users with writ user add, unless "
                     "they log in with a certificate or a token:\n");
    cJSON_ArrayForEach(user, users)
    {
        (void)printf("  %s\n", cJSON_GetStringValue(user));
    }
}

/* A failure of one part does not keep the other from being imported. */
static int import(struct cli *c, const cJSON *link)
{
    const char *registry = answer_text(link, "registry");
    bool follows_acls = cli_link_follows(link, "acls");
    bool follows_schemas = cli_link_follows(link, "schemas");
    struct answer acls = {0};
    int rc = get(c, "/acls", &acls);
    if (rc == 0) {
        rc = print_findings(output_member(acls.json, "findings"));
        if (follows_acls)
            (void)printf("The link follows ACLs, so they need no import.\n");
        rc = rc || follows_acls ? rc : apply_grants(c, acls.json);
        int schemas = *registry && !follows_schemas ? link_import_schemas(c, registry) : 0;
        if (follows_schemas)
            (void)printf("The link follows schemas, so they need no import.\n");
        if (!*registry)
            (void)printf("The Link names no registry, so no schemas are imported.\n");
        print_users(output_member(acls.json, "users"));
        rc = rc ? rc : schemas;
    }
    answer_free(&acls);
    return rc;
}

int link_import_run(struct cli *c)
{
    struct answer link = {0};
    int rc = get(c, "", &link);
    if (rc == 0)
        rc = import(c, output_member(link.json, "document"));
    answer_free(&link);
    return rc;
}
