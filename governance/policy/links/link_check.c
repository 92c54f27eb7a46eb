/* Checks of a Link that the field tables cannot express. */
#include "policy/access/host.h"
#include "policy/links/link.h"
#include "policy/parse.h"
#include "policy/webhooks/destination.h"

static bool is_server(struct slice s)
{
    size_t port_at = s.n;
    while (port_at > 0 && s.p[port_at - 1] != ':')
        port_at--;
    if (port_at < 2 || slice_to_int(slice_from(s, port_at), UINT16_MAX) < 1)
        return false;
    struct slice name = slice_of(s.p, port_at - 1);
    struct host address;
    return name.p[0] == '[' ? name.p[name.n - 1] == ']' && host_parse(name, &address)
                            : field_name_valid(name);
}

static bool is_topic_pattern(struct slice s)
{
    s.n -= s.p[s.n - 1] == '*';
    return s.n == 0 || field_name_valid(s);
}

static bool is_group_pattern(struct slice s)
{
    return !slice_find(slice_of(s.p, s.n - 1), '*');
}

static void check_pem(struct parse *p, const char *pointer, struct slice pem)
{
    const char *text = pem.n ? arena_strdup(p->arena, pem) : "";
    if (strstr(text, "PRIVATE KEY-----"))
        parse_invalid(p, pointer,
                      "contains a private key, which exports and backups would show; remove it, "
                      "and set it with writ link secret");
    else if (pem.n && (slice_find(pem, 0) || !strstr(text, "-----BEGIN CERTIFICATE-----")))
        parse_invalid(p, pointer,
                      "must be certificates in PEM or, in a file, a path that begins with ./ or /");
}

static bool is_admin_url(struct slice s)
{
    struct destination_url url;
    if (destination_parse(s, &url) || !(slice_take(&s, "https://") || slice_take(&s, "http://")))
        return false;
    return !slice_find(slice_of(s.p, s.n - 1), '/') && !slice_find(s, '?');
}

static bool is_https(struct slice s)
{
    return slice_starts(s, SLICE_LIT("https://"));
}

static bool is_not_https(struct slice s)
{
    return !is_https(s);
}

static void check_site(struct parse *p, const struct link_document *l)
{
    static const char *const why = "must be omitted, because a standby copies everything";
    check_each(p, "/source/servers", &l->source.servers, is_admin_url,
               "must be the URL of an admin listener, such as https://writ-1:9192");
    if (l->source.tls.is_off)
        check_each(p, "/source/servers", &l->source.servers, is_not_https,
                   "must be an http:// URL, because source.tls is off");
    else
        check_each(p, "/source/servers", &l->source.servers, is_https,
                   "must be an https:// URL; to send the token and all data unencrypted, set "
                   "source.tls to off");
    if (l->source.login.mechanism != LINK_LOGIN_NONE)
        parse_invalid(p, "/source/login", "must be omitted; the link's secret is a token");
    if (l->topics.n > 0)
        parse_invalid(p, "/topics", why);
    if (l->exclude.n > 0)
        parse_invalid(p, "/exclude", why);
    if (l->start_ms != 0)
        parse_invalid(p, "/start", why);
    if (l->groups.n != 1 || !slice_eq_str(l->groups.item[0], "*"))
        parse_invalid(p, "/groups", why);
    if (l->registry.n > 0)
        parse_invalid(p, "/registry", why);
    if (l->producers != LINK_PRODUCERS_REJECT)
        parse_invalid(p, "/producers",
                      "must be omitted; a standby always tells producers to retry");
    if (l->follow.n > 0)
        parse_invalid(p, "/follow", why);
}

/* RFC 7628 section 3.1 */
static bool is_extension(struct slice name, struct slice value)
{
    for (size_t i = 0; i < name.n; i++)
        if ((name.p[i] | ' ') < 'a' || (name.p[i] | ' ') > 'z')
            return false;
    for (size_t i = 0; i < value.n; i++)
        if (value.p[i] < ' ' || value.p[i] > '~')
            return false;
    return value.n > 0 && !slice_eq_str(name, "auth");
}

static void check_source_login(struct parse *p, const struct link_source *s)
{
    bool has_token = s->login.mechanism == LINK_LOGIN_OAUTHBEARER;
    if (slice_find(s->login.user, 0))
        parse_invalid(p, "/source/login/user", "must not contain a NUL character");
    if (s->login.mechanism != LINK_LOGIN_NONE && !has_token && s->login.user.n == 0)
        document_errors_add(p->errors, VIOLATION_FIELD_MISSING, "/source/login/user",
                            "\"user\" is required");
    if (!has_token && s->login.extension_names.n > 0)
        parse_invalid(p, "/source/login/extensions", "needs the mechanism oauthbearer");
    for (size_t i = 0; i < s->login.extension_names.n; i++)
        if (!is_extension(s->login.extension_names.item[i], s->login.extension_values.item[i]))
            parse_invalid(p, "/source/login/extensions",
                          "must have names of letters only, other than auth, and values of "
                          "printable ASCII characters");
}

void check_link(struct parse *p, struct link_document *l)
{
    if (!l->groups.item) {
        l->groups = (struct name_list){arena_alloc(p->arena, sizeof *l->groups.item), 1};
        l->groups.item[0] = SLICE_LIT("*");
    }
    if (l->source.servers.n == 0)
        parse_invalid(p, "/source/servers", "must not be empty");
    if (l->source.kind == LINK_KIND_KAFKA && !l->topics.item)
        parse_invalid(p, "/topics", "is required; list the topics to copy");
    if (l->source.kind == LINK_KIND_WRIT)
        check_site(p, l);
    else
        check_each(p, "/source/servers", &l->source.servers, is_server,
                   "must be HOST:PORT, such as kafka-1:9093");
    check_each(p, "/topics", &l->topics, is_topic_pattern,
               "must be a topic name, or a prefix that ends in *");
    check_each(p, "/exclude", &l->exclude, is_topic_pattern,
               "must be a topic name, or a prefix that ends in *");
    check_each(p, "/groups", &l->groups, is_group_pattern,
               "must be a group name, or a prefix that ends in *");
    check_each(p, "/shared/users", &l->shared.users, is_group_pattern,
               "must be a name, or a prefix that ends in *");
    check_each(p, "/shared/groups", &l->shared.groups, is_group_pattern,
               "must be a name, or a prefix that ends in *");
    check_each(p, "/shared/transactional_ids", &l->shared.transactional_ids, is_group_pattern,
               "must be a name, or a prefix that ends in *");
    check_pem(p, "/source/tls/ca", l->source.tls.ca);
    check_pem(p, "/source/tls/certificate", l->source.tls.certificate);
    check_source_login(p, &l->source);
    check_pem(p, "/registry_ca", l->registry_ca);
    if (l->registry.n == 0 && l->registry_ca.n > 0)
        parse_invalid(p, "/registry_ca", "needs registry");
    if (l->registry.n == 0 && l->source.kind == LINK_KIND_KAFKA && link_follows(l, LINK_SCHEMAS))
        parse_invalid(p, "/registry", "is required, because follow lists schemas");
    struct destination_url url;
    const char *why = l->registry.n ? destination_parse(l->registry, &url) : NULL;
    if (why)
        parse_invalid(p, "/registry", why);
}
