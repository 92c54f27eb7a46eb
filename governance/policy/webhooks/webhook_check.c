/* Checks of a Webhook, and of a Policy's `webhooks`, that the field tables cannot express. */
#include "base/decimal.h"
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

static bool is_number_text(struct slice text)
{
    struct decimal unused;
    return decimal_parse(text, &unused);
}

bool webhook_condition_has_other_operator(struct webhook_condition c)
{
    struct slice name = c.pointer, text = c.text;
    if (slice_find(name, '<') || slice_find(name, '>'))
        return true;
    if (name.n > 1 && name.p[name.n - 2] != '/' &&
        slice_find(SLICE_LIT("! ^$*"), (char)name.p[name.n - 1]))
        return true;
    if (slice_take(&text, "=") || slice_take(&text, "~"))
        return text.n > 0 && text.p[0] != '/';
    return (slice_take(&text, "<") || slice_take(&text, ">")) && is_number_text(text);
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
