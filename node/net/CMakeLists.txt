writ_room(NAME net
  SOURCES aside.c budget.c conn.c conn_read.c conn_write.c fair.c forward.c lane.c listen.c net.c peer.c proof.c tls.c
  USES disk threads broker address base LIBS libuv libssl libcrypto)
