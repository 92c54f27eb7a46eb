#include "policy/links/link.h"

#include "policy/name_list.h"

static bool any_fits(const struct name_list *patterns, struct slice name)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (access_pattern_fits(patterns->item[i], name))
            return true;
    return false;
}

bool link_selects_topic(const struct link_document *l, struct slice topic)
{
    static const char *const internal[] = {"__cluster_metadata", "__consumer_offsets",
                                           "__remote_log_metadata", "__share_group_state",
                                           "__transaction_state"};
    for (size_t i = 0; i < sizeof internal / sizeof *internal; i++)
        if (slice_eq_str(topic, internal[i]))
            return false;
    return any_fits(&l->topics, topic) && !link_excludes(l, topic);
}

bool link_excludes(const struct link_document *l, struct slice topic)
{
    return any_fits(&l->exclude, topic);
}

bool link_selects_listed(const struct link_document *l, struct slice topic, bool is_internal)
{
    bool is_named = false;
    for (size_t i = 0; is_internal && i < l->topics.n; i++)
        is_named |= slice_eq(l->topics.item[i], topic);
    return (is_named || !is_internal) && link_selects_topic(l, topic);
}

bool link_selects_group(const struct link_document *l, struct slice group)
{
    return any_fits(&l->groups, group);
}

const char *link_rule_name(enum link_rule rule)
{
    static const char *const names[LINK_RULES] = {"acls", "quotas", "schemas"};
    return names[rule];
}

bool link_follows(const struct link_document *l, enum link_rule rule)
{
    return name_list_has_str(l->follow, link_rule_name(rule));
}

bool link_needs_secret(const struct link_source *s)
{
    return s->kind == LINK_KIND_WRIT || s->login.mechanism != LINK_LOGIN_NONE ||
           s->tls.certificate.n > 0;
}

static bool lists_are_equal(const struct name_list *a, const struct name_list *b)
{
    bool equal = a->n == b->n;
    for (size_t i = 0; equal && i < a->n; i++)
        equal = slice_eq(a->item[i], b->item[i]);
    return equal;
}

bool link_sources_are_equal(const struct link_source *a, const struct link_source *b)
{
    return a->kind == b->kind && lists_are_equal(&a->servers, &b->servers) &&
           a->tls.is_off == b->tls.is_off && slice_eq(a->tls.ca, b->tls.ca) &&
           slice_eq(a->tls.certificate, b->tls.certificate) &&
           a->login.mechanism == b->login.mechanism && slice_eq(a->login.user, b->login.user) &&
           lists_are_equal(&a->login.extension_names, &b->login.extension_names) &&
           lists_are_equal(&a->login.extension_values, &b->login.extension_values);
}
