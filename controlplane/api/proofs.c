/* Signs the statements of a proof. The node that signs a statement has read its contents itself, so
 * a caller cannot obtain a signature for anything else. */
#include "api/internal.h"
#include "api/masks/clearance.h"
#include "base/codec.h"
#include "catalogue/access/ticket_key.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "proof/proof.h"

enum { LEADER_TIMEOUT_MS = 30000 }; /* the record may have to be read from a busy disk */

static const uint8_t *secret_or_503(struct api_ctx *x, const struct view *v)
{
    const uint8_t *secret = view_proof_secret(v);
    if (secret == NULL)
        api_problem(x, 503, "unavailable", "the cluster has no key for proofs yet: try again");
    return secret;
}

void api_get_proof_key(struct api_ctx *x)
{
    const uint8_t *secret = secret_or_503(x, x->view);
    struct bytes text = {0};
    struct json_writer w;
    struct proof_key key;
    if (secret == NULL)
        return;
    proof_key_derive(secret, &key);
    base64url_add(&text, slice_of(key.public_key, sizeof key.public_key));
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_text(&w, "cluster_id", x->view->cluster_id);
    json_member_text(&w, "public_key", bytes_slice(&text));
    json_end_object(&w);
    bytes_free(&text);
}

/* p->name is the kind of statement, and p->item the topic whose contract applies. */
static void on_contents(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    const struct view_topic *origin = view_topic_by_name(p->question.view, p->item);
    const uint8_t *secret = secret_or_503(x, p->question.view); /* not newer than the evidence */
    struct bytes statement = {0}, id = {0}, sealed = {0};
    struct json_writer w;
    if (secret == NULL)
        return;
    if (origin != NULL && !origin->deleted)
        hex_add(&id, slice_of(origin->id.bytes, sizeof origin->id.bytes));
    json_writer_init(&w, &statement);
    json_begin_object(&w);
    json_member_text(&w, "kind", p->name);
    json_member_text(&w, "cluster_id", x->view->cluster_id);
    json_member_time(&w, "made", p->began_ms);
    json_member_text(&w, "origin", p->item);
    json_member_text(&w, "origin_id", bytes_slice(&id));
    bytes_add_u8(&statement, ',');
    bytes_add(&statement, r->body.p + 1,
              r->body.n - 1); /* the members of that object, and its end */
    proof_seal(secret, bytes_slice(&statement), &sealed);
    api_json(x, 200, &w);
    json_put_raw(&w, bytes_slice(&sealed));
    bytes_free(&statement);
    bytes_free(&id);
    bytes_free(&sealed);
}

static struct api_pending *statement_new(struct api_ctx *x, const char *kind, struct slice origin)
{
    struct api_pending *p = api_pending_new(x);
    p->name = slice_str(kind);
    p->item = arena_copy(&p->arena, origin);
    p->question.view = view_ref(x->view);
    p->on_reply = on_contents;
    return p;
}

static void on_leader(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    struct json_writer w;
    (void)p, (void)n;
    if (part->status == 0 || part->body.n == 0) {
        api_problem(x, 503, "unavailable",
                    "the partition's leader, node %d, did not respond: try again", part->node);
        return;
    }
    api_json(x, part->status, &w);
    json_put_raw(&w, bytes_slice(&part->body));
    if (part->status != 200)
        x->resp->content_type = "application/problem+json";
}

static struct slice origin_of(const struct view *v, const struct view_topic *t)
{
    struct slice of;
    if (view_is_ladder(t))
        return t->parent.topic;
    return t->contract == NULL && quarantine_name(t->name, &of) && view_topic_by_name(v, of) != NULL
               ? of
               : t->name;
}

void api_get_record_statement(struct api_ctx *x)
{
    int64_t partition = 0, offset = 0;
    if (!api_query_value(x, PARAM_PARTITION, &partition) ||
        !api_query_value(x, PARAM_RECORD_OFFSET, &offset))
        return;
    const struct view_topic *t = api_topic_or_404(x);
    if (t == NULL || !api_gets_real_data(x, t->name, PURPOSE_EVIDENCE))
        return;
    if (x->caller.credential.session != 0) { /* their reads are audited, and only by the gateway */
        api_problem(x, 403, "access.denied",
                    "a browser session cannot make proofs: use writ prove");
        return;
    }
    if (t->internal) {
        api_problem(x, 403, "access.denied", "%.*s is an internal topic", SLICE_FMT(t->name));
        return;
    }
    if (partition >= t->partitions_n) {
        api_problem(x, 404, "partition.unknown", "%.*s has the partitions 0 to %d",
                    SLICE_FMT(t->name), t->partitions_n - 1);
        return;
    }
    int32_t leader = t->partition[partition].leader;
    if (leader < 0) {
        api_problem(x, 503, "unavailable", "the partition has no leader: try again");
        return;
    }
    struct api_pending *p = statement_new(x, "record", origin_of(x->view, t));
    p->question.record =
        (struct api_record){arena_copy(&p->arena, t->name), (int32_t)partition, offset, p->item};
    if (leader == x->api->config.node_id || api_scope_node(x)) {
        api_ask(x, p);
        return;
    }
    p->on_gathered = on_leader;
    api_gather_one(x, p, leader, x->call->path);
    p->part->timeout_ms = LEADER_TIMEOUT_MS;
    p->part->query = slice_str(arena_printf(&p->arena, "scope=node&partition=%lld&offset=%lld",
                                            (long long)partition, (long long)offset));
}

void api_get_evidence_statement(struct api_ctx *x)
{
    const struct view_node *own = view_node_by_id(x->view, x->api->config.node_id);
    struct slice topic = api_query(x, "topic");
    int64_t time_ms = 0, arrived_ms = 0;
    if (!api_query_value(x, PARAM_TIME_MS, &time_ms) ||
        !api_query_value(x, PARAM_ARRIVED_MS, &arrived_ms))
        return;
    if (topic.n == 0 || !api_sees_topic(x, topic)) {
        api_problem(x, 404, "topic.unknown",
                    "the parameter topic must name a topic that you may describe");
        return;
    }
    if (own != NULL && !slice_eq_str(own->role, "voter") && !api_is_controller(x)) {
        api_pass_on(x); /* only voters have the audit log */
        return;
    }
    struct api_pending *p = statement_new(x, "evidence", topic);
    p->question.evidence = (struct proof_subject){
        p->item, arena_copy(&p->arena, api_query(x, "key_id")), time_ms, arrived_ms};
    api_ask(x, p);
}
