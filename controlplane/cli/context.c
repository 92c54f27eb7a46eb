#include "cli/context.h"
#include "base/text_encoding.h"
#include "os/files.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

int context_take_token(struct client_target *t, const char *text, size_t n, const char *whence)
{
    struct slice given = slice_of(text, n);
    (void)text_take_mark(&given); /* as from $(cat FILE) */
    text = (const char *)given.p;
    n = given.n;
    while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == '\r' || text[n - 1] == ' '))
        n--;
    if (n >= sizeof t->token)
        return cli_fail(CLI_USAGE, "the token in %s is too long: the limit is %zu bytes", whence,
                        sizeof t->token - 1);
    if (n == 0)
        return cli_fail(CLI_USAGE, "%s contains no token", whence);
    bool pair = memchr(text, ':', n) != NULL; /* user:password */
    for (size_t i = 0; i < n && !pair; i++) {
        if (text[i] <= ' ' || text[i] > '~') /* it goes into a header line */
            return cli_fail(CLI_USAGE, "%s contains more than a token", whence);
    }
    memcpy(t->token, text, n);
    t->token[n] = '\0';
    return 0;
}

static int token_read(struct client_target *t, const char *path)
{
    struct bytes text = {0};
    struct err err;
    int rc;
    if (file_read_text(path, sizeof t->token, &text, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else
        rc = context_take_token(t, bytes_cstr(&text), text.n, path);
    bytes_free(&text);
    return rc;
}

static int server_take(struct client_target *t, const char *server)
{
    struct err err;
    return client_target_parse(t, server, &err) == 0 ? 0 : cli_fail(CLI_USAGE, "%s", err.msg);
}

static bool is_same_server(const struct client_target *a, const struct client_target *b)
{
    return a->tls == b->tls && strcmp(a->host, b->host) == 0 && strcmp(a->port, b->port) == 0 &&
           strcmp(a->others, b->others) == 0;
}

/* A file's name into authorities or certificate; NULL: none. */
static int file_take(char out[1024], const char *path, const char *whence)
{
    if (path == NULL)
        return 0;
    int n = snprintf(out, 1024, "%s", path);
    return n < 1024 ? 0 : cli_fail(CLI_USAGE, "%s: the path is too long", whence);
}

static bool has_server(const struct client_target *list, const struct client_target *t)
{
    struct client_target each = *list;
    for (size_t left = client_target_count(list); left > 0; left--) {
        if (each.tls == t->tls && strcmp(each.host, t->host) == 0 &&
            strcmp(each.port, t->port) == 0)
            return true;
        (void)client_target_next(&each);
    }
    return false;
}

bool context_covers(const char *servers, const char *given)
{
    struct client_target list = {0}, each = {0};
    struct err err;
    if (client_target_parse(&list, servers, &err) != 0 ||
        client_target_parse(&each, given, &err) != 0)
        return false;
    for (size_t left = client_target_count(&each); left > 0; left--) {
        if (!has_server(&list, &each))
            return false;
        (void)client_target_next(&each);
    }
    return true;
}

/* The option, else the variable. An empty option hides the variable only if `empty_counts`. */
static struct context_setting setting_of(const struct cli *c, const char *option,
                                         const char *variable, bool empty_counts)
{
    const char *value = option != NULL ? cli_value(c, option + 2) : NULL, *source = option;
    if (value == NULL || (value[0] == '\0' && !empty_counts)) {
        value = variable != NULL ? getenv(variable) : NULL;
        source = variable;
    }
    return value != NULL && value[0] != '\0' ? (struct context_setting){value, source}
                                             : (struct context_setting){0};
}

struct context_given context_given(const struct cli *c)
{
    const char *data = cli_value(c, "data"), *token_file = cli_value(c, "token-file");
    struct context_given g = {
        .data = {data, data != NULL ? "--data" : NULL},
        .server = setting_of(c, "--server", "WRIT_SERVER", false),
        .token_file = {token_file, token_file != NULL ? "--token-file" : NULL},
        .authority = setting_of(c, "--ca", "WRIT_CA", true),
        .certificate = setting_of(c, "--client-certificate", "WRIT_CLIENT_CERTIFICATE", true),
        .key_password = setting_of(c, NULL, "WRIT_CLIENT_KEY_PASSWORD_FILE", false),
    };
    if (token_file == NULL)
        g.token = setting_of(c, NULL, "WRIT_TOKEN", false);
    return g;
}

/* Keeps the first source of a setting, once the setting has a value. */
static void note_source(char out[CONTEXT_SOURCE_BYTES], const char *value, const char *source)
{
    if (out[0] == '\0' && value[0] != '\0' && source != NULL)
        (void)snprintf(out, CONTEXT_SOURCE_BYTES, "%s", source);
}

static void note_sources(struct context_sources *from, const struct client_target *t,
                         const char *source)
{
    note_source(from->server, t->port, source);
    note_source(from->token, t->token, source);
    note_source(from->authority, t->authorities, source);
    note_source(from->certificate, t->certificate, source);
}

/* What TLS needs. */
static int tls_files(const struct context_given *g, struct client_target *t,
                     struct context_sources *from)
{
    int rc = file_take(t->authorities, g->authority.value, "--ca");
    if (rc == 0)
        rc = file_take(t->password_file, g->key_password.value, g->key_password.source);
    if (rc == 0)
        rc = file_take(t->certificate, g->certificate.value, "--client-certificate");
    note_source(from->authority, t->authorities, g->authority.source);
    note_source(from->certificate, t->certificate, g->certificate.source);
    return rc;
}

/* Fills in what t lacks from context.json, if that file exists. */
static int context_file(struct client_target *t, const char *path)
{
    bool want_server = t->port[0] == '\0', want_token = t->token[0] == '\0';
    struct bytes text = {0};
    struct err err;
    if ((!want_server && !want_token) || access(path, F_OK) != 0)
        return 0;
    if (file_read_text(path, CLI_FILE_MAX_BYTES, &text, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    int rc = 0;
    cJSON *json = cJSON_ParseWithLengthOpts(bytes_cstr(&text), text.n + 1, NULL, 1);
    const cJSON *server = cJSON_GetObjectItemCaseSensitive(json, "server");
    const cJSON *token = cJSON_GetObjectItemCaseSensitive(json, "token");
    const cJSON *file = cJSON_GetObjectItemCaseSensitive(json, "token_file");
    const cJSON *ca = cJSON_GetObjectItemCaseSensitive(json, "ca");
    if (!cJSON_IsObject(json))
        rc = cli_fail(CLI_USAGE,
                      "%s is not JSON: it must contain {\"server\": ..., \"token\": ...}", path);
    struct client_target own = {0};
    if (rc == 0 && cJSON_IsString(server))
        rc = server_take(&own, server->valuestring);
    if (rc == 0 && own.port[0] != '\0' && want_server)
        rc = server_take(t, server->valuestring);
    /* The file's token is for the file's server; it is not shown to another. */
    bool is_own = own.port[0] == '\0' || is_same_server(&own, t);
    want_token &= is_own;
    if (rc == 0 && is_own && t->authorities[0] == '\0')
        rc = file_take(t->authorities, cJSON_GetStringValue(ca), path);
    if (rc == 0 && want_token && cJSON_IsString(token))
        rc = context_take_token(t, token->valuestring, strlen(token->valuestring), path);
    else if (rc == 0 && want_token && cJSON_IsString(file))
        rc = token_read(t, file->valuestring);
    cJSON_Delete(json);
    bytes_free(&text);
    return rc;
}

/* The directory of writ dev has that of its node inside. */
static const char *node_directory(const char *given, char inner[PATH_MAX])
{
    (void)snprintf(inner, PATH_MAX, "%s/node.json", given);
    if (access(inner, F_OK) == 0)
        return given;
    (void)snprintf(inner, PATH_MAX, "%s/node/node.json", given);
    if (access(inner, F_OK) != 0)
        return given;
    (void)snprintf(inner, PATH_MAX, "%s/node", given);
    return inner;
}

static int data_folder(struct client_target *t, const char *given)
{
    char path[PATH_MAX + sizeof "/token"], inner[PATH_MAX];
    const char *folder = node_directory(given, inner);
    struct bytes status = {0};
    struct err err;
    if (client_status(folder, &status, &err) != 0) {
        bytes_free(&status);
        return cli_fail(CLI_UNREACHABLE, "%s", err.msg);
    }
    cJSON *json = cJSON_ParseWithLength((const char *)status.p, status.n);
    /* Where it listens on this machine; writ upgrade also meets nodes that report only "admin". */
    const char *told = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(json, "admin"));
    const char *admin = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(json, "admin_local"));
    admin = admin != NULL ? admin : told;
    int rc = admin != NULL
                 ? server_take(t, admin)
                 : cli_fail(CLI_UNREACHABLE, "the node on %s did not report its address", folder);
    /* Without the socket, its certificate must be of the name that others are told. */
    struct client_target others = {0};
    if (rc == 0 && !client_target_use_socket(t, folder) && t->tls && told != NULL &&
        client_target_parse(&others, told, &err) == 0)
        memcpy(t->name, others.host, sizeof t->name);
    (void)snprintf(t->node_chain, sizeof t->node_chain, "%s", answer_text(json, "tls_certificate"));
    (void)snprintf(path, sizeof path, "%s/token", folder);
    if (rc == 0)
        rc = token_read(t, path);
    cJSON_Delete(json);
    bytes_free(&status);
    return rc;
}

int context_delegate(struct client_target *t, const char *directory, struct slice token)
{
    int rc = data_folder(t, directory);
    explicit_bzero(t->token, sizeof t->token);
    return rc != 0 ? rc : context_take_token(t, (const char *)token.p, token.n, "the input");
}

/* Fills in what t lacks from a context that is known to be for t's server. */
static int take_context(struct client_target *t, const struct context *x)
{
    char given[sizeof t->token];
    int rc = 0;
    if (x->data[0] != '\0') {
        memcpy(given, t->token, sizeof given);
        rc = data_folder(t, x->data);
        if (given[0] != '\0')
            memcpy(t->token, given, sizeof given);
        explicit_bzero(given, sizeof given);
    } else if (t->port[0] == '\0') {
        rc = server_take(t, x->server);
    }
    if (rc == 0 && t->token[0] == '\0' && x->file[CONTEXT_TOKEN][0] != '\0')
        rc = token_read(t, x->file[CONTEXT_TOKEN]);
    if (rc == 0 && t->authorities[0] == '\0')
        rc = file_take(t->authorities, x->file[CONTEXT_AUTHORITY], x->name);
    if (rc == 0 && t->certificate[0] == '\0') {
        rc = file_take(t->certificate, x->file[CONTEXT_CERTIFICATE], x->name);
        if (rc == 0 && t->password_file[0] == '\0')
            rc = file_take(t->password_file, x->file[CONTEXT_KEY_PASSWORD], x->name);
    }
    return rc;
}

/* A command that names one cluster must not act on another. */
static int reject_other_server(const char *source, const char *name)
{
    return cli_fail(CLI_USAGE,
                    "%s takes precedence over --context, and does not name a server of the context "
                    "%s; remove one of the two",
                    source, name);
}

static bool has_credential(const struct context *x)
{
    return x->data[0] != '\0' || x->file[CONTEXT_TOKEN][0] != '\0' ||
           x->file[CONTEXT_CERTIFICATE][0] != '\0';
}

/* Nothing says that the variable belongs to that cluster. To ignore it instead could run the
 * command with more permissions than were intended. */
static int reject_other_token(const char *source, const char *name)
{
    return cli_fail(CLI_USAGE,
                    "%s may belong to another cluster, and the context %s has its own credential; "
                    "unset the variable, or give the token with --token-file",
                    source, name);
}

/* Fills in what t lacks from the named or chosen context, or else from context.json. A context
 * gives nothing to a server that is not its own, and cannot stop a command that names one. */
static int take_stored(const char *named, const struct context_given *g, struct client_target *t,
                       struct context_sources *from)
{
    char chosen[CONTEXT_NAME_BYTES] = "";
    struct bytes source = {0};
    struct context x;
    struct err err;
    int rc = 0;
    bool failed = named == NULL && context_store_current(chosen, &err) != 0;
    if (!failed && named == NULL && chosen[0] == '\0') {
        rc = context_file(t, context_store_path(&source, "context.json"));
    } else if (failed || context_store_read(named != NULL ? named : chosen, &x, &err) != 0) {
        if (named != NULL || g->server.value == NULL)
            rc = cli_fail(CLI_USAGE, "%s", err.msg);
    } else if (named != NULL && g->server.value == NULL && g->token.value != NULL &&
               has_credential(&x)) {
        rc = reject_other_token(g->token.source, named);
    } else if (g->server.value == NULL || context_covers(x.server, g->server.value)) {
        bytes_printf(&source, "context %s", x.name);
        memcpy(from->context, x.name, sizeof from->context);
        rc = take_context(t, &x);
    } else if (named != NULL) {
        rc = reject_other_server(g->server.source, named);
    }
    note_sources(from, t, bytes_cstr(&source));
    bytes_free(&source);
    return rc;
}

int context_find(const struct cli *c, struct client_target *t, struct context_sources *from)
{
    const struct context_given g = context_given(c);
    const char *named = cli_value(c, "context");
    *from = (struct context_sources){0};
    int rc = tls_files(&g, t, from);
    if (rc == 0 && g.data.value != NULL) {
        rc = named != NULL ? reject_other_server("--data", named) : data_folder(t, g.data.value);
        note_sources(from, t, "--data");
        return rc;
    }
    if (rc == 0 && g.server.value != NULL)
        rc = server_take(t, g.server.value);
    if (rc == 0 && g.token_file.value != NULL)
        rc = token_read(t, g.token_file.value);
    else if (rc == 0 && g.token.value != NULL)
        rc = context_take_token(t, g.token.value, strlen(g.token.value), g.token.source);
    note_source(from->server, t->port, g.server.source);
    note_source(from->token, t->token,
                g.token_file.value != NULL ? g.token_file.source : g.token.source);
    if (rc == 0)
        rc = take_stored(named, &g, t, from);
    if (rc == 0 && t->port[0] == '\0')
        rc = server_take(t, "127.0.0.1");
    note_source(from->server, t->port, "default");
    return rc;
}

static int reason_take(struct client_target *t, const char *text)
{
    size_t n = strlen(text);
    if (n >= sizeof t->reason)
        return cli_fail(CLI_USAGE, "--reason must not be longer than %zu bytes",
                        sizeof t->reason - 1);
    for (size_t i = 0; i < n; i++) {
        if ((unsigned char)text[i] < ' ' || text[i] == 127) /* it goes into a header line */
            return cli_fail(CLI_USAGE, "--reason must be a single line of text");
    }
    memcpy(t->reason, text, n + 1);
    return 0;
}

int context_target(const struct cli *c)
{
    struct client_target t = {0};
    if (c->target->port[0] != '\0')
        return 0;
    struct context_sources from;
    int rc = context_find(c, &t, &from);
    if (rc == 0 && cli_value(c, "reason") != NULL)
        rc = reason_take(&t, cli_value(c, "reason"));
    if (rc == 0)
        *c->target = t;
    return rc;
}
