#include "mirror/source/source_handshake.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "wire/client_ids.h"
#include "wire/error.h"

enum {
    API_VERSIONS_VERSION = 2,
    METADATA_WITHOUT_CREATION_VERSION = 4, /* an older request can create a topic */
    QUOTED_MAX_BYTES = 160,
};

static const struct version_range spoken[WIRE_API_SLOTS] = {
    [WIRE_PRODUCE] = {7, 9},
    [WIRE_FETCH] = {11, 13},
    [WIRE_LIST_OFFSETS] = {4, 7},
    [WIRE_METADATA] = {7, 12},
    [WIRE_OFFSET_COMMIT] = {6, 8},
    [WIRE_OFFSET_FETCH] = {5, 7},
    [WIRE_FIND_COORDINATOR] = {1, 3},
    [WIRE_DESCRIBE_GROUPS] = {0, 5},
    [WIRE_LIST_GROUPS] = {0, 4},
    [WIRE_SASL_HANDSHAKE] = {1, 1},
    [WIRE_API_VERSIONS] = {API_VERSIONS_VERSION, API_VERSIONS_VERSION},
    [WIRE_INIT_PRODUCER_ID] = {0, 4},
    [WIRE_OFFSET_FOR_LEADER_EPOCH] = {2, 4},
    [WIRE_DESCRIBE_ACLS] = {1, 3},
    [WIRE_CREATE_ACLS] = {1, 3},
    [WIRE_DELETE_ACLS] = {1, 3},
    [WIRE_DESCRIBE_PRODUCERS] = {0, 0},
    [WIRE_DESCRIBE_CONFIGS] = {1, 4},
    [WIRE_DESCRIBE_CLIENT_QUOTAS] = {0, 1},
    [WIRE_SASL_AUTHENTICATE] = {0, 2},
    [WIRE_DESCRIBE_USER_SCRAM_CREDENTIALS] = {0, 0},
    [WIRE_SLOT((int)WIRE_SITE)] = {0, 0},
};

#define FAIL(h, ...) (mirror_problem_set(&(h)->problem, __VA_ARGS__), HANDSHAKE_FAILED)

static struct handshake_terms terms_of(const struct handshake *h)
{
    if (h->terms)
        return *h->terms;
    return (struct handshake_terms){.client_id = WIRE_CLIENT_LINK,
                                    .client = "a link",
                                    .check_address =
                                        "check the address, and that every node can reach it",
                                    .check_login = "check source.login and the link's secret",
                                    .add_login = "set source.login",
                                    .remove_login = "remove source.login",
                                    .change_mechanism = "change source.login.mechanism",
                                    .tls = "remove `tls: off`",
                                    .certificate = "source.tls.certificate"};
}

static bool has_slot(int16_t api_key)
{
    return (api_key >= 0 && api_key < WIRE_PRIVATE_SLOT) || api_key == WIRE_SITE;
}

bool handshake_encode(struct handshake *h, int16_t api_key, int16_t max_version, const void *body,
                      struct bytes *out)
{
    ASSERT(has_slot(api_key));
    const char *name = wire_api_find(api_key)->name;
    struct version_range own = spoken[WIRE_SLOT(api_key)], offered = h->offered[WIRE_SLOT(api_key)];
    if (max_version > 0 && (max_version < own.last || api_key == WIRE_OFFSET_FETCH))
        own.last = max_version;
    if (api_key == WIRE_METADATA && terms_of(h).accepts_old_brokers)
        own.first = METADATA_WITHOUT_CREATION_VERSION;
    int16_t version = (int16_t)min_i64(own.last, offered.last);
    if (version < own.first || version < offered.first) {
        mirror_problem_set(&h->problem, "link.protocol",
                           "it does not offer %s in versions %d to %d; %s needs a broker's "
                           "client listener, of Kafka %s or later",
                           name, own.first, own.last, terms_of(h).client,
                           terms_of(h).accepts_old_brokers ? "2.0" : "2.8");
        return false;
    }
    h->request =
        (struct wire_request_header){.api_key = api_key,
                                     .api_version = version,
                                     .correlation_id = h->request.correlation_id % INT32_MAX + 1,
                                     .client_id = slice_str(terms_of(h).client_id)};
    size_t start = wire_begin_request(out, &h->request);
    if (wire_encode_request(api_key, version, body, out) != 0) {
        mirror_problem_set(&h->problem, "link.protocol", "a name is too long for %s", name);
        return false;
    }
    wire_end_frame(out, start, 0);
    return true;
}

void *source_decode(const struct wire_request_header *request, struct slice frame, struct arena *a)
{
    int16_t key = request->api_key, version = request->api_version;
    int32_t id;
    struct slice body;
    struct err err;
    void *response;
    bool is_valid = wire_decode_response_header(frame, key, version, &id, &body, &err) == 0 &&
                    id == request->correlation_id &&
                    wire_decode_response(key, version, body, a, &response, &err) == 0;
    return is_valid ? response : NULL;
}

static enum handshake_next ask(struct handshake *h, int16_t api_key, const void *body,
                               struct bytes *out)
{
    return handshake_encode(h, api_key, 0, body, out) ? HANDSHAKE_SEND : HANDSHAKE_FAILED;
}

static enum handshake_next ask_for_brokers(struct handshake *h, struct bytes *out)
{
    return ask(h, WIRE_METADATA, &(struct wire_metadata_request){0}, out);
}

/* Frees the message. */
static enum handshake_next authenticate(struct handshake *h, struct bytes *message,
                                        struct bytes *out)
{
    struct wire_sasl_authenticate_request body = {.auth_bytes = bytes_slice(message)};
    enum handshake_next next = ask(h, WIRE_SASL_AUTHENTICATE, &body, out);
    bytes_free(message);
    return next;
}

void handshake_begin(struct handshake *h, struct bytes *out)
{
    for (size_t i = 0; i < WIRE_API_SLOTS; i++)
        h->offered[i].last = -1;
    h->offered[WIRE_API_VERSIONS] = spoken[WIRE_API_VERSIONS];
    (void)ask(h, WIRE_API_VERSIONS, &wire_api_versions_request_default, out);
}

static enum handshake_next
take_versions(struct handshake *h, const struct wire_api_versions_response *r, struct bytes *out)
{
    if (r->error_code != 0)
        return FAIL(h, "link.protocol", "it responds to ApiVersions with %s",
                    wire_error_name(r->error_code));
    for (int32_t i = 0; i < r->api_keys_n; i++) {
        const struct wire_api_versions_response_api *api = &r->api_keys[i];
        if (has_slot(api->api_key))
            h->offered[WIRE_SLOT(api->api_key)] =
                (struct version_range){api->min_version, api->max_version};
    }
    if (!h->credential)
        return ask_for_brokers(h, out);
    struct wire_sasl_handshake_request body = {
        .mechanism = slice_str(sasl_mechanism_name(h->credential->mechanism))};
    return ask(h, WIRE_SASL_HANDSHAKE, &body, out);
}

static enum handshake_next take_mechanisms(struct handshake *h,
                                           const struct wire_sasl_handshake_response *r,
                                           struct bytes *out)
{
    struct bytes text = {0}, message = {0};
    if (r->error_code == WIRE_E_ILLEGAL_SASL_STATE || (r->error_code != 0 && r->mechanisms_n <= 0))
        return FAIL(h, "link.login", "this listener has no SASL login; %s, or use another port",
                    terms_of(h).remove_login);
    if (r->error_code != 0) {
        for (int32_t i = 0; i < r->mechanisms_n && text.n < QUOTED_MAX_BYTES; i++)
            bytes_printf(&text, "%s%.*s", i > 0 ? ", " : "", SLICE_FMT(r->mechanisms[i]));
        mirror_problem_set(&h->problem, "link.login", "it does not offer %s, but %s; %s",
                           sasl_mechanism_name(h->credential->mechanism), bytes_cstr(&text),
                           terms_of(h).change_mechanism);
        bytes_free(&text);
        return HANDSHAKE_FAILED;
    }
    if (h->credential->password.n == 0)
        return FAIL(h, "link.no-secret", "the login needs a %s",
                    h->credential->mechanism == SASL_OAUTHBEARER ? "token" : "password");
    base64url_add(&text, slice_of(h->nonce, sizeof h->nonce));
    sasl_client_begin(&h->sasl, h->credential, bytes_slice(&text), &message);
    bytes_free(&text);
    return authenticate(h, &message, out);
}

static enum handshake_next fail_login(struct handshake *h, struct slice why)
{
    why.n = why.n < QUOTED_MAX_BYTES ? why.n : QUOTED_MAX_BYTES;
    if (h->credential->mechanism == SASL_OAUTHBEARER)
        return FAIL(h, "link.login", "the login with a token failed (%.*s)", SLICE_FMT(why));
    return FAIL(h, "link.login", "the login of %.*s failed (%.*s); %s",
                SLICE_FMT(h->credential->user), SLICE_FMT(why), terms_of(h).check_login);
}

static enum handshake_next
take_login(struct handshake *h, const struct wire_sasl_authenticate_response *r, struct bytes *out)
{
    if (r->error_code != 0)
        return fail_login(h, r->error_message.n > 0 ? r->error_message
                                                    : slice_str(wire_error_name(r->error_code)));
    struct bytes message = {0};
    enum sasl_next next = sasl_client_take(&h->sasl, r->auth_bytes, &message);
    if (next == SASL_ANSWER)
        return authenticate(h, &message, out);
    if (next == SASL_FAILED)
        return fail_login(h, slice_str(h->sasl.why));
    h->session_ms = max_i64(r->session_lifetime_ms, 0);
    return ask_for_brokers(h, out);
}

enum handshake_next handshake_take(struct handshake *h, struct slice frame, struct arena *a,
                                   struct bytes *out)
{
    const void *response = source_decode(&h->request, frame, a);
    if (!response)
        return FAIL(h, "link.protocol",
                    "its response to %s is not valid; check that this is a Kafka listener",
                    wire_api_find(h->request.api_key)->name);
    switch (h->request.api_key) {
    case WIRE_API_VERSIONS:
        return take_versions(h, response, out);
    case WIRE_SASL_HANDSHAKE:
        return take_mechanisms(h, response, out);
    case WIRE_SASL_AUTHENTICATE:
        return take_login(h, response, out);
    default:
        h->metadata = response;
        return HANDSHAKE_DONE;
    }
}

void handshake_explain_failure(struct handshake *h, const char *why)
{
    struct mirror_problem *p = &h->problem;
    const struct handshake_terms terms = terms_of(h);
    int16_t step = h->request.api_key;
    if (h->is_site && h->request.correlation_id != 0)
        mirror_problem_set(p, "link.unreachable", "%s; the node may be down", why);
    else if (h->request.correlation_id == 0)
        mirror_problem_set(p, "link.unreachable", "%s; %s", why, terms.check_address);
    else if (step == WIRE_API_VERSIONS)
        mirror_problem_set(
            p, "link.protocol",
            "%s; check that this is a Kafka listener, and whether it requires %s (%s)", why,
            h->uses_tls ? "a client certificate" : "TLS",
            h->uses_tls ? terms.certificate : terms.tls);
    else if (step != WIRE_METADATA)
        (void)fail_login(h, slice_str(why));
    else if (!h->credential)
        mirror_problem_set(p, "link.login", "%s; the listener probably requires a login, so %s",
                           why, terms.add_login);
    else
        mirror_problem_set(p, "link.unreachable", "%s", why);
}

void handshake_end(struct handshake *h)
{
    sasl_client_end(&h->sasl);
}
