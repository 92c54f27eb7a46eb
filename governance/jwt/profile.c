#include "jwt/profile.h"

#include "base/json_value.h"
#include "jwt/jws.h"

/* Leaves `out` alone unless the claim is a text that fits and has no control characters. */
static void copy_claim(const struct json_doc *d, const char *claim, struct arena *a, char *out,
                       size_t size)
{
    uint32_t at = json_get(d, 0, claim);
    struct slice text = json_string_or_null(d, at, a);
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] < ' ' || text.p[i] == 0x7f)
            return;
    if (text.n > 0 && text.n < size)
        memcpy(out, text.p, text.n);
}

/* A claim's own name can contain dots, as a URL does, so the longest name is tried first. */
static uint32_t find_claim(const struct json_doc *d, const char *path)
{
    for (uint32_t at = 0; json_type(d, at) == JSON_OBJECT;) {
        uint32_t found = JSON_NONE;
        size_t n = strlen(path) + 1;
        while (found == JSON_NONE && --n > 0)
            if (path[n] == '.' || path[n] == '\0')
                found = json_get_slice(d, at, slice_of(path, n));
        if (found == JSON_NONE || path[n] == '\0')
            return found;
        at = found;
        path += n + 1;
    }
    return JSON_NONE;
}

/* OpenID Connect Core, 5.6.2. Entra ID does this for a user with too many groups. */
static bool is_distributed(const struct json_doc *d, const char *claim)
{
    uint32_t names = json_get(d, 0, "_claim_names");
    return (json_type(d, names) == JSON_OBJECT && json_get(d, names, claim) != JSON_NONE) ||
           (strcmp(claim, "groups") == 0 && json_get(d, 0, "hasgroups") != JSON_NONE);
}

/* A group that is skipped could be one that a Grant denies, so every defect is an error. */
static int read_groups(const struct json_doc *d, const char *claim, struct arena *a,
                       struct jwt_profile *out, struct err *err)
{
    uint32_t at = find_claim(d, claim);
    bool is_list = json_type(d, at) == JSON_ARRAY;
    size_t used = 0;
    if (is_distributed(d, claim))
        return err_set(err, ERR_DENIED, "the issuer has left the claim \"%s\" out of the token",
                       claim);
    out->has_groups = at != JSON_NONE && json_type(d, at) != JSON_NULL;
    if (!out->has_groups)
        return 0;
    for (uint32_t i = is_list ? json_first(d, at) : at; i != JSON_NONE;
         i = is_list ? json_sibling(d, at, i) : JSON_NONE) {
        struct slice name = json_string_or_null(d, i, a);
        if (json_type(d, i) != JSON_STRING || (name.n > 0 && slice_find(name, '\0')))
            return err_set(err, ERR_DENIED, "the claim \"%s\" is not a list of names", claim);
        if (out->groups_n == JWT_GROUPS_MAX || name.n >= sizeof out->groups - used)
            return err_set(err, ERR_DENIED, "the claim \"%s\" has more than %d groups or %d bytes",
                           claim, JWT_GROUPS_MAX, JWT_GROUPS_MAX_BYTES);
        if (name.n > 0)
            memcpy(out->groups + used, name.p, name.n);
        used += name.n + 1;
        out->groups_n++;
    }
    return 0;
}

int jwt_profile_read(const struct json_doc *claims, const char *groups_claim, struct arena *a,
                     struct jwt_profile *out, struct err *err)
{
    static const char *const names[] = {"name", "preferred_username", "email"};
    copy_claim(claims, "sub", a, out->subject, sizeof out->subject);
    for (size_t i = 0; i < sizeof names / sizeof *names && !out->name[0]; i++)
        copy_claim(claims, names[i], a, out->name, sizeof out->name);
    return *groups_claim ? read_groups(claims, groups_claim, a, out, err) : 0;
}

int jwt_profile_parse(struct slice json, const char *groups_claim, struct jwt_profile *out,
                      struct err *err)
{
    struct json_doc doc = {0};
    struct arena a;
    memset(out, 0, sizeof *out);
    arena_init(&a, 0);
    int rc =
        json_parse(&doc, json, &jws_json_limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT
            ? jwt_profile_read(&doc, groups_claim, &a, out, err)
            : err_set(err, ERR_DENIED, "the user's claims are not a JSON object");
    json_free(&doc);
    arena_free(&a);
    return rc;
}
