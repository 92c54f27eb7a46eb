/* Recognizes text that was meant as JSON, and says what is wrong with it. */
#include "base/codec.h"
#include "base/json_scan.h"
#include "survey/internal.h"

struct slice syntax_skip_space(struct slice text)
{
    if (text.n == 0)
        return text;
    return slice_from(text, (size_t)(json_skip_space(text.p, slice_end(text)) - text.p));
}

bool syntax_begins_like_json(struct slice text)
{
    text = syntax_skip_space(text);
    if (slice_take(&text, "["))
        text = syntax_skip_space(text);
    if (!slice_take(&text, "{"))
        return false;
    text = syntax_skip_space(text);
    const uint8_t *end = slice_take(&text, "\"") ? slice_find(text, '"') : NULL;
    return end != NULL &&
           slice_starts(syntax_skip_space(slice_from(text, (size_t)(end + 1 - text.p))),
                        SLICE_LIT(":"));
}

const char *syntax_fault(const struct json_doc *doc, struct slice text)
{
    if (text.n == 0)
        return "an empty value";
    struct slice rest = slice_from(text, doc->error_offset < text.n ? doc->error_offset : text.n);
    (void)slice_take(&rest, "-");
    if (rest.n == 0)
        return "truncated JSON";
    if (slice_starts(rest, SLICE_LIT("NaN")) || slice_starts(rest, SLICE_LIT("Infinity")))
        return "NaN or Infinity in JSON";
    /* The text can end within a character. */
    bool is_miscoded = rest.n > 2 && utf8_sequence(rest.p, slice_end(rest)) == 0;
    return is_miscoded ? "JSON that is not UTF-8" : "malformed JSON";
}
