#include "placement/vitals.h"

#include "base/minmax.h"

#include <string.h>

enum {
    DELAY_MS = 100,     /* between steps; a longer gap shows that the machine is busy */
    DATA_DELAY_MS = 40, /* the data thread has not responded since the previous step */
    PAUSE_MS = 250,     /* a longer gap is a pause of the process */
    SAMPLE_MS = 500,
    IDLE_PROBE_MS = 5000,
    PAUSE_COUNTED_MS = 2000, /* of one pause, towards starved_ms */
    RUNNING_WEIGHT = 3,
    STARVED_MAX_MS = VITALS_STARVED_MS + PAUSE_COUNTED_MS,
};

/* An age grows only by the time in which this process ran. */
static uint32_t running_age_ms(uint32_t before_ms, uint32_t age_ms, int64_t gap_ms)
{
    return (uint32_t)min_i64(age_ms, before_ms + min_i64(gap_ms, PAUSE_MS));
}

static uint32_t next_starved_ms(int64_t before_ms, int64_t gap_ms)
{
    if (gap_ms <= PAUSE_MS)
        return (uint32_t)max_i64(before_ms - RUNNING_WEIGHT * gap_ms, 0);
    return (uint32_t)min_i64(before_ms + min_i64(gap_ms, PAUSE_COUNTED_MS), STARVED_MAX_MS);
}

static uint32_t median_us(const struct vitals *v)
{
    uint32_t sorted[VITALS_SAMPLES] = {0};
    for (size_t i = 0; i < v->samples_n; i++) {
        size_t at = i;
        for (; at > 0 && sorted[at - 1] > v->sample_us[i]; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = v->sample_us[i];
    }
    return sorted[(v->samples_n - 1) / 2];
}

/* Adds the mean of the syncs since *last, unless a pause may have lengthened them. */
static void add_sample(struct vitals *v, struct disk_timings *last, const struct disk_timings *now,
                       int64_t since_ms)
{
    uint64_t mean_us = (now->sync_ns - last->sync_ns) / (now->syncs - last->syncs) / 1000;
    *last = *now;
    v->sampled_ms = v->now_ms;
    if (v->paused_ms > since_ms)
        return;
    memmove(v->sample_us + 1, v->sample_us, sizeof v->sample_us - sizeof *v->sample_us);
    v->sample_us[0] = (uint32_t)min_i64((int64_t)mean_us + 1, UINT32_MAX);
    v->samples_n += v->samples_n < VITALS_SAMPLES;
    v->sync_us = median_us(v);
}

static bool has_slowed(const struct vitals *v)
{
    return v->sample_us[0] >= VITALS_SLOW_SYNC_US &&
           v->sample_us[0] / VITALS_SLOW_FACTOR >= v->sync_us;
}

/* The journal's syncs cost nothing to observe, but they depend on the load. Under suspicion only
 * probes count, which are the same on every node. */
static void take_samples(struct vitals *v, const struct vitals_input *in)
{
    if (in->probe.syncs > v->probe.syncs)
        add_sample(v, &v->probe, &in->probe, v->probed_ms);
    if (in->is_suspected)
        v->journal = in->journal;
    else if (in->journal.syncs > v->journal.syncs && v->now_ms - v->sampled_ms >= SAMPLE_MS)
        add_sample(v, &v->journal, &in->journal, v->sampled_ms);
}

static void sample_writes(struct vitals *v, const struct vitals_input *in)
{
    if (v->now_ms - v->writes_sampled_ms < SAMPLE_MS)
        return;
    uint64_t writes = in->writes - v->writes;
    v->write_delay_ms = writes ? (uint32_t)((in->writes_ms - v->writes_ms) / writes) : 0;
    v->writes = in->writes;
    v->writes_ms = in->writes_ms;
    v->writes_sampled_ms = v->now_ms;
}

static bool is_probe_due(const struct vitals *v, const struct vitals_input *in)
{
    if (in->probe.age_ms || v->now_ms - v->probed_ms < SAMPLE_MS)
        return false;
    if (in->is_suspected || max_i64(v->disk_age_ms, in->other_age_ms) >= VITALS_STRAINED_MS ||
        has_slowed(v))
        return true;
    return v->now_ms - max_i64(v->sampled_ms, v->probed_ms) >= IDLE_PROBE_MS;
}

bool vitals_step(struct vitals *v, const struct vitals_input *in, int64_t now_ms)
{
    int64_t gap_ms = v->now_ms ? max_i64(now_ms - v->now_ms, 0) : 0;
    v->now_ms = now_ms;
    if (gap_ms > PAUSE_MS)
        v->paused_ms = now_ms;
    if (gap_ms > DELAY_MS || in->data_age_ms > DATA_DELAY_MS)
        recent_seconds_mark(&v->pauses, now_ms);
    v->paused_s = recent_seconds_count(&v->pauses, now_ms);
    v->starved_ms = next_starved_ms(v->starved_ms, gap_ms);
    v->data_age_ms = running_age_ms(v->data_age_ms, in->data_age_ms, gap_ms);
    v->probe_age_ms = running_age_ms(v->probe_age_ms, in->probe.age_ms, gap_ms);
    v->disk_age_ms = running_age_ms(
        v->disk_age_ms, (uint32_t)max_i64(in->journal.age_ms, in->probe.age_ms), gap_ms);
    take_samples(v, in);
    sample_writes(v, in);
    if (!is_probe_due(v, in))
        return false;
    v->probed_ms = now_ms;
    return true;
}
