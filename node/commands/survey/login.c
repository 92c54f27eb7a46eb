#include "commands/survey/login.h"

#include "apiclient/answer.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/uri_parts.h"
#include "commands/client/route.h"
#include "commands/migrate/registry_source.h"
#include "mirror/source/bearer.h"
#include "mirror/source/source_handshake.h"
#include "os/clock.h"
#include "os/files.h"

#include <openssl/rand.h>

enum { TOKEN_MAX_BYTES = 64 << 10, HANDSHAKE_STEPS_MAX = 16 };

static const struct handshake_terms survey_terms = {
    .client_id = "writ-survey",
    .client = "a survey",
    .check_address = "check the address",
    .check_login = "check sasl.jaas.config",
    .add_login = "set security.protocol and sasl.jaas.config in the file of --command-config",
    .remove_login = "change security.protocol",
    .change_mechanism = "change sasl.mechanism",
    .tls = "security.protocol in the file of --command-config",
    .certificate = "ssl.keystore.location"};

/* The client credentials grant (RFC 6749 section 4.4). The issuer is verified with the system's
 * authorities and those of the brokers. */
static int request_token(struct survey_settings *s, struct bytes *response, struct err *err)
{
    struct registry_source issuer = {0};
    struct bytes fields = {0}, form = {0};
    const struct tls_settings tls = {.authorities = s->tls.authorities, .trusts_system = true};
    int status = 0, rc = registry_source_open(&issuer, s->token.url, err);
    if (rc != 0)
        return rc;
    https_set_tls(issuer.server, &tls);
    https_patience(issuer.server, s->timeout_ms, s->timeout_ms);
    bytes_add_str(&fields, "Content-Type: application/x-www-form-urlencoded\r\n"
                           "Accept: application/json\r\nAuthorization: Basic ");
    base64_add_secret(
        &fields, slice_str(arena_printf(&s->arena, "%s:%s", s->token.client_id, s->token.secret)));
    bytes_add_str(&fields, "\r\n");
    bytes_add_str(&form, "?grant_type=client_credentials");
    query_add(&form, "scope", *s->token.scope != '\0' ? s->token.scope : NULL);
    struct slice path = uri_parse(slice_str(s->token.url)).path; /* with a final slash */
    rc = https_call(issuer.server, "POST", path.n > 0 ? (const char *)path.p : "/",
                    bytes_slice(&fields), slice_from(bytes_slice(&form), 1), TOKEN_MAX_BYTES,
                    &status, response, err);
    if (rc == 0 && status != 200)
        rc = err_set(err, ERR_DENIED, "%s responds with %d; check clientId, clientSecret and scope",
                     https_host(issuer.server), status);
    https_free(issuer.server);
    bytes_free(&fields);
    bytes_free(&form);
    return rc;
}

/* Each connection gets a new token, so none expires during a long survey. */
static int renew_token(struct survey_settings *s, struct err *err)
{
    struct bytes text = {0};
    struct slice path = slice_str(s->token.url);
    int rc = slice_take(&path, "file://") || slice_take(&path, "file:")
                 ? file_read_text(arena_strdup(&s->arena, percent_decode(path, false, &s->arena)),
                                  TOKEN_MAX_BYTES, &text, err)
                 : request_token(s, &text, err);
    struct slice kept = arena_copy(&s->arena, bytes_slice(&text));
    bytes_free(&text);
    s->credential.password = bearer_parse(kept, clock_now_ms(), &s->arena).token;
    if (rc == 0 && s->credential.password.n == 0)
        rc = err_set(err, ERR_DENIED, "it gives neither a token nor JSON with an access_token");
    return rc != 0 ? err_set(err, ERR_DENIED, "sasl.oauthbearer.token.endpoint.url: %s", err->msg)
                   : 0;
}

static int exchange_handshake(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    struct handshake h = {.credential = s->uses_login ? &s->credential : NULL,
                          .terms = &survey_terms,
                          .uses_tls = s->uses_tls};
    struct bytes request = {0}, response = {0};
    struct arena arena;
    enum handshake_next next = HANDSHAKE_SEND;
    int has_nonce = RAND_bytes(h.nonce, sizeof h.nonce);
    ASSERT(has_nonce == 1);
    arena_init(&arena, 0);
    handshake_begin(&h, &request);
    for (int step = 0; next == HANDSHAKE_SEND; step++) {
        if (step == HANDSHAKE_STEPS_MAX ||
            !route_exchange(n->stream, bytes_slice(&request), s->timeout_ms, &response)) {
            handshake_explain_failure(&h, stream_why(n->stream));
            break;
        }
        bytes_clear(&request);
        next = handshake_take(&h, bytes_slice(&response), &arena, &request);
    }
    for (size_t i = 0; i < WIRE_API_SLOTS; i++)
        n->newest_version[i] = h.offered[i].last;
    handshake_end(&h);
    arena_free(&arena);
    bytes_free(&request);
    bytes_free(&response);
    if (next == HANDSHAKE_DONE)
        return 0;
    return err_set(err, next == HANDSHAKE_FAILED ? ERR_DENIED : ERR_UNAVAILABLE, "%s",
                   h.problem.detail);
}

static int open_stream(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    bool lacks_tls = false;
    const struct stream_to to = {.host = n->target.host,
                                 .port = n->target.port,
                                 .tls = s->uses_tls,
                                 .lacks_tls = &lacks_tls,
                                 .timeout_ms = s->timeout_ms};
    if (strchr(to.host, '/') != NULL) /* a broker must not direct us to a local socket */
        return err_set(err, ERR_INVALID, "this is not a host name");
    int rc = stream_open_with(&to, &s->tls, &n->stream, err);
    if (lacks_tls)
        return err_set(err, rc, "this listener has no TLS; change security.protocol");
    if (rc == ERR_DENIED)
        return err_set(err, rc,
                       "%s; check ssl.truststore.location and the host name, or accept any name "
                       "with ssl.endpoint.identification.algorithm=",
                       err->msg);
    if (rc != 0)
        return err_set(err, rc, "%s; check the address%s", err->msg,
                       s->uses_tls ? ", security.protocol and any client certificate" : "");
    return rc;
}

int survey_log_in(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    int rc = open_stream(s, n, err);
    if (rc == 0 && s->uses_login && s->credential.mechanism == SASL_OAUTHBEARER)
        rc = renew_token(s, err);
    if (rc == 0)
        rc = exchange_handshake(s, n, err);
    if (rc == 0)
        return 0;
    kafka_hang_up(n);
    return err_wrap(err, "%s port %s", n->target.host, n->target.port);
}
