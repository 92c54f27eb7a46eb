/* Users who log in with a password. Only the backup export returns the stored credentials. */
#include "api/internal.h"

#include "api/access/self_service.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "catalogue/limits.h"

enum { PASSWORD_LEAST = 8, PASSWORD_MOST = 128 }; /* in characters; sasl.h allows 512 bytes */

static void put_mechanism(struct json_writer *w, enum scram_hash hash)
{
    json_put_cstr(w, hash == SCRAM_SHA_512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256");
}

/* Writes the user whose first credential has index i. Returns the user's number of credentials. */
static size_t put_user(struct json_writer *w, const struct view *v, size_t i)
{
    const struct view_credential *first = view_credential_at(v, i), *last = first;
    size_t n = 0;
    json_begin_object(w);
    json_member_string(w, "name", first->user);
    json_name(w, "credentials");
    json_begin_array(w);
    for (; i + n < view_credentials_n(v); n++) {
        const struct view_credential *k = view_credential_at(v, i + n);
        if (!slice_eq(k->user, first->user))
            break;
        last = k->updated_ms > last->updated_ms ? k : last;
        json_begin_object(w);
        json_name(w, "mechanism");
        put_mechanism(w, k->keys.hash);
        json_member_int(w, "iterations", k->keys.iterations);
        json_end_object(w);
    }
    json_end_array(w);
    json_member_time(w, "updated_at", last->updated_ms);
    json_end_object(w);
    return n;
}

/* Returns the index at which the user's credentials begin, or would be inserted. */
static size_t find_user(const struct view *v, struct slice name, bool *found)
{
    size_t from = 0, to = view_credentials_n(v);
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (slice_cmp(view_credential_at(v, middle)->user, name) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    *found = from < view_credentials_n(v) && slice_eq(view_credential_at(v, from)->user, name);
    return from;
}

/* Releases before 0.3.0 stored the name as http_path_clean leaves it, with "%2F", "%5C" and "%25".
 * Such a user is still found by the name it was added with, unless that name exists too. */
static struct slice existing_name(struct api_ctx *x)
{
    struct slice name = api_user_name(x);
    bool found, encoded;
    find_user(x->view, name, &found);
    find_user(x->view, x->param[0], &encoded);
    return !found && encoded && !api_query(x, "user").p ? x->param[0] : name;
}

void api_list_users(struct api_ctx *x)
{
    int32_t limit;
    struct slice cursor, last = SLICE_NULL;
    struct json_writer w;
    bool found;
    if (!api_page(x, &limit, &cursor))
        return;
    size_t i = cursor.n ? find_user(x->view, cursor, &found) : 0, n = view_credentials_n(x->view);
    while (cursor.n && i < n && slice_eq(view_credential_at(x->view, i)->user, cursor))
        i++;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "items");
    json_begin_array(&w);
    bool sees_all = api_sees(x, x->route->need, SLICE_NULL);
    while (i < n) {
        struct slice user = view_credential_at(x->view, i)->user;
        if (!sees_all && !api_manages_login(x, user)) {
            i++;
            continue;
        }
        if (limit-- == 0)
            break;
        last = user;
        i += put_user(&w, x->view, i);
    }
    json_end_array(&w);
    json_member_string_if(&w, "next", i < n, last);
    json_end_object(&w);
}

static void answer_user(struct api_ctx *x, struct slice name, int status)
{
    bool found;
    struct json_writer w;
    size_t i = find_user(x->view, name, &found);
    if (found) {
        api_json(x, status, &w);
        put_user(&w, x->view, i);
        return;
    }
    api_problem(x, 404, "user.unknown", "there is no user named %.*s",
                (int)(name.n > 250 ? 250 : name.n), (const char *)name.p);
}

void api_get_user(struct api_ctx *x)
{
    answer_user(x, existing_name(x), 200);
}

static void on_set(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    answer_user(x, p->name, 200);
}

static void ask(struct api_ctx *x, struct request *r, api_result_fn on_result)
{
    if (!api_sees(x, x->route->need, SLICE_NULL))
        r->credentials.authority = CREDENTIALS_BY_TEAM;
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, r->credentials.item[0].user);
    p->on_result = on_result;
    api_ask_catalogue(x, r, p);
}

/* Stores both hashes of the password, so that clients can use either mechanism. */
static void set_password(struct api_ctx *x, struct request *r, struct slice name,
                         struct slice password, int64_t iterations)
{
    struct request_credential *k = arena_zalloc(&r->arena, 2, sizeof *k);
    for (int i = 0; i < 2; i++) {
        k[i].user = arena_copy(&r->arena, name);
        k[i].keys.hash = i ? SCRAM_SHA_512 : SCRAM_SHA_256;
        k[i].keys.iterations = (int32_t)iterations;
        k[i].keys.salt_n = SCRAM_NEW_SALT_BYTES;
        memcpy(k[i].keys.salt, x->call->random + (size_t)i * SCRAM_NEW_SALT_BYTES,
               SCRAM_NEW_SALT_BYTES);
        scram_keys_of_password(&k[i].keys, password);
    }
    r->credentials.item = k;
    r->credentials.n = 2;
}

static bool take_new(struct api_ctx *x, const struct json_doc *doc, struct slice name,
                     struct request *r)
{
    uint32_t i = json_get(doc, 0, "new");
    bool found;
    size_t at = find_user(x->view, name, &found);
    if (i == JSON_NONE)
        return true;
    if (json_type(doc, i) != JSON_TRUE && json_type(doc, i) != JSON_FALSE) {
        api_problem(
            x, 422, "value.invalid",
            "\"new\" must be true (the user must not exist) or false (the user must exist)");
        return false;
    }
    if (json_type(doc, i) == JSON_TRUE) {
        r->if_resource_version = UINT64_MAX;
        return true;
    }
    if (!found) {
        answer_user(x, name, 200); /* 404 */
        return false;
    }
    r->if_resource_version = view_credential_at(x->view, at)->rev;
    return true;
}

/* Reads the members "password" and "iterations". Returns false after responding. */
static bool read_password(struct api_ctx *x, const struct json_doc *doc, struct slice *password,
                          int64_t *iterations)
{
    uint32_t number = json_get(doc, 0, "iterations");
    *password = json_get_string(doc, 0, "password", x->arena);
    *iterations = SCRAM_ITERATIONS_MIN;
    size_t n = utf8_length(*password);
    if (n < PASSWORD_LEAST || n > PASSWORD_MOST || memchr(password->p, 0, password->n))
        api_problem(x, 422, "password.invalid",
                    "a password must have %d to %d characters and no NUL", PASSWORD_LEAST,
                    PASSWORD_MOST);
    else if (number != JSON_NONE &&
             (!json_int64(doc, number, iterations) || *iterations < SCRAM_ITERATIONS_MIN ||
              *iterations > SCRAM_ITERATIONS_MAX))
        api_problem(x, 422, "iterations.invalid",
                    "the number of iterations must be from 4096 to 16384");
    else
        return true;
    return false;
}

void api_put_user(struct api_ctx *x)
{
    static const char *const members[] = {"password", "iterations", "new"};
    struct json_doc doc = {0};
    struct slice password;
    int64_t iterations;
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 3) &&
        read_password(x, &doc, &password, &iterations)) {
        bool must_exist = json_type(&doc, json_get(&doc, 0, "new")) == JSON_FALSE;
        struct slice name = must_exist ? existing_name(x) : api_user_name(x);
        struct request *r = api_request_new(x, REQUEST_CREDENTIALS);
        if (take_new(x, &doc, name, r)) {
            set_password(x, r, name, password, iterations);
            ask(x, r, on_set);
        } else {
            request_free(r);
        }
    }
    json_free(&doc);
}

/* A session is not enough: only guesses in the Authorization header are throttled. A call that is
 * passed on has been checked by the node that received it. Returns false after responding. */
static bool has_shown_password(struct api_ctx *x)
{
    enum caller_via via = x->caller.via;
    if ((via == CALLER_PLAIN || via == CALLER_SCRAM_SHA_256 || via == CALLER_SCRAM_SHA_512) &&
        !x->caller.credential.session)
        return true;
    api_problem(x, 403, "access.denied",
                "to change your own password, send your name and the old password in "
                "Authorization");
    return false;
}

/* The controller checks the old password again, because another node may not know yet that an
 * administrator has replaced it. */
static void replace_own_password(struct api_ctx *x, struct slice old, struct slice password,
                                 int64_t iterations)
{
    const struct view_credential *k = view_credential(x->view, x->principal, SCRAM_SHA_512);
    const struct view_credential *other = view_credential(x->view, x->principal, SCRAM_SHA_256);
    if (!k || (other && other->rev > k->rev))
        k = other;
    if (!k || !scram_password_is(&k->keys, old)) {
        api_problem(x, 403, "password.wrong", "\"old_password\" is not the current password");
        return;
    }
    struct request *r = api_request_new(x, REQUEST_CREDENTIALS);
    struct api_pending *p = api_pending_new(x);
    set_password(x, r, x->principal, password, iterations);
    r->credentials.authority = CREDENTIALS_BY_USER;
    r->if_resource_version = k->rev;
    p->on_result = api_no_content_with_version;
    api_ask_catalogue(x, r, p);
}

void api_change_own_password(struct api_ctx *x)
{
    static const char *const members[] = {"old_password", "password", "iterations"};
    struct json_doc doc = {0};
    struct slice password;
    int64_t iterations;
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, 3) &&
        read_password(x, &doc, &password, &iterations) && has_shown_password(x)) {
        if (api_is_controller(x))
            replace_own_password(x, json_get_text(&doc, 0, "old_password", x->arena), password,
                                 iterations);
        else
            api_pass_on(x);
    }
    json_free(&doc);
}

void api_delete_user(struct api_ctx *x)
{
    struct slice name = existing_name(x);
    bool found;
    find_user(x->view, name, &found);
    if (!found) {
        answer_user(x, name, 200); /* 404 */
        return;
    }
    struct request *r = api_request_new(x, REQUEST_CREDENTIALS);
    struct request_credential *k = arena_zalloc(&r->arena, 1, sizeof *k);
    k->user = arena_copy(&r->arena, name);
    k->remove = true;
    r->credentials.item = k;
    r->credentials.n = 1;
    api_take_accept(x, r);
    ask(x, r, api_deletion_result(x));
}

/* ---- backups: password and token hashes, only for writ backup and writ restore ---- */

void api_export_users(struct api_ctx *x)
{
    struct json_writer w;
    if (!api_may_back_up(x))
        return;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "users");
    json_begin_array(&w);
    for (size_t i = 0; i < view_credentials_n(x->view); i++) {
        const struct view_credential *k = view_credential_at(x->view, i);
        size_t n = scram_key_bytes(k->keys.hash);
        json_begin_object(&w);
        json_member_string(&w, "name", k->user);
        json_name(&w, "mechanism");
        put_mechanism(&w, k->keys.hash);
        json_member_int(&w, "iterations", k->keys.iterations);
        json_member_base64url(&w, "salt", k->keys.salt, k->keys.salt_n);
        json_member_base64url(&w, "stored_key", k->keys.stored_key, n);
        json_member_base64url(&w, "server_key", k->keys.server_key, n);
        json_end_object(&w);
    }
    json_end_array(&w);
    api_export_tokens(x, &w);
    json_end_object(&w);
}

static bool take_bytes(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                       const char *name, uint8_t *out, size_t cap, size_t *n)
{
    uint32_t i = json_get(doc, object, name);
    return json_type(doc, i) == JSON_STRING &&
           base64url_get(json_string(doc, i, x->arena), out, cap, n);
}

static bool take_credential(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                            struct request_credential *k)
{
    struct scram_keys *keys = &k->keys;
    uint32_t name = json_get(doc, object, "name"), hash = json_get(doc, object, "mechanism");
    int64_t iterations;
    size_t stored, server;
    keys->hash = json_string_is(doc, hash, SLICE_LIT("SCRAM-SHA-512"))   ? SCRAM_SHA_512
                 : json_string_is(doc, hash, SLICE_LIT("SCRAM-SHA-256")) ? SCRAM_SHA_256
                                                                         : 0;
    if (json_type(doc, name) != JSON_STRING || !keys->hash ||
        !json_int64(doc, json_get(doc, object, "iterations"), &iterations) ||
        iterations < SCRAM_ITERATIONS_MIN || iterations > SCRAM_ITERATIONS_MAX ||
        !take_bytes(x, doc, object, "salt", keys->salt, sizeof keys->salt, &keys->salt_n) ||
        !take_bytes(x, doc, object, "stored_key", keys->stored_key, SCRAM_KEY_MAX, &stored) ||
        !take_bytes(x, doc, object, "server_key", keys->server_key, SCRAM_KEY_MAX, &server) ||
        stored != scram_key_bytes(keys->hash) || server != stored)
        return false;
    keys->iterations = (int32_t)iterations;
    k->user = json_string(doc, name, x->arena);
    return true;
}

static bool is_stored(const struct view *v, const struct request_credential *k)
{
    const struct view_credential *old = view_credential(v, k->user, k->keys.hash);
    size_t n = scram_key_bytes(k->keys.hash);
    return old && old->keys.iterations == k->keys.iterations &&
           slice_eq(slice_of(old->keys.salt, old->keys.salt_n),
                    slice_of(k->keys.salt, k->keys.salt_n)) &&
           memcmp(old->keys.stored_key, k->keys.stored_key, n) == 0 &&
           memcmp(old->keys.server_key, k->keys.server_key, n) == 0;
}

/* Gives each user exactly these credentials, so that no former password stays valid with the other
 * mechanism. Equal ones are left out, because writing them would close the user's connections. */
static void replace_credentials(struct api_ctx *x, struct request *r)
{
    const struct request_credential *given = r->credentials.item;
    size_t given_n = r->credentials.n, n = 0;
    struct request_credential *k = arena_zalloc(&r->arena, 2 * given_n + 1, sizeof *k);
    for (size_t i = 0; i < given_n; i++) {
        enum scram_hash other = given[i].keys.hash == SCRAM_SHA_256 ? SCRAM_SHA_512 : SCRAM_SHA_256;
        bool is_left = view_credential(x->view, given[i].user, other) != NULL;
        for (size_t j = 0; is_left && j < given_n; j++)
            is_left = given[j].keys.hash != other || !slice_eq(given[j].user, given[i].user);
        if (is_left || !is_stored(x->view, &given[i]))
            k[n++] = given[i];
        if (is_left)
            k[n++] = (struct request_credential){
                .user = given[i].user, .keys.hash = other, .remove = true};
    }
    r->credentials.item = k;
    r->credentials.n = n;
}

static bool take_users(struct api_ctx *x, const struct json_doc *doc, bool replaces,
                       struct request *r)
{
    uint32_t list = json_get(doc, 0, "users");
    struct request_credential *k =
        arena_zalloc(&r->arena, CATALOGUE_CREDENTIALS_ASKED_MAX, sizeof *k);
    r->credentials.item = k;
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct request_credential *one = &k[r->credentials.n];
        bool found;
        if (r->credentials.n == CATALOGUE_CREDENTIALS_ASKED_MAX / (replaces ? 2 : 1) ||
            !take_credential(x, doc, i, one))
            return false;
        one->user = arena_copy(&r->arena, one->user);
        find_user(x->view, one->user, &found);
        r->credentials.n += !found || replaces;
    }
    if (replaces)
        replace_credentials(x, r);
    return json_type(doc, list) == JSON_ARRAY;
}

static bool take_switch(struct api_ctx *x, const struct json_doc *doc, const char *name, bool *out)
{
    uint32_t i = json_get(doc, 0, name);
    *out = json_type(doc, i) == JSON_TRUE;
    if (i == JSON_NONE || *out || json_type(doc, i) == JSON_FALSE)
        return true;
    api_problem(x, 422, "value.invalid", "\"%s\" must be true or false", name);
    return false;
}

/* Also for writ user import. Without "replace", existing users keep their current password. */
void api_restore_users(struct api_ctx *x)
{
    static const char *const members[] = {"users", "replace", "dry_run"};
    struct json_doc doc = {0};
    bool replaces, is_dry_run;
    if (!api_body(x, &doc) || !api_known_members(x, &doc, 0, members, 3) ||
        !take_switch(x, &doc, "replace", &replaces) ||
        !take_switch(x, &doc, "dry_run", &is_dry_run)) {
        json_free(&doc);
        return;
    }
    struct request *r = api_request_new(x, REQUEST_CREDENTIALS);
    bool good = take_users(x, &doc, replaces, r);
    json_free(&doc);
    if (!good)
        api_problem(x, 422, "users.invalid",
                    "\"users\" must be a list of at most %d users in the backup format",
                    CATALOGUE_CREDENTIALS_ASKED_MAX / (replaces ? 2 : 1));
    else if (r->credentials.n == 0)
        x->resp->status = 204;
    if (!good || r->credentials.n == 0) {
        request_free(r);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    r->dry_run = is_dry_run;
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}
