/* Learns the certificate pins of the other nodes, for commands run with --data. */
#include "apiclient/client.h"

#include "base/codec.h"
#include "os/files.h"

#include <cjson/cJSON.h>
#include <stdio.h>

static bool read_pin(const cJSON *node, struct stream_pin *out)
{
    const char *hex =
        cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(node, "tls_certificate_sha256"));
    size_t n = 0;
    return hex != NULL && hex_get(slice_str(hex), out->sha256, sizeof out->sha256, &n) &&
           n == sizeof out->sha256;
}

/* The command may act for a user who cannot get the status. The pins are no secret, so this one
 * request uses the admin token that lies beside the socket. */
static void use_admin_token(struct client_target *t)
{
    char path[sizeof t->socket];
    struct bytes text = {0};
    struct err err;
    (void)snprintf(path, sizeof path, "%.*s/token", (int)(strrchr(t->socket, '/') - t->socket),
                   t->socket);
    if (file_read(path, sizeof t->token - 1, &text, &err) == 0 && text.n > 0) {
        const char *token = bytes_cstr(&text);
        (void)snprintf(t->token, sizeof t->token, "%.*s", (int)strcspn(token, "\r\n "), token);
        explicit_bzero(text.p, text.n);
    }
    bytes_free(&text);
}

bool client_learn_pins(struct client_target *t)
{
    if (t->socket[0] == '\0' || t->authorities[0] != '\0')
        return false;
    struct client_target local = *t;
    struct bytes answer = {0};
    struct err err;
    int status = 0;
    use_admin_token(&local);
    bool ok = client_target_parse(&local, t->socket_for, &err) == 0 &&
              client_call(&local, "GET", "/v1/status", NULL, &status, &answer, &err) == 0 &&
              status == 200;
    explicit_bzero(local.token, sizeof local.token);
    cJSON *json = ok ? cJSON_ParseWithLength((const char *)answer.p, answer.n) : NULL;
    const cJSON *node;
    if (ok)
        t->pins_n = 0;
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(json, "nodes"))
    {
        if (t->pins_n < CLIENT_PINS_MAX && read_pin(node, &t->pin[t->pins_n]))
            t->pins_n++;
    }
    cJSON_Delete(json);
    bytes_free(&answer);
    return ok;
}
