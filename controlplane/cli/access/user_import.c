/* All files are read and checked before the first change. The users are then stored in batches, and
 * a repeated command continues with those that do not exist yet. Passwords are hashed here, so they
 * never reach the cluster. */
#include "cli/access/access.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "cli/access/user_file.h"
#include "clientconfig/description.h"

#include <sodium.h>

enum {
    USER_FILE_MAX_BYTES = 1 << 30, /* a dump has all of a cluster's metadata */
    USERS_PER_REQUEST = 200,
    SHORT_PASSWORD_CHARACTERS = 8, /* writ user add needs this many */
};

struct user_import {
    struct cli *c;
    struct user_list list;
    bool replaces, is_dry_run;
    int32_t iterations;
    cJSON *existing;             /* the cluster's users */
    cJSON *result;               /* a name and an action for each user of the files */
    struct imported_user **sent; /* those to store */
    size_t sent_n, replaced_n, kept_n, short_n;
    int64_t credentials_n;   /* in the cluster afterwards */
    unsigned offered;        /* the mechanisms of all listeners, a bit for each connect_mechanism */
    struct bytes locked_out; /* a line for each user who has none of them */
};

static int read_user_files(struct user_import *x)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < x->c->arguments_n; i++) {
        const char *path = x->c->argument[i];
        const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
        struct bytes text = {0};
        struct err err;
        if (file_read_text(path, USER_FILE_MAX_BYTES, &text, &err) != 0 ||
            user_list_read(&x->list, name, bytes_slice(&text), &err) != 0)
            rc = cli_fail(CLI_USAGE, "%s; nothing was imported", err.msg);
        bytes_free(&text);
    }
    return rc;
}

/* A listener that is not described, because its nodes are down, may offer any mechanism. */
static void find_offered(struct user_import *x)
{
    struct connect_description d;
    struct answer a;
    x->offered = CONNECT_WITH_PASSWORD;
    if (answer_any(x->c, "GET", "/v1/connection", NULL, &a) == 0 && a.status == 200 &&
        connect_read(bytes_slice(&a.body), &x->list.arena, &d)) {
        x->offered = 0;
        for (const struct connect_listener *l = d.listener; l < d.listener + d.listeners_n; l++)
            x->offered |= l->is_known ? l->security.mechanisms : CONNECT_WITH_PASSWORD;
    }
    answer_free(&a);
}

/* `kept` is the cluster's user if its credentials stay, and otherwise NULL. */
static void check_login(struct user_import *x, const struct imported_user *u, const cJSON *kept)
{
    static const enum connect_mechanism of_hash[] = {
        [SCRAM_SHA_256] = CONNECT_SCRAM_SHA_256, [SCRAM_SHA_512] = CONNECT_SCRAM_SHA_512};
    const cJSON *stored = kept ? output_member(kept, "credentials") : NULL, *credential;
    const char *own[SCRAM_SHA_512 + 1];
    unsigned usable = 1U << CONNECT_PLAIN;
    size_t n = 0;
    for (enum scram_hash hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const char *name = connect_mechanism_name(of_hash[hash]);
        bool has_it = !kept && u->credential[hash].is_set;
        cJSON_ArrayForEach(credential, stored)
        {
            has_it |= strcmp(answer_text(credential, "mechanism"), name) == 0;
        }
        if (has_it) {
            usable |= 1U << of_hash[hash];
            own[n++] = name;
        }
    }
    if (n > 0 && !(usable & x->offered))
        bytes_printf(&x->locked_out, "  %.*s (%s%s%s)\n", SLICE_FMT(u->name), own[0],
                     n > 1 ? ", " : "", n > 1 ? own[1] : "");
}

static void choose_user(struct user_import *x, struct imported_user *u, const cJSON *existing)
{
    int credentials_n = 0;
    bool is_short = false;
    for (enum scram_hash hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        struct slice password = u->credential[hash].password;
        credentials_n += u->credential[hash].is_set;
        is_short |= password.n > 0 && utf8_length(password) < SHORT_PASSWORD_CHARACTERS;
    }
    if (credentials_n == 0)
        return;
    cJSON *row = cJSON_CreateObject();
    cJSON_AddStringToObject(row, "name", arena_strdup(&x->list.arena, u->name));
    cJSON_AddStringToObject(row, "action", !existing ? "add" : x->replaces ? "replace" : "keep");
    cJSON_AddItemToArray(x->result, row);
    check_login(x, u, x->replaces ? NULL : existing);
    if (existing && !x->replaces) {
        x->kept_n++;
        return;
    }
    x->sent[x->sent_n++] = u;
    x->replaced_n += existing != NULL;
    x->short_n += is_short;
    x->credentials_n += credentials_n - cJSON_GetArraySize(output_member(existing, "credentials"));
}

static int choose_users(struct user_import *x)
{
    struct bytes items = {0};
    struct map by_name = {0};
    cJSON *user;
    int rc = answer_list(x->c, "/v1/users", &items);
    x->existing = rc == 0 ? cJSON_Parse(bytes_cstr(&items)) : NULL;
    cJSON_ArrayForEach(user, x->existing)
    {
        map_put(&by_name, slice_str(answer_text(user, "name")), user);
        x->credentials_n += cJSON_GetArraySize(output_member(user, "credentials"));
    }
    if (rc == 0)
        find_offered(x);
    x->sent = arena_zalloc(&x->list.arena, x->list.n + 1, sizeof(struct imported_user *));
    for (size_t i = 0; rc == 0 && i < x->list.n; i++)
        choose_user(x, x->list.user[i], map_get(&by_name, x->list.user[i]->name));
    map_free(&by_name);
    bytes_free(&items);
    if (rc == 0 && x->result->child == NULL)
        return cli_fail(CLI_USAGE, "the input has no users");
    if (rc == 0 && x->sent_n > 0 && x->credentials_n > USER_IMPORT_CREDENTIALS_MAX)
        return cli_fail(CLI_REFUSED,
                        "the cluster would have %lld credentials, and at most %d are possible; a "
                        "password counts as two. Nothing was imported",
                        (long long)x->credentials_n, USER_IMPORT_CREDENTIALS_MAX);
    return rc;
}

/* A dry run leaves the keys of a password zero, because hashing takes most of the time. */
static void write_credential(const struct user_import *x, struct slice name,
                             const struct user_credential *c, struct json_writer *w)
{
    struct scram_keys keys = c->keys;
    size_t n = scram_key_bytes(keys.hash);
    keys.iterations = keys.iterations ? keys.iterations : x->iterations;
    if (keys.salt_n == 0)
        randombytes_buf(keys.salt, keys.salt_n = SCRAM_NEW_SALT_BYTES);
    if (c->password.n > 0 && !x->is_dry_run)
        scram_keys_of_password(&keys, c->password);
    json_begin_object(w);
    json_member_string(w, "name", name);
    json_member_cstr(w, "mechanism",
                     keys.hash == SCRAM_SHA_512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
    json_member_int(w, "iterations", keys.iterations);
    json_member_base64url(w, "salt", keys.salt, keys.salt_n);
    json_member_base64url(w, "stored_key", keys.stored_key, n);
    json_member_base64url(w, "server_key", keys.server_key, n);
    json_end_object(w);
}

static int send_users(const struct user_import *x, struct imported_user **user, size_t n)
{
    struct bytes body = {0};
    struct json_writer w;
    struct answer a;
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_name(&w, "users");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++)
        for (enum scram_hash hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++)
            if (user[i]->credential[hash].is_set)
                write_credential(x, user[i]->name, &user[i]->credential[hash], &w);
    json_end_array(&w);
    json_member_bool(&w, "replace", x->replaces);
    json_member_bool(&w, "dry_run", x->is_dry_run);
    json_end_object(&w);
    int rc = answer_get(x->c, "POST", "/v1/restore/users", &body, &a);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

static int store_users(const struct user_import *x)
{
    struct progress progress;
    size_t done = 0;
    int rc = 0;
    progress_start(&progress, "users");
    while (rc == 0 && done < x->sent_n) {
        size_t n = x->sent_n - done < USERS_PER_REQUEST ? x->sent_n - done : USERS_PER_REQUEST;
        rc = send_users(x, x->sent + done, n);
        done += rc == 0 ? n : 0;
        progress_step(&progress, done, x->sent_n);
    }
    progress_end(&progress);
    if (rc != 0 && done > 0 && !x->is_dry_run)
        (void)fprintf(stderr, "%zu of %zu users were stored; repeat the command to continue\n",
                      done, x->sent_n);
    return rc;
}

static void tell_locked_out(const struct user_import *x)
{
    if (x->locked_out.n == 0)
        return;
    (void)fprintf(stderr,
                  "warning: these users cannot log in with a Kafka client, because no listener "
                  "offers their mechanisms or PLAIN. Add a mechanism to login= in each node's "
                  "setting listener%s:\n%.*s",
                  x->offered & CONNECT_WITH_PASSWORD ? ", or give the users new passwords" : "",
                  SLICE_FMT(bytes_slice(&x->locked_out)));
}

static int tell_import(const struct user_import *x)
{
    static const struct column columns[] = {{"USER", "name"}, {"ACTION", "action"}};
    size_t added_n = x->sent_n - x->replaced_n;
    if (x->short_n > 0)
        (void)fprintf(stderr, "warning: %zu user%s a password of fewer than %d characters\n",
                      x->short_n, x->short_n == 1 ? " has" : "s have", SHORT_PASSWORD_CHARACTERS);
    tell_locked_out(x);
    if (x->c->format != CLI_TABLE) {
        char *text = cJSON_PrintUnformatted(x->result);
        int rc = output_value(x->c, slice_str(text));
        cJSON_free(text);
        return rc;
    }
    if (x->is_dry_run)
        output_table(x->result, columns, sizeof columns / sizeof *columns);
    (void)printf("%s %zu user%s", x->is_dry_run ? "Would add" : "Added", added_n,
                 added_n == 1 ? "" : "s");
    if (x->replaces)
        (void)printf(" and %s the credentials of %zu", x->is_dry_run ? "replace" : "replaced",
                     x->replaced_n);
    (void)printf(".\n");
    if (x->kept_n > 0)
        (void)printf("Users that exist already keep their passwords: %zu. Use --replace only if "
                     "each of these is the same user as in the files:\n",
                     x->kept_n);
    for (const cJSON *row = x->result->child; row; row = row->next)
        if (strcmp(answer_text(row, "action"), "keep") == 0)
            (void)printf("  %s\n", answer_text(row, "name"));
    return 0;
}

int cli_user_import(struct cli *c)
{
    const char *given = cli_value(c, "iterations");
    int64_t iterations =
        given ? slice_to_int(slice_str(given), SCRAM_ITERATIONS_MAX) : SCRAM_ITERATIONS_MIN;
    if (iterations < SCRAM_ITERATIONS_MIN)
        return cli_usage(c, "--iterations must be a number from 4096 to 16384");
    struct user_import x = {.c = c,
                            .replaces = cli_flag(c, "replace"),
                            .is_dry_run = cli_flag(c, "dry-run"),
                            .iterations = (int32_t)iterations,
                            .result = cJSON_CreateArray()};
    int rc = read_user_files(&x);
    if (rc == 0)
        rc = choose_users(&x);
    if (rc == 0)
        rc = store_users(&x);
    if (rc == 0)
        rc = tell_import(&x);
    cJSON_Delete(x.result);
    cJSON_Delete(x.existing);
    bytes_free(&x.locked_out);
    user_list_free(&x.list);
    return rc;
}
