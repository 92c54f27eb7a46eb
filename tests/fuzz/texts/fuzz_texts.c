/* Times, sizes, addresses, URLs and other short texts of flags, documents and records. What is
 * accepted can be printed and read again, and addresses mean what they mean to the C library. */
#include "apiclient/client.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/ip.h"
#include "base/mem.h"
#include "base/percent.h"
#include "base/rfc3339.h"
#include "base/uri.h"
#include "base/uri_parts.h"
#include "base/uri_secrets.h"
#include "catalogue/groups/group_settings.h"
#include "cli/upgrade/release.h"
#include "httpclient/proxy.h"
#include "policy/masks/subjects.h"
#include "policy/webhooks/destination.h"
#include "protovalidate/addresses.h"

#include <arpa/inet.h>

#define YEAR_10000_MS INT64_C(253402300800000)

static void check_quantities(struct slice s, const char *text)
{
    char printed[TIME_TEXT_SIZE];
    int64_t n, again;
    if (duration_parse(s, &n)) {
        duration_text(n, printed);
        ASSERT(duration_parse(slice_str(printed), &again) && again == n);
    }
    if (size_parse(s, &n)) {
        size_text(n, printed);
        ASSERT(size_parse(slice_str(printed), &again) && again == n);
    }
    if (time_parse(s, &n) && n >= 0 && n < YEAR_10000_MS)
        ASSERT(time_parse(slice_str(time_text(n, printed)), &again) && again == n);
    if (time_read(text, 0, false, &n))
        ASSERT(time_read(text, 0, true, &again) && again >= n);
}

/* A variation accepts more texts, but never changes the meaning of one. */
static void check_times(struct slice s)
{
    struct rfc3339 any, some;
    bool is_time = rfc3339_parse(s, ~0u, &any);
    for (unsigned allowed = 0; allowed < 2 * RFC3339_ANY_LEAP_SECOND; allowed++)
        if (rfc3339_parse(s, allowed, &some))
            ASSERT(is_time && rfc3339_seconds(&some) == rfc3339_seconds(&any) &&
                   some.nanos == any.nanos);
    if (rfc3339_parse_time(s, ~0u, &any))
        ASSERT(any.nanos >= 0 && any.nanos < 1000000000);
}

/* Any bytes survive each encoding, and base64 has only one spelling for them. */
static void check_encodings(struct slice s)
{
    struct bytes text = {0}, back = {0};
    struct arena a;
    arena_init(&a, 0);
    percent_encode(&text, s, "/");
    ASSERT(percent_is_valid(bytes_slice(&text)));
    ASSERT(slice_eq(percent_decode(bytes_slice(&text), true, &a), s));
    bytes_clear(&text);
    base64_add(&text, s);
    ASSERT(base64_get(bytes_slice(&text), &back) && slice_eq(bytes_slice(&back), s));
    bytes_clear(&text);
    bytes_clear(&back);
    if (base64_get(s, &back)) {
        base64_add(&text, bytes_slice(&back));
        ASSERT(slice_eq(bytes_slice(&text), s));
    }
    bytes_free(&text);
    bytes_free(&back);
    arena_free(&a);
}

static void add_part(struct bytes *out, const char *before, struct slice part, const char *after)
{
    if (part.p == NULL)
        return;
    bytes_add_str(out, before);
    bytes_add_slice(out, part);
    bytes_add_str(out, after);
}

/* The parts and their delimiters are the whole text. */
static void check_url_parts(struct slice s)
{
    struct uri_parts u = uri_parse(s);
    struct uri_authority a;
    struct bytes whole = {0};
    add_part(&whole, "", u.scheme, ":");
    if (u.authority.p != NULL && uri_parse_authority(u.authority, &a)) {
        bytes_add_str(&whole, "//");
        add_part(&whole, "", a.user_info, "@");
        add_part(&whole, a.has_brackets ? "[" : "", a.host, a.has_brackets ? "]" : "");
        add_part(&whole, ":", a.port, "");
    } else {
        add_part(&whole, "//", u.authority, "");
    }
    add_part(&whole, "", u.path, "");
    add_part(&whole, "?", u.query, "");
    add_part(&whole, "#", u.fragment, "");
    ASSERT(slice_eq(bytes_slice(&whole), s));
    ASSERT(!uri_is_valid(&u, 0) || (uri_is_valid(&u, ~0u) && percent_is_valid(s)));
    bytes_free(&whole);
}

static void check_addresses(struct slice s, const char *text)
{
    uint8_t ours[IP_V6_BYTES], theirs[IP_V6_BYTES];
    char room[HOST_TEXT_BYTES];
    struct host host, again;
    if (ip_parse_v4(s, ours))
        ASSERT(inet_pton(AF_INET, text, theirs) == 1 && memcmp(ours, theirs, 4) == 0);
    if (ip_parse_v6(s, ours))
        ASSERT(inet_pton(AF_INET6, text, theirs) == 1 && memcmp(ours, theirs, sizeof ours) == 0);
    if (host_parse(s, &host))
        ASSERT(host_parse(host_normalize(s, room), &again) && host.bits == again.bits &&
               memcmp(host.byte, again.byte, sizeof host.byte) == 0);
    ASSERT(pv_is_ip(s, 0) == (pv_is_ip(s, 4) || pv_is_ip(s, 6)));
    ASSERT(!pv_is_ip_prefix(s, 0, true) || pv_is_ip_prefix(s, 0, false));
    ASSERT(!pv_is_hostname(s) || pv_is_host_and_port(s, false));
    ASSERT(!pv_is_email(s) || slice_find(s, '@') != NULL);
}

/* `other` is a second text: a list for no_proxy, and a reference relative to the URL. */
static void check_urls(struct slice s, const char *text, const char *other)
{
    struct destination_url destination;
    struct web_url url;
    struct slice decoded;
    struct arena a;
    char name[WEB_TOLD_BYTES];
    arena_init(&a, 0);
    bool is_url = web_url_parse(&url, text, NULL) == 0;
    if (is_url && destination_parse(s, &destination) == NULL)
        ASSERT(
            slice_eq_str(destination.host, url.host)); /* the guard checks what is connected to */
    if (is_url && proxy_is_bypassed(&url, ""))
        ASSERT(proxy_is_bypassed(&url, other));
    else if (is_url)
        (void)proxy_is_bypassed(&url, other);
    proxy_name(text, name);
    ASSERT(!pv_is_uri(s, false) || pv_is_uri(s, true));
    if (uri_decode(s, &a, &decoded))
        ASSERT(decoded.n == percent_decode(s, false, &a).n);
    ASSERT(uri_resolve(s, slice_str(other), &a).n <= s.n + strlen(other) + 1);
    arena_free(&a);
}

static void check_flags(const char *text, const char *other)
{
    static struct client_target target;
    struct release running, wanted;
    struct err err = {0};
    if (client_target_parse(&target, text, &err) == 0)
        ASSERT(target.host[0] && target.port[0] && client_target_count(&target) > 0);
    else
        ASSERT(err.msg[0]);
    if (release_parse(text, &running)) {
        ASSERT(release_satisfies(&running, &running));
        if (release_parse(other, &wanted))
            (void)release_satisfies(&running, &wanted);
    }
}

/* The text is shown as it is, but never as the password of a URL. */
static void check_secrets(struct slice s)
{
    struct bytes url = {0}, shown = {0};
    uri_add_without_secrets(&shown, s);
    ASSERT(slice_find(s, ':') || slice_eq(bytes_slice(&shown), s));
    bytes_clear(&shown);
    bytes_add_str(&url, "s://user:");
    for (size_t i = 0; i < s.n; i++)
        bytes_add_u8(&url, s.p[i] > ' ' ? s.p[i] : 'x');
    bytes_add_str(&url, "@host");
    uri_add_without_secrets(&shown, bytes_slice(&url));
    ASSERT(slice_eq_str(bytes_slice(&shown), "s://...@host") ||
           slice_eq_str(bytes_slice(&shown), "s://...@..."));
    bytes_free(&url);
    bytes_free(&shown);
}

static void check_settings(struct slice s, struct slice lines)
{
    struct view_share share = {0};
    for (int i = 0; i < SHARE_SETTINGS; i++)
        (void)share_setting_set(&share, (enum view_share_setting)i, s);
    ASSERT(subject_items_split(lines).n <= INDEX_ITEMS_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = slice_find(slice_of(data, size), '\n');
    size_t n = end ? (size_t)(end - data) : size;
    uint8_t *exact = mem_alloc(n); /* so that a read beyond the text is noticed */
    char *text = mem_strndup((const char *)data, n);
    char *other = mem_strndup((const char *)data + n + (end != NULL), size - n - (end != NULL));
    memcpy(exact, data, n);
    check_quantities(slice_of(exact, n), text);
    check_times(slice_of(exact, n));
    check_encodings(slice_of(exact, n));
    check_url_parts(slice_of(exact, n));
    check_addresses(slice_of(exact, n), text);
    check_urls(slice_of(exact, n), text, other);
    check_flags(text, other);
    check_secrets(slice_of(exact, n));
    check_settings(slice_of(exact, n), slice_of(data, size));
    mem_free(exact);
    mem_free(text);
    mem_free(other);
    return 0;
}
