#include "writ_scan.h"
#include "writ_sign.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

struct members_seen {
    int n, has_kid, has_seed;
};

static int take_member(struct scan *s, char kid[WRIT_KID_SIZE], unsigned char seed[32],
                       struct members_seen *seen)
{
    char *name, *text;
    size_t n;
    if (!scan_string(s, &name) || !scan_take(s, ':'))
        return 0;
    if (strcmp(name, "kty") != 0 && strcmp(name, "crv") != 0 && strcmp(name, "kid") != 0 &&
        strcmp(name, "d") != 0)
        return scan_skip(s);
    if (!scan_string(s, &text))
        return 0;
    seen->n++;
    seen->has_kid |= strcmp(name, "kid") == 0;
    seen->has_seed |= name[0] == 'd';
    if (name[0] == 'd')
        return sodium_base642bin(seed, 32, text, strlen(text), NULL, &n, NULL,
                                 sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
               n == 32;
    if (strcmp(name, "kid") == 0)
        return snprintf(kid, WRIT_KID_SIZE, "%s", text) < WRIT_KID_SIZE;
    return strcmp(text, name[0] == 'k' ? "OKP" : "Ed25519") == 0;
}

int writ_key_file(const char *path, char kid[WRIT_KID_SIZE], unsigned char secret_key[64])
{
    char text[4096];
    unsigned char seed[32], public_key[32];
    FILE *f = fopen(path, "rb");
    if (f == NULL)
        return 0;
    size_t n = fread(text, 1, sizeof text - 1, f);
    (void)fclose(f);
    text[n] = '\0';
    struct scan s = {text, 0};
    struct members_seen seen = {0};
    int ok = scan_take(&s, '{');
    do
        ok = ok && take_member(&s, kid, seed, &seen);
    while (ok && scan_take(&s, ','));
    ok = ok && seen.n == 4 && seen.has_kid && seen.has_seed && scan_take(&s, '}') &&
         crypto_sign_seed_keypair(public_key, secret_key, seed) == 0;
    sodium_memzero(text, sizeof text);
    sodium_memzero(seed, sizeof seed);
    return ok;
}
