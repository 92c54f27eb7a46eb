/* The workload --link: the applications of both clusters, and the operator. */
#include "harness/moving.h"
#include "harness/plant_scripts.h"
#include "harness/tagged.h"

#include "mirror/report.h"

#include <stdio.h>

enum { DURATION_MS = 30000, COMMAND_US = 700000, COMMIT_VERSION = 8 };
#define LINK_NAME "old"

static struct moving *moving;

static bool one_in(struct cluster *c, uint64_t n)
{
    return cluster_random(c, n) == 0;
}

/* ---- At the source ---- */

static void note_change(struct cluster *c, struct moving_topic *t)
{
    t->changed_us = c->now_us;
    for (int i = 0; i < MODEL_BROKERS; i++)
        t->changed_us = max_i64(t->changed_us, moving->source.broker[i].stale_until_us);
}

static void commit_there(struct cluster *c, const struct moving_topic *t, int32_t partition)
{
    const struct model_log *l = moving->source.now.topic[t->index].log[partition];
    struct model_offset *o =
        &moving->source.offset[cluster_random(c, MODEL_GROUPS)][t->index][partition];
    bool is_transactional = o->committed_us && one_in(c, 4);
    *o = (struct model_offset){
        .offset = one_in(c, 2) ? l->end : cluster_between(c, l->start, l->end),
        .committed_us = c->now_us,
        .previous = o->offset,
        .ends_us = is_transactional ? c->now_us + cluster_between(c, 0, 1500000) : 0};
}

static void clean_there(struct cluster *c, struct moving_topic *t, int32_t partition)
{
    struct model_log *l = moving->source.now.topic[t->index].log[partition];
    struct moving_partition *p = &t->copy.partition[partition];
    int64_t copied = p->end, start = l->start;
    if (t->index == MODEL_COMPACTED)
        model_compact(l);
    else if (t->view)
        model_delete_before(
            l, moving->has_losses && one_in(c, 8) ? l->end : copied - cluster_between(c, 0, 10));
    if (l->start > max_i64(start, copied) && !p->overtaken_us)
        p->overtaken_us = c->now_us;
}

static void change_there(struct cluster *c, struct moving_topic *t, int32_t partition)
{
    struct kafka_model *m = &moving->source;
    struct model_topic *source = &m->now.topic[t->index];
    bool may_lose = moving->has_losses && t->copy.status.state < LINK_SEALED;
    bool is_written = false;
    if (may_lose && one_in(c, 100))
        model_elect(m, t->index, partition, false);
    else if (may_lose && t->index == MODEL_RECREATED && one_in(c, 100))
        model_recreate(m, t->index);
    else if (source->partitions_n < MODEL_PARTITIONS_MAX && one_in(c, 200))
        model_add_partition(m, t->index);
    else if (one_in(c, 40))
        source->max_message_bytes = (int32_t)cluster_between(c, 1024, 2000);
    else if ((is_written = handover_allows_write(moving, t)))
        model_write(m, source->log[partition], one_in(c, 4));
    else
        return;
    note_change(c, t);
    if (is_written)
        handover_note_write(moving, t);
}

static void play_source(struct cluster *c, struct moving_topic *t)
{
    struct model_topic *source = &moving->source.now.topic[t->index];
    int32_t partition = (int32_t)cluster_random(c, (uint64_t)source->partitions_n);
    struct model_log *l = source->log[partition];
    bool is_busy = c->now_us < t->quiet_us, is_copied = t->copy.status.state < LINK_SEALED;
    if (l->open >= 0 && one_in(c, is_busy ? 30 : 450)) {
        model_end_transaction(&moving->source, l);
        note_change(c, t);
    }
    if (c->ending)
        return;
    if (is_copied && one_in(c, 25))
        commit_there(c, t, partition);
    if (is_copied && one_in(c, 100))
        clean_there(c, t, partition);
    bool is_merging = moving->hands_over && t->copy.status.state == LINK_REVERTING;
    if (is_busy ? one_in(c, 12) : t->is_written_late && one_in(c, is_merging ? 20 : 800))
        change_there(c, t, partition);
}

/* ---- In this cluster. Clients do not wait for the promotion. ---- */

static void ignore_response(struct cluster *c, struct line *l, void *response)
{
    (void)response;
    line_pause(c, l);
}

static void on_produced_here(struct cluster *c, struct line *l, void *response)
{
    struct moving_topic *t = moving->topic;
    while (l != &t->writer.line)
        t++;
    handover_check_response(moving, t, response);
    line_pause(c, l);
}

static void produce_here(struct cluster *c, struct table_writer *w, struct slice transactional_id)
{
    const struct moving_topic *t = moving->topic;
    while (w != &t->writer && w != &t->txn.writer)
        t++;
    struct wire_produce_request request = wire_produce_request_default;
    struct wire_produce_request_partition p = {0};
    struct wire_batch_builder b;
    struct bytes batch = {0};
    wire_batch_builder_init(&b, one_in(c, 4) ? WIRE_CODEC_LZ4 : WIRE_CODEC_NONE);
    if (transactional_id.p) {
        b.attributes = WIRE_BATCH_TRANSACTIONAL;
        b.producer_id = w->producer_id;
        b.producer_epoch = w->epoch;
        b.base_sequence = w->sequence;
    } else {
        p.index = (int32_t)cluster_random(c, (uint64_t)t->view->partitions_n);
    }
    w->n = (int32_t)cluster_between(c, 1, 3);
    for (int i = 0; i < w->n; i++)
        model_add_tag(&b, MOVING_LOCAL_TAG + moving->tags_n++);
    (void)wire_batch_builder_finish(&b, &batch, NULL);
    p.records = bytes_slice(&batch);
    request.transactional_id = transactional_id;
    request.acks = -1;
    request.timeout_ms = 2000;
    request.topic_data_n = 1;
    request.topic_data = &(struct wire_produce_request_topic){
        .name = t->view->name, .partition_data = &p, .partition_data_n = 1};
    (void)line_ask(c, &w->line, t->view->partition[p.index].leader - 1, WIRE_PRODUCE,
                   EXACT_PRODUCE_VERSION, &request);
    wire_batch_builder_free(&b);
    bytes_free(&batch);
}

/* The first group moves before the promotion, the second after it, and the third never. */
static void commit_here(struct cluster *c, struct moving_topic *t)
{
    const char *group = model_group_names[t->copy.status.state == LINK_PROMOTED && one_in(c, 2)];
    int32_t index = (int32_t)cluster_random(c, (uint64_t)t->view->partitions_n);
    int64_t end = t->copy.partition[index].end;
    struct wire_offset_commit_request request = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition p = {
        .partition_index = index,
        .committed_offset = max_i64(end - cluster_between(c, 0, 8), 0),
        .committed_leader_epoch = -1,
        .committed_metadata = slice_of(&moving->source.offset_metadata[t->index], 1)};
    int node = true_coordinator(c, group);
    if (node < 0 || !moving_row_at(&c->node[node], t))
        return;
    if (t->moves_late && t->copy.status.state != LINK_PROMOTED)
        return;
    t->has_reader = true;
    request.group_id = slice_str(group);
    request.topics_n = 1;
    request.topics = &(struct wire_offset_commit_request_topic){t->view->name, &p, 1};
    (void)line_ask(c, &t->committer, node, WIRE_OFFSET_COMMIT, COMMIT_VERSION, &request);
}

static void play_clients(struct cluster *c, struct moving_topic *t)
{
    enum link_state state = t->copy.status.state;
    uint64_t rarity = state >= LINK_SEALED && state <= LINK_REVERTING ? 1 : 10;
    if (t->handover.awaits_producers && !t->has_producer && c->now_us - 3000000 < t->quiet_us)
        return;
    t->has_producer = true;
    if (one_in(c, 2 * rarity))
        table_txn_tick(c, &t->txn);
    if (line_is_free(c, &t->writer.line) && one_in(c, 8 * rarity))
        produce_here(c, &t->writer, SLICE_NULL);
    if (line_is_free(c, &t->committer) && state <= LINK_PROMOTED && one_in(c, 30 * rarity))
        commit_here(c, t);
}

/* ---- The operator ---- */

static struct sim_node *controller(struct cluster *c)
{
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    return n && n->core && node_runs(c, n) ? n : NULL;
}

/* LINK_ACTIONS: there is none. */
static enum link_action next_action(const struct cluster *c, const struct moving_topic *t)
{
    const struct link_status *s = &t->copy.status;
    if (s->state == LINK_STOPPED)
        return t->forces ? LINK_PROMOTE : LINK_RESYNC;
    if (s->state == LINK_FOLLOWING && c->now_us >= t->promote_us)
        return LINK_PROMOTE;
    bool merges = s->handover.merges && !moving->has_losses;
    if (s->state == LINK_PROMOTED && t->stay_us && !s->is_forced && (!s->cause || merges))
        return LINK_REVERT;
    return LINK_ACTIONS;
}

static void play_operator(struct cluster *c, struct moving_topic *t)
{
    static struct slice guard = {(const uint8_t *)"loses-records", sizeof "loses-records" - 1};
    static struct slice writable = {(const uint8_t *)"source-writable",
                                    sizeof "source-writable" - 1};
    enum link_action action = handover_interrupts(moving, t) ? LINK_PROMOTE : next_action(c, t);
    int64_t due_us = t->copy.entered_us[t->copy.status.state] +
                     (action == LINK_REVERT ? t->stay_us : COMMAND_US);
    if (t->copy.status.state == LINK_REVERTING && c->now_us >= due_us)
        moving_reset_source(moving, t);
    if (action == LINK_ACTIONS || c->now_us < max_i64(due_us, t->command_us) || !controller(c))
        return;
    struct request *r = request_new(REQUEST_LINK_COMMAND);
    struct slice *name = arena_alloc(&r->arena, sizeof *name);
    *name = slice_str(t->name);
    r->name = SLICE_LIT(LINK_NAME);
    r->now_ms = node_time_ms(c, controller(c));
    for (size_t i = 0; i < sizeof r->random; i++)
        r->random[i] = (uint8_t)cluster_random(c, 0);
    r->link = (struct request_link){
        .action = action,
        .patterns = {name, 1},
        .timeout_ms = !c->ending && one_in(c, 4) ? cluster_between(c, 1, 4000) : 600000};
    if (action == LINK_RESYNC || t->forces)
        r->accept = (struct name_list){&guard, 1};
    handover_fill_command(moving, t, r);
    if (action == LINK_PROMOTE && r->accept.n == 0 && !r->link.handover.denies_writes)
        r->accept = (struct name_list){&writable, 1};
    t->command_us = c->now_us + COMMAND_US;
    control_ask(c, controller(c), r, ASK_UNHEARD);
}

/* The link does not copy this setting, without which a lost disk can lose records. */
static void require_replicas(struct cluster *c, const struct moving_topic *t)
{
    struct view_config wanted = {SLICE_LIT("min.insync.replicas"), SLICE_LIT("2")};
    for (size_t i = 0; i < t->view->config_n; i++)
        if (slice_eq(t->view->config[i].name, wanted.name))
            return;
    if (!controller(c) || !one_in(c, 3))
        return;
    struct request *r = request_new(REQUEST_CONFIG_SET);
    struct view_config *config = arena_alloc(&r->arena, sizeof *config);
    *config = wanted;
    r->name = slice_str(t->name);
    r->topic = (struct request_topic){.config = config, .config_n = 1};
    control_ask(c, controller(c), r, ASK_UNHEARD);
}

/* Each change of the document restarts the link on all nodes, which forget what they knew. */
static void apply_link(struct cluster *c)
{
    bool exists = view_documents_of(moving->view, DOCUMENT_LINK, NULL) > 0;
    bool has_sealed = moving->seals_n < moving->entered[LINK_SEALED];
    moving->seals_n = moving->entered[LINK_SEALED];
    if (c->now_us < moving->apply_us || !controller(c) ||
        (exists && (c->ending || !one_in(c, has_sealed ? 4 : 2000))))
        return;
    moving->apply_us = c->now_us + COMMAND_US;
    model_move_group(&moving->source);
    cluster_trace(c, "link: its document is applied");
    const char *document = quoted(
        c,
        "[{'kind':'Link','name':'" LINK_NAME "','topics':['t.k.*'],'description':'%lld','source':"
        "{'kind':'kafka','tls':'off','servers':['kafka.example:%d']}%s%s}]",
        (long long)c->now_us, MODEL_PORT + (int)cluster_random(c, MODEL_BROKERS),
        moving->hands_over ? ",'producers':'wait'" : "", rules_link_members());
    control_ask(c, controller(c), client_documents(c, document), ASK_UNHEARD);
}

/* ---- The case of a fixed fault ---- */

static bool has_copied_everything(struct cluster *c)
{
    enum { COPIED_MIN = 10 };
    const struct moving_topic *t = &moving->topic[MODEL_PLAIN];
    struct model_log *l = moving->source.now.topic[MODEL_PLAIN].log[0];
    (void)c;
    return t->view && t->copy.status.state == LINK_FOLLOWING && l->open < 0 &&
           l->end >= l->start + COPIED_MIN && t->copy.partition[0].end == l->end;
}

/* Before the link asks again, the source loses copied records in an unclean election, writes others
 * in their place, and deletes all that is below the end of the copy. */
void script_diverge_below_log_start(struct cluster *c)
{
    struct kafka_model *m = &moving->source;
    struct moving_topic *t = &moving->topic[MODEL_PLAIN];
    moving->has_losses = false; /* no random ones */
    t->quiet_us = t->promote_us = INT64_MAX;
    if (script_await(c, has_copied_everything)) {
        int64_t copied = t->copy.partition[0].end;
        model_elect(m, MODEL_PLAIN, 0, false);
        struct model_log *l = m->now.topic[MODEL_PLAIN].log[0];
        while (l->end <= copied) /* a batch that spans the end of the copy would show the loss */
            model_append(
                l, (struct model_record){
                       .tag = ++m->tags_n, .batch = l->end, .transaction = -1, .producer_id = -1});
        model_delete_before(l, copied);
        t->copy.partition[0].overtaken_us = c->now_us;
        note_change(c, t);
        script_wait(c, 3000);
    }
}

/* ---- The scripts of planted bugs ---- */

static bool follows_recreated(struct cluster *c)
{
    const struct moving_topic *t = &moving->topic[MODEL_RECREATED];
    int64_t end = moving->source.now.topic[MODEL_RECREATED].log[0]->end;
    (void)c;
    return t->view && end > 0 && t->copy.partition[0].end == end;
}

/* The source has only the Fetch by name. The new topic has the leader and the epoch of the old
 * one, and a batch that begins at the end of the copy. */
void script_recreate_at_source(struct cluster *c)
{
    struct kafka_model *m = &moving->source;
    struct moving_topic *t = &moving->topic[MODEL_RECREATED];
    m->is_old = true;
    moving->has_losses = false;
    t->quiet_us = t->promote_us = INT64_MAX;
    if (!script_await(c, follows_recreated))
        return;
    model_recreate(m, MODEL_RECREATED);
    struct model_log *l = m->now.topic[MODEL_RECREATED].log[0];
    l->leader = l->older->leader;
    l->epoch = l->epochs[0].epoch = l->older->epoch;
    for (l->end = 0; l->end <= l->older->end;)
        model_append(
            l, (struct model_record){
                   .tag = ++m->tags_n, .batch = l->end, .transaction = -1, .producer_id = -1});
    note_change(c, t);
    script_wait(c, 1000);
}

/* Also makes a group commit here. */
static bool is_copied_and_read(struct cluster *c)
{
    struct moving_topic *t = &moving->topic[MODEL_PLAIN];
    bool is_read = t->copy.partition[0].position[0].is_own;
    if (t->view && !is_read && line_is_free(c, &t->committer))
        commit_here(c, t);
    return is_read && exact_is_in_sync(c) &&
           t->copy.partition[0].end == moving->source.now.topic[MODEL_PLAIN].log[0]->end;
}

/* A leader's gateway gets its views late, so it misses its replacement. The source deletes
 * what only the successor has copied, which to the old leader is a gap that a group would miss. */
static void replace_link_leader(struct cluster *c, struct moving_topic *t)
{
    struct kafka_model *m = &moving->source;
    const int32_t *ids = t->view->partition->replicas;
    struct sim_node *old = &c->node[ids[0] - 1];
    script_delay_views(c, old, 3000);
    m->cut_until_us[old->at] = INT64_MAX;
    script_assign(c, t->view->id, (int32_t[]){ids[1], ids[2], ids[0]});
    model_write(m, m->now.topic[t->index].log[0], false);
    note_change(c, t);
    if (script_await(c, is_copied_and_read))
        model_delete_before(m->now.topic[t->index].log[0], t->copy.partition[0].end);
    m->cut_until_us[old->at] = 0;
    script_wait(c, 3000);
}

void script_replace_link_leader(struct cluster *c)
{
    struct moving_topic *t = &moving->topic[MODEL_PLAIN];
    moving->has_losses = t->moves_late = t->is_written_late = false;
    for (int i = 0; i < MODEL_TOPICS; i++) { /* a result of the catalogue would bring a new view */
        moving->topic[i].quiet_us = c->now_us;
        moving->topic[i].promote_us = INT64_MAX;
    }
    for (int i = 0; i < REPLICATION && script_await(c, is_copied_and_read); i++)
        replace_link_leader(c, t);
}

/* ---- The workload ---- */

static enum foreign_action serve(struct cluster *c, const struct foreign_request *request,
                                 struct buf **response)
{
    cluster_note(c, request->frame.p, request->frame.n);
    return model_serve(&moving->source, request, response);
}

/* A move takes longer than other histories, so the usual faults are spread over more time. */
static void moving_open(struct cluster *c)
{
    c->options.duration_ms = DURATION_MS;
    c->faults_end_us = c->now_us + (int64_t)DURATION_MS * 1000;
    c->options.crash_ms *= 4;
    c->options.cut_ms *= 3;
    c->options.stall_ms *= 2;
    c->options.wipe_ms *= 3;
    c->options.clock_ms = c->options.revoke_ms = 0;
    moving = MEM_NEW(struct moving);
    moving->has_losses = one_in(c, 2);
    moving->hands_over = c->options.seed % 2 == 0;
    moving->source.produced = moving_check_produced;
    moving->source.committed = moving_check_committed;
    model_open(&moving->source, c);
    sim_gateway_enable(c);
    sim_gateway_set_foreign(c, serve);
    rules_open(moving);
    for (int i = 0; i < MODEL_TOPICS; i++) {
        struct moving_topic *t = &moving->topic[i];
        t->index = i;
        t->name = t->txn.name = t->txn.topic = model_topic_names[i];
        t->txn.send = produce_here;
        t->writer.line.heard = on_produced_here;
        t->committer.heard = ignore_response;
        t->quiet_us = c->now_us + cluster_between(c, 4000000, 14000000);
        t->promote_us = t->quiet_us - cluster_between(c, 0, 2000000);
        if (one_in(c, moving->has_losses ? 2 : 5))
            t->quiet_us = t->promote_us = INT64_MAX;
        t->stay_us = one_in(c, 5) ? 0 : cluster_between(c, 1, 5000000);
        t->forces = one_in(c, 8);
        t->is_written_late = one_in(c, 4);
        t->moves_late = moving->has_losses && t->quiet_us % 2;
        handover_plan(moving, t);
        moving->source.now.topic[i].has_retention = t->promote_us == INT64_MAX && !t->forces;
    }
}

static void moving_tick(struct cluster *c)
{
    moving_check_states(moving);
    apply_link(c);
    rules_tick();
    model_serve_late(&moving->source);
    if (!c->ending)
        model_faults_tick(&moving->source);
    for (struct moving_topic *t = moving->topic; t < moving->topic + MODEL_TOPICS; t++) {
        play_source(c, t);
        if (!t->view)
            continue;
        moving_check_offsets(moving, t);
        require_replicas(c, t);
        play_operator(c, t);
        if (!c->ending)
            play_clients(c, t);
    }
}

static void moving_stepped(struct cluster *c, struct sim_node *n)
{
    (void)c;
    moving_check_states(moving);
    moving_check_logs(moving, n);
}

/* A problem of the link or the topic that some node reports, or what it waits for; NULL: none. */
static const char *reported_problem(struct cluster *c, const char *topic)
{
    for (int i = 0; i < c->nodes; i++) {
        struct mirror_report *r;
        if (!sim_gateway_core(c, i) || mirror_report(sim_gateway_core(c, i), &c->arena, &r) == 0)
            continue;
        if (r->problem.code)
            return r->problem.detail;
        for (size_t k = 0; k < r->topics_n; k++) {
            const struct mirror_topic_report *t = &r->topic[k];
            if (slice_eq_str(t->name, topic) && (t->problem.code || t->waiting.code))
                return t->problem.code ? t->problem.detail : t->waiting.detail;
        }
    }
    return NULL;
}

static bool moving_is_done(struct cluster *c, char *why, size_t size)
{
    moving_check_states(moving);
    for (struct moving_topic *t = moving->topic; t < moving->topic + MODEL_TOPICS; t++) {
        const char *left = t->view ? moving_left_over(moving, t) : "it does not exist";
        left = left ? left : rules_left_over(t);
        const char *problem = t->copy.status.cause ? NULL : reported_problem(c, t->name);
        /* A resync can leave more partitions than a recreated source has. It must be reported. */
        bool is_too_wide = t->view && t->view->link->source_id[0] == 0 &&
                           link_copies(t->view->link) &&
                           t->view->partitions_n > moving->source.now.topic[t->index].partitions_n;
        if (is_too_wide ? problem && strstr(problem, "partitions")
                        : !left && !problem && next_action(c, t) == LINK_ACTIONS)
            continue;
        (void)snprintf(
            why, size, "%s is %s, and %s (%s)", t->name, link_state_name(t->copy.status.state),
            left ? left : "the operator is waiting", problem ? problem : "no problem is reported");
        return false;
    }
    (void)snprintf(why, size, "replicas are not in sync");
    return exact_is_in_sync(c) && !moving->source.late_us;
}

static void moving_close(struct cluster *c)
{
    workload_report(
        c,
        "link%s: copied %u, stops %u, promotions %u, reverts %u, returned %u, repeated batches %u"
        ", denials %u, merges %u",
        moving->source.is_old ? " (old versions)" : "", moving->copied,
        moving->entered[LINK_STOPPED], moving->entered[LINK_PROMOTED],
        moving->entered[LINK_REVERTED], moving->returned, moving->source.duplicates,
        moving->denials, moving->merges);
    view_unref(moving->view);
    arena_free(&moving->source.arena);
    mem_free(moving);
}

const struct workload workload_link = {
    .option = "--link",
    .plants = moving_plants,
    .excludes = (MODE_BIT(link) - 1) | MODE_BIT(damage),
    .open = moving_open,
    .tick = moving_tick,
    .stepped = moving_stepped,
    .is_done = moving_is_done,
    .close = moving_close,
};
