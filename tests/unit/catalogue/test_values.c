/* encoded_0_4_0.txt has a line "NAME BYTES DIGEST" for each codec, as the hand-written codecs of
 * release 0.4.0 gave it: its example, and a digest of its results for damaged copies of that.
 * If a decoder is meant to accept more, such as a new enumerator, update only its digest. */
#include "codecs.h"

#include "base/codec.h"
#include "catalogue/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* Replaces `cut` bytes of the example. */
static void recode_damaged(const struct codec *codec, struct codec_run *run, struct slice example,
                           size_t at, size_t cut, struct slice with)
{
    struct bytes in = {0};
    bytes_add(&in, example.p, at);
    bytes_add_slice(&in, with);
    bytes_add_slice(&in, slice_from(example, at + cut));
    codec->recode(run, in.n ? bytes_slice(&in) : SLICE_LIT(""));
    bytes_add_u8(&run->out, '\n');
    arena_reset(&run->arena);
    bytes_free(&in);
}

static void describe(const struct codec *codec, struct codec_run *run, struct bytes *line)
{
    static const uint8_t others[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, '9', 65, 0x7f, 0x80, 0xff};
    uint8_t digest[DIGEST_BYTES];
    codec->recode(run, SLICE_NULL);
    struct bytes example = run->out;
    struct slice s = bytes_slice(&example);
    run->out = (struct bytes){0};
    for (size_t at = 0; at <= s.n; at++) {
        size_t cut = at < s.n;
        for (size_t i = 0; i < sizeof others; i++)
            recode_damaged(codec, run, s, at, cut, slice_of(&others[i], 1));
        recode_damaged(codec, run, s, at, cut, SLICE_LIT("\x80\x80\x80\x80\x10")); /* 2^32 */
        recode_damaged(codec, run, s, at, cut, SLICE_NULL);
        recode_damaged(codec, run, s, at, s.n - at, SLICE_NULL);
    }
    digest_of(bytes_slice(&run->out), digest);
    bytes_printf(line, "%s ", codec->name);
    hex_add(line, s);
    bytes_add_u8(line, ' ');
    hex_add(line, slice_of(digest, sizeof digest));
    bytes_add_u8(line, '\n');
    bytes_free(&example);
    bytes_free(&run->out);
}

static void test_bytes_and_validation_are_those_of_0_4_0(void **state)
{
    struct codec_run run = {0};
    char released[4096];
    FILE *f = fopen("encoded_0_4_0.txt", "r");
    (void)state;
    assert_non_null(f);
    assert_int_equal(catalogue_open(&run.catalogue, NULL), 0);
    arena_init(&run.arena, 0);
    for (const struct codec *codec = codecs; codec < codecs + CODECS_OF_0_4_0; codec++) {
        struct bytes line = {0};
        describe(codec, &run, &line);
        assert_non_null(fgets(released, sizeof released, f));
        assert_string_equal(bytes_cstr(&line), released);
        bytes_free(&line);
    }
    (void)fclose(f);
    arena_free(&run.arena);
    catalogue_close(run.catalogue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_and_validation_are_those_of_0_4_0)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
