/* JSON Pointers of a limited length, for errors and verdicts. */
#include "policy/parse.h"

#include <stdio.h>

void pointer_child(char out[POINTER_MAX], const char *parent, struct slice name)
{
    size_t n = strlen(parent);
    memcpy(out, parent, n);
    if (n + 2 < POINTER_MAX)
        out[n++] = '/';
    for (size_t i = 0; i < name.n && n + 3 < POINTER_MAX; i++) {
        uint8_t c = name.p[i];
        if (c == '~' || c == '/') { /* RFC 6901 section 3 */
            out[n++] = '~';
            out[n++] = c == '~' ? '0' : '1';
        } else {
            out[n++] = (char)c;
        }
    }
    out[n] = '\0';
}

void pointer_item(char out[POINTER_MAX], const char *parent, uint32_t index)
{
    char digits[16];
    (void)snprintf(digits, sizeof digits, "%u", index);
    pointer_child(out, parent, slice_str(digits));
}
