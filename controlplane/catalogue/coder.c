#include "catalogue/coder.h"

#include "base/codec.h"

#include <inttypes.h>

static struct slice unread(const struct coder *c)
{
    return slice_of(c->in.p, (size_t)(c->in.end - c->in.p));
}

bool coder_next(struct coder *c)
{
    if (c->out && c->section && !c->has_content) {
        c->out->n = c->section_at;
    } else if (c->out && c->section && c->lacks_optional) {
        c->out->n = c->value_at;
        *c = (struct coder){.out = c->out, .level = c->level, .forces_optional = true};
        return true;
    }
    while (c->levels_seen && !c->in.failed && ++c->section <= c->level) {
        const uint8_t head[] = {0, (uint8_t)c->section};
        if (!(c->levels_seen & 1U << c->section))
            continue;
        if (c->out) {
            c->section_at = c->out->n;
            c->has_content = false;
            bytes_add(c->out, head, sizeof head);
            return true;
        }
        if (slice_starts(unread(c), slice_of(head, sizeof head))) {
            c->in.p += sizeof head;
            return true;
        }
    }
    return false;
}

static bool writes(struct coder *c, bool has_content)
{
    bool is_due = c->out && c->field_level == c->section;
    c->has_content |= is_due && has_content;
    return is_due;
}

uint64_t code_uint(struct coder *c, uint64_t value, uint64_t most)
{
    if (writes(c, value != 0))
        pack_u64(c->out, value);
    if (!coder_reads(c))
        return value;
    value = unpack_u64(&c->in);
    c->in.failed |= value > most;
    return value;
}

/* The difference may wrap around. */
int64_t code_int(struct coder *c, int64_t value, int64_t base, size_t size_bytes)
{
    if (writes(c, value != 0))
        pack_i64(c->out, (int64_t)((uint64_t)value - (uint64_t)base));
    if (!coder_reads(c))
        return value;
    value = (int64_t)((uint64_t)base + (uint64_t)unpack_i64(&c->in));
    c->in.failed |= size_bytes < sizeof value && (value < INT32_MIN || value > INT32_MAX);
    return value;
}

size_t code_count(struct coder *c, size_t value, size_t most)
{
    return coder_reads(c) ? unpack_count(&c->in, most) : (size_t)code_uint(c, value, most);
}

uint64_t code_fixed(struct coder *c, uint64_t value, size_t size_bytes)
{
    uint8_t whole[sizeof value], *low = whole + sizeof whole - size_bytes;
    be64_put(whole, coder_reads(c) ? 0 : value);
    memmove(low, code_data(c, slice_of(low, size_bytes)).p, size_bytes);
    return be64_get(whole);
}

uint64_t code_decimal(struct coder *c, uint64_t value, uint64_t most, char separator)
{
    struct unpack *u = &c->in;
    const uint8_t *first = u->p;
    if (writes(c, value != 0))
        bytes_printf(c->out, "%" PRIu64 "%c", value, separator);
    if (!coder_reads(c))
        return value;
    for (value = 0; u->p != u->end && *u->p >= '0' && *u->p <= '9' && value <= most / 10; u->p++)
        value = value * 10 + (uint64_t)(*u->p - '0');
    u->failed = u->p == first || u->p == u->end || *u->p++ != (uint8_t)separator || value > most;
    return value;
}

struct slice code_slice(struct coder *c, struct slice value)
{
    if (writes(c, value.n > 0))
        pack_slice(c->out, value);
    if (!coder_reads(c))
        return value;
    return c->arena ? unpack_copy(&c->in, c->arena) : unpack_slice(&c->in);
}

static bool has_nonzero_byte(struct slice s)
{
    return s.n > 0 && (s.p[0] != 0 || memcmp(s.p, s.p + 1, s.n - 1) != 0);
}

struct slice code_data(struct coder *c, struct slice value)
{
    if (c->out && writes(c, has_nonzero_byte(value)))
        bytes_add_slice(c->out, value);
    c->in.failed |= coder_reads(c) && value.n > unread(c).n;
    if (!coder_reads(c))
        return value;
    c->in.p += value.n;
    return slice_of(c->in.p - value.n, value.n);
}

size_t code_buffer(struct coder *c, void *p, size_t n, size_t least, size_t most)
{
    if (c->out && writes(c, n > least || has_nonzero_byte(slice_of(p, n))))
        pack_slice(c->out, slice_of(p, n));
    if (!coder_reads(c))
        return n;
    struct slice s = unpack_slice(&c->in);
    c->in.failed |= s.n < least || s.n > most;
    if (!c->in.failed && s.n > 0)
        memcpy(p, s.p, s.n);
    return s.n;
}

void code_string(struct coder *c, char *text, size_t cap)
{
    if (coder_reads(c))
        unpack_text(&c->in, text, cap);
    else if (c->out)
        (void)code_slice(c, slice_str(text));
}

bool code_optional(struct coder *c, bool is_present, size_t least_bytes)
{
    if (c->section || c->forces_optional)
        return true;
    c->lacks_optional |= !is_present;
    c->levels_seen |= c->out ? ~0U : 0; /* the omitted fields may include later ones */
    return c->out ? is_present : unread(c).n >= least_bytes;
}
