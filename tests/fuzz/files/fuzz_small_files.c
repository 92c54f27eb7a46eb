/* Small files and responses that commands and nodes read. The first byte chooses the parser. */
#include "base/check.h"
#include "base/mem.h"
#include "cli/contracts/export_history.h"
#include "cli/erasure/erasure.h"
#include "cli/record.h"
#include "clientconfig/description.h"
#include "commands/backup/manifest.h"
#include "commands/backup/offsets.h"
#include "httpclient/response.h"
#include "link/identity.h"
#include "otlp/decode.h"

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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const parsers[])(struct slice) = {read_manifest, read_offsets, read_subjects,
                                                    read_history,  read_keys,    read_connection,
                                                    read_response};
    if (size > 0)
        parsers[(size_t)(data[0] & 15) % (sizeof parsers / sizeof *parsers)](
            slice_of(data + 1, size - 1));
    return 0;
}
