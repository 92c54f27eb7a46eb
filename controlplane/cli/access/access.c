/* Access control commands: switching it on and off, the dry run, and explaining a decision. */
#include "cli/internal.h"
#include "cli/terminal.h"

#include <unistd.h>

/* Lists the changes that unauthorized clients may have made. Returns false if there are none. */
static bool tell_unchecked(const cJSON *access)
{
    static const struct column columns[] = {
        {"KIND", "kind"}, {"NAME", "name"}, {"CHANGED BY", "by"}, {"AT", "updated_at"}};
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(access, "unchecked");
    if (cJSON_GetArraySize(items) == 0)
        return false;
    (void)printf("\n"
                 "These grants and passwords were changed through the Kafka protocol while access "
                 "control was off:\n");
    output_table(items, columns, sizeof columns / sizeof columns[0]);
    return true;
}

static void tell_administrators(const cJSON *access)
{
    const cJSON *who;
    const char *before = "Administrators: ";
    cJSON_ArrayForEach(who, cJSON_GetObjectItemCaseSensitive(access, "administrators"))
    {
        (void)printf("%s%s", before, cJSON_GetStringValue(who));
        before = ", ";
    }
    (void)printf(*before == ',' ? ".\n" : "There is no administrator.\n");
}

static int tell(struct cli *c, struct answer *a)
{
    if (c->format != CLI_TABLE)
        return output_value(c, bytes_slice(&a->body));
    const cJSON *grants = cJSON_GetObjectItemCaseSensitive(a->json, "grants");
    bool on = strcmp(answer_text(a->json, "access"), "on") == 0;
    int n = cJSON_IsNumber(grants) ? grants->valueint : 0;
    (void)printf("Access is %s: %s.\n%d grant%s. ", on ? "on" : "off",
                 on ? "requests without permission are denied"
                    : "every operation that needs no token is allowed",
                 n, n == 1 ? "" : "s");
    tell_administrators(a->json);
    (void)tell_unchecked(a->json);
    return CLI_DONE;
}

/* Shows the unchecked changes and, on a terminal, asks whether to keep them. */
static int ask(struct cli *c, bool *accepts)
{
    struct answer a;
    char said[8] = "";
    for (size_t i = 0; cli_value_at(c, "accept", i) != NULL; i++)
        *accepts |= strcmp(cli_value_at(c, "accept", i), "unchecked-changes") == 0;
    if (*accepts || c->format != CLI_TABLE)
        return 0;
    int rc = answer_any(c, "GET", "/v1/access", NULL, &a); /* the change reports a problem */
    bool has_unchecked = rc == 0 && tell_unchecked(a.json);
    if (has_unchecked)
        tell_administrators(a.json);
    if (has_unchecked && terminal_can_prompt()) {
        (void)printf("Keep these changes? [y/N] ");
        (void)fflush(stdout);
        *accepts = fgets(said, sizeof said, stdin) != NULL && (said[0] == 'y' || said[0] == 'Y');
        rc = *accepts ? 0 : cli_fail(CLI_REFUSED, "access control remains off");
    }
    (void)fflush(stdout);
    answer_free(&a);
    return rc;
}

static int put(struct cli *c, const char *wanted, bool accepts)
{
    struct bytes body = {0};
    struct answer a;
    bytes_printf(&body, "{\"access\":\"%s\",\"accept\":[%s", wanted,
                 accepts ? "\"unchecked-changes\"" : "");
    for (size_t i = 0; cli_value_at(c, "accept", i) != NULL; i++) {
        struct json_writer w;
        if (accepts || i > 0)
            bytes_add_u8(&body, ',');
        json_writer_init(&w, &body);
        json_put_cstr(&w, cli_value_at(c, "accept", i));
    }
    bytes_add_str(&body, "]}");
    int rc = answer_get(c, "PUT", "/v1/access", &body, &a);
    if (rc == 0)
        rc = tell(c, &a);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int cli_access_on(struct cli *c)
{
    bool accepts = false;
    int rc = ask(c, &accepts);
    return rc != 0 ? rc : put(c, "on", accepts);
}

int cli_access_off(struct cli *c)
{
    return put(c, "off", false);
}

int cli_access_status(struct cli *c)
{
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/access", NULL, &a);
    if (rc == 0)
        rc = tell(c, &a);
    answer_free(&a);
    return rc;
}

static void tell_blocked_webhooks(const cJSON *preview)
{
    const cJSON *webhook;
    cJSON_ArrayForEach(webhook, cJSON_GetObjectItemCaseSensitive(preview, "webhooks"))
    {
        (void)printf("The webhook %s would be blocked, because team:%s may not read %s.\n",
                     answer_text(webhook, "name"), answer_text(webhook, "team"),
                     answer_text(webhook, "topic"));
    }
}

static void print_remedies(const cJSON *items)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, items)
    {
        const char *remedy = answer_text(item, "remedy");
        if (*remedy == '\0')
            continue;
        (void)printf("\n%s, %s on %s ", answer_text(item, "principal"),
                     answer_text(item, "operation"), answer_text(item, "resource"));
        for (const char *p = answer_text(item, "name"); *p != '\0'; p++) /* a client chose it */
            (void)putchar((unsigned char)*p < ' ' ? '?' : *p);
        (void)printf(":\n  %s\n", remedy);
    }
}

int cli_access_preview(struct cli *c)
{
    static const struct column columns[] = {{"PRINCIPAL", "principal"},
                                            {"OPERATION", "operation"},
                                            {"RESOURCE", "resource"},
                                            {"NAME", "name"},
                                            {"TIMES", "times"},
                                            {"LAST", "last"},
                                            {"WHY", "why"}};
    struct answer a;
    int rc = answer_get(c, "GET", "/v1/access/preview", NULL, &a);
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(a.json, "items"), *node;
    const cJSON *seen = cJSON_GetObjectItemCaseSensitive(a.json, "seen");
    const cJSON *refused = cJSON_GetObjectItemCaseSensitive(a.json, "refused");
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0) {
        bool has_items = cJSON_GetArraySize(items) > 0;
        if (has_items)
            output_table(items, columns, sizeof columns / sizeof columns[0]);
        terminal_begin_further_facts();
        print_remedies(items);
        terminal_end_further_facts();
        (void)printf("%s%d of %d client operations in the last 24 hours would be denied.\n",
                     has_items ? "\n" : "", cJSON_IsNumber(refused) ? refused->valueint : 0,
                     cJSON_IsNumber(seen) ? seen->valueint : 0);
        const char *last = answer_text(a.json, "anonymous_last");
        (void)printf(*last != '\0' ? "A client without a login (anonymous) was last active at %s.\n"
                                   : "No client without a login (anonymous) was active.%s\n",
                     last);
        tell_blocked_webhooks(a.json);
        cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(a.json, "missing"))(void) fprintf(
            stderr, "writ: node %d did not respond, so the operations of its clients are missing\n",
            node->valueint);
    }
    answer_free(&a);
    return rc;
}

/* Parses a resource such as "shop.orders", "group/billing" or "cluster". */
static int add_resource(const struct cli *c, struct bytes *path, const char *text)
{
    static const char *const kinds[] = {
        "topic", "group", "cluster", "transactional_id", "team",   "producer", "policy", "subject",
        "grant", "quota", "audit",   "secret",           "webhook"};
    size_t n = strcspn(text, "/");
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strlen(kinds[i]) == n && strncmp(text, kinds[i], n) == 0 &&
            (text[n] == '/' || strcmp(text, "cluster") == 0 || i > 3)) {
            query_add(path, "resource", kinds[i]);
            query_add(path, "name", text[n] == '/' ? text + n + 1 : NULL);
            return 0;
        }
    if (text[n] == '/')
        return cli_known(c, "kind", slice_of(text, n), kinds, sizeof kinds / sizeof kinds[0]);
    query_add(path, "resource", "topic");
    query_add(path, "name", text);
    return 0;
}

int cli_can(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/access/can");
    query_add(&path, "principal", c->argument[0]);
    query_add(&path, "operation", c->argument[1]);
    int rc = add_resource(c, &path, c->argument[2]);
    query_add(&path, "host", cli_value(c, "host"));
    struct bytes groups = {0};
    const char *group;
    for (size_t i = 0; (group = cli_value_at(c, "issuer-group", i)); i++)
        bytes_printf(&groups, "%s\n", group);
    query_add(&path, "issuer_groups", groups.n ? bytes_cstr(&groups) : NULL);
    bytes_free(&groups);
    if (rc != 0) {
        bytes_free(&path);
        return rc;
    }
    rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)printf("%s: %s.\n",
                     cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "allowed")) ? "yes"
                                                                                       : "no",
                     answer_text(a.json, "why"));
    if (rc == 0 && !cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "allowed")))
        rc = CLI_REFUSED;
    answer_free(&a);
    bytes_free(&path);
    return rc;
}
