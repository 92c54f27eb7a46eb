# The services that the parts share, and the files that connect them.
set(shared accounting.c broker.c budgets.c catalogue_wait.c effects.c flows.c health.c idmap.c lag.c lease.c limits_used.c metrics.c
           peer_call.c peer_serve.c pending.c progress.c quarantine_report.c replica_list.c report.c reset.c site.c transactions.c)
# A new file of a part needs no edit here.
file(GLOB_RECURSE parts CONFIGURE_DEPENDS sessions/*.c partitions/*.c coordinators/*.c queues/*.c)
writ_room(NAME broker PURE SOURCES ${shared} ${parts}
          USES access alarm base flows policy sasl sign catalogue wire log idindex tier txn admit replica timer quota usage attachments group queue)
