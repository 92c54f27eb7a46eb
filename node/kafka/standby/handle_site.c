/* Site (10004): what the sites of a pair ask each other, and their own brokers. See
 * docs/internals/standby.md. */
#include "base/codec.h"
#include "base/minmax.h"
#include "broker/catalogue_wait.h"
#include "broker/lease.h"
#include "broker/partitions/standby/checkpoint_report.h"
#include "broker/site.h"
#include "catalogue/erasure/erasure_site.h"
#include "catalogue/links/links.h"
#include "catalogue/restore/backup_locations.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/standby/audit_copies.h"
#include "catalogue/standby/site_addresses.h"
#include "kafka/handlers.h"
#include "kafka/standby/site.h"
#include "kafka/standby/standby.h"
#include "wire/site.h"

enum { SITE_WAIT_MAX_MS = 30000 };

static struct slice partner_id(const struct view *v)
{
    const struct view_document *link = view_site_link(v);
    struct slice id = link ? view_link_of(v, link->name).cluster_id : SLICE_NULL;
    return id.p ? id : SLICE_LIT("");
}

static struct wire_site_response describe_site(const struct broker *b, struct arena *a)
{
    const struct view *v = b->view;
    const struct site_status *s = &v->site.status;
    struct wire_site_response r = wire_site_response_default;
    r.partner_id = partner_id(v);
    r.role = (int8_t)s->role;
    r.term = s->term;
    r.has_yielded = s->has_yielded;
    if (s->wants_to_lead && s->until_ms > b->time_ms)
        r.wants_to_lead_ms = (int32_t)min_i64(s->until_ms - b->time_ms, INT32_MAX);
    if (s->wants_to_lead)
        r.max_pause_ms = (int32_t)min_i64(s->max_pause_ms, SITE_PAUSE_MAX_MS);
    r.level = (int32_t)v->level;
    r.catalogue_version = (int64_t)v->version;
    r.copied_version = (int64_t)audit_copies_limit(v, r.partner_id, v->site.copied_version);
    r.nodes = arena_zalloc(a, v->nodes_n, sizeof *r.nodes);
    for (size_t i = 0; i < v->nodes_n; i++)
        if (!v->node[i].fenced)
            r.nodes[r.nodes_n++] = v->node[i].id;
    return r;
}

void site_answer(struct broker *b, struct request_row *row, int16_t error, const char *message,
                 struct slice page)
{
    struct wire_site_response r = error == WIRE_E_CLUSTER_AUTHORIZATION_FAILED
                                      ? wire_site_response_default
                                      : describe_site(b, &row->arena);
    r.error_code = error;
    r.error_message = text_or_null(message);
    r.page = page;
    row_answer(b, row, &r);
}

static void respond_with_ends(struct broker *b, struct request_row *row)
{
    struct wire_site_response r = describe_site(b, &row->arena);
    site_describe_ends(b, row, &r);
    row_answer(b, row, &r);
}

static void on_page(struct broker *b, struct request_row *row, uint32_t part,
                    const struct result *r)
{
    (void)part;
    site_answer(b, row, catalogue_error(r), r->code ? catalogue_message(r, &row->arena) : NULL,
                arena_copy(&row->arena, bytes_slice(&r->body)));
}

static void ask_controller(struct broker *b, struct request_row *row, enum request_kind kind)
{
    const struct wire_site_request *req = row->request;
    if (view_hold_doubts_caller(b->view, &row->conn->caller)) { /* its token may be revoked */
        site_answer(b, row, WIRE_E_BROKER_NOT_AVAILABLE,
                    "the site is held until writ restore --open", SLICE_NULL);
        return;
    }
    struct request *r = request_new(kind);
    r->site.data = arena_copy(&r->arena, req->cursor);
    if (!catalogue_ask(b, r, row, 0, on_page))
        site_answer(b, row, WIRE_E_REQUEST_TIMED_OUT, "the node is busy", SLICE_NULL);
}

/* Unlike copied_version, the page's version is not limited by the copy of the audit log. */
static void respond_with_role(struct broker *b, struct request_row *row)
{
    uint8_t page[sizeof(uint64_t)];
    be64_put(page, b->view->site.copied_version);
    site_answer(b, row, 0, NULL, arena_copy(&row->arena, slice_of(page, sizeof page)));
}

static void respond_with_lease(struct broker *b, struct request_row *row)
{
    if (row->conn->is_link)
        ask_controller(b, row, REQUEST_SITE_LEASE);
    else
        site_answer(b, row, WIRE_E_INVALID_REQUEST, "no lease is available", SLICE_NULL);
}

/* The lease is valid from the view that the request has waited for. */
static void take_lease(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    bool is_valid = access_is_gateway(row) && req->cursor.n == sizeof(uint64_t) &&
                    (int64_t)b->view->version > req->after_version;
    if (is_valid)
        b->site.lease_until_ms = (int64_t)be64_get(req->cursor.p);
    site_answer(b, row, is_valid ? 0 : WIRE_E_INVALID_REQUEST, NULL, SLICE_NULL);
}

static void respond_with_erasures(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    struct bytes page = {0};
    if (req->subject == WIRE_SITE_ERASURE_UPDATES)
        erasure_site_write_updates(b->view, req->cursor, &page);
    else if (req->subject == WIRE_SITE_BACKUPS)
        backup_locations_write(b->view, &page);
    else
        erasure_site_write(b->view, &page);
    site_answer(b, row, 0, NULL, arena_copy(&row->arena, bytes_slice(&page)));
    bytes_free(&page);
}

static void respond_with_addresses(struct broker *b, struct request_row *row)
{
    struct bytes page = {0};
    site_addresses_describe(b->view, &page);
    site_answer(b, row, 0, NULL, arena_copy(&row->arena, bytes_slice(&page)));
    bytes_free(&page);
}

static void respond_with_checkpoint(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    struct bytes page = {0};
    bool is_valid = access_is_gateway(row) && !site_role_leads(b->view->site.status.role);
    if (is_valid)
        checkpoint_report_write(b, req->subject == WIRE_SITE_SURVIVORS, &page);
    site_answer(b, row, is_valid ? 0 : WIRE_E_INVALID_REQUEST, NULL,
                arena_copy(&row->arena, bytes_slice(&page)));
    bytes_free(&page);
}

static void respond(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    switch (req->subject) {
    case WIRE_SITE_CATALOGUE:
        ask_controller(b, row, REQUEST_SITE_READ);
        break;
    case WIRE_SITE_LEASE:
        respond_with_lease(b, row);
        break;
    case WIRE_SITE_LEASE_HELD:
        take_lease(b, row);
        break;
    case WIRE_SITE_ROLE:
        respond_with_role(b, row);
        break;
    case WIRE_SITE_ENDS:
    case WIRE_SITE_CUTS:
    case WIRE_SITE_COORDINATORS:
        respond_with_ends(b, row);
        break;
    case WIRE_SITE_ADDRESSES:
        respond_with_addresses(b, row);
        break;
    case WIRE_SITE_CHECKPOINT:
    case WIRE_SITE_SURVIVORS:
        respond_with_checkpoint(b, row);
        break;
    case WIRE_SITE_AUDIT:
        site_serve_audit(b, row);
        break;
    case WIRE_SITE_HISTORIES:
        site_serve_histories(b, row);
        break;
    case WIRE_SITE_ERASURES:
    case WIRE_SITE_ERASURE_UPDATES:
    case WIRE_SITE_BACKUPS:
        respond_with_erasures(b, row);
        break;
    default:
        site_answer(b, row, WIRE_E_INVALID_REQUEST, "the subject is unknown", SLICE_NULL);
    }
}

/* ---- waiting for a view ---- */

static bool site_abandon(struct broker *b, struct request_row *row)
{
    (void)idmap_remove(&b->sessions.view_polls, row->id);
    return true;
}

static void end_wait(struct broker *b, struct request_row *row)
{
    (void)site_abandon(b, row);
    deadlines_remove(&b->sessions.deadlines, &row->deadline);
    if (lease_confirmed(b))
        respond(b, row);
    else
        site_answer(b, row, WIRE_E_BROKER_NOT_AVAILABLE,
                    "the node has lost contact with its controller", SLICE_NULL);
}

static void site_resume(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    if (req->max_wait_ms > 0 && (int64_t)b->view->version <= req->after_version)
        idmap_put(&b->sessions.view_polls, row->id, row);
    else
        end_wait(b, row);
}

/* The catalogue's pages contain secrets that not even an administrator can read. */
static bool is_permitted(const struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    return row->conn->is_link || access_is_gateway(row) ||
           (row->conn->administers && req->subject != WIRE_SITE_CATALOGUE);
}

/* Once a Link names the partner, the failover of any other copy leaves this site alone. */
static void hear_sender(struct broker *b, const struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    struct slice partner = partner_id(b->view);
    bool is_own = access_is_gateway(row);
    if (is_own && req->hold_writes_ms >= 0)
        broker_site_hold(b, req->hold_writes_ms);
    if (is_own || (row->conn->is_link && (partner.n == 0 || slice_eq(partner, req->cluster_id))))
        broker_site_hear_term(b, req->primary_term);
}

static void site_begin(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    if (!is_permitted(row)) {
        site_answer(b, row, WIRE_E_CLUSTER_AUTHORIZATION_FAILED, ACCESS_REFUSED, SLICE_NULL);
        return;
    }
    hear_sender(b, row);
    row_set_deadline(b, row, min_i64(req->max_wait_ms, SITE_WAIT_MAX_MS));
    site_resume(b, row);
}

const struct handler handler_site = {
    .begin = site_begin, .resume = site_resume, .expire = end_wait, .abandon = site_abandon};
