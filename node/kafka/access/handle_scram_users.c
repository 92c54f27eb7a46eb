/* DescribeUserScramCredentials, AlterUserScramCredentials (50, 51; KIP-554): let Kafka's tools
 * manage the users that log in with a password. Clients send the salted password, never the
 * password itself. */
#include "kafka/admin.h"
#include "kafka/handlers.h"

#include <stdlib.h>

/* ---- Describe ---- */

static void put_user(const struct broker *b, struct arena *a, struct slice user,
                     struct wire_describe_user_scram_credentials_response_result *out)
{
    *out = wire_describe_user_scram_credentials_response_result_default;
    out->user = user;
    out->error_message = SLICE_NULL;
    out->credential_infos = arena_alloc(a, SCRAM_SHA_512 * sizeof *out->credential_infos);
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *k = view_credential(b->view, user, (enum scram_hash)hash);
        if (!k)
            continue;
        out->credential_infos[out->credential_infos_n++] =
            (struct wire_describe_user_scram_credentials_response_credential){
                .mechanism = (int8_t)hash, .iterations = k->keys.iterations};
    }
    if (out->credential_infos_n)
        return;
    out->error_code = WIRE_E_RESOURCE_NOT_FOUND;
    out->error_message = SLICE_LIT("there is no such user");
}

static void put_all(const struct broker *b, struct arena *a,
                    struct wire_describe_user_scram_credentials_response *resp)
{
    size_t n = view_credentials_n(b->view);
    resp->results = arena_alloc(a, (n + 1) * sizeof *resp->results);
    for (size_t i = 0; i < n; i++) {
        struct slice user = view_credential_at(b->view, i)->user;
        if (i == 0 || !slice_eq(user, view_credential_at(b->view, i - 1)->user))
            put_user(b, a, user, &resp->results[resp->results_n++]);
    }
}

static void describe_scram_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_user_scram_credentials_request *req = row->request;
    struct wire_describe_user_scram_credentials_response resp =
        wire_describe_user_scram_credentials_response_default;
    const char *message = NULL;
    resp.error_code =
        access_refused_text(b, row, ACCESS_DESCRIBE, ACCESS_SECRET, SLICE_NULL, &message);
    if (!resp.error_code && req->users_n > 0)
        resp.error_code = admin_check_number(req->users_n, &message);
    resp.error_message = text_or_null(message);
    if (!resp.error_code && req->users_n <= 0) {
        put_all(b, &row->arena, &resp);
    } else if (!resp.error_code) {
        resp.results_n = req->users_n;
        resp.results = arena_alloc(&row->arena, (size_t)resp.results_n * sizeof *resp.results);
        for (int32_t i = 0; i < resp.results_n; i++)
            put_user(b, &row->arena, req->users[i].name, &resp.results[i]);
    }
    row_answer(b, row, &resp);
}

const struct handler handler_describe_user_scram_credentials = {
    .begin = describe_scram_begin,
};

/* ---- Alter: all edits to one user form one change ---- */

struct wish {
    struct slice user;
    struct request_credential credential;
    int16_t error;
    const char *message;
};

static int16_t wrong(struct wish *w, int16_t error, const char *message)
{
    w->message = message;
    return w->error = error;
}

static void want_deletion(const struct broker *b, struct wish *w,
                          const struct wire_alter_user_scram_credentials_request_deletion *d)
{
    w->user = w->credential.user = d->name;
    w->credential.remove = true;
    w->credential.keys.hash = (enum scram_hash)d->mechanism;
    if (!scram_key_bytes(w->credential.keys.hash))
        wrong(w, WIRE_E_UNSUPPORTED_SASL_MECHANISM, "no such mechanism");
    else if (!view_credential(b->view, d->name, w->credential.keys.hash))
        wrong(w, WIRE_E_RESOURCE_NOT_FOUND, "the user has no such credential");
}

static void want_upsertion(struct wish *w,
                           const struct wire_alter_user_scram_credentials_request_upsertion *u)
{
    struct scram_keys *keys = &w->credential.keys;
    w->user = w->credential.user = u->name;
    keys->hash = (enum scram_hash)u->mechanism;
    keys->iterations = u->iterations;
    if (!scram_key_bytes(keys->hash))
        wrong(w, WIRE_E_UNSUPPORTED_SASL_MECHANISM, "no such mechanism");
    else if (u->name.n == 0)
        wrong(w, WIRE_E_UNACCEPTABLE_CREDENTIAL, "the user name is empty");
    else if (u->iterations < SCRAM_ITERATIONS_MIN || u->iterations > SCRAM_ITERATIONS_MAX)
        wrong(w, WIRE_E_UNACCEPTABLE_CREDENTIAL,
              "the number of iterations must be from 4096 to 16384");
    else if (u->salt.n == 0 || u->salt.n > SCRAM_SALT_MAX ||
             !scram_keys_of_salted(keys, u->salted_password))
        wrong(w, WIRE_E_UNACCEPTABLE_CREDENTIAL,
              "the salt must have 1 to 128 bytes, and the salted password the length of the hash");
    if (w->error)
        return;
    memcpy(keys->salt, u->salt.p, u->salt.n);
    keys->salt_n = u->salt.n;
}

static int compare_wishes(const void *a, const void *b)
{
    const struct wish *x = a, *y = b;
    int cmp = slice_cmp(x->user, y->user);
    return cmp ? cmp : (int)x->credential.keys.hash - (int)y->credential.keys.hash;
}

static void alter_finish(struct broker *b, struct request_row *row)
{
    const struct admin_work *work = row->work;
    struct wire_alter_user_scram_credentials_response resp =
        wire_alter_user_scram_credentials_response_default;
    resp.results = arena_alloc(&row->arena, (work->n + 1) * sizeof *resp.results);
    for (uint32_t i = 0; i < work->n; i++) {
        struct wire_alter_user_scram_credentials_response_result *o =
            &resp.results[resp.results_n++];
        *o = wire_alter_user_scram_credentials_response_result_default;
        o->user = work->item[i].name;
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
    }
    row_answer(b, row, &resp);
}

/* Validates and submits the n edits of one user. */
static void ask_user(struct broker *b, struct request_row *row, uint32_t item, struct wish *w,
                     size_t n)
{
    for (size_t i = 1; i < n; i++)
        if (!w[i].error && w[i].credential.keys.hash == w[i - 1].credential.keys.hash)
            wrong(&w[i], WIRE_E_DUPLICATE_RESOURCE,
                  "a request may change each credential only once");
    for (size_t i = 0; i < n; i++) {
        if (w[i].error) {
            admin_settle(row, item, w[i].error, w[i].message);
            return;
        }
    }
    struct request *r = request_new(REQUEST_CREDENTIALS);
    struct request_credential *list = arena_alloc(&r->arena, n * sizeof *list);
    for (size_t i = 0; i < n; i++) {
        list[i] = w[i].credential;
        list[i].user = arena_copy(&r->arena, w[i].user);
    }
    r->credentials.item = list;
    r->credentials.n = n;
    admin_ask(b, row, item, r);
}

static void alter_scram_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_user_scram_credentials_request *req = row->request;
    size_t n = (size_t)req->deletions_n + (size_t)req->upsertions_n, users = 0;
    struct wish *w = arena_zalloc(&row->arena, n + 1, sizeof *w);
    const char *message = NULL;
    int16_t refused =
        access_refused_text(b, row, ACCESS_ALTER, ACCESS_SECRET, SLICE_NULL, &message);
    if (!refused)
        refused = admin_check_number(n < INT32_MAX ? (int32_t)n : INT32_MAX, &message);
    for (int32_t i = 0; i < req->deletions_n; i++)
        want_deletion(b, &w[i], &req->deletions[i]);
    for (int32_t i = 0; i < req->upsertions_n; i++)
        want_upsertion(&w[req->deletions_n + i], &req->upsertions[i]);
    if (n)
        qsort(w, n, sizeof *w, compare_wishes);
    for (size_t i = 0; i < n; i++)
        users += i == 0 || !slice_eq(w[i].user, w[i - 1].user);
    struct admin_work *work = admin_begin(row, (uint32_t)users, alter_finish);
    uint32_t item = 0;
    for (size_t from = 0, to; from < n; from = to, item++) {
        for (to = from + 1; to < n && slice_eq(w[to].user, w[from].user); to++)
            ;
        work->item[item].name = w[from].user;
        work->item[item].kind = "User";
        if (refused)
            admin_settle(row, item, refused, message);
        else
            ask_user(b, row, item, &w[from], to - from);
    }
    admin_wait(b, row, 0);
}

const struct handler handler_alter_user_scram_credentials = {
    .begin = alter_scram_begin,
    .expire = admin_expire,
};
