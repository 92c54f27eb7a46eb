/* What is on the wire between two nodes: how a connection proves who speaks, and frames with a MAC.
 * A pure function of bytes; the only part of the room that reads what strangers send.
 *
 *   challenge  to the dialler   magic, version, nonce a
 *   hello      to the acceptor  magic, version, lane, from, to, incarnations, nonce d, life, MAC
 *   welcome    to the dialler   magic, version, code, incarnation, MAC
 *   frames     both ways, then  length, type, kind, code, id, body, MAC
 *
 * All numbers are big-endian. The pair's key is BLAKE2b of the X25519 secret of both link keys; the
 * MACs of hello and welcome are under it and cover both nonces, so none can be played again. The
 * frames' MACs are under keys made from it and the nonces, one for each direction, and count the
 * frames: what is dropped, doubled, reordered or of another connection fails. */
#ifndef LINK_FRAME_H
#define LINK_FRAME_H

#include "base/bytes.h"
#include "base/slice.h"

enum {
    FRAME_VERSION = 1,
    FRAME_KEY_BYTES = 32,
    FRAME_NONCE_BYTES = 16,
    FRAME_CHALLENGE_BYTES = 8 + FRAME_NONCE_BYTES,
    FRAME_HELLO_BYTES = 8 + 4 + 4 + 8 + 8 + FRAME_NONCE_BYTES + 8 + 32,
    FRAME_WELCOME_BYTES = 8 + 8 + 32,
    FRAME_HEAD_BYTES = 16,
    FRAME_MAC_BYTES = 16,
    FRAME_OVERHEAD = FRAME_HEAD_BYTES + FRAME_MAC_BYTES,
};

/* The key of two nodes, equal on both. false: their_public is one of the weak points of the curve
 * (it would give everybody the same secret). */
bool frame_pair_key(const uint8_t own_secret[32], const uint8_t own_public[32],
                    const uint8_t their_public[32], uint8_t out[FRAME_KEY_BYTES]);

void frame_challenge_put(const uint8_t nonce[FRAME_NONCE_BYTES],
                         uint8_t out[FRAME_CHALLENGE_BYTES]);
bool frame_challenge_get(const uint8_t in[FRAME_CHALLENGE_BYTES], uint8_t nonce[FRAME_NONCE_BYTES]);

struct frame_hello {
    uint8_t lane;
    int32_t from, to;
    uint64_t from_incarnation;
    uint64_t to_incarnation; /* that the dialler expects; 0: it does not know */
    uint8_t nonce[FRAME_NONCE_BYTES];
    uint64_t life; /* of the dialler's process: a random number */
};
void frame_hello_put(const struct frame_hello *h, const uint8_t key[FRAME_KEY_BYTES],
                     const uint8_t challenge[FRAME_NONCE_BYTES], uint8_t out[FRAME_HELLO_BYTES]);
/* The claims, not yet proven: frame_hello_proven needs the key of the node that `from` names. */
bool frame_hello_get(const uint8_t in[FRAME_HELLO_BYTES], struct frame_hello *out);
bool frame_hello_proven(const uint8_t in[FRAME_HELLO_BYTES], const uint8_t key[FRAME_KEY_BYTES],
                        const uint8_t challenge[FRAME_NONCE_BYTES]);

enum frame_code {
    FRAME_WELCOME = 0,
    FRAME_UNKNOWN = 1,  /* no such peer, or its MAC is wrong; the answer has no MAC */
    FRAME_NOT_ME = 2,   /* the hello is for another node, or for another data folder of this one */
    FRAME_STRANGER = 3, /* the node has another data folder than the one known here */
    FRAME_TAKEN = 4,    /* another process of that data folder is connected, and lives */
    FRAME_REPLACED = 5, /* another data folder has the node's number now */
    FRAME_REMOVED = 6,  /* the node was removed from the cluster */
};
struct frame_welcome {
    uint8_t code;         /* enum frame_code */
    uint64_t incarnation; /* the acceptor's own */
};
/* key NULL: without a MAC. */
void frame_welcome_put(const struct frame_welcome *w, const uint8_t *key,
                       const struct frame_hello *hello, const uint8_t challenge[FRAME_NONCE_BYTES],
                       uint8_t out[FRAME_WELCOME_BYTES]);
bool frame_welcome_get(const uint8_t in[FRAME_WELCOME_BYTES], struct frame_welcome *out);
bool frame_welcome_proven(const uint8_t in[FRAME_WELCOME_BYTES], const uint8_t key[FRAME_KEY_BYTES],
                          const struct frame_hello *hello,
                          const uint8_t challenge[FRAME_NONCE_BYTES]);

/* One direction of a connection. */
struct frame_session {
    uint8_t key[FRAME_KEY_BYTES];
    uint64_t count; /* frames so far */
};
void frame_session_init(struct frame_session *s, bool from_dialler,
                        const uint8_t key[FRAME_KEY_BYTES],
                        const uint8_t challenge[FRAME_NONCE_BYTES],
                        const uint8_t nonce[FRAME_NONCE_BYTES]);

enum frame_type {
    FRAME_MESSAGE = 1, /* kind: enum link_kind */
    FRAME_CALL = 2,    /* kind: enum link_method; id: the caller's */
    FRAME_ANSWER = 3,  /* code; id: of the call */
    FRAME_PING = 4,
    FRAME_PONG = 5,
};
/* The ID of a ping or a pong. */
enum frame_ping {
    FRAME_PING_PLAIN = 0,
    FRAME_PING_REST = 1, /* the dialler proposes to ping rarely until it sends something else */
    FRAME_PONG_REST = 2, /* the acceptor agrees */
    FRAME_PONG_WAKE = 3, /* unsolicited, after FRAME_PONG_REST: ping often again for a while */
};
struct frame {
    uint8_t type; /* enum frame_type */
    uint8_t kind;
    uint8_t code; /* of an answer: -enum err_code */
    uint64_t id;
    struct slice body;
};
/* Appends the next frame of that direction. */
void frame_put(struct frame_session *s, const struct frame *f, struct bytes *out);

enum frame_result { FRAME_WHOLE, FRAME_PART, FRAME_BAD };
/* The frame at the start of `in`. WHOLE: *out borrows from it, *size is what it took. PART: *size
 * is how many bytes are needed to go on. BAD: not one of ours, wrong MAC, or a body of more than
 * body_max. */
enum frame_result frame_get(struct frame_session *s, struct slice in, size_t body_max,
                            struct frame *out, size_t *size);

#endif
