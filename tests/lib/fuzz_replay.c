/* Replaces libFuzzer in a build that only replays stored inputs (tests/fuzz/run --replay). */
#include "base/bytes.h"
#include "base/check.h"

#include <stdio.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size);

/* Custom mutators refer to it, but a replay never calls them. */
size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size)
{
    memset(data, 0, size < max_size ? size : max_size);
    return size;
}

/* Fuzzers may wrap file_read. */
static void read_input(const char *path, struct bytes *out)
{
    uint8_t piece[4096];
    FILE *file = fopen(path, "rb");
    ASSERT(file != NULL);
    while (!feof(file) && !ferror(file))
        bytes_add(out, piece, fread(piece, 1, sizeof piece, file));
    ASSERT(!ferror(file) && fclose(file) == 0);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (argv[i][0] == '-')
            continue;
        struct bytes input = {0};
        printf("Running: %s\n", argv[i]);
        (void)fflush(stdout);
        read_input(argv[i], &input);
        const char *data = bytes_cstr(&input);
        (void)LLVMFuzzerTestOneInput((const uint8_t *)data, input.n);
        printf("Executed %s\n", argv[i]);
        bytes_free(&input);
    }
    return 0;
}
