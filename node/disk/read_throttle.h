/* Throttles reads of old records that compete with the journal. A disk serves one request at a
 * time, so a sync that overlaps a read takes longer and delays producers. Comparing sync times
 * with and without reads shows the delay on this disk, and the sync rate shows how much it
 * matters. Together they determine the share of time allowed for reading. Pure: it only computes
 * times from times. */
#ifndef DISK_READ_THROTTLE_H
#define DISK_READ_THROTTLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Classes of readers, in order of priority. */
enum read_throttle_reader {
    THROTTLE_NODE,    /* followers and the node itself, which others wait for */
    THROTTLE_NEAR,    /* a consumer that reads a little */
    THROTTLE_HISTORY, /* a consumer that reads continuously */
};
enum { THROTTLE_READERS_N = 3 };

enum {
    THROTTLE_IDLE_MS = 100,            /* after this long without a sync, reads are unthrottled */
    THROTTLE_IDLE_SYNCS = 16,          /* fewer syncs per second are idle housekeeping */
    THROTTLE_IDLE_BUSY = 100,          /* idle also needs syncs below this per mille of the time */
    THROTTLE_SLOWER = 100,             /* per mille by which reads may slow the average sync */
    THROTTLE_SHARE_FIRST = 50,         /* per mille of the time for reading, initially */
    THROTTLE_SHARE_LEAST = 20,         /* minimum share, however slow syncs are */
    THROTTLE_SHARE_BUSY = 80,          /* maximum with a busy journal: producers need CPU too */
    THROTTLE_SHARE_MOST = 800,         /* maximum with rare syncs; the rest measures syncs alone */
    THROTTLE_REST_MOST_MS = 50,        /* longest pause between two pieces */
    THROTTLE_PATIENCE_MS = 5000,       /* a reader that has waited this long stops pausing */
    THROTTLE_PIECE_BYTES = 128 * 1024, /* with an active journal; a sync waits for at most one */
    THROTTLE_IDLE_PIECE_BYTES = 256 * 1024,  /* with an idle journal */
    THROTTLE_WRITE_PIECE_BYTES = 256 * 1024, /* for background writes */
    THROTTLE_TRIFLE_US = 50,                 /* a faster background piece did not reach the disk */
};

/* Totals of completed syncs. */
struct read_throttle_syncs {
    uint64_t n, ns;
};

/* Zero-initialize. */
struct read_throttle {
    bool off;                             /* reads are never throttled */
    struct read_throttle_syncs seen[2];   /* without a read, with one */
    double mean_ns[2];                    /* recent mean sync time; 0: unknown */
    double busy;                          /* recent fraction of time spent in journal syncs */
    uint64_t busy_ns, busy_from_ns;       /* total sync time at the interval's start; that start */
    double rate;                          /* recent syncs per second */
    uint64_t rate_n;                      /* total syncs at busy_from_ns */
    uint64_t synced_ns;                   /* when a sync was last observed; 0: never */
    uint64_t free_ns[THROTTLE_READERS_N]; /* when each reader may continue */
};

/* Takes the journal's sync totals, without and with overlapping reads. under_way_ns is the start
 * of the sync in progress, or 0. */
void read_throttle_look(struct read_throttle *p, struct read_throttle_syncs apart,
                        struct read_throttle_syncs beside, uint64_t under_way_ns, uint64_t now_ns);
/* Are reads unthrottled, because no producer has needed the disk recently or throttling is off? */
bool read_throttle_is_idle(const struct read_throttle *p, uint64_t now_ns);
size_t read_throttle_piece_bytes(const struct read_throttle *p, uint64_t now_ns);
uint32_t
read_throttle_share(const struct read_throttle *p); /* per mille of the time for THROTTLE_HISTORY */
/* Records that a piece took this long to read, and starts the reader's pause. */
void read_throttle_took(struct read_throttle *p, enum read_throttle_reader who, uint64_t took_ns,
                        uint64_t now_ns);
/* Returns the remaining pause of a reader whose request has been waiting since since_ns. */
uint64_t read_throttle_wait_ns(const struct read_throttle *p, enum read_throttle_reader who,
                               uint64_t since_ns, uint64_t now_ns);
/* Returns how long background work pauses after a piece that took took_ns. synced_ns is when the
 * last sync for producers ended. */
uint64_t read_throttle_background_rest_ns(uint64_t took_ns, uint64_t synced_ns, uint64_t now_ns);

#endif
