#include "cli/links/link_check.h"

#include "cli/bodies.h"
#include "os/files.h"
#include "policy/plan_code.h"

struct checking {
    struct cli *c;
    const struct body_plan *plan;
    struct arena *arena;
    struct bytes *impact;
    bool secret_is_used[CLI_OPTIONS_MAX];
    bool fails;
};

static int add_secret(struct checking *k, const char *name, struct body_link_check_request *body)
{
    const char *option, *file = NULL;
    size_t n = strlen(name);
    for (size_t i = 0; (option = cli_value_at(k->c, "link-secret", i)) != NULL; i++)
        if (strncmp(option, name, n) == 0 && option[n] == '=') {
            k->secret_is_used[i] = true;
            file = option + n + 1;
        }
    if (!file)
        return 0;
    struct bytes secret = {0};
    struct err err;
    int rc = 0;
    if (file_read_text(file, CLI_KEY_FILE_MAX_BYTES, &secret, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else if (secret.n == 0 || slice_find(bytes_slice(&secret), 0))
        rc = cli_fail(CLI_USAGE, "the secret of Link %s is empty, or is not text", name);
    body->secret = arena_copy(k->arena, bytes_slice(&secret));
    bytes_free(&secret);
    return rc;
}

static void add_finding(struct checking *k, const char *name, const char *severity,
                        const char *code, const char *detail)
{
    struct body_plan_item item = {
        .code = code, .kind = "Link", .name = name, .detail = detail, .severity = severity};
    if (k->impact->n > 0)
        bytes_add_u8(k->impact, ',');
    body_append(k->impact, BODY_VALUE(plan_item, &item));
}

static bool is_changed(const struct body_plan *plan, const char *name)
{
    BODY_EACH (change, plan->changes) {
        if (strcmp(change->kind, "Link") == 0 && strcmp(change->name, name) == 0)
            return strcmp(change->action, "unchanged") != 0;
    }
    return false;
}

/* The plan has already said why this Link is not applied. */
static bool is_skipped(const struct body_plan *plan, const char *name)
{
    BODY_EACH (impact, plan->impact) {
        if (plan_code_is(impact->code, IMPACT_LINK_OWN_SITE) && strcmp(impact->name, name) == 0)
            return true;
    }
    return false;
}

static void add_findings(struct checking *k, const char *name, struct answer *a, bool must_work)
{
    const struct body_link_check *check = ANSWER_READ(a, link_check);
    if (check->topics >= 0)
        add_finding(k, name, "note", "link.connected",
                    arena_printf(k->arena, "connected to the source; %lld %s selected",
                                 (long long)check->topics,
                                 check->topics == 1 ? "topic is" : "topics are"));
    BODY_EACH (finding, check->findings) {
        const char *severity = finding->severity;
        add_finding(k, name, severity, finding->code, finding->detail);
        k->fails |= must_work && strcmp(severity, "error") == 0;
    }
    cli_tell_notices(a->json);
}

static int check_link(struct checking *k, struct slice json)
{
    struct body_link_check_request body = {.document = *BODY_READ(checked_link, json, k->arena)};
    const char *name = body.document.name;
    struct bytes path = {0};
    struct answer a = {0};
    int rc = add_secret(k, name, &body);
    kind_path(&path, "links", name);
    bytes_add_str(&path, "/check");
    if (rc == 0 && body.secret.n == 0 && is_skipped(k->plan, name))
        goto out;
    if (rc == 0)
        rc = answer_send_any(k->c, "POST", bytes_cstr(&path), BODY_VALUE(link_check_request, &body),
                             &a);
    if (rc == 0 && a.status == 200)
        add_findings(k, name, &a, is_changed(k->plan, name) || body.secret.n > 0);
    else if (rc == 0 && a.status == 403)
        add_finding(k, name, "warning", "link.unchecked",
                    "the source was not checked, because only administrators may connect to it");
    else if (rc == 0 && k->plan->violations.n == 0)
        rc = answer_tell(&a);
out:
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_check_links(struct cli *c, const struct json_doc *request, struct answer *plan,
                    struct bytes *impact, bool *fails)
{
    struct checking k = {
        .c = c, .plan = ANSWER_READ(plan, plan), .arena = &plan->arena, .impact = impact};
    uint32_t list = json_get(request, 0, "documents");
    int rc = 0;
    for (uint32_t i = json_first(request, list); i != JSON_NONE && rc == 0;
         i = json_sibling(request, list, i)) {
        uint32_t kind =
            json_type(request, i) == JSON_OBJECT ? json_get(request, i, "kind") : JSON_NONE;
        if (json_type(request, kind) == JSON_STRING &&
            json_string_is(request, kind, SLICE_LIT("Link")))
            rc = check_link(&k, json_raw(request, i));
    }
    for (size_t i = 0; rc == 0 && cli_value_at(c, "link-secret", i); i++)
        if (!k.secret_is_used[i])
            rc = cli_usage(c, "--link-secret must be NAME=FILE, for a Link in the input");
    *fails = k.fails;
    return rc;
}
