#include "cel/literals.h"

#include "base/codec.h"
#include "cel/syntax.h"

void cel_replace_literals(struct slice source, cel_literal_replace *replace, void *arg,
                          struct bytes *out)
{
    struct arena literals = {0};
    struct cel_problem ignored;
    const struct cel_source s = {source, &literals, &literals, &ignored};
    if (source.n > CEL_SOURCE_BYTES_MAX || (source.n > 0 && !utf8_valid(source))) {
        replace(arg, source, out);
        return;
    }
    for (uint32_t at = 0; at < source.n;) {
        struct cel_token t = cel_lex(&s, at);
        if (t.kind == TOKEN_END)
            break;
        if (t.offset > at && at > 0)
            bytes_add_u8(out, ' ');
        if (t.kind == TOKEN_INVALID) {
            replace(arg, slice_from(source, t.offset), out);
            break;
        }
        if (t.kind != TOKEN_LITERAL || t.value.kind == CEL_BOOL || t.value.kind == CEL_NULL)
            bytes_add_slice(out, t.text);
        else if (t.value.kind == CEL_STRING || t.value.kind == CEL_BYTES)
            replace(arg, t.value.s, out);
        else
            replace(arg, t.text, out);
        at = t.offset + (uint32_t)t.text.n;
    }
    arena_free(&literals);
}
