/* The sealed text has three lines: the principal, the name and the refresh token. The credential's
 * fields for a password hold due_ms and has_groups. */
#include "api/access/renewal.h"

#include "api/access/internal.h"
#include "catalogue/access/sessions.h"

#include <stdio.h>

enum { RENEWAL_TEXT_MAX_BYTES = 2940 }; /* browsers drop a cookie of more than 4,096 bytes */

bool renewal_read(const struct api_ctx *x, struct arena *a, struct renewal *out)
{
    struct slice cookie = cookie_get(x, COOKIE_RENEWAL);
    struct sealed value;
    if (!cookie.n || !cookie_origin_is_own(x->call) ||
        !seal_open(x->view, SEAL_RENEWAL, cookie, x->call->now_ms, &value) ||
        view_session_has_ended(x->view, value.credential.session))
        return false;
    char *text = arena_strdup(a, slice_str(value.text));
    char *name = strchr(text, '\n'), *token = name ? strchr(name + 1, '\n') : NULL;
    if (!token)
        return false;
    *name = *token = '\0';
    *out = (struct renewal){.session = value.credential.session,
                            .due_ms = (int64_t)value.credential.rev,
                            .expires_ms = value.credential.expires_ms,
                            .has_groups = value.credential.hash != 0,
                            .principal = text,
                            .name = name + 1,
                            .refresh_token = token + 1};
    return true;
}

void renewal_write(struct api_ctx *x, struct renewal *r, int64_t now_ms,
                   const uint8_t nonce[SEAL_NONCE_BYTES])
{
    struct sealed value = {.credential = {.session = r->session,
                                          .rev = (uint64_t)r->due_ms,
                                          .expires_ms = r->expires_ms,
                                          .hash = r->has_groups}};
    struct bytes text = {0};
    if (strlen(r->principal) + strlen(r->name) + strlen(r->refresh_token) > RENEWAL_TEXT_MAX_BYTES)
        r->refresh_token = "";
    (void)snprintf(value.text, sizeof value.text, "%s\n%s\n%s", r->principal, r->name,
                   r->refresh_token);
    if (seal(x->view, SEAL_RENEWAL, &value, nonce, &text))
        cookie_set(x, COOKIE_RENEWAL, bytes_slice(&text), r->expires_ms - now_ms);
    bytes_free(&text);
}
