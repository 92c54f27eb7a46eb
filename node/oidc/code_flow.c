#include "oidc/code_flow.h"

#include "base/arena.h"
#include "base/base64.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/json_value.h"
#include "base/percent.h"
#include "httpclient/keyfile.h"
#include "oidc/oidc.h"
#include "oidc/source.h"

#include <ctype.h>

static void add_parameter(struct bytes *out, const char *name, const char *value)
{
    bytes_printf(out, "&%s=", name);
    percent_encode(out, slice_str(value), "");
}

static struct source source_of(const struct code_client *c)
{
    return (struct source){
        .issuer = c->issuer, .keys = "", .authorities = c->authorities, .token_file = ""};
}

static int find_endpoint(const struct code_client *c, const char *member, char url[SOURCE_URL_MAX],
                         struct err *err)
{
    struct source s = source_of(c);
    if (source_discover(&s, member, url, err) == 0 && oidc_check_source(url, err) == 0)
        return 0;
    err->code = ERR_UNAVAILABLE;
    return err_wrap(err, "the issuer cannot be used");
}

int code_flow_url(const struct code_client *c, const char *challenge, struct bytes *url,
                  struct err *err)
{
    char endpoint[SOURCE_URL_MAX];
    int rc = find_endpoint(c, "authorization_endpoint", endpoint, err);
    if (rc != 0)
        return rc;
    bytes_printf(url, "%s%cresponse_type=code", endpoint, strchr(endpoint, '?') ? '&' : '?');
    add_parameter(url, "client_id", c->id);
    add_parameter(url, "redirect_uri", c->redirect_uri);
    add_parameter(url, "scope", c->scope);
    add_parameter(url, "state", challenge);
    add_parameter(url, "code_challenge", challenge);
    add_parameter(url, "code_challenge_method", "S256");
    if (*c->parameters)
        bytes_printf(url, "&%s", c->parameters);
    return 0;
}

/* RFC 6749, 2.3.1: both parts are form-encoded first. */
static int add_secret(const struct code_client *c, struct bytes *fields, struct err *err)
{
    struct bytes secret = {0}, pair = {0};
    int rc = keyfile_read_secret(c->secret_file, &secret, err);
    if (rc == 0) {
        percent_encode(&pair, slice_str(c->id), "");
        bytes_add_u8(&pair, ':');
        percent_encode(&pair, slice_str(bytes_cstr(&secret)), "");
        bytes_add_str(fields, "Authorization: Basic ");
        base64_add_secret(fields, bytes_slice(&pair));
        bytes_add_str(fields, "\r\n");
    }
    bytes_free(&secret);
    bytes_free(&pair);
    return rc != 0 ? err_wrap(err, "oauth-console-secret-file") : 0;
}

static int read_tokens(int status, struct slice body, struct code_tokens *out, struct err *err)
{
    struct json_doc doc = {0};
    struct arena a;
    int rc = 0;
    arena_init(&a, 0);
    if (json_parse(&doc, body, NULL, NULL) != 0 || json_type(&doc, 0) != JSON_OBJECT) {
        rc =
            err_set(err, ERR_UNAVAILABLE, "the issuer's token endpoint returned status %d", status);
    } else if (status != 200) {
        struct slice code = json_get_text(&doc, 0, "error", &a),
                     why = json_get_text(&doc, 0, "error_description", &a);
        rc = err_set(err, status >= 500 || status == 429 ? ERR_UNAVAILABLE : ERR_DENIED,
                     "the issuer rejected the sign-in: %.*s %.*s", SLICE_FMT(code), SLICE_FMT(why));
    } else {
        bytes_add_slice(&out->access, json_get_text(&doc, 0, "access_token", &a));
        bytes_add_slice(&out->id, json_get_text(&doc, 0, "id_token", &a));
        bytes_add_slice(&out->refresh, json_get_text(&doc, 0, "refresh_token", &a));
        bytes_add_slice(&out->scope, json_get_text(&doc, 0, "scope", &a));
    }
    json_free(&doc);
    arena_free(&a);
    return rc;
}

/* Frees the form. */
static int request_tokens(const struct code_client *c, struct bytes form, struct code_tokens *out,
                          struct err *err)
{
    char endpoint[SOURCE_URL_MAX];
    struct source s = source_of(c);
    struct bytes fields = {0}, body = {0};
    int status = 0, rc = find_endpoint(c, "token_endpoint", endpoint, err);
    bytes_add_str(&fields, "Content-Type: application/x-www-form-urlencoded\r\n"
                           "Accept: application/json\r\n");
    if (!*c->secret_file)
        add_parameter(&form, "client_id", c->id);
    else if (rc == 0)
        rc = add_secret(c, &fields, err);
    if (rc == 0)
        rc = source_exchange(&s, endpoint, bytes_slice(&fields), bytes_slice(&form), &status, &body,
                             err);
    if (rc == 0)
        rc = read_tokens(status, bytes_slice(&body), out, err);
    bytes_free(&fields);
    bytes_free(&form);
    bytes_free(&body);
    return rc;
}

int code_flow_redeem(const struct code_client *c, const char *code, const char *verifier,
                     struct code_tokens *out, struct err *err)
{
    struct bytes form = {0};
    bytes_add_str(&form, "grant_type=authorization_code");
    add_parameter(&form, "code", code);
    add_parameter(&form, "redirect_uri", c->redirect_uri);
    add_parameter(&form, "code_verifier", verifier);
    return request_tokens(c, form, out, err);
}

int code_flow_refresh(const struct code_client *c, const char *refresh_token,
                      struct code_tokens *out, struct err *err)
{
    struct bytes form = {0};
    bytes_add_str(&form, "grant_type=refresh_token");
    add_parameter(&form, "refresh_token", refresh_token);
    return request_tokens(c, form, out, err);
}

void code_tokens_free(struct code_tokens *t)
{
    bytes_free(&t->access);
    bytes_free(&t->id);
    bytes_free(&t->refresh);
    bytes_free(&t->scope);
}

int code_flow_user_info(const struct code_client *c, struct slice access_token, bool required,
                        struct bytes *out, struct err *err)
{
    char endpoint[SOURCE_URL_MAX];
    struct source s = source_of(c);
    struct bytes fields = {0};
    for (size_t i = 0; i < access_token.n; i++)
        if (!isprint(access_token.p[i]))
            return err_set(err, ERR_DENIED, "the access token has control characters");
    int status = 0, rc = source_discover(&s, "userinfo_endpoint", endpoint, err);
    if (rc != 0)
        return rc == ERR_UNSUPPORTED ? 0 : rc;
    bytes_printf(&fields, "Accept: application/json\r\nAuthorization: Bearer %.*s\r\n",
                 SLICE_FMT(access_token));
    rc = source_exchange(&s, endpoint, bytes_slice(&fields), SLICE_NULL, &status, out, err);
    bytes_free(&fields);
    if (rc != 0 || status == 200)
        return rc;
    bytes_clear(out);
    bool rejected = status == 400 || status == 401 || status == 403;
    if (rejected && !required)
        return 0;
    return err_set(err, rejected ? ERR_DENIED : ERR_UNAVAILABLE,
                   "the issuer's UserInfo endpoint returned status %d", status);
}
