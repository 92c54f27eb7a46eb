writ_room(NAME member PURE
  SOURCES contact.c entries.c feed.c forward.c leader.c lease.c member.c quorum.c register.c requests.c
          responses.c large_decision.c votes.c nodes.c standby_leases.c
  USES placement decide catalogue base LIBS libsodium)
