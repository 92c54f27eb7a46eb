#include "base/renames.h"

#include "base/map.h"

enum { LABEL_LETTERS_MAX = 128, STEM_LETTERS_MIN = 3, WORD_LETTERS_MIN = 4, LABEL_WORDS_MAX = 32 };

static bool is_label_letter(uint8_t c)
{
    return c >= 0x80 || (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* The letters and digits in lower case. A very long text is returned unchanged. */
static struct slice label_letters(struct slice text, uint8_t out[LABEL_LETTERS_MAX])
{
    size_t n = 0;
    if (text.n > LABEL_LETTERS_MAX)
        return text;
    for (size_t i = 0; i < text.n; i++)
        if (is_label_letter(text.p[i]))
            out[n++] = text.p[i] < 0x80 ? text.p[i] | 0x20 : text.p[i];
    return slice_of(out, n);
}

static bool is_capital(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}

/* Does a word of the name end after this many letters, or only its plural ending follow? */
static bool word_ends_after(struct slice name, size_t letters_n)
{
    size_t i = 0;
    for (; i < name.n && letters_n > 0; i++)
        if (is_label_letter(name.p[i]))
            letters_n--;
    if (i == 0 || i == name.n)
        return true;
    uint8_t last = name.p[i - 1];
    uint8_t next = name.p[i];
    bool continues = (next >= 'a' && next <= 'z') || (is_capital(next) && is_capital(last));
    bool is_plural = (next | 0x20) == 's' && i + 1 == name.n;
    return !continues || is_plural || last <= '9';
}

bool names_resemble(struct slice a, struct slice b)
{
    uint8_t one[LABEL_LETTERS_MAX];
    uint8_t other[LABEL_LETTERS_MAX];
    struct slice x = label_letters(a, one);
    struct slice y = label_letters(b, other);
    struct slice name = x.n > y.n ? a : b;
    struct slice longer = x.n > y.n ? x : y;
    struct slice stem = x.n > y.n ? y : x;
    size_t rest_n = longer.n - stem.n;
    if (stem.n < STEM_LETTERS_MIN)
        return slice_eq(x, y);
    return (slice_starts(longer, stem) && word_ends_after(name, stem.n)) ||
           (slice_eq(slice_from(longer, rest_n), stem) && word_ends_after(name, rest_n));
}

struct label_words {
    uint64_t hash[LABEL_WORDS_MAX];
    size_t n;
};

static bool words_contain(const struct label_words *words, uint64_t hash)
{
    for (size_t i = 0; i < words->n; i++)
        if (words->hash[i] == hash)
            return true;
    return false;
}

/* The first distinct words of the description, without short ones such as "the", and without the
 * field's own name, which a rename replaces. */
static struct label_words words_of(struct field_label label)
{
    struct label_words words = {0};
    struct slice text = label.description;
    uint8_t letters[LABEL_LETTERS_MAX];
    for (size_t from = 0; from < text.n && words.n < LABEL_WORDS_MAX; from++) {
        size_t end = from;
        while (end < text.n && is_label_letter(text.p[end]))
            end++;
        struct slice word = label_letters(slice_of(text.p + from, end - from), letters);
        uint64_t hash = hash_bytes(word, 0);
        if (word.n >= WORD_LETTERS_MIN && !names_resemble(word, label.name) &&
            !words_contain(&words, hash))
            words.hash[words.n++] = hash;
        from = end;
    }
    return words;
}

/* Two descriptions agree if they share most words of the shorter one, or half of all their words.
 */
static bool descriptions_differ(struct field_label was, struct field_label now)
{
    struct label_words before = words_of(was);
    struct label_words after = words_of(now);
    size_t shared_n = 0;
    for (size_t i = 0; i < before.n; i++)
        if (words_contain(&after, before.hash[i]))
            shared_n++;
    size_t shorter_n = before.n < after.n ? before.n : after.n;
    return shorter_n > 0 && 2 * shared_n <= shorter_n && 4 * shared_n < before.n + after.n;
}

bool field_is_renamed(struct field_label was, struct field_label now, bool has_same_type)
{
    if (names_resemble(was.name, now.name))
        return true;
    if (was.description.n > 0 && slice_eq(was.description, now.description))
        return true;
    return has_same_type && !descriptions_differ(was, now);
}
