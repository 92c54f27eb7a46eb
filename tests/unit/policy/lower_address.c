/* Writes the canonical form of standard input as an ID of the kind email, for test_lower_case.py.
 */
#include "policy/masks/subjects.h"

#include <stdio.h>

int main(void)
{
    struct bytes text = {0}, room = {0};
    for (int c; (c = getchar()) != EOF;)
        bytes_add_u8(&text, (uint8_t)c);
    struct slice lower =
        subject_canonical(SLICE_LIT(SUBJECT_KIND_EMAIL), bytes_slice(&text), &room);
    bool is_written = fwrite(lower.p, 1, lower.n, stdout) == lower.n;
    bytes_free(&text);
    bytes_free(&room);
    return is_written ? 0 : 1;
}
