#include "documents/text.h"

#include "base/json.h"
#include "base/mem.h"

#include <ctype.h>
#include <string.h>

size_t text_line(struct slice text, size_t offset)
{
    size_t line = 1;
    for (size_t i = 0; i < offset && i < text.n; i++)
        line += text.p[i] == '\n' || (text.p[i] == '\r' && i + 1 < text.n && text.p[i + 1] != '\n');
    return line;
}

uint32_t *text_lines_of(const struct json_doc *doc, size_t first_line)
{
    uint32_t *line = mem_alloc(doc->n * sizeof *line);
    uint32_t at = 0, now = (uint32_t)first_line;
    for (uint32_t i = 0; i < doc->n; i++) { /* nodes are in text order */
        for (; at < doc->node[i].start; at++)
            now += doc->text.p[at] == '\n';
        line[i] = now;
    }
    return line;
}

/* Returns a hint about the invalid JSON at this offset. */
static const char *json_hint(struct slice s, size_t at)
{
    static const struct {
        const char *start, *hint;
    } hints[] = {
        {"'", "; strings must be in double quotes"},
        {"//", "; JSON has no comments"},
        {"/*", "; JSON has no comments"},
        {"#", "; JSON has no comments"},
        {"\xE2\x80\x9C", "; these are typographic quotes; JSON requires \""},
        {"\xE2\x80\x9D", "; these are typographic quotes; JSON requires \""},
        {"\xE2\x80\x9E", "; these are typographic quotes; JSON requires \""},
        {"\xC2\xA0", "; this is a non-breaking space, often copied from a web page"},
        {"<", "; this looks like HTML or XML"},
        {"NaN", "; JSON has neither NaN nor Infinity"},
        {"Infinity", "; JSON has neither NaN nor Infinity"},
        {"-Infinity", "; JSON has neither NaN nor Infinity"},
        {"```", "; this line is Markdown"},
    };
    struct slice rest = slice_of(s.p + at, s.n - at);
    if (s.n == 0)
        return "; the file is empty";
    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (slice_starts(rest, slice_str(hints[i].start)))
            return hints[i].hint;
    }
    size_t before = at;
    while (before > 0 && isspace(s.p[before - 1]))
        before--;
    bool closes = rest.n > 0 && (rest.p[0] == '}' || rest.p[0] == ']');
    return closes && before > 0 && s.p[before - 1] == ',' ? "; remove the trailing comma before it"
                                                          : "";
}

int text_refuse_json(const char *name, const struct json_doc *doc, struct err *err)
{
    size_t at = doc->error_offset < doc->text.n ? doc->error_offset : doc->text.n;
    return err_set(err, ERR_INVALID, "%s:%zu: not JSON: %s%s", name, text_line(doc->text, at),
                   doc->error, json_hint(doc->text, at));
}
