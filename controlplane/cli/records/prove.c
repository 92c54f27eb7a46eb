/* writ prove, writ verify-proof and writ audit key. */
#include "base/percent.h"
#include "base/text_encoding.h"
#include "cli/internal.h"
#include "cli/record.h"
#include "os/files.h"
#include "proof/proof.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

int cli_audit_key(struct cli *c)
{
    struct answer a = {0};
    int rc = answer_get(c, "GET", "/v1/audit/key", NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)printf("%s\n", answer_text(a.json, "public_key"));
    answer_free(&a);
    return rc;
}

/* ---- writ prove ---- */

static void add_parameter(struct bytes *path, const char *name, struct slice value)
{
    bytes_printf(path, "&%s=", name);
    percent_encode(path, value, "");
}

static int fetch_evidence(const struct cli *c, struct bytes *path, int64_t arrived_ms,
                          struct answer *out)
{
    if (arrived_ms > 0)
        bytes_printf(path, "&arrived_ms=%lld", (long long)arrived_ms);
    return answer_get(c, "GET", bytes_cstr(path), NULL, out);
}

static int fetch_proof(const struct cli *c, struct bytes *out)
{
    struct answer record = {0}, evidence = {0};
    struct proof_subject subject;
    struct bytes path = {0};
    struct arena arena;
    arena_init(&arena, 0);
    kind_path(&path, "topics", c->argument[0]);
    bytes_printf(&path, "/statement?partition=%s&offset=%s", c->argument[1], c->argument[2]);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &record);
    if (rc == 0 && proof_subject_of(bytes_slice(&record.body), &arena, &subject)) {
        bytes_clear(&path);
        bytes_printf(&path, "/v1/audit/statement?time_ms=%lld", (long long)subject.time_ms);
        add_parameter(&path, "topic", subject.topic);
        if (subject.kid.n > 0)
            add_parameter(&path, "key_id", subject.kid);
        rc = fetch_evidence(c, &path, subject.arrived_ms, &evidence);
    } else if (rc == 0) {
        rc = cli_fail(CLI_REFUSED, "the node's response is not a statement about a record");
    }
    if (rc == 0)
        proof_join(bytes_slice(&record.body), bytes_slice(&evidence.body), out);
    answer_free(&record);
    answer_free(&evidence);
    bytes_free(&path);
    arena_free(&arena);
    return rc;
}

/* The file contains a record, so only its owner may read it. */
static int write_proof(const char *path, struct slice text)
{
    bool to_file = strcmp(path, "-") != 0;
    struct stat old;
    bool existed = to_file && stat(path, &old) == 0 && S_ISREG(old.st_mode) && old.st_size > 0;
    int fd = to_file ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : STDOUT_FILENO;
    if (fd >= 0 && existed)
        (void)fprintf(stderr, "writ: warning: overwriting %s\n", path);
    bool ok = fd >= 0 && file_write_all(fd, text);
    if (to_file && fd >= 0 && close(fd) != 0)
        ok = false;
    return ok ? 0 : cli_fail(CLI_REFUSED, "cannot write %s: %s", path, strerror(errno));
}

static bool is_number(const char *text)
{
    return text[0] != '\0' && strlen(text) <= 18 && strspn(text, "0123456789") == strlen(text);
}

/* Verifies the proof first, so that a rotation of the key between two requests is noticed. */
static int deliver(const struct cli *c, struct slice proof, const char *public_text)
{
    const char *path = cli_value(c, "out");
    struct proof_report report = {0};
    struct bytes name = {0};
    struct key_file key;
    struct err err = {0};
    int rc = 0;
    bytes_printf(&name, "%s-%s-%s.proof", c->argument[0], c->argument[1], c->argument[2]);
    path = path != NULL ? path : bytes_cstr(&name);
    if (strlen(public_text) != 43 || public_key_read(public_text, &key, &err) != 0)
        rc = cli_fail(CLI_REFUSED, "the node's response has no public key");
    else if (proof_verify(proof, key.public_key, &report, &err) != 0)
        rc = cli_fail(CLI_REFUSED, "the cluster's proof is not valid: %s", err.msg);
    else
        rc = write_proof(path, proof);
    if (rc == 0 && strcmp(path, "-") != 0)
        (void)printf("Wrote %s. To check it without a node:\n  writ verify-proof %s --public=%s\n",
                     path, path, public_text);
    if (rc == 0 && !report.holds)
        (void)fprintf(stderr, "writ: the record's signature is not valid, and the proof says so\n");
    proof_report_free(&report);
    bytes_free(&name);
    return rc;
}

int cli_prove(struct cli *c)
{
    struct bytes proof = {0};
    struct answer key = {0};
    if (!is_number(c->argument[1]) || !is_number(c->argument[2]))
        return cli_usage(c, "PARTITION and OFFSET must be whole numbers, 0 or more");
    int rc = fetch_proof(c, &proof);
    if (rc == 0)
        rc = answer_get(c, "GET", "/v1/audit/key", NULL, &key);
    if (rc == 0)
        rc = deliver(c, bytes_slice(&proof), answer_text(key.json, "public_key"));
    answer_free(&key);
    bytes_free(&proof);
    return rc;
}

/* ---- writ verify-proof ---- */

/* Takes the first sentence from the text. */
static struct slice next_sentence(struct slice *text)
{
    size_t n = (size_t)(slice_find(*text, '\n') - text->p);
    struct slice sentence = slice_of(text->p, n);
    *text = slice_of(text->p + n + 1, text->n - n - 1);
    return sentence;
}

static void print_sentences(const char *title, struct slice text)
{
    if (text.n > 0)
        (void)printf("\n%s\n", title);
    while (text.n > 0) {
        struct slice sentence = next_sentence(&text);
        (void)printf("- %.*s\n", SLICE_FMT(sentence));
    }
}

static void put_sentences(struct json_writer *w, const char *name, struct slice text)
{
    json_name(w, name);
    json_begin_array(w);
    while (text.n > 0)
        json_put_string(w, next_sentence(&text));
    json_end_array(w);
}

static int print_report(const struct cli *c, const struct proof_report *r)
{
    struct bytes json = {0};
    struct json_writer w;
    if (c->format == CLI_TABLE) {
        (void)printf(r->holds
                         ? "The proof is valid.\n"
                         : "The file is authentic, but the record's signature is NOT valid.\n");
        print_sentences("It proves:", bytes_slice(&r->proven));
        print_sentences("It cannot prove:", bytes_slice(&r->unproven));
        return 0;
    }
    json_writer_init(&w, &json);
    json_begin_object(&w);
    json_member_bool(&w, "valid", r->holds);
    json_member_text(&w, "topic", r->topic);
    json_member_int(&w, "partition", r->partition);
    json_member_int(&w, "offset", r->offset);
    json_member_text(&w, "signed_by", r->kid);
    json_member_known(&w, "contract_version", r->contract_version);
    json_member_text(&w, "verdict", r->verdict);
    json_member_time_if(&w, "arrived_at", r->arrived_ms >= 0, r->arrived_ms);
    put_sentences(&w, "proves", bytes_slice(&r->proven));
    put_sentences(&w, "cannot_prove", bytes_slice(&r->unproven));
    json_end_object(&w);
    int rc = output_value(c, bytes_slice(&json));
    bytes_free(&json);
    return rc;
}

enum { CLUSTER_KEYS_MAX = 64 };

struct cluster_keys {
    struct key_file key[CLUSTER_KEYS_MAX];
    size_t n;
};

/* The output of writ audit key, of one site or of several. */
static bool parse_key_lines(const char *text, struct cluster_keys *keys)
{
    keys->n = 0;
    for (const char *at = text; *at != '\0'; at += strspn(at, "\r\n")) {
        size_t n = strcspn(at, "\r\n");
        if (keys->n == CLUSTER_KEYS_MAX ||
            !public_key_parse(slice_of(at, n), &keys->key[keys->n++]))
            return false;
        at += n;
    }
    return keys->n > 0;
}

/* Reads the file only once, because it may be a pipe. */
static int read_cluster_keys(const char *given, struct cluster_keys *keys, struct err *err)
{
    struct bytes text = {0};
    keys->n = 1;
    if (public_key_parse(slice_str(given), keys->key))
        return 0;
    int rc = file_read_text(given, CLI_KEY_FILE_MAX_BYTES, &text, err);
    if (rc == 0 && key_file_parse(given, bytes_slice(&text), keys->key, NULL) != 0 &&
        !parse_key_lines(bytes_cstr(&text), keys))
        rc = err_set(err, ERR_INVALID, "%s has other contents", given);
    bytes_free(&text);
    return rc;
}

static int verify_with_any(struct slice file, const struct cluster_keys *keys,
                           struct proof_report *report, struct err *err)
{
    int rc = proof_verify(file, keys->key[0].public_key, report, err);
    for (size_t i = 1; i < keys->n && rc != 0; i++) {
        proof_report_free(report);
        rc = proof_verify(file, keys->key[i].public_key, report, err);
    }
    return rc;
}

int cli_verify_proof(struct cli *c)
{
    const char *public_text = cli_value(c, "public");
    struct proof_report report = {0};
    struct bytes file = {0};
    struct cluster_keys keys;
    struct err err = {0};
    int rc;
    if (public_text == NULL)
        return cli_usage(c, "--public KEY is required; writ audit key prints the cluster's key");
    if (read_cluster_keys(public_text, &keys, &err) != 0)
        return cli_usage(
            c, "--public must be the output of writ audit key, or a file that contains it: %s",
            err.msg);
    if (file_read(c->argument[0], PROOF_FILE_MAX_BYTES, &file, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    else if (text_decode(c->argument[0], &file, &err) != 0 ||
             verify_with_any(bytes_slice(&file), &keys, &report, &err) != 0)
        rc = cli_fail(CLI_REFUSED, "%s proves nothing: %s", c->argument[0], err.msg);
    else
        rc = print_report(c, &report);
    if (rc == 0 && !report.holds)
        rc = CLI_REFUSED;
    proof_report_free(&report);
    bytes_free(&file);
    return rc;
}
