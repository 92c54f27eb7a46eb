/* The requests of writ send, and its report. */
#include "commands/records/send.h"

#include "base/codec.h"
#include "cli/context.h"
#include "commands/records/internal.h"
#include "commands/records/send_generate.h"
#include "commands/records/send_input.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#define RAW_ADVICE ", or send binary data with --raw"

enum {
    REQUEST_RECORDS = 1000,
    REQUEST_BYTES = 1 << 20,   /* a request is sent when it exceeds this */
    VALUE_MAX_BYTES = 8 << 20, /* the limit of a request's body */
    READ_BYTES = 64 << 10,
    RETRY_PAUSE_MS = 500,
    UNAVAILABLE_MS = 30000, /* how long a failed request is repeated */
};

struct sending {
    struct cli *cli;
    struct send_writer writer;
    const char *unit; /* what the numbers of records count: "line", "value" or "row" */
    struct send_csv csv;
    struct bytes body;
    uint64_t number[REQUEST_RECORDS]; /* of each record in the body */
    size_t records_n;
    uint8_t fingerprint[crypto_generichash_BYTES]; /* of the body's records before signing */
    bool maybe_stored; /* by an attempt whose outcomes are not reported */
    uint64_t requests, seen, stored, duplicates, quarantined, failed, in_doubt;
    uint64_t last_reported;    /* the number of the last record that was sent and has an outcome */
    int64_t partition, offset; /* of the last stored record */
    struct progress progress;
    struct json_doc doc;
};

/* ---- Outcomes ---- */

static void print_outcome(const struct sending *s, struct slice json)
{
    if (s->cli->format == CLI_JSON) {
        (void)printf("%.*s\n", SLICE_FMT(json));
    } else if (s->cli->format == CLI_YAML) {
        (void)puts("---");
        output_value(s->cli, json);
    }
}

static void tell_verdict(struct sending *s, uint64_t number, const char *what, uint32_t verdict)
{
    struct arena a = {0};
    struct slice code = json_string(&s->doc, json_get(&s->doc, verdict, "code"), &a);
    struct slice path = json_string(&s->doc, json_get(&s->doc, verdict, "path"), &a);
    struct slice detail = json_string(&s->doc, json_get(&s->doc, verdict, "detail"), &a);
    struct bytes column = {0};
    if (sheet_name_column(&s->csv.sheet, path, &column))
        path = bytes_slice(&column);
    progress_end(&s->progress);
    (void)fprintf(stderr, "writ: %s %" PRIu64 " %s: %.*s%s%.*s: %.*s\n", s->unit, number, what,
                  SLICE_FMT(code), path.n ? " at " : "", SLICE_FMT(path), SLICE_FMT(detail));
    bytes_free(&column);
    arena_free(&a);
}

static bool member_is_true(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, json_get(doc, object, name)) == JSON_TRUE;
}

static bool is_in_doubt(const struct sending *s, uint32_t outcome)
{
    int64_t status = 0;
    return member_is_true(&s->doc, outcome, "in_doubt") ||
           (s->maybe_stored && json_int64(&s->doc, json_get(&s->doc, outcome, "status"), &status) &&
            status != 202 && status != 422);
}

#define LOST_OUTCOME                                                                               \
    SLICE_LIT("{\"status\":503,\"in_doubt\":true,\"code\":\"unavailable\",\"path\":\"\","          \
              "\"detail\":\"the record was sent, and its outcome is unknown\"}")

static void take_lost_outcomes(struct sending *s)
{
    for (size_t i = 0; i < s->records_n; i++)
        print_outcome(s, LOST_OUTCOME);
    s->in_doubt += s->records_n;
    s->last_reported = s->number[s->records_n - 1];
    cli_fail(CLI_UNREACHABLE,
             "%zu record%s may or may not be stored: %s %" PRIu64 " to %" PRIu64 "\n%s",
             s->records_n, s->records_n == 1 ? "" : "s", s->unit, s->number[0],
             s->number[s->records_n - 1],
             cli_value(s->cli, "idempotency-key")
                 ? "Repeat the command with the same key and input to finish."
                 : "Check with writ read before you send them again. A load that is started with "
                   "--idempotency-key can be repeated safely.");
}

static void take_outcome(struct sending *s, uint64_t number, uint32_t node)
{
    const struct json_doc *doc = &s->doc;
    uint32_t violation = json_get(doc, node, "violation");
    bool in_doubt = is_in_doubt(s, node);
    print_outcome(s, in_doubt && !member_is_true(doc, node, "in_doubt") ? LOST_OUTCOME
                                                                        : json_raw(doc, node));
    if (member_is_true(doc, node, "quarantined")) {
        s->quarantined++;
        tell_verdict(s, number, "was quarantined", node);
    } else if (in_doubt) {
        s->in_doubt++;
        tell_verdict(s, number, "may or may not be stored", node);
    } else if (json_get(doc, node, "status") != JSON_NONE) {
        s->failed++;
        tell_verdict(s, number, "was not stored", node);
    } else if (member_is_true(doc, node, "duplicate")) {
        s->duplicates++;
    } else {
        s->stored++;
        json_int64(doc, json_get(doc, node, "partition"), &s->partition);
        json_int64(doc, json_get(doc, node, "offset"), &s->offset);
        if (violation != JSON_NONE)
            tell_verdict(s, number, "was stored in shadow mode", violation);
    }
}

static void take_local_rejection(struct sending *s, const struct verdict *why)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_int(&w, "status", 422);
    json_member_cstr(&w, "code", verdict_code_name(why->code));
    json_member_cstr(&w, "path", why->path);
    json_member_cstr(&w, "detail", why->detail);
    json_end_object(&w);
    if (json_parse(&s->doc, bytes_slice(&text), NULL, NULL) == 0)
        take_outcome(s, s->seen, 0);
    bytes_free(&text);
}

static void print_summary(const struct sending *s)
{
    if (s->cli->format != CLI_TABLE)
        return;
    if (s->stored == 1 && s->duplicates + s->quarantined + s->failed + s->in_doubt == 0) {
        (void)printf("stored in partition %" PRId64 " at offset %" PRId64 "\n", s->partition,
                     s->offset);
        return;
    }
    (void)printf("%" PRIu64 " stored", s->stored);
    if (s->duplicates)
        (void)printf(", %" PRIu64 " already stored", s->duplicates);
    if (s->quarantined)
        (void)printf(", %" PRIu64 " quarantined", s->quarantined);
    if (s->failed)
        (void)printf(", %" PRIu64 " failed", s->failed);
    if (s->in_doubt)
        (void)printf(", %" PRIu64 " may be stored", s->in_doubt);
    (void)putchar('\n');
}

/* ---- Requests ---- */

static void add_key(const struct sending *s, struct bytes *path)
{
    struct bytes encoded = {0};
    base64_add(&encoded, bytes_slice(&s->writer.key_bytes));
    if (s->writer.has_key_bytes)
        query_add(path, "key_base64", bytes_cstr(&encoded));
    else
        query_add(path, "key", cli_value(s->cli, "key"));
    bytes_free(&encoded);
}

static void request_path(const struct sending *s, struct bytes *path)
{
    const char *key = cli_value(s->cli, "idempotency-key");
    struct bytes numbered = {0};
    bytes_add_str(path, "/v1/topics");
    path_add(path, s->cli->argument[0]);
    bytes_add_str(path, "/records");
    query_add(path, "envelope", "true");
    if (!s->writer.converts_here) {
        add_key(s, path);
        query_add(path, "key_field", cli_value(s->cli, "key-field"));
    }
    query_add(path, "partition", cli_value(s->cli, "partition"));
    if (key) {
        bytes_printf(&numbered, "%s/%" PRIu64, key, s->requests);
        query_add(path, "idempotency_key", bytes_cstr(&numbered));
    }
    bytes_free(&numbered);
}

/* Signatures differ each time, so the node cannot recognize a repeated request by its body. */
static bool needs_fingerprint(const struct sending *s)
{
    return s->writer.kid && cli_value(s->cli, "idempotency-key");
}

static void add_to_fingerprint(struct sending *s, struct slice part)
{
    crypto_generichash_state h;
    crypto_generichash_init(&h, s->fingerprint, sizeof s->fingerprint, sizeof s->fingerprint);
    crypto_generichash_update(&h, &(uint8_t){part.p != NULL}, 1);
    if (part.n > 0)
        crypto_generichash_update(&h, part.p, part.n);
    crypto_generichash_final(&h, s->fingerprint, sizeof s->fingerprint);
}

static void end_body(struct sending *s)
{
    bytes_add_u8(&s->body, ']');
    if (!needs_fingerprint(s))
        return;
    add_to_fingerprint(s, SLICE_NULL);
    add_to_fingerprint(s, slice_str(cli_value(s->cli, "key")));
    for (size_t i = 0; cli_value_at(s->cli, "header", i); i++)
        add_to_fingerprint(s, slice_str(cli_value_at(s->cli, "header", i)));
    bytes_add_str(&s->body, ",\"idempotency_fingerprint\":\"");
    base64url_add(&s->body, slice_of(s->fingerprint, sizeof s->fingerprint));
    bytes_add_str(&s->body, "\"}");
    memset(s->fingerprint, 0, sizeof s->fingerprint);
}

/* A response without a code comes from a proxy, which may have passed the request on. */
static bool may_have_stored(const struct answer *a)
{
    return cJSON_GetObjectItem(a->json, "records") ||
           (!answer_text(a->json, "code")[0] && (a->status < 300 || a->status >= 500));
}

/* Repeats a request for as long as that cannot store a record twice. */
static int post(struct sending *s, struct answer *a)
{
    struct client_target *target = s->cli->target;
    bool has_key = cli_value(s->cli, "idempotency-key") != NULL;
    struct bytes path = {0};
    struct err err = {0};
    int64_t until_ms = 0;
    int rc;
    request_path(s, &path);
    for (;;) {
        rc = answer_fetch(target, "POST", bytes_cstr(&path), &s->body, a, &err);
        bool took_effect = rc == 0 ? may_have_stored(a) : target->connected;
        bool unavailable = rc == 0 ? a->status >= 502 && a->status <= 504 : rc != ERR_DENIED;
        until_ms = until_ms == 0 && unavailable ? clock_monotonic_ms() + UNAVAILABLE_MS : until_ms;
        bool repeats = (has_key || (rc == 0 && !took_effect && answer_text(a->json, "code")[0])) &&
                       (unavailable ? clock_monotonic_ms() < until_ms : a->status == 429);
        s->maybe_stored |= took_effect && (repeats || !cJSON_GetObjectItem(a->json, "records"));
        if (!repeats)
            break;
        if (unavailable)
            (void)client_target_next(target);
        answer_free(a);
        clock_pause_ms(RETRY_PAUSE_MS);
    }
    bytes_free(&path);
    if (rc != 0)
        progress_end(&s->progress);
    return rc == 0 ? 0 : cli_fail(CLI_UNREACHABLE, "%s", err.msg);
}

/* Returns 0 if sending can go on, which it does after rejected records. */
static int flush(struct sending *s)
{
    struct answer a = {0};
    uint32_t list = JSON_NONE;
    if (s->records_n == 0)
        return 0;
    end_body(s);
    int rc = post(s, &a);
    if (rc == 0 && json_parse(&s->doc, bytes_slice(&a.body), NULL, NULL) == 0)
        list = json_get(&s->doc, 0, "records");
    if (rc == 0 &&
        (json_type(&s->doc, list) != JSON_ARRAY || s->doc.node[list].count != s->records_n))
        rc = answer_tell(&a);
    if (rc == 0) {
        uint32_t node = json_first(&s->doc, list);
        for (size_t i = 0; i < s->records_n; i++, node = json_sibling(&s->doc, list, node))
            take_outcome(s, s->number[i], node);
        s->last_reported = s->number[s->records_n - 1];
        if (a.status > 202 && a.status != 422)
            rc = a.status >= 500 ? CLI_UNREACHABLE : CLI_REFUSED;
    } else if (s->maybe_stored) {
        take_lost_outcomes(s);
    }
    if (rc != 0 && s->requests > 0)
        cli_fail(CLI_REFUSED, "stopped at the request that begins with %s %" PRIu64, s->unit,
                 s->number[0]);
    answer_free(&a);
    bytes_clear(&s->body);
    s->records_n = 0;
    s->maybe_stored = false;
    s->requests++;
    (void)fflush(stdout);
    progress_step(&s->progress, s->seen, 0);
    return rc;
}

static void put_without_partition(const struct json_doc *doc, struct bytes *out)
{
    const char *separator = "";
    bytes_add_u8(out, '{');
    for (uint32_t name = 1; name < doc->node[0].next; name = doc->node[name + 1].next) {
        const uint8_t *from = json_raw(doc, name).p - 1; /* with the quotes */
        const uint8_t *to =
            slice_end(json_raw(doc, name + 1)) + (json_type(doc, name + 1) == JSON_STRING);
        if (json_string_is(doc, name, SLICE_LIT("partition")))
            continue;
        bytes_add_str(out, separator);
        bytes_add(out, from, (size_t)(to - from));
        separator = ",";
    }
    bytes_add_u8(out, '}');
}

static bool put_envelope(struct sending *s, struct slice text, struct verdict *why)
{
    static const struct json_limits limits = {.max_depth = 1000, .allow_duplicates = true};
    struct err err = {0};
    if (json_parse(&s->doc, text, &limits, &err) == 0) {
        if (cli_flag(s->cli, "partition-by-key") && json_type(&s->doc, 0) == JSON_OBJECT)
            put_without_partition(&s->doc, &s->body);
        else
            bytes_add_slice(&s->body, text);
        return true;
    }
    *why = (struct verdict){.code = VERDICT_PAYLOAD_MALFORMED};
    (void)snprintf(why->detail, sizeof why->detail, "%.255s", err.msg);
    return false;
}

static int add(struct sending *s, struct slice value)
{
    struct verdict why;
    int rc = value.n > REQUEST_BYTES ? flush(s) : 0;
    size_t before = s->body.n;
    if (rc != 0)
        return rc;
    if (s->records_n == 0 && needs_fingerprint(s))
        bytes_add_str(&s->body, "{\"records\":");
    bytes_add_u8(&s->body, s->records_n ? ',' : '[');
    if (cli_flag(s->cli, "envelope") ? put_envelope(s, value, &why)
                                     : send_writer_put(&s->writer, value, &s->body, &why)) {
        if (needs_fingerprint(s))
            add_to_fingerprint(s, value);
        s->number[s->records_n++] = s->seen;
        return s->records_n == REQUEST_RECORDS || s->body.n > REQUEST_BYTES ? flush(s) : 0;
    }
    s->body.n = before;
    if (s->cli->format != CLI_TABLE) /* outcomes are printed in the order of the input */
        rc = flush(s);
    take_local_rejection(s, &why);
    return rc;
}

/* ---- Input ---- */

static int add_values(struct sending *s, struct value_input *input, bool is_idle)
{
    int rc = 0;
    for (struct slice value; rc == 0 && (value = value_input_next(input, is_idle)).p;) {
        s->unit = input->whole || input->indented ? "value" : "line";
        s->seen = input->number;
        rc = add(s, value);
    }
    return rc;
}

static bool expects_json(const struct sending *s)
{
    const struct schema *schema = s->writer.values.value.schema;
    return cli_flag(s->cli, "envelope") ||
           (!s->writer.raw && schema && schema_format_of(schema) != SCHEMA_BYTES);
}

/* With an idempotency key, a repeated command must divide its input into the same requests. */
static bool should_flush(const struct sending *s, int fd)
{
    struct pollfd waiting = {.fd = fd, .events = POLLIN};
    return !cli_value(s->cli, "idempotency-key") && poll(&waiting, 1, 0) == 0;
}

static int fail_too_large(const struct value_input *input, const char *name)
{
    bool has_lines = !input->whole && !input->indented;
    return cli_fail(CLI_USAGE, "%s %" PRIu64 " of %s exceeds %d MiB; it and the rest were not sent",
                    has_lines ? "line" : "value", (has_lines ? input->lines : input->number) + 1,
                    name, VALUE_MAX_BYTES >> 20);
}

/* A user who saves a file again sends all of it again, so nothing is sent of a file that is not
 * text. A pipe cannot be read twice. A failure to read is left to the caller's own reading. */
static int check_encoding(int fd, const char *name)
{
    struct text_decoder decoder = {.name = name};
    struct bytes undecoded = {0}, text = {0};
    struct stat file;
    struct err err;
    uint8_t piece[READ_BYTES];
    off_t at = lseek(fd, 0, SEEK_CUR);
    int rc = 0;
    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode))
        return 0;
    for (ssize_t n = 1; rc == 0 && n > 0 && (n = pread(fd, piece, sizeof piece, at)) >= 0;
         at += n) {
        bytes_add(&undecoded, piece, (size_t)n);
        bytes_clear(&text);
        rc = text_decode_piece(&decoder, &undecoded, n == 0, &text, &err);
    }
    bytes_free(&undecoded);
    bytes_free(&text);
    return rc != 0 ? cli_fail(CLI_USAGE, "%s" RAW_ADVICE "; nothing was sent", err.msg) : 0;
}

/* Drops the records that wait for their request, so that a short input is refused as a whole. */
static int fail_encoding(struct sending *s, const struct err *err)
{
    bytes_clear(&s->body);
    s->records_n = 0;
    if (s->last_reported == 0)
        return cli_fail(CLI_USAGE, "%s" RAW_ADVICE "; nothing was sent", err->msg);
    return cli_fail(CLI_USAGE, "%s" RAW_ADVICE "; nothing after %s %" PRIu64 " was sent", err->msg,
                    s->unit, s->last_reported);
}

static int add_input(struct sending *s, int fd, const char *name)
{
    struct value_input input = {.whole = cli_flag(s->cli, "whole"),
                                .raw = s->writer.raw,
                                .is_json = expects_json(s),
                                .decoder.name = name};
    uint8_t piece[READ_BYTES];
    struct err err;
    int rc = value_input_is_text(&input) ? check_encoding(fd, name) : 0;
    while (rc == 0 && !input.ended) {
        ssize_t n = read(fd, piece, sizeof piece);
        if (n < 0 && errno != EINTR)
            rc = cli_fail(CLI_USAGE, "%s cannot be read: %s", name, strerror(errno));
        if (n >= 0 && value_input_add(&input, slice_of(piece, (size_t)n), &err) != 0)
            rc = fail_encoding(s, &err);
        bool is_idle = should_flush(s, fd);
        if (rc == 0)
            rc = add_values(s, &input, is_idle);
        if (rc == 0 && input.text.n - input.at > VALUE_MAX_BYTES)
            rc = fail_too_large(&input, name);
        if (rc == 0 && is_idle && should_flush(s, fd))
            rc = flush(s);
    }
    value_input_free(&input);
    return rc;
}

static int add_rows(struct sending *s)
{
    struct sheet *sheet = &s->csv.sheet;
    struct bytes value = {0};
    int rc = send_csv_open(&s->csv, &s->writer);
    if (rc != 0)
        return rc;
    s->unit = "row";
    while (rc == 0 && sheet_next(sheet, &value) == CSV_ROW) {
        s->seen = sheet->reader.row;
        rc = add(s, bytes_slice(&value));
    }
    rc = rc ? rc : flush(s);
    progress_end(&s->progress);
    if (rc != 0 && s->last_reported == 0)
        cli_fail(CLI_REFUSED, "no row was stored");
    else if (rc != 0 && s->last_reported < s->csv.last_row)
        cli_fail(CLI_REFUSED, "no row after row %" PRIu64 " was stored", s->last_reported);
    else if (s->failed + s->quarantined > 0 && s->stored + s->duplicates > 0 && s->in_doubt == 0)
        cli_fail(CLI_REFUSED, "all other rows are stored, so do not send the whole file again");
    bytes_free(&value);
    return rc;
}

static int add_generated(struct sending *s)
{
    struct send_generator *generator = NULL;
    struct slice value;
    int rc = send_generator_open(&generator, &s->writer);
    while (rc == 0 && (rc = send_generator_next(generator, &value)) == 0 && value.p) {
        s->seen++;
        rc = add(s, value);
    }
    send_generator_free(generator);
    return rc;
}

static int add_all(struct sending *s)
{
    const struct cli *c = s->cli;
    const char *path = cli_value(c, "file");
    int rc = 0;
    s->unit = "value";
    if (cli_flag(c, "csv"))
        return add_rows(s);
    if (s->writer.generates)
        return add_generated(s);
    if (cli_flag(c, "tombstone")) {
        s->seen++;
        return add(s, SLICE_NULL);
    }
    for (size_t i = 1; rc == 0 && i < c->arguments_n; i++) {
        s->seen++;
        rc = add(s, slice_str(c->argument[i]));
    }
    if (c->arguments_n > 1)
        return rc;
    if (!path || strcmp(path, "-") == 0)
        return add_input(s, STDIN_FILENO, "standard input");
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return cli_fail(CLI_USAGE, "%s cannot be read: %s", path, strerror(errno));
    rc = add_input(s, fd, path);
    close(fd);
    return rc;
}

static bool stat_input(const char *path, struct stat *out)
{
    return (strcmp(path, "-") == 0 ? fstat(STDIN_FILENO, out) : stat(path, out)) == 0;
}

/* Only the last --file is read. Does an earlier one name other input? */
static bool omits_a_file(const struct cli *c)
{
    struct stat last, other;
    for (size_t i = 0; cli_value_at(c, "file", i + 1); i++) {
        const char *path = cli_value_at(c, "file", i);
        if (!stat_input(path, &other) || !stat_input(cli_value(c, "file"), &last))
            return true;
        bool is_empty =
            S_ISREG(other.st_mode) ? other.st_size == 0 : strcmp(path, "/dev/null") == 0;
        if (!is_empty && (other.st_dev != last.st_dev || other.st_ino != last.st_ino))
            return true;
    }
    return false;
}

static int check_options(const struct cli *c)
{
    const char *partition = cli_value(c, "partition");
    if ((c->arguments_n > 1) + (cli_value(c, "file") != NULL) + cli_flag(c, "tombstone") > 1)
        return cli_usage(c, "give only one of VALUE, --file and --tombstone");
    if (omits_a_file(c))
        return cli_usage(c, "give only one --file; to send several files, pipe them in with cat");
    if (cli_flag(c, "envelope") && (cli_value(c, "sign") || cli_value(c, "header") ||
                                    cli_flag(c, "raw") || cli_flag(c, "tombstone")))
        return cli_usage(
            c, "--envelope cannot be combined with --sign, --header, --raw or --tombstone");
    if (cli_flag(c, "partition-by-key") && partition)
        return cli_usage(c, "give only one of --partition and --partition-by-key");
    if (cli_value(c, "key-field") && (cli_value(c, "key") || cli_value(c, "sign")))
        return cli_usage(c, "--key-field cannot be combined with --key or --sign");
    if (cli_value(c, "kid") && !cli_value(c, "sign"))
        return cli_usage(c, "--kid requires --sign");
    if (partition && !cli_is_number(partition))
        return cli_usage(c, "--partition must be a number, not %s", partition);
    int rc = send_generator_check_options(c);
    return rc != 0 ? rc : send_csv_check_options(c);
}

int send_run(struct cli *c)
{
    struct sending s = {.cli = c};
    int rc = check_options(c);
    if (rc == 0)
        rc = send_writer_open(&s.writer, c);
    if (rc == 0)
        rc = context_target(c);
    if (rc == 0) {
        progress_start(&s.progress, "sending records");
        rc = add_all(&s);
        int last = flush(&s);
        rc = rc ? rc : last;
        progress_end(&s.progress);
        if (rc == 0 || s.stored + s.in_doubt > 0)
            print_summary(&s);
    }
    send_csv_close(&s.csv);
    send_writer_close(&s.writer);
    bytes_free(&s.body);
    json_free(&s.doc);
    return rc == 0 && s.failed + s.quarantined + s.in_doubt > 0 ? CLI_REFUSED : rc;
}
