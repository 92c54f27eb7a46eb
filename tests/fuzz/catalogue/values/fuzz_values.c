/* Each decoder of the catalogue rejects the input, or gives a value that it can read back. */
#include "../../../unit/catalogue/codecs.h"

#include "base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct codec_run run;
    if (!run.catalogue) {
        (void)catalogue_open(&run.catalogue, NULL);
        arena_init(&run.arena, 0);
    }
    for (const struct codec *codec = codecs; codec->name; codec++) {
        codec->recode(&run, size ? slice_of(data, size) : SLICE_LIT(""));
        struct slice first = arena_copy(&run.arena, bytes_slice(&run.out));
        bytes_clear(&run.out);
        if (first.n > 0)
            codec->recode(&run, first);
        ASSERT(slice_eq(first, bytes_slice(&run.out)));
        bytes_clear(&run.out);
    }
    arena_reset(&run.arena);
    return 0;
}
