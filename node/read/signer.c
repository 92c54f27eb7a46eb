#include "read/signer.h"

#include "base/codec.h"
#include "base/mem.h"

enum { KEYS_MAX = 1000 }; /* further keys are fetched each time */

/* kid is PRODUCER/KEY. Fetches the key itself, which is public, because the user may lack
 * permission to see the Producer. */
static void ask(const struct cli *c, struct signer_key *out)
{
    const char *slash = strchr(out->kid, '/');
    struct bytes path = {0};
    struct answer a = {0};
    size_t n = 0;
    if (slash == NULL)
        return;
    char *producer = mem_strndup(out->kid, (size_t)(slash - out->kid));
    bytes_add_str(&path, "/v1/producers");
    path_add(&path, producer);
    bytes_add_str(&path, "/keys");
    path_add(&path, slash + 1);
    out->known = answer_any(c, "GET", bytes_cstr(&path), NULL, &a) == 0 && a.status == 200 &&
                 base64url_get(slice_str(answer_text(a.json, "public_key")), out->public_key,
                               sizeof out->public_key, &n) &&
                 n == sizeof out->public_key;
    mem_free(producer);
    bytes_free(&path);
    answer_free(&a);
}

static const struct signer_key *find_key(struct signers *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (strcmp(s->item[i].kid, s->kid) == 0)
            return &s->item[i];
    if (s->n == KEYS_MAX)
        s->n--;
    MEM_ROOM(s->item, s->n, s->cap, 8);
    struct signer_key *k = &s->item[s->n++];
    *k = (struct signer_key){0};
    memcpy(k->kid, s->kid, sizeof k->kid);
    ask(s->c, k);
    return k;
}

enum signer_state signers_check(struct signers *s, const struct sign_record *r)
{
    const struct sign_header *found = NULL;
    struct sign_envelope e;
    s->kid[0] = '\0';
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_eq_str(r->headers[i].name, SIGN_HEADER_NAME))
            found = &r->headers[i];
    if (found == NULL)
        return SIGNER_NONE;
    if (sign_decode(found->value, &e, NULL) != SIGN_OK || e.kid.n >= sizeof s->kid)
        return SIGNER_INVALID;
    memcpy(s->kid, e.kid.p, e.kid.n);
    s->kid[e.kid.n] = '\0';
    const struct signer_key *k = find_key(s);
    if (!k->known)
        return SIGNER_UNKNOWN;
    return sign_check_context(&e, r) == SIGN_OK &&
                   sign_verify(&e, r->value, k->public_key) == SIGN_OK
               ? SIGNER_VALID
               : SIGNER_INVALID;
}

void signers_free(struct signers *s)
{
    mem_free(s->item);
}
