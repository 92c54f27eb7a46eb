/* Saves and restores the cluster's admin token and the secrets of its pseudonyms, webhooks and
 * links, so that a new cluster can use the same ones. No other file of a backup contains them. They
 * are encrypted with XSalsa20-Poly1305, under a key that Argon2id derives from a passphrase. The
 * node itself encrypts and decrypts all but the token. */
#include "commands/backup/parts.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/problem.h"
#include "base/text_encoding.h"
#include "policy/plan_code.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <termios.h>
#include <unistd.h>

enum { PASSPHRASE_BYTES = 1024, TOKEN_BYTES = 256 };
_Static_assert(sizeof(struct secrets_key) == crypto_pwhash_SALTBYTES + crypto_secretbox_KEYBYTES,
               "the sizes of libsodium");

struct sealed {
    uint8_t salt[crypto_pwhash_SALTBYTES], nonce[crypto_secretbox_NONCEBYTES];
    uint8_t box[TOKEN_BYTES + crypto_secretbox_MACBYTES];
    size_t box_n;
    bool is_token_new;               /* the box has a random token in place of the admin token */
    uint8_t pseudonyms[TOKEN_BYTES]; /* as the node has sealed it */
    size_t pseudonyms_n;             /* 0: the cluster had none */
};

/* ---- the passphrase ---- */

static int ask(const char *question, char out[PASSPHRASE_BYTES])
{
    struct termios before, silent;
    int fd = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (fd < 0 || tcgetattr(fd, &before) < 0) {
        if (fd >= 0)
            (void)close(fd);
        return cli_fail(CLI_USAGE,
                        "there is no terminal to ask for the passphrase; use --passphrase-file");
    }
    silent = before;
    silent.c_lflag &= ~(tcflag_t)ECHO;
    (void)dprintf(fd, "%s", question);
    (void)tcsetattr(fd, TCSAFLUSH, &silent);
    ssize_t n = read(fd, out, PASSPHRASE_BYTES - 1);
    (void)tcsetattr(fd, TCSAFLUSH, &before);
    (void)dprintf(fd, "\n");
    (void)close(fd);
    out[n > 0 ? n : 0] = '\0';
    out[strcspn(out, "\r\n")] = '\0';
    return 0;
}

static void first_line(struct bytes *text, char out[PASSPHRASE_BYTES])
{
    const char *line = bytes_cstr(text);
    (void)snprintf(out, PASSPHRASE_BYTES, "%.*s", (int)strcspn(line, "\r\n"), line);
}

static bool has_more_lines(struct bytes *text)
{
    const char *rest = bytes_cstr(text);
    rest += strcspn(rest, "\r\n");
    return rest[strspn(rest, " \t\r\n")] != '\0';
}

/* undecoded receives the file's first line as it is. Earlier releases sealed backups with such
 * bytes, so a file that is not text can still open a backup, but cannot seal one. */
static int passphrase(const struct cli *c, bool twice, char out[PASSPHRASE_BYTES],
                      char undecoded[PASSPHRASE_BYTES])
{
    const char *path = cli_value(c, "passphrase-file");
    char again[PASSPHRASE_BYTES] = "";
    struct bytes text = {0};
    struct err err;
    int rc = 0;
    if (path != NULL) {
        rc = file_read(path, PASSPHRASE_BYTES - 1, &text, &err);
        if (undecoded != NULL)
            first_line(&text, undecoded);
        if (rc != 0 || (text_decode(path, &text, &err) != 0 && undecoded == NULL))
            rc = cli_fail(CLI_USAGE, "%s", err.msg);
        first_line(&text, out);
        if (rc == 0 && has_more_lines(&text))
            (void)fprintf(stderr, "Warning: only the first line of %s is the passphrase.\n", path);
        if (text.p != NULL)
            sodium_memzero(text.p, text.n);
        bytes_free(&text);
    } else {
        rc = ask("Passphrase of the backup's secrets: ", out);
        if (rc == 0 && twice)
            rc = ask("Repeat the passphrase: ", again);
        if (rc == 0 && twice && strcmp(out, again) != 0)
            rc = cli_fail(CLI_USAGE, "the passphrases do not match");
        sodium_memzero(again, sizeof again);
    }
    return rc == 0 && out[0] == '\0' ? cli_fail(CLI_USAGE, "the passphrase is empty") : rc;
}

static int derive(const char *text, const uint8_t *salt, uint8_t key[crypto_secretbox_KEYBYTES])
{
    if (crypto_pwhash(key, crypto_secretbox_KEYBYTES, text, strlen(text), salt,
                      crypto_pwhash_OPSLIMIT_MODERATE, crypto_pwhash_MEMLIMIT_MODERATE,
                      crypto_pwhash_ALG_ARGON2ID13) != 0)
        return cli_fail(CLI_REFUSED, "deriving the key needs %zu MiB of memory",
                        (size_t)crypto_pwhash_MEMLIMIT_MODERATE >> 20);
    return 0;
}

/* ---- the file ---- */

/* `documents` is the response of the node with the secrets of webhooks and links, or empty. */
static int write_sealed(struct location *p, struct manifest *m, const struct sealed *s,
                        struct slice documents)
{
    struct manifest_file f = {0};
    struct bytes text = {0}, hex = {0};
    struct json_writer w;
    struct err err;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "key", "argon2id13, moderate");
    json_member_cstr(&w, "cipher", "xsalsa20-poly1305");
    json_member_hex(&w, "salt", s->salt, sizeof s->salt);
    json_member_hex(&w, "nonce", s->nonce, sizeof s->nonce);
    json_member_hex(&w, "box", s->box, s->box_n);
    if (s->is_token_new)
        json_member_bool(&w, "new_token", true);
    if (s->pseudonyms_n > 0)
        json_member_hex(&w, "pseudonyms", s->pseudonyms, s->pseudonyms_n);
    if (documents.n > 0) {
        json_name(&w, "documents");
        json_put_raw(&w, documents);
    }
    json_end_object(&w);
    hex_add(&hex, slice_of(s->salt, 8));
    (void)snprintf(f.name, sizeof f.name, "secrets-%s.json", bytes_cstr(&hex));
    int rc = manifest_put(p, &f, bytes_slice(&text), &err);
    if (rc == 0) {
        manifest_throw(m, m->secrets.name);
        m->secrets = f;
    }
    bytes_free(&text);
    bytes_free(&hex);
    return rc == 0 ? 0 : parts_fail(&err);
}

/* The node gets a key for one purpose, which does not open the admin token. `name` and `sealed` are
 * left out if they are empty. */
static int post_with_key(const struct cli *c, const char *path, const char *purpose,
                         const uint8_t *key, struct slice name, struct slice sealed,
                         struct answer *a)
{
    uint8_t own_key[crypto_secretbox_KEYBYTES];
    struct bytes body = {0};
    struct json_writer w;
    crypto_generichash(own_key, sizeof own_key, (const uint8_t *)purpose, strlen(purpose), key,
                       crypto_secretbox_KEYBYTES);
    json_writer_init(&w, &body);
    json_begin_object(&w);
    if (name.n > 0)
        json_member_text(&w, "name", name);
    if (sealed.n > 0)
        json_member_text(&w, "sealed", sealed);
    json_member_hex(&w, "key", own_key, sizeof own_key);
    json_end_object(&w);
    int rc = answer_any(c, "POST", path, &body, a);
    sodium_memzero(own_key, sizeof own_key);
    sodium_memzero(body.p, body.n);
    bytes_free(&body);
    return rc;
}

static int fetch_pseudonym_secret(const struct cli *c, const uint8_t *key, struct sealed *s)
{
    struct answer a = {0};
    int rc = post_with_key(c, "/v1/personal/secret/export", "pseudonyms", key, SLICE_NULL,
                           SLICE_NULL, &a);
    if (rc == 0 && a.status != 200)
        rc = answer_tell(&a);
    else if (rc == 0 && !hex_get(slice_str(answer_text(a.json, "sealed")), s->pseudonyms,
                                 sizeof s->pseudonyms, &s->pseudonyms_n))
        rc = cli_fail(CLI_UNREACHABLE, "the server did not return the secret of pseudonyms");
    answer_free(&a);
    return rc;
}

/* A cluster that reports no digest has no tokens of nodes. */
static bool is_admin_token(const char *token, const struct answer *exported)
{
    const char *hex = answer_text(exported->json, "admin_token_sha256");
    uint8_t own[crypto_hash_sha256_BYTES], admin[sizeof own];
    size_t n = 0;
    crypto_hash_sha256(own, (const uint8_t *)token, strlen(token));
    return hex[0] == '\0' || (hex_get(slice_str(hex), admin, sizeof admin, &n) &&
                              slice_eq(slice_of(admin, n), slice_of(own, sizeof own)));
}

static int fetch_document_secrets(const struct cli *c, const uint8_t *key, struct sealed *s,
                                  struct bytes *out)
{
    struct answer a = {0};
    int rc = post_with_key(c, "/v1/backups/secrets", "documents", key, SLICE_NULL, SLICE_NULL, &a);
    if (rc == 0 && a.status != 200)
        rc = answer_tell(&a);
    else if (rc == 0 && !cJSON_IsArray(cJSON_GetObjectItemCaseSensitive(a.json, "items")))
        rc = cli_fail(CLI_UNREACHABLE, "the server did not return the secrets of its documents");
    else if (rc == 0)
        bytes_add_slice(out, bytes_slice(&a.body));
    s->is_token_new = rc == 0 && !is_admin_token(c->target->token, &a);
    answer_free(&a);
    return rc;
}

int secrets_make_key(const struct cli *c, struct secrets_key *out)
{
    char text[PASSPHRASE_BYTES];
    const char *token = c->target->token;
    /* Reject passwords, named tokens, JSON Web Tokens, and client certificates without a token. */
    if (strpbrk(token, ":.") != NULL || strncmp(token, "writ_", 5) == 0 || token[0] == '\0' ||
        strlen(token) > TOKEN_BYTES)
        return cli_fail(CLI_USAGE, "--secrets must run with the admin token or a node's token; use "
                                   "--data DIR");
    int rc = passphrase(c, true, text, NULL);
    randombytes_buf(out->salt, sizeof out->salt);
    if (rc == 0)
        rc = derive(text, out->salt, out->key);
    sodium_memzero(text, sizeof text);
    return rc;
}

/* The saved token may become the admin token of another cluster. It is therefore never a node's,
 * which would let that node's disk open the other cluster. */
static void seal_token(struct sealed *s, const char *token, const uint8_t *key)
{
    uint8_t secret[32];
    struct bytes text = {0};
    randombytes_buf(secret, sizeof secret);
    if (s->is_token_new)
        base64url_add(&text, slice_of(secret, sizeof secret));
    else
        bytes_add_str(&text, token);
    s->box_n = text.n + crypto_secretbox_MACBYTES;
    ASSERT(s->box_n <= sizeof s->box);
    randombytes_buf(s->nonce, sizeof s->nonce);
    (void)crypto_secretbox_easy(s->box, text.p, text.n, s->nonce, key);
    sodium_memzero(secret, sizeof secret);
    sodium_memzero(text.p, text.n);
    bytes_free(&text);
}

int secrets_save(struct location *p, struct manifest *m, const struct cli *c,
                 const struct secrets_key *k)
{
    struct sealed s = {0};
    struct bytes documents = {0};
    memcpy(s.salt, k->salt, sizeof s.salt);
    int rc = fetch_document_secrets(c, k->key, &s, &documents);
    seal_token(&s, c->target->token, k->key);
    if (rc == 0)
        rc = fetch_pseudonym_secret(c, k->key, &s);
    if (rc == 0)
        rc = write_sealed(p, m, &s, bytes_slice(&documents));
    bytes_free(&documents);
    return rc;
}

static bool get_hex(const struct json_doc *doc, const char *name, uint8_t *out, size_t cap,
                    size_t *n)
{
    uint32_t i = json_get(doc, 0, name);
    return json_type(doc, i) == JSON_STRING && hex_get(json_raw(doc, i), out, cap, n);
}

static int read_sealed(struct location *p, const struct manifest *m, struct sealed *s,
                       struct err *err)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    size_t salt_n = 0, nonce_n = 0;
    *s = (struct sealed){0};
    int rc = manifest_get(p, &m->secrets, &text, err);
    if (rc == 0)
        rc = json_parse(&doc, bytes_slice(&text), NULL, err);
    if (rc == 0 &&
        (!get_hex(&doc, "salt", s->salt, sizeof s->salt, &salt_n) ||
         !get_hex(&doc, "nonce", s->nonce, sizeof s->nonce, &nonce_n) ||
         !get_hex(&doc, "box", s->box, sizeof s->box, &s->box_n) || salt_n != sizeof s->salt ||
         nonce_n != sizeof s->nonce || s->box_n <= crypto_secretbox_MACBYTES ||
         (json_get(&doc, 0, "pseudonyms") != JSON_NONE &&
          !get_hex(&doc, "pseudonyms", s->pseudonyms, sizeof s->pseudonyms, &s->pseudonyms_n))))
        rc = err_set(err, ERR_CORRUPT, "%s is damaged", m->secrets.name);
    s->is_token_new = rc == 0 && json_get(&doc, 0, "new_token") != JSON_NONE;
    json_free(&doc);
    bytes_free(&text);
    return rc;
}

static int write_token(const char *path, const char *token, bool is_new)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return cli_fail(CLI_REFUSED, "%s: %s", path, strerror(errno));
    bool ok = dprintf(fd, "%s\n", token) > 0;
    ok = close(fd) == 0 && ok;
    if (!ok)
        return cli_fail(CLI_REFUSED, "%s could not be written", path);
    if (is_new)
        (void)printf("A new token is in %s, because the backup did not run with the admin token. "
                     "To keep that one, pass your own copy to writ init --token-file.\n",
                     path);
    else
        (void)printf("The admin token is in %s.\n", path);
    return 0;
}

static bool unseal(const struct sealed *s, const uint8_t *key, char *token)
{
    return crypto_secretbox_open_easy((uint8_t *)token, s->box, s->box_n, s->nonce, key) == 0;
}

struct opened {
    struct sealed sealed;
    uint8_t key[crypto_secretbox_KEYBYTES];
    char token[TOKEN_BYTES + 1];
};

/* The caller wipes *out. Returns an exit code. */
static int open_secrets(struct location *p, const struct manifest *m, const struct cli *c,
                        struct opened *out)
{
    const struct sealed *s = &out->sealed;
    char text[PASSPHRASE_BYTES], undecoded[PASSPHRASE_BYTES] = "";
    struct err err;
    if (m->secrets.name[0] == '\0')
        return cli_fail(CLI_REFUSED,
                        "this backup has no secrets: they are saved only with --secrets");
    int rc = read_sealed(p, m, &out->sealed, &err) == 0 ? passphrase(c, false, text, undecoded)
                                                        : parts_fail(&err);
    if (rc == 0)
        rc = derive(text, s->salt, out->key);
    bool opened = rc == 0 && unseal(s, out->key, out->token);
    if (rc == 0 && !opened && undecoded[0] != '\0' && strcmp(undecoded, text) != 0) {
        rc = derive(undecoded, s->salt, out->key);
        opened = rc == 0 && unseal(s, out->key, out->token);
    }
    if (rc == 0 && !opened)
        rc = cli_fail(CLI_REFUSED, "the passphrase is wrong for this backup");
    sodium_memzero(text, sizeof text);
    sodium_memzero(undecoded, sizeof undecoded);
    return rc;
}

int secrets_restore(struct location *p, const struct manifest *m, const struct cli *c)
{
    struct opened o = {0};
    int rc = open_secrets(p, m, c, &o);
    if (rc == 0)
        rc = write_token(cli_value(c, "token-out"), o.token, o.sealed.is_token_new);
    sodium_memzero(&o, sizeof o);
    return rc;
}

/* ---- the secret of pseudonyms ---- */

static bool has_pseudonym_secret(struct location *p, const struct manifest *m)
{
    struct sealed s;
    struct err ignored;
    return m->secrets.name[0] != '\0' && read_sealed(p, m, &s, &ignored) == 0 && s.pseudonyms_n > 0;
}

void secrets_warn_unsaved(struct location *p, const struct manifest *m,
                          const struct json_doc *catalogue)
{
    bool is_needed = false;
    for (uint32_t i = 0; i + 1 < catalogue->n && !is_needed; i++)
        is_needed = catalogue->node[i].is_name &&
                    json_string_is(catalogue, i, SLICE_LIT("personal")) &&
                    json_get(catalogue, i + 1, "pseudonyms") != JSON_NONE;
    if (is_needed && !has_pseudonym_secret(p, m))
        (void)fprintf(stderr, "Warning: this backup lacks the secret of pseudonyms, so all of them "
                              "would change after a restore. Run it once with --secrets.\n");
}

static int import_pseudonym_secret(const struct cli *c, const struct opened *o)
{
    struct answer a = {0};
    struct bytes hex = {0};
    hex_add(&hex, slice_of(o->sealed.pseudonyms, o->sealed.pseudonyms_n));
    int rc = post_with_key(c,
                           cli_flag(c, "replace-secret")
                               ? "/v1/personal/secret/import?accept=changes-pseudonyms"
                               : "/v1/personal/secret/import",
                           "pseudonyms", o->key, SLICE_NULL, bytes_slice(&hex), &a);
    bytes_free(&hex);
    if (rc == 0 && a.status / 100 != 2 &&
        problem_has_code(bytes_slice(&a.body), plan_code_name(GUARD_CHANGES_PSEUDONYMS)))
        rc = cli_fail(CLI_REFUSED, "the cluster has another secret of pseudonyms, so all of its "
                                   "pseudonyms would change: add --replace-secret if that is "
                                   "intended, or leave out --secrets");
    else if (rc == 0 && a.status / 100 != 2)
        rc = answer_tell(&a);
    else if (rc == 0)
        (void)printf("The cluster has the backup's secret of pseudonyms.\n");
    answer_free(&a);
    return rc;
}

/* False if in doubt. The catalogues of releases before 0.6.0 have no stamp, so only the saved
 * cluster itself counts as having their secret. */
static bool cluster_has_same_secret(struct location *p, const struct manifest *m,
                                    const struct cli *c)
{
    struct bytes text = {0};
    struct answer a = {0};
    struct err ignored;
    struct json_doc saved = {0};
    bool is_same = false;
    if (manifest_get(p, &m->catalogue, &text, &ignored) == 0 &&
        json_parse(&saved, bytes_slice(&text), NULL, &ignored) == 0 &&
        answer_fetch(c->target, "GET", "/v1/restore/catalogue", NULL, &a, &ignored) == 0) {
        bool has_stamp = json_get(&saved, 0, "pseudonym_stamp") != JSON_NONE;
        const char *member = has_stamp ? "pseudonym_stamp" : "cluster_id";
        is_same = json_string_is(&saved, json_get(&saved, 0, member),
                                 slice_str(answer_text(a.json, member)));
    }
    answer_free(&a);
    json_free(&saved);
    bytes_free(&text);
    return is_same;
}

/* For a restore that does not bring the saved secret. Returns an exit code. */
static int guard_pseudonyms(struct location *p, const struct manifest *m, const struct cli *c)
{
    const char *guard = plan_code_name(GUARD_CHANGES_PSEUDONYMS);
    if (cluster_has_same_secret(p, m, c))
        return 0;
    if (parts_accepts(c, guard)) {
        (void)fprintf(stderr, "Warning: pseudonyms will differ from those of the saved cluster.\n");
        return 0;
    }
    return cli_fail(CLI_REFUSED,
                    "guard %s: all pseudonyms would differ from those of the saved cluster, so "
                    "readers could not join them with those that they have. %s; to go on with new "
                    "pseudonyms, add --accept %s",
                    guard,
                    has_pseudonym_secret(p, m)
                        ? "To keep them, add --secrets"
                        : "This backup lacks their secret, which writ backup --secrets saves",
                    guard);
}

int secrets_restore_pseudonyms(struct location *p, const struct manifest *m, const struct cli *c,
                               bool is_needed, struct secrets_key *key)
{
    struct opened o = {0};
    if (cli_flag(c, "replace-secret") && !cli_flag(c, "secrets"))
        return cli_usage(c, "--replace-secret needs --secrets");
    if (!cli_flag(c, "secrets"))
        return is_needed ? guard_pseudonyms(p, m, c) : 0;
    int rc = open_secrets(p, m, c, &o);
    if (rc == 0 && o.sealed.pseudonyms_n == 0 && is_needed)
        rc = guard_pseudonyms(p, m, c);
    if (rc == 0 && o.sealed.pseudonyms_n > 0 && !cli_flag(c, "dry-run"))
        rc = import_pseudonym_secret(c, &o);
    memcpy(key->key, o.key, sizeof key->key);
    sodium_memzero(&o, sizeof o);
    return rc;
}

/* ---- the secrets of webhooks and links ---- */

/* Sets *out to the member `documents` of the file, or to NULL. The caller deletes it. */
static int read_document_secrets(struct location *p, const struct manifest *m, cJSON **out,
                                 struct err *err)
{
    struct bytes text = {0};
    int rc = m->secrets.name[0] != '\0' ? manifest_get(p, &m->secrets, &text, err) : 0;
    cJSON *file = rc == 0 ? cJSON_Parse(bytes_cstr(&text)) : NULL;
    *out = cJSON_DetachItemFromObjectCaseSensitive(file, "documents");
    cJSON_Delete(file);
    bytes_free(&text);
    return rc;
}

void secrets_report(struct location *p, const struct manifest *m, const struct cli *c,
                    struct bytes *out)
{
    /* The next run of a job with --secrets also saves those that have changed during this one. */
    const int64_t every_version = INT64_C(1) << 53;
    struct json_writer w;
    struct err ignored;
    cJSON *saved;
    if (read_document_secrets(p, m, &saved, &ignored) != 0 || saved == NULL)
        return;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "cluster_id", answer_text(saved, "cluster_id"));
    json_member_int(&w, "secrets_version",
                    cli_flag(c, "secrets") ? every_version : parts_number(saved, "version"));
    json_end_object(&w);
    cJSON_Delete(saved);
}

static int import_document_secret(const struct cli *c, const uint8_t *key, const cJSON *item,
                                  size_t *restored)
{
    const char *name = answer_text(item, "name");
    struct answer a = {0};
    int rc = post_with_key(c, "/v1/restore/secrets", "documents", key, slice_str(name),
                           slice_str(answer_text(item, "sealed")), &a);
    if (rc == 0 && a.status == 409)
        (void)fprintf(stderr, "Left out: the secret %s: %s.\n", name,
                      answer_text(a.json, "detail"));
    else if (rc == 0 && a.status != 200)
        rc = answer_tell(&a);
    *restored += cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "restored")) ? 1 : 0;
    answer_free(&a);
    return rc;
}

int secrets_restore_documents(struct location *p, const struct manifest *m, const struct cli *c,
                              const struct secrets_key *key)
{
    const cJSON *item;
    cJSON *saved;
    struct err err;
    size_t restored = 0;
    if (!cli_flag(c, "secrets") || cli_flag(c, "dry-run"))
        return 0;
    int rc = read_document_secrets(p, m, &saved, &err) != 0 ? parts_fail(&err) : 0;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(saved, "items"))
    {
        if (rc == 0)
            rc = import_document_secret(c, key->key, item, &restored);
    }
    if (restored > 0)
        (void)printf("Restored %zu %s of webhooks and links.\n", restored,
                     restored == 1 ? "secret" : "secrets");
    cJSON_Delete(saved);
    return rc;
}
