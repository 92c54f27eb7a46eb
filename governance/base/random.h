/* splitmix64, a pseudorandom generator that is not cryptographically secure. A seed gives the
 * same sequence on every machine. The state is one word that the caller keeps. */
#ifndef BASE_RANDOM_H
#define BASE_RANDOM_H

#include <stdint.h>

/* Returns the next output for state x. Also usable as a hash of x. */
static inline uint64_t random_mix(uint64_t x)
{
    x += 0x9e3779b97f4a7c15u;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
    return x ^ (x >> 31);
}

static inline uint64_t random_next(uint64_t *state)
{
    uint64_t x = random_mix(*state);
    *state += 0x9e3779b97f4a7c15u;
    return x;
}

/* Returns a number from 0 to n - 1. n must not be 0. */
static inline uint64_t random_below(uint64_t *state, uint64_t n)
{
    return random_next(state) % n;
}

#endif
