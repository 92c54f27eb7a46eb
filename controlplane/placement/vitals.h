/* What a node measures about itself for the controller's judgement (symptoms.h), and when it probes
 * its disk. Pure; it runs on every node. See docs/internals/raft.md. */
#ifndef PLACEMENT_VITALS_H
#define PLACEMENT_VITALS_H

#include "catalogue/fitness.h"

enum {
    VITALS_SAMPLES = 5,          /* of the sync time; their median is reported */
    VITALS_SLOW_SYNC_US = 40000, /* a disk that is faster is never slow, */
    VITALS_SLOW_FACTOR = 5,      /* nor is one that takes less than this multiple of the usual */
    VITALS_STRAINED_MS = 300,    /* a disk operation of this age starts probes */
    VITALS_STARVED_MS = 5000,    /* of starved_ms; no single pause reaches it */
};

/* The part of a heartbeat that exists from cluster level 4 on. */
struct vitals_report {
    uint32_t sync_us;       /* 0: not known yet */
    uint32_t paused_s;      /* of the last RECENT_SECONDS, those in which a thread was held up */
    uint32_t unanswered_ms; /* since the controller's last response */
    struct link_faults links;
    uint32_t starved_ms; /* grows while the process runs for less than a quarter of the time */
};

struct disk_timings {
    uint32_t age_ms;         /* of the oldest operation in progress; 0: none */
    uint64_t syncs, sync_ns; /* completed since the start, and their total duration */
};

struct vitals_input {
    uint32_t data_age_ms;
    struct disk_timings journal, probe;
    /* Of a write to a segment or to Raft's log. These can be slow on a good disk, so they only
     * start probes. */
    int64_t other_age_ms;
    uint64_t writes, writes_ms; /* Produce requests since the start, and their total duration */
    bool is_suspected;          /* the controller wants probes from this node */
};

/* Zero-initialize it. */
struct vitals {
    /* Results. The ages exclude time in which this process did not run. */
    uint32_t data_age_ms, disk_age_ms, probe_age_ms, sync_us, paused_s, starved_ms;
    uint32_t write_delay_ms; /* the mean of the last half second; 0: there were no writes */

    int64_t now_ms, sampled_ms, probed_ms, paused_ms;
    struct disk_timings journal, probe; /* as of the last sample of each */
    uint32_t sample_us[VITALS_SAMPLES]; /* newest first */
    size_t samples_n;
    struct recent_seconds pauses;
    uint64_t writes, writes_ms; /* as of writes_sampled_ms */
    int64_t writes_sampled_ms;
};

/* Call it about every 50 ms. Returns true if a probe should start now. */
bool vitals_step(struct vitals *v, const struct vitals_input *in, int64_t now_ms);

#endif
