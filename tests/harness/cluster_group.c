/* Consumer groups in the simulated cluster: each commits rising offsets through whoever coordinates
 * it, and asks now and then what it has committed. Rule 27: what was answered, or shown, never goes
 * back. */
#include "harness/cluster_impl.h"

#include <stdio.h>
#include <string.h>

enum { COMMIT_VERSION = 8, FETCH_VERSION = 7 };
enum { GIVE_UP_US = 3000000, AGAIN_US = 50000, WATCH_US = 200000 };
/* What was sent on a connection that broke may still arrive: nothing newer is sent before. */
enum { UNDER_WAY_US = 4000000 };

static void committer_lost(struct cluster *c, struct sim_caller *at)
{
    caller_seek(c, at, at->asked == ASKED_COMMIT ? UNDER_WAY_US : AGAIN_US);
}

static void ask_commit(struct cluster *c, struct committer *g)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    req.group_id = slice_str(g->at.group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t.data");
    t.partitions = &p;
    t.partitions_n = 1;
    p.committed_offset = ++g->sent;
    caller_ask(c, &g->at, ASKED_COMMIT, WIRE_OFFSET_COMMIT, COMMIT_VERSION, &req);
}

static void ask_fetch(struct cluster *c, struct sim_caller *at)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    int32_t partition = 0;
    req.group_id = slice_str(at->group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t.data");
    t.partition_indexes = &partition;
    t.partition_indexes_n = 1;
    caller_ask(c, at, ASKED_FETCH, WIRE_OFFSET_FETCH, FETCH_VERSION, &req);
}

static void committer_tick(struct cluster *c, struct committer *g)
{
    if (g->at.asked && c->now_us - g->at.sent_us > GIVE_UP_US)
        committer_lost(c, &g->at);
    if (g->at.asked || c->now_us < g->at.wait_until_us || !caller_ready(c, &g->at))
        return;
    if (c->ending ? g->committed_last : cluster_random(c, 5) == 0) {
        g->least = g->progress.known;
        ask_fetch(c, &g->at);
    } else {
        ask_commit(c, g);
    }
}

static void hear_commit(struct cluster *c, struct committer *g, const struct buf *frame)
{
    const struct wire_offset_commit_response *r =
        client_answer(c, frame, WIRE_OFFSET_COMMIT, COMMIT_VERSION);
    if (!r || caller_refused(c, &g->at, r->topics[0].partitions[0].error_code))
        return;
    g->at.asked = ASKED_NOTHING;
    progress_known(&g->progress, g->sent);
    g->committed_last = c->ending;
    c->result->commits++;
}

static void hear_fetch(struct cluster *c, struct committer *g, const struct buf *frame)
{
    const struct wire_offset_fetch_response *r =
        client_answer(c, frame, WIRE_OFFSET_FETCH, FETCH_VERSION);
    if (!r || caller_refused(c, &g->at, r->error_code))
        return;
    int64_t is = r->topics[0].partitions[0].committed_offset;
    g->at.asked = ASKED_NOTHING;
    if (is > g->sent) /* 27 */
        cluster_violation(c, "%s has committed %lld; %lld was sent", g->at.group, (long long)is,
                          (long long)g->sent);
    check_shown(c, &g->at, &g->progress, is, g->least);
    g->done = g->committed_last && is == g->sent;
}

static void committer_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct committer *g = (struct committer *)at; /* its first member */
    if (at->asked == ASKED_COMMIT)
        hear_commit(c, g, frame);
    else if (at->asked == ASKED_FETCH)
        hear_fetch(c, g, frame);
}

static void watcher_lost(struct cluster *c, struct sim_caller *at)
{
    caller_again(c, at, AGAIN_US);
}

static void watcher_tick(struct cluster *c, struct watcher *w)
{
    if (w->at.asked && c->now_us - w->at.sent_us > GIVE_UP_US)
        watcher_lost(c, &w->at);
    if (w->at.asked || c->now_us < w->at.wait_until_us || !caller_ready(c, &w->at))
        return;
    w->least = w->of->progress.known;
    ask_fetch(c, &w->at);
}

static void watcher_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    struct watcher *w = (struct watcher *)at; /* its first member */
    const struct wire_offset_fetch_response *r =
        client_answer(c, frame, WIRE_OFFSET_FETCH, FETCH_VERSION);
    if (!r || caller_refused(c, at, r->error_code))
        return;
    at->asked = ASKED_NOTHING;
    at->wait_until_us = c->now_us + WATCH_US;
    int64_t is = r->topics[0].partitions[0].committed_offset;
    check_shown(c, at, &w->of->progress, is, w->least);
}

void committers_open(struct cluster *c)
{
    for (int i = 0; i < COMMITTERS; i++) {
        struct committer *g = &c->committer[i];
        g->at =
            (struct sim_caller){.coordinator = -1, .hear = committer_hear, .lost = committer_lost};
        snprintf(g->at.group, sizeof g->at.group, "group-%d", i);
        g->sent = g->progress.known = -1;
        struct watcher *w = &c->watcher[i];
        w->at = (struct sim_caller){.coordinator = -1, .hear = watcher_hear, .lost = watcher_lost};
        memcpy(w->at.group, g->at.group, sizeof w->at.group);
        w->of = g;
    }
}

void committers_tick(struct cluster *c)
{
    for (int i = 0; i < COMMITTERS; i++) {
        if (!c->committer[i].done)
            committer_tick(c, &c->committer[i]);
        if (!c->ending)
            watcher_tick(c, &c->watcher[i]);
    }
}

bool committers_are_done(const struct cluster *c)
{
    for (int i = 0; i < COMMITTERS; i++)
        if (!c->committer[i].done)
            return false;
    return true;
}
