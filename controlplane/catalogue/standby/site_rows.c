#include "catalogue/standby/site_rows.h"

#include "base/codec.h"

enum { LINEAGE_STEP_BYTES = 16, LINEAGE_MAX_BYTES = 256 * LINEAGE_STEP_BYTES };

/* Frees the content. */
static struct row binary_row(enum meta_key key, int64_t number, struct bytes *content,
                             struct arena *a)
{
    struct bytes text = {0};
    base64url_add(&text, bytes_slice(content));
    struct row r = meta_row(key, number, arena_copy(a, bytes_slice(&text)));
    bytes_free(&text);
    bytes_free(content);
    return r;
}

static struct slice binary_content(struct catalogue *c, enum meta_key key, struct row *r)
{
    size_t n = 0;
    if (!meta_get(c, meta_name(key), r))
        return SLICE_NULL;
    struct slice text = r->cell[META_CONTENT].b;
    uint8_t *content = arena_alloc(&c->scratch, text.n + 1);
    return slice_of(content, base64url_get(text, content, text.n, &n) ? n : 0);
}

static void pack_status(struct bytes *out, const struct site_status *s)
{
    pack_u64(out, s->role);
    pack_i64(out, s->term);
    pack_i64(out, s->until_ms);
    pack_u64(out, s->has_yielded);
    pack_u64(out, s->wants_to_lead);
    pack_i64(out, s->resynced_ms);
}

static struct site_status unpack_status(struct unpack *u)
{
    uint64_t role = unpack_u64(u);
    u->failed |= role >= SITE_ROLES;
    struct site_status s = {.role = u->failed ? SITE_DEPOSED : (enum site_role)role};
    s.term = unpack_i64(u);
    s.until_ms = unpack_i64(u);
    s.has_yielded = unpack_bool(u);
    s.wants_to_lead = unpack_bool(u);
    s.resynced_ms = unpack_i64(u);
    return s;
}

struct row site_row(const struct view_site *s, struct arena *a)
{
    struct bytes content = {0};
    pack_status(&content, &s->status);
    pack_i64(&content, s->changed_ms);
    pack_u64(&content, s->copied_version);
    pack_u64(&content, s->copied_from);
    pack_u64(&content, s->copied_lineage);
    return binary_row(META_KEY_SITE, (int64_t)s->version, &content, a);
}

struct view_site site_read(struct catalogue *c)
{
    struct view_site s = {0};
    struct row r;
    struct slice content = binary_content(c, META_KEY_SITE, &r);
    if (!content.p)
        return s;
    struct unpack u = unpack_of(content);
    s.version = r.cell[META_NUMBER].i ? (uint64_t)r.cell[META_NUMBER].i : r.rev;
    s.status = unpack_status(&u);
    s.changed_ms = unpack_i64(&u);
    s.copied_version = unpack_u64(&u);
    s.copied_from = unpack_u64(&u);
    s.copied_lineage = unpack_u64(&u);
    return s;
}

/* --- requests --- */

void site_request_pack(struct bytes *out, const struct request_site *s)
{
    pack_u64(out, s->action);
    pack_u64(out, s->version);
    pack_status(out, &s->status);
    pack_i64(out, s->timeout_ms);
    pack_i64(out, s->saved_ms);
    pack_slice(out, s->data);
    pack_u64(out, s->ends_n);
    for (size_t i = 0; i < s->ends_n; i++) {
        pack_slice(out, slice_of(s->end[i].topic.bytes, sizeof s->end[i].topic.bytes));
        pack_i64(out, s->end[i].partition);
        pack_i64(out, s->end[i].last_epoch);
        pack_i64(out, s->end[i].offset);
    }
}

void site_request_unpack(struct unpack *u, struct arena *a, struct request_site *s)
{
    uint64_t action = unpack_u64(u);
    u->failed |= action >= SITE_ACTIONS;
    s->action = u->failed ? SITE_SET : (enum site_action)action;
    s->version = unpack_u64(u);
    s->status = unpack_status(u);
    s->timeout_ms = unpack_i64(u);
    s->saved_ms = unpack_i64(u);
    s->data = unpack_copy(u, a);
    s->ends_n = unpack_count(u, CATALOGUE_PARTITIONS_MAX + CATALOGUE_TOPIC_PARTITIONS_MAX);
    struct request_site_end *end = arena_zalloc(a, s->ends_n + 1, sizeof *end);
    s->end = end;
    for (size_t i = 0; i < s->ends_n && !u->failed; i++, end++) {
        unpack_exactly(u, end->topic.bytes, sizeof end->topic.bytes);
        end->partition = unpack_i32(u);
        end->last_epoch = unpack_i32(u);
        end->offset = unpack_i64(u);
    }
}

/* --- the lineage: pairs of a version and a number, newest first --- */

struct row lineage_next_row(struct catalogue *c, uint64_t random, struct arena *a)
{
    struct bytes content = {0};
    struct row old;
    bytes_add_be64(&content, c->version + 1);
    bytes_add_be64(&content, random);
    bytes_add_slice(&content, binary_content(c, META_KEY_LINEAGE, &old));
    if (content.n > LINEAGE_MAX_BYTES)
        content.n = LINEAGE_MAX_BYTES;
    return binary_row(META_KEY_LINEAGE, 0, &content, a);
}

bool lineage_at(struct catalogue *c, uint64_t version, uint64_t *out)
{
    struct row r;
    struct slice steps = binary_content(c, META_KEY_LINEAGE, &r);
    for (size_t at = 0; at + LINEAGE_STEP_BYTES <= steps.n; at += LINEAGE_STEP_BYTES) {
        *out = be64_get(steps.p + at + sizeof version);
        if (be64_get(steps.p + at) <= version)
            return true;
    }
    *out = 0;
    return steps.n < LINEAGE_MAX_BYTES;
}
