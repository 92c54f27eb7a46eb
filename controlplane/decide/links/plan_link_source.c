#include "decide/links/links.h"

#include "base/codec.h"

static size_t count_begun(const struct view *v, struct slice link)
{
    size_t n = 0;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        n += link_has_topic(link, t) && t->link->status.state < LINK_PROMOTED;
    }
    return n;
}

void link_tell_start(struct plan *p, const struct link_document *old,
                     const struct link_document *now)
{
    if (now->start_ms == (old ? old->start_ms : 0))
        return;
    size_t begun_n = old ? count_begun(p->v, now->name) : 0;
    if (now->start_ms > p->r->now_ms)
        plan_impact(p, IMPACT_LINK_START, DOCUMENT_LINK, now->name, -1,
                    "start is in the future, so each new copy begins at the source's present end; "
                    "compacted topics are copied whole");
    else if (now->start_ms > 0)
        plan_impact(p, IMPACT_LINK_START, DOCUMENT_LINK, now->name, -1,
                    "records before %s are not copied, even if a group has not read them yet; "
                    "compacted topics are copied whole",
                    TIME_TEXT(now->start_ms));
    if (begun_n > 0)
        plan_impact(p, IMPACT_LINK_START, DOCUMENT_LINK, now->name, -1,
                    "the change of start does not apply to the %zu topic%s whose copy has begun; "
                    "to copy one again, run writ link resync %.*s --topic TOPIC --save PLACE",
                    begun_n, begun_n == 1 ? "" : "s", SLICE_FMT(now->name));
}

void link_tell_login(struct plan *p, bool exists, const struct link_document *l)
{
    const struct link_source *s = &l->source;
    bool has_token = s->login.mechanism == LINK_LOGIN_OAUTHBEARER;
    if (link_needs_secret(s))
        plan_impact(p, IMPACT_LINK_NO_SECRET, DOCUMENT_LINK, l->name, -1,
                    "%s%sit copies nothing until its secret is set: writ link secret %.*s",
                    exists ? "the source changes, so " : "",
                    has_token && s->tls.certificate.n == 0
                        ? "unless the nodes have the setting link-token for it, "
                        : "",
                    SLICE_FMT(l->name));
    if (s->tls.is_off && s->login.mechanism == LINK_LOGIN_PLAIN)
        plan_impact(p, IMPACT_LINK_PLAIN_PASSWORD, DOCUMENT_LINK, l->name, -1,
                    "the password is sent unencrypted; use TLS or SCRAM");
    if (s->tls.is_off && has_token)
        plan_impact(p, IMPACT_LINK_PLAIN_PASSWORD, DOCUMENT_LINK, l->name, -1,
                    "the token is sent unencrypted; use TLS");
}
