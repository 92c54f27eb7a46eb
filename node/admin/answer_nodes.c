/* The nodes and jobs as the controller sees them, and changes of cluster membership. */
#include "admin/ask.h"
#include "catalogue/access/tokens.h"
#include "threads/thread.h"

static void put_probation(struct json_writer *w, const struct controller_node *n)
{
    for (enum probation_cause cause = 0; cause < PROBATION_CAUSES; cause++) {
        if (!n->on_probation[cause])
            continue;
        json_member_cstr(w, "probation", probation_cause_name(cause));
        json_member_int(w, "probation_left_ms", n->probation_left_ms);
        return;
    }
}

static void put_node(struct json_writer *w, const struct controller_node *n)
{
    char evidence[SYMPTOM_TEXT_BYTES];
    symptom_describe(&n->evidence, evidence);
    json_begin_object(w);
    put_known(w, "id", true, n->id);
    json_member_bool(w, "alive", n->alive);
    json_member_bool(w, "slow", n->slow);
    if (*evidence)
        json_member_cstr(w, "slow_reason", evidence);
    json_member_bool(w, "disk_full", n->full);
    put_probation(w, n);
    put_known(w, "heard_ago_ms", n->heard_ago_ms >= 0, n->heard_ago_ms);
    put_known(w, "lease_left_ms", n->lease_left_ms >= 0, n->lease_left_ms);
    put_known(w, "applied_version", n->heard_ago_ms >= 0, (int64_t)n->applied_version);
    put_known(w, "enforced_version", n->heard_ago_ms >= 0, (int64_t)n->enforced_version);
    json_member_bool(w, "digest_differs", n->digest_differs);
}

/* Writes a node's Raft role and how far its log is behind the controller's commit index. */
static void put_member(struct json_writer *w, const struct control_cluster *c, int32_t id)
{
    static const char *const roles[] = {
        [RAFT_NODE_NO_MEMBER] = NULL, [RAFT_NODE_SPARE] = "spare", [RAFT_NODE_VOTER] = "voter"};
    const struct raft_node_member *m = NULL;
    for (size_t i = 0; i < c->members_n; i++)
        if (c->member_node[i] == id)
            m = &c->member[i];
    json_member_cstr(w, "raft_role", m ? roles[m->role] : NULL);
    uint64_t at = !m ? 0 : m->self ? c->commit_index : m->match_index;
    put_known(w, "raft_behind", m != NULL,
              c->commit_index > at ? (int64_t)(c->commit_index - at) : 0);
}

int answer_nodes(struct ask *a, const struct control_cluster *c, struct err *err)
{
    struct json_writer w;
    (void)err;
    json_writer_init(&w, &a->reply->body);
    json_begin_array(&w);
    /* A controller that has lost its majority has no current information on the nodes. */
    for (size_t i = 0; c->controller_here && i < c->nodes_n; i++) {
        put_node(&w, &c->node[i]);
        put_member(&w, c, c->node[i].id);
        json_end_object(&w);
    }
    json_end_array(&w);
    return 0;
}

static void put_move(struct json_writer *w, const struct controller_move *m)
{
    const struct view_partition *p = m->state;
    json_begin_object(w);
    json_member_text(w, "topic", m->topic);
    json_member_int(w, "partition", m->partition);
    json_name(w, "from");
    json_begin_array(w);
    for (int32_t i = 0; i < p->replicas_n; i++)
        if (!view_ids_have(p->target, p->target_n, p->replicas[i]))
            json_put_int(w, p->replicas[i]);
    json_end_array(w);
    json_name(w, "to");
    json_begin_array(w);
    for (int32_t i = p->replicas_n - p->adding_n; i < p->replicas_n; i++)
        json_put_int(w, p->replicas[i]);
    json_end_array(w);
    json_member_cstr(w, "reason", move_reason_name(m->reason));
    json_member_cstr(w, "purpose", move_reason_text(m->reason));
    json_member_known(w, "total_bytes", m->total_bytes);
    json_member_known(w, "copied_bytes", m->copied_bytes);
    json_member_known(w, "remaining_ms", m->remaining_ms);
    json_end_object(w);
}

static void put_moves(struct json_writer *w, const struct control_cluster *c)
{
    json_name(w, "moves");
    json_begin_array(w);
    for (size_t i = 0; i < c->moves_n; i++)
        put_move(w, &c->move[i]);
    json_end_array(w);
}

int answer_jobs(struct ask *a, const struct control_cluster *c, struct err *err)
{
    struct json_writer w;
    if (!c->controller_here)
        return err_set(err, ERR_UNAVAILABLE, "this node is no longer the controller: try again");
    json_writer_init(&w, &a->reply->body);
    json_begin_array(&w);
    for (size_t i = 0; i < c->jobs_n; i++) {
        const struct controller_job *j = &c->job[i];
        json_begin_object(&w);
        json_member_cstr(&w, "id", j->id);
        json_member_cstr(&w, "kind", j->kind);
        put_known(&w, "node", j->node >= 0, j->node);
        put_known(&w, "total", true, j->total);
        put_known(&w, "done", true, j->done);
        json_member_bool(&w, "ended", j->ended);
        json_member_bool(&w, "stuck", j->stuck);
        json_member_cstr(&w, "message", j->message);
        if (strcmp(j->kind, "reassign") == 0)
            put_moves(&w, c);
        json_end_object(&w);
    }
    json_end_array(&w);
    return 0;
}

static void on_done(void *arg, const struct err *err, struct slice text)
{
    struct ask *a = arg;
    bytes_add_slice(&a->reply->body, text);
    ask_done(a, err);
}

void answer_promote(struct ask *a)
{
    const struct api_promotion *q = &a->question->promotion;
    control_promote(a->control, q->node, caller_principal(a->question->caller), q->correlation_id,
                    on_done, a);
}

void answer_join(struct ask *a)
{
    control_join(a->control, a->question->join, on_done, a);
}

int answer_join_tokens(struct ask *a, struct catalogue *c, struct err *err)
{
    (void)err;
    catalogue_join_tokens(c, thread_time_ms(), &a->reply->body);
    return 0;
}
