/* The wire forms of release 0.2.0, in which Produce and WriteTxnMarkers carry other operations.
 * No other file of the broker knows them. Peer calls are sent in these forms until the cluster
 * has VIEW_LEVEL_THIRD, and are accepted in them at any level. */
#ifndef BROKER_OLD_FORMS_H
#define BROKER_OLD_FORMS_H

#include "broker/append_origin.h"
#include "broker/state.h"

/* ---- between nodes ---- */

bool old_form_has_key(int16_t api_key);
/* Returns the frame with its length prefix, or NULL if the kind has no old form. */
struct buf *old_form_encode_request(struct broker *b, const struct peer_request *request,
                                    int32_t correlation_id);
/* Turns the request into a call in `in`, whose buf holds it. Returns false if it is malformed. */
bool old_form_decode_request(const struct wire_request_header *header, struct slice body,
                             struct peer_incoming *in);
struct buf *old_form_encode_response(struct broker *b, const struct peer_incoming *in,
                                     int16_t error, struct slice response);
/* Returns the call's error. The response borrows from the frame. */
int16_t old_form_decode_response(enum peer_call_kind kind, struct slice frame,
                                 struct slice *response);

/* ---- from the command line of release 0.2.0, which does not know Append ---- */

/* The origin of a Produce request that came through the admin listener. `restoring`: from an
 * administrator, while the catalogue shows a restore in progress. */
enum append_origin old_form_origin(const struct wire_produce_request *request, bool restoring);

#endif
