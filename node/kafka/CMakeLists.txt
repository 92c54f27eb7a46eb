# Each request's handler is taken by its name: a new one needs no edit here.
file(GLOB handlers CONFIGURE_DEPENDS handle_*.c)
writ_room(NAME kafka PURE SOURCES ${handlers} access.c acls_visible.c admin.c audit.c site_audit.c clearance.c configs.c denied.c fetch_response.c fetch_nearest.c fetch_replica.c group_requests.c handlers.c partition_requests.c permits.c
          listing.c metadata_all.c metadata_partitions.c reader_flows.c restoring.c share.c share_redact.c share_response.c site_ends.c transaction.c unknown_topics.c writes.c USES base flows policy catalogue wire log txn group broker)
