/* writ whoami. */
#include "cli/context.h"
#include "cli/contexts/context_commands.h"

static void add_text(cJSON *object, const char *name, const char *text)
{
    cJSON_AddItemToObject(object, name,
                          text[0] != '\0' ? cJSON_CreateString(text) : cJSON_CreateNull());
}

static void add_settings(cJSON *report, const struct client_target *t,
                         const struct context_sources *from)
{
    struct bytes url = {0};
    bool bracket = strchr(t->host, ':') != NULL;
    bytes_printf(&url, "%s://%s%s%s:%s", t->tls ? "https" : "http", bracket ? "[" : "", t->host,
                 bracket ? "]" : "", t->port);
    add_text(report, "server", bytes_cstr(&url));
    add_text(report, "credential",
             t->token[0] == '\0'             ? ""
             : strchr(t->token, ':') != NULL ? "password"
                                             : "token");
    add_text(report, "authority", t->authorities);
    add_text(report, "client_certificate", t->certificate);
    add_text(report, "context", from->context);
    cJSON *sources = cJSON_AddObjectToObject(report, "sources");
    add_text(sources, "server", from->server);
    add_text(sources, "credential", from->token);
    add_text(sources, "authority", from->authority);
    add_text(sources, "client_certificate", from->certificate);
    bytes_free(&url);
}

static void add_session(cJSON *report, const cJSON *session)
{
    static const char *const members[] = {"signed_in", "principal",     "via",
                                          "role",      "administrator", "expires_at",
                                          "access",    "cluster_id",    "cluster_name"};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const cJSON *value = output_member(session, members[i]);
        cJSON_AddItemToObject(report, members[i],
                              value != NULL ? cJSON_Duplicate(value, true) : cJSON_CreateNull());
    }
}

static void print_fact(const char *label, const char *value, const char *remark)
{
    if (value[0] != '\0')
        (void)printf("%-16s%s%s%s%s\n", label, value, remark[0] != '\0' ? " (" : "", remark,
                     remark[0] != '\0' ? ")" : "");
}

static void print_setting(const cJSON *report, const char *label, const char *member)
{
    const char *source = answer_text(output_member(report, "sources"), member);
    struct bytes remark = {0};
    bytes_printf(&remark, "%s%s", strcmp(source, "default") != 0 ? "from " : "", source);
    print_fact(label, answer_text(report, member), bytes_cstr(&remark));
    bytes_free(&remark);
}

static void print_identity(const cJSON *report, bool has_credential)
{
    const char *name = answer_text(report, "cluster_name"), *id = answer_text(report, "cluster_id");
    const cJSON *signed_in = output_member(report, "signed_in");
    const cJSON *access = output_member(report, "access");
    if (cJSON_IsTrue(signed_in))
        print_fact("Principal:", answer_text(report, "principal"),
                   cJSON_IsTrue(output_member(report, "administrator")) ? "administrator" : "");
    else if (cJSON_IsFalse(signed_in) && !has_credential)
        print_fact("Principal:", "anonymous", "no credential was sent");
    else
        print_fact("Principal:", "unknown", "");
    print_fact("Role:", answer_text(report, "role"), "");
    print_fact("Expires:", answer_text(report, "expires_at"), "");
    print_fact("Cluster:", name[0] != '\0' ? name : id, name[0] != '\0' ? id : "");
    if (cJSON_IsBool(access))
        print_fact("Access control:", cJSON_IsTrue(access) ? "on" : "off", "");
    print_setting(report, "Server:", "server");
    print_setting(report, "Credential:", "credential");
    print_setting(report, "Authority:", "authority");
    print_setting(report, "Certificate:", "client_certificate");
}

/* The settings are printed even if the node does not respond, since they often explain why. */
int cli_whoami(struct cli *c)
{
    struct context_sources from;
    struct answer a;
    int rc = context_find(c, c->target, &from);
    if (rc != 0)
        return rc;
    bool has_credential = c->target->token[0] != '\0';
    rc = answer_get(c, "GET", "/v1/session", NULL, &a);
    if (rc == 0 && has_credential && !cJSON_IsTrue(output_member(a.json, "signed_in")))
        rc = cli_fail(CLI_REFUSED, "the node does not accept the credential from %s", from.token);
    cJSON *report = cJSON_CreateObject();
    add_session(report, a.status == 200 ? a.json : NULL);
    add_settings(report, c->target, &from);
    if (c->format == CLI_TABLE) {
        print_identity(report, has_credential);
    } else {
        char *text = cJSON_PrintUnformatted(report);
        int printed = output_value(c, slice_str(text));
        rc = rc != 0 ? rc : printed;
        cJSON_free(text);
    }
    cJSON_Delete(report);
    answer_free(&a);
    return rc;
}
