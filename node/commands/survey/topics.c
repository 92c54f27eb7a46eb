/* The first pass asks for the settings and offsets of many topics at once. It puts off a topic
 * whose failure may be temporary. Later passes have new metadata, and ask for one topic at a time,
 * so a topic that hangs takes no other with it. */
#include "commands/survey/topics.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "commands/survey/sampler.h"
#include "mirror/migrate/settings.h"
#include "os/clock.h"

#include <stdio.h>

enum {
    GROUP_TOPICS_MAX = 50,
    PASSES_MAX = 4,
    CONFIGS_FAILURES_MAX = 3, /* in a row; then no settings are asked for in this pass */
    CONFIGS_VERSION = 4,
    OFFSETS_VERSION = 7,
    TOPIC_RESOURCE = 2,
    OFFSET_EARLIEST = -2,
    OFFSET_LATEST = -1,
};

enum bound { BOUND_START, BOUND_HIGH_WATERMARK, BOUND_END, BOUNDS };

struct topic {
    struct survey_topic given;
    struct sample_range *range; /* by partition */
    struct err failure;
    bool timed_out;
};

struct pass {
    struct brokers *brokers;
    struct survey *survey;
    int64_t sample_n;
    int number, configs_failures_n;
    size_t done_n, total_n;
    struct arena arena; /* for the group */
    struct topic group[GROUP_TOPICS_MAX];
    size_t group_n;
};

static struct topic *find_in_group(struct pass *p, struct slice name)
{
    for (size_t i = 0; i < p->group_n; i++)
        if (slice_eq_str(name, p->group[i].given.name))
            return &p->group[i];
    return NULL;
}

static void take_metadata(struct pass *p, const char *name, struct topic *t)
{
    const struct wire_metadata_response_topic *m = kafka_topic(&p->brokers->k, slice_str(name));
    *t = (struct topic){.given.name = name};
    if (m == NULL || m->partitions_n <= 0) {
        (void)err_set(&t->failure, ERR_UNAVAILABLE, "the cluster no longer lists its partitions");
        return;
    }
    t->given.partitions = m->partitions_n;
    t->given.replicas = INT32_MAX;
    t->range = arena_zalloc(&p->arena, (size_t)m->partitions_n, sizeof *t->range);
    for (int32_t i = 0; i < m->partitions_n; i++)
        t->range[i] = (struct sample_range){.partition = i, .leader = -1, .start = -1, .end = -1};
    for (int32_t i = 0; i < m->partitions_n; i++) {
        const struct wire_metadata_response_partition *one = &m->partitions[i];
        t->given.replicas = (int32_t)min_i64(t->given.replicas, one->replica_nodes_n);
        if (one->partition_index >= 0 && one->partition_index < m->partitions_n)
            t->range[one->partition_index].leader = one->leader_id;
    }
}

static void take_settings(struct pass *p, const struct wire_describe_configs_response_result *r)
{
    struct topic *t = find_in_group(p, r->resource_name);
    if (t == NULL || r->error_code != 0 || r->configs_n <= 0)
        return;
    struct survey_setting *setting = arena_zalloc(&p->arena, (size_t)r->configs_n, sizeof *setting);
    size_t n = 0;
    for (int32_t i = 0; i < r->configs_n; i++) {
        struct view_config c = mirror_source_setting(r, i);
        if (c.value.p != NULL)
            setting[n++] = (struct survey_setting){arena_copy(&p->arena, c.name),
                                                   arena_copy(&p->arena, c.value)};
    }
    t->given.has_settings = true;
    t->given.setting = setting;
    t->given.settings_n = n;
}

static void request_settings(struct pass *p)
{
    struct wire_describe_configs_request_resource resource[GROUP_TOPICS_MAX];
    struct wire_describe_configs_request request = {.resources = resource,
                                                    .resources_n = (int32_t)p->group_n};
    struct err err;
    void *response = NULL;
    for (size_t i = 0; i < p->group_n; i++)
        resource[i] = (struct wire_describe_configs_request_resource){
            .resource_type = TOPIC_RESOURCE,
            .resource_name = slice_str(p->group[i].given.name),
            .configuration_keys_n = -1};
    int rc = ERR_UNAVAILABLE;
    for (; rc != 0 && p->configs_failures_n < CONFIGS_FAILURES_MAX; p->configs_failures_n++)
        rc = kafka_call_any(&p->brokers->k, WIRE_DESCRIBE_CONFIGS, CONFIGS_VERSION, &request,
                            &response, &err);
    if (rc != 0)
        return;
    p->configs_failures_n = 0;
    const struct wire_describe_configs_response *r = response;
    for (int32_t i = 0; i < r->results_n; i++)
        take_settings(p, &r->results[i]);
}

static void take_offsets(struct pass *p, const struct wire_list_offsets_response_topic *r,
                         enum bound bound)
{
    struct topic *t = find_in_group(p, r->name);
    for (int32_t i = 0; t != NULL && i < r->partitions_n; i++) {
        const struct wire_list_offsets_response_partition *got = &r->partitions[i];
        if (got->partition_index < 0 || got->partition_index >= t->given.partitions)
            continue;
        struct sample_range *range = &t->range[got->partition_index];
        int64_t *offset[BOUNDS] = {&range->start, &range->high_watermark, &range->end};
        if (got->error_code != 0)
            sample_note_error(&t->failure, got->error_code, got->partition_index);
        else
            *offset[bound] = got->offset;
    }
}

/* Asks a leader for one bound of all its partitions in the group. Returns false if that fails. */
static bool request_offsets(struct pass *p, int32_t leader, enum bound bound)
{
    struct wire_list_offsets_request_topic topic[GROUP_TOPICS_MAX];
    struct wire_list_offsets_request request = wire_list_offsets_request_default;
    struct kafka *k = &p->brokers->k;
    struct err err;
    void *response = NULL;
    request.isolation_level = bound == BOUND_HIGH_WATERMARK ? 0 : 1;
    request.topics = topic;
    for (const struct topic *t = p->group; t < p->group + p->group_n; t++) {
        struct wire_list_offsets_request_partition *part = NULL;
        int32_t n = 0;
        for (int32_t i = 0; i < t->given.partitions; i++)
            n += t->range[i].leader == leader;
        if (n == 0)
            continue;
        part = arena_zalloc(&p->arena, (size_t)n, sizeof *part);
        topic[request.topics_n++] = (struct wire_list_offsets_request_topic){
            .name = slice_str(t->given.name), .partitions = part, .partitions_n = n};
        for (int32_t i = 0; i < t->given.partitions; i++) {
            if (t->range[i].leader != leader)
                continue;
            *part = wire_list_offsets_request_partition_default;
            part->partition_index = i;
            part++->timestamp = bound == BOUND_START ? OFFSET_EARLIEST : OFFSET_LATEST;
        }
    }
    if (request.topics_n == 0)
        return false;
    int rc = kafka_call(k, leader, WIRE_LIST_OFFSETS, OFFSETS_VERSION, &request, &response, &err);
    if (brokers_account(p->brokers, leader, WIRE_LIST_OFFSETS, rc, &err) == 0) {
        const struct wire_list_offsets_response *r = response;
        for (int32_t i = 0; i < r->topics_n; i++)
            take_offsets(p, &r->topics[i], bound);
        return true;
    }
    for (int32_t i = 0; i < request.topics_n; i++) {
        struct topic *t = find_in_group(p, topic[i].name);
        t->failure = t->failure.code != 0 ? t->failure : err;
        t->timed_out |= k->timed_out && request.topics_n == 1;
    }
    return false;
}

/* Makes the ranges empty whose offsets are not known. */
static void check_ranges(struct topic *t)
{
    for (int32_t i = 0; i < t->given.partitions; i++) {
        struct sample_range *range = &t->range[i];
        if (range->start < 0 || range->end < 0) {
            sample_note_error(&t->failure, WIRE_E_LEADER_NOT_AVAILABLE, i);
            range->start = range->end = range->high_watermark = 0;
        }
        t->given.has_open_transaction |= range->high_watermark > range->end;
    }
}

static bool is_put_off(const struct pass *p, const struct topic *t)
{
    return t->failure.code == ERR_UNAVAILABLE && !t->timed_out && p->number < PASSES_MAX;
}

static void add_topic(struct pass *p, struct topic *t, const struct sample *sample)
{
    struct survey_topic *given = &t->given;
    given->access = t->failure.code == 0            ? SURVEY_READ
                    : t->failure.code == ERR_DENIED ? SURVEY_DENIED
                                                    : SURVEY_FAILED;
    given->failure = t->failure.msg;
    given->record = sample->record;
    given->records_n = sample->n;
    given->now_ms = clock_now_ms();
    struct survey_outcome outcome = survey_add(p->survey, given);
    if (sample->is_cut_short)
        survey_add_unseen(p->survey,
                          arena_printf(&p->arena,
                                       "The sample of %s has only %zu records, because a survey "
                                       "limits the bytes and the time for each topic.",
                                       given->name, sample->n));
    (void)fprintf(stderr, "[%zu/%zu] %s: ", ++p->done_n, p->total_n, given->name);
    if (given->access == SURVEY_READ)
        (void)fprintf(stderr, "%s, %zu sampled, %zu invalid, %zu not checked\n", outcome.format,
                      outcome.sampled_n, outcome.invalid_n, outcome.unchecked_n);
    else
        (void)fprintf(stderr, "%s\n",
                      given->access == SURVEY_DENIED ? "not allowed to read it" : given->failure);
}

/* Returns false if the topic is put off. */
static bool read_topic(struct pass *p, struct topic *t)
{
    struct sample sample;
    check_ranges(t);
    if (is_put_off(p, t))
        return false;
    sample_read(p->brokers, t->given.name, t->range, (size_t)t->given.partitions, p->sample_n,
                &sample);
    t->failure = t->failure.code != 0 ? t->failure : sample.failure;
    t->timed_out |= sample.timed_out;
    bool is_done = !is_put_off(p, t);
    if (is_done)
        add_topic(p, t, &sample);
    sample_free(&sample);
    return is_done;
}

/* Moves the names that are put off to the front, and returns their number. */
static size_t run_pass(struct pass *p, const char **name, size_t n)
{
    const struct wire_metadata_response *metadata = p->brokers->k.metadata;
    size_t put_off_n = 0;
    p->configs_failures_n = 0;
    for (size_t at = 0; at < n; at += p->group_n) {
        p->group_n = min_u64(n - at, p->number == 1 ? GROUP_TOPICS_MAX : 1);
        arena_reset(&p->arena);
        for (size_t i = 0; i < p->group_n; i++)
            take_metadata(p, name[at + i], &p->group[i]);
        request_settings(p);
        for (int32_t i = 0; metadata != NULL && i < metadata->brokers_n; i++)
            for (enum bound bound = 0; bound < BOUNDS; bound++)
                if (!request_offsets(p, metadata->brokers[i].node_id, bound))
                    break;
        for (size_t i = 0; i < p->group_n; i++)
            if (!read_topic(p, &p->group[i]))
                name[put_off_n++] = p->group[i].given.name;
    }
    return put_off_n;
}

void survey_read_topics(struct brokers *b, struct survey *survey, const char **name, size_t n,
                        int64_t sample_n)
{
    struct pass p = {.brokers = b, .survey = survey, .sample_n = sample_n, .total_n = n};
    struct err err;
    arena_init(&p.arena, 0);
    for (p.number = 1; n > 0; p.number++) {
        if (p.number == 1 || brokers_refresh(b, &err) == 0)
            n = run_pass(&p, name, n);
        else if (p.number == PASSES_MAX)
            for (; n > 0; n--, name++)
                add_topic(&p, &(struct topic){.given.name = *name, .failure = err},
                          &(struct sample){0});
    }
    arena_free(&p.arena);
}
