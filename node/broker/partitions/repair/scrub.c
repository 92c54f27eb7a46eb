#include "broker/partitions/repair/scrub.h"
#include "broker/partitions/repair/repair_state.h"

#include "base/log.h"
#include "base/minmax.h"

/* A read of the background scrub counts as at least this size, or this time if that is less. */
enum { READ_LEAST_BYTES = 256 << 10, READ_LEAST_US = 32000 };

struct scrub_work {
    struct work work;
    enum scrub_kind kind;
    struct survey *piece; /* owned */
};

struct scrubber *scrubber_new(const struct broker_config *config, int64_t now_ms)
{
    struct scrubber *s = MEM_NEW(struct scrubber);
    int64_t first_ms = config->scrub_interval_ms < BROKER_SCRUB_FIRST_MS ? config->scrub_interval_ms
                                                                         : BROKER_SCRUB_FIRST_MS;
    s->next_ms = s->wake_ms = config->scrub_bytes > 0 ? now_ms + first_ms : INT64_MAX;
    return s;
}

void scrubber_free(struct scrubber *s)
{
    for (int kind = 0; kind < SCRUB_KINDS; kind++)
        scrub_free(s->pass[kind]);
    mem_free(s);
}

void scrub_request(struct broker *b, const struct topic_id *topic)
{
    struct scrubber *s = b->partitions.scrubber;
    bool same = s->of_topic && topic && memcmp(topic, &s->topic, sizeof *topic) == 0;
    s->of_topic = topic && (!s->requested || same);
    if (topic)
        s->topic = *topic;
    s->requested = true;
    s->wake_ms = b->now_ms;
}

static void work_run(struct work *work)
{
    survey_step(((struct scrub_work *)work)->piece, work->disk);
}

static void work_free(struct work *work)
{
    survey_free(((struct scrub_work *)work)->piece);
    mem_free(work);
}

static void pass_end(struct broker *b, enum scrub_kind kind)
{
    ASSERT(!b->partitions.scrubber->busy && b->partitions.scrubber->pass[kind]);
    struct scrubber *s = b->partitions.scrubber;
    struct scrub_progress progress = scrub_progress(s->pass[kind]);
    bool whole = kind == SCRUB_BACKGROUND || s->is_whole;
    log_event(kind == SCRUB_REQUESTED || progress.total_bytes ? LOG_INFO : LOG_DEBUG, "broker",
              "scrub finished", LOG_I("bytes", progress.total_bytes),
              LOG_I("unreadable_files", progress.unreadable));
    scrub_free(s->pass[kind]);
    s->pass[kind] = NULL;
    if (kind == SCRUB_REQUESTED)
        s->last = progress;
    if (whole && !progress.unreadable) {
        s->passes++;
        s->completed_ms = b->time_ms;
    }
}

/* The first replica is random, so that a node that restarts often does not always read the same
 * data. */
static void passes_begin(struct broker *b)
{
    struct scrubber *s = b->partitions.scrubber;
    if (s->requested && !s->pass[SCRUB_REQUESTED]) {
        s->pass[SCRUB_REQUESTED] =
            store_scrub_begin(b->store, s->of_topic ? s->topic.bytes : NULL, 0);
        s->is_whole = !s->of_topic;
        s->requested = false;
    }
    if (b->now_ms >= s->next_ms && !s->pass[SCRUB_BACKGROUND]) {
        s->pass[SCRUB_BACKGROUND] = store_scrub_begin(b->store, NULL, broker_random(b));
        s->next_ms = b->now_ms + b->config.scrub_interval_ms;
    }
}

void scrub_step(struct broker *b)
{
    struct scrubber *s = b->partitions.scrubber;
    if (b->now_ms < scrub_deadline_ms(b))
        return;
    passes_begin(b);
    enum scrub_kind kind = s->pass[SCRUB_REQUESTED] ? SCRUB_REQUESTED : SCRUB_BACKGROUND;
    if (kind == SCRUB_BACKGROUND && (!s->pass[kind] || s->paid_us / 1000 > b->now_ms)) {
        s->wake_ms = s->pass[kind] ? s->paid_us / 1000 : s->next_ms;
        return;
    }
    bool done;
    uint64_t bytes = repair_step_bytes(b), second = (uint64_t)b->config.scrub_bytes;
    bytes = kind == SCRUB_BACKGROUND && second < bytes ? second : bytes;
    struct survey *piece = store_scrub_next(b->store, s->pass[kind], bytes, &done);
    s->wake_ms = b->now_ms + (piece || done ? 0 : BROKER_REPAIR_POLL_MS);
    if (done)
        pass_end(b, kind);
    if (!piece)
        return;
    struct scrub_work *w = MEM_NEW(struct scrub_work);
    *w = (struct scrub_work){
        .work = {.run = work_run, .done = scrub_worked, .free = work_free, .disk = b->disk},
        .kind = kind,
        .piece = piece};
    s->busy = true;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

/* A read of a small file costs the disk as much as a larger one. */
static int64_t cost_us(const struct broker *b, uint64_t bytes)
{
    double byte_us = 1e6 / (double)b->config.scrub_bytes;
    int64_t least_us = min_i64((int64_t)(READ_LEAST_BYTES * byte_us), READ_LEAST_US);
    return max_i64((int64_t)((double)bytes * byte_us), least_us);
}

void scrub_worked(struct broker *b, struct work *work)
{
    ASSERT(b->partitions.scrubber->busy);
    struct scrubber *s = b->partitions.scrubber;
    struct scrub_work *w = (struct scrub_work *)work;
    uint64_t bytes = store_scrub_stepped(b->store, s->pass[w->kind], w->piece);
    s->read_bytes += bytes;
    s->busy = false;
    if (w->kind == SCRUB_BACKGROUND) {
        int64_t now_us = b->now_ms * 1000;
        s->paid_us = (s->paid_us > now_us ? s->paid_us : now_us) + cost_us(b, bytes);
    }
    work_free(work);
}

int64_t scrub_deadline_ms(const struct broker *b)
{
    return b->partitions.scrubber->busy || !b->view || b->failed ? INT64_MAX
                                                                 : b->partitions.scrubber->wake_ms;
}
