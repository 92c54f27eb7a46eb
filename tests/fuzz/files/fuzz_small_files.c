/* Small files and responses that commands and nodes read. The first byte chooses the parser. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "cli/contracts/export_history.h"
#include "cli/erasure/erasure.h"
#include "cli/record.h"
#include "clientconfig/description.h"
#include "commands/backup/manifest.h"
#include "commands/backup/manifest_seal.h"
#include "commands/backup/offsets.h"
#include "diagnostics/internal.h"
#include "httpclient/response.h"
#include "identity/join.h"
#include "link/identity.h"
#include "log/arrivals.h"
#include "member/member.h"
#include "otlp/decode.h"
#include "otlp/settings.h"
#include "placement/clock_note.h"
#include "placement/usage.h"
#include "tier/footer_code.h"

#include <openssl/sha.h>
#include <stdlib.h>

static struct slice manifest_text;

static int get_manifest(struct location *p, const char *name, size_t most, struct bytes *out,
                        struct err *err)
{
    (void)p, (void)name, (void)most, (void)err;
    bytes_add_slice(out, manifest_text);
    return 0;
}

static void read_manifest(struct slice in)
{
    struct manifest m;
    struct err err = {0};
    manifest_text = in;
    manifest_init(&m);
    ASSERT(manifest_read(&(struct location){.get = get_manifest}, "m", &m, &err) == 0 ||
           err.msg[0]);
    manifest_free(&m);
}

static void read_offsets(struct slice in)
{
    struct offsets first, second;
    struct bytes text = {0};
    offsets_init(&first);
    offsets_init(&second);
    if (offsets_read(&first, in, NULL) == 0) {
        offsets_write(&first, &text);
        ASSERT(offsets_read(&second, bytes_slice(&text), NULL) == 0 && second.n <= first.n);
    }
    offsets_free(&first);
    offsets_free(&second);
    bytes_free(&text);
}

static void read_subjects(struct slice in)
{
    struct subjects_file f = {0};
    bytes_add_slice(&f.text, in);
    bool is_valid = subjects_file_parse(&f, "input", NULL) == 0;
    for (size_t i = 0; is_valid && i < f.n; i++)
        ASSERT(f.id[i].n > 0 && (i == 0 || !slice_eq(f.id[i], f.id[0])));
    subjects_file_free(&f);
}

static void read_history(struct slice in)
{
    struct bytes json = {0};
    ASSERT(!export_history_read(in, &json) || json.n > 0);
    bytes_free(&json);
}

static void read_keys(struct slice in)
{
    struct link_bundle *bundle = MEM_NEW(struct link_bundle);
    char *text = mem_strndup((const char *)in.p, in.n);
    struct link_token token;
    struct key_file key;
    struct bytes again = {0};
    if (key_file_parse("input", in, &key, NULL) == 0 && key.has_secret)
        ASSERT(memcmp(key.secret + 32, key.public_key, 32) == 0);
    if (link_token_read(text, &token, NULL) == 0)
        ASSERT(strstr(text, token.id) != NULL);
    ASSERT(join_question_secret(in, (const uint8_t[32]){0}, token.secret, NULL) == ERR_DENIED);
    if (link_bundle_read(in, bundle, NULL) == 0) {
        link_bundle_write(bundle, &again);
        ASSERT(link_bundle_read(bytes_slice(&again), bundle, NULL) == 0);
    }
    bytes_free(&again);
    mem_free(text);
    mem_free(bundle);
}

static void read_connection(struct slice in)
{
    struct connect_description d;
    struct bytes again = {0};
    struct arena a;
    arena_init(&a, 0);
    if (connect_read(in, &a, &d)) {
        connect_write(&d, &again);
        ASSERT(connect_read(bytes_slice(&again), &a, &d));
    }
    bytes_free(&again);
    arena_free(&a);
}

static void read_response(struct slice in)
{
    struct bytes body = {0};
    struct slice reason = {0};
    int status;
    if (response_decode(in, false, &status, &body) == RESPONSE_COMPLETE)
        ASSERT(response_decode(in, true, &status, &body) == RESPONSE_COMPLETE && body.n <= in.n);
    (void)decode_partial_success(in, &reason);
    ASSERT(reason.n <= in.n && decode_failure(in).n <= in.n);
    bytes_free(&body);
}

static void count_topic(void *arg, const struct topic_id *id, struct slice name)
{
    (void)id, (void)name;
    ++*(size_t *)arg;
}

static void read_image(struct slice in)
{
    struct slice state;
    uint64_t index;
    size_t topics_n = 0;
    if (member_image_read(in, &index, &state, NULL) == 0)
        ASSERT(state.n < in.n);
    catalogue_image_topics(in, count_topic, &topics_n);
    ASSERT(topics_n <= in.n);
}

static void read_usage(struct slice in)
{
    static struct usage_replica replica[USAGE_REPLICAS_MAX];
    struct usage_report report = {.replica = replica};
    struct bytes again = {0};
    if (usage_decode(in, &report)) {
        size_t n = report.replicas_n;
        usage_encode(&report, &again);
        ASSERT(usage_decode(bytes_slice(&again), &report) && report.replicas_n == n);
    }
    bytes_free(&again);
}

static void read_clock(struct slice in)
{
    char *text = mem_strndup((const char *)in.p, in.n), encoded[CLOCK_NOTE_BYTES + 1] = "";
    struct clock_note note, note_again;
    struct clock_word word;
    struct bytes again = {0};
    if (clock_note_decode(text, "boot", 1000, &note) != CLOCK_NOTE_DAMAGED) {
        clock_note_encode(&note, "boot", encoded);
        ASSERT(clock_note_decode(encoded, "boot", 1000, &note_again) != CLOCK_NOTE_DAMAGED);
        ASSERT(note_again.own_ms == note.own_ms);
    }
    if (clock_word_decode(in, &word)) {
        clock_word_encode(&word, &again);
        ASSERT(clock_word_decode(bytes_slice(&again), &word));
    }
    bytes_free(&again);
    mem_free(text);
}

static void read_log_line(struct slice in)
{
    struct line line;
    if (line_parse(in, &line))
        ASSERT(line.seq >= 0 && line.node >= 1 && line.level <= LOG_ERROR && line.time.n < in.n);
}

/* setenv would keep a copy of every value. */
static void put_variable(struct bytes *text, const char *name, const char *value)
{
    bytes_printf(text, "%s=%s", name, value);
    ASSERT(putenv((char *)bytes_cstr(text)) == 0);
}

/* No entry of the list can add a second header line, or end the request's head. */
static void read_otlp_pairs(struct slice in)
{
    char *list = mem_strndup((const char *)in.p, in.n);
    struct otlp_target target = {0};
    struct bytes resource = {0}, headers = {0}, attributes = {0};
    size_t entries_n = 1, lines_n = 0;
    setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector.example", 1); /* it is only parsed */
    put_variable(&headers, "OTEL_EXPORTER_OTLP_HEADERS", list);
    put_variable(&attributes, "OTEL_RESOURCE_ATTRIBUTES", list);
    (void)otlp_read_target(OTLP_LOGS, &target);
    otlp_read_resource(1, "cluster", &resource);
    for (const char *p = list; *p; p++)
        entries_n += *p == ',';
    for (size_t i = 0; i < target.fields.n; i++)
        lines_n += target.fields.p[i] == '\n';
    ASSERT(lines_n <= 1 + entries_n && !strstr(bytes_cstr(&target.fields), "\n\r"));
    unsetenv("OTEL_EXPORTER_OTLP_HEADERS");
    unsetenv("OTEL_RESOURCE_ATTRIBUTES");
    bytes_free(&headers);
    bytes_free(&attributes);
    bytes_free(&target.url);
    bytes_free(&target.fields);
    bytes_free(&resource);
    mem_free(list);
}

/* The text is UTF-8, and does not depend on the pieces in which the bytes arrive. */
static void read_text(struct slice in)
{
    struct bytes whole = {0}, undecoded = {0}, joined = {0};
    struct text_decoder d = {0};
    struct err err = {0};
    int rc = 0;
    bytes_add_slice(&whole, in);
    bool is_text = text_decode(NULL, &whole, &err) == 0;
    for (size_t i = 0; i < in.n && rc == 0; i++) {
        bytes_add_u8(&undecoded, in.p[i]);
        rc = text_decode_piece(&d, &undecoded, i + 1 == in.n, &joined, &err);
    }
    ASSERT(is_text == (rc == 0));
    ASSERT(!is_text || (utf8_valid(bytes_slice(&whole)) && whole.n == joined.n &&
                        (whole.n == 0 || memcmp(whole.p, joined.p, whole.n) == 0)));
    bytes_free(&whole);
    bytes_free(&undecoded);
    bytes_free(&joined);
}

/* The first three bytes say where one byte of the others is damaged, and how. */
static void correct_damage(struct slice in)
{
    uint8_t sha256[SHA256_DIGEST_LENGTH];
    struct bytes intact = {0}, damaged = {0};
    if (in.n < 5 || in.p[2] == 0)
        return;
    bytes_add_slice(&intact, slice_from(in, 3));
    (void)manifest_correct(&intact);
    manifest_seal(&intact);
    bytes_add_slice(&damaged, bytes_slice(&intact));
    damaged.p[be16_get(in.p) % damaged.n] ^= in.p[2];
    ASSERT(manifest_correct(&damaged) == MANIFEST_CORRECTED);
    ASSERT(slice_eq(bytes_slice(&damaged), bytes_slice(&intact)));

    tier_footer_add_code(&damaged);
    SHA256(damaged.p, damaged.n, sha256);
    damaged.p[be16_get(in.p) % damaged.n] ^= in.p[2];
    ASSERT(tier_footer_correct(damaged.p, damaged.n, sha256));
    ASSERT(memcmp(damaged.p, intact.p, intact.n) == 0);
    bytes_free(&intact);
    bytes_free(&damaged);
}

static void read_arrivals(struct slice in)
{
    struct arrivals a = {0};
    arrivals_raise_all(&a, in);
    arrivals_thin(&a, INT64_C(1700000000000));
    for (uint32_t i = 1; i < a.n; i++)
        ASSERT(a.mark[i].offset > a.mark[i - 1].offset &&
               a.mark[i].time_ms > a.mark[i - 1].time_ms);
    arrivals_free(&a);
}

/* The body of a request to join, or of its response, from somebody who has the token. */
static void read_join_body(struct slice in)
{
    static struct join_question question;
    static struct join_answer response;
    struct link_token token = {.id = "id"};
    struct err err = {0};
    for (int is_response = 0; is_response < 2; is_response++) {
        struct bytes text = {0};
        uint8_t mac[32];
        link_token_mac(&token, is_response, in, mac);
        bytes_add_str(&text, "{\"token\":\"id\",\"body\":\"");
        base64url_add(&text, in);
        bytes_add_str(&text, "\",\"mac\":\"");
        base64url_add(&text, slice_of(mac, sizeof mac));
        bytes_add_str(&text, "\"}");
        if (is_response)
            (void)join_answer_read(&token, bytes_slice(&text), &response, &err);
        else if (join_question_read(&token, bytes_slice(&text), &question, &err) == 0)
            ASSERT(question.incarnation != 0 && question.node_id >= 0);
        bytes_free(&text);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const parsers[])(struct slice) = {
        read_manifest, read_offsets,   read_subjects, read_history,  read_keys,     read_connection,
        read_response, read_image,     read_usage,    read_clock,    read_log_line, read_otlp_pairs,
        read_text,     correct_damage, read_arrivals, read_join_body};
    if (size > 0)
        parsers[(size_t)(data[0] & 15) % (sizeof parsers / sizeof *parsers)](
            slice_of(data + 1, size - 1));
    return 0;
}
