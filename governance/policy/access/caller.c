/* The identity of a caller, and how it authenticated. */
#include "policy/access/caller.h"

#include <stdio.h>

static const char *const names[] = {
    [CALLER_LISTENER] = "listener",
    [CALLER_TOKEN] = "token",
    [CALLER_SOCKET] = "socket",
    [CALLER_NAMED_TOKEN] = "named-token",
    [CALLER_SCRAM_SHA_256] = "scram-sha-256",
    [CALLER_SCRAM_SHA_512] = "scram-sha-512",
    [CALLER_PLAIN] = "plain",
    [CALLER_OAUTH] = "oauth",
    [CALLER_CERTIFICATE] = "certificate",
    [CALLER_NODE] = "node",
};
enum { NAMES_N = sizeof names / sizeof *names };

bool caller_principal_ok(struct slice name)
{
    if (!name.n || name.n > CALLER_PRINCIPAL_MAX || slice_eq_str(name, "*") ||
        slice_starts(name, SLICE_LIT("team:")))
        return false;
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] < ' ' || name.p[i] == 127)
            return false;
    return true;
}

bool caller_name_ok(struct slice name)
{
    return name.n <= CALLER_NAME_MAX && caller_principal_ok(name);
}

static void copy(char *out, size_t room, struct slice s)
{
    size_t n = s.n < room ? s.n : room;
    if (n)
        memcpy(out, s.p, n);
    out[n] = 0;
}

bool caller_enter(struct caller *c, enum caller_via via, struct slice name)
{
    if (!caller_principal_ok(name))
        return false;
    c->via = via;
    c->token[0] = 0;
    c->groups.size_bytes = 0;
    c->credential = (struct caller_credential){0};
    copy(c->principal, CALLER_PRINCIPAL_MAX, name);
    return true;
}

void caller_set_address(struct caller *c, struct slice address)
{
    copy(c->address, CALLER_ADDRESS_MAX, address);
}

struct slice caller_principal(const struct caller *c)
{
    return c->principal[0] ? slice_str(c->principal) : SLICE_LIT("anonymous");
}

const char *caller_via_name(enum caller_via via)
{
    return names[via];
}

bool caller_via_by_name(struct slice name, enum caller_via *out)
{
    for (size_t i = 0; i < NAMES_N; i++)
        if (slice_eq_str(name, names[i])) {
            *out = (enum caller_via)i;
            return true;
        }
    return false;
}

/* Format: "named-token 10.0.0.7:4711 ci shop team". The principal comes last because it may
 * contain spaces. Groups follow the first word after a "+", so that a release that does not know
 * them rejects the caller. */
void caller_write(const struct caller *c, char out[CALLER_TEXT_BYTES])
{
    char groups[ISSUER_GROUPS_TEXT_BYTES];
    issuer_groups_write(issuer_groups_digests(&c->groups), groups);
    snprintf(out, CALLER_TEXT_BYTES, "%s%s%s %s %s %s", names[c->via], groups[0] ? "+" : "", groups,
             c->address[0] ? c->address : "-", c->token[0] ? c->token : "-", c->principal);
}

static bool take_word(struct slice *text, struct slice *word)
{
    const uint8_t *end = text->n ? memchr(text->p, ' ', text->n) : NULL;
    if (!end)
        return false;
    *word = slice_of(text->p, (size_t)(end - text->p));
    *text = slice_of(end + 1, text->n - word->n - 1);
    return word->n > 0;
}

bool caller_read(struct slice text, struct caller *out)
{
    struct slice via, address, token;
    *out = (struct caller){0};
    if (!take_word(&text, &via) || !take_word(&text, &address) || !take_word(&text, &token) ||
        address.n > CALLER_ADDRESS_MAX || token.n > CALLER_TOKEN_MAX)
        return false;
    struct caller c = {0};
    const uint8_t *plus = slice_find(via, '+');
    struct slice groups =
        plus ? slice_of(plus + 1, (size_t)(via.p + via.n - plus) - 1) : SLICE_NULL;
    via.n -= plus ? groups.n + 1 : 0;
    if (!caller_via_by_name(via, &c.via) || (c.via == CALLER_LISTENER && text.n))
        return false;
    if (c.via != CALLER_LISTENER && !caller_enter(&c, c.via, text))
        return false;
    if (plus && (!groups.n || !issuer_groups_read(groups, &c.groups)))
        return false;
    if (!slice_eq_str(address, "-"))
        caller_set_address(&c, address);
    if (c.via == CALLER_NAMED_TOKEN || !slice_eq_str(token, "-")) /* "-" is a valid name */
        copy(c.token, CALLER_TOKEN_MAX, token);
    *out = c;
    return true;
}
