#include "base/shell_word.h"

#include <string.h>

void shell_add_word(struct bytes *out, struct slice word)
{
    bool is_plain = word.n > 0;
    for (size_t i = 0; i < word.n; i++)
        is_plain &= word.p[i] != 0 &&
                    strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/",
                           word.p[i]) != NULL;
    bytes_add_str(out, is_plain ? "" : "'");
    for (size_t i = 0; i < word.n; i++)
        if (word.p[i] == '\'')
            bytes_add_str(out, "'\\''");
        else
            bytes_add_u8(out, word.p[i]);
    bytes_add_str(out, is_plain ? "" : "'");
}
