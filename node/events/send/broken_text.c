#include "events/send/broken_text.h"

#include "base/codec.h"
#include "base/json_text.h"

/* The length of the character or escape with which the rest of a string begins; 0: it is broken. */
static size_t character_bytes(const uint8_t *p, const uint8_t *end)
{
    const char *rule;
    if (*p != '\\')
        return *p >= 0x80 ? utf8_sequence(p, end) : *p >= ' ';
    const uint8_t *next = json_check_escape(p, end, &rule);
    return next ? (size_t)(next - p) : 0;
}

struct broken_text broken_text_mask(struct slice json, struct arena *a)
{
    uint8_t *masked = NULL;
    bool in_string = false;
    for (size_t at = 0; at < json.n;) {
        size_t n = in_string ? character_bytes(json.p + at, slice_end(json)) : 1;
        in_string ^= json.p[at] == '"';
        if (n == 0) {
            masked = masked ? masked : memcpy(arena_alloc(a, json.n), json.p, json.n);
            masked[at] = '?';
        }
        at += n ? n : 1;
    }
    return (struct broken_text){json, masked ? slice_of(masked, json.n) : SLICE_NULL};
}

struct slice broken_text_restore(const struct broken_text *t, struct slice part)
{
    size_t at = (uintptr_t)part.p - (uintptr_t)t->masked.p;
    return at < t->masked.n ? slice_of(t->sent.p + at, part.n) : part;
}

size_t broken_text_count(const struct broken_text *t, struct slice part)
{
    struct slice sent = broken_text_restore(t, part);
    size_t n = 0;
    for (size_t i = 0; sent.p != part.p && i < part.n; i++)
        n += sent.p[i] != part.p[i];
    return n;
}
