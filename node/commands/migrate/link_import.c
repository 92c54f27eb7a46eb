/* writ link import: the ACLs and schemas of a link's source. */
#include "commands/backup/backup.h"

#include "base/map.h"
#include "cli/links/link_rules.h"

static int print_findings(const struct body_link_acls *acls)
{
    int rc = 0;
    BODY_EACH (f, acls->findings) {
        if (strcmp(f->severity, "error") == 0)
            rc = cli_fail(CLI_REFUSED, "%s (%s)", f->detail, f->code);
        else
            (void)fprintf(stderr, "warning: %s\n", f->detail);
    }
    return rc;
}

/* The name of such a Grant is a hash, so the plan shows the ACL beside it. */
static void describe_changes(struct answer *plan, const struct body_link_acls *acls)
{
    struct map by_name = {0};
    BODY_EACH (grant, acls->grants) {
        const char *name = BODY_READ(grant_document, grant->document, &plan->arena)->name;
        map_put(&by_name, slice_str(name),
                arena_printf(&plan->arena, "%s for %s", name, grant->acl));
    }
    cli_label_changes(plan, &by_name);
    map_free(&by_name);
}

/* In one change, so that no allow is in force without the denies. */
static int apply_grants(struct cli *c, const struct body_link_acls *acls)
{
    if (acls->grants.n == 0) {
        (void)printf("There are no ACLs to import.\n");
        return 0;
    }
    bool applies = !cli_flag(c, "dry-run");
    struct body_grant_import body = {.imported_for = slice_str(acls->imported_for)};
    struct arena arena = {0};
    struct answer a = {0};
    BODY_EACH (grant, acls->grants)
        *BODY_ADD(&body.documents, &arena) = grant->document;
    int rc = answer_send_any(c, "POST", applies ? "/v1/apply" : "/v1/plan",
                             BODY_VALUE(grant_import, &body), &a);
    if (rc == 0) {
        describe_changes(&a, acls);
        rc = cli_tell_change(c, &a, applies);
    }
    answer_free(&a);
    arena_free(&arena);
    return rc;
}

static void print_users(struct body_text_array users)
{
    if (users.n > 0)
        (void)printf("Passwords cannot be copied. Create these users with writ user add, unless "
                     "they log in with a certificate or a token:\n");
    BODY_EACH (user, users) {
        (void)printf("  %s\n", *user);
    }
}

/* A failure of one part does not keep the other from being imported. */
static int import(struct cli *c, const struct body_link_document *link)
{
    const char *registry = link->registry;
    bool follows_acls = cli_link_follows(link, "acls");
    bool follows_schemas = cli_link_follows(link, "schemas");
    struct answer acls = {0};
    int rc = cli_link_get(c, c->argument[0], "/acls", &acls);
    if (rc == 0) {
        const struct body_link_acls *body = ANSWER_READ(&acls, link_acls);
        rc = print_findings(body);
        if (follows_acls)
            (void)printf("The link follows ACLs, so they need no import.\n");
        rc = rc || follows_acls ? rc : apply_grants(c, body);
        int schemas = *registry && !follows_schemas ? link_import_schemas(c, registry) : 0;
        if (follows_schemas)
            (void)printf("The link follows schemas, so they need no import.\n");
        if (!*registry)
            (void)printf("The Link names no registry, so no schemas are imported.\n");
        print_users(body->users);
        rc = rc ? rc : schemas;
    }
    answer_free(&acls);
    return rc;
}

int link_import_run(struct cli *c)
{
    struct answer link = {0};
    int rc = cli_link_get(c, c->argument[0], "", &link);
    if (rc == 0)
        rc = import(c, &ANSWER_READ(&link, stored_link)->document);
    answer_free(&link);
    return rc;
}
