/* writ user add|passwd|list|remove. A password never appears on the command line, where others
 * could read it. It is read from a file or standard input, or is generated here and shown once. */
#include "cli/effects.h"
#include "cli/internal.h"

#include "apiclient/client.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "cli/context.h"
#include "os/files.h"

#include <sodium.h>

enum { PASSWORD_FILE_MAX = 4096, MADE_BYTES = 18 };

static const struct column columns[] = {
    {"USER", "name"}, {"MECHANISMS", "mechanisms"}, {"CHANGED", "updated_at"}};

/* Joins the mechanism names into one string for the table. */
static void add_mechanisms(cJSON *user)
{
    const cJSON *k;
    struct bytes text = {0};
    cJSON_ArrayForEach(k, cJSON_GetObjectItemCaseSensitive(user, "credentials"))
        bytes_printf(&text, "%s%s", text.n ? ", " : "", answer_text(k, "mechanism"));
    cJSON_AddStringToObject(user, "mechanisms", bytes_cstr(&text));
    bytes_free(&text);
}

static void print_users(cJSON *list)
{
    cJSON *user;
    cJSON_ArrayForEach(user, list) add_mechanisms(user);
    output_table(list, columns, sizeof columns / sizeof columns[0]);
}

int cli_user_list(struct cli *c)
{
    struct bytes items = {0};
    int rc = answer_list(c, "/v1/users", &items);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&items));
    } else if (rc == 0) {
        cJSON *list = cJSON_ParseWithLength((const char *)items.p, items.n);
        print_users(list);
        cJSON_Delete(list);
    }
    bytes_free(&items);
    return rc;
}

/* Reads the password as one line without its terminator, or generates one. */
static int take_password(struct cli *c, struct bytes *password, bool *made)
{
    const char *path = cli_value(c, "password-file");
    struct err err = {0};
    *made = path == NULL;
    if (path == NULL) {
        uint8_t random[MADE_BYTES];
        randombytes_buf(random, sizeof random);
        base64url_add(password, slice_of(random, sizeof random));
        return 0;
    }
    if (file_read_text(path, PASSWORD_FILE_MAX, password, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    while (password->n &&
           (password->p[password->n - 1] == '\n' || password->p[password->n - 1] == '\r'))
        password->n--;
    if (password->n && !memchr(password->p, '\n', password->n))
        return 0;
    return cli_fail(CLI_USAGE, "%s contains no password; expected one line of UTF-8 text", path);
}

static void wipe(struct bytes *b)
{
    if (b->n)
        sodium_memzero(b->p, b->cap);
    bytes_free(b);
}

/* "." and ".." cannot be path segments, so these names go in the query. */
static void add_user_path(struct bytes *path, const char *name)
{
    bool dots = strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
    bytes_add_str(path, "/v1/users");
    path_add(path, dots ? "-" : name);
    query_add(path, "user", dots ? name : NULL);
}

/* old: the caller's own password, or NULL to write the member "new" instead. */
static void write_password(const struct cli *c, struct slice password, const char *old, bool is_new,
                           struct bytes *body)
{
    const char *iterations = cli_value(c, "iterations");
    struct json_writer w;
    json_writer_init(&w, body);
    json_begin_object(&w);
    json_member_string(&w, "password", password);
    if (old)
        json_member_cstr(&w, "old_password", old);
    else
        json_member_bool(&w, "new", is_new);
    if (iterations) {
        json_name(&w, "iterations");
        json_put_raw(&w, slice_str(iterations));
    }
    json_end_object(&w);
}

/* Returns false if the command is not logged in with this user's password. */
static bool change_own_password(struct cli *c, struct slice password, int *rc)
{
    const char *login = c->target->token, *colon = strchr(login, ':');
    struct bytes body = {0};
    struct answer a;
    if (!colon || !slice_eq_str(slice_of(login, (size_t)(colon - login)), c->argument[0]))
        return false;
    write_password(c, password, colon + 1, false, &body);
    *rc = answer_any(c, "POST", "/v1/session/password", &body, &a);
    /* With a token as the password, the name before the colon means nothing. */
    bool is_done = *rc != 0 || a.status != 403;
    if (*rc == 0 && is_done && a.status >= 300)
        *rc = answer_tell(&a);
    if (*rc == 0 && is_done)
        (void)fprintf(stderr, "the old password no longer works: replace it where you keep it\n");
    answer_free(&a);
    wipe(&body);
    return is_done;
}

static int put_password(struct cli *c, bool is_new)
{
    struct bytes path = {0}, body = {0}, password = {0};
    const char *iterations = cli_value(c, "iterations");
    struct answer a = {0};
    bool made;
    if (iterations && !cli_is_number(iterations))
        return cli_usage(c, "--iterations must be a number from 4096 to 16384");
    int rc = take_password(c, &password, &made);
    if (rc == 0)
        rc = context_target(c);
    if (rc == 0 && (is_new || !change_own_password(c, bytes_slice(&password), &rc))) {
        write_password(c, bytes_slice(&password), NULL, is_new, &body);
        add_user_path(&path, c->argument[0]);
        rc = answer_get(c, "PUT", bytes_cstr(&path), &body, &a);
        const char *stored = answer_text(a.json, "name");
        if (rc == 0 && stored[0] != '\0' && strcmp(stored, c->argument[0]) != 0)
            (void)fprintf(stderr,
                          "warning: an earlier release stored this user as %s, which is its name "
                          "for logins; remove it and add it again\n",
                          stored);
        answer_free(&a);
    }
    if (rc == 0 && made) /* alone on standard output, so scripts can capture it */
        (void)printf("%s\n", bytes_cstr(&password));
    if (rc == 0)
        (void)fprintf(stderr, "%s %s%s\n", is_new ? "added user" : "changed the password of",
                      c->argument[0], made ? "; the password above is shown only once" : "");
    wipe(&password);
    wipe(&body);
    bytes_free(&path);
    return rc;
}

int cli_user_add(struct cli *c)
{
    return put_password(c, true);
}

int cli_user_passwd(struct cli *c)
{
    return put_password(c, false);
}

int cli_user_remove(struct cli *c)
{
    struct bytes path = {0};
    struct answer a = {0};
    add_user_path(&path, c->argument[0]);
    query_add(&path, "accept", cli_value(c, "accept"));
    query_add(&path, "report", "true");
    int rc = answer_get(c, "DELETE", bytes_cstr(&path), NULL, &a);
    if (rc == 0) {
        (void)fprintf(stderr, "removed user %s; its connections are closed\n", c->argument[0]);
        cli_print_deletion(&a, "User", c->argument[0]);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}
