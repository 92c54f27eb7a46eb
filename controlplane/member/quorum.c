/* The data for DescribeQuorum (KIP-595): the voters and the progress of their logs. Only the
 * leader knows this, so the request is forwarded to the controller. */
#include "member/internal.h"

#include "base/json.h"

static void put_member(struct json_writer *w, int32_t node, bool votes, int64_t index,
                       int64_t heard_ms, int64_t caught_up_ms)
{
    json_begin_object(w);
    json_member_int(w, "node", node);
    json_member_bool(w, "voter", votes);
    json_member_int(w, "index", index);
    json_member_int(w, "heard_ms", heard_ms);
    json_member_int(w, "caught_up_ms", caught_up_ms);
    json_end_object(w);
}

static void put_server(struct json_writer *w, const struct member_server *s,
                       const struct member_now *now)
{
    uint64_t last = now->raft.last_index, index = s->self ? last : s->match_index;
    int64_t heard_ms = s->self             ? now->time_ms
                       : s->silent_ms >= 0 ? now->time_ms - s->silent_ms
                                           : -1;
    put_member(w, s->node, s->votes, (int64_t)index, heard_ms, index == last ? heard_ms : -1);
}

static bool is_server(const struct member_raft *r, int32_t node)
{
    for (size_t i = 0; i < r->servers_n; i++)
        if (r->server[i].node == node)
            return true;
    return false;
}

void quorum_tell(const struct member *m, struct result *out)
{
    const struct member_raft *r = &m->now.raft;
    struct json_writer w;
    json_writer_init(&w, &out->body);
    json_begin_object(&w);
    json_member_int(&w, "leader", who_self(m));
    json_member_int(&w, "term", (int64_t)r->term);
    json_member_int(&w, "committed", (int64_t)r->commit_index);
    json_name(&w, "members");
    json_begin_array(&w);
    for (size_t i = 0; i < r->servers_n; i++)
        put_server(&w, &r->server[i], &m->now);
    for (size_t i = 0; i < m->view->nodes_n; i++) {
        const struct view_node *n = &m->view->node[i];
        /* An observer: its position in Raft's log is not tracked. */
        if (!is_server(r, n->id) && !view_node_is_gone(n))
            put_member(&w, n->id, false, -1, -1, -1);
    }
    json_end_array(&w);
    json_end_object(&w);
}
