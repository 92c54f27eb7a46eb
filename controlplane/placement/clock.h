/* Determines the time of day and whether it can be trusted. A wall clock may be wrong by any
 * amount and later be corrected, so relying on it alone could delete data that should be kept. A
 * node's time is therefore its monotonic CLOCK_BOOTTIME plus an offset that is chosen here:
 *
 *   - While the node's wall clock runs steadily and no majority disagrees, it is used.
 *   - After a jump of more than a minute, the other nodes decide between the extrapolated time
 *     and the new value. Nodes whose own clock has jumped do not count. Until then the time is
 *     extrapolated and uncertain: nothing may be deleted or permanently rejected because of it.
 *   - With no other node to ask, the clock is trusted after it has run steadily for an hour.
 *   - A clock that a majority contradicts is never used.
 *
 * A node stores the last time that it trusted (clock_note.h). After a reboot it cannot measure how
 * long it was down, so a clock that is behind that time, or more than CLOCK_STOP_MS ahead of it,
 * counts as a jump. This state is called a gap. A long stop is likelier than a wrong clock, so the
 * node runs on the later of the two times, which is uncertain as after any jump.
 *
 * A majority is no evidence against a jump, because machines get a wrong time from a common source.
 * Only a witness is: a node whose clock continues a time that it has trusted.
 *
 * Times are in milliseconds; boot_ms is CLOCK_BOOTTIME. */
#ifndef PLACEMENT_CLOCK_H
#define PLACEMENT_CLOCK_H

#include "base/bytes.h"
#include "base/slice.h"

enum {
    CLOCK_JUMP_MS = 60000,    /* clocks within this distance agree */
    CLOCK_ALONE_MS = 3600000, /* steady run needed to trust a jump without peers */
    CLOCK_STOP_MS = 1200000,  /* a reboot may advance the time this far without doubt */
    CLOCK_FRESH_MS = 30000,   /* how long another node's report counts */
    CLOCK_VOTES_MAX = 16,
};

/* The clock report that nodes exchange, and its encoding. */
struct clock_word {
    int64_t time_ms; /* by the sender's own clock */
    bool jumped, sure;
    bool continues, has_basis; /* as in struct clock */
};
void clock_word_encode(const struct clock_word *w, struct bytes *out);
bool clock_word_decode(struct slice in, struct clock_word *out);

/* The latest report from another node. */
struct clock_vote {
    int32_t node;
    bool jumped; /* its clock jumped, so the vote does not count */
    bool sure;   /* trusts its time; decisive if it is the controller */
    bool is_witness, has_basis;
    int64_t offset_ms; /* its time minus this node's boot_ms */
    int64_t heard_ms;
};

struct clock {
    int64_t own_ms;    /* wall clock minus boot_ms, before any jump */
    int64_t anchor_ms; /* trails own_ms, so many small steps count as a jump */
    int64_t wall_ms;   /* wall clock minus boot_ms at the last reading */
    int64_t look_ms;   /* boot_ms of the last reading */
    bool jumped;
    int64_t jumped_ms, jumped_to_ms; /* time of the jump, and the offset after it */
    bool has_gap;                    /* the jump spans a reboot, so own_ms is only a lower bound */
    bool continues;                  /* not yet sure, but the clock agrees with the stored time */
    bool has_basis; /* a time has been trusted, by this process or an earlier one */

    int64_t offset_ms; /* the trusted offset: time = boot_ms + offset_ms */
    bool sure;
    bool wrong;      /* the others' time overrides this node's clock */
    int64_t told_ms; /* when others last decided it; initially the start */
    struct clock_vote vote[CLOCK_VOTES_MAX];
    size_t votes_n;
};

/* others: the number of other nodes to ask. If 0, the clock is trusted at once. */
void clock_begin(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others);
/* Call after clock_begin if an earlier process has trusted the time boot_ms + own_ms. has_gap: the
 * machine has rebooted since, so more time may have passed. jumped_ms, jumped_to_ms: a jump that
 * the process doubted during this boot; jumped_ms 0: none. */
void clock_resume(struct clock *c, int64_t own_ms, bool has_gap, int64_t jumped_ms,
                  int64_t jumped_to_ms);
/* Ends the doubt about a jump, because the operator has confirmed the machine's clock. */
void clock_confirm(struct clock *c);
/* Takes a clock reading and updates the trusted offset. others: the current number of other
 * nodes. controller: the node whose report alone is decisive; -1: none. */
void clock_look(struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others,
                int32_t controller);
/* Records another node's report of its time at this node's boot_ms. */
void clock_heard(struct clock *c, int32_t node, const struct clock_word *word, int64_t boot_ms);
/* Returns the report to send to other nodes. */
struct clock_word clock_word(const struct clock *c, int64_t boot_ms);

/* The offset of the other time that may be right while the clock is in doubt. */
int64_t clock_other_ms(const struct clock *c);
/* How far the wall clock is ahead of the trusted time. */
int64_t clock_ahead_ms(const struct clock *c);
/* The time left until the clock is trusted without confirmation from other nodes; 0: none. */
int64_t clock_left_ms(const struct clock *c, int64_t boot_ms);

#endif
