/* Makes a text from a regular expression that has been compiled. It ignores assertions and back
 * references, so the caller validates the result. */
#include "base/codec.h"
#include "base/random.h"
#include "json/mask_internal.h"

enum {
    SAMPLE_DEPTH_MAX = 64,
    SAMPLE_BYTES_MAX = 64 * 1024,
    SAMPLE_CLASS_STEPS = 50, /* for compiling one class */
    SAMPLE_CHOICES_MAX = 96,
    SAMPLE_RANDOM_REPETITIONS_MAX = 256,
};

struct sampler {
    const uint8_t *p, *end;
    struct sample_options options;
    uint64_t missing;  /* repetitions that may still be added */
    uint32_t variant;  /* what the characters so far have not expressed of it */
    uint32_t position; /* of the character, for attempts that mix them */
    uint64_t random;   /* if the options have a seed */
    pcre2_match_data *match;
    pcre2_match_context *context;
    struct bytes *out;
    size_t start;
    int64_t work;
};

static const uint8_t *after_escape(const uint8_t *p, const uint8_t *end)
{
    if (end - p < 2)
        return end;
    uint8_t c = p[1];
    const uint8_t *close = NULL;
    if ((c == 'p' || c == 'P' || c == 'u') && end - p > 2 && p[2] == '{')
        close = memchr(p, '}', (size_t)(end - p));
    ptrdiff_t n = close ? close + 1 - p : c == 'u' ? 6 : c == 'x' ? 4 : c == 'c' ? 3 : 2;
    return n < end - p ? p + n : end;
}

/* The end of the character, class or group at p. */
static const uint8_t *after_atom(const uint8_t *p, const uint8_t *end)
{
    int depth = 0;
    bool is_in_class = false;
    do {
        if (*p == '\\') {
            p = after_escape(p, end);
            continue;
        }
        if (is_in_class || *p == '[')
            is_in_class = *p != ']';
        else
            depth += (*p == '(') - (*p == ')');
        do
            p++;
        while (p < end && (*p & 0xc0) == 0x80);
    } while (p < end && (depth > 0 || is_in_class));
    return p;
}

/* A character beyond ASCII that the class names, or else one that is a letter. */
static uint32_t first_wide_character(struct slice atom, uint8_t out[4])
{
    uint32_t code = 0xe9;
    for (size_t i = 0; i < atom.n; i++) {
        size_t n = atom.p[i] >= 0xc0 ? utf8_sequence(atom.p + i, slice_end(atom)) : 0;
        if (n > 0) {
            memcpy(out, atom.p + i, n);
            return (uint32_t)n;
        }
        uint8_t number[2];
        if (atom.n - i >= 6 && atom.p[i] == '\\' && atom.p[i + 1] == 'u' &&
            hex_get(slice_of(atom.p + i + 2, 4), number, sizeof number, &n) &&
            (number[0] & 0xf8) != 0xd8) {
            code = be16_get(number);
            break;
        }
    }
    return (uint32_t)utf8_put(out, code);
}

/* Appends `n` characters that a class, an escape or a dot matches. */
static void put_characters(struct sampler *s, struct slice atom, uint64_t n)
{
    static const char preferred[] = "0aA!1bB-2cC_3dD.4eE@5fF#6gG$7hH%8iI&9jJ*kKlLmMnNoOpPqQrRsStTuU"
                                    "vVwWxXyYzZ +/:=,;?~^|<>()[]{}'`\"\\\t\n";
    uint8_t choice[SAMPLE_CHOICES_MAX], wide[4];
    uint32_t choices_n = 0;
    uint32_t wanted = s->variant > 0 || s->options.attempt > 1 ? SAMPLE_CHOICES_MAX : 1;
    struct err ignored;
    pcre2_code *code = n > 0 ? regex_compile(atom, &ignored) : NULL;
    if (!code)
        return;
    for (size_t i = 0; preferred[i] && choices_n < wanted; i++)
        if (regex_match(code, slice_of(&preferred[i], 1), JSON_PATTERN_STEPS_FIRST, s->match,
                        s->context) == REGEX_YES)
            choice[choices_n++] = (uint8_t)preferred[i];
    pcre2_code_free(code);
    s->work += SAMPLE_CLASS_STEPS;
    for (uint64_t i = 0; i < n && s->out->n - s->start < SAMPLE_BYTES_MAX; i++) {
        if (choices_n == 0) {
            bytes_add(s->out, wide, first_wide_character(atom, wide));
            continue;
        }
        /* Attempts 2 and 3 avoid a leading zero. Later ones mix the kinds of character. */
        uint32_t shift = s->options.attempt > 3 ? s->position++ : s->options.attempt > 1;
        if (s->options.seed)
            shift = (uint32_t)random_below(&s->random, choices_n);
        bytes_add_u8(s->out, choice[(shift + s->variant) % choices_n]);
        s->variant /= choices_n;
    }
}

static uint64_t read_count(struct sampler *s)
{
    uint64_t n = 0;
    for (; s->p < s->end && *s->p >= '0' && *s->p <= '9'; s->p++)
        n = n < SAMPLE_BYTES_MAX ? 10 * n + (uint64_t)(*s->p - '0') : n;
    return n;
}

/* Reads the quantifier, if there is one, and chooses the number of repetitions. */
static uint64_t read_repetitions(struct sampler *s)
{
    uint64_t least = 1, most = 1;
    uint8_t c = s->p < s->end ? *s->p : 0;
    if (c == '*' || c == '+' || c == '?') {
        least = c == '+';
        most = c == '?' ? 1 : SAMPLE_BYTES_MAX;
        s->p++;
    } else if (c == '{' && s->end - s->p > 2 && s->p[1] >= '0' && s->p[1] <= '9') {
        s->p++;
        least = most = read_count(s);
        if (s->p < s->end && *s->p == ',') {
            s->p++;
            most = s->p < s->end && *s->p == '}' ? SAMPLE_BYTES_MAX : read_count(s);
        }
        s->p += s->p < s->end;
    } else {
        return 1;
    }
    s->p += s->p < s->end && *s->p == '?';
    uint64_t room = most > least ? most - least : 0, more = s->missing < room ? s->missing : room;
    s->missing -= more;
    if (s->options.seed && more == 0) {
        bool is_longest = room <= SAMPLE_RANDOM_REPETITIONS_MAX && random_below(&s->random, 4) == 0;
        more = is_longest ? room : random_below(&s->random, (room < 3 ? room : 3) + 1);
    }
    return least + more;
}

static void put_alternatives(struct sampler *s, struct slice body, int depth);

static void put_group(struct sampler *s, struct slice group, uint64_t n, int depth)
{
    struct slice body = slice_of(group.p + 1, group.n > 1 ? group.n - 2 : 0);
    if (slice_starts(body, SLICE_LIT("?=")) || slice_starts(body, SLICE_LIT("?!")) ||
        slice_starts(body, SLICE_LIT("?<=")) || slice_starts(body, SLICE_LIT("?<!")))
        return;
    if (slice_starts(body, SLICE_LIT("?"))) {
        const uint8_t *end = slice_find(body, slice_starts(body, SLICE_LIT("?<")) ? '>' : ':');
        body = slice_from(body, end ? (size_t)(end + 1 - body.p) : body.n);
    }
    for (uint64_t i = 0; i < n && s->work < FILL_RECORD_STEPS; i++)
        put_alternatives(s, body, depth + 1);
}

static bool is_assertion(struct slice atom)
{
    if (atom.n == 2 && atom.p[0] == '\\')
        return atom.p[1] == 'b' || atom.p[1] == 'B' || (atom.p[1] >= '1' && atom.p[1] <= '9');
    return atom.p[0] == '^' || atom.p[0] == '$';
}

static void put_sequence(struct sampler *s, int depth)
{
    while (s->p < s->end && *s->p != '|') {
        struct slice atom = slice_of(s->p, (size_t)(after_atom(s->p, s->end) - s->p));
        s->p += atom.n;
        s->work++;
        uint64_t n = read_repetitions(s);
        if (atom.p[0] == '(')
            put_group(s, atom, n, depth);
        else if (is_assertion(atom))
            continue;
        else if (atom.p[0] == '[' || atom.p[0] == '\\' || atom.p[0] == '.')
            put_characters(s, atom, n);
        else
            for (uint64_t i = 0; i < n && s->out->n - s->start < SAMPLE_BYTES_MAX; i++)
                bytes_add_slice(s->out, atom);
    }
}

/* Odd attempts take the last alternative, and others the first. With a seed, even attempts take
 * each in turn, and odd ones any. */
static uint64_t choose_alternative(struct sampler *s, struct slice body)
{
    uint64_t n = 1;
    if (!s->options.seed && s->options.attempt % 2 == 0)
        return 0;
    for (const uint8_t *p = body.p; p < slice_end(body); p = after_atom(p, slice_end(body)))
        n += *p == '|';
    if (!s->options.seed)
        return n - 1;
    s->work += (int64_t)body.n / 64;
    return s->options.attempt % 2 ? random_below(&s->random, n) : s->options.attempt / 2 % n;
}

static void put_alternatives(struct sampler *s, struct slice body, int depth)
{
    const uint8_t *resume = s->p, *end = s->end;
    s->work++;
    if (depth > SAMPLE_DEPTH_MAX || body.n == 0)
        return;
    s->p = body.p;
    s->end = slice_end(body);
    for (uint64_t skipped = choose_alternative(s, body); skipped > 0;
         s->p = after_atom(s->p, s->end))
        skipped -= *s->p == '|';
    put_sequence(s, depth);
    s->p = resume;
    s->end = end;
}

int64_t regex_sample(struct slice pattern, struct sample_options options, pcre2_match_data *match,
                     pcre2_match_context *context, struct bytes *out)
{
    struct sampler s = {.options = options,
                        .variant = options.variant,
                        .random = options.seed,
                        .match = match,
                        .context = context,
                        .out = out,
                        .start = out->n};
    put_alternatives(&s, pattern, 0);
    uint64_t length = out->n > s.start ? utf8_length(slice_from(bytes_slice(out), s.start)) : 0;
    if (length >= options.length && s.variant == 0)
        return s.work;
    s.missing = length < options.length ? options.length - length : 0;
    for (uint32_t rest = s.variant; rest > 0; rest /= 10)
        s.missing++;
    s.variant = options.variant;
    s.position = 0;
    out->n = s.start;
    put_alternatives(&s, pattern, 0);
    return s.work;
}
