/* SCRAM credentials, as Kafka's tools take or print them. */
#include "cli/access/user_file.h"

#include "base/base64.h"
#include "base/codec.h"
#include "base/json_value.h"

#define BAD_KEYS "the salt or a key is missing, or is not valid for the mechanism"
#define UNKNOWN_LINE                                                                               \
    "this is no format that the command knows; a CSV file must begin with the line name,password"

/* The texts of one credential. Absent ones are null. */
struct scram_texts {
    struct slice name, password, salt, salted_password, stored_key, server_key, iterations;
    bool is_hex; /* otherwise base64 */
};

/* 0 if the text does not begin with one. */
static enum scram_hash take_mechanism(struct slice *text)
{
    return slice_take(text, "SCRAM-SHA-256")   ? SCRAM_SHA_256
           : slice_take(text, "SCRAM-SHA-512") ? SCRAM_SHA_512
                                               : 0;
}

/* Returns the number of bytes; 0 if the text is not valid or too long. */
static size_t decode_bytes(struct slice text, bool is_hex, uint8_t *out, size_t cap)
{
    struct bytes decoded = {0};
    size_t n = 0;
    if (is_hex)
        return hex_get(text, out, cap, &n) ? n : 0;
    if (base64_get_secret(text, &decoded) && decoded.n > 0 && decoded.n <= cap)
        memcpy(out, decoded.p, n = decoded.n);
    bytes_free(&decoded);
    return n;
}

static bool decode_keys(const struct scram_texts *t, struct scram_keys *keys)
{
    uint8_t salted[SCRAM_KEY_MAX];
    if (t->salted_password.p)
        return keys->hash &&
               scram_keys_of_salted(keys, slice_of(salted, decode_bytes(t->salted_password, false,
                                                                        salted, sizeof salted)));
    size_t n = decode_bytes(t->stored_key, t->is_hex, keys->stored_key, SCRAM_KEY_MAX);
    if (!keys->hash)
        keys->hash = n == scram_key_bytes(SCRAM_SHA_512) ? SCRAM_SHA_512 : SCRAM_SHA_256;
    return n == scram_key_bytes(keys->hash) &&
           decode_bytes(t->server_key, t->is_hex, keys->server_key, SCRAM_KEY_MAX) == n;
}

/* With the hash 0, the length of the keys tells it. */
static const char *set_texts(struct user_list *list, enum scram_hash hash,
                             const struct scram_texts *t, bool replaces)
{
    struct user_credential c = {.is_set = true, .password = t->password, .keys.hash = hash};
    int64_t iterations = t->iterations.p ? slice_to_int(t->iterations, SCRAM_ITERATIONS_MAX) : 0;
    c.keys.iterations = t->iterations.p && iterations <= 0 ? -1 : (int32_t)iterations;
    c.keys.salt_n = decode_bytes(t->salt, t->is_hex, c.keys.salt, sizeof c.keys.salt);
    if (t->password.n > 0 && hash && t->salted_password.p)
        return "a credential has either a password or a salted password";
    if (t->password.n > 0 && hash)
        return t->salt.p && c.keys.salt_n == 0 ? BAD_KEYS
                                               : user_list_set(list, t->name, c, replaces);
    if (!t->salt.p && !t->stored_key.p && !t->salted_password.p)
        return "the credential has neither a password nor keys; brokers do not reveal these, so "
               "read them from the metadata log or from ZooKeeper";
    if (t->password.p || c.keys.salt_n == 0 || !decode_keys(t, &c.keys))
        return BAD_KEYS;
    if (t->salted_password.p && !t->iterations.p)
        c.keys.iterations = SCRAM_ITERATIONS_MIN; /* the default of kafka-storage */
    return user_list_set(list, t->name, c, replaces);
}

static struct slice *text_named(struct scram_texts *t, struct slice key)
{
    const struct {
        const char *key;
        struct slice *text;
    } texts[] = {{"name", &t->name},
                 {"password", &t->password},
                 {"salt", &t->salt},
                 {"saltedpassword", &t->salted_password},
                 {"stored_key", &t->stored_key},
                 {"storedKey", &t->stored_key},
                 {"server_key", &t->server_key},
                 {"serverKey", &t->server_key},
                 {"iterations", &t->iterations}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (slice_eq_str(key, texts[i].key))
            return texts[i].text;
    return NULL;
}

static struct slice take_until(struct slice *text, char end)
{
    const uint8_t *at = slice_find(*text, end);
    struct slice part = slice_of(text->p, at ? (size_t)(at - text->p) : text->n);
    *text = slice_from(*text, part.n + (at != NULL));
    return part;
}

static void skip_spaces(struct slice *text)
{
    while (text->n > 0 && (text->p[0] == ' ' || text->p[0] == '\t'))
        *text = slice_from(*text, 1);
}

/* Reads KEY=VALUE,... up to the end or the next mechanism. As in Kafka, no value has a comma. */
static bool take_pairs(struct slice *text, struct scram_texts *t)
{
    for (skip_spaces(text); text->n > 0 && !slice_starts(*text, SLICE_LIT("SCRAM-SHA-"));
         skip_spaces(text)) {
        struct slice value = take_until(text, ',');
        struct slice *to = slice_find(value, '=') ? text_named(t, take_until(&value, '=')) : NULL;
        if (!to || to->p)
            return false;
        if (value.n >= 2 && value.p[0] == '"' && value.p[value.n - 1] == '"')
            value = slice_of(value.p + 1, value.n - 2);
        *to = value;
    }
    return true;
}

/* The argument of kafka-storage format --add-scram: MECHANISM=[name=...,password=...] */
static const char *read_storage_argument(struct user_list *list, struct slice line)
{
    struct scram_texts t = {0};
    enum scram_hash hash = take_mechanism(&line);
    if (!hash || !slice_take(&line, "=[") || line.n == 0 || line.p[--line.n] != ']' ||
        !take_pairs(&line, &t) || line.n > 0)
        return "expected SCRAM-SHA-256=[name=...,password=...], as for kafka-storage";
    return set_texts(list, hash, &t, false);
}

/* kafka-configs --zookeeper: ... user-principal 'NAME' are MECHANISM=salt=...,MECHANISM=salt=...
 * Quotas may stand between the credentials. */
static const char *read_described(struct user_list *list, struct slice line)
{
    struct slice name = line;
    const char *fault = NULL;
    if (!user_skip_past(&line, "' are"))
        return UNKNOWN_LINE;
    name.n -= line.n + strlen("' are");
    while (!fault && user_skip_past(&line, "SCRAM-SHA-")) {
        struct scram_texts t = {.name = name};
        enum scram_hash hash = slice_take(&line, "256=")   ? SCRAM_SHA_256
                               : slice_take(&line, "512=") ? SCRAM_SHA_512
                                                           : 0;
        (void)take_pairs(&line, &t);
        fault = hash ? set_texts(list, hash, &t, false) : UNKNOWN_LINE;
    }
    return fault;
}

/* The data of ZooKeeper's node /config/users/NAME. */
static const char *read_znode(struct user_list *list, struct slice name, struct slice json)
{
    static const char *const mechanism[] = {
        [SCRAM_SHA_256] = "SCRAM-SHA-256", [SCRAM_SHA_512] = "SCRAM-SHA-512"};
    struct json_doc doc = {0};
    bool is_object = json_parse(&doc, json, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    uint32_t config = is_object ? json_get(&doc, 0, "config") : JSON_NONE;
    const char *fault = json_type(&doc, config) == JSON_OBJECT ? NULL : UNKNOWN_LINE;
    if (slice_take(&name, "/config/users/"))
        name = percent_decode(name, false, &list->arena);
    for (enum scram_hash hash = SCRAM_SHA_256; !fault && hash <= SCRAM_SHA_512; hash++) {
        struct scram_texts t = {.name = name};
        struct slice pairs = json_get_string(&doc, config, mechanism[hash], &list->arena);
        if (pairs.p)
            fault = take_pairs(&pairs, &t) ? set_texts(list, hash, &t, false) : BAD_KEYS;
    }
    json_free(&doc);
    return fault;
}

/* What kafka-metadata-shell prints for /image/scram/MECHANISM/NAME, after its first parenthesis. */
static const char *read_shell_node(struct user_list *list, struct slice name, struct slice data)
{
    struct scram_texts t = {.name = name, .is_hex = true};
    struct slice path = name;
    if (slice_take(&path, "/image/scram/") && take_mechanism(&path) && slice_take(&path, "/"))
        t.name = path;
    if (data.n == 0 || data.p[--data.n] != ')' || !take_pairs(&data, &t))
        return BAD_KEYS;
    return set_texts(list, 0, &t, false);
}

const char *user_read_credential_line(struct user_list *list, struct slice line)
{
    struct slice rest = line;
    if (slice_starts(line, SLICE_LIT("SCRAM-SHA-")))
        return read_storage_argument(list, line);
    if (slice_starts(line, SLICE_LIT("Warning: --zookeeper")) ||
        slice_starts(line, SLICE_LIT("Use --bootstrap-server")))
        return NULL;
    if (user_skip_past(&rest, "onfigs for user-principal '"))
        return read_described(list, rest);
    if (slice_starts(line, SLICE_LIT("{")) || slice_starts(line, SLICE_LIT("ScramCredentialData(")))
        return "the line must begin with the user's name and a space";
    if (user_skip_past(&rest, " ScramCredentialData("))
        return read_shell_node(
            list, slice_of(line.p, line.n - rest.n - strlen(" ScramCredentialData(")), rest);
    if (user_skip_past(&rest, " {"))
        return read_znode(list, slice_of(line.p, line.n - rest.n - strlen(" {")),
                          slice_of(rest.p - 1, rest.n + 1));
    return UNKNOWN_LINE;
}

/* ---- kafka-dump-log --cluster-metadata-decoder ---- */

static const char *read_record(struct user_list *list, const struct json_doc *doc, bool removes)
{
    struct arena *a = &list->arena;
    uint32_t data = json_get(doc, 0, "data");
    int64_t hash = 0;
    if (json_type(doc, data) != JSON_OBJECT ||
        json_type(doc, json_get(doc, data, "mechanism")) != JSON_NUMBER ||
        !json_int64(doc, json_get(doc, data, "mechanism"), &hash) ||
        (hash != SCRAM_SHA_256 && hash != SCRAM_SHA_512))
        return "the record has no known mechanism";
    uint32_t iterations = json_get(doc, data, "iterations");
    struct scram_texts t = {.name = json_get_text(doc, data, "name", a),
                            .salt = json_get_text(doc, data, "salt", a),
                            .stored_key = json_get_text(doc, data, "storedKey", a),
                            .server_key = json_get_text(doc, data, "serverKey", a),
                            .iterations = iterations == JSON_NONE ? SLICE_LIT("")
                                                                  : json_raw(doc, iterations)};
    if (removes)
        return user_list_set(list, t.name,
                             (struct user_credential){.keys.hash = (enum scram_hash)hash}, true);
    return set_texts(list, (enum scram_hash)hash, &t, true);
}

/* A later record replaces an earlier one. Only the type of the line's own record counts, because
 * others can quote any text, as in the value of a setting. */
const char *user_read_dump_line(struct user_list *list, struct slice line)
{
    struct json_doc doc = {0};
    if (!slice_starts(line, SLICE_LIT("{")) && !user_skip_past(&line, " payload: "))
        return NULL;
    bool removes =
        slice_starts(line, SLICE_LIT("{\"type\":\"REMOVE_USER_SCRAM_CREDENTIAL_RECORD\""));
    if (!removes && !slice_starts(line, SLICE_LIT("{\"type\":\"USER_SCRAM_CREDENTIAL_RECORD\"")))
        return NULL;
    const char *fault = json_parse(&doc, line, NULL, NULL) == 0 ? read_record(list, &doc, removes)
                                                                : "the record is incomplete";
    json_free(&doc);
    return fault;
}
