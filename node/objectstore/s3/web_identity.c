#include "objectstore/s3/web_identity.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/percent.h"
#include "base/uri_parts.h"
#include "httpclient/https.h"
#include "objectstore/s3/address.h"
#include "objectstore/s3/credential_sources.h"
#include "objectstore/s3/response.h"
#include "os/files.h"

enum { TOKEN_MAX_BYTES = 64 << 10, RESPONSE_MAX_BYTES = 256 << 10, CALL_MS = 8000 };

bool s3_web_identity_init(struct s3_web_identity *w, const char *region)
{
    *w = (struct s3_web_identity){.token_file = s3_variable("AWS_WEB_IDENTITY_TOKEN_FILE", NULL),
                                  .role = s3_variable("AWS_ROLE_ARN", NULL),
                                  .session_name = s3_variable("AWS_ROLE_SESSION_NAME", NULL),
                                  .endpoint =
                                      s3_variable("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL")};
    if (w->token_file == NULL || w->role == NULL) {
        s3_web_identity_free(w);
        return false;
    }
    if (w->session_name == NULL)
        w->session_name = mem_strdup("writ");
    if (w->endpoint == NULL) {
        struct bytes url = {0};
        bytes_printf(&url, "https://sts.%s.%s", region, s3_amazon_domain(region));
        w->endpoint = mem_strdup(bytes_cstr(&url));
        bytes_free(&url);
    }
    return true;
}

void s3_web_identity_free(struct s3_web_identity *w)
{
    mem_free(w->token_file);
    mem_free(w->role);
    mem_free(w->session_name);
    mem_free(w->endpoint);
    *w = (struct s3_web_identity){0};
}

bool s3_web_identity_parse(struct slice body, struct s3_keys *keys)
{
    struct bytes access_key = {0}, secret_key = {0}, token = {0}, expiration = {0};
    struct slice xml;
    int64_t expires_ms = 0;
    bool ok =
        s3_xml_next(&body, "Credentials", &xml) && s3_xml_text(xml, "AccessKeyId", &access_key) &&
        s3_xml_text(xml, "SecretAccessKey", &secret_key) &&
        s3_xml_text(xml, "SessionToken", &token) && s3_xml_text(xml, "Expiration", &expiration) &&
        time_parse(slice_str(bytes_cstr(&expiration)), &expires_ms) && expires_ms > 0 &&
        s3_keys_set(keys, bytes_slice(&access_key), bytes_slice(&secret_key), bytes_slice(&token));
    if (ok)
        keys->expires_ms = expires_ms;
    bytes_free(&access_key);
    s3_secret_free(&secret_key);
    s3_secret_free(&token);
    bytes_free(&expiration);
    return ok;
}

static int add_form(const struct s3_web_identity *w, struct bytes *form, struct err *err)
{
    struct bytes token = {0};
    int rc = file_read_text(w->token_file, TOKEN_MAX_BYTES, &token, err);
    while (token.n > 0 && token.p[token.n - 1] <= ' ')
        token.n--;
    if (rc == 0 && token.n == 0)
        rc = err_set(err, ERR_INVALID, "%s is empty", w->token_file);
    bytes_add_str(form, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
    percent_encode(form, slice_str(w->role), "");
    bytes_add_str(form, "&RoleSessionName=");
    percent_encode(form, slice_str(w->session_name), "");
    bytes_add_str(form, "&WebIdentityToken=");
    percent_encode(form, bytes_slice(&token), "");
    s3_secret_free(&token);
    return rc != 0 ? err_wrap(err, "AWS_WEB_IDENTITY_TOKEN_FILE") : 0;
}

/* *path is the rest of the endpoint. */
static int open_client(const char *endpoint, struct https **out, const char **path, struct err *err)
{
    const char *host = (const char *)uri_parse_server(slice_str(endpoint)).authority.p;
    size_t n = (size_t)(host - endpoint) + strcspn(host, "/"); /* https_new rejects a query */
    if (memchr(endpoint, '@', n) != NULL)
        return err_set(err, ERR_INVALID, "the endpoint must not contain a user name or password");
    char *server = mem_strndup(endpoint, n);
    int rc = https_new(server, NULL, out, err);
    mem_free(server);
    *path = endpoint[n] != '\0' ? endpoint + n : "/";
    return rc;
}

static int read_response(int status, struct slice body, struct s3_keys *keys, struct err *err)
{
    struct s3_error e;
    if (status == 200)
        return s3_web_identity_parse(body, keys)
                   ? 0
                   : err_set(err, ERR_UNAVAILABLE, "the response contains no credentials");
    s3_error_parse(&e, status, body);
    bool is_transient = s3_error_is_transient(&e) || s3_error_is(&e, "Throttling") ||
                        s3_error_is(&e, "IDPCommunicationError");
    return err_set(err, is_transient ? ERR_UNAVAILABLE : ERR_DENIED, "%d %s: %s", status, e.code,
                   e.message);
}

int s3_web_identity_assume(const struct s3_web_identity *w, bool (*stopped)(void *arg), void *arg,
                           struct s3_keys *keys, struct err *err)
{
    struct bytes form = {0}, response = {0};
    struct https *client = NULL;
    const char *path = NULL;
    int status = 0, rc = add_form(w, &form, err);
    if (rc == 0)
        rc = open_client(w->endpoint, &client, &path, err);
    if (rc == 0) {
        https_patience(client, CALL_MS, CALL_MS);
        https_stopped(client, stopped, arg);
        rc = https_call(client, "POST", path,
                        SLICE_LIT("Content-Type: application/x-www-form-urlencoded\r\n"),
                        bytes_slice(&form), RESPONSE_MAX_BYTES, &status, &response, err);
    }
    if (rc == 0)
        rc = read_response(status, bytes_slice(&response), keys, err);
    https_free(client);
    s3_secret_free(&form);
    s3_secret_free(&response);
    if (rc == 0)
        return 0;
    err->code = rc == ERR_UNAVAILABLE ? ERR_UNAVAILABLE : ERR_DENIED;
    return err_wrap(err, "cannot assume the role %s with STS", w->role);
}
