/* JSON Pointers of a limited length, for errors and verdicts. */
#include "base/field_path.h"
#include "policy/parse.h"

#include <stdio.h>

void pointer_child(char out[POINTER_MAX], const char *parent, struct slice name)
{
    size_t n = strlen(parent);
    memcpy(out, parent, n);
    if (n + 2 < POINTER_MAX)
        out[n++] = '/';
    for (size_t i = 0; i < name.n && n + 3 < POINTER_MAX; i++) {
        struct slice escape = field_path_escape(name.p[i]);
        struct slice text = escape.p ? escape : slice_of(name.p + i, 1);
        memcpy(out + n, text.p, text.n);
        n += text.n;
    }
    out[n] = '\0';
}

void pointer_item(char out[POINTER_MAX], const char *parent, uint32_t index)
{
    char digits[16];
    (void)snprintf(digits, sizeof digits, "%u", index);
    pointer_child(out, parent, slice_str(digits));
}
