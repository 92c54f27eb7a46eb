/* Audit log entries for Kafka requests, apart from those that the catalogue writes (audit.c). */
#ifndef KAFKA_AUDIT_H
#define KAFKA_AUDIT_H

#include "broker/sessions/conn.h"
#include "catalogue/request.h"

/* Tracks the rejected changes of one request. */
struct audit_refusals {
    struct broker *b;
    const struct request_row *row;
    uint32_t told;
};
/* Records that the client gets `error` for the resource `kind`/`name`. `kind` is e.g. "Topic",
 * an empty name means no particular resource, and `message` may be NULL. Ignores errors that are
 * not rejections, such as 0, and items beyond BROKER_REFUSALS_AUDITED. */
void audit_refused(struct audit_refusals *r, const char *kind, struct slice name, int16_t error,
                   const char *message);
/* access_cluster_refused for a request that changes the cluster. Audits a rejection. */
int16_t audit_cluster_refused(struct broker *b, const struct request_row *row);
/* Records in the chained audit log that this client deleted the groups whose error is 0. Does
 * not wait for the entry. */
void audit_groups_deleted(struct broker *b, struct request_row *row, const struct slice *group,
                          const int16_t *error, size_t n);
/* Whether the request comes from the command line, through the admin listener. */
static inline bool audit_by_admin_listener(const struct request_row *row)
{
    return row->conn && row->conn->by_api;
}
/* Adds an entry to the chained log for something that this client has done, without waiting for
 * it. kind is REQUEST_GROUP_RESET, _GROUP_RENAMED or _TRANSACTION_ABORTED; the values are copied.
 */
void audit_done(struct broker *b, const struct request_row *row, enum request_kind kind,
                const char *target_kind, struct slice name, const struct view_config *value,
                size_t n);

#endif
