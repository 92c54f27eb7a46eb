/* A record that is larger than GROUP_RECORD_MAX_BYTES is stored as consecutive records of the kind
 * RECORD_PIECE, so that it is limited neither by a batch nor by the journal.
 *
 *   key    int16 RECORD_PIECE, the record's key
 *   value  int16 version (0), int32 size of the record's value, int32 position, bytes
 *
 * The record takes effect with its last piece. An incomplete series is ignored, so the previous
 * value stays valid if a leader fails while it writes one. */
#ifndef GROUP_PIECES_H
#define GROUP_PIECES_H

#include "group/internal.h"

/* The limit on the bytes of a group's or a member's metadata: a share of the shard's memory, but
 * at least `unsplit_bytes`. */
size_t pieces_limit_bytes(const struct group_shard *s, size_t unsplit_bytes);

void pieces_encode_key(struct slice key, struct bytes *out);
/* Encodes at most max_bytes of `value` from position `at`. Returns the next position. */
size_t pieces_encode_value(struct slice value, size_t at, size_t max_bytes, struct bytes *out);

/* Takes a piece from the log. 1: *whole is the complete record, valid until the next call; 0: there
 * is none yet; ERR_INVALID: the piece is malformed. */
int pieces_load(struct store *st, const struct wire_record *piece, struct wire_record *whole,
                struct err *err);
void pieces_load_end(struct store *st);

#endif
