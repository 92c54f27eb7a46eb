#include "commands/backup/bounds.h"

#include "base/mem.h"
#include "os/clock.h"

enum { LIST_OFFSETS_VERSION = 7, REQUEST_PARTITIONS_MAX = 2000, PAUSE_MS = 100 };

const char bounds_no_leader[] = "it has no leader";
static const char no_response[] = "its leader does not respond";

/* A partition whose offset is not known yet. */
struct pending {
    struct bound *bound;
    int32_t leader;  /* -1: none */
    bool asked;      /* in this round */
    const char *why; /* why the last attempt failed; NULL: settled */
};

static bool is_down(const struct reach *r, int32_t node)
{
    for (size_t i = 0; i < r->down_n; i++)
        if (r->down[i] == node)
            return true;
    return false;
}

static void mark_down(struct reach *r, int32_t node)
{
    if (!is_down(r, node) && r->down_n < KAFKA_NODES_MAX)
        r->down[r->down_n++] = node;
}

static void give_up(struct pending *p)
{
    p->bound->unreachable = p->why;
    p->why = NULL;
}

static void give_up_on_leader(struct reach *r, struct pending *p)
{
    const char *no_route = p->why == no_response ? kafka_no_route(r->k, p->leader) : NULL;
    p->why = no_route != NULL ? no_route : p->why;
    give_up(p);
}

static int take_response(const struct wire_list_offsets_response *r, struct pending **asked,
                         size_t n, enum bound_kind kind, struct err *err)
{
    size_t at = 0;
    for (int32_t i = 0; i < r->topics_n; i++) {
        for (int32_t k = 0; k < r->topics[i].partitions_n && at < n; k++, at++) {
            const struct wire_list_offsets_response_partition *got = &r->topics[i].partitions[k];
            struct bound *b = asked[at]->bound;
            if (got->partition_index != b->partition || !slice_eq(r->topics[i].name, b->topic))
                return err_set(err, ERR_CORRUPT, "a node's response does not match the request");
            int rc = kafka_error(got->error_code, "topic", b->topic, b->partition, err);
            if (rc == ERR_DENIED)
                return rc;
            asked[at]->why = rc == 0 ? NULL : wire_error_name(got->error_code);
            if (rc == 0)
                b->offset[kind] = got->offset;
            else if (rc != ERR_UNAVAILABLE)
                give_up(asked[at]);
        }
    }
    return 0;
}

static int ask_leader(struct kafka *k, struct pending **asked, size_t n, enum bound_kind kind,
                      struct err *err)
{
    enum { EARLIEST = -2, LATEST = -1 };
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    struct wire_list_offsets_request_topic *t = mem_zalloc(n, sizeof *t);
    struct wire_list_offsets_request_partition *p = mem_zalloc(n, sizeof *p);
    void *response = NULL;
    req.isolation_level = (int8_t)(kind == BOUND_STABLE);
    req.topics = t;
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !slice_eq(asked[i]->bound->topic, asked[i - 1]->bound->topic)) {
            t[req.topics_n] = wire_list_offsets_request_topic_default;
            t[req.topics_n].name = asked[i]->bound->topic;
            t[req.topics_n++].partitions = &p[i];
        }
        p[i] = wire_list_offsets_request_partition_default;
        p[i].partition_index = asked[i]->bound->partition;
        p[i].timestamp = kind == BOUND_START ? EARLIEST : LATEST;
        t[req.topics_n - 1].partitions_n++;
    }
    int rc = kafka_call(k, asked[0]->leader, WIRE_LIST_OFFSETS, LIST_OFFSETS_VERSION, &req,
                        &response, err);
    mem_free(t);
    mem_free(p);
    return rc != 0 ? rc : take_response(response, asked, n, kind, err);
}

/* Queries all partitions that have the same leader as p[0]. */
static int ask_node(struct kafka *k, struct pending *p, size_t n, enum bound_kind kind,
                    struct err *err)
{
    struct pending *asked[REQUEST_PARTITIONS_MAX];
    int32_t leader = p[0].leader;
    size_t asked_n = 0;
    int rc = 0;
    for (size_t i = 0; i < n; i++) {
        if (p[i].leader == leader && !p[i].asked) {
            p[i].asked = true;
            asked[asked_n++] = &p[i];
        }
        if (asked_n == REQUEST_PARTITIONS_MAX || (asked_n > 0 && i + 1 == n)) {
            rc = rc == 0 ? ask_leader(k, asked, asked_n, kind, err) : rc;
            asked_n = 0;
        }
    }
    return rc == ERR_UNAVAILABLE ? 0 : rc;
}

static void find_leader(struct reach *r, struct pending *p, bool has_metadata)
{
    struct err err;
    int rc = has_metadata
                 ? kafka_leader(r->k, p->bound->topic, p->bound->partition, &p->leader, &err)
                 : ERR_UNAVAILABLE;
    p->leader = rc == 0 ? p->leader : -1;
    p->why = rc == 0 || !has_metadata ? no_response : bounds_no_leader;
    p->bound->gone = rc == ERR_NOT_FOUND;
    p->asked = rc != 0 || is_down(r, p->leader);
    if (rc == ERR_NOT_FOUND || (rc == 0 && is_down(r, p->leader)))
        give_up_on_leader(r, p);
}

/* Keeps the partitions that are still worth retrying after waited_ms, and returns their number. */
static size_t keep_waiting(struct reach *r, struct pending *p, size_t n, int64_t waited_ms)
{
    bool hopeless = r->waited_for_leaders || waited_ms >= BOUNDS_LEADERLESS_MS;
    bool no_failover = n > 0 && waited_ms >= PAUSE_MS && kafka_lacks_controller(r->k);
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        if (p[i].why == bounds_no_leader && hopeless) {
            r->waited_for_leaders = true;
            give_up(&p[i]);
        } else if (p[i].why != NULL && (waited_ms >= BOUNDS_FAILOVER_MS || no_failover)) {
            if (p[i].why == no_response && p[i].leader >= 0)
                mark_down(r, p[i].leader);
            give_up_on_leader(r, &p[i]);
        } else if (p[i].why != NULL) {
            p[kept++] = p[i];
        }
    }
    return kept;
}

int bounds_ask(struct reach *r, struct bound *b, size_t n, enum bound_kind kind, struct err *err)
{
    struct pending *p = mem_zalloc(n + 1, sizeof *p);
    size_t left = 0;
    int64_t since_ms = 0;
    int rc = 0;
    for (size_t i = 0; i < n; i++)
        if (b[i].unreachable == NULL)
            p[left++].bound = &b[i];
    while (left > 0 && rc == 0) {
        rc = kafka_metadata(r->k, since_ms != 0, err);
        for (size_t i = 0; i < left; i++)
            find_leader(r, &p[i], rc == 0);
        rc = rc == ERR_UNAVAILABLE ? 0 : rc;
        for (size_t i = 0; i < left && rc == 0; i++)
            rc = p[i].asked ? 0 : ask_node(r->k, p + i, left - i, kind, err);
        since_ms = since_ms != 0 ? since_ms : clock_monotonic_ms();
        left = keep_waiting(r, p, left, clock_monotonic_ms() - since_ms);
        if (left > 0 && rc == 0)
            clock_pause_ms(PAUSE_MS);
    }
    mem_free(p);
    return rc;
}

bool reach_is_lost(struct reach *r, struct slice topic, int32_t partition)
{
    struct err err;
    int32_t leader;
    int rc = r->down_n > 0 || r->waited_for_leaders
                 ? kafka_leader(r->k, topic, partition, &leader, &err)
                 : ERR_NOT_FOUND;
    return rc == 0 ? is_down(r, leader) : rc == ERR_UNAVAILABLE;
}

void reach_suspect(struct reach *r, struct slice topic, int32_t partition)
{
    struct bound b = {.topic = topic, .partition = partition};
    struct pending p = {.bound = &b};
    struct err err;
    find_leader(r, &p, kafka_metadata(r->k, false, &err) == 0);
    if (!p.asked)
        (void)ask_node(r->k, &p, 1, BOUND_END, &err);
    r->waited_for_leaders |= p.leader < 0 && !b.gone;
    (void)keep_waiting(r, &p, 1, BOUNDS_FAILOVER_MS);
}
