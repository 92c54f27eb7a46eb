#include "cli/link_check.h"

#include "documents/text.h"
#include "policy/plan_code.h"

struct checking {
    struct cli *c;
    const cJSON *plan;
    struct bytes *impact;
    bool secret_is_used[CLI_OPTIONS_MAX];
    bool fails;
};

static int add_secret(struct checking *k, const char *name, cJSON *body)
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
    if (text_read_secret(file, CLI_KEY_FILE_MAX_BYTES, &secret, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else if (secret.n == 0 || slice_find(bytes_slice(&secret), 0))
        rc = cli_fail(CLI_USAGE, "the secret of Link %s is empty, or is not text", name);
    cJSON_AddStringToObject(body, "secret", bytes_cstr(&secret));
    bytes_free(&secret);
    return rc;
}

static void add_finding(struct checking *k, const char *name, const char *severity,
                        const char *code, const char *detail)
{
    struct json_writer w;
    if (k->impact->n > 0)
        bytes_add_u8(k->impact, ',');
    json_writer_init(&w, k->impact);
    json_begin_object(&w);
    json_member_cstr(&w, "code", code);
    json_member_cstr(&w, "kind", "Link");
    json_member_cstr(&w, "name", name);
    json_member_cstr(&w, "detail", detail);
    json_member_cstr(&w, "severity", severity);
    json_end_object(&w);
}

static bool is_changed(const cJSON *plan, const char *name)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, output_member(plan, "changes"))
    {
        if (strcmp(answer_text(change, "kind"), "Link") == 0 &&
            strcmp(answer_text(change, "name"), name) == 0)
            return strcmp(answer_text(change, "action"), "unchanged") != 0;
    }
    return false;
}

/* The plan has already said why this Link is not applied. */
static bool is_skipped(const cJSON *plan, const char *name)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, output_member(plan, "impact"))
    {
        if (plan_code_is(answer_text(impact, "code"), IMPACT_LINK_OWN_SITE) &&
            strcmp(answer_text(impact, "name"), name) == 0)
            return true;
    }
    return false;
}

static void add_findings(struct checking *k, const char *name, const cJSON *check, bool must_work)
{
    const cJSON *topics = output_member(check, "topics"), *finding;
    if (cJSON_IsNumber(topics)) {
        struct bytes text = {0};
        bytes_printf(&text, "connected to the source; %d %s selected", topics->valueint,
                     topics->valueint == 1 ? "topic is" : "topics are");
        add_finding(k, name, "note", "link.connected", bytes_cstr(&text));
        bytes_free(&text);
    }
    cJSON_ArrayForEach(finding, output_member(check, "findings"))
    {
        const char *severity = answer_text(finding, "severity");
        add_finding(k, name, severity, answer_text(finding, "code"),
                    answer_text(finding, "detail"));
        k->fails |= must_work && strcmp(severity, "error") == 0;
    }
    cli_tell_notices(check);
}

static int check_link(struct checking *k, struct slice json)
{
    cJSON *body = cJSON_CreateObject(),
          *document = cJSON_ParseWithLength((const char *)json.p, json.n);
    const char *name = answer_text(document, "name");
    struct bytes path = {0}, text = {0};
    struct answer a = {0};
    cJSON_AddItemToObject(body, "document", document);
    int rc = add_secret(k, name, body);
    char *printed = cJSON_PrintUnformatted(body);
    bytes_add_str(&text, printed);
    kind_path(&path, "links", name);
    bytes_add_str(&path, "/check");
    if (rc == 0 && !cJSON_HasObjectItem(body, "secret") && is_skipped(k->plan, name))
        goto out;
    if (rc == 0)
        rc = answer_any(k->c, "POST", bytes_cstr(&path), &text, &a);
    if (rc == 0 && a.status == 200)
        add_findings(k, name, a.json,
                     is_changed(k->plan, name) || cJSON_HasObjectItem(body, "secret"));
    else if (rc == 0 && a.status == 403)
        add_finding(k, name, "warning", "link.unchecked",
                    "the source was not checked, because only administrators may connect to it");
    else if (rc == 0 && cJSON_GetArraySize(output_member(k->plan, "violations")) == 0)
        rc = answer_tell(&a);
out:
    answer_free(&a);
    bytes_free(&path);
    bytes_free(&text);
    cJSON_free(printed);
    cJSON_Delete(body);
    return rc;
}

int cli_check_links(struct cli *c, const struct json_doc *request, const cJSON *plan,
                    struct bytes *impact, bool *fails)
{
    struct checking k = {.c = c, .plan = plan, .impact = impact};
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
