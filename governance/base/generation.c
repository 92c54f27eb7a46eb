#include "base/generation.h"

#include "base/random.h"

#include <stdio.h>

struct generation generation_of(uint64_t seed, uint64_t index)
{
    struct generation g = {.style = GENERATION_RANDOM,
                           .turn = index > 0 ? index - 1 : 0,
                           .random = random_mix(random_mix(seed) + index),
                           .steps = GENERATION_STEPS};
    /* Two turns in a row have one style, so that both branches of a nullable type get it. */
    if (index == 0)
        g.style = GENERATION_SMALLEST;
    else if (index < GENERATION_EDGE_CASES)
        g.style = g.turn / 2 % 2 ? GENERATION_LOWEST : GENERATION_HIGHEST;
    return g;
}

bool generation_charge(struct generation *g, size_t steps)
{
    g->steps -= (int64_t)steps;
    return g->steps >= 0;
}

enum generation_style generation_enter(struct generation *g, uint32_t depth, size_t size_bytes)
{
    enum generation_style before = g->style;
    if (depth > GENERATION_OPTIONAL_DEPTH_MAX || size_bytes > GENERATION_OPTIONAL_BYTES_MAX)
        g->style = GENERATION_SMALLEST;
    return before;
}

uint32_t generation_pick(struct generation *g, uint32_t n)
{
    if (g->style == GENERATION_SMALLEST)
        return 0;
    return (uint32_t)(g->style == GENERATION_RANDOM ? random_below(&g->random, n) : g->turn % n);
}

bool generation_has_optional(struct generation *g)
{
    if (g->style == GENERATION_RANDOM)
        return random_below(&g->random, 3) > 0;
    return g->style != GENERATION_SMALLEST;
}

uint32_t generation_count(struct generation *g)
{
    return g->style == GENERATION_HIGHEST
               ? 2
               : generation_pick(g, g->style == GENERATION_RANDOM ? 4 : 2);
}

int64_t generation_integer(struct generation *g, int64_t low, int64_t high)
{
    if (g->style == GENERATION_LOWEST || g->style == GENERATION_HIGHEST)
        return g->style == GENERATION_LOWEST ? low : high;
    int64_t simplest = low > 0 ? low : high < 0 ? high : 0;
    if (g->style == GENERATION_SMALLEST)
        return simplest;
    /* Most numbers are small and positive, as rules often demand. */
    static const uint64_t spans[] = {10, 10, 100, 100, 1000, 1000, 1000000, UINT64_MAX};
    uint64_t span = spans[random_below(&g->random, sizeof spans / sizeof *spans)];
    uint64_t first = (uint64_t)(span == UINT64_MAX || simplest == high ? low : simplest);
    uint64_t room = (uint64_t)high - first;
    span = room < span ? room : span;
    uint64_t offset = random_next(&g->random);
    return (int64_t)(first + (span == UINT64_MAX ? offset : offset % (span + 1)));
}

void generation_text(struct generation *g, struct bytes *out)
{
    static const char *const shortest[] = {"0", "null", "", " "};
    static const char *const unusual[] = {"\xc3\xa9\xe6\x97\xa5\xf0\x9f\x98\x80",
                                          "a \"b\" \\ 'c' <d>,\te\nf"};
    if (g->style == GENERATION_LOWEST)
        bytes_add_str(out, shortest[g->turn % 4]);
    if (g->style == GENERATION_HIGHEST)
        bytes_add_str(out, unusual[(g->turn + g->turn / 4) % 2]);
    if (g->style != GENERATION_RANDOM)
        return;
    for (uint64_t n = 1 + random_below(&g->random, 12); n > 0; n--)
        bytes_add_u8(out, (uint8_t)('a' + random_below(&g->random, 26)));
}

void generation_float(struct generation *g, size_t size_bytes, struct bytes *out)
{
    enum { LIMIT = 1000 * 1000 }; /* quarters, which both sizes hold exactly */
    double wide = (double)generation_integer(g, -LIMIT - 1, LIMIT + 1) / 4;
    float narrow = (float)wide;
    uint64_t bits = 0;
    uint32_t narrow_bits = 0;
    memcpy(&bits, &wide, sizeof bits);
    memcpy(&narrow_bits, &narrow, sizeof narrow_bits);
    bits = size_bytes == sizeof narrow ? narrow_bits : bits;
    for (size_t i = 0; i < size_bytes; i++)
        bytes_add_u8(out, (uint8_t)(bits >> (8 * i)));
}

/* Ends at the start of a character. */
static int reading_shown_bytes(struct slice text)
{
    enum { READING_SHOWN_BYTES = 115 }; /* two fit into a message */
    size_t n = text.n < READING_SHOWN_BYTES ? text.n : READING_SHOWN_BYTES;
    while (n > 0 && n < text.n && (text.p[n] & 0xc0) == 0x80)
        n--;
    return (int)n;
}

void counterexample_set_readings(struct counterexample *c, struct slice written, struct slice read)
{
    int written_n = reading_shown_bytes(written), read_n = reading_shown_bytes(read);
    c->is_misread = true;
    c->rejection = (struct schema_problem){.rule = "misread"};
    (void)snprintf(c->rejection.message, sizeof c->rejection.message, "%.*s%s is read as %.*s%s",
                   written_n, (const char *)written.p, (size_t)written_n < written.n ? "..." : "",
                   read_n, (const char *)read.p, (size_t)read_n < read.n ? "..." : "");
}
