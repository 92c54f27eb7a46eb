/* writ context add. */
#include "cli/context.h"
#include "cli/contexts/context_commands.h"
#include "os/files.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum { CONTEXT_FILE_MAX_BYTES = 4 * 1024 * 1024 }; /* a bundle of authorities can be large */

struct new_context {
    struct context context;
    struct bytes content[CONTEXT_FILES_N];
    bool copies;
};

/* Variables belong to the server in WRIT_SERVER, so they are not stored for another one. */
static void drop_variables(struct context_given *g)
{
    struct context_setting *all[] = {&g->token, &g->authority, &g->certificate, &g->key_password};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (all[i]->value == NULL || all[i]->source[0] == '-')
            continue;
        (void)fprintf(stderr, "writ: %s is not stored, because it may belong to another cluster\n",
                      all[i]->source);
        *all[i] = (struct context_setting){0};
    }
}

static int take_absolute(char out[CONTEXT_PATH_BYTES], const char *path)
{
    /* Links are not resolved, because programs that renew a file often replace its link. */
    char directory[CONTEXT_PATH_BYTES] = "";
    if (access(path, R_OK) != 0 || (path[0] != '/' && getcwd(directory, sizeof directory) == NULL))
        return cli_fail(CLI_USAGE, "%s: %s", path, strerror(errno));
    int n = snprintf(out, CONTEXT_PATH_BYTES, "%s%s%s", directory, path[0] != '/' ? "/" : "", path);
    return n < CONTEXT_PATH_BYTES ? 0 : cli_fail(CLI_USAGE, "%s: the path is too long", path);
}

static int take_context_file(struct new_context *n, enum context_file which, const char *path)
{
    struct bytes *content = &n->content[which];
    struct err err;
    if (path == NULL)
        return 0;
    if (!n->copies && strcmp(path, "-") != 0)
        return take_absolute(n->context.file[which], path);
    int rc = which == CONTEXT_TOKEN ? file_read_text(path, CONTEXT_FILE_MAX_BYTES, content, &err)
                                    : file_read(path, CONTEXT_FILE_MAX_BYTES, content, &err);
    if (rc != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    return content->n > 0 ? 0 : cli_fail(CLI_USAGE, "%s is empty", path);
}

static int take_credential(const struct cli *c, const struct context_given *g,
                           struct new_context *n)
{
    const char *user = cli_value(c, "user"), *password_file = cli_value(c, "password-file");
    struct bytes *token = &n->content[CONTEXT_TOKEN], password = {0};
    struct client_target trial;
    struct err err;
    int rc = 0;
    if ((user == NULL) != (password_file == NULL))
        return cli_usage(c, "--user and --password-file must be given together");
    if (user != NULL && (g->token_file.value != NULL || !n->copies))
        return cli_usage(c, "--user cannot be combined with --token-file or --no-copy");
    if (user != NULL && (user[0] == '\0' || strchr(user, ':') != NULL))
        return cli_usage(c, "the name of a user cannot be empty or contain a colon");
    if (user != NULL) {
        if (file_read_text(password_file, sizeof trial.token, &password, &err) != 0)
            rc = cli_fail(CLI_USAGE, "%s", err.msg);
        else if (strcspn(bytes_cstr(&password), "\r\n") == 0)
            rc = cli_fail(CLI_USAGE, "%s contains no password", password_file);
        bytes_printf(token, "%s:%s", user, bytes_cstr(&password));
        explicit_bzero(password.p, password.n); /* bytes_cstr has allocated it */
        bytes_free(&password);
    } else if (g->token.value != NULL) {
        bytes_add_str(token, g->token.value);
    } else {
        rc = take_context_file(n, CONTEXT_TOKEN, g->token_file.value);
    }
    return rc == 0 && token->n > 0
               ? context_take_token(&trial, bytes_cstr(token), token->n, "the credential")
               : rc;
}

static int take_address(const struct cli *c, const struct context_given *g, struct context *x)
{
    struct client_target trial;
    struct err err;
    if (g->data.value != NULL &&
        (cli_flag(c, "server") || cli_flag(c, "token-file") || cli_flag(c, "user")))
        return cli_usage(c, "--data cannot be combined with --server, --token-file or --user");
    if (g->data.value != NULL)
        return take_absolute(x->data, g->data.value);
    if (g->server.value == NULL)
        return cli_usage(c, "a context needs --server URL or --data DIR");
    if (client_target_parse(&trial, g->server.value, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    (void)snprintf(x->server, sizeof x->server, "%s", g->server.value);
    return 0;
}

static int compose_context(const struct cli *c, struct new_context *n)
{
    struct context_given g = context_given(c);
    const char *usual = getenv("WRIT_SERVER"), *key_password = cli_value(c, "key-password-file");
    int rc = take_address(c, &g, &n->context);
    if (rc != 0)
        return rc;
    if (key_password != NULL)
        g.key_password = (struct context_setting){key_password, "--key-password-file"};
    if (cli_flag(c, "user"))
        g.token = (struct context_setting){0};
    if (usual == NULL || !context_covers(usual, n->context.server))
        drop_variables(&g);
    rc = take_credential(c, &g, n);
    if (rc == 0)
        rc = take_context_file(n, CONTEXT_AUTHORITY, g.authority.value);
    if (rc == 0)
        rc = take_context_file(n, CONTEXT_CERTIFICATE, g.certificate.value);
    return rc != 0 ? rc : take_context_file(n, CONTEXT_KEY_PASSWORD, g.key_password.value);
}

int cli_context_add(struct cli *c)
{
    const char *name = c->argument[0];
    struct new_context n = {.copies = !cli_flag(c, "no-copy")};
    struct err err;
    if (context_store_check_name(name, &err) != 0)
        return cli_usage(c, "%s", err.msg);
    if (context_store_has(name) && !cli_flag(c, "replace"))
        return cli_fail(CLI_REFUSED, "the context %s exists; --replace replaces it", name);
    (void)snprintf(n.context.name, sizeof n.context.name, "%s", name);
    int rc = compose_context(c, &n);
    if (rc == 0 && context_store_write(&n.context, n.content, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    for (size_t i = 0; i < CONTEXT_FILES_N; i++) {
        if (n.content[i].n > 0)
            explicit_bzero(n.content[i].p, n.content[i].n);
        bytes_free(&n.content[i]);
    }
    if (rc != 0)
        return rc;
    if (!cli_flag(c, "use")) {
        (void)printf("Stored the context %s. Choose it with writ context use %s.\n", name, name);
        return 0;
    }
    const struct cli later = {.command = c->command}; /* later commands lack these options */
    return context_choose(&later, name);
}
