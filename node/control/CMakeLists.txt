writ_room(NAME control
  SOURCES audit.c begin.c carry.c clock.c control.c facts.c group_list.c group_tell.c join.c keep.c lag.c
          lagging.c link.c peers.c post.c raft.c renew.c report.c step.c
  USES identity records runtime raft member address link placement catalogue audit base
  LIBS libsodium libuv)
