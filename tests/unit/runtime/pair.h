/* Two nodes in one loop: `a` (node ME) dials the replica port of `b` (node OTHER), which answers.
 * For tests of connections between nodes, plain or with TLS. */
#ifndef TEST_PAIR_H
#define TEST_PAIR_H

#include "base/mem.h"
#include "certificates.h"
#include "net/limits.h"
#include "net/net.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

enum { ME = 1, OTHER = 7, ANSWER_MAX = 8 << 20, PAIR_PIECE_BYTES = 700001 };

struct side {
    struct net *net;
    struct tls *tls;
    struct budget budget, replica_budget;
    uint32_t opened, closed, requests, pending, answers, receiving, peer_closed;
    int32_t node;        /* of the last connection opened */
    uint64_t conn;       /* the last opened */
    struct bytes got;    /* requests' bytes */
    struct bytes answer; /* of the last answer */
    size_t answer_bytes; /* what a request is answered with; 0: not at all */
    bool answer_by_file;
    bool counts_pending;
    uint64_t warm_conn, warm_from; /* a cold range that was asked for */
    size_t warm_n;
    uint32_t warms;
    struct slice tail; /* the file "segment" as it should be: every other piece is in memory */
    struct buf *ready; /* the last answer from memory, used again */
};

struct world {
    uv_loop_t loop;
    bool secure;
    struct authority authority;
    struct side a, b;
    char dir[64];
    int dir_fd;
};

void pair_set_up(struct world *w, bool secure);
/* The same with the default limits for connecting and for the handshake, to test them. */
void pair_set_up_timed(struct world *w, bool secure);
void pair_tear_down(struct world *w);
void pair_spin(struct world *w);
/* `a` sends a request of n bytes (8 at least): there, or to b's replica port. */
void pair_send_to(struct world *w, const char *host, int port, size_t n);
void pair_ask(struct world *w, size_t n);
/* A frame of n bytes with its length before it. */
struct send_part pair_frame(size_t n, uint8_t seed);
/* The last answer is what a request is answered with. */
void pair_check_answer(const struct side *s, size_t n);

/* For what must come: a busy machine takes its time, and nobody waits longer than it does. */
enum { PAIR_WAIT_MS = 60000 };
#define SPIN_UNTIL(w_, cond_, ms_)                                                                 \
    do {                                                                                           \
        uv_update_time(&(w_)->loop);                                                               \
        for (uint64_t end_ = uv_now(&(w_)->loop) + (ms_); !(cond_) && uv_now(&(w_)->loop) < end_;  \
             usleep(200))                                                                          \
            pair_spin(w_);                                                                         \
    } while (0)

#endif
