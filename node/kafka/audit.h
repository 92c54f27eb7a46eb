/* What Kafka's requests tell the audit log besides what the catalogue decides (audit.c). */
#ifndef KAFKA_AUDIT_H
#define KAFKA_AUDIT_H

#include "broker/conn.h"
#include "catalogue/request.h"

/* One request's refused changes. */
struct audit_refusals {
    struct broker *b;
    const struct request_row *row;
    uint32_t told;
};
/* The client is answered `error` for the thing `kind`/`name` ("Topic"; an empty name: for no
 * certain one); message may be NULL. Nothing is told of an error that is no refusal, such as 0, or
 * of more than BROKER_REFUSALS_AUDITED things. */
void audit_refused(struct audit_refusals *r, const char *kind, struct slice name, int16_t error,
                   const char *message);
/* access_cluster_refused for a request that changes the cluster; a refusal is told. */
int16_t audit_cluster_refused(struct broker *b, const struct request_row *row);
/* Those of the groups that have no error were deleted for this client: the chained log is told,
 * and nobody waits for it. */
void audit_groups_deleted(struct broker *b, struct request_row *row, const struct slice *group,
                          const int16_t *error, size_t n);
/* Whether the request comes from the command line, through the admin listener. */
static inline bool audit_by_admin_listener(const struct request_row *row)
{
    return row->conn && row->conn->by_api;
}
/* Adds an entry to the chained log for something that this client has done, without waiting for
 * it. kind is REQUEST_GROUP_RESET or REQUEST_TRANSACTION_ABORTED; the values are copied. */
void audit_done(struct broker *b, const struct request_row *row, enum request_kind kind,
                const char *target_kind, struct slice name, const struct view_config *value,
                size_t n);

#endif
