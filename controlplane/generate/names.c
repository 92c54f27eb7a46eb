#include "generate/names.h"

#include "base/codec.h"
#include "base/mem.h"

enum { NAME_MAX_BYTES = 80 };

/* Identifier letters that normalization (PEP 3131) leaves unchanged. */
static bool is_letter(uint32_t c)
{
    static const uint32_t ranges[][2] = {
        {'a', 'z'},       {'A', 'Z'},       {0xC0, 0xD6},     {0xD8, 0xF6},   {0xF8, 0x131},
        {0x134, 0x13E},   {0x141, 0x148},   {0x14A, 0x17E},   {0x391, 0x3A1}, {0x3A3, 0x3CE},
        {0x400, 0x481},   {0x5D0, 0x5EA},   {0x620, 0x64A},   {0x905, 0x939}, {0x3041, 0x3096},
        {0x30A1, 0x30FA}, {0x4E00, 0x9FA5}, {0xAC00, 0xD7A3},
    };
    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++)
        if (c >= ranges[i][0] && c <= ranges[i][1])
            return true;
    return false;
}

static uint32_t code_point(const uint8_t *p, size_t n)
{
    static const uint8_t first[] = {0, 0x7F, 0x1F, 0x0F, 0x07};
    uint32_t c = p[0] & first[n];
    for (size_t i = 1; i < n; i++)
        c = c << 6 | (p[i] & 0x3F);
    return c;
}

static bool is_upper(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}
static bool is_lower(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

/* Does a new word begin here? "orderId", "HTTPServer". */
static bool begins_word(struct slice text, size_t i)
{
    if (i == 0 || !is_upper(text.p[i]))
        return false;
    return is_lower(text.p[i - 1]) || (is_upper(text.p[i - 1]) && i + 1 < text.n &&
                                       text.p[i + 1] >= 'a' && text.p[i + 1] <= 'z');
}

static void add_letter(struct bytes *out, enum name_kind kind, const uint8_t *p, size_t n,
                       bool begins)
{
    bool ascii = n == 1;
    if (kind == NAME_CLASS) {
        bool small = ascii && p[0] >= 'a' && p[0] <= 'z';
        if (begins && small)
            bytes_add_u8(out, (uint8_t)(p[0] - 32));
        else
            bytes_add(out, p, n);
        return;
    }
    if (begins && out->n > 0 && out->p[out->n - 1] != '_')
        bytes_add_u8(out, '_');
    if (ascii && is_upper(p[0]))
        bytes_add_u8(out, (uint8_t)(p[0] + 32));
    else
        bytes_add(out, p, n);
}

static void spell(enum name_kind kind, struct slice text, struct bytes *out)
{
    bool begins = true;
    const uint8_t *end = slice_end(text);
    for (size_t i = 0; i < text.n && out->n < NAME_MAX_BYTES;) {
        size_t n = utf8_sequence(text.p + i, end);
        n = n ? n : 1;
        uint32_t c = code_point(text.p + i, n);
        bool digit = c >= '0' && c <= '9';
        if (digit || (is_letter(c) && (n == 1 || kind != NAME_MODULE))) {
            if (out->n == 0 && digit)
                bytes_add_str(out, kind == NAME_CLASS ? "N" : "n");
            add_letter(out, kind, text.p + i, n, begins || begins_word(text, i));
            begins = false;
        } else {
            begins = true;
        }
        i += n;
    }
    if (kind == NAME_CLASS && (out->n == 0 || !is_upper(out->p[0]))) {
        struct slice rest = bytes_slice(out);
        struct bytes whole = {0}; /* add a capital, which no field starts with */
        bytes_add_str(&whole, "T");
        bytes_add_slice(&whole, rest);
        bytes_free(out);
        *out = whole;
    }
    if (out->n == 0)
        bytes_add_str(out, "unnamed");
}

static bool is_reserved(struct slice name)
{
    static const char *const words[] = {
        /* keywords */
        "False", "None", "True", "and", "as", "assert", "async", "await", "break", "class",
        "continue", "def", "del", "elif", "else", "except", "finally", "for", "from", "global",
        "if", "import", "in", "is", "lambda", "nonlocal", "not", "or", "pass", "raise", "return",
        "try", "while", "with", "yield",
        /* names that the generated modules use */
        "str", "int", "float", "bool", "bytes", "list", "dict", "tuple", "type", "datetime", "date",
        "field", "dataclass", "annotations", "Any", "ClassVar", "Decimal", "Literal", "Topic", "T"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (slice_eq_str(name, words[i]))
            return true;
    return false;
}

void names_add(struct names *scope, struct slice name)
{
    MEM_ROOM(scope->item, scope->n, scope->cap, 16);
    scope->item[scope->n++] = name;
    map_put(&scope->taken, name, scope);
}

bool names_have(const struct names *scope, struct slice name)
{
    return map_get(&scope->taken, name) != NULL;
}

struct slice name_choose(struct names *scope, enum name_kind kind, struct slice text,
                         struct arena *a)
{
    struct bytes spelt = {0};
    spell(kind, text, &spelt);
    const size_t stem_n = spelt.n;
    const uintptr_t last = (uintptr_t)map_get(&scope->numbers, bytes_slice(&spelt));
    uintptr_t number = last > 0 ? last : 1;
    if (is_reserved(bytes_slice(&spelt)) && kind != NAME_CLASS)
        bytes_add_u8(&spelt, '_');
    while (names_have(scope, bytes_slice(&spelt)) || is_reserved(bytes_slice(&spelt))) {
        spelt.n = stem_n;
        bytes_printf(&spelt, kind == NAME_CLASS ? "%u" : "_%u", (unsigned)++number);
    }
    if (number > 1)
        map_put(&scope->numbers, slice_of(spelt.p, stem_n), (void *)number);
    struct slice name = slice_str(arena_strdup(a, bytes_slice(&spelt)));
    bytes_free(&spelt);
    names_add(scope, name);
    return name;
}

struct slice name_of_class(struct slice text, struct arena *a)
{
    struct names none = {0};
    struct slice name = name_choose(&none, NAME_CLASS, text, a);
    names_free(&none);
    return name;
}

void names_free(struct names *scope)
{
    mem_free(scope->item);
    map_free(&scope->taken);
    map_free(&scope->numbers);
    *scope = (struct names){0};
}

void python_string(struct slice text, struct bytes *out)
{
    const uint8_t *end = slice_end(text);
    bytes_add_u8(out, '"');
    for (const uint8_t *p = text.p; p < end;) {
        size_t n = utf8_sequence(p, end);
        uint32_t c = n ? code_point(p, n) : 0xFFFD;
        if (c == '"' || c == '\\')
            bytes_printf(out, "\\%c", (int)c);
        else if (c >= ' ' && c < 0x7F)
            bytes_add_u8(out, (uint8_t)c);
        else if (c == '\n')
            bytes_add_str(out, "\\n");
        else if (is_letter(c))
            bytes_add(out, p, n);
        else if (c < 0x100)
            bytes_printf(out, "\\x%02x", c);
        else
            bytes_printf(out, c < 0x10000 ? "\\u%04x" : "\\U%08x", c);
        p += n ? n : 1;
    }
    bytes_add_u8(out, '"');
}

void python_sentence(struct slice text, size_t most, struct bytes *out)
{
    const uint8_t *end = slice_end(text);
    size_t from = out->n;
    bool blank = false;
    for (const uint8_t *p = text.p; p < end && out->n - from < most;) {
        size_t n = utf8_sequence(p, end);
        uint32_t c = n ? code_point(p, n) : ' ';
        n = n ? n : 1;
        bool visible = c > ' ' && c != 0x7F && !(c >= 0x80 && c < 0xA1) && c != 0xAD &&
                       !(c >= 0x2000 && c < 0x2010) && !(c >= 0x2028 && c < 0x2030) &&
                       !(c >= 0x205F && c < 0x2070) && c != 0x3000 && c != 0xFEFF;
        if (visible) {
            if (blank && out->n > from)
                bytes_add_u8(out, ' ');
            if (c == '\\' || c == '"')
                bytes_add_u8(out, '\\');
            bytes_add(out, p, n);
        }
        blank = !visible;
        p += n;
    }
}
