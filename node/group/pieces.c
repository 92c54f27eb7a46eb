#include "group/pieces.h"

#include "base/codec.h"

enum { PIECE_VERSION = 0, PIECE_HEAD_BYTES = 10 };

size_t pieces_limit_bytes(const struct group_shard *s, size_t unsplit_bytes)
{
    uint64_t share = s->config.memory_max_bytes / GROUP_MEMORY_SHARE;
    if (share <= unsplit_bytes)
        return unsplit_bytes;
    return share < GROUP_SPLIT_MAX_BYTES ? (size_t)share : GROUP_SPLIT_MAX_BYTES;
}

void pieces_encode_key(struct slice key, struct bytes *out)
{
    bytes_clear(out);
    bytes_add_be16(out, RECORD_PIECE);
    bytes_add_slice(out, key);
}

size_t pieces_encode_value(struct slice value, size_t at, size_t max_bytes, struct bytes *out)
{
    size_t n = value.n - at < max_bytes ? value.n - at : max_bytes;
    bytes_clear(out);
    bytes_add_be16(out, PIECE_VERSION);
    bytes_add_be32(out, (uint32_t)value.n);
    bytes_add_be32(out, (uint32_t)at);
    bytes_add(out, value.p + at, n);
    return at + n;
}

int pieces_load(struct store *st, const struct wire_record *piece, struct wire_record *whole,
                struct err *err)
{
    struct assembly *a = &st->assembly;
    if (piece->value.n <= PIECE_HEAD_BYTES || be16_get(piece->value.p) != PIECE_VERSION)
        return err_set(err, ERR_INVALID, "a piece of a record is malformed");
    struct slice key = slice_from(piece->key, 2);
    struct slice part = slice_from(piece->value, PIECE_HEAD_BYTES);
    size_t total = be32_get(piece->value.p + 2);
    size_t at = be32_get(piece->value.p + 6);
    if (at + part.n > total || total > 2 * (size_t)GROUP_SPLIT_MAX_BYTES)
        return err_set(err, ERR_INVALID, "a piece is outside its record, or that is too large");
    if (at == 0) {
        bytes_clear(&a->key);
        bytes_clear(&a->value);
        bytes_add_slice(&a->key, key);
        a->total_bytes = total;
    }
    /* The log may start within a series. */
    if (at != a->value.n || total != a->total_bytes || !slice_eq(key, bytes_slice(&a->key)))
        return 0;
    bytes_add_slice(&a->value, part);
    if (a->value.n < total)
        return 0;
    *whole = *piece;
    whole->key = key;
    whole->bytes = whole->value = bytes_slice(&a->value);
    return 1;
}

void pieces_load_end(struct store *st)
{
    bytes_free(&st->assembly.key);
    bytes_free(&st->assembly.value);
}
