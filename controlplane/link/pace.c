/* A handshake costs far more than a ping. An overloaded node that abandoned handshakes at a fixed
 * time and repeated them, or that closed connections which are merely slow, would therefore keep
 * itself and its peers overloaded. */
#include "link/internal.h"

#include <sodium.h>

void pace_note_tick(struct link *l, int64_t now_ms)
{
    if (l->tick_at_ms && now_ms - l->tick_at_ms > LINK_TICK_MS)
        l->late_until_ms = now_ms + LINK_LATE_MS;
}

/* One tick can fall into the shortest delay, so it does not count. */
void pace_note_delay(struct peer *p, unsigned ticks)
{
    unsigned slow = ticks > LINK_SLOW_MAX_TICKS ? LINK_SLOW_MAX_TICKS : ticks - (ticks > 0);
    p->slow_ticks = slow > p->slow_ticks / 2 ? slow : p->slow_ticks / 2;
}

/* The peer's timeout may have ended it shortly before this node's would have. */
void pace_note_failed_handshake(const struct conn *dialled)
{
    struct lane *lane = &dialled->peer->lane[dialled->lane];
    if (dialled->ticks < LINK_HANDSHAKE_TICKS / 2)
        lane->stalls = 0;
    else if (lane->stalls < LINK_STALLS_MAX)
        lane->stalls++;
}

unsigned pace_timeout_ticks(const struct conn *c)
{
    if (c->state == CONN_OPEN) {
        unsigned idle = c->rests ? LINK_REST_IDLE_TICKS : LINK_IDLE_TICKS;
        return (c->dialled ? LINK_PONG_TICKS : idle) + 2 * c->peer->slow_ticks;
    }
    if (c->dialled)
        return (unsigned)LINK_HANDSHAKE_TICKS << c->peer->lane[c->lane].stalls;
    bool is_patient = c->state == CONN_HELLO && !c->hurried;
    return is_patient ? (unsigned)LINK_HANDSHAKE_TICKS << LINK_STALLS_MAX : LINK_HANDSHAKE_TICKS;
}

void pace_hurry_strangers(struct link *l)
{
    size_t n = 0;
    for (const struct conn *c = l->conns; c; c = c->next)
        n += c->state == CONN_HELLO;
    if (n <= LINK_LANES * l->peers + LINK_STRANGERS_MAX && l->conns_n < l->conns_max)
        return;
    for (struct conn *c = l->conns; c; c = c->next)
        c->hurried = true;
}

/* Older attempts do not count, or peers that never respond would keep the others waiting. */
size_t pace_free_handshakes(const struct link *l)
{
    size_t n = 0;
    int64_t since_ms = link_now(l) - LINK_HANDSHAKE_FRESH_MS;
    for (size_t i = 0; i < l->peers; i++) {
        for (int k = 0; k < LINK_LANES; k++) {
            const struct lane *lane = &l->peer[i]->lane[k];
            bool is_shaking = lane->out && lane->out->state != CONN_OPEN;
            /* A peer that is unreachable costs nothing, so only a first dial counts. */
            bool is_dialling = lane->dial.busy && lane->attempts == 1;
            n += (is_shaking || is_dialling) && lane->dialled_ms > since_ms;
        }
    }
    return n < LINK_HANDSHAKES_MAX ? LINK_HANDSHAKES_MAX - n : 0;
}

nng_duration pace_dial_timeout_ms(const struct lane *lane, size_t round)
{
    const struct link *l = lane->peer->l;
    bool is_late = link_now(l) < l->late_until_ms;
    return round % 4 == 3 || is_late ? LINK_DIAL_LONG_MS : LINK_DIAL_MS;
}

/* Random, so that nodes which lost each other at the same time do not reconnect together. */
int64_t pace_pause_ms(const struct lane *lane)
{
    if (lane->refusals) {
        int64_t most = (int64_t)LINK_REDIAL_MAX_MS * lane->refusals;
        most = most < LINK_REDIAL_SLOW_MS ? most : LINK_REDIAL_SLOW_MS;
        return most / 2 + randombytes_uniform((uint32_t)(most / 2));
    }
    int64_t ms = LINK_REDIAL_MIN_MS + randombytes_uniform(LINK_REDIAL_MAX_MS - LINK_REDIAL_MIN_MS);
    return ms << lane->stalls;
}
