#include "script.h"

#include "base/mem.h"
#include "group/group.h"
#include "wire/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { CLIENTS = 26, LABELS = 64, REQUESTS = 4096, BATCHES = 512, WORDS = 16, TOPICS = 26 };

struct client {
    char id[GROUP_MEMBER_ID_MAX_BYTES + 1];
    int32_t generation;
    int ids;
};
struct label {
    char id[GROUP_MEMBER_ID_MAX_BYTES + 1];
    char label[8];
};
struct asked {
    char client;
    char what; /* j, s, c, b */
    struct wire_consumer_group_heartbeat_response *beat;
};

struct world {
    struct group_config config;
    struct group_shard *s;
    struct group_out out;
    struct arena a;
    struct bytes heard; /* answers since the last command */
    struct client client[CLIENTS];
    struct label label[LABELS];
    size_t labels_n;
    struct asked asked[REQUESTS];
    uint64_t requests_n;
    struct bytes batch[BATCHES]; /* the log; those from committed_n on are not committed */
    int64_t base[BATCHES];
    size_t batches_n, committed_n;
    int64_t log_end;
    bool log_off;
    int64_t now_ms, since_ms;
    bool waiting;
    const char *word[WORDS];
    size_t words_n;
    struct group_topic topic[TOPICS]; /* by letter; without partitions: there is none */
    uint64_t topics_version;
    struct arena beats; /* answers that wait */
    size_t start_n;     /* batches before the log's start */
};

/* ---- words ---- */

static const char *option(const struct world *w, const char *name)
{
    size_t n = strlen(name);
    for (size_t i = 1; i < w->words_n; i++) {
        if (strncmp(w->word[i], name, n) == 0 && w->word[i][n] == '=')
            return w->word[i] + n + 1;
    }
    return NULL;
}

static int32_t number(const struct world *w, const char *name, int32_t otherwise)
{
    const char *v = option(w, name);
    return v ? (int32_t)strtol(v, NULL, 10) : otherwise;
}

static struct slice text(const struct world *w, const char *name, const char *otherwise)
{
    const char *v = option(w, name);
    return v ? slice_str(v) : otherwise ? slice_str(otherwise) : SLICE_NULL;
}

static struct client *client_of(struct world *w)
{
    assert_true(w->words_n > 1 && w->word[1][0] >= 'a' && w->word[1][0] <= 'z');
    return &w->client[w->word[1][0] - 'a'];
}

static struct slice id_of_label(const struct world *w, struct slice label)
{
    for (size_t i = 0; i < w->labels_n; i++) {
        if (slice_eq_str(label, w->label[i].label))
            return slice_str(w->label[i].id);
    }
    return label; /* an id that nobody has */
}

static struct slice id_option(struct world *w)
{
    const char *v = option(w, "id");
    return v ? id_of_label(w, slice_str(v)) : slice_str(client_of(w)->id);
}

/* ---- topics, and partitions as words ---- */

static uint64_t topics_version(const void *arg)
{
    return ((const struct world *)arg)->topics_version;
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    if (name.n != 1 || name.p[0] < 'a' || name.p[0] > 'z')
        return false;
    *out = ((const struct world *)arg)->topic[name.p[0] - 'a'];
    return out->partitions_n > 0;
}

static size_t topics_count(const void *arg)
{
    size_t n = 0;
    for (size_t i = 0; i < TOPICS; i++)
        n += ((const struct world *)arg)->topic[i].partitions_n > 0;
    return n;
}

static void topics_at(const void *arg, size_t at, struct group_topic *out)
{
    const struct world *w = arg;
    for (size_t i = 0; i < TOPICS; i++)
        if (w->topic[i].partitions_n > 0 && at-- == 0)
            *out = w->topic[i];
}

static struct slice letter(char c)
{
    return slice_of(&"abcdefghijklmnopqrstuvwxyz"[c - 'a'], 1);
}

/* "t0+u1", or "t+u": one entry for each. */
static int32_t parts_of(struct world *w, struct slice s,
                        struct wire_consumer_protocol_assignment_topic **out)
{
    int32_t n = 0, *partition = arena_zalloc(&w->a, s.n + 1, sizeof *partition);
    *out = arena_zalloc(&w->a, s.n + 1, sizeof **out);
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < 'a' || s.p[i] > 'z')
            continue;
        partition[n] = i + 1 < s.n ? s.p[i + 1] - '0' : 0;
        (*out)[n] = (struct wire_consumer_protocol_assignment_topic){letter((char)s.p[i]),
                                                                     &partition[n], 1};
        n++;
    }
    return n;
}

static int32_t names_of(struct world *w, struct slice s, struct slice **out)
{
    struct wire_consumer_protocol_assignment_topic *t;
    int32_t n = parts_of(w, s, &t);
    *out = arena_zalloc(&w->a, (size_t)n + 1, sizeof **out);
    for (int32_t i = 0; i < n; i++)
        (*out)[i] = t[i].topic;
    return n;
}

static struct slice opaque(struct world *w, enum wire_data kind, const void *message)
{
    struct bytes out = {0};
    bytes_add_be16(&out, 1);
    assert_int_equal(wire_encode_data(kind, 1, message, &out), 0);
    struct slice copy = arena_copy(&w->a, bytes_slice(&out));
    bytes_free(&out);
    return copy;
}

static struct slice subscription_of(struct world *w)
{
    struct wire_consumer_protocol_subscription sub = wire_consumer_protocol_subscription_default;
    struct wire_consumer_protocol_assignment_topic *t;
    sub.topics_n = names_of(w, text(w, "t", ""), &sub.topics);
    sub.owned_partitions_n = parts_of(w, text(w, "own", ""), &t);
    sub.owned_partitions =
        arena_zalloc(&w->a, (size_t)sub.owned_partitions_n + 1, sizeof *sub.owned_partitions);
    for (int32_t i = 0; i < sub.owned_partitions_n; i++)
        sub.owned_partitions[i] =
            (struct wire_consumer_protocol_subscription_owned){t[i].topic, t[i].partitions, 1};
    return opaque(w, WIRE_DATA_consumer_protocol_subscription, &sub);
}

static struct slice assignment_of(struct world *w, struct slice s)
{
    struct wire_consumer_protocol_assignment all = wire_consumer_protocol_assignment_default;
    if (s.n == 0 || s.p[0] != '@')
        return s;
    all.assigned_partitions_n = parts_of(w, s, &all.assigned_partitions);
    return opaque(w, WIRE_DATA_consumer_protocol_assignment, &all);
}

/* Behind `before`. Of a topic that was made again the letter has a mark for each time. */
static const char *more_parts(struct world *w, const char *before, const uint8_t *id,
                              const int32_t *partition, int32_t n)
{
    for (int32_t i = 0; i < n; i++)
        before = arena_printf(&w->a, "%s%s%c%.*s%d", before, *before ? "+" : "", id[0], id[1],
                              "''''", partition[i]);
    return before;
}

/* A consumer's bytes as words; others as they are. */
static struct slice shown(struct world *w, enum wire_data kind, struct slice s)
{
    const char *words = "";
    void *out;
    if (s.n < 2 || s.p[0] != 0)
        return s;
    assert_int_equal(wire_decode_data(kind, s.p[1], slice_of(s.p + 2, s.n - 2), &w->a, &out, NULL),
                     0);
    const struct wire_consumer_protocol_subscription *sub = out;
    const struct wire_consumer_protocol_assignment *all = out;
    if (kind == WIRE_DATA_consumer_protocol_subscription)
        for (int32_t i = 0; i < sub->topics_n; i++)
            words = arena_printf(&w->a, "%s%s%.*s", words, i ? "+" : "", SLICE_FMT(sub->topics[i]));
    else
        for (int32_t i = 0; i < all->assigned_partitions_n; i++)
            words = more_parts(w, words, (uint8_t[]){all->assigned_partitions[i].topic.p[0], 0},
                               all->assigned_partitions[i].partitions,
                               all->assigned_partitions[i].partitions_n);
    return slice_str(words);
}

#define WANTS(w, s) SLICE_FMT(shown(w, WIRE_DATA_consumer_protocol_subscription, s))
#define HAS(w, s)   SLICE_FMT(shown(w, WIRE_DATA_consumer_protocol_assignment, s))

/* ---- answers ---- */

static const char *label_of(const struct world *w, struct slice id)
{
    for (size_t i = 0; i < w->labels_n; i++) {
        if (slice_eq_str(id, w->label[i].id))
            return w->label[i].label;
    }
    return id.n ? "?" : "-";
}

static const char *error_name(int16_t error)
{
    return error ? wire_error_name(error) : "OK";
}

static void heard(struct world *w, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    bytes_add_str(&w->heard, "= ");
    if (w->waiting)
        bytes_printf(&w->heard, "@%d ", (int)(w->now_ms - w->since_ms));
    bytes_vprintf(&w->heard, fmt, ap);
    bytes_add_u8(&w->heard, '\n');
    va_end(ap);
}

static void learn(struct world *w, char who, const struct wire_join_group_response *r)
{
    struct client *c = &w->client[who - 'a'];
    if (r->error_code == 0)
        c->generation = r->generation_id;
    if (r->member_id.n == 0 || (r->error_code && r->error_code != WIRE_E_MEMBER_ID_REQUIRED))
        return;
    snprintf(c->id, sizeof c->id, "%.*s", SLICE_FMT(r->member_id));
    if (strcmp(label_of(w, r->member_id), "?") != 0)
        return;
    assert_true(w->labels_n < LABELS);
    struct label *l = &w->label[w->labels_n++];
    snprintf(l->id, sizeof l->id, "%.*s", SLICE_FMT(r->member_id));
    snprintf(l->label, sizeof l->label, "%c%d", who, ++c->ids);
}

static void hear_join(struct world *w, char who, const struct wire_join_group_response *r)
{
    if (r->error_code) {
        assert_int_equal(r->generation_id, -1);
        assert_int_equal(r->members_n, 0);
        heard(w, "%c join %s %s", who, error_name(r->error_code), label_of(w, r->member_id));
        return;
    }
    struct bytes line = {0};
    bytes_printf(&line, "%c join gen=%d %.*s/%.*s leader=%s me=%s", who, r->generation_id,
                 SLICE_FMT(r->protocol_type), SLICE_FMT(r->protocol_name), label_of(w, r->leader),
                 label_of(w, r->member_id));
    for (int32_t i = 0; i < r->members_n; i++) {
        const struct wire_join_group_response_member *m = &r->members[i];
        bytes_printf(&line, "%s%s", i ? "," : " members=", label_of(w, m->member_id));
        if (m->group_instance_id.p)
            bytes_printf(&line, "/%.*s", SLICE_FMT(m->group_instance_id));
        bytes_printf(&line, ":%.*s", WANTS(w, m->metadata));
    }
    heard(w, "%s%s", bytes_cstr(&line), r->skip_assignment ? " skip" : "");
    bytes_free(&line);
}

static void hear_sync(struct world *w, char who, const struct wire_sync_group_response *r)
{
    if (r->error_code)
        heard(w, "%c sync %s", who, error_name(r->error_code));
    else
        heard(w, "%c sync %.*s/%.*s [%.*s]", who, SLICE_FMT(r->protocol_type),
              SLICE_FMT(r->protocol_name), HAS(w, r->assignment));
}

static void hear_beat(struct world *w, char who, int16_t error,
                      const struct wire_consumer_group_heartbeat_response *r)
{
    const char *parts = "";
    if (error) {
        heard(w, "%c beat %s", who, error_name(error));
        return;
    }
    learn(w, who,
          &(struct wire_join_group_response){.member_id = r->member_id,
                                             .generation_id = r->member_epoch});
    for (int32_t i = 0; r->assignment && i < r->assignment->topic_partitions_n; i++) {
        const struct wire_consumer_group_heartbeat_response_topic *t =
            &r->assignment->topic_partitions[i];
        parts = more_parts(w, parts, t->topic_id, t->partitions, t->partitions_n);
    }
    heard(w, "%c beat e=%d in=%d%s%s%s", who, r->member_epoch, r->heartbeat_interval_ms,
          r->assignment ? " [" : "", parts, r->assignment ? "]" : "");
}

static void hear_all(struct world *w)
{
    for (size_t i = 0; i < w->out.n; i++) {
        struct asked *asked = &w->asked[w->out.reply[i].request];
        if (asked->what == 'j')
            learn(w, asked->client, w->out.reply[i].response);
    }
    for (size_t i = 0; i < w->out.n; i++) {
        const struct group_reply *r = &w->out.reply[i];
        assert_true(r->request < w->requests_n);
        struct asked *asked = &w->asked[r->request];
        if (asked->what == 'j')
            hear_join(w, asked->client, r->response);
        else if (asked->what == 's')
            hear_sync(w, asked->client, r->response);
        else if (asked->what == 'b')
            hear_beat(w, asked->client, r->error, asked->beat);
        else if (asked->what == 'c')
            heard(w, "%c commit %s", asked->client, error_name(r->error));
        else
            fail_msg("request %u answered twice", (unsigned)r->request);
        asked->what = '-';
    }
    group_out_clear(&w->out);
}

static void hear(struct world *w)
{
    hear_all(w);
    group_shard_check_invariants(w->s);
}

static struct group_call call_of(struct world *w, char what, int16_t version)
{
    static char names[CLIENTS][2];
    assert_true(w->requests_n < REQUESTS);
    char who = w->word[1][0];
    names[who - 'a'][0] = who;
    w->asked[w->requests_n] = (struct asked){who, what, NULL};
    return (struct group_call){.request = w->requests_n++,
                               .version = version,
                               .client_id = slice_str(names[who - 'a']),
                               .client_host = SLICE_LIT("/127.0.0.1")};
}

/* ---- the log ---- */

static void write_log(struct world *w)
{
    int32_t records;
    int64_t timestamp;
    for (;;) {
        assert_true(w->batches_n < BATCHES);
        if (!group_shard_take(w->s, w->now_ms, &w->batch[w->batches_n], &records, &timestamp))
            break;
        w->base[w->batches_n++] = w->log_end;
        group_shard_appended(w->s, w->log_end);
        w->log_end += records;
        if (w->log_off)
            continue;
        w->committed_n = w->batches_n;
        group_shard_committed(w->s, w->log_end, w->now_ms, &w->out);
        hear(w);
    }
    if (!w->log_off && w->committed_n < w->batches_n) {
        w->committed_n = w->batches_n;
        group_shard_committed(w->s, w->log_end, w->now_ms, &w->out);
        hear(w);
        write_log(w);
    }
}

static void start(struct world *w)
{
    struct err err;
    w->s = group_shard_new(&w->config, 0, w->now_ms);
    for (size_t i = w->start_n; i < w->batches_n; i++)
        assert_int_equal(group_shard_load(w->s, bytes_slice(&w->batch[i]), &err), 0);
    group_shard_loaded(w->s, w->now_ms);
    group_shard_check_invariants(w->s);
}

static void do_reload(struct world *w)
{
    group_shard_resign(w->s, &w->out);
    hear_all(w);
    group_shard_free(w->s);
    while (w->batches_n > w->committed_n)
        bytes_free(&w->batch[--w->batches_n]);
    w->log_off = false;
    w->config.seed++; /* another node gives out other ids */
    start(w);
}

/* ---- commands ---- */

static void do_config(struct world *w)
{
    group_shard_free(w->s);
    w->config.initial_rebalance_delay_ms = number(w, "delay", w->config.initial_rebalance_delay_ms);
    w->config.members_max = number(w, "max", w->config.members_max);
    w->config.batch_max_bytes = (uint32_t)number(w, "batch", 0);
    start(w);
}

static int32_t protocols(const struct world *w, struct wire_join_group_request_protocol *p)
{
    const char *v = option(w, "p");
    static char otherwise[] = "range:a";
    otherwise[6] = w->word[1][0];
    struct slice rest = slice_str(v ? v : otherwise);
    int32_t n = 0;
    while (rest.n > 0) {
        const uint8_t *end = memchr(rest.p, ',', rest.n);
        struct slice one = slice_of(rest.p, end ? (size_t)(end - rest.p) : rest.n);
        const uint8_t *colon = memchr(one.p, ':', one.n);
        assert_non_null(colon);
        p[n].name = slice_of(one.p, (size_t)(colon - one.p));
        p[n].metadata = slice_of(colon + 1, one.n - p[n].name.n - 1);
        n++;
        rest = end ? slice_of(end + 1, rest.n - one.n - 1) : SLICE_NULL;
    }
    return n;
}

static void do_join(struct world *w)
{
    struct wire_join_group_request_protocol p[WORDS];
    struct wire_join_group_request req = wire_join_group_request_default;
    req.group_id = text(w, "g", "grp");
    req.member_id = id_option(w);
    req.group_instance_id = text(w, "inst", NULL);
    req.session_timeout_ms = number(w, "s", 10000);
    req.rebalance_timeout_ms = number(w, "r", 60000);
    req.protocol_type = text(w, "type", "consumer");
    req.protocols = p;
    req.protocols_n = protocols(w, p);
    if (option(w, "t"))
        p[0].metadata = subscription_of(w);
    struct group_call call = call_of(w, 'j', (int16_t)number(w, "v", 5));
    group_join(w->s, &call, &req, w->now_ms, &w->out);
}

static void do_sync(struct world *w)
{
    struct wire_sync_group_request_assignment a[WORDS];
    struct wire_sync_group_request req = wire_sync_group_request_default;
    req.group_id = text(w, "g", "grp");
    req.member_id = id_option(w);
    req.generation_id = number(w, "gen", client_of(w)->generation);
    req.group_instance_id = text(w, "inst", NULL);
    req.protocol_type = text(w, "pt", NULL);
    req.protocol_name = text(w, "pn", NULL);
    req.assignments = a;
    struct slice rest = text(w, "a", "");
    while (rest.n > 0) {
        const uint8_t *end = memchr(rest.p, ',', rest.n);
        struct slice one = slice_of(rest.p, end ? (size_t)(end - rest.p) : rest.n);
        const uint8_t *colon = memchr(one.p, ':', one.n);
        assert_non_null(colon);
        struct slice label = slice_of(one.p, (size_t)(colon - one.p));
        a[req.assignments_n++] = (struct wire_sync_group_request_assignment){
            .member_id = id_of_label(w, label),
            .assignment = assignment_of(w, slice_of(colon + 1, one.n - label.n - 1))};
        rest = end ? slice_of(end + 1, rest.n - one.n - 1) : SLICE_NULL;
    }
    struct group_call call = call_of(w, 's', (int16_t)number(w, "v", 3));
    group_sync(w->s, &call, &req, w->now_ms, &w->out);
}

static void do_heartbeat(struct world *w)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = text(w, "g", "grp");
    req.member_id = id_option(w);
    req.generation_id = number(w, "gen", client_of(w)->generation);
    req.group_instance_id = text(w, "inst", NULL);
    heard(w, "%c hb %s", w->word[1][0], error_name(group_heartbeat(w->s, &req, w->now_ms)));
}

static void do_leave(struct world *w)
{
    struct wire_leave_group_request_member m[WORDS];
    struct wire_leave_group_request req = wire_leave_group_request_default;
    struct wire_leave_group_response resp;
    struct group_call call = {.version = (int16_t)number(w, "v", 0)};
    req.group_id = text(w, "g", "grp");
    req.members = m;
    if (call.version < 3)
        req.member_id = id_option(w);
    for (size_t i = 1; i < w->words_n && call.version >= 3; i++) {
        if (strchr(w->word[i], '='))
            continue;
        const char *slash = strchr(w->word[i], '/');
        size_t n = slash ? (size_t)(slash - w->word[i]) : strlen(w->word[i]);
        struct wire_leave_group_request_member *r = &m[req.members_n++];
        *r = wire_leave_group_request_member_default;
        r->member_id = id_of_label(w, slice_of(w->word[i], n));
        r->group_instance_id = slash ? slice_str(slash + 1) : SLICE_NULL;
    }
    group_leave(w->s, &call, &req, w->now_ms, &w->a, &resp, &w->out);
    heard(w, "leave %s", error_name(resp.error_code));
    for (int32_t i = 0; i < resp.members_n; i++) {
        const struct wire_leave_group_response_member *r = &resp.members[i];
        heard(w, "  %s/%.*s %s", label_of(w, r->member_id), SLICE_FMT(r->group_instance_id),
              error_name(r->error_code));
    }
}

static void do_commit(struct world *w)
{
    struct slice at = text(w, "at", "t0");
    struct group_commit_item item = {.topic = slice_of(at.p, 1),
                                     .partition = at.p[1] - '0',
                                     .offset = number(w, "o", 1),
                                     .leader_epoch = -1};
    struct group_commit c = {.group_id = SLICE_LIT("grp"),
                             .member_id = id_option(w),
                             .group_instance_id = text(w, "inst", NULL),
                             .generation = number(w, "gen", client_of(w)->generation),
                             .item = &item,
                             .items_n = 1};
    struct group_call call = call_of(w, 'c', 8);
    group_offset_commit(w->s, &call, &c, w->now_ms, &w->out);
}

static void do_fetch(struct world *w)
{
    struct wire_offset_fetch_request_group req = wire_offset_fetch_request_group_default;
    struct wire_offset_fetch_response_group resp;
    req.group_id = SLICE_LIT("grp");
    req.topics_n = -1;
    group_offset_fetch(w->s, &req, &w->a, &resp);
    heard(w, "offset %d",
          resp.topics_n > 0 ? (int)resp.topics[0].partitions[0].committed_offset : -1);
}

static void do_wait(struct world *w)
{
    int64_t until_ms = w->now_ms + strtol(w->word[1], NULL, 10);
    w->waiting = true;
    for (int64_t next; (next = group_shard_deadline_ms(w->s)) <= until_ms;) {
        assert_true(next >= w->now_ms);
        w->now_ms = next;
        group_shard_tick(w->s, w->now_ms, &w->out);
        hear(w);
        write_log(w);
        assert_true(group_shard_deadline_ms(w->s) > w->now_ms);
    }
    w->now_ms = until_ms;
    w->waiting = false;
}

static void do_describe(struct world *w)
{
    struct wire_describe_groups_response_group g;
    group_describe(w->s, text(w, "g", "grp"), &w->a, &g);
    assert_int_equal(g.error_code, 0);
    heard(w, "%.*s %.*s/%.*s", SLICE_FMT(g.group_state), SLICE_FMT(g.protocol_type),
          SLICE_FMT(g.protocol_data));
    for (int32_t i = 0; i < g.members_n; i++) {
        const struct wire_describe_groups_response_group_member *m = &g.members[i];
        heard(w, "  %s/%.*s %.*s%.*s %.*s [%.*s]", label_of(w, m->member_id),
              SLICE_FMT(m->group_instance_id), SLICE_FMT(m->client_id), SLICE_FMT(m->client_host),
              WANTS(w, m->member_metadata), HAS(w, m->member_assignment));
    }
}

static void hear_group(void *arg, const struct group_fact *g)
{
    heard(arg, "%.*s %s gen=%d members=%d", SLICE_FMT(g->id), g->state, g->generation,
          (int)g->members_n);
}

static void do_groups(struct world *w)
{
    group_each(w->s, hear_group, w);
}

/* Only the oldest batch that is under way. */
static void commit_one(struct world *w)
{
    assert_true(w->log_off && w->committed_n < w->batches_n);
    w->committed_n++;
    int64_t end = w->committed_n < w->batches_n ? w->base[w->committed_n] : w->log_end;
    group_shard_committed(w->s, end, w->now_ms, &w->out);
}

static void do_log(struct world *w)
{
    if (strcmp(w->word[1], "one") == 0) {
        commit_one(w);
        return;
    }
    w->log_off = strcmp(w->word[1], "off") == 0;
}

/* ---- commands of the new protocol ---- */

static void do_topic(struct world *w)
{
    struct group_topic *t = &w->topic[w->word[1][0] - 'a'];
    t->name = letter(w->word[1][0]);
    t->partitions_n = (int32_t)strtol(w->word[2], NULL, 10);
    t->id[0] = t->name.p[0];
    if (t->partitions_n == 0)
        t->id[1]++;
    w->topics_version++;
}

static bool may_describe(const void *rights, struct slice topic)
{
    return !slice_eq(text(rights, "hide", ""), topic);
}

static void beat_owns(struct world *w, struct wire_consumer_group_heartbeat_request *req)
{
    struct wire_consumer_protocol_assignment_topic *t;
    int32_t n = req->topic_partitions_n = parts_of(w, text(w, "own", ""), &t);
    req->topic_partitions = arena_zalloc(&w->a, (size_t)n + 1, sizeof *req->topic_partitions);
    for (int32_t i = 0; i < n; i++) {
        memcpy(req->topic_partitions[i].topic_id, w->topic[t[i].topic.p[0] - 'a'].id, 16);
        req->topic_partitions[i].partitions = t[i].partitions;
        req->topic_partitions[i].partitions_n = 1;
    }
}

static void do_beat(struct world *w)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct group_call call = call_of(w, 'b', (int16_t)number(w, "v", 1));
    req.group_id = text(w, "g", "grp");
    req.member_id = id_option(w);
    if (req.member_id.n == 0 && !option(w, "id") && call.version >= 1)
        req.member_id = call.client_id;
    req.member_epoch = number(w, "e", client_of(w)->generation);
    bool joins = req.member_epoch == 0;
    req.instance_id = text(w, "inst", NULL);
    req.rebalance_timeout_ms = number(w, "r", joins ? 60000 : -1);
    req.subscribed_topic_regex = text(w, "re", NULL);
    req.server_assignor = text(w, "as", NULL);
    req.subscribed_topic_names_n = req.topic_partitions_n = -1;
    if (option(w, "t") || (joins && !option(w, "re")))
        req.subscribed_topic_names_n = names_of(w, text(w, "t", "t"), &req.subscribed_topic_names);
    if (option(w, "own") || joins)
        beat_owns(w, &req);
    call.principal = text(w, "as-user", "anonymous");
    call.may_describe = may_describe;
    call.rights = w;
    struct asked *asked = &w->asked[call.request];
    asked->beat = arena_alloc(&w->beats, sizeof *asked->beat);
    group_consumer_heartbeat(w->s, &call, &req, w->now_ms, &w->beats, asked->beat, &w->out);
}

static const char *described(struct world *w,
                             const struct wire_consumer_group_describe_response_assignment *a)
{
    const char *parts = "";
    for (int32_t i = 0; i < a->topic_partitions_n; i++)
        parts = more_parts(w, parts, a->topic_partitions[i].topic_id,
                           a->topic_partitions[i].partitions, a->topic_partitions[i].partitions_n);
    return parts;
}

static int by_client(const void *a, const void *b)
{
    const struct wire_consumer_group_describe_response_member *x = a, *y = b;
    return slice_cmp(x->client_id, y->client_id);
}

static void do_members(struct world *w)
{
    struct wire_consumer_group_describe_response_group g;
    group_consumer_describe(w->s, SLICE_LIT("grp"), &w->a, &g);
    if (g.error_code) {
        heard(w, "%s", error_name(g.error_code));
        return;
    }
    heard(w, "%.*s e=%d/%d %.*s", SLICE_FMT(g.group_state), g.assignment_epoch, g.group_epoch,
          SLICE_FMT(g.assignor_name));
    qsort(g.members, (size_t)g.members_n, sizeof *g.members, by_client);
    for (int32_t i = 0; i < g.members_n; i++) {
        const struct wire_consumer_group_describe_response_member *m = &g.members[i];
        heard(w, "  %s/%.*s%s e=%d [%s] -> [%s]", label_of(w, m->member_id),
              SLICE_FMT(m->instance_id), m->member_type ? "" : " classic", m->member_epoch,
              described(w, &m->assignment), described(w, &m->target_assignment));
    }
}

static void do_may_fetch(struct world *w)
{
    struct wire_offset_fetch_request_group req = wire_offset_fetch_request_group_default;
    req.group_id = SLICE_LIT("grp");
    req.member_id = id_option(w);
    req.member_epoch = number(w, "gen", client_of(w)->generation);
    heard(w, "%s", error_name(group_may_fetch(w->s, &req)));
}

static void do_delete(struct world *w)
{
    struct group_call call = call_of(w, 'c', 0);
    struct group_commit_item item = {.topic = text(w, "t", NULL)};
    if (!item.topic.p) {
        group_delete(w->s, &call, SLICE_LIT("grp"), w->now_ms, &w->out);
        return;
    }
    group_offset_delete(w->s, &call, SLICE_LIT("grp"), &item, 1, w->now_ms, &w->out);
    heard(w, "%s", error_name(item.error));
}

static void do_rewrite(struct world *w)
{
    group_shard_rewrite(w->s);
    write_log(w);
    int64_t start = group_shard_rewritten(w->s);
    assert_true(start > 0);
    while (w->start_n < w->batches_n && w->base[w->start_n] < start)
        w->start_n++;
}

/* ---- the runner ---- */

static void run_command(struct world *w, char *line)
{
    static const struct {
        const char *name;
        void (*run)(struct world *w);
    } commands[] = {{"config", do_config},      {"join", do_join},       {"sync", do_sync},
                    {"hb", do_heartbeat},       {"leave", do_leave},     {"commit", do_commit},
                    {"fetch", do_fetch},        {"wait", do_wait},       {"log", do_log},
                    {"describe", do_describe},  {"reload", do_reload},   {"groups", do_groups},
                    {"topic", do_topic},        {"beat", do_beat},       {"members", do_members},
                    {"mayfetch", do_may_fetch}, {"rewrite", do_rewrite}, {"delete", do_delete}};
    w->words_n = 0;
    for (char *at = line, *word; (word = strtok_r(at, " ", &at)) != NULL;) {
        assert_true(w->words_n < WORDS);
        w->word[w->words_n++] = word;
    }
    bytes_clear(&w->heard);
    arena_reset(&w->a);
    w->since_ms = w->now_ms;
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (strcmp(line, commands[i].name) == 0) {
            commands[i].run(w);
            hear(w);
            write_log(w);
            return;
        }
    }
    fail_msg("no such command: %s", line);
}

static void stop(struct world *w)
{
    group_shard_resign(w->s, &w->out);
    hear_all(w);
    for (uint64_t i = 0; i < w->requests_n; i++)
        assert_int_equal(w->asked[i].what, '-'); /* each request is answered */
    group_shard_free(w->s);
    group_out_free(&w->out);
    arena_free(&w->a);
    arena_free(&w->beats);
    bytes_free(&w->heard);
    for (size_t i = 0; i < w->batches_n; i++)
        bytes_free(&w->batch[i]);
    mem_free(w);
}

void script_run(const char *script)
{
    struct world *w = MEM_NEW(struct world);
    w->config = group_config_default();
    static const struct group_topics topics = {topics_version, topics_find, topics_count,
                                               topics_at};
    w->config.topics = &topics;
    w->config.topics_arg = w;
    w->now_ms = 1000000;
    arena_init(&w->a, 0);
    start(w);
    struct bytes expected = {0};
    char command[512] = "";
    for (const char *at = script, *end; *at; at = *end ? end + 1 : end) {
        end = strchrnul(at, '\n');
        if (strncmp(at, "= ", 2) == 0) {
            bytes_add(&expected, at, (size_t)(end - at));
            bytes_add_u8(&expected, '\n');
            continue;
        }
        if (*at == '#' || *at == '\n')
            continue;
        if (!slice_eq(bytes_slice(&expected), bytes_slice(&w->heard)))
            fail_msg("line %s\nexpected\n%sheard\n%s", command, bytes_cstr(&expected),
                     bytes_cstr(&w->heard));
        bytes_clear(&expected);
        char line[512];
        snprintf(line, sizeof line, "%.*s", (int)(end - at), at);
        snprintf(command, sizeof command, "%s", line);
        run_command(w, line);
    }
    if (!slice_eq(bytes_slice(&expected), bytes_slice(&w->heard)))
        fail_msg("last command\nexpected\n%sheard\n%s", bytes_cstr(&expected),
                 bytes_cstr(&w->heard));
    bytes_free(&expected);
    stop(w);
}
