/* Checks of a Webhook, and of a Policy's `webhooks`, that the field tables cannot express. */
#include "base/field_path.h"
#include "policy/delivery/retry.h"
#include "policy/parse.h"
#include "policy/webhooks/destination.h"
#include "policy/webhooks/webhook_condition.h"

static bool is_header_condition(struct slice s)
{
    return s.n > 0 && s.p[0] != '=' && s.p[0] != ':';
}

static bool is_value_condition(struct slice s)
{
    struct webhook_condition condition;
    return webhook_condition_split(s, &condition) && condition.pointer.n > 0 &&
           field_path_is_valid(condition.pointer);
}

static bool is_network(struct slice s)
{
    struct host range;
    return host_parse(s, &range) && range.zone.n == 0;
}

void check_webhook(struct parse *p, const struct webhook *w)
{
    struct destination_url url;
    const char *why = destination_parse(w->url, &url);
    if (why != NULL)
        document_errors_add(p->errors, VIOLATION_VALUE_INVALID, "/url", "%s", why);
    ladder_check(p->errors, &(struct contract){.retry = w->retry});
    check_each(p, "/filter/header", &w->filter.headers, is_header_condition,
               "must be NAME or NAME=TEXT");
    check_each(p, "/filter/where", &w->filter.values, is_value_condition,
               "must be POINTER=TEXT, such as /status=paid");
}

void check_destinations(struct parse *p, const struct destination_rules *rules)
{
    check_each(p, "/webhooks/networks", &rules->networks, is_network,
               "must be an IP address or a CIDR range, such as 10.20.0.0/16");
    check_each(p, "/webhooks/hosts", &rules->hosts, destination_host_is_valid,
               "must be a host name without a port, such as hooks.example.com or *.example.com");
}
