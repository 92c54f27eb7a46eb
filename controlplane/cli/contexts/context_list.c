/* writ context, and its subcommands list, use, unset and remove. */
#include "cli/context.h"
#include "cli/contexts/context_commands.h"

#include <unistd.h>

/* Adds an object to `list` for each option or variable that takes precedence over the context. */
static void add_override(cJSON *list, struct context_setting given, const char *setting,
                         const char *effect, const char *name)
{
    struct bytes text = {0};
    if (given.value == NULL)
        return;
    cJSON *item = cJSON_CreateObject();
    bytes_printf(&text, "%s takes precedence over the context %s: %s.", given.source, name, effect);
    cJSON_AddStringToObject(item, "source", given.source);
    cJSON_AddStringToObject(item, "setting", setting);
    cJSON_AddStringToObject(item, "detail", bytes_cstr(&text));
    cJSON_AddItemToArray(list, item);
    bytes_free(&text);
}

static void add_overrides(cJSON *list, const struct context_given *g, const struct context *x)
{
    struct bytes effect = {0};
    if (g->data.value != NULL) {
        add_override(list, g->data, "server", "commands go to the local node", x->name);
        return;
    }
    if (g->server.value != NULL) {
        bytes_printf(&effect, "commands go to %s, %s", g->server.value,
                     context_covers(x->server, g->server.value)
                         ? "which belongs to the context"
                         : "without the context's credential");
        add_override(list, g->server, "server", bytes_cstr(&effect), x->name);
    }
    add_override(list, g->token_file.value != NULL ? g->token_file : g->token, "credential",
                 "commands send that credential", x->name);
    add_override(list, g->authority, "authority", "commands trust that authority", x->name);
    add_override(list, g->certificate, "client_certificate", "commands present that certificate",
                 x->name);
    add_override(list, g->key_password, "client_key_password", "commands use that password",
                 x->name);
    bytes_free(&effect);
}

static void print_overrides(const cJSON *list, FILE *out)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list)(void) fprintf(out, "%s\n", answer_text(item, "detail"));
}

/* Says where commands go while no context is chosen. */
static void print_fallback(const struct cli *c)
{
    const struct context_given g = context_given(c);
    struct bytes path = {0};
    bool has_file = access(context_store_path(&path, "context.json"), F_OK) == 0;
    struct context_setting server = g.data.value != NULL ? g.data : g.server;
    struct context_setting token = g.token_file.value != NULL ? g.token_file : g.token;
    (void)printf("No context is chosen.\n");
    if (has_file)
        (void)printf("%s applies until one is.\n", bytes_cstr(&path));
    if (server.value != NULL)
        (void)printf("%s takes precedence: commands go to %s.\n", server.source, server.value);
    else if (!has_file)
        (void)printf("Commands go to http://127.0.0.1:9192.\n");
    if (token.value != NULL && g.data.value == NULL)
        (void)printf("%s takes precedence: commands send that credential.\n", token.source);
    bytes_free(&path);
}

int context_choose(const struct cli *c, const char *name)
{
    const struct context_given g = context_given(c);
    struct context x;
    struct err err;
    if (context_store_read(name, &x, &err) != 0 || context_store_choose(name, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    cJSON *overrides = cJSON_CreateArray();
    add_overrides(overrides, &g, &x);
    if (c->format == CLI_TABLE)
        (void)printf("Switched to the context %s (%s).\n", name,
                     x.data[0] != '\0' ? x.data : x.server);
    (void)fflush(stdout);
    print_overrides(overrides, stderr);
    cJSON_Delete(overrides);
    return 0;
}

struct context_listing {
    const char *current;
    cJSON *items;
};

static void list_context(void *arg, const char *name)
{
    const struct context_listing *l = arg;
    bool current = strcmp(name, l->current) == 0;
    struct context x;
    struct err err;
    cJSON *item = cJSON_CreateObject();
    cJSON_AddItemToArray(l->items, item);
    cJSON_AddStringToObject(item, "name", name);
    cJSON_AddBoolToObject(item, "current", current);
    if (context_store_read(name, &x, &err) != 0) {
        cJSON_AddStringToObject(item, "error", err.msg);
        (void)fprintf(stderr, "writ: %s\n", err.msg);
        return;
    }
    bool local = x.data[0] != '\0';
    cJSON_AddStringToObject(item, "server", local ? x.data : x.server);
    cJSON_AddStringToObject(item, "credential",
                            local                                    ? "data directory"
                            : x.file[CONTEXT_TOKEN][0] != '\0'       ? "token or password"
                            : x.file[CONTEXT_CERTIFICATE][0] != '\0' ? "certificate"
                                                                     : "none");
    if (x.file[CONTEXT_AUTHORITY][0] != '\0')
        cJSON_AddStringToObject(item, "authority", x.file[CONTEXT_AUTHORITY]);
}

static void print_contexts(const struct cli *c, const struct context_listing *l,
                           const cJSON *overrides)
{
    static const struct column columns[] = {
        {"NAME", "name"}, {"CURRENT", "current"}, {"SERVER", "server"}, {"LOGIN", "credential"}};
    if (cJSON_GetArraySize(l->items) > 0)
        output_table(l->items, columns, sizeof columns / sizeof *columns);
    else
        (void)printf("There are no contexts. Create one with writ context add.\n");
    if (l->current[0] == '\0')
        print_fallback(c);
    print_overrides(overrides, stdout);
}

static int list_contexts(const struct cli *c)
{
    const struct context_given g = context_given(c);
    const char *named = cli_value(c, "context");
    char chosen[CONTEXT_NAME_BYTES];
    struct context x;
    struct err err;
    if (context_store_current(chosen, &err) != 0)
        return cli_fail(CLI_USAGE, "%s; run writ context use or writ context unset", err.msg);
    cJSON *all = cJSON_CreateObject();
    struct context_listing l = {.current = named != NULL ? named : chosen};
    bool has_current = l.current[0] != '\0';
    cJSON_AddItemToObject(all, "current",
                          has_current ? cJSON_CreateString(l.current) : cJSON_CreateNull());
    l.items = cJSON_AddArrayToObject(all, "contexts");
    cJSON *overrides = cJSON_AddArrayToObject(all, "overrides");
    int rc = context_store_list(list_context, &l, &err) ? cli_fail(CLI_USAGE, "%s", err.msg) : 0;
    if (has_current && context_store_read(l.current, &x, &err) == 0)
        add_overrides(overrides, &g, &x);
    else if (has_current && !context_store_has(l.current))
        (void)fprintf(stderr, "writ: the chosen context %s does not exist\n", l.current);
    if (rc == 0 && c->format == CLI_TABLE) {
        print_contexts(c, &l, overrides);
    } else if (rc == 0) {
        char *text = cJSON_PrintUnformatted(all);
        rc = output_value(c, slice_str(text));
        cJSON_free(text);
    }
    cJSON_Delete(all);
    return rc;
}

int cli_context(struct cli *c)
{
    int rc = c->arguments_n > 0 ? context_choose(c, c->argument[0]) : 0;
    return rc == 0 && (c->arguments_n == 0 || c->format != CLI_TABLE) ? list_contexts(c) : rc;
}

int cli_context_use(struct cli *c)
{
    return context_choose(c, c->argument[0]);
}

int cli_context_unset(struct cli *c)
{
    struct err err;
    if (context_store_choose(NULL, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    print_fallback(c);
    return 0;
}

int cli_context_remove(struct cli *c)
{
    const char *name = c->argument[0];
    char chosen[CONTEXT_NAME_BYTES];
    struct err err;
    if (context_store_remove(name, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    (void)printf("Removed the context %s.\n", name);
    bool was_chosen = context_store_current(chosen, &err) == 0 && strcmp(chosen, name) == 0;
    return was_chosen ? cli_context_unset(c) : 0;
}
