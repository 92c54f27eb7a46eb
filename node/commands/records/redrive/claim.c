/* Reads and changes the state of the source's partitions in the catalogue. */
#include "commands/records/redrive/state.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "cli/bodies.h"
#include "policy/delivery/quarantine.h"

#include <sodium.h>

/* ---- calls ---- */

static bool has_code(const struct answer *a, const char *code)
{
    return strcmp(answer_text(a->json, "code"), code) == 0;
}

bool redrive_state_has_moved(const struct answer *a)
{
    return a->status == 409 && has_code(a, "state.moved");
}

static int error_of(const struct answer *a, struct err *err)
{
    int code = ERR_CONFLICT;
    if (a->status >= 500)
        code = ERR_UNAVAILABLE;
    else if (a->status == 401 || a->status == 403)
        code = ERR_DENIED;
    const char *detail = answer_text(a->json, "detail");
    if (*detail == '\0')
        return err_set(err, code, "the node has responded with the status %d", a->status);
    return err_set(err, code, "%s", detail);
}

static int call_node(struct client_target *target, const char *method, const char *path,
                     const struct bytes *body, struct answer *out, struct err *err)
{
    answer_free(out);
    int rc = answer_fetch(target, method, path, body, out, err);
    bool may_pass = rc == 0 && ((out->status >= 500 && out->status != 501) || out->status == 429);
    if (may_pass) {
        (void)error_of(out, err);
        return ERR_UNAVAILABLE;
    }
    return rc;
}

/* The server that the command was given may be the node that has failed. */
static int call_any_node(struct redrive *r, const char *method, const char *path,
                         const struct bytes *body, struct answer *out, struct err *err)
{
    int rc = call_node(r->c->target, method, path, body, out, err);
    for (size_t i = 0; rc == ERR_UNAVAILABLE && out->status == 0 && i < r->k.nodes_n; i++) {
        struct client_target other = r->k.node[i].target;
        rc = call_node(&other, method, path, body, out, err);
    }
    return rc;
}

int redrive_call(struct redrive *r, const char *method, const char *resource, const char *query,
                 const struct bytes *body, struct answer *out, struct err *err)
{
    struct bytes path = {0};
    int64_t since_ms = 0;
    int rc;
    *out = (struct answer){0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, r->name);
    path_add(&path, resource);
    if (query != NULL)
        bytes_printf(&path, "?%s", query);
    query_add(&path, "group", r->group);
    do
        rc = call_any_node(r, method, bytes_cstr(&path), body, out, err);
    while (kafka_again(&r->k, rc, &since_ms));
    bytes_free(&path);
    return rc;
}

/* ---- reading ---- */

void redrive_enter_partition(struct redrive *r, int32_t partition)
{
    resolved_free(&r->partition.state);
    offset_set_free(&r->partition.resolves);
    r->partition = (struct redrive_partition){.index = partition};
}

static int take_state(struct redrive *r, struct answer *a, struct err *err)
{
    struct redrive_partition *p = &r->partition;
    const struct body_redrive_state *body = ANSWER_READ(a, redrive_state);
    struct partition_resolved state;
    if (!resolved_read(body->state, &state))
        return err_set(err, ERR_CORRUPT, "the node has sent a malformed state of %s", r->source);
    bool has_other_history = p->is_fenced && state.history_ms != p->state.history_ms;
    resolved_free(&p->state);
    p->state = state;
    p->is_claimed = p->is_fenced = p->may_have_stored = false;
    p->records = 0; /* whoever settles the claim counts them */
    if (r->principal == NULL)
        r->principal = mem_strndup((const char *)body->principal.p, body->principal.n);
    r->once_window_ms = body->once_window_ms;
    if (r->once_topic == NULL && body->once_topic.n > 0)
        r->once_topic = mem_strndup((const char *)body->once_topic.p, body->once_topic.n);
    if (!has_other_history)
        return 0;
    offset_set_free(&p->resolves);
    return err_set(err, ERR_CONFLICT,
                   "the offsets of partition %d of %s have been assigned again: run the command "
                   "again",
                   p->index, r->source);
}

int redrive_load_state(struct redrive *r, struct err *err)
{
    struct answer a;
    char query[32];
    (void)snprintf(query, sizeof query, "partition=%d", r->partition.index);
    int rc = redrive_call(r, "GET", "redrive-state", query, NULL, &a, err);
    r->lacks_claims = a.status == 501 || (a.status == 404 && !has_code(&a, "topic.unknown"));
    if (rc == 0 && !r->lacks_claims)
        rc = a.status == 200 ? take_state(r, &a, err) : error_of(&a, err);
    answer_free(&a);
    return rc;
}

/* ---- steps ---- */

struct redrive_claim redrive_new_claim(struct redrive *r, bool is_whole)
{
    if (r->producer_id == 0 || r->epoch == INT16_MAX) {
        uint64_t random;
        randombytes_buf(&random, sizeof random);
        r->producer_id = (int64_t)(random >> 2) | QUARANTINE_PRODUCER_ID;
        r->epoch = 0;
    }
    if (is_whole)
        return (struct redrive_claim){.producer_id = r->producer_id};
    return (struct redrive_claim){.producer_id = r->producer_id, .epoch = ++r->epoch};
}

static void write_step(const struct redrive *r, const struct redrive_claim *claim,
                       struct bytes *out)
{
    const struct redrive_partition *p = &r->partition;
    struct bytes resolves = {0}, claims = {0};
    offset_set_write(&p->resolves, &resolves);
    offset_set_write(&claim->offsets, &claims);
    struct body_redrive_step step = {.partition = p->index,
                                     .serial = p->state.serial,
                                     .history = p->state.history_ms,
                                     .start = p->start,
                                     .resolves = slice_str(bytes_cstr(&resolves)),
                                     .records = p->records,
                                     .corrected = r->corrects,
                                     .producer_id = claim->producer_id,
                                     .epoch = claim->epoch,
                                     .destination = claim->destination,
                                     .for_queue = claim->is_for_queue,
                                     .claims = slice_str(bytes_cstr(&claims))};
    body_append(out, BODY_VALUE(redrive_step, &step));
    bytes_free(&resolves);
    bytes_free(&claims);
}

/* Does to this run's copy of the state what the controller has done. `claim` may be that of the
 * copy. */
static void apply_step(struct redrive_partition *p, const struct redrive_claim *claim)
{
    struct redrive_claim copy = *claim;
    copy.offsets = (struct offset_set){0};
    offset_set_add_all(&copy.offsets, &claim->offsets);
    offset_set_free(&p->state.claim.offsets);
    p->state.claim = copy;
    p->state.serial++;
    offset_set_add_all(&p->state.offsets, &p->resolves);
    offset_set_add_below(&p->state.offsets, p->start);
    offset_set_free(&p->resolves);
    p->records = 0;
    p->is_claimed = copy.producer_id != 0;
}

int redrive_step(struct redrive *r, const struct redrive_claim *claim, struct err *err)
{
    static const struct redrive_claim none = {0};
    struct bytes body = {0};
    struct answer a;
    ASSERT(!r->is_dry_run && !r->lacks_claims && !r->partition.may_have_stored);
    claim = claim != NULL ? claim : &none;
    write_step(r, claim, &body);
    /* If a response is lost, the repeated request fails, and the run takes its own claim over. */
    int rc = redrive_call(r, "POST", "redrive-steps", NULL, &body, &a, err);
    r->partition.is_fenced = rc == 0 && redrive_state_has_moved(&a);
    if (rc == 0 && a.status != 204)
        rc = error_of(&a, err);
    if (rc == 0)
        apply_step(&r->partition, claim);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int redrive_release(struct redrive *r, struct err *err)
{
    const struct redrive_partition *p = &r->partition;
    if (p->may_have_stored || p->is_fenced || (!p->is_claimed && p->resolves.n == 0))
        return 0;
    return redrive_step(r, NULL, err);
}
