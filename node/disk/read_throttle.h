/* How fast old records are read from the disk beside the journal. A disk serves one thing at a
 * time, so a sync that meets a read takes longer, and producers wait for it. What syncs take with a
 * read and without one tells how much longer that is on this disk, and how often there is one how
 * much it matters: both say which share of the time reading may have. Pure: times in, times out. */
#ifndef DISK_READ_THROTTLE_H
#define DISK_READ_THROTTLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Who reads. The first go first. */
enum read_throttle_reader {
    PACE_NODE,    /* followers, and the node itself: others wait for them */
    PACE_NEAR,    /* a consumer that reads a little */
    PACE_HISTORY, /* one that reads on and on */
};
enum { PACE_READERS_N = 3 };

enum {
    PACE_IDLE_MS = 100,   /* without a sync: the disk is the readers' */
    PACE_IDLE_SYNCS = 16, /* or with fewer than these a second: the node notes things for itself, */
    PACE_IDLE_BUSY = 100, /* if they take less than these thousandths of the time */
    PACE_SLOWER = 100,    /* thousandths that syncs may take longer, on average, for reading */
    PACE_SHARE_FIRST = 50,   /* thousandths of the time for reading, before anything is known */
    PACE_SHARE_LEAST = 20,   /* however slow syncs are */
    PACE_SHARE_BUSY = 80,    /* at most, beside a journal that is always at work: producers need
                              * processors too */
    PACE_SHARE_MOST = 800,   /* beside a sync now and then; the rest shows what one takes alone */
    PACE_REST_MOST_MS = 50,  /* between two pieces */
    PACE_PATIENCE_MS = 5000, /* who has waited that long rests no more */
    PACE_PIECE_BYTES = 128 * 1024,       /* beside the journal: a sync waits for one at most */
    PACE_IDLE_PIECE_BYTES = 256 * 1024,  /* else */
    PACE_WRITE_PIECE_BYTES = 256 * 1024, /* of background writing */
    PACE_TRIFLE_US = 50,                 /* a piece of it that took less has not been at the disk */
};

/* Syncs that have ended, in all. */
struct read_throttle_syncs {
    uint64_t n, ns;
};

/* Zeros are a good beginning. */
struct read_throttle {
    bool off;                           /* reading does not yield */
    struct read_throttle_syncs seen[2]; /* without a read, with one */
    double mean_ns[2];                  /* of late; 0: not known yet */
    double busy;                    /* part of the time in which the journal has synced, of late */
    uint64_t busy_ns, busy_from_ns; /* in syncs by then, since when it is counted anew */
    double rate;                    /* syncs a second, of late */
    uint64_t rate_n;                /* syncs by busy_from_ns */
    uint64_t synced_ns;             /* when one was last seen to have ended; 0: never */
    uint64_t free_ns[PACE_READERS_N]; /* from then on this reader may go on */
};

/* What the journal has synced up to now, apart from and beside reads. under_way_ns: since when the
 * sync of this moment runs, 0: there is none. */
void read_throttle_look(struct read_throttle *p, struct read_throttle_syncs apart,
                        struct read_throttle_syncs beside, uint64_t under_way_ns, uint64_t now_ns);
/* Nobody minds: no producer has needed the disk of late, or the setting says so. */
bool read_throttle_is_idle(const struct read_throttle *p, uint64_t now_ns);
size_t read_throttle_piece_bytes(const struct read_throttle *p, uint64_t now_ns);
uint32_t read_throttle_share(
    const struct read_throttle *p); /* thousandths of the time that history may have */
/* A piece has come from the disk, and took so long: the reader rests. */
void read_throttle_took(struct read_throttle *p, enum read_throttle_reader who, uint64_t took_ns,
                        uint64_t now_ns);
/* How long it still rests, when somebody has waited for it since then. */
uint64_t read_throttle_wait_ns(const struct read_throttle *p, enum read_throttle_reader who,
                               uint64_t since_ns, uint64_t now_ns);
/* How long background work rests after a piece that took so long. synced_ns: when the last sync of
 * producers ended. */
uint64_t read_throttle_background_rest_ns(uint64_t took_ns, uint64_t synced_ns, uint64_t now_ns);

#endif
