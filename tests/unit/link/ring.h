/* Some nodes' links on one loop, each with what it received, and ways to wait for it. */
#ifndef LINK_RING_H
#define LINK_RING_H

#include "link/link.h"

#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { RING_MAX = 8, RING_LOG = LINK_CALLS_MAX + 64 };

struct ring_note {
    int32_t from;
    int kind; /* of a message; of a call -method; of a peer event 100 or 101 */
    size_t bytes;
    uint64_t number; /* the first eight bytes of the body, as ring_number wrote them */
    uint64_t at_ms;
};

struct ring_node {
    struct ring *ring;
    struct link *link;
    struct link_identity *identity;
    struct ring_note note[RING_LOG];
    size_t notes;
    struct link_answer *held[64]; /* calls that the test answers itself */
    size_t held_n;
    bool hold; /* else calls are answered with their own body */
    int32_t stranger_node;
    uint64_t stranger_incarnation;
    int32_t refused_by;
    enum link_refusal refused_why;
    size_t notes_at_close; /* when a peer last closed a connection */
    int32_t absent_node;   /* the last one that refused a connection */
    bool closed;
};

struct ring {
    uv_loop_t loop;
    struct link_bundle *bundle;
    struct ring_node *node;
    size_t n;
    bool plain;
    uint64_t started_ms;
};

/* Nodes 1..n of a new cluster, listening on 127.0.0.1 and not yet peers of each other. */
void ring_open(struct ring *r, size_t n, bool plain);
void ring_node_open(struct ring *r, size_t i);
void ring_node_open_at(struct ring *r, size_t i, int port);
void ring_node_close(struct ring *r, size_t i);              /* and waits */
void ring_introduce(struct ring *r, size_t to, size_t whom); /* to learns of whom */
struct link_peer ring_peer(struct ring *r, size_t whom, char address[64]);
void ring_all_peers(struct ring *r); /* introduces all, waits until all are connected */
void ring_close(struct ring *r);

/* Runs the loop until the condition holds; false after so many ms. */
#define RING_UNTIL(r, ms, condition)                                                               \
    do {                                                                                           \
        uint64_t ring_end_ = uv_hrtime() / 1000000 + speed_deadline_ms((uint64_t)(ms));            \
        while (!(condition)) {                                                                     \
            if (uv_hrtime() / 1000000 > ring_end_)                                                 \
                fail_msg("not within %d ms: %s", (int)(ms), #condition);                           \
            ring_turn(r);                                                                          \
        }                                                                                          \
    } while (0)
void ring_turn(struct ring *r); /* some events, or 5 ms */
void ring_rest(struct ring *r, uint64_t ms);
uint64_t ring_now(void);

size_t ring_count(const struct ring_node *n, int kind);
/* A body of that many bytes (8 at least) that starts with the number. Static; till the next. */
struct slice ring_number(uint64_t number, size_t bytes);

/* What link_call came back with. */
struct ring_done {
    int calls;
    enum err_code code;
    char text[200];
    size_t bytes;
    uint64_t at_ms;
};
void ring_done(void *arg, enum err_code code, struct slice body);

#endif
