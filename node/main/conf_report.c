#include "main/conf_parts.h"

#include "base/codec.h"
#include "base/uri_secrets.h"
#include "doctor/node_report.h"
#include "main/conf_events.h"
#include "main/conf_key.h"

#include <stdio.h>

/* Each list has a blank before and after every key. */

/* These describe one node or its machine, or are read only at the first start. All other settings
 * should be equal on all nodes, except for addresses. */
static const char own_keys[] =
    " data node node-from-hostname bundle join join-token join-token-file admin-token-file"
    " new-cluster cluster-id governance cluster-nodes cluster-secret-file form-cluster"
    " join-ca form-production first-administrator first-password-file open"
    " initial-voters advertise-host log-file cores judge-threads tls-key-password-file"
    " tier-credentials-file tier-credentials-command listener events-listen ";
/* Only whether these are set should be equal. */
static const char presence_keys[] =
    " rack kafka-listen tls-certificate tls-key tls-client-ca tls-client-crl oauth-jwks-ca"
    " oauth-jwks-token-file oauth-console-secret-file ";
/* The texts that hold no secret, once URLs have lost their credentials and queries. Of any other
 * text, including that of a new setting, only the presence is reported. */
static const char shown_keys[] =
    " data bundle join join-token-file admin-token-file cluster-id cluster-nodes"
    " join-ca first-administrator first-password-file"
    " cluster-secret-file form-cluster advertise-host listener tls-certificate tls-key"
    " tls-key-password-file tls-client-ca tls-client-crl certificate-principal oauth-issuer"
    " oauth-audience oauth-audience-claim oauth-jwks oauth-jwks-ca oauth-jwks-token-file"
    " oauth-principal-claim oauth-groups-claim oauth-scope oauth-console-client-id"
    " oauth-console-secret-file oauth-console-scope admin-tls admin-certificates access-contact"
    " cluster-name trusted-proxies events-listen rack log-file log-level tier-store"
    " tier-credentials-file tier-endpoint tier-region tier-addressing"
    " kafka-after-handover ";

static bool is_key_in(const char *list, const char *key)
{
    char word[80];
    (void)snprintf(word, sizeof word, " %s ", key);
    return strstr(list, word) != NULL;
}

static void add_setting_text(const struct config *c, const struct conf_key *k, struct bytes *out)
{
    const void *field = (const char *)c + k->offset;
    char text[TIME_TEXT_SIZE];
    switch (k->type) {
    case CONFIG_TEXT:
    case CONFIG_LIST:
        if (is_key_in(shown_keys, k->key))
            uri_add_without_secrets(out, slice_str(field));
        else if (*(const char *)field)
            bytes_add_str(out, "(withheld)");
        return;
    case CONFIG_ADDRESS:
    case CONFIG_LISTEN:
        bytes_add_str(out, field);
        return;
    case CONFIG_GOVERNANCE:
        bytes_add_str(out, c->governance_optional ? "optional" : c->governance ? "on" : "off");
        return;
    case CONFIG_BOOL:
        bytes_add_str(out, *(const bool *)field ? "on" : "off");
        return;
    case CONFIG_NUMBER:
        bytes_printf(out, "%lld", (long long)*(const int64_t *)field);
        return;
    case CONFIG_SIZE:
        size_text(*(const int64_t *)field, text);
        break;
    case CONFIG_DURATION:
        duration_text(*(const int64_t *)field, text);
        break;
    }
    bytes_add_str(out, text);
}

static void add_listener_options(struct bytes *out, const char *name, bool tls,
                                 enum conf_certificates certificates)
{
    static const char *const words[] = {[CERTIFICATES_NONE] = "",
                                        [CERTIFICATES_OPTIONAL] = " certificates=optional",
                                        [CERTIFICATES_REQUIRED] = " certificates=required"};
    bytes_printf(out, "%s%s tls=%s%s", out->n > 0 ? ", " : "", name, tls ? "on" : "off",
                 words[certificates]);
}

/* The listeners without their addresses, which are each node's own. */
static void add_kafka_listeners(const struct config *c, struct bytes *out)
{
    static const char *const mechanisms[] = {"plain", "scram-sha-256", "scram-sha-512",
                                             "oauthbearer"};
    struct conf_listener set[CONF_LISTENERS_MAX];
    struct err unused;
    size_t n = 0;
    if (conf_listeners(c, set, &n, &unused) != 0)
        return;
    for (uint32_t done = 0; done != (1U << n) - 1;) { /* by name, because the order means nothing */
        size_t first = n;
        for (size_t i = 0; i < n; i++)
            if (!(done & 1U << i) && (first == n || strcmp(set[i].name, set[first].name) < 0))
                first = i;
        done |= 1U << first;
        add_listener_options(out, set[first].name, set[first].tls, set[first].certificates);
        for (size_t m = 0; m < sizeof mechanisms / sizeof *mechanisms; m++)
            if (set[first].logins & 1U << m)
                bytes_printf(out, " %s", mechanisms[m]);
    }
}

static void add_events_listeners(const struct config *c, struct bytes *out)
{
    struct conf_events set[GATEWAY_LISTENERS_MAX];
    struct err unused;
    size_t n = 0;
    if (conf_events(c, set, &n, &unused) != 0)
        return;
    for (size_t i = 0; i < n; i++) {
        add_listener_options(out, "one", set[i].tls, set[i].certificates);
        bytes_printf(out, "%s%s%s", set[i].anonymous ? " anonymous=on" : "",
                     *set[i].origins ? " origins=" : "", set[i].origins);
    }
}

/* A setting of which only a part should be equal has a second item, with that part. */
static void report_common_part(const struct config *c, const struct conf_key *k, struct slice value,
                               struct json_writer *w)
{
    struct bytes part = {0};
    if (strcmp(k->key, "listener") == 0)
        add_kafka_listeners(c, &part);
    else if (strcmp(k->key, "events-listen") == 0)
        add_events_listeners(c, &part);
    else if (is_key_in(presence_keys, k->key))
        bytes_add_str(&part, value.n == 0 ? "" : slice_eq_str(value, "off") ? "off" : "set");
    else
        return;
    node_report_setting(w, k->key, bytes_slice(&part), true);
    bytes_free(&part);
}

void conf_report(const struct config *c, struct json_writer *w)
{
    struct bytes value = {0};
    for (const struct conf_key *k = conf_keys; k < conf_keys + conf_keys_n; k++) {
        if (k->section)
            continue;
        bytes_clear(&value);
        add_setting_text(c, k, &value);
        node_report_setting(w, k->key, bytes_slice(&value),
                            k->type != CONFIG_ADDRESS && !is_key_in(own_keys, k->key) &&
                                !is_key_in(presence_keys, k->key));
        report_common_part(c, k, bytes_slice(&value), w);
    }
    bytes_free(&value);
}
