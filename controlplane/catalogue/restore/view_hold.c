#include "catalogue/restore/view_hold.h"

#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"

/* A recovery or a failover keeps the rows that it finds, so each of those may be outdated. A
 * restored row is written after the hold has begun, but has an earlier time. */
static bool may_be_outdated(const struct view_hold *h, uint64_t rev, int64_t time_ms)
{
    if (h->is_after_recovery)
        return rev <= h->rev;
    return rev >= h->rev && time_ms < h->since_ms;
}

static bool doubts_token(const struct view *v, const struct caller *c)
{
    const struct view_token *t = view_token_by_name(v, slice_str(c->token));
    return !t || may_be_outdated(&v->hold, t->rev, t->created_ms);
}

static bool doubts_password(const struct view *v, const struct caller *c)
{
    bool has_password = false;
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *stored =
            view_credential(v, caller_principal(c), (enum scram_hash)hash);
        if (stored && may_be_outdated(&v->hold, stored->rev, stored->updated_ms))
            return true;
        has_password |= stored != NULL;
    }
    return !has_password;
}

bool view_hold_doubts_caller(const struct view *v, const struct caller *c)
{
    if (!view_hold_protects(v))
        return false;
    switch (c->via) {
    case CALLER_NAMED_TOKEN:
        return doubts_token(v, c);
    case CALLER_SCRAM_SHA_256:
    case CALLER_SCRAM_SHA_512:
    case CALLER_PLAIN:
        return doubts_password(v, c);
    case CALLER_OAUTH:
    case CALLER_CERTIFICATE:
        return true; /* their permissions come from Grants that may be outdated */
    case CALLER_LISTENER:
    case CALLER_TOKEN:
    case CALLER_SOCKET:
    case CALLER_NODE:
        break;
    }
    return false;
}
